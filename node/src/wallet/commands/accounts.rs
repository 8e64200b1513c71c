//! Finds the accounts and keys that a command names.

use crate::wallet::cli::Payer;
use smt_api::error::ErrorKind;
use smt_base::output::{Exit, Failure};
use smt_pool::PrivateAddress;
use smt_types::Address;
use smt_types::address::Hrp;
use smt_wallet::defaults::{only_key, signing_seed};
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::secret::Seed;

pub(super) const NO_KEYS: &str =
    "no keys; create one with `smt-node wallet new`, or name dev0 to dev9 on a development network";

pub(super) fn payer_seed(keyring: &Keyring, payer: &Payer) -> Result<Seed, Failure> {
    signing_seed(keyring, payer.from.as_ref(), payer.key_file.as_deref(), &payer.passphrase)
}

pub(super) fn account_or_only_key(
    keyring: &Keyring,
    text: Option<&str>,
) -> Result<Address, Failure> {
    text.map_or_else(
        || Ok(only_key(&keyring.wallet_dir)?.address),
        |text| account_of(keyring, text),
    )
}

/// Resolves a key's name or an address to an account. A valid address always wins over a key of the
/// same name.
pub(crate) fn account_of(keyring: &Keyring, text: &str) -> Result<Address, Failure> {
    let address = parse_address(keyring.hrp, text);
    let Some(name) = text.parse::<KeyName>().ok().filter(|_| Address::parse(text).is_err()) else {
        return address;
    };
    match keyring.address(&name) {
        // Every address begins like this, so report a malformed address and not an unknown key.
        Err(failure) if failure.kind == "unknown_key" && text.starts_with("smt") => address,
        found => found,
    }
}

/// Resolves the value of `--to`, a key's name or an address, to the payee's account.
///
/// `smt-node object` accepts the name `registry`, so users also try `--to registry` to buy storage
/// or gas. That is not supported, and the error points them to the right command.
pub(super) fn payee_of(keyring: &Keyring, text: &str) -> Result<Address, Failure> {
    match account_of(keyring, text) {
        Err(failure) if text == "registry" && failure.kind == "unknown_key" => Err(bad_address(
            "the wallet cannot pay `registry` by name; to buy storage or gas, run: smt-node \
             object fund [ADDRESS] --units N or --gas-money MONEY",
        )),
        found => found,
    }
}

pub(super) fn bad_address(message: impl Into<String>) -> Failure {
    Failure::text(Exit::Failed, ErrorKind::BadAddress.word(), message).with("final", true)
}

pub(super) fn parse_address(wanted: Hrp, text: &str) -> Result<Address, Failure> {
    if PrivateAddress::has_prefix(text) {
        return Err(bad_address(
            "this command needs a public address; only `wallet send` takes a private one",
        ));
    }
    let (found, address) = Address::parse(text).map_err(|error| bad_address(error.to_string()))?;
    check_prefix(found, wanted, &format!("address {text}")).map(|()| address)
}

/// Fails if the prefix `found` in the user's input is not the chosen network's prefix, `wanted`.
/// `what` names that input in the error message.
pub(super) fn check_prefix(found: Hrp, wanted: Hrp, what: &str) -> Result<(), Failure> {
    if found != wanted {
        return Err(bad_address(format!(
            "{what} belongs to another network: its prefix is {} instead of {}. --network \
             chooses the network, and `wallet list` shows your own keys with its prefix",
            found.as_str(),
            wanted.as_str()
        )));
    }
    Ok(())
}
