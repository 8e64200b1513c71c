//! The program of `messages.test.ts`: it refuses money, fails in its reply method, and calls
//! another object.

use smt_object::*;

/// Sells items, and talks to other relays.
#[shared_object]
pub struct Relay {
    is_ready: bool,
}

#[shared_object]
impl Relay {
    /// Each item costs 1.5 GOLD.
    #[mutator(1, payable)]
    pub fn buy(&mut self, item: u64) -> Result<String> {
        ensure!(amount() == 1500, "wrong_price", "item {item} has another price");
        Ok(format!("ticket {item}"))
    }

    /// Takes only tips.
    #[receiver(2)]
    pub fn receive(&mut self, payment: Payment) -> Result<()> {
        // The wallet itself uses this word for a payment that is still open.
        ensure!(payment.memo == "tip", "outcome_unknown", "only tips are welcome");
        Ok(())
    }

    #[mutator(3)]
    pub fn prepare(&mut self) {
        self.is_ready = true;
    }

    #[mutator(4)]
    pub fn ask(&mut self, other: Address) {
        send(other, Self::PREPARE, ()).then(Self::ANSWERED, ());
    }

    #[reply(5)]
    pub fn answered(&mut self, reply: Result<()>) -> Result<()> {
        ensure!(self.is_ready, "unprepared", "call prepare first");
        reply
    }

    #[mutator(6)]
    pub fn reach(&mut self, other: Address) -> Result<()> {
        call(other, Self::PREPARE, ())
    }
}
