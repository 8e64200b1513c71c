"""The event loop on which the blocking classes run the asynchronous ones: one thread for each process, started at the first call."""

import asyncio
import concurrent.futures
import os
import selectors
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

_T = TypeVar("_T")
#: The first is this process's loop. Another one is that of a thread which has lost the race to make it.
_loops: list[asyncio.AbstractEventLoop] = []
#: A forked process keeps its parent's loop, so that nothing cleans up what the parent still uses.
_inherited: list[asyncio.AbstractEventLoop] = []


def run(work: Coroutine[Any, Any, _T]) -> _T:
    """Blocks until a coroutine has ended. An interrupt, such as Ctrl-C, cancels it."""
    if isinstance(threading.current_thread(), _LoopThread):
        work.close()
        raise RuntimeError(
            "an asynchronous signer cannot make blocking calls: make `sign` a plain function"
        )
    future = asyncio.run_coroutine_threadsafe(work, _loop())
    try:
        return future.result()
    finally:
        future.cancel()


def _loop() -> asyncio.AbstractEventLoop:
    # It takes no lock, which a fork could leave held.
    if not _loops:
        # A child would share the kernel's state of epoll or kqueue with its parent. poll has none.
        _loops.append(loop := _Loop(getattr(selectors, "PollSelector", selectors.SelectSelector)()))
        if _loops[0] is loop:
            _LoopThread(target=loop.run_forever, name="smt-client", daemon=True).start()
        else:
            loop.close()
    return _loops[0]


def _leave_parents_loop() -> None:
    _inherited.extend(_loops)
    _loops.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_parents_loop)


class _LoopThread(threading.Thread):
    pass


class _Loop(asyncio.SelectorEventLoop):
    def run_in_executor(
        self, executor: Any, func: Callable[..., _T], *args: Any
    ) -> asyncio.Future[_T]:  # type: ignore[override]
        """Resolves names and runs signers. Python's pools refuse work once the main thread has ended, while other threads may go on."""
        future: concurrent.futures.Future[_T] = concurrent.futures.Future()

        def work() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(func(*args))
                except Exception as error:
                    future.set_exception(error)

        threading.Thread(target=work, daemon=True).start()
        return asyncio.wrap_future(future, loop=self)
