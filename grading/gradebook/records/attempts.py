"""Finds out which attempts at a lab are graded, and which still wait for a result.

An *attempt* is one upload of a student or team. Its *label*, such as ann@3fa2c1,
identifies it. The journal says which attempts each download from the LMS had, and the
grader stores a Result for each attempt that it has tested. This module joins the two:

    in a download   has a result   the attempt is
    yes             yes            graded
    yes             no             waiting, such as after an interrupted grading
    only withdrawn  yes or no      ignored

An *arrival* is one occasion on which the grader read a download: a DownloadReceived
event. The same attempt may arrive many times. `arrival.seen` is the time of that
reading, and `result.seen` has the first and the last such time.

An attempt's *identity* is the journal's record of it, a dictionary. In it, "people" has
the authors, "uploaded" the upload's time as text, and "history" the times of the
authors' other uploads, which only Gradescope gives.
"""
import collections
import copy
import dataclasses
import datetime
import functools
from collections.abc import Iterable
from typing import NamedTuple

from grading.formats import datetimes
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
    """Returns the IDENTITY_FIELDS of a submission, or of its result."""
    return {field: getattr(attempt, field) for field in IDENTITY_FIELDS}


def placeholder_result(identity: JsonObject) -> Result:
    """Returns a result without tests for an attempt that is not graded yet."""
    return Result(**identity, keys=results.keys_of(identity["people"]))


def latest_creation_time(download: DownloadReceived) -> float:
    """Returns the latest time at which the LMS can have written a download."""
    archive_file_times = download.saved.values()
    return min([download.time, *archive_file_times])


def later_uploads(identity: JsonObject, by_time: dict[str, list[Result]]) -> list[str]:
    """Returns the labels of the uploads that an attempt's authors made after it,
    according to the attempt's history in Gradescope.

    by_time: all known attempts, by their upload times.
    """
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
    first = datetimes.moment(time, datetime.timezone.utc)
    second = datetimes.moment(other, datetime.timezone.utc)
    return first is not None and second is not None and first > second


class DownloadTimes(NamedTuple):
    """When a download was made and first received, as Unix times."""

    created_by: float  # the LMS wrote it at this time or earlier
    first_arrival: float


class ReceivedAttempts:
    """The graded and the waiting attempts at one lab."""

    def __init__(
        self, journal: Journal, lab: str, stored_results: Iterable[Result]
    ) -> None:
        self.journal = journal
        by_label = {result.label: result for result in stored_results}
        self.withdrawn_labels = self._find_withdrawn_labels(lab, by_label)
        self.arrivals = self._find_arrivals(lab, by_label)  # oldest first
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
        # The labels that have a result, although the journal does not say so yet.
        self.newly_graded = sorted(expected.keys() & by_label.keys())
        self.waiting = self._find_waiting(expected, by_label)

    def _find_arrivals(
        self, lab: str, by_label: dict[str, Result]
    ) -> list[DownloadReceived]:
        """Returns the arrivals of the downloads that are not withdrawn, oldest
        first."""
        events = self.journal.valid_events(DownloadReceived)
        arrivals = [event for event in events if event.lab == lab]
        arrivals += self._unrecorded_arrivals(by_label)
        return sorted(arrivals, key=lambda arrival: arrival.time)

    def _find_waiting(
        self, expected: dict[str, JsonObject], by_label: dict[str, Result]
    ) -> list[Result]:
        """Returns a placeholder for each expected attempt that has no result."""
        placeholders = [
            placeholder_result(identity)
            for label, identity in expected.items()
            if label not in by_label
        ]
        # An attempt that is known only by its name gives way to one with files.
        with_files = {other.name for other in self.graded + placeholders if other.hash}
        return [
            self._as_received(attempt)
            for attempt in placeholders
            if attempt.hash or attempt.name not in with_files
        ]

    def _find_withdrawn_labels(self, lab: str, by_label: dict[str, Result]) -> set[str]:
        """Returns the labels of the attempts that only withdrawn downloads had."""
        withdrawn = self.journal.withdrawn_downloads()
        in_withdrawn: set[str] = set()
        in_valid: set[str] = set()
        for number, download in self.journal.downloads(lab).items():
            if number in withdrawn:
                in_withdrawn.update(download.labels)
            else:
                in_valid.update(download.labels)
        # The same upload may also be stored without its time, under another label.
        for label in (in_withdrawn - in_valid) & by_label.keys():
            in_withdrawn.add(dataclasses.replace(by_label[label], uploaded="").label)
        return in_withdrawn - in_valid

    def _unrecorded_arrivals(
        self, by_label: dict[str, Result]
    ) -> list[DownloadReceived]:
        """Returns an arrival for each time at which the grader saw a result before the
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
            if result.late is False and identity["late"] is True:
                result.was_unmarked = True  # the downloads disagree about lateness
            all_times = result.history + identity["history"]
            result.history = list(dict.fromkeys(all_times))  # without repetitions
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
        """Adds a journal event for the attempts that have newly received their
        results."""
        if self.newly_graded:
            self.journal.add(AttemptsGraded(self.newly_graded))
        self.newly_graded = []

    def arrival_time(self, result: Result) -> float:
        """Returns when the first download with this attempt arrived."""
        return self.arrivals_of[result.label][0].time

    @functools.cached_property
    def _download_times(self) -> dict[int, DownloadTimes]:
        """The times of each download, by its number."""
        times: dict[int, DownloadTimes] = {}
        for arrival in self.arrivals:
            if arrival.number and arrival.number not in times:
                created_by = latest_creation_time(arrival)
                times[arrival.number] = DownloadTimes(created_by, arrival.time)
        return times

    def last_time_absent(self, result: Result) -> float:
        """Returns the last Unix time at which the LMS is known to have lacked this
        attempt, judging by the earlier downloads. Returns 0 if there are none."""
        arrival_time = self.arrival_time(result)
        earlier_times = [
            download.created_by
            for download in self._download_times.values()
            if download.first_arrival < arrival_time
        ]
        return max(earlier_times, default=0)


def load(directory: str, lab: str, with_outcomes: bool = True) -> ReceivedAttempts:
    """Loads the attempts at a lab from a grading directory; see load_brief()."""
    journal = Journal(directory)
    stored_results = results.load_brief(directory, lab, with_outcomes).values()
    return ReceivedAttempts(journal, lab, stored_results)


def graded_labs(directory: str) -> list[str]:
    """Returns the labs that were graded into a directory, and not withdrawn."""
    stored = results.labs(directory)
    if not stored or not Journal(directory).withdrawn_downloads():
        return stored
    return [lab for lab in stored if load(directory, lab, with_outcomes=False).graded]


def has_results(directory: str) -> bool:
    """Returns whether a directory has results that are not withdrawn."""
    return results.any_in(directory) and bool(graded_labs(directory))
