//! The back end of the JSON-RPC interface: decides which shard a request belongs to, and answers or forwards it.

pub(crate) mod access;

use crate::convert;
use crate::forwarder::homes;
use crate::metrics::{self, Sample};
use crate::node::is_missing;
use crate::payments::accounts::Local;
use crate::router::access::OfShard;
use futures::stream::{self, StreamExt as _};
use smt_api::EventSink;
use smt_api::backend::{Backend, Health, Realm};
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{
    GetAccount, GetAccountHistory, GetActivity, GetEvidence, GetNodeInfo, GetObject, GetObjectProof, GetObjectState,
    GetOperation, GetOperationAt, GetOperations, GetPaymentProof, GetProgram, GetProof, GetQuota, GetReceipt,
    GetScheduledCalls, GetSeqProof, GetStateParts, GetTime, GetTiming, GetTransaction, GetTransactions, MethodDef as _,
    ReadObject, ReplayOperation, SubmitOperation,
};
use smt_api::schema;
use smt_api::stage::{Stage, rank};
use smt_api::traffic::TrafficSample;
use smt_api::wire::{AddressText, Decimal, Hex32, HexBytes};
use smt_consensus::topology::district;
use smt_replica::peers::forwarded::CREDITED;
use smt_types::message::NodeId;
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::{Address, Canonical, PaymentId, ReplicaIndex, ShardAddress};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Time limit for another replica's answer to a query that need not wait for anything.
pub(crate) const QUESTION: Duration = Duration::from_secs(3);

/// The node behind an endpoint.
pub(crate) struct NodeBackend {
    pub(crate) local: Arc<Local>,
}

/// Which other nodes are asked for a payment.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Search {
    /// One replica of each shard. That finds all recent payments, and is cheap enough to repeat.
    EachShard,
    /// Also every connected replica, if the first ones have deleted old payments or never had them.
    EveryReplica,
}

impl NodeBackend {
    /// Answers from `local`, and forwards requests for other shards through it.
    #[must_use]
    pub(crate) fn new(local: Arc<Local>) -> NodeBackend {
        NodeBackend { local }
    }

    pub(crate) fn level(&self) -> u8 {
        self.local.view.genesis.level
    }

    /// Whether this node has the shard's cuts.
    pub(crate) fn here(&self, shard: ShardAddress) -> bool {
        shard == self.local.handle.node().shard
    }

    /// Whether this node is a replica of the shard. Only replicas know payments that are not in a cut yet; a follower
    /// asks them.
    pub(crate) fn takes_part(&self, shard: ShardAddress) -> bool {
        self.local.takes_part(shard)
    }

    pub(crate) fn address(&self, text: &AddressText) -> Result<Address, RpcError> {
        smt_api::convert::address(text, self.local.view.hrp())
    }

    /// The shard of an object, if only others know its live state.
    pub(crate) fn elsewhere(&self, object: &AddressText) -> Result<Option<ShardAddress>, RpcError> {
        let shard = self.address(object)?.shard(self.level());
        Ok(Some(shard).filter(|shard| !self.takes_part(*shard)))
    }

    /// Answers a method here, or has a replica of the shard `elsewhere` answer it.
    async fn answer<M: OfShard>(
        &self,
        elsewhere: Option<ShardAddress>,
        params: M::Params,
    ) -> Result<M::Reply, RpcError> {
        match elsewhere {
            None => self.local.answer_here::<M>(params).await,
            Some(shard) => self.local.forward::<M>(shard, &params, QUESTION).await,
        }
    }

    /// A payment's record, from whichever node has it: this one, or those that `search` names.
    pub(crate) async fn find(&self, id: &PaymentId, search: Search) -> Result<schema::Transaction, RpcError> {
        let params = schema::ById { id: (*id).into() };
        let mut failure = match self.local.answer_here::<GetTransaction>(params.clone()).await {
            Err(error) if error.kind == ErrorKind::Pruned => error,
            Err(error) if is_missing(&error) || error.kind == ErrorKind::Behind => {
                RpcError::new(ErrorKind::UnknownTransaction, format!("no shard knows payment {id}{}", self.caveat()))
            }
            answer => return answer,
        };
        // A node that does not answer may have the payment, and one that has deleted payments may have had it.
        let worse = |failure: RpcError, error: RpcError| match error.kind {
            ErrorKind::Pruned if failure.kind == ErrorKind::UnknownTransaction => error,
            ErrorKind::Pruned | ErrorKind::UnknownTransaction => failure,
            _ => error,
        };
        // Another replica of our own shard may know more than this node.
        let mut shards = homes::in_turn(&self.local.handle, self.local.homes.of(&params.id.0));
        while let Some(shard) = shards.next().await {
            match self.local.forward::<GetTransaction>(shard, &params, QUESTION).await {
                Ok(found) => {
                    self.local.homes.note(&params.id.0, shard);
                    return Ok(found);
                }
                Err(error) => failure = worse(failure, error),
            }
        }
        if failure.kind == ErrorKind::Pruned && search == Search::EveryReplica {
            let connected = self.local.handle.swarm().connected();
            for node in self.local.view.peer_book.among(connected).into_keys() {
                match self.local.ask_replica(node, GetTransaction::NAME, &params, QUESTION).await {
                    Ok(found) => return Ok(found),
                    Err(error) => failure = worse(failure, error),
                }
            }
        }
        Err(failure)
    }

    /// Asks the shards that may have an operation, one after another. `by` names what identifies it.
    async fn find_operation<M: OfShard<Params: Clone>>(
        &self,
        params: M::Params,
        by: &str,
        home: Option<ShardAddress>,
    ) -> Result<M::Reply, RpcError> {
        let (mut shards, caveat) = match home {
            Some(home) => (stream::iter([home]).boxed(), String::new()),
            None => (homes::in_turn(&self.local.handle, None), self.caveat()),
        };
        let mut failure =
            RpcError::new(ErrorKind::UnknownOperation, format!("no operation with this {by} has run{caveat}"));
        while let Some(shard) = shards.next().await {
            match self.answer::<M>((!self.takes_part(shard)).then_some(shard), params.clone()).await {
                Ok(found) => return Ok(found),
                Err(error) if error.kind == ErrorKind::UnknownOperation => {}
                // A shard that does not answer may have it.
                Err(error) => failure = error,
            }
        }
        Err(failure)
    }

    fn caveat(&self) -> String {
        homes::caveat(self.local.handle.node().shard)
    }

    async fn credited(&self, shard: ShardAddress, id: &PaymentId) -> Result<Option<u64>, RpcError> {
        if self.here(shard) {
            return Ok(self.local.credited_epoch(id).await.map(|epoch| epoch.0));
        }
        self.local.ask_shard(shard, CREDITED, &Hex32::from(*id), QUESTION).await
    }

    /// Completes a payment's record with the epoch of its credit.
    pub(crate) async fn with_credit(&self, mut found: schema::Transaction) -> Result<schema::Transaction, RpcError> {
        if found.credited_epoch.is_none() && rank(found.stage) >= rank(Stage::Final) {
            let payee_shard = smt_api::convert::shard(&found.payee_shard, self.level())?;
            // The payer's side is known even if the payee's shard does not answer.
            if let Ok(Some(epoch)) = self.credited(payee_shard, &found.id.into()).await {
                found.credited_epoch = Some(Decimal(epoch));
            }
        }
        if found.credited_epoch.is_some() && found.stage != Stage::Proven {
            found.stage = Stage::Credited;
        }
        Ok(found)
    }
}

impl Backend for NodeBackend {
    async fn submit_transaction(&self, params: schema::SubmitTransaction) -> Result<schema::Submitted, RpcError> {
        let (wait, patience) = (params.wait_for(), params.timeout());
        let outcomes = self.submit_all(vec![params.payment], wait, patience).await;
        let none = || Err(RpcError::new(ErrorKind::Internal, "internal error: the payment has no result"));
        outcomes.into_iter().next().unwrap_or_else(none)
    }

    async fn submit_transactions(&self, params: schema::SubmitTransactions) -> Result<schema::SubmittedAll, RpcError> {
        if self.level() == 0 {
            // All payments belong to this shard. In larger networks, some may belong to shards with free queues.
            self.local.check_room(params.payments.len())?;
        }
        let (wait, patience) = (params.wait_for(), params.timeout());
        let outcomes = self.submit_all(params.payments, wait, patience).await;
        Ok(schema::SubmittedAll { outcomes: outcomes.into_iter().map(Into::into).collect() })
    }

    async fn get_account(&self, params: schema::ByAddress) -> Result<schema::Account, RpcError> {
        let shard = self.address(&params.address)?.shard(self.level());
        if self.takes_part(shard) {
            return self.local.answer_here::<GetAccount>(params).await;
        }
        match self.local.forward::<GetAccount>(shard, &params, QUESTION).await {
            // The state of the newest cut is better than nothing.
            Err(error) if self.here(shard) && error.kind == ErrorKind::ShardUnavailable => {
                self.local.answer_here::<GetAccount>(params).await
            }
            answer => answer,
        }
    }

    async fn get_account_history(&self, params: schema::AccountHistory) -> Result<schema::History, RpcError> {
        let shard = self.address(&params.address)?.shard(self.level());
        let history = self.answer::<GetAccountHistory>((!self.here(shard)).then_some(shard), params).await?;
        for entry in &history.entries {
            let payer = self.address(&entry.counterparty).ok().filter(|_| entry.direction == schema::Direction::In);
            self.local.homes.note(&entry.id.0, payer.map_or(shard, |payer| payer.shard(self.level())));
        }
        Ok(history)
    }

    async fn get_transaction(&self, params: schema::ById) -> Result<schema::Transaction, RpcError> {
        self.with_credit(self.find(&params.id.into(), Search::EveryReplica).await?).await
    }

    async fn get_transactions(&self, params: schema::ByIds) -> Result<schema::Transactions, RpcError> {
        let ids: Vec<PaymentId> = params.ids.into_iter().map(PaymentId::from).collect();
        let found = async { Ok(schema::Transactions { transactions: self.local.transactions(&ids).await? }) };
        self.local.guard::<GetTransactions>(false, found).await
    }

    async fn get_timing(&self, params: schema::ById) -> Result<schema::Timing, RpcError> {
        let home =
            smt_api::convert::shard(&self.find(&params.id.into(), Search::EachShard).await?.shard, self.level())?;
        self.answer::<GetTiming>((!self.takes_part(home)).then_some(home), params).await
    }

    async fn get_activity(&self, params: schema::ActivityQuery) -> Result<schema::Activity, RpcError> {
        let of_shard = |shard: ShardAddress| {
            let params = schema::ActivityQuery { shard: Some(shard.into()) };
            let answer = self.answer::<GetActivity>((!self.takes_part(shard)).then_some(shard), params);
            self.local.hedge_activity(shard, answer)
        };
        match params.shard {
            Some(shard) => of_shard(smt_api::convert::shard(&shard, self.level())?).await,
            None => Ok(self.local.network_activity(of_shard).await),
        }
    }

    async fn get_development_accounts(&self, _: schema::Empty) -> Result<schema::DevelopmentAccounts, RpcError> {
        Ok(schema::DevelopmentAccounts { accounts: self.local.view.about.accounts.clone() })
    }

    async fn get_counters(&self, _: schema::Empty) -> Result<schema::Counters, RpcError> {
        self.local.counters().await
    }

    async fn get_receipt(&self, params: schema::ById) -> Result<schema::ReceiptReply, RpcError> {
        let id: PaymentId = params.id.into();
        let home = smt_api::convert::shard(&self.find(&id, Search::EveryReplica).await?.shard, self.level())?;
        self.answer::<GetReceipt>((!self.takes_part(home)).then_some(home), params).await
    }

    async fn get_proof(&self, params: schema::ByAddress) -> Result<schema::Proof, RpcError> {
        let shard = self.address(&params.address)?.shard(self.level());
        self.answer::<GetProof>((!self.here(shard)).then_some(shard), params).await
    }

    async fn submit_operation(&self, params: schema::SubmitOperation) -> Result<schema::OperationResult, RpcError> {
        let signed = signed_operation(&params.operation, MAX_OPERATION_BYTES)?;
        let shard = signed.operation.object.shard(self.level());
        if self.takes_part(shard) {
            return self.local.guard::<SubmitOperation>(false, self.local.operate(signed, params.timeout())).await;
        }
        let started = Instant::now();
        loop {
            let left = params.timeout().saturating_sub(started.elapsed());
            match self.local.forward::<SubmitOperation>(shard, &params, left).await {
                // Replicas let followers wait for a moment only. The same bytes again are safe.
                Err(error) if error.kind == ErrorKind::Timeout && started.elapsed() < params.timeout() => {}
                answer => return answer,
            }
        }
    }

    async fn get_time(&self, params: schema::ObjectQuery) -> Result<schema::ShardTime, RpcError> {
        let shard = self.address(&params.object)?.shard(self.level());
        self.answer::<GetTime>((!self.here(shard)).then_some(shard), params).await
    }

    async fn get_operation(&self, params: schema::OperationQuery) -> Result<schema::OperationRecord, RpcError> {
        let home = params.object.as_ref().map(|object| self.address(object)).transpose()?;
        self.find_operation::<GetOperation>(params, "id", home.map(|home| home.shard(self.level()))).await
    }

    async fn get_operation_at(&self, params: schema::OrdinalQuery) -> Result<schema::OperationRecord, RpcError> {
        let home = params.shard.as_ref().map(|shard| smt_api::convert::shard(shard, self.level())).transpose()?;
        self.find_operation::<GetOperationAt>(params, "ordinal", home).await
    }

    async fn get_operations(&self, params: schema::OperationsQuery) -> Result<schema::Operations, RpcError> {
        self.answer::<GetOperations>(self.elsewhere(&params.object)?, params).await
    }

    async fn read_object(&self, params: schema::ReadObject) -> Result<schema::ObjectAnswer, RpcError> {
        self.answer::<ReadObject>(self.elsewhere(&params.object)?, params).await
    }

    async fn get_object(&self, params: schema::ObjectQuery) -> Result<schema::ObjectInfo, RpcError> {
        self.answer::<GetObject>(self.elsewhere(&params.object)?, params).await
    }

    async fn get_program(&self, params: schema::ProgramQuery) -> Result<schema::ProgramReply, RpcError> {
        let elsewhere = params.object.as_ref().map(|object| self.elsewhere(object)).transpose()?;
        self.answer::<GetProgram>(elsewhere.flatten(), params).await
    }

    async fn get_quota(&self, params: schema::ByAddress) -> Result<schema::QuotaInfo, RpcError> {
        // A key can have a quota in every shard.
        let is_object = self.address(&params.address)?.is_object();
        self.answer::<GetQuota>(self.elsewhere(&params.address)?.filter(|_| is_object), params).await
    }

    async fn get_object_state(&self, params: schema::ObjectStateQuery) -> Result<schema::ObjectState, RpcError> {
        self.answer::<GetObjectState>(self.elsewhere(&params.object)?, params).await
    }

    async fn get_scheduled_calls(&self, params: schema::ObjectQuery) -> Result<schema::ScheduledCalls, RpcError> {
        self.answer::<GetScheduledCalls>(self.elsewhere(&params.object)?, params).await
    }

    async fn replay_operation(&self, params: schema::ReplayQuery) -> Result<schema::Replayed, RpcError> {
        self.answer::<ReplayOperation>(self.elsewhere(&params.object)?, params).await
    }

    async fn get_object_proof(&self, params: schema::ObjectProofQuery) -> Result<schema::Proof, RpcError> {
        self.answer::<GetObjectProof>(self.elsewhere(&params.object)?, params).await
    }

    async fn get_payment_proof(&self, params: schema::ById) -> Result<schema::PaymentProof, RpcError> {
        let id: PaymentId = params.id.into();
        let found = self.find(&id, Search::EachShard).await?;
        if found.stage == Stage::Void {
            return Err(RpcError::new(ErrorKind::SlotVoid, "the payment's slot is void: it will never be applied"));
        }
        let home = smt_api::convert::shard(&found.shard, self.level())?;
        self.answer::<GetPaymentProof>((!self.here(home)).then_some(home), params).await
    }

    async fn get_seq_proof(&self, params: schema::ById) -> Result<schema::SeqProof, RpcError> {
        let id: PaymentId = params.id.into();
        let home = smt_api::convert::shard(&self.find(&id, Search::EachShard).await?.shard, self.level())?;
        self.answer::<GetSeqProof>((!self.here(home)).then_some(home), params).await
    }

    async fn get_link(&self, params: schema::LinkQuery) -> Result<schema::Link, RpcError> {
        self.link(params).await
    }

    async fn get_snapshot(&self, params: schema::SnapshotQuery) -> Result<schema::Snapshot, RpcError> {
        self.snapshot(params).await
    }

    async fn get_hand_overs(&self, params: schema::HandOversQuery) -> Result<schema::HandOvers, RpcError> {
        self.hand_overs(params).await
    }

    async fn get_global_cut(&self, params: schema::GlobalCutQuery) -> Result<schema::GlobalCut, RpcError> {
        self.global_cut(params).await
    }

    async fn get_global_proof(&self, _: schema::Empty) -> Result<schema::GlobalProof, RpcError> {
        self.local.global_proof()
    }

    async fn get_triangle_proof(&self, params: schema::TriangleProofQuery) -> Result<schema::TriangleProof, RpcError> {
        self.local.serve_prover(params).await
    }

    async fn submit_triangle_proof(&self, params: schema::TriangleProof) -> Result<schema::SubmittedProof, RpcError> {
        self.local.take_from_prover(params).await
    }

    async fn get_state_parts(&self, params: schema::StatePartsQuery) -> Result<schema::StatePartsReply, RpcError> {
        let shard = smt_api::convert::shard(&params.shard, self.level())?;
        self.answer::<GetStateParts>((!self.here(shard)).then_some(shard), params).await
    }

    async fn get_proof_status(&self, _: schema::Empty) -> Result<schema::ProofStatus, RpcError> {
        Ok(self.local.proof_status())
    }

    async fn get_evidence(&self, params: schema::Empty) -> Result<schema::Evidence, RpcError> {
        self.local.answer_here::<GetEvidence>(params).await
    }

    async fn get_seats(&self, _: schema::Empty) -> Result<schema::Seats, RpcError> {
        self.local.seats().await
    }

    async fn get_peers(&self, _: schema::Empty) -> Result<schema::Peers, RpcError> {
        let view = &self.local.view;
        let status = self.local.handle.swarm().peers();
        let peers = status.iter().map(|peer| {
            let node = view.peer_book.node(&peer.peer);
            schema::Peer {
                peer_id: peer.peer.to_string(),
                connected: peer.connected,
                wire_version: peer.version,
                waiting: u32::try_from(peer.waiting).unwrap_or(u32::MAX),
                multiaddr: peer.addr.as_ref().map(ToString::to_string),
                shard: node.map(|node| node.shard.into()),
                replica: node.map(|node| node.replica.0),
                round_trip_us: peer.round_trip.map(|time| Decimal(u64::try_from(time.as_micros()).unwrap_or(u64::MAX))),
            }
        });
        Ok(schema::Peers { peers: peers.collect() })
    }

    async fn get_bootnodes(&self, _: schema::Empty) -> Result<schema::Bootnodes, RpcError> {
        let records = self.local.view.records.page(district(self.local.handle.node().shard), None);
        Ok(schema::Bootnodes { records: records.into_iter().map(HexBytes).collect() })
    }

    async fn faucet(&self, params: schema::Faucet) -> Result<schema::Submitted, RpcError> {
        self.call_faucet(params).await
    }

    async fn node_info(&self, params: schema::Empty) -> Result<schema::NodeInfo, RpcError> {
        self.local.node_info(params).await
    }

    async fn get_replica(&self, params: schema::ReplicaQuery) -> Result<schema::NodeInfo, RpcError> {
        let shard = smt_api::convert::shard(&params.shard, self.level())?;
        let node = NodeId { shard, replica: ReplicaIndex(params.replica) };
        if node == self.local.handle.node() {
            return self.local.node_info(schema::Empty {}).await;
        }
        self.local.handle.visits.reach(shard).await;
        self.local.ask_replica(node, GetNodeInfo::NAME, &schema::Empty {}, QUESTION).await
    }

    async fn get_genesis(&self, params: schema::GenesisQuery) -> Result<schema::GenesisReply, RpcError> {
        self.local.get_genesis(&params)
    }

    async fn subscribe(&self, request: schema::Subscribe, sink: EventSink) -> Result<(), RpcError> {
        self.start_subscription(request, sink).await
    }

    fn health(&self) -> Health {
        self.local.signs().health()
    }

    fn realm(&self) -> Realm {
        self.local.realm()
    }

    async fn metrics(&self, traffic: TrafficSample) -> String {
        metrics::text(Sample { traffic, ..self.local.measure().await })
    }
}

/// What replicas answer about their own shard, also for others that forward a request.
impl Local {
    pub(crate) async fn get_receipt(&self, params: schema::ById) -> Result<schema::ReceiptReply, RpcError> {
        Ok(schema::ReceiptReply { receipt: HexBytes(self.receipt_of(&params.id.into()).await?.to_bytes()) })
    }

    /// An account with its proof in the newest cut that has a certified header.
    pub(crate) async fn get_proof(&self, params: schema::ByAddress) -> Result<schema::Proof, RpcError> {
        let address = self.address(&params.address)?;
        let (certified, proof) = self.at_certified(move |replica| replica.ledger().account_proof(&address)).await?;
        Ok(schema::Proof {
            address: params.address,
            shard: self.handle.node().shard.into(),
            epoch: Decimal(certified.header.epoch.0),
            header: HexBytes(certified.header.to_bytes()),
            signatures: convert::signatures(&certified),
            proof: HexBytes(proof.to_bytes()),
            light: self.light(address).await.map(HexBytes),
        })
    }
}
