//! The route that a credit takes from its payer's shard to its payee's.
//!
//! A *district* is a triangle of 27 shards, or the whole of a smaller network. So the last three
//! trits of an address select a shard within its district, and the leading trits select the
//! district.
//!
//! Only adjacent shards exchange credits. Two shards are *adjacent* if they are in one district, or
//! if their addresses differ in exactly one trit.
//!
//! Each hop of a route changes one leading trit to match the payee's shard, from left to right.
//! Once the credit is in the right district, it goes straight to the payee's shard. For example,
//! the route from `0.0.0.0.0` to `2.1.1.1.1` passes through `2.0.0.0.0` and `2.1.0.0.0`.
//!
//! The route depends only on the shards of payer and payee, so the credits between two accounts
//! keep their order.

use smt_types::ShardAddress;
use smt_types::credit::Credit;

/// The number of levels of the hierarchy that a district spans.
pub const DISTRICT_LEVELS: u8 = 3;

/// The routes of a network's credits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Routes {
    /// The number of levels of a district, within which credits go directly. Only tests choose
    /// fewer than [`DISTRICT_LEVELS`], to get long routes in a small network.
    pub district_levels: u8,
}

impl Routes {
    /// The routes of every real network.
    pub const STANDARD: Routes = Routes { district_levels: DISTRICT_LEVELS };

    /// Returns the district of a shard.
    #[must_use]
    pub fn district(self, shard: ShardAddress) -> ShardAddress {
        shard
            .prefix(shard.level().saturating_sub(self.district_levels))
            .unwrap_or(ShardAddress::ROOT)
    }

    /// Returns the shards with which `shard` has channels, those of its district first.
    pub fn adjacent(self, shard: ShardAddress) -> impl Iterator<Item = ShardAddress> {
        let changed = move |at: u8, trit: u8| {
            (0..shard.level()).try_fold(ShardAddress::ROOT, |prefix, i| {
                prefix.child(if i == at { trit } else { shard.trit(i)? })
            })
        };
        let district = self.district(shard);
        let outside = (0..district.level())
            .flat_map(move |at| (0..3).filter_map(move |trit| changed(at, trit)));
        district.shards(shard.level()).chain(outside).filter(move |other| *other != shard)
    }

    /// Returns whether two shards have channels with each other.
    #[must_use]
    pub fn are_adjacent(self, one: ShardAddress, other: ShardAddress) -> bool {
        one.level() == other.level() && one != other && self.next(one, other) == other
    }

    /// Returns the shard to which `here` sends a credit whose payee lives in shard `home`. That is
    /// `here` itself if the credit has arrived.
    #[must_use]
    pub fn next(self, here: ShardAddress, home: ShardAddress) -> ShardAddress {
        match self.first_wrong_trit(here, home) {
            Some(at) => spliced(home, at.saturating_add(1), here),
            None => home,
        }
    }

    /// Returns whether the hop from `source` to `destination` lies on the route of a credit.
    #[must_use]
    pub fn carries(self, source: ShardAddress, destination: ShardAddress, credit: &Credit) -> bool {
        let [start, home] =
            [credit.payer, credit.payee].map(|address| address.shard(source.level()));
        // A shard is on the route if its address begins with the trits that already match the
        // payee's shard, and continues with those of the payer's shard.
        let corrected =
            self.first_wrong_trit(source, home).unwrap_or(self.district(source).level());
        source != destination
            && source == spliced(home, corrected, start)
            && self.next(source, home) == destination
    }

    /// Returns how many credits from `source` a cut of `destination` may consume, if it may consume
    /// `total` credits from all channels together. The result is at least 1.
    ///
    /// The total is divided among the destination's channels in proportion to the traffic that each
    /// would carry if payees were random. A channel from inside the district has the weight 1. A
    /// channel from outside has the weight of a third of the district's shards.
    #[must_use]
    pub fn share(self, source: ShardAddress, destination: ShardAddress, total: u64) -> u64 {
        let district = self.district(destination);
        let inner =
            u64::from(ShardAddress::count(destination.level().saturating_sub(district.level())));
        let outer_weight = inner / 3;
        // There are two outside channels per level above the district. `inner` includes the
        // destination itself, which is why 1 is subtracted below.
        let weights = outer_weight
            .saturating_mul(district.level().into())
            .saturating_mul(2)
            .saturating_add(inner);
        let weight = if self.district(source) == district { 1 } else { outer_weight };
        total.saturating_mul(weight).checked_div(weights.saturating_sub(1)).unwrap_or(0).max(1)
    }

    fn first_wrong_trit(self, here: ShardAddress, home: ShardAddress) -> Option<u8> {
        (0..here.level().saturating_sub(self.district_levels))
            .find(|at| here.trit(*at) != home.trit(*at))
    }
}

/// Returns the shard whose address consists of the first `length` trits of `front` and the
/// remaining trits of `back`.
fn spliced(front: ShardAddress, length: u8, back: ShardAddress) -> ShardAddress {
    let size = ShardAddress::count(back.level().saturating_sub(length));
    let offset = |shard: ShardAddress| shard.index().checked_rem(size).unwrap_or(0);
    let index = front.index().saturating_sub(offset(front)).saturating_add(offset(back));
    ShardAddress::new(back.level(), index).unwrap_or(back)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route(routes: Routes, start: ShardAddress, home: ShardAddress) -> Vec<ShardAddress> {
        std::iter::successors(Some(start), |here| (*here != home).then(|| routes.next(*here, home)))
            .collect()
    }

    #[test]
    fn a_route_corrects_the_highest_trit_first_and_has_at_most_seven_hops() {
        let shard = |word: &str| word.parse::<ShardAddress>().unwrap();
        let words = ["0.0.0.0.0", "2.0.0.0.0", "2.1.0.0.0", "2.1.1.1.1"].map(shard);
        assert_eq!(route(Routes::STANDARD, words[0], words[3]), words);
        let (home, mut longest) = (ShardAddress::new(9, 12_345).unwrap(), 0);
        for start in ShardAddress::all(9).step_by(7) {
            let route = route(Routes::STANDARD, start, home);
            assert!(
                route
                    .windows(2)
                    .all(|hop| Routes::STANDARD.adjacent(hop[0]).any(|next| next == hop[1])),
                "{route:?}"
            );
            longest = longest.max(route.len() - 1);
        }
        assert_eq!(longest, 7);
    }

    #[test]
    fn a_channel_carries_exactly_the_credits_whose_route_it_lies_on() {
        use smt_types::{Address, Amount, Domain, Epoch, hash};
        let addresses = (0u32..).map(|seed| Address(hash::hash_of(Domain::Payment, &seed).0));
        let accounts = ShardAddress::first_of_each(3, addresses.map(|address| (address, address)));
        for routes in [1, 2, 3].map(|district_levels| Routes { district_levels }) {
            let pairs = || {
                ShardAddress::all(3)
                    .flat_map(|one| ShardAddress::all(3).map(move |other| (one, other)))
            };
            for (start, home) in pairs() {
                assert_eq!(
                    routes.are_adjacent(start, home),
                    routes.adjacent(start).any(|other| other == home)
                );
                let [payer, payee] = [start, home].map(|shard| accounts[shard.index() as usize]);
                let credit = Credit {
                    payee,
                    ..Credit::of_fees(smt_types::NetworkId(1), payer, Epoch(0), Amount(1))
                };
                let route = route(routes, start, home);
                for (source, destination) in pairs() {
                    let is_hop = route.windows(2).any(|hop| hop == [source, destination]);
                    assert_eq!(routes.carries(source, destination, &credit), is_hop, "{route:?}");
                }
            }
        }
    }

    #[test]
    fn the_shares_of_a_shards_channels_add_up_to_the_total() {
        for level in 1..=9 {
            let here = ShardAddress::new(level, 1).unwrap();
            let sum: u64 = Routes::STANDARD
                .adjacent(here)
                .map(|source| Routes::STANDARD.share(source, here, 262_144))
                .sum();
            assert!((262_144 - 38..=262_144).contains(&sum), "{sum} at level {level}");
        }
    }
}
