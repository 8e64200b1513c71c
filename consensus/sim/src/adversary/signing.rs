//! Finishes a forgery: sorts its lists, computes its roots, and signs whatever the coalition has a
//! key for. The signatures of others stay as they are, even if they no longer fit.

use super::forger::Coalition;
use super::forger::RECORD;
use super::values::edit;
use crate::keys;
use smt_types::Excerpt;
use smt_types::cut::{PhaseCertificate, ViewChange};
use smt_types::evidence::{Evidence, SignedBatchHeader, SignedHeader};
use smt_types::header::HeaderSignature;
use smt_types::log::{Entry, Item, LogVote, SignedEntryHeader};
use smt_types::message::{Message, VoteRefusal};
use smt_types::report::{BatchBits, Report};
use smt_types::vote::{Certificate, Vote};
use smt_types::{
    Batch, Bounded, Canonical, CutValue, Digest, LogPoint, PublicKey, ReplicaIndex, Signature,
    SignedOperation, SignedPayment, Signer, SnapshotHeader, batch,
};

/// Signs a record that has the fields `replica` and `signature`, and a digest.
macro_rules! sign {
    ($coalition:expr, $record:expr) => {
        $coalition.sign_as($record.replica, $record.digest(), &mut $record.signature)
    };
}

fn each<T, const MAX: usize>(list: &mut Bounded<T, MAX>, change: impl FnMut(&mut T)) {
    edit(list, |items| items.iter_mut().for_each(change));
}

fn sort<T, K: Ord, const MAX: usize>(list: &mut Bounded<T, MAX>, key: impl Fn(&T) -> K) {
    edit(list, |items| {
        items.sort_by_key(&key);
        items.dedup_by_key(|item| key(item));
    });
}

fn sort_bits<const MAX: usize>(list: &mut Bounded<BatchBits, MAX>) {
    edit(list, |items| items.retain(|item| !item.bits.is_empty()));
    sort(list, BatchBits::key);
}

fn sort_value(value: &mut CutValue) {
    sort_bits(&mut value.bits);
    sort(&mut value.voids, |slot| *slot);
    sort(&mut value.consumed, |point| point.source);
}

impl Coalition {
    /// The match has no wildcard, so that a new message cannot go unsigned by oversight.
    pub(super) fn sign(&mut self, message: &mut Message) {
        match message {
            Message::Batch(batch, vote) => self.batch(batch, vote.as_deref_mut()),
            Message::Vote(vote, advice) => {
                sign!(self, vote);
                each(advice, |(_, refusal)| {
                    if let VoteRefusal::Locked(rival) = refusal {
                        self.payment(rival);
                    }
                });
            }
            Message::Certificate(certificate) => self.certificate(certificate),
            Message::Excerpt(excerpt, votes) => self.excerpt(excerpt, votes),
            Message::Applied(applied) => sign!(self, applied),
            Message::Report(report) => self.report(report),
            Message::Proposal(proposal) => {
                sort_value(&mut proposal.value);
                each(&mut proposal.reports, |report| self.report(report));
                each(&mut proposal.view_changes, |change| self.view_change(change));
                sign!(self, proposal);
            }
            Message::CutVote(vote) => sign!(self, vote),
            Message::ViewChange(change, value) => {
                value.take_if(|_| change.prepared.is_none());
                self.view_change(change);
            }
            Message::Decision(decision) => {
                sort_value(&mut decision.value);
                decision.commits.value = decision.value.digest();
                self.cut_quorum(&mut decision.commits);
            }
            Message::HeaderSignature(signed) => self.signed_header(signed),
            Message::Header(certified) => {
                certified.header.links = certified.changes.digest();
                each(&mut certified.signatures, |by| self.header(&certified.header, by));
            }
            Message::HandOver(hand_over) => {
                each(&mut hand_over.signatures, |by| self.header(&hand_over.header, by));
            }
            Message::Credits(bundle) => bundle.header.header.links = bundle.header.changes.digest(),
            Message::Contested(pair) => pair.iter_mut().for_each(|signed| self.payment(signed)),
            Message::Evidence(evidence) => self.evidence(evidence),
            Message::Operations(operations) => each(operations, |signed| self.operation(signed)),
            Message::Entry(entry, vote) => self.entry(entry, vote.as_deref_mut()),
            Message::LogVote(vote) => sign!(self, vote),
            Message::LogCertificate(quorum) => {
                let mut votes = quorum.votes().collect::<Vec<_>>().into_iter();
                each(&mut quorum.votes, |(replica, signature)| {
                    self.sign_as(*replica, votes.next().unwrap().digest(), signature);
                });
            }
            // Records count only if their recipient has signed them, and the rest has no signature.
            Message::Records(_)
            | Message::Ask(_)
            | Message::Time(_)
            | Message::Chain(_)
            | Message::Standing(_)
            | Message::Cursor(_) => {}
        }
    }

    fn sign_as(&self, replica: ReplicaIndex, digest: Digest, signature: &mut Signature) {
        if let Some(key) = self.keys.get(&replica) {
            *signature = key.sign(&digest);
        }
    }

    fn owns(&self, key: PublicKey) -> bool {
        self.accounts.iter().any(|owner| owner.key == key)
    }

    pub(super) fn payment(&mut self, signed: &mut SignedPayment) {
        if self.owns(signed.payment.payer) {
            *signed = keys::sign_payment(signed.payment.clone());
            self.signed.push(signed.clone());
        }
    }

    pub(super) fn operation(&self, signed: &mut SignedOperation) {
        if self.signs_calls && self.owns(signed.operation.caller) {
            *signed = keys::sign_operation(signed.operation.clone());
        }
    }

    fn batch(&mut self, batch: &mut Batch, vote: Option<&mut Vote>) {
        each(&mut batch.payments, |signed| self.payment(signed));
        let leaves: Vec<Digest> = batch.payments.iter().map(SignedPayment::leaf).collect();
        let header = &mut batch.header;
        (header.root, header.count) = (batch::root(&leaves), leaves.len() as u16);
        self.sign_as(header.gateway, header.digest(), &mut batch.signature);
        if let Some(vote) = vote {
            (vote.gateway, vote.replica) = (header.gateway, header.gateway);
            (vote.number, vote.header) = (header.number, header.digest());
            sign!(self, vote);
        }
    }

    /// An excerpt without votes gets all that the coalition knows.
    fn excerpt(&self, excerpt: &mut Excerpt, votes: &mut Option<Box<Certificate>>) {
        let digest = excerpt.header.digest();
        self.sign_as(excerpt.header.gateway, digest, &mut excerpt.signature);
        self.certificate(votes.get_or_insert_with(|| {
            let mut all = Certificate::empty(&excerpt.header);
            let known = self.heard.all::<Certificate>(RECORD).chain(self.forged.all(RECORD));
            known.filter(|votes| votes.header == digest).for_each(|votes| all.join(votes));
            Box::new(all)
        }));
    }

    fn certificate(&self, certificate: &mut Certificate) {
        let Certificate { committee, gateway, number, header, .. } = *certificate;
        edit(&mut certificate.votes, |votes| votes.sort_by_key(|part| part.replica));
        each(&mut certificate.votes, |part| {
            let digest = part.on(committee, gateway, number, header).digest();
            self.sign_as(part.replica, digest, &mut part.signature);
        });
    }

    fn report(&self, report: &mut Report) {
        sort_bits(&mut report.bits);
        sort(&mut report.contested, |slot| *slot);
        sort(&mut report.runs, |(slot, _)| *slot);
        sort(&mut report.sources, |point| point.source);
        sort(&mut report.approvals, Canonical::to_bytes);
        sign!(self, report);
    }

    fn cut_quorum(&self, quorum: &mut PhaseCertificate) {
        let mut votes = quorum.votes().collect::<Vec<_>>().into_iter();
        each(&mut quorum.votes, |(replica, signature)| {
            self.sign_as(*replica, votes.next().unwrap().digest(), signature);
        });
    }

    fn view_change(&self, change: &mut ViewChange) {
        if let Some(prepared) = &mut change.prepared {
            self.cut_quorum(prepared);
        }
        sign!(self, change);
    }

    fn header(&self, header: &SnapshotHeader, signature: &mut HeaderSignature) {
        if let Some(key) = self.keys.get(&signature.replica) {
            *signature = header.sign(signature.replica, key);
        }
    }

    fn signed_header(&self, signed: &mut SignedHeader) {
        self.header(&signed.header, &mut signed.signature);
    }

    fn batch_header(&self, SignedBatchHeader { header, signature }: &mut SignedBatchHeader) {
        self.sign_as(header.gateway, header.digest(), signature);
    }

    fn entry_header(&self, SignedEntryHeader { header, signature }: &mut SignedEntryHeader) {
        self.sign_as(header.sequencer, header.digest(), signature);
    }

    fn entry(&self, entry: &mut Entry, vote: Option<&mut LogVote>) {
        each(&mut entry.items, |item| {
            if let Item::Operation(signed) = item {
                self.operation(signed);
            }
        });
        let header = &mut entry.signed.header;
        (header.root, header.count) = (Entry::root(&entry.items), entry.items.len() as u16);
        if let Some(vote) = vote {
            (vote.replica, vote.term) = (header.sequencer, header.term);
            vote.point = LogPoint { position: header.position, entry: header.digest() };
            sign!(self, vote);
        }
        self.entry_header(&mut entry.signed);
    }

    fn evidence(&self, evidence: &mut Evidence) {
        match evidence {
            Evidence::Batches(pair) => pair.iter_mut().for_each(|it| self.batch_header(it)),
            Evidence::Votes(pair) => pair.iter_mut().for_each(|it| sign!(self, it)),
            Evidence::Acceptances(pair) => pair.iter_mut().for_each(|it| sign!(self, it.vote)),
            Evidence::Headers(pair) => pair.iter_mut().for_each(|it| self.signed_header(it)),
            Evidence::CutVotes(pair) => pair.iter_mut().for_each(|it| sign!(self, it)),
            Evidence::Entries(pair) => pair.iter_mut().for_each(|it| self.entry_header(it)),
            Evidence::LogVotes(pair) => pair.iter_mut().for_each(|it| sign!(self, it)),
            Evidence::BadPayment(bad) => self.batch_header(&mut bad.batch),
            Evidence::Omission(omission) => {
                sign!(self, omission.applied);
                self.report(&mut omission.report);
            }
        }
    }
}
