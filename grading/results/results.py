"""Stores each attempt and its results: DIR/students/labN/NAME.json for the
first under a name, and NAME@ID.json for further ones.

All reports are generated from these files. Grading the same attempt again
replaces its file. To remove an attempt from the reports, delete the file.
sections.py has the layout of a file.
"""
import contextlib
import dataclasses
import functools
import glob
import hashlib
import json
import os
import sys
import typing
from collections.abc import Iterator

from grading.formats import submission_names
from grading.results import declaration, sections
from grading.results.declaration import Published
from grading.support import findings
from grading.support.errors import Fatal
from grading.support.findings import Step
from grading.support.storage import state_of, write_whole

Run = dict[str, typing.Any]  # as judge.py records it

HERE = "this checkout"  # as a release
# Why a release other than its handout's grades a submission: lab_releases.Choice.
INSTALLED = "installed"
UPGRADED = "upgraded"
OUTDATED = "outdated"
# Isolation levels, weakest first, with their descriptions in index.html.
LEVELS = {
    "none": "WITHOUT a sandbox",
    "run": "in a sandbox (bubblewrap), which a test shares with its nodes",
    "node": "in sandboxes (bubblewrap), one for each node",
    "user": "in sandboxes (bubblewrap), one for each node, with a user of its own",
}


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

    @functools.cached_property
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
class CheckFailure:
    """A failed run of a check."""

    part: str
    test: str  # the title of the simulated test
    why: str  # the finding, as a clause
    message: str = ""
    again: str = ""  # the command that repeats it
    output: str = ""  # a sanitizer's report
    # These two are empty if they are unknown.
    finding: str = ""
    step: str = ""  # the name of a findings.Step
    has_finding_cap: bool = False  # Result.finding_cap applies to its part
    caps: bool = False  # it is also among the wrong answers
    # For `grade replay`: the check's name, or "" if it is unknown, and the run's seed.
    check: str = ""
    seed: int = 0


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


# Without eq, a Submission is equal only to itself.
@dataclasses.dataclass(eq=False)
class Intake:
    """What the grader learns about an upload when it reads it. intake.Submission sets
    these fields, its Result stores them, and `term correct` restores them."""

    name: str  # safe and unique: files are called so
    student: Published[str] = ""  # as the course system writes the person
    id: Published[str] = ""  # the course system's number or login, if it gives one
    path: Published[str] = ""  # of what was handed in
    # The ISO time of the upload, or of the newest file taken; "": unknown.
    date: Published[str] = ""
    uploaded: str = ""  # as the course system writes the time; "": it does not say
    pushed: str = ""  # when a commit was submitted, if `uploaded` is only its date
    # The times of the student's other uploads, if the download lacked their files.
    history: list[str] = dataclasses.field(default_factory=list)
    late: Published[bool | None] = None  # what the course system says; None: nothing
    seen: Seen = Seen(0, 0)
    # For each author: the name, and ids that stay the same from lab to lab.
    people: list[list[str]] = dataclasses.field(default_factory=list)
    names: Published[str] = ""  # the --names pattern, for reading `path` again
    hash: Published[str] = ""  # of what was taken; if nothing was, of the upload
    rejected: Published[str | None] = None  # why it cannot be graded
    has_obstacle: bool = False  # `rejected` is not the student's doing
    # The student's files that it lacks, which are graded as they were handed out.
    missing: Published[list[str]] = dataclasses.field(default_factory=list)
    # From the path handed in to the path in the tree, if a name was corrected.
    renamed: Published[dict[str, str]] = dataclasses.field(default_factory=dict)
    # The files that were not taken. A Result omits those of the handout.
    ignored: Published[list[str]] = dataclasses.field(default_factory=list)
    # Sentences that a person must see. A Result adds those of the grading.
    notes: Published[list[str]] = dataclasses.field(default_factory=list)
    # The student's own notes (student_notes.py): the file's path in the upload, and its
    # text. They are not part of `hash`, since they change no test's result.
    notes_path: str = ""
    notes_text: str = ""
    # What has the same files: "the handout", "the reference", or submissions' names.
    identical: Published[list[str]] = dataclasses.field(default_factory=list)
    release_why: Published[str] = ""  # see lab_releases.Choice
    substitute: str = ""  # see lab_releases.Choice


@dataclasses.dataclass
class Result(Intake):
    """A submission as it was graded. docs/maintain/recipes.md says how to add a
    field."""

    # The paths of the graded files.
    taken: Published[list[str]] = dataclasses.field(default_factory=list)
    given: int = 0  # the number of ignored files that came with the handout
    lab: str = ""
    title: str = ""  # "Lab 1: MapReduce"
    release: Published[str] = ""
    version: Published[str] = ""  # of that release, if it is known
    parts: list[str] = dataclasses.field(default_factory=list)
    tests: list[Test] = dataclasses.field(default_factory=list)
    outcomes: dict[str, Outcome] = dataclasses.field(default_factory=dict)
    runs: list[Run] = dataclasses.field(default_factory=list)
    build_log: str = ""
    # Calls that symbol_check.py has found.
    direct: list[str] = dataclasses.field(default_factory=list)
    graded: Published[str] = ""  # when: ISO time
    sandbox: Published[str] = ""  # the weakest isolation of its runs, if it had any
    machine: float | None = None  # the factor of all time limits, if known
    seconds: float = 0  # wall time of the whole invocation
    processor: float = 0  # processor seconds of the whole invocation
    called: Published[str] = ""  # the course system's name; `student` is the roster's
    # The stable ids of all authors.
    keys: Published[list[str]] = dataclasses.field(default_factory=list)
    shared: bool = False  # another student has the same name
    # Why a check was skipped: see reference_check.py.
    unchecked: Published[list[str]] = dataclasses.field(default_factory=list)
    # For regrading: the requested checks, and how many of the notes are about
    # the submission and not about its runs.
    checks: list[str] = dataclasses.field(default_factory=list)
    intake_notes: int = 0
    safety_cap: float | None = None  # percent of a part, after a violation
    wrong_answer_cap: int | None = None  # percent of a part
    finding_cap: int | None = None  # the same; None: the release has no such cap
    wrong_answers: list[WrongAnswer] = dataclasses.field(default_factory=list)
    # The graded files, if they were stored.
    code: dict[str, str] = dataclasses.field(default_factory=dict)
    abridged: str = ""  # after load_brief(): the file with the full result
    # For the instructor: why hidden tests do not build with it.
    hidden_log: str = ""
    was_unmarked: bool = False  # some other download did not mark it as late
    omitted: list[Omission] = dataclasses.field(default_factory=list)
    # Sentences about checks that were left out, if `omitted` does not have them.
    skipped: list[str] = dataclasses.field(default_factory=list)
    # The titles of the assignment's sections, by number.
    sections: dict[str, str] = dataclasses.field(default_factory=dict)
    # The step that states each rule, if the assignment's rules have names. It orders
    # the rules, and is never shown: a rule's tests may belong to later steps.
    steps: dict[str, int] = dataclasses.field(default_factory=dict)
    # By title, the first step after which correct code passes a test. Hidden tests have
    # none.
    test_steps: dict[str, int] = dataclasses.field(default_factory=dict)
    # By number, such as "step 6: a new backup".
    step_labels: dict[str, str] = dataclasses.field(default_factory=dict)
    # The step in which students write each function, by a text such as "2b clerk_run".
    stub_steps: dict[str, int] = dataclasses.field(default_factory=dict)
    # The same, for the stubs that are still as they were handed out: see stubs.py.
    untouched_stubs: dict[str, int] = dataclasses.field(default_factory=dict)
    # A test that has lost its points in its own published seeds has an ordinary failed
    # run instead.
    check_failures: list[CheckFailure] = dataclasses.field(default_factory=list)

    def __copy__(self) -> "Result":
        """Spares copy.copy() its detour through pickling, for each attempt."""
        other = object.__new__(Result)
        other.__dict__ = vars(self).copy()
        return other

    def citation(self, section: str) -> str:
        """Returns a phrase that leads a student to this section of the assignment."""
        title = self.sections.get(section)
        if title and section in self.steps:
            return f"the rule “{title}”"
        return f"section {section}, “{title}”" if title else f"section {section}"

    def step_of(self, test: Test) -> int:
        """Returns the step that a test belongs to; 0 if it is unknown."""
        return self.test_steps.get(test.title, 0)

    def place_in_work(self, test: Test) -> tuple[bool, int, bool, str]:
        """Sorts a part's failed tests in the order in which a student should fix them:
        by step, and then by the rank that the harness gave each failure
        (harness/check/rank.h). A run without a rank was cut off, and comes last."""
        run = self.run_of(test)
        step, rank = self.step_of(test), run.get("rank", "") if run else ""
        return not step, step, not rank, rank

    @property
    def upload(self) -> int:
        """The course system's number for this upload, or 0."""
        return submission_names.upload_in(self.path, self.names)

    @property
    def label(self) -> str:
        """Identifies this attempt among those with the same name."""
        return label_of(self.name, self.hash, self.uploaded, self.path, self.names)

    @property
    def by_hand(self) -> bool:
        """Whether the attempt did not come from a course system."""
        if self.late is not None or "_assignsubmission_" in self.path:
            return False  # Moodle's default group has no number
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
        if not authors:  # only a name is known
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
        """A finding does not cap if the instructor gives its test points. The first is
        that of the test to start with; those of the checks come last."""
        caps = [
            wrong
            for wrong in self.wrong_answers
            if wrong.part == part and not set_points.get(wrong.test)
        ]
        if len(caps) < 2:
            return caps
        tests = sorted(self.tests, key=lambda t: (t.hidden, self.place_in_work(t)))
        places = {test.title: place for place, test in enumerate(tests)}
        return sorted(caps, key=lambda wrong: places.get(wrong.test, len(places)))

    def priced_failures(self, part: str) -> list[CheckFailure]:
        """Returns the failures that put the finding cap on a part."""
        return [
            failure
            for failure in self.check_failures
            if failure.part == part and failure.has_finding_cap
        ]

    def run_of(self, test: Test) -> Run | None:
        """Returns the run that decided the test's outcome."""
        outcome = self.outcomes.get(test.title)
        if outcome is None or outcome.run is None:
            return None
        return self.runs[outcome.run]

    def runs_of(self, test: Test) -> list[Run]:
        return [run for run in self.runs if run["test"] == test.title]


@functools.cache
def label_of(name: str, hash_: str, uploaded: str, path: str, names: str) -> str:
    facts = f"{hash_} {uploaded} {submission_names.upload_in(path, names)}"
    digest = hashlib.sha256(facts.encode(errors="replace")).hexdigest()
    return f"{name}@{digest[:6]}"


def level_of(row: Run) -> str:
    """Returns the sandbox level of a recorded run."""
    return str(row.get("level", "run" if row["sandbox"] else "none"))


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


def key_of(run: Run) -> tuple[str, int, str]:
    return run["test"], run["repetition"], run["attempt"]


# --- on disk -----------------------------------------------------------


def from_json(row: dict[str, typing.Any]) -> Result:
    """Raises KeyError if the result lacks its tests."""
    if missing := {"tests", "outcomes"}.difference(row):
        raise KeyError(min(missing))
    return declaration.read(Result, row)


def to_json(result: Result) -> bytes:
    return sections.encode(dataclasses.asdict(result))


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
    with_notes = new if new.notes_path else old
    return dataclasses.replace(
        new,
        notes_path=with_notes.notes_path,
        notes_text=with_notes.notes_text,
        seen=Seen(old.seen.first, new.seen.last),
        history=list(dict.fromkeys(old.history + new.history)),
        was_unmarked=old.was_unmarked or (old.late is False and new.late is True),
    )


def save(out: str, result: Result) -> None:
    result = complete(result)
    write_whole(file_of(out, result), to_json(result))


@contextlib.contextmanager
def reading(path: str) -> Iterator[None]:
    """Raises Fatal if the block finds that a result's file is damaged."""
    try:
        yield
    except (ValueError, TypeError, KeyError, AttributeError) as error:
        raise Fatal(
            f"{path} is damaged ({error!r}): delete it and grade this student again"
        ) from None


def load_one(path: str) -> Result:
    with reading(path), open(path, encoding="utf-8") as file:
        row = json.load(file)
        if "finding_cap" not in row:  # then its points would be misread
            raise KeyError("finding_cap")
        return from_json(row)


def labs(out: str) -> list[str]:
    """Returns the numbers of the labs graded into this directory."""
    return sorted(
        os.path.basename(path)[len("lab") :]
        for path in glob.glob(os.path.join(out, "students", "lab*"))
    )


def are_in(out: str) -> bool:
    """Whether anything was ever graded into `out`."""
    return os.path.isdir(os.path.join(out, "students"))


def any_in(out: str) -> bool:
    """Whether `out` has a stored attempt."""
    return any(glob.iglob(f"{glob.escape(out)}/students/*/*.json"))


def paths_in(out: str, lab: str) -> list[str]:
    directory = os.path.join(out, "students", f"lab{lab}")
    return [
        f"{directory}/{name}"
        for name in sorted(glob.glob("*.json", root_dir=directory))
    ]


def key_of_file(path: str) -> str:
    return os.path.basename(path).removesuffix(".json")


def load(out: str, lab: str) -> dict[str, Result]:
    """Loads all attempts at a lab, keyed by their file names."""
    return {key_of_file(path): load_one(path) for path in paths_in(out, lab)}


def head_of(path: str, with_outcomes: bool) -> sections.Head:
    head = sections.read_head(path, with_outcomes)
    if head is None or "finding_cap" not in head.upload:
        return sections.head_of(dataclasses.asdict(load_one(path)))
    return head


def outcomes_in(head: sections.Head) -> dict[str, typing.Any]:
    """Returns the fields that say what the tests and checks have found."""
    row = sections.parse(head.outcomes)
    runs = [brief_run(*values) for values in row.pop("brief_runs")]
    fields = declaration.read_fields(Result, row)
    outcomes = {sys.intern(title): one for title, one in fields["outcomes"].items()}
    return fields | {"outcomes": outcomes, "runs": runs}


@functools.lru_cache(maxsize=10_000)
def brief_run(*values: str) -> Run:
    """Equal runs share one object."""
    return dict(zip(sections.OF_BRIEF_RUN, values, strict=True))


def load_brief(out: str, lab: str, with_outcomes: bool = True) -> dict[str, Result]:
    """Like load(), but without code and output, so that any class fits in memory.
    Attempts with the same tests share them.

    with_outcomes: if False, no test has an outcome until add_outcomes(), so that all
    points are unknown.
    """
    attempts = {}
    labs_by_line: dict[bytes, dict[str, typing.Any]] = {}
    for path in paths_in(out, lab):
        with reading(path):
            head = head_of(path, with_outcomes)
            if head.lab not in labs_by_line:
                row = sections.parse(head.lab)
                labs_by_line[head.lab] = declaration.read_fields(Result, row)
            fields = declaration.read_fields(Result, head.upload)
            fields |= labs_by_line[head.lab] | {"abridged": path}
            if with_outcomes:
                fields |= outcomes_in(head)
            attempts[key_of_file(path)] = Result(**fields)
    return attempts


def add_outcomes(result: Result) -> None:
    """Loads the outcomes that load_brief() was told to leave out."""
    with reading(result.abridged):
        vars(result).update(outcomes_in(head_of(result.abridged, with_outcomes=True)))


def fingerprint(result: Result) -> object:
    """Returns a small value that changes whenever complete(result) does. The gradebook
    changes only the fields about the upload, so the file stands for the others."""
    if not result.abridged:
        return result
    fields = vars(result).items()
    upload = [value for name, value in fields if name not in sections.BELOW]
    return upload, state_of(result.abridged)


def source_of_runs(result: Result) -> object:
    """Returns a small value that changes whenever the runs of complete(result) do."""
    return state_of(result.abridged) if result.abridged else result.runs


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
        notes_text=stored.notes_text,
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
