"""Helpers for the modules that decode and verify receipts, proofs and genesis files.

`docs/reference/formats.md` specifies the encoding: fields have a fixed order and width, integers
are little-endian, and a list begins with its length as a u32.
"""


class Unproven(Exception):
    """Raised if bytes are malformed or do not prove what they should.

    The library converts it to an `SmtError` before it reaches the user.
    """


def need(holds: bool, why: str) -> None:
    """Raises `Unproven` with the message `why` unless the condition holds."""
    if not holds:
        raise Unproven(why)


def content(data: bytes, mark: bytes) -> bytes:
    """Checks the mark and the version of a receipt or a genesis file, and returns what follows."""
    reader = Reader(data)
    found, version = reader.take(len(mark)), reader.number(1)
    need(found == mark and version > 0, "its first bytes are wrong")
    need(
        version == 1,
        f"it has format version {version}, but this release reads version 1: "
        "install a newer release",
    )
    return data[reader.at :]


def little(value: int, length: int) -> bytes:
    """Encodes an unsigned integer as `length` little-endian bytes."""
    return value.to_bytes(length, "little")


class Reader:
    """Reads consecutive fields from a byte string. `at` is the offset of the next field."""

    def __init__(self, data: bytes) -> None:
        self._data, self.at = data, 0

    def take(self, length: int) -> bytes:
        """Reads the next `length` bytes."""
        need(self.at + length <= len(self._data), "it is cut short")
        self.at += length
        return self._data[self.at - length : self.at]

    def number(self, length: int) -> int:
        """Reads an unsigned little-endian integer of `length` bytes."""
        return int.from_bytes(self.take(length), "little")

    def flag(self) -> bool:
        """Reads a byte that must be 0 or 1."""
        need((byte := self.number(1)) < 2, "a flag is malformed")
        return byte == 1

    def count(self, maximum: int) -> int:
        """Reads the length of a list, and checks that it does not exceed `maximum`."""
        need((count := self.number(4)) <= maximum, "a list is too long")
        return count

    def since(self, start: int) -> bytes:
        """Returns the bytes that have been read since the offset `start`."""
        return self._data[start : self.at]

    def end(self) -> None:
        """Checks that no bytes are left over."""
        need(self.at == len(self._data), "it has more bytes than it should")
