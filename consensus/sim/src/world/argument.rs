//! Invariant 40: the steps of the arguments for progress hold (protocol.md 4.9, 9.3). These steps
//! must often fail several times before anybody waits too long, and a run is short. The terms of
//! the log are checked only in a siege, where messages are timely.

use super::*;
use smt_consensus::stored;
use smt_types::cut::{Phase, Proposal};
use smt_types::evidence::TWO_ENTRIES;
use smt_types::log::{Entry, Item};
use smt_types::{LogHead, View};

const PREPARED: &str = "40 a prepared value needs no further checks";
const TENURE: &str = "40 a sequencer gets its tenure";
const SUCCESSION: &str = "40 sequencers take turns";
const OLDEST: &str = "40 a term begins with the oldest work";

const TENURE_US: u64 = 5_000_000;

/// A pool keeps a call for at least this many microseconds.
const KEPT_US: u64 = 20_000_000;

/// A term of the attacked shard's log, other than term 0.
pub(super) struct Term {
    /// The log as of the appointing cut.
    head: LogHead,
    /// When the first honest replica had executed that cut.
    since: u64,
}

impl World {
    /// A replica that has accepted the repetition of a prepared value has voted for it at once.
    pub(super) fn has_prepared(
        &self,
        node: usize,
        (epoch, view): (Epoch, View),
    ) -> Result<(), Broken> {
        let host @ Node { id, store, replica: Some(replica), .. } = &self.nodes[node] else {
            return Ok(());
        };
        let has_moved_on = replica.decided() >= epoch
            || replica.has_decision()
            || stored::VIEW_CHANGES
                .scan(store)
                .under(epoch)
                .values()
                .any(|change| change.view > view);
        let is_due = self.is_honest(host) && replica.is_voting() && !has_moved_on;
        let has_voted = stored::CUT_VOTES.get(store, (epoch, view, Phase::Prepare)).is_some();
        hold!(
            PREPARED,
            has_voted || !is_due,
            "{id} does not prepare in view {view} of cut {epoch}"
        );
        Ok(())
    }

    /// Checks an effect that leaves a replica.
    pub(super) fn keeps_terms(&mut self, node: usize, effect: &Effect) -> Result<(), Broken> {
        if !self.is_besieged(&self.nodes[node]) || self.is_overrun() {
            return Ok(());
        }
        match effect {
            Effect::Event(smt_consensus::Event::Decided(epoch)) => self.begins_term(node, *epoch),
            Effect::Broadcast(Message::Proposal(proposal)) => self.takes_turns(proposal),
            Effect::Broadcast(Message::Entry(entry, _)) => self.serves_oldest(node, entry),
            _ => Ok(()),
        }
    }

    fn begins_term(&mut self, node: usize, epoch: Epoch) -> Result<(), Broken> {
        let decision = stored::decision(&self.nodes[node].store, epoch);
        let is_new = self.terms.last().is_none_or(|last| last.head.term < epoch);
        let head = decision.map(|decision| decision.value.log);
        let Some(head) = head.filter(|head| head.term == epoch && is_new) else { return Ok(()) };
        // Neither a restarted member nor one with evidence respects the tenure.
        let is_protected = self.faults.crash == 0 && !self.counts.evidence.contains(TWO_ENTRIES);
        if let Some(last) = self.terms.last().filter(|_| is_protected) {
            let (term, lasted_us) = (last.head.term, self.now - last.since);
            // `since` is late by the time that the cut has taken to reach the disk.
            let is_long = lasted_us + self.faults.sync >= TENURE_US;
            hold!(TENURE, is_long, "term {term} ends after {lasted_us} µs");
        }
        self.terms.push(Term { head, since: self.now });
        Ok(())
    }

    /// No reporter has been out of office longer than the one that a proposal appoints.
    fn takes_turns(&self, Proposal { epoch, value, reports, .. }: &Proposal) -> Result<(), Broken> {
        let earlier = self.terms.iter().map(|term| &term.head).filter(|head| head.term < *epoch);
        let last_term = |seat| {
            let last = earlier.clone().rfind(|head| head.sequencer == seat).map(|head| head.term);
            last.or((seat == ReplicaIndex(0)).then_some(Epoch(0)))
        };
        let appointed = value.log.sequencer;
        for reporter in reports.iter().filter(|_| value.log.term == *epoch) {
            let (seat, waits_longer) =
                (reporter.replica, last_term(reporter.replica) < last_term(appointed));
            hold!(SUCCESSION, !waits_longer, "cut {epoch} appoints {appointed} before {seat}");
        }
        Ok(())
    }

    /// A term does not begin with a confirmed read that the probing client has asked for while its
    /// call was waiting.
    fn serves_oldest(&self, node: usize, entry: &Entry) -> Result<(), Broken> {
        let header = &entry.signed.header;
        let is_first = self.terms.last().is_some_and(|Term { head, .. }| {
            (head.term, head.end.position + 1) == (header.term, header.position)
        });
        // In these cases the call may have reached the pool later than its client first sent it.
        let may_be_late = self.faults.prices || self.faults.crash > 0 || self.siege.has_pooled;
        let (Some(call), Some(Item::Operation(first))) = (&self.siege.call, entry.items.first())
        else {
            return Ok(());
        };
        let id = call.request.operation.id();
        let waits = self.now < call.since + KEPT_US
            && stored::OUTCOMES.get(&self.nodes[node].store, id).is_none();
        // A confirmation has the time as its seq.
        let is_younger = first.operation.object == Address::default()
            && first.operation.seq.0 + self.faults.skew >= call.since + IMPATIENCE_US;
        hold!(
            OLDEST,
            !(is_first && waits && is_younger) || may_be_late,
            "term {} begins with a confirmation, while an older call waits",
            header.term
        );
        Ok(())
    }
}
