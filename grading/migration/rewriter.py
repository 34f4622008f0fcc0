"""Changes the files of a directory so that a kill at any point loses nothing.

    DIR/before-migration/PATH   what DIR/PATH contained; PATH.2 and so on if it was
                                changed more than once
    DIR/.migration.json         the new contents of files that must change together,
                                until all of them are written
"""
import itertools
import json
import os
import stat
from collections.abc import Mapping
from pathlib import Path

from grading.support.errors import Fatal
from grading.support.storage import read_json, write_whole

BACKUP = "before-migration"
UNFINISHED = ".migration.json"
ENCODING = "latin-1"  # in UNFINISHED; it has a character for each byte


class Rewriter:
    """Rewrites files of one directory. The caller holds the lock for writing."""

    def __init__(self, directory: str, refusal: str = "") -> None:
        """refusal: why nothing may be changed, with the remedy; or ""."""
        self.directory = directory
        self.refusal = refusal
        self.backup = Path(directory, BACKUP)
        self.has_changed = False

    def read(self, name: str) -> bytes:
        """Returns a file's content, which is empty if the file is missing."""
        path = Path(self.directory, name)
        return path.read_bytes() if path.exists() else b""

    def original(self, name: str) -> bytes:
        """Returns what a file contained before any step changed it."""
        return self.read(f"{BACKUP}/{name}") or self.read(name)

    def replace(self, contents: Mapping[str, bytes | None]) -> None:
        """Changes all of these files, or none. None removes a file."""
        if self.refusal:
            raise Fatal(
                f"{self.directory}/{min(contents)} has the format of an earlier "
                f"version, and {self.refusal}"
            )
        self.has_changed = True
        unfinished = Path(self.directory, UNFINISHED)
        if len(contents) > 1:
            texts = {
                name: None if data is None else data.decode(ENCODING)
                for name, data in contents.items()
            }
            write_whole(str(unfinished), json.dumps(texts).encode())
        for name, data in contents.items():
            self._replace_one(name, data)
        unfinished.unlink(missing_ok=True)

    def keep_copies(self, *names: str) -> None:
        """Backs up files that a later command may replace."""
        for name in names:
            if data := self.read(name):
                self._back_up(name, data)

    def finish(self) -> None:
        """Completes the change that a killed command has begun, if there is one."""
        if texts := read_json(f"{self.directory}/{UNFINISHED}"):
            self.replace(
                {
                    name: None if text is None else text.encode(ENCODING)
                    for name, text in texts.items()
                }
            )

    def _replace_one(self, name: str, data: bytes | None) -> None:
        path = Path(self.directory, name)
        if not path.exists():
            if data is not None:
                write_whole(str(path), data)
            return
        old = path.read_bytes()
        if old == data:
            return
        self._back_up(name, old)
        if data is None:
            path.unlink()
            return
        mode = stat.S_IMODE(path.stat().st_mode)
        write_whole(str(path.resolve()), data, mode)  # a symbolic link stays
        os.chmod(path, mode)  # the umask may have taken a group's right to write

    def _back_up(self, name: str, data: bytes) -> None:
        """Stores a copy, and never replaces an earlier one."""
        self.backup.mkdir(stat.S_IMODE(os.stat(self.directory).st_mode), exist_ok=True)
        numbered = (f"{name}.{number}" for number in itertools.count(2))
        for candidate in itertools.chain([name], numbered):
            path = self.backup / candidate
            if not path.exists():
                write_whole(str(path), data)
            if path.read_bytes() == data:
                return
