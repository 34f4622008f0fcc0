"""Turns attempts and the instructor's decisions into grades, or into doubts.

Start with rules.py, which has the manual's rules. evaluation.py applies them to
the records of grades.py, which ledger/ reads from files.
"""
