//! The proof file: a network's state, its proof, and what opens its genesis hash.

use crate::groth16::PROOF_BYTES;
use crate::header::Header;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves};
use alloc::vec::Vec;
use ark_bn254::Fr;

/// Stands before the fields of a claim.
const TAG: u128 = u128::from_be_bytes(*b"\0\0\0\0\0\0\0smt claim");
/// Sums of money that a claim has for the triangles outside its own: six levels, two siblings, sent
/// and received.
const FLOWS: usize = 6 * 2 * 2;
/// The largest `Step` has places for 3^3 shards.
const SPAN_MAX: u8 = 3;

/// Bytes of a state.
pub const STATE_BYTES: usize = 128;
/// Bytes of an opening.
pub const OPENING_BYTES: usize = 4 + 32 + 32 + 1;
/// Bytes of a proof file.
pub const PROOF_FILE_BYTES: usize = 1 + STATE_BYTES + PROOF_BYTES + OPENING_BYTES;
/// First byte of a proof file.
pub const PROOF_FILE_VERSION: u8 = 3;

/// What a proof is about: the state of a network. Its bytes: the fields in this order, elements of
/// the field (the 32-byte ones) big endian, numbers little endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State {
    /// Poseidon of the hashes of the verifying keys of `Step` and `Join`. The second is 0 if one
    /// `Step` covers the network.
    pub keys: [u8; 32],
    /// The genesis hash.
    pub genesis: [u8; 32],
    /// Root over the headers of all shards: the name of the cut.
    pub global_root: [u8; 32],
    /// All money there is, base units, that in flight included.
    pub supply: u64,
    /// The sum of all shards' epochs; 0 at genesis. Nodes order proofs by it, but a higher sum may
    /// hide an older header of one shard.
    pub epochs: u128,
    /// Time of the oldest header, microseconds since the Unix epoch; 0 if a shard is still at
    /// genesis.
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

/// What genesis fixes beside the supply and the keys, which the state has. Bytes: the fields in
/// this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opening {
    /// Number of the network.
    pub network: u32,
    /// Digest of the genesis file.
    pub file: [u8; 32],
    /// Root over the headers of epoch 0.
    pub global_root: [u8; 32],
    /// How the network's tree is extended to that of a `Step`: see [`padding`].
    pub padding: u8,
}

/// The padding of 3^`level` shards in a `Step` with 3^`span` places: bit h is set if the root gets
/// two empty siblings of height h.
///
/// The genesis hash does not name it, and need not: with any other padding, the headers of genesis
/// lie at a depth where the circuits have no headers, so there is no proof. The file states no
/// height, because all heights above a `Step` look alike to the verifier.
#[must_use]
pub fn padding(level: u8, span: u8) -> u8 {
    (level..span.min(SPAN_MAX)).map(|height| 1 << height).sum()
}

impl Opening {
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

    /// Whether this is the genesis hash of a network with the state's supply, proven under the keys
    /// that the state names.
    ///
    /// # Errors
    /// [`Malformed`] if a root or hash is not below the modulus.
    pub(crate) fn opens(&self, state: &State, poseidon: &mut Poseidon) -> Result<bool, Malformed> {
        let [high, low] = halves(&self.file);
        let root = element(&self.global_root)?;
        let keys = element(&state.keys)?;
        let hash =
            poseidon.hash(&[Fr::from(self.network), high, low, root, Fr::from(state.supply), keys]);
        Ok(hash == element(&state.genesis)?)
    }

    /// Roots as the circuits have them.
    fn padded(&self, mut roots: [Fr; 2], poseidon: &mut Poseidon) -> [Fr; 2] {
        if self.padding == 0 {
            return roots;
        }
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

/// A state, its proof, and what opens its genesis hash. Bytes: the version (3), the state, the
/// proof, the opening: 326 at every age and height of a network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProofFile {
    /// The state.
    pub state: State,
    /// A, B and C, compressed.
    pub proof: [u8; PROOF_BYTES],
    /// Shows that the genesis hash commits to the keys, the supply and the first root.
    pub opening: Opening,
}

impl ProofFile {
    pub(crate) fn read(rest: &mut Rest<'_>) -> Result<ProofFile, Malformed> {
        if rest.array()? != [PROOF_FILE_VERSION] {
            return Err(Malformed("another version"));
        }
        Ok(ProofFile {
            state: State::read(rest)?,
            proof: rest.array()?,
            opening: Opening::read(rest)?,
        })
    }

    /// Reads a proof file's bytes. Nothing is verified.
    ///
    /// # Errors
    /// [`Malformed`].
    pub fn from_bytes(bytes: &[u8]) -> Result<ProofFile, Malformed> {
        let mut rest = Rest(bytes);
        let file = ProofFile::read(&mut rest)?;
        rest.end()?;
        Ok(file)
    }

    /// The file's bytes.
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

    /// The one public input of the proof: the hash of the claim about the whole network.
    ///
    /// A file has no say in what makes a claim global: it starts at the root of genesis, its sums
    /// were checked, it has the money of genesis, and no money crosses its border.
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
