"""Podman with a store of its own, and images that need no registry, for deployments.py and
release_check.py.

scripts/release saves the image of an unpacked archive with:

  python3 -m system.containers WORK PREFIX VERSION COMMIT FILE
"""

import os
import re
import subprocess
import sys
import time
from pathlib import Path

from . import launcher
from .launcher import ROOT, Failed, attempt, run

DEPLOY = ROOT / "node/deploy"
# Debian 12, the oldest system that a release runs on.
DEBIAN = "bookworm"
BASE = "localhost/base"
TOOLS = "podman runc catatonit iptables mmdebstrap /usr/lib/podman/netavark:netavark /usr/lib/podman/aardvark-dns:aardvark-dns"
# Seconds that anything may take on a busy machine.
PATIENCE = 300
# A range that Podman does not hand out by default.
SUBNETS = "10.78.0.0/16"


def say(text):
    print(f"{time.strftime('%H:%M:%S')} {text}", file=sys.stderr, flush=True)


def check(holds, complaint):
    if not holds:
        raise Failed(complaint)


def until(what, condition):
    """Returns the first true value of `condition`, which may fail meanwhile."""
    return launcher.until(what, condition, 1, PATIENCE, despite=(Failed, OSError))


def only(folder, pattern):
    found = list(folder.glob(pattern))
    check(len(found) == 1, f"{folder} should have one file {pattern}, but has {len(found)}")
    return found[0]


def set_up_podman(work, debian=DEBIAN):
    """Installs Podman if need be, removes the containers of an earlier run, and makes BASE a bare
    system of this release of Debian."""
    check(os.geteuid() == 0, "this needs root")
    installed = subprocess.run(
        ["bash", "-c", f"source scripts/lib/common.sh; need_tools {TOOLS}"], cwd=ROOT
    )
    check(installed.returncode == 0, "Podman could not be installed")
    work.mkdir(parents=True, exist_ok=True)
    configure_podman(work)
    clear_podman()
    if not has_image(image := f"localhost/debian:{debian}"):
        say("making a base image with mmdebstrap, once")
        # It copies these two files from this machine.
        run(
            "mmdebstrap",
            "--variant=apt",
            '--customize-hook=rm -f "$1/etc/hostname" "$1/etc/resolv.conf"',
            debian,
            work / "base.tar",
        )
        run("podman", "import", work / "base.tar", image)
        (work / "base.tar").unlink()
    run("podman", "tag", image, BASE)


def configure_podman(work):
    (work / "storage.conf").write_text(
        f'[storage]\ndriver = "overlay"\ngraphroot = "{work}/images"\nrunroot = "{work}/running"\n'
    )
    (work / "containers.conf").write_text(
        # Podman's default limits are above what a sandbox may grant.
        '[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\nlog_driver = "k8s-file"\n'
        f'[engine]\nruntime = "runc"\ncgroup_manager = "cgroupfs"\nevents_logger = "file"\ntmp_dir = "{work}/engine"\nlock_type = "file"\n'
        f'[network]\nnetwork_backend = "netavark"\nnetwork_config_dir = "{work}/networks"\n'
        f'default_subnet_pools = [{{base = "{SUBNETS}", size = 24}}]\n'
    )
    os.environ.update(
        CONTAINERS_CONF=f"{work}/containers.conf", CONTAINERS_STORAGE_CONF=f"{work}/storage.conf"
    )


def clear_podman():
    run("podman", "pod", "rm", "--all", "--force", "--time", 0)
    run("podman", "rm", "--all", "--force", "--time", 0)
    run("podman", "volume", "rm", "--all", "--force")
    run("podman", "network", "prune", "--force")
    for secret in run("podman", "secret", "ls", "--format", "{{.ID}}").split():
        run("podman", "secret", "rm", secret)


def has_image(name):
    return attempt("podman", "image", "exists", name).returncode == 0


def build(name, *arguments, **options):
    say(f"building {name}")
    run(
        "podman",
        "build",
        "--format",
        "docker",
        "--network",
        "host",
        "--pull-never",
        "--layers",
        "-t",
        name,
        *arguments,
        **options,
    )


def build_image(prefix, name, *arguments):
    """Builds the Dockerfile with the installation in `prefix`."""
    given = ["--build-arg", f"BASE={BASE}", "--build-context", f"program={prefix}"]
    build(name, "-f", DEPLOY / "Dockerfile", *given, *arguments, DEPLOY)


def build_stand_in(name, packages, rest):
    """An image of Debian's packages."""
    install = f"RUN apt-get update && apt-get install -y --no-install-recommends {packages}"
    build(name, "-f", "-", DEPLOY, input=f"FROM {BASE}\n{install}\n{rest}\n")


def load_image(files):
    """Loads the image among the files of a release, and returns its name."""
    # The Podman of Debian 12 fails to decompress gzip itself.
    loaded = run("sh", "-c", 'gunzip <"$0" | podman load', only(files, "*-image.tar.gz"))
    return re.search(r"Loaded image.*?: ([^\s,]+)", loaded)[1]


def save_image(work, prefix, version, commit, file):
    set_up_podman(Path(work).resolve())
    # The full form of the name `smt-node`. Podman would make that `localhost/smt-node`, which
    # Docker does not find by the short name.
    names = [f"docker.io/library/smt-node:{tag}" for tag in (version, "latest")]
    labels = {"version": version, "revision": commit, "licenses": "MIT OR Apache-2.0"}
    build_image(
        prefix,
        names[0],
        "-t",
        names[1],
        *(f"--label=org.opencontainers.image.{key}={value}" for key, value in labels.items()),
    )
    Path(file).unlink(missing_ok=True)
    run("podman", "save", "--output", file, *names)
    # Whatever tries the image has to load it from the file.
    run("podman", "rmi", *names)


if __name__ == "__main__":
    if len(sys.argv) != 6:
        sys.exit(__doc__)
    try:
        save_image(*sys.argv[1:])
    except Failed as error:
        sys.exit(f"error: {error}")
