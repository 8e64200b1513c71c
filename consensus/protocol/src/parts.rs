//! `Parts` groups the components of a replica's state machine. This file has the logic that spans
//! several components: restoring them after a start, requesting missing data, and serving peers'
//! requests. `replica.rs` calls it.
//!
//! A request between replicas is an `Ask`. It is answered with ordinary protocol messages.

use crate::certify::Certify;
use crate::channel_ends::ChannelEnds;
use crate::context::{Cx, Voting};
use crate::effect::{Effect, Ignored};
use crate::epoch::{EpochState, schedule};
use crate::fetch::{Fetcher, Missing};
use crate::links::Links;
use crate::order::Order;
use crate::{follow, stored};
use smt_types::evidence::Evidence;
use smt_types::message::{Ask, Message, NodeId, Time};
use std::collections::BTreeSet;

/// The maximum number of headers in one answer.
const HEADERS_MAX: usize = 16;

/// The components of a replica. Each has its own state and methods. What they share, such as the
/// ledger and the store, is in [`Cx`], the context of the current step.
#[derive(Clone)]
pub(crate) struct Parts {
    /// Payments on their way to finality.
    pub(crate) certify: Certify,
    /// The cut of the current epoch.
    pub(crate) epoch: EpochState,
    /// Credits between shards.
    pub(crate) links: Links,
    /// The comparison of our outboxes with our partners' cursors.
    pub(crate) channel_ends: ChannelEnds,
    /// Operations on shared objects.
    pub(crate) order: Order,
    /// The open requests for missing data.
    pub(crate) fetcher: Fetcher,
}

impl Parts {
    /// Rebuilds everything that is not in the ledger from the store.
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        // If this key has stopped voting for good in an earlier run, it must not vote now.
        if let Some(reason) = stored::retired_at(cx.reader, &cx.id.retired_row()) {
            cx.right.step_back(&reason);
        }
        cx.restore_misbehaviour();
        self.epoch.restore(cx, &mut self.certify);
        self.order.restore(cx, self.epoch.decided);
        self.links.restore(cx);
        self.channel_ends.start(cx);
        self.certify.index.restore(cx);
        self.certify.restore(cx);
        // We must not vote or apply at the slots that our reports for this epoch list as contested.
        for report in stored::reports(cx.reader, self.epoch.current()) {
            self.certify.freeze(&report);
        }
        // Apply the restored payments. The effects of this step are discarded: whatever follows
        // from the store is durable already, and timers repeat any requests.
        self.certify.settle(cx);
        // Request missing data at once, and arm the timer for the start of the next epoch.
        cx.ask_within(0);
        schedule(cx);
    }

    /// Runs one round of requests, if it is due: for the peers' clock readings, and for missing
    /// data.
    pub(crate) fn on_ask_timer(&mut self, cx: &mut Cx<'_>) {
        if cx.timers.take_ask(cx.now) {
            Parts::compare_clocks(cx);
            let (reader, certify) = (cx.reader, &self.certify);
            // A hint records that a peer has mentioned a batch that we lack.
            self.fetcher.drop_hints(cx.now, |digest| certify.lacks(reader, digest));
            let missing = self.missing(cx);
            self.fetcher.ask(cx, missing);
        }
    }

    /// Returns requests for everything that this replica lacks, the most urgent first. Each comes
    /// with the replica that claims to have the data, if there is one.
    pub(crate) fn missing(&self, cx: &Cx<'_>) -> Vec<Missing> {
        let mut missing: Vec<Missing> = Vec::new();
        // Before it signs anything, a starting replica asks for its own records, to check that its
        // store has lost none of them.
        if matches!(cx.right.voting, Voting::Starting(_)) {
            missing.push((cx.id.ask_records(), None));
        }
        // Request nothing for the cut or the log if state sync is about to replace our state.
        if !cx.right.is_fetching_state {
            self.epoch.missing(cx, &self.certify, &mut missing);
            self.order.missing(cx, self.epoch.named_entries(cx), &mut missing);
        }
        self.links.missing(cx, &self.epoch.named_sources(cx), &mut missing);
        // The proposer has everything that its proposal refers to, so ask it first.
        if let Some(holder) = self.epoch.holder() {
            let named =
                |ask: &Ask| matches!(ask, Ask::Log(..) | Ask::Credits { .. } | Ask::Chain { .. });
            missing.iter_mut().filter(|(ask, _)| named(ask)).for_each(|(_, by)| *by = Some(holder));
        }
        // Last come the batches that peers have mentioned, and the applied records that batches
        // outside the window still lack.
        missing.extend(self.fetcher.hinted());
        missing.extend(self.certify.missing_receipts());
        missing
    }

    /// Serves a request from another replica. Replicas of other shards may ask only about credits
    /// and hand-overs. If we lack the requested data, we send no answer.
    pub(crate) fn on_ask(&mut self, cx: &mut Cx<'_>, from: NodeId, ask: Ask) {
        if !self.fetcher.may_answer(cx.now, from) {
            return cx.ignore(Ignored::Full);
        }
        let here = cx.me().shard;
        let before = cx.effects.out.len();
        match ask {
            // Send a channel's credits from number `first` on, with the header that proves them.
            Ask::Credits { source, destination, first } => {
                if destination == from.shard
                    && let Some(credits) =
                        crate::links::credits_for(cx.reader, here, (source, destination), first)
                {
                    cx.send(from, credits);
                }
            }
            // Send the credits numbered `first..count`, without a header.
            Ask::Chain { source, first, count } => {
                if let Some(part) =
                    crate::links::chain_part(cx.reader, here, (source, from.shard), first, count)
                {
                    cx.send(from, part);
                }
            }
            // Send the header that shows how many credits of shard `of` shard `by` has consumed.
            Ask::Consumed { by, of, sent } => self.links.on_consumed(cx, from, by, of, sent),
            // Send the hand-overs after the committees that the requester already knows.
            Ask::HandOvers(known) => {
                stored::hand_overs_for(cx.reader, &known)
                    .into_iter()
                    .for_each(|message| cx.send(from, message));
            }
            _ if from.shard != here => {}
            // Echo the requester's clock reading along with ours, so that it can compare the
            // clocks.
            Ask::Time(asked_us) => cx.send(from, Message::Time(Time { asked_us, now_us: cx.now })),
            Ask::Headers(epoch) => {
                let headers = stored::headers(cx.reader, here, epoch, HEADERS_MAX);
                // If the requested header is not certified yet, send our own signatures.
                if headers.first().is_none_or(|first| first.header.epoch != epoch) {
                    let open = self.epoch.open_headers.range(epoch..).take(HEADERS_MAX);
                    for signed in open.filter_map(|(_, open)| open.signed.clone()) {
                        cx.send(from, Message::HeaderSignature(Box::new(signed)));
                    }
                }
                for header in headers {
                    cx.send(from, Message::Header(Box::new(header)));
                }
            }
            Ask::Batch(digest) => self.certify.send_certificate(cx, from, &digest),
            Ask::Applied(digest) => {
                for applied in stored::applied(cx.reader, &digest) {
                    cx.send(from, Message::Applied(Box::new(applied)));
                }
            }
            Ask::Excerpt(digest, bits) => {
                if let Some((source, votes)) = self.certify.source_of(cx, &digest, &bits) {
                    // Even a short answer, or none, can take reading and hashing the whole batch.
                    self.fetcher.charge(cx.now, from, &source);
                    follow::excerpt(source, &bits, votes)
                        .into_iter()
                        .for_each(|it| cx.send(from, it));
                }
            }
            Ask::Log(term, position) => self.order.answer(cx, from, term, position),
            Ask::Cut(epoch) => {
                if let Some(decision) = stored::decision(cx.reader, epoch) {
                    cx.send(from, Message::Decision(Box::new(decision)));
                }
                // Also send the newest certified header, which tells the requester how far behind
                // it is.
                for epoch in BTreeSet::from([epoch, self.epoch.newest_certified]) {
                    if let Some(header) = stored::header(cx.reader, here, epoch) {
                        cx.send(from, Message::Header(Box::new(header)));
                    }
                }
            }
            // The request names a committee that we do not know, so ask for the hand-over to it. We
            // might not learn of that committee otherwise: its members may be waiting for our
            // answer, and send nothing else until then.
            Ask::RecordsIn(named)
                if cx.id.succession.committees().all(|known| known.digest() != named) =>
            {
                cx.send(from, Message::Ask(cx.id.ask_hand_overs()));
            }
            // The requester wants its own records: those of the genesis committee (`Records`) or of
            // a later one (`RecordsIn`). Only members of that same committee answer.
            Ask::Records | Ask::RecordsIn(_)
                if ask != cx.id.ask_records() || cx.me().is_follower() => {}
            Ask::Records | Ask::RecordsIn(_) => {
                let records = self.records_of(cx, from.replica);
                cx.send(from, Message::Records(Box::new(records)));
                // Evidence of misbehaviour is broadcast only once, so resend it in case the
                // requester was offline. Skip evidence that can be verified only against the state
                // of a particular cut, because the shard has moved past that cut.
                for (evidence, by) in stored::evidence(cx.reader) {
                    if by != from.replica
                        && !evidence.needs_cut()
                        && evidence.is_of(&cx.id.committee)
                    {
                        cx.send(from, Message::Evidence(Box::new(evidence)));
                    }
                }
            }
        }
        for effect in cx.effects.out.iter().skip(before) {
            if let Effect::Send(_, answer) = effect {
                self.fetcher.charge(cx.now, from, answer);
            }
        }
        if cx.effects.out.len() == before {
            cx.ignore(Ignored::NoAnswer);
        }
    }

    /// Handles evidence of misbehaviour that a peer has sent, by recording it against the offending
    /// replica. Its signatures have already been verified.
    pub(crate) fn on_evidence(&mut self, cx: &mut Cx<'_>, evidence: Evidence) {
        // A `pair` is two conflicting records with the same signer, who is the offender.
        let replica = match &evidence {
            Evidence::Batches(pair) => pair.first().map(|first| first.header.gateway),
            Evidence::Votes(pair) => pair.first().map(|first| first.replica),
            Evidence::Acceptances(pair) => pair.first().map(|first| first.vote.replica),
            Evidence::Headers(pair) => pair.first().map(|first| first.signature.replica),
            Evidence::CutVotes(pair) => pair.first().map(|first| first.replica),
            Evidence::Omission(omission) => {
                // A report may omit a payment whose slot was already decided. So the evidence holds
                // only if the slot was still undecided at the cut that the report builds on. This
                // replica can check that only if that cut is its newest.
                let slot = omission.payment.payment.slot();
                let is_known = omission.report.base == self.epoch.base && !cx.is_passed(&slot);
                is_known.then_some(omission.report.replica)
            }
            // A gateway has signed a batch in which a payer's signature is invalid.
            Evidence::BadPayment(bad) => Some(bad.batch.header.gateway),
            Evidence::Entries(pair) => pair.first().map(|first| first.header.sequencer),
            Evidence::LogVotes(pair) => pair.first().map(|first| first.replica),
        };
        match replica {
            Some(replica) => cx.record_misbehaviour(evidence, replica),
            None => cx.ignore(Ignored::OtherBase),
        }
    }
}
