"""Tests how steps are declared, chosen by `make test STEP=`, cited and checked."""
import re
from pathlib import Path

import pytest

from grading.staff import steps
from grading.staff.samples import solutions
from grading.staff.tests.builders import run
from handout import api, outline, regions, step_points, texts, tree

PAGE = """# Lab 9: a store
## Part 9a: all of it
### Step 1: roles
#### What a server pings
<!-- section 2.4 -->
### Step 2: a backup
#### The service
<!-- section 2.1 -->
## Going further
#### Leases
<!-- section 3.1 -->
"""
STEPS = """# a comment
1  core: Ann's view
1\tsim: a ping
2  PART=9a
1  EARLY=core: a restart
1  CAPPED
"""
CODE = """// SOLUTION BEGIN 9a step 1
int first;
// SOLUTION END
int given;
// SOLUTION BEGIN 9a step 2
int second;
// SOLUTION END
"""


@pytest.fixture
def lab(tmp_path):
    (tmp_path / "open").mkdir()
    (tmp_path / "assignment.md").write_text(PAGE)
    (tmp_path / "steps.txt").write_text(STEPS)
    (tmp_path / "open/assignment.md").write_text("### Step 2: your design\n")
    (tmp_path / "open/steps.txt").write_text("2  open: a Put\n")
    return tmp_path


def look_up(what, directory, step):
    return run("grading/make/step", what, str(directory), step, LAB="9")


def test_make_and_the_generator_read_the_same_tests(lab):
    declared = outline.selections(STEPS)
    assert declared == {1: ["core: Ann's view", "sim: a ping"], 2: ["PART=9a"]}
    assert look_up("tests", lab, "1").stdout.splitlines() == declared[1]
    assert look_up("part", lab, "2").stdout == "9a\n"
    assert look_up("tests", lab, "2").stdout == look_up("part", lab, "1").stdout == ""


def test_a_step_ends_by_naming_what_comes_next(lab):
    assert (
        look_up("done", lab, "1").stdout == "Step 1 is done. Next: step 2, a backup.\n"
    )
    assert "`make points LAB=9`" in look_up("done", lab, "2").stdout


def test_an_open_variant_shares_only_the_steps_before_its_own(lab):
    shipped = outline.selections(outline.with_shared_steps("2  open: a Put\n", STEPS))
    assert shipped == {1: outline.selections(STEPS)[1], 2: ["open: a Put"]}
    for step, tests in shipped.items():
        assert look_up("tests", lab / "open", str(step)).stdout.splitlines() == tests
    assert "your design" in look_up("done", lab / "open", "1").stdout


def test_only_the_stubs_of_later_steps_are_ignored(lab):
    (lab / "steps.txt").write_text(STEPS + "1  STUB=9a ping\n2  STUB=9a tick\n")
    assert look_up("later", lab, "1").stdout == "9a tick\n"
    assert look_up("later", lab, "2").stdout == ""
    assert "STUB" not in look_up("tests", lab, "1").stdout


@pytest.mark.parametrize("step", ["0", "3", "01", ".", "1 2", "-1", "1/"])
def test_an_unknown_step_is_refused(lab, step):
    refusal = look_up("tests", lab, step)
    assert refusal.returncode == 2 and "from 1 to 2" in refusal.stdout


@pytest.mark.parametrize(
    "settings, reason",
    [([], "LAB=2"), (["LAB=0"], "no steps"), (["LAB=2", "PART=2b"], "only one")],
)
def test_make_refuses_a_step_that_means_nothing(settings, reason):
    refusal = run("make", "test", "STEP=1", *settings)
    assert refusal.returncode == 2 and reason in refusal.stdout + refusal.stderr


@pytest.mark.slow
def test_a_step_is_done_only_if_all_of_its_tests_have_run():
    whole = run("make", "test", "LAB=2", "STEP=1").stdout
    assert whole.splitlines()[-1].startswith("Step 1 is done.")
    assert "lab2 replica" not in whole
    some = run("make", "test", "LAB=2", "STEP=1", "T=the second server").stdout
    assert re.fullmatch(r"[1-9] passed, 0 failed", some.splitlines()[-1])


def test_rules_are_listed_by_step_and_keep_their_ids():
    common = {"suite": "lab9", "part": "9a", "kind": "safety", "name": "x", "points": 1}
    rows = [{**common, "section": section} for section in ("2.1", "2.4", "3.1")]
    assert re.findall(r"(?m)^\| (.*) \| 1 \|$", texts.points(rows, ["9a"], PAGE)) == [
        "step 1: What a server pings",
        "step 2: The service",
        "Leases",
    ]
    assert "| 2.1 | step 2: The service |" in texts.tests_page(rows, ["9a"], PAGE)


@pytest.mark.parametrize(
    "form, marks", [("", ["step 1", "step 2"]), ("open", ["9a", "9a"])]
)
def test_starter_code_names_the_steps_of_its_own_variant(form, marks):
    pieces = regions.parse("a.c", CODE, ["9a"])
    starter = regions.render("a.c", pieces, (), (), form)
    assert re.findall(r"Your code here \((.*)\)", starter) == marks
    assert regions.lay_back(starter, pieces, (), form) == CODE


def test_a_steps_size_is_counted_from_its_regions():
    files = {"x/a.c": regions.parse("a.c", CODE, ["9a"]), "x/b.c": []}
    assert texts.size_line(2, files) == "*You write about 5 lines, in `a.c`.*\n\n"
    assert texts.size_line(3, files) == ""


# --- what a step earns -------------------------------------------------------


def graded(suite, name, points, **more):
    common = {"part": "9a", "wrong_answer_cap": 75, "verdict": "pass"}
    return common | {"suite": suite, "name": name, "points": points} | more


def rows_of_9a(last_points):
    """Step 1 runs the first test and the second's twin. The third passes early."""
    return [
        graded("lab9 core", "Ann's view", 1),
        graded("lab9", "a ping", 2),
        graded("lab9 core", "a restart", 3.5),
        graded("lab9", "a backup", last_points, verdict="unsolved"),
    ]


def table_of(block):
    return re.findall(r"(?m)^\| (.*) \|$", block)[1:]


def test_a_step_earns_its_tests_and_those_that_pass_early():
    hidden = graded("lab9 core", "a restart in secret", 4, hidden=True)
    block = texts.points_by_step([*rows_of_9a(10), hidden], ["9a"], PAGE, STEPS)
    assert table_of(block) == [
        "**Part 9a** | **20.5** |",
        "step 1: roles | 6.5 | 6.5",
        "step 2: a backup | 10 | 16.5",
        "hidden tests | 4 | 20.5",
    ]
    assert "most of part 9a in step 2." in " ".join(block.split())
    assert "is capped" not in block


@pytest.mark.parametrize("cap, earned", [(75, [6, 2]), (50, [4, 4]), (100, [6.5, 1.5])])
def test_other_points_or_another_cap_change_what_a_step_earns(cap, earned):
    rows = [row | {"wrong_answer_cap": cap} for row in rows_of_9a(1.5)]
    assert [step.points for step in step_points.of_part("9a", rows, STEPS)] == earned
    words = " ".join(texts.points_by_step(rows, ["9a"], PAGE, STEPS).split())
    assert ("After step 1, part 9a is capped" in words) == (cap < 100)
    assert "come late" not in words


def test_only_a_guided_assignment_with_steps_for_each_part_lists_steps(lab):
    (lab / "open/steps.txt").write_text(STEPS)
    assert texts.guided_steps(f"{lab}/assignment.md", ["9a"]) == STEPS
    assert not texts.guided_steps(f"{lab}/assignment.md", ["9a", "9b"])
    assert not texts.guided_steps(f"{lab}/open/assignment.md", ["9a"])
    assert not texts.guided_steps(f"{lab}/raft/assignment.md", ["9a"])


# --- the check of the steps --------------------------------------------------


@pytest.fixture
def lab2():
    return steps.Assignment(tree.Reference(), "2")


def test_a_changed_signature_and_an_unexplained_code_are_found(lab2):
    handout = tree.Handout(lab2.reference, 2, compiled=False)
    assert not list(steps.faults_of_signatures(lab2, handout))
    name = next(iter(api.shown_functions(lab2.text)))
    lab2.text = lab2.text.replace(f"{name}(", f"{name}(int more, ")
    [fault] = steps.faults_of_signatures(lab2, handout)
    assert name in fault
    handout.files["lab2-pbservice/views.c"] += b"// This keeps V1.\n"
    [fault] = steps.faults_of_codes(lab2, handout)
    assert "views.c cites V1" in fault


class ScriptedStudent:
    """Its runs without a bug end as `plain` says, and the others as `buggy`. The run
    that `failing` names, such as ("sample", 4), fails."""

    def __init__(self, assignment, log, plain, buggy, failing=None):
        self.assignment, self.log = assignment, log
        self.plain, self.buggy, self.failing = plain, buggy, failing
        Path(log).touch()

    def write_reference(self, step, bug=None):
        self.code = "buggy" if bug else "reference"

    def write_sample(self, step):
        self.code = "sample"

    def run(self, step, seed=1):
        if (self.code, seed) == self.failing:
            return False, []
        succeeded, verdict, section = self.buggy if self.code == "buggy" else self.plain
        rows = [
            {"suite": "", "name": text, "verdict": verdict, "section": section}
            for text in self.assignment.selections[step]
            if verdict
        ]
        return succeeded, rows


PASSES, FAILS = (True, "pass", "1.1"), (False, "fail", "1.1")


@pytest.mark.parametrize(
    "plain, buggy, is_good",
    [
        (PASSES, FAILS, True),
        (PASSES, PASSES, False),
        (PASSES, (False, "unsolved", "1.1"), False),
        (PASSES, (False, "", ""), False),  # the mistake does not compile
        ((False, "unsolved", "1.1"), FAILS, False),
        ((True, "pass", "2.5"), FAILS, False),  # a rule of a later step
        ((True, "", ""), FAILS, False),  # a line of steps.txt selects nothing
    ],
)
def test_a_step_must_pass_alone_and_fail_with_its_mistake(
    lab2, tmp_path, plain, buggy, is_good
):
    student = ScriptedStudent(lab2, str(tmp_path / "log"), plain, buggy)
    assert (not list(steps.faults_of_runs(student, 1))) == is_good


@pytest.mark.parametrize("failing", [("reference", 3), ("sample", 5)])
def test_a_step_must_pass_in_both_designs_with_each_seed(lab2, tmp_path, failing):
    student = ScriptedStudent(lab2, str(tmp_path / "log"), PASSES, FAILS, failing)
    assert f"seed {failing[1]} fails" in next(steps.faults_of_runs(student, 1))


@pytest.mark.parametrize(
    "verdicts, got, shown, fault",
    [
        ({}, 6.5, 6.5, ""),
        ({}, 6.5, 3, "table of points is out of date"),
        ({"a restart": "fail"}, 3, 6.5, '"lab9 core: a restart" should pass'),
        ({"a backup": "pass"}, 16.5, 6.5, '"lab9: a backup" passes, but'),
        ({}, None, 6.5, "no result"),
    ],
)
def test_a_step_must_earn_what_the_table_promises(
    lab2, tmp_path, verdicts, got, shown, fault
):
    lab2.steps_text = STEPS
    lab2.text = f"{PAGE}| step 1: roles | {shown} | {shown} |\n"
    runs = rows_of_9a(10)
    for row in runs:
        row["verdict"] = verdicts.get(row["name"], row["verdict"])
    student = ScriptedStudent(lab2, str(tmp_path / "log"), PASSES, FAILS)
    student.grade = lambda part: runs + ([{"part": part, "got": got}] if got else [])
    faults = "\n".join(steps.faults_of_points(student, 1))
    assert fault in faults and bool(faults) == bool(fault)


def test_a_sample_is_cut_off_after_a_step():
    series = "Step 1\n+a\n+Step 2\nStep 3\n+b\n"
    assert solutions.first_steps(series, 2) == "Step 1\n+a\n+Step 2\n"
    assert solutions.first_steps(series, 3) == series
    with pytest.raises(solutions.BadSample):
        solutions.first_steps("+a\n", 1)
