//! The validated name of a node operator or a network, as used in the files that found a network.

use serde::{Deserialize, Serialize};
use std::fmt;
use std::str::FromStr;

/// The name of an operator or a network. It consists of lowercase letters, digits and hyphens, so
/// it is safe to use in a file name and to print on a terminal.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Name(String);

impl FromStr for Name {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Name, Self::Err> {
        let is_allowed =
            |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || byte == b'-';
        if (1..=32).contains(&text.len()) && text.bytes().all(is_allowed) && !text.starts_with('-')
        {
            return Ok(Name(text.to_owned()));
        }
        Err("a name has 1 to 32 lowercase letters, digits and hyphens, and does not begin with a \
             hyphen")
    }
}

impl TryFrom<String> for Name {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Name, Self::Error> {
        text.parse()
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Name {
    /// Returns the key file name of this operator's replica at `index`, such as `NAME-1.key` for
    /// the first.
    #[must_use]
    pub fn key_file(&self, index: usize) -> String {
        format!("{self}-{}.key", index.saturating_add(1))
    }
}
