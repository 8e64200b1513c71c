//! The light client for browsers and other hosts of WebAssembly, as four functions over plain memory. `scripts/wasm` builds it,
//! and `light.mjs` beside this crate calls it from JavaScript.
//!
//! 1. [`smt_input`] makes room for the question and says where: the genesis hash (32 bytes), then the file, as `smt-node light
//!    verify` takes them.
//! 2. [`smt_verify_development`] checks: 1 if the file holds, 0 if not. It knows the built-in keys alone, under which **anybody can forge**: it is for
//!    development networks.
//! 3. [`smt_output`] and [`smt_output_length`] say where the answer is, in UTF-8: what was shown, as JSON, or why nothing was.
//!
//! The module asks its host for nothing: it has no imports, no clock and no randomness.
#![allow(unsafe_code, reason = "names of exported functions count as unsafe; there is no other unsafe code")]

use smt_verify::{Account, ObjectEntry, Payment, Shown, State, Verified};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// Question, then answer.
static INPUT: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static OUTPUT: Mutex<String> = Mutex::new(String::new());

/// Longest question.
const INPUT_MAX: usize = 32 + smt_verify::FILE_BYTES_MAX;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// What was shown. Numbers are texts: JavaScript's end at 2^53. `time_us` is the file's date, or null if it has none.
fn json(state: &State, time_us: Option<u64>, shown: Option<&Shown>) -> String {
    let time_us = time_us.map_or("null".to_owned(), |time_us| format!(r#""{time_us}""#));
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
            let value = value.as_ref().map_or("null".to_owned(), |value| format!(r#""{}""#, hex(value)));
            let (object, key) = (hex(object), hex(key));
            format!(r#","object":{{"object":"{object}","epoch":"{epoch}","key":"{key}","value":{value}}}"#)
        }
    };
    format!(
        r#"{{"number":"{}","epoch":"{}","time_us":{time_us},"supply":"{}","global_root":"{}"{path}}}"#,
        state.number,
        state.epoch,
        state.supply,
        hex(&state.global_root)
    )
}

fn answer(question: &[u8]) -> Result<String, String> {
    let (genesis, file) = question.split_first_chunk::<32>().ok_or("the question has no genesis hash")?;
    let Verified { state, time_us, path } =
        smt_verify::verify_development(file, genesis).map_err(|refused| refused.to_string())?;
    Ok(json(&state, time_us, path.as_ref().map(|path| &path.shown)))
}

/// Makes room for a question of `length` bytes; its address, or 0 if the file is longer than 1 MiB.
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

/// Checks the question: 1 if the file holds, 0 if not. Cost: some 20 ms in Node.
#[unsafe(no_mangle)]
pub extern "C" fn smt_verify_development() -> u32 {
    let answer = answer(&lock(&INPUT));
    let holds = answer.is_ok();
    *lock(&OUTPUT) = answer.unwrap_or_else(|why| why);
    holds.into()
}

/// Address of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn smt_output() -> usize {
    lock(&OUTPUT).as_ptr().addr()
}

/// Bytes of the answer.
#[unsafe(no_mangle)]
pub extern "C" fn smt_output_length() -> usize {
    lock(&OUTPUT).len()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::indexing_slicing, reason = "tests")]
    use super::*;

    /// The proof of the tests' network; its genesis hash stands after version, key hash and number.
    const PROOF_FILE: &[u8; smt_verify::PROOF_FILE_BYTES] =
        include_bytes!("../../../../node/tests/vectors/genesis.bundle");

    #[test]
    fn a_question_is_answered_with_what_was_shown_or_why_nothing_was() {
        let genesis = &PROOF_FILE[41..73];
        let shown = answer(&[genesis, PROOF_FILE].concat()).unwrap();
        assert!(shown.starts_with(r#"{"number":"0","epoch":"0","time_us":"0","#), "{shown}");
        assert_eq!(
            answer(&[&[1; 32], PROOF_FILE.as_slice()].concat()),
            Err("the proof is about another genesis".to_owned())
        );
        assert!(answer(&genesis[..31]).is_err() && answer(genesis).is_err());
        let account = Account { address: [0xab; 32], epoch: 7, entry: Some((5, 2)) };
        let state = smt_verify::ProofFile::from_bytes(PROOF_FILE).unwrap().state;
        let text = json(&state, None, Some(&Shown::Account(account)));
        assert!(text.contains(r#""time_us":null,"#), "{text}");
        let end = r#"","epoch":"7","exists":true,"balance":"5","next_seq":"2"}}"#;
        assert!(text.ends_with(&format!(r#","account":{{"address":"{}{end}"#, "ab".repeat(32))), "{text}");
    }

    #[test]
    fn a_question_longer_than_any_is_refused() {
        assert_eq!(smt_input(INPUT_MAX + 1), 0);
        assert_ne!(smt_input(INPUT_MAX), 0);
        assert_eq!(smt_verify_development(), 0);
        assert_ne!(smt_output_length(), 0);
    }
}
