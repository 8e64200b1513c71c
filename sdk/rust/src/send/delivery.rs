//! Sends one recorded payment until a receipt or a seq proof ends it.

use super::outcome::Backoff;
use super::{Patience, Progress, Result, SendError, Sender, Sent, Waits, off_thread};
use crate::Error;
use crate::endpoint::Query;
use crate::error::{field, hex_field, unreadable};
use crate::journal::{Entry, State};
use serde_json::Value;
use smt_types::proof::Fate;
use smt_types::{Digest, PaymentId, Seq};

/// With these errors an endpoint claims that the payment's seq is taken.
const TAKEN: &[&str] = &["seq_used", "void", "seq_conflict", "pruned"];

/// A state signed this long after a payment became final includes it, unless the network was restarted. Microseconds.
const RESTARTED_US: u64 = 60_000_000;

impl Sender<'_> {
    /// Sends the same bytes until the payment has reached the wanted stage, is proven dead, or the deadline passes.
    pub(super) async fn deliver(&self, entry: &Entry, patience: Patience) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        if let Some(fate) = self.journal.fate(seq)? {
            return Err(SendError::Dead { seq, id, fate });
        }
        if patience.wait <= Progress::Final
            && let Some(receipt) = self.journal.receipt(seq)?
        {
            return self.proven(entry, Progress::Final, receipt).await;
        }
        let (journal, recorded) = (self.journal.clone(), entry.clone());
        off_thread(move || journal.secure(&recorded)).await?;
        let (mut backoff, mut best) = (Backoff::new(patience), None);
        loop {
            let error = match self.attempt(entry, patience).await {
                Err(error) if !matches!(error, SendError::Dead { .. } | SendError::Journal(_)) => error,
                end => return end,
            };
            let may_pass = match &error {
                SendError::Unfinished { stage, .. } => {
                    best = stage.or(best);
                    true
                }
                // What a node has deleted will not come back.
                SendError::Unshown { said, .. } => said != "pruned",
                _ => false,
            };
            if !(self.endpoint.fail_over() || may_pass) || !backoff.pause().await {
                return Err(self.give_up(entry, best, error).await?);
            }
        }
    }

    /// Submits the payment once, and verifies what the endpoint says about it.
    async fn attempt(&self, entry: &Entry, patience: Patience) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let cause = match self.endpoint.ask(Query::Submit(&entry.signed, patience.wait, patience.left())).await {
            Ok(reply) => match self.reached(entry, &reply).await? {
                Ok(sent) if sent.stage >= patience.wait => return Ok(sent),
                Ok(Sent { stage, .. }) => {
                    let error = Error::passing("timeout", format!("the payment is {}", stage.word()));
                    Error { stage: Some(stage.word().into()), ..error }
                }
                Err(cause) => cause,
            },
            Err(cause) => cause,
        };
        if cause.is(TAKEN) {
            return self.judge(entry, &cause).await;
        }
        let stage = cause.stage.as_deref().and_then(Progress::parse);
        Err(match cause.retryable {
            true => SendError::Unfinished { seq, id, stage, waits: None, cause: Box::new(cause) },
            false => SendError::Rejected { seq, id, cause: Box::new(cause) },
        })
    }

    /// Evaluates a reply to a submission: the payment as far as it has come, or why to ask again.
    async fn reached(&self, entry: &Entry, reply: &Value) -> Result<crate::Result<Sent>> {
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
        let receipt = if reply["receipt"].is_null() { self.receipt(id).await } else { hex_field(reply, "receipt") };
        match receipt {
            Ok(receipt) => self.proven(entry, stage, receipt).await.map(Ok),
            Err(cause) => Ok(Err(cause)),
        }
    }

    /// What became of a payment whose seq is taken, as the endpoint says. It is paid if a receipt proves it, and dead if the committee
    /// has signed that something else took the seq. Otherwise its outcome is unknown.
    async fn judge(&self, entry: &Entry, claim: &Error) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let receipt = match self.journal.receipt(seq)? {
            Some(receipt) => Ok(receipt),
            None => self.receipt(id).await,
        };
        if let Ok(receipt) = receipt {
            return self.proven(entry, Progress::Final, receipt).await;
        }
        let used_by = claim.details.get("used_by").and_then(|text| Digest::from_hex(text)).map(PaymentId);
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

    /// Verifies and stores a payment's receipt.
    async fn proven(&self, entry: &Entry, stage: Progress, receipt: Vec<u8>) -> Result<Sent> {
        let (seq, id) = (entry.seq(), entry.id());
        let (_, shown) = self.network.verify(&receipt).map_err(|cause| SendError::Unproven { seq, id, cause })?;
        if shown.id() != id {
            return Err(SendError::Confused { seq, id, found: shown.id() });
        }
        let (journal, bytes) = (self.journal.clone(), receipt.clone());
        off_thread(move || journal.finish(seq, &bytes)).await?;
        let paid = crate::Payment::new(self.network.prefix(), &shown, receipt);
        Ok(Sent { paid: Some(paid), ..Sent::new(entry, stage) })
    }

    /// Completes the last attempt's error with what else can be learned. `stage`: the stage that an endpoint has reported.
    async fn give_up(&self, entry: &Entry, stage: Option<Progress>, error: SendError) -> Result<SendError> {
        Ok(match error {
            SendError::Unshown { seq, id, said, .. } => {
                let next = self.shown_next(&entry.signed.payment.payer.address()).await;
                SendError::Unshown { seq, id, said, is_passed: next.is_some_and(|next| next.seq > seq) }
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
                    self.proven(entry, Progress::Final, receipt).await?;
                }
                let waits = if is_certified { None } else { self.waits(entry).await? };
                SendError::Unfinished { seq, id, stage, waits, cause }
            }
            other => other,
        })
    }

    /// Why a payment would wait forever, if it would.
    async fn waits(&self, entry: &Entry) -> Result<Option<Waits>> {
        let Some(next) = self.shown_next(&entry.signed.payment.payer.address()).await else { return Ok(None) };
        let recent = self.journal.recent()?;
        let paid = recent.range(next.seq..).rev().find(|(_, state)| **state == State::Paid).map(|(seq, _)| *seq);
        if let Some(paid) = paid
            && self.network.is_development()
            && let Some(receipt) = self.journal.receipt(paid)?
            && let Ok((receipt, _)) = self.network.verify(&receipt)
            && next.time_us > receipt.header.dense.time_us.saturating_add(RESTARTED_US)
        {
            return Ok(Some(Waits::OtherNetwork { paid }));
        }
        let missing = (paid.unwrap_or(next.seq).0..entry.seq().0).map(Seq).find(|seq| !recent.contains_key(seq));
        Ok(missing.map(Waits::Missing))
    }
}
