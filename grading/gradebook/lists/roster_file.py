"""Parses a roster, which is a table of the class's students that an LMS has exported.

Examples are Canvas's gradebook, Moodle's grading worksheet, and the rosters of
Gradescope, Blackboard, Brightspace and Classroom 50. Any table will do if its header
has one of the titles in people.KNOWN:

    name,email,team
    Ann Ames,ann@example.edu,Red

registry.py then finds the person in each row. It gives each person a *uid*, which stays
the same in all rosters.

The *journal*, a directory's log, records each roster as a RosterReceived event. A
*decision file* is one of the CSV files in which the instructor changes grades.
"""
import dataclasses
import functools
import os

from grading.formats import classroom50, people, spreadsheet
from grading.formats.people import Person
from grading.gradebook.records.events import RosterReceived
from grading.support.errors import Fatal

WHO_FILE = "who.csv"  # names the authors of submissions: see ledger/who_file.py
# The tables that name students but are not rosters. Each file name maps to its sorted
# column titles, or to "" if the titles vary.
DECISION_FILES = {
    "late.csv": "rule,student,value",
    "overrides.csv": "by,date,points,reason,student,test",
    "manual.csv": "",
    WHO_FILE: "student,submission",
}
NO_ID = ("-", "?", "0", "n/a", "none")  # what people write for a missing id


@dataclasses.dataclass(eq=False)
class RosterFile:
    """One roster, as the instructor gave it."""

    directory: str  # the directory of the term or deadline that it was given for
    event: RosterReceived  # says when and to which command it was given
    data: bytes  # the file's content
    table: spreadsheet.Table
    students: list[Person]  # one for each row, in the file's order
    # The same rows, by uid. PersonRegistry.add_roster() sets this field.
    rows: dict[str, Person] = dataclasses.field(default_factory=dict)
    remarks: list[str] = dataclasses.field(default_factory=list)  # for the instructor

    @property
    def path(self) -> str:
        """The path that the roster was first read from."""
        return self.event.path

    @property
    def participant_numbers(self) -> dict[str, str]:
        """The numbers that Moodle gives the students in one assignment, by uid."""
        return {uid: row.number for uid, row in self.rows.items() if row.number}

    @functools.cached_property
    def has_teams(self) -> bool:
        """Whether the roster has a column for teams."""
        return self.table.column(*people.TEAMS) >= 0

    @functools.cached_property
    def is_worksheet(self) -> bool:
        """Whether this is Moodle's grading worksheet, which is for one assignment."""
        participant_number_column = self.table.column(*people.NUMBER)  # -1 if absent
        return participant_number_column >= 0

    @property
    def is_anonymous(self) -> bool:
        """Whether Moodle hides the identities of all students."""
        return all(row.is_anonymous for row in self.rows.values())


@functools.lru_cache(maxsize=256)
def parse_cached(path: str, data: bytes) -> tuple[spreadsheet.Table, list[Person]]:
    """Returns a roster's table and students. The result is cached, since one command
    replays a term's rosters several times."""
    table = spreadsheet.table_in(path, data, people.KNOWN)
    refuse_decision_file(path, table)
    table = classroom50.with_row_per_member(table)
    return table, people.people_of(table)


def parse(directory: str, event: RosterReceived, data: bytes) -> RosterFile:
    """Parses the roster of a journal event. Raises Fatal if `data` is not a roster."""
    table, students = parse_cached(event.path, data)
    return RosterFile(directory, event, data, table, students)


def check_new(path: str, data: bytes) -> None:
    """Raises Fatal if a row of a new roster has a cell too many, since its values may
    be in the wrong columns, or if two students have one id. A roster that is already
    stored must still open."""
    table, students = parse_cached(path, data)
    spreadsheet.mention(table.remark)
    if table.too_wide:
        raise Fatal(
            f"{path}:{table.too_wide}: this row has more cells than the header: put "
            f'quotation marks around a cell with "{table.delimiter}" in it, or give '
            "the last column a title"
        )
    check_ids(path, table, students)


def check_ids(path: str, table: spreadsheet.Table, students: list[Person]) -> None:
    """Raises Fatal if two students have the same id in one column."""
    owners: dict[tuple[str, str], Person] = {}
    for student in students:
        ids = [(kind, key) for kind, keys in student.ids.items() for key in keys]
        for kind, key in sorted(ids):
            other = owners.setdefault((kind, key), student)
            if other is not student and key not in NO_ID:
                line, _ = table.rows[student.row]
                raise Fatal(
                    f"{path}:{line}: {student.name} and {other.name} have the "
                    f'same id "{key}": correct it, or download the roster again, since '
                    "a spreadsheet program rounds long numbers"
                )


def refuse_decision_file(path: str, table: spreadsheet.Table) -> None:
    """Raises Fatal if the table is one of the instructor's decision files."""
    titles = ",".join(sorted(filter(None, table.titles)))
    for name, fixed_titles in DECISION_FILES.items():
        if os.path.basename(path) == name or titles == fixed_titles:
            raise Fatal(
                f"--roster {path} is not a roster: save it as {name} in the "
                "grading directory, and omit --roster"
            )
