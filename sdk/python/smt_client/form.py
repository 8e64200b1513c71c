"""The forms of all types that programs take and answer. The package exports this module as `t`."""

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
    """`write` checks a value and returns its CBOR. `read` checks what cbor2 has decoded. Both get the prefix of the network's addresses."""

    write: Callable[[Any, str], builtins.bytes]
    read: Callable[[Any, str], _T]

    def decode(self, data: builtins.bytes, prefix: str) -> _T:
        """Reads what a program has written. Raises `unexpected_answer` if that has another type."""
        try:
            return self.read(cbor2.loads(data, semantic_decoders=_NoTags()), prefix)
        except (SmtError, cbor2.CBORError, ValueError, RecursionError) as error:
            raise SmtError(
                "unexpected_answer",
                f"the value is of another type; is this client that of the program? {error}",
            ) from error


class _NoTags(dict[int, Any]):
    """Programs write no tags. With them, a short answer could unfold to any size."""

    def __missing__(self, tag: int) -> NoReturn:
        raise ValueError(f"it has the tag {tag}")


def _described(value: Any) -> str:
    if isinstance(value, type):
        return f"the class {value.__name__} itself: write {value.__name__}(...) for an instance"
    return f"this {type(value).__name__}"


def _no_variant(value: Any, names: Sequence[str]) -> SmtError:
    """Shows no more than a word, because the value may be a secret in the wrong place."""
    shown = (
        repr(value) if isinstance(value, (str, int)) and len(str(value)) < 32 else _described(value)
    )
    return invalid(f"one of {', '.join(names)} is needed, not {shown}")


def _need(value: Any, fits: builtins.bool, what: str) -> Any:
    if not fits:
        raise invalid(f"{what} is needed, not {_described(value)}")
    return value


def _plain(fits: Callable[[Any], builtins.bool], what: str) -> Form[Any]:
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
    """An integer of 128 bits. Beyond CBOR's integers it is a string of 16 bytes, big-endian."""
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
    """Bytes of a fixed length, or of any."""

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
    return isinstance(value, str) and not re.search("[\ud800-\udfff]", value)


def _float(value: Any, _: str) -> builtins.bytes:
    # cbor2 shortens infinity and "not a number". Programs take eight bytes, and one pattern of the latter.
    _need(value, isinstance(value, float) or type(value) is int and abs(value) <= 2**53, "a float")
    return b"\xfb" + struct.pack(">d", math.nan if math.isnan(value) else value)


def _single(value: Any, prefix: str) -> builtins.bytes:
    _float(value, prefix)
    try:
        return _float(struct.unpack(">f", struct.pack(">f", value))[0], prefix)
    except OverflowError:
        raise invalid("a float in the range of f32 is needed") from None


def _items(value: Any, count: int | None = None) -> builtins.list[Any]:
    _need(value, isinstance(value, (builtins.list, builtins.tuple)), "a list")
    return [*_need(value, count in (None, len(value)), f"a list of {count}")]


def _array(items: Sequence[builtins.bytes]) -> builtins.bytes:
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
    return Form(
        lambda value, prefix: (
            unit.write(value, prefix) if value is None else of.write(value, prefix)
        ),
        lambda value, prefix: None if value is None else of.read(value, prefix),
    )


def list(of: Form[_T], length: int | None = None) -> Form[builtins.list[_T]]:
    return Form(
        lambda values, prefix: _array(
            [of.write(value, prefix) for value in _items(values, length)]
        ),
        lambda values, prefix: [of.read(value, prefix) for value in _items(values, length)],
    )


def tuple(*of: Form[Any]) -> Form[builtins.tuple[Any, ...]]:
    return Form(
        lambda values, prefix: _array(
            [form.write(value, prefix) for form, value in zip(of, _items(values, len(of)))]
        ),
        lambda values, prefix: builtins.tuple(
            form.read(value, prefix) for form, value in zip(of, _items(values, len(of)))
        ),
    )


def set(of: Form[_T]) -> Form[builtins.set[_T]]:
    """The items are written in the order of their bytes, because the order of a set differs from run to run."""

    def write(values: Any, prefix: str) -> builtins.bytes:
        _need(values, isinstance(values, (builtins.set, frozenset)), "a set")
        return _array(sorted(of.write(value, prefix) for value in values))

    return Form(write, lambda values, prefix: {*list(of).read(values, prefix)})


def map(key: Form[_Key], of: Form[_T]) -> Form[dict[_Key, _T]]:
    pairs = list(tuple(key, of))
    return Form(
        lambda value, prefix: pairs.write(
            [*_need(value, isinstance(value, dict), "a dict").items()], prefix
        ),
        lambda values, prefix: dict(pairs.read(values, prefix)),
    )


def _fields(kind: Any, value: Any) -> builtins.list[Any]:
    _need(value, isinstance(value, kind), f"a {kind.__name__}")
    return [getattr(value, field.name) for field in dataclasses.fields(kind)]


def record(kind: type[_T], *of: Form[Any]) -> Form[_T]:
    """A dataclass as the array of its fields. It reads fields that an older writer lacks as None, and skips those of a newer one."""
    fields = tuple(*of)
    return Form(
        lambda value, prefix: fields.write(_fields(kind, value), prefix),
        lambda values, prefix: kind(
            *fields.read((_items(values) + [None] * len(of))[: len(of)], prefix)
        ),
    )


def _variant(value: Any) -> builtins.tuple[int, builtins.list[Any]]:
    """The place of a variant, and its fields."""
    place, *fields = value if isinstance(value, builtins.list) and value else [value]
    return u32.read(place, ""), fields


def choice(*cases: _Word) -> Form[_Word | Literal["unknown"]]:
    """An enum without fields: one of several words, by its place. A variant of a newer writer is read as "unknown"."""

    def read(value: Any, _: str) -> _Word | Literal["unknown"]:
        place = _variant(value)[0]
        return cases[place] if place < len(cases) else "unknown"

    def write(value: Any, _: str) -> builtins.bytes:
        if value not in cases:
            raise _no_variant(value, cases)
        return cbor2.dumps(cases.index(value))

    return Form(write, read)


def variants(
    *cases: builtins.tuple[type[Any], Sequence[Form[Any]]], unknown: type[Any]
) -> Form[Any]:
    """An enum with fields: each variant's dataclass, and the forms of its fields. A variant of a newer writer is read as `unknown()`."""
    records = [record(kind, *of) for kind, of in cases]

    def write(value: Any, prefix: str) -> builtins.bytes:
        for place, (kind, of) in enumerate(cases):
            if isinstance(value, kind):
                return (
                    tuple(u32, *of).write([place, *_fields(kind, value)], prefix)
                    if of
                    else u32.write(place, prefix)
                )
        raise _no_variant(value, [kind.__name__ for kind, _ in cases])

    def read(value: Any, prefix: str) -> Any:
        place, fields = _variant(value)
        return records[place].read(fields, prefix) if place < len(records) else unknown()

    return Form(write, read)
