"""Replays the rosters of a deadline, to find its teams at each time.

Teams may change while a deadline is open, and an upload counts for the team that handed
it in. So a deadline has a *history*: a list of Teams, oldest first. A roster with a
team column changes the history in one of two ways:

- A Moodle worksheet, or a roster that comes with a download, shows the teams from then
  on. It adds a version to the history.
- Any other roster that is passed to `report` is a *correction*. It replaces the whole
  history, as if the teams had always been this way.

A *worksheet* is Moodle's roster for one assignment. `roster.event.command` is the
command that got the roster, such as "grade" or "report". It is FROM_COPY if the
instructor has edited DIR/roster.csv instead.

Start with replay().  Students are identified by uid, and teams by team_names.key_of().
"""
import collections
import json

from grading.gradebook.lists import team_names
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import events
from grading.gradebook.records.events import FROM_COPY


class Teams:
    """One version of a deadline's teams."""

    def __init__(
        self, name_by_uid: dict[str, str], since: float = 0, is_inherited: bool = False
    ) -> None:
        # Each student's team, or a placeholder such as "N/A" for no team.
        self.name_by_uid = name_by_uid
        self.since = since  # the Unix time from which this version applies
        # The uids of each team's members, by team_names.key_of() its name.
        self.members_by_key = members_by_team(name_by_uid)
        # Inherited teams come from the term's roster or another one, and may not
        # apply to this deadline.
        self.is_inherited = is_inherited and bool(self.members_by_key)

    @property
    def are_known(self) -> bool:
        """Whether these teams come from one of the deadline's own rosters."""
        return bool(self.members_by_key) and not self.is_inherited

    def name_of(self, uid: str) -> str:
        """Returns the name of the student's team; "" if the student works alone."""
        name = self.name_by_uid.get(uid, "")
        return name if team_names.key_of(name) else ""

    def team_of(self, uid: str) -> frozenset[str]:
        """Returns the uids of the student and the teammates."""
        members = self.members_of(self.name_of(uid))
        return members if members else frozenset([uid])

    def members_of(self, name: str) -> frozenset[str]:
        """Returns the uids of the members of the team with this name."""
        return self.members_by_key.get(team_names.key_of(name), frozenset())

    def updated_by(self, roster: RosterFile) -> "Teams":
        """Returns the next version of the teams, which a later roster shows."""
        new_names = team_names_in(roster)
        # A worksheet may show one section, and then says nothing about the others.
        if not roster.is_worksheet or not self.are_known:
            new_names |= teams_of_missing(self.name_by_uid, new_names)
        return Teams(self.name_by_uid | new_names, roster.event.time)


def team_names_in(roster: RosterFile | None) -> dict[str, str]:
    """Returns a roster's team names, by uid."""
    return {uid: row.team for uid, row in roster.rows.items()} if roster else {}


def checksum(roster: RosterFile) -> str:
    """Returns a checksum of a roster's teams, to tell whether an edit changed them."""
    teams = sorted(team_names_in(roster).items()) if roster.has_teams else []
    return events.checksum(json.dumps(teams).encode())


def redefines_teams(roster: RosterFile, last_checksum: str) -> bool:
    """Returns whether this roster redefines the teams. An edited DIR/roster.csv does so
    only if its teams differ from the previous roster's."""
    if roster.event.command == FROM_COPY:
        return checksum(roster) != last_checksum
    return roster.is_worksheet or roster.event.command in ("grade", "report")


def apply_roster(history: list[Teams], roster: RosterFile) -> list[Teams]:
    """Returns the history of the teams after a roster that has teams. A correction
    replaces the whole history."""
    old, new = history[-1], history[-1].updated_by(roster)
    is_correction = not roster.is_worksheet and roster.event.command != "grade"
    if is_correction or not history[0].are_known:
        return [new]
    return history if new.name_by_uid == old.name_by_uid else [*history, new]


def apply_roster_without_teams(history: list[Teams], roster: RosterFile) -> list[Teams]:
    """Returns the history after `report` was given a roster without teams.

    That roster may be meant to end the teams, or only to add a student. So the teams
    are marked as inherited, which makes disputes.py check them.
    """
    if roster.event.ends_teams:  # it answered a doubt about inherited teams
        return [Teams({})]
    if len(history) > 1:
        return history
    return [Teams(history[0].name_by_uid, is_inherited=True)]


def replay(first: Teams, rosters: list[RosterFile], last_checksum: str) -> list[Teams]:
    """Applies the rosters to the first teams, and returns each version of the teams,
    oldest first.

    last_checksum: the checksum() of the roster that the first teams came from.
    """
    history = [first]
    for roster in rosters:
        if roster.event.command == "report" and not roster.has_teams:
            history = apply_roster_without_teams(history, roster)
        if roster.has_teams and redefines_teams(roster, last_checksum):
            history = apply_roster(history, roster)
        last_checksum = checksum(roster)
    return history


def teams_since(history: list[Teams], time: float) -> list[Teams]:
    """Returns the version of the teams that applied at this time, and all later
    versions."""
    changes_so_far = sum(1 for version in history[1:] if version.since <= time)
    return history[changes_so_far:]


def affected_by_regrouping(
    at_upload: Teams, versions: list[Teams], members: set[str]
) -> set[str]:
    """Returns everyone who was or is a teammate of these members, if their team has
    changed. Otherwise returns an empty set.

    at_upload: the teams that the work was handed in with.
    versions: the versions of the teams to compare them with.
    """
    other_teams = []
    for version in versions:
        other_teams += differing_teams(at_upload, version, members)
    return members.union(*other_teams) if other_teams else set()


def differing_teams(
    at_upload: Teams, version: Teams, members: set[str]
) -> list[frozenset[str]]:
    """Returns the teams of `version` that contradict these members' team at upload."""
    differing = []
    is_earlier = version.since <= at_upload.since
    for uid in members:
        if is_earlier and not version.name_of(uid):
            continue  # forming a team before handing in is not a change
        if version.team_of(uid) != at_upload.team_of(uid):
            differing.append(version.team_of(uid))
    # The team has also changed if its name belongs to other people entirely.
    same_name = version.members_of(at_upload.name_of(min(members)))
    if same_name and same_name.isdisjoint(members):
        differing.append(same_name)
    return differing


def constant_teammates(history: list[Teams], uids: list[str]) -> set[str]:
    """Returns these people, and those who were their teammates in every version."""
    constant = set(uids)
    for uid in uids:
        teams = [version.team_of(uid) for version in history]
        constant |= frozenset.intersection(*teams)
    return constant


def teams_of_missing(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """Returns the team names, by uid, of the people whom a new roster lacks.

    Such a person stays in a team only if its other members are unchanged, since the
    team's name may have been reused. Otherwise the person's team "Red" becomes "Red
    before".

    old, new: the team names by uid, before and in the new roster.
    """
    # Both are by the team's key, and have only the people in the new roster.
    old_members = members_by_team({uid: old.get(uid, "") for uid in new})
    new_members = members_by_team(new)
    new_name_of = {members: new[min(members)] for members in new_members.values()}
    taken_keys = {*new_members, *map(team_names.key_of, old.values())}

    def current_name(team: str) -> str:
        key = team_names.key_of(team)
        if key not in old_members and key not in new_members:
            return team  # the new roster says nothing about this team
        if old_members.get(key) in new_name_of:
            return new_name_of[old_members[key]]  # the same people, perhaps renamed
        return team_names.former_name(team, taken_keys)

    return {uid: current_name(team) for uid, team in old.items() if uid not in new}


def members_by_team(teams: dict[str, str]) -> dict[str, frozenset[str]]:
    """Returns the uids of each team's members, by the team's key.

    teams: each student's team name, by uid.
    """
    members = collections.defaultdict(set)
    for uid, team in teams.items():
        if team_names.key_of(team):
            members[team_names.key_of(team)].add(uid)
    return {key: frozenset(uids) for key, uids in members.items()}
