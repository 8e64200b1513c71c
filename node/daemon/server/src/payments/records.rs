//! Builds the [`HistoryReceipt`]s of this shard's credits, operations and signed payments. An
//! object's reply to a user's payment is a credit too.

use super::accounts::Accounts;
use crate::context;
use crate::getters::{self, LineId};
use crate::node::{self, Node};
use crate::proofs::paths::Paths;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::HexBytes;
use smt_consensus::stored;
use smt_ledger::history::{Body, SeqProof, StoredHistory};
use smt_types::log::position_of;
use smt_types::proof::{HistoryReceipt, Record};
use smt_types::seat::MAX_HAND_OVERS;
use smt_types::{
    Bounded, Canonical as _, Digest, Epoch, HandOver, OperationId, PaymentId, SnapshotHeader,
};
use std::sync::Arc;

pub(crate) struct Records {
    pub(crate) node: Node,
    pub(crate) paths: Arc<Paths>,
    pub(crate) accounts: Arc<Accounts>,
}

impl Records {
    /// Waits until a cut has recorded an object's reply to a payment, and returns the reply with
    /// its history receipt.
    pub(crate) async fn get_outcome(
        &self,
        params: schema::OutcomeQuery,
    ) -> Result<schema::MessageOutcome, RpcError> {
        let id = PaymentId::from(params.id).reply();
        let Ok(epoch) =
            tokio::time::timeout_at(context::deadline(), self.until_recorded(&id)).await
        else {
            // If this replica lags behind its shard, report that instead of a timeout, because
            // another replica may know the outcome.
            self.node.check_fresh()?;
            return Err(RpcError::new(
                ErrorKind::Timeout,
                format!("the payment has no outcome yet{}", self.caveat()),
            ));
        };
        let receipt = self.prove_credit(id, epoch).await?;
        let object = self.node.address(&params.object)?;
        let outcome = match &receipt.record {
            Record::Credit(reply) if reply.payer == object => reply.outcome(),
            _ => {
                return Err(RpcError::new(
                    ErrorKind::InvalidParams,
                    "this payment has gone to another object",
                ));
            }
        };
        let answer = outcome.clone().and_then(Result::ok).map(|answer| HexBytes(answer.to_vec()));
        let refusal = outcome
            .and_then(Result::err)
            .map(|(kind, text)| schema::Refusal { kind: kind.into(), text: text.into() });
        Ok(schema::MessageOutcome { answer, refusal, receipt: HexBytes(receipt.to_bytes()) })
    }

    /// Serves `smt_getHistoryReceipt`: proves the credit with the given id or, if there is no such
    /// credit, the outcome of the operation with that id.
    pub(crate) async fn get_history_receipt(
        &self,
        params: schema::RecordQuery,
    ) -> Result<schema::ReceiptReply, RpcError> {
        if let Some(text) = &params.cursor {
            let address = self.node.address(&params.address)?;
            let running = self.accounts.position_of(&address, "cursor", text).await?.epoch;
            let first = self.node.handle.lineage.first_complete(self.node.first_in_store());
            if running < first {
                return Err(self.node.pruned_before("the entry was deleted here", first));
            }
            // Before a restart split this shard, the payer may have lived in it too. The entry is
            // then a signed payment, not a credit.
            let is_money = |record: &Record| !matches!(record, Record::Operation(_));
            if running <= self.node.running(Epoch(0))
                && let Some(old) = self.node.archived_receipt(Digest(params.id.0), is_money).await?
            {
                return Ok(schema::ReceiptReply { receipt: HexBytes(old.to_bytes()) });
            }
        }
        let receipt = match self.accounts.credited_epoch(&params.id.into()).await {
            Some(epoch) => self.prove_credit(params.id.into(), epoch).await?,
            // A closed network gives no receipts for operations, because they would reveal the
            // events of other owners' objects.
            None if self.node.view.genesis.is_closed() => {
                let text = "no cut has a credit with this id, and a closed network gives no \
                            receipts for operations";
                return Err(RpcError::new(ErrorKind::NotYet, text));
            }
            None => self.prove_operation(Digest(params.id.0)).await?,
        };
        Ok(schema::ReceiptReply { receipt: HexBytes(receipt.to_bytes()) })
    }

    /// Returns a suffix for a "not found" message, which warns that the record may be older than
    /// what this node keeps.
    fn caveat(&self) -> String {
        match self.node.first_kept() {
            Epoch(0) => String::new(),
            first => {
                format!(", unless it is from before epoch {first}, which this node does not keep")
            }
        }
    }

    async fn until_recorded(&self, id: &PaymentId) -> Epoch {
        loop {
            let mut headers = self.node.handle.events.headers();
            if let Some(epoch) = self.accounts.credited_epoch(id).await {
                return epoch;
            }
            // This channel also carries the headers of other shards, so skip those.
            while headers
                .recv()
                .await
                .is_ok_and(|certified| !self.node.is_in(certified.header.shard))
            {}
        }
    }

    fn operation(&self, id: OperationId) -> Option<(Epoch, Record)> {
        let reader = self.node.committed();
        let (ordinal, outcome) = stored::OUTCOMES.get(reader, id)?;
        let (epoch, ..) = stored::log_cut(reader, position_of(ordinal).0)?;
        Some((
            epoch,
            Record::of_operation(id, ordinal, &outcome, &stored::outputs(reader, &id).events),
        ))
    }

    async fn prove_operation(&self, id: Digest) -> Result<HistoryReceipt, RpcError> {
        if let Some(archived) =
            self.node.archived_receipt(id, |record| matches!(record, Record::Operation(_))).await?
        {
            return Ok(archived);
        }
        let unknown = || {
            RpcError::new(
                ErrorKind::NotYet,
                format!("no cut has a record with this id{}", self.caveat()),
            )
        };
        let (epoch, record) = self.operation(OperationId(id)).ok_or_else(unknown)?;
        self.prove(epoch, |_| Some(record)).await
    }

    /// Proves that a cut has kept a signed payment. Returns `None` if the payment is in no cut
    /// whose data this store has, or if the request's time is over.
    pub(super) async fn prove_payment(&self, id: PaymentId) -> Option<HistoryReceipt> {
        let (digest, index, epoch) = stored::payment(self.node.committed(), &id)?;
        let (batch, _) = stored::BATCHES.get(self.node.committed(), digest)?;
        let record = Record::Payment(batch.payment(index)?.clone());
        let proven = self.prove(epoch, |_| Some(record));
        tokio::time::timeout_at(context::deadline(), proven).await.ok()?.ok()
    }

    async fn prove_credit(&self, id: PaymentId, epoch: Epoch) -> Result<HistoryReceipt, RpcError> {
        if let Some(archived) =
            self.node.archived_receipt(id.0, |record| matches!(record, Record::Credit(_))).await?
        {
            return Ok(self.under_open_committee(&archived).await.unwrap_or(archived));
        }
        self.prove(epoch, move |body| {
            body.credits.iter().rfind(|credit| credit.payment == id).cloned().map(Record::Credit)
        })
        .await
    }

    /// Proves the record of an archived receipt against the newest certified header, because
    /// clients refuse an object's reply under the header of a closed committee. Returns `None` if
    /// the receipt is from before a restart, if its committee still serves, or if the store lacks
    /// the history's old nodes.
    async fn under_open_committee(&self, archived: &HistoryReceipt) -> Option<HistoryReceipt> {
        if archived.header.network != self.node.view.genesis.network {
            return None;
        }
        self.node.view.roster.of(archived.header.shard)?.hand_over_after(archived.header.epoch)?;
        let (certified, parts) =
            self.node.at_certified(|replica| Some(replica.ledger().parts())).await.ok()?;
        let (header, signatures) = (certified.header, certified.signatures);
        let reader = &**self.node.handle.store();
        let slot = StoredHistory::new(reader, header.epoch).extend(&archived.proof.slot)?;
        let (hand_overs, proof) = (self.hand_overs_before(&header), SeqProof { parts, slot });
        let receipt = HistoryReceipt { header, signatures, hand_overs, proof, ..archived.clone() };
        receipt.check_path().is_ok().then_some(receipt)
    }

    fn hand_overs_before(&self, header: &SnapshotHeader) -> Bounded<HandOver, MAX_HAND_OVERS> {
        let succession = self.node.view.roster.of(header.shard);
        let all = succession.iter().flat_map(|all| all.hand_overs());
        Bounded::truncated(all.filter(|one| one.header.epoch < header.epoch).cloned().collect())
    }

    /// Proves the record of `epoch` that `find` selects against the newest certified header.
    async fn prove(
        &self,
        epoch: Epoch,
        find: impl FnOnce(&Body) -> Option<Record> + Send + 'static,
    ) -> Result<HistoryReceipt, RpcError> {
        let (certified, parts) =
            self.node.at_certified(|replica| Some(replica.ledger().parts())).await?;
        let (header, signatures) = (certified.header, certified.signatures);
        let hand_overs = self.hand_overs_before(&header);
        let (paths, handle) = (self.paths.clone(), self.node.handle.clone());
        // This closure runs on a getter thread, because reading an epoch may take a tenth of a
        // second.
        let prove = move || {
            let ((body, transactions), reader) =
                (&*paths.transactions_of(epoch)?, &**handle.store());
            let record = find(body)?;
            let slot = transactions
                .prove_leaf(&record.key(), &StoredHistory::new(reader, header.epoch))
                .ok()?;
            // The proof has the same format as that of a payment's slot, hence the names `SeqProof`
            // and `slot`.
            let proof = SeqProof { parts, slot };
            let receipt = HistoryReceipt { header, signatures, hand_overs, proof, record };
            // Verify the proof before returning it, because the store may lack some of the data if
            // this node has not executed the epoch itself.
            receipt.check_path().is_ok().then_some(receipt)
        };
        let missing = || {
            node::pruned(
                "this node has deleted what it needs to prove that",
                self.node.first_kept(),
            )
        };
        getters::run(LineId::Receipts, prove).await?.ok_or_else(missing)
    }
}
