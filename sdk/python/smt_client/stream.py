"""`AsyncStream`, the iterator that methods such as `watch`, `events` and `incoming` return.

It wraps an asynchronous generator. Cancelling a wait on a bare generator would end the generator.
So the stream fetches each item in a separate task, which survives a cancellation or a timeout and
keeps its item for the next read.

The generator yields the errors that concern only one item, and raises those that end the stream.
"""

import asyncio
import contextlib
import weakref
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from dataclasses import dataclass
from typing import Any, Generic, Self, TypeAlias, TypeVar

from .endpoints import Endpoints, Deadline
from .error import SmtError

_T = TypeVar("_T")
#: A callback for the errors that do not end a stream.
Failed: TypeAlias = Callable[[SmtError], object]
_FOREVER = float("inf")


@dataclass
class Position:
    """How far a stream has got in an account's history. Its generator moves `cursor`."""

    cursor: str | None = None
    #: Whether a stream without a cursor may begin later than the network's founding.
    accepts_part: bool = False


class AsyncStream(Generic[_T]):
    """An iterator over items from the network, such as payments or a getter's answers.

    Use it with `async for`, from one task at a time. Closing or dropping it ends its subscription.

    An error that concerns only one item is passed to the callback `failed`, if you gave one when
    you created the stream. Otherwise the error is raised, and you can keep reading. Any other error
    ends the stream, and each further read raises it again.
    """

    def __init__(
        self,
        endpoints: Endpoints,
        source: AsyncGenerator[_T | SmtError, None],
        failed: Failed | None = None,
        start: Callable[[], Awaitable[object]] | None = None,
        position: Position | None = None,
    ) -> None:
        """Wraps the generator `source`. `start` fixes the starting point: see `__await__`."""
        self._endpoints, self._source, self._failed, self._start = endpoints, source, failed, start
        self._position = position or Position()
        self._loop: asyncio.AbstractEventLoop | None = None
        #: The task that is fetching the next item, if any, in a list that the finalizer shares. The
        #: task must not refer to the stream, or a dropped stream would never be finalized.
        self._pending: list[asyncio.Task[_T | SmtError]] = []
        #: Once the stream has ended, the exception that each further read raises.
        self._ended: BaseException | None = None
        weakref.finalize(self, _cancel, self._pending).atexit = False

    @property
    def cursor(self) -> str | None:
        """The cursor from which to resume `incoming` or `changes`.

        It advances while the account is idle, and passes an item only once you ask for the next.
        It is None before the stream has a position, and for all other streams.
        """
        return self._position.cursor

    def __await__(self) -> Generator[Any, None, Self]:
        """Fixes the starting point of a stream that begins "now", and returns the stream.

        Without `await` or `async with`, such a stream begins at its first read.
        """
        return self.__aenter__().__await__()

    async def __aenter__(self) -> Self:
        if self._start:
            await self._start()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.close()

    def __aiter__(self) -> Self:
        return self

    async def __anext__(self) -> _T:
        return await self.next()

    async def next(self, timeout: float | None = None) -> _T:
        """Returns the next item. By default it waits forever.

        After `timeout` seconds it raises the error `timeout`. No item is lost then: a later read
        returns it.
        """
        deadline = Deadline(timeout, _FOREVER)
        while isinstance(item := await self._item(deadline), SmtError):
            self._report(item)
        return item

    async def close(self) -> None:
        """Ends the stream, which also stops an `async for` loop over it."""
        self._ended = StopAsyncIteration()
        # If nothing has been read in this event loop, there is nothing to stop here.
        if self._loop is not asyncio.get_running_loop():
            return
        if pending := list(self._pending):
            pending[0].cancel()
            await asyncio.wait(pending)
        await self._source.aclose()

    def _report(self, error: SmtError) -> None:
        if self._failed is None:
            raise error
        self._failed(error)

    async def _item(self, deadline: Deadline) -> _T | SmtError:
        """Waits for the next item, or the next error that does not end the stream.

        It reuses the task that an interrupted read has left behind, if there is one.
        """
        self._loop = self._loop or asyncio.get_running_loop()
        if self._loop is not asyncio.get_running_loop():
            raise SmtError(
                "closed",
                "the stream belongs to another process or event loop: start a new one here",
            )
        if self._ended is None:
            # `within` interrupts the wait when the deadline passes or the connection closes.
            async with self._endpoints.within(deadline):
                if not self._pending:
                    self._pending.append(asyncio.create_task(_next(self._source)))
                    # Retrieve the exception here, or asyncio would log it as never retrieved if the
                    # reader has gone.
                    self._pending[0].add_done_callback(
                        lambda task: task.cancelled() or task.exception()
                    )
                await asyncio.wait(self._pending)
            task = self._pending.pop()
            self._ended = self._ended or (
                StopAsyncIteration() if task.cancelled() else task.exception()
            )
            if self._ended is None:
                return task.result()
        raise self._ended


async def _next(source: AsyncGenerator[_T, None]) -> _T:
    """Wraps `anext` in a coroutine for `create_task`, without referring to the stream."""
    return await anext(source)


def _cancel(tasks: list[asyncio.Task[Any]]) -> None:
    """Cancels the pending task of a stream that was garbage collected, from any thread."""
    for task in tasks:
        # This raises `RuntimeError` if the task's event loop is already closed.
        with contextlib.suppress(RuntimeError):
            task.get_loop().call_soon_threadsafe(task.cancel)
