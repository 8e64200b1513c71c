"""Verifies EdDSA-Poseidon signatures on the curve BabyJubJub, as circomlib does.

Replicas sign headers with this scheme as well as with ed25519, because circuits can verify it
cheaply. All inputs are public, so the code need not run in constant time.
"""

from typing import TypeAlias

from .codec import Unproven, need
from .poseidon import P, poseidon

#: A point (x / z, y / z) in projective coordinates, which add without a division.
_Point: TypeAlias = tuple[int, int, int]

#: The curve is a·x² + y² = 1 + d·x²·y².
_A, _D = 168700, 168696
#: The base point, and its order.
_BASE = (
    5299619240641551281634865583518297030282874472190772894086521144482721001553,
    16950150798460657717958625567821834550301663161624707787222815936182638968203,
    1,
)
_ORDER = 2736030358979909402780800718157159386076813972158567259200215660948447373041
_NEUTRAL = (0, 1, 1)


def is_signed(key: bytes, message: int, signature: bytes) -> bool:
    """Returns whether the signature (R, S) is valid under the key A.

    That is so if S·B = R + Poseidon(R, A, message)·8·A, S is below the order, and 8·A is not 0.
    """
    try:
        a, r = unpack_point(key), unpack_point(signature[:32])
    except Unproven:
        return False
    s, eight_a = int.from_bytes(signature[32:], "little"), _times(8, (*a, 1))
    right = _add((*r, 1), _times(poseidon([*r, *a, message]), eight_a))
    return s < _ORDER and not _equal(eight_a, _NEUTRAL) and _equal(_times(s, _BASE), right)


def unpack_point(packed: bytes) -> tuple[int, int]:
    """Returns a point's x and y, or raises `Unproven` unless the bytes are its only encoding.

    The bytes hold y, and in their top bit whether x is in the upper half of the field.
    """
    is_upper, y = divmod(int.from_bytes(packed, "little"), 2**255)
    square = (1 - y * y) * pow(_A - _D * y * y, -1, P) % P
    x = _square_root(square)
    need(y < P and x * x % P == square and not (is_upper and x == 0), "a key is not on the curve")
    return x if (x > P // 2) == is_upper else P - x, y


def _add(first: _Point, second: _Point) -> _Point:
    """Adds any two points, by the formula of Bernstein et al., "Twisted Edwards curves" (2008)."""
    (x1, y1, z1), (x2, y2, z2) = first, second
    zz, xx, yy = z1 * z2 % P, x1 * x2 % P, y1 * y2 % P
    square, twist = zz * zz % P, _D * xx * yy % P
    f, g = square - twist, square + twist
    return zz * f * (x1 * y2 + y1 * x2) % P, zz * g * (yy - _A * xx) % P, f * g % P


def _times(scalar: int, point: _Point) -> _Point:
    product = _NEUTRAL
    for bit in f"{scalar:b}":
        product = _add(product, product)
        if bit == "1":
            product = _add(product, point)
    return product


def _equal(first: _Point, second: _Point) -> bool:
    (x1, y1, z1), (x2, y2, z2) = first, second
    return (x1 * z2 - x2 * z1) % P == 0 and (y1 * z2 - y2 * z1) % P == 0


def _square_root(square: int) -> int:
    """Computes a square root modulo P with the Tonelli-Shanks algorithm.

    It relies on two facts: P − 1 is 2^28 times an odd number, and 5 is not a square modulo P.
    """
    odd = (P - 1) >> 28
    root, rest, unit = pow(square, (odd + 1) // 2, P), pow(square, odd, P), pow(5, odd, P)
    for order in range(26, -1, -1):
        if pow(rest, 1 << order, P) != 1:
            root, rest = root * unit % P, rest * unit * unit % P
        unit = unit * unit % P
    return root
