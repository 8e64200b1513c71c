//! Operations that are signed here, each of which runs exactly once.
//!
//! A signed operation is written down before it is sent, and struck out when its outcome is known. If a command ends before that, the next one goes on
//! with the same bytes, which run at most once. `fuel` has a random part above its maximum: otherwise two equal calls at one seq would be one.

use super::session::{Session, failed, usage};
use smt_api::error::ErrorKind;
use smt_api::methods;
use smt_api::schema::{CallerQuery, OperationResult, SubmitOperation, TIMEOUT_MS_MAX};
use smt_api::wire::{AddressText, Hex32, HexBytes};
use smt_base::output::{Exit, Failure, chain, say};
use smt_ledger::objects::MAX_REGISTRY_FUEL;
use smt_types::crypto::SecretKey;
use smt_types::operation::{MAX_ARGUMENT_BYTES, MAX_OPERATION_BYTES};
use smt_types::{Address, Bounded, Canonical as _, NetworkId, Operation, SignedOperation};
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::time::{Duration, Instant};

/// Pause before the same bytes are sent again.
const PAUSE: Duration = Duration::from_millis(200);

/// Longest time that a call may take by default.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);

/// A key that signs operations, for one command at a time.
#[derive(Debug)]
pub(super) struct Signing {
    pub(super) key: SecretKey,
    /// Locked while an operation is under way. It holds that operation.
    pub(super) open: File,
}

impl Signing {
    /// The operation that an earlier command has left.
    fn unfinished(&self) -> io::Result<Option<SignedOperation>> {
        let mut bytes = Vec::new();
        (&self.open).rewind()?;
        (&self.open).read_to_end(&mut bytes)?;
        Ok(SignedOperation::from_bytes(&bytes, MAX_OPERATION_BYTES).ok())
    }

    /// Writes down an operation, or that there is none.
    fn note(&self, operation: Option<&SignedOperation>) -> io::Result<()> {
        self.open.set_len(0)?;
        (&self.open).rewind()?;
        (&self.open).write_all(&operation.map_or(Vec::new(), SignedOperation::to_bytes))?;
        self.open.sync_data()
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
        call: (Address, u32, Vec<u8>),
        patience: Duration,
    ) -> Result<OperationResult, Failure> {
        signer.open.lock().map_err(unwritten)?;
        let done = self.finish(signer, call, patience);
        signer.open.unlock().map_err(unwritten)?;
        done
    }

    fn finish(
        &self,
        signer: &Signing,
        (object, method, arguments): (Address, u32, Vec<u8>),
        patience: Duration,
    ) -> Result<OperationResult, Failure> {
        let length = arguments.len();
        let long = |_| usage(format!("the arguments have {length} bytes; at most {MAX_ARGUMENT_BYTES} are allowed"));
        let (arguments, deadline) = (Bounded::new(arguments).map_err(long)?, Instant::now().checked_add(patience));
        let wanted = Operation {
            network: NetworkId(self.info.network),
            object,
            caller: signer.key.public(),
            seq: Default::default(),
            fuel: 0,
            method,
            arguments,
        };
        let mut signed = match signer.unfinished().map_err(unwritten)? {
            Some(left) if (Operation { seq: wanted.seq, fuel: 0, ..left.operation.clone() }) == wanted => {
                say("This goes on with the same call of an earlier command, whose outcome was not known.");
                left
            }
            left => {
                if let Some(Err(failure)) = left.map(|left| self.send(&left, deadline))
                    && failure.exit == Exit::Unfinished
                {
                    return Err(Failure::text(Exit::Unfinished, "unfinished", "an earlier call has no outcome yet"));
                }
                self.sign(signer, &wanted)?
            }
        };
        loop {
            signer.note(Some(&signed)).map_err(unwritten)?;
            match self.send(&signed, deadline) {
                // Another operation has run at this seq, so this one never will.
                Err(failure) if failure.kind == ErrorKind::SeqUsed.word() => {
                    std::thread::sleep(PAUSE);
                    signed = self.sign(signer, &wanted)?;
                }
                Err(failure) if failure.exit == Exit::Unfinished => return Err(failure),
                outcome => {
                    signer.note(None).map_err(unwritten)?;
                    return outcome;
                }
            }
        }
    }

    /// Signs an operation at the caller's next seq.
    fn sign(&self, signer: &Signing, wanted: &Operation) -> Result<SignedOperation, Failure> {
        let caller = Hex32(*wanted.caller.as_bytes());
        let query = CallerQuery { object: AddressText(self.show(&wanted.object)), caller };
        let seq = smt_types::Seq(self.remote.call::<methods::GetCaller>(&query)?.next_seq.0);
        let random = getrandom::u32().map_err(|error| Failure::text(Exit::Failed, "random", error.to_string()))?;
        let fuel = MAX_REGISTRY_FUEL.saturating_add(random.into());
        Ok(Operation { seq, fuel, ..wanted.clone() }.sign(&signer.key))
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
