"""Runs the commands of README.md, docs/start, docs/apps, and three other pages against a real
development network.

  scripts/test book [PAGE…]

Each page gets its own bash and a temporary folder with a stand-in for the archive. In a block of
`sh`, a line that begins with `$ ` is a command, and the lines below it are its whole output, where
`…` stands for anything. A command must succeed, unless that output begins with `error:`. A block of
`rust` whose first line is a comment with a path is written to that file. A block whose first line
is the comment `from PATH` has to be an excerpt of that file in sdk/examples.

Proofs take minutes, so docs/start/first-proof.md runs only if it is named. SMT_NODE then has to
name the program of an unpacked archive.

README's program is compiled too, and its client runs against it with CLIENT_PYTHON, a Python that
has the client's libraries.
"""

import contextlib
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from .launcher import (
    ROOT,
    TARGET,
    Failed,
    Process,
    environment,
    exit_on_signals,
    program,
    reserve_ports,
    until,
)

RELEASE = "smt-node-" + re.search(r'^version = "(.*)"', (ROOT / "Cargo.toml").read_text(), re.M)[1]
SECONDS_MAX = 600  # For one command, which may have to wait for the first proof.
# `run_showcase` runs README's blocks, and the explorer's tests run those of the shop in a browser.
RUN_ELSEWHERE = {"README.md": ("rust", "python"), "checkout.md": ("ts",)}
WEB_PORT = "8000"  # That of a web server which a page starts.
NOT_RUN = {
    "./scripts/test": "it runs this test",
    "rustup target add wasm32-unknown-unknown": "it needs the internet; scripts/test provides the target",
    "pip install": "CLIENT_PYTHON has the libraries",
}


def blocks(page):
    """The language and text of each block of code."""
    return re.findall(r"^ *```(\w*)\n(.*?)^ *```$", page.read_text(), re.M | re.S)


def compare(command, expected, found):
    if command.startswith("smt-bench"):  # The figures and what has limited them vary.
        expected = re.sub(r"\b\d[\d,.]*|(?<=Limited by ).*", "…", expected)
    parts = re.split(
        r"^…\n *|…", expected.strip(), flags=re.M
    )  # A line with … alone may stand for no line at all.
    if not re.fullmatch(".*".join(map(re.escape, parts)), found.strip(), re.S):
        raise Failed(f"$ {command}\n{found.strip()}\n-- instead of --\n{expected.strip()}")


def install(node, prefix):
    """Lays out links to a program and its compiled examples as the archive does."""
    installed = node.parent.parent / "share/smt-node/programs"
    programs = installed if installed.is_dir() else node.parent.parent / "programs"
    for name, target in (("bin/smt-node", node), ("share/smt-node/programs", programs)):
        (prefix / name).parent.mkdir(parents=True)
        (prefix / name).symlink_to(target)


class Terminal:
    """A bash in `folder`. Its networks take free ports, which stand in for the pages' 9100, 9101,
    …"""

    def __init__(self, node, folder):
        self.folder, self.count, self.banner = folder, 0, ""
        printed = [*map(str, range(9100, 9109)), WEB_PORT]
        self.ports = dict(zip(printed, map(str, reserve_ports(len(printed)))))
        (folder / "target").symlink_to(TARGET)
        install(node, folder / RELEASE)
        (folder / "rust-toolchain.toml").symlink_to(ROOT / "rust-toolchain.toml")
        env = environment(
            SMT_RPC_PORT=self.ports["9100"],
            SMT_LOG="error",
            XDG_DATA_HOME=folder,
            TMPDIR=folder,
            RUST_BACKTRACE=0,
        )
        # Shared with the test of the guide, so that the SDK's libraries, which the workspace's
        # build has fetched, are compiled once.
        env.update(CARGO_TARGET_DIR=str(node.parent.parent / "guide"), CARGO_NET_OFFLINE="true")
        self.bash = Process(
            "bash",
            "-o",
            "pipefail",
            ending=signal.SIGTERM,
            cwd=folder,
            env=env,
            stdin=subprocess.PIPE,
            start_new_session=True,
        )
        # If this test is killed, only bash gets a signal.
        print("trap 'kill -KILL 0' EXIT", file=self.bash.stdin, flush=True)

    def close(self):
        """Ends bash and all that it has started."""
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.bash.pid, signal.SIGKILL)
        self.bash.wait()

    def write(self, name, text):
        path = self.folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def with_real_ports(self, text):
        return re.sub(
            r"(?:(?<=127\.0\.0\.1:)|(?<=http\.server ))\d+",
            lambda port: self.ports.get(port[0], port[0]),
            text,
        )

    def execute(self, command, is_server=False):
        """Returns exit code and output. A server keeps running, and has no exit code once it has
        printed how to stop it."""
        self.count += 1
        output, code = self.write(f".{self.count}.out", ""), self.write(f".{self.count}.code", "")
        script = f"{{ {command}\n}} </dev/null >{output.name} 2>&1; echo $? >{code.name}"
        print(
            f"({script}) 2>/dev/null &" if is_server else script, file=self.bash.stdin, flush=True
        )

        def is_over():
            return code.read_text() or (is_server and "Ctrl-C" in output.read_text())

        with contextlib.suppress(Failed):
            until(command, lambda: is_over() or self.bash.poll() is not None, 0.02, SECONDS_MAX)
        if not is_over():
            raise Failed(f"$ {command}\n{output.read_text()}\n-- did not finish")
        return int(code.read_text()) if code.read_text() else None, output.read_text()

    def run(self, command, expected=""):
        if reason := next(
            (reason for start, reason in NOT_RUN.items() if command.startswith(start)), None
        ):
            print(f"  not run: {command} ({reason})")
            return
        is_network = command.startswith(("smt-node dev", "./scripts/run"))
        is_page = command.startswith("smt-node object dev")
        is_server = is_network or is_page or command.startswith("smt-node join")
        # The stage `prover` covers the circuit, which would take minutes to compile.
        run = f"CARGO_TARGET_DIR='{TARGET}' SMT_PROVE=false '{ROOT}/scripts/run'"
        real = self.with_real_ports(command).replace("./scripts/run", run)
        if real.endswith(
            "--genesis-hash HASH"
        ):  # The reader pastes the line that `dev` has printed.
            real = re.search(re.escape(real).replace("HASH", r"\w+"), self.banner)[0]
        if is_network:
            self.execute("wait")  # For a network that has been killed.
        code, found = self.execute(
            f"sh -c 'echo $$ >.page; exec {real}'" if is_page else real, is_server
        )
        is_right = code is None if is_server else (code != 0) == expected.startswith("error:")
        if not is_right:
            raise Failed(f"$ {command}\n{found.strip()}\n-- ended with exit code {code}")
        if is_network:
            found = re.sub(r"^prover: .*\n", "", found, flags=re.M)
            self.banner = found
            self.run("export SMT_RPC=http://127.0.0.1:9100")
        if is_page:
            self.run("kill $(cat .page)")  # The reader's Ctrl-C.
            found = re.sub(r"localhost:\d+", "localhost:9200", found)
        if expected or not is_server:
            compare(command, self.with_real_ports(expected), found)


def check_excerpt(path, excerpt):
    source, wanted = (
        " ".join(text.split()) for text in ((ROOT / "sdk/examples" / path).read_text(), excerpt)
    )
    if not re.search(".*".join(map(re.escape, wanted.split("…"))), source):
        raise Failed(f"{path} does not contain:\n{excerpt}")


def run_page(terminal, page):
    if "$ tar " in page.read_text():  # The page installs the program itself.
        terminal.run(f"tar -czf {RELEASE}-x86_64-linux.tar.gz --remove-files {RELEASE}")
    elif page.name != "README.md":
        terminal.run(f'export PATH="$PWD/{RELEASE}/bin:$PATH"')
    if page.parent.name in ("apps", "operate"):
        terminal.run('export PATH="${CLIENT_PYTHON:+${CLIENT_PYTHON%/*}:}$PATH"')
    if page.parent.name == "apps":  # These chapters begin with a running network.
        terminal.run("smt-node dev --shards 1")
    for language, text in blocks(page):
        if language == "sh" and text.startswith("$ "):
            for step in re.split(r"^\$ ", text, flags=re.M)[1:]:
                command, expected = re.split(r"(?<!\\)\n", step, maxsplit=1)
                terminal.run(re.sub(r"\s+# .*", "", command), expected)
        elif excerpt := re.fullmatch(r"(?://|#) from (\S+)\n(.*)", text, re.S):
            check_excerpt(*excerpt.groups())
        elif language == "rust" and text.startswith("// "):
            name, _, source = text[3:].partition("\n")
            terminal.write(name, source)
        elif language not in RUN_ELSEWHERE.get(page.name, ()):
            raise Failed(f"nothing runs this block:\n{text}")
    if page.name == "README.md":
        run_showcase(terminal, dict(blocks(page)))


def run_showcase(terminal, code):
    """README's program, which has to be the one that `object new` writes, and its client."""
    terminal.run("smt-node object new counter", "…")
    if not (terminal.folder / "counter/src/lib.rs").read_text().startswith(code["rust"]):
        raise Failed("README's program is not that of `smt-node object new`")
    terminal.write("counter/src/lib.rs", code["rust"])
    terminal.run("smt-node object build counter", "…")
    terminal.run(
        "export ADDRESS=$(smt-node object publish counter --json | grep -o 'smtdev1[a-z0-9]*')",
        "Signing …",
    )
    terminal.run("smt-node object client $ADDRESS --language python --out client", "…")
    terminal.write(
        "client/main.py",
        "import os\naddress = os.environ['ADDRESS']\n" + terminal.with_real_ports(code["python"]),
    )
    terminal.run(
        '"${CLIENT_PYTHON:-python3}" client/main.py',
        "\n".join(re.findall(r"# prints (.*)", code["python"])),
    )


def main():
    if {"-h", "--help"} & {*sys.argv}:
        print(__doc__)
        return 0
    exit_on_signals()
    book = [
        ROOT / "README.md",
        *sorted(ROOT.glob("docs/start/*.md")),
        *sorted(ROOT.glob("docs/apps/*.md")),
    ]
    book += [
        ROOT / "docs/build/assets.md",
        ROOT / "docs/build/gas.md",
        ROOT / "docs/operate/archive.md",
    ]
    pages = [Path(name) for name in sys.argv[1:]] or [
        page for page in book if page.name != "first-proof.md"
    ]
    failed = 0
    for page in pages:
        started, verdict = time.monotonic(), "ok"
        with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder:
            terminal = Terminal(program(), Path(folder))
            try:
                run_page(terminal, page)
            except Failed as failure:
                print(failure)
                failed, verdict = failed + 1, "FAILED"
            finally:
                terminal.close()
        print(f"test {page.name} ... {verdict} ({time.monotonic() - started:.0f} s)", flush=True)
    print(
        f"test result: {'FAILED' if failed else 'ok'}. {len(pages) - failed} passed; {failed} failed;"
    )
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
