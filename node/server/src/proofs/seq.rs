//! Proves what took a payer's seq with a header signed by the shard's committee. So a wallet need not trust a node that
//! claims that a payment will never be applied.

use crate::convert;
use crate::payments::accounts::Local;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::archive;
use smt_ledger::history::{SeqProof, StoredHistory};
use smt_types::{Canonical, PaymentId};

impl Local {
    /// Proves what took the seq of a payment. The payer must live in this shard.
    ///
    /// # Errors
    /// [`ErrorKind::NotYet`] if no cut has decided the slot, [`ErrorKind::Pruned`] if its epoch was deleted.
    pub(crate) async fn get_seq_proof(&self, params: schema::ById) -> Result<schema::SeqProof, RpcError> {
        let id: PaymentId = params.id.into();
        let asked =
            self.handle.ask(move |replica, disk| replica.joined(disk, &id).or_else(|| archive::void(disk, &id)));
        let Some((batch, index, taken)) = asked.await? else {
            // Either the payment is known, or this returns the proper error.
            self.transaction(&id).await?;
            return Err(RpcError::new(ErrorKind::NotYet, "no cut has settled the payment's slot yet"));
        };
        let (certified, parts) = self.at_certified(move |replica| Some(replica.ledger().parts())).await?;
        let header = &certified.header;
        let prove = || {
            let reader = self.committed();
            let (batch, _) = archive::batch(&reader, &batch)?;
            let slot = batch.payments.get(usize::from(index))?.payment.slot();
            let history = StoredHistory::new(&reader, header.epoch);
            let proof = SeqProof { parts, slot: self.transactions_of(taken)?.prove(&slot, &history).ok()? };
            // Rows may be missing if this node has not executed the epoch itself.
            proof.verify(header, &slot).is_ok().then_some(proof)
        };
        let missing =
            || RpcError::new(ErrorKind::Pruned, "this node has deleted data needed to prove what took the seq");
        let proof = tokio::task::block_in_place(prove).ok_or_else(missing)?;
        Ok(schema::SeqProof {
            shard: header.shard.into(),
            epoch: Decimal(header.epoch.0),
            header: HexBytes(header.to_bytes()),
            signatures: convert::signatures(&certified),
            proof: HexBytes(proof.to_bytes()),
        })
    }
}
