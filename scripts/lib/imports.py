#!/usr/bin/env python3
"""Finds circles of imports between the files in TypeScript, JavaScript and Python.

    imports.py          checks the whole project; exits 1 and names the circles
    imports.py --test   tests itself on a few files with planted circles

Imports of types alone do not count, because they are gone when the code runs: `import type { A }` and
`import { type A }` in TypeScript, and imports under `if TYPE_CHECKING` in Python. An import inside a
function does count.

`circles.py` checks Rust.
"""

import ast
import os
import re
import sys
import tempfile
from pathlib import Path

from circles import circle
from links import ROOT, project_files

SUFFIXES = (".ts", ".tsx", ".js", ".mjs")
TYPES = r"type\b|\{(?:\s*type [\w ]+,?)+\s*\}"
IMPORT = re.compile(
    rf"""(?:^(?:import|export) (?!{TYPES})(?:[\w\s{{}},*$]+ from )?|\bimport\()["'](\.[^"']*)["']""",
    re.M,
)


def typescript(file, files):
    """The files that a file in TypeScript or JavaScript imports."""
    for name in IMPORT.findall(Path(file).read_text()):
        # TypeScript names a file by what it is compiled to, and a bundler needs no suffix.
        stem = os.path.normpath(f"{file}/../{name}").removesuffix(".js")
        yield from files & {it + end for it in (stem, f"{stem}/index") for end in ("", *SUFFIXES)}


def statements(node):
    """The statements in a piece of Python, except those that only a type checker reads."""
    is_for_types = isinstance(node, ast.If) and ast.unparse(node.test).endswith("TYPE_CHECKING")
    for child in node.orelse if is_for_types else ast.iter_child_nodes(node):
        if not isinstance(child, ast.expr):
            yield child
            yield from statements(child)


def python(file, files):
    """The files that a file in Python imports."""
    above = list(map(str, Path(file).parents))
    for node in statements(ast.parse(Path(file).read_text())):
        for name in node.names if isinstance(node, (ast.Import, ast.ImportFrom)) else ():
            level, module = getattr(node, "level", 0), getattr(node, "module", None) or ""
            # A script finds its modules beside itself or in a folder above.
            folders = [above[level - 1]] if level else above
            # The name is either a module, or something that `module` defines.
            modules = [f"{module}.{name.name}", *([module] if module or level else [])]
            stems = [
                os.path.normpath(f"{at}/{it.replace('.', '/')}") for at in folders for it in modules
            ]
            paths = [stem + end for stem in stems for end in (".py", "/__init__.py")]
            yield from [path for path in paths if path in files][:1]


def check(root, names):
    """A sentence for each circle among these files in a folder, apart from the built ones."""
    sources = (name for name in names if name.suffix in (*SUFFIXES, ".py"))
    files = {str(root / name) for name in sources if "dist" not in name.parts}
    graph = {
        file: set((python if file.endswith(".py") else typescript)(file, files)) - {file}
        for file in files
    }
    found = []
    while way := circle(graph):
        names = " -> ".join(os.path.relpath(file, root) for file in [*way, way[0]])
        found.append(f"files import each other in a circle: {names}")
        graph[way[0]].remove(way[1])
    return found


def test():
    def has_circle(suffix, first, second):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, f"a.{suffix}").write_text(first)
            Path(folder, f"b.{suffix}").write_text(second)
            return bool(check(Path(folder), map(Path, os.listdir(folder))))

    first = 'import { b } from "./b.js";'
    assert has_circle("ts", first, 'import {\n  a,\n  type A,\n} from "./a.js";')
    assert has_circle("tsx", first, 'export * from "./a";')
    assert has_circle("ts", first, 'const a = await import("./a.ts");')
    assert not has_circle("ts", first, 'import type { A } from "./a.js";')
    assert not has_circle("ts", first, 'import {\n  type A,\n  type B as C,\n} from "./a.js";')
    assert has_circle("ts", first, 'import { type A, a } from "./a.js";')
    assert not has_circle("ts", first, '// import { a } from "./a.js";')
    assert has_circle("py", "import b", "from a import x")
    assert has_circle("py", "from . import b", "def f():\n    from .a import x")
    assert not has_circle("py", "import b", "if TYPE_CHECKING:\n    from a import X")


if __name__ == "__main__":
    if sys.argv[1:] == ["--test"]:
        test()
        sys.exit(0)
    sys.exit("\n".join(check(ROOT, project_files())) or 0)
