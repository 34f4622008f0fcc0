"""Renders the top of a student's report: the points, why not more, and what to do.

A Result has a submission's test outcomes, and a Score its points. `applied` has the
instructor's overrides, from overrides.csv. A *cap* limits a part's points, for example
after a wrong answer. A *free failure* is a failed run that has cost no points.
`observed` has the result, the score, and the findings of the checks.
"""
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from grading.gradebook.reports import missing_code, outcomes, student_view
from grading.gradebook.reports.check_findings import Finding, Observed
from grading.gradebook.reports.markup import badge, capitalize, escaped, progress_bar
from grading.gradebook.reports.missing_code import Stub
from grading.gradebook.reports.outcomes import State, points_of_maximum, signature_of
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides
from grading.gradebook.scoring.points import Score
from grading.results.results import Result, Test
from grading.support.text import plural

SECTIONS_MAX = 4  # a reason with more sections names their parts instead
# Why tests in each state lose points; the phrase follows a count such as "3 tests".
CAUSES = {
    State.FAILED: "failed",
    State.UNWRITTEN: "reached code that is not written yet",
    State.NOT_RUN: "could not be run",
    State.NOT_JUDGED: "could not be judged",
    State.PASSED: "passed, but must be graded again",
}


class Reason(NamedTuple):
    """A step from the maximum to the student's total."""

    html: str
    change: float | None  # None: not known yet


def difference(after: float | None, before: float | None) -> float | None:
    """Returns the change in points, or None if either number is unknown."""
    if after is None or before is None:
        return None
    return round(after - before, 2)


def earned_by(tests: list[Test], score: Score) -> float | None:
    """Returns the sum of the tests' points, or None if one is unknown."""
    return points.total_of([score.tests[test.title] for test in tests])


def lost_by(tests: list[Test], score: Score) -> float | None:
    """Returns the points that the tests have lost, as a negative number or 0; None if
    unknown."""
    return difference(earned_by(tests, score), sum(test.points for test in tests))


def part_title(score: Score, part: str) -> str:
    """Returns a part's title, capitalized, as HTML."""
    # The blank makes capitalize() take a single word for a sentence.
    return escaped(capitalize(score.label(part) + " ").strip())


# --- why not more ------------------------------------------------------------


def list_phrase(noun: str, names: list[str], parts: list[str]) -> str:
    """Returns a phrase such as "steps 4, 7". It names the parts instead if that list is
    too long, or if a name is missing."""
    names = list(dict.fromkeys(names))
    if len(names) > SECTIONS_MAX or "" in names:
        noun, names = "part", list(dict.fromkeys(parts))
    if len(names) > 1:
        noun += "s"
    return escaped(f"{noun} {', '.join(names)}")


def sections_phrase(result: Result, tests: list[Test]) -> str:
    """Names the tests' steps, or else their numbered sections or their parts."""
    noun, names = "section", [test.section for test in tests]
    if result.test_steps or result.steps:
        steps = sorted(result.step_of(test) for test in tests)
        noun, names = "step", [str(step or "") for step in steps]
    return list_phrase(noun, names, [test.part for test in tests])


def stubs_phrase(result: Result, tests: list[Test]) -> str:
    """Names the steps whose unwritten code has stopped the tests."""
    stubs = missing_code.stubs_of(result, tests)
    steps = [str(stub.step or "") for stub in stubs]
    return list_phrase("step", steps, [stub.part for stub in stubs])


def unfinished_step(result: Result, failed: list[Test]) -> Stub | None:
    """Returns an untouched stub of the first step whose command fails, or None."""
    in_steps = [test for test in failed if result.step_of(test)]
    if not in_steps:
        return None
    first = min(in_steps, key=result.step_of)
    return missing_code.untouched_stub(result, first)


def describe_loss(result: Result, state: State, tests: list[Test]) -> str:
    """Renders why these tests, which all have this state, have lost points."""
    where = stubs_phrase if state is State.UNWRITTEN else sections_phrase
    text = f"{plural(len(tests), 'test')} {CAUSES[state]}, in {where(result, tests)}"
    causes = {result.outcomes[test.title].why for test in tests}
    if len(causes) == 1 and "" not in causes:
        text += f": {escaped(causes.pop())}"
    elif state is State.FAILED and (stub := unfinished_step(result, tests)):
        text += f"; the code of {stub.place} is not finished"
    return text


def reasons_in_tests(
    result: Result, applied: AppliedOverrides, score: Score
) -> Iterator[Reason]:
    """Yields the points that tests have lost, grouped by cause, and each override of a
    test."""
    by_state: dict[State, list[Test]] = {state: [] for state in CAUSES}
    for test in outcomes.in_order(result, result.tests):
        if test.title not in applied.tests and score.tests[test.title] != test.points:
            by_state[outcomes.state_of(result, test)].append(test)
    for state, tests in by_state.items():
        if tests:
            yield Reason(describe_loss(result, state, tests), lost_by(tests, score))
    for test in result.tests:
        if test.title in applied.tests:
            decision = outcomes.override_of(applied.tests[test.title])
            yield Reason(f"“{escaped(test.name)}” {decision}", lost_by([test], score))


def reasons_in_parts(observed: Observed) -> Iterator[Reason]:
    """Yields the points that caps, overrides of parts and manual items have cost."""
    result, score, _ = observed
    for part, earned in score.parts.items():
        remark = escaped(capitalize(score.part_remarks.get(part, "")))
        maximum = score.part_maximums[part]
        tests = [test for test in result.tests if test.part == part]
        test_points = earned_by(tests, score)
        if remark:
            yield Reason(remark, difference(earned, test_points))
        elif part in score.manual_items and earned != maximum:
            text = f"{part_title(score, part)}, graded by the staff"
            yield Reason(text, difference(earned, maximum))
        elif earned is None and test_points is not None:
            yield Reason(f"{part_title(score, part)} is not fully checked yet", None)


def reasons_in_total(score: Score) -> Iterator[Reason]:
    """Yields the late penalty and the overrides of the total."""
    before = points.total_of(list(score.parts.values()))
    for override, total in score.changes:
        text = escaped(capitalize(points.describe_override(override, total)))
        text += f' <span class="dim">({signature_of(override)})</span>'
        is_comment = bool(override.sign) and not override.amount
        yield Reason(text, 0 if is_comment else difference(total, before))
        before = total


def reasons_card(observed: Observed, applied: AppliedOverrides) -> str:
    """Renders the card that lists each step from the maximum to the total."""
    result, score, _ = observed
    reasons = [
        *reasons_in_tests(result, applied, score),
        *reasons_in_parts(observed),
        *reasons_in_total(score),
    ]
    rows = "".join(
        f"<tr><td>{reason.html}</td>"
        f'<td class="n">{outcomes.format_change(reason.change)}</td></tr>'
        for reason in reasons
    )
    is_full = result.built and score.total == score.maximum
    title = "Full points" if is_full else "Why not more"
    if not rows and outcomes.has_free_failures(observed):
        return f"<h2>{title}</h2><p>Some runs failed, but cost no points.</p>"
    if not rows:
        text = "Every test passed." if result.built else "No test could be run."
        return f"<h2>{title}</h2><p>{text}</p>"
    return f"<h2>{title}</h2><table>{rows}</table>"


# --- what to do --------------------------------------------------------------


def with_command(text: str, command: str) -> str:
    """Renders a sentence that leads to a command, and the command below it."""
    return f'{text} <code class="command">{escaped(command)}</code>'


def advice_on_failure(result: Result, test: Test) -> str:
    """Renders the advice to start with this failed test."""
    text = f"Start with the test {outcomes.link_to_output(result, test)}."
    if step := result.step_of(test):
        text = (
            f"Step {step} is the first whose command fails. If you have not finished "
            "it, do that now. Otherwise, the mistake is there or in an earlier step. "
            f"{text}"
        )
    if test.section:
        text += f" Reread {escaped(result.citation(test.section))}."
    if test.hidden:
        return text + " Your handout lacks this test, so try cases of your own."
    if command := outcomes.command_of(result, test):
        return with_command(f"{text} Then repeat the failure:", command)
    return text + " Then repeat the failure with the command in the test's output."


def advice_on_finding(observed: Observed, finding: Finding) -> str:
    """Renders the advice to fix a finding of the checks."""
    if finding.is_defect:
        name = finding.title.removeprefix("a ")
        text = f"Fix the {outcomes.link_to_finding(observed, finding, name)}."
    else:
        link = outcomes.link_to_finding(observed, finding, finding.title)
        text = f"Find out why {link}."
    if not finding.first.again:
        return text
    return with_command(f"{text} This command shows it:", finding.first.again)


def advice_on_missing_code(result: Result, stub: Stub, is_first: bool) -> str:
    """Renders the advice to write a stub. `is_first` if no failed test comes before."""
    if not is_first:
        return f"After that, write the missing code of {escaped(stub.place)}."
    text = f"Write the missing code, starting with {escaped(stub.place)}."
    if stub.function:
        text += (
            f" Its function <code>{escaped(stub.function)}</code> is not written yet."
        )
    if not stub.step:
        return text
    command = f"make test LAB={result.lab} STEP={stub.step}"
    return with_command(f"{text} This command tests the step:", command)


def first_stub(result: Result, stopped: list[Test], failed: list[Test]) -> Stub | None:
    """Returns the stub to write next. One that has stopped a test is preferred to an
    untouched one of the same step."""
    reached = next(iter(missing_code.stubs_of(result, stopped)), None)
    untouched = unfinished_step(result, failed)
    if reached and untouched and reached.step <= untouched.step:
        return reached
    return untouched or reached


class Work(NamedTuple):
    """Where a student has to go on."""

    stub: Stub | None  # the first function to write
    test: Test | None  # the first failure to fix
    is_stub_first: bool


def next_work(result: Result) -> Work:
    """Not all missing code has a stub, so a test of a later step may simply fail."""
    states = {test.title: outcomes.state_of(result, test) for test in result.tests}
    explained = outcomes.failures_to_explain(result)
    failed = [test for test in explained if states[test.title] is State.FAILED]
    unwritten = [test for test in result.tests if states[test.title] is State.UNWRITTEN]
    stub = first_stub(result, unwritten, failed)
    # Prefer a test that is not hidden, since the student can run it.
    test = min(failed, key=lambda test: test.hidden, default=None)
    if stub is None or test is None:
        return Work(stub, test, is_stub_first=stub is not None)
    return Work(stub, test, is_stub_first=0 < stub.step <= result.step_of(test))


def where_stopped(result: Result) -> str:
    """Returns the class overview's note on how far a student has come; "" if the tests
    do not show that."""
    stub, test, is_stub_first = next_work(result)
    if stub and is_stub_first:
        return f"stopped at {stub.place}, whose code is not finished"
    if test and (step := result.step_of(test)):
        return f"stopped at step {step}, the first with a failed test"
    return ""


def advice_on_tests(result: Result) -> Iterator[str]:
    """Yields the advice on failed tests and on missing code, in the order of the
    work."""
    stub, test, is_stub_first = next_work(result)
    if stub and test and is_stub_first:
        yield advice_on_missing_code(result, stub, is_first=True)
        yield "Leave the failed tests for later: they may need that code too."
        return
    if test:
        yield advice_on_failure(result, test)
    elif any(outcomes.state_of(result, t) is State.FAILED for t in result.tests):
        yield 'See under <a href="#tests">All tests</a> why tests failed.'
    if stub:
        yield advice_on_missing_code(result, stub, is_stub_first)


def advice_on_code(observed: Observed) -> Iterator[str]:
    """Yields the steps that the student should take to fix the submission, as HTML."""
    result = observed.result
    if result.rejected is not None:
        yield "Read below why your upload was not graded, and contact the staff."
        return
    states = {outcomes.state_of(result, test) for test in result.tests}
    if not result.built:
        yield (
            "Fix the first error below. Before you hand in again, check that "
            "<code>make test</code> builds your code."
        )
    elif State.NOT_RUN in states:
        yield 'See under <a href="#tests">All tests</a> why some could not be run.'
    yield from advice_on_tests(result)
    for finding in observed.findings:
        if finding.is_defect or not finding.is_free:
            yield advice_on_finding(observed, finding)
    is_unmentioned = (
        finding.is_free and not finding.is_defect for finding in observed.findings
    )
    if any(is_unmentioned) or outcomes.flaky_tests(result):
        yield 'Read about <a href="#free">the failures that cost no points</a>.'


def advice_card(observed: Observed) -> str:
    """Renders the card "What to do"."""
    steps, score = list(advice_on_code(observed)), observed.score
    if score.doubt or score.total is None:
        steps.append("Wait for the final report: the staff has not finished grading.")
    elif not steps and score.total != score.maximum:
        steps.append("The tests found nothing to fix. Ask the staff about deductions.")
    elif not steps:
        steps.append("There is nothing to fix.")
    return "<h2>What to do</h2>" + "".join(f"<p>{step}</p>" for step in steps)


# --- the points --------------------------------------------------------------


def points_card(score: Score) -> str:
    """Renders the card with the total, or with the points so far if it is unknown."""
    text = (
        f'<p class="total">{points_of_maximum(score.total, score.maximum)} points</p>'
    )
    if score.doubt:
        text += badge(capitalize(student_view.NOT_FINAL), "warn")
    graded_parts = [part for part, earned in score.parts.items() if earned is not None]
    if score.total is None and graded_parts:
        earned = points.total_of([score.parts[part] for part in graded_parts])
        maximum = sum(score.part_maximums[part] for part in graded_parts)
        text += (
            f"<p>The parts graded so far have {points_of_maximum(earned, maximum)}.</p>"
        )
    return text


def parts_card(score: Score, derived: Sequence[str]) -> str:
    """Renders the card with each part's points, and the folded steps in `derived`."""
    rows = "".join(
        f"<tr><td>{part_title(score, part)}</td>"
        f"<td>{progress_bar(score.parts[part], maximum)}</td>"
        f'<td class="n">{points_of_maximum(score.parts[part], maximum)}</td></tr>'
        for part, maximum in score.part_maximums.items()
    )
    steps = "".join(f"<li>{escaped(capitalize(line))}</li>" for line in derived)
    return (
        f"<table>{rows}</table><details><summary>How the grade was computed</summary>"
        f"<ul>{steps}</ul></details>"
    )


def overview(
    observed: Observed, applied: AppliedOverrides, derived: Sequence[str]
) -> str:
    """Renders the four cards. `derived` has the steps of the grade's computation."""
    cards = {
        "points": points_card(observed.score),
        "why": reasons_card(observed, applied),
        "advice": advice_card(observed),
        "parts": parts_card(observed.score, derived),
    }
    sections = "\n".join(
        f'<section class="card" id="{name}">{html}</section>'
        for name, html in cards.items()
    )
    return f'<div class="overview">{sections}</div>'
