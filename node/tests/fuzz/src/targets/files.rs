//! Bytes from a disk.

use super::answer::{Answer, exact, text};
use crate::development::dev;
use crate::scratch::with_file;
use crate::simulated::{CHECKER, shape, state};
use smt_base::config::Layered;
use smt_consensus::config::{Config, Params};
use smt_consensus::{Column, Effects, Input, Ledger as _, Reader, Replica, Unreadable, stored};
use smt_daemon::run::settings::RunSettings;
use smt_genesis::operator::Operator;
use smt_genesis::{AddressBook, KeyFile};
use smt_ledger::ShardLedger;
use smt_replica::peers::{Identity, Records};
use smt_replica::sync::state::ShardState;
use smt_sim::keys::StandIn;
use smt_sim::store::Store;
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::proof::{HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES};
use smt_types::receipt::{MAX_RECEIPT_BYTES, Receipt};
use smt_types::verdict::{MAX_VERDICT_BYTES, Verdict};
use smt_types::{Epoch, Genesis};
use smt_wallet::keystore::Keystore;
use std::cell::OnceCell;
use std::path::Path;

/// An error with its causes, without the file's name.
fn chain(error: &(dyn std::error::Error + 'static)) -> String {
    let causes =
        std::iter::successors(Some(error), |error| error.source()).map(ToString::to_string);
    let all = causes.collect::<Vec<_>>().join(": ");
    all.split(' ').filter(|word| !word.contains('/')).collect::<Vec<_>>().join(" ")
}

pub(crate) fn receipt(bytes: &[u8]) -> Answer {
    let receipt: Receipt = exact(bytes, MAX_RECEIPT_BYTES)?;
    let committee = shape().network.committee(shape().shards[0]).unwrap();
    receipt.verify(committee, &CHECKER).map(|_| "final".to_owned()).map_err(text)
}

pub(crate) fn verdict(bytes: &[u8]) -> Answer {
    let verdict: Verdict = exact(bytes, MAX_VERDICT_BYTES)?;
    let committee = shape().network.committee(shape().shards[0]).unwrap();
    verdict.verify(committee, &CHECKER).map(|_| "signed".to_owned()).map_err(text)
}

/// Checks only the path to the record, because other targets cover the signatures of headers.
pub(crate) fn history_receipt(bytes: &[u8]) -> Answer {
    let receipt: HistoryReceipt = exact(bytes, MAX_HISTORY_RECEIPT_BYTES)?;
    receipt.check_path().map(|()| "recorded".to_owned()).map_err(text)
}

/// Skips the proofs of possession, which cost a millisecond each and are decoded by then.
pub(crate) fn genesis(bytes: &[u8]) -> Answer {
    let genesis: Genesis = exact(bytes, MAX_GENESIS_BYTES)?;
    genesis.check_shape().map(|()| "sound".to_owned()).map_err(text)
}

pub(crate) fn address_book(bytes: &[u8]) -> Answer {
    let book =
        with_file("network.toml", bytes, AddressBook::read).map_err(|error| chain(&error))?;
    let again = with_file("again.toml", book.to_toml().as_bytes(), AddressBook::read);
    assert!(again.is_ok_and(|again| again == book), "what is written is read back");
    Ok(format!("{} replicas", book.places.len()))
}

pub(crate) fn operator_file(bytes: &[u8]) -> Answer {
    let operator =
        with_file("ada.operator", bytes, Operator::read).map_err(|error| chain(&error))?;
    let again = with_file("again.operator", operator.to_toml().as_bytes(), Operator::read);
    assert!(again.is_ok_and(|again| again == operator), "what is written is read back");
    Ok(format!("{} replicas", operator.offers().len()))
}

pub(crate) fn module(bytes: &[u8]) -> Answer {
    // `add(5)` of the counter.
    let outcome = smt_ledger::objects::call_once(bytes, 2, &[0x81, 5]);
    outcome
        .map(|answer| format!("{} bytes", answer.len()))
        .map_err(|failure| format!("{:?} {}", failure.cause, failure.kind))
}

pub(crate) fn key_file(bytes: &[u8]) -> Answer {
    let keys = with_file("replica.key", bytes, KeyFile::read).map_err(|error| chain(&error))?;
    Ok(format!("development: {}", keys.development))
}

pub(crate) fn identity(bytes: &[u8]) -> Answer {
    let read = with_file("identity.key", bytes, |file| Identity::read(file.parent().unwrap()));
    read.map(|identity| format!("{}", identity.is_some())).map_err(|error| chain(&error))
}

pub(crate) fn settings(bytes: &[u8]) -> Answer {
    let load = |file: &Path| Layered::<RunSettings>::load(Some(file), Vec::new(), Vec::new());
    let layered = with_file("node.toml", bytes, load)
        .map_err(|error| chain(&error).chars().take(60).collect::<String>())?;
    let printed = layered.print(false);
    let again = with_file("again.toml", printed.as_bytes(), load);
    assert!(
        again.is_ok_and(|again| again.settings() == layered.settings()),
        "what is printed is read back"
    );
    Ok("read".to_owned())
}

pub(crate) fn snapshot(bytes: &[u8]) -> Answer {
    #[allow(clippy::result_large_err, reason = "one a run")]
    let read =
        with_file("snapshot", bytes, |file| ShardState::read(file, &shape().network, &CHECKER));
    read.map(|state| format!("{} accounts", state.ledger.account_count()))
        .map_err(|error| chain(&error))
}

pub(crate) fn addresses(bytes: &[u8]) -> Answer {
    let records = Records::new(dev().hash, dev().network.clone(), true);
    let read = with_file("addresses", bytes, |file| records.load(file.parent().unwrap()));
    read.map(|bad| {
        format!("{bad} bad, {} good", records.page(smt_types::ShardAddress::ROOT, None).len())
    })
    .map_err(text)
}

/// Moves the file to where `place` says.
fn moved(file: &Path, place: &Path) {
    std::fs::rename(file, place).unwrap();
}

pub(crate) fn wallet_key(bytes: &[u8]) -> Answer {
    let keys = with_file("key", bytes, |file| {
        let store = Keystore::open(file.parent().unwrap())?;
        moved(file, &store.path(&"a".parse()?));
        store.list()
    });
    keys.map(|keys| format!("{} keys", keys.len())).map_err(|error| chain(&error))
}

/// The store's secret mark, then the log.
pub(crate) fn store_log(bytes: &[u8]) -> Answer {
    let (mark, log) = bytes.split_first_chunk::<16>().ok_or("no mark")?;
    match smt_store::log_records(log, mark) {
        0 => Err("nothing in it".to_owned()),
        records => Ok(format!("{records} records")),
    }
}

/// Notes an unreadable row, as a node's store does. The simulator's store would panic.
struct Damaged {
    rows: Store,
    unreadable: OnceCell<Column>,
}

impl Damaged {
    fn check_reads(&self) -> Result<(), String> {
        self.unreadable.get().map_or(Ok(()), |column| Err(format!("{column:?} is unreadable")))
    }
}

impl Reader for Damaged {
    fn get(&self, column: Column, key: &[u8]) -> Option<Vec<u8>> {
        self.rows.get(column, key)
    }

    fn range(
        &self,
        column: Column,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Vec<(Vec<u8>, Vec<u8>)> {
        self.rows.range(column, prefix, from, limit)
    }

    fn unreadable(&self, row: Unreadable) {
        self.unreadable.get_or_init(|| row.column);
    }
}

/// A column's number, a row's index in it, and another value for that row. The replica starts as
/// the daemon starts it, and looks at its clock once.
pub(crate) fn store_rows(bytes: &[u8]) -> Answer {
    let [column, index, value @ ..] = bytes else { return Err("no row".to_owned()) };
    let state = state();
    let row =
        state.rows.iter().filter(|write| write.column as u8 == *column).nth(usize::from(*index));
    let mut row = row.ok_or("no such row")?.clone();
    row.value = Some(value.to_vec());
    let mut store = Damaged { rows: state.store.clone(), unreadable: OnceCell::new() };
    store.rows.write(&[row]);
    let ledger = ShardLedger::open(state.node.shard, &store).map_err(text)?;
    store.check_reads()?;
    let header = stored::OWN_HEADERS.get(&store, ledger.epoch()).map(|stored| stored.header.state);
    if ledger.epoch() == Epoch(0) || header != Some(ledger.state_root()) {
        return Err("the accounts are not those of the header".to_owned());
    }
    let config =
        Config { node: state.node, network: shape().network.clone(), params: Params::default() };
    let replica = Replica::recover(config, Box::new(StandIn::new(0)), ledger, &store, state.now);
    let mut replica = replica.ok_or("no such replica")?;
    store.check_reads()?;
    replica.step(state.now + 1_000, Input::Tick, &store, &mut Effects::default());
    Ok(format!("{:?}", replica.voting()).chars().take(20).collect())
}
