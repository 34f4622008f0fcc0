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
from collections.abc import Collection, Mapping
from pathlib import Path

from grading.commands.term import scheme
from grading.formats import spreadsheet
from grading.formats.file_tree import File
from grading.gradebook.settings.term_settings import (
    Assignment,
    Term,
    TomlTable,
    nearest_hint,
)
from grading.grader.intake.lab_releases import (
    OF_TERM,
    TOP,
    Choice,
    Lab,
    Releases,
    predates,
    word_in,
)
from grading.grader.judging import runs, scheduler, trees
from grading.results.results import UPGRADED
from grading.support import disk_space, record, storage, suites, version, workbench
from grading.support.errors import Fatal, Rejected
from handout import owned
from handout.labs import OPEN

KINDS = ("tests", "hidden")  # directories of a term
NO_CAP = 100  # percent


def digest(*values: object) -> str:
    return hashlib.sha256(json.dumps(values, sort_keys=True).encode()).hexdigest()[:12]


@dataclasses.dataclass
class Edition:
    """One version of a lab in a term: its sources, tests and points."""

    name: str  # of the assignment
    course: str  # the checksum of the course's sources
    files: dict[str, str]  # the text of the instructor's tests, by path in the term
    safety_cap: float | None = None  # percent of a part's maximum
    parts: list[str] = dataclasses.field(default_factory=list)
    # `tests` has the course's default points. `points` has the term's, by title.
    tests: list[scheme.Row] = dataclasses.field(default_factory=list)
    points: dict[str, float] = dataclasses.field(default_factory=dict)
    wrong_answer_cap: int | None = None  # None: handed out before there was one
    told: str = ""  # the dates and rules announced in the assignment
    # The version of the course's sources; empty in records from before version 6.0.
    version: str = dataclasses.field(default="", compare=False)
    date: str = dataclasses.field(default_factory=record.now, compare=False)

    @property
    def release(self) -> str:
        """A checksum of everything that stored results depend on."""
        facts = [self.course, self.files, self.points, self.safety_cap]
        if self.wrong_answer_cap is not None:
            facts.append(self.wrong_answer_cap)
        return OF_TERM + digest(*facts)

    @property
    def graded(self) -> list[scheme.Row]:
        """The tests that have points in this term, with those points."""
        return [
            {**test, "points": self.points[test["title"]]}
            for test in self.tests
            if self.points[test["title"]] > 0
        ]


class TermLab(Lab):
    """A lab in which each test program has its own version, so that a change to one
    program reruns only that program's tests."""

    @functools.cached_property
    def _versions(self) -> dict[str, str]:
        """Maps each test program to a checksum of its own file and the shared sources.
        A test file that another file includes counts as shared."""
        sources = self.tested_by()
        included = {
            name.decode()
            for path in sources
            for name in re.findall(
                rb'#\s*include\s*"(?:.*/)?(\w+_test\.c)"', self.read(path)
            )
        }
        shared_sources = [
            path
            for path in sources
            if not path.endswith("_test.c") or os.path.basename(path) in included
        ]
        shared = record.checksum(shared_sources, self.root)
        return {
            suites.program_of(path): shared + record.checksum([path], self.root)
            for path in self.tests
        }

    def version_for(self, program: str) -> str:
        return self._versions[program]


class Pinned(Releases):
    """Grades all submissions with one edition, whatever release a MANIFEST names.
    `replaced` is the result of replaced_releases()."""

    def __init__(self, lab: Lab, replaced: Collection[str] = ()) -> None:
        self.here, self.replaced = lab, replaced

    def choose(self, manifest: str | None, files: Mapping[str, File]) -> Choice:
        if manifest and word_in(manifest, "lab") == self.here.number:
            form = word_in(manifest, "log") or ""
            if form != self.here.form:
                raise Rejected(f"it solves an assignment other than {self.here.name}")
        if manifest:
            is_earlier = word_in(manifest, "release") in self.replaced
        else:
            is_earlier = bool(self.replaced) and predates(self.here, files)
        return Choice(self.here, substitute=UPGRADED if is_earlier else "")


# --- the record --------------------------------------------------------------


def history(term: Term, name: str) -> list[Edition]:
    """Returns the editions of a lab that were handed out, oldest first."""
    path = term.directory / f"record/lab{name}.json"
    try:
        return [Edition(**fields) for fields in json.loads(path.read_bytes())]
    except FileNotFoundError:
        return []
    except (ValueError, TypeError):
        raise Fatal(f"{path} is damaged: restore it from a backup") from None


def replaced_releases(term: Term, edition: Edition) -> set[str]:
    """Returns the releases that an upgrade has replaced: those of the lab's editions
    that have other course sources than `edition`."""
    known = history(term, edition.name)
    return {other.release for other in known if other.course != edition.course}


def latest(term: Term, name: str) -> Edition | None:
    """Returns the edition that was handed out last, if any."""
    known = history(term, name)
    return known[-1] if known else None


def archive_of(term: Term, course: str) -> Path:
    return term.directory / f"record/course-{course}.tar.gz"


def save(term: Term, edition: Edition) -> None:
    """Records an edition and archives its course sources, unless that is already
    done."""
    archive = archive_of(term, edition.course)
    if not archive.exists():
        root, packed = sources(term, edition.course), io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz", compresslevel=6) as tar:
            for path in record.sources(root):
                tar.add(f"{root}/{path}", path)
        storage.write_whole(str(archive), packed.getvalue(), 0o660)
    known = history(term, edition.name)
    if known and known[-1] == edition:
        return
    text = json.dumps([vars(entry) for entry in (*known, edition)], indent=1)
    storage.write_whole(
        f"{term.directory}/record/lab{edition.name}.json", text.encode(), 0o660
    )


def own_paths(top: Path) -> list[Path]:
    """Lists the instructor's C files in a term's directory."""
    return [path for kind in KINDS for path in (top / kind).rglob("[!.]*.[ch]")]


def check_file_name(path: Path, text: str) -> None:
    is_program = re.search(r"\bint\s+main\b", text)
    pattern = r"\w+_test\.c" if is_program else r"\w+\.[ch]"
    if not re.fullmatch(pattern, path.name, re.ASCII):
        raise Fatal(
            f"{path}: a file name may contain only letters, "
            "digits and _; a test program's must end in _test.c"
        )


def own_files(term: Term, name: str) -> dict[str, str]:
    """Returns the text of the instructor's tests for a lab, by path. Raises Fatal if a
    test file of any lab is misplaced or misnamed."""
    files = {}
    for path in sorted(own_paths(term.directory)):
        kind, *directories, file = path.relative_to(term.directory).parts
        lab_name = "/".join(directories)
        if lab_name not in term.labs:
            raise Fatal(
                f"{path} belongs in {kind}/LAB/, for a lab of {term.path}"
                + nearest_hint(lab_name, term.labs)
            )
        text, _ = spreadsheet.decode(str(path), path.read_bytes())
        check_file_name(path, text)
        if lab_name == name:
            files[f"{kind}/{name}/{file}"] = text
    return files


def current(term: Term, lab: Assignment) -> Edition:
    """Returns the latest edition; raises Fatal if tests or points changed."""
    last = latest(term, lab.name)
    if last is None:
        raise Fatal(
            f"lab {lab.name} was not handed out in this term: run "
            f"grading/grade term handout {lab.name}"
        )
    changed = changed_files(term, lab, last)
    if changed:
        raise Fatal(
            f"{', '.join(changed)}: the tests or points "
            f"of lab {lab.name} have changed since it was handed out: "
            f"undo that, or run grading/grade term correct {lab.name}"
        )
    return last


def changed_files(term: Term, lab: Assignment, edition: Edition) -> list[str]:
    """Returns the paths of the instructor's tests that differ from the edition's. If no
    test differs, returns the path of course.toml if its points or caps differ."""
    # The symmetric difference has the files that were added, removed or edited.
    differences = own_files(term, lab.name).items() ^ edition.files.items()
    if differences:
        return sorted({path for path, _ in differences})
    points = scheme.points(term, lab, edition.tests, edition.parts)
    if points != edition.points or lab.safety_cap != edition.safety_cap:
        return [str(term.path)]
    if wrong_answer_cap(term, lab, edition.tests) != edition.wrong_answer_cap:
        return [str(term.path)]
    return []


def wrong_answer_cap(
    term: Term, lab: Assignment, tests: list[scheme.Row]
) -> int | None:
    """Returns the term's cap, or else the course's. An assignment that was first
    handed out without a cap gets one only if the instructor sets it."""
    default: int | None = tests[0].get("wrong_answer_cap") if tests else None
    if lab.wrong_answer_cap is not None:
        if default is None:
            TomlTable(term.path, f"lab.{lab.name}", {}).refuse(
                "wrong_answer_cap",
                "the release that was handed out does not record wrong answers: "
                f"remove this, or run grading/grade term correct {lab.name} --upgrade",
            )
        return lab.wrong_answer_cap
    known = history(term, lab.name)
    if known and known[0].wrong_answer_cap is None:
        return None
    return default


# --- trees -------------------------------------------------------------------


def cache(term: Term) -> str:
    """Returns the directory that keeps the term's unpacked and built trees."""
    return trees.place_for_trees(f"{term.directory}/grades")


def installed() -> str:
    """Returns the checksum of the installed course's sources."""
    return str(record.checksum(record.sources(TOP), TOP))


def sources(term: Term, course: str) -> str:
    """Returns a directory with the course's sources for this checksum."""
    archive = archive_of(term, course)

    def make(target: str) -> None:
        complaint = ""
        if archive.exists():
            complaint = subprocess.run(
                ["tar", "-xozf", archive, "-C", target],
                capture_output=True,
                check=False,
            ).stderr.decode(errors="replace")
        else:
            workbench.copy(TOP, target, record.sources(TOP))
        if record.checksum(record.sources(target), target) != course:
            disk_space.expect(target)
            if complaint:
                first_line = complaint.strip().partition("\n")[0]
                raise Fatal(
                    f"{archive} cannot be unpacked ({first_line}); "
                    "if it is damaged, restore it from a backup"
                )
            raise Fatal(f"{archive} is missing or damaged: restore it from a backup")

    return workbench.kept(cache(term), f"sources-{course}", make)


def version_of(term: Term, edition: Edition) -> str:
    """Returns the version of the course that an edition was made from."""
    if edition.version:
        return edition.version
    root = sources(term, edition.course)
    return version.of(root, record.packed_release(root))


def unchanged(term: Term, edition: Edition) -> Lab:
    """Returns the edition's lab without the instructor's files."""
    number, _, form = edition.name.partition("-")
    return Lab(number, sources(term, edition.course), form=form)


def test_files(lab: Lab) -> dict[str, str]:
    """Maps the names of the course's test files and helpers to paths."""
    directories = {os.path.dirname(path) for path in lab.tests}
    helpers = [
        path
        for path in lab.sources
        if os.path.dirname(path) in directories
        and path.endswith((".c", ".h"))
        and not path.endswith("_test.c")
    ]
    return {os.path.basename(path): path for path in helpers + lab.worlds + lab.tests}


def placed(lab: Lab, edition: Edition, *kinds: str) -> dict[str, bytes]:
    """Returns the instructor's files from the directories `kinds`, by their paths in
    the course's tree. Raises Fatal if a file's name is already taken."""
    course_files = test_files(lab)
    form_directory = "" if lab.form == OPEN else lab.form
    directory = os.path.normpath(f"{lab.folder}/{form_directory}/tests")
    files = {}
    for path, text in edition.files.items():
        kind, _, name = path.split("/")
        students_get_it = (
            name in course_files or f"tests/{lab.name}/{name}" in edition.files
        )
        if kind == "hidden" and students_get_it:
            raise Fatal(f"{path}: students get a file of this name: rename it")
        target = course_files.get(name, f"{directory}/{name}")
        if owned.matches(target, lab.reserved):
            raise Fatal(
                f"{path}: another assignment of the lab reserves this name: rename it"
            )
        if kind in kinds:
            files[target] = text.encode()
    return files


def lab_of(term: Term, edition: Edition) -> TermLab:
    """Returns the lab with the instructor's files and the term's points."""
    plain = unchanged(term, edition)

    def make(target: str) -> None:
        workbench.copy(plain.root, target)
        workbench.lay(placed(plain, edition, *KINDS), target)

    root = workbench.kept(
        cache(term), f"edition-{digest(edition.course, edition.files)}", make
    )
    lab = TermLab(plain.number, root, edition.release, plain.form)
    lab.course_version = version_of(term, edition)
    lab.points, lab.safety_cap = edition.points, edition.safety_cap
    cap = edition.wrong_answer_cap
    lab.wrong_answer_cap = NO_CAP if cap is None else cap
    lab.hidden = frozenset(test["title"] for test in edition.tests if test["hidden"])
    lab.hidden_files = tuple(placed(plain, edition, "hidden"))
    return lab


def built(term: Term, edition: Edition) -> trees.Course:
    return trees.Course(lab_of(term, edition), cache(term), scheduler.PROCESSORS)


# --- a new edition -----------------------------------------------------------


def programs(term: Term, edition: Edition, *kinds: str) -> set[str]:
    """Returns the test programs that the instructor has in the directories `kinds`."""
    return {
        suites.program_of(path)
        for path in placed(unchanged(term, edition), edition, *kinds)
        if path.endswith("_test.c")
    }


def list_tests(term: Term, edition: Edition) -> None:
    """Builds the edition, and fills in its parts and tests."""
    course = built(term, edition)
    edition.parts = course.lab.parts
    known_parts = {*edition.parts, *course.lab.others}
    hidden = programs(term, edition, "hidden")
    titles = set()
    for test in runs.list_all(course.reference, course.tests):
        where = f'{os.path.basename(test.program)}.c: "{test.title}"'
        if test.points and test.part not in known_parts:
            raise Fatal(
                f'{where}: there is no part "{test.part}"'
                + nearest_hint(test.part, edition.parts)
            )
        if test.part not in edition.parts:
            continue
        if test.title in titles:
            raise Fatal(f"{where}: another test has this suite and name")
        titles.add(test.title)
        test.hidden |= test.program in hidden
        edition.tests.append(vars(test))


def draft(term: Term, lab: Assignment, upgrade: bool = False) -> Edition:
    """Returns the edition that the term's files describe now. It keeps the previous
    edition's course sources, unless `upgrade` is set."""
    last = latest(term, lab.name)
    course = installed() if last is None or upgrade else last.course
    edition = Edition(lab.name, course, own_files(term, lab.name), lab.safety_cap)
    same_course = last if last is not None and last.course == course else None
    edition.version = same_course.version if same_course else version.current()
    if same_course and same_course.files == edition.files:
        edition.parts, edition.tests = same_course.parts, same_course.tests
    else:
        list_tests(term, edition)
    edition.points = scheme.points(term, lab, edition.tests, edition.parts)
    edition.wrong_answer_cap = wrong_answer_cap(term, lab, edition.tests)
    return edition


def check_visible(course: trees.Course, visible: set[str]) -> None:
    """Checks that the visible tests build without the hidden helpers."""
    hidden = course.lab.hidden_files
    if all(path.endswith(("_test.c", ".h")) for path in hidden):
        return
    with tempfile.TemporaryDirectory() as scratch:
        workbench.copy(course.reference, f"{scratch}/tree")
        for program in visible:  # or make would not link it again
            os.remove(f"{scratch}/tree/{program}")
        words = [course.program, *visible, "WERROR=", f"ABSENT={' '.join(hidden)}"]
        if not suites.make(words, f"{scratch}/log", course.jobs, f"{scratch}/tree"):
            disk_space.expect(scratch)
            raise Fatal(
                "a test that students get needs a file in hidden/: "
                "move it to tests/\n" + suites.tail(f"{scratch}/log", 10)
            )


def affected_tests(term: Term, edition: Edition) -> dict[str, str]:
    """Maps each graded test that the instructor's files can affect to its program."""
    plain, lab = unchanged(term, edition), lab_of(term, edition)
    original = TermLab(plain.number, plain.root, form=plain.form)
    unaffected = {
        program
        for program in map(suites.program_of, original.tests)
        if original.version_for(program) == lab.version_for(program)
    }
    return {
        test["title"]: test["program"]
        for test in edition.graded
        if test["program"] not in unaffected
    }


def run_programs(tree: str, test_programs: set[str]) -> list[runs.Record]:
    """Runs test programs in a built tree; returns a row for each test."""
    with tempfile.TemporaryDirectory() as scratch:
        command = [suites.RUN_TESTS, "-j", "5", "-o", f"{scratch}/rows", *test_programs]
        subprocess.run(
            suites.dying_with_us(command),
            cwd=tree,
            env=suites.environment(),
            check=False,
            stdin=subprocess.DEVNULL,
            capture_output=True,
        )
        disk_space.expect(scratch)
        return list(record.rows(f"{scratch}/rows"))


def failure_of(title: str, rows: list[runs.Record]) -> str | None:
    """Returns why a test did not pass, or None if it passed."""
    own_rows = [row for row in rows if f"{row['suite']}: {row['name']}" == title]
    if not own_rows:
        return "it did not run"
    for row in own_rows:
        if row["verdict"] != "pass":
            return row["message"] or row["verdict"]
    return None


def try_on_reference(term: Term, edition: Edition) -> None:
    """Runs the reference on each test that the instructor's files can affect:
    a faulty test would cost every student points."""
    program_of = affected_tests(term, edition)
    if not program_of:
        return
    course = built(term, edition)
    reference = course.reference
    affected = set(program_of.values())
    check_visible(course, affected - programs(term, edition, "hidden"))
    print("running your tests on the reference solution", flush=True)
    rows = run_programs(reference, affected)
    for title, program in program_of.items():
        failure = failure_of(title, rows)
        if failure is not None:
            raise Fatal(
                f"{os.path.basename(program)}.c: the reference "
                f'solution fails "{title}": {failure}'
            )
