"""Tests the failure that a terminal shows, with seeded bugs.

What it calls outstanding or failing is compared with the frames that the
simulator's transport carried. The report is made from the nodes' own traces.
REPORT_BUGS sets how many bugs of each table are drawn, and SEED which ones.
"""
import contextlib
import os
import random
import re
import shlex
from pathlib import Path
from typing import NamedTuple

import pytest

from grading.commands.questions import catalog
from grading.staff.bugs import tables
from grading.staff.tests.builders import copy_tree, on_terminal, run
from grading.support import workbench

pytestmark = pytest.mark.slow
ROWS, COLUMNS = 27, 80
IN_FLIGHT_MS = 20  # a reply that is younger may not have reached its caller
LABS = {table: catalog.assignment_of(table) for table in catalog.table_names()}
# Whether a reply is a refusal, by its method and its numeric fields.
REFUSALS = {
    r"KeyValue\.": lambda reply: reply.get(1, 0) > 1,
    r"Replica\.|Mirror\.|Handoff\.|Raft.Confirm": lambda reply: not reply.get(1),
    r"Raft.(AppendEntries|.*Vote)": lambda reply: not reply.get(2),
    r"Paxos\.": lambda reply: reply.get(1) in (1, 3),
    r"Master.(Query|Join|Leave|Move)|Shards.Fetch": lambda reply: 1 in reply,
    r"Transactions\.|Groups\.": lambda reply: reply.get(1, 0) not in (0, 7),
    r"Store\.": lambda reply: 1 in reply,
}


# --- The simulator's record --------------------------------------------------


class Call(NamedTuple):
    caller: str
    server: str
    method: str  # without its service, in a report
    sent_ms: float


def varint(data, at):
    value = shift = 0
    while data[at] & 128:
        value, shift, at = value | (data[at] & 127) << shift, shift + 7, at + 1
    return value | data[at] << shift, at + 1


def fields_of(data):
    """The fields of a message, as far as its bytes go."""
    fields, at = {}, 0
    with contextlib.suppress(IndexError):
        while at < len(data):
            tag, at = varint(data, at)
            size = {1: 8, 5: 4}.get(tag & 7)
            if size is None:
                size, at = varint(data, at)
            fields[tag >> 3] = data[at : at + size] if tag & 7 else size
            at += size if tag & 7 else 0
    return fields


def is_refusal(method, reply):
    return any(re.match(m, method) and says(reply) for m, says in REFUSALS.items())


def read_record(notes):
    """Returns when each call was accepted by a reply, or None."""
    calls, accepted = {}, {}
    for time, server, what, text in re.findall(
        r"frame at (\d+) us, \S+>(\S+) (\w+): (\w+)", notes
    ):
        frame, ms = bytes.fromhex(text), int(time) / 1000
        end = 4 + int.from_bytes(frame[:4], "little")
        head = fields_of(frame[4:end])
        key = head.get(1), server
        if what != "reply":
            calls[key] = Call(head[2].decode(), server, head[3].decode(), ms)
            accepted[calls[key]] = None
        elif not is_refusal(calls[key].method, fields_of(frame[end:])):
            accepted[calls[key]] = ms
    return accepted


# --- The report --------------------------------------------------------------


def links_of(waits):
    """The calls that the report names, each with the time since which it fails."""
    for caller, servers, method, outcomes in re.findall(
        r"(\S+) asks ([^:]+): (\w+)\(.*\n((?: {6,}(?!meanwhile)\S.*\n)+)", waits
    ):
        times = re.findall(r"(?m)^ +(?:\S+: )?(?:\d+ [a-z ]+)?since (\d+) ms", outcomes)
        for server, since in zip(servers.split(), times, strict=True):
            yield Call(caller, server, method, int(since))


def check_link(link, record, story):
    failed_ms = float(re.search(r"([\d.]+) ms  FAILED", story)[1])
    replies = [
        accepted
        for call, accepted in record.items()
        if call[:2] == link[:2]
        and call.method.endswith("." + link.method)
        and link.sent_ms <= call.sent_ms <= failed_ms
    ]
    # A call into a partition does not reach the transport.
    cuts = [set(line.replace(",", "").split()) for line in story.splitlines()]
    is_cut = any({"cut", link.caller, link.server} <= words for words in cuts)
    is_unanswered = any(ms is None or ms > failed_ms for ms in replies)
    assert is_unanswered or is_cut, f"there is no such call: {link}"
    # The times are rounded down, so one call may be of the instant before.
    early = [ms for ms in replies if ms is not None and ms < failed_ms - IN_FLIGHT_MS]
    assert all(ms < link.sent_ms + 2 for ms in early), f"{link} was accepted: {early}"


def check_links(tree, screen, again):
    """Returns how many calls the report names as outstanding or failing."""
    page = re.search(r"page +(\S+)/page.html", screen)
    waits = tree / page[1] / "waits" if page else None
    if waits is None or not waits.exists():
        return 0
    links = list(links_of(waits.read_text()))
    assert len(links) == len(re.findall(r"since \d+ ms", waits.read_text()))
    story = (waits.parent / "log/harness").read_text()
    if not links or "violated" in screen:
        return 0
    notes = tree / "build/notes"
    words = [word for word in again[2:] if word != "SIM=1"]
    run("make", "show", *words, cwd=tree, SIM_NOTES_TO=str(notes))
    record = read_record(notes.read_text())
    for link in links:
        check_link(link, record, story)
    return len(links)


def rows_of_failure(screen):
    """Leaves out the nodes' logs, which `T=` shows in full above the report."""
    after = r"the other tests|not run|points|to do|next|\d+ passed"
    failure = re.search(rf"(?ms)^[^\n]*\. FAILED .*?(?=^({after})\b)", screen)[0]
    failure = re.sub(r"(?m)^\d+\.\d{3} .*\n", "", failure)
    return sum(1 + max(len(line) - 1, 0) // COLUMNS for line in failure.splitlines())


@pytest.fixture(scope="module")
def tree(tmp_path_factory):
    root = tmp_path_factory.mktemp("reports")
    copy_tree(root, r"\d")
    yield root
    workbench.remove(str(root))


@contextlib.contextmanager
def changed(tree, files):
    workbench.lay({path: text.encode() for path, text in files.items()}, tree)
    try:
        yield
    finally:
        workbench.lay({path: Path(path).read_bytes() for path in files}, tree)


def commands_of(screen):
    """The words of each `again`, which may go on after a backslash. The offer of
    valgrind after a crash is left out: it runs another build."""
    unfolded = screen.replace("\\\n", "")
    lines = re.findall(r"again +(make (?!valgrind).*)", unfolded)
    return [shlex.split(line) for line in lines]


def screen_of(tree, lab, text, *more):
    """The output without its line of progress, and the words of `again`."""
    words = ["make", "-s", "test", f"LAB={lab}", "SIM=1", f"T={text}", "SEED=1"]
    screen = on_terminal(tree, *words, *more, NO_COLOR="1", UNIT_COMMAND="make test")
    screen = re.sub(r"(?m)^.*\x1b\[K", "", screen.replace("\r\n", "\n"))
    commands = commands_of(screen)
    return screen, commands[-1] if commands else None


def bug_of(table, id_):
    return next(bug for bug in tables.read(table)[0] if bug.id == id_)


def simulated_test(bug):
    """The name of a simulated cluster test that the bug's entry lists, or None."""
    names = [text.partition(" sim: ")[2] for _, text in bug.wanted]
    return None if bug.simulation or bug.finding else next(filter(None, names), None)


def check_bug(tree, bug):
    """Returns how many links were compared; None if the bug's test passes."""
    # The tests of a lab share many first words, so several fail.
    text = "sim: " + " ".join(simulated_test(bug).split()[:2])
    with changed(tree, tables.plant(bug)):
        screen, again = screen_of(tree, LABS[bug.lab], text)
        if again is None:
            assert re.search(r"(?m)^[1-9]\d* passed, 0 failed", screen), screen
            return None
        # An early explanation may come before the last screen's.
        screen = screen[screen.rfind("\n", 0, screen.rindex(". FAILED")) + 1 :]
        assert commands_of(screen) == [again], screen
        repeated = run(*again, cwd=tree)
        assert repeated.returncode != 0 and ". FAILED" in repeated.stdout, again
        assert rows_of_failure(screen) <= ROWS, screen
        return check_links(tree, screen, again)


def test_only_a_reply_before_the_failure_refutes_a_report():
    link, story = Call("s1", "s2", "Forward", 90), "100.0 ms  FAILED"
    call = link._replace(method="Replica.Forward")
    check_link(link, {call: 102}, story)
    with pytest.raises(AssertionError, match="no such call"):
        check_link(link, {call: 98}, story)


def test_a_lasting_refusal_is_in_the_record(tree):
    assert check_bug(tree, bug_of("lab2", "P48")) > 0


@pytest.mark.long
@pytest.mark.parametrize("table", LABS)
def test_reports_of_seeded_bugs_are_true(tree, table):
    bugs = [bug for bug in tables.read(table)[0] if simulated_test(bug)]
    random.Random(int(os.environ.get("SEED") or 1)).shuffle(bugs)
    count = int(os.environ.get("REPORT_BUGS") or 2)
    results = {bug.id: check_bug(tree, bug) for bug in bugs[:count]}
    print("links compared:", table, results)
    assert any(links is not None for links in results.values())


@pytest.mark.long
def test_a_clerk_that_gives_up_is_not_called_late(tree):
    path = "lab3-paxos/clerk.c"
    once = Path(path).read_text().replace("while (caller_has", "while (0 && caller_has")
    with changed(tree, {path: once}):
        screen, _ = screen_of(tree, "3", "kv sim: a retry at another server runs once")
    assert re.search(r"its clerk gave up after \d+ of its", " ".join(screen.split()))
    assert "in time" not in screen


def test_a_long_value_is_marked_as_abridged(tree):
    path = "lab2-pbservice/tests/pb_cluster_test.c"
    expects = 'kv_expect(c, "c1", "a", "1");'
    wrong = expects.replace('"1"', f'"{"x" * 100}"')
    with changed(tree, {path: Path(path).read_text().replace(expects, wrong)}):
        screen, _ = screen_of(tree, "2", "lab2 sim: only the primary answers")
    assert "x...' (100 bytes), and is '1'" in " ".join(screen.split())


def test_an_append_that_ran_twice_is_called_that(tree):
    with changed(tree, tables.plant(bug_of("lab2", "P45"))):
        screen, _ = screen_of(tree, "2", "lab2 sim: late requests do not run")
    assert "ran twice" in screen
    assert re.search(r"c\d to s\d: Append\(", screen)


@pytest.mark.long
def test_a_missing_answer_names_the_line_that_hangs(tree):
    path = "lab4-shardkv/transactions/commit.c"
    hangs = '#include "common/runtime/clock.h"\n' + re.sub(
        r"(?m)^Txn__Answer \*commit_decide\([^{]*\{",
        r"\g<0> clock_sleep_ms(3600000);",
        Path(path).read_text(),
    )
    line = hangs[: hangs.index("3600000")].count("\n") + 1
    with changed(tree, {path: hangs}):
        screen, _ = screen_of(tree, "4-transactions", "sim: transfers keep the sum")
    assert f"{path}:{line} " in screen
    assert "\n  rule " not in screen
    waits = next(tree.glob("build/failed/*/transfers-keep-the-sum/log/waits"))
    assert f"{path}:{line} " in waits.read_text().splitlines()[1]


@pytest.mark.long
def test_the_innermost_waiting_thread_is_on_the_screen(tree):
    with changed(tree, tables.plant(bug_of("transactions", "X85"))):
        screen, _ = screen_of(tree, "4-transactions", "sim: phase one: another server")
    assert "transactions/commit.c:" in screen
    assert re.search(r"a1 to [bc]1.*: Prepare", screen)


@pytest.mark.long
def test_a_slow_answer_names_the_holder_of_the_lock(tree):
    with changed(tree, tables.plant(bug_of("lab1", "M91"))):
        screen, _ = screen_of(tree, "1", "sim: idle workers ask seldom")
    assert "RequestTask holds a mutex while it waits" in " ".join(screen.split())
    assert "the mutex was locked at lab1-mapreduce/master.c:" in screen


@pytest.mark.long
def test_a_rule_is_that_of_the_call_and_not_of_a_full_table(tree):
    """A late success leaves another worker's attempt live."""
    path = "lab1-mapreduce/job.c"
    call = "note_done(j, p, task);"
    mistake = f"if (is_live) {call} else task->done = true, p->done++;"
    with changed(tree, {path: Path(path).read_text().replace(call, mistake)}):
        screen, _ = screen_of(tree, "1", "lab1 job: the worker that was silent", "SIM=")
    assert "rule   A success counts from any worker" in screen


@pytest.mark.long
def test_a_search_names_the_unlock_at_which_it_stalls_a_thread(tree):
    with changed(tree, tables.plant(bug_of("lab2", "P50"))):
        screen, _ = screen_of(tree, "2", "search sim: a new backup takes over")
    assert re.search(r"hint +lab2-pbservice/transfer.c:\d+ \(handle_transfer\)", screen)
