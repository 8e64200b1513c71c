//! The journal, which stores every payment that a wallet signs before the payment is sent. After a
//! crash, the wallet can then resend the same payment instead of paying twice.
//!
//! A *call* is one invocation of a wallet's function, such as `pay`. Several calls, even in
//! different processes, can use a journal at once. A call can pass an *idempotency key* (here also
//! just *key*), and all calls with the same key result in one payment.
//!
//! A stored payment has an *outcome* once one of two things is proven. It is *paid* if it has a
//! verified receipt. It is *dead* if a *seq proof* from its shard shows that its seq went to
//! another payment or became void.
//!
//! A payment is *open* until a call has returned the outcome to its caller, which *closes* the
//! payment. A running call *claims* an open payment, so that other calls leave that payment alone.
//!
//! Each account has one directory per network (see [`folder`]), with these files:
//!
//! | file | content |
//! | --- | --- |
//! | `lock` | empty; locked while a seq is chosen and signed |
//! | `<seq>.payment` | the signed payment in hex, and on a second line its idempotency key in hex, if it has one |
//! | `<seq>.receipt`, `<seq>.dead` | the outcome: the verified receipt, or the reason why the payment is dead |
//! | `<seq>.reply` | for a payment to an object, the verified receipt of the object's reply |
//! | `<seq>.certified`, `<seq>.accepted` | empty; see [`Note`] |
//! | `<seq>.imported` | empty; the payment may have been signed elsewhere, with an idempotency key that this journal does not know |
//! | `open/<seq>` | empty; this *mark* exists while the payment is open. A call claims the payment by locking it |
//! | `keys/<hash of an idempotency key>` | the seq of the key's payment. If that payment is dead, the next one is in `<hash>-1`, and so on |
//! | `searched` | a cache for `send/search.rs`, which asks the network whether another device has used a key |
//! | `last` | the seq of a recent payment with an outcome, where the search for the next seq starts |
//! | `packs/<random name>` | the contents of payments, receipts or keys that were written together; their own files only point here |
//!
//! The invariant: **a seq is used once, and an idempotency key has at most one payment that is not
//! dead.**
//!
//! Only `last` and `searched` are ever replaced. Creating any other file fails if the name exists,
//! so two processes cannot both succeed even without the lock. With the lock, the second process
//! waits and takes the next seq. A payment is sent only after its file and its key's file are
//! durable.
//!
//! Paying reads only the open payments and those from `last` on, so its cost does not grow with the
//! journal.

pub mod folder;
mod plan;

pub use plan::{Plan, PlanError, plan};

use crate::lock;
use crate::store::{Lock, Store};
use smt_types::payment::MAX_PAYMENT_BYTES;
use smt_types::proof::{Fate, MAX_HISTORY_RECEIPT_BYTES};
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{Address, Canonical, NetworkId, PaymentId, Seq, SignedPayment};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};
use std::slice;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::time::Instant;

/// The maximum length of an idempotency key, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// The maximum size of a payment file, in bytes. The file has two lines of hex.
const PAYMENT_FILE_BYTES_MAX: usize = 2 * (MAX_PAYMENT_BYTES + MAX_KEY_BYTES) + 4;

/// The maximum size of a file that holds a seq or a `Fate`, in bytes.
const SHORT_FILE_BYTES_MAX: usize = 64;

/// The pause between attempts to lock the account.
const LOCK_PAUSE: Duration = Duration::from_millis(10);

type Result<T> = std::result::Result<T, JournalError>;

/// A recorded payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The bytes to send.
    pub signed: SignedPayment,
    /// The payment's idempotency key, if it has one.
    pub key: Option<String>,
}

impl Entry {
    /// Returns the payment's seq.
    pub fn seq(&self) -> Seq {
        self.signed.payment.seq
    }

    /// Returns the payment's id.
    pub fn id(&self) -> PaymentId {
        self.signed.payment.id()
    }
}

/// What is proven about a recorded payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Nothing is proven. The payment may already be paid, or may be paid later.
    Signed,
    /// The seq went to another payment or became void, so this payment will never be applied.
    Dead,
    /// The journal has the payment's verified receipt.
    Paid,
}

/// What the journal knows about a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Note {
    /// What is proven.
    pub state: State,
    /// Whether the payment is open, which means that no caller has received its outcome.
    pub is_open: bool,
    /// Whether an endpoint has reported that a quorum voted for the payment. This is unverified,
    /// and no decision depends on it.
    pub is_certified: bool,
    /// Whether a caller that did not wait for the outcome was told that the payment is on its way.
    /// If so, a later request with the same payee, amount and memo is not a retry. Once this
    /// payment is paid, that request makes a second payment.
    pub is_accepted: bool,
}

/// An error of the journal.
#[derive(Debug, thiserror::Error)]
pub enum JournalError {
    /// Another payment was signed at this seq.
    #[error(
        "seq {seq} is already used by payment {held}; refusing to sign payment {wanted} with the \
         same seq"
    )]
    OtherPayment {
        /// The seq.
        seq: Seq,
        /// The payment in the journal.
        held: PaymentId,
        /// The refused payment.
        wanted: PaymentId,
    },
    /// The payment belongs to another network or account.
    #[error("the payment belongs to network {network}, account {payer}, not to this journal")]
    Foreign {
        /// The payment's network.
        network: NetworkId,
        /// The payment's payer, in hex.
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
    /// A later release has written the journal.
    #[error(
        "{} has format version {found}, but this release reads version {known}: install a newer \
         release",
        path.display()
    )]
    Version {
        /// The network's directory.
        path: PathBuf,
        /// The journal's format version.
        found: u32,
        /// The version that this release reads.
        known: u32,
    },
    /// Another call is signing for this account, or finishing an earlier payment first.
    #[error("another call was signing for this account until the deadline; try again")]
    Busy,
    /// An error of the file system.
    #[error("{}: {source}", path.display())]
    File {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        source: io::Error,
    },
}

/// One call's handle to an account's payments in one network.
#[derive(Clone, Debug)]
pub struct Journal {
    store: Store,
    network: NetworkId,
    payer: Address,
    /// Locks on the payments whose outcomes this call will receive. Released when the journal and
    /// its clones are dropped.
    claims: Arc<Mutex<Vec<Lock>>>,
}

/// The journal with the account's lock held, so that only this call may sign for the account.
/// Dropping it releases the lock.
#[derive(Debug)]
pub struct LockedJournal {
    journal: Journal,
    _lock: Lock,
}

impl Journal {
    /// Opens the journal of `payer` in a network's directory. Its files are created with the first
    /// payment.
    pub fn open(network_dir: &Path, network: NetworkId, payer: Address) -> Journal {
        Journal::within(&Store::on_disk(network_dir), network, payer)
    }

    /// Opens the journal of `payer` in a network's `store`, which is a directory on disk or in
    /// memory.
    pub(crate) fn within(store: &Store, network: NetworkId, payer: Address) -> Journal {
        Journal {
            store: store.within(&hex::encode(payer.0)),
            network,
            payer,
            claims: Arc::default(),
        }
    }

    /// Locks the account, and removes temporary files that crashes have left behind. Fails with
    /// [`JournalError::Busy`] if another call holds the lock until the deadline.
    pub async fn lock(&self, deadline: Instant) -> Result<LockedJournal> {
        if !self.has("lock")? {
            self.create("lock", b"")?;
        }
        loop {
            if let Some(held) = self.with_file("lock", Store::try_lock)? {
                self.with_file("tmp", |store, _| store.sweep())?;
                return Ok(LockedJournal { journal: self.clone(), _lock: held });
            }
            if Instant::now() >= deadline {
                return Err(JournalError::Busy);
            }
            tokio::time::sleep(LOCK_PAUSE).await;
        }
    }

    /// Returns all used seqs, ascending. Lists the whole directory.
    pub fn seqs(&self) -> Result<Vec<Seq>> {
        self.list_seqs("", ".payment")
    }

    /// Returns the payments whose outcome no caller has received, in seq order.
    pub fn open_entries(&self) -> Result<Vec<Entry>> {
        // Skip a mark in `open/` that has no payment file, which a crash can leave behind.
        self.list_seqs("open", "")?
            .into_iter()
            .filter_map(|seq| self.entry(seq).transpose())
            .collect()
    }

    /// Returns the states of the payments that determine the next seq: the open ones, and those
    /// from `last` on.
    pub fn recent(&self) -> Result<BTreeMap<Seq, State>> {
        let mut recent = BTreeMap::new();
        // List `open/` first, and read the file `last` afterwards. A concurrent call that closes a
        // payment writes `last` first, and then removes the payment's mark from `open/`. So in this
        // order we see every payment in at least one of the two places.
        for seq in self.list_seqs("open", "")? {
            if self.has(&file(seq, "payment"))? {
                recent.insert(seq, self.state(seq)?);
            }
        }
        for seq in (self.read_seq("last")?.unwrap_or_default().0..=u64::MAX).map(Seq) {
            if !self.has(&file(seq, "payment"))? {
                break;
            }
            recent.insert(seq, self.state(seq)?);
        }
        Ok(recent)
    }

    /// Returns what is proven about the payment at `seq`.
    pub fn state(&self, seq: Seq) -> Result<State> {
        if self.has(&file(seq, "receipt"))? {
            return Ok(State::Paid);
        }
        Ok(if self.has(&file(seq, "dead"))? { State::Dead } else { State::Signed })
    }

    /// Returns all that is known about the payment at `seq`.
    pub fn note(&self, seq: Seq) -> Result<Note> {
        Ok(Note {
            state: self.state(seq)?,
            is_open: self.has(&mark(seq))?,
            is_certified: self.has(&file(seq, "certified"))?,
            is_accepted: self.has(&file(seq, "accepted"))?,
        })
    }

    /// Returns the payment at `seq`, checked for its network, account, seq and signature.
    pub fn entry(&self, seq: Seq) -> Result<Option<Entry>> {
        let name = file(seq, "payment");
        let Some(text) = self.read(&name, PAYMENT_FILE_BYTES_MAX)? else { return Ok(None) };
        let mut lines = text.trim_ascii_end().splitn(2, |byte| *byte == b'\n').map(hex::decode);
        let mut line = || lines.next().transpose().map_err(|error| self.damaged(&name, error));
        let signed = SignedPayment::from_bytes(&line()?.unwrap_or_default(), MAX_PAYMENT_BYTES);
        let signed = signed.map_err(|error| self.damaged(&name, error))?;
        let key = line()?
            .map(String::from_utf8)
            .transpose()
            .map_err(|error| self.damaged(&name, error))?;
        if !self.owns(&signed) || signed.payment.seq != seq {
            return Err(self.damaged(&name, "it belongs to another network, account or seq"));
        }
        if !signed.is_signed() {
            return Err(self.damaged(&name, "its signature is invalid"));
        }
        Ok(Some(Entry { signed, key }))
    }

    /// Returns the payment with this idempotency key, unless it is dead.
    pub fn by_key(&self, key: &str) -> Result<Option<Entry>> {
        Ok(self.by_keys(&[key])?.pop())
    }

    /// Returns the payments with these idempotency keys, except for dead ones.
    pub(crate) fn by_keys(&self, keys: &[&str]) -> Result<Vec<Entry>> {
        // Read the open payments first, and the files in `keys/` afterwards. A payment stays open
        // until its idempotency key has a file. So in this order we see every payment in at least
        // one of the two places.
        let open =
            self.open_entries()?.into_iter().filter_map(|entry| Some((entry.key.clone()?, entry)));
        let (mut open, mut found) = (open.collect::<BTreeMap<_, _>>(), Vec::new());
        for key in keys {
            match (self.key_file(key, None)?, open.remove(*key)) {
                ((name, Some(seq)), _) => {
                    let entry = self.entry(seq)?.filter(|entry| entry.key.as_deref() == Some(key));
                    let lacks_key =
                        || self.damaged(&name, format!("seq {seq} has no payment with this key"));
                    found.push(entry.ok_or_else(lacks_key)?);
                }
                (_, Some(open)) if self.state(open.seq())? != State::Dead => found.push(open),
                _ => {}
            }
        }
        Ok(found)
    }

    /// Returns the receipt at `seq`. It was verified before it was written.
    pub fn receipt(&self, seq: Seq) -> Result<Option<Vec<u8>>> {
        self.read(&file(seq, "receipt"), MAX_RECEIPT_BYTES)
    }

    /// Returns the receipt of the object's reply to the payment at `seq`.
    pub(crate) fn reply(&self, seq: Seq) -> Result<Option<Vec<u8>>> {
        self.read(&file(seq, "reply"), MAX_HISTORY_RECEIPT_BYTES)
    }

    /// Stores the receipt of the object's reply to the payment at `seq`. The caller must have
    /// verified it.
    pub(crate) fn store_reply(&self, seq: Seq, receipt: &[u8]) -> Result<()> {
        self.create(&file(seq, "reply"), receipt).map(drop)
    }

    /// If the payment recorded at `seq` is dead, returns how the seq was settled: it went to
    /// another payment, or it became void.
    pub fn fate(&self, seq: Seq) -> Result<Option<Fate>> {
        let name = file(seq, "dead");
        let fate = self
            .read(&name, SHORT_FILE_BYTES_MAX)?
            .map(|bytes| Fate::from_bytes(&bytes, SHORT_FILE_BYTES_MAX));
        fate.transpose().map_err(|error| self.damaged(&name, error))
    }

    /// Returns the path of a payment's file; `part` is the name's extension.
    pub fn path(&self, seq: Seq, part: &str) -> PathBuf {
        self.store.path(&file(seq, part))
    }

    /// Records that a caller has received the outcome of the payment at `seq`, so that a request
    /// with the same payee, amount and memo now makes a second payment. If there is no outcome yet,
    /// this records that the caller knows that the payment is on its way.
    pub fn reported(&self, seq: Seq) -> Result<()> {
        if self.state(seq)? == State::Signed {
            return self.create(&file(seq, "accepted"), b"").map(drop);
        }
        self.close(&[seq])
    }

    /// Records that a caller has received the outcomes at `seqs`. A payment that has no outcome yet
    /// stays open.
    pub(crate) fn close(&self, seqs: &[Seq]) -> Result<()> {
        let mut ended = BTreeMap::new();
        for &seq in seqs {
            ended.extend((self.state(seq)? != State::Signed).then(|| (seq, mark(seq))));
        }
        ended.last_key_value().map_or(Ok(()), |(seq, _)| self.raise_last(*seq))?;
        self.with_file("open", |store, _| store.remove(&ended.into_values().collect::<Vec<_>>()))
    }

    /// Claims the open payment at `seq` for as long as this journal or a clone of it exists.
    /// Returns `false` if the payment is already claimed, or is not open.
    pub fn claim(&self, seq: Seq) -> Result<bool> {
        let claim = self.with_file(&mark(seq), Store::try_lock)?;
        let is_free = claim.is_some();
        lock(&self.claims).extend(claim);
        Ok(is_free)
    }

    /// Returns whether the payment at `seq` is open, and no call has claimed it.
    pub(crate) fn is_left_over(&self, seq: Seq) -> Result<bool> {
        Ok(self.with_file(&mark(seq), Store::try_lock)?.is_some())
    }

    /// Syncs the files of recorded payments and writes the files of their idempotency keys, which a
    /// crash may have left undone. After `Ok`, it is safe to send the payments.
    pub(crate) fn make_durable(&self, entries: &[Entry]) -> Result<()> {
        let Some(first) = entries.first() else { return Ok(()) };
        self.with_file(&file(first.seq(), "payment"), Store::sync)?;
        let mut files = Vec::new();
        for (key, seq) in
            entries.iter().filter_map(|entry| Some((entry.key.as_ref()?, entry.seq())))
        {
            files.push((self.key_file(key, Some(seq))?.0, seq.to_string()));
        }
        let existed = self.create_all(&files)?;
        for (name, seq) in files.iter().filter(|(name, _)| existed.contains(name)) {
            if self.read(name, SHORT_FILE_BYTES_MAX)?.as_deref() != Some(seq.as_bytes()) {
                return Err(self.damaged(
                    name,
                    "two payments have its key, so the file system's locks do not work",
                ));
            }
        }
        Ok(())
    }

    /// Records an endpoint's unverified report that the payment at `seq` is certified.
    pub(crate) fn certified(&self, seq: Seq) -> Result<()> {
        self.create(&file(seq, "certified"), b"").map(drop)
    }

    /// Notes that the payment at `seq` may have been signed elsewhere.
    pub(crate) fn mark_imported(&self, seq: Seq) -> Result<()> {
        self.create(&file(seq, "imported"), b"").map(drop)
    }

    /// Returns whether the payment at `seq` is paid and was not imported, so that this journal
    /// knows for certain which idempotency key it has, if any.
    pub(crate) fn is_own_and_paid(&self, seq: Seq) -> Result<bool> {
        Ok(self.state(seq)? == State::Paid && !self.has(&file(seq, "imported"))?)
    }

    /// Stores the receipts of the payments at the given seqs. The caller must have verified them.
    /// All receipts of a payment are equivalent, so an existing receipt is kept.
    pub(crate) fn finish(&self, receipts: &[(Seq, Vec<u8>)]) -> Result<()> {
        self.create_all(
            &receipts
                .iter()
                .map(|(seq, receipt)| (file(*seq, "receipt"), receipt))
                .collect::<Vec<_>>(),
        )?;
        receipts.iter().map(|(seq, _)| *seq).max().map_or(Ok(()), |seq| self.raise_last(seq))
    }

    /// Marks the payment at `seq` as dead. `fate` is stored with it, and is the proven reason: the
    /// seq went to another payment, or it became void.
    pub(crate) fn mark_dead(&self, seq: Seq, fate: Fate) -> Result<()> {
        self.create(&file(seq, "dead"), &fate.to_bytes())?;
        self.raise_last(seq)
    }

    /// Returns the stored results of searches for idempotency keys, if the file is readable and has
    /// at most `max` bytes.
    pub(crate) fn searched(&self, max: usize) -> Option<Vec<u8>> {
        self.read("searched", max).ok()?
    }

    pub(crate) fn store_searched(&self, bytes: &[u8]) -> Result<()> {
        self.with_file("searched", |store, name| store.replace(name, bytes))
    }

    /// Returns the account's journals on this network's predecessors, the most recent first. A
    /// network has a predecessor if it was restarted from the state of an earlier network. The
    /// predecessors' directories are next to this network's, and are named
    /// `<number>-<genesis hash>` or just `<number>`.
    pub(crate) fn ancestors(&self, genesis: &smt_types::Genesis) -> Vec<Journal> {
        let own = self.store.path("");
        let Some(networks) = own.ancestors().nth(2).filter(|dir| dir.is_dir()) else {
            return Vec::new();
        };
        let open = |old: &smt_types::genesis::Ancestor| {
            let beside = networks.join(format!("{}-{}", old.network, old.genesis_hash.to_hex()));
            let dir = if beside.exists() { beside } else { networks.join(old.network.to_string()) };
            Journal::open(&dir, old.network, self.payer)
        };
        genesis.ancestors().iter().map(open).collect()
    }

    /// Returns an empty journal of the same account, in memory.
    pub(crate) fn scratch(&self) -> Journal {
        Journal::within(&Store::in_memory(), self.network, self.payer)
    }

    /// Finds the current file of an idempotency key. Returns the file's name, and the seq that the
    /// file contains if it exists.
    ///
    /// A key gets a new file each time that its payment turns out to be dead: `<hash>`, `<hash>-1`
    /// and so on. The current file is the first whose payment is not dead. A file that contains the
    /// seq `own` is never skipped, even if its payment is dead.
    fn key_file(&self, key: &str, own: Option<Seq>) -> Result<(String, Option<Seq>)> {
        let (mut name, mut dead) = (key_file(key), 0u64);
        loop {
            match self.read_seq(&name)? {
                Some(seq) if Some(seq) != own && self.state(seq)? == State::Dead => dead += 1,
                seq => return Ok((name, seq)),
            }
            name = format!("{}-{dead}", key_file(key));
        }
    }

    /// Raises the file `last` to `seq`. A slower process may lower it again, which is harmless:
    /// [`Journal::recent`] then only has further to search.
    fn raise_last(&self, seq: Seq) -> Result<()> {
        if self.read_seq("last")? >= Some(seq) {
            return Ok(());
        }
        self.with_file("last", |store, name| store.replace(name, seq.to_string().as_bytes()))
    }

    fn owns(&self, signed: &SignedPayment) -> bool {
        signed.payment.network == self.network && signed.payment.payer.address() == self.payer
    }

    /// Returns the seqs of the files named `<seq><suffix>` in `dir`, in ascending order.
    fn list_seqs(&self, dir: &str, suffix: &str) -> Result<Vec<Seq>> {
        let names = self.with_file(dir, Store::list)?;
        let mut seqs: Vec<_> = names
            .iter()
            .filter_map(|name| name.strip_suffix(suffix)?.parse().ok())
            .map(Seq)
            .collect();
        seqs.sort_unstable();
        Ok(seqs)
    }

    /// Reads a file that holds a seq in decimal. Returns `None` if the file does not exist.
    fn read_seq(&self, name: &str) -> Result<Option<Seq>> {
        let seq = self
            .read(name, SHORT_FILE_BYTES_MAX)?
            .map(|bytes| String::from_utf8_lossy(&bytes).parse().map(Seq));
        seq.transpose().map_err(|error| self.damaged(name, error))
    }

    fn has(&self, name: &str) -> Result<bool> {
        self.with_file(name, Store::has)
    }

    fn read(&self, name: &str, max: usize) -> Result<Option<Vec<u8>>> {
        self.with_file(name, |store, name| store.read(name, max))
    }

    /// Durably creates a file unless it exists, and returns whether it was created.
    fn create(&self, name: &str, bytes: &[u8]) -> Result<bool> {
        self.with_file(name, |store, name| store.create(name, bytes))
    }

    /// Durably creates the files that do not exist yet, and returns the names that already existed.
    fn create_all(&self, files: &[(String, impl AsRef<[u8]>)]) -> Result<BTreeSet<String>> {
        self.with_file(files.first().map_or("", |(name, _)| name), |store, _| {
            store.create_all(files)
        })
    }

    /// Runs `act` on the file `name`, and adds the file's path to any error.
    fn with_file<T>(
        &self,
        name: &str,
        act: impl FnOnce(&Store, &str) -> io::Result<T>,
    ) -> Result<T> {
        act(&self.store, name)
            .map_err(|source| JournalError::File { path: self.store.path(name), source })
    }

    fn damaged(&self, name: &str, reason: impl std::fmt::Display) -> JournalError {
        JournalError::Damaged { path: self.store.path(name), reason: reason.to_string() }
    }
}

impl LockedJournal {
    pub(crate) fn journal(&self) -> Journal {
        self.journal.clone()
    }

    /// Stores a signed payment under its seq, and claims it if it is new. After `Ok`, the payment
    /// survives a power cut. If the same payment was recorded before, returns that earlier entry.
    ///
    /// Fails with [`JournalError::OtherPayment`] if the seq was ever assigned to another payment.
    pub fn record(&self, entry: Entry) -> Result<Entry> {
        Ok(self.record_all(slice::from_ref(&entry))?.pop().unwrap_or(entry))
    }

    /// Records several payments, which must be in seq order, with only as many syncs as one payment
    /// needs. A crash may leave only a prefix of them recorded.
    pub(crate) fn record_all(&self, entries: &[Entry]) -> Result<Vec<Entry>> {
        let (journal, mut marks, mut files, mut first_new) =
            (&self.journal, Vec::new(), Vec::new(), None);
        for entry in entries {
            let (payment, name) = (&entry.signed.payment, file(entry.seq(), "payment"));
            if !journal.owns(&entry.signed) {
                let payer = hex::encode(payment.payer.address().0);
                return Err(JournalError::Foreign { network: payment.network, payer });
            }
            if !journal.has(&name)? {
                marks.push((mark(payment.seq), b""));
                first_new.get_or_insert(payment.seq);
            }
            let key = entry.key.as_ref().map(|key| hex::encode(key) + "\n").unwrap_or_default();
            files.push((name, format!("{}\n{key}", hex::encode(entry.signed.to_bytes()))));
        }
        // Mark the payments as open and claim them before writing their files. A crash then cannot
        // leave a payment without a mark, and no other call can mistake a payment for abandoned.
        // The marks are hard links to one file, so locking the first mark claims all the payments.
        journal.create_all(&marks)?;
        first_new.map(|seq| journal.claim(seq)).transpose()?;
        let existed = journal.create_all(&files)?;
        let on_disk = |(entry, (name, _)): (&Entry, &(String, String))| {
            if !existed.contains(name) {
                return Ok(entry.clone());
            }
            let held = journal.entry(entry.seq())?;
            let held =
                held.ok_or_else(|| journal.damaged(name, "it was deleted while being read"))?;
            let is_same_payment = held.signed.payment == entry.signed.payment;
            let is_key_compatible = entry.key.is_none() || held.key == entry.key;
            if is_same_payment && is_key_compatible {
                return Ok(held);
            }
            Err(JournalError::OtherPayment {
                seq: entry.seq(),
                held: held.id(),
                wanted: entry.id(),
            })
        };
        entries.iter().zip(&files).map(on_disk).collect()
    }
}

/// Returns the name of the file with the extension `part` for the payment at `seq`.
fn file(seq: Seq, part: &str) -> String {
    format!("{:020}.{part}", seq.0)
}

/// Returns the name of the file that marks the payment at `seq` as open.
fn mark(seq: Seq) -> String {
    format!("open/{:020}", seq.0)
}

/// Returns the name of an idempotency key's first file.
fn key_file(key: &str) -> String {
    format!("keys/{}", blake3::hash(key.as_bytes()).to_hex())
}

#[cfg(test)]
mod tests;
