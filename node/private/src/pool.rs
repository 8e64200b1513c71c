//! The network's pool. Its address follows from its program and its terms, and those follow from
//! the genesis. So the object at that address is the right one, no matter who has created it.

use crate::files;
use crate::node::{Node, before_payment, not_shown};
use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::ObjectQuery;
use smt_base::output::{Exit, Failure, say};
use smt_ledger::objects::{UNITS_KEY, founded_address, price_of};
use smt_pool::{
    Data as _, GUESTS_RATE, HEAD_KEY, Head, KEY_FILE_BYTES_MAX, KEY_PART, KeyFile, Pool, Prover,
    ProverError, Terms, VerifyingKey,
};
use smt_types::Address;

/// A wallet pays the price that storage has after so many more units, so that a purchase by
/// somebody else rarely makes its fee too low.
const UNITS_AHEAD: u32 = 16;

/// The pool that a genesis names. It lives in the first shard, and may not have been created yet.
#[derive(Clone, Debug)]
pub struct NetworkPool {
    /// Its object.
    pub address: Address,
    /// The argument of its `init`.
    pub terms: Terms,
}

impl NetworkPool {
    /// The pool of the node's network. It asks the node nothing.
    ///
    /// # Errors
    /// `no_pool` if the genesis names none, `other_program` if this release cannot use it, or
    /// `bad_proving_key` if its key is too weak.
    pub fn of(node: &Node) -> Result<NetworkPool, Failure> {
        let (genesis, program) = (node.network.genesis(), smt_pool::program_hash());
        if genesis.pool.is_none() && !genesis.is_development() {
            let text = "this network has no private payments, because its genesis names no pool";
            return Err(Failure::text(Exit::Failed, "no_pool", text));
        }
        if genesis.pool.as_ref().is_some_and(|named| named.program != program) {
            let text = "this network's pool runs another program than this wallet knows; use the \
                        release that has founded the network";
            return Err(Failure::text(Exit::Failed, "other_program", text));
        }
        let terms = smt_pool::terms(genesis, &node.network.hash());
        let shard = Address::default().shard(genesis.pool_origin(node.network.hash()).level);
        let pool = NetworkPool {
            address: founded_address(shard, &program, &terms.to_arguments(), GUESTS_RATE),
            terms,
        };
        pool.verifying_key()?.check_strength(genesis.kind()).map_err(bad_key)?;
        Ok(pool)
    }

    /// Whether it has been created, by the node's word.
    ///
    /// # Errors
    /// The node does not answer.
    pub fn exists(&self, node: &Node) -> Result<bool, Failure> {
        let query = ObjectQuery { object: node.network.show(&self.address).into() };
        match node.retry(|| node.remote.call::<methods::GetObject>(&query)) {
            Err(failure) if failure.kind == ErrorKind::UnknownObject.word() => Ok(false),
            found => found.map(|_| true).map_err(before_payment),
        }
    }

    /// Its head in the newest signed state, and the time of that state. It fails until the pool is
    /// there with its whole proving key.
    pub(crate) fn head(&self, node: &Node) -> Result<(Head, u64), Failure> {
        let signed = node.signed(&self.address, HEAD_KEY)?;
        let head = signed.value.and_then(|value| Head::from_bytes(&value).ok());
        let head = head.filter(|head| head.missing_key == [0; 32]);
        Ok((head.ok_or_else(|| not_shown("the pool with its proving key"))?, signed.time_us))
    }

    /// The pool with the fees that follow from the signed price of storage.
    pub(crate) fn priced(&self, node: &Node) -> Result<Pool, Failure> {
        let mut doublings = 0;
        if let Some(prices) = node.network.genesis().limits.prices {
            let in_use: u32 = node.retry(|| node.shard_row(UNITS_KEY))?;
            let ahead = in_use.saturating_add(UNITS_AHEAD).min(prices.units_max.saturating_sub(1));
            // A restart can change the network's prices, but the pool keeps its terms.
            let factor = price_of(&prices, ahead, 1)
                .map(|price| price.0.div_ceil(self.terms.unit_price.max(1)));
            let power =
                factor.and_then(u64::checked_next_power_of_two).and_then(u64::checked_ilog2);
            doublings = power.and_then(|count| count.try_into().ok()).unwrap_or(0);
        }
        Ok(Pool {
            address: self.address,
            terms: self.terms.clone(),
            fee: node.network.fee(),
            doublings,
        })
    }

    pub(crate) fn verifying_key(&self) -> Result<VerifyingKey, Failure> {
        VerifyingKey::read(&self.terms.key).map_err(bad_key)
    }

    /// A prover with the pool's key. The wallet fetches that key once, and keeps it.
    pub(crate) fn prover(&self, node: &Node) -> Result<Prover, Failure> {
        if node.network.genesis().pool.is_none() {
            return Prover::development().map_err(bad_key);
        }
        let path = node.dir().join("proving.key");
        if !KeyFile::read(&path).is_ok_and(|file| file.hash() == self.terms.proving_key) {
            files::write(&path, &self.fetch_key(node)?.0)?;
        }
        Prover::open(&path).map_err(bad_key)
    }

    fn fetch_key(&self, node: &Node) -> Result<KeyFile, Failure> {
        say("fetching the pool's proving key, which has about 5 MB; that happens once");
        let mut file = KeyFile::default();
        for number in 0..u32::MAX {
            let part = Vec::<u8>::from_bytes(&node.read(&self.address, KEY_PART, number, None)?)
                .unwrap_or_default();
            let is_whole = part.len() == smt_pool::KEY_PART_BYTES;
            file.0.extend(part);
            if !is_whole || file.0.len() > KEY_FILE_BYTES_MAX {
                break;
            }
        }
        let text = "the node has sent another proving key than the genesis names; use another \
                    node (--rpc URL)";
        if file.hash() == self.terms.proving_key {
            Ok(file)
        } else {
            Err(Failure::text(Exit::Failed, "false_key", text))
        }
    }
}

fn bad_key(error: ProverError) -> Failure {
    Failure::new(Exit::Failed, "bad_proving_key", &error)
}
