//! One run of several generators: which accounts each has, and how they start together.
//! [`merge`](crate::report::merge) joins their results.

use std::str::FromStr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use smt_types::Address;

use super::accounts::Accounts;
use super::progress::Progress;
use crate::network::target::Target;

/// Most generators of a run.
pub const PARTS_MAX: u32 = 32;
/// Longest wait for the other generators.
const PATIENCE: Duration = Duration::from_secs(300);
/// Time between two looks at them.
const LOOK: Duration = Duration::from_millis(50);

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

/// The other generators of a run.
#[derive(Debug)]
pub struct Peers<'a> {
    /// The network.
    pub target: &'a Target,
    /// The number and the first account of each.
    pub others: Vec<(u32, Address)>,
}

impl Peers<'_> {
    /// Returns when all generators are ready, within a few round trips of the others.
    ///
    /// They signal through the ledger, so they need no connection to each other. Each notes the
    /// seqs of the others' first accounts, and then pays once from its own. It pays again whenever
    /// it sees a new one move, because that one may have come too late for the first signal.
    ///
    /// # Errors
    /// A generator does not come in time.
    pub fn meet(&self, accounts: &mut Accounts, progress: &mut Progress) -> Result<()> {
        let seq = |address: &Address| self.target.account(address).map(|held| held.seq);
        let noted =
            self.others.iter().map(|(number, address)| Ok((*number, address, seq(address)?)));
        let (mut absent, mut is_due, began) =
            (noted.collect::<Result<Vec<_>>>()?, true, Instant::now());
        loop {
            if is_due {
                let (signal, _) = accounts.next_payment(0).context("there is no account")?;
                self.target.submit(&[signal]).context("signalling to the other generators")?;
                accounts.settle(0);
            }
            let Some((number, ..)) = absent.first() else { return Ok(()) };
            ensure!(
                began.elapsed() < PATIENCE,
                "part {number} was not ready within {} s. Start all parts at once, with the same \
                 key and flags",
                PATIENCE.as_secs()
            );
            let (before, all) = (absent.len(), self.others.len());
            progress.advance("waiting for other generators", all.saturating_sub(before), all)?;
            std::thread::sleep(LOOK);
            absent.retain(|(_, address, noted)| !seq(address).is_ok_and(|seq| seq > *noted));
            is_due = absent.len() < before;
        }
    }
}
