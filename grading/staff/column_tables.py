"""Prints the tables of docs/reference/class-lists.md: part of `make pages`."""
import collections
from collections.abc import Mapping

from grading.formats.columns import FORMATS, Use, Word


def table(title: str, entries: Mapping[str, Use | Word | str]) -> str:
    """Entries with the same meaning share a row."""
    rows = collections.defaultdict(list)
    for text, meaning in entries.items():
        said = f"ignored: {meaning}" if isinstance(meaning, str) else meaning.value
        rows[said].append("`" + text.replace("|", "\\|") + "`")
    body = [f"| {', '.join(texts)} | {said} |\n" for said, texts in rows.items()]
    return f"\n| {title} | meaning for the grader |\n|---|---|\n" + "".join(body)


def main() -> None:
    for name, listed in FORMATS.items():
        words = table("status", listed.words) if listed.words else ""
        print(f"## {name}\n{table('column', listed.columns)}{words}")


if __name__ == "__main__":
    main()
