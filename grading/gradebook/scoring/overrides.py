"""Defines Override, and finds the test, part or total that each override is about.

An *override* is an entry of overrides.csv, with which the instructor changes points:

    who,action,points,test,reason
    ann,set,6,each word is counted,right but for its order

ledger/point_files.py parses the file. apply_override() checks an override against an
attempt's tests, and adds it to an AppliedOverrides. points.py then computes the score.
"""
import dataclasses
import typing

from grading.gradebook.scoring.spelling import did_you_mean, find_by_name, normalize
from grading.results import renamed_tests
from grading.results.results import Result, Test
from grading.support import shares
from grading.support.errors import Fatal

EXCUSED = "excused"  # the Override.sign of an excuse


class Override(typing.NamedTuple):
    """A row of overrides.csv. Late penalties and manual comments take this form too."""

    location: str  # such as "DIR/overrides.csv:2"
    student: str = ""  # the `who` cell: a student, a team, a submission or "*"
    test: str = ""  # a test, or a part such as "part II"; "" means the total
    sign: str = ""  # "" sets the points; "+" and "-" adjust them; or EXCUSED
    amount: float = 0
    is_percent: bool = False  # `amount` is a percentage of the student's total
    reason: str = ""
    by: str = ""  # who made the decision
    date: str = ""  # when it was made, as the instructor wrote it
    out_of: float = 0  # the 100 in "45 of 100"; otherwise 0

    @property
    def sets_points(self) -> bool:
        """Whether the override replaces the points, rather than adjusting or
        excusing."""
        return not self.sign

    @property
    def lacks_scale(self) -> bool:
        """Whether it changes the total by a number that depends on the maximum."""
        return bool(self.amount) and not (self.test or self.out_of or self.is_percent)

    def amount_of(self, maximum: float) -> float:
        """Returns the amount, with points such as "45 of 100" scaled to `maximum`."""
        return self.amount * maximum / self.out_of if self.out_of else self.amount

    @property
    def points_text(self) -> str:
        """The override's points as text, such as "6", "-10%" or "45 of 100"."""
        if self.sign == EXCUSED:
            return EXCUSED
        if self.out_of:
            return f"{self.sign}{self.amount:g} of {self.out_of:g}"
        unit = "%" if self.is_percent else ""
        return f"{self.sign}{self.amount:g}{unit}"


@dataclasses.dataclass
class AppliedOverrides:
    """The overrides and manual points that apply to one student."""

    tests: dict[str, Override] = dataclasses.field(default_factory=dict)  # by title
    total: list[Override] = dataclasses.field(default_factory=list)  # applied in order
    parts: dict[str, Override] = dataclasses.field(default_factory=dict)  # by part
    manual: dict[str, float] = dataclasses.field(default_factory=dict)  # by item
    manual_differs: bool = False  # teammates have different points for a manual item


def names_of_test(test: Test) -> list[str]:
    """Returns the names by which an override may refer to a test, including former
    ones."""
    return [test.name, *renamed_tests.names(test.title)]


def find_test(override: Override, tests: list[Test]) -> Test:
    """Returns the test that an override names. Raises Fatal unless exactly one test
    matches."""
    matches = find_by_name(override.test, tests, names_of_test)
    if len(matches) > 1:
        titles = " or ".join(f'"{test.title}"' for test in matches)
        raise Fatal(
            f'{override.location}: "{override.test}" may be {titles}: '
            "write one of these"
        )
    if not matches:
        known_names = [name for test in tests for name in names_of_test(test)]
        hint = did_you_mean(override.test, known_names)
        raise Fatal(f'{override.location}: there is no test "{override.test}"{hint}')
    return matches[0]


class Target(typing.NamedTuple):
    """What an override is about: a test, a part, or with neither the total."""

    title: str = ""  # of the test
    part: str | None = None


def target_of(override: Override, result: Result) -> Target:
    """Returns what an override is about. Raises Fatal if it names no single test."""
    parts_by_title = {normalize(f"part {part}"): part for part in result.parts}
    part = parts_by_title.get(normalize(override.test))
    if part is not None:
        return Target(part=part)
    if override.test:
        return Target(title=find_test(override, result.tests).title)
    return Target()


def find_target(override: Override, result: Result) -> Target | None:
    """Like target_of(), but returns None for an error. Scoring reports that error."""
    try:
        return target_of(override, result)
    except Fatal:
        return None


def fit_to_maximum(override: Override, scope: str, maximum: float) -> Override:
    """Returns the override, with points such as "45 of 100" scaled to `maximum`. Raises
    Fatal if the override's points exceed the maximum.

    scope: "test", "part" or "lab", for the error message.
    """
    if override.out_of:
        return override._replace(amount=override.amount_of(maximum), out_of=0)
    limit = 100 if override.is_percent else maximum
    if override.amount > limit:
        raise Fatal(
            f"{override.location}: "
            f"{override.points_text} points for a {scope} worth {maximum:g}"
        )
    return override


def apply_override(
    override: Override, result: Result, applied: AppliedOverrides, manual_max: float
) -> None:
    """Adds an override to `applied`, for a part, a test or the total. Raises
    Fatal if the override names no single test, or has too many points.

    manual_max: the sum of the maximums of all manual items.
    """
    if not result.tests:
        return  # the attempt's tests are not known yet
    title, part = target_of(override, result)
    if part is not None:
        tests = [test for test in result.tests if test.part == part]
        maximum = shares.total(test.points for test in tests)
        applied.parts[part] = fit_to_maximum(override, "part", maximum)
    elif title:
        maximum = next(test.points for test in result.tests if test.title == title)
        applied.tests[title] = fit_to_maximum(override, "test", maximum)
    else:
        maximum = shares.total(test.points for test in result.tests) + manual_max
        applied.total.append(fit_to_maximum(override, "lab", maximum))
