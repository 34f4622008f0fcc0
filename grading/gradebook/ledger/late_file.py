"""Reads DIR/late.csv, in which the instructor decides about late work.

    rule,value,student
    due,2026-10-15 23:59,ann              Ann has an extension
    uploaded,2026-10-14 09:05,cy@81d0e4   that attempt was uploaded at this time
    days,2,"Doe, Jane"                    Jane's work is two days late
    attempt,bob@3fa2c1,bob                that attempt counts for Bob
    free days,5,ann                       Ann has five free days for the whole term

If the grader lacks an upload's time, add_blank_times() appends an `uploaded` entry for
the instructor to fill in. The entry is ignored while its value is empty.

Outside a term, entries without a student set the class's rules: `due`, `zone` and those
in settings/late_rules.py.
"""
import codecs
import dataclasses
import datetime
import json
import os
import typing
from pathlib import Path

from grading.formats import datetimes, spreadsheet
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import SETTINGS, AllowedValues, LateRules
from grading.support.errors import Fatal
from grading.support.storage import write_whole
from grading.support.text import plural

COLUMNS = ["rule", "value", "student"]
CLASS_RULES = ("due", "zone", *SETTINGS)  # fields of LateRules
STUDENT_RULES = ("due", "uploaded", "days", "attempt", "free_days")
PLAUSIBLE_YEARS = range(1971, 3000)
# A due date may have been postponed this far past an extension.
POSTPONEMENT_MAX = datetime.timedelta(days=14)
# A file's first two bytes show whether it is in UTF-16.
ENCODING_BY_BOM = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


class LateEntry(typing.NamedTuple):
    """An entry of late.csv about one student or team."""

    location: str  # such as "DIR/late.csv:2"
    student: str
    rule: str  # one of STUDENT_RULES
    value: typing.Any  # a time, a number of days, or the name of an attempt


def read(
    path: str, deadline: term_settings.Deadline | None = None
) -> tuple[LateRules, list[LateEntry]]:
    """Returns the class-wide rules, and the per-student entries."""
    parser = LateFileParser(path, deadline)
    if os.path.exists(path):
        parser.read()
    return parser.rules, parser.entries


def free_days_entries(term: term_settings.Term) -> list[LateEntry]:
    """Returns the entries that give students more free days. Such an entry holds for
    the whole term, whichever deadline's file it is in."""
    return [
        entry
        for deadline in term.deadlines
        for entry in read(f"{deadline.directory}/late.csv", deadline)[1]
        if entry.rule == "free_days"
    ]


def add_blank_times(path: str, labels: list[str]) -> None:
    """Appends an `uploaded` entry without a value for each of these attempts, unless it
    already has one. Keeps the file's columns, delimiter and encoding."""
    if not labels:
        return
    data = (",".join(COLUMNS) + "\r\n").encode()  # the header of a new file
    if os.path.exists(path):
        data = Path(path).read_bytes()
    table = spreadsheet.table_in(path, data, {"rule"})
    rows = [dict(zip(table.titles, cells)) for _, cells in table.rows]
    with_entry = {row["student"] for row in rows if row["rule"].lower() == "uploaded"}
    text = "".join(
        blank_time(label, table) for label in labels if label not in with_entry
    )
    if not text:
        return
    encoding = ENCODING_BY_BOM.get(data[:2], "ascii")
    if not data.endswith("\n".encode(encoding)):
        text = "\r\n" + text
    write_whole(path, data + text.encode(encoding))


def blank_time(label: str, table: spreadsheet.Table) -> str:
    """Returns the line `uploaded,,LABEL`, with the table's columns and delimiter."""
    cells = {"rule": "uploaded", "student": label}
    return table.delimiter.join(cells.get(title, "") for title in table.titles) + "\r\n"


class LateFileParser:
    """Parses one late.csv into class-wide `rules` and per-student `entries`."""

    def __init__(self, path: str, deadline: term_settings.Deadline | None) -> None:
        self.path = path
        self.deadline = deadline
        self.rules = LateRules()
        self.entries: list[LateEntry] = []
        # Where each class-wide rule was set, for error messages.
        self.rule_locations: dict[str, str] = {}
        # Whether 10/12/2026 means December 10; None if the file does not show it.
        self.day_first: bool | None = None
        if deadline:
            self.adopt_term_rules(deadline)

    def adopt_term_rules(self, deadline: term_settings.Deadline) -> None:
        """Takes all class-wide rules from course.toml. The file may only repeat
        them."""
        self.rules = dataclasses.replace(deadline.late_rules)
        toml_keys = deadline.late_keys | {"due": f"{deadline.key}.due", "zone": "zone"}
        for rule, key in toml_keys.items():
            self.rule_locations[rule] = f"{key} in {deadline.term.path}"

    def read(self) -> None:
        """Parses the file. Raises Fatal for an invalid entry, or a missing setting."""
        rows = spreadsheet.read(self.path, COLUMNS)
        self.day_first = datetimes.day_is_first(row.cells["value"] for row in rows)
        # Parse the zone first, and then the other class-wide rules: a student's date
        # needs the zone, and may take its year from the class's due date.
        # Sorting is stable, so the second sort decides first.
        rows.sort(key=lambda row: bool(row.cells["student"]))
        rows.sort(key=lambda row: row.cells["rule"].casefold() != "zone")
        for line_number, cells in rows:
            location = f"{self.path}:{line_number}"
            rule = "_".join(cells["rule"].lower().split())
            check_rule(location, rule, cells)
            if rule == "uploaded" and not cells["value"]:
                continue
            value = self.parse_value(location, rule, cells)
            if cells["student"]:
                self.entries.append(LateEntry(location, cells["student"], rule, value))
            else:
                self.set_class_rule(line_number, rule, value, cells)
        self.check_complete()
        self.check_extensions()
        self.check_free_days()

    def check_complete(self) -> None:
        """Raises Fatal if the entries need a due date or a zone that is missing."""
        if self.rules.due is None and self.needs_due_date():
            raise Fatal(f'{self.path}: add a class-wide entry with "due"')
        has_times = any(entry.rule == "uploaded" for entry in self.entries)
        if self.rules.zone is None and (self.rules.due or has_times):
            raise Fatal(f"{self.path}: add your time zone, as in zone,Europe/Berlin,")

    def check_extensions(self) -> None:
        """Raises Fatal for an extension that would be ignored for a mistyped date."""
        for entry in self.entries:
            if entry.rule != "due" or self.rules.due is None:
                continue
            if entry.value < self.rules.due - POSTPONEMENT_MAX:
                raise Fatal(
                    f"{entry.location}: the extension ends on {entry.value:%F}, long "
                    f"before the due date {self.rules.due:%F}: correct or remove it"
                )

    def check_free_days(self) -> None:
        """Raises Fatal for an entry that does not give its student more free days. Its
        value may have been meant as a number of additional days."""
        for entry in self.entries:
            if entry.rule != "free_days":
                continue
            if self.deadline is None:
                raise Fatal(
                    f"{entry.location}: only a term can give a student more free days: "
                    'give an extension with the rule "due"'
                )
            if entry.value <= self.rules.free_days:
                raise Fatal(
                    f"{entry.location}: every student has "
                    f"{plural(self.rules.free_days, 'free day')}: write the higher "
                    f'total that "{entry.student}" gets, or remove the entry'
                )

    def needs_due_date(self) -> bool:
        """Returns whether the file has a rule or entry that makes sense only with a due
        date."""
        defaults = LateRules(self.rules.zone, attempt=self.rules.attempt)  # need none
        if self.rules != defaults:
            return True
        return any(entry.rule in ("due", "days") for entry in self.entries)

    def set_class_rule(
        self, line_number: int, rule: str, value: object, cells: dict[str, str]
    ) -> None:
        """Sets a class-wide rule. Raises Fatal if course.toml or another entry gives
        the rule a different value."""
        entry = f'{self.path}:{line_number}: {cells["rule"]} "{cells["value"]}"'
        is_different = value != getattr(self.rules, rule)
        if is_different and rule in self.rule_locations:
            message = (
                f"{entry} contradicts {self.rule_locations[rule]}: remove one of them"
            )
            if rule == "due" and not self.deadline:
                message += "; for parts with their own dates, see --parts"
            raise Fatal(message)
        if is_different and self.deadline:
            table = "late" if rule == "free_days" else self.deadline.key
            raise Fatal(
                f"{entry}: a term has the class's rules in {self.deadline.term.path}: "
                f"remove this entry, and add {rule} = {json.dumps(value)} to [{table}]"
            )
        setattr(self.rules, rule, value)
        self.rule_locations.setdefault(rule, f"line {line_number}")

    def parse_value(self, location: str, rule: str, cells: dict[str, str]) -> object:
        """Parses an entry's value, according to its rule."""
        text = " ".join(cells["value"].split())  # a pasted date may have odd spaces
        if rule in ("due", "uploaded"):
            text = datetimes.with_year(text, self.rules.due)
        if rule == "due":
            return self.parse_due_date(location, text)
        if rule == "uploaded":
            return self.parse_upload_time(location, text)
        if rule == "zone":
            return parse_zone(location, text)
        if rule == "attempt" and cells["student"]:
            return text
        allowed = SETTINGS.get(rule, AllowedValues())  # `days` takes any whole number
        return parse_setting(location, cells["rule"], text, allowed)

    def order_of(self, text: str) -> bool | None:
        """Returns whether a date has the day first, by the file's other dates or else
        by the due date."""
        if self.day_first is not None:
            return self.day_first
        return datetimes.day_is_first_near(text, self.rules.due)

    def parse_upload_time(self, location: str, text: str) -> datetime.datetime:
        """Parses an upload time, which needs both a date and a time of day."""
        zone = self.rules.zone
        time = datetimes.moment(text, zone, self.order_of(text))
        # If a time of day can be appended to the text, the text has none.
        with_time_of_day = datetimes.moment(f"{text} 23:59", zone, day_first=True)
        is_bare_date = with_time_of_day is not None
        if time is not None and not is_bare_date and time.year in PLAUSIBLE_YEARS:
            return time
        example = "" if is_bare_date else self.both_readings(text)
        raise Fatal(
            f'{location}: uploaded "{text}": write the date and time of the upload as '
            + (example or "2026-10-14 09:05")
        )

    def both_readings(self, text: str) -> str:
        """Returns both meanings of an ambiguous date such as 10/12/2026, joined by
        "or", for an error message. Returns "" for any other text."""
        if datetimes.due_date(text, self.rules.zone, self.day_first):
            return ""
        times = [
            datetimes.due_date(text, self.rules.zone, day_first)
            for day_first in (True, False)
        ]
        return " or ".join(f"{time.day} {time:%b %Y %R}" for time in times if time)

    def parse_due_date(self, location: str, text: str) -> datetime.datetime:
        """Parses a due date. Without a time of day, it means 23:59."""
        due = datetimes.due_date(text, self.rules.zone, self.order_of(text))
        if due is not None and due.year in PLAUSIBLE_YEARS:
            return due
        example = self.both_readings(text) or "2026-10-12 23:59"
        raise Fatal(f'{location}: due "{text}": write it as {example}')


def check_rule(location: str, rule: str, cells: dict[str, str]) -> None:
    """Raises Fatal unless the rule is one of STUDENT_RULES in an entry with a student,
    or one of CLASS_RULES in an entry without."""
    scope, known = "class-wide", list(CLASS_RULES)
    if cells["student"]:
        scope, known = "per-student", list(STUDENT_RULES)
    if rule not in known:
        expected = ", ".join(known).replace("_", " ")
        raise Fatal(
            f'{location}: unknown {scope} rule "{cells["rule"]}"; expected {expected}'
        )


def parse_zone(location: str, text: str) -> datetime.tzinfo:
    """Parses the name of a time zone, such as Europe/Rome."""
    try:
        return datetimes.zone_of(text)
    except Fatal as error:
        raise Fatal(f"{location}: {error}") from None


def parse_setting(
    location: str, rule: str, text: str, allowed: AllowedValues
) -> object:
    """Parses a number or word that must be one of the allowed values."""
    if text.casefold() in allowed.words:
        return text.casefold()
    if allowed.words:
        raise Fatal(
            f'{location}: {rule} "{text}": {" or ".join(allowed.words)} is needed'
        )
    try:
        value = float(text.replace(",", ".").rstrip("% "))
    except ValueError:
        value = -1  # fails the range check below
    is_in_range = 0 <= value <= allowed.maximum
    if is_in_range and not allowed.is_integer:
        return value
    if is_in_range and value.is_integer():
        return int(value)
    kind = "whole number" if allowed.is_integer else "number"
    raise Fatal(
        f'{location}: {rule} "{text}": a {kind} from 0 to {allowed.maximum} is needed'
    )
