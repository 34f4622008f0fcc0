"""Runs a term: the instructor's directory of settings, own tests, handouts and grades.

    actions.py             `grade term ...`; start here
    deadline_commands.py   `grade LAB`, `grade report` and others, inside a term
    whole_term.py          `grade term table` and `grade term export`
    opening.py             finds and checks the term, for every command
    editions.py            the record of what was handed out, with drafts.py,
                           edition_labs.py and course_sources.py
    scheme.py, weights.py  the points of tests, and the weights of deadlines
    publish.py             handouts and autograders, with term_def.py and products.py
    open_designs.py        holds back a handout that reveals an open variant's design
    own_texts.py           the instructor's notes and pages, with handout_files.py
    known_solutions.py     earlier and public solutions, for the export `similar`
    correction.py          grading again with changed tests, with upgrade.py
    website.py             the term's web site

gradebook/settings/term_settings.py reads the settings, course.toml.
"""
