"""The binary messages of topic `answer`. docs/reference/rpc-methods.md describes their bytes."""

from .error import bad_reply

COPY, INSERT = 0, 1
HEAD_BYTES = 16
#: This bit of the first number means that the next notification belongs to the same change.
MORE = 1 << 63
ANSWER_BYTES_MAX = 256 << 10
#: No patch is longer than one that inserts the longest answer.
PATCH_BYTES_MAX = ANSWER_BYTES_MAX + 5


def read_frame(message: bytes) -> tuple[str, str, bytes, bool]:
    """Returns the subscription, the ordinal, the patch, and whether more of the change follows."""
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
    """Returns the answer that `patch` makes of `old`."""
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
