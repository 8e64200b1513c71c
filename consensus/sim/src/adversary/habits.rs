//! The habits that a seed draws for an adversary. Each seed enables only a few, because moves get
//! in each other's way (Groce et al., "Swarm Testing", ISSTA 2012).

use super::Powers;
use super::forger::{Name, Taste};
use super::messages::KINDS;
use crate::random::Random;
use smt_types::ReplicaIndex;

/// Kinds of messages that act on the same state. An attack mostly needs several of them together,
/// so a seed favours one topic. Any other kind is drawn too, but less often.
pub type Topic = &'static [Name];

const PAYMENTS: Topic = &["Batch", "Certificate"];
const SLOTS: Topic = &["Batch", "Certificate", "Applied", "Contested", "Report", "Excerpt"];
const CUTS: Topic = &["Report", "Proposal", "CutVote"];
const LOG: Topic = &["Operations", "Entry", "LogVote", "Standing"];
const CREDITS: Topic = &["Credits", "Chain"];
const HEADERS: Topic = &["HeaderSignature", "Header", "Credits"];

/// The topics that liars may withhold as a whole.
pub const TOPICS: [Topic; 4] = [SLOTS, CUTS, LOG, HEADERS];

pub(super) fn draw_topic(powers: &Powers, shards: usize, random: &mut Random) -> Topic {
    let has_sequencer = powers.keys.contains_key(&ReplicaIndex(0));
    if shards > 1 && random.chance(600) {
        CREDITS
    } else if random.chance(if has_sequencer { 500 } else { 50 }) {
        LOG
    } else {
        random.pick(&[PAYMENTS, PAYMENTS, SLOTS, SLOTS, CUTS])
    }
}

/// What happens to a message on its way to a recipient, unless it simply passes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Move {
    Drop,
    /// Holds it back until the next multiple of so many microseconds.
    Hoard(u64),
    /// Alters it, in one way for all recipients.
    Alter,
    /// Alters it anew for each recipient.
    Scatter,
    /// Changes only its stamp, which makes a second record that is as valid as the first.
    Equivocate,
    /// Sends it, and an altered copy after it.
    Double,
}

/// A move, and the messages and recipients that it hits.
#[derive(Debug)]
pub(super) struct Filter {
    pub(super) action: Move,
    pub(super) kinds: Vec<Name>,
    /// The seats that it hits, one bit for each.
    seats: u64,
    /// The chance that it hits one of those, in permille.
    chance: u64,
    pub(super) taste: Taste,
}

impl Filter {
    /// `broad` is the chance that it hits all recipients alike, in permille.
    fn draw(kinds: Vec<Name>, broad: u64, replicas: usize, random: &mut Random) -> Filter {
        let hoard = Move::Hoard(random.pick(&[100, 450, 1_000, 1_900, 3_100, 11_000]) * 1_000);
        let moves = [Move::Drop, Move::Drop, hoard, hoard, Move::Alter, Move::Alter, Move::Alter];
        let action = random
            .pick(&[&moves[..], &[Move::Scatter, Move::Double], &[Move::Equivocate]].concat());
        let (all, one) = ((1 << replicas) - 1, 1 << random.index(replicas));
        let some = random.below(all);
        let (seats, chance) = if random.chance(broad) {
            (all, 1_000)
        } else {
            random.pick(&[(one, 1_000), (one, 1_000), (some, 1_000), (all, 330)])
        };
        Filter { action, kinds, seats, chance, taste: Taste::default() }
    }

    /// Draws the filters for what the liars' replicas send.
    pub(super) fn draw_all(topic: Topic, replicas: usize, random: &mut Random) -> Vec<Filter> {
        let count = random.pick(&[0, 1, 2, 3, 5]);
        let draw = |_| {
            let share = random.pick(&[0, 0, 150, 400, 1_000]);
            let mut kinds: Vec<_> =
                KINDS.iter().copied().filter(|_| random.chance(share)).collect();
            kinds.extend([random.pick(topic), random.pick(topic)]);
            Filter::draw(kinds, 500, replicas, random)
        };
        (0..count).map(draw).collect()
    }

    /// Does the same to all messages of one kind that go to these seats.
    pub(super) fn always(action: Move, kind: Name, seats: u64) -> Filter {
        Filter { action, kinds: vec![kind], seats, chance: 1_000, taste: Taste::default() }
    }

    pub(super) fn hits(&self, seat: ReplicaIndex, random: &mut Random) -> bool {
        self.seats >> seat.0 & 1 == 1 && random.chance(self.chance)
    }
}

/// What the adversary does of its own accord.
#[derive(Clone, Copy, Debug)]
pub(super) enum Deed {
    /// Sends a new message of this kind.
    Invent(Name),
    /// Sends a remembered message of this kind.
    Replay(Name),
    /// Gives a new message of this kind to the liars' own replicas, which check no signatures. They
    /// then tell all the lies that follow from it, and these fit each other.
    Delude(Name),
    /// Submits payments as a client.
    Pay,
    /// Submits calls as a client.
    Call,
}

/// A deed that the adversary repeats.
#[derive(Debug)]
pub(super) struct Habit {
    pub(super) deed: Deed,
    /// The mean time between two rounds, in microseconds.
    pub(super) pause_us: u64,
    /// How often the deed is done in one round. A high number makes a flood.
    pub(super) burst: u64,
    /// How many more rounds there are. A lie that is told once is not spoilt by the next.
    pub(super) rounds: u64,
    /// The kind of message whose arrival a round waits for.
    pub(super) cue: Option<Name>,
    /// Whether the messages go to another shard.
    pub(super) is_abroad: bool,
    pub(super) filters: Vec<Filter>,
    pub(super) due_at: u64,
    pub(super) taste: Taste,
}

impl Habit {
    pub(super) fn draw_all(
        topic: Topic,
        powers: &Powers,
        replicas: usize,
        random: &mut Random,
    ) -> Vec<Habit> {
        let mut deeds = Vec::new();
        let zeal = if powers.keys.is_empty() { 0 } else { random.pick(&[0, 2, 3, 3, 3]) };
        for &kind in KINDS {
            let chance = zeal * if topic.contains(&kind) { 300 } else { 20 };
            deeds.extend([chance, chance / 4].map(|chance| (Deed::Invent(kind), chance)));
            deeds.push((Deed::Replay(kind), zeal * 10));
            if powers.deludes {
                deeds.push((Deed::Delude(kind), chance));
            }
        }
        if !powers.accounts.is_empty() {
            let chance = if powers.keys.is_empty() { 800 } else { 300 };
            deeds.extend([(Deed::Pay, chance); 2]);
            deeds.extend(powers.signs_calls.then_some((Deed::Call, chance / 3)));
        }
        deeds.retain(|(_, chance)| random.chance(*chance));
        deeds.into_iter().map(|(deed, _)| Habit::draw(deed, replicas, random)).collect()
    }

    fn draw(deed: Deed, replicas: usize, random: &mut Random) -> Habit {
        let (cue, mut filters) = match deed {
            Deed::Invent(kind) | Deed::Replay(kind) | Deed::Delude(kind) => {
                let count = random.pick(&[0, 0, 0, 0, 1, 1, 2]);
                (
                    kind,
                    (0..count).map(|_| Filter::draw(vec![kind], 200, replicas, random)).collect(),
                )
            }
            Deed::Pay | Deed::Call => ("Batch", Vec::new()),
        };
        // Deceiving one member leaves a quorum for the original, so that both versions matter.
        if matches!(deed, Deed::Invent(_)) && random.chance(350) {
            filters.push(Filter::always(Move::Equivocate, cue, 1 << random.index(replicas)));
        }
        let cues = [cue, cue, "Vote", "Report", "Proposal", "ViewChange", "HeaderSignature"];
        let (pause_ms, burst) = random.pick(&[
            (80, 1),
            (80, 1),
            (170, 1),
            (170, 1),
            (600, 1),
            (600, 3),
            (1_500, 6),
            (4_000, 40),
        ]);
        Habit {
            deed,
            pause_us: pause_ms * 1_000,
            burst,
            rounds: if random.chance(if matches!(deed, Deed::Delude(_)) { 600 } else { 100 }) {
                1
            } else {
                u64::MAX
            },
            cue: random.chance(150).then(|| random.pick(&cues)),
            is_abroad: random.chance(50),
            filters,
            due_at: 0,
            taste: Taste::default(),
        }
    }
}
