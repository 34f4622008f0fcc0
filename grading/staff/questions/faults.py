"""Counts the faults of a run, and describes them.

What happens at one instant is one fault: a partition that takes two cuts, or a
crash of all servers. So are lost or late messages that one broken link or one
broken node would explain. Restarts, repairs and slow messages do not count.
"""
from grading.staff.questions.bench import Event


def joins(event: Event, first: Event) -> bool:
    """Whether the event is part of the fault that began with `first`."""
    if event["kind"] != first["kind"]:
        return False
    if event["kind"] == "test":
        return bool(event["time_ns"] == first["time_ns"])
    same = [event[field] == first[field] for field in ("source", "target", "method")]
    return sum(same) >= 2


def grouped(events: list[Event]) -> list[list[Event]]:
    groups: list[list[Event]] = []
    for event in events:
        if not event["fault"]:
            continue
        group = next((group for group in groups if joins(event, group[0])), None)
        if group is None:
            groups.append([event])
        else:
            group.append(event)
    return groups


def method_of(event: Event) -> str:
    """Returns Append for KeyValue.Append."""
    return str(event["method"]).rpartition(".")[2]


def described(group: list[Event]) -> str:
    if group[0]["kind"] == "test":
        return "; ".join(event["text"] for event in group)
    methods = ", ".join(dict.fromkeys(map(method_of, group)))
    callers, servers = (
        ", ".join(dict.fromkeys(event[end] for event in group))
        for end in ("source", "target")
    )
    if group[0]["hits"] == "reply":
        one, many, way = "reply", "replies", f"from {servers} to {callers}"
    else:
        one, many, way = "request", "requests", f"from {callers} to {servers}"
    happens = group[0]["word"].lower()
    if len(group) == 1:
        return f"one {methods} {one} {way} is {happens}"
    return f"{len(group)} {methods} {many} {way} are {happens}"


def of_run(events: list[Event]) -> list[str]:
    return [described(group) for group in grouped(events)]
