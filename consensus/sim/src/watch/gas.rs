//! Invariants 31 to 34: whoever causes work pays for it, nobody else does, and a sponsor loses at
//! most its rates.
//!
//! The first replica to run an entry runs it again on a copy, up to each of its items. Every change
//! of a gas balance between two of those states must follow from the item. The watch keeps its own
//! books of members, debts and scheduled calls, so it does not ask the ledger who pays.

use crate::club;
use crate::hold;
use crate::shape::Shape;
use crate::watch::{Broken, Check};
use ciborium::Value;
use smt_consensus::Ledger as _;
use smt_consensus::budget::{Share, Used};
use smt_consensus::executor::Results;
use smt_consensus::ports::{Executed, Ran};
use smt_ledger::ShardLedger;
use smt_ledger::objects::{Gas, LiveObjects, RegistryMethod, built_in, registry_of};
use smt_types::address::Hrp;
use smt_types::credit::Credit;
use smt_types::gas::{BURST_SECONDS, BYTE_GAS, CALL_GAS, FEE_GAS, REPLY_GAS, Rates, Role};
use smt_types::log::{Entry, Item, UPGRADE_STEP};
use smt_types::{Address, Bounded, CutValue, LogPoint, Payer, ShardAddress};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The name of invariant 31.
pub const COVERED: &str = "31 gas is backed by money";
/// The name of invariant 32.
pub const PAID: &str = "32 work is paid for";
/// The name of invariant 33.
pub const PAYER: &str = "33 only its payer is charged";
/// The name of invariant 34.
pub const RATES: &str = "34 a sponsor loses at most its rates";

/// The ledger admits a call by an estimate of its bytes, so a call may cost so much more than it is
/// allowed.
const ESTIMATE_GAS: u64 = 1_000_000;

/// What the watch knows of the gas of all shards.
#[derive(Clone, Debug, Default)]
pub struct Metering {
    /// The price of [`FEE_GAS`]; 0 without prices.
    fee: u128,
    /// The books after each entry from the newest cut on. A crash may lose an entry that has run,
    /// so a position can have several.
    books: BTreeMap<(ShardAddress, LogPoint), Books>,
    /// All addresses that may have gas in each shard.
    holders: BTreeMap<ShardAddress, BTreeSet<Address>>,
    /// What cuts have paid to each shard's fee account for gas.
    collected: BTreeMap<ShardAddress, u128>,
    /// Whether the books before the newest cut are kept too, because a restart may go back to them.
    pub(crate) keeps_old_books: bool,
    /// How often each kind of event has been checked.
    pub seen: BTreeMap<&'static str, u64>,
}

/// What a shard's log has done up to an entry.
#[derive(Clone, Debug, Default)]
struct Books {
    /// The gas that has been taken from balances.
    spent: u128,
    /// Objects, each with an address that it has named.
    members: BTreeSet<(Address, Address)>,
    /// What a member, or with `None` the guests, owe a sponsor, and the time at which they have
    /// owed so much.
    debts: BTreeMap<(Address, Option<Address>), (u64, u64)>,
    /// On whose behalf each waiting call of an object was scheduled.
    behalfs: BTreeMap<(Address, u64), Address>,
}

/// An item, with the states around it.
struct Step<'a> {
    shard: ShardAddress,
    item: &'a Item,
    used: &'a Used,
    ran: Option<&'a Ran>,
    before: &'a LiveObjects,
    after: &'a LiveObjects,
}

/// Who has to pay for an item.
#[derive(Clone, Copy, Debug)]
struct Bill {
    holder: Address,
    /// Whom the item is for, and what that address is to the holder.
    behalf: Address,
    role: Role,
    /// The gas that a fee or postage has paid for.
    prepaid: u64,
    /// Whether it is a scheduled call or a reply, which may overdraw a rate further.
    is_follow_up: bool,
}

/// The object that has created `object`, or its creator, and so on. The simulator seals no object
/// and hands none over.
fn sponsor(live: &LiveObjects, object: Address) -> Address {
    let creator = live
        .instance(&object)
        .and_then(|instance| instance.creator)
        .filter(|creator| live.has(creator));
    creator.map_or(object, |creator| sponsor(live, creator))
}

impl Metering {
    pub(super) fn new(shape: &Shape) -> Metering {
        let shards = shape.shards.iter().copied();
        Metering {
            fee: shape.genesis.limits.fee().0.into(),
            books: shards
                .clone()
                .map(|shard| ((shard, shape.log_start(shard)), Books::default()))
                .collect(),
            holders: shards
                .map(|shard| (shard, [built_in(shard), registry_of(shard)].into()))
                .collect(),
            ..Metering::default()
        }
    }

    /// Takes over the books of a network that has had its last cut. A restart forgets debts, and
    /// the first child of a shard gets the gas that was spent and not yet paid for.
    pub(super) fn inherit(&mut self, old: &Metering, shape: &Shape) {
        self.books.clear();
        for ((parent, _), books) in old.books.iter().filter(|_| old.fee > 0) {
            let unpaid = books.spent - old.collected[parent] * u128::from(FEE_GAS) / old.fee;
            for (nth, shard) in parent.shards(shape.level).enumerate() {
                let start = shape.log_start(shard);
                let spent = if nth == 0 { unpaid } else { 0 };
                self.books.insert(
                    (shard, start),
                    Books { spent, debts: BTreeMap::new(), ..books.clone() },
                );
                self.holders.entry(shard).or_default().extend(&old.holders[parent]);
            }
        }
    }

    /// A replica with this ledger is about to take the results of its executor.
    ///
    /// # Errors
    /// The first invariant that a new entry among them breaks.
    pub fn runs(&mut self, ledger: &ShardLedger, results: &Results) -> Check {
        self.runs_entries(ledger, results.entries())
    }

    /// The same for any entries that follow a ledger's state.
    pub(super) fn runs_entries(
        &mut self,
        ledger: &ShardLedger,
        entries: &[(Arc<Entry>, Executed)],
    ) -> Check {
        let shard = ledger.shard();
        if self.fee == 0
            || entries
                .first()
                .is_none_or(|(first, _)| first.signed.header.position != ledger.ran() + 1)
            || entries.iter().all(|(entry, _)| self.books_before(shard, entry).is_none())
        {
            return Ok(());
        }
        let mut copy = ledger.clone();
        for (entry, executed) in entries {
            let (books, runner, count) =
                (self.books_before(shard, entry).cloned(), copy.lend_objects(), entry.items.len());
            let (mut states, mut again) = (vec![copy.live_objects().clone()], Vec::new());
            for length in if books.is_some() { 1 } else { count }..=count {
                let items = Bounded::truncated(entry.items[..length].to_vec());
                let (done, changes) =
                    runner.run(&[Arc::new(Entry { signed: entry.signed.clone(), items })]);
                copy.return_objects(changes);
                states.push(copy.live_objects().clone());
                again = done;
            }
            // These results are from an earlier life of the replica, which will ignore them.
            if again.first() != Some(executed) {
                return Ok(());
            }
            if let Some(books) = books {
                self.entry(shard, books, entry, executed, &states)?;
            }
        }
        Ok(())
    }

    /// Forgets what cuts have paid for a shard's gas, because a restart has lost some of them.
    pub(super) fn forget_cuts(&mut self, shard: ShardAddress) {
        self.collected.remove(&shard);
    }

    /// Forgets the books of all entries of a shard but the one at which its log has ended for good.
    pub(super) fn end_at(&mut self, shard: ShardAddress, end: LogPoint) {
        self.books.retain(|(other, point), _| *other != shard || *point == end);
    }

    /// The books before an entry that has not been checked yet.
    fn books_before(&self, shard: ShardAddress, entry: &Entry) -> Option<&Books> {
        let header = &entry.signed.header;
        let before = self
            .books
            .get(&(shard, LogPoint { position: header.position - 1, entry: header.before }))?;
        let own = LogPoint { position: header.position, entry: header.digest() };
        (!self.books.contains_key(&(shard, own))).then_some(before)
    }

    /// A cut is agreed. Returns what the registry pays to the fee account with it.
    pub(super) fn cut(&mut self, value: &CutValue) -> Result<u128, Broken> {
        self.cut_at(value.shard, value.log.end)
    }

    /// The same for a cut whose log ends at `end`.
    pub(super) fn cut_at(&mut self, shard: ShardAddress, end: LogPoint) -> Result<u128, Broken> {
        if self.fee == 0 {
            return Ok(0);
        }
        let books = self
            .books
            .get(&(shard, end))
            .ok_or_else(|| (PAID, format!("no replica has run {end:?}")))?;
        let owed = books.spent * self.fee / u128::from(FEE_GAS);
        if !self.keeps_old_books {
            self.books.retain(|(other, point), _| {
                *other != shard || point.position > end.position || *point == end
            });
        }
        Ok(owed - self.collected.insert(shard, owed).unwrap_or(0))
    }

    /// `states`: the one before the entry, and those after each of its items.
    fn entry(
        &mut self,
        shard: ShardAddress,
        mut books: Books,
        entry: &Entry,
        executed: &Executed,
        states: &[LiveObjects],
    ) -> Check {
        let (header, last) = (&entry.signed.header, &states[states.len() - 1]);
        for (((ordinal, item), used), around) in
            entry.numbered().zip(&executed.used).zip(states.windows(2))
        {
            let ran = executed.ran.iter().find(|ran| ran.ordinal == ordinal);
            let step = Step { shard, item, used, ran, before: &around[0], after: &around[1] };
            self.item(&mut books, &step)
                .map_err(|(name, what)| (name, format!("at {ordinal} of {shard}, {what}")))?;
        }
        let worth = |holder| {
            u128::from(last.gas(holder).balance) * self.fee
                + u128::from(last.quota(holder).deposit.0) * u128::from(FEE_GAS)
        };
        let (owed, held) = (
            self.holders[&shard].iter().map(worth).sum::<u128>(),
            last.balance(&registry_of(shard)).0,
        );
        hold!(
            COVERED,
            owed <= u128::from(held) * u128::from(FEE_GAS),
            "the registry of {shard} has only {held}"
        );
        self.books
            .insert((shard, LogPoint { position: header.position, entry: header.digest() }), books);
        Ok(())
    }

    fn item(&mut self, books: &mut Books, step: &Step<'_>) -> Check {
        let (Step { before, after, used, .. }, bill) = (step, books.bill(step));
        let mut rows = step.transfers(self.fee)?;
        let objects: Vec<Address> = after.instances().map(|(object, _)| object).collect();
        let holders = self.holders.entry(step.shard).or_default();
        holders.extend(
            objects.iter().chain(rows.keys()).chain(bill.as_ref().map(|bill| &bill.holder)),
        );
        hold!(
            PAYER,
            bill.is_some() || used.gas == 0,
            "an item that has no payer takes {} gas",
            used.gas
        );
        if let Some(Bill { holder, .. }) = bill {
            let row = rows.entry(holder).or_insert_with(|| before.gas(&holder));
            hold!(
                PAYER,
                used.gas <= row.balance,
                "{bill:?} is charged {}, and has {row:?}",
                used.gas
            );
            row.balance -= used.gas;
        }
        for holder in holders.iter() {
            let (want, got) = (
                rows.get(holder).copied().unwrap_or_else(|| before.gas(holder)),
                after.gas(holder),
            );
            let is_same =
                (want.balance, want.kept, want.rates) == (got.balance, got.kept, got.rates);
            hold!(
                PAYER,
                is_same,
                "{holder:?} has {got:?} instead of {want:?}, and the bill is {bill:?}"
            );
        }
        if let Some(bill) = bill {
            step.is_paid(&bill)?;
            books.keeps_to_rate(step, &bill)?;
            books.follow(step, &bill, &objects);
        }
        books.spent += u128::from(used.gas);
        for object in objects.iter().filter(|object| after.waits_for_gas(object)) {
            let Gas { balance, kept, rates, .. } = after.gas(&sponsor(after, *object));
            let is_short = balance < kept + CALL_GAS || rates.member == 0 || rates.guests == 0;
            hold!(
                PAID,
                is_short,
                "the calls of {object:?} wait for gas, of which it has {balance}"
            );
        }
        for kind in step.kinds(bill, &objects) {
            *self.seen.entry(kind).or_default() += 1;
        }
        Ok(())
    }
}

impl Books {
    /// Who has signed, sent, scheduled or sponsored an item.
    fn bill(&self, step: &Step<'_>) -> Option<Bill> {
        let (live, object) = (step.before, step.item.object()?);
        let sponsored = |object: Address, behalf: Address| {
            let holder = sponsor(live, object);
            let is_owner = behalf == holder
                || live.instance(&holder).is_some_and(|found| found.owner == behalf);
            let is_member =
                [object, holder].iter().any(|named_by| self.members.contains(&(*named_by, behalf)));
            let role = match (is_owner, is_member) {
                (true, _) => Role::Owner,
                (false, true) => Role::Member,
                (false, false) => Role::Guest,
            };
            Bill { holder, behalf, role, prepaid: 0, is_follow_up: false }
        };
        Some(match (step.item, step.credit()) {
            (Item::Operation(signed), _) => {
                let caller = signed.operation.caller.address();
                sponsored(
                    if signed.operation.payer == Payer::Caller { caller } else { object },
                    caller,
                )
            }
            // Nobody is charged for the steps of a removal.
            (Item::Due { call: UPGRADE_STEP, .. }, _) if !live.has(&object) => return None,
            (Item::Due { call: UPGRADE_STEP, .. }, _) => sponsored(object, sponsor(live, object)),
            (_, Some(reply)) if reply.is_reply() => {
                let (_, pending) =
                    live.pending_messages(&object).find(|(number, _)| *number == reply.seq)?;
                Bill { prepaid: REPLY_GAS, is_follow_up: true, ..sponsored(object, pending.behalf) }
            }
            // A message that fails costs its receiver nothing.
            (_, Some(_)) if !step.is_ok() => return None,
            (_, Some(message)) => {
                let is_for_registry =
                    object == registry_of(step.shard) && message.payer.is_object();
                let object = if is_for_registry { message.payer } else { object };
                let behalf = if message.payer == sponsor(live, object) {
                    Address::default()
                } else {
                    message.payer
                };
                Bill { prepaid: message.gas(), ..sponsored(object, behalf) }
            }
            (Item::Due { call, .. }, None) => Bill {
                is_follow_up: true,
                ..sponsored(object, *self.behalfs.get(&(object, *call))?)
            },
            (Item::Deliver { .. }, None) => return None,
        })
    }

    /// Adds a charge to the debt of a member or of the guests.
    fn keeps_to_rate(&mut self, step: &Step<'_>, bill: &Bill) -> Check {
        let (Gas { balance, kept, rates, .. }, gas) =
            (step.before.gas(&bill.holder), step.used.gas);
        let (rate, member) = match bill.role {
            _ if gas == 0 => return Ok(()),
            Role::Owner => return Ok(()),
            Role::Member => (rates.member, Some(bill.behalf)),
            Role::Guest => (rates.guests, None),
        };
        let has_members =
            self.members.iter().any(|(object, _)| sponsor(step.before, *object) == bill.holder);
        hold!(
            RATES,
            member.is_some() || !has_members || gas + kept <= balance,
            "guests take {gas} of {balance}, and {kept} are kept"
        );
        let ((debt, since_us), now_us) =
            (self.debts.entry((bill.holder, member)).or_default(), step.after.time_us());
        let repaid = u128::from(now_us - *since_us) * u128::from(rate) / 1_000_000;
        let owed = u128::from(*debt).saturating_sub(repaid) as u64;
        let most = rate * BURST_SECONDS + CALL_GAS * (1 + u64::from(bill.is_follow_up));
        // A call that finds too little allowance fails, but it has run and is charged.
        let is_within =
            rate > 0 && owed < most && (!step.is_ok() || owed + gas <= most + ESTIMATE_GAS);
        hold!(RATES, is_within, "{bill:?} owes {owed} at a rate of {rate}, and is charged {gas}");
        (*debt, *since_us) = (owed + gas, now_us);
        Ok(())
    }

    /// Notes the members that an item has named, and the calls that it has scheduled.
    fn follow(&mut self, step: &Step<'_>, bill: &Bill, objects: &[Address]) {
        if let Some(operation) =
            step.item.signed().map(|signed| &signed.operation).filter(|_| step.is_ok())
        {
            let (object, caller) = (operation.object, operation.caller.address());
            if operation.method == club::JOIN {
                self.members.insert((object, caller));
            } else if operation.method == club::LEAVE {
                self.members.remove(&(object, caller));
                self.debts.remove(&(object, Some(caller)));
            }
        }
        let calls = objects
            .iter()
            .flat_map(|object| step.after.scheduled_calls(object).map(|call| (*object, call.call)));
        self.behalfs = calls
            .map(|call| (call, self.behalfs.get(&call).copied().unwrap_or(bill.behalf)))
            .collect();
    }
}

impl Step<'_> {
    fn is_ok(&self) -> bool {
        self.ran.is_some_and(|ran| ran.outcome.is_ok())
    }

    /// The message or reply that has caused the item's call.
    fn credit(&self) -> Option<&Credit> {
        self.ran?.outputs.due.as_ref()?.credit.as_ref()
    }

    /// The caller, the holder and the numbers of an operation that has called this method of the
    /// registry with success.
    fn asks(&self, method: RegistryMethod) -> Option<(Address, Address, Vec<u64>)> {
        let operation = &self.item.signed()?.operation;
        if !self.is_ok()
            || (operation.object, operation.method) != (registry_of(self.shard), method as u32)
        {
            return None;
        }
        let values: Vec<Value> = ciborium::from_reader(&operation.arguments[..]).unwrap();
        let numbers =
            values[1..].iter().map(|value| u64::try_from(value.as_integer().unwrap()).unwrap());
        Some((
            operation.caller.address(),
            Address(*values[0].as_bytes()?.first_chunk()?),
            numbers.collect(),
        ))
    }

    /// For whom a payment to the registry has bought gas, and its amount.
    fn purchase(&self) -> Option<(Address, u64)> {
        let payment = self
            .credit()
            .filter(|credit| credit.payee == registry_of(self.shard) && self.is_ok())?;
        let holder =
            match std::str::from_utf8(payment.memo()?).ok()?.strip_suffix("gas")?.trim_end() {
                "" => payment.payer,
                address => Address::parse(&format!("{}1{address}", Hrp::Main.as_str())).ok()?.1,
            };
        Some((holder, payment.amount.0))
    }

    /// The rows that the item changes through the registry, before it is charged.
    fn transfers(&self, fee: u128) -> Result<BTreeMap<Address, Gas>, Broken> {
        let mut rows = BTreeMap::new();
        let mut change = |holder: Address, how: &dyn Fn(&mut Gas)| {
            how(rows.entry(holder).or_insert_with(|| self.before.gas(&holder)));
        };
        let mut refill = self.purchase().map(|(holder, amount)| {
            (holder, (u128::from(amount) * u128::from(FEE_GAS) / fee) as u64)
        });
        if let Some((caller, holder, numbers)) = self.asks(RegistryMethod::GiveGas) {
            change(caller, &|row| row.balance -= numbers[0]);
            refill = Some((holder, numbers[0]));
        }
        if let Some((holder, gas)) = refill {
            change(sponsor(self.before, holder), &|row| {
                (row.balance, row.kept) =
                    (row.balance + gas, row.kept.min(row.balance).max(gas / 2));
            });
        }
        if let Some((_, object, numbers)) = self.asks(RegistryMethod::SetRates) {
            change(object, &|row| row.rates = Rates { member: numbers[0], guests: numbers[1] });
        }
        if let Some((caller, holder, _)) = self.asks(RegistryMethod::ReleaseGas) {
            let price = u128::from(self.before.gas(&holder).balance) * fee / u128::from(FEE_GAS);
            let sent = self.ran.iter().flat_map(|ran| &ran.outputs.sent);
            let paid: Vec<_> =
                sent.map(|payment| (payment.payee, u128::from(payment.amount.0) + fee)).collect();
            hold!(
                COVERED,
                paid == [(caller, price)],
                "gas that is worth {price} is released for {paid:?}"
            );
            change(holder, &|row| (row.balance, row.kept) = (0, 0));
        }
        Ok(rows)
    }

    /// The payer has paid what the item has cost beyond its prepaid gas, as far as its balance
    /// reaches.
    fn is_paid(&self, bill: &Bill) -> Check {
        let Used { share, cost, has_run, gas } = *self.used;
        let own = if has_run { cost.fuel + BYTE_GAS * cost.bytes } else { 0 };
        let sent = self.ran.iter().flat_map(|ran| &ran.outputs.sent);
        let postage = sent
            .filter(|sent| !sent.has_money() && !sent.is_reply())
            .map(|sent| sent.gas() + REPLY_GAS);
        // The simulator's programs declare no gas for replies, and ask for none to payments to
        // keys. Either would cost further postage.
        let whole = own + postage.sum::<u64>();
        let noted = self.ran.map_or(whole, |ran| ran.outputs.gas);
        hold!(PAYER, noted == whole, "a call that has cost {whole} gas is noted with {noted}");
        let owed = whole.saturating_sub(bill.prepaid);
        hold!(PAYER, gas <= owed, "{bill:?} is charged {gas} for an item that has cost {whole}");
        if self.item.signed().is_some() {
            let want = match bill.role {
                Role::Owner if !bill.holder.is_object() => Share::Caller(bill.holder),
                Role::Owner | Role::Member => Share::Members(bill.holder),
                Role::Guest => Share::Guests(bill.holder),
            };
            hold!(
                PAYER,
                share == want || !has_run,
                "an operation of {want:?} counts for {share:?}"
            );
        }
        let Gas { balance, kept, .. } = self.after.gas(&bill.holder);
        // Gas that is given away is not used up, so that would be a way to work for nothing for
        // ever.
        let is_empty = balance <= if bill.role == Role::Guest { kept } else { 0 };
        let is_last = is_empty && self.asks(RegistryMethod::GiveGas).is_none();
        let is_prepaid = bill.prepaid > 0 && (!self.is_ok() || owed <= ESTIMATE_GAS);
        let is_put_off = self.ran.is_none() && matches!(share, Share::Queue(_));
        hold!(
            PAID,
            gas == owed || is_last || is_prepaid || is_put_off,
            "{bill:?} pays {gas} of {owed}"
        );
        Ok(())
    }

    /// What is remarkable about the item, for the counts of a run.
    fn kinds(&self, bill: Option<Bill>, objects: &[Address]) -> impl Iterator<Item = &'static str> {
        let charged = bill.filter(|_| self.used.gas > 0);
        let pays = |role| charged.is_some_and(|bill| bill.role == role && bill.holder.is_object());
        let waits = |old, new| {
            objects.iter().any(|object| {
                (self.before.waits_for_gas(object), self.after.waits_for_gas(object)) == (old, new)
            })
        };
        let is_dry = self.item.object().is_some_and(|object| self.before.waits_for_gas(&object));
        let is_skipped = self.item.signed().is_some() && !self.used.has_run;
        let kinds = [
            ("gas: a caller pays", charged.is_some_and(|bill| !bill.holder.is_object())),
            ("gas: an object pays for a member", pays(Role::Member)),
            ("gas: an object pays for a guest", pays(Role::Guest)),
            (
                "gas: a follow-up counts against a rate",
                charged.is_some_and(|bill| bill.is_follow_up && bill.role != Role::Owner),
            ),
            ("gas: given", self.asks(RegistryMethod::GiveGas).is_some()),
            ("gas: released", self.asks(RegistryMethod::ReleaseGas).is_some()),
            ("gas: rates set", self.asks(RegistryMethod::SetRates).is_some()),
            ("gas: schedules stand aside", waits(false, true)),
            ("gas: schedules resume", waits(true, false)),
            (
                "gas: a message or reply passes schedules that wait",
                is_dry && self.credit().is_some(),
            ),
            (
                "gas: a listed operation does not run",
                is_skipped && self.used.share != Share::Confirmations,
            ),
        ];
        kinds.into_iter().filter(|(_, is_so)| *is_so).map(|(kind, _)| kind)
    }
}
