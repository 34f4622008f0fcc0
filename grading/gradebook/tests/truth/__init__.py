"""Plays random terms, and compares every exported grade with the true one.

    world.py          people, teams, uploads, extensions and decisions
    received.py       which of them the accepted files have shown
    true_grade.py     the numbered rules of docs/reference/grading-rules.md
    systems.py        what a course system shows, hides and imports
    lms/              Canvas, Gradescope and Moodle
    desk.py           commands and files, the only contact with the grader
    instructor.py     grades, exports and decides
    exporter.py       the instructor's careless exports, imports and typed grades
    remedies.py       what the instructor does about each doubt
    invariants.py     what must hold after an export, and at the end
    timeline.py       the events of one term

Read next: test_true_grades.py.
"""
