//! The light client as a WebAssembly module, for browsers and other hosts.
//! `scripts/generate light-client` builds it, and `light.mjs` beside this crate calls it from
//! JavaScript. The module has no imports, so it needs no clock and no randomness.
//!
//! It verifies a proof file, as `smt-node light verify` does. The host proceeds in three steps:
//!
//! 1. It calls [`smt_input`] to allocate a buffer, and writes its question there.
//! 2. It calls [`smt_check`], which returns 1 if the file is valid, and 0 if not.
//! 3. It reads the answer, a UTF-8 text, using [`smt_output`] and [`smt_output_length`].
//!
//! The question consists of the genesis hash (32 bytes), the verifying keys, and the file. The keys
//! have one of two forms:
//!
//! - Their number (one byte, 1 or 2), the keys themselves, and their hash (32 bytes). The host must
//!   have taken the keys from a genesis file that matches the genesis hash.
//! - The byte 0, which selects the built-in keys of development networks. **Anybody can forge**
//!   proofs under these keys.
//!
//! For a valid file, the answer is JSON that describes what was proven. Otherwise it is an error
//! message.
//!
//! One error is JSON too. A file has two dates: `time_us`, of the header that proves the account,
//! payment or value, and `oldest_us`, of the oldest header of any shard in the proof. If they are
//! too far apart, the answer holds both dates and the limit `max_us`.
#![allow(
    unsafe_code,
    reason = "names of exported functions count as unsafe; there is no other unsafe code"
)]

use smt_verify::{
    Account, CIRCUITS, KEY_BYTES, MaxGap, ObjectEntry, Payment, Refused, Shown, State, Verified,
    VerifyingKey,
};
use std::sync::{Mutex, MutexGuard, PoisonError};

static INPUT: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static OUTPUT: Mutex<String> = Mutex::new(String::new());

const INPUT_MAX: usize = 32 + 1 + 2 * KEY_BYTES + 32 + smt_verify::FILE_BYTES_MAX;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Formats the answer for a valid file. `is_forgeable` tells whether the keys' secrets are public.
/// Numbers are written as strings, because JavaScript's numbers are exact only up to 2^53.
fn json(state: &State, time_us: u64, is_forgeable: bool, shown: Option<&Shown>) -> String {
    let path = match shown {
        None => String::new(),
        Some(Shown::Account(Account { address, epoch, entry })) => {
            let (balance, next_seq) = entry.unwrap_or_default();
            let (address, exists) = (hex(address), entry.is_some());
            format!(
                r#","account":{{"address":"{address}","epoch":"{epoch}","exists":{exists},"balance":"{balance}","next_seq":"{next_seq}"}}"#
            )
        }
        Some(Shown::Payment(Payment { id, payer, seq, payee, amount, epoch })) => {
            let [id, payer, payee] = [id, payer, payee].map(|bytes| hex(bytes));
            format!(
                r#","payment":{{"id":"{id}","payer":"{payer}","seq":"{seq}","payee":"{payee}","amount":"{amount}","epoch":"{epoch}"}}"#
            )
        }
        Some(Shown::Object(ObjectEntry { object, epoch, key, value })) => {
            let value =
                value.as_ref().map_or("null".to_owned(), |value| format!(r#""{}""#, hex(value)));
            let (object, key) = (hex(object), hex(key));
            format!(
                r#","object":{{"object":"{object}","epoch":"{epoch}","key":"{key}","value":{value}}}"#
            )
        }
    };
    format!(
        r#"{{"epochs":"{}","time_us":"{time_us}","oldest_us":"{}","forgeable":{is_forgeable},"supply":"{}","global_root":"{}"{path}}}"#,
        state.epochs,
        state.oldest_us,
        state.supply,
        hex(&state.global_root)
    )
}

fn answer(question: &[u8], max_gap: MaxGap) -> Result<String, String> {
    let (genesis, rest) =
        question.split_first_chunk::<32>().ok_or("the question has no genesis hash")?;
    let (verified, is_forgeable) = match rest {
        [0, file @ ..] => (smt_verify::verify_development_within(file, genesis, max_gap), true),
        [count @ (1 | 2), rest @ ..] => {
            let cut_short = "the question's keys are cut short";
            let (keys, rest) = rest
                .split_at_checked(KEY_BYTES.saturating_mul(usize::from(*count)))
                .ok_or(cut_short)?;
            let (hash, file) =
                rest.split_first_chunk::<32>().ok_or("the question has no hash of its keys")?;
            let (keys, _) = keys.as_chunks::<KEY_BYTES>();
            let mut read = keys
                .iter()
                .map(|key| VerifyingKey::read(key))
                .collect::<Result<Vec<_>, _>>()
                .map_err(|error| format!("the verifying key is refused: {error}"))?;
            // The last key verifies the global proof. It is that of `Join` if there are two keys.
            let top = read.pop().ok_or(cut_short)?;
            (
                smt_verify::verify_under_within(&top, hash, file, genesis, max_gap),
                keys.iter().any(has_public_alpha),
            )
        }
        _ => return Err("the question names no key".to_owned()),
    };
    let Verified { state, time_us, path } = verified.map_err(reason)?;
    Ok(json(&state, time_us, is_forgeable, path.as_ref().map(|path| &path.shown)))
}

fn reason(refused: Refused) -> String {
    let Refused::Gap { time_us, oldest_us, max_us } = refused else { return refused.to_string() };
    format!(r#"{{"time_us":"{time_us}","oldest_us":"{oldest_us}","max_us":"{max_us}"}}"#)
}

/// Returns whether a key's first point, alpha, is that of the built-in development keys. The secret
/// behind that point is public, so proofs under such a key count as forgeable.
fn has_public_alpha(key: &[u8; KEY_BYTES]) -> bool {
    CIRCUITS.iter().any(|circuit| circuit.key.first_chunk::<32>() == key.first_chunk())
}

/// Allocates the buffer for a question of `length` bytes, and returns its address. Returns 0 if
/// `length` exceeds the size of a question with two keys and a file of 1 MiB.
#[unsafe(no_mangle)]
pub extern "C" fn smt_input(length: usize) -> usize {
    if length > INPUT_MAX {
        return 0;
    }
    let mut input = lock(&INPUT);
    input.clear();
    input.resize(length, 0);
    input.as_ptr().addr()
}

/// Verifies the question in the input buffer, and stores the answer. Returns 1 if the file is
/// valid, and 0 if not. This takes about 20 ms in Node.js.
///
/// `max_gap_us` limits the gap between the file's dates, and 0 selects the default,
/// [`MaxGap::Usual`]. That default depends on `epoch_ms`, the length of the network's epochs. Pass
/// 0 if the length is unknown.
#[unsafe(no_mangle)]
pub extern "C" fn smt_check(epoch_ms: u32, max_gap_us: u64) -> u32 {
    let max_gap =
        if max_gap_us == 0 { MaxGap::Usual { epoch_ms } } else { MaxGap::Micros(max_gap_us) };
    let answer = answer(&lock(&INPUT), max_gap);
    let holds = answer.is_ok();
    *lock(&OUTPUT) = answer.unwrap_or_else(|why| why);
    holds.into()
}

/// Returns the address of the answer in the module's memory.
#[unsafe(no_mangle)]
pub extern "C" fn smt_output() -> usize {
    lock(&OUTPUT).as_ptr().addr()
}

/// Returns the length of the answer in bytes.
#[unsafe(no_mangle)]
pub extern "C" fn smt_output_length() -> usize {
    lock(&OUTPUT).len()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]
    use super::*;

    /// The proof of the tests' network; its genesis hash stands after the version and the hash of
    /// the keys.
    const PROOF_FILE: &[u8] = include_bytes!("../../../../node/tests/vectors/genesis.bundle");

    #[test]
    fn a_question_is_answered_with_what_was_shown_or_why_nothing_was() {
        let genesis = &PROOF_FILE[33..65];
        let answer = |question: &[u8]| answer(question, MaxGap::DEFAULT);
        let shown = answer(&[genesis, &[0], PROOF_FILE].concat()).unwrap();
        assert!(shown.starts_with(r#"{"epochs":"0","time_us":"0","#), "{shown}");
        assert_eq!(
            answer(&[[1; 32].as_slice(), &[0], PROOF_FILE].concat()),
            Err("the proof is about another genesis".to_owned())
        );
        assert!(answer(&genesis[..31]).is_err() && answer(genesis).is_err());
        let account = Account { address: [0xab; 32], epoch: 7, entry: Some((5, 2)) };
        let state = smt_verify::ProofFile::from_bytes(PROOF_FILE).unwrap().state;
        let text = json(&state, 9, true, Some(&Shown::Account(account)));
        assert!(text.contains(r#""time_us":"9","oldest_us":"0","#), "{text}");
        let end = r#"","epoch":"7","exists":true,"balance":"5","next_seq":"2"}}"#;
        assert!(
            text.ends_with(&format!(r#","account":{{"address":"{}{end}"#, "ab".repeat(32))),
            "{text}"
        );
    }

    #[test]
    fn a_gap_is_refused_with_both_dates() {
        let gap = Refused::Gap { time_us: 9, oldest_us: 2, max_us: 5 };
        assert_eq!(reason(gap), r#"{"time_us":"9","oldest_us":"2","max_us":"5"}"#);
    }

    #[test]
    fn a_question_longer_than_any_is_refused() {
        assert_eq!(smt_input(INPUT_MAX + 1), 0);
        assert_ne!(smt_input(INPUT_MAX), 0);
        assert_eq!(smt_check(0, 0), 0);
        assert_ne!(smt_output_length(), 0);
    }
}
