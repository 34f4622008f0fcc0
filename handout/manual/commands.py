"""Resolves the commands that a page prints, without building anything."""
import functools
import re
import shlex
import subprocess
import typing
from collections.abc import Iterator

from handout import assignments, labs, owned, tree
from handout.manual import markdown
from handout.manual.markdown import Files

SETTING = re.compile(r"([A-Za-z_]+)=(.*)")
PREFIXES = ("$", "do", "until", "time", "sudo", "grading/make/with-conda")
# For each program, the sources that contain its subcommands and options.
PROGRAMS = {
    "linear": ("grading/linear/program/",),
    "grading/grade": ("grading/commands/",),
    "course-grade": ("grading/commands/",),
    **{lab.build["program"]: (lab.folder,) for lab in labs.LABS.values()},
}


def words_of(command: str) -> list[str]:
    """Splits a command, leaving out its prefixes and settings."""
    try:
        words = shlex.split(command, comments=True)
    except ValueError:  # an unmatched quote: this is output or C
        return []
    if len(words) == 1 and words[0].startswith("T="):
        words = ["make", "test", *words]
    while words and (words[0] in PREFIXES or SETTING.match(words[0])):
        del words[0]
    return words


def printed(text: str) -> Iterator[list[str]]:
    """Splits each possible command in a page's code into words."""
    for line in markdown.code(text):
        for command in re.split(r"&&|[|;&] ", line):
            if words := words_of(command):
                yield words


def settings_of(words: list[str]) -> dict[str, str]:
    """NAME=value among the words; a placeholder becomes the empty value."""
    return {
        match[1]: "" if match[2] in ("...", "N", "NAME") else match[2]
        for match in map(SETTING.fullmatch, words)
        if match
    }


@functools.cache
def refusal(goals: str, *variables: str) -> str:
    """Why make refuses these variables for these goals; "" if it does not."""
    return subprocess.run(
        ["grading/make/options", goals, *variables],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=True,
    ).stdout.strip()


def mentions(source: bytes, title: str) -> bool:
    """Whether a test file has each piece of "suite: name". This finds stale names
    without a build; selecting_nothing() checks against the tests that ran."""
    text = re.sub(rb'"\s*\n\s*"', b"", source)
    pieces = re.split(r" ?sim(?:: |:?$)|: ", title, maxsplit=1)
    return all(piece.encode() in text for piece in pieces)


def make_faults(words: list[str], files: Files) -> Iterator[str]:
    settings = settings_of(words)
    goals = [
        word.removeprefix("help-")
        for before, word in zip(words, words[1:])
        if before != "-C" and not word.startswith("-") and not SETTING.match(word)
    ]
    makefiles = b"".join(
        content
        for path, content in files.items()
        if path == "Makefile" or path.endswith(".mk")
    )
    targets = " ".join(
        re.findall(r"(?m)^([a-z][a-z -]*):(?!=)", makefiles.decode())
    ).split()
    yield from (f"no target {goal}" for goal in goals if goal not in targets)
    if settings and (why := refusal(" ".join(goals) or "all", *sorted(settings))):
        yield why
    number = assignments.split(settings.get("LAB", "").split(",")[-1])[0]
    tests = [
        path
        for path in files
        if path.endswith("_test.c")
        and path.startswith(f"lab{number}-" if number else "")
    ]
    if number[:1].isdigit() and not tests and "new-lab" not in goals:
        yield f"no lab {number}"
    elif (
        settings.get("T")
        and "test-tools" not in goals
        and not any(mentions(files[path], settings["T"]) for path in tests)
    ):
        yield "no such test"


@functools.cache
def strings_of(program: str) -> set[str]:
    places = (*PROGRAMS[program], "common/program/", "common/clerks/")
    return {
        word
        for path in owned.sources()
        if path.startswith(places) and "/tests/" not in path
        for word in re.findall(r'"-*([\w-]+)"', tree.text_of(path))
    }


def program_faults(words: list[str]) -> Iterator[str]:
    for place, word in enumerate(words):
        if (
            re.fullmatch("-*[a-z][a-z-]+", word)
            and (place == 1 or word.startswith("--"))
            and word.lstrip("-") not in strings_of(words[0])
        ):
            yield f"{words[0]} does not accept {word}"


def unresolved(text: str, files: Files) -> Iterator[str]:
    """Describes the commands that cannot work in a tree with these files."""
    made_up = markdown.examples(text)
    for words in printed(text):
        if made_up & set(words):
            continue
        if words[0] == "make":
            faults = make_faults(words, files)
        # `lab2 core` alone names a suite, and so does a line of test output.
        elif words[0] in PROGRAMS and any(w.startswith("--") for w in words):
            faults = program_faults(words)
        else:
            continue
        yield from (f"`{' '.join(words)}`: {why}" for why in faults)


def selecting_nothing(text: str, rows: list[dict[str, typing.Any]]) -> Iterator[str]:
    """Describes the commands whose T, PART and SIM together select none of
    the tests that a handout has run."""
    for words in printed(text):
        chosen = settings_of(words)
        if words[0] == "make" and not any(
            chosen.get("T", "") in f"{row['suite']}: {row['name']}"
            and chosen.get("PART", "") in ("", row["part"])
            and (chosen.get("SIM") != "1" or row["suite"].endswith(" sim"))
            for row in rows
        ):
            yield f"`{' '.join(words)}` selects no test"
