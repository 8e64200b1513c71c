//! Signs, certifies and publishes snapshot headers (protocol.md 4.6).
//!
//! Each replica computes the header of a cut by executing it. The header is *open* until a quorum
//! (q) has signed it, and certified from then on.
//!
//! To publish a header is to gossip it to the other shards of our triangle.

use super::{EpochState, OPEN_HEADERS_MAX, OpenHeader};
use crate::context::{Cx, Identity, Timer};
use crate::effect::{Effect, Event, Ignored, Stage};
use crate::parts::Parts;
use crate::planted::{Bug, planted};
use crate::ports::{Column, Write};
use crate::stored::{self, StoredHeader};
use crate::timeouts::Wait;
use smt_types::evidence::{Evidence, SignedHeader};
use smt_types::header::{CertifiedHeader, HeaderSignature};
use smt_types::message::{Message, NodeId};
use smt_types::{Bounded, Digest, Epoch, PaymentId, SnapshotHeader, View};
use std::collections::BTreeMap;

const SIGNATURES_AHEAD: u64 = 4;

/// How long a header waits for its quorum before a state is served without one, in microseconds.
const QUORUM_WAIT_US: u64 = 2_000_000;

impl EpochState {
    /// Stores a header that this replica has computed, and signs it if it may.
    pub(super) fn sign_header(&mut self, cx: &mut Cx<'_>, mut open: OpenHeader) {
        let epoch = open.header.epoch;
        if cx.is_voting() && !self.diverged && open.header.is_of(&cx.id.committee) {
            let signature = open.header.sign(cx.me().replica, cx.id.signer.as_ref());
            let signed = SignedHeader { header: open.header.clone(), signature };
            // Do not broadcast if this header or a later one is certified already. A replica that
            // still lacks the signature will request it.
            if epoch > self.newest_certified {
                cx.broadcast(Message::HeaderSignature(Box::new(signed.clone())));
            }
            open.signed = Some(signed);
        }
        let stored = StoredHeader {
            header: open.header.clone(),
            changes: open.changes.clone(),
            signed: open.signed.clone(),
        };
        cx.write(stored::OWN_HEADERS.put(epoch, &stored));
        // Sync the cut and its header as one record, so that a decided epoch is never decided again
        // after a crash.
        cx.sync();
        // Count the signatures in a later `Replica::step`. Certifying the header sends out the
        // cut's credits, which are read from the store, and a step cannot read its own writes.
        cx.arm(1, Timer::Certify(epoch));
        self.open_headers.insert(epoch, open);
        while self.open_headers.len() > OPEN_HEADERS_MAX {
            self.open_headers.pop_first();
        }
    }

    pub(crate) fn sign_open_headers(&mut self, cx: &mut Cx<'_>) {
        let unsigned = self.open_headers.extract_if(.., |_, open| open.signed.is_none());
        let unsigned: Vec<OpenHeader> = unsigned.map(|(_, open)| open).collect();
        for open in unsigned {
            self.sign_header(cx, open);
        }
    }

    /// Returns whether a header must be ignored because it is of an earlier committee, whose keys
    /// may have leaked. The exception is a header that this replica has computed itself and that is
    /// still open.
    fn is_stale(&self, cx: &Cx<'_>, header: &SnapshotHeader) -> bool {
        let is_open =
            self.open_headers.get(&header.epoch).is_some_and(|open| open.header == *header);
        header.epoch < cx.id.committee.since() && !is_open
    }

    /// Returns whether a signature counts towards a header's quorum. In a triad, the seat that is
    /// being replaced does not count for the closing header.
    fn counts(&self, id: &Identity, header: &SnapshotHeader, signature: &HeaderSignature) -> bool {
        !header.is_closing()
            || header.epoch != self.decided
            || Some(signature.replica) != self.left_out(id)
    }

    /// Returns an open header with the signatures that count for it so far, at most a quorum.
    fn with_signatures(&self, id: &Identity, open: &OpenHeader) -> CertifiedHeader {
        let known = self.header_signatures.get(&open.header.epoch).into_iter().flatten();
        let mut signatures: Vec<HeaderSignature> = (open.signed.iter())
            .chain(known.map(|(_, signed)| signed))
            .filter(|it| it.header == open.header && self.counts(id, &it.header, &it.signature))
            .map(|signed| signed.signature.clone())
            .take(id.committee.quorum())
            .collect();
        signatures.sort_unstable_by_key(|signature| signature.replica);
        let (header, changes) = (open.header.clone(), open.changes.clone());
        CertifiedHeader { header, changes, signatures: Bounded::truncated(signatures) }
    }

    /// Returns our header of `epoch` if it has lacked its quorum for a while, but is
    /// [vouched for](CertifiedHeader::verify_vouched).
    pub(crate) fn vouched(&self, id: &Identity, epoch: Epoch, now: u64) -> Option<CertifiedHeader> {
        let is_late = |open: &&OpenHeader| now.saturating_sub(open.since) >= QUORUM_WAIT_US;
        let header = self.with_signatures(id, self.open_headers.get(&epoch).filter(is_late)?);
        let is_vouched = header.signatures.len() >= header.header.vouchers(&id.committee);
        (is_vouched && !planted(Bug::ServeOnlyCertified)).then_some(header)
    }

    /// Records evidence against each replica that has signed two certified headers of one epoch,
    /// and stops the shard's cuts.
    fn record_two_headers(
        &mut self,
        cx: &mut Cx<'_>,
        first: &CertifiedHeader,
        second: &CertifiedHeader,
    ) {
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

    pub(crate) fn on_publish_timer(&mut self, cx: &mut Cx<'_>, epoch: Epoch) {
        if self.unpublished.remove(&epoch)
            && let Some(header) = stored::HEADERS.get(cx.reader, (cx.me().shard, epoch))
        {
            cx.out(Effect::Publish(Box::new(header)));
        }
    }
}

impl Parts {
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
        if let Some(header) = stored::HEADERS.get(cx.reader, (cx.me().shard, epoch)) {
            if header.header == signed.header {
                cx.ignore(Ignored::Known);
                // A peer that still sends signatures does not have the certified header yet, so
                // send it the header.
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
        self.epoch.note_claimed_epoch(cx, epoch);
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

    /// Certifies our header of `epoch` if q replicas have signed it. If q have signed a different
    /// one, this replica stops voting.
    pub(crate) fn certify_header(&mut self, cx: &mut Cx<'_>, epoch: Epoch) {
        let quorum = cx.id.committee.quorum();
        let Some(open) = self.epoch.open_headers.get(&epoch) else { return };
        let Some(known) = self.epoch.header_signatures.get(&epoch) else { return };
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
        let certified = self.epoch.with_signatures(cx.id, open);
        if certified.signatures.len() >= quorum {
            self.header_is_certified(cx, certified);
        }
    }

    pub(crate) fn on_header(&mut self, cx: &mut Cx<'_>, certified: CertifiedHeader) {
        let header = &certified.header;
        if header.shard != cx.me().shard {
            if !self.channels.on_header(cx, &certified) {
                cx.ignore(Ignored::Known);
            }
            return;
        }
        if self.epoch.is_stale(cx, header) {
            self.epoch.unpublished.remove(&header.epoch);
            cx.ignore(Ignored::OtherCommittee);
            return;
        }
        if !certified.signatures.iter().all(|signature| self.epoch.counts(cx.id, header, signature))
        {
            cx.ignore(Ignored::LeftOut);
            return;
        }
        // Another replica is spreading this header, so we need not publish it.
        self.epoch.unpublished.remove(&header.epoch);
        self.epoch.newest_certified = self.epoch.newest_certified.max(header.epoch);
        cx.clocks.see_header(&certified);
        if header.epoch > self.epoch.decided {
            cx.ignore(Ignored::Early);
            self.epoch.note_claimed_epoch(cx, header.epoch);
            return;
        }
        self.header_is_certified(cx, certified);
    }

    /// Stores and publishes a certified header of our shard, and sends out its credits.
    pub(super) fn header_is_certified(&mut self, cx: &mut Cx<'_>, certified: CertifiedHeader) {
        let epoch = certified.header.epoch;
        let state = &mut self.epoch;
        if let Some(known) = stored::HEADERS.get(cx.reader, (cx.me().shard, epoch)) {
            state.open_headers.remove(&epoch);
            if known.header == certified.header {
                cx.ignore(Ignored::Known);
            } else {
                state.record_two_headers(cx, &known, &certified);
            }
            return;
        }
        // A crash may have lost the quorum's signatures for a header that is no longer in
        // `open_headers`. In that case, read our header from the store, so that the peer's
        // certified copy can replace the lost one.
        let stored = || stored::OWN_HEADERS.get(cx.reader, epoch).map(OpenHeader::from);
        let Some(open) = state.open_headers.remove(&epoch).or_else(stored) else { return };
        if open.header != certified.header {
            state.open_headers.insert(epoch, open);
            state.diverge(cx, "a quorum signed another header for a cut this replica executed");
            return;
        }
        state.newest_certified = state.newest_certified.max(epoch);
        let still_open = &state.open_headers;
        state.header_signatures.retain(|other, _| *other > epoch || still_open.contains_key(other));
        cx.write(stored::put_header(&certified));
        // Delete the cut's undo record, because a restart of the network never undoes a certified
        // cut. If the header is very late, a newer cut has reused the record's key.
        if state.decided.0.saturating_sub(epoch.0) <= u8::MAX.into() {
            for column in [Column::Undo, Column::AccountLogEnd] {
                cx.write(Write::delete(column, vec![stored::undo_key(epoch)]));
            }
        }
        let mut by_batch: BTreeMap<Digest, Vec<(PaymentId, u16)>> = BTreeMap::new();
        for (id, (batch, index)) in open.joined {
            by_batch.entry(batch).or_default().push((id, index));
        }
        for (batch, payments) in by_batch {
            cx.event(Event::Stages { stage: Stage::Snapshotted, batch, epoch, payments });
        }
        cx.event(Event::Header(Box::new(certified.clone())));
        // Only one replica publishes the header immediately. The others publish it later, and only
        // if gossip has not brought it to them by then. If all published it, gossip could not
        // deduplicate the copies, because they may have different sets of signatures.
        if cx.id.committee.proposer(epoch, View(0)) == cx.me().replica {
            cx.out(Effect::Publish(Box::new(certified.clone())));
        } else {
            state.unpublished.insert(epoch);
            cx.arm(cx.wait_us(Wait::Publish), Timer::Publish(epoch));
        }
        if certified.header.is_closing() {
            // Arm a timer only to trigger another `Replica::step`, which hands over to the next
            // committee.
            cx.arm(1, Timer::Certify(epoch));
        }
        self.channels.push_credits(cx, &certified);
    }
}
