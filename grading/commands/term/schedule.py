"""Derives a term's weeks from its deadlines.

Each topic of the course's plan belongs to some parts. The topics are spread over
the weeks before the week of the first deadline with one of those parts.
"""
import collections
import datetime

from grading.gradebook.settings.term_settings import WEEKS_MAX, Deadline, Term
from handout import assignments, labs, tree
from handout.manual.home import Due, Topic, Week

WEEK = datetime.timedelta(weeks=1)


def lecture(title: str, reading: str, page: str) -> Topic:
    return Topic(title, reading, tree.BACKGROUND + page)


# The plan of docs/teach/course.md. Every lab needs the first topic. Each topic of
# the syllabus belongs to a part of labs 1 to 4, so a term without electives has it.
FIRST = lecture("Sockets and RPC", "Birrell and Nelson 1984", "processes.md")
PLAN = [
    (
        "I II III",
        lecture(
            "MapReduce and GFS",
            "Dean and Ghemawat 2004; Ghemawat et al. 2003",
            "mapreduce.md",
        ),
    ),
    ("2a 5a", lecture("Clocks", "Lamport 1978", "clocks.md")),
    ("2a 3b R4 5a", lecture("Snapshots", "Chandy and Lamport 1985", "snapshots.md")),
    ("2a 3a R1", lecture("Failure detectors", "Burrows 2006", "failure.md")),
    ("2a 2b", lecture("Primary/backup", "Scales et al. 2010", "primary-backup.md")),
    ("2b 3b R2", lecture("Linearizability", "Herlihy and Wing 1990", "consistency.md")),
    ("3a R1", lecture("Paxos", "Lamport 2001", "consensus.md")),
    ("3a R1", lecture("Raft", "Ongaro and Ousterhout 2014", "raft.md")),
    ("3b R3", lecture("Replicated state machines", "Schneider 1990", "replication.md")),
    ("4a", lecture("Sharding", "Chang et al. 2006", "partitioning.md")),
    (
        "4b 5b",
        lecture(
            "Eventual and causal consistency", "DeCandia et al. 2007", "eventual.md"
        ),
    ),
    (
        "4b 5b",
        lecture(
            "Memcache at Facebook",
            "Nishtala et al. 2013",
            "eventual.md#case-study-memcache-at-facebook",
        ),
    ),
    (
        "4b T1",
        lecture("Transactions and locking", "Gray and Lamport 2006", "transactions.md"),
    ),
    (
        "T2",
        lecture(
            "Spanner at Google",
            "Corbett et al. 2012",
            "transactions.md#case-study-spanner-at-google",
        ),
    ),
    (
        "T2",
        lecture(
            "Other commit protocols",
            "Peng and Dabek 2010",
            "transactions.md#other-commit-protocols",
        ),
    ),
    (
        "T3 5c",
        lecture(
            "The FLP impossibility result",
            "Fischer et al. 1985",
            "consensus.md#the-flp-impossibility-result",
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
    return monday - len(topics) * WEEK


def topics_by_week(term: Term, start: datetime.date) -> dict[int, list[Topic]]:
    """The plan's topics use the weeks that the instructor has not filled."""
    by_week = collections.defaultdict(list)
    first = 1
    for monday, topics in needed_by(term).items():
        last = max(1, (monday - start) // WEEK)  # the week before the deadline
        free = [number for number in range(1, last + 1) if number not in term.weeks]
        empty = [number for number in free if number >= first]
        # If no week is empty, the topics share one with those of an earlier deadline.
        used = empty[: len(topics)] if empty else free[-1:]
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
