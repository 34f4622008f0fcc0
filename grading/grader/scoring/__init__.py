"""Turns stored attempts and the instructor's decisions into grades.

Start with grades.py; class_scores.py reads its input.
"""
