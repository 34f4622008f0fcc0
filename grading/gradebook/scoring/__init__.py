"""Turns attempts and the instructor's decisions into grades, or into doubts.

Start with rules.py, which has the manual's rules. evaluation.py applies them to
the records of grades.py, which ledger/ reads from files. This package gets data and
returns data: it touches no file, as test_pure_scoring.py checks.
"""
