"""Moves the record of exports from DIR/export/SYSTEM.json into the journal.

Up to version 12.0, that file had the points of each column's import files, oldest
first, and the last value that a roster had shown for each student:

    {"comments": {}, "columns": {"Lab 1": {"files": [{"901": "17.00"}],
                                           "last_listed": {"901": "12.00"}}}}

Earlier, it was an unordered list of [column title, student, value]. The first release
kept no record but the last import file.
"""
import dataclasses
import json
import os
import time
from collections.abc import Iterator
from pathlib import Path

from grading.formats import spreadsheet
from grading.gradebook.exports.grade_column import normalize_cell
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.records import events, journal
from grading.gradebook.records.events import CellRecord, JsonObject, PointsExported
from grading.migration.rewriter import Rewriter
from grading.support.errors import Fatal

UNKNOWN = "?"  # stands for a lost value
Cells = dict[str, str]  # by the student's id in the LMS


def migrate(rewriter: Rewriter) -> None:
    if not Path(rewriter.directory, "export").is_dir():
        return
    own = journal.Journal(rewriter.directory)
    changes: dict[str, bytes | None] = {}
    recorded = {event.system for event in own.all_events(PointsExported)}
    for system in sorted(IMPORT_FORMATS.keys() - recorded):
        name = f"export/{system}.json"
        for event in exports_of(rewriter, system):
            own.events.append(event)  # with the time 0, since its order decides nothing
        if rewriter.read(name):
            changes[name] = None
    if own.text().strip() != rewriter.read(journal.FILE).strip():
        changes[journal.FILE] = own.text()
    if changes:
        rewriter.replace(changes)


def exports_of(rewriter: Rewriter, system: str) -> list[PointsExported]:
    path = Path(rewriter.directory, f"export/{system}.json")
    last_file = last_file_of(rewriter.directory, system)
    try:
        stored = json.loads(path.read_bytes()) if path.exists() else []
        if isinstance(stored, list):
            stored = ordered(stored, last_file)
        return list(converted(stored, system, last_file, time_of(path, system)))
    except (ValueError, TypeError, KeyError, AttributeError):
        raise Fatal(
            f"{path} is damaged: delete it; only the points in the last import file "
            "will then count as exported"
        ) from None


def time_of(record: Path, system: str) -> float:
    """Returns when the last export ran; earlier rosters lack what was typed since."""
    files = [record, *record.parent.glob(f"{system}.csv*")]
    times = [os.path.getmtime(path) for path in files if path.exists()]
    return min(max(times, default=0), time.time())


def last_file_of(directory: str, system: str) -> dict[str, Cells]:
    """Returns the points in the last import file, by the column's title."""
    lms = IMPORT_FORMATS[system]
    for name in f"{system}.csv", f"{system}.csv.outdated":
        path = f"{directory}/export/{name}"
        try:
            table = spreadsheet.read_table(path, set(lms.id_columns))
        except (FileNotFoundError, Fatal):
            continue
        ids = table.column(*lms.id_columns)
        return {
            table.header[index]: {
                row[ids]: normalize_cell(row[index])
                for _, row in table.rows
                if row[ids]
            }
            for index, title in enumerate(table.titles)
            if (title == "grade" if lms.is_worksheet else not lms.keeps(title))
        }
    return {}


def ordered(stored: list[list[str]], last_file: dict[str, Cells]) -> JsonObject:
    """Converts the unordered list. A student's last value is known only if there is
    just one, or if the last import file has it."""
    values: dict[str, dict[str, list[str]]] = {}  # by title, and then by student
    for title, student, value in stored:
        values.setdefault(title, {}).setdefault(student, []).append(value)
    comments = values.pop("comment", {})
    last_values = {title: dict(cells) for title, cells in last_file.items()}
    for title, by_student in values.items():
        for student, exported in by_student.items():
            value = exported[0] if len(exported) == 1 else UNKNOWN
            last_values.setdefault(title, {}).setdefault(student, value)
    columns = {title: {"files": [cells]} for title, cells in last_values.items()}
    return {"comments": comments, "columns": columns}


def record_of(student: str, column: JsonObject) -> CellRecord:
    """Returns a student's record. The old files also repeat the unchanged points."""
    values = [file[student] for file in column["files"] if student in file]
    listed = column.get("last_listed", {}).get(student, "")
    # [the cell, the exported points that it was taken for], if the two differ
    shown, _ = column.get("shown", {}).get(student, (listed, listed))
    if column.get("origins", {}).get(student) == "empty" and shown == listed:
        shown = listed = ""
    if not values:  # they were forgotten when a roster showed a typed grade
        missed = column.get("missed", {}).get(student, [])
        if student not in column.get("with_points", ()):
            return CellRecord()
        return CellRecord([["", missed[0] if len(missed) == 1 else UNKNOWN]])
    points = values[-1]
    if listed == points:
        return CellRecord([["", points]], has_arrived=True, replaceable=points)
    return CellRecord([[shown, points]], file=1, replaceable=points)


def converted(
    stored: JsonObject, system: str, last_file: dict[str, Cells], when: float
) -> Iterator[PointsExported]:
    for title, column in stored["columns"].items():
        cells = {}
        students = {student for file in column["files"] for student in file}
        students.update(column.get("with_points", ()), stored["comments"])
        for student in sorted(students):
            record = record_of(student, column)
            if student not in last_file.get(title, {}) and last_file:
                record.file = 0  # no question about the last file concerns this row
            comments = stored["comments"].get(student, [])
            record.comments = [events.checksum(text.encode()) for text in comments]
            cells[student] = dataclasses.asdict(record)
        yield PointsExported(system, title, when, cells)
