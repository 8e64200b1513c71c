"""Decides when a connection leaves an endpoint that is late, without waiting for a timeout.

All three libraries follow the rule in "Use several endpoints" of `docs/build/clients.md`. Waits are
counted in ticks, so that an endpoint is not blamed for time in which the client did not run.
"""

import math
import time
from collections.abc import Sequence
from typing import Any

#: The interval between calls of `Watchdog.tick`.
TICK_SECONDS = 0.25
#: How long an endpoint may take to accept a socket or to answer, and how overdue its cut may be.
LATE_SECONDS = 2
#: The interval between probes, which request `smt_nodeInfo` to learn the endpoint's epoch.
_PROBE_SECONDS = 1
#: If this many switches have not helped, the network is slow, and more would only add load.
_SWITCHES_MAX = 2
#: The count of switches starts over when nothing has been late for this long.
_CALM_SECONDS = 20
#: A request with a longer `timeout_ms` is never late, because its caller has chosen to wait.
_WAIT_MS_MAX = 10_000
#: The number of bytes that a slow link uploads in one tick.
_TICK_BYTES = 8192
#: The most ticks that are allowed for an upload.
_UPLOAD_TICKS_MAX = 32


class Allowance:
    """Limits how often one connection leaves an endpoint for one cause."""

    def __init__(self) -> None:
        self._count, self._late_at = 0, -math.inf

    def has_more(self) -> bool:
        if time.monotonic() - self._late_at > _CALM_SECONDS:
            self._count = 0
        return self._count < _SWITCHES_MAX

    def take(self) -> bool:
        """Records that the endpoint is late, and returns whether to leave it."""
        has_more = self.has_more()
        self._count += has_more
        self._late_at = time.monotonic()
        return has_more


class Switches:
    """Limits a connection's *switches*, in which it leaves a late endpoint for another.

    There are two allowances, so that the late answers of a busy shard do not use up the switches
    that get a client away from a hung replica.
    """

    def __init__(self, endpoints: int) -> None:
        self.has_others = endpoints > 1
        #: For an endpoint whose socket, probe or cut is late.
        self.stalled = Allowance()
        #: For an endpoint whose answer to any other request is late.
        self.slow = Allowance()


class Watchdog:
    """Watches one socket. Its times are seconds since the socket opened, counted in ticks."""

    def __init__(self, switches: Switches) -> None:
        self._switches = switches
        self._now = self._probed_at = 0.0
        #: When a slow link would finish its upload. Later requests, such as probes, wait behind it.
        self._uploaded_at = 0.0
        self._was_used = False
        self._epoch: object = None
        self._epoch_seconds = 1.0
        #: A lower bound on the time for which the endpoint has stayed in `_epoch`.
        self._epoch_age = 0

    def sent(self, method: str, params: dict[str, Any], size: int) -> float:
        """Records a request, and returns the time after which its reply is late."""
        ticks = min(size // _TICK_BYTES, _UPLOAD_TICKS_MAX)
        self._uploaded_at = max(self._uploaded_at, self._now + ticks * TICK_SECONDS)
        self._was_used |= method != "smt_nodeInfo"
        if isinstance(wait_ms := params.get("timeout_ms"), int) and wait_ms > _WAIT_MS_MAX:
            return math.inf
        is_later_stage = params.get("wait") in ("snapshotted", "credited")
        needs_cuts = is_later_stage or method in ("smt_getOutcome", "smt_getEpochs")
        return self._uploaded_at + LATE_SECONDS + (2 * self._epoch_seconds if needs_cuts else 0)

    def observe(self, info: object) -> None:
        """Records the result of the handshake or of a probe. A malformed one is ignored."""
        if isinstance(info, dict) and isinstance(epoch_ms := info.get("epoch_ms"), int):
            is_same = info.get("epoch") == self._epoch
            self._epoch_age = self._epoch_age + _PROBE_SECONDS if is_same else 0
            self._epoch, self._epoch_seconds = info.get("epoch"), min(abs(epoch_ms), 60_000) / 1000

    def tick(self, pending: Sequence[tuple[str, float]], has_subscriptions: bool) -> str:
        """Advances the time by one tick, and returns what to do: `leave`, `probe` or `wait`.

        `pending` has the method of each unanswered request, and the time that `sent` gave it.
        """
        self._now += TICK_SECONDS
        methods = {method for method, _ in pending}
        # A request to the faucet cannot be repeated elsewhere, so it keeps its socket.
        if not (pending or has_subscriptions or self._was_used) or "smt_faucet" in methods:
            return "wait"
        late = {method for method, due in pending if self._now > due}
        is_stalled = "smt_nodeInfo" in late or self._epoch_age >= self._epoch_seconds + LATE_SECONDS
        allowance = self._switches.stalled if is_stalled else self._switches.slow
        if (is_stalled or late) and allowance.take():
            return "leave"
        if "smt_nodeInfo" in methods or self._now < self._probed_at + _PROBE_SECONDS:
            return "wait"
        self._probed_at, self._was_used = self._now, False
        return "probe"
