//! Signing a snapshot header, and verifying that a quorum has signed it.
//!
//! Below, q is the committee's quorum.

use super::{ChannelChanges, SnapshotHeader};
use crate::codec::{Bounded, ascends};
use crate::committee::{Committee, MAX_REPLICAS};
use crate::crypto::Field;
use crate::signer::{Checker, Signer};
use crate::{Digest, Epoch, JubSignature, ReplicaIndex, ShardAddress, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// A *double signature* of a header by one replica: one with ed25519, and one with BabyJubJub,
/// which circuits can verify. It counts only if both verify. Without this rule, a Byzantine replica
/// could contribute a valid ed25519 signature with an invalid BabyJubJub one, and the header would
/// be certified although no circuit could prove it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct HeaderSignature {
    /// The signer.
    pub replica: ReplicaIndex,
    /// The ed25519 signature over the header's BLAKE3 digest.
    pub ed25519: Signature,
    /// The BabyJubJub signature over [`Checker::header_message`], which is normally the header's
    /// Poseidon digest.
    pub jub: JubSignature,
}

impl HeaderSignature {
    /// Returns whether both signatures verify under the signer's keys in `committee`. `digest` is
    /// the header's digest, and `message` is its [`Checker::header_message`].
    #[must_use]
    pub fn is_valid(
        &self,
        committee: &Committee,
        digest: &Digest,
        message: &Field,
        checker: &dyn Checker,
    ) -> bool {
        committee.keys(self.replica).is_some_and(|keys| {
            checker.check_member(&keys.ed25519, digest, &self.ed25519)
                && checker.check_jub(&keys.jub, message, &self.jub)
        })
    }
}

/// A header with the double signatures of exactly q replicas, in ascending order of signer.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CertifiedHeader {
    /// The header.
    pub header: SnapshotHeader,
    /// The outboxes and cursors that the header lists.
    pub changes: ChannelChanges,
    /// The signatures of a quorum.
    pub signatures: Bounded<HeaderSignature, MAX_REPLICAS>,
}

/// Why a certified header is refused.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum HeaderError {
    /// The header names another network, shard or committee.
    #[error("header of shard {0} names another network or committee")]
    Foreign(ShardAddress),
    /// The header does not have the required number of distinct signers in ascending order.
    #[error("header carries {got} signatures, {want} distinct ones in ascending order are needed")]
    Signers {
        /// The number of signatures that the header has.
        got: usize,
        /// The number of signatures that it needs.
        want: usize,
    },
    /// A signature does not verify.
    #[error("signature of replica {0} does not verify under both its keys")]
    Signature(ReplicaIndex),
    /// A header of epoch 0. Genesis fixes it, so it is neither signed nor sent.
    #[error("header of shard {0} is of epoch 0, which genesis fixes and nobody sends")]
    Genesis(ShardAddress),
    /// The list of changed outboxes and cursors is not the one that the header commits to.
    #[error("changed links differ from the header's digest of them")]
    Links,
}

impl CertifiedHeader {
    /// Verifies that the header is well formed, that `changes` matches it, and that q replicas of
    /// `committee` have signed it. This costs q ed25519 and q BabyJubJub verifications.
    ///
    /// # Errors
    /// A [`HeaderError`] for the first check that fails. A header of epoch 0 is always refused.
    pub fn verify(&self, committee: &Committee, checker: &dyn Checker) -> Result<(), HeaderError> {
        self.check_links()?;
        self.header.check_quorum(&self.signatures, committee, checker)
    }

    /// Like [`CertifiedHeader::verify`], but it is enough that the header is *vouched* for: more
    /// replicas have signed it than may be Byzantine, so an honest one has computed it. Only state
    /// sync accepts such a header.
    ///
    /// # Errors
    /// As for [`CertifiedHeader::verify`].
    pub fn verify_vouched(
        &self,
        committee: &Committee,
        checker: &dyn Checker,
    ) -> Result<(), HeaderError> {
        self.check_links()?;
        let want = self.signatures.len().max(self.header.vouchers(committee));
        let want = want.min(committee.quorum());
        self.header.check_signers(&self.signatures, want, committee, checker)
    }

    fn check_links(&self) -> Result<(), HeaderError> {
        let fits = self.changes.is_well_formed() && self.changes.digest() == self.header.links;
        if fits { Ok(()) } else { Err(HeaderError::Links) }
    }
}

impl SnapshotHeader {
    /// Signs this header with both keys of `signer`, which holds the seat `replica`.
    #[must_use]
    pub fn sign(&self, replica: ReplicaIndex, signer: &dyn Signer) -> HeaderSignature {
        HeaderSignature {
            replica,
            ed25519: signer.sign(&self.digest()),
            jub: signer.sign_jub(&signer.header_message(self)),
        }
    }

    /// Returns how many signatures [vouch](CertifiedHeader::verify_vouched) for this header. A
    /// triad's closing header needs its quorum, because the replaced seat's key may be stolen.
    #[must_use]
    pub fn vouchers(&self, committee: &Committee) -> usize {
        match committee.liars_max() {
            0 if self.is_closing() => committee.quorum(),
            liars => liars.saturating_add(1),
        }
    }

    /// Verifies that this header is well formed, and that `signatures` are the double signatures of
    /// q replicas of `committee`.
    ///
    /// # Errors
    /// Any [`HeaderError`] except [`HeaderError::Links`]. A header of epoch 0 is always refused.
    pub fn check_quorum(
        &self,
        signatures: &[HeaderSignature],
        committee: &Committee,
        checker: &dyn Checker,
    ) -> Result<(), HeaderError> {
        self.check_signers(signatures, committee.quorum(), committee, checker)
    }

    fn check_signers(
        &self,
        signatures: &[HeaderSignature],
        want: usize,
        committee: &Committee,
        checker: &dyn Checker,
    ) -> Result<(), HeaderError> {
        if !self.is_of(committee) {
            return Err(HeaderError::Foreign(self.shard));
        }
        if self.epoch == Epoch(0) {
            return Err(HeaderError::Genesis(self.shard));
        }
        if signatures.len() != want || !ascends(signatures, |s| s.replica) {
            return Err(HeaderError::Signers { got: signatures.len(), want });
        }
        let (digest, message) = (self.digest(), checker.header_message(self));
        match signatures.iter().find(|s| !s.is_valid(committee, &digest, &message, checker)) {
            Some(bad) => Err(HeaderError::Signature(bad.replica)),
            None => Ok(()),
        }
    }
}
