//! Verifies a value in a shared object's state, or the value's absence, for the light client.
//!
//! This is the last part of a [path](crate::path).
//!
//! The bytes are, in this order:
//!
//! - the object's address (32);
//! - the key (length u16, then the key);
//! - the byte 0 if the value is absent, and otherwise the byte 1, a length (u32) and the value;
//! - in all remaining bytes, the proof in the object trie, in the encoding of smt-trie-proof.

use crate::path_error::PathError;
use crate::read::{Malformed, Rest, hash};
use crate::shard::State;
use alloc::vec::Vec;
use smt_trie_proof::{Proof, Root};

const KEY_CONTEXT: &str = "smt 2026-12-22 object key";
const VALUE_CONTEXT: &str = "smt 2026-12-22 object value";

/// One entry of a shared object's state, as a verified path proves it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct ObjectEntry {
    /// The object's address.
    pub object: [u8; 32],
    /// The epoch of the shard's header that the path goes through.
    pub epoch: u64,
    /// The key in the object's state.
    pub key: Vec<u8>,
    /// The value, or `None` if the object has no value under this key.
    pub value: Option<Vec<u8>>,
}

impl ObjectEntry {
    /// Decodes an object's address, a key and the claimed value from `rest`, and verifies their
    /// proof against the shard's `state`. The trie maps the hash of the address and the key to the
    /// hash of the value.
    pub(crate) fn verify(state: &State, mut rest: Rest<'_>) -> Result<ObjectEntry, PathError> {
        let object: [u8; 32] = rest.array()?;
        if !state.contains(&object) {
            return Err(PathError::Shard);
        }
        let length = usize::from(rest.u16()?);
        let key = rest.take(length)?;
        let value = match rest.u8()? {
            0 => None,
            1 => {
                let length =
                    usize::try_from(rest.u32()?).map_err(|_| Malformed("it ends early"))?;
                Some(rest.take(length)?)
            }
            _ => return Err(Malformed("a value is there or not").into()),
        };
        let proof = Proof::decode(rest.0).map_err(|_| Malformed("no trie proof"))?;
        // The object trie holds no balances, so its sum is 0.
        let root = Root { hash: state.objects, sum: 0 };
        let shown = proof
            .verify(&root, &hash(KEY_CONTEXT, &[&object, key]))
            .map_err(|_| PathError::Trie)?;
        if shown.value()
            != value.map(|value| hash(VALUE_CONTEXT, &[value])).as_ref().map(|digest| &digest[..])
        {
            return Err(PathError::Trie);
        }
        Ok(ObjectEntry {
            object,
            epoch: state.header.epoch,
            key: key.to_vec(),
            value: value.map(<[u8]>::to_vec),
        })
    }
}
