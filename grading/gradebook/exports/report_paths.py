"""Finds the path and file format at which a report reaches its authors.

The course system (LMS) hands out reports from one zip. It matches each file to a
student by a name that it has used in its own download of the submissions. For example,
Moodle gives this file to Ann:

    Ann Ames_12_assignsubmission_file/lab2-report.html

A report contains its authors' code, so it must not reach anyone else. This module also
detects the cases in which it might. report_zip.py writes the zip.

A Book has one deadline's grades, and a Result is one graded upload. A uid identifies a
student. An attempt's *members* are its uploaders and their teammates.
"""
import collections
import io
import re
import tarfile
import time
import typing
import zipfile

from grading.formats.file_tree import JOIN, SOURCE
from grading.gradebook.ledger.book import Book
from grading.gradebook.lists import team_names
from grading.results.results import Result


class FileNaming(typing.NamedTuple):
    """How an LMS names files."""

    submission_pattern: str  # matches a submission's name in a download
    report_template: str  # the path in the zip; {name} is the submission's name


NAMING = {
    # Canvas shows a report under the name of the file that was handed in.
    # Its names look like amesann_901_5001_lab2.tar.gz.
    "canvas": FileNaming(r"[^/]*?(?:_\d+|anon_[^_/]+)_\d+_[^/]+", "{name}"),
    # Such as "901-77 - Ann Ames - Oct 12, 2026 905 AM".
    "brightspace": FileNaming(r"\d+-\d+ - [^/]+ [AP]M", "{name}/{report}"),
    # Such as Ames_Ann_aames_901.
    "ilias": FileNaming(r"[^/]+_[^_/]+_\d+", "multi_feedback/{name}/{report}"),
}
# The systems that can hand out reports.
REPORT_SYSTEMS = ("moodle", *NAMING)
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


def suffix_of(file_name: str) -> str:
    return file_name.rsplit(".", 1)[-1].lower()


def can_hold_report(file_name: str) -> bool:
    """Returns whether convert_report() knows the format that a file name implies."""
    if SOURCE.fullmatch(file_name):
        return True
    return suffix_of(file_name) in ("html", *COMPRESSION_BY_SUFFIX)


def convert_report(file_name: str, html_page: bytes, text: str) -> bytes:
    """Returns a report in the format that a file name implies.

    Canvas returns a report under the name of the student's own file, such as
    lab2.tar.gz. An HTML file or an archive gets `html_page`; a source file gets `text`.
    """
    suffix = suffix_of(file_name)
    if suffix == "html":
        return html_page
    if SOURCE.fullmatch(file_name):
        return text.encode()
    packed = io.BytesIO()
    if suffix == "zip":
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("report.html", html_page)
    else:
        member = tarfile.TarInfo("report.html")
        member.size, member.mtime = len(html_page), int(time.time())
        mode: typing.Any = f"w:{COMPRESSION_BY_SUFFIX[suffix]}"  # mypy wants a literal
        with tarfile.open(fileobj=packed, mode=mode) as tar:
            tar.addfile(member, io.BytesIO(html_page))
    return packed.getvalue()


def paths_of_upload(lms_name: str, result: Result, report_name: str) -> list[str]:
    """Returns the paths in the zip at which a report would reach this upload's author.
    Archives come first: they hold the whole page, and source files only text."""
    naming = NAMING[lms_name]
    # The submission's name may follow directories, and precede the name of a file.
    pattern = rf"(?:.*/)?({naming.submission_pattern})(?:(/| - ).*)?"
    paths = []
    for uploaded_path in result.path.split(JOIN):  # an upload may have several files
        match = re.fullmatch(pattern, uploaded_path)
        if match:
            path = naming.report_template.format(name=match[1], report=report_name)
            paths.append(path)
    return sorted(paths, key=lambda path: bool(SOURCE.fullmatch(path)))


def candidate_paths(
    lms_name: str, book: Book, result: Result, report_name: str
) -> list[str]:
    """Returns the possible paths for a report. If its own upload offers none, they come
    from the newest of the student's uploads that does."""
    attempts = book.grades_by_submission[result.name][0].attempts
    newest_first = [rated.attempt.result for rated in reversed(attempts)]
    for upload in [result, *newest_first]:
        paths = paths_of_upload(lms_name, upload, report_name)
        if paths:
            return paths
    return []


def is_moodle_group_work(book: Book) -> bool:
    """Returns whether the deadline's roster puts the students into groups."""
    roster = book.people.current_roster
    return roster is not None and roster.has_teams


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


def lacks_moodle_upload(book: Book, result: Result) -> bool:
    """Returns whether a group's work came only by hand, such as by email. Moodle shows
    a group's number only in a download, so no file can then be addressed to it."""
    attempts = book.grades_by_submission[result.name][0].attempts
    paths = [rated.attempt.result.path for rated in attempts]
    has_upload = any("_assignsubmission_" in path for path in paths)
    return is_moodle_group_work(book) and not has_upload


def paths_of_report(lms_name: str, book: Book, result: Result) -> list[str]:
    """Returns the paths of one report in the zip. Returns [] if no path reaches its
    authors, or if no uploaded file has a format that can hold it."""
    report_name = f"lab{book.name}-report.html"
    if lms_name == "moodle":
        directories = moodle_directories(book, result)
        return [f"{name}_assignsubmission_file/{report_name}" for name in directories]
    paths = candidate_paths(lms_name, book, result, report_name)
    return list(filter(can_hold_report, paths))[:1]


def would_reach_teammates(lms_name: str, book: Book, result: Result) -> bool:
    """Returns whether the report is for only some members, but its path is the team's.
    Only Moodle's individual assignments have a path for each member."""
    attempt = book.counted_attempt(result).attempt
    # `copied_for` has the members whom the report is for; it is empty if it is for all.
    if len(attempt.copied_for) in (0, len(attempt.members)):
        return False
    return lms_name != "moodle" or is_moodle_group_work(book)


def shared_uploads(lms_name: str, book: Book) -> set[int]:
    """Returns the numbers of the uploads that Canvas lists for several of our teams.
    Canvas treats those students as one group, so each would get the reports of all."""
    if lms_name != "canvas":
        return set()
    teams_by_upload = collections.defaultdict(set)
    for attempt in book.attempts:
        upload_number = attempt.result.upload  # 0 if the LMS gives none
        teams_by_upload[upload_number].add(frozenset(attempt.members))
    return {
        upload for upload, teams in teams_by_upload.items() if upload and len(teams) > 1
    }


def may_be_misread(book: Book, result: Result, paths: typing.Iterable[str]) -> bool:
    """Returns whether Moodle might give a group's report to an unrelated student.

    Moodle 4.1 to 4.3 write a group's number into a directory's name, but
    read it back as a participant's number. That matters if another student has this
    number.
    """
    if not is_moodle_group_work(book):
        return False
    matches = filter(None, map(MOODLE_DIRECTORY.search, paths))
    directories = (match.groups() for match in matches)
    members = book.counted_attempt(result).attempt.members
    return any(
        person.number == number and not person.fits(directory.rpartition("_")[0])
        for directory, number in directories
        for person in book.people.index.with_any_word([number])
        if person.uid not in members
    )
