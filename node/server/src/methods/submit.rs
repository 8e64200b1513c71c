//! Submits payments in their home shard and waits for them. A call has one submission, one watch and one reading of
//! receipts for all its payments.

use super::convert::{refusal, reject};
use super::local::counters::Outcome;
use super::local::{Local, past};
use super::receipts::{HAND_OVER_BYTES_MAX, Wanted};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Submitted, WaitFor};
use smt_api::stage::{Stage, core_stage, rank};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::Reject;
use smt_consensus::verify::Submission;
use smt_replica::events::{Progress, Watch};
use smt_replica::payments::Admitted;
use smt_replica::peers::forwarded::WaitCredited;
use smt_types::{Canonical, Digest, Epoch, PaymentId, SignedPayment, Slot};
use std::collections::{BTreeSet, HashMap};
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// Longest wait for receipts of payments that are already in a cut.
const RECEIPT_WAIT: Duration = Duration::from_secs(1);
const RECEIPT_LOOK: Duration = Duration::from_millis(50);

/// Maximum number of rows that one call reads to find out which payments have used its seqs.
const HISTORY_READS_MAX: usize = 32_768;

pub(crate) use super::convert::stage_of as stage_of_wait;

/// A payment's progress.
#[derive(Clone, Copy, Debug)]
struct Reached {
    stage: Stage,
    epoch: Option<Epoch>,
    /// Where it is final, if the replica has just said so.
    final_at: Option<(Digest, u16)>,
}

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
        let wanted = rank(stage_of_wait(wait)).min(rank(Stage::Snapshotted));
        // Start watching first, so that no stage is missed.
        let watch =
            (wanted > rank(Stage::Received)).then(|| self.handle.hub.watch(named.iter().map(|(id, _)| *id).collect()));
        let mut reached: Vec<_> = match self.handle.submit(payments).await {
            Ok(admitted) => admitted.into_iter().map(explain).collect(),
            Err(stopped) => named.iter().map(|_| Err(stopped.into())).collect(),
        };
        if let Some(watch) = watch {
            self.follow(watch, &named, &mut reached, wanted, deadline).await;
        }
        self.name_users(&named, &mut reached).await;
        // A payment needs no cut, so a node that is behind takes it. But it may have missed the payer's funds or seqs.
        for refusal in reached.iter_mut().filter_map(|reached| reached.as_mut().err()) {
            self.doubt(refusal);
        }
        // Receipts must be read from the store, so a call that does not wait for `final` gets none.
        let outcomes = self.submitted(&named, reached, wanted >= rank(Stage::Final), deadline).await;
        self.tally.count(&outcomes);
        outcomes
    }

    /// Waits until all accepted payments have reached `wanted`, or until the deadline.
    async fn follow(
        &self,
        mut watch: Watch,
        named: &[(PaymentId, Slot)],
        reached: &mut [Result<Reached, RpcError>],
        wanted: u8,
        deadline: Instant,
    ) {
        let mut open: HashMap<PaymentId, Vec<usize>> = HashMap::new();
        for (index, ((id, _), reached)) in named.iter().zip(reached.iter()).enumerate() {
            if reached.as_ref().is_ok_and(|reached| rank(reached.stage) < wanted) {
                open.entry(*id).or_default().push(index);
            }
        }
        while !open.is_empty() {
            let (id, progress) = match timeout_at(deadline, watch.recv()).await {
                Ok(Some(step)) => step,
                Ok(None) => {
                    let stopped = RpcError::new(ErrorKind::ShardUnavailable, "the replica has stopped");
                    return end(&open, reached, &stopped);
                }
                Err(_) => return end(&open, reached, &self.too_late()),
            };
            let Some(indexes) = open.get(&id) else { continue };
            let mut done = false;
            for index in indexes {
                let Some(entry @ Ok(_)) = reached.get_mut(*index) else { continue };
                let Ok(before) = entry else { continue };
                match &progress {
                    Progress::Reached { stage, epoch, position } if rank(*stage) > rank(before.stage) => {
                        let final_at = position.filter(|_| *stage == Stage::Final);
                        *before = Reached { stage: *stage, epoch: epoch.or(before.epoch), final_at };
                        done = rank(*stage) >= wanted;
                    }
                    Progress::Reached { .. } => {}
                    Progress::GaveUp(refused) => {
                        *entry = Err(self.gave_up(refused).at_stage(before.stage));
                        done = true;
                    }
                }
            }
            if done {
                open.remove(&id);
            }
        }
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

    /// The results, with the receipts of final payments if `shown`.
    async fn submitted(
        &self,
        named: &[(PaymentId, Slot)],
        reached: Vec<Result<Reached, RpcError>>,
        shown: bool,
        deadline: Instant,
    ) -> Vec<Outcome> {
        let is_final =
            |reached: &&Reached| shown && rank(reached.stage) >= rank(Stage::Final) && reached.stage != Stage::Void;
        let (mut receipts, mut lacking) = (HashMap::new(), Vec::new());
        super::local::reading(if shown { named.len() } else { 0 }, || {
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
            for (wish, receipt) in lacking.into_iter().zip(found) {
                match receipt {
                    Ok(receipt) => drop(receipts.insert(wish.id, receipt)),
                    Err(error) if error.kind == ErrorKind::NotYet => left.push(wish),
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
                    && let Some(whole) = self.for_client(receipt)
                {
                    spent = spent.saturating_add(whole.hand_overs.to_bytes().len());
                    reply.receipt = Some(HexBytes(whole.to_bytes()));
                }
            }
            Ok(reply)
        });
        each.collect()
    }

    /// Waits until payments to accounts of this shard are credited. Returns the epochs, `None` for those not credited
    /// in time.
    pub(crate) async fn wait_credited(&self, wish: &WaitCredited) -> Vec<Option<Decimal<u64>>> {
        let ids: Vec<PaymentId> = wish.ids.iter().map(|id| (*id).into()).collect();
        let deadline = after(Duration::from_millis(u64::from(wish.timeout_ms)));
        let mut watch = self.handle.hub.watch(ids.clone());
        let mut epochs: Vec<Option<Decimal<u64>>> = vec![None; ids.len()];
        loop {
            let open: BTreeSet<PaymentId> =
                ids.iter().zip(&epochs).filter(|(_, epoch)| epoch.is_none()).map(|(id, _)| *id).collect();
            let found = self.credited_epochs(open).await;
            for (id, epoch) in ids.iter().zip(&mut epochs).filter(|(_, epoch)| epoch.is_none()) {
                *epoch = found.get(id).map(|epoch| Decimal(epoch.0));
            }
            // Also polls, because catching up with a cut produces no events.
            let again = after(Duration::from_millis(250));
            if again > deadline || epochs.iter().all(Option::is_some) {
                return epochs;
            }
            // A cut credits many payments: take all its events together.
            if timeout_at(again, watch.recv()).await.is_ok() {
                while watch.try_recv().is_some() {}
            }
        }
    }
}

/// Converts the core's answer.
fn explain(admitted: Admitted) -> Result<Reached, RpcError> {
    match admitted {
        Ok(stage) => Ok(Reached { stage: core_stage(stage), epoch: None, final_at: None }),
        Err(refused) => Err(refusal(&refused)),
    }
}

/// Ends the wait for the remaining payments.
fn end(open: &HashMap<PaymentId, Vec<usize>>, reached: &mut [Result<Reached, RpcError>], error: &RpcError) {
    for index in open.values().flatten() {
        if let Some(entry @ Ok(_)) = reached.get_mut(*index)
            && let Ok(before) = entry
        {
            *entry = Err(error.clone().at_stage(before.stage));
        }
    }
}

/// The instant after `wait`.
pub(crate) fn after(wait: Duration) -> Instant {
    let now = Instant::now();
    // Overflows only after centuries.
    now.checked_add(wait).unwrap_or(now)
}
