"""The facts of a term. The grader sees only what a course system shows of them."""

import dataclasses
import datetime
import enum
import random
import zoneinfo

ZONE = zoneinfo.ZoneInfo("America/New_York")
FIRST_DUE = datetime.date(2020, 10, 24)  # daylight saving time ends 8 days later
TEST_POINTS = {"one": 10, "two": 30}
STYLE_MAX = 5
NAMES = [
    ("Ann", "Ames"),
    ("Bob", "Birch"),
    ("Zoë", "O'Dea"),
    ("Éva", "Molnár"),
    ("Eva", "Molnar"),
    ("芳", "王"),
    ("Ida", "van Eck-Li"),
]
TEAM_NAMES = [("red", "blue"), ("C", "C++"), ("A+", "A-"), ("Team 1", "Team 2")]


@dataclasses.dataclass(eq=False)
class Person:
    number: int  # all ids derive from it
    first: str
    last: str
    team: str = ""
    is_enrolled: bool = True

    @property
    def name(self) -> str:
        return f"{self.first} {self.last}"

    @property
    def student_id(self) -> str:
        return str(400100 + self.number)

    @property
    def user_id(self) -> str:
        """The course system's own id."""
        return str(1000 + self.number)

    @property
    def login(self) -> str:
        return f"user{self.number}"

    @property
    def email(self) -> str:
        return f"{self.login}@example.edu"

    def __str__(self) -> str:
        return f"{self.name} #{self.number}"


Team = tuple[Person, ...]  # a student who works alone is a team of one


@dataclasses.dataclass(frozen=True)
class Files:
    """The content of an upload. Several uploads may have the same."""

    number: int
    passes: tuple[str, ...] | None  # None: the files cannot be read
    style: int  # the manual points that they deserve
    salvage: int  # the total that they deserve if they cannot be read

    def __str__(self) -> str:
        if self.passes is None:
            return f"files {self.number} (unreadable)"
        points = sum(TEST_POINTS[test] for test in self.passes)
        return f"files {self.number} ({points} points)"


@dataclasses.dataclass(eq=False)
class Upload:
    number: int
    author: Person
    time: datetime.datetime
    files: Files


@dataclasses.dataclass(eq=False)
class Extension:
    person: Person
    day: datetime.date  # it ends at 23:59
    is_in_system: bool


class Kind(enum.Enum):
    TOTAL = "a total"
    TOTAL_LESS_PENALTY = "a total from which the days late are deducted"
    TEST = "points for the test `one`"
    STYLE = "manual points"
    PENALTY = "a penalty in points"
    PERCENT_PENALTY = "a penalty in percent"
    EXCUSE = "an excuse"


@dataclasses.dataclass(eq=False)
class Decision:
    """What the instructor means by a line of overrides.csv or manual.csv."""

    kind: Kind
    person: Person
    value: float = 0
    files: Files | None = None  # the work that points are for; None: no work
    is_for_team: bool = True

    def is_about(self, person: Person, team: Team) -> bool:
        return self.person in team if self.is_for_team else self.person is person


@dataclasses.dataclass(eq=False)
class Deadline:
    letter: str
    due: datetime.date  # in course.toml, at 23:59
    due_in_system: datetime.date
    weight: int
    has_style: bool
    uploads: list[Upload] = dataclasses.field(default_factory=list)  # oldest first
    extensions: list[Extension] = dataclasses.field(default_factory=list)
    decisions: list[Decision] = dataclasses.field(default_factory=list)

    @property
    def name(self) -> str:
        return f"1-{self.letter}"

    @property
    def maximum(self) -> int:
        return sum(TEST_POINTS.values()) + (STYLE_MAX if self.has_style else 0)

    def uploads_of(self, team: Team) -> list[Upload]:
        return [upload for upload in self.uploads if upload.author in team]

    def extension_in_system(self, team: Team) -> Extension | None:
        """Returns the longest one, if it ends after the system's due date."""
        longer = [
            extension
            for extension in self.extensions
            if extension.is_in_system
            and extension.person in team
            and extension.day > self.due_in_system
        ]
        return max(longer, key=lambda extension: extension.day, default=None)


@dataclasses.dataclass
class LateRules:
    """The keys of [late] in course.toml."""

    percent_a_day: int
    free_days: int
    last_day: int
    grace_minutes: int
    attempt: str


@dataclasses.dataclass
class World:
    people: list[Person]
    deadlines: list[Deadline]  # by due date
    late: LateRules
    now: datetime.datetime  # in UTC
    story: list[str] = dataclasses.field(default_factory=list)

    @property
    def enrolled(self) -> list[Person]:
        return [person for person in self.people if person.is_enrolled]

    @property
    def has_teams(self) -> bool:
        return any(person.team for person in self.people)

    @property
    def teams(self) -> list[Team]:
        return list(dict.fromkeys(self.team_of(person) for person in self.enrolled))

    def team_of(self, person: Person) -> Team:
        if not person.team:
            return (person,)
        return tuple(other for other in self.people if other.team == person.team)

    def has_namesake(self, person: Person) -> bool:
        """Counts Eva Molnar as a namesake of Éva Molnár."""
        plain = str.maketrans("Éá", "Ea")
        names = [other.name.translate(plain) for other in self.people]
        return names.count(person.name.translate(plain)) > 1

    def wait(self, minutes: int) -> None:
        self.now += datetime.timedelta(minutes=minutes)

    def record(self, event: str) -> None:
        self.story.append(f"{self.now.astimezone(ZONE):%m-%d %H:%M} {event}")


def moment(day: datetime.date, clock: str) -> datetime.datetime:
    local = datetime.datetime.combine(day, datetime.time.fromisoformat(clock), ZONE)
    return local.astimezone(datetime.timezone.utc)


def day_of(time: datetime.datetime) -> datetime.date:
    return time.astimezone(ZONE).date()


def random_people(rng: random.Random) -> list[Person]:
    names = rng.sample(NAMES, rng.randint(4, 5))
    if rng.random() < 0.4:
        names[rng.choice([1, 2, -1, -1])] = names[0]
    people = [Person(number, *name) for number, name in enumerate(names, 1)]
    if rng.random() < 0.35:
        people[-1].is_enrolled = False  # joins later, and works alone
    if rng.random() < 0.35:
        first, second = rng.choice(TEAM_NAMES)
        people[0].team = people[1].team = first
        people[2].team = rng.choice([second, second, ""])
        if people[3].is_enrolled:
            people[3].team = people[2].team
    return people


def random_world(rng: random.Random) -> World:
    deadlines = []
    for week, letter in enumerate(rng.choice(["ab", "ab", "ab", "abc"])):
        due = FIRST_DUE + datetime.timedelta(weeks=week)
        has_style = letter == "a" and rng.random() < 0.25
        deadlines.append(Deadline(letter, due, due, rng.randint(1, 3), has_style))
    late = LateRules(
        percent_a_day=rng.choice([10, 10, 50]),
        free_days=rng.randint(0, 2),
        last_day=rng.choice([1, 3, 3]),
        grace_minutes=rng.choice([0, 20]),
        attempt=rng.choice(["latest", "latest", "best"]),
    )
    start = moment(FIRST_DUE - datetime.timedelta(days=5), "09:00")
    return World(random_people(rng), deadlines, late, start)


def random_files(rng: random.Random, number: int) -> Files:
    both = ("one", "two")
    passes = rng.choice([both, both, ("one",), ("two",), ("two",), (), None])
    return Files(number, passes, rng.randint(1, STYLE_MAX), rng.choice([0, 0, 15]))
