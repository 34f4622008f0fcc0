"""Tests of the commands that handle terms, questions and clusters."""
