"""Locks on files, which the system releases when their process dies."""

import contextlib
import os
import sys
import threading
from collections.abc import Callable
from pathlib import Path

#: Held while this process opens or closes a lock or uses SQLite, so that it never forks in the middle of that.
NO_FORK = threading.RLock()
#: The descriptor of each lock that this process holds, and a token that tells its holder from a later one.
_held: dict[int, object] = {}


def try_lock(path: Path) -> Callable[[], None] | None:
    """Returns the function that releases the lock and deletes its file, or None if a process, even this one, holds it."""
    with NO_FORK:
        while True:
            descriptor = os.open(path, os.O_RDWR | os.O_CREAT, 0o600)
            with contextlib.ExitStack() as undo:
                undo.callback(os.close, descriptor)
                if not _lock(descriptor):
                    return None
                # Its last holder may have deleted the file since we opened it.
                with contextlib.suppress(FileNotFoundError):
                    if os.path.samestat(os.fstat(descriptor), os.stat(path)):
                        undo.pop_all()
                        break
        token = _held[descriptor] = object()

    def release() -> None:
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
        try:
            msvcrt.locking(descriptor, msvcrt.LK_NBLCK, 1)
        except PermissionError:
            return False
        return True

else:
    import fcntl

    def _lock(descriptor: int) -> bool:
        try:
            fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            return False
        return True

    def _forget_inherited() -> None:
        """A child shares its parent's locks, and would keep them after the parent's death."""
        while _held:
            os.close(_held.popitem()[0])
        NO_FORK.release()

    os.register_at_fork(
        before=NO_FORK.acquire, after_in_parent=NO_FORK.release, after_in_child=_forget_inherited
    )
