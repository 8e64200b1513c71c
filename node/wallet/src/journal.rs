//! Stores every payment that this wallet signs before it is sent. Each account has one directory per network.
//!
//! | file | content |
//! | --- | --- |
//! | `lock` | empty; a process that signs for the account holds an exclusive lock on it |
//! | `notes.lock` | empty; locked briefly while a note or receipt is written; taken after `lock`, never before |
//! | `<seq>.payment` | the signed payment in hex; written once, never changed. A process that sends it holds a lock on it |
//! | `<seq>.note` | its known progress, and whether the user has learned the outcome |
//! | `<seq>.receipt` | its receipt, written after verification |
//!
//! The rule: **a seq is used once.** Creating a payment file fails if the name exists, so two processes cannot both
//! succeed even without the lock. With the lock, the second one waits and takes the next seq. A payment leaves the
//! process only after its file and the directory are synced.
//!
//! While a process holds the lock on a payment's file, it will report the outcome, and an equal request elsewhere is
//! another payment. Without such a process, an equal request continues the payment if the user has not learned its
//! outcome.

use serde::{Deserialize, Serialize};
use smt_base::durable;
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Address, Canonical, NetworkId, Seq, SignedPayment};
use std::collections::BTreeMap;
use std::fs::{File, OpenOptions, TryLockError};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Longest payment file: hex and a line feed.
const PAYMENT_FILE_BYTES_MAX: usize = 2 * MAX_PAYMENT_BYTES + 2;

/// Longest note.
const NOTE_BYTES_MAX: usize = 4_096;

/// Pause between attempts to lock.
const LOCK_PAUSE: Duration = Duration::from_millis(10);

/// Longest wait for `notes.lock`, which is held for two file writes at most.
const NOTES_PATIENCE: Duration = Duration::from_secs(30);

/// The known progress of a signed payment, in ascending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Progress {
    /// On disk; no replica is known to have it.
    Signed,
    /// A replica has received it.
    Received,
    /// A quorum has voted for it: later payments may be signed.
    Certified,
    /// Its seq is settled without it: it will never be applied.
    Passed,
    /// Paid: the journal has a verified receipt.
    Final,
}

/// What the journal knows about a payment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Note {
    /// Its progress.
    pub progress: Progress,
    /// Whether the user has learned the outcome. Until then an equal request continues this payment.
    pub reported: bool,
    /// Whether a command ended before the outcome and told the user that the payment is on its way. Once this payment
    /// has an outcome, an equal request is a second payment.
    #[serde(default)]
    pub accepted: bool,
    /// The reason for its progress, as an error kind; may be empty.
    pub reason: String,
}

impl Note {
    const FRESH: Note = Note { progress: Progress::Signed, reported: false, accepted: false, reason: String::new() };
}

/// Why the journal fails.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum JournalError {
    /// Another payment was signed at this seq.
    #[error("seq {seq} is already used by payment {held}; refusing to sign payment {wanted} with the same seq")]
    OtherPayment {
        /// The seq.
        seq: Seq,
        /// Id of the payment in the journal.
        held: String,
        /// Id of the refused payment.
        wanted: String,
    },
    /// The payment belongs to another network or account.
    #[error("the payment belongs to network {network}, account {payer}, not to this journal")]
    Foreign {
        /// Its network.
        network: NetworkId,
        /// Its payer, hex.
        payer: String,
    },
    /// A file has invalid content.
    #[error("{} is damaged: {reason}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// Another process is signing for this account.
    #[error("another wallet process has been signing for this account for {0:?}; try again")]
    Busy(Duration),
    /// An error of the file system.
    #[error("{}", path.display())]
    File {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
}

/// An account's payments in one network.
#[derive(Clone, Debug)]
pub struct Journal {
    dir: PathBuf,
    network: NetworkId,
    payer: Address,
    /// Locks on payments that this process is sending. Released when the journal and its clones are dropped.
    claims: Arc<Mutex<Vec<File>>>,
}

/// The journal while only this process may sign for the account. Dropping it releases the lock.
#[derive(Debug)]
pub struct LockedJournal {
    journal: Journal,
    _lock: File,
}

impl Journal {
    /// Opens the journal in a network's directory and creates it if needed.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn open(network_dir: &Path, network: NetworkId, payer: Address) -> Result<Journal, JournalError> {
        let dir = network_dir.join(hex::encode(payer.0));
        durable::make_dir(&dir).map_err(|source| file_error(&dir, source))?;
        Ok(Journal { dir, network, payer, claims: Arc::default() })
    }

    /// Locks the account, waiting at most `patience`.
    ///
    /// # Errors
    /// [`JournalError::Busy`] if another process holds the lock longer.
    pub fn lock(&self, patience: Duration) -> Result<LockedJournal, JournalError> {
        let lock = self.acquire("lock", patience)?;
        let _notes = self.acquire("notes.lock", NOTES_PATIENCE)?;
        // With both locks, nobody else is writing: temporary files are leftovers of crashes.
        durable::sweep(&self.dir).map_err(|source| file_error(&self.dir, source))?;
        // A crash may have left the last entry's name unsynced. Sync it before building on it.
        durable::sync_dir(&self.dir).map_err(|source| file_error(&self.dir, source))?;
        Ok(LockedJournal { journal: self.clone(), _lock: lock })
    }

    /// All used seqs with their notes.
    ///
    /// # Errors
    /// [`JournalError`] if a note cannot be read.
    pub fn notes(&self) -> Result<BTreeMap<Seq, Note>, JournalError> {
        let mut notes = BTreeMap::new();
        let fault = |source| file_error(&self.dir, source);
        for entry in std::fs::read_dir(&self.dir).map_err(fault)? {
            let name = entry.map_err(fault)?.file_name();
            let seq = name.to_str().and_then(|name| name.strip_suffix(".payment")).and_then(|text| text.parse().ok());
            if let Some(seq) = seq.map(Seq) {
                notes.insert(seq, self.note(seq)?);
            }
        }
        Ok(notes)
    }

    /// The note of the payment at `seq`.
    ///
    /// # Errors
    /// [`JournalError`] if the note cannot be read.
    pub fn note(&self, seq: Seq) -> Result<Note, JournalError> {
        let path = self.path(seq, "note");
        let mut note = match durable::read(&path, NOTE_BYTES_MAX) {
            Ok(bytes) => serde_json::from_slice(&bytes).map_err(|error| damaged(&path, error))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Note::FRESH,
            Err(source) => return Err(file_error(&path, source)),
        };
        // The receipt counts; the note may be older.
        if self.path(seq, "receipt").exists() {
            note.progress = Progress::Final;
        }
        Ok(note)
    }

    /// The payment at `seq`, checked for its network, account, seq and signature.
    ///
    /// # Errors
    /// [`JournalError::Damaged`] if a check fails.
    pub fn payment(&self, seq: Seq) -> Result<Option<SignedPayment>, JournalError> {
        let path = self.path(seq, "payment");
        let text = match durable::read(&path, PAYMENT_FILE_BYTES_MAX) {
            Ok(text) => text,
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(file_error(&path, source)),
        };
        let bytes = hex::decode(text.trim_ascii_end()).map_err(|error| damaged(&path, error))?;
        let signed = SignedPayment::from_bytes(&bytes, MAX_PAYMENT_BYTES).map_err(|error| damaged(&path, error))?;
        if !self.owns(&signed) || signed.payment.seq != seq {
            return Err(damaged(&path, "it belongs to another network, account or seq"));
        }
        if !signed.is_signed() {
            return Err(damaged(&path, "its signature is invalid"));
        }
        Ok(Some(signed))
    }

    /// The receipt at `seq`. It was verified before it was written.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn receipt(&self, seq: Seq) -> Result<Option<Vec<u8>>, JournalError> {
        let path = self.path(seq, "receipt");
        match durable::read(&path, MAX_RECEIPT_BYTES) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(source) => Err(file_error(&path, source)),
        }
    }

    /// The path of an entry's file.
    #[must_use]
    pub fn path(&self, seq: Seq, part: &str) -> PathBuf {
        self.dir.join(format!("{:020}.{part}", seq.0))
    }

    /// Records progress. A lower progress than the known one changes nothing.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn learn(&self, seq: Seq, progress: Progress, reason: &str) -> Result<(), JournalError> {
        let _notes = self.acquire("notes.lock", NOTES_PATIENCE)?;
        let mut note = self.note(seq)?;
        if progress < note.progress || (progress == note.progress && note.reason == reason) {
            return Ok(());
        }
        note.progress = progress;
        reason.clone_into(&mut note.reason);
        self.write_note(seq, &note)
    }

    /// Records that the user has learned the outcome: from now on an equal request is a second payment. Without an
    /// outcome, records that the user knows the payment is on its way.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn reported(&self, seq: Seq) -> Result<(), JournalError> {
        let _notes = self.acquire("notes.lock", NOTES_PATIENCE)?;
        let before = self.note(seq)?;
        let has_ended = before.progress >= Progress::Passed;
        let note = Note { reported: has_ended, accepted: true, ..before.clone() };
        if note == before { Ok(()) } else { self.write_note(seq, &note) }
    }

    /// Claims the payment at `seq` for this process while the journal or a clone of it exists. Returns `false` if
    /// another process has claimed it. The caller must hold the account's lock, or two processes could decide
    /// differently.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn claim(&self, seq: Seq) -> Result<bool, JournalError> {
        let claim = self.try_claim(seq)?;
        let is_free = claim.is_some();
        self.claims.lock().unwrap_or_else(PoisonError::into_inner).extend(claim);
        Ok(is_free)
    }

    /// Whether a process has claimed the payment at `seq`.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn is_claimed(&self, seq: Seq) -> Result<bool, JournalError> {
        Ok(self.try_claim(seq)?.is_none())
    }

    fn try_claim(&self, seq: Seq) -> Result<Option<File>, JournalError> {
        let path = self.path(seq, "payment");
        // Some network file systems lock only files that are open for writing.
        let file = OpenOptions::new().read(true).write(true).open(&path).map_err(|source| file_error(&path, source))?;
        match file.try_lock() {
            Ok(()) => Ok(Some(file)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(source)) => Err(file_error(&path, source)),
        }
    }

    /// Stores a receipt. The caller has verified that it belongs to the payment at `seq`.
    ///
    /// # Errors
    /// [`JournalError::File`].
    pub fn finish(&self, seq: Seq, receipt: &[u8]) -> Result<(), JournalError> {
        let _notes = self.acquire("notes.lock", NOTES_PATIENCE)?;
        let path = self.path(seq, "receipt");
        match durable::create(&path, receipt) {
            // All verified receipts are equivalent; the first one stays.
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => Ok(()),
            outcome => outcome.map_err(|source| file_error(&path, source)),
        }
    }

    fn write_note(&self, seq: Seq, note: &Note) -> Result<(), JournalError> {
        let path = self.path(seq, "note");
        let bytes = serde_json::to_vec(note).map_err(|error| damaged(&path, error))?;
        durable::replace(&path, &bytes).map_err(|source| file_error(&path, source))
    }

    fn acquire(&self, name: &str, patience: Duration) -> Result<File, JournalError> {
        let path = self.dir.join(name);
        let fault = |source| file_error(&path, source);
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false).mode(0o600);
        let lock = options.open(&path).map_err(fault)?;
        let start = Instant::now();
        loop {
            match lock.try_lock() {
                Ok(()) => return Ok(lock),
                Err(TryLockError::Error(source)) => return Err(fault(source)),
                Err(TryLockError::WouldBlock) if start.elapsed() >= patience => {
                    return Err(JournalError::Busy(patience));
                }
                Err(TryLockError::WouldBlock) => std::thread::sleep(LOCK_PAUSE),
            }
        }
    }

    fn owns(&self, signed: &SignedPayment) -> bool {
        signed.payment.network == self.network && signed.payment.payer.address() == self.payer
    }
}

impl LockedJournal {
    /// The journal itself.
    #[must_use]
    pub fn journal(&self) -> &Journal {
        &self.journal
    }

    /// Assigns a seq to a payment and stores it. After `Ok` it survives a power cut and may be sent. Returns the bytes
    /// to send: those on disk if the payment was recorded before.
    ///
    /// # Errors
    /// [`JournalError::OtherPayment`] if the seq was ever assigned to another payment.
    pub fn record(&self, signed: &SignedPayment) -> Result<SignedPayment, JournalError> {
        let journal = &self.journal;
        if !journal.owns(signed) {
            return Err(JournalError::Foreign {
                network: signed.payment.network,
                payer: hex::encode(signed.payment.payer.address().0),
            });
        }
        let seq = signed.payment.seq;
        let path = journal.path(seq, "payment");
        let text = format!("{}\n", hex::encode(signed.to_bytes()));
        match durable::create(&path, text.as_bytes()) {
            Ok(()) => Ok(signed.clone()),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => match journal.payment(seq)? {
                Some(held) if held.payment == signed.payment => Ok(held),
                Some(held) => Err(JournalError::OtherPayment {
                    seq,
                    held: held.payment.id().to_string(),
                    wanted: signed.payment.id().to_string(),
                }),
                None => Err(damaged(&path, "it was deleted while being read")),
            },
            Err(source) => Err(file_error(&path, source)),
        }
    }
}

fn file_error(path: &Path, source: io::Error) -> JournalError {
    JournalError::File { path: path.to_owned(), source }
}

fn damaged(path: &Path, reason: impl std::fmt::Display) -> JournalError {
    JournalError::Damaged { path: path.to_owned(), reason: reason.to_string() }
}

/// What to do before signing a new payment, and the seq to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// Earlier payments not known to be certified, in seq order: send them again first.
    pub resend: Vec<Seq>,
    /// The seq of the next new payment.
    pub sign_at: Seq,
}

/// Why no seq can be chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// The journal has later payments, but none at the next seq.
    #[error(
        "the account's next seq is {missing}, but this wallet has signed seq {held} and nothing at {missing}. Either the endpoint is \
         behind (try again, or use another one), or the key is also used elsewhere, or a payment was signed ahead of its turn. \
         To use seq {missing}, add --seq {missing}"
    )]
    Gap {
        /// The seq without a payment.
        missing: Seq,
        /// The next seq with one.
        held: Seq,
    },
    /// The requested seq was used.
    #[error("seq {asked} is already used; the next free one is {next}")]
    Used {
        /// The requested seq.
        asked: Seq,
        /// The lowest free seq.
        next: Seq,
    },
    /// No seq is left.
    #[error("this account has used all its payment numbers")]
    Exhausted,
}

/// Chooses the next seq.
///
/// `next`: all lower seqs are proven to be settled; 0 if nothing is proven. `asked`: the user's choice. `held`: the
/// seqs in the journal. The result is never in `held` and never a seq that a receipt proves to be settled.
///
/// # Errors
/// [`PlanError`].
pub fn plan(next: Seq, asked: Option<Seq>, held: &BTreeMap<Seq, Progress>) -> Result<Plan, PlanError> {
    let paid = held.iter().rev().find(|(_, progress)| **progress == Progress::Final).map(|(seq, _)| *seq);
    // A verified receipt proves that its seq and all lower ones are settled.
    let floor = match paid {
        Some(seq) => seq.next().ok_or(PlanError::Exhausted)?.max(next),
        None => next,
    };
    let mut resend = Vec::new();
    let mut sign_at = floor;
    while let Some(progress) = held.get(&sign_at) {
        if *progress < Progress::Certified {
            resend.push(sign_at);
        }
        sign_at = sign_at.next().ok_or(PlanError::Exhausted)?;
    }
    match asked {
        Some(seq) if seq < floor || held.contains_key(&seq) => Err(PlanError::Used { asked: seq, next: sign_at }),
        // A payment ahead of the next seq waits for the earlier ones anyway.
        Some(seq) => Ok(Plan { resend, sign_at: seq }),
        None => match held.range(sign_at..).next() {
            Some((later, _)) => Err(PlanError::Gap { missing: sign_at, held: *later }),
            None => Ok(Plan { resend, sign_at }),
        },
    }
}

#[cfg(test)]
mod tests;
