//! The commands for request ids: `wallet new-id` makes one, `wallet open` lists those without an
//! answer, and `wallet cancel` keeps one from paying.
//!
//! Cancelling does not close an [open id](smt_wallet::ids). A script may still be repeating the
//! payment's command, and would then pay under a new id. That command closes the id once it has
//! printed that the id is cancelled.

use super::accounts::{account_or_only_key, payer_seed};
use super::context::Context;
use super::outcome::{announce_fee, ended};
use crate::wallet::cli::{Cancel, Open};
use serde_json::json;
use smt_base::output::{Exit, Failure, Report, lines};
use smt_client::State;
use smt_types::crypto::SecretKey;
use smt_types::payment::Intent;
use smt_wallet::ids::{self, Request};
use smt_wallet::keystore::Keystore;
use smt_wallet::receipts;
use smt_wallet::send::{Sender, failed};
use std::time::Duration;

/// The message for an attempt to cancel a call's id, which would cost a fee and stop nothing.
const IS_CALL: &str = "this id is a call's, which cannot be cancelled. The call expires five \
                       minutes after its id was made. Repeat its command to learn whether it has run";

pub(super) fn new_id() -> Report {
    let id = smt_client::new_id().to_string();
    Report::new(id.clone(), json!({ "request_id": id }))
}

/// Runs `wallet open`: lists an account's open ids and its open private payments. Asks for the
/// passphrase only if there are private ones, because reading those needs the key's secrets.
pub(super) fn list(context: &Context, flags: &Open) -> Result<Report, Failure> {
    let network = context.network(None)?;
    let keyring = context.keyring(&network);
    let payer = account_or_only_key(&keyring, flags.account.as_deref())?;
    let (mut text, mut requests) = (Vec::new(), Vec::new());
    for (id, terms) in ids::open_ids(&network, &payer)? {
        if receipts::by_id(&network, &payer, id)?.iter().all(|it| it.state != State::Cancelled) {
            text.push(format!("{id}  {terms}"));
            requests.push(json!({ "request_id": id.to_string(), "terms": terms }));
        }
    }

    let mut private = Vec::new();
    if smt_private::has_open_payments(&network, &payer) {
        let stored = Keystore::open(&context.dir)?.list()?.into_iter().map(|key| key.name);
        let mut names = stored.chain(flags.account.iter().filter_map(|name| name.parse().ok()));
        if let Some(name) = names.find(|name| keyring.address(name).is_ok_and(|it| it == payer)) {
            let seeds = keyring.unlock_both(&name, &flags.passphrase)?;
            private = smt_private::report::open_payments(&network, &seeds)?;
        }
        text.extend(private.iter().map(|(line, _)| line.clone()));
        text.push(
            "`smt-node wallet open --finish` sends those whose deadline has not passed, and \
             shows which ones were paid"
                .to_owned(),
        );
    }
    let private: Vec<_> = private.into_iter().map(|(_, fields)| fields).collect();
    let human = if text.is_empty() { "no open ids".to_owned() } else { lines(text) };
    Ok(Report::new(human, json!({ "requests": requests, "private": private })))
}

pub(super) fn cancel(context: &Context, flags: &Cancel) -> Result<Report, Failure> {
    let intent = if flags.revoke { Intent::Revoke } else { Intent::Cancel };
    let id = ids::parse(&flags.id)?;
    let end = || {
        let network = context.network(None)?;
        announce_fee(&network);
        let seed = payer_seed(&context.keyring(&network), &flags.payer)?;
        // A cancellation would publish a private payment's id, and would not stop that payment.
        smt_private::check_public(&network, &seed, id)?;
        let (key, timeout) =
            (SecretKey::from_seed(*seed.as_bytes()), Duration::from_secs(flags.timeout.into()));
        let payer = key.public().address();
        let open = ids::open_ids(&network, &payer).unwrap_or_default();
        if open.iter().any(|(open, terms)| *open == id && terms.starts_with(ids::CALL)) {
            return Err(Failure::text(Exit::Failed, "is_call", IS_CALL));
        }
        let sender = Sender::new(&context.remote, &network, payer, timeout)?;
        ended(&network, &sender.end(&key, id, intent)?, intent)
    };
    end().map_err(|failure| match failure.kind.as_str() {
        "is_call" => failure,
        "too_old" | "revoked" => failed(Request::named(id), failure),
        _ => Request::named(id).failed(failure, "Until then it may still pay"),
    })
}
