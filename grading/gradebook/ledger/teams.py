"""Replays the rosters of a deadline, to find its teams at each time.

A Moodle worksheet, or a roster that comes with a download, shows the teams from then
on. Any other list of teams that is passed to `report` corrects all earlier ones.
"""
import collections
import json

from grading.gradebook.lists import team_names
from grading.gradebook.lists.roster_file import RosterFile
from grading.gradebook.records import events
from grading.gradebook.records.events import FROM_COPY


class Teams:
    """The teams of a deadline, from the Unix time `since` on. `name_by_uid` maps each
    student's uid to a team's name, or to a placeholder such as "N/A"."""

    def __init__(
        self, name_by_uid: dict[str, str], since: float = 0, is_inherited: bool = False
    ) -> None:
        self.name_by_uid, self.since = name_by_uid, since
        self._members = members_by_team(name_by_uid)
        # Inherited teams come from the term's roster or another one, and may not
        # apply to this deadline.
        self.is_inherited = is_inherited and bool(self._members)

    @property
    def are_known(self) -> bool:
        """Whether these teams come from one of the deadline's own rosters."""
        return bool(self._members) and not self.is_inherited

    def name_of(self, uid: str) -> str:
        """Returns the name of the student's team; "" if the student works alone."""
        name = self.name_by_uid.get(uid, "")
        return name if team_names.key_of(name) else ""

    def team_of(self, uid: str) -> frozenset[str]:
        """Returns the uids of the student and the teammates."""
        return self.members_of(self.name_of(uid)) or frozenset([uid])

    def members_of(self, name: str) -> frozenset[str]:
        """Returns the uids of the members of the team with this name."""
        return self._members.get(team_names.key_of(name), frozenset())

    def updated_by(self, roster: RosterFile) -> "Teams":
        """Returns the teams as a later roster changes them."""
        new_names = team_names_in(roster)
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
    """Whether this roster redefines the teams. An edited DIR/roster.csv does so only if
    its teams differ from the previous roster's."""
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
    """Returns the history after `report` was given a roster without teams. That roster
    may be meant to end the teams, or only to add a student, so the teams become
    doubtful."""
    if roster.event.ends_teams:
        return [Teams({})]
    if len(history) > 1:
        return history
    return [Teams(history[0].name_by_uid, is_inherited=True)]


def replay(first: Teams, rosters: list[RosterFile], last_checksum: str) -> list[Teams]:
    """Applies the rosters to the first teams, and returns each version of the teams,
    oldest first."""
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
    replacements = [teams for teams in history[1:] if teams.since <= time]
    return history[len(replacements) :]


def affected_by_regrouping(
    at_upload: Teams, versions: list[Teams], members: set[str]
) -> set[str]:
    """Returns everyone who was or is a teammate of these members, if their team has
    changed. Otherwise returns an empty set. Forming a team before handing in is not a
    change.

    at_upload: the teams that the work was handed in with.
    versions: the versions of the teams to compare them with.
    """
    changed = [
        version.team_of(uid)
        for version in versions
        for uid in members
        if version.team_of(uid) != at_upload.team_of(uid)
        if version.since > at_upload.since or version.name_of(uid)
    ]
    # The team has also changed if its name now belongs to other people entirely.
    with_same_name = (
        version.members_of(at_upload.name_of(min(members))) for version in versions
    )
    changed += [team for team in with_same_name if team and team.isdisjoint(members)]
    return members.union(*changed) if changed else set()


def constant_teammates(history: list[Teams], uids: list[str]) -> set[str]:
    """Returns these people, and those who were their teammates at all times."""
    constant = (
        frozenset.intersection(*(teams.team_of(uid) for teams in history))
        for uid in uids
    )
    return set(uids).union(*constant)


def teams_of_missing(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """Returns the team names, by uid, of the people whom a new roster lacks. Such a
    person stays in a team only if its other members are unchanged, since a name may be
    reused for another team.

    old, new: the team names by uid, before and in the new roster.
    """
    before = members_by_team({uid: old.get(uid, "") for uid in new})
    now = members_by_team(new)
    new_names = {members: new[min(members)] for members in now.values()}
    taken = {*now, *map(team_names.key_of, old.values())}

    def team_now(team: str) -> str:
        key = team_names.key_of(team)
        if key not in before and key not in now:
            return team
        if before.get(key) in new_names:
            return new_names[before[key]]
        return team_names.former_name(team, taken)

    return {uid: team_now(team) for uid, team in old.items() if uid not in new}


def members_by_team(teams: dict[str, str]) -> dict[str, frozenset[str]]:
    """Returns the uids of each team's members, by the team's key.

    teams: each student's team name, by uid.
    """
    members = collections.defaultdict(set)
    for uid, team in teams.items():
        if team_names.key_of(team):
            members[team_names.key_of(team)].add(uid)
    return {key: frozenset(uids) for key, uids in members.items()}
