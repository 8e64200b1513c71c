use smt_object::assets::{Metadata, Offer, RECEIVER_GAS, Receiver};
use smt_object::*;

/// The storage that stays free for ten messages, so that strangers who fill the rest cannot lock
/// inscriptions or money in.
const ROOM_BYTES: u64 = 36 << 10;

/// Content that never changes, numbered by the ordinal of the call that has inscribed it. Its
/// holder can give it away or sell it. Callers pay for their calls, so it works without gas of its
/// own. Trust only a sealed one: otherwise its owner can replace this program.
#[shared_object]
pub struct Inscriptions {
    metadata: Value<Metadata>,
    inscriptions: Table<Inscription>,
    /// Content is kept apart, so that a sale does not write it again.
    contents: Map<u64, Bytes>,
    /// Money that a seller has refused, which only an object can do.
    owed: Map<Address, u64>,
    /// An inscription is new, has a new holder or has a new price.
    changed: Event<Inscription>,
}

#[derive(Row, Debug, PartialEq)]
#[index(by_holder = (holder, number))]
pub struct Inscription {
    #[key]
    pub number: u64,
    pub author: Address,
    pub holder: Address,
    /// What a buyer pays, if it is for sale. It includes the network's fee for paying the seller.
    pub price: Option<u64>,
}

#[shared_object]
impl Inscriptions {
    /// By default the symbol is the name.
    #[init]
    fn init(&mut self, name: Option<String>, symbol: Option<String>) {
        let name = name.unwrap_or_else(|| "Inscriptions".to_owned());
        let symbol = symbol.unwrap_or_else(|| name.clone());
        self.metadata.set(&Metadata { name, symbol, decimals: 0 });
    }

    #[getter(1)]
    pub fn metadata(&self) -> Metadata {
        self.metadata.get().unwrap_or_default()
    }

    #[getter(2)]
    pub fn holder(&self, number: u64) -> Result<Address> {
        Ok(self.inscription(number)?.holder)
    }

    /// Gives an inscription away without telling the receiver. For an object, use
    /// `transfer_and_call`.
    #[mutator(3, caller_pays)]
    pub fn transfer(&mut self, to: Address, number: u64) -> Result<()> {
        let inscription = self.callers(number)?;
        self.store(Inscription { holder: to, price: None, ..inscription });
        Ok(())
    }

    /// Offers an inscription to an object in any shard. It comes back unless the object accepts it.
    /// `gas` is what the object may use for that, by default 5,000,000.
    #[mutator(4, caller_pays)]
    pub fn transfer_and_call(
        &mut self,
        to: Address,
        number: u64,
        memo: String,
        gas: Option<u64>,
    ) -> Result<()> {
        self.send_offer((to, number, memo, gas), caller())
    }

    /// Like `transfer_and_call`, for a program that offers a user's inscription. If it is refused,
    /// it goes to `refund_to`.
    #[mutator(7, caller_pays)]
    pub fn pass_on(
        &mut self,
        to: Address,
        number: u64,
        memo: String,
        gas: Option<u64>,
        refund_to: Address,
    ) -> Result<()> {
        // A wallet would not show its user that this call gives an inscription away.
        ensure!(caller().is_object(), "not_an_object", "a key uses `transfer_and_call`");
        self.send_offer((to, number, memo, gas), refund_to)
    }

    fn send_offer(&mut self, (to, number, memo, gas): Offer, refund_to: Address) -> Result<()> {
        // Until the reply, the collection itself holds the inscription, so nobody can move it.
        self.transfer(object(), number)?;
        send(to, Receiver::INSCRIPTION, (caller(), number, memo))
            .gas(gas.unwrap_or(RECEIVER_GAS))
            .then(Self::SETTLED, (to, refund_to, number));
        Ok(())
    }

    /// It cannot fail, because inscriptions are never deleted.
    #[reply(17)]
    fn settled(
        &mut self,
        reply: Result<()>,
        to: Address,
        refund_to: Address,
        number: u64,
    ) -> Result<()> {
        let holder = if reply.is_ok() { to } else { refund_to };
        self.store(Inscription { holder, ..self.inscription(number)? });
        Ok(())
    }

    /// The explorer shows a PNG, JPEG or WebP as a picture.
    #[getter(5)]
    pub fn content(&self, number: u64) -> Result<Bytes> {
        self.contents.get(&number).ok_or_else(|| not_found(number))
    }

    /// The numbers of an account's inscriptions.
    #[getter(6)]
    pub fn held_by(&self, holder: Address, range: PageRange) -> Page<u64> {
        self.inscriptions.by_holder().prefix(holder).page(range).map(|held| held.number)
    }

    #[getter(10)]
    pub fn inscription(&self, number: u64) -> Result<Inscription> {
        self.inscriptions.get(number).ok_or_else(|| not_found(number))
    }

    #[getter(11)]
    pub fn owed(&self, seller: Address) -> u64 {
        self.owed.get(&seller).unwrap_or(0)
    }

    /// Returns the new inscription's number. The caller holds it.
    #[mutator(12, caller_pays)]
    pub fn inscribe(&mut self, content: Bytes) -> Result<u64> {
        let number = ordinal();
        ensure!(
            (1..=60 << 10).contains(&content.len()),
            "bad_length",
            "an inscription has from 1 byte to 60 KiB"
        );
        // An object can call this method twice in one operation, and so with one ordinal.
        ensure!(
            !self.inscriptions.contains(number),
            "taken",
            "one operation makes only one inscription"
        );
        self.contents.insert(&number, &content);
        self.store(Inscription { number, author: caller(), holder: caller(), price: None });
        keep_room().map(|()| number)
    }

    /// Offers an inscription for sale, or without `proceeds` ends the offer. The holder will get
    /// exactly `proceeds`.
    #[mutator(13, caller_pays)]
    pub fn offer(&mut self, number: u64, proceeds: Option<u64>) -> Result<()> {
        let inscription = self.callers(number)?;
        if let Some(proceeds) = proceeds {
            ensure!(
                (1..=u64::MAX - fee()).contains(&proceeds),
                "bad_price",
                "nobody can pay {proceeds} and the fee"
            );
            keep_room()?;
        }
        self.store(Inscription { price: proceeds.map(|proceeds| proceeds + fee()), ..inscription });
        Ok(())
    }

    /// Pay the price with this call. If somebody else was faster, the money comes back.
    #[mutator(14, payable, caller_pays)]
    pub fn buy(&mut self, number: u64) -> Result<()> {
        let inscription = self.inscription(number)?;
        let price = inscription
            .price
            .ok_or_else(|| Refusal::new("not_for_sale", "the inscription is not for sale"))?;
        ensure!(amount() == price, "wrong_price", "the price is {price}");
        let seller = inscription.holder;
        if seller.is_object() {
            keep_room()?;
        }
        self.pay_out(seller, seller, price, &format!("inscription {number}"));
        self.store(Inscription { holder: caller(), price: None, ..inscription });
        Ok(())
    }

    /// Pays what the caller is owed to any account, less the network's fee.
    #[mutator(15, caller_pays)]
    pub fn collect(&mut self, to: Address) -> Result<()> {
        let owed = self.owed(caller());
        ensure!(owed > fee(), "nothing_owed", "you are owed {owed}, which does not exceed the fee");
        self.owed.remove(&caller());
        self.pay_out(caller(), to, owed, "inscriptions");
        Ok(())
    }

    /// The fee comes out of `total`, so that no seller spends the money of another.
    fn pay_out(&mut self, seller: Address, to: Address, total: u64, memo: &str) {
        let sent = pay(to, total - fee(), memo);
        // A key cannot refuse money.
        if to.is_object() {
            sent.then(Self::PAID_OUT, (seller,));
        }
    }

    /// The sale stands even if the money comes back. This cannot fail, because a debt takes less
    /// room than the payment has just freed.
    #[reply(16)]
    fn paid_out(&mut self, _reply: Result<()>, seller: Address) {
        if amount() > 0 {
            self.owed.insert(&seller, &(self.owed(seller) + amount()));
        }
    }

    /// The inscription, if the caller holds it.
    fn callers(&self, number: u64) -> Result<Inscription> {
        let inscription = self.inscription(number)?;
        ensure!(caller() == inscription.holder, "not_holder", "you do not hold this inscription");
        Ok(inscription)
    }

    fn store(&mut self, inscription: Inscription) {
        self.changed.emit(&inscription);
        self.inscriptions.insert(inscription);
    }
}

fn keep_room() -> Result<()> {
    ensure!(storage_left() >= ROOM_BYTES, "state_full", "the collection needs more storage");
    Ok(())
}

fn not_found(number: u64) -> Refusal {
    Refusal::new("not_found", format!("there is no inscription {number}"))
}

#[cfg(test)]
mod tests;
