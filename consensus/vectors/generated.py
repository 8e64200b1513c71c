"""Writes the files that follow from the written rules, or compares them."""

from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def compare(folder, files, write, whole=False):
    """Returns the paths that differ from `files`, which has the texts or bytes of a folder below
    the root by their names.

    With `write`, it writes them instead. With `whole`, any other file in the folder counts as a
    difference.
    """
    differing, place = [], ROOT / folder
    for name, content in files.items():
        path, data = place / name, content.encode() if isinstance(content, str) else content
        if write:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)
        elif not path.exists() or path.read_bytes() != data:
            differing.append(f"{folder}/{name}")
    if whole:
        differing += [f"{folder}/{path.name}" for path in place.glob("*") if path.name not in files]
    return sorted(differing)
