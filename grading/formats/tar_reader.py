"""Reads an untrusted tar stream, one member at a time.

Python's tarfile decodes only the fixed 512-byte headers here. Extended headers
can have any size, and the time and memory that tarfile spends on them vary with
its version, so this module reads them itself: POSIX's pax records, and GNU's long
names and sparse files (the GNU tar manual, "Tar Internals").
"""
import dataclasses
import math
import tarfile
from collections.abc import Iterator
from tarfile import BLOCKSIZE, ReadError
from typing import IO, Callable

HEADER_BYTES_MAX = 16 << 20  # of one extended header
ALL_HEADER_BYTES_MAX = 32 << 20  # of all extended headers in an archive
HEADERS_MAX = 8  # extended headers in front of one member
CHUNK_BYTES = 1 << 16

PAX = (tarfile.XHDTYPE, tarfile.SOLARIS_XHDTYPE)
EXTENDED = (*PAX, tarfile.XGLTYPE, tarfile.GNUTYPE_LONGNAME, tarfile.GNUTYPE_LONGLINK)
# The pax records that matter, and our names for them.
RECORDS = {
    b"path": "name",
    b"size": "stored",
    b"mtime": "date",
    b"GNU.sparse.name": "sparse name",
    b"GNU.sparse.size": "sparse size",
    b"GNU.sparse.realsize": "sparse size",
    b"GNU.sparse.major": "sparse format",
}
# Offsets in the headers of GNU's own sparse format.
MORE_MAP, REAL_SIZE, MORE_MAP_AGAIN = 482, slice(483, 495), 504


@dataclasses.dataclass
class Member:
    name: str
    size: int  # when unpacked
    date: float  # seconds since 1970
    mode: int
    is_file: bool
    is_directory: bool
    has_holes: bool = False  # a sparse file, whose contents cannot be read


def pax_records(data: bytes) -> dict[str, bytes]:
    """Parses records of the form "LENGTH KEY=VALUE\\n", up to any padding."""
    records, at = {}, 0
    while at < len(data) and data[at] != 0:
        space = data.index(b" ", at, at + 20)
        end = at + int(data[at:space])
        if not space < end <= len(data) or data[end - 1] != ord("\n"):
            raise ReadError("an invalid pax record")
        key, value = data[space + 1 : end - 1].split(b"=", 1)
        if key in RECORDS:
            records[RECORDS[key]] = value
        at = end
    return records


def size_in(field: bytes) -> int:
    """Parses a header's number: octal, or binary after a first byte of 128."""
    if field[0] == 0x80:
        return int.from_bytes(field[1:], "big")
    return int(field.strip(b" \0") or b"0", 8)


class Reader:
    """Yields a stream's members. Raises ReadError if the stream is malformed or
    truncated. spend: is told each number of bytes before they are read or
    skipped, and may raise an exception to refuse them."""

    def __init__(self, raw: IO[bytes], spend: Callable[[int], None]) -> None:
        self._raw, self._spend = raw, spend
        self._header_bytes = 0
        self._global: dict[str, bytes] = {}  # records for all later members
        self._unread = self._padding = 0  # of the current member

    def __iter__(self) -> Iterator[Member]:
        while True:  # ends: at the end mark, or with an error
            try:
                member = self._next()
            except (ValueError, tarfile.HeaderError) as error:
                raise ReadError(f"an invalid header: {error}"[:100]) from None
            if member is None:
                return
            yield member
            self._spend(self._unread + self._padding)
            for _ in self._chunks(self._unread + self._padding):
                pass

    def contents(self) -> Iterator[bytes]:
        """Yields the current member's data. Call it at most once, and read all."""
        size, self._unread = self._unread, 0
        self._spend(size)
        return self._chunks(size)

    def _chunks(self, size: int) -> Iterator[bytes]:
        while size > 0:
            chunk = self._raw.read(min(size, CHUNK_BYTES))
            if not chunk:
                raise ReadError("it is truncated")
            size -= len(chunk)
            yield chunk

    def _read(self, size: int) -> bytes:
        self._spend(size)
        return b"".join(self._chunks(size))

    def _next(self) -> Member | None:
        records: dict[str, bytes] = {}
        for _ in range(HEADERS_MAX + 1):
            block = self._read(BLOCKSIZE)
            if block == bytes(BLOCKSIZE) and not records:
                return None
            info = tarfile.TarInfo.frombuf(block, "utf-8", "surrogateescape")
            if info.type not in EXTENDED:
                return self._member(info, block, self._global | records)
            data = self._extension(info.size)
            if info.type == tarfile.GNUTYPE_LONGNAME:
                records["name"] = data.partition(b"\0")[0]
            elif info.type == tarfile.XGLTYPE:
                self._global |= pax_records(data)
            elif info.type in PAX:
                records |= pax_records(data)
        raise ReadError("too many extended headers")

    def _extension(self, size: int) -> bytes:
        self._header_bytes += size
        if (
            not 0 <= size <= HEADER_BYTES_MAX
            or self._header_bytes > ALL_HEADER_BYTES_MAX
        ):
            raise ReadError("its extended headers are too large")
        return self._read(size + -size % BLOCKSIZE)[:size]

    def _member(
        self, info: tarfile.TarInfo, block: bytes, records: dict[str, bytes]
    ) -> Member:
        name = records.get("sparse name") or records.get("name")
        stored = int(records.get("stored") or info.size)
        date = float(records.get("date") or info.mtime)
        member = Member(
            name.decode(errors="surrogateescape") if name else info.name,
            stored,
            date if math.isfinite(date) else 0,
            info.mode,
            info.isreg(),
            info.isdir(),
        )
        has_data = info.isreg() or info.type not in tarfile.SUPPORTED_TYPES
        self._unread = stored if has_data else 0
        self._padding = -self._unread % BLOCKSIZE
        if info.type == tarfile.GNUTYPE_SPARSE:
            member.size = size_in(block[REAL_SIZE])
            has_more = block[MORE_MAP]
            while has_more:  # ends: at the limit on headers, or before
                has_more = self._extension(BLOCKSIZE)[MORE_MAP_AGAIN]
        elif "sparse size" in records:
            member.size = int(records["sparse size"])
        if min(stored, member.size) < 0:
            raise ReadError("a negative size")
        is_whole = "sparse format" not in records or self._map_is_whole(member.size)
        member.has_holes = not is_whole or self._unread != member.size
        return member

    def _map_is_whole(self, size: int) -> bool:
        """Reads the first block of the map that precedes a sparse file's data:
        a count, then offsets and sizes. Is the first piece the whole file?"""
        if self._unread < BLOCKSIZE:
            return False
        self._unread -= BLOCKSIZE
        return self._read(BLOCKSIZE).split(b"\n")[1:3] == [b"0", b"%d" % size]
