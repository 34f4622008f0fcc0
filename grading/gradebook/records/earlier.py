"""Reads the grading directories and terms of versions up to 7.0.

Those versions kept conclusions in FILES, and changed them in place. entries() turns
the files into the beginning of a journal. Once that is saved, nothing reads them.
"""
import dataclasses
import glob
import json
import os
from collections.abc import Iterable
from pathlib import Path

from grading.formats import people
from grading.gradebook.records.entries import (
    COPIED,
    Confirmed,
    Entry,
    Fields,
    Listed,
    Opened,
    Received,
    Shown,
    Withdrawn,
)
from grading.gradebook.records.grading_dir import ROSTER, checksum
from grading.results.results import Result
from grading.support.errors import Fatal


class Converter:
    """Has a method for each of FILES, which takes the file's content."""

    def __init__(self, out: str) -> None:
        self.roster = Path(out, ROSTER)
        self.opening = Opened(has_undated_lines=Path(out, "results.json").exists())
        self.entries: list[Entry] = []

    def people(self, stored: Fields) -> None:
        for person in stored["people"].values():
            # Without the kinds of ids, a key's shape stands in for its kind.
            by_shape: dict[str, list[str]] = {}
            for key in person["keys"]:
                by_shape.setdefault(people.shape_of(key), []).append(key)
            person.setdefault("ids", by_shape)
        self.opening.register = {
            key: stored[key] for key in ("people", "rows", "enrolled")
        }

    def teams(self, stored: Fields) -> None:
        self.opening = dataclasses.replace(
            self.opening,
            teams=dict(stored["teams"]),
            are_terms_teams=stored.get("is_inherited"),
            teams_checksum=stored.get("seen", ""),
            numbers=stored.get("numbers", {}),
            owners=stored.get("owners", {}),
        )
        times = stored.get("times", {})  # before there was uploads.json
        self.opening.uploads["stamps"] = {label: [times[label]] for label in times}

    def uploads(self, stored: Fields) -> None:
        adopted, received = stored.pop("checksum"), stored.pop("received")
        self.opening.uploads = stored
        if not self.roster.exists() or checksum(self.roster.read_bytes()) != adopted:
            return  # it counts as a roster that was just copied here
        saved_ns = self.roster.stat().st_mtime_ns
        listed = Listed(adopted, str(self.roster), saved_ns, COPIED, time=received)
        if stored.get("drafts") or stored.get("submitted"):
            # Version 7.0 has checked it. Any worksheet fits rules without a penalty.
            listed.rules = {"percent_a_day": 0, "last_day": None}
        else:
            self.opening.unchecked_roster = adopted
        self.entries.append(listed)

    def decided(self, stored: Fields) -> None:
        self.opening.has_undated_lines = False
        self.entries.append(Shown(dict(stored["lines"]), dict(stored["shown"])))
        self.entries.append(Confirmed({}, stored["dismissed"]))

    def downloads(self, stored: Fields) -> None:
        for row in stored["downloads"]:
            lab, labels, number = row["lab"], row["labels"], row["number"]
            self.opening.downloads.append(number)
            self.entries += [
                Received(lab, labels, seen, number, row["paths"], time=seen)
                for seen in sorted(set(row["seen"]))
            ]
            if row["is_withdrawn"]:
                self.entries.append(Withdrawn(number))

    def withdrawing(self, stored: Fields) -> None:
        self.entries += [Withdrawn(number) for lab in stored for number in stored[lab]]

    def begun(self, stored: Fields) -> None:
        by_name = [
            {"name": name, "student": student, "id": id_, "people": authors}
            for name, (student, id_, authors) in stored["submissions"].items()
        ]
        for row in by_name + stored.get("attempts", []):
            row = {"path": "", "late": None, "history": []} | row
            _, seen = row.pop("seen", (0, 0))
            label = Result(**row).label
            self.entries.append(
                Received(stored["lab"], [label], seen, attempts={label: row}, time=seen)
            )


FILES = {
    "people.json": Converter.people,
    "teams.json": Converter.teams,
    "uploads.json": Converter.uploads,
    "decided.json": Converter.decided,
    "downloads.json": Converter.downloads,
    "withdrawing.json": Converter.withdrawing,
    "begun.json": Converter.begun,
}


def entries(out: str) -> list[Entry]:
    converter = Converter(out)
    for name, convert in FILES.items():
        path = Path(out, name)
        try:
            if path.exists():
                convert(converter, json.loads(path.read_bytes()))
        except (ValueError, TypeError, KeyError, AttributeError):
            raise Fatal(f"{path} is damaged: restore it from a backup") from None
    if converter.opening == Opened():
        return converter.entries
    return [converter.opening, *converter.entries]


# --- attempts ----------------------------------------------------------------


def is_replaced(waiting: Result, others: Iterable[Result]) -> bool:
    """Whether an attempt that begun.json had by name alone has come again."""
    if waiting.hash:
        return False
    return any(other.hash and other.name == waiting.name for other in others)


def first_label(result: Result) -> str:
    """Returns an attempt's label in the first release, which stored no times."""
    return dataclasses.replace(result, uploaded="").label


def names_in_runs(out: str) -> set[str]:
    """Returns all students with a recorded run. The first release kept only
    the last invocation's results, but everyone's overrides."""
    names = set()
    for path in glob.glob(os.path.join(glob.escape(out), "runs", "??", "*.json")):
        with open(path, encoding="utf-8") as file:
            names.add(json.load(file).get("submission", ""))
    return names
