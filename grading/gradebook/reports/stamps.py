"""Remembers what each generated file was made from, so that it is not made again.

DIR/stamps.json has a *stamp* for each report that is expensive to make:

    {"pages/ann.html": {"state": "...", "parts": {"page": "3fa2c1..."}}}

Each *part* of a file, such as a member of a zip, has a checksum of its inputs and of
the program. "state" tells whether the file is still the one that was written.

No grade is taken from a stamp or from a stamped part. Grades are always computed, and
are then among the inputs. Without stamps.json, everything is made again.
"""
import contextlib
import functools
import hashlib
import json
import os
import sys
from pathlib import Path

from grading.support import storage, version

FILE = "stamps.json"
# The packages whose files can change a report.
SOURCES = ("support", "formats", "results", "gradebook")
NOT_SOURCES = {"tests", "__pycache__"}


@functools.cache
def program_checksum() -> bytes:
    """Covers edits in a checkout too, which the version's number would miss."""
    digest = hashlib.sha256(sys.version.encode())
    for package in SOURCES:
        for base, directories, names in os.walk(version.TOP / "grading" / package):
            directories[:] = sorted(set(directories) - NOT_SOURCES)
            for name in sorted(names):
                with contextlib.suppress(OSError):  # such as an editor's lock
                    digest.update(Path(base, name).read_bytes())
    return digest.digest()


def checksum_of(*inputs: object) -> str:
    """The repr() of each input must show all of its content."""
    return hashlib.sha256(program_checksum() + ascii(inputs).encode()).hexdigest()[:32]


class Stamps:
    """The stamps of one grading directory. Names are relative to it. The caller holds
    the lock for writing."""

    def __init__(self, directory: str) -> None:
        self.directory = directory
        try:
            stored = storage.read_json(f"{directory}/{FILE}") or {}
            self._stamps = {
                name: {"state": stamp["state"], "parts": dict(stamp["parts"])}
                for name, stamp in stored.items()
            }
        except (ValueError, TypeError, KeyError, AttributeError):
            self._stamps = {}

    def path_of(self, name: str) -> str:
        return f"{self.directory}/{name}"

    def parts_of(self, name: str) -> dict[str, str]:
        """Returns the checksums of a file's parts; {} if it is unknown, or if anything
        else has written it since."""
        stamp = self._stamps.get(name)
        if stamp is None or stamp["state"] != storage.state_of(self.path_of(name)):
            return {}
        return dict(stamp["parts"])

    def record(self, name: str, parts: dict[str, str]) -> None:
        """Notes that a file has just been written with these parts."""
        state = storage.state_of(self.path_of(name))
        self._stamps[name] = {"state": state, "parts": parts}

    def save(self) -> None:
        """Writes the stamps of the files that still exist."""
        stamps = {
            name: stamp
            for name, stamp in self._stamps.items()
            if os.path.exists(self.path_of(name))
        }
        storage.write_changed(self.path_of(FILE), json.dumps(stamps).encode())
