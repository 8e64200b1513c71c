//! The wallet's key store, which keeps each of the user's signing keys in an encrypted file that is
//! named after the key.
//!
//! A file is canonical JSON with the version, the address, the Argon2id cost and salt, the
//! XChaCha20-Poly1305 nonce, the encrypted secret with its tag, and a BLAKE3 checksum. The secret
//! consists of:
//!
//! 1. the key's seed (32 bytes);
//! 2. the seed for its private payments (32 bytes), unless the key was imported;
//! 3. the entropy of its recovery phrase, if this wallet generated the key.
//!
//! The encryption key is Argon2id(passphrase in Unicode form NFC, salt). The version, address and
//! cost are associated data. The checksum only distinguishes a damaged file from a wrong
//! passphrase.
//!
//! Files have mode 0600 in a directory of mode 0700, and are refused if others can read them.

use crate::phrase::Phrase;
use crate::secret::{Passphrase, SecretError, Seed, Seeds, random};
use argon2::{Algorithm, Argon2, Params, Version};
use chacha20poly1305::aead::{Aead, KeyInit, Payload};
use chacha20poly1305::{XChaCha20Poly1305, XNonce};
use serde::{Deserialize, Serialize};
use smt_base::durable;
use smt_base::version::{Format, Unsupported};
use smt_types::Address;
use std::io;
use std::path::{Path, PathBuf};
use unicode_normalization::UnicodeNormalization as _;
use zeroize::Zeroizing;

const FORMAT: Format = Format::new("wallet's key", 1);

/// A key has under 1 KiB. The limit leaves room for a later version, so that it is recognised.
const FILE_BYTES_MAX: usize = 64 << 10;

/// The maximum number of keys that can be listed.
pub const KEYS_MAX: usize = 10_000;

const CHECKSUM_CONTEXT: &str = "smt 2026-11-20 wallet key file checksum";

/// The Argon2id parameters, which determine how expensive each guess at a passphrase is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Cost {
    /// Memory, in KiB.
    pub memory_kib: u32,
    /// Passes over the memory.
    pub passes: u32,
    /// Parallelism.
    pub lanes: u32,
}

impl Cost {
    /// The cost for new keys: 64 MiB, three passes and parallelism 1. This is the second
    /// recommendation of RFC 9106 except for parallelism, and takes a few tenths of a second.
    pub const DEFAULT: Cost = Cost { memory_kib: 64 * 1_024, passes: 3, lanes: 1 };

    /// The highest cost that a key file may specify, so that an untrusted file cannot exhaust
    /// memory or time.
    pub const MAX: Cost = Cost { memory_kib: 1_024 * 1_024, passes: 32, lanes: 16 };

    fn is_bounded(self) -> bool {
        self.memory_kib <= Cost::MAX.memory_kib
            && self.passes <= Cost::MAX.passes
            && self.lanes <= Cost::MAX.lanes
    }
}

/// A key's name: 1 to 64 characters from `a–z 0–9 - _`, starting with a letter or digit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct KeyName(String);

impl KeyName {
    /// The name as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl std::str::FromStr for KeyName {
    type Err = KeystoreError;

    fn from_str(text: &str) -> Result<Self, KeystoreError> {
        if crate::is_name(text) { Ok(KeyName(text.to_owned())) } else { Err(KeystoreError::Name) }
    }
}

impl std::fmt::Display for KeyName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

/// What is known about a key without its passphrase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyEntry {
    /// The key's name.
    pub name: KeyName,
    /// The address of the key's account.
    pub address: Address,
}

/// Why a key cannot be read or stored.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum KeystoreError {
    /// Invalid name.
    #[error("a key's name has 1 to 64 of a-z, 0-9, - and _, and starts with a letter or digit")]
    Name,
    /// No such key.
    #[error("no key {} in {}", smt_base::text::unless_secret(name.as_str()), dir.display())]
    Unknown {
        /// The requested name.
        name: KeyName,
        /// The directory of keys.
        dir: PathBuf,
    },
    /// A key with this name already exists.
    #[error("key {0} already exists; keys are never overwritten")]
    Taken(KeyName),
    /// The same key exists under another name.
    #[error("this key already exists as {0}")]
    Held(KeyName),
    /// Other users can access a key file or the directory of keys.
    #[error(
        "others can access {} (mode {mode:o}); run: chmod {want:o} {}",
        path.display(),
        path.display()
    )]
    TooOpen {
        /// The file or directory.
        path: PathBuf,
        /// The permission bits that give other users access.
        mode: u32,
        /// The mode that the path should have.
        want: u32,
    },
    /// The file is damaged, or is not a key file of this version.
    #[error("{} is damaged or no key file: {reason}", path.display())]
    Damaged {
        /// The file.
        path: PathBuf,
        /// What is wrong.
        reason: String,
    },
    /// The file was written by a newer release.
    #[error(transparent)]
    Version(#[from] Unsupported),
    /// The passphrase does not open the file.
    #[error("wrong passphrase for key {0}")]
    Passphrase(KeyName),
    /// The seed does not belong to the address in the file.
    #[error("key {0} does not belong to the address in its file")]
    Foreign(KeyName),
    /// The key has no stored recovery phrase, because this wallet did not generate it.
    #[error("key {0} was imported or recovered, so this wallet has no recovery phrase for it")]
    NoPhrase(KeyName),
    /// The key has no seed for private payments, because it was not derived from a recovery phrase.
    #[error(
        "key {0} was imported, so it has no private balance; use a key with a recovery phrase, \
         such as one from `wallet new`"
    )]
    OnlyPublic(KeyName),
    /// Argon2 failed, for example for lack of memory.
    #[error("cannot derive the encryption key: {0}")]
    Derive(String),
    /// Too many keys to list.
    #[error("more than {KEYS_MAX} keys in {}", .0.display())]
    TooMany(PathBuf),
    /// The system has no random bytes.
    #[error(transparent)]
    Secret(#[from] SecretError),
    /// An error of the file system.
    #[error("{}", path.display())]
    File {
        /// The file or directory.
        path: PathBuf,
        /// The cause.
        #[source]
        source: io::Error,
    },
}

/// An encrypted key with the parameters for decrypting it, in hex. These are the fields that the
/// checksum covers, in the file's order.
#[derive(Clone, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Sealed {
    version: u32,
    address: String,
    kdf: String,
    cost: Cost,
    salt: String,
    cipher: String,
    nonce: String,
    /// The whole encrypted secret, not only the seed, followed by its authentication tag.
    seed: String,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct KeyFile {
    key: Sealed,
    checksum: String,
}

const KDF: &str = "argon2id";
const CIPHER: &str = "xchacha20-poly1305";

impl Sealed {
    fn checksum(&self) -> Result<String, serde_json::Error> {
        Ok(hex::encode(blake3::derive_key(CHECKSUM_CONTEXT, &serde_json::to_vec(self)?)))
    }

    /// The associated data is authenticated, so decryption fails if somebody has altered the
    /// version, the address or the cost.
    fn associated(&self) -> Vec<u8> {
        let cost = self.cost;
        format!(
            "{} {} {KDF} {} {} {} {CIPHER}",
            self.version, self.address, cost.memory_kib, cost.passes, cost.lanes
        )
        .into_bytes()
    }
}

fn file_bytes(key: Sealed) -> Result<Vec<u8>, serde_json::Error> {
    let checksum = key.checksum()?;
    let mut bytes = serde_json::to_vec_pretty(&KeyFile { key, checksum })?;
    bytes.push(b'\n');
    Ok(bytes)
}

/// The directory of key files.
#[derive(Clone, Debug)]
pub struct Keystore {
    dir: PathBuf,
}

impl Keystore {
    /// Opens the key store in `wallet_dir`, creating its directory if needed.
    ///
    /// # Errors
    /// [`KeystoreError::TooOpen`] if others can access it, [`KeystoreError::File`] if it cannot be
    /// created.
    pub fn open(wallet_dir: &Path) -> Result<Keystore, KeystoreError> {
        let dir = wallet_dir.join("keys");
        durable::make_dir(&dir)
            .map_err(|source| KeystoreError::File { path: dir.clone(), source })?;
        check_permissions(&dir, 0o700)?;
        Ok(Keystore { dir })
    }

    /// Encrypts `seed` into a new file.
    ///
    /// # Errors
    /// [`KeystoreError::Taken`] and [`KeystoreError::Held`] if the name or the key already exists.
    pub fn create(
        &self,
        name: &KeyName,
        seed: &Seed,
        passphrase: &Passphrase,
        cost: Cost,
    ) -> Result<KeyEntry, KeystoreError> {
        self.store(name, seed.as_bytes(), crate::address_of(seed), passphrase, cost)
    }

    /// Derives the first key (account number 0) from the recovery phrase, and encrypts both the key
    /// and the phrase into a new file.
    ///
    /// # Errors
    /// As [`Keystore::create`].
    pub fn create_with_phrase(
        &self,
        name: &KeyName,
        phrase: &Phrase,
        passphrase: &Passphrase,
        cost: Cost,
    ) -> Result<KeyEntry, KeystoreError> {
        let Seeds { public, private } = phrase.seeds(0);
        let secret = Zeroizing::new(
            [public.as_bytes(), private.as_bytes(), phrase.entropy().as_slice()].concat(),
        );
        self.store(name, &secret, crate::address_of(&public), passphrase, cost)
    }

    /// Encrypts a recovered key's two seeds, for public and for private payments, into a new file.
    ///
    /// # Errors
    /// As [`Keystore::create`].
    pub fn create_recovered(
        &self,
        name: &KeyName,
        Seeds { public, private }: &Seeds,
        passphrase: &Passphrase,
        cost: Cost,
    ) -> Result<KeyEntry, KeystoreError> {
        let secret = Zeroizing::new([public.as_bytes().as_slice(), private.as_bytes()].concat());
        self.store(name, &secret, crate::address_of(public), passphrase, cost)
    }

    fn store(
        &self,
        name: &KeyName,
        secret: &[u8],
        address: Address,
        passphrase: &Passphrase,
        cost: Cost,
    ) -> Result<KeyEntry, KeystoreError> {
        let path = self.path(name);
        if path.exists() {
            return Err(KeystoreError::Taken(name.clone()));
        }
        if let Some(held) = self.list()?.into_iter().find(|entry| entry.address == address) {
            return Err(KeystoreError::Held(held.name));
        }
        let sealed = seal(&path, secret, address, &normalised(passphrase), cost)?;
        let bytes = file_bytes(sealed).map_err(|error| damaged(&path, error))?;
        durable::create(&path, &bytes).map_err(|source| match source.kind() {
            io::ErrorKind::AlreadyExists => KeystoreError::Taken(name.clone()),
            _ => KeystoreError::File { path, source },
        })?;
        Ok(KeyEntry { name: name.clone(), address })
    }

    /// Lists all keys, sorted by name. This needs no passphrase.
    ///
    /// # Errors
    /// [`KeystoreError`] for the first file that is damaged or accessible to others.
    pub fn list(&self) -> Result<Vec<KeyEntry>, KeystoreError> {
        let fault = |source| KeystoreError::File { path: self.dir.clone(), source };
        let mut entries = Vec::new();
        for file in std::fs::read_dir(&self.dir).map_err(fault)? {
            let path = file.map_err(fault)?.path();
            let stem = path.file_stem().and_then(|stem| stem.to_str()).unwrap_or_default();
            let named = path.extension().is_some_and(|extension| extension == "json");
            let Some(name) = stem.parse::<KeyName>().ok().filter(|_| named) else {
                continue;
            };
            if entries.len() >= KEYS_MAX {
                return Err(KeystoreError::TooMany(self.dir.clone()));
            }
            let (_, address) = read(&path)?;
            entries.push(KeyEntry { name, address });
        }
        entries.sort_by(|a, b| a.name.cmp(&b.name));
        Ok(entries)
    }

    /// Looks up the key called `name`. This needs no passphrase.
    ///
    /// # Errors
    /// [`KeystoreError::Unknown`] if there is none.
    pub fn find(&self, name: &KeyName) -> Result<KeyEntry, KeystoreError> {
        let path = self.path(name);
        if !path.exists() {
            return Err(KeystoreError::Unknown { name: name.clone(), dir: self.dir.clone() });
        }
        Ok(KeyEntry { name: name.clone(), address: read(&path)?.1 })
    }

    /// Decrypts a key. This is slow, because it runs Argon2id with the parameters in the key's
    /// file.
    ///
    /// # Errors
    /// [`KeystoreError::Passphrase`] if the passphrase is wrong.
    pub fn unlock(&self, name: &KeyName, passphrase: &Passphrase) -> Result<Seed, KeystoreError> {
        Ok(self.decrypt(name, passphrase)?.0)
    }

    /// Decrypts a key together with the seed for its private payments.
    ///
    /// # Errors
    /// As [`Keystore::unlock`], and [`KeystoreError::OnlyPublic`].
    pub fn unlock_both(
        &self,
        name: &KeyName,
        passphrase: &Passphrase,
    ) -> Result<Seeds, KeystoreError> {
        let (public, rest) = self.decrypt(name, passphrase)?;
        let private = rest.first_chunk().ok_or_else(|| KeystoreError::OnlyPublic(name.clone()))?;
        Ok(Seeds { public, private: Seed::new(*private) })
    }

    /// Decrypts a key's recovery phrase.
    ///
    /// # Errors
    /// As [`Keystore::unlock`], and [`KeystoreError::NoPhrase`].
    pub fn phrase(&self, name: &KeyName, passphrase: &Passphrase) -> Result<Phrase, KeystoreError> {
        let (_, rest) = self.decrypt(name, passphrase)?;
        rest.get(32..)
            .and_then(Phrase::from_entropy)
            .ok_or_else(|| KeystoreError::NoPhrase(name.clone()))
    }

    /// Returns the key's seed, and the bytes of the secret that follow it.
    fn decrypt(
        &self,
        name: &KeyName,
        passphrase: &Passphrase,
    ) -> Result<(Seed, Zeroizing<Vec<u8>>), KeystoreError> {
        let path = self.path(name);
        if !path.exists() {
            return Err(KeystoreError::Unknown { name: name.clone(), dir: self.dir.clone() });
        }
        let (sealed, address) = read(&path)?;
        let nonce = unhex::<24>(&path, "nonce", &sealed.nonce)?;
        let ciphertext =
            hex::decode(&sealed.seed).map_err(|error| damaged(&path, format!("seed: {error}")))?;
        let salt = unhex::<16>(&path, "salt", &sealed.salt)?;
        let payload = Payload { msg: &ciphertext, aad: &sealed.associated() };
        let plaintext = cipher(&normalised(passphrase), &salt, sealed.cost)?
            .decrypt(&XNonce::from(nonce), payload);
        let plaintext =
            plaintext.map(Zeroizing::new).map_err(|_| KeystoreError::Passphrase(name.clone()))?;
        let (bytes, rest) =
            plaintext.split_first_chunk().ok_or_else(|| KeystoreError::Foreign(name.clone()))?;
        let seed = Seed::new(*bytes);
        if crate::address_of(&seed) != address {
            return Err(KeystoreError::Foreign(name.clone()));
        }
        Ok((seed, Zeroizing::new(rest.to_vec())))
    }

    /// Returns the path of a key's file, whether or not it exists.
    #[must_use]
    pub fn path(&self, name: &KeyName) -> PathBuf {
        self.dir.join(format!("{name}.json"))
    }
}

fn check_permissions(path: &Path, want: u32) -> Result<(), KeystoreError> {
    let mode = durable::foreign_mode(path)
        .map_err(|source| KeystoreError::File { path: path.to_owned(), source })?;
    if mode != 0 {
        return Err(KeystoreError::TooOpen { path: path.to_owned(), mode, want });
    }
    Ok(())
}

fn damaged(path: &Path, reason: impl std::fmt::Display) -> KeystoreError {
    KeystoreError::Damaged { path: path.to_owned(), reason: reason.to_string() }
}

fn unhex<const N: usize>(path: &Path, field: &str, text: &str) -> Result<[u8; N], KeystoreError> {
    let mut bytes = [0u8; N];
    hex::decode_to_slice(text, &mut bytes)
        .map_err(|error| damaged(path, format!("{field}: {error}")))?;
    Ok(bytes)
}

/// Reads a key file, and checks everything that needs no passphrase.
fn read(path: &Path) -> Result<(Sealed, Address), KeystoreError> {
    check_permissions(path, 0o600)?;
    let bytes = durable::read(path, FILE_BYTES_MAX)
        .map_err(|source| KeystoreError::File { path: path.to_owned(), source })?;
    parse(path, &bytes)
}

/// Parses the bytes of a key file, and checks its version, checksum, canonical form, algorithms and
/// cost. `path` is used only in errors.
fn parse(path: &Path, bytes: &[u8]) -> Result<(Sealed, Address), KeystoreError> {
    FORMAT.check(path, bytes)?;
    let text = smt_base::text::decode(bytes).map_err(|error| damaged(path, error))?;
    let value: serde_json::Value =
        serde_json::from_str(text).map_err(|error| damaged(path, error))?;
    // Version 1 states its number in the part that the checksum covers.
    FORMAT.check(path, value.get("key").map(ToString::to_string).unwrap_or_default().as_bytes())?;
    let file: KeyFile = serde_json::from_value(value).map_err(|error| damaged(path, error))?;
    let key = file.key;
    if key.checksum().map_err(|error| damaged(path, error))? != file.checksum {
        return Err(damaged(path, "the checksum differs"));
    }
    if file_bytes(key.clone()).map_err(|error| damaged(path, error))? != bytes {
        return Err(damaged(path, "not in canonical form"));
    }
    if key.kdf != KDF || key.cipher != CIPHER {
        return Err(damaged(path, format!("unknown algorithms {} and {}", key.kdf, key.cipher)));
    }
    if !key.cost.is_bounded() {
        return Err(damaged(path, format!("cost {:?} is above {:?}", key.cost, Cost::MAX)));
    }
    let address = Address(unhex(path, "address", &key.address)?);
    Ok((key, address))
}

fn seal(
    path: &Path,
    secret: &[u8],
    address: Address,
    passphrase: &Passphrase,
    cost: Cost,
) -> Result<Sealed, KeystoreError> {
    let (salt, nonce) = (random::<16>()?, random::<24>()?);
    let mut sealed = Sealed {
        version: FORMAT.version,
        address: hex::encode(address.0),
        kdf: KDF.into(),
        cost,
        salt: hex::encode(salt),
        cipher: CIPHER.into(),
        nonce: hex::encode(nonce),
        seed: String::new(),
    };
    let payload = Payload { msg: secret, aad: &sealed.associated() };
    let ciphertext = cipher(passphrase, &salt, cost)?
        .encrypt(&XNonce::from(nonce), payload)
        .map_err(|_| damaged(path, "encryption failed"))?;
    sealed.seed = hex::encode(ciphertext);
    Ok(sealed)
}

/// Normalises the passphrase to Unicode form NFC, because systems encode the same text in different
/// ways.
fn normalised(passphrase: &Passphrase) -> Passphrase {
    Zeroizing::new(passphrase.nfc().collect())
}

fn cipher(
    passphrase: &Passphrase,
    salt: &[u8],
    cost: Cost,
) -> Result<XChaCha20Poly1305, KeystoreError> {
    let fault = |error: argon2::Error| KeystoreError::Derive(error.to_string());
    let params = Params::new(cost.memory_kib, cost.passes, cost.lanes, Some(32)).map_err(fault)?;
    let mut key = Zeroizing::new([0u8; 32]);
    Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
        .hash_password_into(passphrase.as_bytes(), salt, key.as_mut())
        .map_err(fault)?;
    Ok(XChaCha20Poly1305::new((&*key).into()))
}

#[cfg(test)]
mod tests;
