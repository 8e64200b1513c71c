"""Makes the recordings of a release's folder. `freeze` runs it, with FOLDER and the NAMEs."""

import os
import sys
import tempfile
import time
from pathlib import Path

from .. import launcher
from . import frozen
from .record import BEGIN
from .record_restarts import Restarts
from .record_shards import Shards

RECORDINGS = {"shards": Shards, "restarts": Restarts}


def run_again_in_2020():
    """The client library has to see the same clock as the nodes, so this process needs it too."""
    with tempfile.TemporaryDirectory() as folder:
        clock = Path(folder) / "clock.so"
        source = launcher.ROOT / "node/tests/all/support/wrongclock.c"
        launcher.run("cc", "-shared", "-fPIC", "-o", clock, source)
        env = os.environ | {"LD_PRELOAD": str(clock), "WRONGCLOCK_S": str(BEGIN - int(time.time()))}
        again = [sys.executable, "-m", __spec__.name, *sys.argv[1:]]
        return launcher.attempt(*again, env=env, capture_output=False).returncode


def record(name, release):
    with tempfile.TemporaryDirectory() as folder:
        home = RECORDINGS[name](folder, release)
        try:
            for step in home.STEPS:
                print(f"{name}: {step.__name__.replace('_', ' ')}", flush=True)
                step(home)
        finally:
            home.kill_all()
        home.pack(release / f"{name}.tar.xz")


def main(folder, *names):
    release, names = Path(folder).resolve(), names or list(RECORDINGS)
    if release.name in frozen.SEALS:
        return f"{release.name} is released, and its data is never recorded again."
    for name in names:
        if (archive := release / f"{name}.tar.xz").exists():
            return f"{archive} exists, and a recording is never overwritten."
    if "WRONGCLOCK_S" not in os.environ:
        return run_again_in_2020()
    for name in names:
        record(name, release)
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
