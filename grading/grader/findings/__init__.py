"""Decides what the findings of runs come to. Nothing here starts a program.

The prices are in each release's table (grading/support/findings.py).
"""
