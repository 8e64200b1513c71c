//! Owners: they pay in bursts, out of order, over several gateways, repeat the same bytes until
//! they see them in a cut, sometimes exceed their balance, and a few sign two payments at one seq.
//! A *wild* owner has no script: it signs any payments, and never repeats them. Each payment has
//! a request id of its own, except for those of patrons.

use crate::faults::Faults;
use crate::keys;
use crate::random::Random;
use crate::shape::{NETWORK, Owner, Shape};
use crate::wallets::{Wallet, new_id};
use crate::watch::Watch;
use smt_ledger::objects::registry_of;
use smt_types::codec::Bounded;
use smt_types::message::NodeId;
use smt_types::{Address, Amount, Payment, ReplicaIndex, Seq, SignedPayment};

/// Payments an owner has open at most.
const OPEN_MAX: usize = 12;

/// One owner.
#[derive(Debug)]
pub struct Client {
    /// Its account.
    pub owner: Owner,
    /// Payments signed, by seq; the second one of a double spender is not among them.
    pub signed: Vec<SignedPayment>,
    /// Signs two payments at one seq now and then.
    pub dishonest: bool,
    /// Signs any payments at all, until the faults end.
    pub is_wild: bool,
    /// Pays only the registry.
    pub is_patron: bool,
    /// Objects that it pays too.
    pub traders: Vec<Address>,
    /// Its wallet, if it pays through one. It then keeps no signed payments.
    pub wallet: Option<Wallet>,
}

/// A payment on its way to a gateway.
pub type Submission = (NodeId, SignedPayment);

/// All owners of a network.
#[must_use]
pub fn clients(shape: &Shape, faults: &Faults, random: &mut Random) -> Vec<Client> {
    let client = |owner: &Owner| {
        let dishonest = faults.double_spend && random.chance(250);
        let is_wild = faults.small.is_some() && random.chance(300);
        Client {
            owner: *owner,
            signed: Vec::new(),
            dishonest,
            is_wild,
            is_patron: false,
            traders: Vec::new(),
            wallet: None,
        }
    };
    shape.owners.iter().map(client).collect()
}

/// A payment to the registry of its payer's shard.
#[must_use]
pub fn purchase(owner: &Owner, seq: u64, memo: String, amount: u64) -> SignedPayment {
    let payment =
        Payment::new(NETWORK, owner.key, Seq(seq), registry_of(owner.shard), Amount(amount));
    keys::sign_payment(Payment { memo: Bounded::truncated(memo.into_bytes()), ..payment })
}

impl Client {
    /// One that buys storage and gas for others.
    #[must_use]
    pub fn patron(owner: Owner) -> Client {
        Client {
            owner,
            signed: Vec::new(),
            dishonest: false,
            is_wild: false,
            is_patron: true,
            traders: Vec::new(),
            wallet: None,
        }
    }

    /// Any seat of its shard.
    pub fn gateway(&self, shape: &Shape, random: &mut Random) -> NodeId {
        NodeId {
            shard: self.owner.shard,
            replica: ReplicaIndex(random.index(shape.replicas) as u8),
        }
    }

    /// A payment of a few units to anybody, at seq 0.
    pub fn small_payment(&self, shape: &Shape, now: u64, random: &mut Random) -> Payment {
        self.sign(0, self.payee(shape, random), random.between(1, 5), now, random).payment
    }

    fn sign(
        &self,
        seq: u64,
        payee: Address,
        amount: u64,
        now: u64,
        random: &mut Random,
    ) -> SignedPayment {
        let memo = vec![7; random.index(4)];
        keys::sign_payment(Payment {
            network: NETWORK,
            payer: self.owner.key,
            seq: Seq(seq),
            payee,
            amount: Amount(amount),
            memo: Bounded::truncated(memo),
            request: new_id(now, random),
        })
    }

    fn payee(&self, shape: &Shape, random: &mut Random) -> Address {
        if !self.traders.is_empty() && random.chance(100) {
            return crate::trader::object(&self.traders, shape, random);
        }
        if random.chance(30) {
            return keys::public_key(3, random.below(1 << 16)).address();
        }
        loop {
            let other = shape.owners[random.index(shape.owners.len())];
            let near = other.shard == self.owner.shard;
            if other.address != self.owner.address && (near || random.chance(600)) {
                return other.address;
            }
        }
    }

    /// Signs a payment to the registry of its shard.
    pub fn buy(&mut self, memo: String, amount: u64, watch: &mut Watch) {
        let payment = purchase(&self.owner, self.signed.len() as u64, memo, amount);
        watch.signed(&payment);
        self.signed.push(payment);
    }

    /// Signs up to three runs of payments that begin near its next seq, each for another gateway,
    /// and each with any amounts.
    fn improvise(
        &self,
        shape: &Shape,
        now: u64,
        watch: &mut Watch,
        random: &mut Random,
    ) -> Vec<Submission> {
        let (next, most) = watch.spendable(&self.owner.address);
        let mut sent = Vec::new();
        for _ in 0..random.between(1, 3) {
            let (gateway, first) =
                (self.gateway(shape, random), next + random.pick(&[0, 0, 0, 1, 3]));
            // Later payments come first, so that the whole run goes into one batch.
            for seq in (first..first + random.pick(&[1, 1, 2, 6])).rev() {
                let amount = random.pick(&[1, 1, most.0 / 8, most.0 / 2, most.0]).max(1);
                let payment = self.sign(seq, self.payee(shape, random), amount, now, random);
                watch.signed(&payment);
                sent.push((gateway, payment));
            }
        }
        sent
    }

    /// A wild owner becomes honest, and signs one payment at its next seq. Whatever it has signed
    /// before, that slot has to be decided.
    pub fn repent(&mut self, shape: &Shape, now: u64, watch: &mut Watch, random: &mut Random) {
        if std::mem::take(&mut self.is_wild) {
            let next = watch.spendable(&self.owner.address).0;
            let payment = self.sign(next, self.payee(shape, random), 1, now, random);
            watch.signed(&payment);
            self.signed = vec![payment; next as usize + 1];
        }
    }

    /// Signs a burst and sends it.
    pub fn burst(
        &mut self,
        shape: &Shape,
        faults: &Faults,
        now: u64,
        watch: &mut Watch,
        random: &mut Random,
    ) -> Vec<Submission> {
        if self.is_wild {
            return self.improvise(shape, now, watch, random);
        }
        let next = watch.spendable(&self.owner.address).0 as usize;
        let mut sent = Vec::new();
        let gateway = self.gateway(shape, random);
        let scattered = random.chance(200);
        for _ in 0..random.between(1, faults.burst_max) {
            if self.signed.len() >= next + OPEN_MAX {
                break;
            }
            let seq = self.signed.len() as u64;
            let amount = if random.chance(faults.tight) {
                // Nearly all the cut shows, and more than some replica may have applied yet.
                watch.spendable(&self.owner.address).1.0.max(20) * random.between(60, 100) / 100
            } else if random.chance(faults.overdraft) {
                // One shard has too little money for several large ones: they would wait for each
                // other for ever.
                let most = if shape.shards.len() > 1 { 3_000 } else { 500 };
                random.between(300, most)
            } else {
                random.between(1, faults.amount_max)
            };
            let payee = self.payee(shape, random);
            let payment = self.sign(seq, payee, amount, now, random);
            watch.signed(&payment);
            if self.dishonest && random.chance(150) {
                let payee = self.payee(shape, random);
                let rival = self.sign(seq, payee, random.between(1, 60), now, random);
                watch.signed(&rival);
                sent.push((self.gateway(shape, random), rival));
            }
            let to = if scattered { self.gateway(shape, random) } else { gateway };
            sent.push((to, payment.clone()));
            if random.chance(faults.everywhere) {
                sent.push((self.gateway(shape, random), payment.clone()));
            }
            self.signed.push(payment);
        }
        if random.chance(250) {
            random.shuffle(&mut sent);
        }
        sent.extend(self.again(shape, watch, random, 2));
        sent
    }

    /// The oldest payments that no cut holds, once more, same bytes.
    pub fn again(
        &self,
        shape: &Shape,
        watch: &Watch,
        random: &mut Random,
        count: usize,
    ) -> Vec<Submission> {
        let next = watch.spendable(&self.owner.address).0 as usize;
        let open = self.signed.iter().skip(next).take(count);
        open.map(|payment| (self.gateway(shape, random), payment.clone())).collect()
    }
}
