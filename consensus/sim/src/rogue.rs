//! A shard whose keys sign any header: any epoch, any stamp, and any chains of credits, which need not agree with each other.

use crate::keys::StandIn;
use crate::random::Random;
use crate::shape::Shape;
use smt_ledger::objects::{built_in, registry_of};
use smt_types::clock::MAX_TIME_US;
use smt_types::credit::{Channel, Content, Credit, CreditBundle};
use smt_types::header::{CertifiedHeader, LinkChange, LinkChanges};
use smt_types::payment::call_memo;
use smt_types::{
    Address, Amount, Bounded, DenseTime, Domain, Epoch, Lamport, PaymentId, ReplicaIndex, Seq, ShardAddress, hash,
};

/// One such shard. Chances are in permille.
pub struct Rogue {
    /// Its address. It is the last shard of its network.
    pub shard: ShardAddress,
    /// The chains that it has signed, each with its destination.
    chains: Vec<(ShardAddress, Vec<Credit>)>,
    credits: u64,
    epoch: u64,
    /// The chance that a header begins another chain.
    forks: u64,
    /// The chance that a header repeats an epoch, which is evidence of a fork.
    repeats: u64,
    /// The chance of an extreme value in each field.
    extremes: u64,
    /// How far its clock is ahead, microseconds.
    ahead_us: u64,
}

impl Rogue {
    /// Draws its habits.
    #[must_use]
    pub fn draw(shape: &Shape, random: &mut Random) -> Rogue {
        let (shard, others) = shape.shards.split_last().unwrap();
        Rogue {
            shard: *shard,
            chains: others.iter().map(|other| (*other, Vec::new())).collect(),
            credits: 0,
            epoch: 0,
            forks: random.pick(&[0, 100, 500]),
            repeats: random.pick(&[0, 0, 30]),
            extremes: random.pick(&[0, 10, 100]),
            ahead_us: random.pick(&[0, 0, 2_400_000, 4_900_000, 3_600_000_000]),
        }
    }

    /// Time until its next header, microseconds.
    pub fn pause(&self, random: &mut Random) -> u64 {
        random.wait(300_000)
    }

    fn usual_or(&self, usual: u64, extremes: &[u64], random: &mut Random) -> u64 {
        if random.chance(self.extremes) { random.pick(extremes) } else { usual }
    }

    fn credit(&mut self, shape: &Shape, destination: ShardAddress, random: &mut Random) -> Credit {
        let account = |shard: ShardAddress, random: &mut Random| {
            let owners = shape.owners.iter().filter(|owner| owner.shard == shard).map(|owner| owner.address);
            random.pick(&owners.chain([built_in(shard), registry_of(shard)]).collect::<Vec<Address>>())
        };
        let supply = shape.network.supply.0;
        let amount = self.usual_or(random.between(1, 20), &[0, supply / 2, supply, u64::MAX / 2, u64::MAX], random);
        let content = match self.usual_or(0, &[1, 2, 3], random) {
            0 => Content::default(),
            1 => Content::refusal("forged", ""),
            2 => Content::Memo(call_memo(random.below(8) as u32, &[]).unwrap()),
            _ => Content::Answer(Bounded::default()),
        };
        self.credits += 1;
        Credit {
            payer: account(self.shard, random),
            seq: Seq(self.credits),
            payment: PaymentId(hash::hash_of(Domain::DevelopmentSeed, &self.credits)),
            payee: account(destination, random),
            amount: Amount(amount),
            content,
        }
    }

    /// Extends or forks one of its chains, and signs a header over it.
    pub fn forge(&mut self, shape: &Shape, now: u64, random: &mut Random) -> CreditBundle {
        let mut chosen = random.index(self.chains.len());
        if random.chance(self.forks) {
            let mut fork = self.chains[chosen].clone();
            fork.1.truncate(fork.1.len().saturating_sub(random.index(3)));
            self.chains.push(fork);
            chosen = self.chains.len() - 1;
        }
        let destination = self.chains[chosen].0;
        for _ in 0..random.between(1, 3) {
            let credit = self.credit(shape, destination, random);
            self.chains[chosen].1.push(credit);
        }
        let credits = self.chains[chosen].1.clone();
        let sent = credits.iter().try_fold(Channel::default(), |channel, credit| channel.extend(credit)).unwrap();
        let received = Channel { count: self.usual_or(0, &[1, u64::MAX], random), ..Channel::default() };
        let changes = LinkChanges(Bounded::truncated(vec![LinkChange { peer: destination, sent, received }]));
        self.epoch += u64::from(self.epoch == 0 || !random.chance(self.repeats));
        let mut header = shape.network.genesis_headers.last().unwrap().clone();
        header.epoch = Epoch(self.usual_or(self.epoch, &[1 << 40, u64::MAX - self.epoch], random));
        header.lamport = Lamport(self.usual_or(self.epoch, &[now, u64::MAX], random));
        header.dense =
            DenseTime { time_us: self.usual_or(now + self.ahead_us, &[0, MAX_TIME_US], random), ..header.dense };
        header.links = changes.digest();
        let first_key = (shape.shards.len() - 1) * shape.replicas;
        let sign = |seat: usize| header.sign(ReplicaIndex(seat as u8), &StandIn::new((first_key + seat) as u64));
        let signatures = Bounded::truncated((0..shape.network.committees[0].quorum()).map(sign).collect());
        let header = CertifiedHeader { header, changes, signatures };
        CreditBundle { header, destination, first: 0, credits: Bounded::truncated(credits) }
    }
}
