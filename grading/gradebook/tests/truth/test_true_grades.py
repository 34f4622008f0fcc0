"""Every exported grade is true or withheld, in random terms on five systems.

TERMS=5000 SEED=7 in the environment plays the seeds 7 to 5006. With `-s`, pytest
shows how often each doubt and each remedy occurred.
"""

import collections
import contextlib
import os
import tempfile
import types
from unittest import mock

import pytest

from grading.commands.term import weights
from grading.gradebook.tests.stored_term import StoredTerm
from grading.gradebook.tests.truth.desk import Failure
from grading.gradebook.tests.truth.timeline import Term

# Terms with many kinds of doubts.
DEFAULT_SEEDS = [1029, 1044, 1142, 1175, 1194, 1214, 1240]
MEMORY = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
# The default terms must contain these, or the test would pass without effort.
EXPECTED = [
    "exported grade",
    "report",
    "typed grade",
    "graded by hand",
    "pick",
    "waiver",
    "contradicted waiver",
    "new late rules",
    "late, with its own percent_a_day",
    "late, with its own free_days",
    "late, with its own last_day",
    "late, with more free days than the class",
    "contradicted free days",
    "corrected tests",
    "default weights with manual points",
    "a team's row",
    "pasted row",
    "class bonus",
    "repeated upload",
    "shuffled overrides.csv",
    "shuffled late.csv",
    "mistake",
    "dropped student",
    "older download",
    "withdrawn download",
    "section",
    "a lab's worksheet for the total",
    "doubt: the teams have changed",
    "remedy: new address",
    "Ctrl-C",
    "kill",
    "doubt: not graded yet",
    "doubt: a roster shows an upload that is not graded",
    "doubt: days late are unknown",
    "doubt: may be outdated",
    "doubt: its late days depend on",
    "doubt: the submission could not be read",
    "grade in the LMS",
    "old roster",
    "deleted export/",
    "edited file",
    "file that is not imported",
    "typed grade with a deduction",
    "entry without effect",
    "answer: not-imported",
    "doubt: the LMS has other grades",
    "doubt: Canvas would deduct from the totals",
    "remedy: keep",
    "remedy: replace",
    "remedy: one answer for all",
    "doubt: Canvas may deduct",
    "doubt: Moodle's gradebook locks",
    "doubt: the teams are those of an earlier roster",
    "doubt: the work is a draft",
    "doubt: the work is anonymous",
    "remedy: zone and due date",
    "remedy: remove the status Late",
    "remedy: points for a scale",
    "remedy: new download",
    "remedy: uploaded",
    "remedy: days",
    "remedy: due",
    "remedy: confirm",
    "remedy: pasted command",
    "remedy: adopt an override",
    "remedy: correct a regrade",
    "remedy: correct a test",
    "remedy: correct a part",
    "remedy: choose a meaning",
    "remedy: remove a line",
]


def seeds() -> list[int]:
    first, count = os.environ.get("SEED"), os.environ.get("TERMS")
    if not first and not count:
        return DEFAULT_SEEDS
    return [int(first or 1) + i for i in range(int(count or len(DEFAULT_SEEDS)))]


def failure_report(seed: int, term: Term, error: Exception) -> str:
    path = os.path.relpath(__file__)
    return "\n".join(
        [
            *term.world.story,
            "",
            f"seed {seed}, {term.system.name}: {error}",
            f"to repeat it: SEED={seed} TERMS=1 python3 -m pytest {path}",
        ]
    )


@contextlib.contextmanager
def quick_term():
    """Yields an empty term that writes no pages."""
    with tempfile.TemporaryDirectory(prefix="grade-", dir=MEMORY) as place:
        with StoredTerm(place) as stored:
            stored.skip_pages()
            # A stored term has no record of its handout, which default weights need.
            editions = types.SimpleNamespace(latest=lambda *_: stored.edition)
            stored.enter_context(mock.patch.object(weights, "editions", editions))
            yield stored


def play(seed: int) -> collections.Counter[str]:
    """Returns how often each doubt, remedy and mishap occurred."""
    with quick_term() as stored:
        term = Term(seed, stored)
        try:
            term.play()
        except Failure as failure:
            report = failure_report(seed, term, failure)
        except Exception as error:
            raise AssertionError(failure_report(seed, term, error)) from error
        else:
            return term.instructor.counts
    pytest.fail(report, pytrace=False)


def test_every_exported_grade_is_true_or_withheld():
    counts: collections.Counter[str] = collections.Counter()
    for seed in seeds():
        counts += play(seed)
    for name, count in sorted(counts.items()):
        print(f"{count:7} {name}")
    if seeds() == DEFAULT_SEEDS:
        assert [name for name in EXPECTED if not counts[name]] == []
