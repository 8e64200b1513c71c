//! What the tests share: a network of real ledgers whose cuts become headers with real signatures.
#![allow(unreachable_pub, reason = "tests")]
use smt_consensus::ports::{Column, Known, Ledger, Reader};
use smt_ledger::{GenesisState, ShardLedger};
use smt_types::codec::{Bounded, Canonical};
use smt_types::credit::Credit;
use smt_types::crypto::{Field, SecretKey};
use smt_types::header::{CertifiedHeader, HeaderSignature};
use smt_types::report::SourceCount;
pub use smt_types::signer::Keys;
use smt_types::signer::RealChecker;
use smt_types::{
    Address, Amount, Committee, CutValue, DenseTime, Digest, Domain, Epoch, Genesis, Lamport, NetworkId, Payment,
    ReplicaIndex, Seq, ShardAddress, SignedPayment, SnapshotHeader, hash,
};
use smt_zk::{Origin, Statement};

#[path = "../../../consensus/ledger/tests/all/store.rs"]
mod store;

pub const NETWORK: NetworkId = NetworkId(7);

/// One shard: its ledger, what that has written, its committee's secrets, and one account with money.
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

/// The first key whose account lives in `shard`.
fn owner(shard: ShardAddress) -> SecretKey {
    let mut keys = (0..).map(|number| SecretKey::from_seed(seed(number, 0, 0xaa)));
    keys.find(|key| shard.contains(&key.public().address())).unwrap()
}

impl Network {
    /// `funds` base units in each shard.
    pub fn new(level: u8, replicas: u8, funds: u64) -> Network {
        let all = || ShardAddress::all(level);
        let mut accounts: Vec<_> = all().map(|shard| (owner(shard).public().address(), Amount(funds))).collect();
        accounts.sort();
        let committee =
            |shard: ShardAddress| keys(shard.index(), replicas, 1).iter().map(Keys::prove).collect::<Vec<_>>();
        let genesis = Genesis::development(
            NETWORK,
            level,
            Bounded::new(all().map(|shard| Bounded::new(committee(shard)).unwrap()).collect()).unwrap(),
            Bounded::new(accounts).unwrap(),
        );
        let committees = genesis.check().unwrap();
        let state = GenesisState::build(&genesis, &committees).unwrap();
        let vk_hash = Field::from_u64(0xabcdef);
        let origin = Origin::new(&genesis, &state, vk_hash);
        assert_eq!(origin.hash(), state.hash_with(&genesis, &vk_hash));
        let shards = all().zip(state.headers).map(|(shard, header)| Shard {
            ledger: ShardLedger::genesis(&genesis, shard).unwrap().0,
            rows: store::Store::default(),
            paid: Vec::new(),
            keys: keys(shard.index(), replicas, 1),
            header,
            owner: owner(shard),
        });
        Network { origin, committees, shards: shards.collect() }
    }

    /// Number 0.
    pub fn genesis(&self) -> Statement {
        Statement::genesis(self.origin.clone(), self.headers(), &self.committees, &RealChecker).unwrap()
    }

    /// The statement after `previous`, with these new headers.
    pub fn next(&self, previous: &Statement, news: &[CertifiedHeader]) -> Statement {
        let old = previous.steps.iter().map(|step| step.new.clone()).collect();
        let (origin, state) = (self.origin.clone(), previous.current.clone());
        Statement::next(origin, state, old, news, &self.committees, &RealChecker).unwrap()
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
        let payment = Payment::new(NETWORK, shard.owner.public(), Seq(shard.paid.len() as u64), payee, Amount(amount));
        let signed = payment.sign(&shard.owner);
        shard.paid.push(signed.clone());
        signed
    }

    /// The next epoch of `own`: payments (shard paid, amount) join it, and all credits in the outboxes of `sources`. The
    /// header with the signatures of the last q replicas.
    pub fn cut(&mut self, own: usize, payments: &[(usize, u64)], sources: &[usize]) -> CertifiedHeader {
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
            let mut prefix = vec![here.level()];
            prefix.extend(here.index().to_be_bytes());
            let rows = source.rows.range(Column::Outbox, &prefix, &prefix, usize::MAX);
            let list: Vec<Credit> = rows.iter().map(|(_, credit)| Credit::from_bytes(credit, 1000).unwrap()).collect();
            let cursor = usize::try_from(self.shards[own].ledger.cursor(source.header.shard).count).unwrap();
            consumed.push(SourceCount {
                source: source.header.shard,
                count: u64::try_from(list.len()).unwrap(),
                epoch: source.header.epoch,
                header: source.header.digest(),
            });
            credits.push((source.header.shard, list[cursor..].to_vec()));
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
            settled: Bounded::default(),
            consumed: Bounded::new(consumed).unwrap(),
            lamport: Lamport(last.lamport.0 + 11),
            dense: DenseTime {
                time_us: 1_770_000_000_000_000.max(last.dense.time_us) + u64::from(here.index()) + 5,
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

/// Statements 0, 1, 2, … of a network of three shards that is proven under the key with this hash.
pub fn statements(vk_hash: Field, count: usize) -> Vec<Statement> {
    let mut network = Network::new(1, 3, 1000);
    network.origin.vk_hash = vk_hash;
    let mut out = vec![network.genesis()];
    while out.len() < count {
        let certified = [network.cut(out.len() % 3, &[(1, 10)], &[]), network.cut((out.len() + 1) % 3, &[], &[])];
        out.push(network.next(out.last().unwrap(), &certified));
    }
    out
}

/// Compares a file of `circuits/vectors` with what it should hold. With `SMT_WRITE_VECTORS` set, writes it first.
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
