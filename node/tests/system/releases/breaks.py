"""The list of breaks: the only way in which a later commit may differ from a recorded program."""

import shutil
import tempfile
import tomllib
from pathlib import Path
from typing import NamedTuple

from .. import launcher
from ..launcher import Failed


class Break(NamedTuple):
    #: What a user has to do, in the words of the changelog.
    step: str
    #: That step, done to the programs.
    patch: Path


def listed(release):
    """The breaks of a release's programs, oldest first."""
    file = release.parent / "breaks.toml"
    entries = tomllib.loads(file.read_text()).get("break", [])
    for entry in entries:
        if not (file.parent / entry["release"] / "programs").is_dir():
            raise Failed(f"{file.name} names the unknown release {entry['release']}")
    return [
        Break(entry["step"], file.parent / entry["patch"])
        for entry in entries
        if entry["release"] == release.name
    ]


def patched(release, copy, breaks=None):
    """Copies the programs, takes the steps of these breaks or of all, and returns the copy."""
    shutil.copytree(release / "programs", copy)
    for entry in listed(release) if breaks is None else breaks:
        flags = ["--forward", "--batch", "--fuzz=0", "--no-backup-if-mismatch", "-p1"]
        launcher.run("patch", *flags, "--input", entry.patch, cwd=copy)
    return copy


def check(release, changelog, programs):
    """Fails unless the changelog has each break's step, and each program that its patch changes
    fails without it. `programs` maps a file's name to a function that runs it in a copy."""
    breaks, text = listed(release), " ".join(changelog.split())
    for index, entry in enumerate(breaks):
        step = " ".join(entry.step.split())
        if not step or step not in text:
            raise Failed(f"the changelog lacks the step of {entry.patch.name}: {step}")
        with tempfile.TemporaryDirectory() as scratch:
            before, after = (
                patched(release, Path(scratch) / str(count), breaks[:count])
                for count in [index, index + 1]
            )
            changed = [name for name in programs if differ(before, after, name)]
            if not changed:
                raise Failed(f"{entry.patch.name} is not needed: it changes no program")
            for number, name in enumerate(changed):
                others = breaks[:index] + breaks[index + 1 :]
                try:
                    programs[name](patched(release, Path(scratch) / f"try-{number}", others))
                except Failed:
                    continue
                raise Failed(f"{entry.patch.name} is not needed: {name} passes without it")


def differ(before, after, name):
    """Whether a program differs between two copies, or the generated client in its language."""
    files = [
        name,
        *(f"generated/{it.name}" for it in before.glob(f"generated/*{Path(name).suffix}")),
    ]
    files = files if name.startswith("library.") else [name]
    return any((before / file).read_bytes() != (after / file).read_bytes() for file in files)
