//! The summary of a triangle of shards in one round, and how three summaries combine into the
//! summary of their parent triangle. Replicas exchange summaries so that they can compute the
//! global cut, and check the money supply, without seeing every shard's header.
//!
//! The parts of a triangle are the shards or smaller triangles in it.

use borsh::{BorshDeserialize, BorshSerialize};
use smt_types::clock::{LevelEntry, SierpinskiClock};
use smt_types::crypto::Field;
use smt_types::hash::{self, Domain};
use smt_types::hierarchy::node_above;
use smt_types::message::NodeId;
use smt_types::{
    Checker, Committee, DenseTime, Digest, Epoch, ShardAddress, Signature, Signer, SnapshotHeader,
};

/// The state of a triangle in one round. A single shard counts as the smallest triangle. The
/// encoding takes 134 bytes plus 80 per level.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Summary {
    /// The triangle.
    pub triangle: ShardAddress,
    /// The round.
    pub round: u64,
    /// The Merkle root over the headers of the triangle's shards. It is a node of the tree over all
    /// shards' headers.
    pub root: Field,
    /// The sum of all balances in the triangle's shards.
    pub supply: u128,
    /// The money that has been sent between the triangle's shards and not received yet.
    pub in_flight: u128,
    /// The money that the summary shows as received but not as sent. This happens if the summary
    /// combines a receiver's header with an outdated header of the sender. It is zero if no part is
    /// open.
    pub early: u128,
    /// The total money sent to and received from the shards outside this triangle, with one element
    /// for each trit of the address. For the triangle `0.2`, the first element has the totals for
    /// the triangles `1` and `2`. The last element has the totals for its siblings, `0.0` and
    /// `0.1`.
    pub outside: SierpinskiClock,
    /// The lowest epoch among the triangle's shards.
    pub epoch: Epoch,
    /// The latest timestamp among the triangle's headers.
    pub dense: DenseTime,
    /// The number of *open* parts, which may have newer headers in this round. These are silent
    /// shards, shards whose clock is ahead, and triangles for which no replica answered.
    pub open: u32,
}

impl Summary {
    /// Returns the summary of a single shard whose header in `round` is `header`.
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

    /// *Folds* the summaries of three siblings: combines them into their parent's summary. A
    /// sibling's summary from an earlier round is accepted in place of a current one, and counts as
    /// open.
    ///
    /// Returns `None` unless `parts` are the three children of one triangle, in order, well formed
    /// and from no later round than `round`. Wrong sums never cause a failure, but show up in
    /// [`Summary::total`].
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
            // `zip` drops each part's last level. That level records the exchanges among the three
            // siblings, which are internal to the parent and are netted below.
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

    /// Returns whether `outside` has one entry for each level above the triangle.
    #[must_use]
    pub fn is_well_formed(&self) -> bool {
        self.outside.levels.len() == usize::from(self.triangle.level())
    }

    fn exchanged(&self, sibling: &Summary) -> Option<LevelEntry> {
        let (level, side) = SierpinskiClock::position(&self.triangle, &sibling.triangle)?;
        self.outside.levels.get(level)?.get(side).copied()
    }

    /// Returns the money in the triangle, including money in flight. `early` is subtracted because
    /// that money is in both the sender's and the receiver's balances. For the top triangle, the
    /// result must equal the genesis supply, whichever headers the summary is made of.
    #[must_use]
    pub fn total(&self) -> u128 {
        self.supply.saturating_add(self.in_flight).saturating_sub(self.early)
    }

    /// Returns the digest that identifies the summary. It ignores `open`, which depends on whether
    /// a replica has already seen a shard's next header.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Summary, &Summary { open: 0, ..self.clone() })
    }

    /// Returns whether the two summaries are equal apart from `open`.
    #[must_use]
    pub fn is_same_state(&self, other: &Summary) -> bool {
        Summary { open: other.open, ..self.clone() } == *other
    }
}

/// A summary that one replica of the triangle has signed. It is not a vote, so signing two
/// different summaries is no equivocation: the replica may have received more parts in between.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SignedSummary {
    /// The summary that is signed.
    pub summary: Summary,
    /// The replica that signed.
    pub by: NodeId,
    /// The digest of the signer's committee.
    pub committee: Digest,
    /// The signature over the other three fields.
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

    /// Returns whether the summary is well formed and signed by a member of `committee` whose shard
    /// is in the summarized triangle.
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

/// Returns whether the shard or triangle at `address` lies in `triangle`, or equals it.
#[must_use]
pub fn is_in(address: &ShardAddress, triangle: &ShardAddress) -> bool {
    address.prefix(triangle.level()) == Some(*triangle)
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::poseidon;

    /// Shards of a triangle in a network of two levels: (sent, received) with the first and the
    /// second sibling, and outside.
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

    fn triangle() -> [Summary; 3] {
        // 0 → 1: 10 sent, 7 received. 2 → 0: 5 and 5. 1 → outside: 4.
        [
            shard(3, [(10, 0), (0, 5), (0, 2)]),
            shard(4, [(0, 7), (0, 0), (4, 0)]),
            shard(5, [(5, 0), (0, 0), (0, 0)]),
        ]
    }

    #[test]
    fn sums_between_siblings_end_where_they_meet() {
        let parts = triangle();
        let whole = Summary::fold(5, &parts).expect("they fit");
        assert_eq!(whole.triangle, ShardAddress::new(1, 1).expect("a triangle"));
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
        let mut parts = triangle();
        parts[1].outside.levels[1][0].received = 11;
        let whole = Summary::fold(5, &parts).expect("sums never matter");
        assert_eq!((whole.in_flight, whole.early, whole.total()), (0, 1, 299));
    }

    #[test]
    fn only_three_siblings_up_to_the_round_are_folded() {
        let [a, b, c] = triangle();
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
        let mut parts = triangle();
        assert_eq!(Summary::fold(5, &parts).expect("they fit").total(), 303);
        parts[0].supply = u128::MAX;
        assert_eq!(Summary::fold(5, &parts).expect("sums never matter").total(), u128::MAX);
    }
}
