//! Submits payments to an endpoint, and retries until each has a proven outcome. `Sender` calls
//! `deliver` once it has signed the payments and stored each as an `Entry` in the journal.
//!
//! A payment is *paid* once its receipt is verified. It is *dead* once a *seq proof*, signed by the
//! payer's committee, shows that another payment took its seq or that the seq is void. An
//! endpoint's unproven claims never settle a payment.
//!
//! A *stage* (`Progress`) is how far a payment has got, such as certified, final or credited.
//! `Patience` holds the stage that the caller waits for, and the deadline.

use super::outcome::Backoff;
use super::{
    Outcome, Patience, Progress, RUN_MAX, Result, SendError, Sender, Sent, Waits, off_thread,
};
use crate::Error;
use crate::endpoint::{Query, list};
use crate::error::{check, field, hex_field, unreadable};
use crate::journal::{Entry, State};
use serde_json::Value;
use smt_types::payment::MAX_MEMO_BYTES;
use smt_types::proof::Fate;
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Canonical as _, Digest, Epoch, PaymentId, Receipt, Seq};
use std::collections::BTreeMap;

/// The error kinds with which an endpoint claims that the payment's seq is already used or void.
const SEQ_TAKEN_KINDS: &[&str] = &["seq_used", "void", "seq_conflict", "pruned"];

/// The time within which a final payment must appear in a signed state, in microseconds. If a state
/// that is signed after this time lacks the payment, we conclude that the network was restarted.
const RESTARTED_US: u64 = 60_000_000;

/// The maximum number of payments in one submission if any of them calls a method. Such payments
/// are larger, and a request has at most 1 MiB.
const CALLS_MAX: usize = 400;

/// The smallest size to which submissions shrink. A submission that fails as a whole may be too
/// long for the endpoint, so the next one has half as many payments.
const SUBMISSION_MIN: usize = 16;

/// The progress of one call of `deliver`.
#[derive(Default)]
struct Delivery {
    /// Each payment's outcome, or the error of its last attempt.
    results: BTreeMap<Seq, Result<Sent>>,
    /// The stages that an endpoint has reported for unfinished payments.
    stages: BTreeMap<Seq, Progress>,
    /// The last receipt whose signatures were verified, and its epoch. Further receipts from the
    /// same batch are compared with it instead.
    verified: Option<(Receipt, Epoch)>,
    /// The verified receipts that are not yet stored in the journal.
    unstored: Vec<(Seq, Vec<u8>)>,
}

impl Delivery {
    /// Returns whether the payment has reached the wanted stage or is dead.
    fn is_finished(&self, entry: &Entry) -> bool {
        matches!(self.results.get(&entry.seq()), Some(Ok(_) | Err(SendError::Dead { .. })))
    }
}

impl Sender<'_> {
    /// Resends the payments until each has reached the wanted stage or is proven dead, or until the
    /// deadline. Returns the results in seq order. A payment that was never attempted or checked,
    /// because another one was stuck, is reported as `Unfinished`.
    pub(super) async fn deliver(
        &self,
        mut entries: Vec<Entry>,
        patience: Patience,
    ) -> Vec<Outcome> {
        entries.sort_by_key(Entry::seq);
        let mut delivery = Delivery::default();
        let error =
            Box::pin(self.submit_with_retries(&entries, &mut delivery, patience)).await.err();
        let mut outcome =
            |entry: &Entry| match error.as_ref().filter(|_| !delivery.is_finished(entry)) {
                Some(error) => Err(error.to_unfinished(entry)),
                None => delivery.results.remove(&entry.seq()).unwrap_or_else(|| {
                    let cause = Box::new(Error::transient(
                        "in_the_way",
                        "another payment of the account has no outcome yet",
                    ));
                    Err(SendError::Unfinished {
                        seq: entry.seq(),
                        id: entry.id(),
                        stage: None,
                        waits: None,
                        cause,
                    })
                }),
            };
        entries.into_iter().map(|entry| (entry.clone(), outcome(&entry))).collect()
    }

    /// Submits the payments and retries, until all have an outcome, the deadline passes, or only
    /// permanent errors remain and no other endpoint is left. A payment is not sent if the journal
    /// already has the wanted outcome.
    ///
    /// The results go into `delivery`. This function itself fails only after an error of the
    /// journal.
    async fn submit_with_retries(
        &self,
        entries: &[Entry],
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<()> {
        let mut pending = Vec::new();
        for entry in entries {
            let seq = entry.seq();
            // The journal has a `fate` only for a dead payment. It tells what became of the seq.
            let known = match (self.journal.fate(seq)?, self.journal.receipt(seq)?) {
                (Some(fate), _) => Err(SendError::Dead { seq, id: entry.id(), fate }),
                (_, Some(receipt)) if patience.wait <= Progress::Final => {
                    self.verify_receipt(entry, Progress::Final, receipt, delivery)
                }
                _ => {
                    pending.push(entry.clone());
                    continue;
                }
            };
            delivery.results.insert(seq, known);
        }
        // The receipts so far came from the journal, so they need not be stored again.
        delivery.unstored.clear();
        // A payment may leave only once it and its idempotency key are synced to disk.
        let journal = self.journal.clone();
        let mut pending =
            off_thread(move || journal.make_durable(&pending).map(|()| pending)).await?;
        // Only a memo that encodes a call can be longer than `MAX_MEMO_BYTES`.
        let has_calls =
            pending.iter().any(|entry| entry.signed.payment.memo.len() > MAX_MEMO_BYTES);
        let (mut backoff, mut size) =
            (Backoff::new(patience), if has_calls { CALLS_MAX } else { RUN_MAX });
        loop {
            for part in pending.chunks(size) {
                let replies = self.submit_part(part, patience).await;
                if replies.as_ref().is_err_and(|error| !error.is(&["rate_limited"])) {
                    size = SUBMISSION_MIN.max(part.len() / 2);
                }
                let replies = replies.unwrap_or_else(|error| vec![Err(error); part.len()]);
                if !self.process_replies(part, replies, delivery, patience).await? {
                    break;
                }
            }
            pending.retain(|entry| !delivery.is_finished(entry));
            let Some(first) =
                pending.iter().find(|entry| delivery.results.contains_key(&entry.seq()))
            else {
                return Ok(());
            };
            let is_transient = delivery.results.values().any(|result| match result {
                Err(SendError::Unfinished { .. }) => true,
                // The endpoint claims that the seq is taken, and a proof may appear later. That is
                // not so after `pruned`, because data that a node has deleted will not come back.
                Err(SendError::Unshown { said, .. }) => said != "pruned",
                _ => false,
            });
            // `fail_over` switches endpoints, and returns whether to retry even after a permanent
            // error. `pause` sleeps, and returns whether time is left.
            if !(self.endpoint.fail_over() || is_transient) || !backoff.pause().await {
                return self.give_up(first, delivery).await;
            }
        }
    }

    /// Submits payments in one request, and returns the endpoint's reply for each. The outer error
    /// means that a request with several payments has failed as a whole.
    async fn submit_part(
        &self,
        part: &[Entry],
        patience: Patience,
    ) -> crate::Result<Vec<crate::Result<Value>>> {
        let all: Vec<_> = part.iter().map(|entry| entry.signed.clone()).collect();
        if let [signed] = &all[..] {
            return Ok(vec![
                self.endpoint.ask(Query::Submit(signed, patience.wait, patience.left())).await,
            ]);
        }
        let reply =
            self.endpoint.ask(Query::SubmitAll(&all, patience.wait, patience.left())).await?;
        let outcomes =
            list(&reply, "outcomes", all.len()).ok().filter(|outcomes| outcomes.len() == all.len());
        let outcomes = outcomes.ok_or_else(|| unreadable("outcomes"))?.iter();
        // Each outcome has a `result` or an `error`, and `check` turns the latter into `Err`.
        Ok(outcomes.map(|outcome| check(outcome).map(|()| outcome["result"].clone())).collect())
    }

    /// Verifies the replies to one submission, and stores their receipts. Returns whether it is
    /// worth submitting later payments. It is not if one of these payments is stuck, because the
    /// network applies an account's payments in seq order.
    async fn process_replies(
        &self,
        part: &[Entry],
        replies: Vec<crate::Result<Value>>,
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<bool> {
        let (mut has_proof_failed, mut is_stuck) = (false, false);
        // A reply without a receipt needs further requests to fetch a proof, and we stop making
        // such requests after the first one fails. So process the newest payment first, because
        // nodes are more likely to still have proofs for newer payments.
        for (entry, reply) in part.iter().zip(replies).rev() {
            let needs_proof = reply
                .as_ref()
                .map_or_else(|error| error.is(SEQ_TAKEN_KINDS), |reply| reply["receipt"].is_null());
            if needs_proof && has_proof_failed {
                continue;
            }
            // `for_signed_payment` turns an error that names no payment, such as the journal's,
            // into `Unfinished`, so that the caller knows that a payment was signed.
            let result = self
                .evaluate(entry, reply, delivery, patience)
                .await
                .map_err(|error| error.for_signed_payment(entry));
            if let Err(SendError::Unfinished { stage: Some(stage), .. }) = result {
                delivery.stages.insert(entry.seq(), stage);
            }
            delivery.results.insert(entry.seq(), result);
            has_proof_failed |= needs_proof && !delivery.is_finished(entry);
            is_stuck |= !needs_proof && !delivery.is_finished(entry);
        }
        self.store_receipts(delivery).await.map(|()| !is_stuck)
    }

    /// Writes the newly verified receipts to the journal. If that fails, their payments' results
    /// are discarded, so that the caller is not told of an outcome that the journal lacks.
    async fn store_receipts(&self, delivery: &mut Delivery) -> Result<()> {
        let (journal, receipts) = (self.journal.clone(), std::mem::take(&mut delivery.unstored));
        let seqs: Vec<_> = receipts.iter().map(|(seq, _)| *seq).collect();
        let stored = off_thread(move || journal.finish(&receipts)).await;
        Ok(stored.inspect_err(|_| delivery.results.retain(|seq, _| !seqs.contains(seq)))?)
    }

    /// Verifies the endpoint's reply about one payment, and converts it into an outcome or an
    /// error.
    async fn evaluate(
        &self,
        entry: &Entry,
        reply: crate::Result<Value>,
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let cause = match reply {
            Ok(reply) => match self.read_progress(entry, &reply, delivery).await? {
                Ok(sent) if sent.stage >= patience.wait => return Ok(sent),
                Ok(Sent { stage, .. }) => {
                    let error =
                        Error::transient("timeout", format!("the payment is {}", stage.word()));
                    Error { stage: Some(stage.word().into()), ..error }
                }
                Err(cause) => cause,
            },
            Err(cause) => cause,
        };
        if cause.is(SEQ_TAKEN_KINDS) {
            return self.verify_seq_taken(entry, &cause, delivery).await;
        }
        let stage = cause.stage.as_deref().and_then(Progress::parse);
        // Neither error settles the payment: `Rejected` is only the endpoint's unproven refusal.
        Err(match cause.retryable {
            true => SendError::Unfinished { seq, id, stage, waits: None, cause: Box::new(cause) },
            false => SendError::Rejected { seq, id, cause: Box::new(cause) },
        })
    }

    /// Parses a successful reply to a submission, and verifies the receipt if the payment is final.
    /// Returns:
    ///
    /// - `Ok(Ok(_))` with the stage that the payment has reached;
    /// - `Ok(Err(_))` if the reply is malformed or reports a failure, or if no receipt can be
    ///   fetched. The caller treats this like an error from the endpoint;
    /// - `Err(_)` if the reply is about another payment, the receipt is invalid, or the journal
    ///   fails.
    async fn read_progress(
        &self,
        entry: &Entry,
        reply: &Value,
        delivery: &mut Delivery,
    ) -> Result<crate::Result<Sent>> {
        let (seq, id) = (entry.seq(), entry.id());
        let Some(found) = reply["id"].as_str().and_then(Digest::from_hex).map(PaymentId) else {
            return Ok(Err(unreadable("id")));
        };
        if found != id {
            return Err(SendError::Confused { seq, id, found });
        }
        let word = field::<String>(reply, "stage").unwrap_or_default();
        let Some(stage) = Progress::parse(&word) else {
            return Ok(Err(match word.as_str() {
                "void" => Error::new("void", "the payment is void"),
                "rejected" => Error::new("internal", "the payment is rejected"),
                "expired" => Error::transient("expired", "the payment is expired"),
                _ => unreadable("stage"),
            }));
        };
        if stage < Progress::Final {
            if stage == Progress::Certified {
                // Note the endpoint's report in the journal. No decision depends on it.
                self.journal.certified(seq)?;
            }
            return Ok(Ok(Sent::new(entry, stage)));
        }
        let receipt = if reply["receipt"].is_null() {
            self.fetch_receipt(id).await
        } else {
            hex_field(reply, "receipt")
        };
        match receipt {
            Ok(receipt) => self.verify_receipt(entry, stage, receipt, delivery).map(Ok),
            Err(cause) => Ok(Err(cause)),
        }
    }

    /// Checks an endpoint's `claim` that the payment's seq is taken. The payment is paid if a
    /// receipt proves it, and dead if a seq proof shows that the seq is void or went to another
    /// payment. With neither proof, the outcome is unknown, and the error is `Unshown`.
    async fn verify_seq_taken(
        &self,
        entry: &Entry,
        claim: &Error,
        delivery: &mut Delivery,
    ) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let receipt = match self.journal.receipt(seq)? {
            Some(receipt) => Ok(receipt),
            None => self.fetch_receipt(id).await,
        };
        if let Ok(receipt) = receipt {
            return self.verify_receipt(entry, Progress::Final, receipt, delivery);
        }
        let used_by =
            claim.details.get("used_by").and_then(|text| Digest::from_hex(text)).map(PaymentId);
        // A seq proof is requested by a payment's id. Try our payment, and then the payment that
        // the endpoint claims has used the seq.
        for known in [Some(id), used_by].into_iter().flatten() {
            let Ok(reply) = self.endpoint.ask(Query::SeqProof(known)).await else { continue };
            // `fate` verifies the proof, and returns which payment took the seq, or that it is
            // void.
            match self.network.fate(self.endpoint, &entry.signed.payment.slot(), &reply).await {
                // The proof shows that this payment took the seq. Its receipt should be available
                // on a later attempt.
                Ok(Fate::Payment(kept)) if kept == id => break,
                Ok(fate) => {
                    let journal = self.journal.clone();
                    off_thread(move || journal.mark_dead(seq, fate)).await?;
                    return Err(SendError::Dead { seq, id, fate });
                }
                Err(_) => {}
            }
        }
        Err(SendError::Unshown { seq, id, is_passed: false, said: claim.kind.clone() })
    }

    /// Fetches the receipt of the payment `id`, without verifying it.
    async fn fetch_receipt(&self, id: PaymentId) -> crate::Result<Vec<u8>> {
        hex_field(&self.endpoint.ask(Query::Receipt(id)).await?, "receipt")
    }

    /// Verifies a payment's receipt, queues it for the journal, and returns the payment as paid.
    /// The receipts of one batch share their signatures, which are verified only once.
    fn verify_receipt(
        &self,
        entry: &Entry,
        stage: Progress,
        receipt: Vec<u8>,
        delivery: &mut Delivery,
    ) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let epoch = match &delivery.verified {
            Some((verified, epoch)) if is_receipt_from_same_batch(verified, &receipt, entry) => {
                *epoch
            }
            _ => {
                let unproven = |cause| SendError::Unproven { seq, id, cause };
                let (verified, proven) = self.network.verify(&receipt).map_err(unproven)?;
                if proven.id() != id {
                    return Err(SendError::Confused { seq, id, found: proven.id() });
                }
                delivery.verified = verified.map(|verified| (verified, proven.epoch()));
                proven.epoch()
            }
        };
        delivery.unstored.push((seq, receipt.clone()));
        let paid = crate::Payment::new(self.network.prefix(), &entry.signed, epoch, receipt);
        Ok(Sent { paid: Some(paid), ..Sent::new(entry, stage) })
    }

    /// Adds a diagnosis to the error of a payment's last attempt, once no retries are left. It
    /// makes a few more queries to find out whether the account has moved past the seq
    /// (`is_passed`), or why the payment is stuck (`waits`).
    async fn give_up(&self, entry: &Entry, delivery: &mut Delivery) -> Result<()> {
        let Some(Err(error)) = delivery.results.remove(&entry.seq()) else { return Ok(()) };
        let stage = delivery.stages.get(&entry.seq()).copied();
        let error = match error {
            // The endpoint has claimed that the seq is taken, with the error kind `said`, but has
            // not proven it.
            SendError::Unshown { seq, id, said, .. } => {
                let next = self.proven_next_seq(&entry.signed.payment.payer.address()).await;
                SendError::Unshown {
                    seq,
                    id,
                    said,
                    is_passed: next.is_some_and(|next| next.seq > seq),
                }
            }
            SendError::Unfinished { seq, id, cause, .. } => {
                let is_certified = stage >= Some(Progress::Certified);
                if is_certified {
                    // Note the endpoint's report in the journal. No decision depends on it.
                    self.journal.certified(seq)?;
                }
                // The payment is reported as final but has not reached the wanted stage. Store its
                // receipt if that is valid, so that it counts as paid.
                if stage >= Some(Progress::Final)
                    && let Ok(receipt) = self.fetch_receipt(id).await
                {
                    if let Err(error) =
                        self.verify_receipt(entry, Progress::Final, receipt, delivery)
                    {
                        delivery.results.insert(seq, Err(error));
                        return Ok(());
                    }
                    self.store_receipts(delivery).await?;
                }
                let waits = if is_certified { None } else { self.why_stuck(entry).await? };
                SendError::Unfinished { seq, id, stage, waits, cause }
            }
            other => other,
        };
        delivery.results.insert(entry.seq(), Err(error));
        Ok(())
    }

    /// Returns the reason why the payment would wait forever, if it can find one:
    ///
    /// - `OtherNetwork`: the journal has a receipt for a seq that a much later state shows as
    ///   unused. So this development network was restarted, and has lost its payments.
    /// - `Missing`: an earlier seq is unused, and the journal has no payment for it.
    async fn why_stuck(&self, entry: &Entry) -> Result<Option<Waits>> {
        let Some(next) = self.proven_next_seq(&entry.signed.payment.payer.address()).await else {
            return Ok(None);
        };
        let recent = self.journal.recent()?;
        let paid = recent
            .range(next.seq..)
            .rev()
            .find(|(_, state)| **state == State::Paid)
            .map(|(seq, _)| *seq);
        if let Some(paid) = paid
            && self.network.is_development()
            && let Some(receipt) = self.journal.receipt(paid)?
            && let Ok((Some(receipt), _)) = self.network.verify(&receipt)
            && next.time_us > receipt.header.dense.time_us.saturating_add(RESTARTED_US)
        {
            return Ok(Some(Waits::OtherNetwork { paid }));
        }
        let missing = (paid.unwrap_or(next.seq).0..entry.seq().0)
            .map(Seq)
            .find(|seq| !recent.contains_key(seq));
        Ok(missing.map(Waits::Missing))
    }
}

/// Returns whether `bytes` is a valid receipt for `entry` from the same batch as `verified`, which
/// is a fully verified receipt of the same account.
///
/// This needs no signature checks. The payment's own signature is known to be valid, and all other
/// signed parts must equal those of `verified`. Two checks remain: the Merkle path must place the
/// payment in the batch, and each replica's applied record must have the payment's bit set.
fn is_receipt_from_same_batch(verified: &Receipt, bytes: &[u8], entry: &Entry) -> bool {
    Receipt::from_bytes(bytes, MAX_RECEIPT_BYTES).is_ok_and(
        |Receipt { header, payment, path, applied, hand_overs }| {
            (&header, &applied, &hand_overs)
                == (&verified.header, &verified.applied, &verified.hand_overs)
                && payment == entry.signed
                && path.root(payment.leaf(), header.count) == Some(header.root)
                && applied.iter().all(|part| part.bits.get(path.index))
        },
    )
}
