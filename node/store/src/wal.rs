//! Checks the write-ahead log before RocksDB reads it, to distinguish an interrupted write from
//! lost data (see the head of [`super`]).
//!
//! A log record is a write batch {sequence number of its first write: 8, number of writes: 4,
//! operations}. Each of our batches begins with a log-only operation that holds a [`Mark`].
//!
//! Let *end* be the last sequence number that replay reaches: all records up to the first damage,
//! continuing in the next file only if that starts at end + 1. (This happens after a crash, a
//! recovery and a second crash.) If a file starts later and table files lack the writes in between,
//! that is damage too: the previous file was cut at the end of a record, which RocksDB does not
//! notice. An intact mark after the damage says that everything up to `synced` was on disk. Data is
//! lost if the largest such `synced` exceeds *end* and everything in table files, which is known
//! from each `floor` (the content of synced table files when the store was opened) and from the
//! manifest's last sequence number.
//!
//! The manifest is checked as well, because RocksDB treats a shortened manifest as one with an
//! interrupted last edit. If it has less than a `floor`, or the log starts after a gap, edits and
//! thereby table files are missing.

use std::fs::{self, OpenOptions};
use std::path::{Path, PathBuf};

use crate::StoreError;
use crate::frames::{FRAGMENT_HEADER, Frame, fragment, walk};

const BATCH_HEADER: usize = 12;
/// Tag of a log-only operation and the length of its payload.
pub(super) const MARK_PREFIX: [u8; 2] = [3, 32];
/// Length of the batch header and the mark.
pub(super) const BATCH_HEAD: usize = BATCH_HEADER + 2 + 32;
/// Number of bytes of a manifest edit to read for its last sequence number: id and comparator have
/// less than 128 bytes each.
const EDIT_HEAD: usize = 512;

/// The mark in a commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mark {
    /// The store's secret, so that nobody else can make a valid mark.
    pub(super) store: [u8; 16],
    /// Sequence number up to which table files were complete when the store was opened.
    pub(super) floor: u64,
    /// Sequence number up to which everything was synced when this commit began.
    pub(super) synced: u64,
}

impl Mark {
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
    /// Sequence number of its first write.
    start: u64,
    /// Sequence number of its last write.
    end: u64,
    /// `None` for a record that RocksDB wrote for itself.
    mark: Option<Mark>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Finding {
    Record(Record),
    /// An intact mark after damaged data.
    Stray(Mark),
    /// Damage or an incomplete end from this byte on.
    Damage(usize),
}

/// The damaged end of a log after a crash, with writes that were never synced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tear {
    /// The log file.
    pub path: PathBuf,
    /// Its position in bytes.
    pub offset: usize,
    /// Whether there are intact records after it, which RocksDB might replay. Opening the store
    /// removes them.
    pub behind: bool,
}

/// Checks the log in `db_dir` of the store in `dir`. Removes a damaged end that RocksDB might
/// replay past, in later files first, so that a crash in between leaves the same situation.
///
/// # Errors
/// As [`judge`], and [`StoreError::Io`] if the end cannot be removed.
pub(super) fn check(dir: &Path, db_dir: &Path, store: &[u8; 16]) -> Result<(), StoreError> {
    let Some(Tear { path, offset, behind }) = judge(dir, db_dir, store)? else { return Ok(()) };
    tracing::warn!(log = %path.display(), offset, "the log ends with an interrupted write that was never synced");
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

/// Checks the log without changes.
///
/// # Errors
/// [`StoreError::Corrupt`] if synced data is lost, [`StoreError::Io`] if a log cannot be read.
pub(super) fn judge(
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
        // RocksDB always keeps one log, but would start without it, and so without the newest
        // votes.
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
    let reach = replay.end.unwrap_or(0).max(replay.floor).max(replay.tables);
    if replay.synced > reach {
        return Err(corrupt(
            "check the write-ahead log",
            format!(
                "{}: damaged at byte {offset}; writes up to {} were synced, but those after \
                 {reach} cannot be read",
                path.display(),
                replay.synced
            ),
        ));
    }
    // No mark covers the intact records after the damage. RocksDB skips a zeroed page silently and
    // would replay a later commit without an earlier one.
    Ok(Some(Tear { path: path.clone(), offset: *offset, behind: replay.behind }))
}

/// The manifest in use and its last sequence number in table files; `None` if it is missing, which
/// RocksDB reports.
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
    walk(&bytes, EDIT_HEAD, |frame| {
        if let Frame::Record { head, .. } = frame {
            end = last_sequence(head).unwrap_or(0).max(end);
        }
    });
    Ok(Some((path, end)))
}

/// The last sequence number in a manifest edit (RocksDB `VersionEdit::EncodeTo`). Only two strings
/// and some numbers precede it.
fn last_sequence(mut edit: &[u8]) -> Option<u64> {
    loop {
        match varint(&mut edit)? {
            // Database id, comparator.
            0x2001 | 1 => {
                let length = usize::try_from(varint(&mut edit)?).ok()?;
                edit = edit.get(length..)?;
            }
            // Log numbers, file number, column families.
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

/// The log files, oldest first.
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

/// The result of replaying, and of the marks.
#[derive(Debug, Default)]
struct Replay {
    /// First sequence number in the log.
    first: Option<u64>,
    /// Last sequence number replayed.
    end: Option<u64>,
    /// The last sequence number in table files, from the manifest.
    tables: u64,
    floor: u64,
    synced: u64,
    /// The first damage that no later file continues from.
    damage: Option<(PathBuf, usize)>,
    /// Whether there are intact records after it.
    behind: bool,
    /// The last file read, and its length.
    last: Option<(PathBuf, usize)>,
}

impl Replay {
    fn file(&mut self, path: &Path, bytes: usize, findings: &[Finding]) {
        for (position, finding) in findings.iter().enumerate() {
            match finding {
                Finding::Record(record) => {
                    if let Some(mark) = &record.mark {
                        self.mark(mark);
                    }
                    let in_later_file = self.damage.as_ref().is_some_and(|(at, _)| at != path);
                    let continues =
                        self.end.and_then(|end| end.checked_add(1)) == Some(record.start);
                    if in_later_file && position == 0 && continues {
                        self.damage = None;
                        self.behind = false;
                    }
                    let held = self.tables.max(self.floor).saturating_add(1);
                    if position == 0
                        && self.damage.is_none()
                        && self.end.is_some()
                        && !continues
                        && record.start > held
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
                Finding::Stray(mark) => {
                    self.mark(mark);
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

    fn mark(&mut self, mark: &Mark) {
        self.floor = self.floor.max(mark.floor);
        self.synced = self.synced.max(mark.synced);
    }
}

/// The content of a log file.
fn findings(bytes: &[u8], store: &[u8; 16]) -> Vec<Finding> {
    let mut findings = Vec::new();
    walk(bytes, BATCH_HEAD, |frame| match frame {
        Frame::Record { offset, head } => findings.push(match record(head, store) {
            Some(record) => Finding::Record(record),
            None => Finding::Damage(offset),
        }),
        Frame::Damage { offset, rest } => {
            findings.push(Finding::Damage(offset));
            findings.extend(stray_marks(rest, store).map(Finding::Stray));
        }
    });
    findings
}

/// The record with this head; `None` if it is no write batch.
fn record(head: &[u8], store: &[u8; 16]) -> Option<Record> {
    let start = u64::from_le_bytes(*head.first_chunk()?);
    let count = u32::from_le_bytes(*head.get(8..)?.first_chunk()?);
    let end = start.checked_add(u64::from(count))?.saturating_sub(1);
    let mark = head
        .get(BATCH_HEADER..)
        .and_then(|rest| Mark::decode(rest.strip_prefix(&MARK_PREFIX)?, store));
    Some(Record { start, end, mark })
}

/// Intact marks in a damaged block.
fn stray_marks<'a>(bytes: &'a [u8], store: &'a [u8; 16]) -> impl Iterator<Item = Mark> + use<'a> {
    const BEFORE: usize = FRAGMENT_HEADER + BATCH_HEADER + MARK_PREFIX.len();
    bytes.windows(store.len()).enumerate().filter(move |(_, window)| *window == store).filter_map(
        move |(at, _)| {
            let (kind, payload) = fragment(bytes.get(at.checked_sub(BEFORE)?..)?)?;
            if !matches!(kind, 1 | 2) {
                return None;
            }
            record(payload, store)?.mark
        },
    )
}

/// Reads a log file, and its framing as that of a manifest. Returns the number of records.
pub(super) fn records(bytes: &[u8], store: &[u8; 16]) -> usize {
    let mut edits = 0usize;
    walk(bytes, EDIT_HEAD, |frame| {
        if let Frame::Record { head, .. } = frame {
            edits = edits.saturating_add(usize::from(last_sequence(head).is_some()));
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
