//! The messages of the hierarchy, and the checks that they must pass.

use crate::claims::{Settled, needed};
use crate::summary::SignedSummary;
use borsh::{BorshDeserialize, BorshSerialize};
use smt_consensus::verify::{Gate, Refused};
use smt_types::ShardAddress;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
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
    /// Requests the state of a shard or triangle in a round.
    ///
    /// For a shard, the response has the shard's header in that round and the header after it. For
    /// a triangle, the response has the signed summaries on which replicas agree for that round. If
    /// the responder has none, it sends those of the newest round for which it has some.
    Ask(ShardAddress, u64),
    /// Agreeing summaries of a triangle, signed by at least two replicas.
    Settled(Settled),
}

/// A message whose signatures have all been checked. Only [`verify`] makes one.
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

/// Verifies a message against the committees that `gate` knows.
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
            let replicas: BTreeSet<NodeId> = settled.iter().map(|signed| signed.by).collect();
            if !are_equal || replicas.len() < needed() || replicas.len() != settled.len() {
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
