//! Tracks the [`Pending`] [messages](smt_types::credit) of objects.
//!
//! The key of a message's row consists of the all-zero address, the letter `m`, the sending object
//! and the message's number.
//!
//! When a message is sent, its sender's storage quota is charged for all the space that the reply
//! will need. So a reply never has to be refused for lack of space.

use super::size::{Charge, Usage, row_cost};
use super::state::{Bytes, States, decode, ledger_key};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::credit::{Credit, MAX_CREDIT_BYTES};
use smt_types::{Address, PaymentId, Seq};

/// The maximum size of an encoded `Pending`, not counting `memo` and the arguments in `then`. It
/// covers the reply, the kind of a failure, and the fixed fields.
const RESERVED_BYTES: usize = MAX_CREDIT_BYTES + 256;

/// The bytes of the row that puts the reply into the object's queue.
const QUEUED_BYTES: usize = 144;

/// A *pending* message: one whose reply has not run yet.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Pending {
    /// The address to which the message was sent.
    pub to: Address,
    /// The address on whose behalf the message was sent. Any cost of the reply beyond the prepaid
    /// gas counts against the gas per second that the sending object grants this address.
    pub behalf: Address,
    /// The message's memo, which is empty if the message was a method call. If the money comes back
    /// and `then` is `None`, the memo is passed to the sender's method for incoming payments.
    pub memo: Vec<u8>,
    /// The sender's method that handles the reply, and a CBOR array of extra arguments for that
    /// method.
    pub then: Option<(u32, Vec<u8>)>,
    /// The gas that has been prepaid for the method in `then`, on top of the usual
    /// [postage](smt_types::gas).
    pub gas: u64,
    /// The reply, once it has arrived.
    pub reply: Option<Credit>,
    /// If the reply's method has failed, this holds that method, the
    /// [ordinal](smt_types::log::ordinal) of its first run, and the kind of the failure.
    pub failed: Option<(u32, u64, String)>,
}

fn prefix(object: &Address) -> Bytes {
    ledger_key(b'm', &[&object.0])
}

pub(super) fn key(object: &Address, number: Seq) -> Bytes {
    ledger_key(b'm', &[&object.0, &number.0.to_be_bytes()])
}

pub(super) fn get(states: &States, object: &Address, number: Seq) -> Option<Pending> {
    states.get(&key(object, number)).and_then(decode)
}

pub(super) fn all<'a>(
    states: &'a States,
    object: &Address,
) -> impl Iterator<Item = (Seq, Pending)> + use<'a> {
    let rows = states.with_prefix(prefix(object));
    rows.filter_map(|(key, value)| {
        Some((Seq(u64::from_be_bytes(*key.last_chunk()?)), decode(value)?))
    })
}

/// Returns the pending message that `reply` answers, if that message is still waiting for its
/// reply.
pub(super) fn answered_by(states: &States, reply: &Credit) -> Option<Pending> {
    let found = get(states, &reply.payee, reply.seq)
        .filter(|found| found.reply.is_none() && found.to == reply.payer);
    found.filter(|_| reply.payment == PaymentId::of_message(&reply.payee, reply.seq).reply())
}

/// Returns the sender of a pending message, and the bytes that the message takes from the sender's
/// quota. The cost does not change when the reply arrives or fails.
pub(super) fn charge(full: &[u8], value: &[u8]) -> Option<Charge> {
    let object = Address(*full.get(32..)?.strip_prefix(b"m")?.first_chunk()?);
    let Pending { memo, then, .. } = decode(value)?;
    let own = memo.len().saturating_add(then.map_or(0, |(_, arguments)| arguments.len()));
    let messages = row_cost(full.len(), own.saturating_add(RESERVED_BYTES))
        .saturating_add(row_cost(0, QUEUED_BYTES));
    Some((object, Usage { messages, ..Usage::default() }))
}
