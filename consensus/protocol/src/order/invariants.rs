//! The assertions before a replica signs an entry or a log vote.
//!
//! `log.rs` decides what to sign from its own bookkeeping. These checks compare that decision with
//! the store, the ledger and the entries themselves. They concern only what this replica has
//! signed, held and run, so no peer or client can make them fail.

use super::Order;
use crate::context::Cx;
use crate::{invariant, stored};
use smt_types::log::{EntryHeader, LogVote, MAX_ENTRY_ITEMS};

impl Order {
    /// Asserts that a new entry is ours to sign, extends our log, and is the only one at its place.
    pub(super) fn assert_may_sign_entry(&self, cx: &Cx<'_>, header: &EntryHeader) {
        let EntryHeader { term, position, count, .. } = *header;
        let cut = self.log.cut();
        invariant!(header.sequencer == cut.sequencer, "term {term} has another sequencer");
        invariant!(count <= MAX_ENTRY_ITEMS, "entry {position} has {count} items");
        let newest = self.entries.values().next_back();
        let end = newest.map_or(cut.end.entry, |entry| entry.signed.header.digest());
        invariant!(header.before == end, "entry {position} does not extend the log");
        invariant!(position > cx.ledger.ran(), "another entry {position} has run already");
        let is_first = stored::ENTRIES.get(cx.reader, (position, term)).is_none();
        invariant!(is_first, "entry {position} of term {term} is signed already");
    }

    /// Asserts that we hold the entry of a new vote, and have not voted for a rival in that phase.
    pub(super) fn assert_may_sign_vote(&self, cx: &Cx<'_>, vote: &LogVote) {
        let LogVote { term, point, phase, .. } = *vote;
        let header = self.entries.get(&point.position).map(|entry| &entry.signed.header);
        let held = header.map(|header| (header.term, header.digest()));
        invariant!(held == Some((term, point.entry)), "entry {} is not held", point.position);
        let earlier = stored::LOG_VOTES.get(cx.reader, (point.position, term, phase));
        invariant!(
            earlier.is_none_or(|own| own.point == point),
            "{vote:?} contradicts {earlier:?}"
        );
    }
}
