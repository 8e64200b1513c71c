//! The templates for assets on a network with prices, where they have no gas of their own. The
//! programs are `sdk/examples/token`, `inscriptions` and `exchange`.

use super::gas::market;
use super::quotas::{Market, key, kind};
use super::*;
use smt_attacks::{Source, data};
use smt_types::gas::{CALL_GAS, LEAST_GAS};

const BALANCE: u32 = 2;
const TRANSFER: u32 = 3;
const TRANSFER_AND_CALL: u32 = 4;

impl Market {
    fn make(&mut self, module: &[u8], units: u32, arguments: &impl Serialize) -> Address {
        let program = self.world.publish(module).unwrap();
        let create = (bytes(&program.0), bytes(&cbor(arguments)));
        let answer = self.registry(ANN, RegistryMethod::Create, &create).unwrap();
        let object = Address(*answer.last_chunk().unwrap());
        self.fund(object, units);
        object
    }

    fn tokens(&self, token: Address, holder: Address) -> u64 {
        self.world.read(token, BALANCE, &(bytes(&holder.0),))
    }

    /// Ann opens accounts until the token refuses.
    fn fill(&mut self, token: Address) {
        let open = |number: u64| {
            let to = smt_types::hash::hash_of(smt_types::Domain::Object, &number).0;
            kind(self.call(ANN, token, TRANSFER, &(bytes(&to), 1)))
        };
        assert_eq!((0..1_000).map(open).find(|kind| !kind.is_empty()).unwrap(), "state_full");
    }

    fn offer_tokens(&mut self, caller: u8, token: Address, to: Address, amount: u64, memo: &str) {
        self.call(caller, token, TRANSFER_AND_CALL, &(bytes(&to.0), amount, memo)).unwrap();
        self.until_idle();
    }
}

/// A token of which Bob has 1,000. He and Ann pay for their calls.
fn token(units: u32) -> (Market, Address) {
    let (mut market, _) = market();
    market.fund(key(ANN), 120);
    market.buy_gas(key(ANN), 100 * CALL_GAS);
    market.buy_gas(key(BOB), 100 * CALL_GAS);
    let gold = market.make(&module("token"), units, &("Gold", 1_000_000));
    market.world.payer = Payer::Caller;
    market.call(ANN, gold, TRANSFER, &(bytes(&key(BOB).0), 1_000)).unwrap();
    (market, gold)
}

#[test]
fn the_templates_have_the_standard_interfaces() {
    let mut world = World::new(Rules::OBJECTS);
    for (name, asset) in [
        ("token", Some(Asset::Token)),
        ("inscriptions", Some(Asset::Inscriptions)),
        ("exchange", None),
    ] {
        let program = world.publish(&module(name)).unwrap();
        assert_eq!(Asset::of(&world.live.module(&program).unwrap().description), asset);
    }
}

#[test]
fn a_swap_declares_enough_gas_for_objects_that_have_none() {
    let (mut market, gold) = token(4);
    let silver = market.make(&module("token"), 4, &("Silver", 1_000_000));
    let exchange = market.make(&module("exchange"), 4, &(bytes(&gold.0), bytes(&silver.0)));
    market.offer_tokens(ANN, gold, exchange, 10_000, "reserve");
    market.offer_tokens(ANN, silver, exchange, 10_000, "reserve");
    market.offer_tokens(BOB, gold, exchange, 1_000, "900");
    assert_eq!(market.tokens(silver, key(BOB)), 906);
}

#[test]
fn no_holder_can_spend_a_tokens_gas() {
    let (mut market, gold) = token(4);
    market.buy_gas(gold, LEAST_GAS);
    // This receiver refuses with as long a text as it can.
    let refusal = cbor(&("k".repeat(32), "t".repeat(4_000)));
    let body = format!(
        "(call $answer (i32.const 0) (i32.const {})) (return (i32.const 1))",
        refusal.len()
    );
    let refuser = Source { more: data(0, &refusal), ..Source::new(&[(1000, &body)]) }.module();
    let refuser = market.make(&refuser, 1, &quotas::NONE);
    for to in [refuser, Address::of_object([1; 32])] {
        market.offer_tokens(BOB, gold, to, 1, &"m".repeat(900));
    }
    assert_eq!((market.left(gold), market.tokens(gold, key(BOB))), (LEAST_GAS, 1_000));

    // A node turns such a call away. A faulty sequencer could order it all the same.
    market.world.payer = Payer::Object;
    let signed = market.world.sign(BOB, gold, TRANSFER, &(bytes(&key(ANN).0), 1));
    assert!(market.world.live.has_wrong_payer(&signed.operation));
    assert_eq!(kind(market.items(vec![Item::Operation(signed)]).remove(0).outcome), "no_gas");
}

#[test]
fn no_answer_is_too_long_for_a_collection_without_gas_to_settle() {
    const INSCRIBE: u32 = 12;
    let (mut market, _) = token(1);
    let collection = market.make(&module("inscriptions"), 4, &quotas::NONE);
    let refusal = cbor(&("k".repeat(32), "t".repeat(4_000)));
    let long = [500, 1_000, 4_000].map(|count| (cbor(&vec![0u8; count]), 0));
    for (answer, code) in long.into_iter().chain([(refusal, 1)]) {
        let body = format!(
            "(call $answer (i32.const 0) (i32.const {})) (return (i32.const {code}))",
            answer.len()
        );
        let receiver = Source { more: data(0, &answer), ..Source::new(&[(1001, &body)]) }.module();
        let receiver = market.make(&receiver, 1, &quotas::NONE);
        let number = market.call(BOB, collection, INSCRIBE, &(bytes(b"poem"),)).unwrap();
        let number = ciborium::from_reader(&number[..]).unwrap();
        market.offer_tokens(BOB, collection, receiver, number, "");
        assert_eq!(market.world.live.pending(&collection), 0, "{} bytes", answer.len());
    }
}

#[test]
fn holders_can_still_pay_objects_after_a_stranger_has_filled_the_storage() {
    let (mut market, gold) = token(1);
    let taker = market.make(&Source::new(&[(1000, "")]).module(), 1, &quotas::NONE);
    market.offer_tokens(BOB, gold, taker, 1, "");
    market.fill(gold);
    market.offer_tokens(BOB, gold, taker, 999, "");
    assert_eq!(market.tokens(gold, taker), 1_000);
}

#[test]
fn an_object_passes_tokens_on_and_their_owner_gets_them_back_even_from_a_full_token() {
    let (mut market, gold) = token(1);
    let taker = market.make(&Source::new(&[(1000, "")]).module(), 1, &quotas::NONE);
    let refuser = market.make(&Source::new(&[(1000, "unreachable")]).module(), 1, &quotas::NONE);
    let relays = [taker, refuser].map(|to| {
        // It declares the gas that the book names.
        let offer = cbor(&(bytes(&to.0), 7, "m".repeat(900), 1_000_000, bytes(&key(BOB).0)));
        let pass_on = format!(
            "(call $send (i32.const 0) (i32.const 7) (i32.const 32) (i32.const {})) (call \
             $declare_gas (i64.const 3000000))",
            offer.len()
        );
        let methods = Source::new(&[(1000, &pass_on)]);
        let relay = Source { more: data(0, &[&gold.0[..], &offer].concat()), ..methods }.module();
        let relay = market.make(&relay, 1, &quotas::NONE);
        market.offer_tokens(BOB, gold, relay, 7, "");
        relay
    });
    market.fill(gold);
    market.offer_tokens(BOB, gold, relays[1], 7, "");
    let holders = [taker, relays[0], relays[1], key(BOB)];
    assert_eq!(holders.map(|holder| market.tokens(gold, holder)), [7, 0, 0, 993]);
    assert_eq!(market.world.live.pending(&gold), 0);
}

#[test]
fn a_swap_with_too_little_gas_is_refused_and_costs_the_exchange_nothing() {
    let (mut market, gold) = token(4);
    let silver = market.make(&module("token"), 4, &("Silver", 1_000_000));
    let exchange = market.make(&module("exchange"), 4, &(bytes(&gold.0), bytes(&silver.0)));
    market.buy_gas(exchange, LEAST_GAS);
    for token in [gold, silver] {
        market.offer_tokens(ANN, token, exchange, 10_000, "reserve");
    }
    for gas in [100_000, 300_000] {
        market.call(BOB, gold, TRANSFER_AND_CALL, &(bytes(&exchange.0), 100, "1", gas)).unwrap();
        market.settle();
    }
    assert_eq!((market.tokens(gold, key(BOB)), market.left(exchange)), (1_000, LEAST_GAS));
}
