//! Submits clients' payments, whichever shards they belong to.
//!
//! Payments are grouped by their [home](crate::forwarder::homes), the payer's shard. Each group
//! goes to the local replica, or is forwarded to a replica of its home.

pub(crate) mod accounts;
pub(crate) mod batches;
pub(crate) mod counters;
pub(crate) mod cursor;
pub(crate) mod epochs;
mod histories;
pub(crate) mod lookup;
pub(crate) mod receipts;
pub(crate) mod records;
pub(crate) mod requests;
pub(crate) mod seq_search;
pub(crate) mod submit;

use crate::forwarder::{Forwarder, Request, is_permanent};
use crate::node::Node;
use accounts::Accounts;
use counters::Outcome;
use futures::future::join_all;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{ByIds, SubmitOutcome, SubmittedAll, WaitFor};
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::verify::Submission;
use smt_replica::peers::forwarded::{PAYMENTS_MAX, SUBMIT, Submit, WAIT_CREDITED};
use smt_types::payment::{MAX_MEMO_BYTES, MAX_PAYMENT_BYTES};
use smt_types::{Bounded, Canonical as _, PaymentId, ShardAddress};
use std::collections::BTreeMap;
use std::sync::Arc;
use submit::Gateway;

/// The maximum number of payments in one forwarded request if any of them has a long memo, as a
/// call of an object does.
const CALLS_PER_SUBMIT: usize = 100;
const _: () = assert!(CALLS_PER_SUBMIT * MAX_PAYMENT_BYTES + 1024 < smt_gossip::REQUEST_BYTES_MAX);

/// Items of a request by their shards, each with its index in the request.
type ByShard<T> = BTreeMap<ShardAddress, Vec<(usize, T)>>;

pub(crate) struct Payments {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) accounts: Arc<Accounts>,
    pub(crate) gateway: Arc<Gateway>,
}

impl Payments {
    /// Submits payments, and waits until they reach the stage `wait` or the request's deadline
    /// passes. Returns the results in the order of `payments`.
    pub(crate) async fn submit_all(&self, payments: &[HexBytes], wait: WaitFor) -> Vec<Outcome> {
        let (mut outcomes, mut homes, mut payees) =
            (BTreeMap::new(), ByShard::new(), BTreeMap::new());
        for (index, bytes) in payments.iter().enumerate() {
            let payment = match self.decode(bytes) {
                Ok(payment) => payment,
                Err(error) => {
                    outcomes.insert(index, Err(error));
                    continue;
                }
            };
            let home = payment.slot().payer.shard(self.node.level());
            // Remember the home for later queries by id, because an id does not reveal its shard.
            self.forwarder.homes.remember(&payment.id().0.0, home);
            if wait == WaitFor::Credited {
                // Only payments to another shard need to wait for their credit. Within one shard,
                // the money can be spent as soon as the payment is applied.
                let payee = Some(payment.payment().payment.payee.shard(self.node.level()))
                    .filter(|payee| *payee != home);
                payees.extend(payee.map(|payee| (index, (payee, payment.id()))));
            }
            homes.entry(home).or_default().push((index, payment));
        }
        // Only the payee's shard knows of the credit, so wait at the home just for finality.
        let first = if wait == WaitFor::Credited { WaitFor::Final } else { wait };
        let submitted = homes.into_iter().map(|(home, payments)| async move {
            let (indices, payments): (Vec<_>, _) = payments.into_iter().unzip();
            indices.into_iter().zip(self.submit_to(home, payments, first).await)
        });
        outcomes.extend(join_all(submitted).await.into_iter().flatten());
        let mut outcomes: Vec<Outcome> = outcomes.into_values().collect();
        self.retry_too_old(payments, &mut outcomes, first).await;
        if wait == WaitFor::Credited {
            self.wait_credited(&mut outcomes, &payees).await;
        }
        outcomes
    }

    fn decode(&self, bytes: &HexBytes) -> Result<Submission, RpcError> {
        let payment = Submission::from(smt_api::convert::signed_payment(bytes)?);
        smt_api::convert::check_payment(
            payment.payment(),
            &payment.slot().payer,
            self.node.view.genesis.network,
        )?;
        Ok(payment)
    }

    async fn submit_to(
        &self,
        home: ShardAddress,
        payments: Vec<Submission>,
        wait: WaitFor,
    ) -> Vec<Outcome> {
        if self.node.is_replica_of(home) {
            return self.gateway.submit(payments, wait).await;
        }
        // Payments that call an object are several times as long as plain ones, so fewer of them
        // fit into a request.
        let has_calls =
            payments.iter().any(|payment| payment.payment().payment.memo.len() > MAX_MEMO_BYTES);
        let parts = payments
            .chunks(if has_calls { CALLS_PER_SUBMIT } else { PAYMENTS_MAX })
            .map(|part| self.forward(home, part, wait));
        join_all(parts).await.into_iter().flatten().collect()
    }

    /// Resubmits the payments whose request ids one replica has refused as too old. The shard's
    /// other replicas may remember older ids.
    async fn retry_too_old(&self, payments: &[HexBytes], outcomes: &mut [Outcome], wait: WaitFor) {
        let is_too_old = |outcome: &Outcome| {
            outcome.as_ref().is_err_and(|error| error.kind == ErrorKind::TooOld)
        };
        let mut homes = BTreeMap::<_, Vec<_>>::new();
        for (bytes, outcome) in payments.iter().zip(outcomes).filter(|(_, one)| is_too_old(one)) {
            let Ok(payment) = self.decode(bytes) else { continue };
            let home = payment.slot().payer.shard(self.node.level());
            homes.entry(home).or_default().push((payment.payment().clone(), outcome));
        }
        for (home, mut open) in homes {
            for seat in self.node.view.network.seats(home).filter(|seat| *seat != self.node.id()) {
                for part in open.chunks_mut(CALLS_PER_SUBMIT) {
                    let payments = part.iter().map(|(payment, _)| payment.clone()).collect();
                    let submit = Submit { wait, payments: Bounded::truncated(payments) };
                    let request = Request::new(SUBMIT, submit.to_bytes());
                    let reply = self.forwarder.ask_patiently::<SubmittedAll>(seat, &request).await;
                    let Ok(reply) = reply else { break };
                    for ((_, outcome), other) in part.iter_mut().zip(reply.outcomes) {
                        // One replica must not be able to make the client give up.
                        let other = other.into_result();
                        if !other.as_ref().is_err_and(is_permanent) {
                            **outcome = other;
                        }
                    }
                }
                open.retain(|(_, outcome)| is_too_old(outcome));
            }
        }
    }

    async fn forward(
        &self,
        home: ShardAddress,
        part: &[Submission],
        wait: WaitFor,
    ) -> Vec<Outcome> {
        let payments =
            Bounded::truncated(part.iter().map(|payment| payment.payment().clone()).collect());
        let request = Request::new(SUBMIT, Submit { wait, payments }.to_bytes());
        let answer = self.forwarder.ask_shard_checked(
            home,
            &request,
            |_| true,
            |reply: &SubmittedAll| {
                reply.outcomes.iter().map(|outcome| outcome.error.as_ref()).collect()
            },
        );
        let outcomes = match answer.await {
            Ok(reply) if reply.outcomes.len() == part.len() => reply.outcomes,
            reply => return vec![Err(reply.err().unwrap_or_else(no_result)); part.len()],
        };
        let outcome = |outcome: SubmitOutcome| match outcome.into_result() {
            // `overloaded` promises the client that the payment was not accepted. We cannot promise
            // that here, because another replica has also been sent the payment and may have taken
            // it.
            Err(error) if error.kind == ErrorKind::Overloaded && request.recipients() > 1 => {
                let text =
                    "one replica is full and another has not answered, so the outcome is unknown";
                Err(RpcError::new(ErrorKind::ShardUnavailable, text))
            }
            outcome => outcome,
        };
        outcomes.into_iter().map(outcome).collect()
    }

    /// Waits until the final payments among `outcomes` are credited, and updates their outcomes.
    /// `payees` maps the index of each cross-shard payment to its payee's shard and its id.
    async fn wait_credited(
        &self,
        outcomes: &mut [Outcome],
        payees: &BTreeMap<usize, (ShardAddress, PaymentId)>,
    ) {
        let mut waits = ByShard::new();
        for (index, outcome) in outcomes.iter_mut().enumerate() {
            let Ok(submitted) = outcome else { continue };
            match payees.get(&index) {
                Some((payee, id)) => waits.entry(*payee).or_default().push((index, *id)),
                None => submitted.stage = Stage::Credited,
            }
        }
        let asked = waits.into_iter().map(|(shard, payments)| async move {
            let (indices, ids): (Vec<_>, Vec<_>) = payments.into_iter().unzip();
            (indices, self.credited_in(shard, ids).await)
        });
        for (indices, credited) in join_all(asked).await {
            for (position, index) in indices.into_iter().enumerate() {
                let Some(outcome) = outcomes.get_mut(index) else { continue };
                let Ok(submitted) = outcome else { continue };
                match credited.as_ref().map(|epochs| epochs.get(position).copied().flatten()) {
                    Ok(Some(_)) => submitted.stage = Stage::Credited,
                    Ok(None) => *outcome = Err(submit::too_late().at_stage(submitted.stage)),
                    // Do not pass the error on as it is. An error such as `overloaded` would tell
                    // the client that the payment was not accepted, but it is already final.
                    Err(error) => {
                        let text = format!(
                            "the payment is final, but its credit is unknown: {}",
                            error.message
                        );
                        *outcome = Err(RpcError::new(ErrorKind::ShardUnavailable, text)
                            .at_stage(submitted.stage));
                    }
                }
            }
        }
    }

    /// Waits until `shard` has credited the payments `ids`. Returns the epoch of each credit, or
    /// `None` for a payment that is not credited by the deadline.
    async fn credited_in(
        &self,
        shard: ShardAddress,
        ids: Vec<PaymentId>,
    ) -> Result<Vec<Option<Decimal<u64>>>, RpcError> {
        if self.node.is_replica_of(shard) {
            return Ok(self.accounts.wait_credited(&ids).await);
        }
        let params = ByIds { ids: ids.into_iter().map(Into::into).collect() };
        self.forwarder.ask_shard(shard, &Request::waiting(WAIT_CREDITED, &params)).await
    }
}

/// Returns the outcome of a list of one payment.
pub(crate) fn only(mut outcomes: Vec<Outcome>) -> Outcome {
    outcomes.pop().unwrap_or_else(|| Err(no_result()))
}

fn no_result() -> RpcError {
    RpcError::new(ErrorKind::Internal, "the payment has no result")
}
