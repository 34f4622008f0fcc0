"""Writes a zip, and copies its unchanged members from the earlier zips.

Making and compressing a class's reports takes far longer than computing its grades.
"""
import contextlib
import copy
import io
import struct
import zipfile
from collections.abc import Callable
from pathlib import Path
from typing import BinaryIO, NamedTuple

from grading.gradebook.reports.stamps import Stamps
from grading.support.storage import write_whole

# A member's header in the zip format. It ends with the sizes of its two last fields.
LOCAL_HEADER = struct.Struct("<26xHH")


class Member(NamedTuple):
    """A file for a zip."""

    checksum: str  # of the inputs of `make`; see stamps.py
    make: Callable[[], bytes]


def packed_member(file: BinaryIO, info: zipfile.ZipInfo) -> bytes:
    """Returns a member's header and compressed data, which zipfile cannot do."""
    file.seek(info.header_offset)
    header = file.read(LOCAL_HEADER.size)
    return header + file.read(sum(LOCAL_HEADER.unpack(header)) + info.compress_size)


class ZipWriter(contextlib.ExitStack):
    """Rewrites some zips of a grading directory, in a `with` block."""

    def __init__(self, stamped: Stamps, names: list[str]) -> None:
        """Opens the present zips, whose members then outlast their replacement."""
        super().__init__()
        self.stamped = stamped
        # By a member's path and checksum.
        self.earlier: dict[tuple[str, str], tuple[BinaryIO, zipfile.ZipInfo]] = {}
        for name in names:
            if checksums := stamped.parts_of(name):
                file = self.enter_context(open(stamped.path_of(name), "rb"))
                infos = zipfile.ZipFile(file).infolist()
                for key, info in zip(checksums.items(), infos, strict=True):
                    self.earlier[key] = file, info

    def write(self, name: str, members: dict[str, Member]) -> None:
        """Writes a zip of these members, by their paths. Removes the zip if there are
        none, since it has old points."""
        checksums = {path: member.checksum for path, member in members.items()}
        if not members:
            Path(self.stamped.path_of(name)).unlink(missing_ok=True)
        elif checksums != self.stamped.parts_of(name):
            write_whole(self.stamped.path_of(name), self._pack(members))
            self.stamped.record(name, checksums)

    def _pack(self, members: dict[str, Member]) -> bytes:
        packed = io.BytesIO()
        infos = {}
        for path, member in members.items():
            if earlier := self.earlier.get((path, member.checksum)):
                infos[path] = copy.copy(earlier[1])
                infos[path].header_offset = packed.tell()
                packed.write(packed_member(*earlier))
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            for path, member in members.items():
                if path not in infos:
                    archive.writestr(path, member.make())
                    infos[path] = archive.filelist[-1]
            archive.filelist = [infos[path] for path in members]
        return packed.getvalue()
