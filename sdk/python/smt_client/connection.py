"""`AsyncConnection`, the application's entry point to a network under asyncio.

Wallets and clients of shared objects are built on a connection. The class mostly delegates:
`Endpoints` does transport, retries and failover, `Calls` signs and submits operations, and
`Registry` manages programs and objects. `Connection` in `blocking.py` is the blocking version.
"""

from collections.abc import Sequence
from typing import Any, Self

from . import form as t
from . import history
from .calls import OUTCOME_SECONDS, Calls
from .clock import Clock
from .endpoints import Endpoints, Deadline
from .gas import Gas, read_gas
from .history import Change, HistoryEntry
from .key import Address, Signer, split_address
from .network import Network
from .payment import Payment
from .registry import Registry
from .stream import AsyncStream, Failed


class AsyncConnection:
    """A connection to a network. It uses one of `endpoints`, and fails over to the next.

    One WebSocket carries all requests and subscriptions.

    `genesis` is the network's genesis hash, from a source that you trust. Without it, the
    connection can read from any network, but signs and verifies only on a development network. Pass
    `genesis_file` to avoid downloading that file, which is large in a large network.

    Timeouts are in seconds. The default is 30, or 150 for methods that sign an operation.
    """

    def __init__(
        self,
        endpoints: str | Sequence[str],
        genesis: str | None = None,
        *,
        genesis_file: bytes | None = None,
    ) -> None:
        self._endpoints = Endpoints(endpoints, genesis, genesis_file)
        self._calls, self._clock = Calls(self._endpoints), Clock(self._endpoints)
        self._registry = Registry(self._endpoints, self._calls)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    async def close(self) -> None:
        """Closes the connection. Pending and later calls and watches fail with `closed`.

        A call that has already signed something fails with `outcome_unknown` instead, because it
        may still take effect.
        """
        await self._endpoints.close()

    async def call(
        self,
        method: str,
        params: dict[str, Any] | None = None,
        *,
        signer: Signer | None = None,
        timeout: float | None = None,
    ) -> Any:
        """Sends a JSON-RPC request without retrying, and returns its result unchecked.

        If the endpoint requires a login, `signer` signs it.
        """
        async with self._endpoints.within(Deadline(timeout)):
            return await self._endpoints.call(method, params or {}, signer)

    async def insist(
        self,
        method: str,
        params: dict[str, Any] | None = None,
        *,
        signer: Signer | None = None,
        timeout: float | None = None,
    ) -> Any:
        """Sends a JSON-RPC request like `call`, but repeats it after each retryable error.

        Every RPC method except `smt_faucet` is safe to repeat.
        """
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._endpoints.repeat(
                lambda: self._endpoints.call(method, params or {}, signer), deadline
            )

    async def info(self, *, timeout: float | None = None) -> dict[str, Any]:
        """Returns the endpoint's reply to `smt_nodeInfo`, unverified."""
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._endpoints.insist(
                lambda reply: reply.fields, deadline, "smt_nodeInfo"
            )

    async def network(self, *, timeout: float | None = None) -> Network:
        """Returns the network's parameters, read from its verified genesis file.

        Raises `wrong_network` if all endpoints have another genesis. Raises `no_genesis` if the
        connection needs `genesis` or `genesis_file` and was not given it.
        """
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._endpoints.network(deadline)

    async def new_id(self, address: Address, *, timeout: float | None = None) -> str:
        """Makes an id like the function `new_id`, even if this device's clock is behind.

        `address` is the account that will pay, or the object that you will call. The id is dated no
        earlier than a certified header of its shard, if an endpoint sends one within two seconds.
        """
        return await self._clock.new_id(address, Deadline(timeout))

    async def verify_receipt(
        self, receipt: bytes | str, *, timeout: float | None = None
    ) -> Payment:
        """Returns the payment that a receipt proves to be final, or raises `bad_receipt`.

        You still have to check that its payee, amount and memo are what you expect.
        """
        return (await self.network(timeout=timeout)).verify_receipt(receipt)

    def history(
        self, address: Address, *, timeout: float | None = None
    ) -> AsyncStream[HistoryEntry]:
        """Streams an account's payments, newest first, as the endpoint lists them, unverified.

        Pages are fetched as you read, and `timeout` applies to each page. The stream ends with
        `pruned` if the nodes cannot go back to the network's founding.
        """
        # This raises `bad_address` now, instead of at the first read.
        split_address(address)
        return AsyncStream(self._endpoints, history.history(self._endpoints, address, timeout))

    def changes(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> AsyncStream[Change]:
        """Streams all changes of an account's balance, oldest first, and then waits for new ones.

        Each receipt is verified, so an endpoint can withhold or repeat a change, but cannot invent
        one. While no endpoint answers, the stream waits.

        It begins after the cursor `after`, or with None at the network's founding. With "oldest" it
        accepts the part that the endpoint has. Store a change's `cursor` once you have handled it,
        and the stream's own `cursor` while the account is idle. Count each id once.

        The callback `failed` receives the errors that do not end the stream. They include `pruned`
        if the nodes lack what comes next, and `undone` if the cursor is not in the history.
        """
        # This raises `bad_address` now, instead of at the first read.
        split_address(address)
        position = history.start_at(after)
        source = history.changes(self._endpoints, address, position)
        return AsyncStream(self._endpoints, source, failed, position=position)

    def incoming(
        self, address: Address, after: str | None = None, failed: Failed | None = None
    ) -> AsyncStream[Payment]:
        """Streams only the payments that keys and objects make to an account. See `changes`."""
        split_address(address)
        position = history.start_at(after)
        source = history.incoming(self._endpoints, address, position)
        return AsyncStream(self._endpoints, source, failed, position=position)

    async def newest_cursor(self, address: Address, *, timeout: float | None = None) -> str:
        """Returns the cursor from which a stream delivers only what happens from now on."""
        split_address(address)
        return await history.newest_cursor(self._endpoints, address, timeout)

    async def publish(self, module: bytes, signer: Signer, *, timeout: float | None = None) -> str:
        """Publishes a WebAssembly module as a program in the endpoint's shard.

        Returns the program's hash. A program that is already there is not uploaded again, so the
        call is safe to repeat.
        """
        return await self._registry.publish(module, signer, Deadline(timeout, OUTCOME_SECONDS))

    async def create(
        self,
        program: str,
        signer: Signer,
        *,
        near: Address | None = None,
        timeout: float | None = None,
    ) -> Address:
        """Creates an object that runs a published program and belongs to the signer.

        Returns the object's address as the endpoint reports it.

        Objects can call each other directly only within a *family*, a group of addresses with the
        same first nine trits. With `near`, the new object joins the family of that address. The
        program must then be published in the shard of `near`.
        """
        # `t.tuple()` encodes the empty list of arguments for the program's `init`.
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
        """Creates an object like `create`, and passes `values` to the program's `init`.

        `form` encodes the values. If `init` refuses them, no object is created.
        """
        return await self._registry.create(
            program, signer, form, values, near, Deadline(timeout, OUTCOME_SECONDS)
        )

    async def hand_over(
        self, object: Address, owner: Address, signer: Signer, *, timeout: float | None = None
    ) -> None:
        """Transfers the ownership of an object from the signer to `owner`.

        The new owner is a key, or an object of the same family (see `create`).
        """
        await self._registry.hand_over(object, owner, signer, Deadline(timeout, OUTCOME_SECONDS))

    async def gas(self, address: Address, *, timeout: float | None = None) -> Gas:
        """Returns the gas balance of an object, or a key's gas balance in the endpoint's shard."""
        # This only validates the address.
        split_address(address)
        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._endpoints.insist(
                read_gas, deadline, "smt_getResources", address=address
            )

    async def give_gas(
        self, object: Address, gas: int, signer: Signer, *, timeout: float | None = None
    ) -> None:
        """Gives gas to an object, out of the signer's gas balance in that object's shard."""
        await self._registry.give_gas(object, gas, signer, Deadline(timeout, OUTCOME_SECONDS))
