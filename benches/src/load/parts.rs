//! How the generators of one run start together.
//! [`merge`](crate::report::merge) joins their results.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use smt_types::Address;

use super::accounts::Accounts;
use super::progress::Progress;
use crate::network::target::Target;

/// Longest wait for the other generators.
const PATIENCE: Duration = Duration::from_secs(300);
/// Time between two looks at them.
const LOOK: Duration = Duration::from_millis(50);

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
