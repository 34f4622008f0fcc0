"""Writes the file from which a course system (LMS) imports points.

The file consists of rows of the roster, with the points filled in.

Grades entered by hand are never lost. An importer may treat an empty cell as
"delete", and any other cell overwrites the stored grade. So the file has rows
only for students whose points change. If the roster has a different grade, that
grade is kept, unless export_history.py is sure that an earlier export wrote it.

Read next: import_formats.py, grade_column.py, export_history.py.
"""
import collections
import csv
import html
import io
import os

from grading.formats import people, submission_names
from grading.formats.columns import Use, titles
from grading.gradebook.exports.export_history import ZERO, History, Origin, fingerprint
from grading.gradebook.exports.feedback import comment, say
from grading.gradebook.exports.grade_column import (
    Sheet,
    grade_in,
    is_ungraded_attempt,
    normalized,
    parse_number,
    sheet_for,
)
from grading.gradebook.exports.import_formats import POSSIBLE, SYSTEMS, System
from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import changes
from grading.gradebook.reports.class_remarks import Remark
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import Score, format_number
from grading.support import terminal
from grading.support.storage import write_whole
from grading.support.text import plural

TOTAL = "total"  # a pseudo-lab for the term's total percentages
HIDDEN_CELL, EXCUSED_CELL = "N/A", "EX"  # in Canvas's gradebook

# Messages that precede a list of students.
POINTS_KEPT = (
    "these students keep the different points shown in the roster "
    "until you empty their cells"
)
UNDECIDED = (
    "an earlier export had the points shown in the roster, but the last one "
    "did not; in case they were typed back by hand, these students keep them "
    "until you empty their cells"
)
EARLIER_POINTS_STAY = (
    "these students get no points now, but the points of an earlier export stay "
    "in the LMS if they were imported, and may be wrong"
)
UNGRADED_WORK = (
    "the roster shows an attempt that is not graded here: grade a new download"
)
ZERO_REPLACED = "points replace the 0 that these students had for missing work"
TAKEN_FOR_DEDUCTION = (
    "these late students get new points; a lower grade in the roster was taken for "
    "Canvas's deduction"
)
IMPORT_IGNORED = (
    "Canvas ignores an import that equals its score after the deduction: delete "
    "these grades in Canvas, and export again with a new gradebook"
)
LOCKED = "the gradebook locks or overrides these grades, so they get no row"
FORMATTING_LOST = (
    "the import removes the formatting of the comments that were typed for these "
    "students; to keep it, delete their rows and type the points in"
)
HIDDEN = (
    "Canvas hides these grades (N/A), since the work is not assigned to the students, "
    "or is anonymous and not posted; they get no row until you empty their cells"
)
NO_WORK = "without work; give them 0 in the LMS"
EXCUSED = "excused here; excuse them in the LMS"
NO_ROW = (
    "the roster has no row for these students: pass a newer roster, or their "
    "section's, with --roster"
)


class ImportFile:
    """An import file that is being built: the rows of the students who get points, and
    remarks for the instructor about the other students."""

    def __init__(
        self, system: System, sheet: Sheet, book: Book, history: History
    ) -> None:
        assert book.people.current_roster is not None
        self.system = system
        self.sheet = sheet
        self.book = book
        self.history = history
        self.exports = history.column(sheet.title)
        self.is_new_download = True
        self.is_roster_old = False  # too old to show the last export's points
        self.listed = book.people.current_roster.rows  # by uid
        self.key_column = sheet.table.column(*system.keys)
        self.without_work = {person.uid for person in book.students_without_work}
        # By the student's key in the roster: the value that the cell stands for.
        self.values: dict[str, str] = {}
        self.rows: list[list[str]] = []
        self.unchanged = 0  # the number of students who need no row
        # By uid: the points that the LMS has after the import.
        self.points_after_import: dict[str, str] = {}
        # By message: the names of the students whom it is about.
        self.remarks: dict[str, list[str]] = collections.defaultdict(list)
        # Pairs of the lab's maximum and the column's.
        self.scales: set[tuple[float, float]] = set()

    def _key_of(self, row: list[str]) -> str:
        """Returns the key by which the LMS identifies a row's student."""
        return people.whole_number(row[self.key_column])

    def _copy_of_row(self, uid: str) -> list[str]:
        """Returns a copy of a student's row in the roster, with the key normalized."""
        row = list(self.sheet.rows[self.listed[uid].row])
        row[self.key_column] = self._key_of(row)
        return row

    def _cell(self, row: list[str]) -> str:
        """Returns the grade in a row, normalized for comparison."""
        return normalized(grade_in(row[self.sheet.column]))

    def _may_be_charged(self, grade: Grade | None) -> bool:
        """Returns whether the LMS may deduct from the student's points."""
        if not self.system.has_late_policy or self.book.rules.penalizes_lateness:
            return False
        if grade is None or not grade.attempts:
            return False
        last = grade.attempts[-1].upload.result
        return bool(last.late) and submission_names.system_of(last.path) == "Canvas"

    def _was_missing(self, grade: Grade | None, student: str) -> bool:
        """Returns whether a 0 in the student's cell may have been given for missing
        work. Canvas can enter such a 0 by itself."""
        if student in self.exports.with_points:
            return False
        if student in self.exports.without_work:
            return True
        return bool(grade and grade.attempts and grade.attempts[0].is_late)

    def _meaning_of_cell(self, grade: Grade | None, row: list[str]) -> str:
        """Returns the exported value that a student's cell stands for. An LMS may round
        exported points or deduct from them, and a 0 for missing work is like an empty
        cell."""
        student, cell = self._key_of(row), self._cell(row)
        last = self.exports.last_exported(student)
        if self.sheet.shows_rounded(row, last, cell):
            return last
        if cell == ZERO and not last and self._was_missing(grade, student):
            return ""
        previous_cell, previous_value = self.exports.shown.get(student, (None, ""))
        if cell == previous_cell:
            return previous_value
        points = parse_number(cell)
        is_lower = bool(last) and points is not None and points < float(last)
        was_empty = self.exports.origin(student) is Origin.EMPTY
        is_new = was_empty or cell != self.exports.last_listed.get(student)
        if is_lower and is_new and self._may_be_charged(grade):
            return last
        return cell

    def read_download(self, download: str) -> None:
        """Interprets the roster's cells, and lets the history find their origins.

        download: the roster's fingerprint.
        """
        reinterpreted = {}
        for uid in self.listed:
            row = self._copy_of_row(uid)
            student = self._key_of(row)
            value = self._meaning_of_cell(self.book.grades.get(uid), row)
            self.values[student] = value
            if value != self._cell(row):
                reinterpreted[student] = [self._cell(row), value]
        self.exports.shown = reinterpreted
        self.is_new_download = self.exports.read_download(self.values, download)

    def add_class(self) -> None:
        """Adds a row or remarks for each student, in the order of the roster, and
        records the result in the history."""
        for uid in sorted(self.book.grades, key=self._position):
            self._add_student(self.book.grades[uid])
        self._warn_of_teams()
        key_by_uid = {uid: self._key_of(self._copy_of_row(uid)) for uid in self.listed}
        self.exports.add_file(
            {
                key_by_uid[uid]: points
                for uid, points in self.points_after_import.items()
            }
        )
        missing = {key_by_uid[uid] for uid in self.without_work & key_by_uid.keys()}
        self.exports.without_work = sorted({*self.exports.without_work, *missing})

    def _warn_of_teams(self) -> None:
        """Warns if the LMS would copy a student's points to a teammate who has
        different points, or none."""
        if not self.system.team_warning:
            return
        for uid, points in self.points_after_import.items():
            grade = self.book.grades[uid]
            assert grade.counted is not None
            team = map(self.book.grades.get, grade.counted.attempt.members)
            team_points = [
                self.points_after_import.get(member.person.uid)
                for member in team
                if member and not member.excused
            ]
            is_sent = points != self.values[self._key_of(self._copy_of_row(uid))]
            if is_sent and any(other != points for other in team_points):
                self._remark(self.system.team_warning, grade)

    def _position(self, uid: str) -> int:
        return self.listed[uid].row if uid in self.listed else 0

    def _remark(self, message: str, grade: Grade, detail: str = "") -> None:
        """Adds the student to the list of names that follows a message."""
        name = self.book.people.display_name(grade.person)
        self.remarks[message].append(f"{name} ({detail})" if detail else name)

    def _add_student(self, grade: Grade) -> None:
        uid = grade.person.uid
        if uid not in self.listed:
            self._remark_missing_row(grade)
            return
        row = self._copy_of_row(uid)
        if not grade.score or grade.doubt or grade.excused:
            self._leave_out(grade, row)
        elif self.listed[uid].status.is_locked:
            self._remark(LOCKED, grade)
        else:
            self._add_points(grade, grade.score, row)

    def _remark_doubts(self, grade: Grade) -> None:
        for doubt in grade.doubts:
            self._remark(f"left out ({doubt.text})", grade)

    def _remark_missing_row(self, grade: Grade) -> None:
        """Warns of a current student who is missing from this deadline's roster, but
        has or may have work."""
        if grade.excused or grade.person.uid not in self.book.people.enrolled_uids:
            return
        if grade.result:
            self._remark(NO_ROW, grade)
        elif grade.person.uid not in self.without_work:
            self._remark_doubts(grade)

    def _leave_out(self, grade: Grade, row: list[str]) -> None:
        """Adds the remarks on a student who gets no points, and so no row."""
        if grade.person.uid in self.without_work:
            self._check_cell_without_work(grade, row[self.sheet.column])
        elif not grade.excused:
            self._remark_doubts(grade)
        exported = self._points_left_in_lms(row)
        if exported:
            self._remark(EARLIER_POINTS_STAY, grade, exported)

    def _check_cell_without_work(self, grade: Grade, cell: str) -> None:
        """Records a cell that contradicts the 0 of a student without work."""
        if is_ungraded_attempt(cell):
            self._remark(UNGRADED_WORK, grade)
        if cell not in ("", "-") and parse_number(cell) != 0:
            self.book.lms_conflicts[grade.person.uid] = cell

    def _points_left_in_lms(self, row: list[str]) -> str:
        """Returns the points that an earlier export has left in the LMS, or "".

        If the download is not new, it cannot show the last export, which was probably
        imported. That export's points are returned then.
        """
        student = self._key_of(row)
        if self.exports.origin(student) is Origin.BY_HAND:
            return ""
        points = self.values[student]
        if not self.is_new_download:
            points = self.exports.last_exported(student)
        return format_number(parse_number(points))

    def _record_late_deduction(
        self, grade: Grade, score: Score, row: list[str], is_in_lms: bool
    ) -> None:
        """Records in book.charged the share of the maximum that remains after the LMS's
        late policy, or None if the points have not reached the LMS yet."""
        is_lower = is_in_lms and self._cell(row) != self.values[self._key_of(row)]
        if self._may_be_charged(grade) or (is_lower and self.system.has_late_policy):
            points_in_cell = parse_number(self._cell(row)) or 0
            share = points_in_cell / (self.sheet.maximum(row) or score.maximum)
            self.book.lms_late_shares[grade.person.uid] = share if is_in_lms else None

    def _add_points(self, grade: Grade, score: Score, row: list[str]) -> None:
        """Adds a student's row, unless it would overwrite a grade that was typed in."""
        student, uid = self._key_of(row), grade.person.uid
        cell, points = grade_in(row[self.sheet.column]), self.sheet.points(row, score)
        origin = self.exports.origin(student)
        cell_equals_points = self._cell(row) == normalized(points)
        is_zero = (
            cell_equals_points and normalized(points) == ZERO
        )  # nothing to deduct from
        is_in_lms = is_zero or self.values[student] == normalized(points)
        self._record_late_deduction(grade, score, row, is_in_lms)
        self.scales.add((score.maximum, self.sheet.maximum(row) or score.maximum))
        if cell_equals_points and self.values[student] and not is_in_lms:
            self._remark(IMPORT_IGNORED, grade, points)
        elif is_in_lms or origin in (Origin.EMPTY, Origin.EXPORTED):
            self._add_row(grade, score, row, is_in_lms)
        else:
            self._remark_kept(grade, cell, points, origin)
            self.book.lms_conflicts[uid] = cell
            return
        self.points_after_import[uid] = normalized(points)

    def _remark_kept(
        self, grade: Grade, cell: str, points: str, origin: Origin
    ) -> None:
        """Adds the remark that says why a student's cell is not overwritten."""
        if cell == HIDDEN_CELL:
            self._remark(HIDDEN, grade)
        elif origin is Origin.BY_HAND:
            self._remark(POINTS_KEPT, grade, f"{cell}, not {points}")
        else:
            self._remark(UNDECIDED, grade, f"{cell}, not {points}")

    def _add_row(
        self, grade: Grade, score: Score, row: list[str], is_in_lms: bool
    ) -> None:
        """Adds a student's row, unless importing it would change nothing.

        is_in_lms: the roster has these points. An old roster is not proof, since other
        points may have been imported after its download.
        """
        student, points = self._key_of(row), self.sheet.points(row, score)
        is_current = self.is_new_download or self.exports.has_no_other_value(
            student, normalized(points)
        )
        is_graded = not is_ungraded_attempt(row[self.sheet.column])
        is_unchanged = is_in_lms and is_current and is_graded
        has_new_comment = self._set_comment(grade, score, row, is_unchanged)
        if is_unchanged and not has_new_comment:
            self.unchanged += 1
            return
        self._warn_of_change(grade, row, points)
        row[self.sheet.column] = points
        self.rows.append(row)
        self.book.exported_uids.add(grade.person.uid)

    def _warn_of_change(self, grade: Grade, row: list[str], points: str) -> None:
        """Warns if the points replace a 0 for missing work or a deduction, or if they
        are a 0 that the LMS may skip."""
        cell, value = self._cell(row), self.values[self._key_of(row)]
        if cell != value and not value:
            self._remark(ZERO_REPLACED, grade)
        elif cell != value and self._may_be_charged(grade):
            self._remark(TAKEN_FOR_DEDUCTION, grade, format_number(parse_number(cell)))
        if self.system.zero_warning and not parse_number(points):
            self._remark(self.system.zero_warning, grade)

    def _set_comment(
        self, grade: Grade, score: Score, row: list[str], is_unchanged: bool
    ) -> bool:
        """Puts the feedback into the row's comment cell, and returns whether that
        changes the comment.

        A comment that a person has typed stays. Importing the row removes its
        formatting, though, since the roster has only its plain text.
        """
        column = self.sheet.table.column(*titles(Use.COMMENT))
        if column < 0 or grade.result is None:
            return False
        old, new = row[column], comment(self.book, grade.result, score)
        if self.history.accept_comment(self._key_of(row), old, new):
            row[column] = new
            return normalized(old) != normalized(new)
        row[column] = html.escape(old, quote=False)
        if not is_unchanged:
            self._remark(FORMATTING_LOST, grade)
        return False

    def headline(self) -> str:
        """Returns the line that says how many rows the file has, and for which
        column."""
        lab, column = f"lab {self.book.name}", f'the column "{self.sheet.title}"'
        if self.rows:
            return f"{lab}: {plural(len(self.rows), 'row')} for {column}"
        if self.unchanged:
            return f"{lab}: no points change in {column}"
        return f"{lab}: the file gives no student any points"

    def standing_facts(self) -> list[Remark]:
        """Returns the remarks that are printed only once: scaled points, and students
        to excuse in the LMS."""
        title = self.sheet.title
        facts = [
            Remark(
                f"points out of {format_number(lab_maximum)} are scaled to "
                f'{format_number(column_maximum)}, the maximum of "{title}"'
            )
            for lab_maximum, column_maximum in sorted(self.scales)
            if lab_maximum != column_maximum
        ]
        excused = [
            self.book.people.display_name(grade.person)
            for uid, grade in self.book.grades.items()
            if grade.excused and self._cell_of_uid(uid) not in (None, EXCUSED_CELL)
        ]
        return [*facts, Remark(EXCUSED, excused)]

    def warnings(self) -> list[str]:
        """Returns what the instructor must know before importing the file."""
        messages = self._missing_zero_warnings()
        if self.book.exported_uids & self.book.lms_late_shares.keys():
            messages.append(
                f"late students ({len(self.book.lms_late_shares)}) get their full "
                "points: "
                "Canvas deducts if its late policy is on"
            )
        for message, names in self.remarks.items():
            messages.append(f"{message}: {terminal.listing(names)}")
        if any(self.sheet.maximum(row) == 0 for row in self.rows):
            messages.append(
                f'"{self.sheet.title}" has a maximum of 0 points in the roster, '
                "so points are not scaled"
            )
        return messages

    def _cell_of_uid(self, uid: str) -> str | None:
        """Returns a student's normalized cell, or None if the roster has no row."""
        return self._cell(self._copy_of_row(uid)) if uid in self.listed else None

    def _missing_zero_warnings(self) -> list[str]:
        """Returns the messages that name the students without work whose 0 is in doubt,
        or is not in the LMS yet."""
        by_doubt = collections.defaultdict(list)
        for uid in sorted(self.without_work - self.book.lms_conflicts.keys()):
            grade = self.book.grades[uid]
            if grade.doubt or self._cell_of_uid(uid) not in (None, ZERO):
                by_doubt[grade.doubt].append(
                    self.book.people.display_name(grade.person)
                )
        messages = []
        for doubt, names in by_doubt.items():
            when = f" once this is settled ({doubt})" if doubt else ""
            messages.append(f"{NO_WORK}{when}: {terminal.listing(names)}")
        return messages

    def _maximum_row(self) -> list[str]:
        """Returns Canvas's Points Possible row, defaulting to the lab's points."""
        sheet = self.sheet
        row = [""] * len(sheet.table.header)
        if sheet.maximum_row:
            row = list(sheet.maximum_row)
        row[0] = POSSIBLE
        if not row[sheet.column]:
            maximum = max((score.maximum for _, score in self.book.scored), default=100)
            row[sheet.column] = format_number(maximum)
        return row

    def contents(self) -> bytes:
        """Returns the file's bytes, with the columns that this LMS's format keeps."""
        table = self.sheet.table
        columns = [
            column
            for column, title in enumerate(table.titles)
            if column == self.sheet.column or self.system.keeps(title)
        ]
        rows = [table.header]
        if self.system.has_maximum_row:
            rows.append(self._maximum_row())
        rows += self.rows
        delimiter = table.delimiter
        if delimiter not in self.system.delimiters:
            delimiter = ","
        return as_csv([[row[column] for column in columns] for row in rows], delimiter)


def as_csv(rows: list[list[str]], delimiter: str) -> bytes:
    """Encodes rows as CSV. Every cell is quoted, since importers guess the delimiter. A
    tab-separated file is in UTF-16, as Blackboard expects."""
    text = io.StringIO()
    csv.writer(
        text, delimiter=delimiter, quoting=csv.QUOTE_ALL, lineterminator="\r\n"
    ).writerows(rows)
    return text.getvalue().encode("utf-16" if delimiter == "\t" else "utf-8")


def path_of(system_name: str, out: str) -> str:
    return f"{out}/export/{system_name}.csv"


def prepare(system_name: str, out: str, book: Book, wanted: str = "") -> ImportFile:
    """Returns the import file for an LMS, without writing anything.

    It also records in the book which grades differ in the roster. `wanted` is the value
    of --column.
    """
    system, roster = SYSTEMS[system_name], book.people.current_roster
    sheet = sheet_for(system, book, wanted)
    assert roster is not None  # sheet_for() has checked it
    import_file = ImportFile(
        system, sheet, book, History(out, system_name, system.keys)
    )
    import_file.read_download(fingerprint(roster))
    import_file.add_class()
    path = path_of(system_name, out)
    is_older = os.path.exists(path) and roster.event.time < os.path.getmtime(path)
    import_file.is_roster_old = is_older or not import_file.is_new_download
    return import_file


def fill(system_name: str, out: str, book: Book, wanted: str = "") -> list[str]:
    """Writes the import file, prints the remarks on it, and returns a list with its
    path."""
    import_file = prepare(system_name, out, book, wanted)
    say(import_file.sheet.remark or import_file.headline())
    if import_file.is_roster_old:
        command = "term export" if book.lab == TOTAL else f"export {book.name}"
        say(
            "the roster is older than the last export: pass a newer one to "
            f"`{command} {system_name}`, or points entered by hand since then will be "
            "overwritten"
        )
    new_facts = changes.not_yet_printed(out, system_name, import_file.standing_facts())
    for message in new_facts + import_file.warnings():
        say(message)
    # The history comes first, so that it knows every file that can be imported.
    import_file.history.save()
    write_whole(path_of(system_name, out), import_file.contents())
    return [path_of(system_name, out)]
