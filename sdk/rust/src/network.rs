//! A network whose genesis is verified.

use crate::error::{field, hex_field, unreadable};
use crate::{Digest, Error, Prefix, Result};
use serde_json::Value;
use smt_types::crypto::{Field, poseidon};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::{Canonical as _, Genesis};
use std::sync::Arc;

/// A network whose genesis file is verified against its hash.
#[derive(Clone, Debug)]
pub struct Network {
    hash: Digest,
    genesis: Arc<Genesis>,
}

impl Network {
    /// Verifies a reply of `smt_getGenesis`.
    pub fn from_reply(reply: &Value, wanted: Option<Digest>) -> Result<Network> {
        Network::from_file(&hex_field(reply, "file")?, reply, wanted)
    }

    /// Verifies a genesis file with the help of a reply of `smt_getGenesis`.
    pub fn from_file(file: &[u8], reply: &Value, wanted: Option<Digest>) -> Result<Network> {
        let genesis = Genesis::from_bytes(file, MAX_GENESIS_BYTES).map_err(|_| unreadable("file"))?;
        let element = |name| {
            let bytes = hex_field(reply, name)?.try_into().map_err(|_| unreadable(name))?;
            Field::from_bytes(bytes).map_err(|_| unreadable(name))
        };
        let key = reply.get("verifying_key_hash").map_or(Ok(Field::from_u64(0)), |_| element("verifying_key_hash"))?;
        let (high, low) = Field::from_digest_halves(&genesis.file_digest());
        let [number, supply] = [genesis.network.0.into(), field(reply, "supply")?].map(Field::from_u64);
        let hash = Digest(*poseidon(&[number, high, low, element("root")?, supply, key]).as_bytes());
        if wanted.is_some_and(|wanted| wanted != hash) {
            return Err(Error::new("wrong_network", format!("the endpoint has another genesis: {hash}")));
        }
        Ok(Network { hash, genesis: Arc::new(genesis) })
    }

    /// Its genesis hash.
    pub fn hash(&self) -> Digest {
        self.hash
    }

    /// The number that signatures name.
    pub fn number(&self) -> u32 {
        self.genesis.network.0
    }

    /// What its addresses begin with.
    pub fn prefix(&self) -> Prefix {
        self.genesis.hrp()
    }

    /// What each payment costs beside its amount.
    pub fn fee(&self) -> u64 {
        self.genesis.limits.fee().0
    }

    /// Whether both its purpose and its number are those of a development network.
    pub fn is_development(&self) -> bool {
        self.genesis.is_development() && self.number() >= 1 << 31
    }

    /// Its genesis.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }
}
