"""Joins the results in a grading directory with the downloads in its journal.

An attempt is *waiting* if it was received but has no result yet. A result is ignored if
only withdrawn downloads had it. An *arrival* is a Received entry: one occasion on which
the grader got a download.
"""
import collections
import copy
import datetime
import functools
import itertools
from collections.abc import Iterable

from grading.formats import datetimes
from grading.gradebook.records import earlier
from grading.gradebook.records.events import (
    AttemptsGraded,
    DownloadReceived,
    Event,
    JsonObject,
)
from grading.gradebook.records.journal import Journal
from grading.results import results
from grading.results.results import Result, Seen

# The fields that identify an attempt, its authors and its time.
IDENTITY_FIELDS = "name student id people path names hash uploaded late history".split()


def identity_of(attempt: object) -> JsonObject:
    """Returns the IDENTITY fields of a submission, or of its result."""
    return {field: getattr(attempt, field) for field in IDENTITY_FIELDS}


def placeholder_result(identity: JsonObject) -> Result:
    """Returns a result without tests for an attempt that is not graded yet."""
    return Result(**identity, keys=results.keys_of(identity["people"]))


def latest_creation_time(download: DownloadReceived) -> float:
    """Returns the latest time at which the LMS can have written a download."""
    return min([download.time, *download.saved.values()])


def later_uploads(identity: JsonObject, by_time: dict[str, list[Result]]) -> list[str]:
    """Returns the labels of the uploads in an attempt's history that came after it."""
    authors = set(results.keys_of(identity["people"]))
    return [
        result.label
        for time in identity["history"]
        for result in by_time[time]
        if authors.intersection(result.keys) and is_after(time, identity["uploaded"])
    ]


def is_after(time: str, other: str) -> bool:
    """Returns whether `time` is later than `other`; False if either is unreadable. Both
    are in Gradescope's format, which includes the zone."""
    first, second = (
        datetimes.moment(text, datetime.timezone.utc) for text in (time, other)
    )
    return first is not None and second is not None and first > second


class ReceivedAttempts:
    """The graded and the waiting attempts at one lab."""

    def __init__(
        self, journal: Journal, lab: str, stored_results: Iterable[Result]
    ) -> None:
        """Sorts the stored results (`found`) and the journal's attempts into `graded`
        and `waiting`."""
        self.journal = journal
        by_label = {result.label: result for result in stored_results}
        self.arrivals = [
            event
            for event in journal.valid_events(DownloadReceived)
            if event.lab == lab
        ]
        self.withdrawn_labels = self._find_withdrawn_labels(lab, by_label)
        self.arrivals += self._unrecorded_arrivals(by_label)
        self.arrivals.sort(key=lambda arrival: arrival.time)
        self.arrivals_of: dict[str, list[DownloadReceived]] = {}  # by label
        for arrival in self.arrivals:
            for label in set(arrival.labels) - self.withdrawn_labels:
                self.arrivals_of.setdefault(label, []).append(arrival)
        self.graded = [
            self._as_received(result)
            for label, result in by_label.items()
            if label in self.arrivals_of
        ]
        expected = self._expected_attempts(lab)
        self.newly_graded = sorted(expected.keys() & by_label.keys())
        missing = [
            placeholder_result(expected[label])
            for label in expected
            if label not in by_label
        ]
        self.waiting = [
            self._as_received(attempt)
            for attempt in missing
            if not earlier.is_replaced(attempt, itertools.chain(self.graded, missing))
        ]

    def _find_withdrawn_labels(self, lab: str, by_label: dict[str, Result]) -> set[str]:
        """Returns the labels of the attempts that only withdrawn downloads had."""
        withdrawn = self.journal.withdrawn_downloads()
        in_withdrawn: set[str] = set()
        in_valid: set[str] = set()
        for number, download in self.journal.downloads(lab).items():
            labels = in_withdrawn if number in withdrawn else in_valid
            labels.update(download.labels)
        # The first release gave the same attempts other labels; withdraw those too.
        stored = (in_withdrawn - in_valid) & by_label.keys()
        in_withdrawn |= {earlier.first_label(by_label[label]) for label in stored}
        return in_withdrawn - in_valid

    def _unrecorded_arrivals(
        self, by_label: dict[str, Result]
    ) -> list[DownloadReceived]:
        """Returns made-up arrivals for the times at which a result was seen before the
        journal first mentions it."""
        # Newest first, so that each label ends up with its earliest time.
        events = sorted(
            self.journal.all_events(DownloadReceived), key=lambda event: -event.seen
        )
        first_seen = {label: event.seen for event in events for label in event.labels}
        return [
            DownloadReceived(result.lab, [label], seen, time=seen)
            for label, result in by_label.items()
            for seen in set(result.seen)
            if label not in first_seen or seen < first_seen[label]
        ]

    def _expected_attempts(self, lab: str) -> dict[str, JsonObject]:
        """Returns the identities of the attempts that were received, but not yet noted
        as graded, by label."""
        expected: dict[str, JsonObject] = {}
        for event in self.journal.valid_events(Event):
            if isinstance(event, DownloadReceived) and event.lab == lab:
                expected |= event.attempts
            elif isinstance(event, AttemptsGraded):
                for label in event.labels:
                    expected.pop(label, None)
        return {
            label: identity
            for label, identity in expected.items()
            if label not in self.withdrawn_labels
        }

    def _as_received(self, result: Result) -> Result:
        """Returns a copy of a result whose times, path, history and late mark come from
        the downloads that are not withdrawn."""
        label, result = result.label, copy.copy(result)
        arrivals = self.arrivals_of[label]
        times = [arrival.seen for arrival in arrivals]
        result.seen = Seen(min(times), max(times))
        if label in arrivals[0].attempts:  # the journal has recorded every arrival
            result.history, result.late, result.was_unmarked = [], None, False
        identities = [
            arrival.attempts[label] for arrival in arrivals if label in arrival.attempts
        ]
        for identity in identities:
            result.was_unmarked |= result.late is False and identity["late"] is True
            result.history = list(dict.fromkeys(result.history + identity["history"]))
            result.late, result.path = identity["late"], identity["path"]
        return result

    @functools.cached_property
    def inactive_labels(self) -> set[str]:
        """The labels of the uploads whose authors have activated an earlier upload
        in Gradescope. The newest download that mentions an upload decides."""
        by_time = collections.defaultdict(list)
        for result in self.graded + self.waiting:
            by_time[result.uploaded].append(result)
        inactive: set[str] = set()
        for download in sorted(self.arrivals, key=latest_creation_time):
            for identity in download.attempts.values():
                inactive.update(later_uploads(identity, by_time))
            inactive.difference_update(download.labels)
        return inactive

    def record_newly_graded(self) -> None:
        """Adds a journal entry for the attempts that have newly received their
        results."""
        if self.newly_graded:
            self.journal.add(AttemptsGraded(self.newly_graded))
        self.newly_graded = []

    def arrival_time(self, result: Result) -> float:
        """Returns when the first download with this attempt arrived."""
        return self.arrivals_of[result.label][0].time

    @functools.cached_property
    def _download_times(self) -> dict[int, tuple[float, float]]:
        """Maps each download's number to the time of its first arrival, and the latest
        time at which the LMS can have written it."""
        return {
            arrival.number: (arrival.time, latest_creation_time(arrival))
            for arrival in reversed(self.arrivals)
            if arrival.number
        }

    def last_time_absent(self, result: Result) -> float:
        """Returns when the LMS wrote the last download that arrived before any had this
        attempt, or 0 if there is no such download."""
        times, first_arrival = self._download_times.values(), self.arrival_time(result)
        return max(
            (made for arrived, made in times if arrived < first_arrival), default=0
        )


def load(directory: str, lab: str) -> ReceivedAttempts:
    """Loads the attempts at a lab from a grading directory."""
    return ReceivedAttempts(
        Journal(directory), lab, results.load_brief(directory, lab).values()
    )


def graded_labs(directory: str) -> list[str]:
    """Returns the labs that were graded into a directory, and not withdrawn."""
    stored = results.labs(directory)
    if not stored or not Journal(directory).withdrawn_downloads():
        return stored
    return [lab for lab in stored if load(directory, lab).graded]


def has_results(directory: str) -> bool:
    """Returns whether a directory has results that are not withdrawn."""
    return results.any_in(directory) and bool(graded_labs(directory))
