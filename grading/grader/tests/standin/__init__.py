"""A stand-in course, which the real grader and the real `run-tests` can grade in a
fraction of a second.

Its submissions are really compiled, and its tests are real processes. But a test only
reports the finding that the submission's file asks for.

    course.py     writes the course, and submissions
    test.sh       every test program
    disturb.py    disturbs gradings, in this course or in a real one
"""
