//! Who pays for work, and how much at most. A [`Market`] audits the registry's books after every
//! entry, and entries are a second apart.

use super::quotas::{Market, NONE, PRICES, key, kind};
use super::*;
use proptest::prelude::*;
use smt_attacks::{Source, data};
use smt_types::gas::{
    BURST_SECONDS, CALL_GAS, FEE_GAS, LEAST_GAS, MESSAGE_GAS, REPLY_GAS, Rates, Role, Shortage,
};

const CAT: u8 = 3;

const NOTHING: u32 = 1;
/// Uses most of the fuel of a call.
const BURN: u32 = 2;
/// Takes an address, which becomes a member.
const INVITE: u32 = 3;
const DISMISS: u32 = 4;
/// Schedules `BURN` for every second.
const REPEAT: u32 = 5;
/// Takes an address, and sends it a call of `NOTHING`, of `BURN`, of `BURN` with enough gas, or of
/// `BOUNCE`.
const SEND: u32 = 6;
const SEND_BURN: u32 = 7;
const SEND_DECLARED: u32 = 8;
const SEND_BOUNCE: u32 = 9;
/// Sends its caller a call of `BOUNCE`.
const BOUNCE: u32 = 10;
/// Creates an object of the same program.
const SPAWN: u32 = 11;
const RECEIVE: u32 = 12;
/// Takes an address, and calls its `REPEAT`.
const NEST: u32 = 13;
/// Creates an object and calls its `REPEAT`, in one operation.
const SPAWN_REPEAT: u32 = 14;
const DESTROY: u32 = 15;

fn program() -> Vec<u8> {
    // The address is at 203, behind the heads of the array and of the string.
    let with_address = |body: &str| format!("(call $arguments (i32.const 200)) {body}");
    let send = |method: u32| {
        with_address(&format!(
            "(call $send (i32.const 203) (i32.const {method}) (i32.const 0) (i32.const 0))"
        ))
    };
    let burn = "(local.set $i (i32.const 1000000)) (loop $again (br_if $again (local.tee $i \
                (i32.sub (local.get $i) (i32.const 1)))))";
    let spawn = "(call $registry (i32.const 0)) (call $program (i32.const 67))
        (drop (call $invoke (i32.const 0) (i32.const 3) (i32.const 64) (i32.const 35)))";
    let nest = with_address(
        "(drop (call $invoke (i32.const 203) (i32.const 5) (i32.const 0) (i32.const 0)))",
    );
    let methods = [
        (NOTHING, String::new()),
        (BURN, burn.into()),
        (INVITE, with_address("(call $sponsor (i32.const 203) (i32.const 1))")),
        (DISMISS, with_address("(call $sponsor (i32.const 203) (i32.const 0))")),
        (
            REPEAT,
            "(drop (call $schedule (i64.const 0) (i64.const 1000) (i32.const 2) (i32.const 0) \
             (i32.const 0)))"
                .into(),
        ),
        (SEND, send(NOTHING)),
        (SEND_BURN, send(BURN)),
        (SEND_DECLARED, send(BURN) + "(call $declare_gas (i64.const 10000000))"),
        (SEND_BOUNCE, send(BOUNCE)),
        (
            BOUNCE,
            "(call $caller (i32.const 300)) (call $send (i32.const 300) (i32.const 10) (i32.const \
             0) (i32.const 0))"
                .into(),
        ),
        (SPAWN, spawn.to_owned() + &with_address("(call $answer (i32.const 203) (i32.const 32))")),
        (RECEIVE, String::new()),
        (NEST, nest.clone()),
        (SPAWN_REPEAT, spawn.to_owned() + &nest),
        (DESTROY, "(call $destroy)".into()),
    ];
    Source {
        methods: methods.into(),
        receiver: Some(RECEIVE),
        more: data(64, &[0x81, 0x58, 32]),
        ..Source::new(&[])
    }
    .module()
}

impl Market {
    pub(super) fn buy_gas(&mut self, holder: Address, gas: u64) {
        self.bring(
            self.world.live.registry,
            PRICES.price_of_gas(gas).unwrap().0,
            &gas_memo(&holder),
            1,
        );
        (0..2).for_each(|_| _ = self.step());
    }

    pub(super) fn left(&self, holder: Address) -> u64 {
        self.world.live.gas(&holder).balance
    }

    /// What came of a call, unless it was not run.
    fn offer_call(
        &mut self,
        caller: u8,
        object: Address,
        method: u32,
        arguments: &impl Serialize,
    ) -> Option<Ran> {
        self.items(vec![Item::Operation(self.world.sign(caller, object, method, arguments))]).pop()
    }

    fn shortage(&self, caller: u8, object: Address) -> Option<Shortage> {
        let lane = self.world.sign(caller, object, NOTHING, &NONE).operation.lane_id();
        self.world.live.unpaid(&lane, self.world.live.time_us()).map(|unpaid| unpaid.shortage)
    }

    fn set_rates(&mut self, caller: u8, object: Address, member: u64, guests: u64) -> String {
        kind(self.registry(caller, RegistryMethod::SetRates, &(bytes(&object.0), member, guests)))
    }

    fn name(&mut self, object: Address, method: u32, whom: Address) {
        self.call(ANN, object, method, &(bytes(&whom.0),)).unwrap();
    }

    /// Runs entries of tasks until there are none for a minute. Returns how many there were.
    pub(super) fn until_idle(&mut self) -> usize {
        // Messages that answer each other last longest. Each pays its postage, and takes an entry
        // to be delivered and one to run.
        let gas = PRICES.gas_for(self.world.live.balance(&self.world.live.registry)).unwrap();
        let (busy_max, mut busy, mut idle) = (100 + 3 * (gas / MESSAGE_GAS) as usize, 0, 0);
        while idle < 70 {
            (busy, idle) = if self.step() { (busy + 1, 0) } else { (busy, idle + 1) };
            let sent: Vec<_> =
                self.outbox.extract_if(.., |credit| credit.payee.is_object()).collect();
            self.world.live.apply(queue::arrivals(
                Epoch(self.world.live.ran),
                self.world.live.time_us(),
                &sent,
            ));
            assert!(busy < busy_max, "the work does not end");
        }
        busy
    }
}

/// Two objects of Ann's without gas. Her key has some.
pub(super) fn market() -> (Market, [Address; 2]) {
    let mut market = Market::new(Some(PRICES));
    market.world.endowed = None;
    market.fund(key(ANN), 40);
    market.buy_gas(key(ANN), 10 * CALL_GAS);
    market.publish(ANN, &program()).unwrap();
    let objects = [(); 2].map(|()| market.create(ANN, &program()).unwrap());
    (market, objects)
}

#[test]
fn a_call_costs_only_its_payer_and_waits_for_nothing_but_gas() {
    let (mut market, [object, _]) = market();
    let signed = market.world.sign(BOB, object, BURN, &NONE);
    assert_eq!(
        (market.items(vec![Item::Operation(signed.clone())]), market.shortage(BOB, object)),
        (vec![], Some(Shortage::ObjectEmpty))
    );
    market.buy_gas(object, 4 * CALL_GAS);
    market.buy_gas(key(BOB), LEAST_GAS);
    let ran = market.items(vec![Item::Operation(signed)]).remove(0);
    assert_eq!(
        [object, key(BOB)].map(|holder| market.left(holder)),
        [4 * CALL_GAS - ran.outputs.gas, LEAST_GAS]
    );

    market.world.payer = Payer::Caller;
    assert_eq!(
        (market.offer_call(CAT, object, BURN, &NONE), market.shortage(CAT, object)),
        (None, Some(Shortage::CallerEmpty))
    );
    let attempt = Attempt {
        object,
        caller: key(BOB),
        method: BURN,
        arguments: &[0x80],
        fuel: MAX_FUEL,
        expires_us: 0,
    };
    let expected = market.world.live.simulate(attempt, 0).unwrap().gas;
    let own = market.offer_call(BOB, object, BURN, &NONE).unwrap().outputs.gas;
    assert_eq!(
        [object, key(BOB)].map(|holder| market.left(holder)),
        [4 * CALL_GAS - ran.outputs.gas, LEAST_GAS - own]
    );
    assert!(expected.abs_diff(own) < 5_000, "{expected} was simulated, and {own} charged");
}

#[test]
fn the_fee_account_gets_exactly_the_price_of_spent_gas() {
    let (mut market, [object, _]) = market();
    market.buy_gas(object, 10 * CALL_GAS);
    let before = market.world.live.balance(&market.world.live.registry).0;
    let spent: u64 =
        (0..100).map(|_| market.offer_call(ANN, object, NOTHING, &NONE).unwrap().outputs.gas).sum();
    let paid = before - market.world.live.balance(&market.world.live.registry).0;
    assert!(spent / 100 < FEE_GAS / PRICES.fee.0, "each call costs less than a base unit");
    assert!((0..=1).contains(&(paid - spent * PRICES.fee.0 / FEE_GAS)));
}

#[test]
fn a_flood_of_guests_costs_their_rate_and_half_the_refill_and_members_go_on() {
    let (mut market, [object, _]) = market();
    let refill = 12 * CALL_GAS;
    market.buy_gas(object, refill);
    market.name(object, INVITE, key(BOB));
    let (before, rate) = (market.left(object), Rates::default().guests);
    for second in 1..=100 {
        market.offer_call(second + 10, object, BURN, &NONE);
        assert!(
            before - market.left(object)
                <= (u64::from(second) + BURST_SECONDS) * rate + CALL_GAS + MAX_FUEL
        );
        assert_eq!(market.shortage(BOB, object), None);
        assert!(second != 30 || market.shortage(CAT, object) == Some(Shortage::GuestRate));
    }
    assert_eq!(
        (market.left(object), market.shortage(CAT, object)),
        (refill / 2, Some(Shortage::KeptForMembers))
    );
    market.buy_gas(object, FEE_GAS);
    assert_eq!(market.world.live.gas(&object).kept, refill / 2, "a tiny refill unlocks nothing");

    (0..3).for_each(|_| drop(market.call(BOB, object, BURN, &NONE).unwrap()));
    market.name(object, INVITE, key(BOB));
    assert_eq!(
        market.shortage(BOB, object),
        Some(Shortage::MemberRate),
        "another invitation does not renew the rate"
    );
    market.name(object, DISMISS, key(BOB));
    assert_eq!(
        market.world.live.funds(&object, &key(BOB), Payer::Object, 0).unwrap().role,
        Role::Guest
    );
}

#[test]
fn only_the_owner_sets_rates_and_takes_gas_back_and_a_seal_limits_both() {
    let (mut market, [object, other]) = market();
    let release = |market: &mut Market, caller, holder: Address| {
        market.registry(caller, RegistryMethod::ReleaseGas, &(bytes(&holder.0),))
    };
    assert_eq!(market.pay(100, &gas_memo(&object)), 100, "too little comes back");
    assert_eq!(market.pay(1 << 20, &gas_memo(&market.world.live.registry)), 1 << 20);
    assert_eq!(market.pay(1 << 60, &gas_memo(&object)), 1 << 60);
    [object, other, key(BOB)].into_iter().for_each(|holder| market.buy_gas(holder, 100 * FEE_GAS));
    assert_eq!(
        [
            market.set_rates(BOB, object, 1, 1),
            kind(release(&mut market, BOB, object)),
            kind(release(&mut market, BOB, key(ANN)))
        ],
        ["not_owner"; 3]
    );
    assert_eq!(release(&mut market, ANN, other), Ok(cbor(&(99 * PRICES.fee.0))));

    assert_eq!(market.set_rates(ANN, object, 5, 0), "");
    assert_eq!(
        (market.offer_call(BOB, object, NOTHING, &NONE), market.shortage(BOB, object)),
        (None, Some(Shortage::NotSponsored))
    );
    market.registry(ANN, RegistryMethod::Seal, &(bytes(&object.0),)).unwrap();
    assert_eq!(
        market.shortage(ANN, object),
        Some(Shortage::NotSponsored),
        "its owner is a guest now"
    );
    assert_eq!(
        [
            market.set_rates(ANN, object, 4, 9),
            kind(release(&mut market, ANN, object)),
            market.set_rates(ANN, object, 5, 9)
        ],
        ["sealed", "sealed", ""]
    );

    market.registry(ANN, RegistryMethod::GiveGas, &(bytes(&other.0), LEAST_GAS)).unwrap();
    market.remove(ANN, other).unwrap();
    let before = market.left(key(ANN));
    market.work();
    assert!(market.left(key(ANN)) > before + LEAST_GAS - MESSAGE_GAS, "the owner inherits the gas");
}

#[test]
fn a_loop_stops_with_its_gas_holds_up_no_message_and_goes_on_after_a_refill() {
    let (mut market, [object, _]) = market();
    market.buy_gas(object, LEAST_GAS);
    market.call(ANN, object, REPEAT, &NONE).unwrap();
    market.registry(ANN, RegistryMethod::Seal, &(bytes(&object.0),)).unwrap();
    for _ in 0..2 {
        assert!(market.until_idle() >= 6);
        assert!(
            market.world.live.waits_for_gas(&object)
                && market.world.live.tasks(u64::MAX, 9).is_empty()
        );
        let (left, balance) = (market.left(object), market.world.live.balance(&object).0);
        market.bring(object, 7, "", 1);
        assert_eq!(
            (market.until_idle(), market.world.live.balance(&object).0, market.left(object)),
            (2, balance + 7, left)
        );
        market.buy_gas(object, LEAST_GAS);
    }
}

#[test]
fn what_guests_schedule_keeps_to_their_rate_and_holds_up_nobody_else() {
    let (mut market, [object, _]) = market();
    market.buy_gas(object, 100 * CALL_GAS);
    market.buy_gas(key(BOB), LEAST_GAS);
    market.world.payer = Payer::Caller;
    (0..5).for_each(|_| drop(market.call(BOB, object, REPEAT, &NONE).unwrap()));
    (0..100).for_each(|_| _ = market.step());
    let (spent, rate) = (100 * CALL_GAS - market.left(object), Rates::default().guests);
    assert!((100 * rate..(100 + BURST_SECONDS) * rate + 2 * CALL_GAS).contains(&spent), "{spent}");

    market.set_rates(ANN, object, 0, 0);
    market.call(ANN, object, REPEAT, &NONE).unwrap();
    let before = market.left(object);
    (0..20).for_each(|_| _ = market.step());
    assert!(
        before - market.left(object) > 15 * 6_000_000 && market.world.live.waits_for_gas(&object)
    );
}

#[test]
fn the_schedule_of_a_dismissed_member_becomes_a_guests() {
    let (mut market, [object, _]) = market();
    market.buy_gas(object, 100 * CALL_GAS);
    market.set_rates(ANN, object, 1 << 40, 0);
    [BOB, CAT].into_iter().for_each(|member| market.name(object, INVITE, key(member)));
    [BOB, CAT]
        .into_iter()
        .for_each(|member| drop(market.call(member, object, REPEAT, &NONE).unwrap()));
    market.name(object, DISMISS, key(BOB));
    (0..3).for_each(|_| _ = market.step());
    assert!(market.world.live.waits_for_gas(&object) && (0..5).all(|_| market.step()));

    // Both schedules sleep now, and one wakes when its caller becomes a member again.
    market.name(object, DISMISS, key(CAT));
    market.until_idle();
    market.name(object, INVITE, key(BOB));
    assert!((0..5).all(|_| market.step()));
}

#[test]
fn a_foreign_program_does_not_act_for_its_caller() {
    let (mut market, [object, foreign]) = market();
    [object, foreign].into_iter().for_each(|holder| market.buy_gas(holder, 10 * CALL_GAS));
    market.set_rates(ANN, object, 0, 0);
    market.name(foreign, NEST, object);
    assert_eq!(
        (market.world.live.scheduled(&object), market.until_idle(), market.left(object)),
        (1, 0, 10 * CALL_GAS)
    );
}

#[test]
fn postage_pays_for_a_message_and_one_that_fails_costs_its_receiver_nothing() {
    let (mut market, [sender, receiver]) = market();
    [sender, receiver].into_iter().for_each(|holder| market.buy_gas(holder, 10 * CALL_GAS));
    for (method, gas, refusal) in [
        (SEND, MESSAGE_GAS, None),
        (SEND_BURN, MESSAGE_GAS, Some("out_of_fuel")),
        (SEND_DECLARED, 10_000_000, None),
    ] {
        let before = market.left(sender);
        market.name(sender, method, receiver);
        let message = market.outbox.pop().unwrap();
        market.world.live.apply(queue::arrivals(
            Epoch(market.world.live.ran),
            market.world.live.time_us(),
            &[message],
        ));
        market.work();
        assert_eq!(
            market.outbox.last().unwrap().outcome().unwrap().err().map(|(kind, _)| kind).as_deref(),
            refusal
        );
        market.settle();
        assert!((0..REPLY_GAS).contains(&(before - market.left(sender) - gas - REPLY_GAS)));
        assert_eq!((market.left(receiver), market.world.live.pending(&sender)), (10 * CALL_GAS, 0));
    }
}

#[test]
fn a_reply_with_gas_of_its_own_sends_a_message_although_its_object_has_none() {
    for (gas, failed_replies) in [(0, 1), (3 * MESSAGE_GAS, 0)] {
        let (mut market, [receiver, _]) = market();
        let send = "(call $send (i32.const 0) (i32.const 1) (i32.const 0) (i32.const 0))";
        let ask = format!(
            "{send} (call $then (i32.const 2) (i32.const 32) (i32.const 1) (i64.const {gas}))"
        );
        // The reply has no arguments, which is an empty array in CBOR.
        let more = data(0, &[&receiver.0[..], &[0x80]].concat());
        let asker = Source { reply: Some(2), more, ..Source::new(&[(1, &ask), (2, send)]) };
        market.publish(ANN, &asker.module()).unwrap();
        let asker = market.create(ANN, &asker.module()).unwrap();
        market.world.payer = Payer::Caller;
        market.call(ANN, asker, 1, &NONE).unwrap();
        market.until_idle();
        assert_eq!(market.world.live.pending(&asker), failed_replies, "with {gas} gas");
    }
}

#[test]
fn messages_that_cause_messages_end_with_the_gas() {
    let (mut market, [one, two]) = market();
    [one, two].into_iter().for_each(|holder| market.buy_gas(holder, LEAST_GAS));
    market.name(one, SEND_BOUNCE, two);
    assert!(market.until_idle() > 100);
    assert!(
        [one, two].iter().all(
            |object| market.left(*object) < CALL_GAS && market.world.live.pending(object) == 0
        )
    );
}

#[test]
fn children_use_their_ancestors_gas_and_members_until_they_are_handed_over() {
    let (mut market, [lobby, _]) = market();
    market.fund(lobby, 9);
    market.buy_gas(lobby, 3 * CALL_GAS);
    market.name(lobby, INVITE, key(BOB));
    let mut spawn =
        |parent| Address(market.call(BOB, parent, SPAWN, &NONE).unwrap().try_into().unwrap());
    let [child, sibling] = [spawn(lobby), spawn(lobby)];
    assert_eq!(
        market
            .world
            .live
            .funds(&child, &key(BOB), Payer::Object, 0)
            .map(|funds| (funds.holder, funds.role)),
        Some((lobby, Role::Member))
    );
    assert_eq!(market.set_rates(ANN, child, 1, 1), "not_sponsor");

    [child, sibling]
        .into_iter()
        .for_each(|object| drop(market.call(ANN, object, REPEAT, &NONE).unwrap()));
    market.until_idle();
    assert!(market.world.live.waits_for_gas(&child) && market.world.live.waits_for_gas(&sibling));
    market.buy_gas(child, 10 * CALL_GAS);
    assert!(
        market.left(child) == 0
            && !market.world.live.waits_for_gas(&child)
            && !market.world.live.waits_for_gas(&sibling)
    );

    market.until_idle();
    market.fund(child, 8);
    market.registry(ANN, RegistryMethod::HandOver, &(bytes(&child.0), bytes(&key(CAT).0))).unwrap();
    market.buy_gas(child, LEAST_GAS);
    let left = market.left(lobby);
    assert!(market.until_idle() > 0 && market.left(lobby) == left);
}

#[test]
fn a_new_child_works_at_the_rate_of_its_caller_and_goes_on_when_that_rises() {
    let (mut market, [lobby, _]) = market();
    market.fund(lobby, 9);
    market.buy_gas(lobby, 100 * CALL_GAS);
    market.set_rates(ANN, lobby, 0, 1_000);
    market.call(BOB, lobby, SPAWN_REPEAT, &NONE).unwrap();
    market.until_idle();
    let left = market.left(lobby);
    assert!(left > 98 * CALL_GAS, "{left}");

    market.set_rates(ANN, lobby, 0, 1 << 40);
    assert!((0..5).all(|_| market.step()) && market.left(lobby) < left);
}

#[test]
fn a_caller_who_pays_for_creating_and_destroying_a_child_costs_the_sponsor_nothing() {
    let (mut market, [lobby, _]) = market();
    market.fund(lobby, 9);
    [lobby, key(BOB)].into_iter().for_each(|holder| market.buy_gas(holder, LEAST_GAS));
    market.world.payer = Payer::Caller;
    let child = Address(market.call(BOB, lobby, SPAWN, &NONE).unwrap().try_into().unwrap());
    market.call(BOB, child, DESTROY, &NONE).unwrap();
    market.until_idle();
    assert_eq!((market.world.live.instance(&child), market.left(lobby)), (None, LEAST_GAS));
}

#[test]
fn the_gas_of_a_sealed_child_goes_to_its_buyer() {
    let (mut market, [lobby, _]) = market();
    market.fund(lobby, 9);
    market.buy_gas(lobby, LEAST_GAS);
    let child = Address(market.call(ANN, lobby, SPAWN, &NONE).unwrap().try_into().unwrap());
    market.fund(child, 8);
    market.registry(ANN, RegistryMethod::Seal, &(bytes(&child.0),)).unwrap();
    market.registry(ANN, RegistryMethod::HandOver, &(bytes(&child.0), bytes(&key(CAT).0))).unwrap();
    market.buy_gas(child, 4 * CALL_GAS);
    market.call(CAT, child, DESTROY, &NONE).unwrap();
    market.until_idle();
    assert!(market.left(key(CAT)) > 3 * CALL_GAS);
}

#[test]
fn an_upgrade_to_the_same_program_does_not_change_who_pays_for_it() {
    let (mut market, _) = market();
    let done =
        "(i32.store8 (i32.const 0) (i32.const 0xf5)) (call $answer (i32.const 0) (i32.const 1))";
    let module = Source::new(&[(UPGRADE, done)]).module();
    market.publish(ANN, &module).unwrap();
    let object = market.create(ANN, &module).unwrap();
    market.fund(object, 8);
    market.buy_gas(object, LEAST_GAS);
    market
        .registry(ANN, RegistryMethod::HandOver, &(bytes(&object.0), bytes(&key(ANN).0)))
        .unwrap();
    market.upgrade(ANN, object, &module).unwrap();
    market.work();
    assert!(market.world.live.instance(&object).unwrap().program_bytes > 0);
}

#[test]
fn an_upgrade_without_gas_is_undone() {
    let (mut market, [object, _]) = market();
    let done =
        "(i32.store8 (i32.const 0) (i32.const 0xf5)) (call $answer (i32.const 0) (i32.const 1))";
    let mut methods: Vec<(u32, &str)> = (1..=DESTROY).map(|id| (id, "")).collect();
    methods.push((UPGRADE, done));
    let next = Source { receiver: Some(RECEIVE), ..Source::new(&methods) }.module();
    market.publish(ANN, &next).unwrap();
    for has_gas in [false, true] {
        market.upgrade(ANN, object, &next).unwrap();
        market.work();
        let instance = market.world.live.instance(&object).unwrap();
        assert_eq!(
            (instance.program == program_hash(&next), instance.error.contains("--gas")),
            (has_gas, !has_gas)
        );
        market.buy_gas(object, LEAST_GAS);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { max_shrink_iters: 50, ..ProptestConfig::with_cases(12) })]

    #[test]
    #[ignore = "slow: scripts/test networks"]
    fn after_any_calls_the_books_are_right_and_the_work_ends(steps in prop::collection::vec((0..20u32, any::<[u8; 3]>()), 60)) {
        let (mut market, objects) = market();
        let mut objects = objects.to_vec();
        market.fund(objects[0], 6);
        for (what, [one, other, who]) in steps {
            let [object, target] = [one, other].map(|number| objects[usize::from(number) % objects.len()]);
            let (caller, named) = (who % 3 + 1, (bytes(&object.0),));
            let address = if [INVITE, DISMISS].contains(&what) { key(other % 3 + 1) } else { target };
            let mut manage = |method: RegistryMethod, arguments: &Value| _ = market.offer_call(ANN, market.world.live.registry, method as u32, arguments);
            match what {
                14 => manage(RegistryMethod::SetRates, &Value::Array(vec![named.0, (u64::from(other % 4) << 21).into(), (u64::from(who % 4) << 21).into()])),
                15 => manage([RegistryMethod::Seal, RegistryMethod::Remove, RegistryMethod::ReleaseGas][usize::from(other % 3)], &Value::Array(vec![named.0])),
                0 | 16 | 17 => market.buy_gas(object, LEAST_GAS),
                18 | 19 => _ = market.step(),
                method => {
                    let answer = market.offer_call(caller, object, method, &(bytes(&address.0),)).and_then(|ran| ran.outcome.ok());
                    let child = answer.filter(|_| method == SPAWN).and_then(|answer| answer.try_into().ok()).map(Address);
                    objects.extend(child.filter(|child| market.world.live.has(child)));
                }
            }
        }
        market.until_idle();
    }
}

#[test]
fn guests_can_use_all_the_gas_of_an_object_without_members() {
    let (mut market, [lobby, _]) = market();
    market.fund(lobby, 9);
    market.buy_gas(lobby, 4 * CALL_GAS);
    market.set_rates(ANN, lobby, 1 << 40, 1 << 40);
    let reserve = |market: &Market| market.world.live.reserve(&lobby);
    market.name(lobby, INVITE, key(BOB));
    assert_eq!(reserve(&market), 2 * CALL_GAS);
    market.name(lobby, DISMISS, key(BOB));
    let child = Address(market.call(ANN, lobby, SPAWN, &NONE).unwrap().try_into().unwrap());
    while market.offer_call(CAT, lobby, BURN, &NONE).is_some() {}
    assert!(market.left(lobby) < CALL_GAS && reserve(&market) == 0);

    // The members of a child use its ancestor's gas too.
    market.buy_gas(lobby, 4 * CALL_GAS);
    market.name(child, INVITE, key(BOB));
    assert_eq!(reserve(&market), 2 * CALL_GAS);
}
