//! The commands for public payments: `wallet send` signs and sends a payment, `wallet sign` signs
//! one offline, and `wallet submit` sends one that is already signed. Each returns its output as a
//! `Report` (text and JSON) or a `Failure`.
//!
//! Repeating an interrupted command must not pay twice. So a payment is recorded in the wallet's
//! journal before it is sent, and stays *open* there until its outcome has been printed, at which
//! point it is marked as *reported*. A request with the same payee, amount and memo as an open
//! payment continues that payment instead of making a new one.
//!
//! A payment to an object can be final and still come back, because the object may refuse it. Until
//! the object has replied, the field `paid` of the JSON output is therefore null.

use super::{Context, network_of, payee_of, payer_seed, read_input, signing_seed, silence};
use crate::wallet::cli::{Send, Sign, Submit, Sum, Until, Wait, What};
use serde_json::json;
use smt_api::error::ErrorKind;
use smt_api::methods::GetTransaction;
use smt_api::schema::ById;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, say};
use smt_client::blocking::block_on;
use smt_client::journal::{Entry, Journal, State, folder};
use smt_client::send::{self, Patience, Progress, Request, SendError, Sent};
use smt_genesis::shape::development_key;
use smt_genesis::{LightKey, Trust};
use smt_types::crypto::SecretKey;
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::{
    Address, Amount, Bounded, Canonical, NetworkId, NetworkKind, Payment, PaymentId, Seq,
    SignedPayment,
};
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::remote::Remote;
use smt_wallet::secret::{PassphraseSource, Seed};
use smt_wallet::send::{Sender, resumed};
use smt_wallet::{IntoFailure, ReportedPayments};
use std::path::Path;
use std::time::Duration;

/// Interval between queries while waiting for a proof.
const POLL: Duration = Duration::from_secs(1);

/// Loads the signing key, which may prompt for a passphrase. Call this before taking any lock.
pub(crate) fn signing_key(
    keyring: &Keyring,
    from: Option<&KeyName>,
    key_file: Option<&Path>,
    passphrase: &PassphraseSource,
) -> Result<SecretKey, Failure> {
    signing_seed(keyring, from, key_file, passphrase)
        .map(|seed| SecretKey::from_seed(*seed.as_bytes()))
}

/// Builds the client library's payment request, with the memo from `what`. `again` asks for a new
/// payment even if an equal one is open, and `seq` overrides the account's next seq.
fn request(what: &What, payee: Address, amount: Amount, again: bool, seq: Option<u64>) -> Request {
    Request {
        again,
        seq: seq.map(Seq),
        ..Request::new(payee, amount, what.memo.clone().into_bytes())
    }
}

/// Tells the user the fee, before anything is signed.
fn announce_fee(network: &Network) {
    if network.fee() > Amount::ZERO {
        say(&format!("this network charges a fee of {} for each payment", network.fee()));
    }
}

/// Returns the amount of the open payment that `--amount all` continues if the account is already
/// empty. That is the newest payment with the same payee and memo, and without an idempotency key.
fn open_amount(
    network: &Network,
    payer: Address,
    payee: &Address,
    flags: &Send,
) -> Result<Option<Amount>, Failure> {
    if flags.once.again || flags.once.idempotency_key.is_some() {
        return Ok(None);
    }
    // Claiming a payment fails if another command is sending it. This handle on the journal is a
    // separate one, so that its claim ends before the sender claims the same payment.
    let journal = network.journal(payer);
    // Begin with the newest payment, because one that empties the account is usually the last.
    for entry in journal.open_entries().map_err(IntoFailure::into_failure)?.iter().rev() {
        let payment = &entry.signed.payment;
        if entry.key.is_none()
            && payment.payee == *payee
            && *payment.memo == *flags.what.memo.as_bytes()
            && journal.claim(payment.seq).map_err(IntoFailure::into_failure)?
        {
            return Ok(Some(payment.amount));
        }
    }
    Ok(None)
}

/// Returns the stage to wait for and the deadline, from `--wait` and `--timeout` or their defaults.
/// A payment to an object waits for `Credited` by default, which includes the object's reply.
fn patience(until: &Until, payee: &Address) -> Patience {
    let wait = until.wait.unwrap_or(if payee.is_object() { Wait::Credited } else { Wait::Final });
    let seconds = until.timeout.unwrap_or(if wait == Wait::Proven { 300 } else { 30 });
    Patience::new(wait.into(), Duration::from_secs(seconds.into()))
}

/// With `--wait proven`, polls until a proof covers the payment. Otherwise returns `sent` at once.
fn until_proven(
    context: &Context,
    until: &Until,
    patience: Patience,
    sent: Sent,
) -> Result<Sent, SendError> {
    let (seq, id) = (sent.entry.seq(), sent.entry.id());
    let mut stage = sent.stage;
    while until.wait == Some(Wait::Proven) && stage != Progress::Proven {
        if patience.left().is_zero() {
            let cause =
                Box::new(smt_client::Error::new("timeout", "no proof covers the payment yet"));
            return Err(SendError::Unfinished { seq, id, stage: Some(stage), waits: None, cause });
        }
        std::thread::sleep(POLL);
        // Ignore errors, because the endpoint may answer again before the deadline.
        let found = context.remote.call::<GetTransaction>(&ById { id: id.into() });
        stage = found.ok().and_then(|found| Progress::parse(found.stage.word())).unwrap_or(stage);
    }
    Ok(Sent { stage, ..sent })
}

/// Runs `wallet send` for a public payee: signs a payment or continues an earlier one, and waits
/// until the payment reaches the requested stage.
pub(super) fn send(context: &Context, flags: &Send) -> Result<Report, Failure> {
    let network = network_of(context, flags)?;
    let payee = payee_of(&context.keyring(&network), &flags.what.to)?;
    announce_fee(&network);
    let seed = payer_seed(&context.keyring(&network), &flags.payer)?;
    let key = SecretKey::from_seed(*seed.as_bytes());
    let sender =
        Sender::new(&context.remote, &network, key.public().address()).with_on_resend(on_resend);
    // Warn if the payee is in another shard that has signed no header for a long time.
    silence::warn(&network, &context.remote, &key.public().address(), &payee);
    let keyed =
        flags.once.idempotency_key.as_deref().map(|key| sender.journal.by_key(key)).transpose();
    let earlier = keyed.map_err(IntoFailure::into_failure)?.flatten();
    let patience = patience(&flags.until, &payee);
    let payable =
        || sender.payable(&key.public().address(), patience).map_err(IntoFailure::into_failure);
    let mut is_empty = false;
    let amount = match (flags.what.amount, &earlier) {
        (Sum::Of(amount), _) => amount,
        // Reuse the amount of the first command with this idempotency key, because the balance has
        // changed since.
        (Sum::All, Some(first)) => first.signed.payment.amount,
        (Sum::All, None) => match payable()? {
            // An interrupted run of this command may have emptied the account. If there was none,
            // try to pay 1, so that the sender still makes its checks before it refuses.
            Amount::ZERO => {
                is_empty = true;
                open_amount(&network, key.public().address(), &payee, flags)?.unwrap_or(Amount(1))
            }
            amount => amount,
        },
    };
    let request = request(&flags.what, payee, amount, flags.once.again, flags.seq);
    let idempotency_period = Duration::from_secs(flags.once.idempotency_period);
    let request = Request {
        idempotency_key: flags.once.idempotency_key.clone(),
        idempotency_period,
        ..request
    };
    // Public and private payments have separate journals. Reserve a new idempotency key while
    // sending, so that it cannot be used for a private payment as well.
    let reserve = |name| smt_private::reserve_key(&network, &seed, name, patience.left());
    let reservation = request
        .idempotency_key
        .as_deref()
        .filter(|_| earlier.is_none())
        .map(reserve)
        .transpose()?;
    let mut sent = sender.send(&key, &request, patience);
    if is_empty && let Err(SendError::Refused { kind: "insufficient_funds", message }) = &mut sent {
        *message =
            "there is nothing to send: the account is empty, or a fee would take it all".to_owned();
    }
    drop(reservation);
    report_outcome(
        &sender,
        sent.and_then(|sent| until_proven(context, &flags.until, patience, sent)),
    )
}

/// Pays an object on behalf of another command. Returns the report and the object's verified
/// answer.
///
/// Until the caller marks the outcome as reported, an equal request continues this payment instead
/// of making a new one.
pub(crate) fn pay(
    network: &Network,
    remote: &Remote,
    key: &SecretKey,
    request: &Request,
    timeout: Duration,
) -> Result<(Report, Vec<u8>), Failure> {
    let sender = Sender::new(remote, network, key.public().address()).with_on_resend(on_resend);
    // Warn if the payee is in another shard that has signed no header for a long time.
    silence::warn(network, remote, &key.public().address(), &request.payee);
    // Reserve a new idempotency key, so that it cannot be used for a private payment as well.
    let is_new = |name: &&str| !sender.journal.by_key(name).is_ok_and(|earlier| earlier.is_some());
    let reserve = |name| smt_private::reserve_key(network, &Seed::new(*key.seed()), name, timeout);
    let _reservation =
        request.idempotency_key.as_deref().filter(is_new).map(reserve).transpose()?;
    let sent = sender.send(key, request, Patience::new(Progress::Credited, timeout));
    let answer = sent.as_ref().ok().and_then(|sent| sent.paid.as_ref()?.answer.clone());
    Ok((report_outcome(&sender, sent)?, answer.unwrap_or_default()))
}

/// Tells the user that an earlier, unfinished payment is being resent before the new one.
fn on_resend(seq: Seq, id: PaymentId) {
    say(&format!("sending again first: payment {id} at seq {seq}, signed before"));
}

/// Runs `wallet submit`: sends the signed payment in a file, and waits until the payment reaches
/// the requested stage.
pub(super) fn submit(context: &Context, flags: &Submit) -> Result<Report, Failure> {
    let signed = read_payment(&flags.file)?;
    let network = context.network(None)?;
    if signed.payment.network != network.id() {
        return Err(
            NetworkError::Number { found: network.id(), wanted: signed.payment.network }.into()
        );
    }
    let sender = Sender::new(&context.remote, &network, signed.payment.payer.address());
    let patience = patience(&flags.until, &signed.payment.payee);
    // Warn if the payee is in another shard that has signed no header for a long time.
    silence::warn(
        &network,
        &context.remote,
        &signed.payment.payer.address(),
        &signed.payment.payee,
    );
    let sent = sender.submit(&signed, patience);
    report_outcome(
        &sender,
        sent.and_then(|sent| until_proven(context, &flags.until, patience, sent)),
    )
}

/// Turns the outcome of sending a payment into a report, or into a failure that tells whether the
/// payment was made.
pub(super) fn report_outcome(
    sender: &Sender<'_>,
    outcome: Result<Sent, SendError>,
) -> Result<Report, Failure> {
    match outcome {
        Ok(sent) => Ok(sent_report(sender, &sent)),
        Err(error) => {
            // Mark the payment as reported only if its outcome is final. Any other payment stays
            // open in the journal, so that repeating the command continues it.
            let settled = error.settled();
            // An `Unfinished` payment has not reached the requested stage, but may be final
            // already.
            let seq = match &error {
                SendError::Unfinished { seq, .. } => Some(*seq),
                _ => None,
            };
            let mut failure = error.into_failure();
            if let Some(seq) = seq {
                let is_paid =
                    sender.journal.state(seq).map_err(IntoFailure::into_failure)? == State::Paid;
                let entry = sender.journal.entry(seq).map_err(IntoFailure::into_failure)?;
                let may_return =
                    is_paid && entry.is_some_and(|entry| entry.signed.payment.payee.is_object());
                failure = failure.with("paid", (!may_return).then_some(is_paid));
            }
            failure.reported = settled
                .map(|seq| Box::new(ReportedPayments(sender.journal.clone(), vec![seq])) as _);
            Err(failure)
        }
    }
}

/// Builds the output for a payment that has reached the requested stage. That stage may be earlier
/// than final, in which case the output states that the payee is not paid yet.
pub(super) fn sent_report(sender: &Sender<'_>, sent: &Sent) -> Report {
    let network = sender.network;
    let payment = &sent.entry.signed.payment;
    let (id, payee) = (payment.id(), network.show(&payment.payee));
    let (is_paid, epoch) = (sent.paid.is_some(), sent.paid.as_ref().map(|paid| paid.epoch));
    let stage = sent.stage.word();
    let (answer, reply_receipt) = sent
        .paid
        .as_ref()
        .map_or((None, None), |paid| (paid.answer.as_ref(), paid.reply_receipt.as_ref()));
    let may_return = is_paid && payment.payee.is_object() && answer.is_none();
    let mut human = if is_paid {
        let epoch = epoch.map(|epoch| format!(" in epoch {epoch}")).unwrap_or_default();
        let (verb, more) = match sent.stage {
            _ if may_return => (
                "sent",
                format!(
                    "\nthe object may still refuse it: see `smt-node wallet receipt {id} \
                     --outcome`"
                ),
            ),
            Progress::Final => ("paid", String::new()),
            Progress::Credited if answer.is_some() => {
                ("paid", "\naccepted by the object; receipt verified".into())
            }
            // A receipt proves only that a payment is final. A later stage is the node's unverified
            // claim, so the text attributes it to the node.
            _ => ("paid", format!("\n{stage}, according to the node")),
        };
        format!("{verb} {} to {payee}\nfinal{epoch}; receipt verified{more}", payment.amount)
    } else {
        format!("{stage}: {} to {payee}\nnot yet paid: wait for final", payment.amount)
    };
    if network.fee() > Amount::ZERO {
        human.push_str(&format!("\nfee {}", network.fee()));
    }
    human.push_str(&format!("\npayment {id}\nseq {}", payment.seq));
    // For a proven payment, tell the user whom the network's proofs require them to trust, which
    // depends on how the verifying key was made. Reading that key cannot fail, because the wallet
    // validated the genesis before storing it.
    let key =
        (sent.stage == Progress::Proven).then(|| LightKey::of(network.genesis()).ok().flatten());
    let trust = key.flatten().map(|key| key.trust);
    if let Some(trust) = trust {
        human.push_str(&format!(
            "\nproof: not checked here, but by `smt-node light verify`\n{trust}"
        ));
    }
    // Add a line if an earlier command had already made this payment.
    human.push_str(resumed(sent.resumed, sent.entry.key.is_some()));
    // `resent` has the earlier open payments that had to get their outcomes before this one.
    let word = |state: &State| if *state == State::Paid { "final" } else { "void" };
    let resent: Vec<_> = sent
        .resent
        .iter()
        .map(|(seq, id, state)| {
            json!({
                "seq": seq.to_string(), "id": id.to_string(), "stage": word(state)
            })
        })
        .collect();
    let json = json!({
        "id": id.to_string(), "stage": stage, "paid": (!may_return).then_some(is_paid),
        "seq": payment.seq.to_string(),
        "payer": network.show(&payment.payer.address()), "payee": payee,
        "amount": payment.amount.to_string(),
        "fee": network.fee().to_string(),
        "memo": hex::encode(&*payment.memo), "epoch": epoch.map(|epoch| epoch.to_string()),
        "receipt": sent.paid.as_ref().map(|paid| hex::encode(&paid.receipt)),
        "resumed": sent.resumed, "resent": resent,
        "idempotency_key": sent.entry.key, "trust": trust.map(Trust::as_str),
        "answer": answer.map(hex::encode), "reply_receipt": reply_receipt.map(hex::encode),
    });
    Report {
        human,
        json,
        reported: Some(Box::new(ReportedPayments(sender.journal.clone(), vec![payment.seq]))),
    }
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
    let mut names = flags.payer.from.iter().map(KeyName::as_str).chain([flags.what.to.as_str()]);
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

/// Runs `wallet sign`: signs a payment at the given seq without sending it, records it in the
/// journal, and outputs it in hex for `wallet submit`.
pub(super) fn sign(context: &Context, flags: &Sign) -> Result<Report, Failure> {
    let (id, keyring) = signing_network(context, flags)?;
    let Sum::Of(amount) = flags.what.amount else {
        return Err(Failure::text(
            Exit::Usage,
            "no_amount",
            "`sign` works offline and knows no balance: give a number",
        ));
    };
    let payee = payee_of(&keyring, &flags.what.to)?;
    let request = request(&flags.what, payee, amount, flags.again, Some(flags.seq));
    let key = SecretKey::from_seed(*payer_seed(&keyring, &flags.payer)?.as_bytes());
    request.check(&key.public().address()).map_err(IntoFailure::into_failure)?;
    // Nothing is truncated here, because `check` has rejected a memo that is too long.
    let memo = Bounded::truncated(request.memo.clone());
    let payment = Payment {
        network: id,
        payer: key.public(),
        seq: Seq(flags.seq),
        payee,
        amount,
        memo,
        // The nonce is fixed, so that signing the same payee, amount and memo at the same seq on
        // another machine yields the same payment instead of a conflict.
        nonce: 0,
    };
    let journal = Journal::open(&folder::network_dir(&context.dir, id), id, key.public().address());
    let signed =
        record(&journal, &request, payment.sign(&key)).map_err(IntoFailure::into_failure)?;
    let text = hex::encode(signed.to_bytes());
    let id = signed.payment.id();
    if let Some(path) = &flags.out {
        durable::create(path, format!("{text}\n").as_bytes())
            .map_err(|error| Failure::file(path, &error))?;
        say(&format!("payment {id} signed at seq {}, in {}", flags.seq, path.display()));
    }
    let human = if flags.out.is_some() { String::new() } else { text.clone() };
    Ok(Report::new(
        human,
        json!({ "id": id.to_string(), "seq": flags.seq.to_string(), "payment": text }),
    ))
}

/// Adds a payment that was signed offline to the journal, and returns the recorded payment. Waits
/// up to 30 seconds for the journal's lock.
fn record(
    journal: &Journal,
    request: &Request,
    signed: SignedPayment,
) -> Result<SignedPayment, SendError> {
    // `Patience` only supplies the deadline here, so its stage does not matter.
    let lock = block_on(
        journal.lock(Patience::new(Progress::Received, Duration::from_secs(30)).deadline),
    )?;
    // Fail if an equal payment is still open at another seq, because the user may mean that payment
    // and have given the wrong seq.
    send::earlier(journal, request)?;
    Ok(lock.record(Entry { signed, key: None })?.signed)
}

/// Reads a signed payment in hex, as `wallet sign` writes it, and verifies the payer's signature.
pub(super) fn read_payment(path: &Path) -> Result<SignedPayment, Failure> {
    let bad = |message: String| Failure::text(Exit::Failed, ErrorKind::BadEncoding.word(), message);
    let text = read_input(path, MAX_PAYMENT_BYTES.saturating_mul(2).saturating_add(64))?;
    let no_hex =
        |why: String| bad(format!("{} is no signed payment in hex: {why}", path.display()));
    let text = smt_base::text::decode(&text).map_err(|error| no_hex(error.to_string()))?;
    let bytes = hex::decode(smt_base::text::without_0x(text.trim_ascii()))
        .map_err(|error| no_hex(error.to_string()))?;
    let signed =
        SignedPayment::from_bytes(&bytes, MAX_PAYMENT_BYTES).map_err(|error| match error {
            smt_types::DecodeError::WeakKey => {
                Failure::new(Exit::Failed, ErrorKind::WeakKey.word(), &error)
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
