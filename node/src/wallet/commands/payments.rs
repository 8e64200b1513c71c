//! `wallet send` for a public payee, and the payments that other commands make to objects. Each
//! pays under a [request id](smt_wallet::ids), so repeating an interrupted command is safe.

use super::outcome::{announce_fee, paid_report, patience, until_proven};
use super::{Context, network_of, payee_of, payer_seed, signing_seed, silence};
use crate::wallet::cli::{Send, Wait};
use smt_base::output::{Failure, Report};
use smt_client::Stage;
use smt_types::crypto::SecretKey;
use smt_wallet::ids::{Once, Request};
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use smt_wallet::secret::{PassphraseSource, Seed};
use smt_wallet::send::{Sender, Terms, failed};
use std::path::Path;
use std::time::Duration;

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

/// Runs `wallet send` for a public payee: makes a payment or continues an earlier one, and waits
/// until the payment reaches the requested stage.
pub(super) fn send(context: &Context, flags: &Send) -> Result<Report, Failure> {
    let network = network_of(context, flags)?;
    let payee = payee_of(&context.keyring(&network), &flags.what.to)?;
    announce_fee(&network);
    let key =
        SecretKey::from_seed(*payer_seed(&context.keyring(&network), &flags.payer)?.as_bytes());
    let terms =
        Terms { payee, amount: flags.what.amount.amount(), memo: flags.what.memo.clone().into() };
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
/// answer. Until the caller marks the outcome as reported, equal terms continue this payment.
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
    // Warn if the payee is in another shard that has signed no header for a long time.
    silence::warn(network, remote, &key.public().address(), &terms.payee);
    let sender = Sender::new(remote, network, key.public().address(), timeout)?;
    let request = sender.begin(terms.describe(network), once)?;
    Ok((sender, request))
}
