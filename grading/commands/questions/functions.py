"""Finds the functions in C source, so that a question sheet can print them.

A student's code need not compile, so this is not a parser. It blanks out comments and
literals, and matches braces: an outermost block after "name(...)" is a function.
"""
import itertools
import re
from collections.abc import Callable, Iterator, Mapping
from typing import NamedTuple

from handout import c_text

# The braces in a preprocessor line do not count either.
NOT_CODE = re.compile(
    rf"{c_text.NOT_CODE.pattern}|^[ \t]*#(?:\\\n|[^\n])*", re.MULTILINE
)
NAME_BEFORE_PARENTHESIS = re.compile(r"\b([A-Za-z_]\w*)\s*\(")
IDENTIFIER = re.compile(r"(?<!\.)(?<!->)\b[A-Za-z_]\w*")  # not a struct's field
TOKEN = re.compile(r"\b[A-Za-z_]\w*|[<>=+*/%&|^!?]")
DELIMITER = re.compile(r"[{};]")


class Function(NamedTuple):
    """The definition of a C function."""

    name: str
    path: str
    line: int  # where `text` begins in the file, counted from 1
    text: str  # the source code of the whole definition
    identifiers: tuple[str, ...]  # those in its body, in their order
    is_static: bool

    @property
    def lines(self) -> list[str]:
        return self.text.split("\n")

    @property
    def words(self) -> set[str]:
        """Its identifiers, keywords and operators, without comments and literals."""
        return set(TOKEN.findall(c_text.blanked(self.text, NOT_CODE)))

    def is_visible_in(self, path: str) -> bool:
        """Returns whether code in the file `path` can call this function."""
        is_private = self.path.endswith(".c") and self.is_static
        return self.path == path or not is_private


class Block(NamedTuple):
    """An outermost pair of braces, as offsets in the source."""

    begin: int  # where the declaration before the block starts
    body: int  # the opening brace
    end: int  # just after the closing brace


def outer_blocks(code: str) -> Iterator[Block]:
    """Yields each outermost block.

    A closing brace in column 0 after an indented line ends the block at any depth, so
    that a missing brace does not hide the later functions.
    """
    depth = begin = body = 0
    for delimiter in DELIMITER.finditer(code):
        if delimiter[0] == "{":
            if depth == 0:
                body = delimiter.start()
            depth += 1
        elif depth == 0:
            begin = delimiter.end()
        elif delimiter[0] == "}":
            depth -= 1
            if depth == 0 or is_unindented_closer(code, body, delimiter.start()):
                yield Block(begin, body, delimiter.end())
                depth, begin = 0, delimiter.end()
    if depth:  # the last block is never closed
        yield Block(begin, body, len(code))


def is_unindented_closer(code: str, body: int, brace: int) -> bool:
    """Returns whether the closing brace at the offset `brace` is in column 0 and
    follows an indented line. `body` is the offset of the block's opening brace."""
    if code[brace - 1] != "\n":
        return False
    line_before = code.rfind("\n", body, brace - 1) + 1
    return code[line_before] in " \t"


def declared_name(head: str) -> str:
    """Returns the name of the function that `head`, the text before a block, declares.
    Returns "" if the block is not a function."""
    head = c_text.SPECIFIER.sub(" ", head)
    if "=" in head or not head.rstrip().endswith(")"):
        return ""
    # A name such as __typeof__ is not the function's.
    names = (
        name
        for name in NAME_BEFORE_PARENTHESIS.findall(head)
        if not name.startswith("__")
    )
    return next(names, "")


def defined_in(path: str, source: str) -> Iterator[Function]:
    """Yields the functions that a source file defines, in their order."""
    # Remove a byte order mark, and convert Windows and Mac line ends.
    source = re.sub(r"\r\n?", "\n", source.removeprefix("\ufeff"))
    code = c_text.blanked(source, NOT_CODE)
    line, counted_to = 1, 0  # `line` is the line number at the offset `counted_to`
    for begin, body, end in outer_blocks(code):
        head = code[begin:body]
        if name := declared_name(head):
            start = body - len(head.lstrip())
            line += code.count("\n", counted_to, start)
            counted_to = start
            identifiers = tuple(dict.fromkeys(IDENTIFIER.findall(code, body, end)))
            text = source[start:end]
            yield Function(name, path, line, text, identifiers, c_text.is_static(head))


class FunctionIndex:
    """An index of the functions in a set of C files."""

    def __init__(self, files: Mapping[str, str]) -> None:
        self.by_name: dict[str, list[Function]] = {}
        for path, source in sorted(files.items()):
            if path.endswith((".c", ".h")):
                for function in defined_in(path, source):
                    self.by_name.setdefault(function.name, []).append(function)

    def __iter__(self) -> Iterator[Function]:
        return itertools.chain.from_iterable(self.by_name.values())

    def find(self, name: str, path: str) -> Function | None:
        """Returns the function `name` in the file `path`, or else in any other file,
        since a student may have moved it. Returns None if no file defines it."""
        definitions = self.by_name.get(name, [])
        in_path = [function for function in definitions if function.path == path]
        return next(iter(in_path + definitions), None)

    def with_helpers(
        self, first: Function, is_wanted: Callable[[Function], bool]
    ) -> list[Function]:
        """Returns `first`, followed by the helpers that it uses, in breadth-first
        order. The search skips each helper for which `is_wanted` is false."""
        reached = {first.name: first}
        queue = [first]
        for function in queue:  # ends: each function is appended once
            for name in function.identifiers:
                helper = self.find(name, function.path)
                if name in reached or helper is None:
                    continue
                if helper.is_visible_in(function.path) and is_wanted(helper):
                    reached[name] = helper
                    queue.append(helper)
        return queue
