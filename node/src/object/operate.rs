//! Operations that are signed here. Each call is signed once, in a lane of its own, so it runs at most once.
//!
//! A signed operation is written down before it is sent, and struck out when its outcome is known. If a command ends before that, the next one goes on
//! with the same bytes.

use super::session::{Session, failed, usage};
use smt_api::methods;
use smt_api::schema::{Empty, OperationResult, SubmitOperation, TIMEOUT_MS_MAX};
use smt_api::wire::HexBytes;
use smt_base::clock::Clock;
use smt_base::output::{Exit, Failure, chain, say};
use smt_ledger::objects::MAX_REGISTRY_FUEL;
use smt_types::crypto::SecretKey;
use smt_types::operation::{CALL_US, MAX_ARGUMENT_BYTES, MAX_OPERATION_BYTES};
use smt_types::{Address, Bounded, Canonical as _, NetworkId, Operation, Seq, SignedOperation};
use std::fs::File;
use std::io::{self, Read, Seek, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// Pause before the same bytes are sent again.
const PAUSE: Duration = Duration::from_millis(200);

/// Longest time that a call may take by default.
pub(super) const PATIENCE: Duration = Duration::from_secs(30);

/// How far a node's time may be ahead of this machine's, microseconds. A node that lies about it could hold a call back for so long.
const AHEAD_US_MAX: u64 = 3_600_000_000;

/// A key that signs operations, for one command at a time.
#[derive(Debug)]
pub(super) struct Signing {
    pub(super) key: SecretKey,
    /// The wallet whose journal records the key's payments.
    pub(super) wallet_dir: PathBuf,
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
            lane: 0,
            seq: Seq(0),
            expires_us: 0,
            fuel: MAX_REGISTRY_FUEL,
            method,
            arguments,
        };
        let signed = match signer.unfinished().map_err(unwritten)? {
            Some(left) if (Operation { lane: 0, expires_us: 0, ..left.operation.clone() }) == wanted => {
                say("This goes on with the same call of an earlier command, whose outcome was not known.");
                left
            }
            left => {
                if let Some(Err(failure)) = left.map(|left| self.send(&left, deadline))
                    && failure.exit == Exit::Unfinished
                {
                    return Err(Failure::text(Exit::Unfinished, "unfinished", "an earlier call has no outcome yet"));
                }
                self.sign(signer, wanted)?
            }
        };
        signer.note(Some(&signed)).map_err(unwritten)?;
        let outcome = self.send(&signed, deadline);
        if !outcome.as_ref().is_err_and(|failure| failure.exit == Exit::Unfinished) {
            signer.note(None).map_err(unwritten)?;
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
