"""Writes grades and feedback in the formats that other programs import.

    for an LMS (the course system, such as Canvas or Moodle)
        lms_import.py       the file from which the LMS imports points
        import_formats.py   that file's format in each LMS
        grade_column.py     the roster's column that gets the points
        merge.py            whether the points may replace a grade in that column
        export_record.py    what earlier exports have written there
        feedback.py         a student's feedback as plain text
        report_zip.py       the zip from which the LMS hands out reports
        report_paths.py     where each report goes in that zip
        zip_files.py        keeps the unchanged members of that zip
    for other programs
        github.py, gradescope.py, junit.py
    for a whole term
        term_table.py       each student's total
        term_reports.py     the totals as text, HTML and CSV
"""
