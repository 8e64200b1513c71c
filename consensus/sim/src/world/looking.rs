//! What is still open, and the digest of a run.

use super::*;

/// Work that has been open for no longer than this counts as new, and not as stuck.
const FRESH_US: u64 = 10_000_000;

impl World {
    pub(super) fn look(&mut self) -> Result<(), Broken> {
        self.keeps_budget()?;
        let ledgers: Vec<(NodeId, &ShardLedger)> = self
            .nodes
            .iter()
            .filter_map(|node| Some((node.id, node.replica.as_ref()?.ledger())))
            .collect();
        self.watch.live_states(&ledgers)?;
        // A step's facts are checked when they are durable; a ledger ahead of that is checked
        // later.
        for node in self.nodes.iter().filter(|node| node.waiting.is_empty()) {
            if let Some(replica) = &node.replica {
                self.watch.ledger(node.id, replica.ledger())?;
            }
        }
        for node in self.nodes.iter().filter(|node| !node.is_gone && !node.has_forged) {
            self.watch.receipts(&node.store);
            if let Some(replica) = &node.replica {
                self.watch.history_receipts(replica.ledger(), &node.store);
            }
        }
        if self.faults.ids.is_some() {
            self.look_at_ids()?;
        }
        let node = self.random.index(self.nodes.len());
        let host = &self.nodes[node];
        if let Some(replica) = &host.replica {
            self.watch.trie(host.id, replica.ledger(), &host.store, &mut self.random)?;
        }
        Ok(())
    }

    /// What has not come to its end yet.
    pub(super) fn open(&self) -> Option<String> {
        for (number, shard) in self.honest_shards().iter().enumerate() {
            let epoch = self.watch.model.epoch(*shard);
            if epoch.0 < self.calm_epochs[number].0 + 2 {
                return Some(format!("shard {shard} stands at epoch {epoch}"));
            }
        }
        for node in
            self.nodes.iter().filter(|node| !node.is_gone && !self.watch.liars.contains(&node.id))
        {
            let Some(replica) = &node.replica else { return Some(format!("{} is down", node.id)) };
            let epoch = self.watch.model.epoch(node.id.shard);
            if replica.decided().0 + 2 < epoch.0 {
                return Some(format!(
                    "{} has executed cut {} of {epoch}",
                    node.id,
                    replica.decided()
                ));
            }
        }
        let is_due = |(_, to): &(ShardAddress, ShardAddress)| {
            self.watch.rogue != Some(*to) && !self.watch.is_inflated()
        };
        if let Some((from, to)) = self.watch.model.in_flight().into_iter().find(is_due) {
            return Some(format!("credits from {from} to {to} are in flight"));
        }
        let open = self.open_seats().or_else(|| self.open_calls());
        if let Some(open) = open.or_else(|| self.open_tasks()).or_else(|| self.open_wallets()) {
            return Some(open);
        }
        for client in &self.clients {
            let (next, balance) = self.watch.spendable(&client.owner.address);
            let open = client.signed.get(next as usize);
            if let Some(payment) = open.filter(|p| p.payment.amount <= balance) {
                return Some(format!(
                    "payment {next} of {:?} over {} of {} is in no cut: {}",
                    client.owner.address,
                    payment.payment.amount.0,
                    balance.0,
                    self.where_is(payment)
                ));
            }
        }
        self.open_certificate()
    }

    /// Returns how long after the end of faults `open` may still be open. It has been so `since`.
    pub(super) fn patience_us(&self, open: Option<&String>, since: u64) -> u64 {
        let is_task = open == self.open_tasks().as_ref();
        let is_fresh = self.now <= since + FRESH_US;
        if is_fresh && (is_task || open == self.open_certificate().as_ref()) {
            // New work may keep arising: liars get further payments certified, and a club's timer
            // runs until its gas is gone.
            10 * PROGRESS_US
        } else if self.faults.fetches_slowly() || (is_task && self.watch.leapt.is_some()) {
            // After a leap, a shard's time runs at half speed or less, and its timers with it.
            4 * PROGRESS_US
        } else {
            PROGRESS_US
        }
    }

    /// A payment that is certified and in no cut.
    fn open_certificate(&self) -> Option<String> {
        // After a rival has won an earlier slot, the payer may lack the money for a certified
        // payment. And a certificate that is lost cannot be made again for an id that is too old.
        let lost = self.watch.certified.iter().find(|(slot, id)| {
            let payment = &self.watch.payments[id].payment;
            slot.seq.0 == self.watch.spendable(&slot.payer).0
                && self.watch.affords(payment)
                && !self.is_too_old(payment)
        });
        lost.map(|(slot, id)| {
            format!("{id} at {} of {:?} is certified and in no cut", slot.seq, slot.payer)
        })
    }

    pub(super) fn where_is(&self, payment: &SignedPayment) -> String {
        let (slot, id) = (payment.payment.slot(), payment.payment.id());
        let shard = slot.payer.shard(self.shape.level);
        let of = |node: &Node| {
            let replica = node.replica.as_ref()?;
            let live = replica.ledger().account(&slot.payer);
            Some(format!(
                "{}: {:?}, live {live:?}",
                node.id,
                replica.stage(&node.store, &slot, &id)
            ))
        };
        self.nodes
            .iter()
            .filter(|node| node.id.shard == shard)
            .filter_map(of)
            .collect::<Vec<_>>()
            .join("; ")
    }

    pub(super) fn count_results(&mut self) {
        self.counts.certified += self.watch.certified.len() as u64;
        self.counts.told = self.watch.passed_on;
        self.counts.joined = self.watch.model.joined.len() as u64;
        self.counts.credited = self.watch.model.credited.len() as u64;
        self.counts.relayed = self.watch.model.relayed;
        self.counts.voided = self.watch.model.voids.len() as u64;
        self.counts.cuts =
            self.shape.shards.iter().map(|shard| self.watch.model.epoch(*shard).0).sum();
        (self.counts.operations, self.counts.handed_over) =
            (self.watch.ordered.count() as u64, self.watch.ordered.terms() as u64);
        self.counts.delivered = self.watch.model.objects.delivered;
        self.counts.overflowed = self.watch.model.objects.overflowed;
        (self.counts.replaced, self.counts.upgraded) =
            (self.watch.seats.replaced(), self.watch.seats.upgrades);
        self.counts.faults.extend(&self.watch.gas.seen);
        self.counts
            .faults
            .extend(self.faults.resizes.then_some(("budgets changed", self.watch.seats.resized)));
    }

    pub(super) fn finish(&mut self) -> Result<(), Broken> {
        self.count_results();
        self.watch.budgets.cover_stores()?;
        self.look_at_ids()?;
        self.counts_agree()?;
        self.traders_agree()?;
        for node in 0..self.nodes.len() {
            let host = &self.nodes[node];
            if let Some(replica) = &host.replica {
                self.watch.ledger(host.id, replica.ledger())?;
                self.watch.trie(host.id, replica.ledger(), &host.store, &mut self.random)?;
            }
        }
        Ok(())
    }

    pub(super) fn digest_effects(&mut self, node: usize, effects: &Effects) {
        let Some(before) = self.digest else { return };
        let mut hasher = hash::hasher(Domain::DevelopmentSeed);
        hasher.update(&before.0);
        hasher.update(&self.now.to_le_bytes());
        hasher.update(&[node as u8, u8::from(effects.sync)]);
        for write in &effects.writes {
            hasher.update(&[write.column as u8]);
            hasher.update(&write.key);
            hasher.update(write.value.as_deref().unwrap_or_default());
        }
        for effect in &effects.out {
            match effect {
                Effect::Send(to, message) => {
                    hasher.update(&to.to_bytes());
                    hasher.update(&message.to_bytes());
                }
                Effect::Broadcast(message) => {
                    hasher.update(&message.to_bytes());
                }
                Effect::Publish(header) => {
                    hasher.update(&header.to_bytes());
                }
                Effect::Reply(_, id, answer) => {
                    hasher.update(&id.0.0);
                    hasher.update(&[u8::from(answer.is_ok())]);
                }
                Effect::Done(token, answer) => {
                    hasher.update(&token.to_le_bytes());
                    hasher.update(&[u8::from(answer.is_ok())]);
                }
                Effect::Event(event) => {
                    hasher.update(describe_event(event).as_bytes());
                }
            }
        }
        self.digest = Some(Digest(*hasher.finalize().as_bytes()));
    }
}
