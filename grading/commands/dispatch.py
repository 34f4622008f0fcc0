"""Runs a command of grading/grade on one grading directory, locking it if necessary.

A grading directory has one deadline's test results, the instructor's CSV files and the
reports. `args` is the command line as usage.py has parsed it: `args.action` names the
command, and `args.out` the directory.

In a term, term/deadline_commands.py looks up the directory and then calls run().
"""
import argparse
import os

from grading.commands import (
    answers,
    confirm,
    directories,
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
from grading.gradebook.settings import term_settings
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


def run_withdraw(args: argparse.Namespace, directory: str) -> None:
    """Runs `grade withdraw`, which only lists the downloads if none is named."""
    if args.download is None:
        withdraw.print_downloads(directory, args.lab)
    else:
        withdraw.withdraw(directory, args.lab, args.download, args.dry_run)


def run_export(
    directory: str, args: argparse.Namespace, term_lab: Lab | None
) -> next_step.ExportOutcome:
    """Runs `grade export`. `term_lab` is the lab as the term handed it out, or None
    outside a term."""
    prepare_directory(directory, args)
    inputs = CommandInputs(args.roster, directory, args.action)
    term = term_settings.find_term(directory)
    given = answers.parse(
        args.answer,
        ["export", args.name, args.format],
        term,
        roster=args.roster,
        column=args.column,
        out=None if term else directory,
    )
    return export.export(
        directory,
        args.lab,
        args.format,
        args.column,
        term_lab,
        inputs,
        args.reveal,
        given,
    )


def prepare_directory(directory: str, args: argparse.Namespace) -> None:
    """Opens the directory. Raises Fatal if the command needs results, and there are
    none."""
    solutions.private.append(directory)  # the sandbox hides the paths in this list
    if args.action != "grade" and not os.path.exists(directory):
        raise Fatal(f"{directory} does not exist: grade the lab first")
    if args.action in ("grade", "merge") and not is_dry_run(args):
        directories.open_or_create(directory)
    else:
        directories.open_existing(directory, is_dry_run(args))


def run_replay(args: argparse.Namespace, term_lab: Lab | None) -> int:
    """Runs `grade replay`, and returns its exit status."""
    directory = args.out or replay.find_grading_dir(args.student, args.test)
    solutions.private.append(directory)  # hides it from students' code
    directories.open_existing(directory)
    with grading_dir.lock_for_grading(directory):
        sandbox = Sandbox(wanted=not args.no_sandbox)
        return replay.replay(
            directory, args.student, args.test, sandbox, scheduler.PROCESSORS, term_lab
        )


def run(args: argparse.Namespace, releases: Releases | None = None) -> int:
    """Runs a command, and returns its exit status. `releases` supplies the lab as the
    term has handed it out, and is None outside a term."""
    term_lab = releases.here if releases else None  # the lab that grades by default
    if args.action == "replay":
        return run_replay(args, term_lab)
    directory = args.out or directories.default_for(
        Lab(args.lab).number, is_dry_run(args)
    )
    if args.action == "export":
        exported = run_export(directory, args, term_lab)
        next_step.after_export(args.format, f"{directory}/export", [exported])
        return 0
    status = run_in_directory(directory, args, releases)
    # A term prints the next step after it has updated its other deadlines.
    if releases is None and writes_reports(args):
        next_step.after_report(directory, args.lab)
    return status


def run_in_directory(
    directory: str, args: argparse.Namespace, releases: Releases | None
) -> int:
    """Runs any command except `replay` and `export`, and returns the exit status."""
    prepare_directory(directory, args)
    if args.action == "withdraw":
        run_withdraw(args, directory)
        return 0
    if args.action == "confirm":
        confirm.confirm(directory, args.lab, args.students)
        return 0
    if is_dry_run(args):
        return grade_class.preview(args, directory, releases)
    if args.action == "grade" and args.batch:
        directory = merge.create_batch_dir(
            directory, *merge.parse_batch_option(args.batch), args.key
        )
        directories.open_batches([directory])
    inputs = CommandInputs(args.roster, directory, args.action)
    if args.action == "report":
        # Computes the grades again, and rewrites the reports.
        with grading_dir.lock_for_writing(directory):
            report.show_changed(report.again(directory, args.lab, inputs, args.reveal))
        return 0
    with grading_dir.lock_for_grading(directory):
        if args.action == "merge":
            directories.open_batches(args.batches or merge.all_batches(directory))
            with grading_dir.lock_for_writing(directory):
                report.show(merge.merge(directory, args.lab, args.batches, args.roster))
                return merge.exit_status(directory, args.lab)
        return grade_class.grade(args, directory, releases)
