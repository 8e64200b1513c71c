//! `smt-node seat`: how operators change their shard's keys, rules and budgets.
//!
//! A change takes effect once the operators of a quorum have approved it. An approval is a file in
//! that node's state directory ([`smt_replica::seat::approvals`]), and the node passes it on to the
//! committee.
//!
//! New keys for a seat begin with a request, a file with the new public keys. Operators
//! authenticate it by the key's fingerprint, which they get over a separate channel.

use anyhow::{Context as _, anyhow, ensure};
use clap::{ArgGroup, Args, Subcommand};
use smt_base::output;
use smt_daemon::run::replica_files::read_genesis;
use smt_daemon::seat::node::OwnNode;
use smt_genesis::keys::ReplicaSeeds;
use smt_genesis::{KeyFile, network_of};
use smt_replica::seat::approvals::Name;
use smt_replica::seat::{Fingerprint, Request};
use smt_types::message::NodeId;
use smt_types::{Reconfiguration, ReplicaIndex, Rules};
use std::path::{Path, PathBuf};

/// If a seat has signed within this many epochs, replacing its keys requires the flag
/// `--although-it-votes`. Development networks are exempt.
const RECENT_EPOCHS: u64 = 60;

/// Change a shard's keys, rules or budgets, as the operator of one of its seats.
///
/// The operators of a quorum of the shard must approve a change; in a shard of three replicas,
/// both other operators must approve new keys. `smt-node status --seats` shows who has approved.
///
/// A seat needs new keys after a lost disk, or as a planned change. Its new holder creates a
/// request and runs a node with the new keys. Payments pause for a moment, and the old key never
/// votes again.
#[derive(Debug, Args)]
pub struct SeatCommand {
    #[command(subcommand)]
    action: SeatAction,
}

#[derive(Debug, Subcommand)]
enum SeatAction {
    /// Make new keys for a seat, and a public request for the other operators.
    Request {
        /// The network's genesis file
        #[arg(long, value_name = "FILE")]
        genesis: PathBuf,
        /// The seat as SHARD-REPLICA, such as 0-2. `smt-node genesis show` lists the seats
        #[arg(long, value_parser = seat)]
        seat: NodeId,
        /// The key file to create. The request gets the same name, ending in .request
        #[arg(long, value_name = "FILE")]
        out: PathBuf,
    },
    /// Show what new keys, rules or budgets would change. With --confirm, approve them for a day.
    Approve(Approve),
    /// Withdraw an approval. This is no longer possible once a cut has announced the change.
    Withdraw(Withdraw),
}

#[derive(Debug, Args)]
struct Own {
    /// The state directory of your running replica
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
}

/// The flags of `seat approve` that name new budgets.
const BUDGETS: [&str; 2] = ["fuel_per_second", "bytes_per_second"];

#[derive(Debug, Args)]
#[command(group(
    ArgGroup::new("change").args(["request", "rules"]).args(BUDGETS).required(true).multiple(true)
))]
struct Approve {
    /// The request file from a seat's new holder
    #[arg(conflicts_with = "rules", conflicts_with_all = BUDGETS)]
    request: Option<PathBuf>,
    /// Change the ledger's rules to those with this number, which cannot be undone. Upgrade all
    /// replicas and followers first, because a node that does not know the new rules stops. Rules
    /// 2 are identical to rules 1, so that you can practise a change
    #[arg(long, value_name = "N", conflicts_with_all = BUDGETS)]
    rules: Option<u16>,
    /// Change the fuel that all objects may use in a second. Budgets may rise or fall, but every
    /// replica and follower must be able to keep up. Only approvals of the same budgets add up
    #[arg(long, value_name = "FUEL")]
    fuel_per_second: Option<u64>,
    /// Change the data that calls to all objects may store in a second, such as 8MiB
    #[arg(long, value_name = "SIZE", value_parser = smt_base::text::size)]
    bytes_per_second: Option<u64>,
    #[command(flatten)]
    own: Own,
    /// Approve the change instead of only showing it. For a request, give the fingerprint that the
    /// new holder told you separately from the file, for example by telephone
    #[arg(long, value_name = "FINGERPRINT")]
    confirm: Option<Option<Fingerprint>>,
    /// Approve a request without a fingerprint. For development networks only
    #[arg(long, conflicts_with_all = ["confirm", "rules"], conflicts_with_all = BUDGETS)]
    yes: bool,
    /// Replace a seat that has signed in the last 60 epochs. A planned change of keys needs this,
    /// except on development networks
    #[arg(long, conflicts_with = "rules", conflicts_with_all = BUDGETS)]
    although_it_votes: bool,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("change").args(["fingerprint", "rules", "budgets"]).required(true)))]
struct Withdraw {
    /// The fingerprint of a seat's new key
    fingerprint: Option<Fingerprint>,
    /// Withdraw your approval of the rules with this number
    #[arg(long, value_name = "N")]
    rules: Option<u16>,
    /// Withdraw your approval of budgets
    #[arg(long)]
    budgets: bool,
    #[command(flatten)]
    own: Own,
}

impl SeatCommand {
    /// Requests new keys for a seat, or adds or withdraws an approval.
    ///
    /// # Errors
    /// A file cannot be used, the node does not answer, or the change is refused.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            SeatAction::Request { genesis, seat, out } => request(genesis, *seat, out),
            SeatAction::Approve(approve) => approve.run(),
            SeatAction::Withdraw(withdraw) => withdraw.run(),
        }
    }
}

impl Withdraw {
    fn run(&self) -> anyhow::Result<()> {
        let node = OwnNode::find(&self.own.state)?;
        let name = match (self.fingerprint, self.rules) {
            (Some(fingerprint), _) => Name::Seat(fingerprint),
            (None, Some(rules)) => Name::Rules(Rules(rules)),
            (None, None) => {
                node.approved_budgets()?.context("you have no open approval of budgets")?
            }
        };
        print(&node.withdraw(name)?)
    }
}

/// The start of the last line that a dry run prints.
const UNCHANGED: &str = "Nothing was changed. To approve,";

impl Approve {
    fn run(&self) -> anyhow::Result<()> {
        if let Some(file) = &self.request {
            return self.new_keys(file);
        }
        ensure!(
            self.confirm.flatten().is_none(),
            "rules and budgets have no fingerprint: give --confirm alone"
        );
        let node = OwnNode::find(&self.own.state)?;
        match self.rules {
            Some(rules) => self.new_rules(&node, Rules(rules)),
            None => self.new_budgets(&node),
        }
    }

    fn new_rules(&self, node: &OwnNode, rules: Rules) -> anyhow::Result<()> {
        node.shard.check_rules(rules)?;
        let change = Reconfiguration::Rules(rules);
        print(&node.shard.preview(&change))?;
        self.approve_if_confirmed(node, change)
    }

    fn new_budgets(&self, node: &OwnNode) -> anyhow::Result<()> {
        let Some(budgets) = node.shard.next_budgets(self.fuel_per_second, self.bytes_per_second)?
        else {
            let status = node.shard.status();
            return print(&format!(
                "{status}The shard already has these budgets, so nothing is left to approve."
            ));
        };
        let change = Reconfiguration::Budgets(budgets);
        let needs = node.describe_resource_needs(budgets);
        print(&format!("{}\n{needs}", node.shard.preview(&change)))?;
        self.approve_if_confirmed(node, change)
    }

    fn approve_if_confirmed(&self, node: &OwnNode, change: Reconfiguration) -> anyhow::Result<()> {
        if self.confirm.is_none() {
            return print(&format!("{UNCHANGED} add --confirm."));
        }
        print(&node.approve(change)?)
    }

    /// Approves the request only if the operator has confirmed it, and has explicitly allowed
    /// replacing a seat that still signs.
    fn new_keys(&self, file: &Path) -> anyhow::Result<()> {
        ensure!(
            self.confirm != Some(None),
            "--confirm needs the fingerprint that the seat's new holder has told you"
        );
        let (request, node) = (Request::read(file)?, OwnNode::find(&self.own.state)?);
        let (shard, file) = (&node.shard, file.display());
        let change = Reconfiguration::Seat(Box::new(shard.check_request(&request)?));
        print(&shard.preview(&change))?;
        let needs_override = !shard.is_development()
            && !self.although_it_votes
            && shard.has_signed_within(request.node.replica.0, RECENT_EPOCHS);
        if self.confirm.is_none() && !self.yes {
            let more = if needs_override { ", and --although-it-votes" } else { "" };
            return print(&format!(
                "{UNCHANGED} add --confirm with the fingerprint that the newcomer has told \
                 you{more}."
            ));
        }
        ensure!(
            !self.yes || shard.is_development(),
            "--yes is for development networks: use --confirm FINGERPRINT"
        );
        ensure!(
            self.confirm.is_none_or(|told| told == Some(request.fingerprint())),
            "{file} has another fingerprint than you were told: somebody may have exchanged the \
             file"
        );
        ensure!(
            !needs_override,
            "seat {} has signed in the last {RECENT_EPOCHS} epochs. If its operator wants the \
             change, or its key is stolen, add --although-it-votes",
            request.node
        );
        print(&node.approve(change)?)
    }
}

fn request(genesis_file: &Path, node: NodeId, out: &Path) -> anyhow::Result<()> {
    let (network, genesis_hash) = network_of(&read_genesis(genesis_file)?)?;
    let has_seat =
        network.committee(node.shard).is_some_and(|committee| committee.has(node.replica));
    ensure!(
        has_seat,
        "the network of {} has no seat {node}; a seat is a shard and an index, such as 0-2, or \
         root-2 if there is only one shard",
        genesis_file.display()
    );
    let file = out.with_extension("request");
    ensure!(file != out, "--out names the secret key file; the request is written beside it");
    for path in [out, &file] {
        ensure!(!path.exists(), "{} already exists and is not overwritten", path.display());
    }
    let seeds = ReplicaSeeds::generate()
        .map_err(|error| anyhow!("cannot get random bytes from the system: {error}"))?;
    let keys = KeyFile {
        node: Some(node),
        development: false,
        // This marks the keys as made after this genesis, to replace a seat's keys.
        joins: Some(genesis_hash),
        seeds,
        faucet: None,
    };
    let request = Request { genesis_hash, node, keys: keys.secrets().public() };
    keys.create(out)?;
    request.create(&file)?;
    print(&format!(
        "fingerprint {}\n{} has the secret keys for seat {node}. Run a node with them: --keys, or \
         --next-keys beside the old ones.\n{} is public. Send it to the shard's other operators, \
         and tell them the fingerprint over a separate channel.",
        request.fingerprint(),
        out.display(),
        file.display()
    ))
}

/// Parses a seat written as `0-2`, or as `0/2`, which is how nodes print it.
fn seat(text: &str) -> Result<NodeId, String> {
    let (shard, replica) =
        text.rsplit_once(['-', '/']).ok_or("a seat is SHARD-REPLICA, such as 0-2")?;
    let shard = shard.parse().map_err(|error| format!("shard: {error}"))?;
    Ok(NodeId {
        shard,
        replica: ReplicaIndex(replica.parse().map_err(|error| format!("replica: {error}"))?),
    })
}

fn print(text: &str) -> anyhow::Result<()> {
    output::print(text.trim_end()).context("writing to standard output")
}
