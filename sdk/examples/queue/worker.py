"""Runs the jobs of a queue. Start as many workers as you like, and kill them at any time."""

import hashlib
import logging
from concurrent.futures import ThreadPoolExecutor, wait

from session import SmtError, connect, parser


def work(payload: bytes) -> bytes:
    """Your code goes here. It can run more than once for one job, so make its side effects
    idempotent."""
    if not payload:
        raise ValueError("the payload is empty")
    return hashlib.sha256(payload).hexdigest().encode()


def run(queue, lease, lease_ms):
    """Works in another thread, and extends the lease for as long as that takes."""
    with ThreadPoolExecutor(1) as thread:
        task = thread.submit(work, lease.payload)
        while wait([task], timeout=lease_ms / 3000).not_done:
            queue.extend(lease.job, lease.token, lease_ms)
    if error := task.exception():
        queue.fail(lease.job, lease.token, repr(error)[:200])
        print(f"job {lease.job} failed: {error}", flush=True)
    else:
        queue.complete(lease.job, lease.token, task.result())
        print(f"job {lease.job} done", flush=True)


def serve(queue, lease_ms):
    while True:
        try:
            while lease := queue.take(lease_ms):
                run(queue, lease, lease_ms)
        except SmtError as error:
            # After these the job is due again, or another worker has it.
            if not error.retryable and error.kind not in (
                "lease_lost",
                "too_long",
                "outcome_unknown",
                "operation_expired",
            ):
                raise
            logging.warning(error)
        with queue.lag().watch(failed=logging.warning) as lags:
            next(lag for lag in lags if lag is not None)


def main():
    arguments = parser(__doc__)
    arguments.add_argument(
        "--lease-ms", type=int, default=10_000, help="how long the job of a dead worker waits"
    )
    options = arguments.parse_args()
    with connect(options) as queue:
        serve(queue, options.lease_ms)


if __name__ == "__main__":
    main()
