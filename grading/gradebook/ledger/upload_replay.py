"""Replays a deadline's downloads and rosters in order, to find each upload's time.

upload_matcher.py matches the times with results. This module feeds it, and keeps back
any Moodle worksheet that contradicts the due date. Suppose that work is due at 23:59,
and a worksheet calls an upload of 20:00 "2 hours late". The worksheet is then probably
in another time zone, so none of its times is used, and disputes.py withholds the
grades.

A *roster* is a table of the class, and a *worksheet* is Moodle's roster for one
assignment. A *label*, such as ann@3fa2c1, identifies a result, and a *uid* a student.
The *legacy state* is what version 7.0 or earlier has stored.
"""
from grading.gradebook.ledger import upload_times
from grading.gradebook.ledger.attribution import Credit
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.time_parser import TimeParser
from grading.gradebook.ledger.upload_matcher import UploadMatcher
from grading.gradebook.ledger.upload_times import UploadTimes
from grading.gradebook.lists import worksheet
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records.events import DownloadReceived
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import Result


class UploadReplay:
    """Fills `book.upload_times`. Call run() once."""

    def __init__(self, book: Book, results: list[Result], parser: TimeParser) -> None:
        self.book = book
        self.people = book.people
        self.results_by_label = {result.label: result for result in results}
        self.parser = parser
        self.matcher = UploadMatcher(
            book.upload_times, parser, book.people.team_history
        )
        # By uid: the cells of the student's last worksheet that contradict the due
        # date.
        self.contradictions: dict[str, list[str]] = {}

    def run(self, authors_by_label: dict[str, Credit]) -> None:
        """Passes all downloads and rosters to the matcher, oldest first.

        authors_by_label: who handed in each result (its `owners`), and their team.
        """
        inputs: list[DownloadReceived | RosterFile] = [
            *self.book.received_attempts.arrivals,
            *self.people.rosters,
        ]
        for received in sorted(inputs, key=arrival_time):
            if isinstance(received, DownloadReceived):
                self._add_download(received, authors_by_label)
            elif received.is_worksheet:
                self._add_worksheet(received)
            else:
                self.matcher.add_roster(received, extensions={})

    def _add_download(
        self, download: DownloadReceived, authors_by_label: dict[str, Credit]
    ) -> None:
        """Passes each result of a download to the matcher."""
        for label in download.labels:
            if label not in self.results_by_label:
                # The attempt is ignored, such as that of Canvas's Test Student.
                continue
            owners = [person.uid for person in authors_by_label[label].owners]
            group = self.people.group_of.get(label, "")
            self.matcher.add_download(
                download, self.results_by_label[label], owners, group
            )

    def _add_worksheet(self, roster: RosterFile) -> None:
        """Passes a worksheet to the matcher, unless it contradicts the due date."""
        rules, cells = self._compare_with_due_dates(roster)
        self.contradictions |= dict.fromkeys(roster.rows, cells)
        if not cells:
            self.matcher.add_roster(roster, worksheet.extensions(roster, rules))
        is_first = roster is self.people.rosters[0]
        if is_first and roster.event.checksum == self.people.legacy_state.roster:
            self._restore_legacy_times(roster, is_wrong=bool(cells))

    def _compare_with_due_dates(
        self, roster: RosterFile
    ) -> tuple[LateRules, list[str]]:
        """Returns late rules that the worksheet fits, and no cells. If it fits none,
        returns its last rules, and the cells that contradict them.

        The due date may have moved since the worksheet arrived, so the last and the
        first rules under which it was current both count. So do today's rules, since
        the term's date may have been wrong all that time.
        """
        last_rules = self._last_rules_of(roster)
        cells = self._contradicting_cells(roster, last_rules)
        if cells:
            first_rules = last_rules.updated_from_json(roster.event.rules)
            for rules in (first_rules, self.book.rules):
                if not self._contradicting_cells(roster, rules):
                    return rules, []
        return last_rules, cells

    def _last_rules_of(self, roster: RosterFile) -> LateRules:
        """Returns the late rules at the time when a newer worksheet of the same
        students replaced this one. Returns today's rules if none has."""
        rosters = self.people.rosters
        for later in rosters[rosters.index(roster) + 1 :]:
            if later.is_worksheet and later.rows.keys() & roster.rows.keys():
                return self.book.rules.updated_from_json(later.event.rules)
        return self.book.rules

    def _contradicting_cells(self, roster: RosterFile, rules: LateRules) -> list[str]:
        """Describes the worksheet's cells that contradict the due date, except those
        that the instructor has confirmed."""
        other_sections = [
            other
            for other in self.people.rosters
            if other.rows.keys().isdisjoint(roster.rows)
        ]
        cells = worksheet.contradictions(
            roster, other_sections, rules, self.parser.parse
        )
        dismissed = self.book.history.dismissed_evidence
        return [cell for cell in cells if cell not in dismissed]

    def _restore_legacy_times(self, roster: RosterFile, is_wrong: bool) -> None:
        """Restores the times that version 7.0 or earlier took from this worksheet.
        Drops them instead if the worksheet contradicts the due date (`is_wrong`)."""
        times = self.book.upload_times
        times.roster_times = legacy_times_of(self.book).roster_times
        if is_wrong:
            times.forget({row.time for row in roster.students})
            times.all_extensions.clear()


def legacy_times_of(book: Book) -> UploadTimes:
    """Returns the upload times that a deadline had before its journal began."""
    return upload_times.from_legacy_state(
        book.people.legacy_state,
        book.people.registry,
        book.received_attempts.withdrawn_labels,
    )


def arrival_time(received: DownloadReceived | RosterFile) -> float:
    """Returns when the grader received a download or roster."""
    if isinstance(received, RosterFile):
        return received.event.time
    return received.time
