"""Reads class lists, attempts and the instructor's files, and has them scored.

Start with class_scores.py, which opens a Book for each deadline.
"""
