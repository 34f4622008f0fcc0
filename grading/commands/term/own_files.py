"""Finds the instructor's own files for the site, such as slides, in TERM/public/.

The rest of a term is secret. So no symbolic link is followed, and hidden files, such
as .git, are left out.

`directory` is always the term's directory, and home.OWN_FILES is "public/". An *entry*
is anything below it that is not a directory: a file, a link, or a special file.
"""
from collections.abc import Iterator
from pathlib import Path

from grading.support import terminal
from grading.support.text import clean
from handout.manual import home
from handout.manual.markdown import Files


def entries_at(path: Path) -> Iterator[Path]:
    """Yields `path` or, if it is a directory, everything below it that is neither a
    directory nor hidden."""
    if path.is_dir() and not path.is_symlink():
        for child in sorted(path.iterdir()):
            if not child.name.startswith("."):
                yield from entries_at(child)
    elif path.exists() or path.is_symlink():
        yield path


def why_left_out(directory: Path, path: Path) -> str | None:
    """Returns why an entry cannot be published, or None if it can."""
    if path.is_symlink():
        return "it is a symbolic link, so replace it with a copy"
    if path == directory / home.OWN_FILES:  # TERM/public itself is a file
        return "it must be a directory"
    if not path.is_file():
        return "it is not a regular file"
    if not str(path.relative_to(directory)).isprintable():
        return "its name has an unprintable character"
    return None


def paths(directory: Path) -> list[str]:
    """Returns the paths of the files to publish, relative to the term's directory."""
    return [
        str(path.relative_to(directory))
        for path in entries_at(directory / home.OWN_FILES)
        if why_left_out(directory, path) is None
    ]


def read(directory: Path) -> Files:
    """Returns the files to publish, and warns of each entry that is left out."""
    for path in entries_at(directory / home.OWN_FILES):
        if reason := why_left_out(directory, path):
            terminal.say(clean(f"{path} is left out: {reason}"))
    return {path: (directory / path).read_bytes() for path in paths(directory)}
