//! Request ids, which make it harmless to sign a payment or a call twice.
//!
//! Replicas remember the ids that payers have used. An id begins with a timestamp, so a replica can
//! safely forget old ids: it then refuses all ids that are as old. The idea is from Liskov, Shrira
//! and Wroclawski, "Efficient at-most-once messages based on synchronized clocks" (1991).

use crate::hash::{self, Domain};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;
use std::str::FromStr;

/// How long after the time of its id a call can run, in microseconds.
pub const REQUEST_CALL_US: u64 = 300_000_000;

/// The id that a user gives to a payment or a call, so that it happens at most once however often
/// it is signed. It is a UUID of version 7 (RFC 9562), whose first six bytes are milliseconds since
/// 1970, big endian. So ids sort by their time.
///
/// Do not confuse it with a [`PaymentId`](crate::PaymentId), the hash of one attempt.
#[derive(
    Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize, BorshDeserialize,
)]
pub struct RequestId(pub [u8; 16]);

/// The error for a text or 16 bytes that are not a [`RequestId`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("a request id is a UUID of version 7, such as 01a2f3c4-5d6e-7f80-9a1b-2c3d4e5f6071")]
pub struct BadRequestId;

impl RequestId {
    /// The placeholder for a payment without a request id. Replicas neither check nor store it.
    pub const NIL: RequestId = RequestId([0; 16]);

    /// Makes an id from a time in microseconds since 1970, which is rounded down to a millisecond,
    /// and from random bytes, of which it keeps 74 bits.
    #[must_use]
    pub fn new(time_us: u64, random: [u8; 10]) -> RequestId {
        let [_, _, t0, t1, t2, t3, t4, t5] = (time_us / 1_000).to_be_bytes();
        let [r0, r1, r2, r3, r4, r5, r6, r7, r8, r9] = random;
        let (version, variant) = (0x70 | (r0 & 0x0f), 0x80 | (r2 & 0x3f));
        RequestId([t0, t1, t2, t3, t4, t5, version, r1, variant, r3, r4, r5, r6, r7, r8, r9])
    }

    /// Returns whether this is [`RequestId::NIL`].
    #[must_use]
    pub fn is_nil(&self) -> bool {
        *self == RequestId::NIL
    }

    /// Returns whether the id has the version and variant of a UUIDv7. Other kinds of UUID do not
    /// begin with a timestamp, so replicas could not tell when to forget them.
    #[must_use]
    pub fn is_version_7(&self) -> bool {
        let [_, _, _, _, _, _, version, _, variant, ..] = self.0;
        version >> 4 == 7 && variant >> 6 == 2
    }

    /// Returns the id's time, in microseconds since 1970.
    #[must_use]
    pub fn time_us(&self) -> u64 {
        let [t0, t1, t2, t3, t4, t5, ..] = self.0;
        u64::from_be_bytes([0, 0, t0, t1, t2, t3, t4, t5]).saturating_mul(1_000)
    }

    /// Returns the id that a [revocation](crate::payment::Intent::Revoke) of this id uses up: the
    /// same id with the first bit of its time set. That dates it after the year 6000, so replicas
    /// never forget it and it is never too old.
    #[must_use]
    pub fn revoked(self) -> RequestId {
        let bit = u128::from(!self.is_nil()) << 127;
        RequestId((u128::from_be_bytes(self.0) | bit).to_be_bytes())
    }

    /// Returns the [lane](crate::LaneId) of a call with this id: the first 8 bytes of the id's
    /// hash, little endian. The call has seq 0 there, and a lane runs each seq only once.
    #[must_use]
    pub fn lane(&self) -> u64 {
        let [a, b, c, d, e, f, g, h, ..] = hash::hash(Domain::RequestLane, &self.0).0;
        u64::from_le_bytes([a, b, c, d, e, f, g, h])
    }

    /// Returns the expiry of a call with this id, in microseconds since 1970. Every attempt has the
    /// same expiry, so none can run after the ledger has forgotten the lane.
    #[must_use]
    pub fn expires_us(&self) -> u64 {
        self.time_us().saturating_add(REQUEST_CALL_US)
    }
}

impl fmt::Display for RequestId {
    /// Writes the usual form of a UUID: 32 lower-case hex digits in groups of 8, 4, 4, 4 and 12.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().enumerate().try_for_each(|(index, byte)| {
            let hyphen = if matches!(index, 4 | 6 | 8 | 10) { "-" } else { "" };
            write!(f, "{hyphen}{byte:02x}")
        })
    }
}

impl fmt::Debug for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for RequestId {
    type Err = BadRequestId;

    /// Reads the usual form of a UUIDv7, in either case. It refuses the nil id, so that an empty
    /// field in a user's database cannot switch the protection off.
    fn from_str(text: &str) -> Result<RequestId, BadRequestId> {
        let number = u128::from_str_radix(&text.replace('-', ""), 16).map_err(|_| BadRequestId)?;
        let id = RequestId(number.to_be_bytes());
        let is_valid = id.is_version_7() && id.to_string().eq_ignore_ascii_case(text);
        is_valid.then_some(id).ok_or(BadRequestId)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example of RFC 9562, appendix A.6.
    const EXAMPLE: &str = "017F22E2-79B0-7CC3-98C4-DC0C0C07398F";

    #[test]
    fn the_example_of_the_rfc_has_its_time() {
        let id: RequestId = EXAMPLE.parse().unwrap();
        assert_eq!(id.time_us(), 1_645_557_742_000_000);
        assert_eq!(id.to_string(), EXAMPLE.to_lowercase());
        let random = [0xfc, 0xc3, 0x58, 0xc4, 0xdc, 0x0c, 0x0c, 0x07, 0x39, 0x8f];
        assert_eq!(RequestId::new(1_645_557_742_000_999, random), id);
    }

    #[test]
    fn only_the_usual_form_of_version_7_is_read() {
        for text in [
            "",
            "order 1041",
            "00000000-0000-0000-0000-000000000000",
            "919108f7-52d1-4320-9bac-f847db4148a8",
            "017f22e2-79b0-7cc3-c8c4-dc0c0c07398f",
            "017f22e279b07cc398c4dc0c0c07398f",
            "+17f22e2-79b0-7cc3-98c4-dc0c0c07398f",
            "017f22e2-79b07-cc3-98c4-dc0c0c07398f",
        ] {
            assert_eq!(text.parse::<RequestId>(), Err(BadRequestId), "{text}");
        }
    }
}
