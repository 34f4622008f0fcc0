"""Gives the examples in the instructors' pages to the grader. Nothing is built."""
import re
from pathlib import Path

import pytest

from grading.commands import report
from grading.commands.term import scheme
from grading.gradebook.settings import term_settings
from grading.grader.tests.builders import a_result, book_of, write
from grading.results import results
from handout.labs import TOP

HEAD = 'format = 1\nname = "fall"\nzone = "UTC"\n'
ROSTER = "name,id,team\nann,1,\nbob,2,b\ncy,3,b\n"


def blocks_of(page, language):
    text = Path(TOP, "docs/teach", page).read_text("utf-8")
    blocks = re.findall(r"(?ms)^```(\w*)\n(.*?)^```", text)
    return [body for name, body in blocks if name == language]


def term_of(directory, settings):
    write(directory, "course.toml", HEAD + settings)
    return term_settings.read(Path(directory))


def graded_tests_of_lab5():
    """Reads the page of graded tests, which `make texts` has generated."""
    text = Path(TOP, "lab5-causal/graded-tests.md").read_text("utf-8")
    tests = []
    for part, table in re.findall(r"## Part (\w+)\n\n.*\n\n((?:\|.*\n)+)", text):
        for name, points in re.findall(r"\| ([^|]+) \| \w+ \| ([\d.]+) \|", table):
            tests.append(
                {"name": name, "title": name, "part": part, "points": float(points)}
            )
    return tests


@pytest.mark.parametrize(
    "example, deadlines, graded_parts",
    [
        (0, ["5", "4-transactions"], {"5a"}),
        (1, ["5-a", "5-b"], {"5a", "5b", "5c"}),
    ],
)
def test_clocks_can_be_due_early(scratch, example, deadlines, graded_parts):
    term = term_of(scratch, blocks_of("course.md", "toml")[example])
    tests = graded_tests_of_lab5()
    points = scheme.points_by_title(term, term.lab("5"), tests, ["5a", "5b", "5c"])
    assert [deadline.name for deadline in term.deadlines] == deadlines
    assert {test["part"] for test in tests if points[test["title"]] > 0} == graded_parts


def test_oral_points_are_added_to_those_of_the_tests(scratch):
    [settings] = blocks_of("language-models.md", "toml")
    manual, overrides = blocks_of("language-models.md", "")
    out = term_of(scratch, settings).deadline("2").directory
    write(scratch, "roster.csv", ROSTER)
    write(out, "manual.csv", manual + "cy,10,\n")
    write(out, "overrides.csv", overrides)
    for name in "ann", "bob":
        results.save(out, a_result(name, name))  # its tests give 90
    report.again(out, "2")
    totals = [row["all (150)"] for row in book_of(out).values()]
    assert totals == ["130", "100", "80"]  # Ann; the team of Bob and Cy; only Bob
