"""The results of `Connection.gas` and `SharedObject.simulate`, and their parsers."""

from dataclasses import dataclass
from typing import Generic, TypeVar

from .error import SmtError
from .key import Address
from .reply import Reply

_T = TypeVar("_T")


@dataclass(frozen=True)
class Gas:
    """The gas that a key or an object can use, according to the endpoint."""

    #: The owner of the gas: the queried address itself, or the object that created it.
    sponsor: Address
    balance: int
    #: The part of the balance that guests cannot use.
    kept: int
    #: The maximum gas per second that the sponsor spends on each member.
    member_rate: int
    #: The maximum gas per second that the sponsor spends on all guests together.
    guests_rate: int


@dataclass(frozen=True)
class Simulation(Generic[_T]):
    """What a call would do if it ran now, according to the endpoint.

    If the call would fail, `error` is set. Otherwise `answer` is its result.
    """

    answer: _T | None
    error: SmtError | None
    fuel: int
    #: The gas that the call would cost on a network with prices.
    gas: int
    #: The price of that gas in the smallest unit of money, or 0 on a network without prices.
    price: int


def read_gas(reply: Reply) -> Gas:
    """Parses the gas in a reply to `smt_getResources`."""
    gas = reply.part("gas")
    return Gas(
        gas.address("sponsor"),
        *map(gas.number, ("balance", "kept", "member_rate", "guests_rate")),
    )


def read_simulation(reply: Reply) -> Simulation[bytes]:
    """Parses a reply to `smt_simulate`, and leaves the answer as CBOR."""
    answer, error = (None, reply.error()) if reply.has("error") else (reply.hex("answer"), None)
    return Simulation(
        answer, error, reply.number("fuel"), reply.number("gas"), reply.number("price", 0)
    )
