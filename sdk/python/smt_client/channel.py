"""JSON-RPC over one WebSocket, which carries any number of requests and subscriptions.

In this library a *channel* is such a WebSocket. Any fault closes the channel and fails all its
requests and subscriptions: a lost connection, an overdue reply, or an invalid message.
`endpoints.py` then opens a new channel and retries.

A client can watch several getters of one object together, to get answers from the same state. The
node treats each getter as a separate subscription, a `Part`. When the object changes, the node
sends the new answers in a row, and flags all but the last with `more`. After the last one, the
channel combines the answers into one event.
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
from .watchdog import LATE_SECONDS, TICK_SECONDS, Switches, Watchdog

#: The time limit for opening a WebSocket.
OPEN_SECONDS = 5
#: The time allowed for a reply, on top of the request's `timeout_ms`.
ANSWER_SECONDS = 5
#: The default and the maximum of `timeout_ms`, the parameter that tells a node how long to wait for
#: a result.
WAIT_MS, WAIT_MS_MAX = 5000, 60_000
#: The size limit for incoming messages: twice the longest reply that a node sends.
MESSAGE_BYTES_MAX = 16 << 20
#: The limit on a subscription's unread events. Beyond it we unsubscribe, and `endpoints.py`
#: subscribes again once the application has read the backlog.
BACKLOG_BYTES_MAX = 1 << 20
#: The approximate size of an event, not counting the getter's answer in it.
EVENT_BYTES = 256


class Subscription:
    """A queue of the events that one subscription has received and that are still unread."""

    def __init__(self) -> None:
        #: The id that the node has assigned, or None until the node has confirmed the subscription.
        self.id: str | None = None
        #: Why the subscription has ended: the channel's error, or a reason such as `slow_reader`.
        #: None while it is active.
        self.ended: SmtError | str | None = None
        #: The watched getter's latest answer, to which the next patch applies.
        self.answer = b""
        #: If this subscription combines several getters, one part for each. The node then knows
        #: only the parts.
        self.parts: list[Part] = []
        #: Each unread event with its size in bytes. `_bytes` is the sum of the sizes.
        self._events: collections.deque[tuple[Reply, int]] = collections.deque()
        self._bytes = 0
        self._wakeup = asyncio.Event()

    async def next(self) -> Reply | None:
        """Waits for the next event. Returns None once the subscription has ended and is drained."""
        while not self._events and self.ended is None:
            self._wakeup.clear()
            await self._wakeup.wait()
        if not self._events:
            return None
        event, size = self._events.popleft()
        self._bytes -= size
        return event

    def offer(self, event: Reply, size: int) -> bool:
        """Queues an event and returns True, or returns False if the backlog is full."""
        if self._bytes > BACKLOG_BYTES_MAX:
            return False
        self._events.append((event, size))
        self._bytes += size
        self._wakeup.set()
        return True

    def end(self, why: SmtError | str) -> None:
        """Marks the subscription as ended and wakes its reader. The first reason is kept."""
        self.ended = self.ended or why
        self._wakeup.set()


class Part(Subscription):
    """The subscription to one of several getters that are watched together.

    It keeps only its newest event. The application reads from `whole`, the combined subscription.
    """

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
    """A request that awaits its reply.

    It is kept even if its caller is cancelled. If it were dropped, the late reply would match no
    request, and would fail the channel.
    """

    reply: asyncio.Future[Reply | SmtError]
    #: Fails the channel if the reply is overdue.
    timer: asyncio.TimerHandle
    subscription: Subscription | None
    method: str
    #: The watchdog's time after which the reply is late.
    due: float


class Channel:
    """An open WebSocket to an endpoint. Only the event loop that opened it can use it."""

    def __init__(self, socket: ClientConnection, name: str, host: str, switches: Switches) -> None:
        #: The host that logins name. It comes from the URL, so the endpoint cannot choose it.
        self.host = host
        #: The signed logins for this channel in hex, by public key. `login.py` manages them.
        self.logins: dict[bytes, str] = {}
        #: A lock for each public key, so that concurrent requests log in only once.
        self.logging_in: dict[bytes, asyncio.Lock] = {}
        #: The error that closed the channel, or None while it is open.
        self.failure: SmtError | None = None
        self._socket, self._name = socket, name
        self._ids = itertools.count(1)
        self._requests: dict[int, _Request] = {}
        self._subscriptions: dict[str, Subscription] = {}
        #: The combined subscriptions in which a part has a new event. `_flush_combined` empties it.
        self._changed: set[Subscription] = set()
        self._outbox: asyncio.Queue[str] = asyncio.Queue()
        self.tasks = [asyncio.create_task(self._read()), asyncio.create_task(self._write())]
        self.watchdog = Watchdog(switches)
        if switches.has_others:
            self.tasks.append(asyncio.create_task(self._supervise()))

    @staticmethod
    async def open(url: str, switches: Switches) -> "Channel":
        """Connects to `url`, or raises the retryable error `unreachable`."""
        parts = urlsplit(url)
        # Errors show only the host and port, because the rest of a URL can contain a password or a
        # token.
        name = parts.netloc.rpartition("@")[2]
        tls = _tls() if parts.scheme == "wss" else None
        can_switch = switches.has_others and switches.stalled.has_more()
        try:
            # Ignore proxies set in the environment, which would see even requests to localhost.
            socket = await _Direct(
                url,
                ssl=tls,
                proxy=None,
                compression=None,
                open_timeout=LATE_SECONDS if can_switch else OPEN_SECONDS,
                max_size=MESSAGE_BYTES_MAX,
            )
        except (OSError, EOFError, ValueError, WebSocketException) as error:
            if isinstance(error, TimeoutError):
                switches.stalled.take()
            raise SmtError(
                "unreachable",
                f"cannot connect to {name}: {str(error)[:200] or type(error).__name__}",
                True,
            ) from None
        return Channel(socket, name, parse_uri(url).host, switches)

    async def call(
        self,
        method: str,
        params: dict[str, Any],
        subscription: Subscription | None = None,
        login: str | None = None,
    ) -> Any:
        """Sends a request and returns its result, or raises its error.

        For `smt_subscribe`, pass the `subscription` that is to receive the events.
        """
        reply = await self._send(method, params, subscription, login)
        if isinstance(reply, SmtError):
            raise copy(reply)
        if reply.has("error"):
            raise reply.error()
        return reply.fields["result"]

    def unsubscribe(self, subscription: Subscription, why: str = "unsubscribed") -> None:
        """Ends a subscription and its parts, and notifies the node.

        If the node has not confirmed the subscription yet, `_subscribe` notifies the node later.
        """
        subscription.end(why)
        for part in subscription.parts:
            self.unsubscribe(part, why)
        if subscription.id is not None and self._subscriptions.get(subscription.id) is subscription:
            del self._subscriptions[subscription.id]
            self._send("smt_unsubscribe", {"subscription": subscription.id}, None)

    def fail(self, error: SmtError) -> None:
        """Closes the channel, and fails all pending requests and subscriptions with `error`."""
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
        """Queues a request and starts its timer.

        Returns a future that resolves to the node's reply, or to the channel's error.
        """
        if self.failure:
            raise copy(self.failure)
        id, loop = next(self._ids), self._socket.loop
        call = {"jsonrpc": "2.0", "id": id, "method": method, "params": params}
        try:
            self._outbox.put_nowait(text := json.dumps({**call, "login": login} if login else call))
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
            loop.create_future(),
            loop.call_later(seconds, self.fail, silence),
            subscription,
            method,
            self.watchdog.sent(method, params, len(text)),
        )
        return self._requests[id].reply

    async def _supervise(self) -> None:
        """Probes the endpoint, and fails the channel if the watchdog finds the endpoint late."""

        def observe(probe: asyncio.Future[Reply | SmtError]) -> None:
            if isinstance(reply := probe.result(), Reply):
                self.watchdog.observe(reply.fields.get("result"))

        while True:
            await asyncio.sleep(TICK_SECONDS)
            pending = [(request.method, request.due) for request in self._requests.values()]
            match self.watchdog.tick(pending, bool(self._subscriptions)):
                case "leave":
                    self.fail(SmtError("no_answer", f"{self._name} is late", True))
                case "probe":
                    self._send("smt_nodeInfo", {}, None).add_done_callback(observe)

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
        """Dispatches one message: a binary patch, a subscription's notification, or a reply.

        Raises `bad_reply` if the message is invalid.
        """
        if isinstance(text, bytes):
            # `name` is the subscription's id, and `has_more` the flag `more`.
            name, ordinal, patch, has_more = read_frame(text)
            self._patch(name, ordinal, patch)
            return None if has_more else self._flush_combined()
        try:
            message = Reply(json.loads(text))
        except (ValueError, RecursionError):
            raise bad_reply("it is no JSON") from None
        if message.fields.get("method") == "smt_subscription":
            self._notify(message.part("params"), len(text))
            return (
                None
                if message.part("params").fields.get("more") is True
                else self._flush_combined()
            )
        id = message.fields.get("id")
        if (
            type(id) is not int
            or id not in self._requests
            or not (message.has("error") or "result" in message.fields)
        ):
            raise bad_reply("it answers no request")
        request = self._requests[id]
        # Register the subscription now, because its first event can arrive before the subscribing
        # task resumes.
        if request.subscription and not message.has("error"):
            self._subscribe(request.subscription, message.part("result").text("subscription"))
        del self._requests[id]
        request.timer.cancel()
        if not request.reply.done():
            request.reply.set_result(message)

    def _subscribe(self, subscription: Subscription, id: str) -> None:
        """Registers a subscription that the node has confirmed, or cancels it if it has ended."""
        if id in self._subscriptions:
            raise bad_reply("two subscriptions have one id")
        subscription.id, self._subscriptions[id] = id, subscription
        if subscription.ended:
            self.unsubscribe(subscription)

    def _patch(self, id: str, ordinal: str, patch: bytes) -> None:
        """Applies a patch to a watched getter's last answer, and delivers the new answer."""
        if subscription := self._subscriptions.get(id):
            subscription.answer = apply_patch(subscription.answer, patch)
            event = {"ordinal": ordinal, "answer": subscription.answer.hex()}
            # Count the whole answer against the backlog, because a short patch can produce a long
            # answer.
            self._notify(
                Reply({"subscription": id, "event": event}), len(event["answer"]) + EVENT_BYTES
            )

    def _notify(self, notification: Reply, size: int) -> None:
        """Delivers a notification, which either has an event or closes the subscription."""
        # Ignore unknown ids, because events can still arrive after `smt_unsubscribe`.
        if (subscription := self._subscriptions.get(notification.text("subscription"))) is None:
            return
        if notification.has("closed"):
            subscription.end(notification.text("closed") or "stopping")
            del self._subscriptions[notification.text("subscription")]
        elif not subscription.offer(notification.part("event"), size):
            self.unsubscribe(subscription, "slow_reader")
        elif isinstance(subscription, Part):
            self._changed.add(subscription.whole)

    def _flush_combined(self) -> None:
        """Queues one event for each combined subscription that has changed.

        The event lists the newest event of every part. Nothing is queued until each part has one.
        """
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
    """Copies a channel's error for one waiting task, because raising an exception mutates it."""
    return SmtError(error.kind, error.message, error.retryable)


class _Direct(connect):
    """Connects without following redirects, so that only hosts named by the user are contacted."""

    def process_redirect(self, exc: Exception) -> Exception:
        return exc


@functools.cache
def _tls() -> ssl.SSLContext:
    return ssl.create_default_context()
