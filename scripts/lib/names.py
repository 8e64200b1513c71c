#!/usr/bin/env python3
"""Checks that what the documents name exists.

    names.py          exits 1 and lists the mistakes if there are any
    names.py --test   tests itself with planted mistakes

It compares commands of smt-node with their flags, RPC methods, metrics and `rpc.…` settings with
docs/reference, which a test keeps equal to the program. So renew that first if you have added one:

    smt-node reference docs/reference

Variables `SMT_…`, flags without a command, and names in snake case such as settings and errors only
have to occur in the code.
"""

import re
import sys
from dataclasses import dataclass

sys.dont_write_bytecode = True
from links import CODE, ROOT, blank, project_files  # noqa: E402

BLOCK = re.compile(r"^ *```(\S*)\n(.*?)^ *```", re.M | re.S)
ASSIGNMENT = re.compile(r"\b[A-Z_]+=[\w./-]+")
# Up to the next command, a comment, a placeholder, or the colon in a line of output.
COMMAND = re.compile(r"(?<![\w-])smt-node\s(?=(.*?)(?:[|;&()#[]|: |$))", re.S)
FLAG = re.compile(r"(?<!\S)--[a-z][a-z0-9-]*")
NAME = re.compile(r"\b(?:smt|admin|SMT)_\w*[A-Za-z0-9]\b|(?<![\w./])rpc\.(?!md\b)\w+")
SOURCE_SUFFIXES = {
    "",
    ".rs",
    ".py",
    ".ts",
    ".tsx",
    ".js",
    ".mjs",
    ".sh",
    ".toml",
    ".yaml",
    ".yml",
    ".circom",
}
HIDDEN_COMMANDS = ["reference"]
# Beginnings of the names of tests, and names that are generated.
EXEMPT = {"a_live_upgrade", "adjusted_up", "the_stored_proof", "online_presence"}


@dataclass
class Known:
    #: The flags of each command, by its words after `smt-node`.
    commands: dict
    #: Methods, metrics, settings and crates.
    interface: set
    #: All words of the code, with `_` for `-`.
    words: set


def read_known(files):
    reference = {
        page.stem: page.read_text(encoding="utf-8")
        for page in (ROOT / "docs/reference").glob("*.md")
    }
    commands = {(name,): set() for name in HIDDEN_COMMANDS}
    for words, text in re.findall(
        r"^## `smt-node(.*?)`(.*?)(?=^## |\Z)", reference["commands"], re.M | re.S
    ):
        commands[tuple(words.split())] = set(re.findall(r"^\* (?:`-\w`, )?`(--[\w-]+)", text, re.M))
    commands[()] |= {"--help", "--version"}

    sources = (
        ROOT / file
        for file in files
        if file.suffix in SOURCE_SUFFIXES and not {"dist", "corpus"} & set(file.parts)
    )
    code = "\n".join(file.read_text(errors="ignore") for file in sources).replace("-", "_")
    interface = re.findall(
        r"^(?:##|\|) `([\w.]+)`",
        reference["rpc-methods"] + reference["metrics"] + reference["settings"],
        re.M,
    )
    crates = re.findall(r'^name = "(smt_\w+)"', code, re.M)
    words = {
        word.strip("_") for word in set(re.findall(r"\w+", code + reference["settings"], re.A))
    }
    return Known(commands, {*interface, *crates, "smt_subscription"}, words)


def fragments(text):
    """Number of the line, content, and whether it is inline, for each `code` span and each line of
    a block of commands."""
    for block in BLOCK.finditer(text):
        if block[1] in ("sh", "text"):
            for line in re.finditer(r"(?:\\\n|.)+", block[2]):
                yield text.count("\n", 0, block.start(2) + line.start()) + 1, line[0], False
    prose = blank(BLOCK, text)
    for span in CODE.finditer(prose):
        yield prose.count("\n", 0, span.start()) + 1, span[2], True


def command_faults(arguments, commands):
    """What is wrong with the words after `smt-node`."""
    path, flags, words = (), set(commands[()]), arguments.split()
    for before, word in zip(["", *words], words):
        if (*path, word) in commands:
            path = (*path, word)
            flags |= commands[path]
        elif word == '"$@"':
            # A shell function passes on its arguments, which may name any subcommand.
            flags.update(*(own for other, own in commands.items() if other[: len(path)] == path))
        elif (
            re.fullmatch("[a-z][a-z-]*", word)
            and not before.startswith("-")
            and any(other[:-1] == path for other in commands)
        ):
            return [f"no command `{' '.join(('smt-node', *path, word))}`"]
    return [
        f"`{' '.join(('smt-node', *path))}` has no flag {flag}"
        for flag in FLAG.findall(arguments)
        if flag not in flags
    ]


def faults(fragment, is_inline, known):
    first, *rest = fragment.split() or [""]
    if is_inline and rest and (first,) in known.commands:
        fragment = f"smt-node {fragment}"
    for arguments in COMMAND.findall(ASSIGNMENT.sub("", fragment)):
        yield from command_faults(arguments, known.commands)

    names = set(NAME.findall(fragment))
    if is_inline and first.startswith("--"):
        names.update(FLAG.findall(fragment))
    if is_inline and re.fullmatch("[a-z]+(_[a-z]+)+", fragment):
        names.add(fragment)
    for name in sorted(names - EXEMPT):
        if name.startswith(("smt_", "admin_", "rpc.")):
            if name not in known.interface:
                yield f"no method, metric or setting {name}"
        elif name.lstrip("-").replace("-", "_") not in known.words:
            yield f"{name} is nowhere in the code"


def check(text, known):
    return [
        f"{line}: {fault}"
        for line, fragment, is_inline in fragments(text)
        for fault in faults(fragment, is_inline, known)
    ]


def test():
    commands = {
        (): {"--log"},
        ("wallet",): {"--json"},
        ("wallet", "send"): {"--to"},
        ("run",): {"--keys"},
    }
    known = Known(commands, {"smt_getProof", "rpc.proxies"}, {"SMT_RPC", "retain_bytes"})
    for text, want in [
        (
            "`smt-node --log info wallet --json send --to bob` `smt_getProof` `rpc.proxies` `SMT_RPC` `--retain-bytes 1`",
            None,
        ),
        ("```sh\n$ smt-node run --keys a | grep --count b\n```", None),
        ("`smt-node walet`", "1: no command `smt-node walet`"),
        ("\n`wallet\npay`", "2: no command `smt-node wallet pay`"),
        ("```sh\n$ a=$(smt-node run \\\n  --to b)\n```", "2: `smt-node run` has no flag --to"),
        ("`smt_getProofs`", "1: no method, metric or setting smt_getProofs"),
        ("`rpc.proxy`", "1: no method, metric or setting rpc.proxy"),
        ("`SMT_NO_SUCH=1`", "1: SMT_NO_SUCH is nowhere in the code"),
        ("`--no-such`", "1: --no-such is nowhere in the code"),
        ("`no_such`", "1: no_such is nowhere in the code"),
    ]:
        assert check(text, known) == ([want] if want else []), (text, check(text, known))


def main():
    files = project_files()
    known = read_known(files)
    # The changelog also names what is gone, and the pages below `src` are templates of the
    # reference.
    pages = [
        file
        for file in files
        if file.suffix == ".md" and file.name != "CHANGELOG.md" and "src" not in file.parts
    ]
    found = [
        f"{page}:{fault}"
        for page in pages
        for fault in check((ROOT / page).read_text(encoding="utf-8"), known)
    ]
    for line in found:
        print(line, file=sys.stderr)
    return bool(found)


if __name__ == "__main__":
    sys.exit(test() if sys.argv[1:] == ["--test"] else main())
