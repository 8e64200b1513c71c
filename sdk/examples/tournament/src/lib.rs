use smt_object::*;

/// Players pay a fee to enter, and the owner awards points. At a fixed time the leader gets all
/// fees.
#[shared_object]
pub struct Tournament {
    fee: u64,
    end: u64,
    points: Map<Address, u32>,
    leader: Option<Address>,
}

#[shared_object]
impl Tournament {
    /// Of players with equal points, the one who had them first.
    #[getter(1)]
    pub fn leader(&self) -> Option<Address> {
        self.leader
    }

    /// All that the players have paid, less the network's fee for paying it out.
    #[getter(2)]
    pub fn prize(&self) -> u64 {
        balance().saturating_sub(fee())
    }

    /// The fee, and the end in milliseconds since 1970.
    #[getter(3)]
    pub fn terms(&self) -> (u64, u64) {
        (self.fee, self.end)
    }

    /// Sets the terms, once.
    #[mutator(4)]
    pub fn announce(&mut self, fee: u64, end: u64) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner announces the tournament");
        ensure!(self.end == 0, "announced", "the terms cannot change");
        ensure!(
            fee > 0 && end > now(),
            "bad_terms",
            "the fee must be above 0, and the end after {}",
            now()
        );
        (self.fee, self.end) = (fee, end);
        schedule(end, Self::FINISH, ());
        Ok(())
    }

    /// Pay the fee to enter.
    #[receiver(5)]
    pub fn enter(&mut self, payment: Payment) -> Result<()> {
        // A winner that is an object may refuse the prize. We keep it, so that `finish` can pay it
        // again.
        if payment.returned {
            return Ok(());
        }
        ensure!(now() < self.end, "not_open", "the tournament is not open");
        ensure!(payment.amount == self.fee, "wrong_amount", "the fee is {}", self.fee);
        ensure!(self.points.get(&caller()).is_none(), "entered", "you have entered already");
        self.points.insert(&caller(), &0);
        self.leader.get_or_insert(caller());
        Ok(())
    }

    /// Adds points. Returns the player's total.
    #[mutator(6)]
    pub fn award(&mut self, player: Address, points: u32) -> Result<u32> {
        ensure!(caller() == owner(), "not_owner", "only the owner awards points");
        ensure!(now() < self.end, "not_open", "the tournament is not open");
        let before = self
            .points
            .get(&player)
            .ok_or_else(|| Refusal::new("no_player", "this player has not entered"))?;
        let total = before.saturating_add(points);
        if Some(total) > self.leader.and_then(|leader| self.points.get(&leader)) {
            self.leader = Some(player);
        }
        self.points.insert(&player, &total);
        Ok(total)
    }

    /// Pays the winner. It runs by itself at the end.
    #[mutator(7)]
    pub fn finish(&mut self) -> Result<()> {
        ensure!(now() >= self.end, "too_early", "the tournament is not over");
        if let Some(winner) = self.leader {
            pay(winner, self.prize(), "first prize");
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_object::test::{Local, user};

    #[test]
    fn the_leader_gets_all_fees_at_the_end() {
        let [referee, ann, bob, late] = [1, 2, 3, 4].map(user);
        let mut cup = Local::<Tournament>::new(referee).with_fee(3);
        assert_eq!(cup.pay(ann, 10, "").unwrap_err().kind, "not_open");
        cup.by(referee, |cup| cup.announce(10, now() + 60_000)).unwrap();
        cup.pay(ann, 10, "").unwrap();
        cup.pay(bob, 10, "").unwrap();
        assert_eq!(cup.pay(bob, 10, "").unwrap_err().kind, "entered");
        cup.by(referee, |cup| cup.award(bob, 3)).unwrap();
        cup.by(referee, |cup| cup.award(ann, 3)).unwrap();
        assert_eq!(cup.by(ann, |cup| cup.award(ann, 1)).unwrap_err().kind, "not_owner");
        assert_eq!(cup.by(bob, |cup| cup.finish()).unwrap_err().kind, "too_early");
        cup.pass(60_000);
        assert_eq!((cup.paid(), cup.balance()), (&[(bob, 17)][..], 0));
        assert_eq!(cup.pay(late, 10, "").unwrap_err().kind, "not_open");
        assert_eq!(cup.by(referee, |cup| cup.award(ann, 1)).unwrap_err().kind, "not_open");
    }
}
