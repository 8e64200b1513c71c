//! For benchmarks, and for tests of programs that cause trouble.

use core::hint::black_box;
use smt_object::*;

#[shared_object]
pub struct Scores {
    scores: Map<u32, u32>,
}

#[shared_object]
impl Scores {
    #[mutator(1)]
    pub fn add(&mut self, player: u32, points: u32) -> u32 {
        let score = self.scores.get(&player).unwrap_or(0) + points;
        self.scores.insert(&player, &score);
        score
    }

    #[getter(2)]
    pub fn first(&self, count: u32) -> Vec<(u32, u32)> {
        self.scores.iter().take(count as usize).collect()
    }

    /// Makes a large map.
    #[mutator(3)]
    pub fn fill(&mut self, from: u32, count: u32) {
        (from..from + count).for_each(|player| self.scores.insert(&player, &player));
    }

    #[getter(4)]
    pub fn integers(&self, rounds: u32) -> u64 {
        (0..u64::from(rounds)).fold(1, |sum, round| sum ^ (sum << 7) ^ (sum >> 9) ^ round)
    }

    #[getter(5)]
    pub fn floats(&self, rounds: u32) -> f64 {
        (0..rounds).fold(1.0, |sum, round| (sum * 1.5 + f64::from(round)).sqrt())
    }

    /// Panics from index 3 on.
    #[getter(6)]
    pub fn panics(&self, index: u32) -> u32 {
        [1, 2, 3][index as usize]
    }

    #[getter(7)]
    pub fn endless(&self) {
        while black_box(true) {}
    }

    #[getter(8)]
    pub fn deep(&self, depth: u32) -> u32 {
        let frame = black_box([depth; 64]);
        if depth == 0 { 0 } else { self.deep(depth - 1) + frame[3] }
    }

    /// Asks for more memory than there is.
    #[getter(9)]
    pub fn greedy(&self) {
        (0..1_000_000).for_each(|_| drop(black_box(Vec::<u8>::with_capacity(1 << 20))));
    }

    /// A getter that writes.
    #[getter(10)]
    pub fn writes(&self) {
        old::<Map<u32, u32>>("scores").insert(&1, &1);
    }

    /// Slow for its fuel: each division waits for the one before.
    #[getter(11)]
    pub fn divisions(&self, rounds: u32) -> u64 {
        (1..=u64::from(rounds)).fold(u64::MAX, |sum, round| (u64::MAX - sum) / round + sum % (round + 7))
    }

    /// Slow for its fuel: each read misses the processor's caches.
    #[getter(12)]
    pub fn jumps(&self, rounds: u32) -> u32 {
        let far = vec![1u32; 1 << 20];
        let index = |at: u32, round: u32| (at.wrapping_mul(0x9e37_79b1) ^ round.wrapping_mul(0x85eb_ca6b)) >> 12;
        (0..rounds).fold(0, |at, round| far[index(at, round) as usize] + at)
    }

    /// Slow for its fuel: one instruction copies a megabyte.
    #[getter(13)]
    pub fn copies(&self, rounds: u32) -> u32 {
        let (from, mut to) = (vec![1u8; 1 << 20], vec![0u8; 1 << 20]);
        (0..rounds as usize).for_each(|round| to[round..].copy_from_slice(black_box(&from[round..])));
        to[77].into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    #[test]
    fn players_are_listed_by_number() {
        let mut scores = Local::<Scores>::new(user(1));
        scores.by(user(1), |scores| scores.fill(250, 50));
        assert_eq!(scores.by(user(1), |scores| scores.add(7, 5)), 5);
        assert_eq!(scores.get(|scores| scores.first(3)), [(7, 5), (250, 250), (251, 251)]);
        assert_eq!(scores.get(|scores| scores.first(100)).last(), Some(&(299, 299)));
    }
}
