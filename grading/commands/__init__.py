"""The commands of grading/grade. Only they use both the grader and the gradebook."""
