"""Compares the page of a simulated run with what the simulator did.

The page is drawn from the nodes' traces and log/.faults. The other side comes
from the frames that the transport carried, the faults in run.trace, the deaths
that the scheduler saw, and the text of log/harness. PAGE_SEEDS sets how many
seeds each test gets.
"""
import json
import os
import re
from collections import Counter
from pathlib import Path

import pytest

from grading.staff.tests.builders import changes_of, show

pytestmark = pytest.mark.slow
RUNS = [
    ("0", "lab0 sim: lost messages are retried"),
    ("1", "lab1 sim: lost and late reports are harmless"),
    ("2", "lab2 load sim: anything happens"),
    ("3", "lab3 kv sim: two of five servers crash"),
    ("3-raft", "lab3 raft sim: the leader crashes"),
    ("4", "a shard moves between Appends"),
    ("4", "lab4 txn sim: a retry gets the decision after a crash"),
    ("5", "lab5 sim: power fails during Puts"),
]
ROW = 32


def fields_of(header):
    """A frame's header, by field numbers; numbers below 2^32 are skipped."""
    found, at = {}, 0
    while at < len(header):
        number, kind = divmod(header[at], 8)
        at += 1
        size = 8 if kind == 1 else header[at] if kind == 2 else 0
        while kind != 1 and header[at] & 128:
            at += 1
        at += kind != 1
        found[number] = header[at : at + size]
        at += size
    return found


def carried(notes):
    """Requests as (caller, method, bytes), replies by their bytes."""
    requests, replies = Counter(), Counter()
    for size, text in re.findall(r"message of (\d+) .* header (\w*)", notes):
        header = fields_of(bytes.fromhex(text))
        size = int(size) - 4 - len(text) // 2
        if 5 in header:  # the harness's calls have no clock
            requests[header[2].decode(), header[3].decode(), size] += 1
        elif 3 in header and 2 not in header:
            replies[size] += 1
    return requests, replies


class Page:
    def __init__(self, path):
        text = path.read_text()
        data, more = (
            json.loads(re.search(f"(?s)id={name}>(.*?)</script>", text)[1])
            for name in ("data", "more")
        )
        self.events = {e["i"]: e for e in data["events"] + more}
        for e in self.events.values():
            e["node"] = data["nodes"][e["node"]] if "node" in e else None
        view = text.split('"view v2"')[1].split("</section>")[0]
        self.is_cut_short = "are left out" in view
        self.y = {
            int(i): int(y) + ROW // 2
            for items, y in re.findall(
                r'data-items="([\d ]+)"><rect class=bg x=1 y=(\d+)', view
            )
            for i in items.split()
        }
        lanes = {int(x): name for x, name in re.findall(r'left:(\d+)px">([^<]*)', view)}
        self.bands = [
            (kind, lanes[int(x) + int(width) // 2], int(y), int(y) + int(tall))
            for kind, x, y, width, tall in re.findall(
                r'band (\w+)" x=(\d+) y=(\d+) width=(\d+) height=(\d+)', view
            )
        ]

    def of_kind(self, *kinds):
        return [e for e in self.events.values() if e.get("kind") in kinds]

    def caller(self, e):
        return self.events[e["call"]]["node"]

    def marked(self, kind, item):
        return {
            node
            for k, node, top, bottom in self.bands
            if k == kind and top < self.y[item] < bottom
        }


def check_messages(page, notes):
    requests, replies = carried(notes)
    sent, arrived = (
        Counter((page.caller(e), e["method"], e["bytes"]) for e in page.of_kind(kind))
        for kind in ("send", "receive")
    )
    assert arrived and not arrived - requests and not requests - sent
    given, taken = (
        Counter(e["bytes"] for e in page.of_kind(kind)) for kind in ("reply", "answer")
    )
    assert taken and not taken - replies and not replies - given
    for e in page.of_kind("send", "reply"):
        sizes = [int(n) for n in re.findall(r"(\d+) bytes\)", e["text"])]
        assert (
            e["bytes"] <= 512
            or e["text"].endswith("...")
            or sizes[-1] == e["bytes"] >= max(sizes)
        )


def cuts_by_item(page, harness):
    """For each item, the links that are cut, as (caller, server)."""
    steps = [line.split(" ms  ", 1)[1] for line in harness.splitlines()]
    shown = [e["title"] for _, e in sorted(page.events.items()) if e["node"] is None]
    assert shown in (steps, [*steps, "the nodes stop"])
    active, cuts = [], {}
    for i, e in sorted(page.events.items()):
        word, _, rest = e["title"].partition(" ")
        rest = rest.partition(" (")[0]
        rest = re.sub("all links among (.*)", r"\1 <-> \1", rest)
        rest = re.sub("links between (.*) and ", r"\1 <-> ", rest)
        rest = re.sub("links from (.*) to ", r"\1 -> ", rest)
        if e["node"] is None and word == "cut":
            active.append(rest)
        elif e["node"] is None and word == "heal":
            active.remove(rest) if rest else active.clear()
        cuts[i] = {
            link
            for left, both, right in re.findall("(.*) (<?)->(.*)", "\n".join(active))
            for a in left.split()
            for b in right.split()
            for link in [(a, b), (b, a)][: 1 + len(both)]
            if a != b
        }
    return cuts


def check_losses(page, cuts, trace):
    done = Counter(
        re.findall(r"(?m)^(lose-request|lose-reply|late) (\S+)>([^:]+):(\S+) #", trace)
    )
    shown, unexplained = Counter(), Counter()
    faults = dict(lost_request="lose-request", lost_reply="lose-reply", late="late")
    for e in page.of_kind(*faults):
        key = faults[e["kind"]], page.caller(e), e["to"], e["method"]
        shown[key] += 1
        # Within one instant, the page puts the harness's steps first.
        first, time = e["call"], page.events[e["call"]]["time"]
        while first and page.events[first]["time"] == time:
            first -= 1
        unexplained[key] += not any(
            key[1:3] in cuts[i] for i in range(first, e["i"] + 1)
        )
    # A handler may give no reply, which then cannot be lost.
    assert {key[0] for key in done - shown} <= {"lose-reply"}
    assert not unexplained - done


def check_bands(page, cuts, changes):
    lanes = {e["node"] for e in page.events.values()}
    for i, links in cuts.items():
        marked = page.marked("cut", i)
        if page.events[i]["node"] is None:
            assert all({a, b} & marked for a, b in links if {a, b} <= lanes)
            assert marked <= {node for link in links for node in link}
    for e in page.of_kind("send", "receive", "reply", "answer", "log"):
        assert e["node"] not in page.marked("dead", e["i"])
    end = max(page.events)
    died = {
        (node, i)
        for i, node, _, field, values in changes
        if field == "" and values[0]["text"] == "dead"
    }
    for node, i in died:  # a state belongs to the first item of its instant
        assert any(
            node in page.marked("dead", k) for k in range(i, min(i + 100, end + 1))
        )


@pytest.mark.parametrize("seed", range(int(os.environ.get("PAGE_SEEDS", 1))))
@pytest.mark.parametrize("lab, test", RUNS)
def test_a_page_shows_what_the_simulator_did(lab, test, seed, out):
    path = show(lab, test, f"SEED={seed + 1}", f"SIM_NOTES_TO={out}")
    page = Page(path)
    starts = {e["node"] for e in page.of_kind("start")}
    if (
        page.is_cut_short
        or {e["node"] for e in page.events.values()} - {None} != starts
    ):
        assert seed > 0
        pytest.skip("the run is too long for a trace or a page")
    times = [e["us"] for _, e in sorted(page.events.items())]
    assert times == sorted(times)
    cuts = cuts_by_item(page, (path.parent / "log/harness").read_text())
    check_messages(page, Path(out).read_text())
    check_losses(page, cuts, (path.parent / "run.trace").read_text())
    check_bands(page, cuts, changes_of(path))
