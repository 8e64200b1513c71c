//! What the index of payments costs as history grows, and how long a look-up then takes.
//!
//! It fills one replica's store with cuts of made-up payments, without a network or valid signatures.

use std::time::Instant;

use anyhow::{Context, Result, ensure};
use smt_consensus::Write;
use smt_consensus::index::CutRows;
use smt_consensus::ports::RequestKey;
use smt_consensus::stored::{self, Manifest};
use smt_replica::caches::{CACHE_MIB, CacheSizes};
use smt_replica::history::HistoryReader;
use smt_store::{Durability, KeyRange, Order, Store, StoreContext};
use smt_types::batch::Batch;
use smt_types::{
    Amount, BatchHeader, BatchNumber, Bounded, DenseTime, Digest, Epoch, Lamport, NetworkId,
    Payment, PublicKey, ReplicaIndex, RequestId, Seq, ShardAddress, Signature, SignedPayment,
};

use crate::measure::procfs::Reading;
use crate::measure::quantile;

const ACCOUNTS: u64 = 1_000_000;
const BATCH: u16 = 1_000;
const BATCHES_PER_CUT: u16 = 25;
const CUT: u64 = BATCH as u64 * BATCHES_PER_CUT as u64;
/// The payments for which one line is printed. They include the merges of about two spans.
const STRETCH: u64 = 10_000_000;
const LOOK_UPS: u64 = 500;
const LOOK_UP_MS_MAX: f64 = 2.0;

/// Flags of `smt-bench index`.
#[derive(Clone, Debug, clap::Args)]
pub struct Options {
    /// Millions of payments. Each million takes 400 MB in the temporary directory.
    #[arg(long, value_name = "N", default_value_t = 30, value_parser = clap::value_parser!(u16).range(1..))]
    millions: u16,
}

/// Returns the `number`th of a series of random bytes. Each `kind` is another series.
pub(crate) fn noise(kind: u8, number: u64) -> [u8; 32] {
    *blake3::keyed_hash(&[kind; 32], &number.to_le_bytes()).as_bytes()
}

pub(crate) fn below(end: u64, kind: u8, number: u64) -> u64 {
    let [a, b, c, d, e, f, g, h, ..] = noise(kind, number);
    u64::from_le_bytes([a, b, c, d, e, f, g, h]).checked_rem(end).unwrap_or(0)
}

fn payment(number: u64) -> Result<Payment> {
    let key = |account| PublicKey::from_bytes(noise(0, account));
    let (payer, payee) = (key(number % ACCOUNTS)?, key(below(ACCOUNTS, 1, number))?.address());
    let random = *noise(2, number).first_chunk().context("ten bytes")?;
    let request = RequestId::new(number.saturating_mul(40).saturating_add(1 << 50), random);
    let plain = Payment::new(NetworkId(1), payer, Seq(number / ACCOUNTS), payee, Amount(1));
    Ok(Payment { request, ..plain })
}

/// Returns random bytes, because the store would compress zeros.
fn signature(number: u64) -> Result<Signature> {
    Ok(Signature([noise(3, number), noise(4, number)].as_flattened().try_into()?))
}

/// Returns the write that stores the batch `number`, and its digest.
fn batch(number: u64) -> Result<(Write, Digest)> {
    let numbers = (number.saturating_mul(BATCH.into())..).take(BATCH.into());
    let signed = |it| Ok(SignedPayment { payment: payment(it)?, signature: signature(it)? });
    let payments = numbers.map(signed);
    let payments = Bounded::truncated(payments.collect::<Result<_>>()?);
    let header = BatchHeader {
        network: NetworkId(1),
        shard: ShardAddress::ROOT,
        committee: Digest::ZERO,
        gateway: ReplicaIndex(0),
        number: BatchNumber(number),
        root: Digest::ZERO,
        count: BATCH,
        lamport: Lamport::default(),
        dense: DenseTime::default(),
    };
    let (digest, batch) =
        (header.digest(), Batch { header, signature: signature(number)?, payments });
    Ok((stored::BATCHES.put(digest, &(batch.into(), None)), digest))
}

/// Stores the cut of `epoch`, and adds it to the index.
fn execute(store: &Store, epoch: Epoch) -> Result<()> {
    let numbers = (epoch.0.saturating_mul(BATCHES_PER_CUT.into())..).take(BATCHES_PER_CUT.into());
    let (mut writes, batches): (Vec<_>, _) = numbers.map(batch).collect::<Result<_>>()?;
    let places = |batch| (0..BATCH).map(move |index| (batch, index));
    let manifest = Manifest {
        shard: ShardAddress::ROOT,
        batches,
        payments: (0..BATCHES_PER_CUT).flat_map(places).collect(),
        parcels: Vec::new(),
        paid: Vec::new(),
        fees: None,
        has_histories: true,
    };
    writes.extend(manifest.batch_rows(epoch).chain([stored::UNINDEXED.put(epoch, &manifest)]));
    store.commit(writes.as_slice().into(), Durability::Buffered)?;
    store.add_to_index(CutRows::read(store, epoch, manifest));
    Ok(store.flush_index_if_due(Epoch(0))?)
}

/// Prints how long `find` takes for random ones of `count` payments, none of them twice.
fn time(name: &str, count: u64, find: impl Fn(&Payment) -> Result<bool>) -> Result<()> {
    let (mut times, seed) = (Vec::new(), u8::try_from(name.len())?);
    for number in 0..LOOK_UPS {
        let (payment, began) = (payment(below(count, seed, number))?, Instant::now());
        ensure!(find(&payment)?, "wrong answer for {name}");
        times.push(began.elapsed().as_secs_f64() * 1e3);
    }
    let [median, p99] = [0.5, 0.99].map(|at| quantile(times.clone(), at));
    let verdict = if median <= LOOK_UP_MS_MAX { "held" } else { "MISSED" };
    println!("  {name:42} {median:6.3} ms (p99 {p99:.3}; bound {LOOK_UP_MS_MAX}): {verdict}");
    Ok(())
}

/// Runs the benchmark and prints its figures. A missed bound is no error.
///
/// # Errors
/// The store fails, or a look-up gives a wrong answer.
pub fn run(options: &Options) -> Result<()> {
    let dir = tempfile::tempdir().context("making a directory")?;
    let cache_bytes = CacheSizes::new(CACHE_MIB, ShardAddress::ROOT).store;
    let store = Store::open(dir.path(), &StoreContext::new(cache_bytes, cache_bytes), b"bench")?;
    let count = u64::from(options.millions).saturating_mul(1_000_000);
    println!("Making, storing and indexing a payment, with all threads:");
    for first in (0..count).step_by(usize::try_from(STRETCH)?) {
        let end = first.saturating_add(STRETCH).min(count);
        let before = Reading::of(std::process::id())?;
        (first / CUT..end / CUT).try_for_each(|epoch| execute(&store, Epoch(epoch)))?;
        let (after, payments) =
            (Reading::of(std::process::id())?, end.saturating_sub(first) as f64);
        let us = after.cpu.saturating_sub(before.cpu).as_secs_f64() * 1e6 / payments;
        let written = after.written.unwrap_or(0).saturating_sub(before.written.unwrap_or(0));
        println!("  up to {end}: {us:.1} µs, {:.0} bytes written", written as f64 / payments);
    }
    let bytes = store.table_bytes().unwrap_or(0) as f64 / count as f64;
    println!("A payment takes {bytes:.0} bytes on disk. The median time to find:");
    time("a payment", count, |payment| {
        let (digest, index, _) = stored::payment(&store, &payment.id()).context("no row")?;
        let (batch, _) = stored::BATCHES.get(&store, digest).context("no batch")?;
        Ok(batch.payment(index).is_some_and(|found| found.payment == *payment))
    })?;
    time("that a payment is unknown", count, |payment| {
        Ok(stored::payment(&store, &Payment { amount: Amount(2), ..payment.clone() }.id())
            .is_none())
    })?;
    time("a request id", count, |payment| {
        let key = RequestKey::new(&payment.payer.address(), payment.request).context("no id")?;
        Ok(stored::REQUESTS.get(&store, key) == Some(payment.id()))
    })?;
    let page = |payment: &Payment| {
        let range = KeyRange::prefix(&payment.payer.address().0);
        store.select(stored::HISTORY, &range, Order::Descending, 100)
    };
    time("the rows of a page of history", count, |payment| Ok(!page(payment)?.is_empty()))?;
    time("a page of history with its payments", count, |payment| {
        let mut reader = HistoryReader::new(&store);
        Ok(page(payment)?.into_iter().all(|(key, row)| reader.entry(key, row).is_some()))
    })
}
