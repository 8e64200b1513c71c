//! Validates a genesis, and derives from it the network's committees, initial headers and genesis
//! hash.

use crate::{LightKey, NetworkKeyError};
use rayon::iter::{IntoParallelIterator, ParallelIterator};
use smt_consensus::Network;
use smt_consensus::routes::{DISTRICT_LEVELS, Routes};
use smt_ledger::{GenesisState, LedgerError};
use smt_types::codec::Label;
use smt_types::crypto::{Field, poseidon};
use smt_types::genesis::GenesisError;
use smt_types::{Committee, Digest, Domain, Genesis, ShardAddress, hash};
use std::sync::Arc;

/// Why a genesis is invalid.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NetworkError {
    /// The structure of the genesis is invalid.
    #[error("the genesis is invalid")]
    Genesis(#[from] GenesisError),
    /// The initial state cannot be built.
    #[error("cannot build the genesis state")]
    State(#[from] LedgerError),
    /// The verifying key for the network's proofs is invalid.
    #[error("the genesis is invalid")]
    Key(#[from] NetworkKeyError),
}

/// Validates `genesis`, and returns the protocol's parameters (`Network`) and the genesis hash.
///
/// This takes about a millisecond per shard and one hash per account.
///
/// The genesis includes each replica's proof that it possesses its secret keys. In a network of
/// more than 27 shards, this function skips these proofs, because each takes a millisecond to
/// verify and an invalid proof could harm only that replica's shard. Call [`check_possession`] to
/// verify them.
///
/// # Errors
/// [`NetworkError`].
pub fn network_of(genesis: &Genesis) -> Result<(Network, Digest), NetworkError> {
    let committees = committees(genesis)?;
    let state = GenesisState::build(genesis, &committees)?;
    let genesis_hash = genesis_hash(genesis, &state)?;
    let GenesisState { headers, tree, supply, .. } = state;
    let network = Network {
        id: genesis.network,
        level: genesis.level,
        // Credits travel as in every real network, with districts of 27 shards.
        routes: Routes::STANDARD,
        committees: committees.into_iter().map(Arc::new).collect(),
        supply,
        limits: genesis.limits,
        fee_accounts: genesis.fee_accounts.to_vec(),
        genesis_headers: headers,
        genesis_tree: tree,
    };
    Ok((network, genesis_hash))
}

/// Verifies every replica's proof that it possesses its secret keys, whatever the network's size.
///
/// # Errors
/// [`NetworkError::Genesis`].
pub fn check_possession(genesis: &Genesis) -> Result<(), NetworkError> {
    Ok(build_committees(genesis, true).map(drop)?)
}

/// Validates the committees of `genesis`, and returns them in shard order. Like [`network_of`], it
/// skips the proofs of possession in a network of more than 27 shards.
///
/// # Errors
/// [`GenesisError`].
pub fn committees(genesis: &Genesis) -> Result<Vec<Committee>, GenesisError> {
    build_committees(genesis, false)
}

/// Up to 27 shards, the proofs of possession are verified even without `checks_possession`.
fn build_committees(
    genesis: &Genesis,
    checks_possession: bool,
) -> Result<Vec<Committee>, GenesisError> {
    if genesis.level <= DISTRICT_LEVELS {
        // A small network has too few committees to be worth checking in parallel.
        return genesis.check();
    }
    genesis.check_shape()?;
    let build = if checks_possession { Committee::new } else { Committee::assume_possessed };
    let shards: Vec<_> = ShardAddress::all(genesis.level).zip(genesis.committees.iter()).collect();
    let built = shards.into_par_iter().map(|(shard, keys)| {
        build(genesis.network, shard, keys.to_vec())
            .map_err(|error| GenesisError::Committee(shard, error))
    });
    built.collect()
}

/// Computes the genesis hash, which identifies the network. It covers the initial state and, if the
/// network has recursive proofs, their verifying keys.
///
/// # Errors
/// [`NetworkKeyError`] for an invalid key.
pub fn genesis_hash(genesis: &Genesis, state: &GenesisState) -> Result<Digest, NetworkKeyError> {
    let key = LightKey::of(genesis)?;
    let hash = key.map_or(state.genesis_hash, |key| state.hash_with(genesis, &key.hash));
    Ok(Digest(*hash.as_bytes()))
}

/// Returns the hash that `genesis` had as `file`, before a conversion changed its bytes. This is
/// [`Genesis::hash`] with the digest of that file.
pub(crate) fn hash_of_file(
    genesis: &Genesis,
    network: &Network,
    file: &[u8],
) -> Result<Digest, NetworkError> {
    let digest = hash::hash(Domain::GenesisFile, file.get(Label::BYTES..).unwrap_or_default());
    let (high, low) = Field::from_digest_halves(&digest);
    let [id, supply] = [network.id.0.into(), network.supply.0].map(Field::from_u64);
    let root = network.genesis_tree.root(ShardAddress::ROOT).unwrap_or(Field::ZERO);
    let key = LightKey::of(genesis)?.map_or(Field::ZERO, |key| key.hash);
    Ok(Digest(*poseidon(&[id, high, low, root, supply, key]).as_bytes()))
}
