//! Keeps the receipts of the wallet's payments, because nodes delete old ones.
//!
//! Each is a file `receipts/<payer>-<seq>-<request id>-<hash>` in its network's directory, so its
//! name is enough to find it. `smt-node verify` reads such a file as it is.

use crate::network::Network;
use smt_base::durable;
use smt_client::Payment;
use smt_types::proof::MAX_HISTORY_RECEIPT_BYTES;
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Address, PaymentId, RequestId};
use std::fs;
use std::path::Path;

/// Stores a verified payment's receipt. A failure is ignored, because the payment is final anyway
/// and a command with `--id` needs no writable directory.
pub(crate) fn keep(network: &Network, payment: &Payment) {
    let Payment { payer, seq, id, request_id, receipt, .. } = payment;
    let (dir, request_id) = (network.dir().join("receipts"), request_id.unwrap_or_default());
    let path = dir.join(format!("{payer}-{seq:020}-{request_id}-{id}"));
    drop(durable::make_dir(&dir).and_then(|()| durable::create(&path, receipt)));
}

/// Returns the kept payments of `payer`, newest first. With `id`, it returns only those that have
/// this request id.
pub fn of_payer(
    network: &Network,
    payer: &Address,
    id: Option<RequestId>,
) -> impl Iterator<Item = Payment> {
    let (payer, id) = (network.show(payer), id.map(|id| id.to_string()).unwrap_or_default());
    read(network, move |name| name.starts_with(&payer) && name.contains(&id))
}

/// Returns the kept payment with this hash.
#[must_use]
pub fn by_hash(network: &Network, hash: PaymentId) -> Option<Payment> {
    let hash = hash.to_string();
    read(network, |name| name.ends_with(&hash)).next()
}

fn read(network: &Network, is_wanted: impl Fn(&str) -> bool) -> impl Iterator<Item = Payment> {
    let entries = fs::read_dir(network.dir().join("receipts")).into_iter().flatten().flatten();
    let mut paths: Vec<_> = entries
        .filter(|entry| entry.file_name().to_str().is_some_and(&is_wanted))
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    let bytes = |path: &Path| durable::read(path, MAX_RECEIPT_BYTES.max(MAX_HISTORY_RECEIPT_BYTES));
    paths.into_iter().rev().filter_map(move |path| network.verify_receipt(&bytes(&path).ok()?).ok())
}
