//! Runs the subcommands of `smt-node wallet`, and verifies receipts for `smt-node verify`.

mod cold;
mod faucet;
mod ids;
mod keys;
mod outcome;
mod payments;
mod private;
mod proofs;
mod queries;
mod restarted;

pub(crate) use payments::pay;
pub(crate) use proofs::trusted_network;
pub use proofs::verify;

use super::choice::Choice;
use super::cli::{Action, Common, Payer, Prefix, Send, Sum, WalletCommand};
use super::input::read_input;
use ciborium::Value as Cbor;
use smt_api::error::ErrorKind;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, finish, one_line, say};
use smt_pool::PrivateAddress;
use smt_types::address::Hrp;
use smt_types::payment::read_call;
use smt_types::{Address, Digest, NetworkId};
use smt_wallet::defaults::{contact, only_key, signing_seed};
use smt_wallet::ids::Once;
use smt_wallet::keyring::Keyring;
use smt_wallet::keystore::KeyName;
use smt_wallet::network::{Network, NetworkError};
use smt_wallet::remote::Remote;
use smt_wallet::request::WalletRequest;
use smt_wallet::secret::Seed;
use smt_wallet::send::Terms;
use smt_wallet::silence;
use smt_workbench::assets;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The step of `wallet send` that calls an object. The caller supplies it to avoid an import cycle:
/// it belongs to the `object` commands, which depend on this module.
#[derive(Clone, Copy, Debug)]
pub struct ObjectSteps {
    /// Shows the call that a request asks for, and makes it if the user agrees.
    pub call: fn(&Choice, &Remote, &WalletRequest, Send) -> Result<Report, Failure>,
}

const NO_KEYS: &str =
    "no keys; create one with `smt-node wallet new`, or name dev0 to dev9 on a development network";

/// What every subcommand of `wallet` needs besides its own flags.
struct Context {
    choice: Choice,
    dir: PathBuf,
    remote: Remote,
    objects: ObjectSteps,
}

impl Context {
    fn keyring(&self, network: &Network) -> Keyring {
        Keyring::new(&self.dir, network.genesis())
    }

    /// Fails unless an object is a token or a collection of inscriptions.
    fn check_asset(&self, asset: &Address) -> Result<(), Failure> {
        assets::holding(&self.dir, &self.remote, asset, asset).map(drop)
    }

    /// Returns the endpoint's network. Fails if the user has given a genesis hash in `wanted` and
    /// the network has a different hash.
    fn network(&self, wanted: Option<Digest>) -> Result<Network, Failure> {
        let network = contact(&self.dir, &self.remote, wanted)?;
        match wanted.filter(|wanted| *wanted != network.hash()) {
            Some(wanted) => {
                Err(NetworkError::Hash { found: network.hash(), wanted: wanted.to_string() }.into())
            }
            None => Ok(network),
        }
    }
}

/// Runs a wallet command.
///
/// # Errors
/// [`Failure`], with the exit code.
pub fn run(command: WalletCommand, objects: ObjectSteps) -> Result<Report, Failure> {
    let Common { choice, rpc, .. } = command.common;
    let context = Context { dir: choice.dir()?, remote: choice.remote(rpc)?, choice, objects };
    // An early failure must not look final if an earlier command may have signed the payment.
    let guard = |once: &Once, amount: Sum, outcome: Result<Report, Failure>| {
        outcome.map_err(|failure| once.guard(&context.dir, &Terms::start(amount.amount()), failure))
    };
    match command.action {
        Action::New(flags) => keys::new(&context, &flags),
        Action::Phrase(flags) => keys::phrase(&context, &flags),
        Action::Recover(flags) => keys::recover(&context, &flags),
        Action::List(flags) => keys::list(&context, &flags),
        Action::Balance(flags) if flags.view.private => private::balance(&context, &flags),
        Action::Balance(flags) => queries::balance(&context, &flags),
        Action::Faucet(flags) => faucet::faucet(&context, &flags),
        Action::Send(flags) => match &flags.what {
            Some(what) => {
                let is_private = PrivateAddress::has_prefix(&what.to);
                let send = if is_private { private::send } else { payments::send };
                guard(&flags.once, what.amount, send(&context, &flags, what))
            }
            None => payments::send_requested(&context, flags),
        },
        Action::NewId => Ok(ids::new_id()),
        Action::Cancel(flags) => ids::cancel(&context, &flags),
        Action::Shield(flags) => {
            guard(&flags.once, flags.amount, private::shield(&context, &flags))
        }
        Action::Unshield(flags) => {
            guard(&flags.once, flags.what.amount, private::unshield(&context, &flags))
        }
        Action::PrivateAddress(flags) => private::address(&context, &flags),
        Action::ViewingKey(flags) => private::write_viewing_key(&context, &flags),
        Action::Pool(flags) => private::pool(&context, &flags),
        Action::Open(flags) if flags.finish => private::finish(&context, &flags),
        Action::Open(flags) => ids::list(&context, &flags),
        Action::History(flags) if flags.view.private => private::history(&context, &flags),
        Action::History(flags) => queries::history(&context, flags),
        Action::Receipt(flags) => proofs::receipt(&context, &flags),
        Action::Sign(flags) => cold::sign(&context, &flags),
        Action::Submit(flags) => cold::submit(&context, &flags),
        Action::Genesis(flags) => proofs::genesis(&context, &flags),
    }
}

impl WalletCommand {
    /// Runs the command and prints its outcome. This blocks, so do not call it from async code.
    #[must_use]
    pub fn run(self, objects: ObjectSteps) -> ExitCode {
        let as_json = self.common.json;
        finish(run(self, objects), as_json).into()
    }
}

/// Returns the keyring of the chosen network, with the address prefix that the flags ask for. Keys
/// can be managed offline, so an unreachable node is not an error and yields the development
/// prefix.
fn offline_keyring(context: &Context, prefix: &Prefix) -> Result<Keyring, Failure> {
    let (hrp, level) = match (prefix.kind, context.remote.genesis_hash()) {
        (Some(kind), _) => (kind.hrp(), None),
        (None, Some(hash)) => return Ok(context.keyring(&Network::by_hash(&context.dir, hash)?)),
        (None, None) => context
            .remote
            .node_info()
            .ok()
            .and_then(|info| Some((Hrp::parse(&info.address_prefix)?, Some(info.level))))
            .unwrap_or((Hrp::Dev, None)),
    };
    Ok(Keyring { wallet_dir: context.dir.clone(), hrp, level })
}

fn hrp(context: &Context, prefix: &Prefix) -> Result<Hrp, Failure> {
    Ok(offline_keyring(context, prefix)?.hrp)
}

/// Returns the network in which to pay, after checking it against `--genesis-hash` and
/// `--network-id`.
fn network_of(context: &Context, flags: &Send) -> Result<Network, Failure> {
    let network = context.network(flags.genesis_hash)?;
    if let Some(wanted) = flags.network_id.map(NetworkId).filter(|wanted| *wanted != network.id()) {
        return Err(NetworkError::Number { found: network.id(), wanted }.into());
    }
    if let Some(name) = context.remote.name() {
        say(&format!("paying in network {name}"));
    }
    Ok(network)
}

fn payer_seed(keyring: &Keyring, payer: &Payer) -> Result<Seed, Failure> {
    signing_seed(keyring, payer.from.as_ref(), payer.key_file.as_deref(), &payer.passphrase)
}

fn account_or_only_key(keyring: &Keyring, text: Option<&str>) -> Result<Address, Failure> {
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
fn payee_of(keyring: &Keyring, text: &str) -> Result<Address, Failure> {
    match account_of(keyring, text) {
        Err(failure) if text == "registry" && failure.kind == "unknown_key" => Err(bad_address(
            "the wallet cannot pay `registry` by name; to buy storage or gas, run: smt-node \
             object fund [ADDRESS] --units N or --gas-money MONEY",
        )),
        found => found,
    }
}

fn bad_address(message: impl Into<String>) -> Failure {
    Failure::text(Exit::Failed, ErrorKind::BadAddress.word(), message).with("final", true)
}

fn parse_address(wanted: Hrp, text: &str) -> Result<Address, Failure> {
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
fn check_prefix(found: Hrp, wanted: Hrp, what: &str) -> Result<(), Failure> {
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

/// Formats a payment's memo for appending to a line of output. A memo that encodes a call of an
/// object's method is shown as that call, printable text is quoted, and anything else is shown in
/// hex. The result starts with two spaces, unless the memo is empty.
fn memo_text(memo: &[u8]) -> String {
    if let Some((method, arguments)) = read_call(memo) {
        return call_text(&format!("method {method}"), arguments);
    }
    match std::str::from_utf8(memo) {
        _ if memo.is_empty() => String::new(),
        // Memos come from other people, whose control characters could manipulate the terminal.
        Ok(text) if !text.chars().any(char::is_control) => format!("  {text:?}"),
        _ => format!("  0x{}", hex::encode(memo)),
    }
}

/// Formats a method call as `calls method(1, 2)`, after two spaces. `arguments` is a CBOR array.
fn call_text(method: &str, arguments: &[u8]) -> String {
    let arguments = cbor_text(arguments);
    let list = arguments.strip_prefix('[').and_then(|rest| rest.strip_suffix(']'));
    one_line(&format!("  calls {method}({})", list.unwrap_or(&arguments)))
}

/// Formats a CBOR value for display, or as hex if it is malformed. The format is generic, because a
/// receipt does not include the types that the object's program declares.
fn cbor_text(bytes: &[u8]) -> String {
    fn show(value: &Cbor) -> String {
        match value {
            Cbor::Bytes(bytes) => format!("0x{}", hex::encode(bytes)),
            Cbor::Array(items) => {
                format!("[{}]", items.iter().map(show).collect::<Vec<_>>().join(", "))
            }
            other => serde_json::to_string(other).unwrap_or_else(|_| format!("{other:?}")),
        }
    }
    ciborium::from_reader(bytes)
        .map_or_else(|_| format!("0x{}", hex::encode(bytes)), |value| show(&value))
}

/// Implements `--out`: writes `bytes` to `path`, if one is given, and returns `report` with a line
/// that names the file. For the path `-`, writes the bytes to standard output and clears the
/// report's text, so that the two are not mixed.
fn write_out(path: Option<&Path>, bytes: &[u8], mut report: Report) -> Result<Report, Failure> {
    match path {
        None => Ok(report),
        Some(path) if path == Path::new("-") => {
            let mut out = io::stdout().lock();
            out.write_all(bytes)
                .and_then(|()| out.flush())
                .map_err(|error| Failure::file(path, &error))?;
            Ok(Report { human: String::new(), ..report })
        }
        Some(path) => {
            durable::replace(path, bytes).map_err(|error| Failure::file(path, &error))?;
            report.human.push_str(&format!("\nwritten to {}", path.display()));
            Ok(report)
        }
    }
}
