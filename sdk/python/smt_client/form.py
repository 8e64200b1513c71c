"""The forms of all types that programs take and answer."""

import builtins
import dataclasses
import math
import re
import struct
from typing import Any, Callable, NamedTuple

import cbor2

from .error import SmtError
from .key import address_bytes, address_text


class Form(NamedTuple):
    """`write` checks a value and returns its CBOR. `read` checks what cbor2 has decoded. Both get the prefix of the network's addresses."""

    write: Callable[[Any, str], builtins.bytes]
    read: Callable[[Any, str], Any]


def _need(value, fits, what):
    if not fits:
        raise SmtError("invalid_value", f"{what} is needed, not {value!r:.60}")
    return value


def _plain(fits, what):
    return Form(lambda value, _: cbor2.dumps(_need(value, fits(value), what)), lambda value, _: _need(value, fits(value), what))


def _integer(low, end):
    return _plain(lambda value: type(value) is int and low <= value < end, f"a whole number from {low} to {end - 1}")


def _float(value, _):
    # cbor2 shortens infinity and "not a number". Programs take eight bytes, and one pattern of the latter.
    _need(value, isinstance(value, float) or type(value) is int and abs(value) <= 2**53, "a float")
    return b"\xfb" + struct.pack(">d", math.nan if math.isnan(value) else value)


def _items(value, count=None):
    _need(value, isinstance(value, (builtins.list, builtins.tuple)), "a list")
    return _need(value, count in (None, len(value)), f"a list of {count}")


def _array(items):
    head = cbor2.dumps(len(items))
    return builtins.bytes([head[0] | 0x80]) + head[1:] + b"".join(items)


unit = _plain(lambda value: value is None, "None")
bool = _plain(lambda value: isinstance(value, builtins.bool), "True or False")
bytes = _plain(lambda value: isinstance(value, builtins.bytes), "a byte string")
string = _plain(lambda value: isinstance(value, str) and not re.search("[\ud800-\udfff]", value), "a text")
u8, u16, u32, u64 = (_integer(0, 2**bits) for bits in (8, 16, 32, 64))
i8, i16, i32, i64 = (_integer(-(2**bits), 2**bits) for bits in (7, 15, 31, 63))
f64 = Form(_float, lambda value, _: _need(value, isinstance(value, float), "a float"))
address = Form(
    lambda value, prefix: cbor2.dumps(address_bytes(_need(value, isinstance(value, str), "an address"), prefix)),
    lambda value, prefix: address_text(_need(value, len(bytes.read(value, prefix)) == 32, "an address"), prefix),
)


def option(of):
    return Form(
        lambda value, prefix: (unit if value is None else of).write(value, prefix),
        lambda value, prefix: None if value is None else of.read(value, prefix),
    )


def list(of):
    return Form(
        lambda values, prefix: _array([of.write(value, prefix) for value in _items(values)]),
        lambda values, prefix: [of.read(value, prefix) for value in _items(values)],
    )


def tuple(*of):
    return Form(
        lambda values, prefix: _array([form.write(value, prefix) for form, value in zip(of, _items(values, len(of)))]),
        lambda values, prefix: builtins.tuple(form.read(value, prefix) for form, value in zip(of, _items(values, len(of)))),
    )


def record(kind, *of):
    """A dataclass as the array of its fields. It reads fields that an older writer lacks as None, and skips those of a newer one."""

    def write(value, prefix):
        _need(value, isinstance(value, kind), f"a {kind.__name__}")
        return tuple(*of).write([getattr(value, field.name) for field in dataclasses.fields(kind)], prefix)

    return Form(write, lambda values, prefix: kind(*tuple(*of).read((_items(values) + [None] * len(of))[: len(of)], prefix)))


def choice(*cases):
    """One of several words, by its place."""
    return Form(
        lambda value, _: cbor2.dumps(cases.index(_need(value, value in cases, f"one of {', '.join(cases)}"))),
        lambda value, prefix: cases[_integer(0, len(cases)).read(value, prefix)],
    )
