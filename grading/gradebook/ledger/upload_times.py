"""Replays a deadline's downloads and class lists, to find each upload's time.

Moodle's worksheet has the time of each student's current upload. An attempt is an
upload, so the same files with another time are another attempt. A time that belongs
to no attempt is evidence of work that has not been graded.
"""
import collections
import copy
import dataclasses
import datetime
import typing

from grading.formats import datetimes
from grading.formats.columns import Word
from grading.formats.people import Person
from grading.gradebook.ledger import teams
from grading.gradebook.lists import team_names
from grading.gradebook.lists.roster_file import PersonRegistry, RosterFile
from grading.gradebook.records.events import DownloadReceived, LegacyState
from grading.results.results import Result, Seen

PRECISION_S = 120  # how far a worksheet's time and a zip's may differ
ZONES_S = 26 * 3600  # the most that two time zones differ by
# Maps the keys of LegacyState.uploads to the fields of UploadTimes, where they differ.
LEGACY_NAMES = {
    "stamps": "by_label",
    "downloaded": "first_saved",
    "described": "last_matched",
    "times": "roster_times",
    "drafts": "draft_times",
    "submitted": "submitted_times",
    "on_time": "timely_moments",
    "extension": "current_extension",
    "extensions": "all_extensions",
    "received": "last_download",
}


class UploadTime(typing.NamedTuple):
    """One upload's time and lateness, as a roster shows them."""

    text: str = ""  # as the list writes it
    is_late: bool = False
    received: float = 0  # when the grader read the download that the list describes


@dataclasses.dataclass
class UploadTimes:
    """The upload times and extensions that downloads and rosters have shown so far."""

    # By a result's label: each upload that had its files.
    by_label: dict[str, list[UploadTime]] = dataclasses.field(default_factory=dict)
    # By label: when the first archive that had the result was saved.
    first_saved: dict[str, float] = dataclasses.field(default_factory=dict)
    # By label: the result's seen.last when a list last described it.
    last_matched: dict[str, float] = dataclasses.field(default_factory=dict)
    # By uid: all upload times that lists have shown.
    roster_times: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: those of them that were shown for a draft, and for submitted work.
    draft_times: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    submitted_times: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By label: the date of the result's files in its last download.
    not_before: dict[str, float] = dataclasses.field(default_factory=dict)
    # By uid: times that Gradescope's scores have shown to be within the deadline.
    timely_moments: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: the extension in the last list, and all that lists have shown.
    current_extension: dict[str, str] = dataclasses.field(default_factory=dict)
    all_extensions: dict[str, list[str]] = dataclasses.field(default_factory=dict)
    # By uid: when the last download before the student's last row was read.
    last_download: dict[str, float] = dataclasses.field(default_factory=dict)

    def forget(self, times: set[str]) -> None:
        """Removes these times from `times` and `stamps`. It is used for wrong times in
        the state that a journal began with."""
        for texts in self.roster_times.values():
            texts[:] = [text for text in texts if text not in times]
        for label, uploads in list(self.by_label.items()):
            uploads[:] = [upload for upload in uploads if upload.text not in times]
            if not uploads:
                del self.by_label[label]

    def first_download(self, result: Result) -> float:
        """Returns a time by which the result's files had been uploaded."""
        return self.first_saved.get(result.label, result.seen.first)

    def came_again(self, result: Result) -> bool:
        """Whether a download has had the result since a list last described it."""
        if result.uploaded or result.label not in self.by_label:
            return False
        return result.seen.last > self.last_matched.get(result.label, 0)


def from_legacy_state(
    legacy_state: LegacyState, registry: PersonRegistry, withdrawn: set[str]
) -> UploadTimes:
    """Returns what was known before the journal began, without the withdrawn attempts'
    times."""
    fields = copy.deepcopy(legacy_state.uploads)
    upload_times = UploadTimes(
        **{
            LEGACY_NAMES.get(name, name): registry.with_current_uids(fields[name])
            for name in fields
        }
    )
    for uploads in upload_times.by_label.values():
        uploads[:] = [UploadTime(*upload) for upload in uploads]
    withdrawn_times: set[str] = set()
    for label in withdrawn:
        withdrawn_times.update(
            upload.text for upload in upload_times.by_label.pop(label, ())
        )
    in_use = {
        upload.text for uploads in upload_times.by_label.values() for upload in uploads
    }
    upload_times.forget(withdrawn_times - in_use)
    return upload_times


def zone_difference(differences: list[float]) -> float:
    """Returns how many seconds the server's clock may be ahead of the worksheet's. That
    is the largest multiple of 15 minutes that two of the differences agree on. If no
    two agree, it is the most that time zones can differ by."""
    quarters = [900 * round(difference / 900) for difference in differences]
    counts = collections.Counter(
        quarter
        for quarter, difference in zip(quarters, differences)
        if abs(quarter - difference) <= PRECISION_S and abs(quarter) <= ZONES_S
    )
    return max((quarter for quarter in counts if counts[quarter] > 1), default=ZONES_S)


# --- giving a list's times to results ----------------------------------------


class TimeParser:
    """Reads the times that lists and downloads have written."""

    def __init__(self, zone: datetime.tzinfo | None, texts: set[str]) -> None:
        self.zone = zone
        self.day_first = datetimes.day_is_first(texts)
        self.now = 0.0  # when the list that is being applied was given
        self._moments: dict[str, datetime.datetime | None] = {"": None}

    def parse(self, text: str) -> datetime.datetime | None:
        if text not in self._moments:
            self._moments[text] = datetimes.moment(text, self.zone, self.day_first)
        return self._moments[text]

    def is_same_minute(self, text: str, other: str) -> bool:
        """Whether two texts give the same minute. Rosters may leave out the seconds."""
        if text == other:
            return True
        first, second = self.parse(text), self.parse(other)
        if first is None or second is None:
            return False
        return first.timestamp() // 60 == second.timestamp() // 60

    def is_after(self, text: str, seconds: float | None) -> bool:
        """Whether the text gives a time after the Unix time `seconds`. A time in the
        future shows a wrong clock, and does not count as after."""
        moment = self.parse(text)
        if moment is None or not seconds:
            return False
        return seconds < moment.timestamp() <= self.now


class UploadMatcher:
    """Gives the rosters' upload times to results. Pass it a deadline's downloads with
    receive() and its rosters with apply(), in the order of their arrival."""

    def __init__(self, upload_times: UploadTimes, parser: TimeParser) -> None:
        self.times = upload_times
        self.parser = parser
        self.results: dict[str, Result] = {}  # by label, as they were seen so far
        self.group_of: dict[str, str] = {}  # by label
        self.all_members: dict[str, set[str]] = collections.defaultdict(set)  # by group
        self.by_owner: dict[str, list[Result]] = collections.defaultdict(list)
        self.by_group: dict[str, list[Result]] = collections.defaultdict(list)
        self.last_download = DownloadReceived(
            "", [], 0
        )  # the download that was passed in last
        self.newest_read_time = 0.0  # when the newest download was read

    def add_download(
        self, download: DownloadReceived, result: Result, owners: list[str], group: str
    ) -> None:
        """Notes that a download has this result. group: the key of the team whose name
        the upload has, if any."""
        label = result.label
        if label not in self.results:
            tracked = self.results[label] = copy.copy(result)
            tracked.seen = Seen(result.seen.first, 0)
            self.group_of[label] = group
            self.all_members[group].update(owners)
            self.by_group[group].append(tracked)
            for uid in owners:
                self.by_owner[uid].append(tracked)
        tracked = self.results[label]
        tracked.seen = Seen(tracked.seen.first, max(tracked.seen.last, download.seen))
        self.last_download, self.newest_read_time = download, max(
            self.newest_read_time, download.seen
        )
        if label in download.saved:
            self.times.first_saved.setdefault(label, download.saved[label])

    def add_roster(self, roster: RosterFile, extensions: dict[str, str]) -> None:
        """Takes each row's upload time and extension from a roster."""
        self.parser.now = roster.event.time
        came_with = set()
        if roster.event.download and roster.event.time == self.last_download.time:
            came_with = set(self.last_download.labels)
            self._note_file_dates(roster)
        for uid in roster.rows:
            self._apply_row(roster, uid, came_with)
            self.times.last_download[uid] = self.newest_read_time
            if roster.is_worksheet:
                self.times.current_extension[uid] = extensions.get(uid, "")
                add_once(self.times.all_extensions, uid, extensions.get(uid, ""))
        if roster.is_worksheet:
            self._note_for_former_members(roster)

    def _apply_row(self, roster: RosterFile, uid: str, came_with: set[str]) -> None:
        """Gives a row's time to the student's newest result, if the time can be that
        result's.

        came_with: the labels in the download that came with the roster.
        """
        row, results = roster.rows[uid], self._results_of(roster, uid)
        newest = most_recent(results)
        if newest and newest.label in came_with:
            self._stamp_download(row, newest, results)
        else:
            self._stamp_later(row, results)
        self._note_row(roster, row, uid, results)

    def _note_for_former_members(self, roster: RosterFile) -> None:
        """Notes a group's upload time for its former members too, since the upload may
        be their work."""
        groups = teams.members_by_team(teams.team_names_in(roster))
        for group, members in groups.items():
            row = roster.rows[min(members)]
            for uid in self.all_members[group] - members:
                self._note_row(roster, row, uid, self.by_group[group])
            self.all_members[group] |= members

    def _results_of(self, roster: RosterFile, uid: str) -> list[Result]:
        """Returns the results that a row may describe. A worksheet's row describes the
        work of the student's present group."""
        if not roster.is_worksheet or not roster.has_teams:
            return self.by_owner[uid]
        individual = [
            result for result in self.by_owner[uid] if not self.group_of[result.label]
        ]
        group = team_names.key_of(roster.rows[uid].team)
        return individual + self.by_group[group] if group else individual

    def _note_row(
        self, roster: RosterFile, row: Person, uid: str, results: list[Result]
    ) -> None:
        """Records a row's time and status, as evidence that such an upload exists."""
        upload_times = self.times
        own_ids = set(map(id, self.by_owner[uid]))
        of_others = [result for result in results if id(result) not in own_ids]
        if not self._result_with_time(row, of_others):
            add_once(upload_times.roster_times, uid, row.time)
        add_once(
            upload_times.timely_moments, uid, self._last_timely_moment(roster, row)
        )
        if row.status.state is Word.DRAFT:
            add_once(upload_times.draft_times, uid, row.time)
        elif row.status.state is Word.SUBMITTED:
            add_once(upload_times.submitted_times, uid, row.time)

    def _note_file_dates(self, roster: RosterFile) -> None:
        """Records the earliest possible upload times, from the file dates in Moodle's
        zip."""
        dates = {
            label: datetime.datetime.fromisoformat(text)
            .replace(tzinfo=self.parser.zone)
            .timestamp()
            for label, text in self.last_download.file_dates.items()
        }
        differences = {
            result.label: dates[result.label] - time.timestamp()
            for uid, row in roster.rows.items()
            for result in self._results_of(roster, uid)
            if result.label in dates and (time := self.parser.parse(row.time))
        }
        ahead = zone_difference(list(differences.values())) + PRECISION_S
        self.times.not_before |= {label: dates[label] - ahead for label in dates}

    def _last_timely_moment(self, roster: RosterFile, row: Person) -> str:
        """Returns the due date that Gradescope applied to a late upload, or the time of
        a timely one: the upload's time minus its lateness. Returns "" if that is
        unknown."""
        uploaded = self.parser.parse(row.time)
        if roster.is_worksheet or row.status.late_s is None or uploaded is None:
            return ""
        late_by = datetime.timedelta(seconds=row.status.late_s.start)
        return f"{uploaded - late_by:%Y-%m-%d %H:%M:%S %z}"

    def _result_with_time(self, row: Person, results: list[Result]) -> Result | None:
        """Returns the result that already has the row's time."""
        for result in results if row.time else ():
            uploads = self.times.by_label.get(result.label, ())
            times = [result.uploaded, *(upload.text for upload in uploads)]
            if any(self.parser.is_same_minute(row.time, text) for text in times):
                return result
        return None

    def _stamp_download(
        self, row: Person, result: Result, results: list[Result]
    ) -> None:
        """Gives a row's time to the result in the download that came with the roster,
        unless the roster is older or newer than that download."""
        holder = self._result_with_time(row, results)
        if holder and holder.hash == result.hash and not result.uploaded:
            holder = result  # its author has another name now
        if holder is result:
            self._add_stamp(result, row)
        elif holder or result.uploaded:
            return  # the list is older than the download, or newer
        elif not self.parser.is_after(
            row.time, self.last_download.saved.get(result.label)
        ):
            self._add_stamp(result, row)

    def _stamp_later(self, row: Person, results: list[Result]) -> None:
        """Gives a row's time to the newest result, for a roster without a download. The
        result must have no time yet, and its download must not predate the upload."""
        result = most_recent(results)
        if result is None or result.uploaded or self._result_with_time(row, results):
            return
        if any(upload.text for upload in self.times.by_label.get(result.label, ())):
            return
        if not self.parser.is_after(row.time, self.times.first_download(result)):
            self._add_stamp(result, row)

    def _add_stamp(self, result: Result, row: Person) -> None:
        """Records the row's time as an upload of this result, unless the result's files
        are newer than that time."""
        uploads = self.times.by_label.get(result.label, [])
        times = [upload.text for upload in uploads if upload.text]
        if not row.time and (times or not row.status.is_late):
            return
        time = self.parser.parse(row.time)
        if time and time.timestamp() < self.times.not_before.get(result.label, 0):
            return  # the list is older than the files
        if not times:
            # If a download had the files before this upload, they came twice.
            came_twice = self.parser.is_after(
                row.time, self.times.first_download(result)
            )
            uploads = [UploadTime()] if came_twice else []
        if not any(self.parser.is_same_minute(row.time, text) for text in times):
            upload = UploadTime(row.time, row.status.is_late, result.seen.last)
            self.times.by_label[result.label] = [*uploads, upload]
        self.times.last_matched[result.label] = result.seen.last


def most_recent(results: list[Result]) -> Result | None:
    """Returns the result of the last download, or else of the last archive
    that was graded by hand."""
    downloaded = [result for result in results if not result.by_hand]
    if not results:
        return None
    return max(downloaded or results, key=lambda result: result.seen.last)


def add_once(texts_by_uid: dict[str, list[str]], uid: str, text: str) -> None:
    """Appends a text to a student's list, unless it is empty or already there."""
    if text and text not in texts_by_uid.setdefault(uid, []):
        texts_by_uid[uid].append(text)
