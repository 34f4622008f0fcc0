"""Grades a class: the code behind grading/grade.

In the order of the work: base, formats, intake, sandbox, judging, records,
scoring, ledger, reports, exports, commands, term, gradescope. Each imports only
earlier ones.
"""
