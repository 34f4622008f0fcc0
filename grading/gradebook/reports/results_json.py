"""Writes DIR/results.json, which has all results for other programs.

The file begins with a summary of each submission, which is always computed. The runs
come last. They make up most of the file, and no decision of the instructor changes
them, so they are copied from the last file while the same attempts count.
"""
import functools
import itertools
import json
from collections.abc import Iterator

from grading.gradebook.ledger.book import Book
from grading.gradebook.reports import check_findings, doubts, stamps
from grading.gradebook.reports.stamps import Stamps
from grading.gradebook.scoring.points import Score
from grading.results import declaration, failure_pages, results
from grading.results.results import Result
from grading.support import storage, version

FILE = "results.json"
BEFORE_RUNS = b' "runs": [\n'  # the last line of the summaries
BLOCK_BYTES = 1 << 20


def summary_of(book: Book, result: Result, score: Score) -> dict[str, object]:
    """Returns a submission's entry."""
    withheld = doubts.why_not_final(book, result, score)
    observed = check_findings.observe(check_findings.with_races(result), score)
    return {
        **declaration.published_values(result),
        "points": None if withheld else score.total,
        "of": score.maximum,
        "withheld": withheld or None,
        "free_days": book.counted_attempt(result).free_days_used,
        "parts": {
            part: {"points": score.parts[part], "of": most}
            for part, most in score.part_maximums.items()
        },
        "outcomes": {
            title: outcome.word
            for title, outcome in sorted(observed.result.outcomes.items())
        },
        "findings": [
            {
                "title": finding.title,
                "part": finding.first.part,
                "caps": finding.caps,
                "again": finding.first.again,
            }
            for finding in observed.findings
        ],
    }


def summaries_of(book: Book) -> bytes:
    """Returns the file up to the runs. `format` tells it from that of commit 09d3807,
    which had the same fields but fewer."""
    content = {
        "format": 2,
        "version": version.current(),
        "lab": book.lab,
        "sandbox": next(iter(book.sandbox_levels), ""),
        "submissions": {
            result.name: summary_of(book, result, score)
            for result, score in book.scored
        },
        "runs": [],
    }
    return json.dumps(content, indent=1).encode().removesuffix(b"]\n}") + b"\n"


def runs_of(counted: list[Result]) -> Iterator[bytes]:
    """Yields the rest of the file. One student's runs are in memory at a time."""
    between = "  "
    for result in counted:
        for run in sorted(results.complete(result).runs, key=results.key_of):
            yield (between + json.dumps(failure_pages.without(run))).encode()
            between = ",\n  "
    yield b"\n ]\n}"


def stored_runs(path: str) -> Iterator[bytes]:
    """Yields what runs_of() has written into a file."""
    with open(path, "rb") as file:
        for line in file:
            if line == BEFORE_RUNS:
                break
        yield from iter(functools.partial(file.read, BLOCK_BYTES), b"")


def write(book: Book, stamped: Stamps) -> None:
    counted = sorted((result for result, _ in book.scored), key=lambda one: one.name)
    summaries, path = summaries_of(book), stamped.path_of(FILE)
    parts = {
        "summaries": stamps.checksum_of(summaries.decode()),
        "runs": stamps.checksum_of(list(map(results.source_of_runs, counted))),
    }
    stored = stamped.parts_of(FILE)
    if stored == parts:
        return
    has_same_runs = stored.get("runs") == parts["runs"]
    runs = stored_runs(path) if has_same_runs else runs_of(counted)
    storage.write_whole(path, itertools.chain([summaries], runs))
    stamped.record(FILE, parts)
