//! The part of the gate that verifies the records of our own shard against one of its committees:
//! their form, and all their signatures.

use super::verified::{BatchPayments, Refused};
use crate::config::Network;
use smt_types::batch::{Batch, BatchPath};
use smt_types::crypto::Cache;
use smt_types::cut::{CutVote, Decision, PhaseCertificate, Proposal, ViewChange};
use smt_types::evidence::{BadPayment, Evidence, SignedBatchHeader, SignedHeader};
use smt_types::log::{Entry, Item, LogVote, SignedEntryHeader};
use smt_types::message::{Message, NodeId, Records, VoteRefusal};
use smt_types::report::Report;
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{
    Canonical as _, Checker, Committee, Digest, Domain, Excerpt, PublicKey, ReplicaIndex,
    Signature, SignedOperation, SignedPayment, hash,
};

pub(super) type Signed = (PublicKey, Digest, Signature);

/// Returns the cache key under which an operation is remembered as valid, and the key, digest and
/// signature to verify.
pub(super) fn caller(signed: &SignedOperation) -> ([u8; 32], Signed) {
    let SignedOperation { operation, signature } = signed;
    let (id, mut hasher) = (operation.id().0, hash::hasher(Domain::Operation));
    hasher.update(&id.0);
    hasher.update(&signature.0);
    (*hasher.finalize().as_bytes(), (operation.caller, id, *signature))
}

pub(super) fn payer(signed: &SignedPayment) -> Signed {
    (signed.payment.payer, signed.payment.id().0, signed.signature)
}

/// Verifies records against one particular committee of our shard.
pub(super) struct CommitteeGate<'a> {
    pub(super) node: NodeId,
    pub(super) network: &'a Network,
    pub(super) committee: &'a Committee,
    pub(super) checker: &'a dyn Checker,
    pub(super) valid: &'a Cache<()>,
    pub(super) certified: &'a Cache<u16>,
}

impl CommitteeGate<'_> {
    /// Verifies the form and the signatures of a message from our own shard.
    pub(super) fn message(&self, message: &Message) -> Result<BatchPayments, Refused> {
        self.check_network_of_payments(message)?;
        match message {
            // These messages have no signatures, or `Gate::message` verifies them itself.
            Message::Header(_)
            | Message::Credits(_)
            | Message::HandOver(_)
            | Message::Ask(_)
            | Message::Time(_)
            | Message::Standing(_)
            | Message::Cursor(_)
            | Message::Chain(_) => {}
            Message::Batch(batch, vote) => return self.batch(batch, vote.as_deref()),
            Message::Excerpt(excerpt, votes) => return self.excerpt(excerpt, votes.as_deref()),
            Message::Vote(vote, advice) => {
                self.vote(vote)?;
                // If the voter's reason for refusing a payment cites a conflicting payment, the
                // payer must really have signed that payment.
                for (_, refusal) in advice.iter() {
                    let VoteRefusal::Locked(other) = refusal else { continue };
                    self.check_signatures(&[payer(other)], "locked payment")?;
                }
            }
            Message::Certificate(certificate) => {
                self.certificate(certificate)?;
                if let Some(count) = self.can_skip_payers(certificate) {
                    self.certified.hold(&certificate.header.0, count);
                }
            }
            Message::Applied(applied) => self.applied(applied)?,
            Message::Report(report) => self.report(report)?,
            Message::Proposal(proposal) => self.proposal(proposal)?,
            Message::CutVote(vote) => self.cut_vote(vote)?,
            Message::ViewChange(change, value) => {
                self.view_change(change)?;
                let named = change.prepared.as_ref().map(|p| p.value);
                // The prepared value is optional, but if it is attached it must be the one that the
                // view change names.
                if value.as_ref().is_some_and(|value| named != Some(value.digest())) {
                    return Err(Refused::Malformed("view change"));
                }
            }
            Message::Decision(decision) => self.decision(decision)?,
            Message::HeaderSignature(signed) => self.signed_header(signed)?,
            Message::Contested(pair) => {
                let [a, b] = pair.as_ref();
                if a.payment.slot() != b.payment.slot() || a.payment.id() == b.payment.id() {
                    return Err(Refused::Malformed("contested pair"));
                }
                let items = [a, b].map(payer);
                self.check_signatures(&items, "contested pair")?;
            }
            Message::Evidence(evidence) => {
                if evidence.convicts(self.committee, self.checker).is_none() {
                    return Err(Refused::Signature("evidence"));
                }
            }
            Message::Records(records) => self.records(records)?,
            Message::Operations(operations) => {
                let is_ours =
                    |signed: &SignedOperation| signed.operation.network == self.network.id;
                if !operations.iter().all(is_ours) {
                    return Err(Refused::Foreign("operation"));
                }
                self.callers(operations.iter())?;
            }
            Message::Entry(entry, vote) => self.entry(entry, vote.as_deref())?,
            Message::LogVote(vote) => self.log_vote(vote)?,
            Message::LogCertificate(certificate) => {
                if !certificate.is_signed(self.committee, self.checker) {
                    return Err(Refused::Signature("quorum for the log"));
                }
            }
        }
        Ok(BatchPayments::default())
    }

    pub(super) fn with_member_key(
        &self,
        replica: ReplicaIndex,
        digest: Digest,
        signature: Signature,
    ) -> Option<Signed> {
        self.committee.keys(replica).map(|keys| (keys.ed25519, digest, signature))
    }

    fn check_signature(
        &self,
        replica: ReplicaIndex,
        digest: Digest,
        signature: Signature,
        what: &'static str,
    ) -> Result<(), Refused> {
        let (key, digest, signature) =
            self.with_member_key(replica, digest, signature).ok_or(Refused::Foreign(what))?;
        if self.checker.check_member(&key, &digest, &signature) {
            Ok(())
        } else {
            Err(Refused::Signature(what))
        }
    }

    fn check_signatures(&self, items: &[Signed], what: &'static str) -> Result<(), Refused> {
        if self.checker.check_all(items) { Ok(()) } else { Err(Refused::Signature(what)) }
    }

    fn check_committee(&self, committee: &Digest, what: &'static str) -> Result<(), Refused> {
        if *committee == self.committee.digest() { Ok(()) } else { Err(Refused::Foreign(what)) }
    }

    /// Checks that the payments in a message are for this network. A payer may have used the same
    /// seq on another network. That payment would look like a conflict, and a cut would void the
    /// seq.
    fn check_network_of_payments(&self, message: &Message) -> Result<(), Refused> {
        let is_ours = |signed: &SignedPayment| signed.payment.network == self.network.id;
        let are_ours = match message {
            Message::Batch(batch, _) => batch.payments.iter().all(is_ours),
            Message::Excerpt(excerpt, _) => excerpt.selected.iter().all(is_ours),
            Message::Contested(pair) => pair.iter().all(is_ours),
            Message::Vote(_, advice) => advice.iter().all(|(_, refusal)| match refusal {
                VoteRefusal::Locked(other) => is_ours(other),
                _ => true,
            }),
            _ => true,
        };
        if are_ours { Ok(()) } else { Err(Refused::Foreign("payment")) }
    }

    pub(super) fn gateway_signatures(
        &self,
        batch: &Batch,
        vote: Option<&Vote>,
    ) -> Option<Vec<Signed>> {
        let mut items = vec![self.with_member_key(
            batch.header.gateway,
            batch.header.digest(),
            batch.signature,
        )?];
        items.extend(
            vote.and_then(|vote| self.with_member_key(vote.replica, vote.digest(), vote.signature)),
        );
        Some(items)
    }

    /// Checks whether `certificate` lets this replica skip verifying the payers' signatures in the
    /// certificate's batch. If so, returns the number of payments in that batch.
    ///
    /// A follower never skips the signatures, because it audits the committee.
    pub(super) fn can_skip_payers(&self, certificate: &Certificate) -> Option<u16> {
        let (count, quorum) = (certificate.votes.first()?.bits.count(), self.committee.quorum());
        let is_in_triad = quorum == 2 && !self.node.is_follower();
        (is_in_triad && certificate.certified(count, quorum).is_full()).then_some(count)
    }

    /// Verifies a batch and its gateway's vote. All signatures are verified together, and
    /// individually only if that fails.
    fn batch(&self, batch: &Batch, vote: Option<&Vote>) -> Result<BatchPayments, Refused> {
        let header = &batch.header;
        self.check_committee(&header.committee, "batch")?;
        if header.network != self.network.id || header.shard != self.node.shard {
            return Err(Refused::Foreign("batch"));
        }
        if !batch.is_consistent() {
            return Err(Refused::Malformed("batch"));
        }
        let digest = header.digest();
        if vote.is_some_and(|vote| (vote.replica, vote.header) != (header.gateway, digest)) {
            return Err(Refused::Malformed("vote of a gateway"));
        }
        let mut items = self.gateway_signatures(batch, vote).ok_or(Refused::Foreign("batch"))?;
        // If a certificate for the whole batch has just arrived, skip the payers' signatures. Do so
        // only once, which is why `take` removes the certificate from the cache. If the gateway
        // sends the batch again, it wants our vote, and we vote only on payments that we have
        // verified.
        let is_certified = self.certified.take(&digest.0) == Some(header.count);
        let (own, payments) = (
            items.len(),
            BatchPayments { are_verified: !is_certified, ..BatchPayments::of(&batch.payments) },
        );
        if payments.are_verified {
            items.extend(
                batch
                    .payments
                    .iter()
                    .zip(&payments.ids)
                    .map(|(p, id)| (p.payment.payer, id.0, p.signature)),
            );
        }
        if vote.is_none_or(|vote| vote.committee == header.committee)
            && self.checker.check_all(&items)
        {
            return Ok(payments);
        }
        self.check_signature(header.gateway, digest, batch.signature, "batch")?;
        if let Some(vote) = vote {
            self.vote(vote)?;
        }
        // The gateway has signed this batch, so an invalid payer's signature in it is evidence
        // against the gateway.
        let valid = self.checker.check_each(items.get(own..).unwrap_or_default());
        let bad = valid.iter().position(|valid| !valid);
        if bad.is_none() {
            return Ok(payments);
        }
        let leaves: Vec<Digest> = batch.payments.iter().map(SignedPayment::leaf).collect();
        let evidence = bad.and_then(|index| {
            Some(Evidence::BadPayment(Box::new(BadPayment {
                batch: SignedBatchHeader { header: header.clone(), signature: batch.signature },
                payment: batch.payments.get(index)?.clone(),
                path: BatchPath::of(&leaves, u16::try_from(index).ok()?)?,
            })))
        });
        Err(evidence.map_or(Refused::Signature("payment"), |e| Refused::Misbehaviour(Box::new(e))))
    }

    fn excerpt(
        &self,
        excerpt: &Excerpt,
        votes: Option<&Certificate>,
    ) -> Result<BatchPayments, Refused> {
        let (header, digest) = (&excerpt.header, excerpt.header.digest());
        if header.network != self.network.id || header.shard != self.node.shard {
            return Err(Refused::Foreign("excerpt"));
        }
        let fits = |votes: &Certificate| {
            (votes.gateway, votes.number, votes.header) == (header.gateway, header.number, digest)
                && votes.is_well_formed(self.committee, header.count)
        };
        if !excerpt.is_consistent() || !votes.is_none_or(fits) {
            return Err(Refused::Malformed("excerpt"));
        }
        votes.map_or(Ok(()), |votes| self.certificate(votes))?;
        let items = self.excerpt_signatures(excerpt).ok_or(Refused::Foreign("excerpt"))?;
        self.check_signatures(&items, "excerpt")?;
        Ok(BatchPayments::of(&excerpt.selected))
    }

    pub(super) fn excerpt_signatures(&self, excerpt: &Excerpt) -> Option<Vec<Signed>> {
        let Excerpt { header, signature, selected, .. } = excerpt;
        let gateway = self.with_member_key(header.gateway, header.digest(), *signature)?;
        Some(selected.iter().map(payer).chain([gateway]).collect())
    }

    fn entry(&self, entry: &Entry, vote: Option<&LogVote>) -> Result<(), Refused> {
        let SignedEntryHeader { header, signature } = &entry.signed;
        self.check_committee(&header.committee, "log entry")?;
        if header.network != self.network.id || header.shard != self.node.shard {
            return Err(Refused::Foreign("log entry"));
        }
        let digest = header.digest();
        let is_own = |vote: &LogVote| {
            (vote.replica, vote.term, vote.point.position, vote.point.entry)
                == (header.sequencer, header.term, header.position, digest)
        };
        if !entry.is_consistent() || header.position == 0 || !vote.is_none_or(is_own) {
            return Err(Refused::Malformed("log entry"));
        }
        self.check_signature(header.sequencer, digest, *signature, "log entry")?;
        if let Some(vote) = vote {
            self.log_vote(vote)?;
        }
        self.callers(entry.items.iter().filter_map(Item::signed))
    }

    fn log_vote(&self, vote: &LogVote) -> Result<(), Refused> {
        self.check_committee(&vote.committee, "vote for the log")?;
        self.check_signature(vote.replica, vote.digest(), vote.signature, "vote for the log")
    }

    /// Verifies the callers' signatures of operations. Valid ones are cached, because each
    /// operation arrives once by itself and once more in its entry.
    fn callers<'a>(
        &self,
        operations: impl Iterator<Item = &'a SignedOperation>,
    ) -> Result<(), Refused> {
        let unknown =
            operations.map(caller).filter(|(cache_key, _)| self.valid.held(cache_key).is_none());
        let (cache_keys, items): (Vec<_>, Vec<_>) = unknown.unzip();
        self.check_signatures(&items, "operation")?;
        cache_keys.iter().for_each(|cache_key| self.valid.hold(cache_key, ()));
        Ok(())
    }

    fn vote(&self, vote: &Vote) -> Result<(), Refused> {
        self.check_committee(&vote.committee, "vote")?;
        self.check_signature(vote.replica, vote.digest(), vote.signature, "vote")
    }

    fn certificate(&self, certificate: &Certificate) -> Result<(), Refused> {
        self.check_committee(&certificate.committee, "certificate")?;
        let count = certificate.votes.first().map_or(0, |part| part.bits.count());
        if !certificate.is_well_formed(self.committee, count) {
            return Err(Refused::Malformed("certificate"));
        }
        self.check_signatures(
            &self.votes(certificate).ok_or(Refused::Foreign("certificate"))?,
            "certificate",
        )
    }

    pub(super) fn votes(&self, certificate: &Certificate) -> Option<Vec<Signed>> {
        certificate
            .votes()
            .map(|vote| self.with_member_key(vote.replica, vote.digest(), vote.signature))
            .collect()
    }

    fn applied(&self, applied: &Applied) -> Result<(), Refused> {
        self.check_committee(&applied.committee, "applied")?;
        self.check_signature(applied.replica, applied.digest(), applied.signature, "applied")
    }

    fn report(&self, report: &Report) -> Result<(), Refused> {
        self.check_committee(&report.committee, "report")?;
        let is_long = report.to_bytes().len() > Report::bytes_max(self.committee.quorum());
        if !report.is_well_formed()
            || is_long
            || report.network != self.network.id
            || report.shard != self.node.shard
        {
            return Err(Refused::Malformed("report"));
        }
        self.check_signature(report.replica, report.digest(), report.signature, "report")
    }

    fn proposal(&self, proposal: &Proposal) -> Result<(), Refused> {
        self.check_committee(&proposal.committee, "proposal")?;
        let value = &proposal.value;
        if !value.is_well_formed()
            || value.network != self.network.id
            || value.shard != self.node.shard
            || value.epoch != proposal.epoch
        {
            return Err(Refused::Malformed("proposal"));
        }
        self.check_signature(proposal.replica, proposal.digest(), proposal.signature, "proposal")?;
        proposal.reports.iter().try_for_each(|report| self.report(report))?;
        proposal.view_changes.iter().try_for_each(|change| self.view_change(change))
    }

    fn cut_vote(&self, vote: &CutVote) -> Result<(), Refused> {
        self.check_committee(&vote.committee, "cut vote")?;
        self.check_signature(vote.replica, vote.digest(), vote.signature, "cut vote")
    }

    fn phase_certificate(&self, certificate: &PhaseCertificate) -> Result<(), Refused> {
        self.check_committee(&certificate.committee, "phase certificate")?;
        if !certificate.is_well_formed(self.committee.quorum()) {
            return Err(Refused::Malformed("phase certificate"));
        }
        let is_signed = certificate.is_signed(self.committee, self.checker);
        if is_signed { Ok(()) } else { Err(Refused::Signature("phase certificate")) }
    }

    /// Verifies a view change. If it cites a prepared value, it needs a quorum of prepare votes
    /// from an earlier view of the same epoch.
    fn view_change(&self, change: &ViewChange) -> Result<(), Refused> {
        self.check_committee(&change.committee, "view change")?;
        if let Some(prepared) = &change.prepared {
            let is_earlier_prepare = prepared.epoch == change.epoch
                && prepared.view < change.view
                && prepared.phase == smt_types::cut::Phase::Prepare;
            if !is_earlier_prepare {
                return Err(Refused::Malformed("view change"));
            }
            self.phase_certificate(prepared)?;
        }
        self.check_signature(change.replica, change.digest(), change.signature, "view change")
    }

    fn decision(&self, decision: &Decision) -> Result<(), Refused> {
        let value = &decision.value;
        if !decision.is_well_formed(self.committee.quorum())
            || value.network != self.network.id
            || value.shard != self.node.shard
        {
            return Err(Refused::Malformed("decision"));
        }
        self.phase_certificate(&decision.commits)
    }

    /// Verifies one member's signature of a snapshot header. A member signs a header twice:
    /// `digest` with ed25519, and `message` with a second key for the circuits.
    fn signed_header(&self, signed: &SignedHeader) -> Result<(), Refused> {
        let header = &signed.header;
        if !header.is_of(self.committee) {
            return Err(Refused::Foreign("header signature"));
        }
        let (digest, message) = (header.digest(), self.checker.header_message(header));
        if signed.signature.is_valid(self.committee, &digest, &message, self.checker) {
            Ok(())
        } else {
            Err(Refused::Signature("header signature"))
        }
    }

    /// Verifies a peer's answer to our request for the newest records that we have signed. Each
    /// record must have this replica's own signature.
    fn records(&self, records: &Records) -> Result<(), Refused> {
        let me = self.node.replica;
        let mine = |replica: ReplicaIndex| {
            if replica == me { Ok(()) } else { Err(Refused::Foreign("records")) }
        };
        for vote in records.votes.iter() {
            mine(vote.replica)?;
            self.vote(vote)?;
        }
        if let Some(applied) = &records.applied {
            mine(applied.replica)?;
            self.applied(applied)?;
        }
        if let Some(report) = &records.report {
            mine(report.replica)?;
            self.report(report)?;
        }
        for vote in records.cut_votes.iter() {
            mine(vote.replica)?;
            self.cut_vote(vote)?;
        }
        if let Some(change) = &records.view_change {
            mine(change.replica)?;
            self.view_change(change)?;
        }
        if let Some(batch) = &records.batch {
            mine(batch.header.gateway)?;
            self.check_committee(&batch.header.committee, "records")?;
            self.check_signature(
                batch.header.gateway,
                batch.header.digest(),
                batch.signature,
                "records",
            )?;
        }
        if let Some(vote) = &records.log_vote {
            mine(vote.replica)?;
            self.log_vote(vote)?;
        }
        if let Some(entry) = &records.entry {
            mine(entry.header.sequencer)?;
            self.check_committee(&entry.header.committee, "records")?;
            self.check_signature(
                entry.header.sequencer,
                entry.header.digest(),
                entry.signature,
                "records",
            )?;
        }
        Ok(())
    }
}
