//! A second, plain ledger that follows the agreed cuts: invariants 1, 3, 6, 14 and 35.
//!
//! It knows payments by what their owners signed and batches by what left their gateways, and
//! computes with signed numbers, so that negative balances show.

use crate::hold;
use crate::shape::Shape;
use crate::watch::gas::COVERED;
use crate::watch::objects::{Objects, Outgoing};
use crate::watch::plain_routes::{self, PlainRoutes};
use crate::watch::{Broken, Check, KnownBatch, Watch};
use smt_ledger::objects::registry_of;
use smt_types::Payment;
use smt_types::credit::Credit;
use smt_types::cut::Proposal;
use smt_types::message::NodeId;
use smt_types::report::{BatchBits, Report};
use smt_types::{Address, CutValue, Digest, Epoch, PaymentId, Seq, ShardAddress, Slot};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// One account.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Account {
    /// Base units.
    pub balance: i128,
    /// The next seq.
    pub next: u64,
}

/// (count, sum) both ways of one shard's links at one epoch.
#[derive(Clone, Debug, Default)]
pub struct Totals {
    /// Sent, by destination.
    pub sent: BTreeMap<ShardAddress, (u64, u128)>,
    /// Received, by source.
    pub received: BTreeMap<ShardAddress, (u64, u128)>,
    /// Sum of balances.
    pub supply: i128,
}

/// The agreed state of all shards.
#[derive(Clone, Debug, Default)]
pub struct Model {
    level: u8,
    pub(super) routes: PlainRoutes,
    /// The fee of a payment, and who collects it in each shard.
    fee: i128,
    fee_accounts: Vec<Address>,
    /// The fees that each account has paid.
    pub fees: BTreeMap<Address, i128>,
    accounts: BTreeMap<Address, Account>,
    /// Credits by (source, destination), in number order.
    pub(super) outboxes: BTreeMap<(ShardAddress, ShardAddress), Vec<Outgoing>>,
    /// The shard in which each credit under way has begun, unless the rogue has forged it.
    starts: BTreeMap<PaymentId, ShardAddress>,
    /// Those credits by the shards of payer and payee, oldest first.
    flows: BTreeMap<(ShardAddress, ShardAddress), VecDeque<PaymentId>>,
    /// How often a shard has passed a credit on.
    pub relayed: u64,
    /// Per shard and epoch.
    pub(super) totals: BTreeMap<ShardAddress, Vec<Totals>>,
    /// Cut of each payment.
    pub joined: BTreeMap<PaymentId, Epoch>,
    pub(super) slots: BTreeMap<Slot, PaymentId>,
    /// Slots passed without a payment, and the cut that did it.
    pub voids: BTreeMap<Slot, Epoch>,
    /// Where and when each payment was credited in another shard.
    pub credited: BTreeMap<PaymentId, (ShardAddress, Epoch)>,
    /// What is on its way to and from objects.
    pub objects: Objects,
    reports: BTreeMap<(ShardAddress, Epoch, Digest), Vec<Report>>,
}

impl Model {
    pub(super) fn new(shape: &Shape) -> Model {
        let start = |(address, amount): &(Address, smt_types::Amount)| {
            (*address, Account { balance: i128::from(amount.0), next: 0 })
        };
        let totals = shape.network.genesis_headers.iter().map(|header| {
            let totals = Totals { supply: i128::from(header.supply.0), ..Totals::default() };
            (header.shard, vec![totals])
        });
        let continued = shape.starts.iter().flat_map(|start| &start.accounts);
        let continued = continued.map(|(address, account)| {
            (*address, Account { balance: account.balance.0.into(), next: account.next_seq.0 })
        });
        let accounts = shape.genesis.accounts.iter().map(start).chain(continued).collect();
        Model {
            level: shape.level,
            routes: PlainRoutes::of(shape),
            fee: shape.genesis.limits.fee().0.into(),
            fee_accounts: shape.genesis.fee_accounts.to_vec(),
            accounts,
            totals: totals.collect(),
            objects: Objects::new(shape.genesis.limits),
            ..Model::default()
        }
    }

    /// The newest agreed epoch of a shard.
    #[must_use]
    pub fn epoch(&self, shard: ShardAddress) -> Epoch {
        Epoch(self.totals[&shard].len() as u64 - 1)
    }

    /// An account at the newest agreed cuts.
    #[must_use]
    pub fn account(&self, address: &Address) -> Account {
        self.accounts.get(address).copied().unwrap_or_default()
    }

    /// All accounts of a shard.
    pub fn accounts_of(&self, shard: ShardAddress) -> impl Iterator<Item = (&Address, &Account)> {
        self.accounts.iter().filter(move |(address, _)| shard.contains(address))
    }

    /// Whether everything sent has been received.
    #[must_use]
    pub fn in_flight(&self) -> Vec<(ShardAddress, ShardAddress)> {
        let open = |((from, to), sent): (&(ShardAddress, ShardAddress), &Vec<Outgoing>)| {
            let received = self.totals[to]
                .last()
                .and_then(|t| t.received.get(from))
                .map_or(0, |(count, _)| *count);
            (received < sent.len() as u64).then_some((*from, *to))
        };
        self.outboxes.iter().filter_map(open).collect()
    }

    /// The last cut before a restart: it delivers all credits, and then makes the payments of
    /// objects and of keys.
    pub(super) fn last_cut(
        &mut self,
        payments: &[&Payment],
        gas_fees: &[(ShardAddress, i128)],
    ) -> Check {
        for ((from, to), sent) in self.outboxes.clone() {
            let received = self.totals[&to]
                .last()
                .and_then(|totals| totals.received.get(&from))
                .map_or(0, |(count, _)| *count);
            sent[received as usize..].iter().for_each(|credit| self.deliver(*credit));
        }
        for credit in self.objects.take_uncut().into_iter().filter(Credit::travels) {
            if credit.has_money() && !credit.is_reply() {
                self.charge(credit.payer);
            }
            self.accounts.entry(credit.payer).or_default().balance -= i128::from(credit.amount.0);
            self.deliver((credit.payment, credit.payee, credit.amount.0));
        }
        for payment in payments {
            let (payer, credit) =
                (payment.payer.address(), (payment.id(), payment.payee, payment.amount.0));
            let account = self.accounts.entry(payer).or_default();
            hold!(
                "1 uniqueness",
                account.next == payment.seq.0,
                "the last cut makes {payment:?} at seq {}",
                account.next
            );
            (account.balance, account.next) =
                (account.balance - i128::from(payment.amount.0), account.next + 1);
            self.charge(payer);
            self.objects.paid(payer, credit);
            self.deliver(credit);
        }
        gas_fees.iter().try_for_each(|(shard, price)| self.collect(*shard, *price))
    }

    fn deliver(&mut self, credit @ (_, payee, amount): Outgoing) {
        self.accounts.entry(payee).or_default().balance += i128::from(amount);
        self.objects.credited(credit);
    }

    /// Passes a slot without a payment.
    fn void(&mut self, slot: &Slot, epoch: Epoch) -> Check {
        let payer = self.accounts.entry(slot.payer).or_default();
        hold!(
            "unlock",
            payer.next == slot.seq.0,
            "cut {epoch} voids {slot:?}, the next is {}",
            payer.next
        );
        payer.next += 1;
        self.voids.insert(*slot, epoch);
        Ok(())
    }

    /// Moves the fee of a payment to the fee account of its payer's shard.
    fn charge(&mut self, payer: Address) {
        let Some(collector) = self.fee_accounts.get(payer.shard(self.level).index() as usize)
        else {
            return;
        };
        self.accounts.entry(payer).or_default().balance -= self.fee;
        self.accounts.entry(*collector).or_default().balance += self.fee;
        *self.fees.entry(payer).or_default() += self.fee;
    }

    /// Moves the price of spent gas from the registry of a shard to its fee account.
    fn collect(&mut self, shard: ShardAddress, price: i128) -> Check {
        if price > 0 {
            self.accounts.entry(self.fee_accounts[shard.index() as usize]).or_default().balance +=
                price;
            let registry = self.accounts.entry(registry_of(shard)).or_default();
            registry.balance -= price;
            hold!(
                COVERED,
                registry.balance >= 0,
                "the registry of {shard} lacks {} for spent gas",
                -registry.balance
            );
        }
        Ok(())
    }

    /// Moves money to a payee of the same shard, or into an outbox.
    fn pay(&mut self, payer: Address, credit @ (id, payee, paid): Outgoing, totals: &mut Totals) {
        let (shard, home, amount) =
            (payer.shard(self.level), payee.shard(self.level), i128::from(paid));
        self.accounts.entry(payer).or_default().balance -= amount;
        self.objects.paid(payer, credit);
        if home == shard {
            self.accounts.entry(payee).or_default().balance += amount;
            self.objects.credited(credit);
        } else {
            totals.supply -= amount;
            self.starts.insert(id, shard);
            self.flows.entry((shard, home)).or_default().push_back(id);
            self.issue(shard, credit, totals);
        }
    }

    /// Appends a credit to the outbox for the next shard on its route.
    fn issue(
        &mut self,
        shard: ShardAddress,
        credit @ (_, payee, paid): Outgoing,
        totals: &mut Totals,
    ) {
        let next = self.routes.route(shard, payee.shard(self.level))[1];
        let sent = totals.sent.entry(next).or_default();
        *sent = (sent.0 + 1, sent.1 + u128::from(paid));
        self.outboxes.entry((shard, next)).or_default().push(credit);
    }

    /// A cut consumes a credit. It credits the payee, or passes the credit on.
    fn receive(
        &mut self,
        value: &CutValue,
        credit @ (id, payee, amount): Outgoing,
        totals: &mut Totals,
    ) -> Check {
        let (shard, epoch) = (value.shard, value.epoch);
        if !shard.contains(&payee) {
            self.relayed += 1;
            self.issue(shard, credit, totals);
            return Ok(());
        }
        totals.supply += i128::from(amount);
        self.accounts.entry(payee).or_default().balance += i128::from(amount);
        self.objects.credited(credit);
        let before = self.credited.insert(id, (shard, epoch));
        hold!(
            "6 exactly-once credit",
            before.is_none(),
            "{id} is credited at {epoch} and before at {before:?}"
        );
        if let Some(start) = self.starts.remove(&id) {
            let oldest = self.flows.entry((start, shard)).or_default().pop_front();
            hold!(
                plain_routes::NAME,
                oldest == Some(id),
                "{id} overtakes {oldest:?} on the way from {start} to {shard}"
            );
        }
        Ok(())
    }

    /// Executes the next cut of a shard.
    fn execute(&mut self, value: &CutValue, payments: &BTreeMap<Slot, Outgoing>) -> Check {
        let (shard, epoch) = (value.shard, value.epoch);
        let mut totals = self.totals[&shard].last().cloned().unwrap_or_default();
        let mut voids = value.voids.iter().peekable();
        for (slot, (id, payee, paid)) in payments {
            while let Some(void) = voids.next_if(|void| *void < slot) {
                self.void(void, epoch)?;
            }
            let other = self.slots.insert(*slot, *id);
            hold!(
                "1 uniqueness",
                other.is_none(),
                "{id} joins at {slot:?}, which {other:?} has taken"
            );
            self.joined.insert(*id, epoch);
            let payer = self.accounts.entry(slot.payer).or_default();
            hold!(
                "1 uniqueness",
                payer.next == slot.seq.0,
                "{id} joins cut {epoch} at {} before {}",
                slot.seq,
                payer.next
            );
            payer.next += 1;
            self.charge(slot.payer);
            self.pay(slot.payer, (*id, *payee, *paid), &mut totals);
        }
        for void in voids {
            self.void(void, epoch)?;
        }
        for credit in self.objects.cut(value).into_iter().filter(Credit::travels) {
            if credit.has_money() && !credit.is_reply() {
                self.charge(credit.payer);
            }
            self.pay(credit.payer, (credit.payment, credit.payee, credit.amount.0), &mut totals);
            hold!(
                "3 conservation",
                self.account(&credit.payer).balance >= 0,
                "{credit:?} overdraws its object"
            );
        }
        for source in value.consumed.iter() {
            let done = totals.received.get(&source.source).copied().unwrap_or_default();
            let outbox = self.outboxes.get(&(source.source, shard)).map_or(&[][..], Vec::as_slice);
            hold!(
                "4 cursor within outbox",
                source.count <= outbox.len() as u64 && source.count > done.0,
                "cut {epoch} of {shard} consumes {} credits of {}, which has issued {}",
                source.count,
                source.source,
                outbox.len()
            );
            let mut sum = done.1;
            let consumed = outbox[done.0 as usize..source.count as usize].to_vec();
            for credit @ (_, _, amount) in consumed {
                sum += u128::from(amount);
                self.receive(value, credit, &mut totals)?;
            }
            totals.received.insert(source.source, (source.count, sum));
        }
        for back in self.objects.admit(value) {
            self.pay(back.payer, (back.payment, back.payee, back.amount.0), &mut totals);
        }
        self.objects.admit_refusals();
        for slot in payments.keys() {
            let balance = self.account(&slot.payer).balance;
            hold!(
                "14 unions are non-negative",
                balance >= 0,
                "{:?} holds {balance} after cut {epoch} of {shard}",
                slot.payer
            );
        }
        if let Some(list) = self.totals.get_mut(&shard) {
            list.push(totals);
        }
        self.is_conserved()
    }

    /// All balances and all money on its way between shards are the supply of genesis, whatever
    /// fees, deposits and returns have moved.
    fn is_conserved(&self) -> Check {
        let sum = |channels: &BTreeMap<ShardAddress, (u64, u128)>| {
            channels.values().map(|(_, sum)| *sum as i128).sum::<i128>()
        };
        let newest = self.totals.values().filter_map(|totals| totals.last());
        let in_flight: i128 = newest.map(|totals| sum(&totals.sent) - sum(&totals.received)).sum();
        let held: i128 = self.accounts.values().map(|account| account.balance).sum();
        let supply: i128 = self.totals.values().map(|totals| totals[0].supply).sum();
        hold!(
            "3 conservation",
            held + in_flight == supply,
            "{held} in accounts and {in_flight} in flight, of {supply}"
        );
        Ok(())
    }
}

impl Watch {
    /// The payments that bits name and no cut holds, by slot.
    fn joining(
        &self,
        shard: ShardAddress,
        bits: &[BatchBits],
    ) -> Result<BTreeMap<Slot, Outgoing>, Broken> {
        let mut found: BTreeMap<Slot, Outgoing> = BTreeMap::new();
        for entry in bits {
            let batch: &KnownBatch = self
                .batches
                .get(&entry.header)
                .ok_or_else(|| ("validity", format!("{shard} cuts a batch that nobody sent")))?;
            for index in entry.bits.iter() {
                let (slot, id) = batch[usize::from(index)];
                if self.model.joined.contains_key(&id) {
                    continue;
                }
                let payment = &self.payments[&id].payment;
                if let Some((other, ..)) = found.insert(slot, (id, payment.payee, payment.amount.0))
                {
                    hold!("1 uniqueness", other == id, "{other} and {id} are joined at {slot:?}");
                }
            }
        }
        Ok(found)
    }

    pub(super) fn execute(&mut self, value: &CutValue) -> Check {
        let payments = self.joining(value.shard, &value.bits)?;
        self.model.execute(value, &payments)?;
        for (id, ..) in payments.values() {
            self.ids.keeps(&self.payments[id].payment, value.epoch)?;
        }
        self.model.collect(value.shard, self.gas.cut(value)? as i128)
    }

    /// Invariant 14: every union of two honest reports is a non-negative, gapless set.
    pub(super) fn report_leaves(&mut self, from: NodeId, report: &Report) -> Check {
        let key = (report.shard, report.epoch, report.base);
        let known = self.model.reports.entry(key).or_default();
        known.retain(|other| other.replica != report.replica);
        known.push(report.clone());
        if self.model.epoch(from.shard).0 + 1 != report.epoch.0 {
            return Ok(());
        }
        let known = self.model.reports[&key].clone();
        for other in &known {
            let bits: Vec<BatchBits> =
                report.bits.iter().chain(other.bits.iter()).cloned().collect();
            self.is_sound("14 unions are non-negative", from, &bits)?;
        }
        for source in report.sources.iter().filter(|named| self.rogue != Some(named.source)) {
            let issued = self.model.outboxes.get(&(source.source, from.shard)).map_or(0, Vec::len);
            hold!(
                "4 cursor within outbox",
                source.count <= issued as u64,
                "{from} reports {} credits of {}",
                source.count,
                source.source
            );
        }
        Ok(())
    }

    /// Invariant 14 for an honest proposer: no false report gets it to propose a payment that
    /// depends on a void or a credit of the same cut. Such a report fits some honest reports and
    /// not others, so it could displace those.
    pub(super) fn proposes(&self, from: NodeId, proposal: &Proposal) -> Check {
        let is_next = self.model.epoch(from.shard).0 + 1 == proposal.epoch.0;
        // A proposal without reports repeats a value that may be a liar's.
        if !is_next || proposal.reports.is_empty() {
            return Ok(());
        }
        self.is_sound("14 honest proposals are sound", from, &proposal.value.bits)
    }

    /// Checks that payments continue their payers' seqs and overdraw nobody, without any voids or
    /// credits.
    fn is_sound(&self, name: &'static str, from: NodeId, bits: &[BatchBits]) -> Check {
        let payments = self.joining(from.shard, bits)?;
        let mut change: BTreeMap<Address, i128> = BTreeMap::new();
        let mut next: BTreeMap<Address, u64> = BTreeMap::new();
        for (slot, (id, payee, amount)) in &payments {
            let seq =
                next.entry(slot.payer).or_insert_with(|| self.model.account(&slot.payer).next);
            hold!(
                name,
                slot.seq == Seq(*seq),
                "a union of reports has {id} at {} before {seq}",
                slot.seq
            );
            *seq += 1;
            let amount = i128::from(*amount);
            // The fee account gets nothing here: it cannot spend a fee before its cut.
            *change.entry(slot.payer).or_default() -= amount + self.model.fee;
            *change.entry(*payee).or_default() += amount;
        }
        for payer in payments.keys().map(|slot| slot.payer).collect::<BTreeSet<_>>() {
            let balance = self.model.account(&payer).balance
                + change.get(&payer).copied().unwrap_or_default();
            hold!(name, balance >= 0, "a union of reports leaves {balance} to {payer:?}");
        }
        Ok(())
    }
}
