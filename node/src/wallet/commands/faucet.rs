//! `smt-node wallet faucet`: requests money from a faucet, and waits until it arrives.

use super::accounts::account_or_only_key;
use super::context::Context;
use crate::wallet::cli::Faucet;
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::methods::GetAccountHistory;
use smt_api::schema::{
    self, AccountHistory, Direction, FaucetInfo, HistoryEntry, TIMEOUT_MS_MAX, WaitFor,
};
use smt_api::wire::Decimal;
use smt_base::output::{Exit, Failure, Report, say};
use smt_types::{Digest, NetworkKind, PaymentId};
use smt_wallet::IntoFailure as _;
use smt_wallet::names::{Named, NetworkName};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::time::{Duration, Instant};

const POLL: Duration = Duration::from_millis(200);

/// The error kinds after which the faucet may still have paid.
const MAY_HAVE_PAID: [&str; 2] = [ErrorKind::Timeout.word(), "unreachable"];

/// Runs `wallet faucet`. Sends one request to the faucet, and then waits until the faucet's payment
/// has arrived or, if the account is an object, until the object has replied.
pub(super) fn faucet(context: &Context, flags: &Faucet) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let payee = account_or_only_key(&context.keyring(&network), flags.account.as_deref())?;
    let address = network.show(&payee);
    let faucet = find_faucet(&context.remote, &network)?;
    let FaucetInfo { address: payer, amount_default, .. } =
        faucet.node_info()?.faucet.ok_or_else(|| no_faucet("the advertised URL has no faucet"))?;
    let amount = flags.amount.map_or(amount_default.0, |amount| amount.0);
    // This lists the faucet's latest payments of that amount to the account. It returns `None` if
    // the node cannot tell, for example because it keeps no histories.
    let grants = || {
        let query = AccountHistory {
            address: address.clone().into(),
            before: None,
            after: None,
            limit: None,
        };
        let entries = context.remote.call::<GetAccountHistory>(&query).ok()?.entries;
        let is_grant = |entry: &HistoryEntry| {
            entry.direction == Direction::In
                && entry.counterparty == payer
                && entry.amount.0 == amount
        };
        Some(Vec::from_iter(entries.into_iter().filter(is_grant).map(|entry| entry.id)))
    };
    let (before, earlier) = (context.remote.balance(&address)?, grants());
    let timeout = Duration::from_secs(flags.timeout.into());
    let started = Instant::now();
    say(&format!("asking the faucet at {}", faucet.url()?));
    let request = schema::Faucet {
        address: address.clone().into(),
        amount: Some(Decimal(amount)),
        wait: Some(WaitFor::Credited),
        timeout_ms: Some(flags.timeout.saturating_mul(1_000).min(TIMEOUT_MS_MAX)),
    };
    let id = match faucet.call_faucet(&request) {
        Ok(paid) => paid.id,
        // The payment may still go through, so watch for it. A second request would count against
        // the faucet's daily limit. A higher balance is not enough, because anybody may have paid.
        Err(failure) if MAY_HAVE_PAID.contains(&failure.kind.as_str()) => {
            poll(started, timeout, || {
                let earlier = earlier.as_ref()?;
                grants()?.into_iter().find(|id| !earlier.contains(id))
            })?
        }
        Err(failure) => return Err(failure),
    };
    // An object may refuse the money or pass it on, so wait for its reply instead of watching its
    // balance.
    if payee.is_object() {
        let left = timeout.saturating_sub(started.elapsed());
        let reply = context.remote.reply(&network, PaymentId(Digest(id.0)), payee, left)?;
        let json = json!({ "address": address, "id": id });
        let accepted = Report::new(format!("{address} has accepted the faucet's payment"), json);
        return reply.refusal.map_or(Ok(accepted), |refusal| Err(refusal.into_failure()));
    }
    // Wait until the node that the wallet is connected to reports the money. Later commands use
    // that node, and it may lag behind the faucet's node.
    let balance = poll(started, timeout, || {
        let is_listed = grants().is_some_and(|ids| ids.contains(&id));
        let balance = context.remote.balance(&address).ok()?;
        (is_listed || balance >= before.saturating_add(amount)).then_some(balance)
    });
    let balance = balance.map_err(|failure| failure.with("id", json!(id)))?;
    let json = json!({
        "address": address, "id": id, "amount": amount.to_string(), "balance": balance.to_string()
    });
    Ok(Report::new(format!("received {amount}\n{address} has {balance}"), json))
}

fn poll<T>(
    started: Instant,
    timeout: Duration,
    look: impl Fn() -> Option<T>,
) -> Result<T, Failure> {
    loop {
        if let Some(found) = look() {
            return Ok(found);
        }
        if started.elapsed() >= timeout {
            let text = "the faucet may have taken the request, but this node does not show its \
                        payment yet. Check the account with: smt-node wallet balance";
            return Err(Failure::text(Exit::Unfinished, ErrorKind::Timeout.word(), text));
        }
        std::thread::sleep(POLL);
    }
}

/// Returns the endpoint to ask for money: the first of the network's endpoints that runs a faucet,
/// or else a faucet whose URL one of those endpoints advertises. An advertised URL is used only for
/// this request, and is not saved in the wallet.
fn find_faucet(remote: &Remote, network: &Network) -> Result<Remote, Failure> {
    if network.genesis().kind() == NetworkKind::Value {
        return Err(no_faucet("this network's money has value, so it has no faucet"));
    }
    // `preferring` falls back to any endpoint that answers, so its result has to be checked.
    let (own, _) = remote.preferring(|info| info.faucet.is_some())?;
    if own.node_info()?.faucet.is_some() {
        return Ok(own);
    }
    let (referring, unreachable) = remote.preferring(|info| info.faucet_url.is_some())?;
    if let Some(url) = referring.node_info()?.faucet_url.and_then(|url| url.parse().ok()) {
        let name = remote.name().cloned().unwrap_or_else(NetworkName::local);
        return Ok(Remote::named(
            name,
            Named { genesis_hash: network.hash(), endpoints: vec![url] },
        ));
    }
    if unreachable > 0 {
        let text = format!(
            "no endpoint that answers has a faucet, and {unreachable} of this network's cannot \
             be reached. Try again later"
        );
        return Err(Failure::text(Exit::Unfinished, "unreachable", text));
    }
    Err(no_faucet("no endpoint has a faucet. If you know one that has, name it with --rpc URL"))
}

fn no_faucet(text: &str) -> Failure {
    Failure::text(Exit::Failed, ErrorKind::NotAvailable.word(), text)
}
