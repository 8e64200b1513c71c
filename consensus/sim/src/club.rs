//! A program that spends gas in every way that an object can. It takes little time to run, because
//! it burns fuel in code that it skips.

use crate::random::Random;
use crate::trader::Call;
use smt_attacks::{Source, while_fuel};
use std::sync::LazyLock;

/// Makes the caller a member. No other program of the simulator has a method with this id or the
/// next.
pub const JOIN: u32 = 40;

/// Dismisses the caller.
pub const LEAVE: u32 = 41;

/// Does nothing.
pub const REST: u32 = 42;

/// Uses [`BURNT`] fuel.
pub const BURN: u32 = 43;

/// Schedules one [`BURN`].
pub const PLAN: u32 = 44;

/// Sends its own object a message for [`PLAN`], and declares 20 million gas for it.
pub const SEND: u32 = 45;

/// Schedules [`BURN`] five times a second, for ever.
pub const START: u32 = 46;

/// Takes payments.
const RECEIVE: u32 = 47;

/// The fuel of [`BURN`], about.
pub const BURNT: u64 = 8_000_000;

/// The compiled program.
pub static MODULE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let name = |is_member| {
        format!(
            "(call $caller (i32.const 64)) (call $sponsor (i32.const 64) (i32.const {is_member}))"
        )
    };
    let schedule = |every_ms| {
        format!(
            "(drop (call $schedule (i64.const 0) (i64.const {every_ms}) (i32.const {BURN}) \
             (i32.const 0) (i32.const 0)))"
        )
    };
    let skipped =
        format!("(block (br_if 0 (local.get 0)) {})", "(drop (call $fuel))".repeat(3_000));
    let send = format!(
        "(call $object (i32.const 64)) (call $send (i32.const 64) (i32.const {PLAN}) (i32.const \
         0) (i32.const 0))
        (call $declare_gas (i64.const 20000000))"
    );
    let methods: [(u32, &str); 8] = [
        (JOIN, &name(1)),
        (LEAVE, &name(0)),
        (REST, ""),
        (BURN, &while_fuel(10_000_000 - BURNT, &skipped)),
        (PLAN, &schedule(0)),
        (SEND, &send),
        (START, &schedule(200)),
        (RECEIVE, ""),
    ];
    Source { name: "Club".into(), receiver: Some(RECEIVE), ..Source::new(&methods) }.module()
});

/// Any call but [`START`].
pub fn any(random: &mut Random) -> Call {
    (random.pick(&[JOIN, LEAVE, REST, BURN, BURN, PLAN, SEND]), Vec::new())
}
