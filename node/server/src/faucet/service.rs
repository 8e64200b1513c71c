//! `smt_faucet`. [`crate::faucet`] has the kinds of faucet and their rules.

use crate::faucet::{Cut, Faucet, Limited};
use crate::http::caller;
use crate::payments::accounts::Local;
use crate::payments::counters::Outcome;
use crate::router::{NodeBackend, QUESTION};
use smt_api::convert::address_text;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::CallFaucet;
use smt_api::schema::{self, WaitFor};
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::Ledger as _;
use smt_genesis::shape::FAUCET_MAX;
use smt_types::{Amount, Canonical as _, Payment, Seq, SignedPayment};
use std::sync::Arc;
use std::time::{Duration, Instant};
use tokio::sync::Mutex;
use tokio::task::block_in_place;

/// Interval at which payments that are not in a cut are submitted again.
const RESUBMIT: Duration = Duration::from_secs(2);

/// Pause before a refused payment is submitted again while its client waits.
const RETRY: Duration = Duration::from_millis(500);

/// Even a client that does not want to wait gets so long for its turn. It is less than the extra time that a forwarding node allows.
const TURN_PATIENCE_MIN: Duration = Duration::from_secs(1);

impl NodeBackend {
    pub(crate) async fn call_faucet(&self, params: schema::Faucet) -> Result<schema::Submitted, RpcError> {
        match &self.local.faucet {
            Faucet::None { url } => Err(no_faucet(url.as_deref())),
            Faucet::Limited(faucet) => self.pay_limited(faucet, params).await,
            // The payee's shard pays, so that the money can be spent at once.
            Faucet::Development(_) => match self.address(&params.address)?.shard(self.level()) {
                shard if self.here(shard) => self.local.faucet(params).await,
                shard => {
                    let paid = self.local.forward::<CallFaucet>(shard, &params, params.timeout()).await;
                    paid.inspect(|paid| self.local.homes.note(&paid.id.0, shard))
                }
            },
        }
    }

    async fn pay_limited(&self, faucet: &Limited, params: schema::Faucet) -> Result<schema::Submitted, RpcError> {
        let payee = self.address(&params.address)?;
        let amount = Amount(params.amount.map_or(faucet.allowance.amount, |amount| amount.0));
        let client = caller::current().ok_or_else(|| no_faucet(None))?;
        let cut = self.local.faucet_account(faucet).await?;
        let signed = block_in_place(|| faucet.sign(&self.local.view.genesis, cut, client, payee, amount))?;
        let wait = params.wait.unwrap_or(WaitFor::Credited);
        let bytes = &HexBytes(signed.to_bytes());
        let submit = |left| async move {
            let none = || Err(RpcError::new(ErrorKind::Internal, "the payment has no result"));
            self.submit_all(vec![bytes.clone()], wait, left).await.pop().unwrap_or_else(none)
        };
        let outcome = with_retries(params.timeout(), submit).await;
        // The usual advice, to send the same request again, would ask for a second payment.
        outcome.map_err(|error| {
            let (id, cause) = (signed.payment.id(), error.kind);
            if !error.retryable {
                return RpcError {
                    message: format!("the faucet's payment {id} was refused: {}", error.message),
                    ..error
                };
            }
            let text =
                format!("the faucet's payment {id} has not arrived yet ({cause}); it continues, so do not ask again");
            RpcError { stage: error.stage, ..RpcError::new(ErrorKind::Timeout, text).with("id", id).retryable(false) }
        })
    }

    /// Submits the payments of a limited faucet until a cut has used their seqs, also if their clients are gone or the node has restarted.
    pub(crate) async fn resubmit_faucet_payments(self: Arc<Self>) {
        let Faucet::Limited(faucet) = &self.local.faucet else { return };
        loop {
            tokio::time::sleep(RESUBMIT).await;
            let Ok(cut) = self.local.faucet_account(faucet).await else { continue };
            let pending = block_in_place(|| faucet.pending(cut.next_seq));
            // Only a cut ends a payment, so the answers do not matter.
            drop(self.submit_all(pending, WaitFor::Received, QUESTION).await);
        }
    }
}

impl Local {
    pub(crate) fn faucet_info(&self) -> Option<schema::FaucetInfo> {
        let (address, amount_default, amount_max) = match &self.faucet {
            Faucet::None { .. } => return None,
            Faucet::Development(faucet) => (faucet.key.public().address(), faucet.amount_default, FAUCET_MAX),
            Faucet::Limited(faucet) => (faucet.address(), faucet.allowance.amount, faucet.allowance.client_daily),
        };
        Some(schema::FaucetInfo {
            address: address_text(&address, self.view.hrp()),
            amount_default: Decimal(amount_default),
            amount_max: Decimal(amount_max),
        })
    }

    pub(crate) fn faucet_url(&self) -> Option<String> {
        match &self.faucet {
            Faucet::None { url } => url.clone(),
            Faucet::Development(_) | Faucet::Limited(_) => None,
        }
    }

    /// The faucet's account in the newest cut, unless that is old.
    async fn faucet_account(&self, faucet: &Limited) -> Result<Cut, RpcError> {
        self.check_fresh()?;
        let address = faucet.address();
        let account = self.handle.ask(move |replica, _| replica.ledger().cut_account(&address)).await?;
        let (balance, next_seq) = account.map_or((Amount::ZERO, Seq(0)), |account| (account.balance, account.next_seq));
        Ok(Cut { balance, next_seq, time_us: self.handle.pulse().cut_us })
    }

    /// Pays from this replica's account on a development network, also for other replicas. Only this replica uses the account, and its
    /// batch is durable before it is sent, so no seq is ever signed twice.
    pub(crate) async fn faucet(&self, params: schema::Faucet) -> Result<schema::Submitted, RpcError> {
        let Faucet::Development(faucet) = &self.faucet else { return Err(no_faucet(None)) };
        let payee = self.address(&params.address)?;
        let amount = params.amount.map_or(faucet.amount_default, |amount| amount.0);
        if amount > FAUCET_MAX {
            let text = format!("the faucet pays at most {FAUCET_MAX} at a time");
            return Err(RpcError::new(ErrorKind::FaucetLimit, text).with("max", FAUCET_MAX));
        }
        let (payer, network) = (faucet.key.public(), self.view.genesis.network);
        let sign = move || async move {
            let account = self.handle.ask(move |replica, _| replica.ledger().account(&payer.address())).await?;
            let account = account.unwrap_or_default();
            let signed = Payment::new(network, payer, account.next_seq, payee, Amount(amount)).sign(&faucet.key);
            smt_api::convert::check_payment(&signed, &payer.address(), network)?;
            if Amount(amount).checked_add(self.view.genesis.limits.fee()).is_none_or(|cost| cost > account.balance) {
                let text = format!("the faucet has only {} left", account.balance);
                return Err(RpcError::new(ErrorKind::FaucetDrained, text));
            }
            Ok(signed)
        };
        let submit = |signed, wait, left| self.submit_one(signed, wait, left);
        pay_in_turn(&faucet.turn, params.wait_for(), params.timeout(), sign, submit).await
    }
}

/// Makes the payment that `sign` returns for the account's next seq, once those of earlier clients have ended.
///
/// All steps share `patience`, because a forwarding node that gets no answer in time asks the next replica, which pays too.
async fn pay_in_turn<S: Future<Output = Result<SignedPayment, RpcError>>, F: Future<Output = Outcome>>(
    turn: &Mutex<Option<SignedPayment>>,
    wait: WaitFor,
    patience: Duration,
    sign: impl Fn() -> S,
    submit: impl Fn(SignedPayment, WaitFor, Duration) -> F,
) -> Outcome {
    let (began, submit) = (Instant::now(), &submit);
    let pay = |signed: SignedPayment, wait| {
        with_retries(patience.saturating_sub(began.elapsed()), move |left| submit(signed.clone(), wait, left))
    };
    let take_turn = async {
        let mut open = turn.lock().await;
        loop {
            let signed = sign().await?;
            // An earlier client may have given up on a payment that still holds the seq.
            let holds_seq = |other: &SignedPayment| other.payment.seq == signed.payment.seq && *other != signed;
            let Some(earlier) = open.clone().filter(holds_seq) else { return Ok((open, signed)) };
            match pay(earlier, WaitFor::Final).await {
                Err(error) if error.retryable => {
                    return Err(not_paid(&format!("an earlier payment is still open ({})", error.kind)));
                }
                _ => *open = None,
            }
        }
    };
    let taken = tokio::time::timeout(patience.max(TURN_PATIENCE_MIN), take_turn).await;
    let (mut open, signed) = taken.unwrap_or_else(|_| Err(not_paid("it is busy")))?;
    *open = Some(signed.clone());
    let outcome = pay(signed.clone(), WaitFor::Final).await;
    if !outcome.as_ref().is_err_and(|error| error.retryable) {
        *open = None;
    }
    drop(open);
    outcome?;
    pay(signed, wait).await
}

/// Not `timeout`, which would tell the client that its payment continues.
fn not_paid(why: &str) -> RpcError {
    RpcError::new(ErrorKind::Overloaded, format!("the faucet has paid nothing, because {why}; ask again later"))
}

/// A faucet's client cannot retry a payment, so the faucet does, for as long as the client waits. `submit` gets the time that is left.
async fn with_retries<F: Future<Output = Outcome>>(patience: Duration, submit: impl Fn(Duration) -> F) -> Outcome {
    let began = Instant::now();
    let left = || patience.saturating_sub(began.elapsed());
    loop {
        match submit(left()).await {
            Err(error) if error.retryable && left() > RETRY => tokio::time::sleep(RETRY).await,
            outcome => return outcome,
        }
    }
}

fn no_faucet(url: Option<&str>) -> RpcError {
    let elsewhere = url.map(|url| format!("; the network's faucet is at {url}")).unwrap_or_default();
    RpcError::new(ErrorKind::NotAvailable, format!("this node has no faucet{elsewhere}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use ErrorKind::{InsufficientFunds, Overloaded, Timeout};
    use smt_types::crypto::SecretKey;
    use smt_types::{Address, NetworkId};
    use std::cell::RefCell;

    const EARLIER: Amount = Amount(1);
    const OWN: Amount = Amount(2);
    const PATIENCE: Duration = Duration::from_millis(20);

    fn payment(amount: Amount) -> SignedPayment {
        let key = SecretKey::from_seed([1; 32]);
        Payment::new(NetworkId(1), key.public(), Seq(0), Address::default(), amount).sign(&key)
    }

    /// Each submission takes all its time; then the earlier payment fails with `refusal`, and the own one times out. Returns the client's
    /// error, and the time that its payment got if it was submitted.
    async fn ask(turn: &Mutex<Option<SignedPayment>>, refusal: RpcError) -> (ErrorKind, Option<Duration>) {
        let (given, own) = (&RefCell::new(None), payment(OWN));
        let submit = |signed: SignedPayment, _, left| {
            std::thread::sleep(left);
            if signed.payment.amount == EARLIER {
                return std::future::ready(Err(refusal.clone()));
            }
            given.replace(Some(left));
            std::future::ready(Err(RpcError::new(Timeout, "")))
        };
        let paying = pay_in_turn(turn, WaitFor::Final, PATIENCE, || std::future::ready(Ok(own.clone())), submit);
        let outcome = tokio::time::timeout(Duration::from_secs(60), paying).await.unwrap();
        (outcome.unwrap_err().kind, given.take())
    }

    #[tokio::test]
    async fn a_client_whose_turn_does_not_come_learns_that_nothing_was_paid() {
        let turn = Mutex::new(Some(payment(EARLIER)));
        assert_eq!(ask(&turn, RpcError::new(Timeout, "")).await, (Overloaded, None));
        let held = turn.lock().await;
        assert_eq!(*held, Some(payment(EARLIER)));
        assert_eq!(ask(&turn, RpcError::new(Timeout, "")).await, (Overloaded, None));
    }

    #[tokio::test]
    async fn the_refusal_of_an_earlier_payment_is_not_returned_but_its_time_counts() {
        let turn = Mutex::new(Some(payment(EARLIER)));
        let refusal = RpcError::new(InsufficientFunds, "").retryable(false);
        assert_eq!(ask(&turn, refusal).await, (Timeout, Some(Duration::ZERO)));
        assert_eq!(turn.into_inner(), Some(payment(OWN)));
    }
}
