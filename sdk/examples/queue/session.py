"""The options that the worker and the producer share."""

import argparse
import contextlib
import os
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).parent / "generated"))

from queue_client import Queue, StageDead, StageDone
from smt_client import Connection, Key, SmtError

__all__ = ["SmtError", "StageDead", "StageDone", "connect", "parser"]


def parser(description):
    options = argparse.ArgumentParser(
        description=description,
        epilog="QUEUE_KEY holds the secret key, if the queue is restricted.",
    )
    options.add_argument("queue", help="the address of the queue")
    options.add_argument(
        "--rpc",
        default=os.environ.get("SMT_RPC", "ws://127.0.0.1:9100"),
        help="endpoints, separated by commas",
    )
    options.add_argument(
        "--genesis", help="the network's genesis hash; a development network needs none"
    )
    return options


@contextlib.contextmanager
def connect(options):
    key = Key(os.environ["QUEUE_KEY"]) if "QUEUE_KEY" in os.environ else Key.make()
    try:
        with Connection(options.rpc.split(","), genesis=options.genesis) as connection:
            yield Queue(connection, options.queue, key)
    except (SmtError, OSError) as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
