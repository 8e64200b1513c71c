//! Storage quotas: buying, filling, releasing and removing.

use super::*;
use proptest::prelude::*;
use smt_attacks::{START, Source, WORK};
use smt_types::credit::{Content, Credit};
use smt_types::limits::UNIT_BYTES;
use smt_types::{Amount, Limits, PaymentId, Prices, Seq};
use std::collections::BTreeMap;

pub(super) const PRICES: Prices =
    Prices { fee: Amount(10), unit_price: Amount(100), units_max: 256 };
pub(super) const NONE: [u8; 0] = [];

pub(super) fn key(caller: u8) -> Address {
    SecretKey::from_seed([caller; 32]).public().address()
}

pub(super) fn kind(outcome: Outcome) -> String {
    outcome.err().map(|failure| failure.kind).unwrap_or_default()
}

/// A program whose `WORK` adds an entry of 8 KiB, whose `START` schedules that for much later, and
/// whose method 4 deletes an entry. Each `version` above 0 converts the state by adding so many
/// entries.
fn filler(version: usize) -> Vec<u8> {
    let add = |index: usize| {
        format!(
            "(call $seed (i32.const 96)) (i32.store16 (i32.const 96) (i32.const {}))
             (call $write (i32.const 96) (i32.const 16) (i32.const 1024) (i32.const 8192))",
            9 + 256 * index
        )
    };
    let later = "(drop (call $schedule (i64.const -1) (i64.const 0) (i32.const 2) (i32.const 0) \
                 (i32.const 7600)))";
    let delete = "(drop (call $next (i32.const 0) (i32.const 0) (i32.const 0) (i32.const 0) \
                  (i32.const 9000)))
        (call $remove (i32.const 4) (i32.const 16))";
    let done =
        "(i32.store8 (i32.const 0) (i32.const 0xf5)) (call $answer (i32.const 0) (i32.const 1))";
    let convert = (0..version).map(add).collect::<String>() + done;
    let work = add(0);
    let methods =
        [(UPGRADE, convert.as_str()), (START, later), (WORK, &work), (3, ""), (4, delete)];
    Source { receiver: Some(3), ..Source::new(&methods[usize::from(version == 0)..]) }.module()
}

/// A shard whose books are audited after every step.
pub(super) struct Market {
    pub(super) world: World,
    pub(super) accounts: BTreeMap<Address, u64>,
    /// What keys have got from objects.
    pub(super) paid: Vec<(Address, u64)>,
    /// All that objects have sent, unless a test has passed it on.
    pub(super) outbox: Vec<Credit>,
}

impl Market {
    pub(super) fn new(prices: Option<Prices>) -> Market {
        let mut world = World::new(Rules::OBJECTS);
        world.live.limits = Limits { prices, ..Limits::DEVELOPMENT };
        Market { world, accounts: BTreeMap::new(), paid: Vec::new(), outbox: Vec::new() }
    }

    pub(super) fn items(&mut self, items: Vec<Item>) -> Vec<Ran> {
        let ran = self.world.items(items);
        for credit in ran.iter().flat_map(|ran| &ran.outputs.sent) {
            let fee = credit.fee(self.world.live.limits.fee()).0;
            let account = self.accounts.entry(credit.payer).or_default();
            *account = account
                .checked_sub(credit.amount.0 + fee)
                .expect("an object spends only what it has");
            self.paid.extend(credit.has_money().then_some((credit.payee, credit.amount.0)));
            self.outbox.push(credit.clone());
        }
        let endowed = |object: &Address| {
            self.world.endowed.filter(|_| *object == self.world.live.registry).unwrap_or(0)
        };
        self.world
            .live
            .audit(|object| {
                Amount(self.accounts.get(object).copied().unwrap_or(0) + endowed(object))
            })
            .unwrap();
        ran
    }

    /// Runs one entry of tasks. Returns whether there were any.
    pub(super) fn step(&mut self) -> bool {
        let tasks = self.world.live.tasks((self.world.live.ran + 1) * 1_000_000, 64);
        let has_tasks = !tasks.is_empty();
        self.items(tasks.into_iter().map(|task| task.item).collect());
        has_tasks
    }

    pub(super) fn work(&mut self) {
        while self.step() {}
    }

    /// A cut brings `count` equal payments of Ann.
    pub(super) fn bring(&mut self, payee: Address, amount: u64, memo: &str, count: usize) {
        let content = Content::Memo(Bounded::new(memo.into()).unwrap());
        let (seq, payment) = (Seq(0), PaymentId(Digest::ZERO));
        let credit =
            Credit { payer: key(ANN), seq, payment, payee, amount: Amount(amount), content };
        *self.accounts.entry(payee).or_default() += amount * count as u64;
        self.world.live.apply(queue::arrivals(
            Epoch(self.world.live.ran),
            self.world.live.time_us(),
            &vec![credit; count],
        ));
    }

    /// Pays the registry. Returns what comes back.
    pub(super) fn pay(&mut self, amount: u64, memo: &str) -> u64 {
        self.paid.clear();
        self.bring(self.world.live.registry, amount, memo, 1);
        self.work();
        self.paid.iter().map(|(_, amount)| amount).sum()
    }

    pub(super) fn fund(&mut self, holder: Address, units: u32) {
        self.pay(1 << 40, &funding_memo(&holder, Some(units)));
    }

    pub(super) fn call(
        &mut self,
        caller: u8,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> Outcome {
        let signed = self.world.sign(caller, object, method, arguments);
        self.items(vec![Item::Operation(signed)]).remove(0).outcome
    }

    pub(super) fn registry(
        &mut self,
        caller: u8,
        method: RegistryMethod,
        arguments: &impl Serialize,
    ) -> Outcome {
        self.call(caller, self.world.live.registry, method as u32, arguments)
    }

    pub(super) fn publish(&mut self, caller: u8, module: &[u8]) -> Outcome {
        let name = bytes(&program_hash(module).0);
        self.registry(caller, RegistryMethod::Upload, &(&name, 0, bytes(module)))?;
        self.registry(caller, RegistryMethod::Publish, &(name, 1))
    }

    pub(super) fn create(&mut self, caller: u8, module: &[u8]) -> Result<Address, Failure> {
        let answer =
            self.registry(caller, RegistryMethod::Create, &(bytes(&program_hash(module).0),))?;
        Ok(Address(answer[2..].try_into().unwrap()))
    }

    pub(super) fn upgrade(&mut self, caller: u8, object: Address, module: &[u8]) -> Outcome {
        self.registry(
            caller,
            RegistryMethod::Upgrade,
            &(bytes(&object.0), bytes(&program_hash(module).0)),
        )
    }

    pub(super) fn release(&mut self, caller: u8, holder: Address, units: u32) -> Outcome {
        self.registry(caller, RegistryMethod::Release, &(bytes(&holder.0), units))
    }

    pub(super) fn remove(&mut self, caller: u8, object: Address) -> Outcome {
        self.registry(caller, RegistryMethod::Remove, &(bytes(&object.0),))
    }

    fn remove_program(&mut self, caller: u8, module: &[u8]) -> Outcome {
        self.registry(caller, RegistryMethod::RemoveProgram, &(bytes(&program_hash(module).0),))
    }

    /// A market with prices, and an object of Ann's with one unit.
    fn with_object() -> (Market, Address) {
        let mut market = Market::new(Some(PRICES));
        market.fund(key(ANN), 16);
        market.publish(ANN, &filler(0)).unwrap();
        let object = market.create(ANN, &filler(0)).unwrap();
        (market, object)
    }
}

#[test]
fn a_payment_buys_units_at_a_rising_price_and_the_rest_goes_back() {
    let mut market = Market::new(Some(PRICES));
    market.step();
    assert_eq!(kind(market.publish(BOB, &filler(0))), "state_full");
    let memo = funding_memo(&key(BOB), Some(18));
    assert_eq!(market.pay(5_000, &memo), 5_000 - 16 * 100 - 2 * 200 - 10);
    let nowhere = funding_memo(&Address::of_object([1; 32]), None);
    for (amount, memo) in
        [(5_000, memo.as_str()), (5_000, ""), (5_000, &nowhere), (199, &memo[..58])]
    {
        assert_eq!(market.pay(amount, memo), amount, "a payment that buys nothing goes back whole");
    }
    assert_eq!(market.pay(205, &memo[..58]), 0);
    assert_eq!(market.world.live.quota(&key(BOB)), Quota { units: 19, deposit: Amount(2_205) });
    market.publish(BOB, &filler(0)).unwrap();
    assert_eq!(market.world.live.usage(&key(BOB)).bytes(), program_cost(filler(0).len()));
    market.fund(key(ANN), 1_000);
    assert_eq!(market.world.live.units_in_use(), PRICES.units_max);
    for (units, refusal) in [(19, "already_funded"), (20, "shard_full")] {
        market.bring(market.world.live.registry, 5_000, &funding_memo(&key(BOB), Some(units)), 1);
        let [ran] = &market.world.work()[..] else { panic!("one payment is one operation") };
        assert_eq!(kind(ran.outcome.clone()), refusal);
        assert!(
            ran.outputs
                .sent
                .iter()
                .map(|credit| (credit.payee, credit.amount.0))
                .eq([(key(ANN), 5_000)])
        );
    }
}

#[test]
fn an_object_that_buys_units_gets_its_change_with_the_answer() {
    let (mut market, object) = Market::with_object();
    let (registry, memo) = (market.world.live.registry, funding_memo(&key(BOB), Some(1)));
    let (seq, payment, content) =
        (Seq(0), PaymentId(Digest::ZERO), Content::Memo(Bounded::truncated(memo.into())));
    let credit =
        Credit { payer: object, seq, payment, payee: registry, amount: Amount(5_000), content };
    *market.accounts.entry(registry).or_default() += 5_000;
    market.world.live.apply(queue::arrivals(Epoch(1), 0, &[credit]));
    let items = vec![Item::Deliver { epoch: Epoch(1) }, Item::Due { object: registry, call: 2 }];
    let [reply] = &market.items(items).remove(0).outputs.sent[..] else { panic!() };
    assert!(reply.amount == Amount(5_000 - 200) && reply.outcome().unwrap().is_ok(), "{reply:?}");
}

#[test]
fn runaway_state_ends_at_the_quota() {
    for attack in [smt_attacks::large_values(), smt_attacks::empty_values()] {
        let mut market = Market::new(Some(PRICES));
        market.fund(key(ANN), 40);
        let program = market.world.publish(&attack.module()).unwrap();
        let object = market.create(ANN, &attack.module()).unwrap();
        market.fund(object, 30);
        market.call(ANN, object, START, &NONE).unwrap();
        (0..4).for_each(|_| assert!(market.step()));
        let full = market.call(BOB, object, WORK, &NONE).unwrap_err();
        assert!(
            full.kind == "state_full" && full.text.contains("object fund"),
            "{program}: {full:?}"
        );
        assert!((UNIT_BYTES..=30 * UNIT_BYTES).contains(&market.world.live.usage(&object).bytes()));
    }
}

#[test]
fn a_full_object_can_shrink_and_schedules_count() {
    let (mut market, object) = Market::with_object();
    (0..4).for_each(|_| drop(market.call(BOB, object, WORK, &NONE).unwrap()));
    assert_eq!(
        [WORK, START].map(|method| kind(market.call(BOB, object, method, &NONE))),
        ["state_full"; 2]
    );
    market.call(BOB, object, 4, &NONE).unwrap();
    market.call(BOB, object, 4, &NONE).unwrap();
    let outcomes =
        [START, START, START, WORK].map(|method| kind(market.call(BOB, object, method, &NONE)));
    assert_eq!(outcomes, ["", "", "state_full", "state_full"]);
    assert_eq!(kind(market.remove(ANN, object)), "not_empty");
}

#[test]
fn an_upgrade_reserves_its_copy_and_turns_back_if_the_new_state_does_not_fit() {
    let (mut market, object) = Market::with_object();
    market.publish(ANN, &filler(8)).unwrap();
    (0..3).for_each(|_| drop(market.call(BOB, object, WORK, &NONE).unwrap()));
    let before = market.world.live.entries(&object, &[], usize::MAX);
    assert_eq!(kind(market.upgrade(ANN, object, &filler(8))), "state_full");
    for (units, is_enough) in [(2, false), (3, true)] {
        market.fund(object, units);
        market.upgrade(ANN, object, &filler(8)).unwrap();
        market.work();
        assert_eq!(market.world.live.instance(&object).unwrap().error.is_empty(), is_enough);
        assert_eq!(market.world.live.entries(&object, &[], usize::MAX) == before, !is_enough);
        assert_eq!(
            kind(market.remove_program(ANN, &filler(if is_enough { 8 } else { 0 }))),
            "in_use"
        );
    }
    market.remove_program(ANN, &filler(0)).unwrap();
}

#[test]
fn removing_everything_returns_all_deposits_but_the_fee() {
    let (mut market, object) = Market::with_object();
    market.fund(key(BOB), 1);
    market.fund(object, 40);
    let entry = |number: u16| (full_key(&object, &number.to_be_bytes()).into(), Some([].into()));
    market.world.live.apply((1_000..4_000).map(entry).collect());
    let deposits: u64 =
        [key(ANN), object].iter().map(|holder| market.world.live.quota(holder).deposit.0).sum();
    assert_eq!(kind(market.release(ANN, object, 20)), "too_few_units");
    let strangers = [
        market.remove(BOB, object),
        market.release(BOB, object, 1),
        market.release(BOB, key(ANN), 1),
    ];
    assert_eq!(strangers.map(kind), ["not_owner"; 3]);
    assert_eq!(kind(market.remove_program(BOB, &filler(0))), "unknown_program");
    market.remove(ANN, object).unwrap();
    assert!(!market.world.live.has(&object));
    market.work();
    market.remove_program(ANN, &filler(0)).unwrap();
    assert_eq!(market.release(ANN, key(ANN), 55), Ok(cbor(&(deposits - 10))));
    assert_eq!(
        (market.world.live.units_in_use(), market.world.live.entries(&object, &[], 1)),
        (1, Vec::new())
    );
    assert!(
        market.world.live.module(&program_hash(&filler(0))).is_none(),
        "the compiled module is gone too"
    );
}

#[test]
fn a_publisher_withdraws_whatever_strangers_do_with_the_program() {
    let (mut market, own) = Market::with_object();
    let (module, cost) = (filler(0), program_cost(filler(0).len()));
    market.fund(key(BOB), units_for(cost));
    assert_eq!(
        kind(market.create(BOB, &module).map(|_| Vec::new())),
        "",
        "his object fits into the same units"
    );
    assert_eq!(market.world.live.quota(&key(BOB)).units, 0, "it has paid for the whole program");
    market.fund(key(BOB), units_for(cost));
    let gift = market.create(BOB, &module).unwrap();
    market.registry(BOB, RegistryMethod::Seal, &(bytes(&gift.0),)).unwrap();
    market.registry(BOB, RegistryMethod::HandOver, &(bytes(&gift.0), bytes(&key(ANN).0))).unwrap();

    assert_eq!(kind(market.remove_program(ANN, &module)), "in_use");
    let hand_over = |market: &mut Market| {
        kind(market.registry(ANN, RegistryMethod::HandOver, &(bytes(&own.0), bytes(&key(BOB).0))))
    };
    assert_eq!(hand_over(&mut market), "state_full");
    market.fund(own, units_for(cost));
    assert_eq!(hand_over(&mut market), "");
    market.remove_program(ANN, &module).unwrap();
    assert_eq!(
        (market.world.live.usage(&key(ANN)).bytes(), market.world.live.uploads(&key(ANN), 9).len()),
        (0, 0)
    );
    market.call(BOB, gift, WORK, &NONE).unwrap();
    assert_eq!(market.world.live.program(&program_hash(&module)), Some(module));
}

#[test]
fn a_program_without_a_publisher_can_be_adopted_and_goes_with_its_last_object() {
    let mut market = Market::new(None);
    let (module, name) = (filler(0), program_hash(&filler(0)));
    market.publish(ANN, &module).unwrap();
    let objects = [(); 2].map(|()| market.create(BOB, &module).unwrap());
    market.remove_program(ANN, &module).unwrap();
    market.publish(BOB, &module).unwrap();
    assert_eq!(market.world.live.usage(&key(BOB)).bytes(), program_cost(module.len()));
    market.remove_program(BOB, &module).unwrap();
    for (object, stays) in objects.into_iter().zip([true, false]) {
        market.remove(BOB, object).unwrap();
        market.work();
        assert_eq!(
            [market.world.live.module(&name).is_some(), market.world.live.program(&name).is_some()],
            [stays; 2]
        );
    }
    assert!(!market.world.live.all().any(|(key, _)| key.windows(32).any(|part| part == name.0)));
}

#[test]
fn a_sealed_object_keeps_its_storage() {
    let (mut market, object) = Market::with_object();
    market.registry(ANN, RegistryMethod::Seal, &(bytes(&object.0),)).unwrap();
    market.fund(object, 5);
    assert_eq!(
        [market.release(ANN, object, 1), market.remove(ANN, object)].map(kind),
        ["sealed"; 2]
    );
    assert_eq!(market.world.live.units(&object), 5);
}

#[test]
fn only_the_built_in_object_whose_calls_cost_a_fee_has_weight() {
    let [priced, free] = [Some(PRICES), None].map(|prices| Market::new(prices).world.live);
    let table = built_in(ShardAddress::ROOT);
    assert_eq!(
        [priced.units(&priced.registry), priced.units(&table), free.units(&free.registry)],
        [256, 1, 1]
    );
}

#[test]
fn waiting_messages_take_nothing_of_a_quota() {
    let (mut market, object) = Market::with_object();
    let usage = market.world.live.usage(&object);
    market.bring(object, 1, "", 200);
    assert!(market.step() && market.world.live.usage(&object) == usage);
    (0..50).for_each(|_| _ = market.step());
    assert_eq!(kind(market.remove(ANN, object)), "not_empty");
}

#[test]
fn without_prices_the_uploads_of_a_stranger_hinder_nobody_else() {
    let mut market = Market::new(None);
    // One long part stands for many.
    let junk =
        full_key(&market.world.live.registry, &records::part_key(&Digest::ZERO, &key(BOB), 0));
    let rest = vec![0; (size::FREE_BYTES as usize - 1_000) / 3 * 2];
    market.world.live.apply([(junk.into(), Some(rest.into()))].into());
    assert_eq!(kind(market.publish(BOB, &filler(0))), "state_full");
    [0, 1].into_iter().for_each(|version| drop(market.publish(ANN, &filler(version)).unwrap()));
    let object = market.create(ANN, &filler(0)).unwrap();
    market.upgrade(ANN, object, &filler(1)).unwrap();
    market.work();
    market.remove(ANN, object).unwrap();
    market.work();
    assert_eq!(market.world.live.uploads(&key(BOB), 9), [Digest::ZERO]);
    market.registry(BOB, RegistryMethod::RemoveProgram, &(bytes(&[0; 32]),)).unwrap();
    market.publish(BOB, &filler(2)).unwrap();
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    #[ignore = "slow: scripts/test networks"]
    fn the_books_are_right_after_any_calls(
        has_prices in prop::bool::weighted(0.8),
        steps in prop::collection::vec((0..24u8, any::<usize>(), any::<u8>()), 120),
    ) {
        let hostile = [smt_attacks::empty_values(), smt_attacks::stray_payments()].map(|source| source.module());
        let modules = [&[0, 1, 9].map(filler)[..], &hostile].concat();
        let (mut market, mut holders) = (Market::new(has_prices.then_some(PRICES)), vec![key(ANN), key(BOB)]);
        market.fund(key(ANN), 24);
        market.publish(ANN, &modules[0]).unwrap();
        holders.push(market.create(ANN, &modules[0]).unwrap());
        for (what, choice, number) in steps {
            let (holder, module) = (holders[choice % holders.len()], &modules[choice / 64 % modules.len()]);
            let (caller, units) = (if number % 5 == 0 { BOB } else { ANN }, u32::from(number % 12));
            let (registry, named) = (market.world.live.registry, (bytes(&holder.0),));
            match what {
                0 | 1 => market.bring(registry, u64::from(number) << 4, &funding_memo(&holder, None), 1),
                2 | 3 => drop(market.publish(caller, module)),
                4 | 5 => holders.extend(market.create(caller, module)),
                6..9 => drop(market.upgrade(caller, holder, module)),
                9 => drop(market.registry(caller, RegistryMethod::Cancel, &named)),
                10 if number < 40 => drop(market.registry(caller, RegistryMethod::Seal, &named)),
                11 => drop(market.registry(caller, RegistryMethod::Assign, &(&named.0, units))),
                12 => drop(market.release(caller, holder, units)),
                13 => drop(market.remove(caller, holder)),
                14 => drop(market.remove_program(caller, module)),
                15 if holder.is_object() => market.bring(holder, 30, "", number.into()),
                16..20 if market.world.live.has(&holder) => {
                    let signed = market.world.sign(caller, holder, [WORK, WORK, WORK, 4, START][choice / 512 % 5], &NONE);
                    market.items(vec![Item::Operation(signed)]);
                }
                _ => drop(market.step()),
            }
        }
    }
}

#[test]
fn users_leave_an_object_whose_storage_is_full() {
    let mut market = Market::new(Some(PRICES));
    market.fund(key(ANN), 64);
    let club = market.world.create("club");
    let joins = (1..=40)
        .map(|user| Item::Operation(market.world.sign(user, club, sdk::JOIN, &(1, ""))))
        .collect();
    let joined = market.items(joins).iter().filter(|ran| ran.outcome.is_ok()).count();
    // A longer value takes the last bytes.
    let grow = |(user, len): (u8, usize)| {
        Item::Operation(market.world.sign(user, club, sdk::JOIN, &(1, "a".repeat(len))))
    };
    let longer = (2..).zip((0..10).rev().map(|bits| 1 << bits)).map(grow).collect();
    market.items(longer);
    assert_eq!(kind(market.call(ANN, club, sdk::JOIN, &(1, "some more"))), "state_full");

    market.call(ANN, club, sdk::LEAVE, &(1,)).unwrap();
    assert_eq!(market.world.read::<usize>(club, 2, &NONE), joined - 1);
    (0..60).for_each(|_| _ = market.step());
    // Each step runs one call, and each user has one of `#[left]`.
    market.work();
    assert_eq!(market.world.read::<usize>(club, 2, &NONE), 0);
}
