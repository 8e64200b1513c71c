"""Calls the registry to publish programs, create objects, change their owners and give them gas.

Each shard has its own registry, which manages only that shard's programs and objects.
"""

import contextlib
from collections.abc import Sequence
from typing import Any

import cbor2

from . import form as t
from .calls import Call, Calls, check_length
from .endpoints import Endpoints, Deadline
from .error import SmtError, bad_reply, invalid
from .key import Address, Signer, address_bytes, address_text, digest, split_address
from .reply import unhex

MODULE_BYTES_MAX = 512 << 10
#: A module is uploaded in parts of this size, so that each part fits into one operation.
PART_BYTES = 64_000
FUEL_MAX = 60_000_000
_UPLOAD, _PUBLISH, _CREATE, _HAND_OVER, _GIVE_GAS = 1, 2, 3, 12, 13
_BUY_STORAGE = (
    "; buy storage for the signer's key with `wallet.buy_storage` or `smt-node object fund`"
)
_ADVICE = {
    "no_gas": "; in code, buy gas for the signer's key with `wallet.buy_gas`",
    "state_full": _BUY_STORAGE,
    "too_few_units": _BUY_STORAGE,
}


class Registry:
    """One connection's client for the registries.

    A program exists only in the shard in which it was published. So the first registry that an
    endpoint names becomes the connection's *default* registry, and stays so after a failover to
    another shard.
    """

    def __init__(self, endpoints: Endpoints, calls: Calls) -> None:
        self._endpoints, self._calls = endpoints, calls
        #: The default registry's address, once it is known.
        self._address: Address | None = None

    async def publish(self, module: bytes, signer: Signer, deadline: Deadline) -> str:
        """Uploads and publishes a module unless it is already published.

        Returns its hash in hex.
        """
        if not isinstance(module, bytes) or not module.startswith(b"\0asm"):
            raise invalid(
                "a module is the bytes of a .wasm file, as `smt-node object build` makes it"
            )
        if len(module) > MODULE_BYTES_MAX:
            raise invalid(
                f"the module has {len(module)} bytes; at most {MODULE_BYTES_MAX} are allowed"
            )
        program = digest("smt 2026-12-22 program", module)
        async with self._endpoints.within(deadline):
            if await self._is_published(program, module, deadline):
                return program.hex()
        parts = [module[start : start + PART_BYTES] for start in range(0, len(module), PART_BYTES)]
        for number, part in enumerate(parts):
            await self._call(signer, _UPLOAD, [program, number, part], deadline)
        await self._call(signer, _PUBLISH, [program, len(parts)], deadline)
        return program.hex()

    async def create(
        self,
        program: str,
        signer: Signer,
        form: t.Form[Any],
        values: Sequence[Any],
        near: Address | None,
        deadline: Deadline,
    ) -> Address:
        """Creates an object that runs `program`, and returns the object's address.

        `values` are the arguments for the program's `init`, and `form` encodes them. The object is
        created in the shard of `near`, or else by the default registry.
        """
        name = unhex(program) if isinstance(program, str) else None
        if name is None or len(name) != 32:
            raise invalid("a program is named by 64 hex digits, as `publish` returns them")
        async with self._endpoints.within(deadline):
            prefix = (await self._endpoints.network(deadline)).prefix
        arguments = form.write(values, prefix)
        if near is None:
            return t.address.decode(
                await self._call(
                    signer, _CREATE, [name, arguments] if values else [name], deadline
                ),
                prefix,
            )
        beside = address_bytes(near, prefix)
        return t.address.decode(
            await self._call(signer, _CREATE, [name, arguments, beside], deadline, beside), prefix
        )

    async def hand_over(
        self, object: Address, owner: Address, signer: Signer, deadline: Deadline
    ) -> None:
        """Transfers the ownership of an object from the signer to `owner`."""
        async with self._endpoints.within(deadline):
            prefix = (await self._endpoints.network(deadline)).prefix
        beside = address_bytes(object, prefix)
        await self._call(
            signer, _HAND_OVER, [beside, address_bytes(owner, prefix)], deadline, beside
        )

    async def give_gas(self, object: Address, gas: int, signer: Signer, deadline: Deadline) -> None:
        """Gives gas to an object, out of the signer's gas balance in that object's shard."""
        async with self._endpoints.within(deadline):
            holder = address_bytes(object, (await self._endpoints.network(deadline)).prefix)
        # `t.u64.read` only checks that `gas` fits a u64.
        await self._call(signer, _GIVE_GAS, [holder, t.u64.read(gas, "")], deadline, holder)

    async def address(self, deadline: Deadline, beside: bytes | None) -> Address:
        """Returns the registry in the shard of the address `beside`, or for None the default."""
        async with self._endpoints.within(deadline):
            if beside is None:
                return self._address or await self._find(deadline)
            network = await self._endpoints.network(deadline)
            return address_text(network.registry(network.shard_of(beside)), network.prefix)

    async def _call(
        self,
        signer: Signer,
        method: int,
        values: list[object],
        deadline: Deadline,
        beside: bytes | None = None,
    ) -> bytes:
        """Calls a method of the registry that `address` selects, and returns the answer as CBOR."""
        registry = await self.address(deadline, beside)
        call = Call(signer, registry, method, check_length(cbor2.dumps(values)), fuel=FUEL_MAX)
        try:
            return (await self._calls.operate(call, deadline)).value
        except SmtError as error:
            error.message += _ADVICE.get(error.kind, "")
            raise

    async def _is_published(self, program: bytes, module: bytes, deadline: Deadline) -> bool:
        """Returns whether the default registry is known to have this module.

        When in doubt it returns False, which costs only a redundant upload.
        """
        # The endpoint answers from its own shard, which must be that of the default registry.
        if await self._find(deadline) == self._address:
            with contextlib.suppress(SmtError):
                return (await self._endpoints.ask("smt_getProgram", program=program.hex())).hex(
                    "module"
                ) == module
        return False

    async def _find(self, deadline: Deadline) -> Address:
        """Returns the current endpoint's registry, and makes it the default if there is none.

        We check that the address really is a registry's. Without that check, an endpoint could
        trick us into signing calls to any object.
        """
        network = await self._endpoints.network(deadline)

        async def attempt() -> Address:
            info = await self._endpoints.ask("smt_nodeInfo")
            # A registry's address can be computed from its shard.
            _, reported = split_address(info.address("registry"))
            if reported != network.registry(network.shard_of(reported)):
                raise bad_reply("it names another object as the registry")
            return address_text(reported, network.prefix)

        found = await self._endpoints.repeat(attempt, deadline)
        self._address = self._address or found
        return found
