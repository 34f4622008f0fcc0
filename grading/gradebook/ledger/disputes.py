"""Finds signs in a deadline's rosters and downloads that a grade may be wrong.

A *dispute* is a doubt that comes from those files, and not from the scoring rules. For
example, Ann has a graded attempt, but the newest roster says that she has handed in
nothing. Her grade is then withheld, with one of the messages below. Start with find().

A doubt lists the ids of its *evidence*, which `grade confirm` dismisses. Doubts with
the same cause share an id, so confirming one student settles all of them. The journal
stores these ids, so their format must not change. A *uid* identifies a person.

A *roster* is a table of the class from the course system (LMS). A *worksheet* is
Moodle's roster for one assignment, which also has each upload's time and status. An
attempt's *owners* handed it in, and its *members* are the owners and their teammates.
"""
import collections
import itertools
import re
from collections.abc import Iterator

from grading.formats.columns import Word
from grading.formats.people import Person
from grading.gradebook.ledger import worksheet_check
from grading.gradebook.ledger.authors import authors_of
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import team_names
from grading.gradebook.lists.enrollment import uids_in
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records.events import DownloadReceived
from grading.gradebook.records.journal import Journal
from grading.gradebook.scoring.doubts import NOT_IN_WORKSHEET, REOPENED
from grading.gradebook.scoring.grades import Attempt, Decision, Doubt

DUE_DATE_MISMATCH = (
    "the worksheet does not fit the due date, since {cell}: {remedy}; then pass the "
    "worksheet to `report`"
)
UNKNOWN_STATUS = (
    'the status "{text}" is not understood: download the roster in English, or '
    "`confirm` one student if it changes nothing"
)
SUBMISSION_REMOVED = (
    "the roster shows no submission, but one was graded: pass a newer roster. If it "
    "was removed: set the total to 0 or leave it, and `confirm`"
)
INHERITED_TEAMS = (
    "the teams are those of an earlier roster, but {fact}: pass `report` this "
    "deadline's teams, or a roster without teams; or `confirm` one student"
)
# The next two texts are the {fact} in INHERITED_TEAMS, so "their", "one" and "none"
# refer to the teams.
MEMBERS_UPLOADED_ALONE = "their members have handed in under their own names"
POINTS_WITHOUT_WORK = "an entry gives points to one, and none has handed in work"
INHERITED_TEAMS_ID = "the term's teams"  # the evidence of that doubt
REGROUPED = (
    "the teams have changed; {credits}: if others handed it in, name them all in "
    "who.csv; when all teams are right, `confirm` one student"
)
NEWCOMER = (
    "may be {names} with a new address or name: if so, add {entries} to who.csv; "
    "if not, `confirm`"
)
OTHER_DEADLINE = (
    "the same upload was graded for lab {other}: `withdraw` the wrong download, or "
    "`confirm` one student if one upload counts for both"
)
NO_CLASS_DOWNLOAD = (
    "only single submissions are graded: grade a download of the class, or `confirm` "
    "one student if there is no other work"
)
REVEAL_REMEDY = "reveal the identities in Moodle, and pass a new worksheet to `report`"
ANONYMOUS_WORK = f"the work is anonymous: {REVEAL_REMEDY}"

NO_UPLOAD_NUMBER = 0  # the Result.upload of an upload that the LMS has not numbered
NAMES_SHOWN_MAX = 3  # in the doubt about a newcomer

Dispute = tuple[str, Doubt]  # a student's uid, and the doubt about that student


def for_whole_team(book: Book, uid: str, doubt: Doubt) -> list[Dispute]:
    """Returns the same doubt for a student and each teammate."""
    return [(member, doubt) for member in book.people.team_uids(uid)]


# --- a roster's rows ---------------------------------------------------------


def misfit_disputes(book: Book) -> Iterator[Dispute]:
    """Yields a doubt for each team whose last worksheet contradicts the due date."""
    worksheets = [roster for roster in book.people.rosters if roster.is_worksheet]
    last_by_uid = {uid: roster for roster in worksheets for uid in roster.rows}
    for uid, roster in last_by_uid.items():
        if cell := book.misfits.get(roster):
            text = DUE_DATE_MISMATCH.format(cell=cell, remedy=worksheet_check.REMEDY)
            yield from for_whole_team(book, uid, Doubt(text))


def shows_no_submission(row: Person | None, attempt: Attempt) -> bool:
    """Returns whether a roster's row says that this attempt does not exist. After a
    regrouping, the row is about another group's work, and says nothing."""
    if row is None or attempt.group not in ("", team_names.key_of(row.team)):
        return False
    return row.status.state is Word.NOTHING


def was_removed(book: Book, uid: str, attempt: Attempt) -> bool:
    """Returns whether a roster that is newer than the attempt shows no submission for
    any of its owners."""
    last_download = book.upload_times.last_download.get(uid, 0)
    if attempt.by_hand or attempt.result.seen.first > last_download:
        return False
    rows = [book.people.rows.get(owner) for owner in attempt.owners]
    return all(shows_no_submission(row, attempt) for row in rows)


def row_doubt(book: Book, uid: str, attempts: list[Attempt]) -> Doubt | None:
    """Returns a doubt if a student's row has an unknown status, or shows that work was
    reopened or removed."""
    status = book.people.rows[uid].status
    if status.unknown:
        # Without its numbers, a status is the same evidence for all students.
        text = re.sub(r"\d+", "N", status.unknown)
        return Doubt(UNKNOWN_STATUS.format(text=text), evidence=(f"status {text}",))
    if status.state is Word.REOPENED and not attempts:
        return Doubt(REOPENED, evidence=(f"{uid} reopened",))
    removed = [attempt for attempt in attempts if was_removed(book, uid, attempt)]
    if not removed:
        return None
    evidence = tuple(f"{attempt.label} removed" for attempt in removed)
    return Doubt(SUBMISSION_REMOVED, evidence=evidence)


def row_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields each row's doubt for the student's whole team."""
    attempts_of = collections.defaultdict(list)
    for attempt in attempts:
        for uid in attempt.members:
            attempts_of[uid].append(attempt)
    for uid in book.people.rows:
        if doubt := row_doubt(book, uid, attempts_of[uid]):
            yield from for_whole_team(book, uid, doubt)


def missing_row_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields a doubt for each student without work whom no worksheet of the deadline
    lists. A download from Moodle has only the students of its worksheet."""
    people = book.people
    if not any(roster.is_worksheet for roster in people.rosters):
        return
    with_work = {uid for attempt in attempts for uid in attempt.members}
    for uid in people.enrolled_uids - uids_in(people.rosters) - with_work:
        yield uid, Doubt(NOT_IN_WORKSHEET, evidence=(f"{uid} has no row",))


def anonymity_disputes(
    book: Book, roster: RosterFile, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    """Yields doubts while Moodle hides the identities.

    Any anonymous work may belong to a student whom another roster names. If such a
    student also has a decision or an attempt, the anonymous grades are in doubt too.
    """
    people = book.people.by_uid
    named = {uid for uid, person in people.items() if not person.is_anonymous}
    if not roster.is_anonymous or not named.isdisjoint(roster.rows):
        return
    has_named_decision = any(decision.is_about(named) for decision in decisions)
    has_named_work = any(named.intersection(attempt.members) for attempt in attempts)
    affected = set(people) if has_named_decision or has_named_work else named
    for uid in affected:
        yield uid, Doubt(ANONYMOUS_WORK)


# --- downloads ---------------------------------------------------------------


def other_deadline_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields a doubt for each upload that another deadline has received too. Only the
    LMS's number or time tells an upload from another one with the same files."""
    if book.deadline is None:
        return
    members_by_label = {
        attempt.label: attempt.members
        for attempt in attempts
        if attempt.result.upload or attempt.time
    }
    for other in book.deadline.term.deadlines:
        if other.name == book.name or other.lab_number != book.lab:
            continue
        text = OTHER_DEADLINE.format(other=other.name)
        doubt = Doubt(text, evidence=(f"uploads of lab {other.name}",))
        journal = book.people.enrollment.journals[other.directory]
        for label in members_by_label.keys() & labels_in(journal):
            yield from ((uid, doubt) for uid in members_by_label[label])


def is_of_class(download: DownloadReceived, from_lms: dict[str, str]) -> bool:
    """Returns False if the instructor has only named single students' files.

    from_lms: the paths of the attempts that an LMS has named, by label.
    """
    if len(download.labels) > len(download.paths):
        return True
    paths = [from_lms[label] for label in download.labels if label in from_lms]
    return len(paths) > 1 or not set(paths).issubset(download.paths)


def single_work_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields a doubt for each student without work, until a download of the class shows
    that there is none."""
    from_lms = {
        attempt.label: attempt.result.path
        for attempt in attempts
        if not attempt.result.by_hand
    }
    downloads = book.received_attempts.arrivals
    if not attempts or any(is_of_class(each, from_lms) for each in downloads):
        return
    with_work = {uid for attempt in attempts for uid in attempt.members}
    for uid in book.people.enrolled_uids - with_work:
        yield uid, Doubt(NO_CLASS_DOWNLOAD, evidence=("no download of the class",))


def labels_in(journal: Journal) -> set[str]:
    """Returns the labels of all attempts in the downloads that are not withdrawn."""
    downloads = journal.valid_events(DownloadReceived)
    return {label for download in downloads for label in download.labels}


# --- teams -------------------------------------------------------------------


def has_personal_name(book: Book, attempt: Attempt) -> bool:
    """Returns whether a team's attempt has the names of only some members."""
    if len(attempt.owners) == len(attempt.members):
        return False
    author = authors_of(attempt.result)[0]
    owner = book.people.by_uid[attempt.owners[0]]
    return author.system != "Canvas" or owner.fits(author.name)


def contradicts_team(attempts: list[Attempt]) -> bool:
    """Returns whether a team's uploads under personal names look like individual work.

    Canvas numbers each upload. If it grades a group individually, it lists the group's
    one upload under each member's name, with the same number. So the attempts are group
    work only if each shares its number with another attempt.
    """
    uploaders = {tuple(attempt.owners) for attempt in attempts}
    if all(attempt.by_hand for attempt in attempts):
        return len(uploaders) > 1
    upload_numbers = [attempt.result.upload for attempt in attempts]
    has_unnumbered_upload = NO_UPLOAD_NUMBER in upload_numbers
    has_unshared_upload = any(
        upload_numbers.count(number) == 1 for number in upload_numbers
    )
    return has_unnumbered_upload or has_unshared_upload


def evidence_against_teams(
    book: Book, attempts: list[Attempt], decisions: list[Decision], members: set[str]
) -> str:
    """Returns the fact that makes the teams doubtful, or "" if there is no such fact.

    members: the uids of everyone who is in a team.
    """
    by_team = collections.defaultdict(list)
    for attempt in attempts:
        if has_personal_name(book, attempt):
            by_team[frozenset(attempt.members)].append(attempt)
    if any(map(contradicts_team, by_team.values())):
        return MEMBERS_UPLOADED_ALONE
    if any(len(attempt.members) > 1 for attempt in attempts):
        return ""
    # No team has handed in work. An entry that gives a member points anyway would reach
    # teammates who may not be teammates at this deadline.
    giving_points = [
        decision for decision in decisions if decision.gives_points_without_work
    ]
    is_shared = any(
        decision.is_about(members) and not decision.is_personal
        for decision in giving_points
    )
    return POINTS_WITHOUT_WORK if is_shared else ""


def inherited_team_disputes(
    book: Book, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    """Yields doubts if the teams come from an earlier roster, and the evidence speaks
    against them."""
    people = book.people
    if not people.team_history[-1].is_inherited:
        return
    members = {uid for uid in people.by_uid if len(people.team_uids(uid)) > 1}
    if fact := evidence_against_teams(book, attempts, decisions, members):
        text = INHERITED_TEAMS.format(fact=fact)
        for uid in members:
            yield uid, Doubt(text, evidence=(INHERITED_TEAMS_ID,))


def regrouping_id(book: Book, label: str) -> str:
    """Returns the id of the evidence that an attempt's team has changed. It includes
    the number of uploads, since the new team may upload the same files again."""
    upload_count = max(1, len(book.upload_times.by_label.get(label, ())))
    affected = ", ".join(sorted(book.people.regrouped[label]))
    return f"{label} x{upload_count} regrouped: {affected}"


def regrouping_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields doubts for everyone whose team has changed since it handed in."""
    id_by_label = {label: regrouping_id(book, label) for label in book.people.regrouped}
    sentences_by_uid = collections.defaultdict(set)
    for attempt in attempts:
        evidence_id = id_by_label.get(attempt.label)
        if evidence_id is None or evidence_id in book.history.dismissed_evidence:
            continue
        names = names_of(book, attempt.members, " and ")
        for uid in book.people.regrouped[attempt.label]:
            sentences_by_uid[uid].add(f"{attempt.result.name} counts for {names}")
    for uid, sentences in sentences_by_uid.items():
        text = REGROUPED.format(credits="; ".join(sorted(sentences)))
        yield uid, Doubt(text, evidence=tuple(id_by_label.values()))


# --- students with a new name or address -------------------------------------


def newcomer_disputes(
    book: Book, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    """Yields a doubt for each newcomer who may be an earlier student, if that student
    has an attempt or decision that the newcomer does not share."""
    uid_lists = [attempt.members for attempt in attempts]
    uid_lists += [list(decision.uids or ()) for decision in decisions]
    for newcomer, predecessors in book.people.enrollment.predecessors.items():
        unshared = [uids for uids in uid_lists if newcomer not in uids]
        if suspects := predecessors.intersection(itertools.chain(*unshared)):
            yield newcomer, newcomer_doubt(book, newcomer, suspects)


def newcomer_doubt(book: Book, uid: str, suspects: set[str]) -> Doubt:
    """Returns the doubt that asks whether a newcomer is one of the `suspects`. It names
    the first few of them, beginning with namesakes."""
    people = book.people
    newcomer = people.by_uid[uid]
    namesakes = {old for old in suspects if newcomer.names & people.by_uid[old].names}
    shown = (sorted(namesakes) + sorted(suspects - namesakes))[:NAMES_SHOWN_MAX]
    new_key = people.unique_key(newcomer)
    entries = [f"{people.unique_key(people.by_uid[old])},{new_key}" for old in shown]
    text = NEWCOMER.format(
        names=names_of(book, shown, " or "), entries=" or ".join(entries)
    )
    return Doubt(text, evidence=(f"{uid} is new", f"{uid} has no row"))


def names_of(book: Book, uids: list[str], separator: str) -> str:
    """Returns these people's names for a message."""
    people = [book.people.by_uid[uid] for uid in uids]
    return separator.join(map(book.people.display_name, people))


# --- all disputes ------------------------------------------------------------


def find(
    book: Book, attempts: list[Attempt], decisions: list[Decision]
) -> dict[str, Doubt]:
    """Returns each student's most urgent dispute that is not dismissed, by uid."""
    candidates = [
        *misfit_disputes(book),
        *other_deadline_disputes(book, attempts),
        *inherited_team_disputes(book, attempts, decisions),
        *regrouping_disputes(book, attempts),
        *newcomer_disputes(book, attempts, decisions),
    ]
    if roster := book.people.own_roster:
        candidates += [
            *anonymity_disputes(book, roster, attempts, decisions),
            *row_disputes(book, attempts),
        ]
    candidates += missing_row_disputes(book, attempts)
    candidates += single_work_disputes(book, attempts)
    disputes: dict[str, Doubt] = {}
    dismissed = book.history.dismissed_evidence
    for uid, doubt in candidates:
        if not doubt.evidence or not dismissed.issuperset(doubt.evidence):
            disputes.setdefault(uid, doubt)
    return disputes
