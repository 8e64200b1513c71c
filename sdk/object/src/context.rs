//! Gives a program information about the current call, such as its caller and its time. The
//! information is the same on every replica.

use crate::data::{Address, Data};
use crate::host;

/// Returns who caused the current call:
///
/// - For an operation or a payment, it is the account that signed it.
/// - For a call or a message from another object, it is that object.
/// - In a scheduled call, it is this object itself.
/// - In a getter, it is the key that the client has logged in with. If the client has not logged
///   in, the call fails with `login_required`.
pub fn caller() -> Address {
    Address(host::caller())
}

/// Returns the account that owns the object. This is the account that created it or, if another
/// object created it, that object's owner.
pub fn owner() -> Address {
    Address(host::owner())
}

/// Returns the object's own address.
pub fn object() -> Address {
    Address(host::object())
}

/// Returns the time at which the operation was ordered, in milliseconds since 1970. It never
/// decreases.
pub fn now() -> u64 {
    host::time()
}

/// Returns the latest time at which this operation is allowed to run before it expires, in
/// milliseconds since 1970. In a call that is not part of an operation, returns [`now`].
///
/// Use it to check time limits in calls by guests, whose gas the object pays. The gateway first
/// runs such a call as a trial, and drops it if it fails. A call that checks `now()` can pass the
/// trial and then fail when it really runs a little later, at the object's cost. The deadline is
/// the same in both runs, so a check of the deadline gives the same result.
pub fn deadline() -> u64 {
    host::deadline()
}

/// Returns the operation's position in its shard's order. Later operations have larger numbers, and
/// no two share a number.
pub fn ordinal() -> u64 {
    host::ordinal()
}

/// Returns the hash of the running program, with which [`create`](crate::create) makes more objects
/// like this one.
pub fn program() -> [u8; 32] {
    host::program()
}

/// Returns 32 bytes that differ in every call. They are not secret: [`random`](mod@crate::random),
/// which derives its numbers from them, explains who can predict them.
///
/// # Panics
/// In a getter that a client calls, because only an operation has a seed.
pub fn seed() -> [u8; 32] {
    let seed = host::seed();
    // The host returns zeros if there is no seed. A getter that another object calls during an
    // operation does have one.
    let is_missing = host::scratch(|scratch| scratch.is_getter) && seed == [0; 32];
    assert!(!is_missing, "a getter has no seed: draw random numbers in a mutator, and store them");
    seed
}

/// Returns the fuel that this call has left. An instruction costs about 1, reading a key-value
/// entry of the object's state costs 2,000, and writing an entry 5,000.
pub fn fuel_left() -> u64 {
    host::fuel()
}

/// Sends an event to the clients that subscribe to the object. The program does not declare this
/// event's type, so clients receive only its name and its bytes. For a typed stream in generated
/// clients, declare a field of the type [`Event`](crate::Event) instead.
pub fn emit<T: Data>(name: &str, event: &T) {
    host::emit(name, &event.to_bytes());
}
