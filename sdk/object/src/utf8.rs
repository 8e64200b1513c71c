//! Validates the UTF-8 of the strings that a program decodes, with little fuel.
//!
//! The standard library's check takes over 100 fuel a byte for text in most human languages,
//! because the WebAssembly engine charges for all branches of a loop, taken or not. This file uses
//! a finite automaton without branches instead.

/// The states of the automaton. A state's value is the bit offset of its 6-bit field in a row of
/// [`NEXT`]. State 0 is the error state, which is never left.
const START: u64 = 6;
const ONE_MORE: u64 = 12;
const TWO_MORE: u64 = 18;
const THREE_MORE: u64 = 24;
const AFTER_E0: u64 = 30;
const AFTER_ED: u64 = 36;
const AFTER_F0: u64 = 42;
const AFTER_F4: u64 = 48;

/// The grammar in section 4 of RFC 3629: a state, the first and the last byte that may follow, and
/// the next state.
const RULES: [(u64, usize, usize, u64); 16] = [
    (START, 0x00, 0x7f, START),
    (START, 0xc2, 0xdf, ONE_MORE),
    (START, 0xe0, 0xe0, AFTER_E0),
    (START, 0xe1, 0xec, TWO_MORE),
    (START, 0xed, 0xed, AFTER_ED),
    (START, 0xee, 0xef, TWO_MORE),
    (START, 0xf0, 0xf0, AFTER_F0),
    (START, 0xf1, 0xf3, THREE_MORE),
    (START, 0xf4, 0xf4, AFTER_F4),
    (AFTER_E0, 0xa0, 0xbf, ONE_MORE),
    (AFTER_ED, 0x80, 0x9f, ONE_MORE),
    (AFTER_F0, 0x90, 0xbf, TWO_MORE),
    (AFTER_F4, 0x80, 0x8f, TWO_MORE),
    (THREE_MORE, 0x80, 0xbf, TWO_MORE),
    (TWO_MORE, 0x80, 0xbf, ONE_MORE),
    (ONE_MORE, 0x80, 0xbf, START),
];

/// The transition table. The row for a byte holds, for each state, the state that follows it.
static NEXT: [u64; 256] = {
    let (mut rows, mut rules) = ([0; 256], RULES.as_slice());
    while let [(state, mut byte, last, next), ref rest @ ..] = *rules {
        while byte <= last {
            rows[byte] |= next << state;
            byte += 1;
        }
        rules = rest;
    }
    rows
};

/// Returns `bytes` as a string if they are valid UTF-8.
pub(crate) fn text(bytes: &[u8]) -> Option<&str> {
    // SAFETY: the bytes have just been validated.
    (is_ascii(bytes) || is_utf8(bytes)).then(|| unsafe { str::from_utf8_unchecked(bytes) })
}

/// Runs the automaton over `bytes`, four bytes in each iteration, and returns whether it ends in
/// `START`. Shifting a byte's row by the current state leaves the next state in the low six bits.
#[inline(never)]
fn is_utf8(bytes: &[u8]) -> bool {
    let step = |state: u64, byte: &u8| NEXT[usize::from(*byte)] >> (state & 63);
    let (groups, rest) = bytes.as_chunks();
    let state =
        groups.iter().fold(START, |state, [a, b, c, d]| step(step(step(step(state, a), b), c), d));
    rest.iter().fold(state, step) & 63 == START
}

/// Returns whether no byte has its top bit set, by ORing the input together in 64-bit words. The
/// last eight bytes are read as an extra word, which covers any remainder.
fn is_ascii(bytes: &[u8]) -> bool {
    let word = |bytes: &[u8; 8]| u64::from_le_bytes(*bytes);
    let Some(last) = bytes.last_chunk() else { return bytes.iter().all(u8::is_ascii) };
    let (blocks, words) = bytes.as_chunks().0.as_chunks();
    let bits = blocks
        .iter()
        .fold(word(last), |bits, [a, b, c, d]| bits | word(a) | word(b) | word(c) | word(d));
    words.iter().fold(bits, |bits, next| bits | word(next)) & 0x8080_8080_8080_8080 == 0
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_check_agrees_with_the_standard_library() {
        let ends: [&[u8]; 7] =
            [&[], &[0x80], &[0xbf, 0xbf], &[0x7f], &[0xc0, 0x80], &[0x80, 0xc0], &[0x80; 3]];
        for (start, end) in (0..=u16::MAX).flat_map(|start| ends.map(|end| (start, end))) {
            let bytes = [&b"a"[..], &start.to_be_bytes(), end].concat();
            assert_eq!(super::text(&bytes), str::from_utf8(&bytes).ok(), "{bytes:x?}");
        }
    }
}
