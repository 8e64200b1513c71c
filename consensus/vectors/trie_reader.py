"""Reads the trie's encodings in Python; used by `trie_chunks.py`."""

from trie_format import EMPTY


class Refused(Exception):
    """Bytes that are not what they should be."""


def need(holds, rule):
    if not holds:
        raise Refused(rule)


class Reader:
    """Takes fields off bytes; every byte has to be taken."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, count):
        need(self.at + count <= len(self.data), "cut short")
        self.at += count
        return self.data[self.at - count : self.at]

    def byte(self):
        return self.take(1)[0]

    def integer(self, width):
        return int.from_bytes(self.take(width), "little")

    def children(self, bits, count):
        need(bits >> count == 0, "bits without a child")
        hashes = [self.take(32) if bits >> i & 1 else EMPTY for i in range(count)]
        need(
            all(h != EMPTY for i, h in enumerate(hashes) if bits >> i & 1), "a child that is empty"
        )
        return hashes

    def end(self):
        need(self.at == len(self.data), "bytes left over")
