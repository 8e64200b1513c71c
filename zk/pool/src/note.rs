//! Notes, and how they reach their owners.
//!
//! A ciphertext is a new X25519 public key, then amount, blinding and attachment under
//! ChaCha20-Poly1305. The cipher's key is a hash of the shared secret and both public keys. It is
//! used once, so the nonce is 0. Source: Zcash protocol specification, "In-band secret distribution
//! (Sprout)".

use crate::keys::{PrivateAddress, ViewingKey, derive};
use chacha20poly1305::aead::Aead as _;
use chacha20poly1305::{ChaCha20Poly1305, KeyInit as _, Nonce};
use curve25519_dalek::MontgomeryPoint;
use smt_pool_program::Output;
use smt_types::crypto::{Field, poseidon};
use smt_types::{Amount, codec};

/// Travels with a note. The payee's note has the memo, padded with zeros, and the payer's change
/// has the payee's address.
pub(crate) type Attachment = [u8; 64];

/// Money in the pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Note {
    pub(crate) owner: Field,
    pub(crate) blinding: Field,
    pub(crate) amount: Amount,
}

impl Note {
    pub(crate) fn hidden_owner(&self) -> Field {
        poseidon(&[self.owner, self.blinding])
    }

    pub(crate) fn hash(&self) -> Field {
        leaf(self.hidden_owner(), self.amount)
    }

    pub(crate) fn nullifier(&self, key: &ViewingKey, position: u64) -> Field {
        poseidon(&[key.element, self.hash(), Field::from_u64(position)])
    }

    /// The payee's note in the transfer that has this note as its change. The payer's viewing key
    /// can compute it again, and so check who was paid.
    pub(crate) fn payment(&self, payee: &PrivateAddress, amount: Amount) -> Note {
        let blinding = derive("smt 2026-12-28 pool payment blinding", self.blinding.as_bytes());
        Note { owner: payee.owner, blinding, amount }
    }

    /// `secret` has to be random, and new for each call.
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

    /// `None` if it is somebody else's, or if the payer has encrypted something other than the note
    /// in the tree.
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

/// The hash of a note.
pub(crate) fn leaf(hidden_owner: Field, amount: Amount) -> Field {
    poseidon(&[hidden_owner, Field::from_u64(amount.0)])
}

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
