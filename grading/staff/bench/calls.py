"""Runs the untimed and the timed commands of `make bench-commands`."""
import time

from grading.staff.ci import process
from grading.support import suites

LOG = "build/waits.log"  # the output of the latest command
LIMIT_S = 3600


class Failed(Exception):
    """A measurement could not be made."""


def failure(command: str, tree: str, what: str = "failed") -> Failed:
    return Failed(
        f"`{command}` {what} in {tree}/; {LOG} ends with:\n"
        + (suites.tail(LOG) or "nothing (is the disk full?)")
    )


def call(tree: str, command: str) -> None:
    deadline = process.Deadline(time.monotonic() + LIMIT_S)
    if process.follow(["sh", "-c", command], LOG, False, tree, deadline).status != 0:
        raise failure(command, tree)
