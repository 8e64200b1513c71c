//! Reads and writes the files that a prover needs: a compiled circuit and its Groth16 keys.
//!
//! A compiled circuit consists of its constraints and its [`WitnessProgram`]. The keys can be in a
//! different folder from the circuit, because an installed circuit is read-only.
//!
//! A network either has its own key from a trusted setup, or uses the *development key*, which
//! anybody can derive from a public seed.
//!
//! | file | contents | made by |
//! | --- | --- | --- |
//! | `NAME.r1cs` | the constraints, whose hash is listed in `circuits/hashes.json` | `scripts/generate circuits --instance NAME` |
//! | `NAME.wasm` | the witness program | the same command |
//! | `NAME.r1cs.br` | the constraints compressed with Brotli, which a release has instead of `NAME.r1cs` | `node/package/share` |
//! | `NAME-VK.key`, `NAME-VK.vk` | a network's own proving key, and its verifying key (296 bytes) | `smt-node zk import` or `zk setup` |
//! | `NAME-CONSTRAINTS.key` | the development key: ark-groth16's uncompressed bytes, then their BLAKE3 | the first prover |
//!
//! `VK` and `CONSTRAINTS` stand for the first hex digits of the hash of the verifying key and of
//! the constraints.
//!
//! Neither the witness program nor the key has to be trusted. Each witness is checked against all
//! constraints, and a proof under another key does not verify.
//!
//! A release contains the compiled circuits, because compiling needs Node.js and takes minutes, and
//! constraints compress well. A release contains no proving keys, because such a key takes 400 MB
//! and does not compress.

use crate::prover::{ProveError, Prover, compressed, fits};
use crate::r1cs::R1cs;
use crate::setup;
use crate::witness::WitnessProgram;
use ark_bn254::Bn254;
use ark_groth16::ProvingKey;
use ark_serialize::{CanonicalDeserialize, CanonicalSerialize, Compress, Validate};
use sha2::{Digest as _, Sha256};
use smt_types::crypto::Field;
use std::fs::{self, File};
use std::io::{self, BufReader, Read as _, Seek as _, Write as _};
use std::path::{Path, PathBuf};

/// The seed of the development keys. **Anybody can make these keys and prove anything with them.**
pub const INSECURE_SEED: [u8; 32] = *b"smt-node insecure development k1";

const HASHES: &str = include_str!("../../circuits/hashes.json");

/// The reason why a circuit or its key cannot be loaded or saved.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ArtefactError {
    /// A file cannot be read or written.
    #[error("{} {}", operation, file.display())]
    File {
        /// The operation that failed, such as "reading".
        operation: &'static str,
        /// The path of the file.
        file: PathBuf,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// The file holds the constraints of another circuit, or of another version of this circuit.
    #[error(
        "{} is not the circuit of this version of the program: its SHA-256 is {got}, it should be \
         {want}",
        file.display()
    )]
    Other {
        /// The constraints' file.
        file: PathBuf,
        /// The hash of the file's contents.
        got: String,
        /// The hash in `circuits/hashes.json`.
        want: String,
    },
    /// A network's own key is missing or damaged. Unlike a development key, it cannot be
    /// regenerated.
    #[error(
        "{} is missing or damaged; download it from the network's founders, or make it from a \
         ceremony's file with smt-node zk import",
        .0.display()
    )]
    NoKey(PathBuf),
    /// The constraints, the witness program or the key are invalid.
    #[error(transparent)]
    Prove(#[from] ProveError),
}

/// Progress of [`open`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Progress {
    /// The files are being read.
    Reading,
    /// The development key is being generated. The value is the fraction done, from 0 to 1.
    MakingKey(f64),
    /// The new key could not be written, so it will be generated again next time.
    KeyNotKept(io::ErrorKind),
}

fn hash_of(name: &str) -> Option<&'static str> {
    let (_, instance) = HASHES.split_once(&format!("\"{name}\": {{"))?;
    let (_, hash) = instance.split_once("\"r1cs\": \"")?;
    hash.split('"').next()
}

/// Returns whether this version of the software has a circuit with this name.
#[must_use]
pub fn is_known(name: &str) -> bool {
    hash_of(name).is_some()
}

/// Returns whether `folder` has a constraints file for this circuit, without reading the file.
#[must_use]
pub fn is_there(folder: &Path, name: &str) -> bool {
    ["r1cs", "r1cs.br"].iter().any(|kind| folder.join(format!("{name}.{kind}")).is_file())
}

fn read(file: &Path) -> Result<Vec<u8>, ArtefactError> {
    fs::read(file).map_err(|source| ArtefactError::File {
        operation: "reading",
        file: file.to_owned(),
        source,
    })
}

fn unpack(file: &Path) -> Result<Vec<u8>, ArtefactError> {
    let mut bytes = Vec::new();
    brotli_decompressor::BrotliDecompress(&mut read(file)?.as_slice(), &mut bytes).map_err(
        |source| ArtefactError::File { operation: "unpacking", file: file.to_owned(), source },
    )?;
    Ok(bytes)
}

/// Returns the path of a circuit's development key. The file name includes the hash of the
/// constraints. Without the hash, a key for another version of the circuit could be loaded by
/// mistake, because loading checks only that the key has the right size.
fn development_key_file(folder: &Path, name: &str) -> PathBuf {
    let constraints = hash_of(name).and_then(|hash| hash.get(..8)).unwrap_or_default();
    folder.join(format!("{name}-{constraints}.key"))
}

/// Generates the development key for `r1cs`, and caches it in `file`. A failure to write the file
/// is only reported to `progress`, because the key in memory is still usable.
fn make_key(
    file: &Path,
    r1cs: &R1cs,
    progress: &mut dyn FnMut(Progress),
) -> Result<ProvingKey<Bn254>, ArtefactError> {
    let key = setup::key(r1cs, &INSECURE_SEED, &mut |done| progress(Progress::MakingKey(done)))
        .map_err(ProveError::Groth16)?;
    if let Err(error) = write_key(file, &key) {
        progress(Progress::KeyNotKept(error.kind()));
    }
    Ok(key)
}

/// Loads the development key for the circuit `name`, whose constraints are `r1cs`. If `folder` has
/// no intact key, generates one and saves it there.
///
/// # Errors
/// [`ArtefactError`].
pub fn development_key(
    folder: &Path,
    name: &str,
    r1cs: &R1cs,
    progress: &mut dyn FnMut(Progress),
) -> Result<ProvingKey<Bn254>, ArtefactError> {
    let file = development_key_file(folder, name);
    let kept = read_key(&file).filter(|key| fits(key, r1cs).is_ok());
    kept.map_or_else(|| make_key(&file, r1cs, progress), Ok)
}

/// Generates the development key in memory, for a circuit so small that a file is not worth
/// keeping.
///
/// # Errors
/// [`ProveError::Groth16`].
pub fn insecure_key(r1cs: &R1cs) -> Result<ProvingKey<Bn254>, ProveError> {
    Ok(setup::key(r1cs, &INSECURE_SEED, &mut |_| {})?)
}

fn network_key_file(folder: &Path, name: &str, vk_hash: &Field) -> PathBuf {
    folder.join(format!("{name}-{}", hex(vk_hash.as_bytes().get(..4).unwrap_or_default())))
}

/// Saves a network's own key as two files: the proving key for provers, and the verifying key for a
/// genesis. Returns the path of the verifying key.
///
/// # Errors
/// [`ArtefactError::File`], also if the folder already has a different, undamaged proving key under
/// that name. Anybody can make a useless proving key with the right verifying key, and the existing
/// file may be the only copy of the real one.
pub fn keep(
    folder: &Path,
    name: &str,
    key: &ProvingKey<Bn254>,
    vk_hash: &Field,
) -> Result<PathBuf, ArtefactError> {
    let failed = |file: &Path| {
        let file = file.to_owned();
        move |source| ArtefactError::File { operation: "writing", file, source }
    };
    let [proving, verifying] =
        ["key", "vk"].map(|kind| network_key_file(folder, name, vk_hash).with_extension(kind));
    if read_key(&proving).is_some_and(|existing| existing != *key) {
        let text = "it holds a different proving key, which is not overwritten; move it away first";
        return Err(failed(&proving)(io::Error::new(io::ErrorKind::AlreadyExists, text)));
    }
    write_key(&proving, key).map_err(failed(&proving))?;
    fs::write(&verifying, compressed(&key.vk)).map_err(failed(&verifying))?;
    Ok(verifying)
}

/// Loads a circuit's constraints, and verifies that their hash is the one that this version of the
/// software expects.
///
/// # Errors
/// [`ArtefactError`].
pub fn r1cs(folder: &Path, name: &str) -> Result<R1cs, ArtefactError> {
    let (bytes, file) = unchecked_r1cs_file(folder, name)?;
    let (checked, r1cs) = in_parallel(|| check_hash(&bytes, file, name), || R1cs::read(&bytes));
    checked?;
    Ok(r1cs.map_err(ProveError::from)?)
}

/// Returns the bytes of a circuit's `.r1cs` file, unpacked if necessary, after verifying their
/// hash.
///
/// # Errors
/// [`ArtefactError`].
pub fn r1cs_file(folder: &Path, name: &str) -> Result<Vec<u8>, ArtefactError> {
    let (bytes, file) = unchecked_r1cs_file(folder, name)?;
    check_hash(&bytes, file, name)?;
    Ok(bytes)
}

fn unchecked_r1cs_file(folder: &Path, name: &str) -> Result<(Vec<u8>, PathBuf), ArtefactError> {
    let [plain, packed] = ["r1cs", "r1cs.br"].map(|kind| folder.join(format!("{name}.{kind}")));
    Ok(if packed.is_file() { (unpack(&packed)?, packed) } else { (read(&plain)?, plain) })
}

fn check_hash(bytes: &[u8], file: PathBuf, name: &str) -> Result<(), ArtefactError> {
    let want = hash_of(name).unwrap_or("that of no circuit");
    let got = hex(&Sha256::digest(bytes));
    if got != want {
        return Err(ArtefactError::Other { file, got, want: want.to_owned() });
    }
    Ok(())
}

/// Loads the prover for the circuit `name` from `folder`, with a key from the folder `keys`.
///
/// `own` is the hash of the network's own verifying key. If it is `None`, the development key is
/// used, and is generated if `keys` has no intact copy. Generating it takes about 50 µs per
/// constraint. See [`Prover`] for the memory and time that proving needs.
///
/// # Errors
/// [`ArtefactError`].
pub fn open(
    folder: &Path,
    keys: &Path,
    name: &str,
    own: Option<&Field>,
    progress: &mut dyn FnMut(Progress),
) -> Result<Prover, ArtefactError> {
    progress(Progress::Reading);
    let key_file = match own {
        Some(vk_hash) => network_key_file(keys, name, vk_hash).with_extension("key"),
        None => development_key_file(keys, name),
    };
    let (key, r1cs) = in_parallel(|| read_key(&key_file), || self::r1cs(folder, name));
    let (r1cs, program) = (r1cs?, folder.join(format!("{name}.wasm")));
    let program = WitnessProgram::new(read(&program)?);
    let key = match key.filter(|key| fits(key, &r1cs).is_ok()) {
        Some(key) => key,
        None if own.is_some() => return Err(ArtefactError::NoKey(key_file)),
        None => make_key(&key_file, &r1cs, progress)?,
    };
    Ok(Prover::new(r1cs, program, key)?)
}

/// Reads a proving key, or returns `None` if the file is missing or damaged. Damage is detected by
/// the hash at the end of the file, because validating all points would take minutes.
#[must_use]
pub fn read_key(file: &Path) -> Option<ProvingKey<Bn254>> {
    // Read the file twice, to hash it and then to decode it, so that its bytes need not be in
    // memory along with the key and the constraints.
    let mut file = File::open(file).ok()?;
    let length = file.metadata().ok()?.len().checked_sub(32)?;
    let got = blake3::Hasher::new().update_reader((&file).take(length)).ok()?.finalize();
    let mut want = [0u8; 32];
    file.read_exact(&mut want).ok()?;
    if got != want {
        return None;
    }
    file.rewind().ok()?;
    ProvingKey::deserialize_with_mode(BufReader::new(file.take(length)), Compress::No, Validate::No)
        .ok()
}

/// Writes a proving key followed by its hash. The bytes go to a temporary file that is then
/// renamed, so a killed prover leaves no incomplete key.
fn write_key(file: &Path, key: &ProvingKey<Bn254>) -> io::Result<()> {
    let mut bytes = Vec::with_capacity(key.uncompressed_size().saturating_add(32));
    key.serialize_uncompressed(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    let hash = blake3::hash(&bytes);
    bytes.extend(hash.as_bytes());
    let part = file.with_extension("part");
    file.parent().map_or(Ok(()), fs::create_dir_all)?;
    // Lock the folder, because provers share it and must not truncate or rename each other's
    // temporary file. A failure to lock is ignored, because some file systems have no locks.
    let _lock = File::open(file.with_file_name(".")).inspect(|folder| drop(folder.lock()));
    let mut out = File::create(&part)?;
    // Remove the temporary file after a failure, so that it does not keep a full disk full.
    out.write_all(&bytes)
        .and_then(|()| out.sync_all())
        .inspect_err(|_| drop(fs::remove_file(&part)))?;
    fs::rename(part, file)
}

/// Runs two closures in parallel, to shorten the few seconds of reading files before the first
/// proof. `rayon::join` would run them one after the other if its pool has only one thread, as it
/// does on a machine with two cores.
fn in_parallel<A: Send, B>(one: impl FnOnce() -> A + Send, other: impl FnOnce() -> B) -> (A, B) {
    std::thread::scope(|scope| {
        let (one, other) = (scope.spawn(one), other());
        (one.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)), other)
    })
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_keys_and_other_constraints_are_refused() {
        let constraints = include_bytes!("../../circuits/vectors/triangle-4.r1cs");
        let key = insecure_key(&R1cs::read(constraints).unwrap()).unwrap();
        let folder = std::env::temp_dir().join(format!("smt-damaged-{}", std::process::id()));
        let file = folder.join("some.key");
        write_key(&file, &key).unwrap();
        assert_eq!(read_key(&file), Some(key));

        let whole = fs::read(&file).unwrap();
        let mut flipped = whole.clone();
        *flipped.first_mut().unwrap() ^= 1;
        for damaged in
            [flipped, whole.split_last().unwrap().1.to_vec(), whole.repeat(2), Vec::new()]
        {
            fs::write(&file, damaged).unwrap();
            assert!(read_key(&file).is_none());
        }
        for other in [constraints.as_slice(), b"no constraints".as_slice()] {
            fs::write(folder.join("join.r1cs"), other).unwrap();
            assert!(matches!(r1cs(&folder, "join"), Err(ArtefactError::Other { .. })));
            assert!(matches!(r1cs_file(&folder, "join"), Err(ArtefactError::Other { .. })));
        }
        fs::remove_dir_all(folder).unwrap();
    }

    #[test]
    fn a_kept_key_is_not_replaced_by_another_with_the_same_verifying_key() {
        let rows = R1cs::read(include_bytes!("../../circuits/vectors/triangle-4.r1cs")).unwrap();
        let key = insecure_key(&rows).unwrap();
        let mut other = key.clone();
        other.h_query.swap(0, 1);
        let folder = std::env::temp_dir().join(format!("smt-kept-{}", std::process::id()));
        let save = |key: &ProvingKey<Bn254>| keep(&folder, "some", key, &Field::default());
        let file = save(&key).unwrap().with_extension("key");
        save(&key).unwrap();
        save(&other).unwrap_err();
        assert_eq!(read_key(&file), Some(key));
        fs::write(&file, "damaged").unwrap();
        save(&other).unwrap();
        fs::remove_dir_all(&folder).unwrap();
    }

    #[test]
    fn provers_that_write_one_key_at_once_all_succeed_and_replace_an_interrupted_part() {
        let rows = R1cs::read(include_bytes!("../../circuits/vectors/triangle-4.r1cs")).unwrap();
        let key = insecure_key(&rows).unwrap();
        let folder = std::env::temp_dir().join(format!("smt-keys-{}", std::process::id()));
        let file = folder.join("shared.key");
        fs::create_dir_all(&folder).unwrap();
        fs::write(file.with_extension("part"), "interrupted").unwrap();
        std::thread::scope(|scope| {
            for _ in 0..8 {
                scope.spawn(|| {
                    write_key(&file, &key).unwrap();
                    assert!(read_key(&file).is_some());
                });
            }
        });
        assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
        fs::remove_dir_all(folder).unwrap();
    }
}
