//! The commands `wallet receipt` and `verify`, which fetch and verify receipts, and `wallet
//! genesis`, which fetches a network's genesis.
//!
//! A payment's ordinary receipt proves that the payment is final. A [`HistoryReceipt`] proves that
//! a payment, a credit or an operation is part of a shard's history.

use super::accounts::account_of;
use super::context::Context;
use super::output::{cbor_text, memo_text, write_out};
use super::restarted;
use crate::wallet::cli::{FetchGenesis, FetchReceipt, VerifyReceipt};
use crate::wallet::input::read_input;
use serde_json::{Value, json};
use smt_api::methods::{GetHistoryReceipt, GetReceipt};
use smt_api::schema::{ById, RecordQuery, Stage};
use smt_base::output::{Exit, Failure, Report, lines};
use smt_types::address::Hrp;
use smt_types::credit::{Content, Credit};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::payment::Intent;
use smt_types::proof::{HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES, RanOperation, Record};
use smt_types::receipt::{FinalPayment, MAX_RECEIPT_BYTES};
use smt_types::{Address, Amount, Canonical, Digest, Genesis, NetworkId, PaymentId, ShardAddress};
use smt_wallet::IntoFailure;
use smt_wallet::network::{self, Network};
use smt_wallet::receipts;
use std::time::{Duration, Instant};

const REPLY_TIMEOUT: Duration = Duration::from_secs(30);

/// The longest wait for a record to be included in a cut.
const CUT_TIMEOUT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// Runs `wallet receipt`: fetches a receipt, verifies it, and checks that it is for the requested
/// id.
///
/// By default this is a payment's ordinary receipt. With `--at`, it is a history receipt from the
/// shard of the given account. With `--outcome`, it is the history receipt of the reply in which an
/// object has accepted or refused the payment.
pub(super) fn receipt(context: &Context, flags: &FetchReceipt) -> Result<Report, Failure> {
    // If no endpoint answers, a receipt that the wallet has kept is still good.
    let id = PaymentId(flags.id);
    let has_kept = |network: &Network| {
        context.remote.genesis_hash().is_none_or(|hash| hash == network.hash())
            && !matches!(receipts::by_hash(network, id), Ok(None))
    };
    let network = context.network(None).or_else(|failure| {
        if failure.exit != Exit::Unfinished {
            return Err(failure);
        }
        // A network that cannot be loaded may be the one that has the receipt.
        let (loaded, unreadable): (Vec<_>, Vec<_>) =
            Network::all(&context.dir).partition(Result::is_ok);
        let found = loaded.into_iter().flatten().find(has_kept).map(Ok);
        Ok(found.or(unreadable.into_iter().next()).ok_or(failure)??)
    })?;
    let wrong_receipt = |found| {
        Failure::text(
            Exit::Failed,
            "confused_endpoint",
            format!("the endpoint sent the receipt of {found}"),
        )
    };
    if let Some(name) = &flags.at {
        let address = account_of(&context.keyring(&network), name)?;
        let query =
            RecordQuery { id: id.into(), address: network.show(&address).into(), cursor: None };
        let bytes = match context.remote.call::<GetHistoryReceipt>(&query) {
            Err(failure) if failure.kind == "not_yet" => {
                if is_never_credited(context, &network, id, &address) {
                    let text = "this is a payment between keys: leave out --at to get its receipt";
                    return Err(Failure::text(Exit::Usage, "usage", text));
                }
                history_receipt(context, &query)?
            }
            reply => reply?.receipt.0,
        };
        let (report, (found, shard)) = verified_record(&network, &bytes)?;
        if found != flags.id || !shard.contains(&address) {
            return Err(wrong_receipt(format!("{found} in shard {shard}")));
        }
        return write_out(flags.out.as_deref(), &bytes, report);
    }
    let reply =
        context.remote.call::<GetReceipt>(&ById { id: id.into() }).map_err(|mut failure| {
            if matches!(failure.kind.as_str(), "unknown_transaction" | "pruned") {
                failure
                    .message
                    .push_str(". For an operation, or a payment of an object, add --at OBJECT");
            }
            failure
        });
    let kept = |failure| receipts::by_hash(&network, id)?.map(|kept| kept.receipt).ok_or(failure);
    let bytes = reply.map(|reply| reply.receipt.0).or_else(kept)?;
    let (_, proven) = network.verify(&bytes).map_err(IntoFailure::into_failure)?;
    if proven.id() != id {
        return Err(wrong_receipt(format!("payment {}", proven.id())));
    }
    if flags.outcome {
        let payee = proven.payment().payment.payee;
        if !payee.is_object() {
            return Err(Failure::text(
                Exit::Usage,
                "usage",
                "the payee is a key, which never replies: leave out --outcome",
            ));
        }
        let bytes = context.remote.reply(&network, id, payee, REPLY_TIMEOUT)?.receipt;
        return write_out(flags.out.as_deref(), &bytes, verified_record(&network, &bytes)?.0);
    }
    let report = payment_report(network.genesis(), network.hash(), &proven, &bytes);
    write_out(flags.out.as_deref(), &bytes, report)
}

/// Returns whether `id` is provably a payment between keys that creates no credit in the shard of
/// the key `at`. Such a payment creates a credit only in the payee's shard, and only if the payer
/// is in another shard.
fn is_never_credited(context: &Context, network: &Network, id: PaymentId, at: &Address) -> bool {
    if at.is_object() {
        return false;
    }
    let Ok(reply) = context.remote.call::<GetReceipt>(&ById { id: id.into() }) else {
        return false;
    };
    let Ok((_, proven)) = network.verify(&reply.receipt.0) else { return false };
    let (payment, shard) = (&proven.payment().payment, at.shard(network.genesis().level));
    let arrives = shard.contains(&payment.payee) && !shard.contains(&payment.payer.address());
    proven.id() == id && !payment.payee.is_object() && !arrives
}

/// Fetches the history receipt of a record, and waits if the record is not in a cut yet.
fn history_receipt(context: &Context, query: &RecordQuery) -> Result<Vec<u8>, Failure> {
    let started = Instant::now();
    loop {
        match context.remote.call::<GetHistoryReceipt>(query) {
            Err(failure) if failure.kind == "not_yet" && started.elapsed() < CUT_TIMEOUT => {
                std::thread::sleep(POLL_INTERVAL)
            }
            reply => return Ok(reply?.receipt.0),
        }
    }
}

/// Verifies a receipt file offline, against a genesis from a file or from
/// the wallet. A receipt from before a restart is first exchanged at a node.
///
/// # Errors
/// [`Failure`] with the reason.
pub fn verify(flags: &VerifyReceipt) -> Result<Report, Failure> {
    let bytes = read_input(&flags.file, MAX_RECEIPT_BYTES.max(MAX_HISTORY_RECEIPT_BYTES))?;
    receipts::check_version(&flags.file, &bytes)?;
    let network = trusted_network(flags)?;
    let exchanged = restarted::exchange(&bytes, &network, flags)?;
    let receipt = exchanged.as_ref().unwrap_or(&bytes);
    let mut report = verify_on(&network, receipt)
        .map_err(|failure| restarted::advise(failure, receipt, &network))?;
    if exchanged.is_some() {
        report.human += "\nthe receipt is from before a restart, and a node has proven it anew \
                         under the genesis above";
        if flags.out.is_none() {
            report.human += ". Add --out FILE to keep that proof, which verifies offline";
        }
    }
    write_out(flags.out.as_deref(), &exchanged.unwrap_or(bytes), report)
}

/// Returns the network that the flags of `verify` name.
fn trusted_network(flags: &VerifyReceipt) -> Result<smt_client::Network, Failure> {
    Ok(match (&flags.genesis, flags.genesis_hash) {
        (Some(path), wanted) => {
            let (genesis, hash) =
                network::read_genesis(&read_input(path, MAX_GENESIS_BYTES)?, wanted)?;
            smt_client::Network::trusted(genesis, hash)
        }
        (None, hash) => smt_client::Network::clone(&*flags.choice.pinned(
            hash,
            "give --genesis FILE, which `smt-node wallet genesis --out FILE` fetches from any node",
        )?),
    })
}

fn verify_on(network: &smt_client::Network, bytes: &[u8]) -> Result<Report, Failure> {
    if HistoryReceipt::is_one(bytes) {
        let (receipt, _) = network.verify_record(bytes).map_err(IntoFailure::into_failure)?;
        return Ok(with_time(verified_record(network, bytes)?.0, &receipt));
    }
    let (_, proven) = network.verify(bytes).map_err(IntoFailure::into_failure)?;
    Ok(payment_report(network.genesis(), network.hash(), &proven, bytes))
}

/// Adds the time that a verified history receipt proves. If its header is of a later epoch than
/// the record, that time is only an upper bound.
fn with_time(mut report: Report, receipt: &HistoryReceipt) -> Report {
    let time = smt_archive::rows::time_text(receipt.header.dense.time_us);
    let (words, field) = if receipt.header.epoch == receipt.proof.slot.epoch {
        ("at", "recorded_at")
    } else {
        ("no later than", "recorded_before")
    };
    report.human = format!("{}\nrecorded {words} {time}", report.human);
    if let Some(fields) = report.json.as_object_mut() {
        fields.insert(field.to_owned(), time.into());
    }
    report
}

/// Builds the output for a payment whose receipt, `bytes`, the caller has verified. `hash` is the
/// genesis hash.
pub(super) fn payment_report(
    genesis: &Genesis,
    hash: Digest,
    proven: &FinalPayment,
    bytes: &[u8],
) -> Report {
    let hrp = genesis.hrp();
    let payment = &proven.payment().payment;
    let (payer, payee) = (payment.payer.address().to_bech32(hrp), payment.payee.to_bech32(hrp));
    // These are the epochs in which the committee that signed the receipt was in office.
    let (since, until) = proven.served();
    let served = match until {
        Some(until) => format!(
            "\nsigned by the committee of epochs {since} to {until}. It has closed, and its keys \
             may have leaked since: `smt-node light fetch --payment ID` proves the payment \
             without them"
        ),
        None if since.0 > 0 => {
            format!("\nsigned by the committee that serves from epoch {since} on")
        }
        None => String::new(),
    };
    let request_id = (!payment.request.is_nil()).then(|| payment.request.to_string());
    let terms = format!("{} to {payee}{}", payment.amount, memo_text(&payment.memo));
    let (what, paid) = match payment.intent() {
        Intent::Cancel => (format!("cancelled id {}", payment.request), Some(false)),
        Intent::Revoke => (format!("revoked id {}", payment.request), None),
        Intent::Pay if payment.payee.is_object() => {
            let caveat = "the object may have refused it: only the receipt of its reply shows that";
            (format!("sent {terms}\n{caveat}"), None)
        }
        Intent::Pay => (format!("paid {terms}"), Some(true)),
    };
    let human = format!(
        "verified: {payer} {what}\nfinal in epoch {}, seq {}{served}\npayment {}\n{}",
        proven.epoch(),
        payment.seq,
        proven.id(),
        origin(payment.network, genesis, hash),
    );
    let json = json!({
        "id": proven.id().to_string(),
        "stage": Stage::Final.word(),
        "request_id": request_id,
        "paid": paid,
        "epoch": proven.epoch().to_string(),
        "payer": payer,
        "payee": payee,
        "amount": payment.amount.to_string(),
        "seq": payment.seq.to_string(),
        "memo": hex::encode(&*payment.memo),
        "network": payment.network.0,
        "genesis_hash": hash.to_hex(),
        "committee_since": since.to_string(),
        "committee_until": until.map(|until| until.to_string()),
        "receipt": hex::encode(bytes),
    });
    Report::new(human, json)
}

/// Names the network in which a record was made, and the genesis that has verified it.
fn origin(network: NetworkId, genesis: &Genesis, hash: Digest) -> String {
    if network == genesis.network {
        return format!("network {network}, genesis {hash}");
    }
    format!("network {network}, which was restarted as network {}, genesis {hash}", genesis.network)
}

/// Verifies a history receipt. Returns the report, and the id and shard of the record.
fn verified_record(
    network: &smt_client::Network,
    bytes: &[u8],
) -> Result<(Report, (Digest, ShardAddress)), Failure> {
    let (receipt, record) = network.verify_record(bytes).map_err(IntoFailure::into_failure)?;
    let (shard, epoch) = (receipt.header.shard, receipt.proof.slot.epoch);
    let (id, (mut text, mut json)) = match &record {
        Record::Credit(credit) => {
            (credit.payment.0, credit_report(network.prefix(), credit, shard))
        }
        Record::Operation(ran) => (ran.id.0, operation_report(network.prefix(), ran)),
        Record::Payment(signed) => {
            let (_, proven) = network.verify(bytes).map_err(IntoFailure::into_failure)?;
            return Ok((
                payment_report(network.genesis(), network.hash(), &proven, bytes),
                (signed.payment.id().0, shard),
            ));
        }
    };
    text.push(format!(
        "in epoch {epoch} of shard {shard}; proven in epoch {}",
        receipt.header.epoch
    ));
    text.extend([
        format!("id {id}"),
        origin(receipt.header.network, network.genesis(), network.hash()),
    ]);
    let common = json!({
        "id": id.to_hex(),
        "shard": shard.to_string(),
        "epoch": epoch.to_string(),
        "network": receipt.header.network.0,
        "genesis_hash": network.hash().to_hex(),
        "receipt": hex::encode(bytes),
    });
    json.as_object_mut()
        .into_iter()
        .for_each(|fields| fields.extend(common.as_object().cloned().unwrap_or_default()));
    Ok((Report::new(lines(text), json), (id, shard)))
}

fn credit_report(hrp: Hrp, credit: &Credit, shard: ShardAddress) -> (Vec<String>, Value) {
    let Credit { seq, amount, .. } = credit;
    let (payer, payee) = (credit.payer.to_bech32(hrp), credit.payee.to_bech32(hrp));
    let memo: &[u8] = if let Content::Memo(memo) = &credit.content { memo } else { &[] };
    let outcome = credit.outcome();
    let what = match &outcome {
        // Two kinds of credit carry an outcome: an object's reply, and the credit that pays out a
        // destroyed object's balance. Only the second kind has an id that is derived from the
        // paying object's own address and seq.
        Some(_) if credit.payment == PaymentId::of_message(&credit.payer, *seq) => {
            format!("was destroyed, and has left its balance of {amount} to {payee}")
        }
        Some(Ok(answer)) => format!(
            "accepted the message of {payee} at seq {seq}, and answered {}",
            cbor_text(answer)
        ),
        Some(Err((kind, text))) => {
            format!(
                "refused the message of {payee} at seq {seq}, and returns {amount}: {text} \
                 ({kind})"
            )
        }
        None if let Some(change) = credit.adjustment() => {
            format!("had its balance changed by {change} in a restart of the network")
        }
        None if payer == payee => format!("collected {amount} in fees"),
        None if credit.payee.is_object() => format!("sent {amount} to {payee}{}", memo_text(memo)),
        None => format!("paid {amount} to {payee}{}", memo_text(memo)),
    };
    let has_arrived = shard.contains(&credit.payee);
    let place = if has_arrived {
        "it has arrived in the payee's shard"
    } else {
        "it has left the payer's shard"
    };
    // Avoid the words "the payer's shard" if the credit is an object's reply. The payer of a reply
    // is the object, but the user who has paid the object would take "payer" to mean themselves.
    let place = if outcome.is_some() && !has_arrived { "this outcome is final" } else { place };
    let json = json!({
        "record": "credit",
        "payer": payer,
        "payee": payee,
        "amount": credit.adjustment().map_or(*amount, |_| Amount::ZERO).to_string(),
        "adjustment": credit.adjustment().map(|change| change.to_string()),
        "seq": seq.to_string(),
        "memo": hex::encode(memo),
        "arrived": has_arrived,
        "answer": outcome.clone().and_then(Result::ok).map(hex::encode),
        "refusal": outcome.and_then(Result::err)
            .map(|(kind, text)| json!({ "kind": kind, "text": text })),
    });
    (vec![format!("verified: {payer} {what}"), place.to_owned()], json)
}

fn operation_report(hrp: Hrp, ran: &RanOperation) -> (Vec<String>, Value) {
    let what = match &ran.outcome {
        Ok(answer) => format!("answered {}", cbor_text(answer)),
        Err(kind) => format!("failed ({kind})"),
    };
    let (mut text, mut events) =
        (vec![format!("verified: operation {} {what}", ran.ordinal)], Vec::new());
    for (object, name, value) in &ran.events {
        let object = object.to_bech32(hrp);
        text.push(format!("event {name} of {object}: {}", cbor_text(value)));
        events.push(json!({ "object": object, "name": name, "value": hex::encode(value) }));
    }
    let json = json!({
        "record": "operation",
        "ordinal": ran.ordinal.to_string(),
        "answer": ran.outcome.as_ref().ok().map(hex::encode),
        "error": ran.outcome.as_ref().err(),
        "events": events,
    });
    (text, json)
}

pub(super) fn genesis(context: &Context, flags: &FetchGenesis) -> Result<Report, Failure> {
    let network = context.network(flags.hash)?;
    let bytes = network.genesis().to_bytes();
    let trust = if flags.hash.or(context.remote.genesis_hash()).is_some() {
        "as expected"
    } else {
        "according to the endpoint: compare it with a source you trust"
    };
    let report = Report::new(
        format!("network {}, genesis {} ({trust})", network.id(), network.hash()),
        json!({
            "network": network.id().0,
            "genesis_hash": network.hash().to_hex(),
            "bytes": bytes.len()
        }),
    );
    write_out(flags.out.as_deref(), &bytes, report)
}
