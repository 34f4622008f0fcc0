"""report - what people get to see of a grading.

    DIR/students/labN/NAME.json  an attempt and its results: results.py
        pages/NAME.html          for the student: student_page.py
        index.html               for the instructor: class_page.py
        gradebook.csv            for spreadsheets: gradebook_csv.py
        results.json             all of it, for programs: results_json.py

All but the first are generated from the first and from the instructor's files
(term_ledger.py). changes.py announces the grades that have changed.
"""
import dataclasses
import os
import typing

from grading.support import edits, terminal
from grading.support.errors import Fatal
from grading.support.text import clean
from grading.grader import recording
from grading.grader.intake.intake import Submission
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging import judge
from grading.gradebook.records import attempts, grading_dir
from grading.commands import regrade, to_type
from grading.results import results
from grading.gradebook.reports import (
    changes, class_page as index, class_remarks, gradebook_csv, page_files,
    results_json, shown_grades, terminal_table)
from grading.gradebook.reports.stamps import Stamps
from grading.gradebook.exports.import_formats import IMPORT_FORMATS
from grading.gradebook.ledger import point_files
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.term_ledger import CommandInputs, Ledger
from grading.support import record


def check(ledger: Ledger, out: str, lab: Lab,
          graded: typing.Iterable[judge.Graded]) -> Book:
    """Raises Fatal if one of the instructor's files cannot be used: an override
    matches nothing, for example. Call it before the first run, with a
    judge.Graded for each submission. While the tests are not known, give it
    submissions without tests."""
    others = [n for n in attempts.graded_labs(out) if n != lab.number]
    late, lines = f"{out}/late.csv", point_files.read_overrides(out)
    if others and (lines.overrides or os.path.exists(late)):
        path = lines.path if lines.overrides else late
        raise Fatal(f"{path}: may be meant for lab {others[0]}, which was "
                  "graded into this directory, too: name another with "
                  "--out")
    return ledger.book(out, lab.number,
                       [recording.of_graded(lab, g) for g in graded]).require_valid()


def show(whole: Book, graded: typing.Iterable[judge.Graded] | None = None) \
        -> None:
    """Prints all grades, or those from what was just `graded`. Of several
    submissions that were graded, it leaves out those without any change."""
    if graded is None:
        show_students(whole, set(whole.grades))
        return
    names = {one.name for one in graded}
    labels = {attempt.label for attempt in whole.attempts
              if attempt.result.name in names or
              attempt.label.rpartition("@")[0] in names}
    uids = {uid for uid, grade in whole.grades.items()
            if any(rated.attempt.label in labels for rated in grade.attempts)}
    if len(names) > 1:
        uids &= shown_grades.changed_uids(whole)
    show_students(whole, uids)


def show_changed(whole: Book) -> None:
    """Prints only the grades that differ from those last shown."""
    show_students(whole, shown_grades.changed_uids(whole))


def show_students(whole: Book, uids: set[str]) -> None:
    """Prints these students' rows, the new facts, the warnings, and the
    changes of all grades."""
    rows = [(result, score) for result, score in whole.scored
            if any(grade.person.uid in uids
                   for grade in whole.grades_by_submission[result.name])]
    remarks = [
        *shown_grades.take_new_facts(whole.directory, "grading",
                                     class_remarks.facts_about_grading(whole)),
        *shown_grades.take_new_facts(whole.directory, "students",
                                     class_remarks.facts_about_students(whole)),
        *class_remarks.warnings(whole)]
    remarks = [to_type.with_program(remark) for remark in remarks]
    if rows or remarks:
        print(terminal_table.format_table(rows, remarks))
    # next_step.py asks for these formats.
    changes.announce_deadline(whole, unmentioned=IMPORT_FORMATS)


def people(out: str, lab: Lab, submissions: typing.Iterable[Submission],
           given: CommandInputs = CommandInputs()) -> tuple[str, list[str]]:
    """What the class list and the instructor's other files say of submissions
    that were not graded yet, beside those that were, and what is wrong with
    these files. The submissions get the dates that the list has."""
    found = {result.label: (one, result) for one in submissions
             for result in [recording.of_graded(lab, judge.Graded(one, []))]}
    new, ledger = [result for _, result in found.values()], Ledger(out, given)
    whole = ledger.book(out, lab.number, new) if results.are_in(out) else \
        ledger.compute_book(out, lab.number, new)
    for attempt in (one for one in whole.attempts if one.label in found):
        mine, result = found[attempt.label][0], attempt.result
        mine.date, mine.uploaded = result.date, result.uploaded
    return "\n".join([
        *map(clean, ledger.describe_enrollment_changes()),
        *class_remarks.all_remarks(whole),
        *class_remarks.name_list("handed in late", [
            f"{r.shown} ({one.lateness_text})" for r, _ in whole.scored
            if (one := whole.counted_attempt(r)).days_late and one.attempt.label in found])
    ]), whole.errors


class Effort(typing.NamedTuple):
    """What a call of the grader took."""

    machine: float  # the factor of all time limits
    seconds: float
    processor: float  # seconds of processor time


def write(out: str, lab: Lab, graded: typing.Iterable[judge.Graded],
          about: Effort) -> Book:
    """Stores what was just graded, and writes all reports."""
    now = record.now()
    os.makedirs(out, exist_ok=True)
    with grading_dir.lock_for_writing(out):
        for one in graded:
            regrade.store_result(out, dataclasses.replace(
                recording.of_graded(lab, one), graded=now,
                machine=about.machine, seconds=about.seconds,
                processor=about.processor))
        ledger = Ledger(out)
        return publish(ledger, ledger.book(out, lab.number))


def again(out: str, lab: str, given: CommandInputs = CommandInputs(),
          reveal: str | None = None) -> Book:
    """Writes all reports again, after one of the instructor's files has
    changed."""
    graded = attempts.graded_labs(out)
    if lab not in graded and (
            graded or not os.path.exists(os.path.join(out, "index.html"))):
        raise Fatal(f"lab {lab} was not graded into {out}" + "".join(
            f": lab {other} was" for other in graded[:1]))
    with grading_dir.lock_for_writing(out):
        ledger = Ledger(out, given)
        return publish(ledger, ledger.book(out, lab), reveal)


def keep(ledger: Ledger, *books: Book) -> None:
    """Stores a given class list, and says what it changes."""
    said = ledger.describe_enrollment_changes()
    ledger.save(*(book.require_valid() for book in books))
    terminal.say(*said)


def publish(ledger: Ledger, whole: Book, reveal: str | None = None) -> Book:
    """Writes all reports. If a line of the instructor's is wrong, it raises
    Fatal and writes nothing. The caller holds the lock for writing."""
    out = whole.require_valid().directory
    keep(ledger, whole)
    shown_grades.save(out, shown_grades.last_shown(whole))
    grading_dir.save_options(out, reveal=reveal)
    whole.reveal = reveal or whole.reveal
    stamped = Stamps(out)
    page_files.write_all(whole, stamped)
    edits.write(out, {"index.html": index.render_class_page(whole),
                      "gradebook.csv": gradebook_csv.render_gradebook(whole)})
    results_json.write(whole, stamped)
    stamped.save()
    return whole
