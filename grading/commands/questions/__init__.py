"""`grade questions`: draws and prints the questions of an oral check.

It runs no code. The questions and their recorded runs are data in
grading/staff/questions/, since handouts and autograders omit that directory.
"""
