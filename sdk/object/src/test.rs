//! Objects in unit tests: no network, no WebAssembly, and a clock that the test sets.
//!
//! ```
//! # use smt_object::{*, test::{Local, user}};
//! # #[shared_object]
//! # pub struct Counter { total: i32 }
//! # #[shared_object]
//! # impl Counter {
//! #     #[getter(1)]
//! #     pub fn total(&self) -> i32 { self.total }
//! #     #[mutator(2)]
//! #     pub fn add(&mut self, by: i32) -> i32 { self.total += by; self.total }
//! # }
//! const ANN: Address = user(1);
//! let mut counter = Local::<Counter>::new(ANN);
//! counter.by(ANN, |counter| counter.add(5));
//! assert_eq!(counter.get(|counter| counter.total()), 5);
//! ```

use core::marker::PhantomData;

use crate::call::{self, Object, Refusal, Result};
use crate::data::{Address, Data};
use crate::host::{WORLD, World};
use crate::reach::Payment;

/// An object that exists only in a test.
#[derive(Debug)]
pub struct Local<T> {
    world: World,
    of: PhantomData<T>,
}

/// The address of a user, by number.
pub const fn user(number: u8) -> Address {
    Address([number; 32])
}

impl<T: Object> Local<T> {
    /// An object that `owner` has just created.
    pub fn new(owner: Address) -> Self {
        let mut world = World::default();
        world.context.owner = owner;
        world.context.object = Address([0xff; 32]);
        world.context.time = 1_767_225_600_000;
        Local { world, of: PhantomData }
    }

    /// The same object in a network where each payment costs this fee. Otherwise payments are free.
    #[must_use]
    pub fn with_fee(mut self, fee: u64) -> Self {
        self.world.fee = fee;
        self
    }

    /// Runs a mutator. As in the network, nothing that it changed is kept if it returns an error or panics.
    pub fn by<A: Outcome>(&mut self, caller: Address, mutator: impl FnOnce(&mut T) -> A) -> A {
        self.begin(caller);
        let mut object = T::load();
        let answer = mutator(&mut object);
        if answer.succeeded() {
            object.store();
            self.world = WORLD.take();
        }
        answer
    }

    /// Runs a getter. Its caller is nobody, as when a client calls it.
    pub fn get<A>(&self, getter: impl FnOnce(&T) -> A) -> A {
        let mut world = self.world.clone();
        world.context.caller = Address::default();
        WORLD.set(world);
        getter(&T::load())
    }

    /// Runs a method by its id, from bytes to bytes: an array of the arguments, and the answer.
    pub fn call(&mut self, caller: Address, method: u32, arguments: &[u8]) -> Result<Vec<u8>> {
        self.begin(caller);
        WORLD.with_borrow_mut(|world| world.arguments = arguments.to_vec());
        let refused = call::run::<T>(method, arguments.len() as u32) == 1;
        let world = WORLD.take();
        if refused {
            let (kind, text) = Data::from_bytes(&world.answer).expect("a refusal has two texts");
            return Err(Refusal { kind, text });
        }
        self.world = world;
        Ok(self.world.answer.clone())
    }

    fn begin(&mut self, caller: Address) {
        let context = &mut self.world.context;
        context.caller = caller;
        context.ordinal += 1;
        context.seed[..8].copy_from_slice(&context.ordinal.to_le_bytes());
        self.world.fuel = 1_000_000;
        WORLD.set(self.world.clone());
    }

    /// Lets time pass, and runs the scheduled calls whose time comes. Returns the refusals of those that fail.
    pub fn pass(&mut self, milliseconds: u64) -> Vec<Refusal> {
        let (end, mut refusals) = (self.world.context.time + milliseconds, Vec::new());
        while let Some(first) = self.world.scheduled.first_entry().filter(|first| first.key().0 <= end) {
            let ((time, number), (every, method, arguments)) = first.remove_entry();
            if every > 0 {
                self.world.scheduled.insert((time + every, number), (every, method, arguments.clone()));
            }
            self.world.context.time = time;
            refusals.extend(self.call(self.world.context.object, method, &arguments).err());
        }
        self.world.context.time = end;
        refusals
    }

    /// Somebody pays the object. After an error the payer has the money back.
    pub fn pay(&mut self, payer: Address, amount: u64, memo: &str) -> Result<()> {
        let receiver = T::METHODS.iter().find(|method| method.kind == "receiver");
        let receiver = receiver.ok_or_else(|| Refusal::new("no_receiver", "the program takes no payments"))?;
        let payment = Payment { amount, memo: memo.to_owned(), returned: false };
        self.world.balance += amount;
        self.call(payer, receiver.id, &(payment,).to_bytes()).map(drop).inspect_err(|_| self.world.balance -= amount)
    }

    /// What the object can spend.
    pub fn balance(&self) -> u64 {
        self.world.balance
    }

    /// Payees and amounts of all that the program has paid, oldest first.
    pub fn paid(&self) -> &[(Address, u64)] {
        &self.world.paid
    }

    /// All messages that it has sent, oldest first: the object, the method, and the arguments as [`Local::call`] takes them.
    pub fn messages(&self) -> &[(Address, u32, Vec<u8>)] {
        &self.world.messages
    }

    /// So many of its messages come back without having run.
    pub fn return_messages(&mut self, count: u64) {
        self.world.undelivered += count;
    }

    /// Puts another object at an address, where this one can call it. [`Local::take`] returns it.
    pub fn put<U: Object>(&mut self, address: Address, other: Local<U>) {
        self.world.others.insert(address, Some((call::run::<U>, other.world)));
    }

    /// Takes back the object at an address, with all that calls have changed.
    pub fn take<U: Object>(&mut self, address: Address) -> Local<U> {
        let (_, world) = self.world.others.remove(&address).flatten().expect("no object was put there");
        Local { world, of: PhantomData }
    }

    /// All events with this name, oldest first.
    pub fn events<E: Data>(&self, name: &str) -> Vec<E> {
        let events = self.world.events.iter().filter(|(of, _)| of == name);
        events.map(|(_, bytes)| E::from_bytes(bytes).expect("an event of another type")).collect()
    }
}

/// Whether a call succeeded, by what it returned.
pub trait Outcome {
    /// False for errors.
    fn succeeded(&self) -> bool {
        true
    }
}

impl<T: Data> Outcome for T {}

impl<T> Outcome for Result<T> {
    fn succeeded(&self) -> bool {
        self.is_ok()
    }
}
