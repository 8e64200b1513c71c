//! Makes payments for the wallet's commands.
//!
//! [`smt_client::Wallet`] does the signing and retrying.

use crate::IntoFailure as _;
use crate::failure::attempt_failure;
use crate::ids::{Once, Request};
use crate::network::Network;
use crate::receipts;
use crate::remote::Remote;
use smt_base::output::{Exit, Failure, one_line, say};
use smt_client::blocking::block_on;
use smt_client::{Connection, Error, Key, Payment, RequestStatus, Stage, State, Wallet};
use smt_types::crypto::SecretKey;
use smt_types::payment::Intent;
use smt_types::{Address, Amount, RequestId, SignedPayment};
use std::time::{Duration, Instant};

/// How to learn whether a revoked id has paid.
pub const SEARCH: &str = "search the column request_id of `smt-node archive export payments`, from \
    your order up to the revocation. If the network was restarted in between, search the old network's \
    export and restart.json too. Only if no other payment has this id, pay with --again or \
    another --id";

/// Sends the payments of one account in one network, until a deadline.
pub struct Sender<'a> {
    connection: Connection,
    network: &'a Network,
    payer: Address,
    started: Instant,
    timeout: Duration,
}

/// What a payment pays.
#[derive(Clone, Debug)]
pub struct Terms {
    /// The payee.
    pub payee: Address,
    /// The amount, or `None` for the whole balance less the fee.
    pub amount: Option<Amount>,
    /// A text for the payee, or a call of an object's method.
    pub memo: Vec<u8>,
}

impl Terms {
    /// Returns how the description of any payment of `amount` begins.
    #[must_use]
    pub fn start(amount: Option<Amount>) -> String {
        format!("pay {} to ", amount.map_or("all".to_owned(), |amount| amount.to_string()))
    }

    /// Describes the terms in one line, which differs for any other terms.
    #[must_use]
    pub fn describe(&self, network: &Network) -> String {
        let memo = match std::str::from_utf8(&self.memo) {
            Ok("") => String::new(),
            Ok(text) => format!("  {text:?}"),
            Err(_) => format!("  0x{}", hex::encode(&self.memo)),
        };
        format!("{}{}{memo}", Terms::start(self.amount), network.show(&self.payee))
    }

    /// Returns whether a payment has these terms. The whole balance can have been any amount.
    #[must_use]
    pub fn are_met_by(&self, payment: &Payment) -> bool {
        (payment.payee.raw(), &payment.memo) == (self.payee, &self.memo)
            && self.amount.is_none_or(|amount| amount.0 == payment.amount)
    }
}

impl<'a> Sender<'a> {
    /// Creates a sender for the account `payer`, whose calls together take at most `timeout`.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn new(
        remote: &Remote,
        network: &'a Network,
        payer: Address,
        timeout: Duration,
    ) -> Result<Sender<'a>, Failure> {
        let connection = remote.connection().map_err(Error::into_failure)?;
        Ok(Sender { connection, network, payer, started: Instant::now(), timeout })
    }

    /// Returns the time until the deadline.
    #[must_use]
    pub fn left(&self) -> Duration {
        self.timeout.saturating_sub(self.started.elapsed())
    }

    /// Chooses the id for the payment that `terms` describes, as [`Request::begin`] does, and
    /// prints it.
    ///
    /// # Errors
    /// As [`Request::begin`].
    pub fn begin(&self, terms: String, once: &Once) -> Result<Request, Failure> {
        let new_id = || block_on(self.connection.new_id(self.address(self.payer)));
        let request = Request::begin(self.network, &self.payer, terms, once, new_id)?;
        say(&format!("id {}", request.id));
        Ok(request)
    }

    /// Returns the account's balance less the fee, according to the endpoint.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn payable(&self, key: &SecretKey) -> Result<Amount, Failure> {
        block_on(self.wallet(key).payable()).map(Amount).map_err(Error::into_failure)
    }

    /// Returns whether the endpoint says that no payment has used `id`.
    ///
    /// # Errors
    /// No endpoint answers.
    pub fn is_unused(&self, id: RequestId) -> Result<bool, Failure> {
        let found = block_on(self.connection().requests(self.address(self.payer), &[id]));
        Ok(matches!(found.map_err(Error::into_failure)?.statuses[..], [RequestStatus::Unused]))
    }

    /// Pays under the request's id, and waits for the stage `wait`. If the id has already paid, and
    /// `is_same` accepts that payment, then that payment is the result.
    ///
    /// # Errors
    /// A failure for [`failed`].
    pub fn pay(
        &self,
        key: &SecretKey,
        request: &Request,
        terms: &Terms,
        is_same: impl Fn(&Payment) -> bool,
        wait: Stage,
    ) -> Result<Payment, Failure> {
        // A kept receipt still answers when the replicas have forgotten the id.
        let kept =
            (!request.is_new).then(|| receipts::by_id(self.network, &self.payer, request.id));
        let mut earlier = match kept.transpose()?.into_iter().flatten().find(&is_same) {
            Some(kept) => kept,
            None => {
                // An earlier attempt may have emptied the account. Ask to pay at least 1, so that
                // the library looks the id up before it reports insufficient funds.
                let all = || self.payable(key).map(|amount| amount.max(Amount(1)));
                let (payee, amount) =
                    (self.address(terms.payee), terms.amount.map_or_else(all, Ok)?);
                let wallet = self.wallet(key);
                match block_on(wallet.pay(payee, amount.0, &terms.memo, request.id, Stage::Final)) {
                    Ok(paid) => return self.reach(paid, wait),
                    Err(Error { kind, payment: Some(paid), .. })
                        if kind == "id_mismatch" && is_same(&paid) =>
                    {
                        *paid
                    }
                    Err(error) => return Err(failure(error)),
                }
            }
        };
        earlier.replayed = !request.is_new;
        self.reach(earlier, wait)
    }

    /// Cancels or revokes an id, as `intent` says. Returns the payment that has used it.
    ///
    /// # Errors
    /// A failure for [`failed`].
    pub fn end(&self, key: &SecretKey, id: RequestId, intent: Intent) -> Result<Payment, Failure> {
        let wallet = self.wallet(key);
        let used = if intent == Intent::Revoke {
            block_on(wallet.revoke(id))
        } else {
            block_on(wallet.cancel(id))
        };
        self.reach(used.map_err(failure)?, Stage::Final)
    }

    /// Looks up the id of a payment that was signed offline, submits the payment unless its id is
    /// used, and waits for the stage `wait`.
    ///
    /// # Errors
    /// A failure for [`failed`].
    pub fn submit(&self, signed: &SignedPayment, wait: Stage) -> Result<Payment, Failure> {
        let used = match receipts::by_hash(self.network, signed.payment.id())? {
            Some(mut kept) => {
                kept.replayed = true;
                kept
            }
            None => block_on(self.connection().submit(signed)).map_err(failure)?,
        };
        self.reach(used, wait)
    }

    /// Keeps a final payment's receipt, and waits for a later stage if it has moved money.
    fn reach(&self, payment: Payment, wait: Stage) -> Result<Payment, Failure> {
        receipts::keep(self.network, &payment);
        let wait = if payment.state == State::Paid { wait } else { Stage::Final };
        let reached = block_on(self.connection().reach(payment, wait));
        reached.map_err(|error| failure(error).with("signed", true))
    }

    fn connection(&self) -> Connection {
        self.connection.with_timeout(self.left())
    }

    fn wallet(&self, key: &SecretKey) -> Wallet {
        Wallet::new(&self.connection(), &Key::from(key.clone()))
    }

    fn address(&self, address: Address) -> smt_client::Address {
        smt_client::Address::new(self.network.hrp(), address)
    }
}

/// Ends a command whose payment has failed, as [`Request::failed`] does, with advice on how to give
/// the payment up.
#[must_use]
pub fn failed(request: Request, failure: Failure) -> Failure {
    let id = request.id;
    let advice =
        advice(&failure, &format!("wallet cancel {id}"), &format!("wallet cancel --revoke {id}"));
    request.failed(failure, &advice)
}

/// Tells the user what to do about a payment that is not settled, apart from repeating it. `cancel`
/// and `revoke` are the commands that cancel and revoke its id.
#[must_use]
pub fn advice(failure: &Failure, cancel: &str, revoke: &str) -> String {
    match failure.kind.as_str() {
        _ if failure.fields.contains_key("paid") => "It will not pay a second time".to_owned(),
        "too_old" => format!(
            "Another node may remember it. If none does, run `smt-node {revoke}`, and then {SEARCH}"
        ),
        "ended" => "First pin the new network with `smt-node network add`".to_owned(),
        "revoked" => {
            format!("It can never pay again. To learn whether it has paid before, {SEARCH}")
        }
        _ => format!("To give it up: smt-node {cancel}"),
    }
}

/// Words the error of a payment for the command line, whose advice differs from the library's.
fn failure(error: Error) -> Failure {
    let (used, is_refused) = (error.payment.clone(), error.refused && error.is_final);
    let text = match (error.kind.as_str(), &used) {
        _ if is_refused => Some(format!(
            "the object has refused the payment, so the amount comes back: {}",
            one_line(&error.message)
        )),
        ("id_mismatch", Some(other)) => Some(format!(
            "the id has paid {} to {} with other terms, so this payment can never happen",
            other.amount, other.payee
        )),
        ("cancelled", Some(_)) => Some("the id is cancelled, so it can never pay".to_owned()),
        ("revoked", Some(_)) => Some("the id is revoked".to_owned()),
        ("too_old", _) => Some(
            "the node says that the replicas have forgotten ids of that time, or have deleted the \
             receipt. If the id is new, the clock that made it is behind, or one seat is down while \
             another has just fetched its state"
                .to_owned(),
        ),
        ("insufficient_funds", _) => {
            Some("the node says that the balance is too low, counting the fee".to_owned())
        }
        _ => None,
    };
    let mut failure = attempt_failure(error);
    if let Some(text) = text {
        failure.fields.remove("message");
        (failure.message, failure.exit) = (text, Exit::Failed);
    }
    let Some(used) = used else { return failure };
    let failure = failure.with("id", &*used.id).with("seq", used.seq.to_string());
    match used.state {
        _ if is_refused => {
            failure.with("paid", false).with("reply_receipt", used.reply_receipt.map(hex::encode))
        }
        // An object may still refuse a final payment, so until it replies `paid` is null.
        State::Paid if failure.kind != "id_mismatch" => {
            failure.with("paid", (!used.payee.raw().is_object()).then_some(true))
        }
        _ => failure,
    }
}

/// Returns the line that explains that an earlier command has made a payment, or nothing. The line
/// begins with a line feed.
#[must_use]
pub fn resumed(is_resumed: bool, is_named: bool) -> &'static str {
    match (is_resumed, is_named) {
        (true, false) => "\nthis continued an earlier command; to pay again, repeat the command",
        (true, true) => "\nan earlier command with this id has paid it; nothing more was paid",
        (false, _) => "",
    }
}
