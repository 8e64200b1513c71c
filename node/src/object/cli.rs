//! The subcommands and flags of `smt-node object …`. Their doc comments are the help text.

use crate::wallet::cli::{Common, parse_amount};
use clap::{ArgGroup, Args, Subcommand};
use smt_codegen::{Language, Library};
use smt_types::{Amount, ShardAddress};
use smt_wallet::ids::Once;
use smt_wallet::keystore::KeyName;
use smt_wallet::secret::PassphraseSource;
use smt_workbench::template::Template;
use smt_workbench::{publish, signer};
use std::path::PathBuf;

/// Write programs, and use the shared objects that run them.
///
/// An object is named by its address, or by `table` or `registry` for the built-in ones of a
/// shard. Any endpoint serves any shard. See "Write a program" in the book.
///
/// Exit codes: 0 done; 1 failed for good; 2 wrong command line; 3 unfinished, or may succeed
/// later: repeat the same command.
#[derive(Debug, Args)]
pub struct ObjectCommand {
    /// The wallet, the node and the form of the output.
    #[command(flatten)]
    pub common: Common,
    /// The shard of `table`, `registry`, a program, a new object, or your key's storage and gas,
    /// such as 0 or 1.2 [default: that of the named object or program, or else the node's]
    #[arg(long, global = true, value_name = "SHARD")]
    pub shard: Option<ShardAddress>,
    /// What to do.
    #[command(subcommand)]
    pub action: Action,
}

/// The commands for objects.
#[derive(Debug, Subcommand)]
pub enum Action {
    /// Create a folder with a new program
    New(New),
    /// Run a program while you write it: compiles it, serves a page for it, and upgrades the object
    /// whenever you save
    Dev(Dev),
    /// Compile a program to a module. The same sources and the same Rust give the same module. Like
    /// cargo, it runs the build scripts and macros of the program and its dependencies
    Build(Build),
    /// Run one call of the program in this folder for `Local::dry_run`, which passes the state on
    /// standard input
    #[command(hide = true)]
    DryRun,
    /// Publish a program with a first object, or upgrade an object to it
    Publish(Publish),
    /// Create another object that runs a published program
    Create(Create),
    /// Show an object or a key, with its storage, its gas, the recent cost of its methods, and its
    /// pending messages
    Show(Show),
    /// Buy storage or gas for an object or a key. Anybody may pay for it
    Fund(Fund),
    /// Set the rates at which an object spends gas on the calls of its members and of guests
    Rates(SetRates),
    /// Give up storage that is not in use, or gas, and get the money back
    Release(Release),
    /// Delete an object or a program, and get its deposit back. This also pays out the gas, unless
    /// your key still has programs
    Remove(Remove),
    /// Make another key, or an object, the owner of an object
    HandOver(HandOver),
    /// Rerun an object's failed reply methods. Anybody may do this
    Retry(Retry),
    /// Call a method, or watch its answer with --watch. Without a method, list what the object
    /// offers
    Call(Call),
    /// Show operations on an object as they run, with what its program logs
    Logs(Logs),
    /// Write a client for an object or a program, in TypeScript, Python or Rust, or for another
    /// program
    Client(Client),
    /// Run a past operation again and show what it has read and changed
    Replay(Replay),
    /// List what an object stores: its fields, rows and indexes
    State(State),
}

/// The key that signs.
#[derive(Debug, Default, Args)]
#[group(skip)]
pub struct Signer {
    /// Name of the wallet's key that signs [default: the wallet's only key. On a development
    /// network, a key for objects alone, which needs no passphrase]
    #[arg(long, value_name = "NAME", conflicts_with = "key_file")]
    pub from: Option<KeyName>,
    /// File with the signing key, unencrypted: 64 hex digits, readable only by you. - for standard
    /// input
    #[arg(long, value_name = "FILE")]
    pub key_file: Option<PathBuf>,
    /// Where the passphrase comes from.
    #[command(flatten)]
    pub passphrase: PassphraseSource,
}

/// Flags of `object new`.
#[derive(Debug, Args)]
pub struct New {
    /// Folder to create. Its name is that of the program
    #[arg(value_name = "FOLDER")]
    pub folder: PathBuf,
    /// The application to start from
    #[arg(long, value_name = "NAME", default_value = "counter")]
    pub template: Template,
}

/// Flags of `object dev`.
#[derive(Debug, Args)]
pub struct Dev {
    /// Folder of the program
    #[arg(value_name = "FOLDER", default_value = ".")]
    pub folder: PathBuf,
    /// Arguments of the program's `init`, as for `call`. They are used whenever a new object is
    /// created
    #[arg(value_name = "ARGUMENT", allow_negative_numbers = true)]
    pub arguments: Vec<String>,
    /// Port of the page; the next free one if it is in use
    #[arg(long, value_name = "PORT", default_value_t = 9200)]
    pub port: u16,
    /// Serve the page at localhost itself, for a browser that cannot open subdomains of localhost.
    /// The pages of other programs at this port can then read its keys
    #[arg(long)]
    pub shared_origin: bool,
    /// Begin with a new object, even if the folder has one
    #[arg(long)]
    pub fresh: bool,
    /// Upgrade without asking, even if that deletes stored entries
    #[arg(long)]
    pub yes: bool,
    /// Try the program under the limits and prices of a public network. The faucet pays for its
    /// storage and its gas
    #[arg(long)]
    pub public_limits: bool,
    /// Try the program on a closed network, where users see only what its getters return to them
    #[arg(long)]
    pub closed: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object build`.
#[derive(Debug, Args)]
pub struct Build {
    /// Folder of the program
    #[arg(value_name = "FOLDER", default_value = ".")]
    pub folder: PathBuf,
    /// Write the module to this file
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
}

/// Flags of `object publish`.
#[derive(Debug, Args)]
pub struct Publish {
    /// Folder of the program, or a compiled module
    #[arg(value_name = "FOLDER|FILE", default_value = ".")]
    pub program: PathBuf,
    /// Arguments of the program's `init`, as for `call`
    #[arg(value_name = "ARGUMENT", allow_negative_numbers = true, conflicts_with = "upgrade")]
    pub arguments: Vec<String>,
    /// Upgrade this object instead of creating one. First the upgrade is tried out on a copy of its
    /// state
    #[arg(long, value_name = "OBJECT")]
    pub upgrade: Option<String>,
    /// Create the object in the shard and the family of this address, so that it can call the
    /// objects of that family
    #[arg(long, value_name = "ADDRESS", conflicts_with = "upgrade")]
    pub near: Option<String>,
    /// The new object's storage and gas.
    #[command(flatten)]
    pub supplies: FirstSupplies,
    /// Upgrade and pay without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object create`.
#[derive(Debug, Args)]
pub struct Create {
    /// Hash of the program, as `publish` has shown it
    #[arg(value_name = "PROGRAM")]
    pub program: String,
    /// Arguments of the program's `init`, as for `call`
    #[arg(value_name = "ARGUMENT", allow_negative_numbers = true)]
    pub arguments: Vec<String>,
    /// Create the object in the shard and the family of this address, so that it can call the
    /// objects of that family
    #[arg(long, value_name = "ADDRESS")]
    pub near: Option<String>,
    /// The new object's storage and gas.
    #[command(flatten)]
    pub supplies: FirstSupplies,
    /// Pay without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// The storage and the gas of a new object.
#[derive(Debug, Args)]
#[group(skip)]
pub struct FirstSupplies {
    /// Storage of a new object on a network with prices, in units of 64 KiB [default: 16]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub units: Option<u32>,
    /// Money to spend on the gas of a new object on a network with prices. The fee of one
    /// payment buys 2,000,000 gas [default: 2,000 fees]
    #[arg(long, value_name = "MONEY", value_parser = parse_amount)]
    pub gas_money: Option<Amount>,
}

/// Flags of `object show`.
#[derive(Debug, Args)]
pub struct Show {
    /// Address of an object or a key, or `table` or `registry` [default: the key that signs]
    #[arg(value_name = "ADDRESS")]
    pub holder: Option<String>,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object fund`.
#[derive(Debug, Args)]
#[command(group(
    ArgGroup::new("purchase").args(["units", "gas_money"]).required(true).multiple(true)
))]
pub struct Fund {
    /// Address of an object or a key, or `table` [default: the key that signs]
    #[arg(value_name = "ADDRESS")]
    pub holder: Option<String>,
    /// The total storage that it should have, in units of 64 KiB. Only the missing units are bought
    #[arg(long, value_name = "N")]
    pub units: Option<u32>,
    /// Money to spend on more gas. The fee of one payment buys 2,000,000 gas. A key gets its gas
    /// in one shard: see --shard
    #[arg(long, value_name = "MONEY", value_parser = parse_amount)]
    pub gas_money: Option<Amount>,
    /// Pay without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that pays.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object rates`.
#[derive(Debug, Args)]
#[command(group(ArgGroup::new("rates").args(["member", "guests"]).required(true).multiple(true)))]
pub struct SetRates {
    /// Address of an object that you own
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// Gas per second for each member. With 0, the object pays for no member [default: as it is]
    #[arg(long, value_name = "GAS")]
    pub member: Option<u64>,
    /// Gas per second for all guests together. With 0, the object pays for no guest [default: as it
    /// is]
    #[arg(long, value_name = "GAS")]
    pub guests: Option<u64>,
    /// Buy gas for your key, or raise the rates of a sealed object, without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object release`.
#[derive(Debug, Args)]
pub struct Release {
    /// Address of an object that you own [default: the key that signs]
    #[arg(value_name = "OBJECT")]
    pub holder: Option<String>,
    /// Number of units to give up [default: all that are free]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub units: Option<u32>,
    /// Give up all gas instead of storage
    #[arg(long, conflicts_with = "units")]
    pub gas: bool,
    /// Do not ask before buying the gas that your key needs for this
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object remove`.
#[derive(Debug, Args)]
pub struct Remove {
    /// Address of an object that you own, or the hash of a program that you have uploaded
    #[arg(value_name = "OBJECT|PROGRAM")]
    pub name: String,
    /// Do not ask before deleting an object, or before buying the gas that your key needs for this
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object hand-over`.
#[derive(Debug, Args)]
pub struct HandOver {
    /// Address of an object that you own
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// The new owner: the name of one of your keys, or the address of a key or of an object in the
    /// same family
    #[arg(value_name = "OWNER")]
    pub owner: String,
    /// Hand the object over and pay without asking
    #[arg(long)]
    pub yes: bool,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object retry`.
#[derive(Debug, Args)]
pub struct Retry {
    /// Address of the object
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// Number of the message whose reply has failed [default: all that `object show` lists]
    #[arg(value_name = "NUMBER")]
    pub number: Option<u64>,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object call`.
#[derive(Debug, Default, Args)]
pub struct Call {
    /// Address of the object (smtdev1…), or `table` or `registry`
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// Name of the method
    #[arg(value_name = "METHOD")]
    pub method: Option<String>,
    /// The method's arguments. Write texts and addresses as they are, and other values as JSON
    #[arg(value_name = "ARGUMENT", allow_negative_numbers = true)]
    pub arguments: Vec<String>,
    /// For getters: make sure that the answer includes every change that any client has already
    /// seen
    #[arg(long)]
    pub confirmed: bool,
    /// For getters: print the answer again whenever it changes, until interrupted
    #[arg(
        long,
        requires = "method",
        conflicts_with_all = [
            "confirmed", "pay", "own_gas", "no_wait", "simulate", "id", "again", "yes", "timeout"
        ]
    )]
    pub watch: bool,
    /// For payable methods: send this many base units with the call. If the object refuses the
    /// call, they are returned
    #[arg(long, value_name = "AMOUNT", value_parser = parse_amount)]
    pub pay: Option<Amount>,
    /// The id of the call, or of its payment.
    #[command(flatten)]
    pub once: Once,
    /// Pay for the call with your key's gas, instead of the object's. That needs no flag for the
    /// registry, and for a method whose caller always pays
    #[arg(long, conflicts_with = "pay")]
    pub own_gas: bool,
    /// Do not wait for the payments and messages that the call causes. Without this flag, the
    /// command fails with `message_refused` if one is refused, although the call itself has run
    #[arg(long)]
    pub no_wait: bool,
    /// Show what the call would answer and cost, without making it
    #[arg(long, conflicts_with = "pay", requires = "method")]
    pub simulate: bool,
    /// Do not ask before buying gas for your key, or before the registry seals, upgrades, hands
    /// over or removes an object
    #[arg(long)]
    pub yes: bool,
    /// Longest time to wait for the call, and then for its messages, in seconds. If the outcome is
    /// not known by then, repeat the command to continue the same call
    #[arg(long, value_name = "SECONDS", default_value_t = 30)]
    pub timeout: u32,
    /// The key that signs.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object logs`.
#[derive(Debug, Args)]
pub struct Logs {
    /// Address of the object (smtdev1…), or `table` or `registry`
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// Start with the operation that has this ordinal [default: the next one]
    #[arg(long, value_name = "ORDINAL")]
    pub since: Option<u64>,
    /// Print the operations so far, then exit
    #[arg(long)]
    pub once: bool,
    /// The key that logs in, if the node requires that.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object client`.
#[derive(Debug, Args)]
pub struct Client {
    /// An object, or the folder of a program
    #[arg(value_name = "OBJECT|FOLDER")]
    pub source: String,
    /// Folder for the client
    #[arg(long, value_name = "FOLDER", default_value = ".")]
    pub out: PathBuf,
    /// Language of the client
    #[arg(long, value_name = "LANGUAGE", default_value = "typescript")]
    pub language: Language,
    /// Where the client finds its library [default: `package` if the project at --out has or
    /// declares smt-client, otherwise `copy`]
    #[arg(long, value_name = "KIND")]
    pub library: Option<Library>,
    /// Replace the client of another object or program without asking
    #[arg(long)]
    pub yes: bool,
}

/// Flags of `object state`.
#[derive(Debug, Args)]
pub struct State {
    /// Address of the object (smtdev1…), or `table` or `registry`
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// List only this field
    #[arg(value_name = "FIELD")]
    pub field: Option<String>,
    /// The key that logs in, if the node requires that.
    #[command(flatten)]
    pub signer: Signer,
}

/// Flags of `object replay`.
#[derive(Debug, Args)]
pub struct Replay {
    /// Address of the object (smtdev1…), or `table` or `registry`
    #[arg(value_name = "OBJECT")]
    pub object: String,
    /// The operation's ordinal, as `logs` shows it
    #[arg(value_name = "ORDINAL")]
    pub ordinal: u64,
    /// The key that logs in, if the node requires that.
    #[command(flatten)]
    pub signer: Signer,
}

impl Signer {
    pub(crate) fn chosen(&self) -> signer::Signer {
        let Signer { from, key_file, passphrase } = self;
        signer::Signer {
            from: from.clone(),
            key_file: key_file.clone(),
            passphrase: passphrase.clone(),
        }
    }
}

impl FirstSupplies {
    pub(super) fn wanted(&self) -> publish::FirstSupplies {
        publish::FirstSupplies { units: self.units, gas_money: self.gas_money }
    }
}
