//! Encodes and decodes the [`ProofFile`], with which a light client verifies a network's state.
//!
//! The client trusts only the genesis hash. The file's [`Opening`] holds the inputs of this hash
//! that are not in the state. So the client can recompute the hash, which authenticates the
//! verifying keys, the money supply and the Merkle root at genesis.

use crate::groth16::PROOF_BYTES;
use crate::header::Header;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves};
use alloc::vec::Vec;
use ark_bn254::Fr;

const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0\0smt claim");
/// The number of sums that a claim has for money crossing its triangle's border. There are six
/// levels with two sibling triangles each, and a sum sent and a sum received for each sibling.
const FLOWS: usize = 6 * 2 * 2;
/// The height of the largest `Step`, which has places for 3^3 shards.
const SPAN_MAX: u8 = 3;

/// The size of an encoded state, in bytes.
pub const STATE_BYTES: usize = 128;
/// The size of an encoded opening, in bytes.
pub const OPENING_BYTES: usize = 4 + 32 + 32 + 1;
/// The size of a proof file, in bytes.
pub const PROOF_FILE_BYTES: usize = 1 + STATE_BYTES + PROOF_BYTES + OPENING_BYTES;
/// The format's version, which is the first byte of a proof file.
pub const PROOF_FILE_VERSION: u8 = 1;

/// The state of a network that a proof is about. The fields are encoded in this order. The 32-byte
/// ones are field elements and big endian, and numbers are little endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State {
    /// The Poseidon hash of two hashes: those of the verifying keys of `Step` and `Join`. The
    /// second is 0 if one `Step` covers the network.
    pub keys: [u8; 32],
    /// The genesis hash.
    pub genesis: [u8; 32],
    /// The Merkle root over the headers of all shards, which identifies the global cut.
    pub global_root: [u8; 32],
    /// All money in the network, in base units, including money in flight between shards.
    pub supply: u64,
    /// The sum of all shards' epochs, which is 0 at genesis. Nodes order proofs by this sum. A
    /// proof with a higher sum may still have an older header of some shard.
    pub epochs: u128,
    /// The time of the oldest header in microseconds since the Unix epoch, or 0 if a shard is still
    /// at genesis.
    pub oldest_us: u64,
}

impl State {
    fn read(rest: &mut Rest<'_>) -> Result<State, Malformed> {
        Ok(State {
            keys: rest.array()?,
            genesis: rest.array()?,
            global_root: rest.array()?,
            supply: rest.u64()?,
            epochs: rest.u128()?,
            oldest_us: rest.u64()?,
        })
    }
}

/// The values that genesis fixes, apart from the supply and the keys, which are in the state. The
/// fields are encoded in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opening {
    /// The network's id.
    pub network: u32,
    /// Digest of the genesis file.
    pub file: [u8; 32],
    /// The Merkle root over the headers of epoch 0.
    pub global_root: [u8; 32],
    /// The bit mask that extends the tree of a small network to the size of a `Step`. See
    /// [`padding`].
    pub padding: u8,
}

/// Returns the padding for a network of 3^`level` shards in a `Step` with 3^`span` places. If the
/// network has fewer shards than places, its Merkle tree is extended upwards with empty subtrees.
/// Bit h of the result is set if two empty subtrees of height h are added.
///
/// The genesis hash does not need to commit to the padding. Each set bit adds a level above the
/// headers, and the circuits expect the headers at a fixed depth. So no proof exists for a wrong
/// padding.
///
/// A network that fills at least one `Step` has the padding 0, and its proof is verified in the
/// same way whatever its size. So the file does not have to state the number of levels.
#[must_use]
pub fn padding(level: u8, span: u8) -> u8 {
    (level..span.min(SPAN_MAX)).map(|height| 1 << height).sum()
}

impl Opening {
    /// Decodes an opening from the front of `rest`. Rejects a padding that would make the tree
    /// taller than the largest `Step`.
    fn read(rest: &mut Rest<'_>) -> Result<Opening, Malformed> {
        let opening = Opening {
            network: rest.u32()?,
            file: rest.array()?,
            global_root: rest.array()?,
            padding: rest.u8()?,
        };
        if opening.padding >> SPAN_MAX == 0 {
            Ok(opening)
        } else {
            Err(Malformed("no circuit has this padding"))
        }
    }

    /// Returns whether this opening, together with the supply and the keys in `state`, hashes to
    /// the state's genesis hash.
    pub(crate) fn opens(&self, state: &State, poseidon: &mut Poseidon) -> Result<bool, Malformed> {
        let [high, low] = halves(&self.file);
        let root = element(&self.global_root)?;
        let keys = element(&state.keys)?;
        let hash =
            poseidon.hash(&[Fr::from(self.network), high, low, root, Fr::from(state.supply), keys]);
        Ok(hash == element(&state.genesis)?)
    }

    /// Extends `roots`, the Merkle roots at genesis and now, with empty subtrees according to
    /// `padding`. Returns the roots that the circuits use.
    fn padded(&self, mut roots: [Fr; 2], poseidon: &mut Poseidon) -> [Fr; 2] {
        if self.padding == 0 {
            return roots;
        }
        // An empty subtree has the placeholder header in each leaf.
        let mut empty = Header::PADDING.leaf(poseidon);
        for height in 0..SPAN_MAX {
            if self.padding >> height & 1 == 1 {
                roots = roots.map(|root| poseidon.hash(&[root, empty, empty]));
            }
            empty = poseidon.hash(&[empty; 3]);
        }
        roots
    }
}

/// A network's state, its proof, and the opening of its genesis hash. The encoding is the version
/// (1), the state, the proof and the opening. It has 326 bytes, regardless of the network's age and
/// size.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProofFile {
    /// The state.
    pub state: State,
    /// The Groth16 proof, which consists of the compressed points A, B and C.
    pub proof: [u8; PROOF_BYTES],
    /// The remaining inputs of the genesis hash.
    pub opening: Opening,
}

impl ProofFile {
    pub(crate) fn read(rest: &mut Rest<'_>) -> Result<ProofFile, Malformed> {
        if rest.array()? != [PROOF_FILE_VERSION] {
            return Err(Malformed("not version 1; for a later version, install a newer release"));
        }
        Ok(ProofFile {
            state: State::read(rest)?,
            proof: rest.array()?,
            opening: Opening::read(rest)?,
        })
    }

    /// Decodes a proof file without verifying it.
    ///
    /// # Errors
    /// [`Malformed`].
    pub fn from_bytes(bytes: &[u8]) -> Result<ProofFile, Malformed> {
        let mut rest = Rest(bytes);
        let file = ProofFile::read(&mut rest)?;
        rest.end()?;
        Ok(file)
    }

    /// Encodes the file.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let ProofFile { state, proof, opening } = self;
        let parts: [&[u8]; _] = [
            &[PROOF_FILE_VERSION],
            &state.keys,
            &state.genesis,
            &state.global_root,
            &state.supply.to_le_bytes(),
            &state.epochs.to_le_bytes(),
            &state.oldest_us.to_le_bytes(),
            proof,
            &opening.network.to_le_bytes(),
            &opening.file,
            &opening.global_root,
            &[opening.padding],
        ];
        parts.concat()
    }

    /// Computes the proof's one public input, which is the hash of the claim about the whole
    /// network.
    ///
    /// The properties that make a claim global are fixed here and not read from the file. The claim
    /// starts at the genesis root, its sums have been checked, it has the supply of genesis, and no
    /// money crosses its border.
    ///
    /// # Errors
    /// [`Malformed`] if a 32-byte field is not below the modulus.
    pub fn claim(&self) -> Result<Fr, Malformed> {
        self.claim_with(&mut Poseidon::default())
    }

    pub(crate) fn claim_with(&self, poseidon: &mut Poseidon) -> Result<Fr, Malformed> {
        let ProofFile { state, opening, .. } = self;
        let [origin, root] = opening
            .padded([element(&opening.global_root)?, element(&state.global_root)?], poseidon);
        let balanced = 1;
        let sums = [balanced, u128::from(state.supply), u128::from(state.oldest_us), state.epochs];
        let sums: Vec<Fr> = sums.into_iter().chain([0; FLOWS]).map(Fr::from).collect();
        let sums = poseidon.hash_many(&sums);
        Ok(poseidon.hash(&[Fr::from(TAG), element(&state.keys)?, origin, root, sums]))
    }
}
