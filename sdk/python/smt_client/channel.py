"""One WebSocket, which carries any number of calls and subscriptions.

Whatever is wrong with it ends it, and fails all that waits on it: a lost connection, silence, or a message that answers no request.
"""

import asyncio
import collections
import functools
import itertools
import json
import ssl
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from websockets.asyncio.client import ClientConnection, connect
from websockets.exceptions import WebSocketException
from websockets.uri import parse_uri

from .error import SmtError, bad_reply, invalid
from .patch import apply_patch, read_frame
from .reply import Reply

OPEN_SECONDS = 5
#: How long a reply may take beyond the time that its call asks the node to wait.
ANSWER_SECONDS = 5
#: The default of `timeout_ms`, and its limit.
WAIT_MS, WAIT_MS_MAX = 5000, 60_000
#: Twice the longest reply of a node.
MESSAGE_BYTES_MAX = 16 << 20
#: A subscription whose reader is further behind ends, and is made again once the reader has caught up.
BACKLOG_BYTES_MAX = 1 << 20
#: The size of an event beside its answer, about.
EVENT_BYTES = 256


class Subscription:
    """The events of one topic on one channel."""

    def __init__(self) -> None:
        self.id: str | None = None
        #: Why no more events come: the channel's error, or the node's word in `closed`.
        self.ended: SmtError | str | None = None
        #: The answer to which the next patch applies.
        self.answer = b""
        #: If it joins several getters, the node knows only these subscriptions.
        self.parts: list[Part] = []
        self._events: collections.deque[tuple[Reply, int]] = collections.deque()
        self._bytes = 0
        self._news = asyncio.Event()

    async def next(self) -> Reply | None:
        """Returns None after the last event."""
        while not self._events and self.ended is None:
            self._news.clear()
            await self._news.wait()
        if not self._events:
            return None
        event, size = self._events.popleft()
        self._bytes -= size
        return event

    def offer(self, event: Reply, size: int) -> bool:
        """Returns whether there was room."""
        if self._bytes > BACKLOG_BYTES_MAX:
            return False
        self._events.append((event, size))
        self._bytes += size
        self._news.set()
        return True

    def end(self, why: SmtError | str) -> None:
        self.ended = self.ended or why
        self._news.set()


class Part(Subscription):
    """One of several getters of an object that are watched together. It keeps only its newest event."""

    def __init__(self, whole: Subscription) -> None:
        super().__init__()
        self.whole = whole
        self.newest: tuple[Reply, int] | None = None
        whole.parts.append(self)

    def offer(self, event: Reply, size: int) -> bool:
        self.newest = event, size
        return True

    def end(self, why: SmtError | str) -> None:
        super().end(why)
        self.whole.end(why)


@dataclass
class _Request:
    """It is kept until its reply comes, even if its caller has gone, so that a late reply is not taken for a stray one."""

    reply: asyncio.Future[Reply | SmtError]
    timer: asyncio.TimerHandle
    subscription: Subscription | None


class Channel:
    """An open WebSocket. It belongs to the event loop that has opened it."""

    def __init__(self, socket: ClientConnection, name: str, host: str) -> None:
        #: From the URL, not from the endpoint.
        self.host = host
        #: In hex, by public key.
        self.logins: dict[bytes, str] = {}
        self.logging_in: dict[bytes, asyncio.Lock] = {}
        #: Why it has ended.
        self.failure: SmtError | None = None
        self._socket, self._name = socket, name
        self._ids = itertools.count(1)
        self._requests: dict[int, _Request] = {}
        self._subscriptions: dict[str, Subscription] = {}
        #: The subscriptions of which a part has changed, until the change ends.
        self._changed: set[Subscription] = set()
        self._outbox: asyncio.Queue[str] = asyncio.Queue()
        self.tasks = [asyncio.create_task(self._read()), asyncio.create_task(self._write())]

    @staticmethod
    async def open(url: str) -> "Channel":
        parts = urlsplit(url)
        # The rest of a URL may hold a password or a token.
        name = parts.netloc.rpartition("@")[2]
        tls = _tls() if parts.scheme == "wss" else None
        try:
            # A proxy of the environment would see calls to loopback.
            socket = await _Direct(
                url,
                ssl=tls,
                proxy=None,
                compression=None,
                open_timeout=OPEN_SECONDS,
                max_size=MESSAGE_BYTES_MAX,
            )
        except (OSError, EOFError, ValueError, WebSocketException) as error:
            raise SmtError(
                "unreachable",
                f"cannot connect to {name}: {str(error)[:200] or type(error).__name__}",
                True,
            ) from None
        return Channel(socket, name, parse_uri(url).host)

    async def call(
        self,
        method: str,
        params: dict[str, Any],
        subscription: Subscription | None = None,
        login: str | None = None,
    ) -> Any:
        """Returns the result of a call. If it is `smt_subscribe`, the events go to `subscription`."""
        reply = await self._send(method, params, subscription, login)
        if isinstance(reply, SmtError):
            raise copy(reply)
        if reply.has("error"):
            raise reply.error()
        return reply.fields["result"]

    def unsubscribe(self, subscription: Subscription, why: str = "unsubscribed") -> None:
        """Ends a subscription, also one that the node has not confirmed yet."""
        subscription.end(why)
        for part in subscription.parts:
            self.unsubscribe(part, why)
        if subscription.id is not None and self._subscriptions.get(subscription.id) is subscription:
            del self._subscriptions[subscription.id]
            self._send("smt_unsubscribe", {"subscription": subscription.id}, None)

    def fail(self, error: SmtError) -> None:
        """Ends the channel."""
        if self.failure:
            return
        self.failure = error
        for request in self._requests.values():
            request.timer.cancel()
            if not request.reply.done():
                request.reply.set_result(error)
        for subscription in self._subscriptions.values():
            subscription.end(error)
        self._requests.clear()
        self._subscriptions.clear()
        self._socket.transport.abort()
        for task in self.tasks:
            task.cancel()

    def _send(
        self,
        method: str,
        params: dict[str, Any],
        subscription: Subscription | None,
        login: str | None = None,
    ) -> asyncio.Future[Reply | SmtError]:
        if self.failure:
            raise copy(self.failure)
        id, loop = next(self._ids), self._socket.loop
        call = {"jsonrpc": "2.0", "id": id, "method": method, "params": params}
        try:
            self._outbox.put_nowait(json.dumps({**call, "login": login} if login else call))
        except (TypeError, ValueError):
            raise invalid("the parameters cannot be written as JSON") from None
        wait_ms = params.get("timeout_ms")
        seconds = (
            ANSWER_SECONDS
            + (min(max(wait_ms, 0), WAIT_MS_MAX) if isinstance(wait_ms, int) else WAIT_MS) / 1000
        )
        silence = SmtError(
            "no_answer", f"{self._name} has not answered within {seconds:.0f} seconds", True
        )
        self._requests[id] = _Request(
            loop.create_future(), loop.call_later(seconds, self.fail, silence), subscription
        )
        return self._requests[id].reply

    async def _write(self) -> None:
        try:
            while True:
                await self._socket.send(await self._outbox.get())
        except (OSError, WebSocketException):
            self._lost()

    async def _read(self) -> None:
        try:
            while True:
                self._receive(await self._socket.recv())
        except SmtError as error:
            self.fail(error)
        except (OSError, WebSocketException):
            self._lost()
        except asyncio.CancelledError:
            self._lost()
            raise

    def _lost(self) -> None:
        self.fail(SmtError("disconnected", f"the connection to {self._name} is lost", True))

    def _receive(self, text: str | bytes) -> None:
        if isinstance(text, bytes):
            name, ordinal, patch, has_more = read_frame(text)
            self._patch(name, ordinal, patch)
            return None if has_more else self._end_change()
        try:
            message = Reply(json.loads(text))
        except (ValueError, RecursionError):
            raise bad_reply("it is no JSON") from None
        if message.fields.get("method") == "smt_subscription":
            self._notify(message.part("params"), len(text))
            return None if message.part("params").fields.get("more") is True else self._end_change()
        id = message.fields.get("id")
        if (
            type(id) is not int
            or id not in self._requests
            or not (message.has("error") or "result" in message.fields)
        ):
            raise bad_reply("it answers no request")
        request = self._requests[id]
        # The first event may follow at once, before the subscriber runs again.
        if request.subscription and not message.has("error"):
            self._subscribe(request.subscription, message.part("result").text("subscription"))
        del self._requests[id]
        request.timer.cancel()
        if not request.reply.done():
            request.reply.set_result(message)

    def _subscribe(self, subscription: Subscription, id: str) -> None:
        if id in self._subscriptions:
            raise bad_reply("two subscriptions have one id")
        subscription.id, self._subscriptions[id] = id, subscription
        if subscription.ended:
            self.unsubscribe(subscription)

    def _patch(self, id: str, ordinal: str, patch: bytes) -> None:
        if subscription := self._subscriptions.get(id):
            subscription.answer = apply_patch(subscription.answer, patch)
            event = {"ordinal": ordinal, "answer": subscription.answer.hex()}
            # What counts is the size in memory, because a short patch can make a long answer.
            self._notify(
                Reply({"subscription": id, "event": event}), len(event["answer"]) + EVENT_BYTES
            )

    def _notify(self, news: Reply, size: int) -> None:
        # Events may still come after `smt_unsubscribe`.
        if (subscription := self._subscriptions.get(news.text("subscription"))) is None:
            return
        if news.has("closed"):
            subscription.end(news.text("closed") or "stopping")
            del self._subscriptions[news.text("subscription")]
        elif not subscription.offer(news.part("event"), size):
            self.unsubscribe(subscription, "slow_reader")
        elif isinstance(subscription, Part):
            self._changed.add(subscription.whole)

    def _end_change(self) -> None:
        """Gives each subscription that joins getters one event, which lists the newest ones of all its parts."""
        while self._changed:
            whole = self._changed.pop()
            parts = [part.newest for part in whole.parts if part.newest]
            if whole.ended or len(parts) < len(whole.parts):
                continue
            if not whole.offer(
                Reply({"parts": [event.fields for event, _ in parts]}),
                sum(size for _, size in parts),
            ):
                self.unsubscribe(whole, "slow_reader")


def copy(error: SmtError) -> SmtError:
    """Each of those who wait for one channel gets an exception of its own, because raising one changes it."""
    return SmtError(error.kind, error.message, error.retryable)


class _Direct(connect):
    """Follows no redirect: the user has named the hosts."""

    def process_redirect(self, exc: Exception) -> Exception:
        return exc


@functools.cache
def _tls() -> ssl.SSLContext:
    return ssl.create_default_context()
