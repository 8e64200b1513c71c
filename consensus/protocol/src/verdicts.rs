//! A replica's part of a [verdict](smt_types::verdict): its signed finding of what became of a call
//! with a request id (protocol.md 9.10).
//!
//! A finding follows from the final log, so it cannot change and need not be stored. A replica
//! signs "never ran" only if it would still have the outcome had the call run.

use crate::ports::{Ledger, Reader};
use crate::replica::Replica;
use crate::stored;
use smt_types::operation::LIFETIME_US;
use smt_types::verdict::{CallId, Finding, RanCall};
use smt_types::{LaneId, Payer, Seq, Signature};

/// Why a replica signs no finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoFinding {
    /// The call has not run here, and has not expired by the time of the log.
    Open,
    /// The call may have run at a time whose outcomes this replica lacks.
    TooOld,
    /// This replica may not sign at present.
    NotVoting,
}

/// A finding with one replica's signature.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedFinding {
    /// The finding.
    pub finding: Finding,
    /// The replica's signature over the finding's digest.
    pub signature: Signature,
    /// The text of the call's failure, if it has failed. The signature does not cover it.
    pub message: Option<String>,
}

impl<L: Ledger> Replica<L> {
    /// Signs what became of `call`. The caller must discard the result if `reader` has failed,
    /// because a failed read looks like a call that has not run.
    ///
    /// # Errors
    /// [`NoFinding`].
    pub fn finding(&self, reader: &dyn Reader, call: CallId) -> Result<SignedFinding, NoFinding> {
        if !self.is_voting() {
            return Err(NoFinding::NotVoting);
        }
        let (ran, message) = match stored::FIRST_ATTEMPTS.get(reader, stored::call_key(&call)) {
            Some((id, method, arguments)) => {
                let (ordinal, outcome) =
                    stored::OUTCOMES.get(reader, id).ok_or(NoFinding::TooOld)?;
                let message = outcome.as_ref().err().map(|failure| failure.text.clone());
                let outcome = outcome.map_err(|failure| failure.word().to_owned());
                (Some(RanCall { ordinal, method, arguments, outcome }), message)
            }
            None => self.check_never_ran(reader, &call).map(|()| (None, None))?,
        };
        let (network, committee) = (self.id.network.id, self.id.committee.digest());
        let finding = Finding { network, committee, call, ran };
        Ok(SignedFinding { signature: self.id.signer.sign(&finding.digest()), finding, message })
    }

    /// Checks that a call without a stored outcome has never run, and never will.
    fn check_never_ran(&self, reader: &dyn Reader, call: &CallId) -> Result<(), NoFinding> {
        let CallId { object, caller, lane, expires_us } = *call;
        if expires_us > self.ledger.log_time_us() {
            let next = self.ledger.next_seq(&LaneId { object, caller, lane, payer: Payer::Object });
            return Err(if next == Seq(0) { NoFinding::Open } else { NoFinding::TooOld });
        }
        // The outcomes of an earlier network are in no store of this one.
        let since_us = stored::outcomes_since_us(reader).ok_or(NoFinding::TooOld)?;
        let since_us = since_us.max(self.ledger.restarted_us());
        let is_kept = since_us == 0 || since_us < expires_us.saturating_sub(LIFETIME_US);
        is_kept.then_some(()).ok_or(NoFinding::TooOld)
    }
}
