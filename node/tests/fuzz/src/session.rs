//! Runs one target on its corpus, and on mutations of the corpus that `bolero` generates.
//!
//! Purely random bytes would fail a decoder's first check. So `bolero` generates edits of valid
//! inputs instead.

use crate::memory::most_held;
use crate::{Answer, Target, corpus};
use bolero::TypeGenerator;
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

/// The time limit for one input in optimised code. It is generous, because the machine may be busy.
pub const TIME_MAX: Duration = Duration::from_secs(20);

/// The maximum number of inputs that are kept for further mutation.
const POOL_MAX: usize = 4096;

/// Runs a target on one input, and returns the decoder's answer.
///
/// # Panics
/// If the decoder panics, or exceeds its memory or `time_max`. The message has the command that
/// repeats the run.
pub fn check(target: &Target, input: &[u8], time_max: Duration) -> Answer {
    let again = || format!("again: scripts/fuzz {} --input {}", target.name, hex::encode(input));
    let started = Instant::now();
    let (answer, held) = most_held(|| catch_unwind(|| (target.read)(input)));
    let answer = answer.unwrap_or_else(|_| panic!("the decoder panics\n{}", again()));
    let held_max = target.held_max + 64 * input.len();
    assert!(held <= held_max, "the decoder holds {held} bytes (limit {held_max})\n{}", again());
    assert!(started.elapsed() <= time_max, "the decoder takes too long\n{}", again());
    answer
}

/// The state of the search for an input that breaks one target.
#[derive(Debug)]
pub struct Session {
    target: &'static Target,
    time_max: Duration,
    /// The inputs to mutate: the corpus, and the first input that got each kind of answer.
    pool: Vec<Vec<u8>>,
    /// The kinds of answer so far. Their number shows how much of the decoder has been reached.
    pub answers: BTreeSet<String>,
    /// The number of inputs so far.
    pub runs: usize,
}

impl Session {
    /// Starts a session by running the target's corpus unchanged. It panics as [`check`] does.
    #[must_use]
    pub fn new(target: &'static Target, time_max: Duration) -> Session {
        let corpus = corpus::read(target.name);
        // Targets build their shared state on first use, and some only once an input has decoded.
        // That must not count against an input, so each runs once without being measured.
        for input in &corpus {
            drop(catch_unwind(|| (target.read)(input)));
        }
        let valid = corpus.iter().filter(|input| check(target, input, time_max).is_ok()).count();
        assert!(valid > 0, "the corpus of {} has no valid input", target.name);
        Session { target, time_max, pool: corpus, answers: BTreeSet::new(), runs: 0 }
    }

    /// Runs up to `count` mutated inputs, for at most `time`. It panics as [`check`] does.
    pub fn mutate(&mut self, count: usize, time: Duration) {
        let mut session = AssertUnwindSafe(self);
        bolero::check!()
            .with_iterations(count)
            .with_test_time(time)
            // A mutation cannot be shrunk, because its meaning changes as the pool grows.
            .with_shrink_time(Duration::ZERO)
            .with_type()
            .for_each(move |mutation: &Mutation| session.run(mutation));
    }

    fn run(&mut self, mutation: &Mutation) {
        let mut input = mutation.apply(&self.pool);
        input.truncate(self.target.bytes_max);
        let (Ok(text) | Err(text)) = check(self.target, &input, self.time_max);
        self.runs += 1;
        // Drop the digits, because they differ between answers of the same kind.
        let kind = text.chars().filter(|letter| !letter.is_ascii_digit()).take(200).collect();
        if self.pool.len() < POOL_MAX && self.answers.insert(kind) {
            self.pool.push(input);
        }
    }
}

/// A choice of an input, and edits at positions in it. All indices wrap around.
#[derive(Debug, TypeGenerator)]
struct Mutation {
    input: usize,
    first: (usize, Edit),
    /// Half of all mutations have no further edits, because a decoder stops at the first error.
    more: Option<[Option<(usize, Edit)>; 5]>,
}

#[derive(Debug, TypeGenerator)]
enum Edit {
    FlipBit(u8),
    SetByte(u8),
    /// Changes a byte by at most three, which makes a length slightly wrong.
    Nudge(#[generator(-3..=3)] i8),
    /// Writes 2^`power` or one less, as an integer of 2^`width` bytes.
    SetBoundary {
        width: u8,
        power: u8,
        is_less: bool,
    },
    Truncate,
    Delete(#[generator(1..=16)] usize),
    /// Inserts up to 2^`length` bytes of another input.
    Insert {
        other: usize,
        from: usize,
        length: u8,
    },
    /// Replaces up to 2^`length` bytes with those at the same position in another input.
    Cross {
        other: usize,
        length: u8,
    },
}

impl Mutation {
    fn apply(&self, pool: &[Vec<u8>]) -> Vec<u8> {
        let pick = |index: usize| &pool[index % pool.len()];
        let mut bytes = pick(self.input).clone();
        for (at, edit) in [&self.first].into_iter().chain(self.more.iter().flatten().flatten()) {
            let at = at % (bytes.len() + 1);
            let old = bytes.get(at).copied().unwrap_or(0);
            let piece = |other, from: usize, length: u8| {
                let rest = &pick(other)[from % (pick(other).len() + 1)..];
                rest[..rest.len().min(1 << (length % 14))].to_vec()
            };
            let overwrite = |new: Vec<u8>| (new.len(), new);
            let (removed, inserted) = match *edit {
                Edit::FlipBit(bit) => overwrite(vec![old ^ (1 << (bit % 8))]),
                Edit::SetByte(byte) => overwrite(vec![byte]),
                Edit::Nudge(by) => overwrite(vec![old.wrapping_add_signed(by)]),
                Edit::SetBoundary { width, power, is_less } => {
                    let width = 1 << (width % 4);
                    let value = (1u128 << (power % (8 * width + 1))) - u128::from(is_less);
                    overwrite(value.to_le_bytes()[..usize::from(width)].to_vec())
                }
                Edit::Truncate => (bytes.len(), Vec::new()),
                Edit::Delete(count) => (count, Vec::new()),
                Edit::Insert { other, from, length } => (0, piece(other, from, length)),
                Edit::Cross { other, length } => overwrite(piece(other, at, length)),
            };
            bytes.splice(at..bytes.len().min(at + removed), inserted);
        }
        bytes
    }
}
