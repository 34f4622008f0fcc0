"""Writes the feedback that an LMS hands out to students.

There are two kinds: a comment in Moodle's worksheet, and a zip of all reports.

An LMS matches a report to its student by the file or directory name,
which must be the same as in the system's download. A report has its authors' code, so
one that could reach anyone else is left out.

The grader cannot see whether a zip was uploaded. So a report stays in the zip until the
instructor deletes the zip; after that, it is exported again only if it changes.
"""
import collections
import html
import io
import os
import re
import sys
import tarfile
import time
import typing
import zipfile
from pathlib import Path

from grading.formats.file_tree import JOIN, SOURCE, first
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import team_names
from grading.gradebook.records import events
from grading.gradebook.records.events import ReportsExported
from grading.gradebook.records.journal import Journal
from grading.gradebook.reports import doubts, outcomes, student_page
from grading.gradebook.scoring import points
from grading.gradebook.scoring.points import Score
from grading.results import hidden_tests
from grading.results.results import Result
from grading.support import terminal
from grading.support.storage import write_whole
from grading.support.text import clean, plural

FAILED_TESTS_MAX = 10  # the most that a comment names


class Naming(typing.NamedTuple):
    """How an LMS names files."""

    download: str  # the pattern of a submission's name in a download
    report: str  # the report's path in the zip


NAMING = {
    # Canvas shows a report under the name of the file that was handed in.
    "canvas": Naming(r"[^/]*?(?:_\d+|anon_[^_/]+)_\d+_[^/]+", "{name}"),
    "brightspace": Naming(r"\d+-\d+ - [^/]+ [AP]M", "{name}/{report}"),
    "ilias": Naming(r"[^/]+_[^_/]+_\d+", "multi_feedback/{name}/{report}"),
}
SYSTEMS = ("moodle", *NAMING)
# Why a report has no path in the zip, for the systems with a reason of their own.
WHY_NO_PATH = {"moodle": "Moodle has no name that reaches only their authors"}
# The suffixes of archives, each with its compression.
COMPRESSION_BY_SUFFIX = {
    "zip": "zip",
    "tar": "",
    "gz": "gz",
    "tgz": "gz",
    "bz2": "bz2",
    "tbz": "bz2",
    "tbz2": "bz2",
    "xz": "xz",
    "txz": "xz",
}
# A directory in Moodle's download. In a group assignment, its number is the group's;
# before Moodle 4.1, each member had a directory.
MOODLE_DIRECTORY = re.compile(r"(?:^|/)([^/_]*_(\d+))_assignsubmission_")
# Turns a student's name into its form in such a directory.
MOODLE_NAME_CLEANUP = str.maketrans("_", " ", "&<>\"`|':/\\")


def say(text: str) -> None:
    """Prints a remark to standard error."""
    sys.stdout.flush()  # keeps the order if both streams go to one file
    lines = terminal.wrap(text) if sys.stderr.isatty() else [clean(text)]
    print(*lines, sep="\n", file=sys.stderr)


# --- comments ----------------------------------------------------------------


def failed_tests(result: Result) -> list[str]:
    if not result.built:
        return []
    return [
        test.name for test in result.tests if result.outcomes[test.title].word == "fail"
    ]


def sentences(book: Book, result: Result, score: Score) -> list[str]:
    """Returns a student's feedback as lines: the total, the points by part, the failed
    tests, the overrides and the notes."""
    result = hidden_tests.masked(result, book.reveal)
    lines = [f"{outcomes.points_of_maximum(score.total, score.maximum)} points"]
    if result.built:
        lines += [
            f"{score.label(part)}: "
            + outcomes.points_of_maximum(score.parts[part], maximum)
            for part, maximum in score.part_maximums.items()
        ]
    failed = failed_tests(result)
    if failed:
        lines.append(f"not passed: {first(failed, FAILED_TESTS_MAX)}")
    overridden = book.grades_by_submission[result.name][0].applied.tests
    for test in result.tests:
        if test.title in overridden:
            line = overridden[test.title]
            lines.append(
                f"{test.name}: set to {line.points_text} points: {line.reason}"
            )
    notes = [
        note
        for note in points.notes(result, doubts.for_student(book, result, score))
        if not student_page.PRIVATE.search(note)
    ]
    return [clean(line) for line in lines] + notes


def comment(book: Book, result: Result, score: Score) -> str:
    """Returns the feedback as one line of HTML, as Moodle's worksheet expects."""
    return html.escape("; ".join(sentences(book, result, score)), quote=False)


# --- reports -----------------------------------------------------------------


def in_format_of(name: str, page: bytes, text: str) -> bytes | None:
    """Returns a report in the format that a file name implies, or None if that format
    cannot hold it. An HTML file or an archive gets `page`; a source file gets
    `text`."""
    suffix = name.rsplit(".", 1)[-1].lower()
    if suffix == "html":
        return page
    if SOURCE.fullmatch(name):
        return text.encode()
    if suffix not in COMPRESSION_BY_SUFFIX:
        return None
    packed = io.BytesIO()
    if suffix == "zip":
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("report.html", page)
    else:
        member = tarfile.TarInfo("report.html")
        member.size, member.mtime = len(page), int(time.time())
        mode: typing.Any = f"w:{COMPRESSION_BY_SUFFIX[suffix]}"  # mypy wants a literal
        with tarfile.open(fileobj=packed, mode=mode) as tar:
            tar.addfile(member, io.BytesIO(page))
    return packed.getvalue()


def paths_of_upload(system: str, result: Result, report: str) -> list[str]:
    """Returns the paths in the zip at which a report would reach this upload's author.
    Archives come first: they hold the whole page, and source files only text."""
    naming = NAMING[system]
    paths = []
    for uploaded in result.path.split(JOIN):
        match = re.fullmatch(rf"(?:.*/)?({naming.download})(?:(/| - ).*)?", uploaded)
        if match:
            paths.append(naming.report.format(name=match[1], report=report))
    return sorted(paths, key=lambda path: bool(SOURCE.fullmatch(path)))


def paths_of_any_upload(
    system: str, book: Book, result: Result, report: str
) -> list[str]:
    """Returns the possible paths for a report. If its own upload offers none, they come
    from the newest of the student's uploads that does."""
    attempts = book.grades_by_submission[result.name][0].attempts
    newest_first = [rated.attempt.result for rated in reversed(attempts)]
    for upload in [result, *newest_first]:
        paths = paths_of_upload(system, upload, report)
        if paths:
            return paths
    return []


def is_moodle_group_work(book: Book) -> bool:
    return (
        book.people.current_roster is not None and book.people.current_roster.has_teams
    )


def current_moodle_group(book: Book, result: Result) -> str | None:
    """Returns the key of the authors' Moodle group, or None if they are in several
    groups, or if their group has other members. Moodle gives a group's report to its
    present members."""
    rows, members = book.people.rows, book.counted_attempt(result).attempt.members
    groups = {team_names.key_of(rows[uid].team) for uid in members if uid in rows}
    current_members = {
        uid for uid, row in rows.items() if team_names.key_of(row.team) in groups
    }
    if len(groups) == 1 and current_members.issubset(members):
        return groups.pop()
    return None


def moodle_directories(book: Book, result: Result) -> list[str]:
    """Returns the directory names, each as NAME_NUMBER, under which Moodle gives a
    report only to its authors."""
    team = book.grades_by_submission[result.name]
    if not is_moodle_group_work(book):
        people = [grade.person for grade in team if grade.person.number]
        return [
            f"{person.name.translate(MOODLE_NAME_CLEANUP)}_{person.number}"
            for person in people
        ]
    group = current_moodle_group(book, result)
    if group is None:
        return []
    attempts = [rated.attempt for rated in team[0].attempts]
    paths = [
        attempt.result.path for attempt in attempts if attempt.group in ("", group)
    ]
    matches = filter(None, map(MOODLE_DIRECTORY.search, paths))
    name_by_number = {match[2]: match[1] for match in matches}
    return list(name_by_number.values())


def report_files(
    system: str, book: Book, result: Result, score: Score
) -> dict[str, bytes]:
    """Returns the files of one report, by their paths in the zip. Returns {} if no path
    reaches its authors, or if no uploaded file has a format that can hold it."""
    report = f"lab{book.name}-report.html"
    page = student_page.of_class(book, result, score)
    if system == "moodle":
        directories = moodle_directories(book, result)
        return {f"{name}_assignsubmission_file/{report}": page for name in directories}
    text = "\n".join(sentences(book, result, score)) + "\n"
    for path in paths_of_any_upload(system, book, result, report):
        data = in_format_of(path, page, text)
        if data:
            return {path: data}
    return {}


def is_withheld(book: Book, result: Result, score: Score) -> bool:
    """Returns whether a report is held back because of a doubt.

    A report is held back if its total is in doubt, or if there is evidence of other
    work or other authors. Otherwise, a report without a total, such as one that lacks
    manual points, is handed out and says that it is not final.
    """
    if any(
        doubt.evidence
        for grade in book.grades_by_submission[result.name]
        for doubt in grade.doubts
    ):
        return True
    return score.total is not None and bool(doubts.of_submission(book, result, score))


def is_in_another_section(book: Book, result: Result) -> bool:
    """Returns whether all authors are on some roster, but none is on the roster that
    this export uses."""
    sheet = book.people.current_roster
    uids = {grade.person.uid for grade in book.grades_by_submission[result.name]}
    return bool(
        sheet and uids <= book.people.rows.keys() and sheet.rows.keys().isdisjoint(uids)
    )


def would_reach_teammates(system: str, book: Book, result: Result) -> bool:
    """Returns whether the report is for only some members, but its path is the team's.
    Only Moodle's individual assignments have a path for each member."""
    attempt = book.counted_attempt(result).attempt
    if len(attempt.copied_for) in (0, len(attempt.members)):
        return False
    return system != "moodle" or is_moodle_group_work(book)


def shared_uploads(system: str, book: Book) -> set[int]:
    """Returns the numbers of the uploads that Canvas lists for several of our teams.
    Canvas treats those students as one group, so each would get the reports of all."""
    if system != "canvas":
        return set()
    teams_by_upload = collections.defaultdict(set)
    for attempt in book.attempts:
        teams_by_upload[attempt.result.upload].add(frozenset(attempt.members))
    return {
        upload for upload, teams in teams_by_upload.items() if upload and len(teams) > 1
    }


class Delivery:
    """The reports that students already have, according to the journal.

    Each dictionary maps the name of a report's page to the report's checksum.
    """

    def __init__(self, system: str, journal: Journal, is_zip_deleted: bool) -> None:
        self.delivered: dict[str, str] = {}
        self.in_zip: dict[str, str] = {}
        for entry in journal.all_events(ReportsExported):
            if entry.system == system:
                self._replace_zip(entry.reports, entry.follows_upload)
        # The last zip had reports and was deleted, so it counts as uploaded.
        self.follows_upload = is_zip_deleted and bool(self.in_zip)
        self.undelivered = {} if is_zip_deleted else self.in_zip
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


class Reports:
    """The reports for an LMS to hand out, and the names of those that are left out."""

    def __init__(self, system: str, book: Book, delivery: Delivery) -> None:
        self.system, self.book, self.delivery = system, book, delivery
        self.files: dict[str, bytes] = {}  # by their paths in the zip
        self.left_out: dict[str, list[str]] = collections.defaultdict(list)  # by reason
        self.new_files: dict[str, bytes] = {}  # those that were not delivered yet
        self.new_checksums: dict[str, str] = {}  # by the names of their pages
        self.shared_uploads = shared_uploads(system, book)
        for result, score in book.scored:
            # The export lists the withheld students with their doubts.
            if not is_withheld(book, result, score) and self._belongs_in_zip(result):
                self._add(result, score)

    def _belongs_in_zip(self, result: Result) -> bool:
        """Returns whether a report is for this roster's section. Another section's
        report belongs too if it still waits in the zip, its student is still enrolled,
        and the roster has no groups."""
        book = self.book
        if not is_in_another_section(book, result):
            return True
        is_listed = (
            book.grades_by_submission[result.name][0].person.uid
            in book.people.enrolled_uids
        )
        is_waiting = result.name in self.delivery.undelivered
        return is_waiting and is_listed and not is_moodle_group_work(book)

    def _add(self, result: Result, score: Score) -> None:
        """Adds a report's files, or records why the report is left out."""
        system, book, page = self.system, self.book, f"{result.name}.html"
        if result.upload in self.shared_uploads or would_reach_teammates(
            system, book, result
        ):
            self.left_out["teammates would see them"].append(page)
        elif system != "moodle" and result.label in book.people.regrouped:
            self.left_out["their teams have changed"].append(page)
        elif files := report_files(system, book, result, score):
            self.files |= files
            self._add_if_new(result, score, files)
        else:
            reason = WHY_NO_PATH.get(
                system, "their uploads' names or formats do not fit"
            )
            self.left_out[reason].append(page)

    def _add_if_new(
        self, result: Result, score: Score, files: dict[str, bytes]
    ) -> None:
        """Adds a report to new_files if it differs from the delivered one, or if its
        points have not reached the LMS."""
        book = self.book
        uids = sorted(
            grade.person.uid for grade in book.grades_by_submission[result.name]
        )
        content = [result.label, uids, book.reveal, sentences(book, result, score)]
        checksum = events.checksum(ascii(content).encode())
        is_delivered = self.delivery.delivered.get(result.name) == checksum
        if not is_delivered or book.exported_uids.intersection(uids):
            self.new_files |= files
            self.new_checksums[result.name] = checksum


def may_be_misread(book: Book, paths: typing.Iterable[str]) -> bool:
    """Returns whether a group's number is also another student's. The first versions of
    Moodle 4.1 write a group's number, but read it as a participant's."""
    if not is_moodle_group_work(book):
        return False
    matches = filter(None, map(MOODLE_DIRECTORY.search, paths))
    directories = (match.groups() for match in matches)
    return any(
        person.number == number and not person.fits(directory.rpartition("_")[0])
        for directory, number in directories
        for person in book.people.index.with_any_word([number])
    )


def write_zip(path: str, files: dict[str, bytes]) -> None:
    """Writes a zip of these files, or removes the zip if there are none."""
    if not files:
        Path(path).unlink(missing_ok=True)  # it has old points
        return
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    write_whole(path, packed.getvalue())


def print_warnings(reports: Reports, all_path: str) -> None:
    """Prints which reports are left out, and why.

    all_path: the path of the zip that also has the delivered reports.
    """
    book = reports.book
    for reason, pages in reports.left_out.items():
        say(
            f"reports are left out, since {reason}; send them yourself from "
            f"{book.directory}/pages/: {terminal.listing(pages)}"
        )
    if reports.system == "moodle" and may_be_misread(book, reports.new_files):
        say(
            "upload the reports only to Moodle 4.4 or later: an earlier one may take "
            "these groups' numbers for those of other students"
        )
    delivered = len(reports.files) - len(reports.new_files)
    if delivered and reports.delivery.follows_upload:
        say(
            f"not exported again, since you deleted the last zip: "
            f"{plural(delivered, 'report')}; {all_path} has all"
        )
    elif not reports.files:
        say("no reports were written")


def reports(system: str, out: str, book: Book) -> list[str]:
    """Writes the zip of the reports that students do not have yet. Returns a list with
    its path, or [] if there are no such reports."""
    path = f"{out}/export/{system}-reports.zip"
    all_path = f"{out}/export/{system}-all-reports.zip"
    journal, is_zip_deleted = book.received_attempts.journal, not os.path.exists(path)
    delivery = Delivery(system, journal, is_zip_deleted)
    collected = Reports(system, book, delivery)
    print_warnings(collected, all_path)
    has_delivered = len(collected.new_files) < len(collected.files)
    write_zip(all_path, collected.files if has_delivered else {})
    # After a kill, no report may seem delivered: the zip is written before its entry,
    # and removed after it.
    if collected.new_files:
        write_zip(path, collected.new_files)
    if collected.new_checksums != delivery.undelivered or delivery.follows_upload:
        journal.add(ReportsExported(system, collected.new_checksums, is_zip_deleted))
        journal.save()
    if collected.new_files:
        return [path]
    write_zip(path, {})  # removes the zip
    return []
