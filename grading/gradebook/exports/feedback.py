"""Writes students' feedback: a comment in Moodle's worksheet, and a zip of all
reports, which a course system hands out.

A course system matches a report to its student by the file or directory name,
which must be the same as in the system's download. A report has its authors' code, so
one that could reach anyone else is left out. So is one that was returned before.
"""
import collections
import html
import io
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
from grading.gradebook.records import entries
from grading.gradebook.records.entries import Returned
from grading.gradebook.reports import doubts, outcomes, student_page
from grading.gradebook.scoring import points
from grading.gradebook.scoring.points import Score
from grading.results import hidden_tests
from grading.results.results import Result
from grading.support import terminal
from grading.support.storage import write_whole
from grading.support.text import clean, plural

NAMED_MAX = 10  # tests in a comment


class Naming(typing.NamedTuple):
    """How a course system names files."""

    download: str  # the pattern of a submission's name in a download
    report: str  # the report's path in the zip


NAMING = {
    # Canvas shows a report under the name of the file that was handed in.
    "canvas": Naming(r"[^/]*?(?:_\d+|anon_[^_/]+)_\d+_[^/]+", "{name}"),
    "brightspace": Naming(r"\d+-\d+ - [^/]+ [AP]M", "{name}/{report}"),
    "ilias": Naming(r"[^/]+_[^_/]+_\d+", "multi_feedback/{name}/{report}"),
}
SYSTEMS = ("moodle", *NAMING)
NO_ADDRESS = {"moodle": "Moodle has no name that reaches only their authors"}
# The suffixes of archives, each with its compression.
PACKED = {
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
MOODLE_NAMES = str.maketrans("_", " ", "&<>\"`|':/\\")


def say(text: str) -> None:
    lines = terminal.wrap(text) if sys.stderr.isatty() else [clean(text)]
    print(*lines, sep="\n", file=sys.stderr)


# --- in words ----------------------------------------------------------------


def failed_tests(result: Result) -> list[str]:
    if not result.built:
        return []
    return [
        test.name for test in result.tests if result.outcomes[test.title].word == "fail"
    ]


def sentences(book: Book, result: Result, score: Score) -> list[str]:
    """Lists the points by part, the failed tests and the overrides."""
    result = hidden_tests.masked(result, book.reveal)
    lines = [f"{outcomes.reached(score.total, score.most)} points"]
    if result.built:
        lines += [
            f"{score.label(part)}: {outcomes.reached(score.parts[part], most)}"
            for part, most in score.most_parts.items()
        ]
    failed = failed_tests(result)
    if failed:
        lines.append(f"not passed: {first(failed, NAMED_MAX)}")
    overridden = book.members[result.name][0].applied.tests
    for test in result.tests:
        if test.title in overridden:
            line = overridden[test.title]
            lines.append(f"{test.name}: set to {line.points} points: {line.reason}")
    notes = [
        note
        for note in points.notes(result, doubts.for_student(book, result, score))
        if not student_page.PRIVATE.search(note)
    ]
    return [clean(line) for line in lines] + notes


def comment(book: Book, result: Result, score: Score) -> str:
    """Formats the sentences as one line of HTML, as Moodle expects."""
    return html.escape("; ".join(sentences(book, result, score)), quote=False)


# --- reports -----------------------------------------------------------------


def as_file(name: str, page: bytes, text: str) -> bytes | None:
    """Packs a report in the format that `name` implies; None if unable."""
    ending = name.rsplit(".", 1)[-1].lower()
    if ending == "html":
        return page
    if SOURCE.fullmatch(name):
        return text.encode()
    if ending not in PACKED:
        return None
    packed = io.BytesIO()
    if ending == "zip":
        with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
            archive.writestr("report.html", page)
    else:
        member = tarfile.TarInfo("report.html")
        member.size, member.mtime = len(page), int(time.time())
        mode: typing.Any = f"w:{PACKED[ending]}"  # mypy wants a literal
        with tarfile.open(fileobj=packed, mode=mode) as tar:
            tar.addfile(member, io.BytesIO(page))
    return packed.getvalue()


def paths_of_upload(system: str, result: Result, report: str) -> list[str]:
    """Returns possible paths for a report, from the uploaded names. Archives
    come first: they hold the whole page, source files only text."""
    naming = NAMING[system]
    paths = []
    for uploaded in result.path.split(JOIN):
        match = re.fullmatch(rf"(?:.*/)?({naming.download})(?:(/| - ).*)?", uploaded)
        if match:
            paths.append(naming.report.format(name=match[1], report=report))
    return sorted(paths, key=lambda path: bool(SOURCE.fullmatch(path)))


def paths_of_download(
    system: str, book: Book, result: Result, report: str
) -> list[str]:
    """Returns a report's paths, from an earlier upload if this has none."""
    attempts = book.members[result.name][0].attempts
    newest_first = [rated.attempt.result for rated in reversed(attempts)]
    for upload in [result, *newest_first]:
        paths = paths_of_upload(system, upload, report)
        if paths:
            return paths
    return []


def is_moodle_group_work(book: Book) -> bool:
    return book.people.sheet is not None and book.people.sheet.has_teams


def present_group(book: Book, result: Result) -> str | None:
    """Moodle gives a group's report to its present members. Returns the key of the
    authors' group, unless they have several or it has other members."""
    rows, members = book.people.rows, book.rated(result).attempt.members
    groups = {team_names.key_of(rows[uid].team) for uid in members if uid in rows}
    now = {uid for uid, row in rows.items() if team_names.key_of(row.team) in groups}
    return groups.pop() if len(groups) == 1 and now <= set(members) else None


def moodle_directories(book: Book, result: Result) -> list[str]:
    """Returns the names, with their numbers, that reach only the report's authors."""
    team = book.members[result.name]
    if not is_moodle_group_work(book):
        people = [grade.person for grade in team if grade.person.number]
        return [f"{one.name.translate(MOODLE_NAMES)}_{one.number}" for one in people]
    group = present_group(book, result)
    attempts = [rated.attempt for rated in team[0].attempts]
    paths = [one.result.path for one in attempts if one.group in ("", group)]
    names = {m[2]: m[1] for m in map(MOODLE_DIRECTORY.search, paths) if m}
    return list(names.values()) if group is not None else []


def report_files(
    system: str, book: Book, result: Result, score: Score
) -> dict[str, bytes]:
    """Returns the files of one report by their paths in the zip; none if it has no
    address, or if no uploaded file has a format that can hold it."""
    report = f"lab{book.name}-report.html"
    page = student_page.of_class(book, result, score)
    if system == "moodle":
        directories = moodle_directories(book, result)
        return {f"{name}_assignsubmission_file/{report}": page for name in directories}
    text = "\n".join(sentences(book, result, score)) + "\n"
    for path in paths_of_download(system, book, result, report):
        data = as_file(path, page, text)
        if data:
            return {path: data}
    return {}


def is_withheld(book: Book, result: Result, score: Score) -> bool:
    """Whether a report's total is in doubt. A report that has no total yet, such
    as one without manual points, is returned and says that it is not final,
    unless there is evidence of other work or other authors."""
    if any(one.evidence for grade in book.members[result.name] for one in grade.doubts):
        return True
    return score.total is not None and bool(doubts.of_submission(book, result, score))


def is_in_another_section(book: Book, result: Result) -> bool:
    sheet = book.people.sheet
    uids = {grade.person.uid for grade in book.members[result.name]}
    return bool(
        sheet and uids <= book.people.rows.keys() and sheet.rows.keys().isdisjoint(uids)
    )


def would_reach_teammates(
    system: str, book: Book, result: Result, score: Score
) -> bool:
    """Whether the report is for one member, but its path is the team's. Only
    Moodle's individual assignments have a path for each member."""
    if not score.is_personal or len(book.rated(result).attempt.members) == 1:
        return False
    return system != "moodle" or is_moodle_group_work(book)


def shared_uploads(system: str, book: Book) -> set[int]:
    """Returns the uploads that Canvas lists for students who are not a team here.
    They are one there, and each would get the reports of all."""
    teams = collections.defaultdict(set)
    for attempt in book.attempts if system == "canvas" else ():
        teams[attempt.result.upload].add(frozenset(attempt.members))
    return {upload for upload, some in teams.items() if upload and len(some) > 1}


class Reports:
    """Collects the reports that are to be returned."""

    def __init__(self, system: str, book: Book) -> None:
        self.system, self.book = system, book
        self.files: dict[str, bytes] = {}  # by their paths in the zip
        self.left_out: dict[str, list[str]] = collections.defaultdict(list)  # by reason
        self.new: dict[str, bytes] = {}  # those that were not returned yet
        self.entry = Returned(system, {})
        self.shared = shared_uploads(system, book)
        self.returned: dict[str, str] = {}
        for entry in book.received.journal.all(Returned):
            self.returned |= entry.reports if entry.system == system else {}

    def add(self, result: Result, score: Score) -> None:
        system, book, page = self.system, self.book, f"{result.name}.html"
        if result.upload in self.shared or would_reach_teammates(
            system, book, result, score
        ):
            self.left_out["teammates would see them"].append(page)
        elif system != "moodle" and result.label in book.people.regrouped:
            self.left_out["their teams have changed"].append(page)
        elif own := report_files(system, book, result, score):
            self.files |= own
            self._add_if_new(result, score, own)
        else:
            reason = NO_ADDRESS.get(
                system, "their uploads' names or formats do not fit"
            )
            self.left_out[reason].append(page)

    def _add_if_new(
        self, result: Result, score: Score, files: dict[str, bytes]
    ) -> None:
        """If a student's points have not reached the LMS, neither has the report."""
        book = self.book
        uids = sorted(grade.person.uid for grade in book.members[result.name])
        content = [result.label, uids, book.reveal, sentences(book, result, score)]
        checksum = entries.checksum(ascii(content).encode())
        if self.returned.get(result.name) != checksum or book.with_row.intersection(
            uids
        ):
            self.new |= files
            self.entry.reports[result.name] = checksum


def collect(system: str, book: Book) -> Reports:
    """The export lists the withheld students with their doubts."""
    collected = Reports(system, book)
    for result, score in book.scored:
        if not is_withheld(book, result, score) and not is_in_another_section(
            book, result
        ):
            collected.add(result, score)
    return collected


def may_be_misread(book: Book, paths: typing.Iterable[str]) -> bool:
    """The first versions of Moodle 4.1 write a group's number, but read it as a
    participant's."""
    if not is_moodle_group_work(book):
        return False
    names = filter(None, map(MOODLE_DIRECTORY.search, paths))
    return any(
        person.number == name[2] and not person.fits(name[1].rpartition("_")[0])
        for name in names
        for person in book.people.index.having([name[2]])
    )


def write_zip(path: str, files: dict[str, bytes]) -> None:
    if not files:
        Path(path).unlink(missing_ok=True)  # it has old points
        return
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    write_whole(path, packed.getvalue())


def reports(system: str, out: str, book: Book) -> list[str]:
    path = f"{out}/export/{system}-reports.zip"
    whole = f"{out}/export/{system}-all-reports.zip"
    collected = collect(system, book)
    for reason, pages in collected.left_out.items():
        say(
            f"reports are left out, since {reason}; send them yourself from "
            f"{book.out}/pages/: {terminal.listing(pages)}"
        )
    if system == "moodle" and may_be_misread(book, collected.files):
        say(
            "upload the reports only to Moodle 4.4 or later: an earlier one may take "
            "these groups' numbers for those of other students"
        )
    unchanged = len(collected.files) - len(collected.new)
    write_zip(whole, collected.files if unchanged else {})
    write_zip(path, collected.new)
    if unchanged:
        say(
            f"not exported again: {plural(unchanged, 'report')}; if you have "
            f"not returned any yet, upload {whole} instead"
        )
    elif not collected.new:
        say("no reports were written")
    if not collected.new:
        return []
    book.received.journal.add(collected.entry)
    book.received.journal.save()
    return [path]
