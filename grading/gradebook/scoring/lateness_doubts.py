"""Finds out whether the lateness of a student's work is uncertain.

Lateness depends on three things, and each may be in doubt:

    the due date       a roster hints at an extension that late.csv lacks
    the upload time    the LMS did not give it, or late.csv has an impossible one
    the free days      an earlier deadline's grade is withheld

Each check returns a Doubt, which withholds the grade, or None. The *rivals* of a grade
are the attempts that could count if their lateness were different (rules.py).

`rated.attempt` is an attempt, and `rated.upload` is the attempt that gives it its time.
They differ only if the instructor has graded a corrected archive *by hand*. If an
upload's time is unknown, `attempt.not_after` may give the latest that it can be.
"""
import datetime
from os.path import basename

from grading.gradebook.scoring import attempt_order, doubts, rules
from grading.gradebook.scoring.grades import (
    Attempt,
    DeadlineInputs,
    Decision,
    Doubt,
    Grade,
    RatedAttempt,
    UncertainExtension,
)
from grading.gradebook.scoring.lateness_entries import LatenessEntries


class LatenessChecker:
    """Checks one deadline's grades for uncertain lateness."""

    def __init__(self, deadline: DeadlineInputs, entries: LatenessEntries) -> None:
        self.deadline = deadline
        self.rules = deadline.rules
        self.entries = entries

    # --- the due date ---

    def open_extension_doubt(self, grade: Grade) -> Doubt | None:
        """Returns a doubt if a student without work may still hand in, because of an
        extension."""
        if grade.due is None:
            return None
        is_extended = grade.due != self.rules.due
        if is_extended and self.rules.days_late(grade.due, self.deadline.now) == 0:
            return Doubt(doubts.EXTENSION_RUNNING)
        return self._extension_doubt(grade, ending_after=self.deadline.now)

    def due_date_doubt(self, grade: Grade, rivals: list[RatedAttempt]) -> Doubt | None:
        """Returns a doubt if an extension could change a grade that has an attempt."""
        assert grade.counted is not None
        if grade.counted.attempt.is_empty:
            if doubt := self.open_extension_doubt(grade):
                return doubt
        if not self.rules.penalizes_lateness or not may_be_late(rivals):
            return None
        return self._extension_doubt(grade)

    def _extension_doubt(
        self, grade: Grade, ending_after: datetime.datetime | None = None
    ) -> Doubt | None:
        """Returns a doubt if a roster shows a longer extension than the grade has."""
        team = self.deadline.team_of(grade)
        extensions = self.deadline.uncertain_extensions_of(team)
        if grade.due is None:
            return None
        unreadable = [extension.id for extension in extensions if extension.end is None]
        if unreadable and not self._has_extension_in_late_csv(team):
            return Doubt(doubts.EXTENSION_UNKNOWN, evidence=tuple(unreadable))
        limit = max(grade.due, ending_after) if ending_after else grade.due
        longer = [
            extension
            for extension in extensions
            if self._could_help(extension, grade, limit)
        ]
        if not longer:
            return None
        evidence = tuple(extension.id for extension in longer)
        return Doubt(longer[0].doubt, evidence=evidence)

    def _has_extension_in_late_csv(self, team: list[str]) -> bool:
        """Returns whether the instructor has entered an extension for this team."""
        extensions = self.deadline.decisions.about(team, "due")
        return any(decision.key for decision in extensions)  # a roster's has no key

    def _could_help(
        self, extension: UncertainExtension, grade: Grade, limit: datetime.datetime
    ) -> bool:
        """Returns whether an extension ends after `limit`, and could change the
        grade."""
        assert grade.due is not None
        if extension.end is None or extension.end <= limit:
            return False
        if extension.doubt != doubts.EXTENSION_IMPLIED:
            return True
        # An implied extension within the grace period matters only for a late upload.
        is_beyond_grace = self.rules.days_late(grade.due, extension.end) > 0
        return is_beyond_grace or any(rated.days_late for rated in grade.attempts)

    # --- the upload time ---

    def time_doubt(self, grade: Grade, is_picked: bool) -> Doubt | None:
        """Returns a doubt if an upload's time or order is unknown or impossible.

        is_picked: the instructor has chosen the attempt that counts.
        """
        assert grade.counted is not None
        if not is_picked and self._has_unknown_order(grade):
            return Doubt(doubts.ORDER_UNKNOWN)
        for rated in grade.attempts:
            if self._is_dated_after_download(rated, grade):
                return self._unknown_days_doubt(rated.attempt)
        if self._lacks_time(grade.counted, grade) or self._was_pushed_later(grade):
            return self._unknown_days_doubt(grade.counted.upload)
        for rated in grade.attempts:
            is_counted = rated.attempt.label == grade.counted.upload.label
            if doubt := self._typo_doubt(rated.attempt, is_counted):
                return doubt
        return self._untimed_doubt(grade.counted, grade)

    def _has_unknown_order(self, grade: Grade) -> bool:
        """Returns whether the latest attempt counts, but cannot be determined."""
        if self.rules.attempt != "latest":
            return False
        return self._is_tied(grade) or self._may_be_mixed_up(grade)

    def _is_tied(self, grade: Grade) -> bool:
        """Returns whether the latest attempt cannot be determined, since an attempt
        with other files has the same position in the order."""
        assert grade.counted is not None
        counted = grade.counted.attempt
        position = attempt_order.positions([rated.attempt for rated in grade.attempts])
        return any(
            position[rated.attempt] == position[counted]
            and not attempt_order.has_same_files(rated.attempt, counted)
            for rated in rules.eligible_attempts(grade.attempts)
        )

    def _may_be_mixed_up(self, grade: Grade) -> bool:
        """Returns whether only the order of the instructor's commands decides between
        an archive graded by hand and an upload."""
        assert grade.counted is not None
        others = rules.eligible_attempts(grade.attempts)
        pairs = [(grade.counted, other) for other in others]
        pairs += [(other, grade.counted) for other in others]
        return any(
            attempt_order.has_unknown_order(
                archive.attempt, upload.attempt, archive.time_source is not None
            )
            for archive, upload in pairs
        )

    def _is_dated_after_download(self, rated: RatedAttempt, grade: Grade) -> bool:
        """Returns whether late.csv dates an upload later than the download that had its
        files. That entry must be about a second upload of the same files."""
        attempt = rated.attempt
        if attempt.not_after is None:
            return False
        if attempt.time is not None and attempt.time > attempt.not_after:
            return True
        if grade.due is None or rated.days_late is None:
            return False
        return rated.days_late > self.rules.days_late(grade.due, attempt.not_after)

    def _lacks_time(self, counted: RatedAttempt, grade: Grade) -> bool:
        """Returns whether the counted attempt's upload time is unknown, and only the
        time itself can settle its order or a hint at lateness."""
        upload = counted.upload
        attempts = [rated.attempt for rated in grade.attempts]
        is_picked = self.entries.find_pick(attempts) is not None
        if attempt_order.has_unknown_position(upload, attempts) and not is_picked:
            return True  # even a `days` entry does not say whether it is the latest
        if self._has_entry([upload, counted.attempt]):
            return False
        if counted.days_late is not None or not self.rules.penalizes_lateness:
            return False
        has_unparsed_time = bool(upload.result.uploaded)
        if upload.result.late or has_unparsed_time or self._has_entry(attempts):
            return True
        return self.deadline.has_roster_times and not upload.by_hand

    def _untimed_doubt(self, counted: RatedAttempt, grade: Grade) -> Doubt | None:
        """Returns a doubt if nothing says when the work was handed in, as for an email
        or a plain directory of archives. One `confirm` covers a whole download."""
        if counted.days_late is not None or not self.rules.penalizes_lateness:
            return None
        upload = counted.upload
        if grade.due is None or 0 < upload.result.seen.first < grade.due.timestamp():
            return None  # the grader had the files before they were due
        evidence = f"download {upload.download_number} is on time"
        if evidence in self.deadline.dismissed_evidence:
            return None
        text = doubts.DAYS_UNKNOWN + doubts.OR_ALL_ON_TIME
        return Doubt(text, evidence=(evidence,), untimed_label=upload.label)

    def _was_pushed_later(self, grade: Grade) -> bool:
        """Returns whether a commit was submitted on another late day than its date."""
        assert grade.counted is not None
        counted, pushed = grade.counted, grade.counted.upload.pushed
        if not pushed or not grade.due or not self.rules.penalizes_lateness:
            return False
        if counted.is_too_late or self._has_entry([counted.upload, counted.attempt]):
            return False
        return self.rules.days_late(grade.due, pushed) != counted.days_late

    def _has_entry(self, attempts: list[Attempt]) -> bool:
        """Returns whether late.csv decides the lateness of any of these attempts."""
        return any(self.entries.decision_for(attempt) for attempt in attempts)

    def _unknown_days_doubt(self, upload: Attempt) -> Doubt:
        """Returns the doubt that asks for an upload's time. If there is a later upload,
        the LMS shows only that one's time, so the text says which upload is meant."""
        text = doubts.DAYS_UNKNOWN
        if upload.downloaded and (upload.not_after or self._has_later_upload(upload)):
            limit = upload.downloaded.astimezone(self.rules.zone)
            text += doubts.WHICH_UPLOAD.format(attempt=upload.label, limit=limit)
        if upload.time and upload.pushed:
            zone = self.rules.zone
            time, pushed = upload.time.astimezone(zone), upload.pushed.astimezone(zone)
            text += doubts.PUSHED_LATER.format(time=time, pushed=pushed)
        decision = self.entries.decision_for(upload)
        if decision and decision.kind == "days" and not upload.not_after:
            text += doubts.KEEP_DAYS.format(entry=basename(decision.location))
        return Doubt(text, untimed_label=upload.label)

    def _has_later_upload(self, upload: Attempt) -> bool:
        """Returns whether an ungraded upload followed this one's first download."""
        assert upload.downloaded is not None
        return any(
            other.time and other.time > upload.downloaded
            for uid in upload.members
            for other in self.deadline.ungraded_uploads_of(uid)
        )

    def _typo_doubt(self, upload: Attempt, is_counted: bool) -> Doubt | None:
        """Returns a doubt if an `uploaded` entry has an impossible time."""
        decision = self.entries.decision_for(upload)
        if decision is None or decision.kind != "uploaded" or upload.is_empty:
            return None
        evidence = f"{upload.label} at {decision.value:%F %R}"
        if evidence in self.deadline.dismissed_evidence:
            return None
        last_received = upload.result.seen.last  # 0 if it is unknown
        if 0 < last_received < decision.value.timestamp():
            when = "after the download"
        elif is_counted and upload.result.late and self._is_before_due_date(decision):
            when = "before the due date, but the upload is marked late"
        else:
            return None
        text = doubts.WRONG_TIME.format(entry=basename(decision.location), when=when)
        return Doubt(text, evidence=(evidence,))

    def _is_before_due_date(self, decision: Decision) -> bool:
        """Returns whether an `uploaded` entry's time is before today's due date, and
        before the due date that applied when the entry was written."""
        time: datetime.datetime = decision.value
        former_due = decision.basis.due if decision.basis else None
        if former_due and time.timestamp() > former_due:
            return False  # the due date has moved since
        return self.rules.due is not None and time < self.rules.due

    # --- entries whose order would decide ---

    def contradiction_doubt(
        self, grade: Grade, rivals: list[RatedAttempt]
    ) -> Doubt | None:
        """Returns a doubt if two entries pick different attempts, or give an attempt
        that may count a different lateness."""
        picks = self.entries.picks_among([rated.attempt for rated in grade.attempts])
        pairs = [(pick, picks[-1]) for pick in picks if pick.value != picks[-1].value]
        if self.rules.penalizes_lateness:
            for rated in rivals:
                pairs += self._contradictions(rated.attempt, rated.due)
                pairs += self._contradictions(rated.upload, rated.due)
        if not pairs:
            return None
        entries = " and ".join(basename(entry.location) for entry in pairs[0])
        return Doubt(doubts.CONTRADICTION.format(entries=entries))

    def _contradictions(
        self, attempt: Attempt, due: datetime.datetime | None
    ) -> list[tuple[Decision, Decision]]:
        """Pairs the last entry about an attempt's lateness with each that differs. A
        `days` entry below an `uploaded` entry does not: it holds regardless of time."""

        def days_of(entry: Decision) -> int:
            if entry.kind == "days":
                return int(entry.value)
            return self.rules.days_late(due, entry.value) if due else 0

        entries = self.entries.entries_for(attempt)
        return [
            (entry, entries[-1])
            for entry in entries
            if days_of(entry) != days_of(entries[-1])
            if (entry.kind, entries[-1].kind) != ("uploaded", "days")
        ]

    # --- the free days ---

    def free_days_doubt(
        self, counted: RatedAttempt, rivals: list[RatedAttempt]
    ) -> Doubt | None:
        """Returns a doubt if the work is known to be late, and the free days that are
        left depend on an earlier deadline's doubt."""
        if not self.rules.percent_a_day or not any(rated.days_late for rated in rivals):
            return None
        if not self._may_have_free_days(counted.attempt.members):
            return None
        for uid in counted.attempt.members:
            if cause := self.deadline.free_days_doubts.get(uid):
                return Doubt(
                    doubts.FREE_DAYS_UNKNOWN.format(earlier=cause), cause=cause
                )
        return None

    def _may_have_free_days(self, team: list[str]) -> bool:
        """Returns whether a team may have any free days to use for this deadline. An
        anonymous participant may be a student who has more than the class."""
        people = self.deadline.people
        if any(uid in people and people[uid].is_anonymous for uid in team):
            return self.rules.accepts_free_days
        return self.deadline.most_free_days(team) > 0


def may_be_late(attempts: list[RatedAttempt]) -> bool:
    """Returns whether any attempt is late, or has an unknown lateness."""
    return any(rated.days_late != 0 for rated in attempts)
