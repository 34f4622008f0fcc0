"""Tests that what the grader prints reads well for any class."""
import io
import os
import re
import select
import types
import unicodedata
from unittest import mock

from hypothesis import given
from hypothesis import strategies as st

from grading.commands import progress, report
from grading.grader.tests.builders import ABOUT, LAB, a_graded, printed, read
from grading.results import identical
from grading.support import terminal

WORDS = st.lists(st.text("a\u00e9\u4e2d", min_size=1, max_size=9), max_size=30).map(
    " ".join
)


@given(
    st.integers(60, 200),
    st.lists(st.text("lab 1(", max_size=40), min_size=1, max_size=15),
    st.lists(st.tuples(WORDS, WORDS), max_size=5),
)
def test_a_table_fits_and_loses_nothing(columns, titles, people):
    rows = [
        terminal.Row(name, [f"<{i}.{k}>" for k in range(len(titles))], note)
        for i, (name, note) in enumerate(people)
    ]
    with mock.patch.dict("os.environ", COLUMNS=str(columns)):
        lines = terminal.table(terminal.Row("", titles), rows)
    assert all(
        len(line) + sum(unicodedata.east_asian_width(c) == "W" for c in line) <= columns
        for line in lines
    )
    text = " ".join(" ".join(lines).split())
    assert all(
        part in text for row in rows for part in (row.name, *row.cells, row.note)
    )


def test_identical_submissions_are_named_once(out, monkeypatch):
    monkeypatch.setenv("COLUMNS", "80")
    names = [f"student-{n}" for n in range(10, 40)]
    found = [
        a_graded(
            name,
            hash="same",
            identical=[
                identical.REFERENCE,
                *(other for other in names if other != name),
            ],
        )
        for name in names
    ]
    for one in found:
        one.submission.notes = identical.notes(one.submission)
    report.write(out, LAB, found, ABOUT)
    text = printed(report.again(out, "1"))
    assert max(map(len, text.splitlines())) <= 80
    assert text.count("student-11") == 2, "its row, and its group"
    for page in text, read(out, "index.html"):
        assert len(re.findall("(?i)identical|same files", page)) == 1


def test_no_time_is_estimated_without_measurements():
    def line(*outcomes):
        return progress.Progress(1, False).line(
            [
                types.SimpleNamespace(
                    name="ann",
                    tests=range(100),
                    outcomes=range(count or 0),
                    known=0,
                    done=count is None,
                    going={},
                    greedy=False,
                )
                for count in outcomes
            ],
            [100] * 4,
            0,
        )

    assert "min" not in line(1) + line(None, None, 1), "None: does not compile"
    assert "min left" in line(50, 50)


def test_only_a_long_block_shows_that_it_works(monkeypatch):
    out = io.StringIO()
    with terminal.working(out):
        pass
    assert out.getvalue() == ""
    monkeypatch.setattr(terminal, "PIPE_INTERVAL_S", 0.01)
    reader, writer = os.pipe()
    with open(reader) as lines, open(writer, "w") as pipe, terminal.working(pipe):
        assert select.select([lines], [], [], 20)[0]
        assert lines.readline().startswith("  working: ")
