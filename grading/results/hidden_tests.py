"""Removes from a result what students may not learn about hidden tests."""
import dataclasses
import functools

from grading.results import failure_pages
from grading.results.results import CheckFailure, Result, Run, Test

WITHHELD = "This test is hidden: its input and output are not shown."


@dataclasses.dataclass
class Renamed(Test):
    """A test with a display name; `title` still finds outcomes and points."""

    key: str = ""

    @functools.cached_property
    def title(self) -> str:
        return self.key


def renamed(test: Test, number: int, reveal: str) -> Renamed:
    """number: the test's position among the hidden ones, from 1."""
    shown = Renamed(**dataclasses.asdict(test), key=test.title)
    if reveal == "points":
        shown.suite, shown.name = "hidden", f"hidden test {number}"
        shown.claim = shown.section = ""
    else:
        shown.name += " (hidden test)"
    return shown


def is_command(line: str) -> bool:
    """Whether a line of a failure says how to run the test again."""
    return "make " in line and " T=" in line


def masked_run(run: Run, reveal: str) -> Run:
    if reveal != "all":
        hidden = {"block": "", "message": WITHHELD, "where": ""}
        return {**failure_pages.without(run), **hidden}
    # Students cannot run a hidden test.
    lines = [line for line in run.get("block", "").split("\n") if not is_command(line)]
    return {**run, "block": "\n".join(lines)}


def masked_failure(failure: CheckFailure, test: Test, reveal: str) -> CheckFailure:
    """test: the renamed hidden test whose simulated run has failed."""
    shown = dataclasses.replace(failure, test=f"{test.suite}: {test.name}", again="")
    if reveal == "all":
        return shown
    return dataclasses.replace(shown, message=WITHHELD, output="")


def masked_failures(
    failures: list[CheckFailure], twins: dict[str, Test], reveal: str
) -> list[CheckFailure]:
    """A hidden test's failure in a check is left out unless it has a price.
    twins: the renamed hidden tests, by the titles of their simulated forms."""
    shown = []
    for failure in failures:
        if failure.test not in twins:
            shown.append(failure)
        elif failure.has_finding_cap or failure.caps:
            shown.append(masked_failure(failure, twins[failure.test], reveal))
    return shown


def masked(result: Result, reveal: str) -> Result:
    """reveal: one of term_settings.REVEAL."""
    hidden = [test for test in result.tests if test.hidden]
    shown: dict[str, Test] = {
        test.title: renamed(test, number, reveal)
        for number, test in enumerate(hidden, 1)
    }
    notes = result.notes
    if reveal == "points":
        for title, test in shown.items():
            notes = [note.replace(title, test.name) for note in notes]
    runs = [
        masked_run(run, reveal) if run["test"] in shown else run for run in result.runs
    ]
    twins = {f"{test.suite} sim: {test.name}": shown[test.title] for test in hidden}
    return dataclasses.replace(
        result,
        check_failures=masked_failures(result.check_failures, twins, reveal),
        runs=runs,
        notes=notes,
        hidden_log="",
        tests=[shown.get(test.title, test) for test in result.tests],
    )
