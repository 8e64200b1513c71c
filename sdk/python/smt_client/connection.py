import contextlib
import itertools
import json
import os
import random
import re
import threading
import time

# Not `websockets`: its blocking client uses one TLS socket in two threads, and its handshakes have hung on a busy machine.
import websocket

from .error import SmtError, node_error

OPEN_SECONDS = 5
ANSWER_SECONDS = 10
PAUSE_SECONDS_MAX = 2
#: A node pings every 20 seconds, and closes a socket that has not answered for 40.
SILENCE_SECONDS = 30
PATIENCE_SECONDS = 30
#: These errors say that an endpoint has no recent state of the shard.
OUT_OF_DATE = {"behind", "shard_unavailable"}
#: These say that it lacks the history.
FORGOTTEN = {"outcome_unknown", "pruned"}
#: After these errors another endpoint may do better.
ELSEWHERE = OUT_OF_DATE | FORGOTTEN | {"disconnected", "internal", "no_answer", "timeout"}
#: How far a node's time may be ahead of this machine's. A node that lies about it could hold a call back for so long.
AHEAD_SECONDS_MAX = 3600


class Connection:
    """Connects to one of several endpoints of a network, and to the next if that one fails.

    Each call under way and each subscription has a WebSocket of its own. Later calls use it again.
    """

    def __init__(self, endpoints: str | list[str]):
        self.endpoints = [re.sub("^http", "ws", url) for url in ([endpoints] if isinstance(endpoints, str) else endpoints)]
        for url in self.endpoints or [""]:
            if not re.match("wss?://[^/]", url):
                raise SmtError("invalid_value", f"{url!r} is no endpoint: give a URL with ws, wss, http or https")
        self._lock = threading.Lock()
        self._turn = 0
        self._idle = []
        self._process = os.getpid()
        self._info = None
        self._ended = None
        #: What the clients of each object have in common.
        self._objects = {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        """Ends the calls and subscriptions of all threads."""
        self._ended = ("closed", "the connection was closed; what was sent may still happen")
        self._leave(self._turn)

    def network(self) -> dict:
        """Returns the first reply to `smt_nodeInfo`."""
        return self._info or self.insist("smt_nodeInfo")

    def call(self, method: str, params: dict | None = None):
        """Makes one attempt at one call."""
        with self._socket(reuse=True) as socket:
            reply = self._exchange(socket, method, params or {})
        return _result(reply)

    def insist(self, method: str, params: dict | None = None):
        """Repeats a call until its answer is definite or half a minute is over. All calls but the faucet may be repeated."""
        return self.repeat(lambda: self.call(method, params))

    def submit(self, method: str, params: dict, seconds: float, open: str):
        """Sends the same signed bytes until the answer is definite. `open` is one more kind of error that is not."""
        # Others may know what one replica has forgotten.
        pruned = itertools.count(1)

        def attempt():
            try:
                return self.call(method, params)
            except SmtError as error:
                if "refusal" not in error.details:
                    error.retryable |= error.kind == open or error.kind in FORGOTTEN and next(pruned) < len(self.endpoints)
                raise

        return self.repeat(attempt, seconds)

    def repeat(self, attempt, seconds: float = PATIENCE_SECONDS):
        """Calls a function until it raises no retryable error, or the time is over."""
        end, pauses = time.monotonic() + seconds, _pauses()
        while True:
            turn = self._turn
            try:
                return attempt()
            except SmtError as error:
                if not error.retryable or time.monotonic() > end:
                    raise
                self._rest(error, turn, pauses)

    def subscribe(self, request, check=lambda event: None, failed=None):
        """Yields the events of a topic across lost connections, until `close`.

        `request()` gives the parameters of `smt_subscribe` for each start. If `check(event)` raises a retryable error, it starts anew.
        `failed` gets an error for each half minute in which no endpoint has a recent state; without it, the first one is raised.
        """
        pauses, report_at = _pauses(), None
        while True:
            turn, params = self._turn, request()
            try:
                with self._socket(reuse=False) as socket:
                    _result(self._exchange(socket, "smt_subscribe", params))
                    report_at = None
                    while "event" in (news := self._receive(socket, SILENCE_SECONDS)["params"]):
                        check(news["event"])
                        pauses = _pauses()
                        yield news["event"]
                if news["closed"] == "finished":
                    raise SmtError("pruned", "the node no longer has what comes next")
                raise SmtError("disconnected", "the node has ended the subscription", True)
            except SmtError as error:
                if error.kind == "closed":
                    return
                if not error.retryable:
                    raise
                if error.kind in OUT_OF_DATE:
                    report_at = report_at or time.monotonic() + PATIENCE_SECONDS
                    if time.monotonic() > report_at:
                        if failed is None:
                            raise
                        report_at = None
                        failed(error)
                self._rest(error, turn, pauses)

    def _ahead_seconds(self):
        """Returns how far the shard's time is ahead of `time.time()`."""
        ahead = int(self.insist("smt_nodeInfo")["time_us"]) / 1e6 - time.time()
        if ahead > AHEAD_SECONDS_MAX:
            raise SmtError("wrong_clock", f"this machine's clock is {ahead // 60:.0f} minutes behind the node's; set the one that is wrong")
        return ahead

    def _rest(self, error, turn, pauses):
        if error.kind in ELSEWHERE:
            self._leave(turn)
        time.sleep(min(int(error.details.get("retry_after_ms", 0)) / 1000, PAUSE_SECONDS_MAX) or next(pauses))

    def _leave(self, turn):
        """Goes on to the next endpoint, unless another thread has done so."""
        with self._lock:
            if turn != self._turn:
                return
            self._turn, idle, self._idle = turn + 1, self._idle, []
        for socket, _ in idle:
            socket.shutdown()

    @contextlib.contextmanager
    def _socket(self, reuse):
        self._check_open()
        with self._lock:
            # A forked process must not read its parent's answers.
            if self._process != os.getpid():
                self._process, self._idle = os.getpid(), []
            turn = self._turn
            socket, since = self._idle.pop() if self._idle else (None, 0)
        url = self.endpoints[turn % len(self.endpoints)]
        if socket and time.monotonic() - since > SILENCE_SECONDS:
            socket.shutdown()
            socket = None
        try:
            if socket is None:
                # A proxy of the environment would see calls to loopback. The library heeds exceptions only beside a proxy's name.
                direct = {"http_proxy_host": "none.invalid", "http_proxy_port": 1, "http_no_proxy": ["*"]}
                socket = websocket.create_connection(url, OPEN_SECONDS, redirect_limit=0, suppress_origin=True, skip_utf8_validation=True, **direct)
                self._greet(socket)
            yield socket
            with self._lock:
                if reuse and turn == self._turn and not self._ended:
                    self._idle.append((socket, time.monotonic()))
                    socket = None
        except (OSError, ValueError, websocket.WebSocketException) as error:
            self._leave(turn)
            raise SmtError("disconnected", f"the connection to {url} has failed: {error}", True) from error
        finally:
            if socket:
                socket.shutdown()

    def _greet(self, socket):
        # Seqs, ordinals and signatures belong to one network.
        info = _result(self._exchange(socket, "smt_nodeInfo", {}))
        with self._lock:
            self._info = self._info or info
        if info["network"] != self._info["network"]:
            self._ended = ("wrong_network", "the endpoint belongs to another network now: make a new connection")
        self._check_open()

    def _check_open(self):
        if self._ended:
            raise SmtError(*self._ended)

    def _exchange(self, socket, method, params):
        socket.settimeout(ANSWER_SECONDS)
        socket.send(json.dumps({"jsonrpc": "2.0", "id": 0, "method": method, "params": params}))
        return self._receive(socket, ANSWER_SECONDS)

    def _receive(self, socket, seconds):
        """Returns the next message. A ping renews the time."""
        end = time.monotonic() + seconds
        socket.settimeout(0.25)
        while time.monotonic() < end:
            self._check_open()
            with contextlib.suppress(websocket.WebSocketTimeoutException):
                kind, data = socket.recv_data(control_frame=True)
                if kind == websocket.ABNF.OPCODE_TEXT:
                    return json.loads(data)
                end = time.monotonic() + seconds
        raise SmtError("no_answer", f"the node has not answered within {seconds} seconds", True)


def _result(reply):
    if "error" in reply:
        raise node_error(reply["error"])
    return reply["result"]


def _pauses():
    pause = 0.05
    while True:
        yield pause * random.uniform(0.5, 1.5)
        pause = min(2 * pause, PAUSE_SECONDS_MAX)
