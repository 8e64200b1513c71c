"""Runs browser.mjs in a home, whose folder `chromium` is the browser's profile."""

import json
import shutil

from .home import HERE

#: The folders in which Chromium keeps what pages store.
STORAGE = ["Local Storage", "IndexedDB"]


def run(home, mode, clock_offset_seconds=0):
    """Serves the pages that this smt-node writes, and returns what the script prints."""
    facts, endpoint = home.facts, home.url("0-1")
    home.run(f"explorer pages/explorer --endpoint {endpoint}")
    home.run(
        f"explorer pages/wallet --wallet --endpoint {endpoint} --genesis-hash {facts['genesis']}"
    )
    job = {
        "endpoint": endpoint,
        "phrase": (home / "carol.phrase").read_text().strip(),
        "offsetMs": clock_offset_seconds * 1000,
        **{name: facts.get(name) for name in ["genesis", "carol", "far", "kiosk", "token"]},
        "kept": facts.get("browser"),
    }
    script = ["env", "-u", "LD_PRELOAD", "node", HERE / "browser.mjs", mode, json.dumps(job)]
    return json.loads(home.execute(script, timeout=600))


def keep_only_storage(home):
    (home / "chromium").rename(home / "whole")
    for name in STORAGE:
        shutil.copytree(home / "whole/Default" / name, home / "chromium/Default" / name)
    shutil.rmtree(home / "whole")
