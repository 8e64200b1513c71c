//! Contested slots: every schedule of two rounds for one slot and for two, and some longer ones for
//! nine replicas. `smt-sim slots` goes a round deeper.

use smt_sim::slots::{Found, Space, Start, every, some};

fn is_whole(found: &Found) {
    for (schedule, (name, what)) in &found.failed {
        println!("{schedule:?}: {name}: {what}");
    }
    assert!(found.failed.is_empty());
    assert!(found.kept > 0, "{found:?}");
}

#[test]
fn contested_slots_get_free_under_every_short_schedule() {
    let mut void = 0;
    for slots in [1, 2] {
        let found = every(&Start::new(3, slots, [0, 2]), Space::Replicas, 2, |_, _| {});
        assert_eq!(found.schedules, 44 * 44);
        is_whole(&found);
        void += found.void;
    }
    assert!(void > 0, "no schedule voids a slot: the search is blind");
}

#[test]
fn contested_slots_of_nine_get_free() {
    is_whole(&some(9, 30, 0));
}
