"""Turns a submission into a result file. It knows no roster and no due date.

In the order of the work: intake, sandbox, judging, recording.py. The names and
times in a download are copied into the result, for the gradebook.
"""
