"""Runs the untimed and the timed commands of `make bench-commands`."""
from grading.staff import ci
from grading.support import suites

LOG = "build/waits.log"  # the output of the latest command


class Failed(Exception):
    """A measurement could not be made."""


def failure(command: str, tree: str, what: str = "failed") -> Failed:
    return Failed(
        f"`{command}` {what} in {tree}/; {LOG} ends with:\n"
        + (suites.tail(LOG) or "nothing (is the disk full?)")
    )


def call(tree: str, command: str) -> None:
    # When timeout(1) is terminated, it ends the whole process group.
    words = ["timeout", "-k", "10", "1h", "sh", "-c", command]
    if ci.follow(words, LOG, False, tree) != 0:
        raise failure(command, tree)
