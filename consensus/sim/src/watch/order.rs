//! The ordered log: what has run once has run so everywhere, and suspicions hold.
//!
//! A replica runs an entry with its own vote, before that is synced. So what has run counts from
//! the sync on, as for the clients. Suspicions are checked when they are written.

use crate::hold;
use crate::store::Store;
use crate::watch::{Check, Watch};
use smt_consensus::ports::{Column, Write};
use smt_consensus::stored::Key as _;
use smt_consensus::{Replica, stored};
use smt_ledger::ShardLedger;
use smt_types::cut::Proposal;
use smt_types::log::{Entry, LogVote};
use smt_types::message::NodeId;
use smt_types::operation::{Outcome, Outputs};
use smt_types::report::Report;
use smt_types::{Canonical, CutValue, Digest, Epoch, LogHead, OperationId, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};

const NAME: &str = "15 one log";
const ONCE: &str = "25 an operation runs at most once";
const SUSPICION: &str = "16 a suspicion lasts until its cut";

/// What the log has done.
#[derive(Clone, Debug, Default)]
pub struct Ordered {
    /// Operation and outcome at each ordinal.
    ran: BTreeMap<(ShardAddress, u64), (Vec<u8>, Outcome)>,
    /// Ordinals by operation.
    ordinals: BTreeMap<Vec<u8>, u64>,
    /// Operations of which a replica has said that they never run.
    expired: BTreeSet<Vec<u8>>,
    /// Epoch of the newest suspecting report of each replica, until it has executed that cut; with
    /// the committee, since a seat may pass on.
    suspecting: BTreeMap<(NodeId, Digest), Epoch>,
    /// The newest agreed cut's log.
    heads: BTreeMap<ShardAddress, LogHead>,
}

impl Ordered {
    /// The ordinal at which an operation has run.
    #[must_use]
    pub fn ordinal_of(&self, id: &OperationId) -> Option<u64> {
        self.ordinals.get(&id.0.0[..]).copied()
    }

    /// Operations that have run.
    #[must_use]
    pub fn count(&self) -> usize {
        self.ran.len()
    }

    /// A replica tells a client that an operation has expired without running.
    ///
    /// # Errors
    /// It has run.
    pub fn never_runs(&mut self, node: NodeId, id: OperationId) -> Check {
        let ordinal = self.ordinals.get(&id.0.0[..]);
        hold!(
            ONCE,
            ordinal.is_none(),
            "{node} calls an operation expired that has run at {ordinal:?}"
        );
        self.expired.insert(id.0.0.to_vec());
        Ok(())
    }

    /// Cuts that have appointed another sequencer.
    #[must_use]
    pub fn terms(&self) -> usize {
        self.heads.values().filter(|head| head.term > Epoch(0)).count()
    }
}

impl Watch {
    /// A replica starts from its store.
    pub fn starts(&mut self, replica: &Replica<ShardLedger>, store: &Store) {
        let (node, current) =
            ((replica.me(), replica.committee().digest()), Epoch(replica.decided().0 + 1));
        let suspects = stored::reports(store, current).iter().any(|report| report.doubt);
        self.ordered.suspecting.remove(&node);
        if suspects {
            self.ordered.suspecting.insert(node, current);
        }
    }

    /// A replica is about to write the records of a step into `store`.
    ///
    /// # Errors
    /// The first invariant they break.
    pub fn writes(&mut self, node: NodeId, writes: &[Write], store: &Store) -> Check {
        if self.liars.contains(&node) {
            return Ok(());
        }
        for write in writes {
            self.after_closing(node, write, store)?;
            self.indexes_its_own(node, write)?;
            let Some(value) = &write.value else { continue };
            let suspects =
                |committee: Digest| self.ordered.suspecting.get(&(node, committee)).copied();
            match write.column {
                Column::Report => {
                    if let Some(report) =
                        Report::from_bytes(value, usize::MAX).ok().filter(|report| report.doubt)
                    {
                        self.ordered.suspecting.insert((node, report.committee), report.epoch);
                    }
                }
                Column::Cut => {
                    let stays = |epoch: Epoch| write.key < epoch.to_key();
                    self.ordered
                        .suspecting
                        .retain(|(other, _), epoch| *other != node || stays(*epoch));
                }
                Column::LogVote => {
                    let suspects =
                        suspects(LogVote::from_bytes(value, usize::MAX).unwrap().committee);
                    hold!(
                        SUSPICION,
                        suspects.is_none(),
                        "{node} votes for the log after a suspecting report for {suspects:?}"
                    );
                }
                Column::Entry if !self.ordered.suspecting.is_empty() => {
                    let header = Entry::from_bytes(value, usize::MAX).unwrap().signed.header;
                    let suspects =
                        suspects(header.committee).filter(|_| header.sequencer == node.replica);
                    hold!(
                        SUSPICION,
                        suspects.is_none(),
                        "{node} makes an entry after a suspecting report for {suspects:?}"
                    );
                }
                _ => {}
            }
        }
        Ok(())
    }

    pub(super) fn outputs(&mut self, node: NodeId, id: &[u8], value: &[u8]) -> Check {
        let at = (node.shard, self.ordered.ordinals[id]);
        let outputs = Outputs::from_bytes(value, usize::MAX).unwrap();
        self.model.objects.ran(at, self.ordered.ran[&at].1.is_ok(), outputs)
    }

    /// An operation has run, and that is durable.
    pub(super) fn outcome(&mut self, node: NodeId, id: &[u8], value: &[u8]) -> Check {
        let operation = id.try_into().unwrap();
        self.ids.runs(node, OperationId(Digest(operation)))?;
        let Ok((ordinal, outcome)) = <(u64, Outcome)>::from_bytes(value, usize::MAX) else {
            return Err((NAME, format!("{node} stores a damaged outcome")));
        };
        if !self.ordered.ordinals.contains_key(id) {
            self.budgets.stores(node.shard, value.len());
        }
        let first = *self.ordered.ordinals.entry(id.to_vec()).or_insert(ordinal);
        hold!(
            ONCE,
            first == ordinal,
            "{node} runs an operation at {ordinal} that has run at {first}"
        );
        hold!(
            ONCE,
            !self.ordered.expired.contains(id),
            "{node} runs an operation at {ordinal} that was called expired"
        );
        let ran = (id.to_vec(), outcome);
        let known = self.ordered.ran.entry((node.shard, ordinal)).or_insert_with(|| ran.clone());
        hold!(
            NAME,
            *known == ran,
            "{node} has another operation or outcome at {ordinal} than others: {:?}, {:?}",
            ran.1,
            known.1
        );
        Ok(())
    }

    /// A cut is agreed: its log goes on from the last one.
    pub(super) fn log_of(&mut self, value: &CutValue) -> Check {
        let before = self.ordered.heads.insert(value.shard, value.log).unwrap_or_default();
        let grows = value.log.end.position >= before.end.position && value.log.term >= before.term;
        hold!(
            NAME,
            grows,
            "the log of cut {} of {} is {:?} after {before:?}",
            value.epoch,
            value.shard,
            value.log
        );
        Ok(())
    }

    /// A proposal leaves: another sequencer takes a quorum of suspicions.
    pub(super) fn appoints(&mut self, from: NodeId, proposal: &Proposal) -> Check {
        let quorum = self
            .shape
            .network
            .committee(from.shard)
            .map_or(usize::MAX, |committee| committee.quorum());
        let suspects = proposal.reports.iter().filter(|report| report.doubt).count();
        let is_new = proposal.value.log.term == proposal.epoch && !proposal.reports.is_empty();
        hold!(
            SUSPICION,
            !is_new || suspects >= quorum,
            "{from} proposes another sequencer upon {suspects} suspicions"
        );
        Ok(())
    }
}
