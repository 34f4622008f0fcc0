"""Replays the rosters of a deadline, to find its teams at each time.

A Moodle worksheet, or a roster that comes with a download, shows the teams from then
on. Any other list of teams that is passed to `report` corrects all earlier ones.
"""
import collections
import json

from grading.gradebook.lists import team_names
from grading.gradebook.lists.class_list import ClassList
from grading.gradebook.records import entries
from grading.gradebook.records.entries import COPIED


class Teams:
    """cells: those of the team column, by uid. They may be placeholders."""

    def __init__(
        self, cells: dict[str, str], since: float = 0, is_inherited: bool = False
    ) -> None:
        self.cells, self.since = cells, since
        self._members = members_by_team(cells)
        # They are the term's teams, or another roster's, and may not apply.
        self.is_inherited = is_inherited and bool(self._members)

    @property
    def are_known(self) -> bool:
        return bool(self._members) and not self.is_inherited

    def name_of(self, uid: str) -> str:
        cell = self.cells.get(uid, "")
        return cell if team_names.key_of(cell) else ""

    def of(self, uid: str) -> frozenset[str]:
        """Returns the person and the teammates."""
        return self.called(self.name_of(uid)) or frozenset([uid])

    def called(self, name: str) -> frozenset[str]:
        return self._members.get(team_names.key_of(name), frozenset())

    def after(self, listed: ClassList) -> "Teams":
        new = cells_of(listed)
        if not listed.is_worksheet or not self.are_known:
            new |= teams_of_missing(self.cells, new)
        return Teams(self.cells | new, listed.entry.time)


def cells_of(listed: ClassList | None) -> dict[str, str]:
    return {uid: row.team for uid, row in listed.rows.items()} if listed else {}


def checksum(listed: ClassList) -> str:
    teams = sorted(cells_of(listed).items()) if listed.has_teams else []
    return entries.checksum(json.dumps(teams).encode())


def sets_teams(listed: ClassList, last_checksum: str) -> bool:
    """An edit of DIR/roster.csv does so only if it changes them."""
    if listed.entry.command == COPIED:
        return checksum(listed) != last_checksum
    return listed.is_worksheet or listed.entry.command in ("grade", "report")


def with_list(history: list[Teams], listed: ClassList) -> list[Teams]:
    old, new = history[-1], history[-1].after(listed)
    is_correction = not listed.is_worksheet and listed.entry.command != "grade"
    if is_correction or not history[0].are_known:
        return [new]
    return history if new.cells == old.cells else [*history, new]


def without_teams(history: list[Teams], listed: ClassList) -> list[Teams]:
    """A roster without teams may be meant to correct them, or only to add a student."""
    if listed.entry.ends_teams:
        return [Teams({})]
    if len(history) > 1:
        return history
    return [Teams(history[0].cells, is_inherited=True)]


def replay(first: Teams, lists: list[ClassList], last_checksum: str) -> list[Teams]:
    """Returns the teams, oldest first."""
    history = [first]
    for listed in lists:
        if listed.entry.command == "report" and not listed.has_teams:
            history = without_teams(history, listed)
        if listed.has_teams and sets_teams(listed, last_checksum):
            history = with_list(history, listed)
        last_checksum = checksum(listed)
    return history


def from_time(history: list[Teams], time: float) -> list[Teams]:
    """Returns the teams at this time, and the later ones."""
    replaced = sum(teams.since <= time for teams in history[1:])
    return history[replaced:]


def regrouped(own: Teams, others: list[Teams], members: set[str]) -> set[str]:
    """Returns all who were or are teammates of these members, if that has changed.
    Forming a team before handing in is not a change."""
    changed = [
        other.of(uid)
        for other in others
        for uid in members
        if other.of(uid) != own.of(uid)
        if other.since > own.since or other.name_of(uid)
    ]
    namesakes = (other.called(own.name_of(min(members))) for other in others)
    changed += [team for team in namesakes if team and team.isdisjoint(members)]
    return members.union(*changed) if changed else set()


def always_with(history: list[Teams], uids: list[str]) -> set[str]:
    """Returns these people, and those who were their teammates at all times."""
    constant = (
        frozenset.intersection(*(one.of(uid) for one in history)) for uid in uids
    )
    return set(uids).union(*constant)


def teams_of_missing(old: dict[str, str], new: dict[str, str]) -> dict[str, str]:
    """Returns the teams of people missing from a new list, by uid. They stay in
    a team only if its other members are unchanged: names may be reused."""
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
    """Turns team names by uid into uids by the team's key."""
    members = collections.defaultdict(set)
    for uid, team in teams.items():
        if team_names.key_of(team):
            members[team_names.key_of(team)].add(uid)
    return {key: frozenset(uids) for key, uids in members.items()}
