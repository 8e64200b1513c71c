"""Networks of processes under faults. A test founds a `Network`, starts its `Node`s, and causes
faults through their methods:

    with Network() as net:
        net.found(shards=1, replicas=3, epoch_ms=200)
        net.introduce()
        net.heal()
        net.wait_until_ready()
        net["root-0"].kill()

Leaving the block ends all processes. After a failure, the folder with their logs is kept.
"""

from .load import Load
from .machine import Machine
from .network import BALANCE, PREFIX, Network, shard_index
from .node import Node

__all__ = ["BALANCE", "PREFIX", "Load", "Machine", "Network", "Node", "shard_index"]
