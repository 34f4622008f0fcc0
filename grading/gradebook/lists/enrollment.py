"""Replays a term's rosters, to find who is in the class.

The first roster is also the term's. A later one for the term replaces it, and one for
a deadline only adds students. A Moodle worksheet may show a single section, so it
removes students only if it has nearly all of their former classmates.
"""
import collections
import itertools
import math
import os
from collections.abc import Iterable

from grading.formats import spreadsheet
from grading.formats.people import Person
from grading.gradebook.lists import roster_file
from grading.gradebook.lists.people_index import PeopleIndex
from grading.gradebook.lists.roster_file import PersonRegistry, RosterFile, may_be_same
from grading.gradebook.records.events import FROM_COPY, RosterReceived
from grading.gradebook.records.journal import Journal

# A worksheet that lacks more of an earlier roster's students may show one section.
DROPPED_SHARE_MAX = 0.2


class Enrollment:
    """The students of a term.

    home: the term's directory, or the only grading directory outside a term.
    journals: the journal of each directory.
    """

    def __init__(self, term_dir: str, journals: dict[str, Journal]) -> None:
        self.term_dir, self.journals = term_dir, journals
        self.registry = PersonRegistry(journals[term_dir].legacy_state.register)
        self._all_rosters: list[RosterFile] = []
        new_rosters = [
            (directory, event)
            for directory in journals
            for event in journals[directory].valid_events(RosterReceived)
        ]
        self.add_rosters(*sorted(new_rosters, key=lambda pair: pair[1].time))

    def add_rosters(self, *new_rosters: tuple[str, RosterReceived]) -> None:
        """Adds rosters, each given as its directory and its journal entry. Then replays
        all rosters, to find the current students."""
        for directory, event in new_rosters:
            roster = roster_file.parse(
                directory, event, self.journals[directory].read_roster(event)
            )
            self.registry.add_roster(roster)
            self._all_rosters.append(roster)
        self._all_rosters.sort(key=lambda roster: roster.event.time)
        for roster in self._all_rosters:
            roster.rows = self.registry.with_current_uids(roster.rows)
        # Moodle's numbers by directory and uid.
        self.participant_numbers: dict[str, dict[str, str]] = collections.defaultdict(
            dict
        )
        newest_first = list(filter(self._accept_numbers, reversed(self._all_rosters)))
        self.rosters = newest_first[::-1]
        self._replay()
        self._find_predecessors()
        if self.predecessors and self._merge_as_declared():
            self.add_rosters()  # replays again, now that some people are merged

    def _accept_numbers(self, roster: RosterFile) -> bool:
        """Records a roster's participant numbers, and returns True. Returns False
        instead if a later worksheet of the same directory is for another Moodle
        assignment, and so replaces this roster. Must be called for the newest roster
        first."""
        if are_of_different_assignments(
            roster.participant_numbers, self.participant_numbers[roster.directory]
        ):
            return False
        self.participant_numbers[roster.directory] = (
            roster.participant_numbers | self.participant_numbers[roster.directory]
        )
        return True

    def _replay(self) -> None:
        """Finds the rosters that are in force, and the current students."""
        # By directory: the rosters that are in force, oldest first.
        self.rosters_in_force: dict[str, list[RosterFile]] = {}
        self._former_uids = set(
            map(self.registry.current_uid, self.registry.legacy_uids)
        )
        for roster in self.rosters:
            if roster.is_worksheet:
                self.rosters_in_force.setdefault(roster.directory, []).append(roster)
            else:
                self._put_in_force(roster)
            self.rosters_in_force.setdefault(self.term_dir, [roster])
        self.enrolled_uids = (
            uids_in(itertools.chain(*self.rosters_in_force.values()))
            - self._former_uids
        )
        self.enrolled_uids |= uids_in(self.rosters_in_force.get(self.term_dir, []))
        self.enrolled_uids -= dropped_by_worksheets(self.rosters)

    def _put_in_force(self, roster: RosterFile) -> None:
        """Puts a roster in force. A roster that is passed for the term also replaces
        those of the deadlines, except worksheets."""
        if roster.directory == self.term_dir:
            self._former_uids |= uids_in(self.rosters_in_force.get(self.term_dir, []))
        if roster.directory == self.term_dir and roster.event.command != FROM_COPY:
            self._former_uids |= uids_in(self.rosters[: self.rosters.index(roster)])
            self.rosters_in_force = {
                directory: rosters
                for directory, rosters in self.rosters_in_force.items()
                if rosters[-1].is_worksheet
            }
        self.rosters_in_force[roster.directory] = [roster]

    # --- newcomers ---

    def _find_predecessors(self) -> None:
        """Finds the earlier students whom a newcomer may be, with a new address or
        name. Two people differ if one roster or Moodle assignment has had both."""
        sources: dict[str, set[object]] = collections.defaultdict(set)
        self._last_listed: dict[str, float] = {}
        for roster in self.rosters:
            source = roster.directory if roster.is_worksheet else roster
            for uid in roster.rows:
                sources[uid].add(source)
                self._last_listed[uid] = roster.event.time
        uids_by_sources = collections.defaultdict(list)
        for uid, own_sources in sources.items():
            uids_by_sources[frozenset(own_sources)].append(uid)
        # By a newcomer's uid: the uids of the earlier students.
        self.predecessors: dict[str, set[str]] = collections.defaultdict(set)
        for old, new in itertools.permutations(uids_by_sources, 2):
            if old.isdisjoint(new):
                share_classmates = any(
                    old & other and new & other for other in uids_by_sources
                )
                self._pair_newcomers(
                    uids_by_sources[old], uids_by_sources[new], share_classmates
                )

    def _pair_newcomers(
        self, old_uids: list[str], new_uids: list[str], share_classmates: bool
    ) -> None:
        """Notes which of the old students each new one may be. People without common
        classmates are in different sections, unless they have the same name."""
        everyone = self.registry.people
        vanished = PeopleIndex(
            [everyone[uid] for uid in old_uids if not everyone[uid].is_anonymous]
        )
        for person in (everyone[uid] for uid in new_uids):
            namesakes = vanished.with_any_word(person.names)
            for other in vanished.by_uid.values() if share_classmates else namesakes:
                self._note_predecessor(person, other)

    def _note_predecessor(self, person: Person, other: Person) -> None:
        """Records `other` as a predecessor of `person`, if the two may be one student.
        If no roster has listed `other` since `person` joined, `other` is no longer
        listed."""
        if (
            person.is_anonymous
            or other.row > person.row
            or not may_be_same(person, other)
        ):
            return
        self.predecessors[person.uid].add(other.uid)
        if self._last_listed[other.uid] < person.since:
            self.enrolled_uids.discard(other.uid)

    def _merge_as_declared(self) -> bool:
        """Merges each newcomer with a predecessor, if a line of who.csv has the old id
        and the new id. Returns whether any people were merged."""
        paths = filter(
            os.path.exists,
            (f"{directory}/{roster_file.WHO_FILE}" for directory in self.journals),
        )
        lines = [
            line for path in paths for line in spreadsheet.lines(path, {"submission"})
        ]
        count = len(self.registry.people)
        for _, cells in lines:
            old, new = map(self._find_person, [*cells, "", ""][:2])
            if old and new and old.uid in self.predecessors.get(new.uid, ()):
                self.registry.merge_people(new, old)
        return len(self.registry.people) < count

    def _find_person(self, text: str) -> Person | None:
        """Returns the person whom a cell of who.csv names, or None. The name of a
        Moodle submission ends in its author's number."""
        matches = self.registry.index.find(text, [text])
        if len(matches) == 1:
            return matches[0]
        return self.registry.with_number(text.rpartition("_")[2])

    # --- questions ---

    def current_roster(self, directory: str) -> RosterFile | None:
        """Returns the last roster that is in force for a directory, or None."""
        return (
            self.rosters_in_force[directory][-1]
            if directory in self.rosters_in_force
            else None
        )

    def rosters_of(self, directory: str) -> list[RosterFile]:
        return [roster for roster in self.rosters if roster.directory == directory]

    def directories_of_assignment(self, worksheet: RosterFile) -> list[str]:
        """Returns the directories that have a worksheet of this Moodle assignment."""
        return [
            directory
            for directory, numbers in self.participant_numbers.items()
            if worksheet.participant_numbers.items() & numbers.items()
        ]

    def term_roster_at(self, time: float) -> RosterFile | None:
        """Returns the term's roster at this Unix time, or None."""
        of_term = self.rosters[:1] + self.rosters_of(self.term_dir)
        return next(
            (roster for roster in of_term[::-1] if roster.event.time <= time), None
        )

    def next_roster_time(self, time: float) -> float:
        """Returns the time of the first roster that was passed to a command at or after
        `time`, or infinity if there is no such roster."""
        times = (
            roster.event.time
            for roster in self.rosters
            if roster.event.command != FROM_COPY
        )
        return next((passed for passed in times if passed >= time), math.inf)


def uids_in(rosters: Iterable[RosterFile]) -> set[str]:
    return {uid for roster in rosters for uid in roster.rows}


def dropped_by_worksheets(rosters: list[RosterFile]) -> set[str]:
    """Returns the uids of the students who have left the class, according to Moodle's
    worksheets. rosters: oldest first."""
    dropped: set[str] = set()
    last_roster: dict[str, RosterFile] = {}  # by uid
    for roster in rosters:
        dropped -= roster.rows.keys()
        last_roster |= dict.fromkeys(roster.rows, roster)
        if not roster.is_worksheet:
            continue
        dropped_before = set(dropped)
        for earlier in set(last_roster.values()):
            missing = missing_from(roster, earlier, dropped_before)
            dropped |= {uid for uid in missing if last_roster[uid] is earlier}
    return dropped


def missing_from(
    worksheet: RosterFile, earlier: RosterFile, dropped: set[str]
) -> set[str]:
    """Returns the students of an earlier roster whom a worksheet lacks. Returns an
    empty set unless the worksheet is a newer list of the same class or section."""
    students = earlier.rows.keys() - dropped
    missing = students - worksheet.rows.keys()
    is_newer = worksheet.event.saved_ns >= earlier.event.saved_ns
    if is_newer and len(missing) <= DROPPED_SHARE_MAX * len(students):
        return missing
    return set()


def are_of_different_assignments(one: dict[str, str], other: dict[str, str]) -> bool:
    """Returns whether two sets of participant numbers, by uid, contradict each other.
    Moodle numbers the participants of each assignment differently."""
    return not one.keys().isdisjoint(other) and one.items().isdisjoint(other.items())
