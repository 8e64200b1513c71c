//! What the tests share: a network of real ledgers whose cuts become headers with real signatures.
#![allow(unreachable_pub, reason = "tests")]
use crate::trapdoor::Trapdoor;
use smt_consensus::ports::{Known, Ledger};
use smt_ledger::{GenesisState, ShardLedger};
use smt_types::claim::{Claim, Tiling, TriangleProof};
use smt_types::codec::Bounded;
use smt_types::crypto::SecretKey;
use smt_types::header::{CertifiedHeader, HeaderSignature};
use smt_types::hierarchy::root_over;
use smt_types::report::SourceCount;
pub use smt_types::signer::Keys;
use smt_types::{
    Address, Amount, Committee, CutValue, DenseTime, Digest, Domain, Epoch, Genesis, Lamport,
    NetworkId, Payment, ReplicaIndex, Seq, ShardAddress, SignedPayment, SnapshotHeader, hash,
};
use smt_zk::{Inputs, Origin, Statement, Step, Update};
use std::collections::BTreeMap;

#[path = "../../../consensus/ledger/tests/all/store.rs"]
mod store;

pub const NETWORK: NetworkId = NetworkId(7);

/// One shard: its ledger, what that has written, its committee's secrets, and one account with
/// money.
pub struct Shard {
    pub ledger: ShardLedger,
    pub(crate) rows: store::Store,
    /// The owner's payments.
    pub paid: Vec<SignedPayment>,
    pub keys: Vec<Keys>,
    pub header: SnapshotHeader,
    owner: SecretKey,
}

pub struct Network {
    pub origin: Origin,
    /// Keys whose secrets are known: see [`Network::trapdoor`].
    pub keys: smt_zk::Keys,
    /// The headers of epoch 0.
    pub genesis: Vec<SnapshotHeader>,
    pub committees: Vec<Committee>,
    pub shards: Vec<Shard>,
}

fn seed(shard: u32, replica: u8, purpose: u8) -> [u8; 32] {
    let mut seed = [purpose; 32];
    seed[..4].copy_from_slice(&shard.to_le_bytes());
    seed[4] = replica;
    seed
}

pub fn keys(shard: u32, replicas: u8, purpose: u8) -> Vec<Keys> {
    (0..replicas).map(|replica| Keys::of(seed(shard, replica, purpose))).collect()
}

/// For each shard, the seed of the first key whose account lives there.
fn owners(level: u8) -> BTreeMap<ShardAddress, [u8; 32]> {
    let (mut owners, mut seeds) = (BTreeMap::new(), (0..).map(|number| seed(number, 0, 0xaa)));
    while owners.len() < ShardAddress::count(level) as usize {
        let seed = seeds.next().unwrap();
        owners.entry(SecretKey::from_seed(seed).public().address().shard(level)).or_insert(seed);
    }
    owners
}

impl Network {
    /// `funds` base units in each shard.
    pub fn new(level: u8, replicas: u8, funds: u64) -> Network {
        let all = || ShardAddress::all(level);
        let owners = owners(level);
        let owner = |shard| SecretKey::from_seed(owners[&shard]);
        let mut accounts: Vec<_> =
            all().map(|shard| (owner(shard).public().address(), Amount(funds))).collect();
        accounts.sort();
        let committee = |shard: ShardAddress| {
            keys(shard.index(), replicas, 1).iter().map(Keys::prove).collect::<Vec<_>>()
        };
        let genesis = Genesis::development(
            NETWORK,
            level,
            Bounded::new(all().map(|shard| Bounded::new(committee(shard)).unwrap()).collect())
                .unwrap(),
            Bounded::new(accounts).unwrap(),
        );
        let committees = genesis.check().unwrap();
        let state = GenesisState::build(&genesis, &committees).unwrap();
        let [step, join] = [1, 2].map(|seed| Trapdoor::new(seed).bytes());
        let tiling = Tiling::new(level, replicas.into()).unwrap();
        let verifying =
            smt_zk::Keys::new(tiling, &step, tiling.has_joins().then_some(&join)).unwrap();
        let origin = Origin::new(&genesis, &state, &verifying);
        assert_eq!(origin.hash(), state.hash_with(&genesis, &verifying.hash()));
        let shards = all().zip(state.headers.clone()).map(|(shard, header)| Shard {
            ledger: ShardLedger::genesis(&genesis, shard).unwrap().0,
            rows: store::Store::default(),
            paid: Vec::new(),
            keys: keys(shard.index(), replicas, 1),
            header,
            owner: owner(shard),
        });
        Network {
            origin,
            keys: verifying,
            genesis: state.headers,
            committees,
            shards: shards.collect(),
        }
    }

    /// The secrets of the key for a triangle's proofs.
    pub fn trapdoor(&self, triangle: ShardAddress) -> Trapdoor {
        Trapdoor::new(if self.keys.tiling().is_step(triangle) { 1 } else { 2 })
    }

    /// What the light client says of a file.
    pub fn verify(&self, file: &[u8]) -> Result<smt_verify::Verified, smt_verify::Refused> {
        let key =
            smt_verify::VerifyingKey::read(&self.trapdoor(ShardAddress::ROOT).bytes()).unwrap();
        smt_verify::verify_under(
            &key,
            self.keys.hash().as_bytes(),
            file,
            self.origin.hash().as_bytes(),
        )
    }

    /// A valid proof of any claim.
    pub fn forge(&self, triangle: ShardAddress, claim: Claim) -> TriangleProof {
        let proof = self.trapdoor(triangle).prove(self.keys.public_input(&claim).to_ark(), 1);
        Statement { triangle, claim, inputs: Inputs::default() }.with_proof(&proof)
    }

    /// The global proof of the present headers.
    pub fn proof(&self) -> TriangleProof {
        self.proof_of(ShardAddress::ROOT)
    }

    /// The proof of a triangle's present headers.
    pub fn proof_of(&self, triangle: ShardAddress) -> TriangleProof {
        let tiling = self.keys.tiling();
        let claim = if tiling.is_step(triangle) {
            let origin = root_over(&self.genesis[tiling.indices(triangle)]).unwrap();
            Claim::of_headers(tiling, origin, &self.headers()[tiling.indices(triangle)], true)
        } else {
            Claim::join(
                [0, 1, 2].map(|trit| self.proof_of(triangle.child(trit).unwrap()).claim).each_ref(),
            )
        };
        self.forge(triangle, claim.unwrap())
    }

    /// The `Step` of each triangle from genesis to the present headers.
    pub fn first_steps(&self) -> Vec<Step> {
        let tiling = self.keys.tiling();
        let first =
            |triangle| self.step(triangle, None, self.genesis[tiling.indices(triangle)].to_vec());
        ShardAddress::all(tiling.step_level()).map(first).collect()
    }

    /// The `Step` from the end of a true one to the present headers.
    pub fn step_after(&self, before: &Step) -> Step {
        let previous = self.forge(before.triangle, before.check(&self.keys).unwrap());
        self.step(before.triangle, Some(previous), before.headers())
    }

    fn step(
        &self,
        triangle: ShardAddress,
        previous: Option<TriangleProof>,
        old: Vec<SnapshotHeader>,
    ) -> Step {
        let pairs = old.iter().zip(&self.shards[self.keys.tiling().indices(triangle)]);
        let changed = pairs.filter(|(old, shard)| **old != shard.header);
        let updates = changed.map(|(_, shard)| self.update(shard.header.clone())).collect();
        Step { triangle, previous, old, updates, balanced: true }
    }

    /// Any header, signed by its shard's present committee.
    pub fn update(&self, header: SnapshotHeader) -> Update {
        let shard = header.shard.index() as usize;
        let committee = self.committees[shard].clone();
        Update {
            signatures: sign(&header, &committee, &self.shards[shard].keys),
            header,
            committee,
        }
    }

    pub fn headers(&self) -> Vec<SnapshotHeader> {
        self.shards.iter().map(|shard| shard.header.clone()).collect()
    }

    pub fn owner(&self, shard: usize) -> Address {
        self.shards[shard].owner.public().address()
    }

    /// Signed by the owner of a shard's account.
    pub fn sign(&self, shard: usize, payment: Payment) -> SignedPayment {
        payment.sign(&self.shards[shard].owner)
    }

    fn payment(&mut self, payer: usize, payee: Address, amount: u64) -> SignedPayment {
        let shard = &mut self.shards[payer];
        let payment = Payment::new(
            NETWORK,
            shard.owner.public(),
            Seq(shard.paid.len() as u64),
            payee,
            Amount(amount),
        );
        let signed = payment.sign(&shard.owner);
        shard.paid.push(signed.clone());
        signed
    }

    /// The next epoch of `own`: payments (shard paid, amount) join it, and all credits in the
    /// outboxes of `sources`. The header with the signatures of the last q replicas.
    pub fn cut(
        &mut self,
        own: usize,
        payments: &[(usize, u64)],
        sources: &[usize],
    ) -> CertifiedHeader {
        let payments: Vec<SignedPayment> = payments
            .iter()
            .map(|(payee, amount)| {
                let payee = self.owner(*payee);
                self.payment(own, payee, *amount)
            })
            .collect();
        let here = self.shards[own].header.shard;
        let (mut consumed, mut credits) = (Vec::new(), Vec::new());
        for source in sources {
            let source = &self.shards[*source];
            let with = |number| {
                smt_consensus::stored::parcel(
                    &source.rows,
                    smt_consensus::stored::OUTBOX,
                    here,
                    number,
                )
            };
            let first = with(self.shards[own].ledger.cursor(source.header.shard).count);
            let parcels: Vec<_> =
                std::iter::successors(first, |parcel| with(parcel.after().count)).collect();
            consumed.push(SourceCount {
                source: source.header.shard,
                count: source.ledger.outbox(here).count,
                epoch: source.header.epoch,
                chain: source.ledger.outbox(here).chain,
            });
            credits.push((source.header.shard, parcels));
        }
        let shard = &mut self.shards[own];
        let last = shard.header.clone();
        let value = CutValue {
            network: NETWORK,
            shard: here,
            epoch: Epoch(last.epoch.0 + 1),
            base: Digest::ZERO,
            bits: Bounded::default(),
            voids: Bounded::default(),
            consumed: Bounded::new(consumed).unwrap(),
            lamport: Lamport(last.lamport.0 + 11),
            dense: DenseTime {
                time_us: 1_770_000_000_000_000.max(last.dense.time_us)
                    + u64::from(here.index())
                    + 5,
                shard: here.index(),
                replica: 1,
                counter: 40 - u32::try_from(last.epoch.0).unwrap(),
            },
            log: Default::default(),
            announced: None,
        };
        let known: Vec<Known<'_>> = payments.iter().map(Known::from).collect();
        let mut writes = Vec::new();
        let (_, snapshot) = shard.ledger.decide(&value, &known, &credits, &mut writes).unwrap();
        shard.rows.write(writes);
        shard.header = SnapshotHeader {
            epoch: value.epoch,
            predecessor: last.digest(),
            state: snapshot.state,
            supply: snapshot.supply,
            vector: hash::hash_of(Domain::Vector, &(last.vector, value.digest())),
            lamport: value.lamport,
            dense: value.dense,
            levels: snapshot.levels,
            links: snapshot.changes.digest(),
            ..last
        };
        let committee = &self.committees[own];
        let signatures = sign(&shard.header, committee, &shard.keys);
        CertifiedHeader {
            header: shard.header.clone(),
            changes: snapshot.changes,
            signatures: Bounded::new(signatures).unwrap(),
        }
    }
}

/// Signatures of the last q replicas.
pub fn sign(header: &SnapshotHeader, committee: &Committee, keys: &[Keys]) -> Vec<HeaderSignature> {
    let first = committee.size() - committee.quorum();
    let signers = keys.iter().enumerate().skip(first);
    signers.map(|(i, keys)| header.sign(ReplicaIndex(u8::try_from(i).unwrap()), keys)).collect()
}

/// Compares a file of `circuits/vectors` with what it should hold. With `SMT_WRITE_VECTORS` set,
/// writes it first.
pub fn check_vectors(name: &str, text: &str) {
    let file = format!("{}/../circuits/vectors/{name}", env!("CARGO_MANIFEST_DIR"));
    if std::env::var_os("SMT_WRITE_VECTORS").is_some() {
        std::fs::write(&file, text).unwrap();
    }
    let kept = std::fs::read_to_string(&file).unwrap();
    for (line, (kept, want)) in (1..).zip(kept.lines().zip(text.lines())) {
        assert!(kept == want, "{name}, line {line}: {want:.200}…");
    }
    assert!(kept == text, "{name} has another number of vectors");
}
