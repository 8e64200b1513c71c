//! Proves transfers in the shielded pool, and handles the keys of their circuit.
//!
//! The constraints are built into this crate, so a wallet needs neither circom nor Node. A key is
//! one of three kinds: the *development key*, whose secrets are public; a *solo* key, which one
//! person has made; or the result of a ceremony.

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

/// The number of the circuit's inputs: two Merkle paths with four inputs per level, and twelve
/// others.
const INPUTS: usize = 2 * 4 * DEPTH + 12;

/// Proves transfers.
pub struct Prover(smt_zk::Prover);

/// The key with which a pool verifies proofs. Anybody who knows the secrets of its setup can empty
/// the pool.
#[derive(Clone, Debug, PartialEq)]
pub struct VerifyingKey {
    pub(crate) points: ark_groth16::VerifyingKey<Bn254>,
    bytes: Vec<u8>,
}

impl Eq for VerifyingKey {}

/// The reason why a key cannot be loaded or made, or a proof cannot be made.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ProverError {
    /// The file of a proving key cannot be used.
    #[error("{} is missing, damaged, or no proving key", .0.display())]
    KeyFile(PathBuf),
    /// A verifying key is malformed, or lets anybody forge proofs.
    #[error("the pool's verifying key is refused: {0}")]
    Key(#[from] KeyError),
    /// The key's setup had too few participants for this kind of network.
    #[error("the pool's key is {0}, so this kind of network refuses it")]
    WeakKey(&'static str),
    /// A new key could not be made or written.
    #[error("cannot make a key")]
    Setup(#[source] Box<dyn std::error::Error + Send + Sync>),
    /// The prover has failed.
    #[error(transparent)]
    Prove(#[from] smt_zk::ProveError),
    /// The proving key has produced a proof that does not verify.
    #[error("the proving key is not that of the pool's circuit, or has been tampered with")]
    FalseProof,
}

impl Prover {
    /// Creates a prover with the development key, under which **anybody can forge proofs**.
    /// Deriving the key takes about as long as two proofs.
    ///
    /// # Errors
    /// [`ProverError::Prove`].
    pub fn development() -> Result<Prover, ProverError> {
        let r1cs = constraints();
        Prover::new(artefacts::insecure_key(&r1cs)?, r1cs)
    }

    /// Creates a prover from a key file that `smt-node zk import` or [`Prover::solo`] has written.
    ///
    /// # Errors
    /// [`ProverError`] unless the file holds a sound key of this circuit's size.
    pub fn open(file: &Path) -> Result<Prover, ProverError> {
        Prover::new(
            artefacts::read_key(file).ok_or_else(|| ProverError::KeyFile(file.to_owned()))?,
            constraints(),
        )
    }

    /// Generates a key for a test network without a ceremony, and writes it into `folder`. Returns
    /// a prover with that key, and the path of the key's file.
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

    /// Makes the proof for a draft, and returns the complete transfer.
    ///
    /// # Errors
    /// [`ProverError::FalseProof`] if the proof does not verify. Also fails if the system supplies
    /// no random numbers.
    pub fn prove(&self, draft: &Draft) -> Result<Transfer, ProverError> {
        Ok(Transfer { spend: draft.spend.clone(), proof: self.proof(&draft.inputs)? })
    }

    /// Makes a proof with all inputs zero, so that a wrong key is noticed before money depends on
    /// it. This does not check every point of the key; only verifying a ceremony's transcript does.
    ///
    /// # Errors
    /// As [`Prover::prove`].
    pub fn check(&self) -> Result<(), ProverError> {
        self.proof(&Inputs(vec![("all", vec![Field::ZERO; INPUTS])])).map(drop)
    }

    fn proof(&self, inputs: &Inputs) -> Result<Vec<u8>, ProverError> {
        let (proof, claim) = self.0.prove(inputs)?;
        // An invalid proof from a manipulated key could leak the secret inputs, so never return
        // one.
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

    /// Returns the verifying key of [`Prover::development`].
    #[must_use]
    pub fn development() -> VerifyingKey {
        let points = ark_groth16::VerifyingKey::deserialize_compressed(
            &include_bytes!("../built/transfer-16.vk")[..],
        );
        VerifyingKey::new(points.expect("a test reads the built-in key"))
    }

    /// Decodes and validates the verifying key in a pool's [`Terms`](crate::Terms).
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

    /// Returns the key in the encoding that the host function `groth16_verify` takes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Returns whether this is a development key, whose secrets are public.
    #[must_use]
    pub fn is_insecure(&self) -> bool {
        ceremony::is_insecure(&self.points)
    }

    /// Returns whether [`Prover::solo`] has made this key. `false` does not prove that the key
    /// comes from a ceremony; only the ceremony's transcript can show that.
    #[must_use]
    pub fn is_solo(&self) -> bool {
        solo::is_marked(&self.points)
    }

    /// Describes who could empty a pool with this key. The text completes the sentence "the key is
    /// …".
    #[must_use]
    pub fn trust(&self) -> &'static str {
        match (self.is_insecure(), self.is_solo()) {
            (true, _) => "the development key, with which anybody can empty the pool",
            (_, true) => "made by one person, who could empty the pool",
            _ => "as sound as its ceremony",
        }
    }

    /// Refuses the development key outside development networks, and a solo key on a network whose
    /// money has value.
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

/// Unpacks the built-in constraints of the transfer circuit.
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
