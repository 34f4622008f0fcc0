"""Decides which result each upload time in a roster belongs to.

Moodle's download has a student's files, but not the time of the upload. That time is in
a roster, the grading worksheet, which shows only the student's newest upload. The
instructor may have fetched the two at different times:

    Monday     Ann uploads, and the instructor downloads her files.
    Tuesday    Ann uploads again.
    Wednesday  The instructor passes a new worksheet, which says "Tuesday".

Tuesday is after the download, so it cannot be the time of Monday's files. The matcher
leaves those files without a time, and keeps "Tuesday" as evidence of an ungraded
upload.

The findings go into an UploadTimes (upload_times.py). A *label* identifies a result, a
*uid* a student, and a *group* is a team that uploads under the team's name.

A *result* has the test outcomes of one set of files. `result.uploaded` is its upload
time as text, or "" if the download does not give it. `result.seen` has the first and
the last time at which the grader read a download with these files.
"""
import collections
import copy
import datetime

from grading.formats import classroom50
from grading.formats.columns import Word
from grading.formats.people import Person
from grading.gradebook.ledger import teams
from grading.gradebook.ledger.time_parser import TimeParser
from grading.gradebook.ledger.upload_times import UploadTime, UploadTimes
from grading.gradebook.lists import team_names
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records.events import DownloadReceived
from grading.results.results import Result, Seen

PRECISION_S = 120  # how far a worksheet's time and a file's date may differ
ZONE_STEP_S = 15 * 60  # time zones differ by multiples of this
ZONE_DIFFERENCE_MAX_S = 26 * 3600


class UploadMatcher:
    """Matches one deadline's rosters with its results. Call add_download() and
    add_roster() in the order in which the grader received the files."""

    def __init__(
        self, times: UploadTimes, parser: TimeParser, team_history: list[teams.Teams]
    ) -> None:
        self.times = times
        self.parser = parser
        self.team_history = team_history  # each version of the teams, oldest first
        # By label: a copy of each result, whose `seen` covers only the downloads so
        # far.
        self.results: dict[str, Result] = {}
        self.results_by_owner: dict[str, list[Result]] = collections.defaultdict(list)
        self.results_by_group: dict[str, list[Result]] = collections.defaultdict(list)
        self.group_by_label: dict[str, str] = {}  # "" for an individual's upload
        # By group: the uids of its members in any download or worksheet so far.
        self.seen_in_group: dict[str, set[str]] = collections.defaultdict(set)
        self.last_download = DownloadReceived(lab="", labels=[], seen=0)  # none yet
        self.newest_read_time = 0.0  # when the grader read the newest download
        self.roster_time = 0.0  # when the grader received the current roster

    def add_download(
        self, download: DownloadReceived, result: Result, owners: list[str], group: str
    ) -> None:
        """Records that a download has this result.

        owners: the uids of those who handed it in.
        group: the team_names.key_of() the group that uploaded it, or "".
        """
        label = result.label
        if label not in self.results:
            self._add_result(result, owners, group)
        seen = self.results[label].seen
        self.results[label].seen = Seen(seen.first, max(seen.last, download.seen))
        self.last_download = download
        self.newest_read_time = max(self.newest_read_time, download.seen)
        # `saved` says when the archive with these files was saved.
        if label in download.saved:
            self.times.first_saved.setdefault(label, download.saved[label])

    def _add_result(self, original: Result, owners: list[str], group: str) -> None:
        """Indexes a copy of a result that no earlier download had."""
        result = copy.copy(original)
        result.seen = Seen(first=original.seen.first, last=0)
        self.results[result.label] = result
        self.group_by_label[result.label] = group
        self.seen_in_group[group].update(owners)
        self.results_by_group[group].append(result)
        for uid in owners:
            self.results_by_owner[uid].append(result)

    def add_roster(self, roster: RosterFile, extensions: dict[str, str]) -> None:
        """Records each row's upload time, and a worksheet's `extensions` by uid."""
        self.roster_time = roster.event.time
        accompanying_labels = set()  # of the download that came with the roster
        if roster.event.download and roster.event.time == self.last_download.time:
            accompanying_labels = set(self.last_download.labels)
            self._record_file_dates(roster)
        for uid in roster.rows:
            self._match_row(roster, uid, accompanying_labels)
            self.times.last_download[uid] = self.newest_read_time
            if roster.is_worksheet:
                extension = extensions.get(uid, "")
                self.times.current_extension[uid] = extension
                add_once(self.times.all_extensions, uid, extension)
        if roster.is_worksheet:
            self._record_evidence_for_former_members(roster)

    # --- matching a row with a result ---

    def _match_row(
        self, roster: RosterFile, uid: str, accompanying_labels: set[str]
    ) -> None:
        """Gives the time in a student's row to the student's newest result, if the time
        can be that result's."""
        row = roster.rows[uid]
        results = self._results_for_row(roster, uid)
        newest = most_recent(results)
        # Classroom 50's row is about one commit, which only the grader can identify.
        if newest is not None and not classroom50.is_scores(roster.table):
            if newest.label in accompanying_labels:
                is_match = self._fits_same_download(row, newest, results)
            else:
                is_match = self._fits_earlier_download(row, newest, results)
            if is_match:
                self._assign_time(row, newest)
        self._record_evidence(roster, row, uid, results)

    def _results_for_row(self, roster: RosterFile, uid: str) -> list[Result]:
        """Returns the results that a student's row may describe. A worksheet's row
        describes the work of the student's present group, not of an earlier one."""
        own_results = self.results_by_owner[uid]
        if not roster.is_worksheet or not roster.has_teams:
            return own_results
        results = [
            result for result in own_results if not self.group_by_label[result.label]
        ]
        if group := team_names.key_of(roster.rows[uid].team):
            results += self.results_by_group[group]
        return results

    def _fits_same_download(
        self, row: Person, newest: Result, results: list[Result]
    ) -> bool:
        """Returns whether a row describes the student's `newest` result, which is in
        the download that came with the roster."""
        owner_of_time = self._find_result_with_time(row.time, results)
        if owner_of_time is newest:
            return True
        if newest.uploaded:
            return False  # the download itself gives the upload another time
        if owner_of_time is not None:
            # The roster is older than the download, unless the files are the same. Then
            # it is one upload, whose author has another name now.
            return owner_of_time.hash == newest.hash
        return not self._is_after(row.time, self.last_download.saved.get(newest.label))

    def _fits_earlier_download(
        self, row: Person, newest: Result, results: list[Result]
    ) -> bool:
        """Returns whether a row describes the student's `newest` result, which came
        before the roster. The result must have no time yet, and must have been
        downloaded after the row's time."""
        if newest.uploaded or self.times.texts_of(newest):
            return False
        if self._find_result_with_time(row.time, results):
            return False
        return not self._is_after(row.time, self.times.first_download(newest))

    def _find_result_with_time(self, time: str, results: list[Result]) -> Result | None:
        """Returns the result that already has this upload time, or None."""
        if not time:
            return None
        for result in results:
            if self.parser.is_among(
                time, [result.uploaded, *self.times.texts_of(result)]
            ):
                return result
        return None

    def _is_after(self, text: str, unix_time: float | None) -> bool:
        """Returns whether a row's time is after `unix_time`. A time that is even after
        the roster's arrival comes from a wrong clock, and does not count."""
        time = self.parser.parse(text)
        if time is None or not unix_time:
            return False
        return unix_time < time.timestamp() <= self.roster_time

    def _assign_time(self, row: Person, result: Result) -> None:
        """Records the row's time as one upload of the result's files."""
        known_times = self.times.texts_of(result)
        if not row.time and (known_times or not row.status.is_late):
            return  # the row says nothing new
        time = self.parser.parse(row.time)
        if time and time.timestamp() < self.times.not_before.get(result.label, 0):
            return  # the roster is older than the files

        if known_times:
            earlier_uploads = self.times.by_label[result.label]
        elif self._is_after(row.time, self.times.first_download(result)):
            # The same files were uploaded before, at an unknown time.
            earlier_uploads = [UploadTime()]
        else:
            earlier_uploads = []
        if not self.parser.is_among(row.time, known_times):
            upload = UploadTime(row.time, row.status.is_late, result.seen.last)
            self.times.by_label[result.label] = [*earlier_uploads, upload]
        self.times.last_matched[result.label] = result.seen.last

    def _record_file_dates(self, roster: RosterFile) -> None:
        """Records the earliest time at which each result of the last download can have
        been uploaded. Moodle's zip has the files' dates, but in the server's zone."""
        file_times = {}  # by label, as if the server were in the term's zone
        for label, text in self.last_download.file_dates.items():
            date = datetime.datetime.fromisoformat(text)
            file_times[label] = date.replace(tzinfo=self.parser.rules.zone).timestamp()
        differences = {}  # by label: how far the file's date is after the row's time
        for uid, row in roster.rows.items():
            time = self.parser.parse(row.time)
            for result in self._results_for_row(roster, uid):
                if time and result.label in file_times:
                    difference = file_times[result.label] - time.timestamp()
                    differences[result.label] = difference
        margin = zone_difference(list(differences.values())) + PRECISION_S
        for label, file_time in file_times.items():
            self.times.not_before[label] = file_time - margin

    # --- evidence for roster_evidence.py ---

    def _record_evidence(
        self, roster: RosterFile, row: Person, uid: str, results: list[Result]
    ) -> None:
        """Records that a student has an upload with the row's time and status.

        results: those that the row may describe.
        """
        own_labels = {result.label for result in self.results_by_owner[uid]}
        of_others = [result for result in results if result.label not in own_labels]
        if not self._find_result_with_time(row.time, of_others):
            add_once(self.times.roster_times, uid, row.time)
        add_once(self.times.timely_moments, uid, self._last_timely_moment(roster, row))
        if row.status.state is Word.DRAFT:
            add_once(self.times.draft_times, uid, row.time)
        elif row.status.state is Word.SUBMITTED:
            add_once(self.times.submitted_times, uid, row.time)

    def _record_evidence_for_former_members(self, roster: RosterFile) -> None:
        """Records each group's upload for its former members too, since it may be their
        work."""
        groups = teams.members_by_team(teams.team_names_in(roster))
        for group, members in groups.items():
            row = roster.rows[min(members)]  # any member's row will do
            for uid in self._members_so_far(group) - members:
                self._record_evidence(roster, row, uid, self.results_by_group[group])
            self.seen_in_group[group] |= members

    def _members_so_far(self, group: str) -> set[str]:
        """Returns the uids of everyone who was in a group up to the current roster. The
        teams' history also covers the worksheets whose times are unusable, which the
        matcher never gets. That history alone is not enough: a correction erases it."""
        members = set(self.seen_in_group[group])
        for version in self.team_history:
            if version.since <= self.roster_time:
                members |= version.members_by_key.get(group, frozenset())
        return members

    def _last_timely_moment(self, roster: RosterFile, row: Person) -> str:
        """Returns a moment that Gradescope treats as on time, or "" if there is none.
        It is the upload's time minus its lateness."""
        uploaded = self.parser.parse(row.time)
        if roster.is_worksheet or row.status.late_s is None or uploaded is None:
            return ""
        # The lateness is rounded, so `late_s` is a range of seconds.
        late_by = datetime.timedelta(seconds=row.status.late_s.start)
        return f"{uploaded - late_by:%Y-%m-%d %H:%M:%S %z}"


def zone_difference(differences: list[float]) -> float:
    """Returns how many seconds the server's time zone may be ahead of the worksheet's.

    That is the largest difference of zones that two of the observed `differences` agree
    on. If no two agree, it is the most that time zones can differ by.
    """
    votes: collections.Counter[int] = collections.Counter()
    for difference in differences:
        offset = ZONE_STEP_S * round(difference / ZONE_STEP_S)
        is_close = abs(offset - difference) <= PRECISION_S
        if is_close and abs(offset) <= ZONE_DIFFERENCE_MAX_S:
            votes[offset] += 1
    agreed = [offset for offset, count in votes.items() if count > 1]
    return max(agreed, default=ZONE_DIFFERENCE_MAX_S)


def most_recent(results: list[Result]) -> Result | None:
    """Returns the result that the grader received last, or None. Results from the LMS
    take precedence over single archives that the instructor graded."""
    if not results:
        return None
    from_lms = [result for result in results if not result.by_hand]
    candidates = from_lms if from_lms else results
    return max(candidates, key=lambda result: result.seen.last)


def add_once(texts_by_uid: dict[str, list[str]], uid: str, text: str) -> None:
    """Appends a text to a student's list, unless it is empty or already there."""
    if text and text not in texts_by_uid.setdefault(uid, []):
        texts_by_uid[uid].append(text)
