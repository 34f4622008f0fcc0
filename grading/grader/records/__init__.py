"""Stores what was graded in a grading directory. Start with results.py."""
