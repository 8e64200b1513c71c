"""The forms of all types that programs take and answer. The package exports this module as `t`."""

import builtins
import dataclasses
import math
import re
import struct
from collections.abc import Callable, Sequence
from typing import Any, Generic, NoReturn, TypeVar

import cbor2

from .error import SmtError, invalid
from .key import Address, address_bytes, address_text

_T = TypeVar("_T")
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
            raise SmtError("unexpected_answer", f"the value is of another type; is this client that of the program? {error}") from error


class _NoTags(dict[int, Any]):
    """Programs write no tags. With them, a short answer could unfold to any size."""

    def __missing__(self, tag: int) -> NoReturn:
        raise ValueError(f"it has the tag {tag}")


def _need(value: Any, fits: builtins.bool, what: str) -> Any:
    if not fits:
        raise invalid(f"{what} is needed, not this {type(value).__name__}")
    return value


def _plain(fits: Callable[[Any], builtins.bool], what: str) -> Form[Any]:
    return Form(lambda value, _: cbor2.dumps(_need(value, fits(value), what)), lambda value, _: _need(value, fits(value), what))


def _integer(low: int, end: int) -> Form[int]:
    return _plain(lambda value: type(value) is int and low <= value < end, f"a whole number from {low} to {end - 1}")


def _float(value: Any, _: str) -> builtins.bytes:
    # cbor2 shortens infinity and "not a number". Programs take eight bytes, and one pattern of the latter.
    _need(value, isinstance(value, float) or type(value) is int and abs(value) <= 2**53, "a float")
    return b"\xfb" + struct.pack(">d", math.nan if math.isnan(value) else value)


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
bytes: Form[builtins.bytes] = _plain(lambda value: isinstance(value, builtins.bytes), "a byte string")
string: Form[str] = _plain(lambda value: isinstance(value, str) and not re.search("[\ud800-\udfff]", value), "a text")
u8, u16, u32, u64 = (_integer(0, 2**bits) for bits in (8, 16, 32, 64))
i8, i16, i32, i64 = (_integer(-(2**bits), 2**bits) for bits in (7, 15, 31, 63))
f64: Form[float] = Form(_float, lambda value, _: _need(value, isinstance(value, float), "a float"))
address: Form[Address] = Form(
    lambda value, prefix: cbor2.dumps(address_bytes(_need(value, isinstance(value, str), "an address"), prefix)),
    lambda value, prefix: address_text(_need(value, len(bytes.read(value, prefix)) == 32, "an address"), prefix),
)


def option(of: Form[_T]) -> Form[_T | None]:
    return Form(
        lambda value, prefix: unit.write(value, prefix) if value is None else of.write(value, prefix),
        lambda value, prefix: None if value is None else of.read(value, prefix),
    )


def list(of: Form[_T]) -> Form[builtins.list[_T]]:
    return Form(
        lambda values, prefix: _array([of.write(value, prefix) for value in _items(values)]),
        lambda values, prefix: [of.read(value, prefix) for value in _items(values)],
    )


def tuple(*of: Form[Any]) -> Form[builtins.tuple[Any, ...]]:
    return Form(
        lambda values, prefix: _array([form.write(value, prefix) for form, value in zip(of, _items(values, len(of)))]),
        lambda values, prefix: builtins.tuple(form.read(value, prefix) for form, value in zip(of, _items(values, len(of)))),
    )


def record(kind: type[_T], *of: Form[Any]) -> Form[_T]:
    """A dataclass as the array of its fields. It reads fields that an older writer lacks as None, and skips those of a newer one."""

    def write(value: Any, prefix: str) -> builtins.bytes:
        _need(value, isinstance(value, kind), f"a {kind.__name__}")
        fields: Any = kind
        return tuple(*of).write([getattr(value, field.name) for field in dataclasses.fields(fields)], prefix)

    return Form(write, lambda values, prefix: kind(*tuple(*of).read((_items(values) + [None] * len(of))[: len(of)], prefix)))


def choice(*cases: _Word) -> Form[_Word]:
    """One of several words, by its place."""
    return Form(
        lambda value, _: cbor2.dumps(cases.index(_need(value, value in cases, f"one of {', '.join(cases)}"))),
        lambda value, prefix: cases[_integer(0, len(cases)).read(value, prefix)],
    )
