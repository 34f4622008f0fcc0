"""Brings a term or grading directory of an earlier release to today's format.

This is the only package that knows old formats. commands/directories.py calls it before
a command reads a directory. DIR/format has the number of the directory's format; up to
version 11.0, there was no such file.

    steps.py              the order of the steps; start here
    rewriter.py           changes files, with a backup, so that a kill loses nothing
    course_toml.py        the default weights of a term's first format
    results_v1.py         the results of version 1, which had no file for each attempt
    default_directory.py  where version 1 kept them
    result_files.py       later results, with outcomes.py and check_failures.py
    state_files.py        what versions up to 7.0 stored instead of a journal
    journal_events.py     events and fields that today's journal does not have
    worksheets.py         Moodle worksheets that an earlier version has accepted
    shown_file.py         shown.json up to 9.0
    export_histories.py   the record of exports up to 12.0, in export/
    unmarked_rosters.py   rosters in UTF-16 without a byte order mark, up to 12.0
    overrides_file.py     overrides.csv up to 8.0, with override_rows.py
    steps_files.py        a stored release's steps.txt, which stays unchanged on disk

To change a format, raise grading_dir.FORMAT and add a step.
"""
from grading.migration.steps import migrate

__all__ = ["migrate"]
