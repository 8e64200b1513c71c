//! Decompression and addition of eight ed25519 points at once, one in each lane of a vector.
//!
//! The formulas are those of Hisil, Wong, Carter and Dawson for the curve −x² + y² = 1 + d·x²·y².
//! Because −1 is a square mod p and d is not, they hold for **every** pair of points, whether
//! equal, opposite, neutral or of small order. So the code has no special cases.

use super::field::{Field, Limbs, pow_p58};
use fearless_simd::{prelude::*, u64x8};
use fearless_simd_macros::simd;

/// d = −121665/121666.
const D: Limbs =
    [0x34dca135978a3, 0x1a8283b156ebd, 0x5e7a26001c029, 0x739c663a03cbb, 0x52036cee2b6ff];
const TWICE_D: Limbs =
    [0x69b9426b2f159, 0x35050762add7a, 0x3cf44c0038052, 0x6738cc7407977, 0x2406d9dc56dff];
/// 2^((p − 1)/4), a square root of −1.
const ROOT_OF_MINUS_ONE: Limbs =
    [0x61b274a0ea0b0, 0xd5a5fc8f189d, 0x7ef5e9cbd0c60, 0x78595a6804c9e, 0x2b8324804fc1d];
const ZERO: Limbs = [0; 5];
const ONE: Limbs = [1, 0, 0, 0, 0];

/// One point in memory, in the form that additions need: y + x, y − x and 2·d·x·y, with five limbs
/// each. The last word is unused.
pub(super) type Stored = [[u64; 8]; 2];
/// One point in memory, in extended coordinates X, Y, Z and T, with five limbs each. The last four
/// words are unused. Pippenger's method accumulates its partial sums in this form.
pub(super) type Bucket = [[u64; 8]; 3];

/// The neutral point as a bucket: Y = Z = 1 and X = T = 0.
pub(super) const NEUTRAL: Bucket = {
    let mut bucket = [[0; 8]; 3];
    bucket[0][5] = 1;
    bucket[1][2] = 1;
    bucket
};

/// Eight affine points, with the same three values as [`Stored`].
#[derive(Clone, Copy)]
pub(super) struct Affine<S: Simd> {
    /// y + x.
    plus: Field<S>,
    /// y − x.
    minus: Field<S>,
    /// 2·d·x·y.
    product: Field<S>,
}

/// Eight points in extended coordinates, where x = X/Z, y = Y/Z and x·y = T/Z.
#[derive(Clone, Copy)]
pub(super) struct Extended<S: Simd> {
    x: Field<S>,
    y: Field<S>,
    z: Field<S>,
    t: Field<S>,
}

/// Transposes an 8 × 8 matrix of words: word j of row i becomes word i of row j. This converts
/// between the layout in memory, with one point per row, and the layout with one point per lane.
#[inline(always)]
fn transpose<S: Simd>(mut rows: [u64x8<S>; 8]) -> [u64x8<S>; 8] {
    // A word's position has six bits, three each for row and column. Each round rotates them by one.
    for _ in 0..3 {
        let before = rows;
        for k in 0..4 {
            (rows[2 * k], rows[2 * k + 1]) = before[k].interleave(before[k + 4]);
        }
    }
    rows
}

/// Returns the eight words of `points[at[i]][part]` in lane i.
#[inline(always)]
fn gather<S: Simd, const N: usize>(
    simd: S,
    points: &[[[u64; 8]; N]],
    at: &[usize; 8],
    part: usize,
) -> [u64x8<S>; 8] {
    let mut rows = [u64x8::splat(simd, 0); 8];
    for lane in 0..8 {
        rows[lane] = u64x8::load_array_ref(simd, &points[at[lane]][part]);
    }
    transpose(rows)
}

/// The inverse of [`gather`].
#[inline(always)]
fn scatter<S: Simd>(words: [u64x8<S>; 8], buckets: &mut [Bucket], at: &[usize; 8], part: usize) {
    let rows = transpose(words);
    for lane in 0..8 {
        buckets[at[lane]][part] = *rows[lane];
    }
}

/// Decompresses `N` groups of eight points by the rules of ZIP-215: y is taken mod p, and the sign
/// bit is ignored if x = 0. Returns the points, and the mask of the lanes whose bytes encode a curve
/// point. The other lanes hold meaningless values.
///
/// Most of the time goes into the square root, which needs 254 consecutive squarings. Each waits
/// for the one before, so a wide processor has room for those of a second group.
#[simd]
pub(super) fn decompress<S: Simd, const N: usize>(
    simd: S,
    groups: &[[[u8; 32]; 8]; N],
) -> [(Affine<S>, u8); N] {
    let terms = groups.each_ref().map(|bytes| terms_of(simd, bytes));
    let powers = pow_p58(simd, terms.map(|[.., uv7]| uv7));
    core::array::from_fn(|i| {
        let [y, u, v, uv3, _] = terms[i];
        from_candidate(simd, &groups[i], [uv3.mul(&powers[i]), y, u, v])
    })
}

/// Returns y, u, v, u·v³ and u·v⁷ for solving x² = u/v. The candidate is x = u·v³·(u·v⁷)^((p −
/// 5)/8), as in RFC 8032, section 5.1.3. v is never 0, since −1/d is not a square.
#[simd]
fn terms_of<S: Simd>(simd: S, bytes: &[[u8; 32]; 8]) -> [Field<S>; 5] {
    let (y, one) = (Field::from_bytes(simd, bytes), Field::splat(simd, &ONE));
    let yy = y.square();
    let (u, v) = (yy.sub(&one), yy.mul(&Field::splat(simd, &D)).add(&one));
    let v3 = v.square().mul(&v);
    let uv3 = u.mul(&v3);
    [y, u, v, uv3, uv3.mul(&v3.mul(&v))]
}

/// Finishes the decompression of `bytes`, given the candidate x for the root of u/v.
#[simd]
fn from_candidate<S: Simd>(
    simd: S,
    bytes: &[[u8; 32]; 8],
    [x, y, u, v]: [Field<S>; 4],
) -> (Affine<S>, u8) {
    // If v·x² = u, then x is a root. If v·x² = −u, then x·√−1 is a root. If neither holds, there is
    // no root.
    let check = x.square().mul(&v);
    let is_root = check.sub(&u).is_zero();
    let valid = is_root | check.add(&u).is_zero();
    let x = x.mul(&Field::splat(simd, &ROOT_OF_MINUS_ONE)).select(&x, is_root);
    let mut sign = 0;
    for (lane, bytes) in bytes.iter().enumerate() {
        sign |= (bytes[31] >> 7) << lane;
    }
    // Negate x in the lanes where its parity differs from the encoded sign bit.
    let x = x.select(&Field::splat(simd, &ZERO).sub(&x), x.is_odd() ^ sign);
    let product = x.mul(&y).mul(&Field::splat(simd, &TWICE_D));
    (Affine { plus: y.add(&x), minus: y.sub(&x), product }, valid)
}

impl<S: Simd> Affine<S> {
    #[inline(always)]
    pub(super) fn splat(simd: S, point: &Stored) -> Self {
        let fields = point.as_flattened().as_chunks().0;
        Affine {
            plus: Field::splat(simd, &fields[0]),
            minus: Field::splat(simd, &fields[1]),
            product: Field::splat(simd, &fields[2]),
        }
    }

    /// Loads `points[at[i]]` into lane i.
    #[inline(always)]
    pub(super) fn gather(simd: S, points: &[Stored], at: &[usize; 8]) -> Self {
        let (a, b) = (gather(simd, points, at, 0), gather(simd, points, at, 1));
        Affine {
            plus: Field::from_limbs([a[0], a[1], a[2], a[3], a[4]]),
            minus: Field::from_limbs([a[5], a[6], a[7], b[0], b[1]]),
            product: Field::from_limbs([b[2], b[3], b[4], b[5], b[6]]),
        }
    }

    #[inline(always)]
    pub(super) fn store(&self) -> [Stored; 8] {
        let mut points = [Stored::default(); 8];
        let limbs = [self.plus.limbs(), self.minus.limbs(), self.product.limbs()];
        for (word, limb) in limbs.as_flattened().iter().enumerate() {
            for lane in 0..8 {
                points[lane].as_flattened_mut()[word] = limb[lane];
            }
        }
        points
    }
}

impl<S: Simd> Extended<S> {
    #[inline(always)]
    pub(super) fn neutral(simd: S) -> Self {
        let (zero, one) = (Field::splat(simd, &ZERO), Field::splat(simd, &ONE));
        Extended { x: zero, y: one, z: one, t: zero }
    }

    /// Loads `buckets[at[i]]` into lane i.
    #[inline(always)]
    pub(super) fn gather(simd: S, buckets: &[Bucket], at: &[usize; 8]) -> Self {
        let (a, b) = (gather(simd, buckets, at, 0), gather(simd, buckets, at, 1));
        let c = gather(simd, buckets, at, 2);
        Extended {
            x: Field::from_limbs([a[0], a[1], a[2], a[3], a[4]]),
            y: Field::from_limbs([a[5], a[6], a[7], b[0], b[1]]),
            z: Field::from_limbs([b[2], b[3], b[4], b[5], b[6]]),
            t: Field::from_limbs([b[7], c[0], c[1], c[2], c[3]]),
        }
    }

    /// Stores the point of lane i in `buckets[at[i]]`.
    #[inline(always)]
    pub(super) fn scatter(&self, buckets: &mut [Bucket], at: &[usize; 8]) {
        let zero = u64x8::splat(self.x.simd(), 0);
        let (x, y, z, t) = (self.x.limbs(), self.y.limbs(), self.z.limbs(), self.t.limbs());
        scatter([x[0], x[1], x[2], x[3], x[4], y[0], y[1], y[2]], buckets, at, 0);
        scatter([y[3], y[4], z[0], z[1], z[2], z[3], z[4], t[0]], buckets, at, 1);
        scatter([t[1], t[2], t[3], t[4], zero, zero, zero, zero], buckets, at, 2);
    }

    /// Adds `point`, or subtracts it in the lanes whose bit is set in `negative`. Costs 7
    /// multiplications.
    #[inline(always)]
    pub(super) fn add_affine(&self, point: &Affine<S>, negative: u8) -> Self {
        // −(x, y) = (−x, y): y + x and y − x are swapped, and 2·d·x·y changes its sign.
        let a = self.y.sub(&self.x).mul(&point.minus.select(&point.plus, negative));
        let b = self.y.add(&self.x).mul(&point.plus.select(&point.minus, negative));
        let c = self.t.mul(&point.product);
        let d = self.z.add(&self.z);
        let (less, more) = (d.sub(&c), d.add(&c));
        Extended::from_efgh(
            &b.sub(&a),
            &less.select(&more, negative),
            &more.select(&less, negative),
            &b.add(&a),
        )
    }

    #[simd]
    pub(super) fn add(&self, simd: S, other: &Self) -> Self {
        let a = self.y.sub(&self.x).mul(&other.y.sub(&other.x));
        let b = self.y.add(&self.x).mul(&other.y.add(&other.x));
        let c = self.t.mul(&other.t).mul(&Field::splat(simd, &TWICE_D));
        let d = self.z.mul(&other.z);
        let d = d.add(&d);
        Extended::from_efgh(&b.sub(&a), &d.sub(&c), &d.add(&c), &b.add(&a))
    }

    /// Doubles the points `times` times. Each doubling costs 3 multiplications and 4 squarings, and
    /// the last one needs one more multiplication.
    #[simd]
    pub(super) fn double(&self, _: S, times: usize) -> Self {
        let mut point = *self;
        for left in (0..times).rev() {
            let (a, b, c) = (point.x.square(), point.y.square(), point.z.square());
            let h = a.add(&b);
            let e = h.sub(&point.x.add(&point.y).square());
            let g = a.sub(&b);
            let f = c.add(&c).add(&g);
            // Doubling does not read T, so only the last round computes it.
            let t = if left == 0 { e.mul(&h) } else { point.t };
            point = Extended { x: e.mul(&f), y: g.mul(&h), z: f.mul(&g), t };
        }
        point
    }

    /// Finishes an addition from the intermediate values that Hisil et al. call E, F, G and H.
    #[inline(always)]
    fn from_efgh(e: &Field<S>, f: &Field<S>, g: &Field<S>, h: &Field<S>) -> Self {
        Extended { x: e.mul(f), y: g.mul(h), z: f.mul(g), t: e.mul(h) }
    }

    /// Returns the mask of the lanes that hold the neutral point.
    ///
    /// Z = 0 is refused as a safeguard, although no sum of valid points produces it. If a bug ever
    /// made all four coordinates zero, they would stay zero in every formula above, and would
    /// satisfy X = 0 and Y = Z. Faulty arithmetic must reject a signature rather than accept it.
    #[inline(always)]
    pub(super) fn is_neutral(&self) -> u8 {
        self.x.is_zero() & self.y.sub(&self.z).is_zero() & !self.z.is_zero()
    }
}

#[cfg(test)]
mod tests;
