//! Kills the whole network with `kill -9` at random moments and restarts it from the same state,
//! eight times or as often as `scripts/test crash` demands.

use crate::support::load::{crash_cycles, crashes};
use crate::support::net::{Rng, seed, turn};

#[test]
#[ignore = "slow: scripts/test networks"]
fn kills_lose_nothing() {
    let _turn = turn();
    let rng = Rng(seed("kills_lose_nothing", 20));
    let state = tempfile::tempdir().unwrap();
    crash_cycles("kill -9", &state.path().join("net"), crashes(8), rng, 1200, None);
}
