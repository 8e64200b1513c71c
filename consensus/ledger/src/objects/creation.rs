//! Creates an object for a key or for another object, and runs its `init`.
//!
//! The storage comes from the creator's own quota. So strangers who make an object create others
//! can use up what that object was given, and nothing else of its owner's.

use super::bill::Expense;
use super::call::Call;
use super::charges;
use super::description::INIT;
use super::failure::{invalid_arguments, refuse, unknown_object};
use super::instance::Instance;
use super::queue::Counters;
use super::records::object_key;
use super::size::{self, Quota, Storage, quota_key, units_for};
use smt_types::operation::{Failure, NestedCall};
use smt_types::{Address, Canonical, Digest, Domain, ShardAddress, hash};

/// Fuel of entering a new object into the books.
const CREATE_FUEL: u64 = 25_000;

/// An empty CBOR array.
pub const NO_ARGUMENTS: &[u8] = &[0x80];

/// The object's address in `family` that a hash stands for. Its first eight bytes are scaled into
/// the family's range.
fn address_in(family: ShardAddress, mut hash: [u8; 32]) -> Address {
    let count = u128::from(ShardAddress::count(family.level()));
    let (first, _) = hash.split_first_chunk_mut().expect("a hash has more than eight bytes");
    // The margin keeps rounding and the later bytes from crossing the borders of the range.
    let within = u128::from(u64::from_be_bytes(*first).clamp(1 << 16, u64::MAX - (1 << 16)));
    let scaled = (u128::from(family.index()) << 64 | within).checked_div(count);
    *first = scaled.and_then(|scaled| u64::try_from(scaled).ok()).unwrap_or_default().to_be_bytes();
    Address::of_object(hash)
}

/// The family in `shard` whose last trits are those of `creator`. That is the creator's own family
/// if it lives in the shard.
fn family_of(creator: &Address, shard: ShardAddress) -> ShardAddress {
    let trits = (shard.level()..ShardAddress::MAX_LEVEL).filter_map(|at| creator.family().trit(at));
    trits.fold(shard, |word, trit| word.child(trit).unwrap_or(word))
}

/// The owner of founded objects. The hashed text is too short for a key, so nobody has this
/// address.
pub(super) fn no_owner() -> Address {
    Address(hash::hash(Domain::Address, b"no owner").0)
}

/// The address that the registry of `shard` gives to the object that is founded with these terms.
#[must_use]
pub fn founded_address(
    shard: ShardAddress,
    program: &Digest,
    arguments: &[u8],
    guests: u64,
) -> Address {
    let origin = hash::hash_of(Domain::Object, &(shard, program, arguments, guests));
    address_in(family_of(&Address::default(), shard), origin.0)
}

impl Call {
    /// In a call of the registry: records a sealed object without an owner, which pays for its own
    /// program.
    pub(super) fn add_founded(&mut self, object: Address, program: Digest) -> Result<(), Failure> {
        self.spend(Expense::Host, CREATE_FUEL, 0)?;
        if self.read(&object_key(&object))?.is_some() {
            return Err(refuse("exists", "somebody has founded this object already"));
        }
        let program_bytes = self.program_bytes(&program, None)?;
        let instance =
            Instance { is_sealed: true, program_bytes, ..Instance::new(program, no_owner()) };
        self.write(&object_key(&object), Some(&instance.to_bytes()))
    }

    /// In a call of the registry: records a new object of the caller, in the family of `near` or
    /// else in the caller's.
    pub(super) fn add_object(
        &mut self,
        shard: ShardAddress,
        program: Digest,
        near: Option<Address>,
    ) -> Result<Address, Failure> {
        self.spend(Expense::Host, CREATE_FUEL, 0)?;
        if near.is_some_and(|near| !shard.contains(&near)) {
            return Err(refuse(
                "other_shard",
                "that address lies in another shard, so create the object there",
            ));
        }
        let (caller, ordinal) = (self.context.caller, self.context.ordinal);
        let (origin, instance) = if caller.is_object() {
            // Its units come from the caller and go back to it, so the two must stay in one shard.
            if near.is_some_and(|near| near.family() != caller.family()) {
                return Err(refuse(
                    "other_family",
                    "an object can create objects only in its own family",
                ));
            }
            let creator =
                self.instance(&self.context.registry, &caller).ok_or_else(unknown_object)?;
            // Without the seal, the owner could take the money and the storage that a sealed object
            // passes on.
            let Instance { owner, is_sealed, .. } = creator;
            // A stranger may have handed the creator to a publisher, whose deposit its children
            // must not lock.
            let program_bytes =
                self.program_bytes(&program, (creator.program_bytes == 0).then_some(owner))?;
            let ancestor = Some(self.gas_holder(&caller));
            let instance = Instance {
                creator: Some(caller),
                ancestor,
                is_sealed,
                program_bytes,
                ..Instance::new(program, owner)
            };
            ((caller, self.count(caller, Counters::next_call)).to_bytes(), instance)
        } else {
            let program_bytes = self.program_bytes(&program, Some(caller))?;
            (
                (shard, ordinal).to_bytes(),
                Instance { program_bytes, ..Instance::new(program, caller) },
            )
        };
        let object = address_in(
            family_of(&near.unwrap_or(caller), shard),
            hash::hash(Domain::Object, &origin).0,
        );
        self.write(&object_key(&object), Some(&instance.to_bytes())).map(|()| object)
    }

    /// Runs that object's `init` if it has one, and moves the units that it needs from the caller's
    /// quota.
    pub(super) fn initialise(
        &mut self,
        storage: &Storage,
        object: Address,
        has_init: bool,
        arguments: &[u8],
    ) -> Result<(), Failure> {
        if has_init {
            // How much it needs is known only afterwards. Until then its fuel is the bound.
            self.changes.insert(
                quota_key(&object),
                size::row(&Quota { units: u32::MAX, ..Quota::default() }),
            );
            self.nest(
                NestedCall { object, caller: self.context.caller, method: INIT },
                |shard, inner| shard.init(inner, arguments),
            )??;
            self.changes.remove(&quota_key(&object));
        } else if arguments != NO_ARGUMENTS {
            return Err(invalid_arguments("the program has no `init`, so it takes no arguments"));
        }
        if storage.prices.is_none() {
            return Ok(());
        }
        let tally = charges::with_requests(storage, &self.states, &self.changes, &self.requests);
        self.assign(&object, units_for(tally.0.get(&object).map_or(0, |(_, usage)| usage.bytes())))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_hash_gives_an_object_of_the_wanted_family() {
        for family in ShardAddress::all(ShardAddress::MAX_LEVEL) {
            for hash in [[0; 32], [0xff; 32], [0x5a; 32]] {
                let address = address_in(family, hash);
                assert!(address.family() == family && address.is_object());
            }
        }
    }

    #[test]
    fn a_creator_has_one_family_in_each_shard_and_its_own_at_home() {
        let creator = Address([0x5a; 32]);
        for shard in (0..=3).flat_map(ShardAddress::all) {
            let family = family_of(&creator, shard);
            assert_eq!(
                (family.prefix(shard.level()), family == creator.family()),
                (Some(shard), shard.contains(&creator))
            );
        }
    }
}
