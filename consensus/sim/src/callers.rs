//! Callers of shared objects: each calls one object through any replica, in its own order, and repeats the same bytes
//! until somebody answers. One in each shard is hasty: its operations expire within seconds, and it replays old ones.

use crate::keys;
use crate::random::Random;
use crate::shape::{NETWORK, Shape};
use crate::trader::{self, Call};
use crate::world::START_US;
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::{MAX_REGISTRY_FUEL, RegistryMethod, built_in, registry_of};
use smt_types::message::NodeId;
use smt_types::operation::{LIFETIME_US, Operation};
use smt_types::{Address, Bounded, PublicKey, ReplicaIndex, Seq, ShardAddress, SignedOperation};

/// Callers of each shard.
const CALLERS: usize = 3;

/// Traders of each shard, if a run has any.
const TRADERS: usize = 2;

/// Operations that a caller has open at most.
const OPEN_MAX: usize = 4;

/// The key of the table in which all callers count.
pub const COUNT: &str = "count";

/// The time that a caller gives an operation unless it is hasty, microseconds: more than any outage lasts.
const PATIENT_US: u64 = LIFETIME_US - 30_000_000;

/// The times that a hasty caller gives.
const HASTY_US: [u64; 4] = [20_000, 200_000, 1_000_000, 4_000_000];

/// An operation and what is known of it.
#[derive(Clone, Debug)]
pub struct Called {
    /// It.
    pub signed: SignedOperation,
    /// The largest ordinal that had been answered to anybody before it was first sent.
    pub floor: u64,
    /// Whether somebody has answered.
    pub is_answered: bool,
}

/// One caller.
#[derive(Clone, Debug)]
pub struct Caller {
    key: PublicKey,
    /// The table, the registry or a trader.
    pub object: Address,
    /// Its shard.
    pub shard: ShardAddress,
    /// Whether its operations expire within seconds. Nothing waits for them.
    pub is_hasty: bool,
    /// What it has called, in order.
    pub called: Vec<Called>,
}

/// The callers of all shards. With `traders`, one more of each shard publishes that program, creates objects and upgrades them.
#[must_use]
pub fn callers(shape: &Shape, traders: bool) -> Vec<Caller> {
    let of = |&shard: &ShardAddress| {
        let caller = move |(object, number): (Address, u64)| {
            let key = keys::public_key(4, u64::from(shard.index()) * CALLERS as u64 + number);
            Caller { key, object, shard, is_hasty: number == CALLERS as u64 - 1, called: Vec::new() }
        };
        [built_in(shard); CALLERS].into_iter().chain(traders.then(|| registry_of(shard))).zip(0..).map(caller)
    };
    shape.shards.iter().flat_map(of).collect()
}

/// Signs a call in lane 0. It can run during the first nine minutes of a simulation.
#[must_use]
pub fn sign(caller: PublicKey, object: Address, seq: u64, (method, values): Call) -> SignedOperation {
    let mut arguments = Vec::new();
    ciborium::into_writer(&values, &mut arguments).unwrap();
    let (seq, fuel, arguments) = (Seq(seq), MAX_REGISTRY_FUEL, Bounded::truncated(arguments));
    let (lane, expires_us) = (0, START_US + PATIENT_US);
    keys::sign_operation(Operation { network: NETWORK, object, caller, lane, seq, expires_us, fuel, method, arguments })
}

/// The same operation with another expiry.
#[must_use]
pub fn expiring(signed: SignedOperation, expires_us: u64) -> SignedOperation {
    keys::sign_operation(Operation { expires_us, ..signed.operation })
}

/// Signs a call of the built-in table's `add`.
#[must_use]
pub fn add(caller: PublicKey, object: Address, seq: u64, key: &str, number: i64) -> SignedOperation {
    sign(caller, object, seq, (3, vec![key.into(), number.into()]))
}

impl Caller {
    /// Whether it counts in the built-in table.
    #[must_use]
    pub fn is_counting(&self) -> bool {
        self.object == built_in(self.shard)
    }

    /// The address of its key.
    #[must_use]
    pub fn address(&self) -> Address {
        self.key.address()
    }

    /// What it would call next.
    pub fn draw(&self, traders: &[Address], shape: &Shape, now: u64, random: &mut Random) -> Option<SignedOperation> {
        let seq = self.called.len();
        let call = if self.is_counting() {
            (3, vec![if self.is_hasty { "hasty" } else { COUNT }.into(), 1.into()])
        } else if traders.contains(&self.object) {
            trader::any(traders, shape, now, random)
        } else {
            let first = [trader::publish(trader::MODULE), vec![trader::create(trader::MODULE); TRADERS]].concat();
            let upgraded = traders.iter().find(|trader| self.shard.contains(trader) && random.chance(20));
            let has_prices = shape.genesis.limits.prices.is_some();
            let resized = traders.iter().find(|trader| has_prices && self.shard.contains(trader) && random.chance(100));
            let resize = resized.map(|object| trader::resize(object, random));
            first.into_iter().nth(seq).or(upgraded.map(|object| trader::upgrade(object, trader::MODULE))).or(resize)?
        };
        let last = self.called.last().map(|last| &last.signed.operation);
        let (lifetime_us, left_us) =
            if self.is_hasty { (random.pick(&HASTY_US), 0) } else { (PATIENT_US, PATIENT_US / 2) };
        let kept = last.filter(|last| last.expires_us > now + left_us);
        let (lane, seq) = kept.map_or((seq as u64, 0), |last| (last.lane, last.seq.0 + 1));
        let operation = sign(self.key, self.object, seq, call).operation;
        // Traders run out of fuel on request. With less of it, that takes less time.
        let fuel = if traders.contains(&self.object) { 1_000_000 } else { operation.fuel };
        Some(keys::sign_operation(Operation { lane, fuel, expires_us: now + lifetime_us, ..operation }))
    }

    /// Makes a new call if few are open, and repeats those. Answers operations by their indices, each with a replica that is to take it.
    pub fn call(
        &mut self,
        new: Option<SignedOperation>,
        floor: u64,
        shape: &Shape,
        random: &mut Random,
    ) -> Vec<(NodeId, usize)> {
        let first = self.called.iter().position(|called| !called.is_answered).unwrap_or(self.called.len());
        if let Some(signed) = new.filter(|_| self.called.len() < first + OPEN_MAX) {
            self.called.push(Called { signed, floor, is_answered: false });
        }
        let gateway = ReplicaIndex(random.index(shape.replicas) as u8);
        let open = (first..self.called.len()).filter(|seq| !self.called[*seq].is_answered);
        let replayed = (self.is_hasty && first > 0).then(|| first - 1 - random.index(first.min(8)));
        open.chain(replayed).map(|seq| (NodeId { shard: self.shard, replica: gateway }, seq)).collect()
    }

    /// An answer has come. If it is the first to name a new object, returns a caller for that.
    pub fn hear(&mut self, seq: usize, answer: &Result<Done, Unordered>) -> Option<Caller> {
        let called = &mut self.called[seq];
        let creates = called.signed.operation.method == RegistryMethod::Create as u32;
        let is_new = creates && !called.is_answered && self.object == registry_of(self.shard);
        // Only a hasty caller's operations can end without having run.
        called.is_answered |= matches!(answer, Ok(_) | Err(Unordered::Forgotten | Unordered::NeverRan));
        let address = answer.as_ref().ok().filter(|_| is_new)?.outcome.as_ref().unwrap();
        Some(Caller { object: Address(*address.last_chunk()?), called: Vec::new(), ..*self })
    }
}
