"""Downloads a large genesis file in parts, for `endpoints.py`, which then verifies it.

A download resumes where it stopped after a lost connection or a timeout.
"""

from .channel import Channel
from .reply import Reply

_GENESIS_PART_BYTES, _GENESIS_BYTES_MAX = 1 << 20, 512 << 20


class Downloads:
    """The unfinished downloads of the genesis file, one for each endpoint.

    Only a whole file can be verified. If we mixed parts from several endpoints, an honest endpoint
    could be blamed for a part that a lying one has sent.
    """

    def __init__(self) -> None:
        #: For each endpoint's index: the hash and length that it has announced, and the parts
        #: received so far, by offset.
        self._begun: dict[int, tuple[object, dict[int, bytes]]] = {}

    async def finish(self, endpoint: int, channel: Channel, reply: Reply) -> bytes | None:
        """Returns the unverified genesis file that a reply to `smt_getGenesis` announces.

        A small file is in the reply itself. For a large one, this fetches the missing parts.
        Returns None if the endpoint offers no file, or one that is too large.
        """
        if reply.has("file"):
            return reply.hex("file")
        if (
            not isinstance(length := reply.fields.get("file_bytes"), int)
            or length > _GENESIS_BYTES_MAX
        ):
            return None
        name, begun = (reply.fields.get("hash"), length), self._begun.get(endpoint)
        parts = begun[1] if begun and begun[0] == name else {}
        self._begun[endpoint] = (name, parts)
        for offset in range(len(parts) * _GENESIS_PART_BYTES, length, _GENESIS_PART_BYTES):
            part = Reply(await channel.call("smt_getGenesis", {"offset": offset}))
            parts[offset] = part.hex("part", min(_GENESIS_PART_BYTES, length - offset))
        self._begun.pop(endpoint, None)
        return b"".join(parts.values())
