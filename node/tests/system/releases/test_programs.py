"""The programs that follow a release's book still work, on its recorded network.

If one fails, mend the code, or list a break as docs/internals/releasing.md describes.
"""

import functools
from concurrent.futures import ThreadPoolExecutor

import pytest

from ..launcher import ROOT
from . import breaks
from .programs import PROGRAMS


@pytest.fixture(scope="module")
def runs(shards, release, tmp_path_factory, request):
    """The chosen programs run at once, because they mostly wait for the network."""
    chosen = " ".join(test.name for test in request.session.items)
    with ThreadPoolExecutor(len(PROGRAMS)) as pool:
        yield {
            name: pool.submit(
                run, shards, breaks.patched(release, tmp_path_factory.mktemp("run") / "it")
            )
            for name, run in PROGRAMS.items()
            if name in chosen
        }


@pytest.mark.parametrize("name", PROGRAMS)
def test_program_passes(runs, name):
    runs[name].result()


def test_each_break_is_in_the_changelog_and_is_needed(shards, release):
    programs = {name: functools.partial(run, shards) for name, run in PROGRAMS.items()}
    breaks.check(release, (ROOT / "CHANGELOG.md").read_text(), programs)
