"""The blocking API, for applications that do not use asyncio.

Each class here wraps the asynchronous class of the same name, its *twin*: `Wallet` wraps
`AsyncWallet`, and so on. The twin's methods run on a background thread, so both APIs behave alike.

Threads and forked processes can share instances of these classes, except for `Stream` and
`PresenceSession`. Each process opens its own WebSocket.
"""

import functools
import time
from collections.abc import Callable, Coroutine, Sequence
from typing import TYPE_CHECKING, Any, Concatenate, Generic, ParamSpec, Self, TypeVar

from .background import run
from .connection import AsyncConnection
from .endpoints import Deadline
from .error import SmtError, invalid
from .form import Form
from .gas import Simulation
from .history import Change, HistoryEntry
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
    """Turns a twin's method into a blocking method with the same signature and docstring."""

    @functools.wraps(method)
    def blocking(self: Any, /, *args: _P.args, **kwargs: _P.kwargs) -> _T:
        return run(method(self._twin, *args, **kwargs))

    return blocking


class Stream(Generic[_T]):
    """An iterator over items from the network, such as payments or a getter's answers.

    Use it with `for`, from one thread at a time. Closing or dropping it ends its subscription.

    An error that concerns only one item is passed to the callback `failed`, if you gave one when
    you created the stream. Otherwise the error is raised, and you can keep reading. Any other error
    ends the stream, and each further read raises it again.
    """

    def __init__(self, twin: AsyncStream[_T]) -> None:
        self._twin = twin

    @property
    def cursor(self) -> str | None:
        """The cursor from which to resume `incoming` or `changes`. See `AsyncStream.cursor`."""
        return self._twin.cursor

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Self:
        return self

    def __next__(self) -> _T:
        return self.next()

    def next(self, timeout: float | None = None) -> _T:
        """Returns the next item. By default it waits forever.

        After `timeout` seconds it raises the error `timeout`. No item is lost then: a later read
        returns it.
        """
        twin, started = self._twin, time.monotonic()

        async def read() -> _T | SmtError:
            # Count the timeout from the start of `next`, however often `read` is repeated.
            deadline = Deadline(timeout, float("inf"))
            deadline.end = started + deadline.seconds
            return await twin._item(deadline)

        # Report errors here, on the caller's thread, so that the callback `failed` can block
        # without stalling the event loop.
        while True:
            try:
                item = run(read())
            except StopAsyncIteration:
                raise StopIteration from None
            if not isinstance(item, SmtError):
                return item
            # Pass the error to `failed`, or raise it if there is no such callback.
            twin._report(item)

    def close(self) -> None:
        """Ends the stream. Another thread can call this to stop a `for` loop over the stream."""
        run(self._twin.close())


class Connection:
    """A connection to a network. It uses one of `endpoints`, and fails over to the next.

    One WebSocket carries all requests and subscriptions.

    `genesis` is the network's genesis hash, from a source that you trust. Without it, the
    connection can read from any network, but signs and verifies only on a development network. Pass
    `genesis_file` to avoid downloading that file, which is large in a large network.

    Timeouts are in seconds. The default is 30, or 150 for methods that sign an operation.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        genesis: str | None = None,
        *,
        genesis_file: bytes | None = None,
    ) -> None:
        self._twin = AsyncConnection(endpoints, genesis, genesis_file=genesis_file)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    close = _blocking(AsyncConnection.close)
    call = _blocking(AsyncConnection.call)
    insist = _blocking(AsyncConnection.insist)
    info = _blocking(AsyncConnection.info)
    network = _blocking(AsyncConnection.network)
    new_id = _blocking(AsyncConnection.new_id)
    verify_receipt = _blocking(AsyncConnection.verify_receipt)
    newest_cursor = _blocking(AsyncConnection.newest_cursor)
    publish = _blocking(AsyncConnection.publish)
    create = _blocking(AsyncConnection.create)
    create_with = _blocking(AsyncConnection.create_with)
    hand_over = _blocking(AsyncConnection.hand_over)
    gas = _blocking(AsyncConnection.gas)
    give_gas = _blocking(AsyncConnection.give_gas)

    def history(self, address: Address, *, timeout: float | None = None) -> Stream[HistoryEntry]:
        """Streams an account's payments, newest first. See `AsyncConnection.history`.

        The entries come from the endpoint and are not verified.
        """
        return Stream(self._twin.history(address, timeout=timeout))

    def incoming(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> Stream[Payment]:
        """Streams the verified payments to an account, oldest first, and then waits for new ones.

        A payment can appear twice, so count each id once. See `AsyncConnection.incoming`.
        """
        return Stream(self._twin.incoming(address, after, failed))

    def changes(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> Stream[Change]:
        """Streams all verified changes of an account's balance. See `AsyncConnection.changes`."""
        return Stream(self._twin.changes(address, after, failed))


class Wallet:
    """Makes payments from the account of a `Key` or of a custom `Signer`.

    It stores nothing. Any number of wallets can pay from one account, on any number of devices.
    """

    def __init__(self, connection: Connection, key: Signer) -> None:
        self._twin = AsyncWallet(_twin_of(connection), key)

    address = _blocking(AsyncWallet.address)
    balance = _blocking(AsyncWallet.balance)
    fee = _blocking(AsyncWallet.fee)
    payable = _blocking(AsyncWallet.payable)
    pay = _blocking(AsyncWallet.pay)
    pay_many = _blocking(AsyncWallet.pay_many)
    buy_gas = _blocking(AsyncWallet.buy_gas)
    buy_storage = _blocking(AsyncWallet.buy_storage)
    cancel = _blocking(AsyncWallet.cancel)
    revoke = _blocking(AsyncWallet.revoke)
    reach = _blocking(AsyncWallet.reach)
    receipt = _blocking(AsyncWallet.receipt)
    faucet = _blocking(AsyncWallet.faucet)

    def history(self, *, timeout: float | None = None) -> Stream[HistoryEntry]:
        """Streams this account's payments, newest first. See `Connection.history`."""
        return Stream(self._twin.history(timeout=timeout))

    def incoming(self, after: str | None = None, failed: Failed | None = None) -> Stream[Payment]:
        """Streams the verified payments to this account. See `Connection.incoming`."""
        return Stream(self._twin.incoming(after, failed))


class Answer(Generic[_T]):
    """A prepared call of a getter. Fetch its answer once with `get`, or follow it with `watch`."""

    def __init__(self, twin: AsyncAnswer[_T]) -> None:
        self._twin = twin

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name):
            """Explains the mistake of using this object as if it were the getter's result."""
            raise AttributeError(
                f"an answer has no attribute {name!r}: fetch its value first, as in "
                f"answer.get().{name}"
            )

    def get(self, *, timeout: float | None = None) -> _T:
        """Fetches the answer, from a state at least as recent as any this connection has seen."""
        return run(self._twin.get(timeout=timeout))

    def confirmed(self, *, timeout: float | None = None) -> _T:
        """Fetches an answer that reflects every operation already answered to any client.

        This costs as much as an operation.
        """
        return run(self._twin.confirmed(timeout=timeout))

    def watch(self, failed: Failed | None = None) -> Stream[_T]:
        """Streams the current answer, and then each new one. See `AsyncAnswer.watch`."""
        return Stream(self._twin.watch(failed))

    def watch_with(
        self, *others: "Answer[Any]", failed: Failed | None = None
    ) -> Stream[tuple[Any, ...]]:
        """Watches this getter together with others of the same object.

        Each item is a tuple of answers from one state of the object. See `AsyncAnswer.watch_with`.
        """
        if not all(isinstance(other, Answer) for other in others):
            raise invalid("`watch_with` takes the answers of getters")
        return Stream(self._twin.watch_with(*(other._twin for other in others), failed=failed))


class SharedObject:
    """A client of one shared object, and the base class of the clients generated for programs.

    Without `key`, which is a `Key` or a custom `Signer`, it can only read. Answers come from the
    endpoint without proof, except for calls with money or with an id.

    By default the object pays the gas for calls. With `own_gas`, the key pays. Calls with different
    gas payers can overtake each other.

    In the methods that call the object, `method` is the id of the program's method, `values` are
    its arguments, `form` encodes the arguments, and `returns` decodes the answer.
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
        """Prepares a call of a getter. Nothing is sent until you get or watch the answer."""
        return Answer(self._twin.ask(method, form, values, returns))

    def change(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        id: str | None = None,
        own_gas: bool = False,
        wait_for_messages: bool = False,
        timeout: float | None = None,
    ) -> _T:
        """Calls a mutator and returns its answer. The call takes effect at most once.

        See `AsyncSharedObject.change`.
        """
        twin, options = (
            self._twin.change,
            {"own_gas": own_gas, "wait_for_messages": wait_for_messages},
        )
        return run(twin(method, form, values, returns, id=id, timeout=timeout, **options))

    def change_paying(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        pay: int = 0,
        id: str | None = None,
        own_gas: bool = False,
        wait_for_messages: bool = False,
        timeout: float | None = None,
    ) -> _T:
        """Calls a mutator that accepts money, and sends the amount `pay` with the call.

        A call with money is a payment. See `AsyncSharedObject.change_paying`.
        """
        twin = self._twin.change_paying
        options = {"own_gas": own_gas, "wait_for_messages": wait_for_messages}
        return run(twin(method, form, values, returns, pay=pay, id=id, timeout=timeout, **options))

    def simulate(
        self, method: Callable[_P, _T], /, *values: _P.args, **options: _P.kwargs
    ) -> Simulation[_T]:
        """Simulates a mutator of a generated client, as in `chat.simulate(chat.post, "hello")`.

        See `simulate_change`.
        """
        # Run the generated method with a substitute `self`, whose `change` only simulates.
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
        """Asks the endpoint what `change` would do, without any effect or cost.

        The client's key logs in, so that the simulation runs with that key as the caller.
        """
        return run(self._twin.simulate_change(method, form, values, returns, timeout=timeout))

    def operations(self, start: int | None = None) -> Stream[Operation]:
        """Streams this object's operations, in order and without omissions.

        The stream begins at the ordinal `start`, or by default now.
        """
        # `__aenter__` fixes the starting point now, instead of at the first read.
        return Stream(run(self._twin.operations(start).__aenter__()))

    def events(
        self, name: str, form: Form[_T], start: int | None = None, failed: Failed | None = None
    ) -> Stream[Event[_T]]:
        """Streams the events called `name` that this object's program emits.

        The stream begins at the ordinal `start`, or by default now. See `AsyncSharedObject.events`.
        """
        # `__aenter__` fixes the starting point now, instead of at the first read.
        return Stream(run(self._twin.events(name, form, start, failed).__aenter__()))

    proof_of = _blocking(AsyncSharedObject.proof_of)


class PresenceSession(Generic[_T]):
    """Keeps a user listed as online in an object, until you leave or close the connection.

    The background thread renews the session regularly, and restores it after a reconnect.
    """

    def __init__(self, twin: AsyncPresenceSession[_T]) -> None:
        self._twin = twin

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.leave()

    @property
    def error(self) -> Exception | None:
        """The error of the last renewal, or None if it succeeded. Failed renewals are retried."""
        return self._twin.error

    def update(self, value: _T, *, timeout: float | None = None) -> None:
        """Changes the user's value. If that fails, the session keeps the previous value."""
        run(self._twin.update(value, timeout=timeout))

    leave = _blocking(AsyncPresenceSession.leave)


class Presence(Generic[_T]):
    """An object's list of online users, each with a value. Generated clients create this."""

    def __init__(self, of: SharedObject, form: Form[_T]) -> None:
        self._twin = AsyncPresence(of._twin, form)

    def join(self, value: _T, *, timeout: float | None = None) -> PresenceSession[_T]:
        """Lists the client's key as online with `value`, and returns the session that renews it.

        It can fail with the same errors as a call of a mutator.
        """
        return PresenceSession(run(self._twin.join(value, timeout=timeout)))


def _twin_of(connection: Connection) -> AsyncConnection:
    """Returns the `AsyncConnection` inside a `Connection`, and rejects any other argument."""
    if not isinstance(connection, Connection):
        raise invalid(
            "a blocking client needs a `Connection`; with an `AsyncConnection`, use the class "
            "whose name begins with Async"
        )
    return connection._twin
