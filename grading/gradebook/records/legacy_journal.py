"""Converts the state files of versions up to 7.0 into journal events.

Those versions had no journal. They kept their state in several JSON files in the
grading directory, such as people.json and teams.json. If a directory has no
journal.jsonl, journal.py calls read_events() to get the journal's first events. Once
the journal is saved, the old files are never read again.

Whatever no other event can express goes into a single LegacyState event.

An *attempt* is one upload, and its *label*, such as ann@3fa2c1, identifies it. A
*roster* is a table of the class. "seen" says when the grader read a download.
"""
import json
from collections.abc import Iterable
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
from grading.results.results import Result
from grading.support.errors import Fatal


class Converter:
    """Builds the events of one directory. Each method takes one file's parsed JSON."""

    def __init__(self, directory: str) -> None:
        self.roster_path = Path(directory, ROSTER_COPY)
        was_graded = Path(directory, "results.json").exists()
        # Unless decided.json says so, it is unknown which work each of the instructor's
        # decisions ("lines") was made for.
        self.state = LegacyState(has_undated_lines=was_graded)
        self.events: list[Event] = []  # those that follow `state`

    def convert_people(self, stored: JsonObject) -> None:
        """Converts people.json, which has everyone whom a roster ever listed."""
        for person in stored["people"].values():
            # Some versions stored ids without their kinds, such as "login". The shape
            # of an id, such as a number or an address, then serves as its kind.
            ids_by_shape: dict[str, list[str]] = {}
            for key in person["keys"]:
                ids_by_shape.setdefault(people.shape_of(key), []).append(key)
            person.setdefault("ids", ids_by_shape)
        self.state.register = {
            key: stored[key] for key in ("people", "rows", "enrolled")
        }

    def convert_teams(self, stored: JsonObject) -> None:
        """Converts teams.json, which has the deadline's teams and authors."""
        self.state.teams = dict(stored["teams"])
        self.state.are_terms_teams = stored.get("is_inherited")
        self.state.teams_checksum = stored.get("seen", "")  # here, not a time
        self.state.numbers = stored.get("numbers", {})
        self.state.owners = stored.get("owners", {})
        # Before there was uploads.json, this file had one upload time per attempt.
        times = stored.get("times", {})
        self.state.uploads["stamps"] = {label: [times[label]] for label in times}

    def convert_uploads(self, stored: JsonObject) -> None:
        """Converts uploads.json, which has the upload times that rosters showed. If
        roster.csv is still the last of those rosters, it gets an event too."""
        roster_checksum = stored.pop("checksum")
        received_time = stored.pop("received")
        self.state.uploads = stored
        if not self.roster_path.exists():
            return
        if checksum(self.roster_path.read_bytes()) != roster_checksum:
            return  # the file was edited, so the ledger will add it as a new roster
        roster = RosterReceived(
            checksum=roster_checksum,
            path=str(self.roster_path),
            saved_ns=self.roster_path.stat().st_mtime_ns,
            command=FROM_COPY,
            time=received_time,
        )
        if stored.get("drafts") or stored.get("submitted"):
            # This is a Moodle worksheet, which version 7.0 has already checked against
            # the due date. Rules without a penalty keep it from being checked again.
            roster.rules = {"percent_a_day": 0, "last_day": None}
        self.state.roster = roster_checksum
        self.events.append(roster)

    def convert_decisions(self, stored: JsonObject) -> None:
        """Converts decided.json, which has the facts that the instructor saw when
        making each decision, and the doubts that `grade confirm` dismissed."""
        self.state.has_undated_lines = False
        self.events.append(
            GradesShown(lines=dict(stored["lines"]), people=dict(stored["shown"]))
        )
        self.events.append(DoubtsConfirmed(lines={}, dismissed=stored["dismissed"]))

    def convert_downloads(self, stored: JsonObject) -> None:
        """Converts downloads.json. A download gets an event for each time at which the
        grader read it."""
        for download in stored["downloads"]:
            lab, labels = download["lab"], download["labels"]
            number, paths = download["number"], download["paths"]
            self.state.downloads.append(number)
            self.events += [
                DownloadReceived(lab, labels, seen, number, paths, time=seen)
                for seen in sorted(set(download["seen"]))
            ]
            if download["is_withdrawn"]:
                self.events.append(DownloadWithdrawn(number))

    def convert_withdrawals(self, stored: JsonObject) -> None:
        """Converts withdrawing.json, which has the download numbers of an interrupted
        `grade withdraw`, by lab."""
        for lab in stored:
            self.events += [DownloadWithdrawn(number) for number in stored[lab]]

    def convert_waiting_attempts(self, stored: JsonObject) -> None:
        """Converts begun.json, which has the attempts of an interrupted grading."""
        # Older versions stored only names, under "submissions".
        identities = [
            {"name": name, "student": student, "id": student_id, "people": authors}
            for name, (student, student_id, authors) in stored["submissions"].items()
        ]
        for partial_identity in identities + stored.get("attempts", []):
            identity = {"path": "", "late": None, "history": []} | partial_identity
            _first_seen, seen = identity.pop("seen", (0, 0))
            label = Result(**identity).label
            self.events.append(
                DownloadReceived(
                    stored["lab"], [label], seen, attempts={label: identity}, time=seen
                )
            )


# The old files, in the order in which they must be converted.
CONVERTER_BY_FILE = {
    "people.json": Converter.convert_people,
    "teams.json": Converter.convert_teams,
    "uploads.json": Converter.convert_uploads,
    "decided.json": Converter.convert_decisions,
    "downloads.json": Converter.convert_downloads,
    "withdrawing.json": Converter.convert_withdrawals,
    "begun.json": Converter.convert_waiting_attempts,
}


def read_events(directory: str) -> list[Event]:
    """Returns the events that replace a directory's old files, if it has any. Raises
    Fatal if one of the files is damaged."""
    converter = Converter(directory)
    for name, convert in CONVERTER_BY_FILE.items():
        path = Path(directory, name)
        try:
            if path.exists():
                convert(converter, json.loads(path.read_bytes()))
        except (ValueError, TypeError, KeyError, AttributeError):
            raise Fatal(f"{path} is damaged: restore it from a backup") from None
    if converter.state == LegacyState():
        return converter.events
    return [converter.state, *converter.events]


def was_received_again(waiting: Result, others: Iterable[Result]) -> bool:
    """Returns whether one of `others` replaces an attempt that begun.json has only by
    name. Such an attempt lacks the hash of its files, and its replacement has one."""
    if waiting.hash:
        return False
    return any(other.hash and other.name == waiting.name for other in others)
