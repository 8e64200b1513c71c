//! Sends payments: chooses a seq, signs, stores the payment on disk, and sends the same bytes until it has reached the
//! wanted stage.
//!
//! 1. Under the account's lock: if an equal payment was signed earlier and the user never learned its outcome, continue
//!    that payment instead of signing a new one. The wallet may have crashed, and paying twice is worse than asking.
//!    Payments that another process is sending are left alone.
//! 2. Send earlier payments that are not known to be certified again, in seq order. Sign nothing new until they are
//!    certified.
//! 3. Sign the new payment and record it ([`LockedJournal::record`](crate::journal::LockedJournal::record)) before it
//!    leaves the process. Then release the lock: the account's next payment can be signed once this one is certified.
//! 4. Send the payment as often as needed until the deadline. From stage `final` on, fetch its receipt. Only a receipt
//!    verified against the pinned genesis makes a payment paid.
//!
//! After a crash or a timeout, the same request continues where it stopped.
//!
//! **Trust.** A lying endpoint could claim that a payment is void, or that its seq went to another one, so that the
//! user pays again. It could also name a next seq that is too high, so that a signed payment stays behind and can be
//! used later. The wallet therefore believes both only from a state signed by the committee of the payer's shard
//! ([`signed`](crate::signed)).

mod outcome;

pub use outcome::{Patience, Request, SendError, Sent, Waits, check, rank};

use crate::endpoint::{CallError, Endpoint};
use crate::journal::{Journal, LockedJournal, Note, Plan, PlanError, Progress, plan};
use crate::network::Network;
use crate::signed::NextSeq;
use outcome::{progress_of, wanted};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{Stage, Submitted, WaitFor};
use smt_ledger::history::Fate;
use smt_types::crypto::SecretKey;
use smt_types::payment::FormError;
use smt_types::{Address, Amount, Bounded, Digest, Lamport, Payment, PaymentId, Seq, SignedPayment};
use std::collections::BTreeMap;
use std::time::Duration;

/// First pause between two tries; doubles up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(50);

/// Longest pause between two tries.
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// A state signed this long after a payment became final includes it, unless the network was restarted. Microseconds.
const RESTARTED_US: u64 = 60_000_000;

/// One account's payments in one network, through one endpoint.
pub struct Sender<'a> {
    /// Where to send payments.
    pub endpoint: &'a dyn Endpoint,
    /// The network, pinned.
    pub network: &'a Network,
    /// The account's journal.
    pub journal: Journal,
    /// Called with seq and id of each payment that is sent again before a new one.
    pub on_resend: &'a dyn Fn(Seq, PaymentId),
}

impl Sender<'_> {
    /// Sends a payment as described in the module's head.
    ///
    /// # Errors
    /// [`SendError`]; the variants say whether something was signed.
    pub fn send(&self, key: &SecretKey, request: &Request, patience: Patience) -> Result<Sent, SendError> {
        let payer = key.public().address();
        check(&payer, request)?;
        loop {
            let lock = self.journal.lock(patience.left())?;
            let notes = self.journal.notes()?;
            let Some((seq, earlier)) = earlier(&self.journal, &notes, request)? else {
                return self.pay(lock, &notes, key, request, patience);
            };
            let resent = self.clear(self.before(&notes, seq), patience)?;
            drop(lock);
            let was_accepted = notes.get(&seq).is_some_and(|note| note.accepted);
            let wait = if was_accepted { patience.wait.max(WaitFor::Final) } else { patience.wait };
            let sent = self.push(seq, &earlier, Patience { wait, ..patience })?;
            if !was_accepted || sent.receipt.is_none() {
                return Ok(Sent { resumed: true, resent, ..sent });
            }
            // The user learned that this payment is paid, so the request is for another one.
            self.journal.reported(seq)?;
        }
    }

    /// Signs a new payment and sends it.
    fn pay(
        &self,
        lock: LockedJournal,
        notes: &BTreeMap<Seq, Note>,
        key: &SecretKey,
        request: &Request,
        patience: Patience,
    ) -> Result<Sent, SendError> {
        let payer = key.public().address();
        let held: BTreeMap<Seq, Progress> = notes.iter().map(|(seq, note)| (*seq, note.progress)).collect();
        let (plan, account) = self.choose_seq(&payer, request.seq, &held, patience)?;
        let has_cleared = !plan.resend.is_empty();
        let resent = self.clear(plan.resend, patience)?;
        let account = if has_cleared { self.account(&payer)? } else { account };
        let (balance, amount, fee) = (account.balance, request.amount, self.network.fee());
        if balance.after_paying(amount, fee).is_none() {
            return Err(SendError::Refused {
                kind: ErrorKind::InsufficientFunds.word(),
                message: format!("the account has {balance}, the payment needs {amount} and a fee of {fee}"),
            });
        }
        let memo = Bounded::new(request.memo.clone()).map_err(|memo| FormError::MemoTooLong(memo.len()))?;
        let payment = Payment {
            network: self.network.id(),
            payer: key.public(),
            seq: plan.sign_at,
            payee: request.payee,
            amount: request.amount,
            memo,
            after: account.lamport,
        };
        let signed = lock.record(&payment.sign(key))?;
        self.journal.claim(plan.sign_at)?;
        drop(lock);
        Ok(Sent { resent, ..self.push(plan.sign_at, &signed, patience)? })
    }

    /// Chooses the seq to sign, and returns the endpoint's data about the account. If this wallet's own payments do not
    /// explain the endpoint's next seq, a signed state must confirm it. That takes an epoch if the key was just used
    /// elsewhere.
    fn choose_seq(
        &self,
        payer: &Address,
        asked: Option<Seq>,
        held: &BTreeMap<Seq, Progress>,
        patience: Patience,
    ) -> Result<(Plan, Said), SendError> {
        let (mut shown, mut pause) = (None, PAUSE_MIN);
        loop {
            let said = self.account(payer)?;
            let plan = plan(shown.unwrap_or_default(), asked, held);
            let (sign_at, is_blocked) = match &plan {
                Ok(Plan { resend, sign_at }) => (*sign_at, resend.iter().any(|seq| *seq < said.next)),
                Err(PlanError::Gap { missing, .. }) => (*missing, false),
                Err(error) => return Err((*error).into()),
            };
            // The earlier payment may be settled already. One query is enough, since sending it again is harmless.
            if said.next <= sign_at && (!is_blocked || shown.is_some()) {
                return Ok((plan?, said));
            }
            let known = self.shown_next(payer).map_or(Seq(0), |next| next.seq);
            shown = shown.max(Some(known));
            if known < said.next && said.next > sign_at {
                if patience.left().is_zero() {
                    return Err(SendError::NextSeq { said: said.next, shown: known });
                }
                std::thread::sleep(pause.min(patience.left()));
                pause = pause.saturating_mul(2).min(PAUSE_MAX);
            }
        }
    }

    /// The account's next seq in a state signed by its committee.
    fn shown_next(&self, payer: &Address) -> Option<NextSeq> {
        let reply = self.endpoint.proof(&self.network.show(payer)).ok()?;
        self.network.next_seq(self.endpoint, payer, &reply).ok()
    }

    /// Records and sends a payment that was signed earlier, here or elsewhere.
    ///
    /// # Errors
    /// [`SendError`].
    pub fn submit(&self, signed: &SignedPayment, patience: Patience) -> Result<Sent, SendError> {
        let lock = self.journal.lock(patience.left())?;
        let signed = lock.record(signed)?;
        // Another process may be sending it too, which is harmless.
        self.journal.claim(signed.payment.seq)?;
        drop(lock);
        self.push(signed.payment.seq, &signed, patience)
    }

    /// Recorded payments before `seq` that are not known to be certified, back to the last certified one.
    fn before(&self, notes: &BTreeMap<Seq, Note>, seq: Seq) -> Vec<Seq> {
        let open = |note: &Note| note.progress < Progress::Certified;
        let mut before: Vec<Seq> =
            notes.range(..seq).rev().take_while(|(_, note)| open(note)).map(|(seq, _)| *seq).collect();
        before.reverse();
        before
    }

    fn account(&self, payer: &Address) -> Result<Said, SendError> {
        match self.endpoint.account(&self.network.show(payer)) {
            Ok(account) => Ok(Said {
                next: Seq(account.next_seq.0),
                balance: Amount(account.balance.0),
                lamport: Lamport(account.lamport.0),
            }),
            Err(CallError::Rpc(error)) if error.kind == ErrorKind::UnknownAccount => Err(SendError::Refused {
                kind: ErrorKind::UnknownAccount.word(),
                message: format!("{} has never received a payment and has nothing to spend", self.network.show(payer)),
            }),
            Err(error) => Err(SendError::Call(error)),
        }
    }

    /// Sends recorded payments again until each is certified or known to be dead.
    fn clear(&self, seqs: Vec<Seq>, patience: Patience) -> Result<Vec<(Seq, PaymentId, Stage)>, SendError> {
        let patience = Patience { wait: WaitFor::Certified, ..patience };
        let mut resent = Vec::new();
        for seq in seqs {
            let Some(signed) = self.journal.payment(seq)? else {
                continue;
            };
            let id = signed.payment.id();
            // Another process reports its own payments. Sending them again would not certify them sooner.
            let is_left_over = !self.journal.is_claimed(seq)?;
            if is_left_over {
                (self.on_resend)(seq, id);
            }
            let stage = match self.push(seq, &signed, patience) {
                Ok(sent) => sent.stage,
                Err(SendError::Dead { .. }) => Stage::Void,
                Err(cause) => return Err(SendError::InTheWay { seq, id, cause: Box::new(cause) }),
            };
            if is_left_over {
                resent.push((seq, id, stage));
            }
        }
        Ok(resent)
    }

    /// Sends the same bytes until the payment has reached the wanted stage, cannot succeed, or the deadline passes.
    fn push(&self, seq: Seq, signed: &SignedPayment, patience: Patience) -> Result<Sent, SendError> {
        let id = signed.payment.id();
        if wanted(patience.wait) <= wanted(WaitFor::Final)
            && let Some(receipt) = self.journal.receipt(seq)?
        {
            return self.proven(seq, signed, Stage::Final, receipt);
        }
        let mut pause = PAUSE_MIN;
        let mut best: Option<Stage> = None;
        loop {
            let cause = match self.endpoint.submit(signed, patience.wait, patience.left()) {
                Ok(answer) if answer.id.0 != id.0.0 => {
                    return Err(SendError::Confused { seq, id, found: answer.id.to_string() });
                }
                Ok(answer) => match self.digest(seq, signed, &answer, patience.wait)? {
                    Ok(sent) => return Ok(sent),
                    Err(cause) => cause,
                },
                Err(cause) => cause,
            };
            let mut is_taken = false;
            if let CallError::Rpc(error) = &cause {
                best = error.stage.filter(|stage| rank(*stage) > 0).or(best);
                is_taken = matches!(
                    error.kind,
                    ErrorKind::SeqUsed | ErrorKind::SlotVoid | ErrorKind::SeqConflict | ErrorKind::Pruned
                );
                if is_taken && let Some(sent) = self.judge(seq, signed, error)? {
                    return Ok(sent);
                }
                if !is_taken && !error.retryable {
                    return Err(SendError::Rejected { seq, id, cause });
                }
            }
            let left = patience.left();
            // What a node has deleted will not come back.
            let is_gone = matches!(&cause, CallError::Rpc(error) if error.kind == ErrorKind::Pruned);
            if is_taken && (is_gone || left.is_zero()) {
                let next = self.shown_next(&signed.payment.payer.address());
                let is_passed = next.is_some_and(|next| next.seq > seq);
                return Err(SendError::Unshown { seq, id, is_passed, said: cause.kind().to_owned() });
            }
            if left.is_zero() {
                return Err(self.unfinished(seq, signed, best, cause)?);
            }
            std::thread::sleep(pause.min(left));
            pause = pause.saturating_mul(2).min(PAUSE_MAX);
        }
    }

    /// The result at the deadline: the known stage, and what the payment waits for.
    fn unfinished(
        &self,
        seq: Seq,
        signed: &SignedPayment,
        stage: Option<Stage>,
        cause: CallError,
    ) -> Result<SendError, SendError> {
        let id = signed.payment.id();
        if let Some(stage) = stage {
            self.journal.learn(seq, progress_of(stage), cause.kind())?;
            // It is final, though not at the wanted stage: paid, if its receipt is valid.
            if rank(stage) >= rank(Stage::Final)
                && let Ok(receipt) = self.endpoint.receipt(id)
            {
                self.proven(seq, signed, stage, receipt)?;
            }
        }
        let waits = match stage {
            None | Some(Stage::Received) => self.waits(seq, &signed.payment.payer.address())?,
            _ => None,
        };
        Ok(SendError::Unfinished { seq, id, stage, waits, cause })
    }

    /// Why a payment would wait forever, if it would.
    fn waits(&self, seq: Seq, payer: &Address) -> Result<Option<Waits>, SendError> {
        let Some(next) = self.shown_next(payer) else { return Ok(None) };
        let notes = self.journal.notes()?;
        let paid =
            notes.range(next.seq..).rev().find(|(_, note)| note.progress == Progress::Final).map(|(seq, _)| *seq);
        if let Some(paid) = paid
            && self.network.genesis().is_development()
            && let Some(receipt) = self.journal.receipt(paid)?
            && let Ok((receipt, _)) = self.network.verify(&receipt)
            && next.time_us > receipt.header.dense.time_us.saturating_add(RESTARTED_US)
        {
            return Ok(Some(Waits::OtherNetwork { paid }));
        }
        let missing = (next.seq.0..seq.0).map(Seq).find(|seq| !notes.contains_key(seq));
        Ok(missing.map(Waits::Missing))
    }

    /// Evaluates an answer with a stage: the payment as far as it has come, or why to ask again.
    fn digest(
        &self,
        seq: Seq,
        signed: &SignedPayment,
        answer: &Submitted,
        wait: WaitFor,
    ) -> Result<Result<Sent, CallError>, SendError> {
        let id = signed.payment.id();
        let stage = answer.stage;
        let end = match stage {
            Stage::Void => Some(ErrorKind::SlotVoid),
            Stage::Rejected => Some(ErrorKind::Internal),
            Stage::Expired => Some(ErrorKind::Expired),
            _ => None,
        };
        if let Some(kind) = end {
            let error = RpcError::new(kind, format!("the payment is {}", stage.word()));
            let error = error.retryable(stage == Stage::Expired);
            return Ok(Err(CallError::Rpc(error)));
        }
        let sent = if rank(stage) >= rank(Stage::Final) {
            let receipt = match &answer.receipt {
                Some(receipt) => receipt.0.clone(),
                None => match self.endpoint.receipt(id) {
                    Ok(receipt) => receipt,
                    Err(cause) => return Ok(Err(cause)),
                },
            };
            self.proven(seq, signed, stage, receipt)?
        } else {
            self.journal.learn(seq, progress_of(stage), "")?;
            unproven(signed, stage)
        };
        if rank(stage) >= wanted(wait) {
            return Ok(Ok(sent));
        }
        let error = RpcError::new(ErrorKind::Timeout, format!("the payment is {}", stage.word()));
        Ok(Err(CallError::Rpc(error.at_stage(stage))))
    }

    /// Verifies and stores the receipt of the payment at `seq`.
    fn proven(&self, seq: Seq, signed: &SignedPayment, stage: Stage, receipt: Vec<u8>) -> Result<Sent, SendError> {
        let id = signed.payment.id();
        let (_, shown) = self.network.verify(&receipt).map_err(|cause| SendError::Unproven { seq, id, cause })?;
        if shown.id() != id {
            return Err(SendError::Confused { seq, id, found: shown.id().to_string() });
        }
        self.journal.finish(seq, &receipt)?;
        Ok(Sent { epoch: Some(shown.epoch().0), receipt: Some(receipt), ..unproven(signed, stage) })
    }

    /// What became of a payment whose seq is taken, as the endpoint says. It is paid if a receipt proves it, and dead
    /// if the committee has signed that something else took the seq. Otherwise its outcome is unknown.
    fn judge(&self, seq: Seq, signed: &SignedPayment, error: &RpcError) -> Result<Option<Sent>, SendError> {
        let id = signed.payment.id();
        if let Ok(receipt) = self.endpoint.receipt(id) {
            return self.proven(seq, signed, Stage::Final, receipt).map(Some);
        }
        let used_by = error.details.get("used_by").and_then(|text| Digest::from_hex(text)).map(PaymentId);
        for known in [Some(id), used_by].into_iter().flatten() {
            let Ok(reply) = self.endpoint.seq_proof(known) else { continue };
            match self.network.fate(self.endpoint, &signed.payment.slot(), &reply) {
                // Paid; its receipt will follow.
                Ok(Fate::Payment(kept)) if kept == id => return Ok(None),
                Ok(fate) => {
                    self.journal.learn(seq, Progress::Passed, error.kind.word())?;
                    return Err(SendError::Dead { seq, id, fate });
                }
                Err(_) => {}
            }
        }
        Ok(None)
    }
}

/// The lowest recorded payment that equals `request`, has an outcome the user never learned, and is not being sent by
/// another process. This process claims it. The caller holds the account's lock.
///
/// # Errors
/// [`SendError::Equal`] if the request names another seq: it would be a second payment.
pub fn earlier(
    journal: &Journal,
    notes: &BTreeMap<Seq, Note>,
    request: &Request,
) -> Result<Option<(Seq, SignedPayment)>, SendError> {
    if request.again {
        return Ok(None);
    }
    let mut equal = Vec::new();
    for seq in notes.iter().filter(|(_, note)| !note.reported).map(|(seq, _)| *seq) {
        let Some(signed) = journal.payment(seq)? else { continue };
        let payment = &signed.payment;
        if payment.payee == request.payee && payment.amount == request.amount && *payment.memo == *request.memo {
            equal.push((seq, signed));
        }
    }
    if let Some(asked) = request.seq
        && equal.iter().any(|(seq, _)| *seq == asked)
    {
        equal.retain(|(seq, _)| *seq == asked);
    }
    for (seq, signed) in equal {
        if !journal.claim(seq)? {
            continue;
        }
        return match request.seq.filter(|asked| *asked != seq) {
            Some(asked) => Err(SendError::Equal { asked, seq, id: signed.payment.id() }),
            None => Ok(Some((seq, signed))),
        };
    }
    Ok(None)
}

/// An endpoint's data about an account.
struct Said {
    next: Seq,
    balance: Amount,
    lamport: Lamport,
}

fn unproven(signed: &SignedPayment, stage: Stage) -> Sent {
    Sent { payment: signed.clone(), stage, epoch: None, receipt: None, resumed: false, resent: Vec::new() }
}
