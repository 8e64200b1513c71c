//! Supplies the cut in progress with the payments that it names (rule "shelf" in protocol.md).
//!
//! Usually the window has them. Otherwise this replica requests exactly those payments from a
//! replica that has named them, and puts them on its `Shelf`. The shelf accepts whatever a quorum
//! has certified, regardless of windows, batch numbers and locks. So nothing that a Byzantine
//! gateway does can keep a replica from verifying an honest report.

use super::Certify;
use crate::context::Cx;
use crate::effect::Ignored;
use crate::fetch::Fetcher;
use crate::planted::{Bug, planted};
use crate::ports::Known;
use crate::stored;
use crate::verify::verified::BatchPayments;
use smt_types::report::BatchBits;
use smt_types::vote::Certificate;
use smt_types::{BatchHeader, Bitmap, CutValue, Digest, Excerpt, ReplicaIndex};
use std::collections::BTreeMap;

/// The *shelf*: the payments that were fetched for the cut in progress. A replica neither votes on
/// them nor applies them ahead of the cut.
#[derive(Clone, Debug, Default)]
pub(crate) struct Shelf {
    batches: BTreeMap<Digest, Shelved>,
    /// How many payments were fetched for each replica's reports and proposals.
    used: BTreeMap<ReplicaIndex, usize>,
}

#[derive(Clone, Debug)]
struct Shelved {
    excerpt: Excerpt,
    payments: BatchPayments,
    votes: Certificate,
    /// The payments that the next cut can take, because they are of this committee and their slots
    /// are open.
    open: Bitmap,
}

impl Shelf {
    pub(super) fn restore(&mut self, cx: &Cx<'_>) {
        for (excerpt, votes) in stored::SHELF.scan(cx.reader).values() {
            self.add(cx, BatchPayments::of(&excerpt.selected), excerpt, votes);
        }
    }

    fn add(
        &mut self,
        cx: &Cx<'_>,
        mut payments: BatchPayments,
        mut excerpt: Excerpt,
        mut votes: Certificate,
    ) -> &Shelved {
        if let Some(earlier) = self.batches.remove(&votes.header) {
            excerpt.join(&earlier.excerpt);
            votes.join(&earlier.votes);
            payments = BatchPayments::of(&excerpt.selected);
        }
        let mut open = excerpt.bits.clone();
        for (index, slot) in excerpt.bits.iter().zip(&payments.slots) {
            if cx.is_passed(slot) || votes.committee != cx.id.committee.digest() {
                open.clear(index);
            }
        }
        self.batches.entry(votes.header).or_insert(Shelved { excerpt, payments, votes, open })
    }

    /// Charges `count` payments to a replica that has named them, and returns whether they fit. An
    /// honest replica names at most one window for each member's report.
    fn charge(&mut self, cx: &Cx<'_>, signer: ReplicaIndex, count: usize) -> bool {
        let room = cx.id.gateway_payments_max().saturating_mul(cx.id.committee.size().pow(2));
        let used = self.used.entry(signer).or_default();
        *used = used.saturating_add(count);
        *used <= room
    }

    pub(crate) fn lacking(&self, digest: &Digest, bits: &Bitmap) -> Bitmap {
        self.batches
            .get(digest)
            .map_or_else(|| bits.clone(), |known| bits.without(&known.excerpt.bits))
    }

    pub(crate) fn len(&self) -> usize {
        self.batches.values().map(|shelved| shelved.excerpt.selected.len()).sum()
    }
}

impl Certify {
    pub(crate) fn header_of(&self, digest: &Digest) -> Option<&BatchHeader> {
        let live = self.batches.get(digest).map(|state| &state.batch.header);
        live.or_else(|| Some(&self.shelf.batches.get(digest)?.excerpt.header))
    }

    /// Returns whether this replica has the payments that `entry` names, which is enough for a
    /// decided cut.
    pub(crate) fn has(&self, entry: &BatchBits) -> bool {
        self.batches.contains_key(&entry.header)
            || self.shelf.lacking(&entry.header, &entry.bits).is_empty()
    }

    /// Returns whether this replica has the payments that `entry` names, knows them to be
    /// certified, and no cut has passed their slots.
    pub(crate) fn confirms(&self, entry: &BatchBits) -> bool {
        let Some(header) = self.header_of(&entry.header) else { return false };
        let mut open = match self.batches.get(&entry.header) {
            Some(state) => state.certified.without(&state.passed),
            None => Bitmap::zeros(header.count),
        };
        if let Some(shelved) = self.shelf.batches.get(&entry.header) {
            open.join(&shelved.open);
        }
        (header.gateway, header.number) == (entry.gateway, entry.number)
            && entry.bits.is_subset(&open)
    }

    pub(crate) fn payments_of<'a>(
        &'a self,
        entry: &BatchBits,
    ) -> impl Iterator<Item = (u16, Known<'a>)> {
        let (live, shelved) =
            (self.batches.get(&entry.header), self.shelf.batches.get(&entry.header));
        let from_shelf = move |index| {
            let Shelved { excerpt, payments, .. } = shelved?;
            let at = excerpt.position(index)?;
            let payment = &excerpt.selected.get(at)?.payment;
            let (slot, id) = (*payments.slots.get(at)?, *payments.ids.get(at)?);
            Some(Known { slot, id, payment, numbers: Default::default() })
        };
        entry.bits.iter().filter_map(move |index| {
            Some((index, live.map_or_else(|| from_shelf(index), |state| state.known(index))?))
        })
    }

    /// Shelves an [`Excerpt`], and returns whether it was accepted. `named_by` has each replica
    /// that has named exactly these payments for the cut in progress, and `None` if the decided
    /// value names them.
    pub(crate) fn on_excerpt(
        &mut self,
        cx: &mut Cx<'_>,
        fetcher: &mut Fetcher,
        (excerpt, payments): (Excerpt, BatchPayments),
        votes: Option<Certificate>,
        named_by: &[Option<ReplicaIndex>],
    ) -> bool {
        let mut votes = votes.unwrap_or_else(|| Certificate::empty(&excerpt.header));
        votes.reduce_to(&excerpt.bits);
        let (digest, is_decided) = (votes.header, named_by.contains(&None));
        let new = self.shelf.lacking(&digest, &excerpt.bits).ones() as usize;
        let certified = votes.certified(excerpt.header.count, cx.id.committee.quorum());
        let is_accepted = is_decided
            || (excerpt.bits.is_subset(&certified)
                && !payments.slots.iter().any(|slot| cx.is_passed(slot))
                && named_by.iter().flatten().any(|signer| self.shelf.charge(cx, *signer, new)));
        let lacks_room = planted(Bug::ShelveOnlyTheWindow) && !self.batches.contains_key(&digest);
        if new == 0 || !is_accepted || (lacks_room && !is_decided) {
            cx.ignore(if new == 0 { Ignored::Known } else { Ignored::Unfit });
            return false;
        }
        let is_rival = |(slot, id)| {
            self.slots.get(slot).and_then(|entry| entry.certified).is_some_and(|other| other != id)
        };
        if payments.slots.iter().zip(payments.ids.iter().copied()).any(is_rival) {
            // The shard has forked. Fetch the whole batch, so that the window finds the evidence.
            fetcher.hint(cx, cx.me().replica, digest);
        }
        let Shelved { excerpt, votes, .. } = self.shelf.add(cx, payments, excerpt, votes);
        // Our prepare vote will promise that we can serve these payments, even after a crash.
        if !is_decided {
            cx.write(stored::SHELF.put_pair(digest, excerpt, votes));
        }
        true
    }

    /// Returns the copy of a batch from which to serve its payments `bits`, with the known votes. A
    /// copy from the store needs no votes, because only payments of a decided cut come from there.
    pub(crate) fn source_of(
        &self,
        cx: &Cx<'_>,
        digest: &Digest,
        bits: &Bitmap,
    ) -> Option<(Excerpt, Option<Certificate>)> {
        match (self.batches.get(digest), self.shelf.batches.get(digest)) {
            (Some(live), shelved) => {
                let mut votes = live.votes.clone();
                shelved.iter().for_each(|shelved| votes.join(&shelved.votes));
                Some((live.batch.clone().into(), Some(votes)))
            }
            (None, Some(Shelved { excerpt, votes, .. })) if bits.is_subset(&excerpt.bits) => {
                Some((excerpt.clone(), Some(votes.clone())))
            }
            (None, _) => Some((stored::BATCHES.get(cx.reader, *digest)?.0, None)),
        }
    }

    /// Empties the shelf after the cut of `value`. The payments that the cut has taken from it are
    /// stored, and signed as applied. A replica that `is_behind` its shard does not stop to
    /// complete their receipts.
    pub(crate) fn clear_shelf(&mut self, cx: &mut Cx<'_>, value: &CutValue, is_behind: bool) {
        let mut shelved = std::mem::take(&mut self.shelf).batches;
        shelved.keys().for_each(|digest| cx.write(stored::SHELF.delete(*digest)));
        for BatchBits { header: digest, bits, .. } in value.bits.iter() {
            let outside = shelved.remove(digest).filter(|_| !self.batches.contains_key(digest));
            let Some(Shelved { excerpt, mut votes, .. }) = outside else { continue };
            let Some(mut excerpt) = excerpt.only(bits) else { continue };
            if votes.voters() > 0 {
                // Store the votes, because a restart of the network counts them for the last cuts'
                // payments.
                stored::CERTIFICATES
                    .get(cx.reader, *digest)
                    .iter()
                    .for_each(|earlier| votes.join(earlier));
                cx.write(stored::CERTIFICATES.put(*digest, &votes));
            }
            let (earlier, vote) = stored::BATCHES.get(cx.reader, *digest).unzip();
            earlier.iter().for_each(|earlier| excerpt.join(earlier));
            cx.write(stored::BATCHES.put_pair(*digest, &excerpt, &vote.flatten()));
            // With its number taken, the batch cannot enter the window later.
            self.reserve_number(cx, &excerpt.header, excerpt.signature);
            self.await_receipts(cx, excerpt.header, bits.clone(), !is_behind);
        }
        self.sign_pending_receipts(cx);
    }
}
