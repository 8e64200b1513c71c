"""The Poseidon hash over the scalar field of BN254, with circomlib's parameters.

The client needs it for the genesis hash, and for headers and their BabyJubJub signatures.
All inputs are public, so the code need not run in constant time.

The round constants and matrices are generated as the Poseidon paper specifies, which takes less
space than listing them.
"""

import functools
import itertools
from collections.abc import Iterator, Sequence

#: The field's prime modulus.
P = 21888242871839275222246405745257275088548364400416034343698204186575808495617
_FULL_ROUNDS = 8
#: The number of partial rounds for 1, 2, …, 12 inputs.
_PARTIAL_ROUNDS = (56, 57, 56, 60, 60, 63, 64, 63, 60, 66, 60, 65)


def poseidon(inputs: Sequence[int]) -> int:
    """Hashes 1 to 12 field elements.

    The first hash of each length takes about 50 ms, because it generates the constants. Later
    hashes take a few milliseconds.
    """
    rounds, matrix = _parameters(len(inputs) + 1)
    state = [0, *inputs]
    for number, constants in enumerate(rounds):
        state = [value + constant for value, constant in zip(state, constants)]
        is_partial = _FULL_ROUNDS // 2 <= number < len(rounds) - _FULL_ROUNDS // 2
        state = [
            value if is_partial and place else pow(value, 5, P) for place, value in enumerate(state)
        ]
        state = [sum(factor * value for factor, value in zip(row, state)) % P for row in matrix]
    return state[0]


def poseidon_list(elements: Sequence[int]) -> int:
    """Hashes any number of field elements, by chaining hashes of up to 11 new elements each."""
    state = len(elements)
    for start in range(0, len(elements), 11):
        state = poseidon([state, *elements[start : start + 11]])
    return state


def halves(digest: bytes) -> list[int]:
    """Splits a 32-byte digest into two field elements, because it may not fit into one."""
    return [int.from_bytes(digest[:16]), int.from_bytes(digest[16:])]


@functools.cache
def _parameters(width: int) -> tuple[list[list[int]], list[list[int]]]:
    """Generates each round's constants and the MDS matrix, for a state of `width` elements."""
    partial = _PARTIAL_ROUNDS[width - 2]
    # The seed encodes a prime field, the S-box x^5, the field's 254 bits, the width and the rounds.
    bits = _grain(f"01{0:04b}{254:012b}{width:012b}{_FULL_ROUNDS:010b}{partial:010b}" + "1" * 30)
    numbers = (int("".join(itertools.islice(bits, 254)), 2) for _ in itertools.count())
    elements = (number for number in numbers if number < P)
    rounds = [list(itertools.islice(elements, width)) for _ in range(_FULL_ROUNDS + partial)]
    xs, ys = (list(itertools.islice(numbers, width)) for _ in range(2))
    return rounds, [[pow(x + y, -1, P) for y in ys] for x in xs]


def _grain(seed: str) -> Iterator[str]:
    """Yields the pseudorandom bits of the paper's Grain shift register, as "0" and "1".

    The first 160 bits are discarded. The rest are read in pairs, and the second bit of a pair is
    yielded only if the first is 1.
    """
    state = int(seed[::-1], 2)
    for step in itertools.count():
        # A new bit depends only on bits at least 18 positions back, so 16 can be computed at once.
        made = (
            state >> 62 ^ state >> 51 ^ state >> 38 ^ state >> 23 ^ state >> 13 ^ state
        ) & 0xFFFF
        state = state >> 16 | made << 64
        if step >= 160 // 16:
            yield from _KEPT[made & 0xFF] + _KEPT[made >> 8]


#: For each byte, the bits that `_grain` yields from its four pairs, lowest pair first.
_KEPT = [
    "".join(str(byte >> at + 1 & 1) for at in (0, 2, 4, 6) if byte >> at & 1) for byte in range(256)
]
