//! Invariants 42 to 45: a request id pays or runs at most once, and replicas refuse exactly the ids
//! that they have to.

use super::{Broken, Check, Watch};
use crate::hold;
use crate::store::Store;
use smt_consensus::requests::Spent;
use smt_consensus::{Ledger as _, Replica};
use smt_ledger::ShardLedger;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::message::NodeId;
use smt_types::payment::Intent;
use smt_types::verdict::RanCall;
use smt_types::{Address, Epoch, OperationId, Payment, PaymentId, RequestId};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

const ONCE: &str = "42 an id pays once";
const KNOWN: &str = "43 a replica knows the ids above its floor";
/// The name of invariant 44.
pub const FLOORS: &str = "44 floors stay behind";
const CALLS: &str = "45 a call's id runs once";

/// What has become of request ids.
#[derive(Clone, Debug, Default)]
pub struct Ids {
    /// The first payment in a cut with each payer's id, and that cut.
    used: BTreeMap<(Address, RequestId), (PaymentId, Epoch)>,
    /// The ids that the protocol does not protect (protocol.md 3.5).
    unprotected: BTreeSet<RequestId>,
    /// The time after which the ids that are signed now are unprotected, because a quorum's clocks
    /// are ahead at some point of the run.
    pub protected_until_us: Option<u64>,
    /// The latest time of a cut of the networks that this one continues.
    inherited_us: u64,
    /// The id of each attempt of a call.
    pub attempts: BTreeMap<OperationId, RequestId>,
    /// The attempt of each call that has run.
    ran: BTreeMap<RequestId, OperationId>,
    /// The first finding of an honest replica on each call.
    findings: BTreeMap<RequestId, Option<RanCall>>,
}

impl Ids {
    /// Whether a payment in a cut has used this id.
    #[must_use]
    pub fn is_used(&self, payment: &Payment) -> bool {
        self.used.contains_key(&(payment.payer.address(), payment.request))
    }

    /// The payments that have used ids in these epochs of any shard.
    pub fn used_in(&self, epochs: RangeInclusive<Epoch>) -> impl Iterator<Item = PaymentId> {
        self.used.values().filter(move |(_, epoch)| epochs.contains(epoch)).map(|(id, _)| *id)
    }

    /// An owner has signed a payment with this id.
    pub(super) fn signed(&mut self, id: RequestId) {
        if self.protected_until_us.is_some_and(|until_us| id.time_us() > until_us) {
            self.unprotected.insert(id);
        }
    }

    /// The cut of `epoch` keeps a payment. A payer's payments must come in the order of their seqs.
    pub(super) fn keeps(&mut self, payment: &Payment, epoch: Epoch) -> Check {
        let (id, request) = (payment.id(), payment.request);
        if request.is_nil() {
            return Ok(());
        }
        let payer = payment.payer.address();
        let revocation = self.used.get(&(payer, request.revoked())).copied();
        let own = *self.used.entry((payer, payment.used_id())).or_insert((id, epoch));
        let (first, _) = revocation.unwrap_or(own);
        hold!(
            ONCE,
            first == id || self.unprotected.contains(&request),
            "cut {epoch} keeps {id} at seq {}, although {first} has used its id {request}",
            payment.seq
        );
        Ok(())
    }

    /// An operation has run at `node`.
    pub(super) fn runs(&mut self, node: NodeId, operation: OperationId) -> Check {
        let Some(request) = self.attempts.get(&operation) else { return Ok(()) };
        let first = *self.ran.entry(*request).or_insert(operation);
        hold!(CALLS, first == operation, "{node} runs {operation} after {first}, for {request}");
        let is_denied = self.findings.get(request) == Some(&None);
        hold!(CALLS, !is_denied, "{node} runs {request}, which was found to have expired");
        Ok(())
    }

    /// An honest replica signs what became of a call.
    ///
    /// # Errors
    /// It contradicts the log, or another finding.
    pub fn finds(&mut self, node: NodeId, request: RequestId, ran: Option<RanCall>) -> Check {
        let is_true = ran.is_some() == self.ran.contains_key(&request);
        hold!(CALLS, is_true, "{node} finds {ran:?} for {request}, which the log contradicts");
        let first = self.findings.entry(request).or_insert_with(|| ran.clone());
        hold!(CALLS, *first == ran, "{node} finds {ran:?} for {request}, another {first:?}");
        Ok(())
    }

    /// Forgets all calls, because a restart has lost entries or has set the time back.
    pub fn forget_calls(&mut self) {
        (self.attempts, self.ran, self.findings) = Default::default();
    }
}

impl Watch {
    /// Checks what an honest replica says about each id that has been signed in its shard. The
    /// watch must have seen all of the replica's cuts.
    ///
    /// # Errors
    /// It accepts an id that is used, calls an unused one used, or has a floor in the future.
    pub fn knows_ids(&self, replica: &Replica<ShardLedger>, store: &Store) -> Check {
        let (node, ledger) = (replica.me(), replica.ledger());
        let latest_us = replica.cut_time_us().max(self.ids.inherited_us + MAX_DRIFT_US);
        let ahead_us = replica.id_floor_us().saturating_sub(latest_us);
        hold!(FLOORS, ahead_us == 0, "the floor of {node} is {ahead_us} µs ahead of all cuts");

        let key = |payment: &Payment| (payment.payer.address(), payment.used_id());
        let applied: BTreeSet<_> =
            ledger.ahead().map(|(_, id)| key(&self.payments[&id].payment)).collect();
        for (payer, id) in self.payments.values().map(|signed| key(&signed.payment)) {
            if id.is_nil() || !node.shard.contains(&payer) || self.ids.unprotected.contains(&id) {
                continue;
            }
            let is_used = [(payer, id), (payer, id.revoked())].iter().any(|key| {
                let cut = self.ids.used.get(key);
                applied.contains(key) || cut.is_some_and(|(_, cut)| *cut <= ledger.epoch())
            });
            let spent = replica.spent(store, &payer, id);
            hold!(
                KNOWN,
                spent == Some(Spent::TooOld) || spent.is_some() == is_used,
                "{node} says {spent:?} of the id {id} of {payer:?}, whose use there is {is_used}"
            );
        }
        Ok(())
    }

    /// The ids with which a restart continues. `kept` has the payments of the cuts that it keeps,
    /// and `made` those of its last cut.
    pub(super) fn ids_after_restart<'a>(
        &self,
        kept: impl Iterator<Item = &'a Payment>,
        made: &'a [Payment],
    ) -> Result<Ids, Broken> {
        let headers = self.cuts.headers.values().flatten();
        let inherited_us =
            headers.map(|header| header.dense.time_us).fold(self.ids.inherited_us, u64::max);
        let mut ids = Ids { used: BTreeMap::new(), inherited_us, ..self.ids.clone() };
        // If a lost cut has voided a revocation, the last cut may make it before a payment with its
        // id. So revocations come last.
        let mut payments: Vec<&Payment> = kept.chain(made).collect();
        payments.sort_by_key(|payment| payment.intent() == Intent::Revoke);
        payments.into_iter().try_for_each(|payment| ids.keeps(payment, Epoch(0)))?;
        Ok(ids)
    }
}
