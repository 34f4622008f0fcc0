"""Turns the failed runs of a submission's checks into findings, each with its place and
its price. Every report and export shows these.

A *check*, such as the memory check, runs after the tests and gives no points. Its
failure may *cap* its part of the lab at a percentage:

    a data race at replica.c:45 and forward.c:111; this caps part 2b at 95 %

One data race fails many runs, and they all belong to one finding.
"""
import dataclasses
import posixpath
import re
from typing import NamedTuple

from grading.gradebook.reports.compiler_errors import without_host_details
from grading.gradebook.scoring import points
from grading.gradebook.scoring.points import Score
from grading.results.account import NO_CAP
from grading.results.results import CheckFailure, Result, Run, complete
from grading.support import findings
from grading.support.findings import Step
from grading.support.text import clean

# A *defect* is a finding about a place in the code, whichever test happens to show it.
DEFECTS = {
    findings.DATA_RACE: "a data race",
    findings.DEADLOCK: "a deadlock",
    findings.BROKEN_INVARIANT: "a broken invariant",
    findings.MEMORY_ERROR: "a memory error",
}
STUBS = findings.UNWRITTEN, findings.LATER_STUB
# What a failed run was, by the name of its step.
RUNS = {
    Step.UNIT.name: "the unit test",
    Step.SEARCH.name: "the fault search",
    Step.MEMORY.name: "the memory check of",
}
OTHER_RUN = "the simulated test"

# These only select what is shown of the harness's and the sanitizer's reports.
POSITION = re.compile(r"(?<![\w./-])([\w./-]+\.\w+):\d+")
NEXT_THREAD = ", and "  # in the message of a data race or a deadlock
SANITIZER_ERROR = re.compile(r"ERROR: AddressSanitizer: ([\w-]+) on ")
SHADOW_BYTES = "Shadow bytes around"


@dataclasses.dataclass
class Finding:
    """One mistake, as far as its runs can tell."""

    runs: list[CheckFailure]  # the first one is shown in full
    places: list[list[str]]  # of each run, such as "lab2-pbservice/forward.c:111"
    callers: dict[str, str]  # by a place of the first run: see callers_of()
    caps: dict[str, int] = dataclasses.field(default_factory=dict)  # percent, by part

    @property
    def first(self) -> CheckFailure:
        return self.runs[0]

    @property
    def is_defect(self) -> bool:
        return self.first.finding in DEFECTS

    @property
    def is_free(self) -> bool:
        return not self.caps

    @property
    def kind(self) -> str:
        """A phrase that fits the same finding of other students too."""
        if self.is_defect:
            return DEFECTS[self.first.finding]
        name = self.first.test.partition(": ")[2] or self.first.test
        run = RUNS.get(self.first.step, OTHER_RUN)
        return f"{run} “{name}” failed: {self.first.why}"

    @property
    def title(self) -> str:
        """A phrase such as "a data race at replica.c:45 and forward.c:111"."""
        title = self.kind
        if error := SANITIZER_ERROR.search(self.first.output):
            title += f" ({error[1]})"
        if self.places[0]:
            title += f" at {' and '.join(map(self._describe, self.places[0]))}"
        return title

    def _describe(self, place: str) -> str:
        name = posixpath.basename(place)
        if place not in self.callers:
            return name
        return f"{name} (called from {posixpath.basename(self.callers[place])})"

    @property
    def price(self) -> str:
        """A phrase such as "caps part 2b at 95 %"."""
        caps = [f"part {part} at {percent} %" for part, percent in self.caps.items()]
        if caps:
            return f"caps {' and '.join(caps)}"
        # These are free only while their part has lost points for another reason.
        is_covered = self.is_defect or self.first.has_finding_cap
        return "costs no extra points" if is_covered else "costs no points"

    @property
    def summary(self) -> str:
        return f"{self.title}; this {self.price}"

    @property
    def details(self) -> str:
        """What the first run has reported."""
        report = self.first.output.partition(SHADOW_BYTES)[0]
        text = "\n\n".join(filter(None, [self.first.message, report.rstrip()]))
        return without_host_details(text)

    @property
    def explanation(self) -> str:
        """The price, the command and the details, as plain text that may be cut off."""
        command = f"to repeat it: {self.first.again}" if self.first.again else ""
        return "\n\n".join(filter(None, [f"this {self.price}", command, self.details]))

    def other_runs(self) -> list[CheckFailure]:
        """Returns the later runs that have other places. Without places, each other
        test or message counts."""
        distinct: dict[object, CheckFailure] = {}
        for run, places in zip(self.runs, self.places):
            key = frozenset(places) or (run.test, run.message)
            distinct.setdefault(key, run)
        return list(distinct.values())[1:]

    def includes(self, failure: CheckFailure, places: list[str]) -> bool:
        """Returns whether another failed run shows this finding too."""
        first = self.first
        if not self.is_defect:
            is_near = failure.part == first.part or failure.message == first.message
            return failure.why == first.why and is_near
        if failure.finding != first.finding:
            return False
        known = {place for of_run in self.places for place in of_run}
        return not known.isdisjoint(places) if places else not known


class Observed(NamedTuple):
    """A submission as its readers see it."""

    result: Result  # without the runs that the findings show
    score: Score
    findings: list[Finding]  # those with a price come first


# --- from runs to findings ---------------------------------------------------


def place_in(result: Result, stack: str) -> str:
    """Returns a stack's innermost position in the student's files, or else in the lab's
    provided files; "" if it has neither."""
    positions = list(POSITION.finditer(without_host_details(stack)))
    own = (position[0] for position in positions if position[1] in result.taken)
    provided = (position[0] for position in positions if position[1].startswith("lab"))
    return next(own, "") or next(provided, "")


def places_of(result: Result, failure: CheckFailure) -> list[str]:
    """Returns where a defect is: a position for each thread that is involved."""
    if failure.finding not in DEFECTS:
        return []
    stacks = [failure.output] if failure.output else failure.message.split(NEXT_THREAD)
    places = (place_in(result, stack) for stack in stacks)
    return list(dict.fromkeys(filter(None, places)))


def callers_of(result: Result, failure: CheckFailure) -> dict[str, str]:
    """Maps each place of a race or a deadlock to its caller in another of the student's
    files. A core has no locks, so the mistake is usually in that caller."""
    if failure.finding not in (findings.DATA_RACE, findings.DEADLOCK):
        return {}
    callers = {}
    for stack in failure.message.split(NEXT_THREAD):
        own = [at for at in POSITION.finditer(stack) if at[1] in result.taken]
        if elsewhere := [at[0] for at in own if at[1] != own[0][1]]:
            callers[own[0][0]] = elsewhere[0]
    return callers


def cap_of(failure: CheckFailure, result: Result, score: Score) -> int:
    """Returns the percentage at which a failure caps its part, or NO_CAP. The finding
    cap is left out if it makes no difference to the part's points."""
    percents = [result.wrong_answer_cap] if failure.caps else []
    if failure.has_finding_cap and may_be_at_finding_cap(result, score, failure.part):
        percents.append(result.finding_cap)
    return min((percent for percent in percents if percent is not None), default=NO_CAP)


def may_be_at_finding_cap(result: Result, score: Score, part: str) -> bool:
    cap, earned = points.finding_cap(score, result, part), score.parts[part]
    if earned is None:
        return True
    return part in score.capped_parts and cap is not None and earned == cap.points


def is_race_in_twin(run: Run) -> bool:
    """Returns whether a failed test's simulated form, which was run to confirm that
    failure, has passed but for a finding of the race check."""
    return run.get("attempt") == "twin" and run.get("finding") in findings.OF_RACE_CHECK


def with_races(result: Result) -> Result:
    """Returns a result whose findings are those of complete(result). A race in a twin
    is the only one that needs a run's whole message."""
    return complete(result) if any(map(is_race_in_twin, result.runs)) else result


def races_in_twins(result: Result) -> list[CheckFailure]:
    """The checks skip a part that has nothing more to lose, so only these runs may have
    shown a race."""
    known = {failure.again for failure in result.check_failures}
    return [
        CheckFailure(
            run["part"],
            run["test"],
            DEFECTS[run["finding"]],
            run["message"],
            run["again"],
            finding=run["finding"],
        )
        for run in result.runs
        if is_race_in_twin(run) and run["again"] not in known
    ]


def failures_to_show(result: Result, score: Score) -> list[CheckFailure]:
    """Returns the failures with a price, and then the others, except those that the
    tests already show."""
    failures = result.check_failures + races_in_twins(result)
    if not failures:
        return []
    commands = {run.get("again") for run in result.runs if not is_race_in_twin(run)}
    lacks_code = any(run["verdict"] == "unsolved" for run in result.runs)
    priced, free = [], []
    for failure in failures:
        is_missing_code = lacks_code and failure.finding in STUBS
        is_run_of_test = bool(failure.again) and failure.again in commands
        if cap_of(failure, result, score) < NO_CAP:
            priced.append(failure)
        elif not is_missing_code and not is_run_of_test:
            free.append(failure)
    return priced + free


def findings_of(result: Result, score: Score) -> list[Finding]:
    all_findings: list[Finding] = []
    for failure in failures_to_show(result, score):
        places = places_of(result, failure)
        same = (known for known in all_findings if known.includes(failure, places))
        finding = next(same, None)
        if finding is None:
            finding = Finding([], [], callers_of(result, failure))
            all_findings.append(finding)
        finding.runs.append(failure)
        finding.places.append(places)
        percent = cap_of(failure, result, score)
        if percent < finding.caps.get(failure.part, NO_CAP):
            finding.caps[failure.part] = percent
    return sorted(all_findings, key=lambda finding: finding.is_free)


def without_findings(result: Result) -> Result:
    """Returns the result without the runs that its findings show."""
    kept = [index for index, run in enumerate(result.runs) if not is_race_in_twin(run)]
    if result.check_failures:
        result = dataclasses.replace(result, check_failures=[])
    if len(kept) == len(result.runs):
        return result
    new_index: dict[int | None, int] = {old: new for new, old in enumerate(kept)}
    outcomes = {
        title: dataclasses.replace(outcome, run=new_index.get(outcome.run))
        for title, outcome in result.outcomes.items()
    }
    runs = [result.runs[index] for index in kept]
    return dataclasses.replace(result, outcomes=outcomes, runs=runs)


def observe(result: Result, score: Score) -> Observed:
    """Separates what the checks have found from the outcomes of the tests."""
    return Observed(without_findings(result), score, findings_of(result, score))


def notes(result: Result, score: Score) -> list[str]:
    """Returns the remarks beside a grade: one for each defect, and then those of
    points.notes(), which include the caps."""
    remarks = [
        " ".join(clean(finding.summary).split())
        for finding in findings_of(result, score)
        if finding.is_defect
    ]
    return remarks + points.notes(result, score)
