"""Compares a name that the instructor has typed with the names that the grader knows.

The instructor's files name students and tests. A name still matches if its case or
spacing differs, so "Each  Word is counted" finds the test "each word is counted". If
nothing matches, did_you_mean() suggests a similar name for the error message.
"""
import difflib
import functools
import re
import typing
import unicodedata
from collections.abc import Callable, Iterable

Candidate = typing.TypeVar("Candidate")


@functools.lru_cache(maxsize=4096)
def normalize(text: str) -> str:
    """Returns the text in a normal form, for comparing names. The form ignores what
    people and spreadsheet programs tend to change: case, spaces, curly quotes, and the
    apostrophe that escapes a formula."""
    text = unicodedata.normalize("NFKC", text).casefold()
    text = text.replace("\u2019", "'").replace("\u2018", "'")  # curly quotes
    text = re.sub(r"^'(?=[=+\-@])", "", text)  # such as in '=1+1
    return " ".join(text.split())


def find_by_name(
    text: str,
    candidates: list[Candidate],
    names_of: Callable[[Candidate], list[str]],
) -> list[Candidate]:
    """Returns the candidates that have `text` as one of their names. If no name matches
    exactly, compares the names after normalize()."""
    exact = [candidate for candidate in candidates if text in names_of(candidate)]
    if exact:
        return exact
    return [
        candidate
        for candidate in candidates
        if normalize(text) in map(normalize, names_of(candidate))
    ]


def did_you_mean(text: str, names: Iterable[str]) -> str:
    """Returns a hint for the end of an error message, '; did you mean "NAME"?', or ""
    if no name is similar to `text`."""
    by_normal_form = {normalize(name): name for name in names if name}
    similar = difflib.get_close_matches(normalize(text), by_normal_form, n=1)
    return f'; did you mean "{by_normal_form[similar[0]]}"?' if similar else ""
