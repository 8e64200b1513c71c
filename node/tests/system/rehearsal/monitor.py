"""Watches the nodes' memory and the money of the global cut."""

from .actor import Actor


class Monitor(Actor):
    pause_seconds = 5

    def __init__(self, net):
        super().__init__("monitor")
        self._net, self._memory, self._money = net, [], []

    def step(self):
        """Leaves out the nodes that do not answer."""
        for node in self._net.running():
            if memory := node.metrics().get("process_resident_memory_bytes"):
                self._memory.append(int(memory))
            if cut := node.call("smt_getGlobalCut"):
                self._money.append(int(cut["supply"]) + int(cut["in_flight"]) - int(cut["early"]))

    def verdicts(self):
        peak, bound, supply = max(self._memory), self._net.memory_bound, self._net.supply
        yield (
            "memory stays within the bound of the genesis",
            peak <= bound,
            f"at most {peak >> 20:,} of {bound >> 20:,} MiB",
        )
        yield (
            "every global cut holds the money of the genesis",
            set(self._money) == {supply},
            f"{self._money.count(supply):,} of {len(self._money):,} samples",
        )
