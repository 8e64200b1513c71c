//! The file with which a node operator requests a seat for new keys. The other operators pass it to
//! `smt-node seat approve`.
//!
//! The file is TOML and holds no secret. It contains the genesis hash, the seat, and the new public
//! keys with their proof of possession.

use serde::Deserialize;
use smt_base::durable;
use smt_base::text::without_0x;
use smt_base::version::{Format, FormatError};
use smt_types::message::NodeId;
use smt_types::{Canonical as _, Digest, PublicKey, ReplicaIndex, ReplicaKeys};
use std::fmt;
use std::path::Path;
use std::str::FromStr;

const FORMAT: Format = Format::new("request for a seat", 1);

/// The first 80 bits of an ed25519 key, for people to compare. A replica also has a second key, on
/// the BabyJubJub curve. The ed25519 key signs the second key in the proof of possession, so the
/// fingerprint identifies both.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint([u8; 10]);

impl Fingerprint {
    /// Returns the fingerprint of an encoded ed25519 public key.
    #[must_use]
    pub fn of(key: &[u8; 32]) -> Fingerprint {
        Fingerprint(key.first_chunk().copied().unwrap_or_default())
    }
}

impl From<&PublicKey> for Fingerprint {
    fn from(key: &PublicKey) -> Fingerprint {
        Fingerprint::of(key.as_bytes())
    }
}

impl fmt::Display for Fingerprint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.chunks(2).map(hex::encode).collect::<Vec<_>>().join("-"))
    }
}

impl FromStr for Fingerprint {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Fingerprint, Self::Err> {
        let mut bytes = [0; 10];
        hex::decode_to_slice(without_0x(text).replace(['-', ' '], ""), &mut bytes)
            .map_err(|_| "a fingerprint has 20 hex digits, such as 7f3a-91c2-04be-d815-60aa")?;
        Ok(Fingerprint(bytes))
    }
}

/// A request for a seat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// The network.
    pub genesis_hash: Digest,
    /// The seat.
    pub node: NodeId,
    /// The new keys.
    pub keys: ReplicaKeys,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Fields {
    #[serde(rename = "version")]
    _version: u32,
    genesis: String,
    shard: String,
    replica: u8,
    keys: String,
}

impl Request {
    /// Returns the fingerprint of the new keys.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        Fingerprint::from(&self.keys.ed25519)
    }

    /// Writes the request to a new file.
    ///
    /// # Errors
    /// The file exists, or cannot be written.
    pub fn create(&self, file: &Path) -> Result<(), FormatError> {
        let Request { genesis_hash, node: NodeId { shard, replica }, keys } = self;
        let (genesis, keys) = (genesis_hash.to_hex(), hex::encode(keys.to_bytes()));
        let text = format!(
            "# A request for a seat, for `smt-node seat approve`. It holds no secret.\nversion = \
             {}\ngenesis = \"{genesis}\"\nshard = \"{shard}\"\nreplica = {replica}\nkeys = \
             \"{keys}\"\n",
            FORMAT.version
        );
        durable::create(file, text.as_bytes()).map_err(FORMAT.unwritable(file))
    }

    /// Reads a file and checks its proof of possession.
    ///
    /// # Errors
    /// [`FormatError`].
    pub fn read(file: &Path) -> Result<Request, FormatError> {
        Request::parse(&FORMAT.toml(file)?).map_err(|detail| FORMAT.invalid(file, detail))
    }

    fn parse(fields: &Fields) -> Result<Request, String> {
        let genesis_hash =
            Digest::from_hex(&fields.genesis).ok_or("genesis is not 64 hex digits")?;
        let shard = fields.shard.parse().map_err(|error| format!("shard: {error}"))?;
        let keys =
            hex::decode(without_0x(&fields.keys)).map_err(|error| format!("keys: {error}"))?;
        let keys =
            ReplicaKeys::from_bytes(&keys, keys.len()).map_err(|error| format!("keys: {error}"))?;
        if !keys.are_possessed() {
            return Err("it does not prove possession of its keys: it is damaged or forged".into());
        }
        Ok(Request {
            genesis_hash,
            node: NodeId { shard, replica: ReplicaIndex(fields.replica) },
            keys,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_genesis::keys::ReplicaSecrets;
    use smt_types::ShardAddress;

    #[test]
    fn a_request_reads_back_unless_its_keys_are_not_possessed() {
        let dir = tempfile::tempdir().unwrap();
        let node = NodeId { shard: ShardAddress::ROOT, replica: ReplicaIndex(2) };
        let [keys, other] = [1, 2].map(|seed| ReplicaSecrets::development(seed, node).public());
        let request = Request { genesis_hash: Digest([7; 32]), node, keys };
        let (good, forged) = (dir.path().join("good"), dir.path().join("forged"));
        request.create(&good).unwrap();
        assert_eq!(Request::read(&good).unwrap(), request);
        assert_eq!(request.fingerprint().to_string().parse(), Ok(request.fingerprint()));
        // The same fingerprint, with another second key.
        Request { keys: ReplicaKeys { ed25519: request.keys.ed25519, ..other }, ..request }
            .create(&forged)
            .unwrap();
        assert!(Request::read(&forged).unwrap_err().to_string().contains("prove possession"));
    }
}
