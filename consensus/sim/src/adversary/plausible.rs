//! Makes the fields of an invented record fit each other and the shard's state: a vote names a
//! batch that exists, and an entry continues the log. Chance alone would never hit a digest.
//!
//! These functions know the formats, and no attacks. A record may be altered afterwards.

use super::forger::{Coalition, Forger, RECORD};
use super::values::{bits, number};
use crate::forge;
use crate::wallets::new_id;
use smt_consensus::Ledger as _;
use smt_types::Excerpt;
use smt_types::credit::{Channel, Content, Credit, CreditBundle, Parcel, Stretch};
use smt_types::cut::{CutVote, Decision, PhaseCertificate};
use smt_types::evidence::SignedHeader;
use smt_types::header::{CertifiedHeader, ChannelChange, ChannelChanges, HeaderSignature};
use smt_types::log::{EntryHeader, LogCertificate, LogVote};
use smt_types::operation::CALL_US;
use smt_types::report::{BatchBits, Report, SourceCount};
use smt_types::vote::{Applied, Certificate, Vote};
use smt_types::{
    Amount, Batch, BatchHeader, BatchNumber, Bitmap, Bounded, CutValue, Digest, Epoch, LogPoint,
    Operation, Payment, ReplicaIndex, Seq, Signature, SignedOperation, SignedPayment, Slot, View,
};
use std::collections::BTreeMap;

/// The number of the first invented batch. The liars' own replicas do not get that far.
const FIRST_BATCH: u64 = 1 << 20;

const UNSIGNED: Signature = Signature([0; 64]);

/// The payments of one payer in one message have consecutive seqs.
pub(super) fn payment(mut payment: Payment, forger: &mut Forger<'_>) -> Option<Payment> {
    let payer = payment.payer.address();
    let account = forger.scene.replica.ledger().account(&payer).unwrap_or_default();
    let next = account.next_seq;
    payment.seq = forger.coalition.seqs.get(&payer).copied().unwrap_or(next);
    if !forger.payers.contains(&payer) {
        forger.payers.push(payer);
        let starts = [next, next, next, next, next, Seq(next.0 + 1), payment.seq, Seq(0)];
        payment.seq = forger.choose("seq", "start", &starts);
    }
    forger.coalition.seqs.insert(payer, payment.seq.next()?);
    let all = account.balance.0.saturating_sub(forger.scene.shape.genesis.limits.fee().0);
    payment.amount = Amount(forger.choose("amount", "part", &[1, 1, 1, 1, all / 2, all]).max(1));
    if forger.likes("request", "new", 250) {
        payment.request = new_id(forger.scene.now, forger.random);
    }
    if forger.likes("payment", "cancels", 50) {
        let Payment { network, payer, seq, request, .. } = payment;
        let cancel = forger.choose("payment", "how", &[Payment::cancellation, Payment::revocation]);
        payment = cancel(network, payer, seq, request);
    }
    Some(payment)
}

pub(super) fn signed_payment(own: SignedPayment, forger: &mut Forger<'_>) -> Option<SignedPayment> {
    if forger.coalition.accounts.is_empty() || forger.dares("payment", "known") {
        return forger.recall(RECORD);
    }
    Some(own)
}

/// The slot of a known payment, or its payer's next one.
pub(super) fn slot(_: Slot, forger: &mut Forger<'_>) -> Option<Slot> {
    let slot = forger.recall::<Payment>(RECORD)?.slot();
    let next = forger.scene.replica.ledger().account(&slot.payer)?.next_seq;
    Some(Slot { seq: forger.choose("seq", "of a slot", &[slot.seq, next, next]), ..slot })
}

fn known_batch(coalition: &Coalition, number: BatchNumber, digest: Digest) -> Option<&Batch> {
    let mut batches = coalition.forged.all::<Batch>(RECORD).chain(coalition.heard.all(RECORD));
    batches.find(|batch| batch.header.number == number && batch.header.digest() == digest)
}

pub(super) fn batch_header(header: BatchHeader, forger: &mut Forger<'_>) -> Option<BatchHeader> {
    forger.coalition.batches = forger.coalition.batches.next()?;
    Some(BatchHeader { number: BatchNumber(FIRST_BATCH + forger.coalition.batches.0), ..header })
}

pub(super) fn vote(vote: Vote, forger: &mut Forger<'_>) -> Option<Vote> {
    let batch = forger.recall(RECORD)?;
    Some(vote_on(&batch, vote.replica, forger))
}

fn vote_on(batch: &BatchHeader, replica: ReplicaIndex, forger: &mut Forger<'_>) -> Vote {
    let BatchHeader { committee, gateway, number, count, .. } = *batch;
    let (header, bits) = (batch.digest(), bits(forger, count));
    Vote { committee, gateway, number, header, replica, bits, signature: UNSIGNED }
}

/// New votes of all liars on a batch, and either all collected votes or just enough of them.
pub(super) fn certificate(_: Certificate, forger: &mut Forger<'_>) -> Option<Certificate> {
    let reach = forger.choose("votes", "age", &[3, 6, 12, 100]);
    let votes = forger.coalition.heard.all::<Vote>(RECORD).filter(|vote| !vote.bits.is_empty());
    let recent: Vec<&Vote> = votes.take(reach).collect();
    let voted = *recent.get(forger.random.index(recent.len()))?;
    let batch = known_batch(forger.coalition, voted.number, voted.header)?.header.clone();
    let own = vote_on(&batch, forger.speaker, forger);
    let quorum = forger.scene.replica.committee().quorum();
    let most = forger.choose("votes", "most", &[quorum, quorum, usize::MAX]);
    let liars = forger.coalition.keys.keys();
    let mut votes: BTreeMap<_, _> =
        liars.map(|&replica| (replica, Vote { replica, ..own.clone() })).collect();
    for vote in forger.coalition.heard.all::<Vote>(RECORD) {
        if vote.header == own.header && !vote.bits.is_empty() && votes.len() < most {
            votes.entry(vote.replica).or_insert_with(|| vote.clone());
        }
    }
    Some(forge::certificate(&votes.into_values().collect::<Vec<_>>()))
}

pub(super) fn applied(applied: Applied, forger: &mut Forger<'_>) -> Option<Applied> {
    let batch: BatchHeader = forger.recall(RECORD)?;
    Some(Applied { header: batch.digest(), bits: bits(forger, batch.count), ..applied })
}

/// Payments that a known certificate proves, or those of a batch that does not exist.
pub(super) fn batch_bits(invented: BatchBits, forger: &mut Forger<'_>) -> Option<BatchBits> {
    if forger.dares("bits", "unknown batch") {
        return Some(BatchBits { header: Digest(forger.noise()), ..invented });
    }
    let certificate: Certificate = forger.recall(RECORD)?;
    let Certificate { gateway, number, header, .. } = certificate;
    let count = certificate.votes.first()?.bits.count();
    let mut proven = certificate.certified(count, forger.scene.replica.committee().quorum());
    if !forger.dares("bits", "old payments") {
        let payments = &known_batch(forger.coalition, number, header)?.payments;
        let is_open = |signed: &SignedPayment| {
            signed.payment.seq
                >= forger.scene.replica.ledger().cut_seq(&signed.payment.slot().payer)
        };
        proven = Bitmap::from_fn(count, |at| {
            proven.get(at) && payments.get(usize::from(at)).is_some_and(is_open)
        });
    }
    let some = proven.both(&bits(forger, count));
    Some(BatchBits { gateway, number, header, bits: if some.is_empty() { proven } else { some } })
}

/// The payments that a report or a value has named.
pub(super) fn excerpt(_: Excerpt, forger: &mut Forger<'_>) -> Option<Excerpt> {
    let named: BatchBits = forger.recall(RECORD)?;
    let batch = known_batch(forger.coalition, named.number, named.header)?;
    Excerpt::from(batch.clone()).only(&named.bits)
}

pub(super) fn source_count(point: SourceCount, forger: &mut Forger<'_>) -> Option<SourceCount> {
    let Channel { count, chain, .. } = forger.recall::<Parcel>("0")?.after();
    Some(SourceCount { count, chain, ..point })
}

/// A report builds on the newest proposed value, even if that is not decided yet.
pub(super) fn report(report: Report, forger: &mut Forger<'_>) -> Option<Report> {
    let value: CutValue = forger.newest(RECORD)?;
    let epoch = value.epoch.next()?;
    let log = if forger.dares("log", "newest") { report.log } else { value.log.end };
    // A later view replaces the signer's earlier report.
    let rising = View((forger.scene.now / 1_000) as u32);
    let view = forger.choose("view", "of a report", &[report.view, rising, rising]);
    Some(Report { epoch, view, base: value.digest(), log, ..report })
}

/// The collected votes for something, and the places for the liars' own.
fn with_liars<const MAX: usize>(
    collected: impl Iterator<Item = (ReplicaIndex, Signature)>,
    forger: &Forger<'_>,
) -> Bounded<(ReplicaIndex, Signature), MAX> {
    let own = forger.coalition.keys.keys().map(|liar| (*liar, UNSIGNED));
    Bounded::truncated(collected.chain(own).collect::<BTreeMap<_, _>>().into_iter().collect())
}

pub(super) fn cut_quorum(_: PhaseCertificate, forger: &mut Forger<'_>) -> Option<PhaseCertificate> {
    let CutVote { committee, epoch, view, phase, value, .. } = forger.recall(RECORD)?;
    let heard = forger.coalition.heard.all::<CutVote>(RECORD);
    let equal = heard.filter(|vote| (vote.view, vote.phase, vote.value) == (view, phase, value));
    let votes = with_liars(equal.map(|vote| (vote.replica, vote.signature)), forger);
    Some(PhaseCertificate { committee, epoch, view, phase, value, votes })
}

pub(super) fn log_quorum(_: LogCertificate, forger: &mut Forger<'_>) -> Option<LogCertificate> {
    let LogVote { committee, term, point, phase, .. } = forger.recall(RECORD)?;
    let heard = forger.coalition.heard.all::<LogVote>(RECORD);
    let equal = heard.filter(|vote| (vote.point, vote.phase) == (point, phase));
    let votes = with_liars(equal.map(|vote| (vote.replica, vote.signature)), forger);
    Some(LogCertificate { committee, term, point, phase, votes })
}

pub(super) fn decision(decision: Decision, forger: &mut Forger<'_>) -> Option<Decision> {
    let (commits, coalition) = (decision.commits, &forger.coalition);
    let mut values = coalition.heard.all::<CutValue>(RECORD).chain(coalition.forged.all(RECORD));
    let value = values.find(|it| it.epoch == commits.epoch && it.digest() == commits.value)?;
    Some(Decision { value: value.clone(), commits })
}

pub(super) fn certified_header(
    invented: CertifiedHeader,
    forger: &mut Forger<'_>,
) -> Option<CertifiedHeader> {
    let SignedHeader { header, signature } = forger.recall(RECORD)?;
    let heard = forger.coalition.heard.all::<SignedHeader>(RECORD);
    let collected = heard.filter(|it| it.header == header).map(|it| it.signature.clone());
    let own = forger.coalition.keys.keys().map(|&replica| HeaderSignature { replica, ..signature });
    let by_seat: BTreeMap<_, _> = collected.chain(own).map(|it| (it.replica, it)).collect();
    let quorum = by_seat.into_values().take(forger.scene.replica.committee().quorum());
    Some(CertifiedHeader { header, signatures: Bounded::truncated(quorum.collect()), ..invented })
}

pub(super) fn credit(credit: Credit, forger: &mut Forger<'_>) -> Option<Credit> {
    let (source, here) = (forger.neighbour(), forger.here());
    let (payer, payee) = (forger.owner_in(source, "payer"), forger.owner_in(here, "payee"));
    let is_plain = !forger.dares("content", "any");
    let content = if is_plain { Content::default() } else { credit.content };
    Some(Credit { payer, payee, content, ..credit })
}

pub(super) fn stretch(Stretch(parcels): Stretch, _: &mut Forger<'_>) -> Option<Stretch> {
    let credits = parcels.iter().flat_map(Parcel::credits).cloned();
    Some(Stretch(Bounded::truncated(Parcel::pack(parcels.first()?.before(), credits)?)))
}

/// A neighbour's header that commits to the parcels. Its signatures no longer fit.
pub(super) fn bundle(bundle: CreditBundle, forger: &mut Forger<'_>) -> Option<CreditBundle> {
    let (source, sent) = (forger.neighbour(), bundle.parcels.0.last()?.after());
    let mut headers = forger.coalition.heard.all::<CertifiedHeader>(RECORD);
    let mut header = headers.find(|known| known.header.shard == source)?.clone();
    let change = ChannelChange { peer: bundle.destination, sent, received: Channel::default() };
    header.changes = ChannelChanges(Bounded::truncated(vec![change]));
    header.header.epoch = Epoch(number(forger, "epoch", header.header.epoch.0));
    Some(CreditBundle { header, ..bundle })
}

pub(super) fn operation(mut operation: Operation, forger: &mut Forger<'_>) -> Option<Operation> {
    let new_lane = forger.random.below(1 << 30);
    operation.lane = forger.choose("lane", "new", &[0, new_lane, new_lane]);
    let next = forger.scene.replica.ledger().next_seq(&operation.lane_id());
    operation.seq = forger.choose("seq", "of a call", &[next, next, next, next.next()?]);
    let lifetime = forger.choose("expires_us", "lifetime", &[0, 1_000_000, CALL_US, CALL_US]);
    Some(Operation { expires_us: forger.scene.now + lifetime, ..operation })
}

pub(super) fn signed_operation(
    own: SignedOperation,
    forger: &mut Forger<'_>,
) -> Option<SignedOperation> {
    if forger.coalition.signs_calls { Some(own) } else { forger.recall(RECORD) }
}

/// An entry follows the newest one of its term. Only a sequencer's entries are worth inventing.
pub(super) fn entry_header(header: EntryHeader, forger: &mut Forger<'_>) -> Option<EntryHeader> {
    let (head, coalition) = (forger.scene.replica.log_head(), &forger.coalition);
    coalition.keys.get(&head.sequencer)?;
    let newest = [&coalition.heard, &coalition.forged].into_iter().filter_map(|memory| {
        let entry = memory.all::<EntryHeader>(RECORD).find(|entry| entry.term == head.term)?;
        Some(LogPoint { position: entry.position, entry: entry.digest() })
    });
    let end = newest.chain([head.end]).max_by_key(|end| end.position)?;
    let position = end.position.checked_add(1)?;
    Some(EntryHeader { sequencer: head.sequencer, position, before: end.entry, ..header })
}
