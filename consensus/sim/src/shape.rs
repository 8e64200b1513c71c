//! A network's fixed part: shards, committees, owners, genesis. The same for every seed of one
//! shape.

use crate::keys;
use smt_consensus::Network;
use smt_consensus::routes::Routes;
use smt_ledger::Contents;
use smt_ledger::GenesisState;
use smt_ledger::ShardLedger;
use smt_restart::{LastCut, RestartError};
use smt_types::LogPoint;
use smt_types::codec::Bounded;
use smt_types::message::NodeId;
use smt_types::{
    Address, Amount, Committee, Genesis, Limits, NetworkId, Prices, PublicKey, Rules, ShardAddress,
};
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex, PoisonError};

/// The number of every simulated network.
pub const NETWORK: NetworkId = NetworkId(7);

/// The wall clock when a run starts, microseconds since the Unix epoch.
pub const START_US: u64 = 1_800_000_000_000_000;

/// Paying accounts per shard.
pub const OWNERS: usize = 10;

/// What each owner starts with.
pub const START: u64 = 400;

/// The same on a network with prices, where the fees of a run take about half.
pub const PRICED_START: u64 = 700;

/// What each patron starts with. It buys a million million gas.
pub const PATRON_START: u64 = 1_000_000;

/// The limits of a network with prices. The first owner of each shard collects its fees, so that
/// account pays and is paid too.
pub const PRICED: Limits = Limits {
    prices: Some(Prices { fee: Amount(2), unit_price: Amount(1), units_max: 1 << 15 }),
    ..Limits::DEVELOPMENT
};

/// Budgets that are so small that a simulated stranger can afford to exhaust them.
pub(crate) const HOSTILE: Limits =
    Limits { fuel_per_second: 20_000_000, bytes_per_second: 256 << 10, ..Limits::DEVELOPMENT };

/// Routes through districts of three shards. A credit takes up to two hops among 9 shards, and up
/// to three among 27.
pub const SHRUNK: Routes = Routes { district_levels: 1 };

/// An account's owner.
#[derive(Clone, Copy, Debug)]
pub struct Owner {
    /// Its key.
    pub key: PublicKey,
    /// Its account.
    pub address: Address,
    /// Its shard.
    pub shard: ShardAddress,
}

/// The fixed part of a network.
#[derive(Debug)]
pub struct Shape {
    /// h.
    pub level: u8,
    /// Replicas per shard.
    pub replicas: usize,
    /// All shards.
    pub shards: Vec<ShardAddress>,
    /// The network as replicas see it.
    pub network: Arc<Network>,
    /// The genesis.
    pub genesis: Genesis,
    /// Owners of all shards.
    pub owners: Vec<Owner>,
    /// With prices, one rich owner in each shard, who buys storage and gas for others. Nobody pays
    /// these.
    pub patrons: Vec<Owner>,
    /// The start state of each shard, if the network continues another one.
    pub starts: Vec<Contents>,
    /// The seats that are partners across shards and have the same index.
    partners: BTreeSet<(NodeId, NodeId)>,
}

impl Shape {
    /// The same network, founded with rules 1 instead of the newest.
    #[must_use]
    pub fn with_first_rules(&self) -> Arc<Shape> {
        cached(self.level, self.replicas, self.genesis.limits, self.network.routes, Rules::OBJECTS)
    }

    /// The network that continues this one after its last cut. It has the same owners, and shards
    /// of at least this one's level.
    ///
    /// # Errors
    /// The restart refuses it.
    pub fn successor(
        &self,
        cut: &LastCut,
        level: u8,
        replicas: usize,
    ) -> Result<Shape, RestartError> {
        let template = shape_along(level, replicas, self.genesis.limits, self.network.routes);
        let (genesis, start) =
            cut.continue_in(Genesis { accounts: Bounded::default(), ..template.genesis.clone() })?;
        let moved = |owners: &[Owner]| {
            owners
                .iter()
                .map(|owner| Owner { shard: owner.address.shard(level), ..*owner })
                .collect()
        };
        Ok(assemble(
            genesis,
            self.network.routes,
            moved(&self.owners),
            moved(&self.patrons),
            start.states,
        ))
    }

    /// The point after which the log of a shard begins.
    #[must_use]
    pub fn log_start(&self, shard: ShardAddress) -> LogPoint {
        LogPoint {
            position: self.genesis.start_of(shard).map_or(0, |start| start.position),
            ..LogPoint::default()
        }
    }

    /// The ledger with which a shard starts.
    #[must_use]
    pub fn first_ledger(&self, shard: ShardAddress) -> ShardLedger {
        let Some(start) = self.genesis.start_of(shard) else {
            return ShardLedger::genesis(&self.genesis, shard).unwrap().0;
        };
        ShardLedger::from_contents(
            &self.genesis,
            shard,
            self.starts[shard.index() as usize].clone(),
            start.position,
        )
        .unwrap()
    }

    /// Whether two seats would be connected in a large network, where a replica has only one
    /// partner in each adjacent shard.
    #[must_use]
    pub fn connects(&self, one: NodeId, other: NodeId) -> bool {
        one.shard == other.shard || self.partners.contains(&(one, other))
    }
}

/// The shape with 3^`level` shards of `replicas` replicas. Built once: genesis costs a millisecond
/// a shard.
#[must_use]
pub fn shape(level: u8, replicas: usize) -> Arc<Shape> {
    shape_with(level, replicas, Limits::DEVELOPMENT)
}

/// The same with other limits.
#[must_use]
pub fn shape_with(level: u8, replicas: usize, limits: Limits) -> Arc<Shape> {
    shape_along(level, replicas, limits, Routes::STANDARD)
}

/// The same with other routes.
#[must_use]
pub fn shape_along(level: u8, replicas: usize, limits: Limits, routes: Routes) -> Arc<Shape> {
    cached(level, replicas, limits, routes, Rules::NEWEST)
}

fn cached(level: u8, replicas: usize, limits: Limits, routes: Routes, rules: Rules) -> Arc<Shape> {
    static SHAPES: Mutex<Vec<Arc<Shape>>> = Mutex::new(Vec::new());
    let mut shapes = SHAPES.lock().unwrap_or_else(PoisonError::into_inner);
    let is_it = |it: &&Arc<Shape>| {
        (it.level, it.replicas, it.genesis.limits, it.network.routes, it.genesis.rules)
            == (level, replicas, limits, routes, rules)
    };
    shapes.iter().find(is_it).cloned().unwrap_or_else(|| {
        shapes.push(Arc::new(build(level, replicas, limits, routes, rules)));
        shapes[shapes.len() - 1].clone()
    })
}

fn build(level: u8, replicas: usize, limits: Limits, routes: Routes, rules: Rules) -> Shape {
    let shards: Vec<ShardAddress> = ShardAddress::all(level).collect();
    let mut owners: Vec<Owner> = Vec::new();
    let mut number = 0;
    while owners.len() < shards.len() * OWNERS {
        let key = keys::public_key(0, number);
        number += 1;
        let address = key.address();
        let shard = address.shard(level);
        if owners.iter().filter(|owner| owner.shard == shard).count() < OWNERS {
            owners.push(Owner { key, address, shard });
        }
    }
    let start = if limits.prices.is_some() { PRICED_START } else { START };
    let first_owner =
        |shard| owners.iter().find(|owner| owner.shard == shard).map(|owner| owner.address);
    let fee_accounts =
        shards.iter().filter_map(|shard| limits.prices.and(first_owner(*shard))).collect();
    let mut accounts: Vec<(Address, Amount)> =
        owners.iter().map(|owner| (owner.address, Amount(start))).collect();
    let patron = |shard: &ShardAddress| {
        let key = (0..)
            .map(|number| keys::public_key(9, number))
            .find(|key| shard.contains(&key.address()))?;
        limits.prices.map(|_| Owner { key, address: key.address(), shard: *shard })
    };
    let patrons: Vec<Owner> = shards.iter().filter_map(patron).collect();
    accounts.extend(patrons.iter().map(|patron| (patron.address, Amount(PATRON_START))));
    accounts.sort_unstable();
    let keys_of = |shard: usize| {
        (0..replicas).map(|r| keys::replica_keys((shard * replicas + r) as u64)).collect::<Vec<_>>()
    };
    let genesis = Genesis {
        network: NETWORK,
        purpose: smt_types::Purpose::Development,
        level,
        epoch_ms: 1000,
        committees: Bounded::truncated(
            (0..shards.len()).map(|s| Bounded::truncated(keys_of(s))).collect(),
        ),
        accounts: Bounded::truncated(accounts),
        faucets: Bounded::default(),
        rules,
        limits,
        fee_accounts: Bounded::truncated(fee_accounts),
        access: smt_types::Access::Open,
        currency: None,
        pool: None,
        predecessor: None,
    };
    assemble(genesis, routes, owners, patrons, Vec::new())
}

fn assemble(
    genesis: Genesis,
    routes: Routes,
    owners: Vec<Owner>,
    patrons: Vec<Owner>,
    starts: Vec<Contents>,
) -> Shape {
    let (level, replicas) = (genesis.level, genesis.committees[0].len());
    let shards: Vec<ShardAddress> = ShardAddress::all(level).collect();
    let committee = |(shard, keys): (&ShardAddress, &Bounded<_, _>)| {
        Committee::assume_possessed(NETWORK, *shard, keys.to_vec()).unwrap()
    };
    let committees: Vec<Committee> =
        shards.iter().zip(genesis.committees.iter()).map(committee).collect();
    let state = GenesisState::build(&genesis, &committees).expect("the genesis is well formed");
    let network = Network {
        id: NETWORK,
        level,
        routes,
        committees: committees.into_iter().map(Arc::new).collect(),
        supply: state.supply,
        limits: genesis.limits,
        fee_accounts: genesis.fee_accounts.to_vec(),
        genesis_headers: state.headers,
        genesis_tree: state.tree,
    };
    let seats = shards.iter().flat_map(|shard| network.seats(*shard));
    let pairs = seats
        .flat_map(|seat| network.partners(seat).into_iter().map(move |partner| (seat, partner)));
    let partners = pairs.filter(|(seat, partner)| seat.replica == partner.replica).collect();
    Shape {
        level,
        replicas,
        shards,
        network: Arc::new(network),
        genesis,
        owners,
        patrons,
        starts,
        partners,
    }
}
