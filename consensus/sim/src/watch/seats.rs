//! Changes of committee: invariants 19, 20 and 21.

use crate::hold;
use crate::store::Store;
use crate::watch::{Check, Watch};
use smt_consensus::ports::{Column, Ledger as _, Write};
use smt_consensus::stored::{self, StoredBatch};
use smt_ledger::ShardLedger;
use smt_ledger::history::{Body, StoredHistory};
use smt_types::cut::Decision;
use smt_types::hierarchy::round_us;
use smt_types::message::{Message, NodeId};
use smt_types::vote::Applied;
use smt_types::{
    Canonical, Digest, Epoch, PaymentId, Reconfiguration, ShardAddress, SnapshotHeader,
};
use std::collections::{BTreeMap, BTreeSet};

const FINAL: &str = "19 what is final is in its committee's cuts";
const NAMES: &str = "20 one committee at a time";
const ROUNDS: &str = "21 global cuts include every closing header";

/// What committees have done. They are known by their digests, which records name.
#[derive(Clone, Debug, Default)]
pub struct Seats {
    /// The committee of each batch.
    pub(super) batches: BTreeMap<Digest, Digest>,
    /// Of each shard the newest agreed cut, and what the one before has announced.
    newest: BTreeMap<ShardAddress, (Decision, Option<Reconfiguration>)>,
    /// The last epoch of each committee whose end is announced.
    ends: BTreeMap<Digest, Epoch>,
    /// Committees whose closing cut is agreed.
    closed: BTreeSet<Digest>,
    /// Payments that have become final under each open committee.
    finals: BTreeMap<Digest, Vec<PaymentId>>,
    /// Payments that an applied record has added after its signer's closing report.
    late: BTreeMap<Digest, Vec<PaymentId>>,
    /// Replicas that have been seen to hold the hand-over to a committee.
    entitled: BTreeSet<(NodeId, Digest)>,
    /// Payments of closing cuts for which no store has been seen to have a receipt, each with the
    /// batches that have it there.
    unreceipted: BTreeMap<PaymentId, Vec<(Digest, u16)>>,
    /// Those of them for which a store has been seen to have a history receipt.
    in_history: BTreeSet<PaymentId>,
    /// The committees that may have too few signers for late applied records, so that a history
    /// receipt is enough for the payments of their closing cut. Either a member has skipped cuts by
    /// fetching a state, or one lies while another's key is replaced, and so stops signing.
    short_handed: BTreeSet<Digest>,
    /// Changes of rules that have taken effect.
    pub upgrades: u64,
    /// Changes of budgets that have taken effect.
    pub resized: u64,
    /// The first cut that has made a change.
    pub changed_with: Option<Epoch>,
    /// A cut that has made a change was decided in a later view than the first.
    pub has_changed_views: bool,
    /// Seats that have got new keys.
    pub(super) renewed: BTreeSet<NodeId>,
}

impl Seats {
    /// Seats that have been replaced.
    #[must_use]
    pub fn replaced(&self) -> u64 {
        self.closed.len() as u64
    }

    /// The committee that has decided a shard's newest cut.
    #[must_use]
    pub fn last_cut_by(&self, shard: ShardAddress) -> Option<Digest> {
        self.newest.get(&shard).map(|(decision, _)| decision.commits.committee)
    }

    /// Whether the committee of a batch has closed.
    pub(super) fn is_closed(&self, batch: &Digest) -> bool {
        self.batches.get(batch).is_some_and(|committee| self.closed.contains(committee))
    }

    /// Whether a message may pass on what an earlier key of its sender's seat has signed.
    pub(super) fn is_inherited(&self, from: NodeId, message: &Message) -> bool {
        let committee = match message {
            Message::Batch(batch, None) => batch.header.committee,
            Message::Certificate(certificate) => certificate.committee,
            Message::Applied(applied) => applied.committee,
            Message::Entry(entry, None) => entry.signed.header.committee,
            _ => return false,
        };
        self.renewed.contains(&from) && self.closed.contains(&committee)
    }

    /// A member of `committee` has adopted the state of a later cut.
    pub fn skips_cuts(&mut self, committee: Digest) {
        self.short_handed.insert(committee);
    }

    /// A payment of a closing cut that has no receipt yet.
    #[must_use]
    pub fn open(&self) -> Option<String> {
        let may_lack =
            |(batch, _): &(Digest, u16)| self.short_handed.contains(&self.batches[batch]);
        self.unreceipted
            .iter()
            .find(|(id, at)| !(self.in_history.contains(id) && at.iter().any(may_lack)))
            .map(|(id, _)| format!("{id} is in a closing cut, and no store has a receipt for it"))
    }
}

impl Watch {
    /// Notes the payments of closing cuts for which a store has q applied records.
    pub fn receipts(&mut self, store: &Store) {
        let quorum = self.shape.network.committees[0].quorum();
        let is_signed = |(batch, index): &(Digest, u16)| {
            stored::applied(store, batch).iter().filter(|record| record.bits.get(*index)).count()
                >= quorum
        };
        self.seats.unreceipted.retain(|_, positions| !positions.iter().any(is_signed));
    }

    /// Notes the payments of closing cuts that a replica can prove under its newest header.
    pub fn history_receipts(&mut self, ledger: &ShardLedger, store: &Store) {
        let newest = ledger.epoch();
        let proves = |id: &PaymentId| {
            let header = stored::HEADERS.get(store, (ledger.shard(), newest))?.header;
            let (.., epoch) = stored::payment(store, id)?;
            let (body, parts) = (Body::stored(epoch, store)?, ledger.parts());
            let (record, history) = (body.record(&id.0)?, StoredHistory::new(store, newest));
            let path = body.transactions(epoch)?.prove_leaf(&record.key(), &history).ok()?;
            record
                .check_path(&path, &parts, newest)
                .ok()
                .filter(|()| parts.digest() == header.state)
        };
        let open = self.seats.unreceipted.keys().filter(|id| !self.seats.in_history.contains(id));
        let proven: Vec<PaymentId> = open.filter(|id| proves(id).is_some()).copied().collect();
        self.seats.in_history.extend(proven);
    }

    /// Records that a payment has become final under `committee`. Callers take the committee from
    /// the applied records, because a liar may sign a record for another committee's batch.
    pub(super) fn final_under(&mut self, committee: &Digest, id: PaymentId) -> Check {
        if !self.seats.closed.contains(committee) {
            self.seats.finals.entry(*committee).or_default().push(id);
            return Ok(());
        }
        let (end, joined) = (self.seats.ends[committee], self.model.joined.get(&id));
        hold!(
            FINAL,
            joined.is_some_and(|at| *at <= end),
            "{id} is final after closing cut {end}, and in {joined:?}"
        );
        Ok(())
    }

    /// A cut is agreed.
    pub(super) fn committee_of(&mut self, decision: &Decision) -> Check {
        let (value, committee) = (&decision.value, decision.commits.committee);
        hold!(
            NAMES,
            !self.seats.closed.contains(&committee),
            "a closed committee decides cut {}",
            value.epoch
        );
        let is_own = value
            .bits
            .iter()
            .all(|entry| self.seats.batches.get(&entry.header) == Some(&committee));
        hold!(
            NAMES,
            is_own,
            "cut {} of {} has a batch of another committee",
            value.epoch,
            value.shard
        );
        if let Some(Reconfiguration::Seat(_) | Reconfiguration::End(_)) = value.announced {
            self.seats.ends.entry(committee).or_insert(Epoch(value.epoch.0 + 1));
        }
        if let Some(Reconfiguration::Budgets(budgets)) = value.announced {
            self.budgets.announces(value.shard, budgets)?;
        }
        let before =
            self.seats.newest.remove(&value.shard).and_then(|(before, _)| before.value.announced);
        self.seats.newest.insert(value.shard, (decision.clone(), before));
        Ok(())
    }

    /// The newest agreed cut has its header.
    pub(super) fn succeeds(&mut self, before: &SnapshotHeader, header: &SnapshotHeader) -> Check {
        let (shard, epoch) = (header.shard, header.epoch);
        let (decision, announced) = self.seats.newest[&shard].clone();
        if header.is_closing() {
            self.close(&decision)?;
        }
        if let Some(change) = &announced {
            self.seats.renewed.extend(change.seat().map(|replica| NodeId { shard, replica }));
            let stays = |liar: &NodeId| liar.shard == shard && Some(liar.replica) != change.seat();
            if change.seat().is_some() && self.liars.iter().any(stays) {
                self.seats.short_handed.insert(decision.commits.committee);
            }
            self.seats.changed_with.get_or_insert(epoch);
            self.seats.has_changed_views |= decision.commits.view.0 > 0;
        }
        self.seats.resized += u64::from(matches!(announced, Some(Reconfiguration::Budgets(_))));
        let (closes, rules) = match announced {
            Some(Reconfiguration::Seat(_) | Reconfiguration::End(_)) => (true, before.rules),
            Some(Reconfiguration::Rules(rules)) => (false, rules),
            Some(Reconfiguration::Budgets(_)) | None => (false, before.rules),
        };
        let follows = header.committee == before.next
            && header.is_closing() == closes
            && header.is_end() == matches!(announced, Some(Reconfiguration::End(_)))
            && header.rules == rules;
        hold!(
            NAMES,
            follows,
            "header {epoch} of {shard} has other committees or rules than {announced:?} gives"
        );
        self.seats.upgrades += u64::from(header.rules != before.rules);
        let length = round_us(u64::from(self.shape.genesis.epoch_ms) * 1_000);
        let [last, first] = [before, header].map(|header| header.dense.time_us.div_ceil(length));
        hold!(
            ROUNDS,
            !before.is_closing() || last < first,
            "header {epoch} of {shard} hides the closing one"
        );
        Ok(())
    }

    /// What is final is in the cuts. Certificates that no cut has passed are void.
    fn close(&mut self, decision: &Decision) -> Check {
        let (value, committee) = (&decision.value, decision.commits.committee);
        let finals = self.seats.finals.remove(&committee).unwrap_or_default();
        let lost = finals.iter().find(|id| !self.model.joined.contains_key(id));
        hold!(
            FINAL,
            lost.is_none(),
            "{lost:?} is final, and in no cut up to closing cut {}",
            value.epoch
        );
        self.seats.closed.insert(committee);
        self.seats.ends.insert(committee, value.epoch);
        for entry in value.bits.iter() {
            for index in entry.bits.iter() {
                let (_, id) = self.batches[&entry.header][usize::from(index)];
                self.seats.unreceipted.entry(id).or_default().push((entry.header, index));
            }
        }
        self.certified.retain(|slot, id| {
            !value.shard.contains(&slot.payer) || self.model.joined.contains_key(id)
        });
        Ok(())
    }

    /// A replica is about to write a record. After its closing report that is no new vote, and what
    /// it adds as applied is noted.
    pub(super) fn after_closing(&mut self, node: NodeId, write: &Write, store: &Store) -> Check {
        let Some(bytes) = write.value.as_ref().filter(|_| !self.seats.ends.is_empty()) else {
            return Ok(());
        };
        let has_closed = |committee: &Digest| {
            let is_past = |end: &Epoch| {
                !stored::reports(store, *end).is_empty() || stored::decision(store, *end).is_some()
            };
            self.seats.ends.get(committee).is_some_and(is_past)
        };
        match write.column {
            Column::Batch => {
                let (_, vote) = StoredBatch::from_bytes(bytes, usize::MAX).unwrap();
                let Some(vote) = vote.filter(|vote| has_closed(&vote.committee)) else {
                    return Ok(());
                };
                let is_old =
                    stored::BATCHES.get(store, vote.header).is_some_and(|(_, own)| own.is_some());
                hold!(
                    NAMES,
                    is_old,
                    "{node} votes on batch {}/{} after it has closed",
                    vote.gateway,
                    vote.number
                );
            }
            Column::Applied => {
                let applied = Applied::from_bytes(bytes, usize::MAX).unwrap();
                // With the hand-over here, it may be storing what an earlier key of its seat has
                // signed.
                let is_over = |end: &Epoch| {
                    stored::hand_overs(store, node.shard)
                        .iter()
                        .any(|last| last.header.epoch == *end)
                };
                if applied.replica == node.replica
                    && has_closed(&applied.committee)
                    && !is_over(&self.seats.ends[&applied.committee])
                {
                    let before = stored::APPLIED.get(store, (applied.header, applied.replica));
                    let new = before
                        .map_or(applied.bits.clone(), |before| applied.bits.without(&before.bits));
                    let batch = self.batches.get(&applied.header);
                    let ids = new.iter().filter_map(|index| Some(batch?[usize::from(index)].1));
                    self.seats.late.insert(applied.digest(), ids.collect());
                }
            }
            _ => {}
        }
        Ok(())
    }

    /// A replica signs under a new name only if it can show the hand-over. Late applied records are
    /// for payments in cuts.
    pub(super) fn names(&mut self, from: NodeId, message: &Message, store: &Store) -> Check {
        let committee = match message {
            Message::Vote(vote, _) if vote.replica == from.replica => vote.committee,
            Message::Report(report) if report.replica == from.replica => report.committee,
            Message::CutVote(vote) if vote.replica == from.replica => vote.committee,
            Message::LogVote(vote) if vote.replica == from.replica => vote.committee,
            Message::Applied(applied)
                if applied.replica == from.replica && !self.seats.late.is_empty() =>
            {
                let late = self.seats.late.remove(&applied.digest()).unwrap_or_default();
                let uncut = late.iter().find(|id| !self.model.joined.contains_key(id));
                hold!(
                    NAMES,
                    uncut.is_none(),
                    "{from} has closed, and signs {uncut:?} as applied, which is in no cut"
                );
                return Ok(());
            }
            _ => return Ok(()),
        };
        let genesis = self.shape.network.committee(from.shard).unwrap();
        if committee != genesis.digest() && self.seats.entitled.insert((from, committee)) {
            let hand_overs = stored::hand_overs(store, from.shard);
            let own = hand_overs
                .iter()
                .find(|own| own.successor().is_ok_and(|next| next.digest() == committee));
            let row = own.map(stored::put_hand_over);
            let is_durable = row.is_some_and(|row| store.durable(row.column, &row.key).is_some());
            hold!(
                NAMES,
                is_durable,
                "{from} signs for a committee whose hand-over a crash would lose"
            );
        }
        Ok(())
    }
}
