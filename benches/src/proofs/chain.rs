//! A network whose committees sign one cut after another, and the statements that follow.

use anyhow::{Context, Result};
use smt_genesis::keys::ReplicaSecrets;
use smt_ledger::GenesisState;
use smt_types::crypto::Field;
use smt_types::header::CertifiedHeader;
use smt_types::message::NodeId;
use smt_types::signer::RealChecker;
use smt_types::{
    Address, Amount, Bounded, Committee, Digest, Epoch, Genesis, Lamport, NetworkId, ReplicaIndex, ShardAddress,
    SnapshotHeader,
};
use smt_verify::Circuit;
use smt_zk::{Origin, Statement};

/// What keys follow from.
const SEED: u64 = 1;
const SUPPLY: Amount = Amount(1_000_000);
const START_US: u64 = 1_800_000_000_000_000;

/// Shards without ledgers: what is signed is a state's hash, whatever it is the hash of.
pub(super) struct Chain {
    origin: Origin,
    committees: Vec<Committee>,
    replicas: Vec<Vec<ReplicaSecrets>>,
    headers: Vec<SnapshotHeader>,
    newest: Option<Statement>,
}

impl Chain {
    /// A network that `circuit` is for, proven under the key with this hash.
    pub(super) fn new(circuit: &Circuit, vk_hash: Field) -> Result<Chain> {
        let replica = |shard, replica| ReplicaSecrets::development(SEED, NodeId { shard, replica });
        let replicas: Vec<Vec<ReplicaSecrets>> = ShardAddress::all(circuit.level)
            .map(|shard| (0..circuit.replicas).map(|index| replica(shard, ReplicaIndex(index))).collect())
            .collect();
        let committee =
            |replicas: &Vec<ReplicaSecrets>| Bounded::truncated(replicas.iter().map(ReplicaSecrets::public).collect());
        let genesis = Genesis::development(
            NetworkId(0x8000_0009),
            circuit.level,
            Bounded::truncated(replicas.iter().map(committee).collect()),
            Bounded::truncated(vec![(Address([7; 32]), SUPPLY)]),
        );
        let committees = genesis.check()?;
        let state = GenesisState::build(&genesis, &committees)?;
        let origin = Origin::new(&genesis, &state, vk_hash);
        Ok(Chain { origin, committees, replicas, headers: state.headers, newest: None })
    }

    /// The statement of genesis, then each time one more, for which a quorum of every shard has signed a new header.
    pub(super) fn next(&mut self) -> Result<&Statement> {
        let statement = match self.newest.take() {
            None => Statement::genesis(self.origin.clone(), self.headers.clone(), &self.committees, &RealChecker)?,
            Some(before) => {
                let shards = self.headers.iter().zip(&self.replicas).zip(&self.committees);
                let news: Vec<CertifiedHeader> =
                    shards.map(|((last, replicas), committee)| signed(last, replicas, committee.quorum())).collect();
                let next = news.iter().map(|certified| certified.header.clone()).collect();
                let old = std::mem::replace(&mut self.headers, next);
                Statement::next(self.origin.clone(), before.current, old, &news, &self.committees, &RealChecker)?
            }
        };
        Ok(self.newest.insert(statement))
    }
}

/// The header after `last`, signed by the first `quorum` replicas.
fn signed(last: &SnapshotHeader, replicas: &[ReplicaSecrets], quorum: usize) -> CertifiedHeader {
    let mut header = SnapshotHeader {
        epoch: Epoch(last.epoch.0.saturating_add(1)),
        predecessor: last.digest(),
        state: Digest(*blake3::hash(last.state.as_bytes()).as_bytes()),
        lamport: Lamport(last.lamport.0.saturating_add(1)),
        ..last.clone()
    };
    header.dense.time_us = header.dense.time_us.max(START_US).saturating_add(1);
    let signatures =
        (0u8..).zip(replicas).take(quorum).map(|(index, secrets)| header.sign(ReplicaIndex(index), secrets));
    let signatures = Bounded::truncated(signatures.collect());
    CertifiedHeader { header, changes: Default::default(), signatures }
}

/// The circuit of this name.
pub(super) fn circuit(name: &str) -> Result<&'static Circuit> {
    let known = || smt_verify::CIRCUITS.iter().map(|circuit| circuit.name).collect::<Vec<_>>().join(", ");
    let found = smt_verify::CIRCUITS.iter().find(|circuit| circuit.name == name);
    found.with_context(|| format!("no key is built in for '{name}'; there are {}", known()))
}
