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

/// What replicas tell each other about the hierarchy, by gossip and in answers.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Message {
    /// A shard's header. Gossiped on the topic of its triad.
    Header(Box<CertifiedHeader>),
    /// A replica's summary of a triangle that it is in. Gossiped on the topic of the triangle
    /// above.
    Summary(Box<SignedSummary>),
    /// Requests a shard's or triangle's state in a round. The response has the shard's header and
    /// the next one, or the triangle's settled claims: of that round, or else the newest.
    Ask(ShardAddress, u64),
    /// Agreeing claims of at least two replicas about a triangle.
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

/// Checks a message against the committees that `gate` knows.
///
/// # Errors
/// [`Refused`].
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
    // A summary is one replica's word. It counts as long as that key has its seat.
    if committee.keys(signed.by.replica) != known.newest().keys(signed.by.replica) {
        return Err(Refused::Closed("summary"));
    }
    if signed.verify(committee, gate.checker()) {
        Ok(())
    } else {
        Err(Refused::Signature("summary"))
    }
}
