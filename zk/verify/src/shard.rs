//! Verifies the part that all of the light client's Merkle proofs have in common. It leads from the
//! proven root of a global cut to a shard's header, and from there to the roots of the shard's
//! state.

use crate::header::Header;
use crate::path_error::PathError;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, hash};
use ark_bn254::Fr;
use smt_trie_proof::{HistoryRoot, leading_trits};

const STATE_CONTEXT: &str = "smt 2026-11-20 shard state";
const HISTORY_CONTEXT: &str = "smt 2026-11-20 history root";
/// The number of trits that [`leading_trits`] returns.
const LEADING: u32 = 40;

/// Returns the commitment to a shard's history, its Merkle log of epochs, that goes into the
/// shard's state root.
pub(crate) fn history_commitment(root: &HistoryRoot) -> [u8; 32] {
    hash(HISTORY_CONTEXT, &[&root.size.to_le_bytes(), &root.hash])
}

/// The roots of a shard's state, verified against a proven global root.
pub(crate) struct State {
    pub(crate) header: Header,
    pub(crate) accounts: [u8; 32],
    pub(crate) history: [u8; 32],
    pub(crate) objects: [u8; 32],
}

impl State {
    /// Decodes a header and its state's roots, and verifies them against `global_root`.
    pub(crate) fn open(
        rest: &mut Rest<'_>,
        global_root: &[u8; 32],
        poseidon: &mut Poseidon,
    ) -> Result<State, PathError> {
        let header = Header::read(rest)?;
        if root_from_leaf(header.leaf(poseidon), header.level, header.index, rest, poseidon)?
            != element(global_root)?
        {
            return Err(PathError::Root);
        }
        let accounts: [u8; 32] = rest.array()?;
        // `links` holds the roots of the outbox and the cursors, and `log` identifies the last log
        // entry. Both are needed only to recompute the state root.
        let links = rest.take(2 * 32)?;
        let history: [u8; 32] = rest.array()?;
        let objects: [u8; 32] = rest.array()?;
        let log = rest.take(8 + 32)?;
        let supply = header.supply.to_le_bytes();
        if hash(STATE_CONTEXT, &[&accounts, &supply, links, &history, &objects, log])
            != header.state
        {
            return Err(PathError::State);
        }
        Ok(State { header, accounts, history, objects })
    }

    /// Returns whether an address belongs to this shard, which is the case if its first `level`
    /// trits spell the shard's index.
    pub(crate) fn contains(&self, address: &[u8; 32]) -> bool {
        leading_trits(address) / 3u64.pow(LEADING - u32::from(self.header.level))
            == u64::from(self.header.index)
    }
}

fn root_from_leaf(
    leaf: Fr,
    level: u8,
    mut index: u32,
    rest: &mut Rest<'_>,
    poseidon: &mut Poseidon,
) -> Result<Fr, Malformed> {
    let mut node = leaf;
    for _ in 0..level {
        let [first, second] = [element(&rest.array()?)?, element(&rest.array()?)?];
        node = match index % 3 {
            0 => poseidon.hash(&[node, first, second]),
            1 => poseidon.hash(&[first, node, second]),
            _ => poseidon.hash(&[first, second, node]),
        };
        index /= 3;
    }
    Ok(node)
}
