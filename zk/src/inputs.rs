//! Inputs of the templates, by name.

use smt_types::crypto::{Field, JubSecretKey};
use smt_types::header::HeaderSignature;
use smt_types::hierarchy::GlobalPath;
use smt_types::{Committee, JubPublicKey, JubSignature};

/// Inputs of one template: name, then its elements with the last index running fastest, as circom's
/// witness programs take them. Each name once.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Inputs(pub Vec<(&'static str, Vec<Field>)>);

/// Why a record has no inputs: a value that no circuit input can hold.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum InputError {
    /// Bytes that are no curve point: a circuit takes coordinates.
    #[error("{what} is no point of BabyJubJub")]
    Point {
        /// Whose it is.
        what: &'static str,
    },
    /// An S that is not even a field element; a valid one is below l, an eighth of that.
    #[error("S is not below the field's modulus")]
    Scalar,
    /// A signer that the committee lacks.
    #[error("the committee has no replica {0}")]
    Signer(smt_types::ReplicaIndex),
}

impl Inputs {
    /// Appends values to the input of this name. A new name comes last.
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

    /// All elements, in order.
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

/// R's coordinates and S.
fn parts(signature: &JubSignature) -> Result<([Field; 2], Field), InputError> {
    let (r, s) = signature.0.split_at(32);
    let mut bytes = [[0; 32]; 2];
    bytes[0].copy_from_slice(r);
    bytes[1].copy_from_slice(s);
    let [r, mut s] = bytes;
    s.reverse();
    Ok((point("R", r)?, Field::from_bytes(s).map_err(|_| InputError::Scalar)?))
}

/// `EdDSAPoseidon` with `enabled` = 1: there is a witness iff [`JubPublicKey::verify`] says yes
/// (but for 60 values of the challenge, see the template).
///
/// # Errors
/// [`InputError::Point`], [`InputError::Scalar`]. The native check refuses all of these.
pub fn signature(
    key: &JubPublicKey,
    message: &Field,
    signature: &JubSignature,
) -> Result<Inputs, InputError> {
    let [ax, ay] = point("the key", *key.as_bytes())?;
    let ([rx, ry], s) = parts(signature)?;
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

/// `Committee(n)`, whose output is [`Committee::element`].
///
/// # Errors
/// [`InputError::Point`], never for a committee whose possession proofs were checked.
pub fn committee(committee: &Committee) -> Result<Inputs, InputError> {
    let mut inputs = Inputs::default();
    let (high, low) = Field::from_digest_halves(&committee.digest());
    inputs.put("list", [high, low]);
    inputs.put("key", keys(committee)?);
    Ok(inputs)
}

/// `pick`, `r` and `s` of the signatures given, in their order.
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
        let (point, scalar) = parts(&signature.jub)?;
        r.extend(point);
        s.push(scalar);
    }
    Ok(Inputs(vec![("pick", pick), ("r", r), ("s", s)]))
}

/// `Quorum(n, q)` with `enabled` = 1, for as many signatures as there are.
///
/// # Errors
/// [`InputError`] for points, scalars and signers that do not exist.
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

/// Stands for the committee and the signatures of a header that is carried over. The circuit
/// ignores them, but still needs points as keys and different signers. They are constant, so that
/// they cost the prover nothing in its next proof.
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

/// `TernaryPath(level)`, whose output is [`GlobalPath::root`].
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
