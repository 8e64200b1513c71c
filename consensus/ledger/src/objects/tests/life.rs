//! How objects begin and end, and scheduled calls that fail. A [`Market`] audits money and storage
//! after every entry.

use super::quotas::{Market, NONE, PRICES, key, kind};
use super::*;
use smt_attacks::{Source, data};
use smt_types::Prices;

const OPEN_TWO: u32 = 1;
const TICK: u32 = 2;
const CLOSE: u32 = 4;
const CLOSE_AND_FAIL: u32 = 5;
const CLOSE_TWICE: u32 = 6;

/// Creates an object of the same program.
const CREATE: &str = "(call $registry (i32.const 0)) (call $program (i32.const 67))
    (local.set $i (call $invoke (i32.const 0) (i32.const 3) (i32.const 64) (i32.const 35)))";

/// Fetches the result of `invoke` to 200, and passes a refusal on.
const TRY: &str = "(call $arguments (i32.const 200))
    (if (i32.load8_u (i32.const 200)) (then (call $answer (i32.const 201) (local.get $i)) (return \
                   (i32.const 1))))";

const EACH_SECOND: &str = "(drop (call $schedule (i64.const 0) (i64.const 1000) (i32.const 2) \
                           (i32.const 0) (i32.const 0)))";

/// Stores its caller, its seed and its arguments, in an entry that takes a second unit.
const REMEMBER: &str = "(call $caller (i32.const 1000)) (call $seed (i32.const 1032)) (call \
                        $arguments (i32.const 1064))
    (call $write (i32.const 64) (i32.const 1) (i32.const 1000) (i32.const 40000))";

/// A program that creates objects of itself. Its tick fails while it has no money.
fn lobby(init: &str) -> Vec<u8> {
    let open = |to: u32| {
        format!("{CREATE} {TRY} (memory.copy (i32.const {to}) (i32.const 203) (i32.const 32))")
    };
    let open_two = open(900) + &open(932) + "(call $answer (i32.const 900) (i32.const 64))";
    let close = format!(
        "(local.set $i (call $invoke (i32.const 900) (i32.const 4) (i32.const 0) (i32.const 0))) \
         {TRY}"
    );
    let close_twice = open(900) + &close + "(call $log (i32.const 65) (i32.const 1))" + &close;
    let methods = [
        (INIT, init),
        (OPEN_TWO, &open_two),
        (TICK, "(if (i64.eqz (call $balance)) (then unreachable))"),
        (3, ""),
        (CLOSE, "(call $destroy)"),
        (CLOSE_AND_FAIL, "(call $destroy) unreachable"),
        (CLOSE_TWICE, &close_twice),
    ];
    Source { receiver: Some(3), more: data(64, &[0x81, 0x58, 32]), ..Source::new(&methods) }
        .module()
}

fn published(prices: Option<Prices>, module: &[u8]) -> Market {
    let mut market = Market::new(prices);
    market.fund(key(ANN), 30);
    market.publish(ANN, module).unwrap();
    market
}

fn opened(prices: Option<Prices>, init: &str) -> (Market, Address) {
    let mut market = published(prices, &lobby(init));
    let object = market.create(ANN, &lobby(init)).unwrap();
    (market, object)
}

impl Market {
    fn open_two(&mut self, lobby: Address) -> [Address; 2] {
        let answer = self.call(BOB, lobby, OPEN_TWO, &NONE).unwrap();
        [answer.first_chunk(), answer.last_chunk()].map(|address| Address(*address.unwrap()))
    }

    fn remembered(&self, object: &Address) -> Vec<u8> {
        self.world.live.entries(object, &[], 1).remove(0).1
    }

    /// In which of the next seconds a call runs.
    fn runs(&mut self, seconds: u64) -> Vec<u64> {
        (1..=seconds).filter(|_| self.step()).collect()
    }
}

#[test]
fn init_runs_once_with_its_arguments_and_gets_the_storage_that_it_needs() {
    let create = |module: &[u8]| {
        let mut market = published(Some(PRICES), module);
        (
            market.registry(
                ANN,
                RegistryMethod::Create,
                &(bytes(&program_hash(module).0), bytes(&[0x81, 7])),
            ),
            market,
        )
    };
    let (answer, mut market) = create(&lobby(REMEMBER));
    let object = Address(*answer.unwrap().last_chunk().unwrap());
    let stored = market.remembered(&object);
    assert!(stored[..32] == key(ANN).0 && stored[64..66] == [0x81, 7]);
    assert_eq!([object, key(ANN)].map(|holder| market.world.live.units(&holder)), [2, 28]);
    assert_eq!(market.call(ANN, object, INIT, &NONE).unwrap_err().cause, Cause::UnknownMethod);
    assert_eq!(create(&Source::new(&[]).module()).0.unwrap_err().cause, Cause::InvalidArguments);
}

#[test]
fn an_init_that_fails_leaves_nothing() {
    for (end, words) in [
        ("unreachable", "unreachable"),
        ("(loop (br 0))", "its 10,000,000 fuel"),
        ("(call $destroy)", "cannot destroy"),
        (&[CREATE, TRY].concat(), "cannot create"),
    ] {
        let module = lobby(&[REMEMBER, EACH_SECOND, end].concat());
        let mut market = published(Some(PRICES), &module);
        let failure = market.create(ANN, &module).unwrap_err();
        assert!(failure.text.contains(words), "{failure:?}");
        assert!(!market.step() && market.world.live.units(&key(ANN)) == 30);
        market
            .registry(ANN, RegistryMethod::RemoveProgram, &(bytes(&program_hash(&module).0),))
            .unwrap();
    }
}

#[test]
fn strangers_use_up_only_the_lobbys_own_units_and_those_come_back() {
    let (mut market, lobby) = opened(Some(PRICES), REMEMBER);
    market.fund(lobby, 9);
    let (quota, tables) = (market.world.live.quota(&lobby), market.open_two(lobby));
    let [one, two] = tables.map(|table| market.remembered(&table));
    assert!(tables[0] != tables[1] && one[..32] == lobby.0 && one[32..64] != two[32..64]);
    assert_eq!(market.world.live.instance(&tables[0]).unwrap().owner, key(ANN));
    assert_eq!(kind(market.call(BOB, lobby, OPEN_TWO, &NONE)), "too_few_units");
    assert_eq!([lobby, key(ANN)].map(|holder| market.world.live.units(&holder)), [5, 28]);
    tables.iter().for_each(|table| drop(market.call(BOB, *table, CLOSE, &NONE)));
    market.work();
    assert_eq!(market.world.live.quota(&lobby), quota);

    market.registry(ANN, RegistryMethod::Seal, &(bytes(&lobby.0),)).unwrap();
    let [one, two] = market.open_two(lobby);
    assert!(!tables.contains(&one) && market.world.live.instance(&one).unwrap().is_sealed);
    for object in [lobby, one, two] {
        market.call(BOB, object, CLOSE, &NONE).unwrap();
    }
    market.work();
    assert_eq!(market.world.live.units(&key(ANN)), market.world.live.units_in_use());
}

#[test]
fn getters_create_and_destroy_nothing() {
    let mut trial = Trial::default();
    let lobby = trial.publish(&lobby("")).and_then(|program| trial.create(&program)).unwrap();
    for method in [OPEN_TWO, CLOSE] {
        assert_eq!(
            kind(trial.live.query(&lobby, method, &[], 0, None).unwrap().outcome),
            "read_only"
        );
    }
}

#[test]
fn an_operation_sees_at_once_what_it_has_created_and_destroyed() {
    let (mut market, lobby) = opened(None, "");
    let ran = market
        .items(vec![Item::Operation(market.world.sign(BOB, lobby, CLOSE_TWICE, &NONE))])
        .remove(0);
    assert_eq!((ran.outputs.log.as_str(), kind(ran.outcome).as_str()), ("X\n", "unknown_object"));
}

#[test]
fn a_founded_object_gets_the_balances_of_its_destroyed_descendants() {
    let mut market = published(None, &lobby(""));
    let terms = (bytes(&program_hash(&lobby("")).0), bytes(NO_ARGUMENTS), 0u64);
    let answer = market.registry(ANN, RegistryMethod::Found, &terms).unwrap();
    let founded = Address(*answer.last_chunk().unwrap());
    let [child, _] = market.open_two(founded);
    let [grandchild, _] = market.open_two(child);
    for object in [child, grandchild] {
        market.bring(object, 3, "", 1);
        market.work();
        market.paid.clear();
        market.call(BOB, object, CLOSE, &NONE).unwrap();
        assert_eq!(market.paid, [(founded, 3)]);
        market.work();
    }
}

#[test]
fn a_founded_object_gets_the_deposit_of_a_grandchild_that_outlives_its_creator() {
    let mut market = published(Some(PRICES), &lobby(""));
    let terms = (bytes(&program_hash(&lobby("")).0), bytes(NO_ARGUMENTS), 1_000_000_000u64);
    let answer = market.registry(ANN, RegistryMethod::Found, &terms).unwrap();
    let founded = Address(*answer.last_chunk().unwrap());
    market.fund(founded, 20);
    let [child, _] = market.open_two(founded);
    market.fund(child, 20);
    let [grandchild, _] = market.open_two(child);
    let deposit = |market: &Market, holder: Address| market.world.live.quota(&holder).deposit.0;
    let all: u64 = [founded, child, grandchild].map(|holder| deposit(&market, holder)).iter().sum();
    for object in [child, grandchild] {
        market.call(BOB, object, CLOSE, &NONE).unwrap();
        market.work();
    }
    assert_eq!(deposit(&market, founded), all);
}

#[test]
fn balance_and_deposit_reach_a_key_if_the_owning_object_ends_before_they_arrive() {
    for owner_ends_first in [true, false] {
        let (mut market, owner) = opened(Some(PRICES), "");
        let object = market.create(ANN, &lobby("")).unwrap();
        market.fund(object, 8);
        let hand_over = (bytes(&object.0), bytes(&owner.0));
        market.registry(ANN, RegistryMethod::HandOver, &hand_over).unwrap();
        market.bring(object, 3, "", 1);
        market.work();
        market.paid.clear();
        for ending in if owner_ends_first { [owner, object] } else { [object, owner] } {
            market.call(BOB, ending, CLOSE, &NONE).unwrap();
            market.work();
        }
        market.settle();
        assert_eq!(market.paid, [(owner, 3), (key(ANN), 3)]);
        assert_eq!(market.world.live.units(&key(ANN)), market.world.live.units_in_use());
    }
}

#[test]
fn a_balance_in_transit_reaches_the_buyer_of_the_owning_object() {
    let (mut market, owner) = opened(Some(PRICES), "");
    let object = market.create(ANN, &lobby("")).unwrap();
    for (given, to) in [(object, owner), (owner, key(BOB))] {
        market.fund(given, 8);
        market.registry(ANN, RegistryMethod::HandOver, &(bytes(&given.0), bytes(&to.0))).unwrap();
    }
    market.bring(object, 3, "", 1);
    market.work();
    market.paid.clear();
    for ending in [object, owner] {
        market.call(BOB, ending, CLOSE, &NONE).unwrap();
        market.work();
    }
    market.settle();
    assert_eq!(market.paid, [(owner, 3), (key(BOB), 3)]);
}

#[test]
fn the_buyer_of_an_object_inherits_from_all_that_it_owns_in_any_order_of_their_ends() {
    for order in [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]] {
        let (mut market, top) = opened(Some(PRICES), "");
        let [middle, bottom] = [(); 2].map(|()| market.create(ANN, &lobby("")).unwrap());
        for (given, to) in [(bottom, middle), (middle, top), (top, key(BOB))] {
            market.fund(given, 8);
            let hand_over = (bytes(&given.0), bytes(&to.0));
            market.registry(ANN, RegistryMethod::HandOver, &hand_over).unwrap();
        }
        market.bring(bottom, 3, "", 1);
        market.work();
        market.paid.clear();
        for ending in order.map(|place| [top, middle, bottom][place]) {
            market.call(BOB, ending, CLOSE, &NONE).unwrap();
            market.work();
            market.settle();
        }
        market.paid.retain(|(payee, _)| !payee.is_object());
        assert_eq!(market.paid, [(key(BOB), 3)], "{order:?}");
        assert_eq!(market.world.live.units(&key(BOB)), 24, "{order:?}");
    }
}

#[test]
fn objects_cannot_own_each_other() {
    let (mut market, one) = opened(None, "");
    let other = market.create(ANN, &lobby("")).unwrap();
    let mut hand_over = |given: Address, to: Address| {
        market.registry(ANN, RegistryMethod::HandOver, &(bytes(&given.0), bytes(&to.0)))
    };
    hand_over(one, other).unwrap();
    assert!(hand_over(other, one).unwrap_err().text.contains("cannot own itself"));
}

#[test]
fn a_destroyed_object_leaves_no_money_and_no_row() {
    for prices in [Some(PRICES), None] {
        let (mut market, object) = opened(prices, &[REMEMBER, &EACH_SECOND.repeat(70)].concat());
        market.bring(object, 3, "", 1);
        market.runs(3);
        market.bring(object, 20, "", 5);
        market.items(vec![Item::Deliver { epoch: Epoch(u64::MAX) }]);
        assert!(
            market.call(BOB, object, CLOSE_AND_FAIL, &NONE).is_err()
                && market.world.live.has(&object)
        );
        market.paid.clear();
        market.call(BOB, object, CLOSE, &NONE).unwrap();
        assert!(!market.world.live.has(&object));
        market.work();
        assert_eq!(market.paid, [3, 20, 20, 20, 20, 20].map(|amount| (key(ANN), amount)));
        assert_eq!(market.accounts[&object], 0);
        // The lanes expire.
        market.world.live.ran += 1_000;
        market.step();
        assert!(
            !market.world.live.all().any(|(key, _)| key.windows(32).any(|part| part == object.0))
        );
    }
}

#[test]
fn a_repeated_call_that_fails_backs_off_until_it_succeeds_or_its_program_changes() {
    let (mut market, object) = opened(Some(PRICES), EACH_SECOND);
    assert_eq!(market.runs(190), [1, 2, 4, 8, 16, 32, 64, 124, 184]);
    let (Failing { method, failures, failure, .. }, next_us) =
        market.world.live.failing(&object).unwrap();
    assert_eq!((method, failures, failure.cause), (TICK, 9, Cause::Trapped));
    assert_eq!(next_us, Some(market.world.live.time_us() + 54_000_000));
    market.upgrade(ANN, object, &lobby(EACH_SECOND)).unwrap();
    assert_eq!(market.runs(8), [1, 2, 4, 8]);
    market.bring(object, 1, "", 1);
    assert_eq!(market.runs(11), [1, 2, 8, 9, 10, 11], "the payment takes two entries");
    assert_eq!(market.world.live.failing(&object), None);
}

#[test]
fn a_repeated_call_of_the_sdk_ends_once_an_upgrade_has_removed_its_method() {
    let init = EACH_SECOND.replace("(i32.const 2)", "(i32.const 0xFFFFFF03)");
    let module = Source::new(&[(INIT, &init), (0xFFFF_FF03, "")]).module();
    let mut market = published(Some(PRICES), &module);
    let object = market.create(ANN, &module).unwrap();
    assert!(!market.runs(3).is_empty());
    market.publish(ANN, &lobby("")).unwrap();
    market.upgrade(ANN, object, &lobby("")).unwrap();
    market.runs(3);
    assert!(market.runs(70).is_empty());
    assert_eq!(market.world.live.failing(&object), None);
}
