//! A *snapshot* is a shard's whole state at one cut, in the form in which state sync transfers it.
//! The receiver need not trust the peers that send it, only the shard's committees. The accounts
//! and the objects' rows each have a Merkle trie, and are sent in chunks of consecutive leaves.
//!
//! | part | verified by |
//! | --- | --- |
//! | [`Opening`]: the header, the parts of the state root, all channels | more signatures than can be false, the state root, and rebuilding the channels' two tries |
//! | [`Manifest`]: an opening, the history, the decision | the history's commitment in the state root, and a quorum of commit votes |
//! | [`StateChunk`] of accounts or objects | its own path to the root of its trie (see [`smt_trie::Span`]); object rows by the hashes in their leaves |
//! | [`Outbox`] and its [`Backlog`]: credits that another shard has not consumed yet | the outbox's hash chain, backwards from its end |
//!
//! So each part is verified on arrival and may come from any peer. [`Coverage`] verifies chunks and
//! knows what is missing, and [`Assembly`] also keeps their content and builds the ledger. Locks,
//! votes and keys are not part of the state.
//!
//! Once a committee is known to have closed with a [hand-over](smt_types::HandOver), only its last
//! header is accepted, because its keys may have leaked since.
//!
//! [`ShardLedger::hold`] keeps a cut readable while later ones are executed, until
//! [`ShardLedger::release`]. That costs the memory of the rows that have been replaced since, and
//! of old versions of the tries ([`ShardLedger::held_bytes`]).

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
use crate::channels::{ChannelPair, channel_roots};
use crate::history;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_trie::History;
use smt_types::cut::Decision;
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges, HeaderError};
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::{
    Checker, Committee, Digest, Epoch, Rules, ShardAddress, SnapshotHeader, Succession,
};
use std::collections::BTreeMap;

#[cfg(doc)]
use crate::ShardLedger;

/// The maximum size of an encoded [`Manifest`], in bytes.
pub const MAX_MANIFEST_BYTES: usize = MAX_MESSAGE_BYTES;

/// A signed header, with the components of its state root and the shard's channels to all other
/// shards.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Opening {
    /// The header. It may only be [vouched for](CertifiedHeader::verify_vouched), because its
    /// quorum may need the signature of the replica that fetches this state.
    pub certified: CertifiedHeader,
    /// The parts whose hash is the header's state root.
    pub parts: StateParts,
    /// The outbox and the cursor for each adjacent shard, ascending by shard. `parts` commits to
    /// them through one trie of outboxes and one of cursors.
    pub channels: ChannelChanges,
}

/// The beginning of a snapshot: everything but accounts and objects.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Manifest {
    /// The header and the small parts of the state.
    pub opening: Opening,
    /// The compact form of the shard's history, which suffices to compute its root and append to
    /// it.
    pub history: History,
    /// The cut's decision. It is needed because the next cut refers to the digest of the decided
    /// value.
    pub decision: Decision,
}

/// Why a part of a snapshot is refused.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SnapshotError {
    /// The header is not certified.
    #[error("the header is not certified")]
    Header(#[from] HeaderError),
    /// The header names a committee that no known hand-over leads to. The peer that sent it may
    /// still be honest.
    #[error("the header of epoch {0} names a committee that no known hand-over leads to")]
    Unknown(Epoch),
    /// The header is signed by a committee that has closed, and is not its closing header. The peer
    /// that sent it may still be honest.
    #[error(
        "the committee that signed the state has closed with epoch {0}; only that state and later \
         ones are taken"
    )]
    Closed(Epoch),
    /// The state follows rules that this program does not know.
    #[error(
        "the state follows rules {}, and this release knows rules up to {}: install a newer \
         release",
        .0.0,
        Rules::NEWEST.0
    )]
    Rules(Rules),
    /// A part is not what the header commits to.
    #[error("the {part} of the snapshot are {got}, its header commits to {want}")]
    Part {
        /// The name of the part.
        part: &'static str,
        /// The hash of the part as it was received.
        got: Digest,
        /// The hash committed to.
        want: Digest,
    },
    /// The decision is not of this cut, or not signed by a quorum.
    #[error("the decision is not that of the header's cut")]
    Decision,
    /// The credits do not belong to the outbox that they were sent for.
    #[error("the credits to shard {0} are not those of its outbox")]
    Outbox(ShardAddress),
    /// The bytes do not decode to a chunk.
    #[error("malformed chunk")]
    Malformed(#[from] smt_trie::ChunkDecodeError),
    /// A chunk does not belong to this state.
    #[error("a chunk is not of the state that the header commits to")]
    Chunk(#[from] smt_trie::ChunkError),
    /// A chunk covers a different key range than the one requested.
    #[error("a chunk does not cover the range that was asked for")]
    Position,
    /// A leaf of the account trie is not a valid account.
    #[error("the snapshot's trie holds something that is no account")]
    Leaf,
    /// A chunk's rows do not match the hashes in its leaves.
    #[error("the rows of a chunk are not those that the header commits to")]
    Rows,
    /// Not all chunks are there.
    #[error("accounts or objects are missing from the snapshot")]
    Incomplete,
    /// The verified parts do not form a valid ledger.
    #[error("the snapshot makes no ledger")]
    Ledger(#[from] crate::LedgerError),
}

fn same(part: &'static str, got: Digest, want: Digest) -> Result<(), SnapshotError> {
    if got == want { Ok(()) } else { Err(SnapshotError::Part { part, got, want }) }
}

/// Returns the committee whose signatures count for `header`. `succession` has the shard's known
/// committees.
fn signers_of<'a>(
    header: &SnapshotHeader,
    succession: &'a Succession,
) -> Result<&'a Committee, SnapshotError> {
    let committee = succession.at(header.epoch);
    match succession.hand_over_after(header.epoch) {
        Some(hand_over) if hand_over.header != *header => {
            Err(SnapshotError::Closed(hand_over.header.epoch))
        }
        // `element` is the hash by which headers name their committee.
        None if header.committee != committee.element() => {
            Err(SnapshotError::Unknown(header.epoch))
        }
        _ => Ok(committee),
    }
}

impl Opening {
    /// Verifies the header's signatures, and that the header commits to the parts and channels.
    ///
    /// Cost: verifying two signatures for each member of a quorum (a header is signed in two
    /// schemes), and hashing two tries over the channels.
    ///
    /// # Errors
    /// [`SnapshotError`] naming the first fault.
    pub fn verify(
        &self,
        succession: &Succession,
        checker: &dyn Checker,
    ) -> Result<(), SnapshotError> {
        self.certified.verify_vouched(signers_of(&self.certified.header, succession)?, checker)?;
        let rules = self.certified.header.rules;
        if rules > Rules::NEWEST {
            return Err(SnapshotError::Rules(rules));
        }
        self.check()
    }

    /// Checks that the header commits to the parts and channels. It does not verify the header's
    /// signatures.
    ///
    /// # Errors
    /// [`SnapshotError`] naming the first fault.
    pub fn check(&self) -> Result<(), SnapshotError> {
        let (header, parts) = (&self.certified.header, &self.parts);
        same("parts of the state", parts.digest(), header.state)?;
        let of_ledger = |source| crate::LedgerError::Accounts { shard: header.shard, source };
        let (outbox, cursors) = channel_roots(&self.channel_pairs()).map_err(of_ledger)?;
        same("outboxes", outbox, parts.outbox)?;
        same("cursors", cursors, parts.cursors)
    }

    /// Returns the outbox and the cursor for each adjacent shard.
    #[must_use]
    pub fn channel_pairs(&self) -> BTreeMap<ShardAddress, ChannelPair> {
        let pair = |pair: &ChannelChange| {
            (pair.peer, ChannelPair { sent: pair.sent, received: pair.received })
        };
        self.channels.0.iter().map(pair).collect()
    }
}

impl Manifest {
    /// Verifies the opening as [`Opening::verify`] does, and then the history and the decision.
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
        let is_same_cut = (value.network, value.shard, value.epoch)
            == (header.network, header.shard, header.epoch);
        let matches_header = is_same_cut
            && (value.lamport, value.dense) == (header.lamport, header.dense)
            && self.history.size() == header.epoch.0;
        let committee = succession.at(header.epoch);
        // This checks that a quorum of commit votes names the value, but not their signatures.
        let is_decided = self.decision.is_well_formed(committee.quorum());
        if matches_header && is_decided && self.decision.commits.is_signed(committee, checker) {
            Ok(())
        } else {
            Err(SnapshotError::Decision)
        }
    }
}
