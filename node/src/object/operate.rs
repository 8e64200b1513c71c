//! Operations that are signed here. Each call is signed once, in a lane of its own, so it runs at most once.
//!
//! A signed operation is written down before it is sent, and struck out when its outcome is known. If a command ends before that, the next one goes on
//! with the same bytes. There is one such note for each key and object, so only their calls wait for each other.

use super::cli::Signer;
use super::session::{Session, failed, usage};
use crate::wallet::commands::signing_key;
use smt_api::methods;
use smt_api::schema::{Empty, OperationResult, SubmitOperation, TIMEOUT_MS_MAX};
use smt_api::wire::HexBytes;
use smt_base::clock::Clock;
use smt_base::durable;
use smt_base::output::{Exit, Failure, chain, one_line, say};
use smt_ledger::objects::MAX_REGISTRY_FUEL;
use smt_types::address::Hrp;
use smt_types::crypto::SecretKey;
use smt_types::operation::{CALL_US, MAX_ARGUMENT_BYTES, MAX_OPERATION_BYTES};
use smt_types::{Address, Bounded, Canonical as _, Operation, Seq, SignedOperation};
use smt_wallet::secret::{PassphraseSource, Seed, read_seed};
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::{Path, PathBuf};
use std::sync::Once;
use std::time::{Duration, Instant};

/// Pause before the same bytes are sent again.
const PAUSE: Duration = Duration::from_millis(200);

/// Longest time that a call may take by default.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);

/// How far a node's time may be ahead of this machine's, microseconds. A node that lies about it could hold a call back for so long.
const AHEAD_US_MAX: u64 = 3_600_000_000;

/// The wallet's folder of notes.
const NOTES_DIR: &str = "calls";

/// Name of the file with the key for objects alone.
const KEY_FILE: &str = "objects.key";

/// Name of the file that is locked while that key is made.
const LOCK_FILE: &str = "objects.lock";

/// A key that signs operations.
#[derive(Debug)]
pub(super) struct Signing {
    pub(super) key: SecretKey,
    /// The wallet whose journal records the key's payments.
    pub(super) wallet_dir: PathBuf,
    /// For the key for objects alone, which may have no money: the passphrase of the wallet's key that then pays for its storage.
    pub(super) sponsor: Option<PassphraseSource>,
    announced: Once,
}

impl Signing {
    /// The key that signs: the named one, or else the wallet's only key. On a development network the default is a key for objects alone,
    /// which needs no passphrase. No recovery phrase restores that one, so it must own nothing on other networks.
    pub(super) fn of(dir: PathBuf, session: &Session, signer: &Signer) -> Result<Signing, Failure> {
        session.pinned()?;
        durable::make_dir(&dir).map_err(|error| Failure::file(&dir, &error))?;
        if signer.from.is_some() || signer.key_file.is_some() || session.hrp != Hrp::Dev {
            let key = signing_key(&dir, signer.from.as_ref(), signer.key_file.as_deref(), &signer.passphrase)?;
            return Ok(Signing { key, wallet_dir: dir, sponsor: None, announced: Once::new() });
        }
        let path = dir.join(KEY_FILE);
        // Two commands may begin at once.
        let _lock = locked(&dir.join(LOCK_FILE)).map_err(|error| Failure::file(&dir, &error))?;
        if !path.exists() {
            let seed = Seed::generate()?;
            durable::create(&path, hex::encode(seed.as_bytes()).as_bytes())
                .map_err(|error| Failure::file(&path, &error))?;
            say(&format!(
                "A new key signs your operations: {}. Its holder owns the objects that you create.",
                path.display()
            ));
        }
        let key = SecretKey::from_seed(*read_seed(&path)?.as_bytes());
        Ok(Signing { key, wallet_dir: dir, sponsor: Some(signer.passphrase.clone()), announced: Once::new() })
    }

    /// Tells the user that the command signs, once. The key for objects needs no passphrase, so nothing else would show it.
    pub(super) fn announce(&self, session: &Session, what: &str) {
        let signer = session.show(&self.key.public().address());
        self.announced.call_once(|| say(&format!("Signing {} as {signer}", one_line(what))));
    }
}

/// Opens or creates a file, and waits for its lock. Closing the file gives the lock up.
fn locked(path: &Path) -> io::Result<File> {
    let file = File::options().read(true).write(true).create(true).truncate(false).open(path)?;
    file.lock().map(|()| file)
}

/// The file with a key's operation on an object. It is locked while that operation is under way.
struct Note(File);

impl Note {
    fn open(signer: &Signing, object: &Address) -> io::Result<Note> {
        let dir = signer.wallet_dir.join(NOTES_DIR);
        durable::make_dir(&dir)?;
        let [key, object] = [signer.key.public().address().0, object.0].map(hex::encode);
        locked(&dir.join(format!("{key}-{object}"))).map(Note)
    }

    /// The operation that an earlier command has left.
    fn unfinished(&self) -> io::Result<Option<SignedOperation>> {
        let mut bytes = Vec::new();
        (&self.0).rewind()?;
        (&self.0).read_to_end(&mut bytes)?;
        Ok(SignedOperation::from_bytes(&bytes, MAX_OPERATION_BYTES).ok())
    }

    /// Writes down an operation, or that there is none.
    fn write(&self, operation: Option<&SignedOperation>) -> io::Result<()> {
        self.0.set_len(0)?;
        (&self.0).rewind()?;
        (&self.0).write_all(&operation.map_or(Vec::new(), SignedOperation::to_bytes))?;
        self.0.sync_data()
    }
}

fn unwritten(error: io::Error) -> Failure {
    Failure::text(Exit::Failed, "file", format!("the wallet's note of the operation: {error}"))
}

impl Session {
    /// Calls a method that changes an object.
    pub(super) fn operate(
        &self,
        signer: &Signing,
        (object, method, arguments): (Address, u32, Vec<u8>),
        patience: Duration,
    ) -> Result<OperationResult, Failure> {
        let note = Note::open(signer, &object).map_err(unwritten)?;
        let length = arguments.len();
        let long = |_| usage(format!("the arguments have {length} bytes; at most {MAX_ARGUMENT_BYTES} are allowed"));
        let (arguments, deadline) = (Bounded::new(arguments).map_err(long)?, Instant::now().checked_add(patience));
        let wanted = Operation {
            network: self.pinned()?.id(),
            object,
            caller: signer.key.public(),
            lane: 0,
            seq: Seq(0),
            expires_us: 0,
            fuel: MAX_REGISTRY_FUEL,
            method,
            arguments,
        };
        let signed = match note.unfinished().map_err(unwritten)? {
            Some(left) if (Operation { lane: 0, expires_us: 0, ..left.operation.clone() }) == wanted => {
                say("This goes on with the same call of an earlier command, whose outcome was not known.");
                left
            }
            left => {
                if let Some(left) = left
                    && let Err(failure) = self.send(&left, deadline)
                    && failure.exit == Exit::Unfinished
                {
                    let text = format!(
                        "this key's earlier call of method {} of {} has no outcome yet, so the new call was not sent. \
                         Repeat the command when the node answers: it finishes the earlier call first. That call has met this: {}",
                        left.operation.method,
                        self.show(&object),
                        failure.message.lines().next().unwrap_or_default()
                    );
                    return Err(Failure::text(Exit::Unfinished, "unfinished", text));
                }
                self.sign(signer, wanted)?
            }
        };
        note.write(Some(&signed)).map_err(unwritten)?;
        let outcome = self.send(&signed, deadline);
        if !outcome.as_ref().is_err_and(|failure| failure.exit == Exit::Unfinished) {
            note.write(None).map_err(unwritten)?;
        }
        outcome
    }

    /// Signs an operation in a new lane. It expires by the node's time.
    fn sign(&self, signer: &Signing, wanted: Operation) -> Result<SignedOperation, Failure> {
        let time_us = self.remote.call::<methods::GetNodeInfo>(&Empty {})?.time_us.0;
        let ahead_us = time_us.saturating_sub(Clock::start().now());
        if ahead_us > AHEAD_US_MAX {
            let minutes = ahead_us / 60_000_000;
            let text =
                format!("this machine's clock is {minutes} minutes behind the node's; set the one that is wrong");
            return Err(Failure::text(Exit::Failed, "wrong_clock", text));
        }
        let lane = getrandom::u64().map_err(|error| Failure::text(Exit::Failed, "random", error.to_string()))?;
        Ok(Operation { lane, expires_us: time_us.saturating_add(CALL_US), ..wanted }.sign(&signer.key))
    }

    /// Sends the same bytes until they are answered.
    fn send(&self, signed: &SignedOperation, deadline: Option<Instant>) -> Result<OperationResult, Failure> {
        loop {
            let left = deadline.map_or(Duration::MAX, |deadline| deadline.saturating_duration_since(Instant::now()));
            let timeout_ms = u32::try_from(left.as_millis()).unwrap_or(TIMEOUT_MS_MAX).clamp(1, TIMEOUT_MS_MAX);
            let params = SubmitOperation { operation: HexBytes(signed.to_bytes()), timeout_ms: Some(timeout_ms) };
            match self.remote.call::<methods::SubmitOperation>(&params) {
                Ok(done) => return Ok(done),
                Err(error) if error.retryable() && !left.is_zero() => std::thread::sleep(PAUSE),
                Err(error) if error.retryable() => {
                    let text = format!("{}\nthe call may still run; repeat the command to continue it", chain(&error));
                    return Err(Failure::text(Exit::Unfinished, error.kind(), text));
                }
                Err(error) => return Err(failed(error)),
            }
        }
    }
}
