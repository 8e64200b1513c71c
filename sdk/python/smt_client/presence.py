"""Presence: keeps a user listed as online in a shared object, with a value such as a status.

The client calls the object's built-in method `join` with a random session id. That lists the user
for a limited time, the *lease*, or until the client calls `leave` with the same id.

A client that crashes cannot call `leave`. So before it joins, it signs a `leave` and deposits it
with the node as a *will*. The node submits the will when the client's `Channel` closes.

A background task renews the lease, and also the will, which expires like any signed call. A session
id is tied to one channel, so after a reconnect the task joins with a new id.
"""

import asyncio
import contextlib
import copy
import secrets
import time
from dataclasses import dataclass
from typing import Generic, Self, TypeVar

from . import form as t
from .calls import OUTCOME_SECONDS, Call
from .channel import Channel
from .endpoints import PAUSE_SECONDS_MIN, Deadline, is_closed
from .error import SmtError
from .form import Form
from .object import AsyncSharedObject

_T = TypeVar("_T")
_JOIN, _LEAVE = 0xFFFF_FF01, 0xFFFF_FF02
#: The time between renewals, which is a third of the lease.
RENEWAL_SECONDS = 20
#: The pause after a renewal that has failed.
RETRY_SECONDS = 5


@dataclass
class _Will:
    """A will that we have deposited on `channel`, for the session id `session`."""

    session: int
    channel: Channel
    signed_at: float


class AsyncPresence(Generic[_T]):
    """An object's list of online users, each with a value. Generated clients create this."""

    def __init__(self, of: AsyncSharedObject, form: Form[_T]) -> None:
        self._client, self._form = of, form

    async def join(self, value: _T, *, timeout: float | None = None) -> "AsyncPresenceSession[_T]":
        """Lists the client's key as online with `value`, and returns the session that renews it.

        It can fail with the same errors as a call of a mutator.
        """
        # `tasks` is the connection's state in this event loop, not a presence session. It runs
        # background tasks until the connection closes.
        session, tasks = (
            AsyncPresenceSession(self._client, self._form, value),
            self._client._endpoints.session(),
        )
        try:
            await session.update(value, timeout=timeout)
        except BaseException:
            # The join may have taken effect anyway, so undo it in the background.
            tasks.spawn(session.leave())
            raise
        session._renewing = tasks.spawn(session._renew())
        return session


class AsyncPresenceSession(Generic[_T]):
    """Keeps a user listed as online, across reconnects, until you leave or close the connection."""

    def __init__(self, of: AsyncSharedObject, form: Form[_T], value: _T) -> None:
        #: The error of the last renewal, or None if it succeeded. Failed renewals are retried.
        self.error: Exception | None = None
        # `_key` raises `no_key` if the client has no signer. The form encodes the arguments of
        # `join`: the session id and the value.
        self._client, self._signer, self._form, self._value = (
            of,
            of._key(),
            t.tuple(t.u64, form),
            value,
        )
        self._loop, self._lock, self._has_left = asyncio.get_running_loop(), asyncio.Lock(), False
        self._will: _Will | None = None
        #: The session id of an earlier channel. We end that session ourselves, because its node may
        #: have crashed without submitting the will.
        self._abandoned: int | None = None
        self._renewing: asyncio.Task[None] | None = None

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.leave()

    async def update(self, value: _T, *, timeout: float | None = None) -> None:
        """Changes the user's value. If that fails, the session keeps the previous value."""
        # Reject an invalid value before anything is sent.
        self._client._encode(_JOIN, self._form, [0, value])
        deadline = Deadline(timeout, OUTCOME_SECONDS)
        if self._has_left or self._loop is not asyncio.get_running_loop():
            raise SmtError(
                "closed",
                "the session has left, or belongs to another process or event loop: join again",
            )
        async with contextlib.AsyncExitStack() as held:
            async with self._client._endpoints.within(deadline):
                await held.enter_async_context(self._lock)
            await self._join(copy.deepcopy(value), deadline)

    async def leave(self, *, timeout: float | None = None) -> None:
        """Ends the session, and waits until the object has processed that.

        In a forked child process it does nothing.
        """
        if self._loop is not asyncio.get_running_loop():
            return
        deadline, self._has_left = Deadline(timeout, OUTCOME_SECONDS), True
        if self._renewing:
            self._renewing.cancel()
        async with self._lock:
            try:
                await self._end_abandoned(deadline)
                if self._will:
                    await self._call(_LEAVE, _leave_arguments(self._will.session), deadline)
            except SmtError as error:
                # If the connection is closed, the node submits the will, which ends the session.
                if not is_closed(error):
                    raise
            finally:
                await self._withdraw()

    async def _renew(self) -> None:
        """Rejoins periodically, and whenever the channel fails, until the session ends."""
        while True:
            if self._will and not self.error:
                # The channel's tasks finish when it closes, which cuts this wait short.
                await asyncio.wait(self._will.channel.tasks, timeout=RENEWAL_SECONDS)
            await asyncio.sleep(RETRY_SECONDS if self.error else PAUSE_SECONDS_MIN)
            try:
                async with self._lock:
                    await self._join(self._value, Deadline(None))
                self.error = None
            # Catch everything, because a custom signer can raise any exception.
            except Exception as error:
                self.error = error
                if isinstance(error, SmtError) and is_closed(error):
                    return

    async def _join(self, value: _T, deadline: Deadline) -> None:
        """Joins or renews the lease with `value`, and then ends any abandoned session.

        If the object reports that our session has already ended, this joins again with a new id.
        """
        try:
            await self._join_once(value, deadline)
        except SmtError as error:
            if error.kind != "session_ended":
                raise
            await self._withdraw()
            await self._join_once(value, deadline)
        self._value = value
        await self._end_abandoned(deadline)

    async def _join_once(self, value: _T, deadline: Deadline) -> None:
        """Deposits a will if needed, and then calls `join` with the will's session id."""
        async with self._client._endpoints.within(deadline):
            session = await self._client._endpoints.repeat(
                lambda: self._deposit(deadline), deadline
            )
        await self._call(_JOIN, self._client._encode(_JOIN, self._form, [session, value]), deadline)

    async def _deposit(self, deadline: Deadline) -> int:
        """Ensures that the current channel has a recent will, and returns its session id."""
        channel, now = await self._client._endpoints.channel(), time.time()
        if self._will and self._will.channel is not channel:
            self._abandoned, self._will = self._abandoned or self._will.session, None
        if not self._will or abs(now - self._will.signed_at) >= RENEWAL_SECONDS:
            session = self._will.session if self._will else secrets.randbits(64)
            # Sign the `leave` without submitting it. In its own lane, it blocks no other call.
            leave = self._call_of(_LEAVE, _leave_arguments(session))
            signed = await self._client._calls.sign_in_new_lane(leave, deadline)
            await channel.call("smt_setWill", {"name": str(session), "operation": signed.hex()})
            self._will = _Will(session, channel, now)
        return self._will.session

    async def _end_abandoned(self, deadline: Deadline) -> None:
        """Calls `leave` for the session of an earlier channel, if there is one.

        Errors are ignored, because that session's lease expires anyway.
        """
        session, self._abandoned = self._abandoned, None
        if session is not None:
            with contextlib.suppress(SmtError):
                await self._call(_LEAVE, _leave_arguments(session), deadline)

    async def _withdraw(self) -> None:
        """Forgets the session id, and asks the node to discard its will.

        Errors are ignored, because a leftover will only ends a session that we have given up.
        """
        will, self._will = self._will, None
        if will:
            with contextlib.suppress(SmtError):
                await will.channel.call("smt_setWill", {"name": str(will.session)})

    async def _call(self, method: int, arguments: bytes, deadline: Deadline) -> None:
        await self._client._calls.operate(self._call_of(method, arguments), deadline)

    def _call_of(self, method: int, arguments: bytes) -> Call:
        return Call(self._signer, self._client._address, method, arguments, self._client._own_gas)


def _leave_arguments(session: int) -> bytes:
    return t.tuple(t.u64).write([session], "")
