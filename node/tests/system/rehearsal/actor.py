"""What all parts of the traffic have in common."""

import contextlib
import threading
import time
import traceback

from ..launcher import LONG_SECONDS
from .waits import Wait


class Actor:
    """Repeats its `step` on a thread of its own. The first error ends it, and fails the rehearsal.

    Once all actors have stopped, `verdicts` yields a promise, whether it holds, and what was seen,
    for each of its checks. An actor can be started again.
    """

    pause_seconds = 2

    def __init__(self, name):
        self.name, self.error = name, None
        #: A `Wait` for each of its calls.
        self.waits = []

    def start(self):
        self.stops, self._thread = (
            threading.Event(),
            threading.Thread(target=self._repeat, daemon=True),
        )
        self._thread.start()

    @contextlib.contextmanager
    def waiting(self, what):
        """Records how long one call of a client library takes."""
        began = time.monotonic()
        try:
            yield
        finally:
            self.waits.append(Wait(f"{self.name}: {what}", began, time.monotonic()))

    def finish(self):
        self.stops.set()
        self._thread.join(2 * LONG_SECONDS)
        if self._thread.is_alive():
            self.error = "its last step does not end"

    def _repeat(self):
        try:
            while not self.stops.wait(self.pause_seconds):
                self.step()
        except Exception as error:
            traceback.print_exc()
            self.error = str(error) or repr(error)


def same(promise, expected, found, unit):
    """Compares two numbers or two lists. Expecting nothing fails, because then nothing was
    tried."""
    if expected == found:
        return (
            promise,
            bool(expected),
            f"{len(found) if isinstance(found, list) else found:,} {unit}",
        )
    if isinstance(expected, list):
        first = next((pair for pair in zip(expected, found) if pair[0] != pair[1]), "at the end")
        return (
            promise,
            False,
            f"expected {len(expected)} {unit}, found {len(found)}; first difference: {first}",
        )
    return promise, False, f"expected {expected} {unit}, found {found}"
