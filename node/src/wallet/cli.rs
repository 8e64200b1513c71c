//! Declares the subcommands and flags of `smt-node wallet` and `smt-node verify`.
//!
//! clap turns the doc comments of subcommands and flags into the help text, so those comments
//! address the user.

pub mod private;

use super::choice::Choice;
use clap::{ArgGroup, Args, Subcommand, ValueEnum};
use smt_client::{EndpointUrl, Stage};
use smt_types::{Amount, Digest, NetworkKind, RequestId, ShardAddress};
use smt_wallet::ids::Once;
use smt_wallet::keystore::KeyName;
use smt_wallet::phrase::ACCOUNT_MAX;
use smt_wallet::secret::PassphraseSource;
use std::path::PathBuf;

/// The flags that read a private account. Each is listed as a conflict, because clap stops requiring
/// `--private` for the others once a flag that conflicts with it is given.
const PRIVATE_VIEW: [&str; 3] = ["private", "viewing_key", "timeout"];

/// Manage keys, send payments and fetch receipts.
///
/// On a development network, dev0 to dev9 name keys that need no passphrase. `smt-node dev` funds
/// them.
///
/// Exit codes: 0 done; 1 failed for good; 2 wrong command line; 3 unfinished, so a payment may
/// still happen: repeat the same command, or cancel its id.
#[derive(Debug, Args)]
pub struct WalletCommand {
    /// The wallet, the node and the form of the output.
    #[command(flatten)]
    pub common: Common,
    /// What to do.
    #[command(subcommand)]
    pub action: Action,
}

/// Flags that `wallet`, `object` and `light` share.
#[derive(Debug, Args)]
pub struct Common {
    /// The wallet and the network.
    #[command(flatten)]
    pub choice: Choice,
    /// URL of a node, http:// or https://. Without --network, use whichever network it belongs to
    /// [default: the network's endpoints]
    #[arg(long, global = true, value_name = "URL", env = "SMT_RPC")]
    pub rpc: Option<EndpointUrl>,
    /// Print one line of JSON instead of text
    #[arg(long, global = true)]
    pub json: bool,
}

/// The wallet's commands.
#[derive(Debug, Subcommand)]
pub enum Action {
    /// Create a key with a recovery phrase, and store both encrypted
    New(New),
    /// Show a key's recovery phrase
    Phrase(ShowPhrase),
    /// Recover a key from its phrase, or import a bare key with --key-file
    Recover(Recover),
    /// List the keys. Needs no passphrase
    List(List),
    /// Show the money of accounts and what they hold of the assets in your list, or with --private
    /// a private balance
    Balance(Balance),
    /// Ask the network's faucet for money, and wait until you can spend it
    Faucet(Faucet),
    /// Send a payment. A payment to a private address comes from your private balance. After a
    /// crash or a timeout, repeat the same command to continue the same payment
    Send(Send),
    /// Print a new id for --id. Works offline
    NewId,
    /// Make sure that an id never pays, or learn that it has paid. Costs a fee
    Cancel(Cancel),
    /// Move public money into your private balance. Everybody sees the payer and the amount
    Shield(private::Shield),
    /// Pay a public address from your private balance. Everybody sees the payee, the amount and the
    /// memo
    Unshield(private::Unshield),
    /// Show the address at which a key receives private payments
    PrivateAddress(private::ShowAddress),
    /// Write an account's viewing key, which can read all its past and future private payments but
    /// cannot spend
    ViewingKey(private::WriteViewingKey),
    /// Show the terms and the size of the shielded pool, which holds the private balances
    Pool(private::Pool),
    /// List the ids of an account's commands that have not printed an answer, or finish its
    /// private payments
    Open(Open),
    /// List an account's public or private payments, newest first
    History(History),
    /// Fetch the receipt of a payment, of an object's reply or of an operation, and verify it
    Receipt(FetchReceipt),
    /// Sign a payment offline, or the cancellation of one, to submit it later
    Sign(Sign),
    /// Submit a signed payment. Needs no key. Repeating it is safe
    Submit(Submit),
    /// Fetch the network's genesis file and verify it
    Genesis(FetchGenesis),
}

/// Flags of `wallet new`.
#[derive(Debug, Args)]
pub struct New {
    /// Name of the key [default: the first free one of key-1, key-2, …]
    #[arg(long)]
    pub name: Option<KeyName>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
    /// Write the recovery phrase to this new file [default: show it, if standard error is a
    /// terminal]
    #[arg(long, value_name = "FILE")]
    pub phrase_out: Option<PathBuf>,
    /// Create a key whose account is in this shard, such as 0 or 1.2
    #[arg(long, value_name = "SHARD")]
    pub shard: Option<ShardAddress>,
    /// The prefix of addresses.
    #[command(flatten)]
    pub prefix: Prefix,
}

/// The prefix of the addresses that a command shows.
#[derive(Debug, Args)]
#[group(skip)]
pub struct Prefix {
    /// Show addresses for this kind of network: development, test or value [default: that of the
    /// chosen network]
    #[arg(long, value_name = "KIND")]
    pub kind: Option<NetworkKind>,
}

/// Flags of `wallet phrase`.
#[derive(Debug, Args)]
pub struct ShowPhrase {
    /// Name of the key [default: the wallet's only key]
    pub name: Option<KeyName>,
    /// Write the phrase to this new file instead of the terminal
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// Flags of `wallet recover`.
#[derive(Debug, Args)]
pub struct Recover {
    /// Name of the key [default: the first free one of key-1, key-2, …]
    #[arg(long)]
    pub name: Option<KeyName>,
    /// File with the recovery phrase, or - for standard input. By default, the terminal asks for it
    #[arg(long, value_name = "FILE")]
    pub phrase_file: Option<PathBuf>,
    /// Which of the phrase's keys to derive. `wallet new` creates number 0
    #[arg(
        long,
        value_name = "N",
        default_value_t = 0,
        value_parser = clap::value_parser!(u32).range(..=i64::from(ACCOUNT_MAX))
    )]
    pub account: u32,
    /// Import a key of 64 hex digits instead, which has no private balance. Name its file, or - for
    /// standard input. Without a name, the terminal asks for the key
    #[arg(long, value_name = "FILE", conflicts_with_all = ["phrase_file", "account"])]
    pub key_file: Option<Option<PathBuf>>,
    /// Where the new passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
    /// The prefix of addresses.
    #[command(flatten)]
    pub prefix: Prefix,
}

/// Flags of `wallet list`.
#[derive(Debug, Args)]
pub struct List {
    /// The prefix of addresses.
    #[command(flatten)]
    pub prefix: Prefix,
}

/// Flags of `wallet balance`.
#[derive(Debug, Args)]
pub struct Balance {
    /// Names of keys or addresses [default: all keys; with --private, the wallet's only key]
    #[arg(value_name = "NAME|ADDRESS", conflicts_with = "viewing_key")]
    pub accounts: Vec<String>,
    /// Add a token or a collection of inscriptions to your list
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = PRIVATE_VIEW)]
    pub add_asset: Vec<String>,
    /// Take an asset off your list. You keep what you hold of it
    #[arg(long, value_name = "ADDRESS", conflicts_with_all = PRIVATE_VIEW)]
    pub remove_asset: Vec<String>,
    /// The flags for a private balance.
    #[command(flatten)]
    pub view: private::View,
}

/// Flags of `wallet faucet`.
#[derive(Debug, Args)]
pub struct Faucet {
    /// Name of a key, or an address [default: the wallet's only key]
    #[arg(value_name = "NAME|ADDRESS")]
    pub account: Option<String>,
    /// Amount in base units [default: the faucet's own]
    #[arg(long, value_name = "UNITS", value_parser = parse_amount)]
    pub amount: Option<Amount>,
    /// Longest time to wait, in seconds
    #[arg(
        long,
        value_name = "SECONDS",
        default_value_t = 90,
        value_parser = clap::value_parser!(u32).range(1..)
    )]
    pub timeout: u32,
}

/// The key that signs.
#[derive(Debug, Args)]
#[group(skip)]
pub struct Payer {
    /// Name of the signing key [default: the wallet's only key]
    #[arg(long, value_name = "NAME", conflicts_with = "key_file")]
    pub from: Option<KeyName>,
    /// File with the signing key, unencrypted, for scripts: 64 hex digits, readable only by you. -
    /// for standard input
    #[arg(long, value_name = "FILE")]
    pub key_file: Option<PathBuf>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// The payment.
#[derive(Debug, Args)]
pub struct What {
    /// The payee's address, or the name of one of your keys for its public address
    #[arg(long, value_name = "NAME|ADDRESS")]
    pub to: String,
    /// Amount in base units, or `all` for the whole balance less the fee. The network's fee is paid
    /// on top
    #[arg(long, value_name = "UNITS", value_parser = parse_sum)]
    pub amount: Sum,
    /// Note to the payee, at most 64 bytes
    #[arg(long, value_name = "TEXT", default_value = "")]
    pub memo: String,
}

/// How much to pay.
#[derive(Clone, Copy, Debug)]
pub enum Sum {
    /// This amount.
    Of(Amount),
    /// The whole balance, less the fee.
    All,
}

impl Sum {
    /// Returns the amount, or `None` for the whole balance.
    #[must_use]
    pub fn amount(self) -> Option<Amount> {
        if let Sum::Of(amount) = self { Some(amount) } else { None }
    }
}

fn parse_sum(text: &str) -> Result<Sum, String> {
    if text == "all" { Ok(Sum::All) } else { parse_amount(text).map(Sum::Of) }
}

/// When to stop waiting.
#[derive(Debug, Args)]
#[group(skip)]
pub struct Until {
    /// Wait until the payment reaches this stage. If the payee is an object, every stage after
    /// final includes its answer or refusal [default: final; credited if the payee is an object]
    #[arg(long, value_enum, value_name = "STAGE")]
    pub wait: Option<Wait>,
    /// Longest time to wait, in seconds [default: 30; for proven 300]
    #[arg(long, value_name = "SECONDS")]
    pub timeout: Option<u32>,
}

/// Flags of `wallet send`.
#[derive(Debug, Args)]
#[command(override_usage = "smt-node wallet send [OPTIONS] --to <NAME|ADDRESS> --amount <UNITS>
       smt-node wallet send [OPTIONS] <REQUEST>")]
pub struct Send {
    /// A request from a site or a QR code: smt:… or a link that contains it. The command shows what
    /// it would sign, and asks you
    #[arg(value_name = "REQUEST", conflicts_with_all = ["to", "amount", "memo", "id"])]
    pub request: Option<String>,
    /// Approve the request without being asked
    #[arg(long, conflicts_with = "to")]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub payer: Payer,
    /// The payment.
    #[command(flatten)]
    pub what: Option<What>,
    /// When to stop waiting.
    #[command(flatten)]
    pub until: Until,
    /// The payment's id.
    #[command(flatten)]
    pub once: Once,
    /// Fail if the node belongs to another network
    #[arg(long, value_name = "N")]
    pub network_id: Option<u32>,
    /// Fail if the node has another genesis. Use it at the first contact with a network of value
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    pub genesis_hash: Option<Digest>,
}

/// Flags of `wallet open`.
#[derive(Debug, Args)]
pub struct Open {
    /// Name of a key, or an address [default: the wallet's only key]
    #[arg(value_name = "ACCOUNT")]
    pub account: Option<String>,
    /// Continue the key's private payments whose outcome was never shown, unless they have expired.
    /// Repeating it is safe
    #[arg(long)]
    pub finish: bool,
    /// Longest time to wait for each step of --finish, in seconds [default: 30]
    #[arg(long, value_name = "SECONDS", requires = "finish")]
    pub timeout: Option<u32>,
    /// The source of the passphrase, which is needed only if the key has open private payments.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// Flags of `wallet cancel`.
#[derive(Debug, Args)]
pub struct Cancel {
    /// The id that the payment's command has printed or was given
    #[arg(value_name = "UUID")]
    pub id: String,
    /// For an id that is too old to cancel: make sure that it never pays again. Only the archive
    /// shows whether it has paid before
    #[arg(long)]
    pub revoke: bool,
    /// The key that signs.
    #[command(flatten)]
    pub payer: Payer,
    /// Longest time to wait, in seconds
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub timeout: u32,
}

/// Flags of `wallet history`.
#[derive(Debug, Args)]
pub struct History {
    /// Name of a key, or an address [default: the wallet's only key]
    #[arg(value_name = "NAME|ADDRESS", conflicts_with = "viewing_key")]
    pub account: Option<String>,
    /// Number of payments, 1 to 100
    #[arg(
        long,
        default_value_t = 20,
        value_parser = clap::value_parser!(u32).range(1..=100),
        conflicts_with_all = PRIVATE_VIEW
    )]
    pub limit: u32,
    /// Show the next page. Give the cursor that was printed at the end of the previous page
    #[arg(long, value_name = "CURSOR", conflicts_with_all = PRIVATE_VIEW)]
    pub before: Option<String>,
    /// The flags for private payments.
    #[command(flatten)]
    pub view: private::View,
}

/// Flags of `wallet receipt`.
#[derive(Debug, Args)]
pub struct FetchReceipt {
    /// The hash of the payment or operation, 64 hex digits
    #[arg(value_name = "HASH", value_parser = parse_record_hash)]
    pub id: Digest,
    /// For an object's payment or an operation: fetch the receipt from the history of this payee,
    /// payer or object
    #[arg(long, value_name = "NAME|ADDRESS")]
    pub at: Option<String>,
    /// For a key's payment to an object: fetch the receipt of the object's answer or refusal
    #[arg(long, conflicts_with = "at")]
    pub outcome: bool,
    /// Write the receipt to this file in binary form, or to standard output with -
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// The flags of `wallet sign` that end an id instead of paying.
const ENDS: [&str; 2] = ["cancel", "revoke"];

/// Flags of `wallet sign`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("body").args(["to", "cancel", "revoke"]).required(true)))]
pub struct Sign {
    /// The key that signs.
    #[command(flatten)]
    pub payer: Payer,
    /// The payee's address, or the name of one of your keys
    #[arg(long, value_name = "NAME|ADDRESS", requires = "amount")]
    pub to: Option<String>,
    /// Amount in base units. The network's fee is paid on top
    #[arg(long, value_name = "UNITS", value_parser = parse_amount, conflicts_with_all = ENDS)]
    pub amount: Option<Amount>,
    /// Note to the payee, at most 64 bytes
    #[arg(long, value_name = "TEXT", conflicts_with_all = ENDS)]
    pub memo: Option<String>,
    /// The payment's id. Give the same id whenever you sign the same payment again [default: a new
    /// one, dated by this machine's clock]
    #[arg(long, value_name = "UUID", conflicts_with_all = ENDS)]
    pub id: Option<String>,
    /// Sign without an id. Such a payment cannot be cancelled, and signing it at another seq can
    /// pay twice
    #[arg(long, conflicts_with = "id", conflicts_with_all = ENDS)]
    pub no_id: bool,
    /// Sign the cancellation of this id instead of a payment
    #[arg(long, value_name = "UUID")]
    pub cancel: Option<String>,
    /// Sign the revocation of this id instead of a payment
    #[arg(long, value_name = "UUID")]
    pub revoke: Option<String>,
    /// Number of the network that the payment is for [default: that of the chosen network]
    #[arg(long, value_name = "N")]
    pub network_id: Option<u32>,
    /// The account's next sequence number, which `wallet balance` shows as next seq
    #[arg(long, value_name = "N")]
    pub seq: u64,
    /// Write the signed payment to this file instead of standard output. An existing file is not
    /// overwritten
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// Flags of `wallet submit`.
#[derive(Debug, Args)]
pub struct Submit {
    /// File with the signed payment in hex, or - for standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// When to stop waiting.
    #[command(flatten)]
    pub until: Until,
}

/// Flags of `wallet genesis`.
#[derive(Debug, Args)]
pub struct FetchGenesis {
    /// Write the genesis to this file, or to standard output with -
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Fail if the genesis hash differs
    #[arg(long, value_name = "HASH", value_parser = parse_digest)]
    pub hash: Option<Digest>,
}

/// The flags of `verify` that name the file and the network, and those for receipts.
#[derive(Debug, Args)]
pub struct VerifyReceipt {
    /// The receipt or the statement, or - for a receipt on standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// The network's genesis file [default: the wallet's copy, for --genesis-hash or the chosen
    /// network]
    #[arg(long, value_name = "FILE")]
    pub genesis: Option<PathBuf>,
    /// Fail if the genesis has another hash
    #[arg(long, value_name = "HASH", env = "SMT_GENESIS_HASH", value_parser = parse_digest)]
    pub genesis_hash: Option<Digest>,
    /// The node at which to exchange a receipt from before a restart [default: those of the chosen
    /// network]
    #[arg(long, value_name = "URL", env = "SMT_RPC")]
    pub rpc: Option<EndpointUrl>,
    /// Write the verified receipt to this file. After an exchange, that is the new one
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// The wallet and the network.
    #[command(flatten)]
    pub choice: Choice,
}

/// Stages to wait for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Wait {
    /// Paid, irrevocably. An object can still refuse the money and return it
    Final,
    /// The payment is part of its shard's epoch cut
    Snapshotted,
    /// The payee can spend the money
    Credited,
    /// A proof of the network's state covers the payment
    Proven,
}

impl From<Wait> for Stage {
    fn from(wait: Wait) -> Stage {
        match wait {
            Wait::Final => Stage::Final,
            // Making a proof takes longer than a node keeps a request open. So for `Proven` the
            // library waits only for the cut, and the command then polls for the proof.
            Wait::Snapshotted | Wait::Proven => Stage::Snapshotted,
            Wait::Credited => Stage::Credited,
        }
    }
}

/// Parses a command-line argument as a number of base units, the smallest unit of money.
pub(crate) fn parse_amount(text: &str) -> Result<Amount, String> {
    Amount::parse(text).ok_or_else(|| {
        "expected a whole number of base units below 2^64, without sign or leading zeros".into()
    })
}

pub(crate) fn parse_digest(text: &str) -> Result<Digest, String> {
    Digest::from_hex(text.trim()).ok_or_else(|| "expected 64 hex digits".into())
}

/// Parses the hash of a payment or an operation. Commands print it beside the request's id, so
/// users mistake one for the other.
fn parse_record_hash(text: &str) -> Result<Digest, String> {
    if text.trim().parse::<RequestId>().is_ok() {
        return Err("this is the id of a request, but a receipt needs a hash. `wallet history` \
                    prints those of payments, and `object call --json` that of an operation"
            .into());
    }
    parse_digest(text)
}
