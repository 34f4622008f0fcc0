"""Lays out a result's file so that a command reads only as much as it needs.

The file is one JSON object. Each of its first three lines has one section of the
fields, and the bulk comes last:

    {"bytes_below": 169201, "name": "ann", ...,   the upload: who, when, which files
    "tests": [...], ...,                          the lab; the same for a whole class
    "outcomes": {...}, "brief_runs": [...], ...,  what the tests and checks have found
     "runs": [...], "code": {...}, ...}           what only the student's report shows

A file that another program has rewritten or cut off no longer fits "bytes_below". It is
then read whole, as any JSON.
"""
import json
import os
from typing import Any, NamedTuple

Row = dict[str, Any]

# The fields of the second and third lines, and of the rest. The first has all others.
OF_LAB = ("tests", "sections", "steps", "test_steps", "step_labels", "stub_steps")
OF_OUTCOMES = ("outcomes", "wrong_answers", "check_failures", "omitted")
BULK = ("runs", "code", "build_log", "notes_text")
BELOW = frozenset(OF_LAB + OF_OUTCOMES + BULK)
# What the reports on a whole class show of a run.
OF_BRIEF_RUN = "test part attempt verdict finding message again rank".split()
SIZE = "bytes_below"
START = f'{{"{SIZE}": '.encode()
LINE_END = b",\n"
BUFFER_BYTES = 1 << 15  # usually holds the first two lines


class Head(NamedTuple):
    """The first three lines of a file. Only the first is parsed."""

    upload: Row
    lab: bytes
    outcomes: bytes  # empty if it was not asked for


def brief_values(run: Row) -> list[str]:
    """Returns a run's values for OF_BRIEF_RUN, with the first line of its message."""
    brief = run | {"message": run.get("message", "").partition("\n")[0]}
    return [brief.get(field, "") for field in OF_BRIEF_RUN]


def line_of(fields: Row) -> bytes:
    return json.dumps(fields)[1:-1].encode() + LINE_END


def parse(line: bytes) -> Row:
    """Is the inverse of line_of()."""
    fields: Row = json.loads(b"{" + line.removesuffix(LINE_END) + b"}")
    return fields


def head_of(row: Row) -> Head:
    """Returns the head for all the fields of a result."""
    outcomes = {name: row[name] for name in OF_OUTCOMES if name in row}
    outcomes["brief_runs"] = [brief_values(run) for run in row.get("runs", ())]
    return Head(
        {name: value for name, value in row.items() if name not in BELOW},
        line_of({name: row[name] for name in OF_LAB if name in row}),
        line_of(outcomes),
    )


def encode(row: Row) -> bytes:
    """Returns the file for all the fields of a result."""
    head = head_of(row)
    bulk = json.dumps({name: row[name] for name in BULK}, indent=1).encode()
    below = head.lab + head.outcomes + bulk.removeprefix(b"{\n")
    return b"{" + line_of({SIZE: len(below), **head.upload}) + below


def read_head(path: str, with_outcomes: bool) -> Head | None:
    """Returns None unless the file is as encode() has written it."""
    with open(path, "rb", BUFFER_BYTES) as file:
        first = file.readline()
        if not (first.startswith(START) and first.endswith(LINE_END)):
            return None
        try:
            upload = parse(first[1:])
        except ValueError:
            return None
        if upload.pop(SIZE) != os.fstat(file.fileno()).st_size - len(first):
            return None
        return Head(upload, file.readline(), file.readline() if with_outcomes else b"")
