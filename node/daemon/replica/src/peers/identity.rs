//! The file with a node's [`Identity`]. `smt-node init` creates it as `identity.key` in the node's
//! state directory. Only the file's owner is allowed to read it (mode 0600).
//!
//! A replica also has a key file, which holds the consensus key that signs its votes, and a default
//! identity. If `identity.key` exists, it overrides that default. So the identity and the consensus
//! key can be stored, lost and replaced separately.

use serde::Deserialize;
use smt_base::durable;
use smt_gossip::{PeerId, SpawnError, keypair_from_seed};
use std::io;
use std::path::{Path, PathBuf};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

/// Name of the file in the state directory.
pub const FILE: &str = "identity.key";
const VERSION: u32 = 1;
const BYTES_MAX: usize = 1024;

/// Why an identity cannot be read or created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum IdentityError {
    /// The file has a format version that this release cannot read.
    #[error(transparent)]
    Version(#[from] smt_base::version::Unsupported),
    /// The file or its directory cannot be accessed.
    #[error("{operation} {}", file.display())]
    Io {
        /// What failed.
        operation: &'static str,
        /// The file.
        file: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
    /// The file already exists.
    #[error("{} already exists and is not overwritten", .0.display())]
    Exists(PathBuf),
    /// Others can read the file.
    #[error("others can read {0}; make it private: chmod 600 {0}", file.display())]
    TooOpen {
        /// The file.
        file: PathBuf,
    },
    /// The content is invalid.
    #[error("{} is no identity file: {detail}", file.display())]
    Malformed {
        /// The file.
        file: PathBuf,
        /// A description of the problem that does not quote the file's content.
        detail: String,
    },
    /// libp2p refuses the key.
    #[error("making an identity")]
    Key(#[source] SpawnError),
    /// The system has no randomness.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
}

#[derive(Deserialize, Zeroize, ZeroizeOnDrop)]
#[serde(deny_unknown_fields)]
struct Fields {
    version: u32,
    /// The seed of the key, in hex.
    identity: String,
}

/// A node's *identity*, the libp2p key that authenticates its connections and determines its peer
/// id.
#[derive(Clone)]
pub struct Identity {
    /// The seed of the key.
    pub seed: Zeroizing<[u8; 32]>,
    /// The peer id.
    pub peer: PeerId,
}

impl Identity {
    fn new(seed: Zeroizing<[u8; 32]>) -> Result<Identity, IdentityError> {
        let mut copy = Zeroizing::new(*seed);
        let peer = keypair_from_seed(&mut copy).map_err(IdentityError::Key)?.public().to_peer_id();
        Ok(Identity { seed, peer })
    }

    /// Creates a new identity in `dir`, and creates the directory if needed.
    ///
    /// # Errors
    /// [`IdentityError`]. An existing identity is never overwritten.
    pub fn create(dir: &Path) -> Result<Identity, IdentityError> {
        let mut seed = Zeroizing::new([0u8; 32]);
        getrandom::fill(seed.as_mut()).map_err(IdentityError::Random)?;
        let identity = Identity::new(seed)?;
        let failed = |operation, file: &Path, source| IdentityError::Io {
            operation,
            file: file.to_owned(),
            source,
        };
        durable::make_dir(dir).map_err(|source| failed("making", dir, source))?;
        let file = dir.join(FILE);
        let hex = Zeroizing::new(hex::encode(identity.seed.as_slice()));
        let text = Zeroizing::new(format!(
            "# The secret key of peer {}. Whoever has it can impersonate this node, but cannot \
             vote.\nversion = {VERSION}\nidentity = \"{}\"\n",
            identity.peer, *hex
        ));
        match durable::create(&file, text.as_bytes()).and_then(|()| durable::give_to_owner(&file)) {
            Ok(()) => Ok(identity),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                Err(IdentityError::Exists(file))
            }
            Err(source) => Err(failed("writing", &file, source)),
        }
    }

    /// Reads the identity in `dir`, or returns `None` if there is none. A file that other users can
    /// access is refused.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub fn read(dir: &Path) -> Result<Option<Identity>, IdentityError> {
        let file = dir.join(FILE);
        let failed =
            |source| IdentityError::Io { operation: "reading", file: file.clone(), source };
        match durable::foreign_mode(&file) {
            Ok(0) => {}
            Ok(_) => return Err(IdentityError::TooOpen { file }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
            Err(source) => return Err(failed(source)),
        }
        let bytes = Zeroizing::new(durable::read(&file, BYTES_MAX).map_err(failed)?);
        let malformed = |detail: &str| IdentityError::Malformed {
            file: file.clone(),
            detail: detail.to_owned(),
        };
        let text = smt_base::text::decode(&bytes).map_err(|error| malformed(&error.to_string()))?;
        smt_base::version::check_toml(&file, &bytes, VERSION)?;
        // Report only the message. The full error quotes the offending line, which may hold the
        // secret.
        let fields: Fields = toml::from_str(text).map_err(|error| malformed(error.message()))?;
        let mut seed = Zeroizing::new([0u8; 32]);
        hex::decode_to_slice(smt_base::text::without_0x(&fields.identity), seed.as_mut())
            .map_err(|_| malformed("identity is not 64 hex digits"))?;
        Identity::new(seed).map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn an_identity_is_private_read_back_and_never_written_over() {
        let dir = tempfile::tempdir().unwrap();
        let state = dir.path().join("a/b");
        assert!(Identity::read(&state).unwrap().is_none());
        let made = Identity::create(&state).unwrap();
        let file = state.join(FILE);
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(Identity::read(&state).unwrap().unwrap().peer, made.peer);
        assert!(matches!(Identity::create(&state), Err(IdentityError::Exists(_))));
        assert_eq!(Identity::read(&state).unwrap().unwrap().peer, made.peer);
        assert_ne!(Identity::create(&dir.path().join("c")).unwrap().peer, made.peer);
        let good = fs::read_to_string(&file).unwrap();
        let secret = hex::encode(*made.seed);
        for (from, to, word) in [
            ("version = 1", "version = 2", "version 2"),
            ("identity = \"", "identity = \"0", "64 hex"),
            ("identity = \"", "identity = ", "no identity file"),
            ("identity =", "identitty =", "identitty"),
        ] {
            fs::write(&file, good.replacen(from, to, 1)).unwrap();
            let error = Identity::read(&state).err().unwrap().to_string();
            assert!(error.contains(word) && !error.contains(&secret), "{word:?}: {error}");
        }
        fs::set_permissions(&file, fs::Permissions::from_mode(0o640)).unwrap();
        assert!(Identity::read(&state).err().unwrap().to_string().contains("chmod 600"));
    }
}
