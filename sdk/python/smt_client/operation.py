"""What has happened on an object, as the endpoint reports it."""

from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from . import form as t
from .error import SmtError
from .key import Address
from .reply import Reply

_T = TypeVar("_T")


@dataclass(frozen=True)
class Emitted:
    """An event of an operation. `object` has emitted it: the operation's object, or one that it has called."""

    object: Address
    name: str
    #: Decoded without a type, so records are lists and addresses are bytes. None if `cbor` is malformed.
    value: Any
    cbor: bytes


@dataclass(frozen=True)
class Sent:
    """A payment that an object has made, a message, which has a `method`, or a `reply`."""

    id: str
    sender: Address
    to: Address
    amount: int
    method: int | None
    reply: bool


@dataclass(frozen=True)
class Operation:
    """An operation that has run. `arguments` and `answer` are CBOR, and `time` is in milliseconds since 1970."""

    id: str
    ordinal: int
    caller: Address
    seq: int
    method: int
    arguments: bytes
    time: float
    answer: bytes | None
    error: SmtError | None
    #: `signed`, `payment`, `message`, `reply`, `call` or `schedule`. A `call` is an operation of another object that has called this
    #: one: it has only this object's events, and neither arguments nor an answer.
    origin: str
    #: The money that came with it, or 0.
    amount: int
    events: list[Emitted]
    log: list[str]
    sent: list[Sent]
    #: The gas that it has cost; 0 without prices.
    gas: int


@dataclass(frozen=True)
class Event(Generic[_T]):
    """A typed event, with the ordinal and the caller of its operation. One operation can emit several."""

    value: _T
    ordinal: int
    caller: Address


def read_operation(record: Reply) -> Operation:
    has_failed = record.has("error")
    return Operation(
        id=record.hex("id", 32).hex(),
        ordinal=record.number("ordinal"),
        caller=record.address("caller"),
        seq=record.number("seq"),
        method=record.count("method"),
        arguments=record.hex("arguments"),
        time=record.number("time_us") / 1000,
        answer=None if has_failed else record.hex("answer"),
        error=record.error() if has_failed else None,
        origin=record.text("origin"),
        amount=record.number("amount", 0),
        events=[_emitted(event) for event in record.parts("events", optional=True)],
        log=record.texts("log"),
        sent=[_sent(sent) for sent in record.parts("sent", optional=True)],
        gas=record.number("gas", 0),
    )


def _emitted(event: Reply) -> Emitted:
    cbor = event.hex("value")
    try:
        value = t.untyped.decode(cbor, "")
    except SmtError:
        value = None
    return Emitted(event.address("object"), event.text("name"), value, cbor)


def _sent(sent: Reply) -> Sent:
    method = sent.count("method") if sent.has("method") else None
    return Sent(
        sent.hex("id", 32).hex(),
        sent.address("from"),
        sent.address("to"),
        sent.number("amount"),
        method,
        sent.flag("reply"),
    )
