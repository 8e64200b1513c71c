//! The network's limits and prices, as unit tests apply them. A test of the ledger checks that they
//! match the real ones.

use crate::cbor::{BYTES, FLOAT, Reader, TEXT};

/// The maximum fuel of a call.
pub const FUEL_MAX: u64 = 10_000_000;
/// The gas of a message without money, unless its sender declares another amount. A message runs
/// with as much fuel as it has gas.
pub const MESSAGE_GAS: u64 = 1_000_000;
/// The gas of a message with money.
pub const FEE_GAS: u64 = 2_000_000;
/// The amounts of gas that a sender may declare.
pub const DECLARED_GAS: core::ops::RangeInclusive<u64> = 100_000..=64_000_000;
/// The maximum size of a call's arguments, in bytes.
pub const ARGUMENT_BYTES_MAX: usize = 64 << 10;
/// The maximum size of an answer, in bytes.
pub const ANSWER_BYTES_MAX: usize = 256 << 10;
/// The maximum total size of a call's events, including their names, in bytes.
pub const EVENT_BYTES_MAX: usize = 64 << 10;
/// The maximum number of scheduled calls that can wait at an object.
pub const SCHEDULED_MAX: usize = 10_000;
/// The maximum number of objects in a chain of calls.
pub const CHAIN_MAX: usize = 8;
/// The maximum size of a message's arguments, and of its answer, in bytes.
pub const SENT_BYTES_MAX: usize = 1 << 10;
/// The longest pause, in milliseconds, that failures impose on a repeated call.
pub const BACK_OFF_MS_MAX: u64 = 60_000;
/// The maximum number of inputs of a Poseidon hash.
pub const POSEIDON_INPUTS_MAX: usize = 12;

/// The base fuel for a call.
pub const CALL_FUEL: u64 = 10_000;
/// The fuel for a host function that has no price of its own.
pub const HOST_FUEL: u64 = 100;
/// The fuel for reading an entry.
pub const READ_FUEL: u64 = 2_000;
/// The fuel for writing an entry or emitting an event.
pub const WRITE_FUEL: u64 = 5_000;
/// The fuel for making a payment, sending a message or scheduling a call.
pub const SEND_FUEL: u64 = 25_000;
/// The fuel for calling another object. It is charged once for each state entry that the operation
/// has changed so far.
pub const CHANGE_FUEL: u64 = 400;
/// The fuel for moving one byte.
pub const BYTE_FUEL: u64 = 2;
/// The fuel for one byte that replicas store.
pub const STORED_BYTE_FUEL: u64 = 10;
/// The base fuel for a SHA-256 hash.
pub const SHA256_FUEL: u64 = 500;
/// The base fuel for verifying an Ed25519 signature.
pub const ED25519_FUEL: u64 = 50_000;
/// The base fuel for verifying a P-256 signature.
pub const P256_FUEL: u64 = 100_000;
/// The fuel for hashing one byte in SHA-256 or in a signature check, on top of the fuel for moving
/// it.
pub const HASHED_BYTE_FUEL: u64 = 2;
/// The fuel for a Poseidon hash. It is charged once for the hash and once for each input.
pub const POSEIDON_FUEL: u64 = 6_000;
/// The base fuel for verifying a proof.
pub const PROOF_FUEL: u64 = 1_500_000;
/// The fuel for each public input of a proof.
pub const INPUT_FUEL: u64 = 1_000;
/// The fuel for each bit that is set in a public input.
pub const INPUT_BIT_FUEL: u64 = 200;

// The remaining constants estimate work that a native test cannot count. The ledger's test compares
// the resulting totals with the fuel of a real module.

/// The estimated fuel for starting a module of about 55 KiB.
pub(super) const START_FUEL: u64 = 40_000;
/// The estimated fuel for the registry's work on a new object.
pub(super) const CREATE_FUEL: u64 = 50_000;
/// The estimated fuel for the SDK's work on the key of a lookup, or on one step of a query.
pub(super) const KEY_FUEL: u64 = 1_000;
/// The estimated fuel for converting a table's key from or to CBOR.
pub(crate) const CONVERSION_FUEL: u64 = 700;
/// The estimated fuel for drawing one random number.
pub(crate) const RANDOM_FUEL: u64 = 1_000;

/// An estimate of the fuel for encoding these CBOR bytes.
pub(super) fn encoding(bytes: &[u8]) -> u64 {
    weigh(bytes, 140, 300, 0)
}

/// An estimate of the fuel for decoding these CBOR bytes, which includes validating text.
pub(super) fn decoding(bytes: &[u8]) -> u64 {
    weigh(bytes, 330, 400, 2)
}

fn weigh(bytes: &[u8], item: u64, string: u64, text_byte: u64) -> u64 {
    let mut from = Reader(bytes);
    let next = || {
        if from.peek()? == FLOAT {
            return from.take(9).ok().map(|_| item);
        }
        match from.head().ok()? {
            (BYTES, len) => from.take(len as usize).ok().map(|_| string),
            (TEXT, len) => from.take(len as usize).ok().map(|_| string + text_byte * len),
            _ => Some(item),
        }
    };
    core::iter::from_fn(next).sum()
}
