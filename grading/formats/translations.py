"""Translates Moodle's column titles and month names into English.

Moodle writes the titles of its tables, and its dates, in the teacher's
language. translations.csv has a row for each word and a column for each
language; " | " separates the words of different Moodle versions.
"""
import csv
import functools
import os
import re
import unicodedata

TABLE = os.path.join(os.path.dirname(__file__), "translations.csv")
# A grading worksheet's columns, in order; others may come between them.
WORKSHEET = (
    "status",
    "grade",
    "maximum grade",
    "grade can be changed",
    "last modified (submission)",
    "last modified (grade)",
    "feedback comments",
)


@functools.cache
def plain(text: str) -> str:
    """Normalizes a title for comparison: "First_name" is "first name"."""
    text = unicodedata.normalize("NFKC", text).casefold()
    return " ".join(text.replace("_", " ").replace("\u2019", "'").split())


@functools.cache
def read(path: str) -> dict[str, dict[str, str]]:
    """Maps each language of a table to a dictionary from its words to English."""
    with open(path, encoding="utf-8", newline="") as file:
        rows = list(csv.DictReader(file))
    return {
        name: {
            plain(word): row["word"]
            for row in rows
            for word in row[name].split(" | ")
            if word
        }
        for name in rows[0]
    }


def languages() -> dict[str, dict[str, str]]:
    return read(TABLE)


def english(header: list[str]) -> list[str]:
    """Translates titles to lower-case English, from the language that matches
    most of them. Unknown titles are kept."""
    titles = [plain(cell) for cell in header]
    words = max(languages().values(), key=lambda w: len(w.keys() & {*titles}))
    return [words.get(title, title) for title in titles]


def titles_of(header: list[str], rows: list[list[str]]) -> list[str]:
    """Like english(), but infers a worksheet's unknown titles from the column
    order, and its first column from cells like "Participant 123"."""
    found = english(header)
    first = {re.sub(r"\d+$", "", row[0]) for row in rows if row}
    if len(first) != 1 or first == {""} or len({*found} & {*WORKSHEET}) < 3:
        return found
    known = languages()["word"]
    if "groups" in found:  # Russian has one word for both
        found[found.index("groups")] = "group"
    if found[0] not in known:
        found[0] = "identifier"
    if found[1] not in known or found[1] == "first name":
        found[1] = "full name"
    return with_neighbors(found, known)


def with_neighbors(found: list[str], known: dict[str, str]) -> list[str]:
    """Gives an unknown title the one that follows or precedes its neighbor's."""
    for order, step in ((WORKSHEET, 1), (WORKSHEET[::-1], -1)):
        follows = dict(zip(order, order[1:]))
        for i in range(len(found))[::step]:
            title = follows.get(found[i - step]) if 0 <= i - step < len(found) else None
            if found[i] not in known and title and title not in found:
                found[i] = title
    return found
