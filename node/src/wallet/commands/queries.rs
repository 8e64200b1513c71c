//! The commands `wallet balance` and `wallet history`, which show what a node reports about an
//! account, without verifying it.

use super::accounts::{NO_KEYS, account_of, account_or_only_key, parse_address};
use super::context::Context;
use super::output::{call_text, memo_text};
use crate::wallet::cli::{Balance, History};
use serde_json::{Value, json};
use smt_api::error::ErrorKind;
use smt_api::methods::{GetAccountHistory, GetObject};
use smt_api::schema::{AccountHistory, Direction, HistoryEntry, ObjectQuery, Stage};
use smt_api::wire::{Decimal, HexBytes};
use smt_archive::rows::time_text;
use smt_base::output::{Failure, Report, one_line};
use smt_ledger::objects::Description;
use smt_types::payment::read_call;
use smt_types::proof::HistoryReceipt;
use smt_types::{Address, Canonical as _, Digest, Receipt};
use smt_wallet::keystore::Keystore;
use smt_wallet::network::Network;
use smt_wallet::{assets, receipts};
use smt_workbench::assets::holding;
use std::collections::BTreeMap;

pub(super) fn balance(context: &Context, flags: &Balance) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let accounts: Vec<(String, Address)> = if flags.accounts.is_empty() {
        Keystore::open(&context.dir)?
            .list()?
            .into_iter()
            .map(|key| (key.name.to_string(), key.address))
            .collect()
    } else {
        let find = |text: &String| {
            account_of(&context.keyring(&network), text).map(|address| (text.clone(), address))
        };
        flags.accounts.iter().map(find).collect::<Result<_, _>>()?
    };
    for asset in &flags.remove_asset {
        assets::remove(&network, &parse_address(network.hrp(), asset)?)?;
    }
    for asset in &flags.add_asset {
        let asset = parse_address(network.hrp(), asset)?;
        context.check_asset(&asset)?;
        assets::add(&network, &asset)?;
    }
    let (mut lines, mut values) = (Vec::new(), Vec::new());
    for (label, address) in &accounts {
        let (line, mut value) = one_balance(context, &network, label, address)?;
        let (held, assets): (Vec<_>, Vec<_>) = holdings(context, &network, address)?.unzip();
        value.as_object_mut().and_then(|fields| fields.insert("assets".into(), assets.into()));
        lines.push(line);
        lines.extend(held);
        values.push(value);
    }
    if lines.is_empty() {
        lines.push(NO_KEYS.into());
    }
    Ok(Report::new(lines.join("\n"), json!({ "network": network.id().0, "accounts": values })))
}

/// Fetches what `holder` has of each listed asset, as a line of text and as JSON. An asset that
/// fails gets its error instead, so that it cannot hide the others.
fn holdings(
    context: &Context,
    network: &Network,
    holder: &Address,
) -> Result<impl Iterator<Item = (String, Value)>, Failure> {
    Ok(assets::list(network)?.into_iter().map(move |asset| {
        let address = network.show(&asset);
        let (text, json) = match holding(&context.dir, &context.remote, &asset, holder) {
            Ok(held) => (held.human, held.json),
            Err(failure) => (
                format!("unknown, because {}", failure.message),
                json!({ "asset": address, "error": failure.kind }),
            ),
        };
        (format!("  {address}  {}", one_line(&text)), json)
    }))
}

pub(super) fn one_balance(
    context: &Context,
    network: &Network,
    label: &str,
    address: &Address,
) -> Result<(String, Value), Failure> {
    let text = network.show(address);
    let account = match context.remote.account(&text) {
        Ok(account) => account,
        Err(failure) if failure.kind == ErrorKind::UnknownAccount.word() => {
            let value = json!({
                "account": label,
                "address": text,
                "balance": "0",
                "incoming": "0",
                "next_seq": "0",
                "known": false
            });
            return Ok((
                format!("{label}  0  (no public payment yet; see also `wallet balance --private`)"),
                value,
            ));
        }
        Err(failure) => return Err(failure),
    };
    // The sum fits in a `u128`, because the list is bounded and each amount is below 2^64.
    let incoming: u128 = account.incoming.iter().map(|payment| u128::from(payment.amount.0)).sum();
    let mut line = format!("{label}  {}", account.balance);
    if incoming > 0 {
        line.push_str(&format!("  (+ {incoming} incoming, not yet spendable)"));
    }
    line.push_str(&format!("  next seq {}", account.next_seq));
    let payments: Vec<_> = account
        .incoming
        .iter()
        .map(
            |payment| json!({ "id": payment.id, "payer": payment.payer, "amount": payment.amount }),
        )
        .collect();
    let value = json!({
        "account": label,
        "address": text,
        "balance": account.balance,
        "incoming": incoming.to_string(),
        "incoming_payments": payments,
        "next_seq": account.next_seq,
        "known": true
    });
    Ok((line, value))
}

/// Runs `wallet history`: shows one page of an account's payments. The newest page also includes
/// payments whose receipts the wallet keeps but that the node does not list, so that a payment is
/// visible as soon as it is final.
pub(super) fn history(context: &Context, flags: History) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let address = account_or_only_key(&context.keyring(&network), flags.account.as_deref())?;
    let text = network.show(&address);
    let (is_newest, limit) =
        (flags.before.is_none(), usize::try_from(flags.limit).unwrap_or(usize::MAX));
    let query = AccountHistory {
        address: text.as_str().into(),
        before: flags.before,
        after: None,
        limit: Some(flags.limit),
    };
    let mut page = match context.remote.call::<GetAccountHistory>(&query) {
        Ok(page) => page,
        Err(failure) if failure.kind == ErrorKind::UnknownAccount.word() => {
            smt_api::schema::History { entries: Vec::new(), next: None, first_epoch: None }
        }
        Err(failure) => return Err(failure),
    };
    if is_newest {
        let unlisted = unlisted_payments(&network, address, &page, limit)?;
        page.entries.splice(0..0, unlisted);
    }
    let mut descriptions = BTreeMap::new();
    let changes = page.entries.iter().map(|entry| {
        // This entry is not a payment, but the fees that a fee account has collected in one epoch.
        if entry.collected == Some(true) {
            return format!(
                "+{} in fees of epoch {}",
                entry.amount,
                entry.epoch.map_or(0, |epoch| epoch.0)
            );
        }
        let (sign, side, payee) = match entry.direction {
            Direction::Out => ('-', "to", &entry.counterparty.0),
            Direction::In => ('+', "from", &text),
        };
        if entry.adjusted == Some(true) {
            return format!("{sign}{} by a restart of the network  {}", entry.amount, entry.id);
        }
        // The memo of a payment to an object can encode a method call. It has only the method's
        // number, so look the name up in the object's description.
        let call = read_call(&entry.memo.0).and_then(|(method, arguments)| {
            let description =
                descriptions.entry(payee).or_insert_with(|| description_of(context, payee));
            Some(call_text(&description.as_ref()?.method(method)?.name, arguments))
        });
        // An object's reply that returns money has no memo. Show the reason instead, if it has one.
        let memo = match &entry.refusal {
            Some(refusal) => one_line(&format!("  returned: {} ({})", refusal.text, refusal.kind)),
            None if entry.returned == Some(true) => "  returned".to_owned(),
            None => call.unwrap_or_else(|| memo_text(&entry.memo.0)),
        };
        let stage = entry.stage.word();
        let fee = entry.fee.map(|fee| format!(" and a fee of {fee}")).unwrap_or_default();
        if entry.counterparty.0 == text && entry.amount.0 == 0 {
            let what = if entry.memo.0.is_empty() { "cancelled" } else { "revoked" };
            return format!("{what} an id: -0{fee}  {stage}  seq {}  {}", entry.seq, entry.id);
        }
        format!(
            "{sign}{}{fee} {side} {}  {stage}  seq {}  {}{memo}",
            entry.amount, entry.counterparty, entry.seq, entry.id
        )
    });
    let dates = page.entries.iter().map(|entry| one_line(entry.time.get(..19).unwrap_or_default()));
    let mut lines: Vec<_> =
        dates.zip(changes).map(|(date, change)| format!("{date}Z  {change}")).collect();
    if lines.is_empty() {
        lines.push("no payments".into());
    }
    if let Some(next) = page.next.as_deref().map(one_line) {
        lines.push(match page.first_epoch {
            None => format!("more: --before {next}"),
            Some(_) if network.genesis().predecessor.is_some() => {
                "this node lacks older payments, which only an archive may have".into()
            }
            Some(first) => format!("this node has no payments from before epoch {first}"),
        });
    }
    Ok(Report::new(
        lines.join("\n"),
        json!({ "address": text, "entries": page.entries, "next": page.next }),
    ))
}

/// Fetches an object's description, which lists its methods, without verifying it. Returns `None`
/// if that fails, for example because the object has been removed.
fn description_of(context: &Context, object: &str) -> Option<Description> {
    let info = context.remote.call::<GetObject>(&ObjectQuery { object: object.into() }).ok()?;
    Description::read(&info.description).ok()
}

/// Collects at most `limit` payments whose receipts the wallet keeps, and that the node's newest
/// `page` of history lacks, because they are not in a cut yet or the node has pruned them.
fn unlisted_payments(
    network: &Network,
    address: Address,
    page: &smt_api::schema::History,
    limit: usize,
) -> Result<Vec<HistoryEntry>, Failure> {
    // Cuts include an account's payments in order of seq. So a payment at or below the page's
    // highest outgoing seq is on this page or an older one, unless it was pruned. If there is no
    // older page, each payment can be looked up on this one.
    let outgoing = page.entries.iter().filter(|entry| entry.direction == Direction::Out);
    let has_older_page = page.next.is_some() && page.first_epoch.is_none();
    let older = outgoing.map(|entry| entry.seq.0).max().filter(|_| has_older_page);
    let mut unlisted = Vec::new();
    for payment in receipts::of_payer(network, &address)? {
        let payment = payment?;
        if unlisted.len() >= limit || older.is_some_and(|older| payment.seq <= older) {
            break;
        }
        let kept = HistoryEntry {
            id: Digest::from_hex(&payment.id).unwrap_or_default().into(),
            direction: Direction::Out,
            counterparty: payment.payee.to_string().into(),
            amount: Decimal(payment.amount),
            fee: network.genesis().limits.prices.map(|prices| Decimal(prices.fee.0)),
            seq: Decimal(payment.seq),
            stage: Stage::Final,
            time: time_text(receipt_time_us(&payment.receipt).unwrap_or_default()),
            memo: HexBytes(payment.memo),
            cursor: String::new(),
            returned: None,
            refusal: None,
            collected: None,
            adjusted: None,
            network: None,
            epoch: Some(Decimal(payment.epoch)),
        };
        unlisted.extend(page.entries.iter().all(|entry| entry.id != kept.id).then_some(kept));
    }
    Ok(unlisted)
}

/// Returns the time of a receipt's batch, or that of the header in a history receipt.
fn receipt_time_us(bytes: &[u8]) -> Option<u64> {
    let of_batch = Receipt::from_bytes(bytes, bytes.len()).map(|receipt| receipt.header.dense);
    let of_header = |_| HistoryReceipt::from_bytes(bytes, bytes.len()).map(|it| it.header.dense);
    Some(of_batch.or_else(of_header).ok()?.time_us)
}
