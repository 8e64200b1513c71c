//! The files of a compiled circuit and its keys. The keys may be in another folder, because an
//! installed circuit is read-only.
//!
//! | file | what | made by |
//! | --- | --- | --- |
//! | `NAME.r1cs` | the constraints; their hash is the one in `circuits/hashes.json` | `scripts/generate circuits --instance NAME` |
//! | `NAME.wasm` | the witness program | the same |
//! | `NAME.r1cs.br` | the constraints in Brotli, which a release has instead of `NAME.r1cs` | `node/package/share` |
//! | `NAME-VK.key`, `NAME-VK.vk` | a network's own key, and the verifying key in it (296 bytes); VK: the first digits of its hash | `smt-node zk import` or `zk setup` |
//! | `NAME-CONSTRAINTS.key` | the development key: ark-groth16's uncompressed bytes, then their BLAKE3; CONSTRAINTS: the first digits of the constraints' hash | the first prover |
//!
//! Neither the witness program nor the key need be trusted. Each witness is checked against all
//! constraints, and a proof under another key does not verify.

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

/// Seed of the development keys. **Anybody can make these keys and prove anything with them.**
pub const INSECURE_SEED: [u8; 32] = *b"smt-node insecure development k1";

/// Constraints and hashes of all instances.
const HASHES: &str = include_str!("../../circuits/hashes.json");

/// Why there is no prover.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ArtefactError {
    /// A file that cannot be read or written.
    #[error("{} {}", operation, file.display())]
    File {
        /// What was tried.
        operation: &'static str,
        /// On what.
        file: PathBuf,
        /// Why.
        #[source]
        source: io::Error,
    },
    /// The constraints of another circuit, or of another version of it.
    #[error("{} is not the circuit of this version of the program: its SHA-256 is {got}, it should be {want}", file.display())]
    Other {
        /// The constraints' file.
        file: PathBuf,
        /// Its hash.
        got: String,
        /// The hash in `circuits/hashes.json`.
        want: String,
    },
    /// A network's own key is missing. It cannot be made again.
    #[error("{} is missing or damaged; copy it from the network's coordinator, or make it from a ceremony's file with smt-node zk import", .0.display())]
    NoKey(PathBuf),
    /// The constraints, the program or the key.
    #[error(transparent)]
    Prove(#[from] ProveError),
}

/// Progress of [`open`].
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Progress {
    /// Files are read.
    Reading,
    /// The key is made, for the first time; what part of it is done, 0 to 1.
    MakingKey(f64),
    /// The new key cannot be written, so it is made again next time.
    KeyNotKept(io::ErrorKind),
}

/// The hash that `circuits/hashes.json` has for an instance.
fn hash_of(name: &str) -> Option<&'static str> {
    let (_, instance) = HASHES.split_once(&format!("\"{name}\": {{"))?;
    let (_, hash) = instance.split_once("\"r1cs\": \"")?;
    hash.split('"').next()
}

/// Whether this version of the program has a circuit of this name.
#[must_use]
pub fn is_known(name: &str) -> bool {
    hash_of(name).is_some()
}

/// Whether a folder has this compiled circuit. Nothing is read.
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

/// The file of a development key. Its name has the circuit's hash, since a key of other constraints
/// may have the same length.
fn of_constraints(folder: &Path, name: &str) -> PathBuf {
    let constraints = hash_of(name).and_then(|hash| hash.get(..8)).unwrap_or_default();
    folder.join(format!("{name}-{constraints}.key"))
}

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

/// The development key of a circuit, made if the folder has none that is whole. `r1cs`: its
/// constraints.
///
/// # Errors
/// [`ArtefactError`].
pub fn development_key(
    folder: &Path,
    name: &str,
    r1cs: &R1cs,
    progress: &mut dyn FnMut(Progress),
) -> Result<ProvingKey<Bn254>, ArtefactError> {
    let file = of_constraints(folder, name);
    let kept = read_key(&file).filter(|key| fits(key, r1cs).is_ok());
    kept.map_or_else(|| make_key(&file, r1cs, progress), Ok)
}

/// The development key of a circuit that is too small for a file to be worth it.
///
/// # Errors
/// [`ProveError::Groth16`].
pub fn insecure_key(r1cs: &R1cs) -> Result<ProvingKey<Bn254>, ProveError> {
    Ok(setup::key(r1cs, &INSECURE_SEED, &mut |_| {})?)
}

/// The file without its ending that keeps a network's own key with this hash.
fn of_network(folder: &Path, name: &str, vk_hash: &Field) -> PathBuf {
    folder.join(format!("{name}-{}", hex(vk_hash.as_bytes().get(..4).unwrap_or_default())))
}

/// Keeps a network's own key for provers of this circuit, and its verifying key for a genesis;
/// names the latter's file.
///
/// # Errors
/// [`ArtefactError::File`].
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
        ["key", "vk"].map(|kind| of_network(folder, name, vk_hash).with_extension(kind));
    write_key(&proving, key).map_err(failed(&proving))?;
    fs::write(&verifying, compressed(&key.vk)).map_err(failed(&verifying))?;
    Ok(verifying)
}

/// The constraints of a circuit, if they are those of this version of the program.
///
/// # Errors
/// [`ArtefactError`].
pub fn r1cs(folder: &Path, name: &str) -> Result<R1cs, ArtefactError> {
    let (bytes, file) = unchecked_r1cs_file(folder, name)?;
    let (checked, r1cs) = side_by_side(|| check_hash(&bytes, file, name), || R1cs::read(&bytes));
    checked?;
    Ok(r1cs.map_err(ProveError::from)?)
}

/// The same as the bytes of an `.r1cs` file.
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

/// Opens a circuit's prover, with the network's own key that has this hash or else the development
/// key, which is made if the folder `keys` has none that is whole. Memory and cost: as of
/// [`Prover`], and for the key some 50 µs a constraint.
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
        Some(vk_hash) => of_network(keys, name, vk_hash).with_extension("key"),
        None => of_constraints(keys, name),
    };
    let (key, r1cs) = side_by_side(|| read_key(&key_file), || self::r1cs(folder, name));
    let (r1cs, program) = (r1cs?, folder.join(format!("{name}.wasm")));
    let program = WitnessProgram::of_file(&program, &read(&program)?).map_err(ProveError::from)?;
    let key = match key.filter(|key| fits(key, &r1cs).is_ok()) {
        Some(key) => key,
        None if own.is_some() => return Err(ArtefactError::NoKey(key_file)),
        None => make_key(&key_file, &r1cs, progress)?,
    };
    Ok(Prover::new(r1cs, program, key)?)
}

/// Reads a key; `None` if it is missing or damaged. The hash replaces a check of all points, which
/// would take minutes.
#[must_use]
pub fn read_key(file: &Path) -> Option<ProvingKey<Bn254>> {
    // Two passes, so that the file need not be in memory beside the key and the constraints.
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

/// Writes to another name first, so that a killed prover leaves no incomplete key.
fn write_key(file: &Path, key: &ProvingKey<Bn254>) -> io::Result<()> {
    let mut bytes = Vec::with_capacity(key.uncompressed_size().saturating_add(32));
    key.serialize_uncompressed(&mut bytes).map_err(|error| io::Error::other(error.to_string()))?;
    let hash = blake3::hash(&bytes);
    bytes.extend(hash.as_bytes());
    let part = file.with_extension("part");
    file.parent().map_or(Ok(()), fs::create_dir_all)?;
    // Provers share the folder, and must not truncate or rename each other's part. Some file
    // systems have no locks.
    let _turn = File::open(file.with_file_name(".")).inspect(|folder| drop(folder.lock()));
    let mut out = File::create(&part)?;
    // A part must not keep a full disk full.
    out.write_all(&bytes)
        .and_then(|()| out.sync_all())
        .inspect_err(|_| drop(fs::remove_file(&part)))?;
    fs::rename(part, file)
}

/// Like `rayon::join`, but also if the pool has one thread, as on two cores. For a few seconds of
/// reading, which the first proof waits for.
fn side_by_side<A: Send, B>(one: impl FnOnce() -> A + Send, other: impl FnOnce() -> B) -> (A, B) {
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
