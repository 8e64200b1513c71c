//! The state of a triangle of shards in one round, and how three of them make one.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::clock::{LevelEntry, SierpinskiClock};
use smt_types::crypto::Field;
use smt_types::hash::{self, Domain};
use smt_types::hierarchy::node_above;
use smt_types::message::NodeId;
use smt_types::{
    Checker, Committee, DenseTime, Digest, Epoch, ShardAddress, Signature, Signer, SnapshotHeader,
};

/// A triangle in one round. A shard is the smallest triangle. 134 bytes and 80 a level.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Summary {
    /// The triangle.
    pub triangle: ShardAddress,
    /// The round.
    pub round: u64,
    /// Root over its shards' headers, as in the global root.
    pub root: Field,
    /// Sum of its shards' balances.
    pub supply: u128,
    /// Sent between its shards and not received yet.
    pub in_flight: u128,
    /// Received between its shards, where the cut has only an older header of the sender. Zero if
    /// nothing is open.
    pub early: u128,
    /// Exchanged with the siblings of this triangle (last) and of every one above it.
    pub outside: SierpinskiClock,
    /// The smallest epoch of a shard in it.
    pub epoch: Epoch,
    /// The newest stamp in it.
    pub dense: DenseTime,
    /// How many of its parts may have newer headers of that round: silent shards, shards whose time
    /// is ahead, triangles nobody answered for.
    pub open: u32,
}

impl Summary {
    /// A shard that stands in `round` with `header`.
    #[must_use]
    pub fn of(round: u64, header: &SnapshotHeader) -> Summary {
        Summary {
            triangle: header.shard,
            round,
            root: header.poseidon(),
            supply: u128::from(header.supply.0),
            in_flight: 0,
            early: 0,
            outside: header.levels.clone(),
            epoch: header.epoch,
            dense: header.dense,
            open: 0,
        }
    }

    /// The triangle that three siblings make. Parts of earlier rounds stand in for what is not
    /// known. `None` if they are not the three parts of one triangle, in order, up to that round.
    /// Sums never make it fail: false ones show in [`Summary::total`]. Cost: one hash of three
    /// elements.
    #[must_use]
    pub fn fold(round: u64, parts: &[Summary; 3]) -> Option<Summary> {
        let [first, second, third] = parts;
        let triangle = first.triangle.parent()?;
        for (trit, part) in (0u8..).zip(parts) {
            if triangle.child(trit) != Some(part.triangle)
                || part.round > round
                || !part.is_well_formed()
            {
                return None;
            }
        }
        let mut all = Summary {
            triangle,
            round,
            root: node_above(&[first.root, second.root, third.root]),
            supply: 0,
            in_flight: 0,
            early: 0,
            outside: SierpinskiClock::new(triangle.level()),
            epoch: first.epoch.min(second.epoch).min(third.epoch),
            dense: first.dense.max(second.dense).max(third.dense),
            open: 0,
        };
        for part in parts {
            all.supply = all.supply.saturating_add(part.supply);
            all.in_flight = all.in_flight.saturating_add(part.in_flight);
            all.early = all.early.saturating_add(part.early);
            all.open = all.open.saturating_add(part.open.max(u32::from(part.round < round)));
            // Without the last level: that is between the three, and ends here.
            for (sum, entry) in
                all.outside.levels.iter_mut().flatten().zip(part.outside.levels.iter().flatten())
            {
                sum.sent = sum.sent.saturating_add(entry.sent);
                sum.received = sum.received.saturating_add(entry.received);
                sum.epoch = sum.epoch.max(entry.epoch);
            }
        }
        for (from, to) in [
            (first, second),
            (second, first),
            (first, third),
            (third, first),
            (second, third),
            (third, second),
        ] {
            let (sent, received) = (from.exchanged(to)?.sent, to.exchanged(from)?.received);
            all.in_flight = all.in_flight.saturating_add(sent.saturating_sub(received));
            all.early = all.early.saturating_add(received.saturating_sub(sent));
        }
        Some(all)
    }

    /// Whether it has an entry for each level above it.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        self.outside.levels.len() == usize::from(self.triangle.level())
    }

    fn exchanged(&self, sibling: &Summary) -> Option<LevelEntry> {
        let (level, side) = SierpinskiClock::position(&self.triangle, &sibling.triangle)?;
        self.outside.levels.get(level)?.get(side).copied()
    }

    /// All money of the network, if this is its root: the genesis supply, whichever headers it is
    /// made of.
    #[must_use]
    pub fn total(&self) -> u128 {
        self.supply.saturating_add(self.in_flight).saturating_sub(self.early)
    }

    /// What names it. Without what is held for open: replicas may have seen a shard's next header,
    /// or not.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Summary, &Summary { open: 0, ..self.clone() })
    }

    /// Equal but for what is held for open.
    #[must_use]
    pub fn is_same_state(&self, other: &Summary) -> bool {
        Summary { open: other.open, ..self.clone() } == *other
    }
}

/// A summary that one replica of the triangle has signed. It is no vote: who signs two different
/// ones has only heard more in between.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedSummary {
    /// What it says.
    pub summary: Summary,
    /// The replica.
    pub by: NodeId,
    /// Its committee.
    pub committee: Digest,
    /// Over all of the above.
    pub signature: Signature,
}

impl SignedSummary {
    /// Signs a summary as replica `by`.
    #[must_use]
    pub fn new(
        summary: Summary,
        by: NodeId,
        committee: &Committee,
        signer: &dyn Signer,
    ) -> SignedSummary {
        let committee = committee.digest();
        let signature = signer.sign(&hash::hash_of(Domain::Summary, &(&summary, by, committee)));
        SignedSummary { summary, by, committee, signature }
    }

    /// Whether a member of `committee` says this of a triangle that it is in.
    #[must_use]
    pub fn verify(&self, committee: &Committee, checker: &dyn Checker) -> bool {
        let Self { summary, by, committee: named, signature } = self;
        let Some(keys) = committee.keys(by.replica) else { return false };
        let digest = || hash::hash_of(Domain::Summary, &(summary, *by, *named));
        summary.is_well_formed()
            && is_in(&by.shard, &summary.triangle)
            && (committee.shard(), committee.digest()) == (by.shard, *named)
            && checker.check_member(&keys.ed25519, &digest(), signature)
    }
}

/// Whether a shard or triangle is in `triangle`.
#[must_use]
pub fn is_in(word: &ShardAddress, triangle: &ShardAddress) -> bool {
    word.prefix(triangle.level()) == Some(*triangle)
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::poseidon;

    /// Shards of a triad in a network of two levels: (sent, received) with the first and the second
    /// sibling, and outside.
    fn shard(index: u32, [first, second, outside]: [(u128, u128); 3]) -> Summary {
        let entry = |(sent, received)| LevelEntry { sent, received, epoch: 1 };
        let levels = vec![[entry(outside), entry((0, 0))], [entry(first), entry(second)]];
        Summary {
            triangle: ShardAddress::new(2, index).expect("a shard of nine"),
            round: 5,
            root: Field::from_u64(u64::from(index)),
            supply: 100,
            in_flight: 0,
            early: 0,
            outside: SierpinskiClock { levels },
            epoch: Epoch(u64::from(index) + 3),
            dense: DenseTime { time_us: u64::from(index), ..DenseTime::ZERO },
            open: 0,
        }
    }

    fn triad() -> [Summary; 3] {
        // 0 → 1: 10 sent, 7 received. 2 → 0: 5 and 5. 1 → outside: 4.
        [
            shard(3, [(10, 0), (0, 5), (0, 2)]),
            shard(4, [(0, 7), (0, 0), (4, 0)]),
            shard(5, [(5, 0), (0, 0), (0, 0)]),
        ]
    }

    #[test]
    fn sums_between_siblings_end_where_they_meet() {
        let parts = triad();
        let whole = Summary::fold(5, &parts).expect("they fit");
        assert_eq!(whole.triangle, ShardAddress::new(1, 1).expect("a triad"));
        assert_eq!((whole.supply, whole.in_flight, whole.open), (300, 3, 0));
        assert_eq!((whole.epoch, whole.dense.time_us), (Epoch(6), 5));
        assert_eq!(
            whole.outside.levels,
            [[
                LevelEntry { sent: 4, received: 2, epoch: 1 },
                LevelEntry { epoch: 1, ..LevelEntry::default() }
            ]]
        );
        assert_eq!(whole.root, poseidon(&parts.map(|part| part.root)));
    }

    #[test]
    fn what_is_received_before_it_is_sent_is_early() {
        let mut parts = triad();
        parts[1].outside.levels[1][0].received = 11;
        let whole = Summary::fold(5, &parts).expect("sums never matter");
        assert_eq!((whole.in_flight, whole.early, whole.total()), (0, 1, 299));
    }

    #[test]
    fn only_three_siblings_up_to_the_round_are_folded() {
        let [a, b, c] = triad();
        for (round, parts) in [
            (5, [b.clone(), a.clone(), c.clone()]),
            (5, [a.clone(), a.clone(), c.clone()]),
            (4, [a.clone(), b.clone(), c.clone()]),
            (5, [a.clone(), b.clone(), Summary { outside: SierpinskiClock::new(1), ..c.clone() }]),
        ] {
            assert_eq!(Summary::fold(round, &parts), None);
        }
        let late = Summary::fold(6, &[a, Summary { round: 6, ..b }, Summary { open: 3, ..c }])
            .expect("older parts stand in");
        assert_eq!(late.open, 4);
    }

    #[test]
    fn sums_that_go_over_make_a_false_total() {
        let mut parts = triad();
        assert_eq!(Summary::fold(5, &parts).expect("they fit").total(), 303);
        parts[0].supply = u128::MAX;
        assert_eq!(Summary::fold(5, &parts).expect("sums never matter").total(), u128::MAX);
    }
}
