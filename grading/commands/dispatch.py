"""Runs a command on a grading directory, locking it if necessary."""
import argparse
import os

from grading.commands import (
    confirm,
    export,
    grade_class,
    merge,
    next_step,
    replay,
    report,
    withdraw,
)
from grading.gradebook.ledger.term_ledger import CommandInputs
from grading.gradebook.records import grading_dir
from grading.grader import results_v1
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.judging import scheduler
from grading.grader.sandbox import solutions
from grading.grader.sandbox.bubblewrap import Sandbox
from grading.support.errors import Fatal


def is_dry_run(args: argparse.Namespace) -> bool:
    """Returns whether the command only shows something, and changes nothing."""
    if args.action == "withdraw":
        return args.dry_run or args.download is None
    return args.action == "grade" and args.dry_run


def writes_reports(args: argparse.Namespace) -> bool:
    """Returns whether the command writes the directory's reports."""
    if args.action == "grade" and args.batch:
        return False
    return args.action != "replay" and not is_dry_run(args)


def run_withdraw(args: argparse.Namespace, out: str) -> None:
    if args.download is None:
        withdraw.show_list(out, args.lab)
    else:
        withdraw.withdraw(out, args.lab, args.download, args.dry_run)


def run_export(out: str, args: argparse.Namespace, lab: Lab | None) -> next_step.Export:
    """Runs `grade export`. `lab` is the lab as the term handed it out, or None outside
    a term."""
    prepare_directory(out, args)
    given = CommandInputs(args.roster, out, args.action)
    return export.export(out, args.lab, args.what, args.column, lab, given, args.reveal)


def prepare_directory(out: str, args: argparse.Namespace) -> None:
    """Hides the directory from sandboxes, and converts the first release's files."""
    solutions.private.append(out)
    if args.action != "grade" and not os.path.exists(out):
        raise Fatal(f"there is no {out}: nothing was graded there")
    if not is_dry_run(args):
        results_v1.convert(out)


def run(args: argparse.Namespace, releases: Releases | None = None) -> int:
    """Runs a command, and returns its exit status. `releases` supplies the term's
    handout, and is None outside a term."""
    term_lab = releases.here if releases else None
    if args.action == "replay":
        out = args.out or replay.default_folder(args.student, args.test)
        solutions.private.append(out)
        with grading_dir.lock_for_grading(out):
            results_v1.convert(out)
            return replay.replay(
                out,
                args.student,
                args.test,
                Sandbox(not args.no_sandbox),
                scheduler.PROCESSORS,
                term_lab,
            )
    out = args.out or grading_dir.default_for(
        Lab(args.lab).number, move=not is_dry_run(args)
    )
    if args.action == "export":
        exported = run_export(out, args, term_lab)
        next_step.after_export(args.what, f"{out}/export", [exported])
        return 0
    status = run_in(out, args, releases)
    # A term prints the next step after it has updated its other deadlines.
    if releases is None and writes_reports(args):
        next_step.after_report(out, args.lab)
    return status


def run_in(out: str, args: argparse.Namespace, releases: Releases | None) -> int:
    """Runs any command except `replay` and `export`, and returns the exit status."""
    prepare_directory(out, args)
    if args.action == "withdraw":
        run_withdraw(args, out)
        return 0
    if args.action == "confirm":
        confirm.confirm(out, args.lab, args.students)
        return 0
    if is_dry_run(args):
        return grade_class.preview(args, out, releases)
    if args.action == "grade" and args.batch:
        out = merge.directory(out, *merge.parse(args.batch), args.key)
    given = CommandInputs(args.roster, out, args.action)
    if args.action == "report":
        report.show_changed(report.again(out, args.lab, given, args.reveal))
        return 0
    with grading_dir.lock_for_grading(out):
        if args.action == "merge":
            report.show(merge.merge(out, args.lab, args.batches, args.roster))
            return merge.status(out, args.lab)
        return grade_class.grade(args, out, releases)
