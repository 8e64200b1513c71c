//! Receipts, the genesis, and forgetting a network.

use super::{Context, memo_text, read_input, write_out};
use crate::wallet::cli::{FetchGenesis, FetchReceipt, Forget, VerifyReceipt};
use serde_json::json;
use smt_api::methods::GetReceipt;
use smt_api::schema::{ById, Stage};
use smt_base::output::{Exit, Failure, Report};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::receipt::{FinalPayment, MAX_RECEIPT_BYTES};
use smt_types::{Canonical, Digest, Genesis, NetworkId, PaymentId};
use smt_wallet::IntoFailure;
use smt_wallet::network::{self, Network};

pub(super) fn receipt(context: &Context, flags: &FetchReceipt) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let id = PaymentId(flags.id);
    let bytes = context.remote.call::<GetReceipt>(&ById { id: id.into() })?.receipt.0;
    let (_, shown) = network.verify(&bytes).map_err(IntoFailure::into_failure)?;
    if shown.id() != id {
        return Err(Failure::text(
            Exit::Failed,
            "confused_endpoint",
            format!("the endpoint sent the receipt of payment {}", shown.id()),
        ));
    }
    let report = verified(network.genesis(), network.hash(), &shown, &bytes);
    write_out(flags.out.as_deref(), &bytes, report)
}

/// Checks a receipt offline.
///
/// # Errors
/// [`Failure`] with the reason.
pub fn verify(flags: &VerifyReceipt) -> Result<Report, Failure> {
    let bytes = read_input(&flags.file, MAX_RECEIPT_BYTES)?;
    let network = match (&flags.genesis, flags.genesis_hash) {
        (Some(path), wanted) => {
            let (genesis, hash) = network::read_genesis(&read_input(path, MAX_GENESIS_BYTES)?, wanted)?;
            smt_client::Network::trusted(genesis, hash)
        }
        (None, hash) => smt_client::Network::clone(&*flags.choice.pinned(hash, "give --genesis FILE")?),
    };
    let (_, shown) = network.verify(&bytes).map_err(IntoFailure::into_failure)?;
    Ok(verified(network.genesis(), network.hash(), &shown, &bytes))
}

pub(super) fn verified(genesis: &Genesis, hash: Digest, shown: &FinalPayment, bytes: &[u8]) -> Report {
    let hrp = genesis.hrp();
    let payment = &shown.payment().payment;
    let (payer, payee) = (payment.payer.address().to_bech32(hrp), payment.payee.to_bech32(hrp));
    let (since, until) = shown.served();
    let served = match until {
        Some(until) => format!(
            "\nsigned by the committee of epochs {since} to {until}. It has closed, and its keys may have leaked since: \
             `smt-node light fetch --payment ID` proves the payment without them"
        ),
        None if since.0 > 0 => format!("\nsigned by the committee that serves from epoch {since} on"),
        None => String::new(),
    };
    let human = format!(
        "verified: {payer} paid {} to {payee}{}\nfinal in epoch {}, seq {}{served}\npayment {}\nnetwork {}, genesis {hash}",
        payment.amount,
        memo_text(&payment.memo),
        shown.epoch(),
        payment.seq,
        shown.id(),
        payment.network,
    );
    let json = json!({
        "id": shown.id().to_string(), "stage": Stage::Final.word(), "paid": true, "epoch": shown.epoch().to_string(),
        "payer": payer, "payee": payee, "amount": payment.amount.to_string(), "seq": payment.seq.to_string(),
        "memo": hex::encode(&*payment.memo), "network": payment.network.0, "genesis_hash": hash.to_hex(),
        "committee_since": since.to_string(), "committee_until": until.map(|until| until.to_string()),
        "receipt": hex::encode(bytes),
    });
    Report::new(human, json)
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
        json!({ "network": network.id().0, "genesis_hash": network.hash().to_hex(), "bytes": bytes.len() }),
    );
    write_out(flags.out.as_deref(), &bytes, report)
}

pub(super) fn forget(context: &Context, flags: &Forget) -> Result<Report, Failure> {
    let away = Network::forget(&context.dir, NetworkId(flags.network_id))?;
    let away = away.display().to_string();
    Ok(Report::new(
        format!("the wallet has forgotten network {}; its data was moved to {away}", flags.network_id),
        json!({ "network": flags.network_id, "moved_to": away }),
    ))
}
