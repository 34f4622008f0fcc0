"""Reads and checks a term's settings, TERM/course.toml.

A *term* is one run of the course. It has *assignments*, and each assignment has one or
more *deadlines*:

    format = 2
    name = "Distributed Systems"
    zone = "Europe/Rome"

    [lab.1]               # an assignment with one deadline, called "1"
    due = "2026-10-12 23:59"

    [lab.2.deadline.a]    # one deadline of assignment 2, called "2-a"
    parts = ["A"]
    due = "2026-10-26 23:59"

Start with read(). docs/reference/term-settings.md describes all keys.
commands/term/scheme.py checks the names of tests and parts against the handout.
"""
import dataclasses
import datetime
import re
from pathlib import Path
from typing import NamedTuple

from grading.formats import datetimes
from grading.gradebook.settings.late_rules import NO_EFFECT, SETTINGS, LateRules
from grading.gradebook.settings.toml_table import TomlTable, nearest_hint, parse_toml
from grading.support.errors import Fatal
from grading.support.text import clean
from handout import assignments, tree

FILE = "course.toml"
# The newest format of course.toml.
FORMAT = 2
# What students see of hidden tests. The first value is the default.
REVEAL_CHOICES = ("names", "points", "all")
WEEKS_MAX = 53
REQUIRED_KEYS = ("format", "name", "zone")
DEADLINE_KEYS = ("due", "weight", "column", "manual", *SETTINGS)
LAB_KEYS = (
    "points",
    "drop",
    "safety_cap",
    "wrong_answer_cap",
    "finding_cap",
    "reveal",
    "earlier",
    "deadline",
)


@dataclasses.dataclass
class Assignment:
    """The settings in one [lab.N] table."""

    name: str  # such as "1" or "3-raft"
    points: dict[str, int]  # changed points, by a test's name or "part II"
    drop: list[str]  # the tests and parts that are left out
    safety_cap: float | None  # the percentage of a part left after a safety violation
    reveal: str  # one of REVEAL_CHOICES
    earlier: str  # how the handout includes earlier labs: one of tree.EARLIER
    # The percentage of a part left after a wrong answer; None for the default.
    wrong_answer_cap: int | None = None
    finding_cap: int | None = None  # the same, after any other finding of a check


@dataclasses.dataclass
class Deadline:
    """Work that is due at one time: an assignment, or some of its parts."""

    term: "Term"
    lab: Assignment
    name: str  # such as "2" or "1-a"
    key: str  # its table in course.toml, such as "lab.1.deadline.a"
    parts: list[str]  # empty: all parts
    due: datetime.datetime
    weight: float | None  # in the term's total; None: see commands/term/weights.py
    column: str  # its column in the LMS's gradebook, or ""
    manual_maximums: dict[str, float]  # by item that is graded by hand
    late_rules: LateRules  # the term's, with this table's changes and due date
    late_keys: dict[str, str]  # by rule: the key that sets it, such as "late.last_day"

    @property
    def lab_number(self) -> str:
        """The lab's number, such as "3" for the deadline "3-raft-a"."""
        return self.name.partition("-")[0]

    @property
    def directory(self) -> str:
        """The deadline's grading directory."""
        return str(self.term.directory / "grades" / f"lab{self.name}")

    def describe_late_rules(self) -> list[str]:
        """Describes the deadline's rules for late work, in sentences."""
        rules = self.late_rules
        is_waived = self.term.late_rules.percent_a_day and not rules.percent_a_day
        if is_waived and rules.last_day != 0:
            return ["There is no penalty per late day.", *rules.describe()]
        return rules.describe()


class OwnWeek(NamedTuple):
    """A week of the site's schedule that the instructor has filled."""

    topic: str
    reading: str


@dataclasses.dataclass
class Term:
    """The contents of course.toml."""

    directory: Path  # it contains course.toml
    name: str
    zone: datetime.tzinfo
    late_rules: LateRules  # those of [late], without a due date
    late_keys: dict[str, str] = dataclasses.field(default_factory=dict)  # see Deadline
    labs: dict[str, Assignment] = dataclasses.field(default_factory=dict)
    # Sorted by due date.
    deadlines: list[Deadline] = dataclasses.field(default_factory=list)
    start: datetime.date | None = None  # a day in week 1
    weeks: dict[int, OwnWeek] = dataclasses.field(default_factory=dict)  # by number

    @property
    def path(self) -> Path:
        """The path of course.toml."""
        return self.directory / FILE

    def lab(self, name: str) -> Assignment:
        """Returns the assignment with this name, or raises Fatal."""
        if name not in self.labs:
            raise Fatal(
                f"{self.path} has no [lab.{name}]" + nearest_hint(name, self.labs)
            )
        return self.labs[name]

    def deadline(self, name: str) -> Deadline:
        """Returns the deadline with this name, or raises Fatal."""
        known = {deadline.name: deadline for deadline in self.deadlines}
        if name not in known:
            raise Fatal(
                f"{self.path}: no deadline is called {name}; choose "
                "from " + ", ".join(known)
            )
        return known[name]

    def deadline_at(self, directory: str) -> Deadline | None:
        """Returns the deadline whose grading directory is or contains `directory`, or
        None."""
        for deadline in self.deadlines:
            if Path(directory).resolve().is_relative_to(deadline.directory):
                return deadline
        return None

    def deadlines_of(self, lab: Assignment) -> list[Deadline]:
        """Returns an assignment's deadlines, earliest first."""
        return [deadline for deadline in self.deadlines if deadline.lab is lab]

    @property
    def charges_by_day(self) -> bool:
        """Whether the grader, and so not the LMS, deducts for late days."""
        all_rules = [self.late_rules, *(each.late_rules for each in self.deadlines)]
        return any(rules.percent_a_day for rules in all_rules)

    def check_late_rules(self) -> None:
        """Raises Fatal for a rule that an assignment would promise without effect."""
        for deadline in [] if self.charges_by_day else self.deadlines:
            for rule in deadline.late_rules.idle_settings:
                raise Fatal(f"{self.path}: {deadline.late_keys[rule]} {NO_EFFECT}")

    def describe_late_exceptions(self) -> list[str]:
        """Returns a text for each deadline whose late rules differ from the term's."""
        exceptions = []
        for deadline in self.deadlines:
            sentences = deadline.describe_late_rules()
            if sentences != self.late_rules.describe():
                rules = " ".join(sentences) or "The rules above do not apply."
                exceptions.append(f"Lab {deadline.name} has its own rules. {rules}")
        return exceptions

    def describe_late_rules(self) -> list[str]:
        """Describes the rules for late work of all deadlines."""
        return self.late_rules.describe() + self.describe_late_exceptions()


def late_keys_in(table: TomlTable) -> dict[str, str]:
    """Returns the full key of each late rule that a table sets, by the rule."""
    return {rule: table.full_key(rule) for rule in SETTINGS if rule in table.values}


def read_late_rules(term: Term, table: TomlTable) -> LateRules:
    """Returns the late rules of the deadline that a table describes."""
    rules = dataclasses.replace(term.late_rules, due=table.date_time("due", term.zone))
    for rule in late_keys_in(table):
        field = "free_days_limit" if rule == "free_days" else rule
        setattr(rules, field, table.setting(rule, SETTINGS[rule]))
    if (rules.free_days_limit or 0) > rules.free_days:
        table.refuse(
            "free_days",
            "limits how many of the term's free days this deadline uses, but the term "
            f"has only {rules.free_days}: give it more under [late]",
        )
    return rules


def save_free_days(term: Term) -> None:
    """If late days cost points only at some deadlines, the others use no free days
    (rule 5 of docs/reference/grading-rules.md)."""
    all_rules = [deadline.late_rules for deadline in term.deadlines]
    if any(rules.percent_a_day for rules in all_rules):
        for rules in all_rules:
            if not rules.percent_a_day:
                rules.free_days_limit = 0


def read_deadline(term: Term, lab: Assignment, name: str, table: TomlTable) -> Deadline:
    """Returns the deadline that a table of course.toml describes."""
    manual = table.table("manual")
    own_keys = late_keys_in(table)
    own_keys.pop("free_days", None)  # it sets only a limit
    return Deadline(
        term=term,
        lab=lab,
        name=name,
        key=table.key,
        parts=table.texts("parts"),
        due=table.date_time("due", term.zone),
        weight=table.number("weight") if "weight" in table.values else None,
        column=table.text("column", ""),
        manual_maximums={item: manual.number(item) for item in manual.values},
        late_rules=read_late_rules(term, table),
        late_keys=term.late_keys | own_keys,
    )


def add_lab(term: Term, name: str, table: TomlTable) -> None:
    """Adds a [lab.N] table to the term, with its deadlines."""
    if "late" in table.values:
        table.refuse("late", "write these keys next to the deadline's `due`")
    table.check_keys(*LAB_KEYS, *DEADLINE_KEYS)
    points, deadlines = table.table("points"), table.table("deadline")
    lab = term.labs[name] = Assignment(
        name=name,
        points={test: points.integer(test) for test in points.values},
        drop=table.texts("drop"),
        safety_cap=read_safety_cap(table),
        reveal=table.choice("reveal", REVEAL_CHOICES),
        earlier=table.choice("earlier", tree.EARLIER),
    )
    if "wrong_answer_cap" in table.values:
        lab.wrong_answer_cap = table.integer("wrong_answer_cap", maximum=100)
    if "finding_cap" in table.values:
        lab.finding_cap = table.integer("finding_cap", maximum=100)
    if not deadlines.values:
        term.deadlines.append(read_deadline(term, lab, name, table))
    for suffix in deadlines.values:
        for key in sorted(table.values.keys() & DEADLINE_KEYS):
            table.refuse(
                key,
                "this lab has several deadlines: move the key "
                f"into one, such as [{deadlines.full_key(suffix)}]",
            )
        add_named_deadline(term, lab, suffix, deadlines)


def read_safety_cap(table: TomlTable) -> float | None:
    """Returns the `safety_cap` of a [lab.N] table, or None if it has none."""
    if "safety_cap" not in table.values:
        return None
    return table.number("safety_cap", maximum=100)


def add_named_deadline(
    term: Term, lab: Assignment, suffix: str, deadlines: TomlTable
) -> None:
    """Adds the table [lab.N.deadline.SUFFIX] to the term, as the deadline N-SUFFIX."""
    name = f"{lab.name}-{suffix}"
    if not re.fullmatch("[A-Za-z0-9]{1,20}", suffix) or name in assignments.NAMES:
        deadlines.refuse(suffix, "choose another name, of letters and digits")
    table = deadlines.table(suffix).check_keys("parts", *DEADLINE_KEYS)
    if not table.texts("parts"):
        table.refuse("parts", "list the parts due at this deadline")
    term.deadlines.append(read_deadline(term, lab, name, table))


def add_late_rules(term: Term, late: TomlTable) -> None:
    """Sets the term's late rules from the [late] table."""
    term.late_keys = late_keys_in(late)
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
    """Reads the settings of the term in `directory`. Raises Fatal if one is invalid."""
    table = parse_toml(directory / FILE)
    if table.number("format", FORMAT) not in range(1, FORMAT + 1):
        table.refuse(
            "format",
            f"this release reads formats 1 to {FORMAT}; a "
            "higher format needs a newer release of the course",
        )
    table.check_keys(*REQUIRED_KEYS, "start", "late", "lab", "week")
    for key in REQUIRED_KEYS:
        if key not in table.values:
            table.refuse(key, "is missing")
    zone_name = table.text("zone")
    if not zone_name:
        table.refuse("zone", 'fill in your time zone, such as "America/New_York"')
    try:
        zone = datetimes.zone_of(zone_name)
    except Fatal as error:
        table.refuse("zone", str(error))
    term = Term(directory, table.text("name"), zone, LateRules(zone))
    add_late_rules(term, table.table("late").check_keys(*SETTINGS))
    labs = table.table("lab").check_keys(*allowed_assignments(directory))
    # A lab's guided form would reveal the design that its open form asks for.
    # given_away() finds such pairs, as in [lab.2] with [lab.2-open].
    for name, reason in assignments.given_away(list(labs.values)).items():
        labs.refuse(name, reason)
    for name in labs.values:
        add_lab(term, name, labs.table(name))
    term.deadlines.sort(key=lambda deadline: deadline.due)
    save_free_days(term)
    add_schedule(term, table)
    return term


def allowed_assignments(directory: Path) -> list[str]:
    """Returns the names of the assignments that a term may have: the course's graded
    labs, and those that the term has already handed out."""
    graded = [name for name in assignments.NAMES if name != "0"]  # lab 0 has no grade
    records = directory.glob("record/lab*.json")
    return graded + [path.stem.removeprefix("lab") for path in records]


def find_term(directory: str) -> Term | None:
    """Returns the term that contains `directory`, or None."""
    start = Path(directory).resolve()
    for candidate in (start, *start.parents):
        if (candidate / FILE).is_file():
            return read(candidate)
    return None
