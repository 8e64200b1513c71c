//! Messages, their replies, and objects as owners. The program is `sdk/fixtures/trader`, and a
//! [`Market`] audits the books after every entry.

use super::quotas::{Market, NONE, PRICES, key, kind};
use super::*;
use smt_attacks::{Source, data};
use smt_types::credit::{Content, Credit};
use smt_types::payment::call_memo;
use smt_types::registry::RETRY;
use smt_types::{Amount, PaymentId};

const OFFER: u32 = 13;
const TAKE: u32 = 14;
const FLOOD: u32 = 16;
const QUIT: u32 = 18;

impl Market {
    /// A cut brings all that objects have sent to each other.
    fn post(&mut self) {
        let credits: Vec<Credit> =
            self.outbox.extract_if(.., |credit| credit.payee.is_object()).collect();
        credits
            .iter()
            .for_each(|credit| *self.accounts.entry(credit.payee).or_default() += credit.amount.0);
        self.world.live.apply(queue::arrivals(
            Epoch(self.world.live.ran),
            self.world.live.time_us(),
            &credits,
        ));
    }

    /// Runs cuts and calls until nothing is on its way.
    pub(super) fn settle(&mut self) {
        while self.outbox.iter().any(|credit| credit.payee.is_object()) {
            self.post();
            self.work();
        }
    }

    /// Ann calls a method with money. Returns the amount of the reply, and the word of its refusal.
    fn call_paying(
        &mut self,
        payee: Address,
        amount: u64,
        method: u32,
        arguments: &impl Serialize,
    ) -> (u64, String) {
        let (payment, content) =
            (PaymentId(Digest::ZERO), Content::Memo(call_memo(method, &cbor(arguments)).unwrap()));
        self.outbox = vec![Credit {
            payer: key(ANN),
            seq: Seq(0),
            payment,
            payee,
            amount: Amount(amount),
            content,
        }];
        self.settle();
        let [reply] = &self.outbox[..] else { panic!("{:?}", self.outbox) };
        assert_eq!((reply.payment, reply.payer, reply.payee), (payment.reply(), payee, key(ANN)));
        (reply.amount.0, reply.outcome().unwrap().err().unwrap_or_default().0)
    }

    fn offer(&mut self, from: Address, to: Address, there: u8, back: u8) -> Outcome {
        self.call(ANN, from, OFFER, &(bytes(&to.0), 100, there, back))
    }

    fn held(&self, object: Address) -> (u64, u32) {
        (self.world.live.balance(&object).0, self.world.live.pending(&object))
    }

    fn hand_over(&mut self, caller: u8, object: Address, owner: Address) -> String {
        kind(self.registry(caller, RegistryMethod::HandOver, &(bytes(&object.0), bytes(&owner.0))))
    }
}

/// Two traders of one unit each. The first has 1,000.
fn traders() -> (Market, [Address; 2]) {
    let mut market = Market::new(Some(PRICES));
    market.fund(key(ANN), 64);
    market.publish(ANN, &module("trader")).unwrap();
    let traders = [(); 2].map(|()| market.create(ANN, &module("trader")).unwrap());
    assert_eq!(market.call_paying(traders[0], 1_000, TAKE, &(0,)), (0, String::new()));
    (market, traders)
}

#[test]
fn the_money_of_a_call_stays_only_if_a_payable_method_succeeds() {
    let (mut market, [trader, _]) = traders();
    let nobody = Address::of_object([1; 32]);
    for (object, method, how, word) in [
        (trader, TAKE, 1, "on_request"),
        (trader, TAKE, 2, "panicked"),
        (trader, TAKE, 3, "out_of_fuel"),
        (trader, TAKE, 256, "invalid_arguments"),
        (trader, 5, 0, "not_payable"),
        (trader, 2, 0, "unknown_method"),
        (trader, 15, 0, "unknown_method"),
        (trader, UPGRADE, 0, "unknown_method"),
        (trader, RETRY, 0, "unknown_method"),
        (market.world.live.registry, 3, 0, "not_payable"),
        (nobody, TAKE, 0, "unknown_object"),
    ] {
        assert_eq!(market.call_paying(object, 7, method, &(how,)), (7, word.to_owned()));
    }
    assert_eq!(market.held(trader), (1_000, 0));
}

#[test]
fn a_long_answer_fails_its_message_and_changes_nothing() {
    let (mut market, _) = traders();
    let body = "(call $write (i32.const 0) (i32.const 1) (i32.const 0) (i32.const 1)) (call \
                $answer (i32.const 0) (i32.const 1025))";
    let module =
        Source { receiver: Some(1), more: data(0, b"key"), ..Source::new(&[(1, body)]) }.module();
    market.publish(ANN, &module).unwrap();
    let object = market.create(ANN, &module).unwrap();
    market.bring(object, 5, "", 1);
    market.work();
    assert_eq!(market.outbox.pop().unwrap().outcome().unwrap().unwrap_err().0, "answer_too_long");
    assert_eq!(
        (market.held(object), market.world.live.entries(&object, &[], 9).len()),
        ((0, 0), 0)
    );
}

#[test]
fn a_sender_whose_quota_is_full_is_refused_at_once_and_still_gets_every_reply() {
    let (mut market, [one, two]) = traders();
    market.offer(one, two, 1, 0).unwrap();
    let sent =
        (0..30).take_while(|_| market.call(ANN, one, FLOOD, &(bytes(&two.0), 1)).is_ok()).count();
    assert!((10..16).contains(&sent), "{sent} messages fit into a unit");
    assert_eq!(kind(market.offer(one, two, 0, 0)), "state_full");
    market.settle();
    assert_eq!((market.held(one), market.world.live.usage(&one).messages), ((990, 0), 0));
}

#[test]
fn a_failed_reply_keeps_its_money_blocks_nothing_and_runs_again_for_anybody() {
    let (mut market, [one, two]) = traders();
    market.offer(one, two, 1, 1).unwrap();
    market.offer(one, two, 0, 0).unwrap();
    assert_eq!(kind(market.call(BOB, one, RETRY, &(0,))), "no_failed_reply");
    market.settle();
    assert_eq!([one, two].map(|trader| market.held(trader)), [(780, 1), (100, 0)]);
    assert_eq!(kind(market.call(BOB, one, RETRY, &(0,))), "on_request");

    // The object can neither end nor drop the method.
    assert_eq!(
        [market.call(ANN, one, QUIT, &NONE), market.remove(ANN, one)].map(kind),
        ["pending"; 2]
    );
    market.publish(ANN, &Source::new(&[]).module()).unwrap();
    assert!(
        market
            .upgrade(ANN, one, &Source::new(&[]).module())
            .unwrap_err()
            .text
            .contains("keep method 15")
    );

    // The method succeeds once the balance is odd.
    market.call_paying(one, 1, TAKE, &(0,));
    market.call(BOB, one, RETRY, &(0,)).unwrap();
    assert_eq!(
        (kind(market.call(BOB, one, RETRY, &(0,))), market.held(one)),
        ("no_failed_reply".to_owned(), (881, 0))
    );
}

#[test]
fn money_that_comes_back_without_a_method_for_it_stays_even_if_the_receiver_fails() {
    let (mut market, [_, trader]) = traders();
    // The receiver pays 1 to the trader, who refuses that amount. It traps when the money comes
    // back, because its arguments then end with `true`.
    let body = "(call $arguments (i32.const 64)) (if (i32.eq (i32.load8_u offset=63 (local.get \
                1)) (i32.const 0xf5)) (then unreachable))
        (call $pay (i32.const 0) (i64.const 1) (i32.const 0) (i32.const 0))";
    let module =
        Source { receiver: Some(1), more: data(0, &trader.0), ..Source::new(&[(1, body)]) }
            .module();
    market.publish(ANN, &module).unwrap();
    let bank = market.create(ANN, &module).unwrap();
    market.bring(bank, 100, "", 1);
    market.work();
    assert_eq!(market.held(bank), (89, 1));
    market.settle();
    assert_eq!(market.held(bank), (90, 0));
}

#[test]
fn a_message_expires_after_a_minute_also_during_an_upgrade_and_a_reply_never_does() {
    for is_upgraded in [false, true] {
        let (mut market, [one, two]) = traders();
        market.offer(one, two, 0, 0).unwrap();
        market.post();
        market.items(vec![Item::Deliver { epoch: Epoch(u64::MAX) }]);
        if is_upgraded {
            market.upgrade(ANN, two, &module("trader")).unwrap();
        }
        market.world.live.ran += 60;
        // This takes no turn of the receiver, so nothing in its queue can delay it.
        let first =
            market.world.live.tasks(market.world.live.ran * 1_000_000 + 1_000_000, 0).remove(0);
        market.items(vec![first.item]);
        assert_eq!(market.outbox.last().unwrap().outcome().unwrap().unwrap_err().0, "expired");
        market.post();
        market.world.live.ran += 1_000_000;
        market.work();
        assert_eq!([one, two].map(|trader| market.held(trader)), [(990, 0), (0, 0)]);
    }
}

#[test]
fn only_the_receiver_of_a_message_can_answer_it_and_only_once() {
    let (mut market, [one, two]) = traders();
    market.offer(one, two, 0, 0).unwrap();
    let message = market.outbox.pop().unwrap();
    let forged = message.reply(Amount::ZERO, Content::refusal("forged", ""));
    market.outbox = vec![
        Credit { payer: one, ..forged.clone() },
        Credit { payment: message.payment, ..forged.clone() },
    ];
    market.settle();
    assert_eq!(market.held(one), (890, 1));
    market.outbox = vec![message];
    market.settle();
    market.outbox = vec![forged];
    market.settle();
    let (counts, _): ([u64; 8], u64) = market.world.read(one, 1, &NONE);
    assert_eq!((market.held(one), counts[5]), ((890, 0), 0));
}

#[test]
fn messages_behind_an_objects_last_call_are_refused() {
    let (mut market, [one, _]) = traders();
    market.fund(one, 2);
    market.call(ANN, one, 17, &NONE).unwrap();
    market.settle();
    // Both payments have cost a fee, and the first one has gone to the owner.
    assert_eq!((market.held(one), market.paid.contains(&(key(ANN), 2))), ((978, 0), true));
}

#[test]
fn an_owner_hands_an_object_to_a_key_or_to_an_object_that_manages_it_with_messages() {
    let (mut market, [trader, _]) = traders();
    // Its methods pass their arguments to the registry: with a message to `release` or `hand_over`,
    // or with a call of `seal`.
    let pass = |how: &str, method| {
        format!(
            "(call $registry (i32.const 0)) (call $arguments (i32.const 64)) ({how} (i32.const 0) \
             (i32.const {method}) (i32.const 64) (local.get 1))"
        )
    };
    let methods = [
        (1, pass("call $send", 8)),
        (2, pass("call $send", 12)),
        (3, format!("(drop {})", pass("call $invoke", 6))),
    ];
    let module = Source { methods: methods.into(), ..Source::new(&[]) }.module();
    market.publish(ANN, &module).unwrap();
    let council = market.create(ANN, &module).unwrap();
    // An object that is handed over pays for its program.
    let needed =
        units_for(program_cost(smt_fixtures::module("trader").len()) + OBJECT_BYTES + 4_096);
    market.fund(trader, needed + 2);

    assert!(
        market
            .registry(ANN, RegistryMethod::HandOver, &(bytes(&trader.0), bytes(&[0; 32])))
            .is_err()
    );
    assert_eq!(market.hand_over(ANN, trader, Address::of_object([1; 32])), "other_family");
    assert!(
        market
            .registry(ANN, RegistryMethod::HandOver, &(bytes(&trader.0), bytes(&trader.0)))
            .is_err()
    );
    assert_eq!(market.hand_over(ANN, trader, key(BOB)), "");
    assert_eq!(
        [market.hand_over(ANN, trader, key(ANN)), kind(market.release(ANN, trader, 1))],
        ["not_owner"; 2]
    );
    assert_eq!(market.hand_over(BOB, trader, council), "", "the new owner needs no quota");

    market.call(BOB, council, 3, &(bytes(&trader.0),)).unwrap();
    market.call(BOB, council, 1, &(bytes(&trader.0), 2)).unwrap();
    market.call(BOB, council, 2, &(bytes(&trader.0), bytes(&key(ANN).0))).unwrap();
    market.settle();
    let instance = market.world.live.instance(&trader).unwrap();
    assert_eq!(
        (instance.owner, instance.is_sealed, market.world.live.units(&trader)),
        (key(ANN), false, needed)
    );
    assert!(matches!(market.held(council), (1.., 0)), "the deposit has come with the reply");
}
