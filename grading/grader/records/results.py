"""Stores each attempt and its results: DIR/students/labN/NAME.json for the
first under a name, and NAME@ID.json for further ones.

All reports are generated from these files. Grading the same attempt again
replaces its file. To remove an attempt from the reports, delete the file.

A directory of format version 1 has no such files; results_v1.py reads
its results.json instead.
"""
import dataclasses
import functools
import glob
import hashlib
import json
import os
import sys
import typing
from pathlib import Path

from grading.grader.base.errors import Fatal
from grading.grader.findings import released
from grading.grader.formats import datetimes, submission_names
from grading.grader.intake.lab_releases import HERE, TOP, Lab
from grading.grader.judging import failure_pages, judge
from grading.grader.judging.runs import level_of
from grading.grader.judging.trees import write_whole
from grading.grader.records import results_v1
from grading.grader.sandbox.bubblewrap import LEVELS
from grading.support import findings, record
from grading.support.findings import Step
from handout.labs import OPEN
from handout.texts import HEADING

Run = dict[str, typing.Any]  # as judge.py records it


@dataclasses.dataclass
class Test:
    suite: str
    name: str
    part: str
    points: float
    kind: str = ""
    claim: str = ""
    section: str = ""
    hidden: bool = False

    @property
    def title(self) -> str:
        return sys.intern(f"{self.suite}: {self.name}")


@dataclasses.dataclass(slots=True)
class Outcome:
    word: str  # "pass", "fail", "not run", "infrastructure"
    why: str = ""
    run: int | None = None  # the one that decided: an index of Result.runs
    is_unsafe: bool = False  # a term's safety_cap applies, if the test is of safety


@dataclasses.dataclass
class WrongAnswer:
    """A run whose finding caps the part, usually a wrong answer."""

    part: str
    test: str  # the title of a graded test, a small world or a generated test
    # Only for the last two, whose runs are not stored.
    message: str = ""
    again: str = ""  # the command that repeats it
    why: str = "a client got a wrong answer"


@dataclasses.dataclass
class Omission:
    """A step of a check that has not judged a part, or not to its end."""

    step: str  # the name of a findings.Step
    part: str
    finding: str
    why: str
    withholds: bool  # while the part has points to lose there
    at_stake: list[str]  # the names of the step's prices


class Seen(typing.NamedTuple):
    """When the grader first and last received an attempt, as Unix times."""

    first: float
    last: float


@dataclasses.dataclass
class Result:
    """A submission as it was graded. The fields from `student` to
    `release_why` are intake.Submission's; `taken` has the names of its files.
    """

    name: str
    student: str = ""
    id: str = ""
    path: str = ""
    date: str = ""
    uploaded: str = ""
    late: bool | None = None
    hash: str = ""
    rejected: str | None = None
    taken: list[str] = dataclasses.field(default_factory=list)
    missing: list[str] = dataclasses.field(default_factory=list)
    renamed: dict[str, str] = dataclasses.field(default_factory=dict)
    given: int = 0  # the number of ignored files that came with the handout
    ignored: list[str] = dataclasses.field(default_factory=list)  # others
    notes: list[str] = dataclasses.field(default_factory=list)
    identical: list[str] = dataclasses.field(default_factory=list)
    release_why: str = ""
    lab: str = ""
    title: str = ""  # "Lab 1: MapReduce"
    release: str = ""
    version: str = ""  # of that release; before version 6.0 it was not stored
    parts: list[str] = dataclasses.field(default_factory=list)
    tests: list[Test] = dataclasses.field(default_factory=list)
    outcomes: dict[str, Outcome] = dataclasses.field(default_factory=dict)
    runs: list[Run] = dataclasses.field(default_factory=list)
    build_log: str = ""
    # Calls that symbol_check.py has found.
    direct: list[str] = dataclasses.field(default_factory=list)
    graded: str = ""  # when: ISO time
    sandbox: str = ""  # the weakest isolation of its runs, if it had any
    machine: float | None = None  # the factor of all time limits, if known
    seconds: float = 0  # wall time of the whole invocation
    processor: float = 0  # processor seconds of the whole invocation
    called: str = ""  # the course system's name; `student` is the roster's
    people: list[list[str]] = dataclasses.field(default_factory=list)
    names: str = ""  # the --names pattern, for reading `path` again
    # The stable ids of all authors.
    keys: list[str] = dataclasses.field(default_factory=list)
    shared: bool = False  # another student has the same name
    # Why a check was skipped: see reference_check.py.
    unchecked: list[str] = dataclasses.field(default_factory=list)
    # For regrading: the requested checks, and how many of the notes are about
    # the submission and not about its runs.
    checks: list[str] = dataclasses.field(default_factory=list)
    intake_notes: int = 0
    safety_cap: float | None = None  # percent of a part, after a violation
    wrong_answer_cap: int | None = None  # percent of a part
    wrong_answers: list[WrongAnswer] = dataclasses.field(default_factory=list)
    # The graded files; earlier releases did not store them.
    code: dict[str, str] = dataclasses.field(default_factory=dict)
    abridged: str = ""  # after load_brief(): the file with the full result
    seen: Seen = Seen(0, 0)
    # For the instructor: why hidden tests do not build with it.
    hidden_log: str = ""
    # The times of the student's other uploads, if the download lacked their files.
    history: list[str] = dataclasses.field(default_factory=list)
    was_unmarked: bool = False  # some other download did not mark it as late
    omitted: list[Omission] = dataclasses.field(default_factory=list)
    # What graders before 7.0 noted about checks that they left out.
    skipped: list[str] = dataclasses.field(default_factory=list)
    substitute: str = ""  # see lab_releases.Choice
    has_obstacle: bool = False  # `rejected` is not the student's doing
    # The titles of the assignment's sections, by number; stored since version 7.0.
    sections: dict[str, str] = dataclasses.field(default_factory=dict)

    @property
    def upload(self) -> int:
        """The course system's number for this upload, or 0."""
        return submission_names.upload_in(self.path, self.names)

    @property
    def label(self) -> str:
        """Identifies this attempt among those with the same name."""
        return label_of(self.name, f"{self.hash} {self.uploaded} {self.upload}")

    @property
    def by_hand(self) -> bool:
        """Whether the attempt did not come from a course system."""
        if self.late is not None:
            return False
        return not any((self.uploaded, self.id, self.keys, self.upload))

    @property
    def is_always_late(self) -> bool:
        """Whether every download has marked the attempt as late."""
        return bool(self.late) and not self.was_unmarked

    @property
    def files(self) -> dict[str, bytes]:
        return {
            path: text.encode(errors="surrogateescape")
            for path, text in self.code.items()
        }

    @property
    def built(self) -> bool:
        return any(outcome.word != "not run" for outcome in self.outcomes.values())

    @property
    def not_checked(self) -> list[str]:
        """Names the checks that were left out although they could have cost points,
        with the reasons."""
        steps: dict[str, dict[str, None]] = {}
        for omission in self.omitted:
            if omission.finding != findings.NOT_RUN:
                steps.setdefault(omission.why, {})[Step[omission.step].value] = None
        return self.skipped + [
            f"not checked: {', '.join(names)}, since {why}"
            for why, names in steps.items()
        ]

    @property
    def shown(self) -> str:
        """The student's name for display, with an id if it is ambiguous."""
        if self.shared:
            return f"{self.student} ({self.id or self.name})"
        return self.student

    @property
    def named(self) -> list[list[str]]:
        """For each author: the name, the ids, and last the submission's name."""
        authors = self.people
        if not authors:  # earlier releases stored only a name
            names = (self.called or self.student).split(" and ")
            authors = [[name, self.id] for name in names]
        return [[*author, self.name] for author in authors]

    @property
    def release_name(self) -> str:
        if self.version:
            return f"version {self.version}"
        if self.release == HERE:
            return "the current release"
        return f"release {self.release}"

    def caps_of(
        self, part: str, set_points: typing.Mapping[str, float]
    ) -> list[WrongAnswer]:
        """A finding does not cap if the instructor gives its test points."""
        return [
            wrong
            for wrong in self.wrong_answers
            if wrong.part == part and not set_points.get(wrong.test)
        ]

    def run_of(self, test: Test) -> Run | None:
        """Returns the run that decided the test's outcome."""
        outcome = self.outcomes.get(test.title)
        if outcome is None or outcome.run is None:
            return None
        return self.runs[outcome.run]

    def runs_of(self, test: Test) -> list[Run]:
        return [run for run in self.runs if run["test"] == test.title]


FIELDS = {field.name for field in dataclasses.fields(Result)}


@functools.cache
def label_of(name: str, facts: str) -> str:
    digest = hashlib.sha256(facts.encode(errors="replace")).hexdigest()
    return f"{name}@{digest[:6]}"


# --- from a grading ----------------------------------------------------------


@functools.cache
def lab_title(number: str, root: str = TOP) -> str:
    """Returns the heading of the lab's assignment."""
    pattern = os.path.join(glob.escape(root), f"lab{number}-*", "assignment.md")
    earlier_place = os.path.join(root, "handout", f"lab{number}.md")
    path = next(glob.iglob(pattern), earlier_place)
    try:
        with open(path, encoding="utf-8") as file:
            heading = file.readline()
    except OSError:
        heading = ""
    return heading[1:].strip() if heading.startswith("# ") else f"Lab {number}"


@functools.cache
def section_titles(name: str, root: str) -> dict[str, str]:
    """Reads an assignment's numbered headings. An open form shares some chapters
    with the guided one."""
    number, _, form = name.partition("-")
    titles: dict[str, str] = {}
    for directory in ("", form) if form == OPEN else (form,):
        for path in Path(root).glob(f"lab{number}-*/{directory}/assignment.md"):
            text = path.read_text("utf-8").replace("`", "")
            titles.update(HEADING.findall(text))
    return titles


def is_given(path: str, given: set[str]) -> bool:
    """Whether a submitted file comes with the handout. Its path may have extra
    leading directories."""
    parts = path.split("/")
    return any("/".join(parts[i:]) in given for i in range(len(parts)))


def parts_graded(lab: Lab, graded: judge.Graded) -> list[str]:
    """Returns the parts that have tests; all parts if the tests are not known."""
    if not graded.tests:
        return list(lab.parts)
    tested = {test.part for test in graded.tests}
    return [part for part in lab.parts if part in tested]


def runs_to_store(graded: judge.Graded) -> list[Run]:
    """Only the runs that decided an outcome keep their failure pages."""
    deciding = [outcome.run for outcome in graded.outcomes.values()]
    stored = []
    for run in graded.runs:
        if run not in deciding:
            run = failure_pages.without(run)
        # Students who handed in the same files share the runs of the first.
        stored.append({**run, "submission": graded.name})
    return stored


def wrong_answers_of(graded: judge.Graded) -> list[WrongAnswer]:
    in_tests = [
        WrongAnswer(test.part, test.title, why=graded.outcomes[test.title].cap)
        for test in graded.tests
        if test.title in graded.outcomes and graded.outcomes[test.title].cap
    ]
    return in_tests + [WrongAnswer(**found) for found in graded.checked.caps]


def of_graded(lab: Lab, graded: judge.Graded) -> Result:
    """Builds the Result of a submission, which may not have run yet."""
    handed_in = graded.submission
    lab = handed_in.lab or lab
    ignored = [path for path in handed_in.ignored if not is_given(path, lab.given)]
    runs = graded.runs
    return Result(
        name=graded.name,
        student=handed_in.student,
        id=handed_in.id,
        path=handed_in.path,
        date=handed_in.date,
        uploaded=handed_in.uploaded,
        history=handed_in.history,
        late=handed_in.late,
        hash=handed_in.hash,
        rejected=handed_in.rejected,
        taken=sorted(handed_in.files),
        missing=handed_in.missing,
        renamed=handed_in.renamed,
        ignored=sorted(ignored),
        given=len(handed_in.ignored) - len(ignored),
        notes=handed_in.notes + graded.checked.notes,
        identical=handed_in.identical,
        release_why=handed_in.release_why,
        lab=lab.number,
        title=lab_title(lab.name, lab.root),
        sections=section_titles(lab.name, lab.root),
        release=lab.release,
        version=lab.course_version,
        safety_cap=lab.safety_cap,
        wrong_answer_cap=next((t.wrong_answer_cap for t in graded.tests), None),
        wrong_answers=wrong_answers_of(graded),
        parts=parts_graded(lab, graded),
        code={
            path: data.decode(errors="surrogateescape")
            for path, data in sorted(handed_in.files.items())
        },
        tests=[
            Test(
                t.suite, t.name, t.part, t.points, t.kind, t.claim, t.section, t.hidden
            )
            for t in graded.tests
        ],
        outcomes={
            title: outcome_of(outcome, runs)
            for title, outcome in graded.outcomes.items()
        },
        runs=runs_to_store(graded),
        build_log=graded.build_log,
        direct=graded.direct,
        graded=record.now(),
        sandbox=isolation(runs),
        unchecked=graded.checked.unchecked,
        omitted=[Omission(**omission) for omission in graded.checked.omitted],
        substitute=handed_in.substitute,
        has_obstacle=handed_in.has_obstacle,
        checks=graded.checks,
        intake_notes=len(handed_in.notes),
        people=handed_in.people,
        keys=keys_of(handed_in.people),
        names=handed_in.names,
        seen=Seen(*handed_in.seen),
        hidden_log=graded.hidden_log,
    )


def isolation(runs: list[Run]) -> str:
    """Describes the weakest sandbox level among the runs; "" if there is none."""
    levels = {level_of(run) for run in runs if "sandbox" in run}
    for level, description in LEVELS.items():
        if level in levels:
            return description
    return ""


def keys_of(people: list[list[str]]) -> list[str]:
    """Returns each author's first id; the class list may add more. A name is
    not a key, since other labs may identify the student by id."""
    return [ids[0].casefold() for _name, *ids in people if ids]


def outcome_of(outcome: judge.Outcome, runs: list[Run]) -> Outcome:
    index = None
    if outcome.run is not None:
        index = [key_of(run) for run in runs].index(key_of(outcome.run))
    return Outcome(outcome.word, outcome.why, index, outcome.is_unsafe)


def key_of(run: Run) -> tuple[str, int, str]:
    return run["test"], run["repetition"], run["attempt"]


# --- on disk -----------------------------------------------------------


def from_json(row: dict[str, typing.Any]) -> Result:
    """Ignores fields that a later release has added."""
    if "omitted" not in row:  # a grader before version 7.0 has stored it
        released.convert(row)
    result = Result(**{name: value for name, value in row.items() if name in FIELDS})
    result.tests = [Test(**test) for test in row["tests"]]
    result.wrong_answers = [WrongAnswer(**w) for w in row.get("wrong_answers", [])]
    result.omitted = [Omission(**omission) for omission in row.get("omitted", [])]
    result.outcomes = {
        title: Outcome(**outcome) for title, outcome in row["outcomes"].items()
    }
    # Earlier releases stored the machine's best level, whatever the runs had.
    result.sandbox = isolation(result.runs)
    if row.get("seen"):
        result.seen = Seen(*row["seen"])
    else:  # earlier releases stored only the time of the grading
        graded = datetimes.seconds(result.graded)
        result.seen = Seen(graded, graded)
    return result


def file_of(out: str, result: Result) -> str:
    """Returns the attempt's file: NAME.json, unless another attempt has it."""
    directory = f"{out}/students/lab{result.lab}"
    by_name = f"{directory}/{result.name}.json"
    by_label = f"{directory}/{result.label}.json"
    if os.path.exists(by_label):
        return by_label
    if os.path.exists(by_name) and load_one(by_name).label != result.label:
        return by_label
    return by_name


def renewed(old: Result | None, new: Result) -> Result:
    """Keeps a regraded attempt's position among the student's attempts, and
    the evidence of its other downloads, which may be newer."""
    if old is None:
        return new
    return dataclasses.replace(
        new,
        seen=Seen(old.seen.first, new.seen.last),
        history=list(dict.fromkeys(old.history + new.history)),
        was_unmarked=old.was_unmarked or (old.late is False and new.late is True),
    )


def save(out: str, result: Result) -> None:
    result = complete(result)
    write_whole(
        file_of(out, result), json.dumps(dataclasses.asdict(result), indent=1).encode()
    )


def load_one(path: str) -> Result:
    try:
        with open(path, encoding="utf-8") as file:
            return from_json(json.load(file))
    except (ValueError, TypeError, KeyError, AttributeError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it and grade this student again"
        ) from None


def labs(out: str) -> list[str]:
    """Returns the numbers of the labs graded into this directory."""
    adopt_released(out)
    return sorted(
        os.path.basename(path)[len("lab") :]
        for path in glob.glob(os.path.join(out, "students", "lab*"))
    )


def are_in(out: str) -> bool:
    """Whether `out` has results in the current format. Unlike load(), this
    does not convert format version 1, so a dry run may call it."""
    return os.path.isdir(os.path.join(out, "students"))


def any_in(out: str) -> bool:
    """Whether `out` has a stored attempt."""
    return any(glob.iglob(f"{glob.escape(out)}/students/*/*.json"))


def key_in(result: Result) -> str:
    """Returns the name of the file that an attempt was loaded from."""
    return os.path.basename(result.abridged).removesuffix(".json")


def each_of(out: str, lab: str) -> typing.Iterator[Result]:
    adopt_released(out)
    pattern = os.path.join(glob.escape(out), "students", f"lab{lab}", "*.json")
    for path in sorted(glob.glob(pattern)):
        result = load_one(path)
        result.abridged = path
        yield result


def load(out: str, lab: str) -> dict[str, Result]:
    """Loads all attempts at a lab, keyed by their file names."""
    return {
        key_in(result): dataclasses.replace(result, abridged="")
        for result in each_of(out, lab)
    }


def brief_run(run: Run) -> Run:
    """Returns the first line of each field that the class's reports show."""
    fields = ("test", "attempt", "verdict", "message")
    return {field: run.get(field, "").partition("\n")[0] for field in fields}


def load_brief(out: str, lab: str) -> dict[str, Result]:
    """Like load(), but without code and output, so that any class fits in
    memory. Equal tests and runs share one object."""
    attempts = {}
    tests: dict[tuple[object, ...], Test] = {}
    runs: dict[tuple[str, ...], Run] = {}
    for result in each_of(out, lab):
        result.code, result.build_log = {}, ""
        result.tests = [
            tests.setdefault(tuple(vars(test).values()), test) for test in result.tests
        ]
        result.outcomes = {
            sys.intern(title): outcome for title, outcome in result.outcomes.items()
        }
        result.runs = [
            runs.setdefault(tuple(run.values()), run)
            for run in map(brief_run, result.runs)
        ]
        attempts[key_in(result)] = result
    return attempts


def complete(result: Result) -> Result:
    """Restores the fields that load_brief() left out."""
    if not result.abridged:
        return result
    stored = load_one(result.abridged)
    return dataclasses.replace(
        result,
        runs=stored.runs,
        code=stored.code,
        build_log=stored.build_log,
        abridged="",
    )


def summary(out: str) -> dict[str, typing.Any]:
    """Reads DIR/results.json without its runs, which come last and make up
    most of it. Raises ValueError if the file is damaged."""
    path = os.path.join(out, "results.json")
    if not os.path.exists(path):
        return {}
    lines: list[str] = []
    with open(path, encoding="utf-8") as file:
        for line in file:
            if line == ' "runs": [\n' and ' "submissions": {\n' in lines:
                lines.append('"runs": []}')
                break
            lines.append(line)
    content = json.loads("".join(lines))
    return content if isinstance(content, dict) else {}


def adopt_released(out: str) -> None:
    """Converts the results of a directory of format version 1. Its
    results.json stays unchanged until all reports are written."""
    for row in results_v1.read(out):
        result = from_json(row)
        result.title = lab_title(result.lab)
        if not os.path.exists(f"{out}/students/lab{result.lab}/{result.name}.json"):
            save(out, result)
