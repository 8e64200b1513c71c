"""The list of breaks, on a scratch release whose program uses a library that we can change."""

import sys

import pytest

from .. import launcher
from ..launcher import Failed
from . import breaks

STEP = "Rename `old` to `new`."
CHANGELOG = "## 0.2.0\n\n- Rename `old`\n  to `new`.\n"
PATCH = (
    "--- a/use.py\n+++ b/use.py\n@@ -1 +1 @@\n-from library import old\n+from library import new\n"
)


@pytest.fixture
def scratch(tmp_path):
    (tmp_path / "first/programs").mkdir(parents=True)
    (tmp_path / "first/programs/use.py").write_text("from library import old\n")
    (tmp_path / "library.py").write_text("new = 1\n")
    (tmp_path / "rename.patch").write_text(PATCH)
    entry = f'[[break]]\nrelease = "first"\nstep = "{STEP}"\npatch = "rename.patch"\n'
    (tmp_path / "breaks.toml").write_text(entry)
    return tmp_path


def use(scratch, copy):
    env = launcher.environment(PYTHONPATH=scratch)
    launcher.run(sys.executable, "-B", copy / "use.py", env=env)


def check(scratch, changelog=CHANGELOG):
    breaks.check(scratch / "first", changelog, {"use.py": lambda copy: use(scratch, copy)})


def test_a_listed_break_is_applied_to_a_copy(scratch):
    check(scratch)
    use(scratch, breaks.patched(scratch / "first", scratch / "copy"))
    assert (scratch / "first/programs/use.py").read_text() == "from library import old\n"


def test_a_break_that_is_not_listed_fails_the_program(scratch):
    (scratch / "breaks.toml").write_text("")
    with pytest.raises(Failed, match="ImportError"):
        use(scratch, breaks.patched(scratch / "first", scratch / "copy"))


def test_a_step_that_the_changelog_lacks_is_refused(scratch):
    with pytest.raises(Failed, match="the changelog lacks"):
        check(scratch, "## 0.2.0\n")


def test_a_break_that_is_not_needed_is_refused(scratch):
    (scratch / "library.py").write_text("old = new = 1\n")
    with pytest.raises(Failed, match="passes without it"):
        check(scratch)


def test_a_patch_that_changes_no_program_is_refused(scratch):
    (scratch / "rename.patch").write_text("--- /dev/null\n+++ b/other\n@@ -0,0 +1 @@\n+text\n")
    with pytest.raises(Failed, match="changes no program"):
        check(scratch)


def test_a_patch_that_does_not_fit_is_refused(scratch):
    (scratch / "rename.patch").write_text(PATCH.replace("import old", "import older"))
    with pytest.raises(Failed, match="FAILED"):
        check(scratch)


def test_an_unknown_release_is_refused(scratch):
    file = scratch / "breaks.toml"
    file.write_text(file.read_text().replace('"first"', '"frist"'))
    with pytest.raises(Failed, match="unknown release"):
        check(scratch)
