//! The messages that replicas exchange to compute the global cut, and their verification. The node
//! must verify each message here before the state machine in `fold.rs` accepts it.

use crate::claims::{Settled, signers_needed};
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
    /// A shard's header. It is gossiped on the topic of the shard's triangle.
    Header(Box<CertifiedHeader>),
    /// A replica's summary of a triangle that it is in. Gossiped on the topic of the triangle
    /// above.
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

/// Verifies the form and the signatures of a message. `gate` is the replica's verifier of incoming
/// messages, which has the roster of committees.
///
/// # Errors
/// [`Refused`] if the message is malformed or is not validly signed.
pub fn verify(gate: &Gate, message: Message) -> Result<Verified, Refused> {
    match &message {
        // Check that a quorum of the shard's committee has signed the header.
        Message::Header(certified) => gate.certified(certified)?,
        Message::Summary(signed) => verify_summary(gate, signed)?,
        Message::Settled(settled) => {
            // The summaries must agree and come from at least two seats, each listed once.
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

/// Verifies that a summary is signed by a replica of the summarized triangle that still holds its
/// seat.
fn verify_summary(gate: &Gate, signed: &SignedSummary) -> Result<(), Refused> {
    // The refusal is `Foreign` for a shard outside this network, `Unknown` for a committee that we
    // do not know yet, and `Closed` for a signer whose seat has new keys.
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
