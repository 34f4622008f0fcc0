"""Plays random terms, and compares each grade with that of term_model.py.

TERMS=10000 SEED=7 in the environment plays more.
"""
import datetime
import functools
import itertools
import os
import re
import tempfile
import typing
from unittest import mock

import hypothesis
from hypothesis import stateful
from hypothesis import strategies as st

from grading.grader.formats import term_settings
from grading.grader.records import results
from grading.grader.reports import changes
from grading.grader.tests.stored_term import CANVAS, StoredTerm, edition
from grading.grader.tests.term_model import (
    EXCUSED,
    NO_WORK,
    PEOPLE,
    STYLE,
    STYLE_MAX,
    ZONE,
    Attempt,
    Deadline,
    Grade,
    Grades,
    LateRules,
    Line,
    Model,
    Points,
)

ALWAYS_LISTED = "Ann Ames"
TOTALS = ["+5", "-8", "12", "0", "+0"]
OUTDATED = r"\w+\.csv:.* may be outdated"
# `confirm` resolves one doubt of a grade: about its `attempt` line, then about
# its `days` lines, then about its points.
MAX_CONFIRMATIONS = 3

# --- random choices ----------------------------------------------------------


class When(typing.NamedTuple):
    day: int  # after the due date
    clock: str

    def time(self, deadline: Deadline, number: int) -> datetime.datetime:
        """The attempt's number is the second, so that no two attempts tie."""
        date = deadline.due + datetime.timedelta(self.day)
        clock = datetime.time.fromisoformat(self.clock).replace(second=number % 60)
        time = datetime.datetime.combine(date, clock, ZONE)
        return time.astimezone(datetime.timezone.utc)


class Upload(typing.NamedTuple):
    who: str
    when: When
    passes: list[str] | None


class Decision(typing.NamedTuple):
    """The choices that a Line is made from."""

    kind: str
    who: str
    amount: int
    spelling: int  # of the student
    attempt: int  # an index, modulo the number of attempts
    when: When


people = st.sampled_from(list(PEOPLE))
deadlines = st.sampled_from("aabbbc")
team_lists = st.fixed_dictionaries(
    {who: st.sampled_from(["red", "red", "b", ""]) for who in PEOPLE}
)
class_lists = st.none() | team_lists  # None: Canvas's gradebook
outcomes = st.sampled_from([["one", "two"], ["two"], ["one"], [], None])
late_rules = st.builds(
    LateRules,
    percent_a_day=st.sampled_from([10, 50]),
    free_days=st.integers(0, 3),
    last_day=st.sampled_from([3, 1]),
    grace_minutes=st.sampled_from([0, 20]),
    attempt=st.sampled_from(["latest", "latest", "best"]),
)
times = st.builds(
    When,
    day=st.sampled_from([0, 1, 2, -1, 4]),
    clock=st.sampled_from(["23:59", "00:00", "00:19", "12:00", "23:30"]),
)
uploads = st.lists(st.builds(Upload, people, times, outcomes), min_size=1, max_size=3)
decisions = st.lists(
    st.builds(
        Decision,
        kind=st.sampled_from(
            "due days uploaded attempt total only one excuse style".split()
        ),
        who=people,
        amount=st.sampled_from([4, 3, 2, 1, 0]),
        spelling=st.integers(0, 2),
        attempt=st.integers(0, 4),
        when=times,
    ),
    min_size=2,
    max_size=6,
)

# --- the instructor's files --------------------------------------------------


def submission(attempt: Attempt) -> str:
    return f"submission_{attempt.number}"


def source(attempt: Attempt) -> str:
    """Returns the attempt's code, which is unique; "" if it is unreadable."""
    if attempt.passes is None:
        return ""
    return f"// {' '.join(attempt.passes)} {attempt.number}"


def late_csv(lines: list[Line]) -> str:
    text = "rule,value,student\n"
    for line in lines:
        if line.kind in ("due", "days"):
            text += f"{line.kind},{line.value},{line.student}\n"
        elif line.kind == "uploaded":
            text += f"uploaded,{line.value.astimezone(ZONE):%F %T},{line.student}\n"
        elif line.kind == "attempt":
            text += f"attempt,{submission(line.value)},{line.student}\n"
    return text


def overrides_csv(lines: list[Line]) -> str:
    text = "student,test,points,reason,by,date\n"
    for number, line in enumerate(lines):
        cells = {
            "total": f"{line.student},,{line.value}",
            "only": f"only {line.student},,{line.value}",
            "one": f"{line.student},one,{line.value}",
            "excuse": f"{line.student},,excused",
        }
        if line.kind in cells:
            text += f"{cells[line.kind]},reason {number},,\n"
    return text


def manual_csv(deadline: Deadline) -> str:
    if deadline.name != "a":
        return "student,comment\n"
    text = "student,comment,style\n"
    for line in deadline.lines:
        if line.kind == "style":
            text += f"{line.student},,{line.value}\n"
    return text


def line_for_student(deadline: Deadline, decision: Decision) -> Line | None:
    """Returns None if the decision does not fit the deadline."""
    kind, who = decision.kind, decision.who
    own = [attempt for attempt in deadline.attempts_of([who]) if attempt.time]
    values = {
        "due": deadline.due + datetime.timedelta(decision.amount - 1),
        "days": decision.amount,
        "total": TOTALS[decision.amount],
        "only": TOTALS[decision.amount],
        "one": decision.amount,
        "excuse": None,
    }
    if own:
        values["attempt"] = own[decision.attempt % len(own)]
    if deadline.name == "a":
        values["style"] = STYLE
    if kind not in values:
        return None
    spellings = [who, str(PEOPLE[who]), who.upper()]
    if own and kind != "only":  # "only" must name a person
        spellings[-1] = submission(own[0])
    return Line(kind, who, values[kind], spellings[decision.spelling])


def is_superseded(line: Line, deadline: Deadline) -> bool:
    """Whether a `days` line is for a team without work that has work by now."""
    if line.kind != "days" or line.about:
        return False
    return bool(deadline.attempts_of(deadline.team_of(line.who)))


# --- comparisons -------------------------------------------------------------


def is_close(text: str, expected: Points) -> bool:
    if expected is None:
        return text == ""
    return text != "" and abs(float(text) - expected) < 0.006


def check_points(expected: Points, in_gradebook: str, announced: str) -> None:
    if expected == NO_WORK:
        assert (in_gradebook, announced) == ("handed", "0")
    elif expected == EXCUSED:
        assert in_gradebook == announced == "excused"
    elif expected is None:
        assert re.match("unknown|.* without", announced)
    else:
        assert is_close(in_gradebook, expected)
        assert is_close(announced, expected)


def check_doubt(grade: Grade, doubt: str) -> None:
    """The model predicts each doubt, except those that `confirm` resolves."""
    if grade.points in (NO_WORK, EXCUSED):
        assert not doubt
    elif grade.points is None or grade.must_be_withheld:
        assert doubt
    elif doubt and not re.search(OUTDATED, doubt):
        assert grade.possible_doubt and doubt.startswith(grade.possible_doubt)


def as_announced(grade: Grade | None) -> Points:
    if grade is None:
        return "no grade"
    if grade.points == NO_WORK:
        return 0
    if isinstance(grade.points, float):
        return round(grade.points, 2)
    return grade.points


def check_announcements(before: Grades, after: Grades, output: str) -> None:
    for name, grades in before.items():
        for who, grade in grades.items():
            if as_announced(grade) != as_announced(after[name].get(who)):
                assert f"lab 1-{name}: points changed: {who} " in output


def check_exported(grade: Grade, cell: str | None, doubt: str) -> None:
    """cell: None if the export has no row for the student."""
    if grade.points in (None, NO_WORK, EXCUSED):
        assert cell is None
    elif cell is None:
        assert grade.possible_doubt, f"withheld without a reason: {doubt}"
        assert doubt.startswith(grade.possible_doubt)
    else:
        assert not grade.must_be_withheld
        assert is_close(cell, grade.points)


# --- a term ------------------------------------------------------------------


def cache_settings(term: StoredTerm) -> None:
    """Saves time: parses each version of the term's course.toml only once."""
    read = term_settings.read
    cached = functools.cache(lambda top, _content: read(top))

    def read_cached(top):
        return cached(top, (top / "course.toml").read_bytes())

    term.enter_context(mock.patch.object(term_settings, "read", read_cached))


class Terms(stateful.RuleBasedStateMachine):
    """Each rule changes the model, and then does the same with the grader."""

    def __init__(self):
        super().__init__()
        place = tempfile.TemporaryDirectory()
        self.term, self.model = StoredTerm(place.name), Model()
        self.term.callback(place.cleanup)
        cache_settings(self.term)
        self.steps = itertools.count(1)
        self.grades: Grades = {}  # after the last command
        self.term_teams: dict[str, str] = {}  # in the term's class list

    def teardown(self):
        self.term.close()

    # --- choosing ---

    def listed(self, who):
        return who if who in self.model.listed else ALWAYS_LISTED

    def graded(self, name):
        """Returns this deadline if it is graded, or else one that is."""
        deadline = self.model.deadlines[name]
        return deadline if deadline.is_graded else self.model.graded()[0]

    def listed_teams(self, teams):
        if teams is None:
            return {}
        return {who: teams[who] for who in self.model.listed}

    # --- files ---

    def write_settings(self):
        late = self.model.late._asdict()
        self.term.settle(
            "\n".join(f"{key} = {value!r}" for key, value in late.items()),
            [f"{deadline.due:%m-%d}" for deadline in self.model.deadlines.values()],
            f"manual = {{ style = {STYLE_MAX} }}\n",
        )

    def write_decisions(self, deadline):
        directory = f"grades/lab1-{deadline.name}"
        self.term.write(f"{directory}/late.csv", late_csv(deadline.lines))
        self.term.write(f"{directory}/overrides.csv", overrides_csv(deadline.lines))
        self.term.write(f"{directory}/manual.csv", manual_csv(deadline))

    def remove_superseded_lines(self):
        for deadline in self.model.graded():
            kept = [
                line for line in deadline.lines if not is_superseded(line, deadline)
            ]
            if kept != deadline.lines:
                deadline.lines = kept
                self.write_decisions(deadline)

    def roster(self, teams):
        """Writes a class list, and returns the option that passes it."""
        ids = {who: id_ for who, id_ in PEOPLE.items() if who in self.model.listed}
        if teams is None:
            header = CANVAS
            rows = [f"{who},{id_ - 900},{id_},s,,,,\n" for who, id_ in ids.items()]
        else:
            header = "name,id,team\n"
            rows = [f"{who},{id_},{teams[who]}\n" for who, id_ in ids.items()]
        return "--roster", self.term.write("../list.csv", header + "".join(rows))

    def download(self, attempts):
        return self.term.download(
            [
                (each.number, each.who, PEOPLE[each.who], each.time, source(each))
                for each in attempts
            ]
        )

    def directory(self, name):
        return f"{self.term.top}/grades/lab1-{name}"

    def label(self, deadline, attempt):
        """Returns the grader's name for an attempt, such as submission_3@3fa2c1."""
        stored = results.load(self.directory(deadline.name), "1").values()
        if attempt.time:
            matches = [each for each in stored if each.name == submission(attempt)]
        else:
            matches = [each for each in stored if source(attempt) in each.code.values()]
        (result,) = matches
        return result.label

    def shown(self, name):
        """Returns each student's grade as it was last announced."""
        state = changes.load(self.directory(name))
        return {grade.name: grade for grade in state.grades.values()}

    def doubts(self, name):
        return [grade.doubt for grade in self.shown(name).values()]

    # --- commands ---

    def run(self, *words):
        """Checks that a command leaves all grades right and names changes."""
        self.remove_superseded_lines()
        output, grades = self.term.run(*words), self.model.grades()
        for name in grades:
            self.check_deadline(name, grades[name])
        check_announcements(self.grades, grades, output)
        self.grades = grades
        self.check_table()
        return output

    def check_table(self):
        """The term's table has no total for a student with a grade in doubt."""
        in_doubt = {
            who
            for name in self.grades
            for who, shown in self.shown(name).items()
            if shown.doubt
        }
        for row in self.term.rows("term.csv"):
            who = row["student"]
            total = None if who in in_doubt else self.model.term_total(self.grades, who)
            assert is_close(row.get("percent", row.get("percent so far")), total)

    def check_deadline(self, name, grades):
        gradebook = self.term.points(name)
        assert gradebook.keys() == grades.keys()
        for who, shown in self.shown(name).items():
            check_points(grades[who].points, gradebook[who], shown.points)
            check_doubt(grades[who], shown.doubt)

    def has_outdated_lines(self, name):
        """Whether a doubt asks to confirm this deadline's lines. It may be a
        later deadline's doubt about free days."""
        if any(re.match(OUTDATED, doubt) for doubt in self.doubts(name)):
            return True
        quoted = f"its free days depend on lab 1-{name} of [^:]*: {OUTDATED}"
        return any(
            re.match(quoted, doubt)
            for other in self.grades
            for doubt in self.doubts(other)
        )

    def confirm_lines(self, name):
        for _ in range(MAX_CONFIRMATIONS):
            if not self.has_outdated_lines(name):
                return
            self.run("confirm", f"1-{name}", "*")
        assert not self.has_outdated_lines(name)

    def check_export(self, name, output):
        _maximums, *rows = self.term.rows(f"grades/lab1-{name}/export/canvas.csv")
        cells = {row["Student"]: list(row.values())[-1] for row in rows}
        assert cells.keys() <= self.model.listed
        shown = self.shown(name)
        for who in self.model.listed:
            grade, doubt = self.grades[name][who], shown[who].doubt
            check_exported(grade, cells.get(who), doubt)
            if doubt:
                assert re.search(rf"left out \({re.escape(doubt)}\): .*{who}", output)

    def line_for(self, deadline, decision):
        """Returns None if the decision does not fit the deadline."""
        attempts = deadline.attempts_of(deadline.team_of(decision.who))
        if decision.kind not in ("days", "uploaded") or not attempts:
            return line_for_student(deadline, decision)
        attempt = attempts[decision.attempt % len(attempts)]
        value = decision.amount
        if decision.kind == "uploaded":
            value = decision.when.time(deadline, attempt.number)
        label = self.label(deadline, attempt)
        return Line(decision.kind, attempt.who, value, label, about=attempt)

    # --- rules ---

    @stateful.initialize(
        late=late_rules, teams=class_lists, name=deadlines, new=uploads, lines=decisions
    )
    def begin(self, late, teams, name, new, lines):
        self.model.late = late
        self.write_settings()
        self.new_list({"Zoë O'Dea"}, teams)
        self.grade(name, new, again=set(), with_list=False, teams=None)
        self.decide(name, name, lines)

    @stateful.rule(
        without=st.sets(
            st.sampled_from([who for who in PEOPLE if who != ALWAYS_LISTED])
        ),
        teams=class_lists,
    )
    def new_list(self, without, teams):
        self.model.listed = set(PEOPLE) - without
        self.term_teams = self.listed_teams(teams)
        self.run("term", "table", *self.roster(teams))

    @stateful.rule(
        name=deadlines,
        new=uploads,
        again=st.sets(st.integers(0, 2)),
        with_list=st.booleans(),
        teams=class_lists,
    )
    def grade(self, name, new, again, with_list, teams):
        """Grades new uploads, and the old ones whose number modulo 3 is in `again`."""
        deadline, step = self.model.deadlines[name], next(self.steps)
        options = ()
        if with_list:
            deadline.regroup(self.listed_teams(teams), step)
            options = self.roster(teams)
        elif not deadline.is_graded:
            deadline.teams = dict(self.term_teams)
        attempts = [
            old for old in deadline.attempts if old.time and old.number % 3 in again
        ]
        for upload in new:
            number = len(deadline.attempts) + 1
            time = upload.when.time(deadline, number)
            attempt = Attempt(
                number, self.listed(upload.who), time, upload.passes, step
            )
            deadline.attempts.append(attempt)
            attempts.append(attempt)
        self.run(f"1-{name}", self.download(attempts), *options)

    @stateful.rule(name=deadlines, who=people, passes=outcomes)
    def by_hand(self, name, who, passes):
        deadline, who = self.graded(name), self.listed(who)
        number = len(deadline.attempts) + 1
        attempt = Attempt(number, who, None, passes or [], next(self.steps))
        deadline.attempts.append(attempt)
        path = self.term.write(f"../{PEOPLE[who]}/app_wc.c", source(attempt))
        self.run(f"1-{deadline.name}", os.path.dirname(path))

    @stateful.rule(name=deadlines, teams=class_lists, export=st.booleans())
    def list_for_one_deadline(self, name, teams, export):
        """`report` adopts the list's teams, and `export` does not."""
        deadline = self.graded(name)
        if export:
            self.run("export", f"1-{deadline.name}", "junit", *self.roster(teams))
            return
        deadline.regroup(self.listed_teams(teams), next(self.steps))
        self.run("report", f"1-{deadline.name}", *self.roster(teams))

    @stateful.rule(name=deadlines, reported=deadlines, lines=decisions)
    def decide(self, name, reported, lines):
        deadline = self.graded(name)
        for decision in lines:
            decision = decision._replace(who=self.listed(decision.who))
            if line := self.line_for(deadline, decision):
                deadline.lines.append(line)
        self.write_decisions(deadline)
        self.run("report", f"1-{self.graded(reported).name}")

    @stateful.rule(late=late_rules, name=deadlines, days=st.sampled_from([0, 2, -1]))
    def change_settings(self, late, name, days):
        self.model.late = late
        self.model.deadlines[name].due += datetime.timedelta(days)
        dates = [deadline.due for deadline in self.model.deadlines.values()]
        hypothesis.assume(len(set(dates)) == len(dates))
        self.write_settings()
        self.run("term", "check")

    @stateful.rule(points=st.sampled_from([5, 10, 20]))
    def correct(self, points):
        self.model.points["one"] = points
        self.term.draft = edition(one=points)
        self.run("term", "correct", "1")

    @stateful.rule()
    def export(self):
        for deadline in self.model.graded():
            self.confirm_lines(deadline.name)
        self.term_teams = {}
        output = self.run("term", "export", "canvas", *self.roster(None))
        for name in self.grades:
            self.check_export(name, output)

    @stateful.rule(name=deadlines, teams=team_lists, command=st.integers(0, 3))
    def make_a_mistake(self, name, teams, command):
        """A line about an unknown student stops a command before any change."""
        deadline = self.graded(name)
        lab = f"1-{deadline.name}"
        self.term.write(
            f"grades/lab{lab}/late.csv", "rule,value,student\ndays,1,Eve Else\n"
        )
        download = self.term.download([(99, "Ann Ames", 901, "", "// one")])
        commands = [
            (lab, download),
            ("report", lab),
            ("export", lab, "junit"),
            ("term", "table"),
        ]
        before = self.term.files()
        error = self.term.run(*commands[command], *self.roster(teams), refused=True)
        assert "Eve Else" in error
        assert self.term.files() == before
        self.write_decisions(deadline)


def test_random_terms():
    machine = hypothesis.seed(int(os.environ.get("SEED") or 1))(Terms)
    stateful.run_state_machine_as_test(
        machine,
        settings=hypothesis.settings(
            max_examples=int(os.environ.get("TERMS") or 40),
            derandomize=False,
            database=None,
            stateful_step_count=10,
            suppress_health_check=list(hypothesis.HealthCheck),
        ),
    )
