//! Addresses of accounts and of shards, their text forms, and the rule that assigns each account to
//! a shard.
//!
//! An account's address is a number of 256 bits. Dividing it by 2²⁵⁶ gives a fraction between 0 and
//! 1, whose digits in base 3 are the account's *key path*. So the first n trits have the value
//! floor(address · 3ⁿ / 2²⁵⁶). A shard holds the accounts whose key paths begin with its
//! [`ShardAddress`]. For example, shard `0` holds the lowest third of all addresses.
//!
//! The address of a shared object has a special form, so that the ledger can tell from the address
//! alone that a program has to receive a payment. Looking the object up would not work, because a
//! cut can contain a payment to an object before any cut contains the object's creation. The
//! special form leaves only 128 bits for the hash.

use crate::codec::invalid;
use bech32::primitives::decode::{CheckedHrpstring, CheckedHrpstringError};
use bech32::{Bech32m, Hrp as Prefix};
use borsh::{BorshDeserialize, BorshSerialize};
use std::fmt;
use std::io::Read;
use std::ops::Range;
use std::str::FromStr;

/// Why a text is not an account's address or a [`ShardAddress`]. The error never quotes a refused
/// address, because the text may be a secret that was pasted in the wrong place.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum AddressError {
    /// The text does not have the form prefix, `1`, data.
    #[error("not an address: {0}")]
    Form(&'static str),
    /// The prefix is unknown: the text is an address of another ledger, or no address at all.
    #[error("an address begins with \"smt1\", \"smttest1\" or \"smtdev1\"")]
    Prefix,
    /// The checksum does not match, so the address is mistyped.
    #[error("address is mistyped: its checksum does not fit")]
    Checksum,
    /// The wrong number of bytes.
    #[error("address has {got} characters of data, wanted {want}")]
    Length {
        /// Characters of data found.
        got: usize,
        /// Characters of data that 32 bytes take.
        want: usize,
    },
    /// The four bits after the 32 bytes are not 0.
    #[error("address does not end in zero bits")]
    SpareBits,
    /// The text is not a list of at most 9 trits separated by dots.
    #[error("not a shard word: {0:?}")]
    ShardWord(String),
}

/// The human-readable prefix of a bech32m address, which identifies the kind of network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Hrp {
    /// `smt`: production networks, whose money has real value.
    Main,
    /// `smttest`: test networks.
    Test,
    /// `smtdev`: development networks.
    Dev,
}

impl Hrp {
    /// All prefixes.
    pub const ALL: [Hrp; 3] = [Hrp::Main, Hrp::Test, Hrp::Dev];

    /// Parses a prefix, which must be in lower case.
    #[must_use]
    pub fn parse(text: &str) -> Option<Hrp> {
        Hrp::ALL.into_iter().find(|hrp| hrp.as_str() == text)
    }

    /// Returns the prefix as it is written.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Hrp::Main => "smt",
            Hrp::Test => "smttest",
            Hrp::Dev => "smtdev",
        }
    }
}

/// The number of data characters in a text address: 32 bytes in groups of 5 bits.
const DATA_CHARACTERS: usize = 52;

/// An account: the hash of its owner's key, or the address of a shared object.
#[derive(Clone, Copy, PartialEq, Eq, Default, BorshSerialize, BorshDeserialize)]
pub struct Address(pub [u8; 32]);

crate::hash::map_key!(Address);

impl Address {
    /// Turns `hash` into the address of an object, which is the hash's first 16 bytes followed by
    /// their bitwise complement. Finding a key whose address has this form takes 2¹²⁸ hashes, so no
    /// key can spend from it.
    #[must_use]
    pub fn of_object(mut hash: [u8; 32]) -> Address {
        let (first, second) = hash.split_at_mut(16);
        second.iter_mut().zip(first).for_each(|(second, first)| *second = !*first);
        Address(hash)
    }

    /// Returns whether this address has the form of an object's address. The object need not exist.
    #[must_use]
    pub fn is_object(&self) -> bool {
        let (first, second) = crate::hash::halves(&self.0);
        first == !second
    }

    /// Returns the address's *family*: the first nine trits of its key path. Objects of one family
    /// share a shard, however large the network is.
    #[must_use]
    pub fn family(&self) -> ShardAddress {
        self.shard(ShardAddress::MAX_LEVEL)
    }

    /// Returns the text form: bech32m, lower case.
    #[must_use]
    pub fn to_bech32(&self, hrp: Hrp) -> String {
        let text = bech32::encode_lower::<Bech32m>(Prefix::parse_unchecked(hrp.as_str()), &self.0);
        text.expect("prefix and 32 bytes are far below bech32m's length limit")
    }

    /// Parses the text form of an address, which must be all lower case or all upper case.
    ///
    /// # Errors
    /// The first [`AddressError`] found. The checks run in this order: prefix, form, checksum,
    /// length, spare bits.
    pub fn parse(text: &str) -> Result<(Hrp, Address), AddressError> {
        let prefix = text.rsplit_once('1').map(|(prefix, _)| prefix.to_ascii_lowercase());
        let prefix = prefix.ok_or(AddressError::Form("no separator \"1\""))?;
        let hrp = Hrp::parse(&prefix).ok_or(AddressError::Prefix)?;
        let checked = CheckedHrpstring::new::<Bech32m>(text).map_err(|e| match e {
            CheckedHrpstringError::Checksum(_) => AddressError::Checksum,
            _ => AddressError::Form(
                "it is too long, mixes upper and lower case, or has a character that no address \
                 has",
            ),
        })?;
        let got = checked.data_part_ascii_no_checksum().len();
        if got != DATA_CHARACTERS {
            return Err(AddressError::Length { got, want: DATA_CHARACTERS });
        }
        let mut bytes = [0; 32];
        for (byte, read) in bytes.iter_mut().zip(checked.byte_iter()) {
            *byte = read;
        }
        let address = Address(bytes);
        // 52 characters hold 260 bits. The four spare bits must be 0, or each address would have 16
        // text forms.
        if address.to_bech32(hrp).eq_ignore_ascii_case(text) {
            Ok((hrp, address))
        } else {
            Err(AddressError::SpareBits)
        }
    }

    /// Returns the shard that holds this account in a network of 3^`level` shards. Its word is the
    /// first `level` trits of the account's key path. A level above 9 counts as 9.
    #[must_use]
    #[inline]
    pub fn shard(&self, level: u8) -> ShardAddress {
        if level == 0 {
            return ShardAddress { level, index: 0 };
        }
        let level = level.min(ShardAddress::MAX_LEVEL);
        let count = ShardAddress::count(level);
        // Multiply by 3^level, 64 bits at a time. The final carry is the integer part of address ·
        // 3^level / 2²⁵⁶, which is the shard's index.
        let mut carry = 0u128;
        for limb in self.0.as_chunks::<8>().0.iter().rev() {
            // This cannot overflow: count ≤ 3⁹ and carry < count, so the result is below 2^64 · 3⁹.
            carry = u128::from(u64::from_be_bytes(*limb))
                .saturating_mul(count.into())
                .saturating_add(carry)
                >> 64;
        }
        ShardAddress { level, index: u32::try_from(carry).unwrap_or(u32::MAX) }
    }
}

impl fmt::Debug for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for byte in self.0.iter().take(4) {
            write!(f, "{byte:02x}")?;
        }
        f.write_str("…")
    }
}

/// The address of a shard or of a triangle of shards. It is a *word* of up to 9 trits (digits in
/// base 3), written like `0.2.1`, whose length is its *level*. The empty word is written `root`.
///
/// Ordered by level, then as a number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, BorshSerialize)]
pub struct ShardAddress {
    level: u8,
    index: u32,
}

impl ShardAddress {
    /// The maximum number of trits in a word.
    pub const MAX_LEVEL: u8 = 9;

    /// The empty word, which names the whole network. In a network with one shard, it also names
    /// that shard.
    pub const ROOT: ShardAddress = ShardAddress { level: 0, index: 0 };

    /// Returns the word of `level` trits whose value is `index`, or `None` if either is out of
    /// range.
    #[must_use]
    pub const fn new(level: u8, index: u32) -> Option<ShardAddress> {
        if level <= Self::MAX_LEVEL && index < Self::count(level) {
            Some(ShardAddress { level, index })
        } else {
            None
        }
    }

    /// Returns the number of words of `level` trits, which is 3^level. A level above 9 counts as 9.
    #[must_use]
    pub const fn count(level: u8) -> u32 {
        // Constants are used instead of `pow`, which would be one more operation that could
        // overflow.
        match level {
            0 => 1,
            1 => 3,
            2 => 9,
            3 => 27,
            4 => 81,
            5 => 243,
            6 => 729,
            7 => 2_187,
            8 => 6_561,
            _ => 19_683,
        }
    }

    /// Returns all words of `level` (at most 9), in order.
    pub fn all(level: u8) -> impl Iterator<Item = ShardAddress> {
        let level = level.min(Self::MAX_LEVEL);
        (0..Self::count(level)).map(move |index| ShardAddress { level, index })
    }

    /// Returns the indices of the words of `level` trits that begin with this word. The range is
    /// empty if this word has more than `level` trits.
    #[must_use]
    pub fn indices(self, level: u8) -> Range<usize> {
        let count = level.checked_sub(self.level).map_or(0, Self::count) as usize;
        let first = count.saturating_mul(self.index as usize);
        first..first.saturating_add(count)
    }

    /// Returns the words of `level` trits that begin with this word, in order. These are the shards
    /// inside a triangle.
    pub fn shards(self, level: u8) -> impl Iterator<Item = ShardAddress> {
        self.indices(level)
            .filter_map(move |index| ShardAddress::new(level, u32::try_from(index).ok()?))
    }

    /// Draws from `candidates` until it has found an address in every shard of `level`. Returns the
    /// value that came with the first address in each shard, in shard order.
    ///
    /// For n shards this takes about n · ln n random candidates, whereas a separate search for each
    /// shard would take n².
    pub fn first_of_each<T>(
        level: u8,
        mut candidates: impl Iterator<Item = (Address, T)>,
    ) -> Vec<T> {
        let (mut found, count) = (std::collections::BTreeMap::new(), Self::all(level).count());
        while found.len() < count
            && let Some((address, candidate)) = candidates.next()
        {
            found.entry(address.shard(level)).or_insert(candidate);
        }
        found.into_values().collect()
    }

    /// Returns the number of trits.
    #[must_use]
    pub const fn level(&self) -> u8 {
        self.level
    }

    /// Returns the word's value in base 3, below 3^level.
    #[must_use]
    pub const fn index(&self) -> u32 {
        self.index
    }

    /// Returns trit `i`, where trit 0 is the most significant, or `None` if `i` is `level` or more.
    #[must_use]
    pub fn trit(&self, i: u8) -> Option<u8> {
        let below = self.level.checked_sub(i)?.checked_sub(1)?;
        let trit = self.index.checked_div(Self::count(below))?.checked_rem(3)?;
        u8::try_from(trit).ok()
    }

    /// Returns the word without its last trit, or `None` at the root.
    #[must_use]
    pub fn parent(&self) -> Option<ShardAddress> {
        Some(ShardAddress { level: self.level.checked_sub(1)?, index: self.index / 3 })
    }

    /// Returns this word with `trit` appended, or `None` if `trit` is above 2 or the word already
    /// has 9 trits.
    #[must_use]
    pub fn child(&self, trit: u8) -> Option<ShardAddress> {
        if trit > 2 {
            return None;
        }
        let index = self.index.checked_mul(3)?.checked_add(u32::from(trit))?;
        ShardAddress::new(self.level.checked_add(1)?, index)
    }

    /// Returns the other two children of the parent, in order, or `None` at the root.
    #[must_use]
    pub fn siblings(&self) -> Option<[ShardAddress; 2]> {
        let parent = self.parent()?;
        let (first, second) = match self.index % 3 {
            0 => (1, 2),
            1 => (0, 2),
            _ => (0, 1),
        };
        Some([parent.child(first)?, parent.child(second)?])
    }

    /// Returns the first `level` trits, or `None` if the word is shorter.
    #[must_use]
    pub fn prefix(&self, level: u8) -> Option<ShardAddress> {
        let dropped = self.level.checked_sub(level)?;
        Some(ShardAddress { level, index: self.index.checked_div(Self::count(dropped))? })
    }

    /// Returns whether `address` belongs to this shard, that is, whether this word is a prefix of
    /// its key path.
    #[must_use]
    #[inline]
    pub fn contains(&self, address: &Address) -> bool {
        address.shard(self.level) == *self
    }
}

impl BorshDeserialize for ShardAddress {
    fn deserialize_reader<R: Read>(reader: &mut R) -> std::io::Result<Self> {
        let level = u8::deserialize_reader(reader)?;
        let index = u32::deserialize_reader(reader)?;
        ShardAddress::new(level, index).ok_or_else(|| invalid("shard address"))
    }
}

impl fmt::Display for ShardAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.level == 0 {
            return f.write_str("root");
        }
        for (i, trit) in (0..self.level).filter_map(|i| self.trit(i)).enumerate() {
            write!(f, "{}{trit}", if i == 0 { "" } else { "." })?;
        }
        Ok(())
    }
}

impl fmt::Debug for ShardAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for ShardAddress {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if text == "root" {
            return Ok(ShardAddress::ROOT);
        }
        let mut word = ShardAddress::ROOT;
        for part in text.split('.') {
            let trit = match part {
                "0" => 0,
                "1" => 1,
                "2" => 2,
                // 3 is not a trit, so `child` rejects it below.
                _ => 3,
            };
            let wrong = || AddressError::ShardWord(text.chars().take(32).collect());
            word = word.child(trit).ok_or_else(wrong)?;
        }
        Ok(word)
    }
}

#[cfg(test)]
mod tests;
