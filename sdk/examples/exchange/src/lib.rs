use smt_object::assets::Token;
use smt_object::*;

/// The storage that stays free for ten payouts, so that strangers cannot lock the tokens in.
const ROOM_BYTES: u64 = 36 << 10;

/// Swaps two tokens of any shards at a price that keeps the product of its reserves, less a fee of
/// 0.3% for its owner.
#[shared_object]
pub struct Exchange {
    tokens: [Address; 2],
    reserves: [u64; 2],
    /// Payouts that a token has refused, by trader and token.
    owed: Map<(Address, Address), u64>,
}

#[shared_object]
impl Exchange {
    #[init]
    fn init(&mut self, one: Address, other: Address) -> Result<()> {
        ensure!(
            one != other && one.is_object() && other.is_object(),
            "bad_tokens",
            "name two different tokens"
        );
        self.tokens = [one, other];
        Ok(())
    }

    #[getter(1)]
    pub fn reserves(&self) -> [(Address, u64); 2] {
        [0, 1].map(|side| (self.tokens[side], self.reserves[side]))
    }

    /// How many of the other token this amount buys now. The result is always less than the
    /// reserve.
    #[getter(2)]
    pub fn quote(&self, token: Address, amount: u64) -> Result<u64> {
        let side = self.side(token)?;
        ensure!(
            !self.reserves.contains(&0),
            "no_reserves",
            "the exchange is closed until it has both tokens"
        );
        let net = u128::from(amount) * 997 / 1000;
        Ok((net * u128::from(self.reserves[1 - side]) / (net + u128::from(self.reserves[side])))
            as u64)
    }

    #[getter(3)]
    pub fn owed(&self, trader: Address, token: Address) -> u64 {
        self.owed.get(&(trader, token)).unwrap_or(0)
    }

    /// A token calls this for `transfer_and_call`. The memo is the least amount that the trader
    /// accepts, or `reserve` for the owner's deposit.
    #[token_receiver]
    pub fn receive(&mut self, from: Address, amount: u64, memo: String) -> Result<()> {
        // Anybody can call this method and claim anything, so only our two tokens count.
        let side = self.side(caller())?;
        ensure!(storage_left() >= ROOM_BYTES, "state_full", "the exchange needs more storage");
        if memo == "reserve" {
            ensure!(
                from == owner() && self.reserves[side] == 0,
                "not_allowed",
                "the owner deposits each token once"
            );
        } else {
            let least: u64 = memo
                .parse()
                .map_err(|_| Refusal::new("bad_memo", "name the least that you accept"))?;
            let bought = self.quote(caller(), amount)?;
            ensure!(bought >= least.max(1), "price_moved", "{amount} buys only {bought} now");
            self.reserves[1 - side] -= bought;
            self.pay_out(self.tokens[1 - side], from, from, bought);
        }
        self.reserves[side] += amount;
        Ok(())
    }

    /// Sends what the caller is owed to any account.
    #[mutator(4, caller_pays)]
    pub fn claim(&mut self, token: Address, to: Address) -> Result<()> {
        let amount = self.owed(caller(), token);
        ensure!(amount > 0, "nothing_owed", "the exchange owes you none of this token");
        self.owed.remove(&(caller(), token));
        self.pay_out(token, caller(), to, amount);
        Ok(())
    }

    /// The owner takes both reserves back.
    #[mutator(5, caller_pays)]
    pub fn close(&mut self) -> Result<()> {
        ensure!(caller() == owner(), "not_owner", "only the owner closes the exchange");
        for (token, amount) in self.reserves().into_iter().filter(|(_, amount)| *amount > 0) {
            self.pay_out(token, caller(), caller(), amount);
        }
        self.reserves = [0, 0];
        Ok(())
    }

    fn pay_out(&mut self, token: Address, trader: Address, to: Address, amount: u64) {
        send(token, Token::TRANSFER, (to, amount)).then(Self::PAID_OUT, (trader, amount));
    }

    /// It cannot fail, because a debt takes less room than the message has just freed.
    #[reply(6)]
    fn paid_out(&mut self, reply: Result<()>, trader: Address, amount: u64) {
        if reply.is_err() {
            self.owed.insert(&(trader, caller()), &(self.owed(trader, caller()) + amount));
        }
    }

    fn side(&self, token: Address) -> Result<usize> {
        let side = self.tokens.iter().position(|known| *known == token);
        side.ok_or_else(|| Refusal::new("unknown_token", "the exchange does not trade this token"))
    }
}

#[cfg(test)]
mod tests;
