"""Parses the upload times of one deadline, as its rosters and downloads write them.

Each LMS has its own format, and a text such as "10/12/2026 09:05" is ambiguous. So a
TimeParser first looks at all of a deadline's texts. If one of them is "13/12/2026", the
day comes first in the others too. Otherwise, the due date may rule out one reading.
"""
import datetime
from collections.abc import Iterable

from grading.formats import datetimes
from grading.gradebook.settings.late_rules import LateRules


class TimeParser:
    """Parses and compares the times of one deadline."""

    def __init__(self, rules: LateRules, texts: set[str]) -> None:
        """Infers the order of day and month from `texts`. A time without a zone of its
        own is taken to be in that of the rules."""
        self.rules = rules
        self.day_first = datetimes.day_is_first(texts)
        self._cache: dict[str, datetime.datetime | None] = {"": None}

    def parse(self, text: str) -> datetime.datetime | None:
        """Returns the time in a text, or None if it is empty or not understood."""
        if text not in self._cache:
            day_first = self.day_first
            if day_first is None:
                day_first = datetimes.day_is_first_near(text, self.rules.due)
            self._cache[text] = datetimes.moment(text, self.rules.zone, day_first)
        return self._cache[text]

    def is_same_minute(self, text: str, other: str) -> bool:
        """Returns whether two texts give the same minute. Seconds are ignored, since
        rosters may leave them out."""
        if text == other:
            return True
        first, second = self.parse(text), self.parse(other)
        if first is None or second is None:
            return False
        return first.timestamp() // 60 == second.timestamp() // 60

    def is_among(self, text: str, others: Iterable[str]) -> bool:
        """Returns whether one of `others` gives the same minute as `text`."""
        return any(self.is_same_minute(text, other) for other in others)
