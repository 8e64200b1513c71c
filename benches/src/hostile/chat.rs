//! The calls of the example chat, `sdk/examples/chat`.

use ciborium::Value as Cbor;

/// Its methods.
pub(super) const MESSAGES: u32 = 3;
pub(super) const POST: u32 = 12;
pub(super) const SET_NAME: u32 = 13;
pub(super) const SPONSOR: u32 = 20;

/// The channel that every chat has.
const CHANNEL: &str = "general";

/// The arguments of [`POST`].
pub(super) fn post() -> [Cbor; 2] {
    [CHANNEL.into(), "hello, how is everybody today?".into()]
}

/// The arguments of [`MESSAGES`] for the newest 20.
pub(super) fn newest() -> [Cbor; 2] {
    [CHANNEL.into(), vec![Cbor::Null, Cbor::Null, 20.into()].into()]
}
