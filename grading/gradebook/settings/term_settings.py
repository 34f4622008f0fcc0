"""Reads and checks a term's settings, TERM/course.toml.

commands/term/scheme.py checks the names of tests and parts against the handout.
"""
import dataclasses
import datetime
import difflib
import re
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from grading.formats import datetimes, spreadsheet
from grading.gradebook.settings.late_rules import SETTINGS, AllowedValues, LateRules
from grading.support import libraries
from grading.support.errors import Fatal
from grading.support.text import clean
from handout import assignments, tree

FILE = "course.toml"
FORMAT = 2  # of course.toml. In format 1, each deadline's default weight is 1.
# The first value is the default.
REVEAL_CHOICES = ("names", "points", "all")  # what students see of hidden tests
NUMBER_MAX = 10_000
WEEKS_MAX = 53
DEADLINE_KEYS = ("due", "weight", "column", "manual")
LAB_KEYS = (
    "points",
    "drop",
    "safety_cap",
    "wrong_answer_cap",
    "reveal",
    "earlier",
    "deadline",
)


@dataclasses.dataclass
class Assignment:
    """The settings in one [lab.N] table."""

    name: str  # "1", "3-raft"
    points: dict[str, int]  # by a test's name, or "part II"
    drop: list[str]  # the tests and parts that are left out
    safety_cap: float | None  # percent of a part's maximum
    reveal: str  # one of REVEAL
    earlier: str  # one of tree.EARLIER
    wrong_answer_cap: int | None = None  # percent; None: the course's


@dataclasses.dataclass
class Deadline:
    """Work that is due at one time: an assignment, or some of its parts."""

    term: "Term"
    lab: Assignment
    name: str  # "2", "1-a"
    key: str  # the key of its table in course.toml
    parts: list[str]  # empty: all parts
    due: datetime.datetime
    weight: float | None  # None: the default; see commands/term/weights.py
    column: str
    manual_maximums: dict[str, float]  # the maximum of each item

    @property
    def lab_number(self) -> str:
        return self.name.partition("-")[0]

    @property
    def directory(self) -> str:
        """The deadline's grading directory."""
        return str(self.term.directory / "grades" / f"lab{self.name}")


class OwnWeek(NamedTuple):
    """A week of the site's schedule that the instructor has filled."""

    topic: str
    reading: str


@dataclasses.dataclass
class Term:
    """The contents of course.toml."""

    directory: Path  # the term's directory
    name: str
    zone: datetime.tzinfo
    late_rules: LateRules  # without a due date
    labs: dict[str, Assignment] = dataclasses.field(default_factory=dict)
    # Sorted by due date.
    deadlines: list[Deadline] = dataclasses.field(default_factory=list)
    format: int = FORMAT
    start: datetime.date | None = None  # a day in week 1
    weeks: dict[int, OwnWeek] = dataclasses.field(default_factory=dict)

    @property
    def path(self) -> Path:
        return self.directory / FILE

    def lab(self, name: str) -> Assignment:
        if name not in self.labs:
            raise Fatal(
                f"{self.path} has no [lab.{name}]" + nearest_hint(name, self.labs)
            )
        return self.labs[name]

    def deadline(self, name: str) -> Deadline:
        known = {deadline.name: deadline for deadline in self.deadlines}
        if name not in known:
            raise Fatal(
                f"{self.path}: no deadline is called {name}; choose "
                "from " + ", ".join(known)
            )
        return known[name]

    def deadline_at(self, directory: str) -> Deadline | None:
        """Returns the deadline whose directory is or contains `out`."""
        for deadline in self.deadlines:
            if Path(directory).resolve().is_relative_to(deadline.directory):
                return deadline
        return None

    def deadlines_of(self, lab: Assignment) -> list[Deadline]:
        return [deadline for deadline in self.deadlines if deadline.lab is lab]


def nearest_hint(text: str, names: Iterable[str]) -> str:
    """Returns a hint that names the most similar of `names`, for the end of an error
    message."""
    known = {name.casefold(): name for name in names}
    similar = difflib.get_close_matches(text.casefold(), known, 1, 0)
    return f'; the nearest is "{known[similar[0]]}"' if similar else ""


class TomlTable:
    """A TOML table. Its methods return checked values, or raise Fatal with the file and
    the key."""

    def __init__(self, path: Path, key: str, values: dict[str, Any]) -> None:
        self.path, self.key, self.values = path, key, values

    def full_key(self, name: str) -> str:
        """Returns a setting's full key, such as lab.1.due."""
        quoted = name if re.fullmatch(r"[\w-]+", name) else f'"{name}"'
        return f"{self.key}.{quoted}".removeprefix(".")

    def refuse(self, name: str, reason: str) -> NoReturn:
        """Raises Fatal with the file, the setting's full key, and the reason."""
        raise Fatal(clean(f"{self.path}: {self.full_key(name)}: {reason}"))

    def check_keys(self, *names: str) -> "TomlTable":
        """Returns this table, or raises Fatal if it has a key other than `names`."""
        for name in self.values:
            if name not in names:
                self.refuse(name, "unknown key" + nearest_hint(name, names))
        return self

    def table(self, name: str) -> "TomlTable":
        values = self.values.get(name, {})
        if not isinstance(values, dict):
            self.refuse(name, f"expected a table: [{self.full_key(name)}]")
        return TomlTable(self.path, self.full_key(name), values)

    def text(self, name: str, default: str | None = None) -> str:
        value = self.values.get(name, default)
        if not isinstance(value, str):
            self.refuse(name, "expected text in quotation marks")
        return " ".join(value.split())

    def choice(self, name: str, choices: tuple[str, ...]) -> str:
        """Returns one of `choices`. The first is the default."""
        value = self.text(name, choices[0])
        if value not in choices:
            self.refuse(
                name,
                f"\"{value}\" is not one of {', '.join(choices)}"
                + nearest_hint(value, choices),
            )
        return value

    def texts(self, name: str) -> list[str]:
        """Returns a list of strings, which is empty if the key is missing."""
        value = self.values.get(name, [])
        if not isinstance(value, list) or not all(
            isinstance(item, str) for item in value
        ):
            self.refuse(name, 'expected a list: ["one", "another"]')
        return value

    def number(self, name: str, default: int = 0, maximum: int = NUMBER_MAX) -> float:
        """Returns a number from 0 to `most`."""
        value = self.values.get(name, default)
        if type(value) not in (int, float) or not 0 <= value <= maximum:
            self.refuse(
                name, f"expected a number from 0 to {maximum}, without quotation marks"
            )
        return float(value)

    def integer(self, name: str, maximum: int = NUMBER_MAX) -> int:
        """Returns a whole number from 0 to `most`."""
        if not self.number(name, maximum=maximum).is_integer():
            self.refuse(name, "expected a whole number")
        return int(self.number(name))

    def setting(self, name: str, allowed: AllowedValues) -> str | float:
        """Returns a word or number that `allowed` permits."""
        if allowed.words:
            return self.choice(name, allowed.words)
        if allowed.is_integer:
            return self.integer(name, allowed.maximum)
        return self.number(name, maximum=allowed.maximum)

    def date_time(self, name: str, zone: datetime.tzinfo) -> datetime.datetime:
        """Returns a date and time in the zone. A date alone means 23:59."""
        text = str(self.values.get(name, ""))
        parsed, in_utc = (
            datetimes.due_date(text, tz) for tz in (zone, datetime.timezone.utc)
        )
        if not parsed or not in_utc or not 1970 < parsed.year < 3000:
            self.refuse(name, f'"{text}" is not a date; write it as "2026-10-12 23:59"')
        local = parsed.astimezone(datetime.timezone.utc).astimezone(zone)
        # A text without a zone of its own is a local time, which clocks may skip.
        if parsed != in_utc and local.time() != in_utc.time():
            self.refuse(name, f'daylight saving time in {zone} skips "{text}"')
        return local


def parse_toml(path: Path) -> TomlTable:
    """Reads a TOML file, and returns its top table."""
    toml = libraries.load("tomllib" if sys.version_info >= (3, 11) else "tomli", FILE)
    try:
        text, _ = spreadsheet.decode(str(path), path.read_bytes())
    except Fatal as error:
        raise Fatal(
            str(error).replace(spreadsheet.SAVE_AS, "save it as text in UTF-8")
        ) from None
    text = text.replace("\xa0", " ")  # in text copied from a web page
    try:
        return TomlTable(path, "", toml.loads(text))
    except (ValueError, RecursionError) as error:
        position = re.search(r"at line (\d+)", str(error))
        line = text.split("\n")[int(position[1]) - 1].strip() if position else ""
        hint = (
            '; text and dates need straight quotation marks: "..."'
            if "=" in line and '"' not in line
            else ""
        )
        raise Fatal(clean(f"{path}: {error}: {line[:100]}{hint}")) from None


def read_deadline(term: Term, lab: Assignment, name: str, table: TomlTable) -> Deadline:
    """Returns the deadline that a table of course.toml describes."""
    manual = table.table("manual")
    return Deadline(
        term,
        lab,
        name,
        table.key,
        table.texts("parts"),
        table.date_time("due", term.zone),
        table.number("weight") if "weight" in table.values else None,
        table.text("column", ""),
        {item: manual.number(item) for item in manual.values},
    )


def add_lab(term: Term, name: str, table: TomlTable) -> None:
    """Adds a [lab.N] table to the term, with its deadlines."""
    table.check_keys(*LAB_KEYS, *DEADLINE_KEYS)
    points, deadlines = table.table("points"), table.table("deadline")
    lab = term.labs[name] = Assignment(
        name,
        {test: points.integer(test) for test in points.values},
        table.texts("drop"),
        table.number("safety_cap", maximum=100)
        if "safety_cap" in table.values
        else None,
        table.choice("reveal", REVEAL_CHOICES),
        table.choice("earlier", tree.EARLIER),
    )
    if "wrong_answer_cap" in table.values:
        lab.wrong_answer_cap = table.integer("wrong_answer_cap", maximum=100)
    if not deadlines.values:
        term.deadlines.append(read_deadline(term, lab, name, table))
    for label in deadlines.values:
        for key in sorted(table.values.keys() & DEADLINE_KEYS):
            table.refuse(
                key,
                "this lab has several deadlines: move the key "
                f"into one, such as [{deadlines.full_key(label)}]",
            )
        if (
            not re.fullmatch("[A-Za-z0-9]{1,20}", label)
            or f"{name}-{label}" in assignments.NAMES
        ):
            deadlines.refuse(label, "choose another name, of letters and digits")
        deadline_table = deadlines.table(label).check_keys("parts", *DEADLINE_KEYS)
        if not deadline_table.texts("parts"):
            deadline_table.refuse("parts", "list the parts due at this deadline")
        term.deadlines.append(
            read_deadline(term, lab, f"{name}-{label}", deadline_table)
        )


def add_late_rules(term: Term, late: TomlTable) -> None:
    for key in late.values:
        setattr(term.late_rules, key, late.setting(key, SETTINGS[key]))


def add_schedule(term: Term, table: TomlTable) -> None:
    """Adds the term's first day, and the instructor's own weeks."""
    weeks = table.table("week")
    if "start" in table.values:
        term.start = table.date_time("start", term.zone).date()
        if term.deadlines and term.deadlines[0].due.date() < term.start:
            table.refuse("start", f"is after lab {term.deadlines[0].name} is due")
    elif weeks.values:
        table.refuse("start", "is missing; the numbers of weeks count from this date")
    for number in weeks.values:
        if number not in map(str, range(1, WEEKS_MAX + 1)):
            weeks.refuse(number, f"expected a week's number, from 1 to {WEEKS_MAX}")
        week = weeks.table(number).check_keys("topic", "reading")
        topic, reading = week.text("topic"), week.text("reading", "")
        term.weeks[int(number)] = OwnWeek(clean(topic), clean(reading))


def read(directory: Path) -> Term:
    """Reads the settings of the term in the directory `top`."""
    table = parse_toml(directory / FILE)
    if table.number("format", FORMAT) not in range(1, FORMAT + 1):
        table.refuse(
            "format",
            f"this release reads formats 1 to {FORMAT}; a "
            "higher format needs a newer release of the course",
        )
    table.check_keys("format", "name", "zone", "start", "late", "lab", "week")
    for key in sorted({"format", "name", "zone"} - table.values.keys()):
        table.refuse(key, "is missing")
    zone_name = table.text("zone")
    try:
        zone = datetimes.zone_of(zone_name)
    except Fatal as error:
        table.refuse("zone", str(error))
    term = Term(
        directory,
        table.text("name"),
        zone,
        LateRules(zone),
        format=table.integer("format"),
    )
    add_late_rules(term, table.table("late").check_keys(*SETTINGS))
    labs = table.table("lab").check_keys(
        *(name for name in assignments.NAMES if name != "0"),
        *(path.stem[3:] for path in directory.glob("record/lab*.json")),
    )
    for name, reason in assignments.given_away(list(labs.values)).items():
        labs.refuse(name, reason)
    for name in labs.values:
        add_lab(term, name, labs.table(name))
    term.deadlines.sort(key=lambda deadline: deadline.due)
    add_schedule(term, table)
    return term


def find_term(directory: str) -> Term | None:
    """Returns the term that contains `directory`, or None."""
    start = Path(directory).resolve()
    return next(
        (
            read(parent)
            for parent in (start, *start.parents)
            if (parent / FILE).is_file()
        ),
        None,
    )
