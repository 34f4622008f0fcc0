"""The rules for late work, shared by course.toml and late.csv."""
import dataclasses
import datetime
from typing import NamedTuple

DAY = datetime.timedelta(days=1)


class Setting(NamedTuple):
    """A rule's allowed values: `words`, or numbers from 0 to `most`."""

    most: int = 10_000
    whole: bool = True
    words: tuple[str, ...] = ()


# The keys are those of [late] and Rules. late.csv writes spaces for "_".
SETTINGS = {
    "percent_a_day": Setting(100, whole=False),
    "free_days": Setting(),
    "last_day": Setting(),
    "grace_minutes": Setting(),
    "attempt": Setting(words=("latest", "best")),
}


@dataclasses.dataclass
class Rules:
    zone: datetime.tzinfo | None = None  # None: the machine's
    due: datetime.datetime | None = None
    percent_a_day: float = 0
    free_days: int = 0
    last_day: int | None = None
    grace_minutes: int = 0
    attempt: str = "latest"

    @property
    def charge(self) -> bool:
        """Whether late work can lose points."""
        return bool(self.percent_a_day) or self.last_day is not None

    def days_late(self, due: datetime.datetime, when: datetime.datetime) -> int:
        """Counts days late, rounding up. A day ends when local clocks show the
        due time again, and the due minute includes its seconds."""
        end = due.replace(second=0) + datetime.timedelta(minutes=1)
        start, now = end.timestamp(), when.timestamp() - 60 * self.grace_minutes
        if now < start:
            return 0
        first, last = (
            datetime.datetime.fromtimestamp(seconds, self.zone).replace(tzinfo=None)
            for seconds in (start, now)
        )
        return max(0, (last - first) // DAY) + 1

    def sentences(self) -> list[str]:
        """Describes the rules for the assignment's text."""
        return [
            text
            for applies, text in (
                (
                    self.percent_a_day,
                    f"Late work loses {self.percent_a_day:g} % "
                    "of its points per day or partial day.",
                ),
                (
                    self.free_days,
                    f"Free late days for the whole term: {self.free_days}.",
                ),
                (
                    self.last_day is not None,
                    "Work that is more than "
                    f"{self.last_day} days late gets no points.",
                ),
                (self.grace_minutes, f"Grace period: {self.grace_minutes} minutes."),
                (self.attempt == "best", "Your best attempt counts."),
            )
            if applies
        ]
