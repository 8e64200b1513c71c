//! Submits payments to the local replica, which acts as their gateway, and waits until they reach
//! the [`Stage`] that the client has requested.
//!
//! All payments of one RPC call are handled together: they share one submission to the core, one
//! subscription to their progress, and one read of their receipts.

use super::accounts::Accounts;
use crate::context;
use crate::convert::{refusal, reject, stage_of};
use crate::node::{self, Node};
use crate::payments::counters::{Outcome, Tally};
use crate::payments::receipts::{HAND_OVER_BYTES_MAX, Receipts, Wanted};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Counters, RefusedCount, Submitted, WaitFor};
use smt_api::stage::{Stage, rank};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::effect::explain_void;
use smt_consensus::verify::Submission;
use smt_consensus::{Reject, stored};
use smt_replica::peers::forwarded::Submit;
use smt_replica::watches::{Failure, Progress, Reached, SubmitError};
use smt_types::{Canonical, PaymentId, Slot};
use std::cell::LazyCell;
use std::sync::Arc;

pub(crate) struct Gateway {
    node: Node,
    accounts: Arc<Accounts>,
    receipts: Arc<Receipts>,
    pub(crate) tally: Tally,
}

impl Gateway {
    pub(crate) fn new(node: Node, accounts: Arc<Accounts>, receipts: Arc<Receipts>) -> Gateway {
        Gateway { node, accounts, receipts, tally: Tally::default() }
    }

    /// Refuses a whole RPC call of this many `payments` early if this replica has no room for any.
    /// Refusing must be cheaper than processing, or an overloaded replica would spend all its time
    /// refusing.
    ///
    /// # Errors
    /// [`ErrorKind::Overloaded`], or [`ErrorKind::ShardUnavailable`] if the disk is full.
    pub(crate) fn check_room(&self, payments: usize) -> Result<(), RpcError> {
        // A follower only forwards payments, so its own full disk is no reason to refuse them.
        if !self.node.id().is_follower() && self.node.handle.status().paused.is_some() {
            self.tally.refused(ErrorKind::ShardUnavailable, payments);
            return Err(refusal(&SubmitError::DiskFull));
        }
        // Let a single payment through even if the queue is full. The queue reserves some room for
        // payers who have not paid recently, and this payment may qualify for it.
        if payments != 1 && self.node.handle.payments().is_full() {
            self.tally.refused(ErrorKind::Overloaded, payments);
            return Err(refusal(&SubmitError::Busy));
        }
        Ok(())
    }

    /// Submits payments that another node has forwarded.
    ///
    /// # Errors
    /// This replica has kept none of the payments, because it is full or not accepting payments.
    /// The sender then tries the next replica.
    pub(crate) async fn submit_forwarded(
        &self,
        params: Submit,
    ) -> Result<schema::SubmittedAll, RpcError> {
        self.check_room(params.payments.len())?;
        let outcomes = self
            .submit(
                params.payments.into_inner().into_iter().map(Submission::from).collect(),
                params.wait,
            )
            .await;
        // An error has a stage only if the replica had accepted the payment.
        let is_declined = |error: &RpcError| {
            matches!(error.kind, ErrorKind::ShardUnavailable | ErrorKind::Overloaded)
                && error.stage.is_none()
        };
        match outcomes.first() {
            Some(Err(error))
                if outcomes.iter().all(|outcome| outcome.as_ref().is_err_and(is_declined)) =>
            {
                Err(error.clone())
            }
            _ => Ok(schema::SubmittedAll {
                outcomes: outcomes.into_iter().map(Into::into).collect(),
            }),
        }
    }

    /// Submits payments whose payers live in this shard, in the given order, and waits until they
    /// reach `wait` or the deadline passes. Only the payee's shard knows when a payment is
    /// `credited`, so the caller must ask that shard about this stage.
    pub(super) async fn submit(&self, payments: Vec<Submission>, wait: WaitFor) -> Vec<Outcome> {
        if let Err(ended) = self.node.check_not_ended() {
            return vec![Err(ended); payments.len()];
        }
        let ids_and_slots: Vec<(PaymentId, Slot)> =
            payments.iter().map(|p| (p.id(), p.slot())).collect();
        let wanted = if wait == WaitFor::Credited { Stage::Snapshotted } else { stage_of(wait) };
        let mut reached = match self.node.handle.submit(payments, wanted, context::deadline()).await
        {
            Ok(mut progress) => {
                self.find_in_cuts(&ids_and_slots, &mut progress);
                self.require_stage(progress, wanted)
            }
            Err(stopped) => vec![Err(stopped.into()); ids_and_slots.len()],
        };
        self.explain_used_seqs(&ids_and_slots, &mut reached).await;
        // A node that lacks the newest cuts can still accept payments, because certifying them does
        // not depend on cuts. But its refusals may be wrong, because it may have missed changes to
        // the payer's balance or seq.
        for refusal in reached.iter_mut().filter_map(|reached| reached.as_mut().err()) {
            self.node.replace_error_if_behind(refusal);
        }
        // Receipts cost a read of the store, so only calls that wait for `final` or a later stage
        // get them.
        let outcomes =
            self.build_replies(&ids_and_slots, reached, rank(wanted) >= rank(Stage::Final)).await;
        self.tally.count(&outcomes);
        outcomes
    }

    /// Corrects the refusals of payments that are in a cut. The core knows only the recent ones.
    fn find_in_cuts(&self, ids_and_slots: &[(PaymentId, Slot)], progress: &mut [Progress]) {
        let may_be_old = |(_, progress): &(_, &mut Progress)| {
            let Err(Failure::Refused(SubmitError::Core(reject))) = progress else { return false };
            matches!(reject, Reject::SeqTooLow { .. } | Reject::NotVoting(_))
        };
        let refused = Vec::from_iter(ids_and_slots.iter().zip(progress).filter(may_be_old));
        node::reading(refused.len(), || {
            for ((id, _), progress) in refused {
                if stored::payment(self.node.committed(), id).is_some() {
                    *progress = Ok(Stage::Snapshotted.into());
                }
            }
        });
    }

    fn require_stage(
        &self,
        progress: Vec<Progress>,
        wanted: Stage,
    ) -> Vec<Result<Reached, RpcError>> {
        let too_late =
            LazyCell::new(|| if self.has_quorum() { too_late() } else { self.no_quorum() });
        let each = progress.into_iter().map(|progress| match progress {
            Ok(reached) if rank(reached.stage) >= rank(wanted) => Ok(reached),
            Ok(reached) => Err(too_late.clone().at_stage(reached.stage)),
            Err(Failure::Refused(refused)) => Err(refusal(&refused)),
            Err(Failure::GaveUp(stage, reject)) => Err(self.gave_up(&reject).at_stage(stage)),
        });
        each.collect()
    }

    fn gave_up(&self, refused: &Reject) -> RpcError {
        if matches!(refused, Reject::Expired { .. }) && !self.has_quorum() {
            return self.no_quorum();
        }
        reject(refused)
    }

    fn has_quorum(&self) -> bool {
        self.node.connected_replicas().len() >= self.node.quorum()
    }

    fn no_quorum(&self) -> RpcError {
        let (have, want) = (self.node.connected_replicas().len(), self.node.quorum());
        let shard = self.node.id().shard;
        let text = format!(
            "{have} of the {want} needed replicas of shard {shard} are reachable; send the same \
             bytes again later"
        );
        RpcError::new(ErrorKind::ShardUnavailable, text)
    }

    /// Refines the errors of payments that were refused because their seqs are already used.
    ///
    /// Such a refusal arrives here as `pruned`, because this very payment might have used the seq
    /// in an epoch that is now deleted. If the core or the payer's history shows that another
    /// payment used the seq, the error becomes `seq_used`. If a cut has voided the seq, it becomes
    /// `void`, and names a payment by which the client can ask for the proof.
    async fn explain_used_seqs(
        &self,
        ids_and_slots: &[(PaymentId, Slot)],
        reached: &mut [Result<Reached, RpcError>],
    ) {
        let is_used = |reached: &Result<Reached, RpcError>| {
            reached.as_ref().is_err_and(|error| error.kind == ErrorKind::Pruned)
        };
        let open =
            ids_and_slots.iter().zip(reached.iter_mut()).filter(|(_, reached)| is_used(reached));
        let open: Vec<_> = open.map(|((id, slot), reached)| (id, *slot, reached)).collect();
        if open.is_empty() {
            return;
        }
        let slots: Vec<Slot> = open.iter().map(|(_, slot, _)| *slot).collect();
        // The core knows which payment occupies a slot that is still in its memory. For other
        // slots, `paid_at` searches the payer's history, within a shared limit on store `reads`.
        let asked = self
            .node
            .ask(move |replica, _| slots.iter().map(|slot| replica.occupant(slot)).collect());
        let occupants: Vec<Option<PaymentId>> = asked.await.unwrap_or_default();
        let (mut occupants, mut reads) = (occupants.into_iter(), self.accounts.history_reads());
        for (id, slot, reached) in open {
            let used = occupants.next().flatten();
            let used = used.or_else(|| {
                tokio::task::block_in_place(|| self.accounts.paid_at(&slot, &mut reads))
            });
            let Err(error) = reached else { continue };
            if let Some(used) = used.filter(|used| used != id) {
                error.kind = ErrorKind::SeqUsed;
                error.message = format!("seq {} is used by payment {used}", slot.seq);
                error.details.insert("used_by".to_owned(), used.to_string());
            } else if let Some(voided) =
                tokio::task::block_in_place(|| self.accounts.voided_at(&slot, &mut reads))
            {
                error.kind = ErrorKind::SlotVoid;
                error.message = explain_void(slot.seq);
                error.details.insert("voided".to_owned(), voided.to_string());
            } else {
                let text = format!(
                    "seq {} is used, but this node no longer knows by which payment: it may have \
                     been this one",
                    slot.seq
                );
                let details = std::mem::take(&mut error.details);
                *error = node::pruned(&text, self.accounts.first_in_store());
                error.details.extend(details);
            }
        }
    }

    /// Turns each payment's progress into its reply, optionally with a receipt.
    async fn build_replies(
        &self,
        ids_and_slots: &[(PaymentId, Slot)],
        reached: Vec<Result<Reached, RpcError>>,
        with_receipts: bool,
    ) -> Vec<Outcome> {
        let is_final = |reached: &&Reached| {
            with_receipts
                && rank(reached.stage) >= rank(Stage::Final)
                && reached.stage != Stage::Void
        };
        let finals = ids_and_slots.iter().zip(&reached).filter_map(|(&(id, slot), reached)| {
            Some((
                Wanted { id, slot: Some(slot) },
                reached.as_ref().ok().filter(is_final)?.final_at,
            ))
        });
        let receipts = self.receipts.of_final(finals.collect()).await;
        let level = self.node.level();
        let (mut outcomes, mut long_bytes) = (Vec::with_capacity(reached.len()), 0usize);
        for ((id, slot), reached) in ids_and_slots.iter().zip(reached) {
            let wants_receipt = reached.as_ref().is_ok_and(|reached| is_final(&reached));
            let mut outcome = reached.and_then(|Reached { stage, epoch, .. }| match stage {
                Stage::Void => Err(RpcError::new(ErrorKind::SlotVoid, explain_void(slot.seq))),
                _ => Ok(Submitted {
                    id: (*id).into(),
                    stage,
                    shard: slot.payer.shard(level).into(),
                    epoch: epoch.map(|epoch| Decimal(epoch.0)),
                    receipt: None,
                }),
            });
            // Hand-overs and history receipts are long, so omit further receipts once the reply is
            // large.
            let has_room = long_bytes <= HAND_OVER_BYTES_MAX;
            if let Ok(reply) = &mut outcome {
                if let Some(receipt) = receipts.get(id) {
                    // Report the epoch of the cut that contains the payment. If there is no such
                    // cut yet, report the last epoch whose cut can include it, by its receipt.
                    let of_cut =
                        reply.epoch.filter(|_| rank(reply.stage) >= rank(Stage::Snapshotted));
                    let latest = receipt.applied.iter().map(|part| part.open_epoch).max();
                    reply.epoch = of_cut.or(latest.map(|epoch| Decimal(epoch.0)));
                    if has_room && let Some(complete) = self.receipts.for_client(receipt) {
                        long_bytes =
                            long_bytes.saturating_add(complete.hand_overs.to_bytes().len());
                        reply.receipt = Some(HexBytes(complete.to_bytes()));
                    }
                } else if wants_receipt
                    && has_room
                    && let Some(bytes) = self.receipts.of_history(*id).await.map(|it| it.to_bytes())
                {
                    long_bytes = long_bytes.saturating_add(bytes.len());
                    reply.receipt = Some(HexBytes(bytes));
                }
            }
            outcomes.push(outcome);
        }
        outcomes
    }

    pub(crate) async fn get_counters(&self, _: schema::Empty) -> Result<Counters, RpcError> {
        let asked =
            self.node.ask(|replica, _| (replica.queued(), replica.live(), replica.contested()));
        let (pool, (live_batches, live_payments), contested) = asked.await?;
        let store = self.node.handle.store().counters();
        let payments = self.node.handle.payments();
        let (received, refused) = self.tally.read();
        let gauge = |count: usize| Decimal(u64::try_from(count).unwrap_or(u64::MAX));
        Ok(Counters {
            synced_commits: Decimal(store.synced_commits),
            buffered_commits: Decimal(store.buffered_commits),
            bytes_written: Decimal(store.bytes_written),
            pool: gauge(pool),
            live_batches: gauge(live_batches),
            live_payments: gauge(live_payments),
            contested_slots: gauge(contested),
            payments_received: Decimal(received),
            payments_refused: refused
                .into_iter()
                .map(|(kind, count)| RefusedCount {
                    kind: kind.word().to_owned(),
                    count: Decimal(count),
                })
                .collect(),
            waiting: gauge(payments.waiting()),
            unchecked: gauge(payments.unchecked()),
        })
    }
}

pub(super) fn too_late() -> RpcError {
    RpcError::new(ErrorKind::Timeout, "the time is over, but the payment continues")
}
