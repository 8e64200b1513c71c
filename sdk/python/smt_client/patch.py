"""Decodes the binary WebSocket messages in which a node sends patches for a watched getter.

A message has the subscription's id (u64), the answer's ordinal (u64) and the patch. A patch is a
sequence of steps, each of which appends bytes to the new answer:

- `COPY`, an offset (u32) and a length (u32): append that range of the old answer.
- `INSERT`, a length (u32) and that many bytes: append those bytes.

Numbers are big-endian. `docs/reference/rpc-methods.md` has the specification.
"""

from .error import bad_reply

COPY, INSERT = 0, 1
HEAD_BYTES = 16
#: A flag in the top bit of the subscription's id. It means that the same change of the object has
#: affected another watched getter, whose notification comes next.
MORE = 1 << 63
ANSWER_BYTES_MAX = 256 << 10
#: No patch is longer than one that inserts the longest answer.
PATCH_BYTES_MAX = ANSWER_BYTES_MAX + 5


def read_frame(message: bytes) -> tuple[str, str, bytes, bool]:
    """Splits a message into the subscription's id, the ordinal, the patch and the flag `MORE`.

    The two numbers are returned as decimal strings, as in JSON notifications.
    """
    if not 0 <= len(message) - HEAD_BYTES <= PATCH_BYTES_MAX:
        raise bad_reply("a binary message is too short or too long")
    first = _number(message[:8])
    return (
        str(first % MORE),
        str(_number(message[8:HEAD_BYTES])),
        message[HEAD_BYTES:],
        first >= MORE,
    )


def apply_patch(old: bytes, patch: bytes) -> bytes:
    """Applies `patch` to the answer `old` and returns the new answer, or raises `bad_reply`."""
    answer, at = bytearray(), 0
    while at < len(patch):
        step, number = patch[at], _number(patch[at + 1 : at + 5])
        source, offset, length = (
            (old, number, _number(patch[at + 5 : at + 9]))
            if step == COPY
            else (patch, at + 5, number)
        )
        at += 9 if step == COPY else 5 + length
        if (
            step not in (COPY, INSERT)
            or at > len(patch)
            or offset + length > len(source)
            or len(answer) + length > ANSWER_BYTES_MAX
        ):
            raise bad_reply("a patch is malformed")
        answer += source[offset : offset + length]
    return bytes(answer)


def _number(data: bytes) -> int:
    return int.from_bytes(data, "big")
