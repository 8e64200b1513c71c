//! What the tests of this crate share: owners, cut values, and a small generator of random numbers.
#![allow(unreachable_pub, reason = "tests")]

use smt_ledger::ShardLedger;
use smt_types::codec::Bounded;
use smt_types::credit::{Channel, Credit, Parcel};
use smt_types::crypto::SecretKey;
use smt_types::report::SourceCount;
use smt_types::signer::Keys;
use smt_types::{
    Address, Amount, CutValue, DenseTime, Digest, Epoch, Genesis, Lamport, NetworkId, Payment, Seq,
    ShardAddress, SignedPayment, Slot,
};

pub const NETWORK: NetworkId = NetworkId(7);

/// xorshift64*: a seed gives the same numbers everywhere.
pub struct Random(u64);

impl Random {
    pub fn new(seed: u64) -> Random {
        Random(seed | 1)
    }

    pub fn below(&mut self, end: usize) -> usize {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        let drawn = self.0.wrapping_mul(0x2545_F491_4F6C_DD1D) >> 33;
        usize::try_from(drawn % u64::try_from(end.max(1)).unwrap()).unwrap()
    }

    pub fn shuffle<T>(&mut self, items: &mut [T]) {
        for i in (1..items.len()).rev() {
            items.swap(i, self.below(i + 1));
        }
    }
}

/// An account's owner.
pub struct Owner {
    pub key: SecretKey,
    pub address: Address,
}

impl Owner {
    pub fn pay(&self, seq: u64, payee: Address, amount: u64) -> SignedPayment {
        Payment::new(NETWORK, self.key.public(), Seq(seq), payee, Amount(amount)).sign(&self.key)
    }

    pub fn slot(&self, seq: u64) -> Slot {
        Slot { payer: self.address, seq: Seq(seq) }
    }
}

/// `count` owners in each shard of `level`, by shard.
pub fn owners(level: u8, count: usize) -> Vec<Vec<Owner>> {
    let shards = usize::try_from(ShardAddress::count(level)).unwrap();
    let mut owners: Vec<Vec<Owner>> = (0..shards).map(|_| Vec::new()).collect();
    let mut seed = 0u64;
    while owners.iter().any(|own| own.len() < count) {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&seed.to_le_bytes());
        seed += 1;
        let key = SecretKey::from_seed(bytes);
        let address = key.public().address();
        let own = &mut owners[usize::try_from(address.shard(level).index()).unwrap()];
        if own.len() < count {
            own.push(Owner { key, address });
        }
    }
    owners
}

/// The keys that [`genesis`] gives a replica.
pub fn keys(shard: u32, replica: u8) -> Keys {
    let mut seed = [replica + 1; 32];
    seed[..4].copy_from_slice(&shard.to_le_bytes());
    Keys::of(seed)
}

/// A genesis with a committee of 3 per shard.
pub fn genesis(level: u8, mut accounts: Vec<(Address, Amount)>) -> Genesis {
    accounts.sort();
    let committee =
        |shard| Bounded::new((0..3).map(|replica| keys(shard, replica).prove()).collect()).unwrap();
    Genesis::development(
        NETWORK,
        level,
        Bounded::new((0..ShardAddress::count(level)).map(committee).collect()).unwrap(),
        Bounded::new(accounts).unwrap(),
    )
}

/// A ledger whose genesis gives `balances`.
pub fn ledger(shard: ShardAddress, balances: &[(Address, u64)]) -> ShardLedger {
    let mut accounts: Vec<_> =
        balances.iter().map(|(address, balance)| (*address, Amount(*balance))).collect();
    accounts.sort();
    let genesis = Genesis::development(
        NETWORK,
        shard.level(),
        Bounded::default(),
        Bounded::new(accounts).unwrap(),
    );
    ShardLedger::genesis(&genesis, shard).unwrap().0
}

pub fn value(
    shard: ShardAddress,
    epoch: u64,
    voids: &[Slot],
    consumed: &[(ShardAddress, u64, u64)],
) -> CutValue {
    let mut voids = voids.to_vec();
    voids.sort();
    let source = |(source, count, epoch): &(ShardAddress, u64, u64)| SourceCount {
        source: *source,
        count: *count,
        epoch: Epoch(*epoch),
        chain: Digest::ZERO,
    };
    CutValue {
        network: NETWORK,
        shard,
        epoch: Epoch(epoch),
        base: Digest::ZERO,
        bits: Bounded::default(),
        voids: Bounded::new(voids).unwrap(),
        consumed: Bounded::new(consumed.iter().map(source).collect()).unwrap(),
        lamport: Lamport(epoch),
        dense: DenseTime::ZERO,
        log: Default::default(),
        announced: None,
    }
}

/// Credits as a source would send them if each came from a cut of its own, continuing the channel
/// `before`.
pub fn parcels(mut before: Channel, credits: &[Credit]) -> Vec<Parcel> {
    let parcel = |credit: &Credit| {
        let parcel = Parcel::new(before, vec![credit.clone()]).unwrap();
        before = parcel.after();
        parcel
    };
    credits.iter().map(parcel).collect()
}
