"""Gathers everything that one deadline's grades depend on, and has scoring/ compute
them.

scoring/ touches no file, so DeadlineReader hands it a DeadlineInputs with these parts:

    attempts    each upload, with its test results, authors and time
    decisions   the entries of late.csv, overrides.csv and manual.csv
    evidence    signs in the rosters that a grade may be wrong

The grades go into the deadline's Book. A *label*, such as ann@3fa2c1, identifies an
attempt, and a *uid* identifies a person.

An attempt's *owners* handed it in, and its *members* are the owners and their
teammates. A *result* has the test outcomes of one set of files. `result.uploaded` is
the upload's time as text, or "" if the download does not give it.
"""
import collections
import copy
import dataclasses
import datetime
import unicodedata
from collections.abc import Iterable

from grading.formats.people import Person
from grading.gradebook.ledger import disputes, upload_replay
from grading.gradebook.ledger.attribution import Attribution
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.ledger.decision_reader import DecisionReader
from grading.gradebook.ledger.free_days import UsedFreeDays
from grading.gradebook.ledger.late_file import LateEntry
from grading.gradebook.ledger.point_files import OverridesFile
from grading.gradebook.ledger.roster_evidence import RosterEvidence
from grading.gradebook.ledger.time_parser import TimeParser
from grading.gradebook.ledger.upload_times import UploadTime
from grading.gradebook.scoring import evaluation
from grading.gradebook.scoring.grades import Attempt, DeadlineInputs, DecisionIndex
from grading.gradebook.settings import term_settings
from grading.results.results import Result


class DeadlineReader:
    """Fills a Book with one deadline's grades."""

    def __init__(
        self, book: Book, overrides: OverridesFile, late_entries: list[LateEntry]
    ) -> None:
        """Finds the authors and upload times of the deadline's results, and reads the
        instructor's files. Needs no test's outcome."""
        self.book = book
        self.people = book.people
        received = book.received_attempts
        self.graded = [
            result
            for result in received.graded
            if not self.people.is_test_student(result)
        ]
        # The results that were received, but have no test outcomes yet.
        self.waiting = [
            result
            for result in received.waiting
            if result.label not in book.history.dismissed_evidence
            and not self.people.is_test_student(result)
        ]
        attribution = Attribution(self.people, received)
        # The owners and the members of each result.
        self.authors_by_label = attribution.assign(self.graded + self.waiting)

        book.upload_times = upload_replay.initial_times_of(book)
        self.parser = TimeParser(book.rules, self._all_time_texts())
        upload_replay.replay(
            book, self.graded + self.waiting, self.authors_by_label, self.parser
        )
        self.evidence = RosterEvidence(book, self.parser)

        self.attempts = without_lifted_obstacles(self._attempts_of(self.graded))
        reader = DecisionReader(book, self.attempts, self._attempts_of(self.waiting))
        book.manual_maximums = reader.read_all(overrides, late_entries)
        book.record_unmatched(self.attempts)
        self.decisions = reader.decisions
        self.inputs = self._scoring_inputs(reader)

    def _all_time_texts(self) -> set[str]:
        """Returns the text of each upload time in the deadline's results and
        rosters."""
        texts = {result.uploaded for result in self.graded}
        for roster in self.people.rosters:
            texts.update(row.time for row in roster.students)
        return texts | self.book.upload_times.matched_texts()

    # --- attempts ---

    def _attempts_of(self, results: list[Result]) -> list[Attempt]:
        """Returns an attempt for each time that these results' files were uploaded."""
        attempts = []
        for result in results:
            uploads = self.book.upload_times.by_label.get(result.label, [UploadTime()])
            attempts.append(self._make_attempt(result, uploads[0]))
            download_has_times = bool(result.uploaded)
            if download_has_times:
                continue  # each upload then has a result of its own
            for upload in uploads[1:]:
                attempt = self._make_attempt(result, upload)
                # Result.label is computed from the upload's time, which the attempt's
                # copy of the result now has. So each later upload gets a new label.
                attempt.label = attempt.result.label
                first_seen = max(result.seen.first, upload.received)
                attempt.result.seen = result.seen._replace(first=first_seen)
                attempts.append(attempt)
        limit_repeated_uploads(attempts)
        return attempts

    def _make_attempt(self, result: Result, upload: UploadTime) -> Attempt:
        """Returns the attempt for one upload of a result. The attempt has its own copy
        of the result, with the roster's time and names."""
        times = self.book.upload_times
        own_result = copy.copy(result)
        if not result.uploaded:
            own_result.uploaded = upload.text
            own_result.late = True if upload.is_late else result.late
        owners, members = self.authors_by_label[result.label]
        downloaded = datetime.datetime.fromtimestamp(times.first_download(result))
        arrival = self.book.received_attempts.arrivals_of[result.label][0]
        attempt = Attempt(
            result=own_result,
            label=result.label,
            owners=uids_of(owners),
            members=uids_of(members),
            pushed=self.parser.parse(result.pushed),
            group=self.people.group_of.get(result.label, ""),
            # The instructor graded a single archive, and no roster has its time.
            by_hand=result.by_hand and upload == UploadTime(),
            downloaded=downloaded.astimezone(),
            download_number=arrival.number,
            is_draft=self.evidence.is_draft(uids_of(members), upload.text),
            is_inactive=result.label in self.book.received_attempts.inactive_labels,
            # A download without a roster has had these files again.
            came_again=times.came_again(result),
        )
        if time := self.parser.parse(own_result.uploaded):
            attempt.set_time(time, self.book.rules.zone)
        if owners[0].uid in self.people.by_uid:
            set_names_from_roster(own_result, owners, members)
        return attempt

    # --- grades ---

    def compute_grades(self, used: UsedFreeDays) -> None:
        """Computes the grades for `inputs`, and stores them in the book.

        used: the free late days that earlier deadlines have used.
        """
        book = self.book
        book.inputs = dataclasses.replace(
            self.inputs, free_days_used=used.days, free_days_doubts=used.doubts
        )
        grades, errors = evaluation.grade(book.inputs)

        book.errors += errors
        book.update_history(grades, self.decisions)
        book.set_grades(grades, self.attempts)
        book.scored.sort(key=student_sort_key)
        may_count = {
            upload.id for grade in grades.values() for upload in grade.ungraded_uploads
        }
        book.waiting = [result for result in self.waiting if result.label in may_count]

    def _scoring_inputs(self, reader: DecisionReader) -> DeadlineInputs:
        """Collects the inputs for scoring/, after `reader` has read the decisions."""
        book = self.book
        rows = self.people.rows
        authorship_doubts = book.authorship_doubts(reader.attempts)
        empty_attempts = reader.empty_attempts(authorship_doubts)
        return DeadlineInputs(
            people=self.people.everyone(),
            teams={uid: self.people.team_uids(uid) for uid in self.people.by_uid},
            attempts=reader.attempts + empty_attempts,
            decisions=DecisionIndex(
                reader.decisions + self.evidence.granted_extensions()
            ),
            rules=book.rules,
            rules_file=term_settings.FILE if book.deadline else "late.csv",
            manual_maximums=book.manual_maximums,
            own_free_days={
                uid: entry.value for uid, entry in book.own_free_days.items()
            },
            free_days_used={},  # compute_grades() gets these two
            free_days_doubts={},
            authorship_doubts=authorship_doubts,
            disputes=disputes.find(book, reader.all_attempts, reader.decisions),
            locked_uids={uid for uid, row in rows.items() if row.status.is_locked},
            are_all_locked=all(row.status.is_locked for row in rows.values()),
            with_own_manual_row=reader.with_own_manual_row,
            ungraded_uploads=self.evidence.ungraded_uploads(
                reader.attempts, reader.waiting
            ),
            uncertain_extensions=self.evidence.uncertain_extensions(),
            has_roster_times=bool(book.upload_times.roster_times),
            dismissed_evidence=book.history.dismissed_evidence,
            lacks_bases=book.history.lacks_bases,
            now=datetime.datetime.now(datetime.timezone.utc),
        )


def without_lifted_obstacles(attempts: list[Attempt]) -> list[Attempt]:
    """Drops the uploads that one download could not supply, but another one has."""
    supplied = {
        (author, attempt.time)
        for attempt in attempts
        if attempt.time and not attempt.result.has_obstacle
        for author in [attempt.result.name, *attempt.owners]
    }
    return [
        attempt
        for attempt in attempts
        if not attempt.result.has_obstacle
        or supplied.isdisjoint(
            (author, attempt.time) for author in [attempt.result.name, *attempt.owners]
        )
    ]


def limit_repeated_uploads(attempts: list[Attempt]) -> None:
    """Sets `not_after` for each upload without a time whose files were uploaded again
    after their download. The two uploads need not share a result, since Moodle renames
    the work when it reveals an anonymous author."""
    times_by_work = collections.defaultdict(list)
    for attempt in attempts:
        if attempt.time:
            times_by_work[(attempt.result.hash, *attempt.members)].append(attempt.time)
    for attempt in attempts:
        if attempt.result.uploaded or attempt.by_hand or not attempt.downloaded:
            continue
        times = times_by_work[(attempt.result.hash, *attempt.members)]
        if times and max(times) > attempt.downloaded:
            attempt.not_after = attempt.downloaded


def uids_of(people: Iterable[Person]) -> list[str]:
    return [person.uid for person in people]


def student_sort_key(scored: ScoredResult) -> tuple[str, str]:
    """Returns the key that sorts submissions by their students' names."""
    result, _ = scored
    name_in_lms = result.called
    name = unicodedata.normalize("NFKD", name_in_lms or result.student)
    return name.casefold(), result.name


def set_names_from_roster(
    result: Result, owners: list[Person], members: list[Person]
) -> None:
    """Gives a result its authors' names and ids from the roster."""
    if not result.id and len(owners) == 1:
        result.id = owners[0].id
    if keys := {key for member in members for key in member.keys}:
        result.keys = sorted(keys)
    if all(owner.names for owner in owners):  # some rosters have only logins
        result.called = result.called or result.student  # keeps the LMS's name
        result.student = " and ".join(owner.name for owner in owners)
