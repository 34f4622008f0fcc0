"""Grades the files that Moodle servers wrote: see data/moodle/README.md. Late work
loses 10 % a day."""
import csv
import io
import re
import tarfile
import zipfile
from pathlib import Path

import pytest

from grading.formats import columns, people, spreadsheet
from grading.formats.translations import plain
from grading.gradebook.tests import export_validators as readers
from grading.gradebook.tests.stored_term import NOT_IMPORTED, StoredTerm, edition

DATA = Path(__file__).parent / "data/moodle"
PASSES = {"good": "one two three", "narrow": "one two", "ascii": "one", "stub": "none"}
SETTINGS = """\
format = 1
name = "T"
zone = "America/New_York"
[late]
percent_a_day = 10
[lab.1.deadline.a]
parts = ["I"]
due = "2026-{due}"
"""
DRAFT = "Draft (not submitted)"
PLAIN = {"ann": 100, "bob": 80, "cy": 100, "eva": 90, "sean": 100, "wei": 25}
PLAIN |= {"maria1": 100, "maria2": 81, "dmitri": 90, "jan": 0, "kim": 80}
PROFILES = {"ann": 20, "bob": 16.2, "cy": 20, "eva": 18, "kim": 16}
GROUPS = {  # by id
    "1": dict.fromkeys(["ann", "bob", "cy"], 20),
    "2": dict.fromkeys(["eva", "sean"], 18),
    "3": dict.fromkeys(["wei", "maria1"], 18),
    "4": dict.fromkeys(["maria2", "dmitri"], 5),
    "default": dict.fromkeys(["jan", "luis", "kim"], 20),
}


def archive(kind, name):
    """The code is signed with the number in the entry's name."""
    number = "".join(re.findall(r"_(\d+)_assign", name))
    packed, text = io.BytesIO(), f"{PASSES[kind]} by#{number}#".encode()
    member = tarfile.TarInfo("lab1/lab1-mapreduce/app_wc.c")
    member.size = len(text)
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        tar.addfile(member, io.BytesIO(text))
    return packed.getvalue()


class Assignment:
    """Files are named relative to the assignment's directory, without their suffix."""

    def __init__(self, term, directory, due):
        self.term, self.directory, self.output = term, DATA / directory, ""
        term.edition = term.draft = edition(5, 13, 2)
        term.write("course.toml", SETTINGS.format(due=due))

    def run(self, *words, refused=False):
        self.output = " ".join(self.term.run(*words, refused=refused).split())
        return self.output

    def roster(self, name):
        return "--roster", f"{self.directory / name}.csv"

    def edited(self, name, pattern, replacement):
        """Returns the name of a changed copy of a worksheet."""
        text = Path(f"{self.directory / name}.csv").read_text()
        text, count = re.subn(pattern, replacement, text)
        assert count
        return self.term.write("../edited.csv", text).removesuffix(".csv")

    def grade(
        self,
        listing="submissions-1",
        worksheet="worksheet-1",
        deadline="1-a",
        refused=False,
    ):
        path = self.term.place / "download.zip"
        lines = Path(f"{self.directory / listing}.list").read_text().splitlines()
        with zipfile.ZipFile(path, "w") as download:
            for date, kind, name in (line.split("\t") for line in lines):
                entry = zipfile.ZipInfo(name, tuple(map(int, re.split(r"\D", date))))
                download.writestr(
                    entry, "<p>" if kind == "text" else archive(kind, name)
                )
        before = self.term.files()
        self.run(deadline, str(path), *self.roster(worksheet), refused=refused)
        assert not refused or self.term.files() == before

    def rows(self, worksheet, out="grades/lab1-a"):
        """Returns the grades in the import file, by login or participant number."""
        text = (self.term.top / out / "export/moodle.csv").read_text()
        table = spreadsheet.read_table(self.roster(worksheet)[1], people.KNOWN)
        header, *rows = csv.reader(io.StringIO(text))
        assert header == table.header
        name, grade = table.column("email address"), table.column("grade")
        return {
            people.number_of(row[0])
            if name < 0
            else row[name].partition("@")[0]: float(row[grade].replace(",", "."))
            for row in rows
        }

    def exported(self, worksheet="worksheet-1"):
        self.run("export", "1-a", "moodle", *self.roster(worksheet), NOT_IMPORTED)
        return self.rows(worksheet)

    def totals(self, worksheet="../total/worksheet-1"):
        self.run("term", "export", "moodle", *self.roster(worksheet), NOT_IMPORTED)
        return self.rows(worksheet, ".")

    def override(self, line):
        header = "who,action,points,test,reason"
        self.term.write("grades/lab1-a/overrides.csv", f"{header}\n{line},agreed")

    def reports(self):
        """Returns the reports' texts, by the number that Moodle reads."""
        data = (self.term.top / "grades/lab1-a/export/moodle-reports.zip").read_bytes()
        pages = [page.decode() for page in readers.members(data).values()]
        return dict(zip(readers.moodle_reports(data), pages, strict=True))


@pytest.fixture
def term(scratch):
    with StoredTerm(scratch) as stored:
        yield stored


# --- the table of columns ----------------------------------------------------


def test_each_column_and_status_is_in_the_table():
    paths = sorted(DATA.glob("*/*/*.csv"))
    assert len(paths) == 39
    for path in paths:
        table = spreadsheet.read_table(str(path), people.KNOWN)
        known = (
            columns.MOODLE if "identifier" in table.titles else columns.MOODLE_PEOPLE
        )
        patterns = (re.escape(t).replace(r"\.\.\.", ".*") for t in known.columns)
        pattern = re.compile("|".join(patterns))
        unknown = [t for t in table.titles if not pattern.fullmatch(plain(t))]
        unknown += [row.status.unknown for row in people.people_of(table)]
        assert not any(unknown), path


# --- true grades -------------------------------------------------------------


@pytest.mark.parametrize("version, due", [("4.5", "02-02"), ("4.4dev", "05-02")])
@pytest.mark.parametrize("listing", ["submissions-1", "flat-1"])
def test_an_assignment_with_default_settings_is_graded(term, version, due, listing):
    moodle = Assignment(term, f"{version}/plain", due)
    moodle.grade(listing)
    assert moodle.exported() == PLAIN
    moodle.grade("submissions-2", "worksheet-2")
    rows = moodle.exported("worksheet-2")
    assert rows == {"jan": 10, "kim": 100}


def test_a_suspended_students_work_is_graded(term):
    moodle = Assignment(term, "4.5/suspended", "02-02")
    moodle.grade()
    assert moodle.exported()["sam"] == 100


def test_an_upload_does_not_get_the_time_in_an_older_worksheet(term):
    moodle = Assignment(term, "4.5/plain", "02-02")
    moodle.grade("submissions-2", "worksheet-1")
    assert moodle.exported() == {n: p for n, p in PLAIN.items() if n != "jan"}
    moodle.grade("submissions-2", "worksheet-2")
    moodle.run("report", "1-a")
    assert moodle.term.points("a")["Jan van der Berg"] == "2"


@pytest.mark.parametrize("version", ["4.5", "4.4dev"])
def test_each_group_member_gets_the_groups_grade(term, version):
    moodle = Assignment(term, f"{version}/groups", "02-23")
    moodle.grade()
    true_grades = {n: p for group in GROUPS.values() for n, p in group.items()}
    assert moodle.exported() == true_grades


def test_drafts_wait_for_confirm_and_reopened_attempts_count(term):
    moodle = Assignment(term, "4.5/drafts", "03-07")
    moodle.grade()
    submitted = {"ann": 20, "cy": 16, "eva": 18, "sean": 5, "wei": 18, "jan": 18}
    assert moodle.exported() == submitted
    assert re.search(r"never submitted[^)]*\): Bob Birch", moodle.output)
    moodle.grade("submissions-2", "worksheet-2")
    assert moodle.exported("worksheet-2") == {}, "Moodle has emptied their grades"
    moodle.run("export", "1-a", "moodle", "--answer=replace=*")
    assert moodle.rows("worksheet-2") == {"eva": 18, "sean": 16, "jan": 18}
    moodle.run("confirm", "1-a", "Bob Birch")
    moodle.exported("worksheet-2")
    assert "left out" not in moodle.output
    assert term.points("a")["Bob Birch"] == "20"


def test_a_reopened_attempt_that_no_download_had(term):
    moodle = Assignment(term, "4.5/drafts", "03-07")
    moodle.grade("submissions-2", "worksheet-2")
    assert not {"eva", "jan"} & moodle.exported("worksheet-2").keys()
    assert re.search(r"was reopened[^)]*\): Éva", moodle.output)
    path = term.write("../eva@example.org/app_wc.c", "one two")
    moodle.run("1-a", str(Path(path).parent))
    assert "eva" not in moodle.exported("worksheet-2"), "it may have been late"
    term.write("grades/lab1-a/late.csv", "rule,value,student\ndays,0,eva@example.org")
    assert moodle.exported("worksheet-2")["eva"] == 18


def test_anonymous_work_is_graded_before_and_after_names_are_revealed(term):
    moodle = Assignment(term, "4.5/blind", "03-20")
    moodle.grade()
    assert moodle.exported() == {"43": 20, "45": 16, "52": 20, "54": 18, "51": 5}
    moodle.run("report", "1-a", *moodle.roster("worksheet-2"))
    assert not re.search("points changed|not on the roster|group", moodle.output)
    moodle.grade("submissions-2", "worksheet-2")
    assert moodle.exported("worksheet-2") == {"maria2": 12}
    assert "left out" not in moodle.output
    assert len(term.rows("grades/lab1-a/gradebook.csv")) == 13


def test_anonymous_work_is_matched_with_a_worksheet_that_has_the_names(term):
    moodle = Assignment(term, "4.5/blind", "03-20")
    moodle.grade("submissions-1", "worksheet-2")
    assert term.points("a")["Bob Birch"] == "16"


@pytest.mark.parametrize("student", ["Participant 25", "25"])
def test_a_participant_number_can_name_one_member_of_a_team(term, student):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    moodle.override(f"{student},set,7,")
    exported = moodle.exported()
    assert (exported["ann"], exported["bob"]) == (20, 7)


def test_a_total_settles_several_drafts(term):
    moodle = Assignment(term, "4.5/drafts", "03-07")
    moodle.grade(worksheet=moodle.edited("worksheet-1", "Submitted for grading", DRAFT))
    moodle.grade("submissions-2", "worksheet-2")
    moodle.override("Jan van der Berg,set,0,")
    assert moodle.exported("worksheet-2")["jan"] == 0


def test_anonymous_work_in_a_later_deadline_waits_for_the_free_days(term):
    moodle = Assignment(term, "4.5/blind", "03-20")
    settings = SETTINGS.format(due="03-20").replace("[late]", "[late]\nfree_days = 2")
    earlier = '[lab.1.deadline.b]\nparts = ["II"]\ndue = "2026-02-02"\n'
    term.write("course.toml", settings + earlier)
    moodle.grade("../plain/submissions-1", "../plain/worksheet-1", "1-b")
    moodle.grade()
    assert moodle.exported() == {"43": 20, "52": 20, "54": 18, "51": 5}
    moodle.run("report", "1-b")
    assert "Participant" not in moodle.output
    assert moodle.exported("worksheet-2") == {}, "Moodle has Bob's 16 already"
    assert "no points change" in moodle.output


@pytest.mark.parametrize("profile", ["berlin", "angeles"])
def test_a_worksheet_in_another_time_zone_is_refused(term, profile):
    moodle = Assignment(term, f"4.5/{profile}", "04-06")
    moodle.grade(refused=True)
    assert "set your Moodle profile to the term's time zone" in moodle.output
    moodle.grade(worksheet="../russian/worksheet-1")
    assert moodle.exported("../russian/worksheet-1") == PROFILES


def test_another_due_date_than_moodles_is_refused(term):
    moodle = Assignment(term, "4.5/russian", "04-06 20:00")
    moodle.grade(refused=True)
    assert "the due date Monday, 6 April 2026, 20:00 EDT" in moodle.output


@pytest.fixture
def imported(term):
    moodle = Assignment(term, "4.5/more", "04-06")
    moodle.grade()
    without_grades = moodle.edited("worksheet-1", r'- ",[\d.]+,', '- ",,')
    assert moodle.exported(without_grades) == PROFILES
    return moodle


def test_a_typed_comment_is_sent_back_only_with_new_points(imported):
    assert "cy" not in imported.exported("worksheet-2")
    imported.override("Cy Cole,set,19,")
    assert imported.exported("worksheet-2")["cy"] == 19
    assert re.search("removes the formatting[^:]*: Cy Cole", imported.output)


def test_a_grade_that_the_gradebook_overrides_withholds_the_total(imported):
    imported.override("Kim Ng,subtract,1,")
    assert "kim" not in imported.exported("worksheet-2")
    totals = {"ann": 100, "bob": 81, "cy": 100, "eva": 90}
    assert imported.totals() == totals
    imported.override("Kim Ng,set,20,")
    imported.run("confirm", "1-a", "Kim Ng")
    assert imported.totals() == totals | {"kim": 100}


def test_the_total_names_each_doubt_that_confirm_settles(imported):
    imported.override("Kim Ng,set,16 of 20,")
    imported.exported("worksheet-2")
    imported.term.draft = edition(5, 12, 2)
    imported.run("term", "correct", "1")
    assert "kim" not in imported.totals()
    for doubt in "may be outdated", "locks or overrides":
        for start in r"left out \(lab 1-a: ", r"lab 1-a: in doubt \(":
            assert re.search(rf"{start}[^)]*{doubt}[^)]*\): Kim Ng", imported.output)


def test_points_that_moodle_shows_rounded_were_not_typed(imported):
    assert "bob" not in imported.exported("worksheet-3")
    assert imported.totals()["bob"] == 81
    imported.override("Bob Birch,set,16.4,")
    assert imported.exported("worksheet-3")["bob"] == 16.4


@pytest.mark.parametrize(
    "directory, due, points",
    [("scale", "04-14", {"ann": 20, "bob": 5}), ("files", "04-24", {"eva": 5})],
)
def test_a_scale_is_refused(term, directory, due, points):
    moodle = Assignment(term, f"4.5/{directory}", due)
    moodle.grade()
    words = "export", "1-a", "moodle", *moodle.roster("worksheet-1")
    assert 'grade type to "Point"' in moodle.run(*words, refused=True)
    with_points = moodle.edited("worksheet-1", "Scale", "Maximum grade")
    with_points = moodle.edited(with_points, r'"\w(   \w)+"', "20.00")
    assert moodle.exported(with_points) == points


# --- reports -----------------------------------------------------------------


def directories(moodle):
    listing = (moodle.directory / "submissions-1.list").read_text()
    return set(re.findall(r"\t([^\t]*_\d+_assignsubmission_file)/", listing))


def test_a_group_whose_number_is_a_strangers_gets_no_report(term):
    moodle = Assignment(term, "4.4dev/groups", "02-23")
    moodle.grade()
    moodle.exported()
    assert list(moodle.reports()) == ["2"], "participant 2 is in group 2"
    assert "with the group's number; send them yourself" in moodle.output


def test_a_groups_report_reaches_only_its_authors(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    moodle.exported()
    assert re.search("reaches only their authors[^:]*: Default_group", moodle.output)
    code = {n: re.findall(r"by#(\d*)#", page) for n, page in moodle.reports().items()}
    assert code == {number: [number] for number in "1234"}
    with zipfile.ZipFile(term.top / "grades/lab1-a/export/moodle-reports.zip") as file:
        assert {name.split("/")[0] for name in file.namelist()} == directories(moodle)


def test_a_members_own_report_does_not_go_to_the_group(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    moodle.override("Cy Cole,set,10,")
    assert moodle.exported()["cy"] == 10
    assert "teammates would see them" not in moodle.output
    assert "agreed" not in "".join(moodle.reports().values())
    page = moodle.reports()["1"]
    assert "Ann Ames · Bob Birch · Cy Cole" in page and "may differ" in page


def test_a_team_with_different_manual_points_gets_its_test_results(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    term.write("course.toml", SETTINGS.format(due="02-23") + "manual = { style = 5 }")
    moodle.grade()
    rows = "Ann Ames,1,sloppy\nBob Birch,2,\nCy Cole,3,"
    term.write("grades/lab1-a/manual.csv", f"student,style,comment\n{rows}")
    moodle.exported()
    text = re.sub(r"<style.*?</style>|<.*?>", "", moodle.reports()["1"], flags=re.S)
    assert "20 of 20 points" in text
    assert "sloppy" not in text and "style" not in text.lower()


def test_a_team_gets_no_report_while_one_members_grade_is_withheld(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    moodle.override("Cy Cole,set,10,,agreed\nCy Cole,set,11,")
    assert "cy" not in moodle.exported() and "1" not in moodle.reports()


def test_a_file_that_came_by_email_is_reported_under_the_teams_upload(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    term.write("../mail/bob/app_wc.c", "one by#mail#")
    moodle.run("1-a", f"{term.place}/mail/bob")
    assert moodle.exported()["ann"] == 5
    assert "by#mail#" in moodle.reports()["1"]


def test_the_overview_names_the_teams(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    team = term.rows(moodle.roster("worksheet-1")[1])[0]["Group"]
    assert f"{team}, with " in (term.top / "grades/lab1-a/index.html").read_text()


def test_a_group_that_has_gained_a_member_gets_no_report(term):
    moodle = Assignment(term, "4.5/groups", "02-23")
    moodle.grade()
    regrouped = moodle.edited("worksheet-1", "Team 5", "Team 4")
    moodle.run("report", "1-a", *moodle.roster(regrouped))
    moodle.run("confirm", "1-a", "Team 4")
    moodle.exported(regrouped)
    assert moodle.reports().keys() == {"1", "2", "3"}


# --- sections, regrouping and new addresses ----------------------------------

SECTIONS = {"ann": 20, "bob": 16}, {"dee": 18, "eva": 18, "kim": 20}


def final_points(term):
    term.run("term", "table")
    rows = term.rows("term.csv")
    return {row["student"].split()[0]: row["lab 1-a (20)"] for row in rows}


def test_each_section_has_a_worksheet_of_its_own(term):
    moodle = Assignment(term, "5.1/sections", "02-02")
    moodle.grade()
    moodle.grade("submissions-2", "worksheet-2")
    assert (moodle.exported(), moodle.exported("worksheet-2")) == SECTIONS
    (term.top / "grades/lab1-a/export/moodle-reports.zip").unlink()
    moodle.exported("worksheet-2")
    assert moodle.reports().keys() == {"58", "59", "60"}
    assert "no longer" not in term.run("term", "table")


def test_a_worksheet_that_lacks_one_student_removes_no_one(term):
    moodle = Assignment(term, "4.5/plain", "02-02")
    moodle.grade()
    without_kim = moodle.edited("worksheet-1", ".*kim@.*\n", "")
    assert "no longer" not in moodle.run("report", "1-a", *moodle.roster(without_kim))
    assert "no longer" not in moodle.run("term", "table")


def test_a_section_that_is_not_graded_has_no_grades(term):
    moodle = Assignment(term, "5.1/sections", "02-02")
    moodle.run("term", "table", *moodle.roster("../plain/worksheet-1"))
    moodle.grade()
    assert (final_points(term)["Cy"], final_points(term)["Dee"]) == ("0", "")


@pytest.mark.parametrize("due", ["02-03", "12-02"])
def test_a_later_due_date_than_moodles_is_refused(term, due):
    Assignment(term, "4.5/plain", due).grade(refused=True)


def test_a_worksheet_that_has_passed_may_come_again_after_a_postponement(term):
    moodle = Assignment(term, "4.5/plain", "02-02")
    moodle.grade()
    term.write("course.toml", SETTINGS.format(due="02-09"))
    moodle.grade()
    assert moodle.exported()["bob"] == 100


def test_each_row_has_its_own_due_date(term):
    moodle = Assignment(term, "5.1/section-dates", "02-02")
    moodle.grade()
    assert moodle.exported() == SECTIONS[0] | SECTIONS[1] | {"cy": 20}


def test_a_section_that_is_due_before_the_terms_date_is_refused(term):
    moodle = Assignment(term, "5.1/section-dates", "02-05")
    moodle.grade(refused=True)
    term.write("course.toml", SETTINGS.format(due="02-02"))
    moodle.grade()
    assert moodle.exported() == SECTIONS[0] | SECTIONS[1] | {"cy": 20}


@pytest.mark.parametrize("command", ["grade", "report", "export"])
def test_regrouping_changes_no_grade(term, command):
    moodle = Assignment(term, "5.1/regrouped", "02-02")
    moodle.grade()
    moodle.override("Group A,subtract,1,")
    before = final_points(term)
    assert (before["Cy"], before["Éva"], before["Zoe"]) == ("19", "5", "0")
    if command == "grade":
        moodle.grade("submissions-3", "worksheet-3")
    elif command == "report":
        moodle.run("report", "1-a", *moodle.roster("worksheet-3"))
    assert moodle.exported("worksheet-3") == {}
    assert "counts for Ann Ames and Bob Birch and Cy Cole" in moodle.output
    moodle.run("confirm", "1-a", "Cy Cole")
    assert final_points(term) == before


def listing_without_group_a(moodle):
    uploads = (moodle.directory / "submissions-1.list").read_text()
    others = re.sub(r".*Group A.*\n", "", uploads)
    return moodle.term.write("../others.list", others).removesuffix(".list")


def test_correcting_the_teams_hides_no_ungraded_upload(term):
    moodle = Assignment(term, "5.1/regrouped", "02-02")
    no_upload = r'"Submitted[^"]*",("Group A",.*),"Sunday[^"]*"'
    worksheet = moodle.edited("worksheet-1", no_upload, r'"No submission",\1,-')
    moodle.grade(listing_without_group_a(moodle), worksheet)
    alone = 'cy@example.org,"No submission","Z",,20.00,Yes,-,-,'
    moodle.exported(moodle.edited("worksheet-3", "cy@example.org.*", alone))
    correction = term.write("../teams.csv", "email,team\ncy@example.org,Z\n")
    moodle.run("report", "1-a", "--roster", correction)
    assert "an upload that is not graded" in moodle.run("explain", "Cy Cole")


def test_a_former_member_waits_for_the_groups_ungraded_upload(term):
    """No download has group A's upload, and only a worksheet with unusable times shows
    that Cy was in that group."""
    moodle = Assignment(term, "5.1/regrouped", "02-02")
    wrong_zone = moodle.edited("worksheet-1", 'g -  - "', 'g - 3 hours late -  - "')
    settings = SETTINGS.format(due="02-02")
    term.write("course.toml", settings.replace("percent_a_day = 10", ""))
    moodle.grade(listing_without_group_a(moodle), wrong_zone)
    term.write("course.toml", settings)
    assert "does not fit the due date" in moodle.run("report", "1-a")
    moodle.exported("worksheet-3")
    moodle.run("confirm", "1-a", "Cy Cole")  # the teams are right
    assert "an upload that is not graded" in moodle.run("explain", "Cy Cole")


def test_who_csv_names_the_authors_if_the_new_groups_are_right(term):
    moodle = Assignment(term, "5.1/regrouped", "02-02")
    moodle.grade()
    before = final_points(term)
    moodle.exported("worksheet-3")
    authors = {"Group_A_15": "ann bob eva zoe", "Group_B_16": "cy dee"}
    lines = [
        f"{one},{who}@example.org" for one in authors for who in authors[one].split()
    ]
    term.write("grades/lab1-a/who.csv", "\n".join(lines))
    moodle.run("confirm", "1-a", "Cy Cole")
    assert final_points(term) == before | {"Cy": "5", "Éva": "20", "Zoe": "20"}


@pytest.mark.parametrize("remedy", ["worksheet", "who.csv", "confirm"])
def test_a_new_address_withholds_the_total(term, remedy):
    moodle = Assignment(term, "5.1/address", "02-02")
    moodle.grade()
    assert moodle.totals("worksheet-total") == {"ann": 100}
    assert "may be Kim Lee (174) with a new address" in moodle.output
    if remedy == "worksheet":
        new = moodle.edited("worksheet-1", "kim@example.org", "kim.lee@example.net")
        moodle.run("report", "1-a", *moodle.roster(new))
    elif remedy == "who.csv":
        term.write(
            "grades/lab1-a/who.csv", re.search(r"add (\S+) to", moodle.output)[1]
        )
    else:
        moodle.run("confirm", "1-a", "kim.lee@example.net")
    total = moodle.totals("worksheet-total").get("kim.lee")
    assert total == (None if remedy == "confirm" else 100)
    assert "left out" not in moodle.output and "who.csv" not in moodle.output


def test_namesakes_without_addresses_are_told_apart_by_who_csv(term):
    moodle = Assignment(term, "5.1/address", "02-02")
    hidden = r'"\w+ \w+",[\w.]+@[\w.]+', "Kim Lee,"
    moodle.grade(worksheet=moodle.edited("worksheet-1", *hidden))
    total = moodle.edited("worksheet-total", *hidden)
    assert moodle.totals(total) == {} and "add 174,175" in moodle.output
    term.write("grades/lab1-a/who.csv", "173,176\n174,175")
    moodle.totals(total)
    grades = {row["Identifier"]: row["Grade"] for row in term.rows("export/moodle.csv")}
    assert grades["Participant 175"] == "100"


# --- the term's total --------------------------------------------------------


def test_the_total_is_not_written_into_a_labs_worksheet(term):
    moodle = Assignment(term, "5.1/plain", "02-02")
    moodle.grade()
    before = term.files()
    moodle.run("term", "export", "moodle", *moodle.roster("worksheet-1"), refused=True)
    assert "export 1-a moodle" in moodle.output and term.files() == before
    assert moodle.exported() == SECTIONS[0] | SECTIONS[1]
    sources = r"rests on .*Lab 1-a: download.zip \(.*\) and worksheet-1.csv"
    moodle.run("term", "table")
    assert re.search(sources, (term.top / "index.html").read_text())
