//! The faucet, which pays coins to clients that call `smt_faucet`. There are two kinds:
//!
//! | faucet | pays from | limits |
//! | --- | --- | --- |
//! | development, [`Purse::development`] | the replica's account, whose key anybody can derive | only the amount of one payment |
//! | limited, [`Purse::open`] | an account with a secret key | daily limits per client and in total, which survive a restart |
//!
//! The faucet signs one payment per request, and records the payment in its [`Book`] before
//! submitting it. It resubmits the payment until a cut has used its seq. After signing, the faucet
//! never returns a retryable error, because the client's retry would request a second payment.
//!
//! Its payments need no request id, because it signs each only once.
//!
//! A limited faucet must never sign a seq twice or exceed its limits. To survive crashes, it keeps
//! its book on disk. To withstand a Byzantine replica, it runs on a node of its account's shard,
//! usually a follower, and takes its seq, its balance and the date from cuts that the node has
//! verified. It serves only the node's own clients, because its limits are by IP address, which a
//! forwarded call would hide.
//!
//! A development faucet keeps its book only in memory. That is enough, because only its own replica
//! pays from the account, and that replica stores each batch durably before sending it.

mod book;
pub(crate) mod service;

use crate::lock;
use book::{Book, Funds, PayoutRequest};
use smt_api::error::{ErrorKind, RpcError};
use smt_base::durable;
use smt_base::version::{FormatError, optional};
use smt_genesis::shape::{FAUCET_MAX, faucet_default};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Amount, Genesis, Payment, Seq, SignedPayment};
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

/// Name of the book's file in the state directory.
pub const FILE: &str = "faucet.json";

/// A node's faucet.
pub enum Faucet {
    /// The node has no faucet.
    None {
        /// The endpoint of the network's faucet, if the operator has named it.
        url: Option<String>,
    },
    /// The node has a faucet, which pays from this purse.
    Paying(Box<Purse>),
}

/// What a faucet pays, in base units. A day begins at midnight UTC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Allowance {
    /// The amount paid if the client requests no particular amount.
    pub amount: u64,
    /// The maximum amount that one client receives in a day.
    pub client_daily: u64,
    /// The maximum amount that all clients together receive in a day.
    pub daily: u64,
}

/// Why a faucet cannot start.
#[derive(Debug, thiserror::Error)]
#[error("{0}. Deleting the book would reset today's limits")]
pub struct OpenError(#[from] FormatError);

/// A faucet's *purse* is its account, with its limits and its book.
pub struct Purse {
    key: SecretKey,
    pub(crate) allowance: Allowance,
    /// The file of the book; `None` on a development network.
    file: Option<PathBuf>,
    book: Mutex<Book>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct AccountState {
    pub(crate) balance: Amount,
    pub(crate) next_seq: Seq,
    /// The timestamp of the newest cut, in microseconds since 1970.
    pub(crate) time_us: u64,
}

impl Purse {
    /// Creates the faucet of a replica in a development network, which pays from the account of
    /// `key`.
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

    /// Creates a limited faucet that pays from the account of `key`. Its book is in the state
    /// directory `dir`. The caller must hold that directory's lock.
    ///
    /// # Errors
    /// [`OpenError`] if there is a book that cannot be read.
    pub fn open(key: SecretKey, allowance: Allowance, dir: &Path) -> Result<Purse, OpenError> {
        let file = dir.join(FILE);
        let mut book: Book = optional(book::FORMAT.json(&file))?.unwrap_or_default();
        book.use_account(key.public().address());
        Ok(Purse { key, allowance, file: Some(file), book: Mutex::new(book) })
    }

    pub(crate) fn address(&self) -> Address {
        self.key.public().address()
    }

    /// Signs a payment of `amount` to `payee` for the client at the IP address `client`, if the
    /// balance and the limits allow it. A limited faucet writes the payment to its book on disk
    /// before returning, so this call blocks.
    pub(crate) fn sign(
        &self,
        genesis: &Genesis,
        account: AccountState,
        client: IpAddr,
        payee: Address,
        amount: Amount,
    ) -> Result<SignedPayment, RpcError> {
        let mut book = lock(&self.book);
        book.settle(account.next_seq);
        let payment =
            Payment::new(genesis.network, self.key.public(), book.next_seq(), payee, amount);
        payment.check_form(&self.address())?;
        let funds = Funds { balance: account.balance, fee: genesis.limits.fee() };
        let request = PayoutRequest { client, amount, time_us: account.time_us };
        let Some(file) = &self.file else {
            book.check_without_limits(funds, amount)?;
            return Ok(book.add_pending(payment.sign(&self.key)));
        };
        book.check(&self.allowance, funds, request)?;
        // Change a copy, so that the book in memory stays as it was if the write fails.
        let mut next = book.clone();
        next.count(request);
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

    /// Drops the payments below `next_seq`, the account's next seq in the newest cut, and returns
    /// the signed payments that are still pending. This may block while the book is being written.
    pub(crate) fn pending(&self, next_seq: Seq) -> Vec<smt_api::wire::HexBytes> {
        let mut book = lock(&self.book);
        book.settle(next_seq);
        book.pending()
    }
}

#[cfg(test)]
mod tests;
