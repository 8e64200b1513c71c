#!/usr/bin/env python3
"""Checks the links in all Markdown files of the project.

    links.py          exits 1 and lists the mistakes if there are any
    links.py --test   tests itself on a small project with planted mistakes

It refuses:
- a relative link or picture whose file or anchor does not exist. An anchor in the book must work on
  GitHub and in mdBook.
- a link that works on GitHub but breaks in the built book: out of docs/, to a folder, or to a
  README.md, which mdBook renames.
- a page of the book that docs/SUMMARY.md does not list.
- a `code` span that starts with a top-level folder and names no file, neither from the root nor
  from the page's folder.

It skips code blocks, links to other sites, and templates (Markdown below a `src` folder).
"""

import os
import re
import subprocess
import sys
import tempfile
from collections import Counter
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[2]
HIDDEN = re.compile(r"^[ >]*(`{3,}|~{3,})[^`\n]*\n.*?^[ >]*\1[ \t]*$|<!--.*?-->", re.M | re.S)
CODE = re.compile(r"(?<!`)(`+)(?!`)((?:[^\n]|\n(?!\n))+?)(?<!`)\1(?!`)")
LINK = re.compile(
    r'\]\(<?([^\s)>]+)>?(?:\s+"[^"]*")?\)|^\[[^\]^]+\]:\s+(\S+)|\b(?:href|src)="([^"]+)"', re.M
)
PATH = re.compile(r"(?:\./)?([\w.-]+/[\w.*/-]*)(?:\s|:|$)")


def blank(pattern, text):
    """The text without the pattern's matches, with the same line numbers."""
    return pattern.sub(lambda found: "\n" * found[0].count("\n"), text)


def prose(page):
    return blank(HIDDEN, page.read_text(encoding="utf-8"))


def anchors(page):
    """The anchors of a page: its headings as GitHub and mdBook name them, and explicit ids."""
    text, seen = prose(page), Counter()
    names = set(re.findall(r'<\w+ [^>]*?\b(?:id|name)="([^"]+)"', text))
    for heading in re.findall(r"^#{1,6} +(.*?)[ #]*$", text, re.M):
        # Link targets, tags and the underscores of emphasis are no part of the name, except inside
        # code.
        words = re.sub(
            r"`([^`]*)`|\]\([^)]*\)|<[^>]*>|\b_|_\b", lambda found: found[1] or "", heading
        )
        name = re.sub(r"[^\w -]", "", words.strip().lower()).replace(" ", "-")
        names.add(f"{name}-{seen[name]}" if seen[name] else name)
        seen[name] += 1
    return names


def links(page):
    """Line, text, file and anchor of each relative link."""
    text = blank(CODE, prose(page))
    for found in LINK.finditer(text):
        link = found[found.lastindex]
        if not re.match(r"[a-z][a-z0-9+.-]*:|//", link):
            path, _, anchor = unquote(link).partition("#")
            file = Path(os.path.normpath(page.parent / path)) if path else page
            yield text.count("\n", 0, found.start()) + 1, link, file, anchor


def fault(book, page, file, anchor):
    """What is wrong with a link, or None."""
    if not file.exists():
        return "no such file"
    if book in page.parents and book not in file.parents:
        return "leaves the book; name the file in `code` instead"
    if (
        book in page.parents
        and file != page
        and page.name != "SUMMARY.md"
        and (file.is_dir() or file.name == "README.md")
    ):
        return "breaks in the built book"
    if anchor and file.suffix == ".md" and anchor not in anchors(file):
        return "no such anchor"
    return None


def check(root, files):
    """The mistakes of a project. `files`: the paths of its files, relative to `root`."""
    book, folders = root / "docs", {file.parts[0] for file in files if len(file.parts) > 1}
    listed = {file for _, _, file, _ in links(book / "SUMMARY.md")} | {book / "SUMMARY.md"}
    for name in sorted(file for file in files if file.suffix == ".md" and "src" not in file.parts):
        page = root / name
        if book in page.parents and page not in listed:
            yield f"{name}:1: missing in docs/SUMMARY.md"
        for line, link, file, anchor in links(page):
            if wrong := fault(book, page, file, anchor):
                yield f"{name}:{line}: {link}: {wrong}"
        text = prose(page)
        for span in CODE.finditer(text):
            path = (found := PATH.match(span[2])) and found[1]
            if (
                path
                and path.split("/")[0] in folders
                and not any(any(at.glob(path)) for at in (root, page.parent))
            ):
                line = text.count("\n", 0, span.start()) + 1
                yield f"{name}:{line}: {path}: no such path"


def test():
    sound = {
        "README.md": "# Top\n[a](docs/a.md#the-smt_get-call) [b](docs/a.md#twice-1) [c](#top) [d](https://x.test/y) [e](node)\n"
        "`node/x.rs` `node/*.rs` `node/x.rs --flag` `other/y.rs` `[f](nowhere)`\n```\n[g](nowhere) `node/y.rs`\n```\n",
        "docs/SUMMARY.md": "[Start](README.md)\n- [A](a.md)\n",
        "docs/README.md": "[a](a.md#by-hand)\n",
        "docs/a.md": '# The `smt_get` _call_!\n## Twice\n## Twice\n<a id="by-hand"></a>\n```sh\n# comment\n```\n',
        "node/x.rs": "",
    }
    for name, text, want in [
        ("README.md", "", None),
        ("README.md", "[a](docs/b.md)", "README.md:7: docs/b.md: no such file"),
        ("README.md", '<img src="b.png">', "no such file"),
        ("README.md", "[a]: b.md", "no such file"),
        ("README.md", "[`a`](docs/a.md#twice-2)", "no such anchor"),
        ("README.md", "[a](docs/a.md#comment)", "no such anchor"),
        ("README.md", "`./node/y.rs --flag`", "no such path"),
        ("docs/a.md", "[a](../node/x.rs)", "leaves the book"),
        ("docs/a.md", "[a](README.md)", "breaks in the built book"),
        ("docs/b.md", "# B", "missing in docs/SUMMARY.md"),
    ]:
        with tempfile.TemporaryDirectory() as folder:
            root, files = Path(folder), {**sound, name: sound.get(name, "") + text}
            for file, content in files.items():
                (root / file).parent.mkdir(exist_ok=True)
                (root / file).write_text(content)
            found = list(check(root, [Path(file) for file in files]))
            assert [want in line for line in found] == [True] if want else not found, (text, found)


def project_files():
    """The paths of the project's files, relative to its root."""
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"]
    if not (ROOT / ".git").exists():  # an unpacked archive
        listing = [
            "find",
            ".",
            "(",
            "-name",
            "target",
            "-o",
            "-name",
            "node_modules",
            ")",
            "-prune",
            "-o",
            "-type",
            "f",
            "-printf",
            "%P\\0",
        ]
    names = subprocess.check_output(listing, cwd=ROOT, text=True).split("\0")
    return [Path(name) for name in names if (ROOT / name).is_file()]


def main():
    found = list(check(ROOT, project_files()))
    for line in found:
        print(line, file=sys.stderr)
    return bool(found)


if __name__ == "__main__":
    sys.exit(test() if sys.argv[1:] == ["--test"] else main())
