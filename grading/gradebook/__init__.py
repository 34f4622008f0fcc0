"""Computes grades from results, rosters, the journal and the instructor's files.

    settings/   reads the term's course.toml
    records/    stores what happened, in a journal
    lists/      replays the rosters, to find who is in the class
    scoring/    turns attempts and decisions into grades, without touching a file
    ledger/     gathers the inputs for scoring/; start with ledger/term_ledger.py
    reports/    writes the pages for students and the instructor
    exports/    writes the files for the LMS (the course system, such as Moodle)

Each package imports only those above it, and none imports the grader. scoring/grades.py
defines the terms that they share.
"""
