//! The registry's methods `found` and `storage`. A [`Market`] audits money and storage after every
//! entry.

use super::quotas::{Market, NONE, PRICES, key, kind};
use super::*;
use smt_attacks::Source;
use smt_types::Prices;
use smt_types::gas::Rates;
use smt_types::limits::UNIT_BYTES;

const NOTHING: u32 = 1;
const DESTROY: u32 = 2;
/// These pass their arguments on to the registry.
const CALL_STORAGE: u32 = 3;
const CALL_FOUND: u32 = 4;
const SEND_FOUND: u32 = 5;

const GUESTS: u64 = 7;

/// Its `init` stores its caller and its arguments.
fn program() -> Vec<u8> {
    let init = "(call $caller (i32.const 1000)) (call $arguments (i32.const 1032))
        (call $write (i32.const 1032) (i32.const 1) (i32.const 1000) (i32.const 34))";
    let prepare = "(call $registry (i32.const 0)) (call $arguments (i32.const 100))";
    let call = |method: u32, length: u32| {
        format!(
            "{prepare} (local.set $i (call $invoke (i32.const 0) (i32.const {method}) (i32.const \
             100) (i32.const {length})))
             (call $arguments (i32.const 200)) (call $answer (i32.const 201) (i32.sub (local.get \
             $i) (i32.const 1)))
             (if (i32.load8_u (i32.const 200)) (then (return (i32.const 1))))"
        )
    };
    let send = format!(
        "{prepare} (call $send (i32.const 0) (i32.const 16) (i32.const 100) (i32.const 39))"
    );
    let (storage, found) = (call(17, 35), call(16, 39));
    let methods = [
        (INIT, init),
        (NOTHING, ""),
        (DESTROY, "(call $destroy)"),
        (CALL_STORAGE, &storage),
        (CALL_FOUND, &found),
        (SEND_FOUND, &send),
    ];
    Source::new(&methods).module()
}

/// Ann has published the program. Callers pay for their calls, so objects have only the gas and the
/// rates that a test gives them.
fn published(prices: Option<Prices>) -> Market {
    let mut market = Market::new(prices);
    [ANN, BOB].into_iter().for_each(|user| market.fund(key(user), 20));
    market.publish(ANN, &program()).unwrap();
    *market.accounts.entry(market.world.live.registry).or_default() +=
        market.world.endowed.take().unwrap();
    market.world.payer = Payer::Caller;
    market
}

fn terms(argument: u8, guests: u64) -> (Value, Value, u64) {
    (bytes(&program_hash(&program()).0), bytes(&[0x81, argument]), guests)
}

fn found(market: &mut Market, founder: u8, terms: &impl Serialize) -> Result<Address, String> {
    let answer =
        market.registry(founder, RegistryMethod::Found, terms).map_err(|failure| failure.kind)?;
    Ok(Address(*answer.last_chunk().unwrap()))
}

#[test]
fn the_address_follows_from_the_terms_and_is_founded_once() {
    let name = program_hash(&program());
    let address = founded_address(ShardAddress::ROOT, &name, &[0x81, 1], GUESTS);
    for (prices, founder) in [(Some(PRICES), ANN), (Some(PRICES), BOB), (None, BOB)] {
        let mut market = published(prices);
        assert_eq!(found(&mut market, founder, &terms(1, GUESTS)), Ok(address));
        let state = market.world.live.entries(&address, &[], usize::MAX);
        assert_eq!(state[0].1, [&key(founder).0[..], &[0x81, 1]].concat());
        let rates =
            prices.map_or_else(Rates::default, |_| Rates { guests: GUESTS, ..Rates::default() });
        assert_eq!(market.world.live.gas(&address).rates, rates);
        for caller in [ANN, BOB] {
            assert_eq!(found(&mut market, caller, &terms(1, GUESTS)).unwrap_err(), "exists");
        }
        assert_eq!(market.world.live.entries(&address, &[], usize::MAX), state);
        for other in [terms(2, GUESTS), terms(1, GUESTS + 1)] {
            assert_ne!(found(&mut market, BOB, &other).unwrap(), address);
        }
    }
    assert_ne!(founded_address(ShardAddress::ROOT, &Digest::ZERO, &[0x81, 1], GUESTS), address);
    for shard in (0..=2).flat_map(ShardAddress::all) {
        let address = founded_address(shard, &name, &[0x81, 1], GUESTS);
        assert!(address.is_object() && shard.contains(&address));
    }
}

#[test]
fn a_founding_that_fails_leaves_the_address_free() {
    let mut market = published(Some(PRICES));
    let unknown = (bytes(&[9; 32]), bytes(NO_ARGUMENTS), GUESTS);
    assert_eq!(found(&mut market, BOB, &unknown).unwrap_err(), "unknown_program");
    market.release(BOB, key(BOB), 19).unwrap();
    assert_eq!(found(&mut market, BOB, &terms(1, GUESTS)).unwrap_err(), "too_few_units");
    found(&mut market, ANN, &terms(1, GUESTS)).unwrap();
}

#[test]
fn nobody_has_power_over_a_founded_object_not_even_itself() {
    let mut market = published(Some(PRICES));
    let object = found(&mut market, BOB, &terms(1, GUESTS)).unwrap();
    market.fund(object, 30);
    market.pay(5_000, &gas_memo(&object));
    let standing = |market: &Market| {
        let live = &market.world.live;
        (live.instance(&object).unwrap(), live.quota(&object), live.gas(&object))
    };
    let (before, name) = (standing(&market), bytes(&object.0));
    assert!(before.0.is_sealed && before.1.units == 30 && before.2.balance > 0);
    for caller in [ANN, BOB] {
        let attempts = [
            market.upgrade(caller, object, &program()),
            market.remove(caller, object),
            market.release(caller, object, 1),
            market.registry(caller, RegistryMethod::ReleaseGas, &(&name,)),
            market.registry(caller, RegistryMethod::HandOver, &(&name, bytes(&key(caller).0))),
            market.registry(caller, RegistryMethod::SetRates, &(&name, GUESTS, GUESTS + 1)),
            market.registry(caller, RegistryMethod::Seal, &(&name,)),
        ];
        assert_eq!(attempts.map(kind), ["not_owner"; 7]);
        assert_eq!(kind(market.call(caller, object, DESTROY, &NONE)), "not_allowed");
        assert_eq!(
            market.call(caller, object, INIT, &NONE).unwrap_err().cause,
            Cause::UnknownMethod
        );
    }
    market.work();
    assert_eq!(standing(&market), before);
}

#[test]
fn a_founded_object_pays_for_its_program_even_if_its_publisher_founds_it() {
    let mut market = published(Some(PRICES));
    let object = found(&mut market, ANN, &terms(1, GUESTS)).unwrap();
    let (usage, units) =
        (market.world.live.usage(&object).bytes(), market.world.live.quota(&object).units);
    assert!(usage > program_cost(program().len()) + OBJECT_BYTES && units == units_for(usage));
    market
        .registry(ANN, RegistryMethod::RemoveProgram, &(bytes(&program_hash(&program()).0),))
        .unwrap();
    market.release(ANN, key(ANN), 20 - units).unwrap();
    assert_eq!(market.world.live.quota(&key(ANN)).units, 0);
    market.call(BOB, object, NOTHING, &NONE).unwrap();
}

#[test]
fn an_object_founds_nothing_by_call_or_by_message() {
    let mut market = published(None);
    let object = found(&mut market, ANN, &terms(1, GUESTS)).unwrap();
    assert_eq!(cbor(&terms(2, GUESTS)).len(), 39);
    assert_eq!(kind(market.call(ANN, object, CALL_FOUND, &terms(2, GUESTS))), "not_allowed");
    market.outbox.clear();
    market.call(ANN, object, SEND_FOUND, &terms(2, GUESTS)).unwrap();
    let live = &mut market.world.live;
    live.apply(queue::arrivals(Epoch(live.ran), live.time_us(), &market.outbox));
    let outcomes: Vec<String> =
        market.world.work().into_iter().map(|ran| kind(ran.outcome)).collect();
    assert_eq!(outcomes, ["not_allowed"]);
    found(&mut market, ANN, &terms(2, GUESTS)).unwrap();
}

#[test]
fn storage_answers_the_capacity_and_the_next_price_to_queries_and_programs() {
    let storage = |market: &mut Market, object: Address, holder: Address| {
        let (registry, arguments) = (market.world.live.registry, (bytes(&holder.0),));
        let answer: (u64, u64) =
            market.world.read(registry, RegistryMethod::Storage as u32, &arguments);
        assert_eq!(market.world.read::<(u64, u64)>(object, CALL_STORAGE, &arguments), answer);
        assert_eq!(market.call(BOB, object, CALL_STORAGE, &arguments), Ok(cbor(&answer)));
        answer
    };
    let mut market = published(Some(PRICES));
    let object = found(&mut market, ANN, &terms(1, GUESTS)).unwrap();
    let units = u64::from(market.world.live.quota(&object).units);
    assert_eq!(storage(&mut market, object, object), (units * UNIT_BYTES, 400));
    assert_eq!(storage(&mut market, object, key(3)), (0, 400));
    // The price doubles at 48 units, and the shard is full at 256.
    for (units, price) in [(27, 400), (28, 800), (235, 100 << 15), (236, 0)] {
        market.fund(key(BOB), units);
        assert_eq!(storage(&mut market, object, key(BOB)), (u64::from(units) * UNIT_BYTES, price));
    }
    let short = market.registry(BOB, RegistryMethod::Storage, &(bytes(&[1; 31]),));
    assert_eq!(short.unwrap_err().cause, Cause::InvalidArguments);

    let mut free = published(None);
    let object = found(&mut free, ANN, &terms(1, GUESTS)).unwrap();
    assert_eq!(storage(&mut free, object, object), (size::FREE_BYTES, 0));
}
