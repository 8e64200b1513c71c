//! Kills the whole network with `kill -9` at random moments and restarts it from the same state, twenty times or as
//! often as `scripts/crash` demands.

use crate::support::load::{Crash, crash_cycles, crashes};
use crate::support::net::{Rng, seed, turn};
use std::process::Command;

/// The kernel survives: what was written is there, synced or not.
struct ProcessOnly;

impl Crash for ProcessOnly {
    fn attach(&mut self, _: &mut Command) {}
    fn after_kill(&mut self) {}
}

#[test]
fn kills_lose_nothing() {
    let _turn = turn();
    let rng = Rng(seed("kills_lose_nothing", 20));
    let state = tempfile::tempdir().unwrap();
    crash_cycles("kill -9", &state.path().join("net"), crashes(20), rng, 1200, &mut ProcessOnly);
}
