"""Renders the sections of the instructor's index.html that show where a class failed.

"Tests that most of the class failed" points at a hard topic, or at a faulty test.
"Found by the checks" has data races, memory errors and failed searches.
"Similar failures" groups the submissions that fail a test with the same message.

`results` always has the test results of each submission that counts, as
check_findings.observe() returns them. `outcome.word` is a test's status, such as
"pass", "fail" or "not run".
"""
import collections
import re
import typing

from grading.gradebook.reports import missing_code, outcomes
from grading.gradebook.reports.check_findings import Observed
from grading.gradebook.reports.markup import capitalize, escaped, progress_bar
from grading.gradebook.reports.report_links import report_links
from grading.results.results import Result, Test

HARD_TESTS_MAX = 8  # tests that most submissions failed
SIMILAR_FAILURES_MAX = 20  # groups of failures
MESSAGE_MAX = 200  # characters of a failure message that are compared


class PassRate(typing.NamedTuple):
    """How many submissions passed a test."""

    label: str  # of the test
    place: str  # in the assignment
    passed: int
    judged: int  # the submissions that either passed or failed it

    @property
    def share(self) -> float:
        """The fraction of the judged submissions that passed; 1 if none was judged."""
        return self.passed / self.judged if self.judged else 1


def labels_of(results: list[Result]) -> dict[str, str]:
    """Maps each test's title to its name, or to the whole title if a test of another
    suite has the same name."""
    names = {test.title: test.name for result in results for test in result.tests}
    counts = collections.Counter(names.values())
    return {
        title: name if counts[name] == 1 else title for title, name in names.items()
    }


def pass_rates(results: list[Result]) -> list[PassRate]:
    """Returns the pass rate of each test, in the order of the assignment."""
    labels = labels_of(results)
    places: dict[str, str] = {}
    for result in results:
        new_tests = [test for test in result.tests if test.title not in places]
        for test in outcomes.in_order(result, new_tests):
            places[test.title] = outcomes.place_of(result, test)
    counts = collections.Counter(
        (title, outcome.word)
        for result in results
        for title, outcome in result.outcomes.items()
    )
    rates = []
    for title, place in places.items():
        passed, failed = counts[title, "pass"], counts[title, "fail"]
        rates.append(PassRate(labels[title], place, passed, judged=passed + failed))
    return rates


def pass_rate_row(rate: PassRate) -> str:
    """Renders a test's row. In a sortable table, a cell is sorted by its data-key."""
    passed, judged = rate.passed, rate.judged
    place, test_name = escaped(rate.place), escaped(rate.label)
    sort_key = f'data-key="{rate.share:.3f}"'
    return (
        f'<tr><td data-key="{test_name}">{test_name}</td>'
        f'<td class="wide dim" data-key="{place}">{place}</td>'
        f'<td class="wide" {sort_key}>{progress_bar(passed, judged)}</td>'
        f'<td class="n" {sort_key}>{passed} of {judged}</td></tr>'
    )


def pass_rate_table(rates: list[PassRate]) -> str:
    """Renders a sortable table of tests and their pass rates."""
    return (
        '<table class="sortable"><thead><tr><th>test</th><th class="wide">where</th>'
        '<th class="wide">share</th><th class="n">passed</th></tr></thead>'
        f'<tbody>{"".join(map(pass_rate_row, rates))}</tbody></table>'
    )


def render_hard_tests(results: list[Result]) -> list[str]:
    """Renders the tests that most submissions failed, and a folded table of all
    tests."""
    all_rates = pass_rates(results)
    hard = sorted(
        (rate for rate in all_rates if rate.share < 0.5),
        key=lambda rate: rate.share,
    )
    text = "<p>No test failed in more than half of the submissions that ran it.</p>"
    if hard:
        text = pass_rate_table(hard[:HARD_TESTS_MAX])
    if len(hard) > HARD_TESTS_MAX:
        text += f"<p>These are the hardest of {len(hard)} such tests.</p>"
    return [
        f'<section id="hard"><h2>Tests that most of the class failed</h2>{text}',
        '</section><details class="all-tests"><summary>All tests</summary>'
        f"{pass_rate_table(all_rates)}</details>",
    ]


def render_findings(submissions: list[Observed]) -> list[str]:
    """Renders each kind of finding with the submissions that have it, the most common
    first. The table of students has the places and the prices."""
    groups = collections.defaultdict(list)
    for result, _, findings in submissions:
        for kind in dict.fromkeys(finding.kind for finding in findings):
            groups[kind].append(result)
    if not groups:
        return []
    kinds = sorted(groups, key=lambda kind: -len(groups[kind]))
    rows = "".join(
        f"<tr><td>{escaped(capitalize(kind))}</td>"
        f"<td>{report_links(groups[kind])}</td></tr>"
        for kind in kinds
    )
    return [
        '<section id="checks"><h2>Found by the checks</h2>',
        "<table><thead><tr><th>finding</th><th>students</th></tr></thead>"
        f"<tbody>{rows}</tbody></table></section>",
    ]


def without_numbers(text: str) -> str:
    """Masks the numbers in a failure message, which vary between runs."""
    return re.sub(r"0x[0-9a-f]+|\d+", "#", text.split("\n")[0])[:MESSAGE_MAX]


def failure_message(result: Result, test: Test) -> str:
    """Returns the message of a failed test; "" if its code is not written yet."""
    run = result.run_of(test)  # the run that decided the outcome
    if run is None or run["verdict"] == "unsolved":
        return ""
    if result.outcomes[test.title].word != "fail":
        return ""
    if missing_code.untouched_stub(result, test):
        return ""
    return run["message"]


def render_similar_failures(results: list[Result]) -> list[str]:
    """Renders the groups of submissions that fail a test with the same message, largest
    first. Such a group suggests a common mistake or a common source."""
    labels = labels_of(results)
    groups = collections.defaultdict(list)  # by a test's label and its message
    for result in results:
        for test in result.tests:
            message = failure_message(result, test)
            if message:
                groups[labels[test.title], without_numbers(message)].append(result)
    shared = [failure for failure, group in groups.items() if len(group) > 1]
    if not shared:
        return []
    shared.sort(key=lambda failure: -len(groups[failure]))
    rows = [
        f'<tr><td>{escaped(test_name)}<br><span class="dim">{escaped(message)}'
        f"</span></td><td>{report_links(groups[test_name, message])}</td></tr>"
        for test_name, message in shared[:SIMILAR_FAILURES_MAX]
    ]
    return [
        "<h2>Similar failures</h2>",
        "<table><thead><tr><th>test</th><th>students</th></tr></thead>"
        f"<tbody>{''.join(rows)}</tbody></table>",
    ]
