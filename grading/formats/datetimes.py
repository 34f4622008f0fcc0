"""Parses dates and times as course systems, spreadsheets and people write
them, in the languages of translations.csv.

The zone is that in the text, else the given zone, else the machine's (TZ). A
time skipped in spring uses the old offset; a time repeated in autumn means the
first one. For an ambiguous date such as 12/10/2026, other dates in the same
file may show the order (`day_first`).

dateutil and dateparser silently misread some of the forms in
tests/test_datetimes.py, and late penalties depend on them.
"""
import contextlib
import datetime
import functools
import itertools
import re
import typing
import zoneinfo

from grading.formats import translations
from grading.support.errors import Fatal

NEAR = datetime.timedelta(days=60)  # an upload or extension, to its due date
MONTHS = """january february march april may june july august september october
    november december""".split()
WEEKDAYS = "monday tuesday wednesday thursday friday saturday sunday".split()
# Other words that say nothing about the time, in the languages of translations.csv.
FILLERS = set(
    """a alle am at by d de del den feira h kl las le nd o of om on ore pm r rd st t th
    um v à às в г 日 일""".split()
)
# Date patterns, applied after month names were replaced, as in #10#.
DATES = (
    r"(?P<year>\d{4})[-/.] ?(?P<month>\d\d?)[-/.] ?(?P<day>\d\d?)",
    r"(?P<day>\d\d?)\D{0,5}#(?P<month>\d+)#\D{0,5}(?P<year>\d{4}|\d\d)",
    r"#(?P<month>\d+)#\D{0,3}(?P<day>\d\d?)\D{1,4}(?P<year>\d{4})",
    r"(?P<year>\d{4})\D{0,3}#(?P<month>\d+)#\D{0,3}(?P<day>\d\d?)",
    r"(?P<day>\d\d?)\. ?(?P<month>\d\d?)\. ?(?P<year>\d{4}|\d\d)",
    r"(?P<one>\d\d?)[-/](?P<two>\d\d?)[-/](?P<year>\d{4}|\d\d)",
)
TIMES = (
    r"(?P<hour>\d\d?)(?P<colon>[:.h-])(?P<minute>\d\d)"
    r"((?P=colon)(?P<second>\d\d)([.,]\d+)?)?( ?(?P<half>[ap]m))?",
    r"(?P<hour>\d\d?)(?P<minute>\d\d)? ?(?P<half>[ap]m)",
    r"(?:(?<=\d{4} )|(?<=\d{4}, ))(?P<hour>\d\d?)(?P<minute>\d\d)",  # after the year
    r"",
)
FORMS = [
    rf"[^\d#]*{date}(?!\d)[^\d#]*?{time}(?!\d)(?P<zone>.*)"
    for date, time in itertools.product(DATES, TIMES)
]
YEARLESS = re.compile(r"(\D*[^\W\d] +\d\d?)((?: +(?:at|by) .*)?)")
STAMP = re.compile(r"(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)\d{3}")  # Sakai's

# Hours ahead of UTC. CST, IST and BST are omitted: they are ambiguous.
ABBREVIATIONS = {
    "z": 0,
    "utc": 0,
    "gmt": 0,
    "wet": 0,
    "west": 1,
    "cet": 1,
    "mez": 1,
    "cest": 2,
    "mesz": 2,
    "eet": 2,
    "eest": 3,
    "msk": 3,
    "jst": 9,
    "kst": 9,
    "aest": 10,
    "aedt": 11,
    "nzst": 12,
    "nzdt": 13,
    "est": -5,
    "edt": -4,
    "mst": -7,
    "mdt": -6,
    "pst": -8,
    "pdt": -7,
}


# --- zones -------------------------------------------------------------------


@functools.cache
def zones() -> dict[str, str]:
    return {name.casefold(): name for name in zoneinfo.available_timezones()}


def zone_of(name: str) -> zoneinfo.ZoneInfo:
    """Looks up a zone name such as Europe/Berlin, ignoring case."""
    if name[:1].isupper():  # unlike right/UTC and the other files that are not zones
        with contextlib.suppress(KeyError, ValueError, OSError):
            return zoneinfo.ZoneInfo(name)  # zones() opens each zone's file
    if not zones():
        raise Fatal(
            "this machine has no time zone data: install the package "
            "tzdata (apt install tzdata, or pip install tzdata)"
        )
    if name.casefold() not in zones():
        like = [
            zone
            for zone in zones().values()
            if zone.casefold().split("/")[-1] == name.casefold()
        ]
        advice = f"use a name such as {(like or ['Europe/Berlin'])[0]}"
        if not like and "us/eastern" not in zones():  # Debian 13, Ubuntu 24.04
            advice += "; older names, such as US/Eastern, need the package "
            advice += "tzdata-legacy"
        raise Fatal(f'unknown time zone "{name}": {advice}')
    return zoneinfo.ZoneInfo(zones()[name.casefold()])


def local(time: datetime.datetime, zone: datetime.tzinfo | None) -> datetime.datetime:
    """Interprets a wall-clock time in `zone`. The result has a fixed UTC
    offset, so that subtraction gives elapsed time."""
    there = time.replace(tzinfo=zone) if zone else time.astimezone()
    offset, name = there.utcoffset(), there.tzname()
    assert offset is not None and name is not None
    return there.replace(tzinfo=datetime.timezone(offset, name))


def named(name: str, year: int, zone: datetime.tzinfo | None) -> datetime.tzinfo | None:
    """Resolves a zone abbreviation, preferring the course's own zone."""
    for month in (1, 7):
        there = local(datetime.datetime(year, month, 1), zone).tzinfo
        if str(there).casefold() == name:
            return there
    if name in ABBREVIATIONS:
        return datetime.timezone(
            datetime.timedelta(hours=ABBREVIATIONS[name]), name.upper()
        )
    return zone_of(name) if name[:1].isalpha() and name in zones() else None


def written(
    text: str, year: int, zone: datetime.tzinfo | None
) -> datetime.tzinfo | None:
    """Parses the zone after a time, defaulting to `zone`. Raises ValueError if
    the text is not understood."""
    text = re.sub(r"o'clock|uhr|^h\b", "", text).strip(" .,()")
    if not text:
        return zone
    match = re.match(r"(?:utc|gmt)?([+-])(\d\d?):?(\d\d)?(?![\d:])", text)
    if match:
        ahead = datetime.timedelta(hours=int(match[2]), minutes=int(match[3] or 0))
        return datetime.timezone(-ahead if match[1] == "-" else ahead)
    found = named(text, year, zone)
    if found is None:
        raise ValueError(text)
    return found


# --- times -------------------------------------------------------------------


@functools.cache
def months() -> dict[str, int]:
    """Maps month names in all languages to their numbers."""
    return {
        word: MONTHS.index(name) + 1
        for language in translations.languages().values()
        for word, name in language.items()
        if name in MONTHS
    }


@functools.cache
def in_numbers(word: str) -> str:
    """Replaces October, Oct or Okt by #10#, and translates am and pm."""
    if word in months():
        return f"#{months()[word]}#"
    for half in ("am", "pm"):
        if any(
            language.get(word) == half for language in translations.languages().values()
        ):
            return half
    like = {n for name, n in months().items() if name.startswith(word)}
    return f"#{like.pop()}#" if len(word) > 2 and len(like) == 1 else word


@functools.cache
def simple(text: str) -> str:
    """Normalizes a date so that only numbers, am, pm and the zone matter."""
    text = translations.plain(text)
    text = re.sub(r"(\d) ?[年月년월]", r"\1-", text)
    text = re.sub(r"\b([ap])\. ?m\b\.?", r"\1m", text)
    text = re.sub(r"[^\W\d_]+", lambda match: in_numbers(match[0]), text)
    text = re.sub(r"\b([ap]m) ?(\d\d?:[\d:]+)", r"\2 \1", text)  # 下午11:41
    text = re.sub(r"(?<!\S)(12 )?noon\b", "12 pm", text)
    return re.sub(r"#\d+#(?=.*#)", "", text)  # "mar." can also be Tuesday


def order(found: dict[str, str], day_first: bool | None) -> tuple[int, int]:
    """Returns (month, day); raises ValueError if the order is ambiguous."""
    if "month" in found:
        return int(found["month"]), int(found["day"])
    one, two = int(found["one"]), int(found["two"])
    if one > 12 or two > 12:
        day_first = one > 12
    elif day_first is None and one != two:
        raise ValueError("ambiguous")
    return (two, one) if day_first else (one, two)


def time_of(found: dict[str, str], day_first: bool | None) -> datetime.datetime:
    """Returns the wall-clock time; raises ValueError if it is invalid."""
    year, hour = int(found["year"]), int(found.get("hour", 0))
    minute, second = int(found.get("minute", 0)), int(found.get("second", 0))
    if "half" in found:
        if not 0 < hour <= 12:
            raise ValueError("no such hour")
        hour %= 12
        if found["half"] == "pm":
            hour += 12
    if len(found["year"]) == 2:
        year += 2000
    midnight = hour == 24 and minute == second == 0  # the end of the day
    day = datetime.datetime(
        year,
        *order(found, day_first),
        0 if midnight else hour,
        minute,
        min(second, 59),
    )
    return day + datetime.timedelta(days=1) if midnight else day


def moment(
    text: str, zone: datetime.tzinfo | None = None, day_first: bool | None = None
) -> datetime.datetime | None:
    """Parses a date and time; returns None if it is not understood."""
    stamp = STAMP.fullmatch(text.strip())
    if stamp:
        text = "{}-{}-{} {}:{}:{} UTC".format(*stamp.groups())
    text = simple(text)
    for form in FORMS:
        match = re.fullmatch(form, text)
        if match is None:
            continue
        found = {k: v for k, v in match.groupdict().items() if v}
        try:
            time = time_of(found, day_first)
            return local(time, written(found.get("zone", ""), time.year, zone))
        except (ValueError, OverflowError):
            continue
    return None


def is_known(word: str) -> bool:
    words = (pair for one in translations.languages().values() for pair in one.items())
    days = WEEKDAYS + [day for day, english in words if english == "weekday"]
    return word in FILLERS or any(day.startswith(word) for day in days)


def due_date(
    text: str, zone: datetime.tzinfo | None, day_first: bool | None = None
) -> datetime.datetime | None:
    """Parses a date that a person has typed; without a time, it means 23:59. Unlike
    moment(), it skips no unknown word, such as AoE."""
    for full in f"{text} 23:59", text:
        matches = (re.fullmatch(form, simple(full)) for form in FORMS)
        match = next(
            (one for one in matches if one and "hour" in one.groupdict()), None
        )
        if match and (due := moment(full, zone, day_first)):
            words = re.findall(r"[^\W\d_]+", match.string[: match.start("zone")])
            return due if all(map(is_known, words)) else None
    return None


def with_year(text: str, near: datetime.datetime | None) -> str:
    """Canvas leaves out the current year, as in "Oct 6 at 9:30am". Inserts the year
    that puts such a date closest to `near`."""
    match = YEARLESS.fullmatch(text)
    if match is None or near is None:
        return text
    years, near_s = (near.year - 1, near.year, near.year + 1), near.timestamp()
    dates = [f"{match[1]}, {year}{match[2]}" for year in years]
    return min(dates, key=lambda date: abs(seconds(date) - near_s))


def day_is_first(texts: typing.Iterable[str]) -> bool | None:
    """Infers from a file's unambiguous dates whether the day comes first.
    Returns None if there are no such dates, or if they disagree."""
    pairs = [re.match(r"\D*(\d\d?)[-/](\d\d?)[-/]\d", text) for text in texts]
    found = {
        int(pair[1]) > 12
        for pair in pairs
        if pair and (int(pair[1]) > 12) != (int(pair[2]) > 12)
    }
    return found.pop() if len(found) == 1 else None


def day_is_first_near(text: str, near: datetime.datetime | None) -> bool | None:
    """Returns the order of day and month that alone puts a date such as 11/2/2026 close
    to `near`. Returns None if both orders do, or neither."""
    if near is None:
        return None
    orders = []
    for day_first in True, False:
        time = moment(text, near.tzinfo, day_first)
        if time is not None and abs(time - near) <= NEAR:
            orders.append(day_first)
    return orders[0] if len(orders) == 1 else None


def said(when: datetime.datetime) -> str:
    """Formats a time as "Monday, 12 October 2026, 23:59 CEST"."""
    return f"{when:%A}, {when.day} {when:%B %Y, %H:%M %Z}"


def seconds(text: str) -> float:
    """Returns the Unix time, or 0 if the text is not understood."""
    when = moment(text)
    return when.timestamp() if when else 0


def plain(text: str) -> str:
    """Converts to local time, as 2026-10-12T23:59:10. Returns text that is not
    understood unchanged."""
    when = moment(text)
    return (
        when.astimezone().replace(tzinfo=None, microsecond=0).isoformat()
        if when
        else text
    )
