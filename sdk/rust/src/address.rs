//! The addresses by which an application identifies accounts and objects.

use std::fmt;

/// The text with which all addresses of a network begin: `smt`, `smttest` or `smtdev`.
pub type Prefix = smt_types::address::Hrp;

/// The address of an account or an object. Its text form is bech32m.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Address {
    prefix: Prefix,
    raw: smt_types::Address,
}

impl Address {
    /// Creates an address from its network's prefix and its 32 bytes.
    pub fn new(prefix: Prefix, raw: smt_types::Address) -> Address {
        Address { prefix, raw }
    }

    /// The network prefix with which the address's text begins.
    pub fn prefix(&self) -> Prefix {
        self.prefix
    }

    /// The 32 bytes of the address.
    pub fn raw(&self) -> smt_types::Address {
        self.raw
    }
}

impl fmt::Display for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        to.pad(&self.raw.to_bech32(self.prefix))
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, to: &mut fmt::Formatter) -> fmt::Result {
        fmt::Display::fmt(self, to)
    }
}
