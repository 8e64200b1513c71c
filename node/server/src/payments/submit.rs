//! Submits payments in their home shard and waits for them. A call has one submission, one watch and one reading of
//! receipts for all its payments.

use crate::convert::{refusal, reject, stage_of};
use crate::node as past;
use crate::payments::accounts::Local;
use crate::payments::counters::Outcome;
use crate::payments::receipts::{HAND_OVER_BYTES_MAX, Wanted};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Submitted, WaitFor};
use smt_api::stage::{Stage, rank};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::Reject;
use smt_consensus::verify::Submission;
use smt_replica::peers::forwarded::WaitCredited;
use smt_replica::watches::{Failure, Progress, Reached};
use smt_types::{Canonical, Epoch, PaymentId, SignedPayment, Slot};
use std::cell::LazyCell;
use std::collections::HashMap;
use std::time::Duration;
use tokio::time::Instant;

/// Longest wait for receipts of payments that are already in a cut.
const RECEIPT_WAIT: Duration = Duration::from_secs(1);
const RECEIPT_LOOK: Duration = Duration::from_millis(50);

/// Maximum number of rows that one call reads to find out which payments have used its seqs.
const HISTORY_READS_MAX: usize = 32_768;

impl Local {
    /// Submits one payment of this shard.
    pub(crate) async fn submit_one(&self, signed: SignedPayment, wait: WaitFor, patience: Duration) -> Outcome {
        let outcomes = self.submit_here(vec![signed.into()], wait, patience).await;
        let none = || Err(RpcError::new(ErrorKind::Internal, "internal error: the payment has no result"));
        outcomes.into_iter().next().unwrap_or_else(none)
    }

    /// Submits payments of this shard in order and waits for a stage on the payer's side. The caller handles
    /// `credited`.
    pub(crate) async fn submit_here(
        &self,
        payments: Vec<Submission>,
        wait: WaitFor,
        patience: Duration,
    ) -> Vec<Outcome> {
        let deadline = after(patience);
        let named: Vec<(PaymentId, Slot)> = payments.iter().map(|p| (p.id(), p.slot())).collect();
        let wanted = if wait == WaitFor::Credited { Stage::Snapshotted } else { stage_of(wait) };
        let mut reached = match self.handle.submit(payments, wanted, deadline).await {
            Ok(progress) => self.explain(progress, wanted),
            Err(stopped) => vec![Err(stopped.into()); named.len()],
        };
        self.name_users(&named, &mut reached).await;
        // A payment needs no cut, so a node that is behind takes it. But it may have missed the payer's funds or seqs.
        for refusal in reached.iter_mut().filter_map(|reached| reached.as_mut().err()) {
            self.doubt(refusal);
        }
        // Receipts must be read from the store, so a call that does not wait for `final` gets none.
        let outcomes = self.submitted(&named, reached, rank(wanted) >= rank(Stage::Final), deadline).await;
        self.tally.count(&outcomes);
        outcomes
    }

    /// Turns the progress of payments that have not reached `wanted` into errors.
    fn explain(&self, progress: Vec<Progress>, wanted: Stage) -> Vec<Result<Reached, RpcError>> {
        let too_late = LazyCell::new(|| self.too_late());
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

    fn too_late(&self) -> RpcError {
        if !self.has_quorum() {
            return self.no_quorum();
        }
        RpcError::new(ErrorKind::Timeout, "the payment has not reached the wanted stage in time; it continues")
    }

    /// Whether enough replicas of the shard are connected to make a quorum with this one.
    pub(crate) fn has_quorum(&self) -> bool {
        self.reachable() >= self.quorum()
    }

    fn no_quorum(&self) -> RpcError {
        let (have, want) = (self.reachable(), self.quorum());
        let shard = self.handle.node().shard;
        let text = format!(
            "{have} of the {want} needed replicas of shard {shard} are reachable; send the same bytes again later"
        );
        RpcError::new(ErrorKind::ShardUnavailable, text)
    }

    /// Adds to errors about used seqs which payment has used them.
    async fn name_users(&self, named: &[(PaymentId, Slot)], reached: &mut [Result<Reached, RpcError>]) {
        let is_used =
            |reached: &Result<Reached, RpcError>| reached.as_ref().is_err_and(|error| error.kind == ErrorKind::Pruned);
        let open = named.iter().zip(reached.iter_mut()).filter(|(_, reached)| is_used(reached));
        let open: Vec<_> = open.map(|((id, slot), reached)| (id, *slot, reached)).collect();
        if open.is_empty() {
            return;
        }
        let slots: Vec<Slot> = open.iter().map(|(_, slot, _)| *slot).collect();
        let asked = self.handle.ask(move |replica, _| slots.iter().map(|slot| replica.holder(slot)).collect());
        let holders: Vec<Option<PaymentId>> = asked.await.unwrap_or_default();
        let (mut holders, mut reads) = (holders.into_iter(), 0..HISTORY_READS_MAX);
        for (id, slot, reached) in open {
            let used = holders.next().flatten();
            let used = used.or_else(|| tokio::task::block_in_place(|| self.paid_at(&slot, &mut reads)));
            let Err(error) = reached else { continue };
            if let Some(used) = used.filter(|used| used != id) {
                error.kind = ErrorKind::SeqUsed;
                error.message = format!("seq {} is used by payment {used}", slot.seq);
                error.details.insert("used_by".to_owned(), used.to_string());
            } else {
                let text = format!(
                    "seq {} is used, but this node no longer knows by which payment: it may have been this one",
                    slot.seq
                );
                let details = std::mem::take(&mut error.details);
                *error = past::pruned(&text, self.first_kept());
                error.details.extend(details);
            }
        }
    }

    /// The results, with the receipts of final payments if `with_receipts`.
    async fn submitted(
        &self,
        named: &[(PaymentId, Slot)],
        reached: Vec<Result<Reached, RpcError>>,
        with_receipts: bool,
        deadline: Instant,
    ) -> Vec<Outcome> {
        let is_final = |reached: &&Reached| {
            with_receipts && rank(reached.stage) >= rank(Stage::Final) && reached.stage != Stage::Void
        };
        let (mut receipts, mut lacking) = (HashMap::new(), Vec::new());
        crate::payments::accounts::reading(if with_receipts { named.len() } else { 0 }, || {
            for ((id, slot), reached) in named.iter().zip(&reached) {
                let Some(reached) = reached.as_ref().ok().filter(is_final) else { continue };
                match reached
                    .final_at
                    .and_then(|position| self.fresh.receipt(&self.committed(), position, self.quorum()))
                {
                    Some(receipt) => drop(receipts.insert(*id, receipt)),
                    None => lacking.push(Wanted { id: *id, slot: Some(*slot) }),
                }
            }
        });
        // A cut may be decided before the last signature of a receipt has arrived.
        let enough = deadline.min(after(RECEIPT_WAIT));
        while !lacking.is_empty() {
            let found = self.receipts_here_or_near(&lacking).await;
            let mut left = Vec::new();
            for (payment, receipt) in lacking.into_iter().zip(found) {
                match receipt {
                    Ok(receipt) => drop(receipts.insert(payment.id, receipt)),
                    Err(error) if error.kind == ErrorKind::NotYet => left.push(payment),
                    Err(_) => {}
                }
            }
            lacking = left;
            if Instant::now() >= enough {
                break;
            }
            if !lacking.is_empty() {
                tokio::time::sleep(RECEIPT_LOOK).await;
            }
        }
        let level = self.view.genesis.level;
        let mut spent = 0usize;
        let each = named.iter().zip(reached).map(|((id, slot), reached)| {
            let Reached { stage, epoch, .. } = reached?;
            if stage == Stage::Void {
                let text = format!(
                    "seq {} is void: two payments were signed with it, and neither will be applied; sign the payment again with the next seq",
                    slot.seq
                );
                return Err(RpcError::new(ErrorKind::SlotVoid, text));
            }
            let mut reply = Submitted {
                id: (*id).into(),
                stage,
                shard: slot.payer.shard(level).into(),
                epoch: epoch.map(|epoch| Decimal(epoch.0)),
                receipt: None,
            };
            if let Some(receipt) = receipts.get(id) {
                // Before a cut has the payment, the receipt names the epoch of that cut, and so does the answer.
                let of_cut = epoch.filter(|_| rank(stage) >= rank(Stage::Snapshotted));
                let latest = receipt.applied.iter().map(|part| part.open_epoch).max();
                reply.epoch = of_cut.or(latest).map(|epoch| Decimal(epoch.0));
                if spent <= HAND_OVER_BYTES_MAX
                    && let Some(complete) = self.for_client(receipt)
                {
                    spent = spent.saturating_add(complete.hand_overs.to_bytes().len());
                    reply.receipt = Some(HexBytes(complete.to_bytes()));
                }
            }
            Ok(reply)
        });
        each.collect()
    }

    /// Waits until payments to accounts of this shard are credited. Returns the epochs, `None` for those not credited
    /// in time.
    pub(crate) async fn wait_credited(&self, request: &WaitCredited) -> Vec<Option<Decimal<u64>>> {
        let ids: Vec<PaymentId> = request.ids.iter().map(|id| (*id).into()).collect();
        let deadline = after(Duration::from_millis(u64::from(request.timeout_ms)));
        let (watch, ticket) = self.handle.events.watches.open(ids.iter().copied(), Stage::Credited);
        // The watch is open, so a credit is either found here or reported to it later.
        let found = self.credited_epochs(ids.iter().copied().collect()).await;
        let credited = |epoch: &Epoch| Reached { stage: Stage::Credited, epoch: Some(*epoch), final_at: None };
        ticket.start(ids.iter().map(|id| Ok(found.get(id).map_or(Stage::Received.into(), credited))));
        let epoch = |progress: Progress| progress.ok().filter(|reached| reached.stage == Stage::Credited)?.epoch;
        let progress = watch.wait(deadline).await.into_iter().flatten();
        progress.map(|progress| epoch(progress).map(|epoch| Decimal(epoch.0))).collect()
    }
}

/// The instant after `wait`.
pub(crate) fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // Overflows only after centuries.
    now.checked_add(wait).unwrap_or(now)
}
