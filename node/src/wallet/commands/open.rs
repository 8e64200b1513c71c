//! The commands `wallet open` and `wallet finish`, with which a user lists and completes payments
//! after a crash or a timeout.
//!
//! A payment is *open* if this wallet has signed it, but the user has not seen its outcome yet. The
//! wallet's journal has an `Entry` for each signed payment. Each command returns a `Report`, which
//! is its output as text and as JSON.

use super::{Context, account_or_only_key, memo_text};
use crate::wallet::cli::{Finish, Open};
use serde_json::{Map, Value, json};
use smt_base::output::{Exit, Failure, Report, Reported, one_line};
use smt_client::journal::Entry;
use smt_client::send::{Patience, Progress, SendError};
use smt_wallet::keystore::Keystore;
use smt_wallet::network::Network;
use smt_wallet::send::Sender;
use smt_wallet::{IntoFailure, ReportedPayments};
use std::time::Duration;

const NONE: &str = "no open payments";

/// Runs `wallet open`: lists an account's open payments, both public and private. Asks for the
/// passphrase only if there are private ones, because reading those needs the key's secrets.
pub(super) fn list(context: &Context, flags: &Open) -> Result<Report, Failure> {
    // `None` means that the user has given no genesis hash to check.
    let network = context.network(None)?;
    let payer = account_or_only_key(&context.keyring(&network), flags.account.as_deref())?;
    let open = network.journal(payer).open_entries().map_err(IntoFailure::into_failure)?;
    let mut lines: Vec<_> = open.iter().map(|entry| line(&network, entry)).collect();
    lines.extend(
        (!open.is_empty()).then(|| "`smt-node wallet finish` shows their outcomes".to_owned()),
    );
    let payments: Vec<_> = open.iter().map(|entry| fields(&network, entry)).collect();

    let mut private = Vec::new();
    if smt_private::has_open_payments(&network, &payer) {
        let keyring = context.keyring(&network);
        let stored = Keystore::open(&context.dir)?.list()?.into_iter().map(|key| key.name);
        let mut names = stored.chain(flags.account.iter().filter_map(|name| name.parse().ok()));
        if let Some(name) = names.find(|name| keyring.address(name).is_ok_and(|it| it == payer)) {
            let seeds = keyring.unlock_both(&name, &flags.passphrase)?;
            private = smt_private::report::open_payments(&network, &seeds)?;
        }
        lines.extend(private.iter().map(|(line, _)| line.clone()));
        lines.push(
            "`smt-node wallet private finish` sends those whose deadline has not passed, and \
             shows which ones were paid"
                .to_owned(),
        );
    }
    let private: Vec<_> = private.into_iter().map(|(_, fields)| fields).collect();
    let human = if lines.is_empty() { NONE.to_owned() } else { lines.join("\n") };
    Ok(Report::new(human, json!({ "payments": payments, "private": private })))
}

/// Runs `wallet finish`: resends an account's open public payments, and reports the outcome of
/// each. Fails with `Exit::Unfinished` if any outcome is still unknown.
pub(super) fn finish(context: &Context, flags: &Finish) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let payer = account_or_only_key(&context.keyring(&network), flags.account.as_deref())?;
    let sender = Sender::new(&context.remote, &network, payer);
    let finished =
        sender.finish(Patience::new(Progress::Final, Duration::from_secs(flags.timeout.into())));
    let (mut lines, mut payments, mut settled_seqs) = (Vec::new(), Vec::new(), Vec::new());
    for (entry, sent) in finished.map_err(IntoFailure::into_failure)? {
        let (outcome, text) = match &sent {
            Ok(_) => ("paid", "paid; receipt verified".to_owned()),
            // It is proven that the payment's seq is void or went to another payment.
            Err(error @ SendError::Dead { .. }) => ("void", format!("not paid: {error}")),
            // The payee is an object, and has refused the payment.
            Err(SendError::Returned { refusal, .. }) => (
                "refused",
                one_line(&format!(
                    "refused, so the amount comes back: {} ({})",
                    refusal.text, refusal.kind
                )),
            ),
            Err(error) => ("unknown", format!("still open: {error}")),
        };
        // `settled` returns the seq only for the two proven errors above.
        settled_seqs.extend(sent.as_ref().map_or_else(SendError::settled, |_| Some(entry.seq())));
        lines.push(format!("{}\n  {text}", line(&network, &entry)));
        let mut fields = fields(&network, &entry);
        if let Err(SendError::Returned { refusal, .. }) = &sent {
            fields.insert("refusal".into(), json!({ "kind": refusal.kind, "text": refusal.text }));
        }
        let receipt = sent.ok().and_then(|sent| sent.paid).map(|paid| hex::encode(paid.receipt));
        fields.extend([("outcome".into(), outcome.into()), ("receipt".into(), receipt.into())]);
        payments.push(fields);
    }
    let has_private = smt_private::has_open_payments(&network, &payer);
    lines.extend(has_private.then(|| {
        "this key has open private payments, which `smt-node wallet open` lists".to_owned()
    }));
    let human = if lines.is_empty() { NONE.to_owned() } else { lines.join("\n") };
    let is_done = settled_seqs.len() == payments.len();
    // Once the output has been printed, the payments with a known outcome are marked as reported in
    // the journal, and so are no longer open.
    let reported: Option<Box<dyn Reported>> =
        Some(Box::new(ReportedPayments(sender.journal, settled_seqs)));
    if is_done {
        return Ok(Report {
            human,
            json: json!({ "payments": payments, "has_private": has_private }),
            reported,
        });
    }
    let text = format!(
        "some payments are still open; repeat the command, or try another node (--rpc \
         URL)\n{human}"
    );
    let mut failure =
        Failure::text(Exit::Unfinished, "outcome_unknown", text).with("payments", payments);
    failure.reported = reported;
    Err(failure)
}

/// Formats an open payment as a line of text, which ends with its idempotency key if it has one.
fn line(network: &Network, entry: &Entry) -> String {
    let payment = &entry.signed.payment;
    let key = entry.key.as_ref().map(|key| format!("  key {key:?}")).unwrap_or_default();
    let (payee, memo) = (network.show(&payment.payee), memo_text(&payment.memo));
    format!("-{} to {payee}  seq {}  {}{memo}{key}", payment.amount, payment.seq, entry.id())
}

/// Returns the fields that describe an open payment in the JSON output.
fn fields(network: &Network, entry: &Entry) -> Map<String, Value> {
    let payment = &entry.signed.payment;
    let texts = [
        ("id", entry.id().to_string()),
        ("seq", payment.seq.to_string()),
        ("payee", network.show(&payment.payee)),
        ("amount", payment.amount.to_string()),
        ("memo", hex::encode(&*payment.memo)),
    ];
    let key = ("idempotency_key".to_owned(), entry.key.clone().into());
    texts.into_iter().map(|(name, text)| (name.to_owned(), text.into())).chain([key]).collect()
}
