//! Builds the Merkle proofs with which clients verify an account, a value in an object's state, or
//! a payment of this shard.
//!
//! A reply can carry two proofs. The ordinary proof is a Merkle path from the shard's newest
//! certified header to the item.
//!
//! The *light proof* is for light clients. It starts with the newest global proof, the recursive
//! proof of the whole network, and continues with a Merkle path from that proof's root to the item.
//! Proving takes time, so the global proof covers an earlier cut of this shard, called the *proven
//! cut*.

use super::store::ProofStore;
use crate::node::{self, Node};
use crate::{convert, lock};
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::{AddressText, Decimal, HexBytes};
use smt_consensus::stored;
use smt_ledger::history::{Body, StoredHistory, Transactions};
use smt_ledger::{CutTrie, light};
use smt_proofs::Top;
use smt_types::header::CertifiedHeader;
use smt_types::{Address, Canonical as _, Epoch, PaymentId};
use std::sync::{Arc, Mutex};

fn proof_reply(
    address: AddressText,
    certified: &CertifiedHeader,
    proof: Vec<u8>,
    light: Option<Vec<u8>>,
) -> schema::Proof {
    schema::Proof {
        address,
        shard: certified.header.shard.into(),
        epoch: Decimal(certified.header.epoch.0),
        header: HexBytes(certified.header.to_bytes()),
        signatures: convert::signatures(certified),
        proof: HexBytes(proof),
        light: light.map(HexBytes),
    }
}

fn proven_header_path(top: &Top) -> light::Place {
    light::Place { header: top.header.clone(), siblings: top.siblings.clone() }
}

pub(crate) struct Paths {
    node: Node,
    store: Arc<ProofStore>,
    accounts: Mutex<Option<(Epoch, Arc<CutTrie>)>>,
    transactions: Mutex<Option<Arc<(Body, Transactions)>>>,
}

impl Paths {
    pub(crate) fn new(node: Node, store: Arc<ProofStore>) -> Paths {
        Paths { node, store, accounts: Mutex::default(), transactions: Mutex::default() }
    }

    pub(crate) async fn get_proof(
        &self,
        params: schema::ByAddress,
    ) -> Result<schema::Proof, RpcError> {
        let address = self.node.address(&params.address)?;
        let (certified, proof) =
            self.node.at_certified(move |replica| replica.ledger().account_proof(&address)).await?;
        Ok(proof_reply(
            self.node.address_text(&address),
            &certified,
            proof.to_bytes(),
            self.light_account(address).await,
        ))
    }

    pub(crate) async fn object_proof(
        &self,
        params: schema::ObjectProofQuery,
    ) -> Result<schema::Proof, RpcError> {
        let (object, key) = (self.node.address(&params.object)?, params.key.0.clone());
        let prove = self.node.at_certified(move |replica| {
            replica.ledger().object_proof(replica.decided(), &object, &key)
        });
        let (certified, proof) = prove.await?;
        Ok(proof_reply(
            self.node.address_text(&object),
            &certified,
            proof.to_bytes(),
            self.light_object(object, params.key.0).await,
        ))
    }

    pub(crate) async fn get_state_parts(
        &self,
        params: schema::StatePartsQuery,
    ) -> Result<schema::StatePartsReply, RpcError> {
        let epoch = Epoch(params.epoch.0);
        let parts = self.node.ask(move |replica, _| replica.ledger().parts_at(epoch)).await?;
        Ok(schema::StatePartsReply { parts: parts.map(|parts| HexBytes(parts.to_bytes())) })
    }

    /// Builds the light proof of an account. Returns `None` if nothing is proven yet, or the proven
    /// cut is no longer in memory.
    async fn light_account(&self, address: Address) -> Option<Vec<u8>> {
        let top = self.store.top().ok()?;
        let (file, place, epoch) =
            (self.store.proof_file(&top).ok()?, proven_header_path(&top), top.header.epoch);
        let trie = self.accounts_at(epoch).await?;
        // `sums` proves that the balances add up along the path to the account.
        let path =
            light::account(&place, &address, &trie.account_proof(&address), &trie.sums(&address))?;
        Some([file, path].concat())
    }

    /// Builds the light proof of a value in an object's state. Returns `None` if nothing is proven
    /// yet, or the state of the proven cut is no longer known.
    async fn light_object(&self, object: Address, key: Vec<u8>) -> Option<Vec<u8>> {
        let top = self.store.top().ok()?;
        let (file, place, epoch) =
            (self.store.proof_file(&top).ok()?, proven_header_path(&top), top.header.epoch);
        let asked = key.clone();
        let proof =
            self.node.ask(move |replica, _| replica.ledger().object_proof(epoch, &object, &asked));
        let path = light::object(&place, &object, &key, &proof.await.ok()??)?;
        Some([file, path].concat())
    }

    /// Builds the light proof of a payment of this shard.
    ///
    /// # Errors
    /// [`ErrorKind::NotYet`] if no proof covers its epoch, or the proven cut is no longer in
    /// memory.
    pub(crate) async fn get_payment_proof(
        &self,
        params: schema::ById,
    ) -> Result<schema::PaymentProof, RpcError> {
        let id: PaymentId = params.id.into();
        self.node.check_not_void(&id)?;
        let not_yet = |text: &str| RpcError::new(ErrorKind::NotYet, text);
        let top = self.store.top()?;
        let (file, place, proven) =
            (self.store.proof_file(&top)?, proven_header_path(&top), top.header.epoch);
        let asked = self.node.ask(move |replica, disk| {
            (stored::payment(disk, &id), replica.ledger().parts_at(proven))
        });
        let (joined, parts) = asked.await?;
        if joined.is_none() && self.node.handle.lineage.may_have(&id.0) {
            let text = "this payment is only in the archive, which proves it with `smt_getReceipt`";
            return Err(node::pruned(text, self.node.first_in_store()));
        }
        let (batch, index, epoch) = joined
            .filter(|(_, _, epoch)| *epoch <= proven)
            .ok_or_else(|| not_yet("no proof covers the payment yet"))?;
        let parts = parts.ok_or_else(|| {
            not_yet(
                "this node no longer has the state of the newest proof; try again after the next \
                 proof",
            )
        })?;
        let path = || {
            let reader = self.node.committed();
            let (batch, _) = stored::BATCHES.get(reader, batch)?;
            let payment = batch.payment(index)?;
            let (_, transactions) = &*self.transactions_of(epoch)?;
            let proof = transactions
                .prove(&payment.payment.slot(), &StoredHistory::new(reader, proven))
                .ok()?;
            let path = light::payment(&place, &parts, payment, &proof)?;
            // Verify the path before returning it, because the store may lack some of the epoch's
            // records if this node has not executed the epoch itself.
            smt_verify::verify_path(&path, top.global.root().as_bytes()).is_ok().then_some(path)
        };
        let missing = || {
            RpcError::new(
                ErrorKind::Pruned,
                "this node has deleted data needed to prove this payment",
            )
        };
        let path = tokio::task::block_in_place(path).ok_or_else(missing)?;
        Ok(schema::PaymentProof { epoch: Decimal(epoch.0), light: HexBytes([file, path].concat()) })
    }

    /// Reads what the cut of `epoch` has decided, and builds the Merkle trie over those
    /// transactions. Returns `None` if the store lacks the data.
    ///
    /// The last result is cached, since a caller may ask for several payments of an epoch. Reading
    /// an epoch takes up to a tenth of a second, so the lock allows only one such read at a time.
    pub(crate) fn transactions_of(&self, epoch: Epoch) -> Option<Arc<(Body, Transactions)>> {
        let mut last = lock(&self.transactions);
        if let Some(kept) = last.as_ref().filter(|kept| kept.1.epoch() == epoch) {
            return Some(kept.clone());
        }
        let body = Body::stored(epoch, self.node.committed())?;
        let found = body.transactions(epoch).map(|transactions| Arc::new((body, transactions)))?;
        *last = Some(found.clone());
        Some(found)
    }

    async fn accounts_at(&self, epoch: Epoch) -> Option<Arc<CutTrie>> {
        if let Some((_, trie)) = lock(&self.accounts).as_ref().filter(|(kept, _)| *kept == epoch) {
            return Some(trie.clone());
        }
        let accounts =
            self.node.ask(move |replica, _| replica.ledger().accounts_at(epoch)).await.ok()??;
        let trie = Arc::new(tokio::task::block_in_place(|| accounts.build()).ok()?);
        *lock(&self.accounts) = Some((epoch, trie.clone()));
        Some(trie)
    }
}
