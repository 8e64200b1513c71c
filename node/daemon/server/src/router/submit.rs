//! Routes the payments and operations that clients submit.

use super::{CUTS, Router};
use crate::context;
use crate::forwarder::Request;
use crate::objects::is_unaccepted;
use crate::payments::{counters::Outcome, only};
use futures::future::join_all;
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::{methods, schema, wire::HexBytes};
use smt_replica::peers::forwarded;
use smt_types::operation::MAX_OPERATION_BYTES;

/// How many payments of an earlier network are looked up at once for one call.
const LOOK_UPS_AT_ONCE: usize = 16;

impl Router {
    pub(super) async fn submit_transactions(
        &self,
        params: schema::SubmitTransactions,
    ) -> Result<schema::SubmittedAll, RpcError> {
        if self.node.level() == 0 {
            // With a single shard, a full queue refuses the whole call early. In larger networks,
            // some payments may belong to shards whose queues have room.
            self.gateway.check_room(params.payments.len())?;
        }
        let (wait, timeout) = (params.wait_for(), params.timeout());
        let outcomes = context::within(timeout, self.submit_all(&params.payments, wait)).await;
        Ok(schema::SubmittedAll { outcomes: outcomes.into_iter().map(Into::into).collect() })
    }

    pub(super) async fn submit_transaction(
        &self,
        params: schema::SubmitTransaction,
    ) -> Result<schema::Submitted, RpcError> {
        let wait = params.wait_for();
        only(self.submit_all(&[params.payment], wait).await)
    }

    /// Submits payments. If one was already paid before a restart of the network, its outcome is
    /// its old receipt.
    async fn submit_all(&self, payments: &[HexBytes], wait: schema::WaitFor) -> Vec<Outcome> {
        let mut outcomes = self.payments.submit_all(payments, wait).await;
        let is_foreign = |error: &RpcError| error.kind == ErrorKind::WrongNetwork;
        let mut foreign = Vec::from_iter(payments.iter().zip(&mut outcomes));
        foreign.retain(|(_, outcome)| outcome.as_ref().is_err_and(is_foreign));
        for part in foreign.chunks_mut(LOOK_UPS_AT_ONCE) {
            let found = join_all(part.iter().map(|(payment, _)| self.paid_before_restart(payment)));
            let found = found.await;
            for ((_, outcome), earlier) in part.iter_mut().zip(found) {
                if let Some(earlier) = earlier {
                    **outcome = earlier;
                }
            }
        }
        outcomes
    }

    /// Returns the outcome of a payment that an earlier network has made, or the error that keeps
    /// this node from telling. Returns `None` if no earlier network has made it.
    async fn paid_before_restart(&self, payment: &HexBytes) -> Option<Outcome> {
        let payment = smt_api::convert::signed_payment(payment).ok()?.payment;
        self.node.view.genesis.ancestor(payment.network)?;
        let (id, shard) = (payment.id().into(), payment.payer.address().shard(self.node.level()));
        match self.answer_in::<methods::GetReceipt>(shard, CUTS, schema::ById { id }).await {
            Ok(found) => {
                let (stage, receipt) = (schema::Stage::Credited, Some(found.receipt));
                Some(Ok(schema::Submitted { id, stage, shard: shard.into(), epoch: None, receipt }))
            }
            Err(error) => error.retryable.then_some(Err(error)),
        }
    }

    /// Submits a signed operation to its object's shard, and waits for the result. If a remote
    /// replica refuses the operation for a reason that may not apply at other replicas
    /// (`is_unaccepted`), such as missing gas, that refusal alone does not fail the call.
    pub(super) async fn submit_operation(
        &self,
        operation: HexBytes,
    ) -> Result<schema::OperationResult, RpcError> {
        let signed = signed_operation(&operation, MAX_OPERATION_BYTES)?;
        match signed.operation.object.shard(self.node.level()) {
            shard if self.node.is_replica_of(shard) => {
                self.node.guard::<methods::SubmitOperation>(self.objects.operate(signed)).await
            }
            shard => {
                self.forwarder
                    .offer(shard, &Request::new(forwarded::OPERATE, operation.0), is_unaccepted)
                    .await
            }
        }
    }
}
