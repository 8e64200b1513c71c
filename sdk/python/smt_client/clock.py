"""Dates request ids on a device whose clock may be behind.

Replicas refuse an id that is too old, but accept a payment whose id is in the future. So we take
the later of the device's time and that of a certified header. An endpoint cannot forge a header,
and by serving an old one it only leaves us with the device's time.
"""

import contextlib
import time

from . import evidence
from .endpoints import Deadline, Endpoints, is_retryable_or_unproven
from .error import SmtError
from .key import Address, address_bytes
from .request import id_at

#: How long to wait for a header, and how long its offset stays in use.
_WAIT_SECONDS, _KEEP_SECONDS = 2, 60


class Clock:
    """Remembers by how much the shards' time is ahead of this device's."""

    def __init__(self, endpoints: Endpoints) -> None:
        self._endpoints = endpoints
        #: For each shard, its lead in seconds, and the `time.monotonic()` at which that expires.
        self._leads: dict[int, tuple[float, float]] = {}

    async def new_id(self, address: Address, deadline: Deadline) -> str:
        """Makes an id for a payment from `address`, or for a call of the object at `address`."""
        async with self._endpoints.within(deadline):
            network = await self._endpoints.network(deadline)
        shard = network.shard_of(address_bytes(address, network.prefix))
        lead, expiry = self._leads.get(shard, (0, 0))
        if time.monotonic() >= expiry:
            lead, limit = 0, Deadline(min(_WAIT_SECONDS, deadline.left()))
            with contextlib.suppress(SmtError):
                async with self._endpoints.within(limit):
                    lead = await self._endpoints.repeat(
                        lambda: evidence.lead(self._endpoints, network, address),
                        limit,
                        is_retryable_or_unproven,
                    )
            self._leads[shard] = lead, time.monotonic() + _KEEP_SECONDS
        return id_at(time.time() + lead)
