//! What a cut would change (`docs/internals/protocol.md`, 4.5). Everything is computed and checked
//! here, and nothing is changed.

use crate::account::{Account, Accounts};
use crate::history::{Entry, Fate};
use crate::link::Link;
use crate::objects::Objects;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::{CutError, Joined, Known};
use smt_consensus::routes::Routes;
use smt_consensus::table::PREFETCH_MAX;
use smt_types::clock::SierpinskiClock;
use smt_types::credit::{Channel, Content, Credit, Parcel};
use smt_types::payment::Memo;
use smt_types::{
    Address, Amount, CutValue, Digest, Domain, Payment, PaymentId, Seq, ShardAddress, Slot, hash,
};
use std::collections::BTreeMap;
use std::mem::take;

/// The state a cut extends.
pub(crate) struct Base<'a> {
    pub(crate) shard: ShardAddress,
    pub(crate) routes: Routes,
    pub(crate) accounts: &'a Accounts,
    pub(crate) links: &'a BTreeMap<ShardAddress, Link>,
    pub(crate) levels: &'a SierpinskiClock,
    pub(crate) supply: Amount,
    /// The fee of each payment, and the account that collects it. Without prices there is none, and
    /// the fee is 0.
    pub(crate) fee: Amount,
    pub(crate) fee_account: Option<Address>,
    pub(crate) objects: &'a Objects,
}

/// The new values of all that a cut changes.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    /// Payments that join, in (payer, seq) order.
    pub(crate) joined: Vec<Joined>,
    /// They and the voids, in the same order.
    pub(crate) entries: Vec<Entry>,
    /// Ascending by address.
    pub(crate) accounts: Vec<(Address, Account)>,
    pub(crate) links: BTreeMap<ShardAddress, Link>,
    /// The new parcels, each with the adjacent shard that it goes to.
    pub(crate) outgoing: Vec<(ShardAddress, Parcel)>,
    /// Messages and replies for this shard's objects. Those of one sender are in its order.
    pub(crate) for_objects: Vec<Credit>,
    /// What the fee account collects for payments and for gas.
    pub(crate) fees: Amount,
    /// The replies to messages that have found no room.
    pub(crate) refused: Vec<Credit>,
    pub(crate) levels: SierpinskiClock,
    pub(crate) supply: Amount,
}

/// A plan, and what it was made for.
#[derive(Clone, Debug)]
pub(crate) struct Planned {
    pub(crate) key: Digest,
    pub(crate) plan: Plan,
}

impl Planned {
    /// Binds everything that [`Base::plan`] looks at, and not the stamps of a value: they are set
    /// after its first check. Cost: hashes 32 bytes a payment.
    pub(crate) fn key(
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Digest {
        let mut hasher = hash::hasher(Domain::CutPlan);
        let mut part = |bytes: &[u8]| {
            hasher.update(bytes);
        };
        part(&smt_types::codec::to_bytes(&(
            value.epoch,
            value.base,
            &value.voids,
            &value.consumed,
        )));
        part(&u64::try_from(payments.len()).unwrap_or(u64::MAX).to_le_bytes());
        // In one piece, which is several times faster.
        part(payments.iter().map(|payment| payment.id.0.0).collect::<Vec<_>>().as_flattened());
        let chains = credits
            .iter()
            .map(|(source, parcels)| (source, Vec::from_iter(parcels.iter().map(Parcel::after))));
        part(&smt_types::codec::to_bytes(&Vec::from_iter(chains)));
        Digest(*hasher.finalize().as_bytes())
    }
}

/// What one payment, void or credit changes at one account.
struct Change {
    address: Address,
    /// What is added. A payer's first change has the balance before the cut in it, which saves a
    /// look-up.
    amount: i128,
    /// The payer's next seq; 0 for a payee and for an object.
    next_seq: Seq,
}

impl Base<'_> {
    fn account(&self, address: &Address) -> Account {
        self.accounts.get(address).copied().unwrap_or_default()
    }

    /// Checks a cut and computes what it changes. `sent`: what objects have sent in its entries of
    /// the log, whose gas has cost `gas_fees`. That never makes a cut invalid: objects spend only
    /// what earlier cuts have credited to them. Nor does a lack of room for messages, because a
    /// refusal takes back only what this cut has credited.
    pub(crate) fn plan(
        &self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        sent: &[Credit],
        gas_fees: Amount,
    ) -> Result<Plan, CutError> {
        let slots = self.slots(value, payments)?;
        let mut planner = Planner {
            base: self,
            changes: Vec::with_capacity(slots.len().saturating_mul(2)),
            links: BTreeMap::new(),
            outgoing: BTreeMap::new(),
            for_objects: Vec::new(),
            fees: Amount::ZERO,
        };
        for of_payer in slots.chunk_by(|one, next| one.slot.payer == next.slot.payer) {
            planner.pass(of_payer)?;
        }
        for credit in sent {
            let debit = planner.charge(credit.amount, credit.fee(self.fee))?;
            planner.add(credit.payer, debit.saturating_neg());
            planner.send(credit.clone());
        }
        let debit = planner.charge(Amount::ZERO, gas_fees)?;
        planner.add(self.objects.live().registry, debit.saturating_neg());
        planner.consume(value, credits)?;
        if let Some(account) = self.fee_account {
            planner.add(account, planner.fees.0.into());
        }
        let refused = planner.admit();
        let outgoing = planner.pack()?;
        let levels = planner.levels(value)?;
        let supply = planner.supply()?;
        let accounts = planner.accounts()?;
        let Planner { links, for_objects, fees, .. } = planner;
        let entry = |passed: &Passed<'_>| {
            let fate = passed.payment.map_or(Fate::Void, |joining| Fate::Payment(joining.id));
            Entry { slot: passed.slot, fate }
        };
        let mut joined = Vec::with_capacity(slots.len());
        joined.extend(slots.iter().filter_map(|passed| {
            passed.payment.map(|Joining { id, index, .. }| Joined { slot: passed.slot, id, index })
        }));
        let entries = slots.iter().map(entry).collect();
        Ok(Plan {
            joined,
            entries,
            accounts,
            links,
            outgoing,
            for_objects,
            fees,
            refused,
            levels,
            supply,
        })
    }

    /// The slots this cut passes, ascending, each with its payment or none where it is void.
    fn slots<'p>(
        &self,
        value: &CutValue,
        payments: &[Known<'p>],
    ) -> Result<Vec<Passed<'p>>, CutError> {
        let mut slots: Vec<Passed<'p>> = Vec::with_capacity(payments.len());
        let prefetched = payments.chunks(PREFETCH_MAX).flat_map(|payments| {
            self.accounts.prefetch(payments.iter().map(|known| &known.slot.payer));
            payments
        });
        for (Known { slot, id, payment }, index) in prefetched.copied().zip(0u32..) {
            if !self.shard.contains(&slot.payer) {
                // Accounts of other shards hold nothing here.
                return Err(CutError::Negative(slot.payer));
            }
            let payer = self.account(&slot.payer);
            if slot.seq >= payer.next_seq {
                let Payment { payee, amount, memo, .. } = payment;
                let joining = Joining { id, index, payee: *payee, amount: *amount, memo };
                slots.push(Passed { slot, payment: Some(joining), payer });
            }
        }
        let rest = |passed: &Passed<'_>| passed.payment.map(|joining| (joining.id, joining.index));
        slots.sort_unstable_by(|one, other| {
            one.slot.cmp(&other.slot).then_with(|| rest(one).cmp(&rest(other)))
        });
        slots.dedup_by_key(|passed| (passed.slot, passed.payment.map(|joining| joining.id)));
        for pair in slots.windows(2) {
            if let [
                Passed { slot, payment: Some(first), .. },
                Passed { slot: next, payment: Some(second), .. },
            ] = pair
                && slot == next
            {
                return Err(CutError::TwoAtSlot {
                    slot: *slot,
                    first: first.id,
                    second: second.id,
                });
            }
        }
        for slot in value.voids.iter() {
            let payer = self.account(&slot.payer);
            if slot.seq < payer.next_seq {
                continue;
            }
            // A slot is either kept or void, and of this shard.
            let index = slots.binary_search_by_key(slot, |passed| passed.slot);
            match index.err().filter(|_| self.shard.contains(&slot.payer)) {
                Some(index) => slots.insert(index, Passed { slot: *slot, payment: None, payer }),
                None => return Err(CutError::Gap { slot: *slot, next: payer.next_seq }),
            }
        }
        Ok(slots)
    }
}

/// A payment that joins, and its index among those given. Payee and amount are copies: once sorted,
/// payments would be read from all over the memory.
#[derive(Clone, Copy)]
struct Joining<'p> {
    id: PaymentId,
    index: u32,
    payee: Address,
    amount: Amount,
    memo: &'p Memo,
}

/// A slot that a cut passes.
#[derive(Clone, Copy)]
struct Passed<'p> {
    slot: Slot,
    /// `None` for a void.
    payment: Option<Joining<'p>>,
    /// The payer before the cut.
    payer: Account,
}

struct Planner<'a> {
    base: &'a Base<'a>,
    changes: Vec<Change>,
    links: BTreeMap<ShardAddress, Link>,
    /// The credits for each adjacent shard, in the order in which they are issued.
    outgoing: BTreeMap<ShardAddress, Vec<Credit>>,
    for_objects: Vec<Credit>,
    fees: Amount,
}

impl Planner<'_> {
    fn link(&mut self, peer: ShardAddress) -> &mut Link {
        let link = self.base.links.get(&peer).copied().unwrap_or_default();
        self.links.entry(peer).or_insert(link)
    }

    /// Changes a balance and no seq. A message without money opens no account.
    fn add(&mut self, address: Address, amount: i128) {
        if amount != 0 {
            self.changes.push(Change { address, amount, next_seq: Seq(0) });
        }
    }

    /// Collects the fee of a payment. Returns what its payer loses.
    fn charge(&mut self, amount: Amount, fee: Amount) -> Result<i128, CutError> {
        self.fees = self.fees.checked_add(fee).ok_or(CutError::Overflow)?;
        Ok(i128::from(amount.0).saturating_add(fee.0.into()))
    }

    /// Credits a payee of this shard.
    fn credit(&mut self, credit: Credit) {
        self.add(credit.payee, credit.amount.0.into());
        if credit.payee.is_object() {
            self.for_objects.push(credit);
        }
    }

    /// Passes the next slots of one payer.
    fn pass(&mut self, slots: &[Passed<'_>]) -> Result<(), CutError> {
        let Account { mut balance, next_seq: mut next } =
            slots.first().map(|first| first.payer).unwrap_or_default();
        for Passed { slot, payment, .. } in slots.iter().copied() {
            if slot.seq != next {
                return Err(CutError::Gap { slot, next });
            }
            next = next.next().ok_or(CutError::Overflow)?;
            let debit =
                payment.map_or(Ok(0), |joining| self.charge(joining.amount, self.base.fee))?;
            let amount = i128::from(take(&mut balance).0).saturating_sub(debit);
            self.changes.push(Change { address: slot.payer, amount, next_seq: next });
            let Some(Joining { id, payee, amount, memo, .. }) = payment else { continue };
            if self.base.shard.contains(&payee) && !payee.is_object() {
                self.add(payee, amount.0.into());
            } else {
                let content = Content::Memo(memo.clone());
                self.send(Credit {
                    payer: slot.payer,
                    seq: slot.seq,
                    payment: id,
                    payee,
                    amount,
                    content,
                });
            }
        }
        Ok(())
    }

    /// Credits the payee if it lives here, and otherwise issues the credit for the next shard on
    /// its route.
    fn send(&mut self, credit: Credit) {
        if !credit.travels() {
            return;
        }
        let Base { shard, routes, .. } = *self.base;
        match routes.next(shard, credit.payee.shard(shard.level())) {
            next if next == shard => self.credit(credit),
            next => self.outgoing.entry(next).or_default().push(credit),
        }
    }

    /// Consumes what the value names. A credit for another shard leaves again with this cut, and
    /// changes nothing here but the two channels.
    fn consume(
        &mut self,
        value: &CutValue,
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Result<(), CutError> {
        let Base { shard, routes, .. } = *self.base;
        for named in value.consumed.iter() {
            let source = named.source;
            let foreign = |number| CutError::ForeignCredit { source_shard: source, number };
            let mut cursor = self.base.links.get(&source).copied().unwrap_or_default().received;
            if !routes.are_adjacent(source, shard) {
                return Err(foreign(cursor.count));
            }
            let given = credits.iter().find(|(given, _)| *given == source);
            let mut parcels = given.into_iter().flat_map(|(_, parcels)| parcels);
            while cursor.count < named.count {
                let is_next =
                    |parcel: &&Parcel| parcel.before() == cursor || planted(Bug::CreditTwice);
                let parcel = parcels
                    .next()
                    .filter(is_next)
                    .filter(|parcel| parcel.after().count <= named.count);
                let parcel = parcel.ok_or(foreign(cursor.count))?;
                for (number, credit) in parcel.numbered() {
                    if !routes.carries(source, shard, credit) {
                        return Err(foreign(number));
                    }
                    self.send(credit.clone());
                }
                cursor = parcel.after();
                self.link(source).received = cursor;
            }
        }
        Ok(())
    }

    /// Packs the issued credits into parcels, and moves the outboxes behind them.
    fn pack(&mut self) -> Result<Vec<(ShardAddress, Parcel)>, CutError> {
        let mut packed = Vec::new();
        for (peer, credits) in take(&mut self.outgoing) {
            let outbox = &mut self.link(peer).sent;
            for parcel in Parcel::pack(*outbox, credits).ok_or(CutError::Overflow)? {
                *outbox = parcel.after();
                packed.push((peer, parcel));
            }
        }
        Ok(packed)
    }

    /// Keeps the messages for which there is room, those with money first, and refuses the others.
    /// Returns the replies that refuse them.
    fn admit(&mut self) -> Vec<Credit> {
        if self.for_objects.is_empty() {
            return Vec::new();
        }
        let (brought, mut room) = (take(&mut self.for_objects), self.base.objects.room());
        let mut fits = vec![false; brought.len()];
        for has_money in [true, false] {
            for (credit, fits) in
                brought.iter().zip(&mut fits).filter(|(credit, _)| credit.has_money() == has_money)
            {
                *fits = match credit.is_reply() {
                    true => self.base.shard.contains(&credit.payer) || room.expects(credit),
                    false => room.take(credit),
                };
            }
        }
        let mut refused = Vec::new();
        for (credit, fits) in brought.into_iter().zip(fits) {
            if fits {
                self.for_objects.push(credit);
            } else if !credit.is_reply() {
                let back = credit
                    .refused("shard_busy", "too many messages wait for this object and its shard");
                self.add(back.payer, i128::from(back.amount.0).saturating_neg());
                self.send(back.clone());
                refused.push(back);
            }
        }
        refused
    }

    /// What the changed links have sent and received in this epoch, by peer.
    fn turnover(&self) -> impl Iterator<Item = Result<(ShardAddress, u128, u128), CutError>> + '_ {
        self.links.iter().map(|(peer, link)| {
            let before = self.base.links.get(peer).copied().unwrap_or_default();
            let grown = |now: &Channel, then: &Channel| {
                now.sum.checked_sub(then.sum).ok_or(CutError::Overflow)
            };
            Ok((*peer, grown(&link.sent, &before.sent)?, grown(&link.received, &before.received)?))
        })
    }

    /// The per-level sums after this cut.
    fn levels(&self, value: &CutValue) -> Result<SierpinskiClock, CutError> {
        let own = self.base.shard;
        let epochs: BTreeMap<ShardAddress, u64> =
            value.consumed.iter().map(|named| (named.source, named.epoch.0)).collect();
        let mut levels = self.base.levels.clone();
        for turnover in self.turnover() {
            let (peer, sent, received) = turnover?;
            levels.send(&own, &peer, sent).map_err(|_| CutError::Overflow)?;
            // A link changed by sending alone brings no epoch.
            let before = self.base.links.get(&peer).map_or(0, |link| link.received.count);
            let consumed = self.links.get(&peer).is_some_and(|link| link.received.count > before);
            let epoch = epochs.get(&peer).copied().filter(|_| consumed).unwrap_or(0);
            levels.receive(&own, &peer, received, epoch).map_err(|_| CutError::Overflow)?;
        }
        Ok(levels)
    }

    /// The accounts after this cut, ascending. Debits may come from credits of the same cut.
    fn accounts(&mut self) -> Result<Vec<(Address, Account)>, CutError> {
        // The first fault in this order is the one named, whatever the order of the payments was.
        self.changes.sort_unstable_by_key(|change| change.address);
        let payees = self.changes.iter().filter(|change| change.next_seq == Seq(0));
        self.base.accounts.prefetch(payees.map(|change| &change.address));
        let after = |changes: &[Change]| {
            let address = changes.first().map(|change| change.address).unwrap_or_default();
            let next_seq = changes.iter().map(|change| change.next_seq).max().unwrap_or_default();
            let before =
                if next_seq == Seq(0) { self.base.account(&address) } else { Account::default() };
            let left = changes
                .iter()
                .map(|change| change.amount)
                .chain([before.balance.0.into()])
                .sum::<i128>();
            let fault = if left < 0 { CutError::Negative(address) } else { CutError::Overflow };
            let balance = u64::try_from(left).map(Amount).map_err(|_| fault)?;
            Ok((address, Account { balance, next_seq: next_seq.max(before.next_seq) }))
        };
        let mut accounts = Vec::with_capacity(self.changes.len());
        for changes in self.changes.chunk_by(|change, later| change.address == later.address) {
            accounts.push(after(changes)?);
        }
        Ok(accounts)
    }

    /// The sum of all balances, which still fits 64 bits. Only forged credits of a lost source
    /// shard can break this.
    fn supply(&self) -> Result<Amount, CutError> {
        let (mut plus, mut minus) = (u128::from(self.base.supply.0), 0u128);
        for turnover in self.turnover() {
            let (_, sent, received) = turnover?;
            plus = plus.checked_add(received).ok_or(CutError::Overflow)?;
            minus = minus.checked_add(sent).ok_or(CutError::Overflow)?;
        }
        // Where more is sent than there is, some payer is negative, and named as such.
        u64::try_from(plus.saturating_sub(minus)).map(Amount).map_err(|_| CutError::Overflow)
    }
}
