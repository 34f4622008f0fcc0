"""Writes the pages for students and instructors. Start with commands/report.py."""
