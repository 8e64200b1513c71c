//! The steps by which the registry creates an object: choosing its address in a
//! [family](smt_types::Address::family), recording its [`Instance`], and running
//! its `init` method.
//!
//! The new object's storage comes from the quota of its direct creator. This limits the damage if
//! strangers can make an object create many other objects. They can use up that object's quota, but
//! nothing else that belongs to its owner.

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

const CREATE_FUEL: u64 = 25_000;

/// An empty CBOR array.
pub const NO_ARGUMENTS: &[u8] = &[0x80];

/// Maps a hash to an object address in `family`, by scaling the hash's first eight bytes into the
/// family's range.
fn address_in(family: ShardAddress, mut hash: [u8; 32]) -> Address {
    let count = u128::from(ShardAddress::count(family.level()));
    let (first, _) = hash.split_first_chunk_mut().expect("a hash has more than eight bytes");
    // Keep the value away from both ends of its range. Too close to an end, rounding in the
    // division or the remaining bytes of the hash could push the address into a neighbouring
    // family.
    let within = u128::from(u64::from_be_bytes(*first).clamp(1 << 16, u64::MAX - (1 << 16)));
    let scaled = (u128::from(family.index()) << 64 | within).checked_div(count);
    *first = scaled.and_then(|scaled| u64::try_from(scaled).ok()).unwrap_or_default().to_be_bytes();
    Address::of_object(hash)
}

/// Chooses a family for a new object in `shard`. The family's trits are those of `shard`, followed
/// by the remaining trits of the family of `creator`. If the creator lives in `shard`, the result
/// is the creator's own family.
fn family_of(creator: &Address, shard: ShardAddress) -> ShardAddress {
    let trits = (shard.level()..ShardAddress::MAX_LEVEL).filter_map(|at| creator.family().trit(at));
    trits.fold(shard, |word, trit| word.child(trit).unwrap_or(word))
}

/// Returns the placeholder owner of founded objects. The address is the hash of a text that is too
/// short to be a public key, so nobody can sign for it.
pub(super) fn no_owner() -> Address {
    Address(hash::hash(Domain::Address, b"no owner").0)
}

/// Returns the address that the registry of `shard` gives to an object founded with this program
/// and these arguments. A *founded* object is [sealed](super::Instance::is_sealed) from the start
/// and has no owner, and anybody can check from its address how it was created. `guests` is the gas
/// per second that the object sponsors for its guests.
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
    pub(super) fn add_founded(&mut self, object: Address, program: Digest) -> Result<(), Failure> {
        self.spend(Expense::Host, CREATE_FUEL, 0)?;
        if self.read(&object_key(&object))?.is_some() {
            return Err(refuse("exists", "somebody has founded this object already"));
        }
        let program_bytes = self.program_bytes(&program, None)?;
        let instance = Instance {
            is_sealed: true,
            program_bytes,
            heir: Some(object),
            ..Instance::new(program, no_owner())
        };
        self.write(&object_key(&object), Some(&instance.to_bytes()))
    }

    /// Records a new object for the caller and returns its address. The object is placed in the
    /// family of `near`, or in the caller's family if `near` is `None`. `self` must be a call of
    /// the registry.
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
            // The new object's storage units come from the caller and later return to it, so the
            // two must always share a shard.
            if near.is_some_and(|near| near.family() != caller.family()) {
                return Err(refuse(
                    "other_family",
                    "an object can create objects only in its own family",
                ));
            }
            let creator =
                self.instance(&self.context.registry, &caller).ok_or_else(unknown_object)?;
            // If the creator is sealed, the new object is sealed too. Without this rule, the owner
            // could upgrade the new object and take the money and storage that the sealed creator
            // passes on to it.
            let Instance { owner, is_sealed, heir, .. } = creator;
            // A program's bytes count against an object's quota, unless the object's owner has
            // published the program. In that case the publisher's storage deposit covers them, and
            // stays tied up while the object uses the program.
            //
            // A stranger could abuse this by transferring an object to the publisher and letting it
            // create further objects. So if the creator pays for its own program, the objects that
            // it creates pay too.
            let program_bytes =
                self.program_bytes(&program, (creator.program_bytes == 0).then_some(owner))?;
            let ancestor = Some(self.gas_holder(&caller));
            let instance = Instance {
                creator: Some(caller),
                ancestor,
                is_sealed,
                program_bytes,
                heir,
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

    /// Runs a new object's `init` method, if its program has one. On a network with prices, it then
    /// moves as many storage units as the object needs from the caller's quota to the object's.
    pub(super) fn initialise(
        &mut self,
        storage: &Storage,
        object: Address,
        has_init: bool,
        arguments: &[u8],
    ) -> Result<(), Failure> {
        if has_init {
            // The storage that `init` needs is known only after it has run. So it runs with an
            // unlimited quota, bounded only by its fuel.
            self.changes.insert(
                quota_key(&object),
                size::row(&Quota { units: u32::MAX, ..Quota::default() }),
            );
            // The outer error ends the whole call, as when the fuel runs out. The inner error is
            // the failure of `init`.
            self.run_nested(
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
