"""The recorded shards, which the tests of a release's data and of its programs share."""

import re
import shutil

import pytest

from .recording import RELEASES, Recorded


@pytest.fixture(scope="session", params=RELEASES, ids=lambda release: release.name)
def release(request):
    return request.param


@pytest.fixture(scope="session")
def shards(release, tmp_path_factory):
    """The replicas run again, from stores that no command has touched. `stopped` has copies."""
    home = Recorded(tmp_path_factory.mktemp("shards"))
    home.unpack(release / "shards.tar.xz")
    shutil.copytree(home / "state", home / "stopped")
    # What the stores hold has to stay, however long the tests take.
    for file in home.folder.glob("settings/1-?.toml"):
        file.write_text(re.sub(r"retain_epochs = \d+", "retain_epochs = 100000", file.read_text()))
    try:
        home.start("?-?")
        yield home
    finally:
        home.kill_all()
