"""Tests that a stored field needs nothing but its declaration."""
import dataclasses
import json

from grading.commands import report
from grading.commands.term.correction import StoredSubmission
from grading.grader.intake.lab_releases import Lab
from grading.grader.tests.builders import ABOUT, LAB, a_graded, read
from grading.results import declaration, results
from grading.results.declaration import Published
from grading.results.results import Intake, Omission, Result, Seen


@dataclasses.dataclass
class LaterResult(Result):
    color: Published[str] = ""
    visits: dict[str, list[Seen]] = dataclasses.field(default_factory=dict)
    excuses: list[Omission] = dataclasses.field(default_factory=list)


def test_a_new_field_is_read_with_its_type_and_ignored_by_this_release():
    later = LaterResult("ann", color="red", visits={"lab": [Seen(1, 2)]})
    later.excuses = [Omission("SEEDS", "I", "waived", "why", False, [])]
    row = json.loads(json.dumps(dataclasses.asdict(later)))
    assert declaration.read(LaterResult, row) == later
    assert declaration.published_values(later)["color"] == "red"
    assert results.from_json(row) == Result("ann")


def test_a_correction_gets_back_every_field_of_the_intake(out):
    texts = [field.name for field in dataclasses.fields(Intake) if field.type is str]
    texts.remove("name")
    graded = a_graded("ann", ignored=["b.c"], **{name: f"a {name}" for name in texts})
    graded.submission.missing = sorted(Lab("1").owned)
    report.write(out, LAB, [graded], ABOUT)
    restored = StoredSubmission(results.load(out, "1")["ann"], Lab("1"))
    assert declaration.values_of(restored, Intake) == declaration.values_of(
        graded.submission, Intake
    )


def test_results_json_keeps_the_fields_of_earlier_releases(out):
    report.write(out, LAB, [a_graded("ann")], ABOUT)
    released = """student called id keys path date late hash rejected release version
        release_why taken missing renamed ignored notes identical graded names unchecked
        sandbox points of free_days parts outcomes""".split()
    summary = json.loads(read(out, "results.json"))["submissions"]["ann"]
    assert summary.keys() >= set(released)
    assert "code" not in summary
