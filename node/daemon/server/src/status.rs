//! Serves the RPC methods that describe this node and its peers, such as `smt_nodeInfo`.

pub(crate) mod activity;
pub(crate) mod changes;
pub(crate) mod genesis;
pub(crate) mod health;
pub(crate) mod measure;
pub(crate) mod reused;
pub(crate) mod seats;

use crate::forwarder::{Forwarder, Request};
use crate::node::Node;
use crate::signing;
use crate::tasks::disk::DiskWatch;
use health::HealthInputs;
use smt_api::backend::Realm;
use smt_api::error::RpcError;
use smt_api::methods::GetNodeInfo;
use smt_api::openrpc::API_VERSION;
use smt_api::schema;
use smt_api::stage::Stage;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::topology::district;
use smt_ledger::objects::{built_in, registry_of};
use smt_types::gas::FEE_GAS;
use smt_types::limits::UNIT_BYTES;
use smt_types::message::NodeId;
use smt_types::{Budgets, Lamport, ReplicaIndex};
use std::sync::Arc;

pub(crate) struct Status {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) disk: Arc<DiskWatch>,
    pub(crate) faucet: Option<schema::FaucetInfo>,
    pub(crate) faucet_url: Option<String>,
}

impl Status {
    pub(crate) async fn node_info(&self, _: schema::Empty) -> Result<schema::NodeInfo, RpcError> {
        let (view, node) = (&self.node.view, self.node.id());
        // Ask the core for the budgets. The copy of the objects' state that the core publishes also
        // has them, but it is updated only with the next log entry.
        let asked = self.node.ask(|replica, _| (replica.lamport(), replica.budgets())).await;
        let (lamport, budgets) =
            asked.unwrap_or_else(|_| (Lamport(0), self.node.handle.objects.borrow().budgets()));
        let health = self.health_inputs().health();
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
            epoch: Decimal(self.node.handle.status().epoch),
            first_epoch: Decimal(self.node.first_kept().0),
            epoch_ms: view.genesis.epoch_ms,
            readiness: health.readiness,
            readiness_reasons: health.reasons,
            ended: self.node.handle.pulse().has_ended,
            time_us: Decimal(self.node.shard_time_us()),
            uptime_ms: Decimal(view.clock.uptime_ms()),
            lamport: Decimal(lamport.0),
            payments: Decimal(self.node.handle.pulse().reached(Stage::Final)),
            peers: u32::try_from(self.node.handle.swarm().connected().len()).unwrap_or(u32::MAX),
            disk_free_bytes: self.disk.disk_free_bytes().map(Decimal),
            limits: self.limits_info(budgets),
            faucet: self.faucet.clone(),
            faucet_url: self.faucet_url.clone(),
            object: text(built_in(node.shard)),
            registry: text(registry_of(node.shard)),
        })
    }

    /// Returns this shard's time. The request's object only routes the call here.
    pub(crate) async fn get_time(
        &self,
        _: schema::ObjectQuery,
    ) -> Result<schema::ShardTime, RpcError> {
        Ok(schema::ShardTime { time_us: Decimal(self.node.shard_time_us()) })
    }

    pub(crate) fn realm(&self) -> Realm {
        Realm {
            network: self.node.view.genesis.network,
            genesis_hash: self.node.view.genesis_hash,
            is_closed: self.node.view.genesis.is_closed(),
            node: blake3::hash(&self.node.handle.swarm().local_peer().to_bytes()).into(),
            time_us: self.node.peers_time_us(),
            shard: self.node.id().shard,
            shard_time_us: self.node.shard_time_us(),
        }
    }

    fn limits_info(&self, budgets: Budgets) -> schema::LimitsInfo {
        let (genesis, shard) = (&self.node.view.genesis, self.node.id().shard);
        let prices =
            genesis.limits.prices.zip(genesis.fee_account(shard)).map(|(prices, account)| {
                schema::PricesInfo {
                    fee: Decimal(prices.fee.0),
                    gas_per_fee: Decimal(FEE_GAS),
                    fee_account: smt_api::convert::address_text(&account, self.node.view.hrp()),
                    unit_price: Decimal(prices.unit_price.0),
                    units_max: prices.units_max,
                    unit_bytes: u32::try_from(UNIT_BYTES).unwrap_or(u32::MAX),
                }
            });
        schema::LimitsInfo {
            fuel_per_second: Decimal(budgets.fuel_per_second),
            bytes_per_second: Decimal(budgets.bytes_per_second),
            prices,
        }
    }

    /// Collects the facts for the node's health from published values, without waiting for the core
    /// thread.
    pub(crate) fn health_inputs(&self) -> HealthInputs {
        let follows = self.node.id().is_follower();
        HealthInputs {
            status: self.node.handle.status(),
            pulse: self.node.handle.pulse(),
            now_us: self.node.view.clock.now(),
            time_ahead_us: self.node.time_ahead_us(),
            behind: self.node.behind(),
            reachable: self.node.connected_replicas().len(),
            seats: signing::of_seats(&self.node),
            quorum: if follows { 1 } else { self.node.quorum() },
            follows,
            disk_free_bytes: self.disk.disk_free_bytes(),
        }
    }

    pub(crate) async fn get_replica(
        &self,
        params: schema::ReplicaQuery,
    ) -> Result<schema::NodeInfo, RpcError> {
        let shard = self.node.shard(&params.shard)?;
        let node = NodeId { shard, replica: ReplicaIndex(params.replica) };
        if node == self.node.id() {
            return self.node_info(schema::Empty {}).await;
        }
        self.node.handle.visits.reach(shard).await;
        self.forwarder.ask_replica(node, &Request::of::<GetNodeInfo>(&schema::Empty {})).await
    }

    pub(crate) async fn get_peers(&self, _: schema::Empty) -> Result<schema::Peers, RpcError> {
        let view = &self.node.view;
        let status = self.node.handle.swarm().peers();
        let peers = status.iter().map(|peer| {
            let node = view.peer_book.node(&peer.peer);
            // Prefer the network address that the replica itself has announced, because the
            // configured address may be out of date.
            let announced =
                node.and_then(|node| view.records.of(node)?.multiaddrs().into_iter().next());
            schema::Peer {
                peer_id: peer.peer.to_string(),
                connected: peer.connected,
                wire_version: peer.version,
                waiting: u32::try_from(peer.waiting).unwrap_or(u32::MAX),
                multiaddr: announced.as_ref().or(peer.addr.as_ref()).map(ToString::to_string),
                shard: node.map(|node| node.shard.into()),
                replica: node.map(|node| node.replica.0),
                round_trip_us: peer
                    .round_trip
                    .map(|time| Decimal(u64::try_from(time.as_micros()).unwrap_or(u64::MAX))),
            }
        });
        let records = view.records.page(district(self.node.id().shard), None);
        let bootnodes = records.into_iter().map(HexBytes).collect();
        Ok(schema::Peers { peers: peers.collect(), bootnodes })
    }

    pub(crate) async fn get_development_accounts(
        &self,
        _: schema::Empty,
    ) -> Result<schema::DevelopmentAccounts, RpcError> {
        Ok(schema::DevelopmentAccounts { accounts: self.node.view.about.accounts.clone() })
    }
}
