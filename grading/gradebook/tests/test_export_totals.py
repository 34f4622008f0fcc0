"""Tests which deadlines count in a term's total, and when it may be exported."""
import pytest

from grading.commands.term import opening
from grading.gradebook.exports import lms_import, term_reports, term_table
from grading.gradebook.ledger.term_ledger import Ledger
from grading.gradebook.scoring.grades import Doubt
from grading.gradebook.settings import term_settings
from grading.gradebook.tests.stored_term import CANVAS, StoredTerm
from grading.support import terminal

LATE_RULES = "percent_a_day = 10\nfree_days = 3"


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    """Ann has 10 of 40 points in 1-a, a day late, and all 40 in 1-b. Bob has none."""
    with StoredTerm(tmp_path_factory.mktemp("term"), LATE_RULES) as term:
        rows = "Ann Ames,1,901,s,,,,\nBob Birch,2,902,s,,,,\n"
        roster = term.write("../list.csv", CANVAS + rows)
        for deadline, passes in ("1-a", "one"), ("1-b", "one two"):
            upload = 1, "Ann Ames", 901, "2020-10-25 12:00:00 Z", passes
            term.run(deadline, term.download([upload]), "--roster", roster)
    return term.top


class Totals:
    """The term's books, which a test may change before it computes the table."""

    def __init__(self, directory):
        term = term_settings.read(directory)
        first = opening.table_of(term, Ledger(str(directory)))
        self.inputs = term, first.ledger, first.books, first.weights
        self.book, self.weights = first.books["1-a"], first.weights
        self.ann, self.bob = first.rows

    def table(self):
        return term_table.TermTable(*self.inputs)

    def exported(self, uid):
        grade = self.table().as_book().grades[uid]
        return grade.doubt or grade.points


@pytest.fixture
def totals(directory):
    return Totals(directory)


def test_the_total_is_the_weighted_mean_so_far(totals):
    table = totals.table()
    ann, bob = table.rows.values()
    assert table.arithmetic(ann) == (
        "Ann Ames, total so far: (1 x 10/40 + 2 x 40/40) / 3 = 75 %"
    )
    assert term_reports.numbers_of(table, ann) == [10, 40, None, 75, 2]
    assert (ann.notes, bob.notes[0]) == ([], "lab 1-a: handed in nothing")
    book = table.as_book()
    assert [(score.total, score.maximum) for _, score in book.scored] == [(75, 100)]
    assert book.students_without_work == [bob.person]


def test_a_deadline_without_weight_neither_counts_nor_is_awaited(totals):
    totals.weights |= {"1-a": 0, "1-c": 0}
    totals.book.lms_doubts[totals.ann] = lms_import.UNANSWERED
    assert totals.exported(totals.ann) == 100
    table = totals.table()
    assert table.arithmetic(table.rows[totals.ann]).startswith("Ann Ames, total: ")
    assert term_reports.number_titles(table)[-2] == "percent"
    totals.weights["1-b"] = 0
    assert totals.exported(totals.ann) == "no deadline counts"


def test_a_total_follows_what_the_lms_shows_for_a_lab(totals):
    book, ann = totals.book, totals.ann
    book.lms_shares[ann] = 0.1
    assert totals.exported(ann) == pytest.approx(70)
    book.lms_doubts[totals.bob] = lms_import.UNANSWERED
    assert totals.exported(totals.bob) == f"lab 1-a: {lms_import.UNANSWERED}"
    assert totals.table().as_book().students_without_work == []


def test_an_anonymous_participant_has_no_total_over_several_deadlines(totals):
    table = totals.table()
    person = table.rows[totals.ann].person
    person.names, person.keys = set(), set()
    assert table._row(person).total is None
    assert totals.ann not in table.as_book().grades
    del table.books["1-b"]
    assert table._row(person).total == 25


def test_the_terminal_shows_the_table_or_counts_its_totals(totals, monkeypatch):
    table = totals.table()
    titles, weights, ann, *_ = term_reports.terminal_text(table).splitlines()
    assert titles.endswith("free days left")
    assert weights.split() == ["weight", "1", "2", "3"]
    assert ann.split()[2:] == ["10", "40", "75", "2"]
    table.term.late_rules.free_days = 0
    assert "free days" not in term_reports.terminal_text(table)

    monkeypatch.setattr(terminal, "is_too_long", lambda _: True)
    assert term_reports.terminal_text(table) == "2 students, 2 of them with a total"


def test_the_page_links_to_each_report_that_counts(totals):
    page = term_reports.html_page(totals.table()).decode()
    assert 'href="grades/lab1-a/index.html"' in page
    assert "lab 1-c: not graded yet" in page and "in (" in page
    assert page.count("/pages/") == 2
    totals.book.grades[totals.ann].excused = True
    assert term_reports.html_page(totals.table()).count(b"/pages/") == 1


def test_enrolled_students_come_first_and_others_get_a_note(totals):
    table = totals.table()
    assert "roster" not in str(table.rows[totals.ann].notes)
    table.ledger.enrolled_uids.remove(totals.ann)
    table = totals.table()
    assert list(table.rows) == [totals.bob, totals.ann]
    assert table.rows[totals.ann].notes == ["no longer on the roster"]


def test_a_withheld_grade_or_unknown_lateness_gets_a_note(totals):
    grade = totals.book.grades[totals.ann]
    grade.counted.days_late = None
    assert term_table.note_on(grade) == "lateness unknown"
    grade.doubts = [Doubt("whose is it?")]
    assert term_table.note_on(grade) == "whose is it?"
    assert totals.table().rows[totals.ann].total is None
    assert totals.exported(totals.ann) == "lab 1-a: whose is it?"


def test_free_days_do_not_fall_below_zero(totals):
    totals.book.grades[totals.ann].free_days_used = 4
    assert totals.table().rows[totals.ann].late_days_left == 0


def test_a_total_names_the_downloads_that_it_rests_on(totals):
    download, roster = term_reports.source_files(totals.book)
    assert download.path.endswith("/in") and roster.path.endswith("/list.csv")
    assert roster.time == totals.book.people.current_roster.event.time
    table = totals.table()
    assert len(term_reports.source_lines(table)) == 3
    table.books = {}
    assert term_reports.source_lines(table) == []


def test_missing_work_counts_as_zero_and_an_excuse_does_not_count(totals):
    grade = totals.book.grades[totals.ann]
    grade.counted = grade.score = None
    assert totals.exported(totals.ann) == pytest.approx(200 / 3)
    grade.excused = True
    assert totals.exported(totals.ann) == 100
