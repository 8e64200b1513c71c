//! Finds out whether another device has already paid with an idempotency key.
//!
//! A wallet's journal knows only the keys that were used on this device. So before `Sender` signs a
//! payment with a new key, it searches the account's earlier payments on the network. A payment
//! does not contain its key, but its nonce is derived from the key, so the search looks for nonces.
//!
//! The search walks back from the seq that would be signed next. It *passes* a seq only when it
//! knows for certain how that seq was *settled*: which payment used it, or that it is void. The
//! evidence is this journal, or a verified receipt or proof. The results are cached in the journal
//! as *spans* of consecutive seqs.
//!
//! The search ends at seq 0, or at a payment that is older than the *idempotency period*, the time
//! for which the user wants keys to be remembered.
//!
//! A payment's age is counted in epochs, because the device's clock may be wrong and a gateway can
//! backdate its batch. The age is the current epoch minus the payment's epoch. A signed header
//! gives a lower bound on the current epoch. A receipt gives an upper bound on the epoch of its
//! payment, and so of all earlier seqs. A lying endpoint can therefore only make a payment look
//! younger than it is, which merely makes the search longer.

use super::outcome::{Backoff, IDEMPOTENCY_PERIOD};
use super::{Patience, Result, SendError, Sender};
use crate::endpoint::{Query, list};
use crate::error::{bad_reply, unreadable};
use crate::journal::State;
use crate::network::ProofError;
use serde::{Deserialize, Serialize};
use smt_types::proof::Fate;
use smt_types::{Address, Domain, PublicKey, Seq, SignedPayment, Slot, hash};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The maximum number of spans that a search passes, and that a journal keeps. Each payment of
/// another device is one span.
const SPANS_MAX: usize = 10_000;

/// The maximum number of receipts in a reply.
const PAGE_MAX: u64 = 64;

/// The minimum length at which a span of the journal's own payments justifies writing the cache.
/// For a shorter span, checking the payments again is cheaper than the write.
const OWN_WORTH_STORING: u64 = 16;

/// The number of `pruned` errors after which the search fails. That error means that the endpoint
/// has deleted the requested receipts.
const PRUNED_TRIES: usize = 6;

/// A final payment and its verified receipt.
type Found = (SignedPayment, Vec<u8>);

/// The cache of what earlier searches have proven. The journal stores it as JSON.
#[derive(Default, Serialize, Deserialize)]
struct Searched {
    /// The highest epoch seen in a verified header, which is a lower bound on the current epoch.
    epoch: u64,
    /// The spans that were passed, by their first seqs.
    spans: BTreeMap<u64, Span>,
}

/// A range of consecutive seqs. It is either one payment of another device, or any number of seqs
/// that are void or that this journal has paid.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Span {
    /// The seq after the span's last one.
    end: u64,
    /// An epoch by which all seqs before the span were settled, or `u64::MAX` if none is known.
    epoch: u64,
    /// The payment's nonce, if the span is a payment of another device.
    nonce: Option<u64>,
}

/// One search, for any number of nonces.
struct Search<'a> {
    sender: &'a Sender<'a>,
    payer: Address,
    searched: Searched,
    /// Whether `searched` has gained enough to be written back to the journal.
    is_worth_storing: bool,
    /// The lowest seq that the search has passed. All higher ones are passed too.
    reached: u64,
    /// The nonces that are not found yet.
    wanted: BTreeSet<u64>,
    /// The fetched payments that have a wanted nonce, by seq. They move to `found` once the search
    /// reaches them.
    fetched: BTreeMap<u64, Found>,
    /// The search's results so far, by nonce.
    found: BTreeMap<u64, Found>,
}

/// Derives a payment's nonce from its payer and idempotency key, so that every device computes the
/// same nonce.
pub(super) fn nonce(payer: &PublicKey, key: &str) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] =
        hash::hash(Domain::IdempotencyKey, &[payer.as_bytes(), key.as_bytes()].concat()).0;
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}

impl Sender<'_> {
    /// Searches the seqs below `next` for payments with the `wanted` nonces, and returns those that
    /// it finds, by nonce. The other nonces are then proven to be unused within `period`.
    ///
    /// It retries until the deadline in `patience`, and fails with `Unsearched` if the search is
    /// still incomplete. Its progress is cached even then.
    pub(super) async fn search(
        &self,
        next: Slot,
        wanted: BTreeSet<u64>,
        period: Duration,
        patience: Patience,
    ) -> Result<BTreeMap<u64, Found>> {
        // Ignore a damaged cache, which only makes the search longer. The argument limits the
        // cache's size in bytes.
        let searched = self
            .journal
            .searched(128 * SPANS_MAX)
            .and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let searched = searched.unwrap_or_default();
        let (payer, fetched, found) = (next.payer, BTreeMap::new(), BTreeMap::new());
        let mut search = Search {
            sender: self,
            payer,
            searched,
            is_worth_storing: false,
            reached: 0,
            wanted,
            fetched,
            found,
        };
        let (mut backoff, mut pruned) = (Backoff::new(patience), 0);
        let end = loop {
            let cause = match search.walk(next.seq.0, self.epochs_in(period)).await {
                Err(SendError::Call(cause)) => cause,
                end => break end,
            };
            pruned += usize::from(cause.is(&["pruned"]));
            // `fail_over` switches endpoints, and returns whether to retry even after a permanent
            // error. `pause` sleeps, and returns whether time is left.
            let can_retry = self.endpoint.fail_over() || cause.retryable;
            if !can_retry || pruned >= PRUNED_TRIES || !backoff.pause().await {
                // A node that has pruned nothing lacks only the payments from before a restart.
                let is_before_restart = self.network.genesis().predecessor.is_some()
                    && cause.details.get("first_epoch").is_some_and(|first| first == "0");
                let text = if !cause.is(&["pruned"]) {
                    format!("{cause}; try again, or use another node")
                } else if is_before_restart {
                    "the node reports it as older than the network's restart, and only the old \
                     network's archive has such payments"
                        .to_owned()
                } else {
                    format!("{cause}; use a node with a longer history")
                };
                break Err(search.failed(text));
            }
        };
        if search.is_worth_storing {
            let kept = search.searched.compacted(self.epochs_in(period.max(IDEMPOTENCY_PERIOD)));
            self.journal
                .store_searched(&serde_json::to_vec(&kept).expect("numbers have a JSON form"))?;
        }
        end.map(|()| search.found)
    }

    /// Returns an upper bound on the number of epochs that can pass in `period`.
    ///
    /// Epochs can pass faster than the configured epoch length suggests, for three reasons:
    ///
    /// - While a shard's time is ahead of the real time, an epoch lasts at most a second, whatever
    ///   is configured. So the formula caps the length at one second.
    /// - If the replicas' clocks differ, two epochs can pass per epoch length.
    /// - A shard can end epochs early: a few in a burst, and then one every two seconds. That adds
    ///   at most half an epoch per epoch length.
    ///
    /// So the bound is 2.5 epochs per epoch length, plus 8 for the burst.
    fn epochs_in(&self, period: Duration) -> u64 {
        let epoch_ms = u128::from(self.network.genesis().epoch_ms.clamp(1, 1_000));
        u64::try_from(5 * period.as_millis() / (2 * epoch_ms) + 8).unwrap_or(u64::MAX)
    }
}

impl Search<'_> {
    /// Makes one attempt at the search, from the seq `next` back over `epochs` epochs. Fails with
    /// [`SendError::Call`] if another attempt may get further.
    async fn walk(&mut self, next: u64, epochs: u64) -> Result<()> {
        let (mut settled_by, mut passed, mut has_epoch) = (u64::MAX, 0, false);
        self.reached = next;
        while !self.wanted.is_empty()
            && self.reached > 0
            && settled_by.saturating_add(epochs) > self.searched.epoch
        {
            let below = self
                .searched
                .spans
                .range(..self.reached)
                .next_back()
                .map(|(first, span)| (*first, *span));
            // The cache knows nothing about the seqs `floor..reached`. If that range is empty, the
            // span `below` covers the next seq to check. If it is not empty, the `None` arms fill
            // the gap.
            let floor = below.map_or(0, |(_, span)| span.end);
            match below.filter(|_| floor >= self.reached) {
                Some((seq, Span { nonce: Some(nonce), .. })) if self.wanted.contains(&nonce) => {
                    if !self.fetched.contains_key(&seq) {
                        self.fetch(PAGE_MAX.min(self.wanted.len() as u64).min(self.reached))
                            .await?;
                    }
                    let found = self
                        .fetched
                        .remove(&seq)
                        .ok_or_else(|| SendError::Call(unreadable("receipts")))?;
                    self.wanted.remove(&nonce);
                    self.found.insert(nonce, found);
                }
                Some(_) if passed >= SPANS_MAX => {
                    return Err(self.failed(format!(
                        "other devices have made over {SPANS_MAX} payments since"
                    )));
                }
                Some((first, span)) => {
                    (self.reached, settled_by, passed) = (first, span.epoch, passed + 1)
                }
                None if self.add_own_span(floor)? => {}
                // Learn the current epoch before fetching more receipts. The span that we passed
                // last may then turn out to be older than the idempotency period, which ends the
                // search.
                None if !has_epoch => has_epoch = self.learn_epoch().await.map(|()| true)?,
                None => self.fetch(PAGE_MAX.min(self.reached - floor)).await?,
            }
        }
        Ok(())
    }

    /// Adds a span for this journal's own paid payments directly below `reached`, down to `floor`
    /// at most. They need no fetching, because the journal knows their idempotency keys. Returns
    /// whether there were any.
    fn add_own_span(&mut self, floor: u64) -> Result<bool> {
        let (Sender { journal, network, .. }, end) = (self.sender, self.reached);
        let mut first = end;
        while first > floor && journal.is_own_and_paid(Seq(first - 1))? {
            first -= 1;
        }
        if first < end {
            let proven =
                journal.receipt(Seq(first))?.and_then(|receipt| network.verify(&receipt).ok());
            let epoch = proven.map_or(u64::MAX, |(_, proven)| proven.epoch().0);
            self.searched.spans.insert(first, Span { end, epoch, nonce: None });
            self.is_worth_storing |= end - first >= OWN_WORTH_STORING;
        }
        Ok(first < end)
    }

    /// Updates the lower bound on the current epoch, from the signed header of an account proof.
    async fn learn_epoch(&mut self) -> Result<()> {
        let (sender, payer) = (self.sender, &self.payer);
        let reply = sender
            .endpoint
            .ask(Query::Proof(sender.with_prefix(payer)))
            .await
            .map_err(SendError::Call)?;
        let proven =
            sender.network.next_seq(sender.endpoint, payer, &reply).await.map_err(unproven)?;
        (self.searched.epoch, self.is_worth_storing) =
            (self.searched.epoch.max(proven.epoch.0), true);
        Ok(())
    }

    /// Fetches and verifies how the seqs directly below `reached` were settled, and adds a span for
    /// each seq. One call covers at least one seq and at most `limit`.
    async fn fetch(&mut self, limit: u64) -> Result<()> {
        let (sender, mut seq) = (self.sender, self.reached);
        let query = Query::PayerReceipts(sender.with_prefix(&self.payer), Seq(seq), limit);
        let reply = match sender.endpoint.ask(query).await {
            // This seq was paid before a restart of the network, and no node has the payments
            // from that time. So end the search here, by adding a span that covers all remaining
            // seqs.
            Err(error)
                if error.is(&["pruned"]) && self.was_paid_before_restart(Seq(seq - 1))? =>
            {
                self.searched.spans.insert(0, Span { end: seq, epoch: 0, nonce: None });
                return Ok(());
            }
            reply => reply.map_err(SendError::Call)?,
        };
        for text in list(&reply, "receipts", limit as usize).map_err(SendError::Call)? {
            let receipt = text.as_str().and_then(|text| hex::decode(text).ok()).unwrap_or_default();
            let (_, proven) = sender.network.verify(&receipt).map_err(unproven)?;
            let payment = &proven.payment().payment;
            if payment.slot() != (Slot { payer: self.payer, seq: Seq(seq - 1) }) {
                return Err(SendError::Call(bad_reply(
                    "the endpoint has sent the receipt of another seq",
                )));
            }
            self.searched.spans.insert(
                seq - 1,
                Span { end: seq, epoch: proven.epoch().0, nonce: Some(payment.nonce) },
            );
            seq -= 1;
            if self.wanted.contains(&payment.nonce) {
                self.fetched.insert(seq, (proven.payment().clone(), receipt));
            }
        }
        // The endpoint has sent no receipt, so it must prove that the seq is void. `fate` verifies
        // that proof, and returns how the seq was settled.
        if seq == self.reached {
            let slot = Slot { payer: self.payer, seq: Seq(seq - 1) };
            if sender
                .network
                .fate(sender.endpoint, &slot, &reply["void"])
                .await
                .map_err(unproven)?
                != Fate::Void
            {
                return Err(SendError::Call(bad_reply("the endpoint has withheld a receipt")));
            }
            self.searched.spans.insert(seq - 1, Span { end: seq, epoch: u64::MAX, nonce: None });
        }
        Ok(())
    }

    /// Returns whether this wallet has a receipt for `seq` from before the network was restarted
    /// with a new genesis. Such receipts are in the journals of the earlier networks, the
    /// ancestors. A payment that was only signed does not count, because another device may have
    /// used its seq after the restart.
    fn was_paid_before_restart(&self, seq: Seq) -> Result<bool> {
        let Sender { journal, network, .. } = self.sender;
        journal
            .ancestors(network.genesis())
            .iter()
            .try_fold(false, |found, old| Ok(found || old.state(seq)? == State::Paid))
    }

    /// Builds the error for an incomplete search, which names the highest seq that is still
    /// unchecked.
    fn failed(&self, cause: String) -> SendError {
        SendError::Unsearched { seq: Seq(self.reached.saturating_sub(1)), cause }
    }
}

impl Searched {
    /// Merges adjacent spans that have no nonce, and drops the spans that are too old for a search
    /// over `epochs` epochs to reach.
    fn compacted(self, epochs: u64) -> Searched {
        let mut spans = BTreeMap::<u64, Span>::new();
        for (first, mut span) in self.spans.into_iter().rev() {
            if span.nonce.is_none()
                && let Some(above) =
                    spans.get(&span.end).copied().filter(|above| above.nonce.is_none())
            {
                spans.remove(&span.end);
                span = Span { epoch: span.epoch.min(above.epoch), ..above };
            }
            spans.insert(first, span);
            if span.epoch.saturating_add(epochs) <= self.epoch || spans.len() >= SPANS_MAX {
                break;
            }
        }
        Searched { spans, ..self }
    }
}

/// Converts an invalid proof into an error of the endpoint, so that the search can fail over and
/// retry.
fn unproven(error: ProofError) -> SendError {
    SendError::Call(bad_reply(error.to_string()))
}
