//! Replicas whose key runs twice: a triad forks with one and names it, a committee of nine bears
//! two. `smt-sim twins` tries all schedules of the triad and two million of the nine.

use smt_sim::twins::{Net, every, misbehaving, some};

/// In the first round everybody hears everybody, so a value is prepared. Then comes every schedule
/// of four more rounds.
#[test]
fn one_twin_forks_a_triad_and_is_named() {
    let net = Net::new(3, 1);
    let mut forks = 0;
    for first in 0..8 {
        let found = every(&net, 5, &[first]);
        assert_eq!(found.schedules, 8u64.pow(4));
        assert_eq!(found.failed, Vec::<Vec<u32>>::new(), "smt-sim twins 3 1 SCHEDULE plays one");
        forks += found.forks;
    }
    assert!(forks > 0, "no schedule forks: the search is blind");
}

#[test]
fn no_twin_no_fork() {
    let found = every(&Net::new(3, 0), 6, &[]);
    assert_eq!((found.schedules, found.forks), (4u64.pow(6), 0));
    assert!(found.decided > 0);
}

#[test]
fn nine_bear_two_twins_and_name_five() {
    let found = some(&Net::new(9, 2), 7, 4_096, 8, 1);
    assert_eq!(found.forks, 0, "{found:?}");
    assert!(found.decided > 0);
    // Five twins, each with one half on either side, and two honest nodes beside them: chance
    // hardly ever draws that.
    let mut net = Net::new(9, 5);
    (0..2).for_each(|_| net.round(0b1_1111_0000_0110));
    assert!(net.is_forked());
    assert_eq!(misbehaving(&net).len(), 5);
}
