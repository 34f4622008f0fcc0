"""Reads what a row of a class list says about the state of a student's work.

Moodle joins several statuses by " - ", in the teacher's language:

    Submitted for grading - 1 day 1 hour late - Extension granted until: ...

moodle_words.csv has their translations, like formats/translations.csv. A language
pack that lacks a word shows it in English, so a cell may mix languages.
"""
import dataclasses
import functools
import os
import re

from grading.formats import columns, translations
from grading.formats.columns import Word
from grading.formats.translations import plain

TABLE = os.path.join(os.path.dirname(__file__), "moodle_words.csv")
STATES = Word.NOTHING, Word.DRAFT, Word.SUBMITTED, Word.REOPENED
# Moodle writes a span in its largest unit and the next one, and cuts off the rest.
UNITS = {"day": 86400, "hour": 3600, "min": 60, "sec": 1}
YEAR = re.compile(r"(?<!\d)\d{4}(?!\d)")
AMOUNT = re.compile(r"(\d+) ?([^\d\s]+)")


@dataclasses.dataclass(frozen=True)
class Status:
    state: Word | None = None  # one of STATES; None: the list does not say
    is_late: bool = False
    late_s: range | None = None  # how late; None: the list does not say
    extension: str = ""  # its end, as the list writes it
    is_locked: bool = False  # the gradebook locks or overrides the grade
    unknown: str = ""  # text that is not understood


@functools.cache
def moodle_words() -> dict[str, str]:
    """Maps the words of all languages to English."""
    every = translations.read(TABLE).values()
    return {word: english for words in every for word, english in words.items()}


def is_no_group(cell: str) -> bool:
    """Moodle writes a sentence if a student needs exactly one group, and lacks it."""
    return moodle_words().get(plain(cell)) == "no group"


@functools.cache
def patterns() -> list[tuple[re.Pattern[str], Word | str]]:
    """Each pattern matches a status and the separator after it. The longest come
    first, since "Graded - resubmitted" is one status."""
    known = [
        (word, columns.MOODLE.words[english])
        for word, english in moodle_words().items()
        if english in columns.MOODLE.words
    ]
    known.sort(key=lambda pair: -len(pair[0]))
    value = r"((?:(?! -).)*\d(?:(?! -).)*)"
    return [
        (re.compile(re.escape(word).replace(r"\{\}", value) + r"(?: -|$)"), meaning)
        for word, meaning in known
    ]


def span_of(text: str) -> range | None:
    """Returns the seconds that "1 day 9 hours" may be; None for other units."""
    amounts = [
        (int(number), UNITS.get(moodle_words().get(unit, ""), 0))
        for number, unit in AMOUNT.findall(text)
    ]
    if not amounts or not all(unit_s for _, unit_s in amounts):
        return None
    least = sum(number * unit_s for number, unit_s in amounts)
    step = max((s for s in UNITS.values() if s < amounts[0][1]), default=1)
    return range(least, least + step)


def next_part(text: str) -> tuple[Word | str | None, str, str]:
    """Returns the first status's meaning and value, and the text after it."""
    for pattern, meaning in patterns():
        if match := pattern.match(text):
            return meaning, "".join(match.groups()), text[match.end() :]
    part, _, rest = text.partition(" -")
    return None, part, rest


@functools.cache
def of_moodle(cell: str, can_change: str) -> Status:
    """can_change: the cell below "Grade can be changed"."""
    values: dict[Word | str | None, str] = {}
    # Moodle 5 writes an apostrophe before a cell that looks like a formula.
    rest = plain(cell.removeprefix("'").replace("\n", " - "))
    while rest := rest.lstrip(" -"):
        meaning, value, rest = next_part(rest)
        values.setdefault(meaning, value)
        if meaning is None and YEAR.search(value):
            values[Word.EXTENSION] = value  # the only status with a year
    answer = columns.MOODLE.words.get(moodle_words().get(plain(can_change), ""))
    if answer not in (Word.YES, Word.NO):
        values.setdefault(None, can_change)
    return Status(
        state=next((state for state in STATES if state in values), None),
        is_late=Word.LATE_BY in values,
        late_s=span_of(values.get(Word.LATE_BY, "")),
        extension=values.get(Word.EXTENSION, ""),
        is_locked=answer is Word.NO,
        unknown=values.get(None, ""),
    )


def of_gradescope(cell: str, lateness: str) -> Status:
    """lateness: such as 26:00:05."""
    word = columns.GRADESCOPE.words.get(plain(cell))
    state = word if isinstance(word, Word) else None
    if cell and state is None:
        return Status(unknown=cell)
    match = re.fullmatch(r"(\d{1,5}):(\d\d):(\d\d)", lateness)
    if match is None:
        return Status(state, unknown=lateness)
    late_s = int(match[1]) * 3600 + int(match[2]) * 60 + int(match[3])
    return Status(state, late_s > 0, range(late_s, late_s + 1))


def of_mark(cell: str) -> Status:
    """Reads a column that says whether work is late."""
    marks = columns.CLASSROOM_50.words | columns.ANY_TABLE.words
    if cell and plain(cell) not in marks:
        return Status(unknown=cell)
    return Status(is_late=marks.get(plain(cell)) is Word.YES)
