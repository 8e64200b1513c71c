//! Checks that fuel bounds a program's time, and that its length bounds its memory.
//!
//! Each module is published and called as in a shard. The modules are those of [`COSTLY`], written
//! by hand, and valid random ones (`generated`). Upgrades are measured too.
//!
//! | what | bound |
//! | --- | --- |
//! | CPU time for a unit of the shard's fuel | [`RATIO_MAX`] times that of a plain loop |
//! | memory that a published module keeps | its price, 256 KiB + 16 × its length |
//! | memory during a call | 512 KiB, and 48 bytes for a unit of fuel |

mod generated;
mod stopwatch;

use crate::memory::{kept, most_held};
use smt_attacks::{COSTLY, START, Source, WORK, described};
use smt_ledger::objects::{MAX_FUEL, Trial, built_in, compiled_cost, program_hash};
use smt_types::{Address, ShardAddress};
use std::fmt;
use stopwatch::cpu_ns;

/// The bound is 5 ns a fuel on a machine where the plain loop takes 0.28 ns. As a ratio, it holds
/// on slower machines too.
pub const RATIO_MAX: f64 = 18.0;

/// A plain loop that is faster still does not lower the bound: tail calls speed it up more on some
/// processors, and the host's work on none.
const PLAIN_NS_MIN: f64 = 5.0 / RATIO_MAX;

/// Noise only ever adds time, so the best run counts. Work that seems too slow is run up to so many
/// times.
const RUNS_MAX: usize = 30;

/// The cases that are not one module.
const UPGRADES: [&str; 3] = ["compared-types", "dropped-fields", "saved-state"];

/// What a case has taken.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// The name that [`Meter::measure`] takes.
    pub name: String,
    /// Time for a unit of fuel relative to the plain loop: of the registry's call, and of the
    /// program's work.
    pub ratios: [f64; 2],
    /// The fuel of that work.
    pub fuel: u64,
    /// The memory that the module keeps, and the most during the call, as shares of their bounds.
    pub memory: [f64; 2],
}

impl Measured {
    /// Whether all is within its bound.
    #[must_use]
    pub fn is_bounded(&self) -> bool {
        self.ratios.iter().all(|ratio| *ratio <= RATIO_MAX)
            && self.memory.iter().all(|share| *share <= 1.0)
    }

    /// Whether the program has used at least half of a call's fuel.
    #[must_use]
    pub fn has_worked(&self) -> bool {
        self.fuel >= MAX_FUEL / 2
    }
}

impl fmt::Display for Measured {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Measured { name, ratios: [registry, work], fuel, memory } = self;
        let [kept, held] = memory.map(|share| share * 100.0);
        write!(
            f,
            "{name:<24} registry {registry:4.1}×, work {work:4.1}× ({fuel:7} fuel), keeps \
             {kept:3.0} %, holds {held:3.0} %"
        )?;
        if self.is_bounded() {
            Ok(())
        } else {
            write!(f, ": BROKEN. Again: scripts/fuzz programs --input {name}")
        }
    }
}

/// The names of the cases that are written by hand.
pub fn written() -> impl Iterator<Item = String> {
    COSTLY.iter().map(|(name, _)| *name).chain(UPGRADES).map(str::to_owned)
}

/// Measures cases against the plain loop.
#[derive(Debug)]
pub struct Meter {
    plain: (Trial, Address),
    is_timed: bool,
}

impl Default for Meter {
    fn default() -> Meter {
        let mut trial = Trial::default();
        let additions = "(local.set $i (i32.add (local.get $i) (i32.const 1)))".repeat(1_000);
        let object = deploy(
            &mut trial,
            &Source::new(&[(WORK, &format!("(loop $l {additions} (br $l))"))]).module(),
        );
        Meter { plain: (trial, object), is_timed: true }
    }
}

fn deploy(trial: &mut Trial, module: &[u8]) -> Address {
    let program = trial.publish(module).unwrap();
    trial.create(&program).unwrap()
}

/// The time for a unit of fuel, of work on a copy of `trial` that returns its fuel.
fn ns_per_fuel(trial: &Trial, work: impl Fn(&mut Trial) -> u64) -> f64 {
    let (mut trial, begin) = (trial.clone(), cpu_ns());
    let fuel = work(&mut trial);
    (cpu_ns() - begin) / fuel as f64
}

impl Meter {
    /// A meter that measures only memory, and reports all ratios as zero. Times mean nothing unless
    /// all code is optimised.
    #[must_use]
    pub fn of_memory() -> Meter {
        Meter { is_timed: false, ..Meter::default() }
    }

    /// The plain loop's time for a unit of fuel, in one run, but at least [`PLAIN_NS_MIN`].
    #[must_use]
    pub fn plain_ns(&self) -> f64 {
        ns_per_fuel(&self.plain.0, |trial| trial.call(self.plain.1, WORK, &[]).1).max(PLAIN_NS_MIN)
    }

    /// Measures a case of [`written`], or the random module of a number. `None` if there is no such
    /// case.
    #[must_use]
    pub fn measure(&self, name: &str) -> Option<Measured> {
        let measured = match COSTLY.iter().find(|(other, _)| *other == name) {
            Some((_, module)) => self.module(name, &module()),
            None if UPGRADES.contains(&name) => self.upgrade(name),
            None => self.module(name, &generated::module(name.parse().ok()?)),
        };
        Some(Measured { name: name.to_owned(), ..measured })
    }

    /// Runs the work and the plain loop by turns, so that both meet the same conditions.
    fn ratio(&self, trial: &Trial, work: impl Fn(&mut Trial) -> u64) -> f64 {
        if !self.is_timed {
            return 0.0;
        }
        let (mut best, mut plain) = (f64::MAX, f64::MAX);
        for run in 1..=RUNS_MAX {
            (best, plain) = (best.min(ns_per_fuel(trial, &work)), plain.min(self.plain_ns()));
            if run >= 2 && best <= RATIO_MAX * plain {
                break;
            }
        }
        best / plain
    }

    fn module(&self, name: &str, module: &[u8]) -> Measured {
        let mut trial = Trial::default();
        let publish = trial.upload(module);
        let publishing = self.ratio(&trial, |trial| publish(trial).1);
        let ((outcome, _), kept) = kept(|| publish(&mut trial));
        assert!(outcome.is_ok(), "{name} is refused: {:?}", smt_ledger::objects::describe(module));
        let [object, other] = [(); 2].map(|()| trial.create(&program_hash(module)).unwrap());
        // Only some have this method.
        drop(trial.call(object, START, &[]));
        let arguments = [other.0, built_in(ShardAddress::ROOT).0].concat();
        let work = |trial: &mut Trial| trial.call(object, WORK, &arguments).1;
        let (fuel, held) = most_held(|| work(&mut trial.clone()));
        // Memory costs a unit for 16 bytes. When it grows, the old bytes and room for twice as many
        // are there at once.
        let bounds = [compiled_cost(module.len() as u64), (512 << 10) + 48 * fuel];
        let memory = [kept as f64 / bounds[0] as f64, held as f64 / bounds[1] as f64];
        let working = self.ratio(&trial, |trial| {
            work(trial);
            trial.budget_fuel
        });
        Measured { ratios: [publishing, working], fuel, memory, ..Measured::default() }
    }

    fn upgrade(&self, name: &str) -> Measured {
        let with_fields = |first: char| {
            let fields = (0..64).map(|field| format!("{first}{field:063}")).collect();
            Source { fields, ..Source::new(&[]) }.module()
        };
        let [old, new] = match name {
            "compared-types" => ["u8", "i8"].map(|of| {
                described(&format!(r#"{{"tuple":[{}"u8"]}}"#, format!(r#""{of}","#).repeat(6_400)))
            }),
            "dropped-fields" => ['a', 'b'].map(with_fields),
            _ => {
                [smt_attacks::empty_values().module(), Source::new(&[(0, "unreachable")]).module()]
            }
        };
        let mut trial = Trial::default();
        let (object, program) = (deploy(&mut trial, &old), trial.publish(&new).unwrap());
        (0..2).for_each(|_| drop(trial.call(object, WORK, &[])));
        let beginning = self.ratio(&trial, |trial| trial.upgrade(&object, &program).1);
        let fuel =
            trial.upgrade(&object, &program).0.map_or(0, |_| trial.clone().finish_upgrade(object));
        let steps =
            if fuel == 0 { 0.0 } else { self.ratio(&trial, |trial| trial.finish_upgrade(object)) };
        Measured { ratios: [beginning, steps], fuel, ..Measured::default() }
    }
}
