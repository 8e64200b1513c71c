"""Fetches a long genesis file in parts, and continues after a lost connection or a timeout."""

from .channel import Channel
from .reply import Reply

_GENESIS_PART_BYTES, _GENESIS_BYTES_MAX = 1 << 20, 512 << 20


class Downloads:
    """Only a whole file can be verified, so each endpoint's parts are kept apart. Otherwise an honest one would be blamed for a liar's."""

    def __init__(self) -> None:
        #: By endpoint: the hash and length that it has named, and its parts by offset.
        self._begun: dict[int, tuple[object, dict[int, bytes]]] = {}

    async def finish(self, endpoint: int, channel: Channel, reply: Reply) -> bytes | None:
        """The unverified file that belongs to a reply of `smt_getGenesis`."""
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
