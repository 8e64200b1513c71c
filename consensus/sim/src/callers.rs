//! Callers of shared objects: each calls one object through any replica, in its own order, and
//! repeats the same bytes until somebody answers. One in each shard is hasty: its operations expire
//! within seconds, and it replays old ones. With prices, some callers pay with their own gas, and
//! others let their object pay.

use crate::club;
use crate::keys;
use crate::random::Random;
use crate::shape::{NETWORK, START_US, Shape};
use crate::trader::{self, Call};
use smt_consensus::{Done, Unordered};
use smt_ledger::objects::{MAX_REGISTRY_FUEL, RegistryMethod, built_in, program_hash, registry_of};
use smt_types::message::NodeId;
use smt_types::operation::{LIFETIME_US, Operation};
use smt_types::{
    Address, Bounded, Payer, PublicKey, ReplicaIndex, RequestId, Seq, ShardAddress, SignedOperation,
};

/// Callers of each shard.
const CALLERS: usize = 3;

/// Traders of each shard, if a run has any.
const TRADERS: usize = 2;

/// Operations that a caller has open at most.
const OPEN_MAX: usize = 4;

/// The key of the table in which all callers count.
pub const COUNT: &str = "count";

/// The time that a caller gives an operation unless it is hasty, microseconds: more than any outage
/// lasts.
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
    /// The table, the registry, a trader or a club.
    pub object: Address,
    /// Who pays for its operations.
    pub payer: Payer,
    /// Whether its object may stop paying for it for good.
    may_go_unpaid: bool,
    /// How many traders it creates, if it calls the registry.
    traders: usize,
    /// Its shard.
    pub shard: ShardAddress,
    /// Whether its operations expire within seconds. Nothing waits for them.
    pub is_hasty: bool,
    /// Whether it has stopped calling, because a restart has moved its registry or its gas.
    pub is_retired: bool,
    /// What it has called, in order.
    pub called: Vec<Called>,
    /// The ids of its calls that have one. Those calls are not in `called`.
    pub ids: Vec<RequestId>,
}

fn key_of(shard: ShardAddress, number: u64) -> PublicKey {
    keys::public_key(4, u64::from(shard.index()) * CALLERS as u64 + number)
}

/// The callers of all shards. One more of each shard publishes programs and manages their objects:
/// traders if `has_traders`, and a club if the network has prices.
#[must_use]
pub fn callers(shape: &Shape, has_traders: bool) -> Vec<Caller> {
    let (has_prices, traders) =
        (shape.genesis.limits.prices.is_some(), if has_traders { TRADERS } else { 0 });
    let of = |&shard: &ShardAddress| {
        let caller = move |(object, number): (Address, u64)| {
            let pays = object == registry_of(shard) || (has_prices && number == 1);
            let (key, payer) =
                (key_of(shard, number), if pays { Payer::Caller } else { Payer::Object });
            let is_hasty = number == CALLERS as u64 - 1;
            Caller {
                key,
                object,
                payer,
                may_go_unpaid: false,
                traders,
                shard,
                is_hasty,
                is_retired: false,
                called: Vec::new(),
                ids: Vec::new(),
            }
        };
        let registry = (has_traders || has_prices).then(|| registry_of(shard));
        [built_in(shard); CALLERS].into_iter().chain(registry).zip(0..).map(caller)
    };
    shape.shards.iter().flat_map(of).collect()
}

/// Signs a call in lane 0. It can run during the first nine minutes of a simulation. Its object
/// pays, unless that is a registry.
#[must_use]
pub fn sign(
    caller: PublicKey,
    object: Address,
    seq: u64,
    (method, values): Call,
) -> SignedOperation {
    let mut arguments = Vec::new();
    ciborium::into_writer(&values, &mut arguments).unwrap();
    let (seq, fuel, arguments) = (Seq(seq), MAX_REGISTRY_FUEL, Bounded::truncated(arguments));
    let (lane, expires_us) = (0, START_US + PATIENT_US);
    let is_registry = (0..=3).any(|level| object == registry_of(object.shard(level)));
    let (network, payer) = (NETWORK, if is_registry { Payer::Caller } else { Payer::Object });
    keys::sign_operation(Operation {
        network,
        object,
        caller,
        lane,
        seq,
        expires_us,
        fuel,
        payer,
        method,
        arguments,
    })
}

/// The same operation with another expiry.
#[must_use]
pub fn expiring(signed: SignedOperation, expires_us: u64) -> SignedOperation {
    keys::sign_operation(Operation { expires_us, ..signed.operation })
}

/// Signs a call of the built-in table's `add`.
#[must_use]
pub fn add(
    caller: PublicKey,
    object: Address,
    seq: u64,
    key: &str,
    number: i64,
) -> SignedOperation {
    sign(caller, object, seq, (3, vec![key.into(), number.into()]))
}

/// The same operation as an attempt of the call with this id, for which `payer` pays.
#[must_use]
pub fn with_id(signed: SignedOperation, id: RequestId, payer: Payer) -> SignedOperation {
    let (lane, seq, expires_us) = (id.lane(), Seq(0), id.expires_us());
    keys::sign_operation(Operation { lane, seq, expires_us, payer, ..signed.operation })
}

impl Caller {
    /// An attempt of the call with this id, which adds `number` in the built-in table.
    #[must_use]
    pub fn attempt(&self, id: RequestId, payer: Payer, number: i64) -> SignedOperation {
        with_id(add(self.key, self.object, 0, "ids", number), id, payer)
    }

    /// Whether it counts in the built-in table.
    #[must_use]
    pub fn is_counting(&self) -> bool {
        (0..=self.shard.level()).any(|level| self.object == built_in(self.object.shard(level)))
    }

    /// Moves to a restarted network. It keeps the operations that have run, gives the others up,
    /// and begins a new lane.
    pub fn move_to(&mut self, level: u8, has_run: impl Fn(&SignedOperation) -> bool) {
        self.shard = self.object.shard(level);
        self.called.retain(|called| !self.is_hasty && has_run(&called.signed));
        for called in &mut self.called {
            (called.is_answered, called.signed.operation.expires_us) = (true, 0);
        }
    }

    /// The address of its key.
    #[must_use]
    pub fn address(&self) -> Address {
        self.key.address()
    }

    /// Whether a run waits for the answers to all its operations.
    #[must_use]
    pub fn is_awaited(&self) -> bool {
        !self.is_hasty && !self.may_go_unpaid
    }

    /// What a publisher would call next: it creates its objects, and then manages them.
    fn manage(
        &self,
        traders: &[Address],
        clubs: &[Address],
        has_prices: bool,
        random: &mut Random,
    ) -> Option<Call> {
        let programs =
            [(trader::MODULE, self.traders), (club::MODULE.as_slice(), usize::from(has_prices))];
        let set_up = |(module, count)| {
            [trader::publish(module), vec![trader::create(module); count]].concat()
        };
        let mut first = programs.into_iter().filter(|(_, count)| *count > 0).flat_map(set_up);
        let mut one_of = |objects: &[Address], chance| {
            objects
                .iter()
                .copied()
                .find(|object| chance > 0 && self.shard.contains(object) && random.chance(chance))
        };
        let upgraded = one_of(traders, 20);
        let [resized, managed] = [traders, &[clubs, traders].concat()]
            .map(|objects| one_of(objects, 100 * u64::from(has_prices)));
        let next = first
            .nth(self.called.len())
            .or(upgraded.map(|object| trader::upgrade(&object, trader::MODULE)));
        next.or_else(|| Some(trader::manage_gas(&managed?, random)))
            .or_else(|| Some(trader::resize(&resized?, random)))
    }

    /// What it would call next.
    pub fn draw(
        &self,
        traders: &[Address],
        clubs: &[Address],
        shape: &Shape,
        now: u64,
        random: &mut Random,
    ) -> Option<SignedOperation> {
        let seq = self.called.len();
        let call = if self.is_counting() {
            (3, vec![if self.is_hasty { "hasty" } else { COUNT }.into(), 1.into()])
        } else if traders.contains(&self.object) {
            trader::any(traders, shape, now, random)
        } else if !clubs.contains(&self.object) {
            self.manage(traders, clubs, shape.genesis.limits.prices.is_some(), random)?
        } else if seq == 0 && self.key == key_of(self.shard, CALLERS as u64) {
            (club::START, Vec::new())
        } else {
            club::any(random)
        };
        let last = self.called.last().map(|last| &last.signed.operation);
        let (lifetime_us, left_us) =
            if self.is_hasty { (random.pick(&HASTY_US), 0) } else { (PATIENT_US, PATIENT_US / 2) };
        let kept = last.filter(|last| last.expires_us > now + left_us);
        let (lane, seq) = kept.map_or((seq as u64, 0), |last| (last.lane, last.seq.0 + 1));
        let operation = sign(self.key, self.object, seq, call).operation;
        // Traders run out of fuel on request. With less of it, that takes less time.
        let fuel = if traders.contains(&self.object) { 1_000_000 } else { operation.fuel };
        Some(keys::sign_operation(Operation {
            lane,
            fuel,
            payer: self.payer,
            expires_us: now + lifetime_us,
            ..operation
        }))
    }

    /// Makes a new call if few are open, and repeats those. Answers operations by their indices,
    /// each with a replica that is to take it.
    pub fn call(
        &mut self,
        new: Option<SignedOperation>,
        floor: u64,
        shape: &Shape,
        random: &mut Random,
    ) -> Vec<(NodeId, usize)> {
        let first =
            self.called.iter().position(|called| !called.is_answered).unwrap_or(self.called.len());
        if let Some(signed) = new.filter(|_| self.called.len() < first + OPEN_MAX) {
            self.called.push(Called { signed, floor, is_answered: false });
        }
        let gateway = ReplicaIndex(random.index(shape.replicas) as u8);
        let open = (first..self.called.len()).filter(|seq| !self.called[*seq].is_answered);
        let replayed = (self.is_hasty && first > 0).then(|| first - 1 - random.index(first.min(8)));
        open.chain(replayed)
            .map(|seq| (NodeId { shard: self.shard, replica: gateway }, seq))
            .collect()
    }

    /// An answer has come. If it is the first to name a new object, returns that, and whether it is
    /// a club.
    pub fn hear(
        &mut self,
        seq: usize,
        answer: &Result<Done, Unordered>,
    ) -> Option<(Address, bool)> {
        let called = &mut self.called[seq];
        let creates = called.signed.operation.method == RegistryMethod::Create as u32;
        let is_new = creates && !called.is_answered && self.object == registry_of(self.shard);
        // Only a hasty caller's operations can end without having run.
        called.is_answered |=
            matches!(answer, Ok(_) | Err(Unordered::Forgotten | Unordered::NeverRan));
        let address = answer.as_ref().ok().filter(|_| is_new)?.outcome.as_ref().unwrap();
        let is_club = called.signed.operation.arguments.ends_with(&program_hash(&club::MODULE).0);
        Some((Address(*address.last_chunk()?), is_club))
    }

    /// The callers of an object that this publisher has created. It is one of them, and with prices
    /// there are others, for whom the object pays.
    #[must_use]
    pub fn callers_of(&self, object: Address, is_club: bool, has_prices: bool) -> Vec<Caller> {
        let caller = |key, payer| {
            let may_go_unpaid = has_prices && payer == Payer::Object;
            Caller {
                key,
                object,
                payer,
                may_go_unpaid,
                called: Vec::new(),
                ids: Vec::new(),
                ..*self
            }
        };
        let [first, second] = [0, 1].map(|number| key_of(self.shard, number));
        match (has_prices, is_club) {
            (false, _) => vec![caller(self.key, Payer::Object)],
            (true, false) => vec![caller(self.key, Payer::Caller), caller(first, Payer::Object)],
            (true, true) => {
                vec![
                    caller(self.key, Payer::Object),
                    caller(first, Payer::Object),
                    caller(second, Payer::Caller),
                ]
            }
        }
    }
}
