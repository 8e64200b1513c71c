//! The connection through which the wallet for private payments reads the shielded pool and submits
//! [`Transfer`]s.
//!
//! The endpoint is not trusted. The wallet relies only on [signed state](Signed).
//!
//! A failure with `Exit::Unfinished` is not final: a retry can still succeed, and a payment can
//! still go through.

use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::{ReadMode, ReadObject, SubmitOperation};
use smt_api::wire::HexBytes;
use smt_base::output::{Exit, Failure, duration, say};
use smt_pool::{TRANSFER, TRANSFER_FUEL, Transfer};
use smt_types::crypto::SecretKey;
use smt_types::operation::CALL_US;
use smt_types::{
    Address, Bounded, Canonical, Epoch, NetworkKind, Operation, Payer, Seq, ShardAddress,
};
use smt_wallet::network::Network;
use smt_wallet::remote::Remote;
use smt_wallet::secret::{Seed, random};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant, UNIX_EPOCH};

const PAUSE: Duration = Duration::from_millis(150);

/// Signed state is refused if it is older than this duration plus two epochs, because older state
/// could hide payments.
const AGE_MAX: Duration = Duration::from_secs(60);

const STALE: &str = "stale_state";

/// A connection to the endpoints of a network whose genesis the wallet has pinned.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) remote: Remote,
    pub(crate) network: Network,
    pub(crate) timeout: Duration,
    /// For each shard, the newest epoch for which this connection has returned signed state.
    newest_epochs: RefCell<BTreeMap<ShardAddress, Epoch>>,
}

/// A value in *signed state*: it is proven against a recent snapshot header that the object's
/// committee has signed.
pub(crate) struct Signed {
    pub(crate) value: Option<Vec<u8>>,
    /// The time of the signed state, in microseconds since 1970.
    pub(crate) time_us: u64,
}

impl Node {
    /// Wraps a connection. If the network's money is real, prints a warning that the pool is
    /// unaudited.
    ///
    /// `timeout` limits each wait for the network. Time spent on proving does not count.
    ///
    /// # Errors
    /// The network is closed.
    pub fn new(remote: Remote, network: Network, timeout: Duration) -> Result<Node, Failure> {
        if network.genesis().is_closed() {
            let text = "private payments need an open network: a closed one gives users no proofs \
                        of a pool's state";
            return Err(Failure::text(Exit::Failed, ErrorKind::NotAvailable.word(), text));
        }
        if NetworkKind::of_number(network.id()) == NetworkKind::Value {
            say("warning: nobody outside this project has audited the pool's circuit. A flaw \
                 could lose or expose all that is in the pool");
        }
        Ok(Node { remote, network, timeout, newest_epochs: RefCell::default() })
    }

    /// Returns the underlying connection.
    #[must_use]
    pub fn remote(&self) -> &Remote {
        &self.remote
    }

    /// Returns the pinned network.
    #[must_use]
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns the wallet's directory for the pool of this network.
    #[must_use]
    pub fn dir(&self) -> PathBuf {
        pool_dir(&self.network)
    }

    /// Returns the length of two epochs, which is how long a call that has run may take to appear
    /// in signed state.
    pub(crate) fn lag(&self) -> Duration {
        Duration::from_millis(self.network.genesis().epoch_ms.into()).saturating_mul(2)
    }

    /// Retries `attempt` while it fails with `Exit::Unfinished`, until the timeout. Switches to
    /// another endpoint if the current one serves stale state.
    pub(crate) fn retry<T>(
        &self,
        mut attempt: impl FnMut() -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let started = Instant::now();
        loop {
            let outcome = attempt();
            let Err(failure) = &outcome else { return outcome };
            if failure.kind == STALE
                && let Ok(connection) = self.remote.connection()
            {
                connection.leave_endpoint();
            }
            if failure.exit != Exit::Unfinished || started.elapsed() >= self.timeout {
                return outcome;
            }
            std::thread::sleep(PAUSE);
        }
    }

    /// Reads the value under `key` in an object's signed state. Fails with `stale_state` if the
    /// state is too old, or older than the state of an earlier read from the same shard.
    pub(crate) fn signed(&self, object: &Address, key: &[u8]) -> Result<Signed, Failure> {
        let (value, header) = self.remote.object_value(&self.network, object, key)?;
        let time_us = header.dense.time_us;
        let age =
            UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(Duration::from_micros(time_us));
        if age > AGE_MAX.saturating_add(self.lag()) {
            return Err(stale(&format!("is {} old by this machine's clock", duration(age))));
        }
        if self
            .newest_epochs
            .borrow()
            .get(&header.shard)
            .is_some_and(|newest| header.epoch < *newest)
        {
            return Err(stale("is older than one that it has just shown"));
        }
        self.newest_epochs.borrow_mut().insert(header.shard, header.epoch);
        Ok(Signed { value, time_us })
    }

    /// Reads one of the first shard's own counters from signed state, such as the storage units in
    /// use. That is the pool's shard, and it stores its counters under the all-zero address. A
    /// missing counter counts as 0.
    pub(crate) fn shard_counter<T: Canonical + Default>(&self, key: u8) -> Result<T, Failure> {
        let value = self.signed(&Address::default(), &[key])?.value;
        Ok(value.and_then(|bytes| T::from_bytes(&bytes, bytes.len()).ok()).unwrap_or_default())
    }

    /// Calls the getter `method` of `object` with the single argument `number`, and returns its
    /// unverified answer.
    pub(crate) fn read(
        &self,
        object: &Address,
        method: u32,
        number: u32,
        read: Option<ReadMode>,
    ) -> Result<Vec<u8>, Failure> {
        let (object, arguments) =
            (self.network.show(object).into(), HexBytes(smt_pool::Data::to_bytes(&(number,))));
        let request = ReadObject { object, method, arguments, read, after: None };
        Ok(self.retry(|| self.remote.call::<methods::ReadObject>(&request))?.answer.0)
    }

    /// Submits a transfer to the pool. Unless there is a `gas_key`, a new random key signs the call
    /// and the pool pays for it, so that neither the signature nor the gas identifies the user.
    ///
    /// The call's expiry is computed from `time_us`, the time of signed state, because the local
    /// clock could identify this machine.
    pub(crate) fn submit(
        &self,
        pool: Address,
        transfer: &Transfer,
        time_us: u64,
        gas_key: Option<&SecretKey>,
    ) -> Result<(), Failure> {
        // Each call needs an unused lane (see `LaneId`). A new key has used none, so lane 0 will
        // do.
        let (key, lane, payer) = match gas_key {
            Some(key) => (key.clone(), u64::from_le_bytes(random()?), Payer::Caller),
            None => (SecretKey::from_seed(*Seed::generate()?.as_bytes()), 0, Payer::Object),
        };
        let operation = Operation {
            network: self.network.id(),
            object: pool,
            caller: key.public(),
            lane,
            seq: Seq(0),
            // The call must not outlive its transfer.
            expires_us: time_us
                .saturating_add(CALL_US)
                .min(transfer.spend.expires_ms().saturating_mul(1_000)),
            fuel: TRANSFER_FUEL,
            payer,
            method: TRANSFER,
            arguments: Bounded::truncated(transfer.to_arguments()),
        };
        let request = SubmitOperation {
            operation: HexBytes(operation.sign(&key).to_bytes()),
            timeout_ms: None,
        };
        self.remote.call::<methods::SubmitOperation>(&request).map(drop)
    }
}

fn pool_dir(network: &Network) -> PathBuf {
    network.dir().join("pool")
}

/// Returns the directory of the private journals.
///
/// A stopped network can be restarted under a new genesis, for which the wallet has a new
/// directory. Pending transfers stay valid across such a restart, so the journals remain in the
/// directory of the network on which the pool was created. In contrast, each network has its own
/// cached copy of the pool's log, because a restart can lose the log's last entries.
pub(crate) fn journals_dir(network: &Network) -> PathBuf {
    let founder = network.genesis().pool_origin(network.hash()).network;
    if founder == network.id() {
        pool_dir(network)
    } else {
        network.dir().with_file_name(founder.to_string()).join("pool")
    }
}

/// Builds the retryable error "the node's signed state `how`".
pub(crate) fn stale(how: &str) -> Failure {
    let text = format!("the node's signed state {how}; try again, or use another node (--rpc URL)");
    Failure::text(Exit::Unfinished, STALE, text)
}

pub(crate) fn not_shown(what: &str) -> Failure {
    Failure::text(Exit::Unfinished, "not_shown", format!("no signed state shows {what} yet"))
}
