"""Shows the instructor how far a grading is, and estimates the time left.

    410 of 900 tests, about 12 min left; ann: 3 tests left, longest 41 s

On a terminal, this line is updated in place. In a log, a line is added every 20
seconds.

A Work (judge.py) is the state of one submission's grading. This module reads its
`tests`, their `outcomes` so far, the runs that are `going`, and the number of tests
that were `known` from an earlier grading. A submission is `greedy` if it uses far more
processor time than usual, which suggests an endless loop.
"""
import sys
import time
from typing import NamedTuple, Sequence

from grading.formats.file_tree import first
from grading.grader.judging.judge import Work
from grading.support import terminal
from grading.support.text import clean, plural

ERASE_REST_OF_LINE = "\x1b[K"
TERMINAL_INTERVAL_S = 1  # between two updates on a terminal
LOG_INTERVAL_S = 20  # between two lines when the output is not a terminal
FIRST_LINE_S = 5  # the builds before it may have been silent too
SLOW_S = 20  # a run this long is expected to time out
LIMIT_S = 60  # the longest time limit; the machine's factor scales both
# The first seconds go into builds, so an estimate waits for this fraction of
# the work, or for this many submissions' worth of it.
WARM_UP_FRACTION = 0.2
WARM_UP_SUBMISSIONS = 8


class ActiveRun(NamedTuple):
    """A run of a test that has not ended yet."""

    work: Work
    seconds: float  # since its start
    is_first: bool  # it does not repeat a failed run


def active_runs(works: Sequence[Work], now: float) -> list[ActiveRun]:
    """Returns the runs that are in progress."""
    runs = []
    for work in works:
        # Other threads change `going`, so it is copied.
        for (_title, _repetition, purpose), watch in list(work.going.items()):
            seconds = now - watch.begun
            runs.append(ActiveRun(work, seconds, is_first=purpose == "graded"))
    return runs


def tests_left(work: Work) -> int:
    """Returns the number of a submission's tests that have no outcome yet."""
    return len(work.tests) - len(work.outcomes)


def describe_activity(works: Sequence[Work], now: float) -> str:
    """Returns a phrase about what the grading is waiting for, or ""."""
    if runs := active_runs(works, now):
        longest = max(runs, key=lambda run: run.seconds)
        remaining = plural(tests_left(longest.work), "test")
        return f"{longest.work.name}: {remaining} left, longest {longest.seconds:.0f} s"
    unfinished = [work for work in works if not work.done]
    if in_checks := [work.name for work in unfinished if tests_left(work) == 0]:
        return f"simulations of {first(in_checks)}"
    if unfinished:
        return f"building {first([work.name for work in unfinished])}"
    return ""


class Progress:
    """Displays the progress of one grading.

    time_factor: how much this machine stretches the tests' time limits.
    has_checks: the memory check or the fault searches follow the tests. They take about
    as long as all tests.
    """

    def __init__(self, time_factor: float, has_checks: bool) -> None:
        self.time_factor = time_factor
        self.test_share = 0.5 if has_checks else 1  # of a submission's time
        self.begun = time.monotonic()
        self.is_terminal = sys.stdout.isatty()
        self.interval_s = TERMINAL_INTERVAL_S if self.is_terminal else LOG_INTERVAL_S
        self.due = self.begun + min(self.interval_s, FIRST_LINE_S)

    def update(self, works: Sequence[Work], test_counts: Sequence[int]) -> None:
        """Updates the display, if enough time has passed.

        works: the submissions that have started.
        test_counts: each submission's number of tests, whether or not it has started.
        """
        now = time.monotonic()
        if now < self.due:
            return
        self.due = now + self.interval_s
        text = self.line(works, test_counts, now)
        if self.is_terminal:
            width = terminal.columns() - 1
            print(f"\r{text[:width]}{ERASE_REST_OF_LINE}", end="", flush=True)
        else:
            terminal.say(text)

    def print_graded(self, done: int, total: int, student: str) -> None:
        """Prints that one more submission is graded. For a large class, a terminal
        keeps only the last such line."""
        text = f"{done:>4} of {total}  {clean(student)}"
        if self.is_terminal:
            text = f"\r{ERASE_REST_OF_LINE}{text}"
        is_temporary = terminal.is_too_long(total) and done < total
        print(text, end="" if is_temporary else "\n", flush=True)

    def line(
        self, works: Sequence[Work], test_counts: Sequence[int], now: float
    ) -> str:
        """Returns the text of the progress line."""
        done = sum(len(work.tests if work.done else work.outcomes) for work in works)
        text = f"{done} of {sum(test_counts)} tests"
        seconds_left = self._seconds_left(works, len(test_counts), now)
        if seconds_left is not None:
            text += f", about {max(1, round(seconds_left / 60))} min left"
        if activity := describe_activity(works, now):
            text += f"; {activity}"
        return text

    def _fraction_done(self, work: Work) -> float:
        """Returns the fraction of a submission's grading that is done."""
        if work.done:
            return 1
        return self.test_share * len(work.outcomes) / len(work.tests)

    def _fraction_instant(self, work: Work) -> float:
        """Returns the fraction of a submission's grading that took no time, because the
        code does not compile or was graded before."""
        if work.done and work.known >= len(work.outcomes):
            return 1
        return self.test_share * work.known / len(work.tests)

    def _seconds_left(
        self, works: Sequence[Work], submission_count: int, now: float
    ) -> float | None:
        """Estimates the seconds left. Returns None if too little work is done."""
        # These amounts are in units of one submission.
        done = sum(map(self._fraction_done, works))
        instant = sum(map(self._fraction_instant, works))
        timed = done - instant
        warm_up = WARM_UP_FRACTION * (submission_count - instant)
        if timed <= min(warm_up, WARM_UP_SUBMISSIONS):
            return None
        at_average_speed = (now - self.begun) * (submission_count - done) / timed
        # The average says nothing about a submission that loops forever ("greedy").
        for_endless_loops = self.time_factor * sum(
            work.loop_s * tests_left(work)
            for work in works
            if work.greedy and not work.done
        )
        for_slow_runs = map(self._seconds_left_of_run, active_runs(works, now))
        return max(at_average_speed, for_endless_loops, *for_slow_runs)

    def _seconds_left_of_run(self, run: ActiveRun) -> float:
        """Estimates the time left for a run that seems to hang, including its
        repetition after the timeout. Returns 0 for other runs."""
        if run.seconds < SLOW_S * self.time_factor:
            return 0
        limit_s = LIMIT_S * self.time_factor
        repetition_s = limit_s if run.is_first else 0
        return max(0, limit_s - run.seconds) + repetition_s
