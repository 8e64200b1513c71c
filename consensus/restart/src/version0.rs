//! Reads version 0 of an export, which commit 9393678b has written before the first release.
//!
//! Its file states version 1, so only its body tells it apart. This module and its parts are the
//! only code that knows the old bytes:
//!
//! | record | in version 0 |
//! | --- | --- |
//! | a payment | ends in a nonce of 8 bytes, and has no request id |
//! | a cut's value | has one byte where the sequencers' recency is now |
//! | a report | has no runs |
//! | an export | has no history and no fallback state, and whole batches instead of excerpts |
//! | a restarted genesis | has other records of its ancestors |
//! | objects | see [`rows`] and [`programs`] |
//!
//! A [`Conversion`] turns an old export into an [`Export`], from which the usual
//! [last cut](crate::LastCut) follows. The old signatures stay in the converted records. The
//! conversion remembers what they have signed, and verifies them in place of the usual [`Checker`].
//! Objects are converted only after their old rows are verified against the header.

mod programs;
pub(crate) mod rows;

use crate::export::{Export, State};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_ledger::Contents;
use smt_ledger::snapshot::Opening;
use smt_trie::History;
use smt_types::committee::MAX_REPLICAS;
use smt_types::credit::Parcel;
use smt_types::crypto::Field;
use smt_types::cut::{CutValue, Decision, PhaseCertificate};
use smt_types::genesis::{Ancestor, LastHeader, MAX_GENESIS_BYTES, PoolOrigin};
use smt_types::genesis::{Predecessor, StartState};
use smt_types::hash::hash_of;
use smt_types::header::CertifiedHeader;
use smt_types::log::{Entry, LogCertificate};
use smt_types::message::NodeId;
use smt_types::payment::Memo;
use smt_types::report::{BatchBits, Report, SourceCount};
use smt_types::vote::Vote;
use smt_types::{
    Address, Amount, Batch, BatchHeader, Bounded, Canonical, Checker, DenseTime, Digest, Domain,
    Epoch, Genesis, HandOver, JubPublicKey, JubSignature, Lamport, LogPoint, NetworkId, PublicKey,
    RealChecker, Reconfiguration, ReplicaIndex, RequestId, Seq, ShardAddress, Signature,
    SignedPayment, Slot, SnapshotHeader, View, batch,
};
use std::collections::BTreeSet;

/// Why a store, an archive or a receipt of version 0 is refused, and what to do instead. The text
/// follows the name of the refused thing.
pub const REFUSAL: &str = "was written by a commit before the first release, such as 9393678b, \
    whose signed bytes differ. Only that commit's smt-node can verify it. To continue its network, \
    run that program's `genesis export`, give the exports to this release's \
    `genesis build --from`, and start in new directories. CHANGELOG.md has the steps";

/// What no restart from version 0 carries over.
pub(crate) const NOT_CARRIED: [&str; 4] = [
    "History: payments, calls, events and cursors. Only the old program reads the old archives, \
     and verifies the old receipts, statements and proofs.",
    "Idempotency keys and open payments. Nothing that was signed for the old network counts in the \
     new one, and a payment that is repeated there is made again, so check the balance first.",
    "The answers of calls, and calls that were not ordered yet. Those that were ordered after the \
     last cut run again under today's rules, and restart.json has their outcomes.",
    "The old charges for fuel. A call that uses over 512 KiB of memory now needs more.",
];

/// How far [`has_old_payment`] searches.
const SEARCHED_BYTES: usize = 256 << 10;

/// A payment up to its memo, and its nonce.
type OldPayment = ((NetworkId, PublicKey, Seq, Address, Amount, Memo), u64);

type OldBatch = (BatchHeader, Signature, Vec<(OldPayment, Signature)>);

/// The batches and the slots that a cut's value or a report lists.
type Lists = (Vec<BatchBits>, Vec<Slot>);

/// The consumed credits, the clocks and the end of the log in a cut's value or a report.
type Points = (Vec<SourceCount>, Lamport, DenseTime, LogPoint);

/// A cut's value up to its sequencer.
type ValueHead = (NetworkId, ShardAddress, Epoch, Digest, Lists, Points, Epoch, ReplicaIndex);

/// A report up to its contested slots.
type ReportHead = (NetworkId, ShardAddress, Digest, Epoch, View, ReplicaIndex, Digest, Lists);

type OldDecision = ((ValueHead, u8, Option<Reconfiguration>), PhaseCertificate);

type OldReport = (ReportHead, (Points, bool, Vec<Reconfiguration>), Signature);

/// The ancestors, the start states, the last headers, the report's hash and the pool's origin.
type OldPredecessor = (
    Vec<(NetworkId, Digest)>,
    Vec<StartState>,
    Vec<(Epoch, Digest, bool)>,
    Digest,
    Option<PoolOrigin>,
);

/// An export of version 0. Its fields mean what those of [`Export`] and [`State`] mean.
#[derive(BorshDeserialize)]
pub struct OldExport {
    node: NodeId,
    opening: Opening,
    decision: Option<OldDecision>,
    report: Option<OldReport>,
    earlier: Vec<SnapshotHeader>,
    hand_overs: Vec<HandOver>,
    batches: Vec<(OldBatch, Vec<Vote>)>,
    entries: Vec<Entry>,
    fixed: Option<LogCertificate>,
    parcels: Vec<Parcel>,
    neighbours: Vec<CertifiedHeader>,
    contents: Contents,
}

/// Converts the exports of one network, and verifies the signatures in the converted records.
#[derive(Debug, Default)]
pub struct Conversion {
    /// The digest of each converted record, paired with the digest of its old bytes.
    digests: BTreeSet<(Digest, Digest)>,
}

impl Conversion {
    /// Converts an export, apart from its objects. Returns `None` if a batch or the cut's value
    /// does not have the hash that was signed.
    pub fn export(&mut self, old: OldExport) -> Option<Export> {
        let OldExport { node, opening, earlier, hand_overs, entries, fixed, parcels, .. } = old;
        let decision = old.decision.map_or(Some(None), |it| self.decision(it).map(Some))?;
        let state = State { opening, decision, history: History::new(), contents: old.contents };
        let batches = old.batches.into_iter();
        let batches = batches.map(|(batch, votes)| Some((self.batch(batch)?.into(), votes)));
        Some(Export {
            node,
            state,
            earlier,
            hand_overs,
            batches: batches.collect::<Option<_>>()?,
            report: old.report.and_then(|report| self.report(report)),
            entries,
            fixed,
            parcels,
            neighbours: old.neighbours,
            fallback: None,
        })
    }

    /// Returns the digest that `signature` has signed in place of the converted record's `digest`.
    /// Other records have kept their bytes, and so their digests.
    pub(crate) fn signed(
        &self,
        key: &PublicKey,
        digest: Digest,
        signature: &Signature,
    ) -> Option<Digest> {
        let old = self.digests.range((digest, Digest::ZERO)..=(digest, Digest([u8::MAX; 32])));
        old.map(|(_, old)| *old).chain([digest]).find(|it| RealChecker.check(key, it, signature))
    }

    fn decision(&mut self, (old, old_commits): OldDecision) -> Option<Decision> {
        let value: CutValue = recast(&(&old.0, [0u8; MAX_REPLICAS], &old.2))?;
        let commits = PhaseCertificate { value: value.digest(), ..old_commits.clone() };
        let votes = commits.votes().zip(old_commits.votes());
        self.digests.extend(votes.map(|(new, old)| (new.digest(), old.digest())));
        (old_commits.value == hash_of(Domain::CutValue, &old))
            .then_some(Decision { value, commits })
    }

    fn report(&mut self, (head, tail, signature): OldReport) -> Option<Report> {
        let report: Report = recast(&(&head, Vec::<u8>::new(), &tail, signature))?;
        self.digests.insert((report.digest(), hash_of(Domain::Report, &(head, tail))));
        Some(report)
    }

    /// The header keeps its old root, because votes and cuts name its digest. So the payments are
    /// verified against that root here, and the last cut does not repeat the check.
    fn batch(&mut self, (header, signature, old): OldBatch) -> Option<Batch> {
        let leaves = Vec::from_iter(old.iter().map(|signed| hash_of(Domain::BatchLeaf, signed)));
        let mut payments = Vec::new();
        for (payment, signature) in &old {
            let signed: SignedPayment = recast(&(&payment.0, RequestId::NIL, signature))?;
            self.digests.insert((signed.payment.id().0, hash_of(Domain::Payment, payment)));
            payments.push(signed);
        }
        let is_whole =
            old.len() == usize::from(header.count) && batch::root(&leaves) == header.root;
        is_whole.then_some(Batch { header, signature, payments: Bounded::new(payments).ok()? })
    }
}

impl Checker for Conversion {
    fn check(&self, key: &PublicKey, digest: &Digest, signature: &Signature) -> bool {
        self.signed(key, *digest, signature).is_some()
    }

    fn check_jub(&self, key: &JubPublicKey, message: &Field, signature: &JubSignature) -> bool {
        RealChecker.check_jub(key, message, signature)
    }
}

/// Reads the genesis of a network that was itself a restart in version 0. Any other genesis has
/// kept its bytes. The result has another hash than `file`.
#[must_use]
pub fn restarted_genesis(file: &[u8]) -> Option<Genesis> {
    const PREDECESSOR_TAG: u8 = 4;
    // The predecessor comes last, and what precedes its tag is a genesis of its own.
    let (genesis, (ancestors, starts, _, _, pool)) = (0..file.len()).find_map(|at| {
        let (first, rest) = file.split_at_checked(at)?;
        let old: OldPredecessor = borsh::from_slice(rest.strip_prefix(&[PREDECESSOR_TAG])?).ok()?;
        Some((Genesis::from_bytes(first, MAX_GENESIS_BYTES).ok()?, old))
    })?;
    // An ancestor's number and hash keep its signatures out, and let wallets find the successor.
    // The other fields serve only its history, so they say that it has none.
    let ancestor = |(network, genesis_hash)| {
        let last = LastHeader { epoch: Epoch(0), digest: Digest::ZERO, time_us: 0 };
        let last_headers = Bounded::truncated(vec![last]);
        Ancestor { network, genesis_hash, fee: Amount::ZERO, level: 0, last_headers }
    };
    let ancestors = Bounded::new(ancestors.into_iter().map(ancestor).collect()).ok()?;
    let predecessor = Predecessor { ancestors, starts: Bounded::new(starts).ok()?, pool };
    Some(Genesis { predecessor: Some(Box::new(predecessor)), ..genesis })
}

/// Returns whether a validly signed payment of version 0 begins near the start of `bytes`. Receipts
/// and statements state version 1 too, so this is how an old one differs from a damaged one.
#[must_use]
pub fn has_old_payment(bytes: &[u8]) -> bool {
    let payment_at = |at: usize| <(OldPayment, Signature)>::deserialize(&mut bytes.get(at..)?).ok();
    (0..SEARCHED_BYTES).filter_map(payment_at).any(|(payment, signature)| {
        let (_, payer, _, _, amount, _) = &payment.0;
        *amount > Amount::ZERO
            && RealChecker.check(payer, &hash_of(Domain::Payment, &payment), &signature)
    })
}

/// Reads the bytes of `parts` as one record.
fn recast<T: BorshDeserialize>(parts: &impl BorshSerialize) -> Option<T> {
    borsh::from_slice(&borsh::to_vec(parts).ok()?).ok()
}
