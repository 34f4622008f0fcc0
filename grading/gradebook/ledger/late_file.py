"""Reads DIR/late.csv: extensions, lateness, and the attempts that count.

    rule,value,student
    due,2026-10-15 23:59,ann
    uploaded,2026-10-14 09:05,cy@81d0e4
    days,2,"Doe, Jane"
    attempt,bob@3fa2c1,bob

An `uploaded` line without a value is ignored. prefill() adds such lines, for the
instructor to fill in.

Outside a term, lines without a student set class-wide rules: `due`, `zone` and
those in late_rules.py.
"""
import codecs
import dataclasses
import datetime
import os
import typing
from pathlib import Path

from grading.formats import datetimes, spreadsheet
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import SETTINGS, AllowedValues, LateRules
from grading.support.errors import Fatal
from grading.support.storage import write_whole

COLUMNS = ["rule", "value", "student"]
CLASS_RULES = ("due", "zone", *SETTINGS)  # fields of Rules
STUDENT_RULES = ("due", "uploaded", "days", "attempt")
ENCODING_BY_BOM = {codecs.BOM_UTF16_LE: "utf-16-le", codecs.BOM_UTF16_BE: "utf-16-be"}


class LateEntry(typing.NamedTuple):
    """An entry of late.csv about one student or team."""

    location: str  # "DIR/late.csv:2"
    student: str
    rule: str  # one of STUDENT_RULES
    value: object  # a time, a number of days, or the name of an attempt


def read(
    path: str, deadline: term_settings.Deadline | None = None
) -> tuple[LateRules, list[LateEntry]]:
    """Returns the class-wide rules, and the per-student lines."""
    file = LateFileParser(path, deadline)
    if os.path.exists(path):
        file.read()
    return file.rules, file.entries


def add_blank_times(path: str, labels: list[str]) -> None:
    """Appends an `uploaded` line without a value for each label that has no `uploaded`
    line yet. Keeps the file's columns, delimiter and encoding."""
    if not labels:
        return
    data = (",".join(COLUMNS) + "\r\n").encode()
    if os.path.exists(path):
        data = Path(path).read_bytes()
    table = spreadsheet.table_in(path, data, {"rule"})
    rows = [dict(zip(table.titles, cells)) for _, cells in table.rows]
    already_listed = {
        row["student"] for row in rows if row["rule"].lower() == "uploaded"
    }
    new_rows = [
        {"rule": "uploaded", "student": label}
        for label in labels
        if label not in already_listed
    ]
    text = "".join(
        table.delimiter.join(row.get(title, "") for title in table.titles) + "\r\n"
        for row in new_rows
    )
    encoding = ENCODING_BY_BOM.get(data[:2], "ascii")
    if not data.endswith("\n".encode(encoding)):
        text = "\r\n" + text
    if new_rows:
        write_whole(path, data + text.encode(encoding))


class LateFileParser:
    """Parses one late.csv into class-wide `rules` and per-student `lines`."""

    def __init__(self, path: str, deadline: term_settings.Deadline | None) -> None:
        self.path = path
        self.deadline = deadline
        self.rules = LateRules()
        self.entries: list[LateEntry] = []
        self.rule_locations: dict[str, str] = {}  # where each class-wide rule was set
        # Whether 10/12/2026 means December 10; None if the file does not show it.
        self.day_first: bool | None = None
        if deadline:
            self.rules = dataclasses.replace(deadline.term.late_rules, due=deadline.due)
            keys = {rule: f"late.{rule}" for rule in SETTINGS}
            keys |= {"due": f"{deadline.key}.due", "zone": "zone"}
            for rule, key in keys.items():
                self.rule_locations[rule] = f"{key} in {deadline.term.path}"

    def read(self) -> None:
        """Parses the file. Raises Fatal for an invalid entry, or a missing due date."""
        rows, _ = spreadsheet.read(self.path, COLUMNS)
        self.day_first = datetimes.day_is_first(row.cells["value"] for row in rows)
        # Parse the zone first, and then the other class-wide rules: a student's date
        # needs the zone, and may take its year from the class's due date.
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
        if self.rules.due is None and self.needs_due_date():
            raise Fatal(f'{self.path}: add a class-wide entry with "due"')

    def needs_due_date(self) -> bool:
        """Whether the file has a rule or line that makes sense only with a due date."""
        defaults = LateRules(attempt=self.rules.attempt)  # `attempt` needs no due date
        if self.rules != defaults:
            return True
        return any(entry.rule in ("due", "days") for entry in self.entries)

    def set_class_rule(
        self, line_number: int, rule: str, value: object, cells: dict[str, str]
    ) -> None:
        """Sets a class-wide rule. Raises Fatal if course.toml or another line gives the
        rule a different value."""
        if rule in self.rule_locations and value != getattr(self.rules, rule):
            message = (
                f'{self.path}:{line_number}: {cells["rule"]} "{cells["value"]}" '
                f"contradicts {self.rule_locations[rule]}: remove one of them"
            )
            if rule == "due" and not self.deadline:
                message += "; for parts with their own dates, see --parts"
            raise Fatal(message)
        setattr(self.rules, rule, value)
        self.rule_locations.setdefault(rule, f"line {line_number}")

    def parse_value(self, location: str, rule: str, cells: dict[str, str]) -> object:
        """Parses an entry's value, according to its rule."""
        text = " ".join(cells["value"].split())  # a pasted date may have odd spaces
        if rule == "due":
            return self.parse_due_date(
                location, datetimes.with_year(text, self.rules.due)
            )
        if rule == "uploaded":
            return self.parse_upload_time(
                location, datetimes.with_year(text, self.rules.due)
            )
        if rule == "zone":
            return parse_zone(location, text)
        if rule == "attempt" and cells["student"]:
            return text
        return parse_setting(
            location, cells["rule"], text, SETTINGS.get(rule, AllowedValues())
        )

    def parse_upload_time(self, location: str, text: str) -> datetime.datetime:
        """Parses an upload time, which needs both a date and a time of day."""
        zone = self.rules.zone
        time = datetimes.moment(text, zone, self.day_first)
        # If a time of day can be appended to the text, the text has none.
        is_bare_date = datetimes.moment(f"{text} 23:59", zone, True) is not None
        if time is not None and not is_bare_date and 1970 < time.year < 3000:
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
        return " or ".join(f"{time:%Y-%m-%d %H:%M}" for time in times if time)

    def parse_due_date(self, location: str, text: str) -> datetime.datetime:
        """Parses a due date. Without a time of day, it means 23:59."""
        due = datetimes.due_date(text, self.rules.zone, self.day_first)
        if due is not None and 1970 < due.year < 3000:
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
    try:
        return datetimes.zone_of(text)
    except Fatal as error:
        raise Fatal(f"{location}: {error}") from None


def parse_setting(
    location: str, rule: str, text: str, setting: AllowedValues
) -> object:
    """Parses a number or word that must be within the setting's range."""
    if text.casefold() in setting.words:
        return text.casefold()
    if setting.words:
        raise Fatal(
            f'{location}: {rule} "{text}": {" or ".join(setting.words)} is needed'
        )
    try:
        value = float(text.replace(",", ".").rstrip("% "))
    except ValueError:
        value = -1  # fails the range check below
    is_in_range = 0 <= value <= setting.maximum
    if is_in_range and not setting.is_integer:
        return value
    if is_in_range and value.is_integer():
        return int(value)
    kind = "whole number" if setting.is_integer else "number"
    raise Fatal(
        f'{location}: {rule} "{text}": a {kind} from 0 to {setting.maximum} is needed'
    )
