//! Which of a run's generators this one is, and which accounts it has.

use std::str::FromStr;

use serde::{Deserialize, Serialize};

/// Most generators of a run.
pub const PARTS_MAX: u32 = 32;

/// Generator `number` of `of`, counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part {
    /// Which one it is.
    pub number: u32,
    /// How many there are.
    pub of: u32,
}

impl Part {
    /// Its number, counted from 0.
    pub fn offset(self) -> u32 {
        self.number.saturating_sub(1)
    }

    /// The index that its own account `index` has among those of all generators. They take turns,
    /// so any number of them uses the same accounts.
    pub fn account(self, index: u32) -> u32 {
        index.saturating_mul(self.of).saturating_add(self.offset())
    }
}

impl FromStr for Part {
    type Err = String;

    fn from_str(text: &str) -> Result<Part, String> {
        let part = text
            .split_once('/')
            .and_then(|(i, n)| Some(Part { number: i.parse().ok()?, of: n.parse().ok()? }));
        part.filter(|part| (1..=part.of).contains(&part.number) && part.of <= PARTS_MAX).ok_or_else(
            || format!("expected I/N such as 1/2, with I from 1 to N, and N at most {PARTS_MAX}"),
        )
    }
}
