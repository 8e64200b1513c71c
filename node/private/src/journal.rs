//! The wallet's durable record of one account's private payments in one network. It lets a repeated
//! command continue an interrupted payment instead of paying twice.
//!
//! A payment is *open* until a command has printed its outcome. It consists of one or more
//! *transfers*: calls to the shielded pool that spend notes and carry a zero-knowledge proof. A
//! *withdrawal* is a payment from the pool to a public address.
//!
//! The journal is a directory with these files:
//!
//! | file | content |
//! | --- | --- |
//! | `open` | the open payments, oldest first. The file exists only if there are any |
//! | `keys/<keyed hash of an idempotency key>` | the payment that was made with that key |
//!
//! An account has two secret seeds, one for its public payments and one for its private payments.
//! Each file holds a nonce and an XChaCha20-Poly1305 ciphertext, whose key is derived from the seed
//! for private payments. So a stolen disk reveals neither payees nor amounts. A paying command
//! holds the directory's lock until it has printed its outcome.
//!
//! Public payments have a separate journal, but an idempotency key must identify one payment across
//! both journals. So before it pays, a command also looks for its key in the other journal. A
//! public payment holds this directory's lock in shared mode meanwhile, so that no private payment
//! can take the key.

use crate::files;
use crate::node::{journals_dir, retry};
use borsh::{BorshDeserialize, BorshSerialize};
use chacha20poly1305::aead::Aead as _;
use chacha20poly1305::{KeyInit as _, XChaCha20Poly1305, XNonce};
use smt_base::output::{Exit, Failure, Reported};
use smt_pool::Transfer;
use smt_types::{Address, Amount, Canonical, Seq};
use smt_wallet::address_of;
use smt_wallet::network::Network;
use smt_wallet::secret::{Seed, Seeds, random};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The name of the file with the open payments.
const OPEN: &str = "open";

const NONCE_BYTES: usize = 24;

/// What the user wants to pay from the pool.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Request {
    /// A private address, or the public address that a withdrawal goes to, in lower case.
    pub payee: String,
    /// The amount to pay, or `None` for the whole private balance.
    pub amount: Option<Amount>,
    /// A message for the payee.
    pub memo: String,
    /// All requests with the same idempotency key refer to the same payment.
    pub idempotency_key: Option<String>,
}

/// A request and its progress. A payment may need several transfers, one after another.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Payment {
    /// A random id that distinguishes equal requests.
    pub(crate) id: [u8; 32],
    pub(crate) request: Request,
    /// For a request to pay everything, the amount that was available at the first transfer. Money
    /// that arrives later is not included.
    pub(crate) all: Option<Amount>,
    /// The number of transfers that have run.
    pub(crate) transfers: u32,
    /// The total amount that those transfers have paid to the payee.
    pub(crate) paid: Amount,
    /// The total fees of those transfers.
    pub(crate) fees: Amount,
    /// The sequence numbers of the public payments that the pool has made to the payee.
    pub(crate) withdrawals: Vec<Seq>,
    /// The transfer that may already have been sent, and whose outcome is not known yet.
    pub(crate) pending: Option<Pending>,
    /// Whether the payment needs no further transfer.
    pub(crate) is_complete: bool,
}

/// A transfer that is stored before it is sent, and kept until its outcome is known.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Pending {
    /// The encoded `Transfer`, including its proof.
    pub(crate) transfer: Vec<u8>,
    /// The amount that this transfer pays to the payee.
    pub(crate) amount: Amount,
    pub(crate) fees: Amount,
    /// Whether the payment is complete once this transfer has run.
    pub(crate) is_last: bool,
}

impl Pending {
    /// Decodes the stored transfer, so that it can be resent or its outcome looked up.
    pub(crate) fn transfer(&self) -> Result<Transfer, Failure> {
        let damaged = |_| {
            Failure::text(
                Exit::Failed,
                "damaged",
                "the journal has a transfer that this version cannot read",
            )
        };
        smt_pool::Data::from_bytes(&self.transfer).map_err(damaged)
    }
}

impl Payment {
    /// Returns when the pending transfer expires, in milliseconds since 1970.
    pub(crate) fn expires_ms(&self) -> Option<u64> {
        Some(self.pending.as_ref()?.transfer().ok()?.spend.expires_ms())
    }

    /// Returns whether an error may end the payment as "not paid", which frees its idempotency key.
    /// A withdrawal of everything pays in parts, so it may have paid although it is not complete.
    pub(crate) fn can_be_void(&self) -> bool {
        self.pending.is_none() && !self.is_complete && self.paid == Amount::ZERO
    }

    /// Adds the pending transfer to the totals after it has run. If the transfer was a withdrawal,
    /// `withdrawal` is the sequence number of the resulting public payment.
    pub(crate) fn advance(&mut self, withdrawal: Option<Seq>) -> Result<(), Failure> {
        let Some(Pending { amount, fees, is_last, .. }) = self.pending.take() else {
            return Ok(());
        };
        let sums = self.paid.checked_add(amount).zip(self.fees.checked_add(fees));
        (self.paid, self.fees) = sums
            .ok_or_else(|| Failure::text(Exit::Failed, "overflow", "the payment exceeds 2^64"))?;
        (self.transfers, self.is_complete) = (self.transfers.saturating_add(1), is_last);
        self.withdrawals.extend(withdrawal);
        Ok(())
    }
}

/// Reserves an idempotency key for a public payment. No private payment can use the key until the
/// returned lock is dropped.
///
/// # Errors
/// `idempotency_mismatch` if a private payment has used the key, or `busy` if a private payment is
/// still in progress after the timeout.
pub fn reserve_key(
    network: &Network,
    seed: &Seed,
    idempotency_key: &str,
    timeout: Duration,
) -> Result<File, Failure> {
    let dir = dir_of(&journals_dir(network), &address_of(seed));
    let lock = retry(timeout, || files::try_lock_shared(&dir))?;
    check_unused(&key_file(&dir, seed, idempotency_key)).map(|()| lock)
}

/// Returns whether an account has open private payments. This check needs no secret.
#[must_use]
pub fn has_open_payments(network: &Network, owner: &Address) -> bool {
    dir_of(&journals_dir(network), owner).join(OPEN).exists()
}

/// Returns the directory of `owner`'s journal inside `parent`, the directory of all journals.
fn dir_of(parent: &Path, owner: &Address) -> PathBuf {
    parent.join(hex::encode(owner.0))
}

/// Returns the path of the file for an idempotency key. The name is a keyed hash, so that it does
/// not reveal the idempotency key. The hash is keyed with the seed for public payments, because a
/// public payment must find the file without having the other seed.
fn key_file(dir: &Path, public: &Seed, idempotency_key: &str) -> PathBuf {
    let secret = Seed::new(blake3::derive_key("smt-node private journal: name", public.as_bytes()));
    dir.join("keys")
        .join(blake3::keyed_hash(secret.as_bytes(), idempotency_key.as_bytes()).to_string())
}

/// Fails if `key_file` exists, which means that a private payment has used its idempotency key.
fn check_unused(key_file: &Path) -> Result<(), Failure> {
    files::read(key_file)?
        .map_or(Ok(()), |_| Err(key_mismatch("a payment from the private balance")))
}

/// Builds the error for an idempotency key that already belongs to the payment described by
/// `other`.
pub(crate) fn key_mismatch(other: &str) -> Failure {
    let text = format!("this idempotency key belongs to {other}; nothing more was paid");
    Failure::text(Exit::Failed, "idempotency_mismatch", text)
}

/// An account's journal.
#[derive(Debug)]
pub(crate) struct Journal {
    dir: PathBuf,
    seeds: Seeds,
    _lock: Option<File>,
}

impl Journal {
    /// Opens the account's journal and locks it exclusively. Fails with `busy` if another command
    /// holds the lock.
    pub(crate) fn try_lock(parent: &Path, seeds: &Seeds) -> Result<Journal, Failure> {
        let journal = Journal::unlocked(parent, seeds);
        Ok(Journal { _lock: Some(files::try_lock(&journal.dir)?), ..journal })
    }

    /// Opens the journal for reading without taking the lock. This is safe while another command
    /// pays, because files are replaced atomically.
    pub(crate) fn unlocked(parent: &Path, seeds: &Seeds) -> Journal {
        Journal {
            dir: dir_of(parent, &address_of(&seeds.public)),
            seeds: seeds.clone(),
            _lock: None,
        }
    }

    /// Reads the open payments, oldest first.
    pub(crate) fn open_payments(&self) -> Result<Vec<Payment>, Failure> {
        Ok(self.read(&self.dir.join(OPEN))?.unwrap_or_default())
    }

    /// Finds the earlier payment that `request` continues: the payment with the same idempotency
    /// key or, if the request has no key, an open payment with an equal request. Fails if the key
    /// was used for a different request.
    pub(crate) fn earlier(&self, request: &Request) -> Result<Option<Payment>, Failure> {
        let Some(key) = &request.idempotency_key else {
            return Ok(self
                .open_payments()?
                .into_iter()
                .find(|payment| payment.request == *request));
        };
        match self.by_key(key)? {
            Some(payment) if payment.request != *request => {
                Err(key_mismatch("a payment with another payee, amount or memo"))
            }
            found => Ok(found),
        }
    }

    /// Fails if a payment from the pool has this idempotency key.
    pub(crate) fn check_unused(&self, key: &str) -> Result<(), Failure> {
        check_unused(&self.file_of(key))
    }

    /// Finds the open or complete payment with this idempotency key.
    fn by_key(&self, key: &str) -> Result<Option<Payment>, Failure> {
        let has_key = |payment: &Payment| payment.request.idempotency_key.as_deref() == Some(key);
        let open = self.open_payments()?.into_iter().find(has_key);
        // `store` writes the key's file before the `open` file. If an incomplete payment is only in
        // the key's file, a command was killed between the two writes. That command has sent
        // nothing, so ignore its payment.
        Ok(open.or(self.read::<Payment>(&self.file_of(key))?.filter(|payment| payment.is_complete)))
    }

    /// Durably adds `payment` to the open payments, or updates it there. If it has an idempotency
    /// key, it is also written to that key's file.
    pub(crate) fn store(&self, payment: &Payment) -> Result<(), Failure> {
        if let Some(key) = &payment.request.idempotency_key {
            self.write(&self.file_of(key), payment)?;
        }
        let mut open = self.open_payments()?;
        match open.iter_mut().find(|other| other.id == payment.id) {
            Some(stored) => stored.clone_from(payment),
            None => open.push(payment.clone()),
        }
        self.write(&self.dir.join(OPEN), &open)
    }

    /// Returns a handle that marks `payments` as no longer open once their outcome has been
    /// printed. The handle keeps the journal locked until then. The caller must not pass a payment
    /// that has a pending transfer.
    pub(crate) fn closing(self, payments: Vec<Payment>) -> Box<dyn Reported> {
        Box::new(Closing(self, payments))
    }

    /// Removes a payment from the `open` file. A complete payment stays in the file of its
    /// idempotency key. For an incomplete payment that file is deleted, so that the key can be used
    /// again.
    fn close(&self, payment: &Payment) -> Result<(), Failure> {
        if let Some(file) = payment.request.idempotency_key.as_ref().map(|key| self.file_of(key)) {
            if payment.is_complete { self.write(&file, payment)? } else { files::remove(&file)? }
        }
        let (mut open, file) = (self.open_payments()?, self.dir.join(OPEN));
        open.retain(|other| other.id != payment.id);
        if open.is_empty() { files::remove(&file) } else { self.write(&file, &open) }
    }

    fn file_of(&self, idempotency_key: &str) -> PathBuf {
        key_file(&self.dir, &self.seeds.public, idempotency_key)
    }

    /// Returns the cipher for the journal's files, keyed from the seed for private payments.
    fn cipher(&self) -> XChaCha20Poly1305 {
        let key = Seed::new(blake3::derive_key(
            "smt-node private journal: key",
            self.seeds.private.as_bytes(),
        ));
        XChaCha20Poly1305::new(key.as_bytes().into())
    }

    /// Reads, decrypts and decodes a file of the journal. Returns `None` if the file does not
    /// exist.
    fn read<T: Canonical>(&self, path: &Path) -> Result<Option<T>, Failure> {
        let Some(bytes) = files::read(path)? else { return Ok(None) };
        let plain = bytes
            .split_first_chunk::<NONCE_BYTES>()
            .and_then(|(nonce, sealed)| self.cipher().decrypt(&XNonce::from(*nonce), sealed).ok());
        let advice = "see in `smt-node wallet private history` what was paid, then remove the file";
        plain
            .and_then(|plain| T::from_bytes(&plain, plain.len()).ok())
            .map(Some)
            .ok_or_else(|| files::damaged(path, advice))
    }

    /// Encrypts `value` with a new random nonce, and replaces the file atomically and durably.
    fn write(&self, path: &Path, value: &impl Canonical) -> Result<(), Failure> {
        let nonce = random::<NONCE_BYTES>()?;
        let sealed = self.cipher().encrypt(&XNonce::from(nonce), value.to_bytes().as_slice());
        let sealed = sealed.expect("a journal is far below the cipher's limit of 256 GiB");
        files::write(path, &[nonce.as_slice(), &sealed].concat())
    }
}

/// A locked journal, with the payments to close after the command has printed their outcomes.
#[derive(Debug)]
struct Closing(Journal, Vec<Payment>);

impl Reported for Closing {
    /// Closes the payments. The command calls this once it has printed their outcomes.
    fn note(&self) -> Result<(), Failure> {
        self.1.iter().try_for_each(|payment| self.0.close(payment))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seeds(byte: u8) -> Seeds {
        Seeds { public: Seed::new([byte; 32]), private: Seed::new([!byte; 32]) }
    }

    fn journal(dir: &tempfile::TempDir) -> Journal {
        Journal::try_lock(dir.path(), &seeds(1)).unwrap()
    }

    fn complete(key: Option<&str>) -> Payment {
        let request = Request {
            amount: Some(Amount(5)),
            idempotency_key: key.map(Into::into),
            ..Request::default()
        };
        Payment { request, is_complete: true, ..Payment::default() }
    }

    #[test]
    fn a_request_continues_its_payment_until_that_is_reported_or_for_ever_with_a_key() {
        for key in [None, Some("order 17")] {
            let (dir, payment) = (tempfile::tempdir().unwrap(), complete(key));
            journal(&dir).store(&payment).unwrap();
            drop(journal(&dir).closing(vec![payment.clone()]));
            assert_eq!(journal(&dir).earlier(&payment.request).unwrap(), Some(payment.clone()));
            journal(&dir).closing(vec![payment.clone()]).note().unwrap();
            assert_eq!(journal(&dir).earlier(&payment.request).unwrap().is_some(), key.is_some());
            assert_eq!(journal(&dir).open_payments().unwrap(), []);
        }
    }

    #[test]
    fn a_payment_can_be_void_after_a_merge_but_not_after_it_has_paid_a_part() {
        for (amount, can_be_void) in [(Amount::ZERO, true), (Amount(5), false)] {
            let pending = Pending { transfer: Vec::new(), amount, fees: Amount(1), is_last: false };
            let mut payment = Payment { pending: Some(pending), ..Payment::default() };
            assert!(!payment.can_be_void());
            payment.advance(None).unwrap();
            assert_eq!(payment.can_be_void(), can_be_void);
        }
    }

    #[test]
    fn a_key_with_other_terms_is_refused() {
        let (dir, payment) = (tempfile::tempdir().unwrap(), complete(Some("order 17")));
        journal(&dir).store(&payment).unwrap();
        let other = Request { amount: None, ..payment.request };
        assert_eq!(journal(&dir).earlier(&other).unwrap_err().kind, "idempotency_mismatch");
    }

    #[test]
    fn public_payments_exclude_private_ones_and_see_the_keys_of_open_ones() {
        let (dir, seeds) = (tempfile::tempdir().unwrap(), seeds(1));
        let open = Payment { is_complete: false, ..complete(Some("order 17")) };
        journal(&dir).store(&open).unwrap();
        let own = dir_of(dir.path(), &address_of(&seeds.public));
        let locks = [(); 2].map(|()| files::try_lock_shared(&own).unwrap());
        assert_eq!(Journal::try_lock(dir.path(), &seeds).unwrap_err().kind, "busy");
        let check = |key| check_unused(&key_file(&own, &seeds.public, key));
        assert_eq!(check("order 17").unwrap_err().kind, "idempotency_mismatch");
        check("order 18").unwrap();

        // A payment that has ended without paying gives its key back.
        drop(locks);
        journal(&dir).closing(vec![open]).note().unwrap();
        check("order 17").unwrap();
    }

    #[test]
    fn the_public_secret_does_not_open_the_journal() {
        let dir = tempfile::tempdir().unwrap();
        journal(&dir).store(&complete(None)).unwrap();
        let thief = Seeds { private: seeds(1).public, ..seeds(1) };
        assert_eq!(
            Journal::unlocked(dir.path(), &thief).open_payments().unwrap_err().kind,
            "damaged"
        );
    }

    #[test]
    fn a_damaged_journal_is_not_taken_for_an_empty_one() {
        let dir = tempfile::tempdir().unwrap();
        let journal = journal(&dir);
        journal.store(&complete(None)).unwrap();
        let path = journal.dir.join(OPEN);
        let mut bytes = std::fs::read(&path).unwrap();
        while bytes.pop().is_some() {
            std::fs::write(&path, &bytes).unwrap();
            assert_eq!(journal.open_payments().unwrap_err().kind, "damaged");
        }
    }

    #[test]
    fn an_account_is_locked_until_its_outcome_is_reported() {
        let dir = tempfile::tempdir().unwrap();
        let _closing = journal(&dir).closing(Vec::new());
        assert_eq!(Journal::try_lock(dir.path(), &seeds(1)).unwrap_err().kind, "busy");
        Journal::try_lock(dir.path(), &seeds(2)).unwrap();
    }
}
