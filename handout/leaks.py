"""leaks - what of a solution can be read in what ships.

Three searches. What they look for comes from the solution regions alone; what
stands in given code, too, is no secret.

  lines        a line of a solution of more than 20 characters, comments and
               blanks aside, anywhere in a shipped text
  names        an identifier with `_` in it that occurs in solutions and in no
               given code, in any shipped text, comments included
  strings      a string with more than 8 letters, likewise; of a format,
               what it says of itself; names of files that are included aside

Objects that ship (archives) are searched by nm and strings: for names of all
labs, and for strings of this lab and later ones. Strings of earlier labs are
in their objects, and have to be.

Shipped texts are also searched for the staff's answers to exercises: for any
ANSWER_WORDS consecutive words of one. These count even if a given page has
them, too, since that page is where an answer would be pasted. The same goes for
the questions of the oral check and their answers, and for SHEET_MARK.
"""
import functools
import os
import re
import subprocess
from collections.abc import Iterable, Iterator
from pathlib import Path

from handout import c_text

LINE_LONGER_THAN = 20
STRING_LETTERS = 8
ANSWERS = "grading/staff/answers/"
ANSWER_WORDS = 10
QUESTIONS = "grading/staff/questions/"
# In each sheet's title and each recorded run. Joined here, since this file is
# searched too.
SHEET_MARK = " ".join(("oral check,", "do not publish"))

NAME = re.compile(r"[A-Za-z_]\w*")
FORMAT = re.compile(r"%[-0-9.*]*[a-z]+|\\.")
INCLUDE = re.compile(r"(?m)^\s*(?:#\s*include|import)\b.*$")
# What protobuf-c makes of a message: a type and functions. Its name is given.
GENERATED = re.compile(r"[A-Z]\w*__[A-Z]\w*|\w+__(?:init|pack|unpack|"
                       r"get_packed_size|free_unpacked|descriptor)")
OBJECTS = (".a", ".o", ".so")
# What an answer quotes from shipped files: exercises, names and links.
QUOTED = re.compile(r"(?m)^> .*|`[^`]*`|\]\([^)]*\)")
WORD = re.compile(r"[^\W_]+")
# An oral question's own words; its rules are quoted from an assignment.
ORAL = re.compile(r'(?ms)^(?:suppose|why) = """(.*?)"""')


@functools.cache
def without_comments(text):
    return c_text.NOT_CODE.sub(
        lambda m: " " if m.group().startswith("/") else m.group(), text)


@functools.cache
def names_in(text):
    """The identifiers of code, those in strings aside."""
    bare = c_text.NOT_CODE.sub(" ", text)
    return set(NAME.findall(bare))


@functools.cache
def strings_in(text):
    return {m.group()[1:-1]
            for m in c_text.NOT_CODE.finditer(INCLUDE.sub("", text))
            if m.group().startswith('"')}


def packed(text):
    """Any blanks are one blank: so an indent or a break hides nothing."""
    return re.sub(r"\s+", " ", text)


@functools.cache
def inner_words(line: str) -> frozenset[str]:
    """Those that a text has whole if it contains the line."""
    return frozenset(re.split(r"\W+", line)[1:-1])


@functools.cache
def flat_and_words(text: str) -> tuple[str, set[str]]:
    return " ".join(text.split()), set(re.findall(r"\w+", text))


@functools.lru_cache(1)
def by_word(lines: frozenset[str]) -> dict[str, list[str]]:
    """Each line under its longest inner word, or under ""."""
    index: dict[str, list[str]] = {}
    for line in lines:
        index.setdefault(max(inner_words(line), key=len, default=""),
                         []).append(line)
    return index


def lines_in(text: str, lines: frozenset[str]) -> set[str]:
    """Their words rule out most lines, much faster than a search."""
    flat, words = flat_and_words(text)
    index = by_word(lines)
    return {line for word in index.keys() & {"", *words}
            for line in index[word]
            if inner_words(line) <= words and line in flat}


def phrases_in(text: str) -> Iterator[tuple[str, ...]]:
    """Each run of ANSWER_WORDS words, without case, punctuation or markup."""
    words = WORD.findall(text.lower())
    return zip(*(words[skip:] for skip in range(ANSWER_WORDS)))


def secret_texts(path: str) -> list[str]:
    """The parts of a file that answer exercises, or belong to oral questions."""
    if path.startswith(ANSWERS) and path.endswith(".md"):
        return QUOTED.split(Path(path).read_text("utf-8"))
    if path.startswith(QUESTIONS) and path.endswith(".toml"):
        return ORAL.findall(Path(path).read_text("utf-8"))
    return []


def answers_among(paths: Iterable[str]) -> dict[tuple[str, ...], str]:
    """Maps each phrase of the answers among a tree's files to its page."""
    return {phrase: path for path in paths for text in secret_texts(path)
            for phrase in phrases_in(text)}


def sheet_in(path: str, content: bytes) -> Iterator[str]:
    """Recognizes a sheet by its title, so also in a PDF, and a recorded run."""
    if SHEET_MARK.encode() in content:
        yield f"{path}: a sheet or a recorded run of the oral check"


def answers_in(path: str, text: str,
               answers: dict[tuple[str, ...], str]) -> Iterator[str]:
    """One sentence for each page of answers that a shipped text repeats."""
    first: dict[str, tuple[str, ...]] = {}
    for phrase in filter(answers.__contains__, phrases_in(text)):
        first.setdefault(answers[phrase], phrase)
    for page, phrase in first.items():
        yield f"{path}: words of an answer in {page}: {' '.join(phrase)}"


class Secrets:
    """What the regions of a reference say and its given code does not.
    regions: texts of solutions; given: texts of all other code; files: the
    paths of the tree, whose answers to exercises are secret as well."""

    def __init__(self, solutions, given, files=()):
        self.answers = answers_among(files)
        lines, names, strings = set(), set(), set()
        for text in solutions:
            for line in without_comments(text).splitlines():
                line = packed(line).strip()
                if len(line) > LINE_LONGER_THAN:
                    lines.add(line)
            names |= names_in(text)
            strings |= strings_in(without_comments(text))
        known = set().union(*(names_in(text) for text in given))
        said = set().union(*(strings_in(without_comments(text))
                             for text in given))
        every = frozenset(lines)
        self.lines = every.difference(
            *(lines_in(without_comments(text), every) for text in given))
        self.names = {n for n in names - known if "_" in n.strip("_")}
        self.strings = {s for s in strings - said
                        if sum(map(str.isalpha, FORMAT.sub("", s)))
                        > STRING_LETTERS}


def line_of(text, what):
    """Where it stands in a text, for people."""
    first = what.split()[0]
    at = text.find(what)
    at = text.find(first) if at < 0 else at
    return text.count("\n", 0, max(at, 0)) + 1


def in_text(path, text, secrets):
    """Sentences about the secrets in one shipped text."""
    for line in sorted(lines_in(text, secrets.lines)):
        yield f"{path}:{line_of(text, line)}: a line of a solution: {line}"
    # A step may name a message's descriptor, which students cannot guess.
    words = {w for w in NAME.findall(text) if not w.endswith("__descriptor")}
    for name in sorted(secrets.names & words):
        yield f"{path}:{line_of(text, name)}: a name of a solution: {name}"
    for string in sorted(secrets.strings):
        if string in text:
            yield (f"{path}:{line_of(text, string)}: a string of a solution: "
                   f"\"{string}\"")
    yield from answers_in(path, text, secrets.answers)


def design_of(absent: dict[str, str], shipped: list[str]) -> set[str]:
    """The words that betray a lab's other form: the names of its files, and
    its methods as Service.Method. absent: its sources, by path."""
    words = {*absent, *map(os.path.basename, absent)} - \
        set(map(os.path.basename, shipped))
    for text in (t for path, t in absent.items() if path.endswith(".proto")):
        for service, body in re.findall(r"(?ms)^service (\w+)(.*?)^}", text):
            words |= {f"{service}.{method}"
                      for method in re.findall(r"rpc (\w+)", body)}
    return words


def design_in(path: str, text: str, words: set[str]) -> list[str]:
    return [f"{path}:{line_of(text, word)}: names the other variant's {word}"
            for word in sorted(words) if word in text and
            re.search(rf"(?<![\w/]){re.escape(word)}\b", text)]


def in_object(path, file, all_names, strings):
    """Sentences about secrets in an object or archive, at `file` on disk."""
    names = subprocess.run(["nm", file], capture_output=True, text=True,
                           check=True).stdout
    said = subprocess.run(["strings", "-n", "4", file], capture_output=True,
                          text=True, check=True, errors="replace").stdout
    words = {w for w in NAME.findall(names + said)
             if not GENERATED.fullmatch(w)}
    for name in sorted(all_names & words):
        yield f"{path}: a name of a solution: {name}"
    for string in sorted(strings):
        # A literal ends where an escape begins, for who looks so.
        if max(re.split(r"\\.|%", string), key=len) in said:
            yield f"{path}: a string of a solution: \"{string}\""
