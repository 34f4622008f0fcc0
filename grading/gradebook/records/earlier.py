"""Reads the grading directories and terms of versions up to 7.0.

Those versions kept conclusions in FILES, and changed them in place. entries() turns
the files into the beginning of a journal. Once the journal is saved, nothing reads the
files again.
"""
import collections
import contextlib
import dataclasses
import glob
import json
import os
import shutil
from collections.abc import Callable, Iterable
from pathlib import Path

from grading.formats import people
from grading.gradebook.records.events import (
    FROM_COPY,
    ROSTER_COPY,
    DoubtsConfirmed,
    DownloadReceived,
    DownloadWithdrawn,
    Event,
    GradesShown,
    JsonObject,
    LegacyState,
    RosterReceived,
    checksum,
)
from grading.results import results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import read_json


class Converter:
    """Turns FILES into journal entries. Each file has a method of the same name, which
    takes the file's parsed JSON."""

    def __init__(self, directory: str) -> None:
        self.roster = Path(directory, ROSTER_COPY)
        self.opening = LegacyState(
            has_undated_lines=Path(directory, "results.json").exists()
        )
        self.entries: list[Event] = []

    def people(self, stored: JsonObject) -> None:
        for person in stored["people"].values():
            # Without the kinds of ids, a key's shape stands in for its kind.
            by_shape: dict[str, list[str]] = {}
            for key in person["keys"]:
                by_shape.setdefault(people.shape_of(key), []).append(key)
            person.setdefault("ids", by_shape)
        self.opening.register = {
            key: stored[key] for key in ("people", "rows", "enrolled")
        }

    def teams(self, stored: JsonObject) -> None:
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

    def uploads(self, stored: JsonObject) -> None:
        roster_checksum, received = stored.pop("checksum"), stored.pop("received")
        self.opening.uploads = stored
        if (
            not self.roster.exists()
            or checksum(self.roster.read_bytes()) != roster_checksum
        ):
            return  # a different roster.csv counts as one that was just copied here
        saved_ns = self.roster.stat().st_mtime_ns
        listed = RosterReceived(
            roster_checksum, str(self.roster), saved_ns, FROM_COPY, time=received
        )
        if stored.get("drafts") or stored.get("submitted"):
            # Version 7.0 has already checked this worksheet against the late rules.
            # Store rules without a penalty, which any worksheet fits.
            listed.rules = {"percent_a_day": 0, "last_day": None}
        self.opening.roster = roster_checksum
        self.entries.append(listed)

    def decided(self, stored: JsonObject) -> None:
        self.opening.has_undated_lines = False
        self.entries.append(GradesShown(dict(stored["lines"]), dict(stored["shown"])))
        self.entries.append(DoubtsConfirmed({}, stored["dismissed"]))

    def downloads(self, stored: JsonObject) -> None:
        for row in stored["downloads"]:
            lab, labels, number = row["lab"], row["labels"], row["number"]
            self.opening.downloads.append(number)
            self.entries += [
                DownloadReceived(lab, labels, seen, number, row["paths"], time=seen)
                for seen in sorted(set(row["seen"]))
            ]
            if row["is_withdrawn"]:
                self.entries.append(DownloadWithdrawn(number))

    def withdrawing(self, stored: JsonObject) -> None:
        self.entries += [
            DownloadWithdrawn(number) for lab in stored for number in stored[lab]
        ]

    def begun(self, stored: JsonObject) -> None:
        by_name = [
            {"name": name, "student": student, "id": id_, "people": authors}
            for name, (student, id_, authors) in stored["submissions"].items()
        ]
        for row in by_name + stored.get("attempts", []):
            row = {"path": "", "late": None, "history": []} | row
            _, seen = row.pop("seen", (0, 0))
            label = Result(**row).label
            self.entries.append(
                DownloadReceived(
                    stored["lab"], [label], seen, attempts={label: row}, time=seen
                )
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


def entries(directory: str) -> list[Event]:
    """Returns the journal entries that replace a directory's FILES."""
    converter = Converter(directory)
    for name, convert in FILES.items():
        path = Path(directory, name)
        try:
            if path.exists():
                convert(converter, json.loads(path.read_bytes()))
        except (ValueError, TypeError, KeyError, AttributeError):
            raise Fatal(f"{path} is damaged: restore it from a backup") from None
    if converter.opening == LegacyState():
        return converter.entries
    return [converter.opening, *converter.entries]


# --- attempts ----------------------------------------------------------------


def is_replaced(waiting: Result, others: Iterable[Result]) -> bool:
    """Returns whether a waiting attempt without a hash has since been received with
    one. Such attempts come from begun.json, which had only their names."""
    if waiting.hash:
        return False
    return any(other.hash and other.name == waiting.name for other in others)


def first_label(result: Result) -> str:
    """Returns an attempt's label in the first release, which stored no times."""
    return dataclasses.replace(result, uploaded="").label


def names_in_runs(directory: str) -> set[str]:
    """Returns the names of all submissions with a recorded run. The first release kept
    only the last invocation's results, but everyone's overrides."""
    names = set()
    for path in glob.glob(os.path.join(glob.escape(directory), "runs", "??", "*.json")):
        with open(path, encoding="utf-8") as file:
            names.add(json.load(file).get("submission", ""))
    return names


def directory_of(lab: str, directory: str, move: bool) -> str:
    """Returns the directory that has a lab's files. The first release graded into the
    parent of `out`, the lab's default directory; with `move`, the files are moved to
    `out`."""
    parent, partial = Path(directory).parent, Path(f"{directory}.half")
    old = read_json(f"{parent}/results.json")
    if old is None or old["lab"] != lab or os.path.exists(directory):
        return directory
    if not move:
        return str(parent)
    partial.mkdir(exist_ok=True)  # exists after an interruption
    # results.json names the lab, so it moves last.
    names = "pages index.html gradebook.csv overrides.csv key runs results.json"
    for name in names.split():
        if (parent / name).exists():
            shutil.move(parent / name, partial)
    partial.rename(directory)
    return directory


# --- what was shown and exported ---------------------------------------------

Cells = dict[str, str]  # as in export_history.py
UNKNOWN = "?"  # a value that no normalized cell has


class Summaries:
    """The grades in results.json. Before shown.json, only that file had the grades that
    were last shown."""

    def __init__(self, directory: str) -> None:
        self.by_name: dict[str, JsonObject] = {}
        with contextlib.suppress(ValueError):  # it is about to be written again
            self.by_name = results.summary(directory).get("submissions", {})
        self.names_by_key = collections.defaultdict(list)
        for name, summary in self.by_name.items():
            for key in summary.get("keys", ()):
                self.names_by_key[key].append(name)

    def latest(self, names: list[str], keys: set[str]) -> JsonObject | None:
        """Returns the summary of a student's most recent graded submission, or None.

        The student's submissions are those with one of these names or keys.
        """
        names = names + [name for key in keys for name in self.names_by_key[key]]
        summaries = [self.by_name.get(name, {}) for name in sorted(names, reverse=True)]
        graded = [summary for summary in summaries if "points" in summary]
        if not graded:
            return None
        return max(graded, key=lambda summary: summary.get("date", ""))


def export_history(
    stored: JsonObject | list[list[str]], last_file: Callable[[str], Cells]
) -> JsonObject:
    """Returns a stored export history in today's format.

    The old format is an unordered list of [column title, student, value]. `last_file`
    returns a column of the last import file, given its title.
    """
    if not isinstance(stored, list):
        return stored
    values: dict[str, dict[str, list[str]]] = {}
    for title, student, value in stored:
        values.setdefault(title, {}).setdefault(student, []).append(value)
    comments = values.pop("comment", {})
    columns = {
        title: {"files": files_from_values(values[title], last_file(title))}
        for title in values
    }
    return {"comments": comments, "columns": columns}


def files_from_values(values: dict[str, list[str]], last_file: Cells) -> list[Cells]:
    """Returns made-up import files, oldest first, that hold each student's values.

    The order of the values was not stored. A student's last value is known only if
    there is just one, or if the last import file has it. Otherwise it is UNKNOWN.
    """
    files: list[Cells] = []
    last_values: Cells = {}
    for student, exported in values.items():
        if len(exported) == 1:
            last_values[student] = exported[0]
            continue
        last_values[student] = last_file.get(student, UNKNOWN)
        earlier = [value for value in exported if value != last_values[student]]
        files += [{student: value} for value in earlier]
    return files + [{student: value} for student, value in last_values.items()]
