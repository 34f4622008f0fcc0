"""Keeps what class lists have said about a deadline's uploads: DIR/uploads.json.

Moodle's worksheet has the time of each student's current upload. An attempt is an
upload, so the same files with another time are another attempt. A time that belongs
to no attempt is evidence of work that has not been graded.
"""
import collections
import dataclasses
import datetime
import hashlib
import json
import os
import re
import time
import typing
import zipfile
from pathlib import Path

from grading.formats import datetimes
from grading.formats.columns import Word
from grading.formats.file_tree import JOIN
from grading.formats.people import Person
from grading.gradebook.ledger import roster
from grading.gradebook.lists import worksheet
from grading.gradebook.lists.class_list import ClassList
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import read_json, write_changed

FILE = "uploads.json"
NUMBERED = re.compile(r"_(\d+)_assignsubmission_file")  # a name in Moodle's zip
PRECISION_S = 120  # of a difference between a worksheet's time and a zip's
ZONES_S = 26 * 3600  # the most that two time zones differ by


class Stamp(typing.NamedTuple):
    """What a list says about one upload."""

    time: str = ""  # as the list writes it
    is_late: bool = False
    received: float = 0  # by the grader, with the download that the list describes


@dataclasses.dataclass
class Uploads:
    """The contents of uploads.json."""

    # By a result's label: each upload that had its files.
    stamps: dict[str, list[Stamp]] = dataclasses.field(default_factory=dict)
    # By label: when the first archive that had the result was saved.
    downloaded: dict[str, float] = dataclasses.field(default_factory=dict)
    # By label: the result's seen.last when a list last described it.
    described: dict[str, float] = dataclasses.field(default_factory=dict)
    # By uid: all upload times that lists have shown.
    times: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: those of them that were shown for a draft, and for submitted work.
    drafts: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    submitted: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By label: the date of the result's files in its last download.
    not_before: dict[str, float] = dataclasses.field(default_factory=dict)
    # By uid: times that Gradescope's scores have shown to be within the deadline.
    on_time: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: the extension in the last list, and all that lists have shown.
    extension: dict[str, str] = dataclasses.field(default_factory=dict)
    extensions: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # The last list's checksum, and the newest seen.last when it was given.
    checksum: str = ""
    received: float = 0

    def rename(self, uids: dict[str, str]) -> None:
        lists = self.times, self.drafts, self.submitted, self.on_time, self.extensions
        for old, new in uids.items():
            for by_uid in lists:
                for text in by_uid.pop(old, ()):
                    add_once(by_uid, new, text)
            if old in self.extension:
                self.extension[new] = self.extension.pop(old)

    def first_download(self, result: Result) -> float:
        """Returns a time by which the result's files had been uploaded."""
        return self.downloaded.get(result.label, result.seen.first)

    def came_again(self, result: Result) -> bool:
        """Whether a download has had the result since a list last described it."""
        if result.uploaded or result.label not in self.stamps:
            return False
        return result.seen.last > self.described.get(result.label, 0)


# --- on disk -----------------------------------------------------------------


def load(out: str) -> Uploads:
    path = f"{out}/{FILE}"
    try:
        stored = read_json(path)
        uploads = of_earlier_release(out) if stored is None else Uploads(**stored)
        for label, stamps in uploads.stamps.items():
            uploads.stamps[label] = [Stamp(*stamp) for stamp in stamps]
        return uploads
    except (ValueError, TypeError, AttributeError):
        raise Fatal(
            f"{path} is damaged: restore it from a backup, or delete it and grade "
            "each download again with its roster"
        ) from None


def of_earlier_release(out: str) -> Uploads:
    """Earlier releases kept one time for each result, in teams.json."""
    times = (read_json(f"{out}/{roster.FILE}") or {}).get("times", {})
    return Uploads(stamps={label: [stamp] for label, stamp in times.items()})


def save(out: str, uploads: Uploads) -> None:
    write_changed(f"{out}/{FILE}", json.dumps(vars(uploads), indent=1).encode())


def forget(out: str, labels: set[str]) -> None:
    """Removes the uploads of withdrawn results."""
    uploads = load(out)
    withdrawn = set()
    for label in labels:
        withdrawn |= {stamp.time for stamp in uploads.stamps.pop(label, ())}
        uploads.downloaded.pop(label, None)
        uploads.described.pop(label, None)
        uploads.not_before.pop(label, None)
    for stamps in uploads.stamps.values():
        withdrawn -= {stamp.time for stamp in stamps}
    for uid, times in uploads.times.items():
        uploads.times[uid] = [text for text in times if text not in withdrawn]
    save(out, uploads)


def archive_of(result: Result) -> Path | None:
    """Returns the archive that holds a new result, if any."""
    parents = Path(result.path.split(JOIN)[0]).parents
    return next((parent for parent in parents if os.path.isfile(parent)), None)


def archive_time(result: Result) -> float | None:
    """Returns when that archive was saved. It has no upload after that time."""
    archive = archive_of(result)
    return os.path.getmtime(archive) if archive else None


def file_dates(archive: Path, zone: datetime.tzinfo | None) -> dict[str, float]:
    """Returns the date of each submission's newest file in Moodle's zip, by number.
    These are the uploads' times in the server's zone, except in earlier versions of
    Moodle, where all files have the time of the download."""
    dates: dict[str, float] = {}
    try:
        with zipfile.ZipFile(archive) as download:
            for entry in download.infolist():
                if match := NUMBERED.search(entry.filename):
                    date = datetimes.local(datetime.datetime(*entry.date_time), zone)
                    dates[match[1]] = max(date.timestamp(), dates.get(match[1], 0))
    except (zipfile.BadZipFile, ValueError):
        return {}
    spread = max(dates.values(), default=0) - min(dates.values(), default=0)
    return dates if spread > 10 * PRECISION_S else {}


def zone_difference(differences: list[float]) -> float:
    """Returns how far the server's clock may be ahead of the worksheet's: by the
    quarters of an hour that two rows agree on, or else by any time zone."""
    quarters = [900 * round(difference / 900) for difference in differences]
    counts = collections.Counter(
        quarter
        for quarter, difference in zip(quarters, differences)
        if abs(quarter - difference) <= PRECISION_S and abs(quarter) <= ZONES_S
    )
    return max((quarter for quarter in counts if counts[quarter] > 1), default=ZONES_S)


# --- giving a list's times to results ----------------------------------------


class Clock:
    """Reads the times that lists and downloads have written."""

    def __init__(self, zone: datetime.tzinfo | None, texts: list[str]) -> None:
        self.zone = zone
        self.day_first = datetimes.day_is_first(texts)
        self._moments: dict[str, datetime.datetime | None] = {"": None}

    def moment(self, text: str) -> datetime.datetime | None:
        if text not in self._moments:
            self._moments[text] = datetimes.moment(text, self.zone, self.day_first)
        return self._moments[text]

    def are_same(self, text: str, other: str) -> bool:
        """Lists may leave out the seconds."""
        first, second = self.moment(text), self.moment(other)
        if first is None or second is None:
            return text == other
        return first.timestamp() // 60 == second.timestamp() // 60

    def is_after(self, text: str, seconds: float | None) -> bool:
        """A time in the future shows a wrong clock, and is after nothing."""
        moment = self.moment(text)
        if moment is None or not seconds:
            return False
        return seconds < moment.timestamp() <= time.time()


class Stamper:
    """Applies a deadline's lists. results_of: each person's results, by uid;
    download: the labels of the results that are about to be graded."""

    def __init__(
        self,
        uploads: Uploads,
        clock: Clock,
        results_of: dict[str, list[Result]],
        download: set[str],
    ) -> None:
        self.uploads = uploads
        self.clock = clock
        self.results_of = results_of
        self.download = download
        self.results = [result for some in results_of.values() for result in some]
        for result in self.results:
            if result.label in download and (saved := archive_time(result)):
                uploads.downloaded.setdefault(result.label, saved)

    def is_checked(self, listed: ClassList) -> bool:
        """Whether the list was adopted, and not by a release before 7.0."""
        uploads = self.uploads
        has_states = bool(uploads.drafts or uploads.submitted)
        return checksum(listed) == uploads.checksum and has_states

    def reject(self, listed: ClassList) -> None:
        """Removes the times of a list that such a release has adopted."""
        uploads = self.uploads
        if checksum(listed) != uploads.checksum:
            return
        uploads.checksum = ""
        wrong = {row.time for row in listed.rows.values()}
        for times in uploads.times.values():
            times[:] = [text for text in times if text not in wrong]
        for label, stamps in list(uploads.stamps.items()):
            stamps[:] = [stamp for stamp in stamps if stamp.time not in wrong]
            if not stamps:
                del uploads.stamps[label]
        uploads.extension, uploads.extensions = {}, {}

    def apply_stored(self, listed: ClassList, has_successor: bool) -> None:
        """The stored list describes only results that the grader had when the
        list was given; who.csv may name their authors later."""
        if checksum(listed) != self.uploads.checksum:  # copied here, not given
            self._adopt(listed, self.download if has_successor else set())
        self._note_states(listed)
        for uid, row in listed.rows.items():
            self._stamp_later(row, self._received_before_list(uid))

    def apply_new(self, listed: ClassList) -> None:
        self._adopt(listed, set())
        self._note_states(listed)
        self._note_file_dates(listed)
        for uid, row in listed.rows.items():
            results = self.results_of.get(uid, [])
            newest = most_recent(results)
            if newest and newest.label in self.download:
                self._stamp_download(row, newest, results)
            else:
                self._stamp_later(row, results)

    def _adopt(self, listed: ClassList, too_new: set[str]) -> None:
        """Notes a list's evidence. too_new: results that it cannot describe."""
        uploads = self.uploads
        uploads.checksum = checksum(listed)
        seen = [r.seen.last for r in self.results if r.label not in too_new]
        uploads.received = max(seen, default=0)
        for uid, row in listed.rows.items():
            add_once(uploads.times, uid, row.time)
            add_once(uploads.on_time, uid, self._last_timely_moment(listed, row))
        if listed.is_worksheet:
            granted = worksheet.extensions(listed)
            for uid in listed.rows:
                uploads.extension.pop(uid, None)
                add_once(uploads.extensions, uid, granted.get(uid, ""))
            uploads.extension |= granted

    def _note_states(self, listed: ClassList) -> None:
        for uid, row in listed.rows.items():
            if row.status.state is Word.DRAFT:
                add_once(self.uploads.drafts, uid, row.time)
            elif row.status.state is Word.SUBMITTED:
                add_once(self.uploads.submitted, uid, row.time)

    def _note_file_dates(self, listed: ClassList) -> None:
        new = [result for result in self.results if result.label in self.download]
        archives = {archive_of(result) for result in new}
        if len(archives) != 1 or (archive := archives.pop()) is None:
            return
        dates = file_dates(archive, self.clock.zone)
        differences = {
            result.label: dates[result.id] - time.timestamp()
            for uid, row in listed.rows.items()
            for result in self.results_of.get(uid, [])
            if result.label in self.download and result.id in dates
            if (time := self.clock.moment(row.time))
        }
        ahead = zone_difference(list(differences.values())) + PRECISION_S
        for result in new:
            if result.id in dates:
                self.uploads.not_before[result.label] = dates[result.id] - ahead

    def _last_timely_moment(self, listed: ClassList, row: Person) -> str:
        """Returns the upload's time less its lateness in Gradescope, or ""."""
        uploaded = self.clock.moment(row.time)
        if listed.is_worksheet or row.status.late_s is None or uploaded is None:
            return ""
        late_by = datetime.timedelta(seconds=row.status.late_s.start)
        return f"{uploaded - late_by:%Y-%m-%d %H:%M:%S %z}"

    def _received_before_list(self, uid: str) -> list[Result]:
        results = self.results_of.get(uid, [])
        return [r for r in results if r.seen.first <= self.uploads.received]

    def _holder(self, row: Person, results: list[Result]) -> Result | None:
        """Returns the result that already has the row's time."""
        for result in results if row.time else ():
            stamps = self.uploads.stamps.get(result.label, ())
            times = [result.uploaded, *(stamp.time for stamp in stamps)]
            if any(self.clock.are_same(row.time, text) for text in times):
                return result
        return None

    def _stamp_download(self, row: Person, result: Result, all_: list[Result]) -> None:
        """A list that comes with a download describes that download."""
        holder = self._holder(row, all_)
        if holder and holder.hash == result.hash and not result.uploaded:
            holder = result  # its author has another name now
        if holder is result:
            self._add(result, row)
        elif holder or result.uploaded:
            return  # the list is older than the download, or newer
        elif not self.clock.is_after(row.time, archive_time(result)):
            self._add(result, row)

    def _stamp_later(self, row: Person, results: list[Result]) -> None:
        """A list without a download gives a time only to a result that has
        none, and only if the upload can have been in its download."""
        result = most_recent(results)
        if result is None or result.uploaded or self._holder(row, results):
            return
        if any(stamp.time for stamp in self.uploads.stamps.get(result.label, ())):
            return
        if not self.clock.is_after(row.time, self.uploads.first_download(result)):
            self._add(result, row)

    def _add(self, result: Result, row: Person) -> None:
        stamps = self.uploads.stamps.get(result.label, [])
        times = [stamp.time for stamp in stamps if stamp.time]
        if not row.time and (times or not row.status.is_late):
            return
        time = self.clock.moment(row.time)
        if time and time.timestamp() < self.uploads.not_before.get(result.label, 0):
            return  # the list is older than the files
        if not times:
            # If a download had the files before this upload, they came twice.
            came_twice = self.clock.is_after(
                row.time, self.uploads.first_download(result)
            )
            stamps = [Stamp()] if came_twice else []
        if not any(self.clock.are_same(row.time, text) for text in times):
            stamp = Stamp(row.time, row.status.is_late, result.seen.last)
            self.uploads.stamps[result.label] = [*stamps, stamp]
        self.uploads.described[result.label] = result.seen.last


def checksum(listed: ClassList) -> str:
    return hashlib.sha256(listed.data).hexdigest()[:12]


def most_recent(results: list[Result]) -> Result | None:
    """Returns the result of the last download, or else of the last archive
    that was graded by hand."""
    downloaded = [result for result in results if not result.by_hand]
    if not results:
        return None
    return max(downloaded or results, key=lambda result: result.seen.last)


def add_once(lists: dict[str, list[str]], uid: str, text: str) -> None:
    if text and text not in lists.setdefault(uid, []):
        lists[uid].append(text)
