"""Defines the rules for late work, which course.toml or late.csv sets."""
import dataclasses
import datetime
from typing import Any, NamedTuple

DAY = datetime.timedelta(days=1)


class AllowedValues(NamedTuple):
    """A rule's allowed values."""

    maximum: int = 10_000  # numbers go from 0 to this
    is_integer: bool = True  # whether a number must be an integer
    words: tuple[str, ...] = ()  # if there are any, they replace the numbers


# Each key is a field of Rules, and a key of [late] in course.toml. late.csv writes
# spaces for "_".
SETTINGS = {
    "percent_a_day": AllowedValues(100, is_integer=False),
    "free_days": AllowedValues(),
    "last_day": AllowedValues(),
    "grace_minutes": AllowedValues(),
    "attempt": AllowedValues(words=("latest", "best")),
}


@dataclasses.dataclass
class LateRules:
    """The late rules of one deadline."""

    zone: datetime.tzinfo | None = None  # None: the machine's
    due: datetime.datetime | None = None
    percent_a_day: float = 0
    free_days: int = 0  # for each student, in the whole term
    last_day: int | None = None  # work with more days late gets no points
    grace_minutes: int = 0
    attempt: str = "latest"  # which attempt counts: "latest" or "best"

    @property
    def penalizes_lateness(self) -> bool:
        """Whether late work can lose points."""
        return self.percent_a_day != 0 or self.last_day is not None

    def to_json(self) -> dict[str, Any]:
        """Returns the rules as JSON fields for the journal, without the zone."""
        due = self.due.timestamp() if self.due else None
        return {"due": due} | {name: getattr(self, name) for name in SETTINGS}

    def updated_from_json(self, stored: dict[str, Any] | None) -> "LateRules":
        """Returns a copy of these rules with the values from stored(), if any are
        given."""
        values = dict(stored or {})
        if values.get("due"):
            due = datetime.datetime.fromtimestamp(values["due"], datetime.timezone.utc)
            values["due"] = due.astimezone(self.zone)
        return dataclasses.replace(self, **values)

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
        sentences = []
        if self.percent_a_day:
            sentences.append(
                f"Late work loses {self.percent_a_day:g} % "
                "of its points per day or partial day."
            )
        if self.free_days:
            sentences.append(f"Free late days for the whole term: {self.free_days}.")
        if self.last_day is not None:
            sentences.append(
                f"Work that is more than {self.last_day} days late gets no points."
            )
        if self.grace_minutes:
            sentences.append(f"Grace period: {self.grace_minutes} minutes.")
        if self.attempt == "best":
            sentences.append("Your best attempt counts.")
        return sentences
