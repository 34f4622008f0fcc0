"""Defines Book, which holds one deadline's grades for the reports and exports.

Ledger.book() returns a filled Book. There are two ways to read it:

    for grade in book.grades.values():   # one for each student, even without work
        ...
    for result, score in book.scored:    # one for each submission that counts
        ...

A *uid* identifies a person, and a *label*, such as ann@3fa2c1, identifies an attempt. A
*doubt* is a reason to withhold a grade from the LMS (the course system, such as
Moodle). An attempt's *owners* handed it in, and its *members* are the owners and their
teammates. `grade.counted` is the attempt that counts, with its lateness.
"""
import collections
import dataclasses
import typing
from dataclasses import field

from grading.formats import datetimes
from grading.formats.people import Person
from grading.gradebook.ledger.deadline_people import DeadlinePeople
from grading.gradebook.ledger.decision_history import DecisionHistory
from grading.gradebook.ledger.late_file import LateEntry
from grading.gradebook.ledger.upload_times import UploadTimes
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import grading_dir
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.scoring.doubts import (
    AMBIGUOUS_AUTHOR,
    NOT_GRADED_YET,
    POSSIBLE_GROUP,
    UNMATCHED_SUBMISSION,
)
from grading.gradebook.scoring.grades import (
    Attempt,
    DeadlineInputs,
    Decision,
    Grade,
    RatedAttempt,
)
from grading.gradebook.scoring.points import Score
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import LateRules
from grading.results.results import LEVELS, Result
from grading.support.errors import Fatal

ScoredResult = tuple[Result, Score]


class SubmissionRemark(typing.NamedTuple):
    """A remark for the instructor about some submissions."""

    text: str
    results: list[Result]  # the submissions that it is about
    shows_times: bool = False  # also show their upload times, unparsed


@dataclasses.dataclass
class Book:
    """One deadline's grades, with its people, attempts and remarks."""

    lab: str  # the lab's number, such as "2"
    people: DeadlinePeople
    rules: LateRules
    deadline: term_settings.Deadline | None  # None outside a term
    directory: str  # the grading directory
    received_attempts: ReceivedAttempts
    upload_times: UploadTimes = field(default_factory=UploadTimes)
    history: DecisionHistory = field(default_factory=DecisionHistory)
    # The stored worksheets that contradict the due date, each with a cell that does.
    misfits: dict[RosterFile, str] = field(default_factory=dict)
    # By uid: the entry that gives a student more free days than the class has.
    own_free_days: dict[str, LateEntry] = field(default_factory=dict)

    # --- deadline_reader.py sets these fields ---

    inputs: DeadlineInputs | None = None  # what the grades are computed from
    grades: dict[str, Grade] = field(default_factory=dict)  # by uid
    # Each submission that counts, with its score.
    scored: list[ScoredResult] = field(default_factory=list)
    # By the name of such a submission: the grades of the students whom it counts for.
    grades_by_submission: dict[str, list[Grade]] = field(default_factory=dict)
    attempts: list[Attempt] = field(default_factory=list)  # all graded attempts
    # The graded attempts that count for no student.
    replaced_attempts: list[Attempt] = field(default_factory=list)
    # Work that is not graded yet, and may count.
    waiting: list[Result] = field(default_factory=list)
    unmatched: list[Result] = field(default_factory=list)  # these fit no student
    ambiguous: list[Result] = field(default_factory=list)  # these fit several students
    matches_roster: bool = True  # False if every submission is unmatched
    # The maximum of each item that is graded by hand, such as "style".
    manual_maximums: dict[str, float] = field(default_factory=dict)
    reveal: str = term_settings.REVEAL_CHOICES[0]  # what students see of hidden tests
    # A message for each entry of the instructor's files that cannot be applied.
    errors: list[str] = field(default_factory=list)
    remarks: list[str] = field(default_factory=list)  # warnings for the instructor

    # --- an export to the LMS sets these fields ---

    exported_uids: set[str] = field(default_factory=set)  # the students in the export
    # By uid: the share of the maximum that the LMS has instead of our points.
    lms_shares: dict[str, float] = field(default_factory=dict)
    # By uid: why it is unknown which grade the LMS will have.
    lms_doubts: dict[str, str] = field(default_factory=dict)

    # --- filling the book ---

    def record_unmatched(self, attempts: list[Attempt]) -> None:
        """Records the submissions that match no student of the roster, or several."""
        people = self.people
        for attempt in attempts:
            if attempt.result.name in people.ambiguous_names:
                self.ambiguous.append(attempt.result)
            elif people.current_roster and attempt.owners[0] not in people.by_uid:
                self.unmatched.append(attempt.result)
        self.matches_roster = not attempts or len(self.unmatched) < len(attempts)

    def authorship_doubts(self, attempts: list[Attempt]) -> dict[str, str]:
        """Returns the text of a doubt, by uid, for each student who may have written an
        unmatched submission, or whose submission may have further authors."""
        people = self.people
        with_work = {uid for attempt in attempts for uid in attempt.members}
        without_work = people.enrolled_uids - with_work
        doubts = {}
        if people.suspected_groups:
            doubts = dict.fromkeys(without_work, POSSIBLE_GROUP)
        elif self.unmatched:
            doubts = dict.fromkeys(without_work, UNMATCHED_SUBMISSION)
        # An unknown teammate's attempts, decisions and late days would count too.
        for uploaders in self._uploaders_by_group(attempts):
            if len(uploaders) > 1 or without_work:
                doubts |= dict.fromkeys(uploaders, POSSIBLE_GROUP)
        for author in people.possible_authors:
            team = people.enrolled_uids.intersection(people.team_uids(author))
            doubts |= dict.fromkeys(team, AMBIGUOUS_AUTHOR)
        return doubts

    def _uploaders_by_group(self, attempts: list[Attempt]) -> list[set[str]]:
        """Returns, for each name that may be a group's, the uids of those who handed in
        work under it."""
        uploaders: dict[str, set[str]] = collections.defaultdict(set)
        for attempt in attempts:
            for name, *_ids in attempt.result.named:  # one list for each author
                if name in self.people.suspected_groups:
                    uploaders[name].update(attempt.owners)
        return list(uploaders.values())

    def may_have_work(self, person: Person, doubt: str) -> bool:
        """Returns whether a student without an attempt probably has work, or soon will.

        doubt: the text of the student's doubt, or "".
        """
        if doubt != UNMATCHED_SUBMISSION:
            return bool(doubt)
        # An unmatched submission is probably this student's only if it had no chance to
        # match: the roster fits no work at all, or lacks the student's team and number.
        rows = self.people.rows
        is_missing_from_roster = bool(rows) and person.uid not in rows
        return not self.matches_roster or is_missing_from_roster

    def update_history(
        self, grades: dict[str, Grade], decisions: list[Decision]
    ) -> None:
        """Stores today's facts about each grade, and the facts that each decision was
        made for, in `history`. Ledger.save() writes them to the journal."""
        journal_names = self.people.journal_names
        self.history.shown_facts = {
            journal_names.get(uid, uid): grade.facts for uid, grade in grades.items()
        }
        self.history.bases = {}
        for decision in decisions:
            if decision.basis:
                uids = decision.uids or ()  # a row for the whole class names no one
                names = tuple(journal_names.get(uid, uid) for uid in uids)
                self.history.bases[decision.key] = decision.basis._replace(people=names)

    def set_grades(self, grades: dict[str, Grade], attempts: list[Attempt]) -> None:
        """Stores the grades and attempts, and derives the fields that list submissions.
        Omits former students who have no work."""
        self.grades = {
            uid: grade for uid, grade in grades.items() if self._is_shown(grade)
        }
        self.attempts = attempts
        self.reveal = self._configured_reveal()
        grades_by_attempt: dict[Attempt, list[Grade]] = collections.defaultdict(list)
        for grade in self.grades.values():
            if grade.counted:
                grades_by_attempt[grade.counted.attempt].append(grade)
        mark_namesakes(list(grades_by_attempt))
        for team in grades_by_attempt.values():
            self._add_scored(team)
        self._set_aside_replaced(list(grades_by_attempt))

    def _set_aside_replaced(self, counted: list[Attempt]) -> None:
        """Lists the attempts that do not count, and drops the warnings about them."""
        labels = {attempt.label for attempt in counted}
        self.replaced_attempts = [
            attempt for attempt in self.attempts if attempt.label not in labels
        ]
        # Results with equal fields compare equal, so they are told apart by id().
        ids = {id(attempt.result) for attempt in counted}
        self.unmatched = [result for result in self.unmatched if id(result) in ids]
        self.ambiguous = [result for result in self.ambiguous if id(result) in ids]

    def _is_shown(self, grade: Grade) -> bool:
        """Returns whether the reports list this student."""
        if grade.counted or grade.excused or grade.doubt == NOT_GRADED_YET:
            return True
        uid, roster = grade.person.uid, self.people.current_roster
        has_row = not roster or uid in roster.rows or uid in self.people.rows
        if grade.person.is_anonymous and not has_row:
            return False  # a participant of another deadline
        return uid in self.people.enrolled_uids

    def _add_scored(self, team: list[Grade]) -> None:
        """Adds the result and score that these students share. Changes the result's
        name, time and title to those that the reports show."""
        rated, score = team[0].counted, team[0].score
        assert rated is not None and score is not None
        result = rated.attempt.result
        if result.name in self.grades_by_submission:
            # Another student's attempt has this name.
            result.name = rated.attempt.label
        if rated.time_source:  # show the time that the attempt has inherited
            source = rated.time_source.result
            result.date, result.uploaded = source.date, source.uploaded
            result.late = source.late
        if self.deadline:
            subject = result.title.split(": ", 1)[-1]  # drops "Lab 1: "
            result.title = f"Lab {self.name}: {subject}"
        self.grades_by_submission[result.name] = team
        self.scored.append((result, score))

    def _configured_reveal(self) -> str:
        """Returns the `reveal` setting of the term, or else of the grading
        directory."""
        if self.deadline:
            return self.deadline.lab.reveal
        return grading_dir.read_options(self.directory).get("reveal", self.reveal)

    # --- reading the book ---

    def require_valid(self) -> "Book":
        """Returns the book, or raises Fatal if the instructor's files have errors."""
        if self.errors:
            raise Fatal("\n".join(self.errors))
        return self

    @property
    def name(self) -> str:
        """The deadline's name, such as "1-a". Outside a term, it is the lab's
        number."""
        return self.deadline.name if self.deadline else self.lab

    @property
    def maximum(self) -> float:
        """The most points that a student can have."""
        return max((score.maximum for _, score in self.scored), default=100)

    @property
    def term_name(self) -> str:
        """The term's name; "" outside of a term."""
        return self.deadline.term.name if self.deadline else ""

    @property
    def due_text(self) -> str:
        """The due date as a phrase for reports, or "" if there is no due date."""
        return f"due {datetimes.said(self.rules.due)}" if self.rules.due else ""

    @property
    def students_without_work(self) -> list[Person]:
        """The students who have handed in nothing."""
        return [
            grade.person
            for grade in self.grades.values()
            if not (grade.counted or grade.excused)
            and not self.may_have_work(grade.person, grade.doubt)
        ]

    def name_for(self, person: Person, is_lasting: bool = False) -> str:
        """Returns a name or id that means only this student in the instructor's files,
        or else the name of the student's submission.

        is_lasting: prefer a login or address, which stays unique if a namesake joins.
        """
        current_keys = self.people.rows.get(person.uid, person).keys
        keys = sorted(current_keys) + sorted(person.keys - current_keys)
        candidates = [person.name, *keys, person.number]
        if is_lasting:
            candidates = [key for key in keys if not key.isdecimal()] + candidates
        for name in candidates:
            if name and self._means_only(name, person):
                return name
        result = self.grades.get(person.uid, Grade(person)).result
        return result.name if result else person.name

    def _means_only(self, name: str, person: Person) -> bool:
        """Returns whether a name stands for this person, and for no team."""
        found = self.people.find_exact(name)
        if found is None or found.uid != person.uid:
            return False
        return not self.people.index.team_members(name)

    def counted_attempt(self, result: Result) -> RatedAttempt:
        """Returns the attempt, with its lateness, that a scored result belongs to."""
        counted = self.grades_by_submission[result.name][0].counted
        assert counted is not None
        return counted

    @property
    def untimed_labels(self) -> list[str]:
        """The labels of the attempts whose upload times the instructor must enter."""
        grades = self.grades.values()
        doubts = [doubt for grade in grades for doubt in grade.doubts]
        doubts += [grade.free_days_doubt for grade in grades if grade.free_days_doubt]
        return sorted({doubt.untimed_label for doubt in doubts if doubt.untimed_label})

    @property
    def unknown_lateness(self) -> list[SubmissionRemark]:
        """Remarks about the submissions whose lateness is unknown. There are no remarks
        if late work loses no points."""
        if not self.rules.penalizes_lateness:
            return []
        marked = SubmissionRemark(
            "late by an unknown number of days: enter the times in late.csv", []
        )
        unparsed = SubmissionRemark(
            "the upload time is not understood: enter it in late.csv",
            [],
            shows_times=True,
        )
        for result, _ in self.scored:
            if self.counted_attempt(result).days_late is not None:
                continue
            if result.uploaded:  # the text of the upload's time
                unparsed.results.append(result)
            elif result.late:  # the LMS's mark
                marked.results.append(result)
        return [remark for remark in (marked, unparsed) if remark.results]

    @property
    def skipped_checks(self) -> dict[str, list[Result]]:
        """The submissions for which the grader could not trust a check, for example
        because the reference solution failed it too. They are keyed by the reason."""
        by_reason: dict[str, list[Result]] = {}
        for result, _ in self.scored:
            for reason in result.unchecked:
                by_reason.setdefault(reason, []).append(result)
        return by_reason

    @property
    def omitted_checks(self) -> dict[str, list[Result]]:
        """The submissions for which a check that could have cost points was left out.
        They are keyed by a sentence such as "not checked: ..., since ..."."""
        by_label = {result.label: result for result, _ in self.scored}
        by_sentence: dict[str, list[Result]] = {}
        for result in by_label.values():
            for sentence in result.not_checked:
                by_sentence.setdefault(sentence, []).append(result)
        return by_sentence

    @property
    def sandbox_levels(self) -> dict[str, list[Result]]:
        """The submissions, by the sandbox level that they were tested in, weakest
        first."""
        by_level = {}
        for level in LEVELS.values():
            results = [result for result, _ in self.scored if result.sandbox == level]
            if results:
                by_level[level] = results
        return by_level


def mark_namesakes(attempts: list[Attempt]) -> None:
    """Sets Result.shared for the attempts whose students have the same name, so that
    reports add an id."""
    name_by_label = {attempt.label: attempt.result.student for attempt in attempts}
    count_by_name = collections.Counter(name_by_label.values())
    for attempt in attempts:
        attempt.result.shared = count_by_name[attempt.result.student] > 1
