"""Selects the seeded bugs that may have stopped building since the last release.

The release check has built every bug of that release. The selection comes from git
alone, so it is the same in a fresh clone. It misses a bug that is broken only by
another file, as by a new parameter in a header; the next release check finds that.
"""
import functools

from grading.staff.bugs import matching, tables
from grading.support import record, version


@functools.cache
def released(commit: str, path: str) -> str:
    """The file's text in that commit, or "?" if git cannot show it."""
    return str(record.git("show", f"{commit}:{path}"))


@functools.cache
def has_new_code(commit: str, path: str) -> bool:
    """Whether more than comments and layout has changed."""
    before = matching.code_of(released(commit, path))
    return before.tokens != matching.code_of(tables.text_of(path)).tokens


def diff_of(id_: str, table: str) -> str:
    """The text below the header of a bug's entry, or "" if there is no such entry."""
    entry = f"\n{table}".partition(f"\n== {id_}\n")[2].partition("\n==")[0]
    return entry.partition("\nFile:")[2].strip()


def has_new_entry(commit: str, bug: tables.Bug) -> bool:
    before = diff_of(bug.id, released(commit, bug.path))
    return not before or before != diff_of(bug.id, tables.text_of(bug.path))


def changed(bugs: list[tables.Bug], commit: str = "") -> list[tables.Bug]:
    """The bugs whose entry or whose files' code differs from the commit's; by
    default, from the last release's. If the clone lacks that commit, all do."""
    commit = commit or list(version.releases())[-1]
    return [
        bug
        for bug in bugs
        if has_new_entry(commit, bug)
        or any(has_new_code(commit, change.path) for change in bug.changes)
    ]
