"""File locks, by which threads and processes that share a journal coordinate.

The operating system releases a lock when its process dies, so a crash leaves nothing locked.
"""

import contextlib
import os
import sys
import threading
from collections.abc import Callable
from pathlib import Path

#: A fork waits for this mutex. Hold it while taking or releasing a file lock or using SQLite, so
#: that no child process inherits such work half done.
NO_FORK = threading.RLock()
#: The file descriptor of each lock that this process holds, with a unique token. Descriptor numbers
#: get reused, so the token keeps a stale `release` from closing a newer lock.
_held: dict[int, object] = {}


def try_lock(path: Path) -> Callable[[], None] | None:
    """Tries to lock the file at `path` without waiting, and creates the file if needed.

    Returns a function that releases the lock and deletes the file. Returns None if any process,
    including this one, already holds the lock.
    """
    with NO_FORK:
        while True:
            descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
            with contextlib.ExitStack() as undo:
                undo.callback(os.close, descriptor)
                if not _lock(descriptor):
                    return None
                # The previous holder may have deleted the file since we opened it. A lock on a
                # deleted file excludes nobody, so try again in that case.
                with contextlib.suppress(FileNotFoundError):
                    if os.path.samestat(os.fstat(descriptor), os.stat(path)):
                        undo.pop_all()
                        break
        token = _held[descriptor] = object()

    def release() -> None:
        """Deletes the file and releases the lock, unless this process no longer holds it."""
        with NO_FORK:
            if _held.get(descriptor) is token:
                del _held[descriptor]
                with contextlib.suppress(OSError):
                    path.unlink()
                os.close(descriptor)

    return release


if sys.platform == "win32":
    import msvcrt

    def _lock(descriptor: int) -> bool:
        """Locks an open file without waiting. Returns False if it is already locked."""
        try:
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        except PermissionError:
            return False
        return True

else:
    import fcntl

    def _lock(descriptor: int) -> bool:
        """Locks an open file without waiting. Returns False if it is already locked."""
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    def _forget_inherited() -> None:
        """Closes the lock descriptors that a forked child has inherited.

        If they stayed open, the child would keep its parent's locks held after the parent has died.
        """
        while _held:
            os.close(_held.popitem()[0])
        NO_FORK.release()

    os.register_at_fork(
        before=NO_FORK.acquire, after_in_parent=NO_FORK.release, after_in_child=_forget_inherited
    )
