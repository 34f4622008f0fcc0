"""Reads DIR/who.csv, in which the instructor names the authors of submissions.

The file is needed if a submission's name fits no student of the roster, or several. It
has one entry for each author, with the submission's name and the student:

    submission_9001,400101
    submission_9001,bob@example.edu

An entry may also give a student's old and new id; lists/enrollment.py uses those.
"""
import os
from collections.abc import Callable

from grading.formats import spreadsheet
from grading.formats.people import Person
from grading.gradebook.lists.roster_file import WHO_FILE
from grading.support.errors import Fatal

HEADER_TITLES = ("student", "who")  # of the second column, if there is a header


class WhoFile:
    """The entries of one who.csv."""

    def __init__(self, directory: str) -> None:
        self.path = os.path.join(directory, WHO_FILE)
        self.authors: dict[str, list[Person]] = {}  # by the submission's name
        self.first_line: dict[str, int] = {}  # by the submission's name

    def read(self, find_student: Callable[[str], Person | None]) -> None:
        """Reads the file, if it exists. Raises Fatal if an entry does not name exactly
        one student.

        find_student: returns the only student with a name or id, or None.
        """
        if not os.path.exists(self.path):
            return
        for line_number, cells in spreadsheet.lines(self.path, {"submission"}):
            submission, student, *_ = [*cells, "", ""]  # either cell may be missing
            submission = submission.removesuffix(".html")  # a report's name also works
            person = find_student(student)
            is_header = line_number == 1 and student.casefold() in HEADER_TITLES
            if person is not None:
                self.authors.setdefault(submission, []).append(person)
                self.first_line.setdefault(submission, line_number)
            elif not is_header:
                raise Fatal(
                    f'{self.path}:{line_number}: "{student}" is not the '
                    "name, id or address of one person in the roster"
                )
