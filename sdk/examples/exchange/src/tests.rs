use super::*;
use smt_object::test::{Local, user};

const OWNER: Address = user(1);
const ANN: Address = user(2);
const BOB: Address = user(3);
const GOLD: Address = object_at(1);
const SILVER: Address = object_at(2);

/// An object's address is 16 bytes and their complement.
const fn object_at(number: u8) -> Address {
    let (mut bytes, mut at) = ([number; 32], 16);
    while at < 32 {
        (bytes[at], at) = (!number, at + 1);
    }
    Address(bytes)
}

/// Stands in for a token, and records what the exchange pays out.
#[shared_object]
pub struct Coin {
    payouts: Vec<(Address, u64)>,
}

#[shared_object]
impl Coin {
    #[mutator(3)]
    pub fn transfer(&mut self, to: Address, amount: u64) {
        self.payouts.push((to, amount));
    }
}

fn receive(
    exchange: &mut Local<Exchange>,
    token: Address,
    from: Address,
    amount: u64,
    memo: &str,
) -> Result<(), String> {
    exchange
        .by(token, |exchange| exchange.receive(from, amount, memo.into()))
        .map_err(|refusal| refusal.kind)
}

fn with_reserves(gold: u64, silver: u64) -> Local<Exchange> {
    let mut exchange = Local::<Exchange>::create(OWNER, (GOLD, SILVER)).unwrap();
    for (token, amount) in [(GOLD, gold), (SILVER, silver)] {
        // With only one reserve, a single token would buy all of it.
        assert_eq!(receive(&mut exchange, SILVER, ANN, 1_000, "1").unwrap_err(), "no_reserves");
        exchange.put(token, Local::<Coin>::new(OWNER));
        receive(&mut exchange, token, OWNER, amount, "reserve").unwrap();
    }
    exchange
}

/// Delivers all messages, and returns what this token has paid out so far.
fn payouts(exchange: &mut Local<Exchange>, token: Address) -> Vec<(Address, u64)> {
    assert_eq!(exchange.deliver(), []);
    exchange.at::<Coin, _>(token, |token| token.get(|token| token.payouts.clone()))
}

#[test]
fn swaps_move_the_price_and_leave_a_fee_for_the_owner() {
    let mut exchange = with_reserves(10_000, 40_000);
    receive(&mut exchange, GOLD, ANN, 1_000, "3626").unwrap();
    assert_eq!(receive(&mut exchange, GOLD, BOB, 1_000, "3626").unwrap_err(), "price_moved");
    receive(&mut exchange, SILVER, ANN, 3_626, "1").unwrap();
    exchange.by(OWNER, Exchange::close).unwrap();
    assert_eq!(payouts(&mut exchange, GOLD), [(ANN, 994), (OWNER, 10_006)]);
    assert_eq!(payouts(&mut exchange, SILVER), [(ANN, 3_626), (OWNER, 40_000)]);
}

#[test]
fn a_payout_that_fails_stays_owed_until_a_claim_succeeds() {
    let mut exchange = with_reserves(10_000, 40_000);
    receive(&mut exchange, GOLD, ANN, 1_000, "1").unwrap();
    for kind in ["state_full", "shard_busy"] {
        exchange.fail_next(kind);
        assert_eq!(payouts(&mut exchange, SILVER), []);
        assert_eq!(exchange.get(|exchange| exchange.owed(ANN, SILVER)), 3_626);
        exchange.by(ANN, |exchange| exchange.claim(SILVER, BOB)).unwrap();
        for claimant in [ANN, BOB] {
            assert_eq!(
                exchange.by(claimant, |exchange| exchange.claim(SILVER, BOB)).unwrap_err().kind,
                "nothing_owed"
            );
        }
    }
    assert_eq!(payouts(&mut exchange, SILVER), [(BOB, 3_626)]);
    assert_eq!(exchange.get(|exchange| exchange.owed(ANN, SILVER)), 0);
}

#[test]
fn strangers_and_fake_tokens_get_nothing() {
    let mut exchange = with_reserves(10_000, 40_000);
    for (token, from, amount, memo, kind) in [
        (object_at(3), BOB, 1_000, "1", "unknown_token"),
        (BOB, BOB, 1_000, "1", "unknown_token"),
        (GOLD, BOB, 1_000, "reserve", "not_allowed"),
        (GOLD, OWNER, 1_000, "reserve", "not_allowed"),
        (GOLD, BOB, 1_000, "tea", "bad_memo"),
        (SILVER, BOB, 4, "0", "price_moved"),
    ] {
        assert_eq!(receive(&mut exchange, token, from, amount, memo).unwrap_err(), kind);
    }
    assert_eq!(exchange.by(BOB, Exchange::close).unwrap_err().kind, "not_owner");
    assert_eq!(exchange.get(Exchange::reserves), [(GOLD, 10_000), (SILVER, 40_000)]);
    assert!(exchange.messages().is_empty());
}

#[test]
fn the_largest_amounts_neither_overflow_nor_empty_a_reserve() {
    let mut exchange = with_reserves(1, u64::MAX);
    receive(&mut exchange, GOLD, ANN, u64::MAX - 1, "1").unwrap();
    assert_eq!(exchange.get(Exchange::reserves), [(GOLD, u64::MAX), (SILVER, 2)]);
}
