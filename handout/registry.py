"""Lists the reference's tests of an assignment, hidden ones included.

`make handout` runs this module, which warns if the assignment's table of
points does not match the tests.
"""
import os
import sys
import tempfile
from typing import Any

from grading.support import processors, suites, terminal
from handout import assignments, labs, owned, texts, tree


def sources(number: int) -> list[str]:
    return [
        path
        for path in owned.tests_of(labs.LABS[number], owned.sources())
        if labs.LABS[number].log == labs.OPEN
        or not path.endswith("search_cluster_test.c")
    ]


def rows(number: int, paths: list[str]) -> list[dict[str, Any]]:
    """Builds these test programs, and lists the tests of the assignment."""
    programs = list(map(suites.program_of, paths))
    if labs.LABS[number].log == labs.OPEN:
        programs = [p.replace("/tests/", "/open/tests/") for p in programs]
    goals = [*programs, f"LAB={tree.name_of(number)}"]
    with tempfile.TemporaryDirectory() as scratch:
        log = f"{scratch}/log"
        if programs and not suites.make(goals, log, processors.count()):
            raise tree.Unusable("the tests do not build:\n" + suites.tail(log, 20))
        return [
            test.about
            for test in suites.tests_of(programs, log)
            if test.about["part"] in tree.parts(number)
        ]


def hidden(number: int) -> list[dict[str, Any]]:
    paths = [
        path for path in sources(number) if tree.HIDDEN_TEST.search(tree.text_of(path))
    ]
    return [row for row in rows(number, paths) if row["hidden"]]


def main() -> None:
    lab, log = assignments.chosen()
    number = int(lab)
    tree.choose(number, log)
    path = tree.text_path(number)
    if tree.parts(number) and os.path.exists(path):
        tests = rows(number, sources(number))
        for why in texts.stale_points(path, tests, tree.parts(number)):
            print(f"warning: {why}", file=sys.stderr)


if __name__ == "__main__":
    try:
        with terminal.working(sys.stderr):
            main()
    except tree.Unusable as problem:
        print(problem, file=sys.stderr)
        sys.exit(2)
