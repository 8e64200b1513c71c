//! Converts keys, signatures, committees and Merkle paths into the named inputs of the circom
//! templates in `circuits/`.

use smt_types::crypto::{Field, JubSecretKey};
use smt_types::header::HeaderSignature;
use smt_types::hierarchy::GlobalPath;
use smt_types::{Committee, JubPublicKey, JubSignature};

/// The inputs of one template, as pairs of a name and its elements. Each name appears once. Arrays
/// are flattened with the last index running fastest, as circom's witness programs expect.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Inputs(pub Vec<(&'static str, Vec<Field>)>);

/// The reason why a record cannot be converted: it has a value that no circuit input can hold.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InputError {
    /// The bytes do not encode a curve point, so they have no coordinates to pass to a circuit.
    #[error("{what} is no point of BabyJubJub")]
    Point {
        /// The name of the invalid key or point.
        what: &'static str,
    },
    /// A signature's scalar S is not a field element. A valid S is even smaller: it is below the
    /// subgroup's order l, about an eighth of the field's modulus.
    #[error("S is not below the field's modulus")]
    Scalar,
    /// A signer is not a member of the committee.
    #[error("the committee has no replica {0}")]
    Signer(smt_types::ReplicaIndex),
}

impl Inputs {
    /// Appends values to the input `name`.
    pub(crate) fn put(&mut self, name: &'static str, values: impl IntoIterator<Item = Field>) {
        match self.0.iter_mut().find(|(other, _)| *other == name) {
            Some((_, all)) => all.extend(values),
            None => self.0.push((name, values.into_iter().collect())),
        }
    }

    pub(crate) fn put_number(&mut self, name: &'static str, value: impl Into<u128>) {
        self.put(name, [Field::from_u128(value.into())]);
    }

    pub(crate) fn extend(&mut self, other: Inputs) {
        for (name, values) in other.0 {
            self.put(name, values);
        }
    }

    /// Returns the elements of all inputs as one list, in order.
    #[must_use]
    pub fn elements(&self) -> Vec<Field> {
        self.0.iter().flat_map(|(_, values)| values).copied().collect()
    }
}

fn point(what: &'static str, bytes: [u8; 32]) -> Result<[Field; 2], InputError> {
    let key = JubPublicKey::from_bytes(bytes).map_err(|_| InputError::Point { what })?;
    let (x, y) = key.coordinates().ok_or(InputError::Point { what })?;
    Ok([x, y])
}

fn split_signature(signature: &JubSignature) -> Result<([Field; 2], Field), InputError> {
    let (r, s) = signature.0.split_at(32);
    let mut bytes = [[0; 32]; 2];
    bytes[0].copy_from_slice(r);
    bytes[1].copy_from_slice(s);
    let [r, mut s] = bytes;
    // A signature stores S in little-endian order, but `Field` expects big-endian bytes.
    s.reverse();
    Ok((point("R", r)?, Field::from_bytes(s).map_err(|_| InputError::Scalar)?))
}

/// Returns the inputs of the template `EdDSAPoseidon`, with `enabled` = 1.
///
/// The circuit never accepts a signature that [`JubPublicKey::verify`] rejects. It accepts every
/// valid signature, unless the signature's challenge hash is one of 60 special values, which is too
/// unlikely to happen. The template documents these values.
///
/// # Errors
/// [`InputError::Point`] or [`InputError::Scalar`]. Native verification rejects these signatures
/// too.
pub fn signature(
    key: &JubPublicKey,
    message: &Field,
    signature: &JubSignature,
) -> Result<Inputs, InputError> {
    let [ax, ay] = point("the key", *key.as_bytes())?;
    let ([rx, ry], s) = split_signature(signature)?;
    let mut inputs = Inputs::default();
    inputs.put_number("enabled", 1u8);
    for (name, value) in
        [("ax", ax), ("ay", ay), ("rx", rx), ("ry", ry), ("s", s), ("message", *message)]
    {
        inputs.put(name, vec![value]);
    }
    Ok(inputs)
}

fn keys(committee: &Committee) -> Result<Vec<Field>, InputError> {
    let keys = committee.indices().filter_map(|position| committee.keys(position));
    let points = keys.map(|keys| point("a replica's key", *keys.jub.as_bytes()));
    Ok(points.collect::<Result<Vec<_>, _>>()?.concat())
}

/// Returns the inputs of the template `Committee(n)`, which computes the committee's hash,
/// [`Committee::element`]. They are the two halves of the committee's digest, and the members'
/// keys.
///
/// # Errors
/// [`InputError::Point`]. This cannot happen if the committee's proofs of possession were verified.
pub fn committee(committee: &Committee) -> Result<Inputs, InputError> {
    let mut inputs = Inputs::default();
    let (high, low) = Field::from_digest_halves(&committee.digest());
    inputs.put("list", [high, low]);
    inputs.put("key", keys(committee)?);
    Ok(inputs)
}

/// Returns the inputs that describe `signatures`, in their order. For each signature, `pick`
/// selects the signer's seat with a one-hot vector, and `r` and `s` hold the signature itself.
pub(crate) fn signers(
    committee: &Committee,
    signatures: &[HeaderSignature],
) -> Result<Inputs, InputError> {
    let (mut pick, mut r, mut s) = (Vec::new(), Vec::new(), Vec::new());
    for signature in signatures {
        committee.keys(signature.replica).ok_or(InputError::Signer(signature.replica))?;
        pick.extend(
            committee
                .indices()
                .map(|position| Field::from_u64(u64::from(position == signature.replica))),
        );
        let (point, scalar) = split_signature(&signature.jub)?;
        r.extend(point);
        s.push(scalar);
    }
    Ok(Inputs(vec![("pick", pick), ("r", r), ("s", s)]))
}

/// Returns the inputs of the template `Quorum(n, q)`, with `enabled` = 1. Here q is the number of
/// `signatures`.
///
/// # Errors
/// [`InputError`] if a point or a scalar is invalid, or if a signer is not in the committee.
pub fn quorum(
    committee: &Committee,
    message: &Field,
    signatures: &[HeaderSignature],
) -> Result<Inputs, InputError> {
    let mut inputs = Inputs::default();
    inputs.put_number("enabled", 1u8);
    inputs.put("message", vec![*message]);
    inputs.put("key", keys(committee)?);
    inputs.extend(signers(committee, signatures)?);
    Ok(inputs)
}

/// Returns placeholder inputs for the committee and the signatures of a shard that has no new
/// header in a `Step`. `replicas` is the size of a committee.
///
/// The circuit does not verify these signatures, but it still needs curve points as keys, and
/// distinct signers. The placeholders are constant, so that the prover can reuse its work on them
/// in the next proof.
pub(crate) fn no_signers(replicas: usize) -> Result<Inputs, InputError> {
    let key = point("a placeholder", *JubSecretKey::from_seed([0; 32]).public().as_bytes())?;
    let mut inputs = Inputs::default();
    inputs.put("list", [Field::ZERO; 2]);
    inputs.put("key", key.repeat(replicas));
    for signer in 0..smt_types::committee::quorum(replicas) {
        inputs.put("pick", (0..replicas).map(|seat| Field::from_u64(u64::from(seat == signer))));
        inputs.put("r", [Field::ZERO; 2]);
        inputs.put("s", [Field::ZERO]);
    }
    Ok(inputs)
}

/// Returns the inputs of the template `TernaryPath(level)`, which computes [`GlobalPath::root`]
/// from a shard's `leaf` and its Merkle path. Each trit of the shard's index, lowest first, is
/// passed as two flags: whether it is 1, and whether it is 2.
#[must_use]
pub fn ternary_path(path: &GlobalPath, leaf: Field) -> Inputs {
    let mut index = path.shard.index();
    let mut trits = Vec::new();
    for _ in 0..path.siblings.len() {
        let trit = index % 3;
        trits
            .extend([Field::from_u64(u64::from(trit == 1)), Field::from_u64(u64::from(trit == 2))]);
        index /= 3;
    }
    Inputs(vec![("leaf", vec![leaf]), ("trit", trits), ("sibling", path.siblings.concat())])
}
