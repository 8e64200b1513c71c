//! ed25519 under the rules of [ZIP-215](https://zips.z.cash/zip-0215), and none of keys of small
//! order, for which anybody can sign.

use curve25519_dalek::edwards::{CompressedEdwardsY, EdwardsPoint};
use curve25519_dalek::scalar::Scalar;
use curve25519_dalek::traits::IsIdentity as _;
use sha2::{Digest as _, Sha512};

/// Whether `signature` is the key's for `message`. Cost: some 60 µs.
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
    // 8 (s B - k A - R) = 0
    let rest = EdwardsPoint::vartime_double_scalar_mul_basepoint(&-challenge, &point, &s) - nonce;
    !point.is_small_order() && rest.mul_by_cofactor().is_identity()
}
