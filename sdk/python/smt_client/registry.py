"""Publishes programs, creates objects, hands them over and gives them gas. A registry serves the programs and objects of its own shard."""

import contextlib
from collections.abc import Sequence
from typing import Any

import cbor2

from . import form as t
from .calls import Calls, check_length
from .endpoints import Endpoints, Wait
from .error import SmtError, bad_reply, invalid
from .key import Address, Signer, address_bytes, address_text, digest, split_address
from .reply import unhex

MODULE_BYTES_MAX = 512 << 10
PART_BYTES = 64_000
FUEL_MAX = 60_000_000
_UPLOAD, _PUBLISH, _CREATE, _HAND_OVER, _GIVE_GAS = 1, 2, 3, 12, 13
_BUY_STORAGE = (
    "; buy storage for the signer's key with `wallet.buy_storage` or `smt-node object fund`"
)
#: What is added to the errors of these kinds.
_ADVICE = {
    "no_gas": "; in code, buy gas for the signer's key with `wallet.buy_gas`",
    "state_full": _BUY_STORAGE,
    "too_few_units": _BUY_STORAGE,
}


class Registry:
    """A program belongs to the shard in which it was published. So a connection keeps to one registry, even if its endpoint changes."""

    def __init__(self, endpoints: Endpoints, calls: Calls) -> None:
        self._endpoints, self._calls = endpoints, calls
        self._address: Address | None = None

    async def publish(self, module: bytes, signer: Signer, wait: Wait) -> str:
        if not isinstance(module, bytes) or not module.startswith(b"\0asm"):
            raise invalid(
                "a module is the bytes of a .wasm file, as `smt-node object build` makes it"
            )
        if len(module) > MODULE_BYTES_MAX:
            raise invalid(
                f"the module has {len(module)} bytes; at most {MODULE_BYTES_MAX} are allowed"
            )
        program = digest("smt 2026-12-22 program", module)
        async with self._endpoints.within(wait):
            if await self._is_published(program, module, wait):
                return program.hex()
        parts = [module[start : start + PART_BYTES] for start in range(0, len(module), PART_BYTES)]
        for number, part in enumerate(parts):
            await self._call(signer, _UPLOAD, [program, number, part], wait)
        await self._call(signer, _PUBLISH, [program, len(parts)], wait)
        return program.hex()

    async def create(
        self,
        program: str,
        signer: Signer,
        form: t.Form[Any],
        values: Sequence[Any],
        near: Address | None,
        wait: Wait,
    ) -> Address:
        name = unhex(program) if isinstance(program, str) else None
        if name is None or len(name) != 32:
            raise invalid("a program is named by 64 hex digits, as `publish` returns them")
        async with self._endpoints.within(wait):
            prefix = (await self._endpoints.network(wait)).prefix
        arguments = form.write(values, prefix)
        if near is None:
            return t.address.decode(
                await self._call(signer, _CREATE, [name, arguments] if values else [name], wait),
                prefix,
            )
        beside = address_bytes(near, prefix)
        return t.address.decode(
            await self._call(signer, _CREATE, [name, arguments, beside], wait, beside), prefix
        )

    async def hand_over(self, object: Address, owner: Address, signer: Signer, wait: Wait) -> None:
        async with self._endpoints.within(wait):
            prefix = (await self._endpoints.network(wait)).prefix
        beside = address_bytes(object, prefix)
        await self._call(signer, _HAND_OVER, [beside, address_bytes(owner, prefix)], wait, beside)

    async def give_gas(self, object: Address, gas: int, signer: Signer, wait: Wait) -> None:
        async with self._endpoints.within(wait):
            holder = address_bytes(object, (await self._endpoints.network(wait)).prefix)
        await self._call(signer, _GIVE_GAS, [holder, t.u64.read(gas, "")], wait, holder)

    async def address(self, wait: Wait, beside: bytes | None) -> Address:
        """The registry in the shard of `beside`, or else that of the connection."""
        async with self._endpoints.within(wait):
            if beside is None:
                return self._address or await self._find(wait)
            network = await self._endpoints.network(wait)
            return address_text(network.registry(network.shard_of(beside)), network.prefix)

    async def _call(
        self,
        signer: Signer,
        method: int,
        values: list[object],
        wait: Wait,
        beside: bytes | None = None,
    ) -> bytes:
        registry = await self.address(wait, beside)
        try:
            return await self._calls.operate(
                signer, registry, method, check_length(cbor2.dumps(values)), wait, FUEL_MAX
            )
        except SmtError as error:
            error.message += _ADVICE.get(error.kind, "")
            raise

    async def _is_published(self, program: bytes, module: bytes, wait: Wait) -> bool:
        """Only saves an upload, so any doubt means no."""
        if await self._find(wait) == self._address:
            with contextlib.suppress(SmtError):
                return (await self._endpoints.ask("smt_getProgram", program=program.hex())).hex(
                    "module"
                ) == module
        return False

    async def _find(self, wait: Wait) -> Address:
        """Returns the registry of the present endpoint. It is checked, or an endpoint could have the key call any object."""
        network = await self._endpoints.network(wait)

        async def attempt() -> Address:
            info = await self._endpoints.ask("smt_nodeInfo")
            _, said = split_address(info.address("registry"))
            if said != network.registry(network.shard_of(said)):
                raise bad_reply("it names another object as the registry")
            return address_text(said, network.prefix)

        found = await self._endpoints.repeat(attempt, wait)
        self._address = self._address or found
        return found
