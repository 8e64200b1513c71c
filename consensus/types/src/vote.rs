//! Votes on batches of payments, certificates, and the records in which replicas confirm that they
//! have applied payments.
//!
//! A vote has one bit for each payment of the batch, and **each bit is counted separately**
//! ([`Certificate::certified`]): a payment is certified exactly when a quorum of distinct replicas
//! has set its bit. Different sets of votes for one batch may certify different payments, so a
//! payment that one certificate does not certify can still be certified by another.

use crate::batch::{BatchHeader, MAX_BATCH_PAYMENTS};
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

impl From<Vote> for VotePart {
    fn from(Vote { replica, bits, signature, .. }: Vote) -> VotePart {
        VotePart { replica, bits, signature }
    }
}

/// The maximum number of votes in a certificate. It allows for a third of the largest committee to
/// cast a separate vote for each payment, and still fits into a message beside the batch.
pub const MAX_VOTES: usize = MAX_REPLICAS / 3 * MAX_BATCH_PAYMENTS as usize;

/// A set of votes for one batch, in ascending order of voter.
///
/// A Byzantine voter may have several votes here, each of which accepts a payment that its earlier
/// ones do not. That voter counts once for each payment that any of its votes accepts. So two
/// certificates can always be merged into one that proves as much as both.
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
    pub votes: Bounded<VotePart, MAX_VOTES>,
}

impl Certificate {
    /// Creates a certificate without votes for the batch with this header.
    #[must_use]
    pub fn empty(header: &BatchHeader) -> Certificate {
        let BatchHeader { committee, gateway, number, .. } = *header;
        Certificate {
            committee,
            gateway,
            number,
            header: header.digest(),
            votes: Bounded::default(),
        }
    }

    /// Adds a vote on this batch, unless the same voter's earlier votes already accept all its
    /// payments.
    pub fn add(&mut self, part: VotePart) {
        let earlier =
            self.by_voter().find(|votes| votes.iter().any(|vote| vote.replica == part.replica));
        if earlier.is_some_and(|votes| part.bits.is_subset(&accepted(votes, part.bits.count()))) {
            return;
        }
        let mut votes = std::mem::take(&mut self.votes).into_inner();
        votes.insert(votes.partition_point(|vote| vote.replica <= part.replica), part);
        self.votes = Bounded::truncated(votes);
    }

    /// Adds the votes of another certificate for this batch.
    pub fn join(&mut self, other: &Certificate) {
        other.votes.iter().for_each(|part| self.add(part.clone()));
    }

    /// Keeps only the votes that accept one of the payments `bits` which their voter's earlier
    /// votes do not.
    pub fn reduce_to(&mut self, bits: &Bitmap) {
        let mut needed = Vec::new();
        for votes in self.by_voter() {
            let mut known = Bitmap::zeros(bits.count());
            for part in votes {
                if !part.bits.both(bits).is_subset(&known) {
                    known.join(&part.bits);
                    needed.push(part.clone());
                }
            }
        }
        self.votes = Bounded::truncated(needed);
    }

    /// Returns the first vote of `replica`.
    #[must_use]
    pub fn by(&self, replica: ReplicaIndex) -> Option<&VotePart> {
        self.votes.iter().find(|part| part.replica == replica)
    }

    /// Returns the number of replicas that have voted.
    #[must_use]
    pub fn voters(&self) -> usize {
        self.by_voter().count()
    }

    fn by_voter(&self) -> impl Iterator<Item = &[VotePart]> {
        self.votes.chunk_by(|one, next| one.replica == next.replica)
    }

    /// Expands the certificate into its individual votes, whose signatures can then be verified.
    pub fn votes(&self) -> impl Iterator<Item = Vote> + '_ {
        self.votes
            .iter()
            .map(|part| part.on(self.committee, self.gateway, self.number, self.header))
    }

    /// Returns whether the certificate names `committee`, its voters are members in ascending
    /// order, every bitmap has `count` bits, and each further vote of a voter adds a payment.
    #[must_use]
    pub fn is_well_formed(&self, committee: &Committee, count: u16) -> bool {
        let each_adds = |votes: &[VotePart]| {
            let mut known = Bitmap::zeros(count);
            votes.iter().enumerate().all(|(nth, part)| {
                (nth == 0 || !part.bits.is_subset(&known)) && known.join(&part.bits)
            })
        };
        self.committee == committee.digest()
            && self
                .votes
                .iter()
                .all(|part| part.bits.count() == count && committee.has(part.replica))
            && self.votes.is_sorted_by_key(|part| part.replica)
            && self.by_voter().all(each_adds)
    }

    /// Returns the payments that at least `quorum` voters accept, in a batch of `count` payments.
    /// The caller must have verified the certificate's form and signatures.
    #[must_use]
    pub fn certified(&self, count: u16, quorum: usize) -> Bitmap {
        let voters: Vec<Bitmap> = self.by_voter().map(|votes| accepted(votes, count)).collect();
        Bitmap::at_least(count, quorum, voters.iter())
    }
}

fn accepted(votes: &[VotePart], count: u16) -> Bitmap {
    let mut bits = Bitmap::zeros(count);
    for part in votes {
        bits.join(&part.bits);
    }
    bits
}

/// An *applied record*: a replica's signed statement that it has stored and applied the payments
/// `bits` of a batch. The replica may later sign another record with more payments.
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
    /// The signer's *open epoch*, which is the first one that it has not yet reported on. The
    /// signer promises to list these payments in its report for this epoch, and in every later
    /// report until a cut includes them.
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
