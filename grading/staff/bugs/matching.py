"""Finds lines of C or protobuf in a file, whatever their comments and layout."""
import functools
import re
from typing import NamedTuple

from handout import c_text

# Comments, literals, words, and operators as long as the compiler reads them.
LEXEME = re.compile(
    rf"{c_text.NOT_CODE.pattern}|\w+"
    r"|->|\+\+|--|&&|\|\||(?:<<|>>|[-+*/%&|^<>=!])=|<<|>>|\S"
)
# These comments decide what a handout contains, so they count as code.
MARK = re.compile(r"// (SOLUTION|STAFF|LAB \d+\+?) (BEGIN|END)\b")


class Span(NamedTuple):
    """The characters text[start:end]."""

    start: int
    end: int


class Code(NamedTuple):
    """A text without its comments and white space."""

    tokens: list[str]
    spans: list[Span]  # where each token is in the text


@functools.lru_cache(maxsize=256)
def code_of(text: str) -> Code:
    kept = [
        lexeme
        for lexeme in LEXEME.finditer(text)
        if not lexeme[0].startswith(("//", "/*")) or MARK.match(lexeme[0])
    ]
    return Code([token[0] for token in kept], [Span(*token.span()) for token in kept])


def same_code(lines: list[str], text: str) -> list[Span]:
    """The places in the text that have the tokens of these lines."""
    wanted = code_of("\n".join(lines)).tokens
    if not wanted:
        return []
    tokens, spans = code_of(text)
    return [
        Span(spans[i].start, spans[i + len(wanted) - 1].end)
        for i, token in enumerate(tokens)
        if token == wanted[0] and tokens[i : i + len(wanted)] == wanted
    ]


def same_lines(lines: list[str], text: str) -> list[Span]:
    """The places in the text that have exactly these lines."""
    wanted = "\n".join(lines)
    return [
        Span(found.start(), found.start() + len(wanted))
        for found in re.finditer(f"(?m)^(?={re.escape(wanted)}$)", text)
    ]


def places(lines: list[str], text: str) -> list[Span]:
    """Where the text has these lines. Comments and layout count only if the code
    alone is not enough to tell."""
    by_code = same_code(lines, text)
    exact = same_lines(lines, text)
    return exact if len(exact) == 1 or not by_code else by_code


def line_at(text: str, offset: int) -> int:
    """The number of the line, from 1."""
    return text.count("\n", 0, offset) + 1


def replace(text: str, span: Span, lines: list[str]) -> str:
    """Puts the lines in place of the span. They share no line with the text around
    them, which may be a comment or a directive."""
    *above, left = text[: span.start].split("\n")
    right, *below = text[span.end :].split("\n")
    if left.strip():
        above.append(left)
    if right.strip():
        below.insert(0, right)
    return "\n".join([*above, *lines, *below])
