//! What a network's proofs go back to, and the proof file that light clients read.

use crate::keys::Keys;
use smt_ledger::GenesisState;
use smt_types::claim::{Tiling, TriangleProof};
use smt_types::crypto::{Field, poseidon};
use smt_types::{Amount, Digest, Genesis, NetworkId};
use smt_verify::{Opening, ProofFile, State};

/// What genesis fixes: the genesis hash opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Origin {
    /// The network.
    pub network: NetworkId,
    /// BLAKE3 of the genesis file.
    pub file: Digest,
    /// Root over the headers of epoch 0.
    pub global_root: Field,
    /// Sum of all balances.
    pub supply: Amount,
    /// [`Keys::hash`].
    pub keys: Field,
    /// How proofs cover the network. It follows from the genesis file.
    pub tiling: Tiling,
}

impl Origin {
    /// Of a genesis and what was built from it.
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

    /// The genesis hash, equal to [`GenesisState::hash_with`] for these keys.
    #[must_use]
    pub fn hash(&self) -> Field {
        let (high, low) = Field::from_digest_halves(&self.file);
        let [network, supply] = [self.network.0.into(), self.supply.0].map(Field::from_u64);
        poseidon(&[network, high, low, self.global_root, supply, self.keys])
    }

    /// The light client's file for the proof of the whole network. The proof is not verified.
    /// `None` for a smaller triangle, and for a claim that no light client would accept.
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
            padding: smt_verify::padding(self.tiling.level(), self.tiling.span()),
        };
        Some(ProofFile { state, proof: proof.proof, opening }.to_bytes())
    }
}
