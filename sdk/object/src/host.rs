//! The functions that the host offers to a program. In a module they are imports from `smt`; in tests, stand-ins that work on one object
//! per thread.

use crate::data::Address;

/// What the host says about a call: 144 bytes, in this order, numbers in little endian. See [`crate::context`].
#[derive(Debug, Clone, Copy, Default)]
#[repr(C)]
#[expect(missing_docs, reason = "the functions in `context` explain them")]
pub struct Context {
    pub caller: Address,
    pub owner: Address,
    pub object: Address,
    pub seed: [u8; 32],
    pub time: u64,
    pub ordinal: u64,
}

#[cfg(target_arch = "wasm32")]
pub use module::*;
#[cfg(not(target_arch = "wasm32"))]
pub use stand_in::*;

#[cfg(target_arch = "wasm32")]
#[expect(missing_docs, reason = "explained in `stand_in`")]
mod module {
    use super::{Address, Context};

    /// The host takes no longer texts.
    const LOG_BYTES_MAX: usize = 4096;

    mod smt {
        use super::{Address, Context};

        #[link(wasm_import_module = "smt")]
        unsafe extern "C" {
            pub(super) fn context(to: *mut Context);
            pub(super) fn arguments(to: *mut u8);
            pub(super) fn answer(at: *const u8, len: usize);
            pub(super) fn read(key: *const u8, key_len: usize, to: *mut u8, room: usize) -> i32;
            pub(super) fn next(key: *const u8, key_len: usize, prefix_len: usize, to: *mut u8, room: usize) -> i32;
            pub(super) fn write(key: *const u8, key_len: usize, at: *const u8, len: usize);
            pub(super) fn remove(key: *const u8, key_len: usize);
            pub(super) fn emit(name: *const u8, name_len: usize, at: *const u8, len: usize);
            pub(super) fn log(at: *const u8, len: usize);
            pub(super) fn panicked(at: *const u8, len: usize) -> !;
            pub(super) fn fuel() -> u64;
            pub(super) fn balance() -> u64;
            pub(super) fn fee() -> u64;
            pub(super) fn pay(payee: &Address, amount: u64, memo: *const u8, len: usize);
            pub(super) fn send(object: &Address, method: u32, at: *const u8, len: usize);
            pub(super) fn undelivered() -> u64;
            pub(super) fn invoke(object: &Address, method: u32, at: *const u8, len: usize) -> usize;
            pub(super) fn schedule(time: u64, every: u64, method: u32, at: *const u8, len: usize) -> u64;
            pub(super) fn cancel(number: u64);
        }
    }

    // SAFETY, in all functions: the host reads and writes only the ranges that it is given.

    pub fn context() -> Context {
        let mut context = Context::default();
        unsafe { smt::context(&mut context) };
        context
    }

    pub fn arguments(len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        unsafe { smt::arguments(bytes.as_mut_ptr()) };
        bytes
    }

    pub fn answer(bytes: &[u8]) {
        unsafe { smt::answer(bytes.as_ptr(), bytes.len()) }
    }

    pub fn read(key: &[u8]) -> Option<Vec<u8>> {
        receive(|to, room| unsafe { smt::read(key.as_ptr(), key.len(), to, room) })
    }

    pub fn next(prefix: &[u8], after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        let entry = receive(|to, room| unsafe { smt::next(after.as_ptr(), after.len(), prefix.len(), to, room) })?;
        let (key_len, rest) = entry.split_first_chunk()?;
        let (key, value) = rest.split_at(u32::from_le_bytes(*key_len) as usize);
        Some((key.to_vec(), value.to_vec()))
    }

    pub fn write(key: &[u8], value: &[u8]) {
        unsafe { smt::write(key.as_ptr(), key.len(), value.as_ptr(), value.len()) }
    }

    pub fn remove(key: &[u8]) {
        unsafe { smt::remove(key.as_ptr(), key.len()) }
    }

    pub fn emit(name: &str, event: &[u8]) {
        unsafe { smt::emit(name.as_ptr(), name.len(), event.as_ptr(), event.len()) }
    }

    pub fn log(text: &str) {
        unsafe { smt::log(text.as_ptr(), text.len().min(LOG_BYTES_MAX)) }
    }

    pub fn panicked(text: &str) -> ! {
        unsafe { smt::panicked(text.as_ptr(), text.len().min(LOG_BYTES_MAX)) }
    }

    pub fn fuel() -> u64 {
        unsafe { smt::fuel() }
    }

    pub fn balance() -> u64 {
        unsafe { smt::balance() }
    }

    pub fn fee() -> u64 {
        unsafe { smt::fee() }
    }

    pub fn pay(payee: &Address, amount: u64, memo: &str) {
        unsafe { smt::pay(payee, amount, memo.as_ptr(), memo.len()) }
    }

    pub fn send(object: &Address, method: u32, bytes: &[u8]) {
        unsafe { smt::send(object, method, bytes.as_ptr(), bytes.len()) }
    }

    pub fn undelivered() -> u64 {
        unsafe { smt::undelivered() }
    }

    pub fn invoke(object: &Address, method: u32, bytes: &[u8]) -> Vec<u8> {
        arguments(unsafe { smt::invoke(object, method, bytes.as_ptr(), bytes.len()) })
    }

    pub fn schedule(time: u64, every: u64, method: u32, bytes: &[u8]) -> u64 {
        unsafe { smt::schedule(time, every, method, bytes.as_ptr(), bytes.len()) }
    }

    pub fn cancel(number: u64) {
        unsafe { smt::cancel(number) }
    }

    /// The host returns the length, or −1 if there is nothing. It writes as many bytes as there is room for.
    fn receive(ask: impl Fn(*mut u8, usize) -> i32) -> Option<Vec<u8>> {
        let mut bytes = vec![0; 128];
        loop {
            let len = usize::try_from(ask(bytes.as_mut_ptr(), bytes.len())).ok()?;
            let complete = len <= bytes.len();
            bytes.resize(len, 0);
            if complete {
                return Some(bytes);
            }
        }
    }
}

#[cfg(not(target_arch = "wasm32"))]
mod stand_in {
    use std::cell::RefCell;
    use std::collections::BTreeMap;
    use std::ops::Bound;

    use super::{Address, Context};
    use crate::data::Data;

    /// One object, as a test sees it.
    #[derive(Debug, Clone, Default)]
    pub(crate) struct World {
        pub(crate) context: Context,
        pub(crate) state: BTreeMap<Vec<u8>, Vec<u8>>,
        pub(crate) events: Vec<(String, Vec<u8>)>,
        pub(crate) arguments: Vec<u8>,
        pub(crate) answer: Vec<u8>,
        pub(crate) fuel: u64,
        pub(crate) balance: u64,
        pub(crate) fee: u64,
        pub(crate) paid: Vec<(Address, u64)>,
        pub(crate) messages: Vec<(Address, u32, Vec<u8>)>,
        pub(crate) undelivered: u64,
        /// By time and number: the period, the method and its arguments.
        pub(crate) scheduled: BTreeMap<(u64, u64), (u64, u32, Vec<u8>)>,
        pub(crate) calls: u64,
        /// Objects that it can call. `None` for those in the chain of calls.
        pub(crate) others: BTreeMap<Address, Option<(Program, World)>>,
    }

    /// What a module exports as `call`.
    pub(crate) type Program = fn(u32, u32) -> u32;

    thread_local!(pub(crate) static WORLD: RefCell<World> = RefCell::default());

    const READ: u64 = 2_000;
    const WRITE: u64 = 5_000;
    const SEND: u64 = 25_000;

    /// Fuel can run low here, but not out.
    fn with<T>(fuel: u64, act: impl FnOnce(&mut World) -> T) -> T {
        WORLD.with_borrow_mut(|world| {
            world.fuel = world.fuel.saturating_sub(fuel);
            act(world)
        })
    }

    /// Who calls, and when.
    pub fn context() -> Context {
        with(0, |world| world.context)
    }

    /// The bytes of the arguments, whose length the host passes to `call`.
    pub fn arguments(_len: usize) -> Vec<u8> {
        with(0, |world| std::mem::take(&mut world.arguments))
    }

    /// Sets the answer, or the refusal.
    pub fn answer(bytes: &[u8]) {
        with(0, |world| world.answer = bytes.to_vec());
    }

    /// The value under this key.
    pub fn read(key: &[u8]) -> Option<Vec<u8>> {
        with(READ, |world| world.state.get(key).cloned())
    }

    /// The first entry whose key is greater than `after` and begins with `prefix`. `after` begins with `prefix` too.
    pub fn next(prefix: &[u8], after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
        with(READ, |world| {
            let (key, value) = world.state.range::<[u8], _>((Bound::Excluded(after), Bound::Unbounded)).next()?;
            key.starts_with(prefix).then(|| (key.clone(), value.clone()))
        })
    }

    /// Adds or replaces an entry. Ends the call in a getter.
    pub fn write(key: &[u8], value: &[u8]) {
        with(WRITE, |world| world.state.insert(key.to_vec(), value.to_vec()));
    }

    /// Removes an entry, if there is one. Ends the call in a getter.
    pub fn remove(key: &[u8]) {
        with(WRITE, |world| world.state.remove(key));
    }

    /// Sends an event to those who watch the object.
    pub fn emit(name: &str, event: &[u8]) {
        with(WRITE, |world| world.events.push((name.to_owned(), event.to_vec())));
    }

    /// Writes a line to the object's log.
    pub fn log(text: &str) {
        println!("{text}");
    }

    /// The fuel that is left. In tests, instructions cost none.
    pub fn fuel() -> u64 {
        with(0, |world| world.fuel)
    }

    /// What the object can spend.
    pub fn balance() -> u64 {
        with(READ, |world| world.balance)
    }

    /// The fee of a payment.
    pub fn fee() -> u64 {
        with(100, |world| world.fee)
    }

    /// Pays. Ends the call if that is not possible.
    pub fn pay(payee: &Address, amount: u64, memo: &str) {
        with(SEND, |world| {
            assert!(memo.len() <= 64 && *payee != world.context.object, "bad_payment");
            let fee = if amount > 0 { world.fee } else { 0 };
            world.balance =
                amount.checked_add(fee).and_then(|cost| world.balance.checked_sub(cost)).expect("insufficient_funds");
            world.paid.extend((amount > 0).then_some((*payee, amount)));
        });
    }

    /// Sends a message.
    pub fn send(object: &Address, method: u32, bytes: &[u8]) {
        assert!(bytes.len() <= 1024, "a message has at most 1 KiB");
        with(SEND, |world| world.messages.push((*object, method, bytes.to_vec())));
    }

    /// How many messages have come back.
    pub fn undelivered() -> u64 {
        with(READ, |world| world.undelivered)
    }

    /// Calls another object. Returns a byte 0 and the answer, or a byte 1 and the refusal.
    pub fn invoke(object: &Address, method: u32, bytes: &[u8]) -> Vec<u8> {
        let mut outer = with(READ, |world| world.clone());
        let (caller, mut others) = (outer.context.object, outer.others.clone());
        others.insert(caller, None);
        let refused =
            |kind: &str| [vec![1], (kind.to_owned(), format!("{object} cannot be called")).to_bytes()].concat();
        let (program, inner) = match others.remove(object) {
            None => return refused("unknown_object"),
            Some(None) => return refused("reentrant"),
            Some(Some(other)) => other,
        };
        let context = Context { caller, object: *object, owner: inner.context.owner, ..outer.context };
        WORLD.set(World { context, others, arguments: bytes.to_vec(), fuel: outer.fuel, ..inner });
        let code = program(method, bytes.len() as u32) as u8;
        let mut inner = WORLD.take();
        let result = [&[code], inner.answer.as_slice()].concat();
        outer.fuel = inner.fuel;
        if code == 0 {
            outer.others = std::mem::take(&mut inner.others);
            outer.others.insert(*object, Some((program, inner)));
        }
        WORLD.set(outer);
        result
    }

    /// Schedules a call, and returns its number. `every`: 0 for once.
    pub fn schedule(time: u64, every: u64, method: u32, bytes: &[u8]) -> u64 {
        with(SEND, |world| {
            world.calls += 1;
            world.scheduled.insert((time.max(world.context.time), world.calls), (every, method, bytes.to_vec()));
            world.calls
        })
    }

    /// Cancels a scheduled call.
    pub fn cancel(number: u64) {
        with(2 * WRITE, |world| world.scheduled.retain(|(_, call), _| *call != number));
    }
}
