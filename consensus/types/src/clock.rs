//! The protocol's three logical clocks: [`Lamport`], [`DenseTime`] and [`SierpinskiClock`].
//!
//! None of these clocks reads the wall clock: the caller passes microseconds since the Unix epoch.

use crate::ShardAddress;
use crate::codec::invalid;
use borsh::{BorshDeserialize, BorshSerialize};
use std::io::Read;

/// The tolerated clock error, in microseconds. A stamp may be this far ahead of the wall clock and
/// still be accepted, and the clocks of two replicas may differ by this much.
pub const MAX_DRIFT_US: u64 = 5_000_000;

/// The greatest time in a dense timestamp, in microseconds: about the year 294,000. It is half the
/// range of a `u64`, so that a clock can still count beyond it.
pub const MAX_TIME_US: u64 = u64::MAX >> 1;

/// Why a clock could not advance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum ClockError {
    /// The Lamport clock has reached its maximum.
    #[error("Lamport clock is at its end")]
    LamportEnd,
    /// The vector clock and the shards have different numbers of levels, or the clock has no entry
    /// for the other shard.
    #[error("vector clocks of {own} and {other} levels do not fit")]
    Levels {
        /// The number of levels of the vector clock.
        own: usize,
        /// The number of levels in the other shard's address.
        other: usize,
    },
    /// A total of money sent or received no longer fits 128 bits.
    #[error("a cumulative value of the vector clock is at its end")]
    ValueEnd,
}

/// Lamport time. If event a happens before event b, then L(a) < L(b).
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Hash,
    Default,
    BorshSerialize,
    BorshDeserialize,
)]
pub struct Lamport(pub u64);

impl Lamport {
    /// Returns the time of the next local event.
    ///
    /// # Errors
    /// [`ClockError::LamportEnd`] after 2⁶⁴ − 1 events.
    pub fn tick(self) -> Result<Lamport, ClockError> {
        self.0.checked_add(1).map(Lamport).ok_or(ClockError::LamportEnd)
    }
}

/// A *dense timestamp*, which the specification calls D. It comes from a [`HybridClock`], and is
/// unique in the network, totally ordered (field by field), and consistent with causality.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Default, BorshSerialize)]
pub struct DenseTime {
    /// Hybrid time, microseconds since the Unix epoch; at most [`MAX_TIME_US`].
    pub time_us: u64,
    /// Index of the stamping replica's shard.
    pub shard: u32,
    /// The stamping replica's index in its committee.
    pub replica: u8,
    /// Distinguishes the timestamps that one replica makes in the same microsecond.
    pub counter: u32,
}

impl DenseTime {
    /// A timestamp that is lower than any that a clock produces.
    pub const ZERO: DenseTime = DenseTime { time_us: 0, shard: 0, replica: 0, counter: 0 };
}

impl BorshDeserialize for DenseTime {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let time_us = u64::deserialize_reader(reader)?;
        let shard = u32::deserialize_reader(reader)?;
        let replica = u8::deserialize_reader(reader)?;
        let counter = u32::deserialize_reader(reader)?;
        if time_us > MAX_TIME_US {
            return Err(invalid("time of a dense timestamp"));
        }
        Ok(DenseTime { time_us, shard, replica, counter })
    }
}

/// A hybrid logical clock (Kulkarni et al. 2014), which produces dense timestamps.
///
/// The clock remembers the highest timestamp that it has produced or resumed from, and every new
/// timestamp is higher. Normally a new timestamp takes its time from the wall clock. If that would
/// not be high enough, the clock keeps the remembered microsecond and increments the counter.
///
/// The counter cannot help if the remembered timestamp is from a replica with a higher (shard,
/// index), because those fields are compared first. The clock then uses the next microsecond.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HybridClock {
    shard: u32,
    replica: u8,
    floor: DenseTime,
}

impl HybridClock {
    /// Creates the clock of a replica that has not produced any timestamp yet.
    #[must_use]
    pub fn new(shard: u32, replica: u8) -> HybridClock {
        HybridClock { shard, replica, floor: DenseTime::ZERO }
    }

    /// Ensures that later timestamps are above `last`, which may be ahead of the wall clock.
    pub fn resume(&mut self, last: &DenseTime) {
        self.floor = self.floor.max(DenseTime { time_us: last.time_us.min(MAX_TIME_US), ..*last });
    }

    /// Returns the highest timestamp so far.
    #[must_use]
    pub fn last(&self) -> DenseTime {
        self.floor
    }

    /// Returns a new timestamp that is above all earlier ones. `now_us` is the wall clock, in
    /// microseconds since the Unix epoch.
    pub fn stamp(&mut self, now_us: u64) -> DenseTime {
        let time_us = now_us.min(MAX_TIME_US).max(self.floor.time_us);
        let mut stamp = DenseTime { time_us, shard: self.shard, replica: self.replica, counter: 0 };
        if stamp <= self.floor {
            let same = (self.floor.shard, self.floor.replica) == (self.shard, self.replica);
            match self.floor.counter.checked_add(1).filter(|_| same) {
                Some(counter) => stamp.counter = counter,
                // This never saturates, because incoming times are below 2^63 µs and each stamp
                // adds at most 1.
                None => stamp.time_us = self.floor.time_us.saturating_add(1),
            }
        }
        self.floor = stamp;
        stamp
    }
}

/// What a triangle has exchanged with one sibling triangle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Default, BorshSerialize, BorshDeserialize)]
pub struct LevelEntry {
    /// The value sent to the sibling since genesis, in base units.
    pub sent: u128,
    /// The value received from the sibling since genesis, in base units.
    pub received: u128,
    /// The newest epoch whose credits have been consumed from the sibling, as the cuts' proposers
    /// have stated it. Nobody verifies it, so nothing may depend on it.
    pub epoch: u64,
}

impl LevelEntry {
    /// Returns whether no component is above `other`'s.
    #[must_use]
    pub fn le(&self, other: &LevelEntry) -> bool {
        self.sent <= other.sent && self.received <= other.received && self.epoch <= other.epoch
    }
}

/// A *flow*: the money that a triangle has exchanged with a sibling triangle since genesis, in base
/// units.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Flow {
    /// The total sent to the sibling.
    pub sent: u128,
    /// The total received from the sibling.
    pub received: u128,
}

/// A triangle's flows with the rest of the network. Index 0 has the flows with its own two
/// siblings, index 1 those with its parent's siblings, and so on. Levels that the network lacks are
/// zero.
pub type Flows<const LEVELS: usize> = [[Flow; 2]; LEVELS];

/// A shard's vector clock, which the specification calls V. It counts the money that the shard has
/// exchanged with the rest of the network.
///
/// Each level of the tree has one triangle that contains the shard, and that triangle has two
/// siblings. The clock has an entry for each of these siblings, in address order. So in a network
/// of h levels it has 2·h entries. Level 1 is the top level.
///
/// An exchange with another shard is counted in the entry of the sibling that contains that shard.
/// The entry's level is the one at which the two addresses first differ.
///
/// For example, shard `0.1` has entries for the triangles `1` and `2` at level 1, and for the
/// shards `0.0` and `0.2` at level 2. Money that it sends to shard `2.1` is counted in the entry
/// for `2`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default, BorshSerialize)]
pub struct SierpinskiClock {
    /// The two entries of each level, starting with level 1.
    pub levels: Vec<[LevelEntry; 2]>,
}

impl SierpinskiClock {
    /// Creates the all-zero clock that a shard has at genesis, in a network of `level` levels (at
    /// most 9).
    #[must_use]
    pub fn new(level: u8) -> SierpinskiClock {
        SierpinskiClock {
            levels: vec![Default::default(); usize::from(level.min(ShardAddress::MAX_LEVEL))],
        }
    }

    /// Locates the entry that counts `other` in the clock of the shard `own`. Returns the index
    /// into `levels`, and which of the two siblings contains `other`. Returns `None` if the shards
    /// are equal or of different levels.
    #[must_use]
    pub fn position(own: &ShardAddress, other: &ShardAddress) -> Option<(usize, usize)> {
        if own.level() != other.level() {
            return None;
        }
        let parting = (0..own.level()).find(|i| own.trit(*i) != other.trit(*i))?;
        let (ours, theirs) = (own.trit(parting)?, other.trit(parting)?);
        // Of the trits 0, 1 and 2, one is `ours` and the other two are the siblings. The three add
        // up to 3, which gives the sibling that is not `theirs`. `theirs` is the second sibling if
        // it is the greater of the two.
        let left_over = 3u8.checked_sub(ours)?.checked_sub(theirs)?;
        let second = left_over < theirs;
        Some((usize::from(parting), usize::from(second)))
    }

    /// Returns the entry that counts exchanges with `other`, given that this clock belongs to the
    /// shard `own`.
    ///
    /// # Errors
    /// [`ClockError::Levels`] if the shards are equal, or if they and this clock differ in their
    /// number of levels.
    pub fn entry_mut(
        &mut self,
        own: &ShardAddress,
        other: &ShardAddress,
    ) -> Result<&mut LevelEntry, ClockError> {
        let error =
            ClockError::Levels { own: self.levels.len(), other: usize::from(other.level()) };
        if self.levels.len() != usize::from(own.level()) {
            return Err(error);
        }
        let (level, sibling) = Self::position(own, other).ok_or(error)?;
        self.levels.get_mut(level).and_then(|pair| pair.get_mut(sibling)).ok_or(error)
    }

    /// Records that the shard `own`, to which this clock belongs, has sent `value` base units to
    /// the shard `to`.
    ///
    /// # Errors
    /// [`ClockError::Levels`], [`ClockError::ValueEnd`]; the clock is then unchanged.
    pub fn send(
        &mut self,
        own: &ShardAddress,
        to: &ShardAddress,
        value: u128,
    ) -> Result<(), ClockError> {
        let entry = self.entry_mut(own, to)?;
        entry.sent = entry.sent.checked_add(value).ok_or(ClockError::ValueEnd)?;
        Ok(())
    }

    /// Records that the shard `own` has received `value` base units from the shard `from`, whose
    /// credits it has consumed up to `epoch`.
    ///
    /// # Errors
    /// [`ClockError::Levels`], [`ClockError::ValueEnd`]; the clock is then unchanged.
    pub fn receive(
        &mut self,
        own: &ShardAddress,
        from: &ShardAddress,
        value: u128,
        epoch: u64,
    ) -> Result<(), ClockError> {
        let entry = self.entry_mut(own, from)?;
        entry.received = entry.received.checked_add(value).ok_or(ClockError::ValueEnd)?;
        entry.epoch = entry.epoch.max(epoch);
        Ok(())
    }

    /// Returns the money sent and received at the lowest `LEVELS` levels of the tree, in the order
    /// that proofs use: the shard's own siblings come first.
    #[must_use]
    pub fn flows<const LEVELS: usize>(&self) -> Flows<LEVELS> {
        let mut levels = self.levels.iter().rev().copied();
        let flow = |LevelEntry { sent, received, .. }| Flow { sent, received };
        std::array::from_fn(|_| levels.next().unwrap_or_default().map(flow))
    }

    /// Returns whether no component of this clock is above the same component of `other`. Clocks
    /// with different numbers of levels are not comparable.
    #[must_use]
    pub fn le(&self, other: &SierpinskiClock) -> bool {
        self.levels.len() == other.levels.len()
            && self.levels.iter().flatten().zip(other.levels.iter().flatten()).all(|(a, b)| a.le(b))
    }
}

impl BorshDeserialize for SierpinskiClock {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let levels =
            crate::Bounded::<
                [LevelEntry; 2],
                { ShardAddress::MAX_LEVEL as usize }
            >::deserialize_reader(reader)?;
        Ok(SierpinskiClock { levels: levels.into_inner() })
    }
}

#[cfg(test)]
mod tests;
