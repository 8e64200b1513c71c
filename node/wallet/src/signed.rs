//! Verifies what a shard's committee has signed about an account. The wallet signs a payment again only on such
//! evidence: a node that lies about a payment's fate or the next seq could otherwise make it pay twice.
//!
//! The keys of a closed committee may have leaked. So the wallet stores every hand-over that it has verified, in `hand-overs/SHARD-N` beside
//! the genesis, and believes nothing of that committee any more but its closing header.

use crate::endpoint::Endpoint;
use crate::network::{Network, ProofError};
use smt_api::convert::{hand_overs, header_signatures};
use smt_api::schema;
use smt_api::wire::HexBytes;
use smt_base::durable;
use smt_ledger::history::{Fate, MAX_SEQ_PROOF_BYTES, SeqProof};
use smt_ledger::{AccountProof, MAX_ACCOUNT_PROOF_BYTES};
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::seat::{MAX_HAND_OVER_BYTES, MAX_HAND_OVERS};
use smt_types::{Address, Canonical, HandOver, RealChecker, Seq, ShardAddress, Slot, SnapshotHeader, Succession};
use std::path::PathBuf;
use std::sync::Arc;

/// The directory of hand-overs in that of a network.
const HAND_OVERS: &str = "hand-overs";

/// An account's next seq in a state signed by its committee. The current one may be higher, never lower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NextSeq {
    /// The seq.
    pub seq: Seq,
    /// The state's time, microseconds since 1970.
    pub time_us: u64,
}

impl Network {
    /// The next seq in a reply of `smt_getProof`.
    ///
    /// # Errors
    /// [`ProofError`].
    pub fn next_seq(
        &self,
        endpoint: &dyn Endpoint,
        address: &Address,
        reply: &schema::Proof,
    ) -> Result<NextSeq, ProofError> {
        let header = self.signed(endpoint, address, &reply.header, &reply.signatures)?;
        let proof = AccountProof::from_bytes(&reply.proof.0, MAX_ACCOUNT_PROOF_BYTES)?;
        let account = proof.verify(&header, address).map_err(Box::new)?.account();
        let seq = account.map_or(Seq(0), |account| account.next_seq);
        Ok(NextSeq { seq, time_us: header.dense.time_us })
    }

    /// What took a slot, from a reply of `smt_getSeqProof`.
    ///
    /// # Errors
    /// [`ProofError`].
    pub fn fate(&self, endpoint: &dyn Endpoint, slot: &Slot, reply: &schema::SeqProof) -> Result<Fate, ProofError> {
        let header = self.signed(endpoint, &slot.payer, &reply.header, &reply.signatures)?;
        Ok(SeqProof::from_bytes(&reply.proof.0, MAX_SEQ_PROOF_BYTES)?.verify(&header, slot)?)
    }

    /// The value at a key of an object's state, with the signed header that proves it.
    ///
    /// # Errors
    /// The node does not answer, or its proof is invalid.
    pub fn object_value(
        &self,
        remote: &crate::remote::Remote,
        object: &Address,
        key: &[u8],
    ) -> Result<(Option<Vec<u8>>, SnapshotHeader), smt_base::output::Failure> {
        let query = schema::ObjectProofQuery { object: self.show(object).into(), key: key.to_vec().into() };
        let reply = remote.call::<smt_api::methods::GetObjectProof>(&query)?;
        let header = self.signed(remote, object, &reply.header, &reply.signatures)?;
        let proof = smt_ledger::ObjectProof::from_bytes(&reply.proof.0, smt_ledger::MAX_OBJECT_PROOF_BYTES);
        let proof = proof.map_err(ProofError::from)?;
        let value = proof.verify(&header, object, key).map_err(|error| ProofError::Account(Box::new(error)))?;
        Ok((value.map(<[u8]>::to_vec), header))
    }

    /// A snapshot header, if a quorum of the account's committee has signed it. If it names an unknown committee, `endpoint` is asked
    /// for hand-overs.
    fn signed(
        &self,
        endpoint: &dyn Endpoint,
        address: &Address,
        header: &HexBytes,
        signatures: &[schema::HeaderSignature],
    ) -> Result<SnapshotHeader, ProofError> {
        let shard = address.shard(self.genesis().level);
        let mut succession = self.succession(shard)?;
        let header = SnapshotHeader::from_bytes(&header.0, MAX_MESSAGE_BYTES)?;
        if !header.is_of(succession.at(header.epoch))
            && let Ok(reply) = endpoint.hand_overs(shard)
        {
            self.learn(&mut succession, &hand_overs(&reply)?);
        }
        if let Some(closing) = succession.hand_over_after(header.epoch).filter(|closing| closing.header != header) {
            return Err(ProofError::Closed(closing.header.epoch));
        }
        header.check_quorum(&header_signatures(signatures)?, succession.at(header.epoch), &RealChecker)?;
        Ok(header)
    }

    /// The committees of a shard that this wallet knows.
    pub(super) fn succession(&self, shard: ShardAddress) -> Result<Succession, ProofError> {
        let read = |number| {
            let bytes = durable::read(&self.hand_over_file(shard, number), MAX_HAND_OVER_BYTES).ok()?;
            HandOver::from_bytes(&bytes, MAX_HAND_OVER_BYTES).ok()
        };
        Ok(Succession::restore(Arc::new(self.committee(shard)?), (0..MAX_HAND_OVERS).map_while(read)))
    }

    /// Adds and stores those of `shown`, a list from genesis on, that are new and valid.
    pub(super) fn learn(&self, succession: &mut Succession, shown: &[HandOver]) {
        for (number, hand_over) in shown.iter().enumerate().skip(succession.hand_overs().count()) {
            if succession.push(hand_over, &RealChecker).is_err() {
                return;
            }
            let file = self.hand_over_file(hand_over.header.shard, number);
            let made = durable::make_dir(&self.dir().join(HAND_OVERS));
            // A valid receipt stays valid on a full disk, and the next one brings its hand-overs again.
            if let Err(error) = made.and_then(|()| durable::replace(&file, &hand_over.to_bytes())) {
                tracing::warn!(%error, file = %file.display(), "cannot store a hand-over");
            }
        }
    }

    fn hand_over_file(&self, shard: ShardAddress, number: usize) -> PathBuf {
        self.dir().join(HAND_OVERS).join(format!("{shard}-{number}"))
    }
}
