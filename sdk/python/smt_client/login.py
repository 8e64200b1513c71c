"""Tells an endpoint who is reading.

A key logs in when the endpoint first asks for it, and the login then goes with that key's calls on the same channel. It has its own signature
domain and names the host that was dialled, so an endpoint can use it neither as anything else nor anywhere else.
"""

import asyncio
from collections.abc import Awaitable, Callable
from typing import Any

from .channel import Channel, Subscription
from .error import SmtError, bad_reply
from .key import Signer, digest, public_key_of, signature
from .network import Network
from .reply import Reply

CHALLENGE_BYTES = 72
_REFUSALS = {"login_required", "login_expired", "bad_login"}


class Reader:
    """Makes calls in the name of a key, if it has one."""

    def __init__(
        self,
        signer: Signer | None,
        network: Callable[[], Awaitable[Network]],
        needs_login: bool = False,
    ) -> None:
        self._signer, self._network = signer, network
        #: It does not wait to be asked.
        self._needs_login = needs_login

    def can_help(self, error: SmtError) -> bool:
        """Whether a login would mend this error of a watched getter. If so, the next calls have one."""
        if self._signer is None or self._needs_login or not _is_about_login(error):
            return False
        self._needs_login = True
        return True

    async def call(
        self,
        channel: Channel,
        method: str,
        params: dict[str, Any],
        subscription: Subscription | None = None,
    ) -> Any:
        if self._signer is None:
            return await channel.call(method, params, subscription)
        key = public_key_of(self._signer)

        async def send() -> Any:
            login = channel.logins.get(key)
            try:
                return await channel.call(method, params, subscription, login)
            except SmtError as error:
                if _is_about_login(error) and channel.logins.get(key) is login:
                    channel.logins.pop(key, None)
                raise

        if key in channel.logins or not self._needs_login:
            try:
                return await send()
            except SmtError as error:
                if not _is_about_login(error):
                    raise
        async with channel.logging_in.setdefault(key, asyncio.Lock()):
            if key not in channel.logins:
                channel.logins[key] = await _log_in(
                    channel, self._signer, key, await self._network()
                )
        return await send()


def _is_about_login(error: SmtError) -> bool:
    return error.kind in _REFUSALS and not error.refused


async def _log_in(channel: Channel, signer: Signer, key: bytes, network: Network) -> str:
    challenge, host = (
        Reply(await channel.call("smt_getChallenge", {})).hex("challenge", CHALLENGE_BYTES),
        channel.host.encode(),
    )
    if challenge[:32].hex() != network.hash:
        raise bad_reply("its challenge is for another network")
    record = challenge + key + len(host).to_bytes(4, "little") + host
    return (record + await signature(signer, key, digest("smt 2026-12-28 login", record))).hex()
