"""Tests the weeks that a term's site derives from course.toml."""
import re
from pathlib import Path

import pytest

from grading.grader.formats import term_settings
from grading.grader.term import publish, schedule
from grading.grader.tests.builders import error_of, every_lab, write

START = 'start = "2026-09-09"\n'
LAB = '[lab.1]\ndue = "2026-09-27"\n'  # a Sunday, and Monday in UTC


def a_term(place, text):
    head = 'format = 1\nname = "T"\nzone = "America/New_York"\n'
    write(place, "course.toml", head + text)
    return term_settings.read(Path(place))


@pytest.mark.parametrize(
    "text, expected",
    [
        ("", ""),
        (LAB, "RPC | MapReduce | File systems + Lab 1"),
        (LAB + 'drop = ["part III"]', "RPC | MapReduce + Lab 1"),
        ('start = "2026-09-14"\n' + LAB, "RPC + MapReduce | File systems + Lab 1"),
        ('start = "2026-08-24"\n' + LAB, "RPC | MapReduce | File systems |  | Lab 1"),
        (
            START + LAB + '[week.2]\ntopic = "Exam"',
            "RPC + MapReduce | Exam | File systems + Lab 1",
        ),
        (
            LAB + '[lab.2.deadline.a]\nparts = ["2a"]\ndue = "2026-09-28"',
            "RPC | MapReduce | File systems + Lab 1 | Failures, time + Lab 2-a",
        ),
    ],
)
def test_topics_lead_up_to_their_deadline(scratch, text, expected):
    weeks = [
        [*(topic.title for topic in week.topics), *(due.name for due in week.due)]
        for week in schedule.weeks(a_term(scratch, text), {})
    ]
    assert " | ".join(map(" + ".join, weeks)) == expected


@pytest.mark.parametrize(
    "text, said",
    [
        ('start = "soon"', 'start: "soon" is not a date'),
        ('start = "2026-10-01"\n' + LAB, "start: is after lab 1 is due"),
        ('[week.1]\ntopic = "a"', "start: is missing"),
        (START + '[week.0]\ntopic = "a"', "week.0: expected a week's number"),
        (START + '[week.1]\ntopics = "a"', "week.1.topics: unknown key"),
    ],
)
def test_invalid_weeks_are_refused(scratch, text, said):
    assert f"course.toml: {said}" in error_of(a_term, scratch, text)


def test_a_changed_schedule_or_handout_outdates_the_site(scratch):
    write(f"{scratch}/site", "index.html", "")
    term = a_term(scratch, LAB)
    publish.note(term, "site")
    assert not publish.stale(term)
    assert publish.stale(a_term(scratch, LAB.replace("27", "28")))
    write(f"{scratch}/handouts", "lab1.tar.gz", "")
    assert publish.stale(term)


def test_the_plan_is_the_manuals():
    manual = Path("docs/teach/course.md").read_text("utf-8")
    rows = re.findall(r"\| \[(.*?)\]\(\.\./\.\./(handout/.*?)\) \| (.*?) \|", manual)
    topics = [schedule.FIRST, *(topic for _, topic in schedule.PLAN)]
    assert [(title.lower(), page, reading) for title, page, reading in rows] == [
        (topic.title.lower(), topic.page, topic.reading) for topic in topics
    ]
    named = {part for parts, _ in schedule.PLAN for part in parts.split()}
    assert named <= {part for lab in every_lab() for part in lab.parts}
