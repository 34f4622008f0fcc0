"""`grade questions`: prepares an oral check, in which students explain their own code.

Each student gets a sheet of three questions. A question asks what would go wrong if the
student's code had a certain bug; the assistant's copy has the answer.

    command.py     the command; start here
    catalog.py     reads the questions
    work.py        finds the code that a student has written
    functions.py   finds the functions in C source
    draw.py        chooses each student's questions
    sheets.py      renders a sheet, with diagram.py

It runs no code. The questions and their recorded runs are data in
grading/staff/questions/, since handouts and autograders omit that directory.
"""
