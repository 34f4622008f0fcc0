"""A model of the rules in docs/teach/grading.md, for test_random_terms.py.

The model shares no code with the grader, and does not know in which order
downloads were graded. It does not track which lines may be outdated: such a
doubt changes no points, and the test confirms those lines before an export.
"""
import dataclasses
import datetime
import typing
import zoneinfo

ZONE = zoneinfo.ZoneInfo("America/New_York")
PEOPLE = {"Ann Ames": 901, "Bob Birch": 902, "王芳": 903, "Zoë O'Dea": 904}
WEIGHTS = {"a": 1, "b": 2, "c": 3}
STYLE, STYLE_MAX = 3, 5  # manual points, in deadline a

NO_WORK, EXCUSED = "no work", "excused"
Points = float | str | None  # a number, one of the words above, or None: unknown


class LateRules(typing.NamedTuple):
    """The [late] table of course.toml."""

    percent_a_day: int = 0
    free_days: int = 0
    last_day: int = 0
    grace_minutes: int = 0
    attempt: str = "latest"

    def days(self, due: datetime.date, time: datetime.datetime) -> int:
        """Rule 4: returns the days late."""
        time -= datetime.timedelta(minutes=self.grace_minutes)
        return max(0, (time.astimezone(ZONE).date() - due).days)

    def percent_kept(self, days: int, free_days: int) -> int:
        """Rule 6: returns the percentage of its points that late work keeps."""
        if days > self.last_day:
            return 0
        return max(0, 100 - self.percent_a_day * max(0, days - free_days))


@dataclasses.dataclass(eq=False)
class Attempt:
    number: int
    who: str
    time: datetime.datetime | None  # None: an archive that is graded by hand
    passes: list[str] | None  # None: it cannot be read
    step: int  # in which it was first graded


class Line(typing.NamedTuple):
    """A line of late.csv, overrides.csv or manual.csv.

    kind             value
    "due"            the last day of an extension
    "days"           the days late
    "uploaded"       the time of the upload
    "attempt"        the Attempt that counts
    "total", "only"  a total or an adjustment, as text; "only" excludes teammates
    "one"            the points for the test `one`
    "style"          the manual points
    "excuse"         None
    """

    kind: str
    who: str
    value: typing.Any
    student: str  # the text of the cell
    # What `days` or `uploaded` is about. None: manual points or a total that a
    # team gets without any attempt.
    about: Attempt | None = None


@dataclasses.dataclass
class Deadline:
    name: str
    due: datetime.date
    attempts: list[Attempt] = dataclasses.field(default_factory=list)
    teams: dict[str, str] = dataclasses.field(default_factory=dict)  # "": no team
    lines: list[Line] = dataclasses.field(default_factory=list)

    @property
    def is_graded(self) -> bool:
        return bool(self.attempts)

    def regroup(self, new: dict[str, str], step: int) -> None:
        """A student who is missing from the new list stays in a team only if
        its other members are unchanged."""
        old = self.teams
        self.teams = old | new
        for who in old.keys() - new.keys():
            if old[who]:
                mates = {mate for mate in new if old.get(mate) == old[who]}
                self.teams[who] = team_with(mates, new) or f"{old[who]} {step}"

    def team_of(self, who: str) -> list[str]:
        team = self.teams.get(who)
        if not team:
            return [who]
        return [member for member in PEOPLE if self.teams.get(member) == team]

    def attempts_of(self, people: list[str]) -> list[Attempt]:
        return [attempt for attempt in self.attempts if attempt.who in people]

    def values(self, kind: str, people: list[str]) -> list[typing.Any]:
        return [
            line.value
            for line in self.lines
            if line.kind == kind and line.who in people
        ]

    def lines_about(self, attempt: Attempt) -> list[Line]:
        return [line for line in self.lines if line.about is attempt]

    def time_of(self, attempt: Attempt) -> datetime.datetime | None:
        for line in reversed(self.lines_about(attempt)):
            if line.kind == "uploaded":
                return line.value
        return attempt.time


def team_with(members: set[str], teams: dict[str, str]) -> str:
    """Returns the name of the team that has exactly these members, or ""."""
    for team in set(teams.values()) - {""}:
        if members == {who for who in teams if teams[who] == team}:
            return team
    return ""


def is_adjustment(text: str) -> bool:
    return text.startswith(("+", "-"))


@dataclasses.dataclass
class Grade:
    points: Points
    spent: int = 0  # free days
    # It is in doubt whether the right number of free days is spent.
    is_spending_open: bool = False
    possible_doubt: str = ""  # the start of the only reason to withhold the points
    must_be_withheld: bool = False


class Work:
    """A team's attempts at one deadline. earlier: the members' grades at the
    earlier deadlines."""

    def __init__(
        self,
        model: "Model",
        deadline: Deadline,
        team: list[str],
        earlier: dict[str, list[Grade]],
    ) -> None:
        self.model, self.late = model, model.late
        self.deadline, self.team = deadline, team
        # Rule 3.
        self.due = max([deadline.due, *deadline.values("due", team)])
        # Rule 5.
        spent = max(sum(grade.spent for grade in earlier[who]) for who in team)
        self.free_days = max(0, self.late.free_days - spent)
        self.follows_open_spending = any(
            grade.is_spending_open for who in team for grade in earlier[who]
        )
        self.attempts = sorted(deadline.attempts_of(team), key=self.position)
        self.picks = deadline.values("attempt", team)
        self.counted = self.choose()

    # --- order and lateness ---

    def position(self, attempt: Attempt) -> tuple[float, int]:
        """Rules 1 and 2: an archive follows the attempts graded before it."""
        if time := self.deadline.time_of(attempt):
            return time.timestamp(), 0
        times = [
            self.deadline.time_of(other)
            for other in self.deadline.attempts_of(self.team)
            if other.step < attempt.step
        ]
        latest = max((time.timestamp() for time in times if time), default=0)
        return latest, attempt.step

    def days(self, attempt: Attempt) -> int | None:
        """Returns the days late, or None if they are unknown. The last line
        about the attempt wins."""
        lines = self.deadline.lines_about(attempt)
        if lines and lines[-1].kind == "days":
            return lines[-1].value
        if time := self.deadline.time_of(attempt):
            return self.late.days(self.due, time)
        # Rule 2: an archive is as late as the last upload that was not too late.
        uploads = [
            other
            for other in self.attempts
            if self.deadline.time_of(other) and other.step < attempt.step
        ]
        if not uploads:
            return None
        return self.days(self.timely(uploads)[-1])

    def percent_kept(self, attempt: Attempt) -> int:
        return self.late.percent_kept(self.days(attempt) or 0, self.free_days)

    def timely(self, attempts: list[Attempt]) -> list[Attempt]:
        """Returns the attempts that are not too late, or all if none is left."""
        in_time = [attempt for attempt in attempts if self.percent_kept(attempt)]
        return in_time if in_time else attempts

    # --- the attempt that counts ---

    def can_earn_points(self, attempt: Attempt) -> bool:
        return attempt.passes is not None and self.percent_kept(attempt) > 0

    def choose(self) -> Attempt | None:
        """Rule 1."""
        if self.picks:
            return self.picks[-1]
        if not self.attempts:
            return None
        candidates = list(filter(self.can_earn_points, self.attempts))
        if not candidates:
            candidates = self.timely(self.attempts)
        if self.late.attempt == "best":
            candidates = sorted(candidates, key=self.worth)
        return candidates[-1]

    def worth(self, attempt: Attempt) -> tuple[int, int]:
        """More points are better, and then fewer free days."""
        kept = self.percent_kept(attempt)
        if not kept:
            return 0, 0
        points = sum(self.model.points[test] for test in attempt.passes or ())
        return points * kept, -min(self.days(attempt) or 0, self.free_days)

    def counted_days(self) -> int:
        if self.counted:
            return self.days(self.counted) or 0
        given = self.deadline.values("days", self.team)
        return given[-1] if given else 0

    # --- points ---

    def totals_for(self, who: str) -> list[str]:
        """Returns the overrides of this member's total, in order."""
        return [
            line.value
            for line in self.deadline.lines
            if (line.kind == "total" and line.who in self.team)
            or (line.kind == "only" and line.who == who)
        ]

    def earned(self) -> float | None:
        """Returns test and manual points, or None if manual points are missing."""
        passes = self.counted.passes if self.counted else None
        tests = {test: self.model.points[test] for test in passes or ()}
        for points in self.deadline.values("one", self.team):
            tests["one"] = points
        if self.deadline.name != "a":
            return sum(tests.values())
        if self.deadline.values("style", self.team):
            return sum(tests.values()) + STYLE
        return None

    def total(self, percent_kept: int, overrides: list[str]) -> float | None:
        """Rules 6 and 7."""
        total = self.earned() if percent_kept else 0
        if total is not None:
            total = total * percent_kept / 100
        for text in overrides:
            if not is_adjustment(text):
                total = float(text)
            elif total is not None:
                most = self.model.most(self.deadline.name)
                total = min(most, max(0, total + float(text)))
        return total

    def grade(self, who: str) -> Grade:
        if self.deadline.values("excuse", [who]):
            return Grade(EXCUSED)
        overrides = self.totals_for(who)
        is_set = not all(map(is_adjustment, overrides))
        if not (self.counted or is_set or self.deadline.values("style", self.team)):
            return Grade(NO_WORK)

        days = self.counted_days()
        kept = self.late.percent_kept(days, self.free_days)
        grade = Grade(self.total(kept, overrides))
        if kept and grade.points != 0:  # rule 5
            grade.spent = min(days, self.free_days)
        is_unreadable = self.counted is not None and self.counted.passes is None
        if is_unreadable and kept and not is_set:
            grade.points = None

        doubt = grade.possible_doubt = self.doubt_about_lateness()
        grade.is_spending_open = bool(doubt) or (days > 0 and grade.points is None)
        # A total that the instructor has set need not wait for the free days.
        if not is_set:
            grade.must_be_withheld = days > 0 and self.follows_ungraded_deadline()
        return grade

    # --- doubts that `confirm` does not resolve ---

    def rivals(self) -> list[Attempt]:
        """Returns the attempts that could count with another lateness."""
        if self.counted is None:
            return []
        if self.picks:
            return [self.counted]
        if self.late.attempt == "best" or not self.can_earn_points(self.counted):
            return self.attempts
        return self.attempts[self.attempts.index(self.counted) :]

    def follows_ungraded_deadline(self) -> bool:
        """Whether work that is not graded yet has the first claim to free days."""
        return self.late.free_days > 0 and any(
            other.due < self.deadline.due and not other.is_graded
            for other in self.model.deadlines.values()
        )

    def are_free_days_open(self) -> bool:
        if self.follows_ungraded_deadline():
            return True
        return self.late.free_days > 0 and self.follows_open_spending

    def lacks_time(self) -> bool:
        """An archive without a time counts as on time, unless a line gives the
        lateness of another attempt."""
        if self.counted is None or self.days(self.counted) is not None:
            return False
        return any(map(self.deadline.lines_about, self.attempts))

    def doubt_about_lateness(self) -> str:
        if self.lacks_time():
            return "days late are unknown"
        is_late = self.counted_days() > 0 or any(map(self.days, self.rivals()))
        if is_late and self.are_free_days_open():
            return "its free days depend on"
        return ""


Grades = dict[str, dict[str, Grade]]  # by graded deadline, then by person


class Model:
    def __init__(self) -> None:
        first_due = datetime.date(2020, 10, 24)
        self.deadlines = {
            name: Deadline(name, first_due + datetime.timedelta(weeks=week))
            for week, name in enumerate(WEIGHTS)
        }
        self.points = {"one": 10, "two": 30}  # of the tests
        self.listed: set[str] = set()
        self.late = LateRules()

    def most(self, name: str) -> int:
        manual = STYLE_MAX if name == "a" else 0
        return sum(self.points.values()) + manual

    def graded(self) -> list[Deadline]:
        """Returns the graded deadlines, earliest first."""
        graded = [each for each in self.deadlines.values() if each.is_graded]
        return sorted(graded, key=lambda deadline: deadline.due)

    def grades(self) -> Grades:
        """A student without work has a grade only while on the class list."""
        grades: Grades = {}
        earlier: dict[str, list[Grade]] = {who: [] for who in PEOPLE}
        for deadline in self.graded():
            everyone = {
                who: Work(self, deadline, deadline.team_of(who), earlier).grade(who)
                for who in PEOPLE
            }
            for who, grade in everyone.items():
                earlier[who].append(grade)
            grades[deadline.name] = {
                who: grade
                for who, grade in everyone.items()
                if grade.points != NO_WORK or who in self.listed
            }
        return grades

    def term_total(self, grades: Grades, who: str) -> float | None:
        """Rule 8: returns the percentage, or None if it is unknown."""
        weighted_sum, weights = 0.0, 0
        for name, by_person in grades.items():
            points = by_person.get(who, Grade(NO_WORK)).points
            if points is None:
                return None
            if points != EXCUSED:
                weights += WEIGHTS[name]
            if not isinstance(points, str):
                weighted_sum += WEIGHTS[name] * points / self.most(name)
        return 100 * weighted_sum / weights if weights else None
