//! Snapshot headers: signed, certified, published (protocol.md 4.6).

use super::{EpochState, OPEN_HEADERS_MAX, OpenHeader};
use crate::context::{Cx, Timer};
use crate::effect::{Effect, Event, Ignored, Stage};
use crate::parts::Parts;
use crate::ports::Column;
use crate::stored::{self, StoredHeader};
use crate::timeouts::Wait;
use smt_types::evidence::{Evidence, SignedHeader};
use smt_types::header::{CertifiedHeader, HeaderSignature};
use smt_types::message::{Message, NodeId};
use smt_types::{Bounded, Digest, Epoch, PaymentId, SnapshotHeader, View};
use std::collections::BTreeMap;

/// Epochs after the newest decided one for which header signatures are kept.
const SIGNATURES_AHEAD: u64 = 4;

impl EpochState {
    pub(super) fn sign_header(&mut self, cx: &mut Cx<'_>, mut open: OpenHeader) {
        let epoch = open.header.epoch;
        if cx.is_voting() && !self.diverged && open.header.is_of(&cx.id.committee) {
            let signature = open.header.sign(cx.me().replica, cx.id.signer.as_ref());
            let signed = SignedHeader { header: open.header.clone(), signature };
            // Where later ones have their quorum, who still lacks this one asks for it.
            if epoch > self.shown {
                cx.broadcast(Message::HeaderSignature(Box::new(signed.clone())));
            }
            open.signed = Some(signed);
        }
        let stored = StoredHeader {
            header: open.header.clone(),
            changes: open.changes.clone(),
            signed: open.signed.clone(),
        };
        cx.write(stored::put(Column::OwnHeader, stored::epoch_key(epoch), &stored));
        // The cut and the header are one synced record: what was decided is never decided again.
        cx.sync();
        // In a step of its own: certifying reads the credits that this step has just written.
        cx.arm(1, Timer::Certify(epoch));
        self.open_headers.insert(epoch, open);
        while self.open_headers.len() > OPEN_HEADERS_MAX {
            self.open_headers.pop_first();
        }
    }

    /// Signs headers of cuts that were executed before this replica might sign.
    pub(crate) fn sign_open_headers(&mut self, cx: &mut Cx<'_>) {
        let unsigned = self.open_headers.extract_if(.., |_, open| open.signed.is_none());
        let unsigned: Vec<OpenHeader> = unsigned.map(|(_, open)| open).collect();
        for open in unsigned {
            self.sign_header(cx, open);
        }
    }

    /// Whether a header is of a committee before this replica's, and not one that it has computed
    /// and still lacks signatures for. Old keys may have leaked: what else they sign proves
    /// nothing.
    fn is_stale(&self, cx: &Cx<'_>, header: &SnapshotHeader) -> bool {
        let is_open =
            self.open_headers.get(&header.epoch).is_some_and(|open| open.header == *header);
        header.epoch < cx.id.committee.since() && !is_open
    }

    /// Whether a signature of a header counts.
    fn counts(&self, cx: &Cx<'_>, header: &SnapshotHeader, signature: &HeaderSignature) -> bool {
        !header.is_closing()
            || header.epoch != self.decided
            || Some(signature.replica) != self.left_out(cx.id)
    }

    /// Two certified headers of one epoch, which takes more faulty replicas than the committee
    /// bears: evidence against whoever signed both.
    fn two_headers(&mut self, cx: &mut Cx<'_>, first: &CertifiedHeader, second: &CertifiedHeader) {
        let signed = |by: &CertifiedHeader, signature: &HeaderSignature| SignedHeader {
            header: by.header.clone(),
            signature: signature.clone(),
        };
        for one in first.signatures.iter() {
            if let Some(two) = second.signatures.iter().find(|two| two.replica == one.replica) {
                let pair = [signed(first, one), signed(second, two)];
                cx.record_misbehaviour(Evidence::Headers(Box::new(pair)), one.replica);
            }
        }
        self.stop_cuts(cx, format!("two headers of epoch {} are certified", first.header.epoch));
    }

    /// Publishes a certified header if nobody else has.
    pub(crate) fn on_publish_timer(&mut self, cx: &mut Cx<'_>, epoch: Epoch) {
        if self.unpublished.remove(&epoch)
            && let Some(header) = stored::header(cx.reader, cx.me().shard, epoch)
        {
            cx.out(Effect::Publish(Box::new(header)));
        }
    }
}

impl Parts {
    /// A peer's signature of a header of our shard.
    pub(crate) fn on_header_signature(
        &mut self,
        cx: &mut Cx<'_>,
        from: NodeId,
        signed: SignedHeader,
    ) {
        let (epoch, replica) = (signed.header.epoch, signed.signature.replica);
        if signed.header.shard != cx.me().shard || replica == cx.me().replica {
            cx.ignore(Ignored::Own);
            return;
        }
        if self.epoch.is_stale(cx, &signed.header) {
            cx.ignore(Ignored::OtherCommittee);
            return;
        }
        if let Some(header) = stored::header(cx.reader, cx.me().shard, epoch) {
            if header.header == signed.header {
                cx.ignore(Ignored::Known);
                // Whoever still sends it lacks the quorum.
                let has = header.signatures.iter().any(|s| s.replica == replica);
                if !has || from.replica == replica {
                    cx.send(from, Message::Header(Box::new(header)));
                }
            } else if let Some(signature) =
                header.signatures.iter().find(|s| s.replica == replica).cloned()
            {
                let first = SignedHeader { header: header.header, signature };
                cx.record_misbehaviour(Evidence::Headers(Box::new([first, signed])), replica);
            }
            return;
        }
        self.epoch.fell_behind(cx, epoch);
        if epoch.0 > self.epoch.decided.0.saturating_add(SIGNATURES_AHEAD) {
            cx.ignore(Ignored::Early);
            return;
        }
        let known = self.epoch.header_signatures.entry(epoch).or_default();
        if let Some(first) = known.get(&replica).filter(|first| first.header != signed.header) {
            let pair = [first.clone(), signed];
            cx.record_misbehaviour(Evidence::Headers(Box::new(pair)), replica);
            return;
        }
        known.insert(replica, signed);
        self.certify_header(cx, epoch);
    }

    /// Certifies our header of `epoch` if q signatures of it are here.
    pub(crate) fn certify_header(&mut self, cx: &mut Cx<'_>, epoch: Epoch) {
        let quorum = cx.id.committee.quorum();
        let Some(open) = self.epoch.open_headers.get(&epoch) else { return };
        let Some(known) = self.epoch.header_signatures.get(&epoch) else { return };
        let same =
            open.signed.iter().chain(known.values()).filter(|signed| signed.header == open.header);
        let same = same.filter(|signed| self.epoch.counts(cx, &signed.header, &signed.signature));
        let mut same: Vec<HeaderSignature> =
            same.map(|signed| signed.signature.clone()).take(quorum).collect();
        same.sort_unstable_by_key(|signature| signature.replica);
        let mut others: BTreeMap<Digest, usize> = BTreeMap::new();
        for signed in known.values().filter(|signed| signed.header != open.header) {
            let count = others.entry(signed.header.digest()).or_default();
            *count = count.saturating_add(1);
        }
        if others.values().any(|count| *count >= quorum) {
            self.epoch
                .diverge(cx, "a quorum signed another header for a cut this replica executed");
            return;
        }
        if same.len() < quorum {
            return;
        }
        let certified = CertifiedHeader {
            header: open.header.clone(),
            changes: open.changes.clone(),
            signatures: Bounded::truncated(same),
        };
        self.header_is_certified(cx, certified);
    }

    /// A certified header of any shard.
    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, certified: CertifiedHeader) {
        let header = &certified.header;
        if header.shard != cx.me().shard {
            if !self.links.on_header(cx, &certified) {
                cx.ignore(Ignored::Known);
            }
            return;
        }
        if self.epoch.is_stale(cx, header) {
            self.epoch.unpublished.remove(&header.epoch);
            cx.ignore(Ignored::OtherCommittee);
            return;
        }
        if !certified.signatures.iter().all(|signature| self.epoch.counts(cx, header, signature)) {
            cx.ignore(Ignored::LeftOut);
            return;
        }
        self.epoch.unpublished.remove(&header.epoch);
        self.epoch.shown = self.epoch.shown.max(header.epoch);
        cx.clocks.see_header(&certified);
        if header.epoch > self.epoch.decided {
            cx.ignore(Ignored::Early);
            self.epoch.fell_behind(cx, header.epoch);
            return;
        }
        self.header_is_certified(cx, certified);
    }

    /// A header of our shard has its quorum, by our count or from a peer.
    pub(super) fn header_is_certified(&mut self, cx: &mut Cx<'_>, certified: CertifiedHeader) {
        let epoch = certified.header.epoch;
        let state = &mut self.epoch;
        if let Some(known) = stored::header(cx.reader, cx.me().shard, epoch) {
            state.open_headers.remove(&epoch);
            if known.header == certified.header {
                cx.ignore(Ignored::Known);
            } else {
                state.two_headers(cx, &known, &certified);
            }
            return;
        }
        // A crash may have taken the certificate of a header that is no longer open: a peer's copy
        // replaces it.
        let stored = || stored::own_header(cx.reader, epoch).map(OpenHeader::from);
        let Some(open) = state.open_headers.remove(&epoch).or_else(stored) else { return };
        if open.header != certified.header {
            state.open_headers.insert(epoch, open);
            state.diverge(cx, "a quorum signed another header for a cut this replica executed");
            return;
        }
        state.shown = state.shown.max(epoch);
        let still_open = &state.open_headers;
        state.header_signatures.retain(|other, _| *other > epoch || still_open.contains_key(other));
        let key = stored::shard_number_key(cx.me().shard, epoch.0);
        cx.write(stored::put(Column::Header, key, &certified));
        let mut by_batch: BTreeMap<Digest, Vec<(PaymentId, u16)>> = BTreeMap::new();
        for (id, (batch, index)) in open.joined {
            by_batch.entry(batch).or_default().push((id, index));
        }
        for (batch, payments) in by_batch {
            cx.event(Event::Stages { stage: Stage::Snapshotted, batch, epoch, payments });
        }
        cx.event(Event::Header(Box::new(certified.clone())));
        // One replica publishes at once, the others only if they have not seen it by gossip: equal
        // headers with different signers are different messages.
        if cx.id.committee.proposer(epoch, View(0)) == cx.me().replica {
            cx.out(Effect::Publish(Box::new(certified.clone())));
        } else {
            state.unpublished.insert(epoch);
            cx.arm(cx.wait_us(Wait::Publish), Timer::Publish(epoch));
        }
        if certified.header.is_closing() {
            // The next step makes the hand-over.
            cx.arm(1, Timer::Certify(epoch));
        }
        self.links.push_credits(cx, &certified);
    }
}
