"""Finds and locks a grading directory, and stores its options.

A *grading directory* (DIR) has the results, reports and decision files of one deadline.
This module manages four of its files:

    DIR/format    the number of the directory's format; see grading/migration/
    DIR/options   --release, --parts and --reveal, which later commands reuse
    DIR/lock      held while tests run, so that only one grader uses the directory
    DIR/.lock     held while journals and reports are written; the deadlines of a
                  term share one such file, in the term's directory
"""
import contextlib
import json
import os
from collections.abc import Iterator
from pathlib import Path
from typing import IO

from grading.gradebook.settings import term_settings
from grading.support import private, record
from grading.support.errors import Fatal
from grading.support.storage import read_json, write_changed, write_whole
from handout.labs import TOP

FORMAT = 2
DEFAULT_PARENT = os.environ.get("GRADE_OUT") or private.default_parent(TOP)

# The directory for which this process is inside lock_for_writing(), if any.
locked_directories: list[str] = []


def default_for(lab: str) -> str:
    """Returns a lab's default grading directory, such as grades/lab2."""
    return os.path.join(DEFAULT_PARENT, "lab" + lab)


def format_of(directory: str) -> int:
    """Returns the format number of a grading directory or a term, or 0 if it has none.
    Raises Fatal if this version cannot read that format."""
    path = Path(directory, "format")
    if not path.exists():
        return 0
    number = path.read_bytes().strip()
    if not number.isdigit():
        raise Fatal(f"{path} is damaged: delete it")
    if int(number) > FORMAT:
        raise Fatal(
            f"{directory} has format {int(number)}, and this version of the course "
            f"reads formats up to {FORMAT}: use the newer version that wrote it"
        )
    return int(number)


def record_format(directory: str) -> None:
    """Records that all of a directory's files have today's format."""
    write_changed(f"{directory}/format", b"%d\n" % FORMAT)


def lock_for_grading(directory: str) -> IO[bytes]:
    """Takes the lock for grading, and returns the open file that holds it. Raises Fatal
    if another grader has the lock."""
    lock_file: IO[bytes] | None = record.lock(f"{directory}/lock")
    if lock_file is None:
        remedy = "wait for it"
        if not term_settings.find_term(directory):
            remedy += ", or name another directory with --out"
        raise Fatal(f"another grader is using {directory}: {remedy}")
    return lock_file


@contextlib.contextmanager
def lock_for_writing(directory: str) -> Iterator[None]:
    """Holds the lock for writing journals, rosters and reports in a `with` block.

    Calls may be nested. Any wait is short: the lock is never held while tests run.
    """
    if locked_directories:
        yield
        return
    term = term_settings.find_term(directory)
    lock_dir = term.directory if term else directory
    with record.waiting_lock(f"{lock_dir}/.lock"):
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
