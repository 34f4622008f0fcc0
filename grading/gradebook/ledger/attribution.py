"""Decides for whom each submission counts.

A submission's *owners* are those who handed it in. They are found in this order:

1. who.csv names them (who_file.py).
2. The submission names students of the roster (authors.py).
3. The submission has a team's name, or a joint name such as "ann+bob".
4. Otherwise each author becomes a *stranger*, a person whom no roster lists.

The submission then counts for the team that its owners were in when the grader received
it. Whatever is unclear is recorded in the DeadlinePeople, so that the affected grades
are withheld. A *label* identifies an attempt, and a *uid* a person.

Teams may change during a deadline, so `team_history` has a *version* of them for each
change. A submission's `keys` are the stable ids of its authors, such as logins.
"""
import collections
import typing

from grading.formats import people
from grading.formats.people import Person
from grading.gradebook.ledger import teams
from grading.gradebook.ledger.authors import (
    Author,
    AuthorMatcher,
    Match,
    authors_of,
    may_be_group,
)
from grading.gradebook.ledger.deadline_people import DeadlinePeople
from grading.gradebook.ledger.teams import Teams
from grading.gradebook.lists import team_names
from grading.gradebook.lists.people_index import PeopleIndex
from grading.gradebook.records.attempts import ReceivedAttempts
from grading.gradebook.scoring.spelling import did_you_mean
from grading.results.results import Result


class Credit(typing.NamedTuple):
    """The people for whom an upload counts."""

    owners: list[Person]  # those who handed it in
    members: list[Person]  # the owners and their teammates


class Attribution:
    """Finds the owners and teams of one deadline's submissions."""

    def __init__(
        self, deadline_people: DeadlinePeople, received: ReceivedAttempts
    ) -> None:
        self.people = deadline_people
        self.received = received
        self.who = deadline_people.who  # the entries of who.csv
        self.team_history = deadline_people.team_history
        # By label: the version of the teams that an upload was handed in with.
        self._teams_at_upload: dict[str, Teams] = {}

    def assign(self, results: list[Result]) -> dict[str, Credit]:
        """Returns for whom each result counts, by label."""
        self._check_who({result.name for result in results})
        matches = self._author_matcher().match(results)
        owners = list(map(self._find_owners, results, matches))
        self._assign_unmatched(results, owners)
        credits = {
            result.label: self._credit(result, authors)
            for result, authors in zip(results, owners)
        }
        if len(self.team_history) > 1:
            self._restore_upload_teams(results, credits)
        for stranger in self.people.strangers.values():
            self.people.index.add(stranger)
        return credits

    def _check_who(self, submissions: set[str]) -> None:
        """Adds a remark for each entry of who.csv that names no submission."""
        for submission, line_number in self.who.first_line.items():
            # An entry may instead pair a student's old id with the new one.
            student = self.people.find_exact(submission)
            is_old_id = student in self.who.authors[submission]
            if submission not in submissions and not is_old_id:
                self.people.add_remark(
                    f"{self.who.path}:{line_number}: "
                    f'there is no submission "{submission}"'
                    + did_you_mean(submission, submissions)
                )

    # --- owners ---

    def _author_matcher(self) -> AuthorMatcher:
        """Returns a matcher that knows every team that a roster has ever shown."""
        rows = self.people.rows.values()
        current_rows = PeopleIndex([row for row in rows if row.team])
        return AuthorMatcher(
            index=self.people.index,
            team_indexes=[*self.people.index_by_teams.values(), current_rows],
            declared=self.who.authors,
            enrolled_at_arrival=self._enrolled_at_arrival,
        )

    def _enrolled_at_arrival(
        self, result: Result, candidates: list[Person]
    ) -> list[Person]:
        """Returns the candidates who were in the class when an attempt arrived, so that
        the attempt keeps its author when a namesake joins.

        The first roster after the arrival shows who was in the class. A roster that is
        passed to `report` corrects that.
        """
        correction_times = [
            roster.event.time
            for roster in self.people.rosters
            if roster.event.command == "report"
        ]
        # If the journal began with the attempt's author, that choice stands.
        initial_owners = self.people.initial_state.owners
        if result.label in initial_owners and not correction_times:
            uid = self.people.registry.current_uid(initial_owners[result.label])
            return [person for person in candidates if person.uid == uid]
        time = max([self.received.arrival_time(result), *correction_times])
        roster_time = self.people.enrollment.next_roster_time(time)
        return [person for person in candidates if person.since <= roster_time]

    def _find_owners(self, result: Result, matches: list[Match]) -> list[Person]:
        """Returns the people of the rosters who certainly wrote a submission.

        matches: one for each author that the submission names.
        """
        if result.name in self.who.authors:
            if matches[0].person is None:
                self._find_teams(matches[0].author)  # only to record the upload's group
            return complete_authors(self.who.authors[result.name], matches)
        owners = certain_people(matches)
        for match in matches:
            if match.is_ambiguous:
                self._ask_which_person(match)
            elif match.person is None:
                owners += self._team_of(match)
            else:
                self._check_for_group(match.author, match.person)
        return owners

    def _check_for_group(self, author: Author, uploader: Person) -> None:
        """Adds the author's name to `suspected_groups` if it may be a group that no
        roster shows."""
        has_team = any(version.name_of(uploader.uid) for version in self.team_history)
        is_suspect = may_be_group(author, uploader) and not has_team
        if is_suspect and author.name not in self.people.suspected_groups:
            self.people.suspected_groups.append(author.name)

    def _team_of(self, match: Match) -> list[Person]:
        """Returns the team that an unmatched author's name stands for, if any."""
        author = match.author
        matching_teams = self._find_teams(author)
        # In the name of a Moodle team's work, the number is the team's.
        is_moodle_team = author.system == "Moodle" and len(matching_teams) > 0
        if match.ruled_out and not is_moodle_team:
            self._reject_namesakes(match)
            return []
        if len(matching_teams) > 1:
            self._ask_which_team(author, matching_teams)
            return []
        if matching_teams:
            return matching_teams[0]
        return self.people.index.find_joint_name(author.name)

    def _find_teams(self, author: Author) -> list[list[Person]]:
        """Returns the members of each team that an author's name may stand for. If
        there is only one such team, records it as the upload's group."""
        label = author.result.label
        for version in self._team_versions_for(author.result):
            index = self.people.index_by_teams[version]
            if author.system == "Canvas":  # it strips symbols: "c" may be "C++"
                matching_teams = index.teams_with_letters(author.name)
            else:
                matching_teams = index.teams_named(author.team_name)
            if len(matching_teams) == 1:
                (members,) = matching_teams
                self._teams_at_upload[label] = version
                self.people.group_of[label] = team_names.key_of(members[0].team)
            if matching_teams:
                return matching_teams
        return []

    # --- questions for the instructor ---

    def _reject_namesakes(self, match: Match) -> None:
        """Adds a remark for each student who has the author's name, but another id."""
        submission = match.author.result.name
        for person in match.ruled_out:
            self.people.add_remark(
                f"{submission} does not count for {person.name}, who has another "
                "id: pass a current roster with --roster, or, if they are the "
                f"same person, add {submission},{self.people.unique_key(person)} to "
                f"{self.who.path}"
            )
            # A sole author becomes a stranger, which already causes a doubt.
            if not match.author.is_alone:
                self.people.possible_authors.add(person.uid)

    def _ask_which_person(self, match: Match) -> None:
        """Asks for an entry in who.csv that chooses between students."""
        choices = []
        for person in match.candidates:
            key = self.people.unique_key(person)
            choices.append(key if key == person.name else f"{person.name} ({key})")
        if match.is_contested:
            choices.append("a namesake who is not part")  # "... of the roster"
        self._ask_for_author(match.author, choices, match.candidates)

    def _ask_which_team(self, author: Author, candidates: list[list[Person]]) -> None:
        """Asks for an entry in who.csv that chooses between teams. One member is
        enough, since work counts for the whole team."""
        representatives = [members[0] for members in candidates]
        choices = [f"team {person.team}" for person in representatives]
        self._ask_for_author(author, choices, representatives)
        all_members = self.people.with_teammates(representatives)
        self.people.possible_authors.update(person.uid for person in all_members)

    def _ask_for_author(
        self, author: Author, choices: list[str], candidates: list[Person]
    ) -> None:
        """Marks a submission as ambiguous, and suggests entries for who.csv."""
        submission = author.result.name
        self.people.possible_authors.update(person.uid for person in candidates)
        self.people.ambiguous_names.add(submission)
        keys = [self.people.unique_key(person) for person in candidates]
        entries = [f"{submission},{key}" for key in keys]
        self.people.add_remark(
            f"{author.name} may be {' or '.join(choices)} of the roster: the "
            f"submission does not count until an entry in {self.who.path} names its "
            f"author: {' or '.join(entries)}"
        )

    # --- submissions that match no student ---

    def _assign_unmatched(
        self, results: list[Result], owners: list[list[Person]]
    ) -> None:
        """Fills the empty lists in `owners`, which has one list for each result.

        Results with ids come first, so that a result without ids can reuse their
        authors.
        """
        owners_by_name = collections.defaultdict(list)  # of the matched results
        unmatched = []
        for result, authors in zip(results, owners):
            if authors:
                owners_by_name[result.name].append(authors)
            else:
                unmatched.append((result, authors))
        with_ids = [(result, authors) for result, authors in unmatched if result.keys]
        others = [(result, authors) for result, authors in unmatched if not result.keys]
        strangers_by_name: dict[str, list[Person]] = {}
        for result, authors in with_ids + others:
            if self._inherits_owners(result, owners_by_name[result.name]):
                authors.extend(owners_by_name[result.name][0])
            elif not result.keys and result.name in strangers_by_name:
                authors.extend(strangers_by_name[result.name])
            else:
                authors.extend(self._add_strangers(result))
                strangers_by_name.setdefault(result.name, authors)

    def _inherits_owners(
        self, result: Result, other_owners: list[list[Person]]
    ) -> bool:
        """Returns whether an attempt without ids gets the owners of the other attempts
        with its name. Those attempts must all have the same owners. If the name is
        ambiguous, the attempt must also have a number."""
        if result.keys:
            return False
        if result.name in self.people.ambiguous_names and not result.id:
            return False
        distinct = {
            frozenset(person.uid for person in owners) for owners in other_owners
        }
        return len(distinct) == 1

    def _add_strangers(self, result: Result) -> list[Person]:
        """Returns a stranger for each author of a submission that matches no
        student."""
        journal_names = self.people.journal_names
        strangers = []
        for author in authors_of(result):
            stranger = self.people.registry.find_or_add_stranger(
                author.name, author.ids, result.name, uids_with_work=journal_names
            )
            self.people.strangers[stranger.uid] = stranger
            author_id = people.first_of(author.ids) or result.name
            # "?" marks a stranger. The journal stores this name, so it must not change.
            journal_names.setdefault(stranger.uid, f"?{author.name} {author_id}")
            strangers.append(stranger)
        return strangers

    # --- teams ---

    def _team_versions_for(self, result: Result) -> list[Teams]:
        """Returns all versions of the teams, the most likely for this result first. The
        version at its arrival is the most likely, but may lack its authors."""
        time = self.received.arrival_time(result)
        return teams.teams_since(self.team_history, time) + self.team_history[::-1]

    def _credit(self, result: Result, owners: list[Person]) -> Credit:
        """Returns the team for which an upload counts. If that team has changed since,
        also records the affected people in `people.regrouped`."""
        first_owner = owners[0].uid
        if len(self.team_history) == 1 or first_owner not in self.people.by_uid:
            return Credit(owners, self.people.with_teammates(owners))
        with_owner = (
            version
            for version in self._team_versions_for(result)
            if first_owner in version.name_by_uid
        )
        likeliest = next(with_owner, self.team_history[-1])
        at_upload = self._teams_at_upload.setdefault(result.label, likeliest)
        members = {uid for owner in owners for uid in at_upload.team_of(owner.uid)}

        # The work was handed in at some time after the last download that lacked it.
        earliest_time = self.received.last_time_absent(result)
        versions = teams.teams_since(self.team_history, earliest_time)
        if affected := teams.affected_by_regrouping(at_upload, versions, members):
            self.people.regrouped[result.label] = affected
            if result.name in self.who.authors:
                owner_uids = [owner.uid for owner in owners]
                members = teams.constant_teammates(versions, owner_uids)
        return Credit(owners, [self.people.by_uid[uid] for uid in sorted(members)])

    def _restore_upload_teams(
        self, results: list[Result], credits: dict[str, Credit]
    ) -> None:
        """Puts everyone into the team of their last upload, so that a team's name keeps
        its meaning in the instructor's files."""
        team_by_uid: dict[str, str] = {}
        for result in sorted(results, key=self.received.arrival_time):
            if result.label in self._teams_at_upload:
                owners, members = credits[result.label]
                team = self._teams_at_upload[result.label].name_of(owners[0].uid)
                team_by_uid |= {member.uid: team for member in members}
        self.people.move_to_teams(team_by_uid)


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
    """Returns the person of each match that is not ambiguous."""
    return [match.person for match in matches if match.person is not None]
