"""Computes a term's grades from its journals, results and the instructor's files.

Commands reach the grades through a Ledger, which returns a Book for each deadline:

    with grading_dir.lock_for_writing(directory):
        ledger = Ledger(directory, CommandInputs("roster.csv", directory, "report"))
        book = ledger.book(directory, "2")
        ledger.save(book)

The Ledger adds the command's download and roster to the journals only in memory, so its
grades include them. If the command fails before save(), nothing has changed on disk.

A *journal* is a directory's log of events. A *download* is a set of submissions from
the course system, and a *roster* is its table of the class. DIR/roster.csv is a copy of
the current roster; if the instructor edits it, it counts as a new one (FROM_COPY).

Start with Ledger.compute_book().
"""
import dataclasses
import os
import typing
from collections.abc import Iterable
from pathlib import Path

from grading.gradebook.ledger import (
    decision_history,
    disputes,
    free_days,
    initial_teams,
    late_file,
    point_files,
    single_archives,
    teams,
    worksheet_check,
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
    InitialState,
    RosterReceived,
    checksum,
)
from grading.gradebook.records.journal import Journal
from grading.gradebook.settings import term_settings
from grading.gradebook.settings.late_rules import NO_EFFECT, LateRules
from grading.results import results
from grading.results.results import Result
from grading.support.errors import Fatal
from grading.support.storage import write_changed

# The files in a grading directory that the instructor may edit.
INSTRUCTOR_FILES = (
    point_files.OVERRIDES_FILE,
    "late.csv",
    ROSTER_COPY,
    roster_file.WHO_FILE,
    point_files.MANUAL_FILE,
)


class CommandInputs(typing.NamedTuple):
    """The roster and download that a command was given."""

    roster_path: str | None = None  # the value of --roster
    directory: str = ""  # the grading directory that they are for; "" for the term
    command: str = ""  # such as "grade" or "report"
    download: DownloadReceived | None = None


class Ledger:
    """The grades of a term, or of one grading directory outside a term.

    A command that will call save() must hold grading_dir.lock_for_writing() before it
    creates the ledger.
    """

    def __init__(self, directory: str, inputs: CommandInputs = CommandInputs()) -> None:
        """Opens the term that contains `directory`, or else that directory alone."""
        self.term = term_settings.find_term(directory)
        self.deadlines = self.term.deadlines if self.term else []
        # Outside a term, the only grading directory stands in for the term's.
        self.term_dir = str(self.term.directory) if self.term else directory
        self.directories = [self.term_dir]
        self.directories += [deadline.directory for deadline in self.deadlines]
        self.journals = {path: Journal(path) for path in self.directories}
        # A batch or a dry run has a directory of its own. Its journal then replaces
        # the deadline's, and is the only one that save() writes.
        self._substitute_journal = None
        journal_dir = self._journal_dir_of(directory)
        if os.path.realpath(directory) != os.path.realpath(journal_dir):
            self._substitute_journal = Journal(directory)
            self.journals[journal_dir] = self._substitute_journal
        self.enrollment = Enrollment(self.term_dir, self.journals)
        self._books: dict[str, Book] = {}  # a cache, by directory
        self.new_roster: RosterFile | None = None  # from --roster, until save()
        self._add_inputs(inputs)

    @property
    def enrolled_uids(self) -> set[str]:
        """The uids of the current students."""
        return self.enrollment.enrolled_uids

    def _deadline_at(self, directory: str) -> term_settings.Deadline | None:
        """Returns the deadline that a directory belongs to, or None."""
        return self.term.deadline_at(directory) if self.term and directory else None

    def _journal_dir_of(self, directory: str) -> str:
        """Returns the directory of the deadline that contains `directory`, or else the
        term's."""
        deadline = self._deadline_at(directory)
        return deadline.directory if deadline else self.term_dir

    # --- new inputs ---

    def _now(self) -> float:
        """Returns a time that is later than every journal's last event."""
        return max(journal.next_time() for journal in self.journals.values())

    def _add_inputs(self, inputs: CommandInputs) -> None:
        """Adds a command's new inputs to the journals, in memory: any roster.csv that
        the instructor has edited, the download, and --roster."""
        directory = self._journal_dir_of(inputs.directory)
        edits = self._add_edited_rosters()
        # By journal: the number of events that precede the download and --roster.
        self._events_before_command = {
            journal: len(journal.events) for journal in self.journals.values()
        }
        now = self._now()
        download_number = 0
        if inputs.download:
            download_number = self.journals[directory].add_download(
                inputs.download, now
            )
        if download_number and directory in edits and not inputs.roster_path:
            edits[directory].time = now  # the edited roster describes this download
        if edits:
            self.enrollment = Enrollment(self.term_dir, self.journals)
        for edited_dir in edits:
            self._tie_edit_to_download(edited_dir)
            if self.journals[edited_dir].exists:
                self._check_due_date(edited_dir)
        self._enrolled_before = self.enrolled_uids  # before --roster takes effect
        if inputs.roster_path:
            event = self._add_roster(directory, inputs.roster_path, inputs.command)
            event.time, event.download = now, download_number
            self._adopt_roster(directory, event)
            self._check_due_date(directory)

    def _add_edited_rosters(self) -> dict[str, RosterReceived]:
        """Adds each roster.csv that differs from its journal's last roster. Returns the
        new events, by directory."""
        edits = {}
        for directory in filter(self._is_copy_different, self.directories):
            path = f"{directory}/{ROSTER_COPY}"
            edits[directory] = self._add_roster(directory, path, FROM_COPY)
        has_journal = any(journal.exists for journal in self.journals.values())
        if self.term and self.term_dir in edits and not has_journal:
            edits[self.term_dir].time = 0  # the term's roster predates all results
        return edits

    def _tie_edit_to_download(self, directory: str) -> None:
        """Assigns an edited roster to the download of its original, if the edit left
        the teams unchanged. Withdrawing that download then withdraws the edit too."""
        rosters = self.enrollment.rosters_of(directory)
        if len(rosters) < 2:
            return
        original, edited = rosters[-2:]
        if teams.checksum(original) == teams.checksum(edited):
            edited.event.download = original.event.download

    def _is_copy_different(self, directory: str) -> bool:
        """Returns whether DIR/roster.csv exists, and is not the journal's last
        roster."""
        path = Path(directory, ROSTER_COPY)
        if not path.exists():
            return False
        current = self.enrollment.current_roster(directory)
        return current is None or path.read_bytes() != current.data

    def _add_roster(self, directory: str, path: str, command: str) -> RosterReceived:
        """Adds a roster to a journal."""
        data = Path(path).read_bytes()
        roster_file.check_new(path, data)
        event = RosterReceived(checksum(data), path, os.stat(path).st_mtime_ns, command)
        event.time = self._now()
        self.journals[directory].add_roster(event, data)
        return event

    def _rules_of(self, directory: str) -> LateRules:
        """Returns a directory's late rules of today."""
        rules, _ = late_file.read(f"{directory}/late.csv", self._deadline_at(directory))
        return rules

    def _check_due_date(self, directory: str) -> None:
        """Raises Fatal if the roster that has just arrived contradicts the due date."""
        roster = self.enrollment.rosters_of(directory)[-1]
        rules = self._rules_of(directory)
        worksheet_check.check_new(self.journals[directory], roster, rules)

    def withdraw(self, directory: str, number: int) -> None:
        """Withdraws a download and its roster. If that roster is the term's first, and
        other deadlines have results that depend on it, the term keeps a copy of it."""
        journal_dir = self._journal_dir_of(directory)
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
        enrollment, registry = self.enrollment, self.enrollment.registry
        old = enrollment.current_roster(directory)
        if old is None:
            old = enrollment.current_roster(self.term_dir)
        old_numbers = enrollment.participant_numbers[directory]
        enrollment.add_roster(directory, event)
        self.new_roster = new = enrollment.rosters[-1]
        self._enrolled_before = set(map(registry.current_uid, self._enrolled_before))
        if old and not old.is_anonymous and not new.is_anonymous:
            self._check_same_class(old, new)
        if event.command != "report":
            self._check_same_assignment(new, registry.with_current_uids(old_numbers))

    def _check_same_assignment(
        self, new: RosterFile, old_numbers: dict[str, str]
    ) -> None:
        """Raises Fatal if a worksheet's participant numbers contradict those that its
        directory was graded with."""
        if not are_of_different_assignments(new.participant_numbers, old_numbers):
            return
        if attempts.has_results(new.directory):
            raise Fatal(
                f"{new.path} belongs to a different Moodle assignment than "
                f"{new.directory}; if this worksheet is right, withdraw the wrong "
                "download, or pass the worksheet to `grading/grade report` first"
            )

    def _check_same_class(self, old: RosterFile, new: RosterFile) -> None:
        """Raises Fatal if the new roster shares no student with the class, although the
        old roster matches graded work."""
        if new.is_worksheet and new.event.download:
            return  # it may be another section's
        # `predecessors` has the newcomers who may be known students with a new name.
        may_be_known = self._enrolled_before | self.enrollment.predecessors.keys()
        if not may_be_known.isdisjoint(new.rows):
            return
        directory = new.directory if old.directory == new.directory else self.term_dir
        old_path = f"{directory}/{ROSTER_COPY}"
        if not os.path.exists(old_path):
            return
        if not Ledger(self.term_dir)._has_enrolled_work():
            return  # the old roster may have been the wrong one
        remedy = "if the new roster is right, delete the old one"
        if new.is_worksheet:
            remedy = "if it is another section's, grade that section's download with it"
        raise Fatal(f"{new.path} has no students in common with {old_path}: {remedy}")

    def _has_enrolled_work(self) -> bool:
        """Returns whether any current student has a graded attempt."""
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
        """Returns these people's names, sorted and joined for a message."""
        people = self.enrollment.registry.people
        return "; ".join(sorted(people[uid].name for uid in uids))

    # --- one deadline's teams ---

    def _answers_teams_doubt(self, directory: str, lab: str) -> bool:
        """Returns whether `report` was just given a roster for a deadline whose
        inherited teams were in doubt."""
        roster = self.new_roster
        if roster is None or roster.directory != directory:
            return False
        if roster.event.command != "report":
            return False
        # A new Ledger has the grades without that roster, which is not saved yet.
        grades = Ledger(self.term_dir).book(directory, lab).grades.values()
        doubts = (doubt for grade in grades for doubt in grade.doubts)
        return any(disputes.INHERITED_TEAMS_ID in doubt.evidence for doubt in doubts)

    def _people_of(
        self, directory: str, lab: str, received: ReceivedAttempts
    ) -> DeadlinePeople:
        """Returns a deadline's people and teams, by replaying its rosters. If the new
        roster confirms that students work alone, also marks its event with
        `ends_teams`."""
        arrival_times = [download.time for download in received.arrivals]
        first_arrival = min(arrival_times, default=self._now())
        first_teams = initial_teams.find(self.enrollment, directory, first_arrival)
        initial_state = initial_teams.initial_state_of(self.enrollment, directory)
        rosters = self.enrollment.rosters_of(directory)
        history = teams.replay(first_teams, rosters, initial_state.teams_checksum)
        if history[-1].is_inherited and self._answers_teams_doubt(directory, lab):
            # The new roster has no teams, which confirms that students work alone.
            rosters[-1].event.ends_teams = True
            history = [Teams({})]
        return DeadlinePeople(directory, self.enrollment, initial_state, history)

    # --- one deadline's grades ---

    def term_people(self) -> DeadlinePeople:
        """Returns the term's students, without the teams of any one deadline."""
        no_teams = [Teams({})]
        return DeadlinePeople(self.term_dir, self.enrollment, InitialState(), no_teams)

    def own_free_days(self) -> tuple[dict[str, late_file.LateEntry], list[str]]:
        """Returns the entries that give students more free days, by uid, and an error
        for each entry that cannot be applied."""
        entries = late_file.free_days_entries(self.term) if self.term else []
        if not self.term or not entries:
            return {}, []
        if not self.term.charges_by_day:
            return {}, [f'{each.location}: "free days" {NO_EFFECT}' for each in entries]
        return free_days.entries_by_uid(entries, self.term_people())

    def _used_free_days(self, book: Book) -> free_days.UsedFreeDays:
        """Returns the free late days that a book's people used in earlier deadlines."""
        people = book.people.everyone().values()
        if not book.deadline:
            return free_days.used_outside_term(book, people)
        if not book.rules.free_days and not book.own_free_days:
            return free_days.UsedFreeDays({}, {})
        names = [deadline.name for deadline in self.deadlines]
        earlier_deadlines = [
            deadline
            for deadline in self.deadlines[: names.index(book.deadline.name)]
            if deadline.late_rules.accepts_free_days
        ]
        earlier_books = self.graded_books(earlier_deadlines)
        used = free_days.used_in_term(
            [other.require_valid() for other in earlier_books]
        )
        graded = {other.name for other in earlier_books}
        not_graded = [
            deadline.name
            for deadline in earlier_deadlines
            if deadline.weight != 0 and deadline.name not in graded
        ]
        for person in people:
            if not_graded:
                used.doubts.setdefault(
                    person.uid, f"lab {not_graded[0]}: grade it first"
                )
            elif person.is_anonymous and (earlier_books or book.own_free_days):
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
            stored = results.load_brief(directory, lab).values()  # without their code
            by_label = {result.label: result for result in stored}
            new_labels, has_work = pending_by_label.keys() - by_label, bool(by_label)
            for label, result in pending_by_label.items():
                # The pending result keeps the stored one's place among the attempts.
                by_label[label] = results.renewed(by_label.get(label), result)
            book = self.compute_book(directory, lab, list(by_label.values()))
            single_archives.check_authors(book, new_labels, has_work)
            self._books[directory] = book
        return self._books[directory]

    def compute_book(self, directory: str, lab: str, all_results: list[Result]) -> Book:
        """Computes a deadline's grades from these results.

        Raises Fatal if one of the instructor's files cannot be read. An entry that
        matches no student or test only adds a message to Book.errors.
        """
        reader = self.read_deadline(directory, lab, all_results)
        reader.compute_grades(self._used_free_days(reader.book))
        return reader.book

    def read_deadline(
        self, directory: str, lab: str, all_results: list[Result]
    ) -> DeadlineReader:
        """Gathers what a deadline's grades depend on, except the earlier deadlines."""
        deadline = self._deadline_at(directory)
        journal_dir = self._journal_dir_of(directory)
        rules, late_entries = late_file.read(f"{directory}/late.csv", deadline)
        received = ReceivedAttempts(self.journals[journal_dir], lab, all_results)
        people = self._people_of(journal_dir, lab, received)
        history = decision_history.replay(received.journal)
        book = Book(lab, people, rules, deadline, directory, received, history=history)
        book.misfits = worksheet_check.check_stored(
            received.journal, people.rosters, rules
        )
        book.own_free_days, book.errors = self.own_free_days()
        for rule in [] if deadline else rules.idle_settings:
            book.errors.append(f"{directory}/late.csv: {rule} {NO_EFFECT}")
        return DeadlineReader(book, self.read_overrides(directory), late_entries)

    def read_overrides(self, directory: str) -> point_files.OverridesFile:
        return point_files.read_overrides(directory)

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
        edit. So the file is removed after the event that preserves its content is
        written, and before the event that replaces it.
        """
        for journal in self.journals.values():
            journal.save(until=self._events_before_command[journal])
        for directory in filter(self._is_copy_different, self.directories):
            Path(directory, ROSTER_COPY).unlink(missing_ok=True)
        for journal in self.journals.values():
            journal.save()
        for directory, rosters in self.enrollment.rosters_in_force.items():
            write_changed(f"{directory}/{ROSTER_COPY}", rosters[-1].data)
