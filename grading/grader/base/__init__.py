"""Basics for the whole grader: errors, safe text, disk space."""
