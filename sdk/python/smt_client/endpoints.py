"""The transport under a connection: retries, timeouts, and failover between endpoints.

`Endpoints` keeps one `Channel` open to one of the URLs that the user has given. If that endpoint
fails, it moves to the next URL, round-robin. It also fetches the network's genesis file and
verifies it against the user's genesis hash.

The rest of the library typically enters `within(deadline)`, which enforces the timeout, and there
calls `repeat` with a function that makes one attempt.

Each event loop has its own channel, in a `Session`. A forked process has a new loop, so it never
touches its parent's channel.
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
from .login import Authenticator
from .network import Network, genesis_hash
from .reply import Reply, decimal
from .watchdog import Switches

_T = TypeVar("_T")

#: The timeout that applies if the user gives none.
DEFAULT_TIMEOUT_SECONDS = 30
#: The first and the longest pause of the exponential backoff between attempts.
PAUSE_SECONDS_MIN, PAUSE_SECONDS_MAX = 0.05, 2
#: After this many failed attempts, we move to the next endpoint, whatever the errors were.
FAILURES_MAX = 6
#: The errors that mean that an endpoint has no recent state of the shard.
OUT_OF_DATE = {"behind", "shard_unavailable"}
#: The errors after which we move to the next endpoint immediately.
FAILOVER_ERRORS = OUT_OF_DATE | {"bad_reply", "internal", "timeout"}


def is_retryable(error: SmtError) -> bool:
    return error.retryable


def is_retryable_or_unproven(error: SmtError) -> bool:
    """Returns whether an error is retryable, or is only an endpoint's unproven claim.

    Pass this to `repeat` where a lying endpoint must not be able to make us give up.
    """
    return error.retryable or error.from_node


def is_closed(error: SmtError) -> bool:
    """Returns whether the error means that the application has closed the connection."""
    return error.kind == "closed" and not error.from_node


class Deadline:
    """The time limit of one call of the library, and the error to raise when it passes."""

    def __init__(self, timeout: float | None, default: float = DEFAULT_TIMEOUT_SECONDS) -> None:
        if timeout is not None and not (isinstance(timeout, int | float) and timeout >= 0):
            raise invalid("a timeout is a number of seconds, and not negative")
        self.seconds = default if timeout is None else timeout
        self.end = asyncio.get_running_loop().time() + self.seconds
        #: The latest error that led to a retry.
        self.cause: SmtError | None = None

    def left(self) -> float:
        """Returns the number of seconds until the deadline, or 0 once it has passed."""
        return max(self.end - asyncio.get_running_loop().time(), 0)

    def error(self) -> SmtError:
        """Returns the error to raise once the deadline has passed.

        That is `timeout`, unless no endpoint could be reached, or the last one that answered was
        out of date or in another network.
        """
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
    """The channel, tasks and locks that a connection has in one event loop of one process."""

    def __init__(self) -> None:
        self.loop, self.process = asyncio.get_running_loop(), os.getpid()
        self._turn = 0
        self.channel: Channel | None = None
        #: The latest task for opening a channel. Concurrent callers share it.
        self.opening: asyncio.Task[Channel | SmtError] | None = None
        #: The indices of the endpoints that have failed to provide the expected genesis, since we
        #: last reached an endpoint of the right network.
        self.unfit: set[int] = set()
        #: The timeouts of the active `within` blocks, through which `end` interrupts them.
        self.timeouts: set[asyncio.Timeout] = set()
        self._spawned: set[asyncio.Task[None]] = set()
        self._locks: weakref.WeakValueDictionary[Hashable, asyncio.Lock] = (
            weakref.WeakValueDictionary()
        )

    @property
    def turn(self) -> int:
        """The number of failovers so far, including the one that a failed channel will cause.

        The next attempt goes to the endpoint `urls[turn % len(urls)]`.
        """
        return self._turn + bool(self.channel and self.channel.failure)

    def move_to(self, turn: int) -> None:
        self._turn, self.channel = turn, None

    def lock(self, name: Hashable) -> asyncio.Lock:
        """Returns the lock with this name. Tasks acquire it in first-come, first-served order."""
        return self._locks.setdefault(name, asyncio.Lock())

    def spawn(self, work: Coroutine[Any, Any, None]) -> asyncio.Task[None]:
        """Starts a background task, which is cancelled when the connection closes."""
        self._spawned.add(task := self.loop.create_task(work))
        task.add_done_callback(self._spawned.discard)
        # Retrieve the exception, or asyncio would log it as never retrieved.
        task.add_done_callback(lambda task: task.cancelled() or task.exception())
        return task

    def end(self) -> list[asyncio.Task[Any]]:
        """Interrupts all pending calls, closes the channel, and returns the cancelled tasks."""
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
    """Sends requests to one of a network's endpoints, and fails over to the others."""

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
        #: The values that an endpoint must report in `smt_nodeInfo`. Until the genesis is verified,
        #: they come from the user's `genesis`, or else from the first endpoint that answers.
        self._identity: dict[str, object] = {"genesis_hash": self._genesis} if genesis else {}
        self._downloads = Downloads()
        self._switches = Switches(len(self.urls))
        self._network: Network | None = None
        self._is_closed = False
        self._sessions: dict[asyncio.AbstractEventLoop, Session] = {}
        # End the sessions when this instance is garbage collected, but not at interpreter exit.
        weakref.finalize(self, _end_sessions, self._sessions).atexit = False

    def session(self) -> Session:
        """Returns the running event loop's session, and creates it on first use."""
        if self._is_closed:
            raise _closed()
        loop = asyncio.get_running_loop()
        if loop not in self._sessions:
            for ended in [other for other in list(self._sessions) if other.is_closed()]:
                self._sessions.pop(ended, None)
            self._sessions[loop] = Session()
        return self._sessions[loop]

    async def close(self) -> None:
        """Ends the sessions of all event loops, and waits for the tasks of the running loop."""
        self._is_closed = True
        own = self._sessions.pop(asyncio.get_running_loop(), None)
        _end_sessions(self._sessions)
        if own and (tasks := own.end()):
            await asyncio.wait(tasks)

    @contextlib.asynccontextmanager
    async def within(self, deadline: Deadline) -> AsyncIterator[Deadline]:
        """Interrupts its block with an error when the deadline passes or the connection closes.

        These blocks must not be nested.
        """
        timeouts, timeout = self.session().timeouts, asyncio.timeout_at(deadline.end)
        try:
            async with timeout:
                timeouts.add(timeout)
                yield deadline
        except TimeoutError:
            if not timeout.expired():
                raise
            raise (_closed() if self._is_closed else deadline.error()) from None
        finally:
            timeouts.discard(timeout)

    async def channel(self) -> Channel:
        """Returns the open channel. If there is none, it makes one attempt to open one."""
        session = self.session()
        if session.channel and not session.channel.failure:
            return session.channel
        # Discard a failed channel, and make the failover that `turn` already counts permanent.
        session.move_to(session.turn)
        if session.opening is None or session.opening.done():
            session.opening = asyncio.create_task(self._open(session))
        # Unlike a plain `await`, this does not cancel the task if our caller is cancelled. Other
        # callers may be waiting for the same task.
        await asyncio.wait([opening := session.opening])
        opened = _closed() if opening.cancelled() else opening.result()
        if isinstance(opened, SmtError):
            # Each waiting task gets its own copy, because raising an exception mutates it.
            raise copy(opened)
        return opened

    def authenticator(self, signer: Signer | None, *, needs_login: bool = False) -> Authenticator:
        """Returns a helper that sends requests, and logs `signer` in when that is required.

        With `needs_login`, it logs in without waiting for the endpoint to ask.
        """
        return Authenticator(signer, lambda: self.network(Deadline(None)), needs_login)

    async def call(self, method: str, params: dict[str, Any], signer: Signer | None = None) -> Any:
        """Sends a request without retrying. If the endpoint requires a login, `signer` signs it."""
        return await self.authenticator(signer).call(await self.channel(), method, params)

    async def ask(self, method: str, signer: Signer | None = None, /, **params: Any) -> Reply:
        """Sends a request like `call`, and wraps the resulting JSON object in a `Reply`."""
        return Reply(await self.call(method, params, signer))

    async def ask_next(self, deadline: Deadline, method: str, **params: Any) -> Reply:
        """Sends the second request of an attempt, and waits out a rate limit.

        If the attempt started over instead, its first request could use up the limit every time.
        """
        return await self.repeat(
            lambda: self.ask(method, **params), deadline, lambda error: error.kind == "rate_limited"
        )

    async def repeat(
        self,
        attempt: Callable[[], Awaitable[_T]],
        deadline: Deadline,
        should_retry: Callable[[SmtError], bool] = is_retryable,
    ) -> _T:
        """Runs `attempt` until it succeeds, or fails with an error that `should_retry` rejects.

        Between attempts it backs off, and fails over if needed. It has no time limit of its own, so
        the caller must be inside `within(deadline)`.
        """
        retry, unreachable = Retry(self), 0
        while True:
            try:
                result = await attempt()
            except SmtError as error:
                if is_closed(error) or not should_retry(error):
                    raise
                # Remember the error for the deadline. One dead endpoint must not hide what the
                # others say, so `unreachable` replaces an error only if all have failed in a row.
                unreachable = unreachable + 1 if error.kind == "unreachable" else 0
                if deadline.cause is None or unreachable == 0 or unreachable >= len(self.urls):
                    deadline.cause = error
                await retry.back_off(error)
            else:
                deadline.cause = None
                return result

    async def insist(
        self,
        read: Callable[[Reply], _T],
        deadline: Deadline,
        method: str,
        signer: Signer | None = None,
        /,
        **params: Any,
    ) -> _T:
        """Sends a request, and returns its result as parsed by `read`.

        It retries as `repeat` does if the request or `read` fails with a retryable error.
        """

        async def attempt() -> _T:
            return read(await self.ask(method, signer, **params))

        return await self.repeat(attempt, deadline)

    async def network(self, deadline: Deadline) -> Network:
        """Returns the network's parameters, fetching and verifying the genesis on first use.

        The library needs them before it can sign or verify anything.
        """
        if self._network is None:
            async with self.session().lock("genesis"):
                self._network = self._network or await self.repeat(
                    self._fetch_network, deadline, is_retryable_or_unproven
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
        authenticator: Authenticator | None = None,
    ) -> AsyncGenerator[_T | SmtError, None]:
        """Yields a subscription's events as parsed by `read`, and resubscribes after failures.

        `request` is called before each attempt to subscribe, and returns a list of parameter sets
        for `smt_subscribe`. Usually the list has one element. Several elements name getters of one
        object, and each event then has all their answers in its field `parts`.

        A retryable error, also from `read`, leads to a new subscription. Any other error is raised.
        While no endpoint has a recent state of the shard, an error is yielded every 30 seconds.
        """
        retry, report_at, clock = Retry(self), None, asyncio.get_running_loop().time
        while True:
            try:
                topics, channel, subscription = (
                    await request(),
                    await self.channel(),
                    Subscription(),
                )
                # With several getters, each has a `Part`, and the channel combines the parts'
                # events into `subscription`.
                parts = [Part(subscription) for _ in topics] if len(topics) > 1 else [subscription]
                try:
                    for params, part in zip(topics, parts, strict=True):
                        await (authenticator or self.authenticator(None)).call(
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
                raise _subscription_error(subscription.ended)
            except SmtError as error:
                if not error.retryable:
                    raise
                if error.kind in OUT_OF_DATE:
                    report_at = report_at or clock() + DEFAULT_TIMEOUT_SECONDS
                    if clock() > report_at:
                        report_at = None
                        yield error
                await retry.back_off(error)

    def leave(self) -> None:
        """Moves to the next endpoint now.

        Call it after an unproven error, so that a liar cannot fail the application's next try too.
        """
        self.fail_over(self.session().turn)

    def fail_over(self, turn: int) -> None:
        """Closes the channel, so that the next attempt goes to the next endpoint.

        `turn` is the `Session.turn` at which the caller's attempt began. Nothing happens if the
        session has failed over since then, or if there is only one endpoint.
        """
        session = self.session()
        if session.turn == turn and session.channel and len(self.urls) > 1:
            session.channel.fail(
                SmtError("disconnected", "the connection has gone on to its next endpoint", True)
            )

    async def _open(self, session: Session) -> Channel | SmtError:
        """Opens a channel to the current endpoint, and checks that it serves our network.

        On failure, it advances to the next endpoint and returns the error.
        """
        channel, url = None, self.urls[session.turn % len(self.urls)]
        try:
            channel = await Channel.open(url, self._switches)
            info = await channel.call("smt_nodeInfo", {})
            _check_api(Reply(info))
            self._check_identity(session, Reply(info))
            channel.watchdog.observe(info)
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
        """Raises `wrong_network` if a reply to `smt_nodeInfo` names another network.

        This catches an honest endpoint of another network, whose seqs and ordinals would mislead
        us. It does not catch a liar.
        """
        reported: dict[str, object] = {"network": info.count("network")}
        if info.has("genesis_hash"):
            reported["genesis_hash"] = info.hex("genesis_hash", 32).hex()
        if any(reported.get(name, value) != value for name, value in self._identity.items()):
            raise self._reject_other_network(session, session.turn)
        self._identity = self._identity or reported
        if self._network:
            session.unfit.clear()

    def _reject_other_network(self, session: Session, turn: int) -> SmtError:
        """Rejects an endpoint that belongs to another network, and returns `wrong_network`."""
        wanted = (
            "the one that `genesis` names"
            if self._genesis
            else "the one that this connection has met first: make a new connection"
        )
        return self._reject_endpoint(
            session, turn, "wrong_network", f"the endpoint belongs to another network than {wanted}"
        )

    def _reject_endpoint(self, session: Session, turn: int, kind: str, message: str) -> SmtError:
        """Marks the endpoint of `turn` as unfit, fails over, and returns the error to raise.

        The error is retryable unless all endpoints have now been found unfit.
        """
        self.fail_over(turn)
        session.unfit.add(turn % len(self.urls))
        if not (are_more := len(session.unfit) < len(self.urls)):
            session.unfit.clear()
        return SmtError(kind, message, are_more)

    async def _fetch_network(self) -> Network:
        """Makes one attempt to fetch the genesis file, verify its hash, and parse it.

        If the user has given no genesis hash, only a development network is accepted.
        """
        session, channel = self.session(), await self.channel()
        turn, reply = session.turn, Reply(await channel.call("smt_getGenesis", {}))
        # Prefer the user's file. Without one, take it from the reply or download it in parts.
        if (
            file := self._file
            or await self._downloads.finish(turn % len(self.urls), channel, reply)
        ) is None:
            advice = "the endpoint does not send the genesis file: pass its bytes as `genesis_file`"
            raise self._reject_endpoint(session, turn, "no_genesis", advice)
        try:
            # The hash covers the file and a few fields of the reply, such as the supply.
            found = genesis_hash(file, reply)
            if self._genesis and found != self._genesis:
                raise self._reject_other_network(session, turn)
            if not self._genesis and found != reply.hex("hash", 32).hex():
                raise bad_reply("the genesis file has another hash than it names")
            network = Network(found, file)
        except Unproven as error:
            raise bad_reply(f"the genesis file cannot be read: {error}") from None
        if not self._genesis and not network.is_development:
            raise SmtError(
                "no_genesis",
                "this is no development network, so the client signs and verifies nothing until "
                "you name it: pass its genesis hash as "
                "`Connection(endpoints, genesis=HASH)`. Get the hash from a source that you "
                "trust, not from an endpoint",
            )
        return network


class Retry:
    """The backoff and failover state of one retry loop."""

    def __init__(self, endpoints: Endpoints) -> None:
        self._endpoints, self._failures, self._pause = endpoints, 0, PAUSE_SECONDS_MIN
        self._turn = endpoints.session().turn

    async def back_off(self, error: SmtError) -> None:
        """Handles a failed attempt: fails over if appropriate, and sleeps until the next attempt.

        The pause grows exponentially, with jitter. A node can request a longer pause, up to
        `PAUSE_SECONDS_MAX`. After a failover, that limit is divided among the endpoints, so that a
        round of them takes no longer than the pause at a single one.
        """
        self._failures += 1
        if (
            error.kind in FAILOVER_ERRORS
            or not error.retryable
            or self._failures % FAILURES_MAX == 0
        ):
            self._endpoints.fail_over(self._turn)
        asked = (decimal(error.details.get("retry_after_ms", "")) or 0) / 1000
        has_moved = self._endpoints.session().turn != self._turn
        limit = PAUSE_SECONDS_MAX / (len(self._endpoints.urls) if has_moved else 1)
        usual = min(self._pause, limit) * random.uniform(0.5, 1.5)
        await asyncio.sleep(min(max(asked, usual), limit))
        self._pause = min(1.5 * self._pause, PAUSE_SECONDS_MAX)
        self._turn = self._endpoints.session().turn


def _closed() -> SmtError:
    return SmtError("closed", "the connection is closed")


def _subscription_error(why: SmtError | str | None) -> SmtError:
    """Converts the reason why a subscription has ended into an error.

    `why` is the channel's error, or a reason such as `finished`, which a node sends if it has
    deleted the operations that would come next.
    """
    if isinstance(why, SmtError):
        return copy(why)
    if why == "finished":
        return SmtError("pruned", "the node no longer has what comes next", from_node=True)
    if why == "behind":
        return SmtError("behind", "the node has no recent state of the shard", True, from_node=True)
    return SmtError("disconnected", "the subscription has ended", True)


def _end_sessions(sessions: dict[asyncio.AbstractEventLoop, Session]) -> None:
    """Schedules `Session.end` on the loop of each session, except those inherited by a fork."""
    for session in list(sessions.values()):
        # A closed loop raises `RuntimeError`, but its tasks have already ended.
        with contextlib.suppress(RuntimeError):
            if session.process == os.getpid():
                session.loop.call_soon_threadsafe(session.end)


def _websocket_url(url: object) -> str:
    with contextlib.suppress(InvalidURI, ValueError):
        if isinstance(url, str):
            # Turn `TOKEN@host` into `TOKEN:@host`, because `websockets` requires the colon.
            url = re.sub(r"^(wss?://[^:/?#@]+)@(?!.*@)", r"\1:@", re.sub("^http", "ws", url))
            parse_uri(url)
            return url
    raise invalid(
        "an endpoint is a URL with ws, wss, http or https, and a connection needs at least one"
    )


def _check_api(info: Reply) -> None:
    """Raises `unreachable` if a reply to `smt_nodeInfo` states a later API than ours."""
    major = re.match(r"[0-9]{1,9}", str(info.fields.get("api_version")))
    if major and int(major[0]) > 1:
        raise SmtError(
            "unreachable",
            f"the endpoint has API version {major[0]}, but this release speaks version 1: "
            "install a newer release",
            True,
        )
