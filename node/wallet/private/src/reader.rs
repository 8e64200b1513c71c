//! Keeps the wallet's verified copy of the shielded pool's [`Log`].
//!
//! That log is data in the pool's object, and is distinct from the shard's log of operations. The
//! wallet reads all of it to find the user's notes and the outcomes of the user's transfers.
//!
//! The endpoint is not trusted, so the entries are verified against the log's [`Head`] in [signed
//! state](crate::node::Signed).

use crate::node::{Node, not_shown, stale};
use crate::pool::NetworkPool;
use smt_api::schema::ReadMode;
use smt_base::output::{Exit, Failure, say};
use smt_base::version::{Format, optional};
use smt_ledger::objects::TIME_KEY;
use smt_pool::{Data as _, ENTRIES, Entry, Head, Log, Pool, Status, Transfer};
use smt_wallet::ids::unsettled;
use std::path::PathBuf;
use std::time::{Duration, Instant};

const FORMAT: Format = Format::new("copy of a pool's log", 1).up_to(usize::MAX);

const PROGRESS: Duration = Duration::from_secs(2);

/// The minimum number of recent entries that a command fetches, even if the wallet already has
/// them. `first_to_fetch` explains why.
const FETCHED_MIN: usize = 512;

const OLDER: &str = "is older than one that this wallet has seen";

pub(crate) fn open_for_payment<'a>(
    node: &'a Node,
    pool: &'a NetworkPool,
) -> Result<(Pool, Reader<'a>), Failure> {
    let opened = Reader::open(node, pool).and_then(|reader| Ok((pool.priced(node)?, reader)));
    // Mark any error as not final, because an earlier command may have sent the same payment.
    opened.map_err(unsettled)
}

/// Returns the index from which to fetch, when the wallet has `stored` of the log's `all` entries.
///
/// The wallet's copy often ends with the user's own entry, so requesting exactly the next entry
/// would identify the user. Instead, the log is divided into blocks whose length is a power of two
/// and at least the number of missing entries. The request starts at the last complete block. So
/// the endpoint learns only roughly how far behind the wallet is.
fn first_to_fetch(stored: usize, all: usize) -> usize {
    let block = all.saturating_sub(stored).max(FETCHED_MIN).next_power_of_two();
    all.saturating_sub(all.checked_rem(block).unwrap_or(0)).saturating_sub(block)
}

#[derive(Clone, Debug)]
pub(crate) struct State {
    pub(crate) head: Head,
    /// The time of the signed state, in microseconds since 1970.
    pub(crate) time_us: u64,
    /// The time of the shard's log of operations, in microseconds. A call that the head does not
    /// cover yet can only run at this time or later, so this time decides whether a transfer has
    /// expired. It does not advance while the shard is idle.
    log_time_us: u64,
}

/// A pool's whole log, up to a signed head. The wallet keeps a copy, and never accepts an older
/// head.
pub(crate) struct Reader<'a> {
    source: Source<'a>,
    pub(crate) state: State,
    pub(crate) log: Log,
    /// How many entries the wallet's copy had when the command began.
    stored: usize,
}

impl<'a> Reader<'a> {
    /// Loads the wallet's copy of the log and brings it up to date.
    ///
    /// If the node has entries that are not signed yet, this waits for them, so that a payee sees a
    /// payment as soon as its payer does.
    pub(crate) fn open(node: &'a Node, pool: &'a NetworkPool) -> Result<Reader<'a>, Failure> {
        let source = Source { node, pool };
        let stored = optional(FORMAT.read(&source.path()))?;
        let mut stored =
            stored.and_then(|bytes| Vec::<Entry>::from_bytes(&bytes).ok()).unwrap_or_default();
        // Accept a head of any length for now, as the end of this function explains.
        let (seen, state) = (stored.len(), node.retry(|| source.state(0))?);
        stored.truncate(first_to_fetch(seen, state.head.entries as usize));
        let log = match source.extend(&stored, &state.head, seen) {
            // The wallet's copy may be the cause of the failure, so fetch the whole log.
            Err(failure) if failure.exit == Exit::Failed && !stored.is_empty() => {
                source.extend(&[], &state.head, 0)?
            }
            log => log?,
        };
        // Request the entries beyond the signed head. `ReadMode::Confirmed` is a linearizable read,
        // which also advances the time of the shard's log. So the next signed state shows which
        // transfers have expired, even if the shard is otherwise idle.
        let unsigned = source.page(state.head.entries, Some(ReadMode::Confirmed))?;
        let (known, mut reader) = (
            log.entries().len().saturating_add(unsigned.len()),
            Reader { source, state, log, stored: seen },
        );
        if !unsigned.is_empty() {
            node.retry(|| {
                reader.refresh()?;
                if reader.log.entries().len() < known {
                    Err(not_shown("the pool's newest entries"))
                } else {
                    Ok(())
                }
            })?;
        }
        // Refuse a head that is older than the wallet's copy of the log, but only here at the end,
        // and without a retry. If the wallet refused at once or retried, an endpoint could offer
        // one old head after another and watch which of them the wallet refuses. That would reveal
        // where the copy ends, and so identify the user.
        if reader.log.entries().len() < seen { Err(stale(OLDER)) } else { Ok(reader) }
    }

    pub(crate) fn refresh(&mut self) -> Result<(), Failure> {
        let seen = self.log.entries().len();
        let state = self.source.state(seen)?;
        if state.head.digest != self.state.head.digest {
            self.log =
                self.source.extend(self.log.entries(), &state.head, seen.max(self.stored))?;
        }
        self.state = state;
        Ok(())
    }

    pub(crate) fn status(&self, transfer: &Transfer) -> Status {
        self.log.status(transfer, self.state.log_time_us / 1_000)
    }
}

struct Source<'a> {
    node: &'a Node,
    pool: &'a NetworkPool,
}

impl Source<'_> {
    fn path(&self) -> PathBuf {
        self.node.dir().join("log")
    }

    /// Reads the pool's head and the time from signed state. Fails if the head covers fewer entries
    /// than the `seen` entries that the wallet already knows.
    fn state(&self, seen: usize) -> Result<State, Failure> {
        // Read the time before the head. In the opposite order, a transfer could run between the
        // two reads and be mistaken for an expired one.
        let log_time_us = self.node.shard_counter(TIME_KEY)?;
        let (head, time_us) = self.pool.head(self.node)?;
        if (head.entries as usize) < seen {
            return Err(stale(OLDER));
        }
        Ok(State { head, time_us, log_time_us })
    }

    /// Fetches the entries between `known` and `head`, verifies the whole log, and saves it if it
    /// has more than `stored` entries.
    fn extend(&self, known: &[Entry], head: &Head, stored: usize) -> Result<Log, Failure> {
        let (mut entries, mut reported) = (known.to_vec(), Instant::now());
        while let Some(from) = u32::try_from(entries.len()).ok().filter(|from| *from < head.entries)
        {
            if reported.elapsed() > PROGRESS {
                say(&format!("fetched {from} of the pool's {} entries", head.entries));
                reported = Instant::now();
            }
            let text =
                "the node does not send all entries of the pool; use another node (--rpc URL)";
            let withheld = || Failure::text(Exit::Unfinished, "incomplete_log", text);
            let fetch = || {
                Some(self.page(from, None)?).filter(|page| !page.is_empty()).ok_or_else(withheld)
            };
            entries.extend(self.node.retry(fetch)?);
        }
        let log = Log::new(entries, head).map_err(|_| false_log())?;
        if log.entries().len() > stored {
            FORMAT.replace(&self.path(), &log.entries().to_vec().to_bytes())?;
        }
        Ok(log)
    }

    fn page(&self, from: u32, read: Option<ReadMode>) -> Result<Vec<Entry>, Failure> {
        Vec::<Entry>::from_bytes(&self.node.read(&self.pool.address, ENTRIES, from, read)?)
            .map_err(|_| false_log())
    }
}

fn false_log() -> Failure {
    let text = "the node has sent other entries of the pool than its committee has signed; use \
                another node (--rpc URL)";
    Failure::text(Exit::Failed, "false_log", text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wallet_fetches_what_it_lacks_from_one_of_few_places() {
        for all in [0, 1, 511, 1_023, 1_024, 5_000, 200_000] {
            let firsts: Vec<usize> = (0..=all).map(|stored| first_to_fetch(stored, all)).collect();
            for (stored, first) in firsts.iter().enumerate() {
                assert!(
                    *first <= stored && all - first <= 4 * (all - stored).max(FETCHED_MIN),
                    "{stored} of {all}"
                );
            }
            // Each request is also that of many wallets whose copies end elsewhere, unless it asks
            // for everything.
            assert!(
                firsts
                    .chunk_by(|a, b| a == b)
                    .all(|same| same[0] == 0 || same.len() >= FETCHED_MIN)
            );
        }
    }
}
