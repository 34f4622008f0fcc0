"""Reads what a release of the course can do, from its grading/features.json.

Versions 1 to 4 have no such file. Their sources never change,
so probe() inspects them instead. A new feature needs no probe: give it the
default False.
"""
import json
from pathlib import Path
from typing import NamedTuple

from grading.support.errors import Fatal

FILE = "grading/features.json"


class Features(NamedTuple):
    added_files: bool  # grading/make/sources says which new files are graded
    failure_pages: bool  # a failed test writes a trace page to UNIT_PAGE
    harness_directory: bool  # all test infrastructure is in grading/
    memory_check: bool  # UNIT_ONCE runs a simulated test with one seed
    node_sandboxes: bool  # LAB_SANDBOX gives each node a sandbox
    portable_flags: bool  # it builds with gcc 14 and with _FORTIFY_SOURCE
    sealed_results: bool  # UNIT_RESULT may be a descriptor
    searches: bool  # violations in small worlds cost points
    seeds_table: bool = False  # the page of graded tests lists the published seeds
    step_points: bool = False  # steps.txt says what each step earns
    checked_build: bool = False  # the debug build has sanitized tests below checked/


def of(root: str) -> Features:
    """Returns the features of the course's tree at `root`."""
    path = Path(root, FILE)
    try:
        declared = json.loads(path.read_bytes())
    except FileNotFoundError:
        return probe(Path(root))
    except ValueError as error:
        raise Fatal(f"{path} is not JSON: {error}") from None
    for name in Features._fields:
        if not isinstance(declared, dict) or not isinstance(
            declared.get(name, Features._field_defaults.get(name)), bool
        ):
            raise Fatal(f'{path}: "{name}" must be true or false')
    # A term may have been handed out with a newer release than this grader.
    return Features(
        **{name: value for name, value in declared.items() if name in Features._fields}
    )


def probe(root: Path) -> Features:
    def text(*paths: str) -> bytes:
        return b"".join(
            (root / path).read_bytes() for path in paths if (root / path).exists()
        )

    unit = text("grading/harness/check/unit.h", "common/check/unit.h")
    has_rule = (root / "grading/make/sources").exists()
    return Features(
        added_files=has_rule,
        portable_flags=has_rule,
        failure_pages=b"UNIT_PAGE" in unit,
        harness_directory=(root / "grading/harness").is_dir(),
        memory_check=b"UNIT_ONCE" in unit,
        node_sandboxes=b"LAB_SANDBOX" in text("grading/cluster.h"),
        sealed_results=b"fd:N" in unit,
        searches=bool(
            text("grading/grader/judging/search_check.py", "grading/grader/searches.py")
        ),
    )
