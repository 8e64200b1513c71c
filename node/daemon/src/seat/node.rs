//! Adds and withdraws an operator's approval of new keys, rules or budgets.
//!
//! An approval is a file in the state directory of the operator's own running replica. This module
//! writes or deletes that file, and then polls the replica until it has noticed.

use super::shard::{Shard, is_named};
use anyhow::{Context as _, bail, ensure};
use smt_api::admin::Admin;
use smt_api::client::Client;
use smt_api::methods::CopyStore;
use smt_api::schema::Empty;
use smt_genesis::limits::explain_bounds;
use smt_replica::seat::approvals::Name;
use smt_replica::seat::{Approval, Approvals};
use smt_types::seat::MAX_APPROVALS;
use smt_types::{Budgets, Digest, Epoch, Genesis, Reconfiguration};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// How long an approval stays valid, in milliseconds (one day).
const APPROVAL_MS: u64 = 86_400_000;

/// A wait for the node fails after this duration plus two epochs.
const WAIT_TIMEOUT: Duration = Duration::from_secs(10);

const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// An operator's own running node, reached with the token in its state directory.
pub struct OwnNode {
    state: PathBuf,
    client: Client,
    folder: Approvals,
    /// The node's view of its shard when the command began.
    pub shard: Shard,
}

impl OwnNode {
    /// Connects like `connect`, but fails if the node has no seat.
    pub fn find(state: &Path) -> anyhow::Result<OwnNode> {
        let node = OwnNode::connect(state)?;
        ensure!(node.has_seat(), "the node of {} has no seat, and so no say", state.display());
        Ok(node)
    }

    /// Connects to the node that runs in `state`, whether or not it has a seat.
    pub fn connect(state: &Path) -> anyhow::Result<OwnNode> {
        let admin = Admin::read(state)?;
        let client = Client::new(admin.rpc.parse()?).with_token(&admin.token);
        let shard = Shard::ask(&client)?;
        Ok(OwnNode { state: state.to_owned(), client, folder: Approvals::of(state), shard })
    }

    /// Returns the node's state directory.
    pub fn state(&self) -> &Path {
        &self.state
    }

    /// Returns the genesis hash of the node's network.
    pub fn genesis_hash(&self) -> Digest {
        Digest(self.shard.info.genesis_hash.0)
    }

    /// Returns whether the node is a replica of its shard's current committee.
    pub fn has_seat(&self) -> bool {
        self.shard.own().is_some()
    }

    /// Returns whether the node's shard has ended for a planned restart.
    pub fn has_ended(&self) -> bool {
        self.shard.seats.ended
    }

    /// Lets the node copy its store. Returns the directory of its archive, if it has one.
    pub(crate) fn copy_store(&self) -> anyhow::Result<Option<PathBuf>> {
        Ok(self.client.call::<CopyStore>(&Empty {})?.archive.map(PathBuf::from))
    }

    /// Describes what the shard is waiting for before it ends for the planned restart `name`.
    /// Returns `None` once the shard has ended.
    pub fn progress_to_end(&self, name: Name) -> anyhow::Result<Option<String>> {
        let shard = self.wait(|_| true)?;
        ensure!(
            shard.is_decided(name) || shard.approval(name).is_some(),
            "your approval in shard {} has lapsed or was withdrawn",
            shard.info.shard
        );
        let progress = shard.progress(name, None);
        let first = progress.lines().next().unwrap_or_default();
        Ok((!shard.seats.ended)
            .then(|| format!("shard {} is waiting for {first}", shard.info.shard)))
    }

    /// Writes an approval and waits until the node has picked it up. Returns the message for the
    /// operator.
    pub fn approve(&self, change: Reconfiguration) -> anyhow::Result<String> {
        let name = Name::from(&change);
        let others =
            self.folder.read()?.iter().filter(|other| Name::from(&other.change) != name).count();
        ensure!(
            others < MAX_APPROVALS,
            "you have approved {others} other changes, which is the limit: withdraw one"
        );
        let epochs = APPROVAL_MS.checked_div(self.shard.info.epoch_ms.into()).unwrap_or(0);
        let lapses = Epoch(self.shard.seats.epoch.0.saturating_add(epochs));
        let file = self.folder.file(name);
        self.folder
            .write(&Approval { change, lapses })
            .with_context(|| format!("writing {}", file.display()))?;
        self.wait(|shard| shard.approval(name).is_some() || shard.is_decided(name)).with_context(
            || format!("{} is written, but the node does not show it", file.display()),
        )?;
        Ok(format!(
            "Approved until epoch {lapses}, about a day. `smt-node status --seats` shows how far \
             the change is."
        ))
    }

    /// Returns the identifier of the budgets that the operator has approved last, if any.
    pub fn approved_budgets(&self) -> anyhow::Result<Option<Name>> {
        let mut names = self.folder.read()?.into_iter().map(|found| Name::from(&found.change));
        Ok(names.rfind(|name| matches!(name, Name::Budgets(_))))
    }

    /// Describes the maximum memory and disk space that a replica needs with these budgets. The
    /// text is empty if the network's limits imply no maximum, or if the genesis file cannot be
    /// fetched in one reply.
    pub fn describe_resource_needs(&self, budgets: Budgets) -> String {
        let read = self.client.genesis().ok().and_then(|reply| Genesis::read(&reply.file?.0).ok());
        let Some((mut genesis, _)) = read else { return String::new() };
        genesis.limits.bytes_per_second = budgets.bytes_per_second;
        explain_bounds(&genesis)
    }

    /// Deletes an approval, and waits until it can no longer count. The replica announces its
    /// approvals in its reports for cuts, so a report that it has already sent may still carry this
    /// one. Fails if the shard has decided on the change meanwhile.
    pub fn withdraw(&self, name: Name) -> anyhow::Result<String> {
        let file = self.folder.file(name);
        let was_there =
            self.folder.remove(name).with_context(|| format!("deleting {}", file.display()))?;
        let may_still_count = |shard: &Shard| {
            let is_reported = shard
                .own()
                .is_some_and(|seat| seat.approves.iter().any(|change| is_named(change, name)));
            shard.approval(name).is_some() || is_reported
        };
        let shard = self.wait(|shard| shard.is_decided(name) || !may_still_count(shard)).context(
            "the approval is deleted, but a report that names it may still count; see `smt-node \
             status --seats`",
        )?;
        ensure!(
            !shard.is_decided(name),
            "it is too late to withdraw: the shard has decided for {name}"
        );
        ensure!(was_there, "you have no approval of {name}");
        Ok(format!("Withdrawn: this replica no longer approves {name}."))
    }

    /// Polls the node until its view of the shard satisfies `is_reached`, and returns that view.
    fn wait(&self, is_reached: impl Fn(&Shard) -> bool) -> anyhow::Result<Shard> {
        let timeout = WAIT_TIMEOUT.saturating_add(
            Duration::from_millis(self.shard.info.epoch_ms.into()).saturating_mul(2),
        );
        let begin = Instant::now();
        loop {
            // Retry on errors too, because a node briefly stops answering while it changes its
            // role.
            match Shard::ask(&self.client) {
                Ok(shard) if is_reached(&shard) => return Ok(shard),
                _ if begin.elapsed() < timeout => std::thread::sleep(POLL_INTERVAL),
                Ok(_) => bail!("nothing has changed for {} s", timeout.as_secs()),
                Err(error) => return Err(error),
            }
        }
    }
}
