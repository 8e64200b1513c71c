//! The standard interfaces of tokens and inscriptions. With their handles, a program can use any
//! asset without knowing its program. Wallets and the explorer recognise an asset by these methods:
//! their ids, names and types must all match.
//!
//! To take an asset, mark a method with `#[token_receiver]` or `#[inscription_receiver]`. The asset
//! is yours if the method succeeds, and the same call can send the message that passes it on:
//!
//! ```
//! # use smt_object::*;
//! # #[shared_object] pub struct Till { gold: Address }
//! #[shared_object]
//! impl Till {
//!     #[token_receiver]
//!     pub fn receive(&mut self, _from: Address, amount: u64, _memo: String) -> Result<()> {
//!         ensure!(caller() == self.gold, "wrong_token", "the till takes only gold");
//!         send(self.gold, assets::Token::TRANSFER, (owner(), amount));
//!         Ok(())
//!     }
//! }
//! ```
//!
//! `transfer_and_call` and its settling reply follow NEAR's NEP-141 and NEP-171, except that a
//! receiver takes all or nothing. The metadata follows ICRC-1.

use crate::data::{Address, Bytes};
use crate::handle::Handle;
use crate::table::{Page, PageRange};

/// The gas with which an asset calls a receiver, unless the sender names another amount. It covers
/// some work and a message or two.
pub const RECEIVER_GAS: u64 = 5_000_000;

/// How tools present an asset. Anybody can choose any name, so only an address identifies an asset.
#[derive(crate::Data, Debug, Clone, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The full name, such as "Gold".
    pub name: String,
    /// The short name that follows an amount, such as "GLD".
    pub symbol: String,
    /// With 2 decimals, the amount 150 is shown as 1.5. Inscriptions have none.
    pub decimals: u8,
}

/// The arguments of `transfer_and_call`: the receiving object, the amount or the inscription's
/// number, a memo, and the receiver's gas if it is not [`RECEIVER_GAS`].
pub type Offer = (Address, u64, String, Option<u64>);

/// The arguments of `pass_on`: those of an [`Offer`], and who gets the asset if it is refused.
pub type PassedOffer = (Address, u64, String, Option<u64>, Address);

/// The interface of a fungible token.
pub struct Token;

impl Token {
    /// `metadata()` returns the name, the symbol and the decimals.
    pub const METADATA: Handle<Token, (), Metadata> = Handle::with_id(1);
    /// `balance(holder)` returns what an account holds.
    pub const BALANCE: Handle<Token, (Address,), u64> = Handle::with_id(2);
    /// `transfer(to, amount)` moves the caller's tokens without telling the receiver.
    pub const TRANSFER: Handle<Token, (Address, u64), ()> = Handle::with_id(3);
    /// `transfer_and_call(to, amount, memo, gas)` offers the caller's tokens to an object. They
    /// return if it refuses. Send this message with 2,000,000 gas more than the receiver gets. Its
    /// reply says only that the offer was made, and nothing tells you if the tokens return.
    pub const TRANSFER_AND_CALL: Handle<Token, Offer, ()> = Handle::with_id(4);
    /// `supply()` returns the amount of all tokens.
    pub const SUPPLY: Handle<Token, (), u64> = Handle::with_id(5);
    /// `pass_on(to, amount, memo, gas, refund_to)` is like [`Token::TRANSFER_AND_CALL`], but gives
    /// refused tokens to `refund_to`. Use it for tokens that belong to a user. Keys cannot call it.
    pub const PASS_ON: Handle<Token, PassedOffer, ()> = Handle::with_id(7);
}

/// The interface of a collection of inscriptions, each of which has a number and one holder.
pub struct Inscriptions;

impl Inscriptions {
    /// `metadata()` returns the name and the symbol.
    pub const METADATA: Handle<Inscriptions, (), Metadata> = Handle::with_id(1);
    /// `holder(number)` returns who holds an inscription.
    pub const HOLDER: Handle<Inscriptions, (u64,), Address> = Handle::with_id(2);
    /// `transfer(to, number)` gives an inscription away without telling the receiver.
    pub const TRANSFER: Handle<Inscriptions, (Address, u64), ()> = Handle::with_id(3);
    /// `transfer_and_call(to, number, memo, gas)` is like [`Token::TRANSFER_AND_CALL`].
    pub const TRANSFER_AND_CALL: Handle<Inscriptions, Offer, ()> = Handle::with_id(4);
    /// `content(number)` returns what is inscribed.
    pub const CONTENT: Handle<Inscriptions, (u64,), Bytes> = Handle::with_id(5);
    /// `held_by(holder, range)` returns the numbers of an account's inscriptions.
    pub const HELD_BY: Handle<Inscriptions, (Address, PageRange), Page<u64>> = Handle::with_id(6);
    /// `pass_on(to, number, memo, gas, refund_to)` is like [`Token::PASS_ON`].
    pub const PASS_ON: Handle<Inscriptions, PassedOffer, ()> = Handle::with_id(7);
}

/// The methods by which an asset tells an object of an offer. Their arguments are the sender, the
/// amount or the inscription's number, and the memo.
pub struct Receiver;

impl Receiver {
    /// The method that is marked with `#[token_receiver]`.
    pub const TOKENS: Handle<Receiver, (Address, u64, String), ()> = Handle::with_id(1000);
    /// The method that is marked with `#[inscription_receiver]`.
    pub const INSCRIPTION: Handle<Receiver, (Address, u64, String), ()> = Handle::with_id(1001);
}
