"""Reads one deadline's files into the records that evaluation.grade() needs.

    students/       the attempts: results.py
    uploads.json    what class lists have said about them: uploads.py
    overrides.csv   points that a person has set, and excuses: point_files.py
    late.csv        extensions, and what late work costs: lateness.py
    manual.csv      points that no test gives: point_files.py
    decided.json    the facts that these lines were made for: line_memory.py
"""
import collections
import datetime
import unicodedata
from collections.abc import Iterable
from copy import copy as shallow_copy

from grading.formats.people import Person
from grading.gradebook.ledger import decisions, disputes, lateness, uploads
from grading.gradebook.ledger.book import Book, Scored
from grading.gradebook.ledger.free_days import Used
from grading.gradebook.ledger.uploads import Stamp
from grading.gradebook.lists import class_list, worksheet
from grading.gradebook.lists.class_list import ClassList
from grading.gradebook.records import downloads
from grading.gradebook.records.attempts import waiting as waiting_in
from grading.gradebook.scoring import doubts, evaluation
from grading.gradebook.scoring.grades import (
    Attempt,
    Deadline,
    Decision,
    Decisions,
    ListedExtension,
    Ungraded,
)
from grading.gradebook.settings import term_settings
from grading.results.results import Result


class DeadlineReader:
    """Fills a book: call apply_lists(), then grade()."""

    def __init__(self, book: Book, results: list[Result]) -> None:
        self.book = book
        self.people = people = book.people
        self.uploads = book.uploads
        waiting = waiting_in(book.out, book.lab, results)
        self.graded = [r for r in results if not people.is_test_student(r)]
        self.waiting = [
            result
            for result in waiting
            if result.label not in book.memory.dismissed
            and not people.is_test_student(result)
        ]
        everything = self.graded + self.waiting
        self.owners = dict(zip(map(id, everything), people.assign(everything)))
        self.clock = uploads.Clock(book.rules.zone, [])
        self.contradictions: list[str] = []  # between the list and our due date

    # --- attempts ---

    def apply_lists(
        self, stored: ClassList | None, new: ClassList | None, download: set[str]
    ) -> None:
        """Gives the lists' times to the results. download: the labels of those
        that are about to be graded."""
        texts = [result.uploaded for result in self.graded]
        for listed in filter(None, (stored, new)):
            texts += [row.time for row in listed.rows.values()]
        for stamps in self.uploads.stamps.values():
            texts += [stamp.time for stamp in stamps]
        self.clock = uploads.Clock(self.book.rules.zone, texts)

        results_of = collections.defaultdict(list)
        for result in self.graded + self.waiting:
            for owner in self.owners[id(result)]:
                results_of[owner.uid].append(result)
        stamper = uploads.Stamper(self.uploads, self.clock, results_of, download)
        if stored:
            self.apply_stored(stamper, stored, has_successor=new is not None)
        if new and self.fits_due_date(new):
            stamper.apply_new(new)

    def apply_stored(
        self, stamper: uploads.Stamper, stored: ClassList, has_successor: bool
    ) -> None:
        if stamper.is_checked(stored) or self.fits_due_date(stored):
            stamper.apply_stored(stored, has_successor)
        else:
            stamper.reject(stored)

    def fits_due_date(self, listed: ClassList) -> bool:
        """The times of a list that does not may be in any zone, and are not used."""
        self.contradictions = [
            cell
            for cell in worksheet.contradictions(listed, self.book.rules)
            if cell not in self.book.memory.dismissed
        ]
        return not self.contradictions

    def is_draft(self, team: list[str], time: str) -> bool:
        """Work that a teacher has reverted to a draft was submitted."""

        def has_time(lists: dict[str, list[str]]) -> bool:
            texts = (text for uid in team for text in lists.get(uid, ()))
            return any(self.clock.are_same(time, text) for text in texts)

        return has_time(self.uploads.drafts) and not has_time(self.uploads.submitted)

    def attempts_of(self, results: list[Result]) -> list[Attempt]:
        """Returns an attempt for each upload of these results."""
        attempts = []
        for result in results:
            first, *further = self.uploads.stamps.get(result.label, [Stamp()])
            attempts.append(self.attempt(result, first))
            for stamp in [] if result.uploaded else further:
                attempt = self.attempt(result, stamp)
                attempt.label = attempt.result.label  # this includes the time
                first_seen = max(result.seen.first, stamp.received)
                attempt.result.seen = result.seen._replace(first=first_seen)
                attempts.append(attempt)
        return attempts

    def attempt(self, result: Result, stamp: Stamp) -> Attempt:
        """Builds an attempt from a copy of the result, and from the class list."""
        copy = shallow_copy(result)
        if not result.uploaded:
            copy.uploaded = stamp.time
            copy.late = True if stamp.is_late else result.late
        owners = self.owners[id(result)]
        members = self.people.members(owners)
        attempt = Attempt(copy, result.label, uids(owners), uids(members))
        attempt.by_hand = result.by_hand and stamp == Stamp()
        seconds = self.uploads.first_download(result)
        attempt.downloaded = datetime.datetime.fromtimestamp(seconds).astimezone()
        if not stamp.time and len(self.uploads.stamps.get(result.label, ())) > 1:
            attempt.not_after = attempt.downloaded
        attempt.is_draft = self.is_draft(attempt.members, stamp.time)
        attempt.came_again = self.uploads.came_again(result)
        if time := self.clock.moment(copy.uploaded):
            attempt.set_time(time, self.book.rules.zone)
        if owners[0].uid in self.people.people:
            name_by_list(copy, owners, members)
        return attempt

    # --- evidence in lists ---

    def listed_uploads(self, known: list[Attempt]) -> list[Ungraded]:
        """Returns the uploads that lists have shown, and that no attempt has."""
        times_of = collections.defaultdict(list)
        for attempt in known:
            for uid in attempt.members:
                times_of[uid].append(attempt.result.uploaded)
        ungraded = []
        for uid, person in self.people.people.items():
            team = uids(self.people.members([person]))
            ungraded += [
                Ungraded(
                    f"{uid} {text}",
                    team,
                    doubts.LISTED,
                    self.clock.moment(text),
                    is_draft=self.is_draft(team, text),
                )
                for text in self.uploads.times.get(uid, ())
                if not any(self.clock.are_same(text, held) for held in times_of[uid])
            ]
        return ungraded

    def uploads_in_histories(self, attempts: list[Attempt]) -> list[Ungraded]:
        """Returns the uploads that Gradescope's download names, but does not have."""
        by_id = {}
        for attempt in attempts:
            for time in filter(None, map(self.clock.moment, attempt.result.history)):
                id_ = f"{min(attempt.owners)} at {time}"
                by_id[id_] = Ungraded(id_, attempt.members, doubts.HISTORY, time)
        return list(by_id.values())

    def extensions(self) -> tuple[list[Decision], list[ListedExtension]]:
        """Returns the last worksheet's extensions as decisions; and those that
        are not understood, or that only earlier worksheets had."""
        adopted, others = [], []
        where = f"{self.book.out}/{class_list.FILE}"
        for uid, texts in self.uploads.extensions.items():
            for text in texts:
                end = worksheet.end_of(text, self.book.rules.zone)
                is_current = text == self.uploads.extension.get(uid)
                if end and is_current:
                    adopted.append(Decision("due", (uid,), where, end))
                elif end or is_current:
                    doubt = doubts.EXTENSION_SHORTENED
                    others.append(ListedExtension(f"{uid} {text}", uid, doubt, end))
        return adopted, others

    def is_past_due(self, uid: str, timely: datetime.datetime) -> bool:
        """Whether a moment that a list calls timely is past our due date. The course
        system's own due date may include the grace minutes. So a moment within them
        counts only if it is the time of an upload."""
        rules = self.book.rules
        if rules.due is None:
            return False
        if rules.days_late(rules.due, timely):
            return True
        if timely.replace(second=0) <= rules.due:
            return False
        listed = list(map(self.clock.moment, self.uploads.times.get(uid, [])))
        return timely in listed

    def implied_extensions(self) -> list[ListedExtension]:
        """If a list shows an upload with less lateness than the due date gives, the
        student had an extension."""
        implied = []
        for uid, texts in self.uploads.on_time.items():
            for time in filter(None, map(self.clock.moment, texts)):
                if self.is_past_due(uid, time):
                    id_, doubt = f"{uid} on time at {time}", doubts.EXTENSION_IMPLIED
                    end = time.replace(second=0)
                    implied.append(ListedExtension(id_, uid, doubt, end))
        return implied

    # --- grades ---

    def everyone(self) -> dict[str, Person]:
        return {**self.people.people, **self.people.strangers}

    def grade(self, late_lines: list[lateness.Line], used: Used) -> None:
        book = self.book
        attempts = self.attempts_of(self.graded)
        waiting = self.attempts_of(self.waiting)
        reader = decisions.Reader(book, attempts, waiting)
        book.manual = reader.all(late_lines)
        book.note_unmatched(attempts)
        unknown = book.unknown_work(attempts)
        adopted, in_doubt = self.extensions()
        in_doubt += self.implied_extensions()
        not_graded = [ungraded(attempt) for attempt in waiting]
        not_graded += self.listed_uploads(attempts + waiting)
        not_graded += self.uploads_in_histories(attempts)
        dismissed = book.memory.dismissed
        rows = self.people.own_list.rows if self.people.own_list else {}
        teams = {
            uid: uids(self.people.members([person]))
            for uid, person in self.people.people.items()
        }
        deadline = Deadline(
            people=self.everyone(),
            teams=teams,
            attempts=attempts + reader.absent(unknown),
            decisions=Decisions(reader.decisions + adopted),
            rules=book.rules,
            source=term_settings.FILE if book.deadline else "late.csv",
            manual=book.manual,
            spent=used.spent,
            unsure=used.unsure,
            unknown=unknown,
            disputes=disputes.find(
                book, attempts + waiting, reader.decisions, self.contradictions
            ),
            locked={uid for uid, row in rows.items() if row.status.is_locked},
            are_all_locked=all(row.status.is_locked for row in rows.values()),
            with_own_row=reader.with_own_row,
            ungraded=[one for one in not_graded if one.id not in dismissed],
            other_extensions=[one for one in in_doubt if one.id not in dismissed],
            withdrawing=downloads.withdrawing(book.out).get(book.lab, []),
            has_listed_times=bool(self.uploads.times),
            dismissed=dismissed,
            is_of_earlier_release=book.memory.is_of_earlier_release,
            now=datetime.datetime.now(datetime.timezone.utc),
        )
        grades, errors = evaluation.grade(deadline)
        book.wrong += errors
        book.remember(grades, reader.decisions)
        book.fill(grades, attempts)
        book.scored.sort(key=by_student)
        may_count = {one.id for grade in grades.values() for one in grade.ungraded}
        book.waiting = [result for result in self.waiting if result.label in may_count]


def ungraded(attempt: Attempt) -> Ungraded:
    result = attempt.result
    return Ungraded(
        attempt.label,
        attempt.members,
        doubts.WAITING,
        attempt.time,
        number=result.upload,
        received=result.seen.last if result.hash else None,
        has_history=bool(result.history),
    )


def uids(people: Iterable[Person]) -> list[str]:
    return [person.uid for person in people]


def by_student(scored: Scored) -> tuple[str, str]:
    result, _ = scored
    name = unicodedata.normalize("NFKD", result.called or result.student)
    return name.casefold(), result.name


def name_by_list(result: Result, owners: list[Person], members: list[Person]) -> None:
    if not result.id and len(owners) == 1:
        result.id = owners[0].id
    if keys := {key for member in members for key in member.keys}:
        result.keys = sorted(keys)
    if all(owner.names for owner in owners):  # or the list has only logins
        result.called = result.called or result.student
        result.student = " and ".join(owner.name for owner in owners)
