//! Operations, which are signed calls of a shared object's methods, and their outcomes.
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

/// The maximum size of an operation's arguments, in bytes.
pub const MAX_ARGUMENT_BYTES: usize = 64 << 10;

/// The maximum size of a signed operation, in bytes.
pub const MAX_OPERATION_BYTES: usize = 4 + 32 + 32 + 4 * 8 + 1 + 4 + 4 + MAX_ARGUMENT_BYTES + 64;

/// How far in the future an operation's expiry may be when the operation runs, in microseconds. A
/// shard remembers the next seq of each [lane](LaneId) so that no operation runs twice, and this
/// limit bounds how long it has to do so.
pub const LIFETIME_US: u64 = 600_000_000;

/// The lifetime that clients give an operation without a request id, from signing to expiry, in
/// microseconds.
pub const CALL_US: u64 = 120_000_000;

/// The maximum size of a method's answer, in bytes.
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

/// Identifies a *lane*: one sequence of a caller's operations at an object. The operations of a
/// lane run in the order of their seqs, and lanes do not wait for each other.
///
/// The payer of gas is included because it decides where an operation queues. A lane and its
/// [twin](LaneId::twin) still share their seqs, so that a call cannot run once for each payer.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct LaneId {
    /// The object.
    pub object: Address,
    /// The caller's public key.
    pub caller: [u8; 32],
    /// The lane's number, which the caller has chosen at random.
    pub lane: u64,
    /// Whose gas pays for the lane's operations.
    pub payer: Payer,
}

impl LaneId {
    /// Returns the same lane with the other payer of gas.
    #[must_use]
    pub fn twin(&self) -> LaneId {
        let payer = match self.payer {
            Payer::Object => Payer::Caller,
            Payer::Caller => Payer::Object,
        };
        LaneId { payer, ..*self }
    }

    /// Returns the address of the caller.
    #[must_use]
    pub fn caller_address(&self) -> Address {
        Address(hash::hash(Domain::Address, &self.caller).0)
    }
}

/// A call of `method` on `object`, which the caller signs. It runs as operation number `seq` of the
/// caller's `lane`, unless it has expired.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Operation {
    /// The network.
    pub network: NetworkId,
    /// The object to call. Its address determines the shard.
    pub object: Address,
    /// The caller's key.
    pub caller: PublicKey,
    /// The number of the lane. It is random, so that two clients with the same key do not compete
    /// for seqs, or it [follows from a request id](crate::RequestId::lane).
    pub lane: u64,
    /// The operation's number in its lane, from 0, without gaps.
    pub seq: Seq,
    /// The operation's expiry, in microseconds since 1970. The operation cannot run in a log entry
    /// that is stamped at this time or later.
    pub expires_us: u64,
    /// The maximum amount of fuel that the operation may use.
    pub fuel: u64,
    /// Whose gas pays for the operation. A network without prices charges nobody.
    pub payer: Payer,
    /// The method's id.
    pub method: u32,
    /// The arguments, as the object's program reads them.
    pub arguments: Bounded<u8, MAX_ARGUMENT_BYTES>,
}

impl Operation {
    /// Returns the operation's id, which is the digest that the caller signs.
    #[must_use]
    pub fn id(&self) -> OperationId {
        OperationId(hash::hash_of(Domain::Operation, self))
    }

    /// Returns the id of this operation's lane.
    #[must_use]
    pub fn lane_id(&self) -> LaneId {
        LaneId {
            object: self.object,
            caller: *self.caller.as_bytes(),
            lane: self.lane,
            payer: self.payer,
        }
    }

    /// Returns whether the operation may run in a log entry with the timestamp `time_us`. The
    /// operation must not have expired, and must expire within [`LIFETIME_US`].
    #[must_use]
    pub fn is_timely(&self, time_us: u64) -> bool {
        (1..=LIFETIME_US).contains(&self.expires_us.saturating_sub(time_us))
    }

    /// Signs the operation. This does not check that `key` belongs to the operation's `caller`.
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
    /// The ed25519 signature over the 32 bytes of the id, verified under the ZIP-215 rules.
    pub signature: Signature,
}

/// Why an operation failed.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub enum Cause {
    /// The program refused the operation, and the failure has its reason. Tag 0.
    Refused,
    /// The program has no such method. Tag 1.
    UnknownMethod,
    /// The arguments are not those of the method. Tag 2.
    InvalidArguments,
    /// The operation ran out of fuel. Tag 3.
    OutOfFuel,
    /// The program panicked, and the failure's text has the location. Tag 4.
    Panicked,
    /// The engine stopped the program, for example because of too deep a recursion. Tag 5.
    Trapped,
    /// A program called an object that is being upgraded. Operations that address such an object
    /// directly wait instead of failing. Tag 6.
    Upgrading,
}

/// The failure of an operation. A failed operation uses up its seq and changes nothing else.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Failure {
    /// Why the operation failed.
    pub cause: Cause,
    /// For [`Cause::Refused`], the program's own machine-readable name for the error.
    pub kind: String,
    /// A description for people.
    pub text: String,
}

impl Failure {
    /// Returns the machine-readable name under which programs and receipts report this failure.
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

/// The outcome of an operation: its method's answer, or why it failed.
pub type Outcome = Result<Vec<u8>, Failure>;

/// The details that a node keeps for clients about an operation, besides its outcome. Of these, the
/// shard's history commits only to the events.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct Outputs {
    /// Events for clients that follow the objects.
    pub events: Vec<Event>,
    /// The calls that the operation's programs made to other objects, with only the first call to
    /// each object. They let a node include the operation when it lists the recent operations of a
    /// called object.
    pub calls: Vec<NestedCall>,
    /// The program's log output, for people.
    pub log: String,
    /// The payments, messages and replies that the operation has sent, in order.
    pub sent: Vec<Credit>,
    /// The replies that the operation has registered a method for. Each entry has the object that
    /// awaits the reply, the number of its message, and the gas declared for the reply.
    pub awaited: Vec<(Address, Seq, u64)>,
    /// The call that ran, if it came from the object's queue instead of a signed operation.
    pub due: Option<DueCall>,
    /// The gas that the operation has cost. This includes the gas that it has paid in advance for
    /// the messages that it sent, and any gas that was paid in advance for the call itself. It is 0
    /// on a network without prices.
    pub gas: u64,
}

/// A call from one object to another, within an operation that has succeeded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct NestedCall {
    /// The object that was called.
    pub object: Address,
    /// The address that made the call.
    pub caller: Address,
    /// The method's id.
    pub method: u32,
}

/// A call that runs from an object's queue, without a signed operation. An object's *queue* holds
/// the calls that it has scheduled, and those for incoming payments, messages and replies.
#[derive(Clone, Debug, PartialEq, Eq, Hash, BorshSerialize, BorshDeserialize)]
pub struct DueCall {
    /// The message or reply that caused the call, or `None` if the object scheduled the call
    /// itself.
    pub credit: Option<Credit>,
    /// The method's id, or 0 if the program has no method for this payment or reply.
    pub method: u32,
    /// The arguments.
    pub arguments: Vec<u8>,
}
