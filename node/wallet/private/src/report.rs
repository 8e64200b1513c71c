//! Builds the output of the wallet's commands for private payments.

use crate::journal::{Journal, Payment, Pending, Request};
use crate::node::{Node, journals_dir};
use crate::pool::NetworkPool;
use crate::reader::Reader;
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report, lines, say};
use smt_pool::{Event, EventKind, Pool, PrivateAddress, Status, ViewingKey};
use smt_types::{Amount, PaymentId};
use smt_wallet::network::Network;
use smt_wallet::secret::Seeds;
use smt_wallet::send::resumed;
use std::time::{Duration, UNIX_EPOCH};

const VERIFIED: &str = "final; verified in the pool's signed state";

/// The last second that RFC 3339 can represent.
const TIME_MAX: Duration = Duration::from_secs(253_402_300_799);

/// Reports the pool's address, program, fees and usage, and how its key for proofs was made: from
/// public secrets (`insecure`), by one person (`solo`), or in a multi-party `ceremony`.
///
/// # Errors
/// The pool does not appear in signed state.
pub fn pool(node: &Node, named: &NetworkPool) -> Result<Report, Failure> {
    let ((head, _), pool, key) =
        (node.retry(|| named.head(node))?, named.priced(node)?, named.verifying_key()?);
    let (address, trust) = (node.network.show(&pool.address), key.trust());
    let word = match (key.is_insecure(), key.is_solo()) {
        (true, _) => "insecure",
        (_, true) => "solo",
        _ => "ceremony",
    };
    let (program, fee, least) =
        (smt_pool::program_hash(), pool.storage_fee(), pool.least_deposit());
    let gas_fee = pool.gas_fee();
    let human = format!(
        "pool           {address}\nprogram        {program}, sealed\nkey            \
         {trust}\nshielded       {}\nentries        {}\nstorage fee    {fee}\ngas fee        \
         {gas_fee}\nleast deposit  {least}",
        head.shielded, head.entries
    );
    let json = json!({
        "pool": address,
        "program": program.to_string(),
        "key": word,
        "shielded": head.shielded.to_string(),
        "entries": head.entries,
        "storage_fee": fee.to_string(),
        "gas_fee": gas_fee.to_string(),
        "least_deposit": least.to_string(),
    });
    Ok(Report::new(human, json))
}

/// Reports an account's private balance. If `owner` is given, the report also lists this wallet's
/// open payments that can still reduce the balance.
///
/// # Errors
/// The node does not serve the log, or the journal is damaged.
pub fn balance(
    node: &Node,
    pool: &NetworkPool,
    key: &ViewingKey,
    owner: Option<&Seeds>,
) -> Result<Report, Failure> {
    let reader = Reader::open(node, pool)?;
    let (account, pool, time_us) =
        (reader.log.scan(key), node.network.show(&pool.address), reader.state.time_us);
    let (balance, notes) = (account.balance(), account.notes.len());
    let mut open = owner.map_or(Ok(Vec::new()), |seeds| {
        Journal::unlocked(&journals_dir(node.network()), seeds).open_payments()
    })?;
    let can_run = |pending: &Pending| {
        pending.transfer().is_ok_and(|transfer| reader.status(&transfer) == Status::Open)
    };
    open.retain(|payment| payment.pending.as_ref().is_some_and(can_run));
    let (open_lines, open): (Vec<_>, Vec<_>) = open.iter().map(open_payment).unzip();

    let mut all = vec![format!(
        "private balance {balance}, in {notes} {}",
        if notes == 1 { "note" } else { "notes" }
    )];
    all.extend(open_lines.iter().map(|line| format!("not deducted yet: {line}")));
    all.extend([
        format!("verified in the signed state of {}", time(Duration::from_micros(time_us))),
        format!("pool {pool}"),
    ]);
    let json = json!({
        "address": key.address().to_bech32(node.network.hrp()),
        "balance": balance.to_string(),
        "notes": notes,
        "pool": pool,
        "time_us": time_us.to_string(),
        "open": open,
    });
    Ok(Report::new(lines(all), json))
}

/// Returns a line of text and a JSON object for each private payment whose outcome has not been
/// printed yet. This reads only the local journal.
///
/// # Errors
/// The journal is damaged.
pub fn open_payments(network: &Network, seeds: &Seeds) -> Result<Vec<(String, Value)>, Failure> {
    Ok(Journal::unlocked(&journals_dir(network), seeds)
        .open_payments()?
        .iter()
        .map(open_payment)
        .collect())
}

fn open_payment(payment: &Payment) -> (String, Value) {
    let (Request { payee, amount, memo }, expiry) = (&payment.request, expiry(payment));
    let until =
        expiry.as_ref().map(|time| format!(", with the deadline {time}")).unwrap_or_default();
    let json = json!({
        "payee": payee,
        "amount": amount.or(payment.all).map(|amount| amount.to_string()),
        "memo": hex::encode(memo),
        "request_id": payment.id.to_string(),
        "expires": expiry,
    });
    (format!("a private payment of {}{until}", describe_request(&payment.request)), json)
}

pub(crate) fn expiry(payment: &Payment) -> Option<String> {
    payment.expires_ms().map(Duration::from_millis).map(time)
}

/// Reports an account's history in the pool, newest first.
///
/// # Errors
/// The node does not serve the log.
pub fn history(node: &Node, pool: &NetworkPool, key: &ViewingKey) -> Result<Report, Failure> {
    let history = Reader::open(node, pool)?.log.scan(key).history;
    let (texts, entries): (Vec<_>, Vec<_>) =
        history.iter().rev().map(|entry| format_event(node, pool, entry)).unzip();
    let human = if texts.is_empty() { "no private payments".to_owned() } else { lines(texts) };
    Ok(Report::new(human, json!({ "pool": node.network.show(&pool.address), "entries": entries })))
}

fn format_event(
    node: &Node,
    pool: &NetworkPool,
    Event { entry, time_ms, amount, fees, kind }: &Event,
) -> (String, Value) {
    let (word, sign, payee, memo) = match kind {
        EventKind::Deposited => ("shielded", "+", None, ""),
        EventKind::Received { memo } => ("received", "+", None, memo.as_str()),
        EventKind::Sent { payee } => {
            ("sent", "-", payee.map(|payee| payee.to_bech32(node.network.hrp())), "")
        }
        EventKind::Withdrawn { payee, memo, .. } => {
            ("unshielded", "-", Some(node.network.show(payee)), memo.as_str())
        }
        // The account has paid only itself, to join two notes into one.
        EventKind::Merged => ("merged", "", None, ""),
    };
    let id = match kind {
        EventKind::Withdrawn { number, .. } => {
            Some(PaymentId::of_message(&pool.address, *number).to_string())
        }
        _ => None,
    };
    let mut text = format!("{}  {sign}{amount} {word}", time(Duration::from_millis(*time_ms)));
    text.extend(payee.as_ref().map(|payee| format!(" to {payee}")));
    text.extend((*fees > Amount::ZERO).then(|| format!("  fee {fees}")));
    text.extend((!memo.is_empty()).then(|| format!("  {memo:?}")));
    text.extend(id.as_ref().map(|id| format!("  payment {id}")));
    let json = json!({
        "entry": entry,
        "time_us": time_ms.saturating_mul(1_000).to_string(),
        "kind": word,
        "amount": amount.to_string(),
        "fee": fees.to_string(),
        "payee": payee,
        "memo": hex::encode(memo),
        "id": id,
    });
    (text, json)
}

/// Formats a time as RFC 3339. The time is capped at `TIME_MAX`, so that formatting cannot fail.
fn time(since_1970: Duration) -> String {
    humantime::format_rfc3339_seconds(
        UNIX_EPOCH.checked_add(since_1970.min(TIME_MAX)).unwrap_or(UNIX_EPOCH),
    )
    .to_string()
}

/// Prints the fees, unless the network has none. Commands call this before they sign or prove
/// anything.
pub(crate) fn announce_fees(pool @ Pool { fee, .. }: &Pool) {
    if *fee > Amount::ZERO {
        say(&format!(
            "this pool charges {} for the storage of each deposit or transfer and {} for the gas \
             of each transfer, and the network charges {fee} for each payment in or out",
            pool.storage_fee(),
            pool.gas_fee()
        ));
    }
}

/// Reports a completed deposit. `paid` is the public payment to the pool, and `pool` has the fees
/// that it has paid. `is_named` tells whether the user has named its id.
pub(crate) fn shielded(
    node: &Node,
    pool: &Pool,
    paid: &smt_client::Payment,
    is_named: bool,
) -> Report {
    let (id, fee, storage_fee) = (&paid.id, pool.fee, pool.storage_fee().0);
    let note = paid.amount.saturating_sub(storage_fee);
    let mut human = format!("shielded {note}\n{VERIFIED}");
    human.extend(
        (fee.0 > 0 || storage_fee > 0).then(|| format!("\nfee {fee}, storage fee {storage_fee}")),
    );
    human.push_str(&format!("\npayment {id}{}", resumed(paid.replayed, is_named)));
    let json = json!({
        "id": id,
        "stage": "final",
        "paid": true,
        "pool": node.network.show(&pool.address),
        "amount": paid.amount.to_string(),
        "shielded": note.to_string(),
        "fee": fee.to_string(),
        "storage_fee": storage_fee.to_string(),
        "resumed": paid.replayed,
    });
    Report::new(human, json)
}

fn ids(pool: &Pool, payment: &Payment) -> Vec<String> {
    payment
        .withdrawals
        .iter()
        .map(|number| PaymentId::of_message(&pool.address, *number).to_string())
        .collect()
}

/// Reports a completed payment. `is_resumed` tells whether an earlier command began it, and
/// `is_named` whether this one has named its id. `left` is the remaining balance after a request to
/// pay everything.
pub(crate) fn paid(
    node: &Node,
    pool: &Pool,
    payment: &Payment,
    (is_resumed, is_named): (bool, bool),
    left: Option<Amount>,
) -> Report {
    let Payment { request: Request { payee, memo, .. }, transfers, paid, fees, .. } = payment;
    let mut human = if PrivateAddress::has_prefix(payee) {
        format!("paid {paid} in private to {payee}\n{VERIFIED}")
    } else {
        format!(
            "unshielded {paid} to {payee}\n{VERIFIED}. The payee can spend it within a few epochs"
        )
    };
    human.extend((*fees > Amount::ZERO).then(|| format!("\nfee {fees}")));
    let ids = ids(pool, payment);
    human.extend(ids.iter().map(|id| {
        format!("\npayment {id}; its receipt: smt-node wallet receipt {id} --at {payee}")
    }));
    human.extend(left.filter(|left| *left > Amount::ZERO).map(|left| {
        format!(
            "\n{left} is left; a note stays if it is worth no more than the fee of spending it, \
             or if the payment has not reached it"
        )
    }));
    human.push_str(resumed(is_resumed, is_named));
    let json = json!({
        "stage": "final",
        "paid": true,
        "pool": node.network.show(&pool.address),
        "payee": payee,
        "amount": paid.to_string(),
        "fee": fees.to_string(),
        "memo": hex::encode(memo),
        "transfers": transfers,
        "resumed": is_resumed,
        "request_id": payment.id.to_string(),
        "ids": ids,
        "left": left.map(|left| left.to_string()),
    });
    Report::new(human, json)
}

/// Reports the outcomes of the open payments, for `smt-node wallet open --finish`. Payments that
/// are paid or have failed for good are closed in the journal once the report is printed. If any
/// outcome is still unknown, the report is returned as the error `outcome_unknown`.
pub(crate) fn finished(
    pool: &Pool,
    outcomes: Vec<(Payment, Result<(), Failure>)>,
    journal: Journal,
) -> Result<Report, Failure> {
    let (mut texts, mut payments, mut ended) = (Vec::new(), Vec::new(), Vec::new());
    for (payment, outcome) in outcomes {
        let is_open = outcome.as_ref().is_err_and(|failure| failure.exit == Exit::Unfinished);
        let (word, text) = match outcome {
            Ok(()) => ("paid", format!("paid {}; {VERIFIED}", payment.paid)),
            Err(failure) if is_open => ("unknown", format!("still open: {}", failure.message)),
            Err(failure) => ("void", format!("not paid: {}", failure.message)),
        };
        let Request { payee, amount, memo } = &payment.request;
        texts.push(format!("{}\n  {text}", describe_request(&payment.request)));
        payments.push(json!({
            "payee": payee,
            "amount": amount.unwrap_or(payment.paid).to_string(),
            "memo": hex::encode(memo),
            "request_id": payment.id.to_string(),
            "outcome": word,
            "ids": ids(pool, &payment),
        }));
        ended.extend((!is_open).then_some(payment));
    }
    let human =
        if texts.is_empty() { "no open private payments".to_owned() } else { texts.join("\n") };
    if ended.len() == payments.len() {
        return Ok(Report {
            human,
            json: json!({ "payments": payments }),
            reported: Some(journal.closing(ended)),
        });
    }
    let text = format!("some private payments are still open\n{human}");
    let mut failure =
        Failure::text(Exit::Unfinished, "outcome_unknown", text).with("payments", payments);
    failure.reported = Some(journal.closing(ended));
    Err(failure)
}

fn describe_request(request: &Request) -> String {
    format!(
        "{} to {}",
        request.amount.map_or("everything".to_owned(), |amount| amount.to_string()),
        request.payee
    )
}
