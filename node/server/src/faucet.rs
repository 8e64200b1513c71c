//! What a node does about `smt_faucet`.
//!
//! | faucet | pays from | limits |
//! | --- | --- | --- |
//! | [`Purse::development`] | the replica's account, whose key anybody can derive | only the amount of one payment |
//! | [`Purse::open`] | an account with a secret key | for each client and day, and for each day; they survive a restart |
//!
//! A faucet signs one payment for a request, and enters it in its [`book`] before it leaves the
//! node. It submits that payment until its seq is used. After signing, it returns no error that
//! invites the client to ask again.
//!
//! A limited faucet runs on a node of its account's shard, usually a follower. So its seq, its
//! balance and the date come from cuts that the node has verified, and never from an answer of one
//! replica. Its book is durable, so whatever crashes or lies, it signs no seq twice and pays no
//! more than its limits. It serves only the node's own clients, because a forwarded call would hide
//! who is asking.
//!
//! A development faucet needs no file. Only its replica uses the account, and a batch is durable
//! before it is sent.

mod book;
pub(crate) mod service;

use crate::lock;
use book::{Book, Funds, Wish};
use smt_api::error::{ErrorKind, RpcError};
use smt_base::durable;
use smt_genesis::shape::{FAUCET_MAX, faucet_default};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, Genesis, Payment, Seq, SignedPayment};
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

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
    /// It pays from this purse.
    Paying(Box<Purse>),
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

/// A faucet's account, with its limits and its book.
pub struct Purse {
    key: SecretKey,
    pub(crate) allowance: Allowance,
    /// The file of the book; `None` on a development network.
    file: Option<PathBuf>,
    book: Mutex<Book>,
}

/// The faucet's account in the newest cut, or on a development network as it is now.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cut {
    pub(crate) balance: Amount,
    pub(crate) next_seq: Seq,
    /// The cut's time, microseconds since 1970.
    pub(crate) time_us: u64,
}

impl Purse {
    /// The faucet of a replica of a development network, with the key of its account.
    #[must_use]
    pub fn development(key: SecretKey, genesis: &Genesis) -> Purse {
        let allowance = Allowance {
            amount: faucet_default(&genesis.limits),
            client_daily: FAUCET_MAX,
            daily: u64::MAX,
        };
        Purse { key, allowance, file: None, book: Mutex::default() }
    }

    pub(crate) fn is_development(&self) -> bool {
        self.file.is_none()
    }

    /// Reads the book in the state directory `dir`, whose lock the caller holds.
    ///
    /// # Errors
    /// [`OpenError`] if there is a book that cannot be read.
    pub fn open(key: SecretKey, allowance: Allowance, dir: &Path) -> Result<Purse, OpenError> {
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
        Ok(Purse { key, allowance, file: Some(file), book: Mutex::new(book) })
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
        let mut book = lock(&self.book);
        book.settle(cut.next_seq);
        let payment =
            Payment::new(genesis.network, self.key.public(), book.next_seq(), payee, amount);
        payment.check_form(&self.address())?;
        let funds = Funds { balance: cut.balance, fee: genesis.limits.fee() };
        let wish = Wish { client, amount, time_us: cut.time_us };
        let Some(file) = &self.file else {
            book.check_without_limits(funds, amount)?;
            return Ok(book.add_pending(payment.sign(&self.key)));
        };
        book.check(&self.allowance, funds, wish)?;
        let mut next = book.clone();
        next.count(wish);
        let signed = next.add_pending(payment.sign(&self.key));
        let bytes = serde_json::to_vec(&next).map_err(io::Error::other);
        if let Err(error) = bytes.and_then(|bytes| durable::replace(file, &bytes)) {
            tracing::error!(%error, file = %file.display(), "cannot write the faucet's book");
            return Err(RpcError::new(
                ErrorKind::Internal,
                "the faucet cannot write its book, so it pays nothing",
            ));
        }
        *book = next;
        Ok(signed)
    }

    /// The signed payments whose seqs are still unused in a cut with this next seq. May block.
    pub(crate) fn pending(&self, next_seq: Seq) -> Vec<smt_api::wire::HexBytes> {
        let mut book = lock(&self.book);
        book.settle(next_seq);
        book.pending()
    }
}

#[cfg(test)]
mod tests;
