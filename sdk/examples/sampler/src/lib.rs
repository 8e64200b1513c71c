//! Not an example: the common cases of all clients call this program.

use smt_object::*;

/// Counts, takes money, and knows every type.
#[shared_object]
pub struct Sampler {
    total: i32,
    paid: Vec<(String, u64)>,
    /// The total after each `add`.
    added: Event<i32>,
}

#[derive(Data)]
pub struct Sample {
    pub unsigned: (u8, u16, u32, u64),
    pub signed: (i8, i16, i32, i64),
    pub floats: Vec<f64>,
    pub text: String,
    pub address: Address,
    pub colours: Vec<Option<Colour>>,
    pub is_set: bool,
}

#[derive(Data)]
pub enum Colour {
    Red,
    Green,
}

#[derive(Data)]
pub struct Note {
    pub text: String,
    pub likes: Option<u8>,
}

#[shared_object]
impl Sampler {
    #[getter(1)]
    pub fn total(&self) -> Result<i32> {
        ensure!(self.total >= 0, "negative", "the total is below zero");
        Ok(self.total)
    }

    #[mutator(2)]
    pub fn add(&mut self, by: i32) -> i32 {
        self.total += by;
        self.added.emit(&self.total);
        self.total
    }

    #[mutator(3)]
    pub fn refuse(&mut self, word: String) -> Result<()> {
        Err(Refusal::new(&word, "refused on request"))
    }

    #[getter(4)]
    pub fn echo(&self, sample: Sample) -> Sample {
        sample
    }

    #[getter(5)]
    pub fn note(&self, text: String) -> Note {
        Note { text, likes: Some(1) }
    }

    #[receiver(6)]
    pub fn receive(&mut self, payment: Payment) {
        self.paid.push((payment.memo, payment.amount));
    }

    /// The sum of the payments with this memo.
    #[getter(7)]
    pub fn paid(&self, memo: String) -> u64 {
        self.paid.iter().filter(|paid| paid.0 == memo).map(|paid| paid.1).sum()
    }

    /// Emits undeclared events with the values 0, 1 and so on.
    #[mutator(8)]
    pub fn ring(&mut self, name: String, times: u8) {
        (0..times).for_each(|time| emit(&name, &time));
        log!("rang {name}");
    }
}
