//! Reads and writes the files for restarting a stopped network under a new genesis.
//!
//! The inputs are [`Export`]s of the old replicas' stores, and optionally receipts of recent
//! payments. From these, `smt-restart` computes one last cut of the old network. The outputs are
//! the start states, with which the shards of the new network begin.
//!
//! | file | magic line | body |
//! | --- | --- | --- |
//! | `SHARD-SEAT-HASH.export` | `smt-export 1` | the old genesis file as a byte string, and an [`Export`] |
//! | `start/SHARD.state` | `smt-start 1` | the shard's [`Contents`](smt_ledger::Contents) |
//! | `start/OLD-SHARD.epoch` | `smt-last-epoch 1` | the old shard's [`LastEpoch`] |
//!
//! Each file consists of its magic line, its body in canonical bytes, and the BLAKE3 hash of both.
//! Beside them, `start/predecessor.bin` is the old genesis file. A restart from [`version0`] of the
//! exports keeps no history, so it writes neither that file nor the last epochs.

use crate::network::hash_of_file;
use crate::{NetworkError, network_of};
use borsh::{BorshDeserialize, BorshSerialize};
use smt_base::durable;
use smt_base::version::Unsupported;
use smt_consensus::Network;
use smt_ledger::objects::founded_address;
use smt_ledger::{LedgerError, ShardLedger};
use smt_restart::version0::{Conversion, OldExport};
use smt_restart::{Choices, Evidence, Export, Inputs, LastCut, LastEpoch, RestartError, Start};
use smt_types::genesis::MAX_GENESIS_BYTES;
use smt_types::proof::{HistoryReceipt, MAX_HISTORY_RECEIPT_BYTES};
use smt_types::receipt::MAX_RECEIPT_BYTES;
use smt_types::{
    Address, Canonical, DecodeError, Digest, Epoch, Genesis, RealChecker, Receipt, ShardAddress,
};
use std::io;
use std::path::{Path, PathBuf};

pub use smt_restart::version0;

/// The file name of a restart's report, which is stored next to the new genesis.
pub const REPORT_FILE: &str = "restart.json";

/// The path of the old network's genesis, relative to the directory of the new one.
pub const PREDECESSOR_FILE: &str = "start/predecessor.bin";

const VERSION: u32 = 1;

const EXPORT: &str = "smt-export";

const START: &str = "smt-start";

const LAST_EPOCH: &str = "smt-last-epoch";

/// The limit is generous, because a shard's state has to fit into memory anyway.
const BYTES_MAX: usize = 1 << 38;

/// Why the files of a restart cannot be used.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FileError {
    /// A file or directory cannot be read.
    #[error("cannot read {}", .0.display())]
    Read(PathBuf, #[source] io::Error),
    /// A file has the wrong content.
    #[error("{file} {1}", file = .0.display())]
    Invalid(PathBuf, String),
    /// A file has a version that this release cannot read.
    #[error(transparent)]
    Version(#[from] Unsupported),
    /// None of the given files is an export.
    #[error(
        "--from names no export. `smt-node genesis export` makes one from the store of a stopped \
         node"
    )]
    NoExports,
    /// The genesis in the exports is invalid.
    #[error("the exports have an invalid genesis")]
    Genesis(#[from] NetworkError),
    /// No ledger can be built from a start state.
    #[error("the start state is invalid")]
    Ledger(#[from] LedgerError),
}

fn pack(magic: &str, body: &impl BorshSerialize) -> Vec<u8> {
    let mut bytes = format!("{magic} {VERSION}\n").into_bytes();
    body.serialize(&mut bytes).expect("a vector takes any bytes");
    let checksum = blake3::hash(&bytes);
    bytes.extend(checksum.as_bytes());
    bytes
}

/// Verifies a file's version and checksum, and decodes its body. Returns `None` if the file does
/// not begin with `magic`.
fn unpack<T: BorshDeserialize>(
    magic: &str,
    path: &Path,
    bytes: &[u8],
) -> Result<Option<T>, FileError> {
    let Some(rest) = bytes.strip_prefix(format!("{magic} ").as_bytes()) else { return Ok(None) };
    let damaged = || {
        FileError::Invalid(path.to_owned(), "is damaged or incomplete: copy it again".to_owned())
    };
    let mut lines = rest.splitn(2, |byte| *byte == b'\n');
    let version = lines
        .next()
        .and_then(|digits| str::from_utf8(digits).ok()?.parse::<u32>().ok())
        .ok_or_else(damaged)?;
    if version != VERSION {
        return Err(Unsupported::new(path, version, VERSION).into());
    }
    let is_whole = bytes
        .split_last_chunk::<32>()
        .is_some_and(|(covered, checksum)| blake3::hash(covered) == *checksum);
    let (body, _) = lines
        .next()
        .and_then(<[u8]>::split_last_chunk::<32>)
        .filter(|_| is_whole)
        .ok_or_else(damaged)?;
    borsh::from_slice(body).map(Some).map_err(|_| damaged())
}

fn read(path: &Path) -> Result<Vec<u8>, FileError> {
    durable::read(path, BYTES_MAX).map_err(|error| FileError::Read(path.to_owned(), error))
}

/// Encodes an export as a file.
#[must_use]
pub fn export_file(genesis: &Genesis, export: &Export) -> Vec<u8> {
    pack(EXPORT, &(genesis.to_bytes(), export))
}

/// Returns the path of a shard's start state, relative to the directory of the genesis.
#[must_use]
pub fn start_path(shard: ShardAddress) -> PathBuf {
    Path::new("start").join(format!("{shard}.state"))
}

/// Returns the path of an old shard's last epoch, relative to the directory of the new genesis.
#[must_use]
pub fn last_epoch_path(shard: ShardAddress) -> PathBuf {
    start_path(shard).with_extension("epoch")
}

/// Returns the relative path and the bytes of each file that a restart needs beside its genesis.
#[must_use]
pub fn output_files(genesis: &Genesis, start: &Start, cut: &LastCut) -> Vec<(PathBuf, Vec<u8>)> {
    let states = ShardAddress::all(genesis.level).zip(&start.states);
    let states = states.map(|(shard, state)| (start_path(shard), pack(START, state)));
    let epochs = start.last_epochs.iter();
    let epochs = epochs.map(|last| (last_epoch_path(last.header.shard), pack(LAST_EPOCH, last)));
    let history = epochs.chain([(PREDECESSOR_FILE.into(), cut.old_genesis().to_bytes())]);
    let history = history.filter(|_| cut.report.converted.is_none());
    states.chain(history).chain([(REPORT_FILE.into(), cut.report.to_json().into_bytes())]).collect()
}

/// Reads an old shard's last epoch, without verifying it.
///
/// # Errors
/// [`FileError`] if the file is missing or damaged.
pub fn read_last_epoch(path: &Path) -> Result<LastEpoch, FileError> {
    unpack(LAST_EPOCH, path, &read(path)?)?
        .ok_or_else(|| FileError::Invalid(path.to_owned(), "is no last epoch".to_owned()))
}

/// Reads the start state of a shard, verifies it against the genesis, and returns the shard's
/// initial ledger.
///
/// # Errors
/// [`FileError`] if the file is missing or damaged, or if it belongs to another shard or genesis.
pub fn read_start(
    path: &Path,
    genesis: &Genesis,
    shard: ShardAddress,
) -> Result<ShardLedger, FileError> {
    let foreign = || {
        FileError::Invalid(
            path.to_owned(),
            format!("is not the start state that the genesis names for shard {shard}"),
        )
    };
    // `start` is the genesis's commitment to the shard's initial state, with the position at which
    // the shard's log continues. The ledger that is built from the file must reproduce it.
    let (contents, start) =
        unpack(START, path, &read(path)?)?.zip(genesis.start_of(shard)).ok_or_else(foreign)?;
    let ledger = ShardLedger::from_contents(genesis, shard, contents, start.position).ok();
    ledger.filter(|ledger| ledger.start_state() == start).ok_or_else(foreign)
}

/// The exports and receipts of an old network.
pub struct Remains {
    /// The old network's genesis.
    pub genesis: Genesis,
    /// The hash of the old genesis. All exports agree on it, but only the operator can tell whether
    /// it is the intended network.
    pub genesis_hash: Digest,
    network: Network,
    /// The exports, each with the path of its file for use in messages.
    exports: Vec<(String, Export)>,
    /// What the receipts prove. The caller may add the payments of archives.
    pub receipts: Vec<Evidence>,
    /// What has converted the exports, if they are of version 0.
    conversion: Option<Conversion>,
}

impl Remains {
    /// Reads exports and receipts. Each path is either such a file, or a directory that contains
    /// only such files.
    ///
    /// # Errors
    /// [`FileError`] naming the first file that is neither an export nor a receipt, or that belongs
    /// to a different network than the files before it.
    pub fn read(paths: &[PathBuf]) -> Result<Remains, FileError> {
        let (mut first, mut exports, mut others) = (None, Vec::new(), Vec::new());
        let mut conversion = None;
        for path in files_in(paths)? {
            let (bytes, name) = (read(&path)?, path.display().to_string());
            let Some((genesis, export, is_old)) = read_export(&path, &bytes, &mut conversion)?
            else {
                others.push((path, bytes));
                continue;
            };
            let (first_path, first_genesis, is_first_old) =
                first.get_or_insert_with(|| (path.clone(), genesis.clone(), is_old));
            if (&*first_genesis, *is_first_old) != (&genesis, is_old) {
                let what = if *is_first_old == is_old { "network" } else { "version of exports" };
                let text = format!("belongs to another {what} than {}", first_path.display());
                return Err(FileError::Invalid(path, text));
            }
            exports.push((name, export));
        }
        let (path, bytes, is_old) = first.ok_or(FileError::NoExports)?;
        let genesis = Genesis::from_bytes(&bytes, MAX_GENESIS_BYTES);
        let genesis = genesis.or_else(|error| version0::restarted_genesis(&bytes).ok_or(error));
        let genesis = genesis.map_err(|error| {
            FileError::Invalid(path, format!("has an invalid genesis: {error}"))
        })?;
        let mut remains = Remains { conversion, ..Remains::new(genesis, exports)? };
        if is_old {
            remains.genesis_hash = hash_of_file(&remains.genesis, &remains.network, &bytes)?;
            remains.renew_unfounded_pool();
        }
        let receipts = others.into_iter().map(|(path, bytes)| {
            read_receipt(&bytes, &remains.network).map_err(|text| FileError::Invalid(path, text))
        });
        Ok(Remains { receipts: receipts.collect::<Result<_, _>>()?, ..remains })
    }

    /// Collects exports of the network with this genesis, each with a name for messages.
    ///
    /// # Errors
    /// [`FileError::Genesis`].
    pub fn new(genesis: Genesis, exports: Vec<(String, Export)>) -> Result<Remains, FileError> {
        let (network, genesis_hash) = network_of(&genesis)?;
        let (receipts, conversion) = Default::default();
        Ok(Remains { genesis, genesis_hash, network, exports, receipts, conversion })
    }

    /// Names today's program for a pool of version 0 that nobody has created yet, because the old
    /// program can no longer be published.
    fn renew_unfounded_pool(&mut self) {
        let terms = smt_pool::terms(&self.genesis, &self.genesis_hash).to_arguments();
        let shard = Address::default().shard(self.genesis.pool_origin(self.genesis_hash).level);
        let Some(pool) = self.genesis.pool.as_mut() else { return };
        let address = founded_address(shard, &pool.program, &terms, smt_pool::GUESTS_RATE);
        let mut rows = self.exports.iter().flat_map(|(_, export)| &export.state.contents.rows);
        if !rows.any(|(key, _)| key.starts_with(&address.0)) {
            pool.program = smt_pool::program_hash();
        }
    }

    /// Returns the epoch from which a shard will continue: that of its header in `choices`, or else
    /// of its newest header.
    #[must_use]
    pub fn base_epoch(&self, shard: ShardAddress, choices: &Choices) -> Option<Epoch> {
        let headers = self.exports.iter().flat_map(|(_, export)| export.headers());
        let own = headers.filter(|header| header.shard == shard);
        let ranked = own.map(|header| (choices.headers.contains(&header.digest()), header.epoch));
        ranked.max().map(|(_, epoch)| epoch)
    }

    /// Computes and executes the old network's last cut from the exports and receipts. `choices`
    /// holds the operators' decisions on what these files leave open, such as a shard's last
    /// header.
    ///
    /// # Errors
    /// As for [`LastCut::execute`].
    pub fn last_cut(&self, choices: &Choices) -> Result<LastCut, RestartError> {
        let Remains { genesis, genesis_hash, network, exports, receipts, conversion } = self;
        let inputs = Inputs {
            genesis,
            genesis_hash: *genesis_hash,
            network,
            exports,
            receipts,
            checker: &RealChecker,
        };
        LastCut::execute_after(conversion.as_ref(), inputs, choices)
    }
}

/// Decodes an export's file into the genesis file, the export, and whether it is of version 0.
/// Returns `None` for another kind of file.
fn read_export(
    path: &Path,
    bytes: &[u8],
    conversion: &mut Option<Conversion>,
) -> Result<Option<(Vec<u8>, Export, bool)>, FileError> {
    let error = match unpack::<(Vec<u8>, Export)>(EXPORT, path, bytes) {
        Ok(found) => return Ok(found.map(|(genesis, export)| (genesis, export, false))),
        Err(error) => error,
    };
    let (genesis, old): (_, OldExport) = unpack(EXPORT, path, bytes)?.ok_or(error)?;
    let text = "is damaged or forged, so leave it out: a batch or its cut is not what was signed";
    let export = conversion.get_or_insert_default().export(old);
    let export = export.ok_or_else(|| FileError::Invalid(path.to_owned(), text.to_owned()))?;
    Ok(Some((genesis, export, true)))
}

/// Verifies a payment's ordinary receipt or [`HistoryReceipt`]. An error's text is meant to follow
/// the file's name.
fn read_receipt(bytes: &[u8], network: &Network) -> Result<Evidence, String> {
    let unreadable = |error| match error {
        _ if version0::has_old_payment(bytes) => {
            "is a receipt from before the first release, so leave it out".to_owned()
        }
        DecodeError::Newer(newer) => format!("cannot be read: {newer}"),
        _ => "is neither an export of `smt-node genesis export` nor a receipt".to_owned(),
    };
    let verified = if HistoryReceipt::is_one(bytes) {
        let receipt =
            HistoryReceipt::from_bytes(bytes, MAX_HISTORY_RECEIPT_BYTES).map_err(unreadable)?;
        Evidence::of_history_receipt(&receipt, network, &RealChecker).map_err(|it| it.to_string())
    } else {
        let receipt = Receipt::from_bytes(bytes, MAX_RECEIPT_BYTES).map_err(unreadable)?;
        Evidence::of_receipt(&receipt, network, &RealChecker).map_err(|it| it.to_string())
    };
    verified.map_err(|why| {
        format!("proves no signed payment of the old network, so leave it out: {why}")
    })
}

fn files_in(paths: &[PathBuf]) -> Result<Vec<PathBuf>, FileError> {
    let (dirs, mut files): (Vec<PathBuf>, Vec<PathBuf>) =
        paths.iter().cloned().partition(|path| path.is_dir());
    for dir in dirs {
        let listed = std::fs::read_dir(&dir)
            .and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        let listed: Vec<PathBuf> = listed.map_err(|error| FileError::Read(dir, error))?;
        let is_hidden = |path: &PathBuf| {
            path.file_name().is_some_and(|name| name.as_encoded_bytes().starts_with(b"."))
        };
        files.extend(listed.into_iter().filter(|path| !is_hidden(path)));
    }
    files.sort();
    Ok(files)
}
