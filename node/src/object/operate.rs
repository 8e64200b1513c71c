//! Chooses the key that signs for the `object` commands, and submits operations with that key.
//!
//! A call must not run twice just because a command was interrupted. So `smt-client` records each
//! signed call in a journal, where the call stays *open* until its outcome is known. Repeating the
//! command continues the open call instead of signing a second one. Calls are signed for the
//! network whose genesis the wallet has stored (*pinned*).
//!
//! The journal also keeps calls that were turned away. Only an equal call resends one of those.
//!
//! On a development network, the default signer is the *key for objects*, an unencrypted key that
//! the wallet creates for this purpose only.
//!
//! `Signer` holds the flags that select a key, and `Signing` holds the loaded key.

use super::cli::Signer;
use super::session::{Session, usage};
use crate::wallet::commands::signing_key;
use smt_base::durable;
use smt_base::output::{Exit, Failure, one_line, say};
use smt_client::blocking::{Connection, SharedObject, block_on};
use smt_client::{Error, Key, OpenCall, Outcome, Simulation};
use smt_ledger::objects::RegistryMethod;
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::{Address, Digest};
use smt_wallet::keyring::Keyring;
use smt_wallet::secret::{PassphraseSource, Seed, read_seed};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Once;
use std::time::Duration;

/// The default time limit for a call.
pub(super) const CALL_TIMEOUT: Duration = Duration::from_secs(30);

/// The time limit for all the calls that upload one compiled program.
const UPLOAD_TIMEOUT: Duration = Duration::from_secs(180);

/// The wallet's folder for the journal of calls.
const JOURNAL_DIR: &str = "calls";

/// The name of the file that holds the key for objects.
const KEY_FILE: &str = "objects.key";

/// The name of the file that is locked while the key for objects is being created.
const LOCK_FILE: &str = "objects.lock";

/// A key that signs operations, with the connection that submits them.
#[derive(Debug)]
pub(super) struct Signing {
    pub(super) key: SecretKey,
    /// The other keys that the user can name.
    pub(super) keyring: Keyring,
    /// Where to get the passphrase of the wallet's own key, which pays for storage and gas if the
    /// signing key has too little money. This is set only when the signing key is the key for
    /// objects.
    pub(super) fallback_passphrase: Option<PassphraseSource>,
    connection: Connection,
    /// The network's address prefix.
    hrp: Hrp,
    /// How messages to the user refer to the key.
    name: String,
    /// Ensures that `announce` prints only once.
    announced: Once,
}

impl Signer {
    /// Loads the key that the flags name, or else the wallet's only key.
    ///
    /// On a development network, the default is the key for objects, which needs no passphrase. No
    /// recovery phrase restores that key, so it must not own anything on other networks.
    pub(crate) fn key(&self, keyring: &Keyring) -> Result<SecretKey, Failure> {
        if self.is_key_for_objects(keyring.hrp) {
            return key_for_objects(&keyring.wallet_dir);
        }
        signing_key(keyring, self.from.as_ref(), self.key_file.as_deref(), &self.passphrase)
    }

    /// Returns whether the flags select the key for objects, and that key does not exist yet.
    pub(super) fn would_create_key(&self, dir: &Path, hrp: Hrp) -> bool {
        self.is_key_for_objects(hrp) && !dir.join(KEY_FILE).exists()
    }

    fn is_key_for_objects(&self, hrp: Hrp) -> bool {
        self.from.is_none() && self.key_file.is_none() && hrp == Hrp::Dev
    }
}

impl Signing {
    /// Loads the key that `signer` selects from the wallet at `dir`. A closed network restricts who
    /// can read what, so there this also logs the session in with the key.
    pub(super) fn of(dir: PathBuf, session: &Session, signer: &Signer) -> Result<Signing, Failure> {
        let network = session.pinned()?;
        let connection = session
            .remote
            .connection()
            .map_err(failure)?
            .with_journal(&dir.join(JOURNAL_DIR))
            .into();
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
            hrp,
            name,
            announced: Once::new(),
        })
    }

    /// Makes the key pay for its calls with its own gas, instead of the object's.
    pub(super) fn with_own_gas(self) -> Signing {
        Signing { connection: self.connection.with_own_gas(), ..self }
    }

    /// Makes the key sign a new call even if an equal one was turned away and may still run.
    pub(super) fn again(self) -> Signing {
        Signing { connection: self.connection.as_async().signing_again().into(), ..self }
    }

    /// Tells the user, once per command, which key signs. The key for objects needs no passphrase,
    /// so the user would otherwise not notice.
    pub(super) fn announce(&self, what: &str) {
        self.announced
            .call_once(|| say(&format!("Signing {} with {}.", one_line(what), self.name)));
    }

    /// Calls a mutator, given by its id and its CBOR arguments, and waits for the outcome. If an
    /// earlier command left an identical call open, this continues that call instead. The key's
    /// other open calls to the object are awaited first. `timeout` applies to each call.
    pub(super) fn operate(
        &self,
        call: (Address, u32, &[u8]),
        timeout: Duration,
    ) -> Result<Outcome, Failure> {
        self.operate_with(call, timeout, || ())
    }

    /// Works like `operate`, and runs `on_new_call` just before it signs a new call.
    pub(super) fn operate_with(
        &self,
        (object, method, arguments): (Address, u32, &[u8]),
        timeout: Duration,
        on_new_call: impl FnOnce(),
    ) -> Result<Outcome, Failure> {
        let connection = self.connection.with_timeout(timeout);
        let mut earlier = self.open_calls(&object)?;
        let equal =
            earlier.iter().position(|call| call.method == method && call.arguments == arguments);
        let equal = equal.map(|place| earlier.remove(place));
        self.await_earlier(&earlier, timeout)?;
        let outcome = if let Some(call) = equal {
            say("This goes on with the same call of an earlier command, whose outcome was not \
                 known.");
            connection.finish_call(&call)
        } else {
            on_new_call();
            let object = smt_client::Address::new(self.hrp, object);
            SharedObject::new(&connection, object, Some(&self.signer())).operate(method, arguments)
        };
        outcome.map_err(|error| self.explain(error))
    }

    /// Asks the node what a call by this key would answer and cost. The answer is not verified.
    pub(super) fn simulate(
        &self,
        (object, method, arguments): (Address, u32, &[u8]),
    ) -> Result<Simulation<Vec<u8>>, Failure> {
        let (connection, object) = (
            self.connection.with_timeout(CALL_TIMEOUT),
            smt_client::Address::new(self.hrp, object),
        );
        let object =
            smt_client::SharedObject::new(connection.as_async(), object, Some(&self.signer()));
        block_on(object.simulate_cbor(method, arguments)).map_err(failure)
    }

    /// Uploads the compiled program `module` to a registry, unless it is published already. Returns
    /// the program's hash.
    pub(super) fn publish(&self, registry: &Address, module: &[u8]) -> Result<Digest, Failure> {
        // No command comes back for the steps of an earlier upload, so close them here. The next
        // statement reports any that remain open.
        let steps = [RegistryMethod::Upload as u32, RegistryMethod::Publish as u32];
        for call in self.open_calls(registry)?.iter().filter(|call| steps.contains(&call.method)) {
            drop(self.connection.with_timeout(CALL_TIMEOUT).finish_call(call));
        }
        self.await_earlier(&self.open_calls(registry)?, CALL_TIMEOUT)?;
        let (connection, registry) = (
            self.connection.with_timeout(UPLOAD_TIMEOUT),
            smt_client::Address::new(self.hrp, *registry),
        );
        let published =
            block_on(connection.as_async().publish_at(Some(registry), module, &self.signer()));
        published.map_err(|error| self.explain(error))
    }

    fn signer(&self) -> Key {
        self.key.clone().into()
    }

    /// Returns this key's calls to `object` that earlier commands have left without an outcome.
    fn open_calls(&self, object: &Address) -> Result<Vec<OpenCall>, Failure> {
        let mut calls = self.connection.open_calls().map_err(failure)?;
        calls.retain(|call| {
            call.object.raw() == *object && call.caller.raw() == self.key.public().address()
        });
        Ok(calls)
    }

    /// Waits for the outcomes of earlier open calls and prints them, so that none of these calls
    /// runs after a new call. Fails only if a call has no outcome yet.
    ///
    /// A call that may have succeeded stays open, because the user was told to repeat its command.
    fn await_earlier(&self, calls: &[OpenCall], timeout: Duration) -> Result<(), Failure> {
        for call in calls {
            let earlier =
                format!("This key's earlier call of method {} of {}", call.method, call.object);
            say(&format!("{earlier} is open. Waiting up to {} s for it first.", timeout.as_secs()));
            match self.connection.with_timeout(timeout).await_call(call) {
                Ok(None) => say(&format!(
                    "{earlier} may have run, but the nodes have forgotten its outcome. Repeat its \
                     command once to close the call; it will not run again."
                )),
                Ok(Some(done)) => say(&format!(
                    "{earlier} has run as operation {}. Repeat its command once to get the answer \
                     and close the call; it will not run again.",
                    done.ordinal
                )),
                Err(error) if self.is_open(&error) => {
                    let text = format!(
                        "{earlier} has no outcome yet, so the new call was not sent. Repeat the \
                         command when the node answers: it finishes the earlier call first. That \
                         call has met this: {}",
                        one_line(&error.message)
                    );
                    return Err(Failure::text(Exit::Unfinished, "unfinished", text));
                }
                Err(error) => say(&one_line(&format!("{earlier} has ended: {error}"))),
            }
        }
        Ok(())
    }

    /// Returns whether the call that failed with `error` is still in the journal, so that repeating
    /// the command would continue it. An unknown outcome alone does not imply that, because a call
    /// is also removed from the journal once the nodes have forgotten its outcome.
    fn is_open(&self, error: &Error) -> bool {
        let has_it = |calls: Vec<OpenCall>| {
            calls.iter().any(|call| Some(&call.id) == error.details.get("id"))
        };
        error.is(&["outcome_unknown"]) && self.connection.open_calls().map_or(true, has_it)
    }

    /// Converts a call's error into a failure. If the outcome is unknown, adds advice on whether it
    /// is safe to repeat the command.
    fn explain(&self, error: Error) -> Failure {
        if !error.is(&["outcome_unknown"]) {
            return failure(error);
        }
        let (exit, advice) = if self.is_open(&error) {
            (Exit::Unfinished, "the call may still run; repeat the command to continue it")
        } else {
            (
                Exit::Failed,
                "the call may have run, and the same command would sign a new one: look at the \
                 object first",
            )
        };
        let text = format!("{}\n{advice}", one_line(&error.message));
        Failure::text(exit, &error.kind, text).with("id", error.details.get("id").cloned())
    }
}

/// Converts a client error into a failure, whose exit code tells whether repeating the command can
/// help (`Unfinished`) or not (`Failed`). An error from the object's program itself (`refused`)
/// never counts as temporary, whatever error kind the program has chosen.
fn failure(error: Error) -> Failure {
    if error.is(&["invalid_value"]) {
        return usage(error.message);
    }
    // `retry_after_ms` means that the object has reached its limit of gas per second for this
    // caller. The library has given up at its timeout, but the allowance refills over time, so the
    // command counts as unfinished rather than failed.
    let wait_ms = error
        .details
        .get("retry_after_ms")
        .and_then(|text| text.parse::<u64>().ok())
        .filter(|_| !error.refused);
    let exit = if error.retryable || wait_ms.is_some() { Exit::Unfinished } else { Exit::Failed };
    let mut failure =
        Failure::foreign(exit, &error.kind, &error.message).with("refused", error.refused);
    failure.fields.extend(wait_ms.map(|wait| ("retry_after_ms".to_owned(), wait.into())));
    for name in ["id", "expires_us"] {
        let value = error.details.get(name);
        failure.fields.extend(value.map(|value| (name.to_owned(), value.as_str().into())));
    }
    failure
}

/// Loads the wallet's key for objects. The first command that signs or logs in creates it.
fn key_for_objects(dir: &Path) -> Result<SecretKey, Failure> {
    let path = dir.join(KEY_FILE);
    // Take a lock, because two commands may try to create the key at once.
    let _lock = locked(&dir.join(LOCK_FILE)).map_err(|error| Failure::file(dir, &error))?;
    if !path.exists() {
        let seed = Seed::generate()?;
        durable::create(&path, hex::encode(seed.as_bytes()).as_bytes())
            .map_err(|error| Failure::file(&path, &error))?;
        say(&format!(
            "A new key signs your operations: {}. Its holder owns the objects that you create.",
            path.display()
        ));
    }
    Ok(SecretKey::from_seed(*read_seed(&path)?.as_bytes()))
}

/// Opens or creates a file, and waits for its lock. Closing the file releases the lock.
fn locked(path: &Path) -> io::Result<File> {
    let file = File::options().read(true).write(true).create(true).truncate(false).open(path)?;
    file.lock().map(|()| file)
}
