//! Serves `smt_getGenesis`. The size of a reply does not grow with the network: it lists the
//! committees of only one [`district`], and a long genesis file is sent in parts.

use crate::node::Node;
use crate::proofs::store::ProofStore;
use smt_api::error::{ErrorKind, RpcError};
use smt_api::schema;
use smt_api::wire::{Decimal, Hex32, HexBytes};
use smt_consensus::topology::district;
use smt_types::genesis::GENESIS_PART_BYTES;
use smt_types::{Canonical as _, Committee, Digest, ShardAddress};
use std::sync::{Arc, OnceLock};

pub(crate) struct GenesisFile {
    node: Node,
    proofs: Arc<ProofStore>,
    file: OnceLock<(Vec<u8>, Digest)>,
}

impl GenesisFile {
    pub(crate) fn new(node: Node, proofs: Arc<ProofStore>) -> GenesisFile {
        GenesisFile { node, proofs, file: OnceLock::new() }
    }

    /// Describes the genesis. Without `offset`, the reply lists the committees of one triangle, and
    /// includes the genesis file if it is short. With `offset`, the reply has the part of the file
    /// that starts there instead.
    pub(crate) async fn get_genesis(
        &self,
        params: schema::GenesisQuery,
    ) -> Result<schema::GenesisReply, RpcError> {
        let (genesis, network) = (&self.node.view.genesis, &self.node.view.network);
        let (file, file_digest) =
            self.file.get_or_init(|| (genesis.to_bytes(), genesis.file_digest()));
        let shards = self
            .listed_triangle(&params)?
            .shards(genesis.level)
            .filter(|_| params.offset.is_none());
        let is_short = file.len() <= GENESIS_PART_BYTES;
        let key = self.proofs.light_key();
        Ok(schema::GenesisReply {
            hash: self.node.view.genesis_hash.into(),
            network: genesis.network.0,
            address_prefix: self.node.view.hrp().as_str().to_owned(),
            level: genesis.level,
            supply: Decimal(u128::from(network.supply.0)),
            currency: genesis.currency.map(|currency| currency.to_string()),
            shards: shards
                .filter_map(|shard| Some(describe_committee(network.committee(shard)?)))
                .collect(),
            file_digest: (*file_digest).into(),
            root: Hex32(*network.genesis_root(ShardAddress::ROOT).unwrap_or_default().as_bytes()),
            file: (is_short && params.offset.is_none()).then(|| HexBytes(file.clone())),
            file_bytes: u32::try_from(file.len()).ok().filter(|_| !is_short),
            part: params.offset.map(|offset| file_part(file, offset)).transpose()?,
            verifying_key: genesis.verifying_keys().map(|keys| HexBytes(keys.concat())),
            verifying_key_hash: key.map(|key| Hex32(*key.hash.as_bytes())),
            trust: key.map(|key| key.trust.as_str().to_owned()),
        })
    }

    fn listed_triangle(&self, params: &schema::GenesisQuery) -> Result<ShardAddress, RpcError> {
        let own = self.node.id().shard;
        let Some(word) = &params.triangle else { return Ok(district(own)) };
        let (level_min, level_max) = (district(own).level(), own.level());
        let found =
            word.0.parse().ok().filter(|triangle: &ShardAddress| {
                (level_min..=level_max).contains(&triangle.level())
            });
        let rule = || {
            format!(
                "triangle must have at most 27 shards: a word of {level_min} to {level_max} trits"
            )
        };
        found.ok_or_else(|| RpcError::new(ErrorKind::InvalidParams, rule()))
    }
}

fn file_part(file: &[u8], offset: u32) -> Result<HexBytes, RpcError> {
    let part = usize::try_from(offset)
        .ok()
        .and_then(|offset| file.get(offset..)?.chunks(GENESIS_PART_BYTES).next());
    let rule = || format!("offset is {offset}, but the genesis file has {} bytes", file.len());
    Ok(HexBytes(part.ok_or_else(|| RpcError::new(ErrorKind::InvalidParams, rule()))?.to_vec()))
}

fn describe_committee(committee: &Committee) -> schema::GenesisShard {
    let replicas =
        committee.indices().zip(committee.members()).map(|(index, keys)| schema::GenesisReplica {
            index: index.0,
            ed25519: Hex32(*keys.ed25519.as_bytes()),
            jub: HexBytes(keys.jub.as_bytes().to_vec()),
            record: HexBytes(keys.to_bytes()),
        });
    schema::GenesisShard {
        shard: committee.shard().into(),
        committee: committee.digest().into(),
        // This is the Poseidon hash by which headers and circuits identify the committee.
        element: Hex32(*committee.element().as_bytes()),
        quorum: u8::try_from(committee.quorum()).unwrap_or(u8::MAX),
        replicas: replicas.collect(),
    }
}
