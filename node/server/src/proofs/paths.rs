//! Serves paths from the newest global proof into this shard's state.

use crate::live::lock;
use crate::payments::accounts::Local;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::{Decimal, HexBytes};
use smt_consensus::archive;
use smt_ledger::history::{StoredHistory, Transactions};
use smt_ledger::{CutTrie, light};
use smt_proofs::Top;
use smt_types::{Address, Canonical as _, Epoch, PaymentId};
use std::sync::Arc;

fn place(top: &Top) -> light::Place {
    light::Place { header: top.header.clone(), siblings: top.siblings.clone() }
}

impl Local {
    pub(crate) async fn get_state_parts(
        &self,
        params: schema::StatePartsQuery,
    ) -> Result<schema::StatePartsReply, RpcError> {
        let epoch = Epoch(params.epoch.0);
        let parts = self.handle.ask(move |replica, _| replica.ledger().parts_at(epoch)).await?;
        Ok(schema::StatePartsReply { parts: parts.map(|parts| HexBytes(parts.to_bytes())) })
    }

    /// The newest proof with an account's path; `None` if the proven cut is no longer in memory.
    pub(crate) async fn light(&self, address: Address) -> Option<Vec<u8>> {
        let top = self.top().ok()?;
        let (file, place, epoch) = (self.proof_file(&top).ok()?, place(&top), top.header.epoch);
        let trie = self.accounts_at(epoch).await?;
        let path = light::account(&place, &address, &trie.account_proof(&address), &trie.sums(&address))?;
        Some([file, path].concat())
    }

    /// The newest proof with the path of a value in an object's state; `None` if the state of the proven cut is no longer known.
    pub(crate) async fn light_object(&self, object: Address, key: Vec<u8>) -> Option<Vec<u8>> {
        let top = self.top().ok()?;
        let (file, place, epoch) = (self.proof_file(&top).ok()?, place(&top), top.header.epoch);
        let asked = key.clone();
        let proof = self.handle.ask(move |replica, _| replica.ledger().object_proof(epoch, &object, &asked));
        let path = light::object(&place, &object, &key, &proof.await.ok()??)?;
        Some([file, path].concat())
    }

    /// The newest proof with the path of a payment of this shard.
    ///
    /// # Errors
    /// [`ErrorKind::NotYet`] if no proof covers its epoch, or the proven cut is no longer in memory.
    pub(crate) async fn get_payment_proof(&self, params: schema::ById) -> Result<schema::PaymentProof, RpcError> {
        let id: PaymentId = params.id.into();
        let not_yet = |text: &str| RpcError::new(ErrorKind::NotYet, text);
        let top = self.top()?;
        let (file, place, proven) = (self.proof_file(&top)?, place(&top), top.header.epoch);
        let asked =
            self.handle.ask(move |replica, disk| (replica.joined(disk, &id), replica.ledger().parts_at(proven)));
        let (joined, parts) = asked.await?;
        let (batch, index, epoch) = joined
            .filter(|(_, _, epoch)| *epoch <= proven)
            .ok_or_else(|| not_yet("no proof covers the payment yet"))?;
        let parts = parts.ok_or_else(|| {
            not_yet("this node no longer has the state of the newest proof; try again after the next proof")
        })?;
        let path = || {
            let reader = self.committed();
            let (batch, _) = archive::batch(&reader, &batch)?;
            let payment = batch.payments.get(usize::from(index))?;
            let transactions = self.transactions_of(epoch)?;
            let proof = transactions.prove(&payment.payment.slot(), &StoredHistory::new(&reader, proven)).ok()?;
            let path = light::payment(&place, &parts, payment, &proof)?;
            // Rows may be missing if this node has not executed the epoch itself.
            smt_verify::verify_path(&path, top.global.root().as_bytes()).is_ok().then_some(path)
        };
        let missing = || RpcError::new(ErrorKind::Pruned, "this node has deleted data needed to prove this payment");
        let path = tokio::task::block_in_place(path).ok_or_else(missing)?;
        Ok(schema::PaymentProof { epoch: Decimal(epoch.0), light: HexBytes([file, path].concat()) })
    }

    /// The transactions of an epoch. The last result is cached, since a caller may ask for several payments of an
    /// epoch. One epoch is read at a time, because that takes up to a tenth of a second.
    pub(crate) fn transactions_of(&self, epoch: Epoch) -> Option<Arc<Transactions>> {
        let mut last = lock(&self.proven.transactions);
        if let Some(kept) = last.as_ref().filter(|kept| kept.epoch() == epoch) {
            return Some(kept.clone());
        }
        let found = Arc::new(Transactions::stored(epoch, &self.committed())?);
        *last = Some(found.clone());
        Some(found)
    }

    async fn accounts_at(&self, epoch: Epoch) -> Option<Arc<CutTrie>> {
        if let Some((_, trie)) = lock(&self.proven.accounts).as_ref().filter(|(kept, _)| *kept == epoch) {
            return Some(trie.clone());
        }
        let accounts = self.handle.ask(move |replica, _| replica.ledger().accounts_at(epoch)).await.ok()??;
        let trie = Arc::new(tokio::task::block_in_place(|| accounts.build()).ok()?);
        *lock(&self.proven.accounts) = Some((epoch, trie.clone()));
        Some(trie)
    }
}
