//! What the commands print.

use crate::choice::Chosen;
use crate::journal::{Journal, Payment, Request};
use crate::node::Node;
use crate::reader::{Reader, verify};
use serde_json::{Value, json};
use smt_base::output::{Exit, Failure, Report, lines, say};
use smt_client::send::Sent;
use smt_pool::{Event, EventKind, Pool, PrivateAddress, ViewingKey};
use smt_types::Amount;
use smt_wallet::send::resumed;
use std::time::{Duration, UNIX_EPOCH};

const VERIFIED: &str = "final; verified in the pool's signed state";

/// The last second that RFC 3339 can write.
const TIME_MAX: Duration = Duration::from_secs(253_402_300_799);

/// A verified pool: its terms, and how much it is used.
///
/// # Errors
/// Those of [`verify`], or the node does not show the log.
pub fn pool(node: &Node, chosen: &Chosen) -> Result<Report, Failure> {
    let (pool, key) = (verify(node, chosen)?, chosen.key.verifying()?);
    let (address, head) = (node.network.show(&pool.address), Reader::open(node, &pool)?.head);
    let (word, trust) = match (key.is_insecure(), key.is_solo()) {
        (true, _) => ("insecure", "the development key; INSECURE: anybody can empty this pool"),
        (_, true) => ("solo", "made by one person, who could empty this pool"),
        _ => ("ceremony", "the one that you have chosen; as sound as its ceremony"),
    };
    let (program, fee, least) = (smt_pool::program_hash(), pool.terms.storage_fee, pool.least_deposit());
    let gas_fee = pool.gas_fee();
    let human = format!(
        "pool           {address}\nprogram        {program}, sealed\nkey            {trust}\nshielded       {}\nentries        {}\n\
         storage fee    {fee}\ngas fee        {gas_fee}\nleast deposit  {least}",
        head.shielded, head.entries
    );
    let json = json!({
        "pool": address, "program": program.to_string(), "key": word, "shielded": head.shielded.to_string(), "entries": head.entries,
        "storage_fee": fee.to_string(), "gas_fee": gas_fee.to_string(), "least_deposit": least.to_string(),
    });
    Ok(Report::new(human, json))
}

/// An account's private balance.
///
/// # Errors
/// Those of [`verify`], or the node does not show the log.
pub fn balance(node: &Node, chosen: &Chosen, key: &ViewingKey) -> Result<Report, Failure> {
    let reader = Reader::open(node, &verify(node, chosen)?)?;
    let (account, pool) = (reader.log.scan(key), node.network.show(&chosen.address));
    let (balance, notes) = (account.balance(), account.notes.len());
    let human = format!(
        "private balance {balance}, in {notes} {}\nverified in the signed state of {}\npool {pool}",
        if notes == 1 { "note" } else { "notes" },
        time(Duration::from_micros(reader.time_us)),
    );
    let json = json!({
        "address": key.address().to_bech32(node.network.hrp()), "balance": balance.to_string(), "notes": notes, "pool": pool,
        "time_us": reader.time_us.to_string(),
    });
    Ok(Report::new(human, json))
}

/// All that an account has done in the pool, newest first.
///
/// # Errors
/// Those of [`verify`], or the node does not show the log.
pub fn history(node: &Node, chosen: &Chosen, key: &ViewingKey) -> Result<Report, Failure> {
    let history = Reader::open(node, &verify(node, chosen)?)?.log.scan(key).history;
    let (texts, entries): (Vec<_>, Vec<_>) = history.iter().rev().map(|entry| event(node, entry)).unzip();
    let human = if texts.is_empty() { "no private payments".to_owned() } else { lines(texts) };
    Ok(Report::new(human, json!({ "pool": node.network.show(&chosen.address), "entries": entries })))
}

fn event(node: &Node, Event { entry, time_ms, amount, fees, kind }: &Event) -> (String, Value) {
    let (word, sign, payee, memo) = match kind {
        EventKind::Deposited => ("shielded", "+", None, ""),
        EventKind::Received { memo } => ("received", "+", None, memo.as_str()),
        EventKind::Sent { payee } => ("sent", "-", payee.map(|payee| payee.to_bech32(node.network.hrp())), ""),
        EventKind::Withdrawn { payee } => ("unshielded", "-", Some(node.network.show(payee)), ""),
        EventKind::Merged => ("merged", "", None, ""),
    };
    let mut text = format!("{}  {sign}{amount} {word}", time(Duration::from_millis(*time_ms)));
    text.extend(payee.as_ref().map(|payee| format!(" to {payee}")));
    text.extend((*fees > Amount::ZERO).then(|| format!("  fee {fees}")));
    text.extend((!memo.is_empty()).then(|| format!("  {memo:?}")));
    let json = json!({
        "entry": entry, "time_us": time_ms.saturating_mul(1_000).to_string(), "kind": word, "amount": amount.to_string(),
        "fee": fees.to_string(), "payee": payee, "memo": hex::encode(memo),
    });
    (text, json)
}

fn time(since_1970: Duration) -> String {
    humantime::format_rfc3339_seconds(UNIX_EPOCH.checked_add(since_1970.min(TIME_MAX)).unwrap_or(UNIX_EPOCH))
        .to_string()
}

/// Names the fees before anything is signed or proven.
pub(crate) fn announce_fees(pool @ Pool { terms, fee, .. }: &Pool) {
    if terms.storage_fee > 0 || *fee > Amount::ZERO {
        say(&format!(
            "this pool charges {} for the storage of each deposit or transfer and {} for the gas of each transfer, and the network \
            charges {fee} for each payment in or out",
            terms.storage_fee,
            pool.gas_fee()
        ));
    }
}

pub(crate) fn shielded(node: &Node, pool: &Pool, sent: &Sent, note: Amount) -> Report {
    let (id, fee, storage_fee) = (sent.entry.id(), pool.fee, pool.terms.storage_fee);
    let mut human = format!("shielded {note}\n{VERIFIED}");
    human.extend((fee.0 > 0 || storage_fee > 0).then(|| format!("\nfee {fee}, storage fee {storage_fee}")));
    human.push_str(&format!("\npayment {id}{}", resumed(sent.resumed, sent.entry.key.is_some())));
    let json = json!({
        "id": id.to_string(), "stage": "final", "paid": true, "pool": node.network.show(&pool.address),
        "amount": sent.entry.signed.payment.amount.to_string(), "shielded": note.to_string(), "fee": fee.to_string(),
        "storage_fee": storage_fee.to_string(), "resumed": sent.resumed, "idempotency_key": sent.entry.key,
    });
    Report::new(human, json)
}

pub(crate) fn paid(node: &Node, payment: &Payment, is_resumed: bool) -> Report {
    let Payment { request: Request { payee, memo, idempotency_key, .. }, transfers, paid, fees, .. } = payment;
    let mut human = if PrivateAddress::has_prefix(payee) {
        format!("paid {paid} in private to {payee}\n{VERIFIED}")
    } else {
        format!("unshielded {paid} to {payee}\n{VERIFIED}. The payee can spend it within a few epochs")
    };
    human.extend((*fees > Amount::ZERO).then(|| format!("\nfee {fees}")));
    human.push_str(resumed(is_resumed, idempotency_key.is_some()));
    let json = json!({
        "stage": "final", "paid": true, "pool": node.network.show(&payment.pool), "payee": payee, "amount": paid.to_string(),
        "fee": fees.to_string(), "memo": hex::encode(memo), "transfers": transfers, "resumed": is_resumed,
        "idempotency_key": idempotency_key,
    });
    Report::new(human, json)
}

/// The outcomes of open payments. Those that have ended are closed once this is printed.
pub(crate) fn finished(outcomes: Vec<(Payment, Result<(), Failure>)>, journal: Journal) -> Result<Report, Failure> {
    let (mut texts, mut payments, mut ended) = (Vec::new(), Vec::new(), Vec::new());
    for (payment, outcome) in outcomes {
        let is_open = outcome.as_ref().is_err_and(|failure| failure.exit == Exit::Unfinished);
        let (word, text) = match outcome {
            Ok(()) => ("paid", format!("paid {}; {VERIFIED}", payment.paid)),
            Err(failure) if is_open => ("unknown", format!("still open: {}", failure.message)),
            Err(failure) => ("void", format!("not paid: {}", failure.message)),
        };
        let Request { payee, amount, memo, idempotency_key } = &payment.request;
        texts.push(format!("{}\n  {text}", terms(&payment.request)));
        payments.push(json!({
            "payee": payee, "amount": amount.unwrap_or(payment.paid).to_string(), "memo": hex::encode(memo),
            "idempotency_key": idempotency_key, "outcome": word,
        }));
        ended.extend((!is_open).then_some(payment));
    }
    let human = if texts.is_empty() { "no open private payments".to_owned() } else { texts.join("\n") };
    if ended.len() == payments.len() {
        return Ok(Report { human, json: json!({ "payments": payments }), reported: Some(journal.closing(ended)) });
    }
    let text = format!("some private payments are still open\n{human}");
    let mut failure = Failure::text(Exit::Unfinished, "outcome_unknown", text).with("payments", payments);
    failure.reported = Some(journal.closing(ended));
    Err(failure)
}

pub(crate) fn terms(request: &Request) -> String {
    format!("{} to {}", request.amount.map_or("everything".to_owned(), |amount| amount.to_string()), request.payee)
}
