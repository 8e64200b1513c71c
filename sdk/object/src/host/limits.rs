//! The network's limits and fuel prices, as the SDK applies them when a program runs natively in a
//! unit test. A test of the ledger checks that they match the real ones.

use crate::cbor::{BYTES, FLOAT, Reader, TEXT};

/// The maximum fuel of a call.
pub const FUEL_MAX: u64 = 10_000_000;
/// The gas of a message without money, unless its sender declares another amount. A message runs
/// with as much fuel as it has gas, up to `FUEL_MAX`.
pub const MESSAGE_GAS: u64 = 1_000_000;
/// The gas of a message with money, which the payment's fee pays for.
pub const FEE_GAS: u64 = 2_000_000;
/// The gas that the sender of a message pays in advance for the reply.
pub const REPLY_GAS: u64 = 250_000;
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
/// The maximum back-off of a periodic scheduled call that keeps failing, in milliseconds.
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
/// The fuel that a call of another object costs for each state entry that the operation has changed
/// so far, because the node copies and checks them all for that call.
pub const CHANGE_FUEL: u64 = 400;
/// The fuel for copying one byte between the program and the node.
pub const BYTE_FUEL: u64 = 2;
/// The fuel for one byte that replicas store.
pub const STORED_BYTE_FUEL: u64 = 10;
/// The base fuel for a SHA-256 hash.
pub const SHA256_FUEL: u64 = 500;
/// The base fuel for verifying an Ed25519 signature.
pub const ED25519_FUEL: u64 = 50_000;
/// The base fuel for verifying a P-256 signature.
pub const P256_FUEL: u64 = 100_000;
/// The fuel for hashing one byte in SHA-256 or in a signature check, on top of the fuel for copying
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
/// The estimated fuel for the SDK's work on the key of a lookup, or on one step of iterating over a
/// table.
pub(super) const KEY_FUEL: u64 = 1_000;
/// The estimated fuel for converting a table's key from or to CBOR.
pub(crate) const CONVERSION_FUEL: u64 = 700;
/// The estimated fuel for drawing one random number.
pub(crate) const RANDOM_FUEL: u64 = 1_000;

pub(super) fn encoding_fuel(bytes: &[u8]) -> u64 {
    cbor_fuel(bytes, 140, 300, 0)
}

/// Returns an estimate of the fuel for decoding these CBOR bytes, which includes validating text.
pub(super) fn decoding_fuel(bytes: &[u8]) -> u64 {
    cbor_fuel(bytes, 330, 400, 2)
}

/// Sums a fuel price over the CBOR items in `bytes`. A byte string or text costs `string_fuel`, a
/// text also costs `text_byte_fuel` for each byte, and any other item costs `item_fuel`.
fn cbor_fuel(bytes: &[u8], item_fuel: u64, string_fuel: u64, text_byte_fuel: u64) -> u64 {
    let mut from = Reader(bytes);
    let next = || {
        // A float takes 9 bytes. For any other item, `head` reads its type and its length or value.
        if from.peek()? == FLOAT {
            return from.take(9).ok().map(|_| item_fuel);
        }
        match from.head().ok()? {
            (BYTES, len) => from.take(len as usize).ok().map(|_| string_fuel),
            (TEXT, len) => from.take(len as usize).ok().map(|_| string_fuel + text_byte_fuel * len),
            _ => Some(item_fuel),
        }
    };
    core::iter::from_fn(next).sum()
}
