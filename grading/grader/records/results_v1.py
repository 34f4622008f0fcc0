"""Reads grading directories of format version 1, from the first release.

Their results.json has no format number, and stores only each test's title.
Names, claims and points are recovered from a student's page, which lists the
tests in suite order.
"""
import datetime
import glob
import html
import json
import os
import re
import typing

from grading.grader.base.errors import Fatal
from grading.grader.intake import intake

Row = dict[str, typing.Any]  # a results.Result as JSON
TEST = re.compile(
    r'<tr class="\w+"><td>(?P<part>[^<]*)</td><td>(?:<a href="#t\d+">)?'
    r'(?P<name>[^<]*)(?:</a>)?<br><span class="dim">(?P<claim>[^<]*?) '
    r'<span class="dim">\(section (?P<section>[^<]*)\)</span>.*?'
    r"of (?P<points>[\d.]+)</td></tr>"
)


def read(out: str) -> list[Row]:
    """Returns the results in `out`; empty unless it has format version 1."""
    path = os.path.join(out, "results.json")
    if not os.path.exists(path):
        return []
    try:
        with open(path, encoding="utf-8") as file:
            old = json.load(file)
        if "format" in old:
            return []
        tests = tests_of(out, old)
        return [student(out, old, name, tests) for name in old["submissions"]]
    except (ValueError, KeyError, TypeError, AttributeError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it and grade all "
            "submissions again"
        ) from None


def tests_of(out: str, old: Row) -> list[Row]:
    """Returns all tests, which were the same for every student."""
    titles = sorted({t for s in old["submissions"].values() for t in s["outcomes"]})
    runs = {r["test"]: r for r in old["runs"]}
    found = []
    for row in read_page(out):
        mine = [t for t in titles if t.endswith(f": {row['name']}")]
        # Two suites may have a test of one name, in different parts.
        mine = [t for t in mine if t in runs and runs[t]["part"] == row["part"]] or mine
        if mine:
            titles.remove(mine[0])
            found.append(
                row
                | {
                    "suite": mine[0][: -len(row["name"]) - 2],
                    "kind": runs.get(mine[0], {}).get("kind", ""),
                }
            )
    for title in titles:  # tests that no page lists
        run = runs.get(title, {"part": "", "points": 0, "kind": ""})
        suite, _, name = title.partition(": ")
        found.append(
            {
                "suite": suite,
                "name": name,
                "part": run["part"],
                "points": run["points"],
                "kind": run["kind"],
            }
        )
    return found


def read_page(out: str) -> list[Row]:
    """Returns the tests listed on a student's page."""
    folder = os.path.join(glob.escape(out), "pages")
    for path in sorted(glob.glob(os.path.join(folder, "*.html"))):
        with open(path, encoding="utf-8") as file:
            rows = [
                {k: html.unescape(v) for k, v in m.groupdict().items()}
                for m in TEST.finditer(file.read())
            ]
        if rows:
            return [r | {"points": float(r["points"])} for r in rows]
    return []


def decided(runs: list[Row], title: str) -> int | None:
    """Returns the index of the last repetition whose first run failed."""
    failed = [
        (run["repetition"], i)
        for i, run in enumerate(runs)
        if run["test"] == title
        and run["attempt"] == "graded"
        and run["verdict"] != "pass"
    ]
    return max(failed)[1] if failed else None


def student(out: str, old: Row, name: str, tests: list[Row]) -> Row:
    about = old["submissions"][name]
    # Two students with the same files have the same runs, once for each.
    runs = list(
        {
            (r["test"], r["repetition"], r["attempt"]): r
            | {"submission": intake.name_now(name)}
            for r in old["runs"]
            if r["hash"] == about["hash"]
        }.values()
    )
    log, why = build_of(out, about)
    reasons = {
        "not run": why,
        "infrastructure": "the reference failed on this machine, too",
    }
    written = datetime.datetime.fromtimestamp(
        os.path.getmtime(os.path.join(out, "results.json")), datetime.timezone.utc
    )
    return {
        "name": intake.name_now(name),
        "student": name,
        "lab": old["lab"],
        "release": "09d3807",
        "path": about["path"],
        "hash": about["hash"],
        "parts": list(dict.fromkeys(t["part"] for t in tests)),
        "rejected": about["rejected"],
        "taken": about["taken"],
        "ignored": about["ignored"],
        "tests": tests,
        "outcomes": {
            title: {
                "word": word,
                "why": reasons.get(word, ""),
                "run": decided(runs, title),
            }
            for title, word in about["outcomes"].items()
        },
        "runs": runs,
        "build_log": log,
        "sandbox": old["sandbox"],
        "graded": written.isoformat(timespec="seconds"),
    }


def build_of(out: str, about: Row) -> tuple[str, str]:
    """Returns the compiler's output, and the reason if no test ran."""
    if about["rejected"] is not None:
        return "", about["rejected"]
    for path in sorted(
        glob.glob(
            os.path.join(glob.escape(out), "runs", f"build-{about['hash']}-*.json")
        )
    ):
        with open(path, encoding="utf-8") as file:
            row = json.load(file)
        if not row["built"]:
            return row["log"], "it does not compile"
    return "", "it does not compile"


def names_in_runs(out: str) -> set[str]:
    """Returns all students with a recorded run. The first release kept only
    the last invocation's results, but everyone's overrides."""
    found = set()
    folder = os.path.join(glob.escape(out), "runs")
    for path in glob.glob(os.path.join(folder, "??", "*.json")):
        with open(path, encoding="utf-8") as file:
            found.add(json.load(file).get("submission", ""))
    return found
