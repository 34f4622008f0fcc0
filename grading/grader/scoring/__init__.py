"""Turns stored attempts and the instructor's decisions into grades.

Start with rules.py, which has the manual's rules. evaluation.py applies them to
the records of grades.py, and class_scores.py reads those from files.
"""
