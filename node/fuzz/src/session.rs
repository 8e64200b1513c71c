//! Runs a target.

use crate::Target;
use crate::memory::most_held;
use crate::mutate::{Random, mutate};
use std::collections::BTreeSet;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

/// Longest time for one input in optimised code. The machine may be busy with other things.
pub const TIME_MAX: Duration = Duration::from_secs(20);

/// Most inputs that are altered further.
const POOL_MAX: usize = 4096;

/// An input that breaks a decoder.
#[derive(Debug)]
pub struct Broken {
    /// The target.
    pub target: &'static str,
    /// The input.
    pub input: Vec<u8>,
    /// What it did.
    pub what: String,
}

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Broken { target, input, what } = self;
        write!(f, "{target}: {what}\n  again: scripts/fuzz {target} --input {}", hex::encode(input))
    }
}

/// Counts of a session.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tally {
    /// Inputs.
    pub runs: u64,
    /// Those that were taken.
    pub taken: u64,
    /// The longest time that one took.
    pub slowest: Duration,
    /// The most bytes held for one.
    pub held: usize,
}

/// One target's inputs and answers so far.
#[derive(Debug)]
pub struct Session {
    /// The target.
    pub target: &'static Target,
    /// What it has seen.
    pub tally: Tally,
    pool: Vec<Vec<u8>>,
    known: BTreeSet<String>,
    random: Random,
    time_max: Duration,
}

impl Session {
    /// Runs the inputs of `corpus` as they are. No input of this session may take longer than
    /// `time_max`.
    ///
    /// # Errors
    /// [`Broken`].
    pub fn new(
        target: &'static Target,
        corpus: Vec<Vec<u8>>,
        seed: u64,
        time_max: Duration,
    ) -> Result<Session, Box<Broken>> {
        // What targets share is made when one first needs it, and does not belong to the first
        // input.
        drop(catch_unwind(|| (target.read)(&[])));
        let (pool, known) = (Vec::new(), BTreeSet::new());
        let mut session = Session {
            target,
            tally: Tally::default(),
            pool,
            known,
            random: Random(seed),
            time_max,
        };
        for input in corpus {
            session.run(&input)?;
            session.pool.push(input);
        }
        Ok(session)
    }

    /// Different answers so far.
    #[must_use]
    pub fn answers(&self) -> usize {
        self.known.len()
    }

    /// Runs one altered input.
    ///
    /// # Errors
    /// [`Broken`].
    pub fn step(&mut self) -> Result<(), Box<Broken>> {
        let input = mutate(&mut self.random, &self.pool, self.target.bytes_max);
        if self.run(&input)? && self.pool.len() < POOL_MAX {
            self.pool.push(input);
        }
        Ok(())
    }

    /// Runs one input; whether its answer is a new one.
    fn run(&mut self, input: &[u8]) -> Result<bool, Box<Broken>> {
        let target = self.target;
        let broken =
            |what: String| Box::new(Broken { target: target.name, input: input.to_vec(), what });
        let started = Instant::now();
        let (answer, held) = most_held(|| catch_unwind(AssertUnwindSafe(|| (target.read)(input))));
        let took = started.elapsed();
        let answer = answer.map_err(|panic| {
            let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
            let text = text.or_else(|| panic.downcast_ref::<String>().cloned());
            broken(format!("a panic: {}", text.unwrap_or_default()))
        })?;
        let held_max = target.held_max + 64 * input.len();
        if held > held_max {
            return Err(broken(format!(
                "{held} bytes are held for an input of {}, at most {held_max} should be",
                input.len()
            )));
        }
        if took > self.time_max {
            return Err(broken(format!("it takes {} s", took.as_secs())));
        }
        let tally = &mut self.tally;
        tally.runs += 1;
        tally.taken += u64::from(answer.is_ok());
        tally.slowest = tally.slowest.max(took);
        tally.held = tally.held.max(held);
        // Without the numbers in it: they differ from input to input.
        let (Ok(text) | Err(text)) = answer;
        let plain: String =
            text.chars().filter(|letter| !letter.is_ascii_digit()).take(200).collect();
        Ok(self.known.insert(plain))
    }
}
