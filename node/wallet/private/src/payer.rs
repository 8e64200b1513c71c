//! Makes payments from the shielded pool for the wallet's commands, in such a way that a crash, a
//! retry or a lying endpoint never causes a double payment.
//!
//! A [`Payment`] consists of transfers, whose outcomes the wallet reads from the pool's log in
//! [signed state](crate::node::Signed). The rules are:
//!
//! 1. A request continues the payment with the same id or, if it names none, an equal open payment.
//! 2. A transfer is stored in the journal before it is sent. It is resent until signed state proves
//!    that it has run, that another transfer has spent one of its notes (it is superseded), or that
//!    it has expired.
//! 3. Only then is the payment's next transfer made. A payment needs several transfers if small
//!    notes have to be merged first, or if all notes are withdrawn.
//! 4. A command that pays does not resend the transfers of other open payments, because the user
//!    may have paid those payees in another way since.
//!
//! An endpoint could claim that a transfer has failed, and submit it later. So a refusal leaves the
//! payment open, even if the reason is a lack of gas or a failed trial run at the gateway.
//!
//! Each resend wraps the transfer in a new operation that is signed with a new key. So it does not
//! matter whether an earlier operation has used up its seq.

use crate::journal::{Journal, Payment, Pending, Request, id_mismatch};
use crate::node::{Node, not_shown};
use crate::pool::NetworkPool;
use crate::reader::{Reader, open_for_payment};
use crate::report;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Report, say};
use smt_pool::{
    Account, Data as _, Draft, DraftError, Order, Pool, PrivateAddress, Prover, SpendingKey, Status,
};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount};
use smt_wallet::ids::Once;
use smt_wallet::receipts;
use smt_wallet::secret::Seeds;
use std::time::{Duration, Instant};

/// The maximum number of transfers that one command makes for a payment. A limit is needed because
/// anybody can send an account any number of small notes.
const TRANSFERS_MAX: usize = 256;

/// A transfer that an endpoint has acknowledged should appear in the pool's signed log within two
/// epochs. If it is still missing this much later, it is submitted again.
const OVERDUE_MAX: Duration = Duration::from_secs(2);

/// The error kinds with which a pool reports that it has no room for new notes.
const FULL: [&str; 2] = ["state_full", "tree_full"];

/// The error kinds `SUPERSEDED` and `EXPIRED` promise the user that a payment will never happen.
const SUPERSEDED: &str = "superseded";
const EXPIRED: &str = "expired";

/// What to do with a payment if the transfer that an earlier command made for it has expired.
#[derive(Clone, Copy, PartialEq, Eq)]
enum IfExpired {
    /// Make a new transfer, because the user has requested this same payment again.
    Renew,
    /// End the payment without making another transfer.
    GiveUp,
}

/// Returns a key that has gas in the pool's shard, after buying it some if necessary.
pub type BuyGas<'a> = &'a dyn Fn() -> Result<SecretKey, Failure>;

/// Makes an account's private payments for one command, while holding the account's lock.
pub struct Payer<'a> {
    node: &'a Node,
    pool: Pool,
    named: &'a NetworkPool,
    key: SpendingKey,
    owner: Address,
    journal: Journal,
    reader: Reader<'a>,
    prover: Option<Prover>,
    /// The function that provides `gas_key`. It is called once, when a transfer first needs gas.
    buy_gas: Option<BuyGas<'a>>,
    /// The key that signs the transfers and pays their gas, if the user has chosen one.
    gas_key: Option<SecretKey>,
}

impl<'a> Payer<'a> {
    /// Waits for the account's lock, and fetches the pool's log.
    ///
    /// # Errors
    /// `busy` if another command keeps the lock, or the node does not serve the log.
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
        let (prover, buy_gas, gas_key) = (None, None, None);
        Ok(Payer { node, pool, named, key, owner, journal, reader, prover, buy_gas, gas_key })
    }

    /// Lets a key pay for the transfers, so that they run even if the pool has no gas. Everybody
    /// can then see that this key has made them. `buy_gas` is called only if there is something to
    /// send, so an invalid or completed payment costs nothing.
    #[must_use]
    pub fn with_gas(self, buy_gas: Option<BuyGas<'a>>) -> Payer<'a> {
        Payer { buy_gas, ..self }
    }

    fn ensure_gas(&mut self) -> Result<(), Failure> {
        if let Some(buy_gas) = self.buy_gas.take() {
            self.gas_key = Some(buy_gas()?);
        }
        Ok(())
    }

    /// Makes a payment, or continues the earlier one that `request` and `once` select.
    ///
    /// # Errors
    /// As long as the payment can still happen, the error has the exit code `Exit::Unfinished`.
    pub fn pay(mut self, request: Request, once: &Once) -> Result<Report, Failure> {
        let named = once.named()?;
        let earlier = self.journal.earlier(&request, named)?.filter(|_| !once.again);
        // Only the kept receipts are searched, because asking a node would reveal the id.
        if let (None, Some(id)) = (&earlier, named)
            && !receipts::by_id(&self.node.network, &self.owner, id)?.is_empty()
        {
            return Err(id_mismatch("a public payment"));
        }
        let (is_resumed, is_named) = (earlier.is_some(), named.is_some());
        let id = named.unwrap_or_else(smt_client::new_id);
        let mut payment =
            earlier.unwrap_or(Payment { id, is_named, request, ..Payment::default() });
        say(&format!("id {}", payment.id));
        match self.complete(&mut payment, IfExpired::Renew) {
            Ok(()) => {
                let account = || self.reader.log.scan(&self.key.viewing_key());
                let left = payment.request.amount.is_none().then(|| account().balance());
                let report =
                    report::paid(self.node, &self.pool, &payment, (is_resumed, is_named), left);
                Ok(Report { reported: Some(self.journal.closing(vec![payment])), ..report })
            }
            Err(failure) => {
                // A final error closes the payment too. After any other it stays open.
                let is_final = failure.exit != Exit::Unfinished;
                let mut failure =
                    failure.with("request_id", payment.id.to_string()).with("final", is_final);
                failure.reported = is_final.then(|| self.journal.closing(vec![payment]));
                Err(failure)
            }
        }
    }

    /// Continues all open payments that have not expired, and reports the outcome of each.
    ///
    /// # Errors
    /// `outcome_unknown` if any payment is still open afterwards.
    pub fn finish(mut self) -> Result<Report, Failure> {
        let mut outcomes = Vec::new();
        for mut payment in self.journal.open_payments()? {
            let outcome = self.complete(&mut payment, IfExpired::GiveUp);
            outcomes.push((payment, outcome));
        }
        report::finished(&self.pool, outcomes, self.journal)
    }

    /// Drives a payment to completion. An error is final only if the payment has paid nothing and
    /// none of its transfers can still run.
    fn complete(&mut self, payment: &mut Payment, if_expired: IfExpired) -> Result<(), Failure> {
        self.make_transfers(payment, if_expired).map_err(|mut failure| {
            if !payment.can_be_void() {
                failure.exit = Exit::Unfinished;
                // The error kind may come from the untrusted endpoint. Replace the two kinds that
                // would promise the user that the payment will never happen.
                if [SUPERSEDED, EXPIRED].contains(&failure.kind.as_str()) {
                    "outcome_unknown".clone_into(&mut failure.kind);
                }
                failure.message.push_str(
                    "\nthe payment is stored and may still happen; repeat the command to continue \
                     it",
                );
                failure.message.extend(report::expiry(payment).map(|time| {
                    format!(
                        "\nto drop it, wait until {time}; `smt-node wallet open --finish` then \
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
        // First find out the outcome of any transfer that an earlier command has left pending. If
        // that transfer can no longer run, the payment may end here instead of getting a new
        // transfer, because the user may have paid in another way meanwhile.
        let (expires_ms, status) = (payment.expires_ms(), self.settle(payment)?);
        // The user was told that the payment can be dropped once its pending transfer expires. So
        // after that time the payment counts as late, even if that transfer has run and further
        // transfers are needed.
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
            // The payment is partly paid, which happens only when the whole balance is withdrawn.
            // Mark it as complete, so that reusing its id cannot pay again.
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

    /// Builds and proves the payment's next transfer, or returns `None` if the payment has already
    /// withdrawn all notes.
    fn prove_next(&mut self, payment: &mut Payment) -> Result<Option<Pending>, Failure> {
        let account = self.reader.log.scan(&self.key.viewing_key());
        let order = self.order(payment, &account)?;
        let time_ms = self.reader.state.time_us / 1_000;
        // If two notes do not cover the order, the draft is a merge, which joins two notes and pays
        // the payee nothing.
        let draft =
            match Draft::new(&self.pool, &self.reader.log, &self.key, &account, &order, time_ms) {
                Err(DraftError::Insufficient { .. } | DraftError::ZeroAmount)
                    if payment.paid > Amount::ZERO =>
                {
                    return Ok(None);
                }
                draft => draft.map_err(draft_failure)?,
            };
        self.ensure_gas()?;
        let prover = self.prover.take().map_or_else(|| self.named.prover(self.node), Ok)?;
        say(if draft.is_merge { "proving a merge of two notes" } else { "proving the transfer" });
        let transfer = self.prover.insert(prover).prove(&draft);
        let transfer =
            transfer.map_err(|error| Failure::new(Exit::Failed, "prover", &error))?.to_bytes();
        // An exit withdraws at most two notes, so exits repeat until nothing is left to withdraw.
        let is_last = !draft.is_merge && !matches!(order, Order::Exit { .. });
        Ok(Some(Pending { transfer, amount: draft.amount, fees: draft.fees, is_last }))
    }

    fn order(&self, payment: &mut Payment, account: &Account) -> Result<Order, Failure> {
        let Request { payee, amount, memo, .. } = payment.request.clone();
        if let Ok((_, payee)) = PrivateAddress::parse(&payee) {
            // No amount means everything. `payment.all` fixes that amount at the first transfer.
            let amount = amount.unwrap_or_else(|| {
                *payment.all.get_or_insert_with(|| self.max_private_amount(account))
            });
            return Ok(Order::Send { payee, amount, memo });
        }
        let (_, payee) = Address::parse(&payee)
            .map_err(|error| Failure::new(Exit::Failed, ErrorKind::BadAddress.word(), &error))?;
        Ok(match amount.or_else(|| self.remaining_withdrawal(payment, account)) {
            Some(amount) => Order::Withdraw { payee, amount, memo },
            None => Order::Exit { payee, memo },
        })
    }

    /// Keeps a request to withdraw everything from taking notes that arrived after the withdrawal
    /// began.
    ///
    /// Such a withdrawal normally uses exits, which are transfers that withdraw whole notes. If the
    /// next exit would take more than is left of the original balance, this returns the exact
    /// amount to withdraw instead.
    fn remaining_withdrawal(&self, payment: &mut Payment, account: &Account) -> Option<Amount> {
        let left = payment
            .all
            .get_or_insert(account.balance())
            .after_paying(payment.paid, payment.fees)
            .unwrap_or_default();
        // `at_hand` is the value of the two largest notes, which the next exit would spend.
        (account.at_hand() > left)
            .then(|| left.after_paying(self.pool.transfer_fee(), self.pool.fee).unwrap_or_default())
    }

    /// Returns the largest amount that a private payee can receive. The result is at least 1, so
    /// that an empty account gets the usual error about insufficient funds.
    fn max_private_amount(&self, account: &Account) -> Amount {
        let fee = self.pool.transfer_fee();
        // `spendable` is the notes' value after the fees for merging them. The transfer to the
        // payee then costs one more fee.
        account.spendable(fee).checked_sub(fee).unwrap_or_default().max(Amount(1))
    }

    /// Delivers the pending transfer, applies its outcome to `payment`, and returns that outcome.
    /// Returns `Status::Done` if no transfer is pending. The journal need not be updated, because
    /// after a crash the outcome can be read from the pool's log again.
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

    /// Submits a transfer repeatedly until the pool's log shows its outcome. An endpoint may drop a
    /// transfer that it has acknowledged, and a second copy is harmless because it spends the same
    /// notes.
    fn deliver(&mut self, pending: &Pending) -> Result<Status, Failure> {
        let transfer = pending.transfer()?;
        if self.reader.status(&transfer) == Status::Open {
            self.ensure_gas()?;
        }
        let gas_key = self.gas_key.as_ref();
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
                    .submit(self.pool.address, &transfer, self.reader.state.time_us, gas_key)
                    .or_else(|failure| explain_submit_error(failure, gas_key.is_some()))?;
                acknowledged = Some(Instant::now());
            }
            Err(not_shown("the transfer"))
        })
    }
}

/// Adds advice to a failed submission, or returns `Ok` if the caller should just wait for signed
/// state.
fn explain_submit_error(failure: Failure, has_gas_key: bool) -> Result<(), Failure> {
    // The gas errors can arise when the call is admitted or when it runs. The node's message
    // advises callers to pay with their own gas, but does not say that this identifies them.
    let (exit, text) = match failure.kind.as_str() {
        "no_gas" if has_gas_key => {
            let text = "the key's gas is used up; repeat the command to buy more";
            return Err(Failure::text(Exit::Failed, &failure.kind, text));
        }
        "no_gas" => (
            Exit::Failed,
            "it has too little gas. Anybody can buy it more with `smt-node object fund POOL \
             --gas-money MONEY`",
        ),
        "rate_used_up" => {
            (Exit::Unfinished, "its callers have used up its rate of gas for the moment")
        }
        // The call expires no later than its transfer, and signed state will soon show whether the
        // transfer has run.
        "operation_expired" | "outcome_unknown" => return Ok(()),
        _ if failure.fields.contains_key("refused") => return explain_refusal(&failure),
        _ => return Err(failure),
    };
    Err(Failure::text(
        exit,
        &failure.kind,
        format!(
            "the node says that the pool cannot pay for the transfer: {text}\nto withdraw anyway, \
             use `wallet unshield --gas-from KEY`, which publicly links the withdrawal to that key"
        ),
    ))
}

/// Turns the pool's refusal of a transfer into an error with advice. The refusals `spent` and
/// `expired` return `Ok`, because an earlier copy of the same transfer may have run. Signed state
/// will soon show whether it has.
fn explain_refusal(failure: &Failure) -> Result<(), Failure> {
    let advice = match failure.kind.as_str() {
        "spent" | "expired" => return Ok(()),
        "fee_too_low" => "Once this transfer has expired, the same command pays the new fee",
        word if FULL.contains(&word) => {
            "`smt-node wallet unshield --amount all --again` works even in a full pool"
        }
        _ => "Try another node (--rpc URL)",
    };
    let text = format!(
        "the node says that the pool would not take the transfer: {}. {advice}",
        failure.message
    );
    Err(Failure::text(Exit::Failed, &failure.kind, text))
}

fn draft_failure(error: DraftError) -> Failure {
    let kind = match error {
        DraftError::Insufficient { .. } => {
            let text = format!(
                "{error}\n`--amount all` pays what the fees leave. The public balance does not \
                 count; move money into the pool with: smt-node wallet shield --amount UNITS"
            );
            return Failure::text(Exit::Failed, ErrorKind::InsufficientFunds.word(), text);
        }
        DraftError::ObjectPayee => ErrorKind::BadAddress,
        DraftError::ZeroAmount | DraftError::LongMemo => ErrorKind::InvalidTerms,
        _ => ErrorKind::Internal,
    };
    Failure::new(Exit::Failed, kind.word(), &error)
}
