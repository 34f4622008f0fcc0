"""Writes generated files among people's own, and keeps those that a person has edited.

    DIR/.generated.json        the checksums of what was written, by path
    DIR/edited/1-NAME          a file that was edited after it was written

generated.py does the same for a directory that has only generated files. The caller
holds a lock.
"""
import contextlib
import hashlib
import itertools
import json
from collections.abc import Iterable, Mapping
from pathlib import Path

from grading.support import terminal
from grading.support.storage import read_json, write_changed

LIST = ".generated.json"
KEPT = "edited"


def checksum(data: bytes) -> str:
    """Ignores the line ends, which git may convert."""
    return hashlib.sha256(data.replace(b"\r\n", b"\n")).hexdigest()[:16]


def read_list(directory: str) -> dict[str, list[str]]:
    """Returns {} if the list is missing or damaged."""
    with contextlib.suppress(ValueError, TypeError, AttributeError):
        stored = read_json(f"{directory}/{LIST}") or {}
        return {name: list(checksums) for name, checksums in stored.items()}
    return {}


def write_list(directory: str, written: dict[str, list[str]]) -> None:
    write_changed(f"{directory}/{LIST}", json.dumps(written, sort_keys=True).encode())


def move_edited(directory: str, names: Iterable[str] | None = None) -> None:
    """Moves the edited ones among these files out of the way; by default, among all."""
    written = read_list(directory)
    for name in sorted(written if names is None else written.keys() & names):
        path = Path(directory, name)
        if not path.is_file() or checksum(path.read_bytes()) in written[name]:
            continue
        places = (Path(directory, KEPT, f"{n}-{path.name}") for n in itertools.count(1))
        place = next(place for place in places if not place.exists())
        place.parent.mkdir(exist_ok=True)
        path.rename(place)
        terminal.say(f"{path} is generated, but was edited: your copy is now {place}")


def kept_files(directory: str) -> list[Path]:
    """Returns the edited files that have not been deleted yet."""
    return sorted(Path(directory, KEPT).glob("[0-9]*-*"))


def write(directory: str, files: Mapping[str, bytes]) -> None:
    """Writes these files. Even after a kill, none of them looks edited."""
    move_edited(directory, files)
    old = read_list(directory)
    new = {name: [checksum(data)] for name, data in files.items()}
    both = {name: sorted({*old[name], *new[name]}) for name in old.keys() & new.keys()}
    write_list(directory, old | both)
    for name, data in files.items():
        write_changed(f"{directory}/{name}", data)
    write_list(directory, old | new)
