"""Records which attempts came with each download: DIR/downloads.json.

Instructors reuse file names, so a download is identified by its set of
attempts. A withdrawn download stays in the file, so that its number is never
given to another one.
"""

import contextlib
import dataclasses
import json
import os
from collections.abc import Iterable

from grading.results.results import Seen
from grading.support.errors import Fatal
from grading.support.storage import read_json, write_whole

FILE = "downloads.json"
# The numbers of the downloads whose withdrawal has begun but not ended, by lab.
# Grades depend on this file, unlike on the other.
WITHDRAWING = "withdrawing.json"


@dataclasses.dataclass
class Download:
    """The attempts that one command was given, whether it graded them or not."""

    lab: str
    paths: list[str]  # absolute; all that it was ever read from
    labels: set[str]
    seen: Seen
    number: int = 0  # from 1, in the order of the first gradings
    is_withdrawn: bool = False

    def is_same(self, other: "Download") -> bool:
        return self.lab == other.lab and self.labels == other.labels


def load(out: str) -> list[Download]:
    """Returns the downloads of all labs in `out`."""
    path = os.path.join(out, FILE)
    try:
        stored = read_json(path) or {"downloads": []}
        return [
            Download(
                row["lab"],
                row["paths"],
                set(row["labels"]),
                Seen(*row["seen"]),
                row["number"],
                row["is_withdrawn"],
            )
            for row in stored["downloads"]
        ]
    except (ValueError, TypeError, KeyError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it; no grade depends on it"
        ) from None


def of_lab(out: str, lab: str) -> list[Download]:
    return [download for download in load(out) if download.lab == lab]


def save(out: str, downloads: Iterable[Download]) -> None:
    rows = [
        vars(download) | {"labels": sorted(download.labels)} for download in downloads
    ]
    text = json.dumps({"downloads": rows}, indent=1)
    write_whole(os.path.join(out, FILE), text.encode())


def add(out: str, new: Download) -> None:
    """Records a download that is being graded. If it was withdrawn, it counts
    again. The caller holds grading_dir.writing()."""
    downloads = load(out)
    old = next((download for download in downloads if download.is_same(new)), None)
    if old is None:
        downloads.append(dataclasses.replace(new, number=len(downloads) + 1))
    else:
        old.paths = list(dict.fromkeys(old.paths + new.paths))
        old.seen = Seen(min(*old.seen, *new.seen), max(*old.seen, *new.seen))
        old.is_withdrawn = False
    save(out, downloads)


def mark_withdrawn(out: str, withdrawn: Download) -> None:
    """The caller holds grading_dir.writing()."""
    downloads = load(out)
    for download in downloads:
        if download.is_same(withdrawn):
            download.is_withdrawn = True
    save(out, downloads)


# --- unfinished withdrawals --------------------------------------------------


def withdrawing(out: str) -> dict[str, list[int]]:
    path = os.path.join(out, WITHDRAWING)
    try:
        stored = read_json(path) or {}
        return {lab: list(map(int, numbers)) for lab, numbers in stored.items()}
    except (ValueError, TypeError, AttributeError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it, and repeat the last `withdraw`"
        ) from None


def set_withdrawing(out: str, download: Download, is_unfinished: bool) -> None:
    """The caller holds grading_dir.writing()."""
    by_lab = withdrawing(out)
    numbers = set(by_lab.pop(download.lab, ())) - {download.number}
    if is_unfinished:
        numbers.add(download.number)
    if numbers:
        by_lab[download.lab] = sorted(numbers)
    path = os.path.join(out, WITHDRAWING)
    if by_lab:
        write_whole(path, json.dumps(by_lab).encode())
        return
    with contextlib.suppress(FileNotFoundError):
        os.remove(path)
