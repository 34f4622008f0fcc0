"""Imitates the course systems that have rules of their own (see ../systems.py).

    canvas.py         Canvas with its late policy, and Gradescope
    moodle.py         Moodle's settings and events in a term
    moodle_server.py  Moodle's files, as real servers write them
"""
