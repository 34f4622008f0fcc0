"""Removes from a result what students may not learn about hidden tests."""
import dataclasses

from grading.grader.judging import failure_pages
from grading.grader.records.results import Result, Test

WITHHELD = "This test is hidden: its input and output are not shown."


@dataclasses.dataclass
class Renamed(Test):
    """A test with a display name; `title` still finds outcomes and points."""

    key: str = ""

    @property
    def title(self) -> str:
        return self.key


def masked(result: Result, reveal: str) -> Result:
    """reveal: one of term_settings.REVEAL."""
    shown: dict[str, Test] = {}
    notes = result.notes
    for number, test in enumerate((t for t in result.tests if t.hidden), 1):
        new = shown[test.title] = Renamed(**vars(test), key=test.title)
        new.name += " (hidden test)"
        if reveal == "points":
            new.suite, new.name = "hidden", f"hidden test {number}"
            new.claim = new.section = ""
            notes = [note.replace(test.title, new.name) for note in notes]
    runs = list(result.runs)
    for at, run in enumerate(runs):
        if run["test"] in shown and reveal == "all":
            runs[at] = {
                **run,
                "block": "\n".join(  # students cannot run it
                    line
                    for line in run.get("block", "").split("\n")
                    if not ("make " in line and " T=" in line)
                ),
            }
        elif run["test"] in shown:
            runs[at] = {
                **failure_pages.without(run),
                "block": "",
                "message": WITHHELD,
                "where": "",
            }
    return dataclasses.replace(
        result,
        runs=runs,
        notes=notes,
        hidden_log="",
        tests=[shown.get(test.title, test) for test in result.tests],
    )
