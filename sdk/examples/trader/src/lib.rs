//! Not an example: tests and the simulator run this program. It uses all that a program can do beyond its object, and fails on request.

use smt_object::*;

/// Pays whoever asks, and counts what happens to it.
#[shared_object]
pub struct Trader {
    counts: Counts,
    /// Messages to and from each object.
    told: Map<Address, u32>,
    heard: Map<Address, u32>,
    /// A scheduled call that repeats, and how often it still has to.
    repeating: (u64, u32),
    steps: u32,
}

#[derive(Data, Default, Clone)]
pub struct Counts {
    /// Money, by the program's own count.
    pub held: u64,
    /// Calls scheduled, and those that have run.
    pub planned: u32,
    pub rung: u32,
    /// Messages sent and received.
    pub told: u32,
    pub heard: u32,
    /// Messages out of order, and calls that ran early or after they were cancelled.
    pub faults: u32,
}

/// Ends a call: 1 refuses, 2 panics, 3 runs out of fuel. Other numbers succeed.
fn end(how: u8) -> Result<()> {
    ensure!(how != 1, "on_request", "refused on request");
    assert!(how != 2, "on request");
    if how == 3 {
        loop {
            balance();
        }
    }
    Ok(())
}

#[shared_object]
impl Trader {
    /// The counts, and the ledger's balance.
    #[getter(1)]
    pub fn counts(&self) -> (Counts, u64) {
        (self.counts.clone(), balance())
    }

    /// Pays half back. The last digit of the amount says how the call ends.
    #[receiver(2)]
    pub fn receive(&mut self, payment: Payment) -> Result<()> {
        self.counts.held += payment.amount;
        if payment.returned {
            return Ok(());
        }
        self.give(caller(), payment.amount / 2, (payment.amount % 10) as u8)
    }

    #[mutator(3)]
    pub fn give(&mut self, payee: Address, amount: u64, how: u8) -> Result<()> {
        pay(payee, amount, "gift");
        self.counts.held -= amount;
        end(how)
    }

    /// Sends a numbered message.
    #[mutator(4)]
    pub fn tell(&mut self, other: Address, how: u8) -> Result<()> {
        let number = self.told.get(&other).unwrap_or(0);
        self.told.insert(&other, &(number + 1));
        self.counts.told += 1;
        send(other, 5, (number,));
        end(how)
    }

    #[mutator(5)]
    pub fn hear(&mut self, number: u32) {
        self.counts.faults += u32::from(self.heard.get(&caller()).unwrap_or(0) != number);
        self.heard.insert(&caller(), &(number + 1));
        self.counts.heard += 1;
    }

    /// Schedules `count` calls for one time, and one more that it cancels.
    #[mutator(6)]
    pub fn plan(&mut self, time: u64, count: u32, how: u8) -> Result<()> {
        for _ in 0..count {
            schedule(time, 7, (time,));
        }
        cancel(schedule(time, 7, (u64::MAX,)));
        self.counts.planned += count;
        end(how)
    }

    #[mutator(7)]
    pub fn ring(&mut self, time: u64) {
        self.counts.faults += u32::from(now() < time || caller() != object());
        self.counts.rung += 1;
    }

    /// Has `tick` called three times.
    #[mutator(8)]
    pub fn repeat(&mut self, milliseconds: u64) {
        if self.repeating.1 == 0 {
            self.repeating = (schedule_every(milliseconds, 9, ()), 3);
            self.counts.planned += 3;
        }
    }

    #[mutator(9)]
    pub fn tick(&mut self) {
        self.ring(0);
        self.repeating.1 = self.repeating.1.saturating_sub(1);
        if self.repeating.1 == 0 {
            cancel(self.repeating.0);
        }
    }

    /// Pays 1 and calls the first of `others` to do the same; each has its own way to end. Returns the kind of a failure further on.
    #[mutator(10)]
    pub fn relay(&mut self, payee: Address, mut others: Vec<(Address, u8)>, how: u8) -> Result<String> {
        self.give(payee, balance().min(1), 0)?;
        emit("relayed", &caller());
        let next = (!others.is_empty()).then(|| others.remove(0));
        let answer = next.map_or(Ok(String::new()), |(next, how)| call(next, 10, (payee, others, how)));
        end(how).map(|()| answer.unwrap_or_else(|refusal| refusal.kind))
    }

    /// Calls a method without arguments whose answer is that of `counts`.
    #[getter(11)]
    pub fn ask(&self, other: Address, method: u32) -> Result<(Counts, u64)> {
        call(other, method, ())
    }

    /// Takes three entries of the log. Every second upgrade tries to pay, and so fails, while the balance is odd.
    #[mutator(0)]
    pub fn upgrade(&mut self) -> bool {
        self.steps += 1;
        if self.steps % 20 == 19 && balance() % 2 == 1 {
            pay(owner(), 1, "");
        }
        while fuel_left() > 100_000 {
            balance();
        }
        self.steps.is_multiple_of(10)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    #[test]
    fn objects_in_a_test_call_each_other_and_send_messages() {
        let [ann, second] = [1, 2].map(user);
        let [mut one, mut two] = [ann; 2].map(Local::<Trader>::new);
        two.pay(ann, 10, "").unwrap();
        one.put(second, two);
        let mut relay = |others: &[(Address, u8)], how| one.by(ann, |one| one.relay(ann, others.to_vec(), how));
        assert_eq!(relay(&[(second, 1)], 0).unwrap(), "on_request");
        assert_eq!(relay(&[(second, 0)], 1).unwrap_err().kind, "on_request");
        assert_eq!(relay(&[(second, 0), (second, 0)], 0).unwrap(), "reentrant");
        let mut two = one.take::<Trader>(second);
        assert_eq!(two.paid(), [(ann, 5), (ann, 1)]);

        one.by(ann, |one| one.tell(second, 0)).unwrap();
        let (_, method, arguments) = &one.messages()[0];
        two.call(ann, *method, arguments).unwrap();
        two.by(ann, |two| two.repeat(100));
        two.pass(1_000);
        let (counts, _) = two.get(Trader::counts);
        assert_eq!((counts.heard, counts.rung, counts.faults), (1, 3, 0));
    }
}
