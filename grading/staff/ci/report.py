"""Prints a run's failures, its table of times, and its count of tests."""
import re
import time
from collections.abc import Iterator

from grading.staff.ci import running
from grading.staff.ci.running import Outcome, Result

FAILURE = re.compile(r" FAILED |^E  |NOT SO |(error|warning|Error): ")
AFTER, LINES, LINES_EACH = 12, 60, 9


def excerpts(failed: list[Result]) -> Iterator[str]:
    """Summarizes failures for readers of the end of the output: each failure
    line with the lines after it, then the failure lines alone."""
    signs = []
    for result in failed:
        with open(result.log, encoding="utf-8", errors="replace") as file:
            lines = file.read().splitlines()
        found = [i for i, line in enumerate(lines) if FAILURE.search(line)]
        near = sorted(
            {j for i in found for j in range(i, i + AFTER + 1) if j < len(lines)}
        )
        yield f"\n== {result.log}: what failed\n$ {result.step.command}"
        yield from ([lines[i] for i in near] or lines[-20:])[:LINES]
        signs += ([lines[i] for i in found] or lines[-3:])[:LINES_EACH]
    if failed:
        yield "\n== all failures"
        yield from signs


def span(seconds: float) -> str:
    for unit, unit_s in ("days", 86400), ("hours", 3600), ("min", 60):
        if seconds >= 2 * unit_s:
            return f"{seconds / unit_s:.0f} {unit}"
    return f"{seconds:.0f} s"


def row(name: str, *cells: object) -> str:
    return f"{name:<26}" + "".join(f" {cell:>9}" for cell in cells).rstrip()


def heading(planned: str) -> str:
    return row("step", "seconds", planned, "processor", "passed")


def row_of(result: Result, planned_s: float, mark: str = "") -> str:
    processor = "?" if result.processor_s is None else round(result.processor_s)
    cells = round(result.seconds), round(planned_s), processor, result.passed or "-"
    return f"{row(mark + result.step.name, *cells)}  {result.verdict}"


class Summary:
    """The results of a run. Create it before the first step."""

    def __init__(self) -> None:
        self.results: list[Result] = []
        self.begun_s = time.monotonic()
        self.status_before = running.git_status()

    def changes(self) -> list[str]:
        return sorted(running.git_status() ^ self.status_before)

    def failures(self) -> list[Result]:
        return [r for r in self.results if r.outcome is Outcome.FAILED]

    def print_failures(self) -> None:
        for line in excerpts(self.failures()):
            print(line)
        if changes := self.changes():
            print("\nfiles outside build/ have changed:", *changes, sep="\n")

    def print_totals(self, budget: str = "") -> None:
        seconds = time.monotonic() - self.begun_s
        ran = [r for r in self.results if r.outcome is not Outcome.SKIPPED]
        processor_s = sum(r.processor_s or 0 for r in ran)
        name = "all" if ran == self.results else "all that ran now"
        print(row(name, round(seconds), budget, round(processor_s)))
        passed = sum(r.passed for r in self.results)
        failed = sum(r.failed for r in self.results) + bool(self.changes())
        if passed or failed:  # some steps do not count their tests
            print(f"{passed} passed, {failed} failed")

    def status(self) -> int:
        return 1 if self.failures() or self.changes() else 0
