"""Finds the reason why a grade may be wrong, and must not be exported yet.

Such a reason is called a doubt. Start with Doubts.check(). docs/reference/doubts.md
explains the doubts that need more than their message.
"""
import collections
import datetime
from os.path import basename

from grading.gradebook.scoring import old_form_doubts, outdated, points, rules
from grading.gradebook.scoring.grades import (
    DRAFT,
    INACTIVE,
    Attempt,
    DeadlineInputs,
    Decision,
    Doubt,
    Grade,
    RatedAttempt,
    UncertainExtension,
    UngradedUpload,
)
from grading.gradebook.scoring.lateness_entries import LatenessEntries

# Work that may have no grade yet.
NOT_GRADED_YET = "not graded yet"
MISSING_UPLOAD = (
    "{}: grade a new download that has it, with a fresh --roster, or `confirm` if it "
    "is gone"
)
UPLOAD_IN_ROSTER = MISSING_UPLOAD.format("a roster shows an upload that is not graded")
UPLOAD_IN_HISTORY = MISSING_UPLOAD.format(
    "Gradescope's history shows an upload to activate"
)
CAME_AGAIN = MISSING_UPLOAD.format("the files of an earlier attempt came again")
NOT_IN_WORKSHEET = MISSING_UPLOAD.format(
    "no worksheet of this deadline shows the student's work"
)
REOPENED = MISSING_UPLOAD.format("the attempt was reopened before it was graded")
AMBIGUOUS_AUTHOR = "may own a submission: see who.csv"
POSSIBLE_GROUP = "may be in a group: pass the list of groups with --roster"
UNMATCHED_SUBMISSION = "a submission matches no student: name its author in who.csv"
ONLY_DRAFT = (
    "the work is a draft that was never submitted: accept it with `confirm`, or set "
    "its total to 0"
)
EXTENSION_RUNNING = "the extension has not ended"

# Lateness.
EXTENSION = "{}: add the extension to late.csv, or `confirm` if there is none"
EXTENSION_SHORTENED = EXTENSION.format("an earlier roster showed a longer extension")
EXTENSION_IMPLIED = EXTENSION.format(
    "the roster shows less lateness than the due date gives"
)
EXTENSION_UNKNOWN = EXTENSION.format("the roster's extension is not understood")
ORDER_UNKNOWN = "it is unknown which attempt came last: pick one in late.csv"
DAYS_UNKNOWN = "days late are unknown: enter the upload's time in late.csv"
WHICH_UPLOAD = ", for {attempt}, whose files were uploaded before {limit:%F %R}"
KEEP_DAYS = ", above {line}, since the last entry counts"
WRONG_TIME = "{line} has a time {when}: correct it, or use `confirm`"
FREE_DAYS_UNKNOWN = "its late days depend on {earlier}"

# Decisions.
OUTDATED = "{lines} may be outdated, since {changes}: correct it, or use `confirm`"
MANUAL_DIFFERS = points.MANUAL_MISSING.format(
    "a row for a member whose teammates have different points"
)
OTHER_GRADE = "{fact}: enter that total or excuse in overrides.csv; {then}"
LOCKED = OTHER_GRADE.format(
    fact="Moodle's gradebook locks or overrides the grade",
    then="once both agree, `confirm`",
)
ALL_LOCKED = "all locked"  # the evidence's id if the whole assignment is locked


class DoubtFinder:
    """Checks the grades of one deadline."""

    def __init__(self, deadline: DeadlineInputs, lateness: LatenessEntries) -> None:
        self.deadline = deadline
        self.rules = deadline.rules
        self.lateness = lateness
        self.ungraded_of: dict[str, list[UngradedUpload]] = collections.defaultdict(
            list
        )
        for upload in deadline.ungraded_uploads:
            for uid in upload.members:
                self.ungraded_of[uid].append(upload)

    def check(self, grade: Grade) -> None:
        """Sets the grade's doubts. If it is unclear which work the student has, that is
        the only doubt, since its remedy may change all the others."""
        grade.ungraded_uploads = [
            upload
            for upload in self.ungraded_of[grade.person.uid]
            if self.may_count(upload, grade)
        ]
        work_doubt = self.work_doubt(grade)
        if work_doubt:
            doubts, free_day_doubts = [work_doubt], [work_doubt]
        elif grade.counted is None:
            doubts = free_day_doubts = without_none(self.open_extension_doubt(grade))
        else:
            doubts, free_day_doubts = self.attempt_doubts(grade)
        grade.doubts = (
            doubts if work_doubt else doubts + without_none(self.lock_doubt(grade))
        )
        # Work within an extension spends no free day.
        grade.free_days_doubt = next(
            (doubt for doubt in free_day_doubts if doubt.text != EXTENSION_RUNNING),
            None,
        )

    def attempt_doubts(self, grade: Grade) -> tuple[list[Doubt], list[Doubt]]:
        """Returns two lists for a grade that has an attempt: the doubts about its
        points, and the doubts about the free days that it spends."""
        finder = outdated.OutdatedFinder(grade, self.deadline, self.lateness)
        extension = self.due_date_doubt(grade, finder.rivals)
        time = self.time_doubt(grade, is_picked=finder.pick is not None)
        decisions = outdated_doubt(finder.find_all())
        free_days = self.free_days_doubt(finder.counted, finder.rivals)
        unknown_total = unknown_total_doubt(grade)
        if total_is_final(grade, finder):
            doubts, draft = without_none(extension, decisions), None
        else:
            draft = draft_doubt(finder)
            doubts = without_none(
                draft, extension, time, decisions, free_days, unknown_total
            )
            doubts += without_none(manual_points_doubt(grade))
        doubts += old_form_doubts.find(grade, self.deadline)

        if not may_be_late(grade.attempts):
            return doubts, without_none(
                time, decisions if finder.outdated_lateness() else None
            )
        if not self.total_decides_free_days(grade):
            unknown_total = None
        return doubts, without_none(
            draft, extension, time, decisions, free_days, unknown_total
        )

    def lock_doubt(self, grade: Grade) -> Doubt | None:
        """Returns a doubt if Moodle's gradebook locks or overrides the grade. If the
        whole assignment is locked, one `confirm` settles it for everyone."""
        uid = grade.person.uid
        if uid not in self.deadline.locked_uids:
            return None
        evidence = f"{uid} locked at {points.format_number(grade.points)}"
        if self.deadline.are_all_locked:
            evidence = ALL_LOCKED
        if evidence in self.deadline.dismissed_evidence:
            return None
        return Doubt(LOCKED, evidence=(evidence,))

    def total_decides_free_days(self, grade: Grade) -> bool:
        """Whether an unknown total leaves the spent free days unknown too. Late work
        spends free days only if it earns something (rule 5). And once this attempt is
        judged, a late one may turn out to be the best."""
        assert grade.counted is not None and grade.score is not None
        result = grade.counted.attempt.result
        may_lose = self.rules.attempt == "best" and points.score(result).total is None
        if any(grade.score.parts.values()):
            return may_lose and len(grade.attempts) > 1
        return may_lose or bool(grade.counted.days_late)

    # --- work that has no grade ---

    def work_doubt(self, grade: Grade) -> Doubt | None:
        """Returns a doubt if the student may have work that has not been graded."""
        if dispute := self.deadline.disputes.get(grade.person.uid):
            return dispute
        for text in NOT_GRADED_YET, UPLOAD_IN_ROSTER, UPLOAD_IN_HISTORY:
            uploads = [
                upload for upload in grade.ungraded_uploads if upload.doubt == text
            ]
            if uploads:
                return Doubt(text, evidence=tuple(upload.id for upload in uploads))
        if reason := self.deadline.authorship_doubts.get(grade.person.uid):
            return Doubt(reason)
        return repeated_files_doubt(grade, self.deadline.dismissed_evidence)

    def may_count(self, upload: UngradedUpload, grade: Grade) -> bool:
        """Whether an upload that is not graded could change the grade."""
        attempts = [rated.attempt for rated in grade.attempts]
        if upload.time and any(
            is_same_minute(attempt.time, upload.time) for attempt in attempts
        ):
            # An attempt has this time, for example from an `uploaded` line. The upload
            # is that attempt, unless its own files are waiting to be graded.
            return upload.doubt == NOT_GRADED_YET
        if upload.doubt == UPLOAD_IN_HISTORY and not precedes_barred_attempt(
            upload, grade
        ):
            return False
        if grade.counted is None or grade.counted.attempt.is_empty:
            return True
        if upload.is_draft and not grade.counted.why_barred:
            return False
        return self.may_replace(upload, grade)

    def may_replace(self, upload: UngradedUpload, grade: Grade) -> bool:
        """Whether the upload could count instead of the attempt that does."""
        assert grade.counted is not None
        if self.is_too_late(upload, grade.due):
            return matters_although_too_late(upload, grade)
        if self.lateness.find_pick([rated.attempt for rated in grade.attempts]):
            return not upload.is_before(grade.attempts[-1].upload)
        if self.rules.attempt == "best" or grade.counted.why_barred:
            return True
        return not upload.is_before(grade.counted.upload)

    def is_too_late(
        self, upload: UngradedUpload, due: datetime.datetime | None
    ) -> bool:
        """Whether an ungraded upload is too late even with all free days, and no roster
        shows an extension for it."""
        if (
            due is None
            or upload.time is None
            or self.uncertain_extensions(upload.members)
        ):
            return False
        days = self.rules.days_late(due, upload.time)
        return rules.penalty_percent(self.rules, days, self.rules.free_days) == 100

    def open_extension_doubt(self, grade: Grade) -> Doubt | None:
        """Returns a doubt if a student without work may still hand in, because of an
        extension."""
        due, now = grade.due, self.deadline.now
        if due is None:
            return None
        if due != self.rules.due and self.rules.days_late(due, now) == 0:
            return Doubt(EXTENSION_RUNNING)
        return self.extension_doubt(grade, now)

    # --- lateness ---

    def due_date_doubt(self, grade: Grade, rivals: list[RatedAttempt]) -> Doubt | None:
        """Returns a doubt if an extension that is not in late.csv could change the
        grade."""
        assert grade.counted is not None
        if grade.counted.attempt.is_empty and (
            doubt := self.open_extension_doubt(grade)
        ):
            return doubt
        return self.extension_doubt(grade, None) if may_be_late(rivals) else None

    def time_doubt(self, grade: Grade, is_picked: bool) -> Doubt | None:
        """Returns a doubt if an upload's time or order is unknown or impossible."""
        assert grade.counted is not None
        if not is_picked and self.is_tied(grade):
            return Doubt(ORDER_UNKNOWN)
        for rated in grade.attempts:
            if self.follows_its_download(rated, grade):
                return self.unknown_days_doubt(rated.attempt)
        if self.lacks_time(grade.counted, grade):
            return self.unknown_days_doubt(grade.counted.upload)
        for rated in grade.attempts:
            counts = rated.attempt.label == grade.counted.upload.label
            if typo := self.typo_doubt(rated.attempt, counts):
                return typo
        return None

    def unknown_days_doubt(self, upload: Attempt) -> Doubt:
        """Returns the doubt that asks for an upload's time. If there is a later upload,
        the LMS shows only that one's time, so the text says which upload is meant."""
        text = DAYS_UNKNOWN
        if upload.downloaded and (upload.not_after or self.has_later_upload(upload)):
            limit = upload.downloaded.astimezone(self.rules.zone)
            text += WHICH_UPLOAD.format(attempt=upload.label, limit=limit)
        decision = self.lateness.decision_for(upload)
        if decision and decision.kind == "days" and not upload.not_after:
            text += KEEP_DAYS.format(line=basename(decision.location))
        return Doubt(text, untimed_label=upload.label)

    def has_later_upload(self, upload: Attempt) -> bool:
        """Whether an upload that is not graded followed this one's first download."""
        assert upload.downloaded is not None
        others = (other for uid in upload.members for other in self.ungraded_of[uid])
        return any(other.time and other.time > upload.downloaded for other in others)

    def follows_its_download(self, rated: RatedAttempt, grade: Grade) -> bool:
        """Whether a line of late.csv dates an upload later than the download that had
        its files. Such a line must be about a second upload of the same files."""
        attempt = rated.attempt
        if attempt.not_after is None:
            return False
        if attempt.time is not None and attempt.time > attempt.not_after:
            return True
        if grade.due is None or rated.days_late is None:
            return False
        return rated.days_late > self.rules.days_late(grade.due, attempt.not_after)

    def typo_doubt(self, upload: Attempt, counts: bool) -> Doubt | None:
        """Returns a doubt if an `uploaded` line has an impossible time.

        counts: whether the upload is the one that counts.
        """
        decision = self.lateness.decision_for(upload)
        if decision is None or decision.kind != "uploaded" or upload.is_empty:
            return None
        evidence = f"{upload.label} at {decision.value:%F %R}"
        if evidence in self.deadline.dismissed_evidence:
            return None
        if 0 < upload.result.seen.last < decision.value.timestamp():
            when = "after the download"
        elif counts and upload.result.late and self.is_before_due_date(decision):
            when = "before the due date, but the upload is marked late"
        else:
            return None
        text = WRONG_TIME.format(line=basename(decision.location), when=when)
        return Doubt(text, evidence=(evidence,))

    def is_before_due_date(self, decision: Decision) -> bool:
        """Whether an `uploaded` line's time is before today's due date, and before the
        due date that applied when the line was written."""
        if (
            decision.basis
            and decision.basis.due
            and decision.value.timestamp() > decision.basis.due
        ):
            return False  # the due date has moved since
        return self.rules.due is not None and bool(decision.value < self.rules.due)

    def uncertain_extensions(self, team: list[str]) -> list[UncertainExtension]:
        """Returns the team's extensions that rosters show, but that were not
        adopted."""
        return [
            listed
            for listed in self.deadline.uncertain_extensions
            if listed.uid in team
        ]

    def is_within_grace(
        self, listed: UncertainExtension, due: datetime.datetime
    ) -> bool:
        """Whether an implied extension ends within the grace period. Such an extension
        matters only for a late upload."""
        if listed.doubt != EXTENSION_IMPLIED or listed.end is None:
            return False
        return not self.rules.days_late(due, listed.end)

    def extension_doubt(
        self, grade: Grade, now: datetime.datetime | None
    ) -> Doubt | None:
        """Returns a doubt if a roster shows a longer extension than the grade has. If
        `now` is given, extensions that ended before it are ignored."""
        team = self.deadline.team_of(grade)
        extensions = self.uncertain_extensions(team)
        if grade.due is None or not extensions:
            return None
        decisions = self.deadline.decisions.about(team, "due")
        has_own_line = any(decision.key for decision in decisions)
        unknown = tuple(
            extension.id for extension in extensions if extension.end is None
        )
        if unknown and not has_own_line:
            return Doubt(EXTENSION_UNKNOWN, evidence=unknown)
        limit = max(grade.due, now) if now else grade.due
        longer = [
            extension
            for extension in extensions
            if extension.end and extension.end > limit
        ]
        if not any(rated.days_late for rated in grade.attempts):
            longer = [
                extension
                for extension in longer
                if not self.is_within_grace(extension, grade.due)
            ]
        if not longer:
            return None
        return Doubt(
            longer[0].doubt, evidence=tuple(extension.id for extension in longer)
        )

    def is_tied(self, grade: Grade) -> bool:
        """Whether the latest attempt cannot be determined, since an attempt with other
        files has the same position in the order."""
        assert grade.counted is not None
        if self.rules.attempt != "latest":
            return False
        counted = grade.counted.attempt
        position = rules.positions([rated.attempt for rated in grade.attempts])
        return any(
            position[rated.attempt] == position[counted]
            and not rules.has_same_files(rated.attempt, counted)
            for rated in rules.eligible_attempts(grade.attempts)
        )

    def lacks_time(self, counted: RatedAttempt, grade: Grade) -> bool:
        """Whether the attempt's upload time is unknown, although it matters. Work
        without a time counts as on time only if there is no information about lateness
        at all."""
        upload = counted.upload
        attempts = [rated.attempt for rated in grade.attempts]
        if has_unknown_position(upload, attempts) and not self.lateness.find_pick(
            attempts
        ):
            return True  # a `days` line does not say whether it is the latest
        if self.lateness.decision_for(upload) or self.lateness.decision_for(
            counted.attempt
        ):
            return False
        if counted.days_late is not None or not self.rules.penalizes_lateness:
            return False
        if upload.result.late or upload.result.uploaded:
            return True
        if any(self.lateness.decision_for(attempt) for attempt in attempts):
            return True
        return self.deadline.has_roster_times and not upload.by_hand

    def free_days_doubt(
        self, counted: RatedAttempt, rivals: list[RatedAttempt]
    ) -> Doubt | None:
        """Returns a doubt if the free days left depend on an earlier deadline's doubt.
        Only days that are known to be late cost free days; about_time() covers unknown
        ones."""
        if not self.rules.percent_a_day or not any(rated.days_late for rated in rivals):
            return None
        for uid in counted.attempt.members:
            if earlier := self.deadline.free_days_doubts.get(uid):
                return Doubt(FREE_DAYS_UNKNOWN.format(earlier=earlier), cause=earlier)
        return None


def precedes_barred_attempt(upload: UngradedUpload, grade: Grade) -> bool:
    """Whether an ungraded upload precedes one that can earn no points. Only then does
    an upload in Gradescope's history matter, since students choose their active
    upload."""
    barred = [
        rated for rated in grade.attempts if rated.why_barred not in ("", INACTIVE)
    ]
    return any(upload.is_before(rated.attempt) for rated in barred)


def matters_although_too_late(upload: UngradedUpload, grade: Grade) -> bool:
    """Whether an ungraded upload that is too late could still change the grade. Its
    history may name an upload that is in time. And if all attempts are too late, the
    latest counts (rule 1), even if an earlier one was given points."""
    assert grade.counted is not None
    if upload.has_history:
        return True
    if not grade.counted.is_too_late or not grade.points:
        return False
    return not upload.is_before(grade.counted.upload)


def has_unknown_position(upload: Attempt, attempts: list[Attempt]) -> bool:
    """Whether an upload cannot be ordered, since other attempts have times and it has
    neither a time nor a number."""
    if upload.time or upload.not_after or upload.result.upload or upload.by_hand:
        return False
    return any(attempt.time for attempt in attempts)


def may_be_late(attempts: list[RatedAttempt]) -> bool:
    return any(rated.days_late != 0 for rated in attempts)


def without_none(*doubts: Doubt | None) -> list[Doubt]:
    """Returns the doubts that are not None."""
    return [doubt for doubt in doubts if doubt]


def draft_doubt(finder: outdated.OutdatedFinder) -> Doubt | None:
    """Returns a doubt if the attempt that counts is a draft, and the instructor has
    neither picked it nor set its total."""
    if finder.counted.why_barred != DRAFT or finder.pick is not None:
        return None
    if any(decision.sets_total for decision in finder.grade.decisions):
        return None  # if it was set for other files, the line is in doubt
    return Doubt(ONLY_DRAFT, evidence=(rules.acceptance_id(finder.counted.attempt),))


def is_same_minute(time: datetime.datetime | None, other: datetime.datetime) -> bool:
    """Whether two times are in the same minute. Rosters may leave out the seconds."""
    return time is not None and time.timestamp() // 60 == other.timestamp() // 60


def repeated_files_doubt(grade: Grade, dismissed: set[str]) -> Doubt | None:
    """Returns a doubt if a download without a roster has the files of an older attempt.
    The download may be old, or the student may have uploaded those files again."""
    uploads = [rated.attempt for rated in grade.attempts if not rated.time_source]
    for attempt in uploads:
        evidence = f"{attempt.label} again at {attempt.result.seen.last}"
        if not attempt.came_again or evidence in dismissed:
            continue
        is_in_last_download = all(
            other.result.seen.last <= attempt.result.seen.last
            for other in uploads
            if other.owners == attempt.owners
            or other.result.name == attempt.result.name
        )
        if is_in_last_download and not rules.has_same_files(attempt, uploads[-1]):
            return Doubt(CAME_AGAIN, evidence=(evidence,))
    return None


def outdated_doubt(decisions: outdated.OutdatedDecisions) -> Doubt | None:
    """Returns one doubt for all outdated lines, or None if there are none."""
    if not decisions:
        return None
    locations = dict.fromkeys(basename(decision.location) for decision in decisions)
    changes = dict.fromkeys(change.text for change in decisions.values())
    text = OUTDATED.format(lines=", ".join(locations), changes=", and ".join(changes))
    return Doubt(
        text,
        new_bases={
            decision.key: change.facts for decision, change in decisions.items()
        },
    )


def unknown_total_doubt(grade: Grade) -> Doubt | None:
    """Returns a doubt if the total is unknown."""
    assert grade.result is not None and grade.score is not None
    text = points.why_withheld(grade.result, grade.score)
    return Doubt(text) if text else None


def manual_points_doubt(grade: Grade) -> Doubt | None:
    """Returns a doubt if a member has no manual points, and the teammates' points
    differ."""
    has_total = any(decision.sets_total for decision in grade.decisions)
    if grade.applied.manual_differs and not has_total:
        return Doubt(MANUAL_DIFFERS)
    return None


def total_is_final(grade: Grade, finder: outdated.OutdatedFinder) -> bool:
    """Whether the instructor has set the total of the only attempt that can
    count. Then its upload time and free days do not matter."""
    if len(finder.rivals) > 1:
        return False
    totals = [decision for decision in grade.decisions if decision.sets_total]
    return bool(totals) and not finder.change_of_work(totals[-1])
