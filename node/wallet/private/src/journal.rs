//! The wallet's durable record of one account's private payments in one network. It lets a repeated
//! command continue an interrupted payment instead of paying twice.
//!
//! The journal is a directory with these files:
//!
//! | file | content |
//! | --- | --- |
//! | `open` | the open payments, oldest first. The file exists only if there are any |
//! | `ids/<keyed hash of a request id>` | the payment that has that id |
//!
//! Each file holds a nonce and an XChaCha20-Poly1305 ciphertext, whose key is derived from the
//! account's [seed](Seeds) for private payments. So a stolen disk reveals neither payees nor
//! amounts. A paying command holds the directory's lock until it has printed its outcome.
//!
//! Replicas never see the request id of a private payment, because it would link the payment's
//! transfers to each other and to the payer's records. So only this journal keeps a request id from
//! paying twice.

use crate::files;
use crate::node::journals_dir;
use borsh::{BorshDeserialize, BorshSerialize};
use chacha20poly1305::aead::Aead as _;
use chacha20poly1305::{KeyInit as _, XChaCha20Poly1305, XNonce};
use smt_base::output::{Exit, Failure, Reported};
use smt_base::version::{Format, FormatError, optional};
use smt_pool::Transfer;
use smt_types::{Address, Amount, Canonical, RequestId, Seq};
use smt_wallet::address_of;
use smt_wallet::network::Network;
use smt_wallet::secret::{Seed, Seeds, random};
use std::fs::File;
use std::path::{Path, PathBuf};

const FORMAT: Format = Format::new("journal", 1).up_to(1 << 30);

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
}

/// A request and its progress. A payment is *open* until a command has printed its outcome. It may
/// need several [`Transfer`]s, one after another.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Payment {
    pub(crate) id: RequestId,
    /// Whether the user has chosen the id. If so, only a command with that id resumes this payment.
    pub(crate) is_named: bool,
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
    pub(crate) is_complete: bool,
}

/// A transfer that is stored before it is sent, and kept until its outcome is known.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub(crate) struct Pending {
    pub(crate) transfer: Vec<u8>,
    pub(crate) amount: Amount,
    pub(crate) fees: Amount,
    pub(crate) is_last: bool,
}

impl Pending {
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
    pub(crate) fn expires_ms(&self) -> Option<u64> {
        Some(self.pending.as_ref()?.transfer().ok()?.spend.expires_ms())
    }

    /// Returns whether an error may end the payment as "not paid", which frees its id.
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

/// Checks that no private payment has the id that a public payment or a cancellation is about to
/// use. `seed` is the account's seed for public payments.
///
/// # Errors
/// `id_mismatch`.
pub fn check_public(network: &Network, seed: &Seed, id: RequestId) -> Result<(), Failure> {
    let file = id_file(&dir_of(&journals_dir(network), &address_of(seed)), seed, id);
    let other = "a payment from the private balance, which `smt-node wallet open --finish` settles";
    if file.exists() { Err(id_mismatch(other)) } else { Ok(()) }
}

/// Returns whether an account has open private payments. This check needs no secret.
#[must_use]
pub fn has_open_payments(network: &Network, owner: &Address) -> bool {
    dir_of(&journals_dir(network), owner).join(OPEN).exists()
}

fn dir_of(parent: &Path, owner: &Address) -> PathBuf {
    parent.join(hex::encode(owner.0))
}

/// The name of an id's file is a keyed hash, so that it does not reveal the id. The hash is keyed
/// with the seed for public payments, because a public payment must find the file without having
/// the other seed.
fn id_file(dir: &Path, public: &Seed, id: RequestId) -> PathBuf {
    let secret = Seed::new(blake3::derive_key("smt-node private journal: name", public.as_bytes()));
    dir.join("ids").join(blake3::keyed_hash(secret.as_bytes(), &id.0).to_string())
}

pub(crate) fn id_mismatch(other: &str) -> Failure {
    let text = format!("this id belongs to {other}; nothing was signed");
    Failure::text(Exit::Failed, "id_mismatch", text).with("final", true)
}

#[derive(Debug)]
pub(crate) struct Journal {
    dir: PathBuf,
    seeds: Seeds,
    _lock: Option<File>,
}

impl Journal {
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

    pub(crate) fn open_payments(&self) -> Result<Vec<Payment>, Failure> {
        Ok(self.read(&self.dir.join(OPEN))?.unwrap_or_default())
    }

    /// Finds the earlier payment that `request` continues: the payment with the id `named` or, if
    /// the user has named none, an open payment with an equal request. Fails if the id was used for
    /// a different request.
    pub(crate) fn earlier(
        &self,
        request: &Request,
        named: Option<RequestId>,
    ) -> Result<Option<Payment>, Failure> {
        let mut open = self.open_payments()?.into_iter();
        let Some(id) = named else {
            return Ok(open.find(|payment| !payment.is_named && payment.request == *request));
        };
        // `store` writes the id's file before the `open` file. If an incomplete payment is only in
        // the id's file, a command was killed between the two writes. That command has sent
        // nothing, so ignore its payment.
        let closed = self.read::<Payment>(&self.file_of(id))?.filter(|payment| payment.is_complete);
        match open.find(|payment| payment.id == id).or(closed) {
            Some(payment) if payment.request != *request => {
                Err(id_mismatch("a payment with another payee, amount or memo"))
            }
            found => Ok(found),
        }
    }

    /// Durably writes `payment` to its id's file, and adds it to the open payments or updates it
    /// there.
    pub(crate) fn store(&self, payment: &Payment) -> Result<(), Failure> {
        self.write(&self.file_of(payment.id), payment)?;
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

    /// Removes a payment from the `open` file. A complete payment stays in the file of its id. For
    /// an incomplete payment that file is deleted, so that the id can be used again.
    fn close(&self, payment: &Payment) -> Result<(), Failure> {
        let own = self.file_of(payment.id);
        if payment.is_complete {
            self.write(&own, payment)?
        } else {
            FORMAT.may_replace(&own).map_err(FormatError::from)?;
            files::remove(&own)?
        }
        let (mut open, file) = (self.open_payments()?, self.dir.join(OPEN));
        open.retain(|other| other.id != payment.id);
        if open.is_empty() { files::remove(&file) } else { self.write(&file, &open) }
    }

    fn file_of(&self, id: RequestId) -> PathBuf {
        id_file(&self.dir, &self.seeds.public, id)
    }

    fn cipher(&self) -> XChaCha20Poly1305 {
        let key = Seed::new(blake3::derive_key(
            "smt-node private journal: key",
            self.seeds.private.as_bytes(),
        ));
        XChaCha20Poly1305::new(key.as_bytes().into())
    }

    fn read<T: Canonical>(&self, path: &Path) -> Result<Option<T>, Failure> {
        let Some(bytes) = optional(FORMAT.read(path))? else { return Ok(None) };
        let plain = bytes
            .split_first_chunk::<NONCE_BYTES>()
            .and_then(|(nonce, sealed)| self.cipher().decrypt(&XNonce::from(*nonce), sealed).ok());
        let advice =
            "see in `smt-node wallet history --private` what was paid, then remove the file";
        plain
            .and_then(|plain| T::from_bytes(&plain, plain.len()).ok())
            .map(Some)
            .ok_or_else(|| FORMAT.invalid(path, advice).into())
    }

    fn write(&self, path: &Path, value: &impl Canonical) -> Result<(), Failure> {
        let nonce = random::<NONCE_BYTES>()?;
        let sealed = self.cipher().encrypt(&XNonce::from(nonce), value.to_bytes().as_slice());
        let sealed = sealed.expect("a journal is far below the cipher's limit of 256 GiB");
        Ok(FORMAT.replace(path, &[nonce.as_slice(), &sealed].concat())?)
    }
}

#[derive(Debug)]
struct Closing(Journal, Vec<Payment>);

impl Reported for Closing {
    /// Closes the payments, once the command has printed their outcomes.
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

    const ID: RequestId = RequestId([7; 16]);

    fn complete(is_named: bool) -> Payment {
        let request = Request { amount: Some(Amount(5)), ..Request::default() };
        Payment { id: ID, is_named, request, is_complete: true, ..Payment::default() }
    }

    #[test]
    fn a_request_continues_its_payment_until_that_is_reported_or_for_ever_with_its_id() {
        for is_named in [false, true] {
            let (dir, payment) = (tempfile::tempdir().unwrap(), complete(is_named));
            let earlier = |id| journal(&dir).earlier(&payment.request, id).unwrap();
            journal(&dir).store(&payment).unwrap();
            drop(journal(&dir).closing(vec![payment.clone()]));
            assert_eq!(
                (earlier(None).is_none(), earlier(Some(ID))),
                (is_named, Some(payment.clone()))
            );
            journal(&dir).closing(vec![payment.clone()]).note().unwrap();
            assert_eq!((earlier(None), earlier(Some(ID))), (None, Some(payment.clone())));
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
    fn an_id_with_other_terms_is_refused() {
        let (dir, payment) = (tempfile::tempdir().unwrap(), complete(true));
        journal(&dir).store(&payment).unwrap();
        let other = Request { amount: None, ..payment.request };
        assert_eq!(journal(&dir).earlier(&other, Some(ID)).unwrap_err().kind, "id_mismatch");
    }

    #[test]
    fn a_payment_that_has_ended_without_paying_gives_its_id_back() {
        let (dir, open) =
            (tempfile::tempdir().unwrap(), Payment { is_complete: false, ..complete(true) });
        journal(&dir).store(&open).unwrap();
        assert!(journal(&dir).file_of(ID).exists());
        journal(&dir).closing(vec![open]).note().unwrap();
        assert!(!journal(&dir).file_of(ID).exists());
    }

    #[test]
    fn the_journal_keeps_version_1() {
        let changed = "a stored format has changed: add a version and a migration";
        let payment = Payment {
            id: ID,
            is_named: true,
            request: Request { payee: "bob".into(), amount: Some(Amount(1)), memo: "tea".into() },
            all: Some(Amount(2)),
            transfers: 3,
            paid: Amount(4),
            fees: Amount(5),
            withdrawals: vec![Seq(6)],
            pending: Some(Pending {
                transfer: vec![7],
                amount: Amount(8),
                fees: Amount(9),
                is_last: true,
            }),
            is_complete: false,
        };
        let dir = tempfile::tempdir().unwrap();
        let (journal, open) = (journal(&dir), vec![payment.clone()]);
        journal.store(&payment).unwrap();
        let paths = [journal.dir.join(OPEN), journal.file_of(ID)];
        let samples =
            concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/all/stored_formats/version-1");
        let samples = std::fs::read_to_string(format!("{samples}/journal")).unwrap();
        assert_eq!(samples.lines().count(), paths.len());
        for (path, line) in paths.iter().zip(samples.lines()) {
            let (name, sample) = line.split_once(' ').unwrap();
            assert_eq!(*path, dir.path().join(name), "{changed}");
            // The nonce is random, so compare what the two files encrypt.
            let plain = |file: &[u8]| {
                let (nonce, sealed) = file.split_first_chunk::<NONCE_BYTES>().unwrap();
                journal.cipher().decrypt(&XNonce::from(*nonce), sealed).expect(changed)
            };
            let sample = hex::decode(sample).unwrap();
            assert_eq!(plain(&std::fs::read(path).unwrap()), plain(&sample), "{changed}");
            std::fs::write(path, sample).unwrap();
        }
        assert_eq!(journal.open_payments().expect(changed), open, "{changed}");
        assert_eq!(journal.read(&paths[1]).expect(changed), Some(payment), "{changed}");
    }

    #[test]
    fn a_journal_of_a_later_version_is_neither_read_nor_replaced() {
        let dir = tempfile::tempdir().unwrap();
        let (journal, payment) = (journal(&dir), Payment { is_complete: false, ..complete(true) });
        for path in [journal.file_of(ID), journal.dir.join(OPEN)] {
            files::write(&path, b"smt-journal 2\n").unwrap();
            let earlier = journal.earlier(&payment.request, Some(ID)).map(drop);
            for outcome in [earlier, journal.store(&payment), journal.close(&payment)] {
                assert_eq!(outcome.unwrap_err().kind, "newer_version");
            }
            assert_eq!(std::fs::read(&path).unwrap(), b"smt-journal 2\n");
            files::remove(&path).unwrap();
        }
    }

    #[test]
    fn the_public_secret_does_not_open_the_journal() {
        let dir = tempfile::tempdir().unwrap();
        journal(&dir).store(&complete(false)).unwrap();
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
        journal.store(&complete(false)).unwrap();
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
