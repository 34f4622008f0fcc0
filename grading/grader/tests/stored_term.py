"""A term whose commands are real, but whose tests do not run: a submission's
first line says which of them it passes."""
import contextlib
import csv
import functools
import io
import os
import runpy
import types
from pathlib import Path
from unittest import mock

from grading.grader.base.errors import Fatal
from grading.grader.commands import grade_class
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging import judge, runs
from grading.grader.records import grading_dir
from grading.grader.term import actions, editions
from grading.support import workbench
from handout.labs import TOP

SCRIPT = runpy.run_path(f"{TOP}/grading/grade")
arguments = functools.cache(lambda words: SCRIPT["arguments"](list(words)))
PARTS = {"a": "I", "b": "II", "c": "III"}  # of the deadlines
CANVAS = (
    "Student,ID,SIS User ID,Section,Lab 1a (1),Lab 1b (2),Lab 1c (3)," "Lab total (9)\n"
)


def edition(one: int = 10, two: int = 30) -> editions.Edition:
    """Each part has the tests `one` and `two`, with these points."""
    tests = [
        {
            "suite": part,
            "name": name,
            "title": f"{part}: {name}",
            "part": part,
            "points": points,
            "kind": "safety",
            "claim": "",
            "section": "",
            "hidden": False,
        }
        for part in PARTS.values()
        for name, points in (("one", one), ("two", two))
    ]
    return editions.Edition(
        "1",
        "",
        {},
        None,
        [*PARTS.values()],
        tests,
        {test["title"]: test["points"] for test in tests},
    )


@functools.cache
def lab_of(release: str) -> Lab:
    return Lab("1", release=release)


class Bench:
    def __init__(self, out, runs_, box, courses, tests, *others):
        self.tests = tests

    def grade(self, submissions):
        for each in submissions:
            one = judge.Graded(each, self.tests(each.lab))
            text = b"".join(each.files.values()).decode()
            one.outcomes = {
                test.title: judge.Outcome(
                    "not run"
                    if each.rejected
                    else "pass"
                    if test.name in text.split()
                    else "fail"
                )
                for test in one.tests
            }
            yield one


class StoredTerm(contextlib.ExitStack):
    def __init__(self, place: str, late: str = "", more: str = "") -> None:
        super().__init__()
        self.place, self.top = Path(place), Path(place, "term")
        self.edition = self.draft = edition()
        self.settle(late, more=more)
        (self.top / "record").mkdir()
        nothing = mock.Mock(return_value=None)
        for where, name, new in (
            (editions, "current", lambda *_: self.edition),
            (editions, "lab_of", lambda _, one: lab_of(one.release)),
            (actions, "drafted", lambda *_: self.draft),
            (actions, "hand_out", lambda _, one: setattr(self, "edition", one)),
            (
                grade_class.Grading,
                "tests",
                lambda grading, lab: [
                    runs.Test(test)
                    for test in self.draft.tests
                    if test["part"] in grading.parts
                ],
            ),
            *(
                (grade_class.Grading, name, nothing)
                for name in ("course", "check_levels", "check_machine")
            ),
            (
                grade_class,
                "Sandbox",
                lambda *_: types.SimpleNamespace(works=True, about=""),
            ),
            (grading_dir, "time_factor", lambda *_: 1),
            (judge, "Bench", Bench),
            (os, "fsync", lambda _: None),
        ):
            self.enter_context(mock.patch.object(where, name, new))

    def settle(self, late, due=("10-24", "10-31", "11-07"), more=""):
        """Writes course.toml, with weights 1 to 3. DST ends on 1 November."""
        self.write(
            "course.toml",
            ('format = 1\nname = "T"\nzone = "America/New_York"\n[late]\n' f"{late}\n")
            + "".join(
                f'[lab.1.deadline.{name}]\nparts = ["{PARTS[name]}"]\n'
                f'due = "2020-{day}"\nweight = {weight}\n' + more * (name == "a")
                for weight, (name, day) in enumerate(zip(PARTS, due), 1)
            ),
        )

    def write(self, path, text):
        workbench.lay({path: text.encode()}, self.top)
        return str(self.top / path)

    def download(self, uploads):
        """Writes a Gradescope export from (number, name, id, time, text)."""
        workbench.remove(f"{self.place}/in")
        files = {
            "submission_metadata.yml": "".join(
                f"submission_{number}:\n  :submitters:\n  - :name: {name}\n"
                f"    :sid: '{id_}'\n  :created_at: {time}\n"
                for number, name, id_, time, _ in uploads
            )
        }
        files |= {
            f"submission_{number}/" + ("app_wc.c" if text else "a.txt"): text or ""
            for number, *_, text in uploads
        }
        workbench.lay(
            {path: text.encode() for path, text in files.items()}, f"{self.place}/in"
        )
        return f"{self.place}/in"

    def run(self, *words, refused=False):
        """Runs a command, and returns its output or its error message."""
        args = types.SimpleNamespace(
            **vars(arguments((*words, "--term", str(self.top))))
        )
        with contextlib.redirect_stdout(
            io.StringIO()
        ) as said, contextlib.redirect_stderr(said):
            try:
                SCRIPT["run"](args)
            except Fatal as error:
                assert refused, error
                return str(error)
            finally:
                actions.solutions.private.clear()
        assert not refused, said.getvalue()
        return said.getvalue()

    def rows(self, path):
        with open(self.top / path, encoding="utf-8-sig", newline="") as file:
            return list(csv.DictReader(file))

    def points(self, deadline):
        """Maps students to gradebook points, or to the note's first word."""
        return {
            row["student"]: next(
                got for title, got in row.items() if title.startswith("all")
            )
            or row["note"].split(" ")[0].rstrip(":")
            for row in self.rows(f"grades/lab1-{deadline}/gradebook.csv")
        }

    def files(self):
        return {
            path: path.read_bytes()
            for path in self.top.rglob("*")
            if path.is_file() and "lock" not in path.name
        }
