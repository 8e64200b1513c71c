"""An asynchronous iterator that loses nothing when a wait for its next item is cancelled or times out."""

import asyncio
import contextlib
import weakref
from collections.abc import AsyncGenerator, Awaitable, Callable, Generator
from typing import Any, Generic, Self, TypeAlias, TypeVar

from .endpoints import Endpoints, Wait
from .error import SmtError

_T = TypeVar("_T")
#: Gets the errors after which a stream goes on.
Failed: TypeAlias = Callable[[SmtError], object]
_FOREVER = float("inf")


class AsyncStream(Generic[_T]):
    """Use it with `async for`, from one task at a time. It ends its subscription when you close it or drop it.

    An error about one item goes to the function `failed`, if the stream has one. Otherwise it is raised, and you can read on. Other errors
    end the stream: each further read raises them again.
    """

    def __init__(
        self,
        endpoints: Endpoints,
        source: AsyncGenerator[_T | SmtError, None],
        failed: Failed | None = None,
        start: Callable[[], Awaitable[object]] | None = None,
    ) -> None:
        self._endpoints, self._source, self._failed, self._start = endpoints, source, failed, start
        self._loop: asyncio.AbstractEventLoop | None = None
        #: The task that gets the next item, if there is one. It must not refer to the stream, so that dropping the stream cancels it.
        self._pending: list[asyncio.Task[_T | SmtError]] = []
        self._ended: BaseException | None = None
        weakref.finalize(self, _cancel, self._pending).atexit = False

    def __await__(self) -> Generator[Any, None, Self]:
        """Fixes the moment that "from now on" means. Otherwise that is the first read."""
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
        """Returns the next item, or raises `timeout` after so many seconds; by default it waits for ever. A later read gets the item."""
        wait = Wait(timeout, _FOREVER)
        while isinstance(item := await self._item(wait), SmtError):
            self._report(item)
        return item

    async def close(self) -> None:
        """Ends the stream, and the loop that reads it."""
        self._ended = StopAsyncIteration()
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

    async def _item(self, wait: Wait) -> _T | SmtError:
        """The next item, or an error after which the stream goes on."""
        self._loop = self._loop or asyncio.get_running_loop()
        if self._loop is not asyncio.get_running_loop():
            raise SmtError(
                "closed",
                "the stream belongs to another process or event loop: start a new one here",
            )
        if self._ended is None:
            async with self._endpoints.within(wait):
                if not self._pending:
                    self._pending.append(asyncio.create_task(_next(self._source)))
                    # Nobody may be there to take its exception.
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
    return await anext(source)


def _cancel(tasks: list[asyncio.Task[Any]]) -> None:
    for task in tasks:
        # Its loop may be closed.
        with contextlib.suppress(RuntimeError):
            task.get_loop().call_soon_threadsafe(task.cancel)
