//! The name and decimals of a network's money. They only affect how amounts are shown: the protocol
//! counts base units.

use crate::Bounded;
use crate::codec::invalid;
use borsh::{BorshDeserialize, BorshSerialize};
use std::str::FromStr;
use std::{fmt, io};

const NAME_MAX: usize = 12;

/// The maximum number of decimals. With 19 decimals, two whole coins would already overflow a
/// 64-bit amount.
const DECIMALS_MAX: u8 = 18;

const RULE: &str =
    "a currency is NAME:DECIMALS, such as GOLD:6, with 1 to 12 ASCII letters and 0 to 18 decimals";

/// The name and decimals of a network's money. As text it is written `NAME:DECIMALS`. Its binary
/// encoding is the name as a string, followed by one byte for the decimals.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Currency {
    /// The name in ASCII, padded with zeros.
    name: [u8; NAME_MAX],
    decimals: u8,
}

impl Currency {
    /// Validates a name and its decimals. A name may have only letters, so that it cannot be
    /// mistaken for part of the amount that is printed before it.
    fn new(letters: &[u8], decimals: u8) -> Option<Currency> {
        let mut name = [0; NAME_MAX];
        name.get_mut(..letters.len())?.copy_from_slice(letters);
        let is_valid = !letters.is_empty()
            && letters.iter().all(u8::is_ascii_alphabetic)
            && decimals <= DECIMALS_MAX;
        is_valid.then_some(Currency { name, decimals })
    }

    /// Returns the name of one coin.
    #[must_use]
    pub fn name(&self) -> &str {
        str::from_utf8(&self.name).unwrap_or_default().trim_end_matches('\0')
    }

    /// Returns the number of decimals: one coin is 10^decimals base units.
    #[must_use]
    pub fn decimals(&self) -> u8 {
        self.decimals
    }
}

impl FromStr for Currency {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Currency, &'static str> {
        let (name, decimals) = text.split_once(':').ok_or(RULE)?;
        decimals
            .parse()
            .ok()
            .and_then(|decimals| Currency::new(name.as_bytes(), decimals))
            .ok_or(RULE)
    }
}

impl fmt::Display for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}", self.name(), self.decimals)
    }
}

impl BorshSerialize for Currency {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        (self.name(), self.decimals).serialize(writer)
    }
}

impl BorshDeserialize for Currency {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Currency> {
        let (name, decimals) = <(Bounded<u8, NAME_MAX>, u8)>::deserialize_reader(reader)?;
        Currency::new(&name, decimals).ok_or_else(|| invalid(RULE))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_currency_has_a_plain_name_and_few_decimals() {
        for good in ["GOLD:6", "x:0", "TwelveLetter:18"] {
            assert_eq!(good.parse::<Currency>().unwrap().to_string(), good);
        }
        for bad in [
            "",
            "GOLD",
            ":6",
            "GOLD:19",
            "GOLD:-1",
            "00:2",
            "A B:2",
            "A\0:2",
            "Ö:2",
            "ThirteenChars:2",
        ] {
            assert_eq!(bad.parse::<Currency>(), Err(RULE), "{bad:?}");
        }
    }
}
