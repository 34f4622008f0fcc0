"""Matches the names in a submission with the people of a class list.

A list is a course system's export, or any table with a column in KNOWN. A
person is matched by a stable key: an id, login or email address. Moodle's
participant number changes with each assignment, and a team's number may equal
an unrelated student's, so it counts only with a matching name. A name alone is
the last resort, and never matches someone with another id of the same kind.
"""
import dataclasses
import functools
import re
import unicodedata
from collections.abc import Iterable, Sequence

from grading.formats import status, translations
from grading.formats.columns import Use, Word, titles
from grading.formats.spreadsheet import Table
from grading.formats.status import Status

NAMES = titles(Use.NAME)
FIRST = titles(Use.FIRST)
LAST = titles(Use.LAST)
NUMBER = titles(Use.NUMBER)
KEYS = titles(Use.KEY, Use.LOGIN)
LOGINS = titles(Use.LOGIN)
# If a list has several such columns, the earliest title counts. A list that has a
# "team" too may mean a tutorial by "group".
TEAMS = ("team", *titles(Use.TEAM))
TIMES = titles(Use.TIME)
# The id that reports show is the first of these: the one that each course system lists
# first, then any other, and last an address.
SHOWN_IDS = (
    *("id", "canvas user id", "sid", "orgdefinedid", "id number", "username"),
    *(title for title in titles(Use.KEY) + LOGINS if "mail" not in title),
    *KEYS,
)
# Kinds of ids. Any other kind is called by its column's title.
CANVAS_ID, LOGIN, EMAIL = "canvas user id", "login", "email"
KNOWN = {*NAMES, *LAST, *NUMBER, *KEYS}
# Marks that people leave out: accents, and the vowels of Hebrew and Arabic. In
# Hindi, Thai or Japanese, another mark makes another name.
OPTIONAL = re.compile(
    "[\u0300-\u036f\u0591-\u05bd\u05bf-\u05c7\u064b-\u065f\ufe00-\ufe0f]"
)
POINTS_POSSIBLE = re.compile(r"\s*points possible", re.IGNORECASE)
# How Canvas writes the account of its Student View into a file's name.
TEST_STUDENT = {"studenttest", "teststudent"}
STAFF = re.compile(
    r"(non-?editing |head )?(instructor|teacher|ta\b|teaching|grader|"
    r"reader|manager|observer|admin|owner)",
    re.IGNORECASE,
)


@dataclasses.dataclass
class Person:
    row: int  # index in the table
    name: str  # for display
    id: str  # for display
    keys: set[str]  # stable identifiers, as key_of() returns them
    names: set[str]  # the spellings() of the name; none if the list has no names
    number: str = ""  # Moodle's, for this assignment only
    team: str = ""
    time: str = ""  # of the upload, as the list writes it
    status: Status = Status()
    uid: str = ""  # the same in all lists: roster_file.py
    ids: dict[str, set[str]] = dataclasses.field(default_factory=dict)  # keys by kind
    since: float = 0  # when a list first had the person

    @property
    def is_anonymous(self) -> bool:
        """Whether Moodle hides all but the participant number."""
        return not self.names and not self.keys

    def kinds_of(self, key: str) -> set[str]:
        return {kind for kind, keys in self.ids.items() if key in keys}

    def fits(self, called: str) -> bool:
        """Matches a name; Moodle may prefix a group, or hide the name. A file's name
        may have lost all letters but those of ASCII, as in "mllereva"."""
        if not self.names or is_hidden(called):
            return True
        written = "".join(letters(called))
        if written in spellings(self.name.encode("ascii", "ignore").decode()):
            return True
        return any(written.endswith(spelling) for spelling in self.names)


# --- names -------------------------------------------------------------------


@functools.cache
def letters(text: str) -> tuple[str, ...]:
    """Splits a name into lower-case words without accents."""
    plain = unicodedata.normalize("NFKD", text.replace("\xdf", "ss"))
    spaced = "".join(
        c if unicodedata.category(c)[0] in "LMN" else " "
        for c in OPTIONAL.sub("", plain).casefold()
    )
    return tuple(spaced.split())


def spellings(name: str) -> set[str]:
    """Returns keys under which "Doe, Jane", "Jane Doe" and Canvas's "doejane"
    all match. A last name may have several words."""
    words = letters(name)
    if not words:
        return set()
    rotations = {"".join(words[i:] + words[:i]) for i in range(len(words))}
    return rotations | {" ".join(sorted(words))}


@functools.cache
def is_hidden(name: str) -> bool:
    """Whether it is Moodle's word for an anonymous student, with or without the number.
    File names lack the "/" of "Teilnehmer/in"."""
    return translations.plain(re.sub(r"/|\d+$", "", name)) in hidden_names()


@functools.cache
def hidden_names() -> set[str]:
    return {
        word.replace("/", "")
        for words in translations.languages().values()
        for word, english in words.items()
        if english == "participant"
    }


def number_of(text: str) -> str:
    """Moodle writes "Participant 123" in one place and 123 in another."""
    return text.lstrip("".join(filter(str.isalpha, text)) + " /")


@functools.cache
def key_of(text: str) -> str:
    """Brightspace writes a # before ids, so that spreadsheets keep zeros."""
    return whole_number(text.lstrip("#").strip().casefold())


def keys_of(texts: Iterable[str]) -> set[str]:
    return {key_of(text) for text in texts if text}


def shape_of(key: str) -> str:
    """Returns what can be said about an id's kind without its column."""
    if "@" in key:
        return EMAIL
    return "number" if key.isdecimal() else "word"


def whole_number(text: str) -> str:
    """Programs write 1001 as 1001.0 if another cell of the column is empty."""
    return re.sub(r"^(\d+)\.0$", r"\1", text)


# --- lists -------------------------------------------------------------------


def cells_of(table: Table, row: list[str], *names: str) -> list[str]:
    """Returns the row's nonempty cells in columns with these titles, in the order of
    `names`, so that the order of the columns decides nothing."""
    ranked = [
        (names.index(title), cell)
        for title, cell in zip(table.titles, row)
        if title in names and cell
    ]
    return [cell for _, cell in sorted(ranked)]


def first_of(cells: list[str]) -> str:
    return cells[0] if cells else ""


def cell_of(table: Table, row: list[str], use: Use) -> str:
    return first_of(cells_of(table, row, *titles(use)))


def person_in(table: Table, index: int, row: list[str]) -> Person | None:
    """Returns the student in a row, or None if the row is not a student's."""
    full_name = full_name_in(table, row)
    ids = cells_of(table, row, *SHOWN_IDS)
    participant = cell_of(table, row, Use.NUMBER)
    name = full_name or participant or min(ids, default="")
    if not name or POINTS_POSSIBLE.match(name):
        return None
    if is_staff(table, row) or is_test_student(table, row):
        return None
    number = number_of(participant)
    work, team = status_in(table, row), first_of(cells_of(table, row, *TEAMS))
    times = [time for time in cells_of(table, row, *TIMES) if time != "-"]
    return Person(
        row=index,
        name=name,
        id=number if participant else whole_number(first_of(ids).lstrip("#")),
        keys=keys_of(ids),
        names=spellings_in(table, row),
        number=number,
        team="" if status.is_no_group(team) else team,
        time="" if work.state is Word.REOPENED else first_of(times),
        status=work,
        ids=ids_in(table, row),
    )


def ids_in(table: Table, row: list[str]) -> dict[str, set[str]]:
    """Returns the row's keys by kind."""
    ids: dict[str, set[str]] = {}
    for title, cell in zip(table.titles, row):
        key = key_of(cell)
        if title in KEYS and key:
            ids.setdefault(kind_of(table, title, key), set()).add(key)
    return ids


def kind_of(table: Table, title: str, key: str) -> str:
    if shape_of(key) == EMAIL:
        return EMAIL
    if title in LOGINS:
        return LOGIN
    if title == "id" and is_canvas_gradebook(table):
        return CANVAS_ID
    return title


def is_canvas_gradebook(table: Table) -> bool:
    has_canvas_columns = table.column("sis login id", "sis user id") >= 0
    # The maximum points are in the first row, or below "Manual Posting".
    has_maximum = any(POINTS_POSSIBLE.match(row[0]) for _, row in table.rows[:2])
    return table.column("id") >= 0 and (has_canvas_columns or has_maximum)


def full_name_in(table: Table, row: list[str]) -> str:
    names = cells_of(table, row, *NAMES)
    if names:
        return names[0]
    first = cell_of(table, row, Use.FIRST)
    last = cell_of(table, row, Use.LAST)
    return f"{first} {last}".strip()


def spellings_in(table: Table, row: list[str]) -> set[str]:
    names = spellings(full_name_in(table, row))
    first = cell_of(table, row, Use.FIRST)
    last = cell_of(table, row, Use.LAST)
    if first and last:  # as Canvas writes them into a file's name
        names |= spellings(f"{last} {first}")
    return names


def is_staff(table: Table, row: list[str]) -> bool:
    return STAFF.match(cell_of(table, row, Use.ROLE)) is not None


def is_test_student(table: Table, row: list[str]) -> bool:
    """Canvas's gradebook lists its Test Student, who has no student number."""
    if cells_of(table, row, "sis user id"):
        return False
    name = full_name_in(table, row).casefold()
    if name == "test student":  # from the columns LastName and FirstName
        return is_canvas_gradebook(table)
    return name == "student, test"


def status_in(table: Table, row: list[str]) -> Status:
    """In other lists than these, a status is about enrollment."""
    cell = cell_of(table, row, Use.STATUS)
    if table.column(*NUMBER) >= 0:
        return status.of_moodle(cell, cell_of(table, row, Use.LOCK))
    if table.column(*titles(Use.LATENESS)) >= 0:
        return status.of_gradescope(cell, cell_of(table, row, Use.LATENESS))
    return status.of_mark(cell_of(table, row, Use.LATE))


def people_of(table: Table) -> list[Person]:
    """Returns each person once. If the list has a row per submission, in any
    order, the row with the latest time is kept."""
    latest: dict[tuple[str, ...], Person] = {}
    for index, (_, row) in enumerate(table.rows):
        person = person_in(table, index, row)
        if person is None:
            continue
        identity = (person.name, person.number, *sorted(person.keys))
        if identity not in latest or person.time >= latest[identity].time:
            latest[identity] = person
    return list(latest.values())


# --- matching submissions ----------------------------------------------------


def find(
    people: Sequence[Person], called: str, keys: Sequence[str], number: str = ""
) -> list[Person]:
    """Finds people by the first key that matches, else by number and name,
    else by name alone."""
    matches = with_key(people, keys)
    if not matches:
        matches = with_number(people, called, number)
    if not matches:
        matches = with_name(people, called)
    return matches


def with_key(people: Sequence[Person], keys: Sequence[str]) -> list[Person]:
    """Returns the people who have the first key that anyone has."""
    for key in filter(None, map(key_of, keys)):
        matches = [person for person in people if key in person.keys]
        if matches:
            return matches
    return []


def with_number(people: Sequence[Person], called: str, number: str) -> list[Person]:
    if not number:
        return []
    return [
        person for person in people if person.number == number and person.fits(called)
    ]


def with_name(people: Sequence[Person], called: str) -> list[Person]:
    names = spellings(called)
    return [person for person in people if names & person.names]
