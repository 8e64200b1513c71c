//! The map against the standard library's.

use super::*;
use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};

/// xorshift64.
struct Random(u64);

impl Random {
    fn pick<T: Copy>(&mut self, choices: &[T]) -> T {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        choices[usize::try_from(self.0 >> 33).unwrap() % choices.len()]
    }

    /// Keys repeat, and many are prefixes of others.
    fn key(&mut self, prefixes: &[usize]) -> Vec<u8> {
        let mut key = vec![self.pick(&[0, 7]); self.pick(prefixes)];
        key.extend((0..self.pick(&[0, 1, 2, 4, 6, 9, 20])).map(|_| self.pick(&[0, 7, 255])));
        key
    }
}

/// Checks the shape below a node.
fn height(node: &Node, is_root: bool, page_max: usize) -> usize {
    match node {
        Node::Leaf(page) => {
            assert!((is_root || page.weight() > 0) && page.weight() <= page_max);
            0
        }
        Node::Branch(branch) => {
            assert!(
                (is_root || !node.is_small())
                    && (2..=CHILDREN_MAX).contains(&branch.children.len())
            );
            assert_eq!(branch.bounds.len() + 1, branch.children.len());
            let heights: Vec<_> =
                branch.children.iter().map(|child| height(child, false, page_max)).collect();
            assert!(heights.iter().all(|height| *height == heights[0]));
            heights[0] + 1
        }
    }
}

fn row<'a>((key, value): (&Vec<u8>, &'a Arc<[u8]>)) -> Row<'a> {
    (key.clone(), value)
}

#[test]
fn a_map_and_its_copies_agree_with_a_model_while_it_grows_and_empties() {
    // Only a damaged store has keys that are longer than a page.
    for (seed, prefixes) in
        [(1, [0, 0, 1]), (2, [0, 32, 33]), (3, [8, 32, 268]), (4, [0, 500, 2_000])]
    {
        let (mut random, mut map, mut model, mut copies) =
            (Random(seed), Map::new(), BTreeMap::new(), Vec::new());
        for step in 0u32.. {
            let mut key = random.key(&prefixes);
            assert_eq!(map.get_shared(&key).as_ref(), model.get(&key));
            assert!(map.starting_at(&key).take(3).eq(model.range(key.clone()..).take(3).map(row)));
            assert_eq!(
                map.after(&key).next(),
                model.range((Excluded(key.clone()), Unbounded)).next().map(row)
            );
            assert!(map.before(&key).take(3).eq(model.range(..key.clone()).rev().take(3).map(row)));
            if step >= 12_000 {
                let Some((present, _)) = model.range(key..).chain(&model).next() else { break };
                key = present.clone();
            }
            let value = step
                .to_le_bytes()
                .into_iter()
                .cycle()
                .take(random.pick(&[0, 1, 24, 64, 65, 255, 256]));
            let value = (random.pick(&[true, true, true, false]) == (step < 12_000))
                .then(|| value.collect());
            map.set(&key, value.as_ref());
            assert_eq!(map.get(&key), value.as_deref());
            match value {
                Some(value) => model.insert(key, value),
                None => model.remove(&key),
            };
            assert_eq!(map.len(), model.len());
            if step.is_multiple_of(1_000) {
                copies.push((map.clone(), model.clone()));
            }
        }
        assert_eq!((height(&map.root, true, 0), map.iter().count()), (0, 0));
        let page_max = PAGE_BYTES + 2 * prefixes[2];
        assert!(copies.iter().map(|(map, _)| height(&map.root, true, page_max)).max() >= Some(3));
        assert!(
            copies
                .iter()
                .all(|(map, model)| map.before(&[255; 32]).eq(model.iter().rev().map(row)))
        );
        assert!(copies.iter().all(|(map, model)| map.iter().eq(model.iter().map(row))));
    }
}

#[test]
fn ranges_include_both_ends_and_long_values_are_shared() {
    let long: Arc<[u8]> = [1; 65].into();
    let map: Map = ["a", "b", "ba", "c", "ca"].into_iter().map(|key| (key, long.clone())).collect();
    let key = |(key, _)| String::from_utf8(key).unwrap();
    assert!(map.between(b"b", b"c").map(key).eq(["b", "ba", "c"]));
    assert!(map.with_prefix("b").map(key).eq(["b", "ba"]));
    assert!(Arc::ptr_eq(&map.get_shared(b"ba").unwrap(), &long));
}
