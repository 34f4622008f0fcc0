"""Renders the tests in a student's report: first the failures, then all tests.

Every failure that grading saw is shown, also one that has cost no points.

A test may have several *runs*. Each is a dictionary with these fields, among others:

    "verdict"   "pass", "fail", "timeout", or "unsolved" for unwritten code
    "attempt"   why it ran: "graded", "again" after a failure, "twin", or a check
    "message"   the failure in short; "block" has the full output
    "again"     the command that repeats the run

A test's *twin* is the same test in the simulator. A *check*, such as the memory check,
runs after the tests and gives no points; check_findings.py has its *findings*. A *free*
failure has cost no points.
"""
import collections
import enum
import itertools
import re
import textwrap
from collections.abc import Iterable, Iterator

from grading.gradebook.reports import compiler_errors, missing_code
from grading.gradebook.reports.check_findings import Finding, Observed
from grading.gradebook.reports.markup import badge, capitalize, escaped
from grading.gradebook.scoring import points
from grading.gradebook.scoring.overrides import AppliedOverrides, Override
from grading.gradebook.scoring.points import Score, format_number
from grading.results import failure_pages
from grading.results.results import CheckFailure, Result, Run, Test
from grading.support.text import plural

GIST_MAX = 160  # characters of a message, in a folded failure
# Advice that is removed from a test's output. It is meant for students' machines; the
# grader retries when idle.
OVERLOADED = re.compile(r"\n *the machine is overloaded:[^()]*\(try\s+J=1\)")
# The line of a test's output that has the command, unless the command is wrapped.
AGAIN = re.compile(r"(?m)^ *again +(make .*[^\\\n])$")


class State(enum.Enum):
    """A test's outcome, in the words that a student reads."""

    PASSED = "passed"
    FAILED = "failed"
    UNWRITTEN = "not written yet"
    NOT_RUN = "not run"
    NOT_JUDGED = "not judged"

    @property
    def tone(self) -> str:
        """The color of this state's badge: "bad", "warn", or "" for a pass."""
        return {State.PASSED: "", State.FAILED: "bad"}.get(self, "warn")


# By a test's stored status, Outcome.word.
STATES = {
    "pass": State.PASSED,
    "fail": State.FAILED,
    "not run": State.NOT_RUN,
    "infrastructure": State.NOT_JUDGED,
}


def state_of(result: Result, test: Test) -> State:
    """Returns a test's outcome, telling unwritten code from other failures."""
    state, run = STATES[result.outcomes[test.title].word], result.run_of(test)
    if state is State.FAILED and run is not None and run["verdict"] == "unsolved":
        return State.UNWRITTEN
    return state


def in_order(result: Result, tests: Iterable[Test]) -> list[Test]:
    """Sorts some of a result's tests as the assignment does: by part and step, and then
    in the order of the rules. Of numbered rules, section 2.9 comes before 2.10."""
    parts = [*result.parts, *(test.part for test in result.tests)]
    rules = sorted(result.steps, key=lambda section: result.steps[section])
    positions = {section: position for position, section in enumerate(rules)}

    def by_rule(test: Test) -> tuple[bool, int, list[int], str]:
        numbers = [int(digits) for digits in re.findall(r"\d+", test.section)]
        # Tests without a section number come last.
        return not numbers, positions.get(test.section, 0), numbers, test.section

    def by_step(test: Test) -> tuple[int, bool, int]:
        step = result.step_of(test)
        return parts.index(test.part), not step, step

    return sorted(tests, key=lambda test: (by_step(test), by_rule(test)))


def has_output(result: Result, test: Test) -> bool:
    """Returns whether the report shows a test's output: it ran, and failed or was not
    judged."""
    is_failure = state_of(result, test) in (State.FAILED, State.NOT_JUDGED)
    return is_failure and result.run_of(test) is not None


def failures_to_explain(result: Result) -> list[Test]:
    """Returns the tests whose output is shown, in the order of the work."""
    tests = in_order(result, (one for one in result.tests if has_output(result, one)))
    parts = [test.part for test in tests]
    return sorted(
        tests, key=lambda test: (parts.index(test.part), result.place_in_work(test))
    )


def command_of(result: Result, test: Test) -> str:
    """Returns the command that repeats a test's failure; "" if its output has none."""
    run = result.run_of(test)
    assert run is not None
    match = AGAIN.search(run["block"])
    return match[1] if match else ""


def failed_runs(result: Result, test: Test) -> list[Run]:
    """Returns a test's runs that did not pass. A simulated twin counts only if it has
    failed: it may have had no result."""
    return [
        run
        for run in result.runs_of(test)
        if run["verdict"] != "pass"
        and (run["attempt"] != "twin" or run["verdict"] == "fail")
    ]


def flaky_tests(result: Result) -> list[Test]:
    """Returns the tests that keep their points although a run has failed."""
    passed = [test for test in result.tests if state_of(result, test) is State.PASSED]
    return in_order(result, (test for test in passed if failed_runs(result, test)))


def has_free_failures(observed: Observed) -> bool:
    """Returns whether the report has the section on failures that cost nothing."""
    has_free_finding = any(finding.is_free for finding in observed.findings)
    return has_free_finding or bool(flaky_tests(observed.result))


# --- phrases -----------------------------------------------------------------


def points_of_maximum(earned: float | None, maximum: float) -> str:
    """Formats points as "7 of 10"."""
    return f"{format_number(earned, '?')} of {format_number(maximum)}"


def format_change(change: float | None) -> str:
    """Formats a change in points with its sign; an unknown one as "?"."""
    if change is None:
        return "?"
    if change == 0:
        return ""
    return f"+{format_number(change)}" if change > 0 else f"−{format_number(-change)}"


def place_of(result: Result, test: Test) -> str:
    """Returns a phrase with a test's part, its step and its rule."""
    phrases = [f"part {test.part}"]
    if step := result.step_of(test):
        phrases.append(f"step {step}")
    if test.section:
        phrases.append(result.citation(test.section))
    return ", ".join(phrases)


def signature_of(override: Override) -> str:
    """Returns who has made an override, and when, as HTML."""
    signature = ", ".join(filter(None, [override.by, override.date]))
    return escaped(signature or "by hand")


def override_of(override: Override) -> str:
    """Renders an override of a test: its points, its reason and its signature."""
    unit = "point" if override.amount == 1 else "points"
    return (
        f"set to {override.points_text} {unit}: "
        f"{escaped(override.reason)} ({signature_of(override)})"
    )


def card_id(result: Result, test: Test) -> str:
    """Returns the HTML id of a test's failure card."""
    return f"t{result.tests.index(test) + 1}"


def link_to_output(result: Result, test: Test) -> str:
    """Renders a test's name, as a link to its output if the report shows that."""
    if not has_output(result, test):
        return escaped(test.name)
    return f'<a href="#{card_id(result, test)}">{escaped(test.name)}</a>'


def finding_id(observed: Observed, finding: Finding) -> str:
    """Returns the HTML id of a finding's card."""
    return f"f{observed.findings.index(finding) + 1}"


def link_to_finding(observed: Observed, finding: Finding, text: str = "") -> str:
    """Renders a link to a finding's card; `text` defaults to its title."""
    label = escaped(text or capitalize(finding.title))
    return f'<a href="#{finding_id(observed, finding)}">{label}</a>'


def state_label(result: Result, test: Test) -> str:
    """Returns a test's state in words, which for unwritten code name its step."""
    state = state_of(result, test)
    if state is State.UNWRITTEN and (step := missing_code.stub_of(result, test).step):
        return f"stopped at step {step}"
    return state.value


def verdict_tag(result: Result, test: Test) -> str:
    """Renders the tag that says how a test ended."""
    state, run = state_of(result, test), result.run_of(test)
    if state is State.FAILED and run is not None and run["verdict"] == "timeout":
        return badge("timed out", state.tone)
    return badge(state_label(result, test), state.tone)


def facts_about(result: Result, test: Test, applied: AppliedOverrides) -> str:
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


def folding_card(name: str, summary: str, body: str, is_open: bool) -> str:
    """Renders a box that can be folded. A link to `name` unfolds it, since the link's
    target is inside."""
    return (
        f'<details class="card failure printed"{" open" if is_open else ""}>'
        f'<summary>{summary}</summary><div id="{name}">{body}</div></details>'
    )


def code_block(text: str, css_class: str = "") -> str:
    """Renders preformatted text. It may scroll, so it takes the keyboard's focus."""
    attribute = f' class="{css_class}"' if css_class else ""
    return f'<pre{attribute} tabindex="0">{escaped(text)}</pre>'


def gist_of(message: str) -> str:
    """Returns the beginning of a run's message, in one line."""
    first_line = compiler_errors.without_host_details(message.partition("\n")[0])
    return textwrap.shorten(first_line, GIST_MAX, placeholder=" …")


def other_runs_list(runs: list[CheckFailure]) -> str:
    """Renders further runs of a finding; "" if there is none."""
    items = []
    for run in runs:
        message = compiler_errors.without_host_details(run.message.partition("\n")[0])
        command = code_block(run.again) if run.again else ""
        items.append(f"<li>{escaped(run.test)}: {escaped(message)}{command}</li>")
    return f"<p>Other runs that failed:</p><ul>{''.join(items)}</ul>" if items else ""


def finding_card(observed: Observed, finding: Finding) -> str:
    """Renders the card for a finding of the checks. It is open if it has a price."""
    first, others = finding.first, len(finding.runs) - 1
    found_in = f"Found in “{escaped(first.test)}” (part {escaped(first.part)})"
    if others:
        found_in += f" and in {plural(others, 'other run')}"
    body = f'<p class="dim">{found_in}</p>'
    if finding.details:
        body += code_block(finding.details)
    if first.again:
        body += "<p>This command repeats the run, and explains it:</p>"
        body += code_block(first.again)
    body += other_runs_list(finding.other_runs())
    tag = badge(finding.price, "warn" if finding.is_free else "bad")
    summary = f'<span class="n">{tag}</span>'
    summary += f"<strong>{escaped(capitalize(finding.title))}</strong>"
    name = finding_id(observed, finding)
    return folding_card(name, summary, body, is_open=not finding.is_free)


def describe_run(run: Run) -> str:
    """Returns a failed run's seed and the beginning of its message."""
    place = "In the simulation, seed" if run["attempt"] == "twin" else "Seed"
    return f"{place} {run.get('seed', '?')}: {gist_of(run['message'])}"


def other_failures_list(runs: list[Run], shown: Run) -> str:
    """Renders a line for each failure that differs from the one `shown` in full, and
    from those above it; "" if there is none."""
    items, listed = [], {describe_run(shown)}
    for run in runs:
        if describe_run(run) in listed:
            continue
        listed.add(describe_run(run))
        item = escaped(describe_run(run))
        if run.get("again"):
            item += code_block(run["again"])
        items.append(f"<li>{item}</li>")
    return f"<p>Other runs that failed:</p><ul>{''.join(items)}</ul>" if items else ""


def failure_card(
    result: Result, test: Test, applied: AppliedOverrides, is_open: bool
) -> str:
    """Renders the card with a test's failure and its output."""
    failed, state = failed_runs(result, test), state_of(result, test)
    run = failed[0] if state is State.PASSED else result.run_of(test)
    assert run is not None
    place = escaped(capitalize(place_of(result, test)))
    body = f'<p class="dim">{place}</p><p>{facts_about(result, test, applied)}</p>'
    if state is State.NOT_JUDGED:
        body += (
            "<p>This test says nothing about the submission, since "
            f"{escaped(result.outcomes[test.title].why)}. No points are given or taken "
            "until it is graded again.</p>"
        )
    output = run["block"].strip("\n") or run["message"]
    output = compiler_errors.without_host_details(OVERLOADED.sub("", output))
    body += code_block(textwrap.dedent(output)) + failure_pages.show(run)
    body += other_failures_list(failed, shown=run)
    summary = f'<span class="n">{verdict_tag(result, test)}</span>'
    summary += f"<strong>{escaped(test.name)}</strong>"
    summary += f'<span class="gist">{escaped(gist_of(run["message"]))}</span>'
    return folding_card(card_id(result, test), summary, body, is_open)


def failures_section(observed: Observed, applied: AppliedOverrides) -> list[str]:
    """Renders the section "What went wrong"; [] if nothing did."""
    result = observed.result
    cards = [
        finding_card(observed, finding)
        for finding in observed.findings
        if not finding.is_free
    ]
    for position, test in enumerate(failures_to_explain(result)):
        cards.append(failure_card(result, test, applied, is_open=position == 0))
    return ["<h2>What went wrong</h2>", *cards] if cards else []


def free_failures_section(observed: Observed, applied: AppliedOverrides) -> list[str]:
    """Renders the failures that have cost no points; [] if there is none."""
    if not has_free_failures(observed):
        return []
    result = observed.result
    section = ['<h2 id="free">Failures that cost no points</h2>']
    for finding in observed.findings:
        if finding.is_free:
            section.append(finding_card(observed, finding))
    if flaky := flaky_tests(result):
        section.append(
            "<p>These tests failed, and then passed when they were repeated. The cause "
            "is a rare bug, such as a race, or a busy grading machine.</p>"
        )
        section += [
            failure_card(result, test, applied, is_open=False) for test in flaky
        ]
    return section


# --- all tests ---------------------------------------------------------------


def points_of_tests(tests: list[Test], score: Score) -> str:
    """Formats the tests' points as "7 of 10", or as "10" if they are the maximum."""
    earned = points.total_of([score.tests[test.title] for test in tests])
    maximum = sum(test.points for test in tests)
    if format_number(earned) == format_number(maximum):
        return format_number(maximum)
    return points_of_maximum(earned, maximum)


def in_order_of_states(tag: tuple[State, str]) -> tuple[int, int, str]:
    """Sorts the tags of a section, and "step 9" before "step 10"."""
    state, label = tag
    return list(State).index(state), len(label), label


def heading_of(result: Result, test: Test) -> str:
    """Returns the title under which a test is listed: its step, or else its rule."""
    if step := result.step_of(test):
        return capitalize(result.step_labels.get(str(step), f"step {step}"))
    name = test.section
    if name in result.steps:
        return result.sections[name]
    if name in result.sections:
        return f"{name} {result.sections[name]}"
    return f"Section {name}" if name else "Other tests"


def section_table(
    result: Result, tests: list[Test], applied: AppliedOverrides, score: Score
) -> str:
    """Renders the folded table of the tests that have one heading."""
    title = heading_of(result, tests[0])
    counts = collections.Counter(
        (state_of(result, test), state_label(result, test)) for test in tests
    )
    tags = [
        badge(f"{counts[state, label]} {label}", state.tone)
        for state, label in sorted(counts, key=in_order_of_states)
    ]
    rows = "".join(
        f"<tr><td>{link_to_output(result, test)}<br>"
        f'<span class="dim">{facts_about(result, test, applied)}</span></td>'
        f'<td class="n">{verdict_tag(result, test)}</td>'
        f'<td class="n">{points_of_tests([test], score)}</td></tr>'
        for test in tests
    )
    return (
        '<details class="section"><summary><span class="n">'
        f"{points_of_tests(tests, score)}</span>"
        f"{escaped(title)} {' '.join(tags)}</summary>"
        f"<table>{rows}</table></details>"
    )


def cap_lines(observed: Observed, part: str) -> Iterator[str]:
    """Yields a line for each finding that caps the part."""
    for finding in observed.findings:
        if part in finding.caps:
            yield (
                f'<p class="cap"><span class="n">at most {finding.caps[part]} %</span>'
                f"{link_to_finding(observed, finding, capitalize(finding.kind))}</p>"
            )


def all_tests_section(observed: Observed, applied: AppliedOverrides) -> Iterator[str]:
    """Yields the HTML of "All tests", grouped by part and then by heading."""
    result, score, _ = observed
    if result.tests:
        yield '<h2 id="tests">All tests</h2>'
    ordered = in_order(result, result.tests)
    for part, group in itertools.groupby(ordered, lambda test: test.part):
        tests = list(group)
        yield (
            f'<h3><span class="n dim">points</span>Part {escaped(part)}: '
            f"{plural(len(tests), 'test')}</h3>"
        )
        by_heading = itertools.groupby(tests, lambda test: heading_of(result, test))
        for _, section_tests in by_heading:
            yield section_table(result, list(section_tests), applied, score)
        yield from cap_lines(observed, part)
