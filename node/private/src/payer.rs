//! The rules for payments from the pool.
//!
//! 1. A request continues the payment with its idempotency key, or else an equal payment whose
//!    outcome no command has shown.
//! 2. A transfer is stored before it leaves the process. It is sent until signed state shows that
//!    it has run, that another one has spent one of its notes, or that it has expired.
//! 3. Only then is the payment's next transfer made. There are several if notes have to be merged,
//!    or if all are withdrawn.
//! 4. A command sends only the transfers of its own payment. The user may have paid an earlier bill
//!    in another way.
//!
//! An endpoint could claim that a transfer has failed, and submit it later. So a refusal leaves the
//! payment open, also one for lack of gas or from a gateway's trial. Each attempt has a new key, so
//! it does not matter whether an earlier one has used its seq.

use crate::journal::{Journal, Payment, Pending, Request, key_mismatch};
use crate::node::{Node, not_shown};
use crate::pool::NetworkPool;
use crate::reader::{Reader, open_for_payment};
use crate::report;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Report, say};
use smt_client::journal::MAX_KEY_BYTES;
use smt_pool::{
    Account, Data as _, Draft, DraftError, Order, Pool, PrivateAddress, Prover, SpendingKey, Status,
};
use smt_types::{Address, Amount};
use smt_wallet::IntoFailure;
use smt_wallet::secret::{Seeds, random};
use std::time::{Duration, Instant};

/// Most transfers that one command makes for a payment. Strangers can send an account any number of
/// small notes.
const TRANSFERS_MAX: usize = 256;

/// How long an acknowledged transfer may be overdue in the log before it is submitted again.
const OVERDUE_MAX: Duration = Duration::from_secs(2);

/// The refusals of a pool that has no room for new notes.
const FULL: [&str; 2] = ["state_full", "tree_full"];

/// The kinds of failure which promise that a payment will never happen.
const SUPERSEDED: &str = "superseded";
const EXPIRED: &str = "expired";

/// What becomes of a payment whose transfer of an earlier command has expired.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfExpired {
    /// The user has asked for this very payment again.
    Renew,
    GiveUp,
}

/// One command's work on an account's private payments. It holds the account's lock.
pub struct Payer<'a> {
    node: &'a Node,
    pool: Pool,
    named: &'a NetworkPool,
    key: SpendingKey,
    /// The public account of the same key.
    owner: Address,
    journal: Journal,
    reader: Reader<'a>,
    prover: Option<Prover>,
}

impl<'a> Payer<'a> {
    /// Waits for the account's lock, and fetches the pool's log.
    ///
    /// # Errors
    /// `busy`, or the node does not show the log.
    pub fn new(
        node: &'a Node,
        named: &'a NetworkPool,
        seeds: &Seeds,
    ) -> Result<Payer<'a>, Failure> {
        let journal =
            node.retry(|| Journal::try_lock(&crate::node::journals_dir(node.network()), seeds))?;
        let (pool, reader) = open_for_payment(node, named)?;
        report::announce_fees(&pool);
        let (key, owner) = (
            SpendingKey::from_seed(seeds.private.as_bytes()),
            smt_wallet::address_of(&seeds.public),
        );
        Ok(Payer { node, pool, named, key, owner, journal, reader, prover: None })
    }

    /// Makes a payment, or continues the one that the request stands for. With `again`, an equal
    /// open payment is another one.
    ///
    /// # Errors
    /// While the payment can still happen, the exit code says that it is unfinished.
    pub fn pay(mut self, request: Request, again: bool) -> Result<Report, Failure> {
        let earlier =
            self.journal.earlier(&request)?.filter(|_| !again || request.idempotency_key.is_some());
        let is_resumed = earlier.is_some();
        if !is_resumed && let Some(key) = &request.idempotency_key {
            self.check_idempotency_key(key)?;
        }
        let mut payment =
            earlier.unwrap_or(Payment { id: random()?, request, ..Payment::default() });
        match self.complete(&mut payment, IfExpired::Renew) {
            Ok(()) => {
                let account = || self.reader.log.scan(&self.key.viewing_key());
                let left = payment.request.amount.is_none().then(|| account().balance());
                let report = report::paid(self.node, &self.pool, (&payment, is_resumed), left);
                Ok(Report { reported: Some(self.journal.closing(vec![payment])), ..report })
            }
            Err(mut failure) => {
                failure.reported =
                    (failure.exit != Exit::Unfinished).then(|| self.journal.closing(vec![payment]));
                Err(failure)
            }
        }
    }

    /// Continues all open payments that have not expired, and reports the outcome of each.
    ///
    /// # Errors
    /// `outcome_unknown` if one is still open.
    pub fn finish(mut self) -> Result<Report, Failure> {
        let mut outcomes = Vec::new();
        for mut payment in self.journal.open_payments()? {
            let outcome = self.complete(&mut payment, IfExpired::GiveUp);
            outcomes.push((payment, outcome));
        }
        report::finished(&self.pool, outcomes, self.journal)
    }

    fn check_idempotency_key(&self, key: &str) -> Result<(), Failure> {
        if !(1..=MAX_KEY_BYTES).contains(&key.len()) {
            let text = format!("an idempotency key has 1 to {MAX_KEY_BYTES} bytes");
            return Err(Failure::text(Exit::Failed, "invalid_value", text));
        }
        let public =
            self.node.network.journal(self.owner).by_key(key).map_err(IntoFailure::into_failure)?;
        public.map_or(Ok(()), |entry| {
            Err(key_mismatch(&format!("the public payment {}", entry.id())))
        })
    }

    /// Fails for good only if none of the payment's transfers can still run.
    fn complete(&mut self, payment: &mut Payment, if_expired: IfExpired) -> Result<(), Failure> {
        self.make_transfers(payment, if_expired).map_err(|mut failure| {
            if payment.pending.is_some() || payment.is_complete {
                failure.exit = Exit::Unfinished;
                // An endpoint can answer with any kind.
                if [SUPERSEDED, EXPIRED].contains(&failure.kind.as_str()) {
                    "outcome_unknown".clone_into(&mut failure.kind);
                }
                failure.message.push_str(
                    "\nthe payment is stored and may still happen; repeat the command to continue \
                     it",
                );
                failure.message.extend(report::expiry(payment).map(|time| {
                    format!(
                        "\nto drop it, wait until {time}; `smt-node wallet private finish` then \
                         shows whether it was paid in time"
                    )
                }));
            }
            if payment.paid > Amount::ZERO {
                failure.message.push_str(&format!("\n{} of it is paid", payment.paid));
            }
            failure
        })
    }

    fn make_transfers(
        &mut self,
        payment: &mut Payment,
        if_expired: IfExpired,
    ) -> Result<(), Failure> {
        // Since the earlier command, the user may have made this payment in another way.
        let (expires_ms, status) = (payment.expires_ms(), self.settle(payment)?);
        // Even if its last transfer has run, a payment that needs further ones ends at the time
        // that the user was told.
        let is_late = status == Status::Expired
            || expires_ms.is_some_and(|ms| ms <= self.reader.state.time_us / 1_000);
        let end = match status {
            Status::Superseded => {
                Some((SUPERSEDED, "another payment has spent the notes of this one"))
            }
            _ if is_late && if_expired == IfExpired::GiveUp => {
                Some((EXPIRED, "the payment has expired"))
            }
            _ => None,
        };
        if let Some((kind, why)) = end.filter(|_| !payment.is_complete) {
            if payment.paid == Amount::ZERO {
                let text =
                    format!("{why}, so it will never happen; sending it again makes a new payment");
                return Err(Failure::text(Exit::Failed, kind, text));
            }
            // Only a withdrawal of everything pays in parts. Its idempotency key must not pay
            // again.
            say(&format!("{why}, so it ends with what it has paid"));
            payment.is_complete = true;
        }
        if payment.is_complete {
            return Ok(());
        }
        for _ in 0..TRANSFERS_MAX {
            payment.pending = self.prove_next(payment)?;
            payment.is_complete = payment.pending.is_none();
            self.journal.store(payment)?;
            if self.settle(payment)? == Status::Superseded {
                say("another payment of this key has spent the same notes; trying others");
            }
            if payment.is_complete {
                return Ok(());
            }
        }
        let text = format!(
            "the payment takes more than {TRANSFERS_MAX} transfers; repeat the command to \
             continue it"
        );
        Err(Failure::text(Exit::Unfinished, "unfinished", text))
    }

    /// The payment's next transfer, or `None` if it has withdrawn all notes.
    fn prove_next(&mut self, payment: &mut Payment) -> Result<Option<Pending>, Failure> {
        let account = self.reader.log.scan(&self.key.viewing_key());
        let order = self.order(payment, &account)?;
        let time_ms = self.reader.state.time_us / 1_000;
        let draft =
            match Draft::new(&self.pool, &self.reader.log, &self.key, &account, &order, time_ms) {
                Err(DraftError::Insufficient { .. } | DraftError::ZeroAmount)
                    if payment.paid > Amount::ZERO =>
                {
                    return Ok(None);
                }
                draft => draft.map_err(refused)?,
            };
        let prover = self.prover.take().map_or_else(|| self.named.prover(self.node), Ok)?;
        say(if draft.is_merge { "proving a merge of two notes" } else { "proving the transfer" });
        let transfer = self.prover.insert(prover).prove(&draft);
        let transfer =
            transfer.map_err(|error| Failure::new(Exit::Failed, "prover", &error))?.to_bytes();
        let is_last = !draft.is_merge && !matches!(order, Order::Exit { .. });
        Ok(Some(Pending { transfer, amount: draft.amount, fees: draft.fees, is_last }))
    }

    fn order(&self, payment: &mut Payment, account: &Account) -> Result<Order, Failure> {
        let Request { payee, amount, memo, .. } = payment.request.clone();
        if let Ok((_, payee)) = PrivateAddress::parse(&payee) {
            let amount =
                amount.unwrap_or_else(|| *payment.all.get_or_insert_with(|| self.all(account)));
            return Ok(Order::Send { payee, amount, memo });
        }
        let (_, payee) = Address::parse(&payee)
            .map_err(|error| Failure::new(Exit::Failed, ErrorKind::BadAddress.word(), &error))?;
        Ok(match amount.or_else(|| self.rest(payment, account)) {
            Some(amount) => Order::Withdraw { payee, amount, memo },
            None => Order::Exit { payee, memo },
        })
    }

    /// What a withdrawal of everything has left to pay, if new notes have arrived and an exit would
    /// take more than that.
    fn rest(&self, payment: &mut Payment, account: &Account) -> Option<Amount> {
        let left = payment
            .all
            .get_or_insert(account.balance())
            .after_paying(payment.paid, payment.fees)
            .unwrap_or_default();
        (account.at_hand() > left)
            .then(|| left.after_paying(self.pool.transfer_fee(), self.pool.fee).unwrap_or_default())
    }

    /// The most that a private payee can get. It is at least 1, so that an empty account is refused
    /// like any other that has too little.
    fn all(&self, account: &Account) -> Amount {
        let fee = self.pool.transfer_fee();
        account.spendable(fee).checked_sub(fee).unwrap_or_default().max(Amount(1))
    }

    /// Brings the pending transfer, if there is one, to its outcome. The journal need not record
    /// that, because the log does.
    fn settle(&mut self, payment: &mut Payment) -> Result<Status, Failure> {
        let status = payment
            .pending
            .as_ref()
            .map_or(Ok(Status::Done(None)), |pending| self.deliver(pending))?;
        if let Status::Done(withdrawal) = status {
            payment.advance(withdrawal)?;
        }
        payment.pending = None;
        Ok(status)
    }

    /// Sends a transfer until the log shows that it is no longer open. An endpoint may drop what it
    /// has acknowledged, and a second copy is harmless, because it spends the same notes.
    fn deliver(&mut self, pending: &Pending) -> Result<Status, Failure> {
        let transfer = pending.transfer()?;
        let patience = self.node.lag().saturating_add(OVERDUE_MAX);
        let mut acknowledged: Option<Instant> = None;
        self.node.retry(|| {
            self.reader.refresh()?;
            let status = self.reader.status(&transfer);
            if status != Status::Open {
                return Ok(status);
            }
            if acknowledged.is_none_or(|at| at.elapsed() > patience) {
                self.node
                    .submit(self.pool.address, &transfer, self.reader.state.time_us)
                    .or_else(explain)?;
                acknowledged = Some(Instant::now());
            }
            Err(not_shown("the transfer"))
        })
    }
}

/// Says what the user can do about a failed submission.
fn explain(failure: Failure) -> Result<(), Failure> {
    // These come from admission or from the run. The node's advice to pay with one's own gas would
    // identify the user.
    let (exit, text) = match failure.kind.as_str() {
        "no_gas" => (
            Exit::Failed,
            "it has too little gas. Anybody can buy it more with `smt-node object fund POOL --gas \
             MONEY`",
        ),
        "rate_used_up" => {
            (Exit::Unfinished, "its callers have used up its rate of gas for the moment")
        }
        // The call expires with its transfer, and a signed state will soon show whether that has
        // run.
        "operation_expired" | "outcome_unknown" => return Ok(()),
        _ if failure.fields.contains_key("refused") => return unless_decided(&failure),
        _ => return Err(failure),
    };
    Err(Failure::text(
        exit,
        &failure.kind,
        format!("the node says that the pool cannot pay for the transfer: {text}"),
    ))
}

/// `spent` and `expired` are no errors, because a signed state will soon show whether this very
/// transfer has run.
fn unless_decided(failure: &Failure) -> Result<(), Failure> {
    let advice = match failure.kind.as_str() {
        "spent" | "expired" => return Ok(()),
        "fee_too_low" => "Once this transfer has expired, the same command pays the new fee",
        word if FULL.contains(&word) => {
            "`smt-node wallet unshield --amount all --again` works even in a full pool"
        }
        _ => "Try another node (--rpc URL)",
    };
    let text = format!(
        "the node says that the pool has refused the transfer: {}. {advice}",
        failure.message
    );
    Err(Failure::text(Exit::Failed, &failure.kind, text))
}

fn refused(error: DraftError) -> Failure {
    let kind = match error {
        DraftError::Insufficient { .. } => {
            let text = format!(
                "{error}\n`--amount all` pays what the fees leave. The public balance does not \
                 count; move money into the pool with: smt-node wallet shield --amount UNITS"
            );
            return Failure::text(Exit::Failed, ErrorKind::InsufficientFunds.word(), text);
        }
        DraftError::ObjectPayee => ErrorKind::BadAddress,
        DraftError::ZeroAmount => ErrorKind::AmountZero,
        DraftError::LongMemo => ErrorKind::MemoTooLong,
        _ => ErrorKind::Internal,
    };
    Failure::new(Exit::Failed, kind.word(), &error)
}
