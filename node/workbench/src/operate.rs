//! Submits operations with the user's key.
//!
//! Each call has a [request id](smt_wallet::ids). So its answer is verified, and repeating an
//! interrupted command continues the call instead of making a second one.
//!
//! A [`Signer`] selects a key, and a [`Signing`] holds the loaded key.

use super::session::{Session, usage};
use super::signer::Signer;
use serde_json::json;
use smt_api::methods::{GetTime, MethodDef as _};
use smt_api::schema::ShardTime;
use smt_base::output::{Exit, Failure, Reported as _, one_line, say};
use smt_client::blocking::block_on;
use smt_client::{Connection, Error, Key, Outcome, SharedObject, Simulation};
use smt_types::crypto::SecretKey;
use smt_types::{Address, Digest, RequestId};
use smt_wallet::attempt_failure;
use smt_wallet::ids::{CALL, Once, Request};
use smt_wallet::keyring::Keyring;
use smt_wallet::network::Network;
use smt_wallet::secret::PassphraseSource;
use std::path::PathBuf;
use std::time::Duration;

/// The usual time limit for one call.
pub const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The time limit for all the calls that upload one compiled program.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(180);

/// How far a shard's time may lag behind ours, in microseconds, before we doubt the endpoint.
const DOUBTFUL_LAG_US: u64 = 60_000_000;

/// A call of an object's method, before it is signed.
#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    /// The object to call.
    pub object: Address,
    /// The method's name, for the list of open ids.
    pub name: &'a str,
    /// The method's id.
    pub method: u32,
    /// The arguments, as a CBOR array.
    pub arguments: &'a [u8],
}

impl Call<'_> {
    /// Returns how the description of any call of the method `name` begins.
    pub fn start(name: &str) -> String {
        format!("{CALL}{name} of ")
    }
}

/// A key that signs operations, with the connection that submits them.
#[derive(Debug)]
pub struct Signing {
    /// The secret key.
    pub key: SecretKey,
    /// The other keys that the user can name.
    pub keyring: Keyring,
    /// Where to get the passphrase of the wallet's own key, which pays for storage and gas if the
    /// signing key has too little money. This is set only when the signing key is the [key for
    /// objects](crate::signer).
    pub(crate) fallback_passphrase: Option<PassphraseSource>,
    connection: Connection,
    network: Network,
    /// How messages to the user refer to the key.
    name: String,
    /// Ensures that `announce` prints only once.
    announced: std::sync::Once,
}

impl Signing {
    /// Loads the key that `signer` selects from the wallet at `dir`. A closed network restricts who
    /// can read what, so there this also logs the session in with the key.
    pub fn of(dir: PathBuf, session: &Session, signer: &Signer) -> Result<Signing, Failure> {
        let network = session.pinned()?;
        let connection = session.remote.connection().map_err(failure)?;
        let (hrp, keyring) = (network.hrp(), Keyring::new(&dir, network.genesis()));
        let (key, fallback_passphrase) = (
            signer.key(&keyring)?,
            signer.is_key_for_objects(hrp).then(|| signer.passphrase.clone()),
        );
        if network.genesis().is_closed() {
            session.remote.log_in(&key);
        }
        let name = match (&signer.from, &signer.key_file) {
            (Some(name), _) => format!("your key {name}"),
            (None, Some(_)) => "the key of --key-file".to_owned(),
            (None, None) if fallback_passphrase.is_some() => "your key for objects".to_owned(),
            (None, None) => "your wallet's only key".to_owned(),
        };
        Ok(Signing {
            key,
            keyring,
            fallback_passphrase,
            connection,
            network: network.clone(),
            name,
            announced: std::sync::Once::new(),
        })
    }

    /// Makes the key pay for its calls with its own gas, instead of the object's.
    pub fn with_own_gas(self) -> Signing {
        Signing { connection: self.connection.with_own_gas(), ..self }
    }

    /// Tells the user, once per command, which key signs. The key for objects needs no passphrase,
    /// so the user would otherwise not notice.
    pub fn announce(&self, what: &str) {
        self.announced
            .call_once(|| say(&format!("Signing {} with {}.", one_line(what), self.name)));
    }

    /// Makes a call as one step of a command, and waits for its verified outcome.
    pub(crate) fn operate(&self, call: Call<'_>) -> Result<Outcome, Failure> {
        let request = self.begin(call, &Once::default())?;
        match self.attempt(call, &request, CALL_TIMEOUT) {
            Ok(outcome) => request.note().map(|()| outcome),
            Err(failure) => Err(closed(failed(request, failure))),
        }
    }

    /// Chooses a call's request id: the one that the user has given, that of an equal call that is
    /// still open, or a new one.
    pub fn begin(&self, call: Call<'_>, once: &Once) -> Result<Request, Failure> {
        let (object, arguments) = (self.address(call.object), blake3::hash(call.arguments));
        let terms = format!("{}{object}, arguments {arguments:.32}", Call::start(call.name));
        Request::begin(&self.network, &self.key.public().address(), terms, once, || {
            self.new_id(object)
        })
    }

    /// Makes an id that is dated by the object's shard, because a call expires five minutes after
    /// its id's time. If this machine's clock is ahead, the endpoints' time is used instead. The
    /// endpoints' time is unproven, so if it is far behind ours, a second endpoint is asked too.
    fn new_id(&self, object: smt_client::Address) -> RequestId {
        let (id, query) =
            (block_on(self.connection.new_id(object)), json!({ "object": object.to_string() }));
        let [_, _, _, _, _, _, random @ ..] = id.0;
        let ask = || {
            let reply = block_on(self.connection.call_each::<ShardTime>(GetTime::NAME, &query));
            reply.ok().map(|shard| shard.time_us.0)
        };
        let mut shard_us = ask();
        if shard_us.is_some_and(|time_us| time_us.saturating_add(DOUBTFUL_LAG_US) < id.time_us()) {
            self.connection.leave_endpoint();
            shard_us = shard_us.max(ask());
        }
        shard_us.map_or(id, |time_us| id.min(RequestId::new(time_us, random)))
    }

    /// Makes a call under the request's id, and waits for its verified outcome. Pass a failure on
    /// to [`failed`].
    pub fn attempt(
        &self,
        call: Call<'_>,
        request: &Request,
        timeout: Duration,
    ) -> Result<Outcome, Failure> {
        let object = self.object(call.object, timeout).with_id(request.id);
        block_on(object.operate(call.method, call.arguments)).map_err(|mut error| {
            let wait_ms = error.details.get("retry_after_ms").and_then(|ms| ms.parse::<u64>().ok());
            // A refusal that is not final comes only from the node's trial run, and is unproven.
            if error.refused && !error.is_final {
                error.message =
                    format!("the node says that the call would fail: {}", error.message);
            }
            let is_refused = error.refused;
            let mut failure = attempt_failure(error).with("refused", is_refused);
            failure.fields.extend(wait_ms.map(|wait| ("retry_after_ms".to_owned(), wait.into())));
            failure
        })
    }

    /// Asks the node what a call by this key would answer and cost. The answer is not verified.
    pub fn simulate(&self, call: Call<'_>) -> Result<Simulation<Vec<u8>>, Failure> {
        let object = self.object(call.object, CALL_TIMEOUT);
        block_on(object.simulate_cbor(call.method, call.arguments)).map_err(failure)
    }

    /// Uploads the compiled program `module` to a registry, unless it is published already. Returns
    /// the program's hash. The upload needs no ids, because repeating any of its steps is harmless.
    pub(crate) fn publish(&self, registry: &Address, module: &[u8]) -> Result<Digest, Failure> {
        let (connection, registry) =
            (self.connection.with_timeout(UPLOAD_TIMEOUT), self.address(*registry));
        let signer = Key::from(self.key.clone());
        block_on(connection.publish_at(Some(registry), module, &signer)).map_err(failure)
    }

    fn object(&self, object: Address, timeout: Duration) -> SharedObject {
        let signer = Key::from(self.key.clone());
        SharedObject::new(
            &self.connection.with_timeout(timeout),
            self.address(object),
            Some(&signer),
        )
    }

    fn address(&self, address: Address) -> smt_client::Address {
        smt_client::Address::new(self.network.hrp(), address)
    }
}

/// Ends a command whose call has failed, as [`Request::failed`] does. A call cannot be cancelled,
/// so the advice is to let it expire.
pub fn failed(request: Request, failure: Failure) -> Failure {
    let advice = match request.path() {
        _ if failure.kind != "too_old" => {
            "It runs at most once, and expires five minutes after its id was made".to_owned()
        }
        Some(path) => {
            format!("If no node remembers it, look at the object. Then delete {}", path.display())
        }
        None => {
            "If no node remembers it, look at the object to learn whether it has run".to_owned()
        }
    };
    request.failed(failure, &advice)
}

/// Closes the id of a step that has failed for good, without waiting for the command's output. The
/// command may go on, and an open id would give its next equal step the same failure.
pub(crate) fn closed(mut failure: Failure) -> Failure {
    drop(failure.reported.take().map(|request| request.note()));
    failure
}

/// Converts a client error into a failure, whose exit code tells whether repeating the command can
/// help (`Unfinished`) or not (`Failed`). An error from the object's program itself (`refused`)
/// never counts as temporary, whatever error kind the program has chosen.
fn failure(error: Error) -> Failure {
    if error.is(&["invalid_value"]) {
        return usage(error.message);
    }
    // The object's rate of gas refills over time, so `retry_after_ms` is worth a retry too.
    let is_temporary = error.retryable
        || error.is(&["outcome_unknown"])
        || (!error.refused && error.details.contains_key("retry_after_ms"));
    let exit = if is_temporary { Exit::Unfinished } else { Exit::Failed };
    Failure::foreign(exit, &error.kind, &error.message).with("refused", error.refused)
}
