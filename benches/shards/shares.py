"""Holds processes to equal shares of a core, without privileges: it stops one that has used its
share, and continues it later."""

import contextlib
import os
import signal
import threading
import time

#: Seconds between two looks at all processes. The kernel updates a running process's CPU time only
#: every few milliseconds anyway.
LOOK_S = 0.004


def cpu_s(process):
    """The CPU time of all threads of a process. The clock's id is the one that
    clock_getcpuclockid(3) returns on Linux."""
    return time.clock_gettime(~process.pid << 3 | 2)


class Shares(threading.Thread):
    """Gives each limited process `share` of a core. One that uses less may save up its share of
    `saved_s` seconds."""

    def __init__(self, share, saved_s):
        super().__init__(daemon=True)
        self.share, self.saved_s, self.allowed_s, self.done = share, saved_s, {}, threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.done.set()
        self.join()

    def limit(self, process):
        self.allowed_s[process] = cpu_s(process)

    def run(self):
        stopped, before = set(), time.monotonic()
        while not self.done.wait(LOOK_S):
            now = time.monotonic()
            for process, allowed_s in list(self.allowed_s.items()):
                # The main thread reports a process that has ended.
                with contextlib.suppress(OSError):
                    used_s = cpu_s(process)
                    self.allowed_s[process] = allowed_s = min(
                        allowed_s + self.share * (now - before), used_s + self.share * self.saved_s
                    )
                    if (used_s > allowed_s) != (process in stopped):
                        stopped ^= {process}
                        os.kill(
                            process.pid, signal.SIGSTOP if process in stopped else signal.SIGCONT
                        )
            before = now
