//! The public state behind a proof, what opens its genesis hash, and the proof file of all.

use crate::groth16::PROOF_BYTES;
use crate::poseidon::Poseidon;
use crate::read::{Malformed, Rest, element, halves};
use ark_bn254::Fr;

/// Stands before the fields of a public state, where lists have their length.
const TAG: &[u8; 16] = b"smt public state";

/// Bytes of a state.
pub const STATE_BYTES: usize = 128;
/// Bytes of an opening.
pub const OPENING_BYTES: usize = 4 + 32 + 32;
/// Bytes of a proof file.
pub const PROOF_FILE_BYTES: usize = 1 + STATE_BYTES + PROOF_BYTES + OPENING_BYTES;
/// First byte of a proof file.
pub const PROOF_FILE_VERSION: u8 = 2;

/// What a proof is about: the state of a network. Its bytes: the fields in this order, elements of the field (the
/// 32-byte ones) big endian, numbers little endian.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State {
    /// Hash of the key that the proof is verified under.
    pub vk_hash: [u8; 32],
    /// Number of the proof; consecutive, 0 for genesis.
    pub number: u64,
    /// The genesis hash.
    pub genesis: [u8; 32],
    /// Root over the headers of all shards: the name of the cut.
    pub global_root: [u8; 32],
    /// All money there is, base units, that in flight included.
    pub supply: u64,
    /// The smallest shard epoch of the cut.
    pub epoch: u64,
    /// Time of the newest header, microseconds since the Unix epoch; 0 at genesis. It does not date the state, because any other
    /// header may be much older: see [`Verified::time_us`](crate::Verified::time_us).
    pub newest_us: u64,
}

impl State {
    fn read(rest: &mut Rest<'_>) -> Result<State, Malformed> {
        Ok(State {
            vk_hash: rest.array()?,
            number: rest.u64()?,
            genesis: rest.array()?,
            global_root: rest.array()?,
            supply: rest.u64()?,
            epoch: rest.u64()?,
            newest_us: rest.u64()?,
        })
    }

    /// The one public input of its proof: Poseidon of a tag and the fields.
    ///
    /// # Errors
    /// [`Malformed`] if a 32-byte field is not below the modulus.
    pub(crate) fn hash(&self, poseidon: &mut Poseidon) -> Result<Fr, Malformed> {
        Ok(poseidon.hash(&[
            Fr::from(u128::from_be_bytes(*TAG)),
            element(&self.vk_hash)?,
            Fr::from(self.number),
            element(&self.genesis)?,
            element(&self.global_root)?,
            Fr::from(self.supply),
            Fr::from(self.epoch),
            Fr::from(self.newest_us),
        ]))
    }
}

/// What a genesis hash is made of beside the supply and the key's hash, which the state has. Bytes: the fields in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opening {
    /// Number of the network.
    pub network: u32,
    /// Digest of the genesis file.
    pub file: [u8; 32],
    /// Root over the headers of epoch 0.
    pub global_root: [u8; 32],
}

impl Opening {
    fn read(rest: &mut Rest<'_>) -> Result<Opening, Malformed> {
        Ok(Opening { network: rest.u32()?, file: rest.array()?, global_root: rest.array()? })
    }

    /// Whether this is the genesis hash of a network with the state's supply, proven under the key that the state names.
    ///
    /// # Errors
    /// [`Malformed`] if a root or hash is not below the modulus.
    pub(crate) fn opens(&self, state: &State, poseidon: &mut Poseidon) -> Result<bool, Malformed> {
        let [high, low] = halves(&self.file);
        let root = element(&self.global_root)?;
        let key = element(&state.vk_hash)?;
        let hash = poseidon.hash(&[Fr::from(self.network), high, low, root, Fr::from(state.supply), key]);
        Ok(hash == element(&state.genesis)?)
    }
}

/// A state, its proof, and what opens its genesis hash. Bytes: the version (2), the state, the proof, the opening: 325 at every
/// number and for every network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ProofFile {
    /// The state.
    pub state: State,
    /// A, B and C, compressed.
    pub proof: [u8; PROOF_BYTES],
    /// Shows that the genesis hash commits to the key.
    pub opening: Opening,
}

impl ProofFile {
    pub(crate) fn read(rest: &mut Rest<'_>) -> Result<ProofFile, Malformed> {
        if rest.array()? != [PROOF_FILE_VERSION] {
            return Err(Malformed("another version"));
        }
        Ok(ProofFile { state: State::read(rest)?, proof: rest.array()?, opening: Opening::read(rest)? })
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
}
