"""Defines the rules for late work, and counts how many days late an upload is.

A term sets the rules in course.toml (term_settings.py). Outside a term, they are in
late.csv (ledger/late_file.py). For example, with these rules, work that is three days
late loses 10 %, and uses up both of the student's free late days:

    [late]
    percent_a_day = 10
    free_days = 2

A deadline's table may change each of these keys. There, `free_days` limits how many of
the term's free days the deadline may use.

Rule numbers refer to docs/reference/grading-rules.md.
"""
import dataclasses
import datetime
from typing import NamedTuple

from grading.support.text import plural

DAY = datetime.timedelta(days=1)
# Follows the name of a setting or entry.
NO_EFFECT = (
    "has no effect, since the grader deducts nothing per late day: remove it, and "
    "enter it in the LMS; or set percent_a_day, and turn off the LMS's late policy"
)


class AllowedValues(NamedTuple):
    """The values that one setting may have: either numbers or words."""

    maximum: int = 10_000  # numbers go from 0 to this
    is_integer: bool = True  # whether a number must be an integer
    words: tuple[str, ...] = ()  # if there are any, they replace the numbers


# Each key is a field of LateRules, and a key of [late] and of a deadline's table in
# course.toml. late.csv writes spaces for "_".
SETTINGS = {
    "percent_a_day": AllowedValues(maximum=100, is_integer=False),
    "free_days": AllowedValues(),
    "last_day": AllowedValues(),
    "grace_minutes": AllowedValues(),
    "attempt": AllowedValues(words=("latest", "best")),
}


@dataclasses.dataclass
class LateRules:
    """The late rules of one deadline."""

    zone: datetime.tzinfo | None = None  # None: the computer's time zone
    due: datetime.datetime | None = None  # None: no work is late
    percent_a_day: float = 0  # the penalty for each late day that is not free
    free_days: int = 0  # late days without a penalty, for each student and term
    last_day: int | None = None  # work with more days late gets no points
    grace_minutes: int = 0  # subtracted from each upload's time
    attempt: str = "latest"  # which attempt counts: "latest" or "best"
    free_days_limit: int | None = None  # the most that this deadline may use

    @property
    def penalizes_lateness(self) -> bool:
        """Whether late work can lose points."""
        return self.percent_a_day != 0 or self.last_day is not None

    @property
    def accepts_free_days(self) -> bool:
        """Whether a student who has free days may use any for this deadline."""
        return self.last_day != 0 and self.free_days_limit != 0

    @property
    def idle_settings(self) -> list[str]:
        """The settings that reduce a penalty which these rules do not have."""
        idle = []
        if self.free_days and not self.percent_a_day:
            idle.append("free_days")
        if self.grace_minutes and not self.penalizes_lateness:
            idle.append("grace_minutes")
        return idle

    def usable_free_days(self, left: int) -> int:
        """Returns how many of the free days that are `left` this deadline may use."""
        if self.free_days_limit is None:
            return left
        return min(left, self.free_days_limit)

    def days_late(self, due: datetime.datetime, when: datetime.datetime) -> int:
        """Counts the days late, rounding up (rule 4). A day ends when local clocks show
        the due time again, and the due minute includes its seconds."""
        end_of_due_minute = due.replace(second=0) + datetime.timedelta(minutes=1)
        late_from = end_of_due_minute.timestamp()
        handed_in = when.timestamp() - 60 * self.grace_minutes
        if handed_in < late_from:
            return 0
        elapsed = self._local_time(handed_in) - self._local_time(late_from)
        full_days = max(0, elapsed // DAY)  # clocks may have been set back
        return full_days + 1

    def _local_time(self, timestamp: float) -> datetime.datetime:
        """Returns what clocks in the term's zone show at that moment."""
        local = datetime.datetime.fromtimestamp(timestamp, self.zone)
        return local.replace(tzinfo=None)

    def describe(self) -> list[str]:
        """Describes the rules for the assignment's text."""
        sentences = self._describe_penalty()
        if self.grace_minutes:
            sentences.append(f"Grace period: {self.grace_minutes} minutes.")
        if self.attempt == "best":
            sentences.append("Your best attempt counts.")
        return sentences

    def _describe_penalty(self) -> list[str]:
        """Describes what late work costs."""
        if self.last_day == 0:
            even = ", even with free late days" if self.free_days else ""
            return [f"Late work gets no points{even}."]
        sentences = []
        if self.percent_a_day:
            sentences.append(
                f"Late work loses {self.percent_a_day:g} % "
                "of its points per day or partial day."
            )
        if self.free_days:
            sentences.append(f"Free late days for the whole term: {self.free_days}.")
        if self.free_days and self.free_days_limit is not None:
            most = f"at most {self.free_days_limit}" if self.free_days_limit else "none"
            sentences.append(f"This deadline uses {most} of them.")
        if self.last_day is not None:
            days = plural(self.last_day, "day")
            sentences.append(f"Work that is more than {days} late gets no points.")
        return sentences
