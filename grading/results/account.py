"""Says what a part can still lose. grading/harness/runner/points.c does the same."""
import dataclasses
from typing import NamedTuple

from grading.support import shares
from grading.support.findings import Price


class Entry(NamedTuple):
    """A graded test of the part."""

    title: str
    is_safety: bool
    points: float
    has_failed: bool
    earned: float  # all its points while it is not judged


@dataclasses.dataclass
class Account:
    entries: list[Entry]
    cap_percent: int | None  # None: the release has no cap
    is_capped: bool

    @property
    def earned(self) -> float:
        return shares.total(entry.earned for entry in self.entries)

    @property
    def cheapest(self) -> str | None:
        """The title of the cheapest safety test; None if one has failed."""
        safety = [entry for entry in self.entries if entry.is_safety]
        if not safety or any(entry.has_failed for entry in safety):
            return None
        return min(safety, key=lambda entry: entry.points).title

    @property
    def is_above_cap(self) -> bool:
        if self.cap_percent is None or self.is_capped:
            return False
        most = shares.total(entry.points for entry in self.entries)
        return self.earned > shares.percent_of(most, self.cap_percent)

    def can_lose(self, price: Price) -> bool:
        """Whether a finding of a check with this price would cost points."""
        if Price.TEST in price and self.earned > 0:
            return True
        if Price.CAP in price and self.is_above_cap:
            return True
        return Price.CHEAPEST in price and self.cheapest is not None
