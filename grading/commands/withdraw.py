"""`grade withdraw`: undoes the grading of a wrong download, and of its roster.

    grade withdraw 2               lists the downloads, with their numbers
    grade withdraw 2 wrong.zip     withdraws one, by its name or number

A download is the archive of submissions from the course system (LMS). Once it is
withdrawn, the attempts (uploads) that only it contained no longer count.

The command only appends an event to the journal, the grading directory's log. Test
results stay, so grading the download again is quick.

A *label*, such as ann@3fa2c1, identifies an attempt. An *arrival* is one occasion on
which the grader read a download, and `download.seen` is its time.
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
from grading.gradebook.reports import changes, page_files, shown_grades, stamps
from grading.gradebook.settings import term_settings
from grading.results import results
from grading.support import edits, terminal
from grading.support.errors import Fatal
from grading.support.text import plural

# results.json says which lab the reports belong to, so it is deleted last.
REPORT_FILES = ("index.html", "gradebook.csv", "results.json", stamps.FILE)
UNRECORDED = (
    "downloads that an earlier release graded are not listed: grade such a "
    "download again, and then withdraw it"
)


def paths_of(journal: Journal, number: int) -> list[str]:
    """Returns all paths under which a download was graded."""
    events = [
        event
        for event in journal.all_events(DownloadReceived)
        if event.number == number
    ]
    return list(dict.fromkeys(path for event in events for path in event.paths))


def describe_download(journal: Journal, download: DownloadReceived) -> str:
    """Returns a download's line in the list of downloads."""
    term = term_settings.find_term(journal.directory)
    graded_at = datetime.datetime.fromtimestamp(
        download.seen, term.zone if term else None
    )
    facts = f"graded {graded_at:%F %R}, {plural(len(download.labels), 'attempt')}"
    if download.number in journal.withdrawn_downloads():
        facts += ", withdrawn"
    paths = paths_of(journal, download.number)
    return f"download {download.number} ({facts}): {first(paths)}"


def print_downloads(directory: str, lab: str) -> None:
    """Prints a line for each download of the lab that the journal records."""
    journal = Journal(directory)
    recorded = journal.downloads(lab).values()
    terminal.say(*(describe_download(journal, download) for download in recorded))
    if not recorded:
        terminal.say(f"no download of lab {lab} is recorded in {directory}", UNRECORDED)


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
    descriptions = [
        describe_download(journal, download)
        for download in matches or recorded.values()
    ]
    raise Fatal("\n    ".join([problem, *descriptions]))


def print_effects(
    before: ReceivedAttempts, book: Book, download: DownloadReceived, verb: str
) -> None:
    """Prints which attempts and rosters the withdrawal removes, and which remain.

    before: the attempts before the withdrawal.
    book: the grades after it.
    verb: "withdrew" or "would withdraw".
    """
    withdrawn_labels = book.received_attempts.withdrawn_labels
    withdrawn_attempts = [
        attempt
        for attempt in before.graded + before.waiting
        if attempt.label in withdrawn_labels
    ]
    lines = [describe_download(before.journal, download)]
    lines.append(f"{verb} {plural(len(withdrawn_attempts), 'attempt')}")
    lines += [
        f"  {attempt.label} ({attempt.student})" for attempt in withdrawn_attempts
    ]
    if kept := set(download.labels) - withdrawn_labels:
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
    # A download from before the journal has no number.
    first_arrivals = [
        before.arrivals_of[attempt.label][0] for attempt in withdrawn_attempts
    ]
    if any(not arrival.number for arrival in first_arrivals):
        lines.append(
            "an earlier release graded some of these attempts: if a right "
            "download had one of them, too, grade that download again"
        )
    terminal.say(*dict.fromkeys(lines))


def announce_no_grades(book: Book) -> None:
    """Announces that every student's grade is gone, and forgets the shown grades."""
    directory = book.directory
    cause = {shown_grades.DOUBT_KEY: "the only download was withdrawn"}
    no_grades = {
        uid: shown_grades.ShownGrade(shown.name, shown_grades.NO_GRADE, facts=cause)
        for uid, shown in shown_grades.load(directory).grades.items()
    }
    prefix = f"lab {book.name}: " if book.deadline else ""
    changes.announce(directory, no_grades, prefix)
    state = shown_grades.load(directory)
    shown_grades.save(directory, dataclasses.replace(state, grades={}))


def remove_reports(book: Book) -> None:
    """Removes the reports of a lab that has no attempts left, so that it is ungraded
    again. New reports would give every student 0 for handing in nothing."""
    directory, lab = book.directory, book.lab
    reported_lab = results.summary(directory).get("lab", lab)
    if reported_lab == lab:
        announce_no_grades(book)
        page_files.remove_others(directory, set())  # removes all pages
        edits.move_edited(directory)
        for name in REPORT_FILES:
            with contextlib.suppress(FileNotFoundError):
                os.remove(f"{directory}/{name}")
    terminal.say(f"no graded attempt of lab {lab} is left in {directory}")


def withdraw(directory: str, lab: str, name: str, is_dry_run: bool) -> None:
    """Withdraws a download, rewrites the reports and announces the changes."""
    with grading_dir.lock_for_grading(directory), grading_dir.lock_for_writing(
        directory
    ):
        before = attempts.load(directory, lab)
        download = find_download(before.journal, lab, name)
        ledger = Ledger(directory)
        ledger.withdraw(directory, download.number)
        book = ledger.book(directory, lab)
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
            # Rewrites the reports, and prints the grades that have changed.
            report.show_changed(report.publish(ledger, book))
        else:
            remove_reports(book)
