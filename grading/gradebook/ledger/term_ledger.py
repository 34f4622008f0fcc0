"""Computes a term's grades from its journals, results and the instructor's files.

Start with Ledger.book_of(), which computes one deadline's grades with these modules:

    lists/enrollment.py   replays the rosters, to find who is in the class
    teams.py, roster.py   find the deadline's teams, and each attempt's authors
    deadline_reader.py    passes the attempts and decisions to scoring/

A Ledger adds a command's download and roster to the journals in memory, so its grades
include them. Nothing is written to disk until the command calls keep().
"""
import dataclasses
import os
import typing
from collections.abc import Iterable
from pathlib import Path

from grading.formats.people import Person
from grading.gradebook.ledger import (
    decision_history,
    disputes,
    free_days,
    late_file,
    point_files,
    teams,
)
from grading.gradebook.ledger.book import Book
from grading.gradebook.ledger.deadline_people import DeadlinePeople
from grading.gradebook.ledger.deadline_reader import DeadlineReader
from grading.gradebook.ledger.teams import Teams
from grading.gradebook.lists import roster_file
from grading.gradebook.lists.enrollment import Enrollment, are_of_different_assignments
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import attempts
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.records.events import (
    FROM_COPY,
    ROSTER_COPY,
    DownloadReceived,
    DownloadWithdrawn,
    LegacyState,
    RosterReceived,
    checksum,
)
from grading.gradebook.records.journal import Journal
from grading.gradebook.settings import term_settings
from grading.results import results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import write_changed

INSTRUCTOR_FILES = (
    point_files.OVERRIDES_FILE,
    "late.csv",
    ROSTER_COPY,
    roster_file.WHO_FILE,
    point_files.MANUAL_FILE,
)


class CommandInputs(typing.NamedTuple):
    """The roster and download that a command was given."""

    roster_path: str | None = None  # --roster
    directory: str = ""  # the grading directory that it applies to; "": the whole term
    command: str = ""  # its name, such as "grade" or "report"
    download: DownloadReceived | None = None


class Ledger:
    """The grades of a term, or of one grading directory outside a term.

    `place` is that grading directory, or any directory in the term. A command that will
    call keep() must hold grading_dir.writing() before it creates the ledger.
    """

    def __init__(self, directory: str, inputs: CommandInputs = CommandInputs()) -> None:
        self.term = term_settings.find_term(directory)
        self.deadlines = self.term.deadlines if self.term else []
        # The term's directory, or else the only grading directory.
        self.term_dir = str(self.term.directory) if self.term else directory
        self.directories = [
            self.term_dir,
            *(deadline.directory for deadline in self.deadlines),
        ]
        self.journals = {
            journal_dir: Journal(journal_dir) for journal_dir in self.directories
        }
        # A batch or a dry run has a directory of its own. Its journal then replaces
        # the deadline's, and is the only one that keep() writes.
        self._substitute_journal = None
        if os.path.realpath(directory) != os.path.realpath(
            self._directory_of(directory)
        ):
            self._substitute_journal = Journal(directory)
            self.journals[self._directory_of(directory)] = self._substitute_journal
        self.enrollment = Enrollment(self.term_dir, self.journals)
        self._books: dict[str, Book] = {}
        self.new_roster: RosterFile | None = (
            None  # the roster from --roster, until keep()
        )
        self._add_inputs(inputs)

    @property
    def enrolled_uids(self) -> set[str]:
        """The uids of the current students."""
        return self.enrollment.enrolled_uids

    def _deadline_at(self, directory: str) -> term_settings.Deadline | None:
        return self.term.deadline_at(directory) if self.term and directory else None

    def _directory_of(self, directory: str) -> str:
        """Returns the directory of the deadline that contains `out`, or else the
        term's."""
        deadline = self._deadline_at(directory)
        return deadline.directory if deadline else self.term_dir

    # --- new inputs ---

    def _now(self) -> float:
        """Returns a time that is later than every journal entry."""
        return max(journal.next_time() for journal in self.journals.values())

    def _add_inputs(self, inputs: CommandInputs) -> None:
        """Adds a command's new inputs to the journals, in memory: edited copies of
        rosters, the download, and --roster."""
        target_dir = self._directory_of(inputs.directory)
        edited = [
            directory
            for directory in self.directories
            if self._is_copy_different(directory)
        ]
        edited_rosters = {
            directory: self._add_roster(
                directory, f"{directory}/{ROSTER_COPY}", FROM_COPY
            )
            for directory in edited
        }
        if (
            self.term
            and self.term_dir in edited_rosters
            and not self._has_stored_journal()
        ):
            edited_rosters[self.term_dir].time = 0  # the roster predates all results
        # By journal: the number of entries that precede the download and --roster.
        self._events_before_command = {
            journal: len(journal.events) for journal in self.journals.values()
        }
        now = self._now()
        download_number = 0
        if inputs.download:
            download_number = self.journals[target_dir].add_download(
                inputs.download, now
            )
        if download_number and target_dir in edited_rosters and not inputs.roster_path:
            edited_rosters[target_dir].time = now  # the roster belongs to this download
        if edited_rosters:
            self.enrollment = Enrollment(self.term_dir, self.journals)
        for directory in edited_rosters:
            original_and_edit = self.enrollment.rosters_of(directory)[-2:]
            self._tie_to_download(*original_and_edit)
        self._enrolled_before = self.enrolled_uids
        if inputs.roster_path:
            event = self._add_roster(target_dir, inputs.roster_path, inputs.command)
            event.time, event.download = now, download_number
            self._adopt_roster(target_dir, event)

    def _tie_to_download(self, *rosters: RosterFile) -> None:
        """Assigns an edited roster to the download of its original, if the edit left
        the teams unchanged. Withdrawing that download then withdraws the edit too.

        lists: the original, if there is one, and then the edited roster.
        """
        if teams.checksum(rosters[0]) == teams.checksum(rosters[-1]):
            rosters[-1].event.download = rosters[0].event.download

    def _has_stored_journal(self) -> bool:
        return any(journal.exists for journal in self.journals.values())

    def _is_copy_different(self, directory: str) -> bool:
        """Whether DIR/roster.csv differs from the last roster in the journal."""
        copy, last = Path(directory, ROSTER_COPY), self.enrollment.current_roster(
            directory
        )
        return copy.exists() and (last is None or copy.read_bytes() != last.data)

    def _add_roster(self, directory: str, path: str, command: str) -> RosterReceived:
        """Adds a roster to a journal, with today's late rules."""
        data = Path(path).read_bytes()
        rules, _ = late_file.read(f"{directory}/late.csv", self._deadline_at(directory))
        event = RosterReceived(checksum(data), path, os.stat(path).st_mtime_ns, command)
        event.time, event.rules = self._now(), rules.to_json()
        self.journals[directory].add_roster(event, data)
        return event

    def withdraw(self, directory: str, number: int) -> None:
        """Withdraws a download and its roster. If that roster is the term's first, and
        other deadlines have results that depend on it, the term keeps a copy of it."""
        journal_dir = self._directory_of(directory)
        others_have_results = any(
            results.any_in(deadline.directory)
            for deadline in self.deadlines
            if deadline.directory != journal_dir
        )
        if others_have_results and self.enrollment.rosters:
            first = self.enrollment.rosters[0]
            if (first.directory, first.event.download) == (journal_dir, number):
                event = dataclasses.replace(first.event, command=FROM_COPY, download=0)
                self.journals[self.term_dir].add_roster(event, first.data)
        self.journals[journal_dir].add(DownloadWithdrawn(number))
        self.enrollment = Enrollment(self.term_dir, self.journals)
        self._books.clear()

    def _adopt_roster(self, directory: str, event: RosterReceived) -> None:
        """Makes a new roster the current one. Raises Fatal if it is for another class
        or another Moodle assignment."""
        enrollment = self.enrollment
        old = enrollment.current_roster(directory) or enrollment.current_roster(
            self.term_dir
        )
        old_numbers = enrollment.participant_numbers[directory]
        enrollment.add_rosters((directory, event))
        self.new_roster = new = enrollment.rosters[-1]
        self._enrolled_before = set(
            map(enrollment.registry.current_uid, self._enrolled_before)
        )
        if old and not old.is_anonymous and not new.is_anonymous:
            self._check_same_class(old, new)
        is_other_assignment = are_of_different_assignments(
            new.participant_numbers, enrollment.registry.with_current_uids(old_numbers)
        )
        if (
            is_other_assignment
            and event.command != "report"
            and attempts.has_results(directory)
        ):
            raise Fatal(
                f"{new.path} belongs to a different Moodle assignment than "
                f"{directory}; "
                "if this worksheet is right, withdraw the wrong download, or pass the "
                "worksheet to `grading/grade report` first"
            )

    def _check_same_class(self, old: RosterFile, new: RosterFile) -> None:
        """Raises Fatal if the new roster shares no student with the class, although the
        old roster matches graded work. A worksheet that comes with a download is
        exempt, since it may be another section's."""
        is_section = new.is_worksheet and new.event.download
        may_be_known = self._enrolled_before | self.enrollment.predecessors.keys()
        if is_section or not may_be_known.isdisjoint(new.rows):
            return
        directory = new.directory if old.directory == new.directory else self.term_dir
        if (
            Path(directory, ROSTER_COPY).exists()
            and Ledger(self.term_dir)._has_enrolled_work()
        ):
            remedy = "if the new roster is right, delete the old one"
            if new.is_worksheet:
                remedy = (
                    "if it is another section's, grade that section's download with it"
                )
            raise Fatal(
                f"{new.path} has no students in common with {directory}/{ROSTER_COPY}: "
                f"{remedy}"
            )

    def _has_enrolled_work(self) -> bool:
        """Whether any listed student has a graded attempt."""
        books = (
            self.book(directory, lab)
            for directory in self.directories
            for lab in results.labs(directory)
        )
        return any(
            uid in self.enrolled_uids and grade.attempts
            for book in books
            for uid, grade in book.grades.items()
        )

    def describe_enrollment_changes(self) -> list[str]:
        """Returns lines of text that name the students whom the new roster adds and
        drops."""
        before = self._enrolled_before
        if not before or not self.new_roster:
            return []
        lines = []
        if joined := self.enrolled_uids - before:
            lines.append(f"new in the class: {self._names(joined)}")
        if dropped := before - self.enrolled_uids:
            lines.append(f"no longer listed: {self._names(dropped)}")
        return lines

    def _names(self, uids: set[str]) -> str:
        return "; ".join(
            sorted(self.enrollment.registry.people[uid].name for uid in uids)
        )

    # --- one deadline's teams ---

    def _legacy_state(self, directory: str) -> LegacyState:
        """Returns the state of a directory before its journal began. Returns an empty
        state if the stored one came from another Moodle assignment's worksheet."""
        legacy_state = self.journals[directory].legacy_state
        numbers = self.enrollment.registry.with_current_uids(legacy_state.numbers)
        if are_of_different_assignments(
            numbers, self.enrollment.participant_numbers[directory]
        ):
            return LegacyState(teams={})
        return legacy_state

    def _first_teams(self, directory: str, received: ReceivedAttempts) -> Teams:
        """Returns a deadline's teams before any of its own rosters. These are the
        term's teams, unless the deadline was first graded with a roster."""
        legacy_state, rosters = self._legacy_state(
            directory
        ), self.enrollment.rosters_of(directory)
        if legacy_state.teams is not None:
            team_by_uid = self.enrollment.registry.with_current_uids(legacy_state.teams)
            return Teams(
                team_by_uid, is_inherited=self._may_be_inherited(directory, team_by_uid)
            )
        first_arrival = min(
            (download.time for download in received.arrivals), default=self._now()
        )
        if rosters and (
            rosters[0].event.time <= first_arrival
            or rosters[0].event.command == FROM_COPY
        ):
            return Teams({})
        return Teams(
            teams.team_names_in(self.enrollment.term_roster_at(first_arrival)),
            is_inherited=True,
        )

    def _may_be_inherited(self, directory: str, team_by_uid: dict[str, str]) -> bool:
        """Whether the teams that a journal begins with may come from the term's roster
        or a withdrawn one, rather than from a roster of this deadline."""
        journal = self.journals[directory]
        if journal.withdrawn_downloads().intersection(journal.legacy_state.downloads):
            return True
        if journal.legacy_state.are_terms_teams is not None:
            return journal.legacy_state.are_terms_teams
        if any(
            roster.has_teams for roster in self.enrollment.rosters_of(directory)[:1]
        ):
            return False
        return team_by_uid == teams.team_names_in(self.enrollment.term_roster_at(0))

    def _answers_teams_doubt(self, directory: str, lab: str) -> bool:
        """Whether `report` was given a roster while the teams were in doubt."""
        if not self.new_roster or (
            self.new_roster.directory,
            self.new_roster.event.command,
        ) != (directory, "report"):
            return False
        grades = Ledger(self.term_dir).book(directory, lab).grades.values()
        doubts = (doubt for grade in grades for doubt in grade.doubts)
        return any(disputes.INHERITED_TEAMS_ID in doubt.evidence for doubt in doubts)

    def _people_of(
        self, directory: str, lab: str, received: ReceivedAttempts
    ) -> DeadlinePeople:
        """Returns a deadline's people and teams, by replaying its rosters."""
        first, legacy_state = self._first_teams(
            directory, received
        ), self._legacy_state(directory)
        rosters = self.enrollment.rosters_of(directory)
        history = teams.replay(first, rosters, legacy_state.teams_checksum)
        if history[-1].is_inherited and self._answers_teams_doubt(directory, lab):
            # The new roster has no teams, which confirms that students work alone.
            rosters[-1].event.ends_teams = True
            history = [Teams({})]
        return DeadlinePeople(directory, self.enrollment, legacy_state, history)

    # --- one deadline's grades ---

    def _used_free_days(
        self, book: Book, people: Iterable[Person]
    ) -> free_days.UsedFreeDays:
        """Returns the free days that these people have used in earlier deadlines."""
        if not book.deadline or not book.rules.free_days:
            return free_days.used_outside_term(book, people)
        names = [deadline.name for deadline in self.deadlines]
        earlier = self.deadlines[: names.index(book.deadline.name)]
        books = self.graded_books(earlier)
        used = free_days.used_in_term([other.require_valid() for other in books])
        graded = {other.name for other in books}
        skipped = [
            deadline.name
            for deadline in earlier
            if deadline.weight != 0 and deadline.name not in graded
        ]
        for person in people:
            if skipped:
                used.doubts.setdefault(person.uid, f"lab {skipped[0]}: grade it first")
            elif books and person.is_anonymous:
                used.doubts.setdefault(
                    person.uid, f"who it is: {disputes.REVEAL_REMEDY}"
                )
        return used

    def graded_books(self, deadlines: list[term_settings.Deadline]) -> list[Book]:
        """Returns the books of the deadlines that have a student's graded attempt. An
        attempt of Canvas's Test Student is stored, but does not count."""
        stored = [
            deadline for deadline in deadlines if results.any_in(deadline.directory)
        ]
        books = [
            self.book(deadline.directory, deadline.lab_number) for deadline in stored
        ]
        return [book for book in books if book.scored]

    def book(self, directory: str, lab: str, pending: Iterable[Result] = ()) -> Book:
        """Returns a deadline's grades, from its stored results and the `pending`
        attempts that are about to be graded. The book is cached."""
        pending_by_label = {result.label: result for result in pending}
        if pending_by_label or directory not in self._books:
            stored = results.load_brief(directory, lab).values()
            by_label = {result.label: result for result in stored}
            for label, result in pending_by_label.items():
                by_label[label] = results.renewed(by_label.get(label), result)
            self._books[directory] = self.compute_book(
                directory, lab, list(by_label.values())
            )
        return self._books[directory]

    def compute_book(self, directory: str, lab: str, all_results: list[Result]) -> Book:
        """Computes a deadline's grades from these results. Raises Fatal if one of the
        instructor's files cannot be read. A line that matches no student or test only
        adds an error to Book.wrong."""
        deadline, journal_dir = self._deadline_at(directory), self._directory_of(
            directory
        )
        rules, late_entries = late_file.read(f"{directory}/late.csv", deadline)
        received = ReceivedAttempts(self.journals[journal_dir], lab, all_results)
        people = self._people_of(journal_dir, lab, received)
        history = decision_history.replay(received.journal)
        decision_history.add_facts_of_version_8(history, directory)
        book = Book(lab, people, rules, deadline, directory, received, history=history)
        reader = DeadlineReader(book, received)
        reader.match_upload_times()
        reader.compute_grades(
            late_entries, self._used_free_days(book, reader.everyone().values())
        )
        return book

    # --- writing ---

    def save(self, *shown_books: Book) -> None:
        """Writes the command's new inputs to disk, and records in the journals that the
        instructor has seen the grades in these books."""
        for book in shown_books:
            book.received_attempts.record_newly_graded()
            decision_history.record(book.received_attempts.journal, book.history)
        if self._substitute_journal:
            self._substitute_journal.save()
            return
        self._write_files()
        for book in shown_books:
            late_file.add_blank_times(f"{book.directory}/late.csv", book.untimed_labels)
        self.new_roster = None

    def _write_files(self) -> None:
        """Writes the journals, and each directory's roster.csv.

        After a crash, the next command would mistake an outdated roster.csv for an
        edit. So the file is removed after the entry that preserves its content is
        written, and before the entry that replaces it.
        """
        for journal in self.journals.values():
            journal.save(until=self._events_before_command[journal])
        for directory in filter(self._is_copy_different, self.directories):
            Path(directory, ROSTER_COPY).unlink(missing_ok=True)
        for journal in self.journals.values():
            journal.save()
        for directory, rosters in self.enrollment.rosters_in_force.items():
            write_changed(f"{directory}/{ROSTER_COPY}", rosters[-1].data)
