"""Builds the CSV file from which a course system (LMS) imports points.

The instructor downloads the roster from the LMS: a table with a row for each student,
and a column for the lab's grade. The import file consists of rows of that table, with
the points filled in. An importer may treat an empty cell as "delete", and any other
cell overwrites the stored grade. So the file has only the rows that merge.py allows:

    import_file = ImportFile("canvas", book)
    if import_file.last_file.settle(was_imported=None):
        import_file.merge_class()
        import_file.add_rows()

A `uid` identifies a student within the gradebook, and a `student_id` within the LMS.

Read next: merge.py, export_record.py, import_formats.py, grade_column.py.
"""
import collections
import csv
import html
import io

from grading.formats import people, submission_names
from grading.formats.columns import Use, titles
from grading.gradebook.exports.export_record import ExportRecord, LastFile
from grading.gradebook.exports.feedback import worksheet_comment
from grading.gradebook.exports.grade_column import (
    ZERO,
    GradeColumn,
    find_grade_column,
    is_ungraded_attempt,
    normalize_cell,
    parse_number,
    without_status,
)
from grading.gradebook.exports.import_formats import IMPORT_FORMATS, MAXIMUM_ROW_LABEL
from grading.gradebook.exports.merge import Cell, Merge, Outcome
from grading.gradebook.exports.report_paths import lacks_moodle_upload
from grading.gradebook.ledger.authors import authors_of, may_be_group
from grading.gradebook.ledger.book import Book
from grading.gradebook.records.events import checksum
from grading.gradebook.reports.class_remarks import name_list
from grading.gradebook.scoring.doubts import NOT_IN_WORKSHEET
from grading.gradebook.scoring.grades import Grade
from grading.gradebook.scoring.points import Score, format_number
from grading.support import terminal
from grading.support.text import plural

TERM_TOTAL = "total"  # a pseudo-lab for the term's total percentages
EXCUSED_CELL = "EX"  # in Canvas's gradebook

# Messages that precede a list of students.
EARLIER_POINTS_STAY = (
    "these students get no points now, but the points of an earlier export stay "
    "in the LMS if they were imported, and may be wrong"
)
UNGRADED_WORK = (
    "the roster shows an attempt that is not graded here: grade a new download"
)
PENALTY_INCLUDED = (
    "turn off Canvas's late policy, or remove the status Late, before you import these "
    "late students"
)
FULL_POINTS = "Canvas deducts from these late students' points if its late policy is on"
TICK = 'tick "Assign Grades to Each Student Individually"'
COPIED = (
    "left out (Canvas would copy the points to teammates who have other points or "
    f"none: settle their grades, or {TICK} and grade a new download)"
)
MAY_BE_COPIED = f"if Canvas has a group assignment, {TICK} before you import"
LOCKED = "the gradebook locks or overrides these grades, so they get no row"
FORMATTING_LOST = (
    "the import removes the formatting of the comments that were typed for these "
    "students; to keep it, type their points in, and export again"
)
NO_WORK = "without work; give them 0 in the LMS"
EXCUSED = "excuse them in the LMS too"
NO_ROW = "the roster has no row: pass another, or drop with `term table`"

# Why a lab's grade cannot go into the term's total yet.
UNANSWERED = "the LMS has another grade: answer with keep or replace"
NO_NUMBER = "the LMS keeps a cell without points: enter them there, or excuse it here"
DEDUCTION_UNKNOWN = (
    "Canvas may deduct for late work: import the lab's points, and export again with a "
    "new gradebook"
)


class ImportFile:
    """An import file that is being built: the rows of the students who get points, and
    remarks for the instructor about the other students."""

    def __init__(self, lms_name: str, book: Book, requested_title: str = "") -> None:
        """Reads the roster's cells. `requested_title` is the value of --column."""
        self.lms_name, self.lms = lms_name, IMPORT_FORMATS[lms_name]
        self.book = book
        self.column = find_grade_column(self.lms, book, requested_title)
        assert book.people.current_roster is not None  # the column is one of it
        self.roster = book.people.current_roster
        journal = book.received_attempts.journal
        self.record = ExportRecord(journal, lms_name, self.column.title)
        self.id_index = self.column.table.column(*self.lms.id_columns)
        # By uid, in the roster's order: a copy of the student's row, and its cell.
        self.roster_rows = {uid: self._copy_of_row(uid) for uid in self.roster.rows}
        self.cells = {
            uid: self._cell_in(self.column, row)
            for uid, row in self.roster_rows.items()
        }
        self.last_file = LastFile(list(self.cells.values()))
        # Whether an export of these students' points came after the roster arrived.
        self.has_used_roster = (
            self.roster.event.time <= self.record.roster_time
            and any(cell.record.rows for cell in self.cells.values())
        )
        self.without_work = {person.uid for person in book.students_without_work}
        self.merges: dict[str, Merge] = {}  # by uid, for the students with points
        self.outcomes: dict[str, Outcome] = {}  # of these merges
        self.rows: list[list[str]] = []  # of the import file
        # By message: the names of the students whom it is about.
        self.remarks: dict[str, list[str]] = collections.defaultdict(list)

    def _copy_of_row(self, uid: str) -> list[str]:
        row = list(self.column.rows[self.roster.rows[uid].row])
        row[self.id_index] = people.whole_number(row[self.id_index])
        return row

    def _cell_in(self, column: GradeColumn, row: list[str]) -> Cell:
        student_id = row[column.table.column(*self.lms.id_columns)]
        record = self.record.of(people.whole_number(student_id))
        shown = normalize_cell(without_status(row[column.index]))
        return Cell(record, shown, column.shows_rounded(row, record.exported, shown))

    @property
    def path(self) -> str:
        return import_file_path(self.lms_name, self.book.directory)

    @property
    def lms_maximum(self) -> float | None:
        return next(filter(None, map(self.column.maximum, self.column.rows)), None)

    @property
    def has_questions(self) -> bool:
        return any(outcome.is_open for outcome in self.outcomes.values())

    @property
    def is_unsettled(self) -> bool:
        """Whether a student of the roster waits for something that the instructor must
        do."""
        grades = self.book.grades
        return (
            self.has_questions
            or not self.remarks.keys().isdisjoint([COPIED, UNGRADED_WORK])
            or any(grades[uid].doubt for uid in grades.keys() & self.cells.keys())
        )

    def _remark(self, message: str, uid: str, detail: str = "") -> None:
        """Adds the student to the list of names that follows a message."""
        name = self.book.people.display_name(self.book.grades[uid].person)
        self.remarks[message].append(f"{name} ({detail})" if detail else name)

    # --- who has points to export ---

    def merge_class(self) -> None:
        """Fills `merges`, and adds the remarks on the other students."""
        for uid, grade in self.book.grades.items():
            if uid not in self.cells:
                self._remark_missing_row(uid, grade)
        for uid, cell in self.cells.items():
            cell.observe()
            if uid in self.book.grades:
                self._merge_student(uid, self.book.grades[uid], cell)

    def _merge_student(self, uid: str, grade: Grade, cell: Cell) -> None:
        row = self.roster_rows[uid]
        if uid in self.without_work and is_ungraded_attempt(row[self.column.index]):
            self._remark(UNGRADED_WORK, uid)
            self.book.lms_doubts[uid] = UNGRADED_WORK
        elif grade.doubt or grade.excused:
            self._leave_out(uid, grade, cell)
        elif self.roster.rows[uid].status.is_locked:
            if grade.score:
                self._remark(LOCKED, uid)
        elif grade.score or cell.shown:  # the 0 for missing work fills no empty cell
            self.merges[uid] = self._merge_of(grade, cell, row)

    def _points_of(self, grade: Grade, row: list[str]) -> str:
        return self.column.format_score(row, grade.score) if grade.score else "0"

    def _merge_of(self, grade: Grade, cell: Cell, row: list[str]) -> Merge:
        merge = Merge(cell, normalize_cell(self._points_of(grade, row)))
        if self.lms.has_late_policy:
            is_late = is_late_in_canvas(grade)
            merge.is_penalized = is_late and self.book.rules.penalizes_lateness
            merge.may_deduct = is_late and not self.book.rules.percent_a_day
            merge.is_set = any(decision.sets_total for decision in grade.decisions)
        return merge

    def _remark_doubts(self, uid: str, grade: Grade) -> None:
        if uid not in self.without_work and not grade.excused:
            for doubt in grade.doubts:
                self._remark(f"left out ({doubt.text})", uid)

    def _leave_out(self, uid: str, grade: Grade, cell: Cell) -> None:
        """Adds the remarks on a student who gets no points, and so no row."""
        self._remark_doubts(uid, grade)
        if cell.has_last_export:
            self._remark(EARLIER_POINTS_STAY, uid, format_number(float(cell.value)))

    def _remark_missing_row(self, uid: str, grade: Grade) -> None:
        """Warns of a current student who is missing from this deadline's roster, but
        has or may have work."""
        if grade.excused or uid not in self.book.people.enrolled_uids:
            return
        if grade.score:
            if grade.doubt or not self._is_settled_elsewhere(uid, grade.score):
                self._remark(NO_ROW, uid)
        elif grade.doubt != NOT_IN_WORKSHEET:
            self._remark_doubts(uid, grade)

    def _is_settled_elsewhere(self, uid: str, score: Score) -> bool:
        """Returns whether the student's last worksheet from Moodle needs no export. The
        student is in another section, or has dropped the course."""
        rosters = [each for each in self.book.people.rosters if uid in each.rows]
        if not self.lms.is_worksheet or not rosters:
            return False
        table = rosters[-1].table
        if not self.lms.accepts_roster(table):
            return False
        column = GradeColumn(table, table.column("grade"))
        row = column.rows[rosters[-1].rows[uid].row]
        cell = self._cell_in(column, row)
        if cell.is_as_before and not (cell.record.has_arrived or cell.record.listed):
            return False  # the worksheet is from before the last export
        merge = Merge(cell, normalize_cell(column.format_score(row, score)))
        self._note_for_total(uid, merge)
        return merge.outcome in (Outcome.AGREED, Outcome.KEPT)

    # --- who gets a row ---

    def add_rows(self) -> None:
        """Adds the rows, and updates the record and the book."""
        self.outcomes = {uid: merge.outcome for uid, merge in self.merges.items()}
        held_back = self._protect_teammates()
        for uid, merge in self.merges.items():
            self._note_for_total(uid, merge)
            outcome = self.outcomes[uid]
            if outcome is Outcome.ROW and uid not in held_back:
                self._add_row(uid, merge)
                merge.record_row(self.record.next_file)
                continue
            if outcome is Outcome.AGREED and self._needs_row_anyway(uid):
                self._add_row(uid, merge)
            merge.record_no_row()

    def _note_for_total(self, uid: str, merge: Merge) -> None:
        """Records in the book which grade the LMS has, if that may not be ours."""
        outcome = merge.outcome
        if outcome.is_open:
            self.book.lms_doubts[uid] = UNANSWERED
        elif outcome is Outcome.ROW and merge.may_lose_points:
            self.book.lms_doubts[uid] = DEDUCTION_UNKNOWN
        elif outcome is Outcome.KEPT:
            kept = parse_number(merge.cell.shown)
            if kept is None:
                self.book.lms_doubts[uid] = NO_NUMBER
            else:
                maximum = self.lms_maximum or self.book.maximum
                self.book.lms_shares[uid] = kept / maximum

    def _points_after_import(self, uid: str) -> str | None:
        """Returns None if the LMS will have another grade than ours."""
        is_ours = self.outcomes.get(uid) in (Outcome.AGREED, Outcome.ROW)
        return self.merges[uid].points if is_ours else None

    def _differs_from_teammates(self, uid: str) -> bool:
        """Returns whether a student's teammate has other points, or none."""
        counted = self.book.grades[uid].counted
        members = (
            counted.attempt.members if counted else self.book.people.team_uids(uid)
        )
        team = self.book.people.enrolled_uids.intersection(members)
        return any(
            self._points_after_import(member) != self.merges[uid].points
            for member in team & self.book.grades.keys()
            if not self.book.grades[member].excused
        )

    def _protect_teammates(self) -> list[str]:
        """Returns the students whose rows Canvas would copy over teammates' grades."""
        as_groups = self.lms.copies_to_teammates and is_graded_as_groups(self.book)
        if as_groups is False:
            return []
        uids = [uid for uid in self.outcomes if self.outcomes[uid] is Outcome.ROW]
        differing = list(filter(self._differs_from_teammates, uids))
        for uid in differing:
            self._remark(COPIED if as_groups else MAY_BE_COPIED, uid)
        return differing if as_groups else []

    def _needs_row_anyway(self, uid: str) -> bool:
        """Returns whether a row with unchanged points ends a status such as "Needs
        Grading", or has a new comment."""
        row = self.roster_rows[uid]
        if is_ungraded_attempt(row[self.column.index]):
            return True
        index = self.column.table.column(*titles(Use.COMMENT))
        comment = self._new_comment(uid, row[index]) if index >= 0 else None
        if comment is None:
            return False
        return normalize_cell(comment) != normalize_cell(row[index])

    def _add_row(self, uid: str, merge: Merge) -> None:
        row = list(self.roster_rows[uid])
        row[self.column.index] = self._points_of(self.book.grades[uid], row)
        index = self.column.table.column(*titles(Use.COMMENT))
        if index >= 0:
            row[index] = self._comment_to_import(uid, row[index])
        self.rows.append(row)
        self.book.exported_uids.add(uid)
        if merge.points == ZERO:
            if self.lms.zero_warning:
                self._remark(self.lms.zero_warning, uid)
        elif merge.is_penalized or (merge.may_deduct and merge.is_set):
            self._remark(PENALTY_INCLUDED, uid)
        elif merge.may_deduct:
            self._remark(FULL_POINTS, uid)

    def _new_comment(self, uid: str, old_comment: str) -> str | None:
        """Returns a student's feedback, or None if a person has typed the old one."""
        grade, comment = self.book.grades[uid], ""
        if grade.result and grade.score:
            replaces_report = lacks_moodle_upload(self.book, grade.result)
            comment = worksheet_comment(
                self.book, grade.result, grade.score, replaces_report
            )
        ours = [*map(comment_checksum, ["", comment]), *self.cells[uid].record.comments]
        return comment if comment_checksum(old_comment) in ours else None

    def _comment_to_import(self, uid: str, old_comment: str) -> str:
        """Returns a row's comment. A typed one stays, but loses its formatting, since
        the roster has only its plain text."""
        comment = self._new_comment(uid, old_comment)
        if comment is None:
            self._remark(FORMATTING_LOST, uid)
            return html.escape(old_comment, quote=False)
        record = self.cells[uid].record
        record.comments = sorted({*record.comments, comment_checksum(comment)})
        return comment

    # --- the file, and what to say about it ---

    def headline(self) -> str:
        """Returns the line that says how many rows the file has, and for which
        column."""
        lab, column = f"lab {self.book.name}", f'the column "{self.column.title}"'
        scaling = ""
        if self.lms_maximum not in (None, self.book.maximum):
            old, new = map(format_number, (self.book.maximum, self.lms_maximum))
            scaling = f", scaled from {old} to {new}"
        if self.rows:
            return f"{lab}: {plural(len(self.rows), 'row')} for {column}{scaling}"
        if self.has_questions:
            return f"{lab}: no rows for {column} yet"
        if self.merges.keys() - self.without_work:
            return f"{lab}: no points change in {column}"
        return f"{lab}: the file gives no student any points"

    def warnings(self) -> list[str]:
        """Returns what the instructor must know before importing the file."""
        excused = [
            self.book.people.display_name(grade.person)
            for uid, grade in self.book.grades.items()
            if grade.excused and uid in self.cells
            if self.cells[uid].shown != EXCUSED_CELL
        ]
        messages = name_list(EXCUSED, excused) + self._missing_zero_warnings()
        for message, names in self.remarks.items():
            messages.append(f"{message}: {terminal.listing(names)}")
        if any(self.column.maximum(row) == 0 for row in self.rows):
            messages.append(
                f'"{self.column.title}" has a maximum of 0 points in the roster, '
                "so points are not scaled"
            )
        return messages

    def _missing_zero_warnings(self) -> list[str]:
        """Returns the messages that name the students without work whose 0 is in doubt,
        or is not in the LMS yet."""
        by_doubt = collections.defaultdict(list)
        for uid in sorted(self.without_work - self.merges.keys()):
            grade = self.book.grades[uid]
            if grade.doubt or (uid in self.cells and uid not in self.book.lms_doubts):
                by_doubt[grade.doubt].append(
                    self.book.people.display_name(grade.person)
                )
        messages = []
        for doubt, names in by_doubt.items():
            condition = f" once this is settled ({doubt})" if doubt else ""
            messages.append(f"{NO_WORK}{condition}: {terminal.listing(names)}")
        return messages

    def _maximum_row(self) -> list[str]:
        """Returns Canvas's Points Possible row, defaulting to the lab's points."""
        column = self.column
        row = [""] * len(column.table.header)
        if column.maximum_row:
            row = list(column.maximum_row)
        row[0] = MAXIMUM_ROW_LABEL
        if not row[column.index]:
            row[column.index] = format_number(self.book.maximum)
        return row

    def contents(self) -> bytes:
        """Returns the file's bytes, with the columns that this LMS's format keeps."""
        table = self.column.table
        kept_indexes = [
            index
            for index, title in enumerate(table.titles)
            if index == self.column.index or self.lms.keeps(title)
        ]
        rows = [table.header]
        if self.lms.has_maximum_row:
            rows.append(self._maximum_row())
        rows += self.rows
        delimiter = table.delimiter
        if delimiter not in self.lms.delimiters:
            delimiter = ","
        kept_cells = [[row[index] for index in kept_indexes] for row in rows]
        return encode_csv(kept_cells, delimiter)


def comment_checksum(comment: str) -> str:
    return checksum(normalize_cell(comment).encode())


def is_late_in_canvas(grade: Grade) -> bool:
    """Returns whether Canvas's late policy, if it is on, applies to a student."""
    if not grade.attempts:
        return False
    last_upload = grade.attempts[-1].upload.result
    is_marked = bool(last_upload.late)
    return is_marked and submission_names.system_of(last_upload.path) == "Canvas"


def is_graded_as_groups(book: Book) -> bool | None:
    """Returns whether Canvas gives each group one grade; None if no download shows it.

    If so, a download has a group's upload under the group's name. If the members are
    graded individually, it has that upload under each member's name.
    """
    as_groups = None
    names_by_upload = collections.defaultdict(set)
    for attempt in book.attempts:
        author = authors_of(attempt.result)[0]
        if author.system != "Canvas" or len(attempt.members) == 1:
            continue
        team = [book.grades[uid] for uid in attempt.members if uid in book.grades]
        if all(may_be_group(author, member.person) for member in team):
            as_groups = True
        else:
            names_by_upload[attempt.result.upload].add(attempt.result.id)
    if any(len(names) > 1 for names in names_by_upload.values()):
        return False
    return as_groups


def encode_csv(rows: list[list[str]], delimiter: str) -> bytes:
    """Encodes rows as CSV. Every cell is quoted, since importers guess the delimiter. A
    tab-separated file is in UTF-16, as Blackboard expects."""
    text = io.StringIO()
    csv.writer(
        text, delimiter=delimiter, quoting=csv.QUOTE_ALL, lineterminator="\r\n"
    ).writerows(rows)
    return text.getvalue().encode("utf-16" if delimiter == "\t" else "utf-8")


def import_file_path(lms_name: str, directory: str) -> str:
    """Returns the path of a grading directory's import file for an LMS."""
    return f"{directory}/export/{lms_name}.csv"
