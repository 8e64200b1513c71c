//! The functions with which a mutator acts outside its object's state: it can pay, call other
//! objects, send messages, schedule calls and create objects.
//!
//! If the mutator returns an error or panics, none of these actions takes effect.
//!
//! The objects of one family always share a shard, and so can call each other directly. Any other
//! object is reached by a message, which is a call that runs later. The message's outcome returns
//! to the sender as a reply: either the method's answer or its [`Refusal`].
//!
//! Methods are named by their [handles](crate::handle), such as `Token::TRANSFER`.

use core::marker::PhantomData;

use crate::call::{Refusal, Result};
use crate::data::{Address, Data};
use crate::description::Type;
use crate::handle::{Handle, Own, Payable, ReplyHandle, Takes};
use crate::host;

/// The first byte of a memo that encodes a method call. The method's id and the arguments follow.
pub(crate) const CALL_MARK: u8 = 0xff;

/// A payment to this object, as it is passed to the program's `#[receiver]` method, which handles
/// incoming payments. The payer is [`caller()`](crate::caller).
#[derive(crate::Data, Debug, Clone, PartialEq, Eq)]
pub struct Payment {
    /// The amount, in base units. [`balance`] already includes it.
    pub amount: u64,
    /// The payer's memo. Bytes that are not UTF-8 become U+FFFD.
    pub memo: String,
    /// Whether this is a refund: this object paid another object without [`Sent::then`], and the
    /// other object refused the payment.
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
    /// Decodes the reply. The inner result is the other object's answer or refusal. The outer
    /// result is an error if the answer is not a `T`. Such an answer must not look like a refusal,
    /// because the other object has accepted the message and acted on it. If `T` is `()`, any
    /// answer is accepted and ignored.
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

/// A payment or message that this call has just sent, and that will be answered with an `Answer`.
#[derive(Debug)]
pub struct Sent<Answer = ()> {
    number: u32,
    reply_gas: u64,
    answer: PhantomData<Answer>,
}

impl<Answer> Sent<Answer> {
    /// Counts one more payment or message of this call. `gas` and `then` check the count, because
    /// the node applies them to whatever was sent last.
    fn next() -> Self {
        host::scratch(|scratch| {
            scratch.sent += 1;
            Sent { number: scratch.sent, reply_gas: 0, answer: PhantomData }
        })
    }

    /// Declares the gas of a message without money, from 100,000 to 64,000,000. The default is
    /// 1,000,000. The message runs with that much fuel, up to the limit for any call. On a network
    /// with prices, the sending call pays for all of the gas, whether or not the message uses it.
    ///
    /// Aborts the call with `bad_gas` if the amount is out of range, if gas was already declared,
    /// or if this is a payment, whose fee buys it 2,000,000 gas.
    ///
    /// # Panics
    /// If the call has sent another payment or message since this one.
    pub fn gas(self, gas: u64) -> Self {
        assert!(
            host::scratch(|scratch| scratch.sent) == self.number,
            "`gas` must come before the next `send` or `pay`"
        );
        host::declare_gas(gas);
        self
    }

    /// Pays for up to 64,000,000 more gas for the method that [`Sent::then`] names, which otherwise
    /// has only 250,000 of its own. With enough, it can send messages although its object has no
    /// gas.
    pub fn reply_gas(self, gas: u64) -> Self {
        Sent { reply_gas: gas, ..self }
    }

    /// Names the `#[reply]` method that receives the outcome. It is called once, with the answer or
    /// the refusal, followed by `arguments`, which may have at most 1 KiB. In that method,
    /// `caller()` is the recipient, and [`amount`] is the money that has come back. A payment to a
    /// key always succeeds.
    ///
    /// ```
    /// # use smt_object::*;
    /// # #[shared_object] pub struct Shop { refunds: u64 }
    /// #[shared_object]
    /// impl Shop {
    ///     #[mutator(1, payable)]
    ///     pub fn order(&mut self, supplier: Address, number: u64) {
    ///         pay(supplier, amount() - fee(), "").then(Self::SUPPLIED, (number,));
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
    /// If the call has sent another payment or message since this one.
    pub fn then<R: Takes<Answer>, A: Arguments>(self, method: ReplyHandle<R, A>, arguments: A) {
        assert!(
            host::scratch(|scratch| scratch.sent) == self.number,
            "`then` must come before the next `send` or `pay`"
        );
        host::then(method.id, &arguments.array(), self.reply_gas);
    }
}

/// The arguments of a method: `()`, `(a,)`, `(a, b)` and so on.
#[diagnostic::on_unimplemented(message = "arguments are a tuple of `Data`: `()`, `(a,)`, `(a, b)`")]
pub trait Arguments: Data {
    /// Encodes the arguments as a CBOR array.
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

/// Returns what the object has received and not spent, in base units.
pub fn balance() -> u64 {
    host::balance()
}

/// Returns the money that arrived with this call, in base units. It comes with a message to a
/// payable mutator, or is returned with a reply. [`balance`] includes it.
pub fn amount() -> u64 {
    host::amount()
}

/// Returns the fee that each [`pay`] costs the object in addition to the amount, in base units. It
/// never changes, and is 0 on a network without prices.
pub fn fee() -> u64 {
    host::fee()
}

/// Pays `amount` to an account or object of any shard. This object also pays the network's [`fee`].
/// An amount of 0 does nothing. The money arrives within one or two epochs. It can take up to six
/// more epochs in a network of over 27 shards.
///
/// Aborts the call with `insufficient_funds` unless the balance covers the amount and the fee, and
/// with `bad_payment` if the memo has more than 64 bytes or the payee is this object. A payment to
/// an object is a message like that of [`send`], and calls the payee's `#[receiver]`.
pub fn pay(payee: Address, amount: u64, memo: &str) -> Sent {
    host::pay(&payee, amount, memo.as_bytes());
    Sent::next()
}

/// Calls a method of another object of this family, and returns the answer. In that method,
/// `caller()` is this object.
///
/// # Errors
/// The other program's refusal, or `call_failed`, `reentrant`, `other_family`, `unknown_object` or
/// `upgrading`. The failed call has then changed nothing. You cannot handle a chain of more than 8
/// objects as an error: the whole operation fails with `too_deep`.
///
/// # Panics
/// If the answer is not a `T`.
pub fn call<Of, A: Arguments, T: Data, M>(
    object: Address,
    method: Handle<Of, A, T, M>,
    arguments: A,
) -> Result<T> {
    invoke(object, method.id(), &arguments.array())
}

/// Creates an object of a published program in this family, and runs its `#[init]` with
/// `arguments`. In `init`, `caller()` is this object. The new object has the same owner as this
/// one. For the program's hash, see [`program()`](crate::program) and `smt-node object publish`.
///
/// # Errors
/// The refusal of `init`, or `call_failed`, `unknown_program` or `too_few_units`. The error is
/// `not_allowed` if `create` is itself called from an `init`.
pub fn create(program: [u8; 32], arguments: impl Arguments) -> Result<Address> {
    const CREATE: u32 = 3;
    invoke(registry(), CREATE, &(program, arguments.array()).array())
}

/// Returns the address of this shard's registry. An object that owns other objects manages them by
/// sending messages to the registry.
pub fn registry() -> Address {
    Address(host::registry())
}

/// Removes this object once the call has succeeded. Its state and scheduled calls are deleted, and
/// its money and the deposit for its storage go to its owner.
///
/// Aborts the call with `pending` if a message of this object still waits for its reply. In that
/// case, destroy the object in the method that handles the last reply.
pub fn destroy() {
    host::destroy();
}

/// Calls another object with encoded arguments, and decodes the result. The node returns the byte 0
/// followed by the answer, or the byte 1 followed by the refusal's kind and text.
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

/// Sends a message to an object of any shard. The method runs at most once, with this object as
/// `caller()`. Use [`Sent::then`] to learn the outcome. Messages and payments to one object run in
/// the order in which they were sent, and after the reply that the same call sends there. The
/// arguments and the answer have at most 1 KiB each. The method has 1,000,000 fuel, unless
/// [`Sent::gas`] declares another amount.
///
/// Until its reply has run, the message takes about 3.5 KiB of this object's storage. The call
/// fails with `state_full` if the object has less free storage than that.
pub fn send<Of, A: Arguments, T, M>(
    object: Address,
    method: Handle<Of, A, T, M>,
    arguments: A,
) -> Sent<T> {
    host::send(&object, method.id(), &arguments.array());
    Sent::next()
}

/// Sends a message with money to a payable mutator. It costs the [`fee`] like [`pay`], and the
/// amount comes back if the method fails. The method has 2,000,000 fuel. With an amount of 0, this
/// is the same as [`send`].
pub fn send_paying<Of, A: Arguments, T>(
    object: Address,
    amount: u64,
    method: Handle<Of, A, T, Payable>,
    arguments: A,
) -> Sent<T> {
    if amount == 0 {
        return send(object, method, arguments);
    }
    // Refuse the address of a key: its account would keep the money, and the reply would report a
    // success. `of_object` leaves an address unchanged only if it has the form of an object's.
    assert!(
        object == Address::of_object(object.0),
        "only objects get messages, and this is the address of a key"
    );
    host::pay(
        &object,
        amount,
        &[&[CALL_MARK][..], &method.id().to_le_bytes(), &arguments.array()].concat(),
    );
    Sent::next()
}

/// Schedules one call of a mutator of this object, for when `now()` has reached `time`. In that
/// call, `caller()` is the object itself. Returns a number for [`cancel`], which is never 0.
pub fn schedule<Of: Own<P>, P, A: Arguments, T, M>(
    time: u64,
    method: Handle<Of, A, T, M>,
    arguments: A,
) -> u64 {
    // The period 0 means that the call does not repeat.
    host::schedule(time, 0, method.id(), &arguments.array())
}

/// Schedules a mutator of this object to run every `milliseconds` from now, until it is cancelled.
/// After a pause of the network it runs once, not once for each missed period.
pub fn schedule_every<Of: Own<P>, P, A: Arguments, T, M>(
    milliseconds: u64,
    method: Handle<Of, A, T, M>,
    arguments: A,
) -> u64 {
    assert!(milliseconds > 0, "a call cannot repeat every 0 milliseconds");
    host::schedule(
        crate::now().saturating_add(milliseconds),
        milliseconds,
        method.id(),
        &arguments.array(),
    )
}

/// Cancels a scheduled call. Does nothing if the call is no longer scheduled.
pub fn cancel(number: u64) {
    host::cancel(number);
}
