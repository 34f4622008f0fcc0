"""Tests that the page and site checks find real faults, and only those."""
import re
import subprocess
from pathlib import Path

import pytest
from hypothesis import given, strategies

from grading.grader.tests.builders import every_lab
from handout import labs, leaks, regions, tree
from handout.manual import (
    commands,
    figures,
    headers,
    lectures,
    markdown,
    pages,
    website,
)

RULES = """// a.h - *not* <markup>
//
//  V1  A view ends
//      late.
int view_end(void);
"""


def faults_of(text):
    """The faults of a page with this text, in a minimal handout of lab 0."""
    files = {
        path: tree.read(path) for path in ("Makefile", "lab0-echo/tests/cluster_test.c")
    }
    return list(
        pages.faults(
            {**files, "docs/b.md": b"# The `b` page\n", "docs/a.md": text.encode()}
        )
    )


@pytest.mark.parametrize(
    "good, bad, said",
    [
        ("[b](b.md)", "[b](../b.md)", "links to b.md"),
        ("[b](b.md#the-b-page)", "[b](b.md#page)", "not a heading"),
        ("[x](https://example.org/x)", "![x](x.svg)", "links to docs/x.svg"),
        ("[b.md](b.md)", "[old.md](b.md)", "names old.md"),
        ("See tests/cluster_test.c.", "See gone.h.", "names gone.h"),
        ("`lab0-echo/tests/`", "`grading/staff/lint`", "names grading/staff/lint"),
        ("x.c <!-- examples: x.c -->", "x.c <!-- examples: y -->", "names x.c"),
        ("`make -C lab0-echo\ntest`", "`make\nhandout`", "no target handout"),
        ("`make sim N=3`", "`make test N=3`", "does not accept N"),
        ("```\nmake test LAB=0\n```", "```\nmake test LAB=2\n```", "no lab 2"),
        (
            "`T='lab0: a call'`",
            "a\n\n    $ cd x && make test T='key/value'\n",
            "no such test",
        ),
        ("`lab0 say --name a`", "`lab0 say --nome a`", "does not accept --nome"),
        ("`lab0 status --help`", "`lab0 shout --help`", "does not accept shout"),
    ],
)
def test_a_fault_is_found(good, bad, said):
    assert faults_of(good) == []
    [found] = faults_of(bad)
    assert found.startswith("docs/a.md: ") and said in found


@given(
    strategies.lists(
        strategies.sampled_from(
            [
                "`",
                "```",
                "\n",
                "\n\n    ",
                "make ",
                "lab0 ",
                "--x",
                "'",
                "\\",
                "[",
                "](",
                ")",
                "#",
                "b.md",
                "../",
                " ",
                "é",
                "$ ",
            ]
        )
    ).map("".join)
)
def test_any_text_can_be_checked(text):
    assert all(found.startswith("docs/a.md: ") for found in faults_of(text))


@pytest.mark.parametrize(
    "settings, selects",
    [
        ("T='core: it' PART=2a", True),
        ("T=steps PART=2b", False),
        ("T=steps SIM=1", False),
        ("PART=2b SIM=1", True),
    ],
)
def test_settings_select_tests_together(settings, selects):
    rows = [
        {"suite": "lab2 core", "name": "it steps", "part": "2a"},
        {"suite": "lab2 sim", "name": "it runs", "part": "2b"},
    ]
    assert selects != any(commands.selecting_nothing(f"`make test {settings}`", rows))


def test_unreachable_pages_are_found():
    found = pages.manual_faults(
        {
            "README.md": b"[a](a/assignment.md)",
            "lost.md": b"[me](lost.md)",
            "a/assignment.md": b"[b](../b/assignment.md)",
            "b/assignment.md": b"word " * 10_000,
        }
    )
    assert [each.split(":")[0] for each in found] == ["lost.md"]


def test_rules_get_anchors_and_links():
    assert headers.page("lab2/a.h", RULES) == (
        "# lab2/a.h\n\na.h - \\*not\\* \\<markup\\>\n\n### V1\n\n"
        "> A view ends late.\n\n```c\nint view_end(void);\n```\n"
    )
    assert (
        website.with_links(
            "lab2/a.md",
            {"lab2/a.h": RULES, "lab2/a.md": "V1, V2, `V1`, `a.h`, [x](x.md)"},
        )
        == "[V1](a.h.md#v1), V2, `V1`, [`a.h`](a.h.md), x"
    )


def test_an_assignment_links_to_its_declarations_if_the_site_has_them():
    shown = {"lab2/a.md": "`api.md`, `NOTES.md`", "lab2/api.md": ""}
    assert website.with_links("lab2/a.md", shown) == "[`api.md`](api.md), `NOTES.md`"


def test_the_glossary_names_lectures_by_their_titles():
    text = Path(labs.TOP, tree.GLOSSARY).read_text("utf-8")
    labels = [link[2] for link in markdown.LINK.finditer(text)]
    assert "Raft" in labels and not [label for label in labels if ".md" in label]


@pytest.mark.parametrize(
    "body, said",
    [
        ("<b>return</b> first &lt; <i>second</i> + 1;", "a line of a solution"),
        ('<a href="gone.html">', "dead link"),
        ('<a href="#gone">', "dead link"),
        ('<script src="https://example.org/a.js">', "loads https"),
    ],
)
def test_a_faulty_site_is_not_published(scratch, monkeypatch, capsys, body, said):
    def render(files, _title, work):
        (work / "index.html").write_text(f"<article>{files}</article>")
        return work

    monkeypatch.setattr(website, "render", render)
    secrets = leaks.Secrets(["return first < second + 1;"], [])
    out = Path(scratch, "site")
    assert website.publish("the old site", "", secrets, out)
    assert not website.publish(body, "", secrets, out)
    assert said in capsys.readouterr().err
    assert "the old site" in (out / "index.html").read_text()


def test_the_menu_has_the_lectures_in_the_order_of_the_plan():
    shown = {path: text.decode() for path, text in lectures.files().items()}
    shown["README.md"] = f"[a]({tree.GLOSSARY})"
    _, tab = website.navigation(shown)
    names = [Path(path).stem for path in tab["Lectures"]]
    assert names[:4] == ["README", "processes", "mapreduce", "clocks"]
    assert names[-3:] == ["transactions", "glossary", "readings"]


@pytest.mark.slow
def test_no_lecture_names_a_guided_design():
    whole = tree.Reference()
    for _, handout in pages.handouts(whole, ["2-open", "3-open", "4-open"]):
        absent = {
            path: tree.text_of(path)
            for path in whole.pieces
            if tree.matches(path, labs.LABS[handout.number].absent)
            and "/tests/" not in path
        }
        words = leaks.design_of(absent, [*handout.files, *handout.withheld])
        assert words
        for path, content in lectures.files().items():
            assert not leaks.design_in(path, content.decode(), words)


def test_a_sequence_diagram_is_put_into_words():
    source = """a [label="s1, primary"], b [label="s2"], c [label="Ann"];
        c => a [label="Put"], a -x b [label="x < 1"];
        --- [label="later"];
        c << a [label="OK"];
        a box b [label="differ", textbgcolor="#ffe0b2"];"""
    svg = figures.with_description(
        "<svg\n a=1></svg>", figures.steps_of_diagram(source)
    )
    assert figures.description_in(svg) == [
        "participants: s1, primary; s2; Ann",
        "Ann to s1: Put",
        "s1 to s2, not delivered: x < 1",
        "later",
        "s1 replies to Ann: OK",
        "at s1 and s2: differ",
    ]


def test_each_figure_has_its_content_in_words():
    for svg in Path(tree.FIGURES).glob("*.svg"):
        items = figures.description_in(svg.read_text("utf-8"))
        assert items, f"{svg} has no description: see handout/manual/figures.py"
        if (diagram := svg.with_suffix(".msc")).exists():
            for label in re.findall(r'label="(.*?)"', diagram.read_text("utf-8")):
                assert any(label.replace("\\n", " ") in item for item in items), svg


@pytest.mark.slow
def test_the_staff_reads_each_solution_without_marks():
    files = website.staff_files(tree.Reference())
    for lab in every_lab():
        for path, solved in lab.solved.items():
            shown = files[website.SOLUTIONS + path]
            assert not regions.ANY_MARK.search(shown.decode())
            assert set(solved.splitlines()) <= set(shown.splitlines())


def test_students_get_only_cut_and_released_labs():
    files = website.students_files(tree.Reference(), ["1"])
    assert b"Your code here" in files["lab1-mapreduce/job_private.h"]
    assert "docs/figures/attempts.svg" in files
    assert not [
        path
        for path in files
        if path.startswith(("lab2", "docs/teach", "docs/figures/paxos"))
    ]


@pytest.mark.parametrize(
    "name, absent",
    (
        ("0", "adopt regressions submission"),
        ("1", "adopt"),
        ("3", "adopt"),
        ("3-raft", "adopt regressions"),
        ("4-open", ""),
    ),
)
def test_a_handouts_help_lists_only_what_works_there(name, absent, scratch):
    def help_of(*target):
        return subprocess.check_output(
            ["grading/make/help", *target], cwd=scratch, text=True
        )

    for _, handout in pages.handouts(tree.Reference(), [name]):
        tree.write_tree(handout.files, {}, scratch)
    assert [
        target
        for target in ("adopt", "regressions", "submission", "test")
        if f"\n  {target} " not in help_of("--all")
    ] == absent.split()
    assert f" LAB={name} " in help_of("test")
    assert f" LAB={name} " in help_of("search")
