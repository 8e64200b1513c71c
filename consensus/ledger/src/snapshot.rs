//! A shard's whole state at one cut, for state sync. The receiver has to trust only the shard's
//! committees.
//!
//! | part | verified by |
//! | --- | --- |
//! | [`Opening`]: header, what S is the hash of, all channels | q signatures; S; the channels' two tries are built again |
//! | [`Head`]: an opening, the history, the decision | the history's commitment in S; q commit votes |
//! | [`StateChunk`] of accounts or objects | its own way to the root of its trie, see [`smt_trie::Span`]; rows by the hashes in their leaves |
//! | [`Outbox`] and its [`Backlog`]: credits that another shard has still to get | the outbox's chain, backwards from its end |
//!
//! So each part is verified on arrival and may come from any peer. [`Coverage`] verifies chunks and
//! knows what is missing, and [`Assembly`] also keeps their content and builds the ledger. Locks,
//! votes and keys are not part of the state.
//!
//! Once a committee is known to have closed, only its closing header is accepted, because its old
//! keys may have leaked since.
//!
//! [`ShardLedger::hold`] keeps a cut readable while later ones are executed, until
//! [`ShardLedger::release`]. That costs the rows that have been replaced since, and old versions of
//! the tries ([`ShardLedger::held_bytes`]).

mod assembly;
mod chunk;
mod coverage;
mod held;
mod serve;
mod unconsumed;

pub use assembly::Assembly;
pub use chunk::{MAX_CHUNK_BYTES, StateChunk, Tree};
pub use coverage::{Coverage, Fresh};
pub use held::Held;
pub use unconsumed::{Backlog, Outbox};

use crate::account::StateParts;
use crate::history;
use crate::link::{Link, link_roots};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::History;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, HeaderError, LinkChange, LinkChanges};
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::{Checker, Digest, Epoch, Rules, ShardAddress, Succession};
use std::collections::BTreeMap;

#[cfg(doc)]
use crate::ShardLedger;

/// Longest canonical [`Head`].
pub const MAX_HEAD_BYTES: usize = MAX_MESSAGE_BYTES;

/// A certified header opened: what its S is the hash of, and the channels to all other shards.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Opening {
    /// The header.
    pub certified: CertifiedHeader,
    /// What S is the hash of.
    pub parts: StateParts,
    /// All channels, ascending by peer: the content of the outbox and cursor tries.
    pub links: LinkChanges,
}

/// The beginning of a snapshot: everything but accounts and objects.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Head {
    /// The state's small parts.
    pub opening: Opening,
    /// The history accumulator.
    pub history: History,
    /// The cut's decision: the next one extends the digest of its value.
    pub decision: Decision,
}

/// Why a part of a snapshot is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SnapshotError {
    /// The header is not certified.
    #[error("the header is not certified")]
    Header(#[from] HeaderError),
    /// The header names a committee that no known hand-over leads to. Its sender may be honest.
    #[error("the header of epoch {0} names a committee that no known hand-over leads to")]
    Unknown(Epoch),
    /// The header is by a committee that has closed, and is not its last one. Its sender may be
    /// honest.
    #[error(
        "the committee that signed the state has closed with epoch {0}; only that state and later \
         ones are taken"
    )]
    Closed(Epoch),
    /// The state follows rules that this program does not know.
    #[error(
        "the state follows rules {}, and this release knows rules up to {}: install a newer release", .0.0, Rules::NEWEST.0
    )]
    Rules(Rules),
    /// A part is not what the header commits to.
    #[error("the {part} of the snapshot are {got}, its header commits to {want}")]
    Part {
        /// Which.
        part: &'static str,
        /// Its hash.
        got: Digest,
        /// The hash committed to.
        want: Digest,
    },
    /// The decision is not of this cut, or not signed by a quorum.
    #[error("the decision is not that of the header's cut")]
    Decision,
    /// Credits that do not lead to the outbox they are said to be of.
    #[error("the credits to shard {0} are not those of its outbox")]
    Outbox(ShardAddress),
    /// Bytes that are no chunk.
    #[error("malformed chunk")]
    Malformed(#[from] smt_trie::ChunkDecodeError),
    /// A chunk that is not of this state.
    #[error("a chunk is not of the state that the header commits to")]
    Chunk(#[from] smt_trie::ChunkError),
    /// A chunk of another key range than the one asked for.
    #[error("a chunk does not cover the range that was asked for")]
    Position,
    /// A leaf that is no account.
    #[error("the snapshot's trie holds something that is no account")]
    Leaf,
    /// Rows that are not those of their chunk's leaves.
    #[error("the rows of a chunk are not those that the header commits to")]
    Rows,
    /// Not all chunks are there.
    #[error("accounts or objects are missing from the snapshot")]
    Incomplete,
    /// They make no ledger.
    #[error("the snapshot makes no ledger")]
    Ledger(#[from] crate::LedgerError),
}

fn same(part: &'static str, got: Digest, want: Digest) -> Result<(), SnapshotError> {
    if got == want { Ok(()) } else { Err(SnapshotError::Part { part, got, want }) }
}

/// Checks a header under the committee of its epoch.
fn verify_header(
    certified: &CertifiedHeader,
    succession: &Succession,
    checker: &dyn Checker,
) -> Result<(), SnapshotError> {
    let header = &certified.header;
    let committee = succession.at(header.epoch);
    match succession.hand_over_after(header.epoch) {
        Some(hand_over) if hand_over.header != *header => {
            Err(SnapshotError::Closed(hand_over.header.epoch))
        }
        None if header.committee != committee.element() => {
            Err(SnapshotError::Unknown(header.epoch))
        }
        _ => Ok(certified.verify(committee, checker)?),
    }
}

impl Opening {
    /// Checks the header's signatures and that everything is what it commits to. Cost: q double
    /// signatures, and the hashes of two tries over the channels.
    ///
    /// # Errors
    /// [`SnapshotError`] naming the first fault.
    pub fn verify(
        &self,
        succession: &Succession,
        checker: &dyn Checker,
    ) -> Result<(), SnapshotError> {
        verify_header(&self.certified, succession, checker)?;
        let rules = self.certified.header.rules;
        if rules > Rules::NEWEST {
            return Err(SnapshotError::Rules(rules));
        }
        self.check()
    }

    /// Checks that everything is what the header commits to, but not who has signed the header.
    ///
    /// # Errors
    /// [`SnapshotError`] naming the first fault.
    pub fn check(&self) -> Result<(), SnapshotError> {
        let (header, parts) = (&self.certified.header, &self.parts);
        same("parts of the state", parts.digest(), header.state)?;
        let of_ledger = |source| crate::LedgerError::Accounts { shard: header.shard, source };
        let (outbox, cursors) = link_roots(&self.links()).map_err(of_ledger)?;
        same("outboxes", outbox, parts.outbox)?;
        same("cursors", cursors, parts.cursors)
    }

    /// The channels by peer.
    #[must_use]
    pub fn links(&self) -> BTreeMap<ShardAddress, Link> {
        let link =
            |link: &LinkChange| (link.peer, Link { sent: link.sent, received: link.received });
        self.links.0.iter().map(link).collect()
    }
}

impl Head {
    /// As [`Opening::verify`], and the history and decision too.
    ///
    /// # Errors
    /// [`SnapshotError`] naming the first fault.
    pub fn verify(
        &self,
        succession: &Succession,
        checker: &dyn Checker,
    ) -> Result<(), SnapshotError> {
        self.opening.verify(succession, checker)?;
        same("history", history::commitment(&self.history), self.opening.parts.history)?;
        let (header, value) = (&self.opening.certified.header, &self.decision.value);
        let is_of_header = (value.network, value.shard, value.epoch)
            == (header.network, header.shard, header.epoch)
            && (value.lamport, value.dense) == (header.lamport, header.dense)
            && self.history.size() == header.epoch.0;
        let committee = succession.at(header.epoch);
        let is_decided = self.decision.is_well_formed(committee.quorum());
        if is_of_header && is_decided && self.decision.commits.is_signed(committee, checker) {
            Ok(())
        } else {
            Err(SnapshotError::Decision)
        }
    }
}
