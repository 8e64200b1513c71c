//! The circuit, its keys, and proofs. The constraints are built in, so a wallet needs neither
//! circom nor Node.

use crate::draft::Draft;
use ark_bn254::Bn254;
use ark_groth16::{Proof, ProvingKey};
use ark_serialize::CanonicalDeserialize as _;
use smt_object::zk::groth16::{Key, g1_bytes, g2_bytes};
use smt_pool_program::{DEPTH, Transfer};
use smt_types::NetworkKind;
use smt_types::crypto::Field;
use smt_verify::KeyError;
use smt_zk::{Inputs, R1cs, artefacts, ceremony, compressed, recursion, solo};
use std::path::{Path, PathBuf};

/// The circuit's name for `scripts/generate circuits` and `smt-node zk`.
pub const CIRCUIT: &str = "transfer-16";

/// How many inputs it has: two paths with four for each level, and twelve others.
const INPUTS: usize = 2 * 4 * DEPTH + 12;

/// Proves transfers.
pub struct Prover(smt_zk::Prover);

/// What a pool checks proofs with. Whoever knows the secrets behind it can empty the pool.
#[derive(Clone, Debug, PartialEq)]
pub struct VerifyingKey {
    pub(crate) points: ark_groth16::VerifyingKey<Bn254>,
    bytes: Vec<u8>,
}

impl Eq for VerifyingKey {}

/// Why there is no key or no proof.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProverError {
    /// The file of a proving key cannot be used.
    #[error("{} is missing, damaged, or no proving key", .0.display())]
    KeyFile(PathBuf),
    /// A verifying key is malformed, or lets anybody forge proofs.
    #[error("the pool's verifying key is refused: {0}")]
    Key(#[from] KeyError),
    /// A key that too few people have made for this kind of network.
    #[error("the pool's key is {0}, so this kind of network refuses it")]
    WeakKey(&'static str),
    /// A new key could not be made or written.
    #[error("cannot make a key")]
    Setup(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The prover has failed.
    #[error(transparent)]
    Prove(#[from] smt_zk::ProveError),
    /// The proving key makes false proofs.
    #[error("the proving key is not that of the pool's circuit, or has been tampered with")]
    FalseProof,
}

impl Prover {
    /// With the development key, under which **anybody can forge proofs**. Deriving it takes about
    /// as long as two proofs.
    ///
    /// # Errors
    /// [`ProverError::Prove`].
    pub fn development() -> Result<Prover, ProverError> {
        let r1cs = constraints();
        Prover::new(artefacts::insecure_key(&r1cs)?, r1cs)
    }

    /// With the key in a file of `smt-node zk import` or [`Prover::solo`].
    ///
    /// # Errors
    /// [`ProverError`] unless it is a sound key of this circuit's size.
    pub fn open(file: &Path) -> Result<Prover, ProverError> {
        Prover::new(
            artefacts::read_key(file).ok_or_else(|| ProverError::KeyFile(file.to_owned()))?,
            constraints(),
        )
    }

    /// Makes a key without a ceremony, for a test network, and writes it into a folder. Also
    /// returns the file.
    ///
    /// # Errors
    /// [`ProverError::Setup`].
    pub fn solo(folder: &Path) -> Result<(Prover, PathBuf), ProverError> {
        let r1cs = constraints();
        let make = || {
            let key = solo::key(&r1cs, &mut |_| {})?;
            Ok((artefacts::keep(folder, CIRCUIT, &key, &recursion::vk_hash(&key.vk)?)?, key))
        };
        let (file, key) = make().map_err(ProverError::Setup)?;
        Ok((Prover::new(key, r1cs)?, file.with_extension("key")))
    }

    fn new(key: ProvingKey<Bn254>, r1cs: R1cs) -> Result<Prover, ProverError> {
        VerifyingKey::read(VerifyingKey::new(key.vk.clone()).as_bytes())?;
        Ok(Prover(smt_zk::Prover::without_program(r1cs, key)?))
    }

    /// The key that a pool needs to accept these proofs.
    #[must_use]
    pub fn verifying_key(&self) -> VerifyingKey {
        VerifyingKey::new(self.0.verifying_key().clone())
    }

    /// Proves a draft.
    ///
    /// # Errors
    /// [`ProverError::FalseProof`], or no random numbers.
    pub fn prove(&self, draft: &Draft) -> Result<Transfer, ProverError> {
        Ok(Transfer { spend: draft.spend.clone(), proof: self.proof(&draft.inputs)? })
    }

    /// Proves a transfer of nothing, to notice a wrong key before money depends on it. Only a
    /// ceremony's transcript vouches for every point.
    ///
    /// # Errors
    /// As [`Prover::prove`].
    pub fn check(&self) -> Result<(), ProverError> {
        self.proof(&Inputs(vec![("all", vec![Field::ZERO; INPUTS])])).map(drop)
    }

    fn proof(&self, inputs: &Inputs) -> Result<Vec<u8>, ProverError> {
        let (proof, claim) = self.0.prove(inputs)?;
        // A false proof from a manipulated key could carry the secrets, so it must not leave.
        if !self.0.verifier().verify(&compressed(&proof), &claim) {
            return Err(ProverError::FalseProof);
        }
        Ok(proof_bytes(&proof))
    }
}

impl VerifyingKey {
    fn new(points: ark_groth16::VerifyingKey<Bn254>) -> VerifyingKey {
        let mut bytes = g1_bytes(&points.alpha_g1);
        bytes.extend([points.beta_g2, points.gamma_g2, points.delta_g2].iter().flat_map(g2_bytes));
        bytes.extend(points.gamma_abc_g1.iter().flat_map(g1_bytes));
        VerifyingKey { points, bytes }
    }

    /// That of [`Prover::development`].
    #[must_use]
    pub fn development() -> VerifyingKey {
        let points = ark_groth16::VerifyingKey::deserialize_compressed(
            &include_bytes!("../built/transfer-16.vk")[..],
        );
        VerifyingKey::new(points.expect("a test reads the built-in key"))
    }

    /// Reads the key of a pool's [`Terms`](crate::Terms).
    ///
    /// # Errors
    /// [`ProverError::Key`].
    pub fn read(bytes: &[u8]) -> Result<VerifyingKey, ProverError> {
        let Key {
            alpha: alpha_g1,
            beta: beta_g2,
            gamma: gamma_g2,
            delta: delta_g2,
            ic: gamma_abc_g1,
        } = Key::read(bytes).map_err(|_| KeyError::Malformed)?;
        let points =
            ark_groth16::VerifyingKey { alpha_g1, beta_g2, gamma_g2, delta_g2, gamma_abc_g1 };
        smt_verify::VerifyingKey::read(&compressed(&points))?;
        Ok(VerifyingKey::new(points))
    }

    /// As the host function `groth16_verify` takes it.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Whether everybody knows its secrets.
    #[must_use]
    pub fn is_insecure(&self) -> bool {
        ceremony::is_insecure(&self.points)
    }

    /// Whether [`Prover::solo`] has made it. Only its transcript shows that any other key is from a
    /// ceremony.
    #[must_use]
    pub fn is_solo(&self) -> bool {
        solo::is_marked(&self.points)
    }

    /// Who could empty a pool with this key, in words that continue "the key is".
    #[must_use]
    pub fn trust(&self) -> &'static str {
        match (self.is_insecure(), self.is_solo()) {
            (true, _) => "the development key, with which anybody can empty the pool",
            (_, true) => "made by one person, who could empty the pool",
            _ => "as sound as its ceremony",
        }
    }

    /// Refuses the development key outside development networks, and one person's key on a network
    /// of value.
    ///
    /// # Errors
    /// [`ProverError::WeakKey`].
    pub fn check_strength(&self, kind: NetworkKind) -> Result<(), ProverError> {
        let is_weak = match kind {
            NetworkKind::Development => false,
            NetworkKind::Test => self.is_insecure(),
            NetworkKind::Value => self.is_insecure() || self.is_solo(),
        };
        if is_weak { Err(ProverError::WeakKey(self.trust())) } else { Ok(()) }
    }
}

/// The compiled circuit.
#[must_use]
pub fn constraints() -> R1cs {
    let (mut packed, mut bytes) =
        (&include_bytes!("../../../circuits/vectors/transfer-16.r1cs.br")[..], Vec::new());
    brotli_decompressor::BrotliDecompress(&mut packed, &mut bytes)
        .expect("a test unpacks the built-in circuit");
    R1cs::read(&bytes).expect("a test reads the built-in circuit")
}

pub(crate) fn proof_bytes(proof: &Proof<Bn254>) -> Vec<u8> {
    [g1_bytes(&proof.a), g2_bytes(&proof.b), g1_bytes(&proof.c)].concat()
}
