"""Ed25519 keys and signatures, hashing, and the conversion of addresses to and from text.

Applications use `Key`, or implement `Signer`.
"""

import asyncio
import functools
import hashlib
import inspect
import re
import secrets
from collections.abc import Awaitable
from typing import Protocol, TypeAlias

from bech32m import codecs  # type: ignore[import-untyped, unused-ignore]
from blake3 import blake3
from nacl import bindings
from nacl.exceptions import CryptoError
from nacl.signing import SigningKey

from .error import SmtError, invalid

#: The address of an account or object as text: 32 bytes encoded in bech32m.
Address: TypeAlias = str

#: The address prefixes of networks with real money, test networks and development networks.
PREFIXES = ("smt", "smttest", "smtdev")
#: The order of ed25519's base point, and the encoding of its neutral element.
_ORDER = 2**252 + 27742317777372353535851937790883648493
_NEUTRAL = (1).to_bytes(32, "little")


class Signer(Protocol):
    """Signs with an ed25519 key that can be kept elsewhere, such as in a hardware module.

    The library verifies each signature that a custom signer returns.
    """

    @property
    def public_key(self) -> bytes:
        """The 32 bytes of the ed25519 public key."""

    def sign(self, id: bytes, /) -> bytes | Awaitable[bytes]:
        """Returns the 64-byte signature of a 32-byte id, such as a payment's hash.

        Unless this method is `async`, it runs on a separate thread and is allowed to block.
        """


class Key:
    """An ed25519 key in memory. `secret` is 64 hex digits, with or without `0x`.

    Anyone who knows the secret can pay and call objects with this key.
    """

    def __init__(self, secret: str) -> None:
        if not isinstance(secret, str) or not re.fullmatch("(0[xX])?[0-9a-fA-F]{64}", secret):
            raise invalid("a secret key has 64 hex digits")
        self._secret = SigningKey(bytes.fromhex(secret[-64:]))
        self.public_key = bytes(self._secret.verify_key)

    def __repr__(self) -> str:
        return f"<Key with the public key {self.public_key.hex()}>"

    @staticmethod
    def make() -> "Key":
        """Makes a random key."""
        return Key(secrets.token_hex(32))

    def export(self) -> str:
        """Returns the secret, for `Key(secret)`."""
        return bytes(self._secret).hex()

    def address(self, prefix: str) -> Address:
        """Returns the key's address. `prefix` is the network's: `smt`, `smttest` or `smtdev`."""
        if prefix not in PREFIXES:
            raise invalid("a prefix is smt, smttest or smtdev")
        return address_text(account_of(self.public_key), prefix)

    def sign(self, id: bytes, /) -> bytes:
        """Returns the signature of a 32-byte id."""
        return self._secret.sign(id).signature


def digest(context: str, *parts: bytes) -> bytes:
    """Hashes the concatenated parts with BLAKE3, using `context` for domain separation.

    This is `H(domain, bytes)` in `docs/reference/formats.md`.
    """
    return blake3(b"".join(parts), derive_key_context=context).digest()


def public_key_of(signer: Signer) -> bytes:
    """Returns a signer's public key, or raises `invalid_value` if it has no valid one."""
    public_key = getattr(signer, "public_key", None)
    if not isinstance(public_key, bytes) or len(public_key) != 32:
        raise invalid("a signer is a `Key`, or has a `public_key` of 32 bytes and a method `sign`")
    return public_key


async def signature(signer: Signer, public_key: bytes, id: bytes) -> bytes:
    """Has the signer sign `id`, and returns the signature.

    A custom signer's signature is verified, and its exceptions propagate unchanged.
    """
    if type(signer) is Key:
        return signer.sign(id)
    made = (
        signer.sign(id)
        if inspect.iscoroutinefunction(signer.sign)
        else await asyncio.to_thread(signer.sign, id)
    )
    signed = await made if inspect.isawaitable(made) else made
    if not isinstance(signed, bytes | bytearray) or not is_signed(public_key, id, bytes(signed)):
        raise SmtError(
            "bad_signature",
            "the signer's signature is not valid under its public key; it was not sent",
        )
    return bytes(signed)


def is_signed(public_key: bytes, message: bytes, signed: bytes) -> bool:
    """Returns whether `signed` is a valid ed25519 signature of `message`.

    Like the nodes, it follows ZIP-215, which checks 8·s·B = 8·R + k·8·A, and rejects keys of small
    order.

    We cannot use libsodium's own verification, because it is stricter. A payer could craft a
    signature that the nodes accept and we reject. The payee's stream of incoming payments would
    then be stuck at that payment forever.
    """
    s = int.from_bytes(signed[32:], "little")
    if len(signed) != 64 or s >= _ORDER:
        return False
    k = (
        int.from_bytes(hashlib.sha512(signed[:32] + public_key + message).digest(), "little")
        % _ORDER
    )
    try:
        left = (
            bindings.crypto_scalarmult_ed25519_base_noclamp((8 * s % _ORDER).to_bytes(32, "little"))
            if s
            else _NEUTRAL
        )
        scaled = bindings.crypto_scalarmult_ed25519_noclamp(
            k.to_bytes(32, "little"), _times_eight(public_key)
        )
        return left == bindings.crypto_core_ed25519_add(_times_eight(signed[:32]), scaled)
    except CryptoError:
        return False


def _times_eight(point: bytes) -> bytes:
    for _ in range(3):
        point = bindings.crypto_core_ed25519_add(point, point)
    return point


def account_of(public_key: bytes) -> bytes:
    """Returns the 32-byte address of a public key."""
    return digest("smt 2026-11-20 account address", public_key)


def object_of(first: bytes) -> bytes:
    """Returns an object's address: the first 16 bytes of `first`, and then their complement."""
    return first[:16] + bytes(byte ^ 0xFF for byte in first[:16])


def is_object(address: bytes) -> bool:
    return object_of(address) == address


@functools.lru_cache(64)
def address_text(address: bytes, prefix: str) -> Address:
    """Encodes a 32-byte address as bech32m text."""
    return str(
        codecs.bech32_encode(prefix, codecs.convertbits(address, 8, 5), codecs.Encoding.BECH32M)
    )


def split_address(text: Address) -> tuple[str, bytes]:
    """Decodes an address into its prefix and its 32 bytes, or raises `bad_address`."""
    try:
        prefix, groups, encoding = codecs.bech32_decode(text if isinstance(text, str) else "")
        address = bytes(codecs.convertbits(groups, 5, 8, False))
        # Check the prefix, because a secret viewing key for private payments is also 32 bytes in
        # bech32m, and must never be sent to an endpoint by mistake.
        if prefix in PREFIXES and encoding == codecs.Encoding.BECH32M and len(address) == 32:
            return prefix, address
    except ValueError:
        pass
    raise SmtError(
        "bad_address",
        "this is no address: is it mistyped? An address is a text that begins with smt1, "
        "smttest1 or smtdev1",
    )


def address_bytes(text: Address, prefix: str) -> bytes:
    """Returns the 32 bytes of an address, or raises `bad_address` unless it has this prefix."""
    found, address = split_address(text)
    if found != prefix:
        raise SmtError(
            "bad_address",
            f"the address belongs to another network: this one's addresses begin with {prefix}1",
            final=True,
        )
    return address


def shard_at(level: int, address: bytes) -> int:
    """Returns the index of the shard in which a 32-byte address lives, among `3**level`."""
    return int(int.from_bytes(address) * 3**level >> 256)
