use smt_object::assets::{Metadata, Offer, RECEIVER_GAS, Receiver};
use smt_object::*;

/// The storage that stays free for ten messages, so that offers still work after strangers have
/// filled the rest with accounts.
const ROOM_BYTES: u64 = 36 << 10;
/// The storage by which an account can grow with its balance.
const GROWTH_BYTES: u64 = 12;

/// A fungible token with the standard interface. Its supply is fixed, so no balance can overflow.
/// Callers pay for their transfers, so it works without gas of its own.
#[shared_object]
pub struct Token {
    metadata: Value<Metadata>,
    supply: u64,
    balances: Map<Address, u64>,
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
    /// The creator gets the whole supply. By default the symbol is the name, and there are no
    /// decimals.
    #[init]
    fn init(&mut self, name: String, supply: u64, symbol: Option<String>, decimals: Option<u8>) {
        let (symbol, decimals) = (symbol.unwrap_or_else(|| name.clone()), decimals.unwrap_or(0));
        self.metadata.set(&Metadata { name, symbol, decimals });
        self.supply = supply;
        self.credit(caller(), supply);
        self.transferred.emit(&Transfer { from: object(), to: caller(), amount: supply });
    }

    #[getter(1)]
    pub fn metadata(&self) -> Metadata {
        self.metadata.get().unwrap_or_default()
    }

    #[getter(2)]
    pub fn balance(&self, holder: Address) -> u64 {
        self.balances.get(&holder).unwrap_or(0)
    }

    /// Moves tokens without telling the receiver. To pay an object, use `transfer_and_call`.
    #[mutator(3, caller_pays)]
    pub fn transfer(&mut self, to: Address, amount: u64) -> Result<()> {
        self.debit(amount)?;
        self.open(to)?;
        self.credit(to, amount);
        self.transferred.emit(&Transfer { from: caller(), to, amount });
        Ok(())
    }

    /// Offers tokens to an object in any shard. They come back unless it accepts them. `gas` is
    /// what the object may use for that, by default 5,000,000.
    #[mutator(4, caller_pays)]
    pub fn transfer_and_call(
        &mut self,
        to: Address,
        amount: u64,
        memo: String,
        gas: Option<u64>,
    ) -> Result<()> {
        self.send_offer((to, amount, memo, gas), caller())
    }

    #[getter(5)]
    pub fn supply(&self) -> u64 {
        self.supply
    }

    /// Like `transfer_and_call`, for a program that offers a user's tokens. If they are refused,
    /// they go to `refund_to`.
    #[mutator(7, caller_pays)]
    pub fn pass_on(
        &mut self,
        to: Address,
        amount: u64,
        memo: String,
        gas: Option<u64>,
        refund_to: Address,
    ) -> Result<()> {
        // A wallet would not show its user that this call gives tokens away.
        ensure!(caller().is_object(), "not_an_object", "a key uses `transfer_and_call`");
        self.send_offer((to, amount, memo, gas), refund_to)
    }

    fn send_offer(&mut self, (to, amount, memo, gas): Offer, refund_to: Address) -> Result<()> {
        self.debit(amount)?;
        // Both accounts are opened now, while a lack of room can still refuse the call.
        self.open(to)?;
        self.open(refund_to)?;
        send(to, Receiver::TOKENS, (caller(), amount, memo))
            .gas(gas.unwrap_or(RECEIVER_GAS))
            .then(Self::SETTLED, (caller(), to, refund_to, amount));
        Ok(())
    }

    /// It cannot fail, because it only adds to an account that exists.
    #[reply(10)]
    fn settled(
        &mut self,
        reply: Result<()>,
        from: Address,
        to: Address,
        refund_to: Address,
        amount: u64,
    ) {
        let to = if reply.is_ok() { to } else { refund_to };
        self.credit(to, amount);
        if to != from {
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
        self.balances.insert(&caller(), &(balance - amount));
        Ok(())
    }

    /// Opens an account, unless it exists. Accounts are never closed, so transfers between them
    /// work even if the storage is full.
    fn open(&mut self, holder: Address) -> Result<()> {
        if !self.balances.contains(&holder) {
            let room = ROOM_BYTES + GROWTH_BYTES * u64::from(self.balances.len());
            ensure!(storage_left() >= room, "state_full", "a new account needs more storage");
            self.balances.insert(&holder, &0);
        }
        Ok(())
    }

    fn credit(&mut self, to: Address, amount: u64) {
        self.balances.insert(&to, &(self.balance(to) + amount));
    }
}

#[cfg(test)]
mod tests;
