"""The blocking classes. Each runs its asynchronous twin on a background thread, so both follow the same rules.

Threads and forked processes may share all of them, except a stream or a session. Each process gets a WebSocket of its own.
"""

import functools
import time
from collections.abc import Callable, Coroutine, Sequence
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Self, TypeVar

from .background import run
from .connection import AsyncConnection
from .endpoints import Wait
from .error import SmtError, invalid
from .form import Form
from .gas import Simulation
from .history import HistoryEntry
from .journal import JournalLike
from .key import Address, Signer
from .object import AsyncAnswer, AsyncSharedObject, StandIn
from .operation import Event, Operation
from .payment import Payment
from .presence import AsyncPresence, AsyncPresenceSession
from .stream import AsyncStream, Failed
from .wallet import AsyncWallet

_T = TypeVar("_T")
_P = ParamSpec("_P")


def _blocking(
    method: Callable[Concatenate[Any, _P], Coroutine[Any, Any, _T]],
) -> Callable[Concatenate[Any, _P], _T]:
    """The blocking form of a method of the twin, with its signature and its documentation."""

    @functools.wraps(method)
    def blocking(self: Any, /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        return run(method(self._twin, *args, **kwargs))

    return blocking


class Stream(Generic[_T]):
    """Use it with `for`, from one thread at a time. It ends its subscription when you close it or drop it.

    An error about one item goes to the function `failed`, if the stream has one. Otherwise it is raised, and you can read on. Other errors
    end the stream: each further read raises them again.
    """

    def __init__(self, twin: AsyncStream[_T]) -> None:
        self._twin = twin

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> _T:
        return self.next()

    def next(self, timeout: float | None = None) -> _T:
        """Returns the next item, or raises `timeout` after so many seconds; by default it waits for ever. A later read gets the item."""
        twin, started = self._twin, time.monotonic()

        async def read() -> _T | SmtError:
            wait = Wait(timeout, float("inf"))
            wait.end = started + wait.seconds
            return await twin._item(wait)

        # `failed` runs in the reader's thread, so it may block.
        while True:
            try:
                item = run(read())
            except StopAsyncIteration:
                raise StopIteration from None
            if not isinstance(item, SmtError):
                return item
            twin._report(item)

    def close(self) -> None:
        """Ends the stream. Another thread may call this to end the loop that reads it."""
        run(self._twin.close())


class Connection:
    """Connects to one of several endpoints of a network, and to the next if that one fails. One WebSocket carries all calls and watches.

    `genesis` is the network's genesis hash, from a source that you trust. Without it, the connection reads anywhere, but signs and verifies
    only on a development network. `genesis_file` saves fetching the file, which is long in a large network.

    With a `journal`, each call of a mutator is stored before it is sent, so that `finish_calls` gets its outcome after a crash.

    Timeouts are in seconds. The default is 30, and 150 for what signs a call.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        genesis: str | None = None,
        *,
        journal: JournalLike | None = None,
        genesis_file: bytes | None = None,
    ) -> None:
        self._twin = AsyncConnection(endpoints, genesis, journal=journal, genesis_file=genesis_file)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    close = _blocking(AsyncConnection.close)
    call = _blocking(AsyncConnection.call)
    insist = _blocking(AsyncConnection.insist)
    info = _blocking(AsyncConnection.info)
    network = _blocking(AsyncConnection.network)
    verify_receipt = _blocking(AsyncConnection.verify_receipt)
    publish = _blocking(AsyncConnection.publish)
    create = _blocking(AsyncConnection.create)
    create_with = _blocking(AsyncConnection.create_with)
    hand_over = _blocking(AsyncConnection.hand_over)
    gas = _blocking(AsyncConnection.gas)
    give_gas = _blocking(AsyncConnection.give_gas)
    open_calls = _blocking(AsyncConnection.open_calls)
    finish_calls = _blocking(AsyncConnection.finish_calls)

    def history(self, address: Address, *, timeout: float | None = None) -> Stream[HistoryEntry]:
        """An account's payments, newest first, according to the endpoint: see `AsyncConnection.history`."""
        return Stream(self._twin.history(address, timeout=timeout))

    def incoming(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> Stream[Payment]:
        """The verified payments to an account, oldest first and for ever. Count each id once: see `AsyncConnection.incoming`."""
        return Stream(self._twin.incoming(address, after, failed))


class Wallet:
    """Makes the payments of one key, or of another signer. All wallets of a key need the same journal, and may run at the same time.

    `folder` is the journal, or its folder. The default is a durable `Journal()` in the user's data directory.
    """

    def __init__(
        self, connection: Connection, key: Signer, folder: JournalLike | None = None
    ) -> None:
        self._twin = AsyncWallet(_twin_of(connection), key, folder)

    address = _blocking(AsyncWallet.address)
    balance = _blocking(AsyncWallet.balance)
    fee = _blocking(AsyncWallet.fee)
    payable = _blocking(AsyncWallet.payable)
    pay = _blocking(AsyncWallet.pay)
    pay_many = _blocking(AsyncWallet.pay_many)
    buy_gas = _blocking(AsyncWallet.buy_gas)
    buy_storage = _blocking(AsyncWallet.buy_storage)
    open_payments = _blocking(AsyncWallet.open_payments)
    finish_payments = _blocking(AsyncWallet.finish_payments)
    reach = _blocking(AsyncWallet.reach)
    receipt = _blocking(AsyncWallet.receipt)
    faucet = _blocking(AsyncWallet.faucet)

    def history(self, *, timeout: float | None = None) -> Stream[HistoryEntry]:
        """The connection's `history` of this account."""
        return Stream(self._twin.history(timeout=timeout))

    def incoming(self, after: str | None = None, failed: Failed | None = None) -> Stream[Payment]:
        """The connection's `incoming` for this account."""
        return Stream(self._twin.incoming(after, failed))


class Answer(Generic[_T]):
    """The answer of a method that only reads: get it once, or watch it."""

    def __init__(self, twin: AsyncAnswer[_T]) -> None:
        self._twin = twin

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name):
            raise AttributeError(
                f"an answer has no attribute {name!r}: fetch its value first, as in answer.get().{name}"
            )

    def get(self, *, timeout: float | None = None) -> _T:
        """Returns the answer. It is never older than one that this connection has seen."""
        return run(self._twin.get(timeout=timeout))

    def confirmed(self, *, timeout: float | None = None) -> _T:
        """Returns the answer after everything that was answered to anybody before. Costs as much as an operation."""
        return run(self._twin.confirmed(timeout=timeout))

    def watch(self, failed: Failed | None = None) -> Stream[_T]:
        """The answer now and whenever it changes: see `AsyncAnswer.watch`."""
        return Stream(self._twin.watch(failed))

    def watch_with(
        self, *others: "Answer[Any]", failed: Failed | None = None
    ) -> Stream[tuple[Any, ...]]:
        """This answer and others of the same object, as tuples that each belong to one state: see `AsyncAnswer.watch_with`."""
        if not all(isinstance(other, Answer) for other in others):
            raise invalid("`watch_with` takes the answers of getters")
        return Stream(self._twin.watch_with(*(other._twin for other in others), failed=failed))


class SharedObject:
    """Generated clients extend this. Without a key, or another signer, it can only read. Answers are the endpoint's word.

    With `own_gas`, the key's own gas pays for its calls. By default the object pays. Calls with different payers may overtake each other.
    """

    def __init__(
        self,
        connection: Connection,
        address: Address,
        key: Signer | None = None,
        *,
        own_gas: bool = False,
    ) -> None:
        self._twin = AsyncSharedObject(_twin_of(connection), address, key, own_gas=own_gas)

    @property
    def object_address(self) -> Address:
        return self._twin.object_address

    def ask(
        self, method: int, form: Form[Any], values: Sequence[Any], returns: Form[_T]
    ) -> Answer[_T]:
        """Prepares a call of a method that only reads."""
        return Answer(self._twin.ask(method, form, values, returns))

    def change(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        timeout: float | None = None,
    ) -> _T:
        """Calls a method that may change the object. It takes effect at most once: see `AsyncSharedObject.change`."""
        return run(self._twin.change(method, form, values, returns, timeout=timeout))

    def change_paying(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        pay: int = 0,
        idempotency_key: str | None = None,
        idempotency_period: float | None = None,
        timeout: float | None = None,
    ) -> _T:
        """Calls a payable method. With money the call is a payment: see `AsyncSharedObject.change_paying`."""
        change = self._twin.change_paying(
            method,
            form,
            values,
            returns,
            pay=pay,
            idempotency_key=idempotency_key,
            idempotency_period=idempotency_period,
            timeout=timeout,
        )
        return run(change)

    def simulate(
        self, method: Callable[_P, _T], /, *values: _P.args, **options: _P.kwargs
    ) -> Simulation[_T]:
        """Tries a mutator of a generated client, as in `chat.simulate(chat.post, "hello")`. See `simulate_change`."""
        simulation: Simulation[_T] = StandIn(self.simulate_change).run(method, *values, **options)
        return simulation

    def simulate_change(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        timeout: float | None = None,
    ) -> Simulation[_T]:
        """Tries a call of `change` as the client's key, which logs in for it. This changes nothing and costs nothing."""
        return run(self._twin.simulate_change(method, form, values, returns, timeout=timeout))

    def operations(self, start: int | None = None) -> Stream[Operation]:
        """The operations on this object in order and without omissions, from the ordinal `start` or from now on."""
        return Stream(run(self._twin.operations(start).__aenter__()))

    def events(
        self, name: str, form: Form[_T], start: int | None = None, failed: Failed | None = None
    ) -> Stream[Event[_T]]:
        """The events of one name, from the ordinal `start` or from now on: see `AsyncSharedObject.events`."""
        return Stream(run(self._twin.events(name, form, start, failed).__aenter__()))

    proof_of = _blocking(AsyncSharedObject.proof_of)


class PresenceSession(Generic[_T]):
    """A user's presence. The background thread keeps it up, across lost connections, until you leave or close the connection."""

    def __init__(self, twin: AsyncPresenceSession[_T]) -> None:
        self._twin = twin

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.leave()

    @property
    def error(self) -> Exception | None:
        """Why the last renewal has failed, if it has. The session keeps trying."""
        return self._twin.error

    def update(self, value: _T, *, timeout: float | None = None) -> None:
        """Changes the value. After an error, the session goes on with the one before."""
        run(self._twin.update(value, timeout=timeout))

    leave = _blocking(AsyncPresenceSession.leave)


class Presence(Generic[_T]):
    """The presence field of an object."""

    def __init__(self, of: SharedObject, form: Form[_T]) -> None:
        self._twin = AsyncPresence(of._twin, form)

    def join(self, value: _T, *, timeout: float | None = None) -> PresenceSession[_T]:
        """Makes the client's key present with this value. It fails as a mutator does."""
        return PresenceSession(run(self._twin.join(value, timeout=timeout)))


def _twin_of(connection: Connection) -> AsyncConnection:
    if not isinstance(connection, Connection):
        raise invalid(
            "a blocking client needs a `Connection`; with an `AsyncConnection`, use the class whose name begins with Async"
        )
    return connection._twin
