//! The hash function for all ids and signed records, its result type [`Digest`], and the list of
//! hash domains.
//!
//! Two records of different kinds could have the same bytes, but must never have the same hash. So
//! each kind has its own [`Domain`], which is a context string for BLAKE3's derive-key mode. The
//! trie does not use these domains: it hashes nodes of 128 bytes with tags of its own (see
//! `smt-trie`).

mod many;

pub use many::{hash_each, keyed_hash_each};

use blake3::hazmat::{ContextKey, HasherExt as _, hash_derive_key_context};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;
use std::sync::LazyLock;

/// A 32-byte BLAKE3 digest.
#[derive(Clone, Copy, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Digest(pub [u8; 32]);

/// Implements `Ord` and `Hash` for a 32-byte type, so that it is a fast map key. The two halves are
/// compared and hashed as numbers, which gives the same order as comparing the bytes.
macro_rules! map_key {
    ($name:ty) => {
        impl Ord for $name {
            #[inline]
            fn cmp(&self, other: &Self) -> std::cmp::Ordering {
                $crate::hash::halves(&self.0).cmp(&$crate::hash::halves(&other.0))
            }
        }

        impl PartialOrd for $name {
            #[inline]
            fn partial_cmp(&self, other: &Self) -> Option<std::cmp::Ordering> {
                Some(self.cmp(other))
            }
        }

        impl std::hash::Hash for $name {
            #[inline]
            fn hash<H: std::hash::Hasher>(&self, state: &mut H) {
                $crate::hash::halves(&self.0).hash(state);
            }
        }
    };
}
pub(crate) use map_key;

map_key!(Digest);

#[inline]
pub(crate) fn halves(bytes: &[u8; 32]) -> (u128, u128) {
    let half = |bytes: Option<&[u8; 16]>| bytes.map_or(0, |bytes| u128::from_be_bytes(*bytes));
    (half(bytes.first_chunk()), half(bytes.last_chunk()))
}

impl Digest {
    /// Thirty-two zero bytes. The first record of a chain uses this as its predecessor's digest.
    pub const ZERO: Digest = Digest([0; 32]);

    /// Returns the bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Returns the digest as 64 lower-case hex characters.
    #[must_use]
    pub fn to_hex(&self) -> String {
        hex::encode(self.0)
    }

    /// Reads 64 hex characters, which may follow `0x`; `None` for anything else.
    #[must_use]
    pub fn from_hex(text: &str) -> Option<Digest> {
        let mut bytes = [0u8; 32];
        let digits = text.strip_prefix("0x").or(text.strip_prefix("0X")).unwrap_or(text);
        hex::decode_to_slice(digits, &mut bytes).ok()?;
        Some(Digest(bytes))
    }
}

impl fmt::Debug for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for byte in self.0.iter().take(4) {
            write!(f, "{byte:02x}")?;
        }
        f.write_str("…")
    }
}

impl fmt::Display for Digest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.to_hex())
    }
}

macro_rules! domains {
    ($($(#[$doc:meta])* $name:ident = $context:literal;)*) => {
        /// The kind of data that is hashed. The context strings are part of the protocol, so
        /// changing one makes a node incompatible with existing networks.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum Domain { $($(#[$doc])* $name,)* }

        impl Domain {
            /// All domains, in table order.
            pub const ALL: &'static [Domain] = &[$(Domain::$name,)*];

            /// Returns the BLAKE3 derive-key context.
            #[must_use]
            pub const fn context(self) -> &'static str {
                match self { $(Domain::$name => $context,)* }
            }
        }
    };
}

domains! {
    /// An owner's ed25519 key. The hash is the account's address.
    Address = "smt 2026-11-20 account address";
    /// A payment without its signature. The hash is the payment's id, which the payer signs.
    Payment = "smt 2026-11-20 payment";
    /// A signed payment, as a leaf of the Merkle tree over its batch.
    BatchLeaf = "smt 2026-11-20 batch leaf";
    /// The two children of an inner node in a batch's Merkle tree.
    BatchNode = "smt 2026-11-20 batch node";
    /// A batch header. The gateway signs the hash.
    BatchHeader = "smt 2026-11-20 batch header";
    /// A vote.
    Vote = "smt 2026-11-20 vote";
    /// A replica's record that it has applied payments.
    Applied = "smt 2026-11-20 applied";
    /// A report for an epoch.
    Report = "smt 2026-11-20 report";
    /// The value an epoch cut agrees on.
    CutValue = "smt 2026-11-20 cut value";
    /// A prepare or commit vote for a cut's value.
    CutVote = "smt 2026-11-20 cut vote";
    /// A proposal of a cut value.
    Proposal = "smt 2026-11-20 cut proposal";
    /// A change to a higher view.
    ViewChange = "smt 2026-11-20 view change";
    /// A snapshot header.
    Header = "smt 2026-11-20 snapshot header";
    /// The parts of a shard's state. The hash is the state root.
    State = "smt 2026-11-20 shard state";
    /// The list of the channels that changed in an epoch.
    Links = "smt 2026-11-20 link changes";
    /// One step of the hash chain over a shard's cuts: the previous hash and the digest of the new
    /// cut's value. The result is the snapshot header's field `vector`.
    Vector = "smt 2026-11-20 vector clock";
    /// A parcel of credits, with the state of its channel before it.
    OutboxChain = "smt 2026-11-20 outbox chain";
    /// A destination shard. The hash is its key in the trie of outboxes.
    OutboxKey = "smt 2026-11-20 outbox key";
    /// A source shard. The hash is its key in the trie of cursors.
    CursorKey = "smt 2026-11-20 cursor key";
    /// The key of a slot in its epoch's transaction trie.
    TransactionKey = "smt 2026-11-20 transaction key";
    /// An epoch's transaction trie as an entry of the history.
    EpochTransactions = "smt 2026-11-20 epoch transactions";
    /// The history accumulator's root as part of the state.
    History = "smt 2026-11-20 history root";
    /// The inputs from which a replica computes a cut's changes. The hash is only a local cache
    /// key.
    CutPlan = "smt 2026-11-20 cut plan";
    /// A committee.
    Committee = "smt 2026-11-20 committee";
    /// A replica's two public keys. The replica signs the hash with both secret keys, to prove that
    /// it has them.
    Possession = "smt 2026-11-20 key possession";
    /// The bytes of a genesis file.
    GenesisFile = "smt 2026-11-20 genesis file";
    /// A secret derived from a development seed.
    DevelopmentSeed = "smt 2026-11-20 insecure development seed";
    /// A replica's summary of a triangle of shards.
    Summary = "smt 2026-11-20 triangle summary";
    /// Evidence of misbehaviour. The hash is its id.
    Evidence = "smt 2026-11-20 evidence";
    /// A replica's proof in the handshake of a connection.
    Handshake = "smt 2026-11-20 handshake";
    /// An operation without its signature. The hash is the operation's id, which the caller signs.
    Operation = "smt 2026-12-22 operation";
    /// A credit, or an operation's outcome and events. The hash is the key of its leaf in its
    /// epoch's transaction trie.
    Record = "smt 2026-12-30 history record";
    /// A request id. The first bytes of the hash are the `lane` field of the operation with that
    /// id.
    RequestLane = "smt 2027-01-03 request lane";
    /// The id and the terms of a request to a wallet. The hash goes into the request id that the
    /// wallet signs.
    WalletRequest = "smt 2027-01-03 wallet request";
    /// The arguments of a call.
    Arguments = "smt 2027-01-03 arguments";
    /// A replica's statement of whether a call has run, and with which outcome. Replicas sign the
    /// hash.
    Verdict = "smt 2027-01-03 verdict";
    /// An item of a log entry, as a leaf of the Merkle tree over the entry's items.
    EntryItem = "smt 2026-12-22 log item";
    /// A log entry's header. The sequencer signs the hash.
    EntryHeader = "smt 2026-12-22 log entry";
    /// A vote for a log entry.
    LogVote = "smt 2026-12-22 log vote";
    /// The key of a value in an object's state. The hash is its key in the object trie.
    ObjectKey = "smt 2026-12-22 object key";
    /// A value in an object's state.
    ObjectValue = "smt 2026-12-22 object value";
    /// The seed of the randomness that a program sees during one operation.
    OperationSeed = "smt 2026-12-22 operation seed";
    /// The address of a shard's built-in object.
    BuiltInObject = "smt 2026-12-22 built-in object";
    /// The address of an object that an operation has created.
    Object = "smt 2026-12-22 object";
    /// A program: the bytes of its module.
    Program = "smt 2026-12-22 program";
    /// An object and the number of one of its messages. The hash is the message's id. Hashing that
    /// id again in this domain gives the id of the message's reply.
    ObjectPayment = "smt 2026-12-22 object payment";
    /// An object, and the ordinal at which one of its queued calls, such as a scheduled call, has
    /// run. Such a call has no signed operation, so this hash serves as its id.
    DueCall = "smt 2026-12-22 due call";
    /// A statement of how far a node has caught up, while that node is waiting for a seat.
    Candidate = "smt 2026-12-22 seat candidate";
    /// The network addresses at which a replica can be reached. The replica signs the hash.
    AddressRecord = "smt 2026-11-20 address record";
    /// A login without its signature. A client signs the hash to prove its key to an endpoint.
    Login = "smt 2026-12-28 login";
}

/// Hashes `bytes` in `domain`. This costs one BLAKE3 hash, because the domain's context key is
/// cached.
#[must_use]
pub fn hash(domain: Domain, bytes: &[u8]) -> Digest {
    let mut hasher = hasher(domain);
    hasher.update(bytes);
    Digest(*hasher.finalize().as_bytes())
}

/// Returns a hasher in `domain`, for input that comes in pieces.
#[must_use]
#[inline]
pub fn hasher(domain: Domain) -> blake3::Hasher {
    blake3::Hasher::new_from_context_key(&context_key(domain))
}

#[inline]
fn context_key(domain: Domain) -> ContextKey {
    // Deriving a context key costs two compressions, and processing a payment hashes many short
    // strings in a few domains.
    static KEYS: LazyLock<Vec<ContextKey>> = LazyLock::new(|| {
        Domain::ALL.iter().map(|domain| hash_derive_key_context(domain.context())).collect()
    });
    KEYS.get(domain as usize).copied().unwrap_or_else(|| hash_derive_key_context(domain.context()))
}

/// Hashes the canonical form of `value` in `domain`.
#[must_use]
pub fn hash_of<T: BorshSerialize + ?Sized>(domain: Domain, value: &T) -> Digest {
    // Most values are as short as a payment, and need no allocation.
    let mut short = std::io::Cursor::new([0; 256]);
    let length = value.serialize(&mut short).ok().and(usize::try_from(short.position()).ok());
    match length.and_then(|length| short.get_ref().get(..length)) {
        Some(bytes) => hash(domain, bytes),
        None => hash(domain, &crate::codec::to_bytes(value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn digests_have_the_order_of_their_bytes() {
        let with = |at: usize, byte: u8| {
            Digest(std::array::from_fn(|index| if index == at { byte } else { 1 }))
        };
        let all: Vec<Digest> =
            (0..32).flat_map(|at| [0, 1, 2, 255].map(|byte| with(at, byte))).collect();
        assert!(
            all.iter().all(|one| all.iter().all(|other| one.cmp(other) == one.0.cmp(&other.0)))
        );
    }

    #[test]
    fn contexts_are_unique() {
        let contexts: BTreeSet<_> = Domain::ALL.iter().map(|d| d.context()).collect();
        assert_eq!(contexts.len(), Domain::ALL.len());
    }

    #[test]
    fn table_order_is_enum_order() {
        for (index, domain) in Domain::ALL.iter().enumerate() {
            assert_eq!(index, *domain as usize);
            assert_eq!(hash(*domain, b"x").0, blake3::derive_key(domain.context(), b"x"));
        }
    }
}
