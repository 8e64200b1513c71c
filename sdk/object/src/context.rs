//! What a method can ask about its call. The answers are the same on every replica.

use crate::data::{Address, Data};
use crate::host;

/// The account that signed the operation or paid, or the object that called or sent the message. In a scheduled call it is the object itself.
/// When a client calls a getter, nobody signed, and the address is all zeros.
pub fn caller() -> Address {
    host::context().caller
}

/// The account that created the object.
pub fn owner() -> Address {
    host::context().owner
}

/// The object's own address.
pub fn object() -> Address {
    host::context().object
}

/// When the operation was put in order, in milliseconds since 1970. It never goes back.
pub fn now() -> u64 {
    host::context().time
}

/// The number of the operation in the order of its shard. Later operations have larger numbers, and no two have the same.
pub fn ordinal() -> u64 {
    host::context().ordinal
}

/// 32 bytes that differ in every operation. They are not fit for lotteries: the replica that orders operations can influence them.
pub fn seed() -> [u8; 32] {
    host::context().seed
}

/// How much more this call may do. An instruction costs about 1, reading an entry 2,000 and writing one 5,000.
pub fn fuel_left() -> u64 {
    host::fuel()
}

/// Sends an undeclared event to the clients that follow the object, which get its name and bytes. For a typed stream in generated clients,
/// declare a field of the type [`Event`](crate::Event) instead.
pub fn emit<T: Data>(name: &str, event: &T) {
    host::emit(name, &event.to_bytes());
}
