//! The routes against which invariant 35 is checked.

use crate::shape::Shape;
use smt_types::ShardAddress;

/// The invariant's name.
pub(super) const NAME: &str = "35 credits follow their routes";

/// The routes of a network, computed digit by digit. They share no code with those of the replicas.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlainRoutes {
    level: u8,
    district_levels: u8,
}

impl PlainRoutes {
    /// The routes of a shape.
    #[must_use]
    pub fn of(shape: &Shape) -> PlainRoutes {
        PlainRoutes { level: shape.level, district_levels: shape.network.routes.district_levels }
    }

    /// The shards that a credit visits, including the first and the last.
    #[must_use]
    pub fn route(self, start: ShardAddress, home: ShardAddress) -> Vec<ShardAddress> {
        let (mut route, mut index) = (vec![start], start.index());
        for place in (self.district_levels..self.level).rev().map(|power| 3u32.pow(power.into())) {
            index = index - index / place % 3 * place + home.index() / place % 3 * place;
            route.push(ShardAddress::new(self.level, index).unwrap());
        }
        route.push(home);
        route.dedup();
        route
    }

    /// Whether two shards may exchange credits.
    #[must_use]
    pub fn are_adjacent(self, one: ShardAddress, other: ShardAddress) -> bool {
        self.route(one, other).len() == 2
    }

    /// Whether the route from `start` to `home` has this hop.
    #[must_use]
    pub fn has_hop(self, start: ShardAddress, home: ShardAddress, hop: [ShardAddress; 2]) -> bool {
        self.route(start, home).windows(2).any(|step| step == hop)
    }
}
