use smt_object::*;

/// The method that `transfer_and_call` calls. If users could choose it, they could make the token
/// do anything in its own name.
const RECEIVE: u32 = 1000;
/// The gas of that call. It covers an exchange's work and the postage of its payout.
const RECEIVE_GAS: u64 = 5_000_000;

/// A fungible token. Its supply is fixed, so no balance can overflow.
#[shared_object]
pub struct Token {
    name: String,
    supply: u64,
    /// Balances have a fixed size and are never removed, so a transfer between accounts works even
    /// if the storage is full.
    balances: Map<Address, [u8; 8]>,
    /// Padding that keeps room for ten messages. Sending removes it, and a new account has to put
    /// it back.
    spare: List<Bytes>,
    /// Tokens have changed hands. The first transfer comes from the token itself.
    transferred: Event<Transfer>,
}

#[derive(Data, Debug, PartialEq)]
pub struct Transfer {
    pub from: Address,
    pub to: Address,
    pub amount: u64,
}

#[shared_object]
impl Token {
    /// The creator gets the whole supply.
    #[init]
    fn init(&mut self, name: String, supply: u64) {
        (self.name, self.supply) = (name, supply);
        self.credit(caller(), supply);
        self.transferred.emit(&Transfer { from: object(), to: caller(), amount: supply });
    }

    /// The name and the supply.
    #[getter(1)]
    pub fn about(&self) -> (String, u64) {
        (self.name.clone(), self.supply)
    }

    #[getter(2)]
    pub fn balance(&self, holder: Address) -> u64 {
        self.balances.get(&holder).map_or(0, u64::from_be_bytes)
    }

    /// Moves tokens without telling the receiver. To pay an exchange, use `transfer_and_call`.
    #[mutator(3)]
    pub fn transfer(&mut self, to: Address, amount: u64) -> Result<()> {
        self.debit(amount)?;
        self.credit(to, amount);
        self.transferred.emit(&Transfer { from: caller(), to, amount });
        Ok(())
    }

    /// Offers tokens to an object in any shard. It gets them if its method 1000 accepts them, and
    /// otherwise they come back.
    #[mutator(4)]
    pub fn transfer_and_call(&mut self, to: Address, amount: u64, memo: String) -> Result<()> {
        self.debit(amount)?;
        self.spare.pop();
        // The receiver's account is opened now, while a lack of room can still refuse the call.
        self.credit(to, 0);
        send(to, RECEIVE, (caller(), amount, memo))
            .gas(RECEIVE_GAS)
            .then(5, (caller(), to, amount));
        Ok(())
    }

    /// It cannot fail, because it only adds to an account that exists.
    #[reply(5)]
    fn settled(&mut self, reply: Result<()>, from: Address, to: Address, amount: u64) {
        self.credit(if reply.is_ok() { to } else { from }, amount);
        if reply.is_ok() {
            self.transferred.emit(&Transfer { from, to, amount });
        }
    }

    fn debit(&mut self, amount: u64) -> Result<()> {
        let balance = self.balance(caller());
        ensure!(
            amount > 0 && amount <= balance,
            "bad_amount",
            "send at least 1, and at most your {balance}"
        );
        self.balances.insert(&caller(), &(balance - amount).to_be_bytes());
        Ok(())
    }

    fn credit(&mut self, to: Address, amount: u64) {
        if !self.balances.contains(&to) && self.spare.is_empty() {
            self.spare.push(&vec![0; 24 << 10]);
        }
        self.balances.insert(&to, &(self.balance(to) + amount).to_be_bytes());
    }
}

#[cfg(test)]
mod tests;
