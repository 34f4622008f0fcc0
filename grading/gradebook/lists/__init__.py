"""Reads rosters: who is in the class, and what each row says about a student's work.

    enrollment.py     replays a term's rosters; start here
    roster_file.py    parses one roster
    registry.py       recognizes the same person in different rosters
    people_index.py   looks up people and teams by name or id
    team_names.py     compares the names of teams
    worksheet.py      reads the dates in Moodle's grading worksheet
"""
