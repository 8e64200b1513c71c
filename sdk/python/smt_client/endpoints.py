"""Keeps one channel open to one of a network's endpoints, goes on to the next if that one fails, and verifies the genesis.

Each event loop has a channel of its own. So a forked process, which has a new loop, never touches its parent's.
"""

import asyncio
import contextlib
import os
import random
import re
import weakref
from collections.abc import (
    AsyncGenerator,
    AsyncIterator,
    Awaitable,
    Callable,
    Coroutine,
    Hashable,
    Sequence,
)
from typing import Any, TypeVar

from websockets.exceptions import InvalidURI
from websockets.uri import parse_uri

from .channel import Channel, Part, Subscription, copy
from .codec import Unproven
from .download import Downloads
from .error import SmtError, bad_reply, invalid
from .key import Signer
from .login import Reader
from .network import Network, genesis_hash
from .reply import Reply, decimal

_T = TypeVar("_T")

#: The default timeout.
PATIENCE_SECONDS = 30
PAUSE_SECONDS_MIN, PAUSE_SECONDS_MAX = 0.05, 2
#: After so many failures of any kind, the next endpoint gets its turn.
FAILURES_MAX = 6
#: These errors say that an endpoint has no recent state of the shard.
OUT_OF_DATE = {"behind", "shard_unavailable"}
#: After these errors another endpoint may do better at once.
ELSEWHERE = OUT_OF_DATE | {"bad_reply", "internal", "timeout"}


def is_passing(error: SmtError) -> bool:
    return error.retryable


def is_unproven(error: SmtError) -> bool:
    """For attempts that no word of an endpoint may end."""
    return error.retryable or error.from_node


def is_closed(error: SmtError) -> bool:
    return error.kind == "closed" and not error.from_node


class Wait:
    """The time that one call of the library may take."""

    def __init__(self, timeout: float | None, default: float = PATIENCE_SECONDS) -> None:
        if timeout is not None and not (isinstance(timeout, int | float) and timeout >= 0):
            raise invalid("a timeout is a number of seconds, and not negative")
        self.seconds = default if timeout is None else timeout
        self.end = asyncio.get_running_loop().time() + self.seconds
        #: The last failure that was worth another attempt.
        self.cause: SmtError | None = None
        #: Adds to the error what the call is waiting for.
        self.explain: Callable[[SmtError], SmtError] | None = None

    def error(self) -> SmtError:
        """What to raise once the time is over."""
        return self.explain(self._error()) if self.explain else self._error()

    def _error(self) -> SmtError:
        cause = self.cause
        if cause and cause.kind in (
            OUT_OF_DATE if cause.from_node else ("unreachable", "wrong_network")
        ):
            return SmtError(
                cause.kind, cause.message, True, cause.details, from_node=cause.from_node
            )
        return SmtError(
            "timeout",
            f"no result within {self.seconds:g} seconds" + (f": {cause}" if cause else ""),
            True,
        )


class Session:
    """What belongs to one event loop of one process."""

    def __init__(self) -> None:
        self.loop, self.process = asyncio.get_running_loop(), os.getpid()
        self._turn = 0
        self.channel: Channel | None = None
        self.opening: asyncio.Task[Channel | SmtError] | None = None
        #: The endpoints that have not shown the genesis since one has.
        self.unfit: set[int] = set()
        self.timeouts: set[asyncio.Timeout] = set()
        self._spawned: set[asyncio.Task[None]] = set()
        self._locks: weakref.WeakValueDictionary[Hashable, asyncio.Lock] = (
            weakref.WeakValueDictionary()
        )

    @property
    def turn(self) -> int:
        """Counts the endpoints that have failed or were left, and so names that of the next attempt."""
        return self._turn + bool(self.channel and self.channel.failure)

    def move_to(self, turn: int) -> None:
        self._turn, self.channel = turn, None

    def lock(self, name: Hashable) -> asyncio.Lock:
        """Tasks get it in the order in which they ask."""
        return self._locks.setdefault(name, asyncio.Lock())

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Runs some work that nobody waits for, until the connection is closed."""
        self._spawned.add(task := self.loop.create_task(work))
        task.add_done_callback(self._spawned.discard)
        task.add_done_callback(lambda task: task.cancelled() or task.exception())
        return task

    def end(self) -> list[asyncio.Task[Any]]:
        """Interrupts all that waits. Returns the tasks that are about to end."""
        for timeout in self.timeouts:
            if not timeout.expired():
                timeout.reschedule(self.loop.time())
        tasks: list[asyncio.Task[Any]] = [*self._spawned]
        if self.opening:
            tasks.append(self.opening)
        for task in tasks:
            task.cancel()
        if self.channel:
            self.channel.fail(_closed())
            tasks += self.channel.tasks
        return tasks


class Endpoints:
    """The transport under a connection."""

    def __init__(
        self, urls: str | Sequence[str], genesis: str | None, genesis_file: bytes | None
    ) -> None:
        self.urls = [
            _websocket_url(url)
            for url in (urls if isinstance(urls, list | tuple) and urls else [urls])
        ]
        if genesis is not None and not (
            isinstance(genesis, str) and re.fullmatch("(0x)?[0-9a-fA-F]{64}", genesis)
        ):
            raise invalid("`genesis` is the network's genesis hash: 64 hex digits")
        if genesis_file is not None and not isinstance(genesis_file, bytes):
            raise invalid("`genesis_file` is the content of the genesis file, as bytes")
        self._genesis, self._file = genesis and genesis[-64:].lower(), genesis_file
        #: What an endpoint must say of itself. Until the genesis is verified, this is the user's word or that of the first endpoint.
        self._identity: dict[str, object] = {"genesis_hash": self._genesis} if genesis else {}
        self._downloads = Downloads()
        self._network: Network | None = None
        self._is_closed = False
        self._sessions: dict[asyncio.AbstractEventLoop, Session] = {}
        weakref.finalize(self, _end_sessions, self._sessions).atexit = False

    def session(self) -> Session:
        if self._is_closed:
            raise _closed()
        loop = asyncio.get_running_loop()
        if loop not in self._sessions:
            for ended in [other for other in list(self._sessions) if other.is_closed()]:
                self._sessions.pop(ended, None)
            self._sessions[loop] = Session()
        return self._sessions[loop]

    async def close(self) -> None:
        self._is_closed = True
        own = self._sessions.pop(asyncio.get_running_loop(), None)
        _end_sessions(self._sessions)
        if own and (tasks := own.end()):
            await asyncio.wait(tasks)

    @contextlib.asynccontextmanager
    async def within(self, wait: Wait) -> AsyncIterator[Wait]:
        """Interrupts its block when the time is over or the connection is closed. Such blocks must not be nested."""
        timeouts, timeout = self.session().timeouts, asyncio.timeout_at(wait.end)
        try:
            async with timeout:
                timeouts.add(timeout)
                yield wait
        except TimeoutError:
            if not timeout.expired():
                raise
            raise (_closed() if self._is_closed else wait.error()) from None
        finally:
            timeouts.discard(timeout)

    async def channel(self) -> Channel:
        """Makes one attempt to have an open channel."""
        session = self.session()
        if session.channel and not session.channel.failure:
            return session.channel
        session.move_to(session.turn)
        if session.opening is None or session.opening.done():
            session.opening = asyncio.create_task(self._open(session))
        # This leaves the task running for the others if our caller is cancelled.
        await asyncio.wait([opening := session.opening])
        opened = _closed() if opening.cancelled() else opening.result()
        if isinstance(opened, SmtError):
            raise copy(opened)
        return opened

    def reader(self, signer: Signer | None, *, needs_login: bool = False) -> Reader:
        return Reader(signer, lambda: self.network(Wait(None)), needs_login)

    async def call(self, method: str, params: dict[str, Any], signer: Signer | None = None) -> Any:
        """Makes one attempt at one call. `signer` logs in if the endpoint asks for that."""
        return await self.reader(signer).call(await self.channel(), method, params)

    async def ask(self, method: str, signer: Signer | None = None, /, **params: Any) -> Reply:
        """The same, for a result that is a JSON object."""
        return Reply(await self.call(method, params, signer))

    async def repeat(
        self,
        attempt: Callable[[], Awaitable[_T]],
        wait: Wait,
        again: Callable[[SmtError], bool] = is_passing,
    ) -> _T:
        """Repeats an attempt while it fails with errors that `again` accepts. The caller is `within` the same `wait`."""
        retry = Retry(self)
        while True:
            try:
                result = await attempt()
            except SmtError as error:
                if is_closed(error) or not again(error):
                    raise
                # That one endpoint is down says less than that another one has a foreign genesis.
                if not (
                    error.kind == "unreachable"
                    and wait.cause
                    and wait.cause.kind == "wrong_network"
                ):
                    wait.cause = error
                await retry.rest(error)
            else:
                wait.cause = None
                return result

    async def insist(
        self,
        read: Callable[[Reply], _T],
        wait: Wait,
        method: str,
        signer: Signer | None = None,
        /,
        **params: Any,
    ) -> _T:
        """Repeats a call until `read` accepts its result, or its error is definite."""

        async def attempt() -> _T:
            return read(await self.ask(method, signer, **params))

        return await self.repeat(attempt, wait)

    async def network(self, wait: Wait) -> Network:
        """The verified network. Nothing is signed or verified without it."""
        if self._network is None:
            async with self.session().lock("genesis"):
                self._network = self._network or await self.repeat(
                    self._fetch_network, wait, is_unproven
                )
                self._identity = {
                    "genesis_hash": self._network.hash,
                    "network": self._network.number,
                }
        return self._network

    async def subscribe(
        self,
        request: Callable[[], Awaitable[list[dict[str, Any]]]],
        read: Callable[[Reply], _T],
        reader: Reader | None = None,
    ) -> AsyncGenerator[_T | SmtError, None]:
        """Yields the events of a topic across lost connections, and an error for each half minute in which no endpoint has a recent state.

        `request()` gives the parameters of `smt_subscribe` for each start: one topic, or several getters of one object, whose events come
        together as `parts`. If `read` raises a retryable error, it starts anew.
        """
        retry, report_at, clock = Retry(self), None, asyncio.get_running_loop().time
        while True:
            try:
                topics, channel, subscription = (
                    await request(),
                    await self.channel(),
                    Subscription(),
                )
                parts = [Part(subscription) for _ in topics] if len(topics) > 1 else [subscription]
                try:
                    for params, part in zip(topics, parts, strict=True):
                        await (reader or self.reader(None)).call(
                            channel, "smt_subscribe", params, part
                        )
                    while event := await subscription.next():
                        if self._is_closed:
                            raise _closed()
                        value = read(event)
                        retry, report_at = Retry(self), None
                        yield value
                finally:
                    channel.unsubscribe(subscription)
                raise _ending(subscription.ended)
            except SmtError as error:
                if not error.retryable:
                    raise
                if error.kind in OUT_OF_DATE:
                    report_at = report_at or clock() + PATIENCE_SECONDS
                    if clock() > report_at:
                        report_at = None
                        yield error
                await retry.rest(error)

    def leave(self, turn: int) -> None:
        """Goes on to the next endpoint, unless that has happened since `turn` or there is no other."""
        session = self.session()
        if session.turn == turn and session.channel and len(self.urls) > 1:
            session.channel.fail(
                SmtError("disconnected", "the connection has gone on to its next endpoint", True)
            )

    async def _open(self, session: Session) -> Channel | SmtError:
        channel = None
        try:
            channel = await Channel.open(self.urls[session.turn % len(self.urls)])
            self._check_identity(session, Reply(await channel.call("smt_nodeInfo", {})))
            session.channel = channel
            return channel
        except SmtError as error:
            session.move_to(session.turn + 1)
            return (
                SmtError("unreachable", f"the endpoint does not serve: {error}", True)
                if error.from_node
                else error
            )
        finally:
            if channel and channel is not session.channel:
                channel.fail(_closed())

    def _check_identity(self, session: Session, info: Reply) -> None:
        """Catches an honest endpoint of another network, where seqs and ordinals mean something else."""
        said: dict[str, object] = {"network": info.count("network")}
        if info.has("genesis_hash"):
            said["genesis_hash"] = info.hex("genesis_hash", 32).hex()
        if any(said.get(name, value) != value for name, value in self._identity.items()):
            raise self._foreign(session, session.turn)
        self._identity = self._identity or said
        if self._network:
            session.unfit.clear()

    def _foreign(self, session: Session, turn: int) -> SmtError:
        wanted = (
            "the one that `genesis` names"
            if self._genesis
            else "the one that this connection has met first: make a new connection"
        )
        return self._unfit(
            session, turn, "wrong_network", f"the endpoint belongs to another network than {wanted}"
        )

    def _unfit(self, session: Session, turn: int, kind: str, message: str) -> SmtError:
        """Leaves an endpoint. The error is retryable while some other one has not had its turn."""
        self.leave(turn)
        session.unfit.add(turn % len(self.urls))
        if not (are_more := len(session.unfit) < len(self.urls)):
            session.unfit.clear()
        return SmtError(kind, message, are_more)

    async def _fetch_network(self) -> Network:
        session, channel = self.session(), await self.channel()
        turn, reply = session.turn, Reply(await channel.call("smt_getGenesis", {}))
        if (
            file := self._file
            or await self._downloads.finish(turn % len(self.urls), channel, reply)
        ) is None:
            advice = "the endpoint does not send the genesis file: pass its bytes as `genesis_file`"
            raise self._unfit(session, turn, "no_genesis", advice)
        try:
            found = genesis_hash(file, reply)
            if self._genesis and found != self._genesis:
                raise self._foreign(session, turn)
            if not self._genesis and found != reply.hex("hash", 32).hex():
                raise bad_reply("the genesis file has another hash than it names")
            network = Network(found, file)
        except Unproven as error:
            raise bad_reply(f"the genesis file is malformed: {error}") from None
        if not self._genesis and not network.is_development:
            raise SmtError(
                "no_genesis",
                "this is no development network, so the client signs and verifies nothing until you name it: pass its genesis hash as "
                "`Connection(endpoints, genesis=HASH)`. Get the hash from a source that you trust, not from an endpoint",
            )
        return network


class Retry:
    """The pauses between the attempts at one thing, and the choice of their endpoint."""

    def __init__(self, endpoints: Endpoints) -> None:
        self._endpoints, self._failures, self._pause = endpoints, 0, PAUSE_SECONDS_MIN
        self._turn = endpoints.session().turn

    async def rest(self, error: SmtError) -> None:
        self._failures += 1
        if error.kind in ELSEWHERE or not error.retryable or self._failures % FAILURES_MAX == 0:
            self._endpoints.leave(self._turn)
        asked = (decimal(error.details.get("retry_after_ms", "")) or 0) / 1000
        await asyncio.sleep(
            min(max(asked, self._pause * random.uniform(0.5, 1.5)), PAUSE_SECONDS_MAX)
        )
        self._pause = min(1.5 * self._pause, PAUSE_SECONDS_MAX)
        self._turn = self._endpoints.session().turn


def _closed() -> SmtError:
    return SmtError("closed", "the connection is closed")


def _ending(why: SmtError | str | None) -> SmtError:
    """The error for the end of a subscription."""
    if isinstance(why, SmtError):
        return copy(why)
    if why == "finished":
        return SmtError("pruned", "the node no longer has what comes next", from_node=True)
    if why == "behind":
        return SmtError("behind", "the node has no recent state of the shard", True, from_node=True)
    return SmtError("disconnected", "the subscription has ended", True)


def _end_sessions(sessions: dict[asyncio.AbstractEventLoop, Session]) -> None:
    for session in list(sessions.values()):
        # A closed loop refuses this, and has ended its tasks already.
        with contextlib.suppress(RuntimeError):
            if session.process == os.getpid():
                session.loop.call_soon_threadsafe(session.end)


def _websocket_url(url: object) -> str:
    with contextlib.suppress(InvalidURI, ValueError):
        if isinstance(url, str) and parse_uri(url := re.sub("^http", "ws", url)):
            return url
    raise invalid(
        "an endpoint is a URL with ws, wss, http or https, and a connection needs at least one"
    )
