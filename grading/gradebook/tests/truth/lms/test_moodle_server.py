"""Plays the classes of two real servers on the imitation, and compares the files.

Participant numbers and what teachers entered (grades, comments and their times) are
copied from the real worksheets. The imitation has to produce everything else.
"""

import csv
import datetime
import zoneinfo
from pathlib import Path

import pytest

from grading.gradebook.tests.truth.lms.moodle_server import (
    VERSIONS,
    Assignment,
    File,
    Grade,
    Group,
    Participant,
)
from grading.gradebook.tests.truth.world import ZONE

REAL = Path(__file__).parents[2] / "data/moodle"
ARCHIVE = "submission-lab1.tar.gz"
PEOPLE = {
    "ann": "Ann Ames",
    "bob": "Bob Birch",
    "cy": "Cy Cole",
    "dee": "Dee Dunn",
    "eva": "Éva Müller-Lüdenscheid",
    "sean": "Seán O'Brien",
    "wei": "伟 王",
    "maria1": "Maria Garcia",
    "maria2": "Maria Garcia",
    "sam": "Sam Stone",
    "dmitri": "Дмитрий Иванов",
    "jan": "Jan van der Berg",
    "luis": "Luis Ortiz, Jr.",
    "kim": "Kim Ng",
}
GROUPS = {
    Group("Team Red", 1): "ann bob cy",
    Group("Team_Blue & Co", 2): "eva sean",
    Group("Équipe 3", 3): "wei maria1",
    Group("Team 4", 4): "maria2 dmitri",
    Group("Team 5", 5): "dee sam",
}


def rows_of(file: str) -> dict[str, dict[str, str]]:
    """Returns a real worksheet's rows by login."""
    with open(REAL / file, encoding="utf-8-sig", newline="") as text:
        return {row["Email address"].split("@")[0]: row for row in csv.DictReader(text)}


def utc(local: datetime.datetime) -> datetime.datetime:
    return local.replace(tzinfo=ZONE).astimezone(datetime.timezone.utc)


def at(time: str) -> datetime.datetime:
    return utc(datetime.datetime.fromisoformat(f"2026-{time}"))


def participant(login: str, row: dict[str, str]) -> Participant:
    number = int(row["Identifier"].removeprefix("Participant "))
    return Participant(number, PEOPLE[login], {"Email address": f"{login}@example.org"})


class Class:
    def __init__(self, file: str, due: str | None, maximum: int = 20, **settings):
        """file: a worksheet that has the participants."""
        self.who = {key: participant(key, row) for key, row in rows_of(file).items()}
        self.assignment = Assignment(
            list(self.who.values()),
            at(f"{due} 23:59") if due else None,
            maximum,
            VERSIONS[file.split("/")[0]],
            **settings,
        )

    def save(self, **times: str) -> None:
        for login, time in times.items():
            file = File(ARCHIVE, "", at(time))
            self.assignment.save(self.who[login], [file], at(time))

    def submit(self, **times: str) -> None:
        for login, time in times.items():
            self.assignment.submit(self.who[login], at(time))

    def grade_as_in(self, file: str) -> None:
        for login, row in rows_of(file).items():
            if row["Grade"]:
                time = datetime.datetime.strptime(
                    row["Last modified (grade)"], "%A, %d %B %Y, %I:%M %p"
                )
                points, comment = float(row["Grade"]), row["Feedback comments"]
                self.who[login].grade = Grade(points, comment, utc(time))

    def check_worksheet(self, file: str, now: str, zone=ZONE) -> None:
        real = (REAL / file).read_bytes().decode()
        assert self.assignment.worksheet(at(now), zone).split("\n") == real.split("\n")

    def check_download(self, file: str, in_folders: bool = True) -> None:
        """Compares the archives' names, and their dates to the minute."""
        entries = [line.split("\t") for line in (REAL / file).read_text().splitlines()]
        real = {path: time[:16] for time, kind, path in entries if kind != "text"}
        files = self.assignment.download(in_folders)
        assert real == {
            path: f"{file.time.astimezone(ZONE):%F %R}" for path, file in files.items()
        }


def plain_class(version: str, month: str, opens: str, lag_s: int) -> Class:
    """lag_s: how long the server took to store an upload."""
    plain = Class(f"{version}/plain/worksheet-1.csv", f"{month}-02", 100)
    plain.assignment.opens = at(f"{opens} 00:00")
    plain.who["cy"].extension = at(f"{month}-06 23:59")
    plain.who["kim"].extension = at(f"{month}-04 12:00")
    plain.who["eva"].own_due = at(f"{month}-09 23:59")
    times = {
        "ann": "01 10:00:00",
        "bob": "04 09:30:00",
        "cy": "05 16:00:00",
        "eva": "10 10:00:00",
        "sean": "02 20:00:00",
        "wei": "02 22:00:00",
        "maria1": "02 12:00:00",
        "maria2": f"03 00:30:0{lag_s}",
        "dmitri": f"02 23:59:0{6 + lag_s}",
        "jan": "02 21:00:00",
        "luis": "02 10:00:00",
        "kim": "05 13:00:00",
    }
    plain.save(**{login: f"{month}-{time}" for login, time in times.items()})
    plain.assignment.remove(plain.who["luis"])
    plain.check_worksheet(f"{version}/plain/worksheet-1.csv", f"{month}-11 09:00")
    plain.check_download(f"{version}/plain/submissions-1.list")
    plain.check_download(f"{version}/plain/flat-1.list", in_folders=False)

    plain.grade_as_in(f"{version}/plain/worksheet-2.csv")
    plain.who["maria2"].is_overridden = True
    plain.who["kim"].extension = at(f"{month}-06 12:00")
    plain.save(jan=f"{month}-11 13:00")
    plain.check_worksheet(f"{version}/plain/worksheet-2.csv", f"{month}-11 14:00")
    plain.check_download(f"{version}/plain/submissions-2.list")
    return plain


def test_imitated_files_of_a_plain_class_match_moodle_4_4():
    plain_class("4.4dev", "05", "04-26", lag_s=1)


def test_imitated_files_of_a_plain_class_match_moodle_4_5():
    plain = plain_class("4.5", "02", "01-26", lag_s=2)
    plain.grade_as_in("4.5/plain/worksheet-3.csv")
    plain.check_worksheet("4.5/plain/worksheet-3.csv", "02-16 10:00")


def group_class(version: str) -> Class:
    groups = Class(f"{version}/groups/worksheet-1.csv", "02-23", has_groups=True)
    for group, logins in GROUPS.items():
        for login in groups.who.keys() & logins.split():
            groups.who[login].group = group
    groups.who["sean"].extension = at("02-26 23:59")
    groups.save(ann="02-23 10:00", dmitri="02-23 11:00", jan="02-23 12:00")
    groups.save(wei="02-24 10:00", eva="02-25 10:00")
    return groups


@pytest.mark.parametrize("version", VERSIONS)
def test_imitated_files_of_groups_match_moodle(version):
    groups = group_class(version)
    groups.check_worksheet(f"{version}/groups/worksheet-1.csv", "02-27 09:00")
    groups.check_download(f"{version}/groups/submissions-1.list")

    # Version 6.0 named reports by participant numbers. A file touches the grade.
    groups.grade_as_in(f"{version}/groups/worksheet-2.csv")
    for who in groups.who.values():
        path = f"{who.name}_{who.number}_assignsubmission_file/report.html"
        for other in groups.assignment.recipients(path) if who.grade.points else ():
            other.grade.modified = at("02-27 09:00")
    groups.check_worksheet(f"{version}/groups/worksheet-2.csv", "02-27 11:00")


def test_the_downloads_names_reach_their_groups_except_the_default_one():
    assignment = group_class("4.5").assignment
    reached = [assignment.recipients(path) for path in assignment.download()]
    assert [[who.number for who in some] for some in reached] == [
        [20, 25, 18],
        [16, 22],
        [19, 23],
        [28, 24],
        [],
    ]


def test_imitated_drafts_and_reopened_attempts_match_moodle():
    drafts = Class("4.5/drafts/worksheet-1.csv", "03-07", has_submit_button=True)
    drafts.save(ann="03-06 10:00", bob="03-06 11:00", eva="03-06 12:00")
    drafts.save(sean="03-06 13:00", wei="03-06 14:00", jan="03-06 15:00")
    drafts.save(cy="03-07 20:00")
    drafts.submit(ann="03-06 10:05", eva="03-06 12:01", sean="03-06 13:01")
    drafts.submit(wei="03-06 14:01", jan="03-06 15:01", cy="03-09 00:30")
    drafts.check_worksheet("4.5/drafts/worksheet-1.csv", "03-09 09:00")
    drafts.check_download("4.5/drafts/submissions-1.list")

    drafts.grade_as_in("4.5/drafts/worksheet-2.csv")
    for login in "eva", "sean", "jan":
        drafts.who[login].grade = Grade(18, "", at("03-09 09:00"))
        drafts.assignment.reopen(drafts.who[login], at("03-09 11:00"))
    drafts.assignment.revert_to_draft(drafts.who["wei"], at("03-09 11:00"))
    drafts.save(sean="03-09 12:00", jan="03-09 13:00")
    drafts.submit(sean="03-09 12:01")
    drafts.check_worksheet("4.5/drafts/worksheet-2.csv", "03-10 09:00")
    drafts.check_download("4.5/drafts/submissions-2.list")


def test_imitated_anonymous_work_matches_moodle():
    blind = Class(
        "4.5/blind/worksheet-2.csv", "03-20", is_anonymous=True, has_workflow=True
    )
    blind.who["cy"].extension = at("03-23 23:59")
    blind.save(ann="03-19 10:00", maria1="03-19 11:00", maria2="03-19 12:00")
    blind.save(bob="03-22 10:00", cy="03-22 11:00")
    blind.check_worksheet("4.5/blind/worksheet-1.csv", "03-24 09:00")
    blind.check_download("4.5/blind/submissions-1.list")

    blind.grade_as_in("4.5/blind/worksheet-2.csv")
    for login in "ann", "bob", "cy", "maria1", "maria2":
        blind.who[login].workflow_state = "Released"
    blind.assignment.is_anonymous = False
    blind.save(maria2="03-24 12:00")
    blind.check_worksheet("4.5/blind/worksheet-2.csv", "03-24 13:00")
    blind.check_download("4.5/blind/submissions-2.list")


def test_imitated_zones_overrides_and_decimals_match_moodle():
    more = Class("4.5/more/worksheet-1.csv", "04-06")
    more.who["cy"].extension = at("04-08 23:59")
    more.save(ann="04-06 21:00", bob="04-07 01:30", eva="04-07 20:00")
    more.save(kim="04-08 01:00", cy="04-08 22:00")
    for place, now, zone in [
        ("berlin", "04-09 09:00", "Europe/Berlin"),
        ("angeles", "04-09 10:00", "America/Los_Angeles"),
    ]:
        more.check_worksheet(
            f"4.5/{place}/worksheet-1.csv", now, zoneinfo.ZoneInfo(zone)
        )
        more.check_download(f"4.5/{place}/submissions-1.list")

    more.grade_as_in("4.5/more/worksheet-1.csv")
    more.check_worksheet("4.5/more/worksheet-1.csv", "04-10 09:00")
    more.grade_as_in("4.5/more/worksheet-2.csv")
    more.who["kim"].is_overridden = True
    more.check_worksheet("4.5/more/worksheet-2.csv", "04-10 11:00")
    more.who["cy"].grade.modified = at("04-10 11:00")
    more.assignment.decimals = 0
    more.check_worksheet("4.5/more/worksheet-3.csv", "04-10 12:00")


def test_an_imitated_assignment_without_submissions_matches_moodle():
    total = Class("4.5/total/worksheet-1.csv", None, 100)
    total.check_worksheet("4.5/total/worksheet-1.csv", "04-10 15:00")


def test_an_imitated_grading_scale_matches_moodle():
    scale = Class("4.5/scale/worksheet-1.csv", "04-14", scale=tuple("FDCBA"))
    scale.save(ann="04-14 10:00", bob="04-14 11:00")
    scale.check_worksheet("4.5/scale/worksheet-1.csv", "04-15 09:00")
    scale.check_download("4.5/scale/submissions-1.list")


def test_imitated_uploads_of_several_files_and_text_match_moodle():
    files = Class(
        "4.5/files/worksheet-1.csv", "04-24", scale=tuple("12345"), has_online_text=True
    )
    assignment, first, second = files.assignment, at("04-22 10:00"), at("04-23 10:00")
    files.save(eva="04-22 10:00")
    for login, suffix in ("ann", " (1)"), ("bob", "-fixed"), ("cy", "_v2"):
        newer = File(f"submission-lab1{suffix}.tar.gz", "", second)
        assignment.save(files.who[login], [File(ARCHIVE, "", first), newer], second)
    assignment.save(files.who["kim"], [], first)
    assignment.submission(files.who["kim"]).online_text = "I was ill.   "
    files.check_worksheet("4.5/files/worksheet-1.csv", "04-27 09:00")
    files.check_download("4.5/files/submissions-1.list")
    files.check_download("4.5/files/flat-1.list", in_folders=False)
