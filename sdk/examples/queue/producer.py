"""Submits each file as a job, and prints the results."""

import logging
from collections import deque
from pathlib import Path

from session import SmtError, StageDead, StageDone, connect, parser

#: The queue forgets old results, so collect them before running further ahead than this.
AHEAD_MAX = 1000


def submit(queue, payload: bytes) -> int:
    """Waits while the queue is full."""
    while True:
        try:
            return queue.submit(payload, 0)
        except SmtError as error:
            if error.kind != "full":
                raise
        with queue.has_room().watch(failed=logging.warning) as answers:
            any(answers)


def outcome(queue, job_id: int) -> str:
    with queue.job(job_id).watch() as versions:
        while True:
            match next(versions).stage:
                case StageDone(result):
                    return result.decode()
                case StageDead(error):
                    return f"dead: {error}"


def main():
    arguments = parser(__doc__)
    arguments.add_argument("files", nargs="+", type=Path)
    options = arguments.parse_args()
    files, submitted = deque(options.files), deque()
    with connect(options) as queue:
        while files or submitted:
            if files and len(submitted) < AHEAD_MAX:
                file = files.popleft()
                submitted.append((file, submit(queue, file.read_bytes())))
            else:
                file, job_id = submitted.popleft()
                print(f"{outcome(queue, job_id)}  {file}", flush=True)


if __name__ == "__main__":
    main()
