//! Splits RocksDB's write-ahead log and manifest files into records (see its `db/log_format.h`).
//!
//! A file consists of blocks of 32 KiB. Each record is stored as one or more fragments, and a
//! fragment never crosses a block boundary. If fewer than seven bytes remain at the end of a block,
//! they are padding.
//!
//! A fragment has a masked CRC-32C (4 bytes), a length (2 bytes), a type (1 byte) and the payload.
//! Numbers are little endian. Type 1 is a whole record, and types 2, 3 and 4 are a record's first,
//! middle and last fragment.

pub(super) const BLOCK: usize = 32 * 1024;
/// The size of a fragment's checksum, length and type, in bytes.
pub(super) const FRAGMENT_HEADER: usize = 7;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Frame<'a> {
    Record {
        offset: usize,
        /// The record's first bytes, as many as the caller asked for.
        prefix: &'a [u8],
    },
    Damage {
        offset: usize,
        /// The rest of the block, if a corrupt fragment has made it impossible to locate the
        /// fragments that follow. Otherwise empty.
        rest: &'a [u8],
    },
}

#[derive(Debug)]
struct PartialRecord {
    offset: usize,
    prefix: Vec<u8>,
}

/// Calls `visitor` for each intact record, with its first `prefix_bytes` bytes, and for each
/// damaged stretch. Reading continues after damage.
pub(super) fn walk(bytes: &[u8], prefix_bytes: usize, mut visitor: impl FnMut(Frame<'_>)) {
    let mut open: Option<PartialRecord> = None;
    // True from any damage until the next record begins. Middle and last fragments in between
    // belong to a record that has already been reported as damaged.
    let mut resync = false;
    let mut block_start: usize = 0;
    for block in bytes.chunks(BLOCK) {
        let mut at: usize = 0;
        while let Some(left) = block.get(at..).filter(|left| left.len() >= FRAGMENT_HEADER) {
            let offset = block_start.saturating_add(at);
            let Some((kind, payload)) = fragment(left) else {
                // The fragment's length cannot be trusted, so the next fragment cannot be located.
                // Pass the rest of the block to the visitor, which may search it byte by byte.
                let torn = open.take().map_or(offset, |open| open.offset);
                visitor(Frame::Damage { offset: torn, rest: left });
                resync = true;
                at = block.len();
                break;
            };
            at = at.saturating_add(FRAGMENT_HEADER).saturating_add(payload.len());
            match kind {
                // A new record begins, so a previous record that is still unfinished is damaged.
                1 | 2 => {
                    if let Some(open) = open.take().filter(|open| !open.prefix.is_empty()) {
                        visitor(Frame::Damage { offset: open.offset, rest: &[] });
                    }
                    resync = false;
                    open = Some(PartialRecord { offset, prefix: Vec::new() });
                }
                // This is a middle or last fragment whose first fragment is missing.
                3 | 4 if open.is_none() => {
                    if !resync {
                        visitor(Frame::Damage { offset, rest: &[] });
                        resync = true;
                    }
                    continue;
                }
                3 | 4 => {}
                // Other types are RocksDB's own entries between records.
                _ => continue,
            }
            if let Some(open) = &mut open {
                let missing = prefix_bytes.saturating_sub(open.prefix.len());
                open.prefix.extend(payload.iter().take(missing));
            }
            if matches!(kind, 1 | 4)
                && let Some(open) = open.take()
            {
                visitor(Frame::Record { offset: open.offset, prefix: &open.prefix });
            }
        }
        if at < block.len() && block.len() < BLOCK && open.is_none() {
            visitor(Frame::Damage { offset: block_start.saturating_add(at), rest: &[] });
        }
        block_start = block_start.saturating_add(BLOCK);
    }
    if let Some(open) = open {
        visitor(Frame::Damage { offset: open.offset, rest: &[] });
    }
}

pub(super) fn fragment(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let crc = u32::from_le_bytes(*bytes.first_chunk()?);
    let length = u16::from_le_bytes(*bytes.get(4..)?.first_chunk()?);
    let covered = bytes.get(6..)?.get(..usize::from(length).saturating_add(1))?;
    // RocksDB masks a stored checksum by rotating it and adding a constant (util/crc32c.h). Undo
    // both.
    let unmasked = crc.wrapping_sub(0xa282_ead8).rotate_left(15);
    if crc32c(covered) != unmasked {
        return None;
    }
    let (&kind, payload) = covered.split_first()?;
    // Preallocated space has type zero.
    (kind != 0).then_some((kind, payload))
}

const CRC32C: [u32; 256] = crc32c_table();

/// Computes the lookup table for `crc32c` at compile time, with one entry for each byte value.
/// `0x82f6_3b78` is the Castagnoli polynomial with its bits reversed.
#[expect(
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    clippy::cast_possible_truncation,
    reason = "computed by the compiler, which refuses an overflow"
)]
const fn crc32c_table() -> [u32; 256] {
    let mut table = [0; 256];
    let mut index = 0;
    while index < 256 {
        let mut crc = index as u32;
        let mut bit = 0;
        while bit < 8 {
            crc = (crc >> 1) ^ if crc & 1 == 1 { 0x82f6_3b78 } else { 0 };
            bit += 1;
        }
        table[index] = crc;
        index += 1;
    }
    table
}

/// Computes CRC-32C (Castagnoli) with one table lookup per byte. That is fast enough, because only
/// a few MiB are checked each time a node starts.
pub(super) fn crc32c(bytes: &[u8]) -> u32 {
    !bytes.iter().fold(!0, |crc: u32, byte| {
        let [low, ..] = crc.to_le_bytes();
        // The lookup cannot fail, because the index is a byte and the table has 256 entries.
        let entry = CRC32C.get(usize::from(low ^ byte)).copied().unwrap_or(0);
        (crc >> 8) ^ entry
    })
}
