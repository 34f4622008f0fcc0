"""Splits a class into batches for separate grading, and merges the results.

    grade LAB SUBMISSION... --batch 2/8   grades into DIR/part-2-of-8
    grade merge LAB                       merges all batches into DIR

Each batch has an ordinary grading directory, and can resume after a crash.
All batches draw their seeds from DIR/key, so merging them gives the same
result as grading the class at once. Each batch records its whole download in DIR as
waiting, so the students of a batch that never starts have no final grade.
"""
import dataclasses
import glob
import json
import os
import re
import shutil

from grading.commands import regrade, report
from grading.formats.file_tree import first
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.class_scores import Given, Ledger
from grading.gradebook.records import downloads, grading_dir
from grading.gradebook.scoring.doubts import WAITING
from grading.grader.judging import conditions
from grading.results import results
from grading.support.errors import Fatal
from grading.support.storage import write_whole

EXPECTED = "submissions.json"  # the names of a batch's submissions
BATCHES = "part-*-of-*"  # the directories of batches
BATCH = re.compile(r"(\d+)/(\d+)")
BATCHES_MAX = 1000


def parse(text: str) -> tuple[int, int]:
    match = BATCH.fullmatch(text)
    batch, of = map(int, match.groups()) if match else (0, 0)
    if not 1 <= batch <= of <= BATCHES_MAX:
        raise Fatal(f"--batch {text}: expected K/N, such as 1/8 to 8/8")
    return batch, of


def directory(out: str, batch: int, of: int, key_file: str | None = None) -> str:
    """Creates the batch's directory, with the key that all batches share."""
    os.makedirs(out, exist_ok=True)
    place = os.path.join(out, f"part-{batch}-of-{of}")
    os.makedirs(place, exist_ok=True)
    conditions.share_key(out, place, key_file)
    return place


def copy_new(source: str, target: str) -> None:
    """Copies the files that the target lacks, each atomically."""
    for base, _, names in os.walk(source):
        there = os.path.join(target, os.path.relpath(base, source))
        os.makedirs(there, exist_ok=True)
        for name in names:
            path = os.path.join(there, name)
            if not os.path.exists(path) and not name.endswith(".tmp"):
                shutil.copy2(os.path.join(base, name), path + ".tmp")
                os.rename(path + ".tmp", path)


def expect(out: str, names: list[str]) -> None:
    """Records a batch's submissions, so that merge notices missing ones."""
    write_whole(os.path.join(out, EXPECTED), json.dumps(names).encode())


def all_batches(out: str) -> list[str]:
    """Returns the batches in `out`, which must form one complete split."""
    places = glob.glob(os.path.join(glob.escape(out), BATCHES))
    numbers = [
        tuple(map(int, re.findall(r"\d+", os.path.basename(place)))) for place in places
    ]
    counts = sorted({of for _, of in numbers})
    if not places:
        raise Fatal(f"there is no batch in {out}: grade with --batch first")
    if len(counts) > 1:
        raise Fatal(
            f"{out} has results of splits into "
            f"{' and '.join(map(str, counts))} batches: delete one "
            "split, or name the batches to merge"
        )
    lacking = sorted(set(range(1, counts[0] + 1)) - {k for k, _ in numbers})
    if lacking:
        raise Fatal(f"{out}: batch {lacking[0]} of {counts[0]} was not graded")
    return sorted(places)


def graded_in(place: str, lab: str) -> dict[str, results.Result]:
    attempts = results.load_brief(place, lab)
    expected = os.path.join(place, EXPECTED)
    if not os.path.exists(expected):
        raise Fatal(f"{place} was not written by --batch")
    with open(expected, encoding="utf-8") as file:
        lacking = sorted(set(json.load(file)) - set(attempts))
    if lacking:
        raise Fatal(
            f"the batch in {place} has not graded {first(lacking)}: "
            "run it again to finish it"
        )
    return attempts


def status(out: str, lab: str) -> int:
    """Returns the exit status for the merged results."""
    book = Ledger(out).book(out, lab)
    if any(grade.doubt == WAITING for grade in book.grades.values()):
        return 1
    return int(any(regrade.unjudged(result) for result, _ in book.scored))


def as_one_grading(lab: str, places: list[str]) -> list[results.Result]:
    """Returns the batches' attempts. Those of the newest download get the same time
    of arrival, whenever their batch ran."""
    batches = [list(graded_in(place, lab).values()) for place in places]
    received = [one for place in places for one in downloads.of_lab(place, lab)]
    newest = max(received, key=lambda download: download.seen.last, default=None)
    ends = [max((r.seen.last for r in batch), default=0) for batch in batches]
    attempts = []
    for batch, end in zip(batches, ends):
        for result in batch:
            # Batches of releases before 6.0 have not recorded their downloads.
            if result.label in newest.labels if newest else result.seen.last == end:
                seen = results.Seen(result.seen.first, max(ends))
                result = dataclasses.replace(result, seen=seen)
            attempts.append(result)
    return attempts


def adopt_downloads(out: str, lab: str, places: list[str]) -> None:
    """Each batch has recorded its whole download, so `out` records it once."""
    for place in places:
        for download in downloads.of_lab(place, lab):
            if not download.is_withdrawn:
                downloads.add(out, download)


def merge(out: str, lab: str, places: list[str], roster: str | None = None) -> Book:
    """Merges the batches' results into `out`, and writes all reports."""
    places = places or all_batches(out)
    merged = as_one_grading(lab, places)
    with grading_dir.writing(out):
        ledger = Ledger(out, Given(roster, out, "grade"))
        book = ledger.book(out, lab, merged).checked()
        waiting = [
            attempt
            for place in (out, *places)
            for attempt in regrade.still_waiting(place, lab)
        ]
        adopt_downloads(out, lab, places)
        regrade.begin(out, lab, waiting + merged)
        report.keep(ledger, book)
        for place in places:
            copy_new(os.path.join(place, "runs"), os.path.join(out, "runs"))
            grading_dir.keep_options(out, **grading_dir.options(place))
        for result in merged:
            regrade.keep(out, result)
        regrade.finish(out, lab)
        return report.again(out, lab)
