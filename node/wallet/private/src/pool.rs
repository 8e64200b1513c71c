//! Locates a network's shielded pool for the wallet, and fetches its current fees and its proving
//! key.
//!
//! The pool's address is derived from its program and its [`Terms`]. The genesis determines both,
//! so the object at that address is the right one, no matter who has created it.

use crate::files;
use crate::node::{Node, not_shown};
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
use smt_wallet::ids::unsettled;

/// The wallet's safety margin on the storage fee, in units of storage. The price of storage rises
/// as units are sold, so a purchase by somebody else could make the wallet's fee too low. The
/// wallet therefore pays the price that applies after this many more units are sold.
const UNITS_AHEAD: u32 = 16;

/// The hash of the pool's program in a network that continues one from before the first release.
/// That program has the same methods and notes, and the pool's address follows from its hash.
const VERSION_0_PROGRAM: &str = "01553e4dc7720e479c44c7e082b63ba6bd5e071bf273484c32c51c4e14ee6e19";

/// The pool that a genesis names. It lives in the first shard, and may not have been created yet.
#[derive(Clone, Debug)]
pub struct NetworkPool {
    /// The address of the pool's object.
    pub address: Address,
    /// The pool's terms, which are the argument of its `init` method.
    pub terms: Terms,
}

impl NetworkPool {
    /// Derives the pool from the network's genesis, without any request to the node.
    ///
    /// # Errors
    /// `no_pool` if the genesis names no pool, `other_program` if the pool runs a program that this
    /// release does not know, or `bad_proving_key` if the pool's key is not secure enough for this
    /// kind of network.
    pub fn of(node: &Node) -> Result<NetworkPool, Failure> {
        let (genesis, current) = (node.network.genesis(), smt_pool::program_hash());
        let program = genesis.pool.as_ref().map_or(current, |named| named.program);
        if genesis.pool.is_none() && !genesis.is_development() {
            let text = "this network has no private payments, because its genesis names no pool";
            return Err(Failure::text(Exit::Failed, "no_pool", text));
        }
        if program != current && program.to_hex() != VERSION_0_PROGRAM {
            let text = "this network's pool runs another program than this wallet knows; use the \
                        release that has founded the network";
            return Err(Failure::text(Exit::Failed, "other_program", text));
        }
        let terms = smt_pool::terms(genesis, &node.network.hash());
        // The all-zero address lies in the first shard. The level is that of the network on which
        // the pool was created, which after a restart is an earlier network.
        let shard = Address::default().shard(genesis.pool_origin(node.network.hash()).level);
        let pool = NetworkPool {
            // `GUESTS_RATE`, the gas per second that the pool sponsors, also affects the address.
            address: founded_address(shard, &program, &terms.to_arguments(), GUESTS_RATE),
            terms,
        };
        pool.verifying_key()?.check_strength(genesis.kind()).map_err(bad_key)?;
        Ok(pool)
    }

    /// Asks the node whether the pool has been created. The answer is not verified.
    ///
    /// # Errors
    /// The node does not answer.
    pub fn exists(&self, node: &Node) -> Result<bool, Failure> {
        let query = ObjectQuery { object: node.network.show(&self.address).into() };
        match node.retry(|| node.remote.call::<methods::GetObject>(&query)) {
            Err(failure) if failure.kind == ErrorKind::UnknownObject.word() => Ok(false),
            found => found.map(|_| true).map_err(unsettled),
        }
    }

    /// Reads the pool's [`Head`] from the newest signed state, with that state's time in
    /// microseconds. Fails until the pool exists and its whole proving key has been uploaded.
    pub(crate) fn head(&self, node: &Node) -> Result<(Head, u64), Failure> {
        let signed = node.signed(&self.address, HEAD_KEY)?;
        let head = signed.value.and_then(|value| Head::from_bytes(&value).ok());
        // `missing_key` is the hash of the parts that the pool still lacks, or zeros if it has all.
        let head = head.filter(|head| head.missing_key == [0; 32]);
        Ok((head.ok_or_else(|| not_shown("the pool with its proving key"))?, signed.time_us))
    }

    /// Returns the pool with its current fees, which are computed from the price of storage in
    /// signed state.
    pub(crate) fn priced(&self, node: &Node) -> Result<Pool, Failure> {
        let mut doublings = 0;
        if let Some(prices) = node.network.genesis().limits.prices {
            let in_use: u32 = node.retry(|| node.shard_counter(UNITS_KEY))?;
            let ahead = in_use.saturating_add(UNITS_AHEAD).min(prices.units_max.saturating_sub(1));
            // The pool's storage fee is based on the unit price in its terms, doubled `doublings`
            // times. Find the fewest doublings that reach the network's current price. We compare
            // the prices themselves, because restarting a network under a new genesis can change
            // its prices, but not the pool's terms.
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

    /// Returns a prover with the pool's proving key. The key is fetched once and then kept on disk.
    /// A development network whose genesis names no pool uses the development key instead.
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

    /// Downloads the proving key part by part from the pool's object, and verifies it against the
    /// hash in the pool's terms.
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
