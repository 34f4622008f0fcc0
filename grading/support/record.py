"""record - what scripts that run long remember: JSON lines, commits, locks.

For steps, soak, bugs/run and handout/check. A record is a file of JSON
objects, one a line, each written whole and for good before the next thing is
begun; a line that a crash has cut short is passed over.
"""
import contextlib
import datetime
import fcntl
import functools
import hashlib
import json
import os
import re
import shutil
import stat
import subprocess
import sys
from typing import Iterator, NamedTuple, Optional

from grading.support import findings

# The checkout may belong to another user than the one who works with it.
GIT = ["git", "-c", "safe.directory=*"]
NOT_SOURCES = {".git", "build", "__pycache__"}  # where there is no git to ask
# What students have handed in may lie beside the course's own folders.
OWN = re.compile(r"(common|docs|grading|handout|lab\d+-[^/]+|\.[^/]+)/|[^/]+$")


def git(*words):
    if shutil.which("git") is None:
        return "?"
    run = subprocess.run([*GIT, *words], capture_output=True, text=True, check=False)
    return run.stdout.strip() if run.returncode == 0 else "?"


def this_commit():
    """The commit, and whether the tree is exactly that."""
    commit, changes = git("rev-parse", "HEAD"), git("status", "--porcelain")
    clean = commit != "?" and changes == ""
    return commit if clean else commit + "+changes", clean


def packed_release(top: str = ".") -> str:
    """The commit that an archive of `make dist` was made from; "" elsewhere."""
    try:
        with open(os.path.join(top, "grading/release"), encoding="ascii") as file:
            return file.read().strip()
    except FileNotFoundError:
        return ""


def tracked(top: str) -> set[str]:
    """The files below `top` that git tracks or would add; none where `top` is
    not a checkout."""
    try:
        run = subprocess.run(
            [*GIT, "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
            cwd=top,
            check=False,
            capture_output=True,
            text=True,
        )
    except FileNotFoundError:  # there is no git
        return set()
    findings.unless_killed(run)
    return set(run.stdout.split("\0")) - {""} if run.returncode == 0 else set()


def walked(top: str) -> set[str]:
    found = set()
    for base, folders, files in os.walk(top):
        folders[:] = [f for f in folders if f not in NOT_SOURCES]
        below = f"{os.path.relpath(base, top)}/".removeprefix("./")
        found |= {below + name for name in files}
    return found


def sources(top: str = ".") -> list[str]:
    """The files of the course's tree at `top`, sorted: what git tracks or would
    add, or all but build/ where the tree came without git."""
    names = tracked(top)
    if "Makefile" not in names:
        names = walked(top)
    return sorted(
        n for n in names if OWN.match(n) and os.path.isfile(os.path.join(top, n))
    )


def checksum(paths, base="."):
    """One checksum of the names and contents of files."""
    total = hashlib.sha256()
    for path in paths:
        with open(os.path.join(base, path), "rb") as file:
            one = hashlib.sha256(file.read()).hexdigest()
        total.update(f"{one} {path}\n".encode())
    return total.hexdigest()[:16]


def now():
    return datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds")


def append(path, row):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "a+b") as file:
        file.seek(max(file.tell() - 1, 0))
        cut = file.read(1) not in (b"", b"\n")  # by a crash
        file.write(b"\n" * cut + json.dumps(row).encode() + b"\n")
        file.flush()
        os.fsync(file.fileno())


def rows(path):
    """The rows of a record, the oldest first."""
    if not os.path.exists(path):
        return
    with open(path, encoding="utf-8", errors="replace") as file:
        for line in file:
            try:
                row = json.loads(line)
            except ValueError:
                continue  # cut short
            if isinstance(row, dict):
                yield row


# --- what has passed on this machine -----------------------------------------

COMPILERS = ("gcc", "clang-22", "ld", "make", "protoc-c", "python3", "bwrap")
SETTINGS = re.compile(r"(LAB|GRADE|LINEAR|.*SAN)_\w+|LD_\w+|PYTHONPATH")


@functools.cache
def machine() -> str:
    """A checksum of what results depend on beside the tree: the packages, the
    compilers that are no packages, the kernel, the user, and what the
    environment says of tests."""
    packages = subprocess.run(
        ["dpkg-query", "-W"], capture_output=True, text=True, check=False
    ).stdout
    where = os.environ.get("CCACHE_PATH")  # those that ccache stands for
    programs = [
        os.path.realpath(path)
        for name in COMPILERS
        if (path := shutil.which(name, path=where))
    ]
    return hashlib.sha256(
        json.dumps(
            [
                packages,
                sys.version,
                os.uname()[2:],
                os.geteuid(),
                [
                    (path, os.stat(path).st_size, os.stat(path).st_mtime)
                    for path in programs
                ],
                sorted(
                    each for each in os.environ.items() if SETTINGS.fullmatch(each[0])
                ),
            ]
        ).encode()
    ).hexdigest()


class Pass(NamedTuple):
    ended: str  # date and time, for people
    tests: int
    seconds: float  # 0 if it was not recorded
    processor_s: float


def seconds_in(value: object) -> float:
    """Returns 0 for a missing or damaged value."""
    return value if isinstance(value, float) and 0 <= value < 1e9 else 0


class Passed:
    """What has passed, with all that it depends on, in a directory; "": none.
    One that another user owns or may write to is not used: what it says may be
    of that user's making."""

    def __init__(self, place: str):
        self.path = ""
        if place:
            os.makedirs(place, 0o700, exist_ok=True)
            about = os.stat(place)
            if about.st_uid != os.geteuid() or about.st_mode & (
                stat.S_IWGRP | stat.S_IWOTH
            ):
                raise PermissionError(f"another user may write to {place}")
            self.path = os.path.join(place, "passed.jsonl")
        self.rows = {
            row["key"]: row
            for row in rows(self.path)
            if all(isinstance(row.get(name), str) for name in ("key", "what", "ended"))
            and isinstance(row.get("tests"), int)
        }

    @staticmethod
    def key(*inputs: object) -> str:
        """Of what can be written as JSON; the machine is always an input."""
        return hashlib.sha256(json.dumps([inputs, machine()]).encode()).hexdigest()

    def find(self, key: str) -> Optional[Pass]:
        row = self.rows.get(key)
        if row is None or row.get("canceled"):
            return None
        return Pass(
            row["ended"][:16].replace("T", " "),
            row["tests"],
            seconds_in(row.get("seconds")),
            seconds_in(row.get("processor_s")),
        )

    def add(self, key: str, what: str, tests: int, **cost: float) -> None:
        """cost: seconds and processor_s."""
        if self.path:
            row = {"key": key, "what": what, "tests": tests, "ended": now()}
            append(self.path, row | cost)

    def cancel(self, key: str) -> None:
        """For what has now failed with the inputs that it once passed with."""
        if key in self.rows:
            append(self.path, self.rows[key] | {"canceled": True})


def flock(file, how: int) -> bool:
    """Locks the file. False: another process has the lock."""
    try:
        fcntl.flock(file, how)
    except BlockingIOError:
        return False
    except OSError as error:  # as on NFS without its lock daemon
        file.close()
        raise OSError(
            error.errno,
            f"cannot be locked ({error.strerror}): use "
            "a file system that supports locks",
            file.name,
        ) from None
    return True


@contextlib.contextmanager
def waiting_lock(path: str) -> Iterator[None]:
    """Waits for the lock, and has it until the end of the block."""
    with open(path, "wb") as file:
        flock(file, fcntl.LOCK_EX)
        yield


def lock(path):
    """Takes the lock until this process ends: its file, or None if another
    process has it."""
    os.makedirs(os.path.dirname(path), exist_ok=True)
    file = open(path, "wb")
    if not flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB):
        file.close()
        return None
    return file
