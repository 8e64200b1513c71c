//! What a client needs to publish a program: the address of a shard's registry, its methods, and
//! its limits.

use crate::crypto::Cache;
use crate::{Address, Digest, Domain, ShardAddress, hash};
use std::sync::LazyLock;

/// Longest module, in bytes.
pub const MAX_MODULE_BYTES: usize = 512 << 10;

/// Bytes of a part of a module: what fits an operation.
pub const PART_BYTES: usize = 64_000;

/// The method of every object that runs a failed reply again. Its argument is the number of the
/// pending message. Anybody may call it.
pub const RETRY: u32 = 0xFFFF_FF20;

/// Methods of the registry. An object that owns others manages them with messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u32)]
pub enum RegistryMethod {
    /// `upload(program, number, part)`.
    Upload = 1,
    /// `publish(program, parts)`.
    Publish = 2,
    /// `create(program)`, `create(program, arguments)` with the bytes of the CBOR array for `init`,
    /// or `create(program, arguments, near)` with an address whose family the object joins. It
    /// answers the object's address. With prices, it moves the units that the object needs from the
    /// caller's quota. A program may `call` this method.
    Create = 3,
    /// `upgrade(object, program)`.
    Upgrade = 4,
    /// `cancel(object)`: ends an upgrade.
    Cancel = 5,
    /// `seal(object)`: it keeps its program for ever.
    Seal = 6,
    /// `assign(object, units)`: moves free units from the caller's quota to an object's.
    Assign = 7,
    /// `release(holder, units)`: gives up free units of the caller or of the caller's object.
    /// Answers the amount that is paid for them.
    Release = 8,
    /// `remove(object)`: deletes an object in steps. Its units then go to the caller's quota.
    Remove = 9,
    /// `remove_program(program)`: deletes the caller's parts of a program, and the program if the
    /// caller has published it. If objects of others run it, it stays at their cost.
    RemoveProgram = 10,
    /// `hand_over(object, owner)`: gives an object to another key, or to an object of its family.
    /// From then on the object's own quota pays for its program.
    HandOver = 12,
    /// `give_gas(holder, gas)`: moves gas from the caller's balance to that of a key or an object.
    GiveGas = 13,
    /// `release_gas(holder)`: gives up all gas of the caller or of the caller's object. Answers the
    /// amount that is paid for it.
    ReleaseGas = 14,
    /// `set_rates(object, member, guests)`: sets how much gas a second the caller's object spends
    /// on each member and on all guests.
    SetRates = 15,
    /// `found(program, arguments, guests)`: creates a sealed object without an owner, which spends
    /// `guests` gas a second on its guests. Its address follows from these three and the shard, so
    /// its users need not trust the caller. It can never be destroyed.
    Found = 16,
    /// `storage(holder)`: a getter that answers the bytes which the holder may store, and the
    /// deposit for the shard's next unit. That is 0 if no unit is for sale. A program may `call`
    /// this method.
    Storage = 17,
}

/// The hash that names a program.
#[must_use]
pub fn program_hash(module: &[u8]) -> Digest {
    hash::hash(Domain::Program, module)
}

/// Finding them takes two hashes for each shard of the network, so they are remembered.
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

/// The address of the built-in table of a shard.
#[must_use]
pub fn built_in(shard: ShardAddress) -> Address {
    built_in_objects(shard).0
}

/// The address of the registry of a shard.
#[must_use]
pub fn registry_of(shard: ShardAddress) -> Address {
    built_in_objects(shard).1
}
