"""The Python client of smt-node: make and receive payments, and call shared objects.

The methods of `Connection`, `Wallet` and `SharedObject` block. `AsyncConnection`, `AsyncWallet` and
`AsyncSharedObject` offer the same methods for asyncio.
"""

from . import form as t
from .blocking import Answer, Connection, Presence, PresenceSession, SharedObject, Stream, Wallet
from .connection import AsyncConnection
from .error import SmtError
from .gas import Gas, Simulation
from .history import Change, HistoryEntry
from .key import Address, Key, Signer
from .network import Network
from .object import AsyncAnswer, AsyncSharedObject
from .operation import Emitted, Event, Operation, Sent
from .page import PageRange, async_rows, rows
from .payment import Payment, Payout, Refusal
from .presence import AsyncPresence, AsyncPresenceSession
from .request import new_id
from .stream import AsyncStream, Failed
from .wallet import AsyncWallet, WaitFor

__all__ = [
    "Address",
    "Answer",
    "AsyncAnswer",
    "AsyncConnection",
    "AsyncPresence",
    "AsyncPresenceSession",
    "AsyncSharedObject",
    "AsyncStream",
    "AsyncWallet",
    "Change",
    "Connection",
    "Emitted",
    "Event",
    "Failed",
    "Gas",
    "HistoryEntry",
    "Key",
    "Network",
    "Operation",
    "PageRange",
    "Payment",
    "Payout",
    "Presence",
    "PresenceSession",
    "Refusal",
    "Sent",
    "SharedObject",
    "Signer",
    "Simulation",
    "SmtError",
    "Stream",
    "WaitFor",
    "Wallet",
    "async_rows",
    "new_id",
    "rows",
    "t",
]
