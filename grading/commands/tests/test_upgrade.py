"""Tests what `term correct --upgrade --dry-run` says of two releases."""
import dataclasses
import subprocess
import sys
from pathlib import Path

import pytest

from grading.commands.term import upgrade
from grading.commands.term.editions import Edition
from grading.grader.intake import lab_releases
from grading.results import renamed_tests
from grading.support import version, workbench


def edition_of(*tests):
    """tests: (suite, name, points, kind)."""
    rows = [
        {"suite": s, "name": n, "title": f"{s}: {n}", "part": "2a", "kind": kind}
        for s, n, _, kind in tests
    ]
    points = {row["title"]: test[2] for row, test in zip(rows, tests)}
    return Edition("2", "", {}, tests=rows, points=points)


def test_tests_are_compared_under_their_current_names():
    suite, old_name, new_name = renamed_tests.RENAMES[0]
    same = "s", "same", 1, "safety"
    old = edition_of(same, (suite, old_name, 2, "safety"), ("s", "gone", 3, "limit"))
    new = edition_of(same, (suite, new_name, 1.5, "limit"), ("s", "fresh", 4, "limit"))
    assert dict(upgrade.test_changes(old, new)) == {
        "new graded tests": ["s: fresh (part 2a, points 4)"],
        "tests that are no longer graded": ["s: gone (part 2a, points 3)"],
        "changed tests": [
            f'{suite}: {old_name}: renamed to "{new_name}"; points 2 to 1.5; '
            "another kind"
        ],
    }
    assert not any(dict(upgrade.test_changes(old, dataclasses.replace(old))).values())


def test_a_changed_text_is_named_with_its_sections():
    old = {"a.md": b"# A\n## 1\nx\n## 2\ny\n## 3\n", "b.md": b"", "same.md": b"s"}
    new = {"a.md": b"# A\n## 1\nx\n## 2\n--z\n++z\n", "c.md": b"", "same.md": b"s"}
    assert upgrade.file_changes(old | new, old, new) == [
        'a.md: 2 lines added, 2 removed, in "2", "3"',
        "b.md: removed",
        "c.md: new",
    ]


@pytest.mark.slow
@pytest.mark.long
def test_a_term_of_version_5_is_compared_and_stays_as_it_is(scratch, lab):
    old = lab_releases.export(version.commit_named("5"), scratch)
    term = Path(scratch, "term")

    def grade(root, *words):
        command = [sys.executable, f"{root}/grading/grade", *words, "--term", term]
        return subprocess.check_output(command, text=True)

    def files():
        return {
            path: path.read_bytes()
            for path in term.rglob("*")
            if path.is_file() and not {"runs", "lock"} & set(path.parts)
        }

    settings = 'format = 1\nname = "T"\nzone = "UTC"\n[lab.1]\ndue = "2036-10-05"\n'
    settings += 'drop = ["part II", "part III"]\n'
    workbench.lay({"course.toml": settings.encode()}, term)
    workbench.lay(lab.solution, f"{scratch}/class/ann")
    grade(old, "term", "handout", "1")
    grade(old, "1", f"{scratch}/class", "--memory=none", "--search=none")
    assert "handed out with version older than 6.0" in grade(".", "term", "check")
    before = files()
    said = grade(".", "term", "correct", "1", "--upgrade", "--dry-run")
    assert files() == before
    assert f"from version older than 6.0 to {version.current()}\n" in said
    assert "\ntexts:\n" in said and "\n  lab1-mapreduce/assignment.md: " in said

    grade(".", "term", "correct", "1", "--upgrade")
    assert f"handed out with version {version.current()}" in grade(".", "term", "check")
    assert version.current() in (term / "grades/lab1/pages/ann.html").read_text()
    handout = upgrade.unpack_handout((term / "handouts/lab1.tar.gz").read_bytes())
    assert f"\nversion {version.current()}\n" in handout["MANIFEST"].decode()
    again = grade(".", "term", "correct", "1", "--upgrade", "--dry-run")
    assert "already has the installed version" in again
