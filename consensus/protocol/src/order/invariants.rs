//! The assertions before a replica signs an entry or a log vote. They hold in release builds too,
//! because a crash is tolerated, whereas a false signature can fork a triad.
//!
//! `log.rs` decides what to sign from its own bookkeeping. These checks compare that decision with
//! the store, the ledger and the entries themselves. They concern only what this replica has
//! signed, held and run, so no peer or client can make them fail.

use super::Order;
use crate::context::Cx;
use crate::ports::Column;
use crate::stored;
use smt_types::log::{EntryHeader, LogVote, MAX_ENTRY_ITEMS};

impl Order {
    /// Asserts that a new entry is ours to sign, extends our log, and is the only one at its place.
    pub(super) fn assert_may_sign_entry(&self, cx: &Cx<'_>, header: &EntryHeader) {
        let EntryHeader { term, position, count, .. } = *header;
        let cut = self.log.cut();
        assert_eq!(header.sequencer, cut.sequencer, "term {term} has another sequencer");
        assert!(count <= MAX_ENTRY_ITEMS, "entry {position} has {count} items");
        let newest = self.entries.values().next_back();
        let end = newest.map_or(cut.end.entry, |entry| entry.signed.header.digest());
        assert_eq!(header.before, end, "entry {position} does not extend the log");
        assert!(position > cx.ledger.ran(), "another entry {position} has run already");
        let is_first = stored::entry(cx.reader, position, term).is_none();
        assert!(is_first, "entry {position} of term {term} is signed already");
    }

    /// Asserts that we hold the entry of a new vote, and have not voted for a rival in that phase.
    pub(super) fn assert_may_sign_vote(&self, cx: &Cx<'_>, vote: &LogVote) {
        let LogVote { term, point, phase, .. } = *vote;
        let header = self.entries.get(&point.position).map(|entry| &entry.signed.header);
        let held = header.map(|header| (header.term, header.digest()));
        assert_eq!(held, Some((term, point.entry)), "entry {} is not held", point.position);
        let key = stored::log_vote_key(point.position, term, phase);
        let earlier: Option<LogVote> = stored::get(cx.reader, Column::LogVote, &key);
        assert!(earlier.is_none_or(|own| own.point == point), "{vote:?} contradicts {earlier:?}");
    }
}
