//! Serves `smt_getSeats` and `smt_getEvidence`, which show operators the seats of this node's
//! shard, each pending [`Reconfiguration`], and any [evidence](smt_types::evidence).

use crate::node::{Node, store_error};
use crate::signing;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema::{self, Change, OwnApproval, Seat, SeatCandidate, Seats};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_base::output::chain;
use smt_consensus::Replica;
use smt_consensus::stored;
use smt_ledger::ShardLedger;
use smt_replica::seat::SeatService;
use smt_replica::start;
use smt_store::StoreContext;
use smt_store::{KeyRange, Order};
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Reconfiguration, ReplicaIndex, ReplicaKeys, Rules};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The cache with which a copy of the store is opened once, in bytes.
const COPY_CACHE_BYTES: usize = 16 << 20;

pub(crate) struct Committee {
    pub(crate) node: Node,
    pub(crate) service: Arc<SeatService>,
}

impl Committee {
    pub(crate) async fn copy_store(
        &self,
        _: schema::Empty,
    ) -> Result<schema::StoreCopied, RpcError> {
        let (handle, identity) =
            (&self.node.handle, start::identity(self.node.view.genesis_hash, self.node.id()));
        let context = StoreContext::new(COPY_CACHE_BYTES, COPY_CACHE_BYTES / 2);
        tokio::task::block_in_place(|| handle.store().copy(&context, &identity).map(drop))
            .map_err(|error| RpcError::new(ErrorKind::Internal, chain(&error)))?;
        let archive = handle.archive_dir.as_ref().and_then(|dir| std::path::absolute(dir).ok());
        Ok(schema::StoreCopied { archive: archive.map(|dir| dir.display().to_string()) })
    }

    /// Lists the committee's seats and the pending changes. A seat's operator is named only while
    /// the seat has its original keys, because the names date from genesis.
    pub(crate) async fn get_seats(&self, _: schema::Empty) -> Result<Seats, RpcError> {
        // Read this node's own approvals first and the replicas' reports second. The command that
        // withdraws an approval waits until it is gone from both. In the opposite order, the
        // command could miss a report with that approval that was made between the two reads.
        let approvals = self.service.approvals().into_iter().map(|(approval, waits)| OwnApproval {
            change: change(&approval.change),
            lapses: Decimal(approval.lapses.0),
            waits,
        });
        let candidates = self.service.candidates().into_iter().map(|candidate| SeatCandidate {
            replica: candidate.progress.node.replica.0,
            key: Hex32(*candidate.progress.key.as_bytes()),
            epoch: Decimal(candidate.progress.decided.0),
        });
        let (approvals, candidates) = (approvals.collect(), candidates.collect());
        let asked = self.node.ask(move |replica, _| {
            let committee = replica.committee();
            Seats {
                shard: committee.shard().into(),
                epoch: Decimal(replica.decided().0),
                since: Decimal(committee.since().0),
                ended: replica.has_ended(),
                rules: replica.rules().0,
                rules_known: Rules::NEWEST.0,
                budgets: replica.budgets().into(),
                seats: committee
                    .indices()
                    .zip(committee.members())
                    .map(|(at, keys)| describe_seat(replica, at, keys))
                    .collect(),
                approvals,
                candidates,
                // This is the change that a cut has decided, but that has not taken effect yet.
                announced: replica.announced().map(change),
            }
        });
        let (mut seats, evidence) =
            (asked.await?, self.get_evidence(schema::Empty {}).await?.records);
        for (seat, signing) in seats.seats.iter_mut().zip(signing::of_seats(&self.node)) {
            seat.signs = Some(signing.signs);
            seat.silent_ms = signing.silent_us.map(|silent_us| Decimal(silent_us / 1_000));
        }
        for seat in &mut seats.seats {
            let node = NodeId { replica: ReplicaIndex(seat.replica), ..self.node.id() };
            seat.operator = self
                .node
                .view
                .about
                .operators
                .get(&node)
                .filter(|_| seat.former.is_empty())
                .cloned();
            let against = evidence.iter().filter(|record| record.replica == seat.replica);
            seat.evidence = against
                .map(|record| record.kind.clone())
                .collect::<BTreeSet<_>>()
                .into_iter()
                .collect();
        }
        Ok(seats)
    }

    pub(crate) async fn get_evidence(
        &self,
        _: schema::Empty,
    ) -> Result<schema::Evidence, RpcError> {
        let rows = self
            .node
            .handle
            .store()
            .select(stored::EVIDENCE, &KeyRange::all(), Order::Descending, 1000)
            .map_err(store_error)?;
        let records = rows.into_iter().map(|(id, (evidence, replica))| schema::EvidenceRecord {
            id: id.into(),
            kind: evidence.kind().to_owned(),
            shard: self.node.id().shard.into(),
            replica: replica.0,
            record: HexBytes(evidence.to_bytes()),
        });
        Ok(schema::Evidence { records: records.collect() })
    }
}

/// Describes the seat `index`, whose current keys are `keys`: since when it has them, its former
/// keys, and the changes that its newest report approves. `get_seats` fills in the other fields.
fn describe_seat(replica: &Replica<ShardLedger>, index: ReplicaIndex, keys: &ReplicaKeys) -> Seat {
    let (mut former, mut since) = (Vec::new(), 0);
    for committee in replica.succession().committees() {
        since = committee.since().0;
        match committee.keys(index) {
            Some(earlier) if earlier != keys => former.push(Hex32(*earlier.ed25519.as_bytes())),
            _ => break,
        }
    }
    former.dedup();
    let report = replica.reported().get(&index);
    Seat {
        replica: index.0,
        key: Hex32(*keys.ed25519.as_bytes()),
        operator: None,
        since: Decimal(since),
        former,
        approves: report.iter().flat_map(|(_, approvals)| approvals).map(change).collect(),
        evidence: Vec::new(),
        signs: None,
        silent_ms: None,
    }
}

fn change(change: &Reconfiguration) -> Change {
    let nothing = Change { replica: None, key: None, rules: None, budgets: None, end: None };
    match change {
        Reconfiguration::Seat(change) => Change {
            replica: Some(change.seat.0),
            key: Some(Hex32(*change.new.ed25519.as_bytes())),
            ..nothing
        },
        Reconfiguration::Rules(rules) => Change { rules: Some(rules.0), ..nothing },
        Reconfiguration::Budgets(budgets) => Change { budgets: Some((*budgets).into()), ..nothing },
        Reconfiguration::End(plan) => Change { end: Some((*plan).into()), ..nothing },
    }
}
