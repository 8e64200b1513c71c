// The client of Kiosk, made by `smt-node object client`. Do not edit.
#![allow(dead_code, missing_docs, nonstandard_style, unused_imports, clippy::all, reason = "the program chooses names and methods")]

smt_client::data! {
    pub struct Message {
        pub author: String,
        pub text: String,
        pub time: u64,
    }
}

smt_client::data! {
    pub struct Job {
        pub id: u64,
        pub name: String,
        pub owner: smt_client::Address,
        pub due: Option<u64>,
    }
}

pub type PageOfJob = smt_client::Page<Job>;

pub type PageRange = smt_client::PageRange;

smt_client::data! {
    pub enum Stage {
        Open = 0,
        Shipping = 1,
        Shipped(_0: i32) = 2,
        _ => Unknown,
    }
}

#[derive(Clone)]
pub struct Kiosk {
    object: smt_client::SharedObject,
}

impl std::ops::Deref for Kiosk {
    type Target = smt_client::SharedObject;

    fn deref(&self) -> &Self::Target {
        &self.object
    }
}

impl Kiosk {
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
    pub async fn create(connection: &smt_client::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, title: &str) -> smt_client::Result<Self> {
        connection.create_with(program, signer, &[&title.to_owned()]).await.map(|address| Self::new(connection, address, Option::Some(signer)))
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

    pub fn motto(&self) -> smt_client::Answer<Option<String>> {
        self.object.ask(3, &[])
    }

    pub fn set_name(&self, name: &str) -> smt_client::Call<()> {
        self.object.change(4, &[&name.to_owned()])
    }

    pub fn my_name(&self) -> smt_client::Answer<Option<String>> {
        self.object.ask(5, &[])
    }

    /// Returns the message's number.
    pub fn post(&self, text: &str) -> smt_client::Call<u32> {
        self.object.change(6, &[&text.to_owned()])
    }

    /// The newest messages, oldest first.
    pub fn latest(&self, count: u32) -> smt_client::Answer<Vec<Message>> {
        self.object.ask(7, &[&count])
    }

    pub fn plan(&self, name: &str, due: Option<u64>) -> smt_client::Call<u64> {
        self.object.change(8, &[&name.to_owned(), &due])
    }

    pub fn jobs(&self, range: PageRange) -> smt_client::Answer<PageOfJob> {
        self.object.ask(9, &[&range])
    }

    pub fn my_jobs(&self, range: PageRange) -> smt_client::Answer<PageOfJob> {
        self.object.ask(10, &[&range])
    }

    /// Takes the time off the jobs that are due, and returns their names.
    pub fn work(&self) -> smt_client::Call<Vec<String>> {
        self.object.change(11, &[])
    }

    pub fn job_named(&self, name: &str) -> smt_client::Answer<Option<u64>> {
        self.object.ask(12, &[&name.to_owned()])
    }

    /// Sells an item for a hundred times its number.
    pub fn buy(&self, item: u64, pay: u64) -> smt_client::Call<u64> {
        self.object.change_paying(13, &[&item], pay)
    }

    /// The sum of the payments with this memo.
    pub fn tips(&self, memo: &str) -> smt_client::Answer<u64> {
        self.object.ask(15, &[&memo.to_owned()])
    }

    pub fn pay_at(&self, time: u64, payee: smt_client::Address, amount: u64) -> smt_client::Call<()> {
        self.object.change(16, &[&time, &payee, &amount])
    }

    pub fn pay_out(&self, payee: smt_client::Address, amount: u64) -> smt_client::Call<()> {
        self.object.change(17, &[&payee, &amount])
    }

    /// Adds one to the total of another kiosk, in any shard.
    pub fn ship(&self, carrier: smt_client::Address, order: u64) -> smt_client::Call<()> {
        self.object.change(18, &[&carrier, &order])
    }

    pub fn stage(&self, order: u64) -> smt_client::Answer<Option<Stage>> {
        self.object.ask(20, &[&order])
    }

    /// Opens a branch, and returns its address and its total after one call.
    pub fn open_branch(&self, title: &str) -> smt_client::Call<(smt_client::Address, i32)> {
        self.object.change(21, &[&title.to_owned()])
    }

    pub fn shut(&self) -> smt_client::Call<()> {
        self.object.change(22, &[])
    }

    pub fn admit(&self, user: smt_client::Address) -> smt_client::Call<()> {
        self.object.change(23, &[&user])
    }

    pub fn roll(&self) -> smt_client::Call<u32> {
        self.object.with_own_gas().change(24, &[])
    }

    pub fn statuses(&self) -> smt_client::Answer<Vec<String>> {
        self.object.ask(25, &[])
    }

    /// Somebody has posted this message.
    pub async fn on_posted(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<Message>>> {
        self.object.events("posted", from).await
    }
}

/// The same client for code without `async`.
pub mod blocking {
    use super::*;

    #[derive(Clone)]
    pub struct Kiosk {
        object: smt_client::blocking::SharedObject,
    }

    impl std::ops::Deref for Kiosk {
        type Target = smt_client::blocking::SharedObject;

        fn deref(&self) -> &Self::Target {
            &self.object
        }
    }

    impl Kiosk {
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
        pub fn create(connection: &smt_client::blocking::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, title: &str) -> smt_client::Result<Self> {
            connection.create_with(program, signer, &[&title.to_owned()]).map(|address| Self::new(connection, address, Option::Some(signer)))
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

        pub fn motto(&self) -> smt_client::blocking::Answer<Option<String>> {
            self.object.ask(3, &[])
        }

        pub fn set_name(&self, name: &str) -> smt_client::Result<()> {
            self.object.change(4, &[&name.to_owned()])
        }

        pub fn my_name(&self) -> smt_client::blocking::Answer<Option<String>> {
            self.object.ask(5, &[])
        }

        /// Returns the message's number.
        pub fn post(&self, text: &str) -> smt_client::Result<u32> {
            self.object.change(6, &[&text.to_owned()])
        }

        /// The newest messages, oldest first.
        pub fn latest(&self, count: u32) -> smt_client::blocking::Answer<Vec<Message>> {
            self.object.ask(7, &[&count])
        }

        pub fn plan(&self, name: &str, due: Option<u64>) -> smt_client::Result<u64> {
            self.object.change(8, &[&name.to_owned(), &due])
        }

        pub fn jobs(&self, range: PageRange) -> smt_client::blocking::Answer<PageOfJob> {
            self.object.ask(9, &[&range])
        }

        pub fn my_jobs(&self, range: PageRange) -> smt_client::blocking::Answer<PageOfJob> {
            self.object.ask(10, &[&range])
        }

        /// Takes the time off the jobs that are due, and returns their names.
        pub fn work(&self) -> smt_client::Result<Vec<String>> {
            self.object.change(11, &[])
        }

        pub fn job_named(&self, name: &str) -> smt_client::blocking::Answer<Option<u64>> {
            self.object.ask(12, &[&name.to_owned()])
        }

        /// Sells an item for a hundred times its number.
        pub fn buy(&self, item: u64, pay: u64) -> smt_client::Result<u64> {
            self.object.change_paying(13, &[&item], pay)
        }

        /// The sum of the payments with this memo.
        pub fn tips(&self, memo: &str) -> smt_client::blocking::Answer<u64> {
            self.object.ask(15, &[&memo.to_owned()])
        }

        pub fn pay_at(&self, time: u64, payee: smt_client::Address, amount: u64) -> smt_client::Result<()> {
            self.object.change(16, &[&time, &payee, &amount])
        }

        pub fn pay_out(&self, payee: smt_client::Address, amount: u64) -> smt_client::Result<()> {
            self.object.change(17, &[&payee, &amount])
        }

        /// Adds one to the total of another kiosk, in any shard.
        pub fn ship(&self, carrier: smt_client::Address, order: u64) -> smt_client::Result<()> {
            self.object.change(18, &[&carrier, &order])
        }

        pub fn stage(&self, order: u64) -> smt_client::blocking::Answer<Option<Stage>> {
            self.object.ask(20, &[&order])
        }

        /// Opens a branch, and returns its address and its total after one call.
        pub fn open_branch(&self, title: &str) -> smt_client::Result<(smt_client::Address, i32)> {
            self.object.change(21, &[&title.to_owned()])
        }

        pub fn shut(&self) -> smt_client::Result<()> {
            self.object.change(22, &[])
        }

        pub fn admit(&self, user: smt_client::Address) -> smt_client::Result<()> {
            self.object.change(23, &[&user])
        }

        pub fn roll(&self) -> smt_client::Result<u32> {
            self.object.with_own_gas().change(24, &[])
        }

        pub fn statuses(&self) -> smt_client::blocking::Answer<Vec<String>> {
            self.object.ask(25, &[])
        }

        /// Somebody has posted this message.
        pub fn on_posted(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<Message>>> {
            self.object.events("posted", from)
        }
    }
}
// Source: Kiosk at smtdev197mgpldy4ugdyqtscxzxrvktktgyjlcztdgw7t073ul8h8jdx3xs9xawpt
