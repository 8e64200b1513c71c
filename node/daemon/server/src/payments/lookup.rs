//! Looks up payments by id, and reports their [`Stage`]. The API calls a payment a transaction.
//!
//! Payments of this shard take one query to the core and one read per batch. For any other payment,
//! the node searches the other shards, because an id does not reveal its shard.

use super::accounts::Accounts;
use crate::convert::{self, hex32};
use crate::forwarder::{Forwarder, Request, is_permanent};
use crate::majority::median;
use crate::node::{self, Node};
use crate::payments::batches::Batches;
use crate::proofs::paths::Paths;
use crate::proofs::store::ProofStore;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::methods::GetTransaction;
use smt_api::schema;
use smt_api::stage::{Stage, core_stage, end_stage, rank};
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_consensus::{Reject, stored};
use smt_ledger::history::{SeqProof, StoredHistory};
use smt_replica::peers::forwarded::CREDITED;
use smt_types::proof::Record;
use smt_types::{
    Amount, Bounded, Canonical as _, Digest, Epoch, NetworkId, Payment, PaymentId, PublicKey, Seq,
    ShardAddress, SignedPayment, Slot,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

enum Known {
    /// The payment is in a decided cut. The values are its batch's digest, its index in the batch,
    /// and the cut's epoch.
    Joined((Digest, u16, Epoch)),
    /// A cut has voided the payment's slot. The second value is the cut's epoch.
    Void(Box<SignedPayment>, Epoch),
    /// The payment is in the mempool, or in a batch that cuts have not fully decided. In the second
    /// case, the pair has the batch's digest and the payment's index in it.
    Live(Box<SignedPayment>, Option<(Digest, u16)>, Stage),
    /// This replica has stopped retrying the payment, and knows no batch that contains it.
    GivenUp(Box<SignedPayment>, Reject),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Search {
    /// Ask so many replicas of each shard that most are honest. No liar can then hide or invent
    /// progress, but a payment that only a few replicas know is not found.
    EachShard,
    /// Ask one replica of each shard. If that search ends with the error `pruned`, every connected
    /// replica is asked too, because some may keep more old epochs.
    EveryReplica,
}

fn no_seq_proof() -> RpcError {
    RpcError::new(ErrorKind::Pruned, "this node has deleted data needed to prove what took the seq")
}

pub(crate) struct Lookup {
    pub(crate) node: Node,
    pub(crate) forwarder: Arc<Forwarder>,
    pub(crate) proofs: Arc<ProofStore>,
    pub(crate) paths: Arc<Paths>,
    pub(crate) accounts: Arc<Accounts>,
}

impl Lookup {
    /// Returns a payment's record from this node, or else from the other nodes that `search`
    /// selects.
    pub(crate) async fn find(
        &self,
        id: Hex32,
        search: Search,
    ) -> Result<schema::Transaction, RpcError> {
        let params = &schema::ById { id };
        // If this node's state is outdated, `guard` turns "not found" into `behind`.
        let mut failure =
            match self.node.guard::<GetTransaction>(self.get_transaction(params.clone())).await {
                Err(error) if error.kind == ErrorKind::Pruned => error,
                Err(error)
                    if matches!(error.kind, ErrorKind::UnknownTransaction | ErrorKind::Behind) =>
                {
                    let text =
                        format!("no shard knows payment {id}{}", self.forwarder.homes.caveat());
                    RpcError::new(ErrorKind::UnknownTransaction, text)
                }
                answer => return answer,
            };
        // Of two errors, keep the one that leaves the most doubt about whether the payment exists.
        // A node that does not answer may still have the payment, so its error outranks `pruned`.
        // That in turn outranks `unknown_transaction`.
        let worse = |failure: RpcError, error: RpcError| match error.kind {
            ErrorKind::Pruned if failure.kind == ErrorKind::UnknownTransaction => error,
            ErrorKind::Pruned | ErrorKind::UnknownTransaction => failure,
            _ => error,
        };
        // The search includes our own shard, because another replica may know more than this node.
        let ask = |shard| async move {
            let found = if self.needs_majority(shard, search) {
                self.median_in(shard, id).await
            } else {
                let request = &Request::of::<GetTransaction>(params);
                let is_valid = |found: &_| self.verified_home(id, found) == Some(shard);
                self.forwarder.ask_shard_checked(shard, request, is_valid, |_| Vec::new()).await
            };
            found.inspect(|_| self.forwarder.homes.remember(&id.0, shard))
        };
        match self
            .forwarder
            .search(self.forwarder.homes.of(&id.0), |shard| Box::pin(ask(shard)))
            .await
        {
            Ok(found) => return Ok(found),
            Err(errors) => failure = errors.into_iter().fold(failure, worse),
        }
        if failure.kind == ErrorKind::Pruned && search == Search::EveryReplica {
            for node in
                self.node.view.peer_book.among(self.node.handle.swarm().connected()).into_keys()
            {
                match self.forwarder.ask_replica(node, &Request::of::<GetTransaction>(params)).await
                {
                    Ok(found) if self.verified_home(id, &found).is_some() => return Ok(found),
                    Ok(_) => {}
                    // One replica's permanent error may be forged, so it must not replace `pruned`.
                    Err(error) if is_permanent(&error) => {}
                    Err(error) => failure = worse(failure, error),
                }
            }
        }
        Err(failure)
    }

    fn needs_majority(&self, shard: ShardAddress, search: Search) -> bool {
        search == Search::EachShard && self.forwarder.may_lie(shard)
    }

    async fn median_in(
        &self,
        shard: ShardAddress,
        id: Hex32,
    ) -> Result<schema::Transaction, RpcError> {
        let request = Request::of::<GetTransaction>(&schema::ById { id });
        let mut replies: Vec<schema::Transaction> =
            self.forwarder.ask_honest_majority(shard, &request).await?;
        let has_failed = |found: &schema::Transaction| rank(found.stage) > rank(Stage::Proven);
        let is_credited = |found: &schema::Transaction| {
            found.credited_epoch.is_some() || found.stage == Stage::Credited
        };
        replies.retain(|found| {
            self.verified_home(id, found) == Some(shard)
                && !(has_failed(found) && is_credited(found))
        });
        // Failures sort first and credits last, so neither can lie between two honest replies that
        // report something else.
        median(replies, |found| (!has_failed(found), is_credited(found), rank(found.stage)))
    }

    /// Returns the payer's shard, if `found` has the payment `id` and names its true shards.
    /// Without this check, a replica of any shard could divert the search.
    fn verified_home(&self, id: Hex32, found: &schema::Transaction) -> Option<ShardAddress> {
        let fields = &found.payment;
        let payee = self.node.address(&fields.payee).ok()?;
        let payment = Payment {
            network: NetworkId(fields.network),
            payer: PublicKey::from_bytes(fields.payer_key.0).ok()?,
            seq: Seq(fields.seq.0),
            payee,
            amount: Amount(fields.amount.0),
            memo: Bounded::new(fields.memo.0.clone()).ok()?,
            request: fields.request_id.map(|id| id.0).unwrap_or_default(),
        };
        let home = payment.payer.address().shard(self.node.level());
        let is_true = payment.id() == PaymentId::from(id)
            && self.node.shard(&found.shard).ok()? == home
            && self.node.shard(&found.payee_shard).ok()? == payee.shard(self.node.level());
        is_true.then_some(home)
    }

    /// Finds a payment like `find`. If it is final, also asks the payee's shard for the epoch in
    /// which it was credited.
    pub(crate) async fn find_with_credit(
        &self,
        id: Hex32,
        search: Search,
    ) -> Result<schema::Transaction, RpcError> {
        let mut found = self.find(id, search).await?;
        if found.credited_epoch.is_none() && rank(found.stage) >= rank(Stage::Final) {
            let epoch = match self.node.shard(&found.payee_shard)? {
                shard if self.node.is_in(shard) => {
                    self.accounts.credited_epoch(&id.into()).await.map(|epoch| epoch.0)
                }
                // Ignore errors, so that the client still gets the payer's side if the payee's
                // shard does not answer.
                shard if self.needs_majority(shard, search) => {
                    let request = Request::query(CREDITED, &id);
                    let epochs =
                        self.forwarder.ask_honest_majority::<Option<u64>>(shard, &request).await;
                    epochs.and_then(|epochs| median(epochs, |epoch| *epoch)).unwrap_or_default()
                }
                shard => self
                    .forwarder
                    .ask_shard(shard, &Request::query(CREDITED, &id))
                    .await
                    .unwrap_or_default(),
            };
            found.credited_epoch = epoch.map(Decimal);
        }
        if found.credited_epoch.is_some() && found.stage != Stage::Proven {
            found.stage = Stage::Credited;
        }
        Ok(found)
    }

    /// Serves `smt_getTransactions`: looks up several payments of this shard, without searching the
    /// archive or other nodes.
    pub(crate) async fn get_transactions(
        &self,
        params: schema::ByIds,
    ) -> Result<schema::Transactions, RpcError> {
        let ids: Vec<PaymentId> = params.ids.into_iter().map(PaymentId::from).collect();
        Ok(schema::Transactions { transactions: self.transactions(&ids).await? })
    }

    /// Proves, against a certified header, which payment used the seq of the given payment of this
    /// shard, or that the seq is void. So a wallet need not trust a node which claims that its
    /// payment will never be applied.
    ///
    /// # Errors
    /// [`ErrorKind::NotYet`] if no cut has decided the slot, [`ErrorKind::Pruned`] if its epoch was
    /// deleted.
    pub(crate) async fn get_seq_proof(
        &self,
        params: schema::ById,
    ) -> Result<schema::SeqProof, RpcError> {
        let id: PaymentId = params.id.into();
        let asked =
            self.node.ask(move |_, disk| (stored::payment(disk, &id), stored::VOIDS.get(disk, id)));
        let (joined, void) = asked.await?;
        if let Some((slot, epoch)) = void {
            return self.prove_slot(slot, epoch).await;
        }
        let Some((batch, index, taken)) = joined else {
            // No cut in the store has decided the slot. Look the payment up to choose the right
            // error: unknown, pruned, or not decided yet.
            if self
                .transaction(&id)
                .await?
                .epoch
                .is_some_and(|epoch| epoch.0 < self.node.first_in_store().0)
            {
                return Err(no_seq_proof());
            }
            return Err(RpcError::new(
                ErrorKind::NotYet,
                "no cut has settled the payment's slot yet",
            ));
        };
        let batch =
            tokio::task::block_in_place(|| stored::BATCHES.get(self.node.committed(), batch));
        let slot = batch.and_then(|(batch, _)| Some(batch.payment(index)?.payment.slot()));
        self.prove_slot(slot.ok_or_else(no_seq_proof)?, taken).await
    }

    async fn prove_slot(&self, slot: Slot, taken: Epoch) -> Result<schema::SeqProof, RpcError> {
        let (certified, parts) =
            self.node.at_certified(move |replica| Some(replica.ledger().parts())).await?;
        let header = &certified.header;
        let prove = || {
            let reader = self.node.committed();
            let history = StoredHistory::new(reader, header.epoch);
            let proof = SeqProof {
                parts,
                slot: self.paths.transactions_of(taken)?.1.prove(&slot, &history).ok()?,
            };
            // Verify the proof before returning it, because the store may lack some of the data if
            // this node has not executed the epoch itself.
            proof.verify(header, &slot).is_ok().then_some(proof)
        };
        let proof = tokio::task::block_in_place(prove).ok_or_else(no_seq_proof)?;
        Ok(schema::SeqProof {
            shard: header.shard.into(),
            epoch: Decimal(header.epoch.0),
            header: HexBytes(header.to_bytes()),
            signatures: convert::signatures(&certified),
            proof: HexBytes(proof.to_bytes()),
        })
    }

    pub(crate) async fn get_transaction(
        &self,
        params: schema::ById,
    ) -> Result<schema::Transaction, RpcError> {
        let found = self.transaction(&params.id.into()).await?;
        // A node that lags behind its shard can safely report a final payment, because finality
        // cannot change. For any other payment the node must be up to date, because the payment may
        // have become final at other replicas in the meantime.
        // `Expired` ranks above `Final`, but means only that this replica has stopped retrying.
        if rank(found.stage) < rank(Stage::Final) || found.stage == Stage::Expired {
            self.node.check_fresh()?;
        }
        Ok(found)
    }

    pub(crate) async fn transaction(
        &self,
        id: &PaymentId,
    ) -> Result<schema::Transaction, RpcError> {
        let found = self.transactions(&[*id]).await?.into_iter().next().flatten();
        if let Some(found) = found {
            return Ok(found);
        }
        let Some((Record::Payment(signed), epoch, is_old)) = self.node.archived(id.0).await? else {
            return Err(self.node.unknown(id));
        };
        // A restart delivers all credits.
        let stage = if is_old {
            Stage::Credited
        } else if self.proofs.proven_epoch() >= Some(epoch) {
            Stage::Proven
        } else {
            Stage::Snapshotted
        };
        Ok(self.describe(id, &signed, stage, Some(epoch)))
    }

    /// Builds a payment's record, leaving its batch position empty. `joined` is the epoch of the
    /// cut that has decided the payment's slot.
    fn describe(
        &self,
        id: &PaymentId,
        signed: &SignedPayment,
        stage: Stage,
        joined: Option<Epoch>,
    ) -> schema::Transaction {
        let (level, payment, epoch) =
            (self.node.level(), &signed.payment, joined.map(|epoch| Decimal(epoch.0)));
        let is_credited = self.node.is_in(payment.payee.shard(level)) && stage != Stage::Void;
        schema::Transaction {
            id: (*id).into(),
            payment: convert::payment_fields(signed, self.node.view.hrp()),
            stage,
            shard: payment.payer.address().shard(level).into(),
            payee_shard: payment.payee.shard(level).into(),
            reason: None,
            batch: None,
            epoch,
            credited_epoch: epoch.filter(|_| is_credited),
        }
    }

    /// Looks up payments of this shard, and returns them in the order of `ids`, with `None` for an
    /// unknown payment.
    async fn transactions(
        &self,
        ids: &[PaymentId],
    ) -> Result<Vec<Option<schema::Transaction>>, RpcError> {
        let reader = self.node.committed();
        let stored = |id: &PaymentId| {
            let joined = stored::payment(reader, id).map(Known::Joined);
            let void = || {
                stored::void_payment(reader, id)
                    .map(|(signed, epoch)| Known::Void(signed.into(), epoch))
            };
            Some((*id, joined.or_else(void)?))
        };
        let mut known: BTreeMap<PaymentId, Known> =
            node::reading(ids.len(), || ids.iter().filter_map(stored).collect());
        let missing: BTreeSet<PaymentId> =
            ids.iter().filter(|id| !known.contains_key(id)).copied().collect();
        if !missing.is_empty() {
            let found = self.node.ask(move |replica, disk| {
                let live = replica.find_payments(&missing).into_iter();
                let each = live.filter_map(|(id, (signed, position))| {
                    // The store tells better what became of a payment in a cut.
                    let stage = core_stage(replica.stage(disk, &signed.payment.slot(), &id)?);
                    let live = Known::Live(Box::new(signed), position, stage);
                    (stage != Stage::Snapshotted).then_some((id, live))
                });
                each.collect::<Vec<_>>()
            });
            known.extend(found.await?);
            // A cut may have moved a payment from the live state to the store since we read it.
            let missing = Vec::from_iter(ids.iter().filter(|id| !known.contains_key(id)));
            node::reading(missing.len(), || known.extend(missing.into_iter().filter_map(stored)));
            let missing = ids.iter().filter(|id| !known.contains_key(id));
            let given_up = |id: &PaymentId| {
                let (signed, reject) = self.node.handle.events.given_up(id)?;
                Some((*id, Known::GivenUp(Box::new(signed), reject)))
            };
            known.extend(missing.filter_map(given_up).collect::<Vec<_>>());
        }
        let (mut batches, mut certified) = (Batches::default(), BTreeMap::new());
        let each =
            ids.iter().map(|id| self.record(id, known.get(id)?, &mut batches, &mut certified));
        let mut found: Vec<Option<schema::Transaction>> =
            tokio::task::block_in_place(|| each.collect());
        // Pruning runs concurrently, so discard results from epochs that may have been partly
        // deleted during the reads above.
        let first = self.node.pruned();
        for (id, found) in ids.iter().zip(&mut found) {
            let is_old =
                |known: &Known| matches!(known, Known::Joined((_, _, epoch)) if *epoch < first);
            if known.get(id).is_some_and(is_old) {
                *found = None;
            }
        }
        Ok(found)
    }

    /// Builds the reply for a payment from what is `known` about it. Returns `None` if a batch that
    /// it needs is no longer stored.
    fn record(
        &self,
        id: &PaymentId,
        known: &Known,
        batches: &mut Batches,
        certified: &mut BTreeMap<Epoch, bool>,
    ) -> Option<schema::Transaction> {
        let (signed, position, stage, joined) = match known {
            Known::Live(signed, position, stage) => {
                (signed.as_ref().clone(), *position, *stage, None)
            }
            Known::GivenUp(signed, reject) => {
                (signed.as_ref().clone(), None, end_stage(reject), None)
            }
            Known::Void(signed, epoch) => {
                (signed.as_ref().clone(), None, Stage::Void, Some(*epoch))
            }
            Known::Joined((digest, index, epoch)) => {
                let batch = &batches.get(self.node.committed(), digest)?.batch;
                let signed = batch.payment(*index)?.clone();
                let here = self.node.id().shard;
                // An epoch whose header has been pruned counts as certified, because later headers
                // build on it. `thinned` is the first epoch whose header is still kept.
                let reader = self.node.committed();
                let read = || {
                    *epoch < stored::thinned(reader)
                        || stored::HEADERS.get(reader, (here, *epoch)).is_some()
                };
                let certified = *certified.entry(*epoch).or_insert_with(read);
                let stage = match certified {
                    _ if self.proofs.proven_epoch() >= Some(*epoch) => Stage::Proven,
                    true => Stage::Snapshotted,
                    false => Stage::Final,
                };
                (signed, Some((*digest, *index)), stage, Some(*epoch))
            }
        };
        let record = position.and_then(|(digest, index)| {
            Some((digest, index, batches.get(self.node.committed(), &digest)?))
        });
        let is_void = stage == Stage::Void;
        let reason = match known {
            // This payment was still waiting when its seq was used, so another payment must have
            // used it.
            Known::GivenUp(_, Reject::SeqTooLow { .. }) => Some(ErrorKind::SeqUsed),
            Known::GivenUp(_, reject) => Some(convert::reject(reject).kind),
            _ => is_void.then_some(ErrorKind::SlotVoid),
        };
        let is_final = reason.is_none() && rank(stage) >= rank(Stage::Final);
        let batch = record.as_ref().map(|(digest, index, record)| schema::BatchPosition {
            header: hex32(digest),
            gateway: record.batch.header.gateway.0,
            number: Decimal(record.batch.header.number.0),
            index: u32::from(*index),
        });
        let quorum = self.node.quorum();
        // For a final payment that is in no cut yet, report the latest epoch that its receipt
        // names.
        let of_receipt = || {
            record
                .filter(|_| is_final)
                .and_then(|(_, index, record)| record.final_epoch(index, quorum))
        };
        let epoch = joined.or_else(of_receipt);
        Some(schema::Transaction {
            reason: reason.map(|kind| kind.word().to_owned()),
            batch,
            epoch: epoch.map(|epoch| Decimal(epoch.0)),
            ..self.describe(id, &signed, stage, joined)
        })
    }
}
