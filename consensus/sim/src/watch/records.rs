//! Invariant 5: nothing signed leaves before its record is durable, and after any crash the same
//! slot is answered with the same bytes. Slots: vote (committee, gateway, number), applied (header,
//! bits), report (epoch, view), a report's list (epoch), cut vote (epoch, view, phase), view change
//! (epoch, view), header (epoch), batch (committee, number), log vote (term, position, phase), log
//! entry (term, position).

use crate::hold;
use crate::store::Store;
use crate::watch::Check;
use smt_consensus::ports::Column;
use smt_consensus::stored::Key as _;
use smt_consensus::stored::{self, StoredHeader};
use smt_types::cut::Phase;
use smt_types::log::LogVote;
use smt_types::message::{Message, NodeId};
use smt_types::vote::{Applied, Vote};
use smt_types::{BatchNumber, Bitmap, Canonical, Digest, Domain, Epoch, ReplicaIndex, View, hash};
use std::collections::BTreeMap;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Slot {
    Vote(Digest, ReplicaIndex, BatchNumber),
    Applied(Digest, Bitmap),
    Report(Epoch, View),
    List(Epoch),
    CutVote(Epoch, View, Phase),
    ViewChange(Epoch, View),
    Header(Epoch),
    Batch(Digest, BatchNumber),
    LogVote(Epoch, u64, Phase),
    Entry(Epoch, u64),
}

const NAME: &str = "5 durable before it leaves";
const SAME: &str = "5 same slot, same bytes";

/// What each replica has let out.
#[derive(Clone, Debug, Default)]
pub struct Records {
    left: BTreeMap<(NodeId, Slot), Digest>,
}

impl Records {
    fn once(&mut self, from: NodeId, slot: Slot, digest: Digest) -> Check {
        let first = *self.left.entry((from, slot.clone())).or_insert(digest);
        hold!(SAME, first == digest, "{from} answers {slot:?} with {digest} after {first}");
        Ok(())
    }

    fn vote(&mut self, from: NodeId, vote: &Vote, store: &Store) -> Check {
        let stored = store.durable(Column::Batch, &vote.header.0);
        let held = stored.is_some_and(|bytes| bytes.ends_with(&vote.to_bytes()));
        hold!(
            NAME,
            held,
            "{from} sends a vote on batch {}/{} that a crash would lose",
            vote.gateway,
            vote.number
        );
        self.once(from, Slot::Vote(vote.committee, vote.gateway, vote.number), vote.digest())
    }

    fn log_vote(&mut self, from: NodeId, vote: &LogVote, store: &Store) -> Check {
        let (term, position, phase) = (vote.term, vote.point.position, vote.phase);
        let held = store.durable(Column::LogVote, &(position, term, phase).to_key())
            == Some(&vote.to_bytes());
        hold!(
            NAME,
            held,
            "{from} sends a vote for entry {position} of term {term} that a crash would lose"
        );
        self.once(from, Slot::LogVote(term, position, phase), vote.digest())
    }

    /// Checks every record in `message` that its sender has signed.
    pub fn leaves(&mut self, from: NodeId, message: &Message, store: &Store) -> Check {
        let me = from.replica;
        match message {
            Message::Batch(batch, vote) if batch.header.gateway == me => {
                let digest = batch.header.digest();
                // The batch may have left the window, and been thinned, while the message waited.
                let kept = match store.durable(Column::Live, &digest.0) {
                    Some(_) => batch.to_bytes(),
                    None => (batch.header.clone(), batch.signature).to_bytes(),
                };
                let held = store
                    .durable(Column::Batch, &digest.0)
                    .is_some_and(|bytes| bytes.starts_with(&kept));
                let header = &batch.header;
                hold!(
                    NAME,
                    held,
                    "{from} sends its batch {} that a crash would lose",
                    header.number
                );
                self.once(from, Slot::Batch(header.committee, header.number), digest)?;
                vote.as_ref().map_or(Ok(()), |vote| self.vote(from, vote, store))
            }
            Message::Vote(vote, _) if vote.replica == me => self.vote(from, vote, store),
            Message::Certificate(certificate) => {
                let own = certificate.votes().find(|vote| vote.replica == me);
                own.map_or(Ok(()), |vote| self.vote(from, &vote, store))
            }
            Message::Applied(applied) if applied.replica == me => {
                let stored = store.durable(Column::Applied, &(applied.header, me).to_key());
                let stored = stored.and_then(|bytes| Applied::from_bytes(bytes, usize::MAX).ok());
                let held = stored.is_some_and(|record| applied.bits.is_subset(&record.bits));
                hold!(
                    NAME,
                    held,
                    "{from} sends an applied record for {} that a crash would lose",
                    applied.header
                );
                self.once(
                    from,
                    Slot::Applied(applied.header, applied.bits.clone()),
                    applied.digest(),
                )
            }
            Message::Report(report) if report.replica == me => {
                let held = store.durable(Column::Report, &(report.epoch, report.view).to_key())
                    == Some(&report.to_bytes());
                hold!(
                    NAME,
                    held,
                    "{from} sends a report for {}/{} that a crash would lose",
                    report.epoch,
                    report.view
                );
                let list = (&report.bits, &report.contested, &report.runs);
                self.once(from, Slot::List(report.epoch), hash::hash_of(Domain::Report, &list))?;
                self.once(from, Slot::Report(report.epoch, report.view), report.digest())
            }
            Message::CutVote(vote) if vote.replica == me => {
                let key = (vote.epoch, vote.view, vote.phase).to_key();
                let held = store.durable(Column::CutVote, &key) == Some(&vote.to_bytes());
                hold!(
                    NAME,
                    held,
                    "{from} sends a cut vote for {}/{} that a crash would lose",
                    vote.epoch,
                    vote.view
                );
                self.once(from, Slot::CutVote(vote.epoch, vote.view, vote.phase), vote.digest())
            }
            Message::ViewChange(change, _) if change.replica == me => {
                let held = store.durable(Column::ViewChange, &(change.epoch, change.view).to_key())
                    == Some(&change.to_bytes());
                hold!(
                    NAME,
                    held,
                    "{from} sends a view change to {}/{} that a crash would lose",
                    change.epoch,
                    change.view
                );
                self.once(from, Slot::ViewChange(change.epoch, change.view), change.digest())
            }
            Message::HeaderSignature(signed) if signed.signature.replica == me => {
                let epoch = signed.header.epoch;
                let stored = store.durable(Column::OwnHeader, &epoch.to_key());
                let stored = stored
                    .and_then(|bytes| StoredHeader::from_bytes(bytes, usize::MAX).ok())
                    .and_then(|s| s.signed);
                // A header that never gets its quorum can stay in memory after its row is pruned.
                // No restart executes that cut again, so the replica cannot sign another header.
                let is_pruned = || epoch < stored::thinned(store);
                hold!(
                    NAME,
                    stored.map_or_else(is_pruned, |stored| stored == **signed),
                    "{from} sends a header signature of {epoch} that a crash would lose"
                );
                self.once(from, Slot::Header(epoch), signed.header.digest())
            }
            Message::LogVote(vote) if vote.replica == me => self.log_vote(from, vote, store),
            Message::Entry(entry, vote) if entry.signed.header.sequencer == me => {
                let header = &entry.signed.header;
                let held = store.durable(Column::Entry, &(header.position, header.term).to_key());
                let held = held == Some(&entry.to_bytes());
                hold!(
                    NAME,
                    held,
                    "{from} sends its entry {} that a crash would lose",
                    header.position
                );
                self.once(from, Slot::Entry(header.term, header.position), header.digest())?;
                vote.as_ref().map_or(Ok(()), |vote| self.log_vote(from, vote, store))
            }
            _ => Ok(()),
        }
    }
}
