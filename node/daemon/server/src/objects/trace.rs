//! Builds the [`Trace`] of a call, by following its payments, messages and replies from shard to
//! shard. The node keeps nothing between requests: it walks the tree level by level, and asks each
//! shard once for each level.

use crate::forwarder::{Forwarder, Request};
use crate::getters::{self, LineId};
use crate::node::Node;
use crate::payments::accounts::Accounts;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Refusal, TRACE_DEPTH_MAX, TRACE_STEPS_MAX, Trace, TraceProgress, TraceStep};
use smt_api::wire::{Decimal, Hex32};
use smt_consensus::ports::Reader;
use smt_consensus::stored;
use smt_replica::peers::forwarded::STEPS;
use smt_types::credit::Credit;
use smt_types::operation::Outputs;
use smt_types::{Address, Amount, OperationId, PaymentId, ShardAddress};
use std::collections::BTreeMap;
use std::sync::Arc;

/// What became of a step (a payment, message or reply) in its recipient's shard.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Outcome {
    /// The ordinal and the method of the operation. A payment to a key has none.
    ran: Option<(u64, u32)>,
    failure: Option<Refusal>,
    /// For a reply, the refusal that it has brought.
    brought: Option<Refusal>,
    /// Whether the operation has answered with money, so that its reply runs in any case.
    has_refund: bool,
    sent: Vec<SentStep>,
}

/// A step that an operation has begun.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct SentStep {
    step: TraceStep,
    /// For a message to an object, the reply that will follow it.
    reply: Option<TraceStep>,
    /// Whether the sender has named a method for that reply.
    is_awaited: bool,
}

/// The id of a step, and whether its recipient is an object.
pub(crate) type Wanted = (Hex32, bool);

pub(crate) struct Tracer {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) accounts: Arc<Accounts>,
}

impl Tracer {
    pub(crate) async fn trace(&self, shard: ShardAddress, id: Hex32) -> Result<Trace, RpcError> {
        let root = self.ask(shard, vec![(id, true)]).await?.pop().flatten();
        let (has_run, root) = (root.is_some(), root.unwrap_or_default());
        let (mut steps, mut level) = (Vec::new(), root.sent);
        for _ in 0..TRACE_DEPTH_MAX {
            if steps.len() > TRACE_STEPS_MAX {
                break;
            }
            level.truncate(TRACE_STEPS_MAX + 1);
            let (mut found, mut next) = (self.look_up(&level).await?, Vec::new());
            for SentStep { mut step, reply, is_awaited } in level {
                let own = found.remove(&step.id.0);
                let of_reply = reply.as_ref().and_then(|reply| found.remove(&reply.id.0));
                // The network refuses some messages without running them, so only the reply reveals
                // the refusal.
                let brought = of_reply.as_ref().and_then(|outcome| outcome.brought.clone());
                let has_refund = own.as_ref().is_some_and(|outcome| outcome.has_refund);
                settle(&mut step, own, &mut next);
                (step.done, step.refusal) =
                    (step.done || of_reply.is_some(), brought.or(step.refusal));
                // A reply without money or a refusal runs only if the sender has named a method for
                // it. Otherwise it is no step.
                let has_reply = step.done && (is_awaited || has_refund || step.refusal.is_some());
                let parent = Some(step.id);
                steps.push(step);
                if let Some(reply) = reply.filter(|_| has_reply) {
                    let mut reply = TraceStep { parent, ..reply };
                    settle(&mut reply, of_reply, &mut next);
                    // If the sender has named no method, a reply takes effect even if its call
                    // fails.
                    reply.refusal.take_if(|_| !is_awaited);
                    steps.push(reply);
                }
            }
            level = next;
        }
        let progress = if !level.is_empty() || steps.len() > TRACE_STEPS_MAX {
            TraceProgress::TooLong
        } else if has_run && steps.iter().all(|step| step.done) {
            TraceProgress::Complete
        } else {
            TraceProgress::Pending
        };
        let refusal = root.failure.or_else(|| steps.iter().find_map(|step| step.refusal.clone()));
        steps.truncate(TRACE_STEPS_MAX);
        Ok(Trace { progress, refusal, steps })
    }

    async fn look_up(&self, begun: &[SentStep]) -> Result<BTreeMap<[u8; 32], Outcome>, RpcError> {
        let mut by_shard = BTreeMap::<_, Vec<Wanted>>::new();
        for step in begun.iter().flat_map(|one| one.reply.iter().chain([&one.step])) {
            let to = self.node.address(&step.to)?;
            by_shard
                .entry(to.shard(self.node.level()))
                .or_default()
                .push((step.id, to.is_object()));
        }
        let ask = |(shard, wanted): (_, Vec<Wanted>)| async move {
            let outcomes = match self.ask(shard, wanted.clone()).await {
                // A shard that is down has not run its steps, as far as anybody can tell.
                Err(error) if error.kind == ErrorKind::ShardUnavailable => Vec::new(),
                outcomes => outcomes?,
            };
            let known = wanted.into_iter().zip(outcomes);
            Ok::<_, RpcError>(known.filter_map(|((id, _), outcome)| Some((id.0, outcome?))))
        };
        Ok(try_join_all(by_shard.into_iter().map(ask)).await?.into_iter().flatten().collect())
    }

    /// Returns the outcomes for which an honest replica of `shard` vouches. A false refusal could
    /// make a user pay again, so one faulty replica must not decide.
    async fn ask(
        &self,
        shard: ShardAddress,
        wanted: Vec<Wanted>,
    ) -> Result<Vec<Option<Outcome>>, RpcError> {
        if self.node.is_replica_of(shard) {
            return self.serve(wanted).await;
        }
        let replies: Vec<Vec<Option<Outcome>>> =
            self.forwarder.ask_honest_majority(shard, &Request::query(STEPS, &wanted)).await?;
        let agreed = |place: usize| {
            let all: Vec<_> =
                replies.iter().filter_map(|reply| reply.get(place)?.as_ref()).collect();
            let votes = |one: &Outcome| all.iter().filter(|other| **other == one).count();
            all.iter().find(|one| votes(one) > replies.len() / 2).map(|one| (*one).clone())
        };
        Ok((0..wanted.len()).map(agreed).collect())
    }

    pub(crate) async fn serve(
        &self,
        mut wanted: Vec<Wanted>,
    ) -> Result<Vec<Option<Outcome>>, RpcError> {
        wanted.truncate(2 * (TRACE_STEPS_MAX + 1));
        let to_keys = wanted.iter().filter(|(_, is_to_object)| !is_to_object);
        let credited =
            self.accounts.credited_epochs(&Vec::from_iter(to_keys.map(|(id, _)| (*id).into())));
        let node = self.node.clone();
        let read = move || {
            // One step more than a trace holds is enough to show that it is too long.
            let mut steps_left = TRACE_STEPS_MAX + 1;
            let outcome = |(id, is_to_object): Wanted| {
                if !is_to_object {
                    return credited.contains_key(&id.into()).then(Outcome::default);
                }
                let mut outcome = outcome(&node, operation_id(node.committed(), id))?;
                outcome.sent.truncate(steps_left);
                steps_left = steps_left.saturating_sub(outcome.sent.len());
                Some(outcome)
            };
            wanted.into_iter().map(outcome).collect()
        };
        getters::run(LineId::Ordinals, read).await
    }
}

/// Returns the id of the operation that the credit `id` has caused. If there is none, `id` is taken
/// as an operation's id.
pub(super) fn operation_id(reader: &dyn Reader, id: Hex32) -> OperationId {
    stored::CAUSED.get(reader, id.into()).unwrap_or(OperationId(smt_types::Digest(id.0)))
}

fn settle(step: &mut TraceStep, outcome: Option<Outcome>, next: &mut Vec<SentStep>) {
    let Some(Outcome { ran, failure, sent, .. }) = outcome else { return };
    (step.done, step.refusal) = (true, failure);
    step.ordinal = ran.map(|(ordinal, _)| Decimal(ordinal));
    // The method 0 means that none has run.
    step.method = ran.map(|(_, method)| method).filter(|method| *method != 0);
    let parent = Some(step.id);
    next.extend(
        sent.into_iter().map(|one| SentStep { step: TraceStep { parent, ..one.step }, ..one }),
    );
}

fn outcome(node: &Node, id: OperationId) -> Option<Outcome> {
    let (ordinal, result) = stored::OUTCOMES.get(node.committed(), id)?;
    let outputs = stored::outputs(node.committed(), &id);
    let refusal = |(kind, text): (String, String)| Refusal { kind: kind.into(), text: text.into() };
    let cause = outputs.due.as_ref().and_then(|due| due.credit.as_ref());
    Some(Outcome {
        ran: Some((ordinal, outputs.due.as_ref().map_or(0, |due| due.method))),
        failure: result.err().map(|failure| refusal((failure.word().to_owned(), failure.text))),
        brought: cause.and_then(Credit::outcome).and_then(Result::err).map(refusal),
        has_refund: outputs.sent.first().is_some_and(|reply| reply.is_reply() && reply.has_money()),
        sent: sent_steps(node, &outputs),
    })
}

fn sent_steps(node: &Node, Outputs { sent, awaited, .. }: &Outputs) -> Vec<SentStep> {
    let step = |id: PaymentId, to: &Address, amount: Amount, reply| TraceStep {
        id: id.into(),
        parent: None,
        reply,
        to: node.address_text(to),
        shard: to.shard(node.level()).into(),
        amount: Decimal(amount.0),
        method: None,
        done: false,
        refusal: None,
        ordinal: None,
    };
    let reply = |id: PaymentId, sender: &Address| step(id.reply(), sender, Amount::ZERO, true);
    let (mut begun, mut awaited) = (Vec::new(), awaited.clone());
    for credit in sent.iter().filter(|credit| !credit.is_reply()) {
        let place =
            awaited.iter().position(|(by, seq, _)| (*by, *seq) == (credit.payer, credit.seq));
        let method = credit.call().map(|(method, _)| method);
        begun.push(SentStep {
            step: TraceStep { method, ..step(credit.payment, &credit.payee, credit.amount, false) },
            reply: credit.payee.is_object().then(|| reply(credit.payment, &credit.payer)),
            is_awaited: place.map(|place| awaited.remove(place)).is_some(),
        });
    }
    // The remaining awaited replies answer payments to keys, so the ledger generates them itself.
    begun.extend(awaited.iter().map(|(object, number, _)| SentStep {
        step: reply(PaymentId::of_message(object, *number), object),
        reply: None,
        is_awaited: false,
    }));
    begun
}
