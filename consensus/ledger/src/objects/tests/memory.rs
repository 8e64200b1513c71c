//! Measures the resident memory of accounts and of objects' entries, with the node's allocator.
//! `docs/operate/limits.md` has the figures.

use super::*;
use crate::ShardLedger;
use smt_attacks::{Source, WORK, while_fuel};
use smt_types::{Amount, Genesis, Limits, LogPoint};

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the current test again in a process of its own, whose allocator keeps no free memory.
fn alone(test: impl FnOnce()) {
    if std::env::var_os("SMT_TEST_ALONE").is_some() {
        return test();
    }
    let mut again = std::process::Command::new(std::env::current_exe().unwrap());
    again.args([
        std::thread::current().name().unwrap(),
        "--exact",
        "--include-ignored",
        "--nocapture",
    ]);
    again.envs([
        ("SMT_TEST_ALONE", "1"),
        ("MIMALLOC_PURGE_DELAY", "0"),
        ("MIMALLOC_ALLOW_THP", "0"),
        ("RAYON_NUM_THREADS", "1"),
    ]);
    let output = again.stderr(std::process::Stdio::inherit()).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"));
}

fn resident_bytes() -> usize {
    let status = std::fs::read_to_string("/proc/self/smaps_rollup").unwrap();
    let kib = status.split_whitespace().skip_while(|word| *word != "Anonymous:").nth(1);
    kib.unwrap().parse::<usize>().unwrap() << 10
}

fn assert_at_most(bytes_max: usize, before: usize, count: usize) {
    let bytes = (resident_bytes() - before) / count;
    eprintln!("{count} take {bytes} bytes each");
    assert!(bytes <= bytes_max);
}

#[test]
fn an_account_takes_260_bytes() {
    alone(|| {
        let genesis = Genesis::development(NetworkId(7), 0, Bounded::default(), Bounded::default());
        let balances =
            (0..1_000_000u32).map(|number| (Address(row_key(&number.to_le_bytes())), Amount(1)));
        let before = resident_bytes();
        let (ledger, _) =
            ShardLedger::with_balances(ShardAddress::ROOT, &genesis, balances).unwrap();
        assert_at_most(260, before, ledger.account_count());
    });
}

/// A program appends to a list, with keys of 8 bytes and values of 16. The live state is always
/// ahead of the cuts.
#[test]
#[ignore = "slow: scripts/test networks"]
fn an_entry_of_24_bytes_takes_266() {
    alone(|| {
        let write = "(i32.store8 (i32.const 7) (local.get $i)) (call $write (i32.const 0) \
                     (i32.const 8) (i32.const 0) (i32.const 16))";
        let source = Source::new(&[(
            WORK,
            &format!("(call $arguments (i32.const 0)) {}", while_fuel(MAX_FUEL - 1_000_000, write)),
        )]);
        let mut trial = Trial::default();
        let program = trial.publish(&source.module()).unwrap();
        let object = trial.create(&program).unwrap();
        let start = (Rules::NEWEST, trial.live.states, LogPoint::default());
        let mut objects =
            Objects::new(ShardAddress::ROOT, Limits::DEVELOPMENT, Epoch(0), start).unwrap();
        // It lacks the object, and only makes the entries.
        let mut world = World::new(Rules::NEWEST);
        let mut before = (0, 0);
        for position in 1..=1_200u64 {
            world.run(vec![world.sign(ANN, object, WORK, &position)]);
            objects.run(&world.entries.pop().unwrap());
            if position.is_multiple_of(20) {
                let end = LogPoint { position: position - 1, entry: Digest::ZERO };
                let mut settlement = objects.settle(end, state::Changes::new());
                objects.enter(&mut settlement, usize::MAX);
                objects.finish(Epoch(position), settlement);
                // Earlier cuts have a bound of their own.
                objects.forget_past();
            }
            // By now the working memory of a cut is there.
            if position == 200 {
                before = (resident_bytes(), objects.live().states.len());
            }
        }
        assert_at_most(266, before.0, objects.live().states.len() - before.1);
    });
}
