//! A prover that takes no time: it makes proofs from the development keys' secrets, which are
//! public. Everything else is the real prover's.

use crate::support::net::{Endpoint, LONG, eventually, smt};
use crate::trapdoor::Trapdoor;
use ark_bn254::{Bn254, Fr, G1Affine, G2Affine};
use ark_ec::{AffineRepr as _, CurveGroup as _};
use ark_ff::{Field as _, UniformRand as _};
use ark_groth16::Proof;
use serde_json::Value;
use smt_api::schema::{TriangleProof as Wire, TriangleProofQuery};
use smt_api::wire::HexBytes;
use smt_api::{ClientError, methods};
use smt_daemon::prove::source::Source;
use smt_proofs::{Action, Below, Circuit, Job, RoundProof, Settings, Source as _, Worker};
use smt_types::claim::{Claim, TriangleProof};
use smt_types::{Canonical as _, Digest, ShardAddress, SnapshotHeader};
use smt_zk::{Inputs, Seeded, Statement, artefacts};
use std::cell::RefCell;
use std::time::Duration;

const ROOT: ShardAddress = ShardAddress::ROOT;

pub struct Prover {
    pub source: Source,
    /// What it has proven so far.
    pub jobs: RefCell<Vec<Job>>,
    /// The secrets of the network's own key, if it has one.
    trapdoor: Option<Trapdoor>,
    /// Longest wait for a proof, which needs a few of the network's epochs.
    patience: Duration,
}

impl Prover {
    pub fn at(endpoint: &Endpoint) -> Prover {
        let source = Source::contact(endpoint.client.endpoint()).unwrap();
        let epoch = Duration::from_millis(endpoint.info().unwrap().epoch_ms.into());
        Prover { source, jobs: RefCell::default(), trapdoor: None, patience: LONG + 10 * epoch }
    }

    /// For a network whose key has these secrets.
    pub fn knowing(self, trapdoor: Trapdoor) -> Prover {
        Prover { trapdoor: Some(trapdoor), ..self }
    }

    /// A valid proof of any claim.
    fn forge(&self, triangle: ShardAddress, claim: Claim) -> TriangleProof {
        let input = self.source.key.keys.public_input(&claim).to_ark();
        let proof = self
            .trapdoor
            .map_or_else(|| self.under_development_key(triangle, input), |own| own.prove(input, 1));
        Statement { triangle, claim, inputs: Inputs::default() }.with_proof(&proof)
    }

    fn under_development_key(&self, triangle: ShardAddress, input: Fr) -> Proof<Bn254> {
        let key = self.source.key.keys.key(triangle).unwrap();
        let mut random = Seeded::new(&artefacts::INSECURE_SEED);
        let [alpha, beta, delta] = [(); 3].map(|()| Fr::rand(&mut random));
        let public = key.gamma_abc_g1[0] + key.gamma_abc_g1[1] * input;
        let c =
            (G1Affine::generator() * (Fr::ONE - alpha * beta) - public) * delta.inverse().unwrap();
        Proof { a: G1Affine::generator(), b: G2Affine::generator(), c: c.into_affine() }
    }

    /// A worker for the whole network, which proves an unchanged triangle again after `rest`.
    pub fn worker(&self, rest: Duration) -> Worker {
        Worker::new(Settings {
            tiling: self.source.origin.tiling,
            home: ROOT,
            patience: LONG,
            rest,
        })
    }

    /// Does what the newest proof round needs. Each job is checked as its circuit would check it.
    pub fn work(&self, worker: &mut Worker) -> Result<(), String> {
        loop {
            match worker.next(&self.source, Duration::ZERO).map_err(|error| error.to_string())? {
                Action::Prove(job) => {
                    let claim = match &job.circuit {
                        Circuit::Step(step) => step.check(&self.source.key.keys),
                        Circuit::Join(join) => join.check(&self.source.key.keys),
                    };
                    let proof =
                        self.forge(job.triangle, claim.map_err(|error| error.to_string())?).proof;
                    self.jobs.borrow_mut().push(Job::clone(&job));
                    worker.proved(*job, proof, Duration::ZERO);
                }
                Action::Submit(proof)
                    if self.source.submit(&proof).map_err(|error| error.to_string())? => {}
                Action::Submit(_) | Action::Wait(_) => {
                    return Err("the proof has not spread yet".to_owned());
                }
                Action::Rest => return Ok(()),
            }
        }
    }

    /// Proves the next cut, or genesis if nothing is proven, and the node accepts the proof.
    /// Returns the headers of the cut.
    pub fn prove(&self) -> Vec<SnapshotHeader> {
        if self.source.proof(ROOT, 0).unwrap().is_some() {
            return self.prove_until(0, 0);
        }
        let genesis = self.source.genesis(ROOT).unwrap();
        assert!(self.source.submit(&self.step(&genesis)).unwrap());
        genesis
    }

    /// Proves cuts until a new one has this epoch of a shard.
    pub fn prove_until(&self, shard: usize, epoch: u64) -> Vec<SnapshotHeader> {
        let (mut worker, before) = (self.worker(Duration::ZERO), self.jobs.borrow().len());
        let mut attempt = || {
            self.work(&mut worker)?;
            let newest = self.source.proof(ROOT, 0).map_err(|error| error.to_string())?;
            let headers = newest
                .filter(|_| self.jobs.borrow().len() > before)
                .ok_or("no newer cut")?
                .headers()
                .to_vec();
            if headers[shard].epoch.0 >= epoch {
                Ok(headers)
            } else {
                Err(format!("epoch {}", headers[shard].epoch))
            }
        };
        eventually("a proof that the node accepts", self.patience, || {
            attempt().inspect_err(|_| std::thread::sleep(Duration::from_millis(100)))
        })
    }

    /// A proof of a cut with these headers, whoever has signed them.
    pub fn step(&self, headers: &[SnapshotHeader]) -> RoundProof {
        let origin = &self.source.origin;
        let claim = Claim::of_headers(origin.tiling, origin.global_root, headers, true).unwrap();
        RoundProof {
            round: 0,
            proof: self.forge(ROOT, claim),
            below: Below::Headers(headers.into()),
        }
    }

    /// The file of such a proof.
    pub fn of_headers(&self, headers: &[SnapshotHeader]) -> Vec<u8> {
        self.source.origin.proof_file(&self.step(headers).proof).unwrap()
    }

    /// Submits such a proof. Returns whether it is now the node's newest.
    pub fn offer(
        &self,
        endpoint: &Endpoint,
        headers: &[SnapshotHeader],
    ) -> Result<bool, ClientError> {
        submit(endpoint, &self.step(headers).to_wire())
    }
}

pub fn submit(endpoint: &Endpoint, proof: &Wire) -> Result<bool, ClientError> {
    endpoint.client.call::<methods::SubmitTriangleProof>(proof).map(|reply| reply.accepted)
}

fn wire(headers: &[SnapshotHeader]) -> Vec<HexBytes> {
    headers.iter().map(|header| HexBytes(header.to_bytes())).collect()
}

/// Waits until the newest proof of each endpoint is that of these headers.
pub fn wait_proven<'a>(
    endpoints: impl IntoIterator<Item = &'a Endpoint>,
    headers: &[SnapshotHeader],
) {
    for endpoint in endpoints {
        eventually(&format!("the proof at {}", endpoint.node), LONG, || {
            match endpoint.client.call::<methods::GetTriangleProof>(&TriangleProofQuery {
                triangle: ROOT.into(),
                round: None,
            }) {
                Ok(newest) if newest.headers == wire(headers) => Ok(()),
                Ok(_) => Err("another proof".to_owned()),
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
        let output = smt(&["light", "--json"])
            .args(words.split(' '))
            .current_dir(&self.folder)
            .output()
            .unwrap();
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
