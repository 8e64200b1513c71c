import re
import secrets

from bech32m import codecs
from blake3 import blake3
from nacl.signing import SigningKey

from .error import SmtError

#: An account or object: 32 bytes in bech32m.
Address = str


class Key:
    """An ed25519 key. Whoever has its secret, 64 hex digits with or without `0x`, can pay and call in its name."""

    def __init__(self, secret: str):
        if not re.fullmatch("(0[xX])?[0-9a-fA-F]{64}", secret):
            raise SmtError("invalid_value", "a secret key has 64 hex digits")
        self._secret = SigningKey(bytes.fromhex(secret[-64:]))
        self.public_key = bytes(self._secret.verify_key)

    @staticmethod
    def make() -> "Key":
        return Key(secrets.token_hex(32))

    def export(self) -> str:
        return bytes(self._secret).hex()

    def address(self, prefix: str) -> Address:
        """`prefix` is `address_prefix` of the network."""
        return address_text(blake3(self.public_key, derive_key_context="smt 2026-11-20 account address").digest(), prefix)

    def sign(self, context: str, record: bytes) -> str:
        """Returns the record and the signature of its id, in hex."""
        return (record + self._secret.sign(blake3(record, derive_key_context=context).digest()).signature).hex()


def address_text(address: bytes, prefix: str) -> Address:
    return codecs.bech32_encode(prefix, codecs.convertbits(address, 8, 5), codecs.Encoding.BECH32M)


def address_bytes(text: Address, prefix: str) -> bytes:
    bad = SmtError("bad_address", f"{text!r} is no address: is it mistyped?")
    try:
        found, groups, encoding = codecs.bech32_decode(text)
        address = bytes(codecs.convertbits(groups, 5, 8, False))
    except ValueError:
        raise bad from None
    if encoding != codecs.Encoding.BECH32M or len(address) != 32:
        raise bad
    if found != prefix:
        raise SmtError("wrong_prefix", f"{text} belongs to another network: this one's addresses begin with {prefix}1")
    return address
