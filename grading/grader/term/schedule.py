"""Derives a term's weeks from its deadlines.

Each topic of the course's plan prepares for some parts. The topics are spread
over the weeks that lead up to the first deadline with one of those parts.
"""
import collections
import datetime

from grading.grader.formats.term_settings import WEEKS_MAX, Deadline, Term
from handout import assignments, labs, tree
from handout.manual.home import Due, Topic, Week

WEEK = datetime.timedelta(weeks=1)


def lecture(title: str, reading: str, page: str) -> Topic:
    return Topic(title, reading, tree.BACKGROUND + page)


# The plan of docs/teach/course.md. Every lab needs the first topic.
FIRST = lecture("RPC", "Birrell and Nelson 1984", "processes.md")
PLAN = [
    ("I II", lecture("MapReduce", "Dean and Ghemawat 2004", "mapreduce.md")),
    ("III", lecture("File systems", "GFS", "mapreduce.md#two-papers")),
    ("2a 5a", lecture("Failures, time", "Lamport 1978", "failure.md")),
    ("2b 3b R2", lecture("Linearizability", "Herlihy and Wing 1990", "consistency.md")),
    ("3a R1", lecture("Consensus", "Paxos Made Simple", "consensus.md")),
    ("3a R1", lecture("Raft", "Ongaro and Ousterhout 2014", "raft.md")),
    (
        "3b R3",
        lecture(
            "State machines, snapshots",
            "Schneider 1990; Chandy and Lamport 1985",
            "replication.md",
        ),
    ),
    ("4a", lecture("Partitioning", "Bigtable", "partitioning.md")),
    ("4b 5b", lecture("Weak consistency", "Dynamo", "partitioning.md#four-systems")),
    (
        "4b 5b",
        lecture(
            "Caches",
            "Scaling Memcache at Facebook",
            "consistency.md#a-counter-example-that-works",
        ),
    ),
    ("T1", lecture("Transactions", "Spanner", "transactions.md")),
    (
        "T2",
        lecture(
            "Other commit protocols", "Sinfonia; Calvin", "transactions.md#four-systems"
        ),
    ),
    (
        "T3 5c",
        lecture(
            "Impossibility",
            "Fischer, Lynch and Paterson 1985",
            "consensus.md#why-it-cannot-work",
        ),
    ),
]


def monday_of(date: datetime.date) -> datetime.date:
    return date - datetime.timedelta(days=date.weekday())


def parts_due(deadline: Deadline) -> set[str]:
    parts = deadline.parts
    if not parts and deadline.lab.name in assignments.NAMES:
        number, form = assignments.NAMES[deadline.lab.name]
        lab = labs.LABS[int(number)]
        parts = [part.name for part in lab.logs.get(form, lab).parts]
    return {part for part in parts if f"part {part}" not in deadline.lab.drop}


def needed_by(term: Term) -> dict[datetime.date, list[Topic]]:
    """Maps weeks, the earliest first, to the new topics that their deadlines need."""
    first_need: dict[Topic, datetime.date] = {}
    for deadline in term.deadlines:
        due = parts_due(deadline)
        topics = [topic for parts, topic in PLAN if due.intersection(parts.split())]
        for topic in FIRST, *topics:
            first_need.setdefault(topic, monday_of(deadline.due.date()))
    needed = collections.defaultdict(list)
    for topic, monday in first_need.items():
        needed[monday].append(topic)
    return needed


def first_monday(term: Term) -> datetime.date:
    """By default, each topic of the first deadline gets a week."""
    if term.start:
        return monday_of(term.start)
    monday, topics = min(needed_by(term).items())
    return monday - (len(topics) - 1) * WEEK


def topics_by_week(term: Term, start: datetime.date) -> dict[int, list[Topic]]:
    """The plan's topics use the weeks that the instructor has not filled."""
    by_week = collections.defaultdict(list)
    first = 1
    for monday, topics in needed_by(term).items():
        last = (monday - start) // WEEK + 1
        free = [number for number in range(first, last + 1) if number not in term.weeks]
        used = free[: len(topics)]
        for position, topic in enumerate(topics if used else []):
            by_week[used[position * len(used) // len(topics)]].append(topic)
        first = last + 1
    for number, own in term.weeks.items():
        by_week[number] = [Topic(own.topic, own.reading)]
    return by_week


def weeks(term: Term, pages: dict[str, str]) -> list[Week]:
    """pages: the path of each published lab's assignment, by the lab's name."""
    if not term.deadlines and not term.weeks:
        return []
    start = first_monday(term)
    topics = topics_by_week(term, start)
    due = collections.defaultdict(list)
    for deadline in term.deadlines:
        number = (deadline.due.date() - start) // WEEK + 1
        page = pages.get(deadline.lab.name, "")
        due[number].append(Due(f"Lab {deadline.name}", deadline.due, page))
    numbers = {*topics, *due}
    numbers.update(range(1, min(max(numbers), WEEKS_MAX)))
    return [
        Week(number, start + (number - 1) * WEEK, topics.get(number, []), due[number])
        for number in sorted(numbers)
    ]
