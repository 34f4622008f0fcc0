"""Runs the nightly steps until the time is up, and lists what was left out."""
import math
import time

from grading.staff.ci import report, running, schedule
from grading.staff.ci.history import NEVER, History
from grading.staff.ci.process import Deadline
from grading.staff.ci.running import Outcome, Result, Runner
from grading.staff.ci.steps import Step
from grading.support import suites

LEAST_BUDGET_S = 3600  # estimates are rough, and a slow machine is not a hung one


def end_of(night_s: float) -> Deadline:
    """Leaves time to stop the last step, and as much again to report."""
    grace_s = min(suites.GRACE_S, night_s / 10)
    return Deadline(time.monotonic() + night_s - 2 * grace_s, grace_s)


def age(then_s: float) -> str:
    return f"{report.span(time.time() - then_s)} ago"


def standing(step: Step, history: History) -> str:
    if history.is_failing(step):
        return f"failed {age(history.last_s(step, Outcome.FAILED))}"
    passed_s = history.last_pass_s(step)
    return "never passed" if passed_s == NEVER else f"passed {age(passed_s)}"


def print_left_out(
    steps: list[Step], results: list[Result], history: History, night_s: float
) -> None:
    done = {r.step.name for r in results if r.outcome is not Outcome.CUT_OFF}
    cut_off = {r.step.name for r in results} - done
    left = [step for step in steps if step.name not in done]
    if not left:
        print("\nno step was left out")
        return
    print("\nleft out, the most overdue first:")
    for step in schedule.most_overdue_first(left, history, night_s):
        expected_s = history.expected_s(step)
        notes = [standing(step, history)]
        if step.name in cut_off:
            notes.append("cut off")
        if expected_s >= end_of(night_s).left_s():
            notes.append("needs more HOURS")
        print(f"{step.name:<26} {report.span(expected_s):>9}  {'; '.join(notes)}")
    work = report.span(sum(map(history.expected_s, left)))
    print(f"left out: {len(left)} of {len(steps)} steps, about {work}")


def run(steps: list[Step], runner: Runner, night_s: float) -> int:
    """night_s: infinite if there is no deadline. Returns the exit status."""
    end = end_of(night_s)
    history = History(runner.passes)
    summary = report.Summary()

    def note(result: Result) -> None:
        summary.results.append(result)
        expected_s = history.expected_s(result.step)
        print(report.row_of(result, expected_s), flush=True)

    print(report.heading("expected"), flush=True)
    state = running.tree_state()
    due = []
    for step in steps:
        if skipped := runner.skipped(step, state):
            note(skipped)
        else:
            due.append(step)
    try:
        for step, is_first in schedule.turns(due, history, night_s, end.left_s):
            lenient = step._replace(budget_s=max(step.budget_s, LEAST_BUDGET_S))
            result = runner.run(lenient, shown=False, end=end)._replace(step=step)
            note(result)
            history.add(result, night_s if is_first and night_s < math.inf else 0)
    finally:  # also after Ctrl-C
        summary.print_failures()
        summary.print_totals()
        print_left_out(steps, summary.results, history, night_s)
    return summary.status()
