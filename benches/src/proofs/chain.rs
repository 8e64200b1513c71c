//! A network whose committees sign one cut after another, and the steps that prove them.

use anyhow::{Context, Result, ensure};
use smt_genesis::NetworkKey;
use smt_genesis::keys::ReplicaSecrets;
use smt_ledger::GenesisState;
use smt_types::claim::{Tiling, TriangleProof};
use smt_types::message::NodeId;
use smt_types::{
    Address, Amount, Bounded, Committee, Digest, Epoch, Genesis, Lamport, NetworkId, ReplicaIndex,
    ShardAddress, SnapshotHeader,
};
use smt_zk::{Keys, Origin, Step, Update};
use std::collections::BTreeMap;

/// What keys follow from.
const SEED: u64 = 1;
const SUPPLY: Amount = Amount(1_000_000);
const START_US: u64 = 1_800_000_000_000_000;

/// Shards without ledgers: what is signed is a state's hash, whatever it is the hash of.
pub(super) struct Chain {
    pub(super) keys: Keys,
    pub(super) origin: Origin,
    shards: Vec<Shard>,
    newest: BTreeMap<ShardAddress, TriangleProof>,
}

struct Shard {
    committee: Committee,
    replicas: Vec<ReplicaSecrets>,
    header: SnapshotHeader,
}

impl Chain {
    /// A development network of this shape.
    pub(super) fn new(tiling: Tiling) -> Result<Chain> {
        let replica = |shard, replica| ReplicaSecrets::development(SEED, NodeId { shard, replica });
        let replicas: Vec<Vec<ReplicaSecrets>> = ShardAddress::all(tiling.level())
            .map(|shard| {
                (0..)
                    .take(tiling.replicas())
                    .map(|index| replica(shard, ReplicaIndex(index)))
                    .collect()
            })
            .collect();
        let committee = |replicas: &Vec<ReplicaSecrets>| {
            Bounded::truncated(replicas.iter().map(ReplicaSecrets::public).collect())
        };
        let genesis = Genesis::development(
            NetworkId(0x8000_0009),
            tiling.level(),
            Bounded::truncated(replicas.iter().map(committee).collect()),
            Bounded::truncated(vec![(Address([7; 32]), SUPPLY)]),
        );
        let committees = genesis.check()?;
        let state = GenesisState::build(&genesis, &committees)?;
        let keys = NetworkKey::of(&genesis)?.context("no key is built in for this network")?.keys;
        let origin = Origin::new(&genesis, &state, &keys);
        let shards = committees.into_iter().zip(replicas).zip(state.headers);
        let shards = shards
            .map(|((committee, replicas), header)| Shard { committee, replicas, header })
            .collect();
        Ok(Chain { keys, origin, shards, newest: BTreeMap::new() })
    }

    /// The next step of a triangle, for which each of its shards signs a new header.
    /// [`Chain::accept`] its proof before the next call.
    pub(super) fn step(&mut self, triangle: ShardAddress) -> Result<Step> {
        let shards = self
            .shards
            .get_mut(self.keys.tiling().indices(triangle))
            .context("no such triangle")?;
        let old = shards.iter().map(|shard| shard.header.clone()).collect();
        let updates = shards.iter_mut().map(Shard::cut).collect::<Result<_>>()?;
        Ok(Step { triangle, previous: self.newest.remove(&triangle), old, updates, balanced: true })
    }

    /// Keeps a proof as the predecessor of the next one. A light client checks those of the whole
    /// network.
    pub(super) fn accept(&mut self, proof: TriangleProof) -> Result<()> {
        if proof.triangle == ShardAddress::ROOT {
            let file = self.origin.proof_file(&proof).context("the sums of a proof are false")?;
            let verified = smt_verify::verify_development(&file, self.origin.hash().as_bytes());
            ensure!(verified.is_ok(), "a proof does not verify: {verified:?}");
        }
        self.newest.insert(proof.triangle, proof);
        Ok(())
    }
}

impl Shard {
    /// Signs the next header. It has exchanged money with every sibling triangle, since what does
    /// not change costs the prover less.
    fn cut(&mut self) -> Result<Update> {
        let header = &mut self.header;
        header.predecessor = header.digest();
        header.epoch = Epoch(header.epoch.0.saturating_add(1));
        header.state = Digest(*blake3::hash(header.state.as_bytes()).as_bytes());
        header.lamport = Lamport(header.lamport.0.saturating_add(1));
        header.dense.time_us = header.dense.time_us.max(START_US).saturating_add(1);
        for entry in header.levels.levels.iter_mut().flatten() {
            entry.sent = entry.sent.checked_add(SUPPLY.0.into()).context("too much was sent")?;
            entry.received = entry.sent;
        }
        let signers = (0u8..).zip(&self.replicas).take(self.committee.quorum());
        let signatures =
            signers.map(|(index, secrets)| header.sign(ReplicaIndex(index), secrets)).collect();
        Ok(Update { header: header.clone(), signatures, committee: self.committee.clone() })
    }
}

/// The network that a circuit is measured with: `shards`, or as many as one proof of this circuit
/// covers.
pub(super) fn tiling(circuit: &str, shards: Option<u32>) -> Result<Tiling> {
    let is_top = |tiling: &Tiling| match tiling.step_level() {
        0 => smt_verify::step_circuit(tiling.replicas()).is_some_and(|step| step.name == circuit),
        1 => circuit == smt_verify::JOIN.name,
        _ => false,
    };
    let largest_first = (0..=ShardAddress::MAX_LEVEL).rev();
    let levels = largest_first
        .filter(|level| shards.is_none_or(|shards| shards == ShardAddress::count(*level)));
    let mut tilings =
        levels.flat_map(|level| [3, 4, 9].map(|replicas| Tiling::new(level, replicas))).flatten();
    tilings.find(is_top).with_context(|| {
        let known: Vec<_> = smt_verify::CIRCUITS.iter().map(|circuit| circuit.name).collect();
        match shards.filter(|_| known.contains(&circuit)) {
            Some(shards) => {
                format!("one proof of '{circuit}' does not cover a network of {shards} shards")
            }
            None => format!("no key is built in for '{circuit}'; there are {}", known.join(", ")),
        }
    })
}
