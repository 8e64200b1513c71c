//! The interface of the *registry*, a built-in object in each shard that publishes programs,
//! creates objects, and manages storage and gas.
//!
//! A *holder* is a user's key or an object that has storage or gas. Its *quota* is the storage that
//! it may use, counted in [units](crate::limits::UNIT_BYTES).
//!
//! A network has at most nine levels, so a [family](Address::family) of addresses is always within
//! one shard.

use crate::crypto::Cache;
use crate::{Address, Digest, Domain, ShardAddress, hash};
use std::sync::LazyLock;

/// The maximum size of a program's module, in bytes.
pub const MAX_MODULE_BYTES: usize = 512 << 10;

/// The size of the parts in which a module is uploaded, in bytes. One part fits into one operation.
pub const PART_BYTES: usize = 64_000;

/// The id of a method that every object has. If the object's program has failed while handling the
/// reply to one of its messages, this method handles the reply again. Its argument is the number of
/// that message. Anybody may call it.
pub const RETRY: u32 = 0xFFFF_FF20;

/// The methods of the registry. An object that owns other objects manages them by calling these
/// methods through messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub enum RegistryMethod {
    /// `upload(program, number, part)`: stores one numbered part of the module whose hash is
    /// `program`.
    Upload = 1,
    /// `publish(program, parts)`: joins the uploaded parts into a program that objects can run.
    Publish = 2,
    /// Creates an object and returns its address. There are three forms: `create(program)`,
    /// `create(program, arguments)` and `create(program, arguments, near)`. `arguments` are the
    /// bytes of the CBOR array for the program's `init` method, and `near` is an address whose
    /// family the object joins.
    ///
    /// On a network with prices, the units that the object needs are moved from the caller's quota.
    /// A program can also call this method synchronously, without a message.
    Create = 3,
    /// `upgrade(object, program)`: begins to switch an object to another program.
    Upgrade = 4,
    /// `cancel(object)`: abandons an upgrade that is in progress.
    Cancel = 5,
    /// `seal(object)`: makes the object keep its program forever.
    Seal = 6,
    /// `assign(object, units)`: moves free units from the caller's quota to an object's.
    Assign = 7,
    /// `release(holder, units)`: gives up free units of the caller or of the caller's object.
    /// Returns the amount that is refunded for them.
    Release = 8,
    /// `remove(object)`: deletes an object in steps. Its units then go to the caller's quota.
    Remove = 9,
    /// `remove_program(program)`: deletes the parts of a program that the caller has uploaded, and
    /// the program itself if the caller has published it. If other owners' objects still run the
    /// program, the program stays, and those owners pay for its storage.
    RemoveProgram = 10,
    /// `hand_over(object, owner)`: gives an object to another key, or to an object of its family.
    /// From then on the object's own quota pays for its program.
    HandOver = 12,
    /// `give_gas(holder, gas)`: moves gas from the caller's balance to that of a key or an object.
    GiveGas = 13,
    /// `release_gas(holder)`: gives up all gas of the caller or of the caller's object. Returns the
    /// amount that is refunded for it.
    ReleaseGas = 14,
    /// `set_rates(object, member, guests)`: sets how much gas a second the caller's object spends
    /// on each member and on all guests.
    SetRates = 15,
    /// `found(program, arguments, guests)`: creates a sealed object without an owner, which spends
    /// `guests` gas per second on its guests. Its address is derived from the three arguments and
    /// the shard, so its users need not trust the caller. The object can never be destroyed.
    Found = 16,
    /// `storage(holder)`: a getter that returns how many bytes the holder may store, and the
    /// deposit for the shard's next unit, which is 0 if no unit is for sale. A program can also
    /// call this method synchronously, without a message.
    Storage = 17,
}

/// Returns the hash of a WebAssembly module, which identifies the program.
#[must_use]
pub fn program_hash(module: &[u8]) -> Digest {
    hash::hash(Domain::Program, module)
}

/// Returns the addresses of the two built-in objects of `shard`: its key-value table and its
/// registry. They are found by hashing the numbers 0, 1, 2, … and taking the first two addresses
/// that fall into the shard. That takes about two hashes per shard of the network, so the result is
/// cached.
fn built_in_objects(shard: ShardAddress) -> (Address, Address) {
    static FOUND: LazyLock<Cache<(Address, Address)>> = LazyLock::new(|| Cache::new(64));
    let address = move |number: u32| {
        Address::of_object(hash::hash_of(Domain::BuiltInObject, &(shard, number)).0)
    };
    let mut found = (0..=u32::MAX).map(address).filter(|address| shard.contains(address));
    FOUND.get(&hash::hash_of(Domain::BuiltInObject, &shard).0, || {
        found.next().zip(found.next()).unwrap_or_default()
    })
}

/// Returns the address of a shard's built-in table, a key-value object that anybody may change.
#[must_use]
pub fn built_in(shard: ShardAddress) -> Address {
    built_in_objects(shard).0
}

/// Returns the address of the registry of a shard.
#[must_use]
pub fn registry_of(shard: ShardAddress) -> Address {
    built_in_objects(shard).1
}
