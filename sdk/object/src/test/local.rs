//! Defines `Local`, with which a program's unit tests create an object, call it and inspect it.
//! Each `Local` owns a shard in memory, which also holds any other objects that the test or the
//! object adds.
//!
//! A call can fail in two ways. The program can return an error, a refusal, which is passed on to
//! the test. Or the call is aborted, because the program panics or breaks a rule of the network.
//! Methods such as `by` and `get` then panic, while their `try_` variants return an error.
//!
//! `machine` stands in for the node. `machine::run` runs a closure as one operation or query with a
//! fuel limit. Within that, `machine::enter` runs a closure as one call of an object by a caller,
//! and rolls its changes back if it fails.

use core::cell::Cell;
use core::marker::PhantomData;
use std::sync::Arc;

use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::dispatch::{self, Object};
use crate::host::limits::{BACK_OFF_MS_MAX, FEE_GAS, FUEL_MAX};
use crate::host::machine::{self, Failure};
use crate::host::shard::{Content, Instance, Program, Shard};
use crate::presence::{JOIN, LEAVE};
use crate::reach::Arguments;

/// An object that exists only in a test.
#[derive(Debug)]
pub struct Local<T> {
    pub(super) shard: Arc<Shard>,
    address: Address,
    fuel_used: Cell<u64>,
    of: PhantomData<T>,
}

impl<T: Object> Local<T> {
    /// Creates an object owned by `owner`, without arguments for `init`. Panics if `init` fails.
    #[track_caller]
    pub fn new(owner: Address) -> Self {
        Self::create(owner, ()).expect("`init` has failed; `Local::create` passes arguments to it")
    }

    /// Creates an object owned by `owner`, and passes `arguments` to its constructor, `init`. The
    /// test's clock starts on 1 January 2026.
    pub fn create(owner: Address, arguments: impl Arguments) -> Result<Self> {
        let (address, program, arguments) =
            (Address::of_object([0xff; 32]), program::<T>(), arguments.array());
        let mut local = Self::in_shard(
            address,
            Shard { time: 1_767_225_600_000, programs: vec![program], ..Shard::default() },
        );
        // `machine::create` adds the object to the shard, and runs `init` with `owner` as caller.
        local.operate(|| {
            machine::create(address, Instance::new(program, owner), owner, &arguments)
        })?;
        Ok(local)
    }

    /// Sets the fee of each payment. By default, payments are free.
    #[must_use]
    pub fn with_fee(mut self, fee: u64) -> Self {
        self.shard().fee = fee;
        self
    }

    /// Sets the object's gas, which [`gas()`](crate::gas) returns from now on. Calls in a test use
    /// none of it.
    #[must_use]
    pub fn with_gas(mut self, gas: u64) -> Self {
        let address = self.address;
        self.shard().object(&address).gas = gas;
        self
    }

    /// Sets the object's free storage, which [`storage_left()`](crate::storage_left) returns from
    /// now on. Calls in a test use none of it.
    #[must_use]
    pub fn with_storage_left(mut self, bytes: u64) -> Self {
        let address = self.address;
        self.shard().object(&address).storage_left = bytes;
        self
    }

    /// Sets the seed for random numbers from now on. The same seed and calls always give the same
    /// numbers.
    #[must_use]
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.shard().seed = seed;
        self
    }

    /// Runs a mutator as `caller`. The whole closure counts as one call, and has the fuel of one
    /// call. If it returns an error or panics, nothing that it changed is kept.
    ///
    /// # Panics
    /// If the mutator panics, or if the network would abort the call, as with `out_of_fuel`.
    #[track_caller]
    pub fn by<A: Outcome>(&mut self, caller: Address, mutator: impl FnOnce(&mut T) -> A) -> A {
        or_panic(self.try_by(caller, mutator))
    }

    /// Like [`Local::by`], but returns an error instead of panicking.
    pub fn try_by<A: Outcome>(
        &mut self,
        caller: Address,
        mutator: impl FnOnce(&mut T) -> A,
    ) -> Result<A> {
        self.change(caller, 0, mutator)
    }

    /// Like [`Local::by`], but the call carries `amount` to a payable mutator, and so has a
    /// payment's lower fuel limit, `FEE_GAS`. After an error the money is returned to the caller.
    #[track_caller]
    pub fn by_paying<A: Outcome>(
        &mut self,
        caller: Address,
        amount: u64,
        mutator: impl FnOnce(&mut T) -> A,
    ) -> A {
        or_panic(self.change(caller, amount, mutator))
    }

    /// Runs `mutator` as one operation that carries `amount`. Returns `Err` only if the call is
    /// aborted. A refusal also rolls the call back, but is returned within the mutator's own
    /// result, `A`.
    fn change<A: Outcome>(
        &mut self,
        caller: Address,
        amount: u64,
        mutator: impl FnOnce(&mut T) -> A,
    ) -> Result<A> {
        let (address, mut answer) = (self.address, None);
        let change = || {
            // Add the money to the object's balance. Then load the object's fields, run the
            // mutator, and write the fields back unless it has refused.
            machine::receive(amount);
            dispatch::change(|object| {
                answer.insert(mutator(object)).refusal().cloned().map_or(Ok(()), Err)
            })
        };
        let fuel = if amount > 0 { FEE_GAS } else { FUEL_MAX };
        match self.operate_with(fuel, || machine::enter(address, Some(caller), change)) {
            Err(Failure::Aborted(reason)) => Err(reason),
            _ => Ok(answer.expect("the mutator has returned")),
        }
    }

    /// Runs a getter for a client that has not logged in. Panics as [`Local::by`] does.
    #[track_caller]
    pub fn get<A>(&self, getter: impl FnOnce(&T) -> A) -> A {
        or_panic(self.query(None, getter))
    }

    /// Runs a getter for a user who has logged in.
    #[track_caller]
    pub fn get_as<A>(&self, caller: Address, getter: impl FnOnce(&T) -> A) -> A {
        or_panic(self.query(Some(caller), getter))
    }

    /// Like [`Local::get`], but returns an error instead of panicking.
    pub fn try_get<A>(&self, getter: impl FnOnce(&T) -> A) -> Result<A> {
        self.query(None, getter)
    }

    /// Runs a method by its id. `arguments` is an encoded array, and the answer is returned
    /// encoded. Unlike a client, a test can call the method with the id 0, which migrates the state
    /// in an upgrade.
    pub fn call(&mut self, caller: Address, method: u32, arguments: &[u8]) -> Result<Vec<u8>> {
        // `offers` accepts only getters and mutators, and so not, for example, `init`.
        crate::ensure!(
            method == 0 || program::<T>().offers(method),
            "unknown_method",
            "there is no method {method}"
        );
        Ok(self.handle(self.address, caller, method, arguments)?)
    }

    /// Marks `user` as online in the object's `Presence` field, by opening or renewing a session,
    /// which represents one connection. Nothing renews the session automatically, so it expires
    /// after 60 seconds.
    pub fn join(&mut self, user: Address, session: u64, value: impl Data) -> Result<()> {
        self.call(user, JOIN, &(session, value).array()).map(drop)
    }

    /// Ends a session of `user`, and runs the scheduled calls that are due, including the program's
    /// `#[left]` method if the user is now offline. Returns their refusals, as [`Local::pass`]
    /// does.
    #[track_caller]
    pub fn leave(&mut self, user: Address, session: u64) -> Vec<Refusal> {
        or_panic(self.call(user, LEAVE, &(session,).array()));
        self.pass(0)
    }

    /// Advances the clock, and runs the scheduled calls that become due, including those of the
    /// other objects in the test's shard. Messages stay on their way, but what has already arrived
    /// runs too. A repeated call that fails backs off. Returns the refusals of the calls that fail,
    /// and panics as [`Local::by`] does.
    #[track_caller]
    pub fn pass(&mut self, milliseconds: u64) -> Vec<Refusal> {
        let refusals = self.run_for(milliseconds).into_iter().map(|failure| match failure {
            Failure::Refused(refusal) => Ok(refusal),
            Failure::Aborted(reason) => Err(reason),
        });
        or_panic(refusals.collect())
    }

    /// Like [`Local::pass`], but returns all failures instead of panicking.
    pub fn try_pass(&mut self, milliseconds: u64) -> Vec<Refusal> {
        self.run_for(milliseconds).into_iter().map(Refusal::from).collect()
    }

    /// Makes a plain payment from `payer` to the object. After an error the money is returned to
    /// the payer.
    pub fn pay(&mut self, payer: Address, amount: u64, memo: &str) -> Result<()> {
        // Deliver it as a message with the default gas (`None`) to the `#[receiver]` method.
        self.receive(self.address, payer, amount, None, &Content::Memo(memo.to_owned())).map(drop)
    }

    /// Returns the object's address.
    pub fn address(&self) -> Address {
        self.address
    }

    /// Returns the test's clock, in milliseconds since 1970.
    pub fn now(&self) -> u64 {
        self.shard.time
    }

    /// Returns an estimate of the last call's fuel, without the program's own instructions.
    pub fn fuel_used(&self) -> u64 {
        self.fuel_used.get()
    }

    /// Returns whether the object has destroyed itself. Calls then fail with `unknown_object`.
    pub fn is_destroyed(&self) -> bool {
        self.object().counters.is_destroyed
    }

    /// Returns the object's balance.
    pub fn balance(&self) -> u64 {
        self.object().counters.balance
    }

    /// Returns whether the program has made this address a member with [`sponsor`](crate::sponsor),
    /// and has not dismissed it.
    pub fn is_member(&self, address: Address) -> bool {
        self.object().members.contains_key(&address)
    }

    /// Returns the payee and amount of each payment that the program has made, oldest first.
    pub fn paid(&self) -> &[(Address, u64)] {
        &self.object().paid
    }

    /// Returns all events with this name, oldest first.
    pub fn events<E: Data>(&self, name: &str) -> Vec<E> {
        let events = self.object().events.iter().filter(|(of, _)| of == name);
        events.map(|(_, bytes)| E::from_bytes(bytes).expect("an event of another type")).collect()
    }

    /// Publishes another program, and returns the hash with which this object can create objects
    /// that run that program.
    pub fn publish<U: Object>(&mut self) -> [u8; 32] {
        self.shard().programs.push(program::<U>());
        program::<U>().hash
    }

    /// Adds the object `other` to this object's shard at `address`, where this object can call it
    /// and send it messages. If the shard of `other` contains further objects, they are added too.
    /// The combined shard continues with the later of the two clocks.
    pub fn put<U: Object>(&mut self, address: Address, other: Local<U>) {
        assert!(address != self.address, "this object is at that address");
        let (mut brought, shard) = (Arc::unwrap_or_clone(other.shard), self.shard());
        shard
            .objects
            .extend(brought.objects.remove(&other.address).map(|object| (address, object)));
        brought
            .objects
            .into_iter()
            .for_each(|(address, object)| _ = shard.objects.entry(address).or_insert(object));
        brought
            .programs
            .retain(|program| shard.programs.iter().all(|known| known.hash != program.hash));
        shard.programs.extend(brought.programs);
        (shard.time, shard.ordinal) =
            (shard.time.max(brought.time), shard.ordinal.max(brought.ordinal));
        shard.turns = shard.turns.max(brought.turns);
    }

    /// Runs `work` on the object that was put or created at `address`, without removing it from
    /// this object's shard.
    #[track_caller]
    pub fn at<U: Object, A>(
        &mut self,
        address: Address,
        work: impl FnOnce(&mut Local<U>) -> A,
    ) -> A {
        let object = self.shard.objects.get(&address).expect("no object was put or created there");
        assert!(
            object.program.hash == program::<U>().hash,
            "the object at this address is no `{}`",
            U::NAME
        );
        let mut other =
            Local::in_shard(address, Arc::unwrap_or_clone(std::mem::take(&mut self.shard)));
        let answer = work(&mut other);
        self.shard = other.shard;
        answer
    }

    /// Removes the object that was put or created at `address`, and returns it in its current
    /// state.
    #[track_caller]
    pub fn take<U: Object>(&mut self, address: Address) -> Local<U> {
        let object =
            self.shard().objects.remove(&address).expect("no object was put or created there");
        assert!(
            object.program.hash == program::<U>().hash,
            "the object at this address is no `{}`",
            U::NAME
        );
        let (objects, programs) = ([(address, object)].into(), self.shard.programs.clone());
        Local::in_shard(address, Shard { objects, programs, refusals: Vec::new(), ..*self.shard })
    }

    /// Returns a `Local` for the object at `address` in `shard`.
    fn in_shard(address: Address, shard: Shard) -> Self {
        Local { shard: Arc::new(shard), address, fuel_used: Cell::new(0), of: PhantomData }
    }

    pub(super) fn shard(&mut self) -> &mut Shard {
        Arc::make_mut(&mut self.shard)
    }

    pub(super) fn object(&self) -> &Instance {
        &self.shard.objects[&self.address]
    }

    /// Runs `act` as the shard's next operation, with the maximum fuel.
    pub(super) fn operate<A>(&mut self, act: impl FnOnce() -> A) -> A {
        self.operate_with(FUEL_MAX, act)
    }

    /// Runs `act` as the shard's next operation with a limit of `fuel`, and records the fuel used.
    pub(super) fn operate_with<A>(&mut self, fuel: u64, act: impl FnOnce() -> A) -> A {
        self.shard().ordinal += 1;
        // `false` means that this is an operation, not a read-only query.
        let (answer, fuel) = machine::run(&mut self.shard, false, fuel, act);
        self.fuel_used.set(fuel);
        answer
    }

    /// Runs `getter` as a read-only call, and records the fuel used. `caller` is `None` for a
    /// client without a login.
    fn query<A>(&self, caller: Option<Address>, getter: impl FnOnce(&T) -> A) -> Result<A> {
        // `dispatch::view` loads the object's fields for the getter, and `true` marks a query.
        let view = || machine::enter(self.address, caller, || Ok(dispatch::view(getter)));
        let (answer, fuel) = machine::run(&mut self.shard.clone(), true, FUEL_MAX, view);
        self.fuel_used.set(fuel);
        Ok(answer?)
    }

    /// Runs a method of any object in the shard as one operation. `bytes` holds the encoded
    /// arguments.
    fn handle(
        &mut self,
        object: Address,
        caller: Address,
        method: u32,
        bytes: &[u8],
    ) -> Result<Vec<u8>, Failure> {
        self.operate(|| machine::enter(object, Some(caller), || machine::handle(method, bytes)))
    }

    /// Runs the scheduled call `number` of `object`.
    ///
    /// A periodic call is rescheduled after each run. Its delay doubles with each consecutive
    /// failure after the first, up to `BACK_OFF_MS_MAX`, but is never shorter than its period.
    pub(super) fn run_scheduled(&mut self, object: Address, number: u64) -> Result<(), Failure> {
        let now = self.now();
        let waiting = &mut self.shard().object(&object).scheduled;
        let call = waiting[&number].clone();
        // `every` is the call's period, which is 0 if the call runs only once.
        if call.every == 0 {
            waiting.remove(&number);
        }
        let outcome = self.handle(object, object, call.method, &call.arguments);
        if let Some(again) = self.shard().object(&object).scheduled.get_mut(&number) {
            again.failures = if outcome.is_err() { again.failures + 1 } else { 0 };
            let pause =
                again.every.saturating_mul(2u64.saturating_pow(again.failures.saturating_sub(1)));
            again.time = now.saturating_add(pause.min(BACK_OFF_MS_MAX).max(again.every));
        }
        outcome.map(drop)
    }
}

/// Returns the program of `T`. A test has no WebAssembly module to hash, so the hash is derived
/// from the type's name.
fn program<T: Object>() -> Program {
    let handle = dispatch::handle::<T>;
    Program { hash: machine::digest(core::any::type_name::<T>()), methods: T::METHODS, handle }
}

/// Unwraps `result`, or fails the test with the error's kind and text.
#[track_caller]
fn or_panic<A>(result: Result<A>) -> A {
    match result {
        Ok(answer) => answer,
        Err(Refusal { kind, text }) => panic!("{kind}: {text}"),
    }
}

/// A mutator's return value, which shows whether the call succeeded.
pub trait Outcome {
    /// Returns the refusal, or `None` if the call succeeded.
    fn refusal(&self) -> Option<&Refusal> {
        None
    }
}

impl<T: Data> Outcome for T {}

impl<T> Outcome for Result<T> {
    fn refusal(&self) -> Option<&Refusal> {
        self.as_ref().err()
    }
}
