//! Reads and writes a replica's key file, which holds its [`ReplicaSeeds`].
//!
//! The file is TOML with hex seeds. It is not encrypted: a replica starts unattended, so a
//! passphrase would have to be stored beside it.
//!
//! In a development network, the file is `keys/SHARD-REPLICA.key` and names the replica's seat. An
//! operator who helps to found a real network has files `keys/NAME-N.key`, which name no seat. That
//! lets the operator create the keys before the seats are assigned, so founding needs only one
//! message from each operator.

use crate::keys::{ReplicaSecrets, ReplicaSeeds};
use serde::Deserialize;
use smt_base::durable;
use smt_base::version::{Format, FormatError};
use smt_types::crypto::SecretKey;
use smt_types::message::NodeId;
use smt_types::{Digest, ReplicaIndex, ShardAddress};
use std::fmt::Write as _;
use std::path::Path;
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

const FORMAT: Format = Format::new("key file", 1).secret();

/// The most that this release writes into a file.
const BYTES_MAX: usize = 4096;

/// The content of a key file.
#[derive(Clone)]
pub struct KeyFile {
    /// The seat that the keys belong to. It is `None` for an operator's founding keys, which are
    /// created before the genesis assigns them a seat.
    pub node: Option<NodeId>,
    /// Whether the keys are publicly known.
    pub development: bool,
    /// The network's genesis hash, if these keys were created after the genesis to replace a seat's
    /// keys.
    pub joins: Option<Digest>,
    /// The seeds of the replica's three keys.
    pub seeds: ReplicaSeeds,
    /// In a development network, the seed of the account from which this replica's faucet pays.
    pub faucet: Option<Zeroizing<[u8; 32]>>,
}

#[derive(Deserialize, Zeroize, ZeroizeOnDrop)]
#[serde(deny_unknown_fields)]
struct Fields {
    version: u32,
    #[serde(default)]
    development: bool,
    joins: Option<String>,
    shard: Option<String>,
    replica: Option<u8>,
    identity: String,
    ed25519: String,
    babyjubjub: String,
    faucet: Option<String>,
}

impl KeyFile {
    /// Returns the name of a development replica's key file, `SHARD-REPLICA.key`.
    #[must_use]
    pub fn name(node: NodeId) -> String {
        format!("{}-{}.key", node.shard, node.replica)
    }

    /// Derives the replica's secret keys from the seeds.
    #[must_use]
    pub fn secrets(&self) -> ReplicaSecrets {
        ReplicaSecrets::new(&self.seeds)
    }

    /// Derives the key of the replica's faucet account, if it has one.
    #[must_use]
    pub fn faucet_key(&self) -> Option<SecretKey> {
        self.faucet.as_ref().map(|seed| SecretKey::from_seed(**seed))
    }

    /// Writes the keys to a new file that only its owner can read.
    ///
    /// # Errors
    /// The file already exists or cannot be written.
    pub fn create(&self, file: &Path) -> Result<(), FormatError> {
        // Development keys can be derived again from the network's seed, so their file needs no
        // sync.
        let is_derived = self.development && self.joins.is_none();
        let create = if is_derived { durable::create_unsynced } else { durable::create };
        create(file, self.text().as_bytes()).map_err(FORMAT.unwritable(file))
    }

    fn text(&self) -> Zeroizing<String> {
        let KeyFile { node, development, joins, seeds, faucet } = self;
        // Reserve the full size up front, because reallocating would leave copies of the secrets in
        // memory.
        let mut text = Zeroizing::new(String::with_capacity(BYTES_MAX));
        let mut line = |line: std::fmt::Arguments<'_>| {
            // Writing to a string cannot fail.
            text.write_fmt(line).unwrap_or_default();
            text.push('\n');
        };
        line(format_args!("# Secret keys of a replica. Whoever has them can act as this replica."));
        if *development {
            line(format_args!(
                "# INSECURE: keys of a development network. Anybody can derive them from its seed."
            ));
        }
        line(format_args!("version = {}", FORMAT.version));
        line(format_args!("development = {development}"));
        if let Some(genesis_hash) = joins {
            line(format_args!("joins = \"{}\"", genesis_hash.to_hex()));
        }
        if let Some(NodeId { shard, replica }) = node {
            line(format_args!("shard = \"{shard}\""));
            line(format_args!("replica = {replica}"));
        }
        let hex = |seed: &Zeroizing<[u8; 32]>| Zeroizing::new(hex::encode(seed.as_slice()));
        line(format_args!("identity = \"{}\"", *hex(&seeds.identity)));
        line(format_args!("ed25519 = \"{}\"", *hex(&seeds.ed25519)));
        line(format_args!("babyjubjub = \"{}\"", *hex(&seeds.babyjubjub)));
        if let Some(faucet) = faucet {
            line(format_args!("faucet = \"{}\"", *hex(faucet)));
        }
        text
    }

    /// Reads and validates a key file. Refuses a file to which other users have access.
    ///
    /// # Errors
    /// [`FormatError`].
    pub fn read(file: &Path) -> Result<KeyFile, FormatError> {
        let fields: Fields = FORMAT.toml(file)?;
        let malformed = |detail: String| FORMAT.invalid(file, detail);
        let seed = |name: &str, text: &str| {
            let mut bytes = Zeroizing::new([0u8; 32]);
            match hex::decode_to_slice(smt_base::text::without_0x(text), bytes.as_mut()) {
                Ok(()) => Ok(bytes),
                Err(_) => Err(malformed(format!("{name} is not 64 hex digits"))),
            }
        };
        let node = match (&fields.shard, fields.replica) {
            (Some(shard), Some(replica)) => {
                let shard: ShardAddress =
                    shard.parse().map_err(|error| malformed(format!("shard: {error}")))?;
                Some(NodeId { shard, replica: ReplicaIndex(replica) })
            }
            (None, None) if fields.joins.is_none() => None,
            _ => return Err(malformed("it lacks the shard or the replica of its seat".to_owned())),
        };
        Ok(KeyFile {
            node,
            development: fields.development,
            joins: fields
                .joins
                .as_ref()
                .map(|text| seed("joins", text))
                .transpose()?
                .map(|hash| Digest(*hash)),
            seeds: ReplicaSeeds {
                identity: seed("identity", &fields.identity)?,
                ed25519: seed("ed25519", &fields.ed25519)?,
                babyjubjub: seed("babyjubjub", &fields.babyjubjub)?,
            },
            faucet: fields.faucet.as_ref().map(|text| seed("faucet", text)).transpose()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    fn key_file() -> KeyFile {
        let node = NodeId { shard: ShardAddress::new(2, 7).unwrap(), replica: ReplicaIndex(2) };
        let faucet = Some(Zeroizing::new([9; 32]));
        KeyFile {
            node: Some(node),
            development: true,
            joins: None,
            seeds: ReplicaSeeds::development(3, node),
            faucet,
        }
    }

    #[test]
    fn what_is_written_reads_back_and_is_private() {
        let dir = tempfile::tempdir().unwrap();
        let (written, file) = (key_file(), dir.path().join("2.1-2.key"));
        assert_eq!(KeyFile::name(written.node.unwrap()), "2.1-2.key");
        written.create(&file).unwrap();
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let read = KeyFile::read(&file).unwrap();
        assert_eq!((read.node, read.development), (written.node, true));
        assert_eq!(*read.seeds.identity, *written.seeds.identity);
        assert_eq!(*read.seeds.ed25519, *written.seeds.ed25519);
        assert_eq!(*read.seeds.babyjubjub, *written.seeds.babyjubjub);
        assert_eq!(read.faucet.as_deref(), written.faucet.as_deref());
        assert!(matches!(written.create(&file), Err(FormatError::Exists(_))));
        assert!(fs::read_to_string(&file).unwrap().contains("INSECURE"));
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        let error = KeyFile::read(&file).err().unwrap();
        assert!(error.to_string().contains("chmod 600"), "{error}");
    }

    #[test]
    fn what_is_no_key_file_is_refused_without_showing_it() {
        let dir = tempfile::tempdir().unwrap();
        let good = key_file().text().to_string();
        let secret = hex::encode(*key_file().seeds.ed25519);
        for (number, (from, to, word)) in [
            ("version = 1", "version = 2", "version 2"),
            ("shard = \"2.1\"", "shard = \"2.3\"", "shard"),
            ("replica = 2", "replica = 300", "300"),
            ("replica = 2", "", "lacks the shard or the replica"),
            ("ed25519 = \"", "ed25519 = \"0", "ed25519 is not 64 hex digits"),
            ("ed25519 = \"", "ed25519 = ", "not a valid key file"),
            ("identity", "identitty", "identitty"),
        ]
        .into_iter()
        .enumerate()
        {
            let file = dir.path().join(number.to_string());
            durable::create(&file, good.replacen(from, to, 1).as_bytes()).unwrap();
            let error = KeyFile::read(&file).err().unwrap().to_string();
            assert!(error.contains(word), "{word:?} is not in: {error}");
            assert!(!error.contains(&secret), "a secret is in: {error}");
        }
        assert!(
            KeyFile::read(&dir.path().join("none")).err().unwrap().to_string().contains("none")
        );
    }
}
