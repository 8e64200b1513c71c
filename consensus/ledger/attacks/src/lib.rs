//! Programs that try to exhaust a shard. Tests run each alone, and `smt-bench hostile` runs all at
//! once.

pub mod binary;
mod costly;
pub mod floats;
mod source;

pub use costly::{COSTLY, Costly, ED25519, P256, described};
pub use source::{Source, data, while_fuel};

/// In the programs below, the method that schedules [`WORK`] to repeat for ever.
pub const START: u32 = 1;

/// The method that does the harm.
pub const WORK: u32 = 2;

/// Keeps the seed at 96. It makes keys and addresses that no other call has.
const SEED: &str = "(call $seed (i32.const 96))";

/// A new key of 16 bytes at 96.
const NEW_KEY: &str =
    "(i32.store (i32.const 100) (local.get $i)) (i32.store8 (i32.const 96) (i32.const 9))";

/// A new address of an object that does not exist, at 96.
const NEW_ADDRESS: &str = "(i32.store (i32.const 100) (local.get $i))
    (i64.store (i32.const 112) (i64.xor (i64.load (i32.const 96)) (i64.const -1)))
    (i64.store (i32.const 120) (i64.xor (i64.load (i32.const 104)) (i64.const -1)))";

/// A program whose [`START`] schedules `work` four times for every millisecond. It accepts
/// payments.
#[must_use]
pub fn repeating(work: &str) -> Source {
    let start = "(drop (call $schedule (i64.const 0) (i64.const 1) (i32.const 2) (i32.const 0) \
                 (i32.const 0)))";
    Source { receiver: Some(3), ..Source::new(&[(START, &start.repeat(4)), (WORK, work), (3, "")]) }
}

/// The same with 64 KiB that do not compress, at 1,024.
fn with_noise(pages: u32, work: &str) -> Source {
    let next = |x: &u64| Some(x.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1));
    let noise: Vec<u8> =
        std::iter::successors(Some(1), next).map(|x| x.to_be_bytes()[0]).take(1 << 16).collect();
    Source { pages, more: data(1_024, &noise), ..repeating(&format!("{SEED} {work}")) }
}

/// Uses all its fuel for additions.
#[must_use]
pub fn plain_loop() -> Source {
    repeating(&while_fuel(
        10_000,
        &"(local.set $i (i32.add (local.get $i) (i32.const 1)))".repeat(1_000),
    ))
}

/// Each call uses 2 million units of fuel or answers 32 KiB, depending on its object's address.
/// After `end_ms` it cancels its schedule.
#[must_use]
pub fn greedy_until(end_ms: u64) -> Source {
    let cancel: String = (1..=4).map(|call| format!("(call $cancel (i64.const {call}))")).collect();
    // Skipped code costs fuel and no time, which keeps simulations quick.
    let burn = while_fuel(
        8_000_000,
        &format!("(block (br_if 0 (local.get 0)) {})", "(drop (call $fuel))".repeat(300)),
    );
    repeating(&format!(
        "(call $object (i32.const 64)) (if (i64.gt_u (call $time) (i64.const {end_ms})) (then \
         {cancel})
            (else (if (i32.and (i32.load8_u (i32.const 79)) (i32.const 1)) (then {burn})
                (else (call $answer (i32.const 1024) (i32.const 32768))))))"
    ))
}

/// Writes values of 64 KiB under new keys.
#[must_use]
pub fn large_values() -> Source {
    let write = "(call $write (i32.const 96) (i32.const 16) (i32.const 1024) (i32.const 65536))";
    with_noise(2, &while_fuel(670_000, &format!("{NEW_KEY} {write}")))
}

/// Overwrites 64 values of 64 KiB again and again, so that its state changes and does not grow.
#[must_use]
pub fn overwrites() -> Source {
    let write = "(i64.store (i32.const 1024) (i64.load (i32.const 104))) (i32.store8 (i32.const \
                 96) (i32.const 9))
        (i32.store8 (i32.const 97) (i32.and (i32.add (i32.load (i32.const 97)) (i32.const 1)) \
                 (i32.const 63)))
        (call $write (i32.const 96) (i32.const 2) (i32.const 1024) (i32.const 65536))";
    with_noise(2, &while_fuel(670_000, write))
}

/// Writes empty values under new keys.
#[must_use]
pub fn empty_values() -> Source {
    let write = "(call $write (i32.const 96) (i32.const 16) (i32.const 0) (i32.const 0))";
    repeating(&[SEED, &while_fuel(6_000, &format!("{NEW_KEY} {write}"))].concat())
}

/// Answers 256 KiB and emits 64 KiB. Its state stays empty, but replicas store outcomes.
#[must_use]
pub fn long_answers() -> Source {
    let copy =
        |at: u32| format!("(memory.copy (i32.const {at}) (i32.const 1024) (i32.const 65536))");
    let answer = "(call $answer (i32.const 1024) (i32.const 262144))
        (call $emit (i32.const 0) (i32.const 0) (i32.const 1024) (i32.const 65536))";
    with_noise(5, &[&[66_560, 132_096, 197_632].map(copy).concat(), answer].concat())
}

/// Sends messages of `bytes` to addresses without an object.
#[must_use]
pub fn stray_messages(bytes: u32) -> Source {
    let send =
        format!("(call $send (i32.const 96) (i32.const 1) (i32.const 0) (i32.const {bytes}))");
    repeating(&[SEED, &while_fuel(40_000, &format!("{NEW_ADDRESS} {send}"))].concat())
}

/// Sends `count` messages in each call, and declares `gas` for each. They go to `to`, or else to
/// addresses without an object.
#[must_use]
pub fn mailings(
    to: Option<&[u8; 32]>,
    method: u32,
    arguments: &[u8],
    gas: u64,
    count: u64,
) -> Source {
    let (seed, address) = if to.is_some() { ("", "") } else { (SEED, NEW_ADDRESS) };
    let work = format!(
        "{seed} (loop $again {address}
            (call $send (i32.const 96) (i32.const {method}) (i32.const 1024) (i32.const {}))
            (call $declare_gas (i64.const {gas}))
            (br_if $again (i32.lt_u (local.tee $i (i32.add (local.get $i) (i32.const 1))) \
         (i32.const {count}))))",
        arguments.len()
    );
    Source {
        more: [data(96, to.unwrap_or(&[0; 32])), data(1_024, arguments)].concat(),
        ..repeating(&work)
    }
}

/// Pays 1 to addresses without an object. It needs a balance.
#[must_use]
pub fn stray_payments() -> Source {
    let pay = "(call $pay (i32.const 96) (i64.const 1) (i32.const 0) (i32.const 0))";
    repeating(&[SEED, &while_fuel(30_000, &format!("{NEW_ADDRESS} {pay}"))].concat())
}

/// Grows its memory to 8 MiB, and calls [`WORK`] of `next`. It reads the time, so no node can cache
/// its answer.
#[must_use]
pub fn memory_chain(next: &[u8; 32]) -> Source {
    let work = "(drop (call $time)) (drop (memory.grow (i32.const 127)))
        (drop (call $invoke (i32.const 0) (i32.const 2) (i32.const 0) (i32.const 0)))";
    Source { more: data(0, next), ..repeating(work) }
}

/// Each of its branches moves 32 values for one unit of fuel. Networks refuse it.
#[must_use]
pub fn wide_branches() -> Source {
    let open = format!("block (result{}) i32.const 0 ", " i64".repeat(32)).repeat(1_000);
    let body =
        [open, "i64.const 1 ".repeat(32), " br 0 end".repeat(1_000), " drop".repeat(32)].concat();
    repeating(&while_fuel(10_000, &body))
}

/// 124 KB that would compile to 70 MB, because each branch of two bytes becomes 32 copies. Networks
/// refuse it.
#[must_use]
pub fn compile_bomb() -> Source {
    let results = format!("(result{})", " i32".repeat(32));
    let (calls, branches) = (" call $r".repeat(1_900), " br_if 0".repeat(60_000));
    Source {
        more: format!("(func $r {results} unreachable) (func {results} {calls} {branches} br 0)"),
        ..repeating("")
    }
}

/// Recurses with so many `locals` until the engine's stack is full.
#[must_use]
pub fn deep_stack(locals: usize) -> Source {
    Source {
        more: format!("(func $f (local{}) (call $f))", " i64".repeat(locals)),
        ..repeating("(call $f)")
    }
}
