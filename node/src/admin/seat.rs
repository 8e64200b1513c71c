//! `smt-node seat`, `smt-node rules` and `smt-node budgets`: how operators change their shard's
//! keys, rules and budgets.
//!
//! A change takes effect once the operators of a quorum have approved it. An approval is a file in
//! that node's state directory ([`smt_replica::seat::approvals`]), and the node passes it on to the
//! committee.
//!
//! New keys for a seat begin with a request, a file with the new public keys. Operators
//! authenticate it by the key's fingerprint, which they get over a separate channel.

pub(crate) mod node;
pub(super) mod shard;

use super::status::Asked;
use crate::run::replica_files::read_genesis;
use anyhow::{Context as _, anyhow, ensure};
use clap::{Args, Subcommand};
use node::OwnNode;
use shard::Shard;
use smt_base::output;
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

/// Give a seat of a committee new keys, after a lost disk or as a planned change.
///
/// The seat's new holder creates a request and runs a node with the new keys. The operators of a
/// quorum of the shard then approve it; in a shard of three replicas, both other operators must.
/// Payments pause for a moment, and the old key never votes again.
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
    /// Show what a request would change. With --confirm, approve it for a day.
    Approve(Approve),
    /// Show the shard's seats, rules and budgets, and who has approved which change.
    Status(Asked),
    /// Withdraw an approval. This is no longer possible once a cut has announced the change.
    Withdraw {
        /// The fingerprint of the new key
        fingerprint: Fingerprint,
        #[command(flatten)]
        own: Own,
    },
}

#[derive(Debug, Args)]
struct Own {
    /// The state directory of your running replica
    #[arg(long, value_name = "DIR")]
    state: PathBuf,
}

#[derive(Debug, Args)]
struct Approve {
    /// The request file from the seat's new holder
    request: PathBuf,
    #[command(flatten)]
    own: Own,
    /// Approve the request. Give the fingerprint that the new holder told you separately from the
    /// file, for example by telephone
    #[arg(long, value_name = "FINGERPRINT")]
    confirm: Option<Fingerprint>,
    /// Approve without a fingerprint. For development networks only
    #[arg(long, conflicts_with = "confirm")]
    yes: bool,
    /// Replace a seat that has signed in the last 60 epochs. A planned change of keys needs this,
    /// except on development networks
    #[arg(long)]
    although_it_votes: bool,
}

/// Change the rules of a shard's ledger.
///
/// Upgrade all replicas and followers first, because a node that does not know the new rules stops.
/// Then the operators of a quorum approve the change. Each shard changes separately, and the change
/// cannot be undone. `smt-node seat status` shows who has approved.
#[derive(Debug, Args)]
pub struct RulesCommand {
    #[command(subcommand)]
    action: RulesAction,
}

#[derive(Debug, Subcommand)]
enum RulesAction {
    /// Show what new rules would change. With --confirm, approve them for a day.
    Approve {
        /// The number of the new rules. Rules 2 are identical to rules 1, so that you can practise
        /// a change
        rules: u16,
        #[command(flatten)]
        own: Own,
        /// Approve the change instead of only showing it
        #[arg(long)]
        confirm: bool,
    },
    /// Withdraw an approval. This is no longer possible once a cut has announced the change.
    Withdraw {
        /// The number of the rules
        rules: u16,
        #[command(flatten)]
        own: Own,
    },
}

/// Change how much work the objects of a shard may do.
///
/// The operators of a quorum must approve the same numbers. Budgets may rise or fall, but every
/// replica and follower must be able to keep up with them. `smt-node seat status` shows the current
/// budgets, and who has approved.
#[derive(Debug, Args)]
pub struct BudgetsCommand {
    #[command(subcommand)]
    action: BudgetsAction,
}

#[derive(Debug, Subcommand)]
enum BudgetsAction {
    /// Show what new budgets would change. With --confirm, approve them for a day.
    Approve {
        /// The fuel that all objects may use in a second [default: as it is]
        #[arg(long, value_name = "FUEL")]
        fuel_per_second: Option<u64>,
        /// The data that calls to all objects may store in a second, such as 8MiB [default: as it
        /// is]
        #[arg(long, value_name = "SIZE", value_parser = smt_base::text::size)]
        bytes_per_second: Option<u64>,
        #[command(flatten)]
        own: Own,
        /// Approve the change instead of only showing it
        #[arg(long)]
        confirm: bool,
    },
    /// Withdraw your approval. This is no longer possible once a cut has announced the change.
    Withdraw(Own),
}

impl SeatCommand {
    /// Requests new keys for a seat, adds or withdraws an approval of them, or prints the seats.
    ///
    /// # Errors
    /// A file cannot be used, the node does not answer, or the change is refused.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            SeatAction::Request { genesis, seat, out } => request(genesis, *seat, out),
            SeatAction::Approve(approve) => approve.run(),
            SeatAction::Status(asked) => {
                let shard = Shard::ask(&asked.client()?)?;
                print(&if asked.json {
                    serde_json::to_string(&shard.seats)?
                } else {
                    shard.status()
                })
            }
            SeatAction::Withdraw { fingerprint, own } => {
                print(&OwnNode::find(&own.state)?.withdraw(Name::Seat(*fingerprint))?)
            }
        }
    }
}

impl RulesCommand {
    /// Previews new rules and approves them if confirmed, or withdraws an approval.
    ///
    /// # Errors
    /// The node does not answer, or the change is refused.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            RulesAction::Approve { rules, own, confirm } => {
                let (node, rules) = (OwnNode::find(&own.state)?, Rules(*rules));
                node.shard.check_rules(rules)?;
                let change = Reconfiguration::Rules(rules);
                print(&node.shard.preview(&change))?;
                print(&if *confirm {
                    node.approve(change)?
                } else {
                    format!("{UNCHANGED} add --confirm.")
                })
            }
            RulesAction::Withdraw { rules, own } => {
                print(&OwnNode::find(&own.state)?.withdraw(Name::Rules(Rules(*rules)))?)
            }
        }
    }
}

impl BudgetsCommand {
    /// Previews new budgets and approves them if confirmed, or withdraws an approval.
    ///
    /// # Errors
    /// The node does not answer, or the change is refused.
    pub fn run(&self) -> anyhow::Result<()> {
        match &self.action {
            BudgetsAction::Approve { fuel_per_second, bytes_per_second, own, confirm } => {
                let node = OwnNode::find(&own.state)?;
                let Some(budgets) = node.shard.next_budgets(*fuel_per_second, *bytes_per_second)?
                else {
                    let status = node.shard.status();
                    return print(&format!(
                        "{status}The shard already has these budgets, so nothing is left to \
                         approve."
                    ));
                };
                let change = Reconfiguration::Budgets(budgets);
                print(&format!(
                    "{}\n{}",
                    node.shard.preview(&change),
                    node.describe_resource_needs(budgets)
                ))?;
                print(&if *confirm {
                    node.approve(change)?
                } else {
                    format!("{UNCHANGED} add --confirm.")
                })
            }
            BudgetsAction::Withdraw(own) => {
                let node = OwnNode::find(&own.state)?;
                print(&node.withdraw(
                    node.approved_budgets().context("you have no open approval of budgets")?,
                )?)
            }
        }
    }
}

/// The start of the last line that a dry run prints.
const UNCHANGED: &str = "Nothing was changed. To approve,";

impl Approve {
    /// Approves the request only if the operator has confirmed it, and has explicitly allowed
    /// replacing a seat that still signs.
    fn run(&self) -> anyhow::Result<()> {
        let (request, node) = (Request::read(&self.request)?, OwnNode::find(&self.own.state)?);
        let (shard, file) = (&node.shard, self.request.display());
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
            self.confirm.is_none_or(|told| told == request.fingerprint()),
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
