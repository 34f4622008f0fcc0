"""Tests that late work is detected for any course system, zone and language,
and that free days belong to a person."""
import json
import os

import pytest

from grading.commands import report
from grading.formats import datetimes
from grading.formats.people import Person, spellings
from grading.gradebook.ledger import free_days, late_file
from grading.gradebook.reports import class_page, class_remarks
from grading.grader.tests.builders import (
    LAB,
    a_book,
    a_graded,
    a_result,
    error_of,
    refused,
    write,
)
from grading.results.results import Result, keys_of

HEAD = "rule,value,student\n"
OSLO = HEAD + "due,2027-03-05 18:00,\nzone,europe/oslo,\n"


def days(place: str, found: list[Result]) -> dict[str, int | None]:
    return {
        grade.result.name: grade.counted.days_late
        for grade in a_book(place, found).grades.values()
    }


# --- when it was due ---------------------------------------------------------


def test_times_are_compared_across_time_zones(place):
    found = [
        a_result("a", "Ann", uploaded="2027-03-05T16:59:59Z"),
        a_result("b", "Bea", uploaded="2027-03-05T17:00:59Z"),
        a_result("c", "Cid", uploaded="vendredi 5 mars 2027, 18:00"),
        a_result("d", "Dan", uploaded="Fri, 5 Mar 2027 18:01:00 CET"),
        a_result("e", "Eli", late=False),
    ]
    write(place, "late.csv", OSLO)
    got = days(place, found)
    assert got == {
        "a": 0,
        "b": 0,
        "c": 0,
        "d": 1,
        "e": 0,
    }, "late: moments are compared, not what clocks showed"
    whole = a_book(place, found)
    assert (
        whole.due_text == "due Friday, 5 March 2027, 18:00 CET"
        and whole.scored[0][0].date == "2027-03-05T17:59:59"
    ), "late: times are shown in the course's zone"


@pytest.mark.parametrize(
    "lines, wanted",
    (
        ("due,2027-03-05,\n", "Friday, 5 March 2027, 23:59"),
        ("due,5.3.2027 18:00,\n", "Friday, 5 March 2027, 18:00"),
        ("due,03/19/2027 06:00 PM,\n", "Friday, 19 March 2027, 18:00"),
        (
            "due,5/3/2027 18:00,\ndue,15/3/2027 18:00,Ann\n",
            "Friday, 5 March 2027, 18:00",
        ),
    ),
)
def test_a_due_date_is_read_in_each_accepted_form(place, lines, wanted):
    write(place, "late.csv", HEAD + lines + "zone,UTC,\n")
    due = late_file.read(f"{place}/late.csv")[0].due
    assert due and datetimes.said(due).startswith(wanted)


@pytest.mark.parametrize("line", ["due,2027-03-05,", "uploaded,2027-03-05 9:00,Ann"])
def test_a_time_needs_the_zone(place, line):
    write(place, "late.csv", f"{HEAD}{line}\n")
    assert "add your time zone" in error_of(late_file.read, f"{place}/late.csv")
    write(place, "late.csv", f"{HEAD}{line}\nzone,Asia/Tokyo,\n")
    assert str(late_file.read(f"{place}/late.csv")[0].zone) == "Asia/Tokyo"


@pytest.mark.parametrize(
    "lines, why",
    (
        (
            "due,5/3/2027 18:00,\n",
            ':2: due "5/3/2027 18:00": write it '
            "as 5 Mar 2027 18:00 or 3 May 2027 18:00",
        ),
        (
            "zone,Oslo,\n",
            ':2: unknown time zone "Oslo": use a name such as Europe/Oslo',
        ),
        ("zone,Middle/Earth,\n", "such as Europe/Berlin"),
    ),
)
def test_an_invalid_due_date_is_refused(place, lines, why):
    write(place, "late.csv", HEAD + lines)
    assert why in refused(place)


# --- what is not known -------------------------------------------------------


def test_unknown_lateness_is_reported_with_its_cause(place):
    """The instructor is told whose lateness is unknown, and why."""
    write(place, "late.csv", OSLO + "percent a day,10,\ndays,0,Cid\n")
    found = [
        a_result("a", "Ann", uploaded="4/3/2027 <18:00>"),
        a_result("c", "Cid"),
        a_result("d", "Dan", late=True),
    ]
    whole = a_book(place, found)
    text = "\n".join(class_remarks.all_remarks(whole))
    for line in (
        "not understood: enter it in late.csv: Ann (4/3/2027 <18:00>)",
        "of days: enter the times in late.csv: Dan\n",
    ):
        assert line in f"{text}\n", f"late: the remarks contain {line}"
    page = class_page.render_class_page(whole).decode()
    assert (
        "Ann</bdi></a> (4/3/2027 &lt;18:00&gt;)" in page
        and "1 submission" not in page
        and "submissions, due Friday" in page
    ), "late: the index has the same remarks"
    for line, wanted in (
        ("days,2,ann", "handed in late: ann (2 days late)"),
        ("days,2,bob", 'no student "bob"'),
    ):
        write(place, "late.csv", OSLO + "last day,9,\n" + line)
        said, wrong = report.people(
            place, LAB, [a_graded(name).submission for name in ("ann", "eve")]
        )
        assert wanted in "\n".join([said, *wrong]), f"late: a dry run says {wanted}"


def test_rosters_supply_upload_times(place):
    """Class lists supply upload times: Ann is on time, and Bea is late."""
    write(place, "late.csv", OSLO)
    found = [a_result("ann", "Ann Aas"), a_result("bea", "Bea Bo")]
    moodle = (
        "Identifiant,Nom complet,Statut,Note,"
        "Dernière modification (travail remis)\nParticipant7,Ann Aas,"
        "Remis - Prolongation jusqu'au 9 mars 2027,,{}\n"
        "Participant8,Bea Bo,Remis - En retard de 2 heures,,{}\n"
    )
    for what, table, wanted in (
        (
            "Moodle's worksheet",
            moodle.format(
                '"vendredi 5 mars 2027, 17:59"', '"samedi 6 mars 2027, 18:01"'
            ),
            [0, 2, None, True],
        ),
        ("the same without times", moodle.format("-", "-"), [None, None, None, True]),
        (
            "Gradescope's scores",
            "Name,SID,Submission Time,Lateness (H:M:S)"
            "\nAnn Aas,1,2027-03-05 08:59:00 -0800,00:00:00\n"
            "Bea Bo,2,,10:00:00\n",
            [0, None, None, True],
        ),
        (
            "Classroom 50's scores",
            "username,first_name,last_name,datetime,"
            "late\nann,Ann,Aas,2027-03-05T16:59:00Z,false\n"
            "bea,Bea,Bo,2027-03-05T17:01:00Z,true\n",
            [0, 1, None, True],
        ),
    ):
        write(place, "roster.csv", table)
        whole = a_book(place, found)
        got = [*days(place, found).values()] + [
            result.late for result, _ in whole.scored
        ]
        assert got == wanted, f"late: {what} supplies the upload time"
    os.remove(f"{place}/roster.csv")


# --- free days ---------------------------------------------------------------


def left(place: str, student: str, id_: str, *keys: str) -> int:
    """Returns how many of 5 free days a student has after labs 1 and 2."""
    return 5 - free_days.days_spent(
        Person(0, student, id_, {*keys}, spellings(student)),
        free_days.earlier_deadlines(
            datetimes.moment("2027-03-05 18:00"), f"{place}/lab3", "3"
        ),
    )


def test_late_days_spent_on_earlier_labs_are_counted(place):
    def stored(free: int, student: str, *keys: str, id_: str = "") -> dict[str, object]:
        more = {"keys": keys} if keys else {}
        return {"student": student, "id": id_, "free_days": free, **more}

    for lab, submissions in (
        (
            "1",
            [
                stored(1, "Al Fe", "al@u.example", "77"),
                stored(2, "Al Fe", "fe@u.example"),
                stored(3, "Cy Day", id_="501"),
            ],
        ),
        (
            "2",
            [stored(2, "Team", "77", "bo@u.example"), stored(1, "Day, Cy", id_="502")],
        ),
    ):
        write(
            f"{place}/lab{lab}",
            "results.json",
            json.dumps({"lab": lab, "submissions": dict(enumerate(submissions))}),
        )
    write(f"{place}/other", "results.json", "[]")
    for what, wanted, *mine in (
        ("by a key that stays", 2, "Al Fe", "3001", "77"),
        ("not by the name of another", 3, "Al Fe", "", "fe@u.example"),
        ("by name without a key", 3, "Fe, Al", ""),
        ("by name, if no key was stored", 1, "Cy Day", "3", "cy@u"),
        ("in a team's submission", 3, "Bo", "", "bo@u.example"),
        ("as none, if there were none", 5, "Al Fe", "", "new@u"),
    ):
        got = left(place, *map(str, mine))
        assert got == wanted, f"late: free days are counted {what}"
    write(f"{place}/lab2", "results.json", "{")
    said = error_of(left, place, "Al Fe", "")
    assert "lab2/results.json is damaged" in said, "late: a damaged file is named"
    assert keys_of([["Al Fe"], ["Cy Day", "C7"]]) == [
        "c7"
    ], "late: a name is not a stable key"
