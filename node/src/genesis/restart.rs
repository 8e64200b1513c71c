//! `smt-node restart`: what each operator does for a planned restart: try it out, approve its
//! [plan](plan_after), and prepare the new state directories.
//!
//! The command keeps no record of its progress. Each step finds out whether it is done already, so
//! an interrupted run continues when it is repeated.

use super::build::{BuildCommand, choices_for, operators};
use super::{print, words};
use anyhow::{Context as _, ensure};
use clap::Args;
use smt_archive::ArchivedNetwork;
use smt_base::output::say;
use smt_daemon::run::replica_files::read_genesis;
use smt_daemon::seat::node::OwnNode;
use smt_daemon::store::export;
use smt_daemon::store::successor::{self, OldStore};
use smt_genesis::description::Description;
use smt_genesis::founding::{found_after, plan_after};
use smt_genesis::restart::Remains;
use smt_genesis::{GENESIS_FILE, KEYS_DIR};
use smt_replica::seat::Fingerprint;
use smt_replica::seat::approvals::Name;
use smt_restart::Choices;
use smt_types::{Digest, Reconfiguration, ShardAddress};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

const EXPORTS_DIR: &str = "exports";
const NET_DIR: &str = "net";
const STATE_DIR: &str = "state";

const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// End a running network, and prepare the one that continues it.
///
/// Without --confirm, the command tries the restart on a copy, and prints what would change and the
/// plan's fingerprint. With --confirm, it approves the plan for a day, and waits until a quorum of
/// operators has ended each shard. It then builds the new genesis, and a state directory for each
/// of your new seats. Repeat the command if it is interrupted.
#[derive(Debug, Args)]
pub struct RestartCommand {
    /// The new network's description, as for `genesis build`. It needs a table `[restart]`
    description: PathBuf,
    /// The old network's genesis file
    #[arg(long, value_name = "FILE")]
    genesis: PathBuf,
    /// The state directories of your running replicas. Those of followers are ignored
    #[arg(long, value_name = "DIR", required = true, num_args = 1..)]
    state: Vec<PathBuf>,
    /// Your name in the new network. Leave it out only if you have no seats there
    #[arg(long, value_name = "NAME")]
    operator: Option<String>,
    /// The directory for the new folders `exports`, `net` and `state`
    #[arg(long, value_name = "DIR", default_value = ".")]
    dir: PathBuf,
    /// Approve the plan, which must have this fingerprint. A shard that has ended never runs again
    #[arg(long, value_name = "FINGERPRINT")]
    confirm: Option<Fingerprint>,
    /// Withdraw your approval of the plan
    #[arg(long, conflicts_with = "confirm")]
    withdraw: bool,
}

impl RestartCommand {
    /// Tries the restart, and carries it out if it is confirmed.
    ///
    /// # Errors
    /// A description that cannot continue the network, a node that is not running, and files that
    /// cannot be written.
    pub fn run(&self) -> anyhow::Result<()> {
        let description = Description::read(&self.description)?;
        let old = export::old_network(&self.genesis)?;
        let hash = old.hash;
        choices_for(&description, hash)?;
        let (draft, book, plan) = plan_after(&description, &old.genesis)?;
        let (fingerprint, nodes) = (Fingerprint::of(&plan.0), self.replicas(hash)?);
        if self.withdraw {
            // Try every node, because each shard that still has the approval may end.
            let withdrawn =
                Vec::from_iter(nodes.iter().map(|it| it.withdraw(Name::End(fingerprint))));
            return withdrawn.into_iter().try_for_each(|text| print(&text?));
        }
        ensure!(
            self.confirm.is_none_or(|confirmed| confirmed == fingerprint),
            "these files give the plan {fingerprint}. Your description or operator files differ \
             from the coordinator's: run the command without --confirm, and compare"
        );
        self.check_dir(hash)?;
        if let Some(name) = &self.operator {
            let has_seats = !successor::seats_of(&book, name).is_empty();
            ensure!(has_seats, "the new network has no seat for --operator {name}");
        }
        if !nodes.iter().any(OwnNode::has_ended) {
            let seats = words::seats(&draft, Some(&book));
            print(
                &(words::changes(&old.genesis, &draft)? + &operators(&description, &book) + &seats),
            )?;
            rehearse(&description, &old, &nodes)?;
        }
        if self.operator.is_none() {
            say("WARNING: without --operator, no state directories are prepared.");
        }
        if self.confirm.is_none() {
            return print(&format!(
                "Nothing has changed yet. To end the network, each operator repeats this command \
                 with --confirm {fingerprint}"
            ));
        }
        end(&nodes, plan)?;
        self.continue_from(&old, &nodes, plan)
    }

    /// Connects to the nodes that have seats in the network with this genesis hash.
    fn replicas(&self, hash: Digest) -> anyhow::Result<Vec<OwnNode>> {
        let mut nodes = Vec::new();
        for state in &self.state {
            let node = OwnNode::connect(state).with_context(|| {
                format!("start the node of {}, or leave it out of --state", state.display())
            })?;
            ensure!(node.genesis_hash() == hash, "{} is of another network", state.display());
            nodes.extend(Some(node).filter(OwnNode::has_seat));
        }
        ensure!(!nodes.is_empty(), "--state names no replica, and only replicas have a say");
        Ok(nodes)
    }

    /// Fails if `--dir` has the genesis of a network that does not continue `old`. This is checked
    /// before the shards end, which cannot be undone.
    fn check_dir(&self, old: Digest) -> anyhow::Result<()> {
        let path = self.dir.join(NET_DIR).join(GENESIS_FILE);
        ensure!(self.dir.is_dir(), "--dir {} is no directory", self.dir.display());
        if path.exists() {
            ensure!(
                read_genesis(&path)?.ancestors().first().is_some_and(|it| it.genesis_hash == old),
                "{} belongs to another network, so work in a new directory",
                path.display()
            );
        }
        Ok(())
    }

    /// Exports the ended shards, builds the new genesis, and prepares a state directory for each of
    /// the operator's new seats.
    fn continue_from(
        &self,
        old: &ArchivedNetwork,
        nodes: &[OwnNode],
        plan: Digest,
    ) -> anyhow::Result<()> {
        let (exports, mut stores) = (self.dir.join(EXPORTS_DIR), Vec::new());
        for node in nodes {
            let (store, export) = OldStore::copy(node, old)?;
            if store.plan().is_some_and(|approved| approved != plan) {
                say(&format!(
                    "WARNING: shard {} has ended for another plan. All operators must now use this \
                     description.",
                    export.node.shard
                ));
            }
            export::write(&exports, &old.genesis, &export)?;
            stores.push(store);
        }
        let (description, out) = (self.description.clone(), self.dir.join(NET_DIR));
        let build =
            BuildCommand { description, out, genesis_hash: None, from: vec![exports.clone()] };
        let (genesis, book) = build.build().with_context(|| {
            format!(
                "your shards have ended, but the new network is not built yet. Add any missing \
                 exports to {}, and repeat the command. If you change the description, first \
                 delete the folders `net` and `state`, unless that network has run",
                exports.display()
            )
        })?;
        let own =
            self.operator.as_ref().map_or(Vec::new(), |name| successor::seats_of(&book, name));
        let mut siblings = BTreeMap::new();
        let mut lines = vec![format!(
            "\nThe new genesis hash is {}. Once all operators have the same, stop the old nodes, \
             and start these:",
            book.genesis_hash
        )];
        for seat in &own {
            let (keys, state) = (
                self.dir.join(KEYS_DIR).join(&seat.keys),
                self.dir.join(STATE_DIR).join(seat.name()),
            );
            let Some(source) = successor::source_of(seat, &own, &stores) else {
                lines.push(format!(
                    "  # --state lacks the old replica of {}. Run this command on its machine, \
                     or else `smt-node init --first-start`",
                    seat.keys
                ));
                continue;
            };
            let sibling = siblings.insert(source.node, state.clone());
            successor::prepare(
                (seat, book.genesis_hash),
                (source, &stores),
                &state,
                sibling.as_ref(),
            )
            .with_context(|| format!("cannot prepare {}", state.display()))?;
            let [keys_text, state_text] = [&keys, &state].map(|path| path.display().to_string());
            let run = words::run_command(&genesis, &build.out, &keys_text, &state_text);
            lines.push(format!("  {run}{}", source.archive_flag(&state)));
        }
        print(&lines.join("\n"))
    }
}

/// Builds the new network from copies of the running stores, without writing it. Warns if a node
/// lacks history, because receipts from that time would become unverifiable.
fn rehearse(
    description: &Description,
    old: &ArchivedNetwork,
    nodes: &[OwnNode],
) -> anyhow::Result<()> {
    let mut exports = Vec::new();
    for node in nodes {
        let (store, export) = OldStore::copy(node, old)?;
        if let Some(lacking) = store.lacking_history()? {
            say(&format!(
                "WARNING: your node of shard {} lacks {lacking}. Receipts of that time become \
                 unverifiable, unless another archive has them.",
                export.node.shard
            ));
        }
        exports.push((node.state().display().to_string(), export));
    }
    let has = |shard| exports.iter().any(|(_, export)| export.node.shard == shard);
    if let Some(absent) = ShardAddress::all(old.genesis.level).find(|shard| !has(*shard)) {
        say(&format!(
            "WARNING: the build was not tried, because --state has no replica of shard {absent}."
        ));
        return Ok(());
    }
    // The copies are of different moments, so accept that their money does not add up.
    let choices = Choices { is_copy: true, ..Choices::default() };
    let cut = Remains::new(old.genesis.as_ref().clone(), exports)?.last_cut(&choices)?;
    found_after(description, Some(&cut))?;
    print("A trial with the current state has built the new network.")
}

/// Approves the plan at all nodes, and waits until their shards have ended.
fn end(nodes: &[OwnNode], plan: Digest) -> anyhow::Result<()> {
    for node in nodes.iter().filter(|node| !node.has_ended()) {
        node.approve(Reconfiguration::End(plan))?;
    }
    for node in nodes {
        let mut shown = String::new();
        while let Some(progress) = node.progress_to_end(Name::End(Fingerprint::of(&plan.0)))? {
            if progress != shown {
                say(&progress);
                shown = progress;
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
    Ok(())
}
