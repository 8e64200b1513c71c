"""Remembers calls that were turned away, so that repeating one never makes a second call.

Such a call stays valid until it expires, and a faulty endpoint can run it once the obstacle is
gone. So an equal call resubmits the old bytes, and is signed only if those can never run.
"""

import time
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .calls import OpenCall

#: How many calls are remembered.
CALLS_MAX = 256
#: How long after its expiry a call is remembered.
MEMORY_SECONDS = 86_400

#: What equal calls have in common: network number, object, public key, method and arguments.
Terms = tuple[int, bytes, bytes, int, bytes]


class TurnedAway:
    """The newest calls of one connection that were turned away."""

    def __init__(self) -> None:
        self._calls: dict[str, tuple[Terms, OpenCall]] = {}

    def remember(self, terms: Terms, call: "OpenCall") -> None:
        """Adds a call, and drops the oldest one if there are too many."""
        self._calls[call.id] = terms, call
        for oldest in list(self._calls)[:-CALLS_MAX]:
            self._calls.pop(oldest, None)

    def find(self, terms: Terms) -> "OpenCall | None":
        """Returns the oldest call with these terms."""
        for its_terms, call in list(self._calls.values()):
            if its_terms == terms and time.time() < call.expires + MEMORY_SECONDS:
                return call
        return None

    def forget(self, call: "OpenCall") -> None:
        """Removes a call that is about to be resubmitted."""
        self._calls.pop(call.id, None)
