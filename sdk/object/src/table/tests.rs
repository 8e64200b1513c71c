//! Tables against the standard library's ordered collections.

#![allow(dead_code, reason = "only a module exports the description of its object")]

mod indexes;
mod keys;

use super::*;
use crate::test::Local;
use crate::{Address, Data, Result, Row, ensure, old, shared_object};

#[shared_object]
struct Empty {}

/// Runs code as one call of a new object.
fn in_call<T>(act: impl FnOnce() -> T) -> T {
    let mut result = None;
    Local::<Empty>::new(Address([1; 32])).by(Address([1; 32]), |_| result = Some(act()));
    result.unwrap()
}

/// xorshift64. The SDK has no dependencies for tests, because it is copied into new projects.
struct Random(u64);

impl Random {
    fn new(seed: u64) -> Self {
        println!("seed {seed}");
        Random(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    fn below(&mut self, end: u32) -> u32 {
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 >> 32) as u32 % end
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len() as u32) as usize].clone()
    }

    /// Integers lie around powers of two, where their length changes. Cast them to the type that
    /// you need.
    fn integer(&mut self, bits: u32) -> i128 {
        let power =
            [self.below(bits), self.below(bits) / 8 * 8, bits - 1].map(|shift| 1i128 << shift);
        let near = self.pick(&[&power[..], &[0, 24]].concat());
        near.wrapping_mul(self.pick(&[1, -1])).wrapping_add(self.pick(&[-2, -1, 0, 1]))
    }

    fn many<T, C: FromIterator<T>>(&mut self, one: impl Fn(&mut Self) -> T) -> C {
        (0..self.below(4)).map(|_| one(self)).collect()
    }

    fn byte(&mut self) -> u8 {
        self.pick(&[0, 1, 2, 255])
    }

    fn letter(&mut self) -> char {
        self.pick(&['\0', '\u{1}', '\u{2}', 'a', 'é', '\u{ffff}', char::MAX])
    }

    fn text(&mut self) -> String {
        self.many(Self::letter)
    }

    fn maybe<T>(&mut self, one: impl Fn(&mut Self) -> T) -> Option<T> {
        (self.below(4) > 0).then(|| one(self))
    }
}

/// Checks a query in both directions: as an iterator, in pages, and in pages with both ends fixed.
#[track_caller]
fn check<K: Clone, T: Data + Clone + PartialEq + core::fmt::Debug>(
    mut query: Query<K, T>,
    expected: impl Iterator<Item = T>,
) {
    let mut expected: Vec<T> = expected.collect();
    for limit in [3, 4] {
        assert_eq!(query.clone().collect::<Vec<_>>(), expected);
        assert_eq!(query.clone().next_back().as_ref(), expected.last());
        let mut after = None;
        for items in expected.chunks(limit as usize) {
            let page = query.clone().page(PageRange { after: after.clone(), until: None, limit });
            let fixed =
                query.clone().page(PageRange { after, until: page.next.clone(), limit: 99 });
            assert_eq!((&page.items[..], &fixed.items[..], fixed.next), (items, items, None));
            after = page.next;
        }
        assert_eq!(after, None);
        query = query.rev();
        expected.reverse();
    }
}
