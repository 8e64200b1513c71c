//! Request ids: what wallets and callers do with them, and when the watch looks at them.

use super::*;
use crate::clients::Submission;
use crate::wallets::{self, Wallet, new_id};
use crate::watch::ids::FLOORS;
use smt_consensus::requests::{Spent, missing_rows};
use smt_consensus::stored;
use smt_types::clock::MAX_DRIFT_US;
use smt_types::payment::Intent;
use smt_types::request::REQUEST_CALL_US;
use smt_types::verdict::CallId;
use smt_types::{Payer, Payment};

/// How long an owner repeats a payment before it believes that the id is too old, in microseconds.
const PATIENCE_US: u64 = 4_000_000;

/// The mean time between two attempts of calls with ids by one caller, in microseconds.
const CALL_EVERY_US: u64 = 800_000;

/// The times that are left to new calls until they expire, in microseconds.
const LEFT_US: [u64; 4] = [20_000, 500_000, 4_000_000, REQUEST_CALL_US];

impl World {
    /// Lets some owners pay through wallets.
    pub(super) fn add_wallets(&mut self) {
        for client in self.clients.iter_mut().filter(|client| !client.is_wild) {
            client.wallet = self.random.chance(400).then(Wallet::default);
        }
    }

    /// The honest replicas of a shard that run, with their machines.
    fn honest_replicas(
        &self,
        shard: ShardAddress,
    ) -> impl Iterator<Item = (&Node, &Replica<ShardLedger>)> {
        let honest = self.nodes.iter().filter(move |at| at.id.shard == shard && self.is_honest(at));
        honest.filter_map(|node| Some((node, node.replica.as_ref()?)))
    }

    /// The time with which a library dates an id: the true time, or the shard's if that is later.
    fn id_time_us(&self, shard: ShardAddress) -> u64 {
        self.honest_replicas(shard).map(|(_, it)| it.cut_time_us()).fold(self.now, u64::max)
    }

    /// Whether an honest replica refuses a payment because its id is too old.
    pub(super) fn is_too_old(&self, payment: &Payment) -> bool {
        let payer = payment.payer.address();
        self.honest_replicas(payer.shard(self.shape.level)).any(|(node, replica)| {
            replica.spent(&node.store, &payer, payment.request) == Some(Spent::TooOld)
        })
    }

    /// Returns the payment under a new id if its owner has given up the present one.
    fn renewed(&mut self, payment: &Payment) -> Option<Payment> {
        let time_us = self.id_time_us(payment.payer.address().shard(self.shape.level));
        // An id can also be ahead, if a restart has set back the time of a shard that had leapt.
        let is_lost =
            payment.request.time_us().abs_diff(time_us) > PATIENCE_US && self.is_too_old(payment);
        is_lost.then(|| {
            self.count("id too old");
            Payment { request: new_id(time_us, &mut self.random), ..payment.clone() }
        })
    }

    /// An owner without a wallet replaces its open payments whose ids are too old. They keep their
    /// seqs, so none pays twice.
    pub(super) fn renew_ids(&mut self, client: usize) {
        let next = self.watch.spendable(&self.clients[client].owner.address).0 as usize;
        for seq in next..self.clients[client].signed.len() {
            if let Some(payment) = self.renewed(&self.clients[client].signed[seq].payment.clone()) {
                self.clients[client].signed[seq] = crate::keys::sign_payment(payment);
                self.watch.signed(&self.clients[client].signed[seq]);
            }
        }
    }

    /// A wallet signs for some gateways, each time from the seq that the gateway reports. When the
    /// faults end, it repeats one fresh id until that is paid or cancelled.
    pub(super) fn use_wallet(&mut self, client: usize, mut wallet: Wallet) -> Vec<Submission> {
        let owner = self.clients[client].owner;
        let (time_us, mut sent) = (self.id_time_us(owner.shard), Vec::new());
        let terms = self.clients[client].small_payment(&self.shape, self.now, &mut self.random);
        if !self.is_ending {
            wallet.order(terms, self.now, time_us, &mut self.random);
        } else if let Some(last) = wallet.last.take_if(|last| !self.watch.ids.is_used(last)) {
            wallet.last = self.renewed(&last).or(Some(last));
        } else if wallet.last.is_none() {
            let order = Payment { request: new_id(time_us, &mut self.random), ..terms };
            let intent = self.random.pick(&[Intent::Pay, Intent::Cancel]);
            wallet.last = Some(wallets::attempt(&order, intent, 0).payment);
        }
        for _ in 0..self.random.pick(&[1, 1, 2, 3]) {
            let gateway = self.clients[client].gateway(&self.shape, &mut self.random);
            let replica = self.nodes[self.index_of(gateway)].replica.as_ref();
            let Some(account) = replica.and_then(|it| it.ledger().account(&owner.address)) else {
                continue;
            };
            let signed = match &wallet.last {
                None => wallet.sign(account.next_seq.0, &mut self.random),
                Some(last) if self.watch.ids.is_used(last) => Vec::new(),
                Some(last) => vec![wallets::attempt(last, Intent::Pay, account.next_seq.0)],
            };
            signed.iter().for_each(|payment| self.watch.signed(payment));
            let relayed = wallet.relay(signed, &mut self.random);
            sent.extend(relayed.into_iter().map(|payment| (gateway, payment)));
        }
        self.count("burst of a wallet");
        self.clients[client].wallet = Some(wallet);
        sent
    }

    /// A wallet whose last id is neither paid nor cancelled, although it can afford that.
    pub(super) fn open_wallets(&self) -> Option<String> {
        self.clients.iter().find_map(|client| {
            let last = client.wallet.as_ref()?.last.as_ref();
            let is_open =
                last.is_none_or(|it| !self.watch.ids.is_used(it) && self.watch.affords(it));
            is_open.then(|| format!("the wallet of {:?} waits for {last:?}", client.owner.address))
        })
    }

    /// Now and then a replica's history gets the next epoch that it has skipped, or all of them.
    pub(super) fn learn_ids(&mut self) -> Result<(), Broken> {
        let learns = |node: &Node| self.faults.ids.is_some() && node.replica.is_some();
        for node in self.machines(|node| learns(node) && self.is_honest(node)) {
            let Node { id, store, .. } = &mut self.nodes[node];
            let Some(gap) = stored::request_gap(&*store) else { continue };
            let first = Epoch(gap.after.0 + 1);
            let Some(last) = self.pruning.pick(&[None, Some(first), Some(gap.last)]) else {
                continue;
            };
            let payments = self.watch.ids.used_in(first..=last).map(|id| &self.watch.payments[&id]);
            let payments = payments.map(|signed| &signed.payment);
            let here = payments.filter(|payment| id.shard.contains(&payment.payer.address()));
            let rows: Vec<_> = missing_rows(&*store, here).collect();
            store.write(&rows);
            self.count("learned ids");
            self.step(node, Input::Learned(first..=last, rows.len() as u64))?;
        }
        Ok(())
    }

    /// Checks what the honest replicas know about ids.
    pub(super) fn look_at_ids(&self) -> Result<(), Broken> {
        let replicas = self.shape.shards.iter().flat_map(|shard| self.honest_replicas(*shard));
        // The watch learns of a cut only when it is durable.
        let mut seen = replicas.filter(|(node, _)| node.waiting.is_empty());
        seen.try_for_each(|(node, replica)| self.watch.knows_ids(replica, &node.store))
    }

    /// A replica has made a step. If it has executed a cut and votes, its floor is near its clock.
    pub(super) fn keeps_floor_near(&self, node: usize, effects: &Effects) -> Result<(), Broken> {
        let is_cut =
            |effect: &Effect| matches!(effect, Effect::Event(smt_consensus::Event::Decided(_)));
        let Some(replica) = self.nodes[node].replica.as_ref() else { return Ok(()) };
        let ahead_us = replica.id_floor_us().saturating_sub(self.local(node));
        hold!(
            FLOORS,
            ahead_us <= 3 * MAX_DRIFT_US || !replica.is_voting() || !effects.out.iter().any(is_cut),
            "{} keeps a floor that is {ahead_us} µs ahead of its clock",
            replica.me()
        );
        Ok(())
    }

    /// Now and then a caller of the table makes a call with an id, or repeats one. The attempts
    /// differ in their arguments and their payers of gas. Then it asks for findings on any call.
    pub(super) fn call_with_id(&mut self, caller: usize) -> Result<(), Broken> {
        // A tiny budget has no room for these calls.
        let calls = self.faults.ids.is_some() && self.callers[caller].is_counting();
        let chance = 1_000 * self.faults.call_every / CALL_EVERY_US;
        if !calls || self.faults.hostile || self.is_ending || !self.calling.chance(chance) {
            return Ok(());
        }
        let (shard, time_us) = (self.callers[caller].shard, self.now - REQUEST_CALL_US);
        let ids = &mut self.callers[caller].ids;
        if ids.is_empty() || self.calling.chance(500) {
            ids.push(new_id(time_us + self.calling.pick(&LEFT_US), &mut self.calling));
        }
        let (recent, any) =
            (ids[ids.len() - 1 - self.calling.index(ids.len().min(3))], self.calling.pick(ids));
        for _ in 0..self.calling.between(1, 3) {
            let payer = self.calling.pick(&[Payer::Object, Payer::Caller]);
            let signed = self.callers[caller].attempt(recent, payer, self.calling.pick(&[1, 2]));
            self.watch.ids.attempts.insert(signed.operation.id(), recent);
            let replica = ReplicaIndex(self.calling.index(self.shape.replicas) as u8);
            self.operate(self.index_of(NodeId { shard, replica }), Call::Stray, signed)?;
        }
        let call = CallId::of(&self.callers[caller].attempt(any, Payer::Object, 1).operation);
        let seen = self.honest_replicas(shard).filter(|(node, _)| node.waiting.is_empty());
        let found: Vec<_> = seen
            .filter_map(|(node, replica)| Some((node.id, replica.finding(&node.store, call).ok()?)))
            .collect();
        for (node, signed) in found {
            self.count(if signed.finding.ran.is_some() {
                "finding: ran"
            } else {
                "finding: never"
            });
            self.watch.ids.finds(node, any, signed.finding.ran)?;
        }
        Ok(())
    }
}
