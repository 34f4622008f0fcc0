"""Stores what happened in a grading directory, and reads it back.

    journal.py         the append-only file of events; start here
    events.py          the kinds of events, which field_types.py checks
    attempts.py        joins the stored results with the downloads in the journal
    grading_dir.py     the directory's default location, locks and options
    legacy_*.py        read the files of versions up to 7.0
    first_release.py   reads the directories of version 1
"""
