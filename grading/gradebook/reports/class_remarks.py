"""Lists what the instructor should know about a class, for the terminal."""
import os
import re
from collections.abc import Container

from grading.formats.file_tree import first
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.class_scores import FILES
from grading.gradebook.scoring.doubts import EXTENDED, GROUPS, WAITING
from grading.results.results import Result
from grading.support import terminal
from grading.support.text import clean


def listing(*rows: tuple[str, list[str]]) -> list[str]:
    """Formats each (remark, names) as a line, unless it has no names."""
    return [
        clean(f"{text}: {terminal.listing(names)}") for text, names in rows if names
    ]


def first_names(results: list[Result]) -> str:
    return clean(first([result.shown for result in results]))


def misnamed_files(out: str) -> list[str]:
    """Warns of files like late.csv.txt (Windows hides the suffix) or
    late.xlsx, unless late.csv itself exists."""
    if not os.path.isdir(out):
        return []
    names = sorted(os.listdir(out))
    absent = [expected for expected in FILES if expected not in names]
    lines = []
    for name in names:
        for expected in absent:
            pattern = expected.removesuffix(".csv") + r"(\.csv)?\.(csv|txt|xlsx?|ods)"
            if re.fullmatch(pattern, name, re.IGNORECASE):
                path = os.path.join(out, name)
                lines.append(f"{path} is not read: save it as {expected}")
    return lines


def replaced_attempts(book: Book) -> list[str]:
    """Names the attempts that do not count; for a newer one, with the reason."""
    why_barred = {}
    for grade in book.grades.values():
        if grade.counted:
            position = grade.attempts.index(grade.counted)
            for newer in grade.attempts[position + 1 :]:
                why_barred[newer.attempt.label] = newer.barred
    names = []
    for attempt in book.replaced:
        why = why_barred.get(attempt.label)
        names.append(f"{attempt.label} (newer, but {why})" if why else attempt.label)
    return names


def unknown_lateness(book: Book) -> list[str]:
    lines = []
    for remark in book.unknown:
        if remark.times:
            names = [f"{result.shown} ({result.uploaded})" for result in remark.whose]
        else:
            names = [result.shown for result in remark.whose]
        lines += listing((remark.what, names))
    return lines


def about_test_runs(book: Book) -> list[str]:
    """Says which checks were skipped, and in which sandbox the tests ran."""
    lines = [
        f"{why}\n  grade again where `grading/grade doctor {book.name}` "
        f"finds no problem: {first_names(results)}"
        for why, results in book.unchecked.items()
    ]
    lines += [
        f"{clean(sentence)}: {first_names(results)}"
        for sentence, results in book.not_checked.items()
    ]
    isolation = book.isolation
    for level, results in isolation.items():
        if len(isolation) > 1:
            lines.append(f"tests ran {level}: {first_names(results)}")
        else:
            lines.append(f"tests ran {level}")
    return lines


def about_class(book: Book) -> list[str]:
    """Returns all remarks."""
    lines = misnamed_files(book.out)
    if book.due:
        lines.append(book.due)
    lines += listing(
        (WAITING, [result.student for result in book.waiting]),
        (
            "not counted, since another attempt of the student counts",
            replaced_attempts(book),
        ),
    )
    lines += unknown_lateness(book)
    lines += about_test_runs(book)
    lines += [clean(remark) for remark in book.remarks]
    return lines + about_class_list(book)


def students_with_doubt(book: Book, doubt: str) -> list[str]:
    return [
        book.people.shown(grade.person)
        for grade in book.grades.values()
        if grade.doubt == doubt
    ]


def about_class_list(book: Book, with_attempt: Container[str] = ()) -> list[str]:
    """Returns the remarks that result from the class list. with_attempt: the uids
    of students for whom its grade column shows an ungraded attempt."""
    people = book.people
    lines = [clean(remark) for remark in people.remarks]
    if not book.fits:
        lines.append(
            "no submission matches the roster: the roster may be "
            "for another class, or names may be hidden; for other "
            "file names, use a --names pattern"
        )
    if people.groups:
        lines.append(
            clean(
                f"{first(people.groups)} may be a group, and Canvas names only "
                "the member who handed in: pass its list of groups to "
                f"`grading/grade report {book.name} --roster`, or name all "
                "members in who.csv"
            )
        )
    missing = [person for person in book.missing if person.uid not in with_attempt]
    excused = [grade.person for grade in book.grades.values() if grade.excused]
    dropped = [
        grade.person
        for uid, grade in book.grades.items()
        if uid in people.people and uid not in people.listed
    ]
    return lines + listing(
        ("may be in a group", students_with_doubt(book, GROUPS)),
        (EXTENDED, students_with_doubt(book, EXTENDED)),
        ("excused", [people.shown(person) for person in excused]),
        ("handed in nothing", [people.shown(person) for person in missing]),
        ("not on the roster", [result.shown for result in book.strangers]),
        ("no longer on the roster", [people.shown(person) for person in dropped]),
    )
