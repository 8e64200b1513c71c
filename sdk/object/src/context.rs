//! Information about the current call, such as its caller and its time. It is the same on every
//! replica.

use crate::data::{Address, Data};
use crate::host;

/// Returns who caused the current call:
///
/// - For an operation or a payment, it is the account that signed it.
/// - For a call or a message from another object, it is that object.
/// - In a scheduled call, it is this object itself.
/// - In a getter, it is the key that the client has logged in with. If the client has not logged
///   in, the call ends with `login_required`.
pub fn caller() -> Address {
    Address(host::caller())
}

/// The account that owns the object. This is the account that created it or, if another object
/// created it, that object's owner.
pub fn owner() -> Address {
    Address(host::owner())
}

/// The object's own address.
pub fn object() -> Address {
    Address(host::object())
}

/// The time at which the operation was ordered, in milliseconds since 1970. It never decreases.
pub fn now() -> u64 {
    host::time()
}

/// The latest time at which this operation could have run before it expired, in milliseconds
/// since 1970. In any other call it is [`now`].
///
/// Use it to check time limits in calls by guests, whose fees the object pays. The gateway first
/// runs such a call as a trial, and drops it if it fails. A call that checks `now()` can pass the
/// trial and then fail when it really runs a little later, at the object's cost. The deadline is
/// the same in both runs, so a check of the deadline gives the same result.
pub fn deadline() -> u64 {
    host::deadline()
}

/// The operation's position in its shard's order. Later operations have larger numbers, and no two
/// share a number.
pub fn ordinal() -> u64 {
    host::ordinal()
}

/// The hash of the running program, with which [`create`](crate::create) makes more objects like
/// this one.
pub fn program() -> [u8; 32] {
    host::program()
}

/// Returns 32 bytes that differ in every call. They are not secret: see
/// [`random`](mod@crate::random), which is based on them.
///
/// # Panics
/// In a getter that a client calls, because only an operation has a seed.
pub fn seed() -> [u8; 32] {
    let seed = host::seed();
    let is_missing = host::scratch(|scratch| scratch.is_getter) && seed == [0; 32];
    assert!(!is_missing, "a getter has no seed: draw random numbers in a mutator, and store them");
    seed
}

/// The fuel that this call has left. An instruction costs about 1, reading an entry 2,000 and
/// writing one 5,000.
pub fn fuel_left() -> u64 {
    host::fuel()
}

/// Sends an undeclared event to the clients that follow the object, which get its name and bytes.
/// For a typed stream in generated clients, declare a field of the type [`Event`](crate::Event)
/// instead.
pub fn emit<T: Data>(name: &str, event: &T) {
    host::emit(name, &event.to_bytes());
}
