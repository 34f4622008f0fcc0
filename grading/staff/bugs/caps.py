"""Checks that a seeded bug with a wrong answer caps its own part.

Such a bug's entry has one of these fields:

    Wrong: 7 in lab2 random sim: the service survives generated faults
    Wrong: not capped, because no client sees a lock before part T2

The first form names a run in which grading sees the wrong answer: a published seed,
a search, or a graded test. An entry without the field claims that the bug gives no
wrong answer, so its witness (witness.py) must not show one.
"""
from grading.staff.bugs import tables, trials
from grading.staff.bugs.trials import Planned, Trial
from grading.support import suites


def is_run_in_grading(test: suites.Test, seed: int, tests: list[suites.Test]) -> bool:
    """A graded test's simulated twin stands for it."""
    if test.simulated and test.about["faults"]:
        return True
    if test.simulated and 1 <= seed <= test.about["published_seeds"]:
        return True
    twin = test.program.removesuffix("-sim"), test.name
    return any(other.points for other in tests if (other.program, other.name) == twin)


def run_of(bug: tables.Bug, tests: list[suites.Test]) -> Planned | None:
    """Raises BadBug if the entry's run could not cap the bug's part."""
    if bug.capping is None:
        return None
    seed, title = bug.capping
    test = next((test for test in tests if test.title == title), None)
    if test is None:
        problem = "there is no such test"
    elif test.about["part"] != bug.part:
        problem = f"that test is of part {test.about['part']}, not {bug.part}"
    elif not is_run_in_grading(test, seed, tests):
        problem = f"grading does not run its seed {seed}"
    else:
        return Planned(trials.FURTHER, test, seed=seed)
    raise bug.wrong(bug.line, f'`Wrong:` names "{title}", but {problem}')


def faults(trial: Trial) -> dict[str, str]:
    """Maps a test's title to what contradicts the entry."""
    bug = trial.bug
    if bug.capping and bug.capping not in trial.wrong_answers:
        return {bug.capping.title: f"no wrong answer with seed {bug.capping.seed}"}
    if bug.gives_wrong_answer:
        return {}
    return {
        title: f"a wrong answer with seed {seed}, but the entry has no `Wrong:`"
        for seed, title in trial.wrong_answers
    }
