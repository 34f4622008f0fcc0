"""Gives a byte order mark to the stored rosters in UTF-16 that lack one.

Versions up to 12.0 guessed that encoding. A stored roster is named after its checksum,
so the journal changes too.
"""
import codecs
from pathlib import Path

from grading.gradebook.records import events, journal
from grading.migration.rewriter import Rewriter

# By the position of the zero in the first character.
MARKS = {0: codecs.BOM_UTF16_BE, 1: codecs.BOM_UTF16_LE}


def migrate(rewriter: Rewriter) -> None:
    stored = Path(rewriter.directory).glob(f"{journal.ROSTERS_DIR}/*.csv")
    names = [f"{journal.ROSTERS_DIR}/{path.name}" for path in stored]
    changes: dict[str, bytes | None] = {}
    text = rewriter.read(journal.FILE)
    for name in *names, events.ROSTER_COPY:
        data = rewriter.read(name)
        if data[:2].find(0) not in MARKS:
            continue
        marked = changes[name] = MARKS[data[:2].find(0)] + data
        if name != events.ROSTER_COPY:
            old, new = events.checksum(data), events.checksum(marked)
            changes |= {name: None, f"{journal.ROSTERS_DIR}/{new}.csv": marked}
            text = changes[journal.FILE] = text.replace(old.encode(), new.encode())
    if changes:
        rewriter.replace(changes)
