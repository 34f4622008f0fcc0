"""Converts an old export history to the format of exports/export_history.py.

An export history records the grades that were written to *import files*, which the
instructor uploads to the LMS. The old format is an unordered list of [column title,
student, value]:

    [["Lab 1", "901", "17"], ["Lab 1", "902", "20"]]

Today's format has the cells of each column's import files, oldest first:

    {"comments": {}, "columns": {"Lab 1": {"files": [{"901": "17"}, {"902": "20"}]}}}
"""
from collections.abc import Callable

from grading.gradebook.records.events import JsonObject

Cells = dict[str, str]  # one column of an import file: the value of each student
UNKNOWN = "?"  # stands for a lost value, and differs from every real one


def upgrade_history(
    stored: JsonObject | list[list[str]], read_last_file: Callable[[str], Cells]
) -> JsonObject:
    """Returns a stored export history in today's format, whichever format it has.

    read_last_file: returns a column of the last import file, given its title.
    """
    if not isinstance(stored, list):
        return stored
    # By column title, and then by student: all values that were exported.
    values: dict[str, dict[str, list[str]]] = {}
    for title, student, value in stored:
        values.setdefault(title, {}).setdefault(student, []).append(value)
    comments = values.pop("comment", {})
    columns = {
        title: {"files": reconstruct_files(values[title], read_last_file(title))}
        for title in values
    }
    return {"comments": comments, "columns": columns}


def reconstruct_files(values: dict[str, list[str]], last_file: Cells) -> list[Cells]:
    """Returns import files, oldest first, that would have exported these values.

    The order of a student's values was not stored. The last value is known only if
    there is just one, or if the last import file has it. Otherwise it is UNKNOWN.
    """
    files: list[Cells] = []
    last_values: Cells = {}
    for student, exported in values.items():
        if len(exported) == 1:
            last_values[student] = exported[0]
            continue
        last_values[student] = last_file.get(student, UNKNOWN)
        older_values = [value for value in exported if value != last_values[student]]
        files += [{student: value} for value in older_values]
    return files + [{student: value} for student, value in last_values.items()]
