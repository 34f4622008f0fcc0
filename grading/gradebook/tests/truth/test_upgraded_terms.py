"""Installing this version keeps each grade that the last release has exported, apart
from the corrections that docs/reference/versions.md lists. It also keeps the record of
these exports.

That release plays its own random terms (released_player.py). After each of its exports,
this version gets a copy of the term, and repeats the command.

TERMS=100 SEED=1 in the environment plays the seeds 1 to 100.
"""
import contextlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from grading.commands.term.editions import Edition
from grading.gradebook.exports.export_record import ExportRecord
from grading.gradebook.ledger import disputes
from grading.gradebook.records.journal import Journal
from grading.gradebook.tests.stored_term import NOT_IMPORTED
from grading.gradebook.tests.truth import test_true_grades
from grading.gradebook.tests.truth.desk import NO_EFFECT, NOT_SHOWN
from grading.grader.intake import lab_releases
from grading.migration import migrate
from grading.support import version

pytestmark = pytest.mark.slow

LAST_RELEASE = list(version.releases().values())[-1]
PLAYER = Path(__file__).with_name("released_player.py")
DEFAULT_SEED = 7
# The doubts of the listed corrections. The second follows the removal of an extension.
CORRECTIONS = [disputes.NO_CLASS_DOWNLOAD, "outdated, since the due date has moved"]


def seeds():
    first = int(os.environ.get("SEED") or DEFAULT_SEED)
    return range(first, first + int(os.environ.get("TERMS") or 1))


def exported_directories(top, words):
    if words[0] == "term":
        return [top, *top.glob("grades/*")]
    return [top / f"grades/lab{words[1]}"]


def shown_points(top, words):
    """Maps (directory, student) to the points, or to "?" and why they are withheld."""
    grades = {}
    for directory in exported_directories(top, words):
        path = directory / "shown.json"
        shown = json.loads(path.read_bytes())["grades"] if path.exists() else {}
        for uid, grade in shown.items():
            doubt = grade["facts"]["open"]
            grades[directory.name, uid] = f"? {doubt}" if doubt else grade["points"]
    return grades


def last_exports(top):
    """Maps (directory, system, column, student) to the last recorded points."""
    return {
        (path.parent.parent, path.stem, title, student): points
        for path in top.rglob("export/*.json")
        for title, column in json.loads(path.read_bytes())["columns"].items()
        for file in column["files"]
        for student, points in file.items()
    }


def lost_exports(before):
    return [
        f"{directory.name} {title} {student}: the export of {points} is forgotten"
        for (directory, system, title, student), points in before.items()
        for record in [ExportRecord(Journal(str(directory)), system, title)]
        if record.of(student).exported != points
    ]


def remove_entries_without_effect(refusal):
    """Follows the step in versions.md for each row of late.csv that is named."""
    named = re.findall(rf"(\S+late.csv):(\d+): .* {NO_EFFECT}", refusal)
    for path, number in named:
        lines = Path(path).read_text().splitlines(keepends=True)
        lines[int(number) - 1] = "\n"
        Path(path).write_text("".join(lines))
    return bool(named)


def repeat(term, words):
    """The release's last file was not imported yet."""
    answers = [] if "junit" in words else [NOT_IMPORTED]
    try:
        term.run(*words, *answers)
    except AssertionError as refusal:
        if remove_entries_without_effect(str(refusal)):
            repeat(term, words)
        elif NOT_SHOWN in str(refusal):
            term.run(*words, "--answer=imported")
        else:
            raise


def compare(copy):
    """Returns the number of exported grades, and a line for each that differs."""
    export = json.loads((copy / "export.json").read_bytes())
    words = export["words"]
    exported = {
        key: points
        for key, points in shown_points(copy / "term", words).items()
        if not points.startswith("?")
    }
    changes = {}
    with test_true_grades.quick_term() as term:
        shutil.copytree(copy / "term", term.top, dirs_exist_ok=True)
        term.edition = term.draft = Edition(**export["edition"])
        term.set_clock(export["time"])
        recorded = last_exports(term.top)
        with contextlib.redirect_stdout(io.StringIO()):
            migrate(str(term.top))
        changes |= dict(enumerate(lost_exports(recorded)))
        for _ in range(2):  # the second command reads what the first has converted
            repeat(term, words)
            now = shown_points(term.top, words)
            changes |= {
                key: f"{copy.name} {key}: {points} is now {now.get(key)}"
                for key, points in exported.items()
                if now.get(key) != points
            }
    return len(exported), list(changes.values())


def test_exported_grades_outlast_an_upgrade(scratch):
    commit = version.commit_named(LAST_RELEASE)
    root = lab_releases.export(commit, scratch)
    Path(root, "grading/release").write_text(commit)  # as in an installed course
    environment = os.environ | {"PYTHONPATH": root}
    copies = Path(scratch, "copies")
    command = [sys.executable, PLAYER, copies, *map(str, seeds())]
    subprocess.run(command, cwd=root, env=environment, check=True)
    count, changes = 0, []
    for copy in sorted(copies.iterdir()):
        exported, changed = compare(copy)
        count += exported
        changes += changed
    print(f"{len(changes)} of {count} exported grades have changed")
    unlisted = [
        line for line in changes if not any(text in line for text in CORRECTIONS)
    ]
    assert count > 0 and unlisted == []
