"""Runs coroutines on a background thread, on behalf of the blocking classes in `blocking.py`.

The library is implemented with asyncio. A blocking method passes its coroutine to `run`, which
waits for the result. Each process has one background thread with one event loop, which the first
call starts.
"""

import asyncio
import concurrent.futures
import os
import selectors
import threading
from collections.abc import Callable, Coroutine
from typing import Any, TypeVar

_T = TypeVar("_T")
#: The first element is this process's event loop. If several threads raced to create it, the
#: losers' loops follow, closed and unused.
_loops: list[asyncio.AbstractEventLoop] = []
#: The loops that a forked process has inherited. We keep references to them, so that garbage
#: collection does not clean up resources that the parent still uses.
_inherited: list[asyncio.AbstractEventLoop] = []


def run(work: Coroutine[Any, Any, _T]) -> _T:
    """Runs a coroutine on the background thread, blocks until it finishes, and returns its result.

    An interrupt, such as Ctrl-C, cancels the coroutine.
    """
    # The background thread would deadlock if it waited for itself. User code gets onto that thread
    # as the `async` method `sign` of a custom signer.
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
    # This uses no lock, because a fork could leave the lock held in the child. Instead, the thread
    # that appends its loop first wins.
    if not _loops:
        # Use poll, which keeps no state in the kernel. A forked child would share the state of
        # epoll or kqueue with its parent.
        _loops.append(loop := _Loop(getattr(selectors, "PollSelector", selectors.SelectSelector)()))
        if _loops[0] is loop:
            _LoopThread(target=loop.run_forever, name="smt-client", daemon=True).start()
        else:
            loop.close()
    return _loops[0]


def _leave_parents_loop() -> None:
    """Makes a forked child start its own loop, because the parent's thread does not run in it."""
    _inherited.extend(_loops)
    _loops.clear()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_leave_parents_loop)


class _LoopThread(threading.Thread):
    """The background thread. It has its own class so that `run` can recognise it."""


class _Loop(asyncio.SelectorEventLoop):
    """An event loop that keeps working after the main thread has exited."""

    def run_in_executor(  # type: ignore[override]
        self, executor: Any, func: Callable[..., _T], *args: Any
    ) -> asyncio.Future[_T]:
        """Runs a blocking function, such as a DNS lookup or a custom signer, on a new thread.

        We avoid Python's thread pools, because they refuse work once the main thread has exited,
        although other threads may still be using this library.
        """
        future: concurrent.futures.Future[_T] = concurrent.futures.Future()

        def work() -> None:
            if future.set_running_or_notify_cancel():
                try:
                    future.set_result(func(*args))
                except Exception as error:
                    future.set_exception(error)

        threading.Thread(target=work, daemon=True).start()
        return asyncio.wrap_future(future, loop=self)
