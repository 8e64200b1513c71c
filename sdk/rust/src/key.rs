//! Keys and addresses.

use crate::{Error, Result};
use bech32::Bech32m;
use bech32::primitives::decode::CheckedHrpstring;
use ed25519_zebra::{SigningKey, VerificationKeyBytes};
use std::fmt;
use std::str::FromStr;

/// What the addresses of a network begin with.
pub type Prefix = bech32::Hrp;

/// An ed25519 key. Whoever has its secret can pay and call in its name.
#[derive(Clone)]
pub struct Key(SigningKey);

impl Key {
    /// Makes a new key.
    pub fn make() -> Key {
        Key(random::<32>().into())
    }

    /// Reads a secret of 64 hex digits, with or without `0x`.
    pub fn import(secret: &str) -> Result<Key> {
        let secret = secret.strip_prefix("0x").or(secret.strip_prefix("0X")).unwrap_or(secret);
        let secret: [u8; 32] = hex::FromHex::from_hex(secret)
            .map_err(|_| Error::new("invalid_value", "a secret key has 64 hex digits"))?;
        Ok(Key(secret.into()))
    }

    /// The secret.
    pub fn export(&self) -> String {
        hex::encode(self.0.as_ref())
    }

    /// The public key.
    pub fn public_key(&self) -> [u8; 32] {
        VerificationKeyBytes::from(&self.0).into()
    }

    /// The address of its account.
    pub fn address(&self, prefix: Prefix) -> Address {
        Address { prefix, bytes: blake3::derive_key("smt 2026-11-20 account address", &self.public_key()) }
    }

    /// The record and the signature of its id, in hex.
    pub(crate) fn sign(&self, context: &str, fields: &[&[u8]]) -> String {
        let record = fields.concat();
        hex::encode(&record) + &hex::encode(self.0.sign(&blake3::derive_key(context, &record)).to_bytes())
    }
}

/// An account or object. Its text is bech32m.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    pub(crate) prefix: Prefix,
    pub(crate) bytes: [u8; 32],
}

impl Address {
    /// Its bytes, if it belongs to the network with this prefix.
    pub(crate) fn within(&self, prefix: Prefix) -> Result<[u8; 32]> {
        if self.prefix != prefix {
            let text = format!("{self} belongs to another network: this one's addresses begin with {prefix}1");
            return Err(Error::new("wrong_prefix", text));
        }
        Ok(self.bytes)
    }
}

impl FromStr for Address {
    type Err = Error;

    fn from_str(text: &str) -> Result<Address> {
        let bad = || Error::new("bad_address", format!("{text:?} is no address: is it mistyped?"));
        let checked = CheckedHrpstring::new::<Bech32m>(text).map_err(|_| bad())?;
        let bytes = checked.byte_iter().collect::<Vec<_>>().try_into().map_err(|_| bad())?;
        let address = Address { prefix: checked.hrp(), bytes };
        // The spare bits have to be zero.
        address.to_string().eq_ignore_ascii_case(text).then_some(address).ok_or_else(bad)
    }
}

impl fmt::Display for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        bech32::encode_lower_to_fmt::<Bech32m, _>(to, self.prefix, &self.bytes).map_err(|_| fmt::Error)
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, to)
    }
}

pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the system has random numbers");
    bytes
}
