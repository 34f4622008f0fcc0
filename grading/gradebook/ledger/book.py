"""Defines Book, which holds one deadline's grades for the reports and exports."""
import collections
import dataclasses
import typing

from grading.formats import datetimes
from grading.formats.people import Person
from grading.gradebook.ledger.deadline_people import DeadlinePeople
from grading.gradebook.ledger.decision_history import DecisionHistory
from grading.gradebook.ledger.upload_times import UploadTimes
from grading.gradebook.records import grading_dir
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.scoring import points
from grading.gradebook.scoring.doubts import (
    AMBIGUOUS_AUTHOR,
    NOT_GRADED_YET,
    POSSIBLE_GROUP,
    UNMATCHED_SUBMISSION,
)
from grading.gradebook.scoring.grades import Attempt, Decision, Grade, RatedAttempt
from grading.gradebook.scoring.points import Score
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import LateRules
from grading.results import hidden_tests
from grading.results.results import LEVELS, Result, complete
from grading.support.errors import Fatal
from grading.support.storage import write_whole

ScoredResult = tuple[Result, Score]


class SubmissionRemark(typing.NamedTuple):
    """A remark for the instructor about some submissions."""

    text: str  # the remark's text
    results: list[Result]  # the submissions that it is about
    shows_times: bool = False  # also show their upload times, unparsed


@dataclasses.dataclass
class Book:
    """One deadline's grades, with its people, attempts and remarks."""

    lab: str
    people: DeadlinePeople
    rules: LateRules
    deadline: term_settings.Deadline | None
    directory: str  # the grading directory
    received_attempts: ReceivedAttempts
    upload_times: UploadTimes = dataclasses.field(default_factory=UploadTimes)
    history: DecisionHistory = dataclasses.field(default_factory=DecisionHistory)
    # Work that is not graded yet, and may count.
    waiting: list[Result] = dataclasses.field(default_factory=list)
    # An error for each line of the instructor's files that matches nothing.
    errors: list[str] = dataclasses.field(default_factory=list)
    remarks: list[str] = dataclasses.field(default_factory=list)
    manual_maximums: dict[str, float] = dataclasses.field(
        default_factory=dict
    )  # maximums
    grades: dict[str, Grade] = dataclasses.field(default_factory=dict)  # by uid
    # The attempts that count; and by each one's name, the grades of its students.
    scored: list[ScoredResult] = dataclasses.field(default_factory=list)
    grades_by_submission: dict[str, list[Grade]] = dataclasses.field(
        default_factory=dict
    )
    # All attempts, and those that count for no student.
    attempts: list[Attempt] = dataclasses.field(default_factory=list)
    replaced_attempts: list[Attempt] = dataclasses.field(default_factory=list)
    # Submissions that match no student of the class list, or several.
    unmatched: list[Result] = dataclasses.field(default_factory=list)
    ambiguous: list[Result] = dataclasses.field(default_factory=list)
    # By uid, conflicting grades that an export found in the course system.
    lms_conflicts: dict[str, str] = dataclasses.field(default_factory=dict)
    # If Canvas applies the late penalty: by uid, the share of the maximum that an
    # export found in Canvas for late work. None: the points have not arrived yet.
    lms_late_shares: dict[str, float | None] = dataclasses.field(default_factory=dict)
    # The uids of the students who have a row in that export.
    exported_uids: set[str] = dataclasses.field(default_factory=set)
    matches_roster: bool = True  # some submission matches the class list
    reveal: str = term_settings.REVEAL_CHOICES[0]  # what students see of hidden tests

    # --- filling the book ---

    def record_unmatched(self, attempts: list[Attempt]) -> None:
        """Records the submissions that match no listed student, or several, in
        `strangers` and `unclear`."""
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
        with_work = {uid for attempt in attempts for uid in attempt.members}
        reasons = {}
        if self.people.suspected_groups or self.unmatched:
            reason = (
                POSSIBLE_GROUP if self.people.suspected_groups else UNMATCHED_SUBMISSION
            )
            reasons = dict.fromkeys(self.people.enrolled_uids - with_work, reason)
        # A further member's attempts, lines and free days would count, too.
        for uploaders in self._uploaders_by_group(attempts):
            if len(uploaders) > 1 or self.people.enrolled_uids - with_work:
                reasons |= dict.fromkeys(uploaders, POSSIBLE_GROUP)
        candidates = [self.people.by_uid[uid] for uid in self.people.possible_authors]
        teams = {member.uid for member in self.people.with_teammates(candidates)}
        reasons |= dict.fromkeys(teams & self.people.enrolled_uids, AMBIGUOUS_AUTHOR)
        return reasons

    def _uploaders_by_group(self, attempts: list[Attempt]) -> list[set[str]]:
        """Returns, for each name that may be a group's, the uids of those who handed in
        work under it."""
        uploaders: dict[str, set[str]] = collections.defaultdict(set)
        for attempt in attempts:
            for name, *_ids in attempt.result.named:
                if name in self.people.suspected_groups:
                    uploaders[name].update(attempt.owners)
        return list(uploaders.values())

    def may_have_work(self, person: Person, doubt: str) -> bool:
        """Whether a student who has no attempt probably has work, or soon will, judging
        by the student's doubt.

        An unmatched submission suggests that only if no submission matches the roster,
        or if the deadline's roster lacks the student. That roster then also lacks the
        team and number by which the student's work would be found.
        """
        if doubt != UNMATCHED_SUBMISSION:
            return bool(doubt)
        rows = self.people.rows
        return not self.matches_roster or (bool(rows) and person.uid not in rows)

    def update_history(
        self, grades: dict[str, Grade], decisions: list[Decision]
    ) -> None:
        """Stores each grade's facts and each line's basis in `memory`, for the
        journal."""
        journal_names = self.people.journal_names
        self.history.shown_facts = {
            journal_names.get(uid, uid): grade.facts for uid, grade in grades.items()
        }
        self.history.bases = {}
        for decision in decisions:
            if decision.basis and decision.uids:
                people = tuple(journal_names.get(uid, uid) for uid in decision.uids)
                self.history.bases[decision.key] = decision.basis._replace(
                    people=people
                )

    def set_grades(self, grades: dict[str, Grade], attempts: list[Attempt]) -> None:
        """Stores the grades, omitting dropped students who have no work."""
        self.grades = {
            uid: grade for uid, grade in grades.items() if self._is_shown(grade)
        }
        teams: dict[Attempt, list[Grade]] = collections.defaultdict(list)
        for grade in self.grades.values():
            if grade.counted:
                teams[grade.counted.attempt].append(grade)
        self.attempts = attempts
        student_by_label = {attempt.label: attempt.result.student for attempt in teams}
        self.replaced_attempts = [
            attempt for attempt in attempts if attempt.label not in student_by_label
        ]

        attempts_per_name = collections.Counter(student_by_label.values())
        for attempt, team in teams.items():
            attempt.result.shared = attempts_per_name[attempt.result.student] > 1
            self._add_scored(team)
        counted = {id(attempt.result) for attempt in teams}
        self.unmatched = [result for result in self.unmatched if id(result) in counted]
        self.ambiguous = [result for result in self.ambiguous if id(result) in counted]
        self.reveal = self._configured_reveal()

    def _is_shown(self, grade: Grade) -> bool:
        """Whether the reports list this student."""
        if grade.counted or grade.excused or grade.doubt == NOT_GRADED_YET:
            return True
        uid, sheet = grade.person.uid, self.people.current_roster
        has_row = not sheet or uid in sheet.rows or uid in self.people.rows
        if grade.person.is_anonymous and not has_row:
            return False  # a participant of another deadline
        return uid in self.people.enrolled_uids

    def _add_scored(self, team: list[Grade]) -> None:
        """Adds the result and score that these students share."""
        rated, score = team[0].counted, team[0].score
        assert rated is not None and score is not None
        result = rated.attempt.result
        if (
            result.name in self.grades_by_submission
        ):  # another student's attempt has this name
            result.name = rated.attempt.label
        if rated.time_source:
            like = rated.time_source.result
            result.date, result.uploaded = like.date, like.uploaded
            result.late = like.late
        if self.deadline:
            subject = result.title.split(": ", 1)[-1]
            result.title = f"Lab {self.name}: {subject}"
        self.grades_by_submission[result.name] = team
        self.scored.append((result, score))

    def _configured_reveal(self) -> str:
        if self.deadline:
            return self.deadline.lab.reveal
        return grading_dir.read_options(self.directory).get("reveal", self.reveal)

    # --- reading it ---

    def require_valid(self) -> "Book":
        """Returns the book. Raises Fatal if `wrong` has errors in the instructor's
        files."""
        if self.errors:
            raise Fatal("\n".join(self.errors))
        return self

    @property
    def name(self) -> str:
        return self.deadline.name if self.deadline else self.lab

    @property
    def term_name(self) -> str:
        """The term's name; "" outside of a term."""
        return self.deadline.term.name if self.deadline else ""

    @property
    def due_text(self) -> str:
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
        people = self.people
        keys = sorted(people.rows.get(person.uid, person).keys)  # today's come first
        keys += sorted(person.keys.difference(keys))
        logins = [key for key in keys if is_lasting and not key.isdecimal()]
        for name in (*logins, person.name, *keys, person.number):
            named = people.find_exact(name) if name else None
            if (
                named
                and named.uid == person.uid
                and not people.index.team_members(name)
            ):
                return name
        result = self.grades.get(person.uid, Grade(person)).result
        return result.name if result else person.name

    def counted_attempt(self, result: Result) -> RatedAttempt:
        """Returns the attempt, with its lateness, that a scored result belongs to."""
        counted = self.grades_by_submission[result.name][0].counted
        assert counted is not None
        return counted

    def masked_result(self, result: Result) -> Result:
        """Returns the full result, masked for the student to see."""
        return hidden_tests.masked(complete(result), self.reveal)

    def write_documents(
        self,
        directory: str,
        suffix: str,
        document: typing.Callable[[Result, Score], bytes],
    ) -> list[str]:
        """Writes document(result, score) to a file in the directory `place`, for each
        scored submission. Returns the paths."""
        paths = []
        for result, score in self.scored:
            path = f"{directory}/{result.name}{suffix}"
            exported = dataclasses.replace(
                score, total=points.exportable_total(result, score)
            )
            write_whole(path, document(self.masked_result(result), exported))
            paths.append(path)
        return paths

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
        unmarked = SubmissionRemark(
            "no upload time, so no late penalty: pass --roster a file with times, "
            "such as Moodle's grading worksheet, or add late.csv entries such as "
            "uploaded,2026-10-14 09:05,NAME",
            [],
        )
        for result, _ in self.scored:
            if self.counted_attempt(result).days_late is not None:
                continue
            if result.uploaded:
                unparsed.results.append(result)
            elif result.late:
                marked.results.append(result)
            else:
                unmarked.results.append(result)
        return [remark for remark in (marked, unparsed, unmarked) if remark.results]

    @property
    def skipped_checks(self) -> dict[str, list[Result]]:
        """Maps each reason for a skipped check to its submissions."""
        by_reason: dict[str, list[Result]] = {}
        for result, _ in self.scored:
            for reason in result.unchecked:
                by_reason.setdefault(reason, []).append(result)
        return by_reason

    @property
    def omitted_checks(self) -> dict[str, list[Result]]:
        """Maps each sentence about checks that were left out to its submissions."""
        by_sentence: dict[str, list[Result]] = {}
        for result in {result.label: result for result, _ in self.scored}.values():
            for sentence in result.not_checked:
                by_sentence.setdefault(sentence, []).append(result)
        return by_sentence

    @property
    def sandbox_levels(self) -> dict[str, list[Result]]:
        """Maps each sandbox level, weakest first, to its submissions."""
        by_level = {}
        for level in LEVELS.values():
            results = [result for result, _ in self.scored if result.sandbox == level]
            if results:
                by_level[level] = results
        return by_level
