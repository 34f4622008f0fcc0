"""Reads the dates in Moodle's grading worksheet.

An extension is part of the status. If the assignment has user or group overrides,
three columns follow the status: each student's first day, due date and cut-off date.

Times are in the zone of the downloader's profile, which the file does not name. But
a status says how late an upload is, so each late row shows Moodle's due date.
"""
import datetime
import re
from collections.abc import Callable

from grading.formats import datetimes
from grading.formats.columns import Use, titles
from grading.formats.people import Person
from grading.formats.spreadsheet import Table
from grading.formats.status import YEAR
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.settings.late_rules import DAY, LateRules

WORD = re.compile(r"[^\s:\uff1a]+")
MINUTE_S = 60  # the precision of a worksheet's times


def extensions(worksheet: RosterFile, rules: LateRules) -> dict[str, str]:
    """Returns the text of each student's extension or later due date, by uid."""
    dates = due_dates(worksheet)
    later = {date for date in set(dates.values()) if may_be_later(date, rules)}
    own_dates = {uid: date for uid, date in dates.items() if date in later}
    granted = {uid: row.status.extension for uid, row in worksheet.rows.items()}
    texts = [*own_dates.items(), *granted.items()]
    return {uid: text for uid, text in texts if YEAR.search(text)}


def may_be_later(date: str, rules: LateRules) -> bool:
    """Whether a due date in Moodle may be later than the term's. A date within the
    grace period is not later."""
    due = datetimes.moment(date, rules.zone)
    return not due or not rules.due or rules.days_late(rules.due, due) > 0


def due_dates(worksheet: RosterFile) -> dict[str, str]:
    """Returns the text of each student's due date, by uid, if the worksheet has that
    column."""
    column, rows = due_date_column(worksheet.table), worksheet.table.rows
    if column < 0:
        return {}
    return {uid: rows[row.row][1][column] for uid, row in worksheet.rows.items()}


def due_date_column(table: Table) -> int:
    """Returns the index of the due date's column, or -1. If the title is in an unknown
    language, the position decides."""
    column = table.column(*titles(Use.DUE))
    status, following = table.column("status"), table.column("group", "grade")
    if column < 0 and status >= 0 and following == status + 4:
        return status + 2  # the second of the three columns that follow the status
    return column


def extension_end(text: str, zone: datetime.tzinfo | None) -> datetime.datetime | None:
    """Parses the date that ends an extension's text; None if it is not understood."""
    for word in WORD.finditer(text):
        if end := datetimes.moment(text[word.start() :], zone):
            return end
    return None


# --- Moodle's due date and the term's ----------------------------------------


def may_match_due_date(earliest: float, latest: float, rules: LateRules) -> bool:
    """Whether a due date in Moodle between these two Unix times would agree with the
    term's. Moodle's date may include the grace period. It may also be earlier by whole
    days, if only the term's date was postponed."""
    assert rules.due is not None
    due = rules.due.astimezone(rules.zone).replace(second=0, tzinfo=None)
    days = max(0, round((rules.due.timestamp() - latest) / DAY.total_seconds()))
    postponed = datetimes.local(due - days * DAY, rules.zone).timestamp()
    with_grace = postponed + rules.grace_minutes * MINUTE_S
    return earliest <= with_grace and postponed <= latest


def fits_due_date(
    row: Person, uploaded: datetime.datetime | None, rules: LateRules
) -> bool:
    """Whether a row's upload time and lateness agree with the term's due date."""
    if uploaded is None or row.status.state is None or row.status.unknown:
        return True
    time, late_s = uploaded.timestamp(), row.status.late_s
    assert rules.due is not None
    if not row.status.is_late:
        return rules.days_late(rules.due, uploaded) == 0
    if late_s is None:
        return may_match_due_date(0, time + MINUTE_S, rules) and uploaded >= rules.due
    return may_match_due_date(time - late_s.stop, time + MINUTE_S - late_s.start, rules)


def offsets_from_due_date(
    worksheet: RosterFile, rules: LateRules
) -> dict[str, datetime.timedelta]:
    """Returns how far each of the worksheet's due dates is after the term's."""
    assert rules.due is not None
    term_due = rules.due.astimezone(rules.zone).replace(second=0, tzinfo=None)
    return {
        text: due.replace(tzinfo=None) - term_due
        for text in dict.fromkeys(due_dates(worksheet).values())
        if (due := datetimes.moment(text, rules.zone))
    }


def contradicting_due_dates(
    worksheet: RosterFile, sections: list[RosterFile], rules: LateRules
) -> list[str]:
    """Returns the worksheet's due dates that contradict the term's.

    If no date has the term's time of day, all dates are returned, since the zone may
    differ. An earlier date is normally a postponement that Moodle lacks. It is a
    contradiction only if other students, in any section, have the term's due date.
    """
    offsets = offsets_from_due_date(worksheet, rules)
    grace = datetime.timedelta(minutes=rules.grace_minutes)
    if all(offset % DAY > grace for offset in offsets.values()):
        return list(offsets)
    all_offsets = [
        offset
        for section in (worksheet, *sections)
        for offset in offsets_from_due_date(section, rules).values()
    ]
    if any(offset.days == 0 and offset <= grace for offset in all_offsets):
        return [text for text, offset in offsets.items() if offset.days < 0]
    return []


def contradictions(
    worksheet: RosterFile,
    sections: list[RosterFile],  # the worksheets of other students
    rules: LateRules,
    moment: Callable[[str], datetime.datetime | None],
) -> list[str]:
    """Describes each cell that shows another time zone or due date than the term's.
    moment: parses an upload's time."""
    if rules.due is None or not rules.penalizes_lateness:
        return []
    extended = extensions(worksheet, rules)
    unfit = contradicting_due_dates(worksheet, sections, rules)
    cells = [f'its due date is "{text}"' for text in unfit]
    cells += [
        f'it calls an upload of "{row.time}" {describe_lateness(row)}'
        for uid, row in worksheet.rows.items()
        if uid not in extended and not fits_due_date(row, moment(row.time), rules)
    ]
    return cells


def describe_lateness(row: Person) -> str:
    """Returns a row's lateness in words."""
    if row.status.late_s is None:
        return "late" if row.status.is_late else "on time"
    hours, minutes = divmod(row.status.late_s.start // MINUTE_S, 60)
    return f"{hours}:{minutes:02} hours late"
