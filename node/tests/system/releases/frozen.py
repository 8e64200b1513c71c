"""Checks that no recorded file of a release is edited, added or deleted.

    python3 node/tests/system/releases/frozen.py

NAME.sha256 lists a release's files, and `SEALS` has the digest of that list. No script writes
either. Where git has the history, a list must also be as it was first committed. This needs only
the standard library.
"""

import hashlib
import shutil
import subprocess
import sys
from pathlib import Path

#: A release's entry never changes. Add one for each new release, oldest first.
SEALS = {
    "0.1.0": "478a9511d7c176864ce611209db47c0043bbf55c9e61fca6451613837fcce1a2",
    "2b9d98c5": "17864205a742bc936c8f3fc478356910205fa25d3830f5f09059b7504003acd7",
}
#: The commit of the newest release.
NEWEST = list(SEALS)[-1]


def digest(content):
    return hashlib.sha256(content).hexdigest()


def recorded_files(folder, name):
    places = [folder / f"{name}.tar.xz", folder / name, folder / "messages" / name]
    found = [*places, *(file for place in places for file in place.glob("**/*"))]
    return {file.relative_to(folder).as_posix(): file for file in found if file.is_file()}


def git(folder, *words):
    """Returns nothing in an unpacked archive."""
    if not shutil.which("git"):
        return b""
    return subprocess.run(["git", "-C", folder, *words], capture_output=True, check=False).stdout


def first_committed(folder):
    """Maps the name of each list that the history has to its first content."""
    log = git(folder, "log", "--diff-filter=A", "--no-renames", "--format=%H", "--", "*.sha256")
    lists = {}
    for commit in log.decode().split():
        names = git(folder, "ls-tree", "--name-only", commit, ".").decode().split()
        for name in (name for name in names if name.endswith(".sha256")):
            lists[name] = git(folder, "show", f"{commit}:./{name}")
    return lists


def problems(folder, seals):
    for name, content in first_committed(folder).items():
        if digest(content) != seals.get(name.removesuffix(".sha256")):
            yield f"the seal of {name} is not that of its first commit"
    places = [*folder.glob("*.tar.xz"), *folder.glob("*.sha256"), *folder.glob("messages/*")]
    places += [
        file.parent for pattern in ["*/programs", "*/*.tar.xz"] for file in folder.glob(pattern)
    ]
    names = {place.name.removesuffix(".tar.xz").removesuffix(".sha256") for place in places}
    yield from (f"{name} has no seal" for name in sorted(names - seals.keys()))

    for name, seal in seals.items():
        listing = folder / f"{name}.sha256"
        if not listing.is_file() or digest(listing.read_bytes()) != seal:
            yield f"{listing.name} is edited or deleted"
            continue
        listed = {line[66:]: line[:64] for line in listing.read_text().splitlines()}
        files = recorded_files(folder, name)
        for path in sorted(listed.keys() | files.keys()):
            if path not in files:
                yield f"{path} is deleted"
            elif path not in listed:
                yield f"{path} is added"
            elif digest(files[path].read_bytes()) != listed[path]:
                yield f"{path} is edited"


if __name__ == "__main__":
    if found := list(problems(Path(__file__).resolve().parent, SEALS)):
        advice = "What a release has recorded never changes. Restore it, and mend the code."
        sys.exit("\n".join([*found, advice]))
