//! The file with a node's [`Identity`]. `smt-node init` creates it as `identity.key` in the node's
//! state directory. Only the file's owner is allowed to read it (mode 0600).
//!
//! A replica also has a key file, which holds the consensus key that signs its votes, and a default
//! identity. If `identity.key` exists, it overrides that default. So the identity and the consensus
//! key can be stored, lost and replaced separately.

use serde::Deserialize;
use smt_base::durable;
use smt_base::version::{Format, FormatError, optional};
use smt_gossip::{PeerId, SpawnError, keypair_from_seed};
use std::path::Path;
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

/// Name of the file in the state directory.
pub const FILE: &str = "identity.key";
const FORMAT: Format = Format::new("identity file", 1).secret();

/// Why an identity cannot be read or created.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum IdentityError {
    /// The file cannot be read or written.
    #[error(transparent)]
    File(#[from] FormatError),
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
        let file = dir.join(FILE);
        let hex = Zeroizing::new(hex::encode(identity.seed.as_slice()));
        let text = Zeroizing::new(format!(
            "# The secret key of peer {}. Whoever has it can impersonate this node, but cannot \
             vote.\nversion = {}\nidentity = \"{}\"\n",
            identity.peer, FORMAT.version, *hex
        ));
        durable::make_dir(dir)
            .and_then(|()| durable::create(&file, text.as_bytes()))
            .and_then(|()| durable::give_to_owner(&file))
            .map_err(FORMAT.unwritable(&file))?;
        Ok(identity)
    }

    /// Reads the identity in `dir`, or returns `None` if there is none. A file that other users can
    /// access is refused.
    ///
    /// # Errors
    /// [`IdentityError`].
    pub fn read(dir: &Path) -> Result<Option<Identity>, IdentityError> {
        let file = dir.join(FILE);
        let Some(fields) = optional(FORMAT.toml::<Fields>(&file))? else { return Ok(None) };
        let mut seed = Zeroizing::new([0u8; 32]);
        hex::decode_to_slice(smt_base::text::without_0x(&fields.identity), seed.as_mut())
            .map_err(|_| FORMAT.invalid(&file, "identity is not 64 hex digits"))?;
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
        assert!(matches!(
            Identity::create(&state),
            Err(IdentityError::File(FormatError::Exists(_)))
        ));
        assert_eq!(Identity::read(&state).unwrap().unwrap().peer, made.peer);
        assert_ne!(Identity::create(&dir.path().join("c")).unwrap().peer, made.peer);
        let good = fs::read_to_string(&file).unwrap();
        let secret = hex::encode(*made.seed);
        for (from, to, word) in [
            ("version = 1", "version = 2", "version 2"),
            ("identity = \"", "identity = \"0", "64 hex"),
            ("identity = \"", "identity = ", "not a valid identity file"),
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
