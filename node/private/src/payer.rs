//! The rules for payments from the pool.
//!
//! 1. A request continues the payment with its idempotency key, or else an equal payment whose outcome no command has shown.
//! 2. Transfers that earlier commands have left behind are sent first, because the new one would spend the same notes.
//! 3. A transfer is stored before it leaves the process, and sent until the signed log has it, or has another one with one of its notes.
//! 4. Only then is the payment's next transfer made. There are several if notes have to be merged, or if all are withdrawn.
//!
//! An endpoint could claim that a transfer has failed, and submit it later. So a refusal leaves the payment open, also one for lack of
//! gas or from a gateway's trial. Each attempt has a new key, so it does not matter whether an earlier one has used its seq.

use crate::choice::{Chosen, PoolKey};
use crate::journal::{Journal, Payment, Pending, Request, key_mismatch};
use crate::node::{Call, Node, not_shown};
use crate::reader::{Reader, open_for_payment};
use crate::report;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure, Report, say};
use smt_client::journal::MAX_KEY_BYTES;
use smt_pool::{
    Account, Data as _, Draft, DraftError, Order, Pool, PrivateAddress, Prover, SpendingKey, Status, Transfer,
};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount};
use smt_wallet::IntoFailure;
use smt_wallet::secret::{Seed, random};
use std::time::{Duration, Instant};

/// Most transfers that one command makes for a payment. Strangers can send an account any number of small notes.
const TRANSFERS_MAX: usize = 256;

/// How long an acknowledged transfer may be overdue in the log before it is submitted again.
const OVERDUE_MAX: Duration = Duration::from_secs(2);

/// The refusals of a pool that has no room for new notes.
const FULL: [&str; 2] = ["state_full", "tree_full"];

/// One command's work on an account's private payments. It holds the account's lock.
pub struct Payer<'a> {
    node: &'a Node,
    pool: Pool,
    pool_key: &'a PoolKey,
    key: SpendingKey,
    /// The public account of the same key.
    owner: Address,
    journal: Journal,
    reader: Reader<'a>,
    prover: Option<Prover>,
}

impl<'a> Payer<'a> {
    /// Waits for the account's lock, verifies the pool, and fetches the log.
    ///
    /// # Errors
    /// `busy`, those of [`verify`](crate::verify), or the node does not show the log.
    pub fn new(node: &'a Node, chosen: &'a Chosen, seed: &Seed) -> Result<Payer<'a>, Failure> {
        let journal = node.retry(|| Journal::try_lock(&node.dir(), seed))?;
        let (pool, reader) = open_for_payment(node, chosen)?;
        report::announce_fees(&pool);
        let (key, owner) = (SpendingKey::from_seed(seed.as_bytes()), smt_wallet::address_of(seed));
        Ok(Payer { node, pool, pool_key: &chosen.key, key, owner, journal, reader, prover: None })
    }

    /// Makes a payment, or continues the one that the request stands for. With `again`, an equal open payment is another one.
    ///
    /// # Errors
    /// While the payment can still happen, the exit code says that it is unfinished.
    pub fn pay(mut self, request: Request, again: bool) -> Result<Report, Failure> {
        let earlier = self.journal.earlier(&request)?.filter(|_| !again || request.idempotency_key.is_some());
        let is_resumed = earlier.is_some();
        if !is_resumed && let Some(key) = &request.idempotency_key {
            self.check_idempotency_key(key)?;
        }
        let mut payment =
            earlier.unwrap_or(Payment { id: random()?, request, pool: self.pool.address, ..Payment::default() });
        match self.complete(&mut payment) {
            Ok(()) => {
                let report = report::paid(self.node, &payment, is_resumed);
                Ok(Report { reported: Some(self.journal.closing(vec![payment])), ..report })
            }
            Err(mut failure) => {
                failure.reported = (failure.exit != Exit::Unfinished).then(|| self.journal.closing(vec![payment]));
                Err(failure)
            }
        }
    }

    /// Continues all open payments, and reports the outcome of each.
    ///
    /// # Errors
    /// `outcome_unknown` if one is still open.
    pub fn finish(mut self) -> Result<Report, Failure> {
        let mut outcomes = Vec::new();
        for mut payment in self.journal.open_payments()? {
            let outcome = self.complete(&mut payment);
            outcomes.push((payment, outcome));
        }
        report::finished(outcomes, self.journal)
    }

    fn check_idempotency_key(&self, key: &str) -> Result<(), Failure> {
        if !(1..=MAX_KEY_BYTES).contains(&key.len()) {
            let text = format!("an idempotency key has 1 to {MAX_KEY_BYTES} bytes");
            return Err(Failure::text(Exit::Failed, "invalid_value", text));
        }
        let public = self.node.network.journal(self.owner).by_key(key).map_err(IntoFailure::into_failure)?;
        public.map_or(Ok(()), |entry| Err(key_mismatch(&format!("the public payment {}", entry.id()))))
    }

    /// Fails for good only if none of the payment's transfers can still run.
    fn complete(&mut self, payment: &mut Payment) -> Result<(), Failure> {
        self.make_transfers(payment).map_err(|mut failure| {
            if payment.pending.is_some() || payment.is_complete {
                failure.exit = Exit::Unfinished;
                failure
                    .message
                    .push_str("\nthe payment is stored and may still happen; repeat the command to continue it");
            }
            if payment.paid > Amount::ZERO {
                failure.message.push_str(&format!("\n{} of it is paid", payment.paid));
            }
            failure
        })
    }

    fn make_transfers(&mut self, payment: &mut Payment) -> Result<(), Failure> {
        if payment.pool != self.pool.address && !payment.is_complete {
            let pool = self.node.network.show(&payment.pool);
            let text =
                format!("this payment was begun in another pool; go back to it with `smt-node wallet pool use {pool}`");
            return Err(Failure::text(Exit::Unfinished, "other_pool", text));
        }
        // Since the earlier command, the user may have made this payment in another way.
        if self.settle(payment)? == Status::Superseded {
            let text = "another payment has spent the notes of this one, which will never happen; sending it again makes a new payment";
            return Err(Failure::text(Exit::Failed, "superseded", text));
        }
        if payment.is_complete {
            return Ok(());
        }
        self.clear_way(payment)?;
        for _ in 0..TRANSFERS_MAX {
            payment.pending = self.prove_next(payment)?;
            payment.is_complete = payment.pending.is_none();
            self.journal.store(payment)?;
            if self.settle(payment)? == Status::Superseded {
                say("another wallet with this key has spent the same notes; trying others");
            }
            if payment.is_complete {
                return Ok(());
            }
        }
        let text = format!("the payment takes more than {TRANSFERS_MAX} transfers; repeat the command to continue it");
        Err(Failure::text(Exit::Unfinished, "unfinished", text))
    }

    /// Sends the transfers of other open payments. They stay open, since their own commands have yet to show their outcomes.
    fn clear_way(&mut self, payment: &Payment) -> Result<(), Failure> {
        for other in self
            .journal
            .open_payments()?
            .into_iter()
            .filter(|other| other.id != payment.id && other.pool == payment.pool)
        {
            let Some(pending) = &other.pending else { continue };
            let terms = report::terms(&other.request);
            say(&format!(
                "settling an open payment first: {terms}; `smt-node wallet private finish` shows its outcome"
            ));
            let Err(failure) = self.deliver(pending) else { continue };
            // Withdrawing everything is the way out of a full pool. It takes the other payment's notes.
            let needs_room = Transfer::from_bytes(&pending.transfer).is_ok_and(|stuck| stuck.spend.outputs.is_some());
            if !is_exit(&payment.request) || !needs_room {
                let text = format!("this payment waits for the earlier one of {terms}: {}", failure.message);
                return Err(Failure::text(Exit::Unfinished, "in_the_way", text));
            }
        }
        Ok(())
    }

    /// The payment's next transfer, or `None` if it has withdrawn all notes.
    fn prove_next(&mut self, payment: &mut Payment) -> Result<Option<Pending>, Failure> {
        let account = self.reader.log.scan(&self.key.viewing_key());
        let order = self.order(payment, &account)?;
        let draft = match Draft::new(&self.pool, &self.reader.log, &self.key, &account, &order) {
            Err(DraftError::Insufficient { .. } | DraftError::ZeroAmount) if payment.paid > Amount::ZERO => {
                return Ok(None);
            }
            draft => draft.map_err(refused)?,
        };
        say(if draft.is_merge { "proving a merge of two notes" } else { "proving the transfer" });
        let prover = self.prover.take().map_or_else(|| self.pool_key.prover(self.node), Ok)?;
        let transfer = self.prover.insert(prover).prove(&draft);
        let transfer = transfer.map_err(|error| Failure::new(Exit::Failed, "prover", &error))?.to_bytes();
        let is_last = !draft.is_merge && !matches!(order, Order::Exit { .. });
        Ok(Some(Pending { transfer, amount: draft.amount, fees: draft.fees, is_last }))
    }

    fn order(&self, payment: &mut Payment, account: &Account) -> Result<Order, Failure> {
        let Request { payee, amount, memo, .. } = payment.request.clone();
        if let Ok((_, payee)) = PrivateAddress::parse(&payee) {
            let amount = amount.unwrap_or_else(|| *payment.all.get_or_insert_with(|| self.all(account)));
            return Ok(Order::Send { payee, amount, memo });
        }
        let (_, payee) =
            Address::parse(&payee).map_err(|error| Failure::new(Exit::Failed, ErrorKind::BadAddress.word(), &error))?;
        Ok(match amount.or_else(|| self.rest(payment, account)) {
            Some(amount) => Order::Withdraw { payee, amount, memo },
            None => Order::Exit { payee, memo },
        })
    }

    /// What a withdrawal of everything has left to pay, if new notes have arrived and an exit would take more than that.
    fn rest(&self, payment: &mut Payment, account: &Account) -> Option<Amount> {
        let left =
            payment.all.get_or_insert(account.balance()).after_paying(payment.paid, payment.fees).unwrap_or_default();
        (account.at_hand() > left)
            .then(|| left.after_paying(self.pool.transfer_fee(), self.pool.fee).unwrap_or_default())
    }

    /// The most that a private payee can get. It is at least 1, so that an empty account is refused like any other that has too little.
    fn all(&self, account: &Account) -> Amount {
        let fee = self.pool.transfer_fee();
        account.spendable(fee).checked_sub(fee).unwrap_or_default().max(Amount(1))
    }

    /// Brings the pending transfer, if there is one, to its outcome. The journal need not record that, because the log does.
    fn settle(&mut self, payment: &mut Payment) -> Result<Status, Failure> {
        let status = payment.pending.as_ref().map_or(Ok(Status::Done), |pending| self.deliver(pending))?;
        if status == Status::Done {
            payment.advance()?;
        }
        payment.pending = None;
        Ok(status)
    }

    /// Sends a transfer until the log shows that it is no longer open. An endpoint may drop what it has acknowledged, and a second copy
    /// is harmless, because it spends the same notes.
    fn deliver(&mut self, pending: &Pending) -> Result<Status, Failure> {
        let damaged =
            |_| Failure::text(Exit::Failed, "damaged", "the journal has a transfer that this version cannot read");
        let transfer = Transfer::from_bytes(&pending.transfer).map_err(damaged)?;
        let (method, fuel) = (smt_pool::TRANSFER, smt_pool::TRANSFER_FUEL);
        let call = Call { object: self.pool.address, method, arguments: transfer.to_arguments(), fuel };
        let patience = self.node.lag().saturating_add(OVERDUE_MAX);
        let mut acknowledged: Option<Instant> = None;
        self.node.retry(|| {
            self.reader.refresh()?;
            let status = self.reader.log.status(&transfer);
            if status != Status::Open {
                return Ok(status);
            }
            if acknowledged.is_none_or(|at| at.elapsed() > patience) {
                let key = SecretKey::from_seed(*Seed::generate()?.as_bytes());
                self.node.submit(&key, &call, self.reader.time_us).or_else(explain)?;
                acknowledged = Some(Instant::now());
            }
            Err(not_shown("the transfer"))
        })
    }
}

fn is_exit(request: &Request) -> bool {
    request.amount.is_none() && !PrivateAddress::has_prefix(&request.payee)
}

/// Says what the user can do about a failed submission.
fn explain(failure: Failure) -> Result<(), Failure> {
    // These come from admission or from the run. The node's advice to pay with one's own gas would identify the user.
    let (exit, text) = match failure.kind.as_str() {
        "no_gas" => (
            Exit::Failed,
            "it has too little gas. Anybody can buy it more with `smt-node object fund POOL --gas AMOUNT`",
        ),
        "rate_used_up" => (Exit::Unfinished, "its callers have used up its rate of gas for the moment"),
        _ if failure.fields.contains_key("refused") => return unless_spent(&failure),
        _ => return Err(failure),
    };
    Err(Failure::text(exit, &failure.kind, format!("the node says that the pool cannot pay for the transfer: {text}")))
}

/// `spent` is no error, because the next signed state will show whether this very transfer has spent the notes.
fn unless_spent(failure: &Failure) -> Result<(), Failure> {
    let advice = match failure.kind.as_str() {
        "spent" => return Ok(()),
        word if FULL.contains(&word) => "`smt-node wallet unshield --amount all --again` works even in a full pool",
        _ => "Try another node (--rpc URL)",
    };
    let text = format!("the node says that the pool has refused the transfer: {}. {advice}", failure.message);
    Err(Failure::text(Exit::Failed, &failure.kind, text))
}

fn refused(error: DraftError) -> Failure {
    let kind = match error {
        DraftError::Insufficient { .. } => {
            let text = format!(
                "{error}\nthe public balance does not count; move money into the pool with: smt-node wallet shield --amount UNITS"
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
