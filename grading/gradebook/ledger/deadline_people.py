"""Finds the people of one deadline, their teams, and each attempt's authors.

An upload counts for the team that its authors were in when the grader received it.

If the list cannot identify a submission's authors, DIR/who.csv does, with one
line per author:

    submission_9001,400101
"""
import collections
import dataclasses
import os
import typing

from grading.formats import people, spreadsheet
from grading.formats.people import Person
from grading.gradebook.ledger import teams
from grading.gradebook.ledger.authors import (
    Author,
    AuthorMatcher,
    Match,
    authors_of,
    may_be_group,
)
from grading.gradebook.ledger.teams import Teams
from grading.gradebook.lists import team_names
from grading.gradebook.lists.enrollment import Enrollment
from grading.gradebook.lists.people_index import PeopleIndex
from grading.gradebook.lists.roster_file import WHO_FILE
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.records.events import LegacyState
from grading.gradebook.scoring.overrides import did_you_mean
from grading.results.results import Result
from grading.support.errors import Fatal


class Credit(typing.NamedTuple):
    """The people for whom an upload counts."""

    owners: list[Person]  # those who handed it in
    members: list[Person]  # the owners and their teammates


def complete_authors(declared: list[Person], matches: list[Match]) -> list[Person]:
    """Returns a submission's authors, given those that who.csv declares. If who.csv
    only chooses between namesakes, the other matched authors are included."""
    namesakes = [
        person
        for match in matches
        if match.person is None
        for person in match.candidates + match.ruled_out
    ]
    if not any(person in declared for person in namesakes):
        return list(declared)
    return declared + certain_people(matches)


def certain_people(matches: list[Match]) -> list[Person]:
    return [match.person for match in matches if match.person is not None]


class DeadlinePeople:
    """The people of one deadline. history: its teams, oldest first."""

    def __init__(
        self,
        directory: str,
        enrollment: Enrollment,
        legacy_state: LegacyState,
        history: list[Teams],
    ) -> None:
        self.enrollment, self.legacy_state, self.team_history = (
            enrollment,
            legacy_state,
            history,
        )
        self.registry = enrollment.registry
        self.enrolled_uids = (
            enrollment.enrolled_uids
        )  # the uids of the current students
        self.rosters = enrollment.rosters_of(directory)
        self.own_roster = enrollment.current_roster(directory)
        # The roster that exports use: the deadline's own, or else the term's.
        self.current_roster = self.own_roster or enrollment.current_roster(
            enrollment.term_dir
        )
        # Each student's last row for this deadline, from the lists of all sections.
        self.rows: dict[str, Person] = {}
        for roster in enrollment.rosters_in_force.get(directory, []):
            self.rows |= roster.rows
        self.participant_numbers = (
            self.registry.with_current_uids(legacy_state.numbers)
            | enrollment.participant_numbers[directory]
        )
        self.remarks = list(self.current_roster.remarks) if self.current_roster else []
        self._indexes = {version: self._build_index(version) for version in history}
        self.index = self._indexes[history[-1]]
        self.by_uid = dict(self.index.by_uid)
        # By label: the teams that an upload was handed in with.
        self._teams_at_upload: dict[str, Teams] = {}
        # By label: the key of the team whose name the upload has.
        self.group_of: dict[str, str] = {}
        # By label: the uids of everyone affected by a change of the upload's team.
        self.regrouped: dict[str, set[str]] = {}
        self.possible_authors: set[str] = set()  # possible owners of ambiguous work
        self.ambiguous_names: set[str] = set()  # the names of ambiguous submissions
        self.suspected_groups: list[str] = []  # possible groups with unknown members
        self.strangers: dict[str, Person] = {}  # by uid
        # By uid: the name under which this deadline's journal knows a stranger.
        # Unlike the uid, it does not depend on other deadlines.
        self.journal_names: dict[str, str] = {}
        self._who_path = os.path.join(directory, WHO_FILE)
        # By submission: the authors in who.csv, and the first of their lines.
        self._authors_in_who: dict[str, list[Person]] = {}
        self._line_in_who: dict[str, int] = {}
        if self.current_roster and os.path.exists(self._who_path):
            self._read_who()

    def _build_index(self, current: Teams) -> PeopleIndex:
        """Returns an index of everyone, with these teams and this deadline's
        participant numbers."""
        if self.current_roster is None:
            return PeopleIndex([])
        rows = self.rows | self.current_roster.rows
        return PeopleIndex(
            [
                dataclasses.replace(
                    person,
                    team=current.name_of(uid),
                    number=self.participant_numbers.get(uid, ""),
                    id=rows.get(uid, person).id,
                )
                for uid, person in self.registry.people.items()
            ]
        )

    def _read_who(self) -> None:
        """Reads who.csv. Raises Fatal if a line does not name exactly one student."""
        for line_number, cells in spreadsheet.lines(self._who_path, {"submission"}):
            submission, student, *_ = [*cells, "", ""]
            submission = submission.removesuffix(".html")
            person = self.find_student(student)
            is_header = line_number == 1 and student.casefold() in ("student", "who")
            if person is not None:
                self._authors_in_who.setdefault(submission, []).append(person)
                self._line_in_who.setdefault(submission, line_number)
            elif not is_header:
                raise Fatal(
                    f'{self._who_path}:{line_number}: "{student}" is not the '
                    "name, id or address of one person in the roster"
                )

    def _add_remark(self, remark: str) -> None:
        if remark not in self.remarks:
            self.remarks.append(remark)

    # --- people ---

    def display_name(self, person: Person) -> str:
        """Returns the person's name, with an id if the name is ambiguous."""
        candidates = self.index.with_any_word([person.name])
        namesakes = {other.uid for other in candidates if other.name == person.name}
        if len(namesakes) > 1 and person.id:
            return f"{person.name} ({person.id})"
        return person.name

    def find_exact(self, text: str) -> Person | None:
        """Returns the only person with this name or id, or None."""
        matches = self.index.find(text, [text])
        if not matches and (text.isdecimal() or people.is_hidden(text)):
            number = people.number_of(text)
            candidates = self.index.with_any_word([number])
            matches = [person for person in candidates if person.number == number]
            other = self.registry.with_number(number)  # in another assignment
            if not matches and other and other.names and not other.keys:
                return self.by_uid.get(other.uid)
        return matches[0] if len(matches) == 1 else None

    def find_student(self, text: str) -> Person | None:
        """Returns the only person with this name, id or short form of an id, or
        None."""
        if person := self.find_exact(text):
            return person
        matches = self.index.with_short_form(text)
        if len(matches) != 1 or self.index.find(text, [text]):
            return None
        return matches[0]

    def with_teammates(self, owners: typing.Iterable[Person]) -> list[Person]:
        """Returns these people and their teammates."""
        by_uid = {
            member.uid: member
            for owner in owners
            for member in [owner, *self.index.team_members(owner.team)]
        }
        return list(by_uid.values())

    # --- authors ---

    def is_test_student(self, result: Result) -> bool:
        """Whether Canvas's Test Student uploaded this result. If so, adds a remark.
        Returns False if the roster or who.csv assigns the work to a real student."""
        author = authors_of(result)[0]
        if author.name not in people.TEST_STUDENT or not result.id.isdecimal():
            return False
        if result.name in self._authors_in_who:
            return False
        for person in self.index.find(author.name, author.keys):
            # Earlier releases may have stored the Test Student, now unlisted.
            has_its_name = not person.names.isdisjoint(people.TEST_STUDENT)
            if person.uid in self.enrolled_uids or not has_its_name:
                return False
        self._add_remark(f"{result.name} is ignored: it is from Canvas's Test Student")
        return True

    def assign_authors(
        self, results: list[Result], attempts: ReceivedAttempts
    ) -> dict[str, Credit]:
        """Returns for whom each result counts, by label."""
        self._attempts = attempts
        self._check_who({result.name for result in results})
        row_index = PeopleIndex(list(self.rows.values()))
        indexes = [*self._indexes.values(), row_index]
        matcher = AuthorMatcher(
            self.index, indexes, self._authors_in_who, self._enrolled_at_arrival
        )
        owners = list(map(self._find_owners, results, matcher.match(results)))
        self._assign_unmatched(results, owners)
        credits = {
            result.label: self._credit(result, authors)
            for result, authors in zip(results, owners)
        }
        if len(self.team_history) > 1:
            self._restore_upload_teams(
                sorted(results, key=attempts.arrival_time), credits
            )
        for stranger in self.strangers.values():
            self.index.add(stranger)
        return credits

    def _enrolled_at_arrival(
        self, result: Result, candidates: list[Person]
    ) -> list[Person]:
        """Returns the candidates who were in the class when an attempt arrived, so that
        the attempt keeps its author when a namesake joins. The first roster after the
        arrival shows who was in the class; a roster that is passed to `report` corrects
        that."""
        corrections = [
            roster.event.time
            for roster in self.rosters
            if roster.event.command == "report"
        ]
        if result.label in self.legacy_state.owners and not corrections:
            uid = self.registry.current_uid(self.legacy_state.owners[result.label])
            return [person for person in candidates if person.uid == uid]
        time = max([self._attempts.arrival_time(result), *corrections])
        roster_time = self.enrollment.next_roster_time(time)
        return [person for person in candidates if person.since <= roster_time]

    def _possible_teams(self, result: Result) -> list[Teams]:
        """Returns all versions of the teams. Those at the result's arrival come first,
        but they may lack its authors."""
        time = self._attempts.arrival_time(result)
        return teams.teams_since(self.team_history, time) + self.team_history[::-1]

    def _credit(self, result: Result, owners: list[Person]) -> Credit:
        """Returns the team for which an upload counts, and notes if that team has
        changed since."""
        if len(self.team_history) == 1 or owners[0].uid not in self.by_uid:
            return Credit(owners, self.with_teammates(owners))
        with_owner = (
            version
            for version in self._possible_teams(result)
            if owners[0].uid in version.name_by_uid
        )
        at_upload = self._teams_at_upload.setdefault(
            result.label, next(with_owner, self.team_history[-1])
        )
        # It was handed in at some time after the last download that lacked it.
        versions = teams.teams_since(
            self.team_history, self._attempts.last_time_absent(result)
        )
        members = {uid for owner in owners for uid in at_upload.team_of(owner.uid)}
        if concerned := teams.affected_by_regrouping(at_upload, versions, members):
            self.regrouped[result.label] = concerned
            if result.name in self._authors_in_who:
                members = teams.constant_teammates(
                    versions, [owner.uid for owner in owners]
                )
        return Credit(owners, [self.by_uid[uid] for uid in sorted(members)])

    def _restore_upload_teams(
        self, results: list[Result], credits: dict[str, Credit]
    ) -> None:
        """Puts everyone into the team of their last upload, so that a team's name
        keeps its meaning in the instructor's files."""
        names: dict[str, str] = {}
        for label in (
            result.label for result in results if result.label in self._teams_at_upload
        ):
            owners, members = credits[label]
            name = self._teams_at_upload[label].name_of(owners[0].uid)
            names |= {member.uid: name for member in members}
        taken = set(map(team_names.key_of, names.values()))
        for uid, person in self.by_uid.items():
            if uid in names or team_names.key_of(person.team) in taken:
                person.team = names.get(uid, "")
        self.index = PeopleIndex(list(self.by_uid.values()))

    def _check_who(self, submissions: set[str]) -> None:
        """Adds a remark for each line of who.csv that names no submission."""
        for submission, line_number in self._line_in_who.items():
            is_old_id = self.find_exact(submission) in self._authors_in_who[submission]
            if submission not in submissions and not is_old_id:
                self._add_remark(
                    f"{self._who_path}:{line_number}: "
                    f'there is no submission "{submission}"'
                    + did_you_mean(submission, submissions)
                )

    def _find_owners(self, result: Result, matches: list[Match]) -> list[Person]:
        """Returns the listed people who certainly wrote a submission."""
        if result.name in self._authors_in_who:
            if matches[0].person is None:
                # Called only to record the upload's group in `group_of`.
                self._teams_named(matches[0].author)
            return complete_authors(self._authors_in_who[result.name], matches)
        owners = certain_people(matches)
        for match in matches:
            author = match.author
            if match.is_ambiguous:
                self._ask_which_person(match)
            elif match.person is None:
                owners += self._team_of(match)
            elif may_be_group(author, match.person) and not self._has_team(
                match.person
            ):
                self._suspect_group(author.name)
        return owners

    def _has_team(self, person: Person) -> bool:
        return any(version.name_of(person.uid) for version in self.team_history)

    def _teams_named(self, author: Author) -> list[list[Person]]:
        """Returns the teams that an author's name may stand for. If there is only one,
        notes it as the upload's group."""
        for possible in self._possible_teams(author.result):
            index = self._indexes[possible]
            if author.system == "Canvas":  # it strips symbols: "c" may be "C++"
                matching_teams = index.teams_with_letters(author.name)
            else:
                matching_teams = index.teams_named(author.team_name)
            if len(matching_teams) == 1:
                self._teams_at_upload[author.result.label] = possible
                self.group_of[author.result.label] = team_names.key_of(
                    matching_teams[0][0].team
                )
            if matching_teams:
                return matching_teams
        return []

    def _team_of(self, match: Match) -> list[Person]:
        """Returns the team that an unmatched author's name stands for, if any."""
        author = match.author
        matching_teams = self._teams_named(author)
        # In the name of a Moodle team's work, the number is the team's.
        is_moodle_team = author.system == "Moodle" and len(matching_teams) > 0
        if match.ruled_out and not is_moodle_team:
            self._reject_namesakes(match)
            return []
        if len(matching_teams) > 1:
            self._ask_which_team(author, matching_teams)
            return []
        return (
            matching_teams[0]
            if matching_teams
            else self.index.find_joint_name(author.name)
        )

    def _reject_namesakes(self, match: Match) -> None:
        """Adds a remark for each student who has the author's name, but another id."""
        submission = match.author.result.name
        for person in match.ruled_out:
            self._add_remark(
                f"{submission} does not count for {person.name}, who has another "
                "id: pass a current roster with --roster, or, if they are the "
                f"same person, add {submission},{self.unique_key(person)} to "
                f"{self._who_path}"
            )
            if not match.author.is_alone:  # no stranger's work will cause a doubt
                self.possible_authors.add(person.uid)

    def _suspect_group(self, name: str) -> None:
        if name not in self.suspected_groups:
            self.suspected_groups.append(name)

    def _ask_which_person(self, match: Match) -> None:
        """Asks for a line in who.csv that chooses between students."""
        choices = []
        for person in match.candidates:
            key = self.unique_key(person)
            choices.append(key if key == person.name else f"{person.name} ({key})")
        if match.is_contested:
            choices.append("a namesake who is not part")
        self._ask_for_author(match.author, choices, match.candidates)

    def _ask_which_team(self, author: Author, teams: list[list[Person]]) -> None:
        """Asks for a line in who.csv that chooses between teams. One member is enough,
        since work counts for the whole team."""
        firsts = [members[0] for members in teams]
        self._ask_for_author(
            author, [f"team {person.team}" for person in firsts], firsts
        )
        self.possible_authors.update(
            person.uid for person in self.with_teammates(firsts)
        )

    def _ask_for_author(
        self, author: Author, choices: list[str], possible: list[Person]
    ) -> None:
        """Marks a submission as ambiguous, and suggests lines for who.csv."""
        submission = author.result.name
        self.possible_authors.update(person.uid for person in possible)
        self.ambiguous_names.add(submission)
        entries = [f"{submission},{self.unique_key(person)}" for person in possible]
        self._add_remark(
            f"{author.name} may be {' or '.join(choices)} of the roster: the "
            f"submission does not count until an entry in {self._who_path} names its "
            f"author: {' or '.join(entries)}"
        )

    def unique_key(self, person: Person) -> str:
        """Returns an id that only this person has, or else the name."""
        for key in sorted(person.keys) or [person.id]:
            if key and self.find_exact(key):
                return key
        return person.name

    def _assign_unmatched(
        self, results: list[Result], owners: list[list[Person]]
    ) -> None:
        """Finds authors for the results that match no student, and adds them to the
        results' empty lists in `owners`. Results with ids come first, so that a result
        without ids can reuse their authors."""
        by_name = collections.defaultdict(list)
        unmatched = []
        for result, authors in zip(results, owners):
            if authors:
                by_name[result.name].append(authors)
            else:
                unmatched.append((result, authors))
        with_ids = [(result, authors) for result, authors in unmatched if result.keys]
        others = [(result, authors) for result, authors in unmatched if not result.keys]
        strangers: dict[str, list[Person]] = {}  # by submission
        for result, authors in with_ids + others:
            if self._inherits_authors(result, by_name[result.name]):
                authors += by_name[result.name][0]
            elif not result.keys and result.name in strangers:
                authors += strangers[result.name]
            else:
                authors += self._add_strangers(result)
                strangers.setdefault(result.name, authors)

    def _inherits_authors(self, result: Result, others: list[list[Person]]) -> bool:
        """Whether an attempt without ids gets the authors of other attempts with the
        same name. Those attempts must all have the same authors. If the name is
        ambiguous, the attempt must also have a number.

        others: the authors of each of those attempts.
        """
        if result.keys:
            return False
        if result.name in self.ambiguous_names and not result.id:
            return False
        teams = {frozenset(person.uid for person in authors) for authors in others}
        return len(teams) == 1

    def _add_strangers(self, result: Result) -> list[Person]:
        """Returns a person for each author of a submission that matches no student."""
        strangers = []
        for author in authors_of(result):
            stranger = self.registry.find_or_add_stranger(
                author.name, author.ids, result.name, self.journal_names
            )
            self.strangers[stranger.uid] = stranger
            id_ = people.first_of(author.ids) or result.name
            self.journal_names.setdefault(stranger.uid, f"?{author.name} {id_}")
            strangers.append(stranger)
        return strangers
