"""Reads one deadline's files into the records that evaluation.grade() needs.

    students/       the attempts: results.py
    journal.jsonl   downloads and class lists: uploads.py; and the facts that the
                    following files' lines were made for: line_memory.py
    overrides.csv   points that a person has set, and excuses: point_files.py
    late.csv        extensions, and what late work costs: lateness.py
    manual.csv      points that no test gives: point_files.py
"""
import collections
import datetime
import unicodedata
from collections.abc import Iterable
from copy import copy as shallow_copy

from grading.formats.people import Person
from grading.gradebook.ledger import decision_reader, disputes, late_file, upload_times
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.ledger.free_days import UsedFreeDays
from grading.gradebook.ledger.upload_times import UploadTime
from grading.gradebook.lists import worksheet
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import events
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.records.events import DownloadReceived
from grading.gradebook.scoring import doubts, evaluation
from grading.gradebook.scoring.grades import (
    Attempt,
    DeadlineInputs,
    Decision,
    DecisionIndex,
    UncertainExtension,
    UngradedUpload,
)
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import Result


class DeadlineReader:
    """Fills a Book with one deadline's grades. Call replay(), and then grade()."""

    def __init__(self, book: Book, received: ReceivedAttempts) -> None:
        self.book, self.received = book, received
        self.people = people = book.people
        self.times = book.upload_times = upload_times.from_legacy_state(
            people.legacy_state, people.registry, received.withdrawn_labels
        )
        self.graded = [
            result for result in received.graded if not people.is_test_student(result)
        ]
        self.waiting = [
            result
            for result in received.waiting
            if result.label not in book.history.dismissed_evidence
            and not people.is_test_student(result)
        ]
        self.credits = people.assign_authors(self.graded + self.waiting, received)
        time_texts = {result.uploaded for result in self.graded}
        time_texts |= {row.time for roster in people.rosters for row in roster.students}
        time_texts |= {
            upload.text for stamps in self.times.by_label.values() for upload in stamps
        }
        self.parser = upload_times.TimeParser(book.rules.zone, time_texts)
        # By uid: the cells of the student's last worksheet that contradict the due
        # date.
        self.contradictions: dict[str, list[str]] = {}

    # --- attempts ---

    def match_upload_times(self) -> None:
        """Replays downloads and rosters in order, to give each result its upload
        times."""
        matcher = upload_times.UploadMatcher(self.times, self.parser)
        by_label = {result.label: result for result in self.graded + self.waiting}
        arrivals: list[DownloadReceived | RosterFile] = [
            *self.received.arrivals,
            *self.people.rosters,
        ]
        for event in sorted(arrivals, key=arrival_time):
            if isinstance(event, RosterFile):
                self.apply_roster(matcher, event)
                continue
            for label in filter(by_label.__contains__, event.labels):
                owners = uids_of(self.credits[label].owners)
                group = self.people.group_of.get(label, "")
                matcher.add_download(event, by_label[label], owners, group)

    def rules_for(self, roster: RosterFile) -> list[LateRules]:
        """Returns the late rules at the end and at the start of the time in which a
        worksheet was current. The end is when a newer worksheet replaced it, or else
        today."""
        rules, rosters = self.book.rules, self.people.rosters
        later = [
            other
            for other in rosters[rosters.index(roster) + 1 :]
            if other.is_worksheet
        ]
        successors = [
            other for other in later if other.rows.keys() & roster.rows.keys()
        ]
        last = (
            rules.updated_from_json(successors[0].event.rules) if successors else rules
        )
        return [last, last.updated_from_json(roster.event.rules)]

    def contradicting_cells(self, roster: RosterFile, rules: LateRules) -> list[str]:
        """Returns the worksheet's cells that contradict the due date, unless the
        instructor has confirmed them."""
        sections = [
            other
            for other in self.people.rosters
            if other.rows.keys().isdisjoint(roster.rows)
        ]
        cells = worksheet.contradictions(roster, sections, rules, self.parser.parse)
        return [
            cell for cell in cells if cell not in self.book.history.dismissed_evidence
        ]

    def apply_roster(
        self, matcher: upload_times.UploadMatcher, roster: RosterFile
    ) -> None:
        """Takes the upload times and extensions from a roster. If a worksheet has never
        fit the due date, its times may be in any zone, and are not used."""
        if not roster.is_worksheet:
            matcher.add_roster(roster, {})
            return
        rules, original_rules = self.rules_for(roster)
        cells = self.contradicting_cells(roster, rules)
        if cells and not self.contradicting_cells(roster, original_rules):
            cells, rules = [], original_rules
        self.contradictions |= dict.fromkeys(roster.rows, cells)
        if not cells:
            matcher.add_roster(roster, worksheet.extensions(roster, rules))
        if (
            roster is self.people.rosters[0]
            and roster.event.checksum == self.people.legacy_state.roster
        ):
            self.review_legacy_times(roster, is_wrong=bool(cells))

    def review_legacy_times(self, roster: RosterFile, is_wrong: bool) -> None:
        """Restores the times that the journal began with, which came from this
        worksheet. Drops them if the worksheet contradicts the due date."""
        people, withdrawn = self.people, self.received.withdrawn_labels
        self.times.roster_times = upload_times.from_legacy_state(
            people.legacy_state, people.registry, withdrawn
        ).roster_times
        if is_wrong:
            self.times.forget({row.time for row in roster.students})
            self.times.all_extensions.clear()

    def is_draft(self, team: list[str], time: str) -> bool:
        """Whether rosters have shown the team's upload at this time only as a draft.
        Work that a teacher has reverted to a draft counts as submitted."""

        def has_time(times_by_uid: dict[str, list[str]]) -> bool:
            texts = (text for uid in team for text in times_by_uid.get(uid, ()))
            return any(self.parser.is_same_minute(time, text) for text in texts)

        return has_time(self.times.draft_times) and not has_time(
            self.times.submitted_times
        )

    def attempts_of(self, results: list[Result]) -> list[Attempt]:
        """Returns an attempt for each upload of these results."""
        attempts = []
        for result in results:
            first, *further = self.times.by_label.get(result.label, [UploadTime()])
            attempts.append(self.make_attempt(result, first))
            for upload in [] if result.uploaded else further:
                attempt = self.make_attempt(result, upload)
                attempt.label = attempt.result.label  # this includes the time
                first_seen = max(result.seen.first, upload.received)
                attempt.result.seen = result.seen._replace(first=first_seen)
                attempts.append(attempt)
        return attempts

    def make_attempt(self, result: Result, upload: UploadTime) -> Attempt:
        """Returns the attempt for one upload of a result. The attempt has its own copy
        of the result, with the roster's time and names."""
        own_result = shallow_copy(result)
        if not result.uploaded:
            own_result.uploaded = upload.text
            own_result.late = True if upload.is_late else result.late
        owners, members = self.credits[result.label]
        attempt = Attempt(own_result, result.label, uids_of(owners), uids_of(members))
        attempt.group = self.people.group_of.get(result.label, "")
        attempt.by_hand = result.by_hand and upload == UploadTime()
        seconds = self.times.first_download(result)
        attempt.downloaded = datetime.datetime.fromtimestamp(seconds).astimezone()
        if not upload.text and len(self.times.by_label.get(result.label, ())) > 1:
            attempt.not_after = attempt.downloaded
        attempt.is_draft = self.is_draft(attempt.members, upload.text)
        attempt.is_inactive = result.label in self.received.inactive_labels
        attempt.came_again = self.times.came_again(result)
        if time := self.parser.parse(own_result.uploaded):
            attempt.set_time(time, self.book.rules.zone)
        if owners[0].uid in self.people.by_uid:
            set_names_from_roster(own_result, owners, members)
        return attempt

    # --- evidence in lists ---

    def uploads_in_rosters(self, known: list[Attempt]) -> list[UngradedUpload]:
        """Returns the uploads that rosters have shown, and whose times match no known
        attempt."""
        times_of = collections.defaultdict(list)
        for attempt in known:
            for uid in attempt.members:
                times_of[uid].append(attempt.result.uploaded)
        ungraded = []
        for uid, person in self.people.by_uid.items():
            team = uids_of(self.people.with_teammates([person]))
            ungraded += [
                UngradedUpload(
                    f"{uid} {text}",
                    team,
                    doubts.UPLOAD_IN_ROSTER,
                    self.parser.parse(text),
                    is_draft=self.is_draft(team, text),
                )
                for text in self.times.roster_times.get(uid, ())
                if not any(
                    self.parser.is_same_minute(text, held) for held in times_of[uid]
                )
            ]
        return ungraded

    def uploads_in_histories(self, attempts: list[Attempt]) -> list[UngradedUpload]:
        """Returns the uploads that Gradescope's download names, but does not have."""
        by_id = {}
        for attempt in attempts:
            for time in filter(None, map(self.parser.parse, attempt.result.history)):
                id_ = f"{min(attempt.owners)} at {time}"
                by_id[id_] = UngradedUpload(
                    id_, attempt.members, doubts.UPLOAD_IN_HISTORY, time
                )
        return list(by_id.values())

    def extensions(self) -> tuple[list[Decision], list[UncertainExtension]]:
        """Returns the worksheets' extensions in two lists. The first has those of the
        last worksheet, as decisions. The second has the doubtful ones: those whose date
        is not understood, or that only an earlier worksheet had."""
        adopted, others = [], []
        location = f"{self.book.directory}/{events.ROSTER_COPY}"
        for uid, texts in self.times.all_extensions.items():
            for text in texts:
                end = worksheet.extension_end(text, self.book.rules.zone)
                is_current = text == self.times.current_extension.get(uid)
                if end and is_current:
                    adopted.append(Decision("due", (uid,), location, end))
                elif end or is_current:
                    doubt = doubts.EXTENSION_SHORTENED
                    others.append(UncertainExtension(f"{uid} {text}", uid, doubt, end))
        return adopted, others

    def is_past_due(self, uid: str, timely: datetime.datetime) -> bool:
        """Whether a moment that a roster treats as on time is past the deadline's due
        date. The course system's own due date may include the grace period. So a moment
        within that period counts only if it is the time of an upload."""
        rules = self.book.rules
        if rules.due is None:
            return False
        if rules.days_late(rules.due, timely):
            return True
        if timely.replace(second=0) <= rules.due:
            return False
        roster = list(map(self.parser.parse, self.times.roster_times.get(uid, [])))
        return timely in roster

    def implied_extensions(self) -> list[UncertainExtension]:
        """Returns an extension for each upload that a roster shows with less lateness
        than the due date gives."""
        implied = []
        for uid, texts in self.times.timely_moments.items():
            for time in filter(None, map(self.parser.parse, texts)):
                if self.is_past_due(uid, time):
                    id_, doubt = f"{uid} on time at {time}", doubts.EXTENSION_IMPLIED
                    end = time.replace(second=0)
                    implied.append(UncertainExtension(id_, uid, doubt, end))
        return implied

    # --- grades ---

    def everyone(self) -> dict[str, Person]:
        """Returns the students and the unmatched authors, by uid."""
        return {**self.people.by_uid, **self.people.strangers}

    def compute_grades(
        self, late_entries: list[late_file.LateEntry], used: UsedFreeDays
    ) -> None:
        """Reads the instructor's files, computes all grades, and stores them in the
        book."""
        book = self.book
        attempts = self.attempts_of(self.graded)
        waiting = self.attempts_of(self.waiting)
        reader = decision_reader.DecisionReader(book, attempts, waiting)
        book.manual_maximums = reader.read_all(late_entries)
        book.record_unmatched(attempts)
        authorship_doubts = book.authorship_doubts(attempts)
        adopted, in_doubt = self.extensions()
        in_doubt += self.implied_extensions()
        not_graded = [as_ungraded_upload(attempt) for attempt in waiting]
        not_graded += self.uploads_in_rosters(attempts + waiting)
        not_graded += self.uploads_in_histories(attempts)
        dismissed = book.history.dismissed_evidence
        rows = self.people.rows
        teams = {
            uid: uids_of(self.people.with_teammates([person]))
            for uid, person in self.people.by_uid.items()
        }
        deadline = DeadlineInputs(
            people=self.everyone(),
            teams=teams,
            attempts=attempts + reader.empty_attempts(authorship_doubts),
            decisions=DecisionIndex(reader.decisions + adopted),
            rules=book.rules,
            rules_file=term_settings.FILE if book.deadline else "late.csv",
            manual_maximums=book.manual_maximums,
            free_days_used=used.days,
            free_days_doubts=used.doubts,
            authorship_doubts=authorship_doubts,
            disputes=disputes.find(
                book, attempts + waiting, reader.decisions, self.contradictions
            ),
            locked_uids={uid for uid, row in rows.items() if row.status.is_locked},
            are_all_locked=all(row.status.is_locked for row in rows.values()),
            with_own_manual_row=reader.with_own_manual_row,
            ungraded_uploads=[
                evidence for evidence in not_graded if evidence.id not in dismissed
            ],
            uncertain_extensions=[
                evidence for evidence in in_doubt if evidence.id not in dismissed
            ],
            has_roster_times=bool(self.times.roster_times),
            dismissed_evidence=dismissed,
            shown_bonuses=book.history.bonuses,
            lacks_bases=book.history.lacks_bases,
            now=datetime.datetime.now(datetime.timezone.utc),
        )
        grades, errors = evaluation.grade(deadline)
        book.errors += errors
        book.update_history(grades, reader.decisions)
        book.set_grades(grades, attempts)
        book.scored.sort(key=student_sort_key)
        may_count = {
            evidence.id
            for grade in grades.values()
            for evidence in grade.ungraded_uploads
        }
        book.waiting = [result for result in self.waiting if result.label in may_count]


def arrival_time(event: DownloadReceived | RosterFile) -> float:
    return event.event.time if isinstance(event, RosterFile) else event.time


def as_ungraded_upload(attempt: Attempt) -> UngradedUpload:
    """Describes an attempt that is waiting to be graded."""
    result = attempt.result
    return UngradedUpload(
        attempt.label,
        attempt.members,
        doubts.NOT_GRADED_YET,
        attempt.time,
        number=result.upload,
        received=result.seen.last if result.hash else None,
        has_history=bool(result.history),
    )


def uids_of(people: Iterable[Person]) -> list[str]:
    return [person.uid for person in people]


def student_sort_key(scored: ScoredResult) -> tuple[str, str]:
    """Returns the key that sorts submissions by their students' names."""
    result, _ = scored
    name = unicodedata.normalize("NFKD", result.called or result.student)
    return name.casefold(), result.name


def set_names_from_roster(
    result: Result, owners: list[Person], members: list[Person]
) -> None:
    """Gives a result its authors' names and ids from the roster."""
    if not result.id and len(owners) == 1:
        result.id = owners[0].id
    if keys := {key for member in members for key in member.keys}:
        result.keys = sorted(keys)
    if all(owner.names for owner in owners):  # or the list has only logins
        result.called = result.called or result.student
        result.student = " and ".join(owner.name for owner in owners)
