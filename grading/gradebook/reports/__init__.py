"""Writes the pages for students and instructors. Start with report.py."""
