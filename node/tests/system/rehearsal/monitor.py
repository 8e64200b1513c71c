"""Takes a sample of each node every second."""

import contextlib
import json
import os

from .actor import Actor

METRICS = {
    "cuts": "smt_epoch",
    "operations": "smt_log_position",
    "payments": 'smt_payments_total{stage="final"}',
    "memory": "process_resident_memory_bytes",
    "cpu": "process_cpu_seconds_total",
    "convictions": "smt_convictions",
    "fuel": 'smt_budget_used_total{of="fuel"}',
    "bytes": 'smt_budget_used_total{of="bytes"}',
}
#: The sizes of the caches are not judged, but they explain the memory in the files of samples.
CACHES = "smt_cache_bytes{"


class Monitor(Actor):
    pause_seconds = 1

    def __init__(self, node, clock):
        super().__init__(node.name)
        self._node, self._clock, self.samples = node, clock, []

    def step(self):
        """A sample lacks what the node has not reported: a busy one leaves out the values of its
        core."""
        node, process = self._node, self._node.process
        if not (process and (metrics := node.metrics())):
            return
        sample = {"at": round(self._clock(), 2), "process": process.pid}
        sample |= {name: metrics[metric] for name, metric in METRICS.items() if metric in metrics}
        sample |= {name: value for name, value in metrics.items() if name.startswith(CACHES)}
        if len(self.samples) % 5 == 0:
            # These two cost most, and the users' clients share this process.
            sample["disk"] = _disk_bytes(node.machine.home / node.state)
            if cut := node.call("smt_getGlobalCut"):
                sample["money"] = int(cut["supply"]) + int(cut["in_flight"]) - int(cut["early"])
        self.samples.append(sample)
        with open(node.machine.home / f"{node.name}.jsonl", "a") as file:
            print(json.dumps(sample), file=file)


def _disk_bytes(state):
    blocks = 0
    for folder, _, files in os.walk(state):
        for file in files:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.stat(f"{folder}/{file}").st_blocks
    return 512 * blocks
