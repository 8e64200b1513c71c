"""Sends the readings of a device to a sensor log: one whole number in each line of standard input.

    smt-node object client OBJECT --language python
    pip install -r smt_client/requirements.txt
    thermometer | python3 device.py device.db OBJECT ws://127.0.0.1:9100

The database holds the device's key, and each reading until the log has it. So readings outlast a
lost network and a loss of power.
"""

import os
import sqlite3
import sys
import threading
import time

from sensors_client import Reading, Sensors
from smt_client import Connection, Key, SmtError


def measure(path):
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    for line in sys.stdin:
        try:
            db.execute(
                "INSERT INTO readings (time, value) VALUES (?, ?)",
                (time.time_ns() // 10**6, int(line)),
            )
        except (ValueError, OverflowError):
            print(f"{line.strip()!r} is no whole number of 64 bits", file=sys.stderr)


def main(path, address, *endpoints):
    os.umask(0o077)
    db = sqlite3.connect(path, timeout=60, isolation_level=None)
    # AUTOINCREMENT never gives a number twice, even after its row is gone.
    db.execute(
        "CREATE TABLE IF NOT EXISTS readings (number INTEGER PRIMARY KEY AUTOINCREMENT, time, value)"
    )
    db.execute("CREATE TABLE IF NOT EXISTS device AS SELECT ? AS secret", (Key.make().export(),))
    key = Key(*db.execute("SELECT secret FROM device").fetchone())
    device = key.address(address.rpartition("1")[0])
    print(
        f"The owner admits this device with: smt-node object call {address} admit {device} true",
        flush=True,
    )

    measuring = threading.Thread(target=measure, args=[path], daemon=True)
    measuring.start()
    with Connection(list(endpoints)) as connection:
        log = Sensors(connection, address, key)
        while True:
            more_come = measuring.is_alive()
            batch = [
                Reading(*row)
                for row in db.execute("SELECT * FROM readings ORDER BY number LIMIT 100")
            ]
            if not batch:
                if not more_come:
                    return
                time.sleep(0.2)
                continue
            try:
                log.record(batch)
                db.execute("DELETE FROM readings WHERE number <= ?", (batch[-1].number,))
            except SmtError as error:
                print(f"The readings wait: {error}", file=sys.stderr)
                time.sleep(5)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]) if len(sys.argv) > 3 else __doc__)
