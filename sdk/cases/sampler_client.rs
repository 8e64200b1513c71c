// The client of Sampler, made by `smt-node object client`. Do not edit.
#![allow(dead_code, missing_docs, nonstandard_style, unused_imports, clippy::all, reason = "the program chooses names and methods")]

smt_client::data! {
    #[derive(Copy, Eq, PartialOrd, Ord, Hash)]
    pub enum Colour {
        Red = 0,
        Green = 1,
        _ => Unknown,
    }
}

smt_client::data! {
    pub struct Sample {
        pub unsigned: (u8, u16, u32, u64),
        pub signed: (i8, i16, i32, i64),
        pub floats: Vec<f64>,
        pub text: String,
        pub address: smt_client::Address,
        pub colours: Vec<Option<Colour>>,
        pub is_set: bool,
    }
}

smt_client::data! {
    pub struct Note {
        pub text: String,
        pub likes: Option<u8>,
    }
}

smt_client::data! {
    pub struct PairOfBytesAndByteArray {
        pub first: smt_client::Bytes,
        pub second: smt_client::ByteArray<2>,
    }
}

smt_client::data! {
    pub struct PairOfArrayOfU8AndListOfTupleOfI8AndI8 {
        pub first: [u8; 2],
        pub second: Vec<(i8, i8)>,
    }
}

smt_client::data! {
    pub struct PairOfU8AndBool {
        pub first: u8,
        pub second: bool,
    }
}

smt_client::data! {
    pub enum Step {
        Pass = 0,
        Play { card: u8, face_up: Option<bool> } = 1,
        Paint(_0: Colour) = 2,
        Move(_0: i8, _1: i8) = 3,
        _ => Unknown,
    }
}

smt_client::data! {
    pub struct Mixture {
        pub wide: (u128, u128, i128, i128),
        pub single: f32,
        pub letter: char,
        pub blobs: PairOfBytesAndByteArray,
        pub lists: PairOfArrayOfU8AndListOfTupleOfI8AndI8,
        pub colours: std::collections::BTreeSet<Colour>,
        pub scores: std::collections::BTreeMap<String, u64>,
        pub by_record: Vec<(PairOfU8AndBool, u8)>,
        pub changes: Vec<Option<(Option<u8>,)>>,
        pub steps: Vec<Step>,
    }
}

smt_client::data! {
    pub struct Number {
        pub value: u32,
    }
}

pub type PageOfNumber = smt_client::Page<Number>;

pub type PageRange = smt_client::PageRange;

/// Counts, takes money, and knows every type.
#[derive(Clone)]
pub struct Sampler {
    object: smt_client::SharedObject,
}

impl std::ops::Deref for Sampler {
    type Target = smt_client::SharedObject;

    fn deref(&self) -> &Self::Target {
        &self.object
    }
}

impl Sampler {
    /// Without a signer it can only read.
    pub fn new(connection: &smt_client::Connection, address: smt_client::Address, signer: Option<&dyn smt_client::Signer>) -> Self {
        Self { object: smt_client::SharedObject::new(connection, address, signer) }
    }

    /// The same client, but its calls and reads give up after this time.
    #[must_use]
    pub fn with_timeout(&self, timeout: std::time::Duration) -> Self {
        Self { object: self.object.with_timeout(timeout) }
    }

    /// The same client, for one call with this request id. That call runs at most once.
    #[must_use]
    pub fn with_id(&self, id: impl std::convert::Into<Option<smt_client::RequestId>>) -> Self {
        Self { object: self.object.with_id(id) }
    }

    /// The same client, but its calls also wait for the messages that they cause.
    #[must_use]
    pub fn waiting_for_messages(&self) -> Self {
        Self { object: self.object.waiting_for_messages() }
    }

    /// Creates an object of a published program, owned by the signer.
    pub async fn create(connection: &smt_client::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, total: Option<i32>) -> smt_client::Result<Self> {
        connection.create_with(program, signer, &[&total]).await.map(|address| Self::new(connection, address, Option::Some(signer)))
    }

    pub fn online(&self) -> smt_client::Presence<String> {
        smt_client::Presence::new(&self.object)
    }

    pub fn total(&self) -> smt_client::Answer<i32> {
        self.object.ask(1, &[])
    }

    pub fn add(&self, by: i32) -> smt_client::Call<i32> {
        self.object.change(2, &[&by])
    }

    pub fn refuse(&self, word: &str) -> smt_client::Call<()> {
        self.object.change(3, &[&word.to_owned()])
    }

    pub fn echo(&self, sample: Sample) -> smt_client::Answer<Sample> {
        self.object.ask(4, &[&sample])
    }

    pub fn note(&self, text: &str) -> smt_client::Answer<Note> {
        self.object.ask(5, &[&text.to_owned()])
    }

    /// The sum of the payments with this memo.
    pub fn paid(&self, memo: &str) -> smt_client::Answer<u64> {
        self.object.ask(7, &[&memo.to_owned()])
    }

    /// Emits undeclared events with the values 0, 1 and so on.
    pub fn ring(&self, name: &str, times: u8) -> smt_client::Call<()> {
        self.object.change(8, &[&name.to_owned(), &times])
    }

    pub fn mix(&self, mixture: Mixture) -> smt_client::Answer<Mixture> {
        self.object.ask(20, &[&mixture])
    }

    pub fn steps(&self, steps: Vec<Step>) -> smt_client::Answer<Vec<Step>> {
        self.object.ask(21, &[&steps])
    }

    pub fn me(&self) -> smt_client::Answer<(smt_client::Address, i32)> {
        self.object.ask(30, &[])
    }

    pub fn statuses(&self) -> smt_client::Answer<Vec<String>> {
        self.object.ask(31, &[])
    }

    pub fn fill(&self, count: u32) -> smt_client::Call<()> {
        self.object.change(32, &[&count])
    }

    pub fn numbers(&self, range: PageRange) -> smt_client::Answer<PageOfNumber> {
        self.object.ask(33, &[&range])
    }

    /// Sells an item for a hundred times its number.
    pub fn buy(&self, item: u64, pay: u64) -> smt_client::Call<u64> {
        self.object.change_paying(40, &[&item], pay)
    }

    /// Pays anybody from the object's balance.
    pub fn pay_out(&self, payee: smt_client::Address, amount: u64) -> smt_client::Call<()> {
        self.object.change(41, &[&payee, &amount])
    }

    /// The total after each `add`.
    pub async fn on_added(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<i32>>> {
        self.object.events("added", from).await
    }
}

/// The same client for code without `async`.
pub mod blocking {
    use super::*;

    /// Counts, takes money, and knows every type.
    #[derive(Clone)]
    pub struct Sampler {
        object: smt_client::blocking::SharedObject,
    }

    impl std::ops::Deref for Sampler {
        type Target = smt_client::blocking::SharedObject;

        fn deref(&self) -> &Self::Target {
            &self.object
        }
    }

    impl Sampler {
        /// Without a signer it can only read.
        pub fn new(connection: &smt_client::blocking::Connection, address: smt_client::Address, signer: Option<&dyn smt_client::Signer>) -> Self {
            Self { object: smt_client::blocking::SharedObject::new(connection, address, signer) }
        }

        /// The same client, but its calls and reads give up after this time.
        #[must_use]
        pub fn with_timeout(&self, timeout: std::time::Duration) -> Self {
            Self { object: self.object.with_timeout(timeout) }
        }

        /// The same client, for one call with this request id. That call runs at most once.
        #[must_use]
        pub fn with_id(&self, id: impl std::convert::Into<Option<smt_client::RequestId>>) -> Self {
            Self { object: self.object.with_id(id) }
        }

        /// The same client, but its calls also wait for the messages that they cause.
        #[must_use]
        pub fn waiting_for_messages(&self) -> Self {
            Self { object: self.object.waiting_for_messages() }
        }

        /// Creates an object of a published program, owned by the signer.
        pub fn create(connection: &smt_client::blocking::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, total: Option<i32>) -> smt_client::Result<Self> {
            connection.create_with(program, signer, &[&total]).map(|address| Self::new(connection, address, Option::Some(signer)))
        }

        pub fn online(&self) -> smt_client::blocking::Presence<String> {
            smt_client::blocking::Presence::new(&self.object)
        }

        pub fn total(&self) -> smt_client::blocking::Answer<i32> {
            self.object.ask(1, &[])
        }

        pub fn add(&self, by: i32) -> smt_client::Result<i32> {
            self.object.change(2, &[&by])
        }

        pub fn refuse(&self, word: &str) -> smt_client::Result<()> {
            self.object.change(3, &[&word.to_owned()])
        }

        pub fn echo(&self, sample: Sample) -> smt_client::blocking::Answer<Sample> {
            self.object.ask(4, &[&sample])
        }

        pub fn note(&self, text: &str) -> smt_client::blocking::Answer<Note> {
            self.object.ask(5, &[&text.to_owned()])
        }

        /// The sum of the payments with this memo.
        pub fn paid(&self, memo: &str) -> smt_client::blocking::Answer<u64> {
            self.object.ask(7, &[&memo.to_owned()])
        }

        /// Emits undeclared events with the values 0, 1 and so on.
        pub fn ring(&self, name: &str, times: u8) -> smt_client::Result<()> {
            self.object.change(8, &[&name.to_owned(), &times])
        }

        pub fn mix(&self, mixture: Mixture) -> smt_client::blocking::Answer<Mixture> {
            self.object.ask(20, &[&mixture])
        }

        pub fn steps(&self, steps: Vec<Step>) -> smt_client::blocking::Answer<Vec<Step>> {
            self.object.ask(21, &[&steps])
        }

        pub fn me(&self) -> smt_client::blocking::Answer<(smt_client::Address, i32)> {
            self.object.ask(30, &[])
        }

        pub fn statuses(&self) -> smt_client::blocking::Answer<Vec<String>> {
            self.object.ask(31, &[])
        }

        pub fn fill(&self, count: u32) -> smt_client::Result<()> {
            self.object.change(32, &[&count])
        }

        pub fn numbers(&self, range: PageRange) -> smt_client::blocking::Answer<PageOfNumber> {
            self.object.ask(33, &[&range])
        }

        /// Sells an item for a hundred times its number.
        pub fn buy(&self, item: u64, pay: u64) -> smt_client::Result<u64> {
            self.object.change_paying(40, &[&item], pay)
        }

        /// Pays anybody from the object's balance.
        pub fn pay_out(&self, payee: smt_client::Address, amount: u64) -> smt_client::Result<()> {
            self.object.change(41, &[&payee, &amount])
        }

        /// The total after each `add`.
        pub fn on_added(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<i32>>> {
            self.object.events("added", from)
        }
    }
}
