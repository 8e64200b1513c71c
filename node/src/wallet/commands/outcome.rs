//! Waits for a public payment's stage, and builds the output about it.
//!
//! A payment to an object can be final and still come back, because the object may refuse it. Until
//! the object has replied, the field `paid` of the JSON output is therefore null.

use crate::wallet::cli::{Until, Wait};
use clap::ValueEnum as _;
use serde_json::{Map, Value, json};
use smt_api::methods::GetTransaction;
use smt_api::schema::{ById, Stage};
use smt_base::output::{Exit, Failure, Report, say};
use smt_client::{Payment, State};
use smt_genesis::{LightKey, Trust};
use smt_types::payment::Intent;
use smt_types::{Address, Amount, Digest};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use smt_wallet::send::{SEARCH, Sender, resumed};
use std::time::Duration;

const POLL: Duration = Duration::from_secs(1);

/// Tells the user the fee, before anything is signed.
pub(super) fn announce_fee(network: &Network) {
    if network.fee() > Amount::ZERO {
        say(&format!("this network charges a fee of {} for each payment", network.fee()));
    }
}

/// Returns the stage to wait for and the longest wait, from `--wait` and `--timeout` or their
/// defaults. A payment to an object waits for `Credited`, which includes the object's reply.
pub(super) fn patience(until: &Until, payee: &Address) -> (Wait, Duration) {
    let wait = until.wait.unwrap_or(if payee.is_object() { Wait::Credited } else { Wait::Final });
    let seconds = until.timeout.unwrap_or(if wait == Wait::Proven { 300 } else { 30 });
    (wait, Duration::from_secs(seconds.into()))
}

/// With `--wait proven`, polls until a proof covers the payment. Otherwise returns at once.
pub(super) fn until_proven(
    remote: &Remote,
    sender: &Sender<'_>,
    paid: &Payment,
    wait: Wait,
) -> Result<(), Failure> {
    let query = ById { id: Digest::from_hex(&paid.id).unwrap_or_default().into() };
    // Ignore errors, because the endpoint may answer again before the deadline.
    let stage = || remote.call::<GetTransaction>(&query).ok().map(|found| found.stage);
    while wait == Wait::Proven && stage() != Some(Stage::Proven) {
        if sender.left().is_zero() {
            let text = "the payment is final, but no proof covers it yet";
            let failure = Failure::text(Exit::Unfinished, "paid", text).with("id", &*paid.id);
            return Err(failure.with("paid", true).with("signed", true));
        }
        std::thread::sleep(POLL);
    }
    Ok(())
}

/// Builds the output for a payment that has reached the stage `wait`. `is_named` tells whether the
/// user has named its id.
pub(super) fn paid_report(network: &Network, paid: &Payment, wait: Wait, is_named: bool) -> Report {
    let Payment { id, payee, amount, seq, epoch, answer, .. } = paid;
    let stage =
        wait.to_possible_value().map(|value| value.get_name().to_owned()).unwrap_or_default();
    let may_return = payee.raw().is_object() && answer.is_none();
    let (verb, more) = match wait {
        _ if may_return => (
            "sent",
            format!(
                "\nthe object may still refuse it: see `smt-node wallet receipt {id} --outcome`"
            ),
        ),
        Wait::Final => ("paid", String::new()),
        Wait::Snapshotted | Wait::Credited if answer.is_some() => {
            ("paid", "\naccepted by the object; receipt verified".into())
        }
        // A receipt proves only that a payment is final. A later stage is the node's unverified
        // claim, so the text attributes it to the node.
        _ => ("paid", format!("\n{stage}, according to the node")),
    };
    let mut human =
        format!("{verb} {amount} to {payee}\nfinal in epoch {epoch}; receipt verified{more}");
    if network.fee() > Amount::ZERO {
        human.push_str(&format!("\nfee {}", network.fee()));
    }
    human.push_str(&format!("\npayment {id}\nseq {seq}"));
    // For a proven payment, tell the user whom the network's proofs require them to trust, which
    // depends on how the verifying key was made. Reading that key cannot fail, because the wallet
    // validated the genesis before storing it.
    let key = (wait == Wait::Proven).then(|| LightKey::of(network.genesis()).ok().flatten());
    let trust = key.flatten().map(|key| key.trust);
    if let Some(trust) = trust {
        human.push_str(&format!(
            "\nproof: not checked here, but by `smt-node light verify`\n{trust}"
        ));
    }
    human.push_str(resumed(paid.replayed, is_named));
    let mut json = payment_json(network, paid);
    json.extend([
        ("stage".into(), stage.into()),
        ("paid".into(), (!may_return).then_some(true).into()),
        ("trust".into(), trust.map(Trust::as_str).into()),
    ]);
    Report::new(human, json.into())
}

/// Reports the outcome of a cancellation or revocation. `used` is the payment that has used the id.
/// This fails unless the id has ended as the user `wanted`, so that a script cannot mistake a paid
/// id for a cancelled one.
pub(super) fn ended(network: &Network, used: &Payment, wanted: Intent) -> Result<Report, Failure> {
    let (id, json) = (used.request_id.unwrap_or_default(), payment_json(network, used));
    let text = match used.state {
        State::Cancelled => {
            format!("cancelled: no payment from {} has had the id {id}, or ever will", used.payer)
        }
        State::Revoked if wanted == Intent::Revoke => format!(
            "revoked in epoch {}: id {id} will never pay from {} again. To learn whether it has \
             paid before, {SEARCH}",
            used.epoch, used.payer
        ),
        State::Revoked => {
            return Err(Failure::text(Exit::Unfinished, "revoked", "the id is revoked"));
        }
        State::Paid => {
            let text = format!("too late: id {id} has paid {} to {}", used.amount, used.payee);
            let mut failure = Failure::text(Exit::Failed, "already_paid", text).with("final", true);
            failure.fields.extend(json);
            return Err(failure);
        }
    };
    Ok(Report::new(format!("{text}\nreceipt verified\npayment {}", used.id), json.into()))
}

fn payment_json(network: &Network, payment: &Payment) -> Map<String, Value> {
    let json = json!({
        "id": payment.id,
        "request_id": payment.request_id.map(|id| id.to_string()),
        "state": payment.state.word(),
        "seq": payment.seq.to_string(),
        "payer": payment.payer.to_string(),
        "payee": payment.payee.to_string(),
        "amount": payment.amount.to_string(),
        "fee": network.fee().to_string(),
        "memo": hex::encode(&payment.memo),
        "epoch": payment.epoch.to_string(),
        "receipt": hex::encode(&payment.receipt),
        "resumed": payment.replayed,
        "answer": payment.answer.as_ref().map(hex::encode),
        "reply_receipt": payment.reply_receipt.as_ref().map(hex::encode),
    });
    json.as_object().cloned().unwrap_or_default()
}
