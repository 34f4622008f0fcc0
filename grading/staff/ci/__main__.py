"""Runs the steps of continuous integration, of a release check, or of a night.

    ci change [--all] [REGEX]                            .ci/run
    ci release [--all]                                   make release-check
    ci night [--all] [--hours H] [--shard I/N] [REGEX]   make nightly

Each step's output is saved in build/ci/ or build/nightly/. A step that has
passed on this machine is skipped as long as its command, the tree's files, the
packages and compilers, and the test settings in the environment are unchanged.
Passes, times and ccache's objects are stored in the directory CI_CACHE
(default: ~/.cache/course-ci). An empty CI_CACHE turns this off.

Exit status: 0; 1, a step has failed; 2, an argument is invalid, a log cannot be
written, or another run is active. Read next: docs/maintain/checks.md.
"""
import argparse
import math
import os
import re
import sys

from grading.staff.ci import environment, night, schedule, steps, whole
from grading.staff.ci.running import Runner
from grading.support import record, suites
from grading.support.errors import Fatal
from handout.labs import TOP

HOURS_MAX = 10000


def hours(text: str) -> float:
    if not re.fullmatch(r"\d*\.?\d+", text) or not 0 < float(text) <= HOURS_MAX:
        raise argparse.ArgumentTypeError(
            f"HOURS is '{text}'; expected a number above 0 and up to {HOURS_MAX},"
            " such as 8 or 0.5"
        )
    return float(text)


def shard(text: str) -> schedule.Shard:
    match = re.fullmatch(r"(\d+)/(\d+)", text)
    if not match or not 1 <= int(match[1]) <= int(match[2]):
        raise argparse.ArgumentTypeError(
            f"SHARD is '{text}'; expected I/N with I from 1 to N, such as 1/3"
        )
    return schedule.Shard(int(match[1]), int(match[2]))


def arguments() -> argparse.Namespace:
    p = argparse.ArgumentParser(
        prog="ci",
        description=__doc__,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    p.add_argument("table", choices=("change", "release", "night"))
    p.add_argument("--all", action="store_true", help="skip no step")
    p.add_argument("--hours", type=hours, help="end within this time")
    p.add_argument("--shard", type=shard, help="run share I of N")
    p.add_argument("regex", nargs="?", default="", help="selects steps by name")
    args = p.parse_intermixed_args()
    if args.table != "night" and (args.hours or args.shard):
        p.error("--hours and --shard are only for the nightly checks")
    if args.table == "release" and args.regex:
        p.error("a release check runs all of its steps")
    try:
        re.compile(args.regex)
    except re.error as error:
        p.error(f"'{args.regex}' is not a regular expression: {error}")
    return args


def table_of(args: argparse.Namespace) -> list[steps.Step]:
    if args.table == "change":
        return steps.CHANGE
    if args.table == "release":
        return steps.CHANGE + steps.SLOW
    if args.regex:  # this is how to run one step of the release check
        return steps.NIGHT + steps.SLOW
    return steps.NIGHT


def run(args: argparse.Namespace) -> int:
    by_night = args.table == "night"
    table = table_of(args)
    logs = steps.NIGHT_LOGS if by_night else steps.CHANGE_LOGS
    chosen = [step for step in table if re.search(args.regex, step.name)]
    if not chosen:
        print(f"no step has a name that matches '{args.regex}'", file=sys.stderr)
        return 2
    if args.shard:
        share = [
            *schedule.share_of(steps.NIGHT, args.shard),
            *schedule.share_of(steps.SLOW, args.shard),
        ]
        chosen = [step for step in chosen if step in share]
    if not chosen:
        print(f"the steps that match '{args.regex}' are in other shares")
        return 0
    lock = record.lock(f"{logs}/lock")
    if lock is None:
        print(f"another run is writing to {logs}", file=sys.stderr)
        return 2
    passes, place = environment.open_cache()
    environment.set_environment(place, args.all)
    runner = Runner(logs, passes, args.all)
    if by_night:
        return night.run(chosen, runner, 3600 * (args.hours or math.inf))
    return whole.run(chosen, runner)


def main() -> int:
    args = arguments()
    os.chdir(TOP)
    suites.end_on_signals()
    try:
        return run(args)
    except suites.Ended as ended:
        print("\ninterrupted; the next run skips the steps that have passed")
        return 128 + ended.args[0]
    except (OSError, Fatal) as error:
        print(f"ci: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
