//! A shielded pool under the development key, whose proofs can be forged. They cost a replica the
//! same as real ones.

use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use ciborium::Value as Cbor;
use smt_base::clock::Clock;
use smt_harness::eventually;
use smt_ledger::objects::{NO_ARGUMENTS, RegistryMethod};
use smt_pool::{
    Data, Draft, HEAD, Head, Log, Order, Pool, SpendingKey, Terms, Transfer, VerifyingKey, insecure,
};
use smt_types::{Address, Amount, Prices};

use super::user::{User, bytes};

/// A deposit that pays the fees of many thousand transfers, at the highest prices of a development
/// network.
const DEPOSIT: Amount = Amount(1 << 38);

/// The attackers buy a little over half of the shard's storage, which doubles its price eight or
/// nine times.
const DOUBLINGS: u8 = 10;

/// A forger's transfers are valid for so much longer than a wallet's, because all are made from one
/// draft.
const LONGER_MS: u64 = 50 * 60_000;

/// Longest wait for an entry of the pool's log.
const PATIENCE: Duration = Duration::from_secs(60);

/// A pool, and the user who has created it.
pub(crate) struct Founder {
    pub(crate) pool: Pool,
    pub(crate) user: User,
    key: SpendingKey,
}

impl Founder {
    /// Publishes the program and creates an empty pool, which the user owns.
    pub(crate) fn new(user: User, prices: Option<Prices>) -> Result<Founder> {
        let (fee, unit_price) =
            prices.map_or((Amount::ZERO, 0), |prices| (prices.fee, prices.unit_price.0));
        let key = VerifyingKey::development().as_bytes().to_vec();
        let terms = Terms { network: [0; 32], key, proving_key: [0; 32], unit_price };
        let arguments = [user.publish(smt_pool::PROGRAM)?, bytes(&terms.to_arguments())];
        let address = Address(decode(&user.call(
            user.registry,
            RegistryMethod::Create as u32,
            &arguments,
        )?)?);
        Ok(Founder {
            pool: Pool { address, terms, fee, doublings: DOUBLINGS },
            user,
            key: SpendingKey::from_seed(&[1; 32]),
        })
    }

    /// Puts money into the pool.
    pub(crate) fn deposit(&mut self) -> Result<()> {
        let memo = self.key.viewing_key().deposit_memo(&self.user.address(), &[0; 32], DOUBLINGS);
        self.user.pay(self.pool.address, DEPOSIT, memo.into())
    }

    fn read<T: Data>(&self, method: u32, arguments: &[u8]) -> Result<T> {
        decode(&self.user.read(
            self.pool.address,
            method,
            &ciborium::from_reader::<Vec<Cbor>, _>(arguments)?,
        )?)
    }

    /// Waits until the log has exactly so many entries.
    pub(crate) fn head(&self, entries: usize) -> Result<Head> {
        eventually("the pool has an entry for each deposit and transfer", PATIENCE, || {
            let head: Head = self.read(HEAD, NO_ARGUMENTS)?;
            ensure!(
                head.entries as usize == entries,
                "it has {} instead of {entries}",
                head.entries
            );
            Ok(head)
        })
    }

    /// Drafts a payment from a log of so many entries, which fit one page.
    pub(crate) fn forger(&self, entries: usize) -> Result<Forger> {
        let head = self.head(entries)?;
        let log = Log::new(self.read(smt_pool::ENTRIES, &(0u32,).to_bytes())?, &head)?;
        let payee = SpendingKey::from_seed(&[2; 32]).viewing_key().address();
        let order = Order::Send { payee, amount: Amount(5), memo: String::new() };
        let time_ms = (Clock::start().now() / 1_000).saturating_add(LONGER_MS);
        let draft = Draft::new(
            &self.pool,
            &log,
            &self.key,
            &log.scan(&self.key.viewing_key()),
            &order,
            time_ms,
        )?;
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
