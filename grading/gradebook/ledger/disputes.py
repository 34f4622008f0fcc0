"""Finds evidence in a deadline's rosters and downloads that a grade may be wrong.

Each piece of evidence has an id, by which `grade confirm` dismisses it. Doubts with
the same cause share that id, so confirming one student settles all of them.
"""
import collections
import re
from collections.abc import Iterator

from grading.formats.columns import Word
from grading.formats.people import Person
from grading.gradebook.ledger.authors import authors_of
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import team_names
from grading.gradebook.lists.enrollment import uids_in
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.scoring.doubts import NOT_IN_WORKSHEET, REOPENED
from grading.gradebook.scoring.grades import Attempt, Decision, Doubt

DUE_DATE_MISMATCH = (
    "the worksheet does not fit the due date, since {cell}: set your Moodle profile to "
    "the term's time zone and download it again, or give the term Moodle's earliest "
    "due date. If the dates differ on purpose: `confirm` one student"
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
MEMBERS_UPLOADED_ALONE = "their members have handed in under their own names"
POINTS_WITHOUT_WORK = "an entry gives points to one, and none has handed in work"
INHERITED_TEAMS_ID = "the term's teams"
REGROUPED = (
    "the teams have changed; {}: if others handed it in, name them all in who.csv; "
    "when all teams are right, `confirm` one student"
)
NEWCOMER = (
    "may be {names} with a new address or name: if so, add {lines} to who.csv; if not, "
    "`confirm`"
)
REVEAL_REMEDY = "reveal the identities in Moodle, and pass a new worksheet to `report`"
ANONYMOUS_WORK = f"the work is anonymous: {REVEAL_REMEDY}"

Dispute = tuple[str, Doubt]  # a student's uid, and the doubt about that student


def time_zone_disputes(
    book: Book, contradictions: dict[str, list[str]]
) -> Iterator[Dispute]:
    """Yields a doubt for each member of a team whose worksheet contradicts the due
    date.

    contradictions: the result of worksheet.contradictions(), by uid.
    """
    for uid, cells in contradictions.items():
        if cells:
            doubt = Doubt(
                DUE_DATE_MISMATCH.format(cell=cells[0]), evidence=tuple(cells)
            )
            team = book.people.with_teammates([book.people.by_uid[uid]])
            yield from ((member.uid, doubt) for member in team)


def shows_no_submission(row: Person | None, attempt: Attempt) -> bool:
    """Whether a roster's row says that this attempt does not exist. After a regrouping,
    the row is about another group's work, and says nothing."""
    if row is None or attempt.group not in ("", team_names.key_of(row.team)):
        return False
    return row.status.state is Word.NOTHING


def row_doubt(book: Book, uid: str, attempts: list[Attempt]) -> Doubt | None:
    """Returns a doubt if a student's row has an unknown status, or shows that work was
    reopened or removed."""
    rows, received = book.people.rows, book.upload_times.last_download.get(uid, 0)
    status = rows[uid].status
    if status.unknown:
        text = re.sub(r"\d+", "N", status.unknown)
        return Doubt(UNKNOWN_STATUS.format(text=text), evidence=(f"status {text}",))
    if status.state is Word.REOPENED and not attempts:
        return Doubt(REOPENED, evidence=(f"{uid} reopened",))
    removed = [
        f"{attempt.label} removed"
        for attempt in attempts
        if not attempt.by_hand and attempt.result.seen.first <= received
        if all(
            shows_no_submission(rows.get(owner), attempt) for owner in attempt.owners
        )
    ]
    return Doubt(SUBMISSION_REMOVED, evidence=tuple(removed)) if removed else None


def row_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields each row's doubt for the student's whole team."""
    attempts_of = collections.defaultdict(list)
    for attempt in attempts:
        for uid in attempt.members:
            attempts_of[uid].append(attempt)
    for uid in book.people.rows:
        if doubt := row_doubt(book, uid, attempts_of[uid]):
            team = book.people.with_teammates([book.people.by_uid[uid]])
            yield from ((member.uid, doubt) for member in team)


def missing_row_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields a doubt for each student whom no worksheet of the deadline lists, since a
    download has only the students of its worksheet."""
    people = book.people
    seen = uids_in(people.rosters) | {
        uid for attempt in attempts for uid in attempt.members
    }
    if any(roster.is_worksheet for roster in people.rosters):
        for uid in people.enrolled_uids - seen:
            yield uid, Doubt(NOT_IN_WORKSHEET, evidence=(f"{uid} has no row",))


def anonymity_disputes(
    book: Book, roster: RosterFile, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    """Yields doubts while Moodle hides the identities. Any anonymous work may belong to
    a named student, who may also have lines, or an archive graded by hand."""
    people = book.people.by_uid
    named = {uid for uid, person in people.items() if not person.is_anonymous}
    if not roster.is_anonymous or not named.isdisjoint(roster.rows):
        return
    has_named_line = any(decision.is_about(named) for decision in decisions)
    has_named_work = any(named.intersection(attempt.members) for attempt in attempts)
    for uid in people if has_named_line or has_named_work else named:
        yield uid, Doubt(ANONYMOUS_WORK)


def has_personal_name(book: Book, attempt: Attempt) -> bool:
    """Whether a team's attempt has the names of only some members."""
    if len(attempt.owners) == len(attempt.members):
        return False
    author = authors_of(attempt.result)[0]
    owner = book.people.by_uid[attempt.owners[0]]
    return author.system != "Canvas" or owner.fits(author.name)


def contradicts_team(attempts: list[Attempt]) -> bool:
    """Whether a team's uploads under personal names look like individual work. One
    upload may appear under each member's name, with one number: Canvas does that if it
    grades a group individually."""
    uploaders = {tuple(attempt.owners) for attempt in attempts}
    if all(attempt.by_hand for attempt in attempts):
        return len(uploaders) > 1
    numbers = collections.Counter(attempt.result.upload for attempt in attempts)
    has_unnumbered_upload = 0 in numbers
    has_unshared_upload = 1 in numbers.values()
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
    members = {
        uid
        for uid, person in people.by_uid.items()
        if len(people.with_teammates([person])) > 1
    }
    if fact := evidence_against_teams(book, attempts, decisions, members):
        for uid in members:
            yield uid, Doubt(
                INHERITED_TEAMS.format(fact=fact), evidence=(INHERITED_TEAMS_ID,)
            )


def regrouping_disputes(book: Book, attempts: list[Attempt]) -> Iterator[Dispute]:
    """Yields doubts for everyone whose team has changed since it handed in."""
    regrouped = book.people.regrouped
    ids = {}
    for label, uids in regrouped.items():
        # The new team may upload the same files again.
        uploads = max(1, len(book.upload_times.by_label.get(label, ())))
        ids[label] = f"{label} x{uploads} regrouped: {', '.join(sorted(uids))}"
    evidence = tuple(ids.values())
    credits = collections.defaultdict(set)  # by uid
    for attempt in attempts:
        if (
            attempt.label in ids
            and ids[attempt.label] not in book.history.dismissed_evidence
        ):
            names = names_of(book, attempt.members, " and ")
            for uid in regrouped[attempt.label]:
                credits[uid].add(f"{attempt.result.name} counts for {names}")
    for uid, texts in credits.items():
        yield uid, Doubt(REGROUPED.format("; ".join(sorted(texts))), evidence=evidence)


def newcomer_disputes(
    book: Book, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    """Yields a doubt for each newcomer who may be an earlier student with work or
    lines."""
    # The people of each attempt and line. One that includes the newcomer is no problem.
    groups = [attempt.members for attempt in attempts]
    groups += [list(decision.uids or ()) for decision in decisions]
    for uid, earlier in book.people.enrollment.predecessors.items():
        apart = {other for group in groups if uid not in group for other in group}
        if others := earlier & apart:
            yield uid, newcomer_doubt(book, uid, others)


def newcomer_doubt(book: Book, uid: str, others: set[str]) -> Doubt:
    """Returns the doubt that asks whether a newcomer is one of the `others`. It names
    the first few of them, beginning with namesakes."""
    everyone, key_of = book.people.by_uid, book.people.unique_key
    names = everyone[uid].names
    namesakes = {other for other in others if names & everyone[other].names}
    first = (sorted(namesakes) + sorted(others - namesakes))[:3]
    entries = (f"{key_of(everyone[old])},{key_of(everyone[uid])}" for old in first)
    text = NEWCOMER.format(
        names=names_of(book, first, " or "), lines=" or ".join(entries)
    )
    return Doubt(text, evidence=(f"{uid} is new", f"{uid} has no row"))


def names_of(book: Book, uids: list[str], separator: str) -> str:
    return separator.join(
        book.people.display_name(book.people.by_uid[uid]) for uid in uids
    )


def find(
    book: Book,
    attempts: list[Attempt],
    decisions: list[Decision],
    contradictions: dict[str, list[str]],
) -> dict[str, Doubt]:
    """Returns, by uid, the doubt to resolve first."""
    candidates = [
        *time_zone_disputes(book, contradictions),
        *inherited_team_disputes(book, attempts, decisions),
    ]
    candidates += [
        *regrouping_disputes(book, attempts),
        *newcomer_disputes(book, attempts, decisions),
    ]
    if roster := book.people.own_roster:
        candidates += [
            *anonymity_disputes(book, roster, attempts, decisions),
            *row_disputes(book, attempts),
        ]
    candidates += missing_row_disputes(book, attempts)
    disputes: dict[str, Doubt] = {}
    dismissed = book.history.dismissed_evidence
    for uid, doubt in candidates:
        if not doubt.evidence or not dismissed.issuperset(doubt.evidence):
            disputes.setdefault(uid, doubt)
    return disputes
