"""The connection to a network, for asyncio."""

from collections.abc import Sequence
from typing import Any, Self

from . import form as t
from . import history
from .calls import OUTCOME_SECONDS, Calls, OpenCall
from .endpoints import Endpoints, Wait
from .error import SmtError
from .gas import Gas, read_gas
from .history import HistoryEntry
from .journal import JournalLike, journal_of
from .key import Address, Signer, split_address
from .network import Network
from .payment import Payment
from .registry import Registry
from .stream import AsyncStream, Failed


class AsyncConnection:
    """Connects to one of several endpoints of a network, and to the next if that one fails. One WebSocket carries all calls and watches.

    `genesis` is the network's genesis hash, from a source that you trust. Without it, the connection reads anywhere, but signs and verifies
    only on a development network. `genesis_file` saves fetching the file, which is long in a large network.

    With a `journal`, each call of a mutator is stored before it is sent, so that `finish_calls` gets its outcome after a crash.

    Timeouts are in seconds. The default is 30, and 150 for what signs a call.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        genesis: str | None = None,
        *,
        journal: JournalLike | None = None,
        genesis_file: bytes | None = None,
    ) -> None:
        self._endpoints = Endpoints(endpoints, genesis, genesis_file)
        self._journal = None if journal is None else journal_of(journal)
        self._calls = Calls(self._endpoints, self._journal)
        self._registry = Registry(self._endpoints, self._calls)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Fails all calls and watches with `closed`, now and later. Those that have signed something fail with `outcome_unknown`."""
        await self._endpoints.close()

    async def call(
        self,
        method: str,
        params: dict[str, Any] | None = None,
        *,
        signer: Signer | None = None,
        timeout: float | None = None,
    ) -> Any:
        """Makes one attempt at one JSON-RPC call, and returns its result unchecked. `signer` logs in if the endpoint asks for that."""
        async with self._endpoints.within(Wait(timeout)):
            return await self._endpoints.call(method, params or {}, signer)

    async def insist(
        self,
        method: str,
        params: dict[str, Any] | None = None,
        *,
        signer: Signer | None = None,
        timeout: float | None = None,
    ) -> Any:
        """Repeats a JSON-RPC call until its answer is definite. All calls but the faucet may be repeated."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            return await self._endpoints.repeat(
                lambda: self._endpoints.call(method, params or {}, signer), wait
            )

    async def info(self, *, timeout: float | None = None) -> dict[str, Any]:
        """Returns the reply to `smt_nodeInfo`, which is the endpoint's word."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            return await self._endpoints.insist(lambda reply: reply.fields, wait, "smt_nodeInfo")

    async def network(self, *, timeout: float | None = None) -> Network:
        """Returns the network of the verified genesis. Raises `wrong_network` if no endpoint has it, or `no_genesis`."""
        async with self._endpoints.within(Wait(timeout)) as wait:
            return await self._endpoints.network(wait)

    async def verify_receipt(
        self, receipt: bytes | str, *, timeout: float | None = None
    ) -> Payment:
        """Returns the payment that a receipt proves to be final, or raises `bad_receipt`. Check its payee, amount and memo yourself."""
        return (await self.network(timeout=timeout)).verify_receipt(receipt)

    def history(
        self, address: Address, *, timeout: float | None = None
    ) -> AsyncStream[HistoryEntry]:
        """An account's payments, newest first, according to the endpoint. Pages are fetched as you read, each within `timeout`."""
        split_address(address)
        return AsyncStream(self._endpoints, history.history(self._endpoints, address, timeout))

    def incoming(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> AsyncStream[Payment]:
        """The payments to an account, oldest first and for ever, each with a verified receipt. Replies and collected fees are left out.

        To continue after a restart, pass the `cursor` of the last one as `after`. A payment may come twice, so count each id once. An
        endpoint can withhold a payment, but it cannot invent one. The stream waits while no endpoint answers.
        """
        split_address(address)
        return AsyncStream(
            self._endpoints,
            history.incoming(self._endpoints, address, history.check_cursor(after)),
            failed,
        )

    async def publish(self, module: bytes, signer: Signer, *, timeout: float | None = None) -> str:
        """Publishes a program in the endpoint's shard, unless it is there already, and returns its hash. It is safe to repeat."""
        return await self._registry.publish(module, signer, Wait(timeout, OUTCOME_SECONDS))

    async def create(
        self,
        program: str,
        signer: Signer,
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Address:
        """Creates an object that runs a published program and belongs to the signer. Returns its address, according to the endpoint.

        With `near`, it joins the family of that address, so it can `call` the objects there. The program must be published in that shard.
        """
        return await self.create_with(program, signer, t.tuple(), [], near=near, timeout=timeout)

    async def create_with(
        self,
        program: str,
        signer: Signer,
        form: t.Form[Any],
        values: Sequence[Any],
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Address:
        """Like `create`, with the arguments of the program's `init`. If that refuses, no object is made."""
        return await self._registry.create(
            program, signer, form, values, near, Wait(timeout, OUTCOME_SECONDS)
        )

    async def hand_over(
        self, object: Address, owner: Address, signer: Signer, *, timeout: float | None = None
    ) -> None:
        """Makes another key, or an object of the same family, the owner of an object. The signer must be its owner now."""
        await self._registry.hand_over(object, owner, signer, Wait(timeout, OUTCOME_SECONDS))

    async def gas(self, address: Address, *, timeout: float | None = None) -> Gas:
        """Returns the gas of an object, or that of a key in the endpoint's shard."""
        split_address(address)
        async with self._endpoints.within(Wait(timeout)) as wait:
            return await self._endpoints.insist(read_gas, wait, "smt_getGas", address=address)

    async def give_gas(
        self, object: Address, gas: int, signer: Signer, *, timeout: float | None = None
    ) -> None:
        """Moves gas from the signer's balance in the shard of an object to that object."""
        await self._registry.give_gas(object, gas, signer, Wait(timeout, OUTCOME_SECONDS))

    async def open_calls(self, *, timeout: float | None = None) -> list[OpenCall]:
        """Lists the calls in the connection's journal whose outcome no caller has received, oldest first."""
        return await self._calls.open_calls(Wait(timeout))

    async def finish_calls(
        self, *, timeout: float | None = None
    ) -> list[tuple[OpenCall, bytes | SmtError]]:
        """Sends the open calls again, except those that a live caller waits for. Returns each with its answer in CBOR, or its error."""
        return await self._calls.finish_calls(Wait(timeout, OUTCOME_SECONDS))
