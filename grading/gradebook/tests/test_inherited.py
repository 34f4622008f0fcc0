"""Tests which rules of versions up to 9.0 hold for what they have graded.
test_earlier_terms.py opens terms that these versions wrote."""
import pytest

from grading.gradebook.scoring import doubts
from grading.gradebook.scoring.grades import Facts, Inherited, UngradedUpload
from grading.gradebook.tests.scoring_inputs import entry, outcome, override, upload


def test_old_entries_of_late_csv_count_in_their_order_until_one_is_new_or_moves():
    old = Inherited([Facts(counted="a", days=1)], {"0", "1"})
    waiver, one_day = entry("days", 0, key="0"), entry("days", 1, key="1")
    new = entry("days", 3, key="3")
    assert outcome(upload("a", 2), waiver, one_day, inherited=old) == 36
    assert "contradict" in outcome(upload("a", 2), one_day, waiver, inherited=old)
    assert "contradict" in outcome(upload("a", 2), new, one_day, inherited=old)


def test_an_old_bonus_for_work_that_is_too_late_holds_for_its_attempt():
    old, bonus = Inherited(overrides={"a": ["+2"]}), override(2, "+", who=None)
    assert outcome(upload("a", 11), bonus, inherited=old) == 2
    assert "may mean 0 or 2" in outcome(upload("b", 11), bonus, inherited=old)


@pytest.mark.parametrize("withheld", [[], ["a"]])
def test_a_doubt_that_version_9_had_about_a_repeated_penalty_stays(withheld):
    team = upload("a", 0, members=["ann", "bob"])
    rows = [
        override(2, "-", who, is_old_form=True, reason=who) for who in ("ann", "bob")
    ]
    old = Inherited(overrides={"a": ["-2, -2"]}, withheld=withheld)
    assert (outcome(team, *rows, inherited=old) == 36) == (not withheld)


@pytest.mark.parametrize("graded, is_final", [("then", True), ("now", False)])
def test_old_points_for_a_test_outlast_only_an_old_correction(graded, is_final):
    basis = Facts(attempts=("a",), counted="a", files="a", test_points="25")
    row = override(5, test="one", basis=basis)
    old = Inherited(keys={row.key}, gradings=["then"])
    result = outcome(upload("a", 0, "two", graded=graded), row, inherited=old)
    assert (result == 35) == is_final


def test_an_old_repeated_upload_keeps_its_time_and_passes_it_on():
    def points(*days):
        uploads = (upload(f"day {day}", day, hash="same") for day in days)
        return outcome(*uploads, inherited=Inherited([Facts(("day 0", "day 1"))]))

    assert (points(0, 1), points(0, 1, 2), points(0, 2)) == (36, 36, 40)


@pytest.mark.parametrize("known, expected", [(("b",), 36), ((), doubts.NOT_GRADED_YET)])
def test_an_old_upload_does_not_wait_for_an_earlier_one_of_its_files(known, expected):
    waiting = UngradedUpload("a", ["ann"], doubts.NOT_GRADED_YET, None, 1, files="b")
    old = Inherited([Facts(known)])
    assert outcome(upload("b", 1, number=2), waiting, inherited=old) == expected


@pytest.mark.parametrize("test_points, expected", [("", 10), ("10", 40)])
def test_an_inactive_upload_counts_only_if_version_8_counted_it(test_points, expected):
    old = Inherited([Facts(counted="b", test_points=test_points)])
    uploads = upload("a", -1), upload("b", 0, "one", is_inactive=True)
    assert outcome(*uploads, inherited=old) == expected
