//! The state machine by which one replica takes part in the global cut.
//!
//! In each round the replica [folds](Summary::fold) every triangle that contains it. If one of a
//! triangle's three parts stays silent, an older summary of that part is used as a *stand-in*.
//!
//! To save messages, a triangle's replicas publish in *waves* of growing size, and stop once the
//! summary is [settled](crate::attestations).
//!
//! The top triangle, the root, has level 0, and shards have the highest level. Rounds are numbered
//! by the clock: round n ends at n times the length of a round, and is folded after that. A
//! variable named `number` is a round's number, and all times are in microseconds.

use crate::attestations::{Attestations, Settled, summary_of};
use crate::message::{Message, Verified};
use crate::summary::{SignedSummary, Summary, is_in};
use crate::triangle::{RoundHeaders, TriangleHeaders};
use foldhash::quality::FixedState;
use smt_consensus::Network;
use smt_types::clock::SierpinskiClock;
use smt_types::message::NodeId;
use smt_types::{Committee, ShardAddress, Signer};
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::sync::Arc;

/// The number of rounds that are kept. A global cut that takes longer to complete is skipped.
const ROUNDS_MAX: u64 = 8;

/// The number of rounds of silence after which replicas stop waiting for a shard or triangle.
const OFFLINE_ROUNDS: u64 = 4;

/// The maximum number of times per round that a part's summary is requested while an older or
/// disputed summary can be used in its place.
const REQUESTS_MAX: u8 = 3;

/// The number of replicas that publish in the first wave. Each wave has twice as many as the one
/// before.
const FIRST_WAVE_SIZE: u64 = 2;

/// An input to the hierarchy's state machine.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message from another replica, or a certified header of this replica's own shard.
    Message(NodeId, Verified),
    /// Time has passed.
    Tick,
}

/// An action or event that a step produces for the node.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send to one replica.
    Send(NodeId, Message),
    /// Gossip on the topic of this triangle.
    Publish(ShardAddress, Message),
    /// Reports the summary of a triangle that contains this replica, with its three parts. It is
    /// reported again if any of them changes. The root's summary is the global cut, and has no
    /// parts in a network of one shard.
    Folded(Box<(Summary, Vec<Summary>)>),
    /// Reports the audit of a round that has ended. The result is `Ok` if the round's money adds up
    /// to the genesis supply, and otherwise holds the actual total.
    Checked(u64, Result<(), u128>),
}

/// The timing parameters of the hierarchy.
#[derive(Clone, Debug)]
pub struct Params {
    /// Length of a round.
    pub round_us: u64,
    /// How long after the end of a round the global cut waits for a silent shard. This is two
    /// epochs, but at least a second.
    pub silence_us: u64,
    /// The additional wait for a silent triangle, for each level between that triangle and its
    /// shards.
    pub level_us: u64,
    /// The time between two waves of publishing replicas.
    pub wave_us: u64,
    /// The longest random delay before a replica publishes an unsettled summary. The delay keeps
    /// replicas from all publishing at once.
    pub spread_us: u64,
    /// The time between two requests for the same part, which is also the delay before the first.
    pub ask_us: u64,
}

impl Params {
    /// Returns the parameters for a network with epochs of this length. The waits grow with the
    /// epoch, because long epochs are meant for slow machines, where early retries would only add
    /// work.
    #[must_use]
    pub fn new(epoch_us: u64) -> Params {
        Params {
            round_us: smt_types::hierarchy::round_us(epoch_us),
            silence_us: epoch_us.saturating_mul(2).max(1_000_000),
            level_us: (epoch_us / 2).max(500_000),
            wave_us: (epoch_us / 4).max(250_000),
            spread_us: (epoch_us / 4).saturating_sub(250_000).max(60_000),
            ask_us: (epoch_us / 2).max(1_000_000),
        }
    }
}

#[derive(Debug, Default)]
struct Round {
    attestations: BTreeMap<ShardAddress, Attestations>,
    /// The triangles that this replica has folded, by their level.
    folded: BTreeMap<u8, Folded>,
    /// For each missing part, the time of the next request and the number of requests so far.
    asked: BTreeMap<ShardAddress, (u64, u8)>,
    /// When this round must be processed again. New data resets it to 0.
    wake_us: u64,
}

#[derive(Debug)]
struct Folded {
    parts: Vec<Summary>,
    whole: Summary,
    /// The time of this replica's wave.
    due: u64,
    /// The time at which this replica will publish the summary, or `None` while the summary is
    /// settled. It can be later than `due` if the summary was settled and no longer is.
    turn: Option<u64>,
}

/// What this replica knows about one of a triangle's three parts in a round.
enum Part {
    Known(Summary),
    /// A summary that is used because a better summary may never arrive. It is either outdated, or
    /// *disputed*: settled, but contradicted by the most recent attestation or with its `open` in
    /// doubt.
    StandIn(Summary),
    Missing,
}

/// The state machine that computes the global cuts at one replica.
pub struct Hierarchy {
    me: NodeId,
    network: Arc<Network>,
    /// A committee in which this replica's seat has the key of `signer`.
    committee: Option<Arc<Committee>>,
    signer: Box<dyn Signer>,
    params: Params,
    /// The source of pseudo-random choices. Its seed is fixed, so all replicas compute the same
    /// order of publishing.
    hasher: FixedState,
    headers: TriangleHeaders,
    rounds: BTreeMap<u64, Round>,
    newest: BTreeMap<ShardAddress, Settled>,
    /// The summaries at genesis of the sibling triangles at each level. They are the stand-ins for
    /// siblings that have no settled summary yet.
    genesis: BTreeMap<ShardAddress, Summary>,
    /// The first round that this replica takes part in.
    first: u64,
    wake: u64,
}

impl std::fmt::Debug for Hierarchy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Hierarchy")
            .field("me", &self.me)
            .field("rounds", &self.rounds)
            .finish_non_exhaustive()
    }
}

impl Hierarchy {
    /// Creates the state machine of a replica that starts at `now`. It takes part from the next
    /// round on.
    #[must_use]
    pub fn new(
        me: NodeId,
        network: Arc<Network>,
        signer: Box<dyn Signer>,
        params: Params,
        now: u64,
    ) -> Hierarchy {
        let above = (1..me.shard.level()).filter_map(|level| me.shard.prefix(level)?.siblings());
        let genesis = above
            .flatten()
            .filter_map(|triangle| Some((triangle, at_genesis(&network, triangle)?)));
        Hierarchy {
            headers: TriangleHeaders::new(&network, &me.shard),
            committee: network.committee(me.shard).cloned(),
            genesis: genesis.collect(),
            first: now.checked_div(params.round_us).unwrap_or(0).saturating_add(1),
            hasher: FixedState::default(),
            rounds: BTreeMap::new(),
            newest: BTreeMap::new(),
            wake: now,
            me,
            network,
            signer,
            params,
        }
    }

    /// Sets the committee for which this replica signs. This is needed if the replica belongs to a
    /// later committee than the one in the genesis.
    #[must_use]
    pub fn in_committee(self, committee: Arc<Committee>) -> Hierarchy {
        Hierarchy { committee: Some(committee), ..self }
    }

    /// Returns when the next [`Input::Tick`] is due.
    #[must_use]
    pub fn deadline(&self) -> u64 {
        self.wake
    }

    /// Processes one input. The same state and input always produce the same effects.
    pub fn step(&mut self, now: u64, input: Input, out: &mut Vec<Effect>) {
        if let Input::Message(from, message) = input {
            self.on_message(now, from, message.into_inner(), out);
        }
        let current = self.round_at(now);
        let kept = self.rounds.split_off(&self.oldest(now));
        for (number, round) in std::mem::replace(&mut self.rounds, kept) {
            if let Some(total) = round.folded.get(&0).map(|root| root.whole.total()) {
                let wanted = u128::from(self.network.supply.0);
                out.push(Effect::Checked(
                    number,
                    if total == wanted { Ok(()) } else { Err(total) },
                ));
            }
        }
        // While the due rounds are processed, `self.wake` collects the earliest time at which the
        // round in progress needs another tick.
        let mut wake = self.end_of(current.saturating_add(1));
        for number in self.oldest(now)..=current {
            if self.rounds.entry(number).or_default().wake_us <= now {
                self.wake = u64::MAX;
                self.advance_round(now, number, out);
                self.rounds.entry(number).or_default().wake_us = self.wake;
            }
            wake = wake.min(self.rounds.get(&number).map_or(wake, |round| round.wake_us));
        }
        self.wake = wake;
    }

    fn round_at(&self, now: u64) -> u64 {
        now.checked_div(self.params.round_us).unwrap_or(0)
    }

    fn oldest(&self, now: u64) -> u64 {
        self.round_at(now).saturating_sub(ROUNDS_MAX).max(self.first)
    }

    /// Returns the end of a round, which is the latest timestamp that belongs to it.
    fn end_of(&self, number: u64) -> u64 {
        number.saturating_mul(self.params.round_us)
    }

    fn wake_at(&mut self, time: u64) {
        self.wake = self.wake.min(time);
    }

    /// Stores the header or the attestations in a message, or answers a [`Message::Ask`].
    fn on_message(&mut self, now: u64, from: NodeId, message: Message, out: &mut Vec<Effect>) {
        match message {
            Message::Header(certified) => {
                if self.headers.insert(now, *certified) {
                    self.rounds.values_mut().for_each(|round| round.wake_us = 0);
                }
            }
            Message::Summary(signed) => self.on_attestation(now, *signed),
            Message::Settled(settled) => {
                let Some((triangle, round)) =
                    summary_of(&settled).map(|summary| (summary.triangle, summary.round))
                else {
                    return;
                };
                if round >= self.oldest(now) {
                    settled
                        .into_inner()
                        .into_iter()
                        .for_each(|signed| self.on_attestation(now, signed));
                } else if self.tracks_triangle(&triangle)
                    && self.newest(&triangle).is_none_or(|known| known.round < round)
                {
                    // The summary's round is no longer processed, but it can serve as a stand-in.
                    self.newest.insert(triangle, settled);
                    self.rounds.values_mut().for_each(|round| round.wake_us = 0);
                }
            }
            Message::Ask(address, number) if address.level() == self.me.shard.level() => {
                let end = self.end_of(number);
                let headers = self
                    .headers
                    .for_round(&address, end)
                    .into_iter()
                    .flat_map(RoundHeaders::headers);
                out.extend(
                    headers.map(|header| {
                        Effect::Send(from, Message::Header(Box::new(header.clone())))
                    }),
                );
            }
            Message::Ask(address, number) => {
                let attested = self
                    .rounds
                    .get(&number)
                    .and_then(|round| round.attestations.get(&address)?.settled());
                let settled = attested.or_else(|| self.newest.get(&address).cloned());
                out.extend(settled.map(|settled| Effect::Send(from, Message::Settled(settled))));
            }
        }
    }

    fn tracks_triangle(&self, triangle: &ShardAddress) -> bool {
        triangle.level() < self.me.shard.level()
            && triangle.parent().is_some_and(|parent| is_in(&self.me.shard, &parent))
    }

    fn newest(&self, triangle: &ShardAddress) -> Option<&Summary> {
        summary_of(self.newest.get(triangle)?)
    }

    fn on_attestation(&mut self, now: u64, signed: SignedSummary) {
        let Summary { triangle, round: number, .. } = signed.summary;
        let is_kept = number >= self.oldest(now) && number <= self.round_at(now).saturating_add(1);
        if is_kept && self.tracks_triangle(&triangle) {
            // The oldest round is about to close, so honest replicas would have no time to outvote
            // a false attestation. Ignore attestations that contradict its settled summary.
            let is_closing = number == self.oldest(now) && number > self.first;
            let round = self.rounds.entry(number).or_default();
            let attestations = round.attestations.entry(triangle).or_default();
            if is_closing
                && attestations
                    .summary()
                    .is_some_and(|settled| !settled.is_same_state(&signed.summary))
            {
                return;
            }
            round.wake_us = 0;
            if attestations.take(signed)
                && let Some(settled) = attestations.settled()
                && self.newest(&triangle).is_none_or(|known| known.round <= number)
            {
                self.newest.insert(triangle, settled);
            }
        }
    }

    /// Folds the triangles of round `number` from the bottom up, publishes the results and requests
    /// missing parts.
    fn advance_round(&mut self, now: u64, number: u64, out: &mut Vec<Effect>) {
        let mut triangle = self.me.shard;
        if triangle.level() == 0
            && let Part::Known(whole) | Part::StandIn(whole) = self.part(now, number, &triangle)
        {
            self.record_fold(now, number, whole, Vec::new(), out);
        }
        while let Some(parent) = triangle.parent() {
            let mut parts = Vec::new();
            for address in (0..3).filter_map(|trit| parent.child(trit)) {
                let part = self.part(now, number, &address);
                match part {
                    Part::Known(_) => {}
                    Part::StandIn(_) => self.request_part(now, number, &address, REQUESTS_MAX, out),
                    Part::Missing => self.request_part(now, number, &address, u8::MAX, out),
                }
                if let Part::Known(part) | Part::StandIn(part) = part {
                    parts.push(part);
                }
            }
            let known =
                self.rounds.get(&number).and_then(|round| round.folded.get(&parent.level()));
            if known.is_none_or(|known| known.parts != parts) {
                let Ok(parts) = <[Summary; 3]>::try_from(parts) else { return };
                let Some(whole) = Summary::fold(number, &parts) else { return };
                self.record_fold(now, number, whole, parts.into(), out);
            }
            self.publish_if_unsettled(now, number, &parent, out);
            triangle = parent;
        }
    }

    /// Returns what is known about a part. A silent part counts as missing until a timeout, after
    /// which its last known summary is the stand-in.
    fn part(&mut self, now: u64, number: u64, address: &ShardAddress) -> Part {
        let end = self.end_of(number);
        let height = self.me.shard.level().saturating_sub(address.level());
        let is_shard = height == 0;
        let round = self.rounds.get(&number);
        if !is_shard && is_in(&self.me.shard, address) {
            // This replica folds the triangles that contain it, so it needs no attestations about
            // them.
            let own = round.and_then(|round| round.folded.get(&address.level()));
            return own.map_or(Part::Missing, |own| Part::Known(own.whole.clone()));
        }
        let (stand_in, last_seen_round) = if is_shard {
            let Some(headers) = self.headers.for_round(address, end) else {
                // The shard's header for this round has been evicted from memory by later headers.
                // A dishonest shard can cause that at will, so the global cut must not wait for the
                // header. Reuse the shard's summary from an earlier fold of this round. If there is
                // none, take the oldest header that is kept.
                let folds = round.into_iter().flat_map(|round| round.folded.values());
                let before = folds
                    .flat_map(|fold| fold.parts.iter().chain([&fold.whole]))
                    .find(|part| part.triangle == *address);
                return before
                    .cloned()
                    .or_else(|| self.headers.oldest(address, number))
                    .map_or(Part::Missing, Part::Known);
            };
            let summary = headers.summary(number);
            // A header is known to be the shard's last in this round only once the following header
            // has arrived. Until then, the shard counts as silent.
            let Some(since_us) = headers.silent_since_us() else { return Part::Known(summary) };
            (Some(summary), self.round_at(since_us))
        } else {
            if let Some(attestations) = round.and_then(|round| round.attestations.get(address))
                && let Some(summary) = attestations.summary().cloned()
            {
                return if attestations.is_disputed() {
                    Part::StandIn(summary)
                } else {
                    Part::Known(summary)
                };
            }
            let newest = self.newest(address);
            let last_seen_round = newest.map_or(0, |summary| summary.round);
            if last_seen_round > number {
                // The triangle has settled a later round, so it is not silent. Other replicas know
                // its summary for this round, so request that summary instead of using a stand-in.
                return Part::Missing;
            }
            (newest.or_else(|| self.genesis.get(address)).cloned(), last_seen_round)
        };
        let is_offline = number >= last_seen_round.max(self.first).saturating_add(OFFLINE_ROUNDS);
        let timeout_us = self
            .params
            .silence_us
            .saturating_add(self.params.level_us.saturating_mul(height.into()));
        let until = end.saturating_add(timeout_us);
        if !is_offline && now < until {
            self.wake_at(until);
            return Part::Missing;
        }
        stand_in.map_or(Part::Missing, Part::StandIn)
    }

    /// Reports a new or changed summary, and schedules this replica's turn to publish it.
    fn record_fold(
        &mut self,
        now: u64,
        number: u64,
        whole: Summary,
        parts: Vec<Summary>,
        out: &mut Vec<Effect>,
    ) {
        let known =
            self.rounds.get(&number).and_then(|round| round.folded.get(&whole.triangle.level()));
        if known.is_some_and(|known| known.whole == whole && known.parts == parts) {
            return;
        }
        out.push(Effect::Folded(Box::new((whole.clone(), parts.clone()))));
        let level = whole.triangle.level();
        let (due, turn) = match known.filter(|known| known.whole.is_same_state(&whole)) {
            // A change of `open` alone is no reason to publish again.
            Some(known) => (known.due, known.turn),
            None => {
                let wave = self.wave(&whole.triangle, number);
                let spread = if wave > 0 { self.spread(number) } else { 0 };
                let due = now
                    .saturating_add(self.params.wave_us.saturating_mul(wave))
                    .saturating_add(spread);
                (due, Some(due))
            }
        };
        let folded = Folded { parts, whole, due, turn };
        self.rounds.entry(number).or_default().folded.insert(level, folded);
    }

    fn wave(&self, triangle: &ShardAddress, number: u64) -> u64 {
        let before = self.rank(triangle, number).unwrap_or(0);
        u64::from((before / FIRST_WAVE_SIZE).saturating_add(1).ilog2())
    }

    /// Returns how many of a triangle's replicas come before this one in the order of publishing.
    ///
    /// The shards take turns, beginning with a pseudo-random one. The seats take turns too, and
    /// each shard begins one seat further, because a summary needs the attestations of two seats.
    fn rank(&self, triangle: &ShardAddress, number: u64) -> Option<u64> {
        let NodeId { shard, replica } = self.me;
        let turn = |of: &ShardAddress, place: u64, count: u64| {
            let random = self.hasher.hash_one((number, triangle.level(), of.level(), of.index()));
            random.checked_rem(count)?.checked_add(place)?.checked_rem(count)
        };
        // The shard's place in the order is its address with the trits reversed. So neighbours in
        // the order lie in different parts of the triangle, and if one part is down, each wave
        // loses only a third of its replicas.
        let mut trits = (triangle.level()..shard.level()).rev().filter_map(|at| shard.trit(at));
        let place =
            trits.try_fold(0u64, |place, trit| place.checked_mul(3)?.checked_add(trit.into()))?;
        let shards = u64::from(ShardAddress::count(shard.level().checked_sub(triangle.level())?));
        let size = u64::try_from(self.committee.as_ref()?.size()).ok()?;
        let shards_before = turn(triangle, place, shards)?;
        turn(&ShardAddress::ROOT, shards_before.checked_add(replica.0.into())?, size)?
            .checked_mul(shards)?
            .checked_add(shards_before)
    }

    /// Signs and publishes a triangle's summary when it is this replica's turn, unless other
    /// replicas have already settled it. The summary goes to the replicas of the parent triangle,
    /// so the root's summary is never published.
    fn publish_if_unsettled(
        &mut self,
        now: u64,
        number: u64,
        triangle: &ShardAddress,
        out: &mut Vec<Effect>,
    ) {
        let Some(above) = triangle.parent() else { return };
        let Some(committee) = &self.committee else { return };
        let spread = self.spread(number);
        let Some(round) = self.rounds.get_mut(&number) else { return };
        let Some(folded) = round.folded.get_mut(&triangle.level()) else { return };
        let attestations = round.attestations.entry(*triangle).or_default();
        if attestations.summary().is_some_and(|summary| summary.is_same_state(&folded.whole))
            && !attestations.is_open_in_doubt()
        {
            folded.turn = None;
        } else if attestations.accepts(&self.me, &folded.whole) {
            let turn = *folded.turn.get_or_insert(folded.due.max(now.saturating_add(spread)));
            if now < turn {
                return self.wake_at(turn);
            }
            let signed =
                SignedSummary::new(folded.whole.clone(), self.me, committee, self.signer.as_ref());
            out.push(Effect::Publish(above, Message::Summary(Box::new(signed.clone()))));
            self.on_attestation(now, signed);
        }
    }

    fn spread(&self, number: u64) -> u64 {
        let random = self.hasher.hash_one((number, self.me.shard.index(), self.me.replica.0));
        random.checked_rem(self.params.spread_us).unwrap_or(0)
    }

    /// Requests the summary of the part at `address` from a connected replica, once the request is
    /// due.
    fn request_part(
        &mut self,
        now: u64,
        number: u64,
        address: &ShardAddress,
        max_attempts: u8,
        out: &mut Vec<Effect>,
    ) {
        let first = self.end_of(number).saturating_add(self.params.ask_us);
        let (due, times) = self
            .rounds
            .entry(number)
            .or_default()
            .asked
            .get(address)
            .copied()
            .unwrap_or((first, 0));
        if times >= max_attempts {
            return;
        }
        if now < due {
            return self.wake_at(due);
        }
        let next = now.saturating_add(self.params.ask_us);
        self.rounds
            .entry(number)
            .or_default()
            .asked
            .insert(*address, (next, times.saturating_add(1)));
        self.wake_at(next);
        let random = self.hasher.hash_one((
            number,
            address.level(),
            address.index(),
            times,
            self.me.shard.index(),
            self.me.replica.0,
        ));
        out.extend(
            self.partner(address, random)
                .map(|to| Effect::Send(to, Message::Ask(*address, number))),
        );
    }

    /// Picks a connected replica that may know the summary of the part at `address`.
    fn partner(&self, address: &ShardAddress, random: u64) -> Option<NodeId> {
        let above = address.parent()?;
        let mut all = self.network.partners(self.me);
        all.retain(|partner| is_in(&partner.shard, &above));
        let chosen = random.checked_rem(u64::try_from(all.len()).ok()?)?;
        all.get(usize::try_from(chosen).ok()?).copied()
    }
}

fn at_genesis(network: &Network, triangle: ShardAddress) -> Option<Summary> {
    let headers = network.genesis_headers_in(triangle);
    Some(Summary {
        triangle,
        root: network.genesis_root(triangle)?,
        supply: headers.iter().map(|header| u128::from(header.supply.0)).sum(),
        outside: SierpinskiClock::new(triangle.level()),
        ..Summary::of(0, headers.first()?)
    })
}
