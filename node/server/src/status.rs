//! Describes this node for `smt_nodeInfo`, and tells its shard's time.

pub(crate) mod activity;
pub(crate) mod genesis;
pub(crate) mod health;
pub(crate) mod measure;
pub(crate) mod reused;
pub(crate) mod seats;

use crate::payments::accounts::Local;
use smt_api::backend::Realm;
use smt_api::error::RpcError;
use smt_api::openrpc::API_VERSION;
use smt_api::schema;
use smt_api::stage::Stage;
use smt_api::wire::Decimal;
use smt_ledger::objects::{built_in, registry_of};
use smt_types::Lamport;
use smt_types::limits::UNIT_BYTES;

impl Local {
    /// What this node is, and how it does.
    pub(crate) async fn node_info(&self, _: schema::Empty) -> Result<schema::NodeInfo, RpcError> {
        let (view, node) = (&self.view, self.handle.node());
        let lamport = self.handle.ask(|replica, _| replica.lamport()).await.unwrap_or(Lamport(0));
        let health = self.signs().health();
        let committee = view.network.committee(node.shard);
        let text = |address| smt_api::convert::address_text(&address, view.hrp());
        Ok(schema::NodeInfo {
            network: view.genesis.network.0,
            kind: view.genesis.kind().into(),
            closed: view.genesis.is_closed(),
            address_prefix: view.hrp().as_str().to_owned(),
            genesis_hash: view.genesis_hash.into(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            api_version: API_VERSION.to_owned(),
            shard: node.shard.into(),
            replica: node.replica.0,
            level: view.genesis.level,
            committee_size: committee.and_then(|c| u8::try_from(c.size()).ok()).unwrap_or(0),
            quorum: committee.and_then(|c| u8::try_from(c.quorum()).ok()).unwrap_or(0),
            epoch: Decimal(self.handle.status().epoch),
            first_epoch: Decimal(self.first_kept().0),
            epoch_ms: view.genesis.epoch_ms,
            readiness: health.readiness,
            readiness_reasons: health.reasons,
            time_us: Decimal(self.shard_time_us()),
            uptime_ms: Decimal(view.clock.uptime_ms()),
            lamport: Decimal(lamport.0),
            payments: Decimal(self.handle.pulse().reached(Stage::Final)),
            peers: u32::try_from(self.handle.swarm().connected().len()).unwrap_or(u32::MAX),
            disk_free_bytes: self.watch.disk_free_bytes().map(Decimal),
            limits: self.limits_info(),
            faucet: self.faucet_info(),
            faucet_url: self.faucet_url(),
            object: text(built_in(node.shard)),
            registry: text(registry_of(node.shard)),
        })
    }

    pub(crate) async fn get_time(&self, _: schema::ObjectQuery) -> Result<schema::ShardTime, RpcError> {
        Ok(schema::ShardTime { time_us: Decimal(self.shard_time_us()) })
    }

    pub(crate) fn realm(&self) -> Realm {
        Realm {
            network: self.view.genesis.network,
            genesis_hash: self.view.genesis_hash,
            is_closed: self.view.genesis.is_closed(),
            node: blake3::hash(&self.handle.swarm().local_peer().to_bytes()).into(),
            time_us: self.peers_time_us(),
            shard: self.handle.node().shard,
            shard_time_us: self.shard_time_us(),
        }
    }

    fn limits_info(&self) -> schema::LimitsInfo {
        let (genesis, shard) = (&self.view.genesis, self.handle.node().shard);
        let prices =
            genesis.limits.prices.zip(genesis.fee_account(shard)).map(|(prices, account)| schema::PricesInfo {
                fee: Decimal(prices.fee.0),
                fee_account: smt_api::convert::address_text(&account, self.view.hrp()),
                unit_price: Decimal(prices.unit_price.0),
                units_max: prices.units_max,
                unit_bytes: u32::try_from(UNIT_BYTES).unwrap_or(u32::MAX),
            });
        schema::LimitsInfo {
            fuel_per_second: Decimal(genesis.limits.fuel_per_second),
            bytes_per_second: Decimal(genesis.limits.bytes_per_second),
            prices,
        }
    }
}
