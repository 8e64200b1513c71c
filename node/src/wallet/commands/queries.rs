//! The commands `wallet balance` and `wallet history`, which show what a node reports about an
//! account, without verifying it. Each returns a `Report`, which is its output as text and as JSON.
//!
//! *History* here means the list of one account's payments, which a node serves in pages, newest
//! first.

use super::{Context, NO_KEYS, account_of, account_or_only_key, call_text, memo_text};
use crate::wallet::cli::{Balance, History};
use serde_json::{Value, json};
use smt_api::error::ErrorKind;
use smt_api::methods::{GetAccountHistory, GetObject};
use smt_api::schema::{AccountHistory, Direction, HistoryEntry, ObjectQuery, Stage};
use smt_api::wire::{Decimal, HexBytes};
use smt_base::output::{Failure, Report, one_line};
use smt_client::journal::State;
use smt_client::network::ProofError;
use smt_ledger::objects::Description;
use smt_types::payment::read_call;
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Address, Amount, Canonical, PaymentId, Receipt, Seq};
use smt_wallet::IntoFailure;
use smt_wallet::keystore::Keystore;
use smt_wallet::network::Network;
use std::collections::BTreeMap;

/// Runs `wallet balance`: shows the balance of each given account, or by default of every key in
/// the wallet.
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
    let (mut lines, mut values) = (Vec::new(), Vec::new());
    for (label, address) in &accounts {
        let (line, value) = one_balance(context, &network, label, address)?;
        lines.push(line);
        values.push(value);
    }
    if lines.is_empty() {
        lines.push(NO_KEYS.into());
    }
    Ok(Report::new(lines.join("\n"), json!({ "network": network.id().0, "accounts": values })))
}

/// Fetches an account's balance, its next seq, and the incoming payments that it cannot spend yet.
/// Returns them as a line of text and as JSON. `label` is the name or address to display.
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
                format!("{label}  0  (no public payment yet; see also `wallet private balance`)"),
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
/// payments from the wallet's journal that the node does not list, so that a payment is visible as
/// soon as it is signed.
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
    let mut open = Vec::new();
    if is_newest {
        let unlisted = unlisted_payments(&network, address, &page, limit)?;
        page.entries.splice(0..0, unlisted.paid);
        open = unlisted.open;
    }
    let mut lines: Vec<String> = open
        .iter()
        .map(|Open { seq, id, amount, payee, is_certified }| {
            let known = if *is_certified {
                "certified"
            } else {
                "signed here, not yet known to be certified"
            };
            format!("-{amount} to {payee}  {known}  seq {seq}  {id}")
        })
        .collect();
    let mut descriptions = BTreeMap::new();
    lines.extend(page.entries.iter().map(|entry| {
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
        format!(
            "{sign}{}{fee} {side} {}  {stage}  seq {}  {}{memo}",
            entry.amount, entry.counterparty, entry.seq, entry.id
        )
    }));
    if lines.is_empty() {
        lines.push("no payments".into());
    }
    match (&page.next, &page.first_epoch) {
        (Some(next), _) => {
            lines.push(format!("more: --before {}", smt_base::output::one_line(next)))
        }
        (None, Some(first)) => {
            lines.push(format!("this node has no payments from before epoch {first}"))
        }
        (None, None) => {}
    }
    if page.next.is_none() && network.genesis().predecessor.is_some() {
        lines.push("payments from before the network's restart are only in its old archive".into());
    }
    let open: Vec<_> = open
        .iter()
        .map(|Open { seq, id, amount, payee, .. }| {
            json!({
                "id": id.to_string(),
                "seq": seq.to_string(),
                "amount": amount.to_string(),
                "payee": payee
            })
        })
        .collect();
    Ok(Report::new(
        lines.join("\n"),
        json!({ "address": text, "entries": page.entries, "next": page.next, "unconfirmed": open }),
    ))
}

/// Fetches an object's description, which lists its methods, without verifying it. Returns `None`
/// if that fails, for example because the object has been removed.
fn description_of(context: &Context, object: &str) -> Option<Description> {
    let info = context.remote.call::<GetObject>(&ObjectQuery { object: object.into() }).ok()?;
    Description::read(&info.description).ok()
}

/// This wallet's payments that are missing from the node's newest page of history, newest first.
#[derive(Default)]
struct UnlistedPayments {
    /// Payments for which the wallet has a receipt, but which are not in a cut yet or which the
    /// node has pruned.
    paid: Vec<HistoryEntry>,
    /// Payments for which the wallet has no receipt.
    open: Vec<Open>,
}

/// A payment that is not known to be final.
struct Open {
    seq: Seq,
    id: PaymentId,
    amount: Amount,
    payee: String,
    /// Whether a node has reported that a quorum voted for the payment.
    is_certified: bool,
}

/// Collects the payments in the wallet's journal that the node's `page` of history lacks. Skips
/// payments that can never be applied (`State::Dead`), and collects at most `limit` payments with a
/// receipt.
fn unlisted_payments(
    network: &Network,
    address: Address,
    page: &smt_api::schema::History,
    limit: usize,
) -> Result<UnlistedPayments, Failure> {
    let journal = network.journal(address);
    // Find the seq up to which the wallet's certified payments can be skipped. Cuts include an
    // account's payments in order of seq. So a certified payment at or below the page's highest
    // outgoing seq is already in the node's history, on this page or an older one, unless it was
    // pruned. If there is no older page, nothing is skipped in this way, because each payment can
    // be looked up on this page.
    let outgoing_seqs = page
        .entries
        .iter()
        .filter(|entry| entry.direction == Direction::Out)
        .map(|entry| entry.seq.0);
    let older = page.next.as_ref().and(outgoing_seqs.max());
    let mut unlisted = UnlistedPayments::default();
    for seq in journal.seqs().map_err(IntoFailure::into_failure)?.into_iter().rev() {
        // For each seq, the journal has a note with the payment's status, an entry with the signed
        // payment, and possibly a receipt.
        let note = journal.note(seq).map_err(IntoFailure::into_failure)?;
        let is_certified = note.is_certified || note.state == State::Paid;
        if note.state == State::Dead || (is_certified && older.is_some_and(|older| seq.0 <= older))
        {
            continue;
        }
        let Some(entry) = journal.entry(seq).map_err(IntoFailure::into_failure)? else { continue };
        let payment = entry.signed.payment;
        let id = payment.id();
        if page.entries.iter().any(|entry| entry.id.0 == id.0.0) {
            continue;
        }
        let payee = network.show(&payment.payee);
        let Some(receipt) = journal.receipt(seq).map_err(IntoFailure::into_failure)? else {
            unlisted.open.push(Open { seq, id, amount: payment.amount, payee, is_certified });
            continue;
        };
        if unlisted.paid.len() >= limit {
            break;
        }
        // The receipt was verified before it was stored, so decoding it is enough.
        let receipt = Receipt::from_bytes(&receipt, MAX_RECEIPT_BYTES)
            .map_err(|error| ProofError::from(error).into_failure())?;
        // Each signer states the first epoch for which it had not reported yet. A cut includes the
        // payment by the latest of these epochs.
        let epoch = receipt.applied.iter().map(|part| part.open_epoch.0).max().unwrap_or_default();
        unlisted.paid.push(HistoryEntry {
            id: id.into(),
            direction: Direction::Out,
            counterparty: payee.into(),
            amount: Decimal(payment.amount.0),
            fee: network.genesis().limits.prices.map(|prices| Decimal(prices.fee.0)),
            seq: Decimal(seq.0),
            stage: Stage::Final,
            memo: HexBytes(payment.memo.to_vec()),
            cursor: String::new(),
            returned: None,
            refusal: None,
            collected: None,
            epoch: Some(Decimal(epoch)),
        });
    }
    Ok(unlisted)
}
