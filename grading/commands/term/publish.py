"""Builds a term's files for students: handouts and autograders.

Each is made by the course's usual tool, in a copy of the course with the
term's visible tests, points and dates. Hidden tests are never in that copy.
"""
import contextlib
import os
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import NamedTuple

from grading.commands.term import editions, own_files, own_page, scheme, weights
from grading.commands.term.editions import Edition
from grading.formats import datetimes
from grading.gradebook.exports.github import escape_markdown
from grading.gradebook.scoring.points import format_number as rounded
from grading.gradebook.settings.term_settings import Deadline, Term
from grading.support import disk_space, record, shares, suites, workbench
from grading.support.errors import Fatal
from grading.support.storage import write_whole
from handout import texts, tree

TERM_DEF = "grading/harness/check/term.def"
WEIGHT = "weight among the labs"  # a column's title


def parts_of(deadline: Deadline, edition: Edition) -> list[str]:
    """Lists the deadline's parts that have a test with points."""
    parts = deadline.parts if deadline.parts else edition.parts
    graded = {test["part"] for test in edition.graded}
    return [part for part in parts if part in graded]


def worth(deadline: Deadline, edition: Edition) -> str:
    """Formats a deadline's maximum points, as "43 (tests 30, hidden tests 3, style
    10)"."""
    parts = parts_of(deadline, edition)
    tests = [test for test in edition.graded if test["part"] in parts]
    hidden = texts.hidden_points(tests)
    visible = shares.total(test["points"] for test in tests if not test["hidden"])
    items = [
        ("tests", visible),
        ("hidden tests", hidden),
        *deadline.manual_maximums.items(),
    ]
    total = sum(points for _, points in items)
    details = [f"{name} {points:g}" for name, points in items if points]
    if len(details) > 1:
        return f"{total:g} ({', '.join(details)})"
    return f"{total:g}"


def table_of_deadlines(term: Term, edition: Edition) -> list[str]:
    """Returns the lines of a Markdown table of the lab's deadlines. In a term of format
    1, the column of weights is omitted if the lab was handed out without it."""
    rows = [["hand in", "parts", "due", "points", WEIGHT]]
    rows += [
        [
            f"lab {deadline.name}",
            ", ".join(parts_of(deadline, edition)),
            datetimes.said(deadline.due),
            escape_markdown(worth(deadline, edition)),
            rounded(weights.of_deadline(deadline, edition)),
        ]
        for deadline in term.deadlines_of(term.labs[edition.name])
    ]
    last = editions.latest(term, edition.name)
    if term.format == 1 and last and last.told and WEIGHT not in last.told:
        rows = [row[:-1] for row in rows]
    head, *lines = (f"| {' | '.join(row)} |" for row in rows)
    return [head, "|---" * len(rows[0]) + "|", *lines]


def announcement(term: Term, edition: Edition) -> str:
    """Returns the term's dates and rules, in Markdown."""
    rules = term.late_rules.describe()
    if edition.safety_cap is not None:
        rules.append(
            "If a safety test finds a violation, its part gets at "
            f"most {edition.safety_cap:g} % of its maximum."
        )
    return "\n".join(
        [
            f"Course: {escape_markdown(term.name)}",
            "",
            *table_of_deadlines(term, edition),
            "",
            " ".join(rules),
        ]
    )


def assignment(term: Term, edition: Edition) -> dict[str, bytes]:
    """Returns {path: text} for the assignment and its page of tests, with the
    term's rules and points."""
    lab = editions.unchanged(term, edition)
    path = os.path.normpath(f"{lab.folder}/{lab.form}/{tree.ASSIGNMENT}")
    rows = [
        {
            **test,
            "name": escape_markdown(test["name"]),
            "points": edition.points[test["title"]],
            "wrong_answer_cap": edition.wrong_answer_cap,
        }
        for test in edition.tests
        if edition.points[test["title"]] != scheme.DROPPED
    ]
    graded = {test["part"] for test in edition.graded}
    parts = [part for part in edition.parts if part in graded]
    text = tree.whole_text(path, lab.read)
    has_table = lab.features.seeds_table
    text = texts.replace(text, {"points": texts.points(rows, parts, text, has_table)})
    title, _, rest = text.partition("\n")
    return {
        path: f"{title}\n\n{edition.told}\n{rest}".encode(),
        tree.tests_path(path): texts.tests_page(rows, parts, text, has_table).encode(),
    }


def c_string(text: str) -> str:
    """Returns a C string literal, with octal escapes for special bytes."""
    escaped = ""
    for byte in text.encode():
        is_plain = 32 <= byte < 127 and byte not in b'"\\?'
        escaped += chr(byte) if is_plain else f"\\{byte:03o}"
    return f'"{escaped}"'


def term_def_line(suite: str, name: str, points: float | str) -> str:
    """Formats a line of term.def."""
    return f"{{{c_string(suite)}, {c_string(name)}, {points}}},"


def entries_of_test(test: scheme.Row, points: float, parts: Sequence[str]) -> list[str]:
    """Returns the lines of term.def that give a test the term's points."""
    suite, name = test["suite"], test["name"]
    if points == scheme.DROPPED or test["part"] not in parts:
        return [
            term_def_line(suite, name, "DROPPED"),
            term_def_line(f"{suite} sim", name, "DROPPED"),
        ]
    # A test's default points may be a share that depends on which tests are dropped.
    # So term.def also states the points that the term has not changed.
    if points or test["points"]:
        return [term_def_line(suite, name, points)]
    return []


def further_points(term: Term, edition: Edition) -> str:
    """Describes the points that `make test` cannot give, as "10 for style"."""
    items: list[tuple[str, float]] = [
        ("hidden tests", texts.hidden_points(edition.graded))
    ]
    for deadline in term.deadlines_of(term.labs[edition.name]):
        items += deadline.manual_maximums.items()
    return ", ".join(f"{points:g} for {name}" for name, points in items if points)


def term_def(term: Term, edition: Edition, parts: Sequence[str]) -> bytes:
    """Generates term.def for `make test`, dropping tests outside `parts`."""
    kept = {
        test["part"]
        for test in edition.tests
        if test["part"] in parts and edition.points[test["title"]] != scheme.DROPPED
    }
    # Whole parts are dropped by name, since `edition.tests` lacks their scenarios.
    lines = [
        term_def_line("", part, "DROPPED") for part in edition.parts if part not in kept
    ]
    for test in edition.tests:
        if not test["hidden"]:
            lines += entries_of_test(test, edition.points[test["title"]], parts)
    cap = edition.wrong_answer_cap
    lines.append(
        f"#define TERM_WRONG_ANSWER_CAP {editions.NO_CAP if cap is None else cap}"
    )
    notes = []
    if further := further_points(term, edition):
        notes.append(f"more points: {further}")
    if edition.safety_cap is not None:
        notes.append(f"a safety violation caps its part at {edition.safety_cap:g} %")
    if notes:
        lines.append(f"#define TERM_NOTE {c_string('; '.join(notes))}")
    return "".join(f"{line}\n" for line in lines).encode()


@contextlib.contextmanager
def run_in_copy(
    root: str, files: dict[str, bytes], command: list[str], **settings: str
) -> Iterator[Path]:
    """Runs a Python tool in a temporary copy of the course at `root`, and yields the
    copy's build directory.

    `files` are written into the copy first, and `settings` are environment variables.
    Raises Fatal if the tool fails.
    """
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


def build_product(
    term: Term,
    edition: Edition,
    parts: Sequence[str],
    command: list[str],
    product: str,
    **settings: str,
) -> bytes:
    """Runs `command` on the course as students get it, with only `parts` graded.
    Returns the contents of `product`, a path below build/."""
    lab = editions.unchanged(term, edition)
    files = {
        **editions.placed(lab, edition, "tests"),
        **assignment(term, edition),
        TERM_DEF: lab.read(TERM_DEF) + term_def(term, edition, parts),
        "grading/release": edition.release.encode(),
    }
    with run_in_copy(
        lab.root,
        files,
        command,
        LAB=lab.name,
        EARLIER=term.labs[lab.name].earlier,
        TERM_VERSION=editions.version_of(term, edition),
        **settings,
    ) as build:
        return (build / product).read_bytes()


def handout(term: Term, edition: Edition, number: int) -> bytes:
    """Builds a handout, and returns the archive's bytes. `number` is the edition's
    number, by which `make update` refuses to go back to an earlier handout."""
    return build_product(
        term,
        edition,
        edition.parts,
        ["handout/cut"],
        f"handout/lab{edition.name}.tar.gz",
        TERM_EDITION=str(number),
    )


def handout_path(term: Term, edition: Edition) -> Path:
    return term.directory / f"handouts/lab{edition.name}.tar.gz"


def autograder(deadline: Deadline, edition: Edition) -> bytes:
    """Builds a deadline's autograder for Gradescope, and returns the zip's bytes."""
    return build_product(
        deadline.term,
        edition,
        parts_of(deadline, edition),
        ["-m", "grading.grader.gradescope.build_zip"],
        f"gradescope/lab{edition.name}.zip",
    )


# --- what is out of date -----------------------------------------------------


class Product(NamedTuple):
    """A file or directory that a term publishes."""

    path: Path
    checksum: str  # of its current inputs


def home_page_inputs(term: Term) -> list[object]:
    """Returns the values that the site's home page depends on."""
    dates = [
        (deadline.name, str(deadline.due), deadline.parts, deadline.lab.drop)
        for deadline in term.deadlines
    ]
    archives = sorted(path.name for path in term.directory.glob("handouts/lab*.tar.gz"))
    handouts = record.checksum(archives, f"{term.directory}/handouts")
    inputs: list[object] = [
        term.name,
        str(term.start),
        term.weeks,
        term.late_rules.describe(),
        dates,
        handouts,
    ]
    if (term.directory / own_page.FILE).is_file():
        inputs.append(record.checksum([own_page.FILE], str(term.directory)))
    if attachments := own_files.paths(term.directory):
        inputs.append(record.checksum(attachments, str(term.directory)))
    return inputs


def products(term: Term) -> dict[str, Product]:
    """Maps each publishing command (the words after `term`) to its product."""
    inputs = {}  # by lab
    for name in term.labs:
        edition = editions.latest(term, name)
        if edition is not None:
            inputs[name] = [edition.release, announcement(term, edition)]
    site_checksum = editions.digest(inputs, home_page_inputs(term))
    by_command = {"site": Product(term.directory / "site", site_checksum)}
    for deadline in term.deadlines:
        by_command[f"gradescope {deadline.name}"] = Product(
            term.directory / f"handouts/gradescope-lab{deadline.name}.zip",
            editions.digest(inputs.get(deadline.lab.name)),
        )
    return by_command


def note(term: Term, words: str) -> None:
    """Records the checksum of the inputs from which the command `term WORDS` has just
    made its product."""
    checksum = products(term)[words].checksum
    write_whole(f"{term.directory}/record/published/{words}", checksum.encode())


def stale(term: Term) -> list[tuple[Path, str]]:
    """Returns each outdated product with the command that makes it. A product without a
    recorded checksum, which an earlier release made, counts as outdated."""
    published = {
        path.name: path.read_text("ascii", "replace")
        for path in term.directory.glob("record/published/*")
    }
    return [
        (product.path, words)
        for words, product in products(term).items()
        if product.path.exists() and published.get(words) != product.checksum
    ]
