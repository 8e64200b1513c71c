"""Converts between Python values and the CBOR that programs use for arguments and answers.

A *form* is the encoder and decoder of one type, such as `u64` or `list(string)`. Generated clients
combine forms to describe each method. The package exports this module as `t`.

Several forms have the names of Python's built-in types, so this file refers to those types as
`builtins.list`, `builtins.bytes` and so on.
"""

import builtins
import dataclasses
import math
import re
import struct
from collections.abc import Callable, Sequence
from typing import Any, Generic, Literal, NoReturn, TypeVar

import cbor2

from .error import SmtError, invalid
from .key import Address, address_bytes, address_text

_T = TypeVar("_T")
_Key = TypeVar("_Key")
_Word = TypeVar("_Word", bound=str)


@dataclasses.dataclass(frozen=True)
class Form(Generic[_T]):
    """The encoder and decoder of one type.

    `write` validates a Python value and returns its CBOR. `read` validates a value that cbor2 has
    decoded, and converts it to the Python type. The second argument of both is the network's
    address prefix, such as `smt`, which only addresses need.
    """

    write: Callable[[Any, str], builtins.bytes]
    read: Callable[[Any, str], _T]

    def decode(self, data: builtins.bytes, prefix: str) -> _T:
        """Decodes CBOR from a program. Raises `unexpected_answer` if it is not of this type."""
        try:
            return self.read(cbor2.loads(data, semantic_decoders=_NoTags()), prefix)
        except (SmtError, cbor2.CBORError, ValueError, RecursionError) as error:
            raise SmtError(
                "unexpected_answer",
                f"the value is of another type; is this client that of the program? {error}",
            ) from error


class _NoTags(dict[int, Any]):
    """A table of tag decoders for cbor2 that rejects every CBOR tag.

    Programs write no tags. If we accepted them, a short malicious answer could expand to any size.
    """

    def __missing__(self, tag: int) -> NoReturn:
        raise ValueError(f"it has the tag {tag}")


def _described(value: Any) -> str:
    """Describes a value's type for an error message, without revealing the value."""
    if isinstance(value, type):
        return f"the class {value.__name__} itself: write {value.__name__}(...) for an instance"
    return f"this {type(value).__name__}"


def _no_variant(value: Any, names: Sequence[str]) -> SmtError:
    """Returns the error for a value that is not one of an enum's variants.

    Only a short value is quoted, because a longer one could be a secret that was passed by mistake.
    """
    shown = (
        repr(value) if isinstance(value, (str, int)) and len(str(value)) < 32 else _described(value)
    )
    return invalid(f"one of {', '.join(names)} is needed, not {shown}")


def _need(value: Any, fits: builtins.bool, what: str) -> Any:
    if not fits:
        raise invalid(f"{what} is needed, not {_described(value)}")
    return value


def _plain(fits: Callable[[Any], builtins.bool], what: str) -> Form[Any]:
    """Returns a form for values that need no conversion, but only the check `fits`.

    `what` describes the expected values in errors.
    """
    return Form(
        lambda value, _: cbor2.dumps(_need(value, fits(value), what)),
        lambda value, _: _need(value, fits(value), what),
    )


def _integer(low: int, end: int) -> Form[int]:
    return _plain(
        lambda value: type(value) is int and low <= value < end,
        f"a whole number from {low} to {end - 1}",
    )


def _wide(low: int) -> Form[int]:
    """Returns the form of a 128-bit integer type whose minimum is `low`.

    A value outside the range of CBOR's integers is encoded as a string of 16 bytes, big-endian.
    """
    check = _integer(low, low + 2**128).read

    def write(value: Any, prefix: str) -> builtins.bytes:
        return cbor2.dumps(
            value
            if -(2**64) <= check(value, prefix) < 2**64
            else value.to_bytes(16, signed=low < 0)
        )

    def read(value: Any, prefix: str) -> int:
        return (
            int.from_bytes(value, signed=low < 0)
            if isinstance(value, builtins.bytes) and len(value) == 16
            else check(value, prefix)
        )

    return Form(write, read)


def byte_array(length: int | None) -> Form[builtins.bytes]:
    """Returns the form of a byte string of exactly `length` bytes, or of any length for None."""

    def check(value: Any, _: str) -> builtins.bytes:
        data = builtins.bytes(
            _need(
                value, isinstance(value, (builtins.bytes, bytearray, memoryview)), "a byte string"
            )
        )
        _need(value, length in (None, len(data)), f"a string of {length} bytes")
        return data

    return Form(lambda value, prefix: cbor2.dumps(check(value, prefix)), check)


def _is_text(value: Any) -> builtins.bool:
    """Returns whether `value` is a string without surrogates, which UTF-8 cannot encode."""
    return isinstance(value, str) and not re.search("[\ud800-\udfff]", value)


def _float(value: Any, _: str) -> builtins.bytes:
    # cbor2 would use a shorter encoding for infinity and NaN. Programs accept only eight bytes, and
    # only one bit pattern for NaN.
    _need(value, isinstance(value, float) or type(value) is int and abs(value) <= 2**53, "a float")
    return b"\xfb" + struct.pack(">d", math.nan if math.isnan(value) else value)


def _single(value: Any, prefix: str) -> builtins.bytes:
    """Rounds a number to single precision, and encodes it as a 64-bit CBOR float."""
    # This first call only validates the value.
    _float(value, prefix)
    try:
        return _float(struct.unpack(">f", struct.pack(">f", value))[0], prefix)
    except OverflowError:
        raise invalid("a float in the range of f32 is needed") from None


def _items(value: Any, count: int | None = None) -> builtins.list[Any]:
    _need(value, isinstance(value, (builtins.list, builtins.tuple)), "a list")
    return [*_need(value, count in (None, len(value)), f"a list of {count}")]


def _array(items: Sequence[builtins.bytes]) -> builtins.bytes:
    # An array's header is encoded like its length as an integer, but with major type 4.
    head = cbor2.dumps(len(items))
    return builtins.bytes([head[0] | 0x80]) + head[1:] + b"".join(items)


#: Any value, as cbor2 decodes it.
untyped: Form[Any] = _plain(lambda _: True, "")
unit: Form[None] = _plain(lambda value: value is None, "None")
bool: Form[builtins.bool] = _plain(lambda value: isinstance(value, builtins.bool), "True or False")
bytes = byte_array(None)
string: Form[str] = _plain(_is_text, "a text")
char: Form[str] = _plain(lambda value: _is_text(value) and len(value) == 1, "one character")
u8, u16, u32, u64 = (_integer(0, 2**bits) for bits in (8, 16, 32, 64))
i8, i16, i32, i64 = (_integer(-(2**bits), 2**bits) for bits in (7, 15, 31, 63))
u128, i128 = _wide(0), _wide(-(2**127))
f64: Form[float] = Form(_float, lambda value, _: _need(value, isinstance(value, float), "a float"))
f32: Form[float] = Form(_single, f64.read)
address: Form[Address] = Form(
    lambda value, prefix: cbor2.dumps(
        address_bytes(_need(value, isinstance(value, str), "an address"), prefix)
    ),
    lambda value, prefix: address_text(
        _need(value, len(bytes.read(value, prefix)) == 32, "an address"), prefix
    ),
)


def option(of: Form[_T]) -> Form[_T | None]:
    """Returns the form of a value that is either None or of the form `of`."""
    return Form(
        lambda value, prefix: (
            unit.write(value, prefix) if value is None else of.write(value, prefix)
        ),
        lambda value, prefix: None if value is None else of.read(value, prefix),
    )


def list(of: Form[_T], length: int | None = None) -> Form[builtins.list[_T]]:
    """Returns the form of a list of items of the form `of`, optionally of a fixed length."""
    return Form(
        lambda values, prefix: _array(
            [of.write(value, prefix) for value in _items(values, length)]
        ),
        lambda values, prefix: [of.read(value, prefix) for value in _items(values, length)],
    )


def tuple(*of: Form[Any]) -> Form[builtins.tuple[Any, ...]]:
    """Returns the form of a tuple with one item for each of the given forms."""
    return Form(
        lambda values, prefix: _array(
            [form.write(value, prefix) for form, value in zip(of, _items(values, len(of)))]
        ),
        lambda values, prefix: builtins.tuple(
            form.read(value, prefix) for form, value in zip(of, _items(values, len(of)))
        ),
    )


def set(of: Form[_T]) -> Form[builtins.set[_T]]:
    """Returns the form of a set, which is encoded as an array.

    The encoded items are sorted, because a set's iteration order differs from run to run.
    """

    def write(values: Any, prefix: str) -> builtins.bytes:
        _need(values, isinstance(values, (builtins.set, frozenset)), "a set")
        return _array(sorted(of.write(value, prefix) for value in values))

    return Form(write, lambda values, prefix: {*list(of).read(values, prefix)})


def map(key: Form[_Key], of: Form[_T]) -> Form[dict[_Key, _T]]:
    """Returns the form of a dict, which is encoded as an array of key-value pairs."""
    pairs = list(tuple(key, of))
    return Form(
        lambda value, prefix: pairs.write(
            [*_need(value, isinstance(value, dict), "a dict").items()], prefix
        ),
        lambda values, prefix: dict(pairs.read(values, prefix)),
    )


def _fields(kind: Any, value: Any) -> builtins.list[Any]:
    """Returns the field values of an instance of the dataclass `kind`, in declaration order."""
    _need(value, isinstance(value, kind), f"a {kind.__name__}")
    return [getattr(value, field.name) for field in dataclasses.fields(kind)]


def record(kind: type[_T], *of: Form[Any]) -> Form[_T]:
    """Returns the form of the dataclass `kind`, which is encoded as an array of its fields.

    Decoding tolerates other versions of the program: missing fields at the end are read as None,
    and extra fields are ignored.
    """
    fields = tuple(*of)
    return Form(
        lambda value, prefix: fields.write(_fields(kind, value), prefix),
        lambda values, prefix: kind(
            *fields.read((_items(values) + [None] * len(of))[: len(of)], prefix)
        ),
    )


def _variant(value: Any) -> builtins.tuple[int, builtins.list[Any]]:
    """Splits a decoded enum into its variant's index and its fields.

    A variant is encoded as `[index, *fields]`, or as the bare index if it has no fields.
    """
    index, *fields = value if isinstance(value, builtins.list) and value else [value]
    return u32.read(index, ""), fields


def choice(*cases: _Word) -> Form[_Word | Literal["unknown"]]:
    """Returns the form of an enum without fields: a string from `cases`, encoded as its index.

    A variant that a newer version of the program has added is read as "unknown".
    """

    def read(value: Any, _: str) -> _Word | Literal["unknown"]:
        index = _variant(value)[0]
        return cases[index] if index < len(cases) else "unknown"

    def write(value: Any, _: str) -> builtins.bytes:
        if value not in cases:
            raise _no_variant(value, cases)
        return cbor2.dumps(cases.index(value))

    return Form(write, read)


def variants(
    *cases: builtins.tuple[type[Any], Sequence[Form[Any]]], unknown: type[Any]
) -> Form[Any]:
    """Returns the form of an enum with fields.

    Each case is a variant's dataclass with the forms of its fields. A variant that a newer version
    of the program has added is read as `unknown()`.
    """
    records = [record(kind, *of) for kind, of in cases]

    def write(value: Any, prefix: str) -> builtins.bytes:
        for index, (kind, of) in enumerate(cases):
            if isinstance(value, kind):
                return (
                    tuple(u32, *of).write([index, *_fields(kind, value)], prefix)
                    if of
                    else u32.write(index, prefix)
                )
        raise _no_variant(value, [kind.__name__ for kind, _ in cases])

    def read(value: Any, prefix: str) -> Any:
        index, fields = _variant(value)
        return records[index].read(fields, prefix) if index < len(records) else unknown()

    return Form(write, read)
