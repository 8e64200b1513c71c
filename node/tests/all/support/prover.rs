//! A prover that takes no time: it makes proofs from the development keys' secrets, which are public. Everything else is the real prover's.

use crate::support::net::{Endpoint, LONG, eventually, smt};
use crate::trapdoor::Trapdoor;
use ark_bn254::{Bn254, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{Field as _, UniformRand as _};
use ark_groth16::{Proof, VerifyingKey};
use ark_serialize::CanonicalDeserialize as _;
use serde_json::Value;
use smt_api::schema::{GlobalProofQuery, SubmitGlobalProof};
use smt_api::wire::HexBytes;
use smt_api::{ClientError, methods};
use smt_node::prove::source::Source;
use smt_types::hierarchy::global_root;
use smt_types::{Canonical as _, Digest, ShardAddress, SnapshotHeader};
use smt_zk::{Proven, PublicState, Seeded, artefacts};
use std::time::Duration;

pub struct Prover {
    pub source: Source,
    shards: u32,
    /// The secrets of the network's own key, if it has one.
    trapdoor: Option<Trapdoor>,
}

impl Prover {
    pub fn at(endpoint: &Endpoint) -> Prover {
        let shards = ShardAddress::count(endpoint.node.shard.level());
        Prover { source: Source::contact(endpoint.client.url()).unwrap(), shards, trapdoor: None }
    }

    /// For a network whose key has these secrets.
    pub fn knowing(self, trapdoor: Trapdoor) -> Prover {
        Prover { trapdoor: Some(trapdoor), ..self }
    }

    /// A valid proof of any state.
    fn forge(&self, state: PublicState) -> Proven {
        if let Some(trapdoor) = self.trapdoor {
            let proof = trapdoor.prove(state.hash().to_ark(), 1);
            return Proven { origin: self.source.origin.clone(), state, proof };
        }
        let key = VerifyingKey::<Bn254>::deserialize_compressed(self.source.key.bytes.as_slice()).unwrap();
        let mut random = Seeded::new(&artefacts::INSECURE_SEED);
        let [alpha, beta, delta] = [(); 3].map(|()| Fr::rand(&mut random));
        let public = key.gamma_abc_g1[0] + key.gamma_abc_g1[1] * state.hash().to_ark();
        let c = (G1Affine::generator() * (Fr::ONE - alpha * beta) - public) * delta.inverse().unwrap();
        let proof = Proof { a: G1Affine::generator(), b: G2Affine::generator(), c: c.into_affine() };
        Proven { origin: self.source.origin.clone(), state, proof }
    }

    /// Proves the next cut, and the node accepts the proof. Returns the headers of the cut.
    pub fn prove(&self) -> Vec<SnapshotHeader> {
        self.prove_until(0, 0)
    }

    /// Proves cuts until one has this epoch of a shard.
    pub fn prove_until(&self, shard: usize, epoch: u64) -> Vec<SnapshotHeader> {
        let attempt = || {
            let text = |error: anyhow::Error| format!("{error:#}");
            let statement = self.source.next().map_err(text)?.ok_or("no newer cut")?.statement;
            if !self.source.submit(&self.forge(statement.current.clone()), &statement).map_err(text)? {
                return Err("the node has a newer proof".to_owned());
            }
            let headers: Vec<_> = statement.steps.into_iter().map(|step| step.new).collect();
            if headers[shard].epoch.0 >= epoch { Ok(headers) } else { Err(format!("epoch {}", headers[shard].epoch)) }
        };
        // An attempt asks every shard twice, which is too much work to repeat at once.
        let pause = Duration::from_millis(30) * self.shards;
        eventually("a proof that the node accepts", LONG, || attempt().inspect_err(|_| std::thread::sleep(pause)))
    }

    /// A proof of a cut with these headers, whatever they are.
    pub fn of_headers(&self, headers: &[SnapshotHeader]) -> Vec<u8> {
        let origin = &self.source.origin;
        let leaves: Vec<_> = headers.iter().map(SnapshotHeader::poseidon).collect();
        let state = PublicState {
            vk_hash: origin.vk_hash,
            number: 1000,
            genesis: origin.hash(),
            global_root: global_root(headers[0].shard.level(), &leaves).unwrap(),
            supply: origin.supply,
            epoch: headers.iter().map(|header| header.epoch).min().unwrap(),
            time_us: headers.iter().map(|header| header.dense.time_us).max().unwrap(),
        };
        self.forge(state).to_bytes()
    }

    /// Submits such a proof. Returns whether it is now the node's newest.
    pub fn offer(&self, endpoint: &Endpoint, headers: &[SnapshotHeader]) -> Result<bool, ClientError> {
        let params = SubmitGlobalProof { bundle: HexBytes(self.of_headers(headers)), headers: wire(headers) };
        endpoint.client.call::<methods::SubmitGlobalProof>(&params).map(|taken| taken.newest)
    }
}

fn wire(headers: &[SnapshotHeader]) -> Vec<HexBytes> {
    headers.iter().map(|header| HexBytes(header.to_bytes())).collect()
}

/// Waits until the newest proof of each endpoint is that of these headers.
pub fn wait_proven<'a>(endpoints: impl IntoIterator<Item = &'a Endpoint>, headers: &[SnapshotHeader]) {
    for endpoint in endpoints {
        eventually(&format!("the proof at {}", endpoint.node), LONG, || {
            match endpoint.client.call::<methods::GetGlobalProof>(&GlobalProofQuery { headers: Some(true) }) {
                Ok(newest) if newest.headers == Some(wire(headers)) => Ok(()),
                Ok(newest) => Err(format!("proof {}", newest.number)),
                Err(error) => Err(error.to_string()),
            }
        });
    }
}

/// Somebody who runs `smt-node light` and keeps the files.
pub struct Reader {
    pub folder: tempfile::TempDir,
    genesis: Digest,
}

impl Reader {
    pub fn new(prover: &Prover) -> Reader {
        Reader { folder: tempfile::tempdir().unwrap(), genesis: prover.source.genesis_hash }
    }

    /// The command's JSON, or its error.
    fn light(&self, words: &str) -> Result<Value, String> {
        let output = smt(&["light", "--json"]).args(words.split(' ')).current_dir(&self.folder).output().unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        if output.status.success() { Ok(serde_json::from_str(&text).unwrap()) } else { Err(text) }
    }

    pub fn try_fetch(&self, endpoint: &Endpoint, words: &str) -> Result<Value, String> {
        self.light(&format!("fetch --rpc {} {words}", endpoint.client.url()))
    }

    pub fn fetch(&self, endpoint: &Endpoint, words: &str) {
        eventually(words, LONG, || self.try_fetch(endpoint, words));
    }

    /// Runs `verify` or `audit`.
    pub fn check(&self, words: &str) -> Result<Value, String> {
        self.light(&format!("{words} --development --genesis {}", self.genesis))
    }

    pub fn refuses(&self, words: &str, why: &str) {
        let error = self.check(words).expect_err(words);
        assert!(error.contains("proof_refused") && error.contains(why), "{words}: {error}");
    }
}
