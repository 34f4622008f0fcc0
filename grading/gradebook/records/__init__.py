"""Keeps the inputs of a grading directory. Start with journal.py."""
