"""A balance of gas, and what a call would cost."""

from dataclasses import dataclass
from typing import Generic, TypeVar

from .error import SmtError
from .key import Address
from .reply import Reply

_T = TypeVar("_T")


@dataclass(frozen=True)
class Gas:
    """The gas that a key or an object can use, according to the endpoint."""

    #: Whose gas it is: the address itself, or the object that has created it.
    sponsor: Address
    balance: int
    #: The part of the balance that guests cannot use.
    kept: int
    #: How much gas a second the sponsor spends on each member.
    member_rate: int
    #: How much it spends on all guests together.
    guests_rate: int


@dataclass(frozen=True)
class Simulation(Generic[_T]):
    """What a call would do if it ran now, according to the endpoint. It has an `answer` unless it has an `error`."""

    answer: _T | None
    error: SmtError | None
    fuel: int
    #: What it would cost on a network with prices.
    gas: int
    #: The price of that gas in base units; 0 without prices.
    price: int


def read_gas(reply: Reply) -> Gas:
    return Gas(
        reply.address("sponsor"),
        *map(reply.number, ("balance", "kept", "member_rate", "guests_rate")),
    )


def read_simulation(reply: Reply) -> Simulation[bytes]:
    answer, error = (None, reply.error()) if reply.has("error") else (reply.hex("answer"), None)
    return Simulation(
        answer, error, reply.number("fuel"), reply.number("gas"), reply.number("price", 0)
    )
