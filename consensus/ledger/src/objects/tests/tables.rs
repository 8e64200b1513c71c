//! Tables in real modules: upgrades of their indexes, live pages, and prices.

use super::*;

/// An object of `sdk/fixtures/jobs` with 1,000 jobs. Each has the id after its number.
fn jobs() -> (World, Address) {
    let mut world = World::new(Rules::OBJECTS);
    let jobs = world.create("jobs");
    for start in (0..1_000).step_by(200) {
        world.call::<()>(ANN, jobs, 1, &(start, start + 200, 0));
    }
    (world, jobs)
}

const FIRST_THREE: (((), (), u32),) = (((), (), 3),);

fn best(world: &World, jobs: Address) -> Vec<u32> {
    world.read::<(Vec<u32>, Value)>(jobs, 3, &FIRST_THREE).0
}

/// Runs a whole upgrade, and returns its error.
fn upgrade(world: &mut World, jobs: Address, program: Digest) -> String {
    let (before, mut most_calls) = (best(world, jobs), 0);
    world.registry(ANN, RegistryMethod::Upgrade, &(bytes(&jobs.0), bytes(&program.0))).unwrap();
    while let Some(upgrade) = world.live.instance(&jobs).unwrap().upgrade {
        assert!(upgrade.is_open() || best(world, jobs) == before, "getters keep the old index");
        if let Step::Index { calls, .. } = upgrade.step {
            most_calls = calls;
        }
        world.run(Vec::new());
    }
    assert!(most_calls > 0, "filling takes several steps");
    world.live.instance(&jobs).unwrap().error
}

fn sizes(world: &World, jobs: Address) -> [usize; 3] {
    let entries = world.live.entries(&jobs, &[], usize::MAX);
    let prefixes =
        ["by_due", "ranked", "by_name"].map(|name| [b"jobs\0\xff", name.as_bytes()].concat());
    prefixes.map(|prefix| entries.iter().filter(|(key, _)| key.starts_with(&prefix)).count())
}

#[test]
fn an_upgrade_builds_and_drops_indexes_or_changes_nothing() {
    let (mut world, jobs) = jobs();
    let (first, second) = (program_hash(&module("jobs")), world.publish(&module("jobs2")).unwrap());
    world.call::<()>(ANN, jobs, 1, &(5, 6, 0));
    let before = world.live.entries(&jobs, &[], usize::MAX);
    assert_eq!(
        upgrade(&mut world, jobs, second),
        "two rows of `jobs` have the same `name`, but `by_name` is unique"
    );
    assert!(world.live.entries(&jobs, &[], usize::MAX) == before);

    world.call::<()>(ANN, jobs, 2, &(1_001,));
    assert_eq!(upgrade(&mut world, jobs, second), "");
    assert_eq!((sizes(&world, jobs), best(&world, jobs)), ([0, 501, 1_000], vec![778, 1, 3]));

    // The first version has no `upgrade` method.
    assert_eq!(upgrade(&mut world, jobs, first), "");
    assert_eq!((sizes(&world, jobs), best(&world, jobs)), ([501, 1_000, 0], vec![1_000, 999, 998]));
    let fill = world.try_call(
        ANN,
        jobs,
        crate::objects::tables::FILL_INDEX,
        &(bytes(b"jobs\0\xffranked\0"), bytes(b"")),
    );
    assert_eq!(fill.unwrap_err().cause, Cause::UnknownMethod);
}

#[test]
fn large_rows_exhaust_neither_a_page_nor_an_upgrade() {
    let mut world = World::new(Rules::OBJECTS);
    let jobs = world.create("jobs");
    for start in (720..840).step_by(12) {
        world.call::<()>(ANN, jobs, 1, &(start, start + 12, 60_000));
    }
    let (items, next): (Vec<u32>, Value) = world.read(jobs, 3, &(((), (), 1_000),));
    assert!((10..120).contains(&items.len()) && next.is_bytes());
    let second = world.publish(&module("jobs2")).unwrap();
    assert_eq!(upgrade(&mut world, jobs, second), "");
}

#[test]
fn a_watched_page_wakes_only_for_its_own_range() {
    let (mut world, jobs) = jobs();
    let (earlier, page) =
        (world.live.ran(), world.live.query(&jobs, 3, &cbor(&FIRST_THREE), 0, None).unwrap());
    // As texts, 1000 is among the first names, and 9999 the last.
    for (number, is_unchanged) in [(1_000, true), (9_999, false)] {
        world.call::<()>(ANN, jobs, 1, &(number, number + 1, 0));
        assert_eq!(world.live.change_log().is_unchanged(earlier, &page.reads), is_unchanged);
    }
}

/// The figures of `docs/build/tables.md`.
#[test]
fn tables_cost_about_what_the_book_says() {
    let (mut world, jobs) = jobs();
    let prices: Vec<u64> = world.call(ANN, jobs, 4, &[0u8; 0]);
    let book = [5_000, 5_000, 8_000, 15_000, 29_000, 28_000];
    assert!(
        prices.iter().zip(book).all(|(price, book)| price.abs_diff(book) < book / 4),
        "{prices:?}"
    );
}

#[test]
fn pages_in_both_directions_have_exactly_the_entries_with_their_prefix() {
    let (world, jobs) = jobs();
    let all = world.live.entries(&jobs, &[], usize::MAX);
    let whole_key = &all.first().unwrap().0;
    for prefix in [&b""[..], b"jobs\0", b"jobs\0\xff", b"\0", b"\xff", whole_key] {
        for is_descending in [false, true] {
            let mut wanted: Vec<_> =
                all.iter().filter(|(key, _)| key.starts_with(prefix)).cloned().collect();
            if is_descending {
                wanted.reverse();
            }
            let mut selection = crate::objects::Selection {
                prefix,
                after: &[],
                is_descending,
                count: 70,
                bytes: usize::MAX,
            };
            for page in wanted.chunks(selection.count) {
                assert!(world.live.select(&jobs, selection) == page, "{selection:?}");
                selection.after = &page.last().unwrap().0;
            }
            assert_eq!(world.live.select(&jobs, selection), []);
        }
    }
}
