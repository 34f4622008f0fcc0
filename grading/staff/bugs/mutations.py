"""Makes small mechanical changes to C code that clang-format has laid out.

A mutation drops a statement, negates a condition or one of its comparisons, or
shifts a bound by one. The caller must check that the result compiles.
"""
import collections
import difflib
import re
from collections.abc import Iterator
from typing import NamedTuple

from handout import c_text

NOT_CODE = re.compile(rf"{c_text.NOT_CODE.pattern}|^#.*", re.MULTILINE)
# A call, an assignment or a jump; a declaration begins with two words.
STATEMENT = re.compile(
    r"^ +((?:(?:break|continue|return);|(?!(?:if|for|while|switch|else|do|"
    r"return|case|static_assert|typeof|typeof_unqual|alignas|_BitInt)\b)"
    r"[*(]*\w+(?:[(\[.]|->|\+\+|--| [-+|]?= |\))[^;]*;))",
    re.MULTILINE,
)
CONDITION = re.compile(r"\b(?:if|while) \(")
OPERATOR = re.compile(r"(?<= )(?:[=!<>]=|[<>]|[-+] 1\b)(?=[ ;,)\]\n])")
OTHER = {
    "==": "!=",
    "!=": "==",
    "<": "<=",
    "<=": "<",
    ">": ">=",
    ">=": ">",
    "+ 1": "+ 0",
    "- 1": "- 0",
}
SHOWN = 60  # characters of a line, in a name


class Mutation(NamedTuple):
    """name: unaffected by edits to other functions. text: the whole file."""

    name: str
    text: str


def closing(code: str, start: int) -> int:
    """The position of the parenthesis that closes the one before `start`."""
    depth = 1
    for at in range(start, len(code)):
        depth += (code[at] == "(") - (code[at] == ")")
        if depth == 0:
            return at
    return len(code)


def edits(text: str, code: str) -> Iterator[tuple[int, int, str, str]]:
    """(start, end, replacement, its name). code: `text` with comments and
    literals blanked out."""
    for found in STATEMENT.finditer(code):
        before = code[: found.start()].rstrip()
        if before.endswith((";", "{", "}", ")", "else")) and before.count(
            "("
        ) == before.count(")"):
            yield *found.span(1), ";", "drop"
    for found in CONDITION.finditer(code):
        start, end = found.end(), closing(code, found.end())
        yield start, end, f"!({text[start:end]})", "negate"
    for found in OPERATOR.finditer(code):
        yield *found.span(), OTHER[found[0]], f"{OTHER[found[0]]} in"


def mutations(text: str, given: str) -> Iterator[Mutation]:
    """Mutates the lines of `text` that are not in the skeleton `given`."""
    code = c_text.blanked(text, NOT_CODE)
    lines = text.split("\n")
    matcher = difflib.SequenceMatcher(None, lines, given.split("\n"), False)
    kept = {
        start + i
        for start, _, size in matcher.get_matching_blocks()
        for i in range(size)
    }
    seen: collections.Counter[str] = collections.Counter()
    for start, end, new, verb in sorted(edits(text, code)):
        line = text.count("\n", 0, start)
        functions = c_text.FUNCTION.findall(code, 0, start)
        if line in kept or not functions:
            continue
        shown = lines[line].partition(" // ")[0].strip()[:SHOWN].rstrip()
        name = f"{functions[-1]}: {verb} {shown}"
        seen[name] += 1
        yield Mutation(
            name + (f" #{seen[name]}" if seen[name] > 1 else ""),
            text[:start] + new + text[end:],
        )
