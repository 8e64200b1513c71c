//! Submits payments of any shards: sorts them by home shard, handles or forwards them with one request per shard, and
//! returns the results in order.

use crate::convert::stage_of;
use crate::payments::counters::Outcome;
use crate::payments::submit::after;
use crate::router::NodeBackend;
use futures::future::join_all;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods;
use smt_api::schema::{SubmitOutcome, SubmitTransactions, WaitFor};
use smt_api::stage::{Stage, rank};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::timeouts::Wait;
use smt_consensus::verify::Submission;
use smt_replica::peers::forwarded::{WAIT_CREDITED, WaitCredited};
use smt_types::{PaymentId, ShardAddress};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::Instant;

/// Maximum number of payments in a forwarded request with receipts: a receipt has about 5 KiB beside its hand-overs, an answer at most 8 MiB.
const WITH_RECEIPTS_MAX: usize = 256;

/// Maximum number of payments in a follower's request: each has half a kilobyte in hex, and replicas accept at most 64
/// KiB from peers outside the committees.
const FOLLOWER_MAX: usize = 96;

/// Pause before a follower asks again.
const FOLLOWER_PAUSE: Duration = Duration::from_millis(200);

/// Maximum number of payments in other forwarded requests.
const FORWARDED_MAX: usize = smt_api::schema::PAYMENTS_PER_CALL_MAX;

/// A payment: its index in the request, its bytes, and its content.
struct Item {
    index: usize,
    bytes: HexBytes,
    payment: Submission,
}

impl NodeBackend {
    /// Submits payments of any shards. Returns the results in the order of the request.
    pub(crate) async fn submit_all(&self, payments: Vec<HexBytes>, wait: WaitFor, patience: Duration) -> Vec<Outcome> {
        let deadline = after(patience);
        let (level, network) = (self.level(), self.local.view.genesis.network);
        let mut outcomes: Vec<Option<Outcome>> = Vec::with_capacity(payments.len());
        let mut homes: BTreeMap<ShardAddress, Vec<Item>> = BTreeMap::new();
        // For payments to other shards that must be credited: the payee's shard and the id.
        let mut payees: BTreeMap<usize, (ShardAddress, PaymentId)> = BTreeMap::new();
        for (index, bytes) in payments.into_iter().enumerate() {
            let read = smt_api::convert::signed_payment(&bytes).map(Submission::from).and_then(|payment| {
                smt_api::convert::check_payment(payment.payment(), &payment.slot().payer, network)?;
                Ok(payment)
            });
            outcomes.push(match read {
                Err(error) => Some(Err(error)),
                Ok(payment) => {
                    let home = payment.slot().payer.shard(level);
                    self.local.homes.note(&payment.id().0.0, home);
                    if wait == WaitFor::Credited {
                        let payee = payment.payment().payment.payee.shard(level);
                        // Within one shard, a payment can be spent as soon as it is applied.
                        if payee != home {
                            payees.insert(index, (payee, payment.id()));
                        }
                    }
                    homes.entry(home).or_default().push(Item { index, bytes, payment });
                    None
                }
            });
        }
        let first = if wait == WaitFor::Credited { WaitFor::Final } else { wait };
        let routes = homes.into_iter().map(|(home, items)| self.submit_to(home, items, first, patience));
        for (index, outcome) in join_all(routes).await.into_iter().flatten() {
            if let Some(slot) = outcomes.get_mut(index) {
                *slot = Some(outcome);
            }
        }
        let unanswered = || Err(RpcError::new(ErrorKind::Internal, "internal error: the payment has no result"));
        let mut outcomes: Vec<Outcome> = outcomes.into_iter().map(|o| o.unwrap_or_else(unanswered)).collect();
        if wait == WaitFor::Credited {
            self.wait_credited_all(&mut outcomes, payees, deadline).await;
        }
        outcomes
    }

    /// Submits the payments of one shard.
    async fn submit_to(
        &self,
        home: ShardAddress,
        items: Vec<Item>,
        wait: WaitFor,
        patience: Duration,
    ) -> Vec<(usize, Outcome)> {
        let indexes: Vec<usize> = items.iter().map(|item| item.index).collect();
        let outcomes = if self.takes_part(home) {
            self.local.submit_here(items.into_iter().map(|item| item.payment).collect(), wait, patience).await
        } else {
            let bytes: Vec<HexBytes> = items.into_iter().map(|item| item.bytes).collect();
            let with_receipts = rank(stage_of(wait)) >= rank(Stage::Final);
            let size = match self.local.handle.node().is_follower() {
                true => FOLLOWER_MAX,
                false if with_receipts => WITH_RECEIPTS_MAX,
                false => FORWARDED_MAX,
            };
            let parts = bytes.chunks(size).map(|part| self.forward_part(home, part, wait, patience));
            join_all(parts).await.into_iter().flatten().collect()
        };
        indexes.into_iter().zip(outcomes).collect()
    }

    async fn forward_part(
        &self,
        home: ShardAddress,
        part: &[HexBytes],
        wait: WaitFor,
        patience: Duration,
    ) -> Vec<Outcome> {
        let mut attempts = self.waits(patience);
        // A follower's requests wait so briefly that others soon have their turn.
        if wait != WaitFor::Received && !attempts.is_follower {
            self.local.forward_payments(home, part, attempts.left()).await;
        }
        let mut outcomes: Vec<Outcome> = part.iter().map(|_| Err(too_late())).collect();
        while let Some(patience) = attempts.next().await {
            let open: Vec<usize> =
                (0..).zip(&outcomes).filter(|(_, o)| is_too_late(o)).map(|(index, _)| index).collect();
            let params = SubmitTransactions {
                payments: open.iter().filter_map(|index| part.get(*index).cloned()).collect(),
                wait: Some(wait),
                timeout_ms: Some(u32::try_from(patience.as_millis()).unwrap_or(u32::MAX)),
            };
            let reply = self
                .local
                .forward::<methods::SubmitTransactions>(home, &params, attempts.left().max(attempts.brief))
                .await;
            let strange =
                || Err(RpcError::new(ErrorKind::Internal, format!("unexpected answer of a replica of shard {home}")));
            let mut answers = match reply {
                Ok(reply) => reply.outcomes.into_iter().map(SubmitOutcome::into_result).collect(),
                Err(error) => vec![Err(error); open.len()],
            }
            .into_iter();
            for index in open {
                if let Some(outcome) = outcomes.get_mut(index) {
                    *outcome = answers.next().unwrap_or_else(strange);
                }
            }
            if !outcomes.iter().any(is_too_late) {
                break;
            }
        }
        outcomes
    }

    fn waits(&self, patience: Duration) -> Waits {
        let handle = &self.local.handle;
        Waits {
            is_follower: handle.node().is_follower(),
            brief: handle.timeout(Wait::Forwarded),
            deadline: after(patience),
            is_first: true,
        }
    }

    /// Waits until final payments to other shards are credited.
    async fn wait_credited_all(
        &self,
        outcomes: &mut [Outcome],
        payees: BTreeMap<usize, (ShardAddress, PaymentId)>,
        deadline: Instant,
    ) {
        let mut waits: BTreeMap<ShardAddress, Vec<(usize, PaymentId)>> = BTreeMap::new();
        for (index, outcome) in outcomes.iter_mut().enumerate() {
            let Ok(submitted) = outcome else { continue };
            match payees.get(&index) {
                Some((payee, id)) => waits.entry(*payee).or_default().push((index, *id)),
                None => submitted.stage = Stage::Credited,
            }
        }
        let asked = waits.into_iter().map(|(shard, items)| async move {
            let left = deadline.saturating_duration_since(Instant::now());
            let request = |patience: Duration| WaitCredited {
                ids: items.iter().map(|(_, id)| (*id).into()).collect(),
                timeout_ms: u32::try_from(patience.as_millis()).unwrap_or(0),
            };
            if self.takes_part(shard) {
                let waited = self.local.wait_credited(&request(left)).await;
                return (items, Ok(waited));
            }
            let mut attempts = self.waits(left);
            let mut waited: Result<Vec<Option<Decimal<u64>>>, RpcError> = Ok(Vec::new());
            while let Some(patience) = attempts.next().await {
                // A credit takes an epoch or more, which is too long for one of a follower's two requests.
                let patience = if attempts.is_follower { Duration::ZERO } else { patience };
                waited = self
                    .local
                    .ask_shard(shard, WAIT_CREDITED, &request(patience), attempts.left().max(attempts.brief))
                    .await;
                if waited.as_ref().map_or(true, |epochs| epochs.iter().all(Option::is_some)) {
                    break;
                }
            }
            (items, waited)
        });
        for (items, waited) in join_all(asked).await {
            for (position, (index, _)) in items.into_iter().enumerate() {
                let Some(outcome @ Ok(_)) = outcomes.get_mut(index) else { continue };
                let credited = match &waited {
                    Ok(epochs) => epochs.get(position).copied().flatten().map(drop).ok_or_else(too_late),
                    Err(error) => Err(error.clone()),
                };
                let Ok(submitted) = outcome else { continue };
                match credited {
                    Ok(()) => submitted.stage = Stage::Credited,
                    Err(error) => *outcome = Err(error.at_stage(submitted.stage)),
                }
            }
        }
    }
}

/// The waits of repeated requests to another shard. A replica asks once and waits there. A follower may only have two
/// requests at a replica at a time, for all its clients: so it waits briefly and asks repeatedly.
struct Waits {
    is_follower: bool,
    /// How long a follower's first request waits at a replica. Most payments are final by then.
    brief: Duration,
    deadline: Instant,
    is_first: bool,
}

impl Waits {
    /// How long to wait at the other replica this time; `None` when time is up.
    async fn next(&mut self) -> Option<Duration> {
        if std::mem::replace(&mut self.is_first, false) {
            return Some(if self.is_follower { self.left().min(self.brief) } else { self.left() });
        }
        if !self.is_follower || self.left().is_zero() {
            return None;
        }
        tokio::time::sleep(self.left().min(FOLLOWER_PAUSE)).await;
        Some(Duration::ZERO)
    }

    fn left(&self) -> Duration {
        self.deadline.saturating_duration_since(Instant::now())
    }
}

fn is_too_late(outcome: &Outcome) -> bool {
    outcome.as_ref().is_err_and(|error| error.kind == ErrorKind::Timeout)
}

/// The payment has not reached the stage in time.
fn too_late() -> RpcError {
    RpcError::new(ErrorKind::Timeout, "the payment has not reached the wanted stage in time; it continues")
}
