//! Keeps the receipts of the wallet's payments, because nodes delete old ones.
//!
//! Each is a file `receipts/<payer>-<seq>-<request id>-<hash>` in its network's directory, so its
//! name is enough to find it. `smt-node verify` reads such a file as it is.

use crate::network::{Network, undecodable};
use smt_base::durable;
use smt_base::output::Failure;
use smt_base::version::Format;
use smt_client::Payment;
use smt_types::proof::{HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES};
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Address, Canonical as _, DecodeError, PaymentId, Receipt, RequestId};
use std::path::Path;

const FORMAT: Format =
    Format::new("receipt", 1).up_to(MAX_RECEIPT_BYTES + MAX_HISTORY_RECEIPT_BYTES);

/// Stores a verified payment's receipt. A failure is ignored, because the payment is final anyway
/// and a command with `--id` needs no writable directory.
pub(crate) fn keep(network: &Network, payment: &Payment) {
    let Payment { payer, seq, id, request_id, receipt, .. } = payment;
    let (dir, request_id) = (network.dir().join("receipts"), request_id.unwrap_or_default());
    let path = dir.join(format!("{payer}-{seq:020}-{request_id}-{id}"));
    drop(durable::make_dir(&dir).and_then(|()| durable::create(&path, receipt)));
}

/// Returns the kept payments of `payer`, newest first. Each is read when it is needed.
///
/// # Errors
/// The directory cannot be read. An item is an error if its file cannot be read or verified.
pub fn of_payer(
    network: &Network,
    payer: &Address,
) -> Result<impl Iterator<Item = Result<Payment, Failure>>, Failure> {
    let payer = network.show(payer);
    read(network, move |name| name.starts_with(&payer))
}

/// Returns the kept payments of `payer` that have this request id, newest first.
///
/// # Errors
/// One of them cannot be read or verified.
pub fn by_id(network: &Network, payer: &Address, id: RequestId) -> Result<Vec<Payment>, Failure> {
    let (payer, id) = (network.show(payer), id.to_string());
    read(network, |name| name.starts_with(&payer) && name.contains(&id))?.collect()
}

/// Returns the kept payment with this hash.
///
/// # Errors
/// It cannot be read or verified.
pub fn by_hash(network: &Network, hash: PaymentId) -> Result<Option<Payment>, Failure> {
    let hash = hash.to_string();
    read(network, |name| name.ends_with(&hash))?.next().transpose()
}

fn read(
    network: &Network,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<impl Iterator<Item = Result<Payment, Failure>>, Failure> {
    let dir = network.dir().join("receipts");
    let paths = durable::list(&dir).map_err(|error| Failure::file(&dir, &error))?;
    let wanted = paths.into_iter().rev().filter(move |path| is_wanted(durable::name_of(path)));
    Ok(wanted.map(|path| verified(network, &path)))
}

fn verified(network: &Network, path: &Path) -> Result<Payment, Failure> {
    let bytes = FORMAT.read(path)?;
    check_version(path, &bytes)?;
    network.verify_receipt(&bytes).map_err(|error| FORMAT.invalid(path, error.message).into())
}

/// Checks the version of the receipt in the file at `path`. Other problems are left for its
/// verification.
///
/// # Errors
/// `newer_version`.
pub fn check_version(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let errors = [
        Receipt::from_bytes(bytes, bytes.len()).err(),
        HistoryReceipt::from_bytes(bytes, bytes.len()).err(),
    ];
    let later = errors.iter().flatten().find(|error| matches!(error, DecodeError::Newer(_)));
    later.map_or(Ok(()), |error| Err(undecodable(FORMAT, path, error).into()))
}
