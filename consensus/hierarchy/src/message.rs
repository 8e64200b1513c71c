//! The messages that replicas exchange to compute the global cut, and their verification.

use crate::attestations::{Settled, signers_needed};
use crate::summary::SignedSummary;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::verify::{Gate, Refused};
use smt_types::ShardAddress;
use smt_types::header::CertifiedHeader;
use std::collections::BTreeSet;
use std::ops::Deref;

/// A message about the hierarchy, which replicas exchange by gossip or directly.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A shard's header.
    Header(Box<CertifiedHeader>),
    /// A replica's summary of a triangle that it is in.
    Summary(Box<SignedSummary>),
    /// Requests the state of the given shard or triangle in the round with the given number.
    ///
    /// For a shard, the response is two `Header` messages: the shard's last header in that round,
    /// and the following header, which proves that it was the last. For a triangle, the response is
    /// a `Settled` message for that round. If the responder has no agreeing summaries for that
    /// round, it sends the newest agreeing summaries that it has.
    Ask(ShardAddress, u64),
    /// Agreeing summaries of a triangle, signed by at least two replicas.
    Settled(Settled),
}

/// A message whose signatures have all been checked. Only [`verify`] can construct this type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verified(Message);

impl Verified {
    pub(crate) fn into_inner(self) -> Message {
        self.0
    }
}

impl Deref for Verified {
    type Target = Message;

    fn deref(&self) -> &Message {
        &self.0
    }
}

/// Verifies the form and the signatures of a message.
///
/// # Errors
/// [`Refused`] if the message is malformed or is not validly signed.
pub fn verify(gate: &Gate, message: Message) -> Result<Verified, Refused> {
    match &message {
        Message::Header(certified) => gate.certified(certified)?,
        Message::Summary(signed) => verify_summary(gate, signed)?,
        Message::Settled(settled) => {
            let mut pairs = settled.iter().zip(settled.iter().skip(1));
            let are_equal = pairs.all(|(one, next)| one.summary.is_same_state(&next.summary));
            let signers: BTreeSet<_> = settled.iter().map(|signed| signed.by.replica).collect();
            if !are_equal || signers.len() < signers_needed() || signers.len() != settled.len() {
                return Err(Refused::Malformed("settled summary"));
            }
            settled.iter().try_for_each(|signed| verify_summary(gate, signed))?;
        }
        Message::Ask(..) => {}
    }
    Ok(Verified(message))
}

fn verify_summary(gate: &Gate, signed: &SignedSummary) -> Result<(), Refused> {
    let known = gate.roster().of(signed.by.shard).ok_or(Refused::Foreign("summary"))?;
    let named = known.committees().rev().find(|committee| committee.digest() == signed.committee);
    let committee = named.ok_or(Refused::Unknown("summary"))?;
    // A summary has only one signature, not a quorum. So it is accepted only while the signer's key
    // is still in the shard's newest committee.
    if committee.keys(signed.by.replica) != known.newest().keys(signed.by.replica) {
        return Err(Refused::Closed("summary"));
    }
    if signed.verify(committee, gate.checker()) {
        Ok(())
    } else {
        Err(Refused::Signature("summary"))
    }
}
