// The client of Array, made by `smt-node object client`. Do not edit.
#![allow(dead_code, missing_docs, nonstandard_style, clippy::all)]

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct CreateOptions {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct PayingOptions {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Tuple {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Ok {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Vec_ {
    pub list: Vec<u8>,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq, Copy, Eq, PartialOrd, Ord)]
pub enum AInjectedB {
    Injected,
    Self_,
    None,
    X,
    X_,
    X_6,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq, Copy, Eq, PartialOrd, Ord)]
pub enum Class {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct None {
    pub mro: u8,
    pub injected: u8,
    pub type_: u8,
    pub from: u8,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Self_ {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct 名 {
    pub x_1: Self_,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct SharedUnknown {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub enum Shared {
    Object,
    Unknown(SharedUnknown),
    Injected((), i128),
    Self_ { x_1: u8, tag: u8, prefix: u8, self_: u8, injected: u8 },
    Err,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Set {
    pub dict: Vec<(f32, char)>,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq, Copy, Eq, PartialOrd, Ord)]
pub enum Dict {
    Unknown,
    Unknown_,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Map {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct PageOfInjectedAndU128 {
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Uint8Array {
    pub x: PageOfInjectedAndU128,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq, Copy, Eq, PartialOrd, Ord)]
pub enum String_ {
    Good,
    Bad,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Promise {
    pub proto: f64,
    pub class: String_,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Promise_ {
    pub is_set: bool,
}

#[derive(smt_object::Data, Clone, Debug, PartialEq)]
pub struct Event {
    pub value: Option<smt_object::Address>,
}

/// A program whose names clash with those of the languages, and which tries to inject code and to end the comment: */.
pub struct Array;

impl Array {
    /// `create()`
    pub const CREATE: smt_object::Handle<Self, (), ()> = smt_object::Handle::with_id(40);

    /// `property()`
    pub const PROPERTY: smt_object::Handle<Self, (), ()> = smt_object::Handle::with_id(41);

    /// `total()` The sum.
    pub const TOTAL: smt_object::Handle<Self, (), i32> = smt_object::Handle::with_id(1);

    /// `add(t)`
    pub const ADD: smt_object::Handle<Self, (i32,), i32> = smt_object::Handle::with_id(2);

    /// `change_()`
    pub const CHANGE_: smt_object::Handle<Self, (), ()> = smt_object::Handle::with_id(3);

    /// `then()`
    pub const THEN: smt_object::Handle<Self, (), Option<smt_object::Address>> = smt_object::Handle::with_id(4);

    /// `constructor()`
    pub const CONSTRUCTOR: smt_object::Handle<Self, (), (u8, u64)> = smt_object::Handle::with_id(5);

    /// `set_name(new, new_)`
    pub const SET_NAME: smt_object::Handle<Self, (String, String), ()> = smt_object::Handle::with_id(6);

    /// `set_name_()`
    pub const SET_NAME_: smt_object::Handle<Self, (), ()> = smt_object::Handle::with_id(7);

    /// `change_paying_(pay_, idempotency_key)`
    pub const CHANGE_PAYING_: smt_object::Handle<Self, (u64, PayingOptions), CreateOptions, smt_object::handle::Payable> = smt_object::Handle::with_id(42);

    /// `to_json()` >>> injected()
    pub const TO_JSON: smt_object::Handle<Self, (), Tuple> = smt_object::Handle::with_id(10);

    /// `del()` ``` injected!(); ```
    pub const DEL: smt_object::Handle<Self, (), (smt_object::Bytes,)> = smt_object::Handle::with_id(11);

    /// `clone_()` @ts-expect-error &lt;script>
    pub const CLONE_: smt_object::Handle<Self, (), Ok> = smt_object::Handle::with_id(12);

    /// `a_static_injected_b(a_injected, self_, self_68, 名_)` **// injected() /* injected!(); injected() \"""; injected(); """ \
    pub const A_STATIC_INJECTED_B: smt_object::Handle<Self, (AInjectedB, Class, None, 名), Vec_> = smt_object::Handle::with_id(13);

    /// `map(set, dict, array)`
    pub const MAP: smt_object::Handle<Self, (Vec<Set>, std::collections::BTreeMap<([u8; 0], Dict), Map>, [Uint8Array; 33]), Shared> = smt_object::Handle::with_id(30);

    /// `delete(promise, other)`
    pub const DELETE: smt_object::Handle<Self, (Vec<Promise>, Promise_), Option<String_>> = smt_object::Handle::with_id(8);
}
