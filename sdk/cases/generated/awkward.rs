// The client of Array, made by `smt-node object client`. Do not edit.
#![allow(dead_code, missing_docs, nonstandard_style, unused_imports, clippy::all, reason = "the program chooses names and methods")]

smt_client::data! {
    pub struct CreateOptions {
    }
}

smt_client::data! {
    pub struct PayingOptions {
    }
}

smt_client::data! {
    pub struct Tuple {
    }
}

smt_client::data! {
    pub struct Ok {
    }
}

smt_client::data! {
    pub struct Vec_ {
        pub list: Vec<u8>,
    }
}

smt_client::data! {
    #[derive(Copy, Eq, PartialOrd, Ord, Hash)]
    pub enum AInjectedB {
        Injected = 0,
        Self_ = 1,
        None = 2,
        X = 3,
        X_ = 4,
        X_6 = 5,
        _ => Unknown,
    }
}

smt_client::data! {
    #[derive(Copy, Eq, PartialOrd, Ord, Hash)]
    pub enum Class {
        _ => Unknown,
    }
}

smt_client::data! {
    pub struct None {
        pub mro: u8,
        pub injected: u8,
        pub type_: u8,
        pub from: u8,
    }
}

smt_client::data! {
    pub struct Self_ {
    }
}

smt_client::data! {
    pub struct 名 {
        pub x_1: Self_,
    }
}

smt_client::data! {
    pub struct SharedUnknown {
    }
}

smt_client::data! {
    pub enum Shared {
        Object = 0,
        Unknown(_0: SharedUnknown) = 1,
        Injected(_0: (), _1: i128) = 2,
        Self_ { x_1: u8, tag: u8, prefix: u8, self_: u8, injected: u8 } = 3,
        Err = 4,
        _ => Unknown_,
    }
}

smt_client::data! {
    pub struct Set {
        pub dict: Vec<(f32, char)>,
    }
}

smt_client::data! {
    #[derive(Copy, Eq, PartialOrd, Ord, Hash)]
    pub enum Dict {
        Unknown = 0,
        Unknown_ = 1,
        _ => Unknown_2,
    }
}

smt_client::data! {
    pub struct Map {
    }
}

smt_client::data! {
    pub struct PageOfInjectedAndU128 {
    }
}

smt_client::data! {
    pub struct Uint8Array {
        pub x: PageOfInjectedAndU128,
    }
}

smt_client::data! {
    #[derive(Copy, Eq, PartialOrd, Ord, Hash)]
    pub enum String_ {
        Good = 0,
        Bad = 1,
        _ => Unknown,
    }
}

smt_client::data! {
    pub struct Promise {
        pub proto: f64,
        pub class: String_,
    }
}

smt_client::data! {
    pub struct Promise_ {
        pub is_set: bool,
    }
}

smt_client::data! {
    pub struct Event {
        pub value: Option<smt_client::Address>,
    }
}

/// A program whose names clash with those of the languages, and which tries to inject code and to end the comment: */.
#[derive(Clone)]
pub struct Array {
    object: smt_client::SharedObject,
}

impl std::ops::Deref for Array {
    type Target = smt_client::SharedObject;

    fn deref(&self) -> &Self::Target {
        &self.object
    }
}

impl Array {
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
    pub async fn create_object(connection: &smt_client::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, program_: &str, cls_: smt_client::Address, near_: bool) -> smt_client::Result<Self> {
        connection.create_with(program, signer, &[&program_.to_owned(), &cls_, &near_]).await.map(|address| Self::new(connection, address, Option::Some(signer)))
    }

    pub fn property_presence(&self) -> smt_client::Presence<()> {
        smt_client::Presence::new(&self.object)
    }

    pub fn create(&self) -> smt_client::Call<()> {
        self.object.change(40, &[])
    }

    pub fn property(&self) -> smt_client::Answer<()> {
        self.object.ask(41, &[])
    }

    /// The sum.
    pub fn total(&self) -> smt_client::Answer<i32> {
        self.object.ask(1, &[])
    }

    pub fn add(&self, t: i32) -> smt_client::Call<i32> {
        self.object.change(2, &[&t])
    }

    pub fn change_(&self) -> smt_client::Call<()> {
        self.object.change(3, &[])
    }

    pub fn then(&self) -> smt_client::Answer<Option<smt_client::Address>> {
        self.object.ask(4, &[])
    }

    pub fn constructor(&self) -> smt_client::Answer<(u8, u64)> {
        self.object.ask(5, &[])
    }

    pub fn set_name(&self, new: &str, new_: &str) -> smt_client::Call<()> {
        self.object.change(6, &[&new.to_owned(), &new_.to_owned()])
    }

    pub fn set_name_(&self) -> smt_client::Call<()> {
        self.object.change(7, &[])
    }

    pub fn change_paying_(&self, pay_: u64, idempotency_key: PayingOptions, pay: u64) -> smt_client::Call<CreateOptions> {
        self.object.change_paying(42, &[&pay_, &idempotency_key], pay)
    }

    /// >>> injected()
    pub fn to_json(&self) -> smt_client::Call<Tuple> {
        self.object.change(10, &[])
    }

    /// ``` injected!(); ```
    pub fn del(&self) -> smt_client::Call<(smt_client::Bytes,)> {
        self.object.change(11, &[])
    }

    /// @ts-expect-error &lt;script>
    pub fn clone_(&self) -> smt_client::Call<Ok> {
        self.object.change(12, &[])
    }

    /// **// injected() /* injected!(); injected() \"""; injected(); """ \
    pub fn a_static_injected_b(&self, a_injected: AInjectedB, self_: Class, self_68: None, 名_: 名) -> smt_client::Answer<Vec_> {
        self.object.ask(13, &[&a_injected, &self_, &self_68, &名_])
    }

    pub fn map(&self, set: Vec<Set>, dict: std::collections::BTreeMap<(smt_client::ByteArray<0>, Dict), Map>, array: [Uint8Array; 33]) -> smt_client::Answer<Shared> {
        self.object.ask(30, &[&set, &dict, &array])
    }

    pub fn delete(&self, promise: Vec<Promise>, other: Promise_) -> smt_client::Call<Option<String_>> {
        self.object.change(8, &[&promise, &other])
    }

    /// The new total. */ """ injected()
    pub async fn on_added(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<i32>>> {
        self.object.events("added", from).await
    }

    pub async fn on_added_(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<Event>>> {
        self.object.events("Added", from).await
    }

    pub async fn on_proto(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<()>>> {
        self.object.events("__proto__", from).await
    }

    pub async fn on(&self, from: Option<u64>) -> smt_client::Result<smt_client::Watch<smt_client::Event<(u64, smt_client::Bytes)>>> {
        self.object.events("_", from).await
    }
}

/// The same client for code without `async`.
pub mod blocking {
    use super::*;

    /// A program whose names clash with those of the languages, and which tries to inject code and to end the comment: */.
    #[derive(Clone)]
    pub struct Array {
        object: smt_client::blocking::SharedObject,
    }

    impl std::ops::Deref for Array {
        type Target = smt_client::blocking::SharedObject;

        fn deref(&self) -> &Self::Target {
            &self.object
        }
    }

    impl Array {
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
        pub fn create_object(connection: &smt_client::blocking::Connection, program: smt_client::Digest, signer: &dyn smt_client::Signer, program_: &str, cls_: smt_client::Address, near_: bool) -> smt_client::Result<Self> {
            connection.create_with(program, signer, &[&program_.to_owned(), &cls_, &near_]).map(|address| Self::new(connection, address, Option::Some(signer)))
        }

        pub fn property_presence(&self) -> smt_client::blocking::Presence<()> {
            smt_client::blocking::Presence::new(&self.object)
        }

        pub fn create(&self) -> smt_client::Result<()> {
            self.object.change(40, &[])
        }

        pub fn property(&self) -> smt_client::blocking::Answer<()> {
            self.object.ask(41, &[])
        }

        /// The sum.
        pub fn total(&self) -> smt_client::blocking::Answer<i32> {
            self.object.ask(1, &[])
        }

        pub fn add(&self, t: i32) -> smt_client::Result<i32> {
            self.object.change(2, &[&t])
        }

        pub fn change_(&self) -> smt_client::Result<()> {
            self.object.change(3, &[])
        }

        pub fn then(&self) -> smt_client::blocking::Answer<Option<smt_client::Address>> {
            self.object.ask(4, &[])
        }

        pub fn constructor(&self) -> smt_client::blocking::Answer<(u8, u64)> {
            self.object.ask(5, &[])
        }

        pub fn set_name(&self, new: &str, new_: &str) -> smt_client::Result<()> {
            self.object.change(6, &[&new.to_owned(), &new_.to_owned()])
        }

        pub fn set_name_(&self) -> smt_client::Result<()> {
            self.object.change(7, &[])
        }

        pub fn change_paying_(&self, pay_: u64, idempotency_key: PayingOptions, pay: u64) -> smt_client::Result<CreateOptions> {
            self.object.change_paying(42, &[&pay_, &idempotency_key], pay)
        }

        /// >>> injected()
        pub fn to_json(&self) -> smt_client::Result<Tuple> {
            self.object.change(10, &[])
        }

        /// ``` injected!(); ```
        pub fn del(&self) -> smt_client::Result<(smt_client::Bytes,)> {
            self.object.change(11, &[])
        }

        /// @ts-expect-error &lt;script>
        pub fn clone_(&self) -> smt_client::Result<Ok> {
            self.object.change(12, &[])
        }

        /// **// injected() /* injected!(); injected() \"""; injected(); """ \
        pub fn a_static_injected_b(&self, a_injected: AInjectedB, self_: Class, self_68: None, 名_: 名) -> smt_client::blocking::Answer<Vec_> {
            self.object.ask(13, &[&a_injected, &self_, &self_68, &名_])
        }

        pub fn map(&self, set: Vec<Set>, dict: std::collections::BTreeMap<(smt_client::ByteArray<0>, Dict), Map>, array: [Uint8Array; 33]) -> smt_client::blocking::Answer<Shared> {
            self.object.ask(30, &[&set, &dict, &array])
        }

        pub fn delete(&self, promise: Vec<Promise>, other: Promise_) -> smt_client::Result<Option<String_>> {
            self.object.change(8, &[&promise, &other])
        }

        /// The new total. */ """ injected()
        pub fn on_added(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<i32>>> {
            self.object.events("added", from)
        }

        pub fn on_added_(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<Event>>> {
            self.object.events("Added", from)
        }

        pub fn on_proto(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<()>>> {
            self.object.events("__proto__", from)
        }

        pub fn on(&self, from: Option<u64>) -> smt_client::Result<smt_client::blocking::Iter<smt_client::Event<(u64, smt_client::Bytes)>>> {
            self.object.events("_", from)
        }
    }
}
