//! Checks RocksDB's write-ahead log when a replica's store is opened, before RocksDB replays it.
//!
//! A crash can damage writes that were not synced yet. That is harmless, and the store should open
//! without them. But if synced writes are damaged, the replica may have lost votes that it has
//! sent, so the store must refuse to open. RocksDB cannot tell the two cases apart (see the
//! documentation of [`super`]), so this module does.
//!
//! **Sync points.** A log record is a write batch: the sequence number of its first write (8
//! bytes), the number of writes (4 bytes), and the operations. Each of our batches begins with a
//! [`SyncPoint`], which goes only into the log and not into the database. A sync point has the
//! store's random secret, so that a client's data cannot pass for a sync point, and two sequence
//! numbers:
//!
//! - `synced`: all writes up to this one were on disk when the commit began.
//! - `floor`: all writes up to this one were in synced table files when the store was opened.
//!
//! **Replay.** The check simulates RocksDB's replay, which reads records up to the first damage.
//! Let `end` be the last sequence number that it reaches. After damage, the replay resumes only if
//! a later file starts at end + 1. Such a file shows that the damage is from an earlier crash, from
//! which the store has already recovered.
//!
//! A gap in the sequence numbers between two files counts as damage too, unless the table files
//! have the missing writes. Such a gap means that the earlier file was truncated at the end of a
//! record, which RocksDB does not notice.
//!
//! **Lost data.** A write can be recovered if the replay reaches it or the table files have it. The
//! table files have all writes up to the highest `floor`, and up to the manifest's last sequence
//! number. Data is lost if an intact sync point after the damage has a `synced` beyond the last
//! recoverable write. For example, the replay stops at write 90, the table files end at 50, and a
//! later sync point has `synced` = 100. Then writes 91 to 100 were synced, but are gone.
//!
//! **The manifest**, which lists the table files as a series of edits, is checked as well, because
//! RocksDB mistakes a truncated manifest for one whose last edit was interrupted. If the manifest
//! ends before a `floor`, or there is a gap between its end and the start of the log, then edits
//! are missing, and with them table files.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};

use crate::StoreError;
use crate::frames::{FRAGMENT_HEADER, Frame, fragment, walk};

const BATCH_HEADER: usize = 12;
/// The two bytes before a sync point: RocksDB's tag for data that goes only into the log, and the
/// sync point's length.
pub(super) const SYNC_POINT_TAG: [u8; 2] = [3, 32];
pub(super) const BATCH_PREFIX: usize = BATCH_HEADER + 2 + 32;
/// The number of bytes to read from a manifest edit to find its last sequence number. It suffices
/// because the database id and the comparator's name, which come first, are each shorter than 128
/// bytes.
const EDIT_PREFIX: usize = 512;

/// The *sync point* at the start of each commit, which records how much of the log was durable at
/// that time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SyncPoint {
    /// The store's secret, so that nobody else can make a valid sync point.
    pub(super) store: [u8; 16],
    pub(super) floor: u64,
    pub(super) synced: u64,
}

impl SyncPoint {
    pub(super) fn encode(&self) -> [u8; 32] {
        let mut bytes = [0; 32];
        let parts =
            self.store.into_iter().chain(self.floor.to_le_bytes()).chain(self.synced.to_le_bytes());
        for (byte, part) in bytes.iter_mut().zip(parts) {
            *byte = part;
        }
        bytes
    }

    fn decode(bytes: &[u8], store: &[u8; 16]) -> Option<Self> {
        let rest = bytes.strip_prefix(store)?;
        Some(Self {
            store: *store,
            floor: u64::from_le_bytes(*rest.first_chunk()?),
            synced: u64::from_le_bytes(*rest.get(8..)?.first_chunk()?),
        })
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Record {
    start: u64,
    end: u64,
    /// The batch's sync point, or `None` for a record that RocksDB wrote for itself.
    sync_point: Option<SyncPoint>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Finding {
    Record(Record),
    /// An intact sync point that a byte-by-byte search has found in the rest of a damaged block.
    Stray(SyncPoint),
    /// Damaged or incomplete data, which begins at this offset in the file.
    Damage(usize),
}

/// The damaged end of a log after a crash, with writes that were never synced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tear {
    /// The log file.
    pub path: PathBuf,
    /// The offset in the file at which the damage begins, in bytes.
    pub offset: usize,
    /// Whether intact records follow the damage. RocksDB might replay them, so opening the store
    /// removes them.
    pub behind: bool,
}

/// Checks the log in `db_dir` of the store in `dir`, and truncates a damaged end if RocksDB might
/// replay records after the damage. Later files are emptied first, so that a crash in between
/// leaves the same damage to be found again.
pub(super) fn check(dir: &Path, db_dir: &Path, store: &[u8; 16]) -> Result<(), StoreError> {
    let Some(Tear { path, offset, behind }) = inspect(dir, db_dir, store)? else { return Ok(()) };
    tracing::warn!(
        log = %path.display(),
        offset,
        "the log ends with an interrupted write that was never synced"
    );
    if !behind {
        return Ok(());
    }
    let cut = |path: &Path, bytes: usize| {
        let file = OpenOptions::new().write(true).open(path);
        let cut = file.and_then(|file| {
            file.set_len(u64::try_from(bytes).unwrap_or(u64::MAX)).and_then(|()| file.sync_all())
        });
        cut.map_err(|source| StoreError::io("cut the torn tail off", path, source))
    };
    for later in log_files(db_dir)?.iter().rev().take_while(|later| **later != path) {
        cut(later, 0)?;
    }
    cut(&path, offset)
}

/// Checks the log without changing it. Returns its damaged end, if it has one in which no synced
/// data was lost.
///
/// # Errors
/// [`StoreError::Corrupt`] if synced data is lost, [`StoreError::Io`] if a log cannot be read.
pub(super) fn inspect(
    dir: &Path,
    db_dir: &Path,
    store: &[u8; 16],
) -> Result<Option<Tear>, StoreError> {
    let corrupt = |operation: &str, detail: String| StoreError::Corrupt {
        dir: dir.to_path_buf(),
        operation: operation.to_owned(),
        detail,
    };
    let tables = manifest_end(db_dir)?;
    let mut replay =
        Replay { tables: tables.as_ref().map_or(0, |(_, tables)| *tables), ..Replay::default() };
    let logs = log_files(db_dir)?;
    if logs.is_empty() {
        // RocksDB always keeps at least one log file, so somebody has deleted the log. RocksDB
        // would start without the log, and the replica would lose its newest votes.
        let detail = format!(
            "{}/*.log: missing; these files hold the newest data, and must not be deleted",
            db_dir.display()
        );
        return Err(corrupt("check the write-ahead log", detail));
    }
    for path in logs {
        let bytes = fs::read(&path).map_err(|source| StoreError::io("read", &path, source))?;
        replay.file(&path, bytes.len(), &findings(&bytes, store));
    }
    // The table files must have every write before `begin`. If the manifest ends earlier, it has
    // lost edits.
    let begin = replay.first.unwrap_or(0).max(replay.floor.saturating_add(1));
    if let Some((manifest, tables)) = &tables
        && begin.saturating_sub(1) > *tables
    {
        return Err(corrupt(
            "check the manifest",
            format!("{}: ends at write {tables}, the log begins at {begin}", manifest.display()),
        ));
    }
    let Some((path, offset)) = &replay.damage else {
        return Ok(None);
    };
    let recoverable = replay.end.unwrap_or(0).max(replay.floor).max(replay.tables);
    if replay.synced > recoverable {
        return Err(corrupt(
            "check the write-ahead log",
            format!(
                "{}: damaged at byte {offset}; writes up to {} were synced, but those after \
                 {recoverable} cannot be read",
                path.display(),
                replay.synced
            ),
        ));
    }
    // No sync point claims that the data after the damage was synced, so this is an interrupted
    // write. Intact records after it must still be removed, because RocksDB silently skips a zeroed
    // page and would replay a later commit without an earlier one.
    Ok(Some(Tear { path: path.clone(), offset: *offset, behind: replay.behind }))
}

/// Returns the path of the current manifest, and the last sequence number that it records for the
/// table files. Returns `None` if the manifest is missing, which RocksDB reports itself.
fn manifest_end(db_dir: &Path) -> Result<Option<(PathBuf, u64)>, StoreError> {
    let current = db_dir.join("CURRENT");
    let name = fs::read(&current).map_err(|source| StoreError::io("read", &current, source))?;
    let Some(name) = std::str::from_utf8(&name)
        .ok()
        .and_then(|name| name.strip_suffix('\n'))
        .filter(|name| name.starts_with("MANIFEST-") && !name.contains('/'))
    else {
        return Ok(None);
    };
    let path = db_dir.join(name);
    let Ok(bytes) = fs::read(&path) else {
        return Ok(None);
    };
    let mut end = 0;
    walk(&bytes, EDIT_PREFIX, |frame| {
        if let Frame::Record { prefix, .. } = frame {
            end = last_sequence(prefix).unwrap_or(0).max(end);
        }
    });
    Ok(Some((path, end)))
}

/// Returns the field "last sequence number" of a manifest edit, if the edit has that field. An edit
/// is a list of tagged fields (see RocksDB's `VersionEdit::EncodeTo`). The wanted field has tag 4,
/// and only two strings and some numbers can precede it.
fn last_sequence(mut edit: &[u8]) -> Option<u64> {
    loop {
        match varint(&mut edit)? {
            // Skip the strings: the database id and the comparator's name.
            0x2001 | 1 => {
                let length = usize::try_from(varint(&mut edit)?).ok()?;
                edit = edit.get(length..)?;
            }
            // Skip the numbers: log numbers, the next file number and the highest column family.
            2 | 3 | 9 | 10 | 203 => {
                varint(&mut edit)?;
            }
            4 => return varint(&mut edit),
            _ => return None,
        }
    }
}

fn varint(bytes: &mut &[u8]) -> Option<u64> {
    let mut value = 0u64;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = bytes.split_first()?;
        *bytes = rest;
        value |= u64::from(byte & 0x7f).checked_shl(shift)?;
        if byte < 0x80 {
            return Some(value);
        }
    }
    None
}

fn log_files(db_dir: &Path) -> Result<Vec<PathBuf>, StoreError> {
    let failed = |source| StoreError::io("list", db_dir, source);
    let mut files = Vec::new();
    for entry in fs::read_dir(db_dir).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let number = path
            .file_name()
            .and_then(|name| name.to_str()?.strip_suffix(".log")?.parse::<u64>().ok());
        if let Some(number) = number {
            files.push((number, path));
        }
    }
    files.sort();
    Ok(files.into_iter().map(|(_, path)| path).collect())
}

#[derive(Debug, Default)]
struct Replay {
    first: Option<u64>,
    end: Option<u64>,
    /// The last sequence number in table files, from the manifest.
    tables: u64,
    floor: u64,
    /// The highest `synced` of all sync points seen, including those after damage.
    synced: u64,
    /// The file and offset of the first damage. It is cleared again if a later file continues with
    /// the next sequence number, because then an earlier recovery has dealt with it.
    damage: Option<(PathBuf, usize)>,
    behind: bool,
    last: Option<(PathBuf, usize)>,
}

impl Replay {
    /// Advances the simulated replay through the `findings` of one log file.
    fn file(&mut self, path: &Path, bytes: usize, findings: &[Finding]) {
        for (position, finding) in findings.iter().enumerate() {
            match finding {
                Finding::Record(record) => {
                    if let Some(sync_point) = &record.sync_point {
                        self.raise(sync_point);
                    }
                    let in_later_file = self.damage.as_ref().is_some_and(|(at, _)| at != path);
                    let continues =
                        self.end.and_then(|end| end.checked_add(1)) == Some(record.start);
                    if in_later_file && position == 0 && continues {
                        self.damage = None;
                        self.behind = false;
                    }
                    // If this file starts after a gap that the table files do not fill, the
                    // previous file was truncated.
                    let first_not_in_tables = self.tables.max(self.floor).saturating_add(1);
                    if position == 0
                        && self.damage.is_none()
                        && self.end.is_some()
                        && !continues
                        && record.start > first_not_in_tables
                    {
                        self.damage = self.last.clone();
                    }
                    if self.damage.is_none() {
                        self.first = self.first.or(Some(record.start));
                        self.end = Some(self.end.map_or(record.end, |end| end.max(record.end)));
                    } else {
                        self.behind = true;
                    }
                }
                Finding::Stray(sync_point) => {
                    self.raise(sync_point);
                    self.behind = true;
                }
                Finding::Damage(offset) => {
                    if self.damage.is_none() {
                        self.damage = Some((path.to_path_buf(), *offset));
                    }
                }
            }
        }
        self.last = Some((path.to_path_buf(), bytes));
    }

    fn raise(&mut self, sync_point: &SyncPoint) {
        self.floor = self.floor.max(sync_point.floor);
        self.synced = self.synced.max(sync_point.synced);
    }
}

fn findings(bytes: &[u8], store: &[u8; 16]) -> Vec<Finding> {
    let mut findings = Vec::new();
    walk(bytes, BATCH_PREFIX, |frame| match frame {
        Frame::Record { offset, prefix } => findings.push(match record(prefix, store) {
            Some(record) => Finding::Record(record),
            None => Finding::Damage(offset),
        }),
        Frame::Damage { offset, rest } => {
            findings.push(Finding::Damage(offset));
            findings.extend(stray_sync_points(rest, store).map(Finding::Stray));
        }
    });
    findings
}

fn record(prefix: &[u8], store: &[u8; 16]) -> Option<Record> {
    let start = u64::from_le_bytes(*prefix.first_chunk()?);
    let count = u32::from_le_bytes(*prefix.get(8..)?.first_chunk()?);
    let end = start.checked_add(u64::from(count))?.saturating_sub(1);
    let sync_point = prefix
        .get(BATCH_HEADER..)
        .and_then(|rest| SyncPoint::decode(rest.strip_prefix(&SYNC_POINT_TAG)?, store));
    Some(Record { start, end, sync_point })
}

/// Searches a damaged block byte by byte for intact sync points of this store. For each occurrence
/// of the secret `store`, steps back to where its [fragment](crate::frames) would begin, and
/// verifies that fragment's checksum.
fn stray_sync_points<'a>(
    bytes: &'a [u8],
    store: &'a [u8; 16],
) -> impl Iterator<Item = SyncPoint> + use<'a> {
    const BEFORE: usize = FRAGMENT_HEADER + BATCH_HEADER + SYNC_POINT_TAG.len();
    bytes.windows(store.len()).enumerate().filter(move |(_, window)| *window == store).filter_map(
        move |(at, _)| {
            let (kind, payload) = fragment(bytes.get(at.checked_sub(BEFORE)?..)?)?;
            // Only a whole record (type 1) or a record's first fragment (type 2) has a sync point.
            if !matches!(kind, 1 | 2) {
                return None;
            }
            record(payload, store)?.sync_point
        },
    )
}

pub(super) fn records(bytes: &[u8], store: &[u8; 16]) -> usize {
    let mut edits = 0usize;
    walk(bytes, EDIT_PREFIX, |frame| {
        if let Frame::Record { prefix, .. } = frame {
            edits = edits.saturating_add(usize::from(last_sequence(prefix).is_some()));
        }
    });
    let found = findings(bytes, store);
    let mut replay = Replay::default();
    replay.file(Path::new("log"), bytes.len(), &found);
    found
        .iter()
        .filter(|finding| matches!(finding, Finding::Record(_)))
        .count()
        .saturating_add(edits)
}

#[cfg(test)]
mod tests;
