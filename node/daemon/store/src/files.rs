//! Manages the files of a replica's store other than RocksDB's own, and creates new stores.
//!
//! A replica's directory, `dir`, contains the file `lock`, the database in `store/db/`, the
//! [index](crate::index) in `store/index/`, and the text file `store/VERSION`. That file has
//! these values:
//!
//! - the format number;
//! - the identity, a byte string that names the replica and network that own the store;
//! - in the line `mark`, a random secret that tags this store's commits in RocksDB's write-ahead
//!   log;
//! - during a [migration](crate::migration), in the line `rows`, the version that the rows have.

use std::fmt::Write as _;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, Read as _, Seek as _, Write as _};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use crate::StoreError;
use smt_base::durable;
use smt_base::version::Unsupported;

/// The version of the store's format that this program writes. It converts earlier ones.
pub const FORMAT_VERSION: u32 = 2;

const IDENTITY_BYTES_MAX: usize = 256;
const HEADER_BYTES_MAX: u64 = 4096;
const TITLE: &str = "smt-node store";

/// The name of the index's folder, beside that of the main database.
pub(super) const INDEX_DIR: &str = "index";

/// The name of the lock file inside a locked directory.
pub const LOCK_FILE: &str = "lock";

/// An exclusive lock on a directory. It is released when dropped or when the process exits.
#[derive(Debug)]
pub struct LockFile(File);

impl Drop for LockFile {
    fn drop(&mut self) {
        // Unlock explicitly. Closing the file is not enough, because a child process that is just
        // starting has a copy of the descriptor, and with it the lock. An error has no consequence
        // here.
        self.0.unlock().ok();
    }
}

impl LockFile {
    /// Creates `dir` if needed and locks it. The lock (flock) belongs to the open file, so a second
    /// handle in this process is refused too.
    ///
    /// Only the owner can access the directory and the lock file, because any user who can read the
    /// file could lock it and so prevent the node from starting.
    pub fn acquire(dir: &Path) -> Result<Self, StoreError> {
        durable::make_own_dir(dir)
            .map_err(|source| StoreError::io("use the directory", dir, source))?;
        Self::for_reading(dir)
    }

    /// Locks an existing directory, and writes this process's id into the lock file, so that a
    /// process that finds the directory locked can name the holder.
    ///
    /// Unlike `acquire`, this does not check who owns the directory. So root can lock another
    /// user's store to read it, which is safe as long as root writes nothing else there.
    pub(super) fn for_reading(dir: &Path) -> Result<Self, StoreError> {
        let path = dir.join(LOCK_FILE);
        let mut file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .mode(0o600)
            .open(&path)
            .map_err(|source| StoreError::io("open", &path, source))?;
        // If we run as root, give the file to the directory's owner, so that the node can still
        // open it.
        durable::give_to_owner(&path)
            .map_err(|source| StoreError::io("change the owner of", &path, source))?;
        // Restrict the permissions, because a copied directory may be accessible to other users.
        // That includes the store's folder, where RocksDB has a lock file of its own.
        close_to_others(&path, 0o600);
        close_to_others(&store_dir(dir), 0o700);
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                let mut text = String::new();
                let pid = (&file)
                    .take(32)
                    .read_to_string(&mut text)
                    .ok()
                    .and_then(|_| text.trim().parse().ok());
                return Err(StoreError::Locked { dir: dir.to_path_buf(), pid });
            }
            Err(TryLockError::Error(source)) => return Err(StoreError::io("lock", &path, source)),
        }
        file.set_len(0)
            .and_then(|()| file.rewind())
            .and_then(|()| writeln!(file, "{}", std::process::id()))
            .map_err(|source| StoreError::io("write", &path, source))?;
        Ok(Self(file))
    }
}

fn close_to_others(path: &Path, mode: u32) {
    if durable::foreign_mode(path).is_ok_and(|foreign| foreign != 0)
        && let Err(error) = fs::set_permissions(path, fs::Permissions::from_mode(mode))
    {
        tracing::warn!(
            path = %path.display(),
            %error,
            "other users can lock this node's files and so prevent it from starting"
        );
    }
}

/// The content of the file `VERSION`.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) version: u32,
    /// The version of the rows, which is lower than `version` during a migration.
    pub(super) rows: u32,
    /// The identity, in hex.
    pub(super) identity: String,
    /// The secret that tags this store's commits in the write-ahead log. After damage, the log is
    /// searched for this tag. It is random, so that a client cannot plant a fake commit inside a
    /// payment's bytes.
    pub(super) secret: [u8; 16],
}

pub(super) fn store_dir(dir: &Path) -> PathBuf {
    dir.join("store")
}

pub(super) fn db_dir(dir: &Path) -> PathBuf {
    store_dir(dir).join("db")
}

pub(super) fn index_dir(dir: &Path) -> PathBuf {
    store_dir(dir).join(INDEX_DIR)
}

pub(super) fn read_header(dir: &Path, identity: &[u8]) -> Result<Option<Header>, StoreError> {
    if identity.len() > IDENTITY_BYTES_MAX {
        return Err(StoreError::IdentityTooLong { got: identity.len(), max: IDENTITY_BYTES_MAX });
    }
    let Some(header) = read_version(dir)? else { return Ok(None) };
    let expected = to_hex(identity);
    if header.identity != expected {
        let found = header.identity;
        return Err(StoreError::Identity { dir: dir.to_path_buf(), found, expected });
    }
    Ok(Some(header))
}

/// Reads the file `VERSION`. Returns `None` if there is no store.
pub(super) fn read_version(dir: &Path) -> Result<Option<Header>, StoreError> {
    let store = store_dir(dir);
    match fs::symlink_metadata(&store) {
        Ok(_) => {}
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(StoreError::io("look for", &store, source)),
    }
    let path = store.join("VERSION");
    let corrupt = |finding: &str| StoreError::Corrupt {
        dir: dir.to_path_buf(),
        operation: "read the version".to_owned(),
        detail: format!("{}: {finding}", path.display()),
    };
    let mut bytes = Vec::new();
    match File::open(&path) {
        Ok(file) => file
            .take(HEADER_BYTES_MAX)
            .read_to_end(&mut bytes)
            .map_err(|source| StoreError::io("read", &path, source))?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            return Err(corrupt(
                "missing; if this folder is a mount point, mount the volume at the state \
                 directory instead",
            ));
        }
        Err(source) => return Err(StoreError::io("open", &path, source)),
    };
    let text = std::str::from_utf8(&bytes).map_err(|_| corrupt("not text"))?;
    let mut lines = text.lines();
    if lines.next() != Some(TITLE) {
        return Err(corrupt("not a store's version file"));
    }
    // Require a complete line, because a truncated number would look like an older version.
    let found: u32 = lines
        .next()
        .filter(|_| text.matches('\n').nth(1).is_some())
        .and_then(|line| line.strip_prefix("version ")?.parse().ok())
        .ok_or_else(|| corrupt("no version number"))?;
    // Check the number first: later formats may have other fields.
    if !(1..=FORMAT_VERSION).contains(&found) {
        return Err(Unsupported::new(dir, found, FORMAT_VERSION).into());
    }
    let kept = lines
        .next()
        .and_then(|line| line.strip_prefix("identity "))
        .filter(|kept| kept.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f')))
        .ok_or_else(|| corrupt("no identity"))?;
    let secret = lines.next().and_then(|line| parse_secret(line.strip_prefix("mark ")?));
    let rows = lines.next().and_then(|line| line.strip_prefix("rows ")?.parse().ok());
    let (rows, identity) = (rows.filter(|rows| *rows > 0).unwrap_or(found), kept.to_owned());
    let header = secret.map(|secret| Header { version: found, rows, identity, secret });
    let is_whole = |header: &Header| rows <= found && header.text().lines().eq(text.lines());
    header.filter(is_whole).map(Some).ok_or_else(|| corrupt("cut short or altered"))
}

impl Header {
    /// Returns the file's content. The last line, `end`, makes truncation detectable.
    fn text(&self) -> String {
        let Header { version, rows, identity, secret } = self;
        let rows = if rows == version { String::new() } else { format!("rows {rows}\n") };
        format!(
            "{TITLE}\nversion {version}\nidentity {identity}\nmark {}\n{rows}end\n",
            to_hex(secret)
        )
    }

    /// Replaces the file of the store in `dir` durably.
    pub(super) fn write(&self, dir: &Path) -> Result<(), StoreError> {
        let path = store_dir(dir).join("VERSION");
        let written = durable::replace(&path, self.text().as_bytes());
        written.map_err(|source| StoreError::io("write", &path, source))
    }
}

pub(super) fn transfer(dir: &Path, from: &[u8], to: &[u8]) -> Result<(), StoreError> {
    let header = read_version(dir)?.filter(|header| header.identity == to_hex(from));
    header.map_or(Ok(()), |header| Header { identity: to_hex(to), ..header }.write(dir))
}

/// Creates a store under a temporary name, syncs it and renames it, so that a crash leaves either a
/// complete store or none. The callback `database` creates the database in the directory that is
/// passed to it.
pub(super) fn create(
    dir: &Path,
    identity: &[u8],
    database: impl FnOnce(&Path) -> Result<(), StoreError>,
) -> Result<Header, StoreError> {
    let (fresh, store) = (dir.join("store.new"), store_dir(dir));
    match fs::remove_dir_all(&fresh) {
        Ok(()) => tracing::info!(dir = %dir.display(), "removed an unfinished store"),
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(source) => return Err(StoreError::io("clear", &fresh, source)),
    }
    durable::make_dir(&fresh).map_err(|source| StoreError::io("create", &fresh, source))?;
    database(&fresh.join("db"))?;
    let mut secret = [0; 16];
    getrandom::fill(&mut secret).map_err(|source| {
        StoreError::io("draw a random secret for", &fresh, io::Error::other(source.to_string()))
    })?;
    let version = fresh.join("VERSION");
    let identity = to_hex(identity);
    let header = Header { version: FORMAT_VERSION, rows: FORMAT_VERSION, identity, secret };
    File::create(&version)
        .and_then(|mut file| {
            file.write_all(header.text().as_bytes())?;
            file.sync_all()
        })
        .map_err(|source| StoreError::io("write", &version, source))?;
    sync_dir(&fresh.join("db"))?;
    sync_dir(&fresh)?;
    fs::rename(&fresh, &store).map_err(|source| StoreError::io("create", &store, source))?;
    sync_dir(dir)?;
    // Sync the parent too, since the directory may be new.
    if let Some(parent) = dir.canonicalize().ok().as_deref().and_then(Path::parent) {
        sync_dir(parent)?;
    }
    Ok(header)
}

/// Checks that RocksDB's file `CURRENT` exists. If it were missing, RocksDB would either create an
/// empty database, or report an error without the file's name.
pub(super) fn require_database(dir: &Path) -> Result<(), StoreError> {
    let current = db_dir(dir).join("CURRENT");
    match fs::metadata(&current) {
        Ok(_) => Ok(()),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(StoreError::Corrupt {
            dir: dir.to_path_buf(),
            operation: "open the database".to_owned(),
            detail: format!("{}: missing", current.display()),
        }),
        Err(source) => Err(StoreError::io("look for", &current, source)),
    }
}

pub(super) fn sync_dir(path: &Path) -> Result<(), StoreError> {
    File::open(path)
        .and_then(|dir| dir.sync_all())
        .map_err(|source| StoreError::io("sync", path, source))
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().fold(String::new(), |mut text, byte| {
        write!(text, "{byte:02x}").expect("writing to a string cannot fail");
        text
    })
}

fn parse_secret(text: &str) -> Option<[u8; 16]> {
    if text.len() != 32 || !text.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        return None;
    }
    u128::from_str_radix(text, 16).ok().map(u128::to_be_bytes)
}

/// Removes a directory with its contents, if it exists.
pub(super) fn remove(dir: &Path) -> Result<(), StoreError> {
    match fs::remove_dir_all(dir) {
        Err(source) if source.kind() != io::ErrorKind::NotFound => {
            Err(StoreError::io("clear", dir, source))
        }
        _ => Ok(()),
    }
}
