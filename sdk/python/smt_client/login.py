"""Logs a key in at an endpoint, for requests whose answer depends on who is asking.

By default, a key logs in only after the endpoint has rejected a request for lack of a login. The
login is then cached on the `Channel`, and is attached to the key's later requests.

An endpoint cannot misuse a login. Its signature has its own domain, so it cannot pass for a payment
or an operation. It also names the host that we dialled, so other hosts reject it.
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
_LOGIN_ERRORS = {"login_required", "bad_login"}


class Authenticator:
    """Sends requests on behalf of a signer, and logs in when needed.

    Without a signer, the requests are anonymous.
    """

    def __init__(
        self,
        signer: Signer | None,
        network: Callable[[], Awaitable[Network]],
        needs_login: bool = False,
    ) -> None:
        self._signer, self._network = signer, network
        #: Whether to log in up front, without waiting for the endpoint to ask.
        self._needs_login = needs_login

    def enable_login_for(self, error: SmtError) -> bool:
        """Makes later requests log in, if that could fix `error`. Returns whether to try again.

        This is for watched getters. Their errors arrive as events, so `call` does not see them.
        """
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
        """Sends a request. If it fails for lack of a valid login, logs in and resends it once."""
        if self._signer is None:
            return await channel.call(method, params, subscription)
        key = public_key_of(self._signer)

        async def send() -> Any:
            """Sends the request with the cached login, if any, and drops a rejected login."""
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
        # Take the key's lock, so that concurrent requests log in only once.
        async with channel.logging_in.setdefault(key, asyncio.Lock()):
            if key not in channel.logins:
                channel.logins[key] = await _log_in(
                    channel, self._signer, key, await self._network()
                )
        return await send()


def _is_about_login(error: SmtError) -> bool:
    return error.kind in _LOGIN_ERRORS and not error.refused


async def _log_in(channel: Channel, signer: Signer, key: bytes, network: Network) -> str:
    challenge, host = (
        Reply(await channel.call("smt_getChallenge", {})).hex("challenge", CHALLENGE_BYTES),
        channel.host.encode(),
    )
    # A challenge begins with the genesis hash.
    if challenge[:32].hex() != network.hash:
        raise bad_reply("its challenge is for another network")
    record = challenge + key + len(host).to_bytes(4, "little") + host
    return (record + await signature(signer, key, digest("smt 2026-12-28 login", record))).hex()
