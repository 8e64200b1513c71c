"""Keeps a user present in an object.

A session belongs to one channel. Before it joins, its signed `leave` is deposited there as a will, which the node submits when the channel
closes. A task renews lease and will, and begins a new session on the next channel.
"""

import asyncio
import contextlib
import copy
import secrets
import time
from dataclasses import dataclass
from typing import Generic, Self, TypeVar

from . import form as t
from .calls import OUTCOME_SECONDS
from .channel import Channel
from .endpoints import PAUSE_SECONDS_MIN, Wait, is_closed
from .error import SmtError
from .form import Form
from .object import AsyncSharedObject

_T = TypeVar("_T")
_JOIN, _LEAVE = 0xFFFF_FF01, 0xFFFF_FF02
#: A third of the lease.
RENEWAL_SECONDS = 20
#: The pause after a renewal that has failed.
RETRY_SECONDS = 5


@dataclass
class _Will:
    session: int
    channel: Channel
    signed_at: float


class AsyncPresence(Generic[_T]):
    """The presence field of an object."""

    def __init__(self, of: AsyncSharedObject, form: Form[_T]) -> None:
        self._of, self._form = of, form

    async def join(self, value: _T, *, timeout: float | None = None) -> "AsyncPresenceSession[_T]":
        """Makes the client's key present with this value. It fails as a mutator does."""
        session, tasks = (
            AsyncPresenceSession(self._of, self._form, value),
            self._of._endpoints.session(),
        )
        try:
            await session.update(value, timeout=timeout)
        except BaseException:
            tasks.spawn(session.leave())
            raise
        session._renewing = tasks.spawn(session._renew())
        return session


class AsyncPresenceSession(Generic[_T]):
    """A user's presence. It lasts, across lost connections, until you leave or close the connection."""

    def __init__(self, of: AsyncSharedObject, form: Form[_T], value: _T) -> None:
        #: Why the last renewal has failed, if it has. The session keeps trying.
        self.error: Exception | None = None
        self._of, self._signer, self._form, self._value = of, of._key(), t.tuple(t.u64, form), value
        self._loop, self._turn, self._has_left = asyncio.get_running_loop(), asyncio.Lock(), False
        self._will: _Will | None = None
        #: A session of an earlier channel. Its node may have died with the will.
        self._abandoned: int | None = None
        self._renewing: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.leave()

    async def update(self, value: _T, *, timeout: float | None = None) -> None:
        """Changes the value. After an error, the session goes on with the one before."""
        self._of._encode(_JOIN, self._form, [0, value])
        wait = Wait(timeout, OUTCOME_SECONDS)
        if self._has_left or self._loop is not asyncio.get_running_loop():
            raise SmtError(
                "closed",
                "the session has left, or belongs to another process or event loop: join again",
            )
        async with contextlib.AsyncExitStack() as held:
            async with self._of._endpoints.within(wait):
                await held.enter_async_context(self._turn)
            await self._join(copy.deepcopy(value), wait)

    async def leave(self, *, timeout: float | None = None) -> None:
        """Ends the session, and waits until the object knows. In a forked process it does nothing."""
        if self._loop is not asyncio.get_running_loop():
            return
        wait, self._has_left = Wait(timeout, OUTCOME_SECONDS), True
        if self._renewing:
            self._renewing.cancel()
        async with self._turn:
            try:
                await self._end_abandoned(wait)
                if self._will:
                    await self._call(_LEAVE, _leave_arguments(self._will.session), wait)
            except SmtError as error:
                # Closing the connection has made the node submit the will.
                if not is_closed(error):
                    raise
            finally:
                await self._withdraw()

    async def _renew(self) -> None:
        while True:
            if self._will and not self.error:
                await asyncio.wait(self._will.channel.tasks, timeout=RENEWAL_SECONDS)
            await asyncio.sleep(RETRY_SECONDS if self.error else PAUSE_SECONDS_MIN)
            try:
                async with self._turn:
                    await self._join(self._value, Wait(None))
                self.error = None
            # A signer may raise anything.
            except Exception as error:
                self.error = error
                if isinstance(error, SmtError) and is_closed(error):
                    return

    async def _join(self, value: _T, wait: Wait) -> None:
        try:
            await self._join_once(value, wait)
        except SmtError as error:
            if error.kind != "session_ended":
                raise
            await self._withdraw()
            await self._join_once(value, wait)
        self._value = value
        await self._end_abandoned(wait)

    async def _join_once(self, value: _T, wait: Wait) -> None:
        async with self._of._endpoints.within(wait):
            session = await self._of._endpoints.repeat(lambda: self._deposit(wait), wait)
        await self._call(_JOIN, self._of._encode(_JOIN, self._form, [session, value]), wait)

    async def _deposit(self, wait: Wait) -> int:
        """Makes sure that the present channel has a recent will. Returns its session."""
        channel, now = await self._of._endpoints.channel(), time.time()
        if self._will and self._will.channel is not channel:
            self._abandoned, self._will = self._abandoned or self._will.session, None
        if not self._will or abs(now - self._will.signed_at) >= RENEWAL_SECONDS:
            session = self._will.session if self._will else secrets.randbits(64)
            signed = await self._of._calls.sign_alone(
                self._signer,
                self._of._address,
                _LEAVE,
                _leave_arguments(session),
                self._of._own_gas,
                wait,
            )
            await channel.call("smt_setWill", {"name": str(session), "operation": signed.hex()})
            self._will = _Will(session, channel, now)
        return self._will.session

    async def _end_abandoned(self, wait: Wait) -> None:
        session, self._abandoned = self._abandoned, None
        if session is not None:
            with contextlib.suppress(SmtError):
                await self._call(_LEAVE, _leave_arguments(session), wait)

    async def _withdraw(self) -> None:
        """A will that stays only ends a session that is over already."""
        will, self._will = self._will, None
        if will:
            with contextlib.suppress(SmtError):
                await will.channel.call("smt_setWill", {"name": str(will.session)})

    async def _call(self, method: int, arguments: bytes, wait: Wait) -> None:
        await self._of._calls.operate(
            self._signer,
            self._of._address,
            method,
            arguments,
            wait,
            own_gas=self._of._own_gas,
            is_journaled=False,
        )


def _leave_arguments(session: int) -> bytes:
    return t.tuple(t.u64).write([session], "")
