//! The wallet's commands.

mod keys;
mod payments;
mod proofs;
mod queries;

pub(crate) use payments::{pay, signing_key};
pub use proofs::verify;

use super::cli::{Action, Common, ReceiptAction, ReceiptCommand, WalletCommand};
use smt_api::error::ErrorKind;
use smt_base::durable;
use smt_base::output::{Exit, Failure, Report, finish, say};
use smt_types::address::Hrp;
use smt_types::{Address, Digest};
use smt_wallet::keystore::{KeyName, Keystore};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// The wallet's directory and its endpoint.
struct Context {
    dir: PathBuf,
    remote: Remote,
}

impl Context {
    /// The endpoint's network. Prints a notice if it is new to the wallet. `wanted`: its genesis hash, if the user gave
    /// one.
    fn network(&self, wanted: Option<Digest>) -> Result<Network, Failure> {
        Ok(introduced(Network::contact(&self.dir, &self.remote, wanted)?))
    }
}

/// Prints a notice if the network is new to the wallet.
fn introduced(network: Network) -> Network {
    network.news().into_iter().for_each(say);
    network
}

/// Runs a wallet command.
///
/// # Errors
/// [`Failure`], with the exit code.
pub fn run(command: WalletCommand) -> Result<Report, Failure> {
    let Common { wallet_dir: dir, rpc, .. } = command.common;
    let context = Context { dir: wallet_dir(dir)?, remote: Remote::new(rpc) };
    match command.action {
        Action::New(flags) => keys::new(&context, &flags),
        Action::Import(flags) => keys::import(&context, &flags),
        Action::List(flags) => keys::list(&context, &flags),
        Action::Balance(flags) => queries::balance(&context, &flags),
        Action::Send(flags) => payments::send(&context, &flags),
        Action::History(flags) => queries::history(&context, flags),
        Action::Receipt(flags) => proofs::receipt(&context, &flags),
        Action::Sign(flags) => payments::sign(&context, &flags),
        Action::Submit(flags) => payments::submit(&context, &flags),
        Action::Genesis(flags) => proofs::genesis(&context, &flags),
        Action::Forget(flags) => proofs::forget(&context, &flags),
    }
}

impl WalletCommand {
    /// Runs the command and prints its outcome. Blocks: not for an async context.
    #[must_use]
    pub fn run(self) -> ExitCode {
        let as_json = self.common.json;
        finish(run(self), as_json).into()
    }
}

impl ReceiptCommand {
    /// Runs the command and prints its outcome. Works offline.
    #[must_use]
    pub fn run(self) -> ExitCode {
        let as_json = self.json;
        let ReceiptAction::Verify(flags) = self.action;
        let exit: Exit = finish(verify(&flags), as_json);
        exit.into()
    }
}

/// The wallet's directory: as given, or in the user's data directory.
pub(crate) fn wallet_dir(given: Option<PathBuf>) -> Result<PathBuf, Failure> {
    let set = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    given
        .or_else(|| set("XDG_DATA_HOME").map(|data| data.join("smt/wallet")))
        .or_else(|| set("HOME").map(|home| home.join(".local/share/smt/wallet")))
        .ok_or_else(|| Failure::text(Exit::Usage, "no_directory", "HOME is not set: use --wallet-dir"))
}

/// The account of a key name or an address.
fn account_of(context: &Context, network: &Network, text: &str) -> Result<Address, Failure> {
    if let Ok(name) = text.parse::<KeyName>() {
        let keystore = Keystore::open(&context.dir)?;
        if keystore.path(&name).exists() {
            return Ok(keystore.find(&name)?.address);
        }
        if !text.contains('1') {
            return Err(keystore.find(&name).err().map_or_else(|| bad_address("no such key"), Failure::from));
        }
    }
    parse_address(network.hrp(), text)
}

fn bad_address(message: impl Into<String>) -> Failure {
    Failure::text(Exit::Failed, ErrorKind::BadAddress.word(), message)
}

fn parse_address(wanted: Hrp, text: &str) -> Result<Address, Failure> {
    let (found, address) = Address::parse(text).map_err(|error| bad_address(error.to_string()))?;
    if found != wanted {
        return Err(Failure::text(
            Exit::Failed,
            ErrorKind::WrongPrefix.word(),
            format!(
                "address {text} belongs to another network: its prefix is {} instead of {}",
                found.as_str(),
                wanted.as_str()
            ),
        ));
    }
    Ok(address)
}

/// A memo as quoted text after two spaces, or as hex if it has control characters; empty for an empty memo.
fn memo_text(memo: &[u8]) -> String {
    match std::str::from_utf8(memo) {
        _ if memo.is_empty() => String::new(),
        // Others write memos: control characters could manipulate the terminal.
        Ok(text) if !text.chars().any(char::is_control) => format!("  {text:?}"),
        _ => format!("  0x{}", hex::encode(memo)),
    }
}

fn read_input(path: &Path, max: usize) -> Result<Vec<u8>, Failure> {
    let read =
        if path == Path::new("-") { durable::read_from(io::stdin().lock(), max) } else { durable::read(path, max) };
    read.map_err(|error| Failure::file(path, &error))
}

/// Writes bytes to a file, or to standard output instead of the report.
fn write_out(path: Option<&Path>, bytes: &[u8], mut report: Report) -> Result<Report, Failure> {
    match path {
        None => Ok(report),
        Some(path) if path == Path::new("-") => {
            let mut out = io::stdout().lock();
            out.write_all(bytes).and_then(|()| out.flush()).map_err(|error| Failure::file(path, &error))?;
            Ok(Report { human: String::new(), ..report })
        }
        Some(path) => {
            durable::replace(path, bytes).map_err(|error| Failure::file(path, &error))?;
            report.human.push_str(&format!("\nwritten to {}", path.display()));
            Ok(report)
        }
    }
}
