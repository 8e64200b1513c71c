//! The rules of a shard's registry that a client needs to publish a program.

use smt_types::{Address, Digest, Domain, ShardAddress, hash};

/// Most bytes of a module.
pub(crate) const MAX_MODULE_BYTES: usize = 128 << 10;

/// Most bytes of one uploaded part.
pub(crate) const PART_BYTES: usize = 8_000;

/// The ids of the registry's methods.
pub(crate) enum RegistryMethod {
    Upload = 1,
    Publish = 2,
    Create = 3,
}

/// The hash that names a program.
pub fn program_hash(module: &[u8]) -> Digest {
    hash::hash(Domain::Program, module)
}

/// The address of a shard's registry: its second built-in object.
pub(crate) fn registry_of(shard: ShardAddress) -> Address {
    let address = |number: u32| Address::of_object(hash::hash_of(Domain::BuiltInObject, &(shard, number)).0);
    (0..=u32::MAX).map(address).filter(|address| shard.contains(address)).nth(1).unwrap_or_default()
}
