#!/usr/bin/env python3
"""Recomputes test vectors and constants from the written rules, independently of the Rust code.

    scripts/generate vectors [--check] [PART…]    compares them with the files; exit code 1 on a
                                                  difference
    scripts/generate vectors --write [PART…]      writes the files, which approves a change of
                                                  format

    blake3    the BLAKE3 of this package, against its published vectors; never written
    trie      trie/vectors
    types     consensus/types/vectors and consensus/crypto/vectors
    formats   the worked example in docs/reference/formats.md; never written
    circuits  the constants in circuits/lib

Without a name, all parts run. It needs only Python's standard library.
"""

import argparse
import sys

sys.dont_write_bytecode = True
import blake3  # noqa: E402
import circuit_constants  # noqa: E402
import generated  # noqa: E402
import vectors_rpc  # noqa: E402
import vectors_trie  # noqa: E402
import vectors_types  # noqa: E402

#: Each gets whether to write its files, and returns the differences that remain.
PARTS = {
    "blake3": lambda _: blake3.self_check(),
    "trie": lambda write: generated.compare(
        "trie/vectors", vectors_trie.files(), write, whole=True
    ),
    "types": lambda write: [
        *vectors_types.check_circomlib(),
        *generated.compare(vectors_types.FOLDER, vectors_types.files(), write),
    ],
    "formats": lambda _: vectors_rpc.differences(),
    "circuits": lambda write: generated.compare("circuits/lib", circuit_constants.files(), write),
}


def main():
    parser = argparse.ArgumentParser(
        usage=argparse.SUPPRESS,
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("parts", nargs="*", default=list(PARTS), help=argparse.SUPPRESS)
    choice = parser.add_mutually_exclusive_group()
    choice.add_argument("--check", action="store_true", help=argparse.SUPPRESS)
    choice.add_argument("--write", action="store_true", help=argparse.SUPPRESS)
    options, has_failed = parser.parse_args(), False
    if not PARTS.keys() >= {*options.parts}:
        parser.error(f"the parts are {', '.join(PARTS)}")
    for part in options.parts:
        differences = PARTS[part](options.write)
        for difference in differences:
            print(f"differs from what the rules give: {difference}", file=sys.stderr)
        print(f"{part}: {'FAILED' if differences else 'agrees with the rules'}", flush=True)
        has_failed |= bool(differences)
    return int(has_failed)


if __name__ == "__main__":
    sys.exit(main())
