"""Reads rosters, attempts and the instructor's files, and passes them to scoring/.

Start with term_ledger.py, which computes a Book (book.py) for each deadline. It takes
these steps:

    step                       modules
    find the teams             initial_teams, teams, deadline_people
    find each attempt's team   authors, attribution, who_file, single_archives
    check Moodle's worksheets  worksheet_check
    find each upload's time    upload_replay, upload_matcher, upload_times, time_parser
    read the decisions         decision_reader, decision_history, late_file,
                               point_files
    look for warning signs     roster_evidence, disputes
    compute the grades         deadline_reader, free_days

student_ledger.py takes the last step for only one student.
"""
