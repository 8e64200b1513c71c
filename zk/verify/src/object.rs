//! A piece of a shared object's state, or its absence, in a shard's state.
//!
//! Bytes: object (32), key (length u16, then the key), value (0, or 1, length u32 and the value),
//! and to the end the object trie's proof in its own encoding (smt-trie-proof).

use crate::path_error::PathError;
use crate::read::{Malformed, Rest, hash};
use crate::shard::State;
use alloc::vec::Vec;
use smt_trie_proof::{Proof, Root};

/// BLAKE3 derive-key context of a key in the object trie.
const KEY_CONTEXT: &str = "smt 2026-12-22 object key";
/// The same of what stands for a value.
const VALUE_CONTEXT: &str = "smt 2026-12-22 object value";

/// What a path has shown of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
#[must_use]
pub struct ObjectEntry {
    /// The object's address.
    pub object: [u8; 32],
    /// Epoch of the shard's header.
    pub epoch: u64,
    /// The key in the object's state.
    pub key: Vec<u8>,
    /// The value; none if there was none.
    pub value: Option<Vec<u8>>,
}

impl ObjectEntry {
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
