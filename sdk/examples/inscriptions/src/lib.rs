use smt_object::*;

/// Content that never changes, numbered by the ordinal of the call that has inscribed it. Its
/// holder can give it away or sell it. Trust only a sealed one: otherwise its owner can replace
/// this program.
#[shared_object]
pub struct Inscriptions {
    inscriptions: Table<Inscription>,
    /// Content is kept apart, so that a sale does not write it again.
    contents: Map<u64, Bytes>,
    /// Money that a seller has refused, which only an object can do.
    owed: Map<Address, u64>,
    /// Padding that keeps room for ten payments to objects. `collect` removes it, and every call
    /// that stores more has to put it back.
    spare: List<Bytes>,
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
    #[getter(1)]
    pub fn inscription(&self, number: u64) -> Result<Inscription> {
        self.inscriptions.get(number).ok_or_else(|| not_found(number))
    }

    /// The explorer shows a PNG, JPEG or WebP as a picture.
    #[getter(2)]
    pub fn content(&self, number: u64) -> Result<Bytes> {
        self.contents.get(&number).ok_or_else(|| not_found(number))
    }

    #[getter(3)]
    pub fn held_by(&self, holder: Address, range: PageRange) -> Page<Inscription> {
        self.inscriptions.by_holder().prefix(holder).page(range)
    }

    #[getter(4)]
    pub fn owed(&self, seller: Address) -> u64 {
        self.owed.get(&seller).unwrap_or(0)
    }

    /// Returns the new inscription's number. The caller holds it.
    #[mutator(5)]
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
        self.keep_spare();
        self.contents.insert(&number, &content);
        self.store(Inscription { number, author: caller(), holder: caller(), price: None });
        Ok(number)
    }

    /// Offers an inscription for sale, or without `proceeds` ends the offer. The holder will get
    /// exactly `proceeds`.
    #[mutator(6)]
    pub fn offer(&mut self, number: u64, proceeds: Option<u64>) -> Result<()> {
        let inscription = self.callers(number)?;
        if let Some(proceeds) = proceeds {
            ensure!(
                (1..=u64::MAX - fee()).contains(&proceeds),
                "bad_price",
                "nobody can pay {proceeds} and the fee"
            );
            self.keep_spare();
        }
        self.store(Inscription { price: proceeds.map(|proceeds| proceeds + fee()), ..inscription });
        Ok(())
    }

    /// Pay the price with this call. If somebody else was faster, the money comes back.
    #[mutator(7, payable)]
    pub fn buy(&mut self, number: u64) -> Result<()> {
        let inscription = self.inscription(number)?;
        let price = inscription
            .price
            .ok_or_else(|| Refusal::new("not_for_sale", "the inscription is not for sale"))?;
        ensure!(amount() == price, "wrong_price", "the price is {price}");
        let seller = inscription.holder;
        if seller.is_object() {
            self.keep_spare();
        }
        self.pay_out(seller, seller, price, &format!("inscription {number}"));
        self.store(Inscription { holder: caller(), price: None, ..inscription });
        Ok(())
    }

    #[mutator(8)]
    pub fn give(&mut self, number: u64, to: Address) -> Result<()> {
        let inscription = self.callers(number)?;
        self.store(Inscription { holder: to, price: None, ..inscription });
        Ok(())
    }

    /// Pays what the caller is owed to any account, less the network's fee.
    #[mutator(9)]
    pub fn collect(&mut self, to: Address) -> Result<()> {
        let owed = self.owed(caller());
        ensure!(owed > fee(), "nothing_owed", "you are owed {owed}, which does not exceed the fee");
        self.owed.remove(&caller());
        self.spare.pop();
        self.pay_out(caller(), to, owed, "inscriptions");
        Ok(())
    }

    /// The fee comes out of `total`, so that no seller spends the money of another.
    fn pay_out(&mut self, seller: Address, to: Address, total: u64, memo: &str) {
        let sent = pay(to, total - fee(), memo);
        // A key cannot refuse money.
        if to.is_object() {
            sent.then(10, (seller,));
        }
    }

    /// The sale stands even if the money comes back. This cannot fail, because a debt takes less
    /// room than the payment has just freed.
    #[reply(10)]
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

    fn keep_spare(&mut self) {
        if self.spare.is_empty() {
            self.spare.push(&vec![0; 24 << 10]);
        }
    }
}

fn not_found(number: u64) -> Refusal {
    Refusal::new("not_found", format!("there is no inscription {number}"))
}

#[cfg(test)]
mod tests;
