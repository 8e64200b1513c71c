//! The genesis state of a whole network: epoch-0 headers, the root over them, and the genesis hash.

use crate::error::LedgerError;
use crate::ledger::{ShardLedger, account_trie, genesis_accounts};
use smt_types::LogPoint;
use smt_types::crypto::Field;
use smt_types::genesis::StartState;
use smt_types::hierarchy::Tree;
use smt_types::proof::StateParts;
use smt_types::{Address, Amount, Committee, Digest, Genesis, ShardAddress, SnapshotHeader};

/// Where a network starts, as proofs and handshakes refer to it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GenesisState {
    /// The unsigned headers of epoch 0, in shard order.
    pub headers: Vec<SnapshotHeader>,
    /// The tree over their Poseidon digests.
    pub tree: Tree,
    /// Its root.
    pub global_root: Field,
    /// Sum of all balances.
    pub supply: Amount,
    /// Poseidon(network, file digest as two halves, global root, supply, hash of the verifying
    /// key).
    pub genesis_hash: Field,
}

impl GenesisState {
    /// Builds all of it, with 0 as hash of the verifying key: the form for networks whose shape has
    /// no circuit.
    ///
    /// `committees`: one per shard in shard order, as [`Genesis::check`] returns them.
    /// Cost: one hash a trie node, and about 1 ms of Poseidon a shard.
    ///
    /// # Errors
    /// [`LedgerError`] for a genesis of wrong shape and for committees that are not its shards'.
    pub fn build(genesis: &Genesis, committees: &[Committee]) -> Result<GenesisState, LedgerError> {
        genesis.check_shape()?;
        let mut headers = Vec::with_capacity(committees.len());
        // Shards begin with the same state but for their accounts. A ledger for each would have to
        // search for its built-in objects' addresses.
        let empty =
            ShardLedger::with_balances(ShardAddress::ROOT, genesis, std::iter::empty())?.0.parts();
        // Accounts ascend by address, and so by shard: one pass cuts them.
        let mut accounts = genesis.accounts.iter().copied().peekable();
        for (index, shard) in ShardAddress::all(genesis.level).enumerate() {
            let committee = committees.get(index).filter(|committee| committee.shard() == shard);
            let committee = committee.ok_or(LedgerError::Committee { index, want: shard })?;
            let own = |(address, _): &(Address, Amount)| shard.contains(address);
            let balances = std::iter::from_fn(|| accounts.next_if(own));
            let root = account_trie(shard, &genesis_accounts(balances))?.root();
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
        // One leaf a shard by the loop above (and by `check_shape` no deeper than trees go).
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

    /// The genesis hash of a network proven under the verifying key of this hash.
    #[must_use]
    pub fn hash_with(&self, genesis: &Genesis, vk_hash: &Field) -> Field {
        genesis.hash(&self.global_root, self.supply, vk_hash)
    }
}
