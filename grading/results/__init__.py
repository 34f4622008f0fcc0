"""The result file, which the grader writes and the gradebook reads."""
