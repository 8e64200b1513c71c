//! Recovers the payments and log entries that were in progress when a network stopped, so that its
//! restart can complete them.
//!
//! A shard can have certified payments and ordered entries after its [base
//! state](crate::base::Base). They are found by merging the shard's [`Export`](crate::Export)s.
//! Exports are not trusted, so votes and entries are verified here.

use crate::base::{Base, Sources};
use smt_types::log::{Entry, Item, LogHead};
use smt_types::{
    Bitmap, Committee, Digest, Epoch, Excerpt, ReplicaIndex, SignedOperation, SignedPayment,
};
use std::collections::{BTreeMap, BTreeSet};

impl Sources<'_> {
    /// Returns the payments that have a quorum of valid votes in all exports together. Many of
    /// these payments are in the base state already.
    pub(crate) fn certified(&self, base: &Base<'_>) -> Vec<&SignedPayment> {
        // The certificates of a committee stop counting once it has been replaced. So consider only
        // the committee in office right after the base state, and later ones.
        let open = self.succession.at(Epoch(base.epoch().0.saturating_add(1))).since();
        let committee_of = |batch: &Excerpt| {
            let mut committees =
                self.succession.committees().filter(|committee| committee.since() >= open);
            committees.find(|committee| committee.digest() == batch.header.committee)
        };
        type Votes = BTreeMap<ReplicaIndex, Bitmap>;
        let mut united: BTreeMap<Digest, (Vec<&Excerpt>, &Committee, Votes)> = BTreeMap::new();
        for (batch, votes) in self.exports.iter().flat_map(|(_, export)| &export.batches) {
            let Some(committee) = committee_of(batch).filter(|_| self.is_consistent(batch)) else {
                continue;
            };
            let digest = batch.header.digest();
            let (excerpts, _, known) =
                united.entry(digest).or_insert((Vec::new(), committee, Votes::new()));
            excerpts.push(batch);
            for vote in votes
                .iter()
                .filter(|vote| vote.header == digest && vote.committee == committee.digest())
            {
                let key = committee.keys(vote.replica).map(|keys| keys.ed25519);
                if key.is_some_and(|key| self.checker.check(&key, &vote.digest(), &vote.signature))
                {
                    known
                        .entry(vote.replica)
                        .or_insert_with(|| Bitmap::zeros(batch.header.count))
                        .join(&vote.bits);
                }
            }
        }
        let mut payments = Vec::new();
        for (excerpts, committee, votes) in united.into_values() {
            let count = excerpts.first().map_or(0, |excerpt| excerpt.header.count);
            let bits = Bitmap::at_least(count, committee.quorum(), votes.values());
            let payment = |index| excerpts.iter().find_map(|excerpt| excerpt.payment(index));
            payments.extend(bits.iter().filter_map(payment));
        }
        payments
    }

    /// Returns the payments of the exports' newest cuts that are later than `epoch`. A replica can
    /// execute a cut without having the votes for its payments.
    pub(crate) fn decided_after(&self, epoch: Epoch) -> Vec<&SignedPayment> {
        let mut excerpts: BTreeMap<Digest, Vec<&Excerpt>> = BTreeMap::new();
        for (batch, _) in self.exports.iter().flat_map(|(_, export)| &export.batches) {
            excerpts.entry(batch.header.digest()).or_default().push(batch);
        }
        let mut payments = Vec::new();
        // `Sources::choose` has verified the decisions.
        let cuts = self.exports.iter().filter_map(|(_, export)| export.state.decision.as_ref());
        for cut in cuts.filter(|cut| cut.value.epoch > epoch) {
            for named in cut.value.bits.iter() {
                let mut parts = excerpts.get(&named.header).cloned().unwrap_or_default();
                parts.retain(|excerpt| self.is_consistent(excerpt));
                let payment = |index| parts.iter().find_map(|excerpt| excerpt.payment(index));
                payments.extend(named.bits.iter().filter_map(payment));
            }
        }
        payments
    }

    /// Returns the entries that continue the base state's log and are fixed, which means that no
    /// other entry can have become final in their place. All final entries are fixed. The list ends
    /// before any entry that depends on a cut after the base state.
    pub(crate) fn fixed_entries(&self, base: &Base<'_>) -> Vec<&Entry> {
        let committee = self.succession.at(Epoch(base.epoch().0.saturating_add(1)));
        let decided = base.export.state.decision.as_ref().map(|decision| decision.value.log);
        // In version 0, the first seat has begun every shard's log.
        let first = self.conversion.map_or(LogHead::first(committee), |_| LogHead::default());
        let head = decided.unwrap_or(first);
        let is_authorised = |signed: &SignedOperation| {
            self.checker.check(
                &signed.operation.caller,
                &signed.operation.id().0,
                &signed.signature,
            )
        };
        let is_signed = |entry: &&Entry| {
            let header = &entry.signed.header;
            let key = committee.keys(head.sequencer).map(|keys| keys.ed25519);
            (header.committee, header.term) == (committee.digest(), head.term)
                && (header.network, header.shard) == (committee.network(), self.shard)
                && entry.is_consistent()
                && entry.items.iter().filter_map(Item::signed).all(is_authorised)
                && key.is_some_and(|key| {
                    self.checker.check(&key, &header.digest(), &entry.signed.signature)
                })
        };
        let signed = self.exports.iter().flat_map(|(_, export)| &export.entries).filter(is_signed);
        let entries: BTreeMap<Digest, &Entry> =
            signed.map(|entry| (entry.signed.header.digest(), entry)).collect();

        // In a triad, the sequencer's signature is enough to fix an entry. A larger committee needs
        // a quorum of prepare votes for that entry or a later one.
        let mut fixed: BTreeSet<Digest> =
            entries.keys().copied().filter(|_| committee.liars() == 0).collect();
        let proofs = self.exports.iter().filter_map(|(_, export)| export.fixed.as_ref());
        for proof in proofs
            .filter(|proof| proof.term == head.term && proof.is_signed(committee, self.checker))
        {
            let mut digest = proof.point.entry;
            while let Some(entry) = entries.get(&digest).filter(|_| fixed.insert(digest)) {
                digest = entry.signed.header.before;
            }
        }
        let mut successors: BTreeMap<(u64, Digest), Vec<&Entry>> = BTreeMap::new();
        for entry in fixed.iter().filter_map(|digest| entries.get(digest)) {
            successors
                .entry((entry.signed.header.position, entry.signed.header.before))
                .or_default()
                .push(entry);
        }
        // Follow the chain from the base state for as long as exactly one fixed entry comes next.
        // Two such entries would be a fork.
        let (mut end, mut chain) = (base.export.state.opening.parts.log, Vec::new());
        while let Some([entry]) =
            successors.get(&(end.position.saturating_add(1), end.entry)).map(Vec::as_slice)
            && !entry.needs_cut_after(base.epoch())
        {
            (end.position, end.entry) =
                (entry.signed.header.position, entry.signed.header.digest());
            chain.push(*entry);
        }
        chain
    }

    /// Returns whether a batch has the payments that its header names. A conversion has verified
    /// that with their old bytes.
    fn is_consistent(&self, batch: &Excerpt) -> bool {
        self.conversion.is_some() || batch.is_consistent()
    }
}
