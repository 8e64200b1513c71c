//! What a node does about `smt_faucet`.
//!
//! | faucet | pays from | limits |
//! | --- | --- | --- |
//! | [`Faucet::Development`] | the replica's account, whose key anybody can derive | only the amount of one payment |
//! | [`Faucet::Limited`] | an account with a secret key | for each client and day, and for each day; they survive a restart |
//!
//! A limited faucet runs on a node of its account's shard, usually a follower. So its seq, its balance and the date come from cuts that the
//! node has verified, and never from an answer of one replica. Each payment is counted and stored in the [`book`] before it leaves the node,
//! and is submitted again until a cut has used its seq. So whatever crashes or lies, the faucet signs no seq twice and pays no more than its
//! limits. It serves only the node's own clients, because a forwarded call would hide who is asking.

pub(crate) mod service;

mod book;

use book::{Book, Funds, Wish};
use smt_api::error::{ErrorKind, RpcError};
use smt_base::durable;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, Genesis, Payment, Seq, SignedPayment};
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Name of the book's file in the state directory.
pub const FILE: &str = "faucet.json";

/// Longest file, bytes: several times what the bounds of the book allow.
const FILE_BYTES_MAX: usize = 8 << 20;

/// A node's faucet.
pub enum Faucet {
    /// It has none.
    None {
        /// The endpoint of the network's faucet, if the operator has named it.
        url: Option<String>,
    },
    /// Each replica of a development network has one, which pays the accounts of its shard.
    Development(Box<Unlimited>),
    /// That of a test network.
    Limited(Box<Limited>),
}

/// The faucet of a replica of a development network.
pub struct Unlimited {
    pub(crate) key: SecretKey,
    pub(crate) amount_default: u64,
    /// One payment at a time: the next seq is free only when the previous payment is certified. Holds that payment.
    pub(crate) turn: tokio::sync::Mutex<Option<SignedPayment>>,
}

impl Faucet {
    /// That of a replica of a development network, with the key of its account.
    #[must_use]
    pub fn development(key: SecretKey, genesis: &Genesis) -> Faucet {
        let amount_default = smt_genesis::shape::faucet_default(&genesis.limits);
        Faucet::Development(Box::new(Unlimited { key, amount_default, turn: tokio::sync::Mutex::default() }))
    }
}

/// What a faucet pays, in base units. A day begins at midnight UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// To a client that names no amount.
    pub amount: u64,
    /// To one client in a day.
    pub client_daily: u64,
    /// To all clients in a day.
    pub daily: u64,
}

/// Why a faucet cannot start.
#[derive(Debug, thiserror::Error)]
#[error("cannot read the faucet's book {}; deleting it would reset today's limits", file.display())]
pub struct OpenError {
    file: PathBuf,
    #[source]
    source: io::Error,
}

/// A faucet with a secret key and limits.
pub struct Limited {
    key: SecretKey,
    pub(crate) allowance: Allowance,
    file: PathBuf,
    book: Mutex<Book>,
}

/// The faucet's account in the newest cut.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub(crate) balance: Amount,
    pub(crate) next_seq: Seq,
    /// The cut's time, microseconds since 1970.
    pub(crate) time_us: u64,
}

impl Limited {
    /// Reads the book in the state directory `dir`, whose lock the caller holds.
    ///
    /// # Errors
    /// [`OpenError`] if there is a book that cannot be read.
    pub fn open(key: SecretKey, allowance: Allowance, dir: &Path) -> Result<Limited, OpenError> {
        let file = dir.join(FILE);
        let read = match durable::read(&file, FILE_BYTES_MAX) {
            Ok(bytes) => match smt_base::version::check_json(&file, &bytes, book::VERSION) {
                Ok(()) => serde_json::from_slice(&bytes).map_err(io::Error::other),
                Err(error) => Err(io::Error::other(error)),
            },
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Book::default()),
            Err(error) => Err(error),
        };
        let mut book: Book = read.map_err(|source| OpenError { file: file.clone(), source })?;
        book.use_account(key.public().address());
        Ok(Limited { key, allowance, file, book: Mutex::new(book) })
    }

    pub(crate) fn address(&self) -> Address {
        self.key.public().address()
    }

    /// Signs a payment if balance and limits allow it, and makes it durable. Blocks.
    pub(crate) fn sign(
        &self,
        genesis: &Genesis,
        cut: Cut,
        client: IpAddr,
        payee: Address,
        amount: Amount,
    ) -> Result<SignedPayment, RpcError> {
        let mut book = self.book();
        book.settle(cut.next_seq);
        let payment = Payment::new(genesis.network, self.key.public(), book.next_seq(), payee, amount);
        payment.check_form(&self.address())?;
        let funds = Funds { balance: cut.balance, fee: genesis.limits.fee() };
        let wish = Wish { client, amount, time_us: cut.time_us };
        book.check(&self.allowance, funds, wish)?;
        let signed = payment.sign(&self.key);
        let mut next = book.clone();
        next.enter(wish, &signed);
        let bytes = serde_json::to_vec(&next).map_err(io::Error::other);
        if let Err(error) = bytes.and_then(|bytes| durable::replace(&self.file, &bytes)) {
            tracing::error!(%error, file = %self.file.display(), "cannot write the faucet's book");
            return Err(RpcError::new(ErrorKind::Internal, "the faucet cannot write its book, so it pays nothing"));
        }
        *book = next;
        Ok(signed)
    }

    /// The signed payments whose seqs are still unused in a cut with this next seq. May block.
    pub(crate) fn pending(&self, next_seq: Seq) -> Vec<smt_api::wire::HexBytes> {
        let mut book = self.book();
        book.settle(next_seq);
        book.pending()
    }

    fn book(&self) -> MutexGuard<'_, Book> {
        self.book.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests;
