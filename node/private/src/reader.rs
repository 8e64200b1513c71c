//! Verifies a pool, and fetches its log.

use crate::choice::Chosen;
use crate::files;
use crate::node::{Node, not_shown, stale};
use smt_api::methods;
use smt_api::schema::{ObjectQuery, ReadObject};
use smt_api::wire::HexBytes;
use smt_base::output::{Exit, Failure, say};
use smt_ledger::objects::{Instance, MAX_VALUE_BYTES, object_key, registry_of};
use smt_pool::{Data, ENTRIES, Entry, HEAD_KEY, Head, Log, Pool, TERMS_KEY, Terms, entries_arguments};
use smt_types::Address;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// Time between two reports of progress.
const PROGRESS: Duration = Duration::from_secs(2);

/// The pool, if signed state shows that it is sealed, runs this wallet's program, and has the chosen key.
///
/// # Errors
/// `not_sealed`, `other_program`, `other_sponsor`, `other_key` or `wrong_network`; or the node shows no such state.
pub fn verify(node: &Node, chosen: &Chosen) -> Result<Pool, Failure> {
    let address = chosen.address;
    node.retry(|| check_instance(node, &address))?;
    let (terms, _): (Terms, _) = node.retry(|| signed(node, &address, TERMS_KEY))?;
    if terms.key != chosen.key.verifying {
        return Err(refused(
            "other_key",
            "it has another key, whose maker could empty it. --proving-key names the key that you trust",
        ));
    }
    if terms.network != node.network.hash().0 {
        return Err(refused("wrong_network", "it was created with the genesis hash of another network"));
    }
    Ok(Pool { address, terms, fee: node.network.fee() })
}

fn check_instance(node: &Node, pool: &Address) -> Result<(), Failure> {
    let other_program = || refused("other_program", "it runs another program than this wallet's");
    let registry = registry_of(pool.shard(node.network.genesis().level));
    let decode = |value: Vec<u8>| <Instance as smt_types::Canonical>::from_bytes(&value, MAX_VALUE_BYTES).ok();
    match node.signed(&registry, &object_key(pool))?.value.and_then(decode) {
        Some(instance) if instance.program != smt_pool::program_hash() => return Err(other_program()),
        Some(instance) if instance.ancestor.is_some() => {
            return Err(refused(
                "other_sponsor",
                "it uses the gas of the object that has created it, which could burn that gas",
            ));
        }
        Some(instance) if instance.is_sealed && instance.upgrade.is_none() => return Ok(()),
        _ => {}
    }
    // The node's word decides only whether the next cut is worth waiting for.
    let said = node.remote.call::<methods::GetObject>(&ObjectQuery { object: node.network.show(pool).into() })?;
    Err(if said.program != Some(smt_pool::program_hash().into()) {
        other_program()
    } else if said.sealed {
        not_shown("the pool as sealed")
    } else {
        refused("not_sealed", "it is not sealed, so its owner could take the money")
    })
}

/// The chosen pool and its log, for a command that pays.
pub(crate) fn open_for_payment<'a>(node: &'a Node, chosen: &Chosen) -> Result<(Pool, Reader<'a>), Failure> {
    let opened = verify(node, chosen).and_then(|pool| Reader::open(node, &pool).map(|reader| (pool, reader)));
    opened.map_err(before_payment)
}

/// An endpoint can make the preparation of a payment fail, so such a failure must not look like the end of an earlier payment.
pub(crate) fn before_payment(mut failure: Failure) -> Failure {
    failure.message.push_str("\nthis command has sent nothing, but an earlier one may have");
    failure.exit = Exit::Unfinished;
    failure
}

fn refused(kind: &str, why: &str) -> Failure {
    Failure::text(Exit::Failed, kind, format!("the pool is refused: {why}"))
}

/// A value that every pool has, and the time of its state.
fn signed<T: Data>(node: &Node, pool: &Address, key: &[u8]) -> Result<(T, u64), Failure> {
    let signed = node.signed(pool, key)?;
    let value = signed.value.and_then(|value| T::from_bytes(&value).ok());
    Ok((value.ok_or_else(|| not_shown("the pool"))?, signed.time_us))
}

/// A pool's whole log, up to a signed head. The wallet keeps a copy, so it fetches each entry once and never accepts an older head.
pub(crate) struct Reader<'a> {
    source: Source<'a>,
    pub(crate) head: Head,
    pub(crate) log: Log,
    /// The time of the head's state.
    pub(crate) time_us: u64,
}

impl<'a> Reader<'a> {
    /// If the node knows entries that are not signed yet, this waits for them. So a payee sees a payment as soon as its payer does.
    pub(crate) fn open(node: &'a Node, pool: &Pool) -> Result<Reader<'a>, Failure> {
        let source = Source { node, pool: pool.address };
        let stored = files::read(&source.path())?;
        let stored = stored.and_then(|bytes| Vec::<Entry>::from_bytes(&bytes).ok()).unwrap_or_default();
        let (head, time_us) = node.retry(|| source.head(stored.len()))?;
        let log = match source.extend(&stored, &head) {
            // The fault may be in the copy.
            Err(failure) if failure.exit == Exit::Failed && !stored.is_empty() => source.extend(&[], &head)?,
            log => log?,
        };
        let known = log.entries().len().saturating_add(source.page(head.entries)?.len());
        let mut reader = Reader { source, head, log, time_us };
        reader.wait_for("the pool's newest entries", |log| log.entries().len() >= known)?;
        Ok(reader)
    }

    /// Moves on to the newest signed head.
    pub(crate) fn refresh(&mut self) -> Result<(), Failure> {
        let (head, time_us) = self.source.head(self.log.entries().len())?;
        if head.digest != self.head.digest {
            self.log = self.source.extend(self.log.entries(), &head)?;
        }
        (self.head, self.time_us) = (head, time_us);
        Ok(())
    }

    pub(crate) fn wait_for(&mut self, what: &str, is_shown: impl Fn(&Log) -> bool) -> Result<(), Failure> {
        if is_shown(&self.log) {
            return Ok(());
        }
        self.source.node.retry(|| {
            self.refresh()?;
            if is_shown(&self.log) { Ok(()) } else { Err(not_shown(what)) }
        })
    }
}

struct Source<'a> {
    node: &'a Node,
    pool: Address,
}

impl Source<'_> {
    fn path(&self) -> PathBuf {
        self.node.pool_dir(&self.pool).join("log")
    }

    fn head(&self, seen: usize) -> Result<(Head, u64), Failure> {
        let (head, time_us): (Head, _) = signed(self.node, &self.pool, HEAD_KEY)?;
        if (head.entries as usize) < seen {
            return Err(stale("is older than one that this wallet has seen"));
        }
        Ok((head, time_us))
    }

    /// Fetches the entries between `known` and the head, verifies all, and stores them.
    fn extend(&self, known: &[Entry], head: &Head) -> Result<Log, Failure> {
        let (mut entries, mut reported) = (known.to_vec(), Instant::now());
        while let Some(from) = u32::try_from(entries.len()).ok().filter(|from| *from < head.entries) {
            if reported.elapsed() > PROGRESS {
                say(&format!("fetched {from} of the pool's {} entries", head.entries));
                reported = Instant::now();
            }
            let text = "the node does not send all entries of the pool; use another node (--rpc URL)";
            let withheld = || Failure::text(Exit::Unfinished, "incomplete_log", text);
            entries.extend(
                self.node.retry(|| Some(self.page(from)?).filter(|page| !page.is_empty()).ok_or_else(withheld))?,
            );
        }
        let log = Log::new(entries, head).map_err(|_| false_log())?;
        if log.entries().len() > known.len() {
            files::write(&self.path(), &log.entries().to_vec().to_bytes())?;
        }
        Ok(log)
    }

    fn page(&self, from: u32) -> Result<Vec<Entry>, Failure> {
        let (object, arguments) = (self.node.network.show(&self.pool).into(), HexBytes(entries_arguments(from)));
        let request = ReadObject { object, method: ENTRIES, arguments, read: None, after: None };
        let reply = self.node.retry(|| self.node.remote.call::<methods::ReadObject>(&request))?;
        Vec::<Entry>::from_bytes(&reply.answer.0).map_err(|_| false_log())
    }
}

fn false_log() -> Failure {
    let text =
        "the node has sent other entries of the pool than its committee has signed; use another node (--rpc URL)";
    Failure::text(Exit::Failed, "false_log", text)
}
