"""Builds a term's files for students: handouts, autograders and the site.

Each is made by the course's usual tool, in a copy of the course with the
term's visible tests, points and dates. Hidden tests are never in that copy.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path

from grading.grader.base import disk_space
from grading.grader.base.errors import Fatal
from grading.grader.exports.github import cell
from grading.grader.formats import datetimes
from grading.grader.formats.term_settings import Deadline, Term
from grading.grader.judging.trees import write_whole
from grading.grader.term import editions, scheme
from grading.grader.term.editions import Edition
from grading.support import suites, workbench
from handout import texts, tree

CHANGES = "grading/harness/check/term.def"


def parts_of(deadline: Deadline, edition: Edition) -> list[str]:
    graded = {test["part"] for test in edition.graded}
    return [part for part in deadline.parts or edition.parts if part in graded]


def worth(deadline: Deadline, edition: Edition) -> str:
    """Formats the maximum, as "43 (tests 30, hidden tests 3, style 10)"."""
    tests = [t for t in edition.graded if t["part"] in parts_of(deadline, edition)]
    hidden = texts.hidden_points(tests)
    items = [
        (name, most)
        for name, most in (
            ("tests", sum(t["points"] for t in tests) - hidden),
            ("hidden tests", hidden),
            *deadline.manual.items(),
        )
        if most
    ]
    each = ", ".join(f"{name} {most:g}" for name, most in items)
    return f"{sum(most for _, most in items):g}" + f" ({each})" * (len(items) > 1)


def announcement(term: Term, edition: Edition) -> str:
    """Returns the term's dates and rules, in Markdown."""
    rows = [
        f"| lab {each.name} | {', '.join(parts_of(each, edition))} | "
        f"{datetimes.said(each.due)} | {cell(worth(each, edition))} |"
        for each in term.deadlines_of(term.labs[edition.name])
    ]
    rules = term.late.sentences()
    if edition.safety_cap is not None:
        rules.append(
            "If a safety test finds a violation, its part gets at "
            f"most {edition.safety_cap:g} % of its maximum."
        )
    return "\n".join(
        [
            f"Course: {cell(term.name)}",
            "",
            "| hand in | parts | due | points |",
            "|---|---|---|---|",
            *rows,
            "",
            " ".join(rules),
        ]
    )


def assignment(term: Term, edition: Edition) -> dict[str, bytes]:
    """Returns {path: text} for the assignment, with the term's rules."""
    lab = editions.unchanged(term, edition)
    path = os.path.normpath(f"{lab.folder}/{lab.form}/{tree.ASSIGNMENT}")
    rows = [{**test, "name": cell(test["name"])} for test in edition.graded]
    table = texts.points(
        rows,
        [part for part in edition.parts if any(row["part"] == part for row in rows)],
    )
    title, _, rest = texts.replace(
        lab.read(path).decode(), {"points": table}
    ).partition("\n")
    return {path: f"{title}\n\n{edition.told}\n{rest}".encode()}


def c_string(text: str) -> str:
    return (
        '"'
        + "".join(
            chr(byte) if 32 <= byte < 127 and byte not in b'"\\?' else f"\\{byte:03o}"
            for byte in text.encode()
        )
        + '"'
    )


def changes(term: Term, edition: Edition, parts: Sequence[str]) -> bytes:
    """Generates term.def for `make test`, dropping tests outside `parts`."""
    kept = {
        test["part"]
        for test in edition.tests
        if test["part"] in parts and edition.points[test["title"]] != scheme.DROPPED
    }
    # Drops whole parts by name: their small worlds are not in `edition.tests`.
    lines = [
        f'{{"", {c_string(part)}, DROPPED}},'
        for part in edition.parts
        if part not in kept
    ]
    for test in (t for t in edition.tests if not t["hidden"]):
        name, points = c_string(test["name"]), edition.points[test["title"]]
        if points == scheme.DROPPED or test["part"] not in parts:
            lines += [
                f"{{{c_string(test['suite'] + twin)}, {name}, DROPPED}},"
                for twin in ("", " sim")
            ]
        elif points != test["points"]:
            lines.append(f"{{{c_string(test['suite'])}, {name}, {points}}},")
    more = ", ".join(
        f"{most:g} for {name}"
        for name, most in (
            ("hidden tests", texts.hidden_points(edition.graded)),
            *(
                item
                for each in term.deadlines_of(term.labs[edition.name])
                for item in each.manual.items()
            ),
        )
        if most
    )
    if more:
        lines.append(f"#define TERM_NOTE {c_string('more points: ' + more)}")
    return "".join(f"{line}\n" for line in lines).encode()


@contextlib.contextmanager
def made(
    root: str, files: dict[str, bytes], command: list[str], **settings: str
) -> Iterator[Path]:
    """Runs a Python tool in a changed copy of the course; yields build/."""
    with tempfile.TemporaryDirectory(prefix="term-") as scratch:
        work = f"{scratch}/course"
        workbench.copy(root, work)
        workbench.lay(files, work)
        run = subprocess.run(
            suites.dying_with_us([sys.executable, "-B", *command]),
            cwd=work,
            env=suites.environment(LOG="", **settings),
            capture_output=True,
            text=True,
            errors="replace",
            check=False,
        )
        if run.returncode != 0:
            disk_space.expect(scratch)
            raise Fatal(run.stderr.strip())
        print(run.stderr, end="", file=sys.stderr)
        yield Path(work, "build")


def cut(
    term: Term,
    edition: Edition,
    parts: Sequence[str],
    command: list[str],
    product: str,
    **settings: str,
) -> bytes:
    lab = editions.unchanged(term, edition)
    files = {
        **editions.placed(lab, edition, "tests"),
        **assignment(term, edition),
        CHANGES: lab.read(CHANGES) + changes(term, edition, parts),
        "grading/release": edition.release.encode(),
    }
    with made(
        lab.root,
        files,
        command,
        LAB=lab.name,
        EARLIER=term.labs[lab.name].earlier,
        **settings,
    ) as build:
        return (build / product).read_bytes()


def handout(term: Term, edition: Edition, number: int) -> bytes:
    """number: the edition's number; `make update` refuses a lower one."""
    return cut(
        term,
        edition,
        edition.parts,
        ["handout/cut"],
        f"handout/lab{edition.name}.tar.gz",
        TERM_EDITION=str(number),
    )


def autograder(deadline: Deadline, edition: Edition) -> bytes:
    return cut(
        deadline.term,
        edition,
        parts_of(deadline, edition),
        ["-m", "grading.grader.gradescope.build_zip"],
        f"gradescope/lab{edition.name}.zip",
    )


def site(term: Term, handed_out: list[Edition]) -> Path:
    if not shutil.which("mkdocs", path=suites.environment()["PATH"]):
        raise Fatal(
            "the site needs the packages mkdocs, mkdocs-material, "
            "python3-markdown-it and python3-pygments"
        )
    files = {
        path: text
        for edition in handed_out
        for path, text in assignment(term, edition).items()
    }
    newest = max(handed_out, key=lambda edition: edition.date)
    with made(
        editions.sources(term, newest.course),
        files,
        ["-m", "handout.manual.website"],
        LAB=",".join(edition.name for edition in handed_out),
    ) as build:
        workbench.remove(f"{term.top}/site")
        workbench.copy(f"{build}/site/students", f"{term.top}/site")
    return term.top / "site/index.html"


# --- what is out of date -----------------------------------------------------


def products(term: Term) -> dict[str, tuple[Path, str]]:
    """Maps each publishing command (the words after `term`) to its output path
    and a checksum of its current inputs."""
    shown = {
        name: [last.release, announcement(term, last)]
        for name in term.labs
        for last in editions.history(term, name)[-1:]
    }
    return {
        "site": (term.top / "site", editions.digest(shown)),
        **{
            f"gradescope {each.name}": (
                term.top / f"handouts/gradescope-lab{each.name}.zip",
                editions.digest(shown.get(each.lab.name)),
            )
            for each in term.deadlines
        },
    }


def note(term: Term, words: str) -> None:
    write_whole(
        f"{term.top}/record/published/{words}", products(term)[words][1].encode()
    )


def stale(term: Term) -> list[tuple[Path, str]]:
    """Lists outdated products, including all from earlier releases."""
    notes = {
        path.name: path.read_text("ascii", "replace")
        for path in term.top.glob("record/published/*")
    }
    return [
        (path, words)
        for words, (path, now) in products(term).items()
        if path.exists() and notes.get(words) != now
    ]
