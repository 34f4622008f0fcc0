"""Tests that each exercise has its answer, and that no answer reaches students.

test_answers_computed.py checks what the answers say.
"""
import functools
import html
import re
import runpy
import textwrap
from collections.abc import Iterator
from pathlib import Path

import pytest

from grading.grader.gradescope import build_zip
from grading.grader.intake.lab_releases import Lab
from grading.grader.judging import trees
from grading.staff.tests import exercises
from grading.staff.tests.exercises import ANSWERS, PAGES, Item
from handout import assignments, labs, leaks, owned, tree
from handout.manual import pages, website

PLANTED = exercises.answer("raft", 3).split("\n\n")[3]  # one paragraph
FOUND = f"words of an answer in {leaks.ANSWERS}raft.md"


def mismatches(asked: list[Item], answered: list[Item]) -> Iterator[str]:
    """Describes the exercises and answers that do not belong together."""
    numbers = list(range(1, len(asked) + 1))
    for kind, items in ("exercises", asked), ("answers", answered):
        if [item.number for item in items] != numbers:
            yield f"the {kind} are not numbered 1 to {len(asked)}"
    for number, text in answered:
        opening = re.findall(r"(?m)^> (.*)", text)[0]
        quoted = [
            item.number for item in asked if leaks.packed(item.text).startswith(opening)
        ]
        if quoted != [number]:
            yield f"answer {number} quotes the exercises {quoted}"


@pytest.mark.parametrize("page", PAGES)
def test_each_exercise_has_one_answer(page: str) -> None:
    answers = exercises.answers(page)
    assert not list(mismatches(exercises.exercises(page), answers))
    for _, text in answers:
        assert text.count("**Answer.**") == text.count("**Common mistake.**") == 1


@pytest.mark.parametrize(
    "page, said",
    [
        ("1. Why?\n2. How?\n", None),
        ("1. How?\n2. Why?\n", "answer 1 quotes the exercises [2]"),
        ("1. Why?\n2. When?\n", "answer 2 quotes the exercises []"),
        ("1. Why?\n2. How?\n3. When?\n", "the answers are not numbered 1 to 3"),
        ("1. Why?\n", "the answers are not numbered 1 to 1"),
        ("1. Why?\n1. How?\n", "the exercises are not numbered 1 to 2"),
    ],
)
def test_a_changed_exercise_is_noticed(page: str, said: str | None) -> None:
    answers = [Item(1, "> Why"), Item(2, "> How")]
    assert next(mismatches(exercises.numbered_list(page), answers), None) == said


def test_the_index_lists_all_answers() -> None:
    others = {"README", "design", "discussions"}
    assert {path.stem for path in ANSWERS.iterdir()} == {*PAGES, *others}
    index = (ANSWERS / "README.md").read_text("utf-8")
    assert dict(re.findall(r"\(([\w-]+)\.md\) \| (\d+) \|", index)) == {
        page: str(len(exercises.exercises(page))) for page in PAGES
    }


def questions_of(name: str) -> str:
    """The path of an open form's design questions."""
    number = int(assignments.NAMES[name][0])
    return f"{labs.LABS[number].folder}/{labs.OPEN}/design-questions.md"


@pytest.mark.parametrize("name", assignments.OPEN)
def test_each_design_question_has_a_rubric(name: str) -> None:
    rubrics = (ANSWERS / "design.md").read_text("utf-8")
    rubric = exercises.rows(rubrics.split(f"\n## {name}\n")[1])
    questions = exercises.numbered_list(tree.text_of(questions_of(name)))
    assert [row[0] for row in rubric] == [
        f"{number} {text.split('**')[1].rstrip('.')}" for number, text in questions
    ]


# --- protection --------------------------------------------------------------


@functools.cache
def whole_tree() -> tree.Reference:
    return tree.Reference()


@functools.cache
def phrases() -> dict[tuple[str, ...], str]:
    return leaks.answers_among(owned.sources())


def leaked(files: dict[str, bytes]) -> list[str]:
    return [
        sentence
        for path, content in files.items()
        for sentence in leaks.answers_in(path, content.decode("latin-1"), phrases())
    ]


@pytest.mark.parametrize("page", PAGES)
def test_each_answer_is_recognized_in_another_layout(page: str) -> None:
    for _, text in exercises.answers(page):
        plain = re.sub(r"[*`|]", "", text).upper()
        comment = textwrap.fill(plain, 40, subsequent_indent="// ")
        assert leaked({"a.c": comment.encode()})


@pytest.mark.slow
@pytest.mark.parametrize("name", assignments.NAMES)
def test_a_handout_has_no_answer(name: str) -> None:
    for _, handout in pages.handouts(whole_tree(), [name]):
        assert not leaked(handout.files)
        assert [path for path in handout.files if "design-questions" in path] == (
            [questions_of(name)] if name in assignments.OPEN else []
        )


@pytest.mark.slow
def test_an_autograder_has_no_answer(lab: Lab) -> None:
    members = build_zip.members(lab)
    del members["handout.tar.gz"]  # the test above reads it
    assert not leaked({name: tree.read(path) for name, path in members.items()})


@pytest.mark.slow
def test_a_submissions_tree_has_no_answer(lab: Lab, scratch: str) -> None:
    trees.copy_sources(lab, scratch, labs=True)
    paths = [path for path in Path(scratch).rglob("*") if path.is_file()]
    assert paths and not leaked({str(path): path.read_bytes() for path in paths})


@pytest.mark.slow
def test_an_answer_planted_in_a_handout_is_found() -> None:
    find_leaks = runpy.run_path("handout/check")["find_leaks"]
    for _, handout in pages.handouts(whole_tree(), ["0"]):
        handout.files[tree.GLOSSARY] += PLANTED.encode()
        [found] = find_leaks(handout, "")
        assert found.startswith(f"{tree.GLOSSARY}: {FOUND}")


@pytest.mark.slow
def test_an_answer_planted_in_the_site_is_found(scratch: str) -> None:
    secrets = website.secrets_of(whole_tree())
    body = html.escape(PLANTED).replace("election", "<em>election</em>")
    Path(scratch, "a.html").write_text(f"<article><p>{body}</p></article>", "utf-8")
    [found] = website.faults(Path(scratch), secrets)
    assert found.startswith(f"a.html: {FOUND}")
