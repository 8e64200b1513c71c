//! The three kinds of network: for real money (a *network of value*), for tests, and for
//! development.
//!
//! | kind | replicas' keys | money | addresses | numbers |
//! | --- | --- | --- | --- | --- |
//! | value | secret | real | `smt1…` | 1 to 2³⁰ − 1 |
//! | test | secret | worthless | `smttest1…` | 2³⁰ to 2³¹ − 1 |
//! | development | known to everybody | worthless | `smtdev1…` | from 2³¹ |
//!
//! A signed payment or operation identifies its network only by the network's number. Each kind has
//! its own range of numbers, so nothing that a user signs on a test network is valid on a network
//! of value.

use crate::NetworkId;
use crate::address::Hrp;
use std::fmt;
use std::ops::RangeInclusive;
use std::str::FromStr;

/// The kind of a network, which tells whether its keys are secret and whether its money is real.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum NetworkKind {
    /// Anybody can derive the network's keys.
    Development,
    /// The network's keys are secret, and its money is worthless.
    Test,
    /// The network's keys are secret, and its money is real.
    Value,
}

/// The error for a string that is not the name of a [`NetworkKind`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the kind of a network is \"development\", \"test\" or \"value\"")]
pub struct UnknownKind;

impl NetworkKind {
    /// All kinds.
    pub const ALL: [NetworkKind; 3] =
        [NetworkKind::Development, NetworkKind::Test, NetworkKind::Value];

    /// Returns the kind's name in files, flags and JSON.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            NetworkKind::Development => "development",
            NetworkKind::Test => "test",
            NetworkKind::Value => "value",
        }
    }

    /// Returns the prefix of text addresses on this kind of network.
    #[must_use]
    pub const fn hrp(self) -> Hrp {
        match self {
            NetworkKind::Development => Hrp::Dev,
            NetworkKind::Test => Hrp::Test,
            NetworkKind::Value => Hrp::Main,
        }
    }

    /// Returns the range of network numbers that is reserved for this kind.
    #[must_use]
    pub const fn numbers(self) -> RangeInclusive<u32> {
        match self {
            NetworkKind::Value => 1..=0x3fff_ffff,
            NetworkKind::Test => 0x4000_0000..=0x7fff_ffff,
            NetworkKind::Development => 0x8000_0000..=u32::MAX,
        }
    }

    /// Returns the kind whose range contains `network`. The number 0 is in no range and counts as a
    /// network of value, which is the most cautious assumption.
    #[must_use]
    pub fn of_number(network: NetworkId) -> NetworkKind {
        NetworkKind::ALL
            .into_iter()
            .find(|kind| kind.numbers().contains(&network.0))
            .unwrap_or(NetworkKind::Value)
    }

    /// Maps `bits`, which are random or from a hash, to a network number in this kind's range.
    #[must_use]
    pub fn number_from(self, bits: u32) -> NetworkId {
        // The last number of each range has the form 2ⁿ − 1, so it serves as a mask. The first
        // number is a power of two, so setting its bit lifts a result that is too small into the
        // range.
        let (first, last) = self.numbers().into_inner();
        let bits = bits & last;
        NetworkId(if bits < first { bits | first } else { bits })
    }
}

impl fmt::Display for NetworkKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.as_str())
    }
}

impl FromStr for NetworkKind {
    type Err = UnknownKind;

    fn from_str(text: &str) -> Result<NetworkKind, UnknownKind> {
        NetworkKind::ALL.into_iter().find(|kind| kind.as_str() == text).ok_or(UnknownKind)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::genesis::GenesisError;
    use crate::{Bounded, Canonical as _, Genesis, Purpose};

    #[test]
    fn name_prefix_and_number_each_tell_the_kind() {
        for kind in NetworkKind::ALL {
            assert_eq!(kind.to_string().parse(), Ok(kind));
            assert!(
                NetworkKind::ALL.iter().all(|other| *other == kind || other.hrp() != kind.hrp())
            );
            for bits in
                [0, 1, 0x3fff_ffff, 0x4000_0000, 0x7fff_ffff, 0x8000_0000, 0xc000_0000, u32::MAX]
            {
                let number = kind.number_from(bits);
                assert!(kind.numbers().contains(&number.0), "{kind} {bits}");
                assert_eq!(NetworkKind::of_number(number), kind);
            }
        }
    }

    #[test]
    fn a_test_network_shares_its_number_with_no_other_kind() {
        let committees = Bounded::truncated(vec![Bounded::default()]);
        let base = Genesis::development(NetworkId(7), 0, committees, Bounded::default());
        let test = NetworkKind::Test.number_from(7);
        let with = |network, purpose| Genesis { network, purpose, ..base.clone() };
        let good = with(test, Purpose::Test(None));
        assert_eq!((good.check_shape(), good.hrp()), (Ok(()), Hrp::Test));
        assert_eq!(good.to_bytes().get(9..11), Some([3, 0].as_slice()));
        for bad in [
            with(NetworkId(7), Purpose::Test(None)),
            with(NetworkId(u32::MAX), Purpose::Test(None)),
            with(test, Purpose::Value),
            with(test, Purpose::Development),
        ] {
            assert_eq!(
                bad.check_shape(),
                Err(GenesisError::Number { network: bad.network, kind: bad.kind() })
            );
        }
    }
}
