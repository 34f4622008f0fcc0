"""Cuts the students' handouts out of the reference, and checks them.

The grader executes each release's labs.py by its path, so that file stays
here and imports nothing from the project.
"""
