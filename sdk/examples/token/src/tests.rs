use super::*;
use smt_object::test::{Local, user};

const ANN: Address = user(1);
const BOB: Address = user(2);
const SHOP: Address = object_at(1);

/// Sells tea for 30 tokens.
#[shared_object]
pub struct Shop {
    customers: Vec<Address>,
}

#[shared_object]
impl Shop {
    #[token_receiver]
    pub fn receive(&mut self, from: Address, amount: u64, memo: String) -> Result<()> {
        assert!(memo != "coffee", "there is no coffee");
        ensure!(amount == 30, "wrong_price", "tea costs 30");
        self.customers.push(from);
        Ok(())
    }
}

/// An object's address is 16 bytes and their complement.
const fn object_at(number: u8) -> Address {
    let (mut bytes, mut at) = ([number; 32], 16);
    while at < 32 {
        (bytes[at], at) = (!number, at + 1);
    }
    Address(bytes)
}

fn gold(supply: u64) -> Local<Token> {
    let mut gold = Local::<Token>::create(ANN, ("Gold".to_owned(), supply)).unwrap();
    gold.put(SHOP, Local::<Shop>::new(BOB));
    gold
}

fn balances(gold: &Local<Token>) -> [u64; 3] {
    [ANN, BOB, SHOP].map(|holder| gold.get(|gold| gold.balance(holder)))
}

#[test]
fn holders_transfer_what_they_have_and_no_more() {
    let mut gold = gold(u64::MAX);
    gold.by(ANN, |gold| gold.transfer(ANN, u64::MAX)).unwrap();
    gold.by(ANN, |gold| gold.transfer(BOB, 10)).unwrap();
    for amount in [0, 11, u64::MAX] {
        assert_eq!(gold.by(BOB, |gold| gold.transfer(ANN, amount)).unwrap_err().kind, "bad_amount");
    }
    assert_eq!(balances(&gold), [u64::MAX - 10, 10, 0]);
    assert_eq!(gold.events("transferred").pop(), Some(Transfer { from: ANN, to: BOB, amount: 10 }));
}

#[test]
fn tokens_on_their_way_belong_to_nobody_until_the_receiver_accepts_them() {
    let mut gold = gold(100);
    gold.by(ANN, |gold| gold.transfer_and_call(SHOP, 30, "tea".into(), None)).unwrap();
    assert_eq!(balances(&gold), [70, 0, 0]);
    assert_eq!(gold.deliver(), []);
    assert_eq!(balances(&gold), [70, 0, 30]);
    assert_eq!(
        gold.events("transferred").pop(),
        Some(Transfer { from: ANN, to: SHOP, amount: 30 })
    );
    assert_eq!(gold.take::<Shop>(SHOP).get(|shop| shop.customers.clone()), [ANN]);
}

#[test]
fn tokens_come_back_however_the_message_fails() {
    let mut gold = gold(1_000);
    let itself = gold.address();
    for (to, amount, memo) in [
        (SHOP, 30, "tea"),
        (SHOP, 29, "tea"),
        (SHOP, 30, "coffee"),
        (object_at(2), 30, ""),
        (itself, 30, ""),
    ] {
        gold.by(ANN, |gold| gold.transfer_and_call(to, amount, memo.into(), None)).unwrap();
    }
    gold.fail_next("shard_busy");
    assert_eq!(gold.deliver(), []);
    assert_eq!(balances(&gold), [1_000, 0, 0]);
    assert_eq!(gold.events::<Transfer>("transferred").len(), 1);
}

/// Passes all tokens on to the address in its field.
#[shared_object]
pub struct Till {
    next: Address,
}

#[shared_object]
impl Till {
    #[token_receiver]
    pub fn receive(&mut self, _from: Address, amount: u64, memo: String) {
        if self.next.is_object() {
            let offer = (self.next, amount, String::new(), None);
            send(caller(), assets::Token::TRANSFER_AND_CALL, offer).gas(memo.parse().unwrap());
        } else {
            send(caller(), assets::Token::TRANSFER, (self.next, amount));
        }
    }
}

#[test]
fn a_receiver_spends_tokens_in_the_call_that_accepts_them() {
    let till = object_at(2);
    for (next, gas, wanted) in
        [(BOB, "", [70, 30, 0]), (SHOP, "7000000", [70, 0, 30]), (SHOP, "5000000", [70, 0, 0])]
    {
        let mut gold = gold(100);
        gold.put(till, Local::<Till>::new(BOB));
        gold.at::<Till, _>(till, |till| till.by(BOB, |till| till.next = next));
        gold.by(ANN, |gold| gold.transfer_and_call(till, 30, gas.into(), Some(10_000_000)))
            .unwrap();
        assert_eq!((gold.deliver(), balances(&gold)), (vec![], wanted));
    }
}

#[test]
fn only_a_program_names_who_gets_refused_tokens() {
    let (mut gold, relay) = (gold(100), object_at(2));
    let pass_on = |gold: &mut Token| gold.pass_on(SHOP, 30, "coffee".into(), None, BOB);
    assert_eq!(gold.by(ANN, pass_on).unwrap_err().kind, "not_an_object");
    gold.by(ANN, |gold| gold.transfer(relay, 30)).unwrap();
    gold.by(relay, pass_on).unwrap();
    assert_eq!((gold.deliver(), balances(&gold)), (vec![], [70, 30, 0]));
    let refund = Transfer { from: relay, to: BOB, amount: 30 };
    assert_eq!(gold.events("transferred").pop(), Some(refund));
}

#[test]
fn a_full_token_opens_no_account_and_still_serves_the_others() {
    let mut gold = gold(100);
    gold.by(ANN, |gold| gold.transfer(SHOP, 1)).unwrap();
    let mut gold = gold.with_storage_left(ROOM_BYTES);
    assert_eq!(gold.by(ANN, |gold| gold.transfer(BOB, 1)).unwrap_err().kind, "state_full");
    gold.by(ANN, |gold| gold.transfer_and_call(SHOP, 30, "tea".into(), None)).unwrap();
    assert_eq!((gold.deliver(), balances(&gold)), (vec![], [69, 0, 31]));
}

#[test]
fn other_programs_read_it_through_the_standard_interface() {
    use assets::Token as Standard;
    let (mut shop, token) = (Local::<Shop>::new(BOB), object_at(2));
    let arguments = ("Gold".to_owned(), 150u64, Some("GLD".to_owned()), Some(2u8));
    shop.put(token, Local::<Token>::create(ANN, arguments).unwrap());
    let metadata = Metadata { name: "Gold".into(), symbol: "GLD".into(), decimals: 2 };
    assert_eq!(shop.get(|_| call(token, Standard::METADATA, ())), Ok(metadata));
    assert_eq!(shop.get(|_| call(token, Standard::BALANCE, (ANN,))), Ok(150));
    assert_eq!(shop.get(|_| call(token, Standard::SUPPLY, ())), Ok(150));
}
