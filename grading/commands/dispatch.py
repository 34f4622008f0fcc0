"""Runs a command on a grading directory, locking it if necessary."""
import argparse
import os

from grading.commands import (
    confirm,
    export,
    grade_class,
    merge,
    replay,
    report,
    withdraw,
)
from grading.gradebook.ledger.class_scores import Given
from grading.gradebook.records import grading_dir
from grading.grader import results_v1
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging import scheduler
from grading.grader.sandbox import solutions
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support.errors import Fatal


def is_dry_run(args: argparse.Namespace) -> bool:
    """Whether the command only shows something, and changes nothing."""
    if args.action == "withdraw":
        return args.dry_run or args.download is None
    return args.action == "grade" and args.dry_run


def run_withdraw(args: argparse.Namespace, out: str) -> None:
    if args.download is None:
        withdraw.show_list(out, args.lab)
    else:
        withdraw.withdraw(out, args.lab, args.download, args.dry_run)


def run(args: argparse.Namespace, releases: Releases | None = None) -> int:
    """Returns the exit status. releases: the term's handout, in a term."""
    given = releases.here if releases else None
    if args.action == "replay":
        out = args.out or replay.default_folder(args.student, args.test)
        solutions.private.append(out)
        with grading_dir.lock(out):
            results_v1.convert(out)
            return replay.replay(
                out,
                args.student,
                args.test,
                Sandbox(not args.no_sandbox),
                scheduler.PROCESSORS,
                given,
            )
    dry = is_dry_run(args)
    out = args.out or grading_dir.default(Lab(args.lab).number, move=not dry)
    solutions.private.append(out)
    if args.action != "grade" and not os.path.exists(out):
        raise Fatal(f"there is no {out}: nothing was graded there")
    if not dry:
        results_v1.convert(out)
    if args.action == "withdraw":
        run_withdraw(args, out)
        return 0
    if args.action == "confirm":
        confirm.confirm(out, args.lab, args.students)
        return 0
    if dry:
        return grade_class.preview(args, out, releases)
    if args.action == "grade" and args.batch:
        out = merge.directory(out, *merge.parse(args.batch), args.key)
    listed = Given(args.roster, out, args.action)
    if args.action == "report":
        report.show(report.again(out, args.lab, listed, args.reveal))
        return 0
    if args.action == "export":
        return export.export(
            out, args.lab, args.what, args.column, given, listed, args.reveal
        )
    with grading_dir.lock(out):
        if args.action == "merge":
            report.show(merge.merge(out, args.lab, args.batches, args.roster))
            return merge.status(out, args.lab)
        return grade_class.grade(args, out, releases)
