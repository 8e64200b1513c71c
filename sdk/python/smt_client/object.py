"""The asyncio client of a shared object: calls its mutators, and reads and watches its getters.

Applications normally use a *generated client*, a subclass of `AsyncSharedObject` with one typed
method for each method of the program. Those methods call `ask`, `change` or `change_paying`.

Reads never go back in time. The connection remembers the highest ordinal that it has seen for each
object, and a replica with an older state counts as *behind*. Ordinals are not verified, though, so
a lying endpoint could make every honest replica seem to be behind. The remedy is a confirmed read,
which reflects all operations answered before it. Its ordinal replaces the remembered one.
"""

import contextlib
import functools
from collections.abc import AsyncGenerator, Awaitable, Callable, Iterable, Sequence
from typing import TYPE_CHECKING, Any, Generic, ParamSpec, TypeVar

from . import form as t
from .calls import OUTCOME_SECONDS, Call, check_length
from .connection import AsyncConnection
from .endpoints import OUT_OF_DATE, Deadline
from .error import SmtError, bad_reply, invalid
from .form import Form
from .gas import Simulation, read_simulation
from .key import Address, Signer, public_key_of, split_address
from .operation import Event, Operation, read_operation
from .payment import SENT_BYTES_MAX, call_memo
from .reply import Reply
from .request import parse_id
from .stream import AsyncStream, Failed
from .trace import until_complete
from .wallet import AsyncWallet

#: After this many attempts at a read have found a replica behind, the next attempt is a confirmed
#: read, in case the remembered ordinal is false.
BEHIND_MAX = 2
_T = TypeVar("_T")
_U = TypeVar("_U")
_P = ParamSpec("_P")


class StandIn:
    """A substitute for `self` in a generated client's method, which turns a call into a simulation.

    A generated mutator only calls `self.change` or `self.change_paying`. This class redirects both
    to `simulate_change`, and raises an error for any other attribute.
    """

    def __init__(self, simulate_change: Callable[..., Any]) -> None:
        self._simulate_change = simulate_change

    def run(self, method: object, *values: Any, **options: Any) -> Any:
        """Calls the bound method `method` with this substitute as its `self`."""
        return getattr(method, "__func__", StandIn._refuse)(self, *values, **options)

    def change(self, *call: Any, pay: int = 0, timeout: float | None = None, **_: Any) -> Any:
        """Simulates a mutator, provided that the call sends no money."""
        if pay:
            raise invalid("a call with money cannot be simulated")
        return self._simulate_change(*call, timeout=timeout)

    change_paying = change

    def __getattr__(self, _: str) -> Any:
        self._refuse()

    def _refuse(self, *_: Any, **__: Any) -> None:
        raise invalid(
            "`simulate` takes a mutator of the generated client and its arguments, as in "
            "chat.simulate(chat.post, text)"
        )


class AsyncSharedObject:
    """A client of one shared object, and the base class of the clients generated for programs.

    Without `key`, which is a `Key` or a custom `Signer`, it can only read. Answers come from the
    endpoint without proof, except for calls with money or with an id.

    By default the object pays the gas for calls. With `own_gas`, the key pays. Calls with different
    gas payers can overtake each other.

    In the methods that call the object, `method` is the id of the program's method, `values` are
    its arguments, `form` encodes the arguments, and `returns` decodes the answer.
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
            # This only validates the signer.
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
        """Prepares a call of a getter. Nothing is sent until you get or watch the answer."""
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
        id: str | None = None,
        own_gas: bool = False,
        wait_for_messages: bool = False,
        timeout: float | None = None,
    ) -> _T:
        """Calls a mutator and returns its answer.

        With an `id` from `new_id`, the call runs at most once, however often you repeat it, and its
        outcome is verified. These errors are then `final`:

        - The program's refusal, or a failure such as `out_of_fuel`: the call has run and failed.
        - `expired`: it has not run within five minutes of the id's time, and never will.
        - `id_mismatch`: the id has run with another method or other arguments.

        After any other error, such as `no_gas` or `outcome_unknown`, repeat it with the same id.
        Without an id, each call is a new one, and its outcome is the endpoint's word.

        With `own_gas`, the key pays for this call. With `wait_for_messages`, it also waits for all
        the payments and messages that it causes, whose outcomes are the endpoint's word. After
        either of these errors, the call itself has taken effect:

        - `message_refused`: a message was refused, or a reply method has failed.
          `details["refusal"]` has the kind.
        - `messages_pending`: the time is over. Repeat the call only with its id.
        """
        arguments = self._encode(method, form, values)
        call = Call(self._key(), self._address, method, arguments, self._own_gas or bool(own_gas))
        deadline = Deadline(timeout, OUTCOME_SECONDS)
        if id is None:
            answer, ordinal = await self._calls.operate(call, deadline)
        else:
            answer, ordinal = await self._calls.operate_once(call, parse_id(id), deadline)
        if wait_for_messages:
            await self._wait_for_messages(deadline, ordinal=str(ordinal))
        return returns.decode(answer, self._prefix)

    async def change_paying(
        self,
        method: int,
        form: Form[Any],
        values: Sequence[Any],
        returns: Form[_T],
        *,
        pay: int = 0,
        id: str | None = None,
        own_gas: bool = False,
        wait_for_messages: bool = False,
        timeout: float | None = None,
    ) -> _T:
        """Calls a mutator that accepts money, and sends the amount `pay` with the call.

        A call with money is a payment from the client's key. So it follows the rules of
        `AsyncWallet.pay`, with `id` as the payment's id. If `pay` is 0, this is `change`.
        """
        if t.u64.read(pay, "") == 0:
            options = {"own_gas": own_gas, "wait_for_messages": wait_for_messages}
            return await self.change(
                method, form, values, returns, id=id, timeout=timeout, **options
            )
        if len(arguments := self._encode(method, form, values)) > SENT_BYTES_MAX:
            raise invalid(
                f"the arguments have {len(arguments)} bytes; a call with money has at most "
                f"{SENT_BYTES_MAX}"
            )
        wallet = AsyncWallet(self._connection, self._key())
        memo = call_memo(method, arguments)
        deadline = Deadline(timeout, OUTCOME_SECONDS)
        payment = await wallet.pay(self._address, pay, memo, id=id, timeout=timeout)
        if wait_for_messages:
            await self._wait_for_messages(deadline, id=payment.id)
        try:
            return returns.decode(payment.answer or b"", self._prefix)
        except SmtError as error:
            # The payment has been made, so the error names it.
            error.details.update(id=payment.id, request_id=payment.request_id)
            raise

    async def simulate(
        self, method: Callable[_P, Awaitable[_T]], /, *values: _P.args, **options: _P.kwargs
    ) -> Simulation[_T]:
        """Simulates a mutator of a generated client. See `simulate_change`.

        Example: `await chat.simulate(chat.post, "hello")`.
        """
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
        """Asks the endpoint what `change` would do, without any effect or cost.

        The client's key logs in, so that the simulation runs with that key as the caller.
        """
        params = {
            "object": self._address,
            "method": method,
            "arguments": self._encode(method, form, values).hex(),
        }
        authenticator = self._endpoints.authenticator(self._signer, needs_login=True)

        async def attempt() -> Simulation[bytes]:
            return read_simulation(
                Reply(
                    await authenticator.call(
                        await self._endpoints.channel(), "smt_simulate", params
                    )
                )
            )

        async with self._endpoints.within(Deadline(timeout)) as deadline:
            tried = await self._endpoints.repeat(attempt, deadline)
        answer = None if tried.answer is None else returns.decode(tried.answer, self._prefix)
        return Simulation(answer, tried.error, tried.fuel, tried.gas, tried.price)

    def operations(self, start: int | None = None) -> AsyncStream[Operation]:
        """Streams this object's operations, in order and without omissions.

        The stream begins at the ordinal `start`, or by default now.
        """
        return self._follow(start, lambda operation: [operation], None)

    def events(
        self, name: str, form: Form[_T], start: int | None = None, failed: Failed | None = None
    ) -> AsyncStream[Event[_T]]:
        """Streams the events called `name` that this object's program emits.

        The stream begins at the ordinal `start`, or by default now. An event that `form` cannot
        decode gives the error `unexpected_answer`, with the ordinal in its details. That error goes
        to the callback `failed`, or else is raised, and the stream continues after it.
        """

        def pick(operation: Operation) -> Iterable[Event[_T] | SmtError]:
            """Yields an operation's matching events, or an error for each that does not decode."""
            for event in operation.events:
                # Check the emitter too, because an object that this one calls can emit events of
                # the same name.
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
        """Fetches a Merkle proof for one key of the object's key-value state.

        Returns the reply to `smt_getObjectProof`. The proof is not verified here.
        """
        stored = t.string.read(key, "").encode() if isinstance(key, str) else t.bytes.read(key, "")

        def read(reply: Reply) -> dict[str, Any]:
            # These calls raise `bad_reply` if a field is missing or is not hex.
            reply.hex("header"), reply.hex("proof")
            return reply.fields

        async with self._endpoints.within(Deadline(timeout)) as deadline:
            return await self._endpoints.insist(
                read,
                deadline,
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
        """Subscribes to this object's operations, and streams what `pick` extracts from each.

        `start` advances past each operation, so after a reconnect the subscription resumes where it
        stopped.
        """
        endpoints, address = self._endpoints, self._address
        t.option(t.u64).read(start, "")

        async def begin() -> None:
            """Sets `start` to the log's next ordinal, unless the caller has chosen a start."""
            nonlocal start
            if start is None:
                async with endpoints.within(Deadline(None)) as deadline:
                    # A query beyond the log's end returns no operations, but only `next`.
                    beyond = {"object": address, "from": str(2**64 - 1)}
                    start = await endpoints.insist(
                        lambda reply: reply.number("next"),
                        deadline,
                        "smt_getOperations",
                        self._signer,
                        **beyond,
                    )

        def read(record: Reply) -> Operation:
            """Parses an operation, checks that it is in order, and advances `start`."""
            nonlocal start
            operation = read_operation(record)
            if operation.ordinal < (start or 0):
                raise bad_reply("the operations are out of order")
            start = operation.ordinal + 1
            self._calls.note_ordinal(address, operation.ordinal)
            return operation

        async def request() -> list[dict[str, Any]]:
            return [{"topic": "object", "address": address, "from": str(start)}]

        async def items() -> AsyncGenerator[_T | SmtError, None]:
            """Yields the items picked from each operation, and passes errors through."""
            await begin()
            # `subscribe` calls `request` for each new subscription, and `read` for each event. The
            # authenticator logs our key in if the endpoint requires that.
            operations = endpoints.subscribe(request, read, endpoints.authenticator(self._signer))
            async with contextlib.aclosing(operations):
                async for operation in operations:
                    for item in [operation] if isinstance(operation, SmtError) else pick(operation):
                        yield item

        # The stream calls `begin` early if the application awaits it or enters `async with`.
        return AsyncStream(endpoints, items(), failed, begin)

    async def _wait_for_messages(self, deadline: Deadline, **call: str) -> None:
        await until_complete(self._endpoints, self._signer, deadline, object=self._address, **call)

    def _key(self) -> Signer:
        if self._signer is None:
            raise SmtError("no_key", "changing an object needs a key")
        return self._signer

    def _encode(self, method: int, form: Form[Any], values: Sequence[Any]) -> bytes:
        t.u32.read(method, "")
        return check_length(form.write(values, self._prefix))


class AsyncAnswer(Generic[_T]):
    """A prepared call of a getter. Fetch its answer once with `get`, or follow it with `watch`."""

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
            """Explains the mistake of using this object as if it were the getter's result."""
            raise AttributeError(
                f"an answer has no attribute {name!r}: fetch its value first, as in (await "
                f"answer.get()).{name}"
            )

    async def get(self, *, timeout: float | None = None) -> _T:
        """Fetches the answer, from a state at least as recent as any this connection has seen."""
        return await self._read(False, timeout)

    async def confirmed(self, *, timeout: float | None = None) -> _T:
        """Fetches an answer that reflects every operation already answered to any client.

        This costs as much as an operation.
        """
        return await self._read(True, timeout)

    def watch(self, failed: Failed | None = None) -> AsyncStream[_T]:
        """Streams the current answer, and then a new one whenever it changes.

        The callback `failed` receives the getter's errors, and an error every 30 seconds while no
        endpoint has a recent state. Without `failed`, reading the stream raises these errors.
        """
        return AsyncStream(self._endpoints, self._answers([self], lambda values: values[0]), failed)

    def watch_with(
        self, *others: "AsyncAnswer[Any]", failed: Failed | None = None
    ) -> AsyncStream[tuple[Any, ...]]:
        """Watches this getter together with others, and streams their answers as tuples.

        All answers in a tuple come from the same state of the object. A new tuple follows whenever
        one of them changes. The getters must belong to the same object and use the same key. If a
        getter fails, its error is reported as in `watch`, instead of the tuple.
        """
        if not all(
            isinstance(other, AsyncAnswer) and other._object_and_key() == self._object_and_key()
            for other in others
        ):
            raise invalid("answers are watched together only if they have the same object and key")
        return AsyncStream(self._endpoints, self._answers([self, *others], tuple), failed)

    def _object_and_key(self) -> tuple[Address, bytes | None]:
        return self._address, None if self._signer is None else public_key_of(self._signer)

    async def _read(self, is_confirmed: bool, timeout: float | None) -> _T:
        """Fetches and decodes the answer, with retries. See also `BEHIND_MAX`."""
        behind = 0

        async def attempt() -> bytes:
            nonlocal behind
            if is_doubted := behind == BEHIND_MAX:
                behind = 0
            try:
                return await self._read_once(is_confirmed or is_doubted)
            except SmtError as error:
                # These errors mean that the endpoint has no recent state of the shard.
                behind += error.kind in OUT_OF_DATE
                raise

        async with self._endpoints.within(Deadline(timeout)) as deadline:
            answer = await self._endpoints.repeat(attempt, deadline)
        return self._form.decode(answer, self._prefix)

    async def _read_once(self, is_confirmed: bool) -> bytes:
        # A confirmed read replaces the remembered ordinal, whereas any other can only raise it.
        note_ordinal = (
            self._calls.begin_confirmed_read(self._address)
            if is_confirmed
            else functools.partial(self._calls.note_ordinal, self._address)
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
            # The error has an ordinal if the getter has run and failed.
            note_ordinal(error)
            raise
        answer = reply.hex("answer")
        note_ordinal(reply.number("ordinal"))
        return answer

    async def _answers(
        self, getters: "list[AsyncAnswer[Any]]", join: Callable[[list[Any]], _U]
    ) -> AsyncGenerator[_U | SmtError, None]:
        """Subscribes to `getters`, and yields `join` of their answers whenever one changes.

        If a getter fails or its answer does not decode, the error is yielded instead.
        """
        ordinal_min, is_stale, authenticator = 0, False, self._endpoints.authenticator(self._signer)
        last: list[bytes] | str | None = None

        async def request() -> list[dict[str, Any]]:
            """Returns the parameters for a new subscription, and sets its minimum ordinal."""
            nonlocal ordinal_min, is_stale
            if is_stale:
                # The last replica seemed to be behind, so correct our ordinal with a confirmed
                # read. A failure is harmless: if the next replica is behind too, we get here again.
                with contextlib.suppress(SmtError):
                    await self._read_once(True)
            ordinal_min, is_stale = self._calls.newest(self._address), False
            return [
                {**getter._request, "topic": "answer", "address": self._address, "patches": True}
                for getter in getters
            ]

        def read(event: Reply) -> list[bytes] | SmtError:
            """Returns the encoded answers in an event, or the error of the first failed getter.

            If the replica is behind or a getter needs a login, it raises a retryable error, which
            causes a new subscription.
            """
            nonlocal is_stale
            parts = event.parts("parts") if len(getters) > 1 else [event]
            ordinal = max(part.number("ordinal") for part in parts)
            if is_stale := ordinal < ordinal_min:
                raise SmtError("behind", "this replica is behind an earlier answer", True)
            error = next((part.error() for part in parts if part.has("error")), None)
            # If a login could fix the error, this makes the next subscription log in.
            if error and authenticator.enable_login_for(error):
                raise SmtError(error.kind, error.message, True)
            answer = error or [part.hex("answer") for part in parts]
            self._calls.note_ordinal(self._address, ordinal)
            return answer

        async with contextlib.aclosing(
            self._endpoints.subscribe(request, read, authenticator)
        ) as answers:
            async for answer in answers:
                # Skip duplicates: after a reconnect, the first answer usually repeats the last one.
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
        """Decodes an answer. If that fails, it returns the error instead of raising it."""
        try:
            return self._form.decode(answer, self._prefix)
        except SmtError as error:
            return error
