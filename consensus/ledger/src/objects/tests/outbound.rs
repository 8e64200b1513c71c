//! Money, calls among objects, and queues. The program is `sdk/fixtures/trader`.

use super::*;
use crate::objects::live::Done;
use crate::objects::state::Changes;
use smt_types::credit::{Content, Credit};
use smt_types::{Amount, LogPoint, PaymentId, Seq};

const PAYER: Address = Address([9; 32]);
const NONE: [u8; 0] = [];

fn credit(payee: Address, amount: u64, content: Content) -> Credit {
    Credit {
        payer: PAYER,
        seq: Seq(0),
        payment: PaymentId(Digest::ZERO),
        payee,
        amount: Amount(amount),
        content,
    }
}

fn message(to: Address, method: u32, arguments: &impl Serialize) -> Credit {
    credit(to, 0, Content::Memo(smt_types::payment::call_memo(method, &cbor(arguments)).unwrap()))
}

fn kind(outcome: &Outcome) -> &str {
    &outcome.as_ref().unwrap_err().kind
}

impl World {
    /// Runs entries until no task is due.
    pub(super) fn work(&mut self) -> Vec<Ran> {
        let mut ran = Vec::new();
        loop {
            let time_us = (self.live.ran + 1) * 1_000_000;
            let tasks = self.live.tasks(time_us, 16);
            if tasks.is_empty() {
                return ran;
            }
            let items = tasks
                .iter()
                .flat_map(|task| self.live.tasks_from(&task.item, time_us, 64))
                .collect();
            ran.extend(self.items(items));
        }
    }

    /// A cut brings credits, and they run.
    fn bring(&mut self, credits: &[Credit]) -> Vec<Ran> {
        self.live.apply(queue::arrivals(Epoch(1), self.live.time_us(), credits));
        self.work()
    }

    /// A trader that has 50.
    fn trader(&mut self) -> Address {
        let trader = self.create("trader");
        self.bring(&[credit(trader, 100, Content::default())]);
        trader
    }

    /// Held, planned, rung, told, heard, faults.
    fn counts(&self, trader: Address) -> [u64; 6] {
        let (counts, balance): ([u64; 8], u64) = self.read(trader, 1, &NONE);
        assert_eq!(counts[0], balance, "the program has counted its money as the ledger has");
        *counts.first_chunk().unwrap()
    }

    /// The first of a chain pays 1 and calls the next. Each ends as its number says.
    fn relay(&mut self, chain: &[(Address, u8)]) -> Ran {
        let others: Vec<_> =
            chain[1..].iter().map(|(object, how)| (bytes(&object.0), *how)).collect();
        let signed = self.sign(ANN, chain[0].0, 10, &(bytes(&PAYER.0), others, chain[0].1));
        self.items(vec![Item::Operation(signed)]).pop().unwrap()
    }
}

#[test]
fn a_payment_that_is_not_accepted_goes_back_whole_and_only_once() {
    let mut world = World::new(Rules::OBJECTS);
    let (trader, counter) = (world.create("trader"), world.create("counter"));
    let memo = Bounded::truncated(vec![b'a', 0xff]);
    let others =
        [counter, world.live.registry, Address::of_object([1; 32])].map(|object| (object, 10));
    for (object, amount) in [(trader, 11), (trader, 12), (trader, 13)].into_iter().chain(others) {
        let [ran] = &world.bring(&[credit(object, amount, Content::Memo(memo.clone()))])[..] else {
            panic!()
        };
        let sent = ran
            .outputs
            .sent
            .iter()
            .map(|back| (back.payee, back.amount.0, back.outcome().unwrap().is_err()));
        assert_eq!(Vec::from_iter(sent), [(PAYER, amount, true)]);
        assert_eq!(world.live.balance(&object), Amount::ZERO);
        assert_ne!(ran.outputs.sent[0].payment, PaymentId(Digest::ZERO));
    }
    // A reply gets no reply, whether or not it finds an object.
    let replies = [counter, Address::of_object([1; 32])]
        .map(|object| credit(object, 7, Content::refusal("destroyed", "")));
    assert_eq!(world.bring(&replies), []);
    assert_eq!(world.live.balance(&counter), Amount(7));
}

#[test]
fn what_finds_no_object_goes_back_without_a_turn_or_a_row() {
    let mut world = World::new(Rules::OBJECTS);
    let trader = world.trader();
    let rows = world.live.states.len();
    let stray = |number: u32| {
        let nobody =
            Address::of_object(smt_types::hash::hash_of(smt_types::Domain::Object, &number).0);
        let stray = if number.is_multiple_of(2) {
            message(nobody, 5, &(0,))
        } else {
            credit(nobody, 1, Content::default())
        };
        Credit { payer: trader, ..stray }
    };
    let strays: Vec<Credit> = (0..1_000).map(stray).collect();
    let position = world.live.ran;
    let ran =
        world.bring(&[strays.clone(), vec![credit(trader, 100, Content::default())]].concat());
    assert!(
        world.live.ran - position <= 4,
        "the payment behind them takes {} entries",
        world.live.ran - position
    );
    let returns: Vec<Credit> = strays
        .iter()
        .map(|stray| stray.refused("unknown_object", "there is no such object"))
        .collect();
    assert!(ran.iter().flat_map(|ran| &ran.outputs.sent).take(1_000).eq(&returns));
    assert_eq!((world.counts(trader)[0], world.live.states.len()), (100, rows));
}

#[test]
fn an_object_spends_what_it_has_received_and_no_more() {
    let mut world = World::new(Rules::OBJECTS);
    let trader = world.trader();
    world.live.apply(queue::arrivals(Epoch(2), 0, &[credit(trader, 1_000, Content::default())]));
    assert_eq!(
        kind(&world.try_call(ANN, trader, 3, &(bytes(&PAYER.0), 51, 0))),
        "insufficient_funds"
    );
    assert_eq!(kind(&world.try_call(ANN, trader, 3, &(bytes(&trader.0), 1, 0))), "bad_payment");
    assert_eq!(kind(&world.try_call(ANN, trader, 4, &(bytes(&PAYER.0), 0))), "unknown_object");
    let asked = world.live.query(&trader, 3, &cbor(&(bytes(&PAYER.0), 1, 0)), 0, None).unwrap();
    assert_eq!(kind(&asked.outcome), "read_only");
    world.call::<()>(ANN, trader, 3, &(bytes(&PAYER.0), 50, 0));
    assert_eq!(world.counts(trader)[0], 0);
}

#[test]
fn only_a_payment_calls_the_receiver() {
    let mut world = World::new(Rules::OBJECTS);
    let (trader, other, forged) = (world.trader(), world.trader(), ((10, "", true),));
    assert_eq!(world.try_call(ANN, trader, 2, &forged).unwrap_err().cause, Cause::UnknownMethod);
    for method in [UPGRADE, 2] {
        let told = world.bring(&[message(trader, method, &forged)]).remove(0).outcome;
        assert_eq!(told.unwrap_err().cause, Cause::UnknownMethod);
        let called = world.try_call(ANN, other, 11, &(bytes(&trader.0), method)).unwrap_err();
        assert!(called.kind == "call_failed" && called.text.contains("no method"), "{called:?}");
    }
    assert_eq!(world.counts(trader)[0], 50);
}

#[test]
fn a_failed_call_undoes_the_calls_that_it_has_made_and_no_others() {
    let mut world = World::new(Rules::OBJECTS);
    let traders = [(); 3].map(|()| world.trader());
    for case in 0..64u8 {
        let ends = [case & 3, case >> 2 & 3, case >> 4];
        let before = traders.map(|trader| world.counts(trader)[0]);
        let ran = world.relay(&[0, 1, 2].map(|index| (traders[index], ends[index])));
        // All share one operation's fuel.
        let kept =
            if ends.contains(&3) { 0 } else { ends.iter().take_while(|how| **how == 0).count() };
        assert_eq!(ran.outcome.is_ok(), kept > 0, "{ends:?}");
        assert!(
            ran.outputs.sent.iter().map(|credit| &credit.payer).eq(&traders[..kept]),
            "{ends:?}"
        );
        assert!(
            ran.outputs.calls.iter().map(|call| &call.object).eq(traders[..kept].iter().skip(1)),
            "{ends:?}"
        );
        assert!(
            ran.outputs.events.iter().map(|(object, ..)| object).eq(&traders[..kept]),
            "{ends:?}"
        );
        for index in 0..3 {
            assert_eq!(
                world.counts(traders[index])[0],
                before[index] - u64::from(index < kept),
                "{ends:?}"
            );
        }
    }
    let ran = world.relay(&[(traders[0], 0), (traders[1], 0)]);
    assert_eq!(
        ran.outputs.events[1].2,
        cbor(&bytes(&traders[0].0)),
        "the second one's caller is the first"
    );
}

#[test]
fn a_chain_has_each_object_once_and_at_most_eight() {
    let mut world = World::new(Rules::OBJECTS);
    let all = [(); 9].map(|()| (world.trader(), 0));
    for (chain, kind) in [
        (&all[..8], ""),
        (&[all[0], all[0]], "reentrant"),
        (&[all[0], all[1], all[2], all[1]], "reentrant"),
        (&[all[0], (PAYER, 0)], "unknown_object"),
        (&[all[0], (super::quotas::key(ANN), 0)], "unknown_object"),
        (&[all[0], (world.live.registry, 0)], "not_allowed"),
    ] {
        assert_eq!(world.relay(chain).outcome, Ok(cbor(&kind)));
    }
    let ran = world.relay(&all);
    assert_eq!(kind(&ran.outcome), "too_deep", "no object of the chain can handle it");
    assert_eq!(ran.outputs.sent, []);
}

#[test]
fn a_call_stays_within_a_family_even_if_there_is_one_shard() {
    let mut world = World::new(Rules::OBJECTS);
    let (trader, program) = (world.trader(), bytes(&program_hash(&module("trader")).0));
    let of_bob = |answer: Outcome| Address(*answer.unwrap().last_chunk().unwrap());
    let apart = of_bob(world.registry(BOB, RegistryMethod::Create, &(&program,)));
    let near = of_bob(world.registry(
        BOB,
        RegistryMethod::Create,
        &(&program, bytes(NO_ARGUMENTS), bytes(&trader.0)),
    ));
    for (other, kind) in [(apart, "other_family"), (near, "")] {
        assert_eq!(world.relay(&[(trader, 0), (other, 0)]).outcome, Ok(cbor(&kind)));
    }
}

#[test]
fn a_watched_getter_follows_the_objects_that_it_asks() {
    let mut world = World::new(Rules::OBJECTS);
    let (one, two) = (world.trader(), world.trader());
    let ask =
        |method: u32| world.live.query(&one, 11, &cbor(&(bytes(&two.0), method)), 0, None).unwrap();
    assert_eq!(kind(&ask(9).outcome), "read_only");
    let (earlier, asked) = (world.live.clone(), ask(1));
    world.run(Vec::new());
    assert!(
        asked.outcome.is_ok() && world.live.change_log().is_unchanged(earlier.ran(), &asked.reads)
    );
    world.call::<()>(ANN, two, 3, &(bytes(&PAYER.0), 1, 0));
    assert!(!world.live.change_log().is_unchanged(earlier.ran(), &asked.reads));
}

#[test]
fn a_lying_sequencer_runs_nothing_early_twice_or_out_of_order() {
    let mut world = World::new(Rules::OBJECTS);
    let object = world.create("trader");
    world.call::<()>(ANN, object, 6, &((world.live.ran + 10) * 1_000, 1, 0));
    world.live.apply(queue::arrivals(
        Epoch(5),
        0,
        &[0, 1, 2].map(|number| message(object, 5, &(number,))),
    ));
    let lies = |epoch| {
        let calls = (0..8).rev().flat_map(|call| vec![Item::Due { object, call }; 2]);
        [Item::Deliver { epoch: Epoch(epoch) }].into_iter().chain(calls).collect()
    };
    assert_eq!(world.items(lies(4)), []);
    (0..20).for_each(|_| drop(world.items(lies(5))));
    assert_eq!((world.counts(object), world.live.scheduled(&object)), ([0, 1, 1, 0, 3, 0], 0));
    assert_eq!(
        world.live.queues(&mut Done::default()).begin(0),
        world.live.ran * 1_000_000,
        "time stays"
    );
}

#[test]
fn a_repeated_call_skips_what_it_has_missed_and_can_cancel_itself() {
    let mut world = World::new(Rules::OBJECTS);
    let trader = world.create("trader");
    world.call::<()>(ANN, trader, 8, &(10_000,));
    for (seconds, rung) in [(8, 0), (35, 1), (4, 1), (1, 2), (10, 3), (50, 3)] {
        world.live.ran += seconds;
        world.work();
        assert_eq!(world.counts(trader)[2], rung);
    }
    assert_eq!(world.live.tasks(u64::MAX, 1), []);
}

#[test]
fn scheduled_calls_have_a_bound() {
    let mut world = World::new(Rules::OBJECTS);
    let trader = world.create("trader");
    let failed = (0..500).find_map(|_| world.try_call(ANN, trader, 6, &(u64::MAX, 25, 0)).err());
    assert_eq!(
        (failed.unwrap().kind.as_str(), world.live.scheduled(&trader)),
        ("too_many_calls", 9_975)
    );
    let listed: Vec<_> =
        world.live.scheduled_calls(&trader).map(|call| (call.time_us, call.call)).collect();
    assert!(listed.len() == 9_975 && listed.is_sorted());
}

#[test]
fn payments_and_messages_wait_for_an_upgrade_which_cannot_pay() {
    let mut world = World::new(Rules::OBJECTS);
    let trader = world.trader();
    let upgrade = (bytes(&trader.0), bytes(&program_hash(&module("trader")).0));
    for (number, error) in [(0, ""), (1, "`upgrade` cannot pay, send, call or schedule")] {
        let credits = [credit(trader, 10, Content::default()), message(trader, 5, &(number,))];
        world.live.apply(queue::arrivals(Epoch(1), world.live.time_us(), &credits));
        world.items(vec![Item::Deliver { epoch: Epoch(1) }]);
        world.registry(ANN, RegistryMethod::Upgrade, &upgrade).unwrap();
        assert!(world.live.is_upgrading());
        assert_eq!(world.work().iter().filter(|ran| ran.outcome.is_ok()).count(), 2);
        assert_eq!(world.live.instance(&trader).unwrap().error, error);
    }
    assert_eq!(world.counts(trader), [60, 0, 0, 0, 2, 0]);
    // The object keeps only the error's text. Its kind shows in a call that has no shard, like that
    // of an upgrade.
    let mut call = Call::new(Context::default(), &world.live.states, MAX_FUEL);
    assert_eq!(call.invoke(trader, 1, &cbor(&NONE)).unwrap_err().kind, "in_upgrade");
}

/// Replicas execute a cut at different points of the log. Tries all that the rule cut-first allows,
/// for two cuts and any ends of their logs.
#[test]
fn cuts_and_entries_give_the_same_states_in_every_order() {
    let mut world = World::new(Rules::OBJECTS);
    let object = world.create("trader");
    let (start, first) = (world.live.states.clone(), world.live.ran);
    let credits = [credit(object, 100, Content::default()), credit(object, 11, Content::default())];
    let (due, deliver) =
        (|call| Item::Due { object, call }, |epoch| Item::Deliver { epoch: Epoch(epoch) });
    for item in [due(1), deliver(1), due(1), deliver(1), due(2), due(3), deliver(2), due(3), due(4)]
    {
        world.items(vec![item]);
    }
    let entries = &world.entries[first as usize..];
    let point = |count: usize| LogPoint { position: first + count as u64, entry: Digest::ZERO };
    // Each cut holds so many entries, and is executed after so many.
    let run = |cuts: [(usize, usize); 3]| {
        let mut objects = Objects::new(
            ShardAddress::ROOT,
            smt_types::Limits::DEVELOPMENT,
            Epoch(0),
            (Rules::OBJECTS, start.clone(), point(0)),
        )
        .unwrap();
        let execute = |((end, after), epoch)| {
            let ran = (objects.live().ran - first) as usize;
            entries[ran..after].iter().for_each(|entry| drop(objects.run(entry)));
            let sent = objects.sent(point(end));
            let mut settlement =
                objects.settle(point(end), queue::arrivals(Epoch(epoch), epoch, &credits));
            objects.enter(&mut settlement, usize::MAX);
            objects.finish(Epoch(epoch), settlement);
            (objects.parts().0, sent)
        };
        let found: Vec<_> = cuts.into_iter().zip(1..).map(execute).collect();
        assert_eq!(
            (root(&objects.live().states), objects.live().balance(&object)),
            (objects.parts().0, Amount(100))
        );
        found
    };
    for (one, two) in (0..=1).flat_map(|one| (one..=6).map(move |two| (one, two))) {
        let at_once = run([(one, one), (two, two), (9, 9)]);
        for (early, late) in
            (one..=1).flat_map(|early| (two.max(early)..=6).map(move |late| (early, late)))
        {
            assert_eq!(
                run([(one, early), (two, late), (9, 9)]),
                at_once,
                "ends {one}, {two} after {early}, {late}"
            );
        }
    }
}

#[test]
fn an_upgrade_keeps_scheduled_methods_and_a_sealed_object_has_none() {
    let mut world = World::new(Rules::OBJECTS);
    let (trader, counter) = (world.create("trader"), world.publish(&module("counter")).unwrap());
    world.call::<()>(ANN, trader, 6, &(u64::MAX, 1, 0));
    let (upgrade, seal) = ((bytes(&trader.0), bytes(&counter.0)), (bytes(&trader.0),));
    assert!(
        world
            .registry(ANN, RegistryMethod::Upgrade, &upgrade)
            .unwrap_err()
            .text
            .contains("7 is scheduled")
    );
    assert_eq!(kind(&world.registry(BOB, RegistryMethod::Seal, &seal)), "not_owner");
    world.registry(ANN, RegistryMethod::Seal, &seal).unwrap();
    assert_eq!(kind(&world.registry(ANN, RegistryMethod::Upgrade, &upgrade)), "sealed");
}

#[test]
fn a_full_state_does_not_grow_until_something_is_removed() {
    let mut world = World::new(Rules::OBJECTS);
    let table = built_in(ShardAddress::ROOT);
    world.call::<()>(ANN, table, 1, &("a", "text"));
    let rest = vec![0; (size::FREE_BYTES as usize - 1_400) / 3 * 2];
    world.live.apply(Changes::from([(full_key(&table, b"rest").into(), Some(rest.into()))]));
    assert_eq!(kind(&world.try_call(ANN, table, 1, &("b", "text"))), "state_full");
    world.call::<()>(ANN, table, 1, &("a", "same"));
    world.call::<bool>(ANN, table, 2, &("a",));
    world.call::<()>(ANN, table, 1, &("b", "text"));
}

#[test]
fn a_payment_of_an_object_costs_the_fee_and_a_message_does_not() {
    // The memory is zeros, which is the address of a key. The message goes to an object.
    let pay =
        |amount: &str| format!("(call $pay (i32.const 0) {amount} (i32.const 0) (i32.const 0))");
    let (all, most) = (pay("(call $balance)"), pay("(i64.sub (call $balance) (call $fee))"));
    let send = "(call $send (i32.const 64) (i32.const 1) (i32.const 0) (i32.const 0))";
    let methods = [(1, ""), (2, &*all), (3, &*pay("(i64.const -1)")), (4, &*most), (5, send)]
        .map(|(id, body)| (id, body.to_owned()));
    let more = smt_attacks::data(64, &Address::of_object([1; 32]).0);
    let source = smt_attacks::Source {
        methods: methods.into(),
        more,
        receiver: Some(1),
        ..smt_attacks::Source::new(&[])
    };
    let mut world = World::new(Rules::OBJECTS);
    let program = world.publish(&source.module()).unwrap();
    let answer = world.registry(ANN, RegistryMethod::Create, &(bytes(&program.0),)).unwrap();
    let object = Address(answer[2..].try_into().unwrap());
    world.bring(&[credit(object, 100, Content::default())]);

    world.live.limits = smt_types::Limits::PUBLIC;
    world.endow();
    world.live.apply(
        [(size::quota_key(&object), size::row(&Quota { units: 1, ..Quota::default() }))].into(),
    );
    for method in [2, 3] {
        assert_eq!(kind(&world.try_call(ANN, object, method, &NONE)), "insufficient_funds");
    }
    for (method, amount) in [(4, 90), (5, 0)] {
        let signed = world.sign(ANN, object, method, &NONE);
        let [sent] = &world.items(vec![Item::Operation(signed)]).remove(0).outputs.sent[..] else {
            panic!()
        };
        assert_eq!((sent.amount, world.live.balance(&object)), (Amount(amount), Amount::ZERO));
    }
}
