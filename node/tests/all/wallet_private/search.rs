//! Searches files for a secret, in every form that the program writes.

use std::io::BufRead as _;
use std::path::{Path, PathBuf};

/// In both byte orders, each raw and in hex.
pub fn forms_of_bytes(bytes: &[u8]) -> Vec<Vec<u8>> {
    let orders = [bytes.to_vec(), bytes.iter().rev().copied().collect()];
    orders.into_iter().flat_map(|bytes| [hex::encode(&bytes).into_bytes(), bytes]).collect()
}

/// In decimal digits, and without leading zeros as Borsh, CBOR and field elements have it.
pub fn forms_of_amount(amount: u64) -> Vec<Vec<u8>> {
    let bytes = &amount.to_be_bytes()[amount.leading_zeros() as usize / 8..];
    [forms_of_bytes(bytes), forms_of_bytes(amount.to_string().as_bytes())].concat()
}

/// The files at or below `path` whose name or content has one of the forms.
pub fn files_with(path: &Path, forms: &[Vec<u8>]) -> Vec<PathBuf> {
    if path.is_dir() {
        return path
            .read_dir()
            .unwrap()
            .flat_map(|entry| files_with(&entry.unwrap().path(), forms))
            .collect();
    }
    // A running store may have deleted it.
    let mut bytes = std::fs::read(path).unwrap_or_default();
    bytes.extend(path.as_os_str().as_encoded_bytes());
    forms.iter().any(|form| contains(&bytes, form)).then(|| path.to_owned()).into_iter().collect()
}

/// Fast without optimisation, and in files that are mostly zeros.
fn contains(mut bytes: &[u8], form: &[u8]) -> bool {
    let form = &form[form.iter().position(|byte| *byte != 0).unwrap()..];
    while bytes.skip_until(form[0]).unwrap() > 0 {
        if bytes.starts_with(&form[1..]) {
            return true;
        }
    }
    false
}
