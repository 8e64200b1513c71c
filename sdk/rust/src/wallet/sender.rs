//! The loop that settles a wallet's payments, cancellations and revocations:
//!
//! 1. Look up the ids. A verified receipt settles its request.
//! 2. Sign the unused ones from the reported seq, if the reported balance covers them, and submit
//!    them. Again, a verified receipt settles its request.
//! 3. Pause and start over.
//!
//! The seq, the balance and "unused" are only the endpoint's word. A lie can make us sign in vain,
//! but cannot make us pay twice, because cuts keep at most one payment with each id.

use crate::connection::{Attempts, DEFAULT_TIMEOUT, Setback};
use crate::error::{check, list, unreadable};
use crate::request::{REQUESTS_MAX, Receipts, RequestStatus, Requests};
use crate::signer::Checked;
use crate::submit::{WAIT_MS, insufficient_funds, pending, too_old};
use crate::{Address, Connection, Network, Payment, Result, Stage};
use serde_json::{Value, json};
use smt_types::payment::{Intent, MAX_MEMO_BYTES};
use smt_types::{Canonical as _, Seq, SignedPayment};
use tokio::time::Instant;

/// The maximum number of payments in one submission if any of them calls a method. Such payments
/// are larger, and a request has at most 1 MiB.
const CALLS_MAX: usize = 400;

/// The smallest size to which submissions shrink.
const SUBMISSION_MIN: usize = 16;

/// An endpoint is left once it has made us sign this many times without a receipt.
const SIGNINGS_IN_VAIN_MAX: usize = 3;

pub(super) struct Request {
    /// The payment to sign, apart from its seq.
    pub(super) terms: smt_types::Payment,
    /// The last attempt that was signed.
    pub(super) signed: Option<SignedPayment>,
    /// Whether the last look-up has reported the id as used, but without a receipt.
    is_pending: bool,
    /// The verified payment that has used the id, or the reason for giving up.
    pub(super) result: Option<Result<Payment>>,
}

impl Request {
    pub(super) fn new(terms: smt_types::Payment) -> Request {
        Request { terms, signed: None, is_pending: false, result: None }
    }

    /// Returns whether the request needs an attempt.
    fn is_due(&self) -> bool {
        self.result.is_none() && !self.is_pending
    }

    /// Returns `false` for a revocation, which replicas accept even if they have forgotten its id.
    fn can_be_too_old(&self) -> bool {
        self.terms.intent() != Intent::Revoke
    }

    fn fail_as_too_old(&mut self) {
        self.result = Some(Err(too_old()));
    }

    fn settle(&mut self, payment: Payment) {
        self.result = Some(Ok(Payment { replayed: self.signed.is_none(), ..payment }));
    }
}

pub(super) struct Sender<'a> {
    connection: &'a Connection,
    network: &'a Network,
    signer: &'a Checked,
    payer: Address,
    requests: &'a mut [Request],
    submission_max: usize,
    signings_in_vain: usize,
}

impl<'a> Sender<'a> {
    pub(super) fn new(
        connection: &'a Connection,
        network: &'a Network,
        signer: &'a Checked,
        payer: Address,
        requests: &'a mut [Request],
    ) -> Sender<'a> {
        let has_calls = requests.iter().any(|request| request.terms.memo.len() > MAX_MEMO_BYTES);
        let submission_max = if has_calls { CALLS_MAX } else { REQUESTS_MAX };
        Sender { connection, network, signer, payer, requests, submission_max, signings_in_vain: 0 }
    }

    /// Gives every request a result. The connection's timeout counts from `start`, and begins again
    /// whenever a request is settled, so that it need not grow with the list.
    pub(super) async fn settle_all(mut self, mut start: Instant) {
        while self.open_count() > 0 {
            let deadline = self.connection.since(start).deadline(DEFAULT_TIMEOUT);
            if let Err(error) = self.settle_some(deadline).await {
                for request in self.requests.iter_mut() {
                    request.result.get_or_insert_with(|| Err(error.clone()));
                }
            }
            start = Instant::now();
        }
        // These errors are unproven, so switch endpoints in case the user repeats the call.
        let mut errors = self.requests.iter().filter_map(|one| one.result.as_ref()?.as_ref().err());
        if errors.any(|error| error.is(&["ended", "insufficient_funds", "too_old"])) {
            self.connection.leave_endpoint();
        }
    }

    /// Repeats the steps until at least one more request is settled.
    async fn settle_some(&mut self, deadline: Instant) -> Result<()> {
        let (mut attempts, open) = (Attempts::new(self.connection, deadline), self.open_count());
        self.signings_in_vain = 0;
        loop {
            let attempt = async {
                match self.attempt().await {
                    Err(Setback::Retry(_)) if self.open_count() < open => Ok(()),
                    result => result,
                }
            };
            if attempts.run(attempt).await?.is_some() {
                return Ok(());
            }
        }
    }

    /// Runs steps 1 and 2 for the first 1,000 open requests.
    async fn attempt(&mut self) -> Result<(), Setback> {
        if self.signings_in_vain >= SIGNINGS_IN_VAIN_MAX {
            self.signings_in_vain = 0;
            self.connection.leave_endpoint();
        }
        let is_open = |index: &usize| self.requests[*index].result.is_none();
        let open: Vec<_> = (0..self.requests.len()).filter(is_open).collect();
        let (first, later) = open.split_at(open.len().min(REQUESTS_MAX));
        let Requests { next_seq, balance, .. } = self.look_up(first).await?;
        // The balance has to cover only the unpaid requests, and later ones may be paid already.
        for more in later.chunks(REQUESTS_MAX) {
            if self.cost() > balance.into() {
                self.look_up(more).await?;
            }
        }
        let cost = self.cost();
        if cost > balance.into() {
            for request in self.requests.iter_mut().filter(|request| request.is_due()) {
                request.result = Some(Err(insufficient_funds(balance, cost)));
            }
        }
        let due = first.iter().copied().filter(|at| self.requests[*at].is_due());
        let due: Vec<_> = due.take(self.submission_max).collect();
        if due.is_empty() {
            return Err(pending().into());
        }
        let last_seq = next_seq.checked_add(due.len() as u64).ok_or(unreadable("next_seq"))?;
        self.sign(due.iter().copied().zip(next_seq..last_seq)).await.map_err(Setback::End)?;
        Ok(self.submit(&due).await?)
    }

    /// Looks up the requests at `indices`, and settles those that have a receipt or are too old.
    async fn look_up(&mut self, indices: &[usize]) -> Result<Requests> {
        let ids: Vec<_> = indices.iter().map(|at| self.requests[*at].terms.request).collect();
        let mut found = self.connection.look_up(self.network, self.payer, &ids).await?;
        for (at, status) in indices.iter().zip(found.statuses.drain(..)) {
            let request = &mut self.requests[*at];
            request.is_pending = status == RequestStatus::Pending;
            match status {
                RequestStatus::Used(payment) => request.settle(*payment),
                RequestStatus::TooOld if request.can_be_too_old() => request.fail_as_too_old(),
                _ => {}
            }
        }
        Ok(found)
    }

    /// Signs the request at each index with the given seq, unless its last attempt has that seq.
    async fn sign(&mut self, seqs: impl Iterator<Item = (usize, u64)>) -> Result<()> {
        let mut new = Vec::new();
        for (at, seq) in seqs {
            let Request { terms, signed, .. } = &self.requests[at];
            if signed.as_ref().is_none_or(|signed| signed.payment.seq.0 != seq) {
                new.push((at, smt_types::Payment { seq: Seq(seq), ..terms.clone() }));
            }
        }
        if new.is_empty() {
            return Ok(());
        }
        let ids: Vec<_> = new.iter().map(|(_, payment)| payment.id().0).collect();
        for ((at, payment), signature) in new.into_iter().zip(self.signer.sign_all(&ids).await?) {
            self.requests[at].signed = Some(SignedPayment { payment, signature });
        }
        self.signings_in_vain += 1;
        Ok(())
    }

    /// Submits the last attempts of the requests at `indices`, and settles those that get a
    /// receipt. Returns the error of the first one that gets none.
    async fn submit(&mut self, indices: &[usize]) -> Result<()> {
        let attempts = indices.iter().filter_map(|at| self.requests[*at].signed.as_ref());
        let replies =
            submit_all(self.connection, &Vec::from_iter(attempts)).await.inspect_err(|error| {
                // The submission may have been too long for the endpoint.
                if indices.len() > SUBMISSION_MIN && !error.is(&["rate_limited"]) {
                    self.submission_max = SUBMISSION_MIN.max(indices.len() / 2);
                }
            })?;
        let (mut receipts, mut outcome) = (Receipts::new(self.network, self.payer), Ok(()));
        for (at, reply) in indices.iter().zip(replies) {
            let request = &mut self.requests[*at];
            let (id, own) = (request.terms.request, request.signed.as_ref());
            match reply.and_then(|result| receipts.verify(&result, id, own)) {
                Ok(payment) => request.settle(payment),
                // The look-up can miss this, because the endpoint may remember older ids than the
                // other replicas do.
                Err(error) if error.is(&["too_old"]) && request.can_be_too_old() => {
                    request.fail_as_too_old();
                }
                Err(error) if error.is(&["ended"]) => request.result = Some(Err(error)),
                Err(error) => outcome = outcome.and(Err(error)),
            }
        }
        outcome
    }

    fn open_count(&self) -> usize {
        self.requests.iter().filter(|request| request.result.is_none()).count()
    }

    /// Returns what the requests that need an attempt cost, with their fees.
    fn cost(&self) -> u128 {
        let due = self.requests.iter().filter(|request| request.is_due());
        due.map(|request| u128::from(request.terms.amount.0) + u128::from(self.network.fee())).sum()
    }
}

/// Submits payments, and returns the endpoint's result or error for each.
async fn submit_all(
    connection: &Connection,
    payments: &[&SignedPayment],
) -> Result<Vec<Result<Value>>> {
    if let [payment] = payments {
        return Ok(vec![connection.submit_and_wait(payment, Stage::Final).await]);
    }
    let payments = Vec::from_iter(payments.iter().map(|signed| hex::encode(signed.to_bytes())));
    let params = json!({ "payments": payments, "wait": "final", "timeout_ms": WAIT_MS });
    let reply = connection.call_once("smt_submitTransactions", &params).await?;
    let outcomes = list(&reply, "outcomes", payments.len())?;
    if outcomes.len() != payments.len() {
        return Err(unreadable("outcomes"));
    }
    Ok(outcomes.iter().map(|one| check(one).map(|()| one["result"].clone())).collect())
}
