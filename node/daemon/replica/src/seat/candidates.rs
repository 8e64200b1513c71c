//! Tracks the [`Candidate`]s for a seat. Each regularly sends the shard's committee members a
//! [`Progress`] report, signed with its new key.
//!
//! ```text
//! request = 2 · seat · ed25519 key · decided epoch · signature
//! signed  = BLAKE3 in the domain `Candidate` of (genesis hash, seat, decided epoch)
//! ```
//!
//! A member supports a change of seat only while the candidate reports that it has caught up. So a
//! shard never gives a seat to keys that no node is running. An attacker gains nothing by replaying
//! a report, because the epoch in it soon falls behind.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_gossip::Bytes;
use smt_types::hash::{self, Domain};
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Digest, Epoch, PublicKey, Signature, Signer};

/// The first byte of a progress report. Other requests begin with a different byte, or are JSON.
const TAG: u8 = 2;

const BYTES_MAX: usize = 256;

const CANDIDATES_MAX: usize = 16;

/// The time without a report after which a candidate is considered gone, in microseconds.
const SILENCE_MAX_US: u64 = 3_000_000;

/// A candidate's signed progress report.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Progress {
    /// The seat that the candidate is waiting for.
    pub node: NodeId,
    /// Its new key.
    pub key: PublicKey,
    /// The epoch of the candidate's newest decided cut.
    pub decided: Epoch,
    signature: Signature,
}

fn digest(genesis_hash: Digest, node: NodeId, decided: Epoch) -> Digest {
    hash::hash_of(Domain::Candidate, &(genesis_hash, node, decided))
}

impl Progress {
    /// Signs a progress report with the candidate's new key.
    #[must_use]
    pub fn sign(
        genesis_hash: Digest,
        node: NodeId,
        decided: Epoch,
        signer: &dyn Signer,
    ) -> Progress {
        Progress {
            node,
            key: signer.key(),
            decided,
            signature: signer.sign(&digest(genesis_hash, node, decided)),
        }
    }

    pub(super) fn is_signed(&self, genesis_hash: Digest) -> bool {
        self.key.verify(digest(genesis_hash, self.node, self.decided).as_bytes(), &self.signature)
    }

    /// Encodes the report as a request to a member.
    #[must_use]
    pub fn encode(&self) -> Bytes {
        Bytes::from([vec![TAG], self.to_bytes()].concat())
    }

    /// Decodes a request. Returns `None` if it is not a well-formed progress report.
    #[must_use]
    pub fn decode(bytes: &[u8]) -> Option<Progress> {
        Progress::from_bytes(bytes.strip_prefix(&[TAG])?, BYTES_MAX).ok()
    }
}

/// What a member knows of a *candidate*, a node whose keys are waiting for a seat.
#[derive(Clone, Debug)]
pub struct Candidate {
    /// The candidate's newest progress report.
    pub progress: Progress,
    /// How many epochs the candidate was behind this node when the report arrived.
    pub behind: u64,
    /// When the report arrived, in microseconds.
    pub seen_us: u64,
}

/// The candidates that have reported lately, the most recent last.
#[derive(Debug, Default)]
pub(super) struct Candidates(Vec<Candidate>);

impl Candidates {
    /// Records a report. Anybody can generate keys to fill the table. So on overflow, the oldest
    /// candidate whose key the operator has not approved is evicted, or the oldest of all if every
    /// key is approved.
    pub(super) fn record(&mut self, new: Candidate, is_approved: impl Fn(&PublicKey) -> bool) {
        let is_same = |old: &Candidate| {
            (old.progress.node, old.progress.key) == (new.progress.node, new.progress.key)
        };
        self.0.retain(|old| is_fresh(old, new.seen_us));
        // Ignore an older report, so that a replay cannot make the candidate look slow.
        if self.0.iter().any(|old| is_same(old) && old.progress.decided > new.progress.decided) {
            return;
        }
        self.0.retain(|old| !is_same(old));
        self.0.push(new);
        if self.0.len() > CANDIDATES_MAX {
            self.0
                .remove(self.0.iter().position(|old| !is_approved(&old.progress.key)).unwrap_or(0));
        }
    }

    pub(super) fn fresh(&self, now_us: u64) -> Vec<Candidate> {
        self.0.iter().filter(|candidate| is_fresh(candidate, now_us)).cloned().collect()
    }
}

fn is_fresh(candidate: &Candidate, now_us: u64) -> bool {
    now_us.saturating_sub(candidate.seen_us) <= SILENCE_MAX_US
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_genesis::keys::ReplicaSecrets;
    use smt_types::{ReplicaIndex, ShardAddress};

    const GENESIS: Digest = Digest([7; 32]);

    fn candidate_at(seed: u64, decided: u64) -> Candidate {
        let node = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(2) };
        let progress =
            Progress::sign(GENESIS, node, Epoch(decided), &ReplicaSecrets::development(seed, node));
        Candidate { progress, behind: 0, seen_us: 0 }
    }

    #[test]
    fn a_word_holds_for_its_network_and_epoch_alone() {
        let word = candidate_at(1, 9).progress;
        assert_eq!(Progress::decode(&word.encode()).as_ref(), Some(&word));
        assert!(word.is_signed(GENESIS) && !word.is_signed(Digest([8; 32])));
        assert!(!Progress { decided: Epoch(10), ..word }.is_signed(GENESIS));
    }

    #[test]
    fn an_approved_candidate_outlasts_strangers_and_old_words_but_not_silence() {
        let (approved, mut table) = (candidate_at(0, 9).progress, Candidates::default());
        for candidate in [candidate_at(0, 9), candidate_at(0, 3)]
            .into_iter()
            .chain((1..40).map(|seed| candidate_at(seed, 9)))
        {
            table.record(candidate, |key| *key == approved.key);
        }
        let fresh = table.fresh(SILENCE_MAX_US);
        assert_eq!((fresh.len(), &fresh[0].progress), (CANDIDATES_MAX, &approved));
        assert!(table.fresh(SILENCE_MAX_US + 1).is_empty());
    }
}
