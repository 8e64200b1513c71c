//! What a mutator can do beyond its object: pay, call other objects, send messages, schedule calls,
//! create objects.
//!
//! If the mutator returns an error or panics, none of it happens.

use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::description::Type;
use crate::host;

/// The first byte of a memo that is a call. The method and the arguments follow.
pub(crate) const CALL_MARK: u8 = 0xff;

/// A payment to this object, as its `#[receiver]` gets it. The payer is
/// [`caller()`](crate::caller).
#[derive(crate::Data, Debug, Clone, PartialEq, Eq)]
pub struct Payment {
    /// Base units. [`balance`] includes them already.
    pub amount: u64,
    /// The payer's memo. Bytes that are not UTF-8 become U+FFFD.
    pub memo: String,
    /// This object has paid the money to another one without [`Sent::then`], and that one has
    /// refused it.
    pub returned: bool,
}

/// The reply to a message as the network passes it. A `#[reply]` method gets it as a [`Result`].
#[doc(hidden)]
#[derive(crate::Data, Debug)]
pub struct Reply {
    pub answer: Vec<u8>,
    pub refusal: Option<(String, String)>,
}

impl Reply {
    /// Fails if the answer is not a `T`. That must not look like a refusal, because the message has
    /// taken effect.
    pub fn open<T: Data>(self) -> Result<Result<T>> {
        if let Some((kind, text)) = self.refusal {
            return Ok(Err(Refusal { kind, text }));
        }
        let is_unit =
            const { matches!(T::TYPE, Type::Plain(name) if matches!(name.as_bytes(), b"unit")) };
        let answer = T::from_bytes(&if is_unit { ().to_bytes() } else { self.answer });
        answer.map(Ok).map_err(|_| {
            Refusal::new("bad_answer", "the other object has answered with another type")
        })
    }
}

/// A payment or message that this call has just sent.
#[derive(Debug)]
pub struct Sent(u32);

impl Sent {
    fn next() -> Sent {
        host::scratch(|scratch| {
            scratch.sent += 1;
            Sent(scratch.sent)
        })
    }

    /// Declares the gas of a message without money, from 100,000 to 64,000,000. The default is
    /// 1,000,000. The message runs with so much fuel, up to the limit of any call. On a network
    /// with prices, this call pays the gas as postage, whether the message uses it or not.
    ///
    /// Ends the call with `bad_gas` for another amount, for a second declaration, and for a
    /// payment, whose fee buys it 2,000,000 gas.
    ///
    /// # Panics
    /// If the call has sent something else since.
    pub fn gas(self, gas: u64) -> Sent {
        assert!(
            host::scratch(|scratch| scratch.sent) == self.0,
            "`gas` must come before the next `send` or `pay`"
        );
        host::declare_gas(gas);
        self
    }

    /// Has the `#[reply]` method with this id called once, with the answer or the refusal and then
    /// these arguments, which have at most 1 KiB. There, `caller()` is the other side, and
    /// [`amount`] is the money that has come back. A payment to a key always succeeds.
    ///
    /// ```
    /// # use smt_object::*;
    /// # #[shared_object] pub struct Shop { refunds: u64 }
    /// #[shared_object]
    /// impl Shop {
    ///     #[mutator(1, payable)]
    ///     pub fn order(&mut self, supplier: Address, number: u64) {
    ///         pay(supplier, amount() - fee(), "").then(2, (number,));
    ///     }
    ///
    ///     #[reply(2)]
    ///     fn supplied(&mut self, reply: Result<()>, _number: u64) {
    ///         self.refunds += u64::from(reply.is_err());
    ///     }
    /// }
    /// ```
    ///
    /// # Panics
    /// If the call has sent something else since.
    pub fn then(self, method: u32, arguments: impl Arguments) {
        assert!(
            host::scratch(|scratch| scratch.sent) == self.0,
            "`then` must come before the next `send` or `pay`"
        );
        host::then(method, &arguments.array());
    }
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

/// The money that has come with this call, in base units: with a payable mutator's message, or back
/// with a reply. [`balance`] includes it.
pub fn amount() -> u64 {
    host::amount()
}

/// What each [`pay`] costs the object beside its amount, in base units. It never changes, and is 0
/// on a network without prices.
pub fn fee() -> u64 {
    host::fee()
}

/// Pays an account or object of any shard, and the network's [`fee`]. An amount of 0 does nothing.
/// The money arrives within one or two epochs, and up to six more in a network of over 27 shards.
///
/// Ends the call with `insufficient_funds` unless the balance covers both, and with `bad_payment`
/// if the memo has more than 64 bytes or the payee is this object. A payment to an object is a
/// message like that of [`send`], which calls its `#[receiver]`.
pub fn pay(payee: Address, amount: u64, memo: &str) -> Sent {
    host::pay(&payee, amount, memo.as_bytes());
    Sent::next()
}

/// Calls a method of another object of this family, by its id, and returns the answer. There,
/// `caller()` is this object.
///
/// # Errors
/// The other program's refusal, or `call_failed`, `reentrant`, `other_family`, `unknown_object`,
/// `upgrading`. That call has then changed nothing. A chain of more than 8 objects is no error that
/// you can handle: the whole operation fails with `too_deep`.
///
/// # Panics
/// If the answer is not a `T`.
pub fn call<T: Data>(object: Address, method: u32, arguments: impl Arguments) -> Result<T> {
    invoke(object, method, &arguments.array())
}

/// Creates an object of a published program in this family, and runs its `#[init]` with these
/// arguments. There, `caller()` is this object. Both have the same owner. For the hash, see
/// [`program()`](crate::program) and `smt-node object publish`.
///
/// # Errors
/// The refusal of `init`, or `call_failed`, `unknown_program`, `too_few_units`; `not_allowed`
/// within an `init`.
pub fn create(program: [u8; 32], arguments: impl Arguments) -> Result<Address> {
    const CREATE: u32 = 3;
    invoke(registry(), CREATE, &(program, arguments.array()).array())
}

/// The registry of this shard. An object that owns others manages them with messages to it.
pub fn registry() -> Address {
    Address(host::registry())
}

/// Removes this object once the call has succeeded. Its state and scheduled calls are deleted, and
/// its money and deposit go to its owner.
///
/// Ends the call with `pending` if a message of this object still waits for its reply. Destroy it
/// in the method that takes the last reply.
pub fn destroy() {
    host::destroy();
}

fn invoke<T: Data>(object: Address, method: u32, arguments: &[u8]) -> Result<T> {
    let result = host::invoke(&object, method, arguments);
    if result[0] == 0 {
        return Ok(
            T::from_bytes(&result[1..]).expect("the other object has answered with another type")
        );
    }
    let (kind, text) = Data::from_bytes(&result[1..]).expect("a refusal has two texts");
    Err(Refusal { kind, text })
}

/// Sends a message to an object of any shard. Its method runs at most once, with this object as
/// `caller()`, and [`Sent::then`] tells what came of it. Messages and payments to one object run in
/// the order in which they were sent. Arguments and answer have at most 1 KiB each. The method has
/// 1,000,000 fuel, unless [`Sent::gas`] declares another amount.
///
/// Until its reply has run, the message takes about 3.5 KiB of this object's storage. The call
/// fails with `state_full` if that is not free.
pub fn send(object: Address, method: u32, arguments: impl Arguments) -> Sent {
    host::send(&object, method, &arguments.array());
    Sent::next()
}

/// The same with money, for a payable mutator. It costs the [`fee`] like [`pay`], and the amount
/// comes back if the method fails. The method has 2,000,000 fuel.
pub fn send_paying(object: Address, amount: u64, method: u32, arguments: impl Arguments) -> Sent {
    if amount == 0 {
        return send(object, method, arguments);
    }
    // A key would keep the money, and the reply would report a success.
    assert!(
        object == Address::of_object(object.0),
        "only objects get messages, and this is the address of a key"
    );
    host::pay(
        &object,
        amount,
        &[&[CALL_MARK][..], &method.to_le_bytes(), &arguments.array()].concat(),
    );
    Sent::next()
}

/// Has a mutator of this object called once, when `now()` has reached `time`. There, `caller()` is
/// the object itself. Returns a number for [`cancel`], never 0.
pub fn schedule(time: u64, method: u32, arguments: impl Arguments) -> u64 {
    host::schedule(time, 0, method, &arguments.array())
}

/// The same every so many milliseconds from now, until it is cancelled. After a pause of the
/// network it runs once, not once for each missed time.
pub fn schedule_every(milliseconds: u64, method: u32, arguments: impl Arguments) -> u64 {
    assert!(milliseconds > 0, "a call cannot repeat every 0 milliseconds");
    host::schedule(
        crate::now().saturating_add(milliseconds),
        milliseconds,
        method,
        &arguments.array(),
    )
}

/// Cancels a scheduled call. Does nothing if it no longer waits.
pub fn cancel(number: u64) {
    host::cancel(number);
}
