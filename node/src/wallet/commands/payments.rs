//! `wallet send` for a public payee or a request, and the payments that other commands make to
//! objects. Each pays under a [request id](smt_wallet::ids), so repeating an interrupted command is
//! safe.

use super::accounts::{payee_of, payer_seed};
use super::context::{Context, network_of};
use super::outcome::{announce_fee, paid_report, patience, until_proven};
use super::output::memo_text;
use crate::wallet::cli::{Send, Sum, Wait, What};
use serde_json::json;
use smt_base::output::{Exit, Failure, Report, confirm, say};
use smt_client::Stage;
use smt_client::blocking::block_on;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount};
use smt_wallet::IntoFailure as _;
use smt_wallet::assets;
use smt_wallet::ids::{CALL, Once, Request};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use smt_wallet::request::WalletRequest;
use smt_wallet::secret::Seed;
use smt_wallet::send::{Sender, Terms, failed};
use smt_wallet::silence;
use std::time::Duration;

pub(super) fn send(context: &Context, flags: &Send, what: &What) -> Result<Report, Failure> {
    let network = network_of(context, flags)?;
    let payee = payee_of(&context.keyring(&network), &what.to)?;
    announce_fee(&network);
    let key =
        SecretKey::from_seed(*payer_seed(&context.keyring(&network), &flags.payer)?.as_bytes());
    let terms = Terms { payee, amount: what.amount.amount(), memo: what.memo.clone().into() };
    let (wait, timeout) = patience(&flags.until, &payee);
    let (sender, request) = begin(&network, &context.remote, &key, (&terms, &flags.once), timeout)?;
    let paid = sender.pay(&key, &request, &terms, |paid| terms.are_met_by(paid), wait.into());
    match paid.and_then(|paid| until_proven(&context.remote, &sender, &paid, wait).map(|()| paid)) {
        Ok(paid) => {
            Ok(request.answered(paid_report(&network, &paid, wait, flags.once.id.is_some())))
        }
        Err(failure) => Err(failed(request, failure)),
    }
}

/// Pays an object on behalf of another command. Returns the report and the object's verified
/// answer. Until the caller marks the outcome as reported, a command with the same terms continues
/// this payment instead of paying again.
pub(crate) fn pay(
    network: &Network,
    remote: &Remote,
    key: &SecretKey,
    (terms, once): (&Terms, &Once),
    timeout: Duration,
) -> Result<(Report, Vec<u8>), Failure> {
    let (sender, request) = begin(network, remote, key, (terms, once), timeout)?;
    match sender.pay(key, &request, terms, |paid| terms.are_met_by(paid), Stage::Credited) {
        Ok(paid) => {
            let report = paid_report(network, &paid, Wait::Credited, once.id.is_some());
            Ok((request.answered(report), paid.answer.unwrap_or_default()))
        }
        Err(failure) => Err(failed(request, failure)),
    }
}

/// Prepares a payment, and chooses its id.
fn begin<'a>(
    network: &'a Network,
    remote: &Remote,
    key: &SecretKey,
    (terms, once): (&Terms, &Once),
    timeout: Duration,
) -> Result<(Sender<'a>, Request), Failure> {
    if let Some(id) = once.named()? {
        smt_private::check_public(network, &Seed::new(*key.seed()), id)?;
    }
    silence::warn(network, remote, &key.public().address(), &terms.payee);
    let sender = Sender::new(remote, network, key.public().address(), timeout)?;
    let request = sender.begin(terms.describe(network), once)?;
    Ok((sender, request))
}

/// Runs `wallet send REQUEST`: shows what a [`WalletRequest`] asks for, and does it if the user
/// agrees.
pub(super) fn send_requested(context: &Context, mut flags: Send) -> Result<Report, Failure> {
    let request = WalletRequest::parse(flags.request.as_deref().unwrap_or_default())?;
    flags.once.id = request.signed_id().map(|id| id.to_string());
    // `--again` asks for a new id, but the request's id is what ensures that it is paid only once.
    // Clap rejects `--again` with `--id`, but does not see an id that comes from the request.
    if flags.once.id.is_some() && flags.once.again {
        let text = "this request has an id, so it cannot be paid again";
        return Err(Failure::text(Exit::Usage, "usage", text));
    }
    let has_money = request.amount > Amount::ZERO;
    let start = if has_money { Terms::start(Some(request.amount)) } else { CALL.to_owned() };
    let once = flags.once.clone();
    // An early failure must not look final if an earlier command may have signed.
    fulfil(context, &request, flags).map_err(|failure| once.guard(&context.dir, &start, failure))
}

fn fulfil(context: &Context, request: &WalletRequest, flags: Send) -> Result<Report, Failure> {
    let network = context.network(flags.genesis_hash)?;
    let now_us = request.payee.map_or(Ok(0), |payee| now_us(context, &network, payee))?;
    request.check(&network, now_us)?;
    if let Some(asset) = request.asset {
        context.check_asset(&asset)?;
        say(&format!("The request adds {} to your list of assets.", network.show(&asset)));
    }
    let report = match request.payee {
        Some(_) if request.call.is_some() => {
            (context.objects.call)(&context.choice, &context.remote, request, flags)?
        }
        Some(payee) => pay_requested(context, request, network.show(&payee), &flags)?,
        None => {
            confirm("Add it?", flags.yes)?;
            request.asset.map_or(Ok(()), |asset| assets::add(&network, &asset))?;
            return Ok(Report::new("added; `smt-node wallet balance` shows it", json!({})));
        }
    };
    // The money has moved, so a failure here must not make the command look failed.
    if let Some(Err(failure)) = request.asset.map(|asset| assets::add(&network, &asset)) {
        say(&format!("warning: the asset was not added: {}", failure.message));
    }
    Ok(report)
}

/// Returns the later of this machine's time and the certified time of the shard of `address`.
fn now_us(context: &Context, network: &Network, address: Address) -> Result<u64, Failure> {
    let connection = context.remote.connection().map_err(smt_client::Error::into_failure)?;
    Ok(block_on(connection.new_id(smt_client::Address::new(network.hrp(), address))).time_us())
}

fn pay_requested(
    context: &Context,
    WalletRequest { amount, memo, .. }: &WalletRequest,
    to: String,
    flags: &Send,
) -> Result<Report, Failure> {
    if *amount == Amount::ZERO {
        let text = format!("the request leaves the amount to you: use --to {to} --amount UNITS");
        return Err(Failure::text(Exit::Usage, "usage", text));
    }
    let fee = context.network(None)?.fee();
    say(&format!(
        "The request pays {amount}, and a fee of {fee}, to {to}{}",
        memo_text(memo.as_bytes())
    ));
    confirm("Pay?", flags.yes)?;
    send(context, flags, &What { to, amount: Sum::Of(*amount), memo: memo.clone() })
}
