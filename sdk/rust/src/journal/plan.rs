//! Chooses the seq at which a wallet signs its next payment, given the payments in its journal.
//!
//! A seq is *settled* once the network has used or voided it. A payment in the journal has an
//! *outcome* once it is proven to be either *paid*, or *dead* because its seq was settled without
//! it. Until then its state is `Signed`.

use super::State;
use smt_types::Seq;
use std::collections::BTreeMap;

/// What to do before signing a new payment, and the seq to use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Plan {
    /// The earlier payments that have no outcome yet, in seq order. They must be resent first.
    pub resend: Vec<Seq>,
    /// The seq of the next new payment.
    pub sign_at: Seq,
}

/// Why no seq can be chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum PlanError {
    /// The journal has later payments, but none at the next seq.
    #[error(
        "the account's next seq is {missing}, but this wallet has signed seq {held} and nothing \
         at {missing}. Either the endpoint is behind (try again, or use another one), or the key \
         is also used elsewhere, or a payment was signed ahead of its turn"
    )]
    Gap {
        /// The seq without a payment.
        missing: Seq,
        /// The next higher seq at which the journal has a payment.
        held: Seq,
    },
    /// The requested seq was used.
    #[error("seq {asked} is already used; the next free one is {next}")]
    Used {
        /// The requested seq.
        asked: Seq,
        /// The lowest free seq.
        next: Seq,
    },
    /// No seq is left.
    #[error("this account has used all its payment numbers")]
    Exhausted,
}

impl PlanError {
    /// Returns the stable, machine-readable name of the error.
    pub fn kind(&self) -> &'static str {
        match self {
            PlanError::Gap { .. } => "seq_gap",
            PlanError::Used { .. } => "seq_used",
            PlanError::Exhausted => "seq_exhausted",
        }
    }
}

/// Chooses the seq for a new payment, and the earlier payments to resend first.
///
/// All seqs below `next` are proven to be settled, and `next` is 0 if nothing is proven. `asked` is
/// the seq that the user requested, if any. `held` has the payments in the journal. The chosen seq
/// is never in `held`, and is never a seq that is proven to be settled.
pub fn plan(next: Seq, asked: Option<Seq>, held: &BTreeMap<Seq, State>) -> Result<Plan, PlanError> {
    let settled =
        held.iter().rev().find(|(_, state)| **state != State::Signed).map(|(seq, _)| *seq);
    // If a payment is paid or dead, then its seq and all lower seqs are settled.
    let floor = match settled {
        Some(seq) => seq.next().ok_or(PlanError::Exhausted)?.max(next),
        None => next,
    };
    let mut resend = Vec::new();
    let mut sign_at = floor;
    while held.contains_key(&sign_at) {
        resend.push(sign_at);
        sign_at = sign_at.next().ok_or(PlanError::Exhausted)?;
    }
    match asked {
        Some(seq) if seq < floor || held.contains_key(&seq) => {
            Err(PlanError::Used { asked: seq, next: sign_at })
        }
        // A requested seq may leave a gap, because the network makes the payment wait for the
        // earlier seqs anyway.
        Some(seq) => Ok(Plan { resend, sign_at: seq }),
        None => match held.range(sign_at..).next() {
            Some((later, _)) => Err(PlanError::Gap { missing: sign_at, held: *later }),
            None => Ok(Plan { resend, sign_at }),
        },
    }
}
