"""Runs the steps of a migration in order.

Each step recognizes its old format by itself, and does nothing to today's. DIR/format
is written last. So after a kill, the next command runs all steps again.
"""
import contextlib
import os
from pathlib import Path

from grading.gradebook.records import grading_dir, journal
from grading.gradebook.settings import term_settings
from grading.migration import (
    course_toml,
    export_histories,
    journal_events,
    overrides_file,
    result_files,
    shown_file,
    state_files,
    unmarked_rosters,
    worksheets,
)
from grading.migration.rewriter import UNFINISHED, Rewriter
from grading.support import terminal

DRY_RUN = "this command changes nothing: run `report` or `term check` first"
READ_ONLY = "the directory is read-only: work in a copy"
# A directory without any of these has nothing to migrate, and gets its format number
# with its journal.
STORED = (journal.FILE, "results.json", "students", "shown.json", *state_files.NAMES)


def migrate(directory: str, is_dry_run: bool = False) -> None:
    """Brings a grading directory, or a term with all its deadlines, to today's format.
    Raises Fatal if it has a later format, or if it needs a change but must get none."""
    directories = [directory]
    if Path(directory, term_settings.FILE).is_file():
        top = Path(directory).resolve()
        directories = [str(top), *map(str, sorted(top.glob("grades/*")))]
    directories = list(filter(os.path.isdir, directories))
    due = [path for path in directories if needs_migration(path)]
    if not due:
        return
    refusal = DRY_RUN if is_dry_run else ""
    if not all(os.access(path, os.W_OK) for path in [directory, *due]):
        refusal = READ_ONLY
    rewriters = [Rewriter(path, refusal) for path in directories]
    with contextlib.ExitStack() as stack:
        if not refusal:
            stack.enter_context(grading_dir.lock_for_writing(directory))
        run_steps(rewriters)
    for rewriter in rewriters:
        if rewriter.has_changed and rewriter.backup.exists():
            terminal.say(
                f"{rewriter.directory} now has this version's format; the files that "
                f"were changed are kept in {rewriter.backup.name}/"
            )


def is_older(directory: str) -> bool:
    """Returns whether an earlier version has stored something in the directory. Raises
    Fatal if a later one has."""
    if grading_dir.format_of(directory) == grading_dir.FORMAT:
        return False
    return any(Path(directory, name).exists() for name in STORED)


def needs_migration(directory: str) -> bool:
    """An instructor may also bring an old form into a migrated directory."""
    return (
        is_older(directory)
        or state_files.lacks_journal(directory)
        or Path(directory, UNFINISHED).exists()
        or overrides_file.has_old_form(directory)
        or bool(course_toml.without_weights(directory))
    )


def is_deadline(directory: str) -> bool:
    """Returns False for a term's other directories: its own, those of batches, and
    those that course.toml no longer names."""
    term = term_settings.find_term(directory)
    if term is None:
        return True
    deadlines = [os.path.realpath(deadline.directory) for deadline in term.deadlines]
    return os.path.realpath(directory) in deadlines


def run_steps(rewriters: list[Rewriter]) -> None:
    """rewriters: for a term, its own comes first."""
    for rewriter in rewriters:
        rewriter.finish()
    course_toml.migrate(rewriters[0])
    for rewriter in rewriters:
        if is_older(rewriter.directory):
            unmarked_rosters.migrate(rewriter)
    state_files.migrate(rewriters)
    older = [rewriter for rewriter in rewriters if is_older(rewriter.directory)]
    unnumbered = [each for each in older if not grading_dir.format_of(each.directory)]
    # It loads the grader, which most commands do not need.
    from grading.migration import results_v1

    for rewriter in unnumbered:
        results_v1.migrate(rewriter)
        result_files.migrate(rewriter)
        shown_file.migrate(rewriter)
        journal_events.migrate(rewriter)
    # These steps read all journals of the term, with today's gradebook.
    for rewriter in rewriters:
        if not is_deadline(rewriter.directory):
            continue
        if rewriter in unnumbered:
            worksheets.migrate(rewriter)
        overrides_file.migrate(rewriter)
    for rewriter in older:
        export_histories.migrate(rewriter)
        if not rewriter.refusal:
            rewriter.keep_copies("gradebook.csv", "term.csv")  # they may have edits
            grading_dir.record_format(rewriter.directory)
