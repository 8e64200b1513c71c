//! Computes the initial state of a whole network from its genesis: each shard's header of epoch 0,
//! the Merkle root over these headers, and the genesis hash.

use crate::error::LedgerError;
use crate::ledger::{ShardLedger, account_trie, genesis_accounts};
use smt_types::LogPoint;
use smt_types::crypto::Field;
use smt_types::genesis::StartState;
use smt_types::hierarchy::Tree;
use smt_types::proof::StateParts;
use smt_types::{Address, Amount, Committee, Digest, Genesis, ShardAddress, SnapshotHeader};

/// The initial state of a network, which proofs and handshakes refer to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GenesisState {
    /// The unsigned headers of epoch 0, in shard order.
    pub headers: Vec<SnapshotHeader>,
    /// The tree over the headers' Poseidon digests.
    pub tree: Tree,
    /// The root of `tree`.
    pub global_root: Field,
    /// Sum of all balances.
    pub supply: Amount,
    /// The Poseidon hash of the network's id, the two halves of the genesis file's digest,
    /// `global_root`, `supply`, and the hash of the verifying key for the network's recursive
    /// proofs.
    pub genesis_hash: Field,
}

impl GenesisState {
    /// Builds the genesis state. Its genesis hash uses 0 as the hash of the verifying key, which is
    /// correct only for a network that the proof circuits do not support. For other networks, use
    /// `hash_with`.
    ///
    /// `committees` has one committee per shard in shard order, as [`Genesis::check`] returns them.
    ///
    /// Cost: one hash per trie node, and about 1 ms of Poseidon per shard.
    ///
    /// # Errors
    /// [`LedgerError`] if the genesis is malformed, or if the committees do not match its shards.
    pub fn build(genesis: &Genesis, committees: &[Committee]) -> Result<GenesisState, LedgerError> {
        genesis.check_shape()?;
        let mut headers = Vec::with_capacity(committees.len());
        // All shards start with the same state apart from their accounts, so one empty ledger
        // serves as the template. A ledger per shard would be slow, because each new ledger has to
        // search for addresses in its shard for the built-in objects.
        let empty =
            ShardLedger::with_balances(ShardAddress::ROOT, genesis, std::iter::empty())?.0.parts();
        // The accounts are sorted by address and therefore by shard, so one pass splits them among
        // the shards.
        let mut accounts = genesis.accounts.iter().copied().peekable();
        for (index, shard) in ShardAddress::all(genesis.level).enumerate() {
            let committee = committees.get(index).filter(|committee| committee.shard() == shard);
            let committee = committee.ok_or(LedgerError::Committee { index, want: shard })?;
            let own = |(address, _): &(Address, Amount)| shard.contains(address);
            let balances = std::iter::from_fn(|| accounts.next_if(own));
            let root = account_trie(shard, &genesis_accounts(balances))?.root();
            // A genesis that continues a stopped network records each shard's start state itself.
            let parts = match genesis.start_of(shard) {
                Some(StartState { accounts, supply, objects, position }) => StateParts {
                    accounts,
                    supply,
                    objects,
                    log: LogPoint { position, ..empty.log },
                    ..empty
                },
                None => {
                    StateParts { accounts: Digest(root.hash), supply: Amount(root.sum), ..empty }
                }
            };
            let header = SnapshotHeader::genesis(committee, parts.digest(), parts.supply);
            headers.push(SnapshotHeader { rules: genesis.rules, ..header });
        }
        let level = genesis.level;
        // This error cannot occur: the loop above makes one leaf per shard, and `check_shape` has
        // limited the depth to what a tree supports.
        let wrong = || LedgerError::Committee { index: committees.len(), want: ShardAddress::ROOT };
        let leaves: Vec<Field> = headers.iter().map(SnapshotHeader::poseidon).collect();
        let tree = Tree::new(level, &leaves).ok_or_else(wrong)?;
        let global_root = tree.root(ShardAddress::ROOT).ok_or_else(wrong)?;
        let supply = genesis.supply()?;
        let mut state =
            GenesisState { headers, tree, global_root, supply, genesis_hash: Field::ZERO };
        state.genesis_hash = state.hash_with(genesis, &Field::ZERO);
        Ok(state)
    }

    /// Returns the genesis hash of a network whose proofs use the verifying key with the hash
    /// `vk_hash`.
    #[must_use]
    pub fn hash_with(&self, genesis: &Genesis, vk_hash: &Field) -> Field {
        genesis.hash(&self.global_root, self.supply, vk_hash)
    }
}
