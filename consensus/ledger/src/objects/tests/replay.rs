//! The state depends only on the log. Two processes with different pasts run the same logs, which
//! publish, call and upgrade random and damaged modules, and must agree after every entry.
//!
//! The simulator cannot show this, because its replicas share one process, and with it the
//! counters, caches and addresses of all libraries.

use super::quotas::{NONE, PRICES, key};
use super::*;
use arbitrary::Unstructured;
use serde_json::json;
use smt_attacks::binary::{
    CODE, CUSTOM, EXPORTS, FUNCTIONS, Sections, TYPES, instructions, number, sized,
};
use smt_attacks::{Source, WORK, empty_values, long_answers, stray_payments};
use smt_types::{Domain, hash};
use std::collections::BTreeMap;
use std::ops::Range;
use std::process::Command;
use std::sync::LazyLock;
use wasmparser::{ValType, Validator};

/// The environment variable that tells a child process which seeds to run.
const SEEDS: &str = "SMT_TEST_SEEDS";

/// The prefix of the line with a child's results.
const MARK: &str = "replayed ";

/// An empty program, whose description the random modules get, and some that use the host.
static WRITTEN: LazyLock<[Vec<u8>; 4]> = LazyLock::new(|| {
    let empty = Source::new(&[(UPGRADE, ""), (WORK, "")]);
    [empty, empty_values(), long_answers(), stray_payments()].map(|source| source.module())
});

/// Returns a random module with a description, whose methods call its first function.
fn generated(random: &mut Unstructured<'_>) -> arbitrary::Result<Vec<u8>> {
    // Only the features that the engine lacks are off, because they would hide all other defects.
    let config = wasm_smith::Config {
        disallow_traps: random.arbitrary()?,
        min_types: 1,
        min_funcs: 1,
        min_memories: 1,
        // By default, most modules would lack most kinds of section.
        min_globals: random.int_in_range(0..=3)?,
        min_tables: random.ratio(3, 4)?.into(),
        min_element_segments: random.int_in_range(0..=3)?,
        min_data_segments: random.int_in_range(0..=3)?,
        max_imports: random.ratio(1, 8)?.into(),
        max_exports: 0,
        max_memory32_bytes: 256 << 10,
        max_table_elements: 100,
        allow_start_export: false,
        multi_value_enabled: false,
        memory64_enabled: false,
        tail_call_enabled: false,
        exceptions_enabled: false,
        gc_enabled: false,
        simd_enabled: false,
        relaxed_simd_enabled: false,
        threads_enabled: false,
        ..wasm_smith::Config::default()
    };
    let module = wasm_smith::Module::new(config, random)?.to_bytes();
    let Ok(types) = Validator::new().validate_all(&module) else { return Ok(module) };
    let argument = |of: &ValType| match of {
        ValType::Ref(of) if of.is_func_ref() => "ref.null func ".to_owned(),
        ValType::Ref(_) => "ref.null extern ".to_owned(),
        number => format!("{number}.const 1 "),
    };
    let first = types[types.as_ref().core_function_at(0)].unwrap_func();
    let arguments: String = first.params().iter().map(argument).collect();
    let body = instructions(&format!("{arguments} call 0 i32.const 0 return end"));

    let mut sections = Sections::of(&module);
    // This is the type `(i32, i32) -> i32`.
    let of = sections.push(TYPES, b"\x60\x02\x7f\x7f\x01\x7f");
    sections.push(FUNCTIONS, &number(of));
    sections.push(CODE, &sized(&[vec![0], body].concat()));
    let call = number(types.as_ref().function_count() as usize);
    sections.push(EXPORTS, &[sized(b"call"), vec![0], call].concat());
    sections.push(EXPORTS, &[sized(b"memory"), vec![2, 0]].concat());
    sections.0.push((CUSTOM, Sections::of(&WRITTEN[0]).get(CUSTOM).clone()));
    Ok(sections.module())
}

/// Returns a random module or one that uses the host, with up to two bits flipped.
fn damaged(seed: (u64, u8)) -> arbitrary::Result<Vec<u8>> {
    let block = |index: u8| hash::hash_of(Domain::OperationSeed, &(seed, index)).0;
    let noise: Vec<u8> = (0..64).flat_map(block).collect();
    let mut random = Unstructured::new(&noise);
    let changes: [Option<(u16, u16, u8)>; 2] = random.arbitrary()?;
    let module = if random.ratio(1, 8)? {
        random.choose(&*WRITTEN)?.clone()
    } else {
        generated(&mut random)?
    };
    let mut sections = Sections::of(&module);
    // Choosing the section first gives the short sections their share of the damage.
    for (section, at, bit) in changes.into_iter().flatten() {
        let section = usize::from(section) % sections.0.len();
        let content = &mut sections.0[section].1;
        let at = usize::from(at) % content.len();
        content[at] ^= 1 << (bit % 8);
    }
    Ok(sections.module())
}

/// A shard with prices, and a line about each entry that it has run.
struct Replay {
    world: World,
    lines: Vec<String>,
}

impl Replay {
    /// Runs the log of a seed, and returns its lines.
    fn of(seed: u64) -> Vec<String> {
        let mut replay = Replay { world: World::new(Rules::NEWEST), lines: Vec::new() };
        let quota = size::row(&Quota { units: 100, ..Quota::default() });
        replay.world.live.limits.prices = Some(PRICES);
        replay.world.live.apply([(size::quota_key(&key(ANN)), quota)].into());
        let [old, new] = [0, 1].map(|n| replay.publish(&damaged((seed, n)).unwrap_or_default()));
        if let Some(answer) = replay.registry(RegistryMethod::Create, &(old,)) {
            let object = Address(*answer.last_chunk().unwrap());
            drop(replay.call(object, WORK, &NONE));
            drop(replay.registry(RegistryMethod::Upgrade, &(bytes(&object.0), new)));
            (0..2).for_each(|_| drop(replay.call(object, WORK, &NONE)));
        }
        replay.lines
    }

    fn publish(&mut self, module: &[u8]) -> Value {
        let (program, parts) = (bytes(&program_hash(module).0), module.chunks(PART_BYTES));
        for (number, part) in parts.clone().enumerate() {
            self.registry(RegistryMethod::Upload, &(&program, number, bytes(part))).unwrap();
        }
        drop(self.registry(RegistryMethod::Publish, &(&program, parts.len())));
        program
    }

    fn registry(&mut self, method: RegistryMethod, arguments: &impl Serialize) -> Option<Vec<u8>> {
        self.call(self.world.live.registry, method as u32, arguments)
    }

    /// Runs an entry with one operation, followed by steps of any upgrade. Returns its answer.
    fn call(
        &mut self,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> Option<Vec<u8>> {
        let world = &mut self.world;
        world.endow();
        world.fuel = if object == world.live.registry { u64::MAX } else { 200_000 };
        let items = world.with_upgrades(vec![world.sign(ANN, object, method, arguments)]);
        let live::Done { ran, used, .. } = world.live.run(&world.entry(items));
        let shorten =
            |ran: &Ran| (ran.outcome.clone().map(|long| program_hash(&long)), ran.outputs.clone());
        let outcomes: Vec<_> = ran.iter().map(shorten).collect();
        self.lines.push(format!("root {}, {used:?}, {outcomes:?}", root(&world.live.states)));
        ran.into_iter().next()?.outcome.ok()
    }
}

/// Runs the logs of these seeds in a child process, which is the current test started again.
/// Returns the lines of each seed.
fn in_child(seeds: impl Iterator<Item = u64>) -> BTreeMap<u64, Vec<String>> {
    let mut child = Command::new(std::env::current_exe().unwrap());
    child.arg(std::thread::current().name().unwrap());
    child.args(["--exact", "--include-ignored", "--nocapture"]);
    let output = child.env(SEEDS, json!(Vec::from_iter(seeds)).to_string()).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    serde_json::from_str(text.lines().find_map(|line| line.strip_prefix(MARK)).unwrap()).unwrap()
}

/// Compares two processes for each hundred seeds. The second has run other logs before, and takes
/// the seeds in the opposite order.
fn compare_processes(seeds: Range<u64>) {
    if let Some(seeds) = std::env::var_os(SEEDS) {
        let seeds: Vec<u64> = serde_json::from_slice(seeds.as_encoded_bytes()).unwrap();
        let logs: BTreeMap<_, _> = seeds.into_iter().map(|seed| (seed, Replay::of(seed))).collect();
        return println!("\n{MARK}{}", json!(logs));
    }
    let mut unseen = vec!["not a valid module", "does not start", "Trapped", "OutOfFuel"];
    for first in seeds.clone().step_by(100) {
        let end = seeds.end.min(first + 100);
        let used = in_child((first..end + 10).rev());
        for (seed, fresh) in in_child(first..end) {
            for (fresh, used) in fresh.iter().zip(&used[&seed]) {
                assert_eq!(fresh, used, "seed {seed}");
                unseen.retain(|end| !fresh.contains(end));
            }
        }
    }
    assert!(unseen.is_empty(), "no call has ended with {unseen:?}");
}

#[test]
fn processes_with_different_pasts_agree_on_roots_outcomes_and_gas() {
    // For seed 525, the engine's error has a counter of the process.
    compare_processes(500..540);
}

#[test]
#[ignore = "slow: scripts/test networks"]
fn processes_with_different_pasts_agree_on_many_modules() {
    compare_processes(0..1_000);
}
