//! Writes the [`ProofFile`], with which a light client verifies the state of the whole network.
//!
//! The client knows only the genesis hash. So besides the state and its proof, the file has the
//! other values that the client needs to recompute this hash.

use crate::keys::Keys;
use smt_ledger::GenesisState;
use smt_types::claim::{Tiling, TriangleProof};
use smt_types::crypto::{Field, poseidon};
use smt_types::{Amount, Digest, Genesis, NetworkId};
use smt_verify::{Opening, ProofFile, State};

/// The values that genesis fixes, from which the genesis hash is computed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The network's id.
    pub network: NetworkId,
    /// The BLAKE3 hash of the genesis file.
    pub file: Digest,
    /// The Merkle root over the headers of epoch 0.
    pub global_root: Field,
    /// The sum of all balances at genesis.
    pub supply: Amount,
    /// The hash of the network's verifying keys, from [`Keys::hash`].
    pub keys: Field,
    /// The assignment of circuits to triangles, which follows from the genesis file.
    pub tiling: Tiling,
}

impl Origin {
    /// Collects the values from a genesis file, the initial state built from it, and the network's
    /// keys.
    #[must_use]
    pub fn new(genesis: &Genesis, state: &GenesisState, keys: &Keys) -> Origin {
        Origin {
            network: genesis.network,
            file: genesis.file_digest(),
            global_root: state.global_root,
            supply: state.supply,
            keys: keys.hash(),
            tiling: keys.tiling(),
        }
    }

    /// Computes the genesis hash, which equals [`GenesisState::hash_with`] for these keys.
    #[must_use]
    pub fn hash(&self) -> Field {
        let (high, low) = Field::from_digest_halves(&self.file);
        let [network, supply] = [self.network.0.into(), self.supply.0].map(Field::from_u64);
        poseidon(&[network, high, low, self.global_root, supply, self.keys])
    }

    /// Encodes a proof of the whole network as a file for light clients, without verifying it.
    /// Returns `None` if the proof covers a smaller triangle, or if no light client would accept
    /// its claim.
    #[must_use]
    pub fn proof_file(&self, proof: &TriangleProof) -> Option<Vec<u8>> {
        let claim = &proof.claim;
        if !claim.is_global(&self.global_root, self.supply) {
            return None;
        }
        let state = State {
            keys: *self.keys.as_bytes(),
            genesis: *self.hash().as_bytes(),
            global_root: *claim.root.as_bytes(),
            supply: self.supply.0,
            epochs: claim.epochs,
            oldest_us: claim.oldest_us,
        };
        let opening = Opening {
            network: self.network.0,
            file: self.file.0,
            global_root: *self.global_root.as_bytes(),
            // If the network has fewer shards (3^level) than a `Step` has room for (3^span), this
            // tells the client which empty subtrees the circuit adds to the Merkle tree.
            padding: smt_verify::padding(self.tiling.level(), self.tiling.span()),
        };
        Some(ProofFile { state, proof: proof.proof, opening }.to_bytes())
    }
}
