"""Finds and locks a grading directory, and keeps its options.

    options   --release, --parts and --reveal, kept for later invocations
    lock      held while grading
    .lock     held while reports are written; in a term, at its top
"""
import contextlib
import json
import os
from collections.abc import Iterator
from typing import IO

from grading.gradebook.records import earlier
from grading.gradebook.settings import term_settings
from grading.support import record
from grading.support.errors import Fatal
from grading.support.storage import read_json, write_whole
from handout.labs import TOP

DEFAULT_PARENT = os.environ.get("GRADE_OUT") or os.path.join(TOP, "build", "grade")


def default_for(lab: str, move: bool = True) -> str:
    """Returns a lab's default grading directory. With `move`, files that the first
    release left in its parent are moved into it."""
    return earlier.directory_of(lab, os.path.join(DEFAULT_PARENT, "lab" + lab), move)


def lock_for_grading(directory: str) -> IO[bytes]:
    """Takes the lock for grading, and returns the open file that holds it. Raises Fatal
    if another grader has the lock."""
    try:
        os.makedirs(directory, exist_ok=True)
        lock_file: IO[bytes] | None = record.lock(f"{directory}/lock")
    except (FileExistsError, NotADirectoryError):
        raise Fatal(f"--out {directory} is not a directory") from None
    except PermissionError as error:
        raise Fatal(
            f"{error.filename}: permission denied: name another directory with --out"
        ) from None
    if lock_file is None:
        remedy = "wait for it"
        if not term_settings.find_term(directory):
            remedy += ", or name another directory with --out"
        raise Fatal(f"another grader is using {directory}: {remedy}")
    return lock_file


locked_directories: list[str] = []  # not empty while this process is inside writing()


@contextlib.contextmanager
def lock_for_writing(directory: str) -> Iterator[None]:
    """Holds the lock for rosters and reports in this term or directory.

    Calls may be nested. Any wait is short: the lock is never held while tests run.
    """
    if locked_directories:
        yield
        return
    term = term_settings.find_term(directory)
    with record.waiting_lock(f"{term.directory if term else directory}/.lock"):
        locked_directories.append(directory)
        try:
            yield
        finally:
            locked_directories.pop()


def read_options(directory: str) -> dict[str, str]:
    """Returns the options that earlier commands have stored."""
    try:
        return read_json(os.path.join(directory, "options")) or {}
    except ValueError:
        raise Fatal(
            f"{directory}/options is damaged: delete it, and pass "
            "--release, --parts and --reveal again"
        ) from None


def save_options(directory: str, **new_options: str | None) -> None:
    """Stores the given options for later commands, except those that are None."""
    stored = read_options(directory)
    updated = stored | {
        name: value for name, value in new_options.items() if value is not None
    }
    if updated != stored:
        write_whole(os.path.join(directory, "options"), json.dumps(updated).encode())
