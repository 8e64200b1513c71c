//! The keys with which an application signs payments and calls, and the checks of the addresses
//! that it passes in.

use crate::{Address, Error, Prefix, Result};
use smt_types::crypto::SecretKey;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// An ed25519 key in memory. Anyone who has its secret can pay and call in its name. `Debug` prints
/// only the public key, and the secret is wiped when the last clone is dropped.
#[derive(Clone)]
pub struct Key(pub(crate) Arc<SecretKey>);

impl Key {
    /// Generates a random key.
    pub fn make() -> Key {
        SecretKey::from_seed(random()).into()
    }

    /// Creates a key from a secret of 64 hex digits, with or without `0x`.
    pub fn import(secret: &str) -> Result<Key> {
        let secret = secret.strip_prefix("0x").or(secret.strip_prefix("0X")).unwrap_or(secret);
        let secret: [u8; 32] = hex::FromHex::from_hex(secret)
            .map_err(|_| Error::new("invalid_value", "a secret key has 64 hex digits"))?;
        Ok(SecretKey::from_seed(secret).into())
    }

    /// Returns the secret in hex, which is the form that `import` accepts.
    pub fn export(&self) -> String {
        hex::encode(self.0.seed())
    }

    /// The public key.
    pub fn public_key(&self) -> [u8; 32] {
        *self.0.public().as_bytes()
    }

    /// The address of the key's account.
    pub fn address(&self, prefix: Prefix) -> Address {
        Address::new(prefix, self.0.public().address())
    }
}

impl From<SecretKey> for Key {
    fn from(secret: SecretKey) -> Key {
        Key(Arc::new(secret))
    }
}

impl fmt::Debug for Key {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.debug_struct("Key")
            .field("public_key", &hex::encode(self.public_key()))
            .finish_non_exhaustive()
    }
}

impl Address {
    /// Returns the address's bytes, after checking that the address is meant for a network with
    /// this prefix. Fails with `bad_address` otherwise.
    pub fn within(&self, prefix: Prefix) -> Result<smt_types::Address> {
        if self.prefix() != prefix {
            let text = format!(
                "{self} belongs to another network: this one's addresses begin with {}1",
                prefix.as_str()
            );
            return Err(Error::proven("bad_address", text));
        }
        Ok(self.raw())
    }
}

impl FromStr for Address {
    type Err = Error;

    /// Parses an address. The error never quotes the text, which may be a secret that was pasted in
    /// the wrong place.
    fn from_str(text: &str) -> Result<Address> {
        let why = "this is no address: is it mistyped? An address begins with smt1, smttest1 or \
                   smtdev1, and ends in a checksum";
        let (prefix, raw) =
            smt_types::Address::parse(text).map_err(|_| Error::proven("bad_address", why))?;
        Ok(Address::new(prefix, raw))
    }
}

pub(crate) fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the system has random numbers");
    bytes
}
