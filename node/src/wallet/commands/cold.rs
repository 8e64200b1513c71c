//! The commands for a key that never is on a connected machine: `wallet sign` signs offline, and
//! `wallet submit` sends the result from another machine.
//!
//! Neither keeps a record of what was signed. Signing again with the same request id is harmless,
//! whatever the seq, and signing the id's cancellation takes a mistake back.

use super::accounts::{payee_of, payer_seed};
use super::context::Context;
use super::outcome::{announce_fee, ended, paid_report, patience, until_proven};
use crate::wallet::cli::{Sign, Submit};
use crate::wallet::input::read_input;
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, say};
use smt_base::version::{Format, FormatError};
use smt_genesis::shape::development_key;
use smt_types::crypto::SecretKey;
use smt_types::payment::{Intent, MAX_PAYMENT_BYTES, check_form};
use smt_types::proof::Fate;
use smt_types::{
    Bounded, Canonical, Digest, NetworkId, NetworkKind, Payment, PaymentId, RequestId, Seq,
    SignedPayment,
};
use smt_wallet::ids::{self, Request};
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::send::{Sender, advice};
use smt_wallet::silence;
use std::path::Path;
use std::time::Duration;

/// The kind of failure for a payment of a network that has been restarted since.
const RESTARTED: &str = "restarted";

/// The error kinds with which a node says that a payment's seq is settled.
const SEQ_SETTLED: [&str; 3] =
    [ErrorKind::SeqUsed.word(), ErrorKind::SlotVoid.word(), ErrorKind::Pruned.word()];

const FORMAT: Format = Format::new("signed payment", 1);

/// A payment has under 3 KiB in hex. The limit leaves room for a later version, so that it is
/// recognised.
const FILE_BYTES_MAX: usize = 64 << 10;

const POLL: Duration = Duration::from_millis(250);

pub(super) fn sign(context: &Context, flags: &Sign) -> Result<Report, Failure> {
    let request = match [&flags.id, &flags.cancel, &flags.revoke].into_iter().flatten().next() {
        Some(text) => ids::parse(text)?,
        None if flags.no_id => RequestId::NIL,
        None => smt_client::new_id(),
    };
    let (network, keyring) = signing_network(context, flags)?;
    let payee = flags.to.as_deref().map(|text| payee_of(&keyring, text)).transpose()?;
    let key = SecretKey::from_seed(*payer_seed(&keyring, &flags.payer)?.as_bytes());
    let (payer, seq) = (key.public(), Seq(flags.seq));
    let payment = match payee.zip(flags.amount) {
        Some((payee, amount)) => {
            let memo = flags.memo.clone().unwrap_or_default().into_bytes();
            check_form(&payer.address(), &payee, amount, &memo).map_err(|error| {
                Failure::new(Exit::Failed, smt_api::RpcError::from(error).kind.word(), &error)
            })?;
            // Nothing is truncated here, because `check_form` refuses a memo that is too long.
            Payment { network, payer, seq, payee, amount, memo: Bounded::truncated(memo), request }
        }
        None if flags.revoke.is_some() => Payment::revocation(network, payer, seq, request),
        None => Payment::cancellation(network, payer, seq, request),
    };
    let (hash, request_id) = (payment.id(), (!request.is_nil()).then(|| request.to_string()));
    let text = hex::encode(payment.sign(&key).to_bytes());
    request_id.iter().for_each(|id| say(&format!("id {id}")));
    if let Some(path) = &flags.out {
        durable::create(path, format!("{text}\n").as_bytes())
            .map_err(|error| Failure::file(path, &error))?;
        say(&format!("payment {hash} signed at seq {seq}, in {}", path.display()));
    }
    let human = if flags.out.is_some() { String::new() } else { text.clone() };
    let json = json!({
        "id": hash.to_string(), "request_id": request_id, "seq": seq.to_string(), "payment": text
    });
    Ok(Report::new(human, json))
}

/// Runs `wallet submit`: sends the signed payment in a file, and waits until the payment reaches
/// the requested stage. Anybody who has seen the bytes can submit them later, so a failure is final
/// only with a proof.
pub(super) fn submit(context: &Context, flags: &Submit) -> Result<Report, Failure> {
    let signed = read_payment(&flags.file)?;
    let Payment { request: id, seq, .. } = signed.payment;
    deliver(context, flags, &signed).map_err(|mut failure| {
        if id.is_nil() {
            if failure.fields.get("final") != Some(&json!(true)) {
                failure.message += "\nthe payment has no id, and is still open: repeat the \
                                    command. Signing it at another seq could pay twice";
                failure.exit = Exit::Unfinished;
            }
            return failure;
        }
        let next = failure.fields.get("next_seq").and_then(|next| next.as_str()?.parse().ok());
        let sign = |flag| format!("wallet sign --{flag} {id} --seq {}", next.map_or(seq, Seq));
        let mut advice = advice(&failure, &sign("cancel"), &sign("revoke"));
        if SEQ_SETTLED.contains(&failure.kind.as_str()) {
            failure.message = format!("the node says that seq {seq} is used or void");
            let flag = match signed.payment.intent() {
                Intent::Pay => "id",
                Intent::Cancel => "cancel",
                Intent::Revoke => "revoke",
            };
            let again = sign(flag);
            advice = format!("If that stays so, sign again with the same id: smt-node {again} …");
        }
        if failure.kind == RESTARTED {
            failure.message += &format!(
                "\nThe same id cannot pay twice, so sign again: smt-node {} …",
                sign("id")
            );
            return failure;
        }
        Request::named(id).failed(failure, &advice)
    })
}

/// Does the work of `submit`, which adds advice to any failure.
fn deliver(context: &Context, flags: &Submit, signed: &SignedPayment) -> Result<Report, Failure> {
    let (network, payment) = (context.network(None)?, &signed.payment);
    if network.genesis().ancestor(payment.network).is_some() {
        let text = "the payment was signed before the network's restart. Give the signing machine \
                    the new genesis with `smt-node network add`";
        return Err(Failure::text(Exit::Unfinished, RESTARTED, text));
    }
    if payment.network != network.id() {
        return Err(NetworkError::Number { found: network.id(), wanted: payment.network }.into());
    }
    silence::warn(&network, &context.remote, &payment.payer.address(), &payment.payee);
    let (wait, timeout) = patience(&flags.until, &payment.payee);
    let sender = Sender::new(&context.remote, &network, payment.payer.address(), timeout)?;
    match (sender.submit(signed, wait.into()), payment.intent()) {
        (Ok(paid), Intent::Pay) => {
            until_proven(&context.remote, &sender, &paid, wait)?;
            Ok(paid_report(&network, &paid, wait, true))
        }
        (Ok(used), wanted) => ended(&network, &used, wanted),
        (Err(failure), _) if payment.request.is_nil() && SEQ_SETTLED.contains(&&*failure.kind) => {
            // Fetch proof of what has used the seq. The node finds the seq by a payment's hash, but
            // forgets payments that it has refused, so prefer the hash in its error.
            let named = ["used_by", "voided"].iter().find_map(|name| failure.fields.get(*name));
            let named = named.and_then(|id| Digest::from_hex(id.as_str()?));
            let known = named.map_or(payment.id(), PaymentId);
            let fate = loop {
                match context.remote.fate(&network, &payment.slot(), known) {
                    Ok(fate) => break fate,
                    Err(why) if why.exit == Exit::Unfinished && !sender.left().is_zero() => {
                        std::thread::sleep(POLL);
                    }
                    Err(_) => return Err(failure),
                }
            };
            settled(payment, fate)
        }
        (Err(failure), _) => Err(failure),
    }
}

/// Reports whether a payment without a request id has paid, given the proven [`Fate`] of its seq.
fn settled(payment: &Payment, fate: Fate) -> Result<Report, Failure> {
    let (hash, seq) = (payment.id(), payment.seq);
    let (kind, why) = match fate {
        Fate::Payment(used) if used == hash => {
            let text = format!("payment {hash} is final at seq {seq}, as the signed state proves");
            let paid = (!payment.payee.is_object()).then_some(true);
            let json = json!({ "id": hash.to_string(), "seq": seq.to_string(), "paid": paid });
            return Ok(Report::new(text, json));
        }
        Fate::Payment(other) => (ErrorKind::SeqUsed, format!("went to payment {other}")),
        Fate::Void => (ErrorKind::SlotVoid, "is void".to_owned()),
    };
    let text = format!(
        "payment {hash} can never happen: the signed state proves that seq {seq} {why}. To pay, \
         sign at the account's next seq"
    );
    Err(Failure::text(Exit::Failed, kind.word(), text).with("final", true))
}

/// Returns the number of the network for which `wallet sign` signs, and the keys in it.
///
/// Signing must work offline, so only a development network is ever contacted: if the command names
/// no network, or if it uses a development key and the wallet lacks the genesis.
fn signing_network(context: &Context, flags: &Sign) -> Result<(NetworkId, Keyring), Failure> {
    let development = || {
        let info = context.remote.node_info().ok()?;
        let is_development =
            NetworkKind::of_number(NetworkId(info.network)) == NetworkKind::Development;
        is_development.then(|| context.network(None).ok())?
    };
    let chosen = || {
        let running = context.remote.name().is_none().then(development).flatten();
        running
            .map_or_else(|| context.choice.pinned(None, "give --network-id"), Ok)
            .map(|network| network.id())
    };
    let id = flags.network_id.map_or_else(chosen, |number| Ok(NetworkId(number)))?;
    if context.choice.network.is_some() && context.remote.name().is_some() && chosen()? != id {
        return Err(Failure::text(
            Exit::Failed,
            "wrong_network",
            "--network and --network-id name different networks",
        ));
    }
    let mut names = flags.payer.from.iter().map(KeyName::as_str).chain(flags.to.as_deref());
    let network = match Network::known(&context.dir, id) {
        Err(NetworkError::Unknown(_)) if names.any(|name| development_key(name, 0).is_some()) => {
            development().filter(|network| network.id() == id)
        }
        Err(NetworkError::Unknown(_)) => None,
        known => Some(known?),
    };
    let unknown = Keyring {
        wallet_dir: context.dir.clone(),
        hrp: NetworkKind::of_number(id).hrp(),
        level: None,
    };
    Ok((id, network.inspect(announce_fee).map_or(unknown, |network| context.keyring(&network))))
}

/// Reads a signed payment in hex, as `wallet sign` writes it, and verifies the payer's signature.
fn read_payment(path: &Path) -> Result<SignedPayment, Failure> {
    let bad =
        |message: String| Failure::text(Exit::Failed, ErrorKind::InvalidParams.word(), message);
    let text = read_input(path, FILE_BYTES_MAX)?;
    FORMAT.check(path, &text).map_err(FormatError::from)?;
    let no_hex =
        |why: String| bad(format!("{} is no signed payment in hex: {why}", path.display()));
    let text = smt_base::text::decode(&text).map_err(|error| no_hex(error.to_string()))?;
    let bytes = hex::decode(smt_base::text::without_0x(text.trim_ascii()))
        .map_err(|error| no_hex(error.to_string()))?;
    let signed =
        SignedPayment::from_bytes(&bytes, MAX_PAYMENT_BYTES).map_err(|error| match error {
            smt_types::DecodeError::WeakKey => {
                Failure::new(Exit::Failed, ErrorKind::InvalidTerms.word(), &error)
            }
            other => bad(format!("{} is no signed payment: {other}", path.display())),
        })?;
    if !signed.is_signed() {
        return Err(Failure::text(
            Exit::Failed,
            ErrorKind::BadSignature.word(),
            "the payer's signature is invalid",
        ));
    }
    Ok(signed)
}
