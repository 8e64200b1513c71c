#!/usr/bin/env python3
"""Finds circles of imports between the files of a crate.

    circles.py              checks every crate of the project; exits 1 and names a circle for each
                            crate that has one
    circles.py FOLDER ...   checks only these `src` folders
    circles.py --test       tests itself on a small crate with planted circles

A file imports another if a path in it (`crate::`, `super::`, `self::`, or one that begins with an
imported module) leads there. A re-exported name counts as an import of the file that defines it.

The crates under `node/` have two more rules. Their top-level modules must not form a circle either.
And a call of `self.method()` or `Self::function()` counts as an import of the file that implements
it, because it needs none. The cores are exempt, because the files of one state machine call each
other as its steps follow each other.

Comments, strings, re-exports themselves, and items or files for tests do not count. One circle is
allowed: a module and a single file inside it may import each other, if one of them imports only
types, or if `driver/events.rs` completes a type of `driver.rs` with an `impl`. Any longer circle
through `driver.rs` is refused.

`imports.py` checks TypeScript and Python.
"""

import re
import sys
import tempfile
from pathlib import Path

from links import ROOT, project_files


NOISE = re.compile(
    r'//[^\n]*|/\*.*?\*/|b?r(#*)".*?"\1|b?"(?:\\.|[^"\\])*"|b?\'(?:\\.[^\']*|[^\\\'])\'', re.S
)
TEST = re.compile(r"#\[cfg\((?:test|doc|all\(test\b[^\]]*)\)\]\s*(?:#\[[^\]]*\]\s*)*")
BORROWED = re.compile(r"#\[path = [^;]*;")  # A file of another crate, which is checked there.
INLINE = re.compile(r"^(?:pub\S* )?mod \w+ \{$.*?^\}", re.M | re.S)
USE = re.compile(r"(\bpub(?:\(\w+\))?\s+)?\buse\s+([^;<]+);")
PATH = re.compile(r"\b[A-Za-z_]\w*(?:::[A-Za-z_]\w*)+")
IMPL = re.compile(r"^impl(?:<.*?>)? (?:[^{]+? for )?(\w+)[^{]*\{$(.*?)^\}", re.M | re.S)
METHOD = re.compile(r"^    (?:\w+(?:\(\w+\))? )*fn (\w+)", re.M)
TYPE = re.compile(r"[A-Z](?:\w*[a-z]\w*)?")
CALL = re.compile(r"\b(?:self\s*\.|Self::)(\w+)(?:::<[^(]*>)?\(")


def source(path):
    """The text without comments, strings and items for tests."""
    text = re.sub(r"\bpub\(in [^)]*\)", "pub", NOISE.sub('""', path.read_text()))
    while found := TEST.search(text):
        end, depth = found.end(), 0
        while depth or text[end] not in ";}":
            depth += {"{": 1, "}": -1}.get(text[end], 0)
            end += 1
            if not depth and text[end - 1] == "}":
                break
        text = text[: found.start()] + text[end + (text[end : end + 1] == ";") :]
    # Inside `mod x { … }`, a single `super` is this very file.
    return INLINE.sub(
        lambda module: re.sub(r"\bsuper::(super::)?", lambda path: path[1] or "here::", module[0]),
        text,
    )


def leaves(tree):
    """The paths of a `use` tree: `a::{b, c::d as e}` gives (a::b, b) and (a::c::d, e)."""
    tree = tree.strip()
    head, brace, inner = tree.partition("{")
    if not brace:
        path, _, name = tree.partition(" as ")
        path = path.strip().removesuffix("::self")
        return [(path, name.strip() or path.rsplit("::")[-1])] if path else []
    parts, depth, start, inner = [], 0, 0, inner.rstrip()[:-1] + ","
    for at, sign in enumerate(inner):
        depth += {"{": 1, "}": -1}.get(sign, 0)
        if sign == "," and not depth:
            parts += (
                leaves(head.strip() + inner[start:at].strip()) if inner[start:at].strip() else []
            )
            start = at + 1
    return parts


class Crate:
    def __init__(self, root):
        """`root` is a `lib.rs` or a `main.rs`."""
        self.files, self.names, self.texts = {(): root}, {}, {}
        waiting = [()]
        while waiting:
            module = waiting.pop()
            text = self.texts[module] = source(self.files[module])
            folder = root.parent.joinpath(*module)
            for name in re.findall(r"\bmod\s+(\w+)\s*;", BORROWED.sub("", text)):
                self.files[(*module, name)] = folder / f"{name}.rs"
                waiting.append((*module, name))
        for module, text in self.texts.items():
            uses = [leaf for _, tree in USE.findall(text) for leaf in leaves(tree)]
            self.names[module] = {name: path.split("::") for path, name in uses}

    def resolve(self, module, path):
        """The module that a path leads to from `module`; None if it leads out of the crate."""
        first, rest = path[0], path[1:]
        if first == "crate":
            at = ()
        elif first == "self":
            at = module
        elif first == "super":
            at = module[:-1]
        elif (*module, first) in self.files:
            at = (*module, first)
        elif self.names[module].get(first, path)[0] != first:
            return self.resolve(module, self.names[module][first] + rest)
        elif self.is_inherited(module, first):
            return self.resolve(module[:-1], path)
        else:
            return None
        while rest and rest[0] == "super":
            at, rest = at[:-1], rest[1:]
        while rest and (*at, rest[0]) in self.files:
            at, rest = (*at, rest[0]), rest[1:]
        if rest and rest[0] in self.names[at]:
            return self.resolve(at, self.names[at][rest[0]] + rest[1:]) or at
        return at

    def is_inherited(self, module, name):
        """Whether `use super::*` gives a module the name of one of its siblings."""
        return self.names[module].get("*") == ["super", "*"] and (*module[:-1], name) in self.files

    def calls(self):
        """For each module the modules that implement the methods which it calls on its own
        types."""
        blocks = [
            (module, (self.resolve(module, [name]) or module, name), body)
            for module, text in self.texts.items()
            for name, body in IMPL.findall(text)
        ]
        homes = {
            (type, method): module
            for module, type, body in blocks
            for method in METHOD.findall(body)
        }
        graph = {module: set() for module in self.texts}
        for module, type, body in blocks:
            own = set(METHOD.findall(body))
            graph[module] |= {
                homes.get((type, method)) for method in set(CALL.findall(body)) - own
            } - {None, module}
        return graph

    def paths(self, module):
        """The paths that a module imports or spells out."""
        text = self.texts[module]
        code = USE.sub("", text)
        words = set(re.findall(r"(?<!mod )\b\w+", code))
        paths = PATH.findall(code)
        for public, tree in USE.findall(text):
            paths += [path for path, name in leaves(tree) if not public or name in words]
        return [path.split("::") for path in paths]

    def imports(self):
        """For each module the modules whose files it imports."""
        return {
            module: {self.resolve(module, path) for path in self.paths(module)} - {None, module}
            for module in self.texts
        }

    def takes_only_types(self, module, source):
        """Whether all that `module` imports from `source` is types."""
        paths = [path for path in self.paths(module) if self.resolve(module, path) == source]
        items = [path for path in paths if (*source[:-1], path[-1]) != source]
        return all(any(TYPE.fullmatch(name) for name in path) for path in items)

    def may_import_each_other(self, one, other):
        parent, child = sorted([one, other], key=len)
        types = [name for name, _ in IMPL.findall(self.texts[child])]
        completes = any(
            re.search(rf"\b(?:struct|enum) {name}\b", self.texts[parent]) for name in types
        )
        return child[: len(parent)] == parent and (
            completes or self.takes_only_types(one, other) or self.takes_only_types(other, one)
        )


def circle(graph, is_allowed=lambda one, other: False):
    """One shortest circle of a graph, as a list; empty if there is none. Two nodes may form a
    circle by themselves if `is_allowed` says so."""
    found = []
    for start in sorted(graph):
        for second in sorted(graph[start]):
            ways, seen = [[start, second]], {start, second}
            for way in ways:
                imported = graph.get(way[-1], set())
                if start in imported and not (len(way) == 2 and is_allowed(*way)):
                    found.append(way)
                    break
                ways += [[*way, to] for to in sorted(imported - seen)]
                seen |= imported
    return min(found, key=len, default=[])


def check(folder, is_strict=True):
    """A sentence for each circle in the library and the program of a `src` folder."""
    roots = [root for root in (folder / "lib.rs", folder / "main.rs") if root.exists()]
    found = [] if roots else [f"{folder}: there is neither a lib.rs nor a main.rs"]
    for root in roots:
        crate, tops = Crate(root), {}
        files = crate.imports()
        for module, called in crate.calls().items() if is_strict else ():
            files[module] |= called
        for module, imported in files.items():
            if module and is_strict:
                tops.setdefault(module[:1], set()).update(
                    {to[:1] for to in imported} - {module[:1]}
                )
        ways = {"modules": circle(tops), "files": circle(files, crate.may_import_each_other)}
        for what, way in ways.items():
            if way:
                names = " -> ".join("::".join(at) or root.name for at in [*way, way[0]])
                found.append(f"{root}: {what} import each other in a circle: {names}")
    return found


def sources():
    """The `src` folders of all crates, whichever workspace they belong to."""
    manifests = [ROOT / file for file in project_files() if file.name == "Cargo.toml"]
    return [file.with_name("src") for file in manifests if "[package]" in file.read_text()]


def test():
    def circles(**changed):
        """The circles of a sound crate after some of its files have changed."""
        files = {
            "lib": "mod a; mod b;",
            "a": "use crate::b::C;",
            "b": "mod c; mod d; pub use c::C;",
            "b_c": "use super::d::D; // crate::a\n#[cfg(test)]\nmod tests { use crate::a::A; }",
            "b_d": "pub struct D;",
        }
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "b").mkdir()
            for name, text in (files | changed).items():
                Path(folder, name.replace("_", "/") + ".rs").write_text(text)
            return [line.split("circle: ")[1] for line in check(Path(folder))]

    assert circles() == []
    assert circles(b_d="fn f() { let x: super::C; }") == ["b::c -> b::d -> b::c"]
    assert circles(b_d="use crate::{a::{self}, x}; fn f() { a::f() }") == [
        "a -> b -> a",
        "a -> b::c -> b::d -> a",
    ]
    assert (
        circles(main="mod x; mod y;", x="use crate::y::Y;", y="use crate::x::X;")
        == ["x -> y -> x"] * 2
    )
    # Circles through the module around a file.
    assert circles(b_d="use super::B;") == []
    assert circles(b_d="use super::B;", b="mod c; mod d; struct B(d::D);") == []
    assert circles(b_d="use super::B;", b="mod c; mod d; pub use c::C; struct B(C);") == [
        "b -> b::c -> b::d -> b"
    ]
    # A module and a file inside it that need each other's functions.
    calls_down, calls_up = "mod c; mod d; struct B; fn f() { d::g() }", "use super::{B, f};"
    assert circles(a="", b=calls_down, b_d=calls_up) == ["b -> b::d -> b"]
    assert circles(a="", b=calls_down, b_d="use super::B;") == []
    assert circles(a="", b=calls_down, b_d=calls_up + "\nimpl B {\n}") == []
    # A sibling whose name comes from `use super::*`.
    assert circles(b_d="use super::*; fn f() { c::g() }") == ["b::c -> b::d -> b::c"]
    # Two files that complete one type, and call each other's methods without an import.
    impl = "use super::B;\nimpl B {{\n    pub(crate) async fn {}(&self) {{\n        self.{}().await\n    }}\n}}"
    with_type = "mod c; mod d; struct B;"
    assert circles(a="", b=with_type, b_c=impl.format("f", "g"), b_d=impl.format("g", "h")) == []
    assert circles(a="", b=with_type, b_c=impl.format("f", "g"), b_d=impl.format("g", "f")) == [
        "b::c -> b::d -> b::c"
    ]
    crates = ["consensus/sim", "node/daemon/store", "sdk/examples/chat"]
    assert all(ROOT / crate / "src" in sources() for crate in crates)


if __name__ == "__main__":
    if sys.argv[1:] == ["--test"]:
        test()
        sys.exit(0)
    folders = [Path(folder).resolve() for folder in sys.argv[1:]] or sources()
    found = [
        line for folder in folders for line in check(folder, folder.is_relative_to(ROOT / "node"))
    ]
    sys.exit("\n".join(found) or 0)
