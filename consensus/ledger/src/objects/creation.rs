//! Creates an object for a key or for another object, and runs its `init`.
//!
//! The storage comes from the creator's own quota. So strangers who make an object create others can use up what that object was given,
//! and nothing else of its owner's.

use super::bill::Expense;
use super::call::Call;
use super::charges;
use super::failure::{invalid_arguments, out_of_fuel, unknown_object};
use super::instance::Instance;
use super::records::object_key;
use super::size::{self, Quota, Storage, quota_key, units_for};
use smt_types::operation::Failure;
use smt_types::{Address, Canonical, Digest, Domain, ShardAddress, hash};

/// Fuel of entering a new object into the books.
const CREATE_FUEL: u64 = 25_000;

/// Fuel of trying an address. The more shards there are, the more tries it takes.
const ADDRESS_FUEL: u64 = 50;

/// An empty CBOR array.
pub const NO_ARGUMENTS: &[u8] = &[0x80];

impl Call {
    /// In a call of the registry: records a new object of the caller.
    pub(super) fn add_object(&mut self, shard: ShardAddress, program: Digest) -> Result<Address, Failure> {
        self.spend(Expense::Host, CREATE_FUEL, 0)?;
        let (caller, ordinal) = (self.context.caller, self.context.ordinal);
        let (origin, instance) = if caller.is_object() {
            let creator = self.instance(&self.context.registry, &caller).ok_or_else(unknown_object)?;
            // Without the seal, the owner could take the money and the storage that a sealed object passes on.
            let Instance { owner, is_sealed, .. } = creator;
            let instance = Instance { creator: Some(caller), is_sealed, ..Instance::new(program, owner) };
            ((caller, self.count_message(caller)?).to_bytes(), instance)
        } else {
            ((shard, ordinal).to_bytes(), Instance::new(program, caller))
        };
        let address = |number: u32| {
            Address::of_object(hash::hash(Domain::Object, &[&origin[..], &number.to_le_bytes()].concat()).0)
        };
        let mut tries = (0..=u32::MAX).map_while(|number| self.pay(ADDRESS_FUEL, 0).ok().map(|()| address(number)));
        let object = tries.find(|address| shard.contains(address)).ok_or_else(out_of_fuel)?;
        self.write(&object_key(&object), Some(&instance.to_bytes())).map(|()| object)
    }

    /// Runs that object's `init` if it has one, and moves the units that it needs from the caller's quota.
    pub(super) fn initialise(
        &mut self,
        storage: &Storage,
        object: Address,
        has_init: bool,
        arguments: &[u8],
    ) -> Result<(), Failure> {
        if has_init {
            // How much it needs is known only afterwards. Until then its fuel is the bound.
            self.changes.insert(quota_key(&object), size::row(&Quota { units: u32::MAX, ..Quota::default() }));
            self.nest(object, self.context.caller, |shard, inner| shard.init(inner, arguments))??;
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
