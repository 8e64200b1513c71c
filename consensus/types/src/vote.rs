//! Votes on batches of payments, certificates, and the records in which replicas confirm that they
//! have applied payments.
//!
//! A vote has one bit for each payment of the batch, and **each bit is counted separately**
//! ([`Certificate::certified`]): a payment is certified exactly when a quorum of distinct replicas
//! has set its bit. Different sets of votes for one batch may certify different payments, so a
//! payment that one certificate does not certify can still be certified by another.

use crate::codec::Bounded;
use crate::committee::{Committee, MAX_REPLICAS};
use crate::hash::{self, Digest, Domain};
use crate::{BatchNumber, Bitmap, Epoch, ReplicaIndex, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// One replica's signed statement of which payments of a batch it accepts. A replica must never
/// sign more than one vote per (gateway, number).
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Vote {
    /// Digest of the committee.
    pub committee: Digest,
    /// The batch's gateway.
    pub gateway: ReplicaIndex,
    /// The batch's number.
    pub number: BatchNumber,
    /// Digest of the batch header.
    pub header: Digest,
    /// The voter.
    pub replica: ReplicaIndex,
    /// Accepted payments.
    pub bits: Bitmap,
    /// The ed25519 signature over [`Vote::digest`].
    pub signature: Signature,
}

impl Vote {
    /// Returns the digest that the voter signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::Vote,
            &(self.committee, self.gateway, self.number, self.header, self.replica, &self.bits),
        )
    }
}

/// One voter's part of a certificate.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct VotePart {
    /// The voter.
    pub replica: ReplicaIndex,
    /// The payments that the voter accepts.
    pub bits: Bitmap,
    /// The voter's signature.
    pub signature: Signature,
}

impl VotePart {
    /// Rebuilds the full vote from this part and the fields that a certificate stores only once.
    /// `header` is the digest of the batch header.
    #[must_use]
    pub fn on(
        &self,
        committee: Digest,
        gateway: ReplicaIndex,
        number: BatchNumber,
        header: Digest,
    ) -> Vote {
        let VotePart { replica, ref bits, signature } = *self;
        Vote { committee, gateway, number, header, replica, bits: bits.clone(), signature }
    }
}

/// A set of votes for one batch, in ascending order of voter.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Certificate {
    /// Digest of the committee.
    pub committee: Digest,
    /// The batch's gateway.
    pub gateway: ReplicaIndex,
    /// The batch's number.
    pub number: BatchNumber,
    /// Digest of the batch header.
    pub header: Digest,
    /// The votes.
    pub votes: Bounded<VotePart, MAX_REPLICAS>,
}

impl Certificate {
    /// Expands the certificate into its individual votes, whose signatures can then be verified.
    pub fn votes(&self) -> impl Iterator<Item = Vote> + '_ {
        self.votes
            .iter()
            .map(|part| part.on(self.committee, self.gateway, self.number, self.header))
    }

    /// Returns whether the certificate names `committee`, its voters are members in strictly
    /// ascending order, and every bitmap has `count` bits.
    #[must_use]
    pub fn is_well_formed(&self, committee: &Committee, count: u16) -> bool {
        self.committee == committee.digest()
            && self
                .votes
                .iter()
                .all(|part| part.bits.count() == count && committee.has(part.replica))
            && self.votes.windows(2).all(|pair| matches!(pair, [a, b] if a.replica < b.replica))
    }

    /// Returns the payments that at least `quorum` voters accept, in a batch of `count` payments.
    /// The caller must have verified the certificate's form and signatures.
    #[must_use]
    pub fn certified(&self, count: u16, quorum: usize) -> Bitmap {
        Bitmap::from_fn(count, |index| {
            self.votes.iter().filter(|part| part.bits.get(index)).count() >= quorum
        })
    }
}

/// A replica's signed record that it has stored and applied the payments `bits` of a batch. The
/// replica may later sign another record with more payments.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Applied {
    /// Digest of the committee.
    pub committee: Digest,
    /// Digest of the batch header.
    pub header: Digest,
    /// The signer.
    pub replica: ReplicaIndex,
    /// All payments of the batch the signer has applied so far.
    pub bits: Bitmap,
    /// The signer's open epoch, which is the first one that it has not yet reported on. The signer
    /// promises to list these payments in its report for this epoch, and in every later report
    /// until a cut includes them.
    pub open_epoch: Epoch,
    /// The ed25519 signature over [`Applied::digest`].
    pub signature: Signature,
}

impl Applied {
    /// Returns the digest that the signer signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(
            Domain::Applied,
            &(self.committee, self.header, self.replica, &self.bits, self.open_epoch),
        )
    }
}
