"""Builds the autograder for Gradescope, which runs commands/autograde.py."""
