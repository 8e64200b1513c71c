//! An endpoint, of which only recent signed state is believed.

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
use smt_wallet::secret::Seed;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::{Duration, Instant, UNIX_EPOCH};

/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(150);

/// How old a signed state may be, beyond two epochs. An older one could hide payments.
const AGE_MAX: Duration = Duration::from_secs(60);

/// The kind of the failure for a signed state that is too old.
const STALE: &str = "stale_state";

/// The endpoints of a pinned network.
#[derive(Clone, Debug)]
pub struct Node {
    pub(crate) remote: Remote,
    pub(crate) network: Network,
    pub(crate) timeout: Duration,
    /// The newest epoch that it has shown of each shard.
    shown: RefCell<BTreeMap<ShardAddress, Epoch>>,
}

/// An entry of an object's state, as its committee has signed it.
pub(crate) struct Signed {
    pub(crate) value: Option<Vec<u8>>,
    /// The time of that state.
    pub(crate) time_us: u64,
}

impl Node {
    /// `timeout` limits each wait for the network. The time to prove does not count. On a network
    /// of value, this prints a warning.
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
        Ok(Node { remote, network, timeout, shown: RefCell::default() })
    }

    /// Its connection.
    #[must_use]
    pub fn remote(&self) -> &Remote {
        &self.remote
    }

    /// Its network.
    #[must_use]
    pub fn network(&self) -> &Network {
        &self.network
    }

    /// The wallet's directory for the pool of this network.
    #[must_use]
    pub fn dir(&self) -> PathBuf {
        pool_dir(&self.network)
    }

    /// Two epochs, within which a signed state shows what has run.
    pub(crate) fn lag(&self) -> Duration {
        Duration::from_millis(self.network.genesis().epoch_ms.into()).saturating_mul(2)
    }

    /// Repeats an attempt while it is unfinished, and leaves an endpoint whose signed state is too
    /// old.
    pub(crate) fn retry<T>(
        &self,
        mut attempt: impl FnMut() -> Result<T, Failure>,
    ) -> Result<T, Failure> {
        let leave_if_stale = |failure: &Failure| {
            if failure.kind == STALE
                && let Ok(connection) = self.remote.connection()
            {
                connection.leave_endpoint();
            }
        };
        retry(self.timeout, || attempt().inspect_err(leave_if_stale))
    }

    /// A value in a recent signed state. Each call sees the state of the one before it, or a later
    /// one.
    pub(crate) fn signed(&self, object: &Address, key: &[u8]) -> Result<Signed, Failure> {
        let (value, header) = self.remote.object_value(&self.network, object, key)?;
        let time_us = header.dense.time_us;
        let age =
            UNIX_EPOCH.elapsed().unwrap_or_default().saturating_sub(Duration::from_micros(time_us));
        if age > AGE_MAX.saturating_add(self.lag()) {
            return Err(stale(&format!("is {} old by this machine's clock", duration(age))));
        }
        if self.shown.borrow().get(&header.shard).is_some_and(|newest| header.epoch < *newest) {
            return Err(stale("is older than one that it has just shown"));
        }
        self.shown.borrow_mut().insert(header.shard, header.epoch);
        Ok(Signed { value, time_us })
    }

    /// A number that the first shard keeps under the address of zeros, in a signed state. A missing
    /// row stands for 0.
    pub(crate) fn shard_row<T: Canonical + Default>(&self, key: u8) -> Result<T, Failure> {
        let value = self.signed(&Address::default(), &[key])?.value;
        Ok(value.and_then(|bytes| T::from_bytes(&bytes, bytes.len()).ok()).unwrap_or_default())
    }

    /// The node's word on a getter that takes one number.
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

    /// Submits a transfer with a new key. The call's expiry follows from the time of a signed
    /// state, because this machine's clock could identify it. The pool pays, because the purchase
    /// of a key's gas would identify the user too.
    pub(crate) fn submit(
        &self,
        pool: Address,
        transfer: &Transfer,
        time_us: u64,
    ) -> Result<(), Failure> {
        let key = SecretKey::from_seed(*Seed::generate()?.as_bytes());
        let operation = Operation {
            network: self.network.id(),
            object: pool,
            caller: key.public(),
            lane: 0,
            seq: Seq(0),
            expires_us: time_us
                .saturating_add(CALL_US)
                .min(transfer.spend.expires_ms().saturating_mul(1_000)),
            fuel: TRANSFER_FUEL,
            payer: Payer::Object,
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

/// The directory of the private journals. A transfer stays valid across a restart of the network,
/// so they stay with the network that has founded the pool. The copy of the log does not, because a
/// restart can lose its last entries.
pub(crate) fn journals_dir(network: &Network) -> PathBuf {
    let founder = network.genesis().pool_origin(network.hash()).network.network;
    if founder == network.id() {
        pool_dir(network)
    } else {
        network.dir().with_file_name(founder.to_string()).join("pool")
    }
}

/// Repeats an attempt while it is unfinished, until the timeout.
pub(crate) fn retry<T>(
    timeout: Duration,
    mut attempt: impl FnMut() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let started = Instant::now();
    loop {
        match attempt() {
            Err(failure) if failure.exit == Exit::Unfinished && started.elapsed() < timeout => {
                std::thread::sleep(PAUSE)
            }
            outcome => return outcome,
        }
    }
}

/// An endpoint can make the preparation of a payment fail, so such a failure must not look like the
/// end of an earlier payment.
pub(crate) fn before_payment(mut failure: Failure) -> Failure {
    failure.message.push_str("\nthis command has sent nothing, but an earlier one may have");
    failure.exit = Exit::Unfinished;
    failure
}

pub(crate) fn stale(how: &str) -> Failure {
    let text = format!("the node's signed state {how}; try again, or use another node (--rpc URL)");
    Failure::text(Exit::Unfinished, STALE, text)
}

pub(crate) fn not_shown(what: &str) -> Failure {
    Failure::text(Exit::Unfinished, "not_shown", format!("no signed state shows {what} yet"))
}
