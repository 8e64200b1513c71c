"""Calls, reads and watches of a shared object, for asyncio."""

import contextlib
import functools
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, TypeVar

from . import form as t
from .calls import OUTCOME_SECONDS, check_length
from .connection import AsyncConnection
from .endpoints import OUT_OF_DATE, Wait
from .error import SmtError, bad_reply, invalid
from .form import Form
from .gas import Simulation, read_simulation
from .key import Address, Signer, public_key_of, split_address
from .operation import Event, Operation, read_operation
from .payment import SENT_BYTES_MAX, call_memo
from .reply import Reply
from .stream import AsyncStream, Failed
from .wallet import AsyncWallet

#: After so many endpoints that are behind, one attempt at a read is confirmed: the ordinal that they lack may be false.
BEHIND_MAX = 2
_T = TypeVar("_T")
_U = TypeVar("_U")
_P = ParamSpec("_P")


class StandIn:
    """Takes the place of a generated client in one of its methods, and can do nothing but simulate."""

    def __init__(self, simulate_change: Callable[..., Any]) -> None:
        self.change = simulate_change

    def run(self, method: object, *values: Any, **options: Any) -> Any:
        return getattr(method, "__func__", StandIn._refuse)(self, *values, **options)

    def change_paying(
        self, *call: Any, pay: int = 0, timeout: float | None = None, **_: Any
    ) -> Any:
        if pay:
            raise invalid("a call with money cannot be simulated")
        return self.change(*call, timeout=timeout)

    def __getattr__(self, _: str) -> Any:
        self._refuse()

    def _refuse(self, *_: Any, **__: Any) -> None:
        raise invalid(
            "`simulate` takes a mutator of the generated client and its arguments, as in chat.simulate(chat.post, text)"
        )


class AsyncSharedObject:
    """Generated clients extend this. Without a key, or another signer, it can only read. Answers are the endpoint's word.

    With `own_gas`, the key's own gas pays for its calls. By default the object pays. Calls with different payers may overtake each other.
    """

    def __init__(
        self,
        connection: AsyncConnection,
        address: Address,
        key: Signer | None = None,
        *,
        own_gas: bool = False,
    ) -> None:
        if not isinstance(connection, AsyncConnection):
            raise invalid("an asynchronous client needs an `AsyncConnection`")
        if key is not None:
            public_key_of(key)
        self._prefix, _ = split_address(address)
        self._address, self._signer, self._connection = address.lower(), key, connection
        self._endpoints, self._calls, self._own_gas = (
            connection._endpoints,
            connection._calls,
            bool(own_gas),
        )

    @property
    def object_address(self) -> Address:
        return self._address

    def ask(
        self, method: int, form: Form[Any], values: Sequence[Any], returns: Form[_T]
    ) -> "AsyncAnswer[_T]":
        """Prepares a call of a method that only reads."""
        return AsyncAnswer(
            self, {"method": method, "arguments": self._encode(method, form, values).hex()}, returns
        )

    async def change(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        timeout: float | None = None,
    ) -> _T:
        """Calls a method that may change the object. It is signed once, so it takes effect at most once.

        If it cannot run within two minutes, it fails as `operation_expired`, without effect. If it is signed and no node tells its outcome
        within `timeout`, it fails as `outcome_unknown`. If nobody pays for it, it fails as `no_gas`, or as `rate_used_up` unless waiting helps.
        """
        arguments = self._encode(method, form, values)
        wait = Wait(timeout, OUTCOME_SECONDS)
        answer = await self._calls.operate(
            self._key(), self._address, method, arguments, wait, own_gas=self._own_gas
        )
        return returns.decode(answer, self._prefix)

    async def change_paying(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        pay: int = 0,
        idempotency_key: str | None = None,
        idempotency_period: float | None = None,
        timeout: float | None = None,
    ) -> _T:
        """Calls a payable method. Without money this is `change`, and an idempotency key is the error `amount_zero`.

        With money the call is a payment of the key, so it follows the rules of `AsyncWallet.pay`, and its answer or refusal is verified. It
        is stored in the connection's journal, or else in the default one.
        """
        if t.u64.read(pay, "") == 0 and idempotency_key is None:
            return await self.change(method, form, values, returns, timeout=timeout)
        if len(arguments := self._encode(method, form, values)) > SENT_BYTES_MAX:
            raise invalid(
                f"the arguments have {len(arguments)} bytes; a call with money has at most {SENT_BYTES_MAX}"
            )
        wallet = AsyncWallet(self._connection, self._key(), self._connection._journal)
        memo = call_memo(method, arguments)
        payment = await wallet.pay(
            self._address,
            pay,
            memo,
            idempotency_key=idempotency_key,
            idempotency_period=idempotency_period,
            timeout=timeout,
        )
        try:
            return returns.decode(payment.answer or b"", self._prefix)
        except SmtError as error:
            raise SmtError(error.kind, error.message, details={"id": payment.id}) from None

    async def simulate(
        self, method: Callable[_P, Awaitable[_T]], /, *values: _P.args, **options: _P.kwargs
    ) -> Simulation[_T]:
        """Tries a mutator of a generated client, as in `await chat.simulate(chat.post, "hello")`. See `simulate_change`."""
        simulation: Simulation[_T] = await StandIn(self.simulate_change).run(
            method, *values, **options
        )
        return simulation

    async def simulate_change(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        timeout: float | None = None,
    ) -> Simulation[_T]:
        """Tries a call of `change` as the client's key, which logs in for it. This changes nothing and costs nothing."""
        params = {
            "object": self._address,
            "method": method,
            "arguments": self._encode(method, form, values).hex(),
        }
        reader = self._endpoints.reader(self._signer, needs_login=True)

        async def attempt() -> Simulation[bytes]:
            return read_simulation(
                Reply(await reader.call(await self._endpoints.channel(), "smt_simulate", params))
            )

        async with self._endpoints.within(Wait(timeout)) as wait:
            tried = await self._endpoints.repeat(attempt, wait)
        answer = None if tried.answer is None else returns.decode(tried.answer, self._prefix)
        return Simulation(answer, tried.error, tried.fuel, tried.gas, tried.price)

    def operations(self, start: int | None = None) -> AsyncStream[Operation]:
        """The operations on this object in order and without omissions, from the ordinal `start` or from now on."""
        return self._follow(start, lambda operation: [operation], None)

    def events(
        self, name: str, form: Form[_T], start: int | None = None, failed: Failed | None = None
    ) -> AsyncStream[Event[_T]]:
        """The events of one name in this object's operations, from the ordinal `start` or from now on.

        An event of another type is the error `unexpected_answer`, with its ordinal in the details. The stream goes on after it.
        """

        def pick(operation: Operation) -> Iterable[Event[_T] | SmtError]:
            for event in operation.events:
                # An object that this one calls can emit events of the same name.
                if (event.object, event.name) == (self._address, name):
                    try:
                        yield Event(
                            form.decode(event.cbor, self._prefix),
                            operation.ordinal,
                            operation.caller,
                        )
                    except SmtError as error:
                        yield SmtError(
                            error.kind, error.message, details={"ordinal": str(operation.ordinal)}
                        )

        return self._follow(start, pick, failed)

    async def proof_of(self, key: bytes | str, *, timeout: float | None = None) -> dict[str, Any]:
        """Returns the reply of `smt_getObjectProof` for a key of the object's state. The proof is not verified here."""
        stored = t.string.read(key, "").encode() if isinstance(key, str) else t.bytes.read(key, "")

        def read(reply: Reply) -> dict[str, Any]:
            reply.hex("header"), reply.hex("proof")
            return reply.fields

        async with self._endpoints.within(Wait(timeout)) as wait:
            return await self._endpoints.insist(
                read,
                wait,
                "smt_getObjectProof",
                self._signer,
                object=self._address,
                key=stored.hex(),
            )

    def _follow(
        self,
        start: int | None,
        pick: Callable[[Operation], Iterable[_T | SmtError]],
        failed: Failed | None,
    ) -> AsyncStream[_T]:
        endpoints, address = self._endpoints, self._address
        t.option(t.u64).read(start, "")

        async def begin() -> None:
            nonlocal start
            if start is None:
                async with endpoints.within(Wait(None)) as wait:
                    beyond = {"object": address, "from": str(2**64 - 1)}
                    start = await endpoints.insist(
                        lambda reply: reply.number("next"),
                        wait,
                        "smt_getOperations",
                        self._signer,
                        **beyond,
                    )

        def read(record: Reply) -> Operation:
            nonlocal start
            operation = read_operation(record)
            if operation.ordinal < (start or 0):
                raise bad_reply("the operations are out of order")
            start = operation.ordinal + 1
            self._calls.saw(address, operation.ordinal)
            return operation

        async def request() -> list[dict[str, Any]]:
            return [{"topic": "object", "address": address, "from": str(start)}]

        async def items() -> AsyncGenerator[_T | SmtError, None]:
            await begin()
            operations = endpoints.subscribe(request, read, endpoints.reader(self._signer))
            async with contextlib.aclosing(operations):
                async for operation in operations:
                    for item in [operation] if isinstance(operation, SmtError) else pick(operation):
                        yield item

        return AsyncStream(endpoints, items(), failed, begin)

    def _key(self) -> Signer:
        if self._signer is None:
            raise SmtError("no_key", "changing an object needs a key")
        return self._signer

    def _encode(self, method: int, form: Form[Any], values: Sequence[Any]) -> bytes:
        t.u32.read(method, "")
        return check_length(form.write(values, self._prefix))


class AsyncAnswer(Generic[_T]):
    """The answer of a method that only reads: get it once, or watch it."""

    def __init__(self, of: AsyncSharedObject, request: dict[str, Any], form: Form[_T]) -> None:
        self._endpoints, self._calls, self._address, self._prefix = (
            of._endpoints,
            of._calls,
            of._address,
            of._prefix,
        )
        self._request, self._form, self._signer = request, form, of._signer

    if not TYPE_CHECKING:  # Type checkers would accept any attribute.

        def __getattr__(self, name):
            raise AttributeError(
                f"an answer has no attribute {name!r}: fetch its value first, as in (await answer.get()).{name}"
            )

    async def get(self, *, timeout: float | None = None) -> _T:
        """Returns the answer. It is never older than one that this connection has seen."""
        return await self._read(False, timeout)

    async def confirmed(self, *, timeout: float | None = None) -> _T:
        """Returns the answer after everything that was answered to anybody before. Costs as much as an operation."""
        return await self._read(True, timeout)

    def watch(self, failed: Failed | None = None) -> AsyncStream[_T]:
        """The answer now and whenever it changes.

        `failed` gets the program's errors, and one for each half minute in which no endpoint has a recent state. Otherwise they raise.
        """
        return AsyncStream(self._endpoints, self._answers([self], lambda values: values[0]), failed)

    def watch_with(
        self, *others: "AsyncAnswer[Any]", failed: Failed | None = None
    ) -> AsyncStream[tuple[Any, ...]]:
        """This answer and others as a tuple, now and whenever one changes. Each tuple belongs to one state of the object.

        All must have the same object and the same key. If a getter fails, its error takes the place of the tuple, as in `watch`.
        """
        if not all(
            isinstance(other, AsyncAnswer) and other._reader() == self._reader() for other in others
        ):
            raise invalid("answers are watched together only if they have the same object and key")
        return AsyncStream(self._endpoints, self._answers([self, *others], tuple), failed)

    def _reader(self) -> tuple[Address, bytes | None]:
        return self._address, None if self._signer is None else public_key_of(self._signer)

    async def _read(self, is_confirmed: bool, timeout: float | None) -> _T:
        behind = 0

        async def attempt() -> bytes:
            nonlocal behind
            if is_doubted := behind == BEHIND_MAX:
                behind = 0
            try:
                return await self._read_once(is_confirmed or is_doubted)
            except SmtError as error:
                behind += error.kind in OUT_OF_DATE
                raise

        async with self._endpoints.within(Wait(timeout)) as wait:
            answer = await self._endpoints.repeat(attempt, wait)
        return self._form.decode(answer, self._prefix)

    async def _read_once(self, is_confirmed: bool) -> bytes:
        saw = (
            self._calls.doubt(self._address)
            if is_confirmed
            else functools.partial(self._calls.saw, self._address)
        )
        age = (
            {"read": "confirmed"}
            if is_confirmed
            else {"after": str(self._calls.newest(self._address))}
        )
        try:
            reply = await self._endpoints.ask(
                "smt_readObject", self._signer, **self._request, object=self._address, **age
            )
        except SmtError as error:
            saw(error)
            raise
        answer = reply.hex("answer")
        saw(reply.number("ordinal"))
        return answer

    async def _answers(
        self, getters: "list[AsyncAnswer[Any]]", join: Callable[[list[Any]], _U]
    ) -> AsyncGenerator[_U | SmtError, None]:
        oldest, is_stale, reader = 0, False, self._endpoints.reader(self._signer)
        last: list[bytes] | str | None = None

        async def request() -> list[dict[str, Any]]:
            nonlocal oldest, is_stale
            if is_stale:
                # If this fails, the watch stays behind and comes here again.
                with contextlib.suppress(SmtError):
                    await self._read_once(True)
            oldest, is_stale = self._calls.newest(self._address), False
            return [
                {**getter._request, "topic": "answer", "address": self._address, "patches": True}
                for getter in getters
            ]

        def read(event: Reply) -> list[bytes] | SmtError:
            nonlocal is_stale
            parts = event.parts("parts") if len(getters) > 1 else [event]
            ordinal = max(part.number("ordinal") for part in parts)
            if is_stale := ordinal < oldest:
                raise SmtError("behind", "this replica is behind an earlier answer", True)
            error = next((part.error() for part in parts if part.has("error")), None)
            if error and reader.can_help(error):
                raise SmtError(error.kind, error.message, True)
            answer = error or [part.hex("answer") for part in parts]
            self._calls.saw(self._address, ordinal)
            return answer

        async with contextlib.aclosing(self._endpoints.subscribe(request, read, reader)) as answers:
            async for answer in answers:
                # A new subscription begins with the answer that the last one has ended with.
                before, last = last, str(answer) if isinstance(answer, SmtError) else answer
                if isinstance(answer, SmtError):
                    if before != last or answer.retryable:
                        yield answer
                elif before != last:
                    values = [
                        getter._decode(part) for getter, part in zip(getters, answer, strict=True)
                    ]
                    errors = [value for value in values if isinstance(value, SmtError)]
                    yield errors[0] if errors else join(values)

    def _decode(self, answer: bytes) -> _T | SmtError:
        try:
            return self._form.decode(answer, self._prefix)
        except SmtError as error:
            return error
