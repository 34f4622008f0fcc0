"""Computes the answers to exercises again, from the data that the pages show.

LAB_BIN names a directory with `linear`; otherwise the test builds it.
"""
import collections
import itertools
import json
import math
import random
import re
import statistics
import subprocess
from collections.abc import Callable, Iterator, Sequence
from decimal import Decimal
from typing import NamedTuple

import pytest

from grading.staff.bugs import tables
from grading.staff.tests import exercises
from grading.staff.tests.exercises import answer, blocks, exercise, linear, rows

ALL = {
    f"{page} {number}": text
    for page in exercises.PAGES
    for number, text in exercises.answers(page)
}


def answers_with(words: str) -> list[str]:
    return [name for name, text in ALL.items() if words in text]


def yes_or_no(truth: bool) -> str:
    return "yes" if truth else "no"


# --- histories ---------------------------------------------------------------

BAR = re.compile(r"\|-+(Put|Get|Append)\((\w+)[,)]=?(\w+)\)?(-+\||\.\.\.)")


class Operation(NamedTuple):
    client: str
    kind: str
    key: str
    value: str
    call: int  # the column where its bar begins
    reply: int | None  # where it ends; None: it has no answer


def history_of(drawing: str) -> list[Operation]:
    history = []
    for line in drawing.splitlines():
        for bar in BAR.finditer(line):
            client = line.split("|")[0].split()[-1]
            reply = None if bar[4] == "..." else bar.end()
            kind = bar[1].lower()
            history.append(Operation(client, kind, bar[2], bar[3], bar.start(), reply))
    assert len(history) == len(re.findall(r"(Put|Get|Append)\(", drawing))
    return history


def initial_value(history: list[Operation]) -> str:
    """Keys are 0 at first, but those of Appends are empty."""
    return "" if any(op.kind == "append" for op in history) else "0"


def is_linearizable(history: list[Operation], scratch: str) -> bool:
    path = f"{scratch}/history"
    with open(path, "w", encoding="utf-8") as file:
        for op in history:
            line = dict(zip(("c", "op", "k", "v", "t0", "t1"), op))
            line["r"] = "maybe" if op.reply is None else "ok"
            print(json.dumps(line), file=file)
    command = [linear(), "check", "--init", initial_value(history) or "nil", path]
    run = subprocess.run(command, capture_output=True, text=True, check=False)
    assert run.returncode in (0, 1), run.stderr
    return run.returncode == 0


def is_legal(order: Sequence[Operation], initial: str) -> bool:
    values: dict[str, str] = collections.defaultdict(lambda: initial)
    for op in order:
        if op.kind == "put":
            values[op.key] = op.value
        elif op.kind == "append":
            values[op.key] += op.value
        elif values[op.key] != op.value:
            return False
    return True


def is_sequential(history: list[Operation]) -> bool:
    """An unanswered operation is its client's last, so it may go to the end of
    the order, where it is as good as omitted."""
    return any(
        is_legal(order, initial_value(history))
        and all(
            first.client != second.client or first.call < second.call
            for first, second in itertools.combinations(order, 2)
        )
        for order in itertools.permutations(history)
    )


def verdicts(drawing: str, scratch: str) -> list[str]:
    """Whether the history is linearizable, and whether it is sequential."""
    history = history_of(drawing)
    return [
        yes_or_no(is_linearizable(history, scratch)),
        yes_or_no(is_sequential(history)),
    ]


@pytest.mark.slow
def test_the_five_histories_have_the_stated_verdicts(scratch: str) -> None:
    drawings = filter(BAR.search, blocks(exercise("consistency", 1)))
    assert [row[:3] for row in rows(answer("consistency", 1))] == [
        [drawing.split()[0], *verdicts(drawing, scratch)] for drawing in drawings
    ]


@pytest.mark.slow
@pytest.mark.parametrize("name", answers_with("-Get("))
def test_a_drawn_history_has_its_verdicts(name: str, scratch: str) -> None:
    for drawing in filter(BAR.search, blocks(ALL[name])):
        [expected] = re.findall(r"linearizable: (\w+), sequential: (\w+)", drawing)
        assert verdicts(drawing, scratch) == list(expected), drawing


# --- Paxos -------------------------------------------------------------------


class Proposal(NamedTuple):
    ballot: int
    value: str


NOTHING = Proposal(0, "")


def highest(promises: Sequence[Proposal]) -> str:
    return max(promises).value


def most_frequent(promises: Sequence[Proposal]) -> str:
    return statistics.mode([p.value for p in promises if p != NOTHING] or [""])


class Acceptors:
    """Replays a run, and asserts that each of its steps keeps the rules."""

    def __init__(self, count: int, rule: Callable[[list[Proposal]], str]) -> None:
        self.quorum = count // 2 + 1
        self.rule = rule
        self.promised: dict[str, int] = {}
        self.accepted: dict[str, Proposal] = {}
        self.required: dict[int, str] = {}  # by ballot; "": any value
        self.chosen: list[str] = []

    def prepare(self, names: list[str], ballot: int) -> None:
        assert len(names) >= self.quorum
        assert all(self.promised.get(name, 0) < ballot for name in names)
        self.promised.update(dict.fromkeys(names, ballot))
        promises = [self.accepted.get(name, NOTHING) for name in names]
        self.required[ballot] = self.rule(promises)

    def accept(self, names: list[str], proposal: Proposal) -> None:
        assert self.required[proposal.ballot] in ("", proposal.value)
        assert all(self.promised.get(name, 0) <= proposal.ballot for name in names)
        self.promised.update(dict.fromkeys(names, proposal.ballot))
        self.accepted.update(dict.fromkeys(names, proposal))
        if len(names) >= self.quorum and proposal.value not in self.chosen:
            self.chosen.append(proposal.value)

    def play(self, step: str) -> None:
        words = step.replace(",", "").split()
        if words[1:] == ["restarts"]:
            del self.promised[words[0]], self.accepted[words[0]]
            return
        _, _, *names, method, argument = words
        if method == "prepare":
            self.prepare(names, int(argument))
        else:
            ballot, value = argument.split(":")
            self.accept(names, Proposal(int(ballot), value))


@pytest.mark.parametrize(
    "number, count, rule", [(3, 5, most_frequent), (7, 3, highest), (10, 5, highest)]
)
def test_a_run_of_paxos_chooses_its_values(
    number: int, count: int, rule: Callable[[list[Proposal]], str]
) -> None:
    *steps, result = blocks(answer("consensus", number))[0].splitlines()
    acceptors = Acceptors(count, rule)
    for step in steps:
        acceptors.play(step)
    assert result.strip() == f"chosen: {', '.join(acceptors.chosen)}"


class Votes(NamedTuple):
    last: tuple[Proposal, ...]  # what each of five acceptors accepted last
    is_chosen: bool  # a quorum has accepted some proposal


def after_ballot(votes: Votes, ballot: int) -> Iterator[Votes]:
    """All that one more ballot can lead to. Ballots may be played in order,
    since each acceptor takes part in them in order."""
    required = set(map(highest, itertools.combinations(votes.last, 3)))
    for value in {"x", "y"} if "" in required else required:
        for reached in itertools.product((False, True), repeat=5):
            last = tuple(
                Proposal(ballot, value) if is_reached else old
                for is_reached, old in zip(reached, votes.last)
            )
            yield Votes(last, votes.is_chosen or sum(reached) >= 3)


def test_four_promises_rule_out_a_chosen_value() -> None:
    shown = re.findall(r"nothing|\d:\w", exercise("consensus", 2))
    promises = tuple(
        NOTHING if word == "nothing" else Proposal(int(word[0]), word[2])
        for word in shown
    )
    states = {Votes((NOTHING,) * 5, False)}
    for ballot in range(1, 5):
        states = {new for old in states for new in after_ballot(old, ballot)}
    assert {s.is_chosen for s in states if s.last[:4] == promises} == {False}
    assert "Neither y nor x has been chosen" in answer("consensus", 2)


# --- clocks ------------------------------------------------------------------


def test_the_lamport_numbers_and_vectors_are_right() -> None:
    text = answer("clocks", 1)
    nodes = ["c1", "s1", "s2"]
    clocks = {node: (0, [0, 0, 0]) for node in nodes}
    messages: dict[str, tuple[int, list[int]]] = {}  # those under way
    events = {}
    for event, node, what, *shown in rows(text):
        verb, message = what.split(maxsplit=1)
        lamport, vector = clocks[node]
        if verb == "receives":
            sent_lamport, sent_vector = messages.pop(message)
            lamport = max(lamport, sent_lamport)
            vector = [max(counts) for counts in zip(vector, sent_vector)]
        vector = [count + (name == node) for name, count in zip(nodes, vector)]
        clocks[node] = events[event] = lamport + 1, vector
        if verb == "sends":
            messages[message] = clocks[node]
        assert shown == [str(lamport + 1), " ".join(map(str, vector))]
    [pair] = re.findall(r"Events (\d+) and (\d+) are concurrent", text)
    (first, first_vector), (second, second_vector) = (events[name] for name in pair)
    differences = [a - b for a, b in zip(first_vector, second_vector)]
    assert first < second and min(differences) < 0 < max(differences)


def test_cristians_intervals_are_right() -> None:
    text = exercise("clocks", 3)
    times = [Decimal(time) for time in re.findall(r"\d+\.\d{3}", text)]
    delay = Decimal(re.findall(r"(\d+)\sms", text)[0]) / 1000
    exchanges = list(zip(times[0::3], times[1::3], times[2::3]))
    least = [server - answered + delay for _, server, answered in exchanges]
    most = [server - asked - delay for asked, server, _ in exchanges]
    assert [
        (Decimal(low), Decimal(high)) for _, low, high in rows(answer("clocks", 3))
    ] == [*zip(least, most), (max(least), min(most))]


# --- elections, snapshots and serial orders ----------------------------------


def test_the_stated_candidates_can_win_the_election() -> None:
    table = rows(answer("raft", 2))
    ends = {name: (log.split()[-1], len(log.split())) for name, log, _, _ in table}
    for name, _, shown_voters, can_win in table:
        voters = [voter for voter in ends if ends[voter] <= ends[name]]
        assert shown_voters.split() == voters
        assert can_win == yes_or_no(len(voters) > len(ends) / 2)


def test_the_second_snapshot_has_the_stated_amounts() -> None:
    start, marker, _ = map(int, re.findall(r"\d+", exercise("snapshots", 1)))
    records_at = {"B": start, "A": marker}
    recorded = {"A": 100, "B": 100, "A to B": 0, "B to A": 0}
    _, [_, *transfers] = exercises.tables(exercises.background("snapshots"))
    for dollars, sender, receiver, sent, received in transfers:
        if int(sent) < records_at[sender]:
            amount = int(dollars.removeprefix("$"))
            has_arrived = int(received) < records_at[receiver]
            recorded[sender] -= amount
            recorded[receiver if has_arrived else f"{sender} to {receiver}"] += amount
    assert rows(answer("snapshots", 1)) == [
        [place, f"${amount}"] for place, amount in recorded.items()
    ]


def is_serializable(steps: list[list[str]], keys: Sequence[str]) -> bool:
    """Whether some order of the transactions keeps all conflicts on these keys."""
    conflicts = [
        (first, second)
        for (first, verb, key), (second, other_verb, other_key) in (
            itertools.combinations(steps, 2)
        )
        if key == other_key and key in keys and "writes" in (verb, other_verb)
    ]
    return any(
        all(order.index(first) <= order.index(second) for first, second in conflicts)
        for order in itertools.permutations({name for name, _, _ in steps})
    )


def test_only_all_three_keys_show_the_cycle() -> None:
    run = blocks(answer("transactions", 1))[0]
    steps = [line.split() for line in run.splitlines()]
    assert not is_serializable(steps, "xyz")
    assert all(is_serializable(steps, two) for two in itertools.combinations("xyz", 2))


# --- shards ------------------------------------------------------------------


def test_the_numbers_of_shard_moves_are_right() -> None:
    text = answer("partitioning", 1)
    [[head, balancer, modulo]] = exercises.tables(text)
    sizes = [int(size) for size in head[1:-1]]
    fewest = [10 // size for size in sizes]
    remapped = [sum(s % n != s % (n - 1) for s in range(10)) for n in sizes]
    for row, moves in (balancer, fewest), (modulo, remapped):
        assert [int(cell) for cell in row[1:]] == [*moves, sum(moves)]
    most = sum(math.ceil(10 / size) for size in sizes)
    assert f"between {sum(fewest)} and {most} moves" in text


def largest_share(points: int, chance: random.Random) -> float:
    ring = sorted((chance.random(), group) for group in list(range(3)) * points)
    shares = [0.0] * 3
    for (before, _), (place, group) in itertools.pairwise([ring[-1], *ring]):
        shares[group] += (place - before) % 1
    return max(shares)


def test_the_highest_speedups_are_right() -> None:
    most = {groups: math.ceil(10 / groups) for groups in (2, 3, 4)}
    assert rows(answer("partitioning", 10)) == [
        [str(groups), str(shards), f"{10 / shards:.2f}"]
        for groups, shards in most.items()
    ]


def test_the_largest_shares_of_a_ring_are_right() -> None:
    chance = random.Random(1)
    for points, percent in rows(answer("partitioning", 2)):
        trials = 30000 // int(points)
        mean = statistics.fmean(
            largest_share(int(points), chance) for _ in range(trials)
        )
        assert 100 * mean == pytest.approx(int(percent), abs=0.7)


# --- tests that fail ---------------------------------------------------------


@pytest.mark.parametrize("name", answers_with("| bug | test |"))
def test_a_named_test_is_one_that_the_bug_fails(name: str) -> None:
    table = rows(ALL[name])
    lab = table[0][0].split()[0]
    bugs = {f"{lab} {bug.id}": bug for bug in tables.read(lab)[0]}
    for bug, test, *_ in table:
        assert test.strip("`") in [wanted for _, wanted in bugs[bug].wanted], bug
