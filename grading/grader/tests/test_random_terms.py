"""Plays random terms against a model of the rules in docs/teach/grading.md.

The model shares no code with the grader, and does not know in which order
downloads were graded. TERMS=10000 SEED=7 in the environment plays more.
"""
import dataclasses
import datetime
import itertools
import os
import re
import tempfile
import zoneinfo

import hypothesis
from hypothesis import stateful
from hypothesis import strategies as st

from grading.grader.reports import changes
from grading.grader.tests.stored_term import CANVAS, StoredTerm, edition

ZONE = zoneinfo.ZoneInfo("America/New_York")
PEOPLE = {"Ann Ames": 901, "Bob Birch": 902, "王芳": 903, "Zoë O'Dea": 904}
WEIGHTS = {"a": 1, "b": 2, "c": 3}
STYLE, STYLE_MAX = 3, 5  # manual points, in deadline a


@dataclasses.dataclass
class Upload:
    number: int
    who: str
    time: datetime.datetime | None  # None: the instructor grades it by hand
    passes: list[str] | None  # None: it cannot be read
    graded: int = 0  # in which step, for the first time


@dataclasses.dataclass
class Deadline:
    due: datetime.date
    uploads: list[Upload] = dataclasses.field(default_factory=list)
    teams: dict[str, str] | None = None  # None: not graded yet
    lines: list[tuple] = dataclasses.field(default_factory=list)

    def regroup(self, new, step):
        old = self.teams or {}
        self.teams = {**old, **new}
        for who in old.keys() - new.keys():
            mates = {p for p in new if old.get(p) == old[who]}
            same = [
                team
                for team in {*new.values()} - {""}
                if mates == {p for p in new if new[p] == team}
            ]
            self.teams[who] = old[who] and [*same, f"{old[who]} {step}"][0]

    def said(self, kind, *people):
        return [
            value
            for what, who, value, _ in self.lines
            if what == kind and who in people
        ]


class Model:
    def __init__(self):
        self.deadlines = {
            name: Deadline(datetime.date(2020, 10, 24) + datetime.timedelta(7 * at))
            for at, name in enumerate(WEIGHTS)
        }
        self.points = {"one": 10, "two": 30}
        self.listed, self.late = set(), {}

    def days(self, due, time):
        time -= datetime.timedelta(minutes=self.late["grace_minutes"])
        return max(0, (time.astimezone(ZONE).date() - due).days)

    def rate(self, deadline, team, left):
        """Returns the team's attempts in order, and each one's days late."""
        mine = [u for u in deadline.uploads if u.graded and u.who in team]
        timed = sorted((u for u in mine if u.time), key=lambda u: u.time)
        before = {
            u.number: [t for t in timed if t.graded < u.graded]
            for u in mine
            if not u.time
        }
        mine.sort(
            key=lambda u: (u.time.timestamp(), 0)
            if u.time
            else (
                max((t.time.timestamp() for t in before[u.number]), default=0),
                u.graded,
            )
        )
        due = max([deadline.due, *deadline.said("due", *team)])
        picked = deadline.said("attempt", *team)[-1:]
        own = [u for u in mine if not before.get(u.number)]
        last = picked or [u for u in own if u.passes is not None][-1:] or own[-1:]
        days = {}
        for one in own + [u for u in mine if u not in own]:
            like = [days[t.number] for t in before.get(one.number, ())]
            like = [n for n in like if self.keeps(n, left)] or like
            given = deadline.said("days", one.who) or deadline.said("days", *team)
            days[one.number] = (
                given[-1]
                if given and (one in last or not one.time and not like)
                else like[-1]
                if like
                else self.days(due, one.time)
                if one.time
                else 0
            )
        return mine, days

    def keeps(self, days, left):
        """The percentage of its points that late work keeps."""
        return (
            0
            if days > self.late["last_day"]
            else max(0, 100 - self.late["percent_a_day"] * max(0, days - left))
        )

    def counts(self, deadline, team, left):
        mine, days = self.rate(deadline, team, left)
        timely = [u for u in mine if self.keeps(days[u.number], left)]
        able = [u for u in timely if u.passes is not None] or timely or mine
        if self.late["attempt"] == '"best"':
            able = sorted(
                able,
                key=lambda u: (
                    sum(self.points[test] for test in u.passes or ())
                    * self.keeps(days[u.number], left),
                    -min(days[u.number], left) if u in timely else 0,
                ),
            )
        one = (deadline.said("attempt", *team) or able or [None])[-1]
        return one, days[one.number] if one else [0, *deadline.said("days", *team)][-1]

    def grade(self, name, who, spent):
        """Returns points (None: unknown; "": no work) and free days spent."""
        deadline = self.deadlines[name]
        team = [
            p
            for p in PEOPLE
            if p == who
            or deadline.teams.get(who)
            and deadline.teams.get(p) == deadline.teams[who]
        ]
        left = max(0, self.late["free_days"] - max(spent[p] for p in team))
        one, days = self.counts(deadline, team, left)
        totals = deadline.said("total", *team)
        is_set = any(not text.startswith(("+", "-")) for text in totals)
        if not (one or is_set or deadline.said("style", *team)):
            return "", 0
        tests = {test: self.points[test] for test in one and one.passes or ()}
        tests.update(("one", got) for got in deadline.said("one", *team))
        got, keeps = sum(tests.values()), self.keeps(days, left)
        if name == "a":
            got = got + STYLE if deadline.said("style", *team) else None
        got = 0 if not keeps else got and got * keeps / 100
        for text in totals:
            got = (
                float(text)
                if text[0] not in "+-"
                else None
                if got is None
                else min(self.most(name), max(0, got + float(text)))
            )
        free = min(days, left) if keeps and got != 0 else 0
        unread = one and one.passes is None and keeps and not is_set
        return None if unread else got, free

    def most(self, name):
        return sum(self.points.values()) + STYLE_MAX * (name == "a")

    def grades(self):
        """By deadline and person: points, None, "" or "excused"."""
        found, spent = {}, dict.fromkeys(PEOPLE, 0)
        for name, deadline in sorted(
            self.deadlines.items(), key=lambda one: one[1].due
        ):
            before = dict(spent)
            for who in PEOPLE if deadline.teams is not None else ():
                got, free = self.grade(name, who, before)
                excused = deadline.said("excuse", who)
                if got != "" or who in self.listed or excused:
                    found[name, who] = "excused" if excused else got
                    spent[who] += 0 if excused else free
        return found

    def total(self, grades, who):
        mine = {
            name: grades.get((name, who), "")
            for name in WEIGHTS
            if self.deadlines[name].teams is not None
        }
        mine = {name: got for name, got in mine.items() if got != "excused"}
        return (
            None
            if not mine or None in mine.values()
            else 100
            * sum(
                WEIGHTS[name] * (got or 0) / self.most(name)
                for name, got in mine.items()
            )
            / sum(map(WEIGHTS.get, mine))
        )


def close(text, wanted):
    return (
        text == ""
        if wanted is None
        else text != "" and abs(float(text) - wanted) < 0.006
    )


people, deadlines = st.sampled_from([*PEOPLE]), st.sampled_from("aabbbc")
teams = st.fixed_dictionaries(
    {who: st.sampled_from(["red", "red", "b", ""]) for who in PEOPLE}
)
lists = st.none() | teams  # None: Canvas's gradebook
passes = st.sampled_from([["one", "two"], ["two"], ["one"], [], None])
lates = st.fixed_dictionaries(
    {
        "percent_a_day": st.sampled_from([10, 50]),
        "free_days": st.integers(0, 3),
        "last_day": st.sampled_from([3, 1]),
        "grace_minutes": st.sampled_from([0, 20]),
        "attempt": st.sampled_from(['"latest"', '"latest"', '"best"']),
    }
)
uploads = st.lists(
    st.tuples(
        people,
        st.sampled_from([0, 1, 2, -1, 4]),
        st.sampled_from(["23:59:00", "00:00:00", "00:19:00", "12:00:00", "23:30:00"]),
        passes,
    ),
    min_size=1,
    max_size=3,
)
decisions = st.lists(
    st.tuples(
        st.sampled_from("due days attempt total one excuse style".split()),
        people,
        st.sampled_from([4, 3, 2, 1, 0]),
        st.integers(0, 2),
    ),
    min_size=2,
    max_size=5,
)


class Terms(stateful.RuleBasedStateMachine):
    def __init__(self):
        super().__init__()
        place = tempfile.TemporaryDirectory()
        self.term, self.model = StoredTerm(place.name), Model()
        self.term.callback(place.cleanup)
        self.step, self.shown, self.main = itertools.count(1), {}, None

    def teardown(self):
        self.term.close()

    def settle(self):
        self.term.settle(
            "\n".join(f"{key} = {value}" for key, value in self.model.late.items()),
            [f"{each.due:%m-%d}" for each in self.model.deadlines.values()],
            f"manual = {{ style = {STYLE_MAX} }}\n",
        )

    def roster(self, teams_):
        return "--roster", self.term.write(
            "../list.csv",
            (CANVAS if teams_ is None else "name,id,team\n")
            + "".join(
                f"{who},{id_ - 900},{id_},s,,,,\n"
                if teams_ is None
                else f"{who},{id_},{teams_[who]}\n"
                for who, id_ in PEOPLE.items()
                if who in self.model.listed
            ),
        )

    def for_deadline(self, name, teams_, sets_teams):
        mine = {who: teams_[who] for who in self.model.listed} if teams_ else None
        deadline = self.model.deadlines[name]
        if sets_teams:
            deadline.regroup(mine or {}, next(self.step))
        return self.roster(teams_)

    def run(self, *words):
        """Checks that a command leaves all grades right and names changes."""
        said, grades = self.term.run(*words), self.model.grades()
        for name in {name for name, _ in grades}:
            book = self.term.points(name)
            state = changes.load(f"{self.term.top}/grades/lab1-{name}")
            assert {*book} == {who for at, who in grades if at == name}
            for one in state.grades.values():
                who, text, got = one.name, one.points, grades[name, one.name]
                assert (
                    (book[who], text) == ("handed", "0")
                    if got == ""
                    else book[who] == text == got
                    if got == "excused"
                    else re.match("unknown|.* without", text)
                    if got is None
                    else close(book[who], got) and close(text, got)
                ), (name, who)
        for (name, who), was in self.shown.items():
            now = grades.get((name, who), "no grade")
            if (
                len(
                    {
                        round(got, 2)
                        if isinstance(got, float)
                        else 0
                        if got == ""
                        else got
                        for got in (was, now)
                    }
                )
                > 1
            ):
                assert f"lab 1-{name}: points changed: {who} " in said
        self.shown = grades
        for row in self.term.rows("term.csv"):
            assert close(
                row.get("percent", row.get("percent so far")),
                self.model.total(grades, row["student"]),
            )
        return said

    @stateful.initialize(
        late=lates, teams_=lists, name=deadlines, new=uploads, lines=decisions
    )
    def begin(self, late, teams_, name, new, lines):
        self.model.late = late
        self.settle()
        self.new_list({"Zoë O'Dea"}, teams_)
        self.grade(name, new, 0, False, None)
        self.decide(name, name, lines)

    @stateful.rule(without=st.sets(st.sampled_from([*PEOPLE][1:])), teams_=lists)
    def new_list(self, without, teams_):
        self.model.listed = {*PEOPLE} - without
        self.main = teams_ and {who: teams_[who] for who in self.model.listed}
        self.run("term", "table", *self.roster(teams_))

    @stateful.rule(
        name=deadlines,
        new=uploads,
        old=st.integers(0, 7),
        listed=st.booleans(),
        teams_=lists,
    )
    def grade(self, name, new, old, listed, teams_):
        """Grades new uploads, and some that were graded before."""
        deadline, step = self.model.deadlines[name], next(self.step)
        some = [u for u in deadline.uploads if u.time and old >> u.number % 3 & 1]
        for who, day, clock, passes_ in new:
            number = len(deadline.uploads) + 1
            time = datetime.datetime.combine(
                deadline.due + datetime.timedelta(day),
                datetime.time.fromisoformat(clock).replace(second=number % 60),
                ZONE,
            )
            some.append(
                Upload(
                    number,
                    who if who in self.model.listed else "Ann Ames",
                    time.astimezone(datetime.timezone.utc),
                    passes_,
                    step,
                )
            )
            deadline.uploads.append(some[-1])
        options = self.for_deadline(name, teams_, True) if listed else ()
        if deadline.teams is None:
            deadline.teams = dict(self.main or {})
        self.run(
            f"1-{name}",
            self.term.download(
                [
                    (
                        u.number,
                        u.who,
                        PEOPLE[u.who],
                        u.time,
                        u.passes is not None and f"// {' '.join(u.passes)} {u.number}",
                    )
                    for u in some
                ]
            ),
            *options,
        )

    def graded(self, name):
        return (
            name
            if self.model.deadlines[name].teams is not None
            else next(
                name
                for name, each in self.model.deadlines.items()
                if each.teams is not None
            )
        )

    @stateful.rule(name=deadlines, who=people, passes_=passes)
    def by_hand(self, name, who, passes_):
        name, step = self.graded(name), next(self.step)
        who = who if who in self.model.listed else "Ann Ames"
        uploads_ = self.model.deadlines[name].uploads
        uploads_.append(Upload(len(uploads_) + 1, who, None, passes_ or [], step))
        self.run(
            f"1-{name}",
            os.path.dirname(
                self.term.write(
                    f"../{PEOPLE[who]}/app_wc.c",
                    f"// {' '.join(passes_ or [])} step {step}",
                )
            ),
        )

    @stateful.rule(name=deadlines, teams_=lists, export=st.booleans())
    def list_for_one_deadline(self, name, teams_, export):
        name = self.graded(name)
        self.run(
            *(("export", f"1-{name}", "junit") if export else ("report", f"1-{name}")),
            *self.for_deadline(name, teams_, not export),
        )

    @stateful.rule(name=deadlines, other=deadlines, lines=decisions)
    def decide(self, name, other, lines):
        name = self.graded(name)
        deadline = self.model.deadlines[name]
        for kind, who, value, form in lines:
            who = who if who in self.model.listed else "Ann Ames"
            own = [u for u in deadline.uploads if u.who == who and u.time]
            if kind == "attempt" and not own or kind == "style" and name != "a":
                continue
            deadline.lines.append(
                (
                    kind,
                    who,
                    own[value % len(own)]
                    if kind == "attempt"
                    else deadline.due + datetime.timedelta(value - 1)
                    if kind == "due"
                    else ["+5", "-8", "12", "0", "+0"][value]
                    if kind == "total"
                    else value,
                    [
                        who,
                        PEOPLE[who],
                        f"submission_{own[0].number}" if own else who.upper(),
                    ][form],
                )
            )
        self.write_decisions(name)
        self.run("report", f"1-{self.graded(other)}")

    def write_decisions(self, name):
        files = {
            "late": "rule,value,student\n",
            "overrides": "student,test,points,reason,by,date\n",
            "manual": "student,comment" + ",style" * (name == "a") + "\n",
        }
        for at, (kind, _, value, who) in enumerate(self.model.deadlines[name].lines):
            if kind in ("due", "days", "attempt"):
                files["late"] += (
                    f"{kind},"
                    + (
                        f"submission_{value.number}"
                        if kind == "attempt"
                        else str(value)
                    )
                    + f",{who}\n"
                )
            elif kind == "style":
                files["manual"] += f"{who},,{STYLE}\n"
            else:
                files["overrides"] += (
                    f"{who},{'one' * (kind == 'one')},"
                    + ("excused" if kind == "excuse" else str(value))
                    + f",reason {at},,\n"
                )
        for file, text in files.items():
            self.term.write(f"grades/lab1-{name}/{file}.csv", text)

    @stateful.rule(late=lates, name=deadlines, by=st.sampled_from([0, 2, -1]))
    def change_settings(self, late, name, by):
        self.model.late = late
        self.model.deadlines[name].due += datetime.timedelta(by)
        hypothesis.assume(
            len({each.due for each in self.model.deadlines.values()}) == 3
        )
        self.settle()
        self.run("term", "check")

    @stateful.rule(one=st.sampled_from([5, 10, 20]))
    def correct(self, one):
        self.model.points["one"], self.term.draft = one, edition(one)
        self.run("term", "correct", "1")

    @stateful.rule()
    def export(self):
        self.main = None
        self.run("term", "export", "canvas", *self.roster(None))
        for name in {name for name, _ in self.shown}:
            rows = {
                row["Student"]: [*row.values()][-1]
                for row in self.term.rows(f"grades/lab1-{name}/export/canvas.csv")[1:]
            }
            wanted = {
                who: got
                for (at, who), got in self.shown.items()
                if at == name
                and who in self.model.listed
                and got not in (None, "", "excused")
            }
            assert rows.keys() == wanted.keys()
            assert all(close(rows[who], wanted[who]) for who in rows)

    @stateful.rule(name=deadlines, teams_=teams, command=st.integers(0, 3))
    def make_a_mistake(self, name, teams_, command):
        name = self.graded(name)
        self.term.write(
            f"grades/lab1-{name}/late.csv", "rule,value,student\ndays,1,Eve Else\n"
        )
        download = self.term.download([(99, "Ann Ames", 901, "", "// one")])
        before = self.term.files()
        assert "Eve Else" in self.term.run(
            *[
                (f"1-{name}", download),
                ("report", f"1-{name}"),
                ("export", f"1-{name}", "junit"),
                ("term", "table"),
            ][command],
            *self.roster(teams_),
            refused=True,
        )
        assert self.term.files() == before
        self.write_decisions(name)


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
