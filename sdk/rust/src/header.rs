//! Verifies the certified header in an endpoint's reply, and the proofs under it. Unlike a receipt,
//! such a reply carries no hand-overs, so they are fetched on demand.

use crate::error::{decode, field, list};
use crate::network::{ProofError, check_committee_open};
use crate::{Connection, Network, Result};
use serde_json::{Value, json};
use smt_types::committee::MAX_REPLICAS;
use smt_types::header::HeaderSignature;
use smt_types::message::MAX_MESSAGE_BYTES;
use smt_types::proof::{MAX_OBJECT_PROOF_BYTES, ObjectProof};
use smt_types::seat::{MAX_HAND_OVER_BYTES, MAX_HAND_OVERS};
use smt_types::{Address, RealChecker, ReplicaIndex, SnapshotHeader};

impl Network {
    /// Verifies a reply of `smt_getObjectProof`. Returns the value at `key` of the object's state,
    /// and the header of that state.
    pub async fn object_value(
        &self,
        connection: &Connection,
        object: &Address,
        key: &[u8],
        reply: &Value,
    ) -> Result<(Option<Vec<u8>>, SnapshotHeader), ProofError> {
        let header = self.verify_header(connection, object, reply).await?;
        let proof: ObjectProof = decode(&reply["proof"], "proof", MAX_OBJECT_PROOF_BYTES)?;
        Ok((proof.verify(&header, object, key).map_err(Box::new)?.map(<[u8]>::to_vec), header))
    }

    /// Returns the header in `reply`, after verifying that a quorum of the committee of `address`'s
    /// shard has signed it. If the header names an unknown committee, hand-overs are first fetched
    /// over `connection`.
    pub async fn verify_header(
        &self,
        connection: &Connection,
        address: &Address,
        reply: &Value,
    ) -> Result<SnapshotHeader, ProofError> {
        let shard = address.shard(self.genesis().level);
        let mut succession = self.learn(shard, &[])?;
        let header: SnapshotHeader = decode(&reply["header"], "header", MAX_MESSAGE_BYTES)?;
        let params = json!({ "shard": shard.to_string() });
        if !header.is_of(succession.at(header.epoch))
            && let Ok(reply) = connection.call_each::<Value>("smt_getHandOvers", &params).await
        {
            let received = list(&reply, "hand_overs", MAX_HAND_OVERS)?.iter();
            let received = received.map(|bytes| decode(bytes, "hand_overs", MAX_HAND_OVER_BYTES));
            succession = self.learn(shard, &received.collect::<Result<Vec<_>>>()?)?;
        }
        check_committee_open(&succession, &header)?;
        let signatures = list(reply, "signatures", MAX_REPLICAS)?
            .iter()
            .map(read_signature)
            .collect::<Result<Vec<_>>>()?;
        header.check_quorum(&signatures, succession.at(header.epoch), &RealChecker)?;
        Ok(header)
    }
}

/// Parses one replica's signatures on a snapshot header. A replica signs each header twice: with
/// ed25519, and with the scheme that the circuits verify (`jub`).
fn read_signature(signed: &Value) -> Result<HeaderSignature> {
    Ok(HeaderSignature {
        replica: ReplicaIndex(field(signed, "replica")?),
        ed25519: decode(&signed["ed25519"], "ed25519", 64)?,
        jub: decode(&signed["jub"], "jub", 64)?,
    })
}
