"""Detects a full disk, and says where it is and what to do.

A failed write does not name its file. A child process says even less, so no
failure counts as a verdict while the disk is nearly full.
"""
import contextlib
import errno
import os
import shutil
import sys
import tempfile
from collections.abc import Iterator

from grading.support.errors import Fatal

LEAST_BYTES = 64 << 20
PROBE_BYTES = 1 << 16
FULL = (errno.ENOSPC, errno.EDQUOT)
ADVICE = "free some space and run the same command again: finished work is kept"


def expect(place: str) -> None:
    """Raises Fatal if a full disk may have caused the failure just seen."""
    if shutil.disk_usage(place).free < LEAST_BYTES or is_over_quota(place):
        raise Fatal(f"{place}: the disk is full; {ADVICE}")


def is_over_quota(place: str) -> bool:
    """A user's quota, or a lack of inodes, shows only when a file is written."""
    try:
        with tempfile.TemporaryFile(dir=place, buffering=0) as file:
            file.write(bytes(PROBE_BYTES))
    except OSError as error:
        return error.errno in FULL
    return False


@contextlib.contextmanager
def writing(path: str) -> Iterator[None]:
    """Attributes an OSError without a file name to `path`."""
    try:
        yield
    except OSError as error:
        error.filename = error.filename or path
        raise


def lost_output(error: OSError) -> str:
    """Returns a message if standard output failed, else "". Discards the
    buffered output, or Python would report the error again at exit."""
    try:
        print(end="" if error.filename else "\n", flush=True)
        return ""
    except OSError as again:
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())
        return f"cannot write to standard output: {again.strerror}"


def in_words(error: OSError) -> str:
    """Formats the error. A full disk without a path is a temporary file's."""
    if isinstance(error, PermissionError) and error.filename:
        return (
            f"{error.filename}: {error.strerror}; check the owner and mode of this "
            "file and its directory"
        )
    if error.errno not in FULL:
        return f"{error.filename}: {error.strerror}" if error.filename else str(error)
    path = (
        error.filename2
        or error.filename
        or f"{tempfile.gettempdir()} (TMPDIR sets another directory)"
    )
    return f"{path}: the disk is full; {ADVICE}"
