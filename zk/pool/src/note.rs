//! Hashes the shielded pool's notes, and encrypts them so that only their owner's [`ViewingKey`]
//! can read them.
//!
//! The pool's tree stores only a note's hash, in which a random blinding hides the owner.
//!
//! A ciphertext begins with an ephemeral X25519 public key. The amount, the blinding and an
//! `Attachment` follow, encrypted with ChaCha20-Poly1305. Each cipher key is used only once, so the
//! nonce is 0. Source: Zcash protocol specification, "In-band secret distribution (Sprout)".

use crate::keys::{PrivateAddress, ViewingKey, derive};
use chacha20poly1305::aead::Aead as _;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _, Nonce};
use curve25519_dalek::MontgomeryPoint;
use smt_pool_program::Output;
use smt_types::crypto::{Field, poseidon};
use smt_types::{Amount, codec};

/// Extra bytes that are encrypted along with a note. For the payee's note they are the memo, padded
/// with zeros. For the payer's change they are the payee's address.
pub(crate) type Attachment = [u8; 64];

/// An amount of money in the pool, with its owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Note {
    pub(crate) owner: Field,
    pub(crate) blinding: Field,
    pub(crate) amount: Amount,
}

impl Note {
    /// Returns the hash of the owner and the blinding, which can be published without revealing the
    /// owner.
    pub(crate) fn hidden_owner(&self) -> Field {
        poseidon(&[self.owner, self.blinding])
    }

    pub(crate) fn hash(&self) -> Field {
        leaf(self.hidden_owner(), self.amount)
    }

    /// Returns the value that is published when this note is spent. `position` is the note's index
    /// in the pool's tree.
    pub(crate) fn nullifier(&self, key: &ViewingKey, position: u64) -> Field {
        poseidon(&[key.element, self.hash(), Field::from_u64(position)])
    }

    /// Derives the payee's note for a transfer whose change note is `self`. The payer's viewing key
    /// can repeat this derivation later, and so verify who was paid.
    pub(crate) fn payment(&self, payee: &PrivateAddress, amount: Amount) -> Note {
        let blinding = derive("smt 2026-12-28 pool payment blinding", self.blinding.as_bytes());
        Note { owner: payee.owner, blinding, amount }
    }

    /// Encrypts the note and its attachment to the address `to`. `secret` is the ephemeral secret
    /// key, which must be random and new for each call.
    pub(crate) fn encrypt(
        &self,
        to: &PrivateAddress,
        attachment: &Attachment,
        secret: [u8; 32],
    ) -> Output {
        let ephemeral = MontgomeryPoint::mul_base_clamped(secret);
        let plain = codec::to_bytes(&(self.amount, self.blinding, attachment));
        let sealed = cipher(to.encryption.mul_clamped(secret), ephemeral, to)
            .encrypt(&Nonce::default(), &*plain);
        let ciphertext =
            [ephemeral.0.to_vec(), sealed.expect("a note is not too long to encrypt")].concat();
        Output {
            note: *self.hash().as_bytes(),
            ciphertext: ciphertext.try_into().expect("all parts have fixed lengths"),
        }
    }

    /// Decrypts an output of a transfer. Returns `None` if the note belongs to another account, or
    /// if the plaintext does not match the note's hash in the tree.
    pub(crate) fn decrypt(output: &Output, key: &ViewingKey) -> Option<(Note, Attachment)> {
        let (ephemeral, sealed) = output.ciphertext.split_first_chunk()?;
        let (ephemeral, address) = (MontgomeryPoint(*ephemeral), key.address());
        let cipher = cipher(ephemeral.mul_clamped(*key.decryption), ephemeral, &address);
        let (amount, blinding, attachment) =
            borsh::from_slice(&cipher.decrypt(&Nonce::default(), sealed).ok()?).ok()?;
        let note = Note { owner: address.owner, blinding, amount };
        (*note.hash().as_bytes() == output.note).then_some((note, attachment))
    }
}

pub(crate) fn leaf(hidden_owner: Field, amount: Amount) -> Field {
    poseidon(&[hidden_owner, Field::from_u64(amount.0)])
}

/// Creates a note's cipher. Its key is a hash of the X25519 shared secret and both public keys.
fn cipher(
    shared: MontgomeryPoint,
    ephemeral: MontgomeryPoint,
    to: &PrivateAddress,
) -> ChaCha20Poly1305 {
    let material = [shared.0, ephemeral.0, to.encryption.0];
    ChaCha20Poly1305::new(
        &blake3::derive_key("smt 2026-12-28 pool note key", material.as_flattened()).into(),
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::keys::SpendingKey;

    #[test]
    fn only_the_owner_opens_a_note_and_only_the_one_in_the_tree() {
        let [owner, other] = [1, 2].map(|seed| SpendingKey::from_seed(&[seed; 32]).viewing_key());
        let note = Note {
            owner: owner.address().owner,
            blinding: Field::from_u64(7),
            amount: Amount(500),
        };
        let output = note.encrypt(&owner.address(), &[3; 64], [4; 32]);
        assert_eq!(Note::decrypt(&output, &owner), Some((note, [3; 64])));
        assert_eq!(Note::decrypt(&output, &other), None);
        for real in
            [Note { amount: Amount(1), ..note }, Note { owner: other.address().owner, ..note }]
        {
            assert_eq!(
                Note::decrypt(&Output { note: *real.hash().as_bytes(), ..output.clone() }, &owner),
                None
            );
        }
    }
}
