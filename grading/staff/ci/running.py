"""Runs one step and decides its outcome, or skips a step that has passed."""
import enum
import os
import re
import shlex
import time
from dataclasses import dataclass
from typing import NamedTuple

from grading.staff.ci import process
from grading.staff.ci.process import Deadline
from grading.staff.ci.steps import Step
from grading.support import disk_space, record

BUILD_S = 600  # a step that runs alone must build everything first


class Outcome(enum.Enum):
    PASSED = "passed"
    FAILED = "failed"
    SKIPPED = "skipped"  # it has passed with the same inputs
    CUT_OFF = "cut off"  # by the end of the night: neither passed nor failed


class Result(NamedTuple):
    step: Step
    outcome: Outcome
    verdict: str  # the outcome, for people
    log: str = os.devnull
    seconds: float = 0
    processor_s: float | None = 0  # None: unknown, since the step was killed
    passed: int = 0  # tests
    failed: int = 0


def tree_state(tree: str = ".") -> object:
    """All that a step depends on in the tree."""
    paths = record.sources(tree)
    return (
        record.checksum(paths, tree),
        [path for path in paths if os.access(f"{tree}/{path}", os.X_OK)],
        # Samples of the last release come from the history.
        record.git("rev-parse", "--is-shallow-repository"),
    )


def key_of(step: Step, state: object) -> str:
    return record.Passed.key(step.name, step.command, step.tests, state)


def log_of(step: Step, logs: str) -> str:
    return f"{logs}/{re.sub('[^a-z0-9]', '-', step.name.lower())}.log"


def tests_in(log: str) -> tuple[int, int]:
    """The counts in the log's last "N passed, N failed" line."""
    with open(log, encoding="utf-8", errors="replace") as file:
        found = re.findall(r"(?m)^(\d+) passed, (\d+) failed$", file.read())
    return (int(found[-1][0]), int(found[-1][1])) if found else (0, 0)


def git_status(tree: str = ".") -> set[str]:
    return set(record.git("-C", tree, "status", "--porcelain").splitlines())


def why_failed(step: Step, status: int | None, passed: int, changes: set[str]) -> str:
    """Returns "" if the step has passed."""
    if status is None:
        return "hung"
    if status != 0:
        return str(status)
    if step.tests and passed == 0:
        return "no test ran"
    if changes:
        return f"it changed files: {min(changes).strip()}"
    return ""


def run(step: Step, log: str, shown: bool, tree: str, end: Deadline) -> Result:
    """end: of the whole run. Raises Fatal if the step fails on a full disk."""
    begun = time.monotonic()
    hung = end._replace(at_s=begun + 3 * step.budget_s + BUILD_S)
    is_copy = tree != "."  # the tree itself is compared once, after all steps
    before = git_status(tree) if is_copy else set()
    ended = process.follow(shlex.split(step.command), log, shown, tree, min(end, hung))
    cost = time.monotonic() - begun, ended.processor_s
    if ended.status is None and end < hung:
        return Result(step, Outcome.CUT_OFF, "cut off: the time is up", log, *cost)
    passed, failed = tests_in(log)
    changes = git_status(tree) ^ before if is_copy else set()
    if why := why_failed(step, ended.status, passed, changes):
        disk_space.expect(os.path.dirname(log))
        verdict = f"FAILED ({why})"
        return Result(step, Outcome.FAILED, verdict, log, *cost, passed, max(failed, 1))
    return Result(step, Outcome.PASSED, "ok", log, *cost, passed, failed)


@dataclass
class Runner:
    """Runs steps, and records those that pass."""

    logs: str  # a directory
    passes: record.Passed
    again: bool  # skip no step

    def skipped(self, step: Step, state: object) -> Result | None:
        """Returns None if the step has to run. state: from tree_state()."""
        known = self.passes.find(key_of(step, state))
        if self.again or step.explores or not known:
            return None
        return Result(
            step,
            Outcome.SKIPPED,
            f"same as passed on {known.ended}",
            seconds=known.seconds,
            processor_s=known.processor_s,
            passed=known.tests,
        )

    def run(
        self, step: Step, shown: bool, tree: str = ".", end: Deadline = Deadline()
    ) -> Result:
        state = tree_state(tree)
        result = run(step, log_of(step, self.logs), shown, tree, end)
        if result.outcome is Outcome.FAILED:
            self.passes.cancel(key_of(step, state))
        if result.outcome is Outcome.PASSED and state == tree_state(tree):
            try:
                self.passes.add(
                    key_of(step, state),
                    result.log,
                    result.passed,
                    seconds=result.seconds,
                    processor_s=result.processor_s or 0,
                )
            except OSError as error:
                verdict = f"ok, and not recorded: CI_CACHE: {error.strerror}"
                return result._replace(verdict=verdict)
        return result
