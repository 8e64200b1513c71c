//! Computes the [`Plan`] of a cut: everything that the cut would change
//! (`docs/internals/protocol.md`, 4.5). All checks happen here, and no state is modified. So the
//! ledger uses the same code to validate a proposed cut and to prepare the execution of a decided
//! one.
//!
//! A cut *passes* a [`Slot`] either with a payment, which then joins the cut, or as a void without
//! one.

use crate::account::{Account, Accounts};
use crate::channels::ChannelPair;
use crate::history::{Entry, Fate};
use crate::objects::Objects;
use smt_consensus::invariant;
use smt_consensus::planted::{Bug, planted};
use smt_consensus::ports::{AccountNumber, CutError, Joined, Known, Numbered, PREFETCH_MAX};
use smt_consensus::routes::Routes;
use smt_types::clock::SierpinskiClock;
use smt_types::credit::{Channel, Content, Credit, Parcel};
use smt_types::payment::Memo;
use smt_types::{
    Address, Amount, CutValue, Digest, Domain, Payment, PaymentId, Seq, ShardAddress, Slot, hash,
};
use std::collections::BTreeMap;
use std::mem::take;

/// The state at the previous cut, to which a plan applies.
pub(crate) struct Base<'a> {
    pub(crate) shard: ShardAddress,
    pub(crate) routes: Routes,
    pub(crate) accounts: &'a Accounts,
    pub(crate) channels: &'a BTreeMap<ShardAddress, ChannelPair>,
    pub(crate) levels: &'a SierpinskiClock,
    pub(crate) supply: Amount,
    pub(crate) fee: Amount,
    pub(crate) fee_account: Option<Address>,
    pub(crate) objects: &'a Objects,
}

/// The new values of all that a cut changes.
#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) joined: Vec<Joined>,
    /// The outcomes of all passed slots, both payments and voids, in (payer, seq) order.
    pub(crate) entries: Vec<Entry>,
    pub(crate) accounts: Vec<(Address, Account)>,
    /// The number of each of `accounts`.
    pub(crate) numbers: Vec<AccountNumber>,
    /// The new values of the changed channels.
    pub(crate) channels: BTreeMap<ShardAddress, ChannelPair>,
    pub(crate) outgoing: Vec<(ShardAddress, Parcel)>,
    /// The messages and replies for this shard's objects. Those from one sender keep their order.
    pub(crate) for_objects: Vec<Credit>,
    pub(crate) fees: Amount,
    /// The replies that refuse messages for which there was no room.
    pub(crate) refused: Vec<Credit>,
    pub(crate) levels: SierpinskiClock,
    pub(crate) supply: Amount,
}

#[derive(Clone, Debug)]
pub(crate) struct Planned {
    pub(crate) key: Digest,
    pub(crate) plan: Plan,
}

impl Planned {
    /// Hashes the parts of a proposed cut that [`Base::plan`] reads. The hash tells whether a
    /// cached plan can be reused. The value's timestamps are left out, because they are set only
    /// after the value has first been checked.
    ///
    /// Cost: hashing 32 bytes per payment.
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
        // Hash all ids in one call, which is several times faster than one call for each.
        part(payments.iter().map(|payment| payment.id.0.0).collect::<Vec<_>>().as_flattened());
        // `Parcel::after` is the channel's state after a parcel. Its chain hash covers the credits.
        let chains = credits
            .iter()
            .map(|(source, parcels)| (source, Vec::from_iter(parcels.iter().map(Parcel::after))));
        part(&smt_types::codec::to_bytes(&Vec::from_iter(chains)));
        Digest(*hasher.finalize().as_bytes())
    }
}

/// What one payment, void or credit changes at one account.
struct Change {
    account: Numbered,
    /// The amount added to the balance, which is negative for a debit.
    amount: i128,
    /// The payer's next seq after this change. It is 0 if the change uses no slot, as for a payee
    /// or an object.
    next_seq: Seq,
}

impl Base<'_> {
    fn account(&self, account: Numbered) -> Account {
        self.accounts.cut(account).unwrap_or_default()
    }

    /// Prefetches the accounts of `changes`, and looks up the numbers that they lack, as those of
    /// credits do.
    fn number(&self, changes: &mut [Change]) {
        self.accounts.prefetch(changes.iter().map(|change| change.account.1));
        let accounts = changes.iter_mut().map(|change| &mut change.account);
        let lacking = Vec::from_iter(accounts.filter(|it| it.1 == AccountNumber::default()));
        let numbers = self.accounts.numbers(&Vec::from_iter(lacking.iter().map(|it| it.0)));
        lacking.into_iter().zip(numbers).for_each(|(account, number)| account.1 = number);
    }

    /// Checks a cut and computes its changes. `sent` has the payments and messages that objects
    /// have sent in the cut's log entries, and `gas_fees` is the price of those entries' gas.
    ///
    /// Neither `sent` nor `gas_fees` can make a cut invalid, because objects spend only money that
    /// earlier cuts have credited to them.
    ///
    /// If too many messages wait for an object, the cut refuses a further one and refunds its
    /// money. That cannot overdraw the object, which loses only what the same cut has credited to
    /// it. No payment of that cut may depend on the refund ([`check_without_refunds`]).
    pub(crate) fn plan(
        &self,
        value: &CutValue,
        payments: &[Known<'_>],
        credits: &[(ShardAddress, Vec<Parcel>)],
        sent: &[Credit],
        gas_fees: Amount,
    ) -> Result<Plan, CutError> {
        let slots = self.slots(value, payments)?;
        let parcels = credits.iter().flat_map(|(_, parcels)| parcels);
        let incoming: usize = parcels.map(|parcel| parcel.credits().len()).sum();
        let mut planner = Planner {
            base: self,
            changes: Vec::with_capacity(slots.len().saturating_mul(2).saturating_add(incoming)),
            channels: BTreeMap::new(),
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
        // The registry holds the money with which gas was bought, so it pays for the spent gas.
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
        let Changed { accounts, numbers, gained } = planner.accounts()?;
        check_without_refunds(&accounts, &refused)?;
        invariant!(
            gained == difference(self.supply, supply),
            "cut {} adds {gained} to the balances, but moves the supply from {} to {supply}",
            value.epoch,
            self.supply
        );
        let Planner { channels, for_objects, fees, .. } = planner;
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
            numbers,
            channels,
            outgoing,
            for_objects,
            fees,
            refused,
            levels,
            supply,
        })
    }

    /// Returns the slots that this cut passes in ascending order, each with its payment unless it
    /// is void. Duplicates of a payment, and slots that an earlier cut has passed, are skipped.
    /// Fails if a slot has two different payments or belongs to another shard.
    fn slots<'p>(
        &self,
        value: &CutValue,
        payments: &[Known<'p>],
    ) -> Result<Vec<Passed<'p>>, CutError> {
        let mut slots: Vec<Passed<'p>> = Vec::with_capacity(payments.len());
        let prefetched = payments.chunks(PREFETCH_MAX).flat_map(|payments| {
            self.accounts.prefetch(payments.iter().map(|known| known.payer().1));
            payments
        });
        for (known, index) in prefetched.zip(0u32..) {
            let Known { slot, id, payment, .. } = *known;
            if !self.shard.contains(&slot.payer) {
                // A payer of another shard has no balance here, so its payment cannot be funded.
                return Err(CutError::Negative(slot.payer));
            }
            let (payer, next) = (known.payer().1, self.account(known.payer()).next_seq);
            if slot.seq >= next {
                let Payment { amount, memo, .. } = payment;
                let joining = Joining { id, index, payee: known.payee(), amount: *amount, memo };
                slots.push(Passed { slot, payment: Some(joining), payer, next });
            }
        }
        let tie_breaker =
            |passed: &Passed<'_>| passed.payment.map(|joining| (joining.id, joining.index));
        slots.sort_unstable_by(|one, other| {
            one.slot.cmp(&other.slot).then_with(|| tie_breaker(one).cmp(&tie_breaker(other)))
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
            let (payer, next) =
                (AccountNumber::default(), self.account(slot.payer.into()).next_seq);
            if slot.seq < next {
                continue;
            }
            // A void slot must belong to this shard, and must not also have a payment or be listed
            // twice.
            let index = slots.binary_search_by_key(slot, |passed| passed.slot);
            match index.err().filter(|_| self.shard.contains(&slot.payer)) {
                Some(index) => {
                    slots.insert(index, Passed { slot: *slot, payment: None, payer, next })
                }
                None => return Err(CutError::Gap { slot: *slot, next }),
            }
        }
        Ok(slots)
    }
}

/// Checks that no account would be overdrawn without the refunds in `refused`.
///
/// A message is refunded if it finds no room, which depends on the cut's other messages: an
/// additional message can even make room for it, by crowding out others. So a payment that relies
/// on a refund could be valid in one replica's [report](smt_types::report::Report), but overdraw
/// its payer in the union of all reports. It could also pass the cut's check, and fail once
/// execution adds the objects' own messages.
fn check_without_refunds(
    accounts: &[(Address, Account)],
    refused: &[Credit],
) -> Result<(), CutError> {
    let mut refunds: BTreeMap<Address, Amount> = BTreeMap::new();
    for refund in refused {
        let sum = refunds.entry(refund.payee).or_default();
        *sum = sum.checked_add(refund.amount).ok_or(CutError::Overflow)?;
    }
    let is_overdrawn =
        |(address, after): &&(Address, Account)| refunds.get(address) > Some(&after.balance);
    accounts
        .iter()
        .find(is_overdrawn)
        .map_or(Ok(()), |(address, _)| Err(CutError::Negative(*address)))
}

/// A payment that joins the cut, with its index in the input. The payee and amount are copied,
/// because after sorting, reading them through a reference would miss the CPU cache.
#[derive(Clone, Copy)]
struct Joining<'p> {
    id: PaymentId,
    index: u32,
    payee: Numbered,
    amount: Amount,
    memo: &'p Memo,
}

/// A slot that a cut passes.
#[derive(Clone, Copy)]
struct Passed<'p> {
    slot: Slot,
    payment: Option<Joining<'p>>,
    payer: AccountNumber,
    /// The payer's next seq at the previous cut.
    next: Seq,
}

/// The accounts that a cut changes, ascending by address, and the money that they gain together.
struct Changed {
    accounts: Vec<(Address, Account)>,
    numbers: Vec<AccountNumber>,
    gained: i128,
}

fn difference(before: Amount, after: Amount) -> i128 {
    i128::from(after.0).saturating_sub(before.0.into())
}

struct Planner<'a> {
    base: &'a Base<'a>,
    changes: Vec<Change>,
    channels: BTreeMap<ShardAddress, ChannelPair>,
    /// The credits for each adjacent shard, in the order in which they are issued.
    outgoing: BTreeMap<ShardAddress, Vec<Credit>>,
    for_objects: Vec<Credit>,
    fees: Amount,
}

impl Planner<'_> {
    /// Returns the plan's copy of the channels with `peer`. The first use copies it from the
    /// previous cut.
    fn pair(&mut self, peer: ShardAddress) -> &mut ChannelPair {
        let pair = self.base.channels.get(&peer).copied().unwrap_or_default();
        self.channels.entry(peer).or_insert(pair)
    }

    /// Changes a balance without advancing a seq. An amount of 0 is ignored, so that a message
    /// without money creates no account.
    fn add(&mut self, account: impl Into<Numbered>, amount: i128) {
        if amount != 0 {
            self.changes.push(Change { account: account.into(), amount, next_seq: Seq(0) });
        }
    }

    fn charge(&mut self, amount: Amount, fee: Amount) -> Result<i128, CutError> {
        self.fees = self.fees.checked_add(fee).ok_or(CutError::Overflow)?;
        Ok(i128::from(amount.0).saturating_add(fee.0.into()))
    }

    fn credit(&mut self, credit: Credit) {
        self.add(credit.payee, credit.amount.0.into());
        if credit.payee.is_object() {
            self.for_objects.push(credit);
        }
    }

    /// Processes the slots of one payer, which must continue its seqs without a gap. Debits the
    /// payer and credits or sends each payment.
    fn pass(&mut self, slots: &[Passed<'_>]) -> Result<(), CutError> {
        let mut next = slots.first().map(|first| first.next).unwrap_or_default();
        for Passed { slot, payment, payer, .. } in slots.iter().copied() {
            if slot.seq != next {
                return Err(CutError::Gap { slot, next });
            }
            next = next.next().ok_or(CutError::Overflow)?;
            let debit =
                payment.map_or(Ok(0), |joining| self.charge(joining.amount, self.base.fee))?;
            let (account, amount) = (Numbered(slot.payer, payer), debit.saturating_neg());
            self.changes.push(Change { account, amount, next_seq: next });
            let Some(Joining { id, payee, amount, memo, .. }) = payment else { continue };
            if self.base.shard.contains(&payee.0) && !payee.0.is_object() {
                self.add(payee, amount.0.into());
            } else {
                let content = Content::Memo(memo.clone());
                self.send(Credit {
                    payer: slot.payer,
                    seq: slot.seq,
                    payment: id,
                    payee: payee.0,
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
        // A reply without money to a key has nothing to deliver.
        if !credit.travels() {
            return;
        }
        let Base { shard, routes, .. } = *self.base;
        match routes.next(shard, credit.payee.shard(shard.level())) {
            next if next == shard => self.credit(credit),
            next => self.outgoing.entry(next).or_default().push(credit),
        }
    }

    /// Consumes the credits from other shards that `value` names. If this shard is only a relay for
    /// a credit, the credit is forwarded in the same cut. It then changes no balance here, only the
    /// incoming and the outgoing channel.
    ///
    /// `credits` has the parcels from each source shard. They must continue exactly at this shard's
    /// cursor and reach the count in `value`, and each credit's route must use that channel.
    fn consume(
        &mut self,
        value: &CutValue,
        credits: &[(ShardAddress, Vec<Parcel>)],
    ) -> Result<(), CutError> {
        let Base { shard, routes, .. } = *self.base;
        for named in value.consumed.iter() {
            let source = named.source;
            let foreign = |number| CutError::ForeignCredit { source_shard: source, number };
            let mut cursor = self.base.channels.get(&source).copied().unwrap_or_default().received;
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
                self.pair(source).received = cursor;
            }
        }
        Ok(())
    }

    fn pack(&mut self) -> Result<Vec<(ShardAddress, Parcel)>, CutError> {
        let mut packed = Vec::new();
        for (peer, credits) in take(&mut self.outgoing) {
            let outbox = &mut self.pair(peer).sent;
            for parcel in Parcel::pack(*outbox, credits).ok_or(CutError::Overflow)? {
                *outbox = parcel.after();
                packed.push((peer, parcel));
            }
        }
        Ok(packed)
    }

    /// Keeps the messages for objects that find room, preferring those with money. Refunds the
    /// others, and returns their refusals.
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
                // A reply needs no room. But a reply from another shard is dropped unless an object
                // is waiting for it.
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

    /// Returns `(peer, sent, received)` for each adjacent shard whose channels this cut changes.
    /// The two numbers are the money that this cut sends to the peer and receives from it.
    fn turnover(&self) -> impl Iterator<Item = Result<(ShardAddress, u128, u128), CutError>> + '_ {
        self.channels.iter().map(|(peer, pair)| {
            let before = self.base.channels.get(peer).copied().unwrap_or_default();
            let grown = |now: &Channel, then: &Channel| {
                now.sum.checked_sub(then.sum).ok_or(CutError::Overflow)
            };
            Ok((*peer, grown(&pair.sent, &before.sent)?, grown(&pair.received, &before.received)?))
        })
    }

    fn levels(&self, value: &CutValue) -> Result<SierpinskiClock, CutError> {
        let own = self.base.shard;
        let epochs: BTreeMap<ShardAddress, u64> =
            value.consumed.iter().map(|named| (named.source, named.epoch.0)).collect();
        let mut levels = self.base.levels.clone();
        for turnover in self.turnover() {
            let (peer, sent, received) = turnover?;
            levels.send(&own, &peer, sent).map_err(|_| CutError::Overflow)?;
            // Record the peer's epoch only if this cut has consumed credits from the peer. The pair
            // of channels also changes if this cut has only sent credits to it.
            let before = self.base.channels.get(&peer).map_or(0, |pair| pair.received.count);
            let consumed =
                self.channels.get(&peer).is_some_and(|pair| pair.received.count > before);
            let epoch = epochs.get(&peer).copied().filter(|_| consumed).unwrap_or(0);
            levels.receive(&own, &peer, received, epoch).map_err(|_| CutError::Overflow)?;
        }
        Ok(levels)
    }

    /// Returns the changed accounts after this cut. Only the net change of each account is checked,
    /// so a payer may spend money that it receives in the same cut.
    fn accounts(&mut self) -> Result<Changed, CutError> {
        // Sort by address, so that an error names the same account whatever the order of the
        // payments was.
        self.changes.sort_unstable_by_key(|change| change.account.0);
        self.changes.dedup_by(|later, first| {
            let is_same = later.account.0 == first.account.0;
            if is_same {
                first.amount = first.amount.saturating_add(later.amount);
                first.next_seq = first.next_seq.max(later.next_seq);
            }
            is_same
        });
        let (base, count) = (self.base, self.changes.len());
        let (accounts, numbers) = (Vec::with_capacity(count), Vec::with_capacity(count));
        let mut changed = Changed { accounts, numbers, gained: 0 };
        for changes in self.changes.chunks_mut(PREFETCH_MAX) {
            base.number(changes);
            for Change { account: account @ Numbered(address, number), amount, next_seq } in
                &*changes
            {
                let before = base.account(*account);
                let left = amount.saturating_add(before.balance.0.into());
                let fault =
                    if left < 0 { CutError::Negative(*address) } else { CutError::Overflow };
                let balance = u64::try_from(left).map(Amount).map_err(|_| fault)?;
                let next_seq = before.next_seq.max(*next_seq);
                changed.accounts.push((*address, Account { balance, next_seq }));
                changed.numbers.push(*number);
                changed.gained = changed.gained.saturating_add(difference(before.balance, balance));
            }
        }
        Ok(changed)
    }

    /// Returns the sum of all balances after this cut, and checks that it fits in 64 bits. Only
    /// forged credits from a compromised shard can make it overflow.
    fn supply(&self) -> Result<Amount, CutError> {
        let (mut plus, mut minus) = (u128::from(self.base.supply.0), 0u128);
        for turnover in self.turnover() {
            let (_, sent, received) = turnover?;
            plus = plus.checked_add(received).ok_or(CutError::Overflow)?;
            minus = minus.checked_add(sent).ok_or(CutError::Overflow)?;
        }
        // Saturating is safe: if more is sent than the shard has, some payer's balance is negative,
        // and `accounts` reports that.
        u64::try_from(plus.saturating_sub(minus)).map(Amount).map_err(|_| CutError::Overflow)
    }
}
