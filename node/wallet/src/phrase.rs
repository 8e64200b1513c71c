//! Generates and parses recovery phrases, and derives keys from them. One phrase yields many keys,
//! which are selected by an account number.
//!
//! [BIP-39] turns the English words into 64 bytes, with an empty BIP-39 passphrase. [SLIP-10]
//! derives an ed25519 key from these bytes, at the path `m/44'/7564660'/ACCOUNT'`. The coin type,
//! 7564660, is `smt` in ASCII. A key has the same address in all networks, apart from the prefix.
//!
//! The secret for the account's private payments is derived at another path,
//! `m/32'/7564660'/ACCOUNT'`. So the key and that secret reveal nothing about each other.
//!
//! [BIP-39]: https://github.com/bitcoin/bips/blob/master/bip-0039.mediawiki
//! [SLIP-10]: https://github.com/satoshilabs/slips/blob/master/slip-0010.md

use crate::secret::{SecretError, Seed, Seeds};
use bip39::{Language, Mnemonic};
use hmac::{Hmac, KeyInit as _, Mac as _};
use sha2::Sha512;
use unicode_normalization::UnicodeNormalization as _;
use zeroize::Zeroizing;

/// The derivation path up to the account number: BIP-44's purpose, and our coin type.
const PATH: [u32; 2] = [44, 0x73_6d_74];

/// The derivation path up to the account number for private payments: the purpose from Zcash's
/// ZIP-32, and our coin type.
const PRIVATE_PATH: [u32; 2] = [32, 0x73_6d_74];

/// SLIP-10 allows only hardened indexes for ed25519.
const HARDENED: u32 = 1 << 31;

/// The highest account number.
pub const ACCOUNT_MAX: u32 = HARDENED - 1;

/// The capacity for the text of 24 words, in bytes. Reserving it prevents a reallocation, which
/// would leave a copy of the secret in memory.
const TEXT_BYTES: usize = 24 * 9;

/// A valid phrase. Wiped from memory when dropped, and printed only through [`Phrase::words`].
pub struct Phrase(Mnemonic);

impl Phrase {
    /// Generates a random phrase of 24 words.
    ///
    /// # Errors
    /// [`SecretError::Random`] if the system has no random bytes.
    pub fn generate() -> Result<Phrase, SecretError> {
        Ok(Phrase::from_entropy(Seed::generate()?.as_bytes()).expect("BIP-39 allows 32 bytes"))
    }

    /// Parses a phrase of 12, 15, 18, 21 or 24 words, in upper or lower case and separated by any
    /// white space.
    ///
    /// # Errors
    /// [`SecretError`] describes the problem without quoting any of the words.
    pub fn parse(text: &str) -> Result<Phrase, SecretError> {
        let mut plain = Zeroizing::new(String::with_capacity(text.len()));
        plain.extend(text.nfkd().flat_map(char::to_lowercase));
        Mnemonic::parse_in_normalized(Language::English, &plain).map(Phrase).map_err(|error| {
            match error {
                bip39::Error::BadWordCount(count) => SecretError::WordCount(count),
                bip39::Error::UnknownWord(index) => {
                    SecretError::UnknownWord(index.saturating_add(1))
                }
                _ => SecretError::Checksum,
            }
        })
    }

    /// Returns the words, separated by spaces.
    #[must_use]
    pub fn words(&self) -> Zeroizing<String> {
        let mut text = Zeroizing::new(String::with_capacity(TEXT_BYTES));
        text.extend(self.0.words().flat_map(|word| [word, " "]));
        text.pop();
        text
    }

    /// Derives the key of `account`, which must be at most [`ACCOUNT_MAX`]. This takes a few
    /// milliseconds.
    #[must_use]
    pub fn key(&self, account: u32) -> Seed {
        self.seeds(account).public
    }

    /// Derives both the key of `account` and the secret for its private payments.
    #[must_use]
    pub fn seeds(&self, account: u32) -> Seeds {
        let seed = Zeroizing::new(self.0.to_seed_normalized(""));
        let [public, private] = [PATH, PRIVATE_PATH]
            .map(|path| derive(seed.as_slice(), path.into_iter().chain([account])).key);
        Seeds { public, private }
    }

    pub(crate) fn from_entropy(entropy: &[u8]) -> Option<Phrase> {
        Mnemonic::from_entropy_in(Language::English, entropy).ok().map(Phrase)
    }

    pub(crate) fn entropy(&self) -> Zeroizing<Vec<u8>> {
        let all = Zeroizing::new(self.0.to_entropy_array());
        Zeroizing::new(all.0.get(..all.1).unwrap_or_default().to_vec())
    }
}

impl std::fmt::Debug for Phrase {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Phrase(…)")
    }
}

/// An extended private key of SLIP-10.
struct Extended {
    key: Seed,
    chain_code: Zeroizing<[u8; 32]>,
}

impl Extended {
    fn of(secret: &[u8], data: &[&[u8]]) -> Extended {
        let mut mac =
            Hmac::<Sha512>::new_from_slice(secret).expect("HMAC takes keys of any length");
        data.iter().for_each(|part| mac.update(part));
        let both = Zeroizing::new(<[u8; 64]>::from(mac.finalize().into_bytes()));
        let [key, chain_code] = [both.first_chunk(), both.last_chunk()]
            .map(|half| *half.expect("64 bytes have two halves"));
        Extended { key: Seed::new(key), chain_code: Zeroizing::new(chain_code) }
    }
}

/// Derives the ed25519 key at `path` as in SLIP-10, hardening every index.
fn derive(seed: &[u8], path: impl IntoIterator<Item = u32>) -> Extended {
    path.into_iter().fold(Extended::of(b"ed25519 seed", &[seed]), |parent, index| {
        Extended::of(
            parent.chain_code.as_slice(),
            &[&[0], parent.key.as_bytes(), &(index | HARDENED).to_be_bytes()],
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use smt_types::crypto::SecretKey;
    use std::collections::BTreeMap;

    const ABOUT: &str = "abandon abandon abandon abandon abandon abandon abandon abandon abandon \
                         abandon abandon about";

    fn vectors<const N: usize>(file: &str, fields: [&str; N]) -> Vec<[String; N]> {
        #[derive(serde::Deserialize)]
        struct File {
            vectors: Vec<BTreeMap<String, String>>,
        }
        let file: File = serde_json::from_str(file).unwrap();
        file.vectors
            .into_iter()
            .map(|mut vector| fields.map(|field| vector.remove(field).unwrap()))
            .collect()
    }

    #[test]
    fn vectors_of_bip39_hold() {
        let vectors = vectors(include_str!("../vectors/bip39.json"), ["entropy", "phrase", "seed"]);
        assert_eq!(vectors.len(), 24);
        for [entropy, words, seed] in vectors {
            assert_eq!(
                *Phrase::from_entropy(&hex::decode(&entropy).unwrap()).unwrap().words(),
                words
            );
            let phrase = Phrase::parse(&words).unwrap();
            assert_eq!(hex::encode(phrase.entropy()), entropy);
            assert_eq!(hex::encode(phrase.0.to_seed_normalized("TREZOR")), seed);
        }
    }

    #[test]
    fn vectors_of_slip10_hold() {
        let vectors = vectors(
            include_str!("../vectors/slip10.json"),
            ["seed", "path", "chain_code", "private", "public"],
        );
        assert_eq!(vectors.len(), 12);
        for [seed, path, chain_code, private, public] in vectors {
            let indexes =
                path.split('/').skip(1).map(|index| index.trim_end_matches('\'').parse().unwrap());
            let found = derive(&hex::decode(seed).unwrap(), indexes);
            assert_eq!(
                [hex::encode(*found.chain_code), hex::encode(found.key.as_bytes())],
                [chain_code, private],
                "{path}"
            );
            let key = SecretKey::from_seed(*found.key.as_bytes()).public();
            assert_eq!(format!("00{}", hex::encode(key.as_bytes())), public, "{path}");
        }
    }

    /// Computed with Python's `hashlib` and `hmac`. If this changes, phrases no longer recover
    /// their keys.
    #[test]
    fn path_is_pinned() {
        let key = |account| hex::encode(Phrase::parse(ABOUT).unwrap().key(account).as_bytes());
        assert_eq!(key(0), "2676d8c2f52ebdcbc4df81a06662ce15809ce6fe68d6e3a11fd86dd462189ee9");
        assert_eq!(key(1), "215d3b02325e35fa445ee301446efc19c0abd0de2dbac1d3319e27aaea811276");
    }

    /// Computed in the same way. If this changes, phrases no longer recover their private money.
    #[test]
    fn private_path_is_pinned() {
        let secret =
            |account| hex::encode(Phrase::parse(ABOUT).unwrap().seeds(account).private.as_bytes());
        assert_eq!(secret(0), "ff8583e888eeed5c7a3675722347402c423961e0d3c44ea70a920e439d2f164e");
        assert_eq!(secret(1), "a6cccfeb9a818a7e61ba83a54e412d5b469328b296bccd8f89856f355fd94e7b");
    }

    #[test]
    fn case_and_white_space_do_not_matter() {
        let typed = format!("  {}\r\n", ABOUT.to_uppercase().replace(' ', "\u{a0}\n\t"));
        assert_eq!(*Phrase::parse(&typed).unwrap().words(), ABOUT);
    }

    #[test]
    fn mistakes_are_named_without_the_words() {
        let refused = |text: &str| Phrase::parse(text).unwrap_err();
        assert!(matches!(refused(""), SecretError::WordCount(0)));
        assert!(matches!(refused(&format!("{ABOUT} zoo")), SecretError::WordCount(13)));
        assert!(matches!(refused(&"zoo ".repeat(27)), SecretError::WordCount(27)));
        assert!(matches!(refused(&ABOUT.replace("about", "abuot")), SecretError::UnknownWord(12)));
        assert!(matches!(refused(&ABOUT.replace("about", "zoo")), SecretError::Checksum));
        assert_eq!(format!("{:?}", Phrase::generate().unwrap()), "Phrase(…)");
    }
}
