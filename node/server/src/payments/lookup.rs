//! Looks up payments of this shard by id, with one query to the core and one read per batch.

use crate::convert::{self, hex32};
use crate::payments::accounts::Local;
use crate::payments::batches::Batches;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::stage::{Stage, core_stage, end_stage, rank};
use smt_api::wire::Decimal;
use smt_consensus::{Reject, archive};
use smt_types::{Digest, Epoch, PaymentId, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};

/// What this replica knows about a payment.
enum Known {
    /// It is in a decided cut.
    Joined((Digest, u16, Epoch)),
    /// A cut has voided its slot.
    Void((Digest, u16, Epoch)),
    /// It is in the queue or in a live batch.
    Live(Box<SignedPayment>, Option<(Digest, u16)>, Stage),
    /// This replica has abandoned it and knows no batch with it.
    GivenUp(Box<SignedPayment>, Reject),
}

impl Local {
    pub(crate) async fn get_transaction(&self, params: schema::ById) -> Result<schema::Transaction, RpcError> {
        let found = self.transaction(&params.id.into()).await?;
        // Only what is settled stays true. Any other payment may have become final elsewhere.
        if rank(found.stage) < rank(Stage::Final) || found.stage == Stage::Expired {
            self.check_fresh()?;
        }
        Ok(found)
    }

    /// Looks up one payment of this shard.
    pub(crate) async fn transaction(&self, id: &PaymentId) -> Result<schema::Transaction, RpcError> {
        let found = self.transactions(&[*id]).await?.into_iter().next().flatten();
        found.ok_or_else(|| self.unknown(id))
    }

    /// Looks up payments of this shard. Returns them in the order of `ids`, `None` for unknown ones.
    pub(crate) async fn transactions(&self, ids: &[PaymentId]) -> Result<Vec<Option<schema::Transaction>>, RpcError> {
        let reader = self.committed();
        let stored = ids.iter().filter_map(|id| {
            let joined = archive::payment(&reader, id).map(Known::Joined);
            Some((*id, joined.or_else(|| archive::void(&reader, id).map(Known::Void))?))
        });
        let mut known: BTreeMap<PaymentId, Known> = crate::payments::accounts::reading(ids.len(), || stored.collect());
        let open: BTreeSet<PaymentId> = ids.iter().filter(|id| !known.contains_key(id)).copied().collect();
        if !open.is_empty() {
            let found = self.handle.ask(move |replica, disk| {
                let mut live = replica.find_payments(&open);
                let each = open.into_iter().filter_map(|id| {
                    // It is in a cut whose rows are not written yet. Its batch may still be live.
                    if let Some(position) = replica.joined_unindexed(&id) {
                        return Some((id, Known::Joined(position)));
                    }
                    let Some((signed, position)) = live.remove(&id) else {
                        // A cut may have removed it from the live state since the first look.
                        return archive::payment(disk, &id).map(|position| (id, Known::Joined(position)));
                    };
                    let stage = replica.stage(disk, &signed.payment.slot(), &id)?;
                    Some((id, Known::Live(Box::new(signed), position, core_stage(stage))))
                });
                each.collect::<Vec<_>>()
            });
            known.extend(found.await?);
            let open = ids.iter().filter(|id| !known.contains_key(id));
            let given_up = |id: &PaymentId| {
                let (signed, reject) = self.handle.events.given_up(id)?;
                Some((*id, Known::GivenUp(Box::new(signed), reject)))
            };
            known.extend(open.filter_map(given_up).collect::<Vec<_>>());
        }
        let (mut batches, mut certified) = (Batches::default(), BTreeMap::new());
        let each = ids.iter().map(|id| self.record(id, known.get(id)?, &mut batches, &mut certified));
        let mut found: Vec<Option<schema::Transaction>> = tokio::task::block_in_place(|| each.collect());
        let first = self.pruned();
        for (id, found) in ids.iter().zip(&mut found) {
            let is_old = |known: &Known| matches!(known, Known::Joined((_, _, epoch)) if *epoch < first);
            if known.get(id).is_some_and(is_old) {
                *found = None;
            }
        }
        Ok(found)
    }

    fn record(
        &self,
        id: &PaymentId,
        known: &Known,
        batches: &mut Batches,
        certified: &mut BTreeMap<Epoch, bool>,
    ) -> Option<schema::Transaction> {
        let (signed, position, stage, joined) = match known {
            Known::Live(signed, position, stage) => (signed.as_ref().clone(), *position, *stage, None),
            Known::GivenUp(signed, reject) => (signed.as_ref().clone(), None, end_stage(reject), None),
            Known::Void((digest, index, epoch)) => {
                let signed = batches.get(&self.committed(), digest)?.batch.payments.get(usize::from(*index))?.clone();
                (signed, Some((*digest, *index)), Stage::Void, Some(*epoch))
            }
            Known::Joined((digest, index, epoch)) => {
                let batch = &batches.get(&self.committed(), digest)?.batch;
                let signed = batch.payments.get(usize::from(*index))?.clone();
                let here = self.handle.node().shard;
                // Old headers are deleted. Later headers build on them, so they were certified.
                let reader = self.committed();
                let read = || *epoch < archive::thinned(&reader) || archive::header(&reader, here, *epoch).is_some();
                let certified = *certified.entry(*epoch).or_insert_with(read);
                let stage = match certified {
                    _ if self.proven_epoch() >= Some(*epoch) => Stage::Proven,
                    true => Stage::Snapshotted,
                    false => Stage::Final,
                };
                (signed, Some((*digest, *index)), stage, Some(*epoch))
            }
        };
        let record =
            position.and_then(|(digest, index)| Some((digest, index, batches.get(&self.committed(), &digest)?)));
        let is_void = stage == Stage::Void;
        let reason = match known {
            // If the seq of a waiting payment is used, another payment has used it.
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
        let quorum = self.quorum();
        let of_receipt =
            || record.filter(|_| is_final).and_then(|(_, index, record)| record.final_epoch(index, quorum));
        let epoch = joined.or_else(of_receipt);
        let level = self.view.genesis.level;
        let payment = &signed.payment;
        let local_payee = payment.payee.shard(level) == self.handle.node().shard;
        Some(schema::Transaction {
            id: (*id).into(),
            payment: convert::payment_fields(&signed, self.view.hrp()),
            stage,
            shard: payment.payer.address().shard(level).into(),
            payee_shard: payment.payee.shard(level).into(),
            reason: reason.map(|kind| kind.word().to_owned()),
            batch,
            epoch: epoch.map(|epoch| Decimal(epoch.0)),
            credited_epoch: joined.filter(|_| local_payee && !is_void).map(|epoch| Decimal(epoch.0)),
        })
    }
}
