"""Tests of the gradebook, mostly through the commands."""
