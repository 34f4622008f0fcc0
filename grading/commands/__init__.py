"""Implements the commands of grading/grade, which instructors use to grade a class.

usage.py parses the command line, and dispatch.py runs a command on one grading
directory. In a term, term/ comes first. Only this package uses both the grader, which
tests submissions, and the gradebook, which turns test results into grades.
"""
