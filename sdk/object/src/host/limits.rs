//! The network's limits and prices, as unit tests apply them. A test of the ledger compares them
//! with its own.

use crate::cbor::{BYTES, FLOAT, Reader, TEXT};

/// Most fuel of a call.
pub const FUEL_MAX: u64 = 10_000_000;
/// The gas of a message without money, unless its sender declares another amount. A message runs
/// with as much fuel as it has gas.
pub const MESSAGE_GAS: u64 = 1_000_000;
/// The gas of a message with money.
pub const FEE_GAS: u64 = 2_000_000;
/// The amounts of gas that a sender may declare.
pub const DECLARED_GAS: core::ops::RangeInclusive<u64> = 100_000..=64_000_000;
/// Most bytes of a call's arguments.
pub const ARGUMENT_BYTES_MAX: usize = 64 << 10;
/// Most bytes of an answer.
pub const ANSWER_BYTES_MAX: usize = 256 << 10;
/// Most bytes of all events of a call, with their names.
pub const EVENT_BYTES_MAX: usize = 64 << 10;
/// Most scheduled calls that wait at an object.
pub const SCHEDULED_MAX: usize = 10_000;
/// Most objects in a chain of calls.
pub const CHAIN_MAX: usize = 8;
/// Most bytes of the arguments of a message, and of its answer.
pub const SENT_BYTES_MAX: usize = 1 << 10;
/// The longest pause, in milliseconds, that failures impose on a repeated call.
pub const BACK_OFF_MS_MAX: u64 = 60_000;
/// Most inputs of a Poseidon hash.
pub const POSEIDON_INPUTS_MAX: usize = 12;

/// Fuel of a call.
pub const CALL_FUEL: u64 = 10_000;
/// Fuel of a host function without a price of its own.
pub const HOST_FUEL: u64 = 100;
/// Fuel of reading an entry.
pub const READ_FUEL: u64 = 2_000;
/// Fuel of writing an entry, and of an event.
pub const WRITE_FUEL: u64 = 5_000;
/// Fuel of a payment, a message and a scheduled call.
pub const SEND_FUEL: u64 = 25_000;
/// Fuel of calling another object, for each entry that has changed so far.
pub const CHANGE_FUEL: u64 = 400;
/// Fuel of moving a byte.
pub const BYTE_FUEL: u64 = 2;
/// Fuel of a byte that replicas store.
pub const STORED_BYTE_FUEL: u64 = 10;
/// Fuel of a SHA-256 hash.
pub const SHA256_FUEL: u64 = 500;
/// Fuel of verifying an Ed25519 signature.
pub const ED25519_FUEL: u64 = 50_000;
/// Fuel of verifying a P-256 signature.
pub const P256_FUEL: u64 = 100_000;
/// Fuel of hashing a byte for any of these three, on top of the fuel for moving it.
pub const HASHED_BYTE_FUEL: u64 = 2;
/// Fuel of a Poseidon hash, and of each of its inputs.
pub const POSEIDON_FUEL: u64 = 6_000;
/// Fuel of verifying a proof.
pub const PROOF_FUEL: u64 = 1_500_000;
/// Fuel of each public input of a proof.
pub const INPUT_FUEL: u64 = 1_000;
/// Fuel of each bit that is set in a public input.
pub const INPUT_BIT_FUEL: u64 = 200;

// The rest are estimates of what a native test cannot count. The same test compares the sums with
// the fuel of a real module.

/// Starting a module of about 55 KiB.
pub(super) const START_FUEL: u64 = 40_000;
/// The registry's work for a new object.
pub(super) const CREATE_FUEL: u64 = 50_000;
/// The SDK's work for the key of a look-up, or for a step of a query.
pub(super) const KEY_FUEL: u64 = 1_000;
/// Converting a table's key from or to CBOR.
pub(crate) const CONVERSION_FUEL: u64 = 700;
/// One random number.
pub(crate) const RANDOM_FUEL: u64 = 1_000;

/// An estimate of the fuel for encoding these CBOR bytes.
pub(super) fn encoding(bytes: &[u8]) -> u64 {
    weigh(bytes, 140, 300, 0)
}

/// The same for decoding them, which also validates text.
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
