//! A shielded pool under the development key, whose proofs can be forged. They cost a replica the same as real ones.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use ciborium::Value as Cbor;
use smt_harness::eventually;
use smt_ledger::objects::{NO_ARGUMENTS, RegistryMethod};
use smt_pool::{Data, Draft, Head, Log, Order, Pool, SpendingKey, Transfer, VerifyingKey, insecure};
use smt_types::{Address, Amount, Digest};

use super::user::{User, bytes};

/// The pool's getter for its head.
const HEAD: u32 = 2;

/// A deposit that pays for the gas of a million transfers, at the highest fee of a development network.
const DEPOSIT: Amount = Amount(1 << 36);

/// Longest wait for an entry of the pool's log.
const PATIENCE: Duration = Duration::from_secs(60);

/// A pool, and the user who has created it.
pub(crate) struct Founder {
    pub(crate) pool: Pool,
    pub(crate) user: User,
    key: SpendingKey,
}

impl Founder {
    /// Publishes the program and creates an empty pool. `fee` is the network's.
    pub(crate) fn new(user: User, fee: Amount) -> Result<Founder> {
        let terms = smt_pool::terms(&Digest::ZERO, &VerifyingKey::development(), Amount::ZERO);
        let arguments = [user.publish(smt_pool::PROGRAM)?, bytes(&terms.to_arguments())];
        let address = Address(decode(&user.call(user.registry, RegistryMethod::Create as u32, &arguments)?)?);
        Ok(Founder { pool: Pool { address, terms, fee }, user, key: SpendingKey::from_seed(&[1; 32]) })
    }

    /// Puts money into the pool.
    pub(crate) fn deposit(&mut self) -> Result<()> {
        self.user.pay(self.pool.address, DEPOSIT, self.key.viewing_key().deposit_memo(&[0; 32]).into())
    }

    fn read<T: Data>(&self, method: u32, arguments: &[u8]) -> Result<T> {
        decode(&self.user.read(self.pool.address, method, &ciborium::from_reader::<Vec<Cbor>, _>(arguments)?)?)
    }

    /// Waits until the log has exactly so many entries.
    pub(crate) fn head(&self, entries: usize) -> Result<Head> {
        eventually("the pool has an entry for each deposit and transfer", PATIENCE, || {
            let head: Head = self.read(HEAD, NO_ARGUMENTS)?;
            ensure!(head.entries as usize == entries, "it has {} instead of {entries}", head.entries);
            Ok(head)
        })
    }

    /// Drafts a payment from a log of so many entries, which fit one page.
    pub(crate) fn forger(&self, entries: usize) -> Result<Forger> {
        let head = self.head(entries)?;
        let log = Log::new(self.read(smt_pool::ENTRIES, &smt_pool::entries_arguments(0))?, &head)?;
        let payee = SpendingKey::from_seed(&[2; 32]).viewing_key().address();
        let order = Order::Send { payee, amount: Amount(5), memo: String::new() };
        let draft = Draft::new(&self.pool, &log, &self.key, &log.scan(&self.key.viewing_key()), &order)?;
        Ok(Forger { pool: self.pool.clone(), log, draft, entries })
    }
}

/// Makes any number of transfers like one draft.
pub(crate) struct Forger {
    pub(super) pool: Pool,
    log: Log,
    pub(crate) draft: Draft,
    /// The length of the log once all its transfers have run.
    pub(crate) entries: usize,
}

impl Forger {
    /// A transfer that the pool accepts once.
    pub(crate) fn make(&mut self) -> Transfer {
        self.entries = self.entries.saturating_add(1);
        for nullifier in &mut self.draft.spend.nullifiers {
            *nullifier = blake3::hash(nullifier).into();
            nullifier[0] = 0;
        }
        insecure::forge(&self.pool, &self.log, self.draft.spend.clone())
    }

    /// A transfer whose proof is for another one. The pool finds that out only by verifying it.
    pub(super) fn falsify(&self) -> Transfer {
        let mut transfer = insecure::forge(&self.pool, &self.log, self.draft.spend.clone());
        transfer.spend.nullifiers = [[1; 32], [2; 32]];
        transfer
    }
}

/// The arguments of [`smt_pool::TRANSFER`].
pub(crate) fn arguments(transfer: &Transfer) -> Result<Vec<Cbor>> {
    Ok(vec![ciborium::from_reader(transfer.to_bytes().as_slice())?])
}

fn decode<T: Data>(bytes: &[u8]) -> Result<T> {
    T::from_bytes(bytes).map_err(|_| anyhow!("an answer has another type than expected"))
}
