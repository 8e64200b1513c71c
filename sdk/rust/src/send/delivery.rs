//! Sends recorded payments until a receipt or a seq proof ends each.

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

/// With these errors an endpoint claims that the payment's seq is taken.
const TAKEN: &[&str] = &["seq_used", "void", "seq_conflict", "pruned"];

/// A state signed this long after a payment became final includes it, unless the network was
/// restarted. Microseconds.
const RESTARTED_US: u64 = 60_000_000;

/// Most payments in a submission if one of them calls a method, because a request has at most 1
/// MiB.
const CALLS_MAX: usize = 400;

/// A submission that fails as a whole may be too long for the endpoint, so the next one has half as
/// many payments, down to this number.
const PART_MIN: usize = 16;

/// What a delivery has learned so far.
#[derive(Default)]
struct Delivery {
    /// For each payment its outcome, or the error of its last attempt.
    results: BTreeMap<Seq, Result<Sent>>,
    /// The stages that an endpoint has reported for unfinished payments.
    stages: BTreeMap<Seq, Progress>,
    /// The last receipt that was verified in full, and its epoch.
    verified: Option<(Receipt, Epoch)>,
    /// Verified receipts that the journal lacks.
    unstored: Vec<(Seq, Vec<u8>)>,
}

impl Delivery {
    fn is_over(&self, entry: &Entry) -> bool {
        matches!(self.results.get(&entry.seq()), Some(Ok(_) | Err(SendError::Dead { .. })))
    }
}

impl Sender<'_> {
    /// Sends the same bytes until each payment has reached the wanted stage or is proven dead, or
    /// the deadline passes. Returns the outcomes in seq order.
    pub(super) async fn deliver(
        &self,
        mut entries: Vec<Entry>,
        patience: Patience,
    ) -> Vec<Outcome> {
        entries.sort_by_key(Entry::seq);
        let mut delivery = Delivery::default();
        let error = Box::pin(self.persist(&entries, &mut delivery, patience)).await.err();
        let mut outcome = |entry: &Entry| match error.as_ref().filter(|_| !delivery.is_over(entry))
        {
            Some(error) => Err(error.holding_up(entry)),
            None => delivery.results.remove(&entry.seq()).unwrap_or_else(|| {
                let cause = Box::new(Error::passing(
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

    /// Makes attempts until none is needed or worthwhile. It fails only if the journal does.
    async fn persist(
        &self,
        entries: &[Entry],
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<()> {
        let mut pending = Vec::new();
        for entry in entries {
            let seq = entry.seq();
            let known = match (self.journal.fate(seq)?, self.journal.receipt(seq)?) {
                (Some(fate), _) => Err(SendError::Dead { seq, id: entry.id(), fate }),
                (_, Some(receipt)) if patience.wait <= Progress::Final => {
                    self.proven(entry, Progress::Final, receipt, delivery)
                }
                _ => {
                    pending.push(entry.clone());
                    continue;
                }
            };
            delivery.results.insert(seq, known);
        }
        delivery.unstored.clear();
        let journal = self.journal.clone();
        let mut pending = off_thread(move || journal.secure(&pending).map(|()| pending)).await?;
        let has_calls =
            pending.iter().any(|entry| entry.signed.payment.memo.len() > MAX_MEMO_BYTES);
        let (mut backoff, mut size) =
            (Backoff::new(patience), if has_calls { CALLS_MAX } else { RUN_MAX });
        loop {
            for part in pending.chunks(size) {
                let replies = self.submit_part(part, patience).await;
                if replies.as_ref().is_err_and(|error| !error.is(&["rate_limited"])) {
                    size = PART_MIN.max(part.len() / 2);
                }
                let replies = replies.unwrap_or_else(|error| vec![Err(error); part.len()]);
                if !self.attempt(part, replies, delivery, patience).await? {
                    break;
                }
            }
            pending.retain(|entry| !delivery.is_over(entry));
            let Some(first) =
                pending.iter().find(|entry| delivery.results.contains_key(&entry.seq()))
            else {
                return Ok(());
            };
            let may_pass = delivery.results.values().any(|result| match result {
                Err(SendError::Unfinished { .. }) => true,
                // What a node has deleted will not come back.
                Err(SendError::Unshown { said, .. }) => said != "pruned",
                _ => false,
            });
            if !(self.endpoint.fail_over() || may_pass) || !backoff.pause().await {
                return self.give_up(first, delivery).await;
            }
        }
    }

    /// Submits payments in one call, and returns what the endpoint says about each.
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
        Ok(outcomes.map(|outcome| check(outcome).map(|()| outcome["result"].clone())).collect())
    }

    /// Verifies the replies to one submission, and stores their receipts. Returns whether it is
    /// worth submitting later payments.
    async fn attempt(
        &self,
        part: &[Entry],
        replies: Vec<crate::Result<Value>>,
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<bool> {
        let (mut is_doubted, mut is_stuck) = (false, false);
        // A reply without a receipt costs more requests, which end at the first failure. Newer
        // payments are likelier to have a proof.
        for (entry, reply) in part.iter().zip(replies).rev() {
            let needs_proof = reply
                .as_ref()
                .map_or_else(|error| error.is(TAKEN), |reply| reply["receipt"].is_null());
            if needs_proof && is_doubted {
                continue;
            }
            let result = self
                .evaluate(entry, reply, delivery, patience)
                .await
                .map_err(|error| error.concerning(entry));
            if let Err(SendError::Unfinished { stage: Some(stage), .. }) = result {
                delivery.stages.insert(entry.seq(), stage);
            }
            delivery.results.insert(entry.seq(), result);
            is_doubted |= needs_proof && !delivery.is_over(entry);
            is_stuck |= !needs_proof && !delivery.is_over(entry);
        }
        self.store(delivery).await.map(|()| !is_stuck)
    }

    /// Stores the new receipts. If that fails, their payments stay open, so they must not count as
    /// finished.
    async fn store(&self, delivery: &mut Delivery) -> Result<()> {
        let (journal, receipts) = (self.journal.clone(), std::mem::take(&mut delivery.unstored));
        let seqs: Vec<_> = receipts.iter().map(|(seq, _)| *seq).collect();
        let stored = off_thread(move || journal.finish(&receipts)).await;
        Ok(stored.inspect_err(|_| delivery.results.retain(|seq, _| !seqs.contains(seq)))?)
    }

    /// Verifies what the endpoint says about one payment.
    async fn evaluate(
        &self,
        entry: &Entry,
        reply: crate::Result<Value>,
        delivery: &mut Delivery,
        patience: Patience,
    ) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let cause = match reply {
            Ok(reply) => match self.reached(entry, &reply, delivery).await? {
                Ok(sent) if sent.stage >= patience.wait => return Ok(sent),
                Ok(Sent { stage, .. }) => {
                    let error =
                        Error::passing("timeout", format!("the payment is {}", stage.word()));
                    Error { stage: Some(stage.word().into()), ..error }
                }
                Err(cause) => cause,
            },
            Err(cause) => cause,
        };
        if cause.is(TAKEN) {
            return self.judge(entry, &cause, delivery).await;
        }
        let stage = cause.stage.as_deref().and_then(Progress::parse);
        Err(match cause.retryable {
            true => SendError::Unfinished { seq, id, stage, waits: None, cause: Box::new(cause) },
            false => SendError::Rejected { seq, id, cause: Box::new(cause) },
        })
    }

    /// Evaluates a reply to a submission: the payment as far as it has come, or why to ask again.
    async fn reached(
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
                "expired" => Error::passing("expired", "the payment is expired"),
                _ => unreadable("stage"),
            }));
        };
        if stage < Progress::Final {
            if stage == Progress::Certified {
                self.journal.certified(seq)?;
            }
            return Ok(Ok(Sent::new(entry, stage)));
        }
        let receipt = if reply["receipt"].is_null() {
            self.receipt(id).await
        } else {
            hex_field(reply, "receipt")
        };
        match receipt {
            Ok(receipt) => self.proven(entry, stage, receipt, delivery).map(Ok),
            Err(cause) => Ok(Err(cause)),
        }
    }

    /// What became of a payment whose seq is taken, as the endpoint says. It is paid if a receipt
    /// proves it, and dead if the committee has signed that something else took the seq. Otherwise
    /// its outcome is unknown.
    async fn judge(&self, entry: &Entry, claim: &Error, delivery: &mut Delivery) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let receipt = match self.journal.receipt(seq)? {
            Some(receipt) => Ok(receipt),
            None => self.receipt(id).await,
        };
        if let Ok(receipt) = receipt {
            return self.proven(entry, Progress::Final, receipt, delivery);
        }
        let used_by =
            claim.details.get("used_by").and_then(|text| Digest::from_hex(text)).map(PaymentId);
        for known in [Some(id), used_by].into_iter().flatten() {
            let Ok(reply) = self.endpoint.ask(Query::SeqProof(known)).await else { continue };
            match self.network.fate(self.endpoint, &entry.signed.payment.slot(), &reply).await {
                // Paid; its receipt will follow.
                Ok(Fate::Payment(kept)) if kept == id => break,
                Ok(fate) => {
                    let journal = self.journal.clone();
                    off_thread(move || journal.bury(seq, fate)).await?;
                    return Err(SendError::Dead { seq, id, fate });
                }
                Err(_) => {}
            }
        }
        Err(SendError::Unshown { seq, id, is_passed: false, said: claim.kind.clone() })
    }

    async fn receipt(&self, id: PaymentId) -> crate::Result<Vec<u8>> {
        hex_field(&self.endpoint.ask(Query::Receipt(id)).await?, "receipt")
    }

    /// Verifies a payment's receipt. The receipts of one batch share their signatures, which are
    /// verified only once.
    fn proven(
        &self,
        entry: &Entry,
        stage: Progress,
        receipt: Vec<u8>,
        delivery: &mut Delivery,
    ) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let epoch = match &delivery.verified {
            Some((verified, epoch)) if is_beside(verified, &receipt, entry) => *epoch,
            _ => {
                let unproven = |cause| SendError::Unproven { seq, id, cause };
                let (verified, shown) = self.network.verify(&receipt).map_err(unproven)?;
                if shown.id() != id {
                    return Err(SendError::Confused { seq, id, found: shown.id() });
                }
                delivery.verified = verified.map(|verified| (verified, shown.epoch()));
                shown.epoch()
            }
        };
        delivery.unstored.push((seq, receipt.clone()));
        let paid = crate::Payment::new(self.network.prefix(), &entry.signed, epoch, receipt);
        Ok(Sent { paid: Some(paid), ..Sent::new(entry, stage) })
    }

    /// Completes the error of a payment's last attempt with what else can be learned.
    async fn give_up(&self, entry: &Entry, delivery: &mut Delivery) -> Result<()> {
        let Some(Err(error)) = delivery.results.remove(&entry.seq()) else { return Ok(()) };
        let stage = delivery.stages.get(&entry.seq()).copied();
        let error = match error {
            SendError::Unshown { seq, id, said, .. } => {
                let next = self.shown_next(&entry.signed.payment.payer.address()).await;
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
                    self.journal.certified(seq)?;
                }
                // It is final, though not at the wanted stage: paid, if its receipt is valid.
                if stage >= Some(Progress::Final)
                    && let Ok(receipt) = self.receipt(id).await
                {
                    if let Err(error) = self.proven(entry, Progress::Final, receipt, delivery) {
                        delivery.results.insert(seq, Err(error));
                        return Ok(());
                    }
                    self.store(delivery).await?;
                }
                let waits = if is_certified { None } else { self.waits(entry).await? };
                SendError::Unfinished { seq, id, stage, waits, cause }
            }
            other => other,
        };
        delivery.results.insert(entry.seq(), Err(error));
        Ok(())
    }

    /// Why a payment would wait forever, if it would.
    async fn waits(&self, entry: &Entry) -> Result<Option<Waits>> {
        let Some(next) = self.shown_next(&entry.signed.payment.payer.address()).await else {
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

/// Whether `bytes` is a valid receipt of an entry, given a verified receipt of the same account.
/// The entry's own signature is known to be valid, so if all other signed parts are equal, only the
/// path and the signers' bits are left to check.
fn is_beside(verified: &Receipt, bytes: &[u8], entry: &Entry) -> bool {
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
