//! From a genesis to the network that every replica computes from it.

use crate::{NetworkKey, NetworkKeyError};
use smt_consensus::Network;
use smt_ledger::{GenesisState, LedgerError};
use smt_types::genesis::GenesisError;
use smt_types::{Digest, Genesis};
use std::sync::Arc;

/// Why a genesis is invalid.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NetworkError {
    /// Its structure is invalid.
    #[error("the genesis is invalid")]
    Genesis(#[from] GenesisError),
    /// Its state cannot be built.
    #[error("cannot build the genesis state")]
    State(#[from] LedgerError),
    /// The key for its proofs.
    #[error("the genesis is invalid")]
    Key(#[from] NetworkKeyError),
}

/// The network and the genesis hash, computed from the genesis.
///
/// Takes about a millisecond per replica and one hash per account.
///
/// # Errors
/// [`NetworkError`].
pub fn network_of(genesis: &Genesis) -> Result<(Network, Digest), NetworkError> {
    let committees = genesis.check()?;
    let state = GenesisState::build(genesis, &committees)?;
    let genesis_hash = genesis_hash(genesis, &state)?;
    let GenesisState { headers, supply, .. } = state;
    let network = Network {
        id: genesis.network,
        level: genesis.level,
        committees: committees.into_iter().map(Arc::new).collect(),
        supply,
        limits: genesis.limits,
        fee_accounts: genesis.fee_accounts.to_vec(),
        genesis_headers: headers,
    };
    Ok((network, genesis_hash))
}

/// The genesis hash. It covers the initial state and the verifying key for proofs.
///
/// # Errors
/// [`NetworkKeyError`] for an invalid key.
pub fn genesis_hash(genesis: &Genesis, state: &GenesisState) -> Result<Digest, NetworkKeyError> {
    let key = NetworkKey::of(genesis)?;
    let hash = key.map_or(state.genesis_hash, |key| state.hash_with(genesis, &key.vk_hash));
    Ok(Digest(*hash.as_bytes()))
}
