//! Stores every payment that a wallet signs before it is sent. Each account has one directory per
//! network (see [`folder`]).
//!
//! | file | content |
//! | --- | --- |
//! | `lock` | empty; locked while a seq is chosen and signed |
//! | `<seq>.payment` | the signed payment in hex, and on a second line its idempotency key in hex, if it has one |
//! | `<seq>.receipt`, `<seq>.dead` | its outcome: the verified receipt, or what a seq proof has shown in its place |
//! | `<seq>.reply` | for a payment to an object, the verified receipt of the object's reply |
//! | `<seq>.certified`, `<seq>.accepted` | empty; see [`Note`] |
//! | `<seq>.imported` | empty; the payment may have been signed elsewhere, with an idempotency key that this journal does not know |
//! | `open/<seq>` | empty; exists until a caller has received the outcome. The call that will receive it holds a lock on it |
//! | `keys/<hash of an idempotency key>` | the seq of its payment. If that is dead, the next one is in `<hash>-1`, and so on |
//! | `searched` | what searches for idempotency keys have proven about the account's seqs |
//! | `last` | the seq of a recent payment with an outcome: where the search for the next seq starts |
//! | `packs/<random name>` | the contents of payments, receipts or keys that were written together; their own files only point here |
//!
//! The rule: **a seq is used once, and an idempotency key has one payment that is not dead.** Only
//! `last` and `searched` are ever replaced. Creating any other file fails if the name exists, so
//! two processes cannot both succeed even without the lock. With the lock, the second one waits and
//! takes the next seq. A payment is sent only after its file and that of its key are durable.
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

/// Longest idempotency key, in bytes.
pub const MAX_KEY_BYTES: usize = 255;

/// Longest payment file: two lines of hex.
const PAYMENT_FILE_BYTES_MAX: usize = 2 * (MAX_PAYMENT_BYTES + MAX_KEY_BYTES) + 4;

/// Longest file with a seq or a fate.
const SHORT_FILE_BYTES_MAX: usize = 64;

/// Pause between attempts to lock.
const LOCK_PAUSE: Duration = Duration::from_millis(10);

type Result<T> = std::result::Result<T, JournalError>;

/// A recorded payment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The bytes to send.
    pub signed: SignedPayment,
    /// Its idempotency key.
    pub key: Option<String>,
}

impl Entry {
    /// Its seq.
    pub fn seq(&self) -> Seq {
        self.signed.payment.seq
    }

    /// Its id.
    pub fn id(&self) -> PaymentId {
        self.signed.payment.id()
    }
}

/// What is proven about a recorded payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// Nothing: it may be paid, or may be paid later.
    Signed,
    /// Its seq is settled without it, so it will never be applied.
    Dead,
    /// The journal has its verified receipt.
    Paid,
}

/// What the journal knows about a payment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Note {
    /// What is proven.
    pub state: State,
    /// Whether no caller has received the outcome.
    pub is_open: bool,
    /// Whether an endpoint has said that a quorum has voted for it. No decision depends on that.
    pub is_certified: bool,
    /// Whether a caller that did not wait for the outcome was told that the payment is on its way.
    /// Once this payment is paid, an equal request is a second payment.
    pub is_accepted: bool,
}

/// Why the journal fails.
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
    /// A later release has written the journal.
    #[error("{} has format version {found}, but this release reads version {known}: install a newer release", path.display())]
    Version {
        /// The network's directory.
        path: PathBuf,
        /// Its version.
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

/// An account's payments in one network, as one call sees them.
#[derive(Clone, Debug)]
pub struct Journal {
    store: Store,
    network: NetworkId,
    payer: Address,
    /// Locks on the payments whose outcomes this call will receive. Released when the journal and
    /// its clones are dropped.
    claims: Arc<Mutex<Vec<Lock>>>,
}

/// The journal while only this call may sign for the account. Dropping it releases the lock.
#[derive(Debug)]
pub struct LockedJournal {
    journal: Journal,
    _lock: Lock,
}

impl Journal {
    /// The journal in a network's directory. The first payment creates it.
    pub fn open(network_dir: &Path, network: NetworkId, payer: Address) -> Journal {
        Journal::within(&Store::on_disk(network_dir), network, payer)
    }

    pub(crate) fn within(store: &Store, network: NetworkId, payer: Address) -> Journal {
        Journal {
            store: store.within(&hex::encode(payer.0)),
            network,
            payer,
            claims: Arc::default(),
        }
    }

    /// Locks the account. Fails with [`JournalError::Busy`] if another call holds the lock until
    /// the deadline.
    pub async fn lock(&self, deadline: Instant) -> Result<LockedJournal> {
        if !self.has("lock")? {
            self.create("lock", b"")?;
        }
        loop {
            if let Some(held) = self.on("lock", Store::try_lock)? {
                self.on("tmp", |store, _| store.sweep())?;
                return Ok(LockedJournal { journal: self.clone(), _lock: held });
            }
            if Instant::now() >= deadline {
                return Err(JournalError::Busy);
            }
            tokio::time::sleep(LOCK_PAUSE).await;
        }
    }

    /// All used seqs, ascending. Lists the whole directory.
    pub fn seqs(&self) -> Result<Vec<Seq>> {
        self.listed("", ".payment")
    }

    /// The payments whose outcome no caller has received, in seq order.
    pub fn open_entries(&self) -> Result<Vec<Entry>> {
        // A crash may have left a mark without a payment.
        self.listed("open", "")?.into_iter().filter_map(|seq| self.entry(seq).transpose()).collect()
    }

    /// The payments that decide on the next seq: the open ones, and the newest.
    pub fn recent(&self) -> Result<BTreeMap<Seq, State>> {
        let mut recent = BTreeMap::new();
        // `last` is written before a mark is removed. Read in this order, no payment escapes both.
        for seq in self.listed("open", "")? {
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

    /// What is proven about the payment at `seq`.
    pub fn state(&self, seq: Seq) -> Result<State> {
        if self.has(&file(seq, "receipt"))? {
            return Ok(State::Paid);
        }
        Ok(if self.has(&file(seq, "dead"))? { State::Dead } else { State::Signed })
    }

    /// All that is known about the payment at `seq`.
    pub fn note(&self, seq: Seq) -> Result<Note> {
        Ok(Note {
            state: self.state(seq)?,
            is_open: self.has(&mark(seq))?,
            is_certified: self.has(&file(seq, "certified"))?,
            is_accepted: self.has(&file(seq, "accepted"))?,
        })
    }

    /// The payment at `seq`, checked for its network, account, seq and signature.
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

    /// The payment with this idempotency key, unless it is dead.
    pub fn by_key(&self, key: &str) -> Result<Option<Entry>> {
        Ok(self.by_keys(&[key])?.pop())
    }

    /// The payments with these idempotency keys, except for dead ones.
    pub(crate) fn by_keys(&self, keys: &[&str]) -> Result<Vec<Entry>> {
        // A payment is open until its key has a file. Read in this order, it cannot escape both.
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

    /// The receipt at `seq`. It was verified before it was written.
    pub fn receipt(&self, seq: Seq) -> Result<Option<Vec<u8>>> {
        self.read(&file(seq, "receipt"), MAX_RECEIPT_BYTES)
    }

    /// The receipt of the object's reply to the payment at `seq`.
    pub(crate) fn reply(&self, seq: Seq) -> Result<Option<Vec<u8>>> {
        self.read(&file(seq, "reply"), MAX_HISTORY_RECEIPT_BYTES)
    }

    /// Stores a receipt that is verified to be that of the object's reply to the payment at `seq`.
    pub(crate) fn replied(&self, seq: Seq, receipt: &[u8]) -> Result<()> {
        self.create(&file(seq, "reply"), receipt).map(drop)
    }

    /// What took `seq`, if its payment is dead.
    pub fn fate(&self, seq: Seq) -> Result<Option<Fate>> {
        let name = file(seq, "dead");
        let fate = self
            .read(&name, SHORT_FILE_BYTES_MAX)?
            .map(|bytes| Fate::from_bytes(&bytes, SHORT_FILE_BYTES_MAX));
        fate.transpose().map_err(|error| self.damaged(&name, error))
    }

    /// The path of a payment's file; `part` is the name's extension.
    pub fn path(&self, seq: Seq, part: &str) -> PathBuf {
        self.store.path(&file(seq, part))
    }

    /// Records that a caller has received the outcome: from now on an equal request is a second
    /// payment. Without an outcome, records that the caller knows that the payment is on its way.
    pub fn reported(&self, seq: Seq) -> Result<()> {
        if self.state(seq)? == State::Signed {
            return self.create(&file(seq, "accepted"), b"").map(drop);
        }
        self.close(&[seq])
    }

    /// Records that a caller has received the outcomes at these seqs. A payment without one stays
    /// open.
    pub(crate) fn close(&self, seqs: &[Seq]) -> Result<()> {
        let mut ended = BTreeMap::new();
        for &seq in seqs {
            ended.extend((self.state(seq)? != State::Signed).then(|| (seq, mark(seq))));
        }
        ended.last_key_value().map_or(Ok(()), |(seq, _)| self.advance(*seq))?;
        self.on("open", |store, _| store.remove(&ended.into_values().collect::<Vec<_>>()))
    }

    /// Claims the open payment at `seq` while this journal or a clone of it exists. `false` if it
    /// is claimed already, or not open.
    pub fn claim(&self, seq: Seq) -> Result<bool> {
        let claim = self.on(&mark(seq), Store::try_lock)?;
        let is_free = claim.is_some();
        lock(&self.claims).extend(claim);
        Ok(is_free)
    }

    /// Whether the payment at `seq` is open, and no call has claimed it.
    pub(crate) fn is_left_over(&self, seq: Seq) -> Result<bool> {
        Ok(self.on(&mark(seq), Store::try_lock)?.is_some())
    }

    /// Completes the recording of payments, which a crash may have interrupted. After `Ok` they may
    /// be sent.
    pub(crate) fn secure(&self, entries: &[Entry]) -> Result<()> {
        let Some(first) = entries.first() else { return Ok(()) };
        self.on(&file(first.seq(), "payment"), Store::sync)?;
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

    /// Notes an endpoint's word that the payment at `seq` is certified.
    pub(crate) fn certified(&self, seq: Seq) -> Result<()> {
        self.create(&file(seq, "certified"), b"").map(drop)
    }

    /// Notes that the payment at `seq` may have been signed elsewhere.
    pub(crate) fn mark_imported(&self, seq: Seq) -> Result<()> {
        self.create(&file(seq, "imported"), b"").map(drop)
    }

    /// Whether the payment at `seq` is paid, and this journal knows its idempotency key or that it
    /// has none.
    pub(crate) fn is_own_and_paid(&self, seq: Seq) -> Result<bool> {
        Ok(self.state(seq)? == State::Paid && !self.has(&file(seq, "imported"))?)
    }

    /// Stores receipts that are verified to be those of the payments at their seqs. A payment's
    /// receipts are equivalent; the first one stays.
    pub(crate) fn finish(&self, receipts: &[(Seq, Vec<u8>)]) -> Result<()> {
        self.create_all(
            &receipts
                .iter()
                .map(|(seq, receipt)| (file(*seq, "receipt"), receipt))
                .collect::<Vec<_>>(),
        )?;
        receipts.iter().map(|(seq, _)| *seq).max().map_or(Ok(()), |seq| self.advance(seq))
    }

    /// Stores what is proven to have taken `seq` instead of its payment.
    pub(crate) fn bury(&self, seq: Seq, fate: Fate) -> Result<()> {
        self.create(&file(seq, "dead"), &fate.to_bytes())?;
        self.advance(seq)
    }

    /// What searches have stored, if it is readable and has at most `max` bytes.
    pub(crate) fn searched(&self, max: usize) -> Option<Vec<u8>> {
        self.read("searched", max).ok()?
    }

    pub(crate) fn keep_searched(&self, bytes: &[u8]) -> Result<()> {
        self.on("searched", |store, name| store.replace(name, bytes))
    }

    /// The account's journals on the networks that this one continues, the most recent first.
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

    /// An empty journal of the same account, in memory.
    pub(crate) fn scratch(&self) -> Journal {
        Journal::within(&Store::in_memory(), self.network, self.payer)
    }

    /// The first file of an idempotency key that is absent, has the seq `own`, or has a payment
    /// that is not dead. Returns it with its seq.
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

    /// Raises `last`. If a slower process lowers it again, [`Journal::recent`] only has further to
    /// search.
    fn advance(&self, seq: Seq) -> Result<()> {
        if self.read_seq("last")? >= Some(seq) {
            return Ok(());
        }
        self.on("last", |store, name| store.replace(name, seq.to_string().as_bytes()))
    }

    fn owns(&self, signed: &SignedPayment) -> bool {
        signed.payment.network == self.network && signed.payment.payer.address() == self.payer
    }

    fn listed(&self, dir: &str, suffix: &str) -> Result<Vec<Seq>> {
        let names = self.on(dir, Store::list)?;
        let mut seqs: Vec<_> = names
            .iter()
            .filter_map(|name| name.strip_suffix(suffix)?.parse().ok())
            .map(Seq)
            .collect();
        seqs.sort_unstable();
        Ok(seqs)
    }

    fn read_seq(&self, name: &str) -> Result<Option<Seq>> {
        let seq = self
            .read(name, SHORT_FILE_BYTES_MAX)?
            .map(|bytes| String::from_utf8_lossy(&bytes).parse().map(Seq));
        seq.transpose().map_err(|error| self.damaged(name, error))
    }

    fn has(&self, name: &str) -> Result<bool> {
        self.on(name, Store::has)
    }

    fn read(&self, name: &str, max: usize) -> Result<Option<Vec<u8>>> {
        self.on(name, |store, name| store.read(name, max))
    }

    fn create(&self, name: &str, bytes: &[u8]) -> Result<bool> {
        self.on(name, |store, name| store.create(name, bytes))
    }

    fn create_all(&self, files: &[(String, impl AsRef<[u8]>)]) -> Result<BTreeSet<String>> {
        self.on(files.first().map_or("", |(name, _)| name), |store, _| store.create_all(files))
    }

    /// Does something with a file, and names the file in the error.
    fn on<T>(&self, name: &str, act: impl FnOnce(&Store, &str) -> io::Result<T>) -> Result<T> {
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

    /// Assigns a seq to a payment, stores it, and claims it if it is new. After `Ok` it survives a
    /// power cut. Returns the entry on disk, which may be older.
    ///
    /// Fails with [`JournalError::OtherPayment`] if the seq was ever assigned to another payment.
    pub fn record(&self, entry: Entry) -> Result<Entry> {
        Ok(self.record_all(slice::from_ref(&entry))?.pop().unwrap_or(entry))
    }

    /// The same for payments in seq order, with the syncs of one. A crash may leave only the first
    /// ones.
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
        // Open and claimed first: no crash hides a payment, and no other call takes it for a
        // leftover. The marks share one lock.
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
            if held.signed.payment == entry.signed.payment
                && (entry.key.is_none() || held.key == entry.key)
            {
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

fn file(seq: Seq, part: &str) -> String {
    format!("{:020}.{part}", seq.0)
}

fn mark(seq: Seq) -> String {
    format!("open/{:020}", seq.0)
}

fn key_file(key: &str) -> String {
    format!("keys/{}", blake3::hash(key.as_bytes()).to_hex())
}

#[cfg(test)]
mod tests;
