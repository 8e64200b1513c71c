//! Operations on shared objects, and what comes of them.
//!
//! Byte layout of an operation (all integers little endian): network u32 · object 32 B · caller's
//! key 32 B · lane u64 · seq u64 · expiry u64 · fuel u64 · payer u8 · method u32 · length of the
//! arguments u32 and that many bytes (≤ 65,536). Its id is the hash of these bytes in
//! [`Domain::Operation`]; the caller signs the 32 bytes of the id with ed25519. A signed operation
//! is the operation followed by the 64-byte signature.

use crate::codec::Bounded;
use crate::credit::Credit;
pub use crate::credit::MAX_FAILURE_BYTES;
use crate::hash::{self, Digest, Domain};
use crate::{Address, NetworkId, Payer, PublicKey, Seq, Signature};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;

/// Most bytes of arguments.
pub const MAX_ARGUMENT_BYTES: usize = 64 << 10;

/// Longest signed operation, in bytes.
pub const MAX_OPERATION_BYTES: usize = 4 + 32 + 32 + 4 * 8 + 1 + 4 + 4 + MAX_ARGUMENT_BYTES + 64;

/// An operation runs at most so long before it expires, microseconds. That bounds how long a shard
/// remembers its lane.
pub const LIFETIME_US: u64 = 600_000_000;

/// The time that clients give an operation, microseconds.
pub const CALL_US: u64 = 120_000_000;

/// Most bytes of an answer.
pub const MAX_ANSWER_BYTES: usize = 256 << 10;

/// Hash of an operation without its signature.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, BorshSerialize, BorshDeserialize,
)]
pub struct OperationId(pub Digest);

impl fmt::Debug for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Display for OperationId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// One sequence of a caller's operations at an object. They run in the order of their seqs, and
/// lanes do not wait for each other.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct LaneId {
    /// The object.
    pub object: Address,
    /// The caller's public key.
    pub caller: [u8; 32],
    /// The number that the caller has drawn.
    pub lane: u64,
    /// Who pays for its operations.
    pub payer: Payer,
}

impl LaneId {
    /// The address of the caller.
    #[must_use]
    pub fn caller_address(&self) -> Address {
        Address(hash::hash(Domain::Address, &self.caller).0)
    }
}

/// What a caller signs: call `method` of `object` as operation number `seq` of my `lane`, unless it
/// has expired.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Operation {
    /// The network.
    pub network: NetworkId,
    /// The object. Its shard is that of the address.
    pub object: Address,
    /// The caller's key.
    pub caller: PublicKey,
    /// Its lane: a random number, so that two clients with one key never meet.
    pub lane: u64,
    /// Its number in the lane, from 0, without gaps.
    pub seq: Seq,
    /// From this time of the log on it can never run, microseconds since 1970.
    pub expires_us: u64,
    /// Most fuel that it may use.
    pub fuel: u64,
    /// Whose gas pays for it. A network without prices charges nobody. Operations with different
    /// payers are in different lanes.
    pub payer: Payer,
    /// The method's id.
    pub method: u32,
    /// The arguments, as the object's program reads them.
    pub arguments: Bounded<u8, MAX_ARGUMENT_BYTES>,
}

impl Operation {
    /// The id: what the caller signs.
    #[must_use]
    pub fn id(&self) -> OperationId {
        OperationId(hash::hash_of(Domain::Operation, self))
    }

    /// Its lane.
    #[must_use]
    pub fn lane_id(&self) -> LaneId {
        LaneId {
            object: self.object,
            caller: *self.caller.as_bytes(),
            lane: self.lane,
            payer: self.payer,
        }
    }

    /// Whether it may run at this time of the log: before it expires, and at most [`LIFETIME_US`]
    /// before.
    #[must_use]
    pub fn is_timely(&self, time_us: u64) -> bool {
        (1..=LIFETIME_US).contains(&self.expires_us.saturating_sub(time_us))
    }

    /// Signs with the caller's key. Whoever calls this makes sure that `key` is the caller's.
    #[must_use]
    pub fn sign(self, key: &crate::crypto::SecretKey) -> SignedOperation {
        let signature = key.sign(self.id().0.as_bytes());
        SignedOperation { operation: self, signature }
    }
}

/// An operation with its caller's signature over the id.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct SignedOperation {
    /// The operation.
    pub operation: Operation,
    /// ed25519 over the 32 bytes of the id, ZIP-215 rules.
    pub signature: Signature,
}

/// Why an operation has changed nothing.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub enum Cause {
    /// The program has refused it, and says why. Tag 0.
    Refused,
    /// The program has no such method. Tag 1.
    UnknownMethod,
    /// The arguments are not those of the method. Tag 2.
    InvalidArguments,
    /// It needs more fuel than it brings. Tag 3.
    OutOfFuel,
    /// The program has panicked: the text says where. Tag 4.
    Panicked,
    /// The engine has stopped it: too deep a recursion, say. Tag 5.
    Trapped,
    /// Another program has called an object that is being upgraded. Operations wait instead. Tag 6.
    Upgrading,
}

/// An operation that has failed. It has used its seq and changed nothing else.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Failure {
    /// Why.
    pub cause: Cause,
    /// For [`Cause::Refused`], the program's own word for it.
    pub kind: String,
    /// For people.
    pub text: String,
}

impl Failure {
    /// The word by which programs and receipts know it.
    #[must_use]
    pub fn word(&self) -> &str {
        match self.cause {
            Cause::Refused => &self.kind,
            Cause::UnknownMethod => "unknown_method",
            Cause::InvalidArguments => "invalid_arguments",
            Cause::OutOfFuel => "out_of_fuel",
            Cause::Panicked => "panicked",
            Cause::Trapped => "trapped",
            Cause::Upgrading => "upgrading",
        }
    }
}

/// An event: the object that has emitted it, its name, and its value.
pub type Event = (Address, String, Vec<u8>);

/// What came of an operation: the answer of its method, or why it failed.
pub type Outcome = Result<Vec<u8>, Failure>;

/// What is kept of an operation beside its outcome, for clients. The history commits only to the
/// events.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Notes {
    /// Events for clients that follow the objects.
    pub events: Vec<Event>,
    /// The first nested call of each other object. The operation is listed under these objects too.
    pub calls: Vec<NestedCall>,
    /// Lines for people.
    pub log: String,
    /// Payments, messages and replies that it has sent, in order.
    pub sent: Vec<Credit>,
    /// What was called, if it came from the object's queue.
    pub due: Option<DueCall>,
    /// The gas that it has cost, with its postage and whatever was prepaid. 0 on a network without
    /// prices.
    pub gas: u64,
}

/// A call within an operation that has succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct NestedCall {
    /// The object that was called.
    pub object: Address,
    /// Who has called it.
    pub caller: Address,
    /// The method's id.
    pub method: u32,
}

/// A call that nobody has signed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct DueCall {
    /// The message or reply that has caused it. `None` if the object has scheduled it.
    pub credit: Option<Credit>,
    /// The method's id. 0 if the program has none for this payment or reply.
    pub method: u32,
    /// The arguments.
    pub arguments: Vec<u8>,
}
