//! The logic that spans several of a replica's [`Parts`]: restoring them after a start, requesting
//! missing data, and serving peers' requests. [`Ask`] describes each request and its answer.

use crate::certify::Certify;
use crate::channel_ends::ChannelEnds;
use crate::channels::Channels;
use crate::context::{Cx, Voting};
use crate::effect::{Effect, Ignored};
use crate::epoch::{EpochState, schedule};
use crate::fetch::{Fetcher, Missing};
use crate::order::Order;
use crate::requests::Requests;
use crate::timeouts::Wait;
use crate::{follow, stored};
use smt_types::evidence::Evidence;
use smt_types::message::{Ask, Message, NodeId, Time};
use std::collections::BTreeSet;

const HEADERS_MAX: usize = 16;

/// The components of a replica.
#[derive(Clone)]
pub(crate) struct Parts {
    pub(crate) certify: Certify,
    pub(crate) epoch: EpochState,
    pub(crate) channels: Channels,
    pub(crate) channel_ends: ChannelEnds,
    pub(crate) order: Order,
    pub(crate) fetcher: Fetcher,
}

impl Parts {
    pub(crate) fn restore(&mut self, cx: &mut Cx<'_>) {
        if let Some(reason) = stored::RETIRED.get(cx.reader, cx.id.retired_row()) {
            cx.right.step_back(&reason);
        }
        cx.restore_misbehaviour();
        self.epoch.restore(cx, &mut self.certify);
        self.order.restore(cx, self.epoch.decided);
        self.channels.restore(cx);
        self.channel_ends.start(cx);
        self.certify.requests = Requests::restore(cx);
        self.certify.restore(cx);
        // We must not vote or apply at the slots that our reports for this epoch list as contested.
        for report in stored::reports(cx.reader, self.epoch.current()) {
            self.certify.freeze(&report);
        }
        // The effects of this step are discarded: whatever follows from the store is durable
        // already, and timers repeat any requests.
        self.certify.settle(cx);
        cx.ask_within(0);
        schedule(cx);
    }

    pub(crate) fn on_ask_timer(&mut self, cx: &mut Cx<'_>) {
        if cx.timers.take_ask(cx.now) {
            self.compare_clocks(cx);
            self.certify.mempool.flight.expire(cx.now, cx.wait_us(Wait::Final));
            let (reader, certify) = (cx.reader, &self.certify);
            self.fetcher.drop_hints(cx.now, |digest| certify.lacks(reader, digest));
            let missing = self.missing(cx);
            self.fetcher.ask(cx, missing);
        }
    }

    /// Returns requests for everything that this replica lacks, the most urgent first.
    pub(crate) fn missing(&self, cx: &Cx<'_>) -> Vec<Missing> {
        let mut missing: Vec<Missing> = Vec::new();
        if matches!(cx.right.voting, Voting::Starting(_)) {
            missing.push((cx.id.ask_records(), None));
        }
        // Request nothing for the cut or the log if state sync is about to replace our state.
        if !cx.right.is_fetching_state {
            self.epoch.missing(cx, &self.certify, &mut missing);
            self.order.missing(cx, self.epoch.named_entries(cx), &mut missing);
        }
        self.channels.missing(cx, &self.epoch.named_sources(cx), &mut missing);
        if let Some(supplier) = self.epoch.supplier() {
            let named =
                |ask: &Ask| matches!(ask, Ask::Log(..) | Ask::Credits { .. } | Ask::Chain { .. });
            missing
                .iter_mut()
                .filter(|(ask, _)| named(ask))
                .for_each(|(_, by)| *by = Some(supplier));
        }
        missing.extend(self.fetcher.hinted());
        missing.extend(self.certify.missing_receipts());
        missing
    }

    /// Serves a request from another replica. Replicas of other shards may ask only about credits
    /// and hand-overs.
    pub(crate) fn on_ask(&mut self, cx: &mut Cx<'_>, from: NodeId, ask: Ask) {
        if !self.fetcher.may_answer(cx.now, from) {
            return cx.ignore(Ignored::Full);
        }
        let here = cx.me().shard;
        let before = cx.effects.out.len();
        match ask {
            Ask::Credits { source, destination, first } => {
                if destination == from.shard
                    && let Some(credits) =
                        crate::channels::credits_for(cx.reader, here, (source, destination), first)
                {
                    cx.send(from, credits);
                }
            }
            Ask::Chain { source, first, count } => {
                if let Some(part) =
                    crate::channels::chain_part(cx.reader, here, (source, from.shard), first, count)
                {
                    cx.send(from, part);
                }
            }
            Ask::Consumed { by, of, sent } => self.channels.on_consumed(cx, from, by, of, sent),
            Ask::HandOvers(known) => {
                stored::hand_overs_for(cx.reader, &known)
                    .into_iter()
                    .for_each(|message| cx.send(from, message));
            }
            _ if from.shard != here => {}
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
                    // Charge the whole batch, because even a short answer can require reading and
                    // hashing it.
                    self.fetcher.charge(cx.now, from, &source);
                    follow::excerpt(source, &bits, votes)
                        .into_iter()
                        .for_each(|it| cx.send(from, it));
                }
            }
            Ask::Log(term, position) => self.order.answer(cx, from, term, position),
            Ask::LogBack { term, after, last } => {
                let bytes = cx.id.params.answer_bytes;
                for entry in stored::answer_entries_back(cx.reader, term, (after, last), bytes) {
                    cx.send(from, Message::Entry(Box::new(entry), None));
                }
            }
            Ask::Cut(epoch) => {
                if let Some(decision) = stored::decision(cx.reader, epoch) {
                    cx.send(from, Message::Decision(Box::new(decision)));
                }
                // Also send the newest certified header, which tells the requester how far behind
                // it is.
                for epoch in BTreeSet::from([epoch, self.epoch.newest_certified]) {
                    if let Some(header) = stored::HEADERS.get(cx.reader, (here, epoch)) {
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
            // Only members of the same committee answer.
            Ask::Records | Ask::RecordsIn(_)
                if ask != cx.id.ask_records() || cx.me().is_follower() => {}
            Ask::Records | Ask::RecordsIn(_) => {
                let records = self.records_of(cx, from.replica);
                cx.send(from, Message::Records(Box::new(records)));
                // Evidence of misbehaviour is broadcast only once, so resend it in case the
                // requester was offline. Skip evidence that can be verified only against the state
                // of a particular cut, because the shard has moved past that cut.
                for (evidence, by) in stored::EVIDENCE.scan(cx.reader).values() {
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

    /// Records evidence from a peer, whose signatures the gate has verified.
    pub(crate) fn on_evidence(&mut self, cx: &mut Cx<'_>, evidence: Evidence) {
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
