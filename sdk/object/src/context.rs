//! What a method can ask about its call. The answers are the same on every replica.

use crate::data::{Address, Data};
use crate::host;

/// The account that signed the operation or paid, or the object that called or sent the message. In
/// a scheduled call it is the object itself. In a getter it is the key that the client has logged
/// in with. Without a login, the call ends with `login_required`.
pub fn caller() -> Address {
    Address(host::caller())
}

/// The account that created the object, or that owns the object that did.
pub fn owner() -> Address {
    Address(host::owner())
}

/// The object's own address.
pub fn object() -> Address {
    Address(host::object())
}

/// When the operation was put in order, in milliseconds since 1970. It never goes back.
pub fn now() -> u64 {
    host::time()
}

/// The latest time at which this operation could have run before it expired, in milliseconds
/// since 1970. In any other call it is [`now`].
///
/// A guest's call that checks `now()` can pass a gateway's trial and then fail at the object's
/// cost. One that checks this cannot.
pub fn deadline() -> u64 {
    host::deadline()
}

/// The number of the operation in the order of its shard. Later operations have larger numbers, and
/// no two have the same.
pub fn ordinal() -> u64 {
    host::ordinal()
}

/// The hash of the running program, with which [`create`](crate::create) makes more objects like
/// this one.
pub fn program() -> [u8; 32] {
    host::program()
}

/// 32 bytes that differ in every call. They are no secret: see [`random`](mod@crate::random), which
/// is based on them.
///
/// # Panics
/// In a getter that a client calls, because only an operation has a seed.
pub fn seed() -> [u8; 32] {
    let seed = host::seed();
    let is_missing = host::scratch(|scratch| scratch.is_getter) && seed == [0; 32];
    assert!(!is_missing, "a getter has no seed: draw random numbers in a mutator, and store them");
    seed
}

/// How much more this call may do. An instruction costs about 1, reading an entry 2,000 and writing
/// one 5,000.
pub fn fuel_left() -> u64 {
    host::fuel()
}

/// Sends an undeclared event to the clients that follow the object, which get its name and bytes.
/// For a typed stream in generated clients, declare a field of the type [`Event`](crate::Event)
/// instead.
pub fn emit<T: Data>(name: &str, event: &T) {
    host::emit(name, &event.to_bytes());
}
