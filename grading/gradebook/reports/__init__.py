"""Shows one deadline's grades to students and instructors. commands/report.py calls it.

    student_view.py    what a student may see, for all reports and exports
    student_page.py    a student's report, with student_summary.py and outcomes.py
    page_files.py      renders only the reports whose inputs have changed (stamps.py)
    check_findings.py  what the checks have found, for all reports and exports
    class_page.py      the instructor's overview, with needs_attention.py and
                       class_failures.py
    gradebook_csv.py   the grades for a spreadsheet
    results_json.py    all results, for programs
    terminal_table.py  the grades for the terminal, with class_remarks.py
    changes.py         what has changed since the last report (shown_grades.py)
"""
