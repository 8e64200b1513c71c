//! A shard whose keys sign any header: any epoch, any stamp, and any chains of credits, which need
//! not agree with each other. It also tries credits that no honest shard would send, and chains
//! that lead nowhere.

use crate::keys::StandIn;
use crate::random::Random;
use crate::shape::Shape;
use crate::watch::PlainRoutes;
use smt_ledger::objects::{built_in, registry_of};
use smt_types::clock::MAX_TIME_US;
use smt_types::credit::{Channel, Content, Credit, CreditBundle, Parcel, Stretch};
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges};
use smt_types::payment::call_memo;
use smt_types::{
    Address, Amount, Bounded, DenseTime, Domain, Epoch, Lamport, PaymentId, ReplicaIndex, Seq,
    ShardAddress, hash,
};

/// One such shard. Chances are in permille.
pub struct Rogue {
    /// Its address. It is the last shard of its network.
    pub shard: ShardAddress,
    routes: PlainRoutes,
    /// The chains that it has signed, each with its destination.
    chains: Vec<(ShardAddress, Vec<Parcel>)>,
    credits: u64,
    epoch: u64,
    /// The chance that a header begins another chain.
    forks: u64,
    /// The chance that a header repeats an epoch, which is evidence of a fork.
    repeats: u64,
    /// The chance of an extreme value in each field.
    extremes: u64,
    /// The chance that a header comes with a [`Trick`].
    tricks: u64,
    /// How far its clock is ahead, microseconds.
    ahead_us: u64,
}

/// What a header may try beside extending or forking a chain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trick {
    /// A credit whose route does not have this hop.
    OffRoute,
    /// Credits that go straight to any shard, even if it is not adjacent.
    Shortcut,
    /// The credits of a chain once more, in parcels with other boundaries.
    Repack,
    /// A parcel that continues a chain which does not exist.
    Unconnected,
    /// Only the last parcel of the chain, so that a replica has to ask its mates for the others.
    Withhold,
}

impl Trick {
    const ALL: [Trick; 5] =
        [Trick::OffRoute, Trick::Shortcut, Trick::Repack, Trick::Unconnected, Trick::Withhold];

    /// Its name among the faults of a run.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Trick::OffRoute => "forged: a credit off its route",
            Trick::Shortcut => "forged: credits straight to any shard",
            Trick::Repack => "forged: other parcel boundaries",
            Trick::Unconnected => "forged: a chain that never connects",
            Trick::Withhold => "forged: earlier parcels withheld",
        }
    }
}

/// Appends credits to a chain, in parcels of up to `most` each.
fn append(chain: &mut Vec<Parcel>, mut credits: &[Credit], most: u64, random: &mut Random) {
    while !credits.is_empty() {
        let (packed, rest) = credits.split_at(credits.len().min(random.between(1, most) as usize));
        chain.push(
            Parcel::new(chain.last().map(Parcel::after).unwrap_or_default(), packed.to_vec())
                .unwrap(),
        );
        credits = rest;
    }
}

impl Rogue {
    /// Draws its habits.
    #[must_use]
    pub fn draw(shape: &Shape, random: &mut Random) -> Rogue {
        let (shard, others) = shape.shards.split_last().unwrap();
        let routes = PlainRoutes::of(shape);
        let adjacent = others.iter().filter(|other| routes.are_adjacent(*shard, **other));
        Rogue {
            shard: *shard,
            routes,
            chains: adjacent.map(|other| (*other, Vec::new())).collect(),
            credits: 0,
            epoch: 0,
            forks: random.pick(&[0, 100, 500]),
            repeats: random.pick(&[0, 0, 30]),
            extremes: random.pick(&[0, 10, 100]),
            tricks: random.pick(&[0, 30, 200]),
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

    /// The shards of a payer and a payee whose route has the hop to `destination`, or lacks it if
    /// `is_on_route` is false.
    fn ends(
        &self,
        shape: &Shape,
        destination: ShardAddress,
        is_on_route: bool,
        random: &mut Random,
    ) -> [ShardAddress; 2] {
        loop {
            let [start, home] = [(); 2].map(|()| random.pick(&shape.shards));
            if self.routes.has_hop(start, home, [self.shard, destination]) == is_on_route {
                return [start, home];
            }
        }
    }

    fn credit(
        &mut self,
        shape: &Shape,
        [start, home]: [ShardAddress; 2],
        random: &mut Random,
    ) -> Credit {
        let account = |shard: ShardAddress, random: &mut Random| {
            let owners =
                shape.owners.iter().filter(|owner| owner.shard == shard).map(|owner| owner.address);
            random.pick(
                &owners.chain([built_in(shard), registry_of(shard)]).collect::<Vec<Address>>(),
            )
        };
        let supply = shape.network.supply.0;
        let amount = self.usual_or(
            random.between(1, 20),
            &[0, supply / 2, supply, u64::MAX / 2, u64::MAX],
            random,
        );
        let content = match self.usual_or(0, &[1, 2, 3], random) {
            0 => Content::default(),
            1 => Content::refusal("forged", ""),
            2 => Content::Memo(call_memo(random.below(8) as u32, &[]).unwrap()),
            _ => Content::Answer(Bounded::default()),
        };
        self.credits += 1;
        Credit {
            payer: account(start, random),
            seq: Seq(self.credits),
            payment: PaymentId(hash::hash_of(Domain::DevelopmentSeed, &self.credits)),
            payee: account(home, random),
            amount: Amount(amount),
            content,
        }
    }

    /// Extends or forks one of its chains, and returns it with its destination.
    fn extend(
        &mut self,
        shape: &Shape,
        repacks: bool,
        random: &mut Random,
    ) -> (ShardAddress, Vec<Parcel>) {
        let mut chosen = random.index(self.chains.len());
        if repacks || random.chance(self.forks) {
            let (destination, mut fork) = self.chains[chosen].clone();
            let dropped =
                fork.split_off(fork.len().saturating_sub(random.index(3) + usize::from(repacks)));
            if repacks {
                append(
                    &mut fork,
                    &Vec::from_iter(dropped.iter().flat_map(Parcel::credits).cloned()),
                    5,
                    random,
                );
            }
            self.chains.push((destination, fork));
            chosen = self.chains.len() - 1;
        }
        let destination = self.chains[chosen].0;
        let credits: Vec<Credit> = (0..random.between(1, 3))
            .map(|_| self.credit(shape, self.ends(shape, destination, true, random), random))
            .collect();
        append(&mut self.chains[chosen].1, &credits, 3, random);
        self.chains[chosen].clone()
    }

    /// Signs its next header, and returns it with the trick that it tries. Its chains do not keep
    /// what no replica would take.
    pub fn forge(
        &mut self,
        shape: &Shape,
        now: u64,
        random: &mut Random,
    ) -> (CreditBundle, Option<Trick>) {
        let trick = random.chance(self.tricks).then(|| random.pick(&Trick::ALL));
        let (mut destination, mut parcels) =
            self.extend(shape, trick == Some(Trick::Repack), random);
        match trick {
            Some(Trick::OffRoute) => {
                let credit =
                    self.credit(shape, self.ends(shape, destination, false, random), random);
                append(&mut parcels, &[credit], 1, random);
            }
            Some(Trick::Shortcut) => {
                destination = random.pick(&shape.shards[..shape.shards.len() - 1]);
                parcels = Parcel::pack(
                    Channel::default(),
                    [self.credit(shape, [self.shard, destination], random)],
                )
                .unwrap();
            }
            Some(Trick::Unconnected) => {
                let last = parcels.pop().unwrap();
                let Channel { count, sum, chain } = last.before();
                let (later, other) = (count + random.pick(&[1, 1 << 40]), last.after().chain);
                let before = [(later, sum, chain), (count, sum + 1, chain), (count, sum, other)];
                let (count, sum, chain) = random.pick(&before);
                parcels.extend(Parcel::new(Channel { count, sum, chain }, last.credits().to_vec()));
            }
            Some(Trick::Withhold) => parcels = parcels.split_off(parcels.len() - 1),
            Some(Trick::Repack) | None => {}
        }
        (self.sign(shape, now, destination, parcels, random), trick)
    }

    fn sign(
        &mut self,
        shape: &Shape,
        now: u64,
        destination: ShardAddress,
        parcels: Vec<Parcel>,
        random: &mut Random,
    ) -> CreditBundle {
        let sent = parcels.last().unwrap().after();
        let received =
            Channel { count: self.usual_or(0, &[1, u64::MAX], random), ..Channel::default() };
        let changes = ChannelChanges(Bounded::truncated(vec![ChannelChange {
            peer: destination,
            sent,
            received,
        }]));
        self.epoch += u64::from(self.epoch == 0 || !random.chance(self.repeats));
        let mut header = shape.network.genesis_headers.last().unwrap().clone();
        header.epoch = Epoch(self.usual_or(self.epoch, &[1 << 40, u64::MAX - self.epoch], random));
        header.lamport = Lamport(self.usual_or(self.epoch, &[now, u64::MAX], random));
        header.dense = DenseTime {
            time_us: self.usual_or(now + self.ahead_us, &[0, MAX_TIME_US], random),
            ..header.dense
        };
        header.links = changes.digest();
        let first_key = (shape.shards.len() - 1) * shape.replicas;
        let sign = |seat: usize| {
            header.sign(ReplicaIndex(seat as u8), &StandIn::new((first_key + seat) as u64))
        };
        let signatures =
            Bounded::truncated((0..shape.network.committees[0].quorum()).map(sign).collect());
        let header = CertifiedHeader { header, changes, signatures };
        CreditBundle { header, destination, parcels: Stretch(Bounded::truncated(parcels)) }
    }
}
