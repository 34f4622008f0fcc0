"""Decides whether a grade in the roster came from an export or was typed by hand.

An export may overwrite its own earlier points, but never a grade that a person typed
into the LMS. The grader cannot see whether a file was imported. So it records the
values of each import file in DIR/export/SYSTEM.json, and compares them with each new
download of the roster. These rules give each cell of the roster an Origin:

H1. If no file has the cell's value for this student, it was typed by hand.
H2. If the last file that lists the student has the value, it was exported.
H3. If only an earlier file has the value, the origin depends on whether the later
    files were imported, which other students' cells may show.
    a. If a later file was imported, the value was typed back by hand.
    b. If no later file was imported, the value was exported. There are two
       exceptions, which count as c: a previous download lacked the value, so its file
       was outdated before the value appeared; or its file was not imported either.
    c. In all other cases, the origin is undecided.
H4. An exported value is forgotten once a roster shows that another value replaced it.

For example, the first file gives Ann 30 points, the second gives her 36, and the roster
shows 30. If Bob's cell has his new points from the second file, that file was imported,
so a person has typed Ann's 30 back in (H3a).

The cells that this module gets are already interpreted: course_systems.ImportFile has
replaced a rounded value, for example, with the exported value that it stands for.

If an export uses the same download as the last export, the origins stay as they are.
Two downloads can have the same bytes, so a fingerprint includes the file's time.
"""
import dataclasses
import enum
import hashlib
import json
import os
import typing
from pathlib import Path

from grading.formats import spreadsheet
from grading.gradebook.exports.grade_column import CANVAS_ID, normalized
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import earlier
from grading.gradebook.records.earlier import UNKNOWN
from grading.support.errors import Fatal
from grading.support.storage import write_whole

FORMAT = 2
ZERO = normalized("0")

Cells = dict[str, str]  # normalized values, by the student's key in the roster


class Origin(str, enum.Enum):
    """Where the value in a cell of the roster came from."""

    EMPTY = "empty"
    EXPORTED = "exported"
    BY_HAND = "by hand"
    UNDECIDED = "undecided"


@dataclasses.dataclass
class ColumnHistory:
    """What was exported to one column of the roster, and what its downloads showed.

    A student is identified by the key in the roster. The fields are stored as JSON
    under these names.
    """

    # The values in each import file, oldest file first, except those forgotten by H4.
    files: list[Cells] = dataclasses.field(default_factory=list)
    # Each student's last value in any roster; absent if the cell was always empty.
    last_listed: Cells = dataclasses.field(default_factory=dict)
    # The fingerprints of the download that the last export used.
    download: list[str] = dataclasses.field(default_factory=list)
    # The origins of that download's cells.
    origins: dict[str, Origin] = dataclasses.field(default_factory=dict)
    # By student: the exported values that were missing from a later download (H3b).
    missed: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By student: [the cell as the last roster showed it, the value that it stood for].
    # A student is absent if the two were equal.
    shown: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # The students who had no work at some export, which asked for a 0 in the LMS.
    without_work: list[str] = dataclasses.field(default_factory=list)
    # The students who got points in any file, even points that H4 has forgotten.
    with_points: list[str] = dataclasses.field(default_factory=list)

    def origin(self, student: str) -> Origin:
        """Returns the origin of a student's cell; BY_HAND for an unknown student."""
        return self.origins.get(student, Origin.BY_HAND)

    def last_exported(self, student: str) -> str:
        """Returns the student's value in the last file that has one, or ""."""
        for file in reversed(self.files):
            if file.get(student, UNKNOWN) != UNKNOWN:
                return file[student]
        return ""

    def has_no_other_value(self, student: str, value: str) -> bool:
        """Returns whether every recorded file that lists the student has this value."""
        return all(file.get(student, value) == value for file in self.files)

    def read_download(self, cells: Cells, fingerprint: str) -> bool:
        """Finds the origins of a roster's cells, and returns whether the download is
        new.

        If the last export used the same download, nothing changes.
        """
        if fingerprint in self.download:
            return False
        self.download = [fingerprint]
        imported = self._imported_files(cells)
        not_imported = self._files_not_imported(cells)
        self.origins = {
            student: self._origin(student, cell, imported, not_imported)
            for student, cell in cells.items()
        }
        for student, cell in cells.items():
            self._record_values_not_shown(student, cell)
            if cell:
                self._forget_replaced(student, cell)
                self.last_listed[student] = cell
        return True

    def _record_values_not_shown(self, student: str, cell: str) -> None:
        """Adds to `missed` the student's exported values that differ from the cell.

        The cell's own value is removed from `missed` if it counts as exported.
        """
        exported = {file[student] for file in self.files if student in file}
        missed_before = set(self.missed.pop(student, ()))
        # A value that H4 has forgotten since the last download is dropped here too.
        missed = (missed_before & exported) | (exported - {cell})
        if self.origins[student] is Origin.EXPORTED:
            missed.discard(cell)
        if missed:
            self.missed[student] = sorted(missed)

    def _files_with(self, student: str, value: str) -> list[int]:
        """Returns the indexes of the files that give the student this value."""
        return [
            index for index, file in enumerate(self.files) if file.get(student) == value
        ]

    def _imported_files(self, cells: Cells) -> set[int]:
        """Returns the indexes of the files that were imported since the last roster.

        The evidence is a cell that has changed to a file's value. If several files have
        that value, the oldest one counts.
        """
        imported = set()
        for student, cell in cells.items():
            sources = self._files_with(student, cell)
            if sources and cell != self.last_listed.get(student):
                imported.add(sources[0])
        return imported

    def _files_not_imported(self, cells: Cells) -> set[int]:
        """Returns the indexes of the files that were evidently not imported.

        The evidence is that a file has points for a cell that has always been empty. A
        file's 0 points are not evidence, since Moodle may skip them. A cell that once
        had a value is not evidence either: it may have been emptied or typed back by
        hand.
        """
        always_empty = [
            student
            for student, cell in cells.items()
            if not cell and student not in self.last_listed
        ]
        return {
            index
            for index, file in enumerate(self.files)
            if any(file.get(student, ZERO) != ZERO for student in always_empty)
        }

    def _origin(
        self, student: str, cell: str, imported: set[int], not_imported: set[int]
    ) -> Origin:
        """Returns where a student's cell came from, by the rules H1 to H3."""
        if not cell:
            return Origin.EMPTY
        sources = self._files_with(student, cell)
        if not sources:
            return Origin.BY_HAND  # H1
        later_files = {
            index
            for index in range(sources[-1] + 1, len(self.files))
            if student in self.files[index]
        }
        if not later_files:
            return Origin.EXPORTED  # H2
        if later_files & imported:
            return Origin.BY_HAND  # H3a
        appeared_late = cell in self.missed.get(student, ())
        if appeared_late or not_imported.issuperset(sources):
            return Origin.UNDECIDED  # the exceptions of H3b
        if not_imported.issuperset(later_files):
            return Origin.EXPORTED  # H3b
        return Origin.UNDECIDED  # H3c

    def _forget_replaced(self, student: str, cell: str) -> None:
        """Forgets the exported values that a student's cell has replaced (H4). Later
        files stay, since they may still be imported."""
        replaced = self.files
        if self.origins[student] is not Origin.BY_HAND:
            oldest_source = self._files_with(student, cell)[0]
            replaced = self.files[:oldest_source]
        for file in replaced:
            file.pop(student, None)

    def add_file(self, file: Cells) -> None:
        """Records the values of an import file that is about to be written."""
        for student, value in file.items():
            if self.origin(student) is not Origin.EMPTY:
                if value == self.last_listed.get(student):
                    # The file repeats the cell, so later exports may overwrite it.
                    self.origins[student] = Origin.EXPORTED
        self.with_points = sorted({*self.with_points, *file})
        # H4 may have emptied some files.
        self.files = [old_file for old_file in self.files if old_file]
        repeats_last_file = bool(self.files) and self.files[-1] == file
        if file and not repeats_last_file:
            self.files.append(file)


def fingerprint(class_list: RosterFile) -> str:
    """Returns a text that identifies a download by its content and its file's time."""
    content = hashlib.sha256(class_list.data).hexdigest()
    return f"{content} {class_list.event.saved_ns}"


class History:
    """The record in DIR/export/SYSTEM.json of all exports to one LMS."""

    def __init__(self, out: str, system: str, keys: tuple[str, ...]) -> None:
        """Loads the record, if there is one.

        keys: the titles of the columns that may identify a student.
        """
        self.path = f"{out}/export/{system}.json"
        self.last_file_path = f"{out}/export/{system}.csv"
        self.keys = keys
        self.columns: dict[str, ColumnHistory] = {}  # by title
        # By student: every comment that was exported, normalized.
        self.comments: dict[str, list[str]] = {}
        if not os.path.exists(self.path):
            return
        try:
            self._load(json.loads(Path(self.path).read_bytes()))
        except (ValueError, KeyError, TypeError, AttributeError):
            raise Fatal(
                f"{self.path} is damaged: delete it; only the points in "
                f"{self.last_file_path} will then count as exported"
            ) from None

    def _load(self, stored: typing.Any) -> None:
        """Sets the columns and comments from the parsed JSON, of any version."""
        stored = earlier.export_history(stored, self._cells_of_last_file)
        self.comments = stored["comments"]
        for title, fields in stored["columns"].items():
            column = ColumnHistory(**fields)
            column.origins = {
                student: Origin(origin) for student, origin in column.origins.items()
            }
            self.columns[title] = column

    def _cells_of_last_file(self, title: str) -> Cells:
        """Returns a column of the last import file; {} if there is no such column."""
        if not os.path.exists(self.last_file_path):
            return {}
        table = spreadsheet.read_table(self.last_file_path, set(self.keys))
        if title not in table.header:
            return {}
        key, column = table.column(*self.keys), table.header.index(title)
        return {row[key]: normalized(row[column]) for _, row in table.rows}

    def column(self, title: str) -> ColumnHistory:
        """Returns a column's history, starting one if necessary."""
        if not self.columns:  # the first releases stored only the import file
            self.columns[title] = ColumnHistory([self._cells_of_last_file(title)])
        # Canvas adds an id to the title of an assignment that an import created.
        created_as = CANVAS_ID.sub("", title)
        if title not in self.columns:
            self.columns[title] = self.columns.pop(created_as, ColumnHistory())
        return self.columns[title]

    def accept_comment(self, student: str, cell: str, comment: str) -> bool:
        """Returns whether a comment may replace the cell, and records it if so.

        It may if the cell is empty, or has this comment or one that was exported
        earlier. Any other text was written by a person.
        """
        in_roster, proposed = normalized(cell), normalized(comment)
        exported = self.comments.setdefault(student, [])
        if in_roster not in ("", proposed, *exported):
            return False
        if proposed not in exported:
            exported.append(proposed)
        return True

    def save(self) -> None:
        stored = {
            "format": FORMAT,
            "columns": {
                title: dataclasses.asdict(column)
                for title, column in self.columns.items()
            },
            "comments": self.comments,
        }
        write_whole(self.path, json.dumps(stored, indent=1).encode())
