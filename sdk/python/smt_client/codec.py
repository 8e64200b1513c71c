"""Reads the canonical bytes of `docs/reference/formats.md`."""


class Unproven(Exception):
    """Bytes are malformed, or do not prove what they should. It never reaches the library's user."""


def need(holds: bool, why: str) -> None:
    if not holds:
        raise Unproven(why)


def little(value: int, length: int) -> bytes:
    return value.to_bytes(length, "little")


class Reader:
    """Takes fields from the front of a byte string."""

    def __init__(self, data: bytes) -> None:
        self._data, self.at = data, 0

    def take(self, length: int) -> bytes:
        need(self.at + length <= len(self._data), "it is cut short")
        self.at += length
        return self._data[self.at - length : self.at]

    def number(self, length: int) -> int:
        return int.from_bytes(self.take(length), "little")

    def count(self, most: int) -> int:
        """The length of a list."""
        need((count := self.number(4)) <= most, "a list is too long")
        return count

    def since(self, start: int) -> bytes:
        """What was taken from the offset `start` on."""
        return self._data[start : self.at]

    def end(self) -> None:
        need(self.at == len(self._data), "it has more bytes than it should")
