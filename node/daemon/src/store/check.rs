//! Checks the store of a stopped node without changing it.
//!
//! The steps run in this order. A step is skipped if an earlier failure makes it pointless.
//!
//! 1. *store*: checks the version file, and which replica the store belongs to.
//! 2. *log*: checks that RocksDB's write-ahead log has lost no synced writes.
//! 3. *tables*: reads each row once, which makes RocksDB verify its checksums, and decodes it.
//! 4. *state*: rebuilds the trie from the saved accounts and compares its root with the newest
//!    snapshot header.
//! 5. *seats*: verifies that each shard's hand-overs form a chain from its genesis committee.
//! 6. *headers*: verifies that each header links to its predecessor, back to genesis or to the
//!    store's first epoch, and that a quorum has signed the newest certified header. One signature
//!    check thus covers all headers.
//! 7. *payments*: checks that the batches of every cut in the retained epochs exist.

use crate::run::replica_files::read_genesis;
use anyhow::Context;
use smt_consensus::{Ledger as _, Network, stored};
use smt_genesis::network_of;
use smt_ledger::{LedgerError, ShardLedger};
use smt_store::disk::Disk;
use smt_store::{Column, Examined, KeyRange, Order, Store, StoreContext, StoreError};
use smt_types::message::NodeId;
use smt_types::{Digest, Epoch, RealChecker, SnapshotHeader, Succession};
use std::collections::BTreeSet;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

/// The size of the block cache and write buffers, in bytes. It is small because each block is read
/// only once.
const CACHE_BYTES: usize = 32 << 20;

/// The result of one step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The step's name.
    pub part: &'static str,
    /// Whether the step found no fault.
    pub sound: bool,
    /// What was found, and where.
    pub text: String,
}

/// The description of a step's result: `Ok` if the step passed, `Err` if it found a fault.
type StepResult = Result<String, String>;

fn record_finding(findings: &mut Vec<Finding>, part: &'static str, outcome: StepResult) -> bool {
    let sound = outcome.is_ok();
    findings.push(Finding { part, sound, text: outcome.unwrap_or_else(|text| text) });
    sound
}

/// Checks the store in the directory `state` against the genesis file, and returns the result of
/// each step. Damage is reported as a finding, not as an error.
///
/// # Errors
/// The genesis file cannot be read, or the store cannot be opened for another reason than damage.
pub fn check(state: &Path, genesis: &Path) -> anyhow::Result<Vec<Finding>> {
    let (network, genesis_hash) =
        network_of(&read_genesis(genesis)?).context("the genesis file")?;
    let mut findings = Vec::new();
    let examined = match Store::examine(state, &StoreContext::new(CACHE_BYTES, CACHE_BYTES / 4)) {
        Ok(examined) => examined,
        Err(error @ StoreError::Corrupt { .. }) => {
            record_finding(&mut findings, "store", Err(format_error(&error)));
            return Ok(findings);
        }
        // An operator treats a store with a bad finding as lost, so only damage is one.
        Err(error) => return Err(error.into()),
    };
    let Examined { store, identity, tear } = examined;
    let owner = owner(&identity, &network, &genesis_hash);
    let node = owner.as_ref().ok().copied();
    record_finding(
        &mut findings,
        "store",
        owner.map(|node| format!("of replica {node}, genesis {genesis_hash}")),
    );
    // If intact records follow an incomplete write (`behind`), the node must remove them before the
    // remaining steps can run.
    let log = match &tear {
        None => "complete".to_owned(),
        Some(tear) => format!(
            "{} ends at byte {} in an unfinished write, as after a power cut{}",
            tear.path.display(),
            tear.offset,
            if tear.behind {
                "; the next start removes the rest: start the node once, then check again"
            } else {
                ""
            }
        ),
    };
    record_finding(&mut findings, "log", Ok(log));
    if tear.is_some_and(|tear| tear.behind) {
        return Ok(findings);
    }
    let batches = check_tables(&store, &mut findings);
    if let Some((node, batches)) = node.zip(batches) {
        check_contents(store, node, &network, &batches, &mut findings);
    }
    Ok(findings)
}

fn format_error(error: &(dyn std::error::Error + 'static)) -> String {
    let causes = std::iter::successors(Some(error), |error| error.source());
    causes.map(ToString::to_string).collect::<Vec<_>>().join(": ")
}

/// Returns the node that a store belongs to, and checks that it is a node of this network. The
/// store's `identity` is the genesis hash followed by the node's id, in hex. The error text
/// completes the phrase "the store is …".
pub(crate) fn owner(
    identity: &str,
    network: &Network,
    genesis_hash: &Digest,
) -> Result<NodeId, String> {
    let bytes = hex::decode(identity).unwrap_or_default();
    let parts = bytes.split_first_chunk::<32>();
    let (genesis, node) = parts.ok_or_else(|| format!("with an unknown owner: {identity}"))?;
    if *genesis != genesis_hash.0 {
        return Err(format!(
            "of the network with genesis {}, not {genesis_hash}",
            Digest(*genesis)
        ));
    }
    let node: NodeId =
        borsh::from_slice(node).map_err(|error| format!("with an unknown owner: {error}"))?;
    let has = |node: &NodeId| {
        network
            .committee(node.shard)
            .is_some_and(|committee| node.is_follower() || committee.has(node.replica))
    };
    Some(node).filter(has).ok_or_else(|| format!("of replica {node}, which is not in the genesis"))
}

/// Digests of the batches in the store.
type Batches = BTreeSet<[u8; 32]>;

/// Reads every row, and returns the digests of all batches. Returns `None` if a row cannot be read.
fn check_tables(store: &Store, findings: &mut Vec<Finding>) -> Option<Batches> {
    let (mut rows, mut bytes, mut is_intact) = (0u64, 0u64, true);
    let mut batches = Batches::new();
    for typed in smt_replica::all_rows() {
        let (column, mut decoded) = (typed.column(), Ok(()));
        let visited = store.visit(column, &KeyRange::all(), Order::Ascending, |key, value| {
            rows = rows.saturating_add(1);
            bytes = bytes.saturating_add(key.len().saturating_add(value.len()) as u64);
            if column == Column::Batch {
                batches.extend(key.first_chunk::<32>());
            }
            decoded = typed.decode(key, value).map(drop);
            if decoded.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        });
        let visited = visited.map_err(|error| format_error(&error));
        if let Err(text) = visited.and(decoded.map_err(|row| row.to_string())) {
            is_intact = record_finding(findings, "tables", Err(text));
        }
    }
    is_intact.then(|| {
        record_finding(findings, "tables", Ok(format!("{rows} rows, {} MiB", bytes >> 20)));
        batches
    })
}

/// Runs the steps from *state* to *payments*, reading the store as a starting node would.
fn check_contents(
    store: Store,
    node: NodeId,
    network: &Network,
    batches: &Batches,
    findings: &mut Vec<Finding>,
) {
    let disk = Disk::new(Arc::new(store));
    let ledger = match ShardLedger::open(node.shard, &disk) {
        Ok(ledger) => ledger,
        // The store is empty because the node stopped before its first write, which is not a fault.
        Err(LedgerError::Empty) => {
            record_finding(
                findings,
                "state",
                Ok("none yet: the next start begins at genesis".to_owned()),
            );
            return;
        }
        Err(error) => {
            record_finding(findings, "state", Err(format_error(&error)));
            return;
        }
    };
    let index = usize::try_from(node.shard.index()).unwrap_or(usize::MAX);
    let Some(genesis) = network.genesis_headers.get(index) else { return };
    let (epoch, root) = (ledger.epoch(), ledger.state_root());
    let own = |epoch: Epoch| match epoch {
        Epoch(0) => Some(genesis.clone()),
        _ => stored::OWN_HEADERS.get(&disk, epoch).map(|stored| stored.header),
    };
    let Some(newest) = own(epoch) else {
        record_finding(
            findings,
            "state",
            Err(format!("the header of the state's epoch {epoch} is missing")),
        );
        return;
    };
    let state = if newest.state == root {
        Ok(format!(
            "{} accounts, root {root} as in the header of epoch {epoch}",
            ledger.account_count()
        ))
    } else {
        Err(format!(
            "the accounts have root {root}, the header of epoch {epoch} commits to {}",
            newest.state
        ))
    };
    record_finding(
        findings,
        "state",
        state.and_then(|sound| ledger.audit_objects().map(|()| sound)),
    );
    if let Some(outcome) = check_hand_overs(&disk, network) {
        record_finding(findings, "seats", outcome);
    }
    record_finding(findings, "headers", check_headers(&disk, node, network, newest, own));
    record_finding(findings, "payments", check_payments(&disk, batches));
    if let Some(reason) = stored::retired(&disk) {
        record_finding(
            findings,
            "votes",
            Err(format!("this replica has stopped voting for good: {reason}")),
        );
    }
    if let Err(error) = disk.store().check_reads() {
        record_finding(findings, "tables", Err(format_error(&error)));
    }
}

/// Runs the step seats: verifies the hand-overs of all shards. Returns `None` if the store has no
/// hand-overs.
fn check_hand_overs(disk: &Disk, network: &Network) -> Option<StepResult> {
    let mut sound = 0usize;
    for genesis in &network.committees {
        let (shard, stored) = (genesis.shard(), stored::hand_overs(disk, genesis.shard()));
        if let Err(error) = Succession::verify(genesis.clone(), &stored, &RealChecker) {
            return Some(Err(format!(
                "a hand-over of shard {shard} is invalid: {}",
                format_error(&error)
            )));
        }
        sound = sound.saturating_add(stored.len());
    }
    match stored::HAND_OVERS.scan(disk).keys().count() {
        0 => None,
        rows if rows == sound => {
            Some(Ok(format!("{rows} hand-overs, each signed by the committee that it closes")))
        }
        rows => Some(Err(format!("only {sound} of {rows} hand-overs belong to this network"))),
    }
}

/// Checks that the batches of each cut exist, from the first retained epoch on. Cuts that were
/// fetched by state sync are exempt, because they come without batches.
fn check_payments(disk: &Disk, batches: &Batches) -> StepResult {
    let first = stored::first_kept(disk);
    let mut cuts = 0u64;
    for (key, decision) in stored::CUTS.scan(disk).from(first).rows() {
        let epoch = decision.value.epoch;
        if key != epoch {
            return Err(format!("the cut of epoch {epoch} is stored under another epoch"));
        }
        // `bits` names each batch of the cut by the digest of its header.
        let lacking = decision.value.bits.iter().find(|entry| !batches.contains(&entry.header.0));
        if let Some(entry) = lacking.filter(|_| !stored::is_fetched(disk, epoch)) {
            return Err(format!("epoch {epoch}: batch {} is missing", entry.header));
        }
        cuts = cuts.saturating_add(1);
    }
    let from = if first > Epoch(0) { format!("epoch {first}") } else { "genesis".to_owned() };
    Ok(format!("all kept from {from} on, in {cuts} cuts"))
}

/// Runs the step *headers*: follows the hash chain from `newest` back to genesis, or to where the
/// store begins. `own` returns the header that this node has computed for an epoch.
fn check_headers(
    disk: &Disk,
    node: NodeId,
    network: &Network,
    newest: SnapshotHeader,
    own: impl Fn(Epoch) -> Option<SnapshotHeader>,
) -> StepResult {
    let succession = stored::succession(disk, network.committee(node.shard).ok_or("no committee")?);
    let top = newest.epoch;
    let first = stored::first_kept(disk);
    let (mut header, mut certified) = (newest, None);
    while header.epoch > Epoch(0) {
        let epoch = header.epoch;
        if certified.is_none()
            && let Some(found) = stored::HEADERS.get(disk, (node.shard, epoch))
        {
            if found.header != header {
                return Err(format!(
                    "epoch {epoch}: the committee has signed another header than this replica has"
                ));
            }
            found
                .verify(succession.at(epoch), &RealChecker)
                .map_err(|error| format!("epoch {epoch}: {error}"))?;
            certified = Some(epoch);
        }
        let before = Epoch(epoch.0.saturating_sub(1));
        let Some(previous) = own(before) else {
            // A missing header is a fault only if its epoch is retained and an older header exists.
            let older = stored::OWN_HEADERS.scan(disk).limit(1).keys().next();
            return match older.filter(|older| before >= first && *older < epoch) {
                Some(_) => Err(format!("the header of epoch {before} is missing")),
                None => Ok(describe_chain(
                    certified,
                    top,
                    &format!("epoch {epoch}, where this store begins"),
                )),
            };
        };
        if header.predecessor != previous.digest() {
            return Err(format!(
                "the header of epoch {epoch} does not name that of epoch {before} as its \
                 predecessor"
            ));
        }
        header = previous;
    }
    Ok(describe_chain(certified, top, "genesis"))
}

fn describe_chain(certified: Option<Epoch>, top: Epoch, end: &str) -> String {
    let by = certified.map_or("none is certified yet".to_owned(), |epoch| {
        format!("a quorum has signed that of {epoch}")
    });
    format!("an unbroken chain from epoch {top} to {end}; {by}")
}
