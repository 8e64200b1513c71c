//! Safe wrappers around the host functions that a program's WebAssembly module imports.
//! `stand_in.rs` has the same functions for unit tests, and documents those that have no comment
//! here.

use core::cell::RefCell;

use super::scratch::Scratch;
use crate::data::Address;

/// The longest text that the host accepts for a log line or a panic, in bytes.
const LOG_BYTES_MAX: usize = 4096;

/// The raw imports. `at` points to an input of `len` bytes, and `to` points to an output buffer,
/// whose size is `room` if that is given.
mod smt {
    use super::Address;

    #[link(wasm_import_module = "smt")]
    unsafe extern "C" {
        pub(super) fn caller(to: *mut [u8; 32]);
        pub(super) fn owner(to: *mut [u8; 32]);
        pub(super) fn object(to: *mut [u8; 32]);
        pub(super) fn seed(to: *mut [u8; 32]);
        pub(super) fn program(to: *mut [u8; 32]);
        pub(super) fn registry(to: *mut [u8; 32]);
        pub(super) fn time() -> u64;
        pub(super) fn deadline() -> u64;
        pub(super) fn ordinal() -> u64;
        pub(super) fn arguments(to: *mut u8);
        pub(super) fn answer(at: *const u8, len: usize);
        pub(super) fn read(key: *const u8, key_len: usize, to: *mut u8, room: usize) -> i32;
        pub(super) fn next(
            key: *const u8,
            key_len: usize,
            prefix_len: usize,
            to: *mut u8,
            room: usize,
        ) -> i32;
        pub(super) fn previous(
            key: *const u8,
            key_len: usize,
            prefix_len: usize,
            to: *mut u8,
            room: usize,
        ) -> i32;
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
        pub(super) fn then(method: u32, at: *const u8, len: usize, gas: u64);
        pub(super) fn declare_gas(gas: u64);
        pub(super) fn gas() -> u64;
        pub(super) fn storage_left() -> u64;
        pub(super) fn sponsor(member: &Address, is_member: u32);
        pub(super) fn amount() -> u64;
        pub(super) fn invoke(object: &Address, method: u32, at: *const u8, len: usize) -> usize;
        pub(super) fn schedule(
            time: u64,
            every: u64,
            method: u32,
            at: *const u8,
            len: usize,
        ) -> u64;
        pub(super) fn cancel(number: u64);
        pub(super) fn destroy();
        pub(super) fn sha256(at: *const u8, len: usize, to: *mut [u8; 32]);
        pub(super) fn ed25519_verify(
            key: *const u8,
            key_len: usize,
            message: *const u8,
            message_len: usize,
            signature: *const u8,
            signature_len: usize,
        ) -> u32;
        pub(super) fn p256_verify(
            key: *const u8,
            key_len: usize,
            message: *const u8,
            message_len: usize,
            signature: *const u8,
            signature_len: usize,
        ) -> u32;
        pub(super) fn poseidon(inputs: *const [u8; 32], count: usize, to: *mut [u8; 32]);
        pub(super) fn groth16_verify(
            key: *const u8,
            key_len: usize,
            proof: *const u8,
            proof_len: usize,
            inputs: *const [u8; 32],
            count: usize,
        ) -> u32;
    }
}

// SAFETY, in all functions: the host reads and writes only the ranges that it is given.

/// Defines wrappers for the imports that return an address, a hash or a seed of 32 bytes.
macro_rules! of_32_bytes {
    ($($name:ident)+) => { $(
        pub fn $name() -> [u8; 32] {
            let mut bytes = [0; 32];
            unsafe { smt::$name(&mut bytes) };
            bytes
        }
    )+ };
}

of_32_bytes!(caller owner object seed program registry);

pub fn time() -> u64 {
    unsafe { smt::time() }
}

pub fn deadline() -> u64 {
    unsafe { smt::deadline() }
}

pub fn ordinal() -> u64 {
    unsafe { smt::ordinal() }
}

/// Fetches the bytes that the host holds for the program, whose length must be `len`. At first
/// these are the call's arguments. Later the host also passes results in this way: see `invoke` and
/// `receive`.
pub(crate) fn arguments(len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    unsafe { smt::arguments(bytes.as_mut_ptr()) };
    bytes
}

/// Passes the call's encoded answer or error to the host.
pub(crate) fn answer(bytes: &[u8]) {
    unsafe { smt::answer(bytes.as_ptr(), bytes.len()) }
}

/// Returns the value that the object's state has under `key`.
pub fn read(key: &[u8]) -> Option<Vec<u8>> {
    receive(|to, room| unsafe { smt::read(key.as_ptr(), key.len(), to, room) })
}

/// Returns the key and value of the first entry whose key is greater than `after` and begins with
/// `prefix`. `after` must begin with `prefix` too, because only the prefix's length is passed on.
pub fn next(prefix: &[u8], after: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    split(receive(|to, room| unsafe {
        smt::next(after.as_ptr(), after.len(), prefix.len(), to, room)
    })?)
}

/// Returns the key and value of the last entry whose key is less than `before` and begins with
/// `prefix`. `before` must begin with `prefix` too.
pub fn previous(prefix: &[u8], before: &[u8]) -> Option<(Vec<u8>, Vec<u8>)> {
    split(receive(|to, room| unsafe {
        smt::previous(before.as_ptr(), before.len(), prefix.len(), to, room)
    })?)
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

/// Aborts the call, and reports `text` as the panic's message.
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

pub fn pay(payee: &Address, amount: u64, memo: &[u8]) {
    unsafe { smt::pay(payee, amount, memo.as_ptr(), memo.len()) }
}

pub fn send(object: &Address, method: u32, bytes: &[u8]) {
    unsafe { smt::send(object, method, bytes.as_ptr(), bytes.len()) }
}

/// Names the method that will handle the reply to the payment or message that was just sent.
/// `bytes` holds additional arguments for that method.
pub fn then(method: u32, bytes: &[u8], gas: u64) {
    unsafe { smt::then(method, bytes.as_ptr(), bytes.len(), gas) }
}

pub fn declare_gas(gas: u64) {
    unsafe { smt::declare_gas(gas) }
}

pub fn gas() -> u64 {
    unsafe { smt::gas() }
}

pub fn storage_left() -> u64 {
    unsafe { smt::storage_left() }
}

pub fn sponsor(member: &Address, is_member: bool) {
    unsafe { smt::sponsor(member, is_member.into()) }
}

pub fn amount() -> u64 {
    unsafe { smt::amount() }
}

/// Calls another object. Returns the byte 0 followed by the answer, or the byte 1 followed by the
/// error.
pub fn invoke(object: &Address, method: u32, bytes: &[u8]) -> Vec<u8> {
    arguments(unsafe { smt::invoke(object, method, bytes.as_ptr(), bytes.len()) })
}

/// Schedules a call for `time`, and returns a number for `cancel`. `every` is the period in
/// milliseconds, or 0 to run the call once.
pub fn schedule(time: u64, every: u64, method: u32, bytes: &[u8]) -> u64 {
    unsafe { smt::schedule(time, every, method, bytes.as_ptr(), bytes.len()) }
}

pub fn cancel(number: u64) {
    unsafe { smt::cancel(number) }
}

pub fn destroy() {
    unsafe { smt::destroy() }
}

pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    let mut hash = [0; 32];
    unsafe { smt::sha256(bytes.as_ptr(), bytes.len(), &mut hash) };
    hash
}

macro_rules! of_signature {
    ($($name:ident)+) => { $(
        pub fn $name(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
            let (at, len) = (signature.as_ptr(), signature.len());
            unsafe {
                smt::$name(key.as_ptr(), key.len(), message.as_ptr(), message.len(), at, len) == 1
            }
        }
    )+ };
}

of_signature!(ed25519_verify p256_verify);

/// Returns the Poseidon hash of 1 to 12 big-endian field elements.
pub fn poseidon(inputs: &[[u8; 32]]) -> [u8; 32] {
    let mut hash = [0; 32];
    unsafe { smt::poseidon(inputs.as_ptr(), inputs.len(), &mut hash) };
    hash
}

/// Returns whether a Groth16 proof is valid for this verifying key and these public inputs.
pub fn groth16_verify(key: &[u8], proof: &[u8], inputs: &[[u8; 32]]) -> bool {
    unsafe {
        smt::groth16_verify(
            key.as_ptr(),
            key.len(),
            proof.as_ptr(),
            proof.len(),
            inputs.as_ptr(),
            inputs.len(),
        ) == 1
    }
}

pub(crate) fn scratch<T>(act: impl FnOnce(&mut Scratch) -> T) -> T {
    // A static needs no reset, because each call begins with fresh memory.
    thread_local!(static SCRATCH: RefCell<Scratch> = const { RefCell::new(Scratch::NEW) });
    SCRATCH.with_borrow_mut(act)
}

/// Calls a host function that returns bytes. `ask` is given a buffer and its size, and returns the
/// length of the result, or −1 if there is none.
///
/// If the result does not fit, the host keeps it in place of the call's arguments. The host
/// function `arguments` then copies it into a buffer of the right size.
fn receive(ask: impl FnOnce(*mut u8, usize) -> i32) -> Option<Vec<u8>> {
    const ROOM: usize = 128;
    let mut bytes = Vec::with_capacity(ROOM);
    let len = usize::try_from(ask(bytes.as_mut_ptr(), ROOM)).ok()?;
    if len > ROOM {
        return Some(arguments(len));
    }
    // SAFETY: the host has written `len` bytes, and they fit the capacity.
    unsafe { bytes.set_len(len) };
    Some(bytes)
}

/// Splits a state entry from the host into its key and its value. The host sends the key's length
/// in 4 bytes, then the key, then the value.
///
/// The value stays in the buffer that it arrived in. A module's allocator never frees memory, so
/// copying the value to a new buffer would waste the old one.
fn split(mut entry: Vec<u8>) -> Option<(Vec<u8>, Vec<u8>)> {
    let end = 4 + u32::from_le_bytes(*entry.first_chunk()?) as usize;
    let key = entry[4..end].to_vec();
    entry.copy_within(end.., 0);
    entry.truncate(entry.len() - end);
    Some((key, entry))
}
