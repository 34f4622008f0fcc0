"""Tests that a submission for any assignment of any release is graded
with the tests of that release, and so keeps its points."""
import re
from pathlib import Path

import pytest

from grading.grader.base.errors import Fatal
from grading.grader.intake import features, lab_releases
from grading.grader.intake.lab_releases import Lab, Releases
from grading.grader.tests.builders import file_of
from grading.support import record, workbench

# Not read from grading/staff/releases, so that a line lost there is noticed.
WITHOUT_FEATURES = ("09d3807", "ac4519a", "92518070", "442a6d0c")
HANDED_OUT = (*WITHOUT_FEATURES, "2b7ffd80")


def tests_of(lab: Lab) -> dict[str, bytes]:
    """Returns the test sources, which define the points."""
    return {path: lab.read(path) for path in lab.tests}


def check_assignment(releases, commit, old):
    what = f"lab {old.name} of release {commit[:7]}"
    manifest = f"lab {old.number}\nrelease {commit}\nlog {old.form}\n"
    written = {path: file_of(data) for path, data in old.solution.items()}
    lab, _ = releases.choose(manifest, written)
    assert lab.version == old.version and all(
        map(lab.takes, written)
    ), f"{what} is graded with the release in its MANIFEST"
    given = {path: file_of(data) for path, data in tests_of(old).items()}
    lab, _ = releases.choose(None, given | written)
    assert lab.form == old.form and tests_of(lab) == tests_of(
        old
    ), f"{what}, without a MANIFEST, is graded with the tests in it"


@pytest.mark.slow
@pytest.mark.parametrize("number", "1234")
def test_each_release_keeps_its_tests(place, number):
    releases = Releases(number, place)
    for commit in dict.fromkeys(
        [*map(lab_releases.commit_of, HANDED_OUT), *lab_releases.known_releases()]
    ):
        root = lab_releases.export(commit, place)
        for form in "", *Lab(number, root).forms:
            check_assignment(releases, commit, Lab(number, root, form=form))


@pytest.mark.slow
def test_loose_files_are_not_asked_for_a_file_that_came_later(place):
    """Students of the fifth release were given the coordinator."""
    releases = Releases("4", place)
    root = lab_releases.export(lab_releases.commit_of("2b7ffd80"), place)
    for tree in Lab("4", root, form="transactions"), Lab("4", form="transactions"):
        loose = {Path(path).name: file_of(data) for path, data in tree.solution.items()}
        lab, _ = releases.choose(None, loose)
        assert lab.version == tree.version


@pytest.mark.slow
def test_features_of_releases_that_declare_none(place):
    found = [
        features.of(lab_releases.export(lab_releases.commit_of(commit), place))
        for commit in WITHOUT_FEATURES
    ]
    assert [sum(each) for each in found] == [0, 4, 6, 8]
    assert [each.searches for each in found] == [False, False, True, True]


def test_comments_do_not_change_features(place):
    workbench.copy(
        ".",
        place,
        [path for path in record.sources() if not path.startswith(("docs", "lab5"))],
    )
    for path in Path(place, "grading").rglob("*.h"):
        path.write_bytes(re.sub(rb"(?m)^//.*", b"", path.read_bytes()))
    assert all(Lab("2", place).features) and not all(features.probe(Path(place)))


@pytest.mark.parametrize("text", ("", "[]", '{"searches": true}'))
def test_a_damaged_list_of_features_is_refused(place, text):
    workbench.lay({features.FILE: text.encode()}, place)
    with pytest.raises(Fatal, match=features.FILE):
        features.of(place)
