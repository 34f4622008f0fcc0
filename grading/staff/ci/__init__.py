"""Continuous integration (.ci/run) and the nightly checks (make nightly).

    steps.py        the two tables of steps
    __main__.py     the command line
    change.py       a run of CI; beside.py runs two of its steps at once
    night.py        a nightly run; schedule.py chooses its steps from history.py
    running.py      runs or skips one step; process.py starts and ends its command
    environment.py  the cache, and the variables that steps see
    report.py       the table, the failures and the count of tests
"""
