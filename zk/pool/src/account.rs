//! Finds a private account's [notes](crate::note) and history in the shielded pool's log, for the
//! wallet.
//!
//! The log lists all deposits and transfers, but hides who owns their notes. So the wallet tries
//! the account's [`ViewingKey`] on every entry.

use crate::keys::{PrivateAddress, ViewingKey};
use crate::note::{Attachment, Note};
use smt_pool_program::{Action, Deposit, Element, Entry, Spend};
use smt_types::crypto::Field;
use smt_types::{Address, Amount, Seq};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// The notes and the history that a viewing key finds in the pool's log.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// The unspent notes, largest first. Notes with the amount 0 are left out.
    pub notes: Vec<OwnedNote>,
    /// All changes of the balance, the oldest first.
    pub history: Vec<Event>,
}

/// A note of the account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnedNote {
    /// The value of the note.
    pub amount: Amount,
    pub(crate) blinding: Field,
    pub(crate) position: u64,
    pub(crate) nullifier: Field,
}

/// A change of the balance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The index of the log entry that caused this event.
    pub entry: u32,
    /// The time of the entry, in milliseconds since 1970.
    pub time_ms: u64,
    /// The amount that has arrived in this account, or at the payee if this account has paid.
    pub amount: Amount,
    /// The fees that this account has paid in addition to `amount`.
    pub fees: Amount,
    /// The kind of change.
    pub kind: EventKind,
}

/// The kinds of [`Event`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// Public money has become a note.
    Deposited,
    /// Somebody has paid this account. The payer is unknown, unless the memo names them.
    Received {
        /// The payer's memo, which is untrusted text.
        memo: String,
    },
    /// This account has paid somebody.
    Sent {
        /// The owner of the new note. It is `None` if the payer's wallet has recorded no payee, or
        /// a false one.
        payee: Option<PrivateAddress>,
    },
    /// Money has left the pool.
    Withdrawn {
        /// The public address that was paid.
        payee: Address,
        /// The seq of the pool's public payment, from which the payment's id is derived.
        number: Seq,
        /// The memo of the public payment.
        memo: String,
    },
    /// The account has paid only itself, which merges two notes into one.
    Merged,
}

impl Account {
    /// The sum of the unspent notes.
    #[must_use]
    pub fn balance(&self) -> Amount {
        sum(self.notes.iter().map(|note| note.amount))
    }

    /// Returns the value of the two largest notes, which are the ones that the next transfer
    /// spends.
    #[must_use]
    pub fn at_hand(&self) -> Amount {
        sum(self.notes.iter().take(2).map(|note| note.amount))
    }

    /// Returns the maximum amount that one transfer can spend if notes are merged first. Each note
    /// beyond the largest two needs one merge, which costs `merge_fee`. Notes that are worth less
    /// than this fee are left out.
    #[must_use]
    pub fn spendable(&self, merge_fee: Amount) -> Amount {
        let further =
            self.notes.iter().skip(2).filter_map(|note| note.amount.checked_sub(merge_fee));
        sum(further.chain([self.at_hand()]))
    }

    pub(crate) fn scan(entries: &[Entry], key: &ViewingKey) -> Account {
        let mut scanner = Scanner { key, unspent: BTreeMap::new(), position: 0 };
        let mut history = Vec::new();
        for (entry, index) in entries.iter().zip(0..) {
            let mut fees = Amount(entry.fees);
            let found = match &entry.action {
                Action::Deposit(deposit, amount) => {
                    Vec::from_iter(scanner.deposit(deposit, Amount(*amount)))
                }
                Action::Spend(spend) => scanner.spend(spend, entry),
            };
            for (kind, amount) in found {
                // Attribute the entry's fees only once, to the first event in which we are the
                // payer.
                let is_payer = !matches!(kind, EventKind::Received { .. });
                let fees = if is_payer { std::mem::take(&mut fees) } else { Amount::ZERO };
                history.push(Event { entry: index, time_ms: entry.time_ms, amount, fees, kind });
            }
            // An entry that adds notes records the tree's new root, and takes three leaves.
            if entry.root.is_some() {
                scanner.position = scanner.position.saturating_add(3);
            }
        }
        let mut notes: Vec<OwnedNote> = scanner.unspent.into_values().collect();
        notes.sort_by_key(|note| (Reverse(note.amount), note.position));
        Account { notes, history }
    }
}

impl OwnedNote {
    pub(crate) fn new(note: &Note, key: &ViewingKey, position: u64) -> OwnedNote {
        OwnedNote {
            amount: note.amount,
            blinding: note.blinding,
            position,
            nullifier: note.nullifier(key, position),
        }
    }
}

struct Scanner<'a> {
    key: &'a ViewingKey,
    unspent: BTreeMap<Element, OwnedNote>,
    position: u64,
}

impl Scanner<'_> {
    /// Keeps the deposit's note and returns its event, if the deposit belongs to this account. A
    /// deposit publishes a salt, and a hash of its owner and its blinding. The deposit is ours if
    /// the blinding that our key derives from the salt reproduces that hash.
    fn deposit(&mut self, deposit: &Deposit, amount: Amount) -> Option<(EventKind, Amount)> {
        let note = Note {
            owner: self.key.address().owner,
            blinding: self.key.deposit_blinding(&deposit.salt),
            amount,
        };
        (*note.hidden_owner().as_bytes() == deposit.hidden_owner).then(|| {
            self.keep(&note, self.position);
            (EventKind::Deposited, amount)
        })
    }

    fn spend(&mut self, spend: &Spend, entry: &Entry) -> Vec<(EventKind, Amount)> {
        let spent = sum(spend
            .nullifiers
            .iter()
            .filter_map(|nullifier| self.unspent.remove(nullifier))
            .map(|note| note.amount));
        let mut own = Vec::new();
        for (output, position) in spend.outputs.iter().flatten().zip(self.position..) {
            own.extend(
                Note::decrypt(output, self.key).inspect(|(note, _)| self.keep(note, position)),
            );
        }
        // If the transfer spends our notes, we are its payer. If not, each new note of ours is a
        // payment to us, whose attachment is the memo, padded with zeros.
        if spent != Amount::ZERO {
            return outgoing(spend, spent, entry, &own);
        }
        let received = |(note, attachment): &(Note, Attachment)| {
            let memo = String::from_utf8_lossy(attachment).trim_end_matches('\0').to_owned();
            (note.amount != Amount::ZERO).then_some((EventKind::Received { memo }, note.amount))
        };
        own.iter().filter_map(received).collect()
    }

    fn keep(&mut self, note: &Note, position: u64) {
        if note.amount != Amount::ZERO {
            let owned = OwnedNote::new(note, self.key, position);
            self.unspent.insert(*owned.nullifier.as_bytes(), owned);
        }
    }
}

/// Returns the events of a transfer that has spent our notes. `own` holds its new notes that belong
/// to this account.
///
/// The payer cannot decrypt the payee's note. So the amount sent is computed as `spent` minus the
/// withdrawal, the fees and the account's own new notes.
fn outgoing(
    spend: &Spend,
    spent: Amount,
    entry: &Entry,
    own: &[(Note, Attachment)],
) -> Vec<(EventKind, Amount)> {
    let mut events = Vec::new();
    if let Some((withdrawal, number)) = spend.withdrawal.as_ref().zip(entry.payment) {
        let (payee, memo) = (Address(withdrawal.payee.0), withdrawal.memo.clone());
        let kind = EventKind::Withdrawn { payee, number: Seq(number), memo };
        events.push((kind, Amount(withdrawal.amount)));
    }
    let kept = sum(own.iter().map(|(note, _)| note.amount));
    let known =
        sum(events.iter().map(|(_, withdrawn)| *withdrawn).chain([kept, Amount(entry.fees)]));
    if let Some(sent) = spent.checked_sub(known).filter(|sent| *sent != Amount::ZERO) {
        // The payer's wallet attaches the payee's address to the change note. Accept that address
        // only if it reproduces the hash of the payee's note. `payment` derives that note from the
        // change note, as the payer's wallet did.
        let payee = own.last().and_then(|(change, attachment)| {
            let ([paid, _], payee) =
                (spend.outputs.as_ref()?, PrivateAddress::from_bytes(attachment)?);
            (*change.payment(&payee, sent).hash().as_bytes() == paid.note).then_some(payee)
        });
        events.push((EventKind::Sent { payee }, sent));
    }
    if events.is_empty() {
        events.push((EventKind::Merged, kept));
    }
    events
}

/// Adds amounts, saturating at the maximum. Real notes are part of the money supply, so their sum
/// cannot overflow. Only forged notes can reach the limit, and anybody can forge notes in a pool
/// that uses the insecure development key.
pub(crate) fn sum(amounts: impl IntoIterator<Item = Amount>) -> Amount {
    Amount(amounts.into_iter().fold(0, |sum, amount| sum.saturating_add(amount.0)))
}
