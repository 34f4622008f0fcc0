"""Renders the tests in a student's report: first the failures, then all tests."""
import collections
import enum
import itertools
import re
import textwrap
from collections.abc import Iterator

from grading.gradebook.reports import compiler_errors
from grading.gradebook.reports.markup import badge, capitalize, escaped
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score, format_number
from grading.results import failure_pages
from grading.results.results import Result, Test, WrongAnswer
from grading.support.text import plural

GIST_MAX = 160  # characters of a message, in a folded failure
# Advice that is removed from a test's output. It is meant for students' machines; the
# grader retries when idle.
OVERLOADED = re.compile(r"\n *the machine is overloaded:[^()]*\(try\s+J=1\)")


class State(enum.Enum):
    """A test's outcome, in the words that a student reads."""

    PASSED = "passed"
    FAILED = "failed"
    UNWRITTEN = "not written yet"
    NOT_RUN = "not run"
    NOT_JUDGED = "not judged"

    @property
    def tone(self) -> str:
        """The tone of this state's markup.tag()."""
        return {State.PASSED: "", State.FAILED: "bad"}.get(self, "warn")


STATES = {
    "pass": State.PASSED,
    "fail": State.FAILED,
    "not run": State.NOT_RUN,
    "infrastructure": State.NOT_JUDGED,
}


def state_of(result: Result, test: Test) -> State:
    state, run = STATES[result.outcomes[test.title].word], result.run_of(test)
    if state is State.FAILED and run is not None and run["verdict"] == "unsolved":
        return State.UNWRITTEN
    return state


def in_order(result: Result) -> list[Test]:
    """Sorts the tests as the assignment does: by part, and 2.9 before 2.10."""
    parts = [*result.parts, *(test.part for test in result.tests)]

    def sort_key(test: Test) -> tuple[int, bool, list[int], str]:
        numbers = [int(digits) for digits in re.findall(r"\d+", test.section)]
        # Within a part, tests without a section number come last.
        return parts.index(test.part), not numbers, numbers, test.section

    return sorted(result.tests, key=sort_key)


def has_output(result: Result, test: Test) -> bool:
    """Returns whether the report shows a test's output: it ran, and failed or was not
    judged."""
    is_failure = state_of(result, test) in (State.FAILED, State.NOT_JUDGED)
    return is_failure and result.run_of(test) is not None


def failures_to_explain(result: Result) -> list[Test]:
    """Returns the tests whose output is shown, in the order of `make test`.

    That order is by part, and then by the rank that the harness gave each failure
    (harness/check/rank.h). Runs without a rank come last in their part: they were cut
    off, or are from an earlier release.
    """
    tests = [test for test in in_order(result) if has_output(result, test)]
    parts = [test.part for test in tests]

    def sort_key(test: Test) -> tuple[int, bool, str]:
        run = result.run_of(test)
        assert run is not None
        rank = run.get("rank", "")
        return parts.index(test.part), not rank, rank

    return sorted(tests, key=sort_key)


def other_caps(result: Result) -> list[WrongAnswer]:
    """Returns the wrong answers that cap a part's points, but were not found by a test
    with points."""
    if result.wrong_answer_cap == 100:
        return []
    return [answer for answer in result.wrong_answers if answer.message or answer.again]


# --- phrases -----------------------------------------------------------------


def points_of_maximum(earned: float | None, maximum: float) -> str:
    """Formats points as "7 of 10"."""
    return f"{format_number(earned, '?')} of {format_number(maximum)}"


def signature_of(line: Override) -> str:
    """Returns who has made an override, and when, as HTML."""
    signature = ", ".join(filter(None, [line.by, line.date]))
    return escaped(signature or "by hand")


def override_of(line: Override) -> str:
    """Renders an override of a test: its points, its reason and its signature."""
    unit = "point" if line.amount == 1 else "points"
    return (
        f"set to {line.points_text} {unit}: "
        f"{escaped(line.reason)} ({signature_of(line)})"
    )


def anchor(result: Result, test: Test) -> str:
    """Returns the HTML id of a test's failure card."""
    return f"t{result.tests.index(test) + 1}"


def link(result: Result, test: Test) -> str:
    """Renders a test's name, as a link to its output if the report shows that."""
    if not has_output(result, test):
        return escaped(test.name)
    return f'<a href="#{anchor(result, test)}">{escaped(test.name)}</a>'


def section_name(result: Result, section: str) -> str:
    title = result.sections.get(section)
    return escaped(f"{section}, “{title}”" if title else section)


def verdict(result: Result, test: Test) -> str:
    """Renders the tag that says how a test ended."""
    state, run = state_of(result, test), result.run_of(test)
    if state is State.FAILED and run is not None and run["verdict"] == "timeout":
        return badge("timed out", state.tone)
    return badge(state.value, state.tone)


def details(result: Result, test: Test, applied: AppliedOverrides) -> str:
    """Renders the test's claim, what is unusual about its runs, and its override."""
    lines = [escaped(test.claim)]
    run = result.run_of(test)
    if result.built and run is None:
        lines.append(escaped(capitalize(result.outcomes[test.title].why)))
    if run and state_of(result, test) is State.UNWRITTEN:
        lines.append(escaped(run["message"]))
    verdicts = [
        repetition["verdict"]
        for repetition in result.runs_of(test)
        if repetition["attempt"].startswith(("graded", "again"))  # not the checks
    ]
    passed = verdicts.count("pass")
    if len(verdicts) > 1 and passed < len(verdicts):
        lines.append(f"{passed} of {len(verdicts)} runs passed.")
    if test.title in applied.tests:
        lines.append(capitalize(override_of(applied.tests[test.title])))
    return "<br>".join(filter(None, lines))


# --- failures ----------------------------------------------------------------


def card(name: str, summary: str, body: str, is_open: bool) -> str:
    """Renders a box that can be folded. A link to `name` unfolds it, since the link's
    target is inside."""
    return (
        f'<details class="card failure printed"{" open" if is_open else ""}>'
        f'<summary>{summary}</summary><div id="{name}">{body}</div></details>'
    )


def cap_card(position: int, answer: WrongAnswer) -> str:
    """Renders the card for a wrong answer that caps a part's points."""
    body = f"<pre>{escaped(compiler_errors.without_host_details(answer.message))}</pre>"
    if answer.again:
        body += "<p>This command repeats the run, and explains it:</p>"
        body += f"<pre>{escaped(answer.again)}</pre>"
    summary = f"<strong>Part {escaped(answer.part)}: {escaped(answer.why)}</strong>"
    return card(f"cap{position}", summary, body, is_open=True)


def failure_card(
    result: Result, test: Test, applied: AppliedOverrides, is_open: bool
) -> str:
    """Renders the card with a test's failure and its output."""
    run = result.run_of(test)
    assert run is not None
    place = f"Part {escaped(test.part)}"
    if test.section:
        place += f", section {section_name(result, test.section)}"
    body = f'<p class="dim">{place}</p><p>{details(result, test, applied)}</p>'
    if state_of(result, test) is State.NOT_JUDGED:
        body += (
            "<p>This test says nothing about the submission, since "
            f"{escaped(result.outcomes[test.title].why)}. No points are given or taken "
            "until it is graded again.</p>"
        )
    output = run["block"].strip("\n") or run["message"]
    output = compiler_errors.without_host_details(OVERLOADED.sub("", output))
    body += f"<pre>{escaped(textwrap.dedent(output))}</pre>{failure_pages.show(run)}"
    summary = f'<span class="n">{verdict(result, test)}</span>'
    summary += f"<strong>{escaped(test.name)}</strong>"
    gist = compiler_errors.without_host_details(run["message"].partition("\n")[0])
    gist = textwrap.shorten(gist, GIST_MAX, placeholder=" …")
    summary += f'<span class="gist">{escaped(gist)}</span>'
    return card(anchor(result, test), summary, body, is_open)


def failures(result: Result, applied: AppliedOverrides) -> list[str]:
    """Renders the section "What went wrong"; [] if nothing did."""
    cards = [
        cap_card(position, answer)
        for position, answer in enumerate(other_caps(result), 1)
    ]
    for position, test in enumerate(failures_to_explain(result)):
        cards.append(failure_card(result, test, applied, is_open=position == 0))
    return ["<h2>What went wrong</h2>", *cards] if cards else []


# --- all tests ---------------------------------------------------------------


def points_of(tests: list[Test], score: Score) -> str:
    """Formats the tests' points as "7 of 10", or as "10" if they are the maximum."""
    earned = points.total_of([score.tests[test.title] for test in tests])
    maximum = sum(test.points for test in tests)
    if format_number(earned) == format_number(maximum):
        return format_number(maximum)
    return points_of_maximum(earned, maximum)


def section(
    result: Result, tests: list[Test], applied: AppliedOverrides, score: Score
) -> str:
    """Renders the folded table of the tests for one section of the assignment."""
    name = tests[0].section
    title = f"Section {name}" if name else "Other tests"
    if name in result.sections:
        title = f"{name} {result.sections[name]}"
    counts = collections.Counter(state_of(result, test) for test in tests)
    tags = [
        badge(f"{counts[state]} {state.value}", state.tone)
        for state in State
        if counts[state]
    ]
    rows = "".join(
        f"<tr><td>{link(result, test)}<br>"
        f'<span class="dim">{details(result, test, applied)}</span></td>'
        f'<td class="n">{verdict(result, test)}</td>'
        f'<td class="n">{points_of([test], score)}</td></tr>'
        for test in tests
    )
    return (
        f'<details class="section"><summary><span class="n">{points_of(tests, score)}'
        f"</span>{escaped(title)} {' '.join(tags)}</summary>"
        f"<table>{rows}</table></details>"
    )


def by_section(
    result: Result, applied: AppliedOverrides, score: Score
) -> Iterator[str]:
    """Yields the HTML of "All tests", grouped by part and then by section."""
    if result.tests:
        yield '<h2 id="tests">All tests</h2>'
    for part, group in itertools.groupby(in_order(result), lambda test: test.part):
        tests = list(group)
        yield (
            f'<h3><span class="n dim">points</span>Part {escaped(part)}: '
            f"{plural(len(tests), 'test')}</h3>"
        )
        for _, section_tests in itertools.groupby(tests, lambda test: test.section):
            yield section(result, list(section_tests), applied, score)
