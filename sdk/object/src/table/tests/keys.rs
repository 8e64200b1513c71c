//! The order of every type of key; ranges, prefixes and pages.

use core::fmt::Debug;
use core::ops::{Bound, RangeBounds};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::*;

#[derive(Data, Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Id(i16);

#[derive(Data, Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Named<T> {
    name: String,
    value: Option<T>,
}

#[derive(Data, Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Leased { by: String, until: u8 },
    Waiting,
    Done(Vec<u8>),
    Failed,
}

fn stage(random: &mut Random) -> Stage {
    let leased = Stage::Leased { by: random.text(), until: random.byte() };
    let done = Stage::Done(random.many(Random::byte));
    random.pick(&[leased, Stage::Waiting, done, Stage::Failed])
}

/// Makes the same changes to a map and to its model, and hands both to `compare`.
fn with_model<K: Data + Ord + Clone>(
    key: fn(&mut Random) -> K,
    compare: impl Fn(&mut Random, &Map<K, u32>, Vec<(K, u32)>),
) {
    for seed in 0..20 {
        in_call(|| {
            let (random, mut map, mut model) =
                (&mut Random::new(seed), old::<Map<K, u32>>("map"), BTreeMap::new());
            for step in 0..40 {
                let (key, other) = (key(random), key(random));
                assert_eq!(map.get(&key), model.insert(key.clone(), step));
                map.insert(&key, &step);
                assert_eq!(map.contains(&other), model.remove(&other).is_some());
                map.remove(&other);
                assert_eq!(map.len() as usize, model.len());
            }
            compare(random, &map, model.into_iter().collect());
        });
    }
}

fn range_of<K: Clone>(random: &mut Random, key: fn(&mut Random) -> K) -> (Bound<K>, Bound<K>) {
    let mut end = || {
        let ends = [Bound::Included(key(random)), Bound::Excluded(key(random)), Bound::Unbounded];
        random.pick(&ends)
    };
    (end(), end())
}

fn agrees<K: Data + Ord + Clone + Debug>(key: fn(&mut Random) -> K) {
    with_model(key, |random, map, model| {
        check(map.keys(), model.iter().map(|(key, _)| key.clone()));
        let range = range_of(random, key);
        check(map.range(range.clone()), model.into_iter().filter(|(key, _)| range.contains(key)));
    });
}

#[test]
fn every_type_of_key_has_the_order_of_a_btree_map() {
    macro_rules! integers {
        ($($type:ident)+) => { $(agrees(|random| random.integer($type::BITS) as $type);)+ };
    }
    integers!(u8 u16 u32 u64 u128 i8 i16 i32 i64 i128);
    agrees(Random::letter);
    agrees(Random::text);
    agrees(stage);
    agrees(|random| {
        (random.pick(&[true, false]), (), random.text(), Box::new(Id(random.integer(16) as i16)))
    });
    agrees(|random| Address(core::array::from_fn(|_| random.byte())));
    agrees(|random| [random.byte(), random.byte()]);
    agrees(|random| [stage(random), stage(random)]);
    agrees(|random| random.maybe(|random| random.maybe(|random| random.integer(128))));
    agrees(|random| random.maybe(|random| random.pick(&[true, false])));
    agrees(|random| Named { name: random.text(), value: random.maybe(stage) });
    agrees::<Vec<u8>>(|random| random.many(Random::byte));
    agrees::<Vec<VecDeque<_>>>(|random| {
        random.many(|random| random.many(|random| random.maybe(Random::byte)))
    });
    agrees::<BTreeSet<_>>(|random| random.many(Random::text));
    agrees::<BTreeMap<_, _>>(|random| random.many(|random| (random.byte(), stage(random))));
}

#[test]
fn an_enum_is_a_key_only_if_its_discriminants_ascend() {
    macro_rules! is_key {
        ($(#[$repr:meta])? { $($variants:tt)* }) => {{
            #[derive(Data)]
            $(#[$repr])?
            enum Key { $($variants)* }
            is_ordered(<(u8, Option<Key>)>::TYPE)
        }};
    }
    assert!(is_key!({ A = -5, B, C = 1 << 4, D = Self::C as isize + 2 }));
    assert!(is_key!(#[repr(u64)] { A, B(u8) = 1 << 40, C = u64::MAX }));
    assert!(!is_key!({ Ace = 14, Two = 2, Three }));
    assert!(!is_key!(#[repr(i8)] { A(u8), B = -1 }));
}

#[test]
fn prefixes_select_whole_parts_or_the_start_of_a_string() {
    type Parts = (u8, Vec<u8>, String);
    let key = |random: &mut Random| {
        (random.byte(), random.many::<_, Vec<u8>>(Random::byte), random.text())
    };
    with_model(key, |random, map, model| {
        let those = |keep: &dyn Fn(&Parts) -> bool| {
            model.iter().filter(|(key, _)| keep(key)).cloned().collect::<Vec<_>>().into_iter()
        };
        let (((a, b, _), _), range) = (random.pick(&model), range_of(random, Random::byte));
        check(map.prefix(a), those(&|key| key.0 == a));
        check(map.prefix((a, &b)), those(&|key| key.0 == a && key.1 == b));
        check(map.starts_with((a, &b, "")), those(&|key| key.0 == a && key.1 == b));
        check(
            map.starts_with((a, &b[..b.len() / 2])),
            those(&|key| key.0 == a && key.1.starts_with(&b[..b.len() / 2])),
        );
        check(map.range(range), those(&|key| range.contains(&key.0)));
        check(map.prefix(&a).range((a, &b)..), those(&|key| key.0 == a && key.1 >= b));
    });
}

#[test]
fn literals_stand_for_the_parts_of_a_key() {
    in_call(|| {
        let mut map = old::<Map<(u8, String, i64, Vec<u8>), ()>>("map");
        map.insert(&(1, "a".into(), -2, b"xyz".into()), &());
        assert_eq!(
            [b"xy", b"yz"].map(|start| map.starts_with((1, "a", -2, start)).count()),
            [1, 0]
        );
    });
}

/// The command line and the explorer decode the same bytes in their tests.
#[test]
fn a_key_has_the_documented_bytes() {
    let key = (
        -300,
        24u8,
        "a\0".to_owned(),
        [9u8],
        None::<u8>,
        true,
        Stage::Waiting,
        Stage::Done(vec![1]),
    );
    let expected = b"\x07\x66\xfe\xd4\x98\x18\x05a\x01\x01\0\x06\x01\x09\x01\x03\x08\x81\0\x08\x82\x04\x01\x02\0\0\0";
    assert_eq!(
        key::bytes_of::<(i32, _, _, _, _, _, _, _), (key::Parts<0>, key::Owned)>(&key),
        expected
    );
}

#[test]
fn long_keys_and_forged_cursors_stay_inside_the_query() {
    in_call(|| {
        let (mut map, long) = (old::<Map<String, ()>>("m"), "b".repeat(999));
        let keys = ["a", "b", &long[..251], "c"].map(str::to_owned);
        keys.iter().for_each(|key| map.insert(key, &()));
        assert!(!map.contains(&long) && map.starts_with(&long).next().is_none());
        check(map.keys().range(..&long), keys[..3].iter().cloned());
        check(map.keys().range(&long..), keys[3..].iter().cloned());
        check(map.keys().starts_with(&keys[2]), keys[2..3].iter().cloned());
        let cursors = [&b""[..], b"\0", b"\x05a\0", b"\x05b", b"\x05c\0", &[255; 999]]
            .map(|bytes| Some(bytes.to_vec()));
        for (after, until) in
            cursors.iter().flat_map(|after| cursors.iter().map(move |until| (after, until)))
        {
            for query in [map.keys(), map.keys().rev()] {
                let page = query.starts_with("b").page(PageRange {
                    after: after.clone(),
                    until: until.clone(),
                    limit: 9,
                });
                assert!(page.items.iter().all(|key| key.starts_with('b')));
            }
        }
    });
}

#[test]
fn pages_end_before_a_limit_does_and_lose_nothing() {
    let (user, map) = (Address([1; 32]), || old::<Map<u32, ()>>("map"));
    let mut object = Local::<Empty>::new(user);
    for start in (0..6_000).step_by(300) {
        object.by(user, |_| (start..start + 300).for_each(|key| map().insert(&key, &())));
    }
    // Cut by the number of items, by bytes, and by fuel.
    for (step, bytes, most) in [(1, 0, 1_000), (100, 50_000, 2), (5_999, 0, 1)] {
        let (mut range, mut found) = (PageRange::first(u32::MAX), Vec::new());
        loop {
            let query =
                || map().keys().filter(|key| key % step == 0).map(|key| (key, vec![0u8; bytes]));
            let page = object.get(|_| query().page(range.clone())).map(|(key, _)| key);
            assert!(page.items.len() <= most);
            found.extend(page.items);
            range.after = page.next;
            if range.after.is_none() {
                break;
            }
        }
        assert!(found.into_iter().eq((0..6_000).step_by(step as usize)));
    }
    assert_eq!(
        object.get(|_| map().keys().page(PageRange::first(0))),
        Page { items: vec![], next: Some(vec![]) }
    );
}
