//! Verifies the ed25519 signatures on payments and hand-overs for the light client.
//!
//! It follows the rules of [ZIP-215](https://zips.z.cash/zip-0215). In addition, it rejects keys of
//! small order, because anybody can sign for such a key.

use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::IsIdentity as _;
use sha2::{Digest as _, Sha512};

pub(crate) fn is_signed(key: &[u8; 32], message: &[u8; 32], signature: &[u8; 64]) -> bool {
    let [mut r, mut s] = [[0; 32]; 2];
    r.copy_from_slice(&signature[..32]);
    s.copy_from_slice(&signature[32..]);
    let points = (CompressedEdwardsY(*key).decompress(), CompressedEdwardsY(r).decompress());
    let (Some(point), Some(nonce)) = points else { return false };
    let Some(s) = Option::<Scalar>::from(Scalar::from_canonical_bytes(s)) else { return false };
    let challenge =
        Sha512::new().chain_update(r).chain_update(key).chain_update(message).finalize();
    let challenge = Scalar::from_bytes_mod_order_wide(&challenge.into());
    // Check the cofactored equation 8 (s B - k A - R) = 0, where A is the key and k the challenge.
    let rest = EdwardsPoint::vartime_double_scalar_mul_basepoint(&-challenge, &point, &s) - nonce;
    !point.is_small_order() && rest.mul_by_cofactor().is_identity()
}
