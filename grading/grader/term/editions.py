"""Records what a term has handed out, and rebuilds it for grading.

    TERM/record/course-SUM.tar.gz   the course's sources at that time
                labNAME.json        the assignment's editions; the last counts

An edition is those sources, the instructor's tests, and each test's points.
It depends neither on git nor on the release that is installed now.
"""
import dataclasses
import functools
import hashlib
import io
import json
import os
import re
import subprocess
import tarfile
import tempfile
from collections.abc import Mapping
from pathlib import Path

from grading.grader.base import disk_space
from grading.grader.base.errors import Fatal, Rejected
from grading.grader.formats import spreadsheet
from grading.grader.formats.file_tree import File
from grading.grader.formats.term_settings import Assignment, Term, nearest
from grading.grader.intake.lab_releases import OF_TERM, TOP, Lab, Releases, word_in
from grading.grader.judging import runs, scheduler, trees
from grading.grader.term import scheme
from grading.support import record, suites, workbench
from handout import owned
from handout.labs import OPEN

KINDS = ("tests", "hidden")  # directories of a term


def digest(*values: object) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()[:12]


@dataclasses.dataclass
class Edition:
    name: str  # of the assignment
    course: str  # the checksum of the course's sources
    files: dict[str, str]  # the instructor's, by their paths in the term
    safety_cap: float | None = None
    parts: list[str] = dataclasses.field(default_factory=list)
    tests: list[scheme.Row] = dataclasses.field(default_factory=list)
    points: dict[str, int] = dataclasses.field(default_factory=dict)
    told: str = ""  # the dates and rules announced in the assignment
    date: str = dataclasses.field(default_factory=record.now, compare=False)

    @property
    def release(self) -> str:
        """A checksum of everything that stored results depend on."""
        return OF_TERM + digest(self.course, self.files, self.points, self.safety_cap)

    @property
    def graded(self) -> list[scheme.Row]:
        """The tests that have points in this term, with those points."""
        return [
            {**test, "points": self.points[test["title"]]}
            for test in self.tests
            if self.points[test["title"]] > 0
        ]


class TermLab(Lab):
    """Versions each test program, so a change reruns only its own tests."""

    @functools.cached_property
    def _versions(self) -> dict[str, str]:
        sources = self.tested_by()
        included = {
            name.decode()
            for path in sources
            for name in re.findall(
                rb'#\s*include\s*"(?:.*/)?(\w+_test\.c)"', self.read(path)
            )
        }
        shared = record.checksum(
            [
                p
                for p in sources
                if not p.endswith("_test.c") or os.path.basename(p) in included
            ],
            self.root,
        )
        return {
            suites.program_of(path): shared + record.checksum([path], self.root)
            for path in self.tests
        }

    def version_for(self, program: str) -> str:
        return self._versions[program]


class Pinned(Releases):
    """Grades all submissions with one edition, whatever a MANIFEST says."""

    def __init__(self, lab: Lab) -> None:
        self.here = lab

    def choose(
        self, manifest: str | None, files: Mapping[str, File]
    ) -> tuple[Lab, str]:
        if (
            manifest
            and word_in(manifest, "lab") == self.here.number
            and (word_in(manifest, "log") or "") != self.here.form
        ):
            raise Rejected("it solves an assignment other than " + self.here.name)
        return self.here, ""


# --- the record --------------------------------------------------------------


def history(term: Term, name: str) -> list[Edition]:
    path = term.top / f"record/lab{name}.json"
    try:
        return [Edition(**each) for each in json.loads(path.read_bytes())]
    except FileNotFoundError:
        return []
    except (ValueError, TypeError):
        raise Fatal(f"{path} is damaged: restore it from a backup") from None


def archive_of(term: Term, course: str) -> Path:
    return term.top / f"record/course-{course}.tar.gz"


def save(term: Term, edition: Edition) -> None:
    archive = archive_of(term, edition.course)
    if not archive.exists():
        root, packed = sources(term, edition.course), io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz", compresslevel=6) as tar:
            for path in record.sources(root):
                tar.add(f"{root}/{path}", path)
        trees.write_whole(str(archive), packed.getvalue(), 0o660)
    known = history(term, edition.name)
    if [edition] != known[-1:]:
        trees.write_whole(
            f"{term.top}/record/lab{edition.name}.json",
            json.dumps([vars(each) for each in (*known, edition)], indent=1).encode(),
            0o660,
        )


def own_files(term: Term, name: str) -> dict[str, str]:
    """Reads the instructor's tests for a lab; refuses a misplaced file."""
    found = {}
    for path in sorted(
        p for kind in KINDS for p in (term.top / kind).rglob("[!.]*.[ch]")
    ):
        kind, *between, file = path.relative_to(term.top).parts
        if "/".join(between) not in term.labs:
            raise Fatal(
                f"{path} belongs in {kind}/LAB/, for a lab of "
                f"{term.path}" + nearest("/".join(between), term.labs)
            )
        text, _ = spreadsheet.decode(str(path), path.read_bytes())
        if not re.fullmatch(
            r"\w+_test\.c" if re.search(r"\bint\s+main\b", text) else r"\w+\.[ch]",
            file,
            re.ASCII,
        ):
            raise Fatal(
                f"{path}: a file name may contain only letters, "
                "digits and _; a test program's must end in _test.c"
            )
        if between == [name]:
            found[f"{kind}/{name}/{file}"] = text
    return found


def current(term: Term, lab: Assignment) -> Edition:
    """Returns the latest edition; raises Fatal if tests or points changed."""
    known = history(term, lab.name)
    if not known:
        raise Fatal(
            f"lab {lab.name} was not handed out in this term: run "
            f"grading/grade term handout {lab.name}"
        )
    last, files = known[-1], own_files(term, lab.name)
    changed = sorted({path for path, _ in files.items() ^ last.files.items()})
    if changed or (last.points, last.safety_cap) != (
        scheme.points(term, lab, last.tests, last.parts),
        lab.safety_cap,
    ):
        raise Fatal(
            f"{', '.join(changed) or term.path}: the tests or points "
            f"of lab {lab.name} have changed since it was handed out: "
            f"undo that, or run grading/grade term correct {lab.name}"
        )
    return last


# --- trees -------------------------------------------------------------------


def cache(term: Term) -> str:
    return trees.place_for_trees(f"{term.top}/grades")


def installed() -> str:
    return str(record.checksum(record.sources(TOP), TOP))


def sources(term: Term, course: str) -> str:
    """Returns a directory with the course's sources for this checksum."""
    archive = archive_of(term, course)

    def make(target: str) -> None:
        if archive.exists():
            subprocess.run(
                ["tar", "-xozf", archive, "-C", target],
                capture_output=True,
                check=False,
            )
        else:
            workbench.copy(TOP, target, record.sources(TOP))
        if record.checksum(record.sources(target), target) != course:
            disk_space.expect(target)
            raise Fatal(f"{archive} is missing or damaged: restore it from a " "backup")

    return workbench.kept(cache(term), f"sources-{course}", make)


def unchanged(term: Term, edition: Edition) -> Lab:
    number, _, form = edition.name.partition("-")
    return Lab(number, sources(term, edition.course), form=form)


def test_files(lab: Lab) -> dict[str, str]:
    """Maps the names of the course's test files and helpers to paths."""
    directories = {os.path.dirname(path) for path in lab.tests}
    helpers = [
        p
        for p in lab.sources
        if os.path.dirname(p) in directories
        and p.endswith((".c", ".h"))
        and not p.endswith("_test.c")
    ]
    return {os.path.basename(p): p for p in helpers + lab.worlds + lab.tests}


def placed(lab: Lab, edition: Edition, *kinds: str) -> dict[str, bytes]:
    """Returns the instructor's files, by their paths in the course."""
    found, given = {}, test_files(lab)
    for path, text in edition.files.items():
        kind, _, name = path.split("/")
        if kind == "hidden" and (
            name in given or f"tests/{lab.name}/{name}" in edition.files
        ):
            raise Fatal(f"{path}: students get a file of this name: rename it")
        below = "" if lab.form == OPEN else lab.form
        to = given.get(name) or os.path.normpath(f"{lab.folder}/{below}/tests/{name}")
        if owned.matches(to, lab.reserved):
            raise Fatal(
                f"{path}: another assignment of the lab reserves this "
                "name: rename it"
            )
        if kind in kinds:
            found[to] = text.encode()
    return found


def lab_of(term: Term, edition: Edition) -> TermLab:
    def make(target: str) -> None:
        workbench.copy(plain.root, target)
        workbench.lay(placed(plain, edition, *KINDS), target)

    plain = unchanged(term, edition)
    root = workbench.kept(
        cache(term), f"edition-{digest(edition.course, edition.files)}", make
    )
    lab = TermLab(plain.number, root, edition.release, plain.form)
    lab.points, lab.safety_cap = edition.points, edition.safety_cap
    lab.hidden = frozenset(t["title"] for t in edition.tests if t["hidden"])
    lab.hidden_files = tuple(placed(plain, edition, "hidden"))
    return lab


def built(term: Term, edition: Edition) -> trees.Course:
    return trees.Course(lab_of(term, edition), cache(term), scheduler.PROCESSORS)


# --- a new edition -----------------------------------------------------------


def programs(term: Term, edition: Edition, *kinds: str) -> set[str]:
    return {
        suites.program_of(path)
        for path in placed(unchanged(term, edition), edition, *kinds)
        if path.endswith("_test.c")
    }


def list_tests(term: Term, edition: Edition) -> None:
    course = built(term, edition)
    edition.parts = course.lab.parts
    hidden, titles = programs(term, edition, "hidden"), set()
    for test in runs.list_all(course.reference, course.tests):
        where = f'{os.path.basename(test.program)}.c: "{test.title}"'
        if test.part in edition.parts:
            if test.title in titles:
                raise Fatal(f"{where}: another test has this suite and name")
            titles.add(test.title)
            test.hidden |= test.program in hidden
            edition.tests.append(vars(test))
        elif test.points and test.part not in course.lab.others:
            raise Fatal(
                f'{where}: there is no part "{test.part}"'
                + nearest(test.part, edition.parts)
            )


def draft(term: Term, lab: Assignment, upgrade: bool = False) -> Edition:
    """Returns the edition that the term's files describe now. It keeps the
    previous edition's course sources, unless `upgrade`."""
    last = history(term, lab.name)[-1:]
    new = Edition(
        lab.name,
        last[0].course if last and not upgrade else installed(),
        own_files(term, lab.name),
        lab.safety_cap,
    )
    if last and (last[0].course, last[0].files) == (new.course, new.files):
        new.parts, new.tests = last[0].parts, last[0].tests
    else:
        list_tests(term, new)
    new.points = scheme.points(term, lab, new.tests, new.parts)
    return new


def check_visible(course: trees.Course, visible: set[str]) -> None:
    """Checks that the visible tests build without the hidden helpers."""
    hidden = course.lab.hidden_files
    if all(path.endswith(("_test.c", ".h")) for path in hidden):
        return
    with tempfile.TemporaryDirectory() as scratch:
        workbench.copy(course.reference, f"{scratch}/tree")
        for program in visible:  # or make would not link it again
            os.remove(f"{scratch}/tree/{program}")
        if not suites.make(
            [course.program, *visible, "WERROR=", f"ABSENT={' '.join(hidden)}"],
            f"{scratch}/log",
            course.jobs,
            f"{scratch}/tree",
        ):
            disk_space.expect(scratch)
            raise Fatal(
                "a test that students get needs a file in hidden/: "
                "move it to "
                "tests/\n" + suites.tail(f"{scratch}/log", 10)
            )


def try_on_reference(term: Term, edition: Edition) -> None:
    """Runs the reference on each test that the instructor's files can affect:
    a faulty test would cost every student points."""
    plain, lab = unchanged(term, edition), lab_of(term, edition)
    given = TermLab(plain.number, plain.root, form=plain.form)
    same = {
        program
        for program in map(suites.program_of, given.tests)
        if given.version_for(program) == lab.version_for(program)
    }
    tests = {
        t["title"]: t["program"] for t in edition.graded if t["program"] not in same
    }
    if not tests:
        return
    course = built(term, edition)
    reference = course.reference
    check_visible(course, {*tests.values()} - programs(term, edition, "hidden"))
    print("running your tests on the reference solution", flush=True)
    with tempfile.TemporaryDirectory() as scratch:
        subprocess.run(
            suites.dying_with_us(
                [
                    suites.RUN_TESTS,
                    "-j",
                    "5",
                    "-o",
                    f"{scratch}/rows",
                    *set(tests.values()),
                ]
            ),
            cwd=reference,
            env=suites.environment(),
            check=False,
            stdin=subprocess.DEVNULL,
            capture_output=True,
        )
        disk_space.expect(scratch)
        rows = list(record.rows(f"{scratch}/rows"))
    for title, program in tests.items():
        for row in [r for r in rows if f"{r['suite']}: {r['name']}" == title] or [
            {"verdict": "it did not run", "message": ""}
        ]:
            if row["verdict"] != "pass":
                raise Fatal(
                    f"{os.path.basename(program)}.c: the reference "
                    f'solution fails "{title}": '
                    f"{row['message'] or row['verdict']}"
                )
