"""The items that the streams `operations` and `events` of a shared object yield, and their parsers.

They describe operations that have run. The data comes from the endpoint and is not verified.
"""

from dataclasses import dataclass
from typing import Any, Generic, TypeVar

from . import form as t
from .error import SmtError
from .key import Address
from .reply import Reply

_T = TypeVar("_T")


@dataclass(frozen=True)
class Emitted:
    """An event that a program has emitted during an operation.

    `object` is the emitter: the operation's own object, or an object that it has called.
    """

    object: Address
    name: str
    #: `cbor` decoded without knowing its type, so structs appear as lists and addresses as bytes.
    #: None if `cbor` is malformed.
    value: Any
    cbor: bytes


@dataclass(frozen=True)
class Sent:
    """A credit that an object has sent during an operation.

    It is a message to another object if `method` is set, a reply if `reply` is true, and otherwise
    a payment.
    """

    id: str
    sender: Address
    to: Address
    amount: int
    method: int | None
    reply: bool


@dataclass(frozen=True)
class Operation:
    """An operation that has run.

    `arguments` and `answer` are CBOR, and `time` is in milliseconds since 1970.
    """

    id: str
    ordinal: int
    caller: Address
    seq: int
    method: int
    arguments: bytes
    time: float
    answer: bytes | None
    error: SmtError | None
    #: What caused the operation: `signed`, `payment`, `message`, `reply`, `call` or `schedule`.
    #: `call` means that an operation on another object has called this object. Such a record has
    #: only this object's events, and neither arguments nor an answer.
    origin: str
    #: The money that was sent with the operation, or 0.
    amount: int
    events: list[Emitted]
    log: list[str]
    sent: list[Sent]
    #: The gas that the operation has cost, or 0 on a network without prices.
    gas: int


@dataclass(frozen=True)
class Event(Generic[_T]):
    """An event decoded to its type, with the ordinal and the caller of its operation.

    One operation can emit several events, which then share an ordinal.
    """

    value: _T
    ordinal: int
    caller: Address


def read_operation(record: Reply) -> Operation:
    """Parses an operation from an endpoint's JSON, or raises `bad_reply`."""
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
        # The empty string is the address prefix, which an untyped value does not need.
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
