//! Deposits public money into the shielded pool, for `smt-node wallet shield`.
//!
//! A deposit is an ordinary public payment to the pool. Its memo specifies the owner of the new
//! note, in a form that others cannot read.
//!
//! An account has two journals, one for public payments and one for private payments. A deposit is
//! recorded in the public journal and is retried like any public payment. The private journal is
//! used only for its lock, and to check that no private payment has the same idempotency key.

use crate::journal::Journal;
use crate::node::{Node, before_payment};
use crate::pool::NetworkPool;
use crate::report;
use smt_base::output::{Exit, Failure, Report, Reported};
use smt_client::journal::{Entry, JournalError};
use smt_client::send::{Patience, Progress, Request};
use smt_pool::{Pool, SpendingKey};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount};
use smt_wallet::secret::{Seeds, random};
use smt_wallet::send::Sender;
use smt_wallet::{IntoFailure, ReportedPayments};
use std::time::Duration;

/// What the user wants to move into the pool.
#[derive(Clone, Debug)]
pub struct Deposit {
    /// The amount, or `None` for the whole public balance less the network's fee. The pool deducts
    /// its storage fee from this amount.
    pub amount: Option<Amount>,
    /// All requests with the same idempotency key refer to the same payment.
    pub idempotency_key: Option<String>,
    /// How far back to search for a payment that another device has made with the same idempotency
    /// key.
    pub idempotency_period: Duration,
    /// Pay again even if an equal deposit is unfinished.
    pub again: bool,
}

/// Makes a deposit, or continues one that an earlier command began, and waits for proof that the
/// pool has accepted or refused it. `named` is the pool that the network's genesis names.
///
/// # Errors
/// `deposit_too_small`, a refusal by the pool, or any error of a public payment. It also fails if
/// the endpoint cannot prove that the pool exists and is ready for deposits.
pub fn shield(
    node: &Node,
    named: &NetworkPool,
    seeds: &Seeds,
    deposit: &Deposit,
) -> Result<Report, Failure> {
    // Without the lock, two commands could choose different memos for one idempotency key, or the
    // same memo for two deposits.
    let lock =
        node.retry(|| Journal::try_lock(&crate::node::journals_dir(node.network()), seeds))?;
    // Look for the idempotency key in the private journal only if the public journal does not have
    // it, which means that the deposit is new. If we always looked, an unreadable private journal
    // would make an unfinished deposit look as if it had failed.
    let public = node.network.journal(smt_wallet::address_of(&seeds.public));
    if let Some(key) = &deposit.idempotency_key
        && public.by_key(key).map_err(IntoFailure::into_failure)?.is_none()
    {
        lock.check_unused(key)?;
    }
    // `head` proves that the pool is ready, and `priced` fetches its current fees. `before_payment`
    // marks an error as not final, because an earlier command may have sent this deposit.
    let pool =
        node.retry(|| named.head(node)).and_then(|_| named.priced(node)).map_err(before_payment)?;
    let key = SecretKey::from_seed(*seeds.public.as_bytes());
    let request = deposit.request(node, &pool, seeds)?;
    // A resumed deposit pays the storage fee that is recorded in its memo, not the current fee. The
    // memo records the fee as `doublings`, the number of times that the base fee is doubled.
    let named_in_memo = smt_pool::Deposit::from_memo(&String::from_utf8_lossy(&request.memo));
    let pool =
        Pool { doublings: named_in_memo.map_or(pool.doublings, |memo| memo.doublings), ..pool };
    report::announce_fees(&pool);
    let note = request
        .amount
        .checked_sub(pool.storage_fee())
        .filter(|_| request.amount >= pool.least_deposit());
    let note = note.ok_or_else(|| {
        let text = format!(
            "this pool takes deposits of at least {}, not {}",
            pool.least_deposit(),
            request.amount
        );
        Failure::text(Exit::Failed, "deposit_too_small", text)
    })?;

    let sender = Sender::new(&node.remote, &node.network, key.public().address());
    let shown = |seq| {
        Box::new(ReportedDeposit {
            payments: ReportedPayments(sender.journal.clone(), vec![seq]),
            _lock: lock,
        }) as _
    };
    // For a payment to an object, waiting for `Credited` means waiting for the object's reply.
    match sender.send(&key, &request, Patience::new(Progress::Credited, node.timeout)) {
        Ok(sent) => Ok(Report {
            reported: Some(shown(sent.entry.seq())),
            ..report::shielded(node, &pool, &sent, note)
        }),
        Err(error) => {
            // `settled` returns the payment's seq if the error is its final outcome. Only then is
            // the payment marked as reported.
            let (reported, mut failure) = (error.settled().map(shown), error.into_failure());
            failure.reported = reported;
            Err(failure)
        }
    }
}

impl Deposit {
    /// Builds the public payment request. Memos are random, so a request that continues an earlier
    /// payment reuses that payment's memo.
    fn request(&self, node: &Node, pool: &Pool, seeds: &Seeds) -> Result<Request, Failure> {
        let (payer, key) = (
            smt_wallet::address_of(&seeds.public),
            SpendingKey::from_seed(seeds.private.as_bytes()),
        );
        let earlier =
            self.earlier(node, payer, &pool.address).map_err(IntoFailure::into_failure)?;
        let earlier = earlier.map(|entry| entry.signed.payment);
        let amount = match self.amount.or(earlier.as_ref().map(|payment| payment.amount)) {
            Some(amount) => amount,
            None => Sender::new(&node.remote, &node.network, payer)
                .payable(&payer, Patience::new(Progress::Final, node.timeout))
                .map_err(IntoFailure::into_failure)?,
        };
        let memo = match earlier {
            Some(payment) => payment.memo.to_vec(),
            // The memo hides the new note's owner, and records the storage fee as `doublings`.
            None => key.viewing_key().deposit_memo(&payer, &random()?, pool.doublings).into_bytes(),
        };
        let (idempotency_key, idempotency_period) =
            (self.idempotency_key.clone(), self.idempotency_period);
        Ok(Request {
            idempotency_key,
            idempotency_period,
            ..Request::new(pool.address, amount, memo)
        })
    }

    /// Finds the earlier public payment that this deposit continues. That is the payment with the
    /// same idempotency key or, without a key, an equal deposit whose outcome has not been printed
    /// yet.
    fn earlier(
        &self,
        node: &Node,
        payer: Address,
        pool: &Address,
    ) -> Result<Option<Entry>, JournalError> {
        let journal = node.network.journal(payer);
        let is_equal = |Entry { signed, key }: &Entry| {
            key.is_none()
                && signed.payment.payee == *pool
                && self.amount.is_none_or(|amount| amount == signed.payment.amount)
        };
        match &self.idempotency_key {
            Some(key) => journal.by_key(key),
            None if self.again => Ok(None),
            None => Ok(journal.open_entries()?.into_iter().find(is_equal)),
        }
    }
}

/// A handle that marks the deposit as reported in the public journal once the command has printed
/// its outcome. It holds the account's lock until then.
#[derive(Debug)]
struct ReportedDeposit {
    payments: ReportedPayments,
    _lock: Journal,
}

impl Reported for ReportedDeposit {
    fn note(&self) -> Result<(), Failure> {
        self.payments.note()
    }
}
