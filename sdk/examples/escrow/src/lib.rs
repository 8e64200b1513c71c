use smt_object::*;

/// The storage that stays free for ten payments to objects, so that strangers who fill the rest
/// with deals cannot lock the money in.
const ROOM_BYTES: u64 = 36 << 10;

/// Holds a buyer's money until the buyer releases it to the seller. After the deadline it goes back
/// by itself. The network's fee comes out of the price, so that no deal spends the money of
/// another. Trust only a sealed one: otherwise its owner can replace this program.
#[shared_object]
pub struct Escrow {
    deals: List<Deal>,
}

#[derive(Data)]
pub struct Deal {
    pub buyer: Address,
    pub seller: Address,
    pub price: u64,
    pub deadline: u64,
    pub stage: Stage,
    /// The number of the scheduled refund.
    pub refund: u64,
}

#[derive(Data, Debug, PartialEq)]
pub enum Stage {
    Open,
    Paid,
    Released,
    Refunded,
}

#[shared_object]
impl Escrow {
    #[getter(1)]
    pub fn deal(&self, number: u32) -> Result<Deal> {
        self.deals
            .get(number)
            .ok_or_else(|| Refusal::new("no_deal", format!("there is no deal {number}")))
    }

    /// The buyer opens a deal. Returns its number: pay the price to this object with the number as
    /// the memo.
    #[mutator(2, caller_pays)]
    pub fn open(&mut self, seller: Address, price: u64, seconds: u32) -> Result<u32> {
        ensure!(seconds <= 30 * 86_400, "too_long", "a deal lasts 30 days at most");
        let deadline = now() + u64::from(seconds) * 1000;
        keep_room()?;
        Ok(self.deals.push(&Deal {
            buyer: caller(),
            seller,
            price,
            deadline,
            stage: Stage::Open,
            refund: 0,
        }))
    }

    /// Takes the price of the deal that the memo names.
    #[receiver(3)]
    pub fn paid(&mut self, payment: Payment) -> Result<()> {
        let number = payment
            .memo
            .parse()
            .map_err(|_| Refusal::new("no_deal", "the memo is no deal's number"))?;
        let deal = self.deal(number)?;
        ensure!(
            deal.stage == Stage::Open && now() < deal.deadline,
            "not_open",
            "the deal takes no money any more"
        );
        ensure!(caller() == deal.buyer, "not_buyer", "only the buyer pays");
        ensure!(payment.amount == deal.price, "wrong_amount", "the price is {}", deal.price);
        keep_room()?;
        let refund = schedule(deal.deadline, Self::REFUND, (number,));
        self.deals.set(number, &Deal { stage: Stage::Paid, refund, ..deal });
        Ok(())
    }

    /// The buyer has the goods: the seller gets the money.
    #[mutator(4, caller_pays)]
    pub fn release(&mut self, number: u32) -> Result<()> {
        let deal = self.deal(number)?;
        ensure!(caller() == deal.buyer, "not_buyer", "only the buyer releases the money");
        self.close(number, deal.seller, Stage::Released, deal)
    }

    /// The buyer gets the money back. Before the deadline, only the seller may call this.
    #[mutator(5, caller_pays)]
    pub fn refund(&mut self, number: u32) -> Result<()> {
        let deal = self.deal(number)?;
        ensure!(
            caller() == deal.seller || now() >= deal.deadline,
            "too_early",
            "the deadline has not come"
        );
        self.close(number, deal.buyer, Stage::Refunded, deal)
    }

    fn close(&mut self, number: u32, payee: Address, stage: Stage, deal: Deal) -> Result<()> {
        ensure!(deal.stage == Stage::Paid, "not_paid", "the deal holds no money");
        cancel(deal.refund);
        let sent = pay(payee, deal.price.saturating_sub(fee()), &number.to_string());
        // A key cannot refuse money, so only a payment to an object needs a reply, and room for it.
        if payee.is_object() {
            sent.then(Self::CLOSED, (number,));
        }
        self.deals.set(number, &Deal { stage, ..deal });
        Ok(())
    }

    /// If the payee has refused the money, the deal holds it again, less the fee. What a seller
    /// refuses is refunded at the deadline. This cannot fail, because a scheduled call takes less
    /// room than the payment has just freed.
    #[reply(6)]
    fn closed(&mut self, reply: Result<()>, number: u32) {
        if let (Err(_), Some(deal)) = (reply, self.deals.get(number)) {
            let refund = if deal.stage == Stage::Released {
                schedule(deal.deadline, Self::REFUND, (number,))
            } else {
                0
            };
            self.deals.set(number, &Deal { stage: Stage::Paid, refund, price: amount(), ..deal });
        }
    }
}

fn keep_room() -> Result<()> {
    ensure!(storage_left() >= ROOM_BYTES, "state_full", "the escrow needs more storage");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    const BUYER: Address = user(1);
    const SELLER: Address = user(2);

    fn opened() -> Local<Escrow> {
        let mut escrow = Local::<Escrow>::new(user(9));
        assert_eq!(escrow.by(BUYER, |escrow| escrow.open(SELLER, 100, 60)), Ok(0));
        escrow
    }

    #[test]
    fn the_buyer_releases_once() {
        let mut escrow = opened();
        escrow.pay(BUYER, 100, "0").unwrap();
        assert_eq!(escrow.by(SELLER, |escrow| escrow.release(0)).unwrap_err().kind, "not_buyer");
        escrow.by(BUYER, |escrow| escrow.release(0)).unwrap();
        assert_eq!(escrow.by(BUYER, |escrow| escrow.release(0)).unwrap_err().kind, "not_paid");
        assert_eq!(escrow.pass(60_000), []);
        assert_eq!(escrow.paid(), [(SELLER, 100)]);
    }

    #[test]
    fn the_money_goes_back_at_the_deadline() {
        let mut escrow = opened();
        escrow.pay(BUYER, 100, "0").unwrap();
        escrow.pass(59_999);
        assert_eq!(escrow.by(BUYER, |escrow| escrow.refund(0)).unwrap_err().kind, "too_early");
        escrow.pass(1);
        assert_eq!(escrow.paid(), [(BUYER, 100)]);
    }

    #[test]
    fn the_fee_comes_out_of_the_price() {
        let mut escrow = opened().with_fee(3);
        escrow.pay(BUYER, 100, "0").unwrap();
        escrow.by(BUYER, |escrow| escrow.release(0)).unwrap();
        assert_eq!((escrow.paid(), escrow.balance()), (&[(SELLER, 97)][..], 0));
    }

    /// A seller that is an object.
    #[shared_object]
    pub struct Shop {}

    #[shared_object]
    impl Shop {
        #[receiver(1)]
        pub fn keep(&mut self, _payment: Payment) {}
    }

    #[test]
    fn a_payment_that_fails_can_be_released_again_or_is_refunded() {
        let shop = Address(std::array::from_fn(|at| if at < 16 { 1 } else { !1 }));
        let mut escrow = Local::<Escrow>::new(user(9)).with_fee(3);
        escrow.put(shop, Local::<Shop>::new(SELLER));
        for number in 0..2 {
            escrow.by(BUYER, |escrow| escrow.open(shop, 100, 60)).unwrap();
            escrow.pay(BUYER, 100, &number.to_string()).unwrap();
            escrow.by(BUYER, |escrow| escrow.release(number)).unwrap();
            escrow.fail_next("shard_busy");
            assert_eq!(escrow.deliver(), []);
        }
        escrow.by(BUYER, |escrow| escrow.release(0)).unwrap();
        assert_eq!((escrow.deliver(), escrow.pass(60_000)), (vec![], vec![]));
        assert_eq!((escrow.paid().last(), escrow.balance()), (Some(&(BUYER, 94)), 0));
        assert_eq!(escrow.take::<Shop>(shop).balance(), 94);
    }

    #[test]
    fn wrong_payments_are_not_kept() {
        let mut escrow = opened();
        assert_eq!(escrow.pay(BUYER, 99, "0").unwrap_err().kind, "wrong_amount");
        assert_eq!(escrow.pay(BUYER, 100, "tea").unwrap_err().kind, "no_deal");
        assert_eq!(escrow.pay(SELLER, 100, "0").unwrap_err().kind, "not_buyer");
        escrow.pass(60_000);
        assert_eq!(escrow.pay(BUYER, 100, "0").unwrap_err().kind, "not_open");
        assert_eq!(escrow.balance(), 0);
    }
}
