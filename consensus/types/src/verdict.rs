//! Verdicts, which prove what became of a call that has a [request id](crate::RequestId).
//!
//! Such a call is seq 0 of its own [lane](crate::LaneId), and has an expiry that follows from its
//! id. So a verdict is about the lane and the expiry, and covers every attempt with that id,
//! whatever its arguments.
//!
//! Byte layout (all integers little endian): `vrdt` · version u8 · finding · count u32 and that
//! many {replica u8, signature 64 B} · count u32 and that many hand-overs. A finding is: network
//! u32 · committee 32 B · object 32 B · caller's key 32 B · lane u64 · expiry u64 · either 0 for
//! "never ran", or 1 · ordinal u64 · method u32 · hash of the arguments 32 B · outcome. The outcome
//! is either 1 and the answer, or 0 and the name of the failure, each after its length u32.

use crate::codec::{Bounded, Label, ascends};
use crate::committee::{Committee, MAX_REPLICAS};
use crate::hash::{self, Digest, Domain};
use crate::operation::MAX_ANSWER_BYTES;
use crate::receipt::MAX_RECEIPT_BYTES;
use crate::seat::{HandOver, MAX_HAND_OVERS, SeatError, Succession};
use crate::signer::Checker;
use crate::{Address, NetworkId, Operation, ReplicaIndex, Signature};
use borsh::{BorshDeserialize, BorshSerialize};
use std::io;
use std::sync::Arc;

const LABEL: Label = Label { mark: *b"vrdt", version: 1 };

/// The maximum size of a verdict, in bytes.
pub const MAX_VERDICT_BYTES: usize = MAX_RECEIPT_BYTES + MAX_ANSWER_BYTES;

/// What all attempts of one call have in common.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CallId {
    /// The object.
    pub object: Address,
    /// The caller's public key.
    pub caller: [u8; 32],
    /// The lane, in which the call has seq 0.
    pub lane: u64,
    /// The call's expiry, in microseconds since 1970.
    pub expires_us: u64,
}

impl CallId {
    /// Returns the call of which `operation` is an attempt.
    #[must_use]
    pub fn of(operation: &Operation) -> CallId {
        let Operation { object, ref caller, lane, expires_us, .. } = *operation;
        CallId { object, caller: *caller.as_bytes(), lane, expires_us }
    }
}

/// The one attempt of a call that was executed.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct RanCall {
    /// The operation's number in the log.
    pub ordinal: u64,
    /// The method's id.
    pub method: u32,
    /// The hash of the arguments, in [`Domain::Arguments`].
    pub arguments: Digest,
    /// The answer, or the machine-readable name of the failure. The failure's text is left out,
    /// because it may differ between releases.
    #[borsh(deserialize_with = "crate::proof::read_outcome")]
    pub outcome: Result<Vec<u8>, String>,
}

impl RanCall {
    /// Returns whether this attempt had the method and the arguments of `operation`.
    #[must_use]
    pub fn has_terms_of(&self, operation: &Operation) -> bool {
        self.method == operation.method
            && self.arguments == hash::hash(Domain::Arguments, &operation.arguments)
    }
}

/// A *finding*: a replica's statement of what became of a call. It can never change.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Finding {
    /// The network.
    pub network: NetworkId,
    /// The digest of the signers' committee.
    pub committee: Digest,
    /// The call.
    pub call: CallId,
    /// The attempt that has run, or `None` if the call has expired without running.
    pub ran: Option<RanCall>,
}

impl Finding {
    /// Returns the digest that replicas sign.
    #[must_use]
    pub fn digest(&self) -> Digest {
        hash::hash_of(Domain::Verdict, self)
    }
}

/// A *verdict*: a finding with the signatures of a quorum.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// The finding.
    pub finding: Finding,
    /// The signatures of exactly one quorum, in ascending order of replica.
    pub signatures: Bounded<(ReplicaIndex, Signature), MAX_REPLICAS>,
    /// The hand-overs from genesis to the committee that has signed.
    pub hand_overs: Bounded<HandOver, MAX_HAND_OVERS>,
}

impl BorshSerialize for Verdict {
    fn serialize<W: io::Write>(&self, writer: &mut W) -> io::Result<()> {
        (LABEL, &self.finding, &self.signatures, &self.hand_overs).serialize(writer)
    }
}

impl BorshDeserialize for Verdict {
    fn deserialize_reader<R: io::Read>(reader: &mut R) -> io::Result<Verdict> {
        LABEL.check(reader)?;
        let (finding, signatures, hand_overs) = BorshDeserialize::deserialize_reader(reader)?;
        Ok(Verdict { finding, signatures, hand_overs })
    }
}

/// Why a verdict proves nothing.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum VerdictError {
    /// The network, the object's shard or the committee is not the verifier's.
    #[error("the verdict is for another network, shard or committee")]
    Foreign,
    /// The hand-overs do not follow from genesis.
    #[error("a hand-over in the verdict is invalid")]
    HandOver(#[from] SeatError),
    /// The verdict does not have exactly a quorum of valid signatures in ascending order.
    #[error("the verdict is not signed by a quorum")]
    Signers,
}

impl Verdict {
    /// Verifies the verdict and returns its finding. `genesis` is the genesis committee of the
    /// object's shard. The caller must check that the finding is about its own call.
    ///
    /// This costs q ed25519 verifications, and a header's signatures for each hand-over.
    ///
    /// # Errors
    /// [`VerdictError`] for the first check that fails.
    pub fn verify(
        &self,
        genesis: &Committee,
        checker: &dyn Checker,
    ) -> Result<&Finding, VerdictError> {
        let Verdict { finding, signatures, hand_overs } = self;
        let succession = Succession::verify(Arc::new(genesis.clone()), hand_overs.iter(), checker)?;
        let (committee, digest) = (succession.newest(), finding.digest());
        if (finding.network, finding.committee) != (committee.network(), committee.digest())
            || !committee.shard().contains(&finding.call.object)
        {
            return Err(VerdictError::Foreign);
        }
        let is_valid = |(replica, signature): &(ReplicaIndex, Signature)| {
            let keys = committee.keys(*replica);
            keys.is_some_and(|keys| checker.check(&keys.ed25519, &digest, signature))
        };
        let is_signed = signatures.len() == committee.quorum()
            && ascends(signatures, |(replica, _)| *replica)
            && signatures.iter().all(is_valid);
        is_signed.then_some(finding).ok_or(VerdictError::Signers)
    }
}
