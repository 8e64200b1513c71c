use super::*;
use smt_object::test::{Local, user};

const ANN: Address = user(1);
const BOB: Address = user(2);
const CAT: Address = user(3);

/// An object's address is 16 bytes and their complement.
fn gallery() -> Address {
    Address(std::array::from_fn(|at| if at < 16 { 1 } else { !1 }))
}

/// Takes no payments, and lends the inscriptions that it accepts to Cat.
#[shared_object]
pub struct Gallery {}

#[shared_object]
impl Gallery {
    #[inscription_receiver]
    pub fn receive(&mut self, _from: Address, number: u64, memo: String) -> Result<()> {
        ensure!(memo == "loan", "no_loan", "the gallery takes only loans");
        send(caller(), assets::Inscriptions::TRANSFER, (CAT, number));
        Ok(())
    }
}

/// A market whose fee is 3, and the number of an inscription that the seller offers for 100.
fn offered_by(seller: Address) -> (Local<Inscriptions>, u64) {
    let mut market = Local::<Inscriptions>::new(user(9)).with_fee(3);
    market.put(gallery(), Local::<Gallery>::new(user(9)));
    let number = market.by(seller, |market| market.inscribe(b"a poem".into())).unwrap();
    market.by(seller, |market| market.offer(number, Some(100))).unwrap();
    (market, number)
}

fn buy(
    market: &mut Local<Inscriptions>,
    buyer: Address,
    amount: u64,
    number: u64,
) -> Result<(), String> {
    market.by_paying(buyer, amount, |market| market.buy(number)).map_err(|refusal| refusal.kind)
}

#[test]
fn the_first_buyer_gets_it_and_the_seller_gets_the_price() {
    let (mut market, number) = offered_by(ANN);
    for amount in [100, 104] {
        assert_eq!(buy(&mut market, BOB, amount, number).unwrap_err(), "wrong_price");
    }
    buy(&mut market, BOB, 103, number).unwrap();
    assert_eq!(buy(&mut market, CAT, 103, number).unwrap_err(), "not_for_sale");
    assert_eq!((market.paid(), market.balance()), (&[(ANN, 100)][..], 0));
    let held = |holder| market.get(|market| market.held_by(holder, PageRange::first(10))).items;
    assert_eq!((held(ANN), held(BOB)), (vec![], vec![number]));
    assert_eq!(market.get(|market| market.content(number)).unwrap(), b"a poem");
}

#[test]
fn only_the_holder_offers_or_gives_and_a_gift_ends_the_offer() {
    let (mut market, number) = offered_by(ANN);
    assert_eq!(
        market.by(BOB, |market| market.offer(number, Some(1))).unwrap_err().kind,
        "not_holder"
    );
    assert_eq!(
        market.by(BOB, |market| market.transfer(BOB, number)).unwrap_err().kind,
        "not_holder"
    );
    for proceeds in [0, u64::MAX] {
        assert_eq!(
            market.by(ANN, |market| market.offer(number, Some(proceeds))).unwrap_err().kind,
            "bad_price"
        );
    }
    market.by(ANN, |market| market.transfer(CAT, number)).unwrap();
    assert_eq!(buy(&mut market, BOB, 103, number).unwrap_err(), "not_for_sale");
}

#[test]
fn one_ordinal_numbers_one_inscription() {
    let (mut market, first) = offered_by(ANN);
    let twice = market
        .by(gallery(), |market| market.inscribe(vec![1]).and_then(|_| market.inscribe(vec![2])));
    assert_eq!(twice.unwrap_err().kind, "taken");
    assert!(market.by(BOB, |market| market.inscribe(vec![1; 60 << 10])).unwrap() > first);
}

#[test]
fn a_seller_that_refuses_the_money_can_collect_it_later() {
    let (mut market, number) = offered_by(gallery());
    buy(&mut market, BOB, 103, number).unwrap();
    assert_eq!(market.deliver(), []);
    assert_eq!(market.get(|market| market.inscription(number)).unwrap().holder, BOB);
    assert_eq!((market.get(|market| market.owed(gallery())), market.balance()), (100, 100));
    assert_eq!(market.by(BOB, |market| market.collect(BOB)).unwrap_err().kind, "nothing_owed");

    market.by(gallery(), |market| market.collect(gallery())).unwrap();
    market.fail_next("shard_busy");
    assert_eq!(market.deliver(), []);
    market.by(gallery(), |market| market.collect(ANN)).unwrap();
    assert_eq!((market.paid().last(), market.balance()), (Some(&(ANN, 94)), 0));
    assert_eq!(market.get(|market| market.owed(gallery())), 0);
}

#[test]
fn an_object_passes_on_what_it_accepts_and_what_it_refuses_comes_back() {
    let (mut market, number) = offered_by(ANN);
    for (memo, holder) in [("gift", ANN), ("loan", CAT)] {
        let offer = |market: &mut Inscriptions| {
            market.transfer_and_call(gallery(), number, memo.into(), None)
        };
        market.by(ANN, offer).unwrap();
        assert_eq!(market.by(ANN, offer).unwrap_err().kind, "not_holder");
        assert_eq!(buy(&mut market, BOB, 103, number).unwrap_err(), "not_for_sale");
        assert_eq!(market.deliver(), []);
        assert_eq!(market.get(|market| market.holder(number)), Ok(holder));
    }
}

#[test]
fn only_a_program_names_who_gets_a_refused_inscription() {
    let (mut market, number) = offered_by(ANN);
    let pass_on =
        |market: &mut Inscriptions| market.pass_on(gallery(), number, String::new(), None, BOB);
    assert_eq!(market.by(ANN, pass_on).unwrap_err().kind, "not_an_object");
    market.by(ANN, |market| market.transfer(gallery(), number)).unwrap();
    market.by(gallery(), pass_on).unwrap();
    assert_eq!(market.deliver(), []);
    assert_eq!(market.get(|market| market.holder(number)), Ok(BOB));
}
