"""Checks each seeded bug with one run, its witness: make bugs BRIEF=1.

The witness is the entry's first test with seed 1. If that test also runs in the
simulation, the witness does: there the same seed always gives the same run. The
field `Witness: SEED in SUITE: TEST` names another seed or another of the entry's
tests, in the simulation or not.

A witness must fail with the bug, and pass without it. If it misses its bug, the
check fails, and suggests another witness if it finds one.
"""
import contextlib
from collections.abc import Iterator

from grading.staff.bugs import caps, tables, trials
from grading.staff.bugs.trials import Planned, Trial
from grading.support import suites, workbench

FIRST_SEED = 1
SEEDS = 20  # for each simulated test, when another witness is needed


def twin_of(test: suites.Test, tests: list[suites.Test]) -> suites.Test:
    """Returns the same test in the simulation, or else the test itself. The twin gets
    the test's points, since they decide whether a timeout catches a bug."""
    for other in tests:
        if (other.program, other.name) == (f"{test.program}-sim", test.name):
            return other._replace(points=test.points)
    return test


def candidates(bug: tables.Bug, tests: list[suites.Test]) -> list[suites.Test]:
    """Returns the tests that a witness may use. The first one is the default."""
    designated = bug.designated(tests)
    twins = [twin_of(test, tests) for test in designated]
    return twins + [test for test in designated if test not in twins]


def of(bug: tables.Bug, tests: list[suites.Test]) -> Planned:
    """Raises BadBug if the entry's witness is not one of its tests."""
    allowed = candidates(bug, tests)
    seed, title = bug.witness or (FIRST_SEED, allowed[0].title)
    for test in allowed:
        if test.title == title:
            return Planned(1, test, seed=seed, finding=bug.finding)
    raise bug.wrong(
        bug.line,
        f'`Witness:` names "{title}"; expected one of'
        + "".join(f"\n    {test.title}" for test in allowed),
    )


def find_another(bug: tables.Bug, tests: list[suites.Test]) -> Planned | None:
    """Tries the simulated tests first, under several seeds."""
    allowed = candidates(bug, tests)
    missed = of(bug, tests)
    plan = [
        missed._replace(test=test, seed=seed)
        for seed in range(FIRST_SEED, FIRST_SEED + SEEDS)
        for test in allowed
        if test.simulated
    ]
    plan += (
        missed._replace(test=t, seed=FIRST_SEED) for t in allowed if not t.simulated
    )
    runs = (trials.run_of(run, trials.WORK) for run in plan if run != missed)
    try:
        trials.Bed(trials.WORK, bug.lab).plant(
            bug, (test.program for test in allowed), trials.checked_programs(plan)
        )
        with contextlib.closing(trials.ended(runs, 1)) as results:
            for run, verdict in results:
                if trials.is_caught(run.planned.test, verdict):
                    return Planned(*run.planned)
    finally:
        workbench.remove(trials.WORK)
    return None


def trials_of(bugs: list[tables.Bug], tests: list[suites.Test]) -> list[Trial]:
    """Bugs that share a witness also share its run without a bug."""
    controlled = set()
    result = []
    for bug in bugs:
        witness = of(bug, tests)
        plan = [witness]
        capping = caps.run_of(bug, tests)
        if capping and bug.capping != (witness.seed, witness.test.title):
            plan.insert(0, capping)
        control = witness.test.title, witness.seed, witness.checked
        if control not in controlled:
            controlled.add(control)
            plan.insert(0, witness._replace(number=trials.CONTROL))
        result.append(Trial(bug, plan))
    return result


def judged(
    bugs: list[tables.Bug], tests: list[suites.Test], jobs: int
) -> Iterator[Trial]:
    """Yields each bug's trial. Those whose witness has missed come last."""
    missed = []
    for trial in trials.tried(trials_of(bugs, tests), jobs):
        trial.not_failed = caps.faults(trial) | trial.not_failed
        if trial.count() == 0:
            missed.append(trial)
        else:
            yield trial
    for trial in missed:
        if other := find_another(trial.bug, tests):
            print(
                f"{trial.bug.path}:{trial.bug.line}: {trial.bug.id}: another run "
                f"catches it; write `Witness: {other.seed} in {other.test.title}`",
                flush=True,
            )
        yield trial
