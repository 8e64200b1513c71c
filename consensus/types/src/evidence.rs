//! Evidence: signed records which prove that a replica has misbehaved, because no honest replica
//! would have signed them.
//!
//! Most evidence is an equivocation: two conflicting records that one replica has signed for the
//! same position, such as two votes for one batch.

use crate::batch::{BatchHeader, BatchPath};
use crate::committee::Committee;
use crate::cut::CutVote;
use crate::hash::{self, Digest, Domain};
use crate::header::{HeaderSignature, SnapshotHeader};
use crate::log::{LogVote, SignedEntryHeader};
use crate::payment::SignedPayment;
use crate::report::Report;
use crate::signer::Checker;
use crate::vote::{Applied, Vote};
use crate::{ReplicaIndex, Signature};
use borsh::{BorshDeserialize, BorshSerialize};

/// The [kind](Evidence::kind) of [`Evidence::Entries`].
pub const TWO_ENTRIES: &str = "two_entries";

/// A batch header with its gateway's signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedBatchHeader {
    /// The header.
    pub header: BatchHeader,
    /// The gateway's signature.
    pub signature: Signature,
}

/// A vote that accepts one payment, with the payment's path.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Acceptance {
    /// The vote.
    pub vote: Vote,
    /// The header of the batch that the vote is for.
    pub header: BatchHeader,
    /// The payment.
    pub payment: SignedPayment,
    /// The payment's Merkle path in the batch.
    pub path: BatchPath,
}

/// A snapshot header with one replica's signature.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedHeader {
    /// The header.
    pub header: SnapshotHeader,
    /// The signature.
    pub signature: HeaderSignature,
}

/// Proof that a replica broke the protocol.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Evidence {
    /// Two different batch headers that one gateway has signed with the same number.
    Batches(Box<[SignedBatchHeader; 2]>),
    /// Two different votes of one replica for the same (gateway, batch number).
    Votes(Box<[Vote; 2]>),
    /// Two votes of one replica that accept different payments for the same [slot](crate::Slot).
    Acceptances(Box<[Acceptance; 2]>),
    /// Two different snapshot headers that one replica has signed for the same shard and epoch.
    Headers(Box<[SignedHeader; 2]>),
    /// Two cut votes for different values in one (epoch, view, phase).
    CutVotes(Box<[CutVote; 2]>),
    /// A report that omits a payment which its signer had promised to report. By signing an
    /// [applied record](Applied), a replica promises to list the record's payments in its reports
    /// from the record's `open_epoch` on, until a cut includes them.
    ///
    /// It is correct to omit a payment that an earlier cut has settled. So these records prove
    /// misbehaviour only together with the cut before the report: see [`Evidence::needs_cut`].
    Omission(Box<Omission>),
    /// A signed batch with an invalid payer signature.
    BadPayment(Box<BadPayment>),
    /// Two different log entries that one sequencer has signed for the same term and position.
    Entries(Box<[SignedEntryHeader; 2]>),
    /// Two votes for different log entries in one (term, position, phase).
    LogVotes(Box<[LogVote; 2]>),
}

/// The records that make up an [`Evidence::Omission`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Omission {
    /// The applied record.
    pub applied: Applied,
    /// The header of the batch that the applied record refers to.
    pub header: BatchHeader,
    /// The payment.
    pub payment: SignedPayment,
    /// The payment's Merkle path in the batch.
    pub path: BatchPath,
    /// The report that omits the payment.
    pub report: Report,
}

/// The records that make up an [`Evidence::BadPayment`].
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct BadPayment {
    /// The signed header.
    pub batch: SignedBatchHeader,
    /// The payment whose signature does not verify.
    pub payment: SignedPayment,
    /// The payment's Merkle path in the batch.
    pub path: BatchPath,
}

impl Evidence {
    /// Returns the hash that identifies this evidence, so that duplicates are stored only once.
    #[must_use]
    pub fn id(&self) -> Digest {
        hash::hash_of(Domain::Evidence, self)
    }

    /// Returns the stable name of this kind of evidence.
    #[must_use]
    pub fn kind(&self) -> &'static str {
        match self {
            Evidence::Batches(_) => "two_batches",
            Evidence::Votes(_) => "two_votes",
            Evidence::Acceptances(_) => "two_acceptances",
            Evidence::Headers(_) => "two_headers",
            Evidence::CutVotes(_) => "two_cut_votes",
            Evidence::Omission(_) => "omission",
            Evidence::BadPayment(_) => "bad_payment",
            Evidence::Entries(_) => TWO_ENTRIES,
            Evidence::LogVotes(_) => "two_log_votes",
        }
    }

    /// Returns whether the first record of this evidence names `committee`. It does not verify
    /// anything.
    #[must_use]
    pub fn is_of(&self, committee: &Committee) -> bool {
        let named_committee = match self {
            // A snapshot header names its committee by a Poseidon hash instead of the digest.
            Evidence::Headers(pair) => return first(pair).header.committee == committee.element(),
            Evidence::Batches(pair) => first(pair).header.committee,
            Evidence::Votes(pair) => first(pair).committee,
            Evidence::Acceptances(pair) => first(pair).vote.committee,
            Evidence::CutVotes(pair) => first(pair).committee,
            Evidence::Omission(omission) => omission.report.committee,
            Evidence::BadPayment(bad) => bad.batch.header.committee,
            Evidence::Entries(pair) => first(pair).header.committee,
            Evidence::LogVotes(pair) => first(pair).committee,
        };
        named_committee == committee.digest()
    }

    /// Returns whether the caller must also consult the shard's cuts before it trusts this
    /// evidence. That is so only for an omission, which is misbehaviour only if the payment's slot
    /// was still open: no cut before the report may have applied a payment at the slot or made it
    /// void.
    #[must_use]
    pub fn needs_cut(&self) -> bool {
        matches!(self, Evidence::Omission(_))
    }

    /// Verifies the evidence against `committee`. Returns the replica that it proves to have
    /// misbehaved, or `None` if it proves nothing.
    #[must_use]
    pub fn convicts(&self, committee: &Committee, checker: &dyn Checker) -> Option<ReplicaIndex> {
        let is_signed_by = |replica: ReplicaIndex, digest: &Digest, signature: &Signature| {
            committee
                .keys(replica)
                .is_some_and(|keys| checker.check(&keys.ed25519, digest, signature))
        };
        let is_authentic_vote = |v: &Vote| {
            v.committee == committee.digest() && is_signed_by(v.replica, &v.digest(), &v.signature)
        };
        match self {
            Evidence::Batches(pair) => {
                let [a, b] = pair.as_ref();
                let is_authentic = |s: &SignedBatchHeader| {
                    s.header.committee == committee.digest()
                        && is_signed_by(s.header.gateway, &s.header.digest(), &s.signature)
                };
                let is_same_position =
                    a.header.gateway == b.header.gateway && a.header.number == b.header.number;
                (is_same_position && a.header != b.header && is_authentic(a) && is_authentic(b))
                    .then_some(a.header.gateway)
            }
            Evidence::Votes(pair) => {
                let [a, b] = pair.as_ref();
                let is_same_position =
                    a.replica == b.replica && a.gateway == b.gateway && a.number == b.number;
                (is_same_position
                    && a.digest() != b.digest()
                    && is_authentic_vote(a)
                    && is_authentic_vote(b))
                .then_some(a.replica)
            }
            Evidence::Acceptances(pair) => {
                let [a, b] = pair.as_ref();
                let accepts = |s: &Acceptance| {
                    is_authentic_vote(&s.vote)
                        && s.vote.header == s.header.digest()
                        && s.vote.bits.get(s.path.index)
                        && s.path.root(s.payment.leaf(), s.header.count) == Some(s.header.root)
                };
                let is_same_position = a.vote.replica == b.vote.replica
                    && a.payment.payment.slot() == b.payment.payment.slot();
                let are_different_payments = a.payment.payment.id() != b.payment.payment.id();
                (is_same_position && are_different_payments && accepts(a) && accepts(b))
                    .then_some(a.vote.replica)
            }
            Evidence::Headers(pair) => {
                let [a, b] = pair.as_ref();
                let is_authentic = |s: &SignedHeader| {
                    s.header.committee == committee.element()
                        && s.signature.is_valid(
                            committee,
                            &s.header.digest(),
                            &checker.header_message(&s.header),
                            checker,
                        )
                };
                let is_same_position =
                    a.signature.replica == b.signature.replica && a.header.epoch == b.header.epoch;
                (is_same_position && a.header != b.header && is_authentic(a) && is_authentic(b))
                    .then_some(a.signature.replica)
            }
            Evidence::CutVotes(pair) => {
                let [a, b] = pair.as_ref();
                let is_authentic = |v: &CutVote| {
                    v.committee == committee.digest()
                        && is_signed_by(v.replica, &v.digest(), &v.signature)
                };
                let is_same_position =
                    (a.replica, a.epoch, a.view, a.phase) == (b.replica, b.epoch, b.view, b.phase);
                (is_same_position && a.value != b.value && is_authentic(a) && is_authentic(b))
                    .then_some(a.replica)
            }
            Evidence::Omission(omission) => omission.convicts(committee, &is_signed_by),
            Evidence::BadPayment(bad) => {
                let header = &bad.batch.header;
                let is_signed = header.committee == committee.digest()
                    && is_signed_by(header.gateway, &header.digest(), &bad.batch.signature);
                let is_in_batch =
                    bad.path.root(bad.payment.leaf(), header.count) == Some(header.root);
                let payment = &bad.payment.payment;
                let has_invalid_signature =
                    !checker.check(&payment.payer, &payment.id().0, &bad.payment.signature);
                (is_signed && is_in_batch && has_invalid_signature).then_some(header.gateway)
            }
            Evidence::Entries(pair) => {
                let [a, b] = pair.as_ref();
                let is_authentic = |s: &SignedEntryHeader| {
                    s.header.committee == committee.digest()
                        && is_signed_by(s.header.sequencer, &s.header.digest(), &s.signature)
                };
                let slot =
                    |s: &SignedEntryHeader| (s.header.sequencer, s.header.term, s.header.position);
                let is_conflict = slot(a) == slot(b) && a.header != b.header;
                (is_conflict && is_authentic(a) && is_authentic(b)).then_some(a.header.sequencer)
            }
            Evidence::LogVotes(pair) => {
                let [a, b] = pair.as_ref();
                let is_authentic = |v: &LogVote| {
                    v.committee == committee.digest()
                        && is_signed_by(v.replica, &v.digest(), &v.signature)
                };
                let slot = |v: &LogVote| (v.replica, v.term, v.point.position, v.phase);
                let is_conflict = slot(a) == slot(b) && a.point != b.point;
                (is_conflict && is_authentic(a) && is_authentic(b)).then_some(a.replica)
            }
        }
    }
}

fn first<T>([first, _]: &[T; 2]) -> &T {
    first
}

impl Omission {
    /// Returns the replica that has signed both the applied record and the report, if the record
    /// obliged it to report the payment and the report omits the payment. This does not check
    /// whether an earlier cut had settled the payment.
    fn convicts(
        &self,
        committee: &Committee,
        is_signed_by: &dyn Fn(ReplicaIndex, &Digest, &Signature) -> bool,
    ) -> Option<ReplicaIndex> {
        let (applied, report) = (&self.applied, &self.report);
        let is_signed = applied.committee == committee.digest()
            && report.committee == committee.digest()
            && applied.replica == report.replica
            && is_signed_by(applied.replica, &applied.digest(), &applied.signature)
            && is_signed_by(report.replica, &report.digest(), &report.signature);
        let is_in_batch = applied.header == self.header.digest()
            && applied.bits.get(self.path.index)
            && self.path.root(self.payment.leaf(), self.header.count) == Some(self.header.root);
        let must_be_reported = applied.open_epoch <= report.epoch;
        let is_reported = report
            .bits
            .iter()
            .any(|entry| entry.header == applied.header && entry.bits.get(self.path.index));
        (is_signed && is_in_batch && must_be_reported && !is_reported).then_some(report.replica)
    }
}
