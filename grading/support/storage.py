"""Writes files atomically, and reads JSON."""
import contextlib
import errno
import fcntl
import json
import os
import re
from collections.abc import Iterable
from typing import Any

from grading.support import disk_space

DRAFT = re.compile(r".+\.[0-9a-f]{12}\.tmp")  # the names of draft_of()


def draft_of(path: str) -> str:
    """The name is random, since machines of a cluster share process ids."""
    return f"{path}.{os.urandom(6).hex()}.tmp"


def open_draft(draft: str, mode: int) -> int:
    """Creates a draft, and returns a descriptor that keeps remove_drafts() away."""
    while True:  # ends: unless another command removes the draft before it is locked
        descriptor = os.open(draft, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, mode)
        with contextlib.suppress(OSError):  # then remove_drafts() gets no lock either
            fcntl.flock(descriptor, fcntl.LOCK_EX)
        if os.path.exists(draft):
            return descriptor
        os.close(descriptor)


def remove_drafts(directory: str, skipped: re.Pattern[str] | None = None) -> None:
    """Removes the drafts that killed commands have left below `directory`, except in
    subdirectories whose names match `skipped`."""
    for base, directories, names in os.walk(directory):
        if skipped:
            directories[:] = [d for d in directories if not skipped.fullmatch(d)]
        for name in filter(DRAFT.fullmatch, names):
            path = os.path.join(base, name)
            # An error means that the draft is still being written, or is finished.
            with contextlib.suppress(OSError), open(path, "r+b") as file:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                os.remove(path)


def write_whole(path: str, data: bytes | Iterable[bytes], mode: int = 0o644) -> None:
    """The file is there, whole, or not at all. Raises OSError if the path leads to a
    device, a FIFO or a socket, which the renaming would destroy."""
    if os.path.exists(path) and not (os.path.isfile(path) or os.path.isdir(path)):
        raise OSError(errno.EEXIST, "not a regular file, so it is not replaced", path)
    os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
    draft = draft_of(path)
    try:
        with disk_space.writing(path), open(open_draft(draft, mode), "wb") as file:
            file.writelines([data] if isinstance(data, bytes) else data)
            file.flush()
            os.fsync(file.fileno())
            os.rename(draft, path)
    except BaseException:
        if os.path.exists(draft):
            os.remove(draft)
        raise


def write_changed(path: str, data: bytes) -> None:
    """Leaves a file with this content alone: a newer date means that a person
    should look at it again."""
    if os.path.isfile(path):
        with open(path, "rb") as file:
            if file.read() == data:
                return
    write_whole(path, data)


def state_of(path: str) -> str:
    """Returns a text that changes whenever a file is written or replaced; "" if the
    file is missing. Unlike the time of modification, st_ctime cannot be set back."""
    try:
        status = os.stat(path)
    except FileNotFoundError:
        return ""
    return f"{status.st_ino} {status.st_size} {status.st_ctime_ns}"


def read_json(path: str) -> dict[str, Any] | None:
    try:
        with open(path, encoding="utf-8") as file:
            found: dict[str, Any] = json.load(file)
            return found
    except FileNotFoundError:
        return None
