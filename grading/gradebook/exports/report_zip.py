"""Writes the zip from which the course system (LMS) hands out the students' reports.

    DIR/export/SYSTEM-reports.zip       the reports that students do not have yet
               SYSTEM-all-reports.zip   all reports, if some were delivered before

The grader cannot see whether a zip was uploaded. So the instructor deletes the zip
after uploading it, and its reports then count as delivered. A delivered report is
exported again only if it changes. The journal, the grading directory's log of events,
records what each zip contained.

A report is left out if its grade is in doubt, or if it could reach anyone but its
authors (report_paths.py). Teammates with different grades get one common report
(team_report.py).

A Book has one deadline's grades. Each submission that counts has a Result, with its
test outcomes, and a Score. A *doubt* is a reason to withhold a grade. Its *evidence* is
a sign in a roster or download, such as an upload that is not graded.
"""
import collections
import functools
import os

from grading.gradebook.exports import team_report
from grading.gradebook.exports.feedback import feedback_lines, print_remark
from grading.gradebook.exports.report_paths import (
    convert_report,
    is_moodle_group_work,
    lacks_moodle_upload,
    may_be_misread,
    paths_of_report,
    shared_uploads,
    would_reach_teammates,
)
from grading.gradebook.exports.zip_files import Member, ZipWriter
from grading.gradebook.ledger.book import Book, ScoredResult
from grading.gradebook.records import events
from grading.gradebook.records.events import ReportsExported
from grading.gradebook.records.journal import Journal
from grading.gradebook.reports import doubts, page_files, stamps, student_page
from grading.gradebook.reports.stamps import Stamps
from grading.gradebook.scoring.points import Score
from grading.results.results import Result
from grading.support import terminal
from grading.support.text import plural

# Why a report has no path in the zip, for the systems with a reason of their own.
WHY_NO_PATH = {"moodle": "Moodle has no name that reaches only their authors"}
SEEN_BY_TEAMMATES = "teammates would see them"
MISREAD = "Moodle 4.1 to 4.3 would give them to the student with the group's number"


def is_withheld(book: Book, result: Result, score: Score) -> bool:
    """Returns whether a report is held back because of a doubt.

    A report is held back if its total is in doubt, or if there is evidence of other
    work or other authors. Otherwise, a report without a total, such as one that lacks
    manual points, is handed out and says that it is not final.
    """
    for grade in book.grades_by_submission[result.name]:
        if any(doubt.evidence for doubt in grade.doubts):
            return True
    return score.total is not None and bool(doubts.why_not_final(book, result, score))


def is_in_another_section(book: Book, result: Result) -> bool:
    """Returns whether the authors are in another section of the class: all are on some
    roster, but none is on the roster that this export uses."""
    roster = book.people.current_roster
    uids = {grade.person.uid for grade in book.grades_by_submission[result.name]}
    if not roster:
        return False
    in_any_roster = book.people.rows.keys()  # of this deadline
    are_enrolled = uids <= in_any_roster
    return are_enrolled and roster.rows.keys().isdisjoint(uids)


class DeliveryState:
    """The reports that students already have, according to the journal.

    Each dictionary maps the name of a report's page to the report's checksum.
    """

    def __init__(self, lms_name: str, journal: Journal, is_zip_deleted: bool) -> None:
        self.delivered: dict[str, str] = {}
        self.in_zip: dict[str, str] = {}  # the reports in the current zip
        for event in journal.all_events(ReportsExported):
            if event.system == lms_name:
                self._replace_zip(event.reports, event.follows_upload)
        # The last zip had reports and was deleted, so it counts as uploaded.
        self.follows_upload = is_zip_deleted and bool(self.in_zip)
        # The reports that still wait in the last zip.
        self.undelivered = {} if is_zip_deleted else self.in_zip
        # The export that follows replaces the last zip too.
        self._replace_zip({}, is_zip_deleted)

    def _replace_zip(self, reports: dict[str, str], was_uploaded: bool) -> None:
        """Records that a zip of `reports` replaces the previous zip.

        was_uploaded: the previous zip was uploaded to the LMS.
        """
        if was_uploaded:
            self.delivered |= self.in_zip
        else:  # the student may have this version of the report, or an earlier one
            for name in self.in_zip:
                self.delivered.pop(name, None)
        self.in_zip = reports


class ReportZip:
    """The reports for an LMS to hand out, and the names of those that are left out."""

    def __init__(self, lms_name: str, book: Book, delivery: DeliveryState) -> None:
        self.lms_name = lms_name
        self.book = book
        self.delivery = delivery
        self.stamped = Stamps(book.directory)
        self.files: dict[str, Member] = {}  # by their paths in the zip
        self.left_out: dict[str, list[str]] = collections.defaultdict(list)  # by reason
        self.new_files: dict[str, Member] = {}  # those that were not delivered yet
        self.new_checksums: dict[str, str] = {}  # by the names of their pages
        self.shared_uploads = shared_uploads(lms_name, book)
        self.in_comments: list[str] = []  # the students who get no file from Moodle
        # By label: the reports that are each for only some members of a team.
        split: dict[str, list[ScoredResult]] = collections.defaultdict(list)
        for result, score in book.scored:
            if would_reach_teammates(lms_name, book, result):
                label = book.counted_attempt(result).attempt.label
                split[label].append((result, score))
            elif self._is_due(result, score):
                self._add(book, result, score, pages=[result])
        for reports in split.values():
            if all(self._is_due(result, score) for result, score in reports):
                self._add_for_team([result for result, _ in reports])

    def _is_due(self, result: Result, score: Score) -> bool:
        """Returns whether this export should hand out a report. The export lists the
        withheld students with their doubts."""
        return not is_withheld(self.book, result, score) and self._belongs_in_zip(
            result
        )

    def _add_for_team(self, results: list[Result]) -> None:
        """Adds one common report in place of the members' own."""
        team = team_report.members_of(self.book, results[0])
        if len(team) < len(self.book.counted_attempt(results[0]).attempt.members):
            # Another upload counts for one of the members.
            self._leave_out(SEEN_BY_TEAMMATES, results)
            return
        book = team_report.book_of_team(self.book, team)
        [(result, score)] = book.scored
        self._add(book, result, score, pages=results)

    def _leave_out(self, reason: str, results: list[Result]) -> None:
        """Records that the instructor has to send these results' pages."""
        self.left_out[reason] += [f"{result.name}.html" for result in results]

    def _belongs_in_zip(self, result: Result) -> bool:
        """Returns whether a report is for this roster's section. Another section's
        report belongs too if it still waits in the zip, its student is still enrolled,
        and the roster has no groups."""
        book = self.book
        if not is_in_another_section(book, result):
            return True
        author = book.grades_by_submission[result.name][0].person
        is_enrolled = author.uid in book.people.enrolled_uids
        is_waiting = result.name in self.delivery.undelivered
        return is_waiting and is_enrolled and not is_moodle_group_work(book)

    def _add(
        self, book: Book, result: Result, score: Score, pages: list[Result]
    ) -> None:
        """Adds a report's files, or records why the report is left out.

        pages: the results whose files in pages/ the report stands for.
        """
        lms_name = self.lms_name
        paths = paths_of_report(lms_name, book, result)
        if result.upload in self.shared_uploads:
            self._leave_out(SEEN_BY_TEAMMATES, pages)
        elif lms_name != "moodle" and result.label in book.people.regrouped:
            self._leave_out("their teams have changed", pages)
        elif lms_name == "moodle" and may_be_misread(book, result, paths):
            self._leave_out(MISREAD, pages)
        elif paths:
            self._add_files(book, result, score, paths)
        elif lms_name == "moodle" and lacks_moodle_upload(book, result):
            team = book.grades_by_submission[result.name]
            self.in_comments += [grade.person.name for grade in team]
        else:
            reason = WHY_NO_PATH.get(
                lms_name, "their uploads' names or formats do not fit"
            )
            self._leave_out(reason, pages)

    def _convert(self, path: str, page: student_page.Page, lines: list[str]) -> bytes:
        """Returns a report as the file at this path of the zip."""
        html = page_files.content_of(page, self.stamped)
        return convert_report(path, html, "\n".join(lines) + "\n")

    def _add_files(
        self, book: Book, result: Result, score: Score, paths: list[str]
    ) -> None:
        """Adds a report to `files`. Adds it to new_files too if it differs from the
        delivered one, or if its points have not reached the LMS."""
        page = student_page.page_of(book, result, score)
        lines = feedback_lines(book, result, score)
        inputs = stamps.checksum_of(page_files.checksum_of(page), lines)
        files = {
            path: Member(inputs, functools.partial(self._convert, path, page, lines))
            for path in paths
        }
        self.files |= files
        uids = sorted(
            grade.person.uid for grade in book.grades_by_submission[result.name]
        )
        content = [result.label, uids, book.reveal, lines]
        checksum = events.checksum(ascii(content).encode())
        is_delivered = self.delivery.delivered.get(result.name) == checksum
        if not is_delivered or book.exported_uids.intersection(uids):
            self.new_files |= files
            self.new_checksums[result.name] = checksum


def print_zip_warnings(reports: ReportZip, all_reports_path: str) -> None:
    """Prints which reports are left out, and why.

    all_reports_path: the path of the zip that also has the delivered reports.
    """
    book = reports.book
    for reason, pages in reports.left_out.items():
        print_remark(
            f"reports are left out, since {reason}; send them yourself from "
            f"{book.directory}/pages/: {terminal.listing(pages)}"
        )
    if reports.in_comments:
        print_remark(
            "Moodle takes no file for a team without an upload, so the failures are in "
            f"the comments for: {terminal.listing(reports.in_comments)}"
        )
    delivered_count = len(reports.files) - len(reports.new_files)
    if delivered_count and reports.delivery.follows_upload:
        print_remark(
            f"not exported again, since you deleted the last zip: "
            f"{plural(delivered_count, 'report')}; {all_reports_path} has all"
        )
    elif not reports.files:
        print_remark("no reports were written")


def write_report_zip(lms_name: str, directory: str, book: Book) -> list[str]:
    """Writes the zip of the reports that students do not have yet. Returns a list with
    its path, or [] if there are no such reports."""
    name = f"export/{lms_name}-reports.zip"
    name_of_all = f"export/{lms_name}-all-reports.zip"
    path = f"{directory}/{name}"
    journal = book.received_attempts.journal
    # Deleting all of export/ says nothing about an upload.
    is_zip_deleted = os.path.isdir(f"{directory}/export") and not os.path.exists(path)
    delivery = DeliveryState(lms_name, journal, is_zip_deleted)
    reports = ReportZip(lms_name, book, delivery)
    print_zip_warnings(reports, f"{directory}/{name_of_all}")
    has_delivered = len(reports.new_files) < len(reports.files)
    stamped = Stamps(directory)
    with ZipWriter(stamped, [name, name_of_all]) as zips:
        zips.write(name_of_all, reports.files if has_delivered else {})
        if delivery.follows_upload:  # a new zip would hide that the last was deleted
            journal.add(ReportsExported(lms_name, {}, True))
            journal.save()
        # A missing zip counts as delivered. So that a crash cannot fake a delivery, the
        # zip is written before its event in the journal, and removed after that event.
        if reports.new_files:
            zips.write(name, reports.new_files)
        if reports.new_checksums != delivery.undelivered:
            journal.add(ReportsExported(lms_name, reports.new_checksums, False))
            journal.save()
        if not reports.new_files:
            zips.write(name, {})  # removes the zip
    stamped.save()
    return [path] if reports.new_files else []
