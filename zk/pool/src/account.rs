//! Finds an account's notes and history by trying its viewing key on every entry of the log.

use crate::keys::{PrivateAddress, ViewingKey};
use crate::note::{Attachment, Note};
use smt_pool_program::{Action, Deposit, Element, Entry, Spend};
use smt_types::crypto::Field;
use smt_types::{Address, Amount, Seq};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// What a viewing key sees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// The unspent notes, the largest first. None has the amount 0.
    pub notes: Vec<OwnedNote>,
    /// All changes of the balance, the oldest first.
    pub history: Vec<Event>,
}

/// A note of the account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OwnedNote {
    /// What it is worth.
    pub amount: Amount,
    pub(crate) blinding: Field,
    pub(crate) position: u64,
    pub(crate) nullifier: Field,
}

/// A change of the balance.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The index of its entry in the log.
    pub entry: u32,
    /// Milliseconds since 1970.
    pub time_ms: u64,
    /// What has arrived: here, or at the payee.
    pub amount: Amount,
    /// What the account has paid on top of that.
    pub fees: Amount,
    /// What it was.
    pub kind: EventKind,
}

/// The kinds of [`Event`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum EventKind {
    /// Public money has become a note.
    Deposited,
    /// Somebody has paid this account. Only the memo can say who.
    Received {
        /// A stranger's text.
        memo: String,
    },
    /// This account has paid somebody.
    Sent {
        /// The owner of the new note. `None` if the payer's wallet has not recorded that, or not
        /// truthfully.
        payee: Option<PrivateAddress>,
    },
    /// Money has left the pool.
    Withdrawn {
        /// Who has got it.
        payee: Address,
        /// The number of the pool's payment, from which its id follows.
        number: Seq,
        /// That payment's memo.
        memo: String,
    },
    /// The account has paid only itself.
    Merged,
}

impl Account {
    /// The sum of the unspent notes.
    #[must_use]
    pub fn balance(&self) -> Amount {
        sum(self.notes.iter().map(|note| note.amount))
    }

    /// What the two largest notes are worth, which the next transfer spends.
    #[must_use]
    pub fn at_hand(&self) -> Amount {
        sum(self.notes.iter().take(2).map(|note| note.amount))
    }

    /// The most that one transfer can spend after merges. Each further note takes one merge, which
    /// costs `merge_fee`.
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
                let is_payer = !matches!(kind, EventKind::Received { .. });
                let fees = if is_payer { std::mem::take(&mut fees) } else { Amount::ZERO };
                history.push(Event { entry: index, time_ms: entry.time_ms, amount, fees, kind });
            }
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
    /// By nullifier.
    unspent: BTreeMap<Element, OwnedNote>,
    /// Where the notes of the present entry begin in the tree.
    position: u64,
}

impl Scanner<'_> {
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
            .filter_map(|mark| self.unspent.remove(mark))
            .map(|note| note.amount));
        let mut own = Vec::new();
        for (output, position) in spend.outputs.iter().flatten().zip(self.position..) {
            own.extend(
                Note::decrypt(output, self.key).inspect(|(note, _)| self.keep(note, position)),
            );
        }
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

/// Where the money of the account's spent notes has gone. `own`: the new notes that stay in the
/// account.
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

/// Real notes are part of the supply. Only forged ones, which a development key allows, can reach
/// the limit.
pub(crate) fn sum(amounts: impl IntoIterator<Item = Amount>) -> Amount {
    Amount(amounts.into_iter().fold(0, |sum, amount| sum.saturating_add(amount.0)))
}
