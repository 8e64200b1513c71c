//! What a mutator can do beyond its object: pay, call other objects, send messages, schedule calls, create objects.
//!
//! If the mutator returns an error or panics, none of it happens.

use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::host;

/// A payment to this object, as its `#[receiver]` gets it. The payer is [`caller()`](crate::caller).
#[derive(crate::Data, Debug, Clone, PartialEq, Eq)]
pub struct Payment {
    /// Base units. [`balance`] includes them already.
    pub amount: u64,
    /// The payer's memo. Bytes that are not UTF-8 become U+FFFD.
    pub memo: String,
    /// This object has paid the money to another one, which has not accepted it. It stays here even if the receiver fails. If there
    /// is no room for the call, the money is added to [`balance`] without one.
    pub returned: bool,
}

/// The arguments of a method: `()`, `(a,)`, `(a, b)` and so on.
#[diagnostic::on_unimplemented(message = "arguments are a tuple of `Data`: `()`, `(a,)`, `(a, b)`")]
pub trait Arguments: Data {
    /// The CBOR array.
    fn array(&self) -> Vec<u8> {
        self.to_bytes()
    }
}

impl Arguments for () {
    fn array(&self) -> Vec<u8> {
        Vec::<()>::new().to_bytes()
    }
}

macro_rules! arguments {
    ($(($($part:ident)+))+) => { $(impl<$($part: Data),+> Arguments for ($($part,)+) {})+ };
}

arguments!((A)(A B)(A B C)(A B C D)(A B C D E)(A B C D E F));
arguments!((A B C D E F G)(A B C D E F G H)(A B C D E F G H I)(A B C D E F G H I J));
arguments!((A B C D E F G H I J K)(A B C D E F G H I J K L));

/// What the object has received and not spent, in base units.
pub fn balance() -> u64 {
    host::balance()
}

/// What each [`pay`] costs the object beside its amount, in base units. It never changes, and is 0 on a network without prices.
pub fn fee() -> u64 {
    host::fee()
}

/// Pays an account or object of any shard, and the network's [`fee`]. The money arrives within one or two epochs. An amount of 0 does nothing.
///
/// Ends the call with `insufficient_funds` unless the balance covers both, and with `bad_payment` if the memo has more than 64 bytes or the payee is
/// this object.
pub fn pay(payee: Address, amount: u64, memo: &str) {
    host::pay(&payee, amount, memo);
}

/// Calls a method of another object in this shard, by its id, and returns the answer. There, `caller()` is this object.
///
/// # Errors
/// The other program's refusal, or `call_failed`, `reentrant`, `other_shard`, `unknown_object`, `upgrading`. That call has then
/// changed nothing. A chain of more than 8 objects is no error that you can handle: the whole operation fails with `too_deep`.
///
/// # Panics
/// If the answer is not a `T`.
pub fn call<T: Data>(object: Address, method: u32, arguments: impl Arguments) -> Result<T> {
    invoke(object, method, &arguments.array())
}

/// Creates an object of a published program in this shard, and runs its `#[init]` with these arguments. There, `caller()` is this object. Both
/// have the same owner. For the hash, see [`program()`](crate::program) and `smt-node object publish`.
///
/// # Errors
/// The refusal of `init`, or `call_failed`, `unknown_program`, `too_few_units`, `busy`; `not_allowed` within an `init`.
pub fn create(program: [u8; 32], arguments: impl Arguments) -> Result<Address> {
    const CREATE: u32 = 3;
    invoke(Address(host::registry()), CREATE, &(program, arguments.array()).array())
}

/// Removes this object once the call has succeeded. Its state and scheduled calls are deleted, and its money and deposit go to its owner.
pub fn destroy() {
    host::destroy();
}

fn invoke<T: Data>(object: Address, method: u32, arguments: &[u8]) -> Result<T> {
    let result = host::invoke(&object, method, arguments);
    if result[0] == 0 {
        return Ok(T::from_bytes(&result[1..]).expect("the other object has answered with another type"));
    }
    let (kind, text) = Data::from_bytes(&result[1..]).expect("a refusal has two texts");
    Err(Refusal { kind, text })
}

/// Sends a message to an object of any shard: its method runs once, with this object as `caller()`, or else [`undelivered`] counts it. Messages
/// and payments to one object run in the order in which they were sent. No result comes back, not even an error. The arguments have at most 1 KiB.
pub fn send(object: Address, method: u32, arguments: impl Arguments) {
    host::send(&object, method, &arguments.array());
}

/// How many of this object's messages have come back without having run, since it was created. A message comes back, some epochs after it was
/// sent, if there is no object at its address, or no room for it. To find out which one it was, let the other object reply to each.
pub fn undelivered() -> u64 {
    host::undelivered()
}

/// Has a mutator of this object called once, when `now()` has reached `time`. There, `caller()` is the object itself. Returns a number for
/// [`cancel`], never 0.
pub fn schedule(time: u64, method: u32, arguments: impl Arguments) -> u64 {
    host::schedule(time, 0, method, &arguments.array())
}

/// The same every so many milliseconds from now, until it is cancelled. After a pause of the network it runs once, not once for each missed time.
pub fn schedule_every(milliseconds: u64, method: u32, arguments: impl Arguments) -> u64 {
    assert!(milliseconds > 0, "a call cannot repeat every 0 milliseconds");
    host::schedule(crate::now().saturating_add(milliseconds), milliseconds, method, &arguments.array())
}

/// Cancels a scheduled call. Does nothing if it no longer waits.
pub fn cancel(number: u64) {
    host::cancel(number);
}
