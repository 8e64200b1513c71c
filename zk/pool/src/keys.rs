//! The keys and the address of a private account in the shielded pool, and their text forms.
//!
//! The spending key spends the account's [notes](crate::note), the viewing key finds them, and the
//! private address lets others pay the account. Each is derived from the one before it:
//!
//! ```text
//! seed ─BLAKE3→ spending key ─Poseidon→ viewing key ─┬─Poseidon→ owner ──────────────────┬ address
//!                                                    └─BLAKE3→ X25519 secret → public key ┘
//! ```
//!
//! So an address has exactly one viewing key, and its owner cannot give an auditor a different key
//! that hides spends.

use ark_bn254::Fr;
use ark_ff::PrimeField as _;
use bech32::Bech32m;
use bech32::primitives::decode::CheckedHrpstring;
use curve25519_dalek::MontgomeryPoint;
use curve25519_dalek::traits::IsIdentity as _;
use smt_pool_program::{Deposit, SALT_BYTES};
use smt_types::Address;
use smt_types::address::Hrp;
use smt_types::crypto::{Field, poseidon};
use zeroize::Zeroizing;

/// The tags that follow the network's prefix in the text form of a private address and of a viewing
/// key.
const ADDRESS: &str = "z";
const VIEWING: &str = "view";

/// The secret key that can spend an account's notes.
#[derive(Clone)]
pub struct SpendingKey(Zeroizing<[u8; 32]>);

/// The key that finds an account's notes and detects when they are spent. It cannot spend them.
#[derive(Clone, PartialEq, Eq)]
pub struct ViewingKey {
    pub(crate) element: Field,
    pub(crate) decryption: Zeroizing<[u8; 32]>,
    address: PrivateAddress,
}

/// The address that a payer needs to create a note for an account. It never appears on the network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PrivateAddress {
    /// The hash of the viewing key, which identifies the owner inside a note.
    pub(crate) owner: Field,
    /// The X25519 public key to which the account's notes are encrypted.
    pub(crate) encryption: MontgomeryPoint,
}

/// The reason why a text is not a private address or a viewing key. The error does not quote the
/// text, because it may be a secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// The text does not begin with the expected prefix.
    #[error("it has to begin with \"smt{0}1\", \"smttest{0}1\" or \"smtdev{0}1\"")]
    Prefix(&'static str),
    /// The checksum does not match.
    #[error("it is mistyped or incomplete")]
    Checksum,
    /// The checksum matches, but the bytes are not a valid key.
    #[error("it does not contain a valid key")]
    Invalid,
}

impl SpendingKey {
    /// Derives the spending key from `seed`. Do not use the seed of a public account, because every
    /// application that signs for that account could then spend the notes.
    #[must_use]
    pub fn from_seed(seed: &[u8; 32]) -> SpendingKey {
        SpendingKey(Zeroizing::new(*seed))
    }

    /// Derives the account's viewing key.
    #[must_use]
    pub fn viewing_key(&self) -> ViewingKey {
        ViewingKey::new(poseidon(&[self.element()]))
    }

    pub(crate) fn element(&self) -> Field {
        derive("smt 2026-12-28 pool spending key", self.0.as_slice())
    }
}

impl ViewingKey {
    fn new(element: Field) -> ViewingKey {
        let decryption = Zeroizing::new(blake3::derive_key(
            "smt 2026-12-28 pool decryption key",
            element.as_bytes(),
        ));
        let encryption = MontgomeryPoint::mul_base_clamped(*decryption);
        ViewingKey {
            element,
            decryption,
            address: PrivateAddress { owner: poseidon(&[element]), encryption },
        }
    }

    /// Returns the account's private address.
    #[must_use]
    pub fn address(&self) -> PrivateAddress {
        self.address
    }

    /// Returns the memo that turns a public payment from `payer` to the pool into a note of this
    /// account. No other payer can use the memo.
    ///
    /// Deposits with the same `nonce` are safe, but observers can link them. `doublings` is how
    /// many times the price of storage has doubled, as in [`Pool`](crate::Pool). It determines the
    /// deposit's fee.
    #[must_use]
    pub fn deposit_memo(&self, payer: &Address, nonce: &[u8; 32], doublings: u8) -> String {
        let mut salt = [0; SALT_BYTES];
        let mut hasher = blake3::Hasher::new_derive_key("smt 2026-12-28 pool deposit salt");
        hasher.update(self.element.as_bytes()).update(nonce).finalize_xof().fill(&mut salt);
        let blank = Deposit { hidden_owner: [0; 32], salt, doublings };
        // The pool mixes the payer's address into the salt before it logs the deposit. Do the same
        // here, because the wallet will later find the note from the logged salt.
        let recorded = blank.clone().paid_by(&smt_object::Address(payer.0));
        let hidden_owner = poseidon(&[self.address.owner, self.deposit_blinding(&recorded.salt)]);
        Deposit { hidden_owner: *hidden_owner.as_bytes(), ..blank }.to_memo()
    }

    /// Derives the random value that hides the owner of a deposit's note. The salt is in the pool's
    /// log, so this key can find the note again.
    pub(crate) fn deposit_blinding(&self, salt: &[u8; SALT_BYTES]) -> Field {
        derive(
            "smt 2026-12-28 pool deposit blinding",
            &[self.element.as_bytes().as_slice(), salt].concat(),
        )
    }

    /// Encodes the key as text, such as `smtview1…`. `hrp` is the network's prefix.
    #[must_use]
    pub fn to_bech32(&self, hrp: Hrp) -> String {
        encode(hrp, VIEWING, self.element.as_bytes())
    }

    /// Parses a key's text form, and returns the network's prefix and the key.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn parse(text: &str) -> Result<(Hrp, ViewingKey), KeyError> {
        let (hrp, bytes) = decode(text, VIEWING)?;
        Ok((hrp, ViewingKey::new(Field::from_bytes(bytes).map_err(|_| KeyError::Invalid)?)))
    }
}

impl PrivateAddress {
    /// Encodes the address as text, such as `smtz1…`. `hrp` is the network's prefix.
    #[must_use]
    pub fn to_bech32(&self, hrp: Hrp) -> String {
        encode(hrp, ADDRESS, &self.to_bytes())
    }

    /// Parses an address's text form, and returns the network's prefix and the address.
    ///
    /// # Errors
    /// [`KeyError`].
    pub fn parse(text: &str) -> Result<(Hrp, PrivateAddress), KeyError> {
        let (hrp, bytes) = decode(text, ADDRESS)?;
        Ok((hrp, PrivateAddress::from_bytes(&bytes).ok_or(KeyError::Invalid)?))
    }

    /// Returns whether `text` begins like a private address, even if the rest is mistyped.
    #[must_use]
    pub fn has_prefix(text: &str) -> bool {
        network_of(text, ADDRESS).is_some()
    }

    /// Returns the address as bytes: the `owner` element, followed by the X25519 key to which notes
    /// are encrypted.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; 64] {
        let mut bytes = [0; 64];
        bytes.copy_from_slice([*self.owner.as_bytes(), self.encryption.0].as_flattened());
        bytes
    }

    pub(crate) fn from_bytes(bytes: &[u8; 64]) -> Option<PrivateAddress> {
        let owner = Field::from_bytes(*bytes.first_chunk()?).ok()?;
        let encryption = MontgomeryPoint(*bytes.last_chunk()?);
        // Reject a point of small order, because anybody could decrypt a note that is encrypted to
        // it. A clamped scalar is a multiple of the cofactor, so it maps such a point to the
        // identity.
        (!encryption.mul_clamped([0; 32]).is_identity())
            .then_some(PrivateAddress { owner, encryption })
    }
}

/// Derives a uniformly distributed field element from `material`.
pub(crate) fn derive(context: &str, material: &[u8]) -> Field {
    let mut wide = Zeroizing::new([0; 64]);
    blake3::Hasher::new_derive_key(context)
        .update(material)
        .finalize_xof()
        .fill(wide.as_mut_slice());
    Fr::from_le_bytes_mod_order(wide.as_slice()).into()
}

fn encode(hrp: Hrp, kind: &str, bytes: &[u8]) -> String {
    let prefix = bech32::Hrp::parse_unchecked(&format!("{}{kind}", hrp.as_str()));
    bech32::encode_lower::<Bech32m>(prefix, bytes).expect("64 bytes are far below bech32m's limit")
}

fn network_of(text: &str, kind: &str) -> Option<Hrp> {
    Hrp::parse(text.split_once('1')?.0.to_ascii_lowercase().strip_suffix(kind)?)
}

/// Decodes bech32m text with the tag `kind`, and returns the network's prefix and the payload.
/// Accepts only the text that `encode` would produce, in lower or upper case.
fn decode<const BYTES: usize>(
    text: &str,
    kind: &'static str,
) -> Result<(Hrp, [u8; BYTES]), KeyError> {
    let hrp = network_of(text, kind).ok_or(KeyError::Prefix(kind))?;
    let bytes: Vec<u8> = CheckedHrpstring::new::<Bech32m>(text)
        .map_err(|_| KeyError::Checksum)?
        .byte_iter()
        .collect();
    let is_canonical = |bytes: &[u8; BYTES]| encode(hrp, kind, bytes).eq_ignore_ascii_case(text);
    Ok((hrp, bytes.try_into().ok().filter(is_canonical).ok_or(KeyError::Invalid)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn key() -> ViewingKey {
        SpendingKey::from_seed(&[1; 32]).viewing_key()
    }

    /// If this changes, recovery phrases no longer find their notes.
    #[test]
    fn a_seed_always_gives_the_same_address_and_deposits() {
        assert_eq!(
            key().address().to_bech32(Hrp::Main),
            "smtz1pg9fryu5tau8dcnqp6q27gss0wj237uq25uq65xcan7cyhrl5324y77vpt932p\
             hc9plguguaqgwcenswx0n0ht0suhzpysfv5t75qusjwxk9r"
        );
        assert_eq!(
            key().deposit_memo(&Address([3; 32]), &[2; 32], 1),
            "noteHi12FKFm30-6yYkAEhi9nd7dUlYaOKTpP8qkKyItvwVW5upmDXZLFDdsIkwB"
        );
    }

    #[test]
    fn texts_are_read_back_and_never_mixed_up() {
        for hrp in Hrp::ALL {
            let (viewing, address) = (key().to_bech32(hrp), key().address().to_bech32(hrp));
            assert!(ViewingKey::parse(&viewing) == Ok((hrp, key())));
            assert_eq!(PrivateAddress::parse(&address.to_uppercase()), Ok((hrp, key().address())));
            assert_eq!(PrivateAddress::parse(&viewing), Err(KeyError::Prefix(ADDRESS)));
            assert_eq!(PrivateAddress::parse(&address[..100]), Err(KeyError::Checksum));
        }
    }

    #[test]
    fn an_address_with_a_weak_or_impossible_key_is_refused() {
        for bytes in [&[0; 64][..], &[0xff; 64], &[1; 63]] {
            assert_eq!(
                PrivateAddress::parse(&encode(Hrp::Dev, ADDRESS, bytes)),
                Err(KeyError::Invalid)
            );
        }
    }
}
