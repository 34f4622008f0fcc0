"""Reads a lab's last archive, and names the top directory of the next one.

tar replaces files without asking, and students unpack a corrected handout where they
have unpacked the first. So only a lab's first archive unpacks into lab1/. Each later
one has a directory of its own, such as lab1.5e0c94d7/, named after its contents.
"""
import hashlib
import tarfile
import zlib
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

CHECKSUM_DIGITS = 8


class Contents(NamedTuple):
    """What a handout's archive has."""

    top: str  # its top directory
    paths: list[str]  # of its files, below that directory
    manifest: bytes


def read(archive: Path) -> Contents | None:
    """Returns None if the archive is missing or damaged."""
    try:
        with tarfile.open(archive) as tar:
            members = {member.name.partition("/")[2]: member for member in tar}
            top = members["MANIFEST"].name.partition("/")[0]
            file = tar.extractfile(members["MANIFEST"])
            return Contents(top, list(members), file.read()) if file else None
    except (FileNotFoundError, KeyError, tarfile.TarError, EOFError, zlib.error):
        return None


def added(archive: Path, paths: Iterable[str]) -> set[str]:
    """Returns those of a new handout's paths that the last archive lacks."""
    last = read(archive)
    return set(paths) - set(last.paths if last else ())


def next_top(archive: Path, manifest: bytes, is_recorded: bool = False) -> str:
    """Returns the top directory for a handout that will be written to `archive`.

    manifest: the new handout's MANIFEST, which has the checksums of all its files.
    is_recorded: the lab is known to have had a handout, even if `archive` is missing.
    """
    name = archive.name.removesuffix(".tar.gz")
    if not (is_recorded or archive.exists()):
        return name
    last = read(archive)
    if last and last.manifest == manifest:
        return last.top
    return f"{name}.{hashlib.sha256(manifest).hexdigest()[:CHECKSUM_DIGITS]}"
