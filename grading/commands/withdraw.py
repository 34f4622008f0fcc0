"""`grade withdraw`: undoes the grading of a wrong download.

The attempts that came with no other download leave the reports, and their files
move to DIR/withdrawn/. Their runs stay, so grading the download again is quick.
Every step can be repeated, so the same command completes an interrupted one.
Until then, all of the deadline's grades are in doubt.
"""

import contextlib
import dataclasses
import datetime
import glob
import os
import tempfile

from grading.commands import merge, regrade, report
from grading.gradebook.ledger import uploads
from grading.gradebook.ledger.class_scores import Ledger
from grading.gradebook.records import downloads, grading_dir
from grading.gradebook.records.downloads import Download
from grading.gradebook.reports import changes
from grading.gradebook.settings import term_settings
from grading.grader import results_v1
from grading.results import results
from grading.results.results import Result, Seen
from grading.support import terminal
from grading.support.errors import Fatal
from grading.support.text import plural

WITHDRAWN = "withdrawn"  # the directory for the files of removed attempts
# results.json says which lab the reports belong to, so it is deleted last.
REPORTS = ("index.html", "gradebook.csv", "results.json")
UNRECORDED = (
    "downloads that an earlier release graded are not listed: grade such a "
    "download again, and then withdraw it"
)


# --- naming a download -------------------------------------------------------


def describe(out: str, download: Download) -> str:
    term = term_settings.around(out)
    zone = term.late.zone if term else None
    graded = datetime.datetime.fromtimestamp(download.seen.last, zone)
    facts = [
        f"graded {graded:%Y-%m-%d %H:%M}",
        plural(len(download.labels), "attempt"),
    ]
    if download.number in downloads.withdrawing(out).get(download.lab, ()):
        facts.append("partly withdrawn")
    elif download.is_withdrawn:
        facts.append("withdrawn")
    paths = download.paths[:3]
    if len(download.paths) > len(paths):
        paths.append(f"and {len(download.paths) - len(paths)} more")
    return f"download {download.number} ({', '.join(facts)}): {' '.join(paths)}"


def show_list(out: str, lab: str) -> None:
    recorded = downloads.of_lab(out, lab)
    terminal.say(*(describe(out, download) for download in recorded))
    if not recorded:
        terminal.say(f"no download of lab {lab} is recorded in {out}", UNRECORDED)


def is_called(download: Download, name: str) -> bool:
    """Whether the download had this path or file name."""
    file_names = [os.path.basename(path) for path in download.paths]
    return os.path.realpath(name) in download.paths or name.rstrip("/") in file_names


def find(out: str, lab: str, name: str) -> Download:
    """name: a download's number, path or file name."""
    recorded = downloads.of_lab(out, lab)
    for download in recorded:
        if name == str(download.number):
            return download
    # Withdrawn ones count, too, or a repeated command would hit the right
    # download that was saved under the wrong one's name.
    matches = [download for download in recorded if is_called(download, name)]
    if len(matches) == 1:
        return matches[0]
    if matches:
        problem = f'{len(matches)} downloads were called "{name}": give its number'
    else:
        problem = f'no download "{name}" is recorded in {out}; {UNRECORDED}'
    listed = [describe(out, download) for download in matches or recorded]
    raise Fatal("\n    ".join([problem, *listed]))


# --- what changes ------------------------------------------------------------


class Withdrawal:
    """The changes that withdrawing a download makes to one grading directory."""

    def __init__(self, out: str, download: Download) -> None:
        self.out, self.lab, self.download = out, download.lab, download
        self.others = [
            other
            for other in downloads.of_lab(out, self.lab)
            if not other.is_withdrawn and not other.is_same(download)
        ]
        self.stored = list(results.load_brief(out, self.lab).values())
        self.waiting = regrade.waiting(out, self.lab, self.stored)
        shared = {label for other in self.others for label in other.labels}
        self.labels = (download.labels | self.labels_without_times()) - shared

    def labels_without_times(self) -> set[str]:
        """Returns the labels that the download's attempts had in the first
        release, which did not store upload times."""
        return {
            dataclasses.replace(attempt, uploaded="").label
            for attempt in self.stored + self.waiting
            if attempt.label in self.download.labels
        }

    def leaving(self, attempts: list[Result]) -> list[Result]:
        return [attempt for attempt in attempts if attempt.label in self.labels]

    def staying(self, attempts: list[Result]) -> list[Result]:
        """Returns the other attempts, as if the download had never come."""
        return [
            dataclasses.replace(attempt, seen=self.seen_without(attempt))
            for attempt in attempts
            if attempt.label not in self.labels
        ]

    def seen_without(self, attempt: Result) -> Seen:
        """Returns when an attempt arrived, apart from this download. These
        times order the attempts that the course system does not order."""
        if attempt.label not in self.download.labels:
            return attempt.seen
        arrivals = [
            other.seen for other in self.others if attempt.label in other.labels
        ]
        first = attempt.seen.first
        if first >= self.download.seen.first:
            first = min(seen.first for seen in arrivals)
        return Seen(first, max(seen.last for seen in arrivals))

    def check(self) -> None:
        """Raises Fatal if a line of the instructor's files would match nothing.
        The trial directory differs from `out` only in the waiting attempts."""
        names = set(os.listdir(self.out)) - {regrade.BEGUN}
        with tempfile.TemporaryDirectory(prefix="trial-", dir=self.out) as trial:
            for name in names:
                os.symlink(f"../{name}", f"{trial}/{name}")
            regrade.begin(trial, self.lab, self.staying(self.waiting))
            try:
                ledger = Ledger(self.out)
                ledger.book_of(trial, self.lab, self.staying(self.stored)).checked()
            except Fatal as error:
                lines = str(error).replace(trial, self.out)
                raise Fatal(
                    f"download {self.download.number} was not withdrawn; first "
                    f"correct or remove what would be wrong without it:\n{lines}"
                ) from None

    def say(self, verb: str) -> None:
        """Lists the attempts that leave, and counts those that stay."""
        attempts = self.stored + self.waiting
        leaving = self.leaving(attempts)
        terminal.say(describe(self.out, self.download))
        terminal.say(f"{verb} {plural(len(leaving), 'attempt')}")
        for attempt in leaving:
            terminal.say(f"  {attempt.label} ({attempt.student})")
        for other in self.others:
            if shared := other.labels & self.download.labels:
                count = plural(len(shared), "attempt")
                terminal.say(f"kept, since download {other.number} has them: {count}")
        recorded = min(d.seen.first for d in downloads.of_lab(self.out, self.lab))
        if any(attempt.seen.first < recorded for attempt in leaving):
            terminal.say(
                "an earlier release graded some of these attempts: if a right "
                "download had one of them, too, grade that download again"
            )

    def apply(self) -> None:
        """Changes the records of attempts and downloads, but no report."""
        out, lab = self.out, self.lab
        if regrade.recorded(out, lab):
            regrade.begin(out, lab, self.staying(self.waiting))
        for attempt in self.stored:
            if attempt.label in self.labels:
                continue
            if (seen := self.seen_without(attempt)) != attempt.seen:
                results.save(out, dataclasses.replace(attempt, seen=seen))
        # A first release's attempt is found by its twin, which must move later.
        leaving = self.leaving(self.stored)
        leaving.sort(key=lambda attempt: attempt.label in self.download.labels)
        for attempt in leaving:
            directory = f"{out}/{WITHDRAWN}/lab{lab}"
            os.makedirs(directory, exist_ok=True)
            os.replace(attempt.abridged, f"{directory}/{attempt.label}.json")
        uploads.forget(out, self.labels)
        downloads.mark_withdrawn(out, self.download)


# --- the command -------------------------------------------------------------


def remove_reports(out: str, lab: str) -> None:
    """Makes a lab without attempts ungraded again. Reports would give everyone
    0 for work that was not handed in."""
    if results.summary(out).get("lab", lab) == lab:
        book = Ledger(out).book(out, lab)
        cause = {"open": "the only download was withdrawn"}
        no_grades = {
            uid: changes.Shown(shown.name, changes.NONE, facts=cause)
            for uid, shown in changes.load(out).grades.items()
        }
        changes.announce(out, no_grades, f"lab {book.name}: " if book.deadline else "")
        changes.save(out, dataclasses.replace(changes.load(out), grades={}))
        report.remove_others(f"{out}/pages", set())
        for name in REPORTS:
            with contextlib.suppress(FileNotFoundError):
                os.remove(f"{out}/{name}")
    for directory in f"{out}/students/lab{lab}", f"{out}/students":
        with contextlib.suppress(OSError):  # it is missing, or has other files
            os.rmdir(directory)
    terminal.say(f"no graded attempt of lab {lab} is left in {out}")


def batches_with(out: str, download: Download) -> list[str]:
    """Returns the batches from which `merge` would bring the download back."""
    return [
        place
        for place in sorted(glob.glob(os.path.join(glob.escape(out), merge.BATCHES)))
        if any(download.is_same(other) for other in downloads.load(place))
    ]


def preview(out: str, lab: str, name: str) -> None:
    """Prints what withdraw() would remove, and changes nothing."""
    with grading_dir.writing(out):
        withdrawal = Withdrawal(out, find(out, lab, name))
        withdrawal.check()
        withdrawal.say("would withdraw")


def withdraw(out: str, lab: str, name: str) -> None:
    """Withdraws a download, rewrites the reports and announces the changes."""
    with contextlib.ExitStack() as locks:
        locks.enter_context(grading_dir.lock(out))
        download = find(out, lab, name)
        batches = batches_with(out, download)
        for place in batches:
            locks.enter_context(grading_dir.lock(place))
        locks.enter_context(grading_dir.writing(out))

        withdrawal = Withdrawal(out, download)
        withdrawal.check()
        if results_v1.read(out):  # its results.json would restore the attempts
            report.again(out, lab)
        downloads.set_withdrawing(out, download, is_unfinished=True)
        for place in batches:
            Withdrawal(place, download).apply()
        withdrawal.apply()
        downloads.set_withdrawing(out, download, is_unfinished=False)
        withdrawal.say("withdrew")
        if withdrawal.staying(withdrawal.stored):
            report.show(report.again(out, lab))
        else:
            remove_reports(out, lab)
