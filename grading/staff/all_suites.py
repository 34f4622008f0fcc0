"""Runs the three suites of a plain `make test`, and counts their tests together.

    all_suites ROWS 'LAB PROGRAM...' 'TOOL PROGRAM...' RUNNER OPTION...

The labs run first, with the machine to themselves. Then the C tests of grading/ and
pytest run side by side. Each suite runs even if another has failed. ROWS is the file
to which the runner writes its results.

Exit status: 0; 1, a suite has failed, or ran no test; 2, a setting is invalid, or the
labs do not build; 130, Ctrl-C.
"""
import collections
import contextlib
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import IO, NamedTuple
from xml.etree import ElementTree

from grading.support import findings, suites, terminal

NO_RESULT = 2  # the exit status of a runner that could not test
LABS = "the labs and common/"
HARNESS = "the harness and the checker"
GRADER = "the grading script"

# pytest runs these directories, without the files that take several seconds.
SLOW_FILES = {
    "grading/grader/tests": "added_files archives forms gradescope readers",
    "grading/gradebook/tests": "canvas_lateness decisions doubts earlier_terms journal"
    " export_merge moodle_files printed_output spreadsheets terminal withdraw",
}


class Count(NamedTuple):
    passed: int
    failed: int

    def __str__(self) -> str:
        return f"{self.passed} passed, {self.failed} failed"

    def given(self, status: int) -> "Count":
        """A suite that fails without a failed test, or runs none, counts as one."""
        if self.failed == 0 and (status != 0 or self.passed == 0):
            return Count(self.passed, 1)
        return self


@contextlib.contextmanager
def started(
    command: list[str], output: IO[bytes] | None = None
) -> Iterator["subprocess.Popen[bytes]"]:
    """Ends the command if the block is left early."""
    # The open descriptors are those of make's job server.
    with subprocess.Popen(
        suites.dying_with_us(command), stdout=output, stderr=output, close_fds=False
    ) as process:
        try:
            yield process
        finally:
            if suites.status_within(process) is None:
                process.terminate()


def count_rows(path: str) -> Count:
    """A test has a row for each repetition, and passes if all of them do."""
    passes = collections.defaultdict(list)
    for row in suites.results(path):
        test = row["program"], row["suite"], row["name"]
        passes[test].append(row["finding"] == findings.PASSED)
    passed = sum(map(all, passes.values()))
    return Count(passed, len(passes) - passed)


def count_junit(path: Path) -> Count:
    try:
        cases = ElementTree.parse(path).findall(".//testcase")
    except (OSError, ElementTree.ParseError):  # pytest has not come to its end
        return Count(0, 0)
    outcomes = [{child.tag for child in case} for case in cases]
    failed = sum(bool(tags & {"failure", "error"}) for tags in outcomes)
    skipped = sum("skipped" in tags for tags in outcomes)
    return Count(len(cases) - failed - skipped, failed)


def quick_files() -> list[str]:
    return [
        str(path)
        for directory, slow in SLOW_FILES.items()
        for path in sorted(Path(directory).glob("test_*.py"))
        if path.stem.removeprefix("test_") not in slow.split()
    ]


def run_programs(programs: str, runner: list[str], rows: str) -> int:
    """Returns the runner's exit status."""
    Path(rows).unlink(missing_ok=True)
    command = ["grading/make/choose", "run", "test", programs, *runner, "-o", rows]
    with started(command) as process:
        return process.wait()


def run_tools(programs: str, runner: list[str], rows: str) -> dict[str, Count]:
    """Appends the rows of the C tests to `rows`."""
    counts = {}
    with tempfile.TemporaryDirectory(prefix="tools-") as scratch:
        log, junit = Path(scratch, "log"), Path(scratch, "junit.xml")
        own_rows = Path(scratch, "rows")
        pytest = [sys.executable, "-Bm", "pytest", "-q", "-m", "not slow"]
        with log.open("wb") as output, started(
            [*pytest, f"--junitxml={junit}", *quick_files()], output
        ) as process:
            print(f"\n== {HARNESS}: quick tests", flush=True)
            status = run_programs(programs, runner, str(own_rows))
            counts[HARNESS] = count_rows(str(own_rows)).given(status)
            print(f"\n== {GRADER}: quick tests", flush=True)
            with terminal.working(sys.stdout):
                status = process.wait()
        counts[GRADER] = count_junit(junit).given(status)
        if counts[GRADER].failed:
            print(log.read_text(errors="replace"), end="")
            print("`make test-tools T=NAME` runs one of these tests again")
        else:
            print(counts[GRADER])
        if own_rows.exists():
            with open(rows, "ab") as file:
                file.write(own_rows.read_bytes())
    return counts


def run_all(rows: str, labs: str, tools: str, runner: list[str]) -> int:
    print(f"== {LABS}", flush=True)
    status = run_programs(labs, runner, rows)
    if status == NO_RESULT:  # its message must stay at the end of the screen
        return status
    counts = {LABS: count_rows(rows).given(status)}
    counts |= run_tools(tools, runner, rows)
    print("\n== all suites; .ci/run adds the slow tests")
    for name, count in counts.items():
        if count.failed:
            print(f"FAILED {name}: see above")
    total = Count(*map(sum, zip(*counts.values())))
    print(total)
    return 1 if total.failed else 0


def main() -> int:
    rows, labs, tools, *runner = sys.argv[1:]
    suites.end_on_signals()
    try:
        return run_all(rows, labs, tools, runner)
    except suites.Ended as ended:
        return int(128 + ended.args[0])
    except OSError as error:
        print(f"make test: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
