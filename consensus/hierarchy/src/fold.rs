//! One replica's part in the hierarchy: what it has heard of each round, what it folds, says and
//! asks.

use crate::claims::{Claims, Settled, summary_of};
use crate::message::{Message, Verified};
use crate::summary::{SignedSummary, Summary, is_in};
use crate::triad::{Standing, Triad};
use foldhash::quality::FixedState;
use smt_consensus::Network;
use smt_types::clock::SierpinskiClock;
use smt_types::message::NodeId;
use smt_types::{Committee, ShardAddress, Signer};
use std::collections::BTreeMap;
use std::hash::BuildHasher;
use std::sync::Arc;

/// Rounds that are kept. A cut that takes longer is skipped.
const ROUNDS_MAX: u64 = 8;

/// Rounds after which nobody waits for a shard or triangle that has shown nothing.
const AWAY_ROUNDS: u64 = 4;

/// Requests about a part of one round for which an older or a disputed state stands in.
const ASKS_MAX: u8 = 3;

/// Replicas that speak in the first wave. Each later wave has twice as many.
const SPEAKERS: u64 = 2;

/// What drives a replica's part in the hierarchy.
#[derive(Clone, Debug)]
pub enum Input {
    /// A message of another replica, or a certified header of the own shard.
    Message(NodeId, Verified),
    /// Time has passed.
    Tick,
}

/// What follows from a step.
#[derive(Clone, Debug, PartialEq)]
pub enum Effect {
    /// Send to one replica.
    Send(NodeId, Message),
    /// Gossip on the topic of this triangle.
    Publish(ShardAddress, Message),
    /// A triangle that this replica is in, and its three parts; again if they have changed. The
    /// root is the cut. In a network of one shard it has no parts.
    Folded(Box<(Summary, Vec<Summary>)>),
    /// A round has ended. Whether its money adds up to the genesis supply; if not, what there is.
    Checked(u64, Result<(), u128>),
}

/// Parameters; times in microseconds.
#[derive(Clone, Debug)]
pub struct Params {
    /// Length of a round.
    pub round_us: u64,
    /// How long after a round's end cuts wait for a silent shard: two epochs, at least a second.
    pub silence_us: u64,
    /// How much longer they wait for a silent triangle, for each of its levels.
    pub level_us: u64,
    /// Time between two waves of speakers.
    pub wave_us: u64,
    /// Replicas that find a triangle unsettled speak within this time, and not all at once.
    pub spread_us: u64,
    /// Time between two requests about one part, and before the first.
    pub ask_us: u64,
}

impl Params {
    /// For a network with epochs of this length. Long epochs are for slow machines, on which early
    /// repeats would only add work.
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

/// What is known of one round.
#[derive(Debug, Default)]
struct Round {
    /// Claims about the triangles beside and above this replica.
    claims: BTreeMap<ShardAddress, Claims>,
    /// The triangles that this replica has folded, by their level. 0 is the root.
    folded: BTreeMap<u8, Folded>,
    /// Missing parts: when to ask next, and how often that has been done.
    asked: BTreeMap<ShardAddress, (u64, u8)>,
    /// When to look at it again. 0 after news of it.
    look: u64,
}

#[derive(Debug)]
struct Folded {
    parts: Vec<Summary>,
    whole: Summary,
    /// When this replica's wave publishes.
    due: u64,
    /// When this replica publishes it. None while it is settled.
    turn: Option<u64>,
}

/// One part of a triangle.
enum Part {
    /// As it stands in the round.
    Known(Summary),
    /// Nothing better may come: an older or a disputed state stands in.
    StandIn(Summary),
    Missing,
}

/// One replica's part in the hierarchy.
pub struct Hierarchy {
    me: NodeId,
    network: Arc<Network>,
    /// A committee that has the signer's key in this seat.
    committee: Option<Arc<Committee>>,
    signer: Box<dyn Signer>,
    params: Params,
    lots: FixedState,
    triad: Triad,
    rounds: BTreeMap<u64, Round>,
    /// The newest settled summary of each triangle.
    newest: BTreeMap<ShardAddress, Settled>,
    /// Triangles beside this replica's own at genesis.
    genesis: BTreeMap<ShardAddress, Summary>,
    /// The first round that this replica takes part in.
    first: u64,
    /// When to look again.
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
    /// A replica that begins now.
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
            triad: Triad::new(&network, &me.shard),
            committee: network.committee(me.shard).cloned(),
            genesis: genesis.collect(),
            first: now.checked_div(params.round_us).unwrap_or(0).saturating_add(1),
            lots: FixedState::default(),
            rounds: BTreeMap::new(),
            newest: BTreeMap::new(),
            wake: now,
            me,
            network,
            signer,
            params,
        }
    }

    /// The same for a member of a later committee than that of genesis.
    #[must_use]
    pub fn in_committee(self, committee: Arc<Committee>) -> Hierarchy {
        Hierarchy { committee: Some(committee), ..self }
    }

    /// When the next [`Input::Tick`] is due.
    #[must_use]
    pub fn deadline(&self) -> u64 {
        self.wake
    }

    /// One transition. Equal state and equal input give equal effects.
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
        let mut wake = self.end_of(current.saturating_add(1));
        for number in self.oldest(now)..=current {
            if self.rounds.entry(number).or_default().look <= now {
                self.wake = u64::MAX;
                self.attend(now, number, out);
                self.rounds.entry(number).or_default().look = self.wake;
            }
            wake = wake.min(self.rounds.get(&number).map_or(wake, |round| round.look));
        }
        self.wake = wake;
    }

    fn round_at(&self, now: u64) -> u64 {
        now.checked_div(self.params.round_us).unwrap_or(0)
    }

    fn oldest(&self, now: u64) -> u64 {
        self.round_at(now).saturating_sub(ROUNDS_MAX).max(self.first)
    }

    /// The newest stamp of a round.
    fn end_of(&self, number: u64) -> u64 {
        number.saturating_mul(self.params.round_us)
    }

    fn look_at(&mut self, time: u64) {
        self.wake = self.wake.min(time);
    }

    // ---
    // messages -------------------------------------------------------------------------------------------------

    fn on_message(&mut self, now: u64, from: NodeId, message: Message, out: &mut Vec<Effect>) {
        match message {
            Message::Header(certified) => {
                if self.triad.take(now, *certified) {
                    self.rounds.values_mut().for_each(|round| round.look = 0);
                }
            }
            Message::Summary(signed) => self.hear(now, *signed),
            Message::Settled(settled) => {
                let Some((triangle, round)) =
                    summary_of(&settled).map(|summary| (summary.triangle, summary.round))
                else {
                    return;
                };
                if round >= self.oldest(now) {
                    settled.into_inner().into_iter().for_each(|signed| self.hear(now, signed));
                } else if self.is_beside(&triangle)
                    && self.newest(&triangle).is_none_or(|known| known.round < round)
                {
                    self.newest.insert(triangle, settled);
                    self.rounds.values_mut().for_each(|round| round.look = 0);
                }
            }
            Message::Ask(word, number) if word.level() == self.me.shard.level() => {
                let end = self.end_of(number);
                let shown = self.triad.stands(&word, end).into_iter().flat_map(Standing::headers);
                out.extend(
                    shown.map(|header| {
                        Effect::Send(from, Message::Header(Box::new(header.clone())))
                    }),
                );
            }
            Message::Ask(word, number) => {
                let claimed =
                    self.rounds.get(&number).and_then(|round| round.claims.get(&word)?.settled());
                let settled = claimed.or_else(|| self.newest.get(&word).cloned());
                out.extend(settled.map(|settled| Effect::Send(from, Message::Settled(settled))));
            }
        }
    }

    /// Whether a triangle is part of one that this replica is in.
    fn is_beside(&self, triangle: &ShardAddress) -> bool {
        triangle.level() < self.me.shard.level()
            && triangle.parent().is_some_and(|parent| is_in(&self.me.shard, &parent))
    }

    /// The newest settled summary of a triangle.
    fn newest(&self, triangle: &ShardAddress) -> Option<&Summary> {
        summary_of(self.newest.get(triangle)?)
    }

    /// A replica's word on a triangle.
    fn hear(&mut self, now: u64, signed: SignedSummary) {
        let Summary { triangle, round: number, .. } = signed.summary;
        let is_kept = number >= self.oldest(now) && number <= self.round_at(now).saturating_add(1);
        if is_kept && self.is_beside(&triangle) {
            // Nobody could answer a lie in the last moment.
            let is_closing = number == self.oldest(now) && number > self.first;
            let round = self.rounds.entry(number).or_default();
            let claims = round.claims.entry(triangle).or_default();
            if is_closing
                && claims.summary().is_some_and(|settled| !settled.is_same_state(&signed.summary))
            {
                return;
            }
            round.look = 0;
            if claims.take(signed)
                && let Some(settled) = claims.settled()
                && self.newest(&triangle).is_none_or(|known| known.round <= number)
            {
                self.newest.insert(triangle, settled);
            }
        }
    }

    // --- a
    // round --------------------------------------------------------------------------------------------------

    /// Folds as far up as the parts are known.
    fn attend(&mut self, now: u64, number: u64, out: &mut Vec<Effect>) {
        let mut triangle = self.me.shard;
        if triangle.level() == 0 {
            // A network of one shard: its header is the root.
            if let Part::Known(whole) | Part::StandIn(whole) = self.part(now, number, &triangle) {
                self.fold(now, number, whole, Vec::new(), out);
            }
        }
        while let Some(parent) = triangle.parent() {
            let mut parts = Vec::new();
            for word in (0..3).filter_map(|trit| parent.child(trit)) {
                let part = self.part(now, number, &word);
                match part {
                    Part::Known(_) => {}
                    Part::StandIn(_) => self.ask(now, number, &word, ASKS_MAX, out),
                    Part::Missing => self.ask(now, number, &word, u8::MAX, out),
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
                self.fold(now, number, whole, parts.into(), out);
            }
            self.say(now, number, &parent, out);
            triangle = parent;
        }
    }

    /// How a shard or triangle stands in a round.
    fn part(&mut self, now: u64, number: u64, word: &ShardAddress) -> Part {
        let end = self.end_of(number);
        let height = self.me.shard.level().saturating_sub(word.level());
        let is_shard = height == 0;
        let round = self.rounds.get(&number);
        if !is_shard && is_in(&self.me.shard, word) {
            let own = round.and_then(|round| round.folded.get(&word.level()));
            return own.map_or(Part::Missing, |own| Part::Known(own.whole.clone()));
        }
        let (stand_in, shown) = if is_shard {
            let Some(standing) = self.triad.stands(word, end) else {
                // Later headers have displaced that of this round. A dishonest shard can do that at
                // will, so the cut must not wait for it.
                let folds = round.into_iter().flat_map(|round| round.folded.values());
                let before = folds
                    .flat_map(|fold| fold.parts.iter().chain([&fold.whole]))
                    .find(|part| part.triangle == *word);
                return before
                    .cloned()
                    .or_else(|| self.triad.oldest(word, number))
                    .map_or(Part::Missing, Part::Known);
            };
            let summary = standing.summary(number);
            let Some(since_us) = standing.silent_since_us() else { return Part::Known(summary) };
            (Some(summary), self.round_at(since_us))
        } else {
            if let Some(claims) = round.and_then(|round| round.claims.get(word))
                && let Some(summary) = claims.summary().cloned()
            {
                return if claims.is_disputed() {
                    Part::StandIn(summary)
                } else {
                    Part::Known(summary)
                };
            }
            let newest = self.newest(word);
            let shown = newest.map_or(0, |summary| summary.round);
            if shown > number {
                // It is not silent: others know how it stands in this round.
                return Part::Missing;
            }
            (newest.or_else(|| self.genesis.get(word)).cloned(), shown)
        };
        let is_away = number >= shown.max(self.first).saturating_add(AWAY_ROUNDS);
        let patience = self
            .params
            .silence_us
            .saturating_add(self.params.level_us.saturating_mul(height.into()));
        let until = end.saturating_add(patience);
        if !is_away && now < until {
            self.look_at(until);
            return Part::Missing;
        }
        stand_in.map_or(Part::Missing, Part::StandIn)
    }

    /// Notes a triangle as it stands by now.
    fn fold(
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
            // Fewer parts are open. That is nothing new to say.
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

    /// The wave in which this replica speaks for a triangle: 0 for the first.
    fn wave(&self, triangle: &ShardAddress, number: u64) -> u64 {
        let before = self.rank(triangle, number).unwrap_or(0);
        u64::from((before / SPEAKERS).saturating_add(1).ilog2())
    }

    /// How many replicas of a triangle speak before this one. The shards take turns from a drawn
    /// one on, each with a drawn replica.
    fn rank(&self, triangle: &ShardAddress, number: u64) -> Option<u64> {
        let NodeId { shard, replica } = self.me;
        let turn = |of: &ShardAddress, place: u64, count: u64| {
            let lot = self.lots.hash_one((number, triangle.level(), of.level(), of.index()));
            lot.checked_rem(count)?.checked_add(place)?.checked_rem(count)
        };
        // With the word read backwards, consecutive shards are in different parts: a dead part
        // silences only a third of a wave.
        let mut trits = (triangle.level()..shard.level()).rev().filter_map(|at| shard.trit(at));
        let place =
            trits.try_fold(0u64, |place, trit| place.checked_mul(3)?.checked_add(trit.into()))?;
        let shards = u64::from(ShardAddress::count(shard.level().checked_sub(triangle.level())?));
        let size = u64::try_from(self.committee.as_ref()?.size()).ok()?;
        turn(&shard, replica.0.into(), size)?
            .checked_mul(shards)?
            .checked_add(turn(triangle, place, shards)?)
    }

    /// Publishes a triangle's summary, unless other replicas have settled it.
    fn say(&mut self, now: u64, number: u64, triangle: &ShardAddress, out: &mut Vec<Effect>) {
        let Some(above) = triangle.parent() else { return };
        let Some(committee) = &self.committee else { return };
        let spread = self.spread(number);
        let Some(round) = self.rounds.get_mut(&number) else { return };
        let Some(folded) = round.folded.get_mut(&triangle.level()) else { return };
        let claims = round.claims.entry(*triangle).or_default();
        if claims.summary().is_some_and(|summary| summary.is_same_state(&folded.whole)) {
            folded.turn = None;
        } else if claims.accepts(&self.me, &folded.whole) {
            let turn = *folded.turn.get_or_insert(folded.due.max(now.saturating_add(spread)));
            if now < turn {
                return self.look_at(turn);
            }
            let signed =
                SignedSummary::new(folded.whole.clone(), self.me, committee, self.signer.as_ref());
            out.push(Effect::Publish(above, Message::Summary(Box::new(signed.clone()))));
            self.hear(now, signed);
        }
    }

    /// How long this replica waits so that not all who find a triangle unsettled speak at once.
    fn spread(&self, number: u64) -> u64 {
        let lot = self.lots.hash_one((number, self.me.shard.index(), self.me.replica.0));
        lot.checked_rem(self.params.spread_us).unwrap_or(0)
    }

    /// Asks a partner or a mate for a missing part, in turn.
    fn ask(&mut self, now: u64, number: u64, word: &ShardAddress, most: u8, out: &mut Vec<Effect>) {
        let first = self.end_of(number).saturating_add(self.params.ask_us);
        let (due, times) =
            self.rounds.entry(number).or_default().asked.get(word).copied().unwrap_or((first, 0));
        if times >= most {
            return;
        }
        if now < due {
            return self.look_at(due);
        }
        let next = now.saturating_add(self.params.ask_us);
        self.rounds.entry(number).or_default().asked.insert(*word, (next, times.saturating_add(1)));
        self.look_at(next);
        let lot = self.lots.hash_one((
            number,
            word.level(),
            word.index(),
            times,
            self.me.shard.index(),
            self.me.replica.0,
        ));
        out.extend(self.partner(word, lot).map(|to| Effect::Send(to, Message::Ask(*word, number))));
    }

    /// Someone who may know how `word` stands: a partner in the triangle above it.
    fn partner(&self, word: &ShardAddress, lot: u64) -> Option<NodeId> {
        let above = word.parent()?;
        let mut all = self.network.partners(self.me);
        all.retain(|partner| is_in(&partner.shard, &above));
        let chosen = lot.checked_rem(u64::try_from(all.len()).ok()?)?;
        all.get(usize::try_from(chosen).ok()?).copied()
    }
}

/// A triangle as genesis has it.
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
