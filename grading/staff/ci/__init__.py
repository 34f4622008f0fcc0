"""Continuous integration (.ci/run), make release-check, and make nightly.

    steps.py        the tables of steps
    __main__.py     the command line
    whole.py        runs a whole table; beside.py runs two of its steps at once
    night.py        a nightly run; schedule.py chooses its steps from history.py
    running.py      runs or skips one step; process.py starts and ends its command
    environment.py  the cache, and the variables that steps see
    report.py       the table, the failures and the count of tests
"""
