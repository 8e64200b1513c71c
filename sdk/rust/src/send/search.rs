//! Searches an account's earlier seqs for the payments of idempotency keys, which another device
//! may have made.
//!
//! The key determines the payment's nonce. The search walks back from the seq that would be signed,
//! and passes a seq only if the journal has paid it, or with a verified receipt or seq proof. It
//! ends at seq 0, or at a payment that is older than the period.
//!
//! Age is counted in epochs, because the device's clock may be wrong and a gateway can backdate its
//! batch. A receipt names the last epoch that can have its payment, and with it all earlier seqs. A
//! signed header names an epoch that has passed. A lie can only raise the first and lower the
//! second, which makes the search longer.

use super::outcome::{Backoff, IDEMPOTENCY_PERIOD};
use super::{Patience, Result, SendError, Sender};
use crate::endpoint::{Query, list};
use crate::error::{bad_reply, unreadable};
use crate::network::ProofError;
use serde::{Deserialize, Serialize};
use smt_types::proof::Fate;
use smt_types::{Address, Domain, PublicKey, Seq, SignedPayment, Slot, hash};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Most spans that a search passes, and that a journal keeps. Each payment of another device is
/// one.
const SPANS_MAX: usize = 10_000;

/// Most receipts in a reply.
const PAGE_MAX: u64 = 64;

/// Looking at fewer payments of the journal again is cheaper than storing that they were searched.
const OWN_WORTH_STORING: u64 = 16;

/// How often endpoints have to answer `pruned` before the search fails.
const PRUNED_TRIES: usize = 6;

/// A final payment and its verified receipt.
type Found = (SignedPayment, Vec<u8>);

/// What earlier searches have proven.
#[derive(Default, Serialize, Deserialize)]
struct Searched {
    /// An epoch that has passed.
    epoch: u64,
    /// By their first seqs.
    spans: BTreeMap<u64, Span>,
}

/// Consecutive seqs: one payment of another device, or any number that are void or paid by this
/// journal.
#[derive(Clone, Copy, Serialize, Deserialize)]
struct Span {
    /// The seq after its last one.
    end: u64,
    /// All seqs before the span were settled by this epoch.
    epoch: u64,
    /// The nonce of the other device's payment.
    nonce: Option<u64>,
}

/// One search, for any number of nonces.
struct Search<'a> {
    sender: &'a Sender<'a>,
    payer: Address,
    searched: Searched,
    is_worth_storing: bool,
    /// All seqs from here on are passed.
    reached: u64,
    /// The nonces that are not found yet.
    wanted: BTreeSet<u64>,
    /// The payments with such nonces that were fetched, by seq. They count once the search reaches
    /// them.
    fetched: BTreeMap<u64, Found>,
    found: BTreeMap<u64, Found>,
}

/// The nonce of the payment with an idempotency key.
pub(super) fn nonce(payer: &PublicKey, key: &str) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] =
        hash::hash(Domain::IdempotencyKey, &[payer.as_bytes(), key.as_bytes()].concat()).0;
    u64::from_le_bytes([a, b, c, d, e, f, g, h])
}

impl Sender<'_> {
    /// The payments below the seq `next` that have one of these nonces, by nonce. The others are
    /// proven to be unused within the period.
    pub(super) async fn search(
        &self,
        next: Slot,
        wanted: BTreeSet<u64>,
        period: Duration,
        patience: Patience,
    ) -> Result<BTreeMap<u64, Found>> {
        // A damaged file only costs a longer search.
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
            let may_pass = self.endpoint.fail_over() || cause.retryable;
            if !may_pass || pruned >= PRUNED_TRIES || !backoff.pause().await {
                break Err(search.failed(cause.to_string()));
            }
        };
        if search.is_worth_storing {
            let kept = search.searched.compacted(self.epochs_in(period.max(IDEMPOTENCY_PERIOD)));
            self.journal
                .keep_searched(&serde_json::to_vec(&kept).expect("numbers have a JSON form"))?;
        }
        end.map(|()| search.found)
    }

    /// The most epochs that can pass in a period. Unequal clocks allow two for each epoch's length,
    /// which is a second at most while a shard's time is ahead. Early cuts add one in two seconds,
    /// after a few in a row.
    fn epochs_in(&self, period: Duration) -> u64 {
        let epoch_ms = u128::from(self.network.genesis().epoch_ms.clamp(1, 1_000));
        u64::try_from(5 * period.as_millis() / (2 * epoch_ms) + 8).unwrap_or(u64::MAX)
    }
}

impl Search<'_> {
    /// Makes one attempt. It fails with [`SendError::Call`] if another one may get further.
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
                None if self.pass_own(floor)? => {}
                // With a newer epoch, the last span may turn out to be old enough.
                None if !has_epoch => has_epoch = self.learn_epoch().await.map(|()| true)?,
                None => self.fetch(PAGE_MAX.min(self.reached - floor)).await?,
            }
        }
        Ok(())
    }

    /// Adds a span for the journal's own payments that come next, down to `floor`. The journal
    /// knows their keys.
    fn pass_own(&mut self, floor: u64) -> Result<bool> {
        let (Sender { journal, network, .. }, end) = (self.sender, self.reached);
        let mut first = end;
        while first > floor && journal.is_own_and_paid(Seq(first - 1))? {
            first -= 1;
        }
        if first < end {
            let shown =
                journal.receipt(Seq(first))?.and_then(|receipt| network.verify(&receipt).ok());
            let epoch = shown.map_or(u64::MAX, |(_, shown)| shown.epoch().0);
            self.searched.spans.insert(first, Span { end, epoch, nonce: None });
            self.is_worth_storing |= end - first >= OWN_WORTH_STORING;
        }
        Ok(first < end)
    }

    async fn learn_epoch(&mut self) -> Result<()> {
        let (sender, payer) = (self.sender, &self.payer);
        let reply =
            sender.endpoint.ask(Query::Proof(sender.show(payer))).await.map_err(SendError::Call)?;
        let shown =
            sender.network.next_seq(sender.endpoint, payer, &reply).await.map_err(unproven)?;
        (self.searched.epoch, self.is_worth_storing) =
            (self.searched.epoch.max(shown.epoch.0), true);
        Ok(())
    }

    /// Adds spans for the seqs that come next: at least one, and at most `limit`.
    async fn fetch(&mut self, limit: u64) -> Result<()> {
        let (sender, mut seq) = (self.sender, self.reached);
        let query = Query::PayerReceipts(sender.show(&self.payer), Seq(seq), limit);
        let reply = match sender.endpoint.ask(query).await {
            // No node has the payments from before a restart, so the search ends at the newest one
            // that this device has signed.
            Err(error)
                if error.is(&["pruned"]) && self.was_signed_before_restart(Seq(seq - 1))? =>
            {
                self.searched.spans.insert(0, Span { end: seq, epoch: 0, nonce: None });
                return Ok(());
            }
            reply => reply.map_err(SendError::Call)?,
        };
        for text in list(&reply, "receipts", limit as usize).map_err(SendError::Call)? {
            let receipt = text.as_str().and_then(|text| hex::decode(text).ok()).unwrap_or_default();
            let (_, shown) = sender.network.verify(&receipt).map_err(unproven)?;
            let payment = &shown.payment().payment;
            if payment.slot() != (Slot { payer: self.payer, seq: Seq(seq - 1) }) {
                return Err(SendError::Call(bad_reply(
                    "the endpoint has sent the receipt of another seq",
                )));
            }
            self.searched.spans.insert(
                seq - 1,
                Span { end: seq, epoch: shown.epoch().0, nonce: Some(payment.nonce) },
            );
            seq -= 1;
            if self.wanted.contains(&payment.nonce) {
                self.fetched.insert(seq, (shown.payment().clone(), receipt));
            }
        }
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

    fn was_signed_before_restart(&self, seq: Seq) -> Result<bool> {
        let Sender { journal, network, .. } = self.sender;
        journal
            .ancestors(network.genesis())
            .iter()
            .try_fold(false, |found, old| Ok(found || old.entry(seq)?.is_some()))
    }

    fn failed(&self, cause: String) -> SendError {
        SendError::Unsearched { seq: Seq(self.reached.saturating_sub(1)), cause }
    }
}

impl Searched {
    /// Joins neighbouring spans without a nonce, and drops those that no search of so many epochs
    /// reaches.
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

fn unproven(error: ProofError) -> SendError {
    SendError::Call(bad_reply(error.to_string()))
}
