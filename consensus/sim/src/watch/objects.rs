//! Invariant 18: each payment and message for an object reaches its program once and in order, and what it refuses goes back.

use crate::hold;
use crate::watch::Check;
use crate::watch::model::Outgoing;
use smt_types::credit::{Content, Credit};
use smt_types::log::position_of;
use smt_types::operation::Notes;
use smt_types::{Address, CutValue, PaymentId, ShardAddress};
use std::collections::{BTreeMap, VecDeque};

/// The invariant's name.
pub const NAME: &str = "18 exactly-once delivery";

/// What is on its way to and from objects.
#[derive(Clone, Debug, Default)]
pub struct Objects {
    /// What cuts have credited to each, and its program has not seen.
    waiting: BTreeMap<Address, VecDeque<Outgoing>>,
    /// Of each operation that has run, by shard and ordinal.
    notes: BTreeMap<(ShardAddress, u64), Notes>,
    /// What operations have sent, and no cut holds.
    uncut: BTreeMap<(ShardAddress, u64), Vec<Credit>>,
    /// All that objects have sent.
    pub(super) sent: BTreeMap<PaymentId, Credit>,
    /// How many payments and messages programs have seen.
    pub delivered: u64,
}

impl Objects {
    /// A cut has credited an account.
    pub(super) fn credited(&mut self, credit @ (_, payee, _): Outgoing) {
        if payee.is_object() {
            self.waiting.entry(payee).or_default().push_back(credit);
        }
    }

    /// A replica has run the operation at an ordinal of a shard.
    pub(super) fn ran(&mut self, at: (ShardAddress, u64), is_ok: bool, notes: Notes) -> Check {
        if let Some(known) = self.notes.insert(at, notes.clone()) {
            hold!("15 one log", known == notes, "at {at:?} one replica has {notes:?}, another {known:?}");
            return Ok(());
        }
        let cause = notes.due.and_then(|due| due.credit);
        if let Some(Credit { payment, payee, amount, .. }) = cause {
            let next = self.waiting.entry(payee).or_default().pop_front();
            hold!(NAME, next == Some((payment, payee, amount.0)), "{payee:?} gets {cause:?}, the next is {next:?}");
            self.delivered += 1;
        }
        let refused = cause.iter().filter(|credit| matches!(credit.content, Content::Memo(_)));
        let back = refused.map(|credit| (credit.payer, credit.amount));
        let only_returns = back.eq(notes.sent.iter().map(|credit| (credit.payee, credit.amount)));
        hold!(NAME, is_ok || only_returns, "a failed call for {cause:?} sends {:?}", notes.sent);
        for credit in notes.sent {
            hold!(NAME, self.sent.insert(credit.payment, credit.clone()).is_none(), "the id of {credit:?} is used");
            self.uncut.entry(at).or_default().push(credit);
        }
        Ok(())
    }

    /// What objects send with a cut.
    pub(super) fn cut(&mut self, value: &CutValue) -> Vec<Credit> {
        let is_covered = |(shard, ordinal): &(ShardAddress, u64), _: &mut _| {
            *shard == value.shard && position_of(*ordinal).0 <= value.log.end.position
        };
        self.uncut.extract_if(.., is_covered).flat_map(|(_, sent)| sent).collect()
    }

    /// Something that is still on its way.
    #[must_use]
    pub fn open(&self) -> Option<String> {
        let waiting = self.waiting.values().flatten().map(|credit| format!("{credit:?} has not reached its program"));
        waiting.chain(self.uncut.values().map(|sent| format!("{sent:?} is in no cut"))).next()
    }
}
