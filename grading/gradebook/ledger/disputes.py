"""Finds the facts in a deadline's list and downloads that speak against a grade.

`grade confirm` dismisses each by its id. Students whose doubts have the same cause
share that id, so confirming one of them settles all.
"""
import collections
import re
from collections.abc import Iterator

from grading.formats.columns import Word
from grading.gradebook.ledger.authors import authors_of
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists.class_list import ClassList
from grading.gradebook.scoring.grades import Attempt, Decision, Doubt

CLOCK = (
    "the worksheet does not fit the due date, since {cell}: set your Moodle profile to "
    "the term's time zone and download it again, or correct a due date. If the due "
    "dates differ on purpose: `confirm` one student"
)
STATUS = (
    'the status "{text}" is not understood: download the roster in English, or '
    "`confirm` one student if it changes nothing"
)
REMOVED = (
    "the roster shows no submission, but one was graded: pass a newer roster. If it "
    "was removed: set the total to 0 or leave it, and `confirm`"
)
REOPENED = (
    "the attempt was reopened, and no download had the earlier one: grade that by "
    "hand, or `confirm`"
)
TEAMS = (
    "the teams are those of the term's roster, but {fact}: pass `report` this "
    "deadline's teams, or a roster without teams; or `confirm` one student"
)
PERSONAL = "their members have handed in under their own names"
UNCONFIRMED = "an entry gives points to one, and none has handed in work"
TEAMS_ID = "the term's teams"
REVEAL = "reveal the identities in Moodle, and pass a new worksheet to `report`"
HIDDEN = f"the work is anonymous: {REVEAL}"

Dispute = tuple[str, Doubt]  # whose uid, and why


def of_clock(book: Book, cells: list[str]) -> Iterator[Dispute]:
    """cells: as worksheet.contradictions() describes them."""
    for uid in book.people.people if cells else ():
        yield uid, Doubt(CLOCK.format(cell=cells[0]), evidence=tuple(cells))


def of_row(book: Book, uid: str, attempts: list[Attempt]) -> Doubt | None:
    assert book.people.sheet is not None
    rows = book.people.sheet.rows
    status = rows[uid].status
    if status.unknown:
        text = re.sub(r"\d+", "N", status.unknown)
        return Doubt(STATUS.format(text=text), evidence=(f"status {text}",))
    if status.state is Word.REOPENED and not attempts:
        return Doubt(REOPENED, evidence=(f"{uid} reopened",))
    removed = [
        f"{attempt.label} removed"
        for attempt in attempts
        if not attempt.by_hand and attempt.result.seen.first <= book.uploads.received
        if all(
            u in rows and rows[u].status.state is Word.NOTHING for u in attempt.owners
        )
    ]
    return Doubt(REMOVED, evidence=tuple(removed)) if removed else None


def of_rows(book: Book, own: ClassList, attempts: list[Attempt]) -> Iterator[Dispute]:
    attempts_of = collections.defaultdict(list)
    for attempt in attempts:
        for uid in attempt.members:
            attempts_of[uid].append(attempt)
    for uid in own.rows:
        if doubt := of_row(book, uid, attempts_of[uid]):
            team = book.people.members([book.people.people[uid]])
            yield from ((member.uid, doubt) for member in team)


def of_anonymity(
    book: Book, own: ClassList, decisions: list[Decision]
) -> Iterator[Dispute]:
    """Any anonymous work may be a named student's, and so may their lines."""
    people = book.people.people
    named = {uid for uid, person in people.items() if not person.is_anonymous}
    if not own.is_anonymous or not named.isdisjoint(own.rows):
        return
    has_named_line = any(line.is_about(named) for line in decisions)
    for uid in people if has_named_line else named:
        yield uid, Doubt(HIDDEN)


def is_personal(book: Book, attempt: Attempt) -> bool:
    """Whether a team's attempt has the names of only some members."""
    if len(attempt.owners) == len(attempt.members):
        return False
    author = authors_of(attempt.result)[0]
    owner = book.people.people[attempt.owners[0]]
    return author.system != "Canvas" or owner.fits(author.name)


def contradicts_team(attempts: list[Attempt]) -> bool:
    """attempts: the personal ones of a team. Canvas lists a group's upload under each
    member's name, with one number, if it grades them individually."""
    uploaders = {tuple(attempt.owners) for attempt in attempts}
    if all(attempt.by_hand for attempt in attempts):
        return len(uploaders) > 1
    numbers = collections.Counter(attempt.result.upload for attempt in attempts)
    return 0 in numbers or 1 in numbers.values()


def against_teams(
    book: Book, attempts: list[Attempt], decisions: list[Decision], members: set[str]
) -> str:
    """Returns the fact that makes the teams doubtful, or "". members: of all teams."""
    by_team = collections.defaultdict(list)
    for attempt in attempts:
        if is_personal(book, attempt):
            by_team[frozenset(attempt.members)].append(attempt)
    if any(map(contradicts_team, by_team.values())):
        return PERSONAL
    if any(len(attempt.members) > 1 for attempt in attempts):
        return ""
    lines = [line for line in decisions if line.gives_points_without_work]
    is_shared = any(line.is_about(members) and not line.is_personal for line in lines)
    return UNCONFIRMED if is_shared else ""


def of_teams(
    book: Book, attempts: list[Attempt], decisions: list[Decision]
) -> Iterator[Dispute]:
    people = book.people
    if not people.kept.is_inherited:
        return
    members = {
        uid
        for uid, person in people.people.items()
        if len(people.members([person])) > 1
    }
    if fact := against_teams(book, attempts, decisions, members):
        for uid in members:
            yield uid, Doubt(TEAMS.format(fact=fact), evidence=(TEAMS_ID,))


def find(
    book: Book, attempts: list[Attempt], decisions: list[Decision], clock: list[str]
) -> dict[str, Doubt]:
    """Returns, by uid, the doubt to resolve first."""
    found = [*of_clock(book, clock), *of_teams(book, attempts, decisions)]
    if own := book.people.own_list:
        found += [*of_anonymity(book, own, decisions), *of_rows(book, own, attempts)]
    disputes: dict[str, Doubt] = {}
    dismissed = set(book.memory.dismissed)
    for uid, doubt in found:
        if not doubt.evidence or not dismissed.issuperset(doubt.evidence):
            disputes.setdefault(uid, doubt)
    return disputes
