//! The file `admin.toml` in a node's state directory, through which the operator's commands find
//! the running node and authenticate to it. It holds the node's endpoint, and the token that its
//! `admin_*` RPC methods require.
//!
//! The node writes a new token each time it starts. Anybody who can read the token controls the
//! node, so only the file's owner has access (mode 0600). The token is sent in the HTTP header
//! `Authorization: Bearer …`, and never appears on a command line.

use serde::Deserialize;
use smt_base::version::{Format, FormatError, optional};
use std::fmt;
use std::path::{Path, PathBuf};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

/// Name of the file in the state directory.
pub const FILE: &str = "admin.toml";
const FORMAT: Format = Format::new("admin file", 1);

/// Why the file cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum AdminError {
    /// The file cannot be read or written.
    #[error(transparent)]
    File(#[from] FormatError),
    /// The file does not exist.
    #[error("{} does not exist: no node is running with this state directory", .0.display())]
    Missing(PathBuf),
    /// The operating system could not provide random bytes for the token.
    #[error("cannot get random bytes from the system: {0}")]
    Random(getrandom::Error),
}

/// The file's content.
#[derive(Deserialize, Zeroize, ZeroizeOnDrop)]
#[serde(deny_unknown_fields)]
pub struct Admin {
    /// The endpoint, `http://ADDRESS:PORT`.
    pub rpc: String,
    /// The token, 64 hex digits.
    pub token: String,
}

impl fmt::Debug for Admin {
    /// Formats the endpoint only, so that the token never reaches a log.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Admin").field("rpc", &self.rpc).finish_non_exhaustive()
    }
}

impl Admin {
    /// Generates a new token, and writes it with the endpoint `rpc` to the file in the directory
    /// `state`. The caller must hold the lock that keeps other nodes out of that directory.
    ///
    /// # Errors
    /// [`AdminError`].
    pub fn create(state: &Path, rpc: String) -> Result<Admin, AdminError> {
        let mut secret = Zeroizing::new([0u8; 32]);
        getrandom::fill(secret.as_mut()).map_err(AdminError::Random)?;
        let admin = Admin { rpc, token: hex::encode(secret.as_slice()) };
        let text = Zeroizing::new(format!(
            "# Written by the running node at each start. The token permits admin_* methods.\nrpc \
             = \"{}\"\ntoken = \"{}\"\n",
            admin.rpc, admin.token
        ));
        FORMAT.replace(&state.join(FILE), text.as_bytes())?;
        Ok(admin)
    }

    /// Reads the endpoint and the token from the file in the directory `state`.
    ///
    /// # Errors
    /// [`AdminError`].
    pub fn read(state: &Path) -> Result<Admin, AdminError> {
        let file = state.join(FILE);
        optional(FORMAT.toml(&file))?.ok_or(AdminError::Missing(file))
    }

    /// Returns whether `bytes` equal the token. The comparison takes constant time.
    #[must_use]
    pub fn is_token(&self, bytes: &[u8]) -> bool {
        // Compare hashes, because equality of `blake3::Hash` takes constant time.
        blake3::hash(bytes) == blake3::hash(self.token.as_bytes())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt as _;

    #[test]
    fn a_token_is_private_and_new_at_each_start() {
        let dir = tempfile::tempdir().unwrap();
        assert!(matches!(Admin::read(dir.path()), Err(AdminError::Missing(_))));
        let first = Admin::create(dir.path(), "http://127.0.0.1:1".into()).unwrap();
        let file = dir.path().join(FILE);
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
        let second = Admin::create(dir.path(), "http://127.0.0.1:2".into()).unwrap();
        let read = Admin::read(dir.path()).unwrap();
        assert_eq!((&read.rpc, &read.token), (&second.rpc, &second.token));
        assert!(read.is_token(second.token.as_bytes()) && !read.is_token(first.token.as_bytes()));
        assert!(!read.is_token(b"") && !read.is_token(&second.token.as_bytes()[1..]));
        fs::write(&file, format!("token = \"{}\"\nport = 1\n", second.token)).unwrap();
        let error = Admin::read(dir.path()).err().unwrap().to_string();
        assert!(!error.contains(&second.token), "{error}");
    }
}
