"""Turns the events of a run into the few rows that a printed diagram has."""
import collections
import dataclasses
import itertools
import re

from grading.grader.questions.catalog import Question, Row
from grading.staff.questions.bench import Event
from grading.staff.questions.faults import method_of

ROWS_MAX = 20
CONTEXT = 4  # rows before the first fault
SLOW_MS = 5  # a message that takes longer arrives in a row of its own
TEXT_MAX = 150
FOLDED_FROM = 3  # equal rows
# Steps that only set the stage, or that the rows of their effects say better.
BACKSTAGE = re.compile(
    r"start (?!w\d|s\d: pbd)|flags|inject|from here on|no more faults|disarm|"
    r"FAILED|the wall clock|the masters have|\d+ operations|"
    r"\w+: (join|leave|query|move)"
)
TOKEN = re.compile(r'"(?:\\.|[^"\\])*"|[][{},]')
SCRATCH = re.compile(r"/[\w/.-]*/lab-\w+/")  # differs in each run


@dataclasses.dataclass
class Call:
    """The events of one call, by kind, with their places in the run."""

    events: dict[str, Event] = dataclasses.field(default_factory=dict)
    places: dict[str, int] = dataclasses.field(default_factory=dict)

    @property
    def is_faulty(self) -> bool:
        return any(event["fault"] for event in self.events.values())

    def matches(self, wanted: str) -> bool:
        """wanted: "METHOD", or "METHOD TEXT" if a message must contain the text."""
        method, _, text = wanted.partition(" ")
        if not self.events["send"]["method"].endswith(method):
            return False
        return any(text in event["text"] for event in self.events.values())


def ms_of(event: Event) -> float:
    return round(float(event["time_ns"]) / 1e6, 1)


def without_field(text: str, name: str) -> str:
    """Removes each `name: VALUE` from a printed message. The name may include the
    colon and the value."""
    start = name if ": " in name else f"{name}: "
    while field := re.search(rf"\b{re.escape(start)}", text):  # ends: it gets shorter
        depth, end = 0, len(text)
        for token in TOKEN.finditer(text, field.end()):
            depth += (token[0] in "{[") - (token[0] in "}]")
            if depth < 0 or (depth == 0 and token[0] == ","):
                end = token.start()
                break
        text = text[: field.start()] + text[end:].removeprefix(", ")
    return text.replace(", }", "}").removesuffix(", ")


def fields_of(event: Event, hide: list[str]) -> str:
    """Returns a message without its outer braces and the hidden fields."""
    text = SCRATCH.sub("", event["text"].removeprefix("the reply "))
    for name in hide:
        text = without_field(text, name)
    text = text.removeprefix("{").removesuffix("}")
    return text if len(text) <= TEXT_MAX else text[: TEXT_MAX - 1] + "…"


def calls_in(events: list[Event]) -> list[Call]:
    latest: dict[tuple[str, str, int], Call] = {}
    calls = []
    for place, event in enumerate(events):
        if "call" not in event:
            continue
        key = event["source"], event["target"], event["call"]
        if event["kind"] == "send":
            calls.append(Call())
            latest[key] = calls[-1]
        if key in latest:
            latest[key].events.setdefault(event["kind"], event)
            latest[key].places.setdefault(event["kind"], place)
    return calls


def rows_of_call(call: Call, hide: list[str]) -> dict[int, Row]:
    """Returns the request, its arrival if that is late, and the reply, each by its
    place in the run."""
    send, events = call.events["send"], call.events
    name = method_of(send)
    base = Row(ms_of(send), "request", send["source"], send["target"])
    arrival = events.get("receive")
    reply = events.get("reply") or events.get("lost_reply")
    is_slow = arrival is not None and ms_of(arrival) - base.ms > SLOW_MS
    rows = {
        call.places["send"]: base._replace(
            kind="departure" if is_slow else "request",
            text=f"{name} {fields_of(send, hide)}".rstrip(),
            lost="" if arrival else "request",
            fault=call.is_faulty and "lost_reply" not in events,
        )
    }
    if arrival and is_slow:
        rows[call.places["receive"]] = base._replace(
            ms=ms_of(arrival), kind="arrival", text=name, fault="late" in events
        )
    if reply:
        rows[call.places[reply["kind"]]] = base._replace(
            ms=ms_of(reply),
            kind="reply",
            text=name,
            reply=fields_of(reply, hide) or "(empty)",
            lost="reply" if "lost_reply" in events else "",
            fault=call.is_faulty and "lost_reply" in events,
        )
    return rows


def other_row(event: Event, show: list[str]) -> Row | None:
    text = event["text"]
    if event["kind"] == "test" and (event["fault"] or not BACKSTAGE.match(text)):
        text = re.sub(r"^(start \w+):.*", r"\1", text)
        return Row(ms_of(event), "step", text=text, fault=event["fault"])
    if event["kind"] == "log" and any(text.startswith(f"{name}:") for name in show):
        return Row(ms_of(event), "log", event["node"], text=text.partition(": ")[2])
    return None


def in_order(events: list[Event], question: Question) -> list[Row]:
    """A call that is answered at once has one row, at its request."""
    placed = {
        place: row
        for place, event in enumerate(events)
        if (row := other_row(event, question.show))
    }
    pending = []
    for call in calls_in(events):
        if call.is_faulty or any(map(call.matches, question.show)):
            pending.append(rows_of_call(call, question.hide))
    starts = {
        place for rows in pending for place in rows if rows[place].kind != "reply"
    }
    for rows in pending:
        placed |= joined(rows, starts, events)
    return [placed[place] for place in sorted(placed)]


def joined(
    rows: dict[int, Row], starts: set[int], events: list[Event]
) -> dict[int, Row]:
    """Joins a request and its reply, unless something happens in between."""
    if [row.kind for row in rows.values()] != ["request", "reply"]:
        return rows
    (sent, request), (answered, reply) = rows.items()
    between = [events[place] for place in range(sent + 1, answered) if place in starts]
    is_quick = reply.ms - request.ms <= SLOW_MS
    if not is_quick or any(event["node"] == request.target for event in between):
        return rows
    whole = request._replace(kind="call", reply=reply.reply, lost=reply.lost)
    return {sent: whole._replace(fault=request.fault or reply.fault)}


def folded(rows: list[Row]) -> list[Row]:
    """Shows rows that are repeated between two steps once, with their number."""
    kept = []
    for _, some in itertools.groupby(rows, lambda row: row.kind in ("step", "log")):
        stretch = list(some)
        counts = collections.Counter(row._replace(ms=0) for row in stretch)
        for row in stretch:
            times = counts[row._replace(ms=0)]
            if times >= FOLDED_FROM:
                kept.append(row._replace(times=times))
                counts[row._replace(ms=0)] = 0
            elif times:
                kept.append(row)
    return kept


def shortened(rows: list[Row]) -> list[Row]:
    """Keeps the rows around the faults and the test's steps, and the last ones."""
    first = [row.fault for row in rows].index(True)
    rows = rows[max(first - CONTEXT, 0) :]
    steps = [at for at, row in enumerate(rows) if row.kind == "step"]
    anchors = [min(first, CONTEXT), *steps, len(rows) - 1]

    def distance(at: int) -> int:
        return min(abs(at - anchor) for anchor in anchors)

    wanted = set(sorted(range(len(rows)), key=distance)[:ROWS_MAX])
    kept: list[Row] = []
    for at, row in enumerate(rows):
        if at in wanted:
            kept.append(row)
        elif at - 1 in wanted:
            kept.append(Row(row.ms, "gap"))
    return kept


def of_run(events: list[Event], question: Question) -> list[Row]:
    """The run has at least one fault."""
    return shortened(folded(in_order(events, question)))
