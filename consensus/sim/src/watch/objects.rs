//! Invariant 18: each message for an object reaches its program at most once and in order, and gets
//! exactly one reply, which takes the money back unless the call has succeeded. A cut refuses
//! messages only if too many wait, and never a reply.

use crate::hold;
use crate::watch::Check;
use smt_types::credit::{Content, Credit};
use smt_types::log::position_of;
use smt_types::operation::Outputs;
use smt_types::{Address, Amount, CutValue, Limits, PaymentId, Seq, ShardAddress};
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::mem::take;

/// The invariant's name.
pub const NAME: &str = "18 exactly-once delivery";

/// What moves money: payment, payee, amount.
pub(super) type Outgoing = (PaymentId, Address, u64);

/// What is on its way to and from objects.
#[derive(Clone, Debug, Default)]
pub struct Objects {
    arrivals_max: usize,
    /// Payments of keys to objects, without seq and memo.
    signed: BTreeMap<PaymentId, Credit>,
    /// What the cut that is being executed has credited to objects.
    brought: Vec<Credit>,
    /// How many messages wait for each object at the newest cut of its shard.
    held: BTreeMap<Address, usize>,
    /// The receivers of the messages that operations have taken or refused, while no cut holds
    /// those.
    finished: BTreeMap<(ShardAddress, u64), Vec<Address>>,
    /// The messages that cuts have admitted for each object, and its program has not seen.
    waiting: BTreeMap<Address, VecDeque<Credit>>,
    /// The replies that cuts have credited to objects, and that have caused no call.
    replies: BTreeSet<PaymentId>,
    /// Of each operation that has run, by shard and ordinal.
    outputs: BTreeMap<(ShardAddress, u64), Outputs>,
    /// What operations have sent, and no cut holds.
    uncut: BTreeMap<(ShardAddress, u64), Vec<Credit>>,
    /// All that objects have sent, and all replies.
    pub(super) sent: BTreeMap<PaymentId, Credit>,
    /// How many payments and messages programs have seen.
    pub delivered: u64,
    /// How many were refused because too many were waiting.
    pub overflowed: u64,
}

fn is_refusal(credit: &Credit) -> bool {
    matches!(credit.content, Content::Refusal(..))
}

/// Whether a cut holds the operation with this shard and ordinal.
fn is_covered(value: &CutValue, (shard, ordinal): &(ShardAddress, u64)) -> bool {
    *shard == value.shard && position_of(*ordinal).0 <= value.log.end.position
}

impl Objects {
    pub(super) fn new(limits: Limits) -> Objects {
        Objects { arrivals_max: limits.arrivals_max as usize, ..Objects::default() }
    }

    /// A cut has debited an account.
    pub(super) fn paid(&mut self, payer: Address, (payment, payee, amount): Outgoing) {
        if payee.is_object() && !payer.is_object() {
            let (seq, amount, content) = (Seq(0), Amount(amount), Content::default());
            self.signed.insert(payment, Credit { payer, seq, payment, payee, amount, content });
        }
    }

    /// A cut has credited an account.
    pub(super) fn credited(&mut self, (id, payee, _): Outgoing) {
        if payee.is_object() {
            self.brought.push(self.signed.get(&id).unwrap_or_else(|| &self.sent[&id]).clone());
        }
    }

    /// A cut has credited all that it brings. Returns the replies with which it refuses messages.
    pub(super) fn admit(&mut self, value: &CutValue) -> Vec<Credit> {
        let (replies, messages): (Vec<Credit>, _) =
            take(&mut self.brought).into_iter().partition(Credit::is_reply);
        self.replies.extend(replies.iter().map(|reply| reply.payment));
        let mut admitted = BTreeSet::new();
        for message in [true, false]
            .into_iter()
            .flat_map(|first| messages.iter().filter(move |one| one.has_money() == first))
        {
            let all: usize = self
                .held
                .iter()
                .filter(|(object, _)| value.shard.contains(object))
                .map(|(_, count)| count)
                .sum();
            let own = self.held.entry(message.payee).or_default();
            let reserved = if message.has_money() { 0 } else { self.arrivals_max / 2 };
            if *own + all + reserved < self.arrivals_max {
                *own += 1;
                admitted.insert(message.payment);
            }
        }
        let mut refusals = Vec::new();
        for message in messages {
            match admitted.contains(&message.payment) {
                true => self.waiting.entry(message.payee).or_default().push_back(message),
                false => refusals.push(message.refused("shard_busy", "")),
            }
        }
        for receiver in self
            .finished
            .extract_if(.., |at, _| is_covered(value, at))
            .flat_map(|(_, receivers)| receivers)
        {
            *self.held.get_mut(&receiver).unwrap() -= 1;
        }
        self.overflowed += refusals.len() as u64;
        self.sent.extend(refusals.iter().map(|back| (back.payment, back.clone())));
        refusals
    }

    /// A cut has also credited its own refusals.
    pub(super) fn admit_refusals(&mut self) {
        self.replies.extend(take(&mut self.brought).iter().map(|reply| reply.payment));
    }

    /// How many messages that call this method of an object were refused.
    #[must_use]
    pub fn missed(&self, object: &Address, method: u32) -> u64 {
        let calls = self.sent.values().filter(|sent| {
            sent.payee == *object && sent.call().is_some_and(|call| call.0 == method)
        });
        calls.filter(|call| self.sent.get(&call.payment.reply()).is_some_and(is_refusal)).count()
            as u64
    }

    /// An operation has sent a reply. It must answer the message at `index` among those that wait
    /// for its sender.
    fn answer(
        &mut self,
        at: (ShardAddress, u64),
        index: Option<usize>,
        reply: &Credit,
        is_ok: bool,
    ) -> Check {
        let message =
            index.and_then(|index| self.waiting.entry(reply.payer).or_default().remove(index));
        let is_right = message.as_ref().is_some_and(|message| {
            let is_whole =
                if is_ok { reply.amount <= message.amount } else { reply.amount == message.amount };
            (reply.payment, reply.payee, is_refusal(reply))
                == (message.payment.reply(), message.payer, !is_ok)
                && is_whole
        });
        hold!(NAME, is_right, "{reply:?} is sent, and the message is {message:?}");
        self.finished.entry(at).or_default().push(reply.payer);
        Ok(())
    }

    /// A replica has run the operation at an ordinal of a shard.
    pub(super) fn ran(&mut self, at: (ShardAddress, u64), is_ok: bool, outputs: Outputs) -> Check {
        if let Some(known) = self.outputs.insert(at, outputs.clone()) {
            hold!(
                "15 one log",
                known == outputs,
                "at {at:?} one replica has {outputs:?}, another {known:?}"
            );
            return Ok(());
        }
        let mut others = outputs.sent.as_slice();
        match outputs.due.and_then(|due| due.credit) {
            Some(reply) if reply.is_reply() => {
                hold!(
                    NAME,
                    self.replies.remove(&reply.payment),
                    "{reply:?} runs, and does not wait"
                )
            }
            Some(message) => {
                let (reply, rest) = others
                    .split_first()
                    .ok_or_else(|| (NAME, format!("{message:?} gets no reply")))?;
                self.answer(at, Some(0), reply, is_ok)?;
                (self.delivered, others) = (self.delivered + 1, rest);
            }
            // A delivery refuses the messages that have expired or find no object.
            None => {
                for reply in others.iter().filter(|sent| sent.is_reply()) {
                    let mut waiting = self.waiting.entry(reply.payer).or_default().iter();
                    let index =
                        waiting.position(|message| message.payment.reply() == reply.payment);
                    self.answer(at, index, reply, false)?;
                }
            }
        }
        hold!(NAME, is_ok || others.is_empty(), "a failed call sends {others:?}");
        for credit in outputs.sent {
            hold!(
                NAME,
                self.sent.insert(credit.payment, credit.clone()).is_none(),
                "the id of {credit:?} is used"
            );
            self.uncut.entry(at).or_default().push(credit);
        }
        Ok(())
    }

    /// What objects send with a cut.
    pub(super) fn cut(&mut self, value: &CutValue) -> Vec<Credit> {
        self.uncut
            .extract_if(.., |at, _| is_covered(value, at))
            .flat_map(|(_, sent)| sent)
            .collect()
    }

    /// All that operations have sent since the last cuts.
    pub(super) fn take_uncut(&mut self) -> Vec<Credit> {
        take(&mut self.uncut).into_values().flatten().collect()
    }

    /// A restart keeps every message that has not run, exactly once, and those that were waiting
    /// stay in front and in their order.
    pub(super) fn are_kept(&self, kept: &[Credit]) -> Check {
        let messages = || kept.iter().filter(|credit| !credit.is_reply());
        for (object, waiting) in &self.waiting {
            let first = messages()
                .filter(|credit| credit.payee == *object)
                .take(waiting.len())
                .map(|credit| credit.payment);
            hold!(
                NAME,
                first.eq(waiting.iter().map(|credit| credit.payment)),
                "a restart changes the queue of {object:?}"
            );
        }
        let due = self
            .waiting
            .values()
            .flatten()
            .chain(&self.brought)
            .filter(|credit| !credit.is_reply());
        let (mut due, mut found): (Vec<_>, Vec<_>) = (
            due.map(|credit| credit.payment).collect(),
            messages().map(|credit| credit.payment).collect(),
        );
        due.sort_unstable();
        found.sort_unstable();
        hold!(NAME, due == found, "a restart keeps the messages {found:?} instead of {due:?}");
        Ok(())
    }

    /// Begins a restarted network with these messages and replies. `old` knows what was sent
    /// before, unless some of that is lost.
    pub(super) fn inherit(&mut self, kept: &[Credit], old: Option<&Objects>) {
        self.sent = old.map(|old| old.sent.clone()).unwrap_or_default();
        for credit in kept {
            if credit.is_reply() {
                self.replies.insert(credit.payment);
            } else {
                *self.held.entry(credit.payee).or_default() += 1;
                self.waiting.entry(credit.payee).or_default().push_back(credit.clone());
            }
        }
    }

    /// Something that is still on its way.
    #[must_use]
    pub fn open(&self) -> Option<String> {
        let waiting = self.waiting.values().flatten();
        let waiting = waiting.map(|credit| format!("{credit:?} has not reached its program"));
        waiting.chain(self.uncut.values().map(|sent| format!("{sent:?} is in no cut"))).next()
    }
}
