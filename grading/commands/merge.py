"""Splits a class into batches for separate grading, and merges the results.

    grade LAB SUBMISSION... --batch 2/8   grades into DIR/part-2-of-8
    grade merge LAB                       merges all batches into DIR

Each batch has an ordinary grading directory, and can resume after a crash.
All batches draw their seeds from DIR/key, so merging them gives the same
result as grading the class at once. Each batch records its whole download in DIR as
waiting, so the students of a batch that never starts have no final grade.
"""
import glob
import json
import os
import re
import shutil

from grading.commands import regrade, report
from grading.formats.file_tree import first
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.gradebook.records import grading_dir
from grading.gradebook.records.events import DownloadReceived
from grading.gradebook.records.journal import Journal
from grading.gradebook.scoring.doubts import NOT_GRADED_YET
from grading.grader.judging import conditions
from grading.results import results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import write_whole

EXPECTED = "submissions.json"  # the names of a batch's submissions
BATCHES = "part-*-of-*"  # the directories of batches
BATCH = re.compile(r"(\d+)/(\d+)")
BATCHES_MAX = 1000


def parse(text: str) -> tuple[int, int]:
    """Parses the value of --batch, K/N, and returns K and N."""
    match = BATCH.fullmatch(text)
    batch, batch_count = map(int, match.groups()) if match else (0, 0)
    if not 1 <= batch <= batch_count <= BATCHES_MAX:
        raise Fatal(f"--batch {text}: expected K/N, such as 1/8 to 8/8")
    return batch, batch_count


def directory(out: str, batch: int, of: int, key_file: str | None = None) -> str:
    """Creates the directory of batch `batch` of `of`, with the key that all batches
    share, and returns its path."""
    os.makedirs(out, exist_ok=True)
    batch_dir = os.path.join(out, f"part-{batch}-of-{of}")
    os.makedirs(batch_dir, exist_ok=True)
    conditions.share_key(out, batch_dir, key_file)
    return batch_dir


def copy_new(source: str, target: str) -> None:
    """Copies the files that the target lacks, each atomically."""
    for base, _, names in os.walk(source):
        target_dir = os.path.join(target, os.path.relpath(base, source))
        os.makedirs(target_dir, exist_ok=True)
        for name in names:
            path = os.path.join(target_dir, name)
            if not os.path.exists(path) and not name.endswith(".tmp"):
                shutil.copy2(os.path.join(base, name), path + ".tmp")
                os.rename(path + ".tmp", path)


def expect(out: str, names: list[str]) -> None:
    """Records a batch's submissions, so that merge notices missing ones."""
    write_whole(os.path.join(out, EXPECTED), json.dumps(names).encode())


def all_batches(out: str) -> list[str]:
    """Returns the batches in `out`, which must form one complete split."""
    directories = glob.glob(os.path.join(glob.escape(out), BATCHES))
    numbers = [
        tuple(map(int, re.findall(r"\d+", os.path.basename(path))))
        for path in directories
    ]
    counts = sorted({count for _, count in numbers})
    if not directories:
        raise Fatal(f"there is no batch in {out}: grade with --batch first")
    if len(counts) > 1:
        raise Fatal(
            f"{out} has results of splits into "
            f"{' and '.join(map(str, counts))} batches: delete one "
            "split, or name the batches to merge"
        )
    lacking = sorted(set(range(1, counts[0] + 1)) - {batch for batch, _ in numbers})
    if lacking:
        raise Fatal(f"{out}: batch {lacking[0]} of {counts[0]} was not graded")
    return sorted(directories)


def results_of_batch(batch_dir: str, lab: str) -> dict[str, results.Result]:
    """Returns a batch's results by name; raises Fatal if the batch is unfinished."""
    attempts = results.load_brief(batch_dir, lab)
    expected = os.path.join(batch_dir, EXPECTED)
    if not os.path.exists(expected):
        raise Fatal(f"{batch_dir} was not written by --batch")
    with open(expected, encoding="utf-8") as file:
        lacking = sorted(set(json.load(file)) - set(attempts))
    if lacking:
        raise Fatal(
            f"the batch in {batch_dir} has not graded {first(lacking)}: "
            "run it again to finish it"
        )
    return attempts


def status(out: str, lab: str) -> int:
    """Returns 1 if an attempt is still waiting or could not be judged, or else 0."""
    book = Ledger(out).book(out, lab)
    if any(grade.doubt == NOT_GRADED_YET for grade in book.grades.values()):
        return 1
    return int(any(regrade.is_unjudged(result) for result, _ in book.scored))


def downloads_of(
    lab: str, batch_dirs: list[str], merged: list[Result]
) -> list[DownloadReceived]:
    """Returns each download that the batches received, oldest first, with the attempts
    of all batches. If their journals record none, returns one download made up of the
    merged results."""
    entries = [
        entry
        for batch_dir in batch_dirs
        for entry in Journal(batch_dir).valid_events(DownloadReceived)
    ]
    by_labels: dict[tuple[str, ...], DownloadReceived] = {}
    for entry in sorted(entries, key=lambda entry: entry.seen):
        if entry.lab == lab and entry.number:
            other = by_labels.pop(tuple(entry.labels), entry)
            entry.attempts = other.attempts | entry.attempts
            by_labels[tuple(entry.labels)] = entry
    if by_labels or not merged:
        return list(by_labels.values())
    seen = max(result.seen.last for result in merged)
    return [DownloadReceived(lab, sorted({result.label for result in merged}), seen)]


def ledger_with_downloads(
    out: str, downloads: list[DownloadReceived], roster: str | None
) -> Ledger:
    """Returns a ledger that has received the batches' downloads, except withdrawn ones.
    The roster belongs to the newest download."""
    journal = Journal(out)
    valid = [
        download
        for download in downloads
        if journal.number_for(download) not in journal.withdrawn_downloads()
    ]
    ledger = Ledger(
        out, CommandInputs(roster, out, "grade", valid.pop() if valid else None)
    )
    for download in valid:
        if journal.number_for(download) not in journal.downloads(download.lab):
            ledger.journals[out].add_download(download, download.seen)
    return ledger


def merge(out: str, lab: str, batch_dirs: list[str], roster: str | None = None) -> Book:
    """Merges the batches' results into `out`, and writes all reports."""
    batch_dirs = batch_dirs or all_batches(out)
    merged = [
        result
        for batch_dir in batch_dirs
        for result in results_of_batch(batch_dir, lab).values()
    ]
    with grading_dir.lock_for_writing(out):
        ledger = ledger_with_downloads(
            out, downloads_of(lab, batch_dirs, merged), roster
        )
        # Stop before any change if a line in the instructor's files is wrong.
        ledger.book(out, lab, merged).require_valid()
        report.keep(ledger)
        for batch_dir in batch_dirs:
            copy_new(os.path.join(batch_dir, "runs"), os.path.join(out, "runs"))
            grading_dir.save_options(out, **grading_dir.read_options(batch_dir))
        for result in merged:
            regrade.keep(out, result)
        return report.again(out, lab)
