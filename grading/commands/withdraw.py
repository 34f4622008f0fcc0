"""`grade withdraw`: undoes a wrong download, and the roster that came with it.

The command appends one line to the journal. Results and runs stay, so grading the
download again is quick.
"""
import contextlib
import dataclasses
import datetime
import os

from grading.commands import report
from grading.formats.file_tree import first
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.records import attempts, grading_dir
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.records.events import DownloadReceived, RosterReceived
from grading.gradebook.records.journal import Journal
from grading.gradebook.reports import changes, shown_grades
from grading.gradebook.settings import term_settings
from grading.results import results
from grading.support import terminal
from grading.support.errors import Fatal
from grading.support.text import plural

# results.json says which lab the reports belong to, so it is deleted last.
REPORTS = ("index.html", "gradebook.csv", "results.json")
UNRECORDED = (
    "downloads that an earlier release graded are not listed: grade such a "
    "download again, and then withdraw it"
)


def paths_of(journal: Journal, number: int) -> list[str]:
    """Returns all paths under which a download was graded."""
    entries = [
        entry
        for entry in journal.all_events(DownloadReceived)
        if entry.number == number
    ]
    return list(dict.fromkeys(path for entry in entries for path in entry.paths))


def describe(journal: Journal, download: DownloadReceived) -> str:
    """Returns a download's line in the list of downloads."""
    term = term_settings.find_term(journal.directory)
    graded = datetime.datetime.fromtimestamp(download.seen, term.zone if term else None)
    facts = f"graded {graded:%F %R}, {plural(len(download.labels), 'attempt')}"
    if download.number in journal.withdrawn_downloads():
        facts += ", withdrawn"
    paths = paths_of(journal, download.number)
    return f"download {download.number} ({facts}): {first(paths)}"


def show_list(out: str, lab: str) -> None:
    journal = Journal(out)
    recorded = journal.downloads(lab).values()
    terminal.say(*(describe(journal, download) for download in recorded))
    if not recorded:
        terminal.say(f"no download of lab {lab} is recorded in {out}", UNRECORDED)


def has_name(paths: list[str], name: str) -> bool:
    """Returns whether `name` is one of the paths, or the file name of one."""
    file_names = [os.path.basename(path) for path in paths]
    return os.path.realpath(name) in paths or name.rstrip("/") in file_names


def find_download(journal: Journal, lab: str, name: str) -> DownloadReceived:
    """Returns the download with this number, path or file name; raises Fatal unless
    there is exactly one."""
    recorded = {
        str(number): download for number, download in journal.downloads(lab).items()
    }
    if name in recorded:
        return recorded[name]
    # Withdrawn downloads match too. Otherwise, repeating the command would withdraw
    # the correct download if that was saved under the wrong download's name.
    matches = [
        download
        for download in recorded.values()
        if has_name(paths_of(journal, download.number), name)
    ]
    if len(matches) == 1:
        return matches[0]
    if matches:
        problem = f'{len(matches)} downloads were called "{name}": give its number'
    else:
        problem = (
            f'no download "{name}" is recorded in {journal.directory}; {UNRECORDED}'
        )
    listed = [describe(journal, download) for download in matches or recorded.values()]
    raise Fatal("\n    ".join([problem, *listed]))


def print_effects(
    before: ReceivedAttempts, book: Book, download: DownloadReceived, verb: str
) -> None:
    """Prints which attempts and rosters the withdrawal removes, and which remain."""
    gone = book.received_attempts.withdrawn_labels
    leaving = [
        attempt for attempt in before.graded + before.waiting if attempt.label in gone
    ]
    lines = [describe(before.journal, download)]
    lines.append(f"{verb} {plural(len(leaving), 'attempt')}")
    lines += [f"  {attempt.label} ({attempt.student})" for attempt in leaving]
    if kept := set(download.labels) - gone:
        lines.append(
            f"kept, since other downloads have them: {plural(len(kept), 'attempt')}"
        )
    for roster in before.journal.valid_events(RosterReceived):
        if roster.download == download.number:
            lines.append(f"{verb} the roster {roster.path}")
    if current_roster := book.people.own_roster:
        lines.append(
            f"the roster is now {current_roster.path}; `report --roster` replaces it"
        )
    if any(not before.arrivals_of[attempt.label][0].number for attempt in leaving):
        lines.append(
            "an earlier release graded some of these attempts: if a right "
            "download had one of them, too, grade that download again"
        )
    terminal.say(*dict.fromkeys(lines))


def remove_reports(book: Book) -> None:
    """Removes the reports of a lab that has no attempts left, so that it is ungraded
    again. New reports would give every student 0 for handing in nothing."""
    out, lab = book.directory, book.lab
    if results.summary(out).get("lab", lab) == lab:
        cause = {"open": "the only download was withdrawn"}
        no_grades = {
            uid: shown_grades.ShownGrade(shown.name, shown_grades.NO_GRADE, facts=cause)
            for uid, shown in shown_grades.load(out).grades.items()
        }
        changes.announce(out, no_grades, f"lab {book.name}: " if book.deadline else "")
        shown_grades.save(out, dataclasses.replace(shown_grades.load(out), grades={}))
        report.remove_others(f"{out}/pages", set())
        for name in REPORTS:
            with contextlib.suppress(FileNotFoundError):
                os.remove(f"{out}/{name}")
    terminal.say(f"no graded attempt of lab {lab} is left in {out}")


def withdraw(out: str, lab: str, name: str, is_dry_run: bool) -> None:
    """Withdraws a download, rewrites the reports and announces the changes."""
    with grading_dir.lock_for_grading(out), grading_dir.lock_for_writing(out):
        before = attempts.load(out, lab)
        download = find_download(before.journal, lab, name)
        ledger = Ledger(out)
        ledger.withdraw(out, download.number)
        book = ledger.book(out, lab)
        if book.errors and book.received_attempts.graded:
            problem = (
                f"download {download.number} was not withdrawn; first correct or "
                "remove what would be wrong without it and its roster:"
            )
            raise Fatal("\n".join([problem, *book.errors]))
        if is_dry_run:
            print_effects(before, book, download, "would withdraw")
            return
        ledger.save()
        print_effects(before, book, download, "withdrew")
        if book.received_attempts.graded:
            report.show_changed(report.publish(ledger, book))
        else:
            remove_reports(book)
