//! Hashes, keys and signatures compared with `vectors/`.
//! `consensus/vectors/vectors_types.py --check` recomputes the files from the written rules;
//! `poseidon.json` and `babyjub.json` come from circomlibjs. A file that no test reads is a
//! failure.
#![allow(
    clippy::unwrap_used,
    clippy::indexing_slicing,
    clippy::arithmetic_side_effects,
    reason = "tests"
)]

mod values;

use serde_json::Value;
use smt_crypto::address::Hrp;
use smt_crypto::*;
use std::collections::BTreeSet;
use std::path::PathBuf;
use values::{data, rows, text};

const READ: [&str; 6] =
    ["addresses.json", "babyjub.json", "domains.json", "ed25519.json", "jub.json", "poseidon.json"];

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("vectors")
}

fn read(name: &str) -> Value {
    assert!(READ.contains(&name));
    serde_json::from_slice(&std::fs::read(folder().join(name)).unwrap()).unwrap()
}

fn array<const N: usize>(value: &Value, name: &str) -> [u8; N] {
    data(value, name).try_into().unwrap()
}

fn field(value: &Value, name: &str) -> Field {
    Field::from_decimal(text(value, name)).unwrap()
}

fn fields(value: &Value, name: &str) -> Vec<Field> {
    value[name]
        .as_array()
        .unwrap()
        .iter()
        .map(|v| Field::from_decimal(v.as_str().unwrap()).unwrap())
        .collect()
}

#[test]
fn every_file_is_read() {
    let files: BTreeSet<String> = std::fs::read_dir(folder())
        .unwrap()
        .map(|f| f.unwrap().file_name().into_string().unwrap())
        .collect();
    assert_eq!(files, READ.iter().map(|name| (*name).to_string()).collect());
}

#[test]
fn domains() {
    let file = read("domains.json");
    let inputs: Vec<Vec<u8>> =
        rows(&file, "inputs").iter().map(|v| hex::decode(v.as_str().unwrap()).unwrap()).collect();
    let names: Vec<&str> = rows(&file, "domains").iter().map(|row| text(row, "name")).collect();
    assert_eq!(names, Domain::ALL.iter().map(|d| format!("{d:?}")).collect::<Vec<_>>());
    for (row, domain) in rows(&file, "domains").iter().zip(Domain::ALL) {
        assert_eq!(text(row, "context"), domain.context());
        for (input, want) in inputs.iter().zip(rows(row, "digests")) {
            assert_eq!(hash::hash(*domain, input).to_hex(), want.as_str().unwrap());
        }
    }
}

#[test]
fn addresses() {
    for row in rows(&read("addresses.json"), "addresses") {
        let address = Address(array(row, "address"));
        if !row["public"].is_null() {
            assert_eq!(PublicKey::from_bytes(array(row, "public")).unwrap().address(), address);
        }
        for (hrp, name) in [(Hrp::Main, "smt"), (Hrp::Dev, "smtdev")] {
            assert_eq!(address.to_bech32(hrp), text(row, name));
            assert_eq!(Address::parse(text(row, name)), Ok((hrp, address)));
        }
        for (level, word) in (0..).zip(rows(row, "words")) {
            assert_eq!(address.shard(level).to_string(), word.as_str().unwrap());
        }
    }
}

#[test]
fn ed25519() {
    let file = read("ed25519.json");
    assert_eq!(rows(&file, "weak").len(), 14);
    for weak in rows(&file, "weak") {
        let bytes: [u8; 32] = hex::decode(weak.as_str().unwrap()).unwrap().try_into().unwrap();
        assert_eq!(PublicKey::from_bytes(bytes), Err(DecodeError::WeakKey));
        assert_eq!(<PublicKey as Canonical>::from_bytes(&bytes, 32), Err(DecodeError::WeakKey));
    }
    for row in rows(&file, "keys") {
        assert_eq!(
            SecretKey::from_seed(array(row, "seed")).public().as_bytes(),
            &array(row, "public")
        );
    }
    let item = |row: &Value| {
        let key = PublicKey::from_bytes(array(row, "public")).unwrap();
        (key, Digest(array(row, "digest")), Signature(array(row, "signature")))
    };
    let items: Vec<_> = rows(&file, "signatures").iter().map(item).collect();
    let valid: Vec<bool> =
        rows(&file, "signatures").iter().map(|row| row["valid"].as_bool().unwrap()).collect();
    let other = SecretKey::from_seed([1; 32]);
    let good = (other.public(), Digest([2; 32]), other.sign(&[2; 32]));
    for ((row, item), valid) in rows(&file, "signatures").iter().zip(&items).zip(&valid) {
        let (key, digest, signature) = item;
        assert_eq!(key.verify(&digest.0, signature), *valid, "{}", text(row, "what"));
        assert_eq!(key.verify_member(&digest.0, signature), *valid, "{}", text(row, "what"));
        assert_eq!(verify_batch(&[*item, good]), *valid, "{}", text(row, "what"));
        assert_eq!(verify_batch(&[*item, *item, *item]), *valid, "{}", text(row, "what"));
    }
    assert_eq!(verify_each(&items), valid);
    let all_valid: Vec<_> =
        items.iter().zip(&valid).filter(|(_, valid)| **valid).map(|(item, _)| *item).collect();
    assert!(all_valid.len() > 30 && verify_batch(&all_valid));
}

#[test]
fn poseidon_equals_circomlib() {
    for row in rows(&read("poseidon.json"), "hashes") {
        let inputs = fields(row, "inputs");
        macro_rules! hash {
            ($($count:literal)*) => {
                match inputs.len() {
                    $($count => poseidon::<$count>(inputs.as_slice().try_into().unwrap()),)*
                    other => panic!("{other} inputs"),
                }
            };
        }
        assert_eq!(hash!(1 2 3 4 5 6 7 8 9 10 11 12), field(row, "hash"), "{inputs:?}");
    }
}

#[test]
fn babyjubjub_equals_circomlib() {
    let file = read("babyjub.json");
    for row in rows(&file, "points") {
        let key = JubPublicKey::from_bytes(array(row, "packed")).unwrap();
        let neutral = text(row, "x") == "0" && text(row, "y") == "1";
        assert_eq!(
            key.is_valid(),
            row["in_subgroup"].as_bool().unwrap() && !neutral,
            "{}",
            text(row, "what")
        );
        assert_eq!(
            key.coordinates(),
            Some((field(row, "x"), field(row, "y"))),
            "{}",
            text(row, "what")
        );
    }
    for row in rows(&file, "signatures") {
        let key = JubPublicKey::from_bytes(array(row, "public")).unwrap();
        assert!(key.is_valid());
        assert!(key.verify(&field(row, "message"), &JubSignature(array(row, "signature"))));
    }
    for row in rows(&file, "verdicts") {
        let key = JubPublicKey::from_bytes(array(row, "public")).unwrap();
        let verdict = key.verify(&field(row, "message"), &JubSignature(array(row, "signature")));
        assert_eq!(verdict, row["valid"].as_bool().unwrap(), "{}", text(row, "what"));
    }
}

#[test]
fn babyjubjub_keys_and_lists() {
    let file = read("jub.json");
    for row in rows(&file, "keys") {
        let key = JubSecretKey::from_seed(array(row, "seed"));
        assert_eq!(key.public().as_bytes(), &array(row, "public"));
        assert_eq!(key.sign(&field(row, "message")), JubSignature(array(row, "signature")));
    }
    for row in rows(&file, "lists") {
        assert_eq!(poseidon_many(&fields(row, "inputs")), field(row, "hash"));
    }
}
