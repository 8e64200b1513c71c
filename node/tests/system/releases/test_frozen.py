"""The recorded files are as they were, and each way of changing them is noticed."""

import shutil

import pytest

from .. import launcher
from . import frozen, recorder
from .home import HERE

PROGRAM = f"{frozen.NEWEST}/programs/library.py"


def test_no_recorded_file_has_changed():
    assert list(frozen.problems(HERE, frozen.SEALS)) == []


@pytest.fixture
def copy(tmp_path):
    """It is outside git, like an unpacked archive."""
    return shutil.copytree(HERE, tmp_path / "releases")


def append(file):
    with open(file, "ab") as opened:
        opened.write(b"\n")


def renew_list(folder):
    files = frozen.recorded_files(folder, frozen.NEWEST).items()
    text = "".join(f"{frozen.digest(file.read_bytes())}  {name}\n" for name, file in files)
    (folder / f"{frozen.NEWEST}.sha256").write_text(text)
    return frozen.digest(text.encode())


@pytest.mark.parametrize(
    ("change", "path", "problem"),
    [
        (append, "0.1.0.tar.xz", "is edited"),
        (append, "messages/0.1.0/message", "is edited"),
        (append, f"{frozen.NEWEST}/shards.tar.xz", "is edited"),
        (append, PROGRAM, "is edited"),
        (append, f"{frozen.NEWEST}/programs/more.py", "is added"),
        (lambda file: file.unlink(), PROGRAM, "is deleted"),
        (lambda file: file.unlink(), "0.1.0.sha256", "is edited or deleted"),
    ],
)
def test_a_change_is_noticed(copy, change, path, problem):
    change(copy / path)
    assert list(frozen.problems(copy, frozen.SEALS)) == [f"{path} {problem}"]


def test_a_recording_without_a_seal_is_noticed(copy):
    append(copy / "9.9.9.tar.xz")
    assert list(frozen.problems(copy, frozen.SEALS)) == ["9.9.9 has no seal"]


def test_a_renewed_list_is_noticed(copy):
    append(copy / PROGRAM)
    renew_list(copy)
    assert list(frozen.problems(copy, frozen.SEALS)) == [
        f"{frozen.NEWEST}.sha256 is edited or deleted"
    ]


@pytest.mark.skipif(not shutil.which("git"), reason="there is no git (optional)")
def test_a_renewed_seal_is_noticed_in_the_history(copy):
    def commit():
        git = [
            "git",
            "-C",
            copy.parent,
            "-c",
            "user.name=Test",
            "-c",
            "user.email=test@example.org",
        ]
        for words in [["init"], ["add", "."], ["commit", "--no-gpg-sign", "--message", "Record"]]:
            launcher.run(*git, *words)

    commit()
    assert list(frozen.problems(copy, frozen.SEALS)) == []
    append(copy / PROGRAM)
    seals = frozen.SEALS | {frozen.NEWEST: renew_list(copy)}
    commit()
    assert list(frozen.problems(copy, seals)) == [
        f"the seal of {frozen.NEWEST}.sha256 is not that of its first commit"
    ]


def test_the_recorder_refuses_a_released_or_an_existing_recording(tmp_path):
    assert "never recorded again" in recorder.main(tmp_path / frozen.NEWEST)
    (tmp_path / "shards.tar.xz").touch()
    assert "never overwritten" in recorder.main(tmp_path)
