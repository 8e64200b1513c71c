//! Decides which node answers an RPC request, and calls the service that computes the answer.
//!
//! A client can ask any node about any shard. The node answers from its own data if it can, and
//! otherwise forwards the request to a replica of the right shard. That replica answers from its
//! own data, and never forwards the request again.
//!
//! Most routing is generated from the method table, the macro `for_each_method!` of `smt-api`. The
//! table specifies which parameter of a request determines its shard. Methods that the table marks
//! as `Custom` are routed by hand-written functions instead.

pub(crate) mod access;
mod submit;

use crate::context;
use crate::faucet::Faucet;
use crate::faucet::service::FaucetService;
use crate::feeds::Feeds;
use crate::forwarder::{Forwarder, Request};
use crate::node::Node;
use crate::objects::Objects;
use crate::objects::trace::Tracer;
use crate::payments::Payments;
use crate::payments::accounts::Accounts;
use crate::payments::epochs;
use crate::payments::lookup::{Lookup, Search};
use crate::payments::receipts::Receipts;
use crate::payments::records::Records;
use crate::payments::requests;
use crate::payments::seq_search::SeqSearch;
use crate::payments::submit::Gateway;
use crate::proofs::exchange::ProofExchange;
use crate::proofs::paths::Paths;
use crate::proofs::snapshots::Snapshots;
use crate::proofs::store::ProofStore;
use crate::status::Status;
use crate::status::activity::{GATEWAY_TIMEOUT, Monitor};
use crate::status::genesis::GenesisFile;
use crate::status::seats::Committee;
use access::Access;
use futures::FutureExt as _;
use futures::future::BoxFuture;
use serde::Serialize;
use serde::de::DeserializeOwned;
use smt_api::check::decode;
use smt_api::convert::signed_operation;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::{self, Forwarding, MethodDef};
use smt_api::wire::{AddressText, Hex32, HexBytes, ShardWord};
use smt_api::{for_each_method, schema};
use smt_gossip::REQUEST_BYTES_MAX;
use smt_replica::peers::forwarded::{self, Call, Submit};
use smt_replica::seat::SeatService;
use smt_types::operation::MAX_OPERATION_BYTES;
use smt_types::{Canonical as _, PaymentId, ShardAddress};
use std::sync::Arc;

/// The services of a node. Each depends only on the fields above it.
pub(crate) struct Router {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) proofs: Arc<ProofStore>,
    pub(crate) proof_exchange: Arc<ProofExchange>,
    paths: Arc<Paths>,
    pub(crate) snapshots: Snapshots,
    accounts: Arc<Accounts>,
    receipts: Arc<Receipts>,
    records: Arc<Records>,
    tracer: Tracer,
    pub(crate) lookup: Arc<Lookup>,
    pub(crate) gateway: Arc<Gateway>,
    payments: Arc<Payments>,
    pub(crate) faucet: Arc<FaucetService>,
    pub(crate) objects: Arc<Objects>,
    pub(crate) feeds: Arc<Feeds>,
    pub(crate) status: Arc<Status>,
    pub(crate) committee: Committee,
    genesis: GenesisFile,
    monitor: Monitor,
}

impl Router {
    pub(crate) fn new(local: &Node, faucet: Faucet) -> Router {
        let (node, forwarder) = (|| local.clone(), Arc::new(Forwarder::new(local.clone())));
        let forward = || forwarder.clone();
        let proofs = Arc::new(ProofStore::new(node()));
        let paths = Arc::new(Paths::new(node(), proofs.clone()));
        let accounts =
            Arc::new(Accounts { node: node(), proofs: proofs.clone(), seqs: SeqSearch::default() });
        let records =
            Arc::new(Records { node: node(), paths: paths.clone(), accounts: accounts.clone() });
        let receipts = Arc::new(Receipts::new(node(), forward(), records.clone()));
        let lookup = Arc::new(Lookup {
            node: node(),
            forwarder: forward(),
            proofs: proofs.clone(),
            paths: paths.clone(),
            accounts: accounts.clone(),
        });
        let gateway = Arc::new(Gateway::new(node(), accounts.clone(), receipts.clone()));
        let payments = Arc::new(Payments {
            node: node(),
            forwarder: forward(),
            accounts: accounts.clone(),
            gateway: gateway.clone(),
        });
        let faucet = Arc::new(FaucetService {
            node: node(),
            forwarder: forward(),
            payments: payments.clone(),
            faucet,
        });
        let objects = Arc::new(Objects::new(node(), paths.clone()));
        let (faucet_info, faucet_url) = faucet.info();
        let status = Arc::new(Status {
            node: node(),
            forwarder: forward(),
            disk: Arc::default(),
            faucet: faucet_info,
            faucet_url,
        });
        let seats = Arc::new(SeatService::new(local.handle.clone(), local.view.clone()));
        Router {
            proof_exchange: Arc::new(ProofExchange::new(node(), forward(), proofs.clone())),
            records,
            tracer: Tracer { node: node(), forwarder: forward(), accounts: accounts.clone() },
            snapshots: Snapshots { node: node(), forwarder: forward() },
            feeds: Arc::new(Feeds::new(node(), forward(), objects.clone())),
            committee: Committee { node: node(), service: seats },
            genesis: GenesisFile::new(node(), proofs.clone()),
            monitor: Monitor::new(node(), forward(), lookup.clone(), status.clone()),
            node: node(),
            forwarder,
            proofs,
            paths,
            accounts,
            receipts,
            lookup,
            gateway,
            payments,
            faucet,
            objects,
            status,
        }
    }

    /// Answers a method from this node's own data. Fails if the node is too far behind its shard
    /// for that method. On a closed network, it also enforces what the logged-in client may see.
    async fn answer_here<M: Local>(&self, params: M::Params) -> Result<M::Reply, RpcError> {
        let is_closed = self.node.view.genesis.is_closed();
        let answer = async {
            if let Some(object) = M::restricted_object(&params)
                .filter(|_| is_closed)
                .map(|object| self.node.address(object))
            {
                access::admit_owner(&self.objects, &object?).await?;
            }
            let mut reply = M::answer(self, params).await?;
            if is_closed {
                M::filter_reply(&self.node, &mut reply)?;
            }
            Ok(reply)
        };
        self.node.guard::<M>(answer).await
    }

    async fn answer_in<M: Local>(
        &self,
        shard: ShardAddress,
        can_answer: CanAnswer,
        params: M::Params,
    ) -> Result<M::Reply, RpcError> {
        match can_answer(&self.node, shard) {
            true => self.answer_here::<M>(params).await,
            false => self.forwarder.forward::<M>(shard, &params).await,
        }
    }

    /// Answers a method that needs the cut that contains a given payment.
    async fn answer_from_cut<M: Local<Params = schema::ById>>(
        &self,
        params: schema::ById,
    ) -> Result<M::Reply, RpcError> {
        let found = self.lookup.find(params.id, Search::EveryReplica).await?;
        let shard = self.node.shard(&found.shard)?;
        // Another node may have found the payment in a cut that this one does not have yet. This
        // node would call the payment unknown or pruned, which are permanent errors.
        if self.node.is_in(shard) {
            let decided = self.node.ask(|replica, _| replica.decided()).await?;
            if found.epoch.is_none_or(|epoch| epoch.0 > decided.0) {
                return Err(RpcError::new(ErrorKind::NotYet, "no cut here has the payment yet"));
            }
        }
        self.answer_in::<M>(shard, CUTS, params).await
    }

    /// Returns `answer`, unless it is the error `pruned`. In that case asks the shard's replicas,
    /// because one of them may have an archive.
    async fn retry_if_pruned<M: MethodDef>(
        &self,
        shard: ShardAddress,
        params: &M::Params,
        answer: Result<M::Reply, RpcError>,
    ) -> Result<M::Reply, RpcError> {
        match answer {
            Err(pruned) if pruned.kind == ErrorKind::Pruned => self
                .forwarder
                .ask_for_longest_past(shard, &Request::of::<M>(params), |_| 0)
                .await
                .map_err(|_| pruned),
            answer => answer,
        }
    }

    /// Routes `smt_getReceipt`. A follower normally forwards it, because it has no votes from which
    /// to build a receipt. But it answers itself if its archive may have the payment.
    async fn get_receipt(&self, params: schema::ById) -> Result<schema::ReceiptReply, RpcError> {
        let shard = params.id.shard(self).await?;
        let can_answer = if self.node.handle.lineage.may_have(&PaymentId::from(params.id).0) {
            CUTS
        } else {
            LIVE
        };
        let answer = self.answer_in::<methods::GetReceipt>(shard, can_answer, params.clone()).await;
        self.retry_if_pruned::<methods::GetReceipt>(shard, &params, answer).await
    }

    async fn get_history_receipt(
        &self,
        params: schema::RecordQuery,
    ) -> Result<schema::ReceiptReply, RpcError> {
        let shard = self.node.home(&params.address)?;
        let answer =
            self.answer_in::<methods::GetHistoryReceipt>(shard, CUTS, params.clone()).await;
        self.retry_if_pruned::<methods::GetHistoryReceipt>(shard, &params, answer).await
    }

    /// Routes `smt_getEpochs`. If the epochs have been pruned in another shard, it looks for a
    /// replica with an archive. For its own shard, a node serves only its own data.
    async fn get_epochs(&self, params: schema::EpochsQuery) -> Result<schema::EpochRows, RpcError> {
        let shard = epochs::shard_of(&self.node, &params)?;
        if self.node.is_in(shard) {
            return self.answer_here::<methods::GetEpochs>(params).await;
        }
        let request = Request::waiting(methods::GetEpochs::NAME, &params);
        let answer = self.forwarder.ask_shard(shard, &request).await;
        self.retry_if_pruned::<methods::GetEpochs>(shard, &params, answer).await
    }

    async fn get_outcome(
        &self,
        params: schema::OutcomeQuery,
    ) -> Result<schema::MessageOutcome, RpcError> {
        if !self.node.address(&params.object)?.is_object() {
            return Err(RpcError::new(
                ErrorKind::InvalidParams,
                "`object` is the address of a key, and only objects answer payments",
            ));
        }
        match self.node.home(&params.object)? {
            shard if self.node.is_in(shard) => {
                self.answer_here::<methods::GetOutcome>(params).await
            }
            shard => {
                self.forwarder
                    .ask_shard(shard, &Request::waiting(methods::GetOutcome::NAME, &params))
                    .await
            }
        }
    }

    async fn get_account(&self, params: schema::ByAddress) -> Result<schema::Account, RpcError> {
        let shard = self.node.home(&params.address)?;
        match self.answer_in::<methods::GetAccount>(shard, LIVE, params.clone()).await {
            // If no replica answers, a follower serves the account from its newest cut instead of
            // failing.
            Err(error) if self.node.is_in(shard) && error.kind == ErrorKind::ShardUnavailable => {
                self.answer_here::<methods::GetAccount>(params).await
            }
            answer => answer,
        }
    }

    async fn get_requests(
        &self,
        params: schema::RequestsQuery,
    ) -> Result<schema::Requests, RpcError> {
        let shard = self.node.home(&params.address)?;
        let mut reply = self.answer_in::<methods::GetRequests>(shard, LIVE, params.clone()).await?;
        requests::ask_others(&self.node, &self.forwarder, params, &mut reply).await?;
        Ok(reply)
    }

    /// Routes `smt_getAccountHistory`, and remembers the shards of the listed payments, because the
    /// client may look them up next.
    async fn get_account_history(
        &self,
        params: schema::AccountHistory,
    ) -> Result<schema::History, RpcError> {
        let shard = self.node.home(&params.address)?;
        // A node that keeps histories does not fill its gaps from a replica, because a list has no
        // proof that it is complete.
        let history = if self.node.is_in(shard) && self.node.handle.has_histories {
            self.answer_here::<methods::GetAccountHistory>(params).await?
        } else {
            // Tell the forwarder how many early epochs a page leaves out, so that it can ask a
            // replica that keeps more.
            let missed = |page: &schema::History| {
                page.first_epoch.map_or(0, |first| first.0.saturating_sub(1))
            };
            let request = Request::of::<methods::GetAccountHistory>(&params);
            self.forwarder.ask_for_longest_past(shard, &request, missed).await?
        };
        for entry in &history.entries {
            // A payment is looked up in its payer's shard. For an incoming payment, the payer is
            // the counterparty.
            let payer = self
                .node
                .home(&entry.counterparty)
                .ok()
                .filter(|_| entry.direction == schema::Direction::In);
            self.forwarder.homes.remember(&entry.id.0, payer.unwrap_or(shard));
        }
        Ok(history)
    }

    /// Routes a query about an address's storage and gas. For an object, it goes to the object's
    /// shard. A key can hold storage and gas in every shard, so it gets the answer for the shard
    /// that the query names, or else for this node's.
    async fn get_resources(
        &self,
        params: schema::HolderQuery,
    ) -> Result<schema::Resources, RpcError> {
        let named = params.shard.as_ref().map(|shard| self.node.shard(shard)).transpose()?;
        let shard = match (self.node.address(&params.address)?.is_object(), named) {
            (true, None) => self.node.home(&params.address)?,
            (true, Some(_)) => {
                let text = "an object's address determines its shard: leave out `shard`";
                return Err(RpcError::new(ErrorKind::InvalidParams, text));
            }
            (false, Some(shard)) => shard,
            (false, None) => return self.answer_here::<methods::GetResources>(params).await,
        };
        self.answer_in::<methods::GetResources>(shard, LIVE, params).await
    }

    /// Routes `smt_getActivity`. If the request names no shard, it merges the answers of all shards
    /// in this node's [district](smt_consensus::topology::district).
    async fn get_activity(
        &self,
        params: schema::ActivityQuery,
    ) -> Result<schema::Activity, RpcError> {
        let of_shard = |shard: ShardAddress| async move {
            let params = schema::ActivityQuery { shard: Some(shard.into()) };
            if self.node.is_replica_of(shard) {
                return self.answer_here::<methods::GetActivity>(params).await;
            }
            // The replica may wait `GATEWAY_TIMEOUT` for its peers, so ask no other before then.
            self.forwarder
                .ask_shard(
                    shard,
                    &Request::of::<methods::GetActivity>(&params).expecting(GATEWAY_TIMEOUT),
                )
                .await
        };
        match params.shard {
            Some(shard) => of_shard(self.node.shard(&shard)?).await,
            None => Ok(self.monitor.network_activity(of_shard).await),
        }
    }

    /// Looks an operation up in the shard that the query names, or else in all shards that may have
    /// it.
    async fn find_operation(
        &self,
        params: schema::OperationQuery,
    ) -> Result<schema::OperationRecord, RpcError> {
        let home = match (&params.object, &params.shard) {
            (Some(object), _) => Some(self.node.home(object)?),
            (None, Some(shard)) => Some(self.node.shard(shard)?),
            (None, None) => None,
        };
        let ask =
            |shard| self.answer_in::<methods::GetOperation>(shard, LIVE, params.clone()).boxed();
        let (found, caveat) = match home {
            Some(home) => (ask(home).await.map_err(|error| vec![error]), String::new()),
            None => (self.forwarder.search(None, ask).await, self.forwarder.homes.caveat()),
        };
        found.map_err(|errors| {
            // Prefer any other error to `unknown_operation`, because a shard that did not answer
            // may have the operation.
            let inconclusive =
                errors.into_iter().rfind(|error| error.kind != ErrorKind::UnknownOperation);
            let by = if params.id.is_some() { "id" } else { "ordinal" };
            let text = format!("no operation with this {by} has run{caveat}");
            inconclusive.unwrap_or_else(|| RpcError::new(ErrorKind::UnknownOperation, text))
        })
    }

    async fn get_operation(
        &self,
        params: schema::OperationQuery,
    ) -> Result<schema::OperationRecord, RpcError> {
        if self.node.view.genesis.is_closed() {
            // Require a login before the lookup, so that the error does not reveal whether the
            // operation exists. An id is a hash over the arguments, so an outsider could otherwise
            // test guesses of them.
            access::logged_in()?;
        }
        self.objects.get_operation(params).await
    }

    /// Finds a call and traces it. On a closed network, only its caller and the object's owner can
    /// find it.
    async fn get_trace(&self, params: schema::TraceQuery) -> Result<schema::Trace, RpcError> {
        let shard = self.node.home(&params.object)?;
        // The call may have destroyed its object, so ask only for the shard.
        let query = schema::OperationQuery {
            id: params.id,
            object: None,
            ordinal: params.ordinal,
            shard: Some(shard.into()),
        };
        let call = self.find_operation(query).await?;
        self.tracer.trace(shard, call.id).await
    }

    /// Answers a call that another node has forwarded, and returns the outcome in JSON. `is_guest`
    /// means that the calling node is not a replica, but for example a follower.
    pub(crate) fn serve<'a>(
        &'a self,
        call: &'a Call,
        is_guest: bool,
    ) -> BoxFuture<'a, Result<Vec<u8>, RpcError>> {
        let (method, spec) = (call.method.as_str(), methods::find(&call.method));
        // Peers that are not replicas may call only what a follower needs to serve its clients.
        // That excludes proofs of payments, each of which may read a whole epoch.
        let is_for_followers = forwarded::FOR_FOLLOWERS.contains(&method)
            || spec.is_some_and(|spec| spec.forwarding == Forwarding::Followers);
        match spec {
            _ if is_guest && !is_for_followers => {
                std::future::ready(Err(not_served(method))).boxed()
            }
            Some(_) => serve_method(self, method, &call.params),
            None => self.serve_internal(method, &call.params).boxed(),
        }
    }

    /// Answers a call that only nodes make, and that is therefore not in the method table.
    async fn serve_internal(&self, method: &str, params: &[u8]) -> Result<Vec<u8>, RpcError> {
        match method {
            forwarded::SUBMIT => {
                let params = Submit::from_bytes(params, REQUEST_BYTES_MAX).map_err(malformed)?;
                success(&self.gateway.submit_forwarded(params).await?)
            }
            forwarded::OPERATE => {
                let signed = signed_operation(&HexBytes(params.to_vec()), MAX_OPERATION_BYTES)?;
                success(
                    &self
                        .node
                        .guard::<methods::SubmitOperation>(self.objects.operate(signed))
                        .await?,
                )
            }
            forwarded::FINDING => success(&self.objects.serve_finding(parse(params)?).await?),
            forwarded::STEPS => success(&self.tracer.serve(parse(params)?).await?),
            forwarded::EVALUATE => success(&self.objects.evaluate(decode(text(params)?)?).await?),
            forwarded::EVALUATE_ALL => success(&self.objects.evaluate_all(parse(params)?).await?),
            forwarded::CHANGES => success(&self.feeds.serve_changes(parse(params)?).await?),
            forwarded::ACTIVITY => success(&self.feeds.serve_activity(parse(params)?).await?),
            forwarded::TIMED => success(&self.monitor.gateway_activity().await),
            forwarded::TIME_TO_FINAL => success(&self.monitor.time_to_final(&parse(params)?)),
            forwarded::PROVEN => success(&self.proof_exchange.list_proofs(&parse(params)?)?),
            forwarded::RECEIPTS => {
                success(&self.receipts.for_replica(decode(text(params)?)?).await)
            }
            // A node that is behind cannot tell that a payment was not credited, and fails instead.
            forwarded::CREDITED => {
                let epoch = self.accounts.credited_epoch(&parse::<Hex32>(params)?.into()).await;
                if epoch.is_none() {
                    self.node.check_fresh()?;
                }
                success(&epoch.map(|epoch| epoch.0))
            }
            forwarded::WAIT_CREDITED => {
                self.node.check_fresh()?;
                let ids = decode::<schema::ByIds>(text(params)?)?.ids;
                success(
                    &self
                        .accounts
                        .wait_credited(&ids.into_iter().map(PaymentId::from).collect::<Vec<_>>())
                        .await,
                )
            }
            other => Err(not_served(other)),
        }
    }
}

type CanAnswer = fn(&Node, ShardAddress) -> bool;
/// The test for methods that need the live state, which only the shard's replicas have.
const LIVE: CanAnswer = Node::is_replica_of;
/// The test for methods that need only decided cuts, which the shard's followers have too.
const CUTS: CanAnswer = Node::is_in;

trait Local: Access {
    fn answer(
        router: &Router,
        params: Self::Params,
    ) -> impl Future<Output = Result<Self::Reply, RpcError>> + Send;
}

/// A method as clients call it: the implementation finds the right shard, and answers locally or
/// forwards the call.
pub(crate) trait Routed: MethodDef {
    fn call(
        router: &Router,
        params: Self::Params,
    ) -> impl Future<Output = Result<Self::Reply, RpcError>> + Send;
}

macro_rules! implement {
    (
        $trait:ident::$function:ident($router:ident, $params:ident)
        { $($def:ident => $body:expr,)* }
    ) => {$(
        impl $trait for methods::$def {
            async fn $function(
                $router: &Router,
                $params: Self::Params
            ) -> Result<Self::Reply, RpcError> {
                $body.await
            }
        }
    )*};
}

implement!(Local::answer(router, params) {
    GetAccount => router.accounts.get_account(params),
    GetAccountHistory => router.accounts.get_account_history(params),
    GetTransaction => router.lookup.get_transaction(params),
    GetTransactions => router.lookup.get_transactions(params),
    GetSeqProof => router.lookup.get_seq_proof(params),
    GetOutcome => router.records.get_outcome(params),
    GetEpochs => epochs::get_epochs(&router.node, params),
    GetHistoryReceipt => router.records.get_history_receipt(params),
    GetReceipt => router.receipts.get_receipt(params),
    GetRequests => requests::get_requests(&router.node, &router.receipts, params),
    GetVerdict => router.objects.get_verdict(&router.forwarder, params),
    GetCounters => router.gateway.get_counters(params),
    CallFaucet => router.faucet.faucet(params),
    GetOperation => router.get_operation(params),
    GetTrace => router.get_trace(params),
    GetOperations => router.objects.get_operations(params),
    ReadObject => router.objects.read_object(params),
    GetObject => router.objects.get_object(params),
    GetProgram => router.objects.get_program(params),
    GetResources => router.objects.get_resources(params),
    Simulate => router.objects.simulate(params),
    GetObjectState => router.objects.get_object_state(params),
    GetScheduledCalls => router.objects.get_scheduled_calls(params),
    ReplayOperation => router.objects.replay_operation(params),
    GetObjectProof => router.objects.get_object_proof(params),
    GetProof => router.paths.get_proof(params),
    GetPaymentProof => router.paths.get_payment_proof(params),
    GetStateParts => router.paths.get_state_parts(params),
    GetLink => router.snapshots.get_link(params),
    GetSnapshot => router.snapshots.get_snapshot(params),
    GetHandOvers => router.snapshots.get_hand_overs(params),
    GetGlobalCut => router.snapshots.get_global_cut(params),
    GetGlobalProof => router.proofs.get_global_proof(params),
    GetProofStatus => router.proofs.get_proof_status(params),
    GetTriangleProof => router.proof_exchange.get_triangle_proof(params),
    SubmitTriangleProof => router.proof_exchange.submit_triangle_proof(params),
    GetNodeInfo => router.status.node_info(params),
    GetTime => router.status.get_time(params),
    GetPeers => router.status.get_peers(params),
    GetDevelopmentAccounts => router.status.get_development_accounts(params),
    CopyStore => router.committee.copy_store(params),
    GetSeats => router.committee.get_seats(params),
    GetEvidence => router.committee.get_evidence(params),
    GetGenesis => router.genesis.get_genesis(params),
    GetActivity => router.monitor.get_activity(params),
    GetTiming => router.monitor.get_timing(params),
});

implement!(Routed::call(router, params) {
    SubmitTransaction => context::within(params.timeout(), router.submit_transaction(params)),
    SubmitTransactions => router.submit_transactions(params),
    SubmitOperation => context::within(params.timeout(), router.submit_operation(params.operation)),
    CallFaucet => context::within(params.timeout(), router.faucet.call(params)),
    GetOutcome => context::within(params.timeout(), router.get_outcome(params)),
    GetReceipt => router.get_receipt(params),
    GetHistoryReceipt => router.get_history_receipt(params),
    GetEpochs => context::within(params.timeout(), router.get_epochs(params)),
    GetAccount => router.get_account(params),
    GetAccountHistory => router.get_account_history(params),
    GetRequests => router.get_requests(params),
    GetVerdict => {
        let object = signed_operation(&params.operation, MAX_OPERATION_BYTES)?.operation.object;
        router.answer_in::<Self>(object.shard(router.node.level()), LIVE, params)
    },
    GetTransaction => router.lookup.find_with_credit(params.id, Search::EveryReplica),
    GetOperation => router.find_operation(params),
    GetTrace => router.answer_here::<Self>(params),
    GetResources => router.get_resources(params),
    GetActivity => router.get_activity(params),
    GetReplica => router.status.get_replica(params),
    GetLink => router.snapshots.link(params),
    GetSnapshot => router.snapshots.snapshot(params),
    GetHandOvers => router.snapshots.hand_overs(params),
    GetGlobalCut => router.snapshots.global_cut(params),
    GetTriangleProof => router.proof_exchange.serve_prover(params),
    SubmitTriangleProof => router.proof_exchange.take_from_prover(params),
});

/// A request parameter that determines which shard must answer.
trait Home {
    fn shard(&self, router: &Router)
    -> impl Future<Output = Result<ShardAddress, RpcError>> + Send;
}

impl Home for AddressText {
    async fn shard(&self, router: &Router) -> Result<ShardAddress, RpcError> {
        router.node.home(self)
    }
}

impl Home for Option<AddressText> {
    async fn shard(&self, router: &Router) -> Result<ShardAddress, RpcError> {
        self.as_ref().map_or(Ok(router.node.id().shard), |address| router.node.home(address))
    }
}

impl Home for ShardWord {
    async fn shard(&self, router: &Router) -> Result<ShardAddress, RpcError> {
        router.node.shard(self)
    }
}

/// A payment's shard is found by looking its id up.
impl Home for Hex32 {
    async fn shard(&self, router: &Router) -> Result<ShardAddress, RpcError> {
        router.node.shard(&router.lookup.find(*self, Search::EveryReplica).await?.shard)
    }
}

/// Implements the routing of a method. The second argument is the column of the method table that
/// says how a request names its shard.
macro_rules! route {
    ($def:ident, Custom) => {};
    ($def:ident, Own) => {
        implement!(Routed::call(router, params) { $def => router.answer_here::<Self>(params), });
    };
    ($def:ident, Live($field:ident)) => { route!($def, $field, LIVE); };
    ($def:ident, Cuts(id)) => {
        implement!(Routed::call(router, params) { $def => router.answer_from_cut::<Self>(params), });
    };
    ($def:ident, Cuts($field:ident)) => { route!($def, $field, CUTS); };
    ($def:ident, $field:ident, $can_answer:ident) => {
        implement!(Routed::call(router, params) {
            $def => router
                .answer_in::<Self>(params.$field.shard(router).await?, $can_answer, params),
        });
    };
}

/// Generates the code that answers a method for another node. The second argument is the method
/// table's column that specifies who may forward the method.
macro_rules! serve {
    ($def:ident, Never, $router:ident, $params:ident) => {
        std::future::ready(Err(not_served(methods::$def::NAME))).boxed()
    };
    ($def:ident, $forwarding:ident, $router:ident, $params:ident) => {
        async move {
                    success(&$router.answer_here::<methods::$def>(decode(text($params)?)?).await?)
                }
                .boxed()
    };
}

/// Expands the method table into each method's routing, and into `serve_method`, which dispatches a
/// forwarded call by its method's name.
macro_rules! routes {
    (
        backend {
            $($name:literal, $def:ident, $call:ident, $home:ident $(($field:ident))?,
              $forwarding:ident, $needs:ident, $params:ty => $reply:ty $(as $verified:ident)?,
              $permission:ident, $audience:ident, $cost:literal, $per_item:expr, $errors:expr,
              $summary:literal;)*
        }
        server { $($ignored:tt)* }
    ) => {
        $(route!($def, $home $(($field))?);)*

        fn serve_method<'a>(
            router: &'a Router,
            method: &str,
            params: &'a [u8]
        ) -> BoxFuture<'a, Result<Vec<u8>, RpcError>> {
            match method {
                $($name => serve!($def, $forwarding, router, params),)*
                other => std::future::ready(Err(not_served(other))).boxed(),
            }
        }
    };
}
for_each_method!(routes);

fn text(params: &[u8]) -> Result<&str, RpcError> {
    std::str::from_utf8(params).map_err(malformed)
}

fn parse<P: DeserializeOwned>(params: &[u8]) -> Result<P, RpcError> {
    serde_json::from_slice(params).map_err(malformed)
}

fn malformed(error: impl ToString) -> RpcError {
    RpcError::new(ErrorKind::InvalidParams, error.to_string())
}

fn not_served(method: &str) -> RpcError {
    RpcError::new(
        ErrorKind::UnknownMethod,
        format!("this node does not answer {method:.80?} for the node that asks"),
    )
}

fn success(reply: &impl Serialize) -> Result<Vec<u8>, RpcError> {
    serde_json::to_vec(&Ok::<_, ()>(reply))
        .map_err(|error| RpcError::new(ErrorKind::Internal, error.to_string()))
}

pub(crate) fn failure(error: &RpcError) -> Vec<u8> {
    serde_json::to_vec(&Err::<(), _>(error)).unwrap_or_default()
}
